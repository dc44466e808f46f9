"""The last member queries that a querier sends after a leave message.

The querier sends a series of queries on one port, either for a group or for some of the group's sources. The
number of queries and the interval are fixed. In protocol versions without the S flag, a report ends the
series (RFC 2236 section 7, Checking Membership). In version 3, the series continues with the S flag set, so
that other routers no longer lower their timers (RFC 9776 section 6.6.3). Confirmed and unconfirmed sources
are then listed in separate queries.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from ..wire.membership import Address
from .deadlines import Deadlines, earliest

Key = tuple[Address, str]
"""A (group, port) pair that identifies a series of last member queries."""


@dataclass(frozen=True, slots=True, kw_only=True)
class SpecificQuery:
    """A group-specific query to send on ``port``, or a group-and-source-specific query if ``sources`` is not
    empty.
    """

    group: Address
    port: str
    sources: tuple[Address, ...] = ()
    suppress: bool = False


@dataclass(slots=True)
class _Round:
    left: int
    answered: bool = False


class LastMemberQueries:
    """Schedules the last member queries that a querier sends after a leave.

    ``s_flag`` is true if the protocol version has the S (suppress router-side processing) flag.
    """

    def __init__(self, *, count: int, interval_s: float, s_flag: bool) -> None:
        self._count = count
        self._interval_s = interval_s
        self._s_flag = s_flag
        self._groups: dict[Key, _Round] = {}
        self._groups_due: Deadlines[Key] = Deadlines()
        self._sources: dict[Key, dict[Address, _Round]] = {}
        self._sources_due: Deadlines[Key] = Deadlines()

    @property
    def in_progress(self) -> bool:
        """Whether any series of last member queries is in progress."""
        return bool(self._groups) or bool(self._sources)

    def query_group(self, key: Key, now: float) -> list[SpecificQuery]:
        """Start a series of last member queries for a group on a port.

        Do nothing if a series is already in progress and has not been answered.
        """
        under_way = self._groups.get(key)
        if not self._count or (under_way is not None and not under_way.answered):
            return []
        self._groups[key] = _Round(self._count)
        return self._next_of_group(key, now)

    def query_sources(self, key: Key, sources: Iterable[Address], now: float) -> list[SpecificQuery]:
        """Start a series of last member queries for specific sources of a group on a port.

        If a series is already in progress, the retransmissions for the new sources follow its schedule.
        """
        if not self._count:
            return []
        rounds = self._sources.setdefault(key, {})
        fresh = tuple(source for source in sources if (known := rounds.get(source)) is None or known.answered)
        for source in fresh:
            rounds[source] = _Round(self._count - 1)
        if fresh and self._count > 1 and key not in self._sources_due:
            self._sources_due.set(key, now + self._interval_s)
        self._drop_finished_rounds(key)
        return [SpecificQuery(group=key[0], port=key[1], sources=fresh)] if fresh else []

    def group_answered(self, key: Key) -> None:
        """Record that a member has answered the last member queries for a group on a port."""
        if (under_way := self._groups.get(key)) is None:
            return
        if self._s_flag:
            under_way.answered = True
        else:
            del self._groups[key]
            self._groups_due.discard(key)

    def sources_answered(self, key: Key, sources: Iterable[Address]) -> None:
        """Record that a member on a port has answered the last member queries for the given sources of a
        group.
        """
        rounds = self._sources.get(key)
        if rounds is None:
            return
        for source in sources:
            if source in rounds:
                rounds[source].answered = True

    def due(self, now: float) -> list[SpecificQuery]:
        """Return the queries that are due.

        Source-specific queries come first, as in RFC 9776 section 6.4.2.
        """
        queries: list[SpecificQuery] = []
        for key in self._sources_due.pop_due(now):
            queries += self._next_of_sources(key, now)
        for key in self._groups_due.pop_due(now):
            queries += self._next_of_group(key, now)
        return queries

    def next_deadline(self) -> float | None:
        """Return the time at which the next query is due."""
        return earliest(self._sources_due.next(), self._groups_due.next())

    def keep_ports(self, ports: Iterable[str]) -> None:
        """Cancel the pending last member queries on all ports except ``ports``."""
        kept = frozenset(ports)
        for key in (*self._groups, *self._sources):
            if key[1] not in kept:
                self.cancel(key)

    def cancel(self, key: Key) -> None:
        """Cancel the pending last member queries for a group on a port."""
        self._groups.pop(key, None)
        self._groups_due.discard(key)
        self._sources.pop(key, None)
        self._sources_due.discard(key)

    def clear(self) -> None:
        """Cancel all pending last member queries."""
        self.keep_ports(())

    def _next_of_group(self, key: Key, now: float) -> list[SpecificQuery]:
        under_way = self._groups[key]
        under_way.left -= 1
        if under_way.left:
            self._groups_due.set(key, now + self._interval_s)
        else:
            del self._groups[key]
        return [SpecificQuery(group=key[0], port=key[1], suppress=under_way.answered)]

    def _next_of_sources(self, key: Key, now: float) -> list[SpecificQuery]:
        rounds = self._sources[key]
        open_ = tuple(source for source, under_way in rounds.items() if not under_way.answered)
        answered = tuple(source for source, under_way in rounds.items() if under_way.answered)
        for under_way in rounds.values():
            under_way.left -= 1
        self._drop_finished_rounds(key)
        if key in self._sources:
            self._sources_due.set(key, now + self._interval_s)
        return [
            SpecificQuery(group=key[0], port=key[1], sources=sources, suppress=suppress)
            for sources, suppress in ((open_, False), (answered, True))
            if sources
        ]

    def _drop_finished_rounds(self, key: Key) -> None:
        rounds = {source: under_way for source, under_way in self._sources[key].items() if under_way.left > 0}
        if rounds:
            self._sources[key] = rounds
        else:
            del self._sources[key]
            self._sources_due.discard(key)
