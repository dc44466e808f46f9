"""Manage the scenario runs of a pytest session.

Runs are queued in advance, and each test item waits for the result of its run. The runner is independent of
collection and reporting. It is closed when the session ends for any reason.
"""

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from ..engine.runner.events import Event, PhaseEntered
from ..engine.runner.folder import DEFAULT_PARENT
from ..engine.runner.load import slot_count
from ..engine.runner.outcome import Outcome
from ..engine.runner.request import RunRequest
from ..review.assess import Audit
from ..review.runs import Runs
from .progress import show_progress
from .shard_key import PART_KEY
lazy from ..testing.sharding.durations import DurationRecorder

_PROGRESS_EVERY_S = 5.0
"""pytest shows no progress within a run, so the events only tell the pool that the run is alive."""


def runs_folder(config: pytest.Config) -> Path:
    """Return the directory in which this session creates its run folders."""
    given: Path | None = config.getoption("--harness-folder")
    return given or config.invocation_params.dir / DEFAULT_PARENT


def labs_folder(config: pytest.Config) -> Path:
    """Return the parent of the run folders of scenarios and tests. Each shard has a separate folder."""
    shard = config.stash.get(PART_KEY, None)
    return runs_folder(config) if shard is None else shard.folder


class Runner:
    """Tracks the scenario runs of a pytest session by item ID.

    If pytest reruns an item that has already received its outcome, a new run is started.
    """

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self.parent = labs_folder(config)
        file: Path | None = config.getoption("--harness-durations")
        self._measured = DurationRecorder(file) if file is not None and PART_KEY not in config.stash else None
        """The run durations measured in this session, or None in a sharded session.

        A shard reads stored durations but never updates them, so that all shards compute the same partition.
        """
        self.problem = ""
        """The reason why the measured run durations could not be saved, or an empty string."""
        jobs: int | None = config.getoption("--harness-jobs")
        worker: dict[str, Any] | None = getattr(config, "workerinput", None)
        if worker is not None:
            # The xdist workers share this host, and each has a separate pool.
            jobs = max(1, (jobs or slot_count()) // int(worker["workercount"]))
        strict, alternatives = map(config.getoption, ("--harness-strict", "--harness-alternatives"))
        audit = Audit(strict=strict, alternatives=alternatives)
        self._runs = Runs(jobs=jobs, listen=self._show_preparation, audit=audit)
        self._keys: dict[str, str] = {}
        """Maps each pytest item ID to the key under which its run was submitted."""
        self._count = 0

    def _show_preparation(self, event: Event) -> None:
        if isinstance(event, PhaseEntered) and event.is_preparation:
            show_progress(self._config, event.phase)

    def enqueue(self, key: str, request: RunRequest) -> None:
        """Queue a run, unless it is queued already."""
        if key not in self._keys:
            self._count += 1
            self._keys[key] = f"{key} {self._count}"
            self._runs.submit(self._keys[key], replace(request, progress_every_s=_PROGRESS_EVERY_S))

    def wait(self, key: str) -> Outcome:
        """Wait for a queued run and return its outcome.

        Raises KeyboardInterrupt if the user interrupts the wait. If a plugin such as pytest-timeout ends the
        test, the run is cancelled, so that its lab does not delay the next tests.
        """
        run = self._keys.pop(key)
        try:
            outcome = self._runs.wait(run)
        except Exception, pytest.fail.Exception, pytest.skip.Exception:
            self._runs.cancel(run)
            raise
        if self._measured is not None:
            self._measured.add(key, outcome)
        return outcome

    def describe_slowdown(self) -> str:
        """Return a note if a busy host has delayed the labs noticeably, and otherwise an empty string."""
        return self._runs.describe_slowdown()

    def close(self) -> None:
        """Cancel the remaining scenario runs, wait for their teardown, and save the measured run
        durations.
        """
        self._runs.close()
        if self._measured is not None:
            self.problem = self._measured.close()
