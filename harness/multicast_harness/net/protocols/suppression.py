"""Report suppression: limiting the reports and leaves that a switch relays to routers.

Only the first report without sources is relayed for each group after each query, and a leave is relayed only
if it may be from the last member. Suppression stops for a group once group records have been received for it,
because each record may list different sources (Catalyst, ``ip igmp snooping report-suppression``).
"""

from __future__ import annotations

import math
from collections.abc import Iterable

from multicast_harness.net.wire.membership import Address


class ReportSuppression:
    """Tracks the reports relayed since the last query. Call ``forget`` when a group loses its last member."""

    def __init__(self) -> None:
        self._relayed: set[Address] = set()
        self._with_records: set[Address] = set()
        self._answers_until_s = -math.inf

    @property
    def with_records(self) -> frozenset[Address]:
        """The groups that are exempt from suppression."""
        return frozenset(self._with_records)

    def queried(self, group: Address | None, until_s: float) -> None:
        """Record a query for one group, or for all if ``group`` is None. Answers are due by ``until_s``."""
        self._answers_until_s = max(self._answers_until_s, until_s)
        if group is None:
            self._relayed.clear()
        else:
            self._relayed.discard(group)

    def expects_answers(self, now: float) -> bool:
        """Return whether a report received now could be the answer to a query."""
        return now <= self._answers_until_s

    def note_records(self, group: Address) -> None:
        """Note that a group record was received for this group."""
        self._with_records.add(group)

    def relays_report(self, group: Address) -> bool:
        """Return whether to relay a report, and if so, record it as relayed."""
        if group in self._relayed and group not in self._with_records:
            return False
        self._relayed.add(group)
        return True

    def relays_leave(self, group: Address, *, others: bool) -> bool:
        """Return whether to relay a leave. ``others`` is true if other ports have members."""
        return not others or group in self._with_records

    def forget(self, group: Address) -> None:
        """Reset a group that has no members left, so that its next report is relayed."""
        self._relayed.discard(group)
        self._with_records.discard(group)

    def keep_records_of(self, groups: Iterable[Address]) -> None:
        """Limit the exemption from suppression to these groups."""
        self._with_records = set(groups)

    def clear(self) -> None:
        """Discard all state."""
        self._relayed.clear()
        self._with_records.clear()
        self._answers_until_s = -math.inf
