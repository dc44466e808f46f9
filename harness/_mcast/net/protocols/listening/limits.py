"""Limits on a listener's memory use, and a bounded table that enforces them.

A listener runs on untrusted networks, where any host can send anything. When a table is full, new entries are
counted but not stored, and the listener's summary reports the omission.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

MAX_NETWORKS = 64
"""The maximum number of combinations of protocol and VLAN that a listener tracks.

A host port is not expected to carry more VLANs than this.
"""
MAX_QUERIERS = 64
"""The maximum number of queriers that a listener tracks per protocol and VLAN.

The querier election uses the same limit.
"""
MAX_GROUPS = 2048
"""The maximum total number of reported groups that a listener tracks."""
MAX_HOSTS = 8192
"""The maximum total number of group members that a listener tracks."""
MAX_SOURCES = 64
"""The maximum number of sources that a listener stores per host and group.

By default, Linux allows 10 for IPv4 and 64 for IPv6.
"""
MAX_STREAMS = 4096
"""The maximum number of data streams, each a pair of source and group, that a listener tracks."""
MAX_ROUTERS = 64
MAX_ERROR_KINDS = 64
MAX_TIMESTAMPS = 16
"""The maximum number of query timestamps that a listener stores per querier.

The timestamps of the first queries are kept. The time of the most recent query is stored separately.
"""

K = TypeVar("K")
V = TypeVar("V")


class BoundedTable(dict[K, V]):
    """A dictionary that ``get_or_create`` fills up to a maximum size. ``refused`` counts the rejections."""

    __slots__ = ("_capacity", "refused")

    def __init__(self, most: int) -> None:
        super().__init__()
        self._capacity = most
        self.refused = 0

    def get_or_create(self, key: K, make: Callable[[], V]) -> V | None:
        """Return the value for a key, creating the value with ``make`` if the key is absent.

        If the table is full, count the rejection and return None.
        """
        found = self.get(key)
        if found is None:
            if len(self) >= self._capacity:
                self.refused += 1
                return None
            found = self[key] = make()
        return found
