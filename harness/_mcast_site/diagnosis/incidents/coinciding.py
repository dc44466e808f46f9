"""Select the few log lines that are unusual for their device and close to the onset of a failure.

The selection needs no rule for a message. Each line is scored by its severity, its nearness to the onset and
its rarity in the same log. A selected line only coincides with the failure, and proves no cause.
"""

from __future__ import annotations

import math
import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from difflib import SequenceMatcher

from _mcast_site.facts.log_context import LogContext, MessageTemplate, Severity
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.observation import Place
from _mcast_site.facts.pacemaker import PACEMAKER_PROGRAMS
from ..cause_types import Cause
from ..fact_index import FactIndex
from .context import clock_shift, device_of, first_failure
from .switch_triggers import log_offset

_MAX_LINES = 5
_MIN_SCORE = 2.0
_SEVERITY_POINTS = {
    Severity.ROUTINE: -1.0,
    Severity.NEUTRAL: 0.0,
    Severity.CHANGE: 2.0,
    Severity.WARNING: 3.0,
    Severity.ERROR: 4.0,
}
_LOOK_BACK_S = 900.0
_NEARNESS_POINTS = (
    (-30.0, -1.0, -1.5),
    (-1.0, 10.0, 3.0),
    (10.0, 60.0, 2.0),
    (60.0, 300.0, 0.5),
    (300.0, _LOOK_BACK_S, -0.5),
)
"""The points for each range of seconds before the onset. Drivers and watchdogs report some errors late."""
_UNPLACED_POINTS = 2.0
"""The points for a line of an excerpt whose distance from the onset is unknown."""
_LATER_POINTS = -0.5
"""The points for a line of a short excerpt that follows the onset. The user selected it as relevant."""
_SHORT_EXCERPT = 300
_OTHER_NODE_POINTS = -2.0
_SAME_PROGRAM_POINTS = -0.5
"""The points for each line of the same program that is already selected."""
_SAME_MESSAGE_POINTS = -1.0
"""The points for a message that is already selected from another program."""
_FIRST_LINE_POINTS = 1.5
"""The points for the first unusual line of an excerpt without an onset, which often starts the failure."""
_WORD = re.compile(r"[A-Za-z]\w*")
_MIN_SHARED_WORDS = 5
_MIN_SHARED_FRACTION = 0.7
_RARITY_WEIGHT = 2.0
_INCIDENT_MARGIN_S = 90.0
_BASELINE_S = 3600.0
"""The period that a log must cover before a line to show that the line is new."""


@dataclass(frozen=True, slots=True, kw_only=True)
class CoincidingLine:
    """An unusual line of ``device``. ``lead_s`` is the time from the line to the onset, if both are known."""

    device: str
    at: Place
    last_line: int
    time_s: float | None
    lead_s: float | None
    template: MessageTemplate
    score: float

    @property
    def lines(self) -> list[tuple[str, int]]:
        """The source and the number of each input line of the message."""
        return [(self.at.source, number) for number in range(self.at.line, self.last_line + 1)]


@dataclass(frozen=True, slots=True)
class _Onset:
    time_s: float
    nodes: tuple[str, ...]


def find_coinciding_lines(index: FactIndex, faults: Sequence[Cause]) -> list[CoincidingLine]:
    """Return the most unusual lines around the diagnosed failures, in chronological order.

    If there is no dated failure, only excerpts are searched.
    """
    onsets = _onsets(index, faults)
    candidates: list[CoincidingLine] = []
    # Beside complete logs, a short log is the buffer of a switch rather than a selection of the user.
    is_pasted = not any(context.is_whole for context in index.log_contexts)
    for context in index.log_contexts:
        if onsets or not context.is_whole:
            candidates += _Scorer(index, context, onsets, is_pasted=is_pasted or not onsets).candidates()
    selected = _select(candidates)
    return sorted(selected, key=lambda line: (line.time_s or 0, line.at.source, line.at.line))


def _onsets(index: FactIndex, faults: Sequence[Cause]) -> list[_Onset]:
    onsets = []
    for incident in index.timeline.current:
        time_s = first_failure(incident).time_s
        if time_s is not None:
            onsets.append(_Onset(time_s, incident.nodes))
    if onsets or not faults:
        return onsets
    # The failures of keepalived form no incident.
    events = [fact for fact in faults[0].supports[0].facts if isinstance(fact, LogEvent)]
    return [_Onset(event.time_s, (event.where,)) for event in events if event.time_s is not None]


def _select(candidates: Sequence[CoincidingLine]) -> list[CoincidingLine]:
    """Return the best lines, none of which repeats another. On a tie, the earlier line wins."""
    remaining = [line for line in candidates if line.score >= _MIN_SCORE]
    remaining.sort(key=lambda line: (line.time_s or 0, line.at.line))
    selected: list[CoincidingLine] = []
    programs: Counter[str] = Counter()
    texts: Counter[str] = Counter()

    def merit(line: CoincidingLine) -> float:
        same_program = _SAME_PROGRAM_POINTS * programs[_program(line.template)]
        return line.score + same_program + _SAME_MESSAGE_POINTS * texts[line.template.text]

    while remaining and len(selected) < _MAX_LINES:
        best = max(remaining, key=merit)
        selected.append(best)
        programs[_program(best.template)] += 1
        texts[best.template.text] += 1
        remaining = [line for line in remaining if not _repeats(line.template, best.template)]
    return selected


def _program(template: MessageTemplate) -> str:
    """Return the program of a message. The daemons of Pacemaker repeat each other, so they count as one."""
    return "pacemaker" if template.program in PACEMAKER_PROGRAMS else template.program


def _repeats(template: MessageTemplate, selected: MessageTemplate) -> bool:
    """Return whether a message adds nothing to a selected message."""
    if template.text == selected.text:
        # Two programs that log the same message have each made their own observation.
        return _program(template) == _program(selected)
    # A daemon forwards the error of a script with its own prefix, once for each affected resource.
    words, selected_words = _WORD.findall(template.text), _WORD.findall(selected.text)
    required = max(_MIN_SHARED_WORDS, _MIN_SHARED_FRACTION * min(len(words), len(selected_words)))
    return SequenceMatcher(a=words, b=selected_words).find_longest_match().size >= required


class _Scorer:
    """Scores the lines of one log."""

    def __init__(
        self, index: FactIndex, context: LogContext, onsets: Sequence[_Onset], *, is_pasted: bool
    ) -> None:
        self._context, self._onsets = context, onsets
        self._device = device_of(index, context)
        self._is_node = self._device in index.timeline.nodes
        self._shift_s = clock_shift(index, context)
        if not self._is_node:
            self._shift_s -= log_offset(index, context.source)
        self._is_pasted = is_pasted
        self._is_short = is_pasted and context.line_count <= _SHORT_EXCERPT
        self._failures = [(onset.time_s, onset.time_s) for onset in onsets]
        for incident in index.timeline.incidents:
            if incident.start_s is not None and not incident.planned:
                self._failures.append((incident.start_s, incident.end_s or incident.start_s))

    def candidates(self) -> Iterator[CoincidingLine]:
        """Yield each line that may be quoted, with its score."""
        first_line = self._first_unusual_line()
        for template in self._context.templates:
            for number, own_time_s in template.occurrences:
                time_s = None if own_time_s is None else own_time_s + self._shift_s
                nearness, lead_s = self._nearness(time_s)
                if nearness is None:
                    continue
                has_baseline = (own_time_s or 0) - (self._context.first_s or 0) >= _BASELINE_S
                if template.severity is Severity.ROUTINE and not has_baseline:
                    continue
                if number == first_line and not self._onsets:
                    nearness += _FIRST_LINE_POINTS
                yield CoincidingLine(
                    device=self._device,
                    at=Place(source=self._context.source, line=number),
                    last_line=self._context.wrapped.get(number, number),
                    time_s=time_s,
                    lead_s=lead_s,
                    template=template,
                    score=_SEVERITY_POINTS[template.severity] + nearness - self._usualness(template, time_s),
                )

    def _first_unusual_line(self) -> int | None:
        """Return the number of the first line that reports a change or a problem, if there is any."""
        unusual = [template for template in self._context.templates if template.severity >= Severity.CHANGE]
        return min((template.occurrences[0].line for template in unusual), default=None)

    def _nearness(self, time_s: float | None) -> tuple[float | None, float | None]:
        """Return the points for the best onset, or None if the line is too far away, and the lead time."""
        if time_s is None or not self._onsets:
            if not self._is_pasted:
                return None, None
            has_dates = bool(self._onsets) and self._context.first_s is not None
            return (0.0 if has_dates else _UNPLACED_POINTS), None
        found = []
        for onset in self._onsets:
            lead_s = onset.time_s - time_s
            is_bystander = self._is_node and bool(onset.nodes) and self._device not in onset.nodes
            # A short excerpt often consists of the log of a surviving node.
            penalty = _OTHER_NODE_POINTS if is_bystander and not self._is_short else 0.0
            for low_s, high_s, points in _NEARNESS_POINTS:
                if low_s <= lead_s < high_s:
                    found.append((points + penalty, lead_s))
            if self._is_short and abs(lead_s) <= _LOOK_BACK_S:
                found.append((_LATER_POINTS, lead_s))
        if not found:
            return None, None
        return max(found, key=lambda pair: (pair[0], -abs(pair[1])))

    def _usualness(self, template: MessageTemplate, time_s: float | None) -> float:
        """Return the penalty for the occurrences of a message at times when nothing failed."""
        times = [own_s + self._shift_s for _, own_s in template.occurrences if own_s is not None]
        if time_s is None or not times:
            return 0.0
        # A warning that began shortly before the failure is new, however often it was repeated.
        silent_s = min(times) - self._shift_s - (self._context.first_s or 0)
        is_problem = template.severity >= Severity.WARNING
        if is_problem and silent_s >= _BASELINE_S and time_s - min(times) <= _LOOK_BACK_S:
            return 0.0
        harmless = sum(other_s != time_s and not self._is_during_failure(other_s) for other_s in times)
        penalty = _RARITY_WEIGHT * math.log2(1 + harmless * template.count / len(times))
        # In a short excerpt, a repeated error is probably the reason for the report.
        return min(penalty, 0.5) if self._is_short and is_problem else penalty

    def _is_during_failure(self, time_s: float) -> bool:
        margin_s = _INCIDENT_MARGIN_S
        return any(start_s - margin_s <= time_s <= end_s + margin_s for start_s, end_s in self._failures)
