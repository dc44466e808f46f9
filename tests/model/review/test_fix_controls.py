"""A fix passes only if a fault variant would violate its expectations."""

from dataclasses import replace

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.cli import execute
from _mcast.engine.runner.findings import Review
from _mcast.engine.runner.outcome import Outcome
from _mcast.errors import ExitCode
from _mcast.review import stored_runs
from _mcast.review.conclusion import apply_review
from _mcast.review.controls import predict_controls
from multicast_harness import build, load, predict, run_scenario
from support.scenarios.missing_querier import DELIVERS, FAULT, fix, write_scenario

SHORT = {**DELIVERS, "until": "120s"}
LAB_ONLY_FAULT = {**FAULT, "network": {"nodes": {"n": {"linux": {"commands": ["ip link set lo up"]}}}}}


def predict_fix(folder, fixed, **faults):
    path = write_scenario(folder, variants={**(faults or {"broken": FAULT}), "fixed": fixed})
    return predict(f"{path}::fixed").outcome


def states(outcome):
    return [control.state for control in outcome.review.controls]


def test_fix_without_duration_runs_as_long_as_its_fault(tmp_path):
    outcome = predict_fix(tmp_path, fix())
    assert outcome.plan.duration_s == 281
    assert (outcome.exit_code, states(outcome), outcome.warnings) == (ExitCode.PASSED, ["violated"], ())


def test_fix_that_changes_nothing_fails(tmp_path):
    assert predict_fix(tmp_path, fix(network={})).exit_code is ExitCode.FAILED


@pytest.mark.parametrize(
    "fixed",
    [fix(SHORT), fix(duration="120s"), fix(traffic={"totem": {"stop": "120s"}})],
    ids=["window", "run", "stream"],
)
def test_fix_that_ends_before_the_fault_fails_and_states_both_times(tmp_path, fixed):
    outcome = predict_fix(tmp_path, fixed)
    assert (outcome.exit_code, states(outcome)) == (ExitCode.FAILED, ["met"])
    assert "258" in outcome.verdicts[0].cause
    assert "120" in outcome.verdicts[0].cause


def test_fault_step_after_the_end_of_the_fix_is_not_applied(tmp_path):
    fault = {
        "role": "fault",
        "timeline": [{"at": "100s", "link_down": "n1"}],
        "expect": [{**DELIVERS, "senders": "n2", "to": "n1", "from": "101s", "result": "none"}],
    }
    assert states(predict_fix(tmp_path, fix(duration="50s"), broken=fault)) == ["met"]


def test_fault_whose_traffic_outlasts_the_fix_is_evaluated_until_the_fix_ends(tmp_path):
    fault = {**FAULT, "traffic": {"late": {"group": "239.1.1.1", "start": "100s"}}}
    assert states(predict_fix(tmp_path, fix(duration="50s"), broken=fault)) == ["met"]


@pytest.mark.parametrize(("count", "state"), [(10, "met"), (290, "violated")])
def test_control_probes_only_as_long_as_the_fix(tmp_path, count, state):
    fault = {
        "role": "fault",
        "traffic": {"ping": {"omping": "all", "count": 300}},
        "expect": [{"reports": "ping", "loss": {"at_least": "5%"}}],
    }
    # The first reply arrives before the switch has learned the member.
    reports = {"reports": "ping", "loss": {"at_most": "10%" if count == 10 else "1%"}}
    fixed = fix(reports, traffic={"ping": {"omping": "all", "count": count}})
    assert states(predict_fix(tmp_path, fixed, broken=fault)) == [state]


def test_one_violating_fault_confirms_the_fix(tmp_path):
    harmless = {**fix(), "role": "fault"}
    broken = {**FAULT, "network": {"mtu": 1400}}
    outcome = predict_fix(tmp_path, fix(), harmless=harmless, unknown=LAB_ONLY_FAULT, broken=broken)
    assert states(outcome) == ["met", "unevaluated", "violated"]
    assert (outcome.exit_code, outcome.review.doubts) == (ExitCode.PASSED, ())


@pytest.mark.parametrize(("at", "state"), [("280s", "violated"), ("20s", "met")])
def test_control_resolves_steps_that_only_the_fix_has(tmp_path, at, state):
    step = {"at": at, "name": "repair", "start_querier": "sw1"}
    window = {**DELIVERS, "after": "repair + 15s", "until": "repair + 30s"}
    assert states(predict_fix(tmp_path, fix(window, network={}, timeline=[step]))) == [state]


@pytest.mark.parametrize(
    ("delivery", "code", "state"),
    [(DELIVERS, ExitCode.PASSED, "violated"), (SHORT, ExitCode.UNVERIFIED, "unevaluated")],
)
def test_control_omits_expectations_about_devices_that_only_the_fix_has(tmp_path, delivery, code, state):
    router = {"routers": {"r1": {"on": "sw1", "querier": True}}}
    outcome = predict_fix(
        tmp_path, fix({"switch": "sw1", "at": "9s", "router_ports": "r1"}, delivery, network=router)
    )
    assert (outcome.exit_code, states(outcome)) == (code, [state])


@pytest.mark.parametrize(
    ("shared", "code"), [([], ExitCode.UNVERIFIED), ([DELIVERS], ExitCode.PASSED)], ids=["none", "one"]
)
def test_fix_that_needs_a_lab_is_withheld_only_if_no_check_applies_to_its_fault(tmp_path, shared, code):
    expect = [{**DELIVERS, "deliver": "own"}, *shared]
    fixed = fix(*expect, traffic={"own": {"group": "224.0.0.99"}})
    variant = load(write_scenario(tmp_path, variants={"broken": FAULT, "fixed": fixed})).variant("fixed")
    # The lab has passed, but the model does not reproduce that run.
    plan = build(variant)
    predicted = Outcome(plan=plan, backend="model", status=Status.FAILED)
    outcome = Outcome(plan=plan, backend="netns", status=Status.PASSED, other=predicted)
    review = Review(controls=tuple(predict_controls(variant, outcome)))
    outcome = apply_review(replace(outcome, review=review))
    assert (outcome.exit_code, states(outcome)) == (code, ["unevaluated"])


def test_fault_that_a_lab_could_evaluate_keeps_the_pass_beside_an_inapplicable_control(tmp_path):
    own = {"own": {"group": "239.1.1.9"}}
    fixed = fix({**DELIVERS, "deliver": "own"}, traffic=own)
    outcome = predict_fix(tmp_path, fixed, broken=FAULT, unknown={**LAB_ONLY_FAULT, "traffic": own})
    assert [control.is_inapplicable for control in outcome.review.controls] == [True, False]
    assert outcome.exit_code is ExitCode.PASSED


def test_fault_that_the_model_cannot_evaluate_is_reported_and_does_not_fail_the_fix(tmp_path):
    outcome = predict_fix(tmp_path, fix(SHORT), broken=FAULT, unknown=LAB_ONLY_FAULT)
    assert outcome.exit_code is ExitCode.PASSED
    assert [(item.code, item.parameter("fault")) for item in outcome.review.doubts] == [
        ("unevaluated-control", "unknown")
    ]


def test_plan_passed_to_the_api_gets_its_control(tmp_path):
    plan = predict_fix(tmp_path, fix(SHORT)).plan
    assert predict(plan, seed=3).outcome.exit_code is ExitCode.FAILED


def test_stored_run_keeps_its_failed_control_without_the_scenario_file(tmp_path):
    path = write_scenario(tmp_path, variants={"broken": FAULT, "fixed": fix(SHORT)})
    folder = run_scenario(f"{path}::fixed", backend="model", folder=tmp_path / "runs").folder
    assert execute(["judge", str(folder), "--expectations", str(path)]) == ExitCode.FAILED
    path.unlink()
    assert execute(["judge", str(folder)]) == ExitCode.FAILED
    assert stored_runs.load(folder).outcome.exit_code is ExitCode.FAILED
    (folder / "review.json").write_text("{")
    assert execute(["judge", str(folder)]) == ExitCode.BAD_INPUT


def test_merged_shards_report_the_failed_control(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    path = write_scenario(tmp_path, variants={"broken": FAULT, "fixed": fix(SHORT)})
    command = ["run", str(path), "--backend", "model", "--alternatives", "0", "--folder", "runs", "--shard"]
    assert sorted(execute([*command, shard]) for shard in ("1/2", "2/2")) == [0, 1]
    assert execute(["report", "merge", "runs"]) == ExitCode.FAILED
