"""Report suppression, by which a switch limits the reports and leave messages that it forwards to routers.

After each query, the switch forwards only the first report without a source list for each group. A leave
message is forwarded only if it may come from the group's last member. Suppression stops for a group once
IGMPv3 or MLDv2 records have been received for the group, because each record may list different sources
(Catalyst, ``ip igmp snooping report-suppression``).
"""

from __future__ import annotations

import math
from collections.abc import Callable

from ..wire.membership import Address


class ReportSuppression:
    """Tracks the reports relayed since the last query. Call ``forget`` when a group loses its last member."""

    def __init__(self) -> None:
        self._relayed: set[Address] = set()
        self._with_records: set[Address] = set()
        self._answers_until_s = -math.inf

    def queried(self, group: Address | None, until_s: float) -> None:
        """Record a query, so that the next report for the queried group is forwarded.

        ``group`` is None for a general query. ``until_s`` is the deadline for answers.
        """
        self._answers_until_s = max(self._answers_until_s, until_s)
        if group is None:
            self._relayed.clear()
        else:
            self._relayed.discard(group)

    def expects_answers(self, now: float) -> bool:
        """Return whether a report received now could be the answer to a query."""
        return now <= self._answers_until_s

    def note_records(self, group: Address) -> None:
        """Exempt a group from report suppression because an IGMPv3 or MLDv2 record was received for the
        group.
        """
        self._with_records.add(group)

    def relays_report(self, group: Address) -> bool:
        """Return whether the switch relays a report for a group.

        If so, record that a report has been relayed.
        """
        if group in self._relayed and group not in self._with_records:
            return False
        self._relayed.add(group)
        return True

    def relays_leave(self, group: Address, *, others: bool) -> bool:
        """Return whether the switch relays a leave message for a group.

        ``others`` is true if the group still has members on other ports.
        """
        return not others or group in self._with_records

    def forget(self, group: Address) -> None:
        """Reset report suppression for a group that has no members left, so that its next report
        is relayed.
        """
        self._relayed.discard(group)
        self._with_records.discard(group)

    def keep_exemptions(self, has_members: Callable[[Address], object]) -> None:
        """End the exemption from report suppression for the groups that have no members left."""
        self._with_records = set(filter(has_members, self._with_records))

    def clear(self) -> None:
        """Discard all state."""
        self._relayed.clear()
        self._with_records.clear()
        self._answers_until_s = -math.inf
