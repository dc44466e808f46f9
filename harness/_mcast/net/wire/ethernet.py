"""Ethernet II headers and the mapping of groups to multicast MAC addresses.

Frames exclude the frame check sequence, as on AF_PACKET sockets and in captures. ``decode`` does not
interpret VLAN tags, so remove them with ``untagged`` first. Follows RFC 894, RFC 1112 section 6.4, RFC 2464
and IEEE 802.1Q clause 9.
"""

from __future__ import annotations

import struct
from dataclasses import dataclass
from ipaddress import IPv4Address

from .malformed import Malformed
from .membership import Address

HEADER = struct.Struct("!6s6sH")
ETHERTYPE_IPV4 = 0x0800
ETHERTYPE_IPV6 = 0x86DD
ETHERTYPE_SLOW_PROTOCOLS = 0x8809
VLAN_ETHERTYPES = (0x8100, 0x88A8)
"""The EtherTypes of customer and service provider VLAN tags."""
MAC_LENGTH = 6

_TAG = struct.Struct("!HH")
_TAG_AT = 2 * MAC_LENGTH
_VLAN_BITS = 0x0FFF
_GROUP_PREFIX_V4 = 0x01005E000000
_GROUP_PREFIX_V6 = 0x333300000000


@dataclass(frozen=True, slots=True, kw_only=True)
class EthernetFrame:
    """A parsed frame. In a short frame, ``payload`` may include padding after the packet."""

    destination: bytes
    source: bytes
    ethertype: int
    payload: bytes


def multicast_mac(group: Address) -> bytes:
    """Return the multicast MAC address of a group. Several groups map to each MAC address.

    For IPv4, the MAC address is 01:00:5e plus the low 23 bits of the group, so 32 groups share an address
    (RFC 1112 section 6.4). For IPv6, it is 33:33 plus the low 32 bits (RFC 2464 section 7). Raises ValueError
    if ``group`` is not a multicast address.
    """
    if not group.is_multicast:
        msg = f"{group} is not a multicast group"
        raise ValueError(msg)
    if isinstance(group, IPv4Address):
        return (_GROUP_PREFIX_V4 | int(group) & 0x7FFFFF).to_bytes(MAC_LENGTH, "big")
    return (_GROUP_PREFIX_V6 | int(group) & 0xFFFFFFFF).to_bytes(MAC_LENGTH, "big")


def is_addressed_to(mac: bytes, frame: bytes) -> bool:
    """Return whether a frame is addressed to this MAC address or to a group."""
    return bool(frame[0] & 1) or frame[:MAC_LENGTH] == mac


def encode(frame: EthernetFrame) -> bytes:
    """Encode a frame without padding. Raises ValueError if a MAC address is not 6 bytes long."""
    if len(frame.destination) != MAC_LENGTH or len(frame.source) != MAC_LENGTH:
        raise ValueError("a MAC address must be 6 bytes long")
    return HEADER.pack(frame.destination, frame.source, frame.ethertype) + frame.payload


def encode_ip(packet: bytes, target: Address, source: bytes, destination: bytes | None = None) -> bytes:
    """Encode the frame for an IP packet to ``target``. The default destination is a group's MAC address."""
    mac = multicast_mac(target) if destination is None else destination
    ethertype = ETHERTYPE_IPV4 if target.version == 4 else ETHERTYPE_IPV6
    return encode(EthernetFrame(destination=mac, source=source, ethertype=ethertype, payload=packet))


def decode(data: bytes) -> EthernetFrame:
    """Parse a frame. Raises Malformed if the header is truncated."""
    if len(data) < HEADER.size:
        msg = f"truncated Ethernet header: expected {HEADER.size} bytes, got {len(data)}"
        raise Malformed(msg)
    destination, source, ethertype = HEADER.unpack_from(data)
    return EthernetFrame(
        destination=destination, source=source, ethertype=ethertype, payload=bytes(data[HEADER.size :])
    )


def tagged(frame: bytes, control: int, ethertype: int = VLAN_ETHERTYPES[0]) -> bytes:
    """Return the frame with a new outermost VLAN tag. ``control`` is the 16-bit priority and VLAN ID."""
    return frame[:_TAG_AT] + _TAG.pack(ethertype, control) + frame[_TAG_AT:]


def untagged(frame: bytes) -> tuple[tuple[int, ...], bytes]:
    """Return a frame's VLAN IDs, outermost first, and the frame without its tags.

    VLAN 0 is omitted, because such a tag only carries a priority (IEEE 802.1Q clause 6.9). A truncated tag is
    left in the frame.
    """
    at, vlans = _TAG_AT, []
    while len(frame) >= at + _TAG.size:
        kind, control = _TAG.unpack_from(frame, at)
        if kind not in VLAN_ETHERTYPES:
            break
        if control & _VLAN_BITS:
            vlans.append(control & _VLAN_BITS)
        at += _TAG.size
    return tuple(vlans), frame if at == _TAG_AT else frame[:_TAG_AT] + frame[at:]
