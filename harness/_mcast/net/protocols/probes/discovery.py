"""A model of the peer discovery that many clusters perform at startup.

A node sends a multicast request, and its peers answer by unicast. The cluster then continues over unicast, so
a multicast failure becomes apparent only when another node starts later.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from _mcast.net.wire.discovery import DiscoveryMessage, pack, parse
from _mcast.net.wire.malformed import Malformed
from _mcast.net.wire.membership import Address
from .cast import AnswerCast
from .program import (
    AnswerReceived,
    Effect,
    Endpoint,
    IncomingDatagram,
    JoinRequest,
    PeerStatistics,
    ProbeExited,
    RequestSentToAll,
    SocketSpec,
    Transmit,
)


@dataclass(frozen=True, slots=True, kw_only=True)
class DiscoveryConfig:
    """The peer discovery settings of one node, which sends ``count`` requests at intervals of ``period_s``.

    A ``count`` of None means no limit. ``first`` is the sequence number of the first request, and is higher
    for a node that starts later than its peers.
    """

    own: Address
    peers: tuple[Address, ...]
    group: Address
    port: int
    hops: int
    size: int
    period_s: float
    count: int | None
    first: int = 1
    by_route: bool = False


class Discovery:
    """A node that runs the peer discovery protocol. It implements the probes' ``ProbeProgram`` interface."""

    def __init__(self, config: DiscoveryConfig) -> None:
        self._config = config
        self._group = Endpoint(address=config.group, port=config.port)
        self._start_s = 0.0
        self._requests_sent = 0
        self._answers = dict.fromkeys(config.peers, 0)
        self._ended = False

    @property
    def sockets(self) -> SocketSpec:
        """The sockets to open: a unicast socket for replies and a group socket for requests."""
        config = self._config
        return SocketSpec(
            version=config.own.version,
            local=config.own,
            port=config.port,
            group=config.group,
            group_port=config.port,
            hops=config.hops,
            by_route=config.by_route,
        )

    def start(self, now: float, port: int) -> Iterable[Effect]:
        """Join the group and send the first request."""
        del port
        self._start_s = now
        return [JoinRequest(group=self._config.group), *self.tick(now)]

    def receive(self, datagram: IncomingDatagram, now: float) -> Iterable[Effect]:
        """Reply to a peer's discovery request, or count a reply to one of this node's requests."""
        del now
        peer = datagram.sender.address
        if self._ended or peer not in self._answers:
            return []
        try:
            message = parse(datagram.payload)
        except Malformed:
            return []
        cast = AnswerCast.UNICAST if message.is_answer else AnswerCast.MULTICAST
        answered = AnswerReceived(peer=peer, cast=cast, sequence=message.number, size=len(datagram.payload))
        if message.is_answer:
            self._answers[peer] += 1
            return [answered]
        answer = pack(DiscoveryMessage(is_answer=True, number=message.number), self._config.size)
        return [answered, Transmit(payload=answer, to=datagram.sender)]

    def tick(self, now: float) -> Iterable[Effect]:
        """Send the next request if it is due."""
        due_s = self.next_deadline()
        if due_s is None or now < due_s:
            return []
        number = self._config.first + self._requests_sent
        self._requests_sent += 1
        question = pack(DiscoveryMessage(is_answer=False, number=number), self._config.size)
        return [
            Transmit(payload=question, to=self._group),
            RequestSentToAll(peers=self._config.peers, sequence=number),
        ]

    def next_deadline(self) -> float | None:
        """Return the time at which the next discovery request is due, or None if all requests
        have been sent.
        """
        if self._ended or self._requests_sent == self._config.count:
            return None
        return self._start_s + self._requests_sent * self._config.period_s

    def refused(self, error: int, now: float) -> Iterable[Effect]:
        """Ignore a send error. The datagram is treated as lost."""
        del error, now
        return []

    def report(self, now: float) -> Iterable[Effect]:
        """Report the number of requests that each peer answered."""
        del now
        return [
            PeerStatistics(peer=peer, cast=AnswerCast.UNICAST, sent=self._requests_sent, received=answers)
            for peer, answers in self._answers.items()
        ]

    def interrupt(self, now: float) -> Iterable[Effect]:
        """Report the statistics and exit."""
        if self._ended:
            return []
        self._ended = True
        return [*self.report(now), ProbeExited(status=0)]
