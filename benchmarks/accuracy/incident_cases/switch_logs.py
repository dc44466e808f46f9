"""Write the configuration and the log of each switch, as an administrator would save them."""

from datetime import UTC, datetime
from random import Random
from zoneinfo import ZoneInfo

from benchmarks.accuracy.diagnosis_cases.sites import Port, Switch
from benchmarks.accuracy.diagnosis_cases.switch_files import switch_files
from benchmarks.accuracy.incident_cases.cases import SWITCH, Case
from benchmarks.accuracy.incident_cases.journals import HISTORY_S, Record

_Lines = list[tuple[float, str]]
_PROTOCOL = "%LINEPROTO-5-UPDOWN: Line protocol on Interface {port}, changed state to "
_TRAP = (
    "mib2d[1734]: SNMP_TRAP_LINK_{0}: ifIndex {{index}}, ifAdminStatus up(1), "
    "ifOperStatus {1}, ifName {{port}}"
)
_MESSAGES: dict[str, dict[str, _Lines]] = {
    "ios": {
        "carrier-down": [
            (0, _PROTOCOL + "down"),
            (1, "%LINK-3-UPDOWN: Interface {port}, changed state to down"),
        ],
        "carrier-up": [(0, "%LINK-3-UPDOWN: Interface {port}, changed state to up"), (1, _PROTOCOL + "up")],
        "boot": [
            (-9, "%SYS-5-CONFIG_I: Configured from memory by console"),
            (
                -6,
                "%SYS-5-RESTART: System restarted --\nCisco IOS Software, C2960X Software, Version 15.2(7)E8",
            ),
        ],
        "routine": [(0, "%SEC_LOGIN-5-LOGIN_SUCCESS: Login Success [user: oxidized] [Source: 192.0.2.40]")],
    },
    "nxos": {
        "carrier-down": [(0, "%ETHPORT-5-IF_DOWN_LINK_FAILURE: Interface {port} is down (Link failure)")],
        "carrier-up": [
            (0, "%ETHPORT-5-SPEED: Interface {port}, operational speed changed to 1 Gbps"),
            (0.1, "%ETHPORT-5-IF_UP: Interface {port} is up in mode {mode}"),
        ],
        "reload": [(-2, "%PLATFORM-2-PFM_SYSTEM_RESET: Manual system restart from Command Line Interface")],
        "boot": [
            (-8, "%MODULE-5-MOD_OK: Module 1 is online (Serial number: FDO00000000)"),
            (-5, "%ASCII-CFG-2-CONF_CONTROL: System ready"),
        ],
        "routine": [
            (0, "%AUTHPRIV-6-SYSTEM_MSG: pam_unix(dcos_sshd:session): session closed for user oxidized")
        ],
    },
    "eos": {
        "carrier-down": [(0, "Ebra: " + _PROTOCOL.replace("{port}", "{port}{description}") + "down")],
        "carrier-up": [(0, "Ebra: " + _PROTOCOL.replace("{port}", "{port}{description}") + "up")],
        "boot": [(-7, "SuperServer: %SYS-5-SYSTEM_RESTARTED: System restarted")],
        "routine": [
            (0, "ConfigAgent: %SYS-5-CONFIG_I: Configured from console by admin on vty3 (192.0.2.40)")
        ],
    },
    "junos": {
        "carrier-down": [(0, _TRAP.format("DOWN", "down(2)"))],
        "carrier-up": [(0, _TRAP.format("UP", "up(1)"))],
        "reload": [(-3, "mgd[5120]: UI_REBOOT_EVENT: System rebooted by 'admin'")],
        "boot": [
            (-30, "/kernel: Copyright (c) 1996-2023, Juniper Networks, Inc."),
            (-12, "snmpd[1741]: SNMPD_TRAP_COLD_START: trap_generate_cold: SNMP trap: cold start"),
        ],
        "routine": [(0, "mgd[4410]: UI_LOGIN_EVENT: User 'oxidized' login, class 'j-read-only' [4410]")],
    },
}
_LOG_HEADINGS = {
    "ios": "{name}#show logging\nSyslog logging: enabled (0 messages dropped, 0 flushes, 0 overruns)\n\n"
    "Log Buffer (16384 bytes):\n",
    "nxos": "{name}# show logging logfile",
    "eos": "{name}#show logging\nSyslog logging: enabled\n\nLog Buffer:",
    "junos": "admin@{name}> show log messages | no-more",
}
_CLOCKS = {
    "ios": "{name}#show clock\n{time:%T}.000 {time:%Z %a %b %-d %Y}",
    "nxos": "{name}# show clock\n{time:%T}.000 {time:%Z %a %b %d %Y}\nTime source is NTP",
    "eos": "{name}#show clock\n{time:%a %b %e %T %Y}\nTimezone: {time.tzinfo}",
    "junos": "admin@{name}> show system uptime | match Current\nCurrent time: {time:%F %T %Z}",
}
_LOSES_LOG_AT_RESTART = ("ios", "eos")


def _list_port_lines(switch: Switch, port: Port, kind: str, at_s: float, *, is_described: bool) -> _Lines:
    values = {
        "port": port.name,
        "index": 500 + switch.ports.index(port),
        "mode": "trunk" if port.trunk else "access",
        "description": f" ({port.peer} {port.peer_port})" if is_described and port.peer else "",
    }
    return [(at_s + delay_s, text.format(**values)) for delay_s, text in _MESSAGES[switch.vendor][kind]]


def _list_lines(case: Case, record: Record, switch: Switch, rng: Random) -> _Lines:
    messages, ports = _MESSAGES[switch.vendor], {port.name: port for port in switch.ports}
    events = [event for event in record.events if event.device == switch.name]
    changes = [(ports[event.subject], event.kind, event.at_s) for event in events]
    # The last port leads to an office device, which goes down and up every day and sometimes near the onset.
    flaps_s = [rng.uniform(-HISTORY_S, case.age_s - 60) for _ in range(8)]
    if rng.random() < 0.6:
        flaps_s.append(rng.uniform(-20, 2))
    for at_s in flaps_s:
        changes.append((switch.ports[-1], "carrier-down", at_s))
        changes.append((switch.ports[-1], "carrier-up", at_s + rng.uniform(3, 9)))
    lines = []
    for port, kind, at_s in changes:
        lines += _list_port_lines(switch, port, kind, at_s, is_described=case.site.descriptions)
    for _ in range(12):
        lines.append((rng.uniform(-HISTORY_S, case.age_s), messages["routine"][0][1]))
    if case.kind == SWITCH and switch.index == 0:
        lines = [line for line in lines if not 0 <= line[0] < case.duration_s]
        if switch.vendor in _LOSES_LOG_AT_RESTART:
            lines = [line for line in lines if line[0] > 0]
        elif rng.random() < 0.5:
            lines += messages["reload"]
        lines += [(case.duration_s + delay_s, text) for delay_s, text in messages["boot"]]
    return sorted(lines)


def _format_log(case: Case, record: Record, switch: Switch, rng: Random) -> str:
    zone = rng.choice((UTC, ZoneInfo(case.site.zone)))
    error_s = rng.choice((0, 0, rng.uniform(-900, 900)))
    text = []
    if rng.random() < 0.5:
        # The administrator reads the clock shortly after the nodes were collected.
        now = datetime.fromtimestamp(record.collected_s + rng.uniform(20, 120) + error_s, zone)
        text.append(_CLOCKS[switch.vendor].format(name=switch.name, time=now))
    text.append(_LOG_HEADINGS[switch.vendor].format(name=switch.name))
    for at_s, message in _list_lines(case, record, switch, rng):
        time = datetime.fromtimestamp(record.collected_s - case.age_s + at_s + error_s, zone)
        prefixes = {
            # IOS marks the time of an unsynchronised clock with an asterisk.
            "ios": f"{'*' * bool(error_s)}{time:%b %e %T}.{time.microsecond // 1000:03}:",
            "nxos": f"{time:%Y %b %e %T} {switch.name}",
            "eos": f"{time:%b %e %T} {switch.name}",
            "junos": f"{time:%b %e %T}  {switch.name}",
        }
        text.append(f"{prefixes[switch.vendor]} {message}")
    return "\n".join(text) + "\n"


def format_switch_files(case: Case, record: Record) -> dict[str, str]:
    """Return the text of each file by its name. This adds an unrelated port to each switch of the case."""
    rng, site = Random(f"switch logs {case.seed}"), case.site
    for switch in site.switches:
        switch.add_port(
            peer=rng.choice(("printer2", "ap-hall", "desk14")), peer_port="eth0", vlan=site.spare_vlan
        )
    files, has_logs = switch_files(site), rng.random() < 0.7
    for switch in site.switches:
        if switch.vendor == "junos":
            for port in switch.ports:
                edge = "" if port.trunk else " edge"
                files[f"{switch.name}.cfg"] += f"set protocols rstp interface {port.name}{edge}\n"
        if has_logs:
            files[f"{switch.name}-log.txt"] = _format_log(case, record, switch, rng)
    return files
