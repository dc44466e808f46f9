"""The review of a run as a whole: its previews, its controls in labs and its conclusion."""

from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.analysis.observations.record import Recorder
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.findings import Control, ControlState, Review
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import predict
from _mcast.engine.runner.request import RunRequest
from _mcast.review.checks import preview, with_completed_review, with_review
from _mcast.review.control_labs import ControlLabs
from _mcast.review.controls import plan_lab_controls, predict_controls, with_lab_controls
from tests.unit.review.small_runs import DELIVERS, LOSES, LOSSY, network, planned, reviewed_outcome

EXPIRING = network("class-c", membership_interval="20s", router_port_interval="20s")
FAULT = {"role": "fault", "network": LOSSY, "expect": [LOSES]}
HARMLESS = {
    "role": "fault",
    "network": {"nodes": {"n2": {"mtu": 1400}}},
    "expect": [{**DELIVERS, "until": "5s"}],
}
FIX = {"role": "fix", "expect": [DELIVERS]}
KNET = {"ha": {"corosync": "n", "transport": "knet"}}
PULL = [{"at": "8s", "link_down": "n1"}]


@pytest.mark.parametrize(
    ("keys", "codes"),
    [
        ({"expect": [DELIVERS]}, []),
        ({"timeline": PULL}, []),
        ({"timeline": PULL, "expect": [{**DELIVERS, "until": "5s"}]}, ["unchecked-step"]),
        ({"network": EXPIRING, "expect": [DELIVERS]}, ["expiry-after-end"]),
        ({"network": EXPIRING, "expect": [DELIVERS, LOSES]}, []),
        ({"expect": [{"heals": "feed", "after": "2s", "within": "1s"}]}, ["untested-recovery"]),
        ({"role": "fix", "expect": [DELIVERS]}, ["unproved-fix"]),
        (
            {"traffic": KNET, "timeline": PULL, "expect": [{"cluster": "ha", "at": "9s", "ring": "whole"}]},
            ["early-check"],
        ),
        (
            {
                "role": "fault",
                "traffic": KNET,
                "timeline": PULL,
                "expect": [{"cluster": "ha", "at": "9s", "ring": "whole"}],
            },
            [],
        ),
    ],
)
def test_preview_has_the_doubts_about_the_length_of_a_passing_run(keys, codes):
    assert [doubt.code for doubt in preview(*planned(**keys)).doubts] == codes


@pytest.mark.parametrize("status", [None, Status.INCONCLUSIVE, Status.FAILED])
def test_run_that_has_not_passed_gets_no_findings(status):
    variant, plan = planned(role="fix", expect=[DELIVERS])
    run = predict(plan)
    assert with_review(replace(run.outcome, status=status), run.records, variant).review == Review()


@pytest.mark.parametrize(
    ("devices", "codes"),
    [(EXPIRING, ["predicted-failure"]), ({**EXPIRING, "nodes": {**EXPIRING["nodes"], **LOSSY["nodes"]}}, [])],
)
def test_failure_is_doubted_if_only_a_guess_about_snooping_causes_it(devices, codes):
    guess = {
        "kind": "guess",
        "code": "generic-switch",
        "file": "a",
        "reason": "a guess",
        "parameters": {"withholds": "failure"},
    }
    variant, plan = planned(network=devices, duration="30s", expect=[DELIVERS], assumptions=[guess])
    assert [doubt.code for doubt in reviewed_outcome(predict(plan), variant).review.doubts] == codes


def test_refuted_fix_fails_its_last_expectation_and_names_each_fault():
    fix = {**FIX, "expect": [DELIVERS, {**DELIVERS, "until": "8s"}]}
    variant, plan = planned(variants={"one": HARMLESS, "two": HARMLESS, "fix": fix})
    outcome = reviewed_outcome(predict(plan), variant)
    assert [verdict.status for verdict in outcome.verdicts] == [Status.FAILED, Status.PASSED]
    assert outcome.verdicts[0].got.endswith("one and two")


def unevaluated_fix(**faults):
    """Return a fix, and the outcome of a lab whose controls the model has left open."""
    variant, plan = planned(variants={**faults, "fix": FIX})
    controls = tuple(Control(fault=name, state=ControlState.UNEVALUATED, backend="model") for name in faults)
    review = Review(controls=controls)
    return variant, Outcome(
        plan=plan, backend="netns", status=Status.PASSED, review=review, folder=Path("fix")
    )


@pytest.mark.parametrize(
    ("faults", "states"),
    [
        ({"one": HARMLESS, "two": FAULT}, ["met", "violated"]),
        ({"one": FAULT, "two": HARMLESS}, ["violated", "unevaluated"]),
    ],
)
def test_labs_evaluate_the_open_controls_until_one_proves_the_fix(faults, states):
    variant, outcome = unevaluated_fix(**faults)
    completed = with_lab_controls(variant, outcome, lambda plan: predict(plan).outcome)
    assert [control.state for control in completed.review.controls] == states


def test_first_open_control_is_planned_for_a_lab():
    variant, outcome = unevaluated_fix(one=HARMLESS, two=FAULT)
    first, second = outcome.review.controls
    review = Review(controls=(replace(first, state=ControlState.MET), second))
    assert [plan.variant for plan in plan_lab_controls(variant, outcome.plan, review)] == ["two"]


class RecordingPool:
    """A pool that records its calls, and predicts each run when it is awaited."""

    def __init__(self):
        self.requests, self.cancelled, self.finished = {}, [], set()

    def enqueue(self, key, request):
        self.requests[key] = request

    def wait(self, key):
        self.finished.add(key)
        return predict(self.requests[key].plan).outcome

    def has_finished(self, key):
        return key in self.finished

    def cancel(self, key):
        self.cancelled.append(key)


def start_controls(*keys, **options):
    """Let a fix end under each key, and return the pool, the labs, the outcome and its control."""
    variant, outcome = unevaluated_fix(broken=FAULT)
    pool = RecordingPool()
    labs = ControlLabs(pool)
    for key in keys:
        labs.add(
            key, RunRequest(plan=outcome.plan, variant=variant, backend="netns", parent=Path(), **options)
        )
        labs.start_after(key, outcome)
    return pool, labs, outcome, plan_lab_controls(variant, outcome.plan, outcome.review)[0]


def test_control_lab_is_shared_and_runs_below_the_folder_of_its_fix():
    pool, labs, outcome, control = start_controls("a", "b")
    ((lab, request),) = pool.requests.items()
    assert (request.plan, request.parent) == (control, Path("fix/controls"))
    assert labs.run("b", outcome, control).status is Status.FAILED
    assert (list(pool.requests), labs.waiting_fix(lab)) == ([lab], "b")
    labs.release("a")
    labs.release("b")
    assert pool.cancelled == []


def test_control_lab_is_cancelled_after_its_last_fix():
    pool, labs, _, _ = start_controls("a", "b")
    labs.release("a")
    assert pool.cancelled == []
    labs.release("b")
    assert pool.cancelled == list(pool.requests)


def test_control_that_no_lab_covers_gets_a_separate_lab():
    pool, labs, outcome, control = start_controls("a")
    labs.run("a", outcome, replace(control, seed=control.seed + 1))
    assert len(pool.requests) == 2


def test_held_lab_starts_no_control():
    assert start_controls("a", hold=True)[0].requests == {}


@pytest.mark.parametrize(
    ("fault", "state"),
    [
        ({**FAULT, "expect": [{**DELIVERS, "to": "n2"}, LOSES]}, "met"),
        (HARMLESS, "unevaluated"),
        ({**FAULT, "quirk": "a lab differs"}, "unevaluated"),
        ({**FAULT, "expect": [DELIVERS]}, "unevaluated"),
    ],
    ids=["loss-elsewhere", "no-loss", "quirk", "fault-not-reproduced"],
)
def test_model_refutes_the_fix_of_a_lab_only_if_it_shows_the_loss_of_the_fault(fault, state):
    variant, plan = planned(variants={"broken": fault, "fix": {**FIX, "expect": [{**DELIVERS, "to": "n2"}]}})
    lab = Outcome(plan=plan, backend="netns", status=Status.PASSED)
    assert [control.state for control in predict_controls(variant, lab)] == [state]


def test_long_difference_is_shortened():
    settings = {
        "fast_leave": True,
        "querier": True,
        "mtu": 9000,
        "membership_interval": "300s",
        "unregistered": "flood",
    }
    change = {"switches": {"sw": settings}, "nodes": {"n3": {"impair": None}, "n2": {"mtu": 9000}}}
    fix = {"fixes": "broken", "network": change, "expect": [DELIVERS]}
    variant, plan = planned(network=network("class-c"), variants={"broken": FAULT, "fix": fix})
    differences = reviewed_outcome(predict(plan), variant).review.differences
    assert differences[5:] == ("2 more differences",)


def test_completed_review_compares_the_fix_with_the_fault_that_a_lab_has_proved(tmp_path):
    both = {"nodes": {"n2": LOSSY["nodes"]["n3"], **LOSSY["nodes"]}}
    fault = {"role": "fault", "network": both, "expect": [{**DELIVERS, "result": "none"}]}
    fix = {"role": "fix", "network": LOSSY, "expect": [{**DELIVERS, "to": "n2"}]}
    variant, plan = planned(variants={"broken": fault, "fix": fix})
    run = predict(plan)
    with Recorder(tmp_path / "run.jsonl") as recorder:
        for record in run.records:
            recorder.write(record)
    lab = Outcome(plan=plan, backend="netns", status=Status.PASSED, folder=tmp_path)
    lab = with_review(replace(lab, other=replace(run.outcome, status=Status.FAILED)), run.records, variant)
    assert [doubt.code for doubt in lab.review.doubts] == ["lasting-harm"]
    review = with_completed_review(lab, variant, lambda plan: predict(plan).outcome).review
    assert (review.fault, [doubt.code for doubt in review.doubts]) == ("broken", ["remaining-symptom"])
