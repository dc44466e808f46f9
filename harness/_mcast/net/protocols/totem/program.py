"""A program that emulates a cluster node: a Totem state machine, its sockets and an application that sends
messages.

All nodes send at the same rate, so each node knows how many messages to expect from its peers. Datagrams from
hosts outside the cluster are ignored, as in corosync when each cluster has a separate key.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from functools import lru_cache

from _mcast.net.wire import totem
from _mcast.net.wire.malformed import Malformed
from _mcast.net.wire.membership import Address
from _mcast.net.wire.quorum import NODE_INFO_PREFIX
from ..probes.program import Effect, Event, IncomingDatagram, JoinRequest, LeaveRequest, ProbeExited
from ..quorum.layer import QuorumLayer
from . import effects as ring
from .application import Application
from .config import TotemConfig
from .node import TotemNode
from .packing import DOWNLIST_BYTES, Packer, fragment, payload_capacity
from .transport import Transport, UdpTransport

REAL_HOP_S = 0.0006
"""The time, in seconds, that a real Totem token takes from one node to the next.

The value was measured with corosync 3.1.7 on a single machine under load.
"""
MAX_LATENESS_S = 0.004
"""The time by which a timer of corosync can expire late, which is one tick of a kernel with 250 Hz."""
DOWNCHECK_S = 1.0
"""The interval at which corosync checks its interface (``downcheck`` in corosync.conf(5))."""
FATAL_ERROR = 15
"""The exit status of corosync if udpu starts without its address."""
_DOWNLIST_PREFIX = b"downlist"
_LEAVE_S = 0.4
"""The longest time for which a stopping node waits for the ring to deliver its last message."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterNodeConfig:
    """The configuration of one cluster node.

    ``nodes`` lists the addresses of all nodes, including the local node, and their order determines the node
    numbers. If ``group`` is None, messages are unicast to each node (udpu). The node's application sends a
    message of ``size`` bytes every ``period_s``. ``hop_s`` is the time that the token takes per node.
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
    start_s: float | None = None
    """The scheduled time of the node's first start, from which the periods of its messages are counted."""
    stop_s: float = math.inf
    """The scheduled time at which all nodes stop."""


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

    While a ring forms, one join message answers all join messages received within ``hop_s``.
    """
    return replace(config, hop_s=hop_s, join_pause_s=hop_s)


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


class ClusterProgram:
    """A cluster node that implements the probes' ``ProbeProgram`` interface.

    Without a ``transport``, the node uses plain UDP with the group, port and hop limit in ``config``.
    Without ``quorum``, it runs no quorum service.
    """

    def __init__(
        self, config: ClusterNodeConfig, transport: Transport | None = None, quorum: QuorumLayer | None = None
    ) -> None:
        self.transport: Transport = transport or UdpTransport(
            own=config.own, nodes=config.nodes, group=config.group, port=config.port, hops=config.hops
        )
        self.config = config
        own = config.nodes.index(config.own) + 1
        capacity = payload_capacity(config.net_mtu)
        first_packet = next(fragment(bytes(DOWNLIST_BYTES), capacity))
        self._downlist = _DOWNLIST_PREFIX.ljust(len(first_packet), b"\0")
        """A stand-in for the largest packet of the list of departed nodes."""
        self.totem = TotemNode(
            own,
            scale_for_hop_time(config.ring, config.hop_s),
            synchronises=quorum is not None,
            packer=Packer(capacity),
        )
        self._quorum = quorum
        self._quorum_due_s = self._leaves_s = math.inf
        self._has_quorum_input = False
        sockets = self.transport.sockets
        self.sockets = sockets if quorum is None else quorum.with_socket(sockets)
        """The sockets that the transport and the quorum device need."""
        self.application = Application(
            config.nodes,
            own,
            cast=self.transport.cast,
            period_s=config.period_s,
            size=config.size,
        )
        self.is_suspended = False
        """Whether a simulation is skipping the node's ring, so that Totem's timers are not running."""
        self.on_change: Callable[[], None] = _ignore
        """A callback that is invoked whenever the node deviates from a steady state.

        A simulation that has suspended nodes must resume them in this callback.
        """
        self.is_interface_up: Callable[[], bool] | None = None
        """For udp and udpu, a callback that returns whether the interface is up and has its address."""
        self._is_isolated = False
        """Whether the node has closed its sockets, because it has found its interface down."""
        self._downcheck_s = math.inf
        self._woke_s = -math.inf
        """The time at which the node last noticed that it had not run for a long time."""
        self._transport_changes = 0
        self._is_in_ring = False
        self._ended = False

    # --- driver interface -----------------------------------------------------------------------------------

    def start(self, now: float, port: int) -> Iterable[Effect]:
        """Start the transport and start looking for the other nodes."""
        del port
        self.application.start(now, now if self.config.start_s is None else self.config.start_s)
        effects: list[Effect] = []
        self.transport.start(now, effects)
        self._serve_quorum(now, effects)
        self._apply_effects(self.totem.start(now), now, effects)
        return effects

    def receive(self, datagram: IncomingDatagram, now: float) -> Iterable[Effect]:
        """Process a datagram from another node."""
        if self._ended:
            return ()
        effects: list[Effect] = []
        if self.is_interface_up is not None and not self.is_suspended and self.ring_deadline() <= now:
            # A token timeout checks the interface, unless the join of a peer cancels it. The node that
            # misses the token times out first, so a simultaneous join must not overtake its timer.
            effects += self.tick(now)
        if self._quorum is not None and self._quorum.socket and self._quorum.receive(datagram, now):
            self._serve_quorum(now, effects)
            if datagram.socket or not self.transport.sockets.watches_network:
                return effects
        payload = self.transport.receive(datagram, now, effects)
        if self.transport.changes != self._transport_changes:
            self._transport_changed()
        if payload is None or self._is_isolated:
            return effects
        try:
            message, highest = payload.meaning if isinstance(payload, _Packed) else _read(payload)
        except Malformed:
            return effects
        # Like corosync, discard the join messages that have been queued during a pause of the process.
        if highest > len(self.config.nodes) or (now == self._woke_s and isinstance(message, totem.Join)):
            return effects
        if self.is_suspended:
            self.on_change()
        state = self.totem.state
        results = self.totem.receive(message, now)
        if self.totem.state is not state:
            self.on_change()
        if results:
            self._apply_effects(results, now, effects)
        return effects

    def tick(self, now: float) -> Iterable[Effect]:
        """Process expired timers, and send the next application message if it is due."""
        effects: list[Effect] = []
        if self.transport.due_s <= now:
            self.transport.tick(now, effects)
            if self.transport.changes != self._transport_changes:
                self._transport_changed()
        if self._quorum is not None and self._quorum_due_s <= now:
            self._quorum.service.tick(now)
            self._serve_quorum(now, effects)
        if self._downcheck_s <= now and not self._ended and self._check_interface(now, effects):
            self._apply_effects(self.totem.interface_changed(now), now, effects)
        if self.is_suspended or self._ended:
            return effects
        if now - self.ring_deadline() > self.config.ring.token_s / 2:
            self._woke_s = now
        due_s = self.totem.next_deadline()
        if due_s is not None and due_s <= now:
            self._apply_effects(self.totem.tick(now), now, effects)
        self.application.omit_message_at(self.config.stop_s, now)
        if self.application.due_s <= now and not self._ended:
            sent, results = self.application.send(self.totem, now)
            effects.append(sent)
            self._apply_effects(results, now, effects)
        return effects

    def next_deadline(self) -> float | None:
        """Return the earliest time at which a timer or an application message is due."""
        if self._ended:
            return None
        ring_s = math.inf if self.is_suspended else self.ring_deadline()
        due_s = min(self.transport.due_s, self._quorum_due_s, self._downcheck_s, ring_s)
        return None if due_s == math.inf else due_s

    def ring_deadline(self) -> float:
        """Return the earliest time at which a Totem timer or an application message is due."""
        due_s, sends_s = self.totem.next_deadline(), self.application.due_s
        return sends_s if due_s is None or sends_s < due_s else due_s

    def refused(self, error: int, now: float) -> Iterable[Effect]:
        """Ignore a send error. The datagram is treated as lost."""
        del error, now
        return []

    def report(self, now: float) -> Iterable[Effect]:
        """Report the number of messages received from each node."""
        del now
        return list(self.application.statistics())

    def interrupt(self, now: float) -> Iterable[Effect]:
        """Leave the ring."""
        if self._ended:
            return []
        self.on_change()
        effects: list[Effect] = []
        if self._quorum is None:
            self._exit(now, effects)
        else:
            waits = self._leaves_s == math.inf and self._quorum.service.leave()
            self._leaves_s = now + _LEAVE_S if waits else now
            self._serve_quorum(now, effects)
        return effects

    # --- helpers --------------------------------------------------------------------------------------------

    def _exit(self, now: float, done: list[Effect], status: int = 0) -> None:
        self.on_change()
        self._ended = True
        self._apply_effects(self.totem.leave(now), now, done)
        done += (*self.report(now), ProbeExited(status=status))

    def _serve_quorum(self, now: float, done: list[Effect]) -> None:
        """Carry out the requests of the quorum service."""
        quorum, self._has_quorum_input = self._quorum, False
        if quorum is None or self._ended:
            return
        results: list[ring.Effect] = []
        if quorum.must_send_downlist:
            quorum.must_send_downlist = False
            results += self.totem.send_urgent(self._downlist, now)
        for message in quorum.flush(now, done):
            self.on_change()
            results += self.totem.send_urgent(message, now)
        if self.totem.is_paused and self._is_in_ring and not quorum.service.is_synchronising:
            self.on_change()
            results += self.totem.resume(now)
        self._quorum_due_s = min(quorum.service.due_s, self._leaves_s)
        self._apply_effects(results, now, done)
        is_outdated = quorum.service.is_outdated
        if (is_outdated or quorum.has_left or self._leaves_s <= now) and not self._ended:
            self._exit(now, done, status=1 if is_outdated else 0)

    def _check_interface(self, now: float, done: list[Effect]) -> bool:
        """Close or reopen the sockets if the interface has changed its state. Return whether it has.

        This follows ``timer_function_netif_check_timeout`` in exec/totemudp.c and exec/totemudpu.c. Without
        its sockets, udpu forms a ring of one through a local loop, whereas udp cannot form any ring.
        """
        if self.is_interface_up is None:
            return False
        is_down = not self.is_interface_up()
        self._downcheck_s = now + DOWNCHECK_S if is_down or len(self.totem.members) == 1 else math.inf
        if is_down is self._is_isolated:
            return False
        self.on_change()
        self._is_isolated = is_down
        if (group := self.config.group) is None:
            self.totem.use_local_loop(is_used=is_down)
        elif group.is_multicast:
            done.append(LeaveRequest(group=group) if is_down else JoinRequest(group=group))
        return True

    def _transport_changed(self) -> None:
        self._transport_changes = self.transport.changes
        self.on_change()

    def _apply_effects(self, effects: Iterable[ring.Effect], now: float, done: list[Effect]) -> None:
        """Convert the effects of the Totem node to the effects of a program, and append them to ``done``."""
        for effect in effects:
            match effect:
                case ring.Delivered() if self._quorum is not None and effect.data.startswith(
                    NODE_INFO_PREFIX
                ):
                    self.on_change()
                    self._quorum.deliver(effect.sender, effect.data, now)
                    self._has_quorum_input = True
                case ring.Delivered() if effect.data.startswith(_DOWNLIST_PREFIX):
                    if self._quorum is not None:
                        self._quorum.deliver_downlist(effect.sender)
                        self._has_quorum_input = True
                case ring.Delivered():
                    done += self.application.receive(effect)
                case ring.SendToAll() | ring.SendToNode() if self._is_isolated:
                    pass
                case ring.SendToAll():
                    self.transport.send_to_all(_pack(effect.message), done)
                case ring.SendToNode(message=totem.Join()):
                    assert isinstance(self.transport, UdpTransport)
                    self.transport.send_copy(effect.node, _pack(effect.message), done)
                case ring.SendToNode():
                    self.transport.send_to_node(effect.node, _pack(effect.message), done)
                case _:
                    self.on_change()
                    self._apply_change(effect, now, done)
        if self._has_quorum_input:
            self._serve_quorum(now, done)

    def _apply_change(self, effect: ring.Effect, now: float, done: list[Effect]) -> None:
        match effect:
            case ring.RingInstalled():
                self._is_in_ring = True
                if self.is_interface_up is not None:
                    self._downcheck_s = now + DOWNCHECK_S if len(effect.members) == 1 else math.inf
                members = tuple(self.config.nodes[number - 1] for number in sorted(effect.members))
                name = totem.RingId(self.config.ring.id_of(effect.ring.representative), effect.ring.sequence)
                done.append(RingFormed(ring=str(name), members=members))
                if self._quorum is not None:
                    self._quorum.ring_formed(
                        effect.ring.representative, effect.ring.sequence, effect.members, now
                    )
                    self._has_quorum_input = True
            case ring.Gathering() if self._is_in_ring:
                self._is_in_ring = False
                done.append(RingLost(why=effect.why))
            case ring.Reopen() if not self._check_interface(now, done) and not self._is_isolated:
                if (group := self.config.group) is not None and group.is_multicast:
                    done += (LeaveRequest(group=group), JoinRequest(group=group))
            case _:
                pass


def _ignore() -> None:
    """Do nothing."""
