"""The result of a fault search, as an object, as text and as JSON data."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from _mcast.assumptions import Assumption
from _mcast.errors import ExitCode
from _mcast.name_matching import format_names
from _mcast.reporting.text.assumptions import accept_hint, block, counterexample_lines
from _mcast.scenario.model import Environment
from _mcast.scenario.source.duration import text as seconds
from _mcast.text import count
from _mcast.verdict import decide
from _mcast.verdict.acceptance import Acceptance, unaccepted
from _mcast.verdict.counterexamples import is_counterexample
from .schedule import Schedule, Trial, timeline
from .space import KINDS, FaultSpace

MAX_SKIPS_PER_RUN = 9
"""With more skips for each schedule that ran, a search has covered too few of the selected faults to pass."""
LIMITS = {
    "clock-skew": "clock skew",
    "unsynced-writes": "the loss of unsynced writes in a crash",
    "disk-faults": "disk faults",
}
"""The faults that no search can inject, by their codes."""
ENVIRONMENT_NOTES = {
    "fixed": 'programs ran in a fixed environment; to pass all variables, specify "environment: inherited"',
    "inherited": "programs inherited all variables, so a replay in another shell may differ",
}


@dataclass(slots=True, kw_only=True)
class SearchResult:
    """The result of a fault search. ``str(result)`` is its report."""

    name: str
    backend: str
    seed: int
    space: FaultSpace = field(repr=False)
    schedules: int = 0
    """The number of schedules with faults that ran, up to and including the first failure."""
    passed: list[Schedule] = field(default_factory=list, repr=False)
    """The schedules with faults that passed before the first failure."""
    single_faults: list[Schedule] = field(default_factory=list, repr=False)
    """The schedules with one long fault, which run first as far as the budget allows."""
    environment: Environment | None = None
    """The environment of the programs, or None if no programs ran."""
    inconclusive: list[Trial] = field(default_factory=list, repr=False)
    skipped: list[Trial] = field(default_factory=list, repr=False)
    failure: Trial | None = field(default=None, repr=False)
    """The smallest failing run. Its schedule is empty if the invariant does not hold without faults."""
    original: Schedule = field(default=(), repr=False)
    """The failing schedule before shrinking."""
    shrink_runs: int = 0
    is_minimal: bool = False
    """Whether the shrinking finished within its budget."""
    replayed: bool | None = None
    """Whether the minimal schedule failed again, or None if there was no conclusive replay."""
    saved: Path | None = None
    save_error: str = ""
    exhausted: bool = False
    """Whether the search ended because the generator only repeated earlier schedules."""
    interrupted: bool = False
    strict: bool = False
    """Whether a pass counts as unverified if it depends on assumptions."""
    assumptions: tuple[Assumption, ...] = field(default=(), repr=False)
    accepted: tuple[Acceptance, ...] = field(default=(), repr=False)
    """The ``accept`` entries of the scenario."""

    def add(self, trial: Trial) -> None:
        """Record a run, except a conclusive run during the shrinking."""
        self.assumptions = tuple(dict.fromkeys((*self.assumptions, *trial.assumptions)))
        if trial.failures:
            self.failure, self.original = trial, trial.schedule
        elif trial.problem:
            (self.skipped if trial.is_skipped else self.inconclusive).append(trial)
        elif trial.schedule:
            self.passed.append(trial.schedule)

    @property
    def exit_code(self) -> ExitCode:
        """The exit code of ``mcast search``."""
        if self.failure is None and self.interrupted:
            return ExitCode.INTERRUPTED
        failures = [] if self.failure is None else [self.failure]
        doubts: list[object] = [*self.inconclusive]
        if not self.passed or self._is_mostly_skipped:
            doubts.append("too few schedules ran")
        return decide(failures, (*doubts, *self.open_doubts)).exit_code

    @property
    def open_doubts(self) -> tuple[Assumption, ...]:
        """The assumptions that withhold a pass: the counterexamples, or in strict mode all that are open."""
        return unaccepted(
            (item for item in self.assumptions if self.strict or is_counterexample(item)), self.accepted
        )

    @property
    def _is_mostly_skipped(self) -> bool:
        return len(self.skipped) > MAX_SKIPS_PER_RUN * self.schedules

    @property
    def coverage(self) -> dict[str, int]:
        """The number of faults of each selected kind in the schedules that passed."""
        counts = Counter(fault.kind for schedule in self.passed for fault in schedule)
        return {kind: counts[kind] for kind in self.space.kinds}

    @property
    def summary(self) -> str:
        """A sentence with the number of schedules that passed, and their faults."""
        faults = ", ".join(f"{number} {kind}" for kind, number in self.coverage.items())
        skipped = f", {len(self.skipped)} skipped" if self.skipped else ""
        return f"{count(len(self.passed), 'schedule')} passed{skipped} (faults: {faults})"

    @property
    def caveats(self) -> list[str]:
        """Sentences that state the limits of a pass."""
        caveats = [
            f"{self._single_faults_passed} of {count(len(self.single_faults), 'single fault')} passed",
            f"the search cannot test: {', '.join(LIMITS.values())}",
        ]
        return [*caveats, *self._environment_lines()]

    @property
    def _single_faults_passed(self) -> int:
        return len(set(self.single_faults).intersection(self.passed))

    def as_data(self) -> dict[str, Any]:
        """Return the result as JSON-compatible data."""
        data = {
            "name": self.name,
            "status": self.exit_code.name.lower(),
            "backend": self.backend,
            "seed": self.seed,
            "schedules": self.schedules,
            "passed": len(self.passed),
            "coverage": self.coverage,
            "single_faults": {"possible": len(self.single_faults), "passed": self._single_faults_passed},
            "limits": list(LIMITS),
            "environment": self.environment,
            "window_s": self.space.window,
            "inconclusive": [_trial_data(trial) for trial in self.inconclusive],
            "skipped": len(self.skipped),
            "exhausted": self.exhausted,
            "interrupted": self.interrupted,
            "assumptions": [assumption.as_data() for assumption in self.assumptions],
        }
        if self.failure is None:
            return data | {"failure": None}
        shrinking = {"shrink_runs": self.shrink_runs, "minimal": self.is_minimal, "replayed": self.replayed}
        saved = {"saved": self.saved and str(self.saved), "save_error": self.save_error}
        return data | {"failure": _trial_data(self.failure) | shrinking | saved}

    def text(self, *, all_assumptions: bool = False) -> str:
        """Return the report."""
        heading = f"{self.exit_code.name} {self.name} ({self.backend}, seed {self.seed})"
        if self.failure is not None and self.failure.violation:
            heading += f": {self.failure.violation}"  # A page and pytest's summary show only this line.
        body = self._failure_lines(self.failure) if self.failure else self._coverage_lines()
        lines = [heading, *body, *self._unevaluated_lines()]
        if all_assumptions or self.strict or self.failure is not None:
            lines += block(self.assumptions, show_all=all_assumptions)
        if self.failure is None:
            lines += counterexample_lines(filter(is_counterexample, self.open_doubts))
            lines += accept_hint(self.open_doubts, self.accepted)
        return "\n".join(lines)

    def __str__(self) -> str:
        return self.text()

    def _coverage_lines(self) -> Iterator[str]:
        space = self.space
        yield self.summary
        yield (
            f"faults lasted {seconds(space.durations_s[0])} to {seconds(space.durations_s[-1])}, between "
            f"{seconds(space.window[0])} and {seconds(space.window[1])}; "
            f"target nodes: {format_names(space.nodes) or 'none'}"
        )
        if untested := [kind for kind in KINDS if not self.coverage.get(kind)]:
            yield f"not tested: {', '.join(untested)}"
        yield from self.caveats
        if self.exhausted:
            yield "the search ended early, because it could not generate any new schedule"

    def _environment_lines(self) -> Iterator[str]:
        if self.environment is not None:
            yield ENVIRONMENT_NOTES[self.environment]

    def _failure_lines(self, failure: Trial) -> Iterator[str]:
        if not failure.schedule:
            yield "the invariant does not hold even without faults, so no faults were tried"
            yield from ("", failure.report)
            return
        yield (
            f"schedule {self.schedules} failed with {count(len(self.original), 'fault')}; "
            f"after {count(self.shrink_runs, 'run')} of shrinking, the timeline is:"
        )
        yield from (f"  - {step}" for step in timeline(failure.schedule, failure.offset_s))
        if not self.is_minimal:
            cause = "an interruption" if self.interrupted else "its budget"
            yield f"the shrinking was cut short by {cause}, so a smaller schedule may also fail"
        yield {
            True: "the failure occurred again in a replay",
            False: "the failure did NOT occur again in a replay, so the run is not repeatable",
            None: "the replay was interrupted or had no result, so the run may not be repeatable",
        }[self.replayed]
        yield from self._environment_lines()
        if self.saved or self.save_error:
            yield f"saved as {self.saved}" if self.saved else f"not saved: {self.save_error}"
        yield from ("", failure.report)

    def _unevaluated_lines(self) -> Iterator[str]:
        if self.skipped:
            yield f"skipped {count(len(self.skipped), 'schedule')} that the scenario rules out; the first:"
            yield f"  {self.skipped[0].problem}"
        if self._is_mostly_skipped and self.failure is None:
            yield "too few schedules ran; exclude the devices or the times that the scenario's timeline uses"
        if self.inconclusive:
            first = self.inconclusive[0]
            yield f"{count(len(self.inconclusive), 'run')} had no result; the first:"
            yield from [f"  - {step}" for step in timeline(first.schedule)] or ["  the run without faults"]
            yield first.problem


class SearchFailure(AssertionError):  # noqa: N818  a failed check, as opposed to an error of the harness
    """Raised by the ``mcast_search`` fixture if a search does not pass. ``result`` is the search's result."""

    def __init__(self, result: SearchResult, message: str) -> None:
        super().__init__(message)
        self.result = result


def _trial_data(trial: Trial) -> dict[str, Any]:
    return {
        "faults": [asdict(fault) for fault in trial.schedule],
        "timeline": timeline(trial.schedule),
        "offset_s": trial.offset_s,
        "report": trial.report or trial.problem,
    }
