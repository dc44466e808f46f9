"""The single-threaded event loop that serves all sockets and timers, both in a lab and on the local host.

Timers fire strictly in deadline order, even if the host stalls. For example, a membership that expires at
2.600 s is removed before a datagram due at 2.610 s is sent. Verdicts depend on this ordering. The largest
delay is recorded in ``worst_late_s``, so that a run can report that the host was too slow.

Times are in seconds on the ``time.monotonic`` clock. The loop uses epoll directly, because asyncio's
transports are ten times as expensive.
"""

from __future__ import annotations

import heapq
import math
import os
import select
import time
from collections.abc import Callable
from itertools import count
from typing import Protocol

from _mcast.errors import LabError
from .system_calls import wait_readable

Callback = Callable[[], None]

_MAX_EVENTS = 512
_DESCRIPTORS_WAIT_S = 0.001
"""The maximum time, in seconds, that the event loop spends firing overdue timers before polling file
descriptors.
"""
_MAX_POLL_S = 0.05
"""The maximum interval, in seconds, at which the event loop rechecks a condition that a caller is waiting
for.
"""
_MAX_WAIT_S = 1e6
"""The maximum timeout of a single epoll call, in seconds.

epoll_wait(2) takes milliseconds as an int, so longer waits are split into several calls.
"""


class Watchable(Protocol):
    """A socket, or an object that wraps a socket."""

    def fileno(self) -> int:
        """Return the file descriptor."""
        ...

    def close(self) -> None:
        """Close the file descriptor."""


class Loop:
    """A real-time event loop that dispatches callbacks for readable file descriptors and for timers."""

    def __init__(self) -> None:
        self._epoll = select.epoll()
        self._readers: dict[int, Callback] = {}
        self._timers: list[tuple[float, int, Callback]] = []
        self._order = count()
        self._after_next: tuple[float, Callback] | None = None
        self.worst_late_s = 0.0
        self.is_precise = False
        """Whether timeouts are exact, at the cost of a system call. epoll rounds them up to milliseconds."""

    @staticmethod
    def now() -> float:
        """Return the current monotonic time."""
        return time.monotonic()

    def watch(self, descriptor: int, callback: Callback) -> None:
        """Call ``callback`` whenever the descriptor is readable."""
        self._readers[descriptor] = callback
        self._epoll.register(descriptor, select.EPOLLIN)

    def unwatch(self, descriptor: int) -> None:
        """Stop watching a descriptor. Do nothing if it is not being watched."""
        if self._readers.pop(descriptor, None) is not None:
            self._epoll.unregister(descriptor)

    def unwatch_and_close(self, sock: Watchable) -> None:
        """Close a socket, and stop watching it if it is being watched."""
        self.unwatch(sock.fileno())
        sock.close()

    def call_at(self, due_s: float, callback: Callback) -> None:
        """Call ``callback`` at ``due_s``, or as soon as possible afterwards."""
        heapq.heappush(self._timers, (due_s, next(self._order), callback))

    def call_after_next(self, delay_s: float, callback: Callback) -> None:
        """Schedule ``callback`` to run ``delay_s`` seconds after the event loop handles its next event.

        The callback therefore never wakes an idle lab. Only one such callback can be pending.
        """
        self._after_next = delay_s, callback

    def _arm_after_next(self) -> None:
        if self._after_next is not None:
            (delay_s, callback), self._after_next = self._after_next, None
            self.call_at(self.now() + delay_s, callback)

    def poll(self, timeout_s: float = 0.0) -> bool:
        """Wait up to ``timeout_s`` for file descriptors to become readable, and run their callbacks.

        Return whether any descriptor was readable.
        """
        timeout_s = min(timeout_s, _MAX_WAIT_S)
        if self.is_precise and timeout_s > 0:
            if not wait_readable(self._epoll.fileno(), timeout_s):
                return False
            timeout_s = 0.0
        events = self._epoll.poll(timeout_s, _MAX_EVENTS)
        if events:
            self._arm_after_next()
        for descriptor, _ in events:
            if (callback := self._readers.get(descriptor)) is not None:
                callback()
        return bool(events)

    def _fire_due(self, end_s: float) -> None:
        """Fire the expired timers in order, excluding those due after ``end_s``.

        Return early after ``_DESCRIPTORS_WAIT_S`` so that descriptors are not starved.
        """
        began_s = now = self.now()
        by_s = min(began_s, end_s)
        while self._timers and self._timers[0][0] <= by_s and now - began_s < _DESCRIPTORS_WAIT_S:
            due_s, _, callback = heapq.heappop(self._timers)
            self._arm_after_next()
            self.worst_late_s = max(self.worst_late_s, now - due_s)
            callback()
            now = self.now()

    def run_until(self, end_s: float) -> None:
        """Run the event loop until ``end_s``, firing every timer that is due before that time.

        The timers fire even if the host falls behind schedule. Under SCHED_RR, a busy process would block
        other real-time processes for a time slice of 0.1 s, so the loop yields the CPU between iterations
        while it is behind schedule.
        """
        lets_others_go = os.sched_getscheduler(0) == os.SCHED_RR
        while (now := self.now()) < end_s or (self._timers and self._timers[0][0] < end_s):
            next_s = min(end_s, self._timers[0][0]) if self._timers else end_s
            self._run_once(now, next_s, end_s)
            if lets_others_go and next_s <= now:
                os.sched_yield()

    def wait_for(self, condition: Callable[[], bool], limit_s: float, what: Callable[[], str]) -> None:
        """Run the event loop until ``condition`` returns true.

        Raises LabError after ``limit_s``. The error message includes ``what()``, which describes the expected
        and the last observed state.
        """
        if not self.wait_until(condition, self.now() + limit_s):
            msg = f"timed out after {limit_s:g} s waiting for {what()}"
            raise LabError(msg)

    def wait_until(self, condition: Callable[[], bool], end_s: float, recheck_s: float = _MAX_POLL_S) -> bool:
        """Run the event loop until ``condition`` returns true or the time reaches ``end_s``.

        The condition is checked after each event, and at least every ``recheck_s``. Return whether the
        condition was met.
        """
        while not condition():
            now = self.now()
            if now >= end_s:
                return False
            next_s = self._timers[0][0] if self._timers else end_s
            self._run_once(now, min(next_s, end_s, now + recheck_s), end_s)
        return True

    def _run_once(self, now: float, next_s: float, end_s: float) -> None:
        """Run one iteration of the event loop: poll until ``next_s``, then fire the expired timers up to
        ``end_s``.

        If the iteration ends later than planned, the delay is recorded in ``worst_late_s``.
        """
        self.poll(max(0.0, next_s - now))
        self._fire_due(end_s)
        self.worst_late_s = max(self.worst_late_s, self.now() - max(now, next_s))

    def close(self) -> None:
        """Close the event loop, discarding all callbacks and timers.

        The watched file descriptors are not closed.
        """
        self._readers.clear()
        self._timers.clear()
        self._epoll.close()


class Alarm:
    """A one-shot timer that wakes a state machine at its next deadline.

    The timer can only be moved to an earlier time, and setting a later time has no effect. The callback must
    set the timer again for the following deadline.
    """

    def __init__(self, loop: Loop, callback: Callable[[float], None]) -> None:
        self._loop = loop
        self._callback = callback
        self._due_s: float | None = None

    @property
    def next_s(self) -> float:
        """The time for which the alarm is set, or ``math.inf`` if it is not set."""
        return math.inf if self._due_s is None else self._due_s

    def set(self, due_s: float | None) -> None:
        """Schedule the callback for ``due_s``, unless the alarm is already set to an earlier time.

        The callback receives ``due_s`` as its argument. If ``due_s`` is None, nothing changes.
        """
        if due_s is not None and (self._due_s is None or due_s < self._due_s):
            self._due_s = due_s
            self._loop.call_at(due_s, lambda: self._fire(due_s))

    def _fire(self, due_s: float) -> None:
        if self._due_s == due_s:  # not superseded by an earlier deadline
            self._due_s = None
            self._callback(due_s)
