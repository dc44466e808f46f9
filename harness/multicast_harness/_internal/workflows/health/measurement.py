"""Measure the health of a cluster in a run, and compare it with the health that the evidence shows."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace

from multicast_harness._internal.analysis.observations.history import History
from multicast_harness._internal.analysis.verdicts.availability import Availability
from multicast_harness._internal.analysis.verdicts.phrases import listed
from multicast_harness._internal.analysis.verdicts.redundancy import (
    DownLink,
    down_links,
    has_link_records,
    without_device_vote,
)
from multicast_harness._internal.diagnostics.diagnosis.topics.hosts.link_directions import Delivery
from multicast_harness._internal.plan.workloads.corosync import PlanCorosync
from multicast_harness._internal.workflows.health.symptom import Symptom, View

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
    stalled: frozenset[str] = frozenset()
    """The nodes on which messages were delayed."""

    def is_working(self, node: str) -> bool:
        """Return whether a node had quorum and delivered its messages throughout the period."""
        views = self.views.get(node, ())
        return bool(views) and all(view.is_quorate for view in views) and node not in self.stalled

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
        if observed.is_only_stalled and not own.is_stalled:
            yield "the progress of messages"
        if observed.lacks_device and not own.lacks_device:
            yield "the vote of the quorum device"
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
    views = {names[node]: list(ring_views(availability, node, period_s, names)) for node in running}
    changes_s = {record.at_s for record in history.tools.knet.records if since_s < record.at_s < until_s}
    states = [links_by_node(history, cluster, at_s, names) for at_s in (since_s, *sorted(changes_s), until_s)]
    links = {names[node]: [state[names[node]] for state in states if state] for node in running}
    pauses = availability.pauses_between(since_s, until_s)
    stalled = {names[pause.node] for pause in pauses if pause.length_s > availability.regular_s + _STALL_S}
    is_stalled = bool(stalled)
    is_stalled |= any(history.clusters.changes(cluster.number, node, since_s, until_s) for node in running)
    has_all = all(view[-1].count == len(cluster.hosts) for view in views.values())
    symptom = Symptom(
        size=len(cluster.hosts),
        views={node: seen[-1] for node, seen in views.items()},
        links={node: seen[-1] for node, seen in links.items() if seen},
        stopped=tuple(names[node] for node in stopped),
        is_stalled=is_stalled,
        lacks_device=has_all and bool(without_device_vote(history, cluster, until_s)),
    )
    return RunHealth(
        symptom=symptom,
        views={node: frozenset(seen) for node, seen in views.items()},
        links={node: frozenset(seen) for node, seen in links.items() if seen},
        stalled=frozenset(stalled),
    )


def links_by_node(
    history: History, cluster: PlanCorosync, at_s: float, names: Mapping[str, str]
) -> dict[str, frozenset[DownLink]]:
    """Return the links that each node considers to be down. The result is empty if the run has no links."""
    if not has_link_records(history, cluster):
        return {}
    links: dict[str, set[DownLink]] = {names[node]: set() for node in cluster.hosts}
    for link in down_links(history, cluster, at_s):
        links[names[link.node]].add(replace(link, node=names[link.node], peer=names[link.peer]))
    return {node: frozenset(down) for node, down in links.items()}


def ring_views(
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
