"""Typed events emitted while labs run. The terminal, pytest and report front ends subscribe to them.

Every event identifies its run by the ``key`` that was chosen on submission. ``at_s`` and ``of_s`` are in
scenario seconds, and ``real_s`` is in wall-clock seconds.
"""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from .outcome import Outcome

PROGRESS_EVERY_S = 0.2
"""The default interval between the ``Progress`` events of a run."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Queued:
    """A run was queued. ``alone`` is true if no other lab will run at the same time."""

    key: str
    alone: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class PhaseEntered:
    """An event which reports that a run has entered a new phase.

    The first phase is "start", and the later phases are those of the run's ``Phase`` records. ``folder`` is
    the directory that receives the run's records. It is set only for the "start" phase.
    """

    key: str
    phase: str
    real_s: float
    folder: Path | None = None
    is_preparation: bool = False
    """Whether the phase describes the preparation of an image, which precedes "start"."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Progress:
    """A run has reached scenario time ``at_s`` out of a total of ``of_s``."""

    key: str
    at_s: float
    of_s: float


@dataclass(frozen=True, slots=True, kw_only=True)
class LabLeftRunning:
    """An event that reports that a lab is left running after its scenario has ended and been evaluated.

    ``doors`` contains instructions for entering the lab. ``lab`` is the name that commands use to select the
    lab, and is empty if commands cannot connect to the lab.
    """

    key: str
    doors: str
    outcome: Outcome
    lab: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Finished:
    """The last event of a run."""

    key: str
    outcome: Outcome


Event = Queued | PhaseEntered | Progress | LabLeftRunning | Finished
Listener = Callable[[Event], None]


def ignore(event: Event) -> None:
    """Discard an event. This is the default listener."""
    del event
