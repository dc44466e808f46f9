"""Rules of single vendors: suppression, limits, checks, PIM, topology changes, silent and slow queriers."""

from dataclasses import replace
from ipaddress import IPv4Address

import pytest

from _mcast.net.protocols.causes import CauseKind, TableChangeCause
from _mcast.net.protocols.effects import MessageSeen, SnoopingTable
from _mcast.net.protocols.router_ports import MAX_NEIGHBOURS
from _mcast.net.protocols.snooping_config import FloodUntil, GroupLimit, HeaderCheck, RelayTo, TopologyChange
from _mcast.net.wire import ethernet, igmp, ipv4, membership
from _mcast.net.wire.membership import RecordType
from tests.unit.net.protocols.switch_bench import (
    GROUP,
    HOST_MAC,
    OTHER_GROUP,
    ROUTER,
    SWITCH,
    SWITCH_MAC,
    ZERO,
    Bench,
    changes,
    host,
    modes,
    querier,
    record,
    said,
    sent,
    sent_to,
)

THIRD_GROUP = IPv4Address("239.192.1.3")
LOWER = IPv4Address("10.77.0.4")


# Where reports and leaves go


def test_linux_bridge_floods_messages_addressed_to_router_groups():
    """Measured on Linux 6.18: reports with records and leaves to all ports, others to router ports."""
    bench = Bench(static_router_ports=("p4",), relay_records_to=RelayTo.ALL)
    assert sent_to(bench.join("p1")) == ["p4"]
    assert sent_to(bench.records("p1", RecordType.IS_EX)) == ["p2", "p3", "p4"]
    assert sent_to(bench.leave("p1")) == ["p2", "p3", "p4"]


# Report suppression (Catalyst)


def suppressing(**settings: object) -> Bench:
    return Bench(report_suppression=True, static_router_ports=("p4",), **settings)


def test_only_first_report_after_query_is_relayed():
    bench = suppressing()
    assert [sent_to(bench.join(port)) for port in ("p1", "p2", "p1")] == [["p4"], [], []]
    bench.query("p4")
    assert [sent_to(bench.join(port)) for port in ("p2", "p1")] == [["p4"], []]
    assert sent_to(bench.join("p1", OTHER_GROUP)) == ["p4"], "each group has its own"


def test_relay_to_all_floods_joins_but_not_query_responses():
    bench = suppressing(relay_reports_to=RelayTo.ALL)
    assert [sent_to(bench.join(port)) for port in ("p1", "p2")] == [["p2", "p3", "p4"], ["p1", "p3", "p4"]]
    bench.query("p4")
    assert [sent_to(bench.join(port)) for port in ("p1", "p2")] == [["p4"], []]
    bench.wait(11)
    assert sent_to(bench.join("p3")) == ["p1", "p2", "p4"], "nobody was asked any more"


def test_local_query_resets_report_suppression():
    bench = suppressing(querier=querier())
    bench.join("p1")
    bench.wait(32)
    assert sent_to(bench.join("p2")) == ["p4"]


def test_group_query_resets_report_suppression_for_its_group():
    bench = suppressing()
    bench.join("p1")
    bench.join("p1", OTHER_GROUP)
    bench.query("p4", group=GROUP, max_response_s=1.0)
    assert sent_to(bench.join("p2")) == ["p4"]
    assert sent_to(bench.join("p2", OTHER_GROUP)) == []


def test_only_the_last_members_leave_is_relayed():
    bench = suppressing(fast_leave=True)
    bench.join("p1")
    bench.join("p2")
    assert sent_to(bench.leave("p1")) == []
    assert sent_to(bench.leave("p2")) == ["p4"]


@pytest.mark.parametrize("fast_leave", [False, True])
@pytest.mark.parametrize(
    ("members", "relayed_to"), [((), ["p4"]), (("p1",), ["p4"]), (("p2",), []), (("p1", "p2"), [])]
)
def test_leave_is_suppressed_only_if_another_port_is_a_member(members, relayed_to, fast_leave):
    bench = suppressing(fast_leave=fast_leave)
    bench.join("p3", OTHER_GROUP)
    for port in members:
        bench.join(port)
    assert sent_to(bench.leave("p1")) == relayed_to


def test_join_after_last_leave_is_relayed():
    bench = suppressing(fast_leave=True)
    bench.join("p1")
    bench.leave("p1")
    assert sent_to(bench.join("p1")) == ["p4"]


def test_igmpv3_records_disable_report_suppression_for_group():
    bench = suppressing()
    bench.records("p3", RecordType.IS_EX)
    assert [sent_to(bench.join(port)) for port in ("p1", "p2")] == [["p4"], ["p4"]]
    assert [sent_to(bench.records(port, RecordType.IS_EX)) for port in ("p1", "p2")] == [["p4"], ["p4"]]
    assert sent_to(bench.leave("p1")) == ["p4"]
    bench.wait(261)
    bench.query("p4")
    assert [sent_to(bench.join(port)) for port in ("p1", "p2")] == [["p4"], []], "they have aged out"


# Header checks


@pytest.mark.parametrize(
    ("check", "wrong"),
    [(HeaderCheck.ROUTER_ALERT, {"router_alert": False}), (HeaderCheck.HOPS, {"hops": 2})],
)
def test_a_frame_that_fails_a_check_is_dropped(check, wrong):
    """RFC 9776 section 4 asks senders for a TTL of 1 and Router Alert."""
    bench = Bench(checks=(check,))
    report, query = membership.Report(version=2, group=GROUP), membership.Query()
    assert bench.hear("p1", report, **wrong) == [] and bench.hear("p4", query, ROUTER, **wrong) == []
    assert bench.members() == [] and bench.switch.router_ports() == ()
    bench.hear("p1", report)
    assert len(bench.members()) == 1
    lenient = Bench()
    lenient.hear("p1", report, **wrong)
    assert len(lenient.members()) == 1


def with_tos(message: membership.Message, tos: int) -> bytes:
    outer = ethernet.decode(igmp.igmp_frame(message, source_mac=HOST_MAC, source=host("p1")))
    packet = ipv4.encode(replace(ipv4.decode(outer.payload), tos=tos))
    return ethernet.encode(replace(outer, payload=packet))


def test_traffic_class_check_applies_only_to_igmpv3_reports():
    """RFC 9776 section 4: 0xC0; older hosts have never heard of it."""
    bench = Bench(checks=(HeaderCheck.TRAFFIC_CLASS,))
    assert bench.switch.receive("p1", with_tos(record(RecordType.IS_EX), 0), 0.0) == []
    bench.switch.receive("p1", with_tos(membership.Report(version=2, group=OTHER_GROUP), 0), 0.0)
    bench.switch.receive("p1", with_tos(record(RecordType.IS_EX), 0xC0), 0.0)
    assert [group for group, _ in bench.switch.members()] == [GROUP, OTHER_GROUP]


def test_report_not_addressed_to_its_group_is_rejected():
    """RFC 2236 section 9; reports with records and leaves go to routers."""
    bench = Bench(checks=(HeaderCheck.DESTINATION,))
    report = membership.Report(version=2, group=GROUP)
    assert bench.hear("p1", report, destination=igmp.ALL_ROUTERS) == []
    assert bench.members() == []
    bench.hear("p1", report)
    bench.switch.receive("p2", with_tos(record(RecordType.IS_EX), 0xC0), 0.0)
    assert len(bench.members()) == 2


# Limits of groups


def test_report_above_group_limit_is_rejected():
    bench = Bench(most_groups=2, static_router_ports=("p4",))
    for group in (GROUP, OTHER_GROUP):
        bench.join("p1", group)
    refused = bench.join("p1", THIRD_GROUP)
    assert changes(refused) == [] and sent_to(refused) == ["p4"], "routers hear of it all the same"
    bench.join("p2", GROUP)
    assert len(bench.members()) == 3, "another port of a group that is known is no new group"
    bench.records("p1", RecordType.ALLOW, "10.0.0.1", group=THIRD_GROUP)
    assert len(bench.members()) == 3
    bench.wait(260)
    bench.join("p1", THIRD_GROUP)
    assert bench.members() == [(str(THIRD_GROUP), "p1")], "there is room again"


def test_per_port_group_limit_affects_only_that_port():
    bench = Bench(most_groups_per_port=1, above_most_groups=GroupLimit.SNOOPING_OFF)
    bench.join("p1")
    bench.join("p1", OTHER_GROUP)
    bench.join("p2", OTHER_GROUP)
    assert bench.members() == [(str(GROUP), "p1"), (str(OTHER_GROUP), "p2")]


def test_port_above_group_limit_is_flooded_until_below_limit():
    """An adapter on a vSphere switch filters 32 addresses."""
    limits = {"most_groups_per_port": 1, "above_most_groups": GroupLimit.ALL_TO_PORT}
    bench = Bench(fast_leave=True, **limits)
    bench.join("p1")
    assert bench.switch.router_ports() == ()
    (more,) = changes(bench.join("p1", OTHER_GROUP), SnoopingTable.ROUTER_PORT)
    assert (more.port, more.present, more.cause.kind) == ("p1", True, CauseKind.CROWDED)
    assert bench.members() == [(str(GROUP), "p1"), (str(OTHER_GROUP), "p1")]
    (fewer,) = changes(bench.leave("p1"), SnoopingTable.ROUTER_PORT)
    assert (fewer.present, fewer.cause.kind) == (False, CauseKind.CROWDED_NO_LONGER)
    bench.join("p1")
    bench.wait(300)
    assert bench.switch.router_ports() == ()


def test_forwarding_of_group_queries_can_be_disabled():
    bench = Bench(group_queries=False)
    bench.join("p1")
    assert sent_to(bench.query("p4", group=GROUP, max_response_s=1.0)) == []
    assert sent_to(bench.query("p4")) == ["p1", "p2", "p3"]
    bench.wait(10)
    assert bench.members() == [(str(GROUP), "p1")]


def test_a_linux_bridge_stops_snooping_when_its_table_is_full():
    """Measured on Linux 6.18: the whole bridge floods from then on."""
    bench = Bench(
        most_groups=1,
        above_most_groups=GroupLimit.SNOOPING_OFF,
        static_router_ports=("p4",),
        querier=querier(),
    )
    bench.join("p1")
    effects = bench.join("p2", OTHER_GROUP)
    assert [(mode.snooping, mode.cause.kind) for mode in modes(effects)] == [
        (False, CauseKind.TABLE_OVERFLOWED)
    ]
    assert [(change.table, change.present) for change in changes(effects)] == [
        (SnoopingTable.MEMBER, False),
        (SnoopingTable.ROUTER_PORT, False),
        (SnoopingTable.QUERIER, False),
    ]
    assert sent_to(effects) == ["p1", "p3", "p4"]
    assert bench.wait(1000) == [] and sent_to(bench.join("p1")) == ["p2", "p3", "p4"]
    assert bench.members() == []


@pytest.mark.parametrize("again", ["restart", "configure"])
def test_snooping_resumes_after_restart_or_reconfiguration(again):
    bench = Bench(most_groups=1, above_most_groups=GroupLimit.SNOOPING_OFF)
    bench.join("p1")
    bench.join("p1", OTHER_GROUP)
    if again == "restart":
        effects = bench.keep(bench.switch.restart(bench.now))
    else:
        config = replace(bench.switch.config, most_groups=4)
        effects = bench.keep(bench.switch.reconfigure(config, bench.now))
    assert [mode.snooping for mode in modes(effects)] == [True]
    bench.join("p1")
    assert bench.members() == [(str(GROUP), "p1")]


def test_records_after_table_overflow_are_ignored():
    bench = Bench(most_groups=1, above_most_groups=GroupLimit.SNOOPING_OFF)
    records = tuple(
        record(RecordType.IS_EX, group=group).records[0] for group in (GROUP, OTHER_GROUP, THIRD_GROUP)
    )
    bench.hear("p1", membership.RecordReport(records=records))
    assert bench.members() == []


# PIM hellos (RFC 7761 section 4.3)


def test_a_pim_hello_makes_a_router_port_for_its_hold_time():
    bench = Bench(learn_router_from_pim=True)
    effects = bench.hello("p2", 105)
    assert sent_to(effects) == [], "the data plane forwards it"
    assert [(change.port, change.cause) for change in changes(effects)] == [
        ("p2", TableChangeCause(kind=CauseKind.PIM_HELLO, address=str(ROUTER)))
    ]
    bench.wait(104)
    assert bench.switch.router_ports() == ("p2",)
    assert [change.cause.kind for change in changes(bench.wait(1))] == [CauseKind.PIM_NEIGHBOUR_AGED]


def test_zero_hold_time_hello_removes_only_its_own_router():
    bench = Bench(learn_router_from_pim=True)
    bench.hello("p2", 105)
    bench.query("p2")
    bench.hello("p2", 0)
    assert bench.switch.router_ports() == ("p2",), "a querier is there as well"
    bench.hello("p3", 105)
    bench.hello("p3", 105, IPv4Address("10.77.255.2"))
    assert changes(bench.hello("p3", 0)) == [], "the other router is still there"
    assert len(changes(bench.hello("p3", 0, IPv4Address("10.77.255.2")))) == 1


def test_infinite_hold_time_never_expires():
    bench = Bench(learn_router_from_pim=True)
    bench.hello("p2", float("inf"))
    bench.wait(1e6)
    assert bench.switch.router_ports() == ("p2",)
    bench.switch.port_down("p2", bench.now)
    bench.switch.port_up("p2", bench.now)
    assert bench.switch.router_ports() == ()


@pytest.mark.parametrize("settings", [{}, {"learn_router_from_pim": True, "snooping": False}])
def test_hellos_are_not_learned_or_relayed_when_disabled(settings):
    bench = Bench(**settings)
    assert bench.hello("p2", 105) == []
    assert bench.switch.router_ports() == ()


def test_forged_hellos_use_bounded_memory():
    bench = Bench(learn_router_from_pim=True)
    for number in range(MAX_NEIGHBOURS):
        bench.hello("p2", 105, IPv4Address(number + 1))
    bench.hello("p3", 105)
    assert bench.switch.router_ports() == ("p2",)


def test_disabling_pim_learning_removes_learned_router_ports():
    bench = Bench(learn_router_from_pim=True)
    bench.hello("p2", 105)
    effects = bench.switch.reconfigure(replace(bench.switch.config, learn_router_from_pim=False), 1.0)
    assert [(change.port, change.present) for change in changes(effects)] == [("p2", False)]


def test_malformed_hello_is_dropped():
    bench = Bench(learn_router_from_pim=True)
    bench.hello("p2", 105)
    frame = bytearray(ethernet.HEADER.pack(b"\x01\x00\x5e\x00\x00\x0d", HOST_MAC, ethernet.ETHERTYPE_IPV4))
    packet = ipv4.Ipv4Packet(
        source=ROUTER, destination=IPv4Address("224.0.0.13"), protocol=103, ttl=1, payload=b"\x20\0\0\0"
    )
    assert bench.switch.receive("p3", bytes(frame) + ipv4.encode(packet), 0.0) == []
    assert bench.switch.router_ports() == ("p2",)


# Topology changes (RFC 4541 section 2.1.1 (4))


def test_topology_change_has_no_effect_unless_configured():
    assert Bench(querier=querier()).switch.topology_change(1.0) == []
    snoops_not = Bench(on_topology_change=TopologyChange.FLOOD, snooping=False)
    assert snoops_not.switch.topology_change(1.0) == []


def test_catalyst_floods_until_two_general_queries_are_received():
    bench = Bench(on_topology_change=TopologyChange.FLOOD)
    bench.query("p4")
    effects = bench.keep(bench.switch.topology_change(bench.now))
    assert [mode.snooping for mode in modes(effects)] == [False]
    bench.join("p1")
    assert bench.members() == [(str(GROUP), "p1")], "it learns all the while"
    assert modes(bench.query("p4", group=GROUP)) == []
    assert modes(bench.query("p4")) == []
    assert [mode.snooping for mode in modes(bench.query("p4"))] == [True]


def test_local_queries_count_towards_ending_topology_change_flood():
    bench = Bench(on_topology_change=TopologyChange.FLOOD, querier=querier())
    bench.wait(200)
    bench.keep(bench.switch.topology_change(bench.now))
    assert modes(bench.wait(206)) == [], "one query so far"
    assert [mode.snooping for mode in modes(bench.wait(1))] == [True]


def test_second_topology_change_resets_query_count():
    bench = Bench(on_topology_change=TopologyChange.FLOOD, topology_change_queries=2)
    bench.keep(bench.switch.topology_change(bench.now))
    bench.query("p4")
    bench.keep(bench.switch.topology_change(bench.now))
    assert modes(bench.query("p4")) == []
    assert len(modes(bench.query("p4"))) == 1


def test_zero_query_count_disables_topology_change_flood():
    bench = Bench(on_topology_change=TopologyChange.FLOOD, topology_change_queries=0)
    assert bench.switch.topology_change(0.0) == []


def test_topology_change_query_from_zero_address_triggers_no_election():
    """RFC 4541 section 2.1.1 (4): from 0.0.0.0, out of every port (Dell)."""
    bench = Bench(on_topology_change=TopologyChange.QUERY, mac=SWITCH_MAC)
    effects = bench.switch.topology_change(1.0)
    assert effects[0] == MessageSeen(
        what="query", port="", source=ZERO, group=None, sent=True, max_response_s=10.0
    )
    assert sent(effects) == [
        (port, membership.Query(version=2, max_response_s=10.0)) for port in ("p1", "p2", "p3", "p4")
    ]
    other = Bench(querier=querier())
    other.query("p1", ZERO)
    assert other.switch.querier_address() == SWITCH and other.switch.router_ports() == ()


def test_global_leave_triggers_immediate_query():
    """Catalyst: ``ip igmp snooping tcn query solicit``."""
    bench = Bench(on_topology_change=TopologyChange.SOLICIT, static_router_ports=("p4",))
    effects = bench.switch.topology_change(1.0)
    assert [mode.snooping for mode in modes(effects)] == [False]
    assert sent(effects) == [("p4", membership.Leave(group=ZERO))]
    asker = Bench(querier=querier(), static_router_ports=("p3",))
    heard = asker.leave("p1", ZERO)
    assert said(heard) == ["query"]
    assert [port for port, message in sent(heard) if isinstance(message, membership.Leave)] == ["p3"]
    yielding = Bench(querier=querier())
    yielding.query("p4", LOWER)
    assert said(yielding.leave("p1", ZERO)) == [], "only the querier asks"


def test_active_querier_sends_query_instead_of_soliciting():
    bench = Bench(on_topology_change=TopologyChange.SOLICIT, querier=querier(), topology_change_queries=1)
    bench.wait(100)
    effects = bench.switch.topology_change(bench.now)
    assert said(effects) == ["query"], "without a router port nobody else is there to hear a leave"
    assert [mode.snooping for mode in modes(effects)] == [False, True]


def test_restart_ends_topology_change_flood():
    bench = Bench(on_topology_change=TopologyChange.FLOOD)
    bench.keep(bench.switch.topology_change(bench.now))
    assert [mode.snooping for mode in modes(bench.switch.restart(1.0))] == [True]


# Queriers that are silent, or slow


def test_a_static_router_port_keeps_a_force10_querier_silent():
    bench = Bench(querier=querier(), querier_yields_to_router_port=True, static_router_ports=("p4",))
    assert said([effect for _, effect in bench.log]) == [] and bench.switch.querier_address() is None
    freed = replace(bench.switch.config, static_router_ports=())
    assert said(bench.keep(bench.switch.reconfigure(freed, bench.now))) == ["query"]
    assert said([effect for _, effect in Bench(querier=querier(), static_router_ports=("p4",)).log])


def test_sg300_querier_waits_60_s_before_first_query():
    bench = Bench(querier=querier(start_delay_s=60.0), flood_until=FloodUntil.QUERIER, grace=False)
    assert said(bench.wait(59)) == [] and bench.switch.querier_address() is None
    assert said(bench.wait(1)) == ["query"]
    assert bench.switch.querier_address() == SWITCH
    assert said(bench.wait(31.25)) == ["query"], "startup queries follow"


@pytest.mark.parametrize(("rival", "wins"), [(LOWER, True), (IPv4Address("10.77.255.1"), False)])
def test_querier_seen_during_start_delay_takes_part_in_election(rival, wins):
    bench = Bench(querier=querier(start_delay_s=60.0))
    bench.wait(30)
    bench.query("p4", rival)
    assert bench.switch.querier_address() == rival
    assert said(bench.wait(31)) == ([] if wins else ["query"])
    assert bench.switch.querier_address() == (rival if wins else SWITCH)
