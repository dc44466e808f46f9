"""Cluster expectations: ring membership, quorum, delivery pauses and fencing."""

from collections.abc import Iterator

from _mcast.config.cluster import Transport
from _mcast.scenario.sections.expectations import ClusterState
from _mcast.scenario.sections.fencing import PauseBounds
from _mcast.scenario.source.duration import text as seconds
from ..resolve.names import Loc
from ..types.expected import INSTANT_S, ClusterPhase
from ..types.model import UNBOUNDED, ExpectCluster, Origin
from ..types.outages import is_running
from ..workloads.corosync import PlanCorosync
from .reader import Reader
from .reports import bounds


class ClusterReader(Reader):
    """Resolves cluster expectations and collects validation errors."""

    def read(self, written: ClusterState, loc: Loc, where: Origin) -> ExpectCluster | None:
        """Resolve a cluster expectation. Return None if the expectation is invalid."""
        before = len(self.errors)
        tool = self.streams.tool(written.cluster, (*loc, "cluster"), self.errors)
        at_s = self._end_s(written, loc)
        if tool is None or at_s is None:
            return None
        if not isinstance(tool, PlanCorosync):
            self.errors.add(
                (*loc, "cluster"), f"{tool.name} runs {tool.program}, which does not form a cluster"
            )
            return None
        is_period = written.at is None
        if is_period and written.until is None:
            at_s = min(at_s, tool.stop_s)
        since_s = self._start_s(written, loc, tool, at_s)
        if is_period and len(self.errors) > before:
            return None
        last = self._phase(tool, written, loc, at_s, at_s - INSTANT_S if is_period else at_s)
        pause_s = self._pause(tool, written.longest_pause, (*loc, "longest_pause"))
        fenced = self._fenced(tool, written.fenced, (*loc, "fenced"), at_s)
        if (pause_s is not None or fenced is not None) and not (
            tool.start_s < at_s and since_s < tool.stop_s
        ):
            self.errors.add((*loc, "at"), f"{tool.name} does not run in this time window; move the window")
        if written.links is not None:
            self._check_links(tool, (*loc, "links"), at_s)
        if written.device_vote is not None and not tool.qnetd_host:
            self.errors.add((*loc, "device_vote"), f'{tool.name} has no "quorum_device"', key=True)
        if len(self.errors) > before:
            return None
        return ExpectCluster(
            where=where,
            tool=tool.number,
            at_s=at_s,
            whole=written.ring == "whole" if isinstance(written.ring, str) else None,
            members=last.members,
            quorate=last.quorate,
            since_s=since_s,
            new_rings=bounds(written.new_rings),
            longest_pause_s=pause_s,
            fenced=fenced,
            links_up=written.links == "up",
            link_down=written.links == "down",
            device_votes=None if written.device_vote is None else written.device_vote == "all",
            throughout=is_period,
            phases=tuple(self._earlier_phases(tool, written, loc, since_s, at_s)) if is_period else (),
        )

    def _end_s(self, written: ClusterState, loc: Loc) -> float | None:
        """Return the time of the check or the end of the period. Return None if it is invalid."""
        key, moment = ("until", written.until) if written.at is None else ("at", written.at)
        return (
            self.duration_s if moment is None else self.times.within_s(moment, (*loc, key), self.duration_s)
        )

    def _start_s(self, written: ClusterState, loc: Loc, tool: PlanCorosync, end_s: float) -> float:
        """Return the start of the period, or the time from which the counters apply."""
        key, moment = written.opens or ("since", written.since)
        if moment is None:
            return 0.0
        start_s = self.times.at_s(moment, (*loc, key)) or 0.0
        if start_s >= end_s:
            end = "the end of the period" if written.at is None else '"at"'
            self.errors.add(
                (*loc, key), f'"{key}" ({seconds(start_s)}) must be earlier than {end} ({seconds(end_s)})'
            )
        elif written.at is None and not (tool.start_s <= start_s and end_s <= tool.stop_s):
            running = f"from {seconds(tool.start_s)} until {seconds(tool.stop_s)}"
            self.errors.add((*loc, key), f"{tool.name} runs only {running}; shorten the period")
        return start_s

    def _earlier_phases(
        self, tool: PlanCorosync, written: ClusterState, loc: Loc, from_s: float, until_s: float
    ) -> Iterator[ClusterPhase]:
        """Yield a phase for each time in a period at which a step stops or starts a node."""
        edges_s: set[float] = set()
        for node in tool.hosts:
            for outage in self.outages.get(node, ()):
                edges_s.update((outage.from_s, outage.until_s))
        for edge_s in sorted(edges_s):
            if from_s < edge_s < until_s:
                yield self._phase(tool, written, loc, edge_s, edge_s - INSTANT_S)

    def _phase(
        self, tool: PlanCorosync, written: ClusterState, loc: Loc, until_s: float, at_s: float
    ) -> ClusterPhase:
        """Resolve ``ring`` and ``quorate`` for the nodes that are running at ``at_s``."""
        members = quorate = None
        if isinstance(written.ring, dict):
            members = tuple(self._members(tool, written.ring, (*loc, "ring"), at_s))
        if written.quorate is not None:
            quorate = self._nodes(tool, written.quorate, (*loc, "quorate"), at_s)
        return ClusterPhase(until_s=until_s, members=members, quorate=quorate)

    def _check_links(self, tool: PlanCorosync, loc: Loc, at_s: float) -> None:
        if Transport.KNET not in tool.transports:
            self.errors.add(
                loc,
                f"{tool.name} uses the {tool.transport.value} transport, which does not monitor links; "
                'use "ring: whole" instead',
            )
        elif not tool.start_s < at_s <= tool.stop_s:
            self.errors.add(loc, f'{tool.name} does not run at {seconds(at_s)}; change "at"')

    def _pause(self, tool: PlanCorosync, written: PauseBounds | None, loc: Loc) -> tuple[float, float] | None:
        if written is None:
            return None
        # Deliveries that are within this tolerance of their schedule share one record.
        resolution_s = 2 * (tool.period_s + tool.uneven_s)
        if any(bound is not None and bound < resolution_s for bound in (written.at_least, written.at_most)):
            self.errors.add(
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
            self.errors.add(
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
                others = self._running(self._selected(tool, sees, (*loc, name)), sees, at_s)
                found.append((node, tuple(host for host in tool.hosts if host == node or host in others)))
        return found

    def _nodes(self, tool: PlanCorosync, written: tuple[str, ...], loc: Loc, at_s: float) -> tuple[str, ...]:
        """Resolve the nodes that a check applies to.

        If none of the selected nodes is running, return all of them. An empty list would mean "none", which
        stopped nodes satisfy.
        """
        selected = self._selected(tool, written, loc)
        return self._running(selected, written, at_s) or selected

    def _selected(self, tool: PlanCorosync, written: tuple[str, ...], loc: Loc) -> tuple[str, ...]:
        outside = f"the cluster {tool.name} does not include"
        return self.names.who(written, loc, self.errors, everyone=tool.hosts, if_outside=outside)

    def _running(self, selected: tuple[str, ...], written: tuple[str, ...], at_s: float) -> tuple[str, ...]:
        """Remove the nodes that are off or stopped, if only a node group such as "all" selects them."""
        return tuple(name for name in selected if name in written or is_running(self.outages, name, at_s))
