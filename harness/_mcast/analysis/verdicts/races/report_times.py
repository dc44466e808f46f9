"""Find the period in which each report of a run could have arrived with another random delay."""

import math
from bisect import bisect_left, bisect_right
from dataclasses import dataclass
from functools import cached_property, partial
from itertools import pairwise
from operator import attrgetter

from _mcast.algorithms import group_by, merged
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Igmp, TableUpdate
from _mcast.net.protocols.causes import CauseKind
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.host import REPORT_DELAY_S, latest_expiry_s
from _mcast.plan.types.model import ActionKind
from ..host_load import longest_delay_s

_REPETITION_S = {Dialect.IGMP: 10.0, Dialect.MLD: 30.0}
"""The time after a join within which Linux repeats an older report. It repeats other reports within 1 s.

This is the unsolicited report interval. On a new interface, Linux 6.1 can repeat an MLDv1 report three times.
"""
_QUERY_STEPS = (ActionKind.START_QUERIER, ActionKind.CONFIGURE, ActionKind.TOPOLOGY_CHANGE)
_CARRIER_STEPS = (ActionKind.LINK_UP, ActionKind.RESTART_SWITCH, ActionKind.POWER_ON)
_QUIET_STEPS = {Dialect.IGMP: _QUERY_STEPS + _CARRIER_STEPS, Dialect.MLD: _QUERY_STEPS}
"""The steps that can trigger a query, but after which no host reports without being queried."""
_NEGLIGIBLE_PROBABILITY = 0.001
EXPIRIES = frozenset({CauseKind.MEMBER_AGED, CauseKind.SOURCE_AGED})
TIME = attrgetter("at_s")


@dataclass(frozen=True, slots=True)
class Report:
    """A report that has added or renewed a member entry, and the period in which it could have arrived.

    The period of a join has no length, but the host repeats the report for ``repetition_s``.
    """

    at_s: float
    is_older: bool
    earliest_s: float
    trigger_s: float
    """The time of the last query or join that the report follows."""
    latest_s: float
    repetition_s: float = 0.0
    is_postponed: bool = False
    may_be_leave: bool = False
    """Whether an unsolicited report has group records, and has not added the entry."""


class ReportTimes:
    """The reports of one protocol that a switch or a router interface has received."""

    def __init__(self, history: History, device: str, dialect: Dialect, response_s: float) -> None:
        self._history, self._device, self._dialect = history, device, dialect
        speed = 1 if history.is_predicted else history.plan.speed
        self.lag_s = history.guard_s + 2 * REPORT_DELAY_S * speed
        """The time within which a report or a table change follows its trigger."""
        events = history.switches.until(device, math.inf)
        messages = [item for item in events if isinstance(item, Igmp) and item.protocol == dialect.value]
        queries = (item for item in messages if item.what == "query")
        stacks = (host.emulated[dialect] for host in history.plan.hosts if dialect in host.emulated)
        extra_s = max((stack.extra_delay_s for stack in stacks), default=0.0)
        # The records of earlier releases lack the max response time.
        self._queries = sorted((item.at_s, (item.max_response_s or response_s) + extra_s) for item in queries)
        self._longest_s = self._with_lateness(max((delay_s for _, delay_s in self._queries), default=0.0))
        pending_s = (at_s for at_s, delay_s in self._queries if at_s + delay_s > history.last_at_s)
        self.open_query_s = min(pending_s, default=-math.inf)
        """The time of a query whose answers can arrive after the end of the records."""
        reports = (item for item in messages if item.what.startswith("report"))
        self._reports = group_by(reports, attrgetter("port", "group"))
        # The model records only the reports that change a table, and a router records none.
        self._is_complete = not history.is_predicted and bool(self._reports)
        self._newest = f"report v{dialect.records_version}"

    def reports_of(self, updates: list[TableUpdate], interval_s: float) -> list[Report]:
        """Return the reports of the entry with the given changes and membership interval, in order."""
        port, group = updates[0].port, updates[0].group
        # The record of a report for several groups names none of them.
        messages = [item for key in (group, "") for item in self._reports.get((port, key), ())]
        received = sorted((item.at_s, item.what != self._newest) for item in messages)
        if not self._is_complete:
            received = received or [(update.at_s, False) for update in updates if update.present]
            expiries_s = [item.at_s for item in updates if item.cause.kind in EXPIRIES] + [math.inf]
            recorded = list(received)
            for query_s, delay_s in self._queries:  # each was answered, unless the entry expired too early
                count = bisect_right(recorded, (query_s + delay_s, True))
                expiry_s = expiries_s[bisect_left(expiries_s, query_s)]
                if count and expiry_s >= query_s + interval_s:
                    received.append((query_s + delay_s / 2, recorded[count - 1][1]))
        reports = []
        for at_s, is_older in sorted(received):
            count = bisect_right(updates, at_s + self.lag_s, key=TIME)
            entry = updates[count - 1]
            # An older report does not renew a list of sources.
            if count and entry.present and not (is_older and entry.filter.startswith("include")):
                may_be_leave = not is_older and entry.at_s < at_s - self.lag_s
                reports.append(self._report(at_s, is_older=is_older, may_be_leave=may_be_leave))
        return reports

    def can_be_lost(self, report: Report, port: str, removed_s: float) -> bool:
        """Return whether a report may not renew its entry, for example because a step changes its path."""
        steps, place = self._history.steps, (self._device, port)
        from_s = report.trigger_s + self.lag_s
        first, end = (bisect_right(steps, at_s, key=TIME) for at_s in (from_s, report.latest_s))
        for step in steps[first:end]:
            places = {self._places[name] for name in step.devices if name in self._places}
            is_apart = place in self._places.values() or all(switch == self._device for switch, _ in places)
            if not places or place in places or not is_apart:
                return True
        return report.may_be_leave or removed_s > from_s

    @cached_property
    def _places(self) -> dict[str, tuple[str, str]]:
        return {host.name: (host.switch, host.port) for host in self._history.plan.hosts}

    def _report(self, at_s: float, *, is_older: bool, may_be_leave: bool) -> Report:
        repetition_s = self._with_lateness(_REPETITION_S[self._dialect] if is_older else 1.0)
        start_s, trigger_s = self._triggers[bisect_right(self._triggers, (max(at_s, 0.0), math.inf)) - 1]
        report, is_delayed = partial(Report, at_s, is_older), at_s > trigger_s + self.lag_s
        times_s = (at_s - self._longest_s - self.lag_s, at_s)
        first, end = (bisect_right(self._queries, (time_s, math.inf)) for time_s in times_s)
        ends_s = {time_s: time_s + self._with_lateness(wait_s) for time_s, wait_s in self._queries[first:end]}
        if is_delayed and (open_s := [query_s for query_s in ends_s if at_s <= ends_s[query_s] + self.lag_s]):
            is_restarted = self._dialect is Dialect.MLD and not is_older
            postponement_s = self._postponement_s(end - 1) if is_restarted else 0.0
            latest_s = max(ends_s.values()) + postponement_s
            return report(open_s[0], open_s[-1], latest_s, is_postponed=postponement_s > self._longest_s)
        if is_delayed and at_s <= trigger_s + repetition_s + self.lag_s:
            return report(start_s, trigger_s, trigger_s + repetition_s, may_be_leave=may_be_leave)
        return report(at_s, at_s, at_s, repetition_s, may_be_leave=may_be_leave)

    def _with_lateness(self, delay_s: float) -> float:
        return delay_s if self._history.is_predicted else latest_expiry_s(delay_s)

    @cached_property
    def _triggers(self) -> list[tuple[float, float]]:
        """The periods in which a host can report without a query: the start, steps and programs' joins."""
        actions, quiet = self._history.plan.actions, _QUIET_STEPS[self._dialect]
        quiet_s = set(map(TIME, actions)) - {action.at_s for action in actions if action.kind not in quiet}
        steps = (step for step in self._history.steps if step.at_s not in quiet_s)
        periods = [(0.0, 0.0), *((step.at_s, step.at_s + step.late_s) for step in steps)]
        slack_s = self.lag_s + longest_delay_s(self._history, math.inf)  # a report triggers the next sample
        for log in self._history.multicast.values():
            for before, sample in pairwise((log.sample_at(-math.inf), *log.samples)):
                if not set(sample.groups) <= set(before.groups):
                    periods.append((max(sample.previous_s, sample.at_s - slack_s), sample.at_s))
        return merged(periods)

    def _postponement_s(self, first: int) -> float:
        """Return the time by which later queries can plausibly postpone the answer to the query ``first``."""
        last, probability = first, 1.0
        while last + 1 < len(self._queries):
            (query_s, delay_s), (next_s, _) = self._queries[last : last + 2]
            probability *= 1 - (next_s - query_s) / delay_s
            if probability < _NEGLIGIBLE_PROBABILITY:
                break
            last += 1
        return self._queries[last][0] - self._queries[first][0]
