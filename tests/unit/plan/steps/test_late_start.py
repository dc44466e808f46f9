"""Nodes and routers that start later than the scenario."""

from pathlib import Path

import pytest

from _mcast.errors import ScenarioError
from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.build import build_all
from _mcast.plan.types.model import Cast, Plan
from _mcast.plan.workloads.corosync import PlanCorosync

SCENARIO = """\
scenario: some start later
source: RFC 2236
duration: 200s
network:
  switches: {{sw1: {{profile: class-c}}}}
  routers: {{r1: {{on: sw1, starts: 100s}}}}
  nodes:
    n: {{count: 2, on: sw1}}
    late: {{{late}}}
traffic:
  {traffic}
expect:
  - {{deliver: totem, result: all}}
"""
TOTEM = "totem: {group: 239.192.0.1}"


def planned(folder: Path, late: str = "on: sw1, starts: 60s", traffic: str = TOTEM) -> Plan:
    path = folder / "x.scenario.yaml"
    path.write_text(SCENARIO.format(late=late, traffic=traffic), encoding="utf-8")
    (found,) = build_all(path)
    return found


def test_a_late_node_is_connected_then_joins_and_then_sends(tmp_path: Path) -> None:
    found = planned(tmp_path)
    late = found.host("late")
    assert (late.up, late.starts_s) == (False, 60.0)
    assert not next(port for port in found.switch("sw1").ports if port.peer == "late").up
    first, second = found.streams
    assert (first.senders, first.start_s, first.receivers) == (("n1", "n2"), 0.0, ("n1", "n2"))
    assert (second.senders, second.start_s, second.receivers) == (("late",), 60.0, ("n1", "n2"))
    assert [(one.at_s, one.text) for one in found.actions] == [
        (55.0, "link late - sw1:p3 up"),
        (57.0, "late joins totem"),
        (57.0, "late joins totem"),
        (95.0, "link r1 - sw1:p4 up"),
        (100.0, "r1: querier on"),
    ]
    assert not found.host("r1").querier[Dialect.IGMP].on


def test_node_with_early_start_is_connected_from_beginning(tmp_path: Path) -> None:
    found = planned(tmp_path, "on: sw1, starts: 2s")
    assert found.host("late").up
    assert [one.at_s for one in found.actions if "joins" in one.text] == [0.0, 0.0]


def test_mesh_sends_unicast_only_to_started_nodes(tmp_path: Path) -> None:
    found = planned(tmp_path, traffic="totem: {mesh: all, group: 239.192.0.1}")
    unicast = [(one.start_s, one.senders, one.receivers) for one in found.streams if one.cast is Cast.UNICAST]
    assert unicast == [
        (0.0, ("n1", "n2"), ("n1", "n2")),
        (60.0, ("n1", "n2"), ("late",)),
        (60.0, ("late",), ("n1", "n2", "late")),
    ]


def test_a_cluster_on_a_late_node_starts_with_it(tmp_path: Path) -> None:
    (ring,) = planned(tmp_path, traffic=TOTEM + "\n  ring: {corosync: all}").tools
    assert isinstance(ring, PlanCorosync)
    assert ring.starts == (("late", 60.0),)


@pytest.mark.parametrize(
    ("late", "traffic", "told"),
    [
        (
            "on: sw1, starts: 60s, port: down",
            TOTEM,
            '"port: down" conflicts with "starts", which brings the link up',
        ),
        ("on: sw1, starts: 200s", TOTEM, "the device must start before the end of the scenario (200 s)"),
        (
            "on: sw1, starts: 60s",
            TOTEM + "\n  fast: {omping: [n1, late], count: 5}",
            'fast starts at 0 s, but its host late does not start until 60 s; set "start: 60s"',
        ),
    ],
)
def test_invalid_late_start_is_rejected(tmp_path: Path, late: str, traffic: str, told: str) -> None:
    with pytest.raises(ScenarioError) as caught:
        planned(tmp_path, late, traffic)
    (problem,) = caught.value.problems
    assert told in problem.message
