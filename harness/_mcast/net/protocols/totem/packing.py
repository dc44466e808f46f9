"""Pack application messages into Totem messages as corosync does, fragmenting those that are too long.

Each packet starts with fragmentation flags and the length of each message. A network with a smaller MTU
therefore loses the packets of long messages, while short messages and the token get through.
"""

from __future__ import annotations

import struct
from collections import deque
from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import accumulate, pairwise

from _mcast.net.wire.totem import MULTICAST_HEADER

_HEAD = struct.Struct("<HHBBH")
"""The binary header of a packet that contains packed application messages in Totem.

The header has five fields: the version, the type, two fragmentation flags and the message count. The first
flag indicates that the last message continues in the next packet. The second flag indicates that the first
message continues from the previous packet.
"""
_LENGTH = struct.Struct("<H")
_HEADS = _HEAD.size + _LENGTH.size
DOWNLIST_BYTES = 1615
"""The size of the list of departed nodes that each member sends in a new ring (exec/cpg.c).

The list has room for 384 nodes. A path that drops full-sized packets therefore stalls every new ring before
its votes are counted, however small the application's messages are. The size was captured from corosync
3.1.7, and includes the small messages in the same packet. Each process group of an application adds to it.
"""


def payload_capacity(net_mtu: int) -> int:
    """Return the number of message bytes that fit in one packet.

    Space is reserved for two Totem headers, because a message that is retransmitted in a new ring is wrapped
    in a second header. Corosync 3.1 reserves no space for the IP and UDP headers, so the result is the same
    for IPv4 and IPv6.
    """
    headers = 2 * MULTICAST_HEADER + _HEAD.size + _LENGTH.size
    return max(1, net_mtu - headers)


def packet_size(message_bytes: int, net_mtu: int) -> int:
    """Return the size of the first Totem packet of a message."""
    return MULTICAST_HEADER + _HEADS + min(message_bytes, payload_capacity(net_mtu))


class Packer:
    """A queue that packs application messages into packets with a capacity of ``size`` bytes each.

    Queued messages are combined into shared packets, so the backlog after an outage is sent in full-sized
    packets. The length of the queue is the number of packets.
    """

    def __init__(self, size: int) -> None:
        self._size = self._free = size
        self._full: deque[bytes] = deque()
        self._parts: list[bytes] = []
        self._continues = False

    def __len__(self) -> int:
        return len(self._full) + bool(self._parts)

    def append(self, data: bytes) -> None:
        """Add an application message."""
        while len(data) > self._free:
            self._parts.append(data[: self._free])
            data = data[self._free :]
            self._close(goes_on=True)
        self._parts.append(data)
        self._free -= len(data) + _LENGTH.size
        if self._free <= 0:
            self._close(goes_on=False)

    def popleft(self) -> bytes:
        """Remove and return the first packet. The queue must not be empty."""
        if not self._full:
            self._close(goes_on=False)
        return self._full.popleft()

    def _close(self, *, goes_on: bool) -> None:
        head = _HEAD.pack(0, 0, goes_on, self._continues, len(self._parts))
        lengths = (_LENGTH.pack(len(part)) for part in self._parts)
        self._full.append(b"".join((head, *lengths, *self._parts)))
        self._parts, self._free, self._continues = [], self._size, goes_on


def fragment(data: bytes, size: int) -> Iterator[bytes]:
    """Split an application message into packets that each carry at most ``size`` bytes of message data."""
    packer = Packer(size)
    packer.append(data)
    while packer:
        yield packer.popleft()


@lru_cache(maxsize=64)
def _split(packet: bytes) -> tuple[bool, bool, tuple[bytes, ...]]:
    """Return a packet's two fragmentation flags and its parts. A malformed packet has no parts.

    The result is cached, because all nodes in this process receive the same packets.
    """
    if len(packet) < _HEADS:
        return False, False, ()
    _, _, goes_on, continues, count = _HEAD.unpack_from(packet)
    start = _HEAD.size + count * _LENGTH.size
    if start > len(packet):
        return False, False, ()
    ends = tuple(accumulate(struct.unpack_from(f"<{count}H", packet, _HEAD.size), initial=start))
    return bool(goes_on), bool(continues), tuple(packet[first:end] for first, end in pairwise(ends))


class Assembler:
    """Reassembles each sender's messages from packets, which arrive in order."""

    def __init__(self) -> None:
        self._parts: dict[int, bytes] = {}

    def unpack(self, sender: int, packet: bytes) -> Sequence[bytes]:
        """Add a received packet, and return the messages that it contains or completes."""
        goes_on, continues, parts = _split(packet)
        begun = self._parts.pop(sender, None)
        if continues and parts:
            # Without a beginning, the first fragment was sent before this node joined the ring.
            parts = parts[1:] if begun is None else (begun + parts[0], *parts[1:])
        if goes_on and parts:
            self._parts[sender] = parts[-1]
            return parts[:-1]
        return parts
