"""Syntax parser for Comware and Huawei VRP configurations, whose blocks are called views.

A ``#`` ends a view regardless of indentation, because older releases also indent system view lines. In
unindented text and in terminal sessions, a view extends to ``quit`` or to the command that opens the next
view. The syntax follows the output of ``display current-configuration`` and the vendors' configuration
guides.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from _mcast_site.ingest.outputs.base.text import Line
from ..base.line_coverage import LineCoverage
from .blocks import nest
from .clauses import Statement, record

_PROMPT = re.compile(r"^[<\[][~*]?(?P<where>[A-Za-z][\w./:~-]{0,80})[>\]] ?(?P<command>.*)$")
_VIEW = re.compile(
    r"-(?:(?P<vlan>vlan)(?P<number>\d{1,4})|(?P<snooping>(?:igmp|mld)-snooping)"
    r"|(?P<port>(?:(?:Ten-|X|M-)?Gigabit|Fast)?Ethernet[\d/.:]+|(?:Twenty-Five|Forty|Hundred)GigE[\d/:]+"
    r"|\d+GE[\d/:]+|(?:Vlan-interface|Vlanif|Bridge-Aggregation|Eth-Trunk)\d+))$"
)
"""Extracts the name of the current configuration view from a CLI prompt.

The name is needed if the input lacks the command that opened the view.
"""
_HEADER = re.compile(
    r"^header (?:incoming|legal|login|motd|shell)(?: information)? (?P<mark>\S)(?P<text>.*)$"
)
_MAX_HEADER_LINES = 100
"""The maximum number of lines searched for the end of a login banner (the ``header`` command).

The vendors limit a banner to 2000 characters.
"""
_ENDS = frozenset({"quit", "return", "commit", "save", "system-view"})
_OPENS = re.compile(
    r"(?:interface \S|aaa$|acl (?:number|name|advanced|basic|ipv6|\d)|bgp \d|dhcp server ip-pool |domain \S+$"
    r"|ip pool |ip vpn-instance |isis \d+$|line (?:class|vty|con|aux)|local-user |ospf \d+(?: router-id .*)?$"
    r"|port-group |radius scheme |rip \d+$|route-policy |stp region-configuration$|user-interface "
    r"|traffic (?:classifier|behavior)|user-group |igmp-snooping$|mld-snooping$|vlan \d+$|vlan \d+ to \d+$)"
)
_SYSTEM_COMMAND = re.compile(
    r"(?:undo )?(?:sysname|ip route-static|snmp-agent|ntp|ssh|stelnet|telnet|info-center|clock"
    r"|multicast routing|vlan batch|stp (?:enable|mode|global)|version [57]\.)"
)
"""Matches system view commands, which end the current view in unindented text."""


def views(coverage: LineCoverage) -> tuple[Statement, ...]:
    """Parse a Comware or VRP configuration into its top-level (system view) statements.

    The children of each statement are the commands in the view that the statement opens.
    """
    found: list[Statement] = []
    above: list[tuple[int, Statement]] = []
    lines = tuple(_settings(coverage))
    flat = not any(line is not None and line.text[:1].isspace() for line in lines)
    for line in lines:
        if line is None:
            above.clear()
            continue
        statement = _statement(line)
        indent = _flat_indent(line.text, above) if flat else len(line.text) - len(line.text.lstrip())
        nest(found, above, statement, indent)
    record(coverage, found, "undo")
    return tuple(found)


def _flat_indent(text: str, above: Sequence[tuple[int, Statement]]) -> int:
    if not above or _OPENS.match(text) or _SYSTEM_COMMAND.match(text):
        return 0
    return 1 if _OPENS.match(above[0][1].line.text) else 0


def _statement(line: Line) -> Statement:
    words = tuple(line.text.split())
    is_no = words[0] == "undo" and len(words) > 1
    words = words[is_no:]
    if words[:2] in {("igmp", "snooping"), ("mld", "snooping")}:  # syntax of newer VRP releases
        words = (f"{words[0]}-snooping", *words[2:])
    return Statement(line=line, words=words, is_no=is_no)


def _settings(coverage: LineCoverage) -> Iterator[Line | None]:
    """Yield the configuration lines that may contain a setting.

    Yield None at the end of each view (block).
    """
    lines = coverage.lines
    session = _Session()
    header_ends = 0
    for at, line in enumerate(lines):
        text = line.text.strip()
        if at < header_ends or not text:
            coverage.mark_irrelevant(line)
            continue
        typed = _PROMPT.match(text)
        command = typed["command"].strip() if typed is not None else text
        if command.startswith(("#", "!")) or command in _ENDS:
            coverage.mark_irrelevant(line)
            yield None
        elif (header := _HEADER.match(command)) is not None:
            coverage.mark_irrelevant(line)
            header_ends = _end_of_header(lines, at, header["mark"], header["text"])
        elif not command or command.startswith(("display ", "dis ", "save ", "screen-length ")):
            coverage.mark_irrelevant(line)
        else:
            yield from (line,) if typed is None else session.typed(line, typed["where"], command)


@dataclass(slots=True)
class _Session:
    """Tracks the current Comware or VRP view (configuration mode) in a pasted terminal session."""

    opened_at: str = ""
    """The CLI prompt at which the command that opened the current view was typed."""
    view: str = ""
    """The current configuration view, as inferred from a CLI prompt."""

    def typed(self, line: Line, where: str, command: str) -> Iterator[Line | None]:
        """Yield a command from a terminal session as a configuration line, indented if it was typed in a
        view.

        If the input lacks the command that opened the view, yield that command first.
        """
        if _OPENS.match(command):
            self.opened_at, self.view = where, ""
            yield None
            yield Line(number=line.number, text=command)
            return
        view_match = _VIEW.search(where)
        if self.opened_at and where.startswith(f"{self.opened_at}-"):
            yield Line(number=line.number, text=f" {command}")
        elif view_match is not None:
            if self.view != view_match[0]:
                yield None
                yield Line(number=0, text=_opening(view_match))  # its status must not apply to the command
            self.opened_at, self.view = "", view_match[0]
            yield Line(number=line.number, text=f" {command}")
        else:
            self.opened_at = self.view = ""
            yield None
            yield Line(number=line.number, text=command)


def _opening(view_match: re.Match[str]) -> str:
    """Return the command that enters the view (configuration mode) shown in a CLI prompt."""
    if view_match["port"]:
        return f"interface {view_match['port']}"
    return f"vlan {view_match['number']}" if view_match["vlan"] else str(view_match["snooping"])


def _end_of_header(lines: Sequence[Line], at: int, mark: str, text: str) -> int:
    """Return the index of the first line after a login banner (the ``header`` command).

    ``mark`` is the delimiter that closes the banner.
    """
    if mark in text:
        return at + 1
    following = range(at + 1, min(at + _MAX_HEADER_LINES, len(lines)))
    return next((number + 1 for number in following if mark in lines[number].text), at + 1)
