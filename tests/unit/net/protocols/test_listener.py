"""A listener: who asks, who is a member, which data floods; with the times of the RFCs."""

from ipaddress import ip_address

import pytest

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.listening import formatting
from _mcast.net.protocols.listening.events import (
    GroupLeft,
    GroupReported,
    MalformedReceived,
    MembershipExpired,
    QuerierChanged,
    QuerierTimedOut,
    QueryReceived,
    RouterSeen,
    StreamStarted,
)
from _mcast.net.protocols.listening.limits import MAX_HOSTS, MAX_NETWORKS, MAX_QUERIERS, MAX_STREAMS
from _mcast.net.protocols.listening.listener import Listener
from _mcast.net.wire import pim
from tests.unit.net.protocols.listener_frames import ROUTER_MAC, datagram, leave, query, records, report

G = ip_address("239.192.1.1")
IGMP = (Dialect.IGMP,)


def listener(**settings):
    return Listener(protocols=settings.pop("protocols", IGMP), **settings)


def heard(machine, *frames, here=False):
    """Feed (moment, frame) pairs; return all events."""
    return [event for at_s, frame in frames for event in machine.receive(frame, at_s, here=here)]


def kinds(events):
    return [type(event) for event in events]


def said(machine, now):
    return "\n".join(formatting.summary_lines(machine.summary(now), "eth0"))


# --- queriers ---------------------------------------------------------------------------------------------


def test_querier_with_default_timers_is_summarised():
    machine = listener()
    events = heard(machine, (3.1, query()), (128.1, query()))
    assert kinds(events) == [QueryReceived, QuerierChanged, QueryReceived]
    assert (events[0].source, events[0].mac, events[0].query.max_response_s) == (
        ip_address("10.0.0.254"),
        ROUTER_MAC,
        10.0,
    )
    summary = machine.summary(130)
    assert summary.saw_querier
    (querier,) = summary.networks[0].queriers
    assert (querier.general, querier.moments_s, querier.every_s, querier.wins) == (
        2,
        (3.1, 128.1),
        125.0,
        True,
    )
    assert "querier 10.0.0.254 sent queries at 3.1 s, 128.1 s (IGMP v2, every 125 s)" in said(machine, 130)


def test_missing_querier_is_reported():
    machine = listener()
    summary = machine.summary(130)
    assert not summary.saw_querier
    assert said(machine, 130).splitlines()[1] == "IGMP: no querier seen for 130 s"


def test_short_run_reports_actual_duration_and_default_interval():
    machine = listener()
    assert "no querier seen for 2 s (the default query interval is 125 s" in said(machine, 2)


def test_mld_is_tracked_separately_from_igmp():
    machine = listener(protocols=(Dialect.IGMP, Dialect.MLD))
    heard(machine, (1, query("fe80::1", version=1)))
    text = said(machine, 130)
    assert "IGMP: no querier seen for 130 s" in text
    assert "querier fe80::1 sent a query at 1.0 s (MLD v1)" in text


def test_querier_timeout_and_recovery_are_reported():
    machine = listener()
    heard(machine, (3, query()))
    assert machine.next_deadline() == 258.0  # 2 x 125 s + 10 s / 2 (RFC 9776 section 8.5)
    events = heard(machine, (400, query()))
    assert kinds(events) == [QuerierTimedOut, QuerierChanged, QueryReceived, QuerierChanged]
    assert (events[0].at_s, events[0].for_s, events[0].last_s) == (258.0, 255.0, 3.0)
    assert events[2].silence_s == 397.0
    assert "first general query in 397 s" in formatting.event_line(events[2])
    assert "no query for 397 s, but other queriers time it out after 255 s" in said(machine, 401)


def test_stopped_querier_is_reported_as_missing():
    machine = listener()
    heard(machine, (3, query()))
    machine.tick(600)
    text = said(machine, 600)
    assert "IGMP: no querier seen for 597 s (last query at 3.0 s)" in text


def test_missing_querier_event_is_emitted_after_255_s():
    machine = listener()
    (event,) = machine.tick(300)
    assert (event.at_s, event.last_s) == (255.0, None)
    assert formatting.event_line(event).endswith("no querier seen for 255 s")


def test_igmpv3_query_timers_are_reported():
    machine = listener()
    heard(machine, (1, query(version=3, robustness=3, query_interval_s=20.0, max_response_s=4.0)))
    (network,) = machine.summary(2).networks
    assert (network.other_querier_s, network.membership_s) == (62.0, 64.0)
    assert "QRV 3, QQIC 20 s" in said(machine, 2)


def test_election_and_non_yielding_querier_are_reported():
    machine = listener()
    high, low = query("10.0.0.254"), query("10.0.0.1", version=3, mac=b"\2\0\0\0\0\5")
    events = heard(machine, (1, high), (2, low), (126, high), (127, low), (251, high))
    changes = [event for event in events if isinstance(event, QuerierChanged)]
    assert [(str(change.before), str(change.after)) for change in changes] == [
        ("None", "10.0.0.254"),
        ("10.0.0.254", "10.0.0.1"),
    ]
    text = said(machine, 252)
    assert "10.0.0.1 wins the querier election because it has the lowest address" in text
    assert "10.0.0.254 sent 2 more queries although another querier has a lower address" in text
    assert "the queriers use different versions: 10.0.0.254 v2, 10.0.0.1 v3" in text


def test_zero_source_query_is_recorded_but_wins_no_election():
    machine = listener()
    events = heard(machine, (1, query("0.0.0.0")), (2, query()))
    assert [event.after for event in events if isinstance(event, QuerierChanged)] == [
        ip_address("10.0.0.254")
    ]
    text = said(machine, 130)
    assert "querier 0.0.0.0 sent a query at 1.0 s" in text
    assert "this querier has no IP address" in text


def test_querier_address_with_two_macs_is_reported():
    machine = listener()
    heard(machine, (1, query()), (2, query(mac=b"\2\0\0\0\0\7")))
    assert "1 of this querier's queries came from other MAC addresses" in said(machine, 3)


def test_group_specific_queries_do_not_count_as_general_queries():
    machine = listener()
    (event, change) = heard(machine, (1, query(group=str(G), max_response_s=1.0)))
    assert (event.query.group, change.after) == (G, ip_address("10.0.0.254"))
    assert not machine.summary(2).saw_querier
    assert "sent only group-specific queries" in said(machine, 130)


@pytest.mark.parametrize(
    ("frame", "fault"),
    [
        (query(around={"router_alert": False}), "has no Router Alert"),
        (query(around={"hops": 64}), "has TTL 64 instead of 1"),
        (
            query(around={"destination": ip_address("224.0.0.2")}),
            "is addressed to 224.0.0.2 instead of 224.0.0.1",
        ),
        (
            query(around={"destination_mac": b"\1\0\x5e\0\0\2"}),
            "is addressed to MAC address 01:00:5e:00:00:02",
        ),
        (
            query("2001:db8::1", version=1),
            "has the source address 2001:db8::1, but MLD requires a link-local",
        ),
    ],
)
def test_query_header_faults_are_reported(frame, fault):
    machine = Listener()
    (event, *_) = heard(machine, (1, frame))
    assert fault in ", ".join(event.faults)
    assert fault in said(machine, 130)


def test_invalid_mld_query_does_not_count_as_querier():
    machine = Listener(protocols=(Dialect.MLD,))
    (event,) = heard(machine, (1, query("2001:db8::1", version=1)))
    assert not event.heeded
    assert not machine.summary(130).saw_querier
    assert "MLD: no querier seen for 130 s" in said(machine, 130)


def test_igmpv1_messages_need_no_router_alert():
    (event, _) = heard(listener(), (1, query(version=1, around={"router_alert": False})))
    assert event.faults == ()


# --- VLANs ------------------------------------------------------------------------------------------------


def test_each_vlan_is_tracked_separately():
    machine = listener()
    events = heard(machine, (1, query(vlan=20)), (2, report("10.0.0.5", str(G), vlan=30)))
    assert events[0].vlans == (20,)
    assert "general query from 10.0.0.254" in formatting.event_line(events[0])
    assert formatting.event_line(events[0]).endswith("in VLAN 20")
    text = said(machine, 130)
    assert "IGMP: no querier seen for 130 s" in text
    assert "IGMP in VLAN 20: querier 10.0.0.254 sent a query at 1.0 s" in text
    assert "IGMP in VLAN 30: no querier seen for 130 s" in text
    assert "239.192.1.1 in VLAN 30: 10.0.0.5" in text


# --- members ----------------------------------------------------------------------------------------------


def test_reports_renewals_and_leaves_are_tracked():
    machine = listener()
    events = heard(
        machine,
        (1, report("10.0.0.1", str(G))),
        (2, report("10.0.0.1", str(G))),
        (3, leave("10.0.0.1", str(G))),
        (4, leave("10.0.0.1", str(G))),
        (5, report("10.0.0.1", str(G), version=1, router_alert=False)),
    )
    assert kinds(events) == [GroupReported, GroupReported, GroupLeft, GroupReported]
    assert [event.again for event in events if isinstance(event, GroupReported)] == [False, True, False]
    (group,) = machine.summary(6).groups
    assert [(host.reports, host.version, host.left_s) for host in group.hosts] == [(3, 1, None)]


def test_source_specific_records_are_tracked():
    machine = listener()
    host = "10.0.0.1"
    events = heard(
        machine,
        (1, records(host, ("ALLOW", "232.1.1.1", "10.0.0.8", "10.0.0.9"), ("TO_EX", str(G)))),
        (2, records(host, ("BLOCK", "232.1.1.1", "10.0.0.8"))),
        (3, records(host, ("BLOCK", "232.1.1.1", "10.0.0.9"), ("TO_IN", str(G)))),
    )
    assert kinds(events) == [GroupReported, GroupReported, GroupReported, GroupLeft, GroupLeft]
    assert [event.sources for event in events if isinstance(event, GroupReported)] == [
        (ip_address("10.0.0.8"), ip_address("10.0.0.9")),
        None,
        (ip_address("10.0.0.9"),),
    ]
    assert "a member of 232.1.1.1, only for sources 10.0.0.8, 10.0.0.9 (v3)" in formatting.event_line(
        events[0]
    )


def test_membership_expires_without_renewal():
    machine = listener()
    heard(machine, (3, report("10.0.0.1", str(G))))
    events = machine.tick(300)
    (event,) = [event for event in events if isinstance(event, MembershipExpired)]
    assert (event.at_s, event.for_s, event.asked) == (263.0, 260.0, False)  # RFC 9776 section 8.4
    assert formatting.event_line(event).endswith(
        "the membership of 239.192.1.1 aged out: no report for 260 s (last report from 10.0.0.1 at 3.0 s), "
        "and there was no query"
    )
    assert "aged out at 263.0 s" in said(machine, 300)


def test_another_hosts_report_renews_the_group():
    machine = listener()
    heard(machine, (3, report("10.0.0.1", str(G))), (200, query()), (205, report("10.0.0.2", str(G))))
    assert MembershipExpired not in kinds(machine.tick(460))
    (event,) = [event for event in machine.tick(500) if isinstance(event, MembershipExpired)]
    assert (event.host, event.asked) == (ip_address("10.0.0.2"), False)


def test_membership_expiry_despite_queries_is_reported():
    machine = listener()
    heard(machine, (3, report("10.0.0.1", str(G))), (100, query()), (225, query()))
    (event,) = [event for event in machine.tick(264) if isinstance(event, MembershipExpired)]
    assert event.asked
    assert formatting.event_line(event).endswith("although there was a query")


def test_misaddressed_report_without_router_alert_is_flagged():
    machine = listener()
    frame = report("10.0.0.1", str(G), destination=ip_address("224.0.0.2"), router_alert=False)
    (event,) = heard(machine, (1, frame))
    assert len(event.faults) == 2
    assert "is addressed to 224.0.0.2 instead of 239.192.1.1" in said(machine, 2)


# --- own memberships and data -----------------------------------------------------------------------------


def test_groups_not_joined_by_this_host_count_as_flooded():
    machine = listener(own=[G])
    other = "239.192.9.9"
    events = heard(
        machine,
        (1, datagram("10.0.0.5", str(G))),
        (2, datagram("10.0.0.5", other)),
        (3, datagram("10.0.0.5", other)),
        (4, datagram("10.0.0.5", "224.0.0.251", port=5353)),
    )
    assert [(str(event.group), event.asked) for event in events] == [
        (str(G), True),
        (other, False),
        ("224.0.0.251", False),
    ]
    (flooded,) = machine.summary(5).flooded
    assert (str(flooded.group), flooded.received, flooded.first_s, flooded.last_s) == (other, 2, 2, 3)
    text = said(machine, 130)
    assert (
        "flooded, not joined by this host:\n"
        "    239.192.9.9 port 5405 from 10.0.0.5: 2 packets, from 2.0 s to 3.0 s, "
        "no host has reported this group"
    ) in text


def test_flooded_group_reported_by_other_host_omits_unreported_note():
    machine = listener(own=[])
    heard(machine, (1, report("10.0.0.7", str(G))), (2, datagram("10.0.0.5", str(G))))
    (stream,) = machine.summary(3).flooded
    assert stream.reported
    assert "no host has reported this group" not in said(machine, 3)


def test_group_reported_by_local_guest_is_not_flooded():
    machine = listener(own=[])
    heard(machine, (1, report("10.0.0.7", str(G))), here=True)
    heard(machine, (2, datagram("10.0.0.5", str(G))))
    assert machine.summary(3).flooded == ()


def test_locally_sent_data_is_not_flooded():
    machine = listener(own=[])
    (event,) = heard(machine, (1, datagram("10.0.0.1", str(G))), here=True)
    assert event.here
    assert machine.summary(2).flooded == ()
    assert "1 packet out" in said(machine, 2)


def test_local_memberships_are_unknown_for_capture_file():
    machine = listener()
    heard(machine, (1, datagram("10.0.0.5", str(G))))
    summary = machine.summary(2)
    assert (summary.own, summary.flooded, summary.streams[0].asked) == (None, (), None)


def test_unrefreshed_local_memberships_are_reported():
    machine = listener(own=[G, ip_address("224.0.0.251")])
    assert "239.192.1.1: no report in 130 s, and there was no query" in said(machine, 130)
    assert "224.0.0.251" not in said(machine, 130)
    heard(machine, (131, report("10.0.0.1", str(G))), here=True)
    assert "239.192.1.1: reported once, last at 131.0 s" in said(machine, 132)


def test_group_joined_while_listening_is_not_flooded():
    machine = listener(own=[])
    heard(machine, (1, datagram("10.0.0.5", str(G))))
    machine.add_own_groups([G])
    assert machine.summary(2).flooded == ()


def test_ipv6_and_non_udp_streams_are_tracked():
    machine = Listener(own=[])
    events = heard(
        machine, (1, datagram("fe80::5", "ff15::1")), (2, datagram("10.0.0.5", str(G), protocol=132))
    )
    assert [(str(event.group), event.port) for event in events] == [("ff15::1", 5405), (str(G), None)]
    assert kinds(events) == [StreamStarted, StreamStarted]


# --- routers, damage, narrowing ---------------------------------------------------------------------------


def test_pim_hellos_and_shutdown_are_reported():
    machine = listener()
    hello = pim.hello_frame(pim.Hello(source=ip_address("10.0.0.254")), source_mac=ROUTER_MAC)
    bye = pim.hello_frame(pim.Hello(source=ip_address("10.0.0.254"), hold_time_s=0), source_mac=ROUTER_MAC)
    events = heard(machine, (1, hello), (31, hello), (32, bye))
    assert kinds(events) == [RouterSeen, RouterSeen]
    assert formatting.event_line(events[1]).endswith(
        "from router 10.0.0.254: hold time 0 s (the router is shutting down)"
    )
    assert "10.0.0.254: 3 hellos, hold time 0 s (the router is shutting down)" in said(machine, 40)


def test_malformed_messages_are_counted_by_error():
    machine = listener()
    broken = bytearray(query())
    broken[-1] ^= 0xFF
    events = heard(machine, (1, bytes(broken)), (2, bytes(broken)))
    assert kinds(events) == [MalformedReceived]
    assert "2 frames: invalid IGMP checksum" in said(machine, 3)


def test_group_filter_limits_events():
    machine = listener(own=[], groups=[G])
    other = "239.192.9.9"
    events = heard(
        machine,
        (1, query()),
        (2, query(group=other, max_response_s=1.0)),
        (3, query(group=str(G), max_response_s=1.0)),
        (4, report("10.0.0.1", other)),
        (5, report("10.0.0.1", str(G))),
        (6, datagram("10.0.0.5", other)),
        (7, datagram("10.0.0.5", str(G))),
    )
    assert [event.at_s for event in events] == [1, 1, 3, 5, 7]


# --- limits -----------------------------------------------------------------------------------------------


@pytest.mark.slow
def test_stream_limit_overflow_is_reported():
    machine = listener(own=[])
    for number in range(MAX_STREAMS + 5):
        machine.receive(datagram(f"10.{number >> 8 & 255}.{number & 255}.9", str(G)), 1.0)
    for number in range(MAX_HOSTS + 3):
        machine.receive(report(f"10.{number >> 8}.{number & 255}.7", str(G)), 2.0)
    for number in range(MAX_QUERIERS + 2):
        machine.receive(query(f"10.9.9.{number + 1}"), 3.0)
    summary = machine.summary(4)
    assert (len(summary.streams), len(summary.groups[0].hosts)) == (MAX_STREAMS, MAX_HOSTS)
    assert [(one.count, one.what) for one in summary.lacking] == [
        (2, "with queries ignored because the limit on tracked queriers was reached"),
        (3, "with reports ignored because the limit on tracked groups or hosts was reached"),
        (5, "of data ignored because the limit on tracked streams was reached"),
    ]
    assert "5 frames of data ignored because the limit on tracked streams was reached" in said(machine, 4)


def test_vlan_limit_overflow_is_reported():
    machine = listener()
    heard(machine, *((1, query(vlan=vlan)) for vlan in range(1, MAX_NETWORKS + 4)))
    summary = machine.summary(2)
    assert len(summary.networks) == MAX_NETWORKS
    assert (summary.lacking[0].count, summary.lacking[0].what) == (
        4,
        "ignored because the limit on tracked VLANs was reached",
    )
