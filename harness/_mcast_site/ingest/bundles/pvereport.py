"""Splits the output of Proxmox VE's ``pvereport`` into the output of its commands.

A report has sections with headings such as ``==== info about network ====``. Each command is printed as a
comment after an empty line, and is followed by its output. The commands and headings are those of
``PVE/Report.pm`` in pve-manager 4.0 to 9.2.

Every item of a report is read, known to be irrelevant, or listed as an assumption.
"""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime
from email.utils import parsedate_to_datetime

from ..outputs.base.log_lines import is_log_line
from ..outputs.base.terminal_cleanup import displayed_lines
from ..outputs.firewall.iptables_listing import without_padding
from .catalogue import command_kind, file_kind, has_network_settings
from .model import Inputs, Member, Snapshot, Unread, unread_item
from .names import host_name

FORMAT = "pvereport"
_START = re.compile(
    r"^[> \t]*==== (?:general system info|info about [\w -]+) ====\s*$|^Process hostname\.\.\.", re.MULTILINE
)
_SECTION = re.compile(r"==== (?P<title>[\w ()-]+) ====")
_FOLDER_HEADING = re.compile(r"# output '/.*' file\(s\)")
_COMMAND = re.compile(r"# (?P<command>[a-z/].*?)(?: 2>.*| +\|.*)?")
_STANDARD_COMMAND = re.compile(
    r"hostname|date -R|pveversion --verbose|pvesubscription get|top -b .*|ip -details .*|iptables-save -c"
    r"|pvecm (?:nodes|status)|ha-manager status"
    r"|cat /etc/(?:hosts|(?:ceph|pve)/ceph\.conf|network/interfaces(?:\.d/\S+)?"
    r"|pve/(?:(?:corosync\.conf|datacenter\.cfg)|(?:firewall|local|sdn)/\S+))"
)
"""Matches the commands that print, or can follow, the files that are evaluated."""
_OUTPUT_START = re.compile(r"[A-Z*]|\d+: |table |# +(?:Generated|Warning)|==== ")
"""Matches the first line of a command's output. The lines of the evaluated files start differently."""
_IRRELEVANT_SECTION = re.compile(
    r"overall system load info|info about (?:storage.*|virtual (?:guests|machines)|jobs|replication|hardware"
    r"|bios|pci|block devices|disks|volumes)"
)
_IRRELEVANT_COMMAND = re.compile(
    r"hostname|date -R|lscpu|pveversion.*|pvesubscription get|pvesh get /cluster/resources .*|top -b .*"
    r"|apt-(?:cache|mark) .*|cat /etc/apt/.*|cat /proc/cmdline|grep .* /proc/cpuinfo"
)
"""Matches the general information that does not describe the network or the state of the cluster."""
_FAILURE = re.compile(r"ERROR: |cat: .*: (?:Permission denied|Input/output error)|.*: command not found$")
_ABSENT = re.compile(r"cat: .*: No such file or directory")
_PROMPT = re.compile(r"\[?\w+@[\w.-]+[: ][~/]\S* ?[#$]")
_PROGRESS = re.compile(r"(?:Process |dir2text ').*\.\.\.")
"""Matches the progress messages that a terminal shows before the report."""
_MAX_ITEMS = 200
_STATUS = "pvecm status"


@dataclass(frozen=True, slots=True, kw_only=True)
class _Item:
    """A command without its redirections and filters, and the indices of the lines of its output.

    The command is empty for the lines between a heading and the next command.
    """

    section: str
    command: str
    rows: range

    @property
    def path(self) -> str:
        return _path(self.command)


def is_pvereport(head: str) -> bool:
    """Return whether the start of a file contains a section heading of a report."""
    return _START.search(head) is not None


def read_pvereports(member: Member) -> Iterator[Inputs]:
    """Yield the content of each report in a file. Other text and log lines become a separate input file."""
    lines = list(displayed_lines(member.text()))
    starts = [at for at, line in enumerate(lines) if line == "==== general system info ===="]
    first = next((at for at, line in enumerate(lines) if _SECTION.fullmatch(line)), len(lines))
    starts = sorted({first, *starts})[:_MAX_ITEMS]
    outside = ["" if _PROGRESS.match(line) else line for line in lines]
    for number, (start, end) in enumerate(zip(starts, [*starts[1:], len(lines)], strict=True), start=1):
        stop = next((at for at in range(start, end) if _is_shell_prompt(lines[at])), end)
        if start < stop:
            outside[start:stop] = (line if is_log_line(line) else "" for line in lines[start:stop])
            name = member.name if len(starts) == 1 else f"{member.name}[{number}]"
            yield _read_report(replace(member, name=name), lines, range(start, stop))
    if any(line and not _is_shell_prompt(line) for line in outside):
        yield Inputs(members=(replace(member.with_text("\n".join(outside)), is_named=False),))


def _is_shell_prompt(line: str) -> bool:
    return _PROMPT.match(line) is not None


def _read_report(member: Member, lines: Sequence[str], span: range) -> Inputs:
    items = list(_items(lines, span))
    latest = {item.command: item for item in items if item.command}
    single = {command: "".join(lines[at] for at in item.rows) for command, item in latest.items()}
    host = host_name(single.get("hostname", "")) or member.host
    time = _time(single.get("date -R", ""))
    snapshot = Snapshot(name=member.name, format=FORMAT, host=host, collected_at=time)
    members: list[Member] = []
    unread, unparsed, reported = list(_truncation(snapshot, items)), [], []
    for item in items:
        command, path, body = item.command, item.path, lines[item.rows.start : item.rows.stop]
        kind = file_kind(path) if path else command_kind(command)
        name = f"{member.name}[{path or command or item.section}]"
        if (not any(body) and (path or kind is None)) or any(map(_ABSENT.match, body[:1])):
            continue
        part = replace(member, name=name, host=host, command=command, path=path, item=command)
        if kind is None and has_network_settings(path, command):
            unparsed.append(part.with_text("\n".join(body).strip()))
            if not path:
                reported.append(unread_item(name))
        elif kind is None or item is not latest[command]:
            if not (_IRRELEVANT_SECTION.fullmatch(item.section) or _IRRELEVANT_COMMAND.fullmatch(command)):
                reported.append(unread_item(name))
        elif problem := _problem(body, len(members)):
            unread.append(Unread(name=name, reason=problem, status="failed", host=host, command=command))
        else:
            rows = map(without_padding, body) if "tables-save" in command else body
            text = "\n" * item.rows.start + "\n".join(rows) + "\n"  # Keep the line numbers of the report.
            members.append(replace(part.with_text(text), kind=kind, snapshot=snapshot, is_named=False))
    return Inputs(
        members=tuple(members),
        snapshots=(snapshot,),
        unread=tuple(unread),
        guesses=tuple(reported),
        unparsed=tuple(unparsed),
    )


def _problem(body: Sequence[str], count: int) -> str:
    """Return why an output cannot be read after ``count`` other items, or an empty string."""
    if count >= _MAX_ITEMS:
        return "the report has too many items"
    return "the command failed on the node" if any(map(_FAILURE.match, body)) else ""


def _truncation(snapshot: Snapshot, items: Sequence[_Item]) -> Iterator[Unread]:
    """Detect a truncated report. A complete report always has further items after ``pvecm status``."""
    if _STATUS not in (item.command for item in items[:-1]):
        reason = f"the report is incomplete: it does not continue beyond `{_STATUS}`; create it again"
        yield Unread(
            name=snapshot.name, reason=reason, status="truncated", host=snapshot.host, command=_STATUS
        )


def _items(lines: Sequence[str], span: range) -> Iterator[_Item]:
    """Split a report at its headings and commands. Every other line belongs to exactly one item."""
    candidates = {at: match["command"] for at in span if (match := _COMMAND.fullmatch(lines[at]))}
    remaining, seen = Counter(candidates.values()), set[str]()
    section, command, first = "", "", span.start
    for at in span:
        heading, candidate = _SECTION.fullmatch(lines[at]), candidates.get(at, "")
        remaining[candidate] -= 1
        # A report runs each command once, so a file that repeats a command only mentions it in a comment.
        is_repeated = bool(_path(command)) and (candidate in seen or remaining[candidate] > 0)
        is_command = bool(candidate) and not is_repeated and _is_command(candidate, _path(command), lines, at)
        if heading or is_command or _FOLDER_HEADING.fullmatch(lines[at]):
            yield _Item(section=section, command=command, rows=range(first, at))
            section = heading["title"] if heading else section
            command, first = candidate if is_command else "", at + 1
            seen.add(command)
    yield _Item(section=section, command=command, rows=range(first, span.stop))


def _is_command(candidate: str, path: str, lines: Sequence[str], at: int) -> bool:
    """Return whether the comment in line ``at`` is a command. ``path`` is the file printed before it, if any.

    A report prints files unchanged, so their comments look like commands. If the file is evaluated, a comment
    ends it only if it is a standard command, or a supported command that is followed by command output.
    """
    if _STANDARD_COMMAND.fullmatch(candidate):
        return True
    if (file_kind(path) is None and not path.endswith(".fw")) or path.endswith("/ceph.conf"):
        return not lines[at - 1] or command_kind(candidate) is not None
    following = next(filter(None, lines[at + 1 : at + 3]), "")
    return command_kind(candidate) is not None and _OUTPUT_START.match(following) is not None


def _path(command: str) -> str:
    return command.removeprefix("cat ") if command.startswith("cat ") else ""


def _time(text: str) -> datetime | None:
    with suppress(ValueError, OverflowError):
        return parsedate_to_datetime(text)
    return None
