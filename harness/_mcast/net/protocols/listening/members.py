"""Track group memberships and their expiry, based on the reports and leave messages that a listener observes.

A report from any host refreshes the group's membership. IGMPv2 and MLDv1 hosts suppress their report when
another host has answered (RFC 2236 section 3), so a missing report does not show that a particular host has
left. Group records with sources are interpreted as changes to one host's source filter, following RFC 9776
section 5.1.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import assert_never

from _mcast.net.wire.membership import (
    Address,
    ControlFrame,
    GroupRecord,
    Leave,
    Message,
    Query,
    RecordReport,
    RecordType,
    Report,
)
from ..deadlines import Deadlines
from ..dialect import Dialect
from .events import Event, GroupLeft, GroupReported, MembershipExpired
from .faults import faults
from .frames import ParsedFrame, Vlans
from .limits import MAX_GROUPS, MAX_HOSTS, MAX_SOURCES, MAX_TIMESTAMPS, BoundedTable
from .summary import Group, ReportingHost

Key = tuple[Vlans, Address]
"""A key that identifies a multicast group within a VLAN, as a pair of VLAN IDs and group address."""

_Sources = frozenset[Address] | None
"""The source list of a host's membership in a multicast group.

None means that the host accepts all sources, and an empty set means that the host is not a member.
"""
_NOTHING: frozenset[Address] = frozenset()


@dataclass(slots=True, kw_only=True)
class _Member:
    """The membership state of one host in one group."""

    version: int
    here: bool
    first_s: float
    last_s: float
    reports: int = 0
    sources: _Sources = None
    left_s: float | None = None
    faults: list[str] = field(default_factory=list)


@dataclass(slots=True, kw_only=True)
class _Group:
    dialect: Dialect
    hosts: dict[Address, _Member] = field(default_factory=dict)
    last_s: float = 0.0
    last_host: Address | None = None
    ran_out_s: float | None = None
    asked_here: bool = False
    members: int = 0
    """The number of hosts that are still members of the group."""


class Members:
    """Tracks the group memberships that a listener observes, across all protocols and VLANs."""

    def __init__(self, wanted: Callable[[Address], bool]) -> None:
        self._wanted = wanted
        self._groups: BoundedTable[Key, _Group] = BoundedTable(MAX_GROUPS)
        self._expiries: Deadlines[Key] = Deadlines()
        self._hosts = 0
        self._refused_hosts = 0

    def __len__(self) -> int:
        return len(self._groups)

    @property
    def untracked(self) -> int:
        """The number of reports not stored because the group or host limit was reached."""
        return self._groups.refused + self._refused_hosts

    def receive(
        self, frame: ParsedFrame, message: ControlFrame, now: float, here: bool, membership_s: float
    ) -> list[Event]:
        """Process a membership report or leave message.

        ``membership_s`` is the group membership interval of the network on which the message was seen.
        """
        context = _MessageContext(
            frame=frame, host=message.source, now=now, here=here, faults=faults(frame, message)
        )
        events: list[Event] = []
        for group, version, record in _group_entries(message.message):
            if group.is_multicast and self._wanted(group):
                events += self._process_group(context, group, version, record)
                key = frame.vlans, group
                found = self._groups.get(key)
                if found is not None and found.members:
                    self._expiries.set(key, now + membership_s)
                else:
                    self._expiries.discard(key)
        return events

    def tick(self, now: float, asked_since: Callable[[Dialect, Vlans], float | None]) -> list[Event]:
        """Expire the groups that no report has refreshed in time.

        The ``asked_since`` callback returns the time of the last query for a protocol and VLAN.
        """
        events: list[Event] = []
        while (due_s := self._expiries.next()) is not None and due_s <= now:
            for key in self._expiries.pop_due(due_s):
                group = self._groups.get(key)
                if group is None or group.last_host is None:
                    continue
                group.ran_out_s = due_s
                last_query_s = asked_since(group.dialect, key[0])
                events.append(
                    MembershipExpired(
                        at_s=due_s,
                        dialect=group.dialect,
                        vlans=key[0],
                        group=key[1],
                        host=group.last_host,
                        last_s=group.last_s,
                        for_s=due_s - group.last_s,
                        asked=last_query_s is not None and last_query_s > group.last_s,
                    )
                )
        return events

    def next_deadline(self) -> float | None:
        """Return the time at which the next group expires."""
        return self._expiries.next()

    def ever_reported(self, vlans: Vlans, group: Address) -> bool:
        """Return whether any host has ever reported the group, even if that host has since left."""
        return (vlans, group) in self._groups

    def reported_locally(self, vlans: Vlans, group: Address) -> bool:
        """Return whether an outgoing report for the group was seen on this interface."""
        found = self._groups.get((vlans, group))
        return found is not None and found.asked_here

    def own_reports(self, group: Address) -> tuple[int, float | None]:
        """Return the number of outgoing reports for a group in any VLAN, and the time of the last such
        report.
        """
        own = [
            member
            for (_, reported), found in self._groups.items()
            if reported == group
            for member in found.hosts.values()
            if member.here
        ]
        return sum(member.reports for member in own), max((member.last_s for member in own), default=None)

    def groups(self) -> tuple[Group, ...]:
        """Return all groups in the order of their first reports."""
        return tuple(
            Group(
                dialect=found.dialect,
                vlans=vlans,
                group=group,
                hosts=tuple(_summarise_host(address, member) for address, member in found.hosts.items()),
                ran_out_s=found.ran_out_s,
            )
            for (vlans, group), found in self._groups.items()
        )

    # --- helpers --------------------------------------------------------------------------------------------

    def _process_group(
        self, context: _MessageContext, group: Address, version: int, record: GroupRecord | None
    ) -> list[Event]:
        """Process one host's report for one group. ``version`` is 0 for a leave."""
        key = context.frame.vlans, group
        found = self._groups.get(key)
        known = None if found is None else found.hosts.get(context.host)
        before = _NOTHING if known is None or known.left_s is not None else known.sources
        after = _sources_after(before, version, record)
        if after is not None and not after:
            return self._leave(context, group, found, known)
        again = before == after and known is not None and known.version == version
        found = self._groups.get_or_create(key, lambda: _Group(dialect=context.frame.dialect))
        if found is not None:
            self._join(context, found, known, version, after)
        event = GroupReported(
            at_s=context.now,
            dialect=context.frame.dialect,
            vlans=context.frame.vlans,
            group=group,
            host=context.host,
            version=version,
            sources=None if after is None else tuple(sorted(after, key=int)),
            here=context.here,
            again=again,
            faults=context.faults,
        )
        return [event]

    def _join(
        self, context: _MessageContext, found: _Group, known: _Member | None, version: int, wanted: _Sources
    ) -> None:
        found.asked_here = found.asked_here or context.here
        found.last_s, found.last_host, found.ran_out_s = context.now, context.host, None
        if known is None:
            if self._hosts >= MAX_HOSTS:
                self._refused_hosts += 1
                return
            self._hosts += 1
            known = _Member(version=version, here=context.here, first_s=context.now, last_s=context.now)
            found.hosts[context.host] = known
            found.members += 1
        elif known.left_s is not None:
            found.members += 1
        known.version, known.last_s, known.sources, known.left_s = version, context.now, wanted, None
        known.reports += 1
        for fault in context.faults:
            if fault not in known.faults and len(known.faults) < MAX_TIMESTAMPS:
                known.faults.append(fault)

    @staticmethod
    def _leave(
        context: _MessageContext, group: Address, found: _Group | None, known: _Member | None
    ) -> list[Event]:
        """Process a host's leave message.

        A leave from an unknown host also produces an event, because the host may have joined before listening
        started.
        """
        if found is not None and known is not None:
            if known.left_s is not None:
                return []
            known.left_s = context.now
            found.members -= 1
        event = GroupLeft(
            at_s=context.now,
            dialect=context.frame.dialect,
            vlans=context.frame.vlans,
            group=group,
            host=context.host,
            here=context.here,
            faults=context.faults,
        )
        return [event]


@dataclass(frozen=True, slots=True, kw_only=True)
class _MessageContext:
    """The details of a received report or leave message: the frame, the sender, the time and any RFC
    violations.
    """

    frame: ParsedFrame
    host: Address
    now: float
    here: bool
    faults: tuple[str, ...]


def _group_entries(message: Message) -> Iterator[tuple[Address, int, GroupRecord | None]]:
    """Yield (group, version, record) for each group in a message. The version is 0 for a leave."""
    match message:
        case Report():
            yield message.group, message.version, None
        case Leave():
            yield message.group, 0, None
        case RecordReport():
            for record in message.records:
                yield record.group, Dialect.of(record.group).records_version, record
        case Query():
            return
        case _:
            assert_never(message)


def _sources_after(before: _Sources, version: int, record: GroupRecord | None) -> _Sources:
    """Apply a report or leave to a host's set of requested sources, and return the new set.

    ``before`` is the previous set. An empty set means that the host is not a member, and None means all
    sources.
    """
    if record is None:
        return None if version else _NOTHING
    named = frozenset(record.sources[:MAX_SOURCES])
    match record.type:
        case RecordType.IS_EX | RecordType.TO_EX:
            return None
        case RecordType.IS_IN | RecordType.TO_IN:
            return named
        case RecordType.ALLOW:
            return None if before is None else frozenset(sorted(before | named, key=int)[:MAX_SOURCES])
        case RecordType.BLOCK:
            return None if before is None else before - named
        case _:
            assert_never(record.type)


def _summarise_host(address: Address, member: _Member) -> ReportingHost:
    return ReportingHost(
        address=address,
        version=member.version,
        reports=member.reports,
        first_s=member.first_s,
        last_s=member.last_s,
        left_s=member.left_s,
        sources=None if member.sources is None else tuple(sorted(member.sources, key=int)),
        here=member.here,
        faults=tuple(member.faults),
    )
