"""Finds the changes of snooping tables whose time depends on the random delay of a host's report."""

import math
from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import partial

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Igmp, TableUpdate
from _mcast.net.protocols.causes import CauseKind
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.host import REPORT_DELAY_S
from _mcast.plan.types.model import ActionKind

_REPETITION_S = {
    (Dialect.IGMP, "report v1"): 10.0,
    (Dialect.IGMP, "report v2"): 10.0,
    (Dialect.IGMP, "report v3"): 1.0,
    (Dialect.MLD, "report v1"): 30.0,
    (Dialect.MLD, "report v2"): 1.0,
}
"""The time after a join within which Linux repeats its report, by the type of the report.

This is the unsolicited report interval. On a new interface, Linux 6.1 can repeat an MLDv1 report three times.
"""
_JOINS = frozenset({ActionKind.JOIN, ActionKind.RESTART_NODE})
_NEGLIGIBLE_PROBABILITY = 0.001


@dataclass(frozen=True, slots=True, kw_only=True)
class DelayedUpdate:
    """A table change that follows from a report, and the period in which it can occur.

    ``latest_s`` is None for the response to a query, where the querier's maximum response time applies.
    """

    update: TableUpdate
    earliest_s: float
    latest_s: float | None = None
    report: Igmp | None = None
    later_queries_s: tuple[float, ...] = ()
    retry_s: float = 0.0
    """The time until the next query, if the entry was removed after the query, so an early report is lost."""

    def postponement_s(self, response_s: float) -> float:
        """Return the time by which queries within the max response time can plausibly delay the change."""
        restarts_s = self.later_queries_s if _is_mldv2_report(self.report) else ()
        return _postponement_s(self.earliest_s, restarts_s, response_s)


def _is_mldv2_report(event: object) -> bool:
    return isinstance(event, Igmp) and (event.protocol, event.what) == ("mld", "report v2")


def _postponement_s(first_s: float, restarts_s: Iterable[float], response_s: float) -> float:
    query_s, probability = first_s, 1.0
    for next_s in restarts_s:
        probability *= 1 - (next_s - query_s) / response_s
        if probability < _NEGLIGIBLE_PROBABILITY:
            break
        query_s = next_s
    return query_s - first_s


def longest_postponement_s(history: History, switch: str, response_s: float) -> float:
    """Return the longest time by which the queries at a switch can plausibly postpone an MLDv2 report."""
    if not any(map(_is_mldv2_report, history.switches.until(switch, math.inf))):
        return 0.0
    queries_s = _general_queries_s(history, switch, Dialect.MLD)
    delays_s = (_postponement_s(at_s, queries_s[index:], response_s) for index, at_s in enumerate(queries_s))
    return max(delays_s, default=0.0)


def delayed_updates(history: History, device: str, dialect: Dialect) -> Iterator[DelayedUpdate]:
    """Yield the member entries that an answer or a repeated report adds, or whose expiry a report delays."""
    steps_s = sorted({0.0, *(action.at_s for action in history.plan.actions)})
    joins_s = sorted(action.at_s for action in history.plan.actions if action.kind in _JOINS)
    lag_s = 0.0 if history.is_predicted else history.guard_s + 2 * REPORT_DELAY_S * history.plan.speed
    intervals_s = _membership_intervals_s(history, device, dialect)
    queries_s = _general_queries_s(history, device, dialect)
    reports: dict[tuple[str, str], Igmp] = {}
    joins: dict[tuple[str, str], Igmp] = {}
    removed_s: dict[tuple[str, str], float] = {}
    for event in history.switches.until(device, math.inf):
        if not isinstance(event, Igmp | TableUpdate) or event.protocol != dialect.value:
            continue
        entry = (event.port, event.group)
        if isinstance(event, Igmp):
            if (dialect, event.what) in _REPETITION_S:
                reports[entry] = event
            continue
        is_scheduled = event.at_s <= 0 or event.at_s <= steps_s[bisect_right(steps_s, event.at_s) - 1] + lag_s
        # The record of a report for several groups names none of them.
        candidates = filter(None, (reports.get(entry), reports.get((event.port, ""))))
        report = max(candidates, key=lambda item: item.at_s, default=None) if event.group else None
        kind = _cause_of(event, report, min(intervals_s, default=0.0) - lag_s)
        if not event.present:
            removed_s[entry] = event.at_s
        if kind is CauseKind.MEMBER_AGED:
            yield from _expiries(event, joins.pop(entry, None), queries_s, intervals_s)
        elif kind is CauseKind.REPORT and is_scheduled and report:
            joins[entry] = report
        elif kind is CauseKind.REPORT and not is_scheduled:
            count, lost_s = bisect_right(queries_s, event.at_s), removed_s.get(entry, -math.inf)
            delayed = partial(DelayedUpdate, update=event, later_queries_s=queries_s[count:])
            if count:
                query_s, next_s = queries_s[count - 1], min(queries_s[count:], default=math.inf)
                retry_s = next_s - query_s if lost_s > query_s else 0.0
                yield delayed(earliest_s=query_s, report=report, retry_s=retry_s)
            earlier_s = joins_s[bisect_left(joins_s, lost_s - lag_s) : bisect_right(joins_s, event.at_s)]
            if report and earlier_s:  # the first report of the last join may have been lost
                join_s = earlier_s[-1]
                yield delayed(earliest_s=join_s, latest_s=join_s + _REPETITION_S[dialect, report.what])


def _cause_of(update: TableUpdate, report: Igmp | None, interval_s: float) -> CauseKind:
    """Return the cause of a change. For a Linux bridge in a lab, infer it from the entry's last report."""
    if update.cause.kind is not CauseKind.READ_FROM_LINUX_BRIDGE or report is None:
        return update.cause.kind
    if update.present:
        return CauseKind.REPORT
    return CauseKind.MEMBER_AGED if update.at_s >= report.at_s + interval_s else update.cause.kind


def _general_queries_s(history: History, device: str, dialect: Dialect) -> tuple[float, ...]:
    messages = (event for event in history.switches.until(device, math.inf) if isinstance(event, Igmp))
    queries = (item for item in messages if (item.protocol, item.what) == (dialect.value, "query"))
    return tuple(sorted(query.at_s for query in queries))


def _expiries(
    update: TableUpdate, join: Igmp | None, queries_s: tuple[float, ...], intervals_s: list[float]
) -> Iterator[DelayedUpdate]:
    """Relate an expiry to the last query before the entry's last report, and to the entry's join."""
    for interval_s in intervals_s:
        if count := bisect_right(queries_s, update.at_s - interval_s):
            yield DelayedUpdate(update=update, earliest_s=queries_s[count - 1] + interval_s)
        if join is not None:
            earliest_s = join.at_s + interval_s
            latest_s = earliest_s + _REPETITION_S[Dialect(join.protocol), join.what]
            yield DelayedUpdate(update=update, earliest_s=earliest_s, latest_s=latest_s)


def _membership_intervals_s(history: History, device: str, dialect: Dialect) -> list[float]:
    """Return every membership interval that a switch or a router interface has during the run."""
    plan = history.plan
    if any(route.goes_out == device for route in plan.routes):
        querier = plan.host(device).querier.get(dialect)
        return [] if querier is None else [querier.config.membership_interval_s]
    behaviours = [action.behaviour for action in plan.actions if action.target == device]
    behaviours.append(plan.switch(device).behaviour)
    return sorted({item[dialect].membership_interval_s for item in behaviours if dialect in item})
