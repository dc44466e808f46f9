"""Summarise all lines of a log as message templates and activities, in one pass and in bounded memory.

The time of an incident is not known while a log is read, because other logs may determine it. Each template
therefore keeps its first and its last occurrences. A message that occurs more often is not unusual.
"""

import re
from collections import Counter, defaultdict, deque
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from datetime import datetime

from _mcast.secrets import redact_journal
from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.log_context import LogContext, MessageTemplate, Occurrence, Severity
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.observation import Place
from .activity_messages import ACTIVITY_RULES
from .classifier import COROSYNC, HEX_DIGITS, Classifier, find_activity
from .headers import Header, LogClock, resolve_host, split_any_line
from .host_messages import PROGRAMS
from .rules import Handling, Message
from .severity import rate_message

_FREQUENT = 100
"""The number of similar lines after which further such lines are skipped without being parsed."""
_MAX_SHAPES = 20000
_MAX_TEMPLATES = 4000
_MAX_PER_PROGRAM = 300
"""The number of templates after which an application counts as too varied for any message to be unusual."""
_MAX_HOSTS = 128
_MAX_ACTIVITIES = 300
"""The number of most recent activities of each kind that are kept for a host."""
_MAX_LENGTH = 1000
_TEMPLATE_LENGTH = 160
_FIRST_KEPT, _LAST_KEPT = 4, 8
_BURST_S = 30.0
_VARIABLE = re.compile(r"\b(?!(?:en[ops]|eth|bond|vmbr|ib)\d)(?:[A-Za-z]*+\d\w*|[0-9a-f]{1,2}\b)")
"""Matches numbers and identifiers, but not the names of a host's own interfaces."""

_Line = tuple[int, str, float | None]
"""The number, the text and the time of a line."""


def redact_other_programs(line: str) -> str:
    """Apply the strict secret filter to a log line, unless it comes from the kernel or a cluster daemon."""
    _, _, _, _, program, _, message = split_any_line(line[:_MAX_LENGTH])
    if program is None and message.startswith("["):
        program = COROSYNC
    is_known = program == COROSYNC or (program in PROGRAMS and program != "systemd")
    return line if is_known else redact_journal(line.lstrip())


@dataclass(slots=True)
class _Template:
    severity: Severity | None
    count: int = 0
    kept: list[_Line] = field(default_factory=list)

    def add(self, line: _Line) -> None:
        if self.kept and abs((line[2] or 0) - (self.kept[-1][2] or 0)) < _BURST_S:
            return
        self.count += 1
        self.kept.append(line)
        if len(self.kept) > _FIRST_KEPT + _LAST_KEPT:
            del self.kept[_FIRST_KEPT]


@dataclass(slots=True)
class _Host:
    first_s: float | None = None
    activities: dict[object, deque[tuple[Message, _Line]]] = field(
        default_factory=lambda: defaultdict(lambda: deque(maxlen=_MAX_ACTIVITIES))
    )


class ContextRecorder:
    """Records the context of the hosts in one input. ``lines`` holds the text of the lines that were kept."""

    def __init__(self, *, collected_at: datetime | None = None, is_whole: bool = False) -> None:
        self.lines: dict[int, str] = {}
        self._is_whole = is_whole
        self._clock = LogClock(collected_at)
        self._classifier = Classifier()
        self._hosts: dict[str, _Host] = {}
        self._templates: dict[tuple[str, str, str], _Template] = {}
        self._shapes: dict[bytes, int] = {}
        self._skipped: set[bytes] = {b""}
        self._variety: Counter[tuple[str, str]] = Counter()
        self._varied: set[bytes] = set()
        """The shapes of the line prefixes of the applications whose remaining lines are skipped."""
        self._line_count = 0

    def add(self, numbers: Sequence[int], rows: Sequence[str]) -> None:
        """Process a chunk of lines and their numbers.

        Most lines of a large log have one of a few shapes. The digits are removed from the whole chunk at
        once, so that each such line costs only one lookup.
        """
        self._line_count += len(rows)
        shapes = "\n".join(rows).encode(errors="replace").translate(None, HEX_DIGITS).split(b"\n")
        skipped = self._skipped
        if skipped.issuperset(shapes):
            return
        for index, shape in enumerate(shapes):
            if shape in skipped or shape.partition(b": ")[0] in self._varied:
                continue
            weight = self._take(numbers[index], rows[index][:_MAX_LENGTH])
            if len(self._shapes) >= _MAX_SHAPES:
                self._shapes.clear()
            if len(shape) < _MAX_LENGTH and len(skipped) < _MAX_SHAPES:
                self._shapes[shape] = self._shapes.get(shape, 0) + weight
                if self._shapes[shape] >= _FREQUENT:
                    skipped.add(shape)

    def _take(self, number: int, text: str) -> int:
        """Record a line, and return how much it counts towards the limit for lines of its shape."""
        header = split_any_line(text)
        minute, second, zone, name, program, _, message = header
        if self._is_whole and minute is None and program is None:
            return _FREQUENT  # This is the continuation of a message, or a note of journalctl.
        name, program = name or "", program or ""
        if name not in self._hosts and len(self._hosts) >= _MAX_HOSTS:
            return _FREQUENT
        host = self._hosts.get(name) or self._hosts.setdefault(name, _Host())
        time_s = self._clock.convert(minute, second, zone)
        if time_s is not None:
            host.first_s = min(time_s, host.first_s or time_s)
        activity = find_activity(program, message)
        key = (name, program, _VARIABLE.sub("#", message[:_TEMPLATE_LENGTH]))
        template = self._templates.get(key) or self._add_template(key, header, text, activity)
        if self._is_whole and program and self._variety[name, program] > _MAX_PER_PROGRAM:
            self._varied.add(text.encode(errors="replace").translate(None, HEX_DIGITS).partition(b": ")[0])
        if template.severity is not None:
            template.add((number, text, time_s))
        if activity is not None:
            host.activities[activity.meaning].append((activity, (number, text, time_s)))
            return 0
        return _FREQUENT if template.severity is None else 1

    def _add_template(
        self, key: tuple[str, str, str], header: Header, text: str, activity: Message | None
    ) -> _Template:
        _, _, _, _, program, level, message = header
        if program is None and message.startswith("["):
            program = COROSYNC
        meaning: EventKind | Handling = Handling.UNRELATED
        if program is not None and (program == COROSYNC or program in PROGRAMS):
            meaning = self._classifier.classify(program, level, message).meaning
        elif program not in ACTIVITY_RULES:
            if len(self._variety) >= _MAX_TEMPLATES:
                self._variety.clear()
            self._variety[key[:2]] += 1
        severity = rate_message(meaning, level, message, text)
        if activity is not None:
            severity = max(severity or Severity.CHANGE, Severity.CHANGE)
        if len(self._templates) >= _MAX_TEMPLATES:
            self._evict()
        template = self._templates[key] = _Template(severity)
        return template

    def _evict(self) -> None:
        """Forget half of the templates, starting with the oldest of the least severe ones."""
        by_severity = sorted(self._templates, key=lambda key: self._templates[key].severity or 0)
        for key in by_severity[: _MAX_TEMPLATES // 2]:
            del self._templates[key]

    def finish(self, source: str, default_host: str) -> tuple[LogContext, ...]:
        """Return the context of each host. ``default_host`` is used as in ``LogScanner.finish``."""
        contexts = []
        for name, host in self._hosts.items():
            where = resolve_host(name, self._hosts, default_host, is_whole=self._is_whole)
            activities = sorted(self._activities(host, where, source), key=lambda event: event.time_s or 0)
            contexts.append(
                LogContext(
                    host=where,
                    source=source,
                    templates=tuple(self._templates_of(name)),
                    activities=tuple(activities),
                    first_s=host.first_s,
                    line_count=self._line_count,
                    utc_offset_s=self._clock.utc_offset_s,
                    has_year=self._clock.has_year,
                    is_whole=self._is_whole,
                )
            )
        return tuple(contexts)

    def _templates_of(self, host: str) -> Iterator[MessageTemplate]:
        for (name, program, text), template in self._templates.items():
            if name == host and template.severity is not None:
                self.lines.update((number, line) for number, line, _ in template.kept)
                yield MessageTemplate(
                    program=program,
                    text=text,
                    severity=template.severity,
                    count=template.count,
                    occurrences=tuple(Occurrence(number, time_s) for number, _, time_s in template.kept),
                )

    def _activities(self, host: _Host, where: str, source: str) -> Iterator[LogEvent]:
        entries = [entry for queue in host.activities.values() for entry in queue]
        for message, (number, text, time_s) in sorted(entries, key=lambda entry: entry[1][0]):
            assert isinstance(message.meaning, EventKind)
            self.lines[number] = text
            yield LogEvent(
                where=where,
                at=Place(source=source, line=number),
                kind=message.meaning,
                time_s=time_s,
                last_s=time_s,
                peer=message.peer,
                interface=message.interface,
                detail=message.detail,
            )
