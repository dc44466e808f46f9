"""The periods in which each node of a cluster is running, is without quorum, or delivers no messages.

The computation time depends on the number of records, not on the length of the run, because one record covers
any number of regular deliveries.
"""

import math
from collections.abc import Iterable
from dataclasses import dataclass
from itertools import combinations
from typing import NamedTuple

from _mcast.algorithms import merged
from _mcast.plan.types.outages import find_cluster_outages
from _mcast.plan.workloads.corosync import PlanCorosync
from ..observations.history import History
from ..observations.model import ClusterFormed, ClusterLost

Period = tuple[float, float]
"""A start time and an end time, in seconds."""

SETTLING_S = 1.0
"""The time within which a node without a quorum device recomputes its quorum after joining a ring."""
_PROMPT_S = 1.0
"""The longest time from sending a message until its delivery that does not count as a delay."""


class Delay(NamedTuple):
    """A node's own message that was delivered late. ``previous_s`` is the send time of its predecessor."""

    previous_s: float
    sent_s: float
    delivered_s: float


@dataclass(frozen=True, slots=True, kw_only=True)
class Pause:
    """A period in which a running node delivers no messages. An open pause lasts until the run ends."""

    node: str
    from_s: float
    until_s: float
    is_open: bool = False

    @property
    def length_s(self) -> float:
        """The duration of the pause."""
        return self.until_s - self.from_s


def clipped(periods: Iterable[Period], from_s: float, until_s: float) -> list[Period]:
    """Return the parts of the periods that lie between two times."""
    parts = ((max(start_s, from_s), min(end_s, until_s)) for start_s, end_s in periods)
    return [part for part in parts if part[0] < part[1]]


def gaps(periods: Iterable[Period], from_s: float, until_s: float) -> list[Period]:
    """Return the parts of the time between ``from_s`` and ``until_s`` that no period covers."""
    edges = [-math.inf, *(edge for period in merged(periods) for edge in period), math.inf]
    return clipped(zip(edges[::2], edges[1::2], strict=True), from_s, until_s)


def uptime(history: History, cluster: PlanCorosync, node: str) -> list[Period]:
    """Return the periods in which a node runs its cluster software according to the timeline.

    The last period ends at infinity if the node stays on. A node still counts as running after its corosync
    process exits unexpectedly.
    """
    outages = find_cluster_outages(history.plan.actions).get(node, ())
    return gaps(((outage.from_s, outage.until_s) for outage in outages), cluster.start_of(node), math.inf)


class Availability:
    """The delivery pauses and quorum losses of one cluster in one run."""

    def __init__(self, history: History, cluster: PlanCorosync) -> None:
        self.history = history
        self.cluster = cluster
        self.end_s = min(history.known_until_s, history.plan.duration_s, cluster.stop_s)
        """The time up to which the cluster was observed."""
        self.regular_s = cluster.period_s + cluster.uneven_s
        """The longest time between two deliveries in a healthy ring."""
        self._events: dict[str, list[ClusterFormed | ClusterLost]] = {node: [] for node in cluster.hosts}
        for record in history.clusters.records:
            if record.tool == cluster.number and record.host in self._events:
                self._events[record.host].append(record)
        self.running = {
            node: clipped(uptime(history, cluster, node), 0.0, self.end_s) for node in cluster.hosts
        }
        self._delays = {node: self._recorded_delays(node) for node in cluster.hosts}
        self.pauses = {node: self._pauses(node) for node in cluster.hosts}

    def last_start_s(self, node: str, at_s: float) -> float:
        """Return when a node last started its cluster software, as of ``at_s``."""
        starts_s = (on_s for on_s, _ in self.running[node] if on_s <= at_s)
        return max(starts_s, default=self.cluster.start_of(node))

    def overlaps(self, period: Period, since_s: float, until_s: float) -> bool:
        """Return whether a period overlaps a time window significantly.

        The period must either lie entirely inside the window or overlap it by more than ``regular_s``.
        """
        inside_s = min(period[1], until_s) - max(period[0], since_s)
        return inside_s > self.regular_s or since_s <= period[0] <= period[1] <= until_s

    def pauses_between(self, since_s: float, until_s: float) -> list[Pause]:
        """Return all nodes' pauses that overlap a time window, without clipping them to the window."""
        return [
            Pause(node=node, from_s=period[0], until_s=period[1], is_open=period[1] >= self.end_s)
            for node, periods in self.pauses.items()
            for period in periods
            if self.overlaps(period, since_s, until_s)
        ]

    def rings(self, node: str) -> list[tuple[Period, tuple[str, ...]]]:
        """Return the period and the members of each ring that a node joined.

        A period ends when the node joins its next ring, when the node stops, or when the run ends.
        """
        formed = [record for record in self._events[node] if isinstance(record, ClusterFormed)]
        ends = [*(record.at_s for record in formed[1:]), self.end_s]
        return [
            ((record.at_s, min(end_s, off_s)), record.members)
            for record, end_s in zip(formed, ends, strict=False)
            for on_s, off_s in self.running[node]
            if on_s <= record.at_s < off_s and record.members
        ]

    def quorate(self, node: str) -> list[Period]:
        """Return the periods in which a node has quorum.

        A node reports its previous quorum state until it has counted the votes of a new ring. A loss of
        quorum during that delay is backdated to the time at which the ring formed.
        """
        rings = self.rings(node)
        reports = self.history.clusters.quorum_reports(self.cluster.number, node)
        if reports is None:
            return merged(period for period, members in rings if self.cluster.is_quorate(members))
        device = self.cluster.on(node).quorum.device
        settling_s = SETTLING_S + (0.0 if device is None else device.sync_timeout_s)
        found = []
        for report, after in zip(reports, [*reports[1:], None], strict=False):
            if not report.quorate:
                continue
            end_s = self.end_s if after is None else after.at_s
            if after is not None and not after.quorate:
                formed_s = max((period[0] for period, _ in rings if period[0] <= end_s), default=-math.inf)
                end_s = formed_s if end_s - formed_s <= settling_s else end_s
            for on_s, off_s in self.running[node]:
                if on_s <= report.at_s < off_s:
                    found += clipped([(report.at_s, end_s)], on_s, off_s)
        return merged(found)

    def has_split_brain(self, at_s: float | None = None) -> bool:
        """Return whether two disjoint rings both have quorum at a time, by default just before the end."""
        log, cluster = self.history.clusters, self.cluster
        if at_s is None:
            at_s = self.end_s - SETTLING_S
        quorate = (node for node in cluster.hosts if log.is_quorate(cluster, node, at_s))
        rings = {frozenset(log.members(cluster.number, node, at_s)) for node in quorate}
        return any(ring.isdisjoint(other) for ring in rings for other in rings if ring and other)

    def split_brains(self) -> list[Period]:
        """Return the periods in which two disjoint rings both have quorum."""
        log = self.history.clusters
        periods: dict[frozenset[str], list[Period]] = {}
        for node in self.cluster.hosts:
            quorate = self.quorate(node)
            paused = [(pause.from_s, pause.until_s) for pause in log.pauses.get(node, ())]
            for period, members in self.rings(node):
                for awake in gaps(paused, *period):
                    periods.setdefault(frozenset(members), []).extend(clipped(quorate, *awake))
        found = []
        for ring, other in combinations(periods, 2):
            if ring.isdisjoint(other):
                for period in merged(periods[ring]):
                    found += clipped(periods[other], *period)
        return merged(found)

    def delays(self, node: str, *, is_lucky: bool = False) -> list[Delay]:
        """Return the late deliveries of a node's own messages, in order.

        If a run has not recorded them, the messages of the peers stand in. A ring of one that has not
        counted its votes then delivers messages only if ``is_lucky`` is true.
        """
        if self.cluster.number in self.history.clusters.own_deliveries:
            return self._delays[node]
        pauses = self._pauses(node, trusts_alone=is_lucky)
        return [Delay(from_s, until_s, until_s) for from_s, until_s in pauses]

    def _recorded_delays(self, node: str) -> list[Delay]:
        """Find the late deliveries. A message that is never delivered is late until the node stops."""
        records = self.history.clusters.own_deliveries.get(self.cluster.number)
        if records is None:
            return []
        period_s, prompt_s = self.cluster.period_s, max(_PROMPT_S, self.regular_s)
        found = []
        for on_s, off_s in self.running[node]:
            own = [record for record in records.get(node, ()) if on_s <= record.at_s < off_s]
            # The fastest delivery shows when the messages are due.
            origin_s = min(
                (record.last_s - (record.sequence + record.count - 1) * period_s for record in own), default=0
            )
            previous_s = on_s
            for record in own:
                first_s = origin_s + record.sequence * period_s
                step_s = (record.last_s - record.at_s) / max(1, record.count - 1)
                is_late = record.at_s - previous_s > period_s + prompt_s
                for index in range(record.count if is_late else 0):
                    sent_s = first_s + index * period_s
                    found.append(Delay(previous_s, sent_s, record.at_s + index * step_s))
                    previous_s = sent_s
                previous_s = first_s + (record.count - 1) * period_s
            if off_s - previous_s > period_s + prompt_s:
                found.append(Delay(previous_s, off_s, off_s))
        return found

    def _pauses(self, node: str, *, trusts_alone: bool = True) -> list[Period]:
        events = self._events[node]
        delivering = self.history.tools.reply_periods(self.cluster.number, node)
        ended = self.history.tools.ended(self.cluster.number, node)
        blocked = [(delay.previous_s, delay.delivered_s) for delay in self._delays[node]]
        found = []
        for on_s, off_s in self.running[node]:
            own = [record for record in events if on_s <= record.at_s < off_s]
            alive_s = ended.at_s if ended is not None and own and own[-1].at_s <= ended.at_s else off_s
            alone = []
            for record, after in zip(own, [*own[1:], None], strict=False):
                if isinstance(record, ClusterFormed) and len(record.members) == 1:
                    period = record.at_s, alive_s if after is None else after.at_s
                    if trusts_alone or self._counts_votes(node, period):
                        alone += gaps(blocked, *period)
            found += gaps([*delivering, *alone], own[0].at_s if own else on_s, off_s)
        return [period for period in found if period[1] - period[0] > self.regular_s]

    def _counts_votes(self, node: str, period: Period) -> bool:
        reports = self.history.clusters.quorum_reports(self.cluster.number, node)
        return reports is None or any(period[0] <= report.at_s < period[1] for report in reports)
