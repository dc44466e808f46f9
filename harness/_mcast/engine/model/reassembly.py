"""The reassembly memory of simulated hosts, which the fragments of incomplete datagrams occupy.

Only individually simulated datagrams can be incomplete. While a memory is nearly full, all fragmented
datagrams are therefore simulated individually, so that each one can be checked against it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from functools import partial

from _mcast.analysis.observations.model import ReassemblyState
from _mcast.net.protocols.fragments import (
    QUEUE_BYTES,
    REASSEMBLY_LIMIT_BYTES,
    REASSEMBLY_TIMEOUT_S,
    fragment_memory,
)
from ..common.base import Emit
from .cables import Datagram, DatagramType
from .event_queue import EventQueue
from .hosts import SimulatedHost

_NEARLY_FULL_BYTES = REASSEMBLY_LIMIT_BYTES * 3 // 4
"""Below this usage, the fragments of any single datagram fit into the memory."""
_TIMER_GRANULARITY_S = 0.512
"""The step in which the kernel's timer wheel fires a timer of 30 s at 1000 Hz.

Several datagrams therefore expire together. The memory of a single one may be too small for a complete one.
"""

_Memory = tuple[str, int]
"""A node and an IP version."""


class Reassembly:
    """The reassembly memories of all hosts. ``on_change`` is called when ``is_nearly_full`` has changed."""

    def __init__(self, events: EventQueue, emit: Emit, on_change: Callable[[], None]) -> None:
        self.is_nearly_full = False
        self._events = events
        self._emit = emit
        self._on_change = on_change
        self._used: Counter[_Memory] = Counter()

    def chancy(self, kind: DatagramType) -> bool:
        """Return whether datagrams of the given type need reassembly memory."""
        return len(kind.sizes) > 1

    def reassemble(self, host: SimulatedHost, datagram: Datagram) -> bool:
        """Pass the fragments of a datagram to a host, and return whether the datagram is complete."""
        kind = datagram.kind
        is_complete = not datagram.lost_fragments
        if is_complete and not self.is_nearly_full:
            return True
        if not datagram.to and kind.group.is_multicast and not host.hears(kind.group, kind.source):
            return is_complete  # The host discards the fragments before reassembly.
        memory = (host.plan.owner, kind.group.version)
        free = REASSEMBLY_LIMIT_BYTES - self._used[memory]
        if free < 0:
            return False
        stored = 0
        for position, size in enumerate(kind.sizes):
            if stored > free:
                is_complete = False
                break
            if position not in datagram.lost_fragments:
                stored += fragment_memory(size)
        if not is_complete:
            self._change_usage(memory, stored + QUEUE_BYTES)
            expiry_s = self._events.now + REASSEMBLY_TIMEOUT_S[kind.group.version]
            expiry_s += -expiry_s % _TIMER_GRANULARITY_S
            self._events.at(expiry_s, partial(self._change_usage, memory, -stored - QUEUE_BYTES))
        return is_complete

    def _change_usage(self, memory: _Memory, by_bytes: int) -> None:
        was_full = self._used[memory] > REASSEMBLY_LIMIT_BYTES
        self._used[memory] += by_bytes
        is_full = self._used[memory] > REASSEMBLY_LIMIT_BYTES
        if is_full != was_full:
            host, version = memory
            at_s = self._events.scenario(self._events.now)
            self._emit(ReassemblyState(at_s=at_s, host=host, version=version, full=is_full))
        is_nearly_full = max(self._used.values()) > _NEARLY_FULL_BYTES
        if is_nearly_full != self.is_nearly_full:
            self.is_nearly_full = is_nearly_full
            self._on_change()
