"""Membership learning in a snooping switch: processing reports and leaves, and the resulting queries.

Reports add entries to the membership table, subject to the group limits. With fast leave, a leave removes the
entry immediately. Otherwise it triggers a query, either from the switch's own querier or from the network's
querier. Without a querier the entry remains until it ages out, because only a querier may conclude from a
leave that a group has no members (RFC 2236 section 3, RFC 4541 section 2.1.1 (6)).

Older-version hosts are tracked per group and port (RFC 9776 section 7.3.2). Leaves are ignored while a host
that cannot send leaves is present, and no source is blocked while a host that cannot filter sources is
present.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import replace

from ..wire import membership
from ..wire.membership import EXCLUDE_RECORDS, Address, GroupRecord, RecordType
from .bridge_table import ALL_SNOOPERS, MAX_BRIDGE_SOURCES, BridgeDatabase
from .causes import CauseKind, TableChangeCause, caused_by
from .deadlines import deadline_after
from .dialect import can_have_members, source_specific
from .effects import Effect, TableChange
from .host_tracking import TrackedHosts
from .intents import Intent, intent_of
from .membership import CachedEntry, Entry, MembershipTable, Queries
from .querier import Querier
from .queued_membership import GroupQueue, QueuedMembershipTable
from .snooping_config import GroupLimit, SnoopingConfig

_WHOLE_GROUP = Queries(group=True)
_INCLUDE_RECORDS = (RecordType.IS_IN, RecordType.TO_IN)


class MemberLearning:
    """The membership table of a snooping switch and the rules that populate it.

    The switch must keep three attributes of this object up to date. ``querier`` is the switch's own querier,
    if any. ``no_querier_known`` is true while the switch knows no querier at all. ``router_ports`` lists the
    switch's router ports.
    """

    def __init__(self, config: SnoopingConfig, queue: GroupQueue | None = None) -> None:
        queued = QueuedMembershipTable(queue or GroupQueue()) if config.ages_in_turn else None
        self.table: MembershipTable = queued or MembershipTable()
        self.database = BridgeDatabase()
        self.database.tables[self.table] = 0
        self.querier: Querier | None = None
        self.no_querier_known = True
        self.router_ports: tuple[str, ...] = ()
        self.overflowed = False
        self._config = config
        self._no_leaves_until_s: dict[Entry, float] = {}
        self._no_sources_until_s: dict[Entry, float] = {}
        self._hosts = TrackedHosts()

    def configure(self, config: SnoopingConfig, cause: TableChangeCause) -> list[TableChange]:
        """Apply a new snooping configuration to the membership table.

        Existing memberships keep their expiry times until a report refreshes them.
        """
        kept_sources, self._config = self._config.source_filtering, config
        if kept_sources and not config.source_filtering:
            self._no_sources_until_s.clear()
            return self.table.forget_sources(cause)
        return []

    def ports_over_limit(self, ports: Iterable[str]) -> frozenset[str]:
        """Return the ports that exceed the per-port group limit and therefore receive all groups."""
        most = self._config.most_groups_per_port
        if not most or self._config.above_most_groups is not GroupLimit.ALL_TO_PORT:
            return frozenset()
        return frozenset(port for port in ports if self.table.group_count_at(port) > most)

    def configure_static(self, cause: TableChangeCause) -> list[TableChange]:
        """Install the configured static groups."""
        entries = ((static.group, static.port) for static in self._config.static_groups)
        return self.table.configure(entries, cause)

    def report(self, port: str, message: membership.Report, source: Address, now: float) -> list[Effect]:
        """Process an IGMPv1, IGMPv2 or MLDv1 report.

        Such a report is equivalent to an IS_EX record with no sources (RFC 9776 section 7.3.2).
        A Linux bridge instead keeps the sources of an entry, which then expire (__br_multicast_add_group).
        """
        entry = (message.group, port)
        if not self._is_learnable(message.group) or self._ignores_any_source(message.group):
            return []
        until_s = deadline_after(now, self._config.membership_interval_s)
        if self._config.is_linux_bridge and self.table.renew_keeping_sources(entry, until_s):
            return []
        effects = self._join(entry, source, now)
        if entry in self.table:
            self._note_older_host(entry, message.version, now)
        return effects

    def only_joins(self, group: Address, version: int | None) -> bool:
        """Return whether an any-source report for a group would only create or refresh a membership.

        The result is False if the report could be rejected or would reveal an older-version host. ``version``
        is None for an IGMPv3 or MLDv2 report.
        """
        config = self._config
        noted = (
            version is not None
            and not config.ignore_older_hosts
            and (config.source_filtering or version < config.dialect.leaves_version)
        )
        is_tracked = version is None and config.tracks_hosts
        return self._is_learnable(group) and not (
            noted or is_tracked or config.no_members_on_router_ports or self._ignores_any_source(group)
        )

    def refresh(self, known: CachedEntry, now: float) -> bool:
        """Restart the timer of an existing any-source membership, as a fast path for routine reports.

        Return False if the fast path does not apply and nothing was changed. The fast path never moves a
        deadline earlier, because its callers do not reschedule the switch's timer.
        """
        interval_s = self._config.membership_interval_s
        if not self.table.refresh(known, now + interval_s if interval_s else math.inf, may_shorten=False):
            return False
        if self.querier is not None and self.querier.has_pending_queries:
            self.querier.confirm(*known.entry)
        return True

    def leave(self, port: str, message: membership.Leave, source: Address, now: float) -> list[Effect]:
        """Process a leave message, which is equivalent to a TO_IN record with no sources."""
        if self._ignores_any_source(message.group):
            return []
        return self._leave((message.group, port), source, now)

    def records(
        self, port: str, message: membership.RecordReport, source: Address, now: float
    ) -> list[Effect]:
        """Process the group records of an IGMPv3 or MLDv2 report in order.

        Processing stops if the membership table overflows.
        """
        effects: list[Effect] = []
        for record in message.records:
            if self.overflowed:
                break
            if not self._is_learnable(record.group) or self._config.rejects(_as_report(record), port):
                continue
            if record.type in EXCLUDE_RECORDS and self._ignores_any_source(record.group):
                continue
            entry = (record.group, port)
            if not self._config.source_filtering:
                effects += self._record_without_sources(entry, record, source, now)
            elif self._config.is_linux_bridge:
                effects += self._record_on_bridge(entry, record, source, now)
            else:
                effects += self._record(entry, record, source, now)
        return effects

    def receive_group_query(self, query: membership.Query, now: float) -> None:
        """Process a group-specific query from another querier, which every member port must answer.

        The group timer, or the timers of the listed sources, are lowered to the last member query time (RFC
        2236 section 3, RFC 9776 section 6.6.1).
        """
        count = self._config.last_member_count
        if query.group is None or not count or not self._lowers_timers(query):
            return
        until_s = now + count * query.max_response_s
        for port in self.table.ports_of(query.group):
            if query.sources:
                self.table.shorten_sources((query.group, port), query.sources, until_s)
            else:
                self.table.shorten((query.group, port), until_s)

    def expire(self, now: float) -> list[TableChange]:
        """Remove the expired entries from the membership table."""
        return self._forget_hosts(self.table.expire(now))

    def drop_port(self, port: str, cause: TableChangeCause) -> list[TableChange]:
        """Remove the membership entries that were learned on a switch port."""
        return self._forget_hosts(self.table.drop_port(port, cause))

    def clear(self, cause: TableChangeCause) -> list[TableChange]:
        """Remove all entries from the membership table and reset its overflow flag."""
        self.overflowed = False
        self._no_leaves_until_s.clear()
        self._no_sources_until_s.clear()
        self._hosts = TrackedHosts()
        return self.table.clear(cause)

    def _lowers_timers(self, query: membership.Query) -> bool:
        """Return whether a group-specific query from another querier lowers the switch's timers.

        The RFCs exempt queries with the S flag, and the elected querier, which sends such queries itself. A
        Linux bridge ignores queries with sources instead, and reads the S flag only if it tracks sources
        (br_ip4_multicast_query).
        """
        config = self._config
        if not config.group_queries:
            return False
        if config.is_linux_bridge:
            return not query.sources and not (query.suppress and config.source_filtering)
        return not query.suppress and not (self.querier is not None and self.querier.is_active)

    def _record_without_sources(
        self, entry: Entry, record: GroupRecord, source: Address, now: float
    ) -> list[Effect]:
        """Process a group record on a switch that does not track sources (RFC 4541 section 2.1.2)."""
        intent = intent_of(record)
        if self._config.every_record_joins:
            leaves = record.type in _INCLUDE_RECORDS and not record.sources
            intent = Intent.LEAVE if leaves else Intent.JOIN
        match intent:
            case Intent.JOIN:
                return self._join(entry, source, now)
            case Intent.LEAVE:
                return self._leave(entry, source, now)
            case Intent.DOUBT if entry in self.table and not self._cannot_leave(entry, now):
                return self._query(entry, _WHOLE_GROUP, now)
            case _:
                return []

    def _record(self, entry: Entry, record: GroupRecord, source: Address, now: float) -> list[Effect]:
        """Process a group record, including its source list.

        The compatibility rules for older-version hosts apply (RFC 9776 section 7.3.2).
        """
        kind, sources = record.type, record.sources
        if now < self._no_sources_until_s.get(entry, -math.inf):
            if kind is RecordType.BLOCK:
                return []
            if kind is RecordType.TO_EX:
                sources = ()
        if kind is RecordType.TO_IN and self._cannot_leave(entry, now):
            return []
        if kind in EXCLUDE_RECORDS and not sources:
            return self._join(entry, source, now, kind)
        enters = kind in EXCLUDE_RECORDS or (kind is not RecordType.BLOCK and bool(sources))
        if enters and not self._admits(entry):
            return []
        self._confirm(entry, kind, sources)
        until_s = deadline_after(now, self._config.membership_interval_s)
        changes, queries = self.table.record(entry, kind, sources, until_s, _report_cause(source))
        return [*self._forget_hosts(changes), *self._follow_up(entry, queries, source, now)]

    def _record_on_bridge(self, entry: Entry, record: GroupRecord, host: Address, now: float) -> list[Effect]:
        """Process a group record on a Linux bridge that tracks sources (br_ip4_multicast_igmp3_report).

        The bridge lowers the timers even if it sends no query, and whether or not the port has fast leave.
        """
        config, table, kind = self._config, self.table, record.type
        sources = self._within_source_limit(entry, record.sources)
        added = () if kind is RecordType.BLOCK and not table.excludes(entry) else sources
        if not (added or kind in EXCLUDE_RECORDS or entry in table) or not self._admits(entry, added):
            return []
        self._confirm(entry, kind, sources)
        until_s = deadline_after(now, config.membership_interval_s)
        changes, queries = table.record(entry, kind, sources, until_s, _report_cause(host))
        is_abandoned = False
        if config.has_fast_leave(entry[1]):
            deleted = self._hosts.record(entry, host, record, table.sources_of(entry), (now, until_s))
            queries = replace(queries, sources=tuple(item for item in queries.sources if item not in deleted))
            changes += table.delete_sources(entry, deleted, caused_by(CauseKind.FAST_LEAVE, host))
            is_abandoned = kind in {RecordType.TO_IN, RecordType.BLOCK} and not self._hosts.has_hosts(entry)
        sent = self._query(entry, queries, now)
        lowered_s = now + config.last_member_count * config.last_member_interval_s
        table.shorten_sources(entry, queries.sources, lowered_s)
        if queries.group:
            table.shorten(entry, lowered_s)
        if is_abandoned:
            changes += table.remove((entry,), caused_by(CauseKind.FAST_LEAVE, host))
            if self.querier is not None:
                self.querier.cancel_queries(*entry)
        return [*self._forget_hosts(changes), *sent]

    def _within_source_limit(self, entry: Entry, sources: tuple[Address, ...]) -> tuple[Address, ...]:
        """Return the sources of a record that a Linux bridge already holds for a port, or has room for."""
        held = set(self.table.sources_of(entry)) if sources else set()
        for source in sources:
            if len(held) < MAX_BRIDGE_SOURCES:
                held.add(source)
        return tuple(source for source in sources if source in held)

    def _join(
        self, entry: Entry, source: Address, now: float, kind: RecordType = RecordType.IS_EX
    ) -> list[Effect]:
        if self._config.no_members_on_router_ports and entry[1] in self.router_ports:
            return []
        if self.querier is not None:
            self.querier.confirm(*entry)
        until_s = deadline_after(now, self._config.membership_interval_s)
        if self.table.refresh(CachedEntry(entry), until_s) or not self._admits(entry):
            return []
        changes, queries = self.table.record(entry, kind, (), until_s, _report_cause(source))
        return [*changes, *self._follow_up(entry, queries, source, now)]

    def _leave(self, entry: Entry, source: Address, now: float) -> list[Effect]:
        """Process a leave.

        A Linux bridge queries the port if the group has a member on any port (br_multicast_leave_group).
        """
        if self._cannot_leave(entry, now):
            return []
        group, port = entry
        if self._config.is_linux_bridge and self.querier and not self._config.has_fast_leave(port):
            has_member = group == ALL_SNOOPERS or self.table.ports_of(group)  # the bridge joins that group
            sent = self.querier.query_group_once(group, port, now) if has_member else []
            if sent:
                self.table.shorten(entry, now + self.querier.config.last_member_time_s)
            return sent
        until_s = deadline_after(now, self._config.membership_interval_s)
        queries = self.table.record(entry, RecordType.TO_IN, (), until_s, _report_cause(source))[1]
        return self._follow_up(entry, queries, source, now)

    def _confirm(self, entry: Entry, kind: RecordType, sources: tuple[Address, ...]) -> None:
        """Notify the switch's querier of a report that may answer its pending last member queries."""
        if self.querier is None:
            return
        if kind in EXCLUDE_RECORDS:
            self.querier.confirm(*entry)
        elif kind is not RecordType.BLOCK:
            self.querier.confirm_sources(*entry, sources)

    def _follow_up(self, entry: Entry, queries: Queries, source: Address, now: float) -> list[Effect]:
        """Handle a possible leave: remove the membership if fast leave is enabled, or else send last member
        queries.

        Queries are sent only if the switch has its own querier.
        """
        if not queries.sources and not queries.group:
            return []
        if self._config.has_fast_leave(entry[1]):
            cause = caused_by(CauseKind.FAST_LEAVE, source)
            changes = self.table.end(entry, queries, cause)
            return [*self._forget_hosts(changes)]
        return self._query(entry, queries, now)

    def _query(self, entry: Entry, queries: Queries, now: float) -> list[Effect]:
        config = self._config
        if self.querier is None:
            if config.leave_without_querier and self.no_querier_known and queries.group:
                self.table.shorten(entry, now + config.last_member_count * config.last_member_interval_s)
            return []
        effects: list[Effect] = []
        until_s = now + self.querier.config.last_member_time_s
        if queries.sources:
            sent = self.querier.query_sources(*entry, queries.sources, now)
            if sent:
                self.table.shorten_sources(entry, queries.sources, until_s)
            effects += sent
        if queries.group:
            sent = self.querier.query_group(*entry, now)
            if sent:
                self.table.shorten(entry, until_s)
            effects += sent
        return effects

    def _is_learnable(self, group: Address) -> bool:
        return can_have_members(group) and not self._config.never_prunes(group)

    def _ignores_any_source(self, group: Address) -> bool:
        """Return whether any-source joins are ignored for this SSM group (RFC 4604 section 2.2.1)."""
        return not self._config.any_source_in_ssm and source_specific(group)

    def _admits(self, entry: Entry, sources: tuple[Address, ...] = ()) -> bool:
        """Return whether a membership entry already exists or can be added without exceeding the group
        limits.

        Only a Linux bridge needs room for the ``sources`` too.
        """
        config, table = self._config, self.table
        if not (config.most_groups or config.most_groups_per_port) or (entry in table and not sources):
            return True
        group, port = entry
        if config.most_groups and not self._has_room(group, sources):
            self.overflowed = config.above_most_groups is GroupLimit.SNOOPING_OFF
            return False
        if config.above_most_groups is GroupLimit.ALL_TO_PORT or entry in table:
            return True
        return not config.most_groups_per_port or table.group_count_at(port) < config.most_groups_per_port

    def _has_room(self, group: Address, sources: tuple[Address, ...]) -> bool:
        """Return whether the switch's table already holds a group with its sources, or can add them."""
        missing, limit = self.table.missing_keys(group, sources), self._config.most_groups
        if not missing:
            return True
        if self._config.is_linux_bridge:
            return self.database.has_room(self.table, missing, limit)
        return self.table.group_count < limit

    def _note_older_host(self, entry: Entry, version: int, now: float) -> None:
        """Record that a host with an older IGMP or MLD version is a member of a group on a port.

        The host counts as present for one membership interval (RFC 9776 section 8.13).
        """
        if self._config.ignore_older_hosts:
            return
        until_s = deadline_after(now, self._config.membership_interval_s)
        if version < self._config.dialect.leaves_version:
            self._no_leaves_until_s[entry] = until_s
        if self._config.source_filtering:
            self._no_sources_until_s[entry] = until_s

    def _cannot_leave(self, entry: Entry, now: float) -> bool:
        return bool(self._no_leaves_until_s) and now < self._no_leaves_until_s.get(entry, -math.inf)

    def _forget_hosts(self, changes: list[TableChange]) -> list[TableChange]:
        """Discard the tracked hosts and the older version host present timers of removed memberships."""
        if self._no_leaves_until_s or self._no_sources_until_s or self._config.tracks_hosts:
            for change in changes:
                if not change.present and change.group is not None:
                    self._hosts.forget((change.group, change.port))
                    self._no_leaves_until_s.pop((change.group, change.port), None)
                    self._no_sources_until_s.pop((change.group, change.port), None)
        return changes


def _as_report(record: GroupRecord) -> membership.RecordReport:
    return membership.RecordReport(records=(record,))


def _report_cause(source: Address) -> TableChangeCause:
    return caused_by(CauseKind.REPORT, source)
