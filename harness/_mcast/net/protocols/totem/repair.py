"""Retransmission in a Totem ring, and the detection of a node that fails to receive."""

from __future__ import annotations

from itertools import islice

from _mcast.net.wire.totem import MAX_RETRANSMITS, NO_NODE, Multicast, Token
from .config import TotemConfig
from .messages import MessageLog


class Repair:
    """The retransmission state of one node in one ring.

    Each ``visits`` argument is the number of token visits, including skipped rotations, that the current
    visit represents.
    """

    def __init__(self, node: int, config: TotemConfig) -> None:
        self.last_received = 0
        """The token's "all received up to" value on its latest visit."""
        self._node = node
        self._config = config
        self._stuck_visits = 0

    @property
    def is_stalled(self) -> bool:
        """Whether retransmissions have failed to repair the oldest missing message for many rotations."""
        return self._stuck_visits > self._config.idle_visits + self._config.misses

    def retransmit(self, token: Token, log: MessageLog, allowed: int, visits: int) -> list[Multicast]:
        """Return the requested messages that this node has, and add its own requests to the token.

        In a stalled ring, the node requests only its oldest missing message, which is enough to notice that
        the network has been repaired.
        """
        found: list[Multicast] = []
        for request in tuple(token.retransmit):
            message = log.get(request[1]) if request[0] == token.ring else None
            if message is not None and len(found) < allowed:
                found.append(message)
                token.retransmit.remove(request)
        if log.complete_up_to >= token.sequence:
            return found
        missing = log.missing(token.sequence, self._config.misses, visits)
        if self.is_stalled and not self._config.every_rotation:
            missing = islice(missing, 1)
        while len(token.retransmit) < MAX_RETRANSMITS and (sequence := next(missing, None)) is not None:
            request = (token.ring, sequence)
            if request not in token.retransmit:
                token.retransmit.append(request)
        return found

    def has_failed(self, token: Token, log: MessageLog, visits: int) -> bool:
        """Update the token's "all received up to" value, and return whether this node fails to receive.

        That is the case if the node has been missing the same message for too many rotations.
        """
        before, self.last_received = self.last_received, token.all_received_up_to
        behind = log.complete_up_to < token.all_received_up_to
        if behind or token.held_back_by in (self._node, NO_NODE):
            token.all_received_up_to = log.complete_up_to
            token.held_back_by = NO_NODE if log.complete_up_to == token.sequence else self._node
        is_stuck = token.all_received_up_to == before and token.held_back_by != NO_NODE
        self._stuck_visits = self._stuck_visits + visits if is_stuck else 0
        limit = self._config.most_visits_without_progress
        return self._stuck_visits > limit and token.held_back_by == self._node
