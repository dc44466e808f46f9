"""Bound the periods in which a member entry exists, whichever random delays the hosts choose.

A report guarantees its entry from the latest time at which it could have arrived, until one membership interval
after the earliest. It guarantees nothing if another delay could have lost it. An entry that may exist without
a guarantee is uncertain, so the cause of a race need not be known, and the run need not have lost the race.
"""

import math
from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from itertools import pairwise, product
from operator import attrgetter

from _mcast.algorithms import group_by
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Mode, TableUpdate
from _mcast.analysis.observations.spans import Periods, intersect, normalise, subtract
from _mcast.net.protocols.causes import CauseKind
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import Unregistered
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.protocols.snooping_config import RelayTo
from _mcast.plan.types.model import ActionKind
from .report_times import TIME, Report, ReportTimes

DEFAULT_RESPONSE_S = 10.0


@dataclass(frozen=True, slots=True)
class Bounds:
    """The periods in which a member entry exists with all random delays, and those in which it depends on them.

    ``causes`` contains the periods that have a more specific cause than the response time.
    """

    certain: Periods = ()
    uncertain: Periods = ()
    causes: dict[str, Periods] = field(default_factory=dict)


class MemberEntries:
    """The member entries of one protocol on a switch or a router interface."""

    def __init__(self, history: History, device: str, dialect: Dialect, queriers: Sequence[QuerierConfig]) -> None:
        self._history, self._device = history, device
        self._response_s = max((querier.max_response_s for querier in queriers), default=DEFAULT_RESPONSE_S)
        self._flooding_s = min((querier.max_response_s for querier in queriers), default=0.0)
        self._query_interval_s = max((querier.query_interval_s for querier in queriers), default=0.0)
        self.reports = ReportTimes(history, device, dialect, self._response_s)
        events = [item for item in history.switches.until(device, math.inf) if item.protocol == dialect.value]
        self._modes = [item for item in events if isinstance(item, Mode)]
        self._flooding = _periods((mode.at_s, mode.unregistered == Unregistered.FLOOD.value) for mode in self._modes)
        self._tables = group_by((item for item in events if isinstance(item, TableUpdate)), attrgetter("table", "group"))
        plan = history.plan
        behaviours = [(0.0, switch.behaviour) for switch in plan.switches if switch.name == device]
        behaviours += [(action.at_s, action.behaviour) for action in plan.actions if action.target == device]
        self._configs = {at_s: behaviour[dialect] for at_s, behaviour in behaviours if dialect in behaviour}
        timers = self._configs or {0.0: plan.host(device).querier[dialect].config}
        self._intervals_s = {at_s: item.membership_interval_s or math.inf for at_s, item in timers.items()}
        timings = product(self._intervals_s.values(), queriers)
        self._has_tight_timers = any(abs(time_s - item.query_interval_s) < item.max_response_s for time_s, item in timings)
        self._places = {host.name: (host.switch, host.port) for host in plan.hosts}
        self._bounds: dict[str, dict[str, Bounds]] = {}

    @property
    def has_uncertainty(self) -> bool:
        """Whether any entry depends on the delays during the run."""
        groups = (group for table, group in self._tables if table == "member")
        run = ((0.0, self._history.plan.duration_s),)
        periods = (bounds.uncertain for group in groups for bounds in self.of(group).values())
        return bool(self._unobserved) or any(intersect(uncertain, run) for uncertain in periods)

    def of(self, group: str) -> dict[str, Bounds]:
        """Return the bounds of a group's entries, by port."""
        if group not in self._bounds:
            ports = group_by(self._tables.get(("member", group), ()), attrgetter("port"))
            self._bounds[group] = {port: self._bound(own, is_alone=len(ports) == 1) for port, own in ports.items()}
        return self._bounds[group]

    def uncertain_forwarding(self, group: str, ports: Iterable[str]) -> Iterator[tuple[str, Periods]]:
        """Yield each port with the periods in which the delays decide whether it forwards a group."""
        entries = self.of(group)
        uncertain = normalise(period for bounds in entries.values() for period in bounds.uncertain)
        routers = group_by(self._tables.get(("router-port", ""), ()), attrgetter("port"))
        for port in ports if uncertain or self._unobserved else ():
            own = entries.get(port, Bounds())
            periods = subtract(own.uncertain, self._flooding)
            if entries.keys() - {port}:  # the entry of any other port ends the flooding of the group
                periods += subtract(intersect(uncertain, self._flooding), own.certain)
            periods = subtract(intersect(normalise(periods), self._snooping), _presence(routers.get(port, ())))
            yield port, periods or self._unobserved

    @cached_property
    def _unobserved(self) -> Periods:
        """For a real switch, the periods from each step until the hosts have answered the next query."""
        plan, wait_s = self._history.plan, self._query_interval_s + self._response_s
        steps = (action for action in plan.actions if action.kind not in {ActionKind.JOIN, ActionKind.LEAVE})
        return normalise((step.at_s, step.at_s + wait_s) for step in steps if self._device in plan.real_switches)

    @cached_property
    def _snooping(self) -> Periods:
        """The periods in which the device uses its table."""
        periods = _periods((mode.at_s, mode.snooping) for mode in self._modes) if self._modes else ((0.0, math.inf),)
        if self._history.is_predicted or not any(config.is_linux_bridge for config in self._configs.values()):
            return periods
        # The modes of a real bridge omit that it floods until one response time after it has learned of a querier.
        queriers = group_by(self._tables.get(("querier", ""), ()), attrgetter("address")).values()
        known = normalise((from_s, until_s + self.reports.lag_s) for own in queriers for from_s, until_s in _presence(own))
        return intersect(periods, normalise((from_s + self._flooding_s, until_s) for from_s, until_s in known))

    def _bound(self, updates: list[TableUpdate], *, is_alone: bool) -> Bounds:
        reports = self.reports.reports_of(updates, min(self._intervals_s.values()))
        removals_s = [-math.inf, *(item.at_s for item in updates if self._is_removal(item, reports)), math.inf]
        certain, possible, postponed, suppressed = [], [], [], []
        for report in reports:
            index = bisect_right(removals_s, report.at_s)
            end_s = min(next(self._expiries_s(report.latest_s + report.repetition_s)), removals_s[index])
            possible.append((report.earliest_s, end_s))
            if report.is_postponed:
                postponed.append((report.earliest_s, report.latest_s))
            if not is_alone and self._can_be_suppressed(report):
                suppressed.append((report.earliest_s, end_s))
            elif not self._can_be_lost(report, updates[0].port, removals_s[index - 1]):
                certain.append((report.latest_s, min(*self._expiries_s(report.earliest_s), end_s)))
        uncertain = subtract(normalise(possible), normalise(certain))
        expiries_s = {end_s for _, end_s in normalise(possible) if not is_alone}.difference(removals_s)
        expiring = intersect(tuple(period for period in uncertain if period[1] in expiries_s), self._flooding)
        late = uncertain if self._has_tight_timers else ()
        causes = {"postponed-report": postponed, "suppression": suppressed, "late-renewal": late, "expiry-order": expiring}
        return Bounds(normalise(certain), uncertain, {cause: normalise(own) for cause, own in causes.items()})

    def _expiries_s(self, report_s: float) -> Iterator[float]:
        """Yield the expiry after a report, and after each later report that first meets another interval."""
        for (from_s, interval_s), (until_s, _) in pairwise((*self._intervals_s.items(), (math.inf, 0.0))):
            if report_s < until_s:
                yield max(from_s, report_s) + interval_s

    def _is_removal(self, update: TableUpdate, reports: list[Report]) -> bool:
        """Return whether an entry was removed, as opposed to having expired. A Linux bridge gives no cause."""
        if update.present or update.cause.kind is not CauseKind.READ_FROM_LINUX_BRIDGE:
            return not update.present and update.cause.kind not in {CauseKind.MEMBER_AGED, CauseKind.SOURCE_AGED}
        at_s = update.at_s + self.reports.lag_s
        count = bisect_left(reports, update.at_s, key=TIME)
        return not count or at_s < next(self._expiries_s(reports[count - 1].at_s))

    def _can_be_lost(self, report: Report, port: str, removed_s: float) -> bool:
        """Return whether the entry was removed, or the path can have changed, in the period of a report."""
        steps, place = self._history.steps, (self._device, port)
        from_s = report.earliest_s + self.reports.lag_s
        for step in steps[bisect_right(steps, from_s, key=TIME) : bisect_right(steps, report.latest_s, key=TIME)]:
            places = [self._places[name] for name in step.devices if name in self._places]
            is_elsewhere = place in self._places.values() or all(name == self._device for name, _ in places)
            if not places or place in places or not is_elsewhere:
                return True
        return removed_s > from_s

    def _can_be_suppressed(self, report: Report) -> bool:
        """Return whether the switch forwards older reports to the other members in the period of a report."""
        if not report.is_older or report.earliest_s == report.latest_s:
            return False
        if any(config.relay_reports_to is RelayTo.ALL for config in self._configs.values()):
            return True
        # A Linux bridge floods reports for one response time after it has learned of a querier.
        changes = (*self._modes, *self._tables.get(("querier", ""), ()))
        is_starting = any(report.earliest_s - self._response_s < item.at_s < report.latest_s for item in changes)
        return is_starting and any(config.floods_reports for config in self._configs.values())


def _periods(changes: Iterable[tuple[float, bool]]) -> Periods:
    """Return the periods in which a state is true, from the times at which it is set."""
    pairs = pairwise((*changes, (math.inf, False)))
    return normalise((from_s, until_s) for (from_s, is_true), (until_s, _) in pairs if is_true)


def _presence(updates: Iterable[TableUpdate]) -> Periods:
    return _periods((update.at_s, update.present) for update in updates)
