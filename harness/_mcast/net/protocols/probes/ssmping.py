"""A state machine for ssmping and asmping 0.9.1: one request per second, answered by unicast and multicast.

ssmping joins a fixed group with its server as the only source (S,G). asmping joins a user-specified group
with a fixed suffix. Answers are accepted, counted and printed as in the originals, and the round-trip time is
the current time minus the echoed timestamp.

There are three differences. Answers to requests that were never sent are ignored. Answers without a pid,
sequence number or timestamp are ignored. Control characters are removed from the server's version string.
"""

from __future__ import annotations

import errno
from collections.abc import Iterable

from _mcast.net.wire import ssmping
from _mcast.net.wire.malformed import Malformed
from _mcast.net.wire.membership import Address
from _mcast.net.wire.ssmping import Echo
from .cast import AnswerCast
from .kernel_errors import socket_error_lines
from .program import (
    AnswerReceived,
    Effect,
    Endpoint,
    IncomingDatagram,
    JoinRequest,
    OutputLine,
    ProbeExited,
    RequestSent,
    SocketSpec,
    Transmit,
)
from .ssmping_config import DEFAULT_HOPS, SsmpingConfig
from .ssmping_statistics import SECOND_US, AnswerStatistics, milliseconds

_MAX_ANSWER_BYTES = 1024
"""The maximum length of an ssmping answer, in bytes. Longer answers are truncated."""
_WINDOWS_HOPS = 128
_ICMP_ERRORS = frozenset(
    getattr(errno, name)
    for name in ("ECONNREFUSED", "EHOSTUNREACH", "ENOPROTOOPT", "EHOSTDOWN", "ENONET")
    if hasattr(errno, name)  # only Linux has ENONET
)
"""The errno values that result from ICMP errors and are therefore reported when reading from the socket.

All other errors are reported when sending.
"""


class SsmpingClient:
    """A state machine that emulates ssmping or asmping and implements the ``ProbeProgram`` interface.

    The exit status is 0 if a multicast answer arrived, and 1 otherwise.
    """

    def __init__(self, config: SsmpingConfig) -> None:
        self._config = config
        self._accounts = {AnswerCast.UNICAST: AnswerStatistics(), AnswerCast.MULTICAST: AnswerStatistics()}
        self._to = Endpoint(address=config.server, port=config.port)
        self._sent = 0
        self._request_bytes = len(self._request(0.0))
        self._start_s = 0.0
        self._next_s: float | None = None
        self._over = False
        self.server_version: str | None = None
        """The version that the server reported, or None if the server has not reported a version."""

    @property
    def sockets(self) -> SocketSpec:
        """The sockets to open: a unicast socket connected to the server, and a multicast socket on the same
        port.
        """
        config = self._config
        return SocketSpec(
            version=config.server.version,
            local=config.local,
            group=config.joined,
            hops=config.hops,
            peer=self._to,
        )

    def start(self, now: float, port: int) -> Iterable[Effect]:
        """Join the group and send the first request."""
        del port  # the kernel puts it in every request, and multicast answers are sent to it
        config = self._config
        self._start_s = self._next_s = now
        joined = f"({config.source or '*'},{config.joined})"
        pinged = "S" if config.source else str(config.server)
        return [
            JoinRequest(group=config.joined, source=config.source),
            OutputLine(text=f"{config.name} joined (S,G) = {joined}"),
            OutputLine(text=f"pinging {pinged} from {config.local}"),
            *self.tick(now),
        ]

    def tick(self, now: float) -> Iterable[Effect]:
        """Send the next request if it is due. Exit one period after the last request."""
        if self._over or self._next_s is None or now < self._next_s:
            return []
        if self._config.count is not None and self._sent >= self._config.count:
            return self._end(now)
        self._sent += 1
        if self._sent == self._config.count:
            self._next_s = now  # wait a full period for the replies, even if the last request is late
        self._next_s += self._config.period_s
        return [
            Transmit(payload=self._request(now), to=self._to),
            RequestSent(peer=self._config.server, sequence=self._sent),
        ]

    def _request(self, now: float) -> bytes:
        config = self._config
        request = ssmping.SsmpingRequest(
            pid=config.pid,
            sequence=self._sent,
            stamp_us=_microseconds(now),
            group=config.joined,
            wants_version=config.wants_version,
            size=config.size,
        )
        return ssmping.encode(request)

    def next_deadline(self) -> float | None:
        """Return the time at which the tool must send its next request or exit."""
        return None if self._over else self._next_s

    # --- answers --------------------------------------------------------------------------------------------

    def receive(self, datagram: IncomingDatagram, now: float) -> Iterable[Effect]:
        """Count an answer, or print the reason why the datagram was rejected."""
        if self._over:
            return []
        data = datagram.payload[:_MAX_ANSWER_BYTES]
        cast = AnswerCast.MULTICAST if datagram.by_group else AnswerCast.UNICAST
        if (objection := self._rejection_reason(data, datagram.sender.address)) is not None:
            return [OutputLine(text=objection)]
        try:
            answer = ssmping.parse_reply(data)
        except Malformed:
            return []
        if answer.pid != self._config.pid:
            return [OutputLine(text=f"received someone else's {cast.value} reply")]
        if not 1 <= answer.sequence <= self._sent:
            return []
        return [*self._remarks(answer, len(data)), *self._account(answer, cast, datagram, now)]

    def _rejection_reason(self, data: bytes, sender: Address) -> str | None:
        """Return an error message if a datagram's length, sender or type is wrong, otherwise None."""
        if len(data) < self._request_bytes:
            return "packet too small"
        if sender != self._config.server:
            return f"ignoring packet from wrong host ({sender})"
        return None if data[0] == ssmping.REPLY else "received non-reply packet"

    def _remarks(self, answer: Echo, size: int) -> list[OutputLine]:
        """Return the notices, such as the server version, that are printed before an answer's output line."""
        lines = []
        if answer.server_version is not None and self.server_version is None:
            self.server_version = answer.server_version
            lines.append(OutputLine(text=f"Server version: {answer.server_version}"))
        wanted = self._config.size
        if wanted is not None and size != wanted:
            lines.append(OutputLine(text=f"Warning, requested packet size {wanted}, got {size}"))
        return lines

    def _account(
        self, answer: Echo, cast: AnswerCast, datagram: IncomingDatagram, now: float
    ) -> list[Effect]:
        trip_us = max(0, _microseconds(now) - answer.stamp_us)
        distance = _distance(datagram.hops)
        account = self._accounts[cast]
        is_new = account.is_new(answer.sequence)
        if is_new:
            account.add(answer.sequence, trip_us)
        line = (
            f"{cast.value:>9} from {datagram.sender.address}, seq={answer.sequence} "
            f"dist={-1 if distance is None else distance} time={milliseconds(trip_us)} ms"
        )
        counted = AnswerReceived(
            peer=self._config.server,
            cast=cast,
            sequence=answer.sequence,
            size=len(datagram.payload),
            distance=distance,
            duplicate=not is_new,
        )
        return [OutputLine(text=line if is_new else f"{line} (DUP!)"), counted]

    def refused(self, error: int, now: float) -> Iterable[Effect]:
        """Print a socket error."""
        del now
        if self._over:
            return []
        return socket_error_lines("recv failed" if error in _ICMP_ERRORS else "send", error)

    # --- shutdown -------------------------------------------------------------------------------------------

    def interrupt(self, now: float) -> Iterable[Effect]:
        """Print the statistics and exit."""
        return [] if self._over else self._end(now)

    def report(self, now: float) -> Iterable[Effect]:
        """Print the current statistics without exiting.

        The original ssmping and asmping do not have this feature.
        """
        return [] if self._over else self._statistics(now)

    def _end(self, now: float) -> list[Effect]:
        self._over = True
        return [
            *self._statistics(now),
            ProbeExited(status=0 if self._accounts[AnswerCast.MULTICAST].received else 1),
        ]

    def _statistics(self, now: float) -> list[Effect]:
        unicast, multicast = self._accounts[AnswerCast.UNICAST], self._accounts[AnswerCast.MULTICAST]
        server, sent = self._config.server, self._sent
        lines = [
            "",
            f"--- {server} statistics ---",
            f"{sent} packets transmitted, time {_microseconds(now - self._start_s) // 1000} ms",
            "unicast:",
            f"   {unicast.received} packets received, {unicast.loss(sent)}% packet loss",
        ]
        if unicast.received:
            lines.append(unicast.rtt_line())
        lines.append("multicast:")
        if multicast.received:
            lines.append(
                f"   {multicast.received} packets received, {multicast.loss_since_first(sent)}% packet loss "
                f"since first mc packet (seq {multicast.first}) recvd"
            )
            lines.append(multicast.rtt_line())
        else:
            lines.append("   0 packets received, 100% packet loss")
        figures = (account.statistics(server, cast, sent) for cast, account in self._accounts.items())
        return [*(OutputLine(text=line) for line in lines), *figures]


def _microseconds(time_s: float) -> int:
    return round(time_s * SECOND_US)


def _distance(hops: int | None) -> int | None:
    """Return the number of routers that an ssmping answer crossed, based on its remaining TTL.

    The initial TTL is assumed to be 64, or 128 for a Windows server.
    """
    if hops is None:
        return None
    return (_WINDOWS_HOPS if hops > DEFAULT_HOPS else DEFAULT_HOPS) - hops
