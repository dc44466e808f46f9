"""Whether the routes and addresses of a node suit its gateways (docs/reference/change-rules.md)."""

import pytest

from _mcast_site.changes.needs.end_state.gateways import Gateways
from support.sites.editing import sub, write
from support.tables import row
from tests.unit.changes.needs.end_state.site_edits import (
    ALL,
    EXTERNAL_ROUTER,
    N1,
    N2,
    N3,
    N3_JOINS,
    device,
    dhcp,
    ipv6,
    stanza,
    vlan_interface,
)
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    HEALTHY,
    UNKNOWN,
    WITHOUT_N3,
    add_to_card,
    combined,
    interfaces,
    remove,
)

USUAL, OTHER, REMOTE = "10.0.10.1", "10.0.10.2", "10.0.99.1"
NO_DEFAULT_ROUTE = sub(N3, " gateway.*\n", "")


def route(text: str, card: str = "eno1", node: str = "n3"):
    return add_to_card(node, card, f"up ip route add {text}")


def gateway(address: str, files: str = N3):
    return sub(files, "gateway .*", f"gateway {address}")


def host_with(address: str):
    """Add a host that is not a node to VLAN 10."""
    text = f"auto eno1\niface eno1 inet static\n address {address}/24\n"
    return combined(write("edge/etc/network/interfaces", text), device(30, "edge eno1"))


def gateways_of_n3(cluster, old, new):
    outcomes = Gateways(*cluster.change(old, new)).outcomes()
    return {str(address): outcome.health for node, address, outcome in outcomes if node == "n3"}


UNUSABLE_ROUTE = route(f"10.9.0.0/24 via {REMOTE}")


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        row(
            "the kernel rejects a route via another subnet",
            [UNUSABLE_ROUTE],
            [],
            {USUAL: HEALTHY, REMOTE: BROKEN},
        ),
        row("a lease may be in that subnet", [UNUSABLE_ROUTE, dhcp(N3)], [], {USUAL: HEALTHY}),
        row(
            "a link-local gateway needs no subnet",
            [add_to_card("n3", "eno1", "up ip -6 route add default via fe80::1 dev eno1")],
            [],
            {USUAL: HEALTHY},
        ),
        row(
            "the gateway is a guest on a bridge without a card",
            [],
            [
                stanza(N3, "br9", "inet static", "address 10.9.9.1/24", "bridge-ports none"),
                route("10.8.0.0/24 via 10.9.9.2", "br9"),
            ],
            {USUAL: HEALTHY, "10.9.9.2": HEALTHY},
        ),
        row(
            "a static route does not replace the default route",
            [vlan_interface(20, "ip address 10.0.20.1 255.255.255.0")],
            [NO_DEFAULT_ROUTE, route("10.9.0.0/24 via 10.0.20.1", "eno2")],
            {USUAL: BROKEN, "10.0.20.1": HEALTHY},
        ),
        row(
            "neither does a default route without a gateway",
            [],
            [NO_DEFAULT_ROUTE, route("default dev eno1")],
            {USUAL: BROKEN},
        ),
        row(
            "the node's own address does not replace its gateway",
            [],
            [gateway("10.0.10.13")],
            {USUAL: BROKEN},
        ),
        row(
            "a default route that never worked may be removed",
            [NO_DEFAULT_ROUTE, route(f"default via {REMOTE}")],
            [sub(N3, " up ip.*\n", "")],
            {},
        ),
        row(
            "the gateways of the members are unknown",
            [WITHOUT_N3, remove("n[12]")],
            [N3_JOINS, NO_DEFAULT_ROUTE],
            {},
        ),
        row(
            "the node loses a default route that another node lacks",
            [sub(N1, " gateway.*\n", ""), UNUSABLE_ROUTE],
            [NO_DEFAULT_ROUTE],
            {USUAL: BROKEN, REMOTE: BROKEN},
        ),
        row(
            "only the second of two removed default routes worked",
            [NO_DEFAULT_ROUTE, route(f"default via {REMOTE}"), route("default via 10.0.20.1", "eno2")],
            [sub(N3, " up ip.*\n", "")],
            {"10.0.20.1": BROKEN},
        ),
    ],
)
def test_node_needs_the_gateway_of_each_route(shared_cluster, old, new, expected):
    assert gateways_of_n3(shared_cluster, old, new) == expected


def second_card(address: str, via: str):
    """Give eno2 of n3 another address and a static route, and a router in its VLAN."""
    return combined(
        sub(N3, "10.0.20.13/24", address), route(f"10.9.0.0/24 via {via}", "eno2"), device(41, "router", 20)
    )


HOST_PREFIX = sub(N3, "10.0.10.13/24", "10.0.10.13/32")
REMOTE_GATEWAY = gateway(REMOTE, ALL)
ON_LINK = combined(NO_DEFAULT_ROUTE, route(f"default via {REMOTE} dev eno1 onlink"))
OTHERS_USE_REMOTE = gateway(REMOTE, interfaces("n[12]"))
NEW_ADDRESS = sub(N3, "10.0.10.13", "10.0.10.33")


@pytest.mark.parametrize(
    ("old", "new", "address", "health"),
    [
        row(
            "a /31 has no broadcast address",
            [second_card("10.0.21.0/31", "10.0.21.1")],
            [],
            "10.0.21.1",
            HEALTHY,
        ),
        row("a /30 has one", [second_card("10.0.21.1/30", "10.0.21.3")], [], "10.0.21.3", BROKEN),
        row(
            "the gateway is the broadcast address of the second subnet",
            [second_card("10.0.20.13/24\n address 10.0.21.1/30", "10.0.21.3")],
            [],
            "10.0.21.3",
            BROKEN,
        ),
        row(
            "IPv6 has no broadcast address",
            [ipv6(N3, "eno1", "fd00::3/120", "gateway fd00::ff")],
            [],
            "fd00::ff",
            HEALTHY,
        ),
        row("a host prefix needs no subnet", [], [HOST_PREFIX], USUAL, HEALTHY),
        row(
            "a host prefix of the other family or card does not help",
            [ipv6(N3, "eno1", "fd00::3/128"), sub(N3, "20.13/24", "20.13/32")],
            [sub(N3, "10.13/24", "10.13/29")],
            USUAL,
            BROKEN,
        ),
        row(
            "the gateway is in the second subnet of the card",
            [],
            [add_to_card("n3", "eno1", "address 10.0.11.13/24")],
            USUAL,
            HEALTHY,
        ),
        row(
            "a link-local gateway suits a new address",
            [ipv6(N3, "eno1", "fd00::3/64", "gateway fe80::1")],
            [sub(N3, "fd00::3", "fd00::33")],
            "fe80::1",
            HEALTHY,
        ),
        row(
            "a gateway outside the subnet works today",
            [REMOTE_GATEWAY, add_to_card("n3", "eno1", "address 10.0.11.13/24")],
            [],
            REMOTE,
            HEALTHY,
        ),
        row(
            "that gateway may lack a route to a new address", [REMOTE_GATEWAY], [NEW_ADDRESS], REMOTE, BROKEN
        ),
        row("a new gateway outside the subnet is a typing error", [], [REMOTE_GATEWAY], REMOTE, BROKEN),
        row("onlink shows that it is intended", [], [ON_LINK, NEW_ADDRESS], REMOTE, UNKNOWN),
        row(
            "so does a route to the gateway",
            [],
            [gateway(REMOTE), route(f"{REMOTE}/32 dev eno1")],
            REMOTE,
            UNKNOWN,
        ),
        row(
            "a route to another subnet does not",
            [],
            [gateway(REMOTE), route("10.9.0.0/24 dev eno1")],
            REMOTE,
            BROKEN,
        ),
        row("a lease may be in the gateway's subnet", [], [gateway(REMOTE), dhcp(N3)], REMOTE, UNKNOWN),
        row(
            "the node adopts the remote gateway of its peers", [OTHERS_USE_REMOTE], [ON_LINK], REMOTE, HEALTHY
        ),
        row("it does so without onlink", [OTHERS_USE_REMOTE], [gateway(REMOTE)], REMOTE, BROKEN),
        row("it also changes its address", [OTHERS_USE_REMOTE], [ON_LINK, NEW_ADDRESS], REMOTE, BROKEN),
        row(
            "a known router has no route to the new address",
            [vlan_interface(10, f"ip address {REMOTE} 255.255.255.0")],
            [ON_LINK, NEW_ADDRESS],
            REMOTE,
            BROKEN,
        ),
        row("a joining node has a remote gateway", [WITHOUT_N3], [N3_JOINS, gateway(REMOTE)], REMOTE, BROKEN),
    ],
)
def test_gateway_must_be_able_to_reply_to_the_node(shared_cluster, old, new, address, health):
    assert gateways_of_n3(shared_cluster, [EXTERNAL_ROUTER, *old], new)[address] is health


OTHER_ON_SWITCH = vlan_interface(10, f"ip address {OTHER} 255.255.255.0")


@pytest.mark.parametrize(
    ("old", "new", "health"),
    [
        row("a switch has the address", [], [OTHER_ON_SWITCH, gateway(OTHER)], HEALTHY),
        row("the node already uses it", [gateway(OTHER)], [], HEALTHY),
        row("the other nodes disagree", [gateway("10.0.10.3", N1)], [gateway(OTHER)], UNKNOWN),
        row("the route is not the default route", [], [route(f"10.9.0.0/24 via {OTHER}")], UNKNOWN),
        row(
            "the other nodes have their gateway in another subnet",
            [gateway("10.0.20.1", interfaces("n[12]"))],
            [gateway(OTHER)],
            UNKNOWN,
        ),
        row(
            "only the second node has a gateway in the subnet",
            [sub(N1, " gateway.*\n", ""), add_to_card("n2", "eno1", "address 10.0.11.12/24")],
            [gateway(OTHER)],
            BROKEN,
        ),
        row("a server has the address", [host_with(OTHER)], [gateway(OTHER)], HEALTHY),
        row("a peer has it", [sub(N2, "10.0.10.12", OTHER)], [gateway(OTHER)], BROKEN),
        row("the node keeps the usual gateway too", [], [route(f"default via {OTHER}")], UNKNOWN),
    ],
)
def test_gateway_that_only_one_node_adopts_is_a_typing_error(shared_cluster, old, new, health):
    assert gateways_of_n3(shared_cluster, [EXTERNAL_ROUTER, *old], new)[OTHER] is health


SECOND_ROUTER = device(41, "router", 20)
SECOND_DEFAULT = add_to_card("n3", "eno2", "gateway 10.0.20.1")


@pytest.mark.parametrize(
    ("old", "new", "health"),
    [
        row("both default routes exist today", [SECOND_DEFAULT], [], HEALTHY),
        row(
            "a switch has the second gateway",
            [],
            [SECOND_DEFAULT, vlan_interface(20, "ip address 10.0.20.1 255.255.255.0")],
            HEALTHY,
        ),
        row("a static route has no rival", [], [route("10.9.0.0/24 via 10.0.20.1", "eno2")], UNKNOWN),
        row("both gateways are new", [], [gateway(OTHER, ALL), SECOND_DEFAULT], UNKNOWN),
        row(
            "the new route comes first in the file",
            [],
            [sub(N3, r"(?s)\A(.*)(auto eno2.*)", r"\2\1"), SECOND_DEFAULT],
            BROKEN,
        ),
    ],
)
def test_new_default_route_must_not_compete_with_the_working_one(shared_cluster, old, new, health):
    assert gateways_of_n3(shared_cluster, [SECOND_ROUTER, *old], new)["10.0.20.1"] is health
