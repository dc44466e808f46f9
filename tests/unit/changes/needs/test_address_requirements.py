"""The needs for gateways and subnets after a change (docs/reference/change-rules.md, "Addresses")."""

import pytest

from _mcast_site.changes.needs.end_state.gateways import Gateways
from _mcast_site.changes.needs.end_state.results import end_state_needs
from _mcast_site.changes.needs.end_state.subnets import Subnets
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    DEGRADED,
    HEALTHY,
    N3_ON_SECOND_SWITCH,
    NO_GATEWAY_INTERFACE,
    SECOND_LINK,
    UNKNOWN,
    WITHOUT_N3,
    access,
    add_to_card,
    add_to_port,
    combined,
    faults,
    firewall,
    interfaces,
    port,
    remove,
    set_port,
    transport,
    trunk,
)

N3, ALL = interfaces("n3"), interfaces("n?")
NO_DEFAULT_ROUTE = sub(N3, " gateway.*\n", "")
DHCP = sub(N3, r"iface eno2 inet static\n.*\n", "iface eno2 inet dhcp\n")


def gateway(address: str, files: str = N3):
    return sub(files, "gateway 10.0.10.1$", f"gateway {address}")


def outside(*ports: str):
    """Remove the gateway from the switch, and add ports behind which it may be."""
    return combined(NO_GATEWAY_INTERFACE, append("sw.cfg", "".join(ports)))


def device(number: int, description: str, vlan: int = 10) -> str:
    return port(number, description, *access(vlan))


def gateways_of_n3(cluster, old, new):
    return [outcome for node, _, outcome in Gateways(*cluster.change(old, new)).outcomes() if node == "n3"]


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        row("unchanged", [], [], [HEALTHY]),
        row("the port is shut down", [], [add_to_port(13, "shutdown")], [BROKEN]),
        row("the port moves to another VLAN", [], [set_port(13, *access(30))], [BROKEN]),
        row(
            "the gateway's interface is shut down",
            [],
            [sub("sw.cfg", "Vlan10\n", "Vlan10\n shutdown\n")],
            [BROKEN],
        ),
        row(
            "the switch loses the address",
            [append("sw.cfg", device(40, "router"))],
            [NO_GATEWAY_INTERFACE],
            [BROKEN],
        ),
        row("the gateway is on another switch", [N3_ON_SECOND_SWITCH], [], [HEALTHY]),
        row(
            "the gateway's subnet excludes the node",
            [],
            [sub("sw.cfg", "255.255.255.0", "255.255.255.248")],
            [BROKEN],
        ),
        row(
            "the gateway's subnet still contains the node",
            [],
            [sub("sw.cfg", "255.255.255.0", "255.255.255.128")],
            [HEALTHY],
        ),
        row("the node's subnet excludes the gateway", [], [sub(N3, "10.13/24", "10.13/29")], [BROKEN]),
        row("the default route is removed", [], [NO_DEFAULT_ROUTE], [BROKEN]),
        row("there never was a default route", [NO_DEFAULT_ROUTE], [], []),
        row("DHCP may provide the default route", [], [NO_DEFAULT_ROUTE, DHCP], []),
        row("another node is the gateway", [], [gateway("10.0.10.11", interfaces("n[23]"))], [HEALTHY]),
        row("the node is its own gateway", [gateway("10.0.10.13")], [], []),
        row(
            "the gateway is the broadcast address",
            [outside(device(40, "router"))],
            [gateway("10.0.10.255", ALL)],
            [BROKEN],
        ),
        row(
            "only one node has a new gateway",
            [outside(device(40, "router"))],
            [gateway("10.0.10.2")],
            [BROKEN],
        ),
        row(
            "all nodes have a new gateway",
            [outside(device(40, "router"))],
            [gateway("10.0.10.2", ALL)],
            [UNKNOWN],
        ),
        row("no port leads to the new gateway", [], [gateway("10.0.10.2", ALL)], [BROKEN]),
        row(
            "an unknown switch may lead to the new gateway",
            [remove("sw.cfg")],
            [gateway("10.0.10.2", ALL)],
            [UNKNOWN],
        ),
        row(
            "a second default route competes with the first",
            [append("sw.cfg", device(40, "router", 20))],
            [add_to_card("n3", "eno2", "gateway 10.0.20.1")],
            [HEALTHY, BROKEN],
        ),
        row(
            "a second default route has a higher metric",
            [append("sw.cfg", device(40, "router", 20))],
            [add_to_card("n3", "eno2", "gateway 10.0.20.1\n metric 200")],
            [HEALTHY, UNKNOWN],
        ),
    ],
)
def test_gateway_of_a_node(cluster, old, new, expected):
    assert [outcome.health for outcome in gateways_of_n3(cluster, old, new)] == expected


SHUT_40 = add_to_port(40, "shutdown")
ROUTER_AND_PRINTER = outside(device(40, "router"), device(41, "printer"))


@pytest.mark.parametrize(
    ("old", "new", "health", "is_guess", "has_remedy"),
    [
        row("unchanged", ROUTER_AND_PRINTER, [], HEALTHY, False, False),
        row("the router's port is lost", ROUTER_AND_PRINTER, [SHUT_40], BROKEN, False, False),
        row(
            "only the descriptions exclude the lost port",
            ROUTER_AND_PRINTER,
            [add_to_port(41, "shutdown")],
            HEALTHY,
            True,
            False,
        ),
        row(
            "one of two routers is lost",
            outside(device(40, "router"), device(41, "gateway")),
            [SHUT_40],
            UNKNOWN,
            False,
            False,
        ),
        row(
            "one of two possible ports is lost",
            outside(device(40, "a"), device(41, "b")),
            [SHUT_40],
            UNKNOWN,
            False,
            True,
        ),
        row("the only possible port is lost", outside(device(40, "a")), [SHUT_40], BROKEN, False, False),
        row(
            "the router may move to a port that is enabled",
            outside(device(40, "router"), port(41, "router", "shutdown")),
            [SHUT_40, set_port(41, *access(10))],
            UNKNOWN,
            False,
            False,
        ),
        row(
            "the uplink loses the VLAN",
            outside(port(40, "uplink", *trunk("10,20"))),
            [set_port(40, *trunk("20"))],
            BROKEN,
            False,
            False,
        ),
        row(
            "the router keeps its tag",
            outside(port(40, "uplink", *trunk("10"))),
            [add_to_port(40, "switchport trunk native vlan 10")],
            BROKEN,
            False,
            False,
        ),
        row(
            "the router moves with the nodes",
            outside(device(40, "router")),
            [set_port("(?:1.|40)", *access(30))],
            HEALTHY,
            False,
            False,
        ),
        row(
            "the nodes move, and no port is known",
            outside(),
            [set_port("1.", *access(30))],
            UNKNOWN,
            False,
            False,
        ),
    ],
)
def test_gateway_outside_the_input(cluster, old, new, health, is_guess, has_remedy):
    (outcome,) = gateways_of_n3(cluster, [old], new)
    assert (outcome.health, outcome.is_guess, bool(outcome.remedy)) == (health, is_guess, has_remedy)


@pytest.mark.parametrize(
    ("old", "edits", "health"),
    [
        row("the members agree on a gateway", [], [], [HEALTHY]),
        row("the joining node lacks it", [], [NO_DEFAULT_ROUTE], [BROKEN]),
        row("not all members have it", [sub(interfaces("n2"), " gateway.*\n", "")], [NO_DEFAULT_ROUTE], []),
    ],
)
def test_gateway_of_a_joining_node(cluster, old, edits, health):
    before, after = cluster.assess(cluster.site([*old, WITHOUT_N3]), cluster.site([*old, *edits]))
    assert [
        outcome.health for node, _, outcome in Gateways(before, after).outcomes() if node == "n3"
    ] == health


JUMBO = combined(add_to_card("n3", "eno1", "mtu 9000"), sub("sw.cfg", "system mtu 1500", "system mtu 9000"))


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        row("standard frames", [], (1500, 1500, 1500)),
        row("the switch is too narrow", [add_to_card("n3", "eno1", "mtu 9000")], (9000, 1500, 1500)),
        row("jumbo frames", [JUMBO], (9000, 9000, 9000)),
        row(
            "the router's port is narrow",
            [JUMBO, ROUTER_AND_PRINTER, add_to_port(40, "mtu 1600")],
            (9000, 1600, 1600),
        ),
        row(
            "one possible port is narrow",
            [JUMBO, outside(device(40, "a"), device(41, "b")), add_to_port(41, "mtu 1600")],
            (9000, 1600, 9000),
        ),
        row(
            "the link between the switches is narrow",
            [
                N3_ON_SECOND_SWITCH,
                add_to_card("n3", "eno1", "mtu 9000"),
                sub("sw2.cfg", "mtu 1500", "mtu 9000"),
            ],
            (9000, 1500, 1500),
        ),
        row("the card is down", [add_to_port(13, "shutdown")], None),
    ],
)
def test_packet_size_towards_the_gateway(cluster, edits, expected):
    sizes = {node: size for (node, _), size in Gateways(*cluster.change(edits, [])).packet_sizes()}
    assert sizes.get("n3") == expected


SUBNET = "subnet:10.0.20.0/24"
SERVER = combined(
    write("nas/etc/network/interfaces", "auto eno1\niface eno1 inet static\n address 10.0.20.50/24\n"),
    append("sw.cfg", device(30, "nas eno1", 20)),
)
INTERNAL = append(N3, "auto br9\niface br9 inet static\n address 10.9.9.1/24\n bridge-ports none\n")
SWITCH_ADDRESS = append("sw.cfg", "interface Vlan20\n ip address 10.0.20.1 255.255.255.0\n")


@pytest.mark.parametrize(
    ("old", "new", "expected", "outages"),
    [
        row("unchanged", [SERVER, SWITCH_ADDRESS, INTERNAL], [], {}, []),
        row("a port changes its VLAN", [], [set_port(23, *access(30))], {SUBNET: BROKEN}, [SUBNET]),
        row(
            "corosync's other link takes over",
            [SECOND_LINK],
            [set_port(23, *access(30))],
            {SUBNET: BROKEN},
            [],
        ),
        row(
            "no link replaces the path to a server",
            [SECOND_LINK, SERVER],
            [add_to_port(30, "shutdown")],
            {SUBNET: BROKEN},
            [SUBNET],
        ),
        row("all ports change their VLAN", [], [set_port("2.", *access(30))], {}, []),
        row(
            "the switch's address stays behind",
            [SWITCH_ADDRESS],
            [set_port("2.", *access(30))],
            {SUBNET: BROKEN},
            [SUBNET],
        ),
        row(
            "an address is duplicated", [], [sub(N3, "10.0.20.13", "10.0.20.12")], {SUBNET: BROKEN}, [SUBNET]
        ),
        row(
            "the nodes have different MTUs",
            [],
            [add_to_card("n3", "eno2", "mtu 9000")],
            {SUBNET: DEGRADED},
            [],
        ),
        row("a server may have another MTU", [SERVER], [add_to_card("nas", "eno1", "mtu 9000")], {}, []),
        row("firewalls are not evaluated", [], [firewall("n3", input='iifname "eno2" drop')], {}, []),
        row(
            "a prefix excludes a peer",
            [],
            [sub(N3, "20.13/24", "20.13/30")],
            {SUBNET: BROKEN, "subnet:10.0.20.12/30": BROKEN},
            [SUBNET, "subnet:10.0.20.12/30"],
        ),
        row(
            "a new address is not blamed for a broken peer",
            [add_to_port(21, "shutdown")],
            [sub(N3, "10.0.20.13", "10.0.20.33")],
            {SUBNET: BROKEN},
            [],
        ),
        row(
            "udpu sends the token to itself",
            [transport("udpu")],
            [firewall("n3", input='iifname "lo" drop')],
            {"own-token": BROKEN},
            ["own-token"],
        ),
        row("kronosnet does not", [], [firewall("n3", input='iifname "lo" drop')], {}, []),
        row(
            "a node cannot resolve a new ring name",
            [],
            [sub("corosync.conf", "10.0.10.13", "n3-a"), write("n1/etc/hosts", "10.0.10.13 n3-a\n")],
            {"ring-names": UNKNOWN},
            [],
        ),
        row("DNS already resolves the ring name", [sub("corosync.conf", "10.0.10.13", "n3-a")], [], {}, []),
    ],
)
def test_requirements_of_the_addresses(cluster, old, new, expected, outages):
    before, after = end_state_needs(*cluster.change(old, new))
    assert faults(after) == expected
    assert [
        name for name, need in after.items() if need.is_outage and need.is_worse_than(before.get(name))
    ] == outages


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        row("a mistyped address", [], sub(N3, "10.0.20.13", "10.0.21.13"), "10.0.20.0/24"),
        row("the address was already alone", [sub(N3, "10.0.20.13", "10.0.21.13")], INTERNAL, None),
        row("all nodes move", [], sub(ALL, r"10\.0\.20\.", "10.0.21."), None),
        row("a host address needs no peer", [], sub(N3, "10.0.20.13/24", "10.0.21.13/32"), None),
        row(
            "the subnet has a gateway",
            [],
            sub(N3, "10.0.20.13/24", "10.0.21.13/24\n gateway 10.0.21.1"),
            None,
        ),
    ],
)
def test_lone_address_suggests_the_subnet_of_the_other_nodes(cluster, old, new, expected):
    subnets = Subnets(*cluster.change(old, [new]))
    ((host, address),) = [
        entry for entry in subnets.of_nodes if entry[0].name == "n3" and entry[1].interface == "eno2"
    ]
    subnet = subnets.expected_subnet(host, address)
    assert (subnet and str(subnet)) == expected
