"""Evaluate an expectation in scenario syntax against records that a test writes."""

from functools import cache
from pathlib import Path

from _mcast.analysis.observations.model import HostDisturbance
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.plan.build import build_all
from support.fakes.factory import run

PASSED, FAILED, INCONCLUSIVE = Status.PASSED, Status.FAILED, Status.INCONCLUSIVE
NODES = ("n1", "n2", "n3")
DROP = HostDisturbance(at_s=1.0, what="socket", host="n3", count=1)
DELAY = HostDisturbance(at_s=1.0, what="late", late_s=0.5)
_NETWORK = """\
scenario: Three nodes and an idle host
source: a test
speed: 1
duration: 100s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 3, on: sw1}, idle: {on: sw1}}
"""


@cache
def planned(sections, expectation):
    """Return the plan of the common network with further sections and one expectation."""
    (plan,) = build_all(Path("a.scenario.yaml"), text=f"{_NETWORK}{sections}\nexpect: [{{{expectation}}}]\n")
    return plan


def lab_run(plan, records):
    """Return a complete run with the records in chronological order."""
    return run(plan, sorted(records, key=lambda record: record.at_s))


def verdict_of(sections, expectation, records):
    """Evaluate the expectation, and ignore the implicit expectations of programs."""
    plan = planned(sections, expectation)
    return judge(plan, lab_run(plan, records))[0]
