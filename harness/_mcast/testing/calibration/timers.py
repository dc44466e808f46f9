"""Bound the timers of a switch from their samples.

A switch expires timers only on the ticks of its clock, such as the sweeps of an ageing task. A sample is
therefore late by up to one tick, and never early. The membership timer has enough samples to reveal the tick,
which then bounds the timers that have few samples.

All timers are assumed to use the clock of the membership timer. A sweep of 10 s or more often leaves the
router port and querier timers undetermined.
"""

import math
import statistics
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import pairwise, permutations

from .bench import Change
from .observations import Observations, Sample, Silence

TIMER_SLACK = 1.15
"""The factor by which samples of one timer may differ, because Linux rounds timers up by up to an eighth."""

_MAX_ERROR = 0.049
_TOLERANCE = 0.04
"""The fraction by which two observations of the same duration may differ."""
_WHEEL_STEP = 8
_WHEEL_TICKS = 64
"""On a timer wheel, a timer expires after at most this number of ticks."""
_WHEEL_SHARE = 8 / 63
"""On a timer wheel, each level ticks eight times more slowly, up to this fraction of the timer's length."""
_WHOLE_SECOND_S = 1.1
_LONG_TIMER_S, _LONG_TIMER_TICK_S = 41.0, 1.7
"""A Linux timer of at least this length has at least this tick, with a CONFIG_HZ of 100, 250, 300 or 1000."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Bounds:
    """The range of a timer's length. ``longest_s`` is infinite if the timer did not expire."""

    shortest_s: float
    longest_s: float
    latency_s: float = 0.0
    """The part of the range that allows for a slow switch, within which a round number is most likely."""

    @property
    def is_consistent(self) -> bool:
        """Whether one length explains all samples."""
        return self.shortest_s <= self.longest_s * (1 + _TOLERANCE)

    @property
    def is_precise(self) -> bool:
        """Whether ``value_s`` is within 5% of every length in the range."""
        return self.longest_s < math.inf and self.is_consistent and self._covers(self.value_s)

    @property
    def value_s(self) -> float:
        """A round number near the middle of the range, which must be finite."""
        # The harmonic mean has the same relative error at both ends.
        middle_s = statistics.harmonic_mean((self.shortest_s, self.longest_s)) or self.longest_s
        upper_s = min(self.longest_s, 1.01 * middle_s)
        for unit in (10, 5, 1, 0.5):
            value_s = float((upper_s + 0.02) // unit * unit)
            if upper_s - value_s <= max(0.01 * upper_s, 0.2, self.latency_s) and self._covers(value_s):
                return value_s
        return round(min(self.longest_s, middle_s), 1)

    def _covers(self, value_s: float) -> bool:
        return self.longest_s * (1 - _MAX_ERROR) <= value_s <= self.shortest_s * (1 + _MAX_ERROR)


_UNKNOWN = Bounds(shortest_s=0.0, longest_s=math.inf)


def _bounds(samples: Sequence[Sample], tick_s: float = 0.0, latency_s: float = 0.0) -> Bounds:
    """Return the bounds of a timer whose samples are late by up to ``tick_s`` plus ``latency_s``."""
    shortest_s = max(sample.change.earliest_s for sample in samples) - tick_s - latency_s
    longest_s = min(sample.change.latest_s for sample in samples)
    return Bounds(shortest_s=max(0.0, shortest_s), longest_s=longest_s, latency_s=latency_s)


def _agreed(values: Sequence[float]) -> float | None:
    """Return the shortest duration if another one confirms it, or None. Frame loss lengthens durations."""
    if len(values) < 2:
        return None
    shortest, second = sorted(values)[:2]
    return shortest if second - shortest <= _TOLERANCE * shortest else None


def _separations(samples: Sequence[Sample]) -> Iterator[Bounds]:
    """Yield the times between distinct expiries, each of which is a multiple of the tick."""
    for earlier, later in permutations(samples, 2):
        if later.ends_after(earlier):
            delay_s = later.since_s - earlier.since_s
            yield Bounds(
                shortest_s=delay_s + later.change.earliest_s - earlier.change.latest_s,
                longest_s=delay_s + later.change.latest_s - earlier.change.earliest_s,
            )


def _longest_tick_s(samples: Sequence[Sample]) -> float:
    return min((separation.longest_s for separation in _separations(samples)), default=math.inf)


def _finest_wheel_tick_s(members: Sequence[Sample]) -> float:
    """Return the shortest tick that the membership timer can have if it runs on a timer wheel."""
    length_s = _bounds(members).longest_s
    return max(length_s / _WHEEL_TICKS, _LONG_TIMER_TICK_S if length_s >= _LONG_TIMER_S else 0.0)


def _tick(members: Sequence[Sample]) -> Bounds:
    """Return the bounds of the membership timer's tick."""
    observed = _bounds(members)
    if observed.longest_s == math.inf:
        return _UNKNOWN
    spread_s = max(0.0, observed.shortest_s - observed.longest_s)
    longest_s = max(min(spread_s, observed.longest_s * _WHEEL_SHARE), _longest_tick_s(members))
    # Slow polling hides part of the spread, so only expiries in quick succession prove that a clock is fine.
    if spread_s <= _WHOLE_SECOND_S and longest_s < _finest_wheel_tick_s(members):
        return Bounds(shortest_s=0.0, longest_s=spread_s)
    # The tick exceeds the spread, so a separation of less than twice the spread is a single tick.
    single_ticks = [item.shortest_s for item in _separations(members) if item.longest_s < 2 * spread_s]
    return Bounds(shortest_s=max([spread_s, *single_ticks]), longest_s=longest_s)


def _wheel_tick(members: Sequence[Sample], tick: Bounds) -> Bounds | None:
    """Return the bounds of the tick if the switch has a timer wheel, or None if the samples exclude that."""
    if tick.longest_s == math.inf or tick.longest_s < (finest_s := _finest_wheel_tick_s(members)):
        return None
    return Bounds(shortest_s=max(tick.shortest_s, finest_s), longest_s=tick.longest_s)


def _wheel_factor(tick_s: float, length_s: float) -> float:
    """Return the factor that turns any tick of a timer wheel into its tick for a timer of this length."""
    return math.pow(_WHEEL_STEP, math.floor(math.log(length_s * _WHEEL_SHARE / tick_s, _WHEEL_STEP)))


class Timers:
    """The bounds of a switch's timers. A method returns None if it has no valid sample."""

    def __init__(self, seen: Observations) -> None:
        self._seen = seen
        # Later queries are not periodic, because a Linux bridge sends a general query after each leave.
        self._queries = seen.general_queries(-math.inf, seen.listened_until_s)
        self._members = [] if seen.counts_queries() else seen.membership
        self._tick = _tick(self._members) if self._members else _UNKNOWN
        self._wheel = _wheel_tick(self._members, self._tick)

    def membership(self) -> Bounds | None:
        """Return the bounds of the membership timer."""
        if not self._members:
            return None
        tick_s = 0.0 if self._tick is _UNKNOWN else self._tick.longest_s
        return _bounds(self._members, tick_s, self._seen.latency_s)

    def router_port(self) -> Bounds | None:
        """Return the bounds of the lifetime of a router port."""
        return self._bounded([item for silence in self._seen.silences for item in self._routers(silence)])

    def other_querier(self) -> Bounds | None:
        """Return the bounds of the time after the last query until the switch floods or queries again."""
        return self._bounded([item for silence in self._seen.silences for item in self._querier(silence)])

    def query_gaps(self) -> list[float]:
        """Return the times between the queries that arrived while the calibration listened."""
        gaps = []
        for port in self._seen.ports:
            times = [received.at_s for received in self._queries if received.port == port]
            gaps += [later - earlier for earlier, later in pairwise(times)]
        return gaps

    def query_period_s(self) -> float | None:
        """Return the regular time between queries. Each port is a sample, because it may lose some."""
        periods = []
        for port in self._seen.ports:
            times = [received.at_s for received in self._queries if received.port == port]
            # Only the last gaps count, because a querier starts with shorter intervals.
            period_s = _agreed([later - earlier for earlier, later in pairwise(times[-3:])])
            if period_s and self._seen.listened_until_s - times[-1] <= TIMER_SLACK * period_s + 1:
                periods.append(period_s)
        return _agreed(periods)

    def query_interval(self) -> Bounds | None:
        """Return the bounds of the query interval."""
        period_s = self.query_period_s()
        if period_s is None:
            return None
        # Hosts experience the period, so the value stays within 5% of it, however coarse the clock is.
        shortest_s = max(self._periodic(period_s).shortest_s, 0.92 * period_s)
        return Bounds(shortest_s=shortest_s, longest_s=period_s)

    def startup_interval(self) -> Bounds | None:
        """Return the bounds of the start-up query interval, if the querier uses it when it takes over."""
        period_s = self.query_period_s()
        resumed = [times for times in self._resumed(self._seen.silences[0]) if len(times) > 1]
        gap_s = _agreed([times[1] - times[0] for times in resumed])
        if period_s is None or gap_s is None or gap_s * TIMER_SLACK > period_s:
            return None
        # The first gap is also short if the querier sends one query at once and then keeps its old phase.
        second_s = min(times[1] for times in resumed)
        if abs(math.remainder(second_s - self._queries[-1].at_s, period_s)) < 1:
            return None
        return self._periodic(gap_s)

    def imprecise_s(self) -> float | None:
        """Return the longest timer of a silence if a further silence could narrow the bounds, or None."""
        found = [item for item in (self.router_port(), self.other_querier()) if item is not None]
        expired = [item for item in found if item.longest_s < math.inf]
        if any(item.is_consistent and not item.is_precise for item in expired):
            return max(item.longest_s for item in expired)
        return None

    def expected_tick_s(self, length_s: float) -> float:
        """Return the longest tick that a timer wheel would have for a timer of this length.

        Without a timer wheel, return a small step, which bounds the timer if two samples expire in turn.
        """
        if self._wheel is None:
            return _TOLERANCE * length_s / 2
        return self._wheel.longest_s * _wheel_factor(self._wheel.shortest_s, length_s)

    def _bounded(self, samples: Sequence[Sample]) -> Bounds | None:
        """Bound a timer with few samples, allowing for both a timer wheel and a sweep with a single tick."""
        if not samples:
            return None
        observed, tick_s = _bounds(samples), self._tick.longest_s
        if observed.longest_s == math.inf:
            return observed
        if self._wheel is not None:
            length_s = max(observed.shortest_s, observed.longest_s)
            level_s = self.expected_tick_s(length_s)
            # A timer is either long enough for this level of the wheel, or on the faster level below it.
            level_start_s = level_s * self._wheel.shortest_s / tick_s / _WHEEL_SHARE
            wheel_s = max(level_s / _WHEEL_STEP, min(level_s, length_s - level_start_s))
            tick_s = max(wheel_s, tick_s) if self._may_be_sweep() else wheel_s
        return _bounds(samples, min(tick_s, _longest_tick_s(samples)), self._seen.latency_s)

    def _may_be_sweep(self) -> bool:
        """Return whether the expiries in each silence are multiples of the membership timer's tick apart."""
        for silence in self._seen.silences:
            for separation in _separations(self._routers(silence) + self._querier(silence)):
                ticks = math.ceil(separation.shortest_s / self._tick.longest_s)
                if ticks * self._tick.shortest_s > separation.longest_s:
                    return False
        return True

    def _periodic(self, gap_s: float) -> Bounds:
        """Return the bounds of a timer that restarts on a tick, and is therefore always equally late."""
        tick_s = self._tick.longest_s
        lateness_s = tick_s * _wheel_factor(tick_s, gap_s) if self._wheel is not None else 0.0
        return Bounds(shortest_s=gap_s - lateness_s, longest_s=gap_s)

    def _routers(self, silence: Silence) -> list[Sample]:
        """Return the valid samples of the router port timer."""
        samples, canary = silence.samples, silence.canary
        if len(samples) == 2 and not silence.expired_ports():
            return [*samples.values()] if all(sample.state.prunes for sample in samples.values()) else []
        # A port that kept receiving may be a static router port, or the switch may have resumed flooding.
        ports = [port for port in silence.expired_ports() if port not in samples[port].state.routers]
        if self._seen.router not in ports:
            return []
        first = samples[self._seen.router]
        second = next((samples[port] for port in ports if port != self._seen.router), None)
        # A flushed table ends both samples at once, and a link flap ends the canary too. Open vSwitch has no
        # members on router ports, so the two samples must agree instead.
        if second and not second.ends_after(first):
            return []
        if canary and canary.ends_after(first):
            return [first, second] if second and canary.ends_after(second) else [first]
        return [first, second] if second and _agreed([first.change.latest_s, second.change.latest_s]) else []

    def _resumed(self, silence: Silence) -> list[list[float]]:
        """Return the times of the earlier querier's queries in a silence, in one list per receiving port."""
        times: dict[str, list[float]] = {}
        for received in self._seen.general_queries(silence.from_s + 1, silence.until_s):
            if self._queries and received.frame.source == self._queries[-1].frame.source:
                times.setdefault(received.port, []).append(received.at_s)
        return list(times.values())

    def _querier(self, silence: Silence) -> list[Sample]:
        """Return the sample of the other querier interval, if it is valid."""
        canary, from_s = silence.canary, silence.from_s
        if canary is None:
            return []
        if not self._queries:
            # A restart would also resume the flooding, but not after the first router port has expired.
            if canary.state.prunes or not self._routers(silence):
                return []
            delay_s = from_s - canary.since_s
            earliest_s, latest_s = canary.change.earliest_s - delay_s, canary.change.latest_s - delay_s
            change = Change(earliest_s=earliest_s, latest_s=latest_s)
            return [Sample(since_s=from_s, change=change)] if earliest_s > 0 else []
        period_s = self.query_period_s()
        pause_s = _agreed([times[0] - from_s for times in self._resumed(silence)])
        # A restart would also start the querier, but it would end the canary and both router ports at once.
        if period_s is None or pause_s is None or canary.change.happened or silence.expired_together():
            return []
        # A querier that did not yield to the calibration would have kept to its interval.
        last_s = self._seen.general_queries(-math.inf, from_s + 1)[-1].at_s
        if from_s + pause_s - last_s <= TIMER_SLACK * period_s:
            return []
        return [Sample(since_s=from_s, change=Change(earliest_s=pause_s, latest_s=pause_s))]
