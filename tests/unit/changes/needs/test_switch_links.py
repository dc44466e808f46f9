"""The paths between the switches, their spanning tree, and the addresses of the switches."""

from dataclasses import replace
from ipaddress import ip_address

import pytest

from _mcast.config.link_rules import Segment
from _mcast_site.changes.needs.switching import Outage, Switching
from _mcast_site.ingest.site_network.wiring import STAND_IN, Cable
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.switch_fabrics import (
    CHAIN,
    FIRST_CARD,
    SECOND_TRUNK,
    TRUNK,
    port_key,
    with_blocked_vlan,
    with_cables,
    with_links,
    with_switch_edits,
)
from tests.unit.changes.needs.three_nodes import (
    N3_ON_SECOND_SWITCH,
    add_to_port,
    combined,
    port,
    set_port,
    switch,
    trunk,
)


def segment(name: str, vlan: int = 10) -> Segment:
    return Segment(name, "", vlan)


def path_keys(switching: Switching, start: Segment, end: Segment):
    path = switching.path(start, end)
    return None if path is None else [each.key for each in path]


def test_path_lists_the_egress_and_ingress_port_of_each_link(cached_cluster):
    switching = cached_cluster.state(CHAIN).switching
    keys = [port_key("sw", 48), port_key("mid", 1), port_key("mid", 2), port_key("sw2", 48)]
    assert path_keys(switching, segment("sw"), segment("sw2")) == keys
    assert path_keys(switching, segment("sw2"), segment("sw")) == keys[::-1]
    assert switching.ports.keys() == {*keys, *(each.key for each in switching.port_of.values())}
    assert len(switching.ports) == 10


@pytest.mark.parametrize(
    ("start", "end", "keys"),
    [
        row("the same segment", segment("sw", 30), segment("sw", 30), []),
        row("different VLANs", segment("sw"), segment("sw2", 20), None),
        row("no link carries the first VLAN", segment("sw", 30), segment("sw2"), None),
        row("no link carries the second VLAN", segment("sw"), segment("sw2", 30), None),
    ],
)
def test_path_without_links(cached_cluster, start, end, keys):
    assert path_keys(cached_cluster.state(CHAIN).switching, start, end) == keys


def test_domain_extends_each_segment_over_the_links_that_carry_its_vlan(cached_cluster):
    switching = with_switch_edits(
        cached_cluster.state(CHAIN), set_port(2, *trunk("10"), file="mid.cfg")
    ).switching
    domain = switching.domain([segment("sw"), segment("sw", 20), segment("sw", 30)])
    assert {(each.switch, each.vlan) for each in domain} == {
        ("sw", 10),
        ("mid", 10),
        ("sw2", 10),
        ("sw", 20),
        ("mid", 20),
        ("sw", 30),
    }


def test_different_native_vlans_are_joined(cached_cluster):
    state = cached_cluster.state(
        N3_ON_SECOND_SWITCH,
        set_port(48, *TRUNK, "switchport trunk native vlan 10"),
        set_port(48, *TRUNK, "switchport trunk native vlan 20", file="sw2.cfg"),
    )
    assert state.switching.domain([segment("sw")]) == {segment("sw"), segment("sw2", 20)}
    assert state.switching.domain([segment("sw", 20)]) == {segment("sw", 20)}


def test_redundant_link_forwards_only_the_vlans_that_the_first_link_lacks(cached_cluster):
    state = cached_cluster.state(N3_ON_SECOND_SWITCH, SECOND_TRUNK, set_port(47, *trunk("10")))
    switching = with_links(state, "sw:47 sw2:47", "sw:48 sw2:48").switching
    assert [near.vlans & far.vlans for near, far in switching.trunks] == [{10}, {20}]
    assert path_keys(switching, segment("sw"), segment("sw2")) == [port_key("sw", 47), port_key("sw2", 47)]


@pytest.mark.parametrize("name", ["sw", "sw2"])
def test_either_end_of_a_link_can_still_block_a_vlan(cached_cluster, name):
    state = with_blocked_vlan(cached_cluster.state(N3_ON_SECOND_SWITCH), port_key(name, 48), 10)
    assert state.switching.path(segment("sw"), segment("sw2")) is None
    assert state.switching.path(segment("sw", 20), segment("sw2", 20)) is not None
    assert state.switching.ports[port_key(name, 48)].vlans == {20}


@pytest.mark.parametrize("name", ["sw", "sw2"])
def test_link_is_down_if_either_switch_is_off(cached_cluster, name):
    state = replace(cached_cluster.state(N3_ON_SECOND_SWITCH), off=frozenset({name}))
    assert state.switching.trunks == []
    assert not state.switching.has_unknown_switch


def trunk_lag(name: str, mode: str):
    group = "interface Port-channel1\n" + "".join(f" {line}\n" for line in TRUNK)
    file = f"{name}.cfg"
    return combined(set_port("4[78]", *TRUNK, f"channel-group 1 mode {mode}", file=file), append(file, group))


@pytest.mark.parametrize(
    ("near", "far", "fault"),
    [
        row("one active end is enough", "active", "passive", ""),
        row("two static ends", "on", "on", ""),
        row("two passive ends", "passive", "passive", "passive mode"),
        row("LACP meets a static LAG", "on", "active", "only one"),
    ],
)
def test_lag_between_switches_needs_compatible_modes(cached_cluster, near, far, fault):
    state = cached_cluster.state(N3_ON_SECOND_SWITCH, SECOND_TRUNK)
    switching = with_switch_edits(state, trunk_lag("sw", near), trunk_lag("sw2", far)).switching
    ((near_port, far_port),) = switching.trunks
    assert len(near_port.members) == len(far_port.members) == 2
    assert fault in near_port.fault
    assert (switching.path(segment("sw"), segment("sw2")) is None) is bool(fault)


NATIVE_VLAN_20 = set_port(48, *TRUNK, "switchport trunk native vlan 20", file="sw*.cfg")


@pytest.mark.parametrize(
    ("link", "guesses", "untagged"),
    [
        row("both ports are known", "sw:48 sw2:48", [False, False], 20),
        row("the first port is unknown", "sw: sw2:48", [True, False], 20),
        row("the second port is unknown", "sw:48 sw2:", [False, True], 20),
        row("both ports are unknown", "sw: sw2:", [True, True], 1),
    ],
)
def test_unknown_end_of_a_link_suits_the_known_end(cached_cluster, link, guesses, untagged):
    switching = with_links(cached_cluster.state(N3_ON_SECOND_SWITCH, NATIVE_VLAN_20), link).switching
    ends = switching.path(segment("sw"), segment("sw2"))
    assert [each.is_guess for each in ends] == guesses
    assert [each.untagged for each in ends] == [untagged, untagged]


def test_unknown_ports_to_different_switches_are_different_ports(cached_cluster):
    switching = with_links(cached_cluster.state(CHAIN), "sw: mid:", "mid: sw2:").switching
    assert len(set(path_keys(switching, segment("sw"), segment("sw2")))) == 4


def forward_time(files: str, seconds: int):
    return sub(files, "^vtp", f"spanning-tree vlan 10 forward-time {seconds}\nvtp")


RAPID = sub("*.cfg", "^vtp", "spanning-tree mode rapid-pvst\nvtp")
SHORT_TIMERS, SLOW_SW2 = forward_time("*.cfg", 4), forward_time("sw2.cfg", 20)
CORE_TRUNK = append("sw.cfg", port(40, "core", *TRUNK))
PORTFAST = add_to_port(11, "spanning-tree portfast")


@pytest.mark.parametrize(
    ("edits", "host_s", "trunk_s", "is_assumed"),
    [
        row("twice the default forward delay", [], 30, 30, False),
        row("an edge port forwards at once", [PORTFAST, CORE_TRUNK], 0, 30, False),
        row("RSTP waits only for a host", [RAPID], 30, 0, False),
        row("the VLAN of the host has short timers", [SHORT_TIMERS], 8, 30, False),
        row("a distant switch may be the root", [SLOW_SW2], 40, 40, False),
        row("an unknown switch may be the root", [SHORT_TIMERS, CORE_TRUNK], 30, 30, True),
    ],
)
def test_time_for_which_a_port_blocks(cached_cluster, edits, host_s, trunk_s, is_assumed):
    switching = with_switch_edits(cached_cluster.state(CHAIN), *edits).switching
    host_port, trunk_port = (switching.ports[port_key("sw", number)] for number in (11, 48))
    assert (host_port.delay_s, trunk_port.delay_s) == (host_s, trunk_s)
    assert switching.ports[port_key("mid", 1)].delay_s == trunk_s
    assert switching.has_assumed_delay(host_port) is is_assumed


@pytest.mark.parametrize(
    ("links", "delay_s"),
    [
        row("no link leads to it", ["sw:48 mid:1"], 30),
        row("it has only a link of its own", ["sw:48 mid:1", f"sw2:48 {STAND_IN}:"], 30),
        row("a link with unknown ports leads to it", ["sw:48 mid:1", "mid: sw2:"], 40),
    ],
)
def test_only_a_connected_switch_can_be_the_root(cached_cluster, links, delay_s):
    switching = with_links(cached_cluster.state(CHAIN, SLOW_SW2), *links).switching
    assert switching.ports[port_key("sw", 11)].delay_s == delay_s


def test_port_without_a_known_peer_is_not_delayed_by_rstp(cached_cluster):
    (enabled,) = with_switch_edits(cached_cluster.state(CHAIN), RAPID).switching.enabled_ports(
        [port_key("sw", 11)]
    )
    assert enabled.delay_s == 0


def test_trunk_to_a_node_does_not_lead_to_an_unknown_switch(cached_cluster):
    state = cached_cluster.state(set_port(13, *TRUNK, "switchport trunk native vlan 10"))
    assert not state.switching.has_unknown_switch
    assert with_cables(state, {FIRST_CARD: Cable(switch="sw")}).switching.has_unknown_switch


ADDRESSES = combined(
    append(
        "sw.cfg",
        "interface Loopback0\n ip address 10.9.9.9 255.255.255.255\n"
        "interface Vlan20\n ip address 10.0.20.2 255.255.255.0\n standby 1 ip 10.0.20.1\n"
        " ipv6 address fe80::2/64\n ipv6 address fd00:20::2/64\n"
        "interface Vlan30\n ip address 10.0.30.2 255.255.255.0\n shutdown\n"
        "interface Vlan40\n ip address 10.0.40.2 255.255.255.0\n"
        "interface Vlan50\n ip address dhcp\n",
    ),
    write(
        "sw2.cfg",
        switch("sw2", "interface Vlan20\n ip address 10.0.20.3 255.255.255.0\n standby 1 ip 10.0.20.1\n"),
    ),
)


@pytest.mark.parametrize(
    ("address", "owners"),
    [
        row("a VLAN interface", "10.0.20.3", ["sw2"]),
        row("a further VLAN interface", "10.0.20.2", ["sw"]),
        row("a virtual gateway", "10.0.20.1", ["sw", "sw2"]),
        row("an IPv6 address", "fd00:20::2", ["sw"]),
        row("a link-local address need not be unique", "fe80::2", []),
        row("the address of a node", "10.0.10.11", []),
    ],
)
def test_switches_that_have_an_address(cached_cluster, address, owners):
    switching = cached_cluster.state(ADDRESSES).switching
    assert sorted(switching.address_owners.get(ip_address(address), [])) == owners


def test_foreign_devices_own_addresses_too(cached_cluster):
    gateway, node = ip_address("10.0.10.1"), ip_address("10.0.10.11")
    layout = cached_cluster.state().switching.layout
    layout = layout._replace(foreign_owners=[(gateway, "a printer"), (node, "a camera")])
    assert Switching(layout, Outage()).address_owners == {gateway: ["a printer", "sw"], node: ["a camera"]}


def test_vlan_interface_has_a_segment_unless_it_or_its_vlan_is_down(cached_cluster):
    found = cached_cluster.state(ADDRESSES).switching.vlan_interfaces
    assert {str(each.address): each.segment for each in found} == {
        "10.0.10.1/24": segment("sw"),
        "10.0.20.2/24": segment("sw", 20),
        "fd00:20::2/64": segment("sw", 20),
        "10.0.30.2/24": None,
        "10.0.40.2/24": None,
        "10.0.20.3/24": segment("sw2", 20),
    }
