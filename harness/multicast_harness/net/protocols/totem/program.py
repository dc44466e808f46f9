"""A program that emulates a cluster node: a Totem state machine, its sockets and an application that sends
messages.

All nodes send at the same rate, so each node knows how many messages to expect from its peers. Datagrams from
hosts outside the cluster are ignored, as in corosync when each cluster has a separate key.

A real token makes a few thousand hops per second, which is impossible in a lab that runs faster than real
time. Each node therefore holds the token for ``hop_s``, and limits that are measured in token rotations are
scaled down to represent the same duration. The token is not delayed while a ring forms, because ring
formation takes only a few milliseconds in any cluster.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass, replace
from functools import lru_cache

from multicast_harness.net.protocols.probes.program import (
    AnswerReceived,
    Effect,
    Event,
    IncomingDatagram,
    PeerStatistics,
    ProgramExited,
    RequestSentToAll,
    SocketSpec,
)
from multicast_harness.net.protocols.totem import effects as ring
from multicast_harness.net.protocols.totem._transport import Transport, UdpTransport
from multicast_harness.net.protocols.totem.config import TotemConfig
from multicast_harness.net.protocols.totem.messages import MAX_LOG_LENGTH
from multicast_harness.net.protocols.totem.node import State, TotemNode
from multicast_harness.net.protocols.totem.packing import Assembler, fragment, payload_capacity
from multicast_harness.net.wire import totem
from multicast_harness.net.wire.malformed import Malformed
from multicast_harness.net.wire.membership import Address

REAL_HOP_S = 0.0006
"""The time, in seconds, that a real Totem token takes from one node to the next.

The value was measured with corosync 3.1.7 on a single machine under load.
"""
_LARGEST_WINDOW = MAX_LOG_LENGTH // 4
"""The upper limit for the Totem flow control window, in messages.

A ring stops sending when its messages could overflow a node's message log.
"""
_NUMBER_BYTES = 4


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterNodeConfig:
    """The configuration of one cluster node.

    ``nodes`` lists the addresses of all nodes, including the local node, and their order determines the node
    IDs. If ``group`` is None, messages are unicast to each node (udpu). The node's application sends a
    message of ``size`` bytes every ``period_s``.
    """

    own: Address
    nodes: tuple[Address, ...]
    group: Address | None
    port: int
    hops: int
    net_mtu: int
    period_s: float
    size: int
    hop_s: float
    ring: TotemConfig


@dataclass(frozen=True, slots=True, kw_only=True)
class RingFormed(Event):
    """An event for a node that has entered a new Totem ring, with the addresses of the ring's members."""

    ring: str
    members: tuple[Address, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class RingLost(Event):
    """An event for a node that has abandoned its Totem ring and is trying to form a new ring."""

    why: ring.GatherReason


def scale_for_hop_time(config: TotemConfig, hop_s: float) -> TotemConfig:
    """Adapt Totem settings to a token that takes ``hop_s`` seconds to pass from one node to the next.

    Limits that count token rotations are scaled to represent the same durations as in a real ring. The
    message limits are raised to match the throughput of a real ring. While a ring forms, one join message
    answers all join messages received within ``hop_s``.
    """
    factor = min(1.0, REAL_HOP_S / hop_s)

    def visits(count: int) -> int:
        return max(1, round(count * factor))

    return replace(
        config,
        window=min(round(config.window / factor), max(config.window, _LARGEST_WINDOW)),
        most_messages=round(config.most_messages / factor),
        join_pause_s=hop_s,
        most_visits_without_progress=visits(config.most_visits_without_progress),
        idle_visits=visits(config.idle_visits),
        misses=visits(config.misses),
    )


class _Packed(bytes):
    """A serialised message that also carries its parsed form, so in-process receivers can skip parsing."""

    meaning: tuple[totem.Message, int]
    """The parsed Totem message, which must not be modified, and the highest node ID that the message refers
    to.
    """


def _pack(message: totem.Message) -> _Packed:
    packed = _Packed(totem.pack(message))
    packed.meaning = message, totem.highest_node(message)
    return packed


@lru_cache(maxsize=512)
def _read(payload: bytes) -> tuple[totem.Message, int]:
    """Parse a Totem message, caching the result for all nodes in this process.

    Raises Malformed if the payload is not a valid message.
    """
    message = totem.parse(payload)
    return message, totem.highest_node(message)


class ClusterNode:
    """A cluster node that implements the probes' ``Program`` interface.

    Without a ``transport``, the node uses plain UDP with the group, port and hop limit in ``config``.
    """

    def __init__(self, config: ClusterNodeConfig, transport: Transport | None = None) -> None:
        self.transport: Transport = transport or UdpTransport(
            own=config.own, nodes=config.nodes, group=config.group, port=config.port, hops=config.hops
        )
        self._config = config
        self._own = config.nodes.index(config.own) + 1
        self._peers = tuple(address for address in config.nodes if address != config.own)
        self._node = TotemNode(self._own, scale_for_hop_time(config.ring, config.hop_s))
        self._assembler = Assembler()
        self._room = payload_capacity(config.net_mtu, config.own.version)
        self._tokens: list[tuple[float, totem.Message]] = []
        self._cast = self.transport.cast
        self._sends_at_s = math.inf
        self._sent = 0
        self._is_in_ring = False
        self._received = [0] * (len(config.nodes) + 1)
        """The number of messages received from each node, indexed by node ID."""
        self._ended = False

    @property
    def sockets(self) -> SocketSpec:
        """The sockets that the transport needs."""
        return self.transport.sockets

    # --- driver interface -----------------------------------------------------------------------------------

    def start(self, now: float, port: int) -> Iterable[Effect]:
        """Start the transport and start looking for the other nodes."""
        del port
        self._sends_at_s = now + self._config.period_s
        effects: list[Effect] = []
        self.transport.start(now, effects)
        return effects + self._apply_effects(self._node.start(now))

    def receive(self, datagram: IncomingDatagram, now: float) -> Iterable[Effect]:
        """Process a datagram from another node. Tokens are queued for ``hop_s`` before being processed."""
        if self._ended:
            return ()
        effects: list[Effect] = []
        payload = self.transport.receive(datagram, now, effects)
        if payload is None:
            return effects
        try:
            message, highest = payload.meaning if isinstance(payload, _Packed) else _read(payload)
        except Malformed:
            return effects
        if highest > len(self._config.nodes):
            return effects
        if isinstance(message, totem.Token) and self._node.state is State.OPERATIONAL:
            self._tokens.append((now + self._config.hop_s, message))
            return effects
        return effects + self._apply_effects(self._node.receive(message, now))

    def tick(self, now: float) -> Iterable[Effect]:
        """Process queued tokens and expired timers, and send the next application message if it is due."""
        effects: list[Effect] = []
        if self.transport.due_s <= now:
            self.transport.tick(now, effects)
        while self._tokens and self._tokens[0][0] <= now:
            effects += self._apply_effects(self._node.receive(self._tokens.pop(0)[1], now))
        due_s = self._node.next_deadline()
        if due_s is not None and due_s <= now:
            effects += self._apply_effects(self._node.tick(now))
        if self._sends_at_s <= now:
            self._sends_at_s += self._config.period_s
            effects += self._send(now)
        return effects

    def next_deadline(self) -> float | None:
        """Return the earliest time at which a queued token, a timer or an application message is due."""
        if self._ended:
            return None
        due_s = self._node.next_deadline()
        if due_s is None or due_s > self._sends_at_s:
            due_s = self._sends_at_s
        due_s = min(due_s, self.transport.due_s)
        return min(due_s, self._tokens[0][0]) if self._tokens else due_s

    def refused(self, error: int, now: float) -> Iterable[Effect]:
        """Ignore a send error. The datagram is treated as lost."""
        del error, now
        return []

    def report(self, now: float) -> Iterable[Effect]:
        """Report the number of messages received from each node."""
        del now
        return [
            PeerStatistics(peer=peer, cast=self._cast, sent=self._sent, received=self._received[number])
            for number, peer in enumerate(self._config.nodes, 1)
            if number != self._own
        ]

    def interrupt(self, now: float) -> Iterable[Effect]:
        """Leave the ring."""
        if self._ended:
            return []
        goodbye = self._apply_effects(self._node.leave(now))
        self._ended = True
        return [*goodbye, *self.report(now), ProgramExited(status=0)]

    # --- helpers --------------------------------------------------------------------------------------------

    def _send(self, now: float) -> list[Effect]:
        self._sent += 1
        effects: list[Effect] = [RequestSentToAll(peers=self._peers, sequence=self._sent)]
        data = self._sent.to_bytes(_NUMBER_BYTES, "little").ljust(self._config.size, b"\0")
        for part in fragment(data, self._room):
            effects += self._apply_effects(self._node.send(part, now))
        return effects

    def _apply_effects(self, effects: Iterable[ring.Effect]) -> list[Effect]:
        done: list[Effect] = []
        nodes = self._config.nodes
        for effect in effects:
            match effect:
                case ring.Delivered():
                    if effect.sender != self._own:
                        self._deliver(effect, done)
                case ring.SendToAll():
                    self.transport.send_to_all(_pack(effect.message), done)
                case ring.SendToNode():
                    self.transport.send_to_node(effect.node, _pack(effect.message), done)
                case ring.RingInstalled():
                    self._is_in_ring = True
                    members = tuple(nodes[number - 1] for number in effect.members)
                    done.append(RingFormed(ring=str(effect.ring), members=members))
                case ring.Gathering() if self._is_in_ring:
                    self._is_in_ring = False
                    done.append(RingLost(why=effect.why))
                case ring.Gathering() | ring.RetransmitRequested() | ring.Reopen():
                    pass
        return done

    def _deliver(self, effect: ring.Delivered, done: list[Effect]) -> None:
        """Process a message fragment that Totem delivered from another node.

        The application message is counted once all of its fragments have arrived.
        """
        data = self._assembler.add(effect.sender, effect.data)
        if data is None:
            return
        self._received[effect.sender] += 1
        number = int.from_bytes(data[:_NUMBER_BYTES], "little")
        peer = self._config.nodes[effect.sender - 1]
        done.append(AnswerReceived(peer=peer, cast=self._cast, sequence=number, size=len(data)))
