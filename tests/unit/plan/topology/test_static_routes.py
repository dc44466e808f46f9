"""Plain hosts get connected subnets and routes through gateways, and host routes only without a subnet."""

import pytest

from _mcast.engine.model.limits import refusals
from _mcast.errors import ScenarioError
from _mcast.plan.build import build
from _mcast.plan.live_steps import LiveScenario
from _mcast.plan.neighbours import has_plain_hosts
from _mcast.plan.topology.static_routes import StaticRoutes
from multicast_harness import scenario_from_data


def nics(*places):
    interfaces = (dict(zip(("on", "address"), place.split(), strict=False)) for place in places)
    return {"nics": {f"eth{number}": interface for number, interface in enumerate(interfaces)}}


def scenario(nodes, routers=None, **network):
    switches = {"sw": {"count": 4, "profile": "unmanaged"}}
    network |= {"switches": switches, "nodes": nodes, "routers": routers or {}}
    return scenario_from_data({"scenario": "routes", "network": network})


def table(variant, owner):
    """Return the routes of a host other than its connected routes, in the style of ip-route(8)."""
    plan = build(variant)
    static, lines = StaticRoutes(plan), []
    for host in plan.interfaces_of(owner):
        lines += [f"{address} dev {host.interface}" for address in static.host_routes(host)]
        for route in static.network_routes(host):
            via = f" via {route.gateway}" if route.gateway else ""
            lines.append(f"{route.destination}{via} dev {host.interface}{' last' * route.is_last_resort}")
    return sorted(lines)


A, B = nics("sw1 10.1.0.10/24"), nics("sw3 10.3.0.10/24")
R1, R2 = nics("sw1 10.1.0.1/24", "sw2 10.2.0.1/24"), nics("sw2 10.2.0.2/24", "sw3 10.3.0.1/24")
CHAIN = ({"a": A, "b": B}, {"r1": R1, "r2": R2})
MIDDLE = ({"a": A, "b": B, "m": nics("sw2 10.2.0.10/24")}, CHAIN[1])
UNROUTED = (CHAIN[0], {"r1": {**R1, "unicast_routes": "off"}, "r2": R2})
WRONG_TRANSIT = (CHAIN[0], {"r1": R1, "r2": nics("sw2 10.8.0.2/24", "sw3 10.3.0.1/24")})
MISPLACED = ({"a": A, "b": nics("sw2 10.3.0.10/24")}, CHAIN[1])
MIXED = ({"a": A, "b": B, "near": nics("sw1"), "far": nics("sw3")}, CHAIN[1])
DEFAULTS = ({"a": nics("sw1"), "b": nics("sw3")}, {"r1": nics("sw1", "sw2"), "r2": nics("sw2", "sw3")})
TWO_NETWORKS = ({"a": nics("sw1", "sw2"), "b": nics("sw1", "sw2")},)


@pytest.mark.parametrize(
    ("network", "owner", "expected"),
    [
        (CHAIN, "a", ["0.0.0.0/0 via 10.1.0.1 dev eth0"]),
        (CHAIN, "r1", ["10.3.0.0/24 via 10.2.0.2 dev eth1 last"]),
        (CHAIN, "r2", ["10.1.0.0/24 via 10.2.0.1 dev eth0 last"]),
        (MIDDLE, "m", ["0.0.0.0/0 via 10.2.0.2 dev eth0", "10.1.0.0/24 via 10.2.0.1 dev eth0 last"]),
        (UNROUTED, "r1", []),
        (UNROUTED, "r2", ["10.1.0.0/24 via 10.2.0.1 dev eth0 last"]),
        (WRONG_TRANSIT, "r1", []),
        (MISPLACED, "r1", ["10.3.0.0/24 via 10.2.0.2 dev eth1 last"]),
        (MISPLACED, "b", ["0.0.0.0/0 dev eth0 last"]),
        (({"a": A},), "a", ["0.0.0.0/0 dev eth0 last"]),
        (({"a": A, "b": nics("sw1 10.3.0.10/24")},), "a", ["0.0.0.0/0 via 169.254.0.1 dev eth0 last"]),
        (({"a": {**A, "default_route": "none"}, "b": B}, CHAIN[1]), "a", []),
        (MIXED, "a", ["0.0.0.0/0 via 10.1.0.1 dev eth0", "10.77.0.3 dev eth0"]),
        (
            MIXED,
            "r1",
            [
                "10.3.0.0/24 via 10.2.0.2 dev eth1 last",
                "10.77.0.3 dev eth0",
                "10.77.0.4/32 via 10.2.0.2 dev eth1 last",
            ],
        ),
        (DEFAULTS, "a", ["0.0.0.0/0 dev eth0 last"]),
        (
            DEFAULTS,
            "r1",
            [
                "10.77.0.2/32 via 10.77.255.2 dev eth1 last",
                "10.77.255.2 dev eth1",
                "10.77.255.4/32 via 10.77.255.2 dev eth1 last",
            ],
        ),
        (TWO_NETWORKS, "a", ["0.0.0.0/0 dev eth0 last", "10.77.0.4 dev eth1"]),
    ],
)
def test_routes_of_a_host(network, owner, expected):
    assert table(scenario(*network), owner) == expected


@pytest.mark.parametrize(
    ("network", "expected"),
    [(CHAIN, []), (MIXED, ["r1", "r2.eth1"]), (DEFAULTS, ["r1", "r2", "r1.eth1", "r2.eth1"])],
)
def test_proxy_arp_is_used_only_beside_default_addresses(network, expected):
    plan = build(scenario(*network))
    assert [host.name for host in plan.routers if StaticRoutes(plan).needs_proxy_arp(host)] == expected


def test_router_without_unicast_routes_needs_subnets():
    with pytest.raises(ScenarioError, match=r"r1\.eth1 has no subnet"):
        build(scenario({"a": A}, {"r1": {**nics("sw1 10.1.0.1/24", "sw2"), "unicast_routes": "off"}}))


def test_model_rejects_a_router_without_unicast_routes():
    plan = build(scenario(*UNROUTED))
    assert has_plain_hosts(plan)
    assert ["unicast_routes: off" in refusal for refusal in refusals(plan)] == [True]


@pytest.mark.parametrize(("setting", "expected"), [({}, True), ({"ipv6": "off"}, False)])
def test_link_local_addresses_are_the_default_only_for_programs(setting, expected):
    variant = scenario({"a": A}, **setting)
    assert not build(variant).ipv6
    assert not has_plain_hosts(build(variant))
    assert LiveScenario(variant=variant, at_rest=True).plan().ipv6 is expected
