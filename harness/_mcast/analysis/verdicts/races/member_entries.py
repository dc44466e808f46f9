"""Bound the periods in which a member entry exists, whichever random delays the hosts choose.

A report guarantees its entry from the latest time at which it could have arrived, until one membership
interval after the earliest. It guarantees nothing if another delay could have lost it. An entry that may
exist without a guarantee is uncertain, even if the run has won the race and its tables show no change.
"""

import math
from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cache, cached_property, partial
from ipaddress import ip_address
from itertools import pairwise, product
from operator import attrgetter

from _mcast.algorithms import group_by
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Mode, TableUpdate
from _mcast.analysis.observations.spans import Periods, intersect, normalise, subtract
from _mcast.net.protocols.causes import CauseKind
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import Unregistered
from _mcast.net.protocols.port_groups import StaticGroup
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.protocols.snooping_config import RelayTo
from _mcast.plan.types.model import ActionKind
from _mcast.scenario.profiles import DataPlane
from .report_times import EXPIRIES, TIME, Report, ReportTimes

DEFAULT_RESPONSE_S = 10.0
_FLOOD = Unregistered.FLOOD.value
_MEMBERSHIPS = frozenset({ActionKind.JOIN, ActionKind.LEAVE})


@dataclass(frozen=True, slots=True)
class Bounds:
    """The periods in which a member entry exists with all delays, and those in which it depends on them."""

    certain: Periods = ()
    uncertain: Periods = ()
    reports: Sequence[Report] = ()


class MemberEntries:
    """The member entries of one protocol on a switch or a router interface."""

    def __init__(
        self, history: History, device: str, dialect: Dialect, queriers: Sequence[QuerierConfig]
    ) -> None:
        self._history, self._device, self._queriers, plan = history, device, queriers, history.plan
        self._response_s = max((querier.max_response_s for querier in queriers), default=DEFAULT_RESPONSE_S)
        self._reports = ReportTimes(history, device, dialect, self._response_s)
        events = [item for item in history.switches.until(device, math.inf) if item.protocol == dialect.value]
        updates = (item for item in events if isinstance(item, TableUpdate))
        self._tables = group_by(updates, attrgetter("table", "group"))
        self._modes = [item for item in events if isinstance(item, Mode)]
        self._changes_s = sorted(map(TIME, (*self._modes, *self._tables.get(("querier", ""), ()))))
        self._flooding = _periods((mode.at_s, mode.unregistered == _FLOOD) for mode in self._modes)
        behaviours = [(0.0, switch.behaviour) for switch in plan.switches if switch.name == device]
        behaviours += [(action.at_s, action.behaviour) for action in plan.actions if action.target == device]
        self._configs = {at_s: behaviour[dialect] for at_s, behaviour in behaviours if dialect in behaviour}
        timers = self._configs.items() or [(0.0, plan.host(device).querier[dialect].config)]
        self._intervals_s = {at_s: config.membership_interval_s or math.inf for at_s, config in timers}
        self.bounds = cache(self._bounds)
        self.cause = cache(self._cause)

    @property
    def has_uncertainty(self) -> bool:
        """Whether any entry depends on the delays during the run."""
        groups = (group for table, group in self._tables if table == "member")
        periods = (bounds.uncertain for group in groups for bounds in self.bounds(group).values())
        run = ((0.0, self._history.plan.duration_s),)
        return bool(self._unobserved) or any(intersect(uncertain, run) for uncertain in periods)

    def uncertain_forwarding(self, group: str, ports: Iterable[str]) -> Iterator[tuple[str, Periods]]:
        """Yield each port with the periods in which the delays decide whether it forwards a group."""
        entries = self.bounds(group)
        uncertain = normalise(period for bounds in entries.values() for period in bounds.uncertain)
        if not uncertain and not self._unobserved:
            return
        routers = group_by(self._tables.get(("router-port", ""), ()), attrgetter("port"))
        for port in ports:
            own = entries.get(port, Bounds())
            periods = subtract(own.uncertain, self._flooding)
            if any(other != port for other in entries):  # their entries end the flooding of the group
                periods = normalise(periods + subtract(intersect(uncertain, self._flooding), own.certain))
            pruning = subtract(self._snooping, _presence(routers.get(port, ())))
            yield port, intersect(periods, pruning) or self._unobserved

    def _bounds(self, group: str) -> dict[str, Bounds]:
        """Return the bounds of a group's entries, by port."""
        ports = group_by(self._tables.get(("member", group), ()), attrgetter("port"))
        return {port: self._bound(updates, has_others=len(ports) > 1) for port, updates in ports.items()}

    def _cause(self, group: str, periods: Periods) -> str:
        """Return the most specific cause of some uncertain periods."""
        entries, timers = self.bounds(group), product(self._intervals_s.values(), self._queriers)
        reports = [report for bounds in entries.values() for report in bounds.reports]
        # A report overlaps a period if more periods have begun by its end than have ended by its start.
        begun, ended = partial(bisect_right, periods, key=min), partial(bisect_right, periods, key=max)
        overlapping = [report for report in reports if begun(report.latest_s) > ended(report.earliest_s)]
        if any(report.is_postponed for report in overlapping):
            return "postponed-report"
        if len(entries) > 1 and any(map(self._can_be_suppressed, overlapping)):
            return "suppression"
        if any(abs(time_s - item.query_interval_s) < item.max_response_s for time_s, item in timers):
            return "late-renewal"
        is_flooding = len(entries) > 1 and intersect(periods, self._flooding)
        return "expiry-order" if is_flooding and not overlapping else "response-time"

    @cached_property
    def _unobserved(self) -> Periods:
        """For a real switch, the periods from each step until the hosts have answered the next query."""
        actions = self._history.plan.actions if self._device in self._history.plan.real_switches else ()
        wait_s = max((querier.query_interval_s for querier in self._queriers), default=0.0) + self._response_s
        return normalise((step.at_s, step.at_s + wait_s) for step in actions if step.kind not in _MEMBERSHIPS)

    @cached_property
    def _snooping(self) -> Periods:
        """The periods in which the device uses its table."""
        periods = _periods(((0.0, True), *((mode.at_s, mode.snooping) for mode in self._modes)))
        switch = self._history.plan.switch(self._device) if self._configs else None
        if self._history.is_predicted or switch is None or switch.data_plane is not DataPlane.LINUX_BRIDGE:
            return periods
        # The modes of a real bridge omit that it floods until one response time after the first query.
        delay_s = min((querier.max_response_s for querier in self._queriers), default=0.0)
        queriers = group_by(self._tables.get(("querier", ""), ()), attrgetter("address")).values()
        terms = (period for updates in queriers for period in _presence(updates))
        known = normalise((from_s, until_s + self._reports.lag_s) for from_s, until_s in terms)
        return intersect(periods, normalise((from_s + delay_s, until_s) for from_s, until_s in known))

    def _bound(self, updates: list[TableUpdate], *, has_others: bool) -> Bounds:
        entry = StaticGroup(group=ip_address(updates[0].group), port=updates[0].port)
        if self._configs and all(entry in config.static_groups for config in self._configs.values()):
            return Bounds(certain=((0.0, math.inf),))
        reports = self._reports.reports_of(updates, min(self._intervals_s.values()))
        removals = (update for update in updates if not (update.present or self._is_expiry(update, reports)))
        removals_s = [-math.inf, *map(TIME, removals), math.inf]
        certain, possible, previous_s = [], [], -math.inf
        for report in reports:
            index = bisect_right(removals_s, report.at_s)
            end_s = min(next(self._expiries_s(report.latest_s + report.repetition_s)), removals_s[index])
            possible.append((max(report.earliest_s, previous_s), end_s))
            is_lost = self._reports.can_be_lost(report, updates[0].port, removals_s[index - 1])
            if not is_lost and not (has_others and self._can_be_suppressed(report)):
                certain.append((report.latest_s, min(*self._expiries_s(report.earliest_s), end_s)))
            previous_s = report.at_s
        if not updates[-1].present and self._reports.open_query_s > updates[-1].at_s:
            possible += intersect(((self._reports.open_query_s, math.inf),), self._flooding)
        return Bounds(normalise(certain), subtract(normalise(possible), normalise(certain)), reports)

    def _expiries_s(self, report_s: float) -> Iterator[float]:
        """Yield the expiry after a report, and after each later report that first meets another interval."""
        for (from_s, interval_s), (until_s, _) in pairwise((*self._intervals_s.items(), (math.inf, 0.0))):
            if report_s < until_s:
                yield max(from_s, report_s) + interval_s

    def _is_expiry(self, removal: TableUpdate, reports: list[Report]) -> bool:
        """Return whether an entry has expired. A real bridge gives no cause, so the last report decides."""
        count = bisect_left(reports, removal.at_s, key=TIME)
        if count and removal.cause.kind is CauseKind.READ_FROM_LINUX_BRIDGE:
            return removal.at_s + self._reports.lag_s >= next(self._expiries_s(reports[count - 1].at_s))
        return removal.cause.kind in EXPIRIES

    def _can_be_suppressed(self, report: Report) -> bool:
        """Return whether the switch forwards older reports to the other members in the period of a report."""
        if not report.is_older or report.earliest_s == report.latest_s:
            return False
        if any(config.relay_reports_to is RelayTo.ALL for config in self._configs.values()):
            return True
        # A Linux bridge floods reports for one response time after it has learned of a querier.
        first = bisect_right(self._changes_s, report.earliest_s - self._response_s)
        is_starting = first < bisect_left(self._changes_s, report.latest_s)
        return is_starting and any(config.floods_reports for config in self._configs.values())


def _periods(changes: Iterable[tuple[float, bool]]) -> Periods:
    """Return the periods in which a state is true, from the times at which it is set."""
    pairs = pairwise((*changes, (math.inf, False)))
    return normalise((from_s, until_s) for (from_s, is_true), (until_s, _) in pairs if is_true)


def _presence(updates: Iterable[TableUpdate]) -> Periods:
    return _periods((update.at_s, update.present) for update in updates)
