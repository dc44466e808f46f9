"""Find the lasting harms and the temporary outages of clusters that no expectation states.

A split needs no separate kind: either some nodes lose their quorum, or it is a split brain.
"""

from collections.abc import Collection, Iterator
from dataclasses import replace

from _mcast.algorithms import merged
from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.availability import Availability, clipped, gaps
from _mcast.analysis.verdicts.cluster_periods import periods_of_state
from _mcast.analysis.verdicts.fencing import assess_cluster
from _mcast.analysis.verdicts.redundancy import down_links, has_link_records, without_device_vote
from _mcast.plan.symptoms import states_cluster_harm
from _mcast.plan.types.model import ExpectCluster, Plan
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.scenario.model import VariantRole
from .clusters import cluster_checks, clusters_of, new_ring_s, reports_loss, states_split
from .continuation import last_change_s
from .harms import LASTING_S, TOLERANCE_S, Harm, HarmKind, Onset, Outage, Period, find_onset, is_unplugged


def find_cluster_harms(plan: Plan, observed: History) -> Iterator[Harm]:
    """Yield the lasting harms in ``observed`` that the expectations of a plan do not state.

    A fix may work around a link or a quorum device that its fault has broken.
    """
    log = observed.clusters
    for cluster in clusters_of(observed.plan):
        if cluster.stop_s + TOLERANCE_S < plan.duration_s:
            continue
        # Only the first unstated harm of a node is reported, because the others follow from it.
        harmed: set[str] = set()
        harms = list(_find_harms(observed, cluster))
        if not harms and plan.role != VariantRole.FIX:
            harms += _find_dead_redundancy(observed, cluster)
        for harm in harms:
            if harm.node in harmed or (
                harm.kind is HarmKind.STALL and reports_loss(plan, cluster, harm.node)
            ):
                continue
            is_stated = False
            for check in cluster_checks(plan, cluster):
                running = log.running(cluster.hosts, check.last_s)
                is_stated = is_stated or states_harm(check, harm, running)
            if not is_stated:
                harmed.add(harm.node)
                yield harm


def states_harm(check: ExpectCluster, harm: Harm, running: Collection[str]) -> bool:
    """Return whether an expectation states a harm, or a failure that implies it.

    ``running`` lists the nodes that run at the time of the check.
    """
    if harm.node in (check.fenced or ()):
        return True
    if harm.kind is HarmKind.FENCING or check.at_s + TOLERANCE_S < harm.onset.since_s:
        return False
    if states_split(check, running):
        return True
    if harm.kind is HarmKind.SPLIT_BRAIN:
        return False
    if harm.kind in {HarmKind.DEAD_LINK, HarmKind.NO_DEVICE_VOTE}:
        return check.link_down if harm.kind is HarmKind.DEAD_LINK else check.device_votes is False
    lacks_quorum = check.quorate is not None and harm.node not in check.quorate
    return lacks_quorum or _counts_outage(check, harm)


def _counts_outage(check: ExpectCluster, harm: Harm) -> bool:
    """Return whether the counters of an expectation require or tolerate a stall or a loss of quorum."""
    if harm.onset.recurs and check.new_rings is not None and check.new_rings[0] > 0:
        return True
    if harm.kind is not HarmKind.STALL or check.longest_pause_s is None:
        return False
    # An upper bound tolerates repeated pauses, but not a pause without an end.
    return check.longest_pause_s[0] > 0 or harm.onset.recurs


def _find_harms(observed: History, cluster: PlanCorosync) -> Iterator[Harm]:
    """Yield the lasting harms to a cluster, starting with the most serious kind."""
    log, availability = observed.clusters, Availability(observed, cluster)
    last_s = availability.end_s - TOLERANCE_S
    settled_s = last_change_s(observed.plan)

    def harm(kind: HarmKind, node: str, onset: Onset) -> Harm:
        return Harm(kind=kind, traffic=cluster.name, node=node, onset=onset)

    if cluster.fencing is not None:
        for outcome in assess_cluster(observed, cluster).nodes:
            if outcome.is_endangered:
                yield harm(HarmKind.FENCING, outcome.node, Onset(since_s=outcome.from_s or 0.0))
    running = log.running(cluster.hosts, last_s)
    if not running:
        stopped_s = max(stop.from_s for node in cluster.hosts for stop in log.stops[node])
        yield from (harm(HarmKind.STOPPED, node, Onset(since_s=stopped_s)) for node in cluster.hosts)
    if availability.has_split_brain(last_s):
        for node in running:
            formed_s = max(log.changes(cluster.number, node, -1.0, last_s), default=0.0)
            yield harm(HarmKind.SPLIT_BRAIN, node, Onset(since_s=formed_s))
    for node in running:
        if log.is_paused(node, last_s) or _is_disconnected(observed.plan, cluster, node):
            continue
        outages = _find_outages(availability, node, availability.last_start_s(node, last_s))
        periods = [(outage.from_s, outage.until_s) for outage in outages]
        if (onset := find_onset(periods, settled_s=settled_s, end_s=last_s)) is not None:
            kinds = {outage.kind for outage in outages if outage.from_s >= onset.since_s}
            yield harm(HarmKind.NO_QUORUM if HarmKind.NO_QUORUM in kinds else HarmKind.STALL, node, onset)


def _find_dead_redundancy(observed: History, cluster: PlanCorosync) -> Iterator[Harm]:
    """Yield a harm for each node whose redundant link or quorum device has not worked at any time."""
    end_s, onset = min(cluster.stop_s, observed.plan.duration_s) - TOLERANCE_S, Onset(since_s=0.0)
    if end_s - max(map(cluster.start_of, cluster.hosts)) < LASTING_S:
        return
    if len(cluster.knet.links) > 1 and has_link_records(observed, cluster):
        for down in down_links(observed, cluster, end_s):
            changes = observed.tools.knet.link_changes(cluster.number, down.node, down.peer, down.link, end_s)
            if not any(change.up for change in changes):
                yield Harm(kind=HarmKind.DEAD_LINK, traffic=cluster.name, node=down.node, onset=onset)
    for node in without_device_vote(observed, cluster, end_s):
        reports = observed.clusters.quorum_reports(cluster.number, node) or ()
        if all(node in without_device_vote(observed, cluster, report.at_s) for report in reports):
            yield Harm(kind=HarmKind.NO_DEVICE_VOTE, traffic=cluster.name, node=node, onset=onset)


def _find_outages(availability: Availability, node: str, since_s: float) -> list[Outage]:
    """Return the periods from ``since_s`` on in which a running node stalls or has no quorum."""
    quorate, inquorate = availability.quorate(node), []
    for running in clipped(availability.running[node], since_s, availability.end_s):
        inquorate += gaps(quorate, *running)
    # A healthy cluster needs this long to form a ring.
    normal_s = new_ring_s(availability.cluster)
    stalls = _longer_than(availability.pauses[node], normal_s)
    # A stall often ends with a ring that has no quorum. The two periods are then one outage.
    outages, name = [], availability.cluster.name
    for from_s, until_s in _longer_than(merged([*stalls, *inquorate], availability.regular_s), normal_s):
        kind = HarmKind.NO_QUORUM if clipped(inquorate, from_s + normal_s, until_s) else HarmKind.STALL
        outages.append(Outage(kind=kind, traffic=name, node=node, from_s=from_s, until_s=until_s))
    return outages


def find_cluster_outages(history: History) -> Iterator[Outage]:
    """Yield the outages of running nodes that no expectation about their cluster covers."""
    for cluster in clusters_of(history.plan):
        availability, checks = Availability(history, cluster), cluster_checks(history.plan, cluster)
        for node in cluster.hosts:
            for outage in _find_outages(availability, node, 0.0):
                if not any(outage.overlaps(_first_checked_s(check), check.at_s) for check in checks):
                    yield outage


def _first_checked_s(check: ExpectCluster) -> float:
    return check.since_s if check.throughout or check.longest_pause_s is not None else check.at_s


def find_recurrence(symptom: ExpectCluster, history: History) -> Period | None:
    """Return a period outside the checks of a fix in which the rings and the quorum are those of its fault.

    A fix may need time to end the outage that the fault expects, so only a later outage counts. A period that
    persists at the end is a lasting harm.
    """
    (cluster,) = (cluster for cluster in clusters_of(history.plan) if cluster.number == symptom.tool)
    checks = cluster_checks(history.plan, cluster)
    state = replace(symptom.state_at(symptom.last_s), links_up=False, link_down=False, device_votes=None)
    for from_s, until_s in periods_of_state(history, state):
        if from_s <= symptom.last_s or until_s >= history.plan.duration_s:
            continue
        is_checked = any(_first_checked_s(check) < until_s and from_s <= check.at_s for check in checks)
        # The same list of nodes is healthy while the timeline has stopped the other nodes.
        is_harm = states_cluster_harm(state.state_at(from_s), history.plan)
        if is_harm and until_s - from_s > new_ring_s(cluster) and not is_checked:
            return from_s, until_s
    return None


def _longer_than(periods: list[Period], length_s: float) -> list[Period]:
    return [(from_s, until_s) for from_s, until_s in periods if until_s - from_s > length_s]


def _is_disconnected(plan: Plan, cluster: PlanCorosync, node: str) -> bool:
    """Return whether the timeline unplugs a node. With redundant links, it must unplug every interface."""
    has_redundancy = len(cluster.knet.links) > 1
    interfaces = [host.name for host in plan.interfaces_of(node)] if has_redundancy else [node]
    return all(is_unplugged(plan, interface) for interface in interfaces)
