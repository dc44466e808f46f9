"""The carrier, the VLANs and the other properties of the switch port to which a card is connected."""

from dataclasses import replace

import pytest

from _mcast.config.link_rules import Segment
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.switching import Outage
from _mcast_site.ingest.site_network.hosts import Bundling
from _mcast_site.ingest.site_network.wiring import STAND_IN, Cable, Card
from support.sites.editing import append, sub
from support.tables import row
from tests.unit.changes.needs.switch_fabrics import (
    FIRST_CARD,
    MLAG_PAIR,
    SECOND_CARD,
    TWO_BRIDGES,
    cited_line,
    port_key,
    with_blocked_vlan,
    with_cables,
    with_switch_edits,
)
from tests.unit.changes.needs.three_nodes import add_to_port, bond, interfaces, lag, set_port, tagged, trunk

BACKUP, LACP, STATIC = bond("active-backup"), bond("802.3ad"), bond("balance-xor")
ACTIVE_LAG, STATIC_LAG = lag("active"), lag("on")
TAGGED = tagged(10)
NATIVE_TRUNK = set_port(13, *trunk("10,20"), "switchport trunk native vlan 10")


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        row("the card has no cable", {"cables": {}}, "no cable"),
        row("the link restarts", {"outage": Outage(cards=frozenset({FIRST_CARD}))}, "restarting"),
        row("the switch has no power", {"off": frozenset({"sw"})}, "sw is off"),
    ],
)
def test_card_without_a_carrier_has_a_reason_instead_of_a_port(cached_cluster, changes, reason):
    switching = replace(cached_cluster.state(), **changes).switching
    assert FIRST_CARD not in switching.port_of
    assert reason in switching.dark[FIRST_CARD]


@pytest.mark.parametrize(
    ("edit", "name", "dark"),
    [
        row("one member", add_to_port(13, "shutdown"), "GigabitEthernet1/0/13", {FIRST_CARD}),
        row(
            "the whole LAG",
            sub("sw.cfg", "^interface Port-channel1\n", r"\g<0> shutdown\n"),
            "Port-channel1",
            {FIRST_CARD, SECOND_CARD},
        ),
    ],
)
def test_reason_cites_the_interface_that_is_shut_down(cached_cluster, edit, name, dark):
    state = with_switch_edits(cached_cluster.state(LACP, ACTIVE_LAG), edit)
    reason = state.switching.dark[FIRST_CARD]
    assert state.switching.dark.keys() == dark
    assert reason.startswith(f"{name} on sw")
    assert cited_line(state, reason) == "shutdown"


def test_enabled_ports_combine_a_lag_and_omit_a_disabled_port(cached_cluster):
    switching = with_switch_edits(
        cached_cluster.state(LACP, ACTIVE_LAG), add_to_port(12, "shutdown")
    ).switching
    ports = switching.enabled_ports(port_key("sw", number) for number in (11, 12, 13, 23))
    assert [(port.key, len(port.members)) for port in ports] == [
        (port_key("sw", 11), 1),
        (("sw", "Port-channel1"), 2),
    ]


@pytest.mark.parametrize(
    ("tag", "vlan"),
    [
        row("untagged frames enter the native VLAN", None, 10),
        row("an allowed tag", 20, 20),
        row("the replies in the native VLAN have no tag", 10, None),
        row("a tag that is not allowed", 30, None),
    ],
)
def test_vlan_of_the_frames_on_a_trunk(cached_cluster, tag, vlan):
    port = cached_cluster.state(NATIVE_TRUNK).switching.port_of[FIRST_CARD]
    assert port.vlan(tag) == vlan
    if vlan is not None:
        assert port.tag(vlan) == tag


def test_spanning_tree_blocks_one_vlan_of_one_port(cached_cluster):
    state = with_blocked_vlan(cached_cluster.state(NATIVE_TRUNK), port_key("sw", 13), 10)
    assert state.switching.port_of[FIRST_CARD].vlans == {20}
    assert state.switching.port_of[Card("n1", "eno1")].vlans == {10}


def test_spanning_tree_blocks_several_vlans_of_a_port(cached_cluster):
    outage = Outage(blocked=frozenset((port_key("sw", 13), vlan) for vlan in (10, 20)))
    state = replace(cached_cluster.state(NATIVE_TRUNK), outage=outage)
    assert state.switching.port_of[FIRST_CARD].vlans == set()


@pytest.mark.parametrize(
    ("edits", "bundling", "lacp"),
    [
        row("a plain port", [], Bundling.NONE, ""),
        row("a static LAG", [STATIC, STATIC_LAG], Bundling.STATIC, "off"),
        row("active LACP", [LACP, ACTIVE_LAG], Bundling.LACP, "active"),
        row("passive LACP", [LACP, lag("passive")], Bundling.LACP, "passive"),
    ],
)
def test_link_aggregation_of_a_port(cached_cluster, edits, bundling, lacp):
    port = cached_cluster.state(*edits).switching.port_of[FIRST_CARD]
    assert (port.bundling, port.lacp, port.fault) == (bundling, lacp, "")


@pytest.mark.parametrize(
    ("edits", "fault"),
    [
        row("only the switch runs LACP", [STATIC, ACTIVE_LAG], "runs LACP"),
        row("only the switch has a static LAG", [BACKUP, STATIC_LAG], "is a static LAG"),
        row("only the host has a static LAG", [STATIC], "needs a static LAG"),
        row("a static LAG with one link", [lag("on", "13")], ""),
        row("a static bond with one card", [STATIC, sub(interfaces("n3"), "eno1 eno2", "eno1")], ""),
        row("a backup bond on plain ports", [BACKUP], ""),
        row("an LACP bond without a partner uses one link", [LACP], ""),
    ],
)
def test_port_forwards_nothing_if_its_aggregation_does_not_suit_the_host(cached_cluster, edits, fault):
    port = cached_cluster.state(*edits).switching.port_of[FIRST_CARD]
    assert fault in port.fault
    assert port.segment(None) == (None if fault else Segment("sw", "", 10))


NARROW_LEG = sub("tor-b.cfg", "mtu 9216\n  channel", "mtu 4000\n  channel")
LEG_WITHOUT_VLAN = sub("tor-b.cfg", "allowed vlan 10,20", "allowed vlan 10")


def disable_leg(name: str):
    return sub(f"{name}.cfg", "^interface Ethernet1/3\n", r"\g<0>  shutdown\n")


@pytest.mark.parametrize(
    ("edits", "switch", "vlans", "mtu"),
    [
        row("equal legs", [], "tor-a", {10, 20}, 9216),
        row("one leg lacks a VLAN", [LEG_WITHOUT_VLAN], "tor-a", {10}, 9216),
        row("one peer lacks a VLAN", [sub("tor-b.cfg", "vlan 1,10,20", "vlan 1,10")], "tor-a", {10}, 9216),
        row("one member has a smaller MTU", [NARROW_LEG], "tor-a", {10, 20}, 4000),
        row(
            "the inferior leg is down",
            [NARROW_LEG, LEG_WITHOUT_VLAN, disable_leg("tor-b")],
            "tor-a",
            {10, 20},
            9216,
        ),
        row(
            "the members have different names",
            [sub("tor-b.cfg", "Ethernet1/3", "Ethernet1/4")],
            "tor-a",
            {10, 20},
            9216,
        ),
        row("the first leg is down", [disable_leg("tor-a")], "tor-b", {10, 20}, 9216),
    ],
)
def test_mlag_is_one_port_that_carries_what_all_working_legs_carry(cached_cluster, edits, switch, vlans, mtu):
    ports = cached_cluster.state(MLAG_PAIR, *edits).switching.port_of
    (port,) = {ports[card] for card in (FIRST_CARD, SECOND_CARD) if card in ports}
    assert (port.key, port.switch, port.vlans, port.mtu) == (("tor-a+tor-b", "mlag3"), switch, vlans, mtu)


def test_mlag_names_the_leg_that_causes_a_limit(cached_cluster):
    state = with_switch_edits(cached_cluster.state(MLAG_PAIR), NARROW_LEG, LEG_WITHOUT_VLAN)
    port = state.switching.port_of[FIRST_CARD]
    assert port.title == port.title_on("tor-a") == port.title_on("core") == "port-channel3 on tor-a"
    assert port.narrowest_title == port.title_on("tor-b") == "port-channel3 on tor-b"
    assert port.title_lacking(20).startswith("port-channel3 on tor-b")
    assert cited_line(state, port.title_lacking(20)) == "switchport trunk allowed vlan 10"
    assert port.title_lacking(10).startswith(port.title)


@pytest.mark.parametrize("peer", ["tor-a", "tor-b"])
def test_access_list_on_either_leg_of_an_mlag_breaks_a_need(cached_cluster, peer):
    lines = (
        "ip access-list no-corosync\n  deny udp any any eq 5405\n  permit ip any any\n"
        "interface port-channel3\n  ip port access-group no-corosync in\n"
    )
    state = with_switch_edits(cached_cluster.state(MLAG_PAIR), append(f"{peer}.cfg", lines))
    link = Assessment(state).needs["link0"]
    assert link.health is Health.BROKEN
    assert f"port-channel3 on {peer}" in link.reason


def test_permissive_access_list_of_one_mlag_peer_does_not_hide_the_other(cached_cluster):
    lines = (
        "ip access-list filter\n  {} ip any any\ninterface port-channel3\n  ip port access-group filter in\n"
    )
    edits = append("tor-a.cfg", lines.format("permit")), append("tor-b.cfg", lines.format("deny"))
    state = with_switch_edits(cached_cluster.state(MLAG_PAIR), *edits)
    assert Assessment(state).needs["link0"].health is Health.BROKEN


def test_legs_are_separate_ports_if_the_switches_are_not_peers(cached_cluster):
    state = cached_cluster.state(MLAG_PAIR)
    switching = replace(state, setting=replace(state.setting, mlag_peers={})).switching
    assert switching.port_of[SECOND_CARD].key == ("tor-b", "port-channel3")


def test_port_without_an_mtu_carries_standard_frames(cached_cluster):
    assert cached_cluster.state(MLAG_PAIR).switching.port_of[Card("n1", "eno1")].mtu == 1500


def test_port_outside_an_mlag_belongs_to_its_own_peer(cached_cluster):
    switching = cached_cluster.state(MLAG_PAIR).switching
    assert switching.key_of("tor-b", "Ethernet1/1") == ("tor-b", "Ethernet1/1")


@pytest.mark.parametrize(
    ("files", "lacp"),
    [row("one passive leg", "tor-a.cfg", "active"), row("two passive legs", "tor-?.cfg", "passive")],
)
def test_mlag_is_active_if_either_leg_is(cached_cluster, files, lacp):
    state = with_switch_edits(cached_cluster.state(MLAG_PAIR), sub(files, "3 mode active", "3 mode passive"))
    assert state.switching.port_of[FIRST_CARD].lacp == lacp


def test_lag_is_a_guess_if_any_of_its_cables_is(cached_cluster):
    state = cached_cluster.state(LACP, ACTIVE_LAG)
    guessed = with_cables(state, {SECOND_CARD: replace(state.cables[SECOND_CARD], is_guess=True)})
    assert not state.switching.port_of[FIRST_CARD].is_guess
    assert guessed.switching.port_of[FIRST_CARD].is_guess


@pytest.mark.parametrize(
    ("switch", "vlans", "title"),
    [
        row("on a known switch", "sw", {1, 10}, "an unknown port on sw"),
        row("on a switch outside the input", STAND_IN, {1, 10, 20}, "an unknown port"),
    ],
)
def test_unknown_port_carries_the_active_vlans_of_its_switch(cached_cluster, switch, vlans, title):
    state = cached_cluster.state(sub("sw.cfg", "^vlan 20\n", "vlan 20\n shutdown\n"))
    cable = Cable(switch=switch, vlan=10, is_guess=True)
    port = with_cables(state, {FIRST_CARD: cable}).switching.port_of[FIRST_CARD]
    assert (port.vlans, port.untagged, port.bridge, port.is_guess) == (vlans, 10, "", True)
    assert port.title == port.title_lacking(20) == port.narrowest_title == title


TAGGED_VLAN_5 = sub(
    interfaces("n3"), r"\A", "auto eno1.5\niface eno1.5 inet static\n address 10.0.21.13/24\n"
)


@pytest.mark.parametrize(
    ("edits", "follows_host", "untagged"),
    [
        row("the port follows a host that tags the VLAN", [TAGGED], True, None),
        row("the port keeps its native VLAN", [TAGGED], False, 10),
        row("the host tags only another VLAN", [TAGGED_VLAN_5], True, 10),
        row("the host tags both VLANs", [TAGGED, TAGGED_VLAN_5], True, None),
    ],
)
def test_native_vlan_of_an_unknown_port(cached_cluster, edits, follows_host, untagged):
    cable = Cable(switch="sw", vlan=10, follows_host=follows_host)
    state = with_cables(cached_cluster.state(*edits), {FIRST_CARD: cable})
    assert state.switching.port_of[FIRST_CARD].untagged == untagged


@pytest.mark.parametrize(
    ("edit", "cards"),
    [
        row("LACP", LACP, (FIRST_CARD, SECOND_CARD)),
        row("a static bond", STATIC, (FIRST_CARD, SECOND_CARD)),
        row("a backup bond needs no LAG", BACKUP, (FIRST_CARD,)),
    ],
)
def test_unknown_ports_form_the_lag_that_a_bond_needs(cached_cluster, edit, cards):
    cables = dict.fromkeys((FIRST_CARD, SECOND_CARD), Cable(switch="sw", vlan=10))
    port = with_cables(cached_cluster.state(edit), cables).switching.port_of[FIRST_CARD]
    assert (port.cards, port.fault) == (cards, "")


def test_unknown_port_is_on_the_bridge_with_the_most_ports(cached_cluster):
    state = with_cables(cached_cluster.state(TWO_BRIDGES), {FIRST_CARD: Cable(switch="crs")})
    assert state.switching.port_of[FIRST_CARD].bridge == "large"
