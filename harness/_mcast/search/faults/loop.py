"""The search loop: run schedules until one fails, shrink it, save it and replay it."""

import math
import time
import traceback
from bisect import bisect_left
from collections import Counter
from collections.abc import Callable, Hashable, Iterator
from concurrent.futures import BrokenExecutor
from contextlib import closing
from dataclasses import dataclass, replace
from itertools import takewhile
from pathlib import Path
from typing import Protocol

from _mcast.engine.batch.processes import answers_to_stream
from _mcast.engine.common.programs import TimeStalledError
from _mcast.errors import ArgumentError, HarnessError, HostError, LabError
from _mcast.text import count
from .result import MAX_SKIPS_PER_RUN, SearchResult
from .schedule import Fault, Schedule, Trial
from .space import FaultSpace
lazy from .generation import Generator

DEFAULT_SCHEDULES = 100


@dataclass(frozen=True, slots=True, kw_only=True)
class Budget:
    """Limits the effort of a search. The limits on real time never interrupt a run."""

    schedules: int | None = None
    """The number of schedules with faults. The default is 100, unless ``seconds`` is set."""
    seconds: float | None = None
    """The real time for finding a failure."""
    jobs: int = 1
    """The number of schedules that run at the same time, in forked processes if there are several."""
    shrink_schedules: int = 100
    """The number of runs for shrinking a failure."""
    shrink_seconds: float = 120
    """The real time for shrinking a failure."""

    def __post_init__(self) -> None:
        if any(limit is not None and not limit > 0 for limit in (self.schedules, self.seconds, self.jobs)):
            raise ArgumentError("budget", "the numbers of schedules and jobs and the time must be positive")
        if min(self.shrink_schedules, self.shrink_seconds) < 0:
            raise ArgumentError("budget", "the limits for shrinking cannot be negative")


class Subject(Protocol):
    """A system under test with its invariant."""

    space: FaultSpace

    def run(self, schedule: Schedule, label: str) -> Trial:
        """Run a schedule and evaluate the invariant. The ``label`` distinguishes the run's folder."""

    def save(self, schedule: Schedule) -> Path:
        """Save a schedule as a regression test. Raises HostError."""


def import_generator() -> type[Generator]:
    """Import the class that uses Hypothesis. Raises HostError if Hypothesis is not installed."""
    try:
        from .generation import Generator  # noqa: PLC0415  optional
    except ModuleNotFoundError as error:
        problem = f"the fault search needs {error.name}"
        raise HostError(problem, "pip install 'multicast-harness[search]'") from None
    return Generator


class _ShrinkLimit(BaseException):
    """Ends the shrinking. Hypothesis would treat a subclass of Exception as another failure."""


class Search:
    """One search, which fills in ``result`` as it proceeds, so that an interruption loses nothing."""

    def __init__(
        self, subject: Subject, result: SearchResult, budget: Budget, on_progress: Callable[[str], None]
    ) -> None:
        self._subject = subject
        self._result = result
        self._budget = budget
        self._on_progress = on_progress

    def run(self, stream: str, *, save: bool) -> None:
        """Run the search. Searches with the same seed and different ``stream`` try different schedules.

        Raises HarnessError if Hypothesis is missing, if the schedule without faults cannot run, or if a
        worker is killed.
        """
        __tracebackhide__ = True
        result = self._result
        seed = f"{result.seed} {stream}".strip()
        generator = import_generator()(self._subject.space, seed)
        try:
            self._explore(generator, seed)
            if result.failure is not None and result.failure.schedule:
                _Shrinker(self._try, result, self._budget, self._on_progress).shrink(generator)
        except KeyboardInterrupt:
            result.interrupted = True
        except BrokenExecutor:
            raise LabError("a worker of the search was killed; it may have run out of memory") from None
        if result.failure is not None and result.failure.schedule:
            self._confirm(result.failure, save=save)

    def _explore(self, generator: Generator, seed: str) -> None:
        __tracebackhide__ = True
        result, budget = self._result, self._budget
        deadline_s = time.monotonic() + (budget.seconds or math.inf)
        limit = budget.schedules or (math.inf if budget.seconds else DEFAULT_SCHEDULES)
        self._on_progress("running the schedule without faults")
        try:
            baseline = self._subject.run((), "0")
        except TimeStalledError as stall:
            baseline = Trial(schedule=(), problem=str(stall))
        result.environment = baseline.environment
        result.add(baseline)
        if baseline.failures or baseline.problem:
            return
        result.single_faults = self._subject.space.single_faults(seed)
        in_time = takewhile(lambda _: time.monotonic() < deadline_s, self._schedules(generator, limit))
        tasks = ((schedule, str(number)) for number, schedule in enumerate(in_time, 1))
        of_limit = "" if limit == math.inf else f" of {limit}"
        self._on_progress(f"schedule 1{of_limit}")
        # The trials arrive in the order of their schedules, so the number of jobs does not affect the result.
        with closing(answers_to_stream(lambda task: self._try(*task), tasks, budget.jobs)) as trials:
            for trial in trials:
                result.add(trial)
                result.schedules += not trial.is_skipped
                has_given_up = len(result.skipped) > MAX_SKIPS_PER_RUN * limit
                if result.failure is not None or result.schedules >= limit or has_given_up:
                    return
                self._on_progress(f"schedule {result.schedules + 1}{of_limit}")
        result.exhausted = time.monotonic() < deadline_s

    def _schedules(self, generator: Generator, limit: float) -> Iterator[Schedule]:
        """Yield single faults for up to half of the budget, and then random schedules."""
        half_time_s = time.monotonic() + (self._budget.seconds or math.inf) / 2
        tried: set[Schedule] = set()
        for schedule in self._result.single_faults:
            if len(tried) >= limit / 2 or time.monotonic() >= half_time_s:
                break
            tried.add(schedule)
            yield schedule
        yield from (schedule for schedule in generator.schedules() if schedule not in tried)

    def _try(self, schedule: Schedule, label: str) -> Trial:
        """Run a schedule. An error makes only this run inconclusive."""
        try:
            return self._subject.run(schedule, label)
        except HarnessError as error:
            return Trial(schedule=schedule, problem=str(error))
        except Exception:  # noqa: BLE001  reported in the result, which then cannot be a pass
            return Trial(schedule=schedule, problem=traceback.format_exc().rstrip())

    def _confirm(self, failure: Trial, *, save: bool) -> None:
        """Save the minimal schedule, and check that it fails again."""
        result = self._result
        try:
            result.saved = self._subject.save(failure.schedule) if save else None
        except HostError as error:
            result.save_error = error.missing
        if result.interrupted:
            return
        self._on_progress("replaying the minimal schedule")
        try:
            replay = self._try(failure.schedule, "replay")
        except KeyboardInterrupt:
            result.interrupted = True
            return
        if replay.problem:
            result.add(replay)
            return
        result.replayed = failure.failures[0] in replay.failures
        if result.replayed:
            result.failure = replay


class _Shrinker:
    """Replaces a result's failure by simpler schedules that fail in the same way."""

    def __init__(
        self,
        run: Callable[[Schedule, str], Trial],
        result: SearchResult,
        budget: Budget,
        on_progress: Callable[[str], None],
    ) -> None:
        assert result.failure is not None
        self._run = run
        self._result = result
        self._budget = budget
        self._on_progress = on_progress
        self._deadline_s = time.monotonic() + budget.shrink_seconds
        self._best = result.failure.schedule
        self._violation: Hashable = result.failure.failures[0]
        self._known = {(): False, self._best: True}

    def shrink(self, generator: Generator) -> None:
        """Shrink until no simpler schedule fails, or the budget is spent."""
        original = self._best
        try:
            if original in self._result.single_faults:
                self._shorten(original[0])
                return
            # Removing faults gains the most, so it comes first. Hypothesis would start with their times.
            self._remove_faults()
            removed = set(original) - set(self._best)
            # Hypothesis moves one fault at a time, which takes many runs if the faults must overlap.
            shift_s = self._result.space.starts_s[0] - self._best[0].start_s
            if not self._fails(_shifted(self._best, shift_s)):
                shift_s = 0
            is_finished = generator.shrink(
                original, lambda simpler: self._fails(_shifted(_without(simpler, removed), shift_s))
            )
            self._remove_faults()
        except _ShrinkLimit:
            return
        self._result.is_minimal = is_finished

    def _shorten(self, fault: Fault) -> None:
        """Find the shortest duration with which a single fault fails, by bisection."""

        def fails(duration_s: float) -> bool:
            return self._fails((replace(fault, end_s=round(fault.start_s + duration_s, 3)),))

        bisect_left(self._result.space.durations_s[:-1], True, key=fails)
        self._result.is_minimal = True

    def _remove_faults(self) -> None:
        """Remove ever smaller groups of faults, as in delta debugging, until each fault is necessary."""
        size = len(self._best)
        while size:
            before = self._best
            size = max(1, min(size, len(before) // 2))
            for first in reversed(range(0, len(before), size)):
                self._fails(_without(self._best, set(before[first : first + size])))
            if self._best == before:
                size //= 2

    def _fails(self, schedule: Schedule) -> bool:
        if schedule in self._known:
            return self._known[schedule]
        # Most of Hypothesis's candidates change the kind or the target of a fault. They are not worth a lab.
        if _actions(schedule) - _actions(self._best) or _size(schedule) >= _size(self._best):
            return False
        result = self._result
        if schedule[0].start_s < result.space.starts_s[0]:
            return False
        if result.shrink_runs >= self._budget.shrink_schedules or time.monotonic() >= self._deadline_s:
            raise _ShrinkLimit
        result.shrink_runs += 1
        self._on_progress(f"shrinking, run {result.shrink_runs}: {count(len(self._best), 'fault')} left")
        trial = self._run(schedule, f"shrink-{result.shrink_runs}")
        if trial.problem:
            result.add(trial)
        self._known[schedule] = self._violation in trial.failures
        if self._known[schedule]:
            self._best, result.failure = schedule, replace(trial, failures=(self._violation,))
        return self._known[schedule]


def _without(schedule: Schedule, faults: set[Fault]) -> Schedule:
    return tuple(fault for fault in schedule if fault not in faults)


def _shifted(schedule: Schedule, shift_s: float) -> Schedule:
    return tuple(
        replace(fault, start_s=round(fault.start_s + shift_s, 3), end_s=round(fault.end_s + shift_s, 3))
        for fault in schedule
    )


def _actions(schedule: Schedule) -> Counter[tuple[str, ...]]:
    return Counter(fault.inject for fault in schedule)


def _size(schedule: Schedule) -> tuple[float, ...]:
    """Return a key that orders schedules by their number of faults, total duration and start times."""
    duration_s = sum(fault.end_s - fault.start_s for fault in schedule)
    return len(schedule), round(duration_s, 3), sum(fault.start_s for fault in schedule)
