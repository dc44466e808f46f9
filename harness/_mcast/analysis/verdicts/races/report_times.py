"""Finds the changes of snooping tables whose time depends on the random delay of a host's report."""

import math
from bisect import bisect_right
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Igmp, TableUpdate
from _mcast.net.protocols.causes import CauseKind
from _mcast.net.protocols.dialect import Dialect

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
_NEGLIGIBLE_PROBABILITY = 0.001


@dataclass(frozen=True, slots=True, kw_only=True)
class DelayedUpdate:
    """A table change that follows from a report, and the period in which it can occur.

    ``latest_s`` is None for the response to a query, where the querier's maximum response time applies.
    """

    update: TableUpdate
    earliest_s: float
    latest_s: float | None = None
    restarts_s: tuple[float, ...] = ()
    """The times of the later general queries, if each of them restarts the delay of a pending report."""

    def postponement_s(self, response_s: float) -> float:
        """Return the time by which queries within the max response time can plausibly delay the change."""
        return _postponement_s(self.earliest_s, self.restarts_s, response_s)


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
    events = [event for event in history.switches.until(switch, math.inf) if isinstance(event, Igmp)]
    if not any((event.protocol, event.what) == ("mld", "report v2") for event in events):
        return 0.0
    queries_s = [event.at_s for event in events if _is_general_query(event, Dialect.MLD)]
    delays_s = (_postponement_s(at_s, queries_s[index:], response_s) for index, at_s in enumerate(queries_s))
    return max(delays_s, default=0.0)


def delayed_updates(history: History, device: str, dialect: Dialect) -> Iterator[DelayedUpdate]:
    """Yield the member entries that appear after a query, or that expire after a delayed report."""
    steps_s = {action.at_s for action in history.plan.actions}
    intervals_s = _membership_intervals_s(history, device, dialect)
    events = history.switches.until(device, math.inf)
    queries_s = tuple(event.at_s for event in events if _is_general_query(event, dialect))
    is_mldv2 = False
    reports: dict[tuple[str, str], Igmp] = {}
    joins: dict[tuple[str, str], Igmp] = {}
    for event in events:
        if not isinstance(event, Igmp | TableUpdate) or event.protocol != dialect.value:
            continue
        entry = (event.port, event.group)
        if isinstance(event, Igmp):
            if (dialect, event.what) in _REPETITION_S:
                reports[entry] = event
                is_mldv2 = (dialect, event.what) == (Dialect.MLD, "report v2")
            continue
        is_scheduled = event.at_s <= 0 or event.at_s in steps_s
        if event.cause.kind is CauseKind.MEMBER_AGED:
            join = joins.pop(entry, None)
            for interval_s in intervals_s:
                yield from _after_query(event, queries_s, interval_s)
                if join is not None:
                    earliest_s = join.at_s + interval_s
                    latest_s = earliest_s + _REPETITION_S[dialect, join.what]
                    yield DelayedUpdate(update=event, earliest_s=earliest_s, latest_s=latest_s)
        elif event.cause.kind is CauseKind.REPORT and not is_scheduled:
            yield from _after_query(event, queries_s, 0.0, restarts=is_mldv2)
        elif event.cause.kind is CauseKind.REPORT and entry in reports:
            joins[entry] = reports[entry]


def _is_general_query(event: object, dialect: Dialect) -> bool:
    if not isinstance(event, Igmp):
        return False
    return event.protocol == dialect.value and event.what == "query" and not event.group


def _after_query(
    update: TableUpdate, queries_s: tuple[float, ...], age_s: float, *, restarts: bool = False
) -> Iterator[DelayedUpdate]:
    """Relate an update to the last query before its report, which arrived ``age_s`` earlier."""
    if count := bisect_right(queries_s, update.at_s - age_s):
        restarts_s = queries_s[count:] if restarts else ()
        yield DelayedUpdate(update=update, earliest_s=queries_s[count - 1] + age_s, restarts_s=restarts_s)


def _membership_intervals_s(history: History, device: str, dialect: Dialect) -> list[float]:
    """Return every membership interval that a switch or a router interface has during the run."""
    plan = history.plan
    if any(route.goes_out == device for route in plan.routes):
        querier = plan.host(device).querier.get(dialect)
        return [] if querier is None else [querier.config.membership_interval_s]
    behaviours = [action.behaviour for action in plan.actions if action.target == device]
    behaviours.append(plan.switch(device).behaviour)
    return sorted({item[dialect].membership_interval_s for item in behaviours if dialect in item})
