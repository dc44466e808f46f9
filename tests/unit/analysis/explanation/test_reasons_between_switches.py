"""The roots of what gets lost between two switches: reports and router ports on both sides of a trunk."""

from dataclasses import replace

from _mcast.plan.types.impairment import FrameKind, Impairment
from support.fakes.factory import two_switches
from tests.unit.analysis.explanation.story import (
    AGED_ROUTER,
    ASKS,
    NOBODY,
    R1,
    WITH_ROUTER,
    aged,
    explained,
    host_querier,
    link_steps,
    lossy,
    member,
    mode,
    query,
    reasons,
    router_port,
    with_switch,
)


def long_chain():
    chain = two_switches()
    streams = (replace(chain.streams[0], stop_s=400.0),)
    return replace(chain, speed=1.0, duration_s=400.0, streams=streams)


CHAIN = long_chain()
SPLIT = [mode("sw1"), mode("sw2"), member("p1", switch="sw1"), member("p2", switch="sw2")]
KEPT = (
    "sw1 has never received a report from n2 on port p9 (to sw2)",
    (
        "sw2 has n2 as a member on port p2, but forwards reports only to router ports, and p9 (to "
        "sw1) is not a router port [RFC 4541 section 2.1.1 (1)]"
    ),
)


def test_two_switches_are_partitioned_without_querier():
    assert reasons(CHAIN, SPLIT) == (
        *KEPT,
        "sw2 has never received a query from which to learn a router port",
        NOBODY,
    )


def test_class_b_switches_are_partitioned_until_local_entries_expire():
    flooding = [mode("sw1", unregistered="flood"), mode("sw2", unregistered="flood"), *SPLIT[2:]]
    assert reasons(CHAIN, flooding)[:2] == KEPT
    later = [*flooding, aged("p1", 261.0, switch="sw1")]
    found = explained(CHAIN, later, at_s=300.0, fate=lambda s, r, n: True)
    assert found.stopped_at is None
    assert "floods unregistered groups" in found.hops[2].why


def test_query_from_zero_address_creates_no_router_port():
    records = [*SPLIT, query("0.0.0.0", 12.0, port="p9", switch="sw2")]
    assert reasons(CHAIN, records)[2:] == (
        (
            "all queries on port p9 since 12.0 s have had the source address 0.0.0.0, and sw2 does not "
            "learn router ports from such queries [RFC 4541 section 2.1.1 (2)]"
        ),
    )


def test_zero_address_querier_on_member_side_creates_no_router_port():
    """sw2 asks itself: what lacks is the router port of sw1, which the query of 0.0.0.0 does not make."""
    records = [
        *SPLIT,
        query("0.0.0.0", 12.0, port="", switch="sw2"),
        query("0.0.0.0", 12.0, port="p9", switch="sw1"),
    ]
    assert reasons(CHAIN, records)[2:] == (
        "the querier sw2 is behind sw1:p9, so that port should be a router port, but it is not one",
        (
            "all queries on port p9 since 12.0 s have had the source address 0.0.0.0, and sw1 does not "
            "learn router ports from such queries [RFC 4541 section 2.1.1 (2)]"
        ),
    )


def test_router_port_expires_too_early():
    router2 = replace(WITH_ROUTER.hosts[-1], switch="sw2", port="p5", querier=host_querier(ASKS))
    early = with_switch(
        replace(CHAIN, hosts=(*CHAIN.hosts, router2)), behaviour={"router_port_interval_s": 60.0}
    )
    records = [
        *SPLIT,
        router_port("p9"),
        query("10.77.0.5", 100.0, port="p9", switch="sw1"),
        router_port("p9", 160.0, present=False, cause=AGED_ROUTER),
    ]
    assert reasons(early, records, at_s=200.0) == (
        (
            "router port p9 (to sw2) on sw1 expired at 160.0 s after 60 s without a query; the last "
            f"query arrived at 100.0 s from {R1}"
        ),
        (
            "the querier on r1 sends a query every 125 s, but sw1 expires its router port after 60 s "
            "[profile rfc]"
        ),
    )


def test_router_port_learned_after_last_report():
    records = [
        *SPLIT,
        query("10.77.0.1", 290.0, port="p9", switch="sw2"),
        router_port("p9", 290.0, switch="sw2", cause="query from 10.77.0.1"),
    ]
    assert reasons(CHAIN, records)[1:3] == (
        "port p9 on sw2 did not become a router port until 290.0 s (query from 10.77.0.1)",
        "n2 does not report again until it is queried, and sw1 has never received a query",
    )


def test_trunk_connected_after_last_report():
    later = replace(CHAIN, actions=link_steps(1.0, 30.0))
    off = with_switch(later, "sw2", behaviour={"snooping": False})
    records = [mode("sw1"), mode("sw2", snooping=False), member("p1")]
    assert reasons(off, records) == (
        "sw1 has never received a report from n2 on port p9 (to sw2)",
        'the path from n2 to sw1 was not available until 30.0 s ("link sw1:p9 - sw2:p9 up", line 15)',
        "n2 does not report again until it is queried, and sw1 has never received a query",
        NOBODY,
    )


def test_expired_entry_on_remote_switch_is_root_cause():
    records = [*SPLIT, aged("p2", 262.0, switch="sw2")]
    assert reasons(CHAIN, records)[1].startswith(
        "the membership of port p2 (to n2) on sw2 expired at 262.0 s, 260 s after"
    )


def test_reports_lost_on_the_trunk():
    lossy_trunk = replace(
        CHAIN, impaired=(lossy("sw2", "p9", Impairment(kind=FrameKind.MULTICAST, loss=1.0)),)
    )
    relays = [*SPLIT, router_port("p9", switch="sw2")]
    assert reasons(lossy_trunk, relays) == (
        "sw1 has never received a report from n2 on port p9 (to sw2)",
        "the reports from n2 are lost because the link sw2:p9 - sw1:p9 drops all multicast",
    )
