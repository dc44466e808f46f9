"""Evaluation of a switch's tables at a given time."""

from collections.abc import Iterable

from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.types.model import ExpectTables
from ..observations.history import History
from ..observations.switch_log import protocol_of
from . import phrases
from .finding import Finding
from .model import Status

_PREFIXES = {Dialect.IGMP: "", Dialect.MLD: "MLD "}
"""The prefix that is added to the names of snooping tables in messages, for each protocol."""


def evaluate_tables(history: History, expectation: ExpectTables, slack_s: float = 0.0) -> Finding:
    """Check that a switch's snooping tables match the expectation.

    A match within ``slack_s`` of the expected time also passes. The result is inconclusive if the tables
    matched only within one millisecond (real time) before or after the expected time.
    """
    at = phrases.format_time(expectation.at_s)
    expected = f"{expectation.switch} at {at}: {'; '.join(_wanted(history, expectation))}"
    wrong = tuple(_differences(history, expectation, expectation.at_s))
    if not wrong:
        return Finding(status=Status.PASSED, expected=expected, got="as expected")
    got = f"{expectation.switch} at {at}: {'; '.join(entry for entry, _ in wrong)}"
    if slack_s and _matches_near(history, expectation, slack_s):
        return Finding(status=Status.PASSED, expected=expected, got=got)
    if _matches_near(history, expectation, history.guard_s):
        got = f"{got}, but the tables changed too close to that time for a reliable result"
        return Finding(status=Status.INCONCLUSIVE, expected=expected, got=got)
    conclusion = f"The switch {expectation.switch} has {wrong[0][1]} at {at}."
    return Finding(status=Status.FAILED, expected=expected, got=got, conclusion=conclusion, only_lost=True)


def evaluated_protocols(expectation: ExpectTables) -> frozenset[str]:
    """Return the protocols ("igmp", "mld") whose tables the expectation refers to."""
    of_groups = {protocol_of(str(group)) for group, _ in expectation.groups or ()}
    return frozenset(
        of_groups | {dialect.value for dialect in (*expectation.router_ports, *expectation.querier)}
    )


def _matches_near(history: History, expectation: ExpectTables, slack_s: float) -> bool:
    log, switch = history.switches, expectation.switch
    from_s, until_s = expectation.at_s - slack_s, expectation.at_s + slack_s
    times = (from_s, *log.change_times(switch, from_s, until_s))
    return any(not any(_differences(history, expectation, at_s)) for at_s in times)


def _labels(history: History, expectation: ExpectTables, ports: Iterable[str]) -> tuple[str, ...]:
    return tuple(history.plan.port_label(expectation.switch, port) for port in ports)


def _wanted(history: History, expectation: ExpectTables) -> Iterable[str]:
    for group, ports in expectation.groups or ():
        yield f"{group} -> {phrases.names(_labels(history, expectation, ports))}"
    for dialect in Dialect:
        if dialect in expectation.router_ports:
            labels = _labels(history, expectation, expectation.router_ports[dialect])
            yield f"{_PREFIXES[dialect]}router ports: {phrases.names(labels)}"
        if dialect in expectation.querier:
            yield f"{_PREFIXES[dialect]}querier: {expectation.querier[dialect] or 'none'}"


def _differences(history: History, expectation: ExpectTables, at_s: float) -> Iterable[tuple[str, str]]:
    """Yield the table entries at ``at_s`` that differ from the expectation, as an entry and as a phrase."""
    log = history.switches
    groups = log.tables_at(expectation.switch, at_s).groups
    for group, ports in expectation.groups or ():
        found = groups.get(str(group), ())
        if set(found) != set(ports):
            labels = _labels(history, expectation, found)
            yield f"{group} -> {phrases.names(labels)}", f"{_ports('member port', labels)} for {group}"
    for dialect in Dialect:
        prefix = _PREFIXES[dialect]
        known = log.tables_at(expectation.switch, at_s, dialect.value)
        wanted, querier = expectation.router_ports.get(dialect), expectation.querier.get(dialect)
        if wanted is not None and set(known.router_ports) != set(wanted):
            labels = _labels(history, expectation, known.router_ports)
            yield f"{prefix}router ports: {phrases.names(labels)}", _ports(f"{prefix}router port", labels)
        if dialect in expectation.querier and known.querier != str(querier or ""):
            phrase = f"the {prefix}querier {known.querier}" if known.querier else f"no {prefix}querier"
            yield f"{prefix}querier: {known.querier or 'none'}", phrase


def _ports(noun: str, labels: tuple[str, ...]) -> str:
    return f"{phrases.count(len(labels), noun)} ({phrases.names(labels)})" if labels else f"no {noun}s"
