"""Parser for the state of the cluster's daemons in the output of ``ps``."""

import re

from _mcast_site.facts.logs import SuspendedCorosync
from ..base.output_format import ParseContext, define_format
from ..base.text import Line

_HEADER = r"^(?=.*\bPID\b)(?=.*\bS(?:TAT)?\b)[A-Z%\s]+ (?:CMD|COMMAND)$"
_AUX_COLUMNS = ("USER", "PID", "%CPU", "%MEM", "VSZ", "RSS", "TTY", "STAT", "START", "TIME", "COMMAND")
_AUX_ROW = r"^\S+ +\d+ +\d+\.\d +\d+\.\d +\d+ +\d+ \S+ +[A-Zt]\S* +\S+ +\d+:\d\d .*\bcorosync\b"
"""Matches a row of ``ps aux | grep corosync``, which has no header."""
_OTHER_DAEMON = re.compile(r"corosync-q\w+|pmxcfs|pacemaker[\w-]+|pve-ha-\w+|watchdog-mux|sbd:?|keepalived")
_FREEZER = re.compile(r"do_fre|__refr|refrig")
"""Matches the kernel functions in which the processes of a frozen cgroup wait, cut to the default width."""


def _parse(context: ParseContext) -> None:
    context.is_evaluated = True
    columns: tuple[str, ...] = _AUX_COLUMNS
    instances: list[tuple[Line, str]] = []
    for line in context.block.lines:
        if re.match(_HEADER, line.text):
            columns = tuple(line.text.split())
            context.at(line)
            continue
        values = line.text.split(maxsplit=len(columns) - 1)
        row = dict(zip(columns, values, strict=False))
        if len(values) < len(columns) or not row["PID"].isdigit():
            continue
        context.at(line)
        program = values[-1].lstrip("|\\_ ").partition(" ")[0].rpartition("/")[2]
        suspension = _find_suspension(row)
        if program == "corosync":
            instances.append((line, suspension))
        elif suspension and _OTHER_DAEMON.fullmatch(program):
            context.report(line, "a cluster daemon is suspended")
    for line, suspension in instances:
        if suspension and len(instances) > 1:
            context.report(
                line, "one of several corosync processes is suspended; it may belong to a container"
            )
        elif suspension:
            context.add(line, SuspendedCorosync, how=suspension)


def _find_suspension(row: dict[str, str]) -> str:
    """Describe how the process in a row is suspended. Return an empty string if it can run."""
    if _FREEZER.match(row.get("WCHAN", "")):
        return SuspendedCorosync.FROZEN
    state = row.get("STAT") or row.get("S", "")
    return {"T": SuspendedCorosync.SIGNALLED, "t": SuspendedCorosync.TRACED}.get(state[:1], "")


FORMATS = (define_format("ps", f"{_HEADER}|{_AUX_ROW}", _parse),)
