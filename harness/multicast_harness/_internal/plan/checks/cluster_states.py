"""Cluster expectations: ring membership, quorum, delivery pauses and fencing."""

from __future__ import annotations

from multicast_harness._internal.scenario.sections.expectations import ClusterState
from multicast_harness._internal.scenario.sections.fencing import PauseBounds
from multicast_harness._internal.scenario.source.duration import text as seconds
from multicast_harness._internal.site.cluster import Transport
from ..resolve.names import Loc
from ..types.model import UNBOUNDED, ExpectCluster, Origin
from ..types.outages import is_running
from ..workloads.corosync import PlanCorosync
from .reader import Reader
from .reports import bounds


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
        pause_s = self._pause(tool, written.longest_pause, (*loc, "longest_pause"))
        fenced = self._fenced(tool, written.fenced, (*loc, "fenced"), at_s)
        if (pause_s is not None or fenced is not None) and not (
            tool.start_s < at_s and since_s < tool.stop_s
        ):
            self.mistakes.add((*loc, "at"), f"{tool.name} does not run in this time window; move the window")
        if written.links is not None:
            self._check_links(tool, (*loc, "links"), at_s)
        if written.device_vote is not None and not tool.qnetd_host:
            self.mistakes.add((*loc, "device_vote"), f'{tool.name} has no "quorum_device"', key=True)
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
            longest_pause_s=pause_s,
            fenced=fenced,
            links_up=written.links == "up",
            link_down=written.links == "down",
            device_votes=None if written.device_vote is None else written.device_vote == "all",
        )

    def _check_links(self, tool: PlanCorosync, loc: Loc, at_s: float) -> None:
        if Transport.KNET not in tool.transports:
            self.mistakes.add(
                loc,
                f"{tool.name} uses the {tool.transport.value} transport, which does not monitor links; "
                'use "ring: whole" instead',
            )
        elif not tool.start_s < at_s <= tool.stop_s:
            self.mistakes.add(loc, f'{tool.name} does not run at {seconds(at_s)}; change "at"')

    def _pause(self, tool: PlanCorosync, written: PauseBounds | None, loc: Loc) -> tuple[float, float] | None:
        if written is None:
            return None
        # Deliveries that are within this tolerance of their schedule share one record.
        resolution_s = 2 * (tool.period_s + tool.uneven_s)
        if any(bound is not None and bound < resolution_s for bound in (written.at_least, written.at_most)):
            self.mistakes.add(
                loc,
                f"pauses shorter than {seconds(resolution_s)} cannot be measured at this message rate; "
                f"use {seconds(resolution_s)} or more",
            )
        return written.at_least or 0.0, written.at_most or float(UNBOUNDED)

    def _fenced(
        self, tool: PlanCorosync, written: tuple[str, ...] | None, loc: Loc, at_s: float
    ) -> tuple[str, ...] | None:
        if written is None:
            return None
        if tool.fencing is None:
            self.mistakes.add(
                loc,
                f'the cluster {tool.name} has no fencing policy; add "fencing: proxmox", "fencing: sbd" '
                'or "fencing: pacemaker" to its entry under traffic',
            )
        return self._nodes(tool, written, loc, at_s)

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
        """Resolve a list of nodes. Node groups such as "all" exclude nodes that are off or stopped."""
        found = self.names.who(written, loc, self.mistakes, everyone=tool.hosts)
        if outsiders := [name for name in found if name not in tool.hosts]:
            self.mistakes.add(loc, f"the cluster {tool.name} does not include {', '.join(outsiders)}")
        return tuple(name for name in found if name in written or is_running(self.outages, name, at_s))
