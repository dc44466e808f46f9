"""A reliable, ordered connection over datagrams, which stands in for the TCP connection to qnetd."""

from __future__ import annotations

import math

from _mcast.net.wire.quorum import DeviceMessage, QuorumMessageType, Segment, pack_segment

_RETRANSMIT_S = 0.2
"""Linux's minimum retransmission timeout, which applies on a local network."""
_CONNECT_RETRANSMIT_S = 1.0
_MAX_RETRANSMIT_S = 120.0


class Connection:
    """One end of a connection. Unacknowledged messages are retransmitted with exponential backoff.

    The owner calls ``flush`` after each input, and at ``due_s``.
    """

    def __init__(self, node: int, number: int) -> None:
        self.number = number
        self.due_s = math.inf
        self._node = node
        self._unconfirmed: list[DeviceMessage] = []
        self._confirmed = self._transmitted = self._received = 0
        self._owes_receipt = False
        self._timeout_s = _RETRANSMIT_S

    def send(self, message: DeviceMessage) -> None:
        """Queue a message."""
        self._unconfirmed.append(message)

    def receive(self, segment: Segment) -> DeviceMessage | None:
        """Process a segment. Return its message if it is the next in sequence, or None otherwise."""
        if self._confirmed < segment.received <= self._transmitted:
            del self._unconfirmed[: segment.received - self._confirmed]
            self._confirmed, self.due_s = segment.received, math.inf
        self._owes_receipt |= segment.number > 0
        if segment.number != self._received + 1:
            return None
        self._received += 1
        return segment.message

    def flush(self, now: float) -> list[bytes]:
        """Return the datagrams to send now: new messages, retransmissions or an acknowledgement."""
        first = self._transmitted
        if self.due_s <= now:
            first = self._confirmed
            self._timeout_s = min(2 * self._timeout_s, _MAX_RETRANSMIT_S)
            self.due_s = now + self._timeout_s
        elif self._unconfirmed and self.due_s == math.inf:
            self._timeout_s = _RETRANSMIT_S if self._received else _CONNECT_RETRANSMIT_S
            self.due_s = now + self._timeout_s
        pending = self._unconfirmed[first - self._confirmed :]
        datagrams = [self._pack(number, message) for number, message in enumerate(pending, first + 1)]
        self._transmitted = first + len(pending)
        if self._owes_receipt and not datagrams:
            datagrams.append(self._pack(0, DeviceMessage(QuorumMessageType.RECEIPT)))
        self._owes_receipt = False
        return datagrams

    def close(self) -> bytes:
        """Return the datagram that closes or refuses the connection."""
        return self._pack(0, DeviceMessage(QuorumMessageType.CLOSE))

    def _pack(self, number: int, message: DeviceMessage) -> bytes:
        return pack_segment(
            Segment(
                node=self._node,
                connection=self.number,
                number=number,
                received=self._received,
                message=message,
            )
        )
