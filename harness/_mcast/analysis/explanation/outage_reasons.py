"""Explains why a failure became a long outage: a lack of quorum, or the timers of corosync."""

from itertools import pairwise

from _mcast.net.protocols.totem.config import CONSENSUS_FACTOR
from _mcast.plan.types.fencing import FencingKind
from _mcast.plan.workloads.corosync import PlanCorosync
from ..observations.history import History
from ..observations.phrases import format_time
from .quorum import explain_quorum


def explain_lost_quorum(
    history: History, cluster: PlanCorosync, node: str, from_s: float, until_s: float
) -> str:
    """Explain why a node lacks quorum during the longest inquorate interval of a period.

    Return an empty string if the node has quorum throughout, and its fencing relies on that.
    """
    reports = history.clusters.quorum_reports(cluster.number, node) or ()
    edges = [from_s, *(report.at_s for report in reports if from_s < report.at_s < until_s), until_s]
    spans = sorted(pairwise(edges), key=lambda span: span[0] - span[1])
    for start_s, end_s in spans:
        at_s = (start_s + end_s) / 2
        state = history.clusters.quorum(cluster.number, node, at_s)
        if state is not None and not state.quorate:
            return explain_quorum(history, cluster, node, at_s)
    has_sbd = cluster.fencing is not None and cluster.fencing.kind is FencingKind.SBD
    if (
        has_sbd
        and cluster.on(node).two_node
        and history.clusters.members(cluster.number, node, (from_s + until_s) / 2) == (node,)
    ):
        return (
            f"With two_node, diskless SBD does not rely on quorum, and resets {node} when it loses its peer."
        )
    return ""


def explain_timers(history: History, cluster: PlanCorosync, node: str, from_s: float, until_s: float) -> str:
    """Describe the timeouts that corosync waits for before it removes an unresponsive node from the ring.

    Return an empty string unless a node was removed and these timeouts account for most of the delivery
    pause.
    """
    token_s = cluster.token_s
    consensus_s = cluster.on(node).times.consensus_s or CONSENSUS_FACTOR * token_s
    total_s = token_s + consensus_s
    log, slack_s = history.clusters, cluster.period_s + cluster.uneven_s
    before, after = (log.members(cluster.number, node, at_s) for at_s in (from_s, until_s + slack_s))
    if set(before) <= set(after) or not total_s - slack_s <= until_s - from_s <= 2 * total_s:
        return ""
    text = (
        "Before it forms a ring without a silent node, corosync waits for the token timeout of "
        f"{format_time(token_s)} and the consensus timeout of {format_time(consensus_s)}"
    )
    policy = cluster.fencing
    if policy is None or policy.kind is not FencingKind.PROXMOX or total_s < policy.safe_s:
        return f"{text}."
    verb = "outlast" if total_s >= policy.expiry_s[1] else "can outlast"
    return f"{text}, which together {verb} the watchdog."
