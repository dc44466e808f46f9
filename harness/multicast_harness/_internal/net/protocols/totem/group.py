"""The multicast group that corosync and cman derive from a cluster name.

Different cluster names can map to the same group.
"""

from __future__ import annotations

from ipaddress import IPv4Address, IPv6Address

from multicast_harness._internal.net.wire.membership import Address

PORT = 5405
"""The default UDP port on which corosync receives messages. Messages are sent from ``PORT - 1``."""


def identifier(name: str) -> int:
    """Return the 16-bit hash of a cluster name (corosync, exec/totemconfig.c)."""
    number = 0
    for byte in name.encode():
        number = (number * 2 + byte) & 0xFFFF
    return number


def group_of(name: str, version: int = 4, ring: int = 0) -> Address:
    """Return the default group of a cluster. The last byte of an IPv4 group is never 255."""
    number = (identifier(name) + ring) & 0xFFFF
    if version == 6:
        return IPv6Address(0xFF15 << 112 | number)
    return IPv4Address(bytes((239, 192, number >> 8, number % 255)))
