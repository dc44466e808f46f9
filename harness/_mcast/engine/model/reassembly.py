"""IP reassembly on simulated hosts (net/ipv4/ip_fragment.c, net/ipv6/reassembly.c).

Only individually simulated datagrams can be incomplete. While a memory is nearly full, all fragmented
datagrams are therefore simulated individually, so that each one can be checked against it.
"""

from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import partial

from _mcast.analysis.observations.model import ReassemblyState
from _mcast.net.protocols.fragments import (
    MAX_DISTANCE,
    QUEUE_BYTES,
    REASSEMBLY_LIMIT_BYTES,
    REASSEMBLY_TIMEOUT_S,
    fragment_memory,
)
from _mcast.net.wire.membership import Address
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


@dataclass(slots=True, kw_only=True)
class _Queue:
    """The stored fragments of one incomplete datagram."""

    positions: set[int] = field(default_factory=set)
    used_bytes: int = QUEUE_BYTES
    last_count: int = 0
    """The number of fragments that the host had received from the source when the last one was added."""
    is_corrupted: bool = False
    has_timer: bool = False


class Reassembly:
    """The reassembly memories of all hosts. ``on_change`` is called when ``is_nearly_full`` has changed."""

    def __init__(self, events: EventQueue, emit: Emit, on_change: Callable[[], None]) -> None:
        self.is_nearly_full = False
        self._events = events
        self._emit = emit
        self._on_change = on_change
        self._used: Counter[_Memory] = Counter()
        self._full: set[_Memory] = set()
        self._queues: dict[tuple[_Memory, object], _Queue] = {}
        self._counts: Counter[tuple[_Memory, Address]] = Counter()
        """The number of fragments that each host has received from each source."""

    def chancy(self, kind: DatagramType) -> bool:
        """Return whether datagrams of the given type need reassembly memory."""
        return len(kind.sizes) > 1

    def reassemble(self, host: SimulatedHost, part: Datagram) -> list[Datagram]:
        """Pass some fragments of a datagram to a host, and return the copies that they complete."""
        kind = part.kind
        if not part.to and kind.group.is_multicast and not host.hears(kind.group, kind.source):
            # The host discards the fragments before reassembly, but its interface has seen the first one.
            return [part] * part.positions.count(0)
        memory = (host.plan.owner, kind.group.version)
        complete = []
        for position in part.positions:
            if self._used[memory] > REASSEMBLY_LIMIT_BYTES:
                break
            queue = self._store(memory, part, position)
            if len(queue.positions) == len(kind.sizes):
                self._discard(memory, part.identity)
                complete.append(replace(part, fragments=(), is_corrupted=queue.is_corrupted))
        waiting = self._queues.get((memory, part.identity))
        if waiting is not None and not waiting.has_timer:
            waiting.has_timer = True
            expiry_s = self._events.now + REASSEMBLY_TIMEOUT_S[kind.group.version]
            expiry_s += -expiry_s % _TIMER_GRANULARITY_S
            self._events.at(expiry_s, partial(self._expire, memory, part.identity, waiting))
        self._report_usage(memory)
        return complete

    def _store(self, memory: _Memory, part: Datagram, position: int) -> _Queue:
        """Add a fragment to the queue of its datagram. A late duplicate starts a queue that only expires."""
        source = part.kind.source
        count = self._counts[memory, source] = self._counts[memory, source] + 1
        queue = self._queues.get((memory, part.identity))
        if queue is not None and source.version == 4 and count - queue.last_count > MAX_DISTANCE:
            self._discard(memory, part.identity)
            queue = None
        if queue is None:
            queue = self._queues[memory, part.identity] = _Queue()
            self._used[memory] += queue.used_bytes
        queue.last_count = count
        if position not in queue.positions:
            queue.positions.add(position)
            queue.is_corrupted |= part.is_corrupted
            size = fragment_memory(part.kind.sizes[position])
            queue.used_bytes += size
            self._used[memory] += size
        return queue

    def _discard(self, memory: _Memory, identity: object) -> None:
        self._used[memory] -= self._queues.pop((memory, identity)).used_bytes

    def _expire(self, memory: _Memory, identity: object, queue: _Queue) -> None:
        if self._queues.get((memory, identity)) is queue:
            self._discard(memory, identity)
            self._report_usage(memory)

    def _report_usage(self, memory: _Memory) -> None:
        is_full = self._used[memory] > REASSEMBLY_LIMIT_BYTES
        if is_full != (memory in self._full):
            self._full ^= {memory}
            host, version = memory
            at_s = self._events.scenario(self._events.now)
            self._emit(ReassemblyState(at_s=at_s, host=host, version=version, full=is_full))
        is_nearly_full = max(self._used.values()) > _NEARLY_FULL_BYTES
        if is_nearly_full != self.is_nearly_full:
            self.is_nearly_full = is_nearly_full
            self._on_change()
