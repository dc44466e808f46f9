"""Devices with names as people have them, and VLANs, whose names have dots too."""

from pathlib import Path

import pytest

from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all
from _mcast.plan.types.model import ExpectTables, Plan
from _mcast.scenario.loader import load
from _mcast.scenario.values import split_vlan
from _mcast.testing.what_if.paths import parse

SCENARIO = """\
scenario: names with dots
source: RFC 1123
network:
  switches:
    {core}: {{profile: class-c, vlans: {{10: {{querier: on}}, 20: {{}}}}}}
    edge.example.org: {{profile: class-c}}
  links: [{{between: [sw-core.example.org, edge.example.org], vlan: 10}}]
  nodes:
    {node}: {settings}
    other: {{on: edge.example.org}}
traffic:
  totem: {{group: 239.192.0.1, rate: 1/s}}
timeline:
  - {{at: 5s, set: {{switch: sw-core.example.org.10, querier: off}}}}
  - {{at: 6s, start_querier: sw-core.example.org}}
expect:
  - switch: sw-core.example.org.10
    at: 5s
    groups: {{239.192.0.1: [pve-01.example.org, edge.example.org]}}
"""


def planned(
    folder: Path,
    core: str = "sw-core.example.org",
    node: str = "pve-01.example.org",
    settings: str = "{on: sw-core.example.org.10}",
) -> Plan:
    path = folder / "x.scenario.yaml"
    path.write_text(SCENARIO.format(core=core, node=node, settings=settings), encoding="utf-8")
    (plan,) = build_all(path)
    return plan


@pytest.mark.parametrize(
    ("name", "parts"),
    [
        ("sw1", ("sw1", "")),
        ("sw1.20", ("sw1", "20")),
        ("sw.example.org", ("sw.example.org", "")),
        ("sw.example.org.20", ("sw.example.org", "20")),
        ("sw-core.1a", ("sw-core.1a", "")),
    ],
)
def test_only_numeric_suffix_after_last_dot_is_vlan(name: str, parts: tuple[str, str]) -> None:
    assert split_vlan(name) == parts


def test_switch_with_dotted_name_supports_vlans(tmp_path: Path) -> None:
    plan = planned(tmp_path)
    assert [switch.name for switch in plan.switches] == [
        "sw-core.example.org.10",
        "sw-core.example.org.20",
        "edge.example.org",
    ]
    assert [(one.chassis, one.vlan) for one in plan.switches][1:] == [
        ("sw-core.example.org", 20),
        ("edge.example.org", None),
    ]
    assert plan.host("pve-01.example.org").switch == "sw-core.example.org.10"
    assert [action.target for action in plan.actions] == [
        "sw-core.example.org.10",
        "sw-core.example.org.10",
        "sw-core.example.org.20",
    ]
    tables = plan.expectations[0]
    assert isinstance(tables, ExpectTables) and tables.groups is not None
    assert tables.groups[0][1] == ("p1", "p2")


def test_what_if_path_resolves_dotted_device_name(tmp_path: Path) -> None:
    plan = planned(tmp_path)
    (variant,) = load(plan.file).variants
    places = parse("nodes.pve-01.example.org.mtu").places(variant.tree)
    assert places == (("network", "nodes", "pve-01.example.org", "mtu"),)


@pytest.mark.parametrize(
    ("changed", "told"),
    [
        (
            {"core": "sw-core.1"},
            (
                '"sw-core.1" is not a valid device name, because it means VLAN 1 of sw-core; use sw-core-1 '
                "instead"
            ),
        ),
        (
            {"node": "pve.7"},
            '"pve.7" is not a valid device name, because it means VLAN 7 of pve; use pve-7 instead',
        ),
        (
            {"settings": "{count: 2, on: edge.example.org}"},
            (
                '"count" cannot be used with a name that contains dots, because it would create '
                "pve-01.example.org1; use a name without dots, or a separate entry for each device"
            ),
        ),
        ({"node": "pve..org"}, '"pve..org" is not a valid key'),
        (
            {"settings": "{on: sw-core.example.org.30}"},
            'unknown VLAN "sw-core.example.org.30": sw-core.example.org has VLANs 10 and 20',
        ),
    ],
)
def test_ambiguous_name_is_rejected(tmp_path: Path, changed: dict[str, str], told: str) -> None:
    with pytest.raises(ScenarioError) as caught:
        planned(tmp_path, **changed)
    assert told in "\n".join(problem.message for problem in caught.value.problems)
