"""Find the parts of a passing run that its expectations do not cover.

A finding that puts the pass in doubt is an assumption. Any other finding is only a warning.
"""

import math
from collections.abc import Collection, Iterator
from dataclasses import replace

from _mcast.analysis.observations.history import GUARD_REAL_S, History
from _mcast.analysis.verdicts import phrases
from _mcast.analysis.verdicts.delivery import describe_duplicates
from _mcast.analysis.verdicts.host_load import end_time_s
from _mcast.analysis.verdicts.pairs import Pair, select
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.errors import Problem
from _mcast.plan.resolve.names import ErrorCollector
from _mcast.plan.resolve.times import TimeResolver
from _mcast.plan.types.model import (
    Action,
    ActionKind,
    Expectation,
    ExpectCluster,
    ExpectDelivery,
    ExpectHeal,
    ExpectMatrix,
    Plan,
)
from _mcast.plan.types.outages import find_outages, is_running
from _mcast.scenario.fields import Moment
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.model import VariantRole
from _mcast.verdict.counterexamples import as_counterexample
lazy from _mcast.analysis.verdicts.fencing import assess_cluster, severity
lazy from _mcast.plan.workloads.corosync import PlanCorosync

_MIN_COVERAGE = 0.5
"""The share of a time window that a stream must cover. Streams often stop shortly before the end."""
_HARMLESS_ACTIONS = frozenset(
    {
        ActionKind.LINK_UP,
        ActionKind.RESTORE,
        ActionKind.REPAIR,
        ActionKind.HEAL,
        ActionKind.POWER_ON,
        ActionKind.BOOT,
        ActionKind.RESUME,
        ActionKind.START_COROSYNC,
        ActionKind.START_QUERIER,
        ActionKind.INTERFACE_UP,
        ActionKind.ADD_ADDRESS,
        ActionKind.JOIN,
        ActionKind.LEAVE,
        ActionKind.CONTROL_PROGRAM,
        ActionKind.INSTALL,
        ActionKind.CHANGE_OVER,
        ActionKind.REPORT_AGAIN,
        ActionKind.TOPOLOGY_CHANGE,
    }
)
"""The actions that end a fault, react to a fault, or leave the network unchanged."""
_HARMLESS_STEPS = frozenset(kind.value.replace(" ", "_") for kind in _HARMLESS_ACTIONS)
"""The timeline keys of those actions."""


def evaluated_until_s(plan: Plan, expectation: Expectation) -> float:
    """Return the end of an expectation's time window, or the end of its streams if they stop earlier."""
    until_s = min(end_time_s(expectation), plan.duration_s)
    if (subject := getattr(expectation, "subject", None)) is None:
        return until_s
    return min(until_s, max(plan.stream(number).stop_s for number in subject.streams))


def horizon_s(plan: Plan) -> float:
    """Return the time after which nothing that happens can change a verdict."""
    return max((evaluated_until_s(plan, expectation) for expectation in plan.expectations), default=0.0)


def last_fault(plan: Plan, until_s: float, hosts: Collection[str]) -> Action | None:
    """Return the last action up to ``until_s`` that can interrupt the traffic of ``hosts``, or None."""
    owners = {host.name: host.owner for host in plan.nodes}
    parties = {owners.get(host) for host in hosts}
    outages = find_outages(plan.actions)
    for action in reversed(plan.actions):
        if action.at_s > until_s or action.kind in _HARMLESS_ACTIONS or action.is_unplanned:
            continue
        nodes = {owners[device] for device in action.devices if device in owners}
        if action.kind is ActionKind.LINK_DOWN and not all(
            is_running(outages, node, action.at_s) for node in nodes
        ):
            continue  # the link follows the shutdown of its node
        if not nodes or nodes & parties or action.kind is ActionKind.FORGE:
            return action
    return None


def format_step_time(at_s: float) -> str:
    """Format a time as a parameter of an ``accept`` entry."""
    return str(Moment(offset_s=at_s))


def find_unchecked_steps(variant: LoadedVariant, plan: Plan) -> Iterator[Assumption]:
    """Yield an assumption for each timeline step that follows the end of all expectations.

    A fault variant does not claim that the network recovers, so it need not check the end of the fault.
    """
    until_s = horizon_s(plan)
    times = TimeResolver(variant.scenario.timeline, ErrorCollector(variant))
    fault = last_fault(plan, math.inf, [host.name for host in plan.hosts])
    ends_with_fault = fault is not None and fault.at_s >= until_s
    for index, step in enumerate(variant.scenario.timeline):
        if variant.role is VariantRole.FAULT and step.action in _HARMLESS_STEPS:
            continue
        loc = ("timeline", index)
        if (times.at_s(step.at, loc) or 0.0) >= until_s:
            where = variant.where(loc)
            reason = (
                f"no expectation covers this step, because the last expectation ends at "
                f"{phrases.format_time(until_s)}; add an expectation for the time after the step"
            )
            finding = AssumptionCode.UNCHECKED_STEP.assumption(
                file=str(where.file), line=where.line, reason=reason, at=str(step.at)
            )
            is_fault = ends_with_fault and step.action not in _HARMLESS_STEPS
            yield as_counterexample(finding) if is_fault else finding


def find_idle_windows(variant: LoadedVariant, plan: Plan) -> Iterator[Assumption]:
    """Yield an assumption for each expectation whose stream stops long before the end of its time window."""
    for written, expectation in zip(variant.scenario.expect, plan.expectations, strict=False):
        if (subject := getattr(expectation, "subject", None)) is None:
            continue
        stop_s = evaluated_until_s(plan, expectation)
        # Without "until", the rest of the run may be meant for the other expectations.
        used_s = stop_s if getattr(written, "until", None) else horizon_s(plan)
        if used_s - subject.from_s < _MIN_COVERAGE * (subject.until_s - subject.from_s):
            name, where = plan.stream(subject.streams[0]).name, expectation.where
            reason = (
                f"{name} stops at {phrases.format_time(stop_s)}, so this expectation checks nothing from "
                f"then until {phrases.format_time(subject.until_s)}; send for longer, or shorten the window"
            )
            yield AssumptionCode.IDLE_WINDOW.assumption(
                file=str(where.file), line=where.line, reason=reason, traffic=name
            )


def find_unexpected_fencing(variant: LoadedVariant, history: History) -> Iterator[Assumption]:
    """Yield an assumption for each cluster that fences a node that no expectation lists as fenced."""
    for cluster in history.plan.tools:
        if getattr(cluster, "fencing", None) is None:
            continue
        assert isinstance(cluster, PlanCorosync)
        expected = _expected_fencing(history.plan, cluster.number)
        assessment = assess_cluster(history, cluster)
        fenced = [item for item in assessment.nodes if item.is_endangered and item.node not in expected]
        if not fenced:
            continue
        nodes = [item.node for item in fenced]
        verb = "would" if set(nodes) <= set(assessment.fenced) else "may"
        limit = "" if assessment.is_observed else ", and the run assumes that fenced nodes keep running"
        reason = (
            f"{phrases.listed(nodes)} {verb} be fenced ({max(fenced, key=severity).text}); no expectation "
            f'states this{limit}; repair it, or add "fenced" to an expectation about {cluster.name}'
        )
        loc = ("traffic", cluster.name, "fencing")
        yield variant.assumption_at(
            loc, AssumptionCode.UNEXPECTED_FENCING, reason, traffic=cluster.name, nodes=" ".join(nodes)
        )


def _expected_fencing(plan: Plan, cluster: int) -> set[str]:
    nodes: set[str] = set()
    for expectation in plan.expectations:
        if isinstance(expectation, ExpectCluster) and expectation.tool == cluster:
            nodes.update(expectation.fenced or ())
    return nodes


def find_duplicates(variant: LoadedVariant, history: History) -> Iterator[Problem]:
    """Yield a warning for each stream that arrives more than once, unless an expectation bounds that."""
    settled: set[int] = set()
    for expectation in history.plan.expectations:
        if isinstance(expectation, ExpectDelivery | ExpectMatrix) and expectation.duplicates is not None:
            settled.update(expectation.subject.streams)
    for index, expectation in enumerate(history.plan.expectations):
        subject = getattr(expectation, "subject", None)
        if subject is None or settled.issuperset(subject.streams):
            continue
        worst = max(select(history, subject).pairs, key=Pair.duplicated, default=None)
        if worst is not None and worst.duplicated():
            settled.update(subject.streams)
            yield variant.where(("expect", index)).problem(
                f"{worst.stream.name} has duplicates: {describe_duplicates(worst)}; to forbid them, add "
                '"duplicates: 0" to a "deliver" expectation'
            )


def find_untested_recoveries(history: History, sent_from_s: float = 0.0) -> Iterator[Assumption]:
    """Yield an assumption for each ``heals`` expectation whose stream lost nothing after the last fault.

    ``sent_from_s`` is the time at which a Python test has started the stream.
    """
    plan = history.plan
    for expectation in plan.expectations:
        if not isinstance(expectation, ExpectHeal):
            continue
        fault_s, margin_s = _fault_time_s(plan, expectation), _margin_s(plan, expectation)
        from_s = max(fault_s - margin_s, sent_from_s)
        selection = select(history, replace(expectation.subject, from_s=from_s))
        if selection.sent == selection.due and all(
            _is_uninterrupted(history, pair, expectation.since_s - margin_s) for pair in selection.pairs
        ):
            reason = (
                f"no datagram was lost after {phrases.format_time(fault_s)}, so "
                "this expectation has not tested a recovery; check that the fault interrupts the stream for "
                'long enough, or use "deliver"'
            )
            yield AssumptionCode.UNTESTED_RECOVERY.assumption(
                file=str(expectation.where.file),
                line=expectation.where.line,
                reason=reason,
                traffic=plan.stream(expectation.subject.streams[0]).name,
                after=format_step_time(expectation.since_s),
            )


def outage_start_s(plan: Plan, expectation: ExpectHeal) -> float:
    """Return the time from which a lost datagram shows the outage before a recovery."""
    return _fault_time_s(plan, expectation) - _margin_s(plan, expectation)


def _fault_time_s(plan: Plan, expectation: ExpectHeal) -> float:
    streams = map(plan.stream, expectation.subject.streams)
    hosts = {host for stream in streams for host in (*stream.senders, *stream.receivers)}
    fault = last_fault(plan, expectation.since_s, {*hosts, *expectation.subject.names})
    return 0.0 if fault is None else fault.at_s


def _margin_s(plan: Plan, expectation: ExpectHeal) -> float:
    """Return the time before a step in which datagrams count, because a change can also be the repair."""
    streams = map(plan.stream, expectation.subject.streams)
    return 2 * max(stream.period_s for stream in streams) + GUARD_REAL_S * plan.speed


def _is_uninterrupted(history: History, pair: Pair, joined_by_s: float) -> bool:
    """Return whether a receiver has been a member since before a recovery, and has lost nothing."""
    memberships = history.members.spans(pair.stream.number, pair.receiver)
    joined_s = pair.stream.sent_at(memberships[0][0]) if memberships else math.inf
    is_member = pair.receiver in pair.stream.receivers or joined_s <= joined_by_s
    return not pair.missing() and is_member and len(memberships) <= 1
