"""Limit the expectations of a control to the senders, receivers and times that the fix checks.

A selection such as "members" or "all" can cover more hosts in a fault than in its fix. The fault must not
confirm the fix with a failure on a host that the fix has left out.
"""

import math
from dataclasses import dataclass, replace

from .types.model import (
    ActionKind,
    Audience,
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
    Plan,
    Subject,
)
from .types.outages import find_cluster_stops, is_running

_AboutDatagrams = ExpectDelivery | ExpectMatrix | ExpectStop | ExpectHeal | ExpectSilence | ExpectLoad
_AboutHosts = ExpectReport | ExpectFound | ExpectQueries | ExpectProgram
_Period = tuple[float, float]
_ALWAYS: _Period = (0.0, math.inf)


@dataclass(frozen=True, slots=True)
class LimitedExpectation:
    """The parts of an expectation that a control evaluates. ``omitted`` states what the control lacks."""

    parts: tuple[Expectation, ...]
    omitted: str = ""


def limit_expectation(
    expectation: Expectation, control: Plan, checked: Expectation, fix: Plan
) -> LimitedExpectation:
    """Limit an ``expectation`` of a control to its counterpart in the fix, which is ``checked``."""
    if isinstance(expectation, _AboutDatagrams) and isinstance(checked, _AboutDatagrams):
        return _limit_datagrams(expectation, control, checked.subject, fix)
    if isinstance(expectation, _AboutHosts) and isinstance(checked, _AboutHosts):
        return _limit_hosts(expectation, checked)
    if isinstance(expectation, ExpectCluster) and isinstance(checked, ExpectCluster):
        return _limit_cluster(expectation, control, checked, fix)
    if isinstance(expectation, ExpectConnections) and isinstance(checked, ExpectConnections):
        return _limit_connections(expectation, control, checked, fix)
    return LimitedExpectation((expectation,))


def _limit_datagrams(
    expectation: _AboutDatagrams, control: Plan, checked: Subject, fix: Plan
) -> LimitedExpectation:
    """Return one expectation for each period in which the fix checks some of the control's receivers."""
    subject = expectation.subject
    own, wanted = receiver_periods(subject, control), receiver_periods(checked, fix)
    senders = _common(subject.senders, checked.senders)
    hosts_by_period: dict[_Period, list[str]] = {}
    for host in _common(tuple(own), tuple(wanted)):
        # Flooding is measured while a host is not a member.
        is_unlimited = isinstance(expectation, ExpectLoad) or own[host] == wanted[host]
        hosts_by_period.setdefault(_ALWAYS if is_unlimited else wanted[host], []).append(host)
    first_sent_s = min(fix.stream(number).start_s for number in checked.streams)
    parts = []
    for (from_s, until_s), hosts in hosts_by_period.items():
        limited = replace(
            subject,
            senders=senders,
            only=None if len(hosts) == len(own) else tuple(hosts),
            from_s=max(subject.from_s, first_sent_s, from_s),
            until_s=min(subject.until_s, until_s),
        )
        # A host does not receive its own datagrams.
        has_pairs = bool(senders) and len({*senders, *hosts}) > 1
        if has_pairs and limited.from_s < limited.until_s:
            parts.append(replace(expectation, subject=limited))
    omitted = _describe_missing((*checked.senders, *wanted), (*subject.senders, *own))
    if not parts:
        omitted = omitted or "the fault lacks the senders and receivers that the fix checks"
    return LimitedExpectation(tuple(parts), omitted)


def receiver_periods(subject: Subject, plan: Plan) -> dict[str, _Period]:
    """Return the hosts that a subject can select, each with the period in which it is checked."""
    match subject.audience:
        case Audience.NAMED:
            return dict.fromkeys(subject.names, _ALWAYS)
        case Audience.ROUTER_PORTS:
            return dict.fromkeys((host.name for host in plan.routers), _ALWAYS)
        case Audience.MEMBERS:
            return _membership_periods(subject, plan)
    permanent = {node.name for node in plan.nodes}
    for number in subject.streams:
        permanent -= set(plan.stream(number).watchers)
    return dict.fromkeys((node.name for node in plan.nodes if node.name not in permanent), _ALWAYS)


def _membership_periods(subject: Subject, plan: Plan) -> dict[str, _Period]:
    """Return the time of each member's first join and of its last leave, across the streams of a subject."""
    by_stream: dict[tuple[str, int], _Period] = {}
    for number in subject.streams:
        for host in plan.stream(number).receivers:
            by_stream[host, number] = _ALWAYS
    for action in plan.actions:
        if action.kind in {ActionKind.JOIN, ActionKind.LEAVE} and action.stream in subject.streams:
            from_s, _ = by_stream.get((action.target, action.stream), (action.at_s, math.inf))
            until_s = math.inf if action.kind is ActionKind.JOIN else action.at_s
            by_stream[action.target, action.stream] = (from_s, until_s)
    periods: dict[str, _Period] = {}
    for (host, _), (from_s, until_s) in by_stream.items():
        earliest_s, latest_s = periods.get(host, (from_s, until_s))
        periods[host] = (min(earliest_s, from_s), max(latest_s, until_s))
    return periods


def _limit_hosts(expectation: _AboutHosts, checked: _AboutHosts) -> LimitedExpectation:
    """Limit the hosts that are checked, and the peers about which they report."""
    hosts = _common(expectation.hosts, checked.hosts)
    peers = _common(peers_of(expectation), peers_of(checked))
    omitted = _describe_missing((*checked.hosts, *peers_of(checked)), (*hosts, *peers))
    if not hosts or (peers_of(checked) and (not peers or len({*hosts, *peers}) == 1)):
        return LimitedExpectation((), omitted or "the fault lacks the hosts that the fix checks")
    limited = replace(expectation, hosts=hosts)
    if isinstance(limited, ExpectReport):
        limited = replace(limited, peers=peers)
    elif isinstance(limited, ExpectFound):
        limited = replace(limited, others=peers)
    return LimitedExpectation((limited,), omitted)


def peers_of(expectation: Expectation) -> tuple[str, ...]:
    """Return the peers about which the hosts of a probe or a discovery report."""
    if isinstance(expectation, ExpectReport):
        return expectation.peers
    return expectation.others if isinstance(expectation, ExpectFound) else ()


def _limit_connections(
    expectation: ExpectConnections, control: Plan, checked: ExpectConnections, fix: Plan
) -> LimitedExpectation:
    own, wanted = _checked_pairs(expectation, control), _checked_pairs(checked, fix)
    omitted = "" if wanted <= own else f"the fault lacks some connections of {checked.name}"
    if own.isdisjoint(wanted):
        return LimitedExpectation((), omitted)
    excepted = (*expectation.excepted, *sorted(own - wanted))
    return LimitedExpectation((replace(expectation, excepted=excepted),), omitted)


def _checked_pairs(expectation: ExpectConnections, plan: Plan) -> set[tuple[str, str]]:
    entry = next(entry for entry in plan.connections if entry.name == expectation.name)
    return set(entry.pairs) - set(expectation.excepted)


def _limit_cluster(
    expectation: ExpectCluster, control: Plan, checked: ExpectCluster, fix: Plan
) -> LimitedExpectation:
    """Omit the check of a cluster from which the fix removes a node, because that node alone can fail it."""
    remaining = running_nodes(checked, fix)
    removed = [node for node in running_nodes(expectation, control) if node not in remaining]
    if removed:
        names = ", ".join(removed)
        return LimitedExpectation((), f"the fix does not check {names}, which it removes from the cluster")
    return LimitedExpectation((expectation,))


def running_nodes(expectation: ExpectCluster, plan: Plan) -> list[str]:
    """Return the nodes of a cluster that the timeline leaves running at the time of an expectation."""
    cluster = plan.tool(expectation.tool)
    stops = find_cluster_stops(plan.actions)
    return [node for node in cluster.hosts if is_running(stops, node, expectation.last_s)]


def _common(names: tuple[str, ...], others: tuple[str, ...]) -> tuple[str, ...]:
    known = frozenset(others)
    return tuple(name for name in names if name in known)


def _describe_missing(wanted: tuple[str, ...], available: tuple[str, ...]) -> str:
    """Name a host that only the fix checks. Return an empty string if there is none."""
    known = frozenset(available)
    return next((f"only the fix checks {name}" for name in wanted if name not in known), "")
