"""Recognise complete datagrams from the headers of their IPv4 or IPv6 packets, which may be fragments."""

from __future__ import annotations

import struct
from collections.abc import Hashable
from typing import NamedTuple

from . import ipv4, ipv6

_UDP = 17
UDP_HEADER = struct.Struct("!HHH2x")
"""The source port, the destination port and the length."""
_FRAGMENT_HEADER = struct.Struct("!BxHI")
_MAX_INCOMPLETE = 256


class Datagram(NamedTuple):
    """The headers of a datagram. ``size`` excludes the IP and UDP headers. Only UDP has ports."""

    source: bytes
    destination: bytes
    protocol: int
    ttl: int
    source_port: int
    port: int
    size: int


class Fragment(NamedTuple):
    """The IP headers of a packet, which contains ``length`` bytes of a datagram from ``offset`` on.

    ``payload`` is shorter than that if the packet was truncated.
    """

    source: bytes
    destination: bytes
    protocol: int
    ttl: int
    identification: int
    offset: int
    has_more: bool
    header_length: int
    length: int
    payload: bytes


def parse_fragment(packet: bytes) -> Fragment | None:
    """Parse an IPv4 or IPv6 packet without validating it. Return None if its headers are incomplete."""
    try:
        if packet[0] >> 4 == 4:
            first, _, end, number, flags, ttl, protocol, _, source, target = ipv4.HEADER.unpack_from(packet)
            start = (first & 0x0F) * 4
            offset, has_more = (flags & 0x1FFF) * 8, bool(flags & 0x2000)
        else:
            _, length, protocol, ttl, source, target = ipv6.HEADER.unpack_from(packet)
            start, end = ipv6.HEADER.size, ipv6.HEADER.size + length
            flags = number = 0
            while protocol in ipv6.EXTENSION_HEADERS:
                protocol = packet[start]
                start += 8 * (packet[start + 1] + 1)
            if protocol == ipv6.PROTOCOL_FRAGMENT:
                protocol, flags, number = _FRAGMENT_HEADER.unpack_from(packet, start)
                start += _FRAGMENT_HEADER.size
            offset, has_more = flags & 0xFFF8, bool(flags & 1)
    except (struct.error, IndexError):
        return None
    return Fragment(
        source, target, protocol, ttl, number, offset, has_more, start, end - start, packet[start:]
    )


class DatagramAssembler:
    """Tracks the fragments of the most recent datagrams."""

    def __init__(self) -> None:
        self._incomplete: dict[Hashable, dict[int, Fragment]] = {}

    def add(self, packet: bytes, place: Hashable) -> Datagram | None:
        """Return the datagram that a packet completes at a place, or None. The packet may be truncated."""
        whole = parse_fragment(packet)
        if whole is not None and (whole.offset or whole.has_more):
            whole = self._assemble(whole, place)
        if whole is None:
            return None
        source_port = port = 0
        size = whole.length
        if whole.protocol == _UDP:
            if len(whole.payload) < UDP_HEADER.size:
                return None
            source_port, port, _ = UDP_HEADER.unpack_from(whole.payload)
            size -= UDP_HEADER.size
        return Datagram(whole.source, whole.destination, whole.protocol, whole.ttl, source_port, port, size)

    def _assemble(self, fragment: Fragment, place: Hashable) -> Fragment | None:
        """Return the first fragment with the length of the whole datagram, or None if a part is missing."""
        key = place, fragment.source, fragment.destination, fragment.identification
        fragments = self._incomplete.setdefault(key, {})
        fragments[fragment.offset] = fragment
        end = 0
        while (following := fragments.get(end)) is not None and following.length > 0:
            end += following.length
            if not following.has_more:
                del self._incomplete[key]
                return fragments[0]._replace(length=end)
        if len(self._incomplete) > _MAX_INCOMPLETE:
            del self._incomplete[next(iter(self._incomplete))]
        return None
