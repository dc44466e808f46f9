"""The index of a run: deliveries, memberships, and tables."""

from dataclasses import replace

import pytest

from _mcast.analysis.observations.causes import parse_cause
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import (
    Arrived,
    Ended,
    HostDisturbance,
    Membership,
    Mode,
    Sent,
    StepExecuted,
    TableUpdate,
)
from _mcast.plan.types.model import Action, ActionKind
from support.fakes.factory import GROUP, plan, run, stream, traffic

PLAN = plan(speed=1.0)


def history(*records, of=PLAN):
    return History(records, of)


def member(at_s, port, present, cause="", group=str(GROUP)):
    return TableUpdate(
        at_s=at_s,
        switch="sw1",
        table="member",
        present=present,
        port=port,
        group=group,
        cause=parse_cause(cause),
    )


def test_duplicates_are_counted():
    first = Arrived(at_s=1.0, stream=1, sender="n1", sequence=1, hosts=("n2", "n2", "n3"))
    found = history(first, replace(first, hosts=("n2",), flooded=("n4",))).flow(1, "n1")
    assert found.heard["n2"][1] == 3
    assert found.heard["n3"][1] == 1
    assert found.flooded["n4"][1] == 1
    assert {host: sum(row) for host, row in found.heard.items()} == {"n2": 3, "n3": 1}


def test_duplicate_count_saturates_at_255():
    again = Arrived(at_s=1.0, stream=1, sender="n1", sequence=1, hosts=("n2",) * 200)
    assert history(again, again).flow(1, "n1").heard["n2"][1] == 255


def test_unplanned_datagrams_are_ignored():
    found = history(
        Arrived(at_s=1.0, stream=9, sender="n1", sequence=0, hosts=("n2",)),
        Arrived(at_s=1.0, stream=1, sender="#77", sequence=0, hosts=("n2",)),
        Arrived(at_s=1.0, stream=1, sender="n1", sequence=10**9, hosts=("n2",)),
        Sent(at_s=1.0, stream=9, sender="n1", first=0, count=3),
    )
    assert found.flow(1, "n1") == history().flow(1, "n1")


def test_failed_sends_do_not_count_as_sent():
    found = history(
        Sent(at_s=4.0, stream=1, sender="n1", first=0, count=5),
        Sent(at_s=6.0, stream=1, sender="n1", first=5, count=2, error="ENETUNREACH"),
        Sent(at_s=9.0, stream=1, sender="n1", first=7, count=3),
    ).flow(1, "n1")
    assert found.sent == ((0, 5), (7, 10))
    assert found.refused == ((5, 7, "ENETUNREACH"),)


def test_memberships_follow_joins_and_leaves():
    members = history(
        Membership(at_s=0.0, node="n1", stream=1, joined=True),
        Membership(at_s=10.5, node="n1", stream=1, joined=False),
        Membership(at_s=20.5, node="n1", stream=1, joined=True),
    ).members
    assert members.spans(1, "n1") == ((0, 11), (21, 60))
    assert members.intervals(1, "n1") == ((float("-inf"), 10.5), (20.5, float("inf")))
    assert members.changing(1, "n1") == ()
    assert members.spans(1, "n2") == ((0, 60),)
    assert members.spans(1, "nobody") == ()


def test_delayed_leave_is_in_transition_from_its_scheduled_time():
    leave = Action(at_s=10.0, kind=ActionKind.LEAVE, text="n1 leaves", line=9, target="n1", stream=1)
    done = Membership(at_s=12.5, node="n1", stream=1, joined=False)
    members = history(done, of=plan(actions=(leave,), speed=1.0)).members
    assert members.changing(1, "n1") == ((10, 13),)


def test_guard_interval_is_one_millisecond_of_real_time():
    left = Membership(at_s=10.05, node="n1", stream=1, joined=False)
    assert history(left, of=plan(speed=100.0)).members.changing(1, "n1") == ((10, 11),)
    assert history(left, of=plan(speed=10.0)).members.changing(1, "n1") == ()


def test_datagrams_at_a_step_are_contested():
    assert history(StepExecuted(at_s=20.0, text="x"), of=plan(speed=1.0)).contested(1) == ((20, 21),)
    assert history(StepExecuted(at_s=20.0, text="x", late_s=2.0)).contested(1) == ((20, 23),)
    assert history(StepExecuted(at_s=20.5, text="x")).contested(1) == ()


def test_tables_at_given_time():
    switches = history(
        member(0.0, "p3", True),
        member(0.0, "p2", True),
        TableUpdate(at_s=5.0, switch="sw1", table="router-port", present=True, port="p4"),
        TableUpdate(at_s=5.0, switch="sw1", table="querier", present=True, address="10.77.0.9"),
        member(9.0, "p3", False),
        TableUpdate(at_s=9.0, switch="sw1", table="querier", present=False, address="10.77.0.9"),
        Mode(at_s=12.0, switch="sw1", snooping=False, unregistered="flood", cause=parse_cause("configured")),
    ).switches
    assert switches.tables_at("sw1", 4.9).groups == {str(GROUP): ("p2", "p3")}
    assert switches.tables_at("sw1", 5.0).router_ports == ("p4",)
    assert switches.tables_at("sw1", 5.0).querier == "10.77.0.9"
    assert switches.tables_at("sw1", 9.0).groups == {str(GROUP): ("p2",)}
    assert switches.tables_at("sw1", 9.0).querier == ""
    assert switches.tables_at("sw1", 11.9).mode is None
    assert switches.tables_at("sw1", 12.0).mode.snooping is False
    assert switches.tables_at("nowhere", 12.0).groups == {}


def test_source_filters_and_per_protocol_tables():
    switches = history(
        replace(member(1.0, "p3", True), filter="include 10.77.0.1"),
        replace(member(2.0, "p2", True, group="ff15::1"), protocol="mld"),
        TableUpdate(at_s=3.0, switch="sw1", table="router-port", present=True, port="p4", protocol="mld"),
        TableUpdate(at_s=3.0, switch="sw1", table="router-port", present=True, port="p5"),
        TableUpdate(at_s=4.0, switch="sw1", table="querier", present=True, address="fe80::9", protocol="mld"),
        replace(member(6.0, "p3", True), filter="exclude 10.77.0.2"),
        replace(member(8.0, "p3", True)),
        TableUpdate(at_s=9.0, switch="sw1", table="router-port", present=False, port="p4", protocol="mld"),
        Mode(
            at_s=9.0, switch="sw1", snooping=True, unregistered="drop", cause=parse_cause("x"), protocol="mld"
        ),
    ).switches
    assert switches.tables_at("sw1", 5.0).filters == {(str(GROUP), "p3"): "include 10.77.0.1"}
    assert switches.tables_at("sw1", 5.0).groups == {str(GROUP): ("p3",), "ff15::1": ("p2",)}
    assert switches.tables_at("sw1", 6.0).filters == {(str(GROUP), "p3"): "exclude 10.77.0.2"}
    assert switches.tables_at("sw1", 8.0).filters == {}
    assert switches.tables_at("sw1", 5.0).router_ports == ("p5",)
    assert switches.tables_at("sw1", 5.0).querier == ""
    assert switches.tables_at("sw1", 5.0, "mld").router_ports == ("p4",)
    assert switches.tables_at("sw1", 5.0, "mld").querier == "fe80::9"
    assert switches.tables_at("sw1", 9.0, "mld").router_ports == ()
    assert switches.tables_at("sw1", 9.0, "mld").mode.unregistered == "drop"
    assert switches.tables_at("sw1", 9.0).mode is None


def test_killed_run_is_known_until_shortly_before_last_record():
    at = Sent(at_s=30.0, stream=1, sender="n1", first=0, count=31)
    assert History([at], plan(speed=10.0)).known_until_s == pytest.approx(28.0)
    interrupted = Ended(at_s=30.0, status="interrupted")
    assert History([at, interrupted], plan(speed=10.0)).known_until_s == pytest.approx(29.99)
    complete = Ended(at_s=30.0, status="complete")
    assert History([at, complete], plan(speed=10.0)).known_until_s == 60.0
    assert History([], PLAN).known_until_s == 0.0


@pytest.mark.parametrize("backend", ["virtual", "virtual:6.1"])
def test_virtual_time_lab_has_30_second_reporting_delay(backend):
    real_time = plan(speed=1.0)
    started = replace(run(real_time, [])[0], backend=backend)
    drop = HostDisturbance(at_s=50.0, what="backlog", count=3)
    history = History([started, drop, Ended(at_s=50.0, status="interrupted")], real_time)
    assert history.known_until_s == pytest.approx(19.999)
    assert (history.impaired_until(19.0), history.impaired_until(20.0)) == ((), (drop,))


def test_host_drops_cover_the_preceding_reporting_delay():
    drop = HostDisturbance(at_s=31.0, what="backlog", count=3)
    assert History([drop], plan(speed=10.0)).impaired_until(30.0) == (drop,)
    assert History([drop], plan(speed=1.0)).impaired_until(30.0) == ()


@pytest.mark.slow
@pytest.mark.parametrize(("nodes", "datagrams"), [(100, 25), (8, 5_000)], ids=["wide", "long"])
def test_indexing_large_run_takes_few_steps_per_delivery(nodes, datagrams, lines_run):
    big = plan(nodes, streams=(stream(nodes, period_s=60.0 / datagrams),))
    records = run(big, traffic(big))
    found, lines = lines_run(lambda: History(records, big))
    assert lines < 20 * nodes * nodes * datagrams
    assert found.flow(1, "n1").heard["n2"].count(1) == datagrams


def test_late_starting_host_is_member_from_its_start_time():
    """It has joined a little before; what is due between the two counts for nobody."""
    base = plan(speed=1.0)
    hosts = tuple(replace(one, starts_s=20.0) if one.name == "n3" else one for one in base.hosts)
    late = replace(base, hosts=hosts, streams=(stream(4, receivers=("n1", "n2", "n4")),))
    joined = Membership(at_s=17.0, node="n3", stream=1, joined=True)
    members = History(run(late, [joined], traffic(late)), late).members
    assert members.spans(1, "n3") == ((20, 60),)
    assert members.changing(1, "n3") == ((17, 21),)
