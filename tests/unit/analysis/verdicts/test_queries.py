"""How many queries came to hosts, and whom a router took for the querier."""

from dataclasses import replace
from ipaddress import IPv4Address

import pytest

from _mcast.analysis.observations.causes import parse_cause
from _mcast.analysis.observations.model import HostDisturbance, Queried, TableUpdate
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.types.by_protocol import ByProtocol
from _mcast.plan.types.model import UNBOUNDED, ExpectQueries, ExpectTables
from support.fakes.factory import GROUP, plan, run, traffic, where

R1, R2 = "10.77.0.5", "10.77.0.9"


def queries(least, most=UNBOUNDED, **changes):
    base = ExpectQueries(
        where=where(),
        hosts=("n1",),
        from_s=0.0,
        until_s=60.0,
        count=(least, most),
        dialect=Dialect.IGMP,
    )
    return replace(base, **changes)


def asked(at_s, source=R1, version=2, host="n1", **more):
    return Queried(at_s=at_s, host=host, source=source, version=version, **more)


ASKED = [
    asked(10.0),
    asked(20.0, source=R2, version=3),
    asked(25.0, group=str(GROUP)),
    asked(30.0, protocol="mld", source="fe80::1", version=1),
    asked(41.0),
]


def one(expectation, *records, speed=1.0):
    base = plan(speed=speed)
    the_plan = replace(base, expectations=(replace(expectation, hosts=("n1", "n2")),))
    (verdict,) = judge(the_plan, run(the_plan, ASKED, *records, traffic(the_plan)), [expectation])
    return verdict


@pytest.mark.parametrize(
    ("expectation", "status"),
    [
        (queries(3, 3), Status.PASSED),
        (queries(4), Status.FAILED),
        (queries(0, 2), Status.FAILED),
        (queries(2, 2, version=2), Status.PASSED),
        (queries(1, 1, addresses=(IPv4Address(R2),), source="r2"), Status.PASSED),
        (queries(1, 1, group=GROUP), Status.PASSED),
        (queries(1, 1, dialect=Dialect.MLD), Status.PASSED),
        (queries(1, 1, from_s=15.0, until_s=41.0), Status.PASSED),
        (queries(0, 0, hosts=("n2",)), Status.PASSED),
        (queries(1, hosts=("n1", "n2")), Status.FAILED),
    ],
)
def test_only_matching_queries_are_counted(expectation, status):
    assert one(expectation).status is status


def test_failure_lists_non_matching_queries():
    verdict = one(queries(2, version=3, addresses=(IPv4Address(R2),), source="r2"))
    assert verdict.expected == "at least 2 IGMPv3 general queries from r2 at n1 from 0.0 s to 60.0 s"
    assert verdict.got == f"n1 received 1 matching query, plus 2 IGMPv2 queries from {R1}"
    assert one(queries(1, hosts=("n2",), group=GROUP)).got == "n2 received no matching queries"


def test_failure_explains_why_no_query_arrived():
    verdict = one(queries(1, hosts=("n2",)))
    assert verdict.got == "n2 received no matching queries"
    assert verdict.cause == "No switch, router or host in the network runs an IGMP querier."
    assert "an MLD querier" in one(queries(1, hosts=("n2",), dialect=Dialect.MLD)).cause
    assert one(queries(1, hosts=("n2",), dialect=Dialect.MLD)).got == "n2 received no matching queries"


def test_query_at_window_end_is_inconclusive():
    late = queries(2, 2, version=2, until_s=41.0)
    assert one(late).status is Status.INCONCLUSIVE
    assert one(replace(late, until_s=40.9)).status is Status.FAILED


def test_host_without_query_records_is_inconclusive():
    verdict = one(queries(1, hosts=("n3",)))
    assert verdict.status is Status.INCONCLUSIVE
    assert verdict.got == "this run did not record queries at n3"


def test_host_drops_make_missing_query_inconclusive():
    lost = [HostDisturbance(at_s=5.0, what="socket", count=1, host="n1")]
    assert one(queries(4), lost).status is Status.INCONCLUSIVE
    assert one(queries(0, 3), lost).status is Status.INCONCLUSIVE
    assert one(queries(0, 2), lost).status is Status.FAILED


def test_querier_elected_by_router_is_evaluated():
    line = TableUpdate(
        at_s=10.0,
        switch="r1",
        table="querier",
        present=True,
        address=R1,
        cause=parse_cause(f"query from {R1}"),
    )
    the_plan = plan(router=True)
    expectation = ExpectTables(
        where=where(), switch="r1", at_s=20.0, groups=None, querier=ByProtocol({Dialect.IGMP: None})
    )
    (verdict,) = judge(the_plan, run(the_plan, [line], traffic(the_plan)), [expectation])
    assert verdict.status is Status.FAILED
    assert verdict.got == f"r1 at 20.0 s: querier: {R1}"
    assert verdict.cause.startswith(f"10.0 s r1: querier {R1} was learned")
