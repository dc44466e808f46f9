"""The UDP ports of corosync, and the multicast group that corosync and cman derive from a cluster name.

Different cluster names can map to the same group.
"""

from __future__ import annotations

from ipaddress import IPv4Address, IPv6Address

from _mcast.net.wire.membership import Address

PORT = 5405
"""The default UDP port on which corosync receives messages."""
_UDPU_SOURCE_PORTS = range(32768, 40000)
"""The part of Linux's ephemeral port range that the simulated sockets and streams do not use."""


def message_port(port: int, *, is_udpu: bool) -> int:
    """Return the source port of the messages that a node with the udp or udpu transport sends to all nodes.

    With udpu, corosync lets the kernel choose the port. A fixed ephemeral port keeps runs reproducible.
    """
    return _UDPU_SOURCE_PORTS[port % len(_UDPU_SOURCE_PORTS)] if is_udpu else port - 1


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
