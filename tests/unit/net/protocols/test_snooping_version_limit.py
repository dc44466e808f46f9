"""A switch floods the messages of a version that it does not support, and learns nothing from them."""

from ipaddress import IPv6Address

import pytest

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import MessageSeen
from _mcast.net.wire.membership import Leave, Query, RecordType, Report
from tests.unit.net.protocols.switch_bench import GROUP, ROUTER, Bench, querier, sent_to


def test_newer_version_reports_are_flooded_and_not_learned():
    bench = Bench(newest_version=2)
    effects = bench.records("p1", RecordType.TO_EX)
    assert bench.members() == []
    assert sent_to(effects) == ["p2", "p3", "p4"]
    assert [effect.what for effect in effects if isinstance(effect, MessageSeen)] == ["report v3"]
    bench.join("p1")
    assert bench.members() == [(str(GROUP), "p1")]


def test_newer_version_queries_set_no_router_port_or_querier():
    bench = Bench(newest_version=2, querier=querier())
    assert sent_to(bench.query("p4", ROUTER, version=3)) == ["p1", "p2", "p3"]
    assert bench.switch.router_ports() == ()
    assert bench.switch.querier_address() != ROUTER
    bench.query("p4", ROUTER.__class__("10.77.0.1"), version=2)
    assert bench.switch.router_ports() == ("p4",)


def test_igmpv1_switch_ignores_leaves():
    bench = Bench(newest_version=1, fast_leave=True)
    bench.hear("p1", Report(version=1, group=GROUP))
    assert sent_to(bench.hear("p1", Leave(group=GROUP))) == ["p2", "p3", "p4"]
    assert bench.members() == [(str(GROUP), "p1")]


@pytest.mark.parametrize(("version", "learns"), [(1, True), (2, False)])
def test_version_limit_uses_mld_version_numbers(version: int, learns: bool) -> None:
    bench = Bench(dialect=Dialect.MLD, newest_version=1)
    bench.hear("p4", Query(version=version), IPv6Address("fe80::1"))
    assert bool(bench.switch.router_ports()) is learns
