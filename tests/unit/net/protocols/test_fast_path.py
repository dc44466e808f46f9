"""The fast path of a snooping switch for reports that only refresh a membership."""

import math

import pytest

from _mcast.net.protocols.snooping_config import RelayTo
from _mcast.net.wire.membership import Leave, Report
from support.tables import row
from tests.unit.net.protocols.switch_bench import GROUP, Bench, host, querier
from tests.unit.net.protocols.switch_traces import (
    event,
    frame_of,
    join,
    leave,
    play,
    query,
    reconfigure,
    records,
    trace,
    wait,
)

OWN = {"querier": querier()}
UPLINK = {"static_router_ports": ("p4",)}
SUPPRESSING = UPLINK | {"report_suppression": True}
REPORT = Report(version=2, group=GROUP)


def refresh(bench: Bench, message=REPORT):
    return bench.switch.refresh("p1", frame_of(message, host("p1")), bench.now)


@pytest.mark.parametrize(
    ("settings", "given", "message", "expected"),
    [
        row("to router ports", UPLINK, [], REPORT, ("p4",)),
        row("never to the ingress port", {"relay_reports_to": RelayTo.ALL}, [], REPORT, ("p2", "p3", "p4")),
        row("to a router port that is new", {}, [refresh, query("p3")], REPORT, ("p3",)),
        row("suppressed", SUPPRESSING, [], REPORT, ()),
        row("first answer to a query", SUPPRESSING, [query("p4")], REPORT, ("p4",)),
        row("records are never suppressed", SUPPRESSING, [], records("IS_EX"), ("p4",)),
        row(
            "records exempt the group",
            SUPPRESSING,
            [lambda bench: refresh(bench, records("IS_EX"))],
            REPORT,
            ("p4",),
        ),
        row("memberships never expire", UPLINK | {"membership_interval_s": 0}, [], REPORT, ("p4",)),
        row("a leave needs full processing", UPLINK, [], Leave(group=GROUP), None),
        row("the link is down", {"keep_on_link_down": True}, [event("port_down", "p1")], REPORT, None),
        row("the deadline would move earlier", {}, [reconfigure(membership_interval_s=10)], REPORT, None),
    ],
)
def test_fast_path_returns_egress_ports(settings, given, message, expected):
    assert refresh(play(Bench(**settings), [join("p1"), *given]), message) == expected


def test_fast_path_answers_last_member_queries():
    assert trace(OWN, [join("p1"), leave("p1")], [refresh, wait(5)]) == []


def test_fast_path_rejects_classification_from_an_old_configuration():
    bench = play(Bench(), [join("p1")])
    classified = bench.switch.classify("p1", frame_of(REPORT))
    reconfigure(fast_leave=True)(bench)
    assert bench.switch.refresh_classified(classified, 1.0) is None


@pytest.mark.parametrize(
    ("settings", "message", "interval_s"),
    [
        row("membership interval", {}, REPORT, 260),
        row("memberships never expire", {"membership_interval_s": 0}, REPORT, math.inf),
        row("the report also affects suppression", SUPPRESSING, REPORT, None),
        row("the report also reorders the ageing queue", {"ages_in_turn": True}, REPORT, None),
        row("not a report", {}, Leave(group=GROUP), None),
    ],
)
def test_renewal_exists_if_report_only_restarts_a_timer(settings, message, interval_s):
    switch = play(Bench(**settings), [join("p1")]).switch
    classified = switch.classify("p1", frame_of(message))
    switch.refresh_classified(classified, 1.0)
    renewal = switch.renewal(classified)
    assert (renewal and renewal[1]) == interval_s


def test_renewal_follows_the_timer_of_a_new_membership():
    bench = Bench(fast_leave=True)
    classified = bench.switch.classify("p1", frame_of(REPORT))
    for _ in range(2):
        play(bench, [leave("p1"), wait(10), join("p1")])
        bench.switch.refresh_classified(classified, bench.now)
        timer, _ = bench.switch.renewal(classified)
        assert timer.due == bench.now + 260
