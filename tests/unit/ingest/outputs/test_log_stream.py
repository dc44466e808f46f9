"""Logs give the same events in every format and encoding, and large logs are read in bounded memory."""

from datetime import UTC, datetime, timedelta, timezone
from io import BytesIO

import pytest

from _mcast_site.facts.event_kinds import EventKind, LineOrder
from _mcast_site.facts.gaps import GapKind
from _mcast_site.facts.host_filters import HostFilter
from _mcast_site.facts.logs import NodeLog
from _mcast_site.facts.switch_state import SwitchLog
from _mcast_site.ingest.outputs import log_stream
from _mcast_site.ingest.outputs.cluster.logs import recorder
from _mcast_site.ingest.outputs.cluster.logs.recorder import MAX_STATE_EVENTS
from _mcast_site.ingest.outputs.log_stream import read_log
from _mcast_site.ingest.outputs.read import read

COLLECTED = datetime(2025, 3, 10, tzinfo=timezone(timedelta(hours=1)))
LOGGED_S = datetime(2025, 3, 9, 2, 0, 10, tzinfo=UTC).timestamp()
DOWN = "[KNET  ] link: host: 3 link: 1 is down"
PREFIX = "Mar 09 03:00:10 oak corosync[7]:   "


def logs(reading):
    return [fact for fact in reading.facts if isinstance(fact, NodeLog)]


def stream(text, encoding="utf-8", collected_at=COLLECTED):
    return read_log(BytesIO(text.encode(encoding)), "log", host="oak", collected_at=collected_at)


def events(reading):
    return [event for log in logs(reading) for event in log.events]


@pytest.mark.parametrize(
    "prefix",
    [
        PREFIX,
        "Mar  9 03:00:10 oak.example.com corosync[7]: ",
        "Mar 09 03:00:10.000123 oak corosync[7]:   ",
        "Mär 09 03:00:10 oak corosync[7]:   ",
        *(f"{month} 09 03:00:10 oak corosync[7]:   " for month in ("мар", "bře", "maalis", " 3月", "3월")),
        "Sun 2025-03-09 05:00:10 MSK oak corosync[7]:   ",
        "Sat 2025-03-08 23:00:10 -03 oak corosync[7]:   ",
        "Sun 2025-03-09 07:45:10 +0545 oak corosync[7]:   ",
        "Sun 2025-03-09 03:00:10 WAT oak corosync[7]:   ",
        "2025-03-09T03:00:10+0100 oak corosync[7]:   ",
        "2025-03-08T21:00:10.000123-05:00 oak corosync[7]:   ",
        "Sun 2025-03-09 02:00:10 UTC oak corosync[7]:   ",
        "1741485610.000123 oak corosync[7]:   ",
        "<30>1 2025-03-09T02:00:10Z oak corosync 7 - -   ",
        "<30>Mar  9 03:00:10 oak corosync[7]:   ",
        "/var/log/syslog.1:Mar  9 03:00:10 oak corosync[7]:   ",
        "Mar 09 03:00:10 [7] oak corosync info    ",
        "Mar 09 03:00:10 corosync ",
        "Mar 09 03:00:10.000 info    ",
        "Mar 09 03:00:10 oak corosync[7]: Mar 09 03:00:10 info    ",
    ],
)
def test_every_format_gives_the_same_event(prefix):
    (event,) = events(stream(prefix + DOWN))
    assert (event.where, event.kind, event.peer, event.link) == ("oak", EventKind.LINK_DOWN, "3", 1)
    assert event.time_s == pytest.approx(LOGGED_S, abs=0.001)
    assert [event.kind for event in events(read(prefix + DOWN))] == [EventKind.LINK_DOWN]


@pytest.mark.parametrize("prefix", ["  ", "info    ", "[ 4711.000123] oak corosync[7]:   "])
def test_a_line_without_a_date_has_no_time(prefix):
    assert [(event.kind, event.time_s) for event in events(read(prefix + DOWN))] == [
        (EventKind.LINK_DOWN, None)
    ]


@pytest.mark.parametrize(
    ("message", "kind", "interface"),
    [
        ("e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:", EventKind.ADAPTER_HANG, "eno1"),
        ("NETDEV WATCHDOG: enp2s0 (r8169): transmit queue 0 timed out", EventKind.ADAPTER_HANG, "enp2s0"),
        (
            "igc 0000:03:00.0 eth2: NETDEV WATCHDOG: CPU: 1: transmit queue 0 timed out",
            EventKind.ADAPTER_HANG,
            "eth2",
        ),
        ("mlx5_core 0000:41:00.0 ens1f0: TX timeout detected", EventKind.ADAPTER_HANG, "ens1f0"),
        ("igb 0000:01:00.0 eno2: igb: eno2 NIC Link is Down", EventKind.CARRIER_LOST, "eno2"),
        ("e1000e: eth0 NIC Link is Down", EventKind.CARRIER_LOST, "eth0"),
        ("atlantic 0000:0c:00.0 eno2: atlantic: link change old 1000 new 0", EventKind.CARRIER_LOST, "eno2"),
        ("atlantic 0000:0c:00.0 eno2: atlantic: link change old 0 new 1000", EventKind.CARRIER_UP, "eno2"),
        ("tg3 0000:02:00.0 eno3: Link is down", EventKind.CARRIER_LOST, "eno3"),
        ("bond0: (slave eno2): making interface the new active one", EventKind.BOND_FAILOVER, "bond0"),
        (
            "vmbr0: received packet on bond0 with own address as source address",
            EventKind.BRIDGE_LOOP,
            "bond0",
        ),
        ("neighbour: arp_cache: neighbor table overflow!", EventKind.NEIGHBOUR_OVERFLOW, ""),
        ("watchdog: BUG: soft lockup - CPU#3 stuck for 23s! [kvm:17]", EventKind.LOCKUP, ""),
        ("Out of memory: Killed process 812 (corosync) total-vm:56kB", EventKind.EXITED, ""),
    ],
)
@pytest.mark.parametrize(
    "prefix",
    [
        "Mar  9 03:00:10 oak kernel: [ 12.500000] ",
        "2025-03-09T02:00:10,000000+00:00 ",
        "[Sun Mar  9 03:00:10 2025] ",
        "[So Mär  9 03:00:10 2025] ",
    ],
)
def test_kernel_messages(prefix, message, kind, interface):
    (event,) = events(stream(prefix + message))
    assert (event.kind, event.interface, event.time_s) == (kind, interface, LOGGED_S)


@pytest.mark.parametrize(
    ("encoding", "template"),
    [("utf-16", "{}\r\n"), ("utf-8-sig", "{}\n"), ("utf-8", "\x1b[0;1m{}\x1b[0m\n"), ("utf-8", "\0\0\0{}\n")],
)
def test_saved_files_are_read_across_chunk_boundaries(monkeypatch, encoding, template):
    monkeypatch.setattr(log_stream, "_CHUNK_BYTES", 37)
    reading = stream(template.format(PREFIX + DOWN) * 3, encoding)
    assert ([event.at.line for event in events(reading)], reading.quotes[3]) == ([1, 2, 3], PREFIX + DOWN)


@pytest.mark.parametrize("collected_at", [None, datetime(2025, 1, 2, tzinfo=UTC)])
def test_a_log_without_years_can_span_the_new_year(collected_at):
    text = f"Dec 31 23:59:59 oak corosync[7]: {DOWN}\nJan  1 00:00:01 oak corosync[7]: {DOWN}\n"
    first, second = events(stream(text, collected_at=collected_at))
    assert second.time_s - first.time_s == 2


def test_folded_messages_of_both_syslog_daemons_are_counted():
    text = (
        f"{PREFIX}[TOTEM ] Retransmit List: 9f\nMar 09 03:00:11 oak last message repeated 20 times\n"
        f"Mar 09 03:00:12 oak last message repeated 19 times\n"
        f"{PREFIX}message repeated 300 times: [   [TOTEM ] Retransmit List: a0]\n"
    )
    assert [event.count for event in events(stream(text))] == [340]


def test_a_storm_is_bounded_and_does_not_displace_other_events():
    storm = f"{PREFIX}{DOWN}\n" * (MAX_STATE_EVENTS + 7)
    unknown = "".join(f"{PREFIX}[TOTEM ] new message {number}\n" for number in range(500))
    reading = stream(f"{PREFIX}[TOTEM ] FAILED TO RECEIVE\n{storm}{unknown}")
    (log,) = logs(reading)
    assert (len(log.events), log.omitted, log.events[0].kind) == (
        MAX_STATE_EVENTS + 1,
        7,
        EventKind.RECEIVE_FAILED,
    )
    assert len(reading.gaps) == 4
    assert "497 more" in reading.gaps[-1].reason


def test_firewall_entries_reach_their_own_parser():
    entry = "Mar  9 03:00:10 oak kernel: [UFW BLOCK] IN=eth0 OUT= SRC=10.0.0.9 DST={} LEN=32 PROTO={}\n"
    text = entry.format("224.0.0.1", 2) + entry.format("10.0.0.1", "TCP SPT=9 DPT=23") * 1000
    assert [fact.at.line for fact in stream(text).facts if isinstance(fact, HostFilter)] == [1]


@pytest.mark.parametrize(("flood", "assumptions"), [(200, 0), (201, 1)])
def test_flood_on_a_switch_port_displaces_only_its_own_messages(flood, assumptions):
    message = "Mar  9 03:00:10 sw1 %LINK-3-UPDOWN: Interface GigabitEthernet1/0/{}, changed state to down\n"
    reading = stream(message.format(2) + message.format(9) * flood)
    (log,) = (fact for fact in reading.facts if isinstance(fact, SwitchLog))
    assert (log.events[0].port, len(log.events)) == ("GigabitEthernet1/0/2", 201)
    kinds = [gap.kind for gap in reading.gaps if gap.kind is not GapKind.NOT_CHECKED]
    assert kinds == [GapKind.GUESS] * assumptions


def test_name_in_a_failed_login_on_a_switch_is_hidden():
    line = "*Mar  9 03:00:10.123: %SEC_LOGIN-4-LOGIN_FAILED: Login failed [user: MARKER] [Source: 192.0.2.1]"
    quote = stream(line).quotes[1]
    assert "LOGIN_FAILED" in quote
    assert "MARKER" not in quote


def test_an_unsupported_format_and_secrets_are_handled():
    assert "not supported" in stream('{"MESSAGE": "a"}\n{"MESSAGE": "b"}\n').gaps[-1].reason
    assert "MARKER" not in stream(f"{PREFIX}[MAIN  ] odd password=MARKER\n").quotes[1]


@pytest.mark.parametrize("stamp", ["ruj 09 03:00:10", "09.03.2025 03:00:10", "3/9/2025 3:00:10 AM"])
def test_unreadable_timestamp_is_reported_and_keeps_the_host(stamp):
    reading = read(f"{stamp} oak corosync[7]:   {DOWN}")
    assert [(event.where, event.time_s) for event in events(reading)] == [("oak", None)]
    assert [log.unreadable_line for log in logs(reading)] == [1]
    assert ["unreadable timestamp" in gap.reason for gap in reading.gaps] == [True]


def test_named_zones_account_for_the_end_of_daylight_saving_time():
    stamps = ("02:59:59 CEST", "02:00:01 CET")
    reading = stream("".join(f"Sun 2024-10-27 {stamp} oak corosync[7]: {DOWN}\n" for stamp in stamps))
    first, second = events(reading)
    assert (first.at.line, second.time_s - first.time_s) == (1, 2)


@pytest.mark.parametrize(
    ("line", "kind"),
    [
        ("e1000e 0000:00:19.0 eno1: Detected Hardware Unit Hang:", EventKind.ADAPTER_HANG),
        ("kern  :err   : [  81.000123] igb 0000:01:00.0 eno1: Detected Tx Unit Hang", EventKind.ADAPTER_HANG),
        ("[  +0.000123] igb 0000:01:00.0 eno1: Detected Tx Unit Hang", EventKind.ADAPTER_HANG),
        ("bond0: (slave eno1): link status definitely down, disabling slave", EventKind.CARRIER_LOST),
        ("nf_conntrack: nf_conntrack: table full, dropping packet", EventKind.CONNTRACK_FULL),
        ("corosync.service: Main process exited, code=killed, status=9/KILL", EventKind.EXITED),
        ("[status] notice: node lost quorum", EventKind.QUORUM_LOST),
        ("client watchdog expired - disable watchdog updates", EventKind.WATCHDOG_EXPIRED),
    ],
)
def test_message_without_a_program_prefix_is_recognised(line, kind):
    assert [event.kind for event in events(read(line))] == [kind]
    assert [event.kind for event in events(stream(line))] == [kind]


def test_other_log_text_is_not_parsed_as_unprefixed_message():
    reading = read(f"{PREFIX}{DOWN}\nthe backup failed at that time\n")
    assert (len(events(reading)), [line.number for line in reading.unknown]) == (1, [2])


def test_ring_numbers_show_that_a_log_without_timestamps_is_reversed():
    rings = ["1.9", "1.d", "1.11"]
    lines = [f"[TOTEM ] A new membership ({ring}) was formed. Members" for ring in rings]
    assert [event.detail for event in events(read("\n".join(lines[::-1])))] == rings


def test_two_excerpts_with_the_later_one_first_are_not_reversed():
    text = ""
    for stamp, ring, members in (("04:00:00", "1.d", "[2]: 1 2"), ("03:00:00", "1.9", "[1]: 1")):
        prefix = f"Mar 09 {stamp} oak corosync[7]:   "
        text += f"{prefix}[TOTEM ] A new membership ({ring}) was formed. Members\n"
        text += f"{prefix}[QUORUM] Members{members}\n"
    (log,) = logs(read(text))
    assert [(event.detail, event.members) for event in log.events] == [("1.9", ("1",)), ("1.d", ("1", "2"))]
    assert log.order is LineOrder.MIXED


def test_long_reversed_log_keeps_its_newest_events(monkeypatch):
    monkeypatch.setattr(recorder, "MAX_PENDING", 100)
    times = [LOGGED_S + second for second in range(MAX_STATE_EVENTS + 200)]
    (log,) = logs(stream("".join(f"{time_s:.1f} oak corosync[7]: {DOWN}\n" for time_s in reversed(times))))
    assert [event.time_s for event in log.events] == times[200:]
    assert (log.omitted, log.first_s, log.last_s) == (200, times[0], times[-1])


def test_boot_marker_in_a_reversed_log_gets_the_time_of_the_new_boot():
    lines = [f"{LOGGED_S + second:.1f} oak corosync[7]: {DOWN}" for second in (9000, 1, 0)]
    lines.insert(1, "-- Boot 0123abcd --")
    boots = [event.time_s for event in events(stream("\n".join(lines))) if event.kind is EventKind.BOOT]
    assert boots == [LOGGED_S + 9000]
