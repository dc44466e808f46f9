"""Measure the health of a cluster in a run, and compare it with the health that the evidence shows."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace

from multicast_harness._internal.analysis.observations.history import History
from multicast_harness._internal.analysis.verdicts.availability import Availability
from multicast_harness._internal.analysis.verdicts.phrases import listed
from multicast_harness._internal.analysis.verdicts.redundancy import DownLink, down_links, has_link_records
from multicast_harness._internal.plan.workloads.corosync import PlanCorosync
from multicast_harness._internal.workflows.case.symptom import Delivery, Symptom, View

_STALL_S = 1.0
"""The shortest delay of messages that counts as a stall."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RunHealth:
    """The health of a cluster during a period of a run.

    ``symptom`` is the state at the end. A faulty cluster can alternate between states, and the evidence shows
    only one of them for each node, so ``views`` and ``links`` hold all states of the period.
    """

    symptom: Symptom = field(default_factory=Symptom)
    views: Mapping[str, frozenset[View]] = field(default_factory=dict)
    links: Mapping[str, frozenset[frozenset[DownLink]]] = field(default_factory=dict)

    @property
    def is_healthy(self) -> bool:
        """Whether the cluster was complete and delivered its messages throughout the period."""
        symptom = self.symptom
        is_whole = all(view.count == symptom.size for views in self.views.values() for view in views)
        has_links = not any(down for states in self.links.values() for down in states)
        return is_whole and has_links and not (symptom.is_stalled or symptom.stopped or symptom.lacks_device)

    def differences(self, observed: Symptom) -> Iterator[str]:
        """Yield the parts of an observed symptom that the run does not show."""
        own = self.symptom
        views = observed.views.items()
        if nodes := [node for node, view in views if not any(map(view.fits, self.views.get(node, ())))]:
            yield f"the membership or quorum of {listed(nodes)}"
        if nodes := [node for node, down in observed.links.items() if not self._has_links(node, down)]:
            yield f"the link states of {listed(nodes)}"
        senders = []
        for direction, delivery in observed.directions.items():
            if {delivery, own.directions.get(direction, delivery)} == {Delivery.ALL, Delivery.NONE}:
                senders.append(direction.sender)
        if senders:
            yield f"the packets that {listed(list(dict.fromkeys(senders)))} can send"
        if observed.is_stalled and not own.is_stalled and not observed.has_cluster_fault:
            yield "the progress of messages"
        if set(observed.stopped) != set(own.stopped):
            yield "the nodes on which corosync runs"

    def _has_links(self, node: str, down: frozenset[DownLink]) -> bool:
        """Return whether each link of a node had its observed state at some time."""
        states = self.links.get(node)
        return not states or frozenset.intersection(*states) <= down <= frozenset.union(*states)


def measure_health(
    history: History, cluster: PlanCorosync, period_s: tuple[float, float], names: Mapping[str, str]
) -> RunHealth:
    """Return the health of a cluster between two times. ``names`` renames the nodes."""
    since_s, until_s = period_s
    availability = Availability(history, cluster)
    stopped = [end.host for end in history.clusters.failures(cluster.number, until_s)]
    running = [node for node in cluster.hosts if node not in stopped]
    views = {names[node]: list(_views(availability, node, period_s, names)) for node in running}
    links: dict[str, list[frozenset[DownLink]]] = {names[node]: [] for node in running}
    for at_s in (
        range(math.ceil(since_s), math.floor(until_s) + 1) if has_link_records(history, cluster) else ()
    ):
        down = down_links(history, cluster, at_s)
        for node in running:
            own = (link for link in down if link.node == node)
            links[names[node]].append(
                frozenset(replace(each, node=names[node], peer=names[each.peer]) for each in own)
            )
    pauses = availability.pauses_between(since_s, until_s)
    is_stalled = any(pause.length_s > availability.regular_s + _STALL_S for pause in pauses)
    is_stalled |= any(history.clusters.changes(cluster.number, node, since_s, until_s) for node in running)
    reports = (history.clusters.quorum(cluster.number, node, until_s) for node in running)
    has_all = all(view[-1].count == len(cluster.hosts) for view in views.values())
    symptom = Symptom(
        size=len(cluster.hosts),
        views={node: seen[-1] for node, seen in views.items()},
        links={node: seen[-1] for node, seen in links.items() if seen},
        stopped=tuple(names[node] for node in stopped),
        is_stalled=is_stalled,
        lacks_device=bool(cluster.qnetd_host)
        and has_all
        and all(r and r.votes < r.expected_votes for r in reports),
    )
    return RunHealth(
        symptom=symptom,
        views={node: frozenset(seen) for node, seen in views.items()},
        links={node: frozenset(seen) for node, seen in links.items() if seen},
    )


def _views(
    availability: Availability, node: str, period_s: tuple[float, float], names: Mapping[str, str]
) -> Iterator[View]:
    """Yield a node's membership and quorum at the end of each of its rings in a period, in order."""
    log, cluster = availability.history.clusters, availability.cluster
    rings = [
        ring for ring in availability.rings(node) if ring[0][1] > period_s[0] and ring[0][0] <= period_s[1]
    ]
    for (from_s, until_s), members in rings or [(period_s, (node,))]:
        at_s = max(from_s, min(until_s, period_s[1]) - 0.001)
        yield View(
            members=frozenset(map(names.__getitem__, members)),
            count=len(members),
            is_quorate=log.is_quorate(cluster, node, at_s),
        )
