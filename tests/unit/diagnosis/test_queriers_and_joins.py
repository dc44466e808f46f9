"""Causes at switches and bridges: who asks, how long members last, which version is read, where is joined."""

from dataclasses import replace

import pytest

from _mcast_site.diagnosis.cause_types import Cause
from _mcast_site.diagnosis.causes import KNOWN_CAUSES
from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.facts.host_filters import Filtered, HostFilter
from _mcast_site.facts.host_multicast import (
    GroupJoined,
    GroupReported,
    HostAddress,
    InterfaceMtu,
    TunnelGroup,
)
from _mcast_site.facts.hosts import Interface
from _mcast_site.facts.observation import Fact
from _mcast_site.facts.snooping import Family, Members, QuerierSeen, Snooping
from _mcast_site.ingest.outputs.read import read
from tests.unit.diagnosis.figures import pair

ROUTER = QuerierSeen(family=Family.IGMP, address="10.9.0.9", version=3, vlan="20", interval_s=125.0)
SWITCH = Snooping(where="sw1", family=Family.IGMP, on=True, vlan="20")
UPLINK = InterfaceMtu(where="hv1", interface="eth1", mtu=1500, bridge="cloudbr1")


def found(key: str, *facts: Fact) -> Cause | None:
    return next((cause for cause in diagnose(facts) if cause.key == key), None)


@pytest.mark.parametrize(("master", "is_kept"), [("br9", True), ("", False)])
def test_querier_of_a_bridge_counts_only_if_the_bridge_has_a_port(master, is_kept):
    querier = Snooping(where="br9 of n1", family=Family.IGMP, on=True, querier=True, linux=True)
    facts = (
        *pair("n1", "10.9.0.2", 260),
        HostAddress(where="n1", address="10.9.0.1/24", interface="eth0"),
        Interface(where="n1", name="br9", kind="bridge"),
        Interface(where="n1", name="eth1", master=master),
        querier,
    )
    assert (querier in FactIndex(facts).facts) == is_kept


@pytest.mark.parametrize("has_querier", [True, False])
def test_firewall_that_drops_the_queries_of_a_known_querier_rules_out_a_missing_querier(has_querier):
    firewall = HostFilter(where="n1", drops=Filtered.IGMP, words="-A INPUT -p igmp -j DROP")
    facts = (*pair("n1", "n2", range(1, 261)), firewall, replace(SWITCH, querier=has_querier))
    assert (found("snooping-without-querier", *facts) is None) == has_querier


# --- how long members last ---------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("membership_s", "text"),
    [
        (100.0, "queries are sent every 125 s, but memberships on sw1 expire after 100 s"),
        (125.0, "queries are sent every 125 s, but memberships on sw1 expire after 125 s"),
        (130.0, "hosts may take 10 s to respond, and memberships on sw1 expire after 130 s"),
    ],
)
def test_membership_expiry_before_next_report_indicates_slow_querier(membership_s: float, text: str) -> None:
    cause = found("querier-too-slow", ROUTER, replace(SWITCH, membership_s=membership_s))
    assert cause is not None
    assert text in cause.supports[0].text


@pytest.mark.parametrize("changes", [{"membership_s": 135.0}, {"membership_s": 125.0, "vlan": "30"}])
def test_long_membership_interval_or_other_querier_rules_out_slow_querier(changes: dict[str, object]) -> None:
    assert found("querier-too-slow", ROUTER, replace(SWITCH, **changes)) is None  # type: ignore[arg-type]


def test_short_membership_interval_with_loss_indicates_slow_querier() -> None:
    router, forgetful = replace(ROUTER, interval_s=None), replace(SWITCH, membership_s=125.0)
    assert diagnose((router, forgetful)) == ()
    lost = pair("n1", "n2", 575)
    assert diagnose((*lost, router, forgetful))[0].key == "querier-too-slow"
    assert found("querier-too-slow", *lost, router, replace(SWITCH, membership_s=260.0)) is None


def test_long_query_interval_with_loss_indicates_slow_querier() -> None:
    slow = replace(SWITCH, querier=True, query_interval_s=300.0)
    lost = pair("n1", "n2", 566)
    cause = diagnose((*lost, slow))[0]
    assert cause.key == "querier-too-slow"
    assert "queries are sent every 300 s, but memberships on sw1 expire after 260 s" in cause.supports[0].text
    assert found("querier-too-slow", slow) is None
    assert found("querier-too-slow", *lost, replace(slow, query_interval_s=125.0)) is None


def test_querier_configured_outside_cluster_vlan_is_identified() -> None:
    lost = pair("10.0.20.1", "10.0.20.2", 262)
    here = replace(SWITCH, querier=False, address="10.0.20.254/24")
    elsewhere = replace(SWITCH, vlan="10", querier=True, address="10.0.10.254/24")
    cause = diagnose((*lost, here, elsewhere))[0]
    assert cause.key == "querier-in-other-vlan"
    assert "VLAN 10 has a querier, but the cluster is in VLAN 20" in cause.supports[0].text
    for others in ((), (replace(elsewhere, querier=False),), (elsewhere, replace(here, querier=True))):
        assert found("querier-in-other-vlan", *lost, here, *others) is None


def test_router_port_expiry_before_next_query_indicates_slow_querier() -> None:
    cause = found("querier-too-slow", ROUTER, replace(SWITCH, membership_s=260.0, router_port_s=105.0))
    assert cause is not None
    assert "router ports on sw1 expire after 105 s" in cause.supports[0].text
    assert found("querier-too-slow", ROUTER, replace(SWITCH, membership_s=260.0, router_port_s=260.0)) is None


# --- several queriers --------------------------------------------------------------------------------------


def capture(*times: tuple[int, str]) -> str:
    return "\n".join(
        f"10:{at_s // 60:02}:{at_s % 60:02}.000001 IP {who} > 224.0.0.1: igmp query v2" for at_s, who in times
    )


def test_capture_identifies_querier_that_ignores_election() -> None:
    both = [(at_s + late, f"10.1.0.{who}") for at_s in (0, 125, 250, 375) for who, late in ((1, 0), (9, 5))]
    queriers = [one for one in read(capture(*both)).facts if isinstance(one, QuerierSeen)]
    assert [(one.address, one.after_losing) for one in queriers] == [("10.1.0.1", 0), ("10.1.0.9", 4)]
    cause = found("several-queriers", *queriers)
    assert cause is not None
    assert cause.supports[0].text.startswith(
        "10.1.0.9 keeps sending queries although 10.1.0.1 is also active"
    )


def test_querier_election_and_takeover_are_not_faults() -> None:
    election = ((0, "10.1.0.9"), (31, "10.1.0.1"), (33, "10.1.0.9"), (156, "10.1.0.1"), (281, "10.1.0.1"))
    successor = ((0, "10.1.0.1"), (125, "10.1.0.1"), (390, "10.1.0.9"), (515, "10.1.0.9"))
    proxy = tuple((at_s, who) for at_s in (0, 125, 250) for who in ("0.0.0.0", "10.1.0.9"))
    for times in (election, successor, proxy):
        assert found("several-queriers", *read(capture(*times)).facts) is None


def test_listen_summary_indicates_several_queriers() -> None:
    text = (
        "eth0: listened for 400 s\n"
        "IGMP: querier 10.1.0.1 sent queries at 1.0 s, 126 s, 251 s (IGMP v3, every 125 s)\n"
        "    MAC 02:00:00:00:00:01\n"
        "IGMP: querier 10.1.0.9 sent queries at 5.0 s, 130 s, 255 s (IGMP v2, every 125 s)\n"
        "    10.1.0.9 sent 3 more queries although another querier has a lower address: it does not receive"
        " those queries, or takes no part in the election\n"
    )
    assert found("several-queriers", *read(text).facts) is not None


def test_two_switches_acting_as_querier_indicate_several_queriers() -> None:
    one = QuerierSeen(where="sw1", family=Family.IGMP, address="10.1.0.1", vlan="20", own=True)
    other = replace(one, where="sw2", address="10.1.0.2")
    cause = found("several-queriers", one, other)
    assert cause is not None
    assert cause.doubtful
    assert found("several-queriers", one, replace(other, vlan="30")) is None
    assert found("several-queriers", one, replace(other, own=False)) is None


# --- versions ----------------------------------------------------------------------------------------------


def test_igmpv2_switch_with_igmpv3_querier_indicates_unsupported_reports() -> None:
    comware = (
        "<sw1> display igmp-snooping\nIGMP snooping information: VLAN 20\n IGMP snooping: Enabled\n"
        " Drop-unknown: Enabled\n Version: 2\n Host-aging-time: 260s\n Querier: Disabled\n"
    )
    cause = found("reports-not-understood", ROUTER, *read(comware).facts)
    assert cause is not None
    assert "sw1 in VLAN 20 only supports up to version 2" in cause.supports[0].text
    assert found("reports-not-understood", replace(ROUTER, version=2), *read(comware).facts) is None
    newer = comware.replace("Version: 2", "Version: 3")
    assert found("reports-not-understood", ROUTER, *read(newer).facts) is None


def test_igmpv3_group_missing_from_table_indicates_unsupported_reports() -> None:
    lost = pair("n1", "n2", range(1, 200))
    reported = GroupReported(group="239.1.1.1", source="10.1.0.5", version=3)
    table = Members(where="sw1", group="239.9.9.9", ports=("p1",))
    assert found("reports-not-understood", *lost, reported, table) is not None
    assert found("reports-not-understood", *lost, reported) is None
    assert found("reports-not-understood", *lost, reported, replace(table, group="239.1.1.1")) is None
    assert found("reports-not-understood", *lost, replace(reported, version=2), table) is None


# --- joins on a port ---------------------------------------------------------------------------------------


def test_vxlan_join_on_bridge_port_is_identified() -> None:
    outputs = (
        "root@hv1:~# bridge link\n"
        "4: eth1: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 master cloudbr1 state forwarding"
        " priority 32 cost 2\n"
        "root@hv1:~# ip -d link show vxlan7\n"
        "5: vxlan7: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1450 qdisc noqueue state UNKNOWN mode DEFAULT\n"
        "    link/ether 26:f2:bb:3d:cf:d8 brd ff:ff:ff:ff:ff:ff promiscuity 0\n"
        "    vxlan id 7 group 239.0.3.233 dev {via} srcport 0 0 dstport 4789 ttl auto ageing 300 udpcsum\n"
    )
    facts = read(outputs.format(via="eth1")).facts
    assert [(one.group, one.via) for one in facts if isinstance(one, TunnelGroup)] == [
        ("239.0.3.233", "eth1")
    ]
    cause = diagnose(facts)[0]
    assert cause.key == "joined-on-bridge-port"
    assert "vxlan7 uses eth1, which is a port of cloudbr1" in cause.supports[0].text
    assert found("joined-on-bridge-port", *read(outputs.format(via="cloudbr1")).facts) is None


def test_vxlan_join_on_bridge_port_is_identified_from_json() -> None:
    text = (
        '[{"ifname":"eth1","mtu":1500,"master":"cloudbr1","state":"forwarding","priority":32,"cost":2},'
        '{"ifname":"vxlan7","mtu":1450,"linkinfo":{"info_kind":"vxlan","info_data":'
        '{"id":7,"group":"239.0.3.233","link":"eth1","port":4789}}}]'
    )
    assert found("joined-on-bridge-port", *read(text).facts) is not None


def test_application_join_on_bridge_port_is_identified() -> None:
    joined = GroupJoined(where="hv1", group="239.192.3.20", interface="eth1")
    assert found("joined-on-bridge-port", joined, UPLINK) is not None
    assert found("joined-on-bridge-port", replace(joined, interface="cloudbr1"), UPLINK) is None
    assert found("joined-on-bridge-port", replace(joined, where="hv2"), UPLINK) is None


# --- the catalogue -----------------------------------------------------------------------------------------


def test_every_reproducible_multicast_fault_has_a_scenario() -> None:
    lacking = [kind.key for kind in KNOWN_CAUSES if kind.multicast_only and not kind.catalogue]
    assert lacking == ["multicast-delayed"]
