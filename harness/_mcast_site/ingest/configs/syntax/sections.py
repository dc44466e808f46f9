"""Syntax parser for configurations whose blocks end with ``exit`` or whose indentation is unreliable.

FASTPATH does not indent. ProCurve both indents and writes ``exit``. FastIron and Dell end a block with a bare
``!``, so indented lines after it belong to a block that is missing from the text.

Terminal sessions are also supported. Their prompts show whether a line was typed inside a block
(``sw1(config-vlan-44)#``). The output of ``show`` is ignored unless it is a configuration.

The syntax follows running configurations and terminal sessions from these vendors.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from enum import Enum, auto

from _mcast.scenario.source.reader import MAX_DEPTH
from _mcast_site.ingest.outputs.base.text import Line, parse_prompt
from _mcast_site.model.devices import Device
from ..base.classify import rule_for
from ..base.line_coverage import Clause, LineCoverage
from .blocks import banner_delimiter
from .clauses import Statement, record

_MODE = re.compile(
    r"^(?:\([\w. -]{1,40}\) ?|[A-Za-z][\w. -]{0,40})\((?P<mode>[\w/ .:,-]{1,40})\) ?# ?(?P<command>.*)$"
)
_EXEC = re.compile(r"^[A-Za-z][\w.-]{0,40}(?: [\w.-]{1,20}){1,3}[#>] ?(?P<command>.*)$")
"""Matches a CLI prompt that contains spaces, such as ``ICX7150-48 Router#``.

Such a prompt is accepted only if a known command follows.
"""
_GLOBAL_MODES = {"config", "conf", "configure", "global"}
_NO_SETTING = re.compile(
    r"(?:en(?:able)?|conf(?:igure)?(?: t(?:erm(?:inal)?)?)?|terminal|no page|skip-page-display|copy"
    r"|wr(?:ite)?|save|reload|reboot|ping|clear|debug|delete|erase)(?: \S.*)?|y|n|yes|no"
)
"""Matches commands that do not change the configuration."""
_SHOW = re.compile(r"(?:do )?(?:sh|sho|show)\s+(?P<what>\S+(?:\s+\S+)?)")
_STARRED = re.compile(r"\*{3,} ?(?P<command>show [^*]{1,60}?) ?\*{3,}$")
"""Matches a ``show`` command between asterisks.

Such lines serve as headings when the outputs of several commands are concatenated.
"""
_SHOWS_SETTINGS = re.compile(r"(?:run|start|conf|curr|this|file )")
_STATE = re.compile(
    r"\S+(?: \S+)? is (?:up|down|disabled|administratively down), line protocol is |Local port: "
)
"""Matches the first line of command output that was pasted without a prompt."""
_LOGGED = re.compile(
    r"%|(?:<\d{1,3}>)?\S{0,12} ?[A-Z][a-z]{2} +\d{1,2} [\d:]{8}|<\d{1,3}>|\d{4}-\d\d-\d\d[T ]\d\d:"
)
_BANNER = re.compile(
    r"(?:banner|set clibanner)(?:\s+(?:motd|login|exec|incoming|prompt-timeout|post-login))?"
    r"(?:\s+(?P<mark>\S.*))?$"
)
_MAX_BANNER_LINES = 200
_BEGINS = re.compile(
    r"(?:no )?(?:router|line|class-map|policy-map|route-map|(?:ip |mac |ipv6 )?access-list|ip route|vsx"
    r"|snmp-server|snmpv3|ntp|sntp|logging|username|aaa|radius|tacacs|spanning-tree mode|hostname|configure"
    r"|https-server|ssh|management route|monitor session|mirror session)(?: |$)"
)
"""Matches commands that never appear inside an interface or VLAN block on any platform."""
_WITH_LINES = {"interface", "vlan", "lag"}
_SHORT = {
    "int": "interface",
    "tag": "tagged",
    "untag": "untagged",
    "unt": "untagged",
    "desc": "description",
    "shut": "shutdown",
}
"""Maps common abbreviations in typed commands to the full keywords."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Grammar:
    """The block syntax of a switch family.

    ``heads`` matches lines that never appear inside an interface or VLAN block. If ``bare_ends`` is true, a
    bare ``!`` ends a block even if the next line is indented. If ``by_exit`` is true, only ``exit`` ends a
    block and indentation is ignored.
    """

    heads: re.Pattern[str]
    comments: str = "!#"
    bare_ends: bool = False
    by_exit: bool = False


class _Position(Enum):
    """The position of a line relative to configuration blocks.

    A prompt or an end-of-block marker can determine the position instead of the indentation.
    """

    AS_INDENTED = auto()
    OUTSIDE = auto()
    INSIDE = auto()
    BEHIND_TYPED = auto()
    AT_END = auto()
    AT_BARE = auto()


@dataclass(frozen=True, slots=True, kw_only=True)
class _Row:
    line: Line
    stands: _Position = _Position.AS_INDENTED

    @property
    def indent(self) -> int:
        return len(self.line.text) - len(self.line.text.lstrip())


Reader = Callable[[Device, Statement, LineCoverage], None]


def read_each(
    found: Iterable[Statement],
    readers: Sequence[tuple[tuple[str, ...], Reader]],
    device: Device,
    coverage: LineCoverage,
) -> None:
    """Pass each statement to the first handler in ``readers`` whose keywords match the start of the
    statement.

    Interface, VLAN and LAG statements without a name are skipped, and so is the removal of an interface.
    """
    for statement in found:
        if len(statement.words) == 1 and statement.words[0] in _WITH_LINES:
            continue
        if statement.is_no and statement.begins("interface"):
            coverage.mark_not_understood(statement.line, "removing an interface is not modelled")
            continue
        reader = next((reader for words, reader in readers if statement.begins(*words)), None)
        if reader is not None:
            reader(device, statement, coverage)


def read_heading(coverage: LineCoverage, device: Device, pattern: re.Pattern[str]) -> None:
    """Extract the software release, product name and host name from configuration comments.

    ``pattern`` captures the values in the named groups ``release``, ``product`` and ``host``.
    """
    for line in coverage.lines:
        found = pattern.match(line.text.strip())
        for name, value in found.groupdict().items() if found else ():
            if value and not getattr(device, name):
                setattr(device, name, value.strip())
                coverage.mark_used(line)


def sections(coverage: LineCoverage, grammar: Grammar) -> tuple[Statement, ...]:
    """Parse a switch configuration and return its top-level statements with their nested statements."""
    rows = tuple(_rows(coverage, grammar))
    indents = {row.indent for row in rows if row.stands is _Position.AS_INDENTED}
    walk = _BlockBuilder(coverage=coverage, grammar=grammar, base=min(indents, default=0))
    is_flat = grammar.by_exit or len(indents) < 2
    for row in rows:
        if row.stands is _Position.AT_END:
            walk.end(row, is_flat=is_flat)
        elif row.stands is _Position.AT_BARE:
            if grammar.bare_ends or (is_flat and not grammar.by_exit):
                walk.end(row, is_flat=is_flat)
        elif row.stands is _Position.AS_INDENTED and not is_flat:
            walk.take_indented(row)
        else:
            walk.take_flat(row)
    record(coverage, walk.found)
    return tuple(walk.found)


class _BlockBuilder:
    """Groups consecutive configuration lines into blocks."""

    def __init__(self, *, coverage: LineCoverage, grammar: Grammar, base: int) -> None:
        self.found: list[Statement] = []
        self._coverage = coverage
        self._grammar = grammar
        self._base = base
        self._above: list[tuple[int, Statement]] = []

    def end(self, row: _Row, *, is_flat: bool) -> None:
        """Handle an ``exit`` or a ``!`` that ends a block.

        Such a line is ignored if it is indented within a block.
        """
        if is_flat or row.indent <= self._base:
            self._above.clear()

    def take_flat(self, row: _Row) -> None:
        statement = _statement(row.line)
        text = statement.format()
        is_head = self._grammar.heads.match(text) is not None
        if is_head or row.stands is _Position.OUTSIDE or _BEGINS.match(text):
            self._above.clear()
        if self._above:
            self._above[0][1].children.append(statement)
        elif row.stands is _Position.INSIDE and not is_head:
            self._report_missing_header(row.line)
        else:
            self.found.append(statement)
            self._above = [(self._base, statement)] if is_head and statement.words[0] in _WITH_LINES else []

    def take_indented(self, row: _Row) -> None:
        statement, indent = _statement(row.line), row.indent
        is_head = self._grammar.heads.match(statement.format()) is not None
        if is_head and (not self._above or self._grammar.heads.match(self._above[0][1].format())):
            self._above.clear()
            self._base = indent
        while self._above and (self._above[-1][0] >= indent or len(self._above) > MAX_DEPTH):
            self._above.pop()
        if self._above:
            self._above[-1][1].children.append(statement)
        elif indent > self._base:
            self._report_missing_header(row.line)
            return
        else:
            self._base = indent
            self.found.append(statement)
        self._above.append((indent, statement))

    def _report_missing_header(self, line: Line) -> None:
        """Record a configuration line that belongs to a block whose header line is missing from the input."""
        text = " ".join(line.text.split())
        self._coverage.record(line, text)
        if rule_for(Clause((), text)) is None:
            self._coverage.mark_not_understood(
                line, "the line that opens this block is missing from the input"
            )


def _statement(line: Line) -> Statement:
    words = tuple(line.text.split())
    is_no = words[0] == "no" and len(words) > 1
    words = words[is_no:]
    return Statement(line=line, words=(_SHORT.get(words[0], words[0]), *words[1:]), is_no=is_no)


# --- lines that can set something ---------------------------------------------------------------------------


def _rows(coverage: LineCoverage, grammar: Grammar) -> Iterator[_Row]:
    is_output, banner_ends, stands = False, -1, _Position.AS_INDENTED
    base = min((len(line.text) - len(line.text.lstrip()) for line in coverage.lines if line.text), default=0)
    for at, line in enumerate(coverage.lines):
        text = line.text.strip()
        if not text:
            continue
        typed = None if at <= banner_ends else _typed(line, base)
        if typed is not None:
            is_output, stands = _is_output(typed.line.text), _Position.AS_INDENTED
            enables_port = typed.stands is _Position.INSIDE and text.endswith("enable")
            if is_output or (_changes_nothing(typed.line.text) and not enables_port):
                coverage.mark_irrelevant(line)
            else:
                stands = _Position.BEHIND_TYPED
                if typed.stands is _Position.AT_END:
                    coverage.mark_irrelevant(line)
                yield typed
            continue
        is_output = _STATE.match(text) is not None or (is_output and not grammar.heads.match(text))
        if at <= banner_ends or is_output or _LOGGED.match(text):
            coverage.mark_irrelevant(line)
        elif text[0] in grammar.comments:
            coverage.mark_irrelevant(line)
            if text == "!":
                yield _Row(line=line, stands=_Position.AT_BARE)
        elif text in {"exit", "end", "quit"}:
            coverage.mark_irrelevant(line)
            yield _Row(line=line, stands=_Position.AT_END)
        elif (banner := _BANNER.match(text)) is not None:
            coverage.mark_irrelevant(line)
            banner_ends = _end_of_banner(coverage.lines, at, banner["mark"] or "")
        else:
            yield _Row(line=line, stands=stands)


def _typed(line: Line, base: int) -> _Row | None:
    """Return the command that was typed at a CLI prompt, with its position relative to configuration blocks.

    Return None if the line has no prompt. ``base`` is the indentation common to all lines, as in an email
    that quotes a session.
    """
    text = line.text[base:]
    if (starred := _STARRED.match(text)) is not None:
        return _Row(line=Line(number=line.number, text=starred["command"]), stands=_Position.OUTSIDE)
    if "#" not in text and ">" not in text and not text.startswith("sh"):
        return None
    mode = _MODE.match(text)
    exec_ = None if mode else _EXEC.match(text)
    if mode is not None:
        command = mode["command"].strip()
        is_outside = mode["mode"].strip().lower() in _GLOBAL_MODES
    elif exec_ is not None and _changes_nothing(exec_["command"] or "enable"):
        command, is_outside = exec_["command"], True
    else:
        parsed = parse_prompt(text)
        if parsed is None or not (parsed.host or _SHOW.match(parsed.command)):
            return None
        command, is_outside = parsed.command, True
    stands = _Position.OUTSIDE if is_outside else _Position.INSIDE
    if command in {"exit", "end", "quit"}:
        stands = _Position.AT_END
    return _Row(line=Line(number=line.number, text=command or "enable"), stands=stands)


def _changes_nothing(command: str) -> bool:
    return _SHOW.match(command) is not None or _NO_SETTING.fullmatch(command) is not None


def _is_output(command: str) -> bool:
    """Return whether a command prints operational state instead of configuration."""
    shown = _SHOW.match(command)
    return shown is not None and _SHOWS_SETTINGS.match(shown["what"]) is None


def _end_of_banner(lines: Sequence[Line], at: int, text: str) -> int:
    """Return the index of the last line of a banner.

    If no later line contains the closing delimiter, return the index of the banner's first line.
    """
    mark = banner_delimiter(text)
    if not mark or mark.isalnum():
        return at
    for behind in range(at + 1, min(len(lines), at + _MAX_BANNER_LINES)):
        if mark in lines[behind].text:
            return behind
    return at
