"""Routers with several interfaces: their names, their routes, and the way of unicast over them."""

from ipaddress import ip_address

import pytest

from _mcast.errors import ScenarioError
from _mcast.plan.topology.next_hops import NextHops, Routes
from _mcast.plan.types.routing import Routing

SCENARIO = """\
    scenario: three networks in a row
    source: made up
    network:
      switches: {sw: {count: 3, profile: class-c}}
      nodes: {a: {on: sw1}, b: {on: sw2}, c: {on: sw3}}
      routers:
        r1: {nics: {eth0: {on: sw1}, eth1: {on: sw2, querier: off}}, routes: on}
        r2:
          nics: {up: {on: sw2}, down: {on: sw3, address: 10.77.9.9}}
          routes: [{from: up, groups: [239.1.1.0/24, "ff15::1"], ttl_threshold: 5}]
    traffic:
      totem: {group: 239.192.3.20}
    expect: [{deliver: totem, to: b, senders: a, result: none}]
    """


def exits(plan, interface, group, ttl):
    thresholds = Routing(plan.routes).thresholds(interface, ip_address(group), plan.hosts[0].address)
    return tuple(name for name, threshold in thresholds.items() if ttl > threshold)


def test_router_name_refers_to_its_first_interface(planned):
    plan = planned()
    assert [(host.name, host.interface, host.switch, host.node) for host in plan.routers] == [
        ("r1", "eth0", "sw1", ""),
        ("r2", "up", "sw2", ""),
        ("r1.eth1", "eth1", "sw2", "r1"),
        ("r2.down", "down", "sw3", "r2"),
    ]
    assert str(plan.host("r2.down").address) == "10.77.9.9"
    queriers = {host.name: [one.on for one in host.querier.values()] for host in plan.routers}
    assert queriers == {"r1": [True], "r1.eth1": [False], "r2": [True], "r2.down": [True]}


def test_routes_on_forwards_all_groups_in_both_directions(planned):
    plan = planned()
    assert exits(plan, "r1", "239.192.3.20", 2) == ("r1.eth1",)
    assert exits(plan, "r1.eth1", "ff15::9", 64) == ("r1",)
    assert exits(plan, "r1", "239.192.3.20", 1) == ()


@pytest.mark.parametrize("group", ["224.0.0.251", "ff02::fb", "ff01::1"])
def test_link_local_groups_are_not_routed_regardless_of_ttl(planned, group):
    assert exits(planned(), "r1", group, 255) == ()


def test_route_can_be_limited_by_groups_direction_and_ttl_threshold(planned):
    plan = planned()
    assert exits(plan, "r2", "239.1.1.255", 6) == exits(plan, "r2", "ff15::1", 6) == ("r2.down",)
    assert exits(plan, "r2", "239.1.1.255", 5) == ()
    assert exits(plan, "r2", "239.1.2.0", 6) == exits(plan, "r2", "ff15::2", 6) == ()
    assert exits(plan, "r2.down", "239.1.1.255", 6) == ()


def test_unicast_is_routed_via_next_hop_router(planned):
    plan = planned()
    hops, host = NextHops(plan.hosts, plan.links), plan.host
    assert hops.neighbour(host("a"), host("c")).name == "r1"
    assert hops.neighbour(host("r1.eth1"), host("c")).name == "r2"
    assert hops.neighbour(host("r2.down"), host("c")).name == "c"
    assert hops.neighbour(host("c"), host("a")).name == "r2.down"
    routes = Routes(plan.hosts, plan.switches, plan.links)
    by = [routes.interface(host("r1"), host(name).address) for name in ("a", "b", "c", "r2.down")]
    assert by == ["r1", "r1.eth1", "r1.eth1", "r1.eth1"]
    by = [routes.interface(host("r2"), host(name).address) for name in ("a", "b", "c", "r1")]
    assert by == ["r2", "r2", "r2.down", "r2"]


SECOND = "r2:\n      nics: {up: {on: sw1}, down: {on: sw2}}\n      routes: "
OF_R2 = (
    "r2:\n      nics: {up: {on: sw2}, down: {on: sw3, address: 10.77.9.9}}\n"
    '      routes: [{from: up, groups: [239.1.1.0/24, "ff15::1"], ttl_threshold: 5}]'
)


@pytest.mark.parametrize("routes", ["on", "[{from: down, groups: 239.1.0.0/16}]"])
def test_routing_loop_between_two_routers_is_rejected(planned, routes):
    with pytest.raises(ScenarioError, match=r"returns to sw\d by another path and circulates"):
        planned((OF_R2, SECOND + routes))


def test_two_routers_with_disjoint_groups_form_no_loop(planned):
    own = ("routes: on}", "routes: [{groups: 239.1.0.0/16}]}")
    plan = planned((OF_R2, SECOND + "[{groups: 239.2.0.0/16}]"), own)
    assert len(plan.routes) == 4


def test_both_interfaces_in_one_network_form_a_loop(planned):
    with pytest.raises(
        ScenarioError,
        match=(
            "the multicast routes form a loop: traffic routed from sw1 to sw1 returns to sw1 by another "
            "path and circulates until its TTL expires; route in only one direction, or use different "
            "groups"
        ),
    ):
        planned(("eth1: {on: sw2,", "eth1: {on: sw1,"))


@pytest.mark.parametrize(
    ("change", "message"),
    [
        (("from: up", "from: uo"), 'routes: the router has no interface "uo"; available: up, down'),
        (("routes: on}", "routes: all}"), 'expected "on" (route every group), "off" or a list of routes'),
        (
            ("routes: on}", "routes: on, mtu: 9000}"),
            '"mtu" cannot be set on a device that has "nics"; set it on each interface instead',
        ),
        (
            ("239.1.1.0/24", "10.1.1.0/24"),
            (
                "10.1.1.0/24 is not entirely within the multicast range (224.0.0.0/4 for IPv4, ff00::/8 "
                "for IPv6)"
            ),
        ),
        (
            ("nics: {eth0: {on: sw1}, eth1: {on: sw2, querier: off}}", "on: sw1"),
            '"routes" requires a router with several interfaces; define the interfaces under "nics"',
        ),
        (
            ("nics: {eth0: {on: sw1}, eth1: {on: sw2, querier: off}}, routes: on", "querier: on"),
            'missing key "on"',
        ),
    ],
)
def test_invalid_router_is_rejected(planned, change, message):
    with pytest.raises(ScenarioError) as caught:
        planned(change)
    assert message in str(caught.value)


def test_late_router_start_applies_to_all_interfaces(planned):
    plan = planned(("routes: on}", "routes: on, starts: 20s}"))
    assert [(action.at_s, action.text) for action in plan.actions] == [
        (15.0, "link r1 - sw1:p2 up"),
        (15.0, "link r1.eth1 - sw2:p3 up"),
        (20.0, "r1: querier on"),
    ]


def test_router_queriers_can_be_stopped_together_or_individually(planned):
    steps = "timeline: [{at: 5s, stop_querier: r2.up}, {at: 6s, start_querier: r2}]\nexpect:"
    assert [action.text for action in planned(("expect:", steps)).actions] == [
        "r2: querier off",
        "r2: querier on",
        "r2.down: querier on",
    ]
