"""Per-port multicast configuration of a switch: static groups and group filters.

A group filter rejects reports and leave messages for the filtered groups, so the switch neither learns from
those messages nor forwards them. Filters do not affect static groups (Cisco, ``ip igmp filter`` and ``ip igmp
snooping vlan static``).
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import assert_never

from ..wire import membership
from ..wire.membership import Address


@dataclass(frozen=True, slots=True, kw_only=True)
class StaticGroup:
    """A static group membership, by which a switch port receives a group regardless of reports.

    The membership is not affected by ageing or leave messages.
    """

    group: Address
    port: str

    @property
    def groups(self) -> str:
        """The group, formatted for display."""
        return str(self.group)


@dataclass(frozen=True, slots=True, kw_only=True)
class RefusedGroups:
    """A range of groups, ``first`` to ``last``, for which reports on ``port`` are ignored."""

    first: Address
    last: Address
    port: str

    @property
    def groups(self) -> str:
        """The range of filtered groups, formatted for display."""
        return str(self.first) if self.first == self.last else f"{self.first} to {self.last}"

    def includes(self, group: Address, port: str) -> bool:
        """Return whether the filter rejects a report for this group on this port."""
        return port == self.port and int(self.first) <= int(group) <= int(self.last)


def rejects(refused: Iterable[RefusedGroups], message: membership.Message, port: str) -> bool:
    """Return whether the filters reject every group in a message. Queries are never rejected."""
    match message:
        case membership.Query():
            return False
        case membership.Report(group=group) | membership.Leave(group=group):
            groups: tuple[Address, ...] = (group,)
        case membership.RecordReport(records=records):
            groups = tuple(record.group for record in records)
        case _:
            assert_never(message)
    return bool(groups) and all(
        any(group_filter.includes(group, port) for group_filter in refused) for group in groups
    )
