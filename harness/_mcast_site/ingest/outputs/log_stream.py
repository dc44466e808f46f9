"""Read a whole log file as a stream, in linear time and bounded memory."""

import re
from collections import Counter, deque
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from itertools import chain
from typing import IO

import webencodings

from _mcast.secrets import redact_journal, redact_lines
from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.identities import AdapterNamed
from _mcast_site.facts.observation import Place
from .base.journal_json import TIMESTAMP_FIELD
from .base.output_format import Block, OutputFormat
from .base.parsed_output import OutputSection, ParsedOutput
from .base.terminal_cleanup import displayed_lines
from .base.text import Line
from .cluster.logs.context import ContextRecorder, redact_other_programs
from .cluster.logs.scanner import MAX_LINE_LENGTH, LogScanner
from .read import FORMATS
from .switching.switch_log import SWITCH_LOG, is_switch_message, parse_subject

_CHUNK_BYTES = 1 << 20
_MAX_DELEGATED = 200
"""The number of most recent lines that are kept for each of the other log parsers.

The limit applies to each tag and port in the log of a switch, so that a flood displaces no other message.
"""
_MAX_SUBJECTS = 1000
_NAME = "log of corosync"
_UNRELATED = "log messages that do not concern the cluster or its network"
_FLOW_FIELD = re.compile(r" (?:IN|OUT|SRC|DST|PROTO|DPT)=\S*")
_RENAMED = re.compile(
    r"(?:(?P<bus>[0-9a-f]{4}:[0-9a-f]{2}:[0-9a-f]{2}\.\d))? (?P<name>[\w.-]{1,15}): "
    r"renamed from (?P<former>(?:e[mnt]|nic|p\d)[\w.-]{0,13})"
)
_CLUSTER_PACKET = re.compile(r"DPT=(?:54[01]\d|4789|8472)\b|DST=(?:2[23]\d\.|ff)|PROTO=(?!TCP|UDP|ICMP )")
"""Matches firewall log entries that may concern a cluster. They can be a small fraction of all entries."""


def redact_message(line: str) -> str:
    """Apply the strict secret filter to the messages of switches and of unknown programs."""
    return redact_journal(line.lstrip()) if is_switch_message(line) else redact_other_programs(line)


class _Quotes(Mapping[int, str]):
    """Log lines by line number. Secrets are removed on access, because few lines are ever quoted."""

    def __init__(self, lines: Mapping[int, str]) -> None:
        self._lines = lines

    def __getitem__(self, number: int) -> str:
        return redact_lines([redact_message(self._lines[number][:MAX_LINE_LENGTH])])[0]

    def __iter__(self) -> Iterator[int]:
        return iter(self._lines)

    def __len__(self) -> int:
        return len(self._lines)


@dataclass(frozen=True, slots=True, kw_only=True)
class LogOutput(ParsedOutput):
    """A parsed log. ``quotes`` holds the redacted lines that its facts, events and gaps refer to."""

    quotes: Mapping[int, str] = field(default_factory=dict)


class _Delegator:
    """Collects the lines that the parsers of switch, firewall and bridge logs and failed joins recognise."""

    def __init__(self) -> None:
        self._queues: dict[OutputFormat, dict[tuple[str, str], deque[Line]]] = {}
        self._words: list[tuple[str, OutputFormat]] = []
        for shape in FORMATS:
            if shape.holds and "log of " in shape.name and shape.name != _NAME:
                self._queues[shape] = {}
                self._words += [(word, shape) for word in shape.holds]
        self._present = self._words
        self.count = 0
        self._flows: set[tuple[str, ...]] = set()
        self._dropped: Counter[OutputFormat] = Counter()

    def kept_lines(self) -> Iterator[tuple[OutputFormat, list[Line]]]:
        """Yield each format that has lines, with those lines in their original order."""
        for shape, queues in self._queues.items():
            if queues:
                yield shape, sorted(chain(*queues.values()), key=lambda line: line.number)

    def find_gap(self, shape: OutputFormat, kept: list[Line], source: str) -> Gap | None:
        """Return the gap for the dropped lines of a format. Return None if the kept lines represent them."""
        if not self._dropped[shape]:
            return None
        at = Place(source=source, line=kept[0].number)
        if shape.name == SWITCH_LOG:
            reason = (
                f"{self._dropped[shape]} older switch messages are assumed to be irrelevant; only the last "
                f"{_MAX_DELEGATED} for each tag and port were evaluated"
            )
            return Gap(kind=GapKind.GUESS, reason=reason, at=at)
        kept_flows: set[tuple[str, ...]] = set()
        for _, lines in self.kept_lines():
            kept_flows.update(tuple(_FLOW_FIELD.findall(line.text)) for line in lines)
        if self._flows <= kept_flows:
            return None
        reason = f"only the last {_MAX_DELEGATED} entries in the {shape.name} were evaluated"
        return Gap(kind=GapKind.INCONCLUSIVE, reason=reason, at=at)

    def prepare(self, text: str) -> None:
        """Restrict the search to the keywords that occur in the next chunk of the log."""
        self._present = [entry for entry in self._words if entry[0] in text]

    def take(self, number: int, text: str) -> None:
        """Keep a line that is unrelated to corosync if another parser recognises the line."""
        self.count += 1
        for word, shape in self._present:
            is_candidate = word in text and (word != "IN=" or _CLUSTER_PACKET.search(text))
            if is_candidate and shape.begins.search(text, 0, MAX_LINE_LENGTH):
                self._keep(shape, Line(number=number, text=text[:MAX_LINE_LENGTH]))
                return

    def _keep(self, shape: OutputFormat, line: Line) -> None:
        queues, subject = self._queues[shape], ("", "")
        if shape.name == SWITCH_LOG:
            own = parse_subject(line.text)
            if own in queues or len(queues) < _MAX_SUBJECTS:
                subject = own
        elif len(self._flows) <= _MAX_DELEGATED * len(self._queues):
            self._flows.add(tuple(_FLOW_FIELD.findall(line.text)))
        queue = queues.setdefault(subject, deque())
        queue.append(line)
        if len(queue) > _MAX_DELEGATED:
            queue.popleft()
            self._dropped[shape] += 1


def read_log(
    stream: IO[bytes], source: str, *, host: str = "", collected_at: datetime | None = None
) -> LogOutput:
    """Parse a complete log. Messages of unrelated programs are not reported, as they would be in pasted text.

    ``host`` is the node from which the log was collected. ``collected_at`` supplies the year and the time
    zone for timestamps that lack them, and marks the end of the time span that the log covers.
    """
    others = _Delegator()
    scanner = LogScanner(others.take, collected_at=collected_at, is_whole=True)
    recorder = ContextRecorder(collected_at=collected_at, is_whole=True)
    total = filled = 0
    namings: dict[tuple[str, str, str], Line] = {}
    for text in _chunks(stream):
        others.prepare(text)
        rows = displayed_lines(text) if _needs_cleaning(text) else text.split("\n")
        scanner.scan(enumerate(rows, start=total + 1))
        recorder.add(range(total + 1, total + 1 + len(rows)), rows)
        if host and "renamed from" in text:
            namings |= _find_namings(rows, first=total + 1)
        total += len(rows)
        filled += len(rows) - rows.count("")
    result = scanner.finish(source, host)
    sections = [OutputSection(name=_NAME, host=host, first=1, last=total, facts=result.facts)]
    contexts = recorder.finish(source, host)
    gaps, lines = list(result.gaps), recorder.lines | result.lines
    for (bus, name, former_name), line in namings.items():
        lines[line.number] = line.text
        at = Place(source=source, line=line.number)
        naming = AdapterNamed(where=host, at=at, name=name, former_name=former_name, bus=bus)
        sections[0] = replace(sections[0], facts=(*sections[0].facts, naming))
    for shape, kept in others.kept_lines():
        lines.update((line.number, line.text) for line in kept)
        for context in shape.read(Block(lines=tuple(kept), source=source, host=host)):
            first, last = kept[0].number, kept[-1].number
            facts = tuple(context.facts)
            sections.append(OutputSection(name=shape.name, host=host, first=first, last=last, facts=facts))
            gaps += context.gaps
        if gap := others.find_gap(shape, kept, source):
            gaps.append(gap)
    if others.count:
        gaps.append(Gap(kind=GapKind.NOT_CHECKED, reason=_UNRELATED))
    if filled > 1 and not scanner.recognised and not any(section.name == SWITCH_LOG for section in sections):
        lines[1] = ""
        at = Place(source=source, line=1)
        gaps.append(Gap(kind=GapKind.NOT_UNDERSTOOD, reason="the format of this log is not supported", at=at))
    return LogOutput(
        source=source,
        sections=tuple(section for section in sections if section.facts or scanner.recognised),
        unknown=(),
        gaps=tuple(gaps),
        log_contexts=contexts,
        quotes=_Quotes(lines),
    )


def _find_namings(rows: list[str], first: int) -> dict[tuple[str, str, str], Line]:
    """Return the last line about each renamed adapter, by its bus address, new name and former name."""
    namings = {}
    for number, row in enumerate(rows, start=first):
        if "renamed from" in row and (match := _RENAMED.search(row, 0, MAX_LINE_LENGTH)):
            namings[match["bus"] or "", match["name"], match["former"]] = Line(number=number, text=row)
    return namings


def _needs_cleaning(text: str) -> bool:
    """Return whether part of a log was captured from a terminal, a web page or an email, or is JSON."""
    return text.startswith(">") or any(sign in text for sign in (*"\x1b\x08\r\xa0", "```", TIMESTAMP_FIELD))


def _chunks(stream: IO[bytes]) -> Iterator[str]:
    """Yield the text in chunks of complete lines, each without its final line feed."""
    data = stream.read(_CHUNK_BYTES)
    decoder = webencodings.IncrementalDecoder("utf-8", "replace")
    rest = ""
    while data:
        # A crash leaves NUL bytes in a log file, directly before the first line of the next boot.
        text = (rest + decoder.decode(data)).replace("\r\n", "\n").replace("\0", "")
        complete, separator, rest = text.rpartition("\n")
        rest = rest[:MAX_LINE_LENGTH]
        if separator:
            yield complete
        data = stream.read(_CHUNK_BYTES)
    if rest:
        yield rest
