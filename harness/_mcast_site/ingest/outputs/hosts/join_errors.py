"""Parser for the errors of programs that could not join a group or send to it.

ENOBUFS ("No buffer space available") means that a socket has reached net.ipv4.igmp_max_memberships. ENODEV
and ENETUNREACH mean that no route leads to the group. Other calls fail with the same errors, so the line must
mention a join, or be part of a stack trace that does.
"""

import re
from collections.abc import Sequence

from _mcast_site.facts.host_multicast import JoinRefused
from _mcast_site.facts.hosts import GroupUnroutable
from ..base.output_format import ParseContext, define_format
from ..base.text import Line

_FULL = r"[Nn]o buffer space available|\bENOBUFS\b"
_NO_DEVICE = r"[Nn]o such device(?! or)|\bENODEV\b"
_JOIN = r"(?i:\bjoin|membership|JOIN_(?:SOURCE_)?GROUP)"
_SEND_FAILED = re.compile(r"omping: Cannot send message: (?P<error>Network is unreachable|No route to host)")
_TRACE = (
    r"^Traceback \(most recent call last\):$|\bjava\.(?:net|io)\.\w+Exception: (?:No buffer|No such device)"
)
_START = rf"^(?=.*?{_JOIN}).*?(?:{_FULL}|{_NO_DEVICE})|{_SEND_FAILED.pattern}|{_TRACE}"
_IN_TRACE = re.compile(rf"\s+\S|{_TRACE}|(?:OSError|socket\.error): ")
_HINTS = ("buffer space", "such device", "ENOBUFS", "ENODEV", "Cannot send message", "Traceback")
_GROUP = re.compile(
    r"\bgroup (?P<group>2(?:2[4-9]|3\d)(?:\.\d{1,3}){3})(?: on(?: interface)? (?P<interface>[\w.@-]+))?"
)


def _messages(lines: Sequence[Line]) -> list[list[Line]]:
    """Group the lines of each stack trace into one message. Every other line is a separate message."""
    messages: list[list[Line]] = []
    is_in_trace = False
    for line in lines:
        starts_trace = re.search(_TRACE, line.text) is not None
        is_in_trace = is_in_trace and not starts_trace and _IN_TRACE.match(line.text) is not None
        if not is_in_trace:
            messages.append([])
        messages[-1].append(line)
        is_in_trace = is_in_trace or starts_trace
    return messages


def _log(context: ParseContext) -> None:
    """Parse a log for failed multicast joins, and record one fact for each group that a host failed to join.

    Log lines that name no group are counted together.
    """
    found: dict[tuple[str, str], list[Line]] = {}
    unroutable: dict[tuple[str, str], Line] = {}
    for lines in _messages(context.block.lines):
        is_join = any(re.search(_JOIN, line.text) for line in lines)
        for line in lines:
            if failed := _SEND_FAILED.search(line.text):
                unroutable.setdefault(("send to the group", failed["error"].lower()), line)
            elif is_join and re.search(_NO_DEVICE, line.text):
                unroutable.setdefault(("join a group", "no such device"), line)
            elif is_join and re.search(_FULL, line.text):
                named = _GROUP.search(line.text)
                key = (named["group"], named["interface"] or "") if named else ("", "")
                found.setdefault(key, []).append(line)
            else:
                continue
            context.understood.update(part.number for part in lines)
    for (operation, error), line in unroutable.items():
        context.add(line, GroupUnroutable, operation=operation, error=error)
    for (group, interface), lines in found.items():
        context.add(lines[0], JoinRefused, group=group, interface=interface, times=len(lines))


FORMATS = (define_format("log of a program that joins groups", _START, _log, holds=_HINTS),)
