"""What an administrator can set on a switch, what a profile ships, and what the machine is told."""

import dataclasses
from ipaddress import IPv4Address
from pathlib import Path
from typing import Any

import pytest

from _mcast.engine.netns.switches.kernel_bridge import bridge_options
from _mcast.errors import ScenarioError
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.host_config import IgnoredQuery
from _mcast.net.protocols.port_groups import RefusedGroups, StaticGroup
from _mcast.net.protocols.snooping_config import (
    GroupLimit,
    HeaderCheck,
    Lookup,
    RelayTo,
    SnoopingConfig,
    TopologyChange,
)
from _mcast.net.protocols.storm_control import PortLimit
from _mcast.plan.build import build
from _mcast.plan.serialize.text import describe
from _mcast.plan.types.model import Plan
from _mcast.scenario import profiles
from _mcast.scenario.loader import load

SCENARIO = """\
scenario: settings of a switch
source: RFC 4541
network:
  switches:
    sw1: {{{settings}}}
  nodes:
    n: {{count: 3, on: sw1}}
traffic:
  one: {{group: {group}, senders: n1, receivers: all, rate: 1/s}}
timeline: [{steps}]
expect:
  - {{deliver: one, result: all, until: 10s}}
"""
EVERYTHING = (
    "lookup: mac, source_filtering: on, any_source_in_ssm: off, most_groups: 100, most_groups_per_port: 7, "
    "above_most_groups: snooping-off, checks: [hops, router-alert], learn_router_from_pim: on, "
    "relay_reports_to: all, relay_records_to: all, report_suppression: on, on_topology_change: flood, "
    "topology_change_queries: 3, fast_leave_ports: [n2, p3], newest_version: 2, "
    "no_unregistered_ports: n1, static_groups: {239.192.0.1: [n1, p3], 239.1.1.1: n2}, "
    "refused_groups: {239.5.0.0/16: n2}, storm_control: {n1: 500/s, p3: 6/m}, "
    "group_queries: off"
)
SET: dict[str, Any] = {
    "lookup": Lookup.MAC,
    "source_filtering": True,
    "any_source_in_ssm": False,
    "most_groups": 100,
    "most_groups_per_port": 7,
    "above_most_groups": GroupLimit.SNOOPING_OFF,
    "checks": (HeaderCheck.HOPS, HeaderCheck.ROUTER_ALERT),
    "learn_router_from_pim": True,
    "relay_reports_to": RelayTo.ALL,
    "relay_records_to": RelayTo.ALL,
    "report_suppression": True,
    "on_topology_change": TopologyChange.FLOOD,
    "topology_change_queries": 3,
    "fast_leave_ports": frozenset({"p2", "p3"}),
    "newest_version": 2,
    "group_queries": False,
    "no_unregistered_ports": frozenset({"p1"}),
    "static_groups": (
        StaticGroup(group=IPv4Address("239.192.0.1"), port="p1"),
        StaticGroup(group=IPv4Address("239.192.0.1"), port="p3"),
        StaticGroup(group=IPv4Address("239.1.1.1"), port="p2"),
    ),
    "storm_control": (PortLimit(port="p1", rate_per_s=500), PortLimit(port="p3", rate_per_s=0.1)),
    "refused_groups": (
        RefusedGroups(first=IPv4Address("239.5.0.0"), last=IPv4Address("239.5.255.255"), port="p2"),
    ),
}


def planned(folder: Path, settings: str, *, steps: str = "", group: str = "239.192.0.1") -> Plan:
    path = folder / "x.scenario.yaml"
    path.write_text(SCENARIO.format(settings=settings, steps=steps, group=group), encoding="utf-8")
    return build(load(path).variants[0])


def of(behaviour: SnoopingConfig) -> dict[str, Any]:
    return {name: getattr(behaviour, name) for name in SET}


def test_every_setting_reaches_switch_state_machine(tmp_path: Path) -> None:
    shipped = planned(tmp_path, "profile: class-c").switch("sw1").behaviour[Dialect.IGMP]
    assert all(of(shipped)[name] != value for name, value in SET.items())
    assert (
        of(planned(tmp_path, f"profile: class-c, {EVERYTHING}").switch("sw1").behaviour[Dialect.IGMP]) == SET
    )


def test_runtime_setting_changes_are_applied_and_described(tmp_path: Path) -> None:
    steps = f"{{at: 1s, set: {{switch: sw1, {EVERYTHING}}}}}, {{at: 2s, set: {{switch: sw1, checks: [], "
    plan = planned(tmp_path, "profile: class-c", steps=f"{steps}most_groups: 0, fast_leave_ports: p1}}}}")
    first, second = plan.actions
    assert of(first.behaviour[Dialect.IGMP]) == SET
    assert of(second.behaviour[Dialect.IGMP]) == {
        **SET,
        "checks": (),
        "most_groups": 0,
        "fast_leave_ports": frozenset({"p1"}),
    }
    assert second.text == "sw1: most groups unlimited, checks none, fast leave on p1"
    assert "report suppression on" in first.text and "on topology change flood" in first.text
    assert "checks hops, router-alert, fast leave on p2, p3" in first.text


def test_each_protocol_has_its_own_settings(tmp_path: Path) -> None:
    own = "mld: {snooping: on, lookup: mac, most_groups: 5, fast_leave_ports: n1}"
    switch = planned(tmp_path, f"profile: class-c, {own}", group="ff15::1").switch("sw1")
    igmp, mld = (switch.behaviour[dialect] for dialect in Dialect)
    assert (mld.lookup, mld.most_groups) == (Lookup.MAC, 5)
    assert mld.fast_leave_ports == {"p1"}
    assert (igmp.lookup, igmp.most_groups) == (Lookup.IP, 0)
    assert not igmp.fast_leave_ports


def test_querier_version_is_limited_to_supported_version(tmp_path: Path) -> None:
    """The querier of this profile speaks IGMPv3, unless the switch reads none."""
    settings = "profile: vmware-vds-snooping, newest_version: 2"
    querier = planned(tmp_path, settings).switch("sw1").behaviour[Dialect.IGMP].querier
    assert querier is not None and querier.version == 2
    with pytest.raises(
        ScenarioError, match="the querier version is too high: the switch supports only versions up to IGMPv2"
    ):
        planned(tmp_path, f"{settings}, querier: {{version: 3}}")


@pytest.mark.parametrize(("profile", "reads"), [("class-c", 2), ("comware-5", 1)])
def test_profile_igmp_version_determines_equivalent_mld_version(
    tmp_path: Path, profile: str, reads: int
) -> None:
    switch = planned(tmp_path, f"profile: {profile}", group="ff15::1").switch("sw1")
    assert switch.behaviour[Dialect.MLD].newest_version == reads


@pytest.mark.parametrize(("profile", "snoops"), [("class-c", False), ("ovs-strict", True)])
def test_profile_sets_default_mld_snooping(tmp_path: Path, profile: str, snoops: bool) -> None:
    switch = planned(tmp_path, f"profile: {profile}", group="ff15::1").switch("sw1")
    assert switch.behaviour[Dialect.MLD].snooping is snoops


def test_storm_control_limit_may_exceed_the_highest_sending_rate(tmp_path: Path) -> None:
    plan = planned(tmp_path, "profile: class-c, storm_control: {n1: 2000000/s}")
    (limit,) = plan.switches[0].behaviour[Dialect.IGMP].storm_control
    assert limit == PortLimit(port="p1", rate_per_s=2_000_000)


def test_single_storm_control_rate_applies_to_every_port(tmp_path: Path) -> None:
    steps = "{at: 1s, set: {switch: sw1, storm_control: off}}"
    plan = planned(tmp_path, "profile: class-c, storm_control: 9/s", steps=steps, group="ff15::1")
    behaviour = plan.switch("sw1").behaviour
    assert [one.port for one in behaviour[Dialect.IGMP].storm_control] == ["p1", "p2", "p3"]
    assert behaviour[Dialect.MLD].storm_control == ()
    (step,) = plan.actions
    assert step.behaviour[Dialect.IGMP].storm_control == ()
    assert step.text == "sw1: storm control off"


def test_static_groups_apply_to_vlan_of_their_port(tmp_path: Path) -> None:
    path = tmp_path / "x.scenario.yaml"
    path.write_text(
        "scenario: groups of VLANs\nsource: RFC 4541\n"
        "network:\n"
        "  switches: {sw1: {profile: class-c, vlans: [10, 20], static_groups: {239.1.1.1: [a, b]}}}\n"
        "  nodes: {a: {on: sw1, vlan: 10}, b: {on: sw1, vlan: 20}}\n"
        "timeline:\n"
        "  - {at: 1s, set: {switch: sw1.20, static_groups: {239.1.1.2: b}}}\n"
        "traffic: {one: {group: 239.1.1.1}}\n",
        encoding="utf-8",
    )
    plan = build(load(path).variants[0])
    own = [switch.behaviour[Dialect.IGMP].static_groups for switch in plan.switches]
    assert [[(str(one.group), one.port) for one in groups] for groups in own] == [
        [("239.1.1.1", "p1")],
        [("239.1.1.1", "p2")],
    ]
    (step,) = plan.actions
    assert step.text == "sw1.20: static groups 239.1.1.2 on p2"


def test_a_linux_bridge_takes_static_groups_of_both_protocols(tmp_path: Path) -> None:
    settings = "profile: linux-bridge, static_groups: {239.1.1.1: n1}, mld: {static_groups: {ff15::2: n2}}"
    behaviour = planned(tmp_path, settings, group="ff15::1").switch("sw1").behaviour
    found = {dialect.name: one.static_groups for dialect, one in behaviour.items()}
    assert {name: [(str(one.group), one.port) for one in groups] for name, groups in found.items()} == {
        "IGMP": [("239.1.1.1", "p1")],
        "MLD": [("ff15::2", "p2")],
    }


def test_querier_start_delay_is_configurable(tmp_path: Path) -> None:
    """Cisco's small business switches do so for 60 s; the time is divided as all others are."""
    shipped = (
        planned(tmp_path, "profile: cisco-sg300, snooping: on, querier: on")
        .switch("sw1")
        .behaviour[Dialect.IGMP]
    )
    assert shipped.querier is not None and shipped.querier.start_delay_s == 60
    assert shipped.scaled(10).querier is not None and shipped.scaled(10).querier.start_delay_s == 6
    told = (
        planned(tmp_path, "profile: cisco-sg300, querier: {start_delay: 0}")
        .switch("sw1")
        .behaviour[Dialect.IGMP]
    )
    assert told.querier is not None and told.querier.start_delay_s == 0


def test_querier_faults_are_configurable(tmp_path: Path) -> None:
    faults = "{yields: off, router_alert: off, ignores_queries: [off-subnet, ttl]}"
    plan = planned(tmp_path, f"profile: class-c, querier: {faults}")
    querier = plan.switch("sw1").behaviour[Dialect.IGMP].querier
    assert querier is not None and (querier.yields, querier.router_alert) == (False, False)
    assert querier.ignores == (IgnoredQuery.OFF_SUBNET, IgnoredQuery.HOPS)
    assert querier.prefix_length == plan.prefix_length == 16
    assert "never yields, no router alert, ignores queries (off-subnet and ttl)" in describe(plan)


@pytest.mark.parametrize("name", profiles.names())
def test_switch_defaults_come_from_profile(tmp_path: Path, name: str) -> None:
    """Every field that the two have in common, by its name; this switch is the root of no spanning tree."""
    profile = profiles.load(name)
    behaviour = planned(tmp_path, f"profile: {name}").switch("sw1").behaviour[Dialect.IGMP]
    held = {field.name for field in dataclasses.fields(profile)}
    common = held & {field.name for field in dataclasses.fields(behaviour)}
    assert held - common == {
        "name",
        "title",
        "vendor",
        "about",
        "behaviour_class",
        "data_plane",
        "habits",
        "provenance",
        "mld_snooping",
        "querier_defaults",
        "queries_from_zero",
        "platform",
    }
    away_from_the_root = {TopologyChange.SOLICIT_AT_ROOT: TopologyChange.FLOOD}
    for field in common - {"querier"}:
        shipped = getattr(profile, field)
        expected = away_from_the_root.get(shipped, shipped) if field == "on_topology_change" else shipped
        assert getattr(behaviour, field) == expected, field
    assert (behaviour.querier is not None) is profile.querier


@pytest.mark.parametrize(
    ("settings", "said"),
    [
        ("lookup: macs", '"macs" is not one of ip, mac; did you mean "mac"?'),
        ("checks: [ttl]", '"ttl" is not one of router-alert, hops, traffic-class'),
        ("above_most_groups: refused", "is not one of refuse, snooping-off"),
        ("relay_records_to: everyone", "is not one of router-ports, all"),
        ("on_topology_change: floods", 'did you mean "flood"?'),
        ("most_groups: -1", '"-1" is out of range: it must be at least 0'),
        ("fast_leave_ports: n9", 'sw1 has no port or neighbour named "n9"'),
        ("static_groups: {239.1.1.1: n9}", 'sw1 has no port or neighbour named "n9"'),
        ("static_groups: {10.1.1.1: n1}", "is not a multicast group"),
        (
            "static_groups: {224.0.0.5: n1}",
            "224.0.0.5 is always flooded to every port, so it cannot have member ports",
        ),
        ("static_groups: {ff15::1: n1}", 'ff15::1 is an IPv6 group; move it to "mld: {static_groups: ...}"'),
        ("mld: {static_groups: {239.1.1.1: n1}}", '239.1.1.1 is an IPv4 group; move it out of "mld"'),
        ("refused_groups: {239.1.1.1/16: n1}", "did you mean 239.1.0.0/16?"),
        (
            "refused_groups: {224.0.0.0/3: n1}",
            (
                "224.0.0.0/3 is not entirely within the multicast range (224.0.0.0/4 for IPv4, ff00::/8 "
                "for IPv6)"
            ),
        ),
        ("refused_groups: {television: n1}", '"television" is not a multicast group or prefix'),
        ("storm_control: 500", '"500" is not a valid rate'),
        ("storm_control: {n9: 1/s}", 'sw1 has no port or neighbour named "n9"'),
        ("mld: {storm_control: 1/s}", 'unknown key "storm_control"'),
        ("report_supression: on", 'did you mean "report_suppression"?'),
    ],
)
def test_invalid_settings_are_rejected(tmp_path: Path, settings: str, said: str) -> None:
    with pytest.raises(ScenarioError) as caught:
        planned(tmp_path, f"profile: class-c, {settings}")
    (problem,) = caught.value.problems
    assert said in problem.message
    assert problem.line == 5


def test_open_vswitch_rejects_unsupported_settings(tmp_path: Path) -> None:
    with pytest.raises(ScenarioError) as caught:
        planned(tmp_path, f"profile: ovs, {EVERYTHING}")
    said = [problem.message for problem in caught.value.problems]
    *unsupported, topology_change = sorted(said)
    names = sorted(SET.keys() - {"on_topology_change"})
    assert unsupported == [f"Open vSwitch does not support {name}" for name in names]
    assert topology_change == "Open vSwitch supports only flush (with STP) and nothing (with RSTP)"


def test_plan_description_lists_non_default_rules(tmp_path: Path) -> None:
    plain = describe(planned(tmp_path, "profile: class-c"))
    assert "rules:" not in plain
    told = describe(planned(tmp_path, f"profile: class-c, {EVERYTHING}"))
    assert (
        "rules: forwards by MAC address; does not support IGMPv3; filters by source; "
        "ignores any-source joins in the SSM range; "
        "fast leave on p2, p3; does not flood unregistered groups to p1; "
        "storm control 500/s on p1, 0.1/s on p3; "
        "static groups 239.192.0.1 on p1 p3, 239.1.1.1 on p2; "
        "ignores reports for 239.5.0.0 to 239.5.255.255 on p2; checks hops, router-alert; "
        "at most 100 groups, then floods all multicast; "
        "at most 7 groups per port, then floods all multicast; "
        "learns router ports from PIM hellos; forwards reports to all ports; "
        "forwards IGMPv3 reports and leave messages to all ports; ignores group-specific queries; "
        "suppresses reports; on a topology change: flood"
    ) in told


@pytest.mark.parametrize(
    ("settings", "version", "filters"),
    [
        ("querier: on", 2, False),
        ("querier: {version: 3}", 3, True),
        ("querier: on, source_filtering: on", 3, True),
        ("querier: {version: 2}, source_filtering: on", 2, False),
        ("querier: {version: 3}, source_filtering: off", 3, True),
    ],
)
@pytest.mark.parametrize("emulated", ["on", "off"])
def test_linux_bridge_filters_by_source_only_with_igmpv3(
    tmp_path: Path, settings: str, version: int, filters: bool, emulated: str
) -> None:
    """Its mcast_igmp_version is one setting for both; a vendor's switch has two."""
    behaviour = (
        planned(tmp_path, f"profile: linux-bridge, emulated: {emulated}, {settings}")
        .switch("sw1")
        .behaviour[Dialect.IGMP]
    )
    assert behaviour.querier is not None
    assert (behaviour.querier.version, behaviour.source_filtering) == (version, filters)
    assert bridge_options(behaviour, 1)["mcast_igmp_version"] == version


def test_vendor_switch_filters_by_source_with_any_querier_version(tmp_path: Path) -> None:
    settings = "profile: class-c, querier: {version: 2}, source_filtering: on"
    behaviour = planned(tmp_path, settings).switch("sw1").behaviour[Dialect.IGMP]
    assert behaviour.querier is not None
    assert (behaviour.querier.version, behaviour.source_filtering) == (2, True)


@pytest.mark.parametrize(
    ("settings", "lives_s"),
    [
        ("router_port_interval: 60s", 60),
        ("querier: {other_querier_interval: 50s}", 50),
        ("router_port_interval: 60s, querier: {other_querier_interval: 50s}", 50),
        ("querier: on", 255),
    ],
)
def test_linux_bridge_router_port_timeout_equals_querier_interval(
    tmp_path: Path, settings: str, lives_s: int
) -> None:
    """Its mcast_querier_interval is one setting for both."""
    behaviour = planned(tmp_path, f"profile: linux-bridge, {settings}").switch("sw1").behaviour[Dialect.IGMP]
    assert (behaviour.router_port_interval_s, behaviour.other_querier_interval_s) == (lives_s, lives_s)
    assert bridge_options(behaviour, 1)["mcast_querier_interval"] == lives_s * 100


def test_linux_bridge_version_follows_source_filtering(tmp_path: Path) -> None:
    changes = ("source_filtering: on", "querier: off", "source_filtering: off", "querier: {version: 3}")
    steps = ", ".join(f"{{at: {at + 1}s, set: {{switch: sw1, {one}}}}}" for at, one in enumerate(changes))
    plan = planned(tmp_path, "profile: linux-bridge, querier: on", steps=steps, group="ff15::1")
    behaviours = [action.behaviour[Dialect.IGMP] for action in plan.actions]
    versions = [bridge_options(one, 1)["mcast_igmp_version"] for one in behaviours]
    assert versions == [3, 3, 2, 3]
    assert [one.source_filtering for one in behaviours] == [True, True, False, True]
    assert [one.behaviour[Dialect.MLD].source_filtering for one in plan.actions] == [
        True,
        True,
        False,
        False,  # the version of MLD is a setting of its own
    ]
