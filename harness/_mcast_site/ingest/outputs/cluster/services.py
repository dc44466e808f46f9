"""Parser for the state of cluster services in ``systemctl status`` and ``systemctl is-active``."""

import re
from collections.abc import Iterator, Sequence
from itertools import takewhile

from _mcast_site.facts.gaps import GapKind
from _mcast_site.facts.hosts import ServiceState
from ..base.commands import normalise_command
from ..base.output_format import NEVER, ParseContext, define_format
from ..base.text import Line
from . import processes

_UNITS = (
    r"corosync(?:-qdevice|-qnetd)?|pacemaker|pcsd|pve-cluster|pve-ha-[lc]rm|watchdog-mux|sbd|dlm|cman"
    r"|keepalived"
)
_TITLE = re.compile(r"^\s*(?:\S{1,3} )?(?P<unit>[\w@.-]+)\.service(?: - .*)?$")
_ACTIVE = re.compile(
    r"^\s*Active: (?P<state>active|inactive|failed|activating|deactivating|reloading)\b"
    r"(?: \((?!Result)(?P<detail>[\w-]{1,20})\))?(?: \(Result: (?P<result>[\w-]{1,20})\))?"
)
_FIELD = re.compile(
    r"\s*(?:(?:Loaded|Drop-In|Docs|Process|Main PID|Cntrl PID|Control PID|Tasks|Memory|Mem peak|CPU|CGroup"
    r"|Invocation|Status|Duration|IO|IP|TriggeredBy):\s|[├└|`][─-]|(?:man:|https?://)\S+$)"
)
_UNMET = re.compile(r"\s*(?:Condition|Assert): start ")
_NAMED = re.compile(r"\s*(?:Loaded|CGroup): .*?/(?P<unit>[\w@.-]+)\.service\b")
_COMMAND = re.compile(
    r"(?:sudo )?(?:systemctl (?:-\S+ )*status|service) (?:-\S+ )*(?P<unit>[\w@-]+)(?P<rest>.*)"
)
_JOB = re.compile(rf"^\s*Job for (?P<unit>{_UNITS})\.service failed\b")
_HINT = re.compile(r"\s*(?:See [\"']systemctl status |Hint: Some lines were ellipsized)")
_BEGINS = (
    rf"^\s*(?:[^\w\s] |[xo] )?(?:(?:{_UNITS})\.service$|[\w@.-]+\.service - )|^\s*Loaded: \w+ \(/\S*\.service"
    rf"|{_ACTIVE.pattern}|{_JOB.pattern}"
)
"""Matches the start of any unit's status, so that other services are not mistaken for cluster services."""


def _parse(context: ParseContext) -> None:
    context.is_evaluated = True
    command = _COMMAND.match(context.block.command)
    requested = (
        command["unit"] if command and not re.match(r"(?:\.service)? (?!status)\w", command["rest"]) else ""
    )
    for lines in _units(context.block.lines):
        names = (_TITLE.match(line.text) or _NAMED.match(line.text) for line in lines)
        unit = next((match["unit"] for match in names if match), requested)
        if not unit or re.fullmatch(_UNITS, unit):
            _unit(context, unit, lines)
    for line in context.block.lines:
        if job := _JOB.match(line.text):
            context.add(line, ServiceState, unit=job["unit"], state="failed")
        elif context.understood and _HINT.match(line.text):
            context.at(line)


def _units(lines: Sequence[Line]) -> Iterator[list[Line]]:
    """Split the output by unit. A unit's title, "Loaded" line and "Active" line appear in this order."""
    unit: list[Line] = []
    reached = 0
    for line in lines:
        is_loaded = line.text.lstrip().startswith("Loaded: ")
        position = 1 if _TITLE.match(line.text) else 2 if is_loaded else 3 if _ACTIVE.match(line.text) else 0
        if 0 < position <= reached:
            yield unit
            unit = []
        reached = position or reached
        unit.append(line)
    yield unit


def _unit(context: ParseContext, unit: str, lines: Sequence[Line]) -> None:
    known = [line for line in lines if any(form.match(line.text) for form in (_TITLE, _FIELD, _UNMET))]
    for line in known:
        context.at(line)
        if _UNMET.match(line.text):
            context.report(line, "a start condition of the service is not met")
    for line in lines:
        if active := _ACTIVE.match(line.text):
            has_failed = active["detail"] == "auto-restart"
            context.add(
                line,
                ServiceState,
                unit=unit,
                state="failed" if has_failed else active["state"],
                result=active["result"] or "",
            )
            if not unit:
                context.report_missing(line, "the name of the service", GapKind.NOT_UNDERSTOOD)
            return
    if known:
        context.report_missing(known[0], "the state of the service", GapKind.NOT_UNDERSTOOD)


_QUERY = r"systemctl is-(?:active|failed|enabled)(?: \w[\w@.-]*)+$"
_ANSWER = r"(?:active|inactive|failed|activating|deactivating|reloading|enabled|disabled|masked|unknown)$"


def _answers(context: ParseContext) -> None:
    """Parse one state for each unit of the command. Any state that is not evaluated remains unrecognised."""
    context.is_evaluated = True
    units = [name.removesuffix(".service") for name in normalise_command(context.block.command).split()[2:]]
    filled = (line for line in context.block.lines if line.text)
    lines = list(takewhile(lambda line: re.match(_ANSWER, line.text), filled))
    if lines and len(lines) != len(units):
        context.report(lines[0], "the output does not have one line for each unit", GapKind.NOT_UNDERSTOOD)
        return
    for unit, line in zip(units, lines, strict=False):
        if re.fullmatch(_UNITS, unit) and _ACTIVE.match(f"Active: {line.text}"):
            context.add(line, ServiceState, unit=unit, state=line.text)
        elif line.text in {"active", "enabled"}:
            context.at(line)


FORMATS = (
    define_format("systemctl status", re.sub(r"\?P<\w+>", "?:", _BEGINS), _parse),
    define_format("systemctl is-active", NEVER, _answers, command=_QUERY, keeps=_ANSWER),
    *processes.FORMATS,
)
