"""Building blocks for parsers: format definitions, input blocks, parse state and value helpers."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field, replace
from itertools import pairwise

from multicast_harness.diagnostics.diagnosis._gaps import Gap, GapKind
from multicast_harness.diagnostics.diagnosis.facts import Fact, Place
from multicast_harness.ingest.outputs.base.text import Line


@dataclass(frozen=True, slots=True, kw_only=True)
class Block:
    """A block of related lines, with the host and command if a prompt identified them."""

    lines: tuple[Line, ...]
    source: str
    host: str = ""
    command: str = ""


@dataclass(slots=True, kw_only=True)
class ParseContext:
    """The state of parsing a block: the facts found and the numbers of the recognised lines.

    ``name`` overrides the format's name if the block turns out to differ from what its first line suggested.
    """

    block: Block
    name: str = ""
    verified: bool = True
    facts: list[Fact] = field(default_factory=list)
    understood: set[int] = field(default_factory=set)
    gaps: list[Gap] = field(default_factory=list)

    def at(self, line: Line) -> Place:
        """Mark a line as recognised and return its location."""
        self.understood.add(line.number)
        return Place(source=self.block.source, line=line.number, verified=self.verified)

    def report(self, line: Line, reason: str, kind: GapKind = GapKind.UNEXPLAINED) -> None:
        """Record that a line may indicate a problem that no fact represents."""
        self.gaps.append(Gap(kind=kind, reason=reason, at=self.at(line)))


@dataclass(frozen=True, slots=True, kw_only=True)
class OutputFormat:
    """An output format, with the pattern that starts it and a parser that returns one sheet per tool run.

    ``verified`` is False if no documentation of the format was found.
    """

    name: str
    begins: re.Pattern[str]
    read: Callable[[Block, bool], tuple[ParseContext, ...]]
    verified: bool = True
    holds: tuple[str, ...] = ()
    """A prefilter for unanchored ``begins`` patterns: every matching line contains one of these strings."""


def define_format(
    name: str,
    begins: str,
    read: Callable[[ParseContext], None],
    *,
    verified: bool = True,
    holds: tuple[str, ...] = (),
    each: bool = False,
) -> OutputFormat:
    """Create a format whose parser fills one sheet per block.

    Set ``each`` if an output's first line occurs only once per output. A repetition of that line then starts
    another host's output, which gets a separate sheet.
    """

    def parse(block: Block, known: bool) -> tuple[ParseContext, ...]:
        sheets = tuple(
            ParseContext(block=part, verified=known) for part in (_outputs(block) if each else (block,))
        )
        for sheet in sheets:
            read(sheet)
        return sheets

    return OutputFormat(name=name, begins=re.compile(begins), read=parse, verified=verified, holds=holds)


def _outputs(block: Block) -> Iterator[Block]:
    """Split a block at each line that resembles its first. The prompt applies only to the first part."""
    kinds = [re.sub(r"\d.*", "", line.text.partition(":")[0].strip()) for line in block.lines]
    starts = [at for at, kind in enumerate(kinds) if kind == kinds[0]]
    for start, end in pairwise([*starts, len(kinds)]):
        part = replace(block, lines=block.lines[start:end])
        yield part if start == 0 else replace(part, host="", command="")


def build_prefilter(shapes: Iterable[OutputFormat]) -> Callable[[str], bool]:
    """Return a fast prefilter that accepts every line that starts one of the formats, and few others."""
    known = tuple(shapes)
    patterns = (
        re.sub(r"\(\?P<\w+>", "(?:", output_format.begins.pattern)
        for output_format in known
        if not output_format.holds
    )
    at_start = re.compile("|".join(f"(?:{pattern})" for pattern in patterns))
    words = tuple(word for output_format in known for word in output_format.holds)
    return lambda text: at_start.match(text) is not None or any(word in text for word in words)


ADDRESS = r"(?=[^\s,]{0,80}[.:])[^\s,]{2,80}"
"""Matches an address in a table column, including addresses that the user has masked."""


def vlan_of(interface: str) -> str:
    """Return the VLAN of a router interface named like Vlan20, Vl20 or vlan.20, or an empty string."""
    match = re.fullmatch(r"(?:Vlan|Vl|vlan|irb|ve)[. -]?0*(?P<vlan>[1-9]\d{0,3})", interface)
    return match["vlan"] if match else ""


def parse_float(text: str | None) -> float | None:
    """Parse a floating-point number. Return None if the text is missing or invalid."""
    try:
        return float(text) if text else None
    except ValueError:
        return None


def parse_int(text: str | None) -> int | None:
    """Parse the integer at the start of the text. Return None if there is none."""
    match = re.match(r"\s*(\d{1,9})\b", text or "")
    return int(match[1]) if match is not None else None


_SPAN = re.compile(r"(\d{1,9}) ?(d|h|m|s)")
_UNITS = {"d": 86400.0, "h": 3600.0, "m": 60.0, "s": 1.0}


def parse_duration_s(text: str) -> float | None:
    """Parse ``1h 23m 55s``, ``2min 5sec``, ``00:02:05`` or ``125`` into seconds. Return None otherwise."""
    text = text.strip().replace("min", "m").replace("sec", "s")
    if re.fullmatch(r"\d{1,6}(?:\.\d{1,6})?", text):
        return float(text)
    if match := re.fullmatch(r"(\d{1,6}):(\d\d):(\d\d)", text):
        return int(match[1]) * 3600.0 + int(match[2]) * 60.0 + int(match[3])
    parts = _SPAN.findall(text)
    if not parts or _SPAN.sub("", text).strip():
        return None
    return sum(float(count) * _UNITS[unit] for count, unit in parts)
