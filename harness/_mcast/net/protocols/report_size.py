"""Split group records across as many reports as the MTU requires.

The splitting follows RFC 3376 section 4.2.16 and RFC 3810 section 5.2.15. Where the RFCs leave a choice, it
follows Linux (net/ipv4/igmp.c): a record starts in the remaining space of a report if at least one of its
sources fits.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from ..wire.membership import EXCLUDE_RECORDS, GroupRecord

_HEAD = 4
"""The size, in octets, of the fields that precede the group address in a group record.

These fields are the record type, the auxiliary data length and the number of sources.
"""


def reports(records: tuple[GroupRecord, ...], room: int) -> list[tuple[GroupRecord, ...]]:
    """Distribute group records over as many reports as necessary, and return the records of each report.

    ``room`` is the space available for records in one report, in octets.
    """
    if sum(map(_length, records)) <= room:
        return [records]
    found: list[list[GroupRecord]] = [[]]
    left = room
    for record in records:
        for part in _parts(record, left, room):
            if _length(part) > left and found[-1]:
                found.append([])
                left = room
            found[-1].append(part)
            left -= _length(part)
    return [tuple(report) for report in found]


def _parts(record: GroupRecord, left: int, room: int) -> Iterator[GroupRecord]:
    """Split a group record into parts that fit into consecutive reports.

    ``left`` is the space remaining in the current report, and ``room`` is the space in each later report,
    both in octets.
    """
    if record.type in EXCLUDE_RECORDS:
        # These records are truncated instead of split, because the second record would replace the first.
        yield replace(record, sources=record.sources[: _sources_in(room, record)])
        return
    first, fits = 0, _sources_in(left, record)
    while len(record.sources) - first > fits:
        if fits:
            yield replace(record, sources=record.sources[first : first + fits])
        first, fits = first + fits, max(1, _sources_in(room, record))
    yield replace(record, sources=record.sources[first:])


def _length(record: GroupRecord) -> int:
    return _HEAD + _width(record) * (1 + len(record.sources))


def _sources_in(room: int, record: GroupRecord) -> int:
    return max(0, (room - _HEAD) // _width(record) - 1)


def _width(record: GroupRecord) -> int:
    return record.group.max_prefixlen // 8
