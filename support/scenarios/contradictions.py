"""Derive expectations that must fail from an expectation that a run meets.

Each contradiction changes one bound. A range is replaced with the values above it and with those below it, a
set gains or loses one item, and a choice is reversed. A deadline has no opposite, so it is moved to just
before the recorded event.
"""

import math
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from ipaddress import ip_address
from itertools import product
from typing import Any

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Arrived, HostDisturbance, Record
from _mcast.analysis.verdicts.clusters import expected_cluster
from _mcast.analysis.verdicts.discovery import first_contact_s
from _mcast.analysis.verdicts.judge import judge, judge_history
from _mcast.analysis.verdicts.model import Status
from _mcast.analysis.verdicts.pairs import select
from _mcast.plan.types.model import (
    UNBOUNDED,
    Expectation,
    ExpectCluster,
    ExpectConnections,
    ExpectDelivery,
    ExpectFound,
    ExpectHeal,
    ExpectLoad,
    ExpectMatrix,
    ExpectProgram,
    ExpectQueries,
    ExpectReport,
    ExpectSilence,
    ExpectStop,
    ExpectTables,
    Plan,
)
from _mcast.plan.types.programs import ProgramCheck

_Changes = Iterator[dict[str, Any]]
"""The new values of the fields, for each contradiction."""
_STEP = 1e-5
"""A difference between two times or ratios that exceeds the rounding tolerance of the evaluation."""
_DELAY_STEP_S = 2e-4
"""A difference between two delays that exceeds the resolution of virtual time."""
_UNUSED_ADDRESS = ip_address("192.0.2.1")


def contradictions(history: History, expectation: Expectation) -> list[dict[str, Any]]:
    """Return the changes of fields that each contradict one bound of an expectation that the run meets."""
    return list(_RULES[type(expectation)](history, expectation))


def undetected_contradictions(plan: Plan, records: Iterable[Record]) -> list[str]:
    """Describe each contradiction that does not fail, and each expectation that has no contradiction."""
    # Load on the test host would turn some of the failures into inconclusive results.
    records = [record for record in records if not isinstance(record, HostDisturbance)]
    history = History(records, plan)
    problems, contradicted, labels = [], [], []
    for expectation in plan.expectations:
        found = contradictions(history, expectation)
        if not found and not _fails_without_deliveries(plan, records, expectation):
            problems.append(f"{expectation.where.text} has no contradiction")
        for changes in found:
            contradicted.append(replace(expectation, **changes))
            labels.append(f"{expectation.where.text} with {changes}")
    for label, verdict in zip(labels, judge_history(history, contradicted), strict=True):
        if verdict.status is not Status.FAILED:
            problems.append(f"{label} is {verdict.status.value}: {verdict.got}")
    return problems


def _fails_without_deliveries(plan: Plan, records: Iterable[Record], expectation: Expectation) -> bool:
    """Contradict the run instead of the expectation. A run without loss meets every deadline of ``heals``."""
    (verdict,) = judge(plan, (record for record in records if not isinstance(record, Arrived)), [expectation])
    return verdict.status is Status.FAILED


def _outside(least: float, most: float, step: float, limit: float) -> Iterator[tuple[float, float]]:
    """Yield the ranges between 0 and ``limit`` that are below and above a range."""
    if least >= step:
        yield 0, least - step
    if most + step <= limit:
        yield most + step, limit


def _range(expectation: Expectation, field: str, step: float = 1, limit: float = UNBOUNDED) -> _Changes:
    """Contradict a field that holds both bounds, unless it is None."""
    if (bounds := getattr(expectation, field)) is not None:
        for other in _outside(*bounds, step, limit):
            yield {field: other}


def _bounds(expectation: Expectation, lower: str, upper: str, limit: float) -> _Changes:
    """Contradict a range that has a field for each bound."""
    for least, most in _outside(getattr(expectation, lower), getattr(expectation, upper), _STEP, limit):
        yield {lower: least, upper: most}


def _other_sets(items: Sequence[str], candidates: Iterable[str]) -> Iterator[tuple[str, ...]]:
    """Yield the items without one of the candidates, and with a further candidate."""
    last = {candidate in items: candidate for candidate in candidates}
    for is_listed, candidate in last.items():
        yield tuple(item for item in items if item != candidate) if is_listed else (*items, candidate)


def _rows(expectation: Expectation, field: str, candidates: Callable[[Any], Iterable[str]]) -> _Changes:
    """Contradict each row of a field that maps keys to sets."""
    rows = dict(getattr(expectation, field) or ())
    for key, items in rows.items():
        for other in _other_sets(items, candidates(key)):
            yield {field: tuple((rows | {key: other}).items())}


def _delivery(_: History, expectation: ExpectDelivery) -> _Changes:
    yield from _bounds(expectation, "loss_at_least", "loss_at_most", 1)
    yield from _arrivals(expectation)


def _arrivals(expectation: ExpectDelivery | ExpectMatrix) -> _Changes:
    yield from _range(expectation, "duplicates")
    yield from _range(expectation, "reordered")
    for field, bounds in expectation.delay_bounds.items():
        for least, most in _outside(bounds.at_least_s, bounds.at_most_s, _DELAY_STEP_S, UNBOUNDED):
            yield {field: replace(bounds, at_least_s=least, at_most_s=most)}


def _matrix(history: History, expectation: ExpectMatrix) -> _Changes:
    pairs = select(history, expectation.subject).pairs
    yield from _rows(
        expectation, "hears", lambda sender: [pair.receiver for pair in pairs if pair.sender == sender]
    )
    yield from _arrivals(expectation)


def _stop(history: History, expectation: ExpectStop) -> _Changes:
    """Move the range beyond the interval between the last received and the first lost datagram of a pair."""
    pair = select(history, expectation.subject).pairs[-1]
    yield {"earliest_s": 0, "latest_s": pair.stream.sent_at(pair.last_received()) - _STEP}
    yield {"earliest_s": pair.stream.sent_at(pair.first_missing()) + _STEP, "latest_s": UNBOUNDED}


def _heal(history: History, expectation: ExpectHeal) -> _Changes:
    subject = replace(expectation.subject, from_s=0.0)
    lossy = [pair for pair in select(history, subject).pairs if pair.missing()]
    if lossy:
        yield {"subject": subject, "by_s": max(pair.stream.sent_at(pair.last_missing()) for pair in lossy)}


def _silence(_: History, expectation: ExpectSilence) -> _Changes:
    return _bounds(expectation, "at_least_s", "at_most_s", UNBOUNDED)


def _load(_: History, expectation: ExpectLoad) -> _Changes:
    return _bounds(expectation, "share_at_least", "share_at_most", 1)


def _tables(_: History, expectation: ExpectTables) -> _Changes:
    groups = dict(expectation.groups or ())
    yield from _rows(expectation, "groups", lambda group: (*groups[group], "p999"))
    for dialect, ports in expectation.router_ports.items():
        for other in _other_sets(ports, (*ports, "p999")):
            yield {"router_ports": expectation.router_ports | {dialect: other}}
    for dialect, querier in expectation.querier.items():
        yield {"querier": expectation.querier | {dialect: _UNUSED_ADDRESS}}
        if querier is not None:
            yield {"querier": expectation.querier | {dialect: None}}


def _queries(_: History, expectation: ExpectQueries) -> _Changes:
    yield from _range(expectation, "count")
    if expectation.count[0] > 0:
        for field, unused in (("version", 9), ("group", _UNUSED_ADDRESS), ("addresses", (_UNUSED_ADDRESS,))):
            if getattr(expectation, field) is not None:
                yield {field: unused}


def _report(_: History, expectation: ExpectReport) -> _Changes:
    yield from _range(expectation, "loss", _STEP, 1)
    yield from _range(expectation, "last_s", _STEP)
    for field in ("duplicates", "first", "distance", "size"):
        yield from _range(expectation, field)
    if expectation.status is not None:
        yield {"status": int(not expectation.status)}


def _cluster(history: History, expectation: ExpectCluster) -> _Changes:
    nodes = expected_cluster(history, expectation).hosts
    yield from _rows(expectation, "members", lambda _: nodes)
    yield from _range(expectation, "new_rings")
    yield from _range(expectation, "longest_pause_s", _STEP)
    for field in ("whole", "device_votes"):
        if (choice := getattr(expectation, field)) is not None:
            yield {field: not choice}
    for field in ("quorate", "fenced"):
        if (listed := getattr(expectation, field)) is not None:
            yield from ({field: other} for other in _other_sets(listed, nodes))
    if expectation.links_up or expectation.link_down:
        yield {"links_up": expectation.link_down, "link_down": expectation.links_up}
    if expectation.throughout and expectation.links_up:  # no link is up when the cluster starts
        yield {"since_s": expected_cluster(history, expectation).start_s}
    for index, phase in enumerate(expectation.phases):
        for other in () if phase.quorate is None else _other_sets(phase.quorate, nodes):
            phases = list(expectation.phases)
            phases[index] = replace(phase, quorate=other)
            yield {"phases": tuple(phases)}


def _connections(_: History, expectation: ExpectConnections) -> _Changes:
    yield {"must_fail": not expectation.must_fail}


def _found(history: History, expectation: ExpectFound) -> _Changes:
    tool = next(tool for tool in history.plan.tools if tool.number == expectation.tool)
    if not expectation.others:
        yield {"others": tool.hosts}
        return
    yield {"others": ()}
    slowest_s = -math.inf
    for host, peer in product(expectation.hosts, expectation.others):
        if host != peer:
            started_s = max(tool.start_of(host), tool.start_of(peer))
            slowest_s = max(slowest_s, first_contact_s(history, tool, host, peer) - started_s)
    yield {"within_s": slowest_s - _STEP}


def _program(_: History, expectation: ExpectProgram) -> _Changes:
    match expectation.check:
        case ProgramCheck.PRINTS:
            yield {"check": ProgramCheck.NEVER_PRINTS}
            yield {"pattern": "a line that no program prints"}
        case ProgramCheck.NEVER_PRINTS:
            yield {"check": ProgramCheck.PRINTS}
        case ProgramCheck.EXITS:
            yield {"status": int(not expectation.status)}
        case ProgramCheck.KEEPS_RUNNING:
            yield {"check": ProgramCheck.EXITS, "status": -11}


_RULES: dict[type, Callable[[History, Any], _Changes]] = {
    ExpectDelivery: _delivery,
    ExpectMatrix: _matrix,
    ExpectStop: _stop,
    ExpectHeal: _heal,
    ExpectSilence: _silence,
    ExpectLoad: _load,
    ExpectTables: _tables,
    ExpectQueries: _queries,
    ExpectReport: _report,
    ExpectCluster: _cluster,
    ExpectConnections: _connections,
    ExpectFound: _found,
    ExpectProgram: _program,
}
