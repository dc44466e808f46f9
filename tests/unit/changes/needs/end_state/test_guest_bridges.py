"""How the bridges connect guests to the VLANs (docs/reference/change-rules.md, "Guests and storage")."""

import pytest

from _mcast_site.changes.needs.end_state.guest_vlans import GuestVlans, has_internal_name
from _mcast_site.changes.needs.end_state.results import end_state_needs
from support.sites.editing import append, sub
from support.tables import row
from tests.unit.changes.needs.end_state.site_edits import (
    ALL,
    N3,
    N3_JOINS,
    bridged,
    device,
    stanza,
    vlan_interface,
    without_port,
)
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    HEALTHY,
    N3_ON_SECOND_SWITCH,
    UNKNOWN,
    WITHOUT_N3,
    combined,
    interfaces,
    port,
    remove,
    set_port,
    trunk,
)


def allow(ports: str, vlans: str = "20,30", file: str = "sw.cfg"):
    return set_port(ports, *trunk(vlans), "switchport trunk native vlan 20", file=file)


def aware_bridge(files: str):
    return bridged(files, "eno2", "br0", "bridge-vlan-aware yes", "bridge-vids 2-4094")


def listing(nodes: str, vlans: str):
    return sub(interfaces(nodes), "bridge-vids .*", f"bridge-vids {vlans}")


def guest_bridge(nodes: str, vlan: int, name: str = "br1", *settings: str):
    return stanza(interfaces(nodes), name, "inet manual", f"bridge-ports eno2.{vlan}", *settings)


def uplink(description: str = "uplink", vlans: str = "10,20", file: str = "sw.cfg"):
    return append(file, port(40, description, *trunk(vlans)))


WITHOUT_30 = combined(aware_bridge(ALL), allow("2.", "20"))
ALL_PORTS = allow("2.")
WITH_30 = combined(WITHOUT_30, ALL_PORTS)
VLAN_40 = append("sw.cfg", "vlan 40\n")
TWO_SWITCHES = combined(
    aware_bridge(ALL), N3_ON_SECOND_SWITCH, allow("2.", "20"), allow("23", "20", "sw2.cfg")
)
ON_BOTH_SWITCHES = combined(ALL_PORTS, allow("23", file="sw2.cfg"))
THIRD_PORT = append("sw.cfg", port(33, "n3 eno3", *trunk("20"), "switchport trunk native vlan 20"))
BOND = combined(
    THIRD_PORT,
    sub(N3, "bridge-ports eno2", "bridge-ports bond0"),
    stanza(N3, "bond0", "inet manual", "bond-slaves eno2 eno3", "bond-mode active-backup"),
)
SECOND_BRIDGE = combined(
    THIRD_PORT,
    stanza(
        N3,
        "br1",
        "inet static",
        "address 10.0.21.13/24",
        "bridge-ports eno3",
        "bridge-vlan-aware yes",
        "bridge-vids 2-4094",
    ),
)
ALL_VLANS = set_port("2.", "switchport mode trunk", "switchport trunk native vlan 20")


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        row(
            "a node already lacks the VLAN",
            [WITH_30, allow("23", "20")],
            [listing("n3", "20")],
            {30: HEALTHY},
        ),
        row(
            "the second of two new VLANs is forgotten on a port",
            [WITHOUT_30, VLAN_40],
            [allow("2[12]", "20,30,40"), allow("23")],
            {30: HEALTHY, 40: BROKEN},
        ),
        row(
            "a node without a bridge has no guests",
            [aware_bridge(interfaces("n[12]"))],
            [allow("2[12]")],
            {30: HEALTHY},
        ),
        row(
            "the port of a joining node drops the VLAN",
            [WITH_30, allow("23", "20"), WITHOUT_N3],
            [N3_JOINS, aware_bridge(N3)],
            {30: BROKEN},
        ),
        row("one of two nodes gets the VLAN", [WITHOUT_30, WITHOUT_N3], [allow("21")], {30: BROKEN}),
        row("the backup member of a bond drops the VLAN", [WITHOUT_30, BOND], [ALL_PORTS], {30: BROKEN}),
        row("both members carry it", [WITHOUT_30, BOND], [allow("(?:2.|33)")], {30: HEALTHY}),
        row(
            "one of two bridges is enough",
            [WITHOUT_30, SECOND_BRIDGE],
            [allow("(?:21|22|33)")],
            {30: HEALTHY},
        ),
        row(
            "a bridge with a long list does not need each VLAN",
            [WITHOUT_30, listing("n?", "20")],
            [listing("n3", "2-4094")],
            {30: HEALTHY},
        ),
        row(
            "a bridge already lists a dropped VLAN",
            [WITHOUT_30, listing("n3", "20 30")],
            [allow("21")],
            {30: HEALTHY},
        ),
        row(
            "the port drops the tag of a new VLAN interface",
            [allow("2.", "20")],
            [guest_bridge("n3", 20, "br0"), guest_bridge("n3", 30)],
            {30: BROKEN},
        ),
        row(
            "a bridge lists a VLAN that no switch declares",
            [WITHOUT_30, listing("n?", "20")],
            [listing("n3", "20 50")],
            {50: BROKEN},
        ),
        row(
            "the ports carry all VLANs, and the switch declares one more",
            [WITHOUT_30, ALL_VLANS],
            [VLAN_40],
            {40: HEALTHY},
        ),
        row(
            "each switch has its own uplink",
            [TWO_SWITCHES, uplink(vlans="30"), uplink(vlans="30", file="sw2.cfg")],
            [ON_BOTH_SWITCHES],
            {30: HEALTHY},
        ),
        row(
            "only the first switch has one",
            [TWO_SWITCHES, uplink(vlans="30")],
            [ON_BOTH_SWITCHES],
            {30: BROKEN},
        ),
        row(
            "the switches have no known link",
            [TWO_SWITCHES, sub("sw*.cfg", r"^interface GigabitEthernet1/0/48\n( .*\n)*", "")],
            [ON_BOTH_SWITCHES],
            {30: HEALTHY},
        ),
        row(
            "the link already lacks the VLAN",
            [TWO_SWITCHES, ON_BOTH_SWITCHES, allow("21", "20")],
            [allow("21")],
            {30: HEALTHY},
        ),
        row(
            "the switch routes the new VLAN",
            [WITHOUT_30, uplink()],
            [ALL_PORTS, vlan_interface(30, "ip address 10.0.30.1 255.255.255.0")],
            {30: HEALTHY},
        ),
        row(
            "an access port to a router carries no further VLANs",
            [WITHOUT_30, device(40, "router")],
            [ALL_PORTS],
            {30: HEALTHY},
        ),
        row(
            "the uplink tags only the VLAN of the second card",
            [WITHOUT_30, uplink(vlans="20")],
            [ALL_PORTS],
            {30: UNKNOWN},
        ),
        row(
            "the VLAN of the first node already lacks an uplink",
            [WITH_30, uplink(), allow("21", "20")],
            [ALL_PORTS],
            {30: HEALTHY},
        ),
        row(
            "the router's access port precedes the uplink",
            [WITHOUT_30, device(39, "router", 10), uplink()],
            [ALL_PORTS],
            {30: UNKNOWN},
        ),
    ],
)
def test_change_must_not_leave_a_vlan_on_only_some_nodes(shared_cluster, old, new, expected):
    outcomes = GuestVlans(*shared_cluster.versions(old, new).states).outcomes()
    assert {vlan: outcome.health for vlan, outcome in outcomes} == expected


def test_fault_names_the_port_that_drops_the_vlan(shared_cluster):
    ((_, outcome),) = GuestVlans(*shared_cluster.versions([WITH_30], [allow("22", "20")]).states).outcomes()
    assert "1/0/22" in outcome.reason


def test_any_switch_can_name_a_vlan_as_internal(shared_cluster):
    state = shared_cluster.state(
        N3_ON_SECOND_SWITCH,
        append("sw2.cfg", "vlan 40\n name ceph\n"),
        sub("sw2.cfg", "^vlan 30\n", "vlan 30\n name storage\n"),
    )
    assert [vlan for vlan in (20, 30, 40, 50) if has_internal_name(state, vlan)] == [30, 40]


NO_SWITCH = combined(WITHOUT_30, listing("n?", "20 30"), remove("sw.cfg"))


@pytest.mark.parametrize(
    ("old", "new", "nodes"),
    [
        row("the bridges already list the VLAN", [NO_SWITCH], [], []),
        row("a node lists two new VLANs", [NO_SWITCH], [listing("n3", "20 30 40 50")], ["n3"]),
        row("the long list is a reserve", [NO_SWITCH], [listing("n3", "20 30 100-200")], []),
        row("the known ports already carry the VLAN", [WITH_30, without_port(23)], [], []),
        row("they begin to carry all VLANs", [WITHOUT_30, without_port(23)], [ALL_VLANS], []),
        row("only the last known port gains a VLAN", [WITHOUT_30, without_port(21)], [allow("23")], ["n1"]),
        row(
            "the bridge lists only the second new VLAN",
            [WITHOUT_30, VLAN_40, without_port(23), listing("n3", "20 40")],
            [allow("2.", "20,30,40")],
            ["n3"],
        ),
    ],
)
def test_only_a_new_vlan_puts_an_unknown_port_in_doubt(shared_cluster, old, new, nodes):
    outcomes = GuestVlans(*shared_cluster.versions(old, new).states).unknown_port_outcomes()
    assert [node for node, _ in outcomes] == nodes


MISMATCH = combined(guest_bridge("n[12]", 30), guest_bridge("n3", 40))
TRUNKS = combined(VLAN_40, allow("2.", "20,30,40"))


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        row("the bridges already differ", [MISMATCH], [], {}),
        row(
            "the second new bridge differs",
            [],
            [guest_bridge("n?", 30, "br0"), MISMATCH],
            {"br0": HEALTHY, "br1": BROKEN},
        ),
        row(
            "a joining node differs",
            [guest_bridge("n?", 30), WITHOUT_N3],
            [N3_JOINS, guest_bridge("n3", 40)],
            {"br1": BROKEN},
        ),
        row("the subnets cover a bridge with an address", [], [bridged(ALL, "eno2", "br0")], {}),
        row("a bridge filters VLANs", [], [guest_bridge("n?", 30, "br1", "bridge-vlan-aware yes")], {}),
        row("a bridge has no card", [], [stanza(ALL, "br1", "inet manual", "bridge-ports none")], {}),
        row("the port of the differing node is unknown", [without_port(23)], [MISMATCH], {"br1": HEALTHY}),
    ],
)
def test_new_bridge_without_vlan_filtering_must_agree_with_its_namesakes(shared_cluster, old, new, expected):
    outcomes = GuestVlans(*shared_cluster.versions([TRUNKS, *old], new).states).new_bridge_outcomes()
    assert {name: outcome.health for name, outcome in outcomes} == expected


@pytest.mark.parametrize(
    ("old", "new", "health", "subjects"),
    [
        row("a bridge differs", [TRUNKS], [MISMATCH], BROKEN, {"30", "br1"}),
        row("two ports are unknown", [NO_SWITCH], [listing("n[23]", "20 30 40")], UNKNOWN, {"n2", "n3"}),
    ],
)
def test_each_fault_of_the_guests_counts_against_a_healthy_need(shared_cluster, old, new, health, subjects):
    before, after = end_state_needs(*shared_cluster.change(old, new))
    assert (before["guest-vlans"].health, after["guest-vlans"].health) == (HEALTHY, health)
    assert set().union(*after["guest-vlans"].pairs) == {"guest-vlans", *subjects}


def test_change_without_guest_vlans_lacks_that_need(shared_cluster):
    _, after = end_state_needs(*shared_cluster.change([], []))
    assert "guest-vlans" not in after


def test_fault_names_the_bridge_that_differs_from_most_others(shared_cluster):
    ((_, outcome),) = GuestVlans(*shared_cluster.versions([TRUNKS], [MISMATCH]).states).new_bridge_outcomes()
    assert "br1 of n3" in outcome.reason
