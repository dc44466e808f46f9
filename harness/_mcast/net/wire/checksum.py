"""The Internet checksum (RFC 1071) used by IPv4, IGMP, ICMPv6 and PIM, and the IPv6 pseudo-header."""

from __future__ import annotations

import struct
from ipaddress import IPv6Address


def checksum(data: bytes) -> int:
    """Return the checksum of ``data``. The result is 0 if the data includes a correct checksum."""
    if len(data) % 2:
        data = data + b"\0"
    total: int = sum(struct.unpack(f"!{len(data) // 2}H", data))
    while total > 0xFFFF:
        total = (total & 0xFFFF) + (total >> 16)
    return ~total & 0xFFFF


def with_checksum(data: bytes, *, before: bytes = b"") -> bytes:
    """Return a copy of a message with its Internet checksum stored in bytes 2 and 3.

    ``before`` is an optional pseudo-header to include in the checksum.
    """
    zeroed = data[:2] + b"\0\0" + data[4:]
    return data[:2] + struct.pack("!H", checksum(before + zeroed)) + data[4:]


def pseudo_header(source: IPv6Address, destination: IPv6Address, length: int, protocol: int) -> bytes:
    """Return the IPv6 pseudo-header for ICMPv6 and PIM checksums (RFC 8200 section 8.1)."""
    return source.packed + destination.packed + struct.pack("!II", length, protocol)
