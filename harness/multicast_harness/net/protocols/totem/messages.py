"""A node's ordered log of the messages of one ring, including the gaps in it."""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness.net.wire.totem import Multicast

MAX_LOG_LENGTH = 16384
"""The maximum number of messages beyond those that all nodes have received (QUEUE_RTR_ITEMS_SIZE_MAX)."""


class MessageLog:
    """The received messages of a ring by sequence number, stored until all nodes have them."""

    def __init__(self) -> None:
        self._messages: dict[int, Multicast] = {}
        self._misses: dict[int, int] = {}
        self.complete_up_to = 0
        """All messages up to this sequence number have been received. This is the node's "aru"."""
        self.highest = 0
        self.released_up_to = 0
        """All nodes have the messages up to this sequence number, so they are no longer stored."""

    @property
    def limit(self) -> int:
        """The highest sequence number that can currently be valid."""
        return self.released_up_to + MAX_LOG_LENGTH

    def get(self, sequence: int) -> Multicast | None:
        """Return a stored message, or None if it is missing or has been released."""
        return self._messages.get(sequence)

    def add(self, message: Multicast) -> None:
        """Store a message, unless it is a duplicate or beyond ``limit``."""
        sequence = message.sequence
        if not self.released_up_to < sequence <= self.limit or sequence in self._messages:
            return
        self._messages[sequence] = message
        if self._misses:
            self._misses.pop(sequence, None)
        self.highest = max(self.highest, sequence)
        while self.complete_up_to + 1 in self._messages:
            self.complete_up_to += 1

    def missing(self, up_to: int, patience: int) -> Iterator[int]:
        """Yield the sequence numbers that are still missing after ``patience`` token rotations.

        Miss counts are incremented lazily, so a caller whose retransmit list is full can stop iterating
        without counting the rest.
        """
        for sequence in range(self.complete_up_to + 1, up_to + 1):
            if sequence not in self._messages:
                self._misses[sequence] = misses = self._misses.get(sequence, 0) + 1
                if misses >= patience:
                    yield sequence

    def release(self, up_to: int) -> None:
        """Discard the messages up to ``up_to``, which all nodes have received."""
        while self.released_up_to < up_to:
            self.released_up_to += 1
            self._messages.pop(self.released_up_to, None)
