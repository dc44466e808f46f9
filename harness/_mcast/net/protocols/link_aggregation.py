"""Member link selection and LACP timeouts for aggregated links. Performs no I/O and reads no clock.

The hash functions match the Linux bonding driver on a little-endian machine (see xmit_hash_policy in
Documentation/networking/bonding.rst, and bond_xmit_hash). The LACP timers also match the driver: the partner
sends an LACPDU every second or every 30 s, and times out after three are missed.
"""

from __future__ import annotations

import struct
from enum import Enum
from ipaddress import IPv6Address

from ..wire.ethernet import multicast_mac
from ..wire.membership import Address

FAST_INTERVAL_S, SLOW_INTERVAL_S = 1.0, 30.0
"""The time between two LACPDUs."""
FAST_TIMEOUT_S, SLOW_TIMEOUT_S = 3 * FAST_INTERVAL_S, 3 * SLOW_INTERVAL_S
"""The time without an LACPDU after which a member link stops carrying traffic."""
LACP_TICK_S = 0.1
"""The interval at which the bonding driver runs its LACP state machines."""
LONGEST_TICK = 1.1
"""The factor by which LACP's timers can run late. Their tick of 100 ms takes 110 ms if CONFIG_HZ is 100."""
RETRY_S, SHORT_RETRY_S = 6.0, 3.0
"""The longest and the shortest time for which an expired member sends LACPDUs every second (measured)."""
WAIT_WHILE_S = 2.0
"""The LACP aggregate wait time, in seconds.

A member link waits this long after its partner becomes available again before it carries traffic.
"""

_ETHERNET = 14
_IPV4, _IPV6, _ARP = b"\x08\x00", b"\x86\xdd", b"\x08\x06"
_BROADCAST = b"\xff" * 6
_TCP, _UDP = 6, 17
_NOT_FRAGMENTED = 0x3FFF
"""Mask for the More Fragments flag and the fragment offset (RFC 791 section 3.1)."""
_MORE_FRAGMENTS = 0x2000


class HashPolicy(Enum):
    """The header fields that are hashed to select the member link for a frame."""

    LAYER2 = "layer2"
    LAYER2_3 = "layer2+3"
    LAYER3_4 = "layer3+4"


def hash_of(frame: bytes, policy: HashPolicy) -> int:
    """Return the hash of a frame. The hash modulo the number of member links is the zero-based link index."""
    link = frame[5] ^ frame[11] ^ int.from_bytes(frame[12:14])
    found = _network(frame)
    if policy is HashPolicy.LAYER2 or found is None:
        return link
    addresses, ports = found
    mixed = (link if policy is HashPolicy.LAYER2_3 else ports) ^ addresses
    mixed ^= mixed >> 16
    mixed ^= mixed >> 8
    return mixed >> 1 if policy is HashPolicy.LAYER3_4 else mixed


def _network(frame: bytes) -> tuple[int, int] | None:
    """Return two integers for link aggregation hashing, derived from an IP packet's addresses and from its
    ports.

    Ports are used only for unfragmented UDP and TCP packets. Return None if the frame does not carry IP.
    """
    if frame[12:14] == _IPV4 and len(frame) >= _ETHERNET + 20:
        header = (frame[_ETHERNET] & 0x0F) * 4
        whole = not int.from_bytes(frame[20:22]) & _NOT_FRAGMENTED
        protocol, at = frame[23] if whole else 0, _ETHERNET + header
        addresses = _number(frame[26:30]) ^ _number(frame[30:34])
    elif frame[12:14] == _IPV6 and len(frame) >= _ETHERNET + 40:
        protocol, at = frame[20], _ETHERNET + 40
        addresses = 0
        for start in range(22, 54, 4):
            addresses ^= _number(frame[start : start + 4])
    else:
        return None
    return addresses, _number(frame[at : at + 4]) if protocol in (_TCP, _UDP) else 0


def _number(octets: bytes) -> int:
    return int.from_bytes(octets, "little")


def arp_headers(source_mac: bytes, destination_mac: bytes = _BROADCAST) -> bytes:
    """Build the header of an ARP packet, which every policy hashes only by its MAC addresses and its type."""
    return destination_mac + source_mac + _ARP


def datagram_headers(
    macs: tuple[bytes, bytes], addresses: tuple[Address, Address], ports: tuple[int, int], *, fragmented: bool
) -> bytes:
    """Build the headers of a UDP datagram's first frame, as input for the link aggregation hash.

    ``macs``, ``addresses`` and ``ports`` are each a (source, destination) pair.
    """
    source_mac, destination_mac = macs
    source, destination = addresses
    if destination.is_multicast:
        destination_mac = multicast_mac(destination)
    udp = struct.pack("!HHHH", *ports, 0, 0)
    if isinstance(destination, IPv6Address):
        protocol = 44 if fragmented else _UDP
        network = struct.pack("!IHBB", 6 << 28, 0, protocol, 1) + source.packed + destination.packed
        return destination_mac + source_mac + _IPV6 + network + udp
    offset = _MORE_FRAGMENTS if fragmented else 0
    network = struct.pack("!BBHHHBBH", 0x45, 0, 0, 0, offset, 1, _UDP, 0) + source.packed + destination.packed
    return destination_mac + source_mac + _IPV4 + network + udp
