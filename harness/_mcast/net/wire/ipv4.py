"""A minimal IPv4 codec (RFC 791) for IGMP, PIM and captured probes.

Router Alert (RFC 2113) is the only option that is interpreted, and all others are skipped. Packets are never
fragmented on encoding, and decoding a fragment raises Malformed, because none of the supported messages is
long enough to need fragmentation.
"""

from __future__ import annotations

import struct
from dataclasses import dataclass
from functools import lru_cache
from ipaddress import IPv4Address, IPv4Network

from .checksum import checksum
from .malformed import Malformed

ANY_ADDRESS = IPv4Network("0.0.0.0/0")
HEADER = struct.Struct("!BBHHHBBH4s4s")
PROTOCOL_IGMP = 2
ROUTER_ALERT = b"\x94\x04\x00\x00"
MAX_LENGTH = 65535

_PROTOCOL_OFFSET = 9
_DONT_FRAGMENT = 0x4000
_MORE_OR_OFFSET = 0x3FFF
_OPTION_END, _OPTION_NOP, _OPTION_ROUTER_ALERT = 0, 1, 0x94


@dataclass(frozen=True, slots=True, kw_only=True)
class Ipv4Packet:
    """A parsed packet. ``protocol`` is the IANA protocol number and ``tos`` is the entire ToS octet."""

    source: IPv4Address
    destination: IPv4Address
    protocol: int
    ttl: int
    tos: int = 0
    router_alert: bool = False
    payload: bytes


@lru_cache(maxsize=1 << 16)
def address_of(packed: bytes) -> IPv4Address:
    """Convert four octets to an IPv4 address.

    Results are cached, because comparing an address object with itself is faster than comparing two equal
    objects.
    """
    return IPv4Address(packed)


def carries(data: bytes, protocol: int) -> bool:
    """Return whether an IPv4 packet carries the given protocol.

    Return True if the packet is too short to contain the protocol field.
    """
    return len(data) <= _PROTOCOL_OFFSET or data[_PROTOCOL_OFFSET] == protocol


def encode(packet: Ipv4Packet) -> bytes:
    """Encode a packet. Raises ValueError if it would be longer than 65535 bytes."""
    options = ROUTER_ALERT if packet.router_alert else b""
    header_length = HEADER.size + len(options)
    length = header_length + len(packet.payload)
    if length > MAX_LENGTH:
        msg = f"an IPv4 packet must be at most {MAX_LENGTH} bytes long, got {length}"
        raise ValueError(msg)
    header = bytearray(
        HEADER.pack(
            0x40 | header_length // 4,
            packet.tos,
            length,
            0,
            _DONT_FRAGMENT,
            packet.ttl,
            packet.protocol,
            0,
            packet.source.packed,
            packet.destination.packed,
        )
        + options
    )
    struct.pack_into("!H", header, 10, checksum(bytes(header)))
    return bytes(header) + packet.payload


def decode(data: bytes) -> Ipv4Packet:
    """Parse an IPv4 packet, ignoring any padding beyond its total length.

    Raises Malformed if the packet is malformed.
    """
    if len(data) < HEADER.size:
        msg = f"truncated IPv4 header: expected {HEADER.size} bytes, got {len(data)}"
        raise Malformed(msg)
    first, tos, length, _, fragment, ttl, protocol, _, source, destination = HEADER.unpack_from(data)
    header_length = (first & 0x0F) * 4
    if first >> 4 != 4 or not HEADER.size <= header_length <= length <= len(data):
        raise Malformed(
            "the IPv4 header has an invalid version, or length fields that do not match the frame"
        )
    if checksum(data[:header_length]):
        raise Malformed("invalid IPv4 header checksum")
    if fragment & _MORE_OR_OFFSET:
        raise Malformed("fragmented IPv4 packets are not supported")
    return Ipv4Packet(
        source=address_of(source),
        destination=address_of(destination),
        protocol=protocol,
        ttl=ttl,
        tos=tos,
        router_alert=_has_router_alert(data[HEADER.size : header_length]),
        payload=bytes(data[header_length:length]),
    )


def _has_router_alert(options: bytes) -> bool:
    at = 0
    while at < len(options):
        kind = options[at]
        if kind == _OPTION_ROUTER_ALERT:
            return True
        if kind == _OPTION_END:
            return False
        if kind == _OPTION_NOP:
            at += 1
        elif at + 1 < len(options) and options[at + 1] >= 2:
            at += options[at + 1]
        else:
            raise Malformed("an IPv4 option has a missing or invalid length")
    return False
