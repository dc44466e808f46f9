"""A host's membership part: versions, timers, suppression, and the faults that it can be given."""

import random
from ipaddress import IPv4Address, ip_address

import pytest

from _mcast.net.protocols.effects import ANY_SOURCE, FilterMode, MessageSeen, SourceFilter
from _mcast.net.protocols.host import MembershipHost
from _mcast.net.protocols.host_config import HostConfig, IgnoredQuery
from _mcast.net.wire import igmp
from _mcast.net.wire.membership import GroupRecord, Leave, Query, RecordReport, RecordType, Report
from tests.unit.net.protocols.host_bench import (
    GROUP,
    OTHER,
    OTHER_GROUP,
    OTHER_MAC,
    OWN,
    OWN_MAC,
    HostBench,
    record,
)

A, B, C = (IPv4Address(f"10.0.0.{number}") for number in (1, 2, 3))


def only(mode, *sources):
    return SourceFilter(mode=mode, sources=sources)


# --- version 2 ------------------------------------------------------------------------------------------


def test_igmpv2_join_sends_immediate_and_repeated_report():
    bench = HostBench(version=2)
    assert bench.join() == [Report(version=2, group=GROUP)]
    assert bench.wait(100) == [Report(version=2, group=GROUP)]
    assert 0 <= bench.times()[1] <= 10
    assert [frame.destination for _, frame in bench.said] == [GROUP, GROUP]


def test_robustness_sets_number_of_unsolicited_reports():
    bench = HostBench(version=2, robustness=4)
    bench.join()
    assert len(bench.wait(100)) == 3


@pytest.mark.parametrize("version", [1, 2])
def test_a_general_query_is_answered_once_within_the_response_time(version):
    bench = HostBench(version=version, robustness=1)
    bench.join()
    bench.wait(1)
    bench.query(version=version, max_response_s=10.0)
    assert bench.wait(10) == [Report(version=version, group=GROUP)]
    assert bench.wait(1000) == []


def test_each_group_has_separate_response_delay():
    bench = HostBench(version=2, robustness=1)
    groups = [IPv4Address(f"239.192.1.{number}") for number in range(1, 21)]
    for group in groups:
        bench.join(group)
    bench.said.clear()
    bench.query()
    bench.wait(10)
    assert sorted(frame.message.group for _, frame in bench.said) == groups
    assert len(set(bench.times())) == 20
    assert max(bench.times()) > 5


def test_report_from_other_member_suppresses_own_report():
    bench = HostBench(version=2)
    bench.join()
    bench.query()
    bench.other_reports()
    assert bench.wait(100) == []
    bench.query()
    bench.other_reports(OTHER_GROUP)
    assert len(bench.wait(100)) == 1


def test_group_specific_query_affects_only_its_group():
    bench = HostBench(version=2, robustness=1)
    bench.join()
    bench.join(OTHER_GROUP)
    bench.query(OTHER_GROUP, max_response_s=1.0)
    assert bench.wait(1) == [Report(version=2, group=OTHER_GROUP)]
    bench.query(IPv4Address("239.192.9.9"))
    assert bench.wait(100) == []


def test_a_running_timer_is_only_ever_shortened():
    bench = HostBench(version=2, robustness=1)
    bench.join()
    bench.query(max_response_s=25.0)
    first_s = bench.host.next_deadline()
    bench.query(max_response_s=25.0)
    assert bench.host.next_deadline() == first_s
    bench.query(GROUP, max_response_s=0.1)
    assert bench.host.next_deadline() <= 0.1


def test_only_last_reporter_sends_leave():
    bench = HostBench(version=2, robustness=1)
    bench.join()
    bench.other_reports()
    assert bench.leave() == []
    bench.join()
    assert bench.leave() == [Leave(group=GROUP)]
    assert bench.said[-1][1].destination == igmp.ALL_ROUTERS
    assert bench.leave() == []
    bench.query()
    assert bench.wait(100) == []


def test_igmpv1_has_no_leave_or_group_specific_query():
    bench = HostBench(version=1, robustness=1)
    bench.join()
    bench.query(OTHER_GROUP, version=2, max_response_s=1.0)
    assert bench.wait(10) == [], "it does not hear what is sent to a group that it has not joined"
    bench.join(OTHER_GROUP)
    bench.wait(10)
    bench.query(OTHER_GROUP, version=2, max_response_s=1.0)
    assert len(bench.wait(10)) == 2, "it does not look at the group"
    assert bench.leave() == []


def test_linux_igmpv1_host_reports_only_queried_group():
    bench = HostBench(version=1, robustness=1, linux=True)
    bench.join()
    bench.join(OTHER_GROUP)
    bench.wait(10)
    bench.query(OTHER_GROUP, version=2, max_response_s=1.0)
    assert bench.wait(10) == [Report(version=1, group=OTHER_GROUP)]


def test_linux_omits_source_specific_groups_when_carrier_returns():
    bench = HostBench(linux=True)
    bench.join(sources=SourceFilter(mode=FilterMode.INCLUDE, sources=(OTHER,)))
    bench.join(OTHER_GROUP)
    bench.wait(10)
    said = bench.keep(bench.host.rejoin(bench.now, carrier=True)) + bench.wait(10)
    assert {record.group for report in said for record in report.records} == {OTHER_GROUP}
    bench.query(version=3)
    assert GROUP in {record.group for report in bench.wait(20) for record in report.records}


# --- version 3 ------------------------------------------------------------------------------------------


def test_igmpv3_reports_join_twice():
    bench = HostBench()
    assert [record(one) for one in bench.join()] == [(RecordType.TO_EX, ())]
    assert [record(one) for one in bench.wait(1)] == [(RecordType.TO_EX, ())]
    assert bench.wait(100) == []
    assert {frame.destination for _, frame in bench.said} == {igmp.ALL_V3_ROUTERS}


def test_igmpv3_reports_leave_twice():
    bench = HostBench()
    bench.join()
    bench.wait(1)
    reports = bench.leave() + bench.wait(100)
    assert [record(one) for one in reports] == [(RecordType.TO_IN, ())] * 2


def test_leave_replaces_pending_join_reports():
    bench = HostBench()
    bench.join()
    reports = bench.leave() + bench.wait(100)
    assert [record(one) for one in reports] == [(RecordType.TO_IN, ())] * 2


def test_source_list_changes_are_reported():
    bench = HostBench(robustness=1)
    reports = bench.join(sources=only(FilterMode.INCLUDE, A, B))
    reports += bench.join(sources=only(FilterMode.INCLUDE, B, C))
    reports += bench.join(sources=only(FilterMode.EXCLUDE, C))
    reports += bench.join(sources=only(FilterMode.EXCLUDE, A))
    reports += bench.join(sources=only(FilterMode.INCLUDE, A))
    reports += bench.leave()
    assert [tuple((r.type.name, *map(str, r.sources)) for r in one.records) for one in reports] == [
        (("ALLOW", "10.0.0.1", "10.0.0.2"),),
        (("ALLOW", "10.0.0.3"), ("BLOCK", "10.0.0.1")),
        (("TO_EX", "10.0.0.3"),),
        (("ALLOW", "10.0.0.3"), ("BLOCK", "10.0.0.1")),
        (("TO_IN", "10.0.0.1"),),
        (("BLOCK", "10.0.0.1"),),
    ]


def test_a_general_query_is_answered_with_all_groups_in_one_report():
    bench = HostBench(robustness=1)
    bench.join()
    bench.join(OTHER_GROUP, only(FilterMode.INCLUDE, A))
    bench.query(version=3, max_response_s=10.0)
    (answer,) = bench.wait(10)
    assert answer == RecordReport(
        records=(
            GroupRecord(type=RecordType.IS_EX, group=GROUP),
            GroupRecord(type=RecordType.IS_IN, group=OTHER_GROUP, sources=(A,)),
        )
    )


@pytest.mark.parametrize(
    ("wanted", "queried", "answer"),
    [
        (only(FilterMode.INCLUDE, A, B), (A, C), (RecordType.IS_IN, ("10.0.0.1",))),
        (only(FilterMode.INCLUDE, A), (C,), None),
        (only(FilterMode.EXCLUDE, A), (A, C), (RecordType.IS_IN, ("10.0.0.3",))),
        (ANY_SOURCE, (A,), (RecordType.IS_IN, ("10.0.0.1",))),
        (ANY_SOURCE, (), (RecordType.IS_EX, ())),
    ],
)
def test_source_specific_query_is_answered_with_matching_sources(wanted, queried, answer):
    bench = HostBench(robustness=1)
    bench.join(sources=wanted)
    bench.query(GROUP, version=3, max_response_s=1.0, sources=queried)
    reports = [record(one) for one in bench.wait(1)]
    assert reports == ([] if answer is None else [answer])


def test_overlapping_queries_get_one_merged_response():
    bench = HostBench(robustness=1)
    bench.join()
    for sources in ((A,), (B,)):
        bench.query(GROUP, version=3, max_response_s=1.0, sources=sources)
    assert [record(one) for one in bench.wait(1)] == [(RecordType.IS_IN, ("10.0.0.1", "10.0.0.2"))]
    for sources in ((A,), ()):
        bench.query(GROUP, version=3, max_response_s=1.0, sources=sources)
    assert [record(one) for one in bench.wait(1)] == [(RecordType.IS_EX, ())]


def test_igmpv3_has_no_report_suppression():
    bench = HostBench(robustness=1)
    bench.join()
    bench.query(version=3)
    bench.other_reports()
    assert len(bench.wait(10)) == 1


# --- old queriers ---------------------------------------------------------------------------------------


def test_host_falls_back_to_older_version_until_querier_expires():
    bench = HostBench(robustness=2)
    bench.join()
    bench.query(version=2, max_response_s=10.0)
    assert bench.host.version == 2
    assert bench.wait(10) == [Report(version=2, group=GROUP)]
    bench.query(version=3, max_response_s=10.0)
    assert bench.wait(10) == [Report(version=2, group=GROUP)], "a version 3 query does not bring it back"
    bench.wait(239.9)
    assert bench.host.version == 2
    bench.wait(0.2)
    assert bench.host.version == 3, "robustness x query interval + response time after the last"


def test_oldest_querier_version_takes_precedence():
    bench = HostBench(robustness=1)
    bench.join()
    bench.query(version=2)
    bench.query(version=1)
    assert bench.wait(10) == [Report(version=1, group=GROUP)]
    assert bench.leave() == []


def test_igmpv1_query_uses_default_response_time():
    bench = HostBench(robustness=1, v1_response_s=0.1)
    bench.join()
    bench.query(version=1)
    assert len(bench.wait(0.1)) == 1


# --- whatever a frame holds -----------------------------------------------------------------------------


def test_own_and_malformed_frames_are_ignored():
    bench = HostBench(version=2)
    bench.join()
    bench.hear(Report(version=2, group=GROUP), OWN, OWN_MAC)
    frame = bytearray(igmp.igmp_frame(Query(), source_mac=OTHER_MAC, source=OTHER))
    frame[-1] ^= 0xFF
    assert bench.host.receive(bytes(frame), 0.0) == []
    assert bench.host.receive(OTHER_MAC * 2 + b"\x08\x06" + bytes(28), 0.0) == []
    assert len(bench.wait(10)) == 1, "the repetition of its join was not stopped"


def test_received_messages_are_recorded():
    bench = HostBench()
    frame = igmp.igmp_frame(Query(), source_mac=OTHER_MAC, source=OTHER)
    assert bench.host.receive(frame, 0.0) == [
        MessageSeen(what="query", port="eth0", source=OTHER, group=None, max_response_s=10.0)
    ]


def test_all_hosts_group_is_never_reported():
    bench = HostBench()
    assert bench.join(IPv4Address("224.0.0.1")) + bench.wait(10) == []
    bench.query(version=3)
    assert bench.wait(10) == []


@pytest.mark.parametrize("address", ["10.0.0.1", "ff02::fb"])
def test_joining_non_multicast_address_is_rejected(address):
    host = MembershipHost(HostConfig(address=OWN, mac=OWN_MAC), random.Random(1))
    with pytest.raises(ValueError, match=f"{address} is not a valid multicast group for IGMP"):
        host.join(ip_address(address), 0.0)


def test_interface_up_reports_all_groups_again():
    bench = HostBench(version=2, robustness=1)
    bench.join()
    bench.join(OTHER_GROUP)
    bench.query(version=1)
    bench.said.clear()
    bench.keep(bench.host.rejoin(bench.now))
    assert [frame.message for _, frame in bench.said] == [
        Report(version=2, group=GROUP),
        Report(version=2, group=OTHER_GROUP),
    ]
    assert bench.host.memberships() == ((GROUP, ANY_SOURCE), (OTHER_GROUP, ANY_SOURCE))


# --- faults ---------------------------------------------------------------------------------------------


def test_reports_can_be_disabled():
    bench = HostBench(reports=False)
    assert bench.join() == bench.wait(10) == []
    bench.query()
    assert bench.wait(100) == bench.leave() == []


@pytest.mark.parametrize("version", [2, 3])
def test_query_responses_can_be_disabled(version):
    bench = HostBench(version=version, answers_queries=False)
    assert len(bench.join() + bench.wait(10)) == 2
    bench.query(version=version)
    bench.query(GROUP, version=version)
    assert bench.wait(1000) == []
    assert len(bench.leave()) == 1


@pytest.mark.parametrize("version", [1, 2, 3])
def test_leave_messages_can_be_disabled(version):
    bench = HostBench(version=version, leaves=False)
    bench.join()
    assert bench.leave() + bench.wait(100) == []
    bench.query(version=version)
    assert bench.wait(100) == []


def test_report_destination_and_header_can_be_overridden():
    wrong = IPv4Address("224.0.0.2")
    bench = HostBench(version=2, reports_to=wrong, hops=64, router_alert=False)
    bench.join()
    bench.leave()
    assert [(frame.destination, frame.hops, frame.router_alert) for _, frame in bench.said] == [
        (wrong, 64, False)
    ] * 2
    assert bench.said[0][1].message == Report(version=2, group=GROUP)


def test_extra_delay_postpones_query_response():
    bench = HostBench(version=2, robustness=1, extra_delay_s=12.0)
    bench.join()
    bench.query(max_response_s=10.0)
    assert bench.wait(12) == []
    assert len(bench.wait(10)) == 1


@pytest.mark.parametrize(
    ("ignored", "source", "frame", "unseen"),
    [
        (IgnoredQuery.FROM_ZERO, "0.0.0.0", {}, True),
        (IgnoredQuery.FROM_ZERO, "10.77.255.1", {}, False),
        (IgnoredQuery.OFF_SUBNET, "10.78.0.1", {}, True),
        (IgnoredQuery.OFF_SUBNET, "10.77.255.1", {}, False),
        (IgnoredQuery.OFF_SUBNET, "0.0.0.0", {}, False),
        (IgnoredQuery.WITHOUT_ROUTER_ALERT, "10.77.255.1", {"router_alert": False}, True),
        (IgnoredQuery.WITHOUT_ROUTER_ALERT, "10.77.255.1", {}, False),
        (IgnoredQuery.HOPS, "10.77.255.1", {"hops": 2}, True),
        (IgnoredQuery.HOPS, "10.77.255.1", {}, False),
    ],
)
def test_host_ignores_configured_query_types(ignored, source, frame, unseen):
    bench = HostBench(version=2, robustness=1, prefix_length=16, ignores=(ignored,))
    bench.join()
    bench.hear(Query(), IPv4Address(source), **frame)
    assert (bench.wait(10) == []) is unseen
    lenient = HostBench(version=2, robustness=1, prefix_length=16)
    lenient.join()
    lenient.hear(Query(), IPv4Address(source), **frame)
    assert len(lenient.wait(10)) == 1


# --- configuration --------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "wrong", [{"version": 4}, {"version": 0}, {"robustness": 0}, {"extra_delay_s": -1.0}, {"hops": 256}]
)
def test_invalid_host_config_is_rejected(wrong):
    with pytest.raises(ValueError):
        HostConfig(address=OWN, mac=OWN_MAC, **wrong)


def test_speed_scales_all_timers():
    config = HostConfig(address=OWN, mac=OWN_MAC, extra_delay_s=12.0, interval_unit_s=1.0).scaled(100)
    times = {name: getattr(config, name) for name in config.__slots__ if name.endswith("_s")}
    assert times == {
        "extra_delay_s": 0.12,
        "unsolicited_v2_s": 0.1,
        "unsolicited_v3_s": 0.01,
        "query_interval_s": 1.25,
        "interval_unit_s": 0.01,
        "v1_response_s": 0.1,
    }


# --- Linux ----------------------------------------------------------------------------------------------


@pytest.mark.parametrize(("linux", "answers"), [(True, 0), (False, 1)])
def test_igmpv2_report_suppresses_linux_response_to_group_query(linux, answers):
    bench = HostBench(version=3, linux=linux, robustness=1)
    bench.join()
    bench.wait(10)
    bench.query(version=3, group=GROUP, max_response_s=10.0)
    bench.hear(Report(version=2, group=GROUP))
    assert len(bench.wait(20)) == answers


@pytest.mark.parametrize(("linux", "answers"), [(True, 0), (False, 1)])
def test_igmpv2_report_suppresses_linux_igmpv1_host(linux, answers):
    bench = HostBench(version=1, linux=linux, robustness=1)
    bench.join()
    bench.wait(10)
    bench.query(version=1)
    bench.hear(Report(version=2, group=GROUP))
    assert len(bench.wait(20)) == answers


@pytest.mark.parametrize(("unit_s", "returns_s"), [(0.0, 70), (50.0, 110)])
def test_linux_older_querier_timeout_uses_last_received_interval(unit_s, returns_s):
    bench = HostBench(linux=True, interval_unit_s=unit_s)
    bench.join()
    bench.query(version=3, robustness=2, query_interval_s=30.0)
    bench.query(version=2, max_response_s=10.0)
    bench.wait(returns_s - 1)
    assert bench.host.version == 2
    bench.wait(2)
    assert bench.host.version == 3


@pytest.mark.parametrize(("linux", "version"), [(True, 2), (False, 3)])
def test_linux_remembers_older_queriers_while_its_link_is_down(linux, version):
    bench = HostBench(linux=linux)
    bench.join()
    bench.query(version=2)
    bench.wait(20)
    bench.host.rejoin(bench.now)
    assert bench.host.version == version


@pytest.mark.parametrize(("linux", "kinds"), [(True, {RecordReport, Report}), (False, {Report})])
def test_linux_answers_pending_igmpv3_query_after_older_query(linux, kinds):
    bench = HostBench(linux=linux)
    bench.join()
    bench.wait(20)
    bench.query(version=3, max_response_s=10.0)
    bench.query(version=2, max_response_s=10.0)
    assert {type(message) for message in bench.wait(10)} == kinds


@pytest.mark.parametrize(
    ("linux", "said", "reports"), [(True, (5,), 5), (True, (1,), 1), (True, (5, 0), 3), (False, (5,), 3)]
)
def test_linux_repeats_join_according_to_querier_robustness(linux, said, reports):
    """The querier's robustness variable (QRV); 0 says nothing, and the host's own counts again."""
    bench = HostBench(linux=linux, robustness=3)
    for robustness in said:
        bench.query(version=3, robustness=robustness)
    bench.wait(20)
    assert len(bench.join()) + len(bench.wait(60)) == reports


def test_linux_resets_qrv_on_link_up_and_ignores_it_with_older_querier():
    bench = HostBench(linux=True)
    bench.query(version=3, robustness=6)
    bench.host.rejoin(bench.now)
    assert len(bench.join()) + len(bench.wait(60)) == 2
    bench.query(version=2)
    bench.query(version=3, robustness=6)
    assert (
        len(bench.join(OTHER_GROUP)) + len(bench.wait(60)) == 2 + 1
    )  # the first group's answer is among them
