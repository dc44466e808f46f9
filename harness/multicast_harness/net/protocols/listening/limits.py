"""Limits on a listener's memory use, and a bounded table that enforces them.

A listener runs on untrusted networks, where any host can send anything. When a table is full, new entries are
counted but not stored, and the summary reports this.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Generic, TypeVar

MAX_NETWORKS = 64
"""Combinations of protocol and VLAN. A host port is not expected to carry more VLANs than this."""
MAX_QUERIERS = 64
"""Queriers per network. Equal to the number that the election tracks."""
MAX_GROUPS = 2048
"""Reported groups, across all networks."""
MAX_HOSTS = 8192
"""Group members, across all groups."""
MAX_SOURCES = 64
"""Sources per host and group. By default, Linux allows 10 for IPv4 and 64 for IPv6."""
MAX_STREAMS = 4096
"""Pairs of source and group that carry data."""
MAX_ROUTERS = 64
MAX_ERROR_KINDS = 64
MAX_TIMESTAMPS = 16
"""Query timestamps per querier. The first ones are stored, and the latest is stored separately."""

K = TypeVar("K")
V = TypeVar("V")


class BoundedTable(Generic[K, V]):
    """A dictionary with a maximum size. ``refused`` counts the rejected insertions."""

    __slots__ = ("_capacity", "_items", "refused")

    def __init__(self, most: int) -> None:
        self._items: dict[K, V] = {}
        self._capacity = most
        self.refused = 0

    def __len__(self) -> int:
        return len(self._items)

    def __contains__(self, key: K) -> bool:
        return key in self._items

    def get(self, key: K) -> V | None:
        """Return the value for a key, or None if it is absent."""
        return self._items.get(key)

    def get_or_create(self, key: K, make: Callable[[], V]) -> V | None:
        """Return the value for a key, creating it with ``make`` if it is absent.

        If the table is full, count the rejection and return None.
        """
        found = self._items.get(key)
        if found is None:
            if len(self._items) >= self._capacity:
                self.refused += 1
                return None
            found = self._items[key] = make()
        return found

    def values(self) -> Iterator[V]:
        """Iterate over the values in insertion order."""
        return iter(self._items.values())

    def items(self) -> Iterator[tuple[K, V]]:
        """Iterate over the keys and values in insertion order."""
        return iter(self._items.items())
