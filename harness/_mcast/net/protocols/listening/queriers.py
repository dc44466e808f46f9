"""Tracks the queriers of one protocol (IGMP or MLD) in one VLAN.

The module records each querier's queries and advertised timers, the election result that every device in the
VLAN should reach, and the time since the last query. IGMPv3 and MLDv2 queries specify their intervals. For
older versions, the defaults of RFC 9776 section 8 are combined with the observed max response time, which
normally gives 255 s until a querier times out and 260 s until a membership expires.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from _mcast.net.wire.membership import Address, ControlFrame, Query
from ..deadlines import earliest
from ..dialect import Dialect
from ..election import Election
from .events import Event, QuerierChanged, QuerierTimedOut, QueryReceived
from .faults import faults
from .frames import ParsedFrame, Vlans
from .limits import MAX_QUERIERS, MAX_TIMESTAMPS, BoundedTable
from .summary import QuerierSummary

QUERY_INTERVAL_S, ROBUSTNESS, MAX_RESPONSE_S = 125.0, 2, 10.0
"""The default query interval, robustness variable and max response time (RFC 9776 sections 8.1 to 8.3)."""
_MAX_GAPS = 1024


@dataclass(slots=True, kw_only=True)
class _Querier:
    """The data that the listener has collected about one querier."""

    mac: bytes
    here: bool
    versions: list[int] = field(default_factory=list)
    general: int = 0
    specific: int = 0
    last_general_s: float | None = None
    moments_s: list[float] = field(default_factory=list)
    gaps_s: list[float] = field(default_factory=list)
    last_query: Query | None = None
    other_macs: int = 0
    queries_after_losing: int = 0
    faults: list[str] = field(default_factory=list)


class Queriers:
    """Tracks the queriers that a listener observes for one protocol in one VLAN."""

    def __init__(self, dialect: Dialect, vlans: Vlans, began_s: float) -> None:
        self._dialect, self._vlans = dialect, vlans
        self._queriers: BoundedTable[Address, _Querier] = BoundedTable(MAX_QUERIERS)
        self._robustness = ROBUSTNESS
        self._query_interval_s = QUERY_INTERVAL_S
        self._max_response_s = MAX_RESPONSE_S
        self._election = Election(interval_s=self.other_querier_s, zero_address_wins=False)
        self._began_s = began_s
        self.last_s: float | None = None
        """The time of the last general query that hosts would accept."""
        self._timeout_at_s: float | None = began_s + self.other_querier_s
        self._longest_silence_s = 0.0
        self.general = 0

    @property
    def other_querier_s(self) -> float:
        """Other Querier Present Interval (RFC 9776 section 8.5)."""
        return self._robustness * self._query_interval_s + self._max_response_s / 2

    @property
    def membership_s(self) -> float:
        """Group Membership Interval (RFC 9776 section 8.4)."""
        return self._robustness * self._query_interval_s + self._max_response_s

    @property
    def untracked(self) -> int:
        """The number of queries not stored because the querier limit was reached."""
        return self._queriers.refused

    def receive(
        self, frame: ParsedFrame, message: ControlFrame, query: Query, now: float, here: bool
    ) -> list[Event]:
        """Process a query."""
        heeded = not self._dialect.discards(message)
        wrong = faults(frame, message)
        querier = self._queriers.get_or_create(
            message.source, lambda: _Querier(mac=frame.source_mac, here=here)
        )
        if querier is not None:
            self._record_query(querier, frame, query, wrong, now)
        silence_s = None
        if heeded and query.group is None:
            silence_s = self._general(query, now)
        events: list[Event] = [
            QueryReceived(
                at_s=now,
                dialect=self._dialect,
                vlans=self._vlans,
                source=message.source,
                mac=frame.source_mac,
                query=query,
                here=here,
                heeded=heeded,
                faults=wrong,
                silence_s=silence_s,
            )
        ]
        return events + (self._elect(message.source, querier, now) if heeded else [])

    def tick(self, now: float) -> list[Event]:
        """Expire the queriers that have stopped sending queries, and return the resulting events.

        Each event carries the time at which the timeout occurred.
        """
        events: list[Event] = []
        while (due_s := self.next_deadline()) is not None and due_s <= now:
            events += self._time_out(due_s)
        return events

    def next_deadline(self) -> float | None:
        """Return the time of the next querier timeout."""
        return earliest(self._timeout_at_s, self._election.next_deadline())

    def queriers(self) -> tuple[QuerierSummary, ...]:
        """Return all observed queriers in the order of their first queries."""
        return tuple(self._summarise_querier(address, querier) for address, querier in self._queriers.items())

    def longest_silence_s(self, now: float) -> float:
        """Return the longest period without a general query, in seconds.

        The periods before the first query and after the last query are included.
        """
        return max(self._longest_silence_s, now - (self._began_s if self.last_s is None else self.last_s))

    # --- helpers --------------------------------------------------------------------------------------------

    def _time_out(self, due_s: float) -> list[Event]:
        events: list[Event] = []
        if self._timeout_at_s is not None and self._timeout_at_s <= due_s:
            self._timeout_at_s = None
            events.append(
                QuerierTimedOut(
                    at_s=due_s,
                    dialect=self._dialect,
                    vlans=self._vlans,
                    for_s=self.other_querier_s,
                    last_s=self.last_s,
                )
            )
        before = self._election.querier_address
        self._election.expire(due_s)
        return events + self._changed(before, due_s, "its queries stopped and the querier timeout expired")

    def _record_query(
        self, querier: _Querier, frame: ParsedFrame, query: Query, wrong: tuple[str, ...], now: float
    ) -> None:
        if query.version not in querier.versions:
            querier.versions.append(query.version)
        querier.other_macs += frame.source_mac != querier.mac
        for fault in wrong:
            if fault not in querier.faults and len(querier.faults) < MAX_TIMESTAMPS:
                querier.faults.append(fault)
        if query.group is not None:
            querier.specific += 1
            return
        if querier.last_general_s is not None and len(querier.gaps_s) < _MAX_GAPS:
            querier.gaps_s.append(now - querier.last_general_s)
        querier.general += 1
        querier.last_query = query
        querier.last_general_s = now
        if len(querier.moments_s) < MAX_TIMESTAMPS:
            querier.moments_s.append(now)

    def _general(self, query: Query, now: float) -> float | None:
        """Process a general query and adopt the timer values that it advertises.

        If the previous querier had timed out, return the time since the last general query. Otherwise return
        None.
        """
        self.general += 1
        gap_s = now - (self._began_s if self.last_s is None else self.last_s)
        self._longest_silence_s = max(self._longest_silence_s, gap_s)
        silence_s = gap_s if self._timeout_at_s is None else None
        self._robustness = query.robustness or ROBUSTNESS
        self._query_interval_s = query.query_interval_s or QUERY_INTERVAL_S
        self._max_response_s = query.max_response_s
        self._election.interval_s = self.other_querier_s
        self.last_s = now
        self._timeout_at_s = now + self.other_querier_s
        return silence_s

    def _elect(self, source: Address, querier: _Querier | None, now: float) -> list[Event]:
        before = self._election.querier_address
        if querier is not None and before is not None and not self._election.accepts(source, now):
            querier.queries_after_losing += 1
        self._election.receive_query(source, "", now)
        return self._changed(before, now, f"a query was received from {source}")

    def _changed(self, before: Address | None, now: float, why: str) -> list[Event]:
        after = self._election.querier_address
        if before == after:
            return []
        change = QuerierChanged(
            at_s=now, dialect=self._dialect, vlans=self._vlans, before=before, after=after, why=why
        )
        return [change]

    def _summarise_querier(self, address: Address, querier: _Querier) -> QuerierSummary:
        gaps = sorted(querier.gaps_s)
        return QuerierSummary(
            address=address,
            mac=querier.mac,
            here=querier.here,
            versions=tuple(querier.versions),
            general=querier.general,
            specific=querier.specific,
            moments_s=tuple(querier.moments_s),
            last_s=querier.last_general_s,
            every_s=gaps[len(gaps) // 2] if gaps else None,
            longest_gap_s=gaps[-1] if gaps else None,
            max_response_s=None if querier.last_query is None else querier.last_query.max_response_s,
            robustness=(querier.last_query.robustness or None) if querier.last_query else None,
            query_interval_s=(querier.last_query.query_interval_s or None) if querier.last_query else None,
            wins=address == self._election.querier_address,
            asked_after_losing=querier.queries_after_losing,
            other_macs=querier.other_macs,
            faults=tuple(querier.faults),
        )
