"""Timer tables that map keys to deadlines.

Nearly every IGMP report refreshes a timer, so a refresh is designed to cost only one dictionary store. The
timer's heap entry keeps the old deadline, and the timer is requeued when that entry reaches the top of the
heap. Keys with equal deadlines expire in the order in which they were first set. This order is deterministic
and does not depend on how often the next deadline was looked up.
"""

from __future__ import annotations

import heapq
import math
from typing import Generic, TypeVar

_REBUILD_RATIO = 4
"""Controls when the timer heap is rebuilt.

The heap is rebuilt once more than 1/_REBUILD_RATIO of its timers need to be requeued.
"""
_MAX_STALE_ENTRIES = 1024
"""The number of stale entries that the timer heap may hold beyond its normal size before it is rebuilt.

The limit bounds memory use when keys are added and removed indefinitely.
"""

K = TypeVar("K")


def deadline_after(now: float, interval_s: float) -> float:
    """Return the deadline that lies ``interval_s`` after ``now``.

    An interval of 0 gives an infinite deadline, so the timer never expires.
    """
    return now + interval_s if interval_s else math.inf


def earliest(*deadlines: float | None) -> float | None:
    """Return the earliest of the deadlines, ignoring None values. Return None if no deadline is set."""
    first = None
    for at in deadlines:
        if at is not None and (first is None or at < first):
            first = at
    return first


class Timer(Generic[K]):
    """The timer for one key in a ``Deadlines`` table.

    ``due`` is the deadline, and ``queued`` is the time of the timer's heap entry, which may be earlier.
    ``running`` is true until the key is removed. Setting the key again after that creates a new timer.
    ``number`` is a serial number that records the order of creation.
    """

    __slots__ = ("due", "key", "number", "queued", "running")

    def __init__(self, key: K, number: int) -> None:
        self.key = key
        self.number = number
        self.due = math.inf
        self.queued = math.inf
        self.running = True

    def __lt__(self, other: Timer[K]) -> bool:
        """Return False, so that no timer sorts before another when two heap entries tie.

        Timers are compared only when the heap holds the same timer twice with the same time.
        """
        return False

    def stop(self) -> None:
        """Stop the timer so that it never expires."""
        self.running = False
        self.due = self.queued = math.inf


class Deadlines(Generic[K]):
    """A table of timers that maps keys to deadlines. A key whose deadline is ``math.inf`` never expires."""

    __slots__ = ("_heap", "_serial", "_timers")

    def __init__(self) -> None:
        self._timers: dict[K, Timer[K]] = {}
        self._heap: list[tuple[float, int, Timer[K]]] = []
        self._serial = 0

    def __contains__(self, key: K) -> bool:
        return key in self._timers

    def __len__(self) -> int:
        return len(self._timers)

    def at(self, key: K) -> float | None:
        """Return the deadline of the timer for a key, or None if no timer is set for that key."""
        timer = self._timers.get(key)
        return None if timer is None else timer.due

    def pending(self) -> tuple[K, ...]:
        """Return the keys of all pending timers, in the order in which the timers were set."""
        return tuple(self._timers)

    def set(self, key: K, at: float) -> None:
        """Set the deadline of a key, replacing any existing deadline."""
        timer = self._timers.get(key)
        if timer is None:
            self._serial += 1
            timer = self._timers[key] = Timer(key, self._serial)
        timer.due = at
        if at < timer.queued:
            self.requeue(timer)

    def timer(self, key: K) -> Timer[K] | None:
        """Return the key's timer, so that the caller can update ``due`` without another lookup.

        Return None if the key is not set. A caller that sets ``due`` to a time earlier than ``queued`` must
        call ``requeue``.
        """
        return self._timers.get(key)

    def requeue(self, timer: Timer[K]) -> None:
        """Requeue a running timer whose deadline is now earlier than its heap entry, or that has none."""
        timer.queued = timer.due
        heapq.heappush(self._heap, (timer.due, timer.number, timer))

    def discard(self, key: K) -> None:
        """Cancel the timer for a key, if such a timer is set."""
        timer = self._timers.pop(key, None)
        if timer is not None:
            timer.stop()
            if len(self._heap) > _MAX_STALE_ENTRIES + 4 * len(self._timers):
                self._queue_all()

    def clear(self) -> None:
        """Cancel all timers."""
        for timer in self._timers.values():
            timer.stop()
        self._timers.clear()
        self._heap.clear()

    def next(self, before_s: float = math.inf) -> float | None:
        """Return the earliest timer deadline, or None if no timer expires before ``before_s``."""
        heap, moved = self._heap, 0
        while heap:
            at, _, timer = heap[0]
            if at >= before_s:
                return None
            if timer.queued == at == timer.due:
                return at
            moved += 1
            if moved * _REBUILD_RATIO > len(heap):
                self._queue_all()
                continue
            heapq.heappop(heap)
            if timer.queued == at:
                timer.queued = math.inf
                if timer.due < math.inf:
                    self.requeue(timer)
        return None

    def pop_due(self, now: float) -> tuple[K, ...]:
        """Remove the expired timers and return their keys, earliest deadline first."""
        due = []
        while (at := self.next()) is not None and at <= now:
            timer = heapq.heappop(self._heap)[2]
            del self._timers[timer.key]
            timer.stop()
            due.append(timer.key)
        return tuple(due)

    def _queue_all(self) -> None:
        """Rebuild the timer heap from all timers, which is cheaper than requeueing many timers
        individually.
        """
        heap = self._heap
        heap.clear()
        for timer in self._timers.values():
            timer.queued = due = timer.due
            if due < math.inf:
                heap.append((due, timer.number, timer))
        heapq.heapify(heap)


class SmallDeadlines(Generic[K]):
    """A timer table like ``Deadlines``, optimised for a small number of keys.

    Every change rescans all keys and caches the earliest deadline.
    """

    __slots__ = ("_due", "next_s")

    def __init__(self) -> None:
        self._due: dict[K, float] = {}
        self.next_s = math.inf
        """The earliest timer deadline, or ``math.inf`` if no timer is set."""

    def at(self, key: K) -> float | None:
        """Return the deadline of the timer for a key, or None if no timer is set for that key."""
        return self._due.get(key)

    def pending(self) -> tuple[K, ...]:
        """Return the keys of all pending timers, in the order in which the timers were set."""
        return tuple(self._due)

    def set(self, key: K, at: float) -> None:
        """Set the deadline of a key, replacing any existing deadline."""
        due = self._due
        due[key] = at
        self.next_s = at if len(due) == 1 else min(due.values())

    def discard(self, key: K) -> None:
        """Cancel the timer for a key, if such a timer is set."""
        if self._due.pop(key, None) is not None:
            self._update_next()

    def clear(self) -> None:
        """Cancel all timers."""
        self._due.clear()
        self.next_s = math.inf

    def pop_due(self, now: float) -> tuple[K, ...]:
        """Remove the expired timers and return their keys, earliest deadline first."""
        if self.next_s > now:
            return ()
        due = [key for key, at in self._due.items() if at <= now]
        if len(due) > 1:
            due.sort(key=self._due.__getitem__)
        for key in due:
            del self._due[key]
        self._update_next()
        return tuple(due)

    def _update_next(self) -> None:
        """Recompute the earliest timer deadline.

        If no timers remain, release the memory of the timer dictionary.
        """
        if self._due:
            self.next_s = min(self._due.values())
        else:
            self.clear()
