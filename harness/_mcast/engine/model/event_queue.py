"""The event queue that implements virtual time, without reading any clock.

There are three queues:

- ``later`` holds timed events, ordered by due time and then by the order of scheduling. A large batch of
  events scheduled at once, such as the responses to a general query, is sorted once and kept in a list next
  to the heap.
- ``frames`` holds the frames that arrive at the current time. On a link that has no delay, frames arrive
  instantly and in the order in which they were sent.
- ``departures`` holds the datagrams that programs send at the current time. Each datagram leaves after all
  earlier frames have arrived, because it would be behind them on every link.
"""

import heapq
import math
from collections import deque
from collections.abc import Callable
from typing import Any

Call = Callable[[], None]
Receive = Callable[[str, bytes], None]
"""A callback that handles a frame arriving at a port."""
Arrival = tuple[Receive, str, bytes]
Departure = tuple[Callable[[Any, bytes], None], Any, bytes]
"""A datagram that is waiting to be sent: the send function, the datagram's path and the payload.

The event queue passes the path to the send function without inspecting it.
"""
_Planned = tuple[float, int, Call]
"""A scheduled event: its due time, a sequence number that records the order of scheduling, and
its callback.
"""
_MIN_SORTED_BATCH = 64
"""The minimum number of newly scheduled events for which sorting them is faster than pushing them onto the
heap.
"""


class EventQueue:
    """The queue of pending events. ``now`` is the current time in scenario seconds."""

    def __init__(self) -> None:
        self.now = 0.0
        self.zero_s: float | None = None
        """The event queue's time that corresponds to scenario time 0, or None until that time is known."""
        self.events = 0
        """The number of events processed so far."""
        self.changes = 0
        """A counter of network state changes, used to invalidate caches.

        The counter is incremented after any change that could affect how a repeated membership report is
        handled.
        """
        self._later: list[_Planned] = []
        self._new: list[_Planned] = []
        """Events that were scheduled while frames were being delivered, and are not yet in the queue of timed
        events.
        """
        self._sorted: list[_Planned] = []
        """The events that were scheduled in large batches, sorted so that the next event to run is last in
        the list.
        """
        self.frames: deque[Arrival] = deque()
        """Frames in transit at the current time."""
        self._serial = 0
        self.arrive = self.frames.append
        """Queue a frame for arrival at the current time."""
        self._departures: deque[Departure] = deque()
        self.depart = self._departures.append
        """Queue a program's datagram for departure at the current time."""

    def at(self, at_s: float, call: Call) -> None:
        """Schedule a callback. A time in the past is treated as the current time."""
        self._serial += 1
        if self.frames:
            self._new.append((at_s, self._serial, call))
        else:
            heapq.heappush(self._later, (at_s, self._serial, call))

    def _enqueue_new(self) -> None:
        """Move newly scheduled events into the queue of timed events, which consists of a heap and a sorted
        list.
        """
        new, lined_up = self._new, self._sorted
        if len(new) < max(_MIN_SORTED_BATCH, len(lined_up) // 4):
            for event in new:
                heapq.heappush(self._later, event)
        else:
            lined_up += new
            lined_up.sort(reverse=True)
        new.clear()

    def run_until(self, end_s: float) -> None:
        """Process all events up to and including ``end_s``, and advance the clock to that time."""
        later, frames, departures, pop = self._later, self.frames, self._departures, heapq.heappop
        lined_up, new = self._sorted, self._new
        while True:
            while frames:
                receive, port, frame = frames[0]
                receive(port, frame)
                frames.popleft()  # only after delivery, so that resulting frames queue behind it
                self.events += 1
            if departures:
                send, path, payload = departures.popleft()
                self.events += 1
                send(path, payload)
                continue
            if new:
                self._enqueue_new()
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
        """Convert a model time to scenario time, rounded to microseconds.

        Return 0 while the network is still starting up and the scenario has not begun.
        """
        return 0.0 if self.zero_s is None else round(at_s - self.zero_s, 6)

    def next_s(self) -> float | None:
        """Return the time of the next event, or None if there are no pending events."""
        if self.frames or self._departures:
            return self.now
        self._enqueue_new()
        return min((event[0] for event in (*self._later[:1], *self._sorted[-1:])), default=None)


class Alarm:
    """A timer that calls a device back at the device's next deadline.

    If the deadline is postponed, the timer still fires at the earlier time, which is harmless.
    """

    __slots__ = ("_call", "_events", "_planned")

    def __init__(self, events: EventQueue, call: Call) -> None:
        self._events = events
        self._call = call
        self._planned: list[float] = []
        """The times at which the timer is scheduled to fire, with the earliest time last.

        A scheduled time is never cancelled or added twice.
        """

    @property
    def next_s(self) -> float:
        """The time at which the alarm fires next, or ``math.inf`` if the alarm is not set."""
        return self._planned[-1] if self._planned else math.inf

    def set(self, at_s: float | None) -> None:
        """Schedule the timer to fire no later than ``at_s``. Do nothing if ``at_s`` is None."""
        if at_s is not None and (not self._planned or at_s < self._planned[-1]):
            self._planned.append(at_s)
            self._events.at(at_s, self._fire)

    def _fire(self) -> None:
        self._planned.pop()
        self._call()
