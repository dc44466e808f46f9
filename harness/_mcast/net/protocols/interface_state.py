"""The interface state that results from merging the filters of a host's sockets (RFC 9776 section 3.2)."""

from __future__ import annotations

from collections.abc import Iterable

from ..wire.membership import Address
from .effects import ANY_SOURCE, FilterMode, SourceFilter
from .host import NO_SOURCE

STACK_SOCKET = -1
"""A placeholder socket number for the groups that a host's network stack joins automatically."""


class InterfaceFilters:
    """The multicast source filters of the sockets on one host interface, keyed by group and socket number."""

    def __init__(self) -> None:
        self._wanted: dict[Address, dict[int, SourceFilter]] = {}

    def change(self, group: Address, socket: int, wanted: SourceFilter | None) -> SourceFilter:
        """Set a socket's filter for a group, or remove it if ``wanted`` is None. Return the merged filter."""
        filters = self._wanted.setdefault(group, {})
        if wanted is None:
            filters.pop(socket, None)
        else:
            filters[socket] = wanted
        return self.merged(group)

    def merged(self, group: Address) -> SourceFilter:
        """Return the interface's filter for a group."""
        return _merge_filters(self._wanted.get(group, {}).values())

    def passes(self, group: Address, source: Address) -> bool:
        """Return whether the interface accepts a group from a source."""
        return any(source_filter.passes(source) for source_filter in self._wanted.get(group, {}).values())


def _merge_filters(filters: Iterable[SourceFilter]) -> SourceFilter:
    found = tuple(filters)
    if any(source_filter.mode is FilterMode.EXCLUDE for source_filter in found):
        return ANY_SOURCE
    sources = {source for source_filter in found for source in source_filter.sources}
    if not sources:
        return NO_SOURCE
    return SourceFilter(mode=FilterMode.INCLUDE, sources=tuple(sorted(sources, key=int)))
