"""A minimal IPv6 codec (RFC 8200) for MLD, PIM and captured probes.

The only extension that is interpreted is the hop-by-hop Router Alert option with the value for MLD (RFC
2711). Destination options and routing headers are skipped. A fragment keeps its fragment header and is
returned as protocol 44, because MLD and PIM messages are never fragmented.
"""

from __future__ import annotations

import struct
from dataclasses import dataclass
from ipaddress import IPv6Address

from .malformed import Malformed

HEADER = struct.Struct("!IHBB16s16s")
PROTOCOL_ICMPV6 = 58
PROTOCOL_FRAGMENT = 44
MAX_PAYLOAD = 65535
MIN_MTU = 1280
"""The minimum MTU of an IPv6 link (RFC 8200 section 5)."""

_HOP_BY_HOP, _ROUTING, _DESTINATION_OPTIONS = 0, 43, 60
EXTENSION_HEADERS = frozenset({_HOP_BY_HOP, _ROUTING, _DESTINATION_OPTIONS})
"""The headers that begin with the number of the next header and with their own length."""
_PAD_1, _PAD_N, _ROUTER_ALERT = 0, 1, 5
_ALERT_MLD = bytes([_ROUTER_ALERT, 2, 0, 0])
_PAD_2 = bytes([_PAD_N, 0])


@dataclass(frozen=True, slots=True, kw_only=True)
class Ipv6Packet:
    """A parsed packet. ``protocol`` is the IANA number of the payload after the extension headers."""

    source: IPv6Address
    destination: IPv6Address
    protocol: int
    hop_limit: int
    traffic_class: int = 0
    router_alert: bool = False
    payload: bytes


def encode(packet: Ipv6Packet) -> bytes:
    """Encode a packet. Raises ValueError if its payload would be longer than 65535 bytes."""
    options = bytes([packet.protocol, 0]) + _ALERT_MLD + _PAD_2 if packet.router_alert else b""
    length = len(options) + len(packet.payload)
    if length > MAX_PAYLOAD:
        msg = f"an IPv6 payload must be at most {MAX_PAYLOAD} bytes long, got {length}"
        raise ValueError(msg)
    header = HEADER.pack(
        6 << 28 | packet.traffic_class << 20,
        length,
        _HOP_BY_HOP if packet.router_alert else packet.protocol,
        packet.hop_limit,
        packet.source.packed,
        packet.destination.packed,
    )
    return header + options + packet.payload


def decode(data: bytes) -> Ipv6Packet:
    """Parse an IPv6 packet, ignoring any padding after the payload.

    Raises Malformed if the packet is malformed.
    """
    if len(data) < HEADER.size:
        msg = f"truncated IPv6 header: expected {HEADER.size} bytes, got {len(data)}"
        raise Malformed(msg)
    first, length, kind, hop_limit, source, destination = HEADER.unpack_from(data)
    if first >> 28 != 6 or HEADER.size + length > len(data):
        raise Malformed("the IPv6 header has an invalid version, or a payload length that exceeds the frame")
    rest = data[HEADER.size : HEADER.size + length]
    alert = False
    if kind == _HOP_BY_HOP:
        kind, options, rest = _extension(rest)
        alert = _has_router_alert(options)
    while kind in (_ROUTING, _DESTINATION_OPTIONS):
        kind, _, rest = _extension(rest)
    return Ipv6Packet(
        source=IPv6Address(source),
        destination=IPv6Address(destination),
        protocol=kind,
        hop_limit=hop_limit,
        traffic_class=first >> 20 & 0xFF,
        router_alert=alert,
        payload=bytes(rest),
    )


def _extension(data: bytes) -> tuple[int, bytes, bytes]:
    """Split an IPv6 extension header into its Next Header value, its contents and the data that follows the
    header.

    See RFC 8200 section 4.3.
    """
    if len(data) < 8 or len(data) < (length := 8 * (data[1] + 1)):
        raise Malformed("an IPv6 extension header extends past the end of the packet")
    return data[0], data[2:length], data[length:]


def _has_router_alert(options: bytes) -> bool:
    """Return whether the hop-by-hop options include Router Alert.

    Every option except Pad1 has a length field (RFC 8200 section 4.2).
    """
    at, found = 0, False
    while at < len(options):
        if options[at] == _PAD_1:
            at += 1
            continue
        if at + 1 >= len(options) or at + 2 + options[at + 1] > len(options):
            raise Malformed("an IPv6 hop-by-hop option extends past the end of its header")
        found = found or options[at : at + len(_ALERT_MLD)] == _ALERT_MLD
        at += 2 + options[at + 1]
    return found
