"""Detect transient events that cannot fully explain a failure because the failure outlasted them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from ..facts.cluster import ClusterSeen
from ..facts.event_kinds import EventKind
from ..facts.logs import LogEvent
from ..facts.observation import Fact
from ..facts.text import format_duration
from .advice import absent_node_remedy
from .fact_index import FactIndex
from .findings import RuleFinding
from .incidents.current_state import degraded_status, status_time
from .incidents.types import Timeline

_RECOVERY_S = 60.0
"""The maximum time that corosync needs to re-form its membership after connectivity is restored."""
_CONDITIONS = frozenset(
    {
        EventKind.LOCKUP,
        EventKind.OUT_OF_MEMORY,
        EventKind.BRIDGE_LOOP,
        EventKind.CONNTRACK_FULL,
        EventKind.NEIGHBOUR_OVERFLOW,
    }
)
"""The messages that the kernel repeats for as long as their condition lasts."""
_LASTING_EFFECTS = frozenset(
    {EventKind.WATCHDOG_EXPIRED, EventKind.FENCING, EventKind.EXITED, EventKind.PANIC}
)
_MIN_RECURRING = 3


def find_outlasting_failure(case: FactIndex, evidence: Iterable[Fact]) -> RuleFinding | None:
    """Find a failure that continued after the transient events in ``evidence`` had ended.

    Return None if any of the evidence is not transient, or if the affected node was fenced or crashed,
    because such a node does not recover automatically.
    """
    facts, timeline = tuple(evidence), case.timeline
    events = [fact for fact in facts if isinstance(fact, LogEvent)]
    if not events or len(events) < len(facts) or not all(_has_ended(timeline, event) for event in events):
        return None
    nodes = {event.where for event in events}
    if any(e.kind in _LASTING_EFFECTS and (e.peer or e.where) in nodes for e in timeline.faults):
        return None
    ended_s = max(_end_s(timeline, event) for event in events)
    quiet_s = (timeline.end_s or 0) - ended_s if ended_s else 0
    # Corosync logs a pause after it ends. Other conditions have ended only if the log continues without them.
    is_over = quiet_s > _RECOVERY_S or (
        all(event.kind is EventKind.PAUSE for event in events)
        and sum(e.count for e in events) < _MIN_RECURRING
    )
    return (_in_status(case, ended_s) or _in_logs(timeline, events, quiet_s)) if is_over else None


def _has_ended(timeline: Timeline, event: LogEvent) -> bool:
    if event.kind is EventKind.CARRIER_LOST:
        return _end_s(timeline, event) > (event.last_s or 0)
    return event.kind is EventKind.PAUSE or event.kind in _CONDITIONS


def _end_s(timeline: Timeline, event: LogEvent) -> float:
    """Return the time at which a condition was last logged.

    For a carrier loss, return the time at which the carrier was restored. Return 0 if the time is unknown.
    """
    kind = EventKind.CARRIER_UP if event.kind is EventKind.CARRIER_LOST else event.kind
    return max(
        (
            other.last_s or 0
            for other in (*timeline.events, *timeline.unrelated)
            if (other.kind, other.where, other.interface) == (kind, event.where, event.interface)
        ),
        default=0,
    )


def _in_status(case: FactIndex, ended_s: float) -> RuleFinding | None:
    """Find a failure in the status output. An undated output is assumed to show the current state."""
    failures = degraded_status(case.facts, case.traffic)
    shown_s = status_time(case.timeline, [fact for fact in failures if isinstance(fact, ClusterSeen)])
    if not failures or (shown_s and ended_s and shown_s - ended_s <= _RECOVERY_S):
        return None
    return RuleFinding(text="the status output still shows a missing node or link", facts=failures)


def _in_logs(timeline: Timeline, events: Sequence[LogEvent], quiet_s: float) -> RuleFinding | None:
    places = {event.at for event in events}
    failures = tuple(
        event
        for incident in timeline.current
        if incident.ongoing and any(event.at in places for event in incident.events)
        for event in incident.events
        if not event.planned and (event.left or event.kind is EventKind.LINK_DOWN)
    )
    if not failures or quiet_s <= _RECOVERY_S:
        return None
    text = f"the logs continue for {format_duration(quiet_s)} without a recovery"
    return RuleFinding(text=text, facts=failures[-1:])


def find_absence_after_pause(case: FactIndex) -> RuleFinding | None:
    """Find nodes that left the membership during a scheduling pause and did not rejoin afterwards."""
    pauses = [event for event in case.timeline.faults if event.kind is EventKind.PAUSE]
    if (failure := find_outlasting_failure(case, pauses)) is None:
        return None
    return RuleFinding(
        text=f"after the scheduling pause, {failure.text}",
        facts=failure.facts,
        title="a node is down or unreachable, or corosync is not running on it",
        command="uptime; systemctl status corosync; corosync-cfgtool -s",
        at="on the missing node",
        tells="the output shows whether the node restarted, and whether corosync runs and reaches its peers",
        remedy=absent_node_remedy(case),
    )
