"""What tools do becomes records: what follows each other is one, and nothing is lost or told twice."""

from dataclasses import fields
from ipaddress import IPv4Address, IPv6Address
from unittest.mock import MagicMock

import pytest

from _mcast.analysis.observations.model import (
    Membership,
    ToolEnded,
    ToolOutputLine,
    ToolReplies,
    ToolRequests,
    ToolStatistics,
)
from _mcast.engine.common.corosync import COROSYNC
from _mcast.engine.common.event_records import EventContext
from _mcast.engine.common.probe_records import ToolRecords, names_by_address
from _mcast.net.protocols.effects import ANY_SOURCE, FilterMode, SourceFilter
from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.protocols.probes.program import (
    AnswerReceived,
    JoinRequest,
    LeaveRequest,
    OutputLine,
    PeerStatistics,
    ProbeExited,
    RequestSent,
    RequestSentToAll,
)
from _mcast.plan.types.model import PeerKind, PlanHost
from support.scenarios.probe_tools import probe_tool

N1, N2 = IPv4Address("10.0.0.1"), IPv4Address("10.0.0.2")
GROUP = IPv4Address("232.43.211.234")


def host(name, address, **more):
    return PlanHost(
        name=name,
        kind=PeerKind.NODE,
        number=1,
        mac="02:00:00:00:00:01",
        address=address,
        switch="sw1",
        port="p1",
        mtu=1500,
        up=True,
        **more,
    )


HOSTS = (
    host("n1", N1),
    host("n2", N2, address6=IPv6Address("fd00::2"), link_local=IPv6Address("fe80::2")),
)


def tool(**settings):
    return probe_tool(number=3, hosts=("n1", "n2"), **settings)


@pytest.fixture
def told():
    return []


@pytest.fixture
def records(told):
    return ToolRecords(tool(), HOSTS, told.append)


@pytest.fixture
def n1(records):
    return records.of("n1")


def answer(sequence, cast=AnswerCast.MULTICAST, **more):
    return AnswerReceived(peer=N2, cast=cast, sequence=sequence, **({"size": 69, "distance": 0} | more))


def spans(told):
    return [(one.cast, one.sequence, one.count, one.at_s, one.last_s) for one in told]


def test_consecutive_replies_are_merged_into_one_record(n1, told):
    for number in (1, 2, 3):
        n1(answer(number), float(number))
    assert told == []
    n1.flush()
    assert told == [
        ToolReplies(
            at_s=1.0,
            last_s=3.0,
            tool=3,
            host="n1",
            peer="n2",
            cast="multicast",
            sequence=1,
            size=69,
            count=3,
            distance=0,
        )
    ]
    n1.flush()
    assert len(told) == 1


def test_unicast_and_multicast_replies_are_recorded_separately(n1, told):
    for number in (1, 2):
        n1(answer(number, AnswerCast.UNICAST), float(number))
        n1(answer(number), number + 0.1)
    n1.flush()
    assert spans(told) == [("unicast", 1, 2, 1.0, 2.0), ("multicast", 1, 2, 1.1, 2.1)]


def test_sequence_gap_starts_new_record(n1, told):
    for number in (1, 2, 4, 3):
        n1(answer(number), float(number))
    n1.flush()
    assert [(one.sequence, one.count) for one in told] == [(1, 2), (4, 1), (3, 1)]


@pytest.mark.parametrize("change", [{"size": 70}, {"distance": 1}, {"distance": None}])
def test_size_or_distance_change_starts_new_record(n1, told, change):
    n1(answer(1), 1.0)
    n1(answer(2, **change), 2.0)
    n1.flush()
    assert [(one.sequence, one.count) for one in told] == [(1, 1), (2, 1)]


def test_duplicates_are_merged_into_separate_record(n1, told):
    for number in (1, 2):
        n1(answer(number), float(number))
        n1(answer(number, duplicate=True), number + 0.01)
    n1.flush()
    assert [(one.sequence, one.count, one.duplicate) for one in told] == [(1, 2, False), (1, 2, True)]


def test_late_or_early_reply_starts_record_with_own_timestamp(n1, told):
    for at_s, number in ((1.0, 1), (2.6, 2), (3.6, 3), (3.7, 4)):
        n1(answer(number), at_s)
    n1.flush()
    assert spans(told) == [
        ("multicast", 1, 1, 1.0, 1.0),
        ("multicast", 2, 2, 2.6, 3.6),
        ("multicast", 4, 1, 3.7, 3.7),
    ]


def test_slack_tolerates_small_scheduling_delays(told):
    records = ToolRecords(tool(period_s=0.001), HOSTS, told.append, slack_s=0.005)
    for number in range(1, 9):
        records.of("n1")(answer(number), 1.0 + number * 0.001 + (0.004 if number == 5 else 0))
    records.flush()
    assert [(one.sequence, one.count) for one in told] == [(1, 8)]


def test_requests_are_merged_per_peer_with_last_timestamp(n1, told):
    for number in (1, 2):
        n1(RequestSent(peer=N2, sequence=number), float(number))
    n1(RequestSent(peer=N1, sequence=2), 2.0)
    n1.flush()
    assert told == [
        ToolRequests(at_s=2.0, tool=3, host="n1", peer="n2", first=1, count=2),
        ToolRequests(at_s=2.0, tool=3, host="n1", peer="n1", first=2, count=1),
    ]


def test_request_to_all_peers_is_recorded_per_peer(n1, told):
    for number in (1, 2):
        n1(RequestSentToAll(peers=(N2, N1), sequence=number), float(number))
    n1.flush()
    assert told == [
        ToolRequests(at_s=2.0, tool=3, host="n1", peer="n2", first=1, count=2),
        ToolRequests(at_s=2.0, tool=3, host="n1", peer="n1", first=1, count=2),
    ]


def test_statistics_follow_their_records_and_hosts_stay_separate(records, told):
    records.of("n2")(RequestSent(peer=N1, sequence=1), 1.0)
    records.of("n1")(RequestSent(peer=N2, sequence=1), 1.0)
    said = PeerStatistics(
        peer=N2, cast=AnswerCast.MULTICAST, sent=1, received=0, duplicates=2, first=None, mean_s=0.25
    )
    records.of("n1")(said, 5.0)
    assert told == [
        ToolRequests(at_s=1.0, tool=3, host="n1", peer="n2", first=1, count=1),
        ToolStatistics(
            at_s=5.0,
            tool=3,
            host="n1",
            peer="n2",
            cast="multicast",
            sent=1,
            received=0,
            duplicates=2,
            mean_s=0.25,
        ),
    ]


def test_output_memberships_and_exit_are_recorded_immediately(n1, told):
    n1(JoinRequest(group=GROUP), 0.5)
    n1(OutputLine(text="pinging", error=True), 1.0)
    n1(LeaveRequest(group=GROUP), 2.0)
    n1(ProbeExited(status=1), 2.0)
    assert told == [
        Membership(at_s=0.5, node="n1", stream=3, joined=True),
        ToolOutputLine(at_s=1.0, tool=3, host="n1", text="pinging", error=True),
        Membership(at_s=2.0, node="n1", stream=3, joined=False),
        ToolEnded(at_s=2.0, tool=3, host="n1", status=1),
    ]


def test_multi_source_membership_lasts_until_last_source_is_left(n1, told):
    n1(JoinRequest(group=GROUP, source=N2), 0.5)
    n1(JoinRequest(group=GROUP, source=N1), 0.6)
    n1(LeaveRequest(group=GROUP, source=N2), 1.0)
    assert [one.joined for one in told] == [True]
    n1(LeaveRequest(group=GROUP, source=N1), 1.5)
    assert [(one.at_s, one.joined) for one in told] == [(0.5, True), (1.5, False)]


def test_program_exit_ends_its_memberships(n1, told):
    n1(JoinRequest(group=GROUP), 0.5)
    n1(ProbeExited(status=0), 2.0)
    assert told[1:] == [
        Membership(at_s=2.0, node="n1", stream=3, joined=False),
        ToolEnded(at_s=2.0, tool=3, host="n1", status=0),
    ]


def test_all_host_addresses_map_to_host_name(n1, told):
    assert names_by_address(HOSTS) == {
        N1: "n1",
        N2: "n2",
        IPv6Address("fd00::2"): "n2",
        IPv6Address("fe80::2"): "n2",
    }
    n1(RequestSent(peer=IPv4Address("192.0.2.1"), sequence=1), 1.0)
    n1.flush()
    assert told[0].peer == "192.0.2.1"


def test_source_filter_tracks_joins_and_leaves(told):
    wants = []
    n1 = ToolRecords(tool(), HOSTS, told.append, wanted=lambda *want: wants.append(want)).of("n1")
    n1(JoinRequest(group=GROUP, source=N2), 0.0)
    n1(JoinRequest(group=GROUP, source=N1), 0.0)
    n1(LeaveRequest(group=GROUP, source=N2), 0.0)
    n1(JoinRequest(group=GROUP), 0.0)
    n1(ProbeExited(status=0), 0.0)
    include = FilterMode.INCLUDE
    assert wants == [
        ("n1", 3, GROUP, SourceFilter(mode=include, sources=(N2,))),
        ("n1", 3, GROUP, SourceFilter(mode=include, sources=(N1, N2))),
        ("n1", 3, GROUP, SourceFilter(mode=include, sources=(N1,))),
        ("n1", 3, GROUP, ANY_SOURCE),
        ("n1", 3, GROUP, None),
    ]
    assert n1.has_ended


@pytest.mark.parametrize("event_type", COROSYNC.records, ids=lambda event_type: event_type.__name__)
def test_every_corosync_event_converts_to_a_record(event_type):
    event = event_type(**{field.name: MagicMock() for field in fields(event_type)})
    context = EventContext(at_s=1.5, tool=3, host="n1", name=str)

    assert COROSYNC.records[event_type](event, context).at_s == 1.5
