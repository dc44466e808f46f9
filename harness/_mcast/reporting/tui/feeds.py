"""Data sources for displaying a run while it is in progress.

A source either follows a run folder that another process is writing, or starts its own lab. Each source
provides the run's timeline so far. The timeline is rebuilt as records arrive, at a rate that leaves enough
CPU time for the lab.
"""

import time
from pathlib import Path
from typing import Protocol

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Ended, Record
from _mcast.analysis.observations.record import FILE_NAME, Reader
from _mcast.engine.runner.events import Event, PhaseEntered
from _mcast.engine.runner.folder import is_locked
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.types.model import Plan
from ..timeline.builder import build_timeline, timeline_from_history
from ..timeline.model import RunTimeline

_REBUILD_EVERY_S = 0.25
_MAX_CPU_SHARE = 0.1


class Feed(Protocol):
    """A source of live data about a run in progress.

    The timeline is complete up to ``known_s``, and ``doing`` names the current phase. ``attempt`` starts at 1
    and increases each time the run is retried because of host load.
    """

    @property
    def plan(self) -> Plan: ...
    @property
    def story(self) -> RunTimeline: ...
    @property
    def known_s(self) -> float: ...
    @property
    def doing(self) -> str: ...
    @property
    def attempt(self) -> int: ...

    def goes_on(self) -> bool:
        """Process the new records of a run in progress, and return whether more records will follow."""
        ...


class FolderFeed:
    """Follows the folder of a run that another process is writing."""

    def __init__(self, plan: Plan, folder: Path) -> None:
        self.plan = plan
        self.known_s = 0.0
        self.doing = ""
        self.attempt = 1
        self.story = build_timeline(plan, (), ())
        self._folder = folder
        self._reader = Reader(folder / FILE_NAME)
        self._records: list[Record] = []
        self._records_shown = 0
        self._rebuild_at_s = 0.0

    def goes_on(self) -> bool:
        """Process the new records in the run folder, and return whether more records will follow."""
        lives = is_locked(self._folder)
        self._records += self._reader.new()
        goes_on = lives and not (self._records and isinstance(self._records[-1], Ended))
        began_s = time.monotonic()
        if len(self._records) > self._records_shown and (began_s >= self._rebuild_at_s or not goes_on):
            self._records_shown = len(self._records)
            history = History(self._records, self.plan)
            self.story = timeline_from_history(history, ())
            self.known_s = min(history.known_until_s, self.plan.duration_s)
            took_s = time.monotonic() - began_s
            self._rebuild_at_s = began_s + max(_REBUILD_EVERY_S, took_s / _MAX_CPU_SHARE)
        return goes_on


class LabFeed:
    """Starts a lab and provides live data about its run.

    Use the object as a context manager, which stops the lab on exit.
    """

    def __init__(self, request: RunRequest) -> None:
        self.plan = request.plan
        self.outcome: Outcome | None = None
        self.doing = "start"
        self.attempt = 0
        self._key = request.plan.name
        self._empty = build_timeline(request.plan, (), ())
        self._growing: FolderFeed | None = None
        self._pool = Pool(jobs=1, listen=self._listen)
        self._pool.submit(self._key, request)

    def __enter__(self) -> LabFeed:
        return self

    def __exit__(self, *exception: object) -> None:
        self._pool.close()

    def _listen(self, event: Event) -> None:
        if isinstance(event, PhaseEntered):
            self.doing = "" if event.phase == "run" else event.phase
            if event.folder is not None:
                self._growing = FolderFeed(self.plan, event.folder)
                self.attempt += 1

    @property
    def story(self) -> RunTimeline:
        """The timeline of the run in progress, built from the records received so far."""
        return self._empty if self._growing is None else self._growing.story

    @property
    def known_s(self) -> float:
        """The scenario time up to which the timeline is complete."""
        return 0.0 if self._growing is None else self._growing.known_s

    def goes_on(self) -> bool:
        """Process the new events and records of a run in progress, and return whether more will follow."""
        self.outcome = self._pool.poll(self._key, 0.0)
        if self._growing is not None:
            self._growing.goes_on()
        return self.outcome is None
