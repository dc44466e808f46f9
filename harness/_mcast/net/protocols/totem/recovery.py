"""Totem recovery, in which nodes from the same previous ring exchange the messages that some nodes missed."""

from __future__ import annotations

from collections import deque
from dataclasses import replace

from _mcast.net.wire import totem
from _mcast.net.wire.malformed import Malformed
from _mcast.net.wire.totem import CommitToken, Multicast, OldState, RingId, Token
from .messages import MessageLog

_INSTALLED, _SETTLED, _ROTATIONS = 2, 3, 2
"""Thresholds for finishing Totem recovery, measured in consecutive visits of the token to a node.

Only visits on which no messages are left to retransmit are counted. On visit number ``_INSTALLED``, the node
records the final sequence number. From visit number ``_SETTLED``, the node checks whether all messages have
been received. Recovery finishes after this check has succeeded on ``_ROTATIONS`` consecutive visits.
"""


def add_old_state(token: CommitToken, ring: RingId, log: MessageLog, delivered_up_to: int) -> CommitToken:
    """Return a copy of the commit token that includes the next node's state in its old ring.

    Nodes from the same old ring that have received fewer messages than another node are marked as incomplete.
    """
    mine = OldState(
        ring=ring,
        all_received_up_to=log.complete_up_to,
        delivered_up_to=delivered_up_to,
        complete=log.complete_up_to == log.highest,
    )
    states = [*token.states[: token.visited], mine, *token.states[token.visited + 1 :]]
    most = max(state.all_received_up_to for state in states[: token.visited + 1] if state.ring == ring)
    marked = (
        replace(state, complete=False) if state.all_received_up_to < most and state.ring == ring else state
        for state in states
    )
    return replace(token, states=tuple(marked), visited=token.visited + 1)


class Recovery:
    """The state of one Totem node during recovery.

    ``log`` holds the messages of the new ring, each of which encapsulates a message from an old ring.
    """

    def __init__(self, token: CommitToken, old: RingId, members: tuple[int, ...], log: MessageLog) -> None:
        self.nodes = token.nodes
        self.log = MessageLog()
        self._old = old
        self.has_begun = self._set_recovering = False
        self._quiet = self._rotations = self._end = 0
        states = dict(zip(token.nodes, token.states, strict=True))
        together = {node: state for node, state in states.items() if state.ring == old and node in members}
        self.from_old_ring = frozenset(together)
        """The members of the new ring that were also in this node's old ring."""
        self.waiting: deque[bytes] = deque()
        if any(not state.complete for state in together.values()):
            lowest = min(state.all_received_up_to for state in together.values())
            found = (log.get(number) for number in range(lowest + 1, log.highest + 1))
            self.waiting.extend(totem.pack(message) for message in found if message is not None)

    def begin(self) -> bool:
        """Start Totem recovery, and return whether this node has messages from the old ring to retransmit.

        The result determines the recovery flag of the first token.
        """
        self.has_begun = True
        self._set_recovering = bool(self.waiting)
        return self._set_recovering

    def is_over(self, token: Token) -> bool:
        """Record this node's recovery progress in the token, and return whether recovery is complete.

        Recovery is complete when all nodes have received all messages.
        """
        if self.waiting:
            if not token.recovering:
                token.recovering = self._set_recovering = True
        elif token.recovering and self._set_recovering:
            token.recovering = self._set_recovering = False
        self._quiet = 0 if token.recovering else self._quiet + 1
        if self._quiet == _INSTALLED:
            self._end = token.sequence
        settled = self._quiet >= _SETTLED and self._end <= token.all_received_up_to
        self._rotations = self._rotations + 1 if settled else 0
        return self._rotations == _ROTATIONS

    def restore_messages(self, log: MessageLog) -> None:
        """Add the recovered messages to the old ring's log."""
        for sequence in range(1, self.log.complete_up_to + 1):
            wrapped = self.log.get(sequence)
            if wrapped is None:
                continue
            try:
                message = totem.parse(wrapped.data)
            except Malformed:
                continue
            if isinstance(message, Multicast) and message.ring == self._old:
                log.add(message)
