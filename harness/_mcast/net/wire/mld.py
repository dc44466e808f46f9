"""A stateless codec for MLD versions 1 and 2 and the Ethernet frames that carry them.

It mirrors the functions of the IGMP codec. Times are in seconds and are rounded up to the wire format:
milliseconds for the max response delay, with version 2's floating-point encoding from 32768 ms upwards, and
whole seconds for the query interval.

Follows RFC 2710 section 3 and RFC 9777 section 5 (wire-compatible with RFC 3810), over ICMPv6 (RFC 4443) with
hop limit 1 and a hop-by-hop Router Alert option (RFC 2711).
"""

from __future__ import annotations

import struct
from ipaddress import IPv6Address
from typing import assert_never

from . import ethernet, ipv6, membership
from .checksum import checksum, pseudo_header, with_checksum
from .malformed import Malformed, UnknownType
from .membership import Address, ControlFrame, Leave, Message, Query, RecordReport, Report
from .records import count_field, decode_query_tail, decode_records, encode_query_tail, encode_records
from .timecode import LONG, whole_units

ALL_NODES = IPv6Address("ff02::1")
ALL_ROUTERS = IPv6Address("ff02::2")
ALL_V2_ROUTERS = IPv6Address("ff02::16")
DESTINATIONS = (ALL_NODES, ALL_ROUTERS, ALL_V2_ROUTERS)

_NO_GROUP = IPv6Address(0)
_TYPE_QUERY, _TYPE_REPORT_V1, _TYPE_DONE, _TYPE_REPORT_V2 = 130, 131, 132, 143
TYPES = (_TYPE_QUERY, _TYPE_REPORT_V1, _TYPE_DONE, _TYPE_REPORT_V2)
"""The ICMPv6 types that belong to MLD."""
_TYPE_OCTETS = tuple(bytes([kind]) for kind in TYPES)
_BASE = struct.Struct("!BBHHH16s")
_REPORT_V2 = struct.Struct("!BBHHH")
_LONGEST_DELAY_V1 = 65535
_HOP_LIMIT = 1


def representable_response_s(seconds: float, version: int) -> float:
    """Round a max response delay to the value that hosts decode from an MLD query of this version."""
    code = _response_code(seconds, version)
    return (LONG.decode(code) if version == 2 else code) / 1000


def encode(message: Message, *, source: IPv6Address, destination: IPv6Address) -> bytes:
    """Encode an ICMPv6 message. The checksum covers the packet's source and destination addresses.

    Raises ValueError if the version cannot express the message, a time or count is out of range, or an
    address is IPv4.
    """
    for address in membership.addresses(message):
        _ipv6(address)
    match message:
        case Query():
            data = _encode_query(message)
        case Report(version=1):
            data = _BASE.pack(_TYPE_REPORT_V1, 0, 0, 0, 0, message.group.packed)
        case Report():
            msg = f"a single-group MLD report must be version 1, got version {message.version}"
            raise ValueError(msg)
        case RecordReport():
            head = _REPORT_V2.pack(_TYPE_REPORT_V2, 0, 0, 0, count_field(message.records))
            data = head + encode_records(message.records)
        case Leave():
            data = _BASE.pack(_TYPE_DONE, 0, 0, 0, 0, message.group.packed)
        case _:
            assert_never(message)
    return with_checksum(data, before=_pseudo_header(source, destination, data))


def decode(data: bytes, *, source: IPv6Address, destination: IPv6Address) -> Message:
    """Parse an MLD message. The packet's source and destination addresses are needed for the checksum.

    Trailing bytes are included in the checksum but otherwise ignored (RFC 9777 sections 5.1.12 and 5.2.11).
    Records of unknown type are ignored too (section 5.2.12). Raises Malformed for invalid data, or
    UnknownType for an intact message of an unsupported type.
    """
    if len(data) < _REPORT_V2.size:
        msg = f"truncated MLD message: expected at least {_REPORT_V2.size} bytes, got {len(data)}"
        raise Malformed(msg)
    if checksum(_pseudo_header(source, destination, data) + data):
        raise Malformed("invalid ICMPv6 checksum")
    kind = data[0]
    if kind not in TYPES:
        msg = f"ICMPv6 type {kind} is not an MLD message"
        raise UnknownType(msg)
    if kind == _TYPE_REPORT_V2:
        count = _REPORT_V2.unpack_from(data)[4]
        return RecordReport(records=decode_records(data, _REPORT_V2.size, count, IPv6Address))
    if len(data) < _BASE.size:
        msg = f"truncated MLD message of type {kind}: expected at least {_BASE.size} bytes, got {len(data)}"
        raise Malformed(msg)
    _, _, _, code, _, packed = _BASE.unpack_from(data)
    group = IPv6Address(packed)
    if kind == _TYPE_QUERY:
        return _decode_query(data, code, group)
    return Report(version=1, group=group) if kind == _TYPE_REPORT_V1 else Leave(group=group)


def mld_frame(
    message: Message,
    *,
    source_mac: bytes,
    source: IPv6Address,
    destination: IPv6Address | None = None,
    destination_mac: bytes | None = None,
    hops: int = _HOP_LIMIT,
    router_alert: bool = True,
) -> bytes:
    """Build the Ethernet frame for an MLD message.

    By default the packet has hop limit 1 and Router Alert (RFC 9777 section 5). The defaults can be
    overridden to build a non-conforming frame. ``destination`` defaults to the group for version 1 reports
    and group-specific queries, ff02::1 for general queries, ff02::2 for Done messages and ff02::16 for
    version 2 reports.

    Raises ValueError if the destination is not multicast and ``destination_mac`` is not given, or if the
    message cannot be encoded.
    """
    target = destination or _ipv6(membership.default_destination(message, DESTINATIONS))
    packet = ipv6.Ipv6Packet(
        source=source,
        destination=target,
        protocol=ipv6.PROTOCOL_ICMPV6,
        hop_limit=hops,
        router_alert=router_alert,
        payload=encode(message, source=source, destination=target),
    )
    return ethernet.encode_ip(ipv6.encode(packet), target, source_mac, destination_mac)


def parse_mld_frame(frame: bytes) -> ControlFrame | None:
    """Parse an Ethernet frame that carries MLD. Raises Malformed if the frame is malformed.

    Return None for any other frame, including other ICMPv6 messages such as neighbour discovery.
    """
    outer = ethernet.decode(frame)
    if outer.ethertype != ethernet.ETHERTYPE_IPV6:
        return None
    packet = ipv6.decode(outer.payload)
    if packet.protocol != ipv6.PROTOCOL_ICMPV6 or packet.payload[:1] not in _TYPE_OCTETS:
        return None
    return ControlFrame(
        source_mac=outer.source,
        source=packet.source,
        destination=packet.destination,
        hops=packet.hop_limit,
        traffic_class=packet.traffic_class,
        router_alert=packet.router_alert,
        message=decode(packet.payload, source=packet.source, destination=packet.destination),
    )


def _pseudo_header(source: IPv6Address, destination: IPv6Address, data: bytes) -> bytes:
    return pseudo_header(source, destination, len(data), ipv6.PROTOCOL_ICMPV6)


def _ipv6(address: Address) -> IPv6Address:
    if isinstance(address, IPv6Address):
        return address
    msg = f"MLD requires IPv6 addresses, got {address}"
    raise ValueError(msg)


def _encode_query(query: Query) -> bytes:
    code = _response_code(query.max_response_s, query.version)
    head = _BASE.pack(_TYPE_QUERY, 0, 0, code, 0, (query.group or _NO_GROUP).packed)
    if query.version == 1:
        if query.sources or query.robustness or query.query_interval_s or query.suppress:
            raise ValueError("sources, robustness, the query interval and the S flag require MLDv2")
        return head
    return head + encode_query_tail(query)


def _decode_query(data: bytes, code: int, group: IPv6Address) -> Query:
    """Parse a query, determining its version from its length (RFC 9777 section 8.1)."""
    named = None if group == _NO_GROUP else group
    if len(data) == _BASE.size:
        return Query(version=1, group=named, max_response_s=code / 1000)
    head = Query(version=2, group=named, max_response_s=LONG.decode(code) / 1000)
    return decode_query_tail(data, _BASE.size, IPv6Address, head)


def _response_code(seconds: float, version: int) -> int:
    """Encode a query's max response delay in milliseconds, rounded up. A positive delay never becomes 0."""
    if version not in (1, 2):
        msg = f"unsupported MLD query version {version}"
        raise ValueError(msg)
    milliseconds = whole_units(seconds, 1000)
    if seconds > 0:
        milliseconds = max(milliseconds, 1)
    if version == 2:
        return LONG.encode(milliseconds)
    if not 0 <= milliseconds <= _LONGEST_DELAY_V1:
        longest_s = _LONGEST_DELAY_V1 / 1000
        msg = f"the max response delay of an MLDv1 query must be at most {longest_s} s, got {seconds} s"
        raise ValueError(msg)
    return milliseconds
