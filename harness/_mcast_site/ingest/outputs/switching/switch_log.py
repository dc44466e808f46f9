"""Parser for the logs of switches that run IOS, NX-OS, EOS or Junos, and for their copies on a syslog server.

Every message has a tag, such as LINK-3-UPDOWN or SNMP_TRAP_LINK_DOWN, which selects its meaning. An event
stores the tag, the port and the reason for disabling it, but no other text, which could contain a password.
"""

import re
from collections.abc import Collection, Iterator
from dataclasses import replace
from itertools import pairwise

from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.observation import Place
from _mcast_site.facts.switch_state import PortState, SwitchEvent, SwitchEventKind, SwitchLog, SwitchTime
from ..base.log_lines import MAX_WRAPS, is_log_line, is_wrapped
from ..base.output_format import ParseContext, define_format
from ..base.symptoms import is_alarming, is_prose
from ..base.text import Line
from ..cluster.logs.headers import LogClock
from .port_status import parse_disable_reason
from .switch_time import STAMP, convert_stamp, parse_uptime_stamp

SWITCH_LOG = "log of a switch"
_JUNOS_PROGRAMS = (
    "mib2d",
    "l2ald",
    "l2cpd",
    "eswd",
    "chassisd",
    "mgd",
    "dcd",
    "rpd",
    "lacpd",
    "alarmd",
    "craftd",
    "jddosd",
)
_JUNOS_TAG = r"[A-Z][A-Z\d]+(?:_[A-Z\d]+)+"
_CISCO_TAG = r"%(?P<tag>[A-Z][A-Z\d_-]{1,40}?-(?P<severity>[0-7])-[A-Z\d_]+) ?:"
_CISCO_MESSAGE = re.compile(rf"(?P<header>.{{0,160}}?){_CISCO_TAG} *(?P<text>.*)")
_JUNOS_MESSAGE = re.compile(
    rf"(?P<header>.{{0,120}}? )(?:/?[\w.-]+(?:\[\d+\])?:(?: %[A-Z\d]+-\d-| +)|[\w.-]+ (?:\d+|-) )"
    rf"(?P<tag>{_JUNOS_TAG})(?::| \[| -)(?P<text>.*)"
)
_STARTS = (
    # A configuration can quote a message too, but not after a timestamp or at the start of a line.
    r"^(?=(?:<\d+>)?(?:\d+: +)?%|.{0,100}?\d(?::\d\d|[dhw]: ))[^#!]{0,160}?"
    rf"(?:{_CISCO_TAG}|: SNMPD?_TRAP_| (?:{'|'.join(_JUNOS_PROGRAMS)})(?:\[\d+\]: |: | \d+ {_JUNOS_TAG} ))"
    r"|^\s*(?:Syslog logging: (?:en|dis)abled|Log Buffer \(\d+ bytes\))"
)
_COMMAND = re.compile(r"(?:do )?sh(?:ow?)? log(?:g\w*)?(?:$| ?\|| (?:log\w*|last|all|messages\S*|nvram)\b)")
_PORT = re.compile(
    r"\b(?:[a-z]{2,3}-\d+/\d+/\d+(?::\d)?|ae\d+"
    r"|(?:Gi|Fa|Te|Tw|Fo|Fi|Hu|Et|Po|port-channel)[A-Za-z-]*\d+(?:/\d+)*)(?P<unit>\.\d+)?\b"
)
_NAME_BEFORE = re.compile(r"\s*(?:<\d+>)?(?:\d+: +)?(?P<host>[A-Za-z\d][\w.-]*[^\W_]): ")
_NAME_AFTER = re.compile(r"\s+(?P<host>[A-Za-z\d][\w.-]*)\s")

_PORT_MESSAGES = (
    (r"PM-.*-ERR_DISABLE|ETH-4-ERRDISABLE", r"(?P<reason>\S+) error detected", PortState.ERROR_DISABLED),
    (r"ETHPORT-\d-IF_DOWN_ERROR_DISABLED", r"Reason: ?(?P<reason>[^)]*)|$", PortState.ERROR_DISABLED),
    (
        (
            r"\w+-.*(?:BLOCK_BPDUGUARD|UDLD_PORT_DISABLED)|STORM_CONTROL-.*-SHUTDOWN"
            r"|L2CPD_RECEIVE_BPDU_BLOCK_ENABLED|ESWD_BPDU_BLOCK_ERROR_DISABLED|ESWD_MAC_LIMIT_BLOCK"
        ),
        "",
        PortState.ERROR_DISABLED,
    ),
    (r"ETHPORT-\d-IF_DOWN_ADMIN_DOWN", "", PortState.SHUT_DOWN),
    (r"LINK-.*-CHANGED", r"administratively down", PortState.SHUT_DOWN),
    (r"SNMP_TRAP_LINK_DOWN", r'(?:ifAdminStatus |admin-status=")down', PortState.SHUT_DOWN),
    (r"SNMP_TRAP_LINK_DOWN|ETHPORT-\d-IF_DOWN\w*|\w+-5-PORT_INDIVIDUAL_DOWN", "", PortState.DOWN),
    (r"SNMP_TRAP_LINK_UP|ETHPORT-\d-IF_UP", "", PortState.UP),
    (r"LINE?(?:K|PROTO)-.*-UPDOWN", r"changed state to up", PortState.UP),
    (r"LINE?(?:K|PROTO)-.*-UPDOWN", r"changed state to \w*down", PortState.DOWN),
)
"""The tag, the text and the new state for the messages about ports. The first matching entry applies."""
_RESTARTS = {
    SwitchEventKind.RELOAD: r"SYS-.*-RELOAD|PLATFORM-2-PFM_SYSTEM_RESET|UI_REBOOT_EVENT",
    SwitchEventKind.RESTARTED: r"SYS-.*-(?:RESTART|SYSTEM_RESTARTED)|SNMP-5-COLDSTART|SNMPD?_TRAP_COLD_START",
}
_ROUTINE = re.compile(
    r"UI_\w+|(?:SEC_LOGIN|SSH|AAA|AUTHPRIV|PARSER|ACCOUNTING)-.*|PM-.*-ERR_RECOVER|SYS-.*-(?:CONFIG|LOG)\w*"
)
"""Matches logins and commands, and the attempt to recover a port, whose result is logged separately."""
_MAX_WARNING_SEVERITY = 4
_TERMINAL_WIDTH = 80
_NOTABLE = re.compile(r"SPANTREE|STP|LACP|PORT_CHANNEL|^EC-|MLAG|VPC|STACK|IGMP|PIM|STORM|ST_CTL|MAC_|DDOS")
"""Matches the tags that concern forwarding. Such a message is kept even if its severity is low or unknown."""
_NOT_CHECKED = "the logging settings and routine messages of switches"


def is_switch_message(text: str) -> bool:
    """Return whether a line is a log message in the format of a supported switch."""
    return re.match(_STARTS, text) is not None


def parse_subject(text: str) -> tuple[str, str]:
    """Return the tag and the port of a switch's message. Either is empty if the message lacks it."""
    message = _CISCO_MESSAGE.match(text) or _JUNOS_MESSAGE.match(text)
    if message is None:
        return "", ""
    port = _PORT.search(message["text"])
    return message["tag"], port[0] if port else ""


def _parse_origin(header: str, clock: LogClock) -> tuple[str, SwitchTime | None]:
    """Return the name of the switch and the time in the text that precedes a tag.

    A syslog server puts its own timestamp first. That time is used, because a server's clock is usually set.
    """
    stamp = STAMP.search(header)
    if stamp is None:
        return "", parse_uptime_stamp(header)
    # IOS prints its name before the time, if at all. Syslog servers and the other platforms print it after.
    named = _NAME_AFTER.match(header, stamp.end()) or _NAME_BEFORE.match(header, 0, stamp.start())
    host = named["host"] if named and not named["host"].isdecimal() else ""
    return host, convert_stamp(stamp, clock)


def _parse_meaning(
    tag: str, text: str, severity: int | None
) -> tuple[SwitchEventKind, PortState | None, str] | None:
    """Return the kind of a message, its port's new state and the reason. Return None if it is routine."""
    for tags, wording, state in _PORT_MESSAGES:
        if re.fullmatch(tags, tag) and (match := re.search(wording, text)):
            if state is not PortState.ERROR_DISABLED:
                return SwitchEventKind.PORT, state, ""
            # A feature that logs the disabling itself is named in the tag.
            reason = match.groupdict("").get("reason", tag)
            return SwitchEventKind.PORT, state, parse_disable_reason(reason)
    for kind, tags in _RESTARTS.items():
        if re.fullmatch(tags, tag):
            return kind, None, ""
    if tag == "ASCII-CFG-2-CONF_CONTROL" and text.startswith("System ready"):
        return SwitchEventKind.RESTARTED, None, ""
    is_severe = severity is not None and severity <= _MAX_WARNING_SEVERITY
    is_suspicious = is_alarming(text) or re.search(r"(?i)\b(?:down|offline)\b", text)
    if (is_severe or is_suspicious or _NOTABLE.search(tag)) and not _ROUTINE.fullmatch(tag):
        return SwitchEventKind.WARNING, None, ""
    return None


def _parse_event(
    context: ParseContext, line: Line, message: re.Match[str], host: str, time: SwitchTime | None
) -> SwitchEvent | None:
    severity = message.groupdict().get("severity")
    meaning = _parse_meaning(message["tag"], message["text"], int(severity) if severity else None)
    if meaning is None:
        return None
    kind, state, reason = meaning
    port = _PORT.search(message["text"]) if kind in {SwitchEventKind.PORT, SwitchEventKind.WARNING} else None
    # The state of a VLAN interface, a tunnel or a logical unit only follows the state of the ports.
    if kind is SwitchEventKind.PORT and (
        port is None or (port["unit"] and state is not PortState.ERROR_DISABLED)
    ):
        return None
    return SwitchEvent(
        where=host,
        at=context.at(line),
        kind=kind,
        tag=message["tag"],
        time=time,
        port=port[0].partition(".")[0] if port else "",
        state=state,
        reason=reason,
    )


def _log(context: ParseContext) -> None:
    """Parse the messages of one or more switches. The lines of other hosts remain unrecognised."""
    context.is_evaluated = True
    clock = LogClock(None)
    logs: dict[str, tuple[Place, list[SwitchEvent]]] = {}
    # The output of the command also contains settings, and continuations of messages.
    is_own_output = _COMMAND.match(context.block.command) is not None
    if not any(is_switch_message(line.text) for line in context.block.lines):
        is_own_output = (
            is_own_output and "messages" in context.block.command
        )  # another platform, unless Junos
    for line in _unwrapped(context):
        is_message = is_switch_message(line.text)
        is_included = _is_continuation(line.text, logs) or (is_own_output and _is_output(line.text, logs))
        if not is_message and not is_included:
            continue
        at = context.at(line)
        message = _CISCO_MESSAGE.match(line.text) or _JUNOS_MESSAGE.match(line.text)
        if message is not None:
            host, time = _parse_origin(message["header"], clock)
            # The name in a prompt is more reliable than a word next to a timestamp.
            if not host or (is_own_output and context.block.host):
                host = context.block.host
            _, events = logs.setdefault(host, (at, []))
            if event := _parse_event(context, line, message, host, time):
                events.append(event)
        elif is_message and not is_log_line(line.text):
            is_own_output = True  # This is the first line of show logging.
    if is_own_output and not logs and context.understood:
        logs[context.block.host] = (Place(source=context.block.source, line=min(context.understood)), [])
    for host, (at, events) in logs.items():
        context.facts.append(SwitchLog(where=host, at=at, events=tuple(events)))
    context.gaps.append(Gap(kind=GapKind.NOT_CHECKED, reason=_NOT_CHECKED))


def _unwrapped(context: ParseContext) -> Iterator[Line]:
    """Yield the lines, with each wrapped message in one line. Mark the continuations as recognised."""
    lines = context.block.lines
    for index, line in enumerate(lines):
        if line.number in context.understood:
            continue
        text = line.text
        if is_switch_message(text) and is_log_line(text):
            for previous, following in pairwise(lines[index : index + MAX_WRAPS + 1]):
                if not _is_wrapped_message(previous, following):
                    break
                # A terminal breaks a line within a word, and a mail program between words.
                text += ("" if len(previous.text) == _TERMINAL_WIDTH else " ") + following.text
                context.at(following)
        yield replace(line, text=text)


def _is_wrapped_message(previous: Line, line: Line) -> bool:
    """Return whether a line continues the previous line, and starts neither a message nor a sentence."""
    if line.number != previous.number + 1 or not is_wrapped(previous.text, line.text):
        return False
    is_sentence = re.match(r"[A-Z][a-z]*,? [a-z]", line.text)
    has_header = is_log_line(line.text) or is_switch_message(line.text) or STAMP.search(line.text, 0, 60)
    return not (is_sentence or has_header)


def _is_output(text: str, switches: Collection[str]) -> bool:
    """Return whether a line below the command is part of its output, and not text around a paste."""
    is_setting = bool(text) and not switches and not is_prose(text)
    return is_setting or text.startswith((" ", "\t")) or STAMP.search(text, 0, 60) is not None


def _is_continuation(text: str, switches: Collection[str]) -> bool:
    """Return whether a line is the banner after a restart, or an untagged message of a known switch."""
    if re.match(r"\s*(?:Cisco IOS|Technical Support: |Copyright \(c\) |Compiled \w{3} )", text):
        return True
    host, _ = _parse_origin(text[:200], LogClock(None))
    return bool(host) and host in switches


FORMATS = (
    define_format(
        SWITCH_LOG,
        _STARTS,
        _log,
        holds=("%", "_TRAP_", "Syslog logging: ", "Log Buffer (", *(f" {name}" for name in _JUNOS_PROGRAMS)),
        command=_COMMAND.pattern,
    ),
)
