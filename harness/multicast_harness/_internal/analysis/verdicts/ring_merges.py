"""The assumption that corosync survives the merges through which the built-in cluster node has gone.

With the udp transport, corosync 3.1.7 can abort if a join message arrives while it recovers the messages of
an old ring. See ``engine/common/corosync_log.py`` for the race. The built-in node never aborts.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from multicast_harness._internal.analysis.observations.history import History
from multicast_harness._internal.analysis.observations.model import ClusterFormed
from multicast_harness._internal.assumptions import Assumption, AssumptionCode
from multicast_harness._internal.plan.types.tools import PlanTool

RING_MERGE = "ring-merge"
"""The ``subject`` parameter of the assumption."""
_REASON = (
    "corosync is assumed to keep running when its rings merge; with the udp transport, corosync 3.1.7 can "
    "then fail an assertion in orf_token_rtr"
)


def merge_assumptions(history: History, tool: PlanTool, until_s: float) -> Iterator[Assumption]:
    """Yield the assumption if the parts of a built-in multicast cluster have merged, or have tried to."""
    if tool.program != "corosync":
        return
    from multicast_harness._internal.plan.workloads.corosync import PlanCorosync  # noqa: PLC0415  most plans have no cluster

    assert isinstance(tool, PlanCorosync)
    if tool.transport.needs_multicast and _has_merged(history, tool, until_s):
        file = str(history.plan.file)
        yield AssumptionCode.BUILT_IN_PROGRAM.assumption(file=file, reason=_REASON, subject=RING_MERGE)


def _has_merged(history: History, tool: PlanTool, until_s: float) -> bool:
    """Return whether a node that had lost a running peer has formed a ring without losing another one."""
    clusters = history.clusters
    complete_rings: dict[str, ClusterFormed] = {}
    latest_members: dict[str, set[str]] = {}
    for ring in clusters.records:
        if not isinstance(ring, ClusterFormed) or ring.tool != tool.number or ring.at_s > until_s:
            continue
        earlier = complete_rings.get(ring.host)
        if earlier is not None and len(ring.members) > 1 and clusters.survives(earlier, ring.at_s):
            previous = latest_members[ring.host]
            # A peer that has restarted meanwhile joins the ring, which is not a merge.
            separated = [replace(earlier, host=peer) for peer in earlier.members if peer not in previous]
            has_running_peer = any(clusters.survives(record, ring.at_s) for record in separated)
            if has_running_peer and previous.issubset(ring.members):
                return True
        latest_members[ring.host] = set(ring.members)
        if len(ring.members) == len(tool.hosts):
            complete_rings[ring.host] = ring
    return False
