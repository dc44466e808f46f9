"""How reports, leaves and specific queries change the membership table of a switch.

Section numbers refer to RFC 3376. With the defaults of section 8, a membership lasts 260 s, and ends 2 s
after an unanswered leave. ``switch_traces`` describes the rows.
"""

from ipaddress import IPv4Address, IPv6Address

import pytest

from _mcast.net.protocols.learning import MemberLearning
from _mcast.net.protocols.port_groups import RefusedGroups, StaticGroup
from _mcast.net.protocols.snooping_config import GroupLimit, SnoopingConfig, TopologyChange
from _mcast.net.wire.membership import RecordReport
from support.tables import row
from tests.unit.net.protocols.switch_bench import GROUP, OTHER_GROUP, Bench, querier
from tests.unit.net.protocols.switch_traces import (
    event,
    group_query,
    join,
    leave,
    play,
    query,
    receive,
    reconfigure,
    records,
    trace,
    v1,
    v3,
    wait,
)

COLUMNS = ("settings", "given", "when", "expected")
SSM_GROUP, LOCAL_GROUP = IPv4Address("232.1.1.1"), IPv4Address("224.0.0.251")
LOWER, HIGHER = IPv4Address("10.77.0.100"), IPv4Address("10.77.0.250")
TRACKING = {"source_filtering": True}
FAST = {"fast_leave": True}
V2_QUERIER = {"querier": querier()}
V3_QUERIER = {"querier": querier(version=3)}
STRICT_SSM = {"any_source_in_ssm": False}
UNANSWERED_LEAVE = ["0 query G -> p1", "1 query G -> p1", "2 -member p1 G (LEAVE_UNANSWERED)"]
FAST_LEAVE = ["0 -member p1 G (FAST_LEAVE)"]


def member_trace(settings, given, when) -> list[str]:
    """Return the changes of the membership table, and the specific queries that reach p1 alone."""
    lines = trace(settings, given, when)
    return [line for line in lines if "member" in line or ("query G" in line and line.endswith("-> p1"))]


@pytest.mark.parametrize(
    COLUMNS,
    [
        row("6.4.2 leave is queried", V2_QUERIER, [join("p1")], [leave("p1")], UNANSWERED_LEAVE),
        row("leave from a non-member is ignored", V2_QUERIER, [join("p2")], [leave("p1")], []),
        row("empty TO_IN is a leave", V2_QUERIER, [join("p1")], [v3("p1", "TO_IN")], UNANSWERED_LEAVE),
        row("empty TO_IN from a non-member is ignored", V2_QUERIER, [], [v3("p1", "TO_IN")], []),
        row("BLOCK may be a leave", V2_QUERIER, [join("p1")], [v3("p1", "BLOCK a")], UNANSWERED_LEAVE),
        row("BLOCK from a non-member is ignored", V2_QUERIER, [], [v3("p1", "BLOCK a")], []),
        row("empty IS_IN requests nothing", V2_QUERIER, [join("p1")], [v3("p1", "IS_IN")], []),
        row(
            "measured: empty IS_IN is a leave if every record joins",
            V2_QUERIER | {"every_record_joins": True},
            [join("p1")],
            [v3("p1", "IS_IN")],
            UNANSWERED_LEAVE,
        ),
        row(
            "RFC 2236 3: a report ends the queries",
            V2_QUERIER,
            [join("p1")],
            [leave("p1"), join("p1")],
            ["0 query G -> p1"],
        ),
        row(
            "RFC 2236 4: an IGMPv1 querier cannot query the group",
            {"querier": querier(version=1)},
            [join("p1")],
            [leave("p1")],
            [],
        ),
        row(
            "RFC 2236 3: a non-querier ignores a leave",
            V2_QUERIER,
            [join("p1"), query("p4", LOWER)],
            [leave("p1")],
            [],
        ),
        row(
            "8.10 the wait is the count times the interval",
            {"leave_without_querier": True, "last_member_count": 3, "last_member_interval_s": 0.5},
            [join("p1"), wait(10)],
            [leave("p1")],
            ["11.5 -member p1 G (LEAVE_UNANSWERED)"],
        ),
        row(
            "BLOCK does not end the group without a querier",
            TRACKING | {"leave_without_querier": True},
            [v3("p1", "IS_EX")],
            [v3("p1", "BLOCK a")],
            [],
        ),
    ],
)
def test_leave_on_switch_without_fast_leave(settings, given, when, expected):
    assert member_trace(settings, given, [*when, wait(5)]) == expected


@pytest.mark.parametrize(
    ("given", "when", "expected"),
    [
        row(
            "6.4.2 BLOCK queries the source",
            [v3("p1", "ALLOW ab")],
            [v3("p1", "BLOCK a")],
            ["0 query G a -> p1", "1 query G a -> p1", "2 +member p1 G include b (SOURCE_UNANSWERED)"],
        ),
        row(
            "6.6.3.2 an answer sets the S flag",
            [v3("p1", "ALLOW ab")],
            [v3("p1", "BLOCK a"), v3("p1", "IS_IN a")],
            ["0 query G a -> p1", "1 query G a S -> p1"],
        ),
        row(
            "a second BLOCK is not an answer",
            [v3("p1", "ALLOW a")],
            [v3("p1", "BLOCK a"), v3("p1", "BLOCK a")],
            ["0 query G a -> p1", "1 query G a -> p1", "2 -member p1 G (SOURCE_UNANSWERED)"],
        ),
        row(
            "6.6.3.1 IS_EX with sources answers a group query",
            [v3("p1", "IS_EX a")],
            [v3("p1", "TO_IN"), v3("p1", "IS_EX a")],
            ["0 query G -> p1", "1 query G S -> p1"],
        ),
        row(
            "6.5 IS_IN does not answer a group query",
            [v3("p1", "IS_EX")],
            [v3("p1", "TO_IN"), v3("p1", "IS_IN a")],
            ["0 query G -> p1", "1 query G -> p1", "2 +member p1 G include a (LEAVE_UNANSWERED)"],
        ),
        row(
            "6.4.2 TO_IN in INCLUDE mode queries no group",
            [v3("p1", "ALLOW a")],
            [v3("p1", "TO_IN")],
            ["0 query G a -> p1", "1 query G a -> p1", "2 -member p1 G (SOURCE_UNANSWERED)"],
        ),
        row(
            "6.4.2 TO_EX queries the sources that were requested",
            [v3("p1", "ALLOW a")],
            [v3("p1", "TO_EX ab")],
            [
                "0 +member p1 G exclude b (REPORT)",
                "0 query G a -> p1",
                "1 query G a -> p1",
                "2 +member p1 G exclude a b (SOURCE_UNANSWERED)",
            ],
        ),
        row(
            "6.4.2 empty TO_EX deletes the sources",
            [v3("p1", "ALLOW a")],
            [v3("p1", "TO_EX")],
            ["0 +member p1 G (REPORT)"],
        ),
        row(
            "6.6.3.2 a non-querier lowers no source timer",
            [v3("p1", "ALLOW a"), query("p4", LOWER)],
            [v3("p1", "BLOCK a")],
            [],
        ),
        row(
            "6.4.2 TO_IN queries every omitted source",
            [v3("p1", "ALLOW abc")],
            [v3("p1", "TO_IN a")],
            ["0 query G b c -> p1", "1 query G b c -> p1", "2 +member p1 G include a (SOURCE_UNANSWERED)"],
        ),
        row(
            "6.4.1 IS_EX triggers no query",
            [v3("p1", "ALLOW a")],
            [v3("p1", "IS_EX a")],
            ["0 +member p1 G (REPORT)"],
        ),
    ],
)
def test_source_queries_of_switch_that_tracks_sources(given, when, expected):
    assert member_trace(TRACKING | V3_QUERIER, given, [*when, wait(5)]) == expected


@pytest.mark.parametrize(
    COLUMNS,
    [
        row("IGMPv1 host: leave is ignored", FAST, [v1("p1")], [leave("p1")], []),
        row("IGMPv1 host: BLOCK is ignored", V2_QUERIER, [v1("p1")], [v3("p1", "BLOCK a")], []),
        row("IGMPv1 host: TO_IN is ignored", TRACKING | FAST, [v1("p1")], [v3("p1", "TO_IN a")], []),
        row(
            "IGMPv1 host: ALLOW is processed",
            TRACKING,
            [v1("p1"), wait(100)],
            [v3("p1", "ALLOW a"), wait(160)],
            ["260 +member p1 G include a (MEMBER_AGED)"],
        ),
        row("IGMPv1 host on another port", FAST, [v1("p2"), join("p1")], [leave("p1")], FAST_LEAVE),
        row("IGMPv2 host: leave is processed", TRACKING | FAST, [join("p1")], [leave("p1")], FAST_LEAVE),
        row("IGMPv2 host: BLOCK is ignored", TRACKING | FAST, [join("p1")], [v3("p1", "BLOCK a")], []),
        row("IGMPv2 host: TO_EX loses its sources", TRACKING | FAST, [join("p1")], [v3("p1", "TO_EX a")], []),
        row(
            "IGMPv2 host: TO_IN keeps its sources",
            TRACKING | FAST,
            [join("p1")],
            [v3("p1", "TO_IN a")],
            ["0 +member p1 G include a (FAST_LEAVE)"],
        ),
        row(
            "8.13 the host is present for one membership interval",
            FAST,
            [v1("p1"), wait(200), join("p1"), wait(59)],
            [leave("p1"), wait(2), leave("p1")],
            ["261 -member p1 G (FAST_LEAVE)"],
        ),
        row(
            "a rejected report reveals no host",
            FAST | {"most_groups": 1},
            [join("p2", OTHER_GROUP), v1("p1"), leave("p2", OTHER_GROUP), join("p1")],
            [leave("p1")],
            FAST_LEAVE,
        ),
        row(
            "link down forgets the hosts of all groups",
            FAST,
            [
                join("p1", IPv4Address("239.0.0.1")),
                v1("p1"),
                event("port_down", "p1"),
                event("port_up", "p1"),
                join("p1"),
            ],
            [leave("p1")],
            FAST_LEAVE,
        ),
        row(
            "restart forgets an IGMPv1 host",
            FAST,
            [v1("p1"), event("restart"), join("p1")],
            [leave("p1")],
            FAST_LEAVE,
        ),
        row(
            "restart forgets an IGMPv2 host",
            TRACKING,
            [join("p1"), event("restart")],
            [v3("p1", "TO_EX a")],
            ["0 +member p1 G exclude a (REPORT)"],
        ),
        row(
            "the end of the membership forgets an IGMPv2 host",
            TRACKING | FAST,
            [join("p1"), leave("p1")],
            [v3("p1", "TO_EX a")],
            ["0 +member p1 G exclude a (REPORT)"],
        ),
        row(
            "a changed filter does not forget an IGMPv2 host",
            TRACKING | FAST,
            [join("p1"), v3("p1", "TO_IN a")],
            [v3("p1", "BLOCK a")],
            [],
        ),
        row(
            "an unrelated setting does not forget an IGMPv2 host",
            TRACKING,
            [join("p1"), reconfigure(**TRACKING, **FAST)],
            [v3("p1", "BLOCK a")],
            [],
        ),
    ],
)
def test_compatibility_with_older_hosts(settings, given, when, expected):
    """Section 7.3.2."""
    assert member_trace(settings, given, when) == expected


@pytest.mark.parametrize(
    COLUMNS,
    [
        row(
            "every member port must answer within count times the response time",
            {"last_member_count": 3},
            [join("p1"), join("p2"), wait(10)],
            [group_query("p4")],
            ["13 -member p1 G (LEAVE_UNANSWERED)", "13 -member p2 G (LEAVE_UNANSWERED)"],
        ),
        row(
            "every listed source must be requested again",
            TRACKING,
            [v3("p1", "ALLOW abc")],
            [group_query("p4", "ab")],
            ["2 +member p1 G include c (SOURCE_UNANSWERED)"],
        ),
        row("the S flag suppresses the update", {}, [join("p1")], [group_query("p4", suppress=True)], []),
        row(
            "the querier keeps its own timers",
            V2_QUERIER,
            [join("p1")],
            [group_query("p4", source=HIGHER)],
            [],
        ),
        row(
            "a querier that has lost the election follows the winner",
            V2_QUERIER,
            [join("p1"), query("p4", LOWER)],
            [group_query("p4", source=LOWER)],
            ["2 -member p1 G (LEAVE_UNANSWERED)"],
        ),
        row(
            "the switch ignores such queries", {"group_queries": False}, [join("p1")], [group_query("p4")], []
        ),
    ],
)
def test_specific_query_from_another_querier_lowers_timers(settings, given, when, expected):
    """Section 6.6.1, and RFC 2236 section 3."""
    assert member_trace(settings, given, [*when, wait(5)]) == expected


@pytest.mark.parametrize(
    COLUMNS,
    [
        row(
            "RFC 4541 2.1.2: 224.0.0.0/24 has no entries", {}, [], [v3("p1", "IS_EX", group=LOCAL_GROUP)], []
        ),
        row(
            "RFC 4604 3.1: IS_EX is ignored for SSM", STRICT_SSM, [], [v3("p1", "IS_EX", group=SSM_GROUP)], []
        ),
        row("RFC 4604 3.5: an IGMPv2 report is ignored for SSM", STRICT_SSM, [], [join("p1", SSM_GROUP)], []),
        row(
            "RFC 4604 3.7: an IGMPv2 leave is ignored for SSM",
            STRICT_SSM | FAST,
            [v3("p1", "ALLOW a", group=SSM_GROUP)],
            [leave("p1", SSM_GROUP)],
            [],
        ),
        row("other groups accept any source", STRICT_SSM, [], [join("p1")], ["0 +member p1 G (REPORT)"]),
        row(
            "a filter rejects one record of a report",
            {"refused_groups": (RefusedGroups(first=GROUP, last=GROUP, port="p1"),)},
            [],
            [
                receive(
                    "p1",
                    RecordReport(
                        records=records("IS_EX").records + records("IS_EX", group=OTHER_GROUP).records
                    ),
                )
            ],
            ["0 +member p1 H (REPORT)"],
        ),
        row(
            "measured: only joins on router ports are ignored",
            {"no_members_on_router_ports": True},
            [query("p4")],
            [join("p4"), join("p1")],
            ["0 +member p1 G (REPORT)"],
        ),
        row(
            "a flush restores the static groups",
            {
                "on_topology_change": TopologyChange.FLUSH,
                "static_groups": (StaticGroup(group=GROUP, port="p1"),),
            },
            [],
            [event("topology_change")],
            ["0 -member p1 G (TOPOLOGY_FLUSH)", "0 +member p1 G (CONFIGURED)"],
        ),
        row(
            "an unrelated setting keeps the sources",
            TRACKING,
            [v3("p1", "ALLOW a")],
            [reconfigure(**TRACKING, **FAST)],
            [],
        ),
        row(
            "RFC 4541 2.1.2: an IGMPv2 report for 224.0.0.0/24 is ignored",
            {},
            [],
            [join("p1", LOCAL_GROUP)],
            [],
        ),
        row(
            "every static group is installed",
            {},
            [],
            [
                reconfigure(
                    static_groups=(StaticGroup(group=GROUP, port="p1"), StaticGroup(group=GROUP, port="p2"))
                )
            ],
            ["0 +member p1 G (CONFIGURED)", "0 +member p2 G (CONFIGURED)"],
        ),
    ],
)
def test_ignored_and_retained_memberships(settings, given, when, expected):
    assert member_trace(settings, given, when) == expected


ONE_GROUP, ONE_PER_PORT = {"most_groups": 1}, {"most_groups_per_port": 1}
ALL_TO_PORT = {"above_most_groups": GroupLimit.ALL_TO_PORT}
STOPS_SNOOPING = ONE_GROUP | {"above_most_groups": GroupLimit.SNOOPING_OFF}
"""The switch clears its table as soon as a report needs a second group."""


@pytest.mark.parametrize(
    ("settings", "step", "members"),
    [
        row("a second group exceeds the limit", ONE_GROUP, join("p2"), 1),
        row("a second port of a group does not", ONE_GROUP, join("p2", OTHER_GROUP), 2),
        row("there is room for a second group", {"most_groups": 2}, join("p1"), 2),
        row("a port exceeds its limit", ONE_PER_PORT, join("p1"), 1),
        row("another port has its own limit", ONE_PER_PORT, join("p2"), 2),
        row("a port above its limit receives all groups", ONE_PER_PORT | ALL_TO_PORT, join("p1"), 2),
        row("the limit of the switch still applies", ONE_GROUP | ALL_TO_PORT, join("p1"), 1),
        row("ALLOW needs an entry", TRACKING | STOPS_SNOOPING, v3("p1", "ALLOW a"), 0),
        row("IS_EX with sources needs an entry", TRACKING | STOPS_SNOOPING, v3("p1", "IS_EX a"), 0),
        row("BLOCK needs no entry", TRACKING | STOPS_SNOOPING, v3("p1", "BLOCK a"), 1),
        row("empty TO_IN needs no entry", TRACKING | STOPS_SNOOPING, v3("p1", "TO_IN"), 1),
        row("an entry can gain a source", TRACKING | ONE_PER_PORT, v3("p1", "ALLOW a", group=OTHER_GROUP), 1),
        row("an overflow ends the report", STOPS_SNOOPING, v3("p1", "IS_EX", "IS_EX"), 0),
    ],
)
def test_group_limit_with_one_existing_member(settings, step, members):
    bench = play(Bench(**settings), [join("p1", OTHER_GROUP), step])
    assert len(bench.members()) == members


@pytest.mark.parametrize(
    ("settings", "routers"),
    [
        row("vSphere floods the port", ONE_PER_PORT | ALL_TO_PORT, ("p2",)),
        row("the port is at its limit", {"most_groups_per_port": 2} | ALL_TO_PORT, ()),
        row("there is no limit", ALL_TO_PORT, ()),
        row("a switch that rejects reports does not flood", ONE_PER_PORT, ()),
    ],
)
def test_lowered_limit_decides_whether_port_receives_all_groups(settings, routers):
    bench = play(Bench(), [join("p2"), join("p2", OTHER_GROUP), reconfigure(**settings)])
    assert bench.switch.router_ports() == routers


@pytest.mark.parametrize(
    ("settings", "group", "version", "expected"),
    [
        row("IGMPv2", {}, GROUP, 2, True),
        row("IGMPv3", TRACKING, GROUP, None, True),
        row("IGMPv1 disables leaves", {}, GROUP, 1, False),
        row("IGMPv2 disables source filters", TRACKING, GROUP, 2, False),
        row("older hosts are not tracked", TRACKING | {"ignore_older_hosts": True}, GROUP, 1, True),
        row("the group is always flooded", {}, LOCAL_GROUP, 2, False),
        row("the port may become a router port", {"no_members_on_router_ports": True}, GROUP, 2, False),
        row("the join is ignored", STRICT_SSM, SSM_GROUP, 2, False),
        row(
            "the switch floods link-local groups",
            {"floods_link_groups": True},
            IPv6Address("ff02::fb"),
            None,
            False,
        ),
    ],
)
def test_report_only_joins_if_it_has_no_other_effect(settings, group, version, expected):
    assert MemberLearning(SnoopingConfig(**settings)).only_joins(group, version) is expected
