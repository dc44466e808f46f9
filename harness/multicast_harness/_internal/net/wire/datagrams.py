"""Recognise complete datagrams from the headers of their IPv4 or IPv6 packets, which may be fragments."""

from __future__ import annotations

import struct
from collections.abc import Hashable
from typing import NamedTuple

from . import ipv4, ipv6

_UDP = 17
_UDP_HEADER = struct.Struct("!HH4x")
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


class _Fragment(NamedTuple):
    length: int
    is_last: bool
    head: bytes


class DatagramAssembler:
    """Tracks the fragments of the most recent datagrams."""

    def __init__(self) -> None:
        self._incomplete: dict[Hashable, dict[int, _Fragment]] = {}

    def add(self, packet: bytes, place: Hashable) -> Datagram | None:
        """Return the datagram that a packet completes at a place, or None. The packet may be truncated."""
        try:
            if packet[0] >> 4 == 4:
                first, _, length, number, flags, ttl, protocol, _, source, target = ipv4.HEADER.unpack_from(
                    packet
                )
                start = (first & 0x0F) * 4
                offset, has_more = (flags & 0x1FFF) * 8, flags & 0x2000
            else:
                _, length, protocol, ttl, source, target = ipv6.HEADER.unpack_from(packet)
                start, flags, number = ipv6.HEADER.size, 0, 0
                length += start
                if protocol == ipv6.PROTOCOL_FRAGMENT:
                    protocol, flags, number = _FRAGMENT_HEADER.unpack_from(packet, start)
                    start += _FRAGMENT_HEADER.size
                offset, has_more = flags & 0xFFF8, flags & 1
            size, head = length - start, packet[start:]
            if offset or has_more:
                whole = self._assemble(
                    (place, source, target, number), offset, _Fragment(size, not has_more, head)
                )
                if whole is None:
                    return None
                size, _, head = whole
            if protocol != _UDP:
                return Datagram(source, target, protocol, ttl, 0, 0, size)
            source_port, port = _UDP_HEADER.unpack_from(head)
        except (struct.error, IndexError):
            return None
        return Datagram(source, target, protocol, ttl, source_port, port, size - _UDP_HEADER.size)

    def _assemble(self, key: Hashable, offset: int, fragment: _Fragment) -> _Fragment | None:
        fragments = self._incomplete.setdefault(key, {})
        fragments[offset] = fragment
        end = 0
        while (following := fragments.get(end)) is not None and following.length > 0:
            end += following.length
            if following.is_last:
                del self._incomplete[key]
                return fragments[0]._replace(length=end)
        if len(self._incomplete) > _MAX_INCOMPLETE:
            del self._incomplete[next(iter(self._incomplete))]
        return None
