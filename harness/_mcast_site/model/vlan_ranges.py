"""VLAN lists and ranges in the notations that vendors use, such as ``1-4,7`` and ``1 to 4 7``."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable

from _mcast.algorithms import merged

MAX_VLAN_ID = 4094
ALL_VLANS = frozenset(range(1, MAX_VLAN_ID + 1))
_LIST = re.compile(r"\d{1,4}(?: ?(?:-|to) ?\d{1,4})?(?:[ ,]+\d{1,4}(?: ?(?:-|to) ?\d{1,4})?)*")


def vlans(text: str) -> tuple[int, ...] | None:
    """Return the sorted IDs in a VLAN list, or None if the list is malformed or an ID is out of range."""
    text = text.strip()
    if not _LIST.fullmatch(text):
        return None
    found: set[int] = set()
    for first, last in re.findall(r"(\d+)(?: ?(?:-|to) ?(\d+))?", text):
        numbers = range(int(first), int(last or first) + 1)
        if not numbers or numbers[0] < 1 or numbers[-1] > MAX_VLAN_ID:
            return None
        found.update(numbers)
    return tuple(sorted(found))


def merge_ranges(ranges: Iterable[tuple[int, int]]) -> tuple[tuple[int, int], ...]:
    """Sort inclusive ranges of integers, and join those that overlap or adjoin."""
    return tuple(merged(ranges, 1))


def format_ranges(numbers: Iterable[int]) -> str:
    """Format numbers as a list of ranges, such as ``1-4,7``."""
    parts = merge_ranges((number, number) for number in numbers)
    return ",".join(str(first) if first == last else f"{first}-{last}" for first, last in parts)


def format_vlans(numbers: Collection[int]) -> str:
    """Format VLAN IDs as in ``VLAN 7`` or ``VLANs 1-4,7``."""
    return f"VLAN{'s' * (len(numbers) > 1)} {format_ranges(numbers)}"
