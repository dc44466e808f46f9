"""The members of each cluster node's corosync ring over time.

As in corosync's own tools, a node that has lost its ring continues to list the old members until a new ring
is formed. A node that has been stopped or has crashed is in no ring. A paused node keeps its ring, but
cannot use its quorum.
"""

from bisect import bisect_right
from collections.abc import Iterable, Iterator
from dataclasses import replace

from _mcast.plan.types.model import Plan
from _mcast.plan.types.outages import (
    find_cluster_outages,
    find_cluster_stops,
    find_outages,
    find_pauses,
    is_running,
)
lazy from _mcast.plan.workloads.corosync import PlanCorosync
lazy from _mcast.plan.workloads.corosync_fields import NodeConfiguration
from .model import (
    ClusterAddress,
    ClusterDelivered,
    ClusterFormed,
    ClusterLost,
    ClusterQuorum,
    ClusterReload,
    ClusterReloadRejected,
    ClusterStartFailed,
    FencingReady,
    ToolEnded,
    ToolRecord,
    ToolReplies,
    ToolRequests,
)


class ClusterLog:
    """The corosync ring membership history of every cluster in a run."""

    def __init__(self, records: Iterable[ToolRecord], plan: Plan | None = None) -> None:
        self._outages = {} if plan is None else find_outages(plan.actions)
        self.stops = {} if plan is None else find_cluster_stops(plan.actions)
        """The periods in which each node is off, or has stopped corosync. Restarts are not included."""
        self._downtimes = {} if plan is None else find_cluster_outages(plan.actions)
        self.pauses = {} if plan is None else find_pauses(plan.actions)
        self._rings: dict[tuple[int, str], list[ClusterFormed]] = {}
        self._quorum: dict[int, dict[str, list[ClusterQuorum]]] = {}
        records = tuple(records)
        self._failures = tuple(end for end in records if isinstance(end, ToolEnded) and end.status > 0)
        self.fencing_starts = tuple(record for record in records if isinstance(record, FencingReady))
        self.reloads = tuple(record for record in records if isinstance(record, ClusterReload))
        self.rejected_reloads = tuple(
            record for record in records if isinstance(record, ClusterReloadRejected)
        )
        self.failed_starts = tuple(record for record in records if isinstance(record, ClusterStartFailed))
        self.addresses = tuple(record for record in records if isinstance(record, ClusterAddress))
        self.own_deliveries: dict[int, dict[str, list[ClusterDelivered]]] = {}
        """The deliveries of each node's own messages, by cluster and node. Older runs lack them."""
        self._applied_s = _find_applied_reloads(records)
        for report in records:
            if isinstance(report, ClusterQuorum):
                self._quorum.setdefault(report.tool, {}).setdefault(report.host, []).append(report)
            elif isinstance(report, ClusterDelivered):
                self.own_deliveries.setdefault(report.tool, {}).setdefault(report.host, []).append(report)
        self.records = tuple(record for record in records if isinstance(record, ClusterFormed | ClusterLost))
        """The ring formation and ring loss records of all cluster nodes, in their original order."""
        for record in self.records:
            if isinstance(record, ClusterFormed):
                self._rings.setdefault((record.tool, record.host), []).append(record)

    def require_quorum_reports(self, cluster: int) -> None:
        """Treat the nodes of a cluster as inquorate until they report quorum, even if no node ever reports.

        The installed corosync reports nothing if its first ring never finishes synchronising.
        """
        self._quorum.setdefault(cluster, {})

    def is_running(self, node: str, at_s: float) -> bool:
        """Return whether a node is powered on at ``at_s``, and no step has stopped its corosync."""
        return is_running(self.stops, node, at_s)

    def running(self, nodes: Iterable[str], at_s: float) -> list[str]:
        """Return those of some nodes for which ``is_running`` is true."""
        return [node for node in nodes if self.is_running(node, at_s)]

    def is_on(self, node: str, at_s: float) -> bool:
        """Return whether a node is powered on at ``at_s``."""
        return is_running(self._outages, node, at_s)

    def configurations(self, cluster: PlanCorosync, node: str, at_s: float) -> list[NodeConfiguration]:
        """Return the files that a node has applied from its last start until ``at_s``.

        The ``at_s`` of each entry is the time of the start or reload. The result is empty if the cluster
        keeps its initial files, or if the lab generates the node's file.
        """
        if not cluster.has_later_files:
            return []
        starts_s = (outage.until_s for outage in self._downtimes.get(node, ()) if outage.until_s <= at_s)
        start_s = max((cluster.start_of(node), *starts_s))
        first = cluster.configuration_at(node, start_s)
        found = [] if first is None else [replace(first, at_s=start_s)]
        transport = (first or cluster.on(node)).transport  # a reload cannot change it
        for reload_s in self._applied_s.get((cluster.number, node), ()):
            if start_s < reload_s <= at_s and (file := cluster.configuration_at(node, reload_s)):
                found.append(replace(file, at_s=reload_s, transport=transport))  # noqa: PERF401
        return found

    def as_configured(self, cluster: PlanCorosync, at_s: float) -> PlanCorosync:
        """Return a cluster with the transports, links and quorum devices that its nodes use at ``at_s``."""
        applied = {node: self.configurations(cluster, node, at_s) for node in cluster.hosts}
        running = {node: files[-1] for node, files in applied.items() if files}
        return cluster.with_configurations(running) if running else cluster

    def unusable_addresses(self, cluster: int, node: str, at_s: float) -> list[ClusterAddress]:
        """Return the record of each address that a node cannot use at ``at_s``."""
        own = (state for state in self.addresses if (state.tool, state.host) == (cluster, node))
        latest = {state.address: state for state in own if state.at_s <= at_s}
        return [state for state in latest.values() if state.problem]

    def is_reset(self, node: str, at_s: float) -> bool:
        """Return whether a node is off at ``at_s`` because it was reset."""
        return any(outage.is_reset and outage.covers(at_s) for outage in self._outages.get(node, ()))

    def is_paused(self, node: str, at_s: float) -> bool:
        """Return whether a node's processes are frozen at ``at_s``."""
        return not is_running(self.pauses, node, at_s)

    def failures(self, cluster: int, at_s: float) -> tuple[ToolEnded, ...]:
        """Return the exit records of a cluster's daemons that failed at or before ``at_s``.

        A daemon is omitted if it was restarted, or its node was powered off, between the exit and ``at_s``.
        """
        return tuple(
            end
            for end in self._failures
            if end.tool == cluster and end.at_s <= at_s and not self._was_off(end.host, end.at_s, at_s)
            if not self.members(cluster, end.host, at_s)  # systemd can restart it without a step
        )

    def survives(self, record: ToolRecord, at_s: float) -> bool:
        """Return whether the state in a record still applies at ``at_s``.

        The state ends when the node stops, or when its corosync is restarted or exits with an error.
        """
        for end in self._failures:
            if (end.tool, end.host) == (record.tool, record.host) and record.at_s <= end.at_s <= at_s:
                return False
        return not self._was_off(record.host, record.at_s, at_s)

    def _was_off(self, node: str, from_s: float, until_s: float) -> bool:
        outages = self._downtimes.get(node, ())
        return any(outage.from_s <= until_s and from_s < outage.until_s for outage in outages)

    def members(self, cluster: int, node: str, at_s: float) -> tuple[str, ...]:
        """Return the members of a node's corosync ring at ``at_s``, including the node itself.

        The result is empty while the node is off, and until it has joined its first ring after starting.
        """
        rings = self._rings.get((cluster, node), ())
        index = bisect_right(rings, at_s, key=lambda ring: ring.at_s)
        return rings[index - 1].members if index and self.survives(rings[index - 1], at_s) else ()

    def quorum_reports(self, cluster: int, node: str) -> tuple[ClusterQuorum, ...] | None:
        """Return a node's quorum records in order, or None if the run has none for this cluster."""
        return tuple(self._quorum[cluster].get(node, ())) if cluster in self._quorum else None

    def is_quorate(self, cluster: PlanCorosync, node: str, at_s: float) -> bool:
        """Return whether a node has quorum at ``at_s``. A node that is off or paused has no quorum.

        If the run has no quorum records, the votes of the node's ring are counted instead.
        """
        if self.is_paused(node, at_s):
            return False
        if cluster.number not in self._quorum:
            return cluster.is_quorate(self.members(cluster.number, node, at_s))
        report = self.quorum(cluster.number, node, at_s)
        return report is not None and report.quorate

    def quorum(self, cluster: int, node: str, at_s: float) -> ClusterQuorum | None:
        """Return the quorum record that applies on a node at ``at_s``, or None if there is none."""
        reports = self._quorum.get(cluster, {}).get(node, ())
        index = bisect_right(reports, at_s, key=lambda report: report.at_s)
        return reports[index - 1] if index and self.survives(reports[index - 1], at_s) else None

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

    def change_times_s(self, cluster: int) -> Iterator[float]:
        """Yield the times at which a node logged a ring, its votes, a reload or a failure, in any order."""
        for records in (self.records, self._failures, self.reloads, *self._quorum.get(cluster, {}).values()):
            yield from (record.at_s for record in records if record.tool == cluster)


def _find_applied_reloads(records: Iterable[ToolRecord]) -> dict[tuple[int, str], list[float]]:
    """Return the times of the reloads that did not fail, by cluster and node."""
    found: dict[tuple[int, str], list[float]] = {}
    for record in records:
        if isinstance(record, ClusterReload):
            found.setdefault((record.tool, record.host), []).append(record.at_s)
        elif isinstance(record, ClusterReloadRejected) and record.is_fatal and record.was_received:
            found[record.tool, record.host].pop()
    return found


def continue_numbers(records: Iterable[ToolRecord], plan: Plan) -> Iterator[ToolRecord]:
    """Yield the records, renumbering the messages of each rebooted node as if it had never stopped.

    A node restarts its sequence numbers at 1 whenever corosync starts. They must be continuous here, because
    the scheduled time of a message is derived from its sequence number.
    """
    outages = find_cluster_outages(plan.actions)
    if not outages:
        yield from records
        return
    tools = {tool.number: tool for tool in plan.tools}

    def skipped(record: ToolRecord, sender: str) -> int:
        tool = tools[record.tool]
        boots = [outage.until_s for outage in outages.get(sender, ()) if outage.until_s <= record.at_s]
        if not boots or tool.program != "corosync":
            return 0
        return max(0, round((max(boots) - tool.start_of(sender)) / tool.period_s))

    for record in records:
        if isinstance(record, ToolRequests):
            yield replace(record, first=record.first + skipped(record, record.host))
        elif isinstance(record, ToolReplies):
            yield replace(record, sequence=record.sequence + skipped(record, record.peer))
        else:
            yield record
