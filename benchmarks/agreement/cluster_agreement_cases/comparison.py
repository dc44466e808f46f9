"""Reduce a run to the membership and quorum of each node over time, and compare two runs.

The states agree if every node has the same members and quorum just before each step and at the end. The times
agree if every change in either run also occurs in the other run, within 20% of the time since the latest step
or within one second. A state that lasts less than one second needs no counterpart, because rings merge in an
arbitrary order. A new ring with unchanged members counts as a change only if it is the first after a step.

With random loss, two runs of the same program differ, so several runs of each are compared instead: see
``compare_random``.
"""

import math
import statistics
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import pairwise

from _mcast.analysis.observations.model import ClusterFormed, ClusterQuorum, Record, ToolEnded

TOLERANCE, MIN_TOLERANCE_S = 0.2, 1.0
_TRANSIENT_S = 1.0
_OFF = {"members": "", "quorum": "no"}
"""The state of a node on which corosync is not running."""

Changes = list[tuple[float, str]]


@dataclass(frozen=True, slots=True, kw_only=True)
class Trace:
    """The changes of each signal, such as "n1 members", and the times at which each node formed a ring."""

    signals: dict[str, Changes]
    rings: dict[str, list[float]]

    def value(self, signal: str, at_s: float) -> str:
        return next((value for time_s, value in reversed(self.signals[signal]) if time_s <= at_s), "")

    def lasting(self, signal: str, from_s: float, end_s: float) -> Iterator[tuple[float, str]]:
        """Yield the changes after ``from_s`` to a different state that lasts."""
        before = self.value(signal, from_s)
        for (at_s, value), (until_s, _) in pairwise([*self.signals[signal], (end_s, "")]):
            if at_s > from_s and until_s - at_s >= _TRANSIENT_S and value != before:
                before = value
                yield at_s, value


@dataclass(frozen=True, slots=True, kw_only=True)
class Differences:
    """Descriptions of the differences in state and in timing."""

    states: list[str]
    times: list[str]


def trace(records: Iterable[Record], nodes: Sequence[str], end_s: float) -> Trace:
    """Extract the trace of a run up to ``end_s``."""
    signals = {f"{node} {kind}": [(-1.0, off)] for node in nodes for kind, off in _OFF.items()}
    rings: dict[str, list[float]] = {node: [] for node in nodes}
    for record in records:
        if not isinstance(record, ClusterFormed | ClusterQuorum | ToolEnded):
            continue
        if record.at_s > end_s or record.host not in rings:
            continue
        values = _OFF
        if isinstance(record, ClusterFormed):
            rings[record.host].append(record.at_s)
            values = {"members": " ".join(sorted(record.members))}
        elif isinstance(record, ClusterQuorum):
            values = {"quorum": "yes" if record.quorate else "no"}
        for kind, value in values.items():
            if (changes := signals[f"{record.host} {kind}"])[-1][1] != value:
                changes.append((record.at_s, value))
    return Trace(signals=signals, rings=rings)


def _tolerance_s(at_s: float, steps_s: Sequence[float]) -> float:
    latest_s = max((step_s for step_s in steps_s if step_s <= at_s), default=at_s)
    return max(MIN_TOLERANCE_S, TOLERANCE * (at_s - latest_s))


def _are_close(real_s: float, model_s: float, steps_s: Sequence[float]) -> bool:
    return abs(real_s - model_s) <= _tolerance_s(real_s, steps_s)


def compare(real: Trace, model: Trace, steps_s: Sequence[float], end_s: float) -> Differences:
    """Compare two runs of a case without random loss."""
    times = [*_change_times(real, model, steps_s, end_s), *_first_rings(real, model, steps_s, end_s)]
    return Differences(states=list(_states(real, model, steps_s, end_s)), times=times)


def _states(real: Trace, model: Trace, steps_s: Sequence[float], end_s: float) -> Iterator[str]:
    for at_s in (*(step_s - 0.05 for step_s in steps_s), end_s):
        from_s = at_s - _tolerance_s(at_s, steps_s)
        for signal in real.signals:
            # One run may be just ahead of the other, so the states only have to meet within the tolerance.
            seen = [
                {run.value(signal, from_s)}
                | {value for time_s, value in run.signals[signal] if from_s < time_s <= at_s}
                for run in (real, model)
            ]
            if real.value(signal, at_s) not in seen[1] and model.value(signal, at_s) not in seen[0]:
                values = f"real [{real.value(signal, at_s)}], model [{model.value(signal, at_s)}]"
                yield f"{signal} at {at_s:.1f} s: {values}"


def _change_times(real: Trace, model: Trace, steps_s: Sequence[float], end_s: float) -> Iterator[str]:
    for signal in real.signals:
        for name, run, other in (("real", real, model), ("model", model, real)):
            for at_s, value in run.lasting(signal, steps_s[0] - 0.05, end_s):
                others = [time_s for time_s, same in other.signals[signal] if same == value]
                pairs = ((at_s, time_s) if run is real else (time_s, at_s) for time_s in others)
                if any(_are_close(*pair, steps_s) for pair in pairs):
                    continue
                others = [time_s for time_s in others if time_s >= steps_s[0] - 0.05]
                if not others and at_s + _tolerance_s(at_s, steps_s) > end_s:
                    continue  # the other run may have ended too early
                nearest_s = min(others, key=lambda time_s: abs(time_s - at_s), default=math.inf)
                yield f"{signal} [{value}]: {name} {_time(at_s)}, the other {_time(nearest_s)}"


def _first_rings(real: Trace, model: Trace, steps_s: Sequence[float], end_s: float) -> Iterator[str]:
    for node in real.rings:
        for step_s, next_s in pairwise([*steps_s, end_s]):
            for name, run, other in (("real", real, model), ("model", model, real)):
                at_s = min((time_s for time_s in run.rings[node] if time_s > step_s), default=math.inf)
                others = [time_s for time_s in other.rings[node] if time_s > steps_s[0]]
                pairs = ((at_s, time_s) if run is real else (time_s, at_s) for time_s in others)
                if at_s > next_s or at_s + _tolerance_s(at_s, steps_s) > end_s:
                    continue
                if not any(_are_close(*pair, steps_s) for pair in pairs):
                    nearest_s = min(others, key=lambda time_s: abs(time_s - at_s), default=math.inf)
                    yield f"{node} new ring: {name} {_time(at_s)}, the other {_time(nearest_s)}"


def compare_random(
    real: Sequence[Trace], model: Sequence[Trace], steps_s: Sequence[float], end_s: float
) -> Differences:
    """Compare several runs of a case with random loss.

    The outcome of a run is whether any node's members and any node's quorum changed. The states agree if most
    real runs have an outcome that the model also produces. The times agree if the median time of the first
    new ring in the real runs is within the range of the model's times, extended by the tolerance.
    """
    outcomes = [[_outcome(run, steps_s[0], end_s) for run in runs] for runs in (real, model)]
    states = []
    if 2 * sum(outcome in outcomes[1] for outcome in outcomes[0]) <= len(real):
        states.append(f"changed: real {outcomes[0]}, model {outcomes[1]}")
    real_s, model_s = (sorted(_first_ring_s(run, steps_s[0]) for run in runs) for runs in (real, model))
    median_s = statistics.median_low(real_s)
    times = []
    is_near = median_s < math.inf and any(_are_close(median_s, at_s, steps_s) for at_s in model_s)
    if not is_near and not model_s[0] <= median_s <= model_s[-1]:
        listed = (", ".join(map(_time, found)) for found in (real_s, model_s))
        times.append("first new ring: real {}; model {}".format(*listed))
    return Differences(states=states, times=times)


def _outcome(run: Trace, from_s: float, end_s: float) -> str:
    changed = {signal.split()[-1] for signal in run.signals if any(run.lasting(signal, from_s, end_s))}
    return " and ".join(sorted(changed)) or "nothing"


def _first_ring_s(run: Trace, from_s: float) -> float:
    return min((at_s for times in run.rings.values() for at_s in times if at_s > from_s), default=math.inf)


def _time(at_s: float) -> str:
    return "never" if math.isinf(at_s) else f"at {at_s:.1f} s"
