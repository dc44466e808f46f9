"""A stateless codec for IGMP versions 1 to 3 and the Ethernet frames that carry them.

Times are in seconds and are quantised to the wire format: tenths of a second for the max response time and
whole seconds for the query interval, with version 3's floating-point encoding from 128 units upwards. Values
are rounded up, so that a host never gets less time than intended.

Follows RFC 1112 appendix I, RFC 2236 section 2 and RFC 9776 section 4 (wire-compatible with RFC 3376).
"""

from __future__ import annotations

import struct
from ipaddress import IPv4Address
from typing import assert_never

from . import ethernet, ipv4, membership
from .checksum import checksum, with_checksum
from .malformed import Malformed, UnknownType
from .membership import Address, ControlFrame, Leave, Message, Query, RecordReport, Report
from .records import count_field, decode_query_tail, decode_records, encode_query_tail, encode_records
from .timecode import SHORT, whole_units

ALL_HOSTS = IPv4Address("224.0.0.1")
ALL_ROUTERS = IPv4Address("224.0.0.2")
ALL_V3_ROUTERS = IPv4Address("224.0.0.22")
DESTINATIONS = (ALL_HOSTS, ALL_ROUTERS, ALL_V3_ROUTERS)

_NO_GROUP = IPv4Address(0)
_TYPE_QUERY, _TYPE_REPORT_V1, _TYPE_REPORT_V2, _TYPE_LEAVE, _TYPE_REPORT_V3 = 0x11, 0x12, 0x16, 0x17, 0x22
_BASE = struct.Struct("!BBH4s")
_REPORT_V3 = struct.Struct("!BBHHH")
_LONGEST_CODE_V2 = 255
_V1_RESPONSE_S = 10.0  # RFC 2236 section 4: a code of 0 is version 1 and means 100 tenths
_TTL, _TOS_INTERNETWORK_CONTROL = 1, 0xC0


def representable_response_s(seconds: float, version: int) -> float:
    """Round a max response time to the value that hosts decode from an IGMP query of this version."""
    if version == 1:
        return _V1_RESPONSE_S
    code = _response_code(seconds, version)
    return (SHORT.decode(code) if version == 3 else code) / 10


def encode(message: Message) -> bytes:
    """Encode a message as an IGMP payload, including its checksum.

    Raises ValueError if the version cannot express the message, a time or count is out of range, or an
    address is IPv6.
    """
    for address in membership.addresses(message):
        _ipv4(address)
    match message:
        case Query():
            data = _encode_query(message)
        case Report(version=1 | 2):
            kind = _TYPE_REPORT_V1 if message.version == 1 else _TYPE_REPORT_V2
            data = _BASE.pack(kind, 0, 0, message.group.packed)
        case Report():
            msg = f"a single-group IGMP report must be version 1 or 2, got version {message.version}"
            raise ValueError(msg)
        case RecordReport():
            head = _REPORT_V3.pack(_TYPE_REPORT_V3, 0, 0, 0, count_field(message.records))
            data = head + encode_records(message.records)
        case Leave():
            data = _BASE.pack(_TYPE_LEAVE, 0, 0, message.group.packed)
        case _:
            assert_never(message)
    return with_checksum(data)


def decode(data: bytes) -> Message:
    """Parse an IGMP payload.

    Trailing bytes are included in the checksum but otherwise ignored (RFC 9776 sections 4.1.10 and 4.2.11).
    Records of unknown type are ignored too (section 4.2.13). Raises Malformed, or UnknownType for an intact
    message of an unsupported type.
    """
    if len(data) < _BASE.size:
        msg = f"truncated IGMP message: expected at least {_BASE.size} bytes, got {len(data)}"
        raise Malformed(msg)
    if checksum(data):
        raise Malformed("invalid IGMP checksum")
    kind, code, _, packed = _BASE.unpack_from(data)
    if kind == _TYPE_QUERY:
        return _decode_query(data, code, ipv4.address_of(packed))
    if kind == _TYPE_REPORT_V3:
        count = _REPORT_V3.unpack_from(data)[4]
        return RecordReport(records=decode_records(data, _REPORT_V3.size, count, IPv4Address))
    if kind in (_TYPE_REPORT_V1, _TYPE_REPORT_V2):
        return Report(version=1 if kind == _TYPE_REPORT_V1 else 2, group=ipv4.address_of(packed))
    if kind == _TYPE_LEAVE:
        return Leave(group=ipv4.address_of(packed))
    msg = f"unsupported IGMP message type {kind:#04x}"
    raise UnknownType(msg)


def igmp_frame(
    message: Message,
    *,
    source_mac: bytes,
    source: IPv4Address,
    destination: IPv4Address | None = None,
    destination_mac: bytes | None = None,
    hops: int = _TTL,
    router_alert: bool = True,
) -> bytes:
    """Build the Ethernet frame for an IGMP message.

    By default the packet has TTL 1, ToS 0xC0 and Router Alert (RFC 9776 section 4). The defaults can be
    overridden to build a non-conforming frame. ``destination`` defaults to the group for version 1 and 2
    reports and group-specific queries, 224.0.0.1 for general queries, 224.0.0.2 for leaves and 224.0.0.22 for
    version 3 reports.

    Raises ValueError if the destination is not multicast and ``destination_mac`` is not given, or if the
    message cannot be encoded.
    """
    payload = encode(message)
    target = destination or _ipv4(membership.default_destination(message, DESTINATIONS))
    packet = ipv4.Ipv4Packet(
        source=source,
        destination=target,
        protocol=ipv4.PROTOCOL_IGMP,
        ttl=hops,
        tos=_TOS_INTERNETWORK_CONTROL,
        router_alert=router_alert,
        payload=payload,
    )
    return ethernet.encode_ip(ipv4.encode(packet), target, source_mac, destination_mac)


def parse_igmp_frame(frame: bytes) -> ControlFrame | None:
    """Parse an Ethernet frame that carries IGMP.

    Return None if the frame carries another protocol. Raises Malformed if the frame is malformed.
    """
    outer = ethernet.decode(frame)
    if outer.ethertype != ethernet.ETHERTYPE_IPV4 or not ipv4.carries(outer.payload, ipv4.PROTOCOL_IGMP):
        return None
    packet = ipv4.decode(outer.payload)
    return ControlFrame(
        source_mac=outer.source,
        source=packet.source,
        destination=packet.destination,
        hops=packet.ttl,
        traffic_class=packet.tos,
        router_alert=packet.router_alert,
        message=decode(packet.payload),
    )


def _ipv4(address: Address) -> IPv4Address:
    if isinstance(address, IPv4Address):
        return address
    msg = f"IGMP requires IPv4 addresses, got {address}"
    raise ValueError(msg)


def _check_query(query: Query) -> None:
    """Raise ValueError if a query cannot be expressed in its IGMP version.

    See RFC 1112 appendix I and RFC 2236 section 2.
    """
    if query.version not in (1, 2, 3):
        msg = f"unsupported IGMP query version {query.version}"
        raise ValueError(msg)
    if query.version == 1 and query.group is not None:
        raise ValueError("an IGMPv1 query cannot specify a group")
    if query.version == 2 and query.max_response_s <= 0:
        raise ValueError(
            "an IGMPv2 query cannot have a max response time of 0, which denotes an IGMPv1 query"
        )
    if query.version != 3 and (query.sources or query.robustness or query.query_interval_s or query.suppress):
        raise ValueError("sources, robustness, the query interval and the S flag require IGMPv3")


def _encode_query(query: Query) -> bytes:
    _check_query(query)
    group = (query.group or _NO_GROUP).packed
    head = _BASE.pack(_TYPE_QUERY, _response_code(query.max_response_s, query.version), 0, group)
    if query.version != 3:
        return head
    return head + encode_query_tail(query)


def _decode_query(data: bytes, code: int, group: IPv4Address) -> Query:
    """Parse a query, determining its version from its length (RFC 9776 section 7.1)."""
    named = None if group == _NO_GROUP else group
    if len(data) == _BASE.size:
        if code == 0:
            return Query(version=1)
        return Query(version=2, group=named, max_response_s=code / 10)
    head = Query(version=3, group=named, max_response_s=SHORT.decode(code) / 10)
    return decode_query_tail(data, _BASE.size, IPv4Address, head)


def _response_code(seconds: float, version: int) -> int:
    """Encode a query's max response time in tenths of a second, rounded up.

    A positive time never becomes the special value 0.
    """
    if version == 1:
        return 0
    tenths = whole_units(seconds, 10)
    if version == 3:
        return SHORT.encode(max(tenths, 1) if seconds > 0 else tenths)
    if tenths > _LONGEST_CODE_V2:
        msg = (
            f"the max response time of an IGMPv2 query must be at most {_LONGEST_CODE_V2 / 10} s, got "
            f"{seconds} s"
        )
        raise ValueError(msg)
    return max(tenths, 1)
