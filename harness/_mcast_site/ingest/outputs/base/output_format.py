"""Building blocks for parsers: format definitions, input blocks, parse state and value helpers."""

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field, replace
from functools import lru_cache
from itertools import pairwise

from _mcast.net.addresses import try_parse
from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.observation import Fact, Place
from .text import Line

NEVER = r"(?!)"
"""The start pattern of a format that is recognised only by its command."""
IGMP_COMMAND = r"(?i:^(?:do )?(?:sh|dis)\w* [^|]*\b(?:ig(?:mp?)?|igmpsnooping|mld)\b)"
"""Matches a switch command that shows IGMP or MLD state, for use in the signature of a format."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Block:
    """A block of related input lines, with the host name and command from the preceding prompt, if there is a
    prompt.
    """

    lines: tuple[Line, ...]
    source: str
    host: str = ""
    command: str = ""


class Fields(dict[str, tuple[str, Line]]):
    """The value and the line of each key in a section of key/value lines."""

    def text(self, key: str, default: str = "") -> str:
        """Return the value of a key, or ``default`` if the section lacks the key."""
        return self[key][0] if key in self else default


@dataclass(slots=True, kw_only=True)
class ParseContext:
    """The state of parsing a block of command output: the facts found and the numbers of the recognised
    lines.

    ``name`` overrides the name of the output format if the block turns out to have a different format than
    its first line suggested. ``is_evaluated`` means that the facts and gaps cover every problem that the
    recognised lines can show, so that these lines need not be searched for words such as "error".
    """

    block: Block
    name: str = ""
    is_evaluated: bool = False
    facts: list[Fact] = field(default_factory=list)
    understood: set[int] = field(default_factory=set)
    gaps: list[Gap] = field(default_factory=list)

    def at(self, line: Line) -> Place:
        """Mark an input line as recognised by the parser, and return the line's source and number."""
        self.understood.add(line.number)
        return Place(source=self.block.source, line=line.number)

    def add[**P](
        self, at: Line | Place, kind: Callable[P, Fact], /, *args: P.args, **values: P.kwargs
    ) -> None:
        """Record a fact about the block's host. If ``at`` is an input line, also mark it as recognised."""
        values.update(where=self.block.host, at=self.at(at) if isinstance(at, Line) else at)
        self.facts.append(kind(*args, **values))

    def report(self, line: Line, reason: str, kind: GapKind = GapKind.UNEXPLAINED) -> None:
        """Record that a line may indicate a problem that the parser cannot express as a fact."""
        self.gaps.append(Gap(kind=kind, reason=reason, at=self.at(line)))

    def report_missing(self, line: Line, part: str, kind: GapKind = GapKind.IF_MEMBERS_UNKNOWN) -> None:
        """Record that the output at a line was shortened, and which part of it is missing."""
        self.report(line, f"the output is shortened and lacks {part}", kind)


@dataclass(frozen=True, slots=True, kw_only=True)
class OutputFormat:
    """A supported format of command output, with a pattern for its first line and a parser.

    The parser returns one ``ParseContext`` for each run of the command.
    """

    name: str
    begins: re.Pattern[str]
    read: Callable[[Block], tuple[ParseContext, ...]]
    holds: tuple[str, ...] = ()
    """Substrings for rejecting lines quickly when the ``begins`` pattern is not anchored.

    Every line that matches the pattern contains at least one of these strings.
    """
    command: re.Pattern[str] | None = None
    """Matches the commands whose output always has this format, regardless of the first line."""
    keeps: re.Pattern[str] | None = None
    """Matches lines that continue an output in this format even though they could start another format."""
    signature: re.Pattern[str] | None = None
    """Identifies the format if its first line also occurs in the output of other commands.

    A line starts the format only if the signature matches the command, the line or one of the next lines.
    """


def define_format(  # noqa: PLR0913  the options are independent keywords
    name: str,
    begins: str,
    read: Callable[[ParseContext], None],
    *,
    holds: tuple[str, ...] = (),
    each: bool = False,
    repeats: bool = False,
    command: str = "",
    once: Callable[[str], str] | None = None,
    keeps: str = "",
    signature: str = "",
) -> OutputFormat:
    """Create an output format whose parser populates one ``ParseContext`` per block of input.

    Set ``each`` if the first line of the format occurs only once per run of the command. A repetition of that
    line then starts the output of another host, which gets a separate ``ParseContext``. Set ``repeats``
    if every line that matches ``begins`` starts the output for another interface of the same host.

    If an output can start at any of its lines, pass ``once`` instead of ``each``. It returns a key for a line
    that occurs only once per run, and an empty string for any other line. With ``repeats``, all the
    runs belong to the same host.
    """
    start = re.compile(begins)

    def parse(block: Block) -> tuple[ParseContext, ...]:
        parts = _outputs(block, once) if each or once else _repetitions(block, start) if repeats else (block,)
        if once and repeats:
            parts = (replace(block, lines=part.lines) for part in parts)
        contexts = tuple(ParseContext(block=part) for part in parts)
        for context in contexts:
            read(context)
        return contexts

    return OutputFormat(
        name=name,
        begins=start,
        read=parse,
        holds=holds,
        command=re.compile(command) if command else None,
        keeps=re.compile(keeps) if keeps else None,
        signature=re.compile(signature) if signature else None,
    )


def _repetitions(block: Block, begins: re.Pattern[str]) -> Iterator[Block]:
    starts = [at for at, line in enumerate(block.lines) if begins.search(line.text)]
    for start, end in pairwise([*starts, len(block.lines)]):
        yield replace(block, lines=block.lines[start:end])


def _outputs(block: Block, once: Callable[[str], str] | None) -> Iterator[Block]:
    """Split a block of command output into one block for each run of the command.

    A new block starts where ``once`` returns a repeated key or, without ``once``, where the first line
    recurs.

    The host and command from the prompt apply only to the first of the resulting blocks.
    """
    if once is None:
        kinds = [re.sub(r"\d.*", "", line.text.partition(":")[0].strip()) for line in block.lines]
        starts = [at for at, kind in enumerate(kinds) if kind == kinds[0]]
    else:
        starts = [0, *_repeated_keys(once(line.text) for line in block.lines)]
    for start, end in pairwise([*starts, len(block.lines)]):
        part = replace(block, lines=block.lines[start:end])
        yield part if start == 0 else replace(part, host="", command="")


def _repeated_keys(keys: Iterable[str]) -> Iterator[int]:
    """Yield the index of each repeated key. The set of seen keys is reset at each repetition."""
    seen: set[str] = set()
    for at, key in enumerate(keys):
        if key and key in seen:
            seen.clear()
            yield at
        seen.add(key)


def build_prefilter(shapes: Iterable[OutputFormat]) -> Callable[[str], bool]:
    """Return a fast test for whether a line may be the first line of one of the given output formats.

    The test has no false negatives and few false positives.
    """
    known = tuple(shapes)
    patterns = (
        re.sub(r"\(\?P<\w+>", "(?:", output_format.begins.pattern)
        for output_format in known
        if not output_format.holds
    )
    at_start = re.compile("|".join(f"(?:{pattern})" for pattern in patterns))
    words = tuple(word for output_format in known for word in output_format.holds)

    @lru_cache(maxsize=4096)
    def may_begin(text: str) -> bool:
        return at_start.match(text) is not None or any(word in text for word in words)

    return may_begin


ADDRESS = r"(?=[^\s,]{0,80}[.:])[^\s,]{2,80}"
"""Matches an address in a table column, including addresses that the user has masked."""
MULTICAST_GROUP = r"(?:2(?:2[4-9]|3\d)\.\w|[Ff]{2}[0-9A-Fa-f]{2}:)"
"""Matches the start of an IPv4 or IPv6 multicast address."""


def vlan_of(interface: str) -> str:
    """Return the VLAN ID in a router interface name such as Vlan20, Vl20 or vlan.20.

    Return an empty string if the name contains no VLAN ID.
    """
    match = re.fullmatch(r"(?:Vlan|Vl|vlan|irb|ve)[. -]?0*(?P<vlan>[1-9]\d{0,3})", interface)
    return match["vlan"] if match else ""


def parse_float(text: str | None) -> float | None:
    """Parse a floating-point number. Return None if the text is missing or invalid."""
    return try_parse(float, text or "")


def parse_int(text: str | None) -> int | None:
    """Parse the integer at the start of a string.

    Return None if the string does not start with an integer.
    """
    match = re.match(r"\s*(\d{1,9})\b", text or "")
    return int(match[1]) if match is not None else None


_SPAN = re.compile(r"(\d{1,9}) ?(d|h|m|s)")
_UNITS = {"d": 86400.0, "h": 3600.0, "m": 60.0, "s": 1.0}


def parse_duration_s(text: str) -> float | None:
    """Parse a duration such as ``1h 23m 55s``, ``2min 5sec``, ``00:02:05`` or ``125`` into seconds.

    Return None if the format is not recognised.
    """
    text = text.strip().replace("min", "m").replace("sec", "s")
    if re.fullmatch(r"\d{1,6}(?:\.\d{1,6})?", text):
        return float(text)
    if match := re.fullmatch(r"(\d{1,6}):(\d\d):(\d\d)", text):
        return int(match[1]) * 3600.0 + int(match[2]) * 60.0 + int(match[3])
    parts = _SPAN.findall(text)
    if not parts or _SPAN.sub("", text).strip():
        return None
    return sum(float(count) * _UNITS[unit] for count, unit in parts)
