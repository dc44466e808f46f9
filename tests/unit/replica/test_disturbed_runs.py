"""A replica's run that the load of the test host has invalidated gives no result."""

import math
from unittest.mock import Mock

import pytest

from _mcast.analysis.verdicts.model import Status, Verdict
from _mcast.engine.runner import backends
from _mcast.engine.runner.outcome import Outcome
from _mcast.errors import HostError
from _mcast.review.runs import Runs
from _mcast_site.replica import scenario_runs
from _mcast_site.replica.budget import Budget

DELAY = "this host had scheduling delays of up to 4 s"
RECORDS = ("a record",)


def verdict(status, machine=""):
    return Verdict(expectation=Mock(), status=status, expected="", got="", machine=machine)


@pytest.fixture
def wait_for_delayed_run(monkeypatch, tmp_path):
    monkeypatch.setattr(scenario_runs, "read", lambda _: RECORDS)
    monkeypatch.setattr(scenario_runs, "History", Mock())
    runs = scenario_runs.ScenarioRuns(backends.NETNS, tmp_path, Budget(math.inf))

    def wait(status, verdicts):
        outcome = Outcome(
            plan=Mock(),
            backend=backends.NETNS,
            folder=tmp_path,
            status=status,
            verdicts=verdicts,
            impairments=DELAY,
        )
        monkeypatch.setattr(Runs, "wait", lambda *_: outcome)
        _, records = runs.wait("run1")
        return records

    yield wait
    runs.close()


def test_run_that_host_load_left_inconclusive_raises_host_error(wait_for_delayed_run):
    with pytest.raises(HostError) as error:
        wait_for_delayed_run(Status.INCONCLUSIVE, (verdict(Status.INCONCLUSIVE, machine=DELAY),))

    assert error.value.missing == DELAY


@pytest.mark.parametrize(
    ("status", "verdicts"),
    [
        (Status.INCONCLUSIVE, ()),
        (Status.INCONCLUSIVE, (verdict(Status.INCONCLUSIVE),)),
        (Status.FAILED, (verdict(Status.FAILED), verdict(Status.INCONCLUSIVE, machine=DELAY))),
        (Status.PASSED, (verdict(Status.PASSED),)),
    ],
)
def test_delay_that_did_not_decide_the_result_is_tolerated(wait_for_delayed_run, status, verdicts):
    assert wait_for_delayed_run(status, verdicts) == RECORDS
