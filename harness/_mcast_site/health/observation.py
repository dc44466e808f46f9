"""Derive the observed symptom of a cluster from the nodes' outputs."""

import math
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace

from _mcast.analysis.verdicts.redundancy import DownLink
from ..diagnosis.fact_index import FactIndex
from ..diagnosis.incidents.current_state import (
    collection_time,
    ends_with_shutdown,
    is_stalled_now,
    is_whole_now,
    latest_status,
    paused_nodes,
    restarted_nodes,
    starved_nodes,
)
from ..diagnosis.incidents.types import Timeline
from ..diagnosis.topics.hosts.host_paths import stopped_hosts
from ..diagnosis.topics.hosts.link_directions import link_directions
from ..diagnosis.topics.hosts.quality_findings import damaged_frames
from ..diagnosis.topics.multicast.delivery_findings import uptime_at_loss_s
from ..facts.cluster import ClusterLink, ClusterSeen
from ..facts.event_kinds import EventKind
from ..facts.hosts import QuorumDevice
from ..facts.patterns import NEGLIGIBLE_LOSS
from .symptom import Symptom, View

_SAME_MEMBERSHIP_S = 3.0
_MIN_RETRANSMITS = 20
"""The number of retransmit requests that a failing unicast path does not cause before the token is lost."""
_RELAPSE_S = 300.0
"""The time after a loss of multicast in which a complete membership does not prove a recovery."""


def observe(index: FactIndex) -> Symptom:
    """Return the observed symptom from the status commands, or else from the logs and probes."""
    symptom = _observe_cluster(index)
    if symptom.has_cluster_fault:
        return _with_multicast_evidence(symptom, index)
    earlier = _status_views(index, [seen for seen in index.all(ClusterSeen) if not seen.is_complete])
    views = _worst_views(index.timeline) or earlier
    past = replace(symptom, views=views, links={}, directions={}, is_past=True)
    if past.has_cluster_fault and not symptom.stopped:
        return _with_multicast_evidence(past, index)
    symptom = _with_multicast_evidence(symptom, index)
    if not (symptom.is_stalled and symptom.loses_multicast):
        symptom = replace(symptom, probes=dict(_probes(index)))
    return replace(symptom, is_disturbed=index.has_symptoms)


def observe_present(index: FactIndex) -> Symptom:
    """Return the latest state that the input shows. Unlike ``observe``, ignore incidents that have ended."""
    symptom = _observe_cluster(index)
    if not symptom.is_split and not latest_status(index.facts):
        symptom = replace(symptom, views={})  # A log may end before a fault begins.
    return replace(_with_multicast_evidence(symptom, index), probes=dict(_probes(index)))


def _with_multicast_evidence(symptom: Symptom, index: FactIndex) -> Symptom:
    """Add the probes and the log messages that tell a loss of multicast from a loss of unicast."""
    if index.traffic.uses_multicast is False:
        return symptom
    name_of = index.traffic.name_of
    with_unicast = set()
    for pair in index.pairs:
        if pair.node and pair.has_outage and pair.unicast is not None and pair.unicast.loss < NEGLIGIBLE_LOSS:
            with_unicast.add((name_of(pair.peer), name_of(pair.node)))
    # If a probe loses unicast too, a firewall may block only the probe's own port.
    probes = {pair: arrived for pair, arrived in _probes(index) if arrived or pair in with_unicast}

    timeline = index.timeline
    incidents = [incident for incident in timeline.current if incident.ongoing] or timeline.current[-1:]
    events = [event for incident in incidents for event in incident.events]
    kinds = {event.kind for event in events}
    retransmits = sum(event.count for event in events if event.kind is EventKind.RETRANSMIT)
    has_missed = EventKind.RECEIVE_FAILED in kinds or retransmits >= _MIN_RETRANSMITS
    last_s = max((event.last_s or event.time_s or 0 for event in events), default=0)
    is_recent = (collection_time(timeline, index.facts) or math.inf) - last_s <= _RELAPSE_S
    # Several nodes can form a new ring only if their multicast works.
    has_new_ring = any(1 < (view.count or 0) < symptom.size for view in symptom.agreed_views.values())
    is_quiet = not (has_missed or retransmits or symptom.is_stalled)
    return replace(
        symptom,
        probes=probes,
        unicast_probes=frozenset(with_unicast),
        loses_multicast=has_missed and (symptom.is_split or symptom.is_stalled or is_recent),
        loses_token=EventKind.TOKEN_LOST in kinds and is_quiet and has_new_ring,
        onset_s=uptime_at_loss_s(index),
    )


def _observe_cluster(index: FactIndex) -> Symptom:
    """Return the state of the cluster according to the latest status, or else to the end of the logs."""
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
        has_server=_server_connections(index, stopped),
        starved=starved_nodes(timeline, index.traffic),
        paused=paused_nodes(timeline, index.facts, index.traffic),
        restarted=restarted_nodes(timeline, index.traffic),
    )
    if symptom.has_cluster_fault:
        return replace(symptom, newer_rings=_newer_rings(timeline, symptom))
    return replace(symptom, lacks_device=any(map(_lacks_vote, latest_status(index.facts))))


def _newer_rings(timeline: Timeline, symptom: Symptom) -> dict[str, View]:
    """Return the logged rings that the status commands do not show yet.

    The commands report a ring only after its members have synchronised, which a stalled ring may never do.
    """
    rings = {}
    for node, ring in dict(_logged_views(timeline) if symptom.is_stalled else ()).items():
        if symptom.views.get(node, View()).count == symptom.size > (ring.count or 0):
            rings[node] = replace(ring, is_quorate=None)
    return rings


def _server_connections(index: FactIndex, stopped: Collection[str]) -> dict[str, bool]:
    """Return whether each node is connected to the quorum server. A vote implies a connection."""
    connections: dict[str, bool] = {}
    for device in index.all(QuorumDevice):
        node = index.traffic.name_of(device.where)
        if not node or node in stopped:
            continue
        if device.is_running is False or device.is_connected is not None:
            connections[node] = bool(device.is_connected)
        elif device.votes:
            connections.setdefault(node, True)
    return connections


def _lacks_vote(seen: ClusterSeen) -> bool:
    return seen.qdevice and seen.votes is not None and seen.votes < (seen.expected or 0)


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
    views = {}
    for node, view in _logged_views(timeline):
        is_outdated = last[node].quorate and view.is_quorate is False
        if last[node].running:
            views[node] = View(is_quorate=True) if is_outdated and not last[node].members else view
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
