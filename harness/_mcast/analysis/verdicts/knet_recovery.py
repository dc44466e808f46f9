"""The periods in which the phase of kronosnet's timers decides when its links return after an outage."""

import math
from collections.abc import Iterator
from itertools import permutations

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import ClusterLink
from _mcast.analysis.observations.phrases import format_time
from _mcast.net.protocols.knet.config import TICK_S
from _mcast.plan.types.model import Action, ActionKind
from _mcast.plan.types.outages import find_interface_faults
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.plan.workloads.knet import link_timers
from .availability import Period

_OUTAGE_AFTER = {
    ActionKind.LINK_UP: ActionKind.LINK_DOWN,
    ActionKind.RESTORE: ActionKind.SILENCE,
    ActionKind.HEAL: ActionKind.PARTITION,
}
CARRIER_DELAY_S = 1.0
"""The time by which Linux can delay a carrier event or repeat an ARP request."""
_PHASE_ERROR_S = 0.6
_DRIFT = 0.01
"""The fraction by which kronosnet's timers can run late, because each tick oversleeps."""


def brief_returns(history: History, cluster: PlanCorosync) -> Iterator[Period]:
    """Yield each interval between two outages in which an unreachable peer may or may not become reachable.

    The result depends on the phase of each node's pings, and on the pings that wait for ARP.
    """
    needed_s = 0.0
    for link in cluster.knet.links:
        needed_s = max(needed_s, (link.pong_count + 1) * (link_timers(cluster, link)[0] + TICK_S))
    actions = history.plan.actions
    for index, repair in enumerate(actions):
        if repair.kind not in _OUTAGE_AFTER:
            continue
        for fault in actions[index:]:
            if fault.at_s > repair.at_s + needed_s + CARRIER_DELAY_S:
                break
            if _undoes(fault, repair) and _has_unreachable_peer(history, cluster, repair.at_s):
                yield repair.at_s, fault.at_s


def _undoes(fault: Action, repair: Action) -> bool:
    is_same_place = repair.kind is ActionKind.HEAL or not set(fault.devices).isdisjoint(repair.devices)
    return fault.kind is _OUTAGE_AFTER[repair.kind] and fault.at_s > repair.at_s and is_same_place


def _has_unreachable_peer(history: History, cluster: PlanCorosync, at_s: float) -> bool:
    """Return whether a running node has no kronosnet link to a running peer."""
    log = history.tools.knet
    running = history.clusters.running(cluster.hosts, at_s)
    for node, peer in permutations(running, 2):
        if not any(log.is_up(cluster.number, node, peer, link.number, at_s) for link in cluster.knet.links):
            return log.has_links(cluster.number)
    return False


def late_returns(history: History, cluster: PlanCorosync) -> Iterator[tuple[str, Period]]:
    """Yield each node whose path MTU probe can fail for lack of a route, with the period of its recovery.

    The node then restores one link in each discovery interval after its interface or address has returned.
    """
    interval_s = cluster.knet.pmtud_interval_s
    if cluster.knet.mtu or len(cluster.hosts) < 3:
        return
    for link in cluster.knet.links:
        timeout_s = link_timers(cluster, link)[1]
        for node, interface in zip(cluster.hosts, cluster.endpoints(link), strict=True):
            for _, outage in find_interface_faults(history.plan.actions, interface):
                first_s = _last_link_up_s(history, cluster, node, outage.from_s) + TICK_S
                if outage.until_s == math.inf or first_s == -math.inf:
                    continue
                error_s = _PHASE_ERROR_S + _DRIFT * (outage.from_s - first_s)
                earliest_s = outage.from_s - error_s
                probe_s = earliest_s + (first_s - earliest_s) % interval_s
                if probe_s <= min(outage.until_s, outage.from_s + timeout_s) + error_s:
                    recovery_s = 2 * timeout_s + (len(cluster.hosts) - 2) * interval_s
                    yield node, (outage.until_s, outage.until_s + recovery_s)


def _last_link_up_s(history: History, cluster: PlanCorosync, node: str, until_s: float) -> float:
    """Return the last time at which a link of a node came up, which restarts its path MTU discovery."""
    last_s = -math.inf
    for change in history.tools.knet.records:
        is_up = isinstance(change, ClusterLink) and change.up
        if is_up and (change.tool, change.host) == (cluster.number, node) and change.at_s <= until_s:
            last_s = max(last_s, change.at_s)
    return last_s


def describe_late_return(history: History, cluster: PlanCorosync, at_s: float) -> str:
    """Explain why a node is outside the ring although all links are up again. Return "" if there is none."""
    for node, (from_s, until_s) in late_returns(history, cluster):
        is_outside = len(history.clusters.members(cluster.number, node, at_s)) < len(cluster.hosts)
        if from_s <= at_s <= until_s and is_outside and not _has_unreachable_peer(history, cluster, at_s):
            return (
                f"The address of {node} has been usable since {format_time(from_s)}, but a path MTU probe "
                "was due during the outage. After a failed probe, kronosnet restores only one link every "
                f"{cluster.knet.pmtud_interval_s:g} s, although it reports all links as up."
            )
    return ""
