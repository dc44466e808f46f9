"""Virtual time: what happens when, and in which order.

Three queues. ``later`` holds what is due at a moment; what is due first happens first, and of two things
due together the one that was planned first. What a crowd plans at one moment, as when a query has come to
all, is sorted once and stands beside the heap. ``frames`` holds what arrives at this very moment: frames
take no time on a cable that delays nothing, and arrive in the order in which they were sent. ``departures``
are the datagrams of programs that leave at this moment: each when the frames sent before it have arrived
everywhere, since it would come behind them on every cable. Nothing here looks at a clock.
"""

from __future__ import annotations

import heapq
import math
from collections import deque
from collections.abc import Callable
from typing import Any

Call = Callable[[], None]
Receive = Callable[[str, bytes], None]
"""Takes a frame that arrives at a port."""
Arrival = tuple[Receive, str, bytes]
Departure = tuple[Callable[[Any, bytes], None], Any, bytes]
"""Lets a payload go, by a path that only the sender knows."""
_Planned = tuple[float, int, Call]
"""When it is due, its place in the order of planning, and what is to be done."""
_CROWD = 64
"""So many plans are worth sorting."""


class Agenda:
    """What is still to happen. ``now`` is the present moment in the customer's seconds."""

    def __init__(self) -> None:
        self.now = 0.0
        self.zero_s: float | None = None
        """The scenario's zero, None before it is known."""
        self.events = 0
        """How many things have happened."""
        self.changes = 0
        """Grows whenever a report may fare otherwise from now on than the last one like it."""
        self._later: list[_Planned] = []
        self._new: list[_Planned] = []
        """What was planned while frames arrive, and stands nowhere else yet."""
        self._sorted: list[_Planned] = []
        """What a crowd has planned, the next one last."""
        self.frames: deque[Arrival] = deque()
        """What is on its way at this moment."""
        self._serial = 0
        self.arrive = self.frames.append
        """Let a frame arrive now, behind those that are already arriving."""
        self._departures: deque[Departure] = deque()
        self.depart = self._departures.append
        """Let a program's datagram leave now, behind those that are already leaving."""

    def at(self, at_s: float, call: Call) -> None:
        """Plan a call for a moment; one that has passed is the present one."""
        self._serial += 1
        if self.frames:
            self._new.append((at_s, self._serial, call))
        else:
            heapq.heappush(self._later, (at_s, self._serial, call))

    def _line_up(self) -> None:
        """Put what is new in its place."""
        new, lined_up = self._new, self._sorted
        if len(new) < max(_CROWD, len(lined_up) // 4):
            for one in new:
                heapq.heappush(self._later, one)
        else:
            lined_up += new
            lined_up.sort(reverse=True)
        new.clear()

    def run_until(self, end_s: float) -> None:
        """Let everything happen that is due up to a moment, this one included, and make it the present."""
        later, frames, departures, pop = self._later, self.frames, self._departures, heapq.heappop
        lined_up, new = self._sorted, self._new
        while True:
            while frames:
                receive, port, frame = frames[0]
                receive(port, frame)
                frames.popleft()  # not before it has arrived: what follows from it comes behind the others
                self.events += 1
            if departures:
                send, path, payload = departures.popleft()
                self.events += 1
                send(path, payload)
                continue
            if new:
                self._line_up()
            if lined_up and not (later and later[0] < lined_up[-1]):
                if lined_up[-1][0] > end_s:
                    break
                at_s, _, call = lined_up.pop()
            elif later and later[0][0] <= end_s:
                at_s, _, call = pop(later)
            else:
                break
            if at_s > self.now:  # noqa: PLR1730  saves a call for each event
                self.now = at_s
            self.events += 1
            call()
        self.now = max(self.now, end_s)

    def scenario(self, at_s: float) -> float:
        """Return the scenario's moment of one here, to the microsecond; all before its zero is at 0."""
        return 0.0 if self.zero_s is None else round(at_s - self.zero_s, 6)

    def next_s(self) -> float | None:
        """Return when something happens next; None if nothing ever will."""
        if self.frames or self._departures:
            return self.now
        self._line_up()
        return min((one[0] for one in (*self._later[:1], *self._sorted[-1:])), default=None)


class Alarm:
    """Wakes somebody who has a next deadline; one that has moved away wakes him early, which harms nobody."""

    __slots__ = ("_agenda", "_call", "_planned")

    def __init__(self, agenda: Agenda, call: Call) -> None:
        self._agenda = agenda
        self._call = call
        self._planned: list[float] = []
        """When it will ring, the next moment last. What was planned once stays, and is not planned again."""

    @property
    def next_s(self) -> float:
        """When it will ring; ``math.inf`` for never."""
        return self._planned[-1] if self._planned else math.inf

    def set(self, at_s: float | None) -> None:
        """Wake not later than at this moment; None is never."""
        if at_s is not None and (not self._planned or at_s < self._planned[-1]):
            self._planned.append(at_s)
            self._agenda.at(at_s, self._ring)

    def _ring(self) -> None:
        self._planned.pop()
        self._call()
