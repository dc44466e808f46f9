"""Resolves RouterOS interface lists to their member interfaces.

A list contains the members of the lists in ``include``, without the members of the lists in ``exclude``, plus
its own entries in ``/interface list member``.
"""

from collections.abc import Iterable, Iterator, Sequence

from _mcast.algorithms import reachable
from .routeros_tables import MenuTables, Row

_EVERY_INTERFACE = ("all", "static")
_MAX_DEPTH = 10
"""The maximum depth to which included lists are resolved."""


class InterfaceLists:
    """The interface lists of a RouterOS configuration."""

    def __init__(self, found: MenuTables) -> None:
        self._rows = {row.get("name"): row for row in found.of("interface list")}
        self._entries: dict[str, dict[str, Row | None]] = {name: {} for name in self._rows}
        for row in found.of("interface list member"):
            entries = self._entries.setdefault(row.get("list"), {})
            entries.update(dict.fromkeys(row.names("interface"), row))
        # An export omits the ports that have default settings, so the built-in lists may be incomplete.
        ports = [row.get("name", "default-name") for row in found.rows.get("interface ethernet", ())]
        ports += [row.get("name") for row in found.of("interface bonding")]
        ports += [row.get("interface") for row in found.of("interface bridge port")]
        self._entries |= {"none": {}, "dynamic": {}}
        names = [name for name in ports if name and name not in (*self._entries, *_EVERY_INTERFACE)]
        self._entries |= {name: dict.fromkeys(names) for name in _EVERY_INTERFACE}
        self._members = {name: dict(entries) for name, entries in self._entries.items()}
        for _ in range(_MAX_DEPTH):
            self._members |= {name: self._combine(name) for name in self._rows}

    def _combine(self, name: str) -> dict[str, Row | None]:
        members: dict[str, Row | None] = {}
        for included in self._rows[name].names("include"):
            members |= self._members.get(included, {})
        for excluded in self._rows[name].names("exclude"):
            for member in self._members.get(excluded, ()):
                members.pop(member, None)
        return members | self._entries[name]

    def __contains__(self, name: str) -> bool:
        return name in self._members

    def expand(self, names: Iterable[str]) -> Iterator[tuple[str, Row | None]]:
        """Yield the interfaces that ``names`` refer to, each with its list entry if a list contains it."""
        for name in names:
            yield from self._members.get(name, {name: None}).items()

    def containing(self, interface: str) -> set[str]:
        """Return the configured lists that contain an interface."""
        return {name for name in self._rows if interface in self._members[name]}

    def dependencies(self, names: Iterable[str]) -> set[str]:
        """Return the lists among ``names``, and the lists that those lists include or exclude."""
        return {name for name in reachable(names, self._references) if name in self}

    def _references(self, name: str) -> Sequence[str]:
        row = self._rows.get(name, Row())
        return row.names("include") + row.names("exclude")
