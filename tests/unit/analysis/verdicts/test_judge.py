"""What the run itself allows: short runs, this machine's losses and lateness; and that judging is pure."""

import random
from dataclasses import replace
from ipaddress import IPv4Address

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from _mcast.analysis.observations.causes import parse_cause
from _mcast.analysis.observations.model import Arrived, HostDisturbance, Mode, TableUpdate
from _mcast.analysis.verdicts import phrases as words
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.net.protocols.causes import NO_CAUSE
from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.types.by_protocol import ByProtocol
from _mcast.plan.types.impairment import Impairment
from _mcast.plan.types.model import (
    Audience,
    End,
    ExpectDelivery,
    ExpectHeal,
    ExpectLoad,
    ExpectMatrix,
    ExpectStop,
    ExpectTables,
    ImpairedEnd,
)
from support.fakes.factory import (
    GROUP,
    before,
    everything,
    nothing,
    plan,
    run,
    since,
    stream,
    subject,
    traffic,
    where,
)

PLAN = plan(speed=1.0)
ALL = ExpectDelivery(where=where(), subject=subject(PLAN), loss_at_least=0.0, loss_at_most=0.0)
NONE = ExpectDelivery(where=where(), subject=subject(PLAN, 25.0), loss_at_least=1.0, loss_at_most=1.0)
STOP = ExpectStop(where=where(), subject=subject(PLAN), earliest_s=20.0, latest_s=30.0)
HEAL = ExpectHeal(where=where(), subject=subject(PLAN, 20.0), since_s=20.0, by_s=30.0)
ROWS = (("n1", ("n2", "n3", "n4")), ("n2", ()))
MATRIX = ExpectMatrix(where=where(), subject=subject(PLAN), hears=ROWS)
TABLES = ExpectTables(
    where=where(),
    switch="sw1",
    at_s=30.0,
    groups=((GROUP, ("p1",)),),
)


def one(records, expectation, of=PLAN):
    (verdict,) = judge(of, records, [expectation])
    return verdict


# --- short runs -------------------------------------------------------------------------------------------


def test_short_run_is_evaluated_only_up_to_its_end():
    early = replace(ALL, subject=subject(PLAN, 0.0, 10.0))
    records = run(PLAN, traffic(PLAN, until_s=13.0), status="broken", detail="sw1 is gone")
    assert one(records, early).status is Status.PASSED
    verdict = one(records, ALL)
    assert verdict.status is Status.INCONCLUSIVE
    assert (
        verdict.got
        == "the run ended at 12.01 s (broken: sw1 is gone), but the expectation needs data up to 60.0 s"
    )
    assert one(records, TABLES).status is Status.INCONCLUSIVE


def test_killed_run_without_end_record_is_inconclusive():
    records = run(PLAN, traffic(PLAN, until_s=13.0))[:-1]
    verdict = one(records, ALL)
    assert verdict.status is Status.INCONCLUSIVE
    assert verdict.got.endswith("(the records are incomplete), but the expectation needs data up to 60.0 s")
    assert one([], ALL).status is Status.INCONCLUSIVE


# --- this machine -----------------------------------------------------------------------------------------

BACKLOG = HostDisturbance(at_s=10.0, what="backlog", count=12)
LATE = HostDisturbance(at_s=10.0, what="late", late_s=2.5)
MEMBER = TableUpdate(at_s=5.0, switch="sw1", table="member", present=True, port="p1", group=str(GROUP))


def rows(sender, receiver, n):
    return sender == "n1"


@pytest.mark.parametrize(
    ("expectation", "fate", "alone", "with_drops"),
    [
        (ALL, everything, Status.PASSED, Status.PASSED),
        (ALL, since(1), Status.FAILED, Status.INCONCLUSIVE),
        (NONE, before(20), Status.PASSED, Status.INCONCLUSIVE),
        (NONE, everything, Status.FAILED, Status.FAILED),
        (STOP, before(25), Status.PASSED, Status.INCONCLUSIVE),
        (STOP, before(10), Status.FAILED, Status.INCONCLUSIVE),
        (STOP, everything, Status.FAILED, Status.FAILED),
        (STOP, before(50), Status.FAILED, Status.FAILED),
        (STOP, nothing, Status.FAILED, Status.INCONCLUSIVE),
        (HEAL, since(25), Status.PASSED, Status.PASSED),
        (HEAL, since(40), Status.FAILED, Status.INCONCLUSIVE),
        (MATRIX, rows, Status.PASSED, Status.INCONCLUSIVE),
        (MATRIX, nothing, Status.FAILED, Status.INCONCLUSIVE),
        (MATRIX, everything, Status.FAILED, Status.FAILED),
    ],
)
def test_host_drops_can_make_delivery_verdict_inconclusive(expectation, fate, alone, with_drops):
    records = traffic(PLAN, fate)
    assert one(run(PLAN, records), expectation).status is alone
    verdict = one(run(PLAN, [BACKLOG], records), expectation)
    assert verdict.status is with_drops
    words = "this host dropped 12 frames during the run (netdev backlog), so the result is inconclusive"
    assert verdict.machine == (words if with_drops is Status.INCONCLUSIVE else "")


def test_host_drops_can_make_table_and_load_verdicts_inconclusive():
    assert one(run(PLAN, [MEMBER]), TABLES).status is Status.PASSED
    assert one(run(PLAN, [MEMBER, BACKLOG]), TABLES).status is Status.PASSED
    assert one(run(PLAN, [BACKLOG]), TABLES).status is Status.INCONCLUSIVE
    outsider = plan(3, streams=(stream(3, receivers=("n1", "n2"), watchers=("n3",)),), speed=1.0)
    low = ExpectLoad(
        where=where(),
        subject=subject(outsider, audience=Audience.NON_MEMBERS),
        share_at_least=0.0,
        share_at_most=0.1,
    )
    high = replace(low, share_at_least=0.9, share_at_most=1.0)
    quiet = run(outsider, [BACKLOG], traffic(outsider))
    assert [one(quiet, e, outsider).status for e in (low, high)] == [Status.INCONCLUSIVE] * 2
    flood = run(outsider, [BACKLOG], traffic(outsider, flooded=everything))
    assert [one(flood, e, outsider).status for e in (low, high)] == [Status.FAILED, Status.PASSED]


@pytest.mark.parametrize(
    ("drop", "status"),
    [
        (HostDisturbance(at_s=10.0, what="socket", count=3, host="n3"), Status.INCONCLUSIVE),
        (HostDisturbance(at_s=10.0, what="socket", count=3, host="n4"), Status.FAILED),
        (HostDisturbance(at_s=10.0, what="socket", count=3, host="sw1"), Status.INCONCLUSIVE),
        (HostDisturbance(at_s=10.0, what="capture", count=3), Status.FAILED),
    ],
)
def test_socket_overflow_excuses_losses_only_on_affected_path(drop, status):
    records = traffic(PLAN, lambda s, r, n: (r, n) != ("n3", 7))
    assert one(run(PLAN, [drop], records), ALL).status is status


def test_host_drops_after_window_do_not_excuse_failure():
    late_drop = replace(BACKLOG, at_s=40.0)
    early = replace(ALL, subject=subject(PLAN, 0.0, 30.0))
    assert one(run(PLAN, [late_drop], traffic(PLAN, since(1))), early).status is Status.FAILED


@pytest.mark.parametrize(
    ("expectation", "fate", "status"),
    [
        (STOP, before(18), Status.INCONCLUSIVE),
        (STOP, before(17), Status.FAILED),
        (STOP, before(33), Status.INCONCLUSIVE),
        (STOP, before(34), Status.FAILED),
        (STOP, before(25), Status.PASSED),
        (HEAL, since(33), Status.INCONCLUSIVE),
        (HEAL, since(34), Status.FAILED),
        (NONE, before(28), Status.INCONCLUSIVE),
        (NONE, before(29), Status.FAILED),
        (ALL, lambda s, r, n: n != 30, Status.FAILED),
    ],
)
def test_host_delay_can_make_delivery_verdict_inconclusive(expectation, fate, status):
    verdict = one(run(PLAN, [LATE], traffic(PLAN, fate)), expectation)
    assert verdict.status is status
    words = "this host had a scheduling delay of 2.5 s (scenario time), so the result is inconclusive"
    assert verdict.machine == (words if status is Status.INCONCLUSIVE else "")


def test_window_fully_covered_by_host_delay_is_inconclusive():
    heard = [LATE], traffic(PLAN, lambda s, r, n: True)
    narrow = replace(NONE, subject=replace(NONE.subject, from_s=30.0, until_s=34.0))
    wider = replace(NONE, subject=replace(NONE.subject, from_s=30.0, until_s=38.0))
    assert one(run(PLAN, *heard), narrow).status is Status.INCONCLUSIVE
    assert one(run(PLAN, *heard), wider).status is Status.FAILED


@pytest.mark.parametrize(("queue", "status"), [(400, Status.INCONCLUSIVE), (4000, Status.FAILED)])
def test_burst_after_host_delay_may_overflow_rate_limited_link(queue, status):
    narrow = Impairment(rate_bit_s=8000.0, queue_bytes=queue)
    end = ImpairedEnd(end=End(device="sw1", port="p3"), impairments=(narrow,))
    plan = replace(PLAN, impaired=(end,))
    verdict = one(run(plan, [LATE], traffic(plan, lambda s, r, n: n != 30)), ALL, plan)
    assert verdict.status is status


def test_host_delay_can_make_table_verdict_inconclusive():
    member = replace(MEMBER, at_s=31.0)
    assert one(run(PLAN, [LATE, member]), TABLES).status is Status.INCONCLUSIVE
    assert one(run(PLAN, [LATE, replace(member, at_s=33.0)]), TABLES).status is Status.FAILED


# --- evidence ---------------------------------------------------------------------------------------------

LISTENING = Mode(
    at_s=0.0, switch="sw1", snooping=True, unregistered="router-ports", cause=parse_cause("configured")
)


def test_verdict_explains_first_offending_datagram():
    gone = replace(
        MEMBER,
        at_s=26.0,
        port="p3",
        present=False,
        cause=parse_cause("aged out: no report for the membership interval"),
    )
    others = [replace(MEMBER, at_s=0.0, port=port) for port in ("p1", "p2", "p4")]
    records = run(PLAN, [LISTENING, *others, gone], traffic(PLAN, lambda s, r, n: r != "n3" or n < 26))
    verdict = one(records, ALL)
    assert (verdict.first_wrong.receiver, verdict.first_wrong.at_s) == ("n3", 26.0)
    found = verdict.explanation
    assert (found.sender, found.receiver, found.at_s, found.delivered) == ("n1", "n3", 26.0, False)
    assert found.stopped_at.device == "sw1"
    assert verdict.cause == found.summary


def test_unexpected_delivery_is_explained():
    off = Mode(at_s=22.0, switch="sw1", snooping=False, unregistered="flood", cause=parse_cause("configured"))
    verdict = one(run(PLAN, [off], traffic(PLAN)), NONE)
    assert verdict.explanation.delivered
    assert verdict.explanation.stopped_at is None


def test_passed_verdict_has_no_explanation():
    assert one(run(PLAN, traffic(PLAN)), ALL).explanation is None


def test_table_and_mode_change_formatting():
    mode = Mode(
        at_s=22.0,
        switch="sw1",
        snooping=True,
        unregistered="drop",
        cause=parse_cause("querier 10.77.0.9 is known"),
    )
    assert words.change(mode) == (
        "22.0 s sw1: snooping is on, unregistered groups are dropped (querier 10.77.0.9 is known)"
    )
    assert words.change(replace(mode, snooping=False, cause=NO_CAUSE)) == "22.0 s sw1: snooping is off"
    gone = TableUpdate(at_s=23.0, switch="sw1", table="querier", present=False, address="10.77.0.9")
    assert words.change(gone) == "23.0 s sw1: querier 10.77.0.9 is no longer present"
    port = replace(gone, at_s=24.0, table="router-port", port="p2", cause=parse_cause("aged out"))
    assert words.change(port) == "24.0 s sw1: p2 is no longer a router port (aged out)"
    report = parse_cause("report from 10.77.0.3")
    chosen = replace(MEMBER, at_s=28.0, port="p3", filter="exclude 10.77.0.1", cause=report)
    assert words.change(chosen) == (
        f"28.0 s sw1: p3 became a member port for {GROUP} (exclude 10.77.0.1) (report from 10.77.0.3)"
    )


# --- purity -----------------------------------------------------------------------------------------------

EVERY = (ALL, NONE, STOP, HEAL, MATRIX, TABLES)


@pytest.mark.slow
@settings(max_examples=40, deadline=None)
@given(st.integers(0, 2**32), st.floats(0.0, 1.0))
def test_verdicts_are_independent_of_arrival_order_and_grouping(seed, share):
    chance = random.Random(seed)
    lost = {
        (s, r, n) for s in ("n1", "n2") for r in ("n2", "n3") for n in range(60) if chance.random() < share
    }
    records = run(PLAN, traffic(PLAN, lambda s, r, n: (s, r, n) not in lost))
    expected = judge(PLAN, records, EVERY)
    assert judge(PLAN, records, EVERY) == expected
    apart = []
    for record in records[1:-1]:
        if isinstance(record, Arrived):
            apart += [replace(record, hosts=(host,)) for host in record.hosts]
        else:
            apart.append(record)
    chance.shuffle(apart)
    assert judge(PLAN, [records[0], *apart, records[-1]], EVERY) == expected


@pytest.mark.slow
@settings(deadline=None)
@given(st.integers(0, 60), st.integers(0, 60))
def test_stop_is_detected_at_generated_time(at, width):
    records = run(PLAN, traffic(PLAN, before(at)))
    expectation = replace(STOP, earliest_s=float(at), latest_s=float(at + width))
    wanted = Status.PASSED if 0 < at < 60 else Status.FAILED
    assert one(records, expectation).status is wanted


def test_table_addresses_are_compared_by_value():
    querier = replace(TABLES, groups=None, querier=ByProtocol({Dialect.IGMP: IPv4Address("10.77.0.9")}))
    seen = TableUpdate(at_s=5.0, switch="sw1", table="querier", present=True, address="10.77.0.9")
    assert one(run(PLAN, [seen]), querier).status is Status.PASSED


@pytest.mark.slow
@pytest.mark.parametrize(("nodes", "datagrams"), [(200, 20), (8, 30_000)], ids=["wide", "long"])
def test_large_runs_are_evaluated(nodes, datagrams):
    big = plan(nodes, streams=(stream(nodes, period_s=60.0 / datagrams),))
    records = run(big, traffic(big, before(datagrams // 2)))
    expectations = [
        replace(ALL, subject=subject(big, 0.0, 29.0)),
        replace(NONE, subject=subject(big, 31.0, 60.0)),
        replace(STOP, subject=subject(big)),
    ]
    assert [verdict.status for verdict in judge(big, records, expectations)] == [Status.PASSED] * 3
