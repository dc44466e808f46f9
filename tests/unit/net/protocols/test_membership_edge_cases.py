"""Records and settings that the membership table must apply completely, or not at all."""

import pytest

from _mcast.net.protocols.port_groups import StaticGroup
from support.tables import row
from tests.unit.net.protocols.switch_bench import GROUP, OTHER_GROUP, querier
from tests.unit.net.protocols.switch_traces import group_query, join, reconfigure, trace, v1, v3, wait

QUERIER = {"querier": querier(version=3)}
TRACKING = QUERIER | {"source_filtering": True}
STATIC = (StaticGroup(group=GROUP, port="p1"), StaticGroup(group=OTHER_GROUP, port="p2"))


@pytest.mark.parametrize(
    ("settings", "given", "when", "expected"),
    [
        row(
            "TO_IN from a member",
            QUERIER,
            [join("p1")],
            [v3("p1", "TO_IN"), wait(5)],
            ["0 query G -> p1", "1 query G -> p1", "2 -member p1 G (LEAVE_UNANSWERED)"],
        ),
        row("TO_IN from another port", QUERIER, [join("p2")], [v3("p1", "TO_IN"), wait(5)], []),
        row("BLOCK from another port", QUERIER, [join("p2")], [v3("p1", "BLOCK a"), wait(5)], []),
        row("BLOCK beside a version 1 host", QUERIER, [v1("p1")], [v3("p1", "BLOCK a"), wait(5)], []),
        row(
            "BLOCK queries only the source",
            TRACKING,
            [v3("p1", "ALLOW ab")],
            [v3("p1", "BLOCK a"), wait(5)],
            ["0 query G a -> p1", "1 query G a -> p1", "2 +member p1 G include b (SOURCE_UNANSWERED)"],
        ),
        row(
            "all new static groups are added",
            {},
            [],
            [reconfigure(static_groups=STATIC)],
            ["0 +member p1 G (CONFIGURED)", "0 +member p2 H (CONFIGURED)"],
        ),
        row(
            "existing static group is not added again",
            {"static_groups": STATIC[:1]},
            [],
            [reconfigure(static_groups=STATIC)],
            ["0 +member p2 H (CONFIGURED)"],
        ),
        row(
            "expiry after an answered query is not a leave",
            {},
            [join("p1"), group_query("p4"), join("p1")],
            [wait(300)],
            ["260 -member p1 G (MEMBER_AGED)"],
        ),
    ],
)
def test_table_changes_and_specific_queries(settings, given, when, expected):
    lines = trace(settings, given, when)
    assert [line for line in lines if "member" in line or "query G" in line] == expected
