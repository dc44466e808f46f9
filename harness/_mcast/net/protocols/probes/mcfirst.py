"""A state machine for mcfirst 0.9.1, which measures a group's data rate and the time to its first datagram.

The tool sends no datagrams. The output and exit status match the original mcfirst, with two exceptions. The
final duration is rounded correctly, whereas the original prints 0.1000 for 0.9996. Statistics are also
printed on interrupt, whereas the original prints nothing.
"""

from __future__ import annotations

from collections.abc import Iterable

from .cast import AnswerCast
from .kernel_errors import socket_error_lines
from .program import (
    AnswerReceived,
    Effect,
    IncomingDatagram,
    JoinRequest,
    OutputLine,
    PeerStatistics,
    ProbeExited,
    SocketSpec,
)
from .ssmping_config import McFirstConfig
from .ssmping_statistics import SECOND_US, milliseconds

_HEADER_BYTES = {4: 28, 6: 48}
"""The minimum size of the IP and UDP headers, by IP version."""


class McFirst:
    """A state machine that emulates mcfirst and implements the ``ProbeProgram`` interface.

    The exit status is 0 if any datagram was received, and 1 otherwise. The peer in ``AnswerReceived`` is the
    datagram's sender. The peer in ``PeerStatistics`` is the source, or the group for an any-source join.
    """

    def __init__(self, config: McFirstConfig) -> None:
        self._config = config
        self._start_s = 0.0
        self._end_s: float | None = None
        self._over = False
        self._received = 0
        self._bytes = 0
        self._first_bytes = 0
        self._first_us = 0
        self._last_us = 0

    @property
    def sockets(self) -> SocketSpec:
        """The sockets that mcfirst needs. Only the socket that is bound to the multicast group is used."""
        config = self._config
        return SocketSpec(
            version=config.group.version, local=None, group=config.group, group_port=config.port
        )

    def start(self, now: float, port: int) -> Iterable[Effect]:
        """Join the group."""
        del port
        config = self._config
        self._start_s = now
        self._end_s = None if config.time_s is None else now + config.time_s
        channel = "(*,G) = (*" if config.source is None else f"(S,G) = ({config.source}"
        return [
            JoinRequest(group=config.group, source=config.source),
            OutputLine(text=f"mcfirst joined {channel},{config.group})"),
        ]

    def receive(self, datagram: IncomingDatagram, now: float) -> Iterable[Effect]:
        """Count a datagram sent to the group."""
        if self._over or not datagram.by_group or self._is_late(now):
            return []
        config, size = self._config, len(datagram.payload)
        sender = datagram.sender.address
        self._last_us = round((now - self._start_s) * SECOND_US)
        if not self._received:
            self._first_us, self._first_bytes = self._last_us, size
        self._received += 1
        self._bytes += size
        effects: list[Effect] = []
        if not config.rates_only:
            hops = -1 if datagram.hops is None else datagram.hops
            after = milliseconds(self._last_us)
            effects.append(
                OutputLine(text=f"Received {size} bytes from {sender} after {after} ms (ttl/hops {hops})")
            )
        effects.append(
            AnswerReceived(peer=sender, cast=AnswerCast.MULTICAST, sequence=self._received, size=size)
        )
        return [*effects, *self._end()] if self._received == config.limit else effects

    def _is_late(self, now: float) -> bool:
        return self._end_s is not None and now >= self._end_s

    def tick(self, now: float) -> Iterable[Effect]:
        """Exit if the time limit has been reached."""
        return self._end() if self._is_late(now) and not self._over else []

    def next_deadline(self) -> float | None:
        """Return the time at which mcfirst's time limit expires, or None if there is no limit or the run has
        ended.
        """
        return None if self._over else self._end_s

    def refused(self, error: int, now: float) -> Iterable[Effect]:
        """Print a socket error."""
        del now
        return [] if self._over else socket_error_lines("recv failed", error)

    def interrupt(self, now: float) -> Iterable[Effect]:
        """Print the statistics and exit."""
        del now
        return [] if self._over else self._end()

    def report(self, now: float) -> Iterable[Effect]:
        """Print the current statistics without exiting. The original mcfirst does not have this feature."""
        del now
        return [] if self._over else self._statistics()

    def _end(self) -> list[Effect]:
        self._over = True
        return [*self._statistics(), ProbeExited(status=0 if self._received else 1)]

    def _statistics(self) -> list[Effect]:
        seconds = (self._last_us + 500) // 1000 / 1000
        lines = [
            f"{self._bytes} bytes (payload) and {self._received} packets received in {seconds:.3f} seconds"
        ]
        first = 1 if self._received else None
        elapsed_us = self._last_us - self._first_us
        if elapsed_us > 0:
            later = self._bytes - self._first_bytes
            whole = later + (self._received - 1) * _HEADER_BYTES[self._config.group.version]
            lines += [
                f"Average rate: {_kbits(later, elapsed_us)} kbits of payload per second",
                f"Estimated average rate including all headers: {_kbits(whole, elapsed_us)} kbits per second",
            ]
        about = self._config.source or self._config.group
        figures = PeerStatistics(
            peer=about, cast=AnswerCast.MULTICAST, sent=0, received=self._received, first=first
        )
        return [*(OutputLine(text=line) for line in lines), figures]


def _kbits(size: int, elapsed_us: int) -> str:
    return f"{size * 8 * 1000 / elapsed_us:.3f}"
