"""The firewalls and the NAT rules of the RouterOS devices on a routed path."""

from dataclasses import replace
from ipaddress import IPv4Address

import pytest

from _mcast_site.changes.needs.delivery import Connection
from _mcast_site.changes.needs.filters.routers import drops_from, router_drops
from _mcast_site.changes.needs.packets import first_packet
from support.sites.editing import append, sub
from support.tables import row
from tests.unit.changes.needs.filters.rule_sets import EDGE_ROUTER, INNER_ROUTER, drop, router, rules
from tests.unit.changes.needs.switch_fabrics import cited_line, with_switch_edits
from tests.unit.changes.needs.three_nodes import BROKEN, UNKNOWN, combined

WEB = Connection(sender="n1", receiver="", destination=IPv4Address("203.0.114.1"), port=443)
ROUTERS = combined(INNER_ROUTER, EDGE_ROUTER)
INNER_DROPS, EDGE_DROPS = drop("inner"), drop("edge")
MAYBE = "time=8h-17h,mon"


@pytest.fixture(scope="module")
def routed(cached_cluster):
    return cached_cluster.state(ROUTERS)


def to(address: str) -> Connection:
    return replace(WEB, destination=IPv4Address(address))


def healths(drops):
    return {name: outcome.health for name, outcome in drops.items()}


@pytest.mark.parametrize(
    ("edits", "connection", "expected"),
    [
        row("no rules", [], WEB, {}),
        row("the gateway drops it", [INNER_DROPS], WEB, {"inner": BROKEN}),
        row("the next router drops it", [EDGE_DROPS], WEB, {"edge": BROKEN}),
        row("both drop it", [INNER_DROPS, EDGE_DROPS], WEB, {"inner": BROKEN, "edge": BROKEN}),
        row(
            "only one of two drops is certain",
            [drop("inner", MAYBE), EDGE_DROPS],
            WEB,
            {"inner": UNKNOWN, "edge": BROKEN},
        ),
        row("a rule for another port", [drop("inner", "protocol=tcp dst-port=80")], WEB, {}),
        row("a rule for the replies", [drop("inner", "protocol=tcp src-port=443")], WEB, {"inner": BROKEN}),
        row("the server is attached to the gateway", [EDGE_DROPS], to("10.0.30.5"), {}),
        row("the server is in the subnet of the node", [INNER_DROPS], to("10.0.10.99"), {}),
        row("the router itself is not behind its forward chain", [INNER_DROPS], to("10.0.30.1"), {}),
        row("multicast is not routed", [INNER_DROPS], replace(WEB, group=IPv4Address("239.1.1.1")), {}),
    ],
)
def test_routers_on_a_known_path(routed, edits, connection, expected):
    assert healths(router_drops(with_switch_edits(routed, *edits), connection)) == expected


def test_host_without_a_route_reaches_no_router(cached_cluster):
    state = cached_cluster.state(ROUTERS, INNER_DROPS, sub("n1/etc/network/interfaces", " gateway.*\n", ""))
    assert router_drops(state, WEB) == {}


@pytest.mark.parametrize(("source", "expected"), [(None, {}), ("10.0.20.11", {"inner": BROKEN})])
def test_rule_matches_the_source_address_of_a_connection(routed, source, expected):
    route = rules("inner", "route", "dst-address=10.0.20.0/24 gateway=10.0.10.11")
    state = with_switch_edits(routed, route, drop("inner", "src-address=10.0.20.0/24"))
    assert healths(router_drops(state, replace(WEB, source=source and IPv4Address(source)))) == expected


@pytest.mark.parametrize(("match", "verb"), [("protocol=tcp", "drops"), (MAYBE, "may drop")])
def test_drop_cites_its_rule(routed, match, verb):
    state = with_switch_edits(routed, drop("inner", match))
    reason = router_drops(state, WEB)["inner"].reason
    assert f"inner {verb} TCP port 443" in reason
    assert cited_line(state, reason).endswith(match)


def test_each_router_with_the_gateway_address_is_on_the_path(cached_cluster):
    spare = router("spare", "10.0.10.1/24", "10.1.0.5/30", gateway="10.1.0.6")
    state = cached_cluster.state(INNER_ROUTER, INNER_DROPS, spare, drop("spare"))
    assert healths(router_drops(state, WEB)) == {"inner": BROKEN, "spare": BROKEN}


def test_routing_loop_ends_the_trace(routed):
    loop = sub("edge.rsc", "gateway=198.51.100.1", "gateway=10.1.0.1")
    assert healths(router_drops(with_switch_edits(routed, loop, INNER_DROPS), WEB)) == {"inner": BROKEN}


def dstnat(name: str, settings: str):
    return rules(name, "firewall nat", f"action=dst-nat chain=dstnat {settings}")


def srcnat(name: str, settings: str):
    return rules(name, "firewall nat", f"chain=srcnat {settings}")


DROP_PRIVATE = drop("edge", "src-address=10.0.10.0/24")
DROP_PROXY = drop("inner", "dst-address=10.0.30.5")
MASQUERADE = srcnat("inner", "action=masquerade")


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        row(
            "the filter sees the new destination",
            [dstnat("inner", "to-addresses=10.0.30.5"), DROP_PROXY],
            {"inner": BROKEN},
        ),
        row(
            "it may see the new destination",
            [dstnat("inner", f"{MAYBE} to-addresses=10.0.30.5"), DROP_PROXY],
            {"inner": UNKNOWN},
        ),
        row(
            "it may see the old destination",
            [dstnat("inner", f"{MAYBE} to-addresses=10.0.30.5"), EDGE_DROPS],
            {"edge": UNKNOWN},
        ),
        row(
            "it drops both",
            [dstnat("inner", f"{MAYBE} to-addresses=10.0.30.5"), INNER_DROPS],
            {"inner": BROKEN},
        ),
        row(
            "the new destination is unknown",
            [dstnat("inner", "to-addresses=10.0.30.5-10.0.30.9")],
            {"inner": UNKNOWN},
        ),
        row(
            "it may be diverted to the router itself",
            [dstnat("inner", f"{MAYBE} to-addresses=10.0.30.1"), INNER_DROPS, EDGE_DROPS],
            {"inner": UNKNOWN, "edge": UNKNOWN},
        ),
        row(
            "a drop is certain only for the old destination",
            [dstnat("inner", f"{MAYBE} to-addresses=10.0.30.5-10.0.30.9"), INNER_DROPS],
            {"inner": UNKNOWN},
        ),
        row("the next router sees the node's address", [DROP_PRIVATE], {"edge": BROKEN}),
        row("masquerading hides that address", [MASQUERADE, DROP_PRIVATE], {}),
        row(
            "masquerading may hide it",
            [srcnat("inner", f"action=masquerade {MAYBE}"), DROP_PRIVATE],
            {"edge": UNKNOWN},
        ),
        row(
            "the new source is unknown",
            [srcnat("inner", "action=src-nat to-addresses=10.1.0.8-10.1.0.9"), EDGE_DROPS],
            {"edge": UNKNOWN},
        ),
    ],
)
def test_nat_rules_decide_which_packets_the_filters_see(routed, edits, expected):
    assert healths(router_drops(with_switch_edits(routed, *edits), WEB)) == expected


OTHERS_ARE_MASQUERADED = srcnat("edge", "action=masquerade src-address=10.0.30.0/24")


@pytest.mark.parametrize(
    ("source", "destination", "expected"),
    [
        row("a private source without NAT", "10.0.10.11", "203.0.114.1", {"edge": UNKNOWN}),
        row("the rule includes the source", "10.0.30.11", "203.0.114.1", {}),
        row("a private destination", "10.0.10.11", "192.168.7.1", {}),
        row("a public source", "203.0.115.11", "203.0.114.1", {}),
    ],
)
def test_private_address_needs_source_nat_to_reach_the_internet(routed, source, destination, expected):
    state = with_switch_edits(routed, OTHERS_ARE_MASQUERADED)
    request = first_packet(to(destination), IPv4Address(source))
    assert healths(drops_from(state, IPv4Address("10.1.0.2"), request)) == expected


UNRELATED_ROUTER = combined(
    router("branch", "10.7.0.2/24", "10.8.0.1/24", gateway="10.7.0.1"), drop("branch")
)
SECOND_EDGE = combined(
    router("wan", "10.2.0.2/30", "198.51.100.6/30", gateway="198.51.100.5"),
    rules("wan", "route", "dst-address=10.0.0.0/16 gateway=10.2.0.1"),
    drop("wan"),
)
SERVER_VLAN = append("sw.cfg", "interface Vlan30\n ip address 10.9.30.1 255.255.255.0\n")


@pytest.mark.parametrize(
    ("gateway", "destination", "expected"),
    [
        row("a switch routes it onwards", "10.0.10.1", "203.0.114.1", {"edge": UNKNOWN, "wan": UNKNOWN}),
        row("the gateway is unknown", None, "203.0.114.1", {"edge": UNKNOWN, "wan": UNKNOWN}),
        row("the switch delivers it itself", "10.0.10.1", "10.9.30.5", {}),
        row("that switch is not the gateway", "10.0.10.2", "10.9.30.5", {"edge": UNKNOWN, "wan": UNKNOWN}),
        row("the next hop is the server", "203.0.114.1", "203.0.114.1", {}),
    ],
)
def test_unknown_path_may_include_each_router_between_both_ends(
    cached_cluster, gateway, destination, expected
):
    state = cached_cluster.state(SERVER_VLAN, UNRELATED_ROUTER, EDGE_ROUTER, EDGE_DROPS, SECOND_EDGE)
    request = first_packet(to(destination), IPv4Address("10.0.10.11"))
    assert healths(drops_from(state, gateway and IPv4Address(gateway), request)) == expected


def test_router_behind_a_routing_switch_may_drop_a_connection(cached_cluster):
    assert healths(router_drops(cached_cluster.state(SECOND_EDGE), WEB)) == {"wan": UNKNOWN}
