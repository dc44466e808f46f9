"""Classify a frame as an IGMP or MLD message, a PIM hello, multicast data or a malformed message.

The codecs are called without the parse caches that the state machines in a lab share, so that untrusted
traffic cannot exhaust memory. This module parses data packets itself, because the listener receives only
their headers.
"""

from __future__ import annotations

import struct
from dataclasses import dataclass
from functools import lru_cache
from ipaddress import IPv6Address

from _mcast.net.wire import ethernet, igmp, ipv4, ipv6, mld, pim
from _mcast.net.wire.malformed import Malformed, UnknownType
from _mcast.net.wire.membership import Address, ControlFrame
from ..dialect import Dialect

Vlans = tuple[int, ...]
"""The VLAN IDs of a frame's tags, outermost first. Empty if the frame is untagged."""

PROTOCOL_UDP = 17
_FRAGMENT_OFFSET = 0x1FFF
_PORTS = struct.Struct("!HH")
_HOP_BY_HOP_OR_ICMPV6 = (0, ipv6.PROTOCOL_ICMPV6)


@dataclass(frozen=True, slots=True, kw_only=True)
class Datagram:
    """A multicast data packet. ``port`` is the UDP destination port, or None if it is not available."""

    source: Address
    group: Address
    protocol: int
    port: int | None
    ttl: int | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class MalformedMessage:
    """A message that cannot be parsed. ``why`` is a phrase that describes the error."""

    why: str


Content = ControlFrame | pim.Hello | Datagram | MalformedMessage


@dataclass(frozen=True, slots=True, kw_only=True)
class ParsedFrame:
    """A parsed Ethernet frame that carries multicast data or a multicast control message.

    ``dialect`` indicates the address family: IGMP stands for IPv4 and MLD for IPv6.
    """

    vlans: Vlans
    source_mac: bytes
    destination_mac: bytes
    dialect: Dialect
    content: Content


def read(frame: bytes) -> ParsedFrame | None:
    """Parse a frame, or return None if it is unrelated to multicast.

    Data packets may be truncated after their headers.
    """
    vlans, plain = ethernet.untagged(frame)
    dialect = Dialect.of_frame(plain)
    if dialect is None:
        return None
    packet = plain[ethernet.HEADER.size :]
    try:
        content = _parse_ipv4(plain, packet) if dialect is Dialect.IGMP else _parse_ipv6(plain, packet)
    except UnknownType:
        return None
    except Malformed as error:
        content = MalformedMessage(why=str(error))
    if content is None:
        return None
    mac = ethernet.MAC_LENGTH
    return ParsedFrame(
        vlans=vlans,
        destination_mac=plain[:mac],
        source_mac=plain[mac : 2 * mac],
        dialect=dialect,
        content=content,
    )


def _parse_ipv4(frame: bytes, packet: bytes) -> Content | None:
    if len(packet) < ipv4.HEADER.size:
        return None
    first, _, _, _, fragment, ttl, protocol, _, source, destination = ipv4.HEADER.unpack_from(packet)
    if protocol == ipv4.PROTOCOL_IGMP:
        return igmp.parse_igmp_frame(frame)
    if protocol == pim.PROTOCOL_PIM:
        return pim.parse_hello(frame)
    group = ipv4.address_of(destination)
    if first >> 4 != 4 or not group.is_multicast:
        return None
    begins = not fragment & _FRAGMENT_OFFSET
    return Datagram(
        source=ipv4.address_of(source),
        group=group,
        protocol=protocol,
        ttl=ttl,
        port=_port(packet, 4 * (first & 0x0F)) if begins and protocol == PROTOCOL_UDP else None,
    )


def _parse_ipv6(frame: bytes, packet: bytes) -> Content | None:
    if len(packet) < ipv6.HEADER.size:
        return None
    first, _, protocol, ttl, source, destination = ipv6.HEADER.unpack_from(packet)
    group = _address_of(destination)
    if first >> 28 != 6:
        return None
    if protocol in _HOP_BY_HOP_OR_ICMPV6:
        return mld.parse_mld_frame(frame) if group.is_multicast else None
    if protocol == pim.PROTOCOL_PIM:
        return pim.parse_hello(frame)
    if not group.is_multicast:
        return None
    port = _port(packet, ipv6.HEADER.size) if protocol == PROTOCOL_UDP else None
    return Datagram(source=_address_of(source), group=group, protocol=protocol, port=port, ttl=ttl)


@lru_cache(maxsize=4096)
def _address_of(packed: bytes) -> IPv6Address:
    return IPv6Address(packed)


def _port(packet: bytes, at: int) -> int | None:
    return int(_PORTS.unpack_from(packet, at)[1]) if len(packet) >= at + _PORTS.size else None
