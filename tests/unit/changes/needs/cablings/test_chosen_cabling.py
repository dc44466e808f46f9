"""The cabling that is chosen for OLD if the evidence does not identify all ports."""

import pytest

from _mcast_site.ingest.site_network.wiring import Card
from support.sites.editing import sub, write
from support.tables import row
from tests.unit.changes.needs.cablings.partial_cabling import (
    EMPTY_SECOND_SWITCH,
    MATCHING,
    MESH,
    MISSING,
    NATIVE_TRUNK,
    NEXUS,
    NO_SWITCH,
    ONE_CARD,
    UNKNOWN_N3,
    UNKNOWN_NODES,
    add_interface,
    cabling_file,
    cablings_of,
    describe,
    format_end,
    format_ports,
    logged_loss,
    observed,
    port_of,
    spare,
    spare_lag,
    without_port,
)
from tests.unit.changes.needs.three_nodes import (
    NO_GATEWAY_INTERFACE,
    QUORUM_DEVICE,
    access,
    acl,
    add_to_port,
    bond,
    combined,
    interfaces,
    lag,
    set_port,
    transport,
    trunk,
)

SPARE = spare(40, *access(10))
HARMLESS_RULE, BLOCKS_COROSYNC = "deny tcp any any eq 23", "deny udp any any"
BLOCKING_PORT = acl(13, "in", BLOCKS_COROSYNC)
ON_SECOND_SWITCH = combined(EMPTY_SECOND_SWITCH, spare(1, *access(10), file="sw2.cfg"))
TAG_ON_ALL_NODES = combined(sub(interfaces("n?"), r"eno1\b", "eno1.10"), set_port("1.", *trunk("10")))
OTHER_TAG = sub(interfaces("n3"), r"eno1\.10", "eno1.30")


def named(number: int, description: str, vlan: int = 10):
    return spare(number, *access(vlan), description=description)


@pytest.mark.parametrize(
    ("old", "new", "ports"),
    [
        row("the first of two equal ports", [SPARE], [], ["13", "23"]),
        row("so is an outbound access list", [SPARE, acl(13, "out", HARMLESS_RULE)], [], ["40", "23"]),
        row(
            "an untagged card prefers an access port", [SPARE, set_port(13, *NATIVE_TRUNK)], [], ["40", "23"]
        ),
        row(
            "NEW describes the port",
            [SPARE],
            [sub("sw.cfg", r"(/40\n description) .*", r"\1 n3 eno1")],
            ["40", "23"],
        ),
        row("the only port would break a need", [BLOCKING_PORT], [], [MATCHING, "23"]),
        row(
            "it would break a need other than quorum",
            [acl(13, "in", "deny tcp any any eq 22")],
            [],
            [MATCHING, "23"],
        ),
        row("the nodes show that fault", [BLOCKING_PORT, observed("12 3")], [], ["13", "23"]),
        row("a bond spans two switches", [bond("active-backup"), ON_SECOND_SWITCH], [], ["13", "sw2:1"]),
        row(
            "a node with described ports does not get an anonymous port",
            [sub("sw.cfg", r"(/13\n description) .*", r"\1 n3 eno1")],
            [],
            ["13", MATCHING],
        ),
    ],
)
def test_unknown_node_gets_the_most_likely_ports_with_which_old_works(shared_cluster, old, new, ports):
    state = cablings_of(shared_cluster, [UNKNOWN_N3, *old], new).old
    assert [port_of(state, "n3 eno1"), port_of(state, "n3 eno2")] == ports


def test_known_member_of_a_lag_keeps_its_port(shared_cluster):
    edits = [bond("802.3ad"), lag("active"), without_port(23)]
    cablings = cablings_of(shared_cluster, edits)
    assert port_of(cablings.old, "n3 eno1") == "13"
    assert not cablings.old.cables[Card("n3", "eno1")].is_guess


def ports_in(vlan: int, count: int):
    return combined(*(spare(30 + index, *access(vlan)) for index in range(count)))


THIRD_CARD = combined(*(add_interface(f"n{node}", "eno3", f"10.0.30.1{node}/24") for node in (1, 2, 3)))


@pytest.mark.parametrize(
    ("edits", "card", "ports"),
    [
        row("nodes do not spread over the switches", [ON_SECOND_SWITCH], "eno1", ["11", "12", "13"]),
        row("an unknown VLAN has too few ports", [without_port(23)], "eno2", [MISSING] * 3),
        row("the VLAN with the most ports is chosen", [ports_in(30, 4)], "eno2", ["30", "31", "32"]),
        row("two subnets do not share a VLAN", [THIRD_CARD, ports_in(20, 3)], "eno3", [MISSING] * 3),
        row("each subnet gets its own VLAN", [THIRD_CARD, ports_in(30, 3)], "eno3", ["30", "31", "32"]),
        row(
            "tagged cards have too few trunks",
            [TAG_ON_ALL_NODES, without_port(13)],
            "eno1",
            ["11", "12", MATCHING],
        ),
        row(
            "the card with more tags chooses first",
            [
                add_interface("n3", "eno1.20", "10.0.77.13/24"),
                set_port(11, *NATIVE_TRUNK),
                add_to_port("1[23]", "switchport protected"),
                acl(13, "in", HARMLESS_RULE),
                sub("sw.cfg", r"(/13\n.*\n.*\n) switchport protected\n", r"\1"),
            ],
            "eno1",
            ["12", "13", "11"],
        ),
        row(
            "OLD would not work in the first VLAN",
            [ONE_CARD, NO_GATEWAY_INTERFACE, acl("1.", "in", BLOCKS_COROSYNC)],
            "eno1",
            ["21", "22", "23"],
        ),
        row(
            "a missing querier does not rule out a switch",
            [ONE_CARD, NO_GATEWAY_INTERFACE, transport("udp"), NEXUS],
            "eno1",
            ["11", "12", "13"],
        ),
    ],
)
def test_unknown_nodes_get_distinct_ports_in_one_vlan(shared_cluster, edits, card, ports):
    state = cablings_of(shared_cluster, [UNKNOWN_NODES, *edits]).old
    assert [port_of(state, f"n{node} {card}") for node in (1, 2, 3)] == ports


def test_ports_that_name_a_node_outrank_the_number_of_ports_in_a_vlan(shared_cluster):
    edits = [
        ONE_CARD,
        UNKNOWN_NODES,
        NO_GATEWAY_INTERFACE,
        named(40, "n3", vlan=30),
        named(41, "n3", vlan=30),
    ]
    assert port_of(cablings_of(shared_cluster, edits).old, "n3 eno1") == "40"


@pytest.mark.parametrize(
    ("edits", "vlans"),
    [
        row("known and chosen VLANs", [], [{10}, {20}]),
        row(
            "a tag and an untagged VLAN", [add_interface("n3", "eno1.30", "10.0.30.13/24")], [{10, 30}, {20}]
        ),
    ],
)
def test_vlans_of_the_links_of_a_node(shared_cluster, edits, vlans):
    cablings = cablings_of(shared_cluster, [UNKNOWN_NODES, *edits])
    assert [cablings.vlans_of(link) for link in cablings.open.links if link.host == "n3"] == vlans


@pytest.mark.parametrize(
    ("edits", "card", "ports"),
    [
        row("all ports of the known VLAN", [UNKNOWN_N3, SPARE], "eno1", ["13", "40"]),
        row(
            "the ports of each possible VLAN",
            [UNKNOWN_NODES, ports_in(30, 1)],
            "eno2",
            ["21", "22", "23", "30"],
        ),
    ],
)
def test_possible_ports_of_a_card(shared_cluster, edits, card, ports):
    ends = cablings_of(shared_cluster, edits).possible_ports[Card("n3", card)]
    assert list(map(format_end, ends)) == ports


def test_spare_ports_exclude_the_chosen_ports(shared_cluster):
    assert format_ports(cablings_of(shared_cluster, [UNKNOWN_N3, SPARE]).spare_ports) == ["40"]


@pytest.mark.parametrize(
    ("old", "new", "varies_all"),
    [
        row("a direct cable is no guess", [UNKNOWN_N3, MESH], [], True),
        row("one card has no port", [UNKNOWN_N3, without_port(23)], [], False),
        row(
            "a server has one of two ports that name it",
            [UNKNOWN_N3, QUORUM_DEVICE, describe("qnetd eno1", "qnetd"), named(8, "qnetd")],
            [],
            False,
        ),
        row(
            "a LAG has too few members",
            [bond("802.3ad"), without_port("[12]3"), spare_lag(2, [41])],
            [],
            False,
        ),
        row("an LACP bond has a complete LAG", [UNKNOWN_N3, bond("802.3ad"), lag("active")], [], True),
    ],
)
def test_alternatives_cover_the_guesses_only_if_each_has_a_real_port(shared_cluster, old, new, varies_all):
    assert cablings_of(shared_cluster, old, new).varies_all_guesses is varies_all


@pytest.mark.parametrize(
    ("edits", "titles"),
    [
        row("a spare port is in another VLAN", [UNKNOWN_N3, spare(39, *access(30))], []),
        row("a spare port is in the VLAN", [UNKNOWN_N3, spare(39, *access(30)), SPARE], ["eno1 of n3"]),
        row("a tag needs no guess about the VLAN", [UNKNOWN_N3, TAG_ON_ALL_NODES], []),
        row("the chosen port names the node", [ONE_CARD, UNKNOWN_N3, named(40, "n3"), named(41, "n3")], []),
    ],
)
def test_links_that_may_lead_to_a_missing_switch(shared_cluster, edits, titles):
    assert [link.title for link in cablings_of(shared_cluster, edits).possibly_outside] == titles


CARD = Card("n3", "eno1")


@pytest.mark.parametrize(
    ("edits", "switches", "is_guess"),
    [
        row("the node is the second end", [cabling_file("other,1,n3,eno1")], {CARD: "other"}, True),
        row("the switch is unmanaged", [cabling_file("n3,eno1,Unmanaged-1,1")], {CARD: "Unmanaged-1"}, False),
        row(
            "two cards",
            [cabling_file("n3,eno2,other,2", "n3,eno1,other,1")],
            {CARD: "other", Card("n3", "eno2"): "other"},
            True,
        ),
    ],
)
def test_cabling_file_puts_a_card_on_a_missing_switch(shared_cluster, edits, switches, is_guess):
    cablings = cablings_of(shared_cluster, [UNKNOWN_N3, *edits])
    assert cablings.missing_switches == switches
    assert {port_of(cablings.old, " ".join(card)) for card in switches} == {MISSING}
    assert cablings.old.cables[CARD].is_guess is is_guess


LLDP = write(
    "n3/lldp.txt",
    "root@n3:~# lldpcli show neighbors\nLLDP neighbors:\n"
    "Interface:    eno1, via: LLDP, RID: 1, Time: 0 day, 00:10:00\n  Chassis:\n"
    "    ChassisID:    mac 02:00:00:00:00:01\n    SysName:      unmanaged\n"
    "  Port:\n    PortID:       ifname 1\n",
)


@pytest.mark.parametrize(
    "edits",
    [
        row("the cable leads to another node", [MESH, cabling_file("n3,eno5,n1,eno6")]),
        row("the card has a known port too", [cabling_file("n3,eno1,sw,Gi1/0/13", "other,1,n3,eno1")]),
        row("a neighbour table is not a statement", [UNKNOWN_N3, LLDP]),
    ],
)
def test_other_cables_state_no_missing_switch(shared_cluster, edits):
    assert cablings_of(shared_cluster, edits).missing_switches == {}


@pytest.mark.parametrize(
    ("edits", "multicast", "is_known"),
    [
        row("only configuration files", [], None, False),
        row("the files show different tags", [TAG_ON_ALL_NODES, NO_SWITCH, OTHER_TAG], None, True),
        row("a log shows a stalled ring", [logged_loss(260)], None, True),
    ],
)
def test_start_is_known_from_a_statement_or_a_fault(shared_cluster, edits, multicast, is_known):
    assert cablings_of(shared_cluster, edits, multicast=multicast).is_start_known is is_known
