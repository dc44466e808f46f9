"""Whether the switches connect a node to its gateway (docs/reference/change-rules.md, "Addresses")."""

import pytest

from _mcast_site.changes.needs.end_state.gateways import Gateways
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.end_state.site_edits import (
    EXTERNAL_ROUTER,
    N3,
    N3_JOINS,
    device,
    stanza,
    vlan_interface,
)
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    HEALTHY,
    JUMBO_HOSTS,
    JUMBO_SWITCH,
    N3_ON_SECOND_SWITCH,
    NO_GATEWAY_INTERFACE,
    UNKNOWN,
    WITHOUT_N3,
    access,
    add_to_card,
    add_to_port,
    bond,
    combined,
    port,
    remove,
    set_port,
    trunk,
)


def outcome_of_n3(cluster, old, new):
    outcomes = Gateways(*cluster.change(old, new)).outcomes()
    (outcome,) = [outcome for node, _, outcome in outcomes if node == "n3"]
    return outcome


def virtual_gateway(file: str, address: str):
    return vlan_interface(10, f"ip address {address} 255.255.255.0", "standby 1 ip 10.0.10.1", file=file)


TWO_ROUTERS = combined(
    N3_ON_SECOND_SWITCH,
    NO_GATEWAY_INTERFACE,
    virtual_gateway("sw.cfg", "10.0.10.2"),
    virtual_gateway("sw2.cfg", "10.0.10.3"),
)
SPLIT = set_port(48, *trunk("20"))
ROUTER_HOST = combined(
    NO_GATEWAY_INTERFACE,
    write("edge/etc/network/interfaces", "auto eno1\niface eno1 inet static\n address 10.0.10.1/24\n"),
    device(30, "edge eno1"),
    device(40, "uplink"),
)
NARROW_SUBNET = sub("sw.cfg", r"10\.1 255.255.255.0", "10.1 255.255.255.248")


@pytest.mark.parametrize(
    ("old", "new", "health"),
    [
        row("the second router of a virtual address is enough", [TWO_ROUTERS], [SPLIT], HEALTHY),
        row(
            "a host that is the gateway moves to another VLAN",
            [ROUTER_HOST],
            [set_port(30, *access(30))],
            BROKEN,
        ),
        row(
            "the node moves to another VLAN of the router",
            [vlan_interface(30, "ip address 10.0.30.1 255.255.255.0")],
            [set_port(13, *access(30))],
            BROKEN,
        ),
        row(
            "another switch does not route the replies of a gateway with a narrow subnet",
            [N3_ON_SECOND_SWITCH, vlan_interface(10, "ip address 10.0.10.3 255.255.255.0", file="sw2.cfg")],
            [NARROW_SUBNET],
            BROKEN,
        ),
        row(
            "the router has further subnets",
            [
                sub(
                    "sw.cfg",
                    "^interface Vlan10",
                    "interface Vlan1\n ip address 10.0.1.1 255.255.255.0\n\\g<0>",
                )
            ],
            [],
            HEALTHY,
        ),
        row(
            "the node's first address is in another subnet",
            [add_to_card("n3", "eno1", "address 10.0.11.13/24")],
            [],
            HEALTHY,
        ),
        row(
            "the narrow subnet excludes the node's second address",
            [add_to_card("n3", "eno1", "address 10.0.11.13/24")],
            [NARROW_SUBNET],
            BROKEN,
        ),
        row("a node with a host prefix reaches the router", [sub(N3, "10.13/24", "10.13/32")], [], HEALTHY),
    ],
)
def test_gateway_in_the_input_must_be_in_the_broadcast_domain_of_the_node(shared_cluster, old, new, health):
    assert outcome_of_n3(shared_cluster, old, new).health is health


def test_reason_names_the_port_at_which_the_path_to_the_gateway_starts(shared_cluster):
    assert "1/0/13" in outcome_of_n3(shared_cluster, [N3_ON_SECOND_SWITCH], [SPLIT]).reason


def trunk_port(number: int, description: str):
    return append("sw.cfg", port(number, description, *trunk("10,20")))


def untag(number: str):
    return add_to_port(number, "switchport trunk native vlan 10")


TWO_UPLINKS = combined(NO_GATEWAY_INTERFACE, trunk_port(40, "uplink"), trunk_port(41, "uplink"))
LOSE_41 = set_port(41, *trunk("20"))
TO_SWITCH = trunk_port(41, "dist switch")


@pytest.mark.parametrize(
    ("old", "new", "health", "has_remedy"),
    [
        row("the gateway may be behind that trunk", [EXTERNAL_ROUTER, TO_SWITCH], [LOSE_41], UNKNOWN, True),
        row(
            "a downlink does not lead to it",
            [EXTERNAL_ROUTER, trunk_port(41, "switch downlink")],
            [LOSE_41],
            HEALTHY,
            False,
        ),
        row(
            "a described trunk settles its place",
            [EXTERNAL_ROUTER, trunk_port(42, "uplink"), TO_SWITCH],
            [LOSE_41],
            HEALTHY,
            False,
        ),
        row(
            "both the router and the trunk are lost",
            [EXTERNAL_ROUTER, TO_SWITCH],
            [LOSE_41, add_to_port(40, "shutdown")],
            BROKEN,
            False,
        ),
        row(
            "only NEW describes the router's port",
            [NO_GATEWAY_INTERFACE, device(40, "a"), device(41, "b")],
            [sub("sw.cfg", "description a$", "description router"), add_to_port(41, "shutdown")],
            HEALTHY,
            False,
        ),
        row(
            "the router's port loses its description and its VLAN",
            [EXTERNAL_ROUTER, device(41, "b")],
            [sub("sw.cfg", "description router", "description a"), set_port(40, *access(30))],
            BROKEN,
            False,
        ),
        row(
            "an undescribed port is replaced with a described one",
            [NO_GATEWAY_INTERFACE, device(40, "a")],
            [add_to_port(40, "shutdown"), device(41, "router")],
            UNKNOWN,
            False,
        ),
        row(
            "the nodes move to a VLAN that the uplink gains",
            [NO_GATEWAY_INTERFACE, trunk_port(40, "uplink")],
            [set_port("1.", *access(30)), set_port(40, *trunk("10,20,30"))],
            UNKNOWN,
            False,
        ),
        row(
            "most nodes show where the gateway is",
            [EXTERNAL_ROUTER, device(41, "gateway", 30), set_port(13, *access(30))],
            [],
            BROKEN,
            False,
        ),
        row(
            "each node has a gateway with that address in its own VLAN",
            [
                EXTERNAL_ROUTER,
                set_port(12, *access(20)),
                device(41, "gateway", 30),
                set_port(13, *access(30)),
            ],
            [],
            HEALTHY,
            False,
        ),
        row(
            "nodes without a carrier do not show where it is",
            [EXTERNAL_ROUTER, add_to_port("1[12]", "shutdown")],
            [],
            HEALTHY,
            False,
        ),
        row(
            "no port is known, and the node loses its carrier",
            [NO_GATEWAY_INTERFACE],
            [add_to_port(13, "shutdown")],
            BROKEN,
            False,
        ),
        row(
            "the second of two routers is lost",
            [EXTERNAL_ROUTER, device(41, "gateway")],
            [add_to_port(41, "shutdown")],
            UNKNOWN,
            False,
        ),
        row("both uplinks stop tagging the VLAN", [TWO_UPLINKS], [untag("4[01]")], BROKEN, False),
        row(
            "a further uplink gains the VLAN",
            [TWO_UPLINKS],
            [untag("4[01]"), trunk_port(42, "uplink")],
            UNKNOWN,
            False,
        ),
        row(
            "the nodes move to a VLAN with an old and a new router port",
            [EXTERNAL_ROUTER, device(41, "router", 20)],
            [set_port("1.", *access(20)), device(42, "router", 20)],
            UNKNOWN,
            False,
        ),
    ],
)
def test_gateway_outside_the_input_stays_behind_its_ports(shared_cluster, old, new, health, has_remedy):
    outcome = outcome_of_n3(shared_cluster, old, new)
    assert (outcome.health, bool(outcome.remedy)) == (health, has_remedy)


ISOLATING_LIST = append(
    "sw.cfg", "ip access-list extended local\n permit ip 10.0.10.0 0.0.0.255 10.0.10.0 0.0.0.255\n"
)


def isolate(number: int | str, direction: str = "in"):
    return add_to_port(number, f"ip access-group local {direction}")


TWO_POSSIBLE_PORTS = combined(NO_GATEWAY_INTERFACE, device(40, "a"), device(41, "b"))


@pytest.mark.parametrize(
    ("old", "new", "health"),
    [
        row("the node is already isolated", [isolate(13)], [], HEALTHY),
        row("only another node was isolated", [isolate(11)], [isolate(13)], BROKEN),
        row("a joining node is isolated", [WITHOUT_N3], [N3_JOINS, isolate(13)], BROKEN),
        row("so is one of the members", [WITHOUT_N3, isolate(12)], [N3_JOINS, isolate(13)], HEALTHY),
        row(
            "a possible isolation becomes certain",
            [TWO_POSSIBLE_PORTS, isolate(40, "out")],
            [isolate(41, "out")],
            BROKEN,
        ),
    ],
)
def test_filter_must_not_begin_to_isolate_a_node(shared_cluster, old, new, health):
    assert outcome_of_n3(shared_cluster, [ISOLATING_LIST, *old], new).health is health


JUMBO = combined(JUMBO_HOSTS, JUMBO_SWITCH)
JUMBO_BOND = combined(JUMBO_SWITCH, bond("active-backup", "mtu 9000", "gateway 10.0.10.1"))
TAGGED_BOND = combined(
    sub(N3, " (address|gateway) .*\n", ""),
    sub(N3, "static", "manual"),
    stanza(N3, "bond0.10", "inet static", "address 10.0.10.13/24", "gateway 10.0.10.1", "mtu 9000"),
)
BRIDGE = combined(
    write(N3, ""),
    stanza(N3, "eno1", "inet manual", "mtu 9000"),
    stanza(N3, "eno2", "inet manual", "mtu 9000"),
    stanza(
        N3,
        "br0",
        "inet static",
        "address 10.0.10.13/24",
        "gateway 10.0.10.1",
        "bridge-ports eno1 eno2",
        "bridge-stp on",
        "mtu 9000",
    ),
)
NARROW_BACKUP = add_to_port(23, "mtu 1600")


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        row("the backup member of a bond is narrow", [JUMBO_BOND, NARROW_BACKUP], [(9000, 1600, 1600)]),
        row(
            "a member without the VLAN carries no packets",
            [JUMBO_BOND, TAGGED_BOND, set_port(13, *trunk("10")), set_port(23, *trunk("20")), NARROW_BACKUP],
            [(9000, 9000, 9000)],
        ),
        row(
            "only the path to the far router is narrow",
            [JUMBO_HOSTS, TWO_ROUTERS, sub("sw2.cfg", "mtu 1500", "mtu 9000")],
            [(9000, 1500, 9000)],
        ),
        row(
            "the far router is unreachable",
            [JUMBO_HOSTS, TWO_ROUTERS, sub("sw2.cfg", "mtu 1500", "mtu 9000"), SPLIT],
            [(9000, 9000, 9000)],
        ),
        row(
            "the uplink does not lead to a gateway on the switch",
            [JUMBO, device(40, "uplink"), add_to_port(40, "mtu 1600")],
            [(9000, 9000, 9000)],
        ),
        row(
            "each gateway has its own path",
            [
                JUMBO,
                add_to_card("n3", "eno2", "up ip route add 10.9.0.0/24 via 10.0.20.1"),
                add_to_card("n3", "eno2", "up ip route add 10.8.0.0/24 dev eno2"),
            ],
            [(9000, 9000, 9000), (1500, 1500, 1500)],
        ),
        row("an unknown switch suits the node", [JUMBO_HOSTS, remove("sw.cfg")], [(9000, 9000, 9000)]),
        row(
            "the second port of a bridge is narrow",
            [JUMBO_SWITCH, BRIDGE, set_port(23, *access(10)), NARROW_BACKUP],
            [(9000, 1600, 1600)],
        ),
    ],
)
def test_packet_size_covers_each_possible_path_to_a_gateway(shared_cluster, edits, expected):
    sizes = Gateways(*shared_cluster.change(edits, [])).packet_sizes()
    assert [size for (node, _), size in sizes if node == "n3"] == expected
