"""The table entries that depend on a link which loses queries or reports at random."""

from pathlib import Path

import pytest

from _mcast.analysis.comparison.randomness import LossyLinkSides, find_random_impairments
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import load

NETWORK = """\
scenario: A cable that loses some frames
source: this test
duration: 10s
network:
  spanning_tree: on
  switches: {{sw: {{count: 4, profile: class-c}}}}
  nodes: {{n: {{count: 4, on: [sw1, sw2, sw3, sw4]}}}}
  routers: {{{router}}}
  links: {links}
traffic: {{totem: {{group: 239.192.1.1}}}}
expect: [{{deliver: totem, result: all}}]
"""
BAD = "{{between: [{0}, {1}], impair: {{loss: 10%}}}}"
CHAIN = f"[[sw1, sw2], {BAD.format('sw2', 'sw3')}, [sw3, sw4]]"
RING = f"[[sw1, sw2], {BAD.format('sw2', 'sw3')}, [sw3, sw4], [sw4, sw1]]"
TWICE = f"[[sw1, sw2], {BAD.format('sw2', 'sw3')}, [sw2, sw3], [sw3, sw4]]"


def planned(folder: Path, links: str, router: str = "") -> Plan:
    path = folder / "bad.scenario.yaml"
    path.write_text(NETWORK.format(links=links, router=router), "utf-8")
    return build(load(path).variants[0])


def by_chance(plan: Plan) -> set[str]:
    """What each port of a switch that is left to chance leads to."""
    sides = LossyLinkSides(plan, find_random_impairments(plan))
    return {
        f"{switch.name} {port.peer}"
        for switch in plan.switches
        for port in switch.ports
        if sides.is_random(switch.name, port.name)
    }


@pytest.mark.parametrize(
    ("links", "lines"),
    [
        (CHAIN, {"sw1 sw2", "sw2 sw3", "sw3 sw2", "sw4 sw3"}),
        (RING, {"sw1 sw2", "sw1 sw4", "sw2 sw1", "sw2 sw3", "sw3 sw2", "sw3 sw4", "sw4 sw1", "sw4 sw3"}),
        (TWICE, {"sw1 sw2", "sw2 sw3", "sw3 sw2", "sw4 sw3"}),
        ("[[sw1, sw2], [sw2, sw3], [sw3, sw4]]", set()),
    ],
)
def test_ports_leading_to_lossy_link_are_nondeterministic(
    tmp_path: Path, links: str, lines: set[str]
) -> None:
    assert by_chance(planned(tmp_path, links)) == lines


def test_entries_beyond_lossy_link_from_querier_are_nondeterministic(tmp_path: Path) -> None:
    lines = by_chance(planned(tmp_path, CHAIN, "r1: {on: sw1}"))
    assert {"sw3 n3", "sw4 n4", "sw3 sw4"} <= lines
    assert lines.isdisjoint({"sw1 n1", "sw2 n2", "sw1 r1", "sw2 sw1"})


def test_lossy_link_in_ring_does_not_affect_host_ports(tmp_path: Path) -> None:
    lines = by_chance(planned(tmp_path, RING, "r1: {on: sw1}"))
    assert lines.isdisjoint({"sw3 n3", "sw4 n4", "sw1 n1", "sw1 r1"})
