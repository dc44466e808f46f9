"""Recognise log messages that were pasted without their prefix, or quoted in a sentence."""

import re
from functools import cache

from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.logs import LogEvent, classify_event
from _mcast_site.ingest.outputs.base.log_lines import is_log_line
from . import corosync_messages
from .headers import split_timestamp
from .host_messages import PROGRAMS
from .procedure_messages import find_steps

_ORIGINS = (
    ("corosync", ""),
    ("corosync", "link: "),
    ("corosync", "host: "),
    ("pmxcfs", ""),
    ("pmxcfs", "[main] "),
    ("pmxcfs", "[main] notice: "),
    ("pmxcfs", "[main] crit: "),
    ("kernel", ""),
    ("kernel", "bridge: "),
    ("watchdog-mux", ""),
    ("pve-ha-crm", ""),
    ("pacemaker-controld", ""),
    ("sbd", ""),
    ("corosync-qdevice", ""),
    ("Keepalived_vrrp", ""),
)
"""The programs to try, each with a stand-in for the subsystem and severity that precede its messages."""
_GENERIC = frozenset({EventKind.WARNING, EventKind.CONFIG_ERROR, EventKind.SOCKET_ERROR, EventKind.BOOT})
"""The events whose messages, such as "configuration error", could come from any program."""
_MIN_MATCHED = 16
"""The number of characters that a rule must match to identify the program."""
_MAX_LENGTH = 600
_SUBSYSTEM = re.compile(r"^\[[A-Z]+ *\] +")
_QUOTED = re.compile(
    r"`([^`]+)`|\"([^\"]+)\"|\u201c([^\u201d]+)\u201d|(?<!\w)'([^']+)'|[a-z] [a-z]+: +([^`\"']+)$"
)


def restore_prefix(line: str) -> tuple[str, str] | None:
    """Return the program that logs the message in a line, and the message as a complete log line.

    Return None if the line contains no known message. A quotation counts only if it reports a fault, because
    the sentence may state that a message is missing.
    """
    line = line[:_MAX_LENGTH].strip().removeprefix("- ").removeprefix("* ")
    if line.startswith(("#", "!")):
        return None
    quotations = [] if is_log_line(line) else ["".join(groups) for groups in _QUOTED.findall(line)]
    for text in (line, *quotations):
        stamp, message = split_timestamp(text)
        message = _SUBSYSTEM.sub("", message)
        for program, prefix in _ORIGINS:
            if _is_known(program, prefix, message, needs_fault=text is not line):
                return program, f"{stamp}{program}: {prefix}{message}"
    return None


def _is_known(program: str, prefix: str, message: str, *, needs_fault: bool) -> bool:
    if len(message) < _MIN_MATCHED:
        return False
    if not needs_fault and not prefix and find_steps(program, message):
        return True
    text = prefix + message
    for pattern, kind in _distinctive_patterns(program):
        match = pattern.match(text)
        if match and match.end() - len(prefix) >= _MIN_MATCHED:
            return not needs_fault or classify_event(LogEvent(kind=kind)) == "fault"
    return False


@cache
def _distinctive_patterns(program: str) -> tuple[tuple[re.Pattern[str], EventKind], ...]:
    """Return the message patterns that identify a program, each with its event."""
    found = []
    for rule in PROGRAMS.get(program, corosync_messages.RULES):
        kind = rule.meaning
        # A pattern that starts with a wildcard matches a keyword in any text.
        if isinstance(kind, EventKind) and kind not in _GENERIC and not rule.pattern.pattern.startswith("."):
            found.append((rule.pattern, kind))
    return tuple(found)
