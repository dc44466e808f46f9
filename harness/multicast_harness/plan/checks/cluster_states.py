"""Cluster expectations: ring membership and quorum."""

from __future__ import annotations

from multicast_harness.plan.checks.reader import Reader
from multicast_harness.plan.checks.reports import bounds
from multicast_harness.plan.resolve.names import Loc
from multicast_harness.plan.types._outages import is_running
from multicast_harness.plan.types.model import ExpectCluster, Origin
from multicast_harness.plan.workloads.corosync import PlanCorosync
from multicast_harness.scenario.expectations import ClusterState
from multicast_harness.scenario.source.duration import text as seconds


class ClusterReader(Reader):
    """Resolves cluster expectations and collects validation errors."""

    def read(self, written: ClusterState, loc: Loc, where: Origin) -> ExpectCluster | None:
        """Resolve a cluster expectation. Return None if the expectation is invalid."""
        before = len(self.mistakes)
        tool = self.streams.tool(written.cluster, (*loc, "cluster"), self.mistakes)
        at_s = self.moments.at_s(written.at, (*loc, "at"))
        if (
            tool is None
            or at_s is None
            or not self.moments.check_within_duration(at_s, (*loc, "at"), self.duration_s)
        ):
            return None
        if not isinstance(tool, PlanCorosync):
            self.mistakes.add(
                (*loc, "cluster"), f"{tool.name} runs {tool.program}, which does not form a cluster"
            )
            return None
        since_s = 0.0
        if written.since is not None:
            since_s = self.moments.at_s(written.since, (*loc, "since")) or 0.0
            if since_s >= at_s:
                self.mistakes.add(
                    (*loc, "since"),
                    f'"since" ({seconds(since_s)}) must be earlier than "at" ({seconds(at_s)})',
                )
        members = None
        if isinstance(written.ring, dict):
            members = tuple(self._members(tool, written.ring, (*loc, "ring"), at_s))
        quorate = written.quorate
        if quorate is not None:
            quorate = self._nodes(tool, quorate, (*loc, "quorate"), at_s)
        if len(self.mistakes) > before:
            return None
        return ExpectCluster(
            where=where,
            tool=tool.number,
            at_s=at_s,
            whole=written.ring == "whole" if isinstance(written.ring, str) else None,
            members=members,
            quorate=quorate,
            since_s=since_s,
            new_rings=bounds(written.new_rings),
        )

    def _members(
        self, tool: PlanCorosync, written: dict[str, tuple[str, ...]], loc: Loc, at_s: float
    ) -> list[tuple[str, tuple[str, ...]]]:
        """Return the ring members that each cluster node is expected to see.

        A node is always a member of its own ring.
        """
        found = []
        for name, sees in written.items():
            for node in self._nodes(tool, (name,), (*loc, name), at_s):
                others = self._nodes(tool, sees, (*loc, name), at_s)
                found.append((node, tuple(host for host in tool.hosts if host == node or host in others)))
        return found

    def _nodes(self, tool: PlanCorosync, written: tuple[str, ...], loc: Loc, at_s: float) -> tuple[str, ...]:
        """Resolve a list of nodes. A group of nodes, such as "all", excludes the nodes that are off."""
        found = self.names.who(written, loc, self.mistakes, everyone=tool.hosts)
        if outsiders := [name for name in found if name not in tool.hosts]:
            self.mistakes.add(loc, f"the cluster {tool.name} does not include {', '.join(outsiders)}")
        return tuple(name for name in found if name in written or is_running(self.outages, name, at_s))
