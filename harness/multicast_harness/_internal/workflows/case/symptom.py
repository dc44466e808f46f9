"""The state of a cluster, in a common form for the nodes' outputs and the model's records."""

from __future__ import annotations

import math
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from itertools import combinations

from multicast_harness._internal.analysis.verdicts.phrases import listed
from multicast_harness._internal.analysis.verdicts.redundancy import DownLink, describe_down_links
from multicast_harness._internal.diagnostics.diagnosis.fact_index import FactIndex
from multicast_harness._internal.diagnostics.diagnosis.fact_types.event_kinds import EventKind
from multicast_harness._internal.diagnostics.diagnosis.facts import ClusterLink, ClusterSeen
from multicast_harness._internal.diagnostics.diagnosis.incidents.current_state import (
    ends_with_shutdown,
    is_stalled_now,
    is_whole_now,
    latest_status,
    paused_nodes,
)
from multicast_harness._internal.diagnostics.diagnosis.incidents.types import Timeline
from multicast_harness._internal.diagnostics.diagnosis.topics.hosts.host_paths import stopped_hosts
from multicast_harness._internal.diagnostics.diagnosis.topics.hosts.link_directions import (
    Delivery,
    Direction,
    link_directions,
)
from multicast_harness._internal.diagnostics.diagnosis.topics.hosts.quality_findings import damaged_frames

__all__ = ["Delivery", "Direction", "Symptom", "View", "observe"]

_MAX_GROUPS = 4
_SAME_MEMBERSHIP_S = 3.0


@dataclass(frozen=True, slots=True, kw_only=True)
class View:
    """One node's view of the membership and of quorum. None means that a value is unknown."""

    members: frozenset[str] | None = None
    count: int | None = None
    is_quorate: bool | None = None

    def fits(self, other: View) -> bool:
        """Return whether two views agree on every value that is known in both."""
        pairs = (
            (self.members, other.members),
            (self.count, other.count),
            (self.is_quorate, other.is_quorate),
        )
        return all(own is None or theirs is None or own == theirs for own, theirs in pairs)

    def is_degraded(self, size: int) -> bool:
        """Return whether quorum is lost, or the membership has fewer than ``size`` nodes."""
        return self.is_quorate is False or (self.count is not None and self.count < size)


@dataclass(frozen=True, slots=True, kw_only=True)
class Symptom:
    """The state of a cluster with ``size`` nodes, as far as it is known.

    ``links`` maps each node whose link states are known to the links that it considers to be down. ``probes``
    tells for each tested sender and receiver whether multicast arrived. ``is_past`` is True if the views come
    from the logs of an incident that had ended when the nodes' status was collected. ``is_disturbed`` is
    True if the input shows some other symptom, such as retransmissions. ``stopped`` names the nodes on which
    corosync is not running. ``healthy_now`` describes the latest status if that shows no fault.
    """

    size: int = 0
    views: Mapping[str, View] = field(default_factory=dict)
    links: Mapping[str, frozenset[DownLink]] = field(default_factory=dict)
    probes: Mapping[tuple[str, str], bool] = field(default_factory=dict)
    is_past: bool = False
    is_disturbed: bool = False
    stopped: tuple[str, ...] = ()
    healthy_now: str = ""
    is_stalled: bool = False
    """Whether a ring currently retransmits, loses its token or re-forms, so that messages are delayed."""
    directions: Mapping[Direction, Delivery] = field(default_factory=dict)
    """The current delivery of small unicast packets, in the directions for which it is known."""
    receive_errors: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """The adapters of each node that count a significant number of damaged frames."""
    lacks_device: bool = False
    """Whether all nodes are members, but none of them has the vote of the quorum device."""
    paused: tuple[str, ...] = ()
    """The nodes on which corosync was not scheduled during the current incident."""

    @property
    def has_cluster_fault(self) -> bool:
        """Whether any node has lost a member, quorum or a link."""
        return any(view.is_degraded(self.size) for view in self.views.values()) or any(self.links.values())

    @property
    def is_faulty(self) -> bool:
        """Whether the cluster has a fault or a probe lost multicast."""
        return self.has_cluster_fault or not all(self.probes.values())

    @property
    def is_only_stalled(self) -> bool:
        """Whether the ring is stalled although no node has lost a member, quorum or a link."""
        return self.is_stalled and not self.has_cluster_fault

    @property
    def is_split_brain(self) -> bool:
        """Whether two partitions that have no member in common both have quorum now."""
        partitions = {
            frozenset({node}) if view.count == 1 else view.members
            for node, view in self.views.items()
            if view.is_quorate and view.is_degraded(self.size)
        }
        pairs = combinations(filter(None, partitions), 2)
        return not self.is_past and any(first.isdisjoint(second) for first, second in pairs)

    def describe(self) -> str:
        """Describe the state in one or more clauses, without a final full stop."""
        stopped = [f"corosync is not running on {listed(self.stopped)}"] if self.stopped else []
        clauses = [*self._memberships(), *stopped, *self._links(), *self._probes()]
        clauses = clauses or (["all links are up"] if self.links else [])
        return "; ".join([*clauses, *self._directions(), *self._disturbances()])

    def _directions(self) -> Iterator[str]:
        """Describe the loss that the link states do not show: partial loss, and loss in one direction."""
        receivers: dict[tuple[str, int, str], list[str]] = {}
        for direction, delivery in sorted(self.directions.items()):
            (link, sender, receiver), reverse = direction, self.directions.get(direction.reverse())
            if delivery is Delivery.SOME:
                receivers.setdefault(("loses some packets", link, sender), []).append(receiver)
            elif delivery is Delivery.NONE and reverse is Delivery.ALL:
                receivers.setdefault(("fails only in the direction", link, sender), []).append(receiver)
        for (loss, link, sender), names in list(receivers.items())[:_MAX_GROUPS]:
            yield f"link {link} {loss} from {sender} to {listed(names)}"

    def _disturbances(self) -> Iterator[str]:
        if self.is_stalled:
            yield "the ring is stalling"
        adapters = [f"{listed(names)} on {node}" for node, names in self.receive_errors.items()]
        if adapters and (self.is_faulty or self.is_stalled):
            yield f"{listed(adapters)} received damaged frames"
        if self.paused and (self.is_faulty or self.is_stalled):
            yield f"corosync was paused on {listed(self.paused)}"

    def _memberships(self) -> Iterator[str]:
        groups: dict[View, list[str]] = {}
        for node, view in sorted(self.views.items(), key=lambda entry: _order(entry[0])):
            groups.setdefault(replace(view, members=None) if view.count == 1 else view, []).append(node)
        largest = sorted(groups.items(), key=lambda group: -(group[0].count or 0))
        clauses = [self._membership(view, nodes) for view, nodes in largest]
        if len(clauses) > _MAX_GROUPS:
            clauses[_MAX_GROUPS - 1 :] = [f"{len(clauses) - _MAX_GROUPS + 1} further views differ"]
        yield from clauses

    def _membership(self, view: View, nodes: list[str]) -> str:
        quorum = {True: " with quorum", False: " without quorum", None: ""}[view.is_quorate]
        names, is_plural = listed(nodes), len(nodes) > 1
        if view.count is None:
            return f"{names} {'are' if is_plural else 'is'}{quorum}"
        if view.count == 1:
            return f"{names} {'are each' if is_plural else 'is'} alone{quorum}"
        if view.count == self.size == len(nodes):
            return f"{self._seen(view.count, ())} form one membership{quorum}"
        if view.members == frozenset(nodes):
            return f"{names} form a membership{quorum}"
        return f"{names} see{'' if is_plural else 's'} {self._seen(view.count, view.members or ())}{quorum}"

    def _seen(self, count: int, members: Collection[str]) -> str:
        if count == self.size:
            return "both nodes" if count == 2 else f"all {count} nodes"
        if members and not any(name.isdigit() for name in members):
            return listed(sorted(members, key=_order))
        return f"{count} of {self.size} nodes" if count < self.size else f"{count} nodes"

    def _links(self) -> list[str]:
        down = (link for links in self.links.values() for link in links)
        return describe_down_links(
            sorted(down, key=lambda link: (link.link, _order(link.node), _order(link.peer)))
        )

    def _probes(self) -> Iterator[str]:
        lost = [pair for pair, arrived in self.probes.items() if not arrived]
        if lost:
            senders, receivers = (listed(sorted(names, key=_order)) for names in zip(*lost, strict=True))
            yield (
                f"multicast from {senders} does not reach {receivers} "
                f"({len(lost)} of {len(self.probes)} tested paths)"
            )
        elif self.probes and not self.views:
            yield "multicast arrives on all tested paths"


def _order(name: str) -> tuple[int, str]:
    """Return a sort key that puts n2 before n10."""
    return len(name), name


def observe(index: FactIndex) -> Symptom:
    """Return the observed symptom from the status commands, or else from the logs and probes."""
    timeline = index.timeline
    # A killed daemon logs nothing, so its last logged membership is out of date.
    stopped = tuple(filter(None, stopped_hosts(index)))
    status = _status_views(index, latest_status(index.facts))
    is_whole = bool(status) and is_whole_now(index.facts, index.traffic)
    logged = {} if is_whole or ends_with_shutdown(index.facts, timeline) else _last_views(timeline, status)
    views = {node: view for node, view in logged.items() if node not in stopped} | status
    # If all votes are present, so are all nodes, however many votes each node has.
    expected = (
        (seen.count if seen.count and seen.votes and seen.votes == seen.expected else seen.expected) or 0
        for seen in index.all(ClusterSeen)
        if not seen.qdevice
    )
    named = (len(seen.members) + len(seen.missing) for seen in index.all(ClusterSeen) if seen.missing)
    counts = {view.count for view in views.values() if view.count}
    # If the views differ, the cluster is at least as large as the largest of them.
    largest = max(counts) if len(counts) > 1 else 0
    size = len(index.traffic.nodes) or max(
        (*expected, *named, largest, _logged_size(timeline), _named_size(index))
    )
    symptom = Symptom(size=size, views=views, links=_links(index), stopped=stopped)
    symptom = replace(
        symptom,
        healthy_now=symptom.describe() if is_whole and not symptom.has_cluster_fault else "",
        is_stalled=is_stalled_now(timeline, index.facts),
        directions=index.derived(link_directions),
        receive_errors=damaged_frames(index),
        paused=paused_nodes(timeline, index.facts, index.traffic),
    )
    if symptom.has_cluster_fault:
        return symptom
    earlier = _status_views(index, [seen for seen in index.all(ClusterSeen) if not seen.is_complete])
    past = replace(symptom, views=_worst_views(timeline) or earlier, links={}, directions={}, is_past=True)
    if past.has_cluster_fault and not stopped:
        return past
    return replace(symptom, probes=dict(_probes(index)), is_disturbed=index.has_symptoms)


def _named_size(index: FactIndex) -> int:
    """Count the nodes in the status outputs that share a cluster name, even if no node expects the others."""
    members: dict[str, set[str]] = {}
    for seen in latest_status(index.facts):
        if seen.cluster and seen.local:
            members.setdefault(seen.cluster, set()).add(seen.local)
    return max((len(names) for names in members.values() if len(names) > 1), default=0)


def _logged_size(timeline: Timeline) -> int:
    """Count the nodes in the logs. A host whose node ID is unknown is already counted by that ID."""
    twice = {state.node for state in timeline.states if state.members and state.node not in state.members}
    events = [event for event in timeline.events if event.kind is not EventKind.FENCING]
    listed = {name for event in events for name in (event.peer, *(event.members or ()), *event.left)}
    unmatched = set(timeline.nodes) - listed
    return len(timeline.nodes) - max(len(twice), min(len(unmatched), sum(map(str.isdigit, listed))))


def _status_views(index: FactIndex, outputs: Iterable[ClusterSeen]) -> dict[str, View]:
    """Return each node's view. Several commands can each contribute a part of it."""
    traffic = index.traffic
    views: dict[str, View] = {}
    for seen in outputs:
        if (seen.where or seen.local) and (seen.members or seen.count or seen.quorate is not None):
            name = traffic.name_of(seen.where or seen.local)
            is_named = bool(seen.members) and all(map(traffic.node, seen.members))
            members = frozenset(map(traffic.name_of, seen.members)) if is_named else None
            known = views.get(name, View())
            members = known.members or members
            views[name] = View(
                members=members,
                count=len(members) if members else known.count or seen.count or len(seen.members) or None,
                is_quorate=seen.quorate if known.is_quorate is None else known.is_quorate,
            )
    return views


def _logged_views(timeline: Timeline, from_s: float | None = None) -> Iterable[tuple[str, View]]:
    for state in timeline.states:
        if state.node and state.running and state.members and (from_s is None or state.start_s >= from_s):
            members = frozenset(state.members)
            yield state.node, View(members=members, count=len(members), is_quorate=state.quorate)


def _last_views(timeline: Timeline, status: Mapping[str, View]) -> dict[str, View]:
    """Return each node's last logged view, unless the later view of one of its members contradicts it."""
    last = {state.node: state for state in timeline.states}
    views = {node: view for node, view in _logged_views(timeline) if last[node].running}
    later = [(last[node].start_s, node, view) for node, view in views.items()]
    later += [(math.inf, node, view) for node, view in status.items()]
    return {
        node: view
        for node, view in views.items()
        if not any(
            since_s > last[node].start_s + _SAME_MEMBERSHIP_S
            and other.members
            and view.members
            and other.members != view.members
            and (peer in view.members or node in other.members)
            for since_s, peer, other in later
        )
    }


def _worst_views(timeline: Timeline) -> dict[str, View]:
    """Return each node's smallest membership since the start of the current incidents."""
    starts = [incident.start_s for incident in timeline.current if incident.start_s is not None]
    views = _logged_views(timeline, min(starts)) if starts else ()
    return dict(sorted(views, key=lambda entry: (-(entry[1].count or 0), entry[1].is_quorate is False)))


def _links(index: FactIndex) -> dict[str, frozenset[DownLink]]:
    traffic = index.traffic
    links: dict[str, frozenset[DownLink]] = {}
    for status in index.all(ClusterLink):
        if status.where and status.link.isdecimal() and traffic.transport not in {"udp", "udpu"}:
            node = traffic.name_of(status.where)
            down = (
                DownLink(link=int(status.link), node=node, peer=traffic.name_of(id_)) for id_ in status.lost
            )
            links[node] = links.get(node, frozenset()).union(link for link in down if link.peer != node)
    return links


def _probes(index: FactIndex) -> Iterator[tuple[tuple[str, str], bool]]:
    """Yield each probed path and whether multicast arrived.

    Failures come last, so they override successes.
    """
    name_of = index.traffic.name_of
    for pair in sorted(index.pairs, key=lambda pair: pair.has_outage):
        if pair.node and (pair.has_outage or pair.is_loss_free):
            yield (name_of(pair.peer), name_of(pair.node)), not pair.has_outage
