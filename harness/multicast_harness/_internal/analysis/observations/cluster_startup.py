"""Identifies the messages that a kronosnet cluster sends before its links can be up."""

from __future__ import annotations

from multicast_harness._internal.analysis.observations.history import History


def count_startup_messages(history: History, tool: int, sender: str, receiver: str) -> int:
    """Return the number of initial messages from ``sender`` that no network could have delivered.

    Every kronosnet node starts in a single-node ring. Messages that are sent after the normal start-up time
    are not counted, even if the two nodes are not yet in the same ring. The result is 0 for other tools.
    """
    cluster = next((found for found in history.plan.tools if found.number == tool), None)
    if cluster is None or cluster.program != "corosync":
        return 0
    from multicast_harness._internal.plan.workloads.corosync import PlanCorosync  # noqa: PLC0415
    from multicast_harness._internal.plan.workloads.knet import startup_s  # noqa: PLC0415  most plans have no cluster

    if not isinstance(cluster, PlanCorosync) or sender not in cluster.hosts:
        return 0
    together_s = min(
        history.clusters.together_s(tool, receiver, sender), cluster.start_s + startup_s(cluster)
    )
    return max(0, int((together_s - cluster.start_of(sender)) / cluster.period_s))
