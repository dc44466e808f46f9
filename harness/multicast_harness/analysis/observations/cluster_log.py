"""The members of each cluster node's corosync ring over time.

As in corosync's own tools, a node that has lost its ring continues to list the old members until a new ring
is formed.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterable

from multicast_harness.analysis.observations.model import ClusterFormed, ClusterLost, ToolRecord


class ClusterLog:
    """The corosync ring membership history of every cluster in a run."""

    def __init__(self, records: Iterable[ToolRecord]) -> None:
        self._rings: dict[tuple[int, str], list[ClusterFormed]] = {}
        self.records = tuple(record for record in records if isinstance(record, ClusterFormed | ClusterLost))
        """The ring formation and ring loss records of all cluster nodes, in their original order."""
        for record in self.records:
            if isinstance(record, ClusterFormed):
                self._rings.setdefault((record.tool, record.host), []).append(record)

    def members(self, cluster: int, node: str, at_s: float) -> tuple[str, ...]:
        """Return the members of a node's corosync ring at ``at_s``, including the node itself.

        The result is empty until the node has joined its first ring.
        """
        rings = self._rings.get((cluster, node), ())
        index = bisect_right(rings, at_s, key=lambda ring: ring.at_s)
        return rings[index - 1].members if index else ()

    def together_s(self, cluster: int, node: str, other: str) -> float:
        """Return the time at which ``other`` first became a member of the corosync ring of ``node``.

        Return 0 if the two nodes never shared a ring.
        """
        rings = self._rings.get((cluster, node), ())
        return next((ring.at_s for ring in rings if other in ring.members), 0.0)

    def changes(self, cluster: int, node: str, from_s: float, until_s: float) -> tuple[float, ...]:
        """Return the times in (from_s, until_s] at which a node joined a new ring."""
        rings = self._rings.get((cluster, node), ())
        return tuple(ring.at_s for ring in rings if from_s < ring.at_s <= until_s)
