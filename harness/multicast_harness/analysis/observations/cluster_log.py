"""The ring membership of each cluster node over time.

As in corosync's tools, a node that has lost its ring keeps the old members until a new ring is formed.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterable

from multicast_harness.analysis.observations.model import ClusterFormed, ClusterLost, ToolRecord


class ClusterLog:
    """The rings of all clusters of a run."""

    def __init__(self, records: Iterable[ToolRecord]) -> None:
        self._rings: dict[tuple[int, str], list[ClusterFormed]] = {}
        self.records = tuple(record for record in records if isinstance(record, ClusterFormed | ClusterLost))
        """The records of all nodes, in their original order."""
        for record in self.records:
            if isinstance(record, ClusterFormed):
                self._rings.setdefault((record.tool, record.host), []).append(record)

    def members(self, cluster: int, node: str, at_s: float) -> tuple[str, ...]:
        """Return the members of a node's ring at ``at_s``, including the node.

        Empty before its first ring.
        """
        rings = self._rings.get((cluster, node), ())
        index = bisect_right(rings, at_s, key=lambda ring: ring.at_s)
        return rings[index - 1].members if index else ()

    def together_s(self, cluster: int, node: str, other: str) -> float:
        """Return when ``node`` first had ``other`` in its ring, or 0 if it never did."""
        rings = self._rings.get((cluster, node), ())
        return next((ring.at_s for ring in rings if other in ring.members), 0.0)

    def changes(self, cluster: int, node: str, from_s: float, until_s: float) -> tuple[float, ...]:
        """Return the times in (from_s, until_s] at which a node joined a new ring."""
        rings = self._rings.get((cluster, node), ())
        return tuple(ring.at_s for ring in rings if from_s < ring.at_s <= until_s)
