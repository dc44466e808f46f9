"""The decisions about the events in a cluster that an expectation covers, with one row for each case."""

from pathlib import Path

import pytest

from _mcast.analysis.verdicts.availability import Pause
from _mcast.plan.types.model import ExpectCluster, Origin
from _mcast.review.clusters import (
    accounts_for_pause,
    checks_only_recovery,
    requires_disturbance,
    states_split,
)

PAUSE = Pause(node="n1", from_s=20.0, until_s=60.0)
BOUND = {"longest_pause_s": (0.0, 50.0)}


def check(at_s=90.0, **fields):
    return ExpectCluster(where=Origin(file=Path("a"), line=1, text=""), tool=1, at_s=at_s, **fields)


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"whole": False}, True),
        ({"whole": True}, False),
        ({"quorate": ("n1",)}, False),
        ({"members": (("n1", ("n1",)),)}, True),
        ({"members": (("n1", ("n1", "n2")),)}, False),
        ({"members": (("n1", ("n1", "n2", "stopped")),)}, False),
        ({"members": (("stopped", ("stopped",)),)}, False),
    ],
)
def test_split_is_stated_only_by_a_ring_that_lacks_a_running_node(fields, expected):
    assert states_split(check(**fields), ("n1", "n2")) is expected


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        (BOUND, True),
        ({**BOUND, "at_s": 20.0}, False),
        ({**BOUND, "since_s": 60.0}, False),
        ({"fenced": ("n1",)}, True),
        ({"fenced": ("n2",)}, False),
        ({"whole": False, "at_s": 60.0}, True),
        ({"whole": False}, False),
        ({"whole": True, "at_s": 40.0}, False),
    ],
)
def test_pause_is_covered_by_a_bound_or_by_a_failure_at_that_time(fields, expected):
    assert accounts_for_pause(check(**fields), PAUSE) is expected


@pytest.mark.parametrize(
    ("checks", "has_new_ring", "expected"),
    [
        ([], True, False),
        ([check(20.0)], True, False),
        ([check(40.0)], True, False),
        ([check()], True, True),
        ([check()], False, False),
        ([check(20.0), check()], True, True),
        ([check(), check(40.0)], True, False),
        ([check(throughout=True, since_s=30.0)], True, False),
        ([check(throughout=True, since_s=60.0)], False, True),
    ],
)
def test_checks_after_a_pause_concern_only_the_recovery(checks, has_new_ring, expected):
    assert checks_only_recovery(checks, PAUSE, has_new_ring=has_new_ring) is expected


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"whole": True, "fenced": (), "new_rings": (0, 2), **BOUND}, False),
        ({"whole": False}, True),
        ({"fenced": ("n1",)}, True),
        ({"new_rings": (1, 2)}, True),
        ({"longest_pause_s": (5.0, 50.0)}, True),
    ],
)
def test_expectation_requires_a_disturbance(fields, expected):
    assert requires_disturbance(check(**fields)) is expected
