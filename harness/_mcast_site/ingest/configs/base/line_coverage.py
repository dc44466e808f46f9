"""Tracks whether each configuration line is used, has no influence, or is not understood.

A line is "not understood" by default. It counts as "used" only if a parser stores its meaning. It counts as
"without influence" only if a parser or a rule in ``line_rules`` marks it explicitly.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from enum import StrEnum

from _mcast.assumptions import AssumptionTopic
from _mcast_site.ingest.outputs.base.text import Line
from .line_rules import Impact
from .notes import CodedNote, Note, NoteCode

_MULTICAST_CONTROL_SYNTAX = re.compile(r"igmp|access.(?:list|group)|filtering|blocking", re.IGNORECASE)
"""Matches the configuration keywords of IGMP settings and traffic filters."""
SECOND_CONFIGURATION = "a second configuration starts here; put it in a separate file"
"""The message shown where parsing stops because a second configuration starts in the same file.

If parsing continued, the second configuration would be merged into the first.
"""


class LineStatus(StrEnum):
    """The status of a configuration line."""

    USED = "used"
    WITHOUT_INFLUENCE = "without influence on multicast"
    NOT_UNDERSTOOD = "not understood"


def worst_status(fates: Iterable[LineStatus]) -> LineStatus:
    """Return the most severe of several line statuses.

    "Not understood" is the most severe, followed by "used" and then "without influence".
    """
    found = {LineStatus.WITHOUT_INFLUENCE, *fates}
    return next(
        fate
        for fate in (LineStatus.NOT_UNDERSTOOD, LineStatus.USED, LineStatus.WITHOUT_INFLUENCE)
        if fate in found
    )


def topic_of_keyword(keyword: str) -> AssumptionTopic | None:
    """Return the assumption topic for a setting, based only on the setting's configuration keyword.

    Return None unless the keyword concerns IGMP or traffic filters.
    """
    return AssumptionTopic.MULTICAST_CONTROL if _MULTICAST_CONTROL_SYNTAX.search(keyword) else None


@dataclass(frozen=True, slots=True)
class Clause:
    """One setting from a configuration line, in normalised form.

    ``context`` contains the opening lines of the enclosing blocks.
    """

    context: tuple[str, ...]
    text: str

    @property
    def outermost_block(self) -> str:
        """The header of the outermost block, such as a RouterOS menu. It is empty outside any block."""
        return self.context[0] if self.context else ""

    def __str__(self) -> str:
        return " ".join((*self.context, self.text))


@dataclass(slots=True, kw_only=True)
class LineCoverage:
    """The lines of one configuration, each with its status: used, without influence, or not understood."""

    source: str
    lines: Sequence[Line]
    _fates: dict[int, LineStatus] = field(default_factory=dict)
    _notes: dict[int, Note] = field(default_factory=dict)
    _follows: dict[int, int] = field(default_factory=dict)
    _subjects: dict[int, dict[str, None]] = field(default_factory=dict)
    _clauses: dict[int, dict[Clause, None]] = field(default_factory=dict)
    _stored: dict[tuple[int, Clause], bool] = field(default_factory=dict)
    _impacts: dict[int, Impact] = field(default_factory=dict)
    _quote_limits: dict[int, int] = field(default_factory=dict)
    _topics: dict[int, AssumptionTopic | None] = field(default_factory=dict)

    def mark_used(self, line: Line, note: Note = "") -> None:
        """Mark a configuration line as used by the parser.

        ``note`` explains any effect that is not obvious.
        """
        if self._fates.get(line.number, LineStatus.USED) is not LineStatus.USED:
            self._notes.pop(line.number, None)
        self._fates[line.number] = LineStatus.USED
        if note:
            self._notes[line.number] = note

    def mark_irrelevant(self, line: Line) -> None:
        """Mark a configuration line, such as a comment or banner, as having no influence on multicast.

        A line that already has a status keeps that status.
        """
        self._fates.setdefault(line.number, LineStatus.WITHOUT_INFLUENCE)

    def mark_not_understood(self, line: Line, note: Note) -> None:
        """Mark a configuration line that may affect multicast as not understood, and record the reason."""
        self._fates[line.number] = LineStatus.NOT_UNDERSTOOD
        self._notes[line.number] = note

    def note(self, line: Line, fate: LineStatus, note: Note = "") -> None:
        """Set the status of a line to ``fate``."""
        self._fates[line.number] = fate
        if note:
            self._notes[line.number] = note

    def note_code(self, line: Line) -> NoteCode | None:
        """Return the code of the note on a line, or None if it has none."""
        note = self._notes.get(line.number)
        return note.code if isinstance(note, CodedNote) else None

    def mark_continuation(self, line: Line, first: Line) -> None:
        """Mark a configuration line as a continuation of the line ``first``, so that both lines share one
        status.
        """
        self._follows[line.number] = first.number

    def about(self, line: Line, *names: str) -> None:
        """Record the names of the interfaces that a line configures."""
        self._subjects.setdefault(line.number, {}).update(dict.fromkeys(names))

    def subjects(self, line: Line) -> tuple[str, ...]:
        """Return the names of the interfaces that a configuration line applies to.

        An empty result means that the line may affect the whole device.
        """
        return tuple(self._subjects.get(self._follows.get(line.number, line.number), ()))

    def mark_device_wide(self, line: Line) -> None:
        """Record that a configuration line may affect the whole device.

        Any interfaces previously recorded for the line are discarded.
        """
        self._subjects.pop(line.number, None)

    def record(self, line: Line, text: str, context: Iterable[str] = ()) -> None:
        """Record one setting from a configuration line in normalised form.

        Classification rules and comparisons use this form, so that they do not depend on the layout of the
        file.
        """
        self._clauses.setdefault(line.number, {})[Clause(tuple(context), text)] = None

    def clear_clauses(self, line: Line) -> None:
        """Discard the settings that were recorded for a line."""
        self._clauses.pop(line.number, None)

    def clauses(self, line: Line) -> tuple[Clause, ...]:
        """Return the settings that were recorded for a line."""
        return tuple(self._clauses.get(line.number, ()))

    def all_clauses(self) -> Iterator[tuple[Line, Clause]]:
        """Yield the recorded settings of all lines, each with its line."""
        for line in self.lines:
            for clause in self.clauses(line):
                yield line, clause

    def set_stored(self, line: Line, clause: Clause, *, is_stored: bool) -> None:
        """Record whether the device model contains the whole effect of one setting of a line."""
        self._stored[line.number, clause] = is_stored

    def mark_partly_stored(self, line: Line) -> None:
        """Record that the device model lacks a part of the effect of a line, even if the line is used."""
        for clause in self.clauses(line):
            self.set_stored(line, clause, is_stored=False)

    def unstored(self, line: Line) -> tuple[Clause, ...]:
        """Return the settings of a line whose effect is not completely contained in the device model.

        A comparison of two devices does not reveal a change to these settings. Unless ``set_stored`` was
        called for a setting, the setting is stored if its line is used.
        """
        is_used = self.fate(line) is LineStatus.USED
        clauses = self.clauses(line)
        return tuple(clause for clause in clauses if not self._stored.get((line.number, clause), is_used))

    def unstored_statements(self) -> Iterator[tuple[Clause, tuple[str, ...]]]:
        """Yield the ``unstored`` settings of all lines, each with the ports and VLANs that it configures."""
        for line in self.lines:
            for clause in self.unstored(line):
                yield clause, self.subjects(line)

    def assess(self, line: Line, impact: Impact, reason: Note) -> None:
        """Record the possible impact on traffic of a configuration line that the simulation does not use."""
        fate = LineStatus.NOT_UNDERSTOOD if impact is Impact.UNMODELLED else LineStatus.WITHOUT_INFLUENCE
        self.note(line, fate, reason)
        self._impacts[line.number] = impact

    def impact(self, line: Line) -> Impact:
        """Return the possible impact of a configuration line on traffic, excluding effects that are
        simulated.
        """
        fate = self.fate(line)
        if fate is LineStatus.WITHOUT_INFLUENCE:
            return self._impacts.get(self._follows.get(line.number, line.number), Impact.NONE)
        return Impact.NONE if fate is LineStatus.USED else Impact.UNMODELLED

    def change_impact(self, line: Line) -> Impact:
        """Like ``impact``, but include settings that share a line with a simulated one, as in YAML."""
        is_used = self.fate(line) is LineStatus.USED
        return self._impacts.get(line.number, Impact.NONE) if is_used else self.impact(line)

    def set_topic(self, line: Line, topic: AssumptionTopic | None) -> None:
        """Record the topic to use if a configuration line is later reported as an assumption.

        If ``topic`` is None, the current topic is kept.
        """
        if topic is not None:
            self._topics[line.number] = topic

    def topic(self, line: Line) -> AssumptionTopic | None:
        """Return the assumption topic of a configuration line, or None if it has none.

        Unless a topic was recorded, the keywords of the line decide.
        """
        if line.number in self._topics:
            return self._topics[line.number]
        return topic_of_keyword(line.text)

    def inherit_topic(self, line: Line, referrer: Line) -> None:
        """Give a line of a named object the topic of the line that uses the object, even if that has none."""
        self._topics[line.number] = self.topic(referrer)

    def limit_quote(self, line: Line, words: int) -> None:
        """Record that a line may contain a secret of unknown form after its first few words."""
        self._quote_limits[line.number] = words

    def quote_limit(self, line: Line) -> int | None:
        """Return the number of words that may be quoted from a line, or None if there is no limit."""
        return self._quote_limits.get(self._follows.get(line.number, line.number))

    def is_continuation(self, line: Line) -> bool:
        """Whether a line continues an earlier line."""
        return line.number in self._follows

    def is_decided(self, line: Line) -> bool:
        """Return whether a parser or a classification rule has assigned a status to a configuration line."""
        return self._follows.get(line.number, line.number) in self._fates

    def fate(self, line: Line) -> LineStatus:
        """Return the coverage status of a non-empty configuration line."""
        return self._fates.get(self._follows.get(line.number, line.number), LineStatus.NOT_UNDERSTOOD)

    def __iter__(self) -> Iterator[tuple[Line, LineStatus, str]]:
        """Yield each non-empty configuration line with its status and the note that explains the status."""
        for line in self.lines:
            if line.text.strip():
                yield line, self.fate(line), str(self._notes.get(line.number, ""))

    def counts(self) -> dict[LineStatus, int]:
        """Return the number of lines with each status."""
        found = dict.fromkeys(LineStatus, 0)
        for _, fate, _ in self:
            found[fate] += 1
        return found
