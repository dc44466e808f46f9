"""Source lists, group records and query fields, which have the same layout in IGMPv3 and MLDv2.

Only the address length differs, so the family is passed as an argument. The IGMP and MLD codecs handle the
enclosing messages. Follows RFC 9776 sections 4.1 and 4.2, and RFC 9777 sections 5.1 and 5.2.
"""

from __future__ import annotations

import struct
from collections.abc import Iterable
from dataclasses import replace
from functools import lru_cache
from ipaddress import IPv4Address, ip_address

from .malformed import Malformed
from .membership import Address, GroupRecord, Query, RecordType
from .timecode import SHORT, whole_units

_HEAD = struct.Struct("!BBH")
_QUERY_TAIL = struct.Struct("!BBH")


def count_field(items: tuple[object, ...]) -> int:
    """Return the length of a source list or record list, for use in a 16-bit count field.

    Raises ValueError if the length does not fit in the field.
    """
    if len(items) > 0xFFFF:
        msg = f"cannot encode a count of {len(items)} in a 16-bit field"
        raise ValueError(msg)
    return len(items)


def _encode_addresses(addresses: Iterable[Address]) -> bytes:
    """Concatenate the packed addresses."""
    return b"".join(address.packed for address in addresses)


@lru_cache(maxsize=1 << 16)
def _address(packed: bytes) -> Address:
    return ip_address(packed)


def _decode_addresses(data: bytes, at: int, count: int, family: type[Address]) -> tuple[Address, ...]:
    """Parse ``count`` addresses at offset ``at``. Raises Malformed if the message is too short."""
    width = family(0).max_prefixlen // 8
    end = at + width * count
    if end > len(data):
        raise Malformed("a source list extends past the end of the message")
    return tuple(_address(data[start : start + width]) for start in range(at, end, width))


def encode_records(records: tuple[GroupRecord, ...]) -> bytes:
    """Encode a sequence of group records without auxiliary data."""
    return b"".join(
        _HEAD.pack(record.type, 0, count_field(record.sources))
        + record.group.packed
        + _encode_addresses(record.sources)
        for record in records
    )


def decode_records(data: bytes, at: int, count: int, family: type[Address]) -> tuple[GroupRecord, ...]:
    """Parse ``count`` group records at offset ``at``, dropping unknown types (RFC 9776 section 4.2.13).

    Auxiliary data is skipped. Raises Malformed if the message is too short.
    """
    width = family(0).max_prefixlen // 8
    records = []
    for _ in range(count):
        if at + _HEAD.size + width > len(data):
            raise Malformed("a group record extends past the end of the report")
        kind, auxiliary_words, sources = _HEAD.unpack_from(data, at)
        (group,) = _decode_addresses(data, at + _HEAD.size, 1, family)
        found = _decode_addresses(data, at + _HEAD.size + width, sources, family)
        at += _HEAD.size + width * (1 + sources) + 4 * auxiliary_words
        if RecordType.IS_IN <= kind <= RecordType.BLOCK:
            records.append(GroupRecord(type=RecordType(kind), group=group, sources=found))
    if at > len(data):
        raise Malformed("the auxiliary data of a group record extends past the end of the report")
    return tuple(records)


def encode_query_tail(query: Query) -> bytes:
    """Encode the fields that follow the group address in an IGMPv3 or MLDv2 query."""
    robustness = query.robustness if query.robustness <= 7 else 0  # RFC 9776 section 4.1.6
    flags = (0x08 if query.suppress else 0) | robustness
    interval = SHORT.encode(whole_units(query.query_interval_s, 1))
    return _QUERY_TAIL.pack(flags, interval, count_field(query.sources)) + _encode_addresses(query.sources)


def decode_query_tail(data: bytes, at: int, family: type[Address], head: Query) -> Query:
    """Complete a query with the fields at offset ``at``. Raises Malformed if the message is too short."""
    if len(data) < at + _QUERY_TAIL.size:
        msg = f"invalid {'IGMP' if family is IPv4Address else 'MLD'} query length of {len(data)} bytes"
        raise Malformed(msg)
    flags, interval, count = _QUERY_TAIL.unpack_from(data, at)
    return replace(
        head,
        sources=_decode_addresses(data, at + _QUERY_TAIL.size, count, family),
        robustness=flags & 0x07,
        query_interval_s=float(SHORT.decode(interval)),
        suppress=bool(flags & 0x08),
    )
