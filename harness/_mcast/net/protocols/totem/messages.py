"""A Totem node's ordered log of the messages in one ring, which also tracks missing messages."""

from __future__ import annotations

from collections.abc import Iterator

from _mcast.net.wire.totem import Multicast

MAX_LOG_LENGTH = 16384
"""The maximum number of messages that a Totem node stores until all nodes have received them.

This is corosync's QUEUE_RTR_ITEMS_SIZE_MAX.
"""


class MessageLog:
    """Stores the messages received in a Totem ring, by sequence number, until all nodes have
    received them.
    """

    def __init__(self) -> None:
        self._messages: dict[int, Multicast] = {}
        self._misses: dict[int, int] = {}
        self.complete_up_to = 0
        """The sequence number up to which this node has received all messages.

        Totem calls this value "aru" (all received up to).
        """
        self.highest = 0
        self.released_up_to = 0
        """The sequence number up to which all nodes have received the messages.

        These messages are no longer stored.
        """

    @property
    def limit(self) -> int:
        """The highest sequence number that the message log currently accepts."""
        return self.released_up_to + MAX_LOG_LENGTH

    def get(self, sequence: int) -> Multicast | None:
        """Return a stored message, or None if it is missing or has been released."""
        return self._messages.get(sequence)

    def add(self, message: Multicast) -> None:
        """Store a Totem message, unless it is a duplicate or its sequence number exceeds ``limit``."""
        sequence = message.sequence
        if not self.released_up_to < sequence <= self.limit or sequence in self._messages:
            return
        self._messages[sequence] = message
        if self._misses:
            self._misses.pop(sequence, None)
        self.highest = max(self.highest, sequence)
        while self.complete_up_to + 1 in self._messages:
            self.complete_up_to += 1

    def missing(self, up_to: int, patience: int, visits: int = 1) -> Iterator[int]:
        """Yield the sequence numbers that are still missing after ``patience`` token rotations.

        ``visits`` is the number of rotations since the previous call. Miss counts are incremented lazily, so
        a caller whose retransmit list is full can stop iterating without counting the rest.
        """
        for sequence in range(self.complete_up_to + 1, up_to + 1):
            if sequence not in self._messages:
                self._misses[sequence] = misses = self._misses.get(sequence, 0) + visits
                if misses >= patience:
                    yield sequence

    def release(self, up_to: int) -> None:
        """Discard the messages with sequence numbers up to ``up_to``, which all nodes have received."""
        while self.released_up_to < up_to:
            self.released_up_to += 1
            self._messages.pop(self.released_up_to, None)
