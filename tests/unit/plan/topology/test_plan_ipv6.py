"""IPv6 in a plan: whose it is, what follows from a MAC, and that nothing of IGMP holds for MLD."""

import textwrap
from ipaddress import IPv4Address, IPv6Address, IPv6Network
from pathlib import Path

import pytest

from _mcast.engine.runner import plan_file
from _mcast.errors import ScenarioError
from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.build import build_all
from _mcast.plan.resolve import addresses6
from _mcast.plan.serialize.text import describe
from _mcast.plan.types.model import ActionKind, Plan

BASE = """\
scenario: IPv6
source: me
network:
  switches:
    sw: {SWITCH}
  bridges:
    vmbr0: {BRIDGE}
  routers: {r: {on: sw}}
  nodes: {n: {count: 12, on: sw}, g: {on: vmbr0}}
  links: chain
traffic:
  one: {group: GROUP, senders: n1}
expect: [{deliver: one, result: all}]
"""


def planned(
    folder: Path,
    *,
    group: str = "ff15::1",
    switch: str = "profile: class-c",
    bridge: str = "",
    rest: str = "",
) -> Plan:
    path = folder / "ipv6.scenario.yaml"
    text = BASE.replace("GROUP", group).replace("SWITCH", switch).replace("BRIDGE", bridge)
    path.write_text(text + textwrap.dedent(rest), encoding="utf-8")
    (plan,) = build_all(path)
    return plan


def test_link_local_address_is_derived_from_mac_as_on_linux() -> None:
    assert addresses6.link_local("02:00:00:00:00:12") == IPv6Address("fe80::ff:fe00:12")
    assert addresses6.link_local("52:54:00:12:34:56") == IPv6Address("fe80::5054:ff:fe12:3456")


def test_ipv6_addresses_encode_device_number_in_decimal() -> None:
    subnet = IPv6Network("fd77::/64")
    assert addresses6.node6(subnet, 1234) == IPv6Address("fd77::1234")
    assert addresses6.router6(subnet, 12) == IPv6Address("fd77::a:12")
    assert not addresses6.usable6(subnet, subnet.network_address)
    assert not addresses6.usable6(subnet, IPv6Address("fd78::1"))


def test_ipv4_only_scenario_is_planned_without_mld(tmp_path: Path) -> None:
    plan = planned(tmp_path, group="239.192.0.1")
    assert {host.address6 for host in plan.hosts} == {host.link_local for host in plan.hosts} == {None}
    assert {tuple(switch.behaviour) for switch in plan.switches} == {(Dialect.IGMP,)}
    assert tuple(plan.host("r").querier) == (Dialect.IGMP,)
    with pytest.raises(ValueError, match="n1 has no IPv6 address"):
        plan.host("n1").address_for(IPv6Address("ff15::1"))


@pytest.mark.parametrize(
    ("written", "host"), [("network: {mtu: 576}", "n1"), ("network: {nodes: {g: {mtu: 1279}}}", "g")]
)
def test_ipv6_requires_mtu_of_1280(tmp_path: Path, written: str, host: str) -> None:
    variants = f"variants: {{small: {{{written}}}}}\n"
    with pytest.raises(ScenarioError) as found:
        planned(tmp_path, rest=variants)
    (told,) = found.value.problems
    assert (
        told.message
        == f"the MTU of {host} is too small for IPv6, which this scenario uses; set it to at least 1280"
    )
    assert planned(tmp_path, group="239.1.1.1", rest=variants).ipv6 is False


@pytest.mark.parametrize(
    "rest",
    [
        "timeline: [{at: 1s, start_mld_querier: sw}]\n",
        "timeline: [{at: 1s, set: {switch: sw, mld: {snooping: on}}}]\n",
        "variants: {one: {network: {nodes: {n: {mld_version: 1}}}}}\n",
        "variants: {one: {network: {routers: {r: {mld_querier: on}}}}}\n",
        "variants: {one: {network: {switches: {sw: {mld: {snooping: on}}}}}}\n",
        "variants: {one: {expect: [{switch: sw, at: 1s, mld_querier: none}]}}\n",
    ],
)
def test_any_ipv6_setting_enables_ipv6(tmp_path: Path, rest: str) -> None:
    plan = planned(tmp_path, group="239.192.0.1", rest=rest)
    assert plan.host("n12").address6 == IPv6Address("fd77::12")
    assert Dialect.MLD in plan.switch("sw").behaviour


def test_source_address_scope_matches_group_scope(tmp_path: Path) -> None:
    host = planned(tmp_path).host("n12")
    assert host.address_for(IPv4Address("239.192.0.1")) == IPv4Address("10.77.0.12")
    assert host.address_for(IPv6Address("ff15::1")) == IPv6Address("fd77::12")
    assert host.address_for(IPv6Address("ff02::1")) == IPv6Address("fe80::ff:fe00:126b")
    assert host.unicast_for(IPv6Address("ff02::1")) == IPv6Address("fd77::12")


def test_igmp_settings_do_not_apply_to_mld(tmp_path: Path) -> None:
    settings = "profile: class-c, querier: on, fast_leave: on, membership_interval: 9s, mld: {snooping: on}"
    switch = planned(tmp_path, switch=settings).switch("sw")
    igmp, mld = (switch.behaviour[dialect] for dialect in Dialect)
    assert (igmp.fast_leave, igmp.membership_interval_s) == (True, 9)
    assert (mld.fast_leave, mld.membership_interval_s) == (False, 260)
    assert (mld.dialect, mld.querier) == (Dialect.MLD, None)
    assert mld.unregistered is igmp.unregistered


def test_snooping_state_is_selected_by_group_address_family(tmp_path: Path) -> None:
    switch = planned(tmp_path, switch="profile: class-c, snooping: off, mld: {snooping: on}").switch("sw")
    assert switch.snoops(IPv6Address("ff15::1"))
    assert not switch.snoops(IPv4Address("239.192.0.1"))


def test_linux_bridge_applies_igmp_settings_to_mld(tmp_path: Path) -> None:
    rest = "timeline: [{at: 1s, set: {switch: vmbr0, querier: off, membership_interval: 7s}}]\n"
    plan = planned(tmp_path, bridge="querier: {query_interval: 60s}, fast_leave: on", rest=rest)
    mld = plan.switch("vmbr0").behaviour[Dialect.MLD]
    assert mld.fast_leave
    querier = mld.effective_querier()
    assert querier is not None
    assert (querier.query_interval_s, querier.version) == (60, 1)
    assert querier.address == IPv6Address("fe80::5c:ff:fe00:2")
    (action,) = plan.actions
    assert action.behaviour[Dialect.MLD].querier is None
    assert action.behaviour[Dialect.MLD].membership_interval_s == 7


def test_a_bridge_without_a_link_local_address_has_no_mld_querier(tmp_path: Path) -> None:
    plan = planned(tmp_path, bridge='querier: on, mld: {querier: {address: "::"}}')
    switch = plan.switch("vmbr0")
    assert switch.behaviour[Dialect.IGMP].effective_querier() is not None
    assert switch.behaviour[Dialect.MLD].effective_querier() is None


def test_igmp_and_mld_queriers_start_and_stop_independently(tmp_path: Path) -> None:
    steps = "{at: 1s, stop_mld_querier: sw}, {at: 2s, stop_querier: sw}, {at: 3s, start_mld_querier: sw}"
    settings = "profile: class-c, querier: on, mld: {snooping: on, querier: on}"
    plan = planned(tmp_path, switch=settings, rest=f"timeline: [{steps}]\n")
    runs = [tuple(one.querier is not None for one in action.behaviour.values()) for action in plan.actions]
    assert runs == [(True, False), (False, False), (False, True)]
    assert [action.kind for action in plan.actions] == [
        ActionKind.STOP_QUERIER,
        ActionKind.STOP_QUERIER,
        ActionKind.START_QUERIER,
    ]
    assert [action.dialect for action in plan.actions] == [Dialect.MLD, Dialect.IGMP, Dialect.MLD]


def test_ipv6_plan_round_trips(tmp_path: Path) -> None:
    plan = planned(tmp_path, switch="profile: class-c, mld: {snooping: on, querier: on}")
    path = tmp_path / "plan.json"
    path.write_text(plan_file.dump(plan), encoding="utf-8")
    assert plan_file.load(path) == plan


def test_plan_description_includes_ipv6_settings(tmp_path: Path) -> None:
    rest = 'timeline: [{at: 1s, set: {switch: vmbr0, mld: {querier: {address: "fe80::9"}}}}]\n'
    settings = "profile: class-c, mld: {snooping: on, querier: {version: 2}}"
    text = describe(planned(tmp_path, switch=settings, bridge="querier: on", rest=rest))
    for line in (
        "  MLD snooping: on; unregistered groups: router ports; floods until: never",
        "  MLD querier: version 2 from fe80::5c:ff:fe00:1, every 125 s",
        "1 one [ff15::1]:5405: from n1",
        "n12      10.77.0.12      02:00:00:00:12:6b  sw:p12, MTU 1500, fd77::12 fe80::ff:fe00:126b",
        "vmbr0: MLD querier (address fe80::9)",
    ):
        assert line in text
    assert "MLD" not in describe(planned(tmp_path, group="239.192.0.1"))
