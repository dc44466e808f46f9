"""A state machine for ssmpingd 0.9.1, which answers each request by both unicast and multicast.

Both answers echo the request. A client may request longer answers, with the server's version or padded to as
much as 64 KiB, so an attacker who spoofs a client address could flood a third party. Longer answers are
therefore rate-limited. In addition, the second answer is sent only to multicast addresses, whereas the
original sends it to any address with the right suffix.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from _mcast.net.wire import ssmping
from _mcast.net.wire.membership import Address
from _mcast.net.wire.ssmping import DEFAULT_GROUPS, RequestOptions
from .kernel_errors import socket_error_lines
from .program import Effect, Endpoint, IncomingDatagram, OutputLine, ProbeExited, SocketSpec, Transmit
from .ssmping_config import SsmpingServerConfig

_BURST = 3
"""The number of enlarged answers that ssmpingd may send to one client in a burst.

An enlarged answer is longer than its request and is therefore rate-limited. Allowing a burst tolerates clock
drift between the client and the server.
"""
_ANSWERS = 2
"""The number of answers that ssmpingd sends per request: one to the client and one to the group."""


@dataclass(slots=True, kw_only=True)
class ServerCounters:
    """The traffic counters of ssmpingd: requests, and payload bytes received and sent.

    ``longer`` counts the answers that were longer than their request, and ``withheld`` counts the longer
    answers that the rate limit refused.
    """

    requests: int = 0
    received_bytes: int = 0
    sent_bytes: int = 0
    longer: int = 0
    withheld: int = 0


class SsmpingServer:
    """A state machine that emulates ssmpingd and implements the ``ProbeProgram`` interface.

    The server runs until it is interrupted and then exits with status 0.
    """

    def __init__(self, config: SsmpingServerConfig) -> None:
        self._config = config
        self._limiter = _RateLimiter(config)
        self._over = False
        self.served = ServerCounters()

    @property
    def sockets(self) -> SocketSpec:
        """The socket to open: a single socket on the server's port.

        Multicast loopback is enabled so that clients on the same host also receive the multicast answers.
        """
        config = self._config
        return SocketSpec(
            version=config.version, local=config.local, port=config.port, hops=config.hops, loop=True
        )

    def start(self, now: float, port: int) -> Iterable[Effect]:
        """Wait for requests."""
        del now, port
        return []

    def receive(self, datagram: IncomingDatagram, now: float) -> Iterable[Effect]:
        """Send a unicast answer to the client, and a multicast answer if the requested group is valid."""
        request, client = datagram.payload, datagram.sender
        wishes = None if self._over else ssmping.parse_request(request)
        if wishes is None:
            return []
        granted = self._grant(wishes, len(request), client.address, now)
        answer = ssmping.reply(request, granted)
        group = DEFAULT_GROUPS[self._config.version] if wishes.group is None else wishes.group
        effects: list[Effect] = [
            OutputLine(text=f"received request from {client.address}"),
            Transmit(payload=answer, to=client, source=datagram.to),
        ]
        if group.version == self._config.version and ssmping.is_served(group):
            to = Endpoint(address=group, port=client.port)
            effects.append(Transmit(payload=answer, to=to, source=datagram.to))
        else:
            effects.append(OutputLine(text=f"received request with invalid group address {group}"))
        self.served.requests += 1
        self.served.received_bytes += len(request)
        self.served.sent_bytes += len(answer) * sum(isinstance(effect, Transmit) for effect in effects)
        return effects

    def _grant(
        self, wishes: RequestOptions, request_bytes: int, client: Address, now: float
    ) -> RequestOptions:
        """Return the request options that the server will honour.

        If the rate limit is exceeded, options that would make the answer longer than the request are removed.
        """
        length = wishes.reply_bytes(request_bytes)
        if length <= request_bytes:
            return wishes
        if not self._config.rationed or self._limiter.take(client, _ANSWERS * length, now):
            self.served.longer += 1
            return wishes
        self.served.withheld += 1
        return RequestOptions(group=wishes.group)

    def refused(self, error: int, now: float) -> Iterable[Effect]:
        """Print a socket error."""
        del now
        return [] if self._over else socket_error_lines("sendto", error)

    def tick(self, now: float) -> Iterable[Effect]:
        """Do nothing, because the server has no timers."""
        del now
        return []

    def next_deadline(self) -> float | None:
        """Return None as the next timer deadline, because the ssmpingd server has no timers."""
        return None

    def interrupt(self, now: float) -> Iterable[Effect]:
        """Exit without printing anything."""
        del now
        if self._over:
            return []
        self._over = True
        return [ProbeExited(status=0)]

    def report(self, now: float) -> Iterable[Effect]:
        """Return no output, because the server prints no statistics."""
        del now
        return []


class _RateLimiter:
    """Limits the rate of ssmpingd answers that are longer than their request.

    Each client may receive one such answer per period, and there is a total limit in bytes per second. For
    each client, the limiter stores the time up to which the client has used its allowance (generic cell rate
    algorithm). Times in the past have no effect and are dropped. The total limit bounds the number of clients
    stored.
    """

    def __init__(self, config: SsmpingServerConfig) -> None:
        self._every_s = config.longer_every_s
        self._bytes_per_s = config.longer_bytes_per_s
        self._left = config.longer_bytes_per_s
        self._counted_s: float | None = None
        self._shares: dict[Address, float] = {}

    def take(self, client: Address, cost: int, now: float) -> bool:
        """Charge an answer that is longer than its request to ssmpingd's per-client and total rate limits.

        Return False if sending the answer would exceed either limit.
        """
        self._refill(now)
        share_s = max(now, self._shares.get(client, now)) + self._every_s
        if cost > self._left or share_s - now > _BURST * self._every_s:
            return False
        self._left -= cost
        self._shares.pop(client, None)
        self._shares[client] = share_s
        return True

    def _refill(self, now: float) -> None:
        passed_s = 0.0 if self._counted_s is None else now - self._counted_s
        self._counted_s = now
        self._left = min(self._bytes_per_s, self._left + passed_s * self._bytes_per_s)
        while self._shares:
            oldest = next(iter(self._shares))
            if self._shares[oldest] > now:
                break
            del self._shares[oldest]
