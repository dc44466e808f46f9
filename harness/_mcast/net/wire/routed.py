"""Rewrite frames as a forwarding router does: decrement the TTL and replace the source MAC address.

Follows RFC 1812 section 5.3.1, RFC 1141 (incremental checksum update) and RFC 8200 section 3.
"""

from __future__ import annotations

from ipaddress import IPv6Address

from .ethernet import ETHERTYPE_IPV4, ETHERTYPE_IPV6, HEADER, MAC_LENGTH
from .ipv4 import address_of
from .malformed import Malformed
from .membership import Address

_TTL_AT, _CHECKSUM_AT, _DESTINATION_AT = HEADER.size + 8, HEADER.size + 10, HEADER.size + 16
_HOPS_AT, _DESTINATION6_AT = HEADER.size + 7, HEADER.size + 24
_SHORTEST = {ETHERTYPE_IPV4: HEADER.size + 20, ETHERTYPE_IPV6: HEADER.size + 40}
_TTL_CHECKSUM_STEP = 0x0100
"""The amount by which the IPv4 header checksum changes when the TTL is decremented by 1.

The TTL is the high octet of a 16-bit header word.
"""


def destination_and_hops(frame: bytes) -> tuple[Address, int]:
    """Return the destination and the TTL or hop limit. Raises Malformed if the frame is not IP."""
    kind = _kind(frame)
    if kind == ETHERTYPE_IPV4:
        return address_of(bytes(frame[_DESTINATION_AT : _DESTINATION_AT + 4])), frame[_TTL_AT]
    return IPv6Address(bytes(frame[_DESTINATION6_AT : _DESTINATION6_AT + 16])), frame[_HOPS_AT]


def source_of(frame: bytes) -> Address:
    """Return the source address, which precedes the destination. Raises Malformed if the frame is not IP."""
    if _kind(frame) == ETHERTYPE_IPV4:
        return address_of(bytes(frame[_DESTINATION_AT - 4 : _DESTINATION_AT]))
    return IPv6Address(bytes(frame[_DESTINATION6_AT - 16 : _DESTINATION6_AT]))


def forwarded(frame: bytes, mac: bytes) -> bytes:
    """Rewrite a frame as a router does when forwarding it from an interface with the given MAC address.

    The destination MAC address is unchanged, because a group maps to the same address on every network.
    Raises Malformed if the frame is not IP, and ValueError if the TTL is too low for forwarding.
    """
    kind = _kind(frame)
    hops_at = _TTL_AT if kind == ETHERTYPE_IPV4 else _HOPS_AT
    if frame[hops_at] <= 1:
        msg = f"a packet with a TTL of {frame[hops_at]} cannot be forwarded"
        raise ValueError(msg)
    changed = bytearray(frame)
    changed[MAC_LENGTH : 2 * MAC_LENGTH] = mac
    changed[hops_at] -= 1
    if kind == ETHERTYPE_IPV4:
        total = int.from_bytes(frame[_CHECKSUM_AT : _CHECKSUM_AT + 2], "big") + _TTL_CHECKSUM_STEP
        changed[_CHECKSUM_AT : _CHECKSUM_AT + 2] = ((total + (total >> 16)) & 0xFFFF).to_bytes(2, "big")
    return bytes(changed)


def _kind(frame: bytes) -> int:
    kind = int.from_bytes(frame[2 * MAC_LENGTH : HEADER.size], "big")
    if len(frame) < _SHORTEST.get(kind, len(frame) + 1):
        raise Malformed("the frame does not contain a complete IP header")
    return kind
