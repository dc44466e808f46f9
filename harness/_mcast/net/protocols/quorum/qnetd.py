"""The qnetd server of one cluster, as a program for labs and the model."""

from __future__ import annotations

import math
from collections.abc import Iterable

from _mcast.net.wire.malformed import Malformed
from _mcast.net.wire.quorum import DeviceMessage, QuorumMessageType, parse_segment
from ..probes.program import (
    Effect,
    Endpoint,
    IncomingDatagram,
    NetworkChanged,
    ProbeExited,
    SocketSpec,
    Transmit,
)
from .algorithms import Client, FiftyFiftySplit, LastManStanding
from .config import DeviceConfig
from .connection import Connection

_DEAD_PEER_HEARTBEATS = 1.5
"""The number of heartbeat intervals without a message after which qnetd drops a client."""


class QNetd:
    """A qnetd server that implements the probes' ``ProbeProgram`` interface."""

    def __init__(self, own: Endpoint, config: DeviceConfig, node_ids: tuple[int, ...]) -> None:
        self._own = own
        self._heartbeat_s = config.heartbeat_s
        self._clients: dict[int, Client] = {}
        self._algorithm = (
            LastManStanding(config, self._clients)
            if config.algorithm == "lms"
            else FiftyFiftySplit(config, node_ids, self._clients)
        )
        self._ended = False

    @property
    def sockets(self) -> SocketSpec:
        """The socket on which the server listens."""
        own = self._own
        return SocketSpec(
            version=own.address.version,
            local=own.address,
            port=own.port,
            replaces_tcp=True,
            is_optional=True,
            watches_network=True,
        )

    def start(self, now: float, port: int) -> Iterable[Effect]:
        """Wait for clients."""
        del now, port
        return ()

    def receive(self, datagram: IncomingDatagram, now: float) -> Iterable[Effect]:
        """Process a datagram from a client."""
        if self._ended or isinstance(datagram, NetworkChanged):
            self._resume(now)
            return ()
        try:
            segment = parse_segment(datagram.payload)
        except Malformed:
            return ()
        kind, client = segment.message.kind, self._clients.get(segment.node)
        if client is None or client.connection.number != segment.connection:
            connection = Connection(segment.node, segment.connection)
            # A node can have only one connection.
            if client is not None or kind is not QuorumMessageType.HELLO:
                if kind is QuorumMessageType.CLOSE:
                    return ()
                return [Transmit(payload=connection.close(), to=datagram.sender)]
            client = Client(node=segment.node, endpoint=datagram.sender, connection=connection, heard_s=now)
            self._clients[segment.node] = client
        if kind is QuorumMessageType.CLOSE:
            self._drop(client)
        elif (message := client.connection.receive(segment)) is not None:
            self._handle(client, message, now)
        return self._flush(now)

    def tick(self, now: float) -> Iterable[Effect]:
        """Drop timed-out clients, recalculate the votes of waiting clients, and send retransmissions."""
        effects: list[Effect] = []
        for client in tuple(self._clients.values()):
            if self._expiry_s(client) <= now:
                effects.append(Transmit(payload=client.connection.close(), to=client.endpoint))
                self._drop(client)
        for client in self._clients.values():
            if client.retry_s <= now:
                self._algorithm.review(client, now)
        return effects + self._flush(now)

    def next_deadline(self) -> float | None:
        """Return the time of the next timer, or None if no timer is running."""
        clients = self._clients.values()
        times_s = (min(self._expiry_s(client), client.retry_s, client.connection.due_s) for client in clients)
        due_s = min(times_s, default=math.inf)
        return None if due_s == math.inf else due_s

    def refused(self, error: int, now: float) -> Iterable[Effect]:
        """Ignore a send error. The datagram is treated as lost."""
        del error, now
        return ()

    def report(self, now: float) -> Iterable[Effect]:
        """Report nothing."""
        del now
        return ()

    def interrupt(self, now: float) -> Iterable[Effect]:
        """Close all connections and exit."""
        del now
        if self._ended:
            return ()
        self._ended = True
        closing = [
            Transmit(payload=one.connection.close(), to=one.endpoint) for one in self._clients.values()
        ]
        self._clients.clear()
        return [*closing, ProbeExited(status=0)]

    def _handle(self, client: Client, message: DeviceMessage, now: float) -> None:
        client.heard_s = now
        match message.kind:
            case QuorumMessageType.HELLO:
                client.connection.send(DeviceMessage(QuorumMessageType.WELCOME))
            case QuorumMessageType.ECHO:
                client.connection.send(DeviceMessage(QuorumMessageType.ECHO_REPLY))
            case QuorumMessageType.IDLE:
                client.idle_since_s = now
            case QuorumMessageType.MEMBERSHIP:
                self._algorithm.membership(client, message.ring, message.members, now)
            case QuorumMessageType.QUORUM:
                self._algorithm.review(client, now)
            case QuorumMessageType.VOTE_REPLY:
                client.unconfirmed_votes -= 1
                self._algorithm.confirmed()

    def _resume(self, now: float) -> None:
        """Update each idle client's last receive time as if its omitted heartbeats had arrived."""
        for client in self._clients.values():
            if client.idle_since_s is not None:
                client.heard_s = max(client.heard_s, now - (now - client.idle_since_s) % self._heartbeat_s)
                client.idle_since_s = None

    def _expiry_s(self, client: Client) -> float:
        if client.idle_since_s is not None:
            return math.inf
        return client.heard_s + _DEAD_PEER_HEARTBEATS * self._heartbeat_s

    def _drop(self, client: Client) -> None:
        del self._clients[client.node]
        self._algorithm.disconnected()

    def _flush(self, now: float) -> list[Effect]:
        return [
            Transmit(payload=payload, to=client.endpoint)
            for client in self._clients.values()
            for payload in client.connection.flush(now)
        ]
