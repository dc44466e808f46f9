"""Reservations of the host's neighbour table."""

from contextlib import ExitStack
from uuid import uuid4

import pytest

from _mcast.analysis.observations.model import Remark
from _mcast.engine.common import neighbour_table
from _mcast.engine.common.neighbour_table import WAIT_PHASE, reserved_neighbours
from _mcast.errors import LabError
from _mcast.plan.neighbour_assumptions import with_unplanned_steps
from _mcast.plan.neighbours import expected_entries
from support.scenarios.predicted import plan_of

SCENARIO = """\
scenario: Nodes on one switch
duration: 5s
network:
  switches: {{sw1: {{profile: class-d}}}}
  nodes: {{n: {{count: {count}, on: sw1}}}}
traffic: {{test: {{{traffic}}}}}
expect: [{{switch: sw1, at: 1s, querier: none}}]
"""
MESH = "mesh: n, group: 239.1.1.1"


@pytest.fixture
def plan(tmp_path):
    return plan_of(tmp_path, SCENARIO.format(count=16, traffic=MESH))


@pytest.fixture
def other_labs(plan, monkeypatch):
    """Fill a private table with three labs."""
    monkeypatch.setattr(neighbour_table, "_NAME", f"\0{uuid4()}-")
    monkeypatch.setattr(neighbour_table, "_POLL_S", 0)
    records = []
    with ExitStack() as labs:
        for _ in range(3):
            labs.enter_context(reserved_neighbours(plan, records.append))
        assert not records
        yield labs


@pytest.mark.parametrize(
    ("count", "traffic", "entries"),
    [
        (16, MESH, 240),
        (17, MESH, 0),
        (4, 'mesh: n, group: "ff15::1"', 24),
        (4, "group: 239.1.1.1, senders: n1", 0),
        (4, "corosync: all, transport: udp", 12),
    ],
)
def test_only_learned_entries_are_reserved(tmp_path, count, traffic, entries):
    assert expected_entries(plan_of(tmp_path, SCENARIO.format(count=count, traffic=traffic))) == entries


def test_lab_waits_until_other_labs_have_ended(plan, other_labs):
    phases = []

    def end_other_labs(phase):
        phases.append(phase.name)
        other_labs.close()

    with reserved_neighbours(plan, end_other_labs):
        assert phases == [WAIT_PHASE]


@pytest.mark.usefixtures("other_labs")
def test_scenario_does_not_run_without_its_share(plan, monkeypatch):
    monkeypatch.setattr(neighbour_table, "_TIMEOUT_S", 0)

    with pytest.raises(LabError), reserved_neighbours(plan, [].append):
        pass


@pytest.mark.usefixtures("other_labs")
def test_controlled_lab_starts_with_a_remark_after_the_timeout(plan, monkeypatch):
    monkeypatch.setattr(neighbour_table, "_CONTROLLED_TIMEOUT_S", 0)
    records = []

    with reserved_neighbours(with_unplanned_steps(plan), records.append):
        assert list(map(type, records)) == [Remark]
