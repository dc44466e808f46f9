"""Run the scenarios of a replica in labs, several at a time."""

from collections.abc import Callable, Hashable, Sequence
from pathlib import Path
from typing import Any

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Record
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.kernels import cache as kernel_cache
from _mcast.engine.runner import backends
from _mcast.engine.runner.events import Event
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.request import RunRequest
from _mcast.engine.runner.retry import describe_disturbance
from _mcast.errors import HostError, LabError
from _mcast.review.runs import Runs
from .budget import Budget
from .plans import plan_of
from .trial_lab import StalledError


class ScenarioRuns:
    """Runs each distinct job once, within a time limit. ``close`` ends the remaining runs."""

    def __init__(
        self, backend: str, folder: Path, budget: Budget, on_event: Callable[[Event], None] = lambda _: None
    ) -> None:
        self.backend, self._folder, self._budget = backend, folder, budget
        self._runs = Runs(listen=on_event)
        self._keys: dict[Hashable, str] = {}
        self._finished: set[str] = set()

    def close(self) -> None:
        """Cancel the runs that no result depends on."""
        self._runs.close()

    def is_submitted(self, job: Hashable) -> bool:
        """Return whether a job has been started."""
        return job in self._keys

    def submit(self, job: Hashable, write: Callable[[], dict[str, Any]], variant: str = "") -> str:
        """Start the scenario that ``write`` returns, unless the job has been started.

        Return the run's key.
        """
        if job not in self._keys:
            key = f"run{len(self._keys) + 1}"
            folder = self._folder / key
            plan = plan_of(write(), variant, folder)
            self._keys[job] = key
            request = RunRequest(
                plan=plan,
                backend=self.backend,
                parent=folder,
                time_limit_s=self._budget.left_s,
                allow_programs=bool(plan.images),  # Only the user's site option adds an image.
            )
            self._runs.submit(key, request)
        return self._keys[job]

    def wait(self, key: str) -> tuple[History, Sequence[Record]]:
        """Return the records of a run. Raises OutOfTimeError, StalledError and the errors of the lab.

        Raises HostError if the load of this host has left the run inconclusive, even after its retries.
        """
        if key not in self._finished:
            self._budget.check()
        outcome = self._runs.wait(key)
        self._finished.add(key)
        if outcome.is_timed_out:
            self._budget.check()
        if outcome.is_stalled or outcome.is_timed_out:
            raise StalledError("virtual time stopped in the replica, because the lab was never idle")
        outcome.raise_error()
        if outcome.folder is None:
            raise LabError("a run of the replica left no records")
        if disturbance := _invalidating_disturbance(outcome):
            raise HostError(disturbance, f"use an idle host, {kernel_cache.REMEDY}")
        records = read(outcome.folder)
        return History(records, outcome.plan), records


def _invalidating_disturbance(outcome: Outcome) -> str:
    """Describe the delays or drops that made a real-time run inconclusive, or return an empty string."""
    if outcome.backend != backends.NETNS or outcome.status is not Status.INCONCLUSIVE:
        return ""
    # A run without expectations is inconclusive too, so a verdict must name this host as the reason.
    is_caused_by_host = any(verdict.machine for verdict in outcome.verdicts)
    return describe_disturbance(outcome) if is_caused_by_host else ""
