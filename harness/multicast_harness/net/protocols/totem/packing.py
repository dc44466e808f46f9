"""Pack application messages into Totem messages as corosync does, fragmenting those that are too long.

Each packet starts with fragmentation flags and the length of each message. A network with a smaller MTU
therefore loses the packets of long messages, while short messages and the token get through.
"""

from __future__ import annotations

import struct
from collections.abc import Iterator

from multicast_harness.net.wire.totem import MULTICAST_HEADER

_HEAD = struct.Struct("<HHBBH")
"""The binary header of a packet that contains packed application messages in Totem.

The header has five fields: the version, the type, two fragmentation flags and the message count. The first
flag indicates that the last message continues in the next packet. The second flag indicates that the first
message continues from the previous packet.
"""
_LENGTH = struct.Struct("<H")
_HEADS = _HEAD.size + _LENGTH.size
_IP_AND_UDP = {4: 28, 6: 48}


def payload_capacity(net_mtu: int, version: int) -> int:
    """Return the number of message bytes that fit in one packet.

    Space is reserved for two Totem headers, because a message that is retransmitted in a new ring is wrapped
    in a second header.
    """
    headers = _IP_AND_UDP[version] + 2 * MULTICAST_HEADER + _HEAD.size + _LENGTH.size
    return max(1, net_mtu - headers)


def fragment(data: bytes, size: int) -> Iterator[bytes]:
    """Split an application message into packets that each carry at most ``size`` bytes of message data."""
    parts = [data[start : start + size] for start in range(0, len(data), size)] or [b""]
    for number, part in enumerate(parts):
        goes_on, continues = number < len(parts) - 1, number > 0
        yield _HEAD.pack(0, 0, goes_on, continues, 1) + _LENGTH.pack(len(part)) + part


class Assembler:
    """Reassembles each sender's messages from fragments, which arrive in order."""

    def __init__(self) -> None:
        self._parts: dict[int, bytes] = {}

    def add(self, sender: int, packet: bytes) -> bytes | None:
        """Add a received fragment, and return the reassembled message if it is now complete.

        Return None if the message is incomplete or the packet is malformed.
        """
        if len(packet) < _HEADS:
            return None
        _, _, goes_on, continues, _ = _HEAD.unpack_from(packet)
        begun = self._parts.pop(sender, None)
        if continues and begun is None:
            return None  # the first fragment was sent before this node joined the ring
        data = (begun or b"") + packet[_HEADS:] if continues else packet[_HEADS:]
        if goes_on:
            self._parts[sender] = data
            return None
        return data
