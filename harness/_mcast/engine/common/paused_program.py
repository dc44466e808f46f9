"""Freeze a built-in program while its host is paused, in labs and in the model.

The program's sockets stay open, so its host remains a member of its groups and sends no ICMP errors.
"""

import math
from collections import deque
from collections.abc import Iterable

from _mcast.net.protocols.knet.transport import KnetTransport
from _mcast.net.protocols.probes.program import Effect, IncomingDatagram, ProbeProgram
from _mcast.net.protocols.totem.program import ClusterProgram
from .host_programs import ScheduledProgram

_DEFAULT_BUFFER = 212_992
"""The default size of a receive buffer in bytes (net.core.rmem_default)."""
_DATAGRAM_OVERHEAD = 768
"""The approximate number of bytes that the kernel charges to a buffer in addition to a datagram's payload."""


def with_pauses(hosted: ScheduledProgram) -> ProbeProgram:
    """Return the object that a driver must run for a scheduled program."""
    return _PausedProgram(hosted) if hosted.pauses else hosted.program


class _PausedProgram:
    """Withholds timers and datagrams from a program during the pauses of its host."""

    def __init__(self, hosted: ScheduledProgram) -> None:
        self._program = program = hosted.program
        # These methods are not called during a pause, except to end the program at the end of the run.
        self.start, self.interrupt, self.report = program.start, program.interrupt, program.report
        self.sockets = program.sockets
        self._pauses = deque(hosted.pauses)
        self._is_frozen = False
        self._unread: list[IncomingDatagram] = []
        self._unread_bytes = 0

    def receive(self, datagram: IncomingDatagram, now: float) -> Iterable[Effect]:
        """Pass a datagram to the program. During a pause, queue it unless the receive buffer is full."""
        if not self._freezes(now):
            return self._program.receive(datagram, now)
        if self._unread_bytes < (self.sockets.buffer or _DEFAULT_BUFFER):
            self._unread.append(datagram)
            self._unread_bytes += len(datagram.payload) + _DATAGRAM_OVERHEAD
        return ()

    def refused(self, error: int, now: float) -> Iterable[Effect]:
        """Pass a socket error to the program, except during a pause."""
        return () if self._is_frozen else self._program.refused(error, now)

    def tick(self, now: float) -> Iterable[Effect]:
        """Process expired timers. At the end of a pause, also process the queued datagrams."""
        if not self._freezes(now):
            return self._program.tick(now)
        if now < self._resumes_s:
            return ()
        pause = self._pauses.popleft()
        if isinstance(node := self._program, ClusterProgram) and isinstance(node.transport, KnetTransport):
            node.transport.wake(pause.from_s, now)
        unread, self._unread, self._unread_bytes, self._is_frozen = self._unread, [], 0, False
        effects = list(self._program.tick(now))
        for datagram in unread:
            effects += self._program.receive(datagram, now)
        return effects

    def next_deadline(self) -> float | None:
        """Return the program's next deadline, or the end of the next pause if that pause begins first."""
        due_s = self._program.next_deadline()
        if self._pauses and (self._is_frozen or due_s is None or due_s >= self._pauses[0].from_s):
            return None if self._resumes_s == math.inf else self._resumes_s
        return due_s

    @property
    def _resumes_s(self) -> float:
        return self._pauses[0].until_s if self._pauses[0].clean else math.inf

    def _freezes(self, now: float) -> bool:
        """Freeze the program if its next pause has begun, and return whether it is frozen."""
        self._is_frozen = bool(self._pauses) and self._pauses[0].from_s <= now
        return self._is_frozen
