"""The variants of an incident's scenario begin at the same time, and their expectations move with them."""

import pytest

from _mcast_site.case.incident.expectations import ClusterExpectation
from _mcast_site.case.incident.runs import ReplaySetup
from _mcast_site.case.incident.variants import ReplayVariant


@pytest.mark.parametrize(
    ("start_s", "times"),
    [
        pytest.param(20, [{"at": "19s"}, {"at": "60.5s", "since": "20s"}], id="same start"),
        pytest.param(35, [{"at": "34s"}, {"at": "75.5s", "since": "35s"}], id="later start"),
    ],
)
def test_expectations_move_with_the_steps(start_s, times):
    expectations = [ClusterExpectation(at_s=19), ClusterExpectation(at_s=60.5, since_s=20)]
    setup = ReplaySetup(network=None, script=None, clock=None)
    moved = ReplayVariant(setup=setup, about="", expectations=expectations, start_s=20).starting_at(start_s)
    assert moved.setup.min_start_s == start_s
    assert [entry.as_data("c") for entry in moved.expectations] == [{"cluster": "c"} | at for at in times]


@pytest.mark.parametrize(
    ("fields", "written"),
    [
        ({"has_new_rings": True}, {"new_rings": {"at_least": 1}}),
        ({"has_new_rings": False}, {"new_rings": 0}),
        ({"fenced": frozenset()}, {"fenced": "none"}),
        ({"fenced": frozenset({"n2", "n1"})}, {"fenced": ["n1", "n2"]}),
    ],
)
def test_absence_of_events_is_written_explicitly(fields, written):
    assert ClusterExpectation(at_s=5, **fields).as_data("c") == {"cluster": "c", "at": "5s"} | written
