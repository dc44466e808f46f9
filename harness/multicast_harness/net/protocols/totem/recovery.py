"""Totem recovery, in which nodes from the same old ring exchange the messages that some of them missed."""

from __future__ import annotations

from collections import deque

from multicast_harness.net.protocols.totem.messages import MessageLog
from multicast_harness.net.wire import totem
from multicast_harness.net.wire.malformed import Malformed
from multicast_harness.net.wire.totem import CommitToken, Multicast, RingId, Token

_INSTALLED, _SETTLED, _ROTATIONS = 2, 3, 2
"""Counts of quiet token visits: the visit that fixes the final sequence number, the first visit on which
recovery can settle, and the number of settled visits needed to finish.
"""


class Recovery:
    """One node's recovery state.

    ``log`` holds the new ring's messages, each wrapping an old ring's message.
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
        """Start recovery, and return whether the first token should indicate messages to recover."""
        self.has_begun = True
        self._set_recovering = bool(self.waiting)
        return self._set_recovering

    def is_over(self, token: Token) -> bool:
        """Record this node's state in the token, and return whether all nodes have all messages."""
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
