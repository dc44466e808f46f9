"""The Open vSwitch membership table, in which groups age out in queue order (lib/mcast-snooping.c).

IPv4 and IPv6 groups share one queue, ordered by the time of their last report. Only members of the group at
the head of the queue can age out. A port that no longer sends reports therefore remains a member as long as
another group has gone longer without a report. A group whose last member has left also stays in the queue.
Such a group counts as registered until it reaches the head of the queue, and its traffic is forwarded only to
router ports.
"""

from __future__ import annotations

import math
from collections.abc import Iterable

from ..wire.membership import EXCLUDE_RECORDS, Address, RecordType
from .causes import CauseKind, TableChangeCause
from .effects import SnoopingTable, TableChange
from .membership import CachedEntry, Entry, MembershipTable, Queries

_AGED = TableChangeCause(kind=CauseKind.MEMBER_AGED_IN_TURN)
_LEFT = TableChangeCause(kind=CauseKind.LAST_MEMBER_LEFT)


class GroupQueue:
    """The ageing queue of an Open vSwitch bridge: all known groups, with the least recently reported group
    first.
    """

    def __init__(self) -> None:
        self._groups: dict[Address, None] = {}

    @property
    def first(self) -> Address | None:
        """The least recently reported group, which is the only group whose members can time out."""
        return next(iter(self._groups), None)

    def reported(self, group: Address) -> None:
        """Move a newly reported group to the end of the ageing queue."""
        self._groups.pop(group, None)
        self._groups[group] = None

    def forget(self, group: Address) -> None:
        """Remove a group from the ageing queue, if the group is queued."""
        self._groups.pop(group, None)


class QueuedMembershipTable(MembershipTable):
    """An Open vSwitch membership table for either IGMP or MLD. Multicast sources are not tracked.

    The IGMP and MLD tables may share one ageing queue. When a group without members starts or stops counting
    as registered, the table reports a change with an empty port name.
    """

    def __init__(self, queue: GroupQueue) -> None:
        super().__init__()
        self._queue = queue
        self._own: dict[Address, None] = {}
        self._empty_groups: dict[Address, None] = {}
        self._now_s = 0.0

    def refresh(self, known: CachedEntry, until_s: float, *, may_shorten: bool = True) -> bool:
        """Refresh a membership entry and move its group to the end of the ageing queue."""
        if not super().refresh(known, until_s, may_shorten=may_shorten):
            return False
        self._queue.reported(known.entry[0])
        return True

    def record(
        self,
        entry: Entry,
        kind: RecordType,
        sources: Iterable[Address],
        until_s: float,
        cause: TableChangeCause,
    ) -> tuple[list[TableChange], Queries]:
        """Apply a group record to the membership table.

        A join moves the group to the end of the ageing queue.
        """
        changes, queries = super().record(entry, kind, sources, until_s, cause)
        if kind in EXCLUDE_RECORDS:
            group = entry[0]
            self._own[group] = None
            self._queue.reported(group)
            changes += self._unregister(group, cause)
        return changes, queries

    def end(self, entry: Entry, queries: Queries, cause: TableChangeCause) -> list[TableChange]:
        """Apply a fast leave to the membership table. The group keeps its position in the ageing queue."""
        changes, group = super().end(entry, queries, cause), entry[0]
        if group in self._own and group not in self._empty_groups and not self.ports_of(group):
            self._empty_groups[group] = None
            changes.append(_registered(group, True, _LEFT))
        return changes

    def expire(self, now: float) -> list[TableChange]:
        """Remove the expired members of the group at the head of the ageing queue.

        If that group has no members left, continue with the next group.
        """
        self._now_s = now
        changes: list[TableChange] = []
        while (group := self._queue.first) in self._own and group is not None:
            for port in self.ports_of(group):
                if (at_s := self._group_timers.at((group, port))) is not None and at_s <= now:
                    changes += self.remove([(group, port)], _AGED)
            if self._expiry_times(group):
                break
            changes += self._forget(group, _AGED)
        return changes

    def clear(self, cause: TableChangeCause) -> list[TableChange]:
        """Remove all membership entries, and remove their groups from the ageing queue."""
        changes = super().clear(cause)
        for group in tuple(self._own):
            changes += self._forget(group, cause)
        return changes

    def next_deadline(self, before_s: float = math.inf) -> float | None:
        """Return the time at which the next member of the group at the head of the ageing queue expires.

        If that group has no members, return the current time.
        """
        del before_s
        group = self._queue.first
        if group is None or group not in self._own:
            return None
        return max(self._now_s, min(self._expiry_times(group), default=self._now_s))

    def _expiry_times(self, group: Address) -> tuple[float, ...]:
        """Return the expiry times of a group's member ports. Static members never expire and are omitted."""
        times = (self._group_timers.at((group, port)) for port in self.ports_of(group))
        return tuple(at_s for at_s in times if at_s is not None)

    def _forget(self, group: Address, cause: TableChangeCause) -> list[TableChange]:
        self._queue.forget(group)
        del self._own[group]
        return self._unregister(group, cause)

    def _unregister(self, group: Address, cause: TableChangeCause) -> list[TableChange]:
        if group not in self._empty_groups:
            return []
        del self._empty_groups[group]
        return [_registered(group, False, cause)]


def _registered(group: Address, present: bool, cause: TableChangeCause) -> TableChange:
    return TableChange(table=SnoopingTable.MEMBER, present=present, group=group, cause=cause)
