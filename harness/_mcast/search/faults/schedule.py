"""Faults, schedules of faults, and the result of running one schedule."""

import hashlib
from collections.abc import Hashable
from dataclasses import dataclass
from itertools import count
from pathlib import Path

from _mcast.assumptions import Assumption
from _mcast.errors import write_error
from _mcast.files import write_atomically
from _mcast.scenario.model import Environment
from _mcast.testing.trial import duration


@dataclass(frozen=True, slots=True, kw_only=True, order=True)
class Fault:
    """A fault with the timeline steps that inject and repair it. ``nodes`` lists the faulty nodes."""

    start_s: float
    end_s: float
    kind: str
    nodes: tuple[str, ...]
    inject: tuple[str, ...]
    repair: tuple[str, ...]
    program: str = ""
    """The name of the program that a fault of the kind ``kill`` affects."""

    def is_active(self, at_s: float) -> bool:
        """Return whether the fault is present at a time, including the times of its own steps."""
        return self.start_s <= at_s <= self.end_s


Schedule = tuple[Fault, ...]
"""Faults in the order of their start times."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Trial:
    """The result of running one schedule. The run passed if it has neither ``failures`` nor a ``problem``."""

    schedule: Schedule
    failures: tuple[Hashable, ...] = ()
    """An identifier for each violation. Equal identifiers in two runs denote the same failure."""
    problem: str = ""
    """The reason why the run has no result."""
    is_skipped: bool = False
    """Whether the schedule did not run, because it conflicts with the scenario."""
    report: str = ""
    violation: str = ""
    """The first line of the message with which an invariant failed."""
    folder: Path | None = None
    """The run folder of a failure in a lab."""
    assumptions: tuple[Assumption, ...] = ()
    environment: Environment | None = None
    """The environment of the programs, or None if the subject runs no programs."""
    offset_s: float = 0.0
    """The lab's time from which the times of the schedule count."""


def timeline(schedule: Schedule, offset_s: float = 0.0) -> list[str]:
    """Return the steps of a schedule in chronological order, as entries of a scenario's timeline."""
    steps = [(fault.start_s, step) for fault in schedule for step in fault.inject]
    steps += [(fault.end_s, step) for fault in schedule for step in fault.repair]
    steps.sort(key=lambda timed: timed[0])
    return [f"{{at: {duration(offset_s + at_s)}, {step}}}" for at_s, step in steps]


def save_schedule(schedule: Schedule, text: str, directory: Path, prefix: str, suffix: str) -> Path:
    """Write a regression test to a new file that is named after the schedule's faults. Raises HostError.

    An existing file is never changed. It is reused if it has the same content.
    """
    kinds = "-".join(dict.fromkeys(fault.kind for fault in schedule))
    stem = f"{prefix}{kinds}-{hashlib.sha256(text.encode()).hexdigest()[:6]}"
    paths = (directory / f"{stem}{f'-{number}' if number > 1 else ''}{suffix}" for number in count(1))
    content = text.encode()
    try:
        directory.mkdir(parents=True, exist_ok=True)
        path = next(path for path in paths if not path.exists() or path.read_bytes() == content)
        if not path.exists():
            write_atomically(path, content)
    except OSError as error:
        raise write_error(directory / f"{stem}{suffix}", error, option="") from error
    return path
