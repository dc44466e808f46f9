"""Find the events in a cluster that the expectations of a passing run have missed."""

import math
from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import replace

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import ClusterFormed, ClusterLost, ToolRecord
from _mcast.analysis.observations.phrases import format_time
from _mcast.analysis.verdicts.availability import SETTLING_S, Availability, Pause, clipped
from _mcast.analysis.verdicts.cluster_periods import first_difference_s
from _mcast.analysis.verdicts.clusters import expected_cluster
from _mcast.analysis.verdicts.fencing import assess_cluster, describe_pause
from _mcast.analysis.verdicts.host_load import end_time_s
from _mcast.analysis.verdicts.judge import evaluate_expectation
from _mcast.analysis.verdicts.model import FencingState, Status
from _mcast.analysis.verdicts.outages import STALL_S
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.plan.symptoms import has_minimum, requires_disturbance
from _mcast.plan.types.expected import INSTANT_S, Origin
from _mcast.plan.types.model import Action, ExpectCluster, ExpectReport, Plan
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.plan.workloads.knet import link_timers
from _mcast.plan.workloads.quorum_rules import device_config
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.model import VariantRole
from _mcast.scenario.sections.expectations import ClusterState
from _mcast.verdict.counterexamples import as_counterexample
from .coverage import format_step_time, horizon_s, last_fault

_MISSED_HEARTBEATS = 2
"""The number of heartbeat intervals within which qdevice notices that qnetd does not reply."""


def may_end_early(plan: Plan) -> bool:
    """Return whether the checks of a cluster end before a new ring could have followed the last fault."""
    return any(until_s < fault.at_s + new_ring_s(cluster) for cluster, fault, until_s in _last_faults(plan))


def reaction_s(plan: Plan) -> float:
    """Return the time that the slowest cluster needs to form a ring, count its votes and fence a node."""
    longest_s = 0.0
    for cluster in clusters_of(plan):
        fencing_s = 0.0 if cluster.fencing is None else cluster.fencing.reset_within_s
        longest_s = max(longest_s, new_ring_s(cluster) + cluster.device_sync_timeout_s + fencing_s)
    return longest_s


def find_early_checks(history: History, continued: Callable[[], History | None]) -> Iterator[Assumption]:
    """Yield an assumption for each cluster whose checks end before it could react to the last fault.

    The assumption is a counterexample if the last check fails at the end of the ``continued`` run.
    """
    for cluster, fault, until_s in _last_faults(history.plan):
        needed_s, timer = max(_running_timers(history, cluster, fault.at_s, until_s), default=(0.0, ""))
        if needed_s > until_s:
            reason = (
                f"the checks of {cluster.name} end at {format_time(until_s)}, before the cluster could have "
                f"reacted to this step, because {timer} has not expired; check it at "
                f"{format_time(math.floor(needed_s) + 1)} or later"
            )
            finding = AssumptionCode.EARLY_CHECK.assumption(
                file=str(history.plan.file),
                line=fault.line,
                reason=reason,
                traffic=cluster.name,
                at=format_step_time(fault.at_s),
            )
            last = max(cluster_checks(history.plan, cluster), key=lambda check: check.at_s)
            if (longer := continued()) is not None:
                later = last.state_at(longer.plan.duration_s)
                if evaluate_expectation(longer, later).status is Status.FAILED:
                    reason += f"; the last check fails at {format_time(later.at_s)}"
                    finding = as_counterexample(replace(finding, reason=reason))
            yield finding


def find_built_in_differences(
    variant: LoadedVariant, history: History, assumptions: Iterable[Assumption]
) -> Iterator[Assumption]:
    """Yield the assumptions about the built-in corosync under which the installed one is known to differ."""
    partitions_s = [action.at_s for action in history.plan.actions if action.partitions]
    losses_s = [record.at_s for record in history.clusters.records if isinstance(record, ClusterLost)]
    differs = {
        "partial-partition": max(losses_s, default=0.0) > min(partitions_s, default=math.inf),
        "flapping-link": True,
        "mtu-probe": True,
        "unstable-ring": variant.role is not VariantRole.FAULT,
    }
    for item in assumptions:
        if item.code is AssumptionCode.BUILT_IN_PROGRAM and differs.get(item.parameter("subject")):
            yield as_counterexample(item)


def _last_faults(plan: Plan) -> Iterator[tuple[PlanCorosync, Action, float]]:
    """Yield each checked cluster with its last fault and the end of its checks.

    A fault that follows all expectations is left out, because it has its own warning.
    """
    for cluster in clusters_of(plan):
        checks = cluster_checks(plan, cluster)
        if not checks:
            continue
        until_s = max([*map(end_time_s, checks), *map(end_time_s, _reports(plan, cluster))])
        before_s = min(horizon_s(plan), cluster.stop_s) - INSTANT_S
        fault = last_fault(plan, before_s, (*cluster.hosts, *cluster.helpers))
        if fault is not None:
            yield cluster, fault, until_s


def _running_timers(
    history: History, cluster: PlanCorosync, fault_s: float, until_s: float
) -> Iterator[tuple[float, str]]:
    """Yield the latest expiry and the name of each timer that can still change the state after ``until_s``.

    A timer is left out if the run shows that the cluster has already reacted.
    """
    log, checks = history.clusters, cluster_checks(history.plan, cluster)
    nodes = [node for node in cluster.hosts if log.members(cluster.number, node, until_s)]
    nodes = [node for node in nodes if not log.is_paused(node, until_s)]
    events = _reactions(log.records, cluster, nodes, fault_s, until_s)
    yield from _ring_timers(cluster, events, len(nodes), fault_s, until_s)

    if any(check.links_up for check in checks):
        for link in cluster.knet.links:
            yield fault_s + sum(link_timers(cluster, link)), f"the ping timeout of link {link.number}"

    needs_vote = any(len(log.members(cluster.number, node, until_s)) < len(cluster.hosts) for node in nodes)
    if any(check.device_votes or (check.quorate and needs_vote) for check in checks):
        yield from _device_timers(history, cluster, fault_s, until_s, events)

    if cluster.fencing is not None:
        for outcome in assess_cluster(history, cluster).nodes:
            if outcome.state is FencingState.UNDECIDED and outcome.from_s is not None:
                yield outcome.from_s + cluster.fencing.reset_within_s, f"the fencing timer of {outcome.node}"


def _reactions(
    records: Iterable[ToolRecord], cluster: PlanCorosync, nodes: list[str], fault_s: float, until_s: float
) -> list[ToolRecord]:
    """Return each node's last new ring after a fault, or else its first token loss."""
    events: dict[str, ToolRecord] = {}
    for record in records:
        if record.tool != cluster.number or record.host not in nodes:
            continue
        if not fault_s <= record.at_s <= until_s:
            continue
        if isinstance(record, ClusterFormed) or record.host not in events:
            events[record.host] = record
    return list(events.values())


def _ring_timers(
    cluster: PlanCorosync, events: Collection[ToolRecord], node_count: int, fault_s: float, until_s: float
) -> Iterator[tuple[float, str]]:
    """Yield the running timer of the ring. ``events`` has the reaction of each node that has reacted."""
    ring_s = fault_s + new_ring_s(cluster)
    if any(isinstance(event, ClusterLost) for event in events):
        yield max(ring_s, until_s + cluster.token_s), "the consensus timeout"
        return
    if len(events) == node_count:  # every node has a new ring
        return
    # If no node has reacted within the token timeout, the fault has not affected the ring.
    if events or until_s < fault_s + _token_s(cluster):
        yield ring_s, "the token timeout"


def _device_timers(
    history: History, cluster: PlanCorosync, fault_s: float, until_s: float, events: Collection[ToolRecord]
) -> Iterator[tuple[float, str]]:
    """Yield the running timers of the quorum device. ``events`` has each node's last ring or token loss."""
    if (device := device_config(cluster)) is None:
        return
    if not events:
        yield fault_s + _MISSED_HEARTBEATS * device.heartbeat_s, "the heartbeat of the quorum device"
    for event in events:
        votes = history.clusters.quorum(cluster.number, event.host, until_s)
        if votes is None or votes.at_s < event.at_s:
            yield event.at_s + device.sync_timeout_s, "the sync_timeout of the quorum device"


def _token_s(cluster: PlanCorosync) -> float:
    """Return the time by which every node has noticed the loss of the token, which may still rotate once."""
    return max(cluster.on(node).token_s for node in cluster.hosts) + cluster.uneven_s


def new_ring_s(cluster: PlanCorosync) -> float:
    """Return the time that the nodes need to form a ring without a silent node."""
    return _token_s(cluster) + max(cluster.consensus_s(node) for node in cluster.hosts)


def find_unexpected_stalls(variant: LoadedVariant, history: History) -> Iterator[Assumption]:
    """Yield an assumption for each cluster with a stalled ring that no expectation names."""
    for cluster in clusters_of(history.plan):
        checks = cluster_checks(history.plan, cluster)
        stalls = []
        for pause in _stalls(history, cluster):
            if reports_loss(history.plan, cluster, pause.node):
                continue
            if any(accounts_for_pause(check, pause) for check in checks):
                continue
            until_s = pause.until_s + cluster.uneven_s
            new_rings_s = history.clusters.changes(cluster.number, pause.node, pause.from_s, until_s)
            if not checks_only_recovery(checks, pause, has_new_ring=bool(new_rings_s)):
                stalls.append(pause)
        if stalls:
            worst = max(stalls, key=lambda pause: pause.length_s)
            reason = (
                f"the ring stalls: {describe_pause(worst)}; no expectation states this; add "
                f'"longest_pause" to an expectation about {cluster.name} that covers this time'
            )
            nodes = " ".join(dict.fromkeys(pause.node for pause in stalls))
            loc = ("traffic", cluster.name)
            yield variant.assumption_at(
                loc, AssumptionCode.UNEXPECTED_STALL, reason, traffic=cluster.name, nodes=nodes
            )


def _stalls(history: History, cluster: PlanCorosync) -> Iterator[Pause]:
    """Yield the long delivery pauses of nodes that are in a ring and that no step has paused.

    A pause that lasts until the end of the run counts as soon as it outlasts the formation of a new ring.
    """
    log, observed = history.clusters, Availability(history, cluster)
    open_s = min(STALL_S, new_ring_s(cluster) + cluster.device_sync_timeout_s + 2 * observed.regular_s)
    for pause in observed.pauses_between(0.0, observed.end_s):
        middle_s = (pause.from_s + pause.until_s) / 2
        is_member = log.members(cluster.number, pause.node, middle_s)
        is_long = pause.length_s >= (open_s if pause.is_open else STALL_S)
        if is_long and is_member and not log.is_paused(pause.node, middle_s):
            yield pause


def accounts_for_pause(check: ExpectCluster, pause: Pause) -> bool:
    """Return whether an expectation bounds a pause, or requires a failure that accounts for it."""
    if check.at_s <= pause.from_s:
        return False
    if check.whole is False and check.at_s <= pause.until_s:
        return True
    if check.since_s >= pause.until_s:
        return False
    return check.longest_pause_s is not None or pause.node in (check.fenced or ())


def reports_loss(plan: Plan, cluster: PlanCorosync, node: str) -> bool:
    """Return whether a ``reports`` expectation requires that a node loses messages or stops receiving."""
    for report in _reports(plan, cluster):
        if node in report.hosts and (report.last_s is not None or has_minimum(report.loss)):
            return True
    return False


def checks_only_recovery(checks: Iterable[ExpectCluster], pause: Pause, *, has_new_ring: bool) -> bool:
    """Return whether the expectations that follow the start of a pause all begin after its end."""
    later = [check for check in checks if check.at_s > pause.from_s]
    for check in later:
        # A new ring is a visible recovery, so the state at one later time does not depend on the pause.
        begins_s = check.at_s if has_new_ring and not check.throughout else check.since_s
        if begins_s < pause.until_s:
            return False
    return bool(later)


def states_split(check: ExpectCluster, running: Collection[str]) -> bool:
    """Return whether an expectation requires that the running nodes are not all in one ring."""
    if check.whole is False:
        return True
    return any(node in running and not set(running) <= set(ring) for node, ring in check.members or ())


def find_split_brains(history: History) -> Iterator[Assumption]:
    """Yield an assumption for each cluster in which separate rings have quorum at any time of the run."""
    for cluster in clusters_of(history.plan):
        if (found := _find_unstated_split_brain(history, cluster)) is not None:
            at_s, where = found
            reason = (
                f"separate rings of {cluster.name} have quorum at {format_time(at_s)}, which is a "
                'split brain; add "ring: whole" to forbid this, or "ring: split" to expect it'
            )
            yield AssumptionCode.SPLIT_BRAIN.assumption(
                file=str(where.file), line=where.line, reason=reason, traffic=cluster.name
            )


def _find_unstated_split_brain(history: History, cluster: PlanCorosync) -> tuple[float, Origin] | None:
    """Return a time of quorum in separate rings that no expectation states, and the nearest expectation."""
    log, checks = history.clusters, cluster_checks(history.plan, cluster)

    def rings_at(at_s: float) -> list[tuple[str, ...]]:
        return [log.members(cluster.number, node, at_s) for node in cluster.hosts]

    splits = []
    for check in checks:
        running = log.running(cluster.hosts, check.last_s)
        if states_split(check, running):
            splits.append(check)
    stated = [rings_at(check.last_s) for check in splits]
    availability = Availability(history, cluster)
    for check in checks:
        is_split_brain = check.quorate and availability.has_split_brain(check.last_s)
        if is_split_brain and rings_at(check.last_s) not in stated:
            return check.at_s, check.where
    # Each node starts in a ring of its own. A split brain that persists at the end is a lasting harm.
    formed_s = min(map(cluster.start_of, cluster.hosts)) + new_ring_s(cluster)
    for from_s, until_s in clipped(availability.split_brains(), formed_s, availability.end_s):
        is_stated = rings_at(from_s) in stated or any(from_s <= check.last_s < until_s for check in splits)
        if until_s - from_s > SETTLING_S and until_s < availability.end_s and not is_stated:
            nearby = checks or history.plan.expectations
            return from_s, min(nearby, key=lambda check: abs(end_time_s(check) - from_s)).where
    return None


def find_unchecked_states(variant: LoadedVariant, history: History) -> Iterator[Assumption]:
    """Yield an assumption for each state that differed after ``since``, which applies only to counters."""
    for index, written in enumerate(variant.scenario.expect):
        check = history.plan.expectations[index]
        if not isinstance(written, ClusterState) or not isinstance(check, ExpectCluster):
            continue
        if written.since is None or requires_disturbance(check):
            continue
        if (at_s := _first_unchecked_difference_s(history, check)) is not None:
            reason = (
                f"the state is checked only at {format_time(check.at_s)}, and differed at "
                f'{format_time(at_s)}; to require it throughout, use "from" and "until"; to allow the '
                'difference, move the state to an expectation without "since"'
            )
            yield variant.assumption_at(
                ("expect", index, "since"),
                AssumptionCode.UNCHECKED_STATE,
                reason,
                traffic=written.cluster,
                at=format_time(check.at_s),
            )


def _first_unchecked_difference_s(history: History, check: ExpectCluster) -> float | None:
    """Return the first time after ``since`` at which the expected state did not hold, or None."""
    last_stop_s = check.since_s
    for node in expected_cluster(history, check).hosts:
        for stop in history.clusters.stops.get(node, ()):
            if stop.from_s <= check.at_s:
                last_stop_s = max(last_stop_s, stop.from_s)
    # The lists of nodes describe the cluster after its last stop. The other keys also apply before it.
    if last_stop_s > check.since_s:
        earlier = replace(check, at_s=last_stop_s - INSTANT_S, members=None, quorate=None)
        if (at_s := first_difference_s(history, earlier)) is not None:
            return at_s
    return first_difference_s(history, replace(check, since_s=last_stop_s))


def clusters_of(plan: Plan) -> list[PlanCorosync]:
    """Return the corosync clusters of a plan."""
    return [tool for tool in plan.tools if isinstance(tool, PlanCorosync)]


def cluster_checks(plan: Plan, cluster: PlanCorosync) -> list[ExpectCluster]:
    """Return the ``cluster`` expectations about one cluster."""
    checks = (item for item in plan.expectations if isinstance(item, ExpectCluster))
    return [check for check in checks if check.tool == cluster.number]


def _reports(plan: Plan, cluster: PlanCorosync) -> list[ExpectReport]:
    reports = (item for item in plan.expectations if isinstance(item, ExpectReport))
    return [report for report in reports if report.tool == cluster.number]
