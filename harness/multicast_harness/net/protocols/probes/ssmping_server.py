"""A state machine for ssmpingd 0.9.1, which answers each request to the client and the requested group.

Both answers echo the request. A client may request longer answers, with the server's version or padded to as
much as 64 KiB, so an attacker who spoofs a client address could flood a third party. Longer answers are
therefore rate-limited (docs/internals/decisions/0014-no-amplification.md). The second answer is also sent
only to multicast addresses, whereas the original sends it to any address with the right suffix.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, replace

from multicast_harness.net.protocols.probes.kernel_errors import socket_error_lines
from multicast_harness.net.protocols.probes.program import (
    Effect,
    Endpoint,
    IncomingDatagram,
    OutputLine,
    ProgramExited,
    SocketSpec,
    Transmit,
)
from multicast_harness.net.protocols.probes.ssmping_config import SsmpingServerConfig
from multicast_harness.net.wire import ssmping
from multicast_harness.net.wire.membership import Address
from multicast_harness.net.wire.ssmping import DEFAULT_GROUPS, RequestOptions

_BURST = 3
"""The burst of longer answers allowed per client, which tolerates clock drift relative to the server."""
_ANSWERS = 2
"""Answers per request: one to the client and one to the group."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ServerCounters:
    """Server counters: requests, payload bytes received and sent, and longer answers sent and withheld."""

    requests: int = 0
    received_bytes: int = 0
    sent_bytes: int = 0
    longer: int = 0
    withheld: int = 0


class SsmpingServer:
    """ssmpingd as a ``Program``. It runs until interrupted and then exits with status 0."""

    def __init__(self, config: SsmpingServerConfig) -> None:
        self._config = config
        self._limiter = _RateLimiter(config)
        self._over = False
        self.served = ServerCounters()

    @property
    def sockets(self) -> SocketSpec:
        """One socket on the server's port, with loopback so that local clients also receive multicast."""
        config = self._config
        return SocketSpec(
            version=config.version, local=config.local, port=config.port, hops=config.hops, loop=True
        )

    def start(self, now: float, port: int) -> Iterable[Effect]:
        """Wait for requests."""
        del now, port
        return []

    def receive(self, datagram: IncomingDatagram, now: float) -> Iterable[Effect]:
        """Answer a request to the client, and also to the requested group if that group is valid."""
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
        self._count(request, answer, sum(isinstance(effect, Transmit) for effect in effects))
        return effects

    def _grant(
        self, wishes: RequestOptions, request_bytes: int, client: Address, now: float
    ) -> RequestOptions:
        """Return the granted options: all of them, or only those that do not lengthen the answer."""
        length = wishes.reply_bytes(request_bytes)
        if length <= request_bytes:
            return wishes
        served = self.served
        if not self._config.rationed or self._limiter.take(client, _ANSWERS * length, now):
            self.served = replace(served, longer=served.longer + 1)
            return wishes
        self.served = replace(served, withheld=served.withheld + 1)
        return RequestOptions(group=wishes.group)

    def _count(self, request: bytes, answer: bytes, answers: int) -> None:
        served = self.served
        self.served = replace(
            served,
            requests=served.requests + 1,
            received_bytes=served.received_bytes + len(request),
            sent_bytes=served.sent_bytes + answers * len(answer),
        )

    def refused(self, error: int, now: float) -> Iterable[Effect]:
        """Print a socket error."""
        del now
        return [] if self._over else socket_error_lines("sendto", error)

    def tick(self, now: float) -> Iterable[Effect]:
        """Do nothing, because the server has no timers."""
        del now
        return []

    def next_deadline(self) -> float | None:
        """Return None, because the server has no timers."""
        return None

    def interrupt(self, now: float) -> Iterable[Effect]:
        """Exit without printing anything."""
        del now
        if self._over:
            return []
        self._over = True
        return [ProgramExited(status=0)]

    def report(self, now: float) -> Iterable[Effect]:
        """Return no output, because the server prints no statistics."""
        del now
        return []


class _RateLimiter:
    """The rate limiter for longer answers: one per client per period, and a total in bytes per second.

    Each client's entry is the time up to which it has used its allowance (GCRA). Entries in the past have no
    effect and are dropped. The total limit bounds the number of entries.
    """

    def __init__(self, config: SsmpingServerConfig) -> None:
        self._every_s = config.longer_every_s
        self._bytes_per_s = config.longer_bytes_per_s
        self._left = config.longer_bytes_per_s
        self._counted_s: float | None = None
        self._shares: dict[Address, float] = {}

    def take(self, client: Address, cost: int, now: float) -> bool:
        """Charge a longer answer to the limits. Return False if either limit would be exceeded."""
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
