"""Decide whether this host has the processor time for another lab.

The decision rests only on the running labs: how much they compute, and how long they wait for a processor.
The host's utilisation would mislead, because /proc/stat in a container describes the whole host, and because
a busy host still schedules mostly idle labs promptly.
"""

import time
from collections.abc import Callable, Container, Iterable

from ..common.process_status import SchedulerTimes, read_times
from .load import BUSY_SHARE, TIMED_SHARE, WINDOW_S, cores

MAX_WAITING_PER_CORE = 1.0
"""The average number of labs that may be waiting for each core when another lab starts."""
_NOTABLE_S = 20.0


class Pace:
    """Measures the labs whose process IDs ``labs`` returns.

    ``background`` returns the labs that currently have a lower priority than the labs that run a timeline.
    """

    def __init__(
        self,
        labs: Callable[[], Iterable[int]],
        clock: Callable[[], float] = time.monotonic,
        *,
        background: Callable[[], Container[int]] = frozenset,
    ) -> None:
        self._labs = labs
        self._background = background
        self._clock = clock
        self._held_back_s = 0.0
        """The total time for which other work on this host has kept further labs from starting."""
        self.mark()

    def mark(self) -> None:
        """Start a new measurement interval."""
        self._began_s = self._clock()
        self._times = {lab: read_times(lab) for lab in self._labs()}

    def has_room(self) -> bool:
        """Return whether another lab may start. Return False while the interval is too short to tell."""
        elapsed_s = self._clock() - self._began_s
        if elapsed_s < WINDOW_S:
            return False
        before = self._times
        self.mark()
        background = self._background()
        running_s = timed_s = waiting_s = 0.0
        for lab, times in self._times.items():
            earlier = before.get(lab, SchedulerTimes())
            running_s += times.running_s - earlier.running_s
            if lab not in background:
                timed_s += times.running_s - earlier.running_s
            waiting_s += times.waiting_s - earlier.waiting_s
        available_s = elapsed_s * cores()
        is_busy = running_s >= BUSY_SHARE * available_s
        if is_busy and timed_s >= TIMED_SHARE * available_s:
            return False
        if waiting_s >= MAX_WAITING_PER_CORE * available_s:
            if not is_busy:
                self._held_back_s += elapsed_s
            return False
        return True

    def describe_slowdown(self) -> str:
        """Return a note if a busy host has delayed the labs noticeably, and otherwise an empty string."""
        if self._held_back_s < _NOTABLE_S:
            return ""
        return (
            f"this host is busy, so fewer labs ran in parallel for {self._held_back_s:.0f} s; "
            "the model backend needs much less processor time"
        )
