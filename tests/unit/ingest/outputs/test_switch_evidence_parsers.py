"""The parsers for the logs, port states, counters and clocks of switches."""

from datetime import UTC, datetime

import pytest

from _mcast.secrets import redact
from _mcast_site.collect.switches import SWITCHES, format_instructions
from _mcast_site.facts.gaps import GapKind
from _mcast_site.facts.logs import NodeLog
from _mcast_site.facts.switch_state import PortCounters, PortStatus, SwitchClock, SwitchLog, SwitchUptime
from _mcast_site.ingest.outputs.read import FORMATS, read

DOWN = "%LINK-3-UPDOWN: Interface GigabitEthernet1/0/2, changed state to down"


def facts(text, kind):
    return [fact for fact in read(text).facts if isinstance(fact, kind)]


def events(text):
    return [event for log in facts(text, SwitchLog) for event in log.events]


def clock_text(time):
    return f"{datetime.fromtimestamp(time.local_s, UTC):%m-%d %H:%M:%S}"


@pytest.mark.parametrize(
    ("header", "host", "zone_s", "is_set", "has_year"),
    [
        ("Mar 11 02:14:00.120: ", "", None, True, False),
        ("000123: *Mar 11 02:14:00: ", "", None, False, False),
        (".Mar 11 2025 02:14:00.120 CET: ", "", 3600, True, True),
        ("Mar 11 02:14:00 Berlin: ", "", None, True, False),
        ("<187>52: sw1: Mar 11 02:14:00.120 UTC: ", "sw1", 0, True, False),
        ("Mar 11 02:14:00 10.0.0.2 52: *Mar  1 00:09:00.120: ", "10.0.0.2", None, True, False),
        ("2025-03-11T02:14:00.5+01:00 sw1 Ebra: ", "sw1", 3600, True, True),
        ("2025 Mar 11 02:14:00 CORE ", "CORE", None, True, True),
        ("2025 Mar 11 02:14:00 EST sw1 ", "sw1", -18000, True, True),
    ],
)
def test_log_header_gives_host_and_time(header, host, zone_s, is_set, has_year):
    (event,) = events(header + DOWN)
    time = event.time
    assert (event.where, clock_text(time)) == (host, "03-11 02:14:00")
    assert (time.utc_offset_s, time.is_set, time.has_year) == (zone_s, is_set, has_year)


def test_uptime_stamp_is_kept_only_if_it_is_exact():
    exact, coarse = events(f"01:02:03: {DOWN}\n3w4d: {DOWN}")
    assert (exact.time.local_s, exact.time.is_uptime, coarse.time) == (3723, True, None)


@pytest.mark.parametrize(
    ("message", "expected"),
    [
        (
            "%PM-4-ERR_DISABLE: link-flap error detected on Te1/1/1, putting",
            "Te1/1/1 error-disabled link-flap",
        ),
        ("%PM-4-ERR_DISABLE: vmps error detected on Gi0/1, putting", "Gi0/1 error-disabled vmps"),
        (
            "%PM-4-ERR_DISABLE: security-violation error detected on Gi0/1, putting",
            "Gi0/1 error-disabled security-violation",
        ),
        (
            "Ebra: %ETH-4-ERRDISABLE: lacp-rate-limit error detected on Ethernet3.",
            "Ethernet3 error-disabled lacp-rate-limit",
        ),
        (
            "eswd[7]: ESWD_MAC_LIMIT_BLOCK: MAC limit (4) exceeded at ge-0/0/6.0: shutting down",
            "ge-0/0/6 error-disabled port-security",
        ),
        ("%$ VDC-1 %$ %ETHPORT-5-IF_UP: Interface Ethernet1/3 is up in mode trunk", "Ethernet1/3 up "),
        ("%LINK-5-CHANGED: Interface Gi0/1, changed state to administratively down", "Gi0/1 shut-down "),
        (
            "Ebra: %ETH-4-ERRDISABLE: bpduguard error detected on Ethernet3.",
            "Ethernet3 error-disabled bpdu-guard",
        ),
        (
            "%ETHPORT-5-IF_DOWN_ERROR_DISABLED: Interface Ethernet1/1 is down (Reason:UDLD Loop)",
            "Ethernet1/1 error-disabled udld",
        ),
        ("%ETHPORT-5-IF_UP: Interface Ethernet1/3 is up in mode trunk", "Ethernet1/3 up "),
        ("mib2d[7]: SNMP_TRAP_LINK_DOWN: ifIndex 5, ifAdminStatus up(1), ifName xe-0/0/1", "xe-0/0/1 down "),
        (
            "l2cpd[7]: L2CPD_RECEIVE_BPDU_BLOCK_ENABLED: BPDU_PROTECT: Interface ge-0/0/6 is DOWN",
            "ge-0/0/6 error-disabled bpdu-guard",
        ),
    ],
)
def test_port_message_gives_port_state_and_reason(message, expected):
    (event,) = events(f"Mar 11 02:14:00 CORE {message}")
    assert (event.where, f"{event.port} {event.state.value} {event.reason}") == ("CORE", expected)


def test_settings_and_routine_messages_are_neither_events_nor_problems():
    parsed = read(
        "sw1#show logging\nSyslog logging: enabled (0 messages dropped)\n    Console logging: level errors\n"
        "Mar 11 02:14:00: %SEC_LOGIN-4-LOGIN_FAILED: Login failed\n"
        "Mar 11 02:14:01: %LINEPROTO-5-UPDOWN: Line protocol on Interface Vlan40, changed state to down\n"
    )
    assert [log.events for log in parsed.facts] == [()]
    assert {gap.kind for gap in parsed.gaps} == {GapKind.NOT_CHECKED}


@pytest.mark.parametrize(
    "message",
    [
        "%PARSER-5-CFGLOG_LOGGEDCMD: User:admin  logged command:snmp-server community hunter2 RO",
        "%PARSER-5-CFGLOG_LOGGEDCMD: User:admin  logged command:username bob secret 0 hunter2",
        "%AAA-6-AAA_ACCOUNTING_MESSAGE: update:192.0.2.1@pts/0:admin:snmp-server community hunter2 (SUCCESS)",
        "mgd[7]: UI_CMDLINE_READ_LINE: User 'admin', command 'set snmp community hunter2 '",
    ],
)
def test_logged_commands_do_not_reveal_secrets(message):
    line = f"Mar 11 02:14:00 sw1 {message}"
    assert "hunter2" not in repr(events(line)) + redact(line)


@pytest.mark.parametrize(
    ("row", "expected"),
    [
        ("Gi1/0/2   connected to n2    notconnect   40     auto   auto 10/100/1000BaseTX", ("down", "")),
        ("mgmt0     --                 connected routed    full    1000    --", ("up", "")),
        ("Et5       n2                 errdisabled  in Po5 full   10G    10GBASE-SR", ("error-disabled", "")),
        (
            "Eth1/2    n2                 linkFlapE 40        auto    auto    10g",
            ("error-disabled", "link-flap"),
        ),
        ("Gi1/0/2   n2                 err-disabled psecure-violation", ("error-disabled", "port-security")),
        ("Eth1/2    n2                 down      BPDUGuard errDisable", ("error-disabled", "bpdu-guard")),
        ("Gi1/0/2                      disabled     40     auto   auto 10/100/1000BaseTX", ("shut-down", "")),
        (
            "Gi1/0/2                      strange      40     auto   auto 10/100/1000BaseTX",
            ("inactive", "strange"),
        ),
    ],
)
def test_status_row_gives_state_and_reason(row, expected):
    (status,) = facts(f"sw1#show interfaces status\n{row}", PortStatus)
    assert (status.state.value, status.reason) == expected


@pytest.mark.parametrize(
    "text",
    [
        "sw1#show logging\nW 03/11/25 02:14:00 00332 FFI: port 2 disabled: error",
        f"sw1#show logging\nMar 11 02:14:00: {DOWN}\n\nError: the node was fenced",
        "sw1#show version\nsw1 uptime is 1 day\n\nError: the node was fenced",
        "sw1#show clock\n09:10:40.857 UTC Tue Mar 11 2025\nError: the node was fenced",
    ],
)
def test_foreign_text_below_a_command_is_not_swallowed(text):
    assert [line.text for line in read(text).unknown] == text.splitlines()[-1:]


def test_message_that_a_configuration_quotes_is_not_an_event():
    assert events(f'event manager applet watch\n event syslog pattern "{DOWN}"') == []


def test_syslog_server_file_yields_events_of_switches_and_of_nodes():
    parsed = read(
        f"Mar 11 02:14:00 sw1 52: {DOWN}\n"
        "Mar 11 02:14:02 n1 corosync[1]:   [KNET  ] link: host: 2 link: 0 is down\n"
        f"Mar 11 02:14:03 sw2 7: {DOWN}\n"
    )
    logs = [fact for fact in parsed.facts if isinstance(fact, SwitchLog | NodeLog)]
    assert [(log.where, len(log.events)) for log in logs] == [("sw1", 1), ("n1", 1), ("sw2", 1)]


@pytest.mark.parametrize("platform", ["cisco-ios", "cisco-nxos", "arista-eos", "junos", "junos-els"])
def test_collector_suggests_commands_that_select_a_parser(platform):
    commands = SWITCHES[platform].events
    assert all(command in format_instructions(platform) for command in commands)
    selected = {shape.name for shape in FORMATS for c in commands if shape.command and shape.command.match(c)}
    assert {"show clock", "log of a switch"} <= selected


def test_unreadable_status_row_is_reported():
    parsed = read("sw1#show interfaces status\nGi1/0/2   n2   ???")
    assert GapKind.UNEXPLAINED in {gap.kind for gap in parsed.gaps}


def test_terse_listing_omits_logical_units():
    text = "Interface    Admin Link Proto\nge-0/0/1     down  down\nge-0/0/1.0 up down\nae0  up  up"
    assert [(s.port, s.state.value) for s in facts(text, PortStatus)] == [
        ("ge-0/0/1", "shut-down"),
        ("ae0", "up"),
    ]


IOS = """GigabitEthernet1/0/2 is up, line protocol is up (connected)
  Hardware is Gigabit Ethernet, address is 0200.0000.0002
  Input queue: 0/75/0/0 (size/max/drops/flushes); Total output drops: 7
     1000 packets input, 64000 bytes, 0 no buffer
     5 input errors, 4 CRC, 0 frame, 0 overrun, 0 ignored
     2000 packets output, 128000 bytes, 0 underruns
"""
NXOS = """Ethernet1/2 is up
admin state is up, Dedicated Interface
  Hardware: 1000/10000 Ethernet, address: 0200.0000.0002
  RX
    1000 input packets  64000 bytes
    0 runts  0 giants  4 CRC  0 no buffer
    5 input error  0 short frame  0 overrun   0 underrun  0 ignored
  TX
    2000 output packets  128000 bytes
    0 lost carrier  0 no carrier  0 babble  7 output discard
"""
JUNOS = """Physical interface: ge-0/0/2, Enabled, Physical link is Up
  Link-level type: Ethernet, MTU: 1514, BPDU Error: None, Ethernet-Switching Error: None
   Input  packets:                 1000                    0 pps
   Output packets:                 2000                    0 pps
  Input errors:
    Errors: 5, Drops: 1, Framing errors: 4, Runts: 0
  Output errors:
    Carrier transitions: 1, Errors: 0, Drops: 7, Collisions: 0
    CRC/Align errors                         4                0
  Logical interface ge-0/0/2.0 (Index 333) (SNMP ifIndex 606)
     Input  packets:                  9
"""


@pytest.mark.parametrize("text", [IOS, NXOS, JUNOS, IOS.replace("\n  ", "\n").replace("\n   ", "\n")])
def test_interface_details_give_counters(text):
    (port,) = facts(text, PortCounters)
    assert (port.received, port.sent, port.input_errors, port.crc_errors, port.output_drops) == (
        1000,
        2000,
        5,
        4,
        7,
    )
    assert read(text).unknown == ()


@pytest.mark.parametrize(
    "text",
    [
        IOS.replace("up, line protocol is up (connected)", "down, line protocol is down (err-disabled)"),
        NXOS.replace("2 is up", "2 is down (linkFlapErrDisabled)"),
        JUNOS.replace("BPDU Error: None", "BPDU Error: Detected"),
    ],
)
def test_interface_details_show_disabled_port(text):
    assert [status.state.value for status in facts(text, PortStatus)] == ["error-disabled"]


def test_counter_tables_are_merged_by_port_and_giants_are_not_damage():
    (port,) = facts(
        "Port    Align-Err FCS-Err Xmit-Err Rcv-Err UnderSize OutDiscards\nEth1/1  0  4  0  900  --  7\n\n"
        "Port    Giants SQETest-Err\nEth1/1  896  --\n",
        PortCounters,
    )
    assert (port.damaged, port.output_drops) == (4, 7)


@pytest.mark.parametrize(
    "text",
    [
        "sw1#show clock\n*09:10:40.857 UTC Tue Mar 11 2025",
        "sw1#show clock\nTue Mar 11 09:10:40 2025\nTimezone: UTC",
        "admin@sw1> show system uptime\nCurrent time: 2025-03-11 09:10:40 UTC",
    ],
)
def test_clock_is_parsed(text):
    assert [clock_text(clock.time) for clock in facts(text, SwitchClock)] == ["03-11 09:10:40"]


@pytest.mark.parametrize(
    "text",
    [
        "sw1#show version\nsw1 uptime is 1 day, 1 hour, 1 minute",
        "sw1#show version\nKernel uptime is 1 day(s), 1 hour(s), 1 minute(s), 0 second(s)",
        (
            "admin@sw1> show system uptime\nCurrent time: 2025-03-11 09:10:40 UTC\n"
            "System booted: 2025-03-10 08:09:40 UTC (1d 01:01 ago)"
        ),
    ],
)
def test_uptime_is_parsed(text):
    assert [uptime.uptime_s for uptime in facts(text, SwitchUptime)] == [90060]
