"""What routers and switches take over from the queries of the elected querier."""

from ipaddress import IPv4Address

import pytest

from _mcast.net.protocols.last_hop_router import LastHopRouter
from _mcast.net.protocols.querier import Querier
from _mcast.net.protocols.snooping_config import TopologyChange
from _mcast.net.wire.membership import Query
from support.tables import row
from tests.unit.net.protocols.switch_bench import Bench, changes, querier, sent
from tests.unit.net.protocols.switch_traces import frame_of, records

LOWER, HIGHER = IPv4Address("10.77.0.100"), IPv4Address("10.77.0.250")
SLOW = Query(version=3, robustness=3, query_interval_s=304)


def standby(query, source=LOWER, **settings):
    router = Querier(querier(**{"version": 3, **settings}), ports=("eth0",))
    router.start(0.0)
    router.receive("eth0", frame_of(query, source), 0.0)
    return router


@pytest.mark.parametrize(
    ("query", "settings", "takeover_s"),
    [
        row("both timers", SLOW, {}, 3 * 304 + 5),
        row("interval only", Query(version=3, query_interval_s=60), {}, 125),
        row("robustness only", Query(version=3, robustness=3), {}, 380),
        row("version 2 query", Query(version=2), {}, 255),
        row("version 2 router", SLOW, {"version": 2}, 255),
        row("explicit timeout", SLOW, {"other_querier_interval_s": 100}, 100),
    ],
)
def test_standby_router_derives_its_timeout_from_the_query(query, settings, takeover_s):
    """RFC 3376 sections 4.1.6, 4.1.7 and 8.5."""
    assert standby(query, **settings).next_deadline() == takeover_s


def test_router_uses_its_own_timers_after_it_takes_over():
    router = standby(SLOW)
    ((_, query),) = sent(router.tick(917.0))
    assert (query.robustness, query.query_interval_s) == (2, 125)
    assert (router.next_deadline(), router.membership_interval_s) == (917 + 125, 260)


def test_losing_querier_does_not_change_the_membership_interval():
    router = standby(SLOW)
    router.receive("eth0", frame_of(Query(version=3, query_interval_s=20), HIGHER), 1.0)
    assert router.membership_interval_s == 3 * 304 + 10


def test_exact_interval_replaces_the_whole_seconds_of_an_accelerated_query():
    router = Querier(querier(version=3).scaled(100), ports=("eth0",))
    router.exact_intervals_s = {LOWER: (0.6, 1.25)}
    router.start(0.0)
    router.receive("eth0", frame_of(Query(version=3, query_interval_s=1.25), LOWER), 0.0)
    assert router.next_deadline() == pytest.approx(2.55)


def test_standby_router_keeps_members_for_the_adopted_interval():
    router = LastHopRouter(querier(version=3), "eth0")
    router.start(0.0)
    router.receive("eth0", frame_of(SLOW, LOWER), 0.0)
    router.receive("eth0", frame_of(records("IS_EX"), HIGHER), 1.0)
    assert changes(router.tick(900.0)) == []


@pytest.mark.parametrize(
    ("received", "age_s", "expected"),
    [
        row("version 3 querier", SLOW, 10, SLOW),
        row("version 2 querier", Query(version=2, max_response_s=5), 10, Query(version=2)),
        row("expired querier", SLOW, 300, Query(version=2)),
    ],
)
def test_query_after_a_topology_change_does_not_downgrade_the_hosts(received, age_s, expected):
    bench = Bench(on_topology_change=TopologyChange.QUERY)
    bench.hear("p4", received, LOWER)
    bench.wait(age_s)
    assert {query for _, query in sent(bench.switch.topology_change(bench.now))} == {expected}
