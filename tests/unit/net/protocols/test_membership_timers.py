"""The timers of the membership table, and the cause that it gives for each expiry.

Section numbers refer to RFC 3376. An expiry is attributed to a leave only if a query has lowered the timer,
and no report has followed. ``switch_traces`` describes the notation.
"""

import math

import pytest

from _mcast.net.protocols.causes import CauseKind, TableChangeCause
from _mcast.net.protocols.membership import CachedEntry, MembershipTable, Queries
from _mcast.net.wire.membership import RecordType
from support.tables import row
from tests.unit.net.protocols.switch_bench import GROUP, OTHER_GROUP
from tests.unit.net.protocols.switch_traces import addresses, format_trace

ENTRY = (GROUP, "p1")
CAUSE = TableChangeCause(kind=CauseKind.CONFIGURED)


def record(text: str, until_s: float, entry=ENTRY):
    kind, _, sources = text.partition(" ")
    return lambda table: table.record(entry, RecordType[kind], addresses(sources), until_s, CAUSE)


def refresh(until_s: float):
    return lambda table: table.refresh(CachedEntry(ENTRY), until_s)


def query_group(until_s: float):
    return lambda table: table.shorten(ENTRY, until_s)


def query_sources(sources: str, until_s: float):
    return lambda table: table.shorten_sources(ENTRY, addresses(sources), until_s)


def fast_leave(sources: str = "", *, group: bool = False):
    return lambda table: table.end(ENTRY, Queries(sources=addresses(sources), group=group), CAUSE)


def drop_port(table: MembershipTable):
    return table.drop_port("p1", CAUSE)


def forget_sources(table: MembershipTable):
    return table.forget_sources(CAUSE)


def table_after(steps) -> MembershipTable:
    table = MembershipTable()
    for step in steps:
        step(table)
    return table


def expiries(table: MembershipTable) -> list[str]:
    """Run all timers out. Each deadline must change a filter, so that no stale timer goes unnoticed."""
    log = []
    while (at_s := table.next_deadline()) is not None:
        changes = table.expire(at_s)
        assert changes, f"the timer at {at_s} s has no effect"
        log += [(at_s, change) for change in changes]
    assert table.entries() == ()
    return format_trace(log)


AGED = ["300 -member p1 G (MEMBER_AGED)"]


@pytest.mark.parametrize(
    ("steps", "expected"),
    [
        row("6.6.3.1 a query lowers the timer", [query_group(2)], ["2 -member p1 G (LEAVE_UNANSWERED)"]),
        row("6.6.3.1 a query never raises the timer", [refresh(300), query_group(400)], AGED),
        row("a refresh answers the query", [query_group(2), refresh(300)], AGED),
        row("a record answers the query", [query_group(2), record("IS_EX", 300)], AGED),
        row("a refresh can shorten the timer", [refresh(100)], ["100 -member p1 G (MEMBER_AGED)"]),
        row(
            "6.4.1 a new source of IS_EX gets the membership interval",
            [query_group(2), record("IS_EX a", 300)],
            AGED,
        ),
        row(
            "6.4.2 a new source of TO_EX gets the old group timer",
            [record("TO_EX ab", 300)],
            ["260 +member p1 G exclude a b (SOURCE_AGED)", *AGED],
        ),
        row(
            "6.4.2 a new source of BLOCK gets the group timer",
            [record("BLOCK ab", 999), record("IS_EX ab", 300)],
            ["260 +member p1 G exclude a b (SOURCE_AGED)", *AGED],
        ),
        row(
            "6.4.2 BLOCK leaves a running source timer alone",
            [record("ALLOW a", 300), record("BLOCK a", 999)],
            ["260 +member p1 G include a (MEMBER_AGED)", "300 -member p1 G (SOURCE_AGED)"],
        ),
        row("6.4.1 IS_EX deletes the other sources", [record("ALLOW ab", 100), record("IS_EX", 300)], AGED),
        row("link down stops all timers", [record("ALLOW ab", 100), drop_port], []),
        row("fast leave stops all timers", [record("ALLOW ab", 100), fast_leave("ab", group=True)], []),
        row(
            "fast leave of a source keeps the group",
            [record("ALLOW a", 100), fast_leave("a")],
            ["260 -member p1 G (MEMBER_AGED)"],
        ),
        row(
            "without sources, the last source timer applies",
            [record("ALLOW a", 100), record("ALLOW b", 300), forget_sources],
            AGED,
        ),
        row(
            "without sources, a later group timer applies",
            [refresh(300), record("ALLOW a", 100), forget_sources],
            AGED,
        ),
    ],
)
def test_expiry_of_entry_in_exclude_mode(steps, expected):
    assert expiries(table_after([record("IS_EX", 260), *steps])) == expected


SOURCES_AGED = ["260 -member p1 G (SOURCE_AGED)"]


@pytest.mark.parametrize(
    ("steps", "expected"),
    [
        row(
            "6.6.3.2 a query lowers the timers",
            [query_sources("ab", 2)],
            ["2 -member p1 G (SOURCE_UNANSWERED)"],
        ),
        row("6.6.3.2 a query never raises a timer", [query_sources("ab", 400)], SOURCES_AGED),
        row("a query for another source changes nothing", [query_sources("c", 2)], SOURCES_AGED),
        row("6.2.2 INCLUDE mode has no group timer", [query_group(2)], SOURCES_AGED),
        row("a record answers the query", [query_sources("ab", 2), record("IS_IN ab", 260)], SOURCES_AGED),
        row("fast leave of another source changes nothing", [fast_leave("c")], SOURCES_AGED),
        row(
            "a deleted source does not remember its query",
            [query_sources("a", 2), record("IS_EX", 260), record("TO_EX a", 300)],
            ["260 +member p1 G exclude a (SOURCE_AGED)", *AGED],
        ),
    ],
)
def test_expiry_of_entry_in_include_mode(steps, expected):
    assert expiries(table_after([record("ALLOW ab", 260), *steps])) == expected


def test_late_call_expires_only_due_entries_in_order_of_time():
    steps = [
        record("IS_EX", until_s, (GROUP, port)) for port, until_s in (("p1", 20), ("p2", 10), ("p3", 30))
    ]
    assert [change.port for change in table_after(steps).expire(25)] == ["p2", "p1"]


@pytest.mark.parametrize(
    ("steps", "until_s", "may_shorten", "expected"),
    [
        row("later deadline", [record("IS_EX", 260)], 300, False, (True, 300)),
        row("earlier deadline is allowed", [record("IS_EX", 260)], 100, True, (True, 100)),
        row("earlier deadline is not allowed", [record("IS_EX", 260)], 100, False, (False, 260)),
        row("no entry", [], 300, True, (False, None)),
        row("the report must also delete a source", [record("IS_EX a", 260)], 300, True, (False, 260)),
        row(
            "the sources of another entry do not matter",
            [record("IS_EX", 260), record("ALLOW a", math.inf, (OTHER_GROUP, "p1"))],
            300,
            True,
            (True, 300),
        ),
    ],
)
def test_refresh_restarts_only_the_timer_of_an_any_source_entry(steps, until_s, may_shorten, expected):
    table = table_after(steps)
    is_refreshed = table.refresh(CachedEntry(ENTRY), until_s, may_shorten=may_shorten)
    assert (is_refreshed, table.next_deadline()) == expected


def test_cached_timer_is_replaced_when_the_member_joins_again():
    table, cached = table_after([record("IS_EX", 260)]), CachedEntry(ENTRY)
    assert table.refresh(cached, 270)
    drop_port(table)
    assert not table.refresh(cached, 280)
    record("IS_EX", 290)(table)
    assert table.refresh(cached, 300)
    assert expiries(table) == AGED


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        row("added", [], ["p1", "p2"], [("p1", True), ("p2", True)]),
        row("removed", ["p1", "p2"], [], [("p1", False), ("p2", False)]),
        row("moved", ["p1", "p2"], ["p2", "p3"], [("p1", False), ("p3", True)]),
    ],
)
def test_static_entries_report_only_their_changes(before, after, expected):
    table = MembershipTable()
    table.configure([(GROUP, port) for port in before], CAUSE)
    changes = table.configure([(GROUP, port) for port in after], CAUSE)
    assert [(change.port, change.present) for change in changes] == expected


@pytest.mark.parametrize(
    ("operation", "expected"),
    [
        row("link down", drop_port, [(GROUP, "p1"), (OTHER_GROUP, "p1")]),
        row("forgetting sources", forget_sources, [(GROUP, "p2"), (OTHER_GROUP, "p1")]),
    ],
)
def test_operation_changes_every_entry_that_it_concerns(operation, expected):
    steps = [
        record("IS_EX", 260),
        record("ALLOW a", 260, (GROUP, "p2")),
        record("IS_EX a", 260, (OTHER_GROUP, "p1")),
    ]
    assert [(change.group, change.port) for change in operation(table_after(steps))] == expected


def test_changed_filter_is_not_counted_as_another_group():
    table = table_after(
        [record("ALLOW a", 260), record("ALLOW b", 260), record("IS_EX", 260, (OTHER_GROUP, "p1"))]
    )
    assert (table.group_count, table.group_count_at("p1")) == (2, 2)
    fast_leave("ab")(table)
    assert (table.group_count, table.group_count_at("p1")) == (1, 1)
