"""Queriers with faults of their own: they yield to nobody, ignore others, or lack the Router Alert option."""

from ipaddress import IPv4Address, IPv6Address

import pytest

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import Send
from _mcast.net.protocols.host_config import IgnoredQuery
from _mcast.net.protocols.querier import Querier
from _mcast.net.protocols.snooping_config import HeaderCheck
from _mcast.net.wire import igmp, membership, mld
from tests.unit.net.protocols.switch_bench import HOST_MAC, SWITCH, Bench, changes, querier, said

LOWER, HIGHER = IPv4Address("10.77.0.1"), IPv4Address("10.77.0.250")
ELSEWHERE = IPv4Address("10.66.0.1")
LINK_LOCAL = IPv6Address("fe80::1")


def router(**settings: object) -> Querier:
    return Querier(querier(prefix_length=16, **settings), ports=("eth0",))


def asked_by(source: IPv4Address, **headers: object) -> bytes:
    return igmp.igmp_frame(membership.Query(), source_mac=HOST_MAC, source=source, **headers)


def test_non_yielding_querier_keeps_querying_at_its_interval():
    machine = router(yields=False)
    machine.start(0.0)
    assert changes(machine.receive("eth0", asked_by(LOWER), 1.0)) == []
    assert machine.is_active and machine.querier_address == SWITCH
    asked = []
    while (at := machine.next_deadline()) is not None and at <= 300.0:
        if "query" in said(machine.tick(at)):
            asked.append(at)
    assert asked == [31.25, 156.25, 281.25]


def test_restarted_router_forgets_other_queriers_and_sends_query():
    machine = router()
    machine.start(0.0)
    machine.receive("eth0", asked_by(LOWER), 1.0)
    assert machine.querier_address == LOWER
    machine.stop(2.0)
    assert machine.querier_address is None
    assert said(machine.start(3.0)) == ["query"]


@pytest.mark.parametrize("first_come", [False, True])
def test_non_yielding_switch_remains_querier(first_come: bool):
    """Also where the first querier counts: then the other one's port is no router port either."""
    bench = Bench(querier=querier(yields=False), elected_querier_only=first_come)
    bench.query("p4", LOWER)
    assert bench.switch.querier_address() == SWITCH
    assert bench.switch.router_ports() == (() if first_come else ("p4",))


@pytest.mark.parametrize(
    ("doubt", "ignored", "heeded"),
    [
        (IgnoredQuery.OFF_SUBNET, asked_by(ELSEWHERE), asked_by(LOWER)),
        (IgnoredQuery.WITHOUT_ROUTER_ALERT, asked_by(LOWER, router_alert=False), asked_by(LOWER)),
        (IgnoredQuery.HOPS, asked_by(LOWER, hops=64), asked_by(LOWER)),
    ],
)
def test_querier_does_not_yield_to_ignored_query(doubt: IgnoredQuery, ignored: bytes, heeded: bytes):
    machine, plain = router(ignores=(doubt,)), router()
    for one in (machine, plain):
        one.start(0.0)
        one.receive("eth0", ignored, 1.0)
    assert machine.is_active and not plain.is_active
    machine.receive("eth0", heeded, 2.0)
    assert machine.querier_address == LOWER


def test_a_switch_learns_the_router_port_of_a_query_that_its_querier_ignores():
    ignores = querier(ignores=(IgnoredQuery.OFF_SUBNET,), prefix_length=16)
    bench = Bench(querier=ignores)
    bench.query("p4", ELSEWHERE)
    assert bench.switch.querier_address() == SWITCH and bench.switch.router_ports() == ("p4",)
    bench.query("p3", LOWER)
    assert bench.switch.querier_address() == LOWER


def test_ignoring_off_subnet_queries_requires_address():
    with pytest.raises(ValueError, match="set its address"):
        querier(address=IPv4Address("0.0.0.0"), ignores=(IgnoredQuery.OFF_SUBNET,))


@pytest.mark.parametrize("has_alert", [True, False])
def test_queries_have_router_alert_by_default(has_alert: bool):
    own = {Dialect.IGMP: SWITCH, Dialect.MLD: LINK_LOCAL}
    for dialect, address in own.items():
        machine = Querier(
            querier(dialect=dialect, address=address, version=1, router_alert=has_alert), ports=("eth0",)
        )
        (frame,) = (effect.frame for effect in machine.start(0.0) if isinstance(effect, Send))
        read = igmp.parse_igmp_frame(frame) if dialect is Dialect.IGMP else mld.parse_mld_frame(frame)
        assert read is not None and read.router_alert is has_alert


def test_router_alert_check_drops_queries_without_it():
    bench = Bench(checks=(HeaderCheck.ROUTER_ALERT,))
    assert bench.hear("p4", membership.Query(), LOWER, router_alert=False) == []
    assert bench.switch.router_ports() == ()
