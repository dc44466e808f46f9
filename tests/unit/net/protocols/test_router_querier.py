"""The queries that a standalone router sends in reaction to messages and commands.

Section numbers refer to RFC 3376. ``switch_traces`` describes the notation of the expected traces.
"""

from ipaddress import IPv4Address, IPv6Address

import pytest

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import MessageSeen, Send
from _mcast.net.protocols.election import Election
from _mcast.net.protocols.host_config import IgnoredQuery
from _mcast.net.protocols.querier import Querier
from _mcast.net.wire.membership import Leave, Query, RecordReport, Report
from support.tables import row
from tests.unit.net.protocols.switch_bench import GROUP, HOST_MAC, OTHER_GROUP, ZERO, querier
from tests.unit.net.protocols.switch_traces import format_trace, frame_of, records

LOWER, HIGHER = IPv4Address("10.77.0.1"), IPv4Address("10.77.0.250")
REPORT, LEAVE = Report(version=2, group=GROUP), Leave(group=GROUP)
PORTS = ("p1", "p2")


def started(**settings) -> Querier:
    router = Querier(querier(**settings), ports=PORTS)
    router.start(0.0)
    return router


def run_until(router: Querier, until_s: float) -> list[str]:
    log = []
    while (at_s := router.next_deadline()) is not None and at_s <= until_s:
        log += [(at_s, effect) for effect in router.tick(at_s)]
    return format_trace(log)


@pytest.mark.parametrize(
    ("version", "messages", "expected"),
    [
        row("RFC 2236 3: a report ends the queries", 2, [LEAVE, REPORT], ["0 query G -> p1"]),
        row("IS_EX ends the queries", 2, [LEAVE, records("IS_EX")], ["0 query G -> p1"]),
        row(
            "6.6.3.1 TO_EX sets the S flag",
            3,
            [LEAVE, records("TO_EX")],
            ["0 query G -> p1", "1 query G S -> p1"],
        ),
        row(
            "6.6.3.2 answered sources get a separate query",
            3,
            [records("BLOCK ab"), records("IS_IN a")],
            ["0 query G a b -> p1", "1 query G b -> p1", "1 query G a S -> p1"],
        ),
        row(
            "6.4.2 TO_IN answers for its sources and queries the group",
            3,
            [records("BLOCK a"), records("TO_IN a")],
            ["0 query G a -> p1", "0 query G -> p1", "1 query G a S -> p1", "1 query G -> p1"],
        ),
        row(
            "every record of a report is processed",
            3,
            [RecordReport(records=records("TO_IN").records + records("TO_IN", group=OTHER_GROUP).records)],
            ["0 query G -> p1", "0 query H -> p1", "1 query G -> p1", "1 query H -> p1"],
        ),
        row("224.0.0.0/24 is never pruned", 3, [records("BLOCK a", group=IPv4Address("224.0.0.251"))], []),
    ],
)
def test_last_member_queries(version, messages, expected):
    router = started(version=version)
    log = [(0, effect) for message in messages for effect in router.receive("p1", frame_of(message), 0.0)]
    assert format_trace(log) + run_until(router, 5) == expected


@pytest.mark.parametrize(
    ("message", "is_handled", "is_answered"),
    [
        row("IGMPv2 report", REPORT, True, True),
        row("IS_EX", records("IS_EX"), True, True),
        row("another group", Report(version=2, group=OTHER_GROUP), True, False),
        row("TO_IN needs a query", records("TO_IN"), False, False),
        row("several records", records("IS_EX", "IS_EX"), False, False),
        row("leave", LEAVE, False, False),
    ],
)
def test_fast_path_handles_only_confirmations(message, is_handled, is_answered):
    router = started()
    router.receive("p1", frame_of(LEAVE), 0.0)
    assert router.receive_confirmation(Dialect.IGMP.parse(frame_of(message)), "p1") is is_handled
    assert router.has_pending_queries is not is_answered


def new() -> Querier:
    return Querier(querier(), ports=PORTS)


def delayed() -> Querier:
    return started(start_delay_s=60)


def stopped() -> Querier:
    router = started()
    router.stop(1.0)
    return router


def defeated() -> Querier:
    router = started()
    router.receive_query(LOWER, 1.0, "p1")
    return router


@pytest.mark.parametrize(
    ("create", "is_active", "is_silent"),
    [
        row("not started", new, False, True),
        row("elected", started, True, False),
        row("about to enter the election", delayed, False, False),
        row("stopped", stopped, False, True),
        row("6.6.2 a lower address has won", defeated, False, True),
    ],
)
def test_only_the_elected_querier_sends_unscheduled_queries(create, is_active, is_silent):
    router = create()
    assert (router.is_active, router.is_silent) == (is_active, is_silent)
    assert bool(router.query_port("p1")) is is_active
    assert bool(router.query_now(2.0)) is is_active
    assert bool(router.query_group(GROUP, "p1", 2.0)) is is_active


@pytest.mark.parametrize("create", [new, stopped])
def test_router_that_is_not_running_ignores_frames(create):
    router = create()
    assert router.receive("p1", frame_of(Query(), LOWER), 2.0) == []
    assert router.querier_address is None


@pytest.mark.parametrize("create", [started, delayed, defeated])
def test_stopped_router_has_no_timer(create):
    router = create()
    router.receive("p1", frame_of(LEAVE), 1.0)
    router.stop(1.5)
    assert router.next_deadline() is None


def test_stopped_querier_of_a_switch_has_no_timer():
    own = Querier(querier(), ports=PORTS, election=Election(interval_s=255, zero_address_wins=False))
    own.start(0.0)
    own.stop(1.0)
    assert own.next_deadline() is None


@pytest.mark.parametrize(
    ("first_come", "expected"),
    [
        row("RFC 2236 7: one query, then the query interval", False, [256, 381]),
        row("Linux br_multicast_start_querier: startup queries", True, [256, 287.25]),
    ],
)
def test_query_times_after_takeover(first_come, expected):
    election = Election(interval_s=255, zero_address_wins=False)
    election.first_come = first_come
    own = Querier(querier(), ports=PORTS, election=election)
    own.start(0.0)
    own.receive_query(LOWER, 1.0, "p1")
    assert [float(line.split()[0]) for line in run_until(own, 400) if "->" in line] == expected


def test_early_tick_does_not_end_the_start_delay():
    router = delayed()
    assert router.tick(59.0) == []
    assert run_until(router, 60) == ["60 +querier self (QUERIER_STARTED)", "60 query -> p1 p2"]


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        row(
            "the new address appears with the next query",
            [],
            [
                "31.25 -querier self (QUERIER_CONFIGURED)",
                "31.25 +querier self (QUERIER_CONFIGURED)",
                "31.25 query -> p1 p2",
            ],
        ),
        row(
            "a standby querier takes over when the other querier times out",
            [LOWER],
            ["21 -querier p1 (QUERIER_SILENT)", "21 +querier self (QUERIER_SILENT)", "21 query -> p1 p2"],
        ),
    ],
)
def test_new_settings_continue_the_schedule(given, expected):
    election = Election(interval_s=20, zero_address_wins=False)
    old = Querier(querier(), ports=PORTS, election=election)
    old.start(0.0)
    for source in given:
        old.receive_query(source, 1.0, "p1")
    successor = Querier(querier(address=HIGHER), ports=PORTS, election=election)
    assert successor.take_over_from(old) == []
    assert run_until(successor, 40) == expected
    assert successor.querier_address == HIGHER


@pytest.mark.parametrize(
    ("source", "is_logged", "is_active"),
    [
        row("RFC 3810 7.6.2: a lower link-local address wins", "fe80::1", True, False),
        row("RFC 3810 5.1.14: a global source is dropped", "2001:db8::1", False, True),
        row("RFC 4541 3: the unspecified address does not win", "::", True, True),
    ],
)
def test_source_of_mld_query(source, is_logged, is_active):
    router = started(dialect=Dialect.MLD, address=IPv6Address("fe80::9"), version=1, zero_address_wins=False)
    effects = router.receive("p1", frame_of(Query(version=1), IPv6Address(source)), 1.0)
    assert any(isinstance(effect, MessageSeen) for effect in effects) is is_logged
    assert router.is_active is is_active


def test_queries_follow_the_list_of_ports():
    router = started()
    router.receive("p1", frame_of(LEAVE), 0.0)
    router.set_ports(("p2", "p3"))
    assert run_until(router, 40) == ["31.25 query -> p2 p3"]
    assert router.general_queries == 2


def test_unreachable_port_receives_no_query():
    router = new()
    router.unreachable_ports = frozenset({"p1"})
    assert [effect.port for effect in router.start(0.0) if isinstance(effect, Send)] == ["p2"]


def test_igmpv2_querier_cannot_query_sources():
    assert started().query_sources(GROUP, "p1", [LOWER], 0.0) == []


def test_igmpv3_query_carries_the_timers_of_the_querier():
    """Sections 4.1.6 and 4.1.7."""
    effects = started(version=3, robustness=3, query_interval_s=60).receive(
        "p1", frame_of(Leave(group=ZERO)), 1.0
    )
    message = Dialect.IGMP.parse(effects[-1].frame).message
    assert (message.group, message.robustness, message.query_interval_s) == (None, 3, 60)


def test_query_is_ignored_if_it_shows_any_sign_of_forgery():
    router = started(ignores=(IgnoredQuery.FROM_ZERO, IgnoredQuery.HOPS))
    router.receive("p1", Dialect.IGMP.frame(Query(), source_mac=HOST_MAC, source=LOWER, hops=2), 1.0)
    assert router.is_active


def test_stopped_querier_of_a_switch_still_knows_the_other_querier():
    own = Querier(querier(), ports=PORTS, election=Election(interval_s=255, zero_address_wins=False))
    own.start(0.0)
    own.receive_query(LOWER, 1.0, "p1")
    own.stop(2.0)
    assert own.querier_address == LOWER


def test_leave_after_an_answer_starts_a_new_series_of_queries():
    router = started(version=3)
    for at_s, message in ((1.0, LEAVE), (1.2, REPORT)):
        router.receive("p1", frame_of(message), at_s)
    sent = [(1.5, effect) for effect in router.receive("p1", frame_of(LEAVE), 1.5)]
    assert format_trace(sent) + run_until(router, 10) == ["1.5 query G -> p1", "2.5 query G -> p1"]
