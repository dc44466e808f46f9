"""Peer discovery messages: a multicast request and a unicast reply to its sender.

Each message has a 12-byte header and is padded with zeros to the configured size. These messages stand in for
the discovery messages of Hazelcast, Ignite and similar software, and use the same groups, ports, rates and
TTLs.
"""

from __future__ import annotations

import struct
from dataclasses import dataclass

from .malformed import Malformed

_MAGIC = b"mcHD"
_HEADER = struct.Struct("!4sB3xI")
MINIMUM_SIZE = _HEADER.size


@dataclass(frozen=True, slots=True, kw_only=True)
class DiscoveryMessage:
    """A discovery request or reply. A reply carries the number of the request that it answers."""

    is_answer: bool
    number: int


def pack(message: DiscoveryMessage, size: int) -> bytes:
    """Encode a discovery message, padded to ``size`` bytes.

    The result is never shorter than ``MINIMUM_SIZE``.
    """
    return _HEADER.pack(_MAGIC, message.is_answer, message.number).ljust(size, b"\0")


def parse(data: bytes) -> DiscoveryMessage:
    """Parse a message. Raises Malformed if the data is not a discovery message."""
    if len(data) < MINIMUM_SIZE:
        msg = f"truncated discovery message: expected at least {MINIMUM_SIZE} bytes, got {len(data)}"
        raise Malformed(msg)
    magic, is_answer, number = _HEADER.unpack_from(data)
    if magic != _MAGIC:
        raise Malformed("the datagram is not a peer discovery message")
    return DiscoveryMessage(is_answer=bool(is_answer), number=number)
