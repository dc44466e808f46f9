"""Measure the health of a cluster in a run, and reduce it to the properties that are stable."""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace
from itertools import product

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.availability import Availability
from _mcast.analysis.verdicts.redundancy import DownLink, down_links, has_link_records, without_device_vote
from _mcast.plan.workloads.corosync import PlanCorosync
from ..diagnosis.topics.hosts.link_directions import Delivery
from .comparison import DEVICE, PROGRESS, RING, Aspect, HealthPattern, Property, pattern_of, view_properties
from .losses import Losses
from .symptom import Symptom, View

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

    def pattern(self, links: Collection[int], losses: Losses | None = None) -> HealthPattern:
        """Return the properties that had one value throughout the period.

        ``links`` holds the numbers of the configured links. ``losses`` is the result of probes between the
        nodes of a multicast cluster, and replaces the momentary memberships of a ring that breaks up.
        """
        symptom = self.symptom
        nodes = [*self.views, *symptom.stopped]
        is_breaking_up = losses is not None and bool(losses.only_multicast)
        values: dict[Property, set[bool]] = {}
        for key, value in (*self._link_states(links), *(() if is_breaking_up else self._memberships(nodes))):
            values.setdefault(key, set()).add(value)
        holds = {key: seen.pop() for key, seen in values.items() if len(seen) == 1}

        if self.is_healthy:
            holds[RING] = True
        holds[PROGRESS] = not (symptom.is_stalled or is_breaking_up)
        if symptom.lacks_device or not symptom.is_split:
            holds[DEVICE] = not symptom.lacks_device
        if losses is None:
            return HealthPattern(holds=holds)
        holds |= losses.path_properties(nodes)
        # Small probes do not show why a ring stalls that loses only large packets, or only some packets.
        if is_breaking_up or not symptom.is_stalled:
            holds |= losses.reception_properties(nodes)
        if is_breaking_up:
            holds |= losses.peer_properties(nodes)
        return HealthPattern(holds=holds, onset_s=losses.onset_s)

    def _memberships(self, nodes: Collection[str]) -> Iterator[tuple[Property, bool]]:
        for node in nodes:
            yield Property(Aspect.DAEMON, (node,)), node in self.views
            for view in self.views.get(node, ()):
                yield from view_properties(node, view, nodes)

    def _link_states(self, links: Collection[int]) -> Iterator[tuple[Property, bool]]:
        for node, states in self.links.items():
            for state, number, peer in product(states, links, self.views.keys() - {node}):
                is_up = DownLink(link=number, node=node, peer=peer) not in state
                yield Property.of_pair(Aspect.LINK, (node, peer), number), is_up
        for (number, sender, receiver), delivery in self.symptom.directions.items():
            yield Property(Aspect.DIRECTION, (sender, receiver), number), delivery is Delivery.ALL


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


def run_differences(
    observed: Symptom,
    shown: HealthPattern,
    nodes: Collection[str],
    links: Collection[int],
    *,
    uses_multicast: bool,
) -> list[Property]:
    """Return the properties in which the pattern of a run differs from an observed symptom.

    A run has no counters, so partial loss is not compared. Its quorum device is compared only if the
    evidence lacks the vote although all nodes are members.
    """
    directions = {key: seen for key, seen in observed.directions.items() if seen is not Delivery.SOME}
    comparable = replace(observed, directions=directions, has_server={})
    pattern = pattern_of(comparable, {node: node for node in nodes}, links, uses_multicast=uses_multicast)
    return pattern.differences(shown)
