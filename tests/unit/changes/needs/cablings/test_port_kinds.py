"""Which ports the needs can tell apart, and which of them lose traffic during a change."""

import pytest

from _mcast_site.changes.needs.cablings.open_links import OpenLinks
from _mcast_site.changes.needs.cablings.port_history import PortHistory
from support.sites.editing import append, sub
from support.tables import row
from tests.unit.changes.needs.cablings.partial_cabling import (
    EMPTY_SECOND_SWITCH,
    UNKNOWN_N3,
    UNKNOWN_NODES,
    format_ports,
    spare,
    spare_lag,
    without_power,
)
from tests.unit.changes.needs.three_nodes import (
    access,
    acl,
    add_to_card,
    add_to_port,
    combined,
    remove,
    set_port,
    transport,
    trunk,
)

DENY = "deny tcp any any eq 23"
TWO_PORTS = combined(spare(40, *access(30)), spare(41, *access(30)))
TRUNK = spare(40, *trunk("10,20"))
LAG = spare_lag(2, [41, 42])
SECOND_SWITCH = combined(EMPTY_SECOND_SWITCH, spare(1, *access(10), file="sw2.cfg"))
UDP = transport("udp")


def free_ports(versions) -> dict:
    ports = OpenLinks(versions, settled=()).free_ports
    return dict(zip(format_ports(ports), ports, strict=True))


def without_vlan(vlan: int):
    return sub("sw.cfg", f"^vlan {vlan}\n", "")


@pytest.mark.parametrize(
    ("old", "new", "is_alike"),
    [
        row("only the number of the access VLAN differs", [set_port(41, *access(20))], [], True),
        row("one of these VLANs is deleted", [set_port(41, *access(20))], [without_vlan(30)], False),
        row(
            "they move to different VLANs", [], [set_port(40, *access(98)), set_port(41, *access(99))], False
        ),
        row(
            "one trunk loses its native VLAN",
            [set_port("4.", *trunk("20,30"), "switchport trunk native vlan 30")],
            [set_port(41, *trunk("20"), "switchport trunk native vlan 30")],
            False,
        ),
        row("one port has an outbound access list", [acl(41, "out", DENY)], [], False),
    ],
)
def test_two_ports_are_of_one_kind_if_they_behave_alike_in_all_states(shared_cluster, old, new, is_alike):
    versions = shared_cluster.versions([TWO_PORTS, *old], new)
    history, ports = PortHistory(versions.states), free_ports(versions)
    assert (history.kind(ports["40"]) == history.kind(ports["41"])) is is_alike


def test_change_to_the_second_member_distinguishes_a_lag(shared_cluster):
    versions = shared_cluster.versions([LAG, spare_lag(3, [43, 44])], [add_to_port(42, "shutdown")])
    history, ports = PortHistory(versions.states), free_ports(versions)
    assert history.kind(ports["41+42"]) != history.kind(ports["43+44"])
    assert history.may_matter([], [ports["41+42"]])
    assert not history.may_matter([], [ports["43+44"]])


@pytest.mark.parametrize(
    ("old", "new", "name", "loses_traffic"),
    [
        row("a carried VLAN is deleted", [TRUNK], [without_vlan(20)], "40", True),
        row("an unused VLAN is deleted", [TRUNK], [without_vlan(30)], "40", False),
        row("a port without an MTU gets a small one", [TRUNK], [add_to_port(40, "mtu 1400")], "40", True),
        row("a LAG stops using LACP", [LAG], [sub("sw.cfg", "mode active", "mode on")], "41+42", True),
        row("its second member is shut down", [LAG], [add_to_port(42, "shutdown")], "41+42", True),
    ],
)
def test_port_loses_traffic_if_it_forwards_less(shared_cluster, old, new, name, loses_traffic):
    versions = shared_cluster.versions(old, new)
    history, port = PortHistory(versions.states), free_ports(versions)[name]
    assert history.loses_traffic(port, frozenset({10, 20}), counts_power=False) is loses_traffic


def test_temporary_restriction_in_a_later_step_counts(shared_cluster):
    harmless = shared_cluster.versions([TRUNK], [add_to_port(11, "shutdown")])
    restricted = shared_cluster.versions([TRUNK], [add_to_port(40, "shutdown")]).states[1]
    history, port = PortHistory([*harmless.states, restricted, *harmless.states]), free_ports(harmless)["40"]
    assert history.loses_traffic(port, frozenset({10}), counts_power=False)
    assert history.may_matter([], [port])


@pytest.mark.parametrize(
    ("off", "matters_here", "matters_elsewhere"),
    [
        row("another switch", ["sw"], False, True),
        row("a node", ["n1"], False, False),
        row("a node and both switches", ["n1", "sw", "sw2"], True, True),
    ],
)
def test_only_the_restart_of_a_switch_affects_ports(shared_cluster, off, matters_here, matters_elsewhere):
    versions = shared_cluster.versions([SECOND_SWITCH])
    old, port = versions.states[0], free_ports(versions)["sw2:1"]
    history = PortHistory([old, without_power(old, *off)])
    assert history.may_matter([], [port]) is matters_here
    assert history.may_matter([], [port], is_elsewhere=True) is matters_elsewhere


def test_removal_of_a_switch_affects_only_its_ports(shared_cluster):
    versions = shared_cluster.versions([SECOND_SWITCH, TRUNK], [remove("sw2.cfg")])
    history, ports = PortHistory(versions.states), free_ports(versions)
    assert history.may_matter([], [ports["sw2:1"]])
    assert not history.may_matter([], [ports["40"]])


NO_SNOOPING = append("sw.cfg", "no ip igmp snooping vlan 30\n")


@pytest.mark.parametrize(
    ("old", "new", "matters"),
    [
        row("the second switch changes", [SECOND_SWITCH], [set_port(1, "shutdown", file="sw2.cfg")], True),
        row("NEW begins to use multicast, and changes the snooping", [], [UDP, NO_SNOOPING], True),
        row("the snooping stays as it is", [UDP, NO_SNOOPING], [add_to_port(11, "shutdown")], False),
    ],
)
def test_choice_of_another_vlan_may_matter(shared_cluster, old, new, matters):
    versions = shared_cluster.versions([UNKNOWN_N3, *old], new)
    assert PortHistory(versions.states).may_matter([], [], other_vlan=30) is matters


def test_multicast_settings_cover_each_switch_in_each_version(shared_cluster):
    new = append("sw2.cfg", "no ip igmp snooping vlan 30\n")
    history = PortHistory(shared_cluster.versions([UDP, SECOND_SWITCH], [new]).states)
    assert history.multicast_settings(10) == history.multicast_settings(20)
    assert history.multicast_settings(10) != history.multicast_settings(30)
    assert history.multicast_settings(None) == []


@pytest.mark.parametrize(("node", "matters"), [("n1", False), ("n2", True), ("n3", True)])
def test_change_of_a_host_matters_only_for_its_links(shared_cluster, node, matters):
    versions = shared_cluster.versions([UNKNOWN_NODES], [add_to_card(node, "eno1", "mtu 1400")])
    links = [link for link in OpenLinks(versions, settled=()).links if link.host != "n1"]
    assert PortHistory(versions.states).may_matter(links, []) is matters
