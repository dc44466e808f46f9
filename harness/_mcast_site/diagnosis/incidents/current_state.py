"""Relate the logged incidents to the cluster's current state, which the status commands show."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from datetime import UTC, datetime

from _mcast_site.facts.cluster import ClusterLink, ClusterSeen
from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.hosts import CorosyncUnreachable, KnetLink
from _mcast_site.facts.logs import LogEvent, NodeLog, SuspendedCorosync
from _mcast_site.facts.observation import Fact
from ..traffic import Traffic
from .merge import YEAR_S
from .types import Incident, Timeline

SAME_STATE_S = 600.0
"""The period within which the outputs of several nodes are taken to describe one state."""
_RECOVERED_S = 600.0
"""How long the cluster must have worked after an incident for a later failure to be a separate one."""
_HISTORY_S = 7 * 86400.0
"""The age from which an incident is only a note if the cluster is healthy."""
_STALL_WINDOW_S = 30.0
"""The period before the collection in which a disturbance of the ring counts as current."""
_SAME_START_S = 10.0
"""The period within which the starts of several nodes count as one start of the cluster."""
_MIN_RETRANSMITS = 5
_MIN_DEPARTURES = 3
_RING_FAILURES = frozenset(
    {
        EventKind.RECEIVE_FAILED,
        EventKind.TOKEN_LOST,
        EventKind.CONSENSUS_TIMEOUT,
        EventKind.RING_REFORMED,
        EventKind.CANNOT_FORM,
    }
)


def latest_status(facts: Sequence[Fact]) -> list[ClusterSeen]:
    """Return the status outputs, except those whose date is clearly earlier than that of another."""
    views = [fact for fact in facts if isinstance(fact, ClusterSeen)]
    last_s = max((view.local_time_s or 0 for view in views), default=0)
    return [view for view in views if last_s - (view.local_time_s or last_s) <= SAME_STATE_S]


def ends_with_shutdown(facts: Sequence[Fact], timeline: Timeline) -> bool:
    """Return whether the input ends too soon after a clean shutdown to show whether the node returned."""
    open_ended = [incident for incident in timeline.incidents if incident.ongoing and not incident.minor]
    return (
        bool(open_ended)
        and not any(isinstance(fact, ClusterSeen) for fact in facts)
        and all(
            incident.planned and (timeline.end_s or 0) - (incident.start_s or 0) <= SAME_STATE_S
            for incident in open_ended
        )
    )


def is_whole_now(facts: Sequence[Fact], traffic: Traffic) -> bool:
    """Return whether the latest status shows all nodes in one membership, and no failed link or daemon."""
    views = latest_status(facts)
    has_failure = any(
        isinstance(fact, CorosyncUnreachable)
        or (isinstance(fact, ClusterLink) and (fact.faulty or fact.lost))
        for fact in facts
    )
    # The node count in a shortened output is inconclusive unless the cluster size is known.
    has_members = any(
        (view.count or 0) > 1 and (view.members or view.expected or traffic.nodes) for view in views
    )
    return has_members and not has_failure and not any(lacks_nodes(view, traffic) for view in views)


def degraded_status(facts: Sequence[Fact], traffic: Traffic) -> tuple[Fact, ...]:
    """Return the latest status outputs that show a missing node or a disconnected link."""
    return (
        *(view for view in latest_status(facts) if lacks_nodes(view, traffic)),
        *(fact for fact in facts if isinstance(fact, ClusterLink) and fact.lost),
        *(fact for fact in facts if isinstance(fact, KnetLink) and fact.connected is False),
    )


def lacks_nodes(view: ClusterSeen, traffic: Traffic) -> bool:
    """Return whether a status output lacks quorum, a configured node or a vote."""
    if not view.is_complete:
        return True
    if traffic.nodes and view.count:
        return view.count < len(traffic.nodes)
    return view.votes is not None and view.votes < (view.expected or 0)


def without_past_incidents(timeline: Timeline, facts: Sequence[Fact], traffic: Traffic) -> Timeline:
    """Remove the incidents that are not the subject of the diagnosis from ``timeline.current``.

    If nodes are missing now, these are the incidents from which the cluster had recovered before that
    failure. If the cluster is healthy, they are the incidents that ended long ago.
    """
    views = latest_status(facts)
    now_s = max(status_time(timeline, views), timeline.end_s or 0)
    failures = [
        incident.start_s
        for incident in timeline.current
        if incident.ongoing and incident.start_s is not None and has_departures(incident)
    ]
    if failures or any(lacks_nodes(view, traffic) for view in views):
        limit_s = min(failures, default=status_time(timeline, views) or now_s) - _RECOVERED_S
    elif is_whole_now(facts, traffic):
        limit_s = now_s - _HISTORY_S
    else:
        return timeline
    current = tuple(
        incident
        for incident in timeline.current
        if incident.ongoing or incident.end_s is None or incident.end_s >= limit_s
    )
    return replace(timeline, current=tuple(entry for entry in current if not _is_superseded(entry, current)))


def _is_superseded(incident: Incident, current: Sequence[Incident]) -> bool:
    """Return whether the nodes of an incident had all returned before only other nodes failed for good."""
    failures = [other for other in current if other.ongoing and has_departures(other)]
    if incident.ongoing or not failures or not incident.outages:
        return False
    for failure in failures:
        is_later = (failure.start_s or 0) > (incident.end_s or 0)
        if not is_later or not set(failure.nodes).isdisjoint(incident.nodes):
            return False
    return True


def has_departures(incident: Incident) -> bool:
    """Return whether a node left the membership during an incident without a planned stop."""
    return any(event.left and not event.planned for event in incident.events)


def collection_time(timeline: Timeline, facts: Sequence[Fact]) -> float | None:
    """Return the time of the latest collection or status on the timeline's clock, or None if unknown."""
    status_s = status_time(timeline, latest_status(facts))
    is_collected = any(isinstance(fact, NodeLog) and fact.collected_s for fact in facts)
    return max(status_s, timeline.end_s or 0) if status_s or is_collected else None


def is_stalled_now(timeline: Timeline, facts: Sequence[Fact]) -> bool:
    """Return whether a ring was retransmitting, losing its token or re-forming at the time of collection."""
    now_s = collection_time(timeline, facts)
    if now_s is None:
        return False
    recent: dict[str, list[LogEvent]] = {}
    for event in timeline.events:
        if now_s - (event.last_s or event.time_s or 0) <= _STALL_WINDOW_S:
            recent.setdefault(event.where, []).append(event)
    faults = set(timeline.faults)
    return any(_is_disturbed(events, faults) for events in recent.values())


def awaits_new_ring(timeline: Timeline, facts: Sequence[Fact]) -> bool:
    """Return whether a node has lost its token and still has no new ring, so that its status is stale."""
    is_waiting: dict[str, bool] = {}
    for event in timeline.events:
        if event.kind in {EventKind.TOKEN_LOST, EventKind.MEMBERSHIP}:
            is_waiting[event.where] = event.kind is EventKind.TOKEN_LOST
    return any(is_waiting.values()) and is_stalled_now(timeline, facts)


def _is_disturbed(events: Sequence[LogEvent], faults: set[LogEvent]) -> bool:
    """Return whether a node's recent events show a disturbance that no change of membership has ended."""
    settled_s = max((event.time_s or 0 for event in events if event.left != event.joined), default=0)
    retransmits = departures = 0
    for event in faults.intersection(events):
        departures += event.kind is EventKind.MEMBERSHIP and bool(event.left)
        if (event.last_s or event.time_s or 0) > settled_s:
            if event.kind in _RING_FAILURES or (event.kind is EventKind.TOKEN_DELAYED and event.count > 1):
                return True
            retransmits += event.count if event.kind is EventKind.RETRANSMIT else 0
    return retransmits >= _MIN_RETRANSMITS or departures >= _MIN_DEPARTURES


def paused_nodes(timeline: Timeline, facts: Sequence[Fact], traffic: Traffic) -> tuple[str, ...]:
    """Return the nodes whose corosync is suspended, or was paused in an ongoing or the last incident."""
    nodes = {fact.where for fact in facts if isinstance(fact, SuspendedCorosync)}
    for incident in [found for found in timeline.current if found.ongoing] or timeline.current[-1:]:
        nodes.update(e.where for e in incident.events if e.kind is EventKind.PAUSE and not e.planned)
    return tuple(sorted({traffic.name_of(node) for node in nodes if node}))


def starved_nodes(timeline: Timeline, traffic: Traffic) -> tuple[str, ...]:
    """Return the nodes that gave up waiting for a message in the current incidents."""
    events = (event for incident in timeline.current for event in incident.events)
    nodes = {event.where for event in events if event.kind is EventKind.RECEIVE_FAILED and event.where}
    return tuple(sorted(map(traffic.name_of, nodes)))


def restarted_nodes(timeline: Timeline, traffic: Traffic) -> tuple[str, ...]:
    """Return the nodes that started around the current incidents, and later than some other node."""
    began_s = min((incident.start_s for incident in timeline.current if incident.start_s), default=None)
    if began_s is None:
        return ()
    starts_s = {event.where: 0.0 for event in timeline.events if event.where}
    for event in timeline.events:
        if event.kind is EventKind.STARTED and event.where and event.time_s:
            starts_s[event.where] = event.time_s
    since_s = max(min(starts_s.values(), default=0.0) + _SAME_START_S, began_s - SAME_STATE_S)
    return tuple(sorted(traffic.name_of(node) for node, at_s in starts_s.items() if at_s > since_s))


def status_time(timeline: Timeline, views: Sequence[ClusterSeen]) -> float:
    """Return the time of the latest status on the clock of the timeline, or 0 if it is unknown."""
    local_s = max((view.local_time_s or 0 for view in views), default=0)
    if not local_s or timeline.end_s is None:
        return 0
    if not timeline.has_year:
        # Move the status to the placeholder year of the logs, allowing the logs to end somewhat later.
        when = datetime.fromtimestamp(local_s, UTC)
        years = int((local_s - timeline.end_s + YEAR_S / 12) // YEAR_S)
        day = 28 if (when.month, when.day) == (2, 29) else when.day
        local_s = when.replace(year=when.year - years, day=day).timestamp()
    return local_s - (timeline.utc_offset_s or 0)
