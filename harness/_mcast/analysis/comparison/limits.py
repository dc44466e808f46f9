"""Criteria that decide whether a difference between two runs is significant or merely random.

A difference is significant if it lasts longer than the tolerance, if it recurs repeatedly, or if neither run
has a nearby change whose timing could explain it. A table entry that is removed and restored can cause two or
three consecutive differences, since the time of each change may be off by the tolerance.
"""

from bisect import bisect_left
from collections.abc import Sequence

from .series import Span

_MIN_RECURRENCES = 4
"""The number of short differences between two runs that together count as significant.

The gaps between the differences must not exceed the time tolerance, and the series must span more than three
times the tolerance.
"""
_SAME_S = 1e-6


class Limits:
    """Decides whether a difference between two runs is significant.

    The decision uses a time tolerance and the times at which either run changed state.
    """

    def __init__(self, tolerance_s: float, changes_s: Sequence[float]) -> None:
        self.tolerance_s = tolerance_s
        self._changes_s = sorted(changes_s)

    @property
    def anything_changes(self) -> bool:
        """Return whether the state of either run changed at any time during the scenario."""
        return bool(self._changes_s)

    def first(self, spans: Sequence[Span]) -> Span | None:
        """Return the first of the given time spans in which two runs differ significantly.

        All spans must belong to the same compared item. Return None if no span is significant.
        """
        for index, span in enumerate(spans):
            if span.length_s > self.tolerance_s + _SAME_S or not self._has_change_near(span):
                return span
            if again := self._recurring_span(spans, index):
                return again
        return None

    def _has_change_near(self, span: Span) -> bool:
        index = bisect_left(self._changes_s, span.from_s - self.tolerance_s)
        return index < len(self._changes_s) and self._changes_s[index] <= span.until_s + self.tolerance_s

    def _recurring_span(self, spans: Sequence[Span], index: int) -> Span | None:
        last = index
        while last + 1 < len(spans) and spans[last + 1].from_s - spans[last].until_s <= self.tolerance_s:
            last += 1
        whole = Span(from_s=spans[index].from_s, until_s=spans[last].until_s)
        often = last - index + 1 >= _MIN_RECURRENCES
        return whole if often and whole.length_s > 3 * self.tolerance_s else None
