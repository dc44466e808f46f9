"""The listener state machine, which turns frames and timestamps into events and a summary.

It is independent of sockets, clocks, capture files and output formats. Timestamps are in seconds since
listening started. A frame with an earlier timestamp than its predecessor is treated as arriving at the
current time, because frames from two sockets may be read out of order. Timers that expire before a frame's
timestamp are processed before that frame.
"""

from __future__ import annotations

import math
from collections.abc import Iterable

from _mcast.net.wire.membership import Address, ControlFrame, Query
from _mcast.net.wire.pim import Hello
from ..deadlines import earliest
from ..dialect import Dialect, is_link_local_group
from .events import Event, MalformedReceived, RouterSeen
from .frames import Datagram, MalformedMessage, ParsedFrame, Vlans, read
from .limits import MAX_ERROR_KINDS, MAX_NETWORKS, MAX_ROUTERS, BoundedTable
from .members import Members
from .queriers import Queriers
from .streams import Streams
from .summary import ListenerSummary, NetworkSummary, OmittedFrames, OwnMembership, RouterSummary

ALL_PROTOCOLS = (Dialect.IGMP, Dialect.MLD)


class _PimRouter:
    __slots__ = ("hellos", "hold_time_s")

    def __init__(self) -> None:
        self.hellos, self.hold_time_s = 0, 0.0


class Listener:
    """Analyses the traffic on one interface.

    ``own`` lists the groups that this host has joined, or is None if they are unknown. If ``groups`` is not
    empty, only those groups and the queries that cover them are tracked. ``protocols`` selects the protocols
    to track.
    """

    def __init__(
        self,
        *,
        own: Iterable[Address] | None = None,
        groups: Iterable[Address] = (),
        protocols: tuple[Dialect, ...] = ALL_PROTOCOLS,
    ) -> None:
        self._group_filter = frozenset(groups)
        self._protocols = protocols
        self._now = 0.0
        self._knows_own = own is not None
        self._own: dict[Address, None] = {}
        self.add_own_groups(own or ())
        self._networks: BoundedTable[tuple[Dialect, Vlans], Queriers] = BoundedTable(MAX_NETWORKS)
        for dialect in protocols:
            self._network(dialect, ())
        self._members = Members(self._is_tracked)
        self._streams = Streams()
        self._routers: BoundedTable[tuple[Vlans, Address], _PimRouter] = BoundedTable(MAX_ROUTERS)
        self._malformed_counts: dict[str, int] = {}
        self._other_malformed = 0
        self._next_s = 0.0
        """The earliest deadline of any of the listener's timers.

        The value is cached because data packets arrive frequently and never change a deadline.
        """

    # --- input ----------------------------------------------------------------------------------------------

    @property
    def general_queries(self) -> int:
        """The number of general queries received that hosts would accept."""
        return sum(network.general for network in self._networks.values())

    def add_own_groups(self, groups: Iterable[Address]) -> None:
        """Record the groups that this host has currently joined.

        Groups that were recorded earlier still count as joined.
        """
        for group in groups:
            if self._is_tracked(group):
                self._own[group] = None

    def receive(self, frame: bytes, at_s: float, *, here: bool = False) -> list[Event]:
        """Process a frame. ``here`` is true if the frame is outgoing."""
        events = self.tick(at_s) if at_s >= self._next_s else []
        self._now = max(self._now, at_s)
        found = read(frame)
        if found is None or found.dialect not in self._protocols:
            return events
        content = found.content
        match content:
            case ControlFrame(message=Query() as query):
                if query.group is None or self._is_tracked(query.group):
                    network = self._network(found.dialect, found.vlans)
                    if network is not None:
                        events += network.receive(found, content, query, self._now, here)
            case ControlFrame():
                events += self._report(found, content, here)
            case Hello():
                events += self._hello(found, content)
            case Datagram():
                if self._is_tracked(content.group):
                    events += self._streams.receive(found, content, self._now, here, self._is_joined)
            case MalformedMessage():
                events += self._record_malformed(found, content)
        if isinstance(content, ControlFrame):
            self._cache_next_deadline()
        return events

    def tick(self, now: float) -> list[Event]:
        """Advance the listener's clock to ``now`` and return the resulting timeout events in chronological
        order.
        """
        self._now = max(self._now, now)
        events: list[Event] = []
        for network in self._networks.values():
            events += network.tick(self._now)
        events += self._members.tick(self._now, self._last_query_s)
        self._cache_next_deadline()
        return sorted(events, key=lambda event: event.at_s)

    def next_deadline(self) -> float | None:
        """Return the time at which ``tick`` must next be called. Receiving a frame may change this time."""
        times = [self._members.next_deadline()]
        times += [network.next_deadline() for network in self._networks.values()]
        return earliest(*times)

    # --- output ---------------------------------------------------------------------------------------------

    def counts(self) -> tuple[int, int, int]:
        """Return the counts so far of accepted general queries, reported groups and data streams."""
        return self.general_queries, len(self._members), len(self._streams)

    def summary(
        self, now: float, lost: Iterable[OmittedFrames] = (), notes: Iterable[str] = ()
    ) -> ListenerSummary:
        """Return a summary of all traffic seen up to ``now``.

        ``lost`` describes frames that did not reach the listener. ``notes`` is copied to the summary.
        """
        self._now = max(self._now, now)
        return ListenerSummary(
            listened_s=self._now,
            networks=tuple(
                self._summarise_network(dialect, vlans, network)
                for (dialect, vlans), network in self._networks.items()
            ),
            groups=self._members.groups(),
            streams=self._streams.streams(self._members.ever_reported, self._is_joined),
            routers=tuple(
                RouterSummary(
                    vlans=vlans, router=address, hellos=router.hellos, hold_time_s=router.hold_time_s
                )
                for (vlans, address), router in self._routers.items()
            ),
            own=self._own_memberships(),
            damaged=tuple(
                OmittedFrames(count=count, what=why) for why, count in self._malformed_counts.items()
            ),
            lacking=(*lost, *self._overflow_counts()),
            notes=tuple(notes),
        )

    # --- helpers --------------------------------------------------------------------------------------------

    def _cache_next_deadline(self) -> None:
        due_s = self.next_deadline()
        self._next_s = math.inf if due_s is None else due_s

    def _is_tracked(self, group: Address) -> bool:
        return not self._group_filter or group in self._group_filter

    def _network(self, dialect: Dialect, vlans: Vlans) -> Queriers | None:
        return self._networks.get_or_create((dialect, vlans), lambda: Queriers(dialect, vlans, self._now))

    def _is_joined(self, vlans: Vlans, group: Address) -> bool | None:
        """Return whether the local host, or a guest behind the monitored interface, is a member of a group.

        The group counts as joined if the kernel has joined the group or an outgoing report has listed it.
        Such reports often come from guests. Return None if the membership is unknown.
        """
        if group in self._own or self._members.reported_locally(vlans, group):
            return True
        return False if self._knows_own else None

    def _report(self, frame: ParsedFrame, message: ControlFrame, here: bool) -> list[Event]:
        network = self._network(frame.dialect, frame.vlans)
        if network is None:
            return []
        return self._members.receive(frame, message, self._now, here, network.membership_s)

    def _hello(self, frame: ParsedFrame, hello: Hello) -> list[Event]:
        key = frame.vlans, hello.source
        router = self._routers.get_or_create(key, _PimRouter)
        if router is None:
            return []
        router.hellos += 1
        router.hold_time_s = hello.hold_time_s
        if router.hellos > 1 and hello.hold_time_s:
            return []
        event = RouterSeen(
            at_s=self._now,
            dialect=frame.dialect,
            vlans=frame.vlans,
            router=hello.source,
            hold_time_s=hello.hold_time_s,
        )
        return [event]

    def _record_malformed(self, frame: ParsedFrame, damaged: MalformedMessage) -> list[Event]:
        if damaged.why in self._malformed_counts:
            self._malformed_counts[damaged.why] += 1
            return []
        if len(self._malformed_counts) >= MAX_ERROR_KINDS:
            self._other_malformed += 1
            return []
        self._malformed_counts[damaged.why] = 1
        event = MalformedReceived(
            at_s=self._now, dialect=frame.dialect, vlans=frame.vlans, why=damaged.why, mac=frame.source_mac
        )
        return [event]

    def _last_query_s(self, dialect: Dialect, vlans: Vlans) -> float | None:
        network = self._networks.get((dialect, vlans))
        return None if network is None else network.last_s

    def _summarise_network(self, dialect: Dialect, vlans: Vlans, network: Queriers) -> NetworkSummary:
        return NetworkSummary(
            dialect=dialect,
            vlans=vlans,
            queriers=network.queriers(),
            silent_s=None if network.last_s is None else self._now - network.last_s,
            longest_silence_s=network.longest_silence_s(self._now),
            other_querier_s=network.other_querier_s,
            membership_s=network.membership_s,
        )

    def _own_memberships(self) -> tuple[OwnMembership, ...] | None:
        """Return this host's group memberships for the summary, or None if they are unknown.

        Link-local groups are omitted.
        """
        if not self._knows_own:
            return None
        found = []
        for group in self._own:
            if not is_link_local_group(group):
                reports, last_s = self._members.own_reports(group)
                found.append(OwnMembership(group=group, reports=reports, last_s=last_s))
        return tuple(found)

    def _overflow_counts(self) -> tuple[OmittedFrames, ...]:
        queries = sum(network.untracked for network in self._networks.values())
        counts = (
            (self._networks.refused, "ignored because the limit on tracked VLANs was reached"),
            (queries, "with queries ignored because the limit on tracked queriers was reached"),
            (
                self._members.untracked,
                "with reports ignored because the limit on tracked groups or hosts was reached",
            ),
            (self._streams.untracked, "of data ignored because the limit on tracked streams was reached"),
            (
                self._routers.refused,
                "with PIM hellos ignored because the limit on tracked routers was reached",
            ),
            (
                self._other_malformed,
                "with errors not listed because the limit on distinct error types was reached",
            ),
        )
        return tuple(OmittedFrames(count=count, what=description) for count, description in counts if count)
