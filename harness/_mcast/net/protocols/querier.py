"""The IGMP and MLD querier state machine.

The querier sends queries, yields to a querier with a lower address, and takes over when that querier times
out. The same state machine serves as the querier in a snooping switch and as a standalone router in a lab. It
performs no I/O. Frames are returned as effects, and the caller must call ``tick`` no later than
``next_deadline``.

It follows RFC 2236 sections 3, 7 and 8 and RFC 9776 sections 6.6 and 8 (RFC 9777 sections 7.6 and 9 for MLD).
IGMPv1 queriers use the same election rules, because RFC 1112 defines no election. The querier always uses its
configured version, regardless of other queriers (RFC 9776 section 7.3.1). While another querier is elected, a
standalone router adopts that querier's robustness and query interval (sections 4.1.6 and 4.1.7). The querier
of a switch keeps the timers of its profile.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Final

from ..wire import membership
from ..wire.membership import EXCLUDE_RECORDS, Address, RecordType
from .causes import CauseKind, TableChangeCause
from .deadlines import Deadlines, earliest
from .dialect import can_have_members
from .effects import Effect, Send
from .election import Election
from .intents import received_entry, sent_entry
from .last_member_queries import LastMemberQueries, SpecificQuery
from .querier_config import QuerierConfig
from .query_validation import is_suspicious

_STARTED = TableChangeCause(kind=CauseKind.QUERIER_STARTED)
_STOPPED = TableChangeCause(kind=CauseKind.QUERIER_STOPPED)
BY_CONFIGURATION = TableChangeCause(kind=CauseKind.QUERIER_CONFIGURED)


class Querier:
    """An IGMP or MLD querier that sends queries on all of ``ports``.

    When the querier is part of a switch, the two share one ``Election``, and the switch keeps the port list
    up to date.
    """

    def __init__(
        self, config: QuerierConfig, *, ports: Sequence[str] = (), election: Election | None = None
    ) -> None:
        self.config: Final = config
        """The querier's configuration. It cannot be changed, so new settings require a new ``Querier``."""
        self._ports = tuple(ports)
        self.unreachable_ports: frozenset[str] = frozenset()
        """The ports on which the querier's queries count as sent but never reach the network.

        Set this attribute before calling ``start``.
        """
        self.exact_intervals_s: Mapping[Address, Sequence[float]] = {}
        """The query intervals that other queriers may use, keyed by their addresses.

        A query specifies whole seconds, which is too coarse for an accelerated lab. The nearest of these
        intervals replaces the value in the query.
        """
        self._adopted = config
        self._is_standalone = election is None
        self._election = election or Election(
            interval_s=config.other_querier_present_interval_s, zero_address_wins=config.zero_address_wins
        )
        self._election.yields = config.yields
        self._running = False
        self._candidacy_at_s: float | None = None
        self._candidacy_cause = _STARTED
        self._next_general_s: float | None = None
        self._startup_left = 0
        self._port_timers: Deadlines[str] = Deadlines()
        """The next general query on each port of a Linux bridge that has left the common schedule."""
        self._port_startup_left: dict[str, int] = {}
        self.general_queries = 0
        """The number of general queries sent, excluding those for a single port."""
        self._cached_general: tuple[tuple[str, ...], list[Effect]] | None = None
        """The egress ports and send actions of the last general query, cached for reuse by the next general
        query.
        """
        self._follow_ups = LastMemberQueries(
            count=config.last_member_count,
            interval_s=config.last_member_interval_s,
            s_flag=config.supports_sources,
        )

    @property
    def membership_interval_s(self) -> float:
        """The Group Membership Interval, which follows the timers of the elected querier."""
        return (self._adopted if self._election.lost else self.config).membership_interval_s

    @property
    def is_active(self) -> bool:
        """Whether this querier is running and has won the election."""
        return self._running and self._election.won

    @property
    def is_silent(self) -> bool:
        """Whether this querier sends no queries because it is stopped or another querier has been elected."""
        return not self._running or self._election.lost

    @property
    def has_pending_queries(self) -> bool:
        """Whether the querier is currently sending a series of last member queries after a leave."""
        return self._follow_ups.in_progress

    @property
    def querier_address(self) -> Address | None:
        """The address of the elected querier, which may be this querier's own address.

        None if no querier is known.
        """
        return self._election.querier_address

    def start(self, now: float, cause: TableChangeCause = _STARTED) -> list[Effect]:
        """Start the querier, and send startup queries unless another querier wins the election (RFC 9776
        section 8.6).

        If a start delay is configured, the querier only listens until the delay has passed, as Cisco SG300
        and Dell Force10 switches do.
        """
        if not self.config.dialect.can_query_from(self.config.address):
            return []
        self._running = True
        if self.config.start_delay_s:
            self._candidacy_at_s = now + self.config.start_delay_s
            self._candidacy_cause = cause
            return []
        return self._enter_election(now, cause)

    def stop(self, now: float, cause: TableChangeCause = _STOPPED) -> list[Effect]:
        """Stop sending queries, as when a querier fails or is disabled.

        A switch keeps tracking other queriers. A standalone router stops listening and forgets them.
        """
        self._running = False
        self._candidacy_at_s = None
        if self._is_standalone:
            return self._election.forget_all(cause) + self._apply_election(now)
        return self._election.withdraw(cause, self._next_general_s) + self._apply_election(now)

    def take_over_from(self, other: Querier) -> list[Effect]:
        """Replace the querier ``other`` after a configuration change, continuing its query schedule.

        As on a Linux bridge, the old settings apply until the next query is due.
        """
        self._running = other._running
        self._candidacy_at_s, self._candidacy_cause = other._candidacy_at_s, other._candidacy_cause
        self._next_general_s, self._startup_left = other._next_general_s, other._startup_left
        self._port_timers, self._port_startup_left = other._port_timers, other._port_startup_left
        return [] if self.is_active else self._election.enter(self.config.address, BY_CONFIGURATION)

    def receive(self, port: str, frame: bytes, now: float) -> list[Effect]:
        """Process a frame received by a standalone router. Malformed frames are dropped.

        Received queries take part in the querier election. The router has no membership table, so it sends a
        query whenever a member may have left: for the sources of a BLOCK record, and for the group of a leave
        or TO_IN record (RFC 9776 section 6.4.2). MLD queries are dropped unless their source is link-local
        (RFC 9777 section 5.1.14) or ::.
        """
        read = self.config.dialect.parse_valid(frame)
        return [] if read is None else self._receive_parsed(port, read, now)

    def _receive_parsed(self, port: str, read: membership.ControlFrame, now: float) -> list[Effect]:
        if not self._running:
            return []
        if isinstance(read.message, membership.Query):
            valid = self.config.dialect.can_query_from(read.source) or read.source.is_unspecified
            if not valid:
                return []
            if not self.accepts_query(read):
                return [received_entry(port, read)]
            self._adopt_timers(read.source, read.message, now)
            return [received_entry(port, read), *self.receive_query(read.source, now, port)]
        return [received_entry(port, read), *self._follow_up(read.message, port, now)]

    def _adopt_timers(self, source: Address, query: membership.Query, now: float) -> None:
        """Derive the timeout of another querier from the timers in its query."""
        interval_s = query.query_interval_s
        if interval_s and (exact := self.exact_intervals_s.get(source)):
            interval_s = min(exact, key=lambda exact_s: abs(exact_s - query.query_interval_s))
        adopted = self.config.adopting(query.robustness, interval_s)
        self._election.interval_s = adopted.other_querier_present_interval_s
        if self._election.accepts(source, now):
            self._adopted = adopted

    def accepts_query(self, query: membership.ControlFrame) -> bool:
        """Return whether a query from another querier may take part in the querier election.

        A query is excluded if the local querier is configured to treat such queries as forged.
        """
        config = self.config
        return not any(
            is_suspicious(query, doubt, config.address, config.prefix_length) for doubt in config.ignores
        )

    def receive_confirmation(self, read: membership.ControlFrame, port: str) -> bool:
        """Process a report that only confirms an existing membership.

        This is a fast path for ``receive`` that covers nearly all frames that a router receives. Return False
        if the fast path does not apply, in which case the caller must pass the frame to ``receive``.
        """
        match read.message:
            case membership.Report(group=group):
                pass
            case membership.RecordReport(records=(record,)) if record.type in EXCLUDE_RECORDS:
                group = record.group
            case _:
                return False
        if self._running and self._follow_ups.in_progress:
            self.confirm(group, port)
        return True

    def receive_query(self, source: Address, now: float, port: str = "") -> list[Effect]:
        """Process a query from another querier.

        The local querier stops sending queries if the other querier has a lower address (RFC 9776 section
        6.6.2).
        """
        return self._election.receive_query(source, port, now) + self._apply_election(now)

    def query_group(self, group: Address, port: str, now: float) -> list[Effect]:
        """Start sending group-specific queries on a port to find any remaining members (RFC 2236 section 3).

        Do nothing if this is not the elected querier, if the version is IGMPv1 (which has no such query), if
        unanswered queries for the group are already in progress, or if the group is never pruned.
        """
        if not self._may_query(group) or self.config.version < self.config.dialect.leaves_version:
            return []
        return self._send_specific(self._follow_ups.query_group((group, port), now))

    def query_group_once(self, group: Address, port: str, now: float) -> list[Effect]:
        """Send one group-specific query on a port, as a Linux bridge does after a leave.

        The bridge has a query timer for each port, and restarts it with the last member query time. The
        general queries on that port then follow a separate schedule.
        """
        config = self.config
        if not self._may_query(group) or not config.last_member_count:
            return []
        self._port_startup_left.setdefault(port, self._startup_left)
        self._port_timers.set(port, now + config.last_member_count * config.last_member_interval_s)
        return self._send_specific([SpecificQuery(group=group, port=port)])

    def query_sources(
        self, group: Address, port: str, sources: Iterable[Address], now: float
    ) -> list[Effect]:
        """Query a port for group members that still want traffic from the given sources (RFC 9776 section
        6.6.3.2).

        Do nothing if the querier's protocol version does not support source lists.
        """
        if not self._may_query(group) or not self.config.supports_sources:
            return []
        return self._send_specific(self._follow_ups.query_sources((group, port), sources, now))

    def confirm(self, group: Address, port: str) -> None:
        """Record that a member answered a group-specific query.

        Any remaining last member queries for the group will no longer cause routers to expire the group.
        """
        self._follow_ups.group_answered((group, port))

    def confirm_sources(self, group: Address, port: str, sources: Iterable[Address]) -> None:
        """Record that a member answered a query for specific sources, as ``confirm`` does for a
        whole group.
        """
        self._follow_ups.sources_answered((group, port), sources)

    def cancel_queries(self, group: Address, port: str) -> None:
        """Cancel the remaining last member queries for a membership that no longer exists."""
        self._follow_ups.cancel((group, port))

    def set_ports(self, ports: Sequence[str]) -> None:
        """Set the ports on which queries are sent, and cancel pending last member queries on all
        other ports.
        """
        self._ports = tuple(ports)
        self._follow_ups.keep_ports(self._ports)
        self._keep_port_timers(self._ports)

    def query_port(self, port: str) -> list[Effect]:
        """Send an unscheduled general query on one port, for example after its link has come up."""
        return self._send(self._general(), (port,)) if self.is_active else []

    def restart_ports(self, now: float) -> None:
        """Begin the startup queries again on every port, as a Linux bridge does when any link changes.

        See br_port_state_selection. The next ``tick`` sends the first of these queries.
        """
        if not self.is_active:
            return
        for port in self._ports:
            self._port_startup_left[port] = self.config.startup_query_count
            self._port_timers.set(port, now)

    def query_now(self, now: float) -> list[Effect]:
        """Send an unscheduled general query on all ports.

        A querier does this, for example, after receiving a Cisco Catalyst global leave (a leave for group
        0.0.0.0).
        """
        return self._send_general(now) if self.is_active else []

    def tick(self, now: float) -> list[Effect]:
        """Process expired timers."""
        effects = self._election.expire(now)
        if self._candidacy_at_s is not None and self._candidacy_at_s <= now:
            self._candidacy_at_s = None
            effects += self._enter_election(now, self._candidacy_cause)
        effects += self._apply_election(now)
        if self._next_general_s is not None and self._next_general_s <= now:
            effects += self._send_general(now)
        due_ports = sorted(self._port_timers.pop_due(now), key=self._ports.index)
        for port in due_ports:
            left = self._port_startup_left[port] = max(self._port_startup_left[port] - 1, 0)
            self._port_timers.set(port, now + self._general_interval_s(left))
        if due_ports and self.is_active:
            effects += self._send(self._general(), due_ports)
        return effects + self._send_specific(self._follow_ups.due(now))

    def next_deadline(self) -> float | None:
        """Return the time at which ``tick`` must next be called, or None if no timer is running."""
        return earliest(
            self._next_general_s,
            self._port_timers.next(),
            self._follow_ups.next_deadline(),
            self._election.next_deadline(),
            self._candidacy_at_s,
        )

    def _enter_election(self, now: float, cause: TableChangeCause) -> list[Effect]:
        self._startup_left = self.config.startup_query_count
        return self._election.enter(self.config.address, cause) + self._apply_election(now)

    def _apply_election(self, now: float) -> list[Effect]:
        """Start or stop sending queries according to the election result (RFC 2236 section 7).

        A querier that loses the election completes its last member queries (RFC 2236 section 3). A Linux
        bridge cancels them, and begins with startup queries when it takes over.
        """
        if self.is_active and self._next_general_s is None:
            if self._election.first_come:
                self._startup_left = self.config.startup_query_count
            return self._send_general(now)
        if not self.is_active:
            self._next_general_s = None
            self._keep_port_timers(())
            if not self._running or self._election.first_come:
                self._follow_ups.clear()
            if self._running:
                self._startup_left = 0
        return []

    def _keep_port_timers(self, ports: Sequence[str]) -> None:
        """Return all ports except ``ports`` to the common schedule of general queries."""
        for port in self._port_startup_left.keys() - ports:
            self._port_timers.discard(port)
            del self._port_startup_left[port]

    def _follow_up(
        self,
        message: membership.Report | membership.Leave | membership.RecordReport,
        port: str,
        now: float,
    ) -> list[Effect]:
        match message:
            case membership.Report(group=group):
                self.confirm(group, port)
                return []
            case membership.Leave(group=group) if group.is_unspecified:
                return self.query_now(now)
            case membership.Leave(group=group):
                return self.query_group(group, port, now)
            case membership.RecordReport(records=records):
                return [effect for record in records for effect in self._follow_record(record, port, now)]

    def _follow_record(self, record: membership.GroupRecord, port: str, now: float) -> list[Effect]:
        group, sources = record.group, record.sources
        match record.type:
            case RecordType.IS_EX | RecordType.TO_EX:
                self.confirm(group, port)
            case RecordType.IS_IN | RecordType.ALLOW:
                self.confirm_sources(group, port, sources)
            case RecordType.TO_IN:
                self.confirm_sources(group, port, sources)
                return self.query_group(group, port, now)
            case RecordType.BLOCK if self.config.supports_sources:
                return self.query_sources(group, port, sources, now)
            case RecordType.BLOCK:
                return self.query_group(group, port, now)
        return []

    def _may_query(self, group: Address) -> bool:
        return self.is_active and can_have_members(group)

    def _send_general(self, now: float) -> list[Effect]:
        self._startup_left = max(self._startup_left - 1, 0)
        self.general_queries += 1
        self._next_general_s = now + self._general_interval_s(self._startup_left)
        renamed = self._election.enter(self.config.address, BY_CONFIGURATION)
        ports = self._ports
        if self._port_startup_left:
            ports = tuple(port for port in ports if port not in self._port_timers)
            if not ports:
                return renamed
        if self._cached_general is None or self._cached_general[0] != ports:
            self._cached_general = (ports, self._send(self._general(), ports))
        return renamed + self._cached_general[1]

    def _general_interval_s(self, startup_left: int) -> float:
        return self.config.startup_query_interval_s if startup_left else self.config.query_interval_s

    def _send_specific(self, queries: Iterable[SpecificQuery]) -> list[Effect]:
        """Send group-specific and group-and-source-specific queries.

        A query whose source list does not fit in one frame is split into several queries.
        """
        most = self.config.dialect.max_query_sources
        effects: list[Effect] = []
        for query in queries:
            for first in range(0, len(query.sources) or 1, most):
                part = replace(query, sources=query.sources[first : first + most])
                effects += self._send(self._specific(part), (query.port,))
        return effects

    def _general(self) -> membership.Query:
        return self._query(membership.Query(max_response_s=self.config.max_response_s))

    def _specific(self, query: SpecificQuery) -> membership.Query:
        return self._query(
            membership.Query(
                group=query.group,
                sources=query.sources,
                suppress=query.suppress,
                max_response_s=self.config.last_member_interval_s,
            )
        )

    def _query(self, query: membership.Query) -> membership.Query:
        """Convert a query to the configured protocol version.

        Only IGMPv3 and MLDv2 queries carry the querier's timer settings.
        """
        if not self.config.supports_sources:
            return replace(query, version=self.config.version)
        config = self.config
        return replace(
            query,
            version=config.version,
            max_response_s=config.advertised_response_s(query.max_response_s),
            robustness=config.advertised_robustness,
            query_interval_s=config.advertised_interval_s,
        )

    def _send(self, query: membership.Query, ports: Sequence[str]) -> list[Effect]:
        config = self.config
        frame = config.dialect.frame(
            query, source_mac=config.mac, source=config.address, router_alert=config.router_alert
        )
        sends = [Send(port=port, frame=frame) for port in ports if port not in self.unreachable_ports]
        return [sent_entry(query, config.address), *sends]
