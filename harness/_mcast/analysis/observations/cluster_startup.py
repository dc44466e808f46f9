"""Identifies the messages that a cluster sends before a healthy network lets its ring form."""

from _mcast.plan.types.implementations import Made
lazy from _mcast.plan.workloads.corosync import PlanCorosync
lazy from _mcast.plan.workloads.knet import startup_s
from .history import History


def count_startup_messages(history: History, tool: int, sender: str, receiver: str) -> int:
    """Return the number of initial messages from ``sender`` that no network could have delivered.

    Every kronosnet node starts in a single-node ring. Messages that are sent after the normal start-up time
    are not counted, even if the two nodes are not yet in the same ring. The result is 0 for other tools.
    """
    cluster = next((found for found in history.plan.tools if found.number == tool), None)
    if cluster is None or cluster.program != "corosync":
        return 0
    if not isinstance(cluster, PlanCorosync) or sender not in cluster.hosts:
        return 0
    ready_s = cluster.start_s + startup_s(cluster)
    # If installed nodes start at once, their first attempt to form a ring can end in a token timeout.
    # Until then, they have no ring at all, whereas a node that a fault isolates forms a ring of one.
    if cluster.made is Made.SYSTEM:
        for node in (sender, receiver):
            first_ring_s = history.clusters.together_s(tool, node, node)
            if cluster.start_of(node) == cluster.start_s:
                ready_s = max(ready_s, min(first_ring_s, cluster.start_s + cluster.token_s))
    together_s = min(history.clusters.together_s(tool, receiver, sender), ready_s)
    return max(0, int((together_s - cluster.start_of(sender)) / cluster.period_s))
