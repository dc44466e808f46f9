"""The decisions about the controls of a fix, with one row for each case."""

from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.findings import Control, ControlState, Review
from _mcast.engine.runner.outcome import Outcome
from _mcast.plan.build import build
from _mcast.review.conclusion import conclude, with_stored_review
from _mcast.review.controls import is_decisive, predict_controls
from _mcast.scenario.loader import load

SCENARIO = """\
scenario: A lossy link
duration: 3s
network:
  switches: {sw: {profile: unmanaged}}
  nodes: {a: {on: sw}, b: {on: sw, impair: {loss: 100%}}}
traffic: {feed: {group: 239.1.1.1, rate: 1/s}}
variants:
  broken: {role: fault, expect: [{deliver: feed, result: none}]}
  fixed: {fixes: broken, network: {nodes: {b: {impair: null}}}, expect: [{deliver: feed, result: all}]}
"""


@pytest.fixture(scope="module")
def fix():
    return load(Path("a.scenario.yaml"), text=SCENARIO).variant("fixed")


@pytest.mark.parametrize(
    ("has_lab", "is_reproduced", "is_exact", "shows_loss", "expected"),
    [
        (True, True, True, True, True),
        (True, True, True, False, False),
        (True, True, False, True, False),
        (True, False, True, True, False),
        (False, True, False, False, True),
        (False, False, True, False, True),
        (False, False, False, True, False),
    ],
)
def test_model_overrules_a_lab_only_with_evidence(has_lab, is_reproduced, is_exact, shows_loss, expected):
    found = is_decisive(
        has_lab=has_lab, is_reproduced=is_reproduced, is_exact=is_exact, shows_loss=shows_loss
    )
    assert found is expected


@pytest.mark.parametrize(
    ("model_status", "state"),
    [(None, "violated"), (Status.PASSED, "violated"), (Status.FAILED, "unevaluated")],
)
def test_control_of_a_lab_run_uses_the_model_if_the_model_passes_the_fix(fix, model_status, state):
    lab = Outcome(plan=build(fix), backend="netns", status=Status.PASSED)
    if model_status is not None:
        lab = replace(lab, other=replace(lab, backend="model", virtual=True, status=model_status))
    assert [(control.backend, control.state) for control in predict_controls(fix, lab)] == [("model", state)]


@pytest.mark.parametrize(
    ("direct", "indirect", "result"),
    [
        ([], [], []),
        (["violated"], [], ["proved"]),
        (["met"], [], ["refuted"]),
        (["met", "violated"], [], ["proved"]),
        (["met", "unevaluated"], [], ["open"]),
        (["unevaluated", "violated"], [], ["proved"]),
        (["met"], ["ineffective"], ["refuted"]),
        (["met"], ["unproved"], ["omitted"]),
        ([], ["met", "ineffective"], ["omitted"]),
        ([], ["ineffective", "violated"], ["proved"]),
    ],
)
def test_controls_prove_refute_or_leave_a_fix_open(direct, indirect, result):
    controls = [Control(fault="f", state=ControlState(state), backend="model") for state in direct]
    controls += [
        Control(fault="g", state=ControlState(state), backend="model", is_direct=False) for state in indirect
    ]
    review = Review(controls=tuple(controls))
    findings = {
        "proved": review.proves_fix,
        "refuted": review.refutes_fix,
        "open": review.open_controls,
        "omitted": review.omitted_faults,
    }
    assert [name for name, value in findings.items() if value] == result


def test_run_folder_keeps_the_change_of_a_fix(fix, tmp_path):
    run = Outcome(plan=build(fix), backend="model", status=Status.PASSED, folder=tmp_path)
    review = Review(fault="broken", differences=("a: 1 -> 2", "b: on -> off"))
    conclude(replace(run, review=review))
    assert with_stored_review(run, tmp_path).review == review
