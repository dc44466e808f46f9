"""Skip the periods in which a cluster is in a steady state.

Two kinds of traffic repeat: the messages and the token of a healthy ring, and the join messages of nodes that
wait for the consensus timeout. Once a complete repetition has had no effect, further repetitions have no
effect either, as long as the network treats every datagram in the same way. The caller is responsible for
that condition, and must resume the nodes as soon as anything changes.

The nodes can be resumed at any time. Whole message periods are added to the counters and timers, and the
remaining time is simulated by passing messages directly between the members of the ring.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Sequence

from ..probes.program import Event
from .effects import Delivered, Effect, SendToAll, SendToNode
from .node import State
from .program import ClusterProgram

_JOIN_ROUNDS = 2.5
"""The number of join intervals without a state change after which join messages are suspended."""
_ROUNDING_S = 1e-7

Happening = tuple[ClusterProgram, Event, float]
"""An event, with the node on which it occurred and its time."""


class SteadyCluster:
    """Suspends and resumes the running nodes of one cluster.

    ``quiet_since_s`` is the time of the latest change in the network or in any node's membership state.
    """

    def __init__(self) -> None:
        self.quiet_since_s = 0.0
        self._rings: list[tuple[float, list[ClusterProgram]]] = []
        self._gathering: list[ClusterProgram] = []

    def suspend(self, nodes: Sequence[ClusterProgram], now: float) -> float:
        """Suspend the nodes that are in a steady state.

        Return the time at which to try again, or infinity if all nodes are suspended.
        """
        again_s = math.inf
        rings: dict[object, list[ClusterProgram]] = {}
        for node in nodes:
            if node.is_suspended or node in self._gathering:
                continue
            due_s = self.quiet_since_s + _JOIN_ROUNDS * node.config.ring.join_s
            if node.totem.state is not State.GATHER:
                rings.setdefault(node.totem.ring, []).append(node)
            elif now + _ROUNDING_S < due_s:
                again_s = min(again_s, due_s)
            else:
                node.totem.suspend_joins()
                self._gathering.append(node)
        for members in rings.values():
            again_s = min(again_s, self._suspend_ring(members, now, is_alone=len(members) == len(nodes)))
        return again_s

    def _suspend_ring(self, members: list[ClusterProgram], now: float, *, is_alone: bool) -> float:
        first = min(members, key=lambda node: node.config.ring.id_of(node.totem.node))
        config = first.config
        due_s = self.quiet_since_s + config.period_s
        if not is_alone:  # other nodes may yet react to the ring's announcements
            due_s += config.period_s + config.ring.hold_s + config.ring.merge_s
        if now + _ROUNDING_S < due_s:
            return due_s
        if len(members) != len(first.totem.members) or not first.totem.keeps_token:
            return now + config.period_s
        if not all(self._has_repeated(node, first) for node in members):
            return (first.totem.next_deadline() or now) + _ROUNDING_S  # just after the next rotation
        for node in members:
            node.is_suspended = True
        self._rings.append((now, members))
        return math.inf

    def _has_repeated(self, node: ClusterProgram, representative: ClusterProgram) -> bool:
        """Return whether a node has sent a message since the last change and has delivered all messages."""
        return (
            node.application.sent_s > self.quiet_since_s
            and node.totem.is_up_to_date
            and node.totem.delivered_up_to == representative.totem.delivered_up_to
        )

    def resume(self, now: float) -> Iterator[Happening]:
        """Advance all suspended nodes to just before ``now``, and yield the events of the skipped time."""
        self.quiet_since_s = now
        rings, self._rings = self._rings, []
        gathering, self._gathering = self._gathering, []
        for node in gathering:
            node.totem.resume_joins(now)
        for since_s, members in rings:
            period_s = members[0].config.period_s
            periods = max(0, int((now - since_s - _ROUNDING_S) / period_s))
            for node in members:
                node.is_suspended = False
                if periods:
                    node.totem.shift(periods * period_s)
                    yield node, node.application.skip(periods, node.totem.members), now
            yield from _run_directly({node.totem.node: node for node in members}, now - _ROUNDING_S)


def _run_directly(ring: dict[int, ClusterProgram], until_s: float) -> Iterator[Happening]:
    """Run the members of a ring until the given time, on a network that delivers every message at once."""
    while True:
        now, number = min((node.ring_deadline(), number) for number, node in ring.items())
        if now >= until_s:
            return
        node = ring[number]
        effects = node.totem.tick(now)
        if node.application.due_s <= now:
            sent, more = node.application.send(node.totem, now)
            effects += more
            yield node, sent, now
        yield from _deliver(ring, [(node, effect) for effect in effects], now)


def _deliver(
    ring: dict[int, ClusterProgram], pending: list[tuple[ClusterProgram, Effect]], now: float
) -> Iterator[Happening]:
    for node, effect in pending:
        receivers: Iterable[ClusterProgram]
        match effect:
            case Delivered():
                for received in node.application.receive(effect):
                    yield node, received, now
                continue
            case SendToAll():
                receivers = (other for other in ring.values() if other is not node)
            case SendToNode():
                receivers = (ring[effect.node],)
            case _:
                raise AssertionError(f"a steady ring cannot produce {effect}")
        for other in receivers:
            pending += [(other, result) for result in other.totem.receive(effect.message, now)]
