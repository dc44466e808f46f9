"""Restore the chronological order of a host's log entries.

Logs arrive newest first (``journalctl -r``), and as rotated files that were concatenated in any order.

Entries are sorted in batches of 20,000 for each host, so the older events of a longer, unordered log may have
gaps.
"""

import re
from collections.abc import Sequence
from itertools import pairwise

from _mcast_site.facts.event_kinds import EventKind, LineOrder
from .rules import Entry, Handling

_JITTER_S = 60.0
"""The largest step back in time that is not reported. Syslog daemons write some messages late."""
_RING_NUMBER = re.compile(r"[.:]([0-9a-f]+)$")


def sort_entries(entries: Sequence[Entry], previous_s: float) -> tuple[Sequence[Entry], LineOrder]:
    """Return the entries oldest first, and the order in which they were found.

    Entries with the same timestamp keep their order, unless the whole log is reversed. ``previous_s`` is the
    time at which the previous batch of the same log ended.
    """
    times = _times(entries)
    order = LineOrder.OLDEST_FIRST
    if _is_reversed(entries, times):
        entries, order = _reverse(entries), LineOrder.NEWEST_FIRST
        times = _times(entries)
    elif times and previous_s - times[0] > _JITTER_S:
        order = LineOrder.MIXED
    if times == sorted(times):
        return entries, order
    if any(before_s - after_s > _JITTER_S for before_s, after_s in pairwise(times)):
        order = LineOrder.MIXED
    keyed = []
    latest_s = times[0]
    for entry in entries:
        latest_s = entry[3] or latest_s  # An undated entry stays after its predecessor.
        keyed.append((latest_s, entry))
    keyed.sort(key=lambda item: item[0])
    return [entry for _, entry in keyed], order


def _times(entries: Sequence[Entry]) -> list[float]:
    return [time_s for _, _, _, time_s, _ in entries if time_s is not None]


def _reverse(entries: Sequence[Entry]) -> list[Entry]:
    """Reverse the entries. The journal's boot marker has no timestamp, and gets the time of its successor."""
    result = []
    later_s = None
    for message, number, text, time_s, count in entries:
        if message.meaning is not EventKind.BOOT or message.detail or later_s is None:
            later_s = time_s
        result.append((message, number, text, later_s, count))
    return result[::-1]


def _is_reversed(entries: Sequence[Entry], times: Sequence[float]) -> bool:
    """Return whether most steps from one entry to the next go backwards.

    If the timestamps are missing or equal, the ring numbers show the direction,
    because they only increase.
    """
    surplus = _backward_surplus(times) or _backward_surplus(_ring_numbers(entries))
    if surplus != 1:
        return surplus > 1
    # Two excerpts can also cause a single step back. Corosync lists the members after it announces a ring.
    parts = [entry[0].meaning for entry in entries if entry[0].meaning is Handling.MEMBERS or _ring(entry)]
    return bool(parts) and (parts[0], parts[-1]) == (Handling.MEMBERS, EventKind.MEMBERSHIP)


def _backward_surplus(values: Sequence[float]) -> int:
    """Return how many more steps decrease the value than increase it."""
    return sum((before > after) - (before < after) for before, after in pairwise(values))


def _ring(entry: Entry) -> re.Match[str] | None:
    message = entry[0]
    return _RING_NUMBER.search(message.detail) if message.meaning is EventKind.MEMBERSHIP else None


def _ring_numbers(entries: Sequence[Entry]) -> list[int]:
    # The decimal numbers of corosync 2 keep their order when they are read as hexadecimal.
    return [int(ring[1], 16) for ring in map(_ring, entries) if ring]
