"""Find status commands that printed nothing, because they hung or because their output was not copied."""

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise

from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.observation import Place
from .commands import normalise_command
from .text import Line, Prompt, parse_prompt

_ALWAYS_PRINTS = re.compile(
    r"(?:timeout \w+ |time )?(?P<name>pvecm (?:status|nodes)"
    r"|corosync-(?:quorumtool|cfgtool|qdevice-tool)(?= -[slnb])"
    r"|corosync-(?:quorumtool|cmapctl)$|pcs (?:\w+ )?status|crm status|crm.mon|cman.tool (?:status|nodes)"
    r"|tcpdump(?!.* -w)|omping|ping|systemctl status|ip(?: -(?!6)\w+)* (?:a|addr|address|l|link)(?: show)?$"
    r"|cat \S*corosync\.conf)[^|>&]*"
)
"""Matches commands that always produce output unless it is filtered or redirected."""
_FINDS_PROCESS = re.compile(
    r"(?:pgrep|pidof|ps)\b[^>&;]*?(?<!-v) [\"']?(?P<name>keepalived|corosync|pacemaker|pmxcfs)d?\b[^>&;]*"
)
_MAY_NAME_COMMAND = re.compile(
    r"tcpdump|pvecm|corosync|pcs |crm|cman|ping|systemctl|ip |keepalived|pacemaker|pmxcfs"
)
_INTERRUPTION = re.compile(r"(?:\^[CZ\\])+|\.\.\.|-+")
_NO_ENTRIES = "-- No entries --"


def silent_commands(lines: Sequence[Line], source: str, command: str) -> Iterator[Gap]:
    """Yield a gap for each status command that printed nothing.

    ``command`` is the command that produced all of the lines, if it is known.
    """
    printed = [line for line in lines if line.text and not _INTERRUPTION.fullmatch(line.text)]
    if any(line.text == _NO_ENTRIES for line in printed):
        yield Gap(kind=GapKind.NOT_CHECKED, reason="the logs for which journalctl found no entries")
    if command:
        yield from () if printed else _gap(command, Place(source=source, line=max(len(lines), 1)))
        return
    for line, following in pairwise((*printed, None)):
        typed = parse_prompt(line.text) if line and _MAY_NAME_COMMAND.search(line.text) else None
        if line and typed and (following is None or _is_other_prompt(following, typed)):
            yield from _gap(normalise_command(typed.command), Place(source=source, line=line.number))


def _is_other_prompt(line: Line, previous: Prompt) -> bool:
    """Return whether a line is the prompt of a new command.

    A repetition of the previous command counts as new only if both prompts include a host name.
    """
    typed = parse_prompt(line.text)
    return typed is not None and (typed.command != previous.command or bool(typed.host and previous.host))


def _gap(command: str, at: Place) -> Iterator[Gap]:
    if match := _ALWAYS_PRINTS.fullmatch(command):
        reason = f"`{match['name']}` printed nothing, so it hung or its output is missing"
        yield Gap(kind=GapKind.INCONCLUSIVE, reason=reason, at=at)
    elif match := _FINDS_PROCESS.fullmatch(command):
        reason = f"the search for a {match['name']} process printed nothing, so it is probably not running"
        yield Gap(kind=GapKind.INCONCLUSIVE, reason=reason, at=at)
