"""Evaluation of the latency, the jitter and the order of the first copies that each receiver gets.

A lab in real time can only add time to a delay, so each measured value yields a range that contains the true
value. A bound within that range makes the result inconclusive. The model and a lab in virtual time add no
time, so only the rounding of their timestamps is tolerated. A program advances virtual time when it reads the
clock, so a slightly exceeded bound is inconclusive in a run with programs.
"""

import math
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import chain

from _mcast.plan.types.model import UNBOUNDED, DelayBounds, ExpectDelivery, ExpectMatrix
from _mcast.plan.workloads.real_programs import runs_real_programs
from _mcast.plan.workloads.transit import longest_transit_s
from _mcast.scenario.source.duration import text as seconds
from ..observations.history import History
from . import phrases
from .delivery import LATE, delivering_pairs
from .finding import Finding
from .host_load import describe_resolution, longest_delay_s, scheduling_delay
from .model import Status
from .pairs import Pair, Violation

_US = 1_000_000
_ROUNDING_US = 1
_MAX_RELAYS = 3
"""The number of relayed links on one path for which a delay of the test host is counted again."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Reading:
    """One measured value of a pair, and its comparison with the bounds.

    ``excess`` is the distance from the nearest bound, and is negative within the bounds. ``first`` is the
    first datagram that exceeds the upper bound.
    """

    pair: Pair
    metric: str
    text: str
    excess: float
    is_wrong: bool
    is_low: bool
    first: int | None = None
    doubt: str = ""


def with_timing(finding: Finding, history: History, expectation: ExpectDelivery | ExpectMatrix) -> Finding:
    """Add the checks of the latency, the jitter and the order to the finding about losses."""
    wanted = ", ".join(_describe_bounds(expectation))
    finding = replace(finding, expected=f"{finding.expected}, with {wanted}")
    if finding.status is Status.FAILED:
        return finding
    readings: list[_Reading] = []
    pairs = delivering_pairs(history, expectation)
    unmeasured = "" if pairs else "no delay could be measured"
    for pair in pairs:
        meter = _Meter(history, expectation, pair)
        readings += meter.readings()
        unmeasured = unmeasured or meter.describe_missing_data()
    if wrong := [reading for reading in readings if reading.is_wrong]:
        return _failure(finding, wrong, len(pairs))
    if finding.status is not Status.PASSED:
        return finding
    if unmeasured:
        return replace(finding, status=Status.INCONCLUSIVE, got=f"{finding.got}, but {unmeasured}")
    closest = {reading.metric: reading.text for reading in sorted(readings, key=lambda item: item.excess)}
    doubt = next((reading.doubt for reading in readings if reading.doubt), "")
    return replace(finding, got="; ".join((finding.got, *sorted(closest.values()))), doubt=doubt)


def _failure(finding: Finding, wrong: Sequence[_Reading], pair_count: int) -> Finding:
    """Describe the worst violation of one metric, and prefer those that the test host cannot have caused."""
    chosen = min(wrong, key=lambda reading: bool(reading.doubt))
    alike = [item for item in wrong if (item.metric, item.is_low) == (chosen.metric, chosen.is_low)]
    worst = max(alike, key=lambda reading: (not reading.doubt, reading.excess))
    hosts = phrases.listed(reading.pair.receiver for reading in alike)
    first = None
    if worst.first is not None:
        first = Violation(pair=worst.pair, number=worst.first, arrived=True, what=LATE, is_late=True)
    return Finding(
        status=Status.FAILED,
        expected=finding.expected,
        got=f"{len(alike)} of {phrases.count(pair_count, 'pair')} failed; {worst.text}",
        conclusion=(
            f'The {worst.metric} of stream "{worst.pair.stream.name}" at {hosts} is '
            f"{'lower than expected' if worst.is_low else 'too high'}."
        ),
        first=first,
        receivers=frozenset(reading.pair.receiver for reading in alike),
        doubt=worst.doubt,
    )


class _Meter:
    """Measures the datagrams of one pair. Its times are in microseconds."""

    def __init__(self, history: History, expectation: ExpectDelivery | ExpectMatrix, pair: Pair) -> None:
        self._history = history
        self._expectation = expectation
        self._pair = pair
        self._path = f"from {pair.sender} to {pair.receiver}"
        self._flow = history.flow(pair.stream.number, pair.sender)
        self._count = pair.judged - pair.missing()
        delays = chain.from_iterable(self._flow.delays(pair.receiver, *part) for part in pair.parts)
        has_percentile = any(bounds.percentile is not None for bounds in expectation.delay_bounds.values())
        self._histogram = Counter(delays if has_percentile else ())
        """The number of datagrams with each delay. Counting is slow, and only a percentile needs it."""
        self._distinct = sorted(self._histogram or set(delays))
        self._stall_s = 0.0
        self._added = _ROUNDING_US
        """The time that the lab can have added to a delay."""
        if history.is_real_time:
            self._stall_s = longest_delay_s(history, expectation.subject.until_s)
            relays = min(len(history.plan.relayed), _MAX_RELAYS)
            self._added = round((history.resolution_s + (1 + relays) * self._stall_s) * _US)

    def describe_missing_data(self) -> str:
        """State why the datagrams cannot show that the bounds are met, or return an empty string."""
        if self._count and not self._flow.is_timed:
            return "the run has not recorded the delays"
        compares = self._expectation.jitter is not None or self._expectation.reordered is not None
        if self._count < (2 if compares else 1):
            return f"too few datagrams arrived {self._path} to measure their timing"
        return ""

    def readings(self) -> Iterator[_Reading]:
        """Yield the values that the expectation bounds. Yield nothing if data is missing."""
        if self.describe_missing_data():
            return
        # A stall also holds back the competing traffic, so the true delay can be longer.
        removed = round(self._stall_s * _US)
        if (latency := self._expectation.latency) is not None:
            highest = self._percentile(latency.percentile)
            yield self._compare("latency", latency, highest, removed)
            if latency.percentile is None and latency.at_least_s:
                yield self._compare("latency", latency, self._distinct[0], removed, rank="lowest")
        if (jitter := self._expectation.jitter) is not None:
            removed += round(self._history.guard_s * _US) if self._history.is_real_time else self._added
            highest = self._percentile(jitter.percentile)
            yield self._compare("jitter", jitter, highest, removed, base=self._distinct[0])
        if self._expectation.reordered is not None:
            yield self._reordering(*self._expectation.reordered)

    def _percentile(self, percentile: float | None) -> int:
        """Return the lowest delay that the given percentage of the datagrams does not exceed."""
        if percentile is None:
            return self._distinct[-1]
        rank = max(1, math.ceil(round(self._count * percentile / 100, 6)))
        for delay in self._distinct:
            rank -= self._histogram[delay]
            if rank <= 0:
                break
        return delay

    def _compare(
        self,
        metric: str,
        bounds: DelayBounds,
        delay: int,
        removed: int,
        *,
        base: int = 0,
        rank: str = "highest",
    ) -> _Reading:
        """Compare ``delay - base`` with the bounds. The true value can be higher by ``removed``."""
        value = delay - base
        least, most = round(bounds.at_least_s * _US), round(bounds.at_most_s * _US)
        low, high = max(0, value - self._added), value + removed
        is_wrong, doubt = low > most or high < least, ""
        if self._history.is_real_time and not is_wrong and not least <= low <= high <= most:
            is_wrong = not least <= value <= most
            doubt = describe_resolution(self._history, self._expectation.subject.until_s)
        elif is_wrong and high >= least and value - most <= self._added_by_programs():
            doubt = "programs that read the clock can delay a datagram by this much in virtual time"
        name = f"{rank} {metric}" if metric == "latency" else metric
        name = name if bounds.percentile is None else _with_percentile(metric, bounds.percentile)
        limit = base + most + (self._added if low > most else 0)
        return _Reading(
            pair=self._pair,
            metric=metric,
            text=f"the {name} {self._path} is {seconds(value / _US)}",
            excess=max(value - most, least - value if least else -math.inf),
            is_wrong=is_wrong,
            is_low=value < least,
            first=self._first_above(limit) if is_wrong and value > most else None,
            doubt=doubt,
        )

    def _added_by_programs(self) -> int:
        history = self._history
        has_programs = history.programs.executions or runs_real_programs(history.plan)
        return round(history.resolution_s * _US) if has_programs and not history.is_real_time else 0

    def _first_above(self, limit: int) -> int:
        numbers = chain.from_iterable(range(start, end) for _, start, end in self._pair.parts)
        delays = self._flow.delays_us[self._pair.receiver]
        return next(number for number in numbers if delays[number] > limit)

    def _reordering(self, least: int, most: int) -> _Reading:
        reordered = self._flow.reordered.get(self._pair.receiver, ())
        numbers = [number for number in reordered if self._pair.covers(number)]
        count = len(numbers)
        # After a stall, the lab sends the overdue datagrams at once, so that they can overtake each other.
        is_doubtful = self._stall_s and longest_transit_s(self._history.plan)
        return _Reading(
            pair=self._pair,
            metric="reordering",
            text=f"{count} of {self._count} datagrams {self._path} arrived out of order",
            excess=max(count - most, least - count if least else -math.inf),
            is_wrong=not least <= count <= most,
            is_low=count < least,
            first=min(numbers) if count > most else None,
            doubt=scheduling_delay(self._stall_s) if is_doubtful else "",
        )


def _describe_bounds(expectation: ExpectDelivery | ExpectMatrix) -> Iterator[str]:
    for metric, bounds in expectation.delay_bounds.items():
        least, most = seconds(bounds.at_least_s), seconds(bounds.at_most_s)
        amount = f"{least} to {most}" if bounds.at_least_s else f"at most {most}"
        name = metric if bounds.percentile is None else _with_percentile(metric, bounds.percentile)
        yield f"a {name} of {f'at least {least}' if bounds.at_most_s >= UNBOUNDED else amount}"
    if expectation.reordered is not None:
        yield f"{phrases.number_bounds(*expectation.reordered)} reordered datagrams per pair"


def _with_percentile(metric: str, percentile: float) -> str:
    return f"{metric} (percentile {percentile:g})"
