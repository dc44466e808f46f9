"""The complete reaction of a snooping switch to messages, link changes and new settings.

Section numbers refer to RFC 4541. "Linux" and "Open vSwitch" mark the measured behaviour that
``SnoopingConfig`` documents. ``switch_traces`` describes the rows.
"""

from ipaddress import IPv4Address, IPv6Address

import pytest

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import MessageSeen, Send
from _mcast.net.protocols.host_config import IgnoredQuery
from _mcast.net.protocols.port_groups import RefusedGroups, StaticGroup
from _mcast.net.protocols.snooping import SnoopingSwitch
from _mcast.net.protocols.snooping_config import FloodUntil, GroupLimit, HeaderCheck, RelayTo, SnoopingConfig
from _mcast.net.wire import pim
from _mcast.net.wire.membership import Query, RecordReport, Report
from support.tables import row
from tests.unit.net.protocols.switch_bench import (
    GROUP,
    HOST_MAC,
    OTHER_GROUP,
    PORTS,
    ROUTER,
    ZERO,
    Bench,
    querier,
)
from tests.unit.net.protocols.switch_traces import (
    event,
    format_trace,
    frame_of,
    group_query,
    hello,
    join,
    leave,
    play,
    query,
    receive,
    reconfigure,
    records,
    trace,
    v3,
    wait,
)

COLUMNS = ("settings", "given", "when", "expected")
LOWER, HIGHER = IPv4Address("10.77.0.100"), IPv4Address("10.77.0.250")
LINK_LOCAL, GROUP_V6 = IPv6Address("fe80::1"), IPv6Address("ff05::1:3")
OWN = {"querier": querier()}
WAITS = {"flood_until": FloodUntil.QUERIER}
LINUX = WAITS | {"elected_querier_only": True}
NEEDS_ROUTER = {"flood_until": FloodUntil.ROUTER_PORT}
UPLINK = {"static_router_ports": ("p4",)}
SUPPRESSING = UPLINK | {"report_suppression": True}
OFF = {"snooping": False}
OVERFLOWING = {"most_groups": 1, "above_most_groups": GroupLimit.SNOOPING_OFF}
SHARED, PIM = {"one_list_of_routers": True}, {"learn_router_from_pim": True}
MLD = {"dialect": Dialect.MLD}
REPORT = Report(version=2, group=GROUP)
TO_ALL, FROM_P4 = "-> p1 p2 p3 p4", "-> p1 p2 p3"


def arrives(frame: bytes, port: str = "p4"):
    return event("receive", port, frame)


def with_wrong_checksum(frame: bytes, offset: int) -> bytes:
    return frame[:offset] + bytes([frame[offset] ^ 0xFF]) + frame[offset + 1 :]


DAMAGED_REPORT = with_wrong_checksum(frame_of(REPORT), 14 + 24 + 2)
HELLO = pim.hello_frame(pim.Hello(source=ROUTER, hold_time_s=105), source_mac=HOST_MAC)
HELLO_V6 = pim.hello_frame(pim.Hello(source=LINK_LOCAL, hold_time_s=105), source_mac=HOST_MAC)
MLD_QUERY = frame_of(Query(version=1), LINK_LOCAL)
MLD_QUERY_FROM_ZERO = frame_of(Query(version=1), IPv6Address(0))
MLD_REPORT = frame_of(Report(version=1, group=GROUP_V6), LINK_LOCAL)
GAINS_ROUTER = "0 prunes (ROUTER_PORT_KNOWN)"


@pytest.mark.parametrize(
    ("settings", "frame", "expected"),
    [
        row("IGMP and MLD have separate lists", {}, MLD_QUERY, []),
        row(
            "Open vSwitch: an MLD query counts for IGMP",
            SHARED,
            MLD_QUERY,
            ["0 +router p4 (QUERY)", GAINS_ROUTER],
        ),
        row("a report does not identify a router", SHARED, MLD_REPORT, []),
        row("3: a query from :: does not identify a router", SHARED, MLD_QUERY_FROM_ZERO, []),
        row(
            "the switch learns from the unspecified address",
            SHARED | {"learn_router_from_zero": True},
            MLD_QUERY_FROM_ZERO,
            ["0 +router p4 (QUERY)", GAINS_ROUTER],
        ),
        row(
            "a shared list still takes hellos",
            SHARED | PIM,
            HELLO,
            ["0 +router p4 (PIM_HELLO)", GAINS_ROUTER],
        ),
        row(
            "Linux: a hello counts without its hold time",
            PIM | {"ignores_hold_time": True},
            HELLO,
            ["0 +router p4 (PIM_HELLO)", GAINS_ROUTER],
        ),
        row("an IPv6 hello does not count for IGMP", PIM, HELLO_V6, []),
        row("an MLD report is not a hello", PIM, MLD_REPORT, []),
        row("a switch without snooping learns nothing", PIM | OFF, HELLO, []),
        row("2.1.1 (5): a wrong checksum is dropped", {}, DAMAGED_REPORT, []),
        row("a switch without snooping checks nothing", OFF, DAMAGED_REPORT, [f"0 frame {FROM_P4}"]),
    ],
)
def test_frame_of_another_protocol_or_with_an_error(settings, frame, expected):
    assert trace(NEEDS_ROUTER | settings, [], [arrives(frame)]) == expected


@pytest.mark.parametrize(
    COLUMNS,
    [
        row(
            "Linux floods for the response time of the first query",
            WAITS,
            [],
            [query("p4", max_response_s=3), wait(20)],
            [
                "0 +router p4 (QUERY)",
                "0 +querier p4 (QUERY)",
                f"0 query {FROM_P4}",
                "3 prunes (QUERIER_KNOWN)",
            ],
        ),
        row(
            "RFC 2236 4: an IGMPv1 query has a fixed response time",
            WAITS | {"v1_response_s": 4},
            [query("p4", version=1)],
            [wait(20)],
            ["4 prunes (QUERIER_KNOWN)"],
        ),
        row(
            "RFC 2710 3.4: an MLDv1 query states its response time",
            WAITS | MLD,
            [query("p4", LINK_LOCAL, version=1, max_response_s=3)],
            [wait(20)],
            ["3 prunes (QUERIER_KNOWN)"],
        ),
        row(
            "Linux floods again when it loses the election",
            LINUX | OWN,
            [wait(20)],
            [query("p4", LOWER, max_response_s=3), wait(5)],
            [
                "20 +router p4 (QUERY)",
                "20 -querier self (QUERY)",
                "20 +querier p4 (QUERY)",
                "20 floods (FIRST_QUERY)",
                f"20 query {FROM_P4}",
                "23 prunes (QUERIER_KNOWN)",
            ],
        ),
        row(
            "Linux ignores a querier that loses",
            LINUX | OWN,
            [wait(20)],
            [query("p4", HIGHER)],
            [f"20 query {FROM_P4}"],
        ),
        row(
            "Linux does not flood at a repeated query",
            LINUX,
            [query("p4"), wait(20)],
            [query("p4")],
            [f"20 query {FROM_P4}"],
        ),
        row(
            "Linux ignores a query that its querier rejects",
            LINUX | {"querier": querier(ignores=(IgnoredQuery.HOPS,))},
            [wait(20)],
            [receive("p4", Query(), LOWER, hops=2)],
            [f"20 query {FROM_P4}"],
        ),
        row(
            "other switches keep pruning when they lose the election",
            WAITS | OWN,
            [wait(20)],
            [query("p4", LOWER)],
            [
                "20 +router p4 (QUERY)",
                "20 -querier self (QUERY)",
                "20 +querier p4 (QUERY)",
                f"20 query {FROM_P4}",
            ],
        ),
        row(
            "a switch that ignores group queries still floods general queries",
            {"group_queries": False},
            [query("p4")],
            [group_query("p4"), query("p4")],
            [f"0 query {FROM_P4}"],
        ),
        row(
            "the switch's querier sets the timeout of the other querier",
            {"querier": querier(other_querier_interval_s=50)},
            [query("p4", LOWER)],
            [wait(60)],
            ["50 -querier p4 (QUERIER_SILENT)", "50 +querier self (QUERIER_SILENT)", f"50 query {TO_ALL}"],
        ),
    ],
)
def test_received_query_and_forwarding_mode(settings, given, when, expected):
    assert trace(settings, given, when) == expected


def test_linux_bridge_with_shared_vlan_state_floods_again_when_it_loses_the_election():
    lines = trace(WAITS | OWN | {"vlan_snooping": False}, [wait(20)], [query("p4", LOWER)])
    assert "20 floods (FIRST_QUERY)" in lines


def test_linux_bridge_keeps_the_grace_period_of_a_query_before_the_start():
    switch = SnoopingSwitch(SnoopingConfig(**LINUX), PORTS)
    switch.receive("p4", frame_of(Query()), 0.0)
    assert format_trace((5, effect) for effect in switch.start(5.0)) == ["5 floods (FIRST_QUERY)"]
    assert switch.next_deadline() == 10


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        row("Linux lets 0.0.0.0 win", LINUX | {"zero_is_querier": True}, ZERO),
        row("2.1.1 (4): 0.0.0.0 is not a querier", LINUX, None),
    ],
)
def test_query_from_zero_before_the_start(settings, expected):
    switch = SnoopingSwitch(SnoopingConfig(**settings), PORTS)
    switch.receive("p4", frame_of(Query(), ZERO), 0.0)
    assert switch.querier_address() == expected


@pytest.mark.parametrize(
    ("settings", "is_known"),
    [
        row("Linux keeps the timer of the querier that cannot send", LINUX, False),
        row("other switches follow the other querier", {}, True),
    ],
)
def test_mld_querier_without_link_local_address(settings, is_known):
    silent = querier(dialect=Dialect.MLD, address=IPv6Address(0), version=1)
    bench = play(Bench(**MLD, **settings, querier=silent), [query("p4", LINK_LOCAL, version=1)])
    assert (bench.switch.querier_address() is not None) is is_known


def relayed(settings, given, step) -> list[str]:
    """Return the ports to which a switch sends frames in one step."""
    return [effect.port for effect in step(play(Bench(**settings), given)) if isinstance(effect, Send)]


FLOODED = ["p2", "p3", "p4"]
BOTH_GROUPS = RecordReport(records=records("IS_EX", group=OTHER_GROUP).records + records("IS_EX").records)
EXEMPT_GROUP = [v3("p2", "IS_EX"), join("p2")]
FAST_SUPPRESSING = SUPPRESSING | {"fast_leave": True}
STATIC_MEMBER = [reconfigure(**FAST_SUPPRESSING, static_groups=(StaticGroup(group=GROUP, port="p3"),))]


@pytest.mark.parametrize(
    COLUMNS,
    [
        row("without suppression, every report is forwarded", UPLINK, [join("p2")], join("p1"), ["p4"]),
        row("without suppression, every leave is forwarded", UPLINK, [join("p2")], leave("p1"), ["p4"]),
        row("a second report is suppressed", SUPPRESSING, [join("p2")], join("p1"), []),
        row(
            "a restart resets suppression",
            SUPPRESSING | {"static_groups": (StaticGroup(group=GROUP, port="p3"),)},
            [join("p2"), event("restart")],
            join("p1"),
            ["p4"],
        ),
        row(
            "disabling suppression resets it",
            SUPPRESSING,
            [join("p2"), reconfigure(**UPLINK), reconfigure(**SUPPRESSING)],
            join("p1"),
            ["p4"],
        ),
        row(
            "another setting does not",
            SUPPRESSING,
            [join("p2"), reconfigure(**FAST_SUPPRESSING)],
            join("p1"),
            [],
        ),
        row(
            "every record exempts its group",
            SUPPRESSING,
            [receive("p2", BOTH_GROUPS), join("p2")],
            join("p1"),
            ["p4"],
        ),
        row(
            "a query keeps the exemption",
            SUPPRESSING,
            [
                receive("p2", BOTH_GROUPS),
                query("p4"),
                join("p2"),
                join("p2", OTHER_GROUP),
                join("p3"),
                join("p3", OTHER_GROUP),
            ],
            leave("p2"),
            ["p4"],
        ),
        row(
            "the exemption ends with the last member",
            FAST_SUPPRESSING,
            [*EXEMPT_GROUP, leave("p2"), join("p2")],
            join("p1"),
            [],
        ),
        row(
            "records before suppression was enabled exempt nothing",
            UPLINK,
            [v3("p2", "IS_EX"), reconfigure(**SUPPRESSING), join("p2")],
            join("p1"),
            [],
        ),
        row("the leave of the last member is forwarded", SUPPRESSING, [join("p1")], leave("p1"), ["p4"]),
        row("another member remains", SUPPRESSING, [join("p1"), join("p2")], leave("p1"), []),
        row(
            "Dell N-Series: an answer to the switch's query goes to router ports",
            SUPPRESSING | OWN | {"relay_reports_to": RelayTo.ALL},
            [wait(9)],
            join("p1"),
            ["p4"],
        ),
        row(
            "Dell N-Series: a later join is flooded",
            SUPPRESSING | OWN | {"relay_reports_to": RelayTo.ALL},
            [wait(11), event("port_up", "p2")],
            join("p1"),
            FLOODED,
        ),
        row("a switch that floods data still directs reports", UPLINK | WAITS, [], join("p1"), ["p4"]),
        row(
            "Linux floods reports without a querier",
            UPLINK | WAITS | {"floods_reports": True},
            [],
            join("p1"),
            FLOODED,
        ),
        row(
            "Linux directs reports while it prunes", UPLINK | {"floods_reports": True}, [], join("p1"), ["p4"]
        ),
        row("an ordinary leave triggers no general query", UPLINK | OWN, [], leave("p1"), ["p4"]),
        row(
            "the report that overflows the table is flooded",
            OVERFLOWING,
            [join("p2", OTHER_GROUP)],
            join("p1"),
            FLOODED,
        ),
        row(
            "a new setting excludes a port from floods",
            {},
            [reconfigure(no_unregistered_ports=frozenset({"p2"}), spared_all_floods=True)],
            query("p1"),
            ["p3", "p4"],
        ),
        row(
            "a query ends the exemption of a group without members",
            FAST_SUPPRESSING,
            [*EXEMPT_GROUP, leave("p2"), query("p4"), *STATIC_MEMBER, join("p2")],
            join("p1"),
            [],
        ),
        row(
            "only unregistered groups spare the port",
            {"no_unregistered_ports": frozenset({"p2"})},
            [],
            query("p1"),
            FLOODED,
        ),
    ],
)
def test_egress_ports_of_reports_and_leaves(settings, given, when, expected):
    assert relayed(settings, given, when) == expected


@pytest.mark.parametrize(
    ("settings", "message", "expected"),
    [
        row("to members and router ports", {}, Report(version=1, group=GROUP_V6), ["p2", "p4"]),
        row("3: ff02::1 is always flooded", {}, Query(version=1), FLOODED),
        row("everything is flooded without a querier", WAITS, Report(version=1, group=GROUP_V6), FLOODED),
    ],
)
def test_mld_without_router_alert_is_forwarded_as_data(settings, message, expected):
    settings = settings | MLD | UPLINK | {"mld_needs_alert": True}
    step = receive("p1", message, LINK_LOCAL, router_alert=False)
    assert relayed(settings, [arrives(MLD_REPORT, "p2")], step) == expected


@pytest.mark.parametrize(
    ("settings", "is_logged"),
    [
        row("processed", {}, True),
        row("newer version", {"newest_version": 1}, True),
        row("filtered", {"refused_groups": (RefusedGroups(first=GROUP, last=GROUP, port="p1"),)}, True),
        row("failed header check", {"checks": (HeaderCheck.HOPS,)}, False),
        row("snooping is off", OFF, False),
    ],
)
def test_received_report_is_logged(settings, is_logged):
    effects = Bench(**settings).hear("p1", REPORT, hops=2)
    assert any(isinstance(effect, MessageSeen) for effect in effects) is is_logged


LOSES_ROUTER = "0 prunes (NO_ROUTER_PORT_KNOWN)"
REMEMBERING = LINUX | {"remembers_querier": True}


@pytest.mark.parametrize(
    COLUMNS,
    [
        row(
            "link down removes the state of the port",
            NEEDS_ROUTER,
            [query("p4"), join("p4"), join("p1")],
            [event("port_down", "p4")],
            ["0 -member p4 G (PORT_DOWN)", "0 -router p4 (PORT_DOWN)", LOSES_ROUTER],
        ),
        row(
            "link up restores a static router port",
            NEEDS_ROUTER | UPLINK,
            [event("port_down", "p4")],
            [event("port_up", "p4")],
            ["0 +router p4 (PORT_UP)", GAINS_ROUTER],
        ),
        row(
            "RFC 7761 4.3.1: a hold time of 0 removes the neighbour",
            NEEDS_ROUTER | PIM,
            [hello("p4", 105)],
            [hello("p4", 0)],
            ["0 -router p4 (PIM_GOODBYE)", LOSES_ROUTER],
        ),
        row(
            "restart restores only the configuration",
            UPLINK,
            [query("p3"), join("p1")],
            [event("restart")],
            [
                "0 -member p1 G (SWITCH_RESTARTED)",
                "0 -router p3 (SWITCH_RESTARTED)",
                "0 -router p4 (SWITCH_RESTARTED)",
                "0 -querier p3 (SWITCH_RESTARTED)",
                "0 prunes (CONFIGURED)",
                "0 +router p4 (CONFIGURED)",
            ],
        ),
        row(
            "restart without snooping starts no querier",
            OFF | OWN | UPLINK,
            [],
            [event("restart")],
            ["0 floods (SNOOPING_OFF)"],
        ),
        row(
            "Linux floods again after a restart",
            LINUX | OWN,
            [wait(20), event("restart")],
            [wait(11)],
            ["30 prunes (QUERIER_KNOWN)"],
        ),
        row(
            "Linux stops snooping when its table overflows",
            OVERFLOWING,
            [join("p2", OTHER_GROUP)],
            [join("p1")],
            ["0 -member p2 H (TABLE_OVERFLOWED)", "0 floods (TABLE_OVERFLOWED)", "0 report G -> p2 p3 p4"],
        ),
        row(
            "restart resumes snooping after an overflow",
            OVERFLOWING,
            [join("p2", OTHER_GROUP), join("p1"), event("restart")],
            [join("p1")],
            ["0 +member p1 G (REPORT)"],
        ),
        row(
            "vSphere treats a port above its limit as a router port",
            {"most_groups_per_port": 1, "above_most_groups": GroupLimit.ALL_TO_PORT},
            [join("p1", OTHER_GROUP)],
            [join("p1")],
            ["0 +member p1 G (REPORT)", "0 +router p1 (CROWDED)"],
        ),
    ],
)
def test_link_change_restart_and_overflow(settings, given, when, expected):
    assert trace(settings, given, when) == expected


RENUMBERED = {"querier": querier(address=LOWER)}


@pytest.mark.parametrize(
    ("settings", "given", "new", "expected"),
    [
        row(
            "disabling snooping floods",
            {},
            [join("p1")],
            OFF,
            ["0 -member p1 G (SNOOPING_SWITCHED_OFF)", "0 floods (SNOOPING_OFF)"],
        ),
        row("snooping stays disabled", OFF, [], OFF | UPLINK, []),
        row(
            "a static group is added",
            {},
            [],
            {"static_groups": (StaticGroup(group=GROUP, port="p1"),)},
            ["0 +member p1 G (CONFIGURED)"],
        ),
        row("the new mode applies at once", {}, [], WAITS, ["0 floods (NO_QUERIER_KNOWN)"]),
        row("another setting keeps PIM neighbours", PIM, [hello("p4", 105)], PIM | {"fast_leave": True}, []),
        row(
            "sources are no longer tracked",
            {"source_filtering": True},
            [v3("p1", "ALLOW a")],
            {},
            ["0 +member p1 G (SOURCES_NOT_KEPT)"],
        ),
        row("the querier is disabled", OWN, [], {}, ["0 -querier self (QUERIER_CONFIGURED)"]),
        row(
            "a new address restarts the querier",
            OWN,
            [],
            RENUMBERED,
            [
                "0 -querier self (QUERIER_CONFIGURED)",
                "0 +querier self (QUERIER_CONFIGURED)",
                f"0 query {TO_ALL}",
            ],
        ),
        row("Linux waits for the next query with a new address", LINUX | OWN, [], LINUX | RENUMBERED, []),
        row(
            "Linux starts a new querier at once",
            LINUX,
            [],
            LINUX | OWN,
            ["0 +querier self (QUERIER_CONFIGURED)", f"0 query {TO_ALL}"],
        ),
        row(
            "Linux prunes at once with a remembered querier",
            REMEMBERING,
            [query("p4"), wait(20), reconfigure(**REMEMBERING, **OFF)],
            REMEMBERING,
            [
                "20 floods (NO_QUERIER_KNOWN)",
                "20 +querier p4 (SNOOPING_SWITCHED_ON)",
                "20 prunes (QUERIER_KNOWN)",
            ],
        ),
        row(
            "Linux remembers the querier after an overflow",
            REMEMBERING | OVERFLOWING,
            [query("p4"), wait(20), join("p1"), join("p1", OTHER_GROUP)],
            REMEMBERING,
            [
                "20 floods (NO_QUERIER_KNOWN)",
                "20 +querier p4 (SNOOPING_SWITCHED_ON)",
                "20 prunes (QUERIER_KNOWN)",
            ],
        ),
    ],
)
def test_reconfiguration(settings, given, new, expected):
    assert trace(settings, given, [reconfigure(**new)]) == expected


@pytest.mark.parametrize(
    "step", [event("port_down", "p9"), event("port_up", "p9"), join("p9")], ids=["down", "up", "frame"]
)
def test_event_on_an_unknown_port_is_rejected(step):
    with pytest.raises(KeyError):
        step(Bench())


def test_filters_lists_every_membership():
    switch = play(Bench(), [join("p2"), join("p1")]).switch
    assert [entry for entry, _ in switch.filters()] == [(GROUP, "p1"), (GROUP, "p2")]
