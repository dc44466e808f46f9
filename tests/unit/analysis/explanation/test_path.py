"""The way of a datagram where several ways are as good: the first in the order of the file."""

from pathlib import Path

import pytest

from _mcast.analysis.explanation.network_state import NetworkState
from _mcast.analysis.explanation.path import path_between
from _mcast.analysis.observations.history import History
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import load
from support.scenarios.paths import exits

NETWORK = """\
scenario: Four switches, two ways
source: this test
duration: 10s
network:
  spanning_tree: {{root: {root}}}
  switches: {{sw: {{count: 5, profile: class-c}}}}
  nodes: {{n1: {{on: sw1}}, n2: {{on: sw4}}, n3: {{on: sw5}}}}
  links: {links}
traffic: {{totem: {{group: 239.192.1.1}}}}
expect: [{{deliver: totem, result: all}}]
"""
SQUARE = "[[sw1, sw2], [sw1, sw3], [sw2, sw4], [sw3, sw4]]"


def planned(folder: Path, links: str, root: str = "sw1") -> Plan:
    path = folder / "two.scenario.yaml"
    path.write_text(NETWORK.format(links=links, root=root), "utf-8")
    return build(load(path).variants[0])


@pytest.mark.parametrize(
    ("links", "through"),
    [
        (SQUARE, ["sw1", "sw2", "sw4"]),
        ("[[sw1, sw3], [sw1, sw2], [sw2, sw4], [sw3, sw4]]", ["sw1", "sw3", "sw4"]),
        ("[[sw3, sw4], [sw2, sw4], [sw1, sw2], [sw1, sw3]]", ["sw1", "sw2", "sw4"]),
        ("[[sw1, sw2], [sw2, sw5], [sw5, sw4], [sw1, sw3], [sw3, sw4]]", ["sw1", "sw3", "sw4"]),
        ("[[sw1, sw4], [sw4, sw1]]", ["sw1", "sw4"]),
        ("[[sw1, sw2], [sw3, sw4]]", []),
    ],
)
def test_shortest_path_is_chosen_with_ties_broken_by_file_order(
    tmp_path: Path, links: str, through: list[str]
) -> None:
    assert [switch for switch, _ in exits(planned(tmp_path, links), "n1", "n2")] == through


def test_first_of_parallel_links_is_chosen(tmp_path: Path) -> None:
    (first, _) = exits(planned(tmp_path, "[[sw4, sw1], [sw1, sw4]]"), "n1", "n2")
    assert first == ("sw1", "p2")


@pytest.mark.parametrize(("root", "through"), [("sw1", ["sw2"]), ("sw3", ["sw3"])])
def test_path_over_active_links_is_preferred(tmp_path: Path, root: str, through: list[str]) -> None:
    """The spanning tree blocks the link that is farthest from its root."""
    network = NetworkState(History((), planned(tmp_path, SQUARE, root)))
    way = path_between(network, "n1", "n2", 0.0)
    assert [cable.far.device for cable in way] == ["sw1", *through, "sw4", "n2"]
    assert path_between(network, "n1", "n3", 0.0) == ()


def test_domain_contains_connected_switches(tmp_path: Path) -> None:
    network = NetworkState(History((), planned(tmp_path, SQUARE)))
    assert network.domain("sw3") == {"sw1", "sw2", "sw3", "sw4"}
    assert network.domain("sw5") == {"sw5"}
