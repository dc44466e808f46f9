"""Source lists and group records, which have the same layout in IGMPv3 and MLDv2.

Only the address length differs, so the family is passed as an argument. The IGMP and MLD codecs handle the
enclosing messages. Follows RFC 9776 section 4.2 and RFC 9777 section 5.2.
"""

from __future__ import annotations

import struct
from collections.abc import Iterable
from functools import lru_cache
from ipaddress import ip_address

from .malformed import Malformed
from .membership import Address, GroupRecord, RecordType

_HEAD = struct.Struct("!BBH")


def count_field(items: tuple[object, ...]) -> int:
    """Return the length of a source list or record list, for use in a 16-bit count field.

    Raises ValueError if the length does not fit in the field.
    """
    if len(items) > 0xFFFF:
        msg = f"cannot encode a count of {len(items)} in a 16-bit field"
        raise ValueError(msg)
    return len(items)


def encode_addresses(addresses: Iterable[Address]) -> bytes:
    """Concatenate the packed addresses."""
    return b"".join(address.packed for address in addresses)


@lru_cache(maxsize=1 << 16)
def _address(packed: bytes) -> Address:
    return ip_address(packed)


def decode_addresses(data: bytes, at: int, count: int, family: type[Address]) -> tuple[Address, ...]:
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
        + encode_addresses(record.sources)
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
        (group,) = decode_addresses(data, at + _HEAD.size, 1, family)
        found = decode_addresses(data, at + _HEAD.size + width, sources, family)
        at += _HEAD.size + width * (1 + sources) + 4 * auxiliary_words
        if RecordType.IS_IN <= kind <= RecordType.BLOCK:
            records.append(GroupRecord(type=RecordType(kind), group=group, sources=found))
    if at > len(data):
        raise Malformed("the auxiliary data of a group record extends past the end of the report")
    return tuple(records)
