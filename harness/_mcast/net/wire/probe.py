"""The payload of the harness's own probe datagrams.

A 16-byte big-endian header holds the magic number, stream, sender, sequence number and send time.
The payload is padded with zeros to the configured size. To avoid allocations, senders update one buffer in
place for each datagram, and receivers use ``HEADER.unpack_from``.
"""

from __future__ import annotations

import struct
from dataclasses import dataclass

from .malformed import Malformed

MAGIC = b"mcHP"
HEADER = struct.Struct("!4sHHII")
"""The layout of a probe header: magic number, stream number, sender number, sequence number and send time."""
TIME_MODULUS = 1 << 32
"""The send time is in microseconds, and wraps around after 71 minutes."""
MINIMUM_SIZE = HEADER.size
SENDER_OFFSET = 6
PACKET_OFFSETS = (28, 48, 56)
"""The offset of the probe in an IPv4 packet, an IPv6 packet, and an IPv6 packet with a fragment header."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Probe:
    """The header of a probe."""

    stream: int
    sender: int
    sequence: int


def pack_into(buffer: bytearray, stream: int, sender: int, sequence: int, sent_us: int = 0) -> None:
    """Write a probe header into a buffer of at least ``MINIMUM_SIZE`` bytes, leaving the rest unchanged."""
    HEADER.pack_into(buffer, 0, MAGIC, stream, sender, sequence, sent_us % TIME_MODULUS)


def parse(data: bytes) -> Probe:
    """Parse a probe header. Raises Malformed if the data is not a probe."""
    if len(data) < MINIMUM_SIZE:
        msg = f"truncated probe: expected at least {MINIMUM_SIZE} bytes, got {len(data)}"
        raise Malformed(msg)
    magic, stream, sender, sequence, _ = HEADER.unpack_from(data)
    if magic != MAGIC:
        raise Malformed("the datagram is not a probe")
    return Probe(stream=stream, sender=sender, sequence=sequence)
