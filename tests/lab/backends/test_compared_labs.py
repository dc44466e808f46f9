"""Runs of one scenario are alike: two labs of it, and a lab and the model, each by what the records say."""

from pathlib import Path

import pytest

from _mcast.analysis.comparison.compare import compare
from _mcast.analysis.comparison.model import Agreement
from _mcast.analysis.observations.model import TableUpdate
from _mcast.analysis.observations.record import read
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import HostError
from _mcast.plan.build import build
from _mcast.scenario.loader import load

pytestmark = [pytest.mark.lab, pytest.mark.xdist_group("two labs of one scenario")]

SCENARIO = Path(__file__).parents[3] / "scenarios" / "querier-lost" / "querier-dies.scenario.yaml"


@pytest.fixture(scope="module")
def outcomes(tmp_path_factory):
    plan = build(load(SCENARIO).variant("one-querier"))
    folder = tmp_path_factory.mktemp("compared")
    with Pool() as pool:
        pool.submit("first", RunRequest(plan=plan, backend="netns", parent=folder, compare="model"))
        pool.submit("second", RunRequest(plan=plan, backend="netns", parent=folder, suffix="-second"))
        found = pool.wait("first"), pool.wait("second")
    for outcome in found:
        if isinstance(outcome.error, HostError):
            pytest.skip(str(outcome.error))
    return found


def faster_plan(outcomes):
    """Return the plan of the faster lab, which needs the larger tolerance.

    The speeds can differ because a retry runs at a lower speed.
    """
    return max((outcome.plan for outcome in outcomes), key=lambda plan: plan.speed)


@pytest.mark.quick
def test_lab_run_matches_model(outcomes):
    first, _ = outcomes
    assert first.error is None
    assert first.comparison.agreement is Agreement.ALIKE
    assert first.backend in {"netns", "virtual"}, "a lab that the host disturbed is repeated in virtual time"
    assert (first.comparison.left, first.comparison.right) == (first.backend, "model")
    assert first.other.verdicts


@pytest.mark.quick
def test_two_lab_runs_match(outcomes):
    first, second = outcomes
    found = compare(faster_plan(outcomes), read(first.folder), read(second.folder))
    assert found.agreement is Agreement.ALIKE


@pytest.mark.quick
def test_comparison_detects_missing_switch_membership(outcomes):
    first, second = outcomes
    records = read(second.folder)
    gone = next(
        one for one in records if isinstance(one, TableUpdate) and one.switch == "sw2" and one.port == "p1"
    )
    lost = TableUpdate(at_s=120.0, switch="sw2", table="member", present=False, port="p1", group=gone.group)
    found = compare(faster_plan(outcomes), read(first.folder), (*records, lost))
    assert found.agreement is Agreement.DIFFERENT
    assert (found.first.hop, found.first.at_s) == ("sw2", 120.0)
