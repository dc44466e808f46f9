"""PIM hello messages, from which a switch learns that a multicast router is attached to a port.

Other PIM messages and all hello options except the hold time are ignored. Both address families are
supported, with hellos sent to 224.0.0.13 and ff02::d. Follows RFC 7761 sections 4.3 and 4.9.
"""

from __future__ import annotations

import math
import struct
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv6Address

from . import ethernet, ipv4, ipv6
from .checksum import checksum, pseudo_header, with_checksum
from .malformed import Malformed
from .membership import Address

ALL_PIM_ROUTERS_V4 = IPv4Address("224.0.0.13")
ALL_PIM_ROUTERS_V6 = IPv6Address("ff02::d")
PROTOCOL_PIM = 103
DEFAULT_HOLD_TIME_S = 105.0
"""The default hold time of a PIM hello, in seconds (Default_Hello_Holdtime, RFC 7761 section 4.11)."""

_HEADER = struct.Struct("!BBH")
_OPTION = struct.Struct("!HH")
_VERSION, _TYPE_HELLO, _OPTION_HOLD_TIME = 2, 0, 1
_INFINITE_HOLD_TIME = 0xFFFF
_TTL, _TOS_INTERNETWORK_CONTROL = 1, 0xC0
_TYPE_IPV4 = ethernet.ETHERTYPE_IPV4.to_bytes(2, "big")
_PROTOCOL_AT_V4, _PROTOCOL_AT_V6 = 23, 20
"""The offsets, in an Ethernet frame, of the IPv4 Protocol field and the IPv6 Next Header field."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Hello:
    """A PIM hello, with which a router announces its presence for ``hold_time_s`` seconds.

    An infinite hold time never expires, and a hold time of 0 means that the router is shutting down. If the
    hello has no hold time option, the hold time is 105 s.
    """

    source: Address
    hold_time_s: float = DEFAULT_HOLD_TIME_S


def hello_frame(hello: Hello, *, source_mac: bytes) -> bytes:
    """Build an Ethernet frame that carries a PIM hello to all PIM routers, with TTL 1.

    The hold time is rounded up to whole seconds. Raises ValueError if the hold time is out of range.
    """
    hold_time = _INFINITE_HOLD_TIME if hello.hold_time_s == math.inf else math.ceil(hello.hold_time_s)
    if not 0 <= hold_time < _INFINITE_HOLD_TIME and hello.hold_time_s != math.inf:
        msg = (
            f"the hold time of a PIM hello must be from 0 to {_INFINITE_HOLD_TIME - 1} s or infinite, got "
            f"{hello.hold_time_s} s"
        )
        raise ValueError(msg)
    head = _HEADER.pack(_VERSION << 4 | _TYPE_HELLO, 0, 0)
    data = head + _OPTION.pack(_OPTION_HOLD_TIME, 2) + struct.pack("!H", hold_time)
    destination: Address
    match hello.source:
        case IPv4Address():
            destination = ALL_PIM_ROUTERS_V4
            packet = _ipv4_packet(hello.source, with_checksum(data))
        case IPv6Address():
            destination = ALL_PIM_ROUTERS_V6
            before = pseudo_header(hello.source, destination, len(data), PROTOCOL_PIM)
            packet = _ipv6_packet(hello.source, with_checksum(data, before=before))
    return ethernet.encode_ip(packet, destination, source_mac)


def carries_pim(frame: bytes) -> bool:
    """Return whether the protocol field of an IPv4 or IPv6 Ethernet frame indicates PIM."""
    at = _PROTOCOL_AT_V4 if frame[12:14] == _TYPE_IPV4 else _PROTOCOL_AT_V6
    return frame[at] == PROTOCOL_PIM


def parse_hello(frame: bytes) -> Hello | None:
    """Parse an Ethernet frame that carries a PIM hello.

    Return None for any other frame. Raises Malformed if the frame is malformed.
    """
    outer = ethernet.decode(frame)
    if outer.ethertype == ethernet.ETHERTYPE_IPV4 and ipv4.carries(outer.payload, PROTOCOL_PIM):
        four = ipv4.decode(outer.payload)
        return _decode(four.payload, four.source, before=b"")
    if outer.ethertype == ethernet.ETHERTYPE_IPV6:
        six = ipv6.decode(outer.payload)
        if six.protocol == PROTOCOL_PIM:
            before = pseudo_header(six.source, six.destination, len(six.payload), PROTOCOL_PIM)
            return _decode(six.payload, six.source, before=before)
    return None


def _decode(data: bytes, source: Address, *, before: bytes) -> Hello | None:
    if len(data) < _HEADER.size:
        msg = f"truncated PIM message: expected at least {_HEADER.size} bytes, got {len(data)}"
        raise Malformed(msg)
    if data[0] != _VERSION << 4 | _TYPE_HELLO:
        return None
    if checksum(before + data):
        raise Malformed("invalid PIM checksum")
    return Hello(source=source, hold_time_s=_hold_time_s(data))


def _hold_time_s(data: bytes) -> float:
    """Return the value of the last hold time option, skipping other options (RFC 7761 section 4.9.2)."""
    at, found = _HEADER.size, DEFAULT_HOLD_TIME_S
    while at < len(data):
        if at + _OPTION.size > len(data):
            raise Malformed("a PIM hello option extends past the end of the message")
        kind, length = _OPTION.unpack_from(data, at)
        value = data[at + _OPTION.size : at + _OPTION.size + length]
        if len(value) < length:
            raise Malformed("a PIM hello option extends past the end of the message")
        if kind == _OPTION_HOLD_TIME:
            if length != 2:
                raise Malformed("the hold time option of a PIM hello must be 2 bytes long")
            seconds = int.from_bytes(value, "big")
            found = math.inf if seconds == _INFINITE_HOLD_TIME else float(seconds)
        at += _OPTION.size + length
    return found


def _ipv4_packet(source: IPv4Address, payload: bytes) -> bytes:
    return ipv4.encode(
        ipv4.Ipv4Packet(
            source=source,
            destination=ALL_PIM_ROUTERS_V4,
            protocol=PROTOCOL_PIM,
            ttl=_TTL,
            tos=_TOS_INTERNETWORK_CONTROL,
            payload=payload,
        )
    )


def _ipv6_packet(source: IPv6Address, payload: bytes) -> bytes:
    return ipv6.encode(
        ipv6.Ipv6Packet(
            source=source,
            destination=ALL_PIM_ROUTERS_V6,
            protocol=PROTOCOL_PIM,
            hop_limit=_TTL,
            traffic_class=_TOS_INTERNETWORK_CONTROL,
            payload=payload,
        )
    )
