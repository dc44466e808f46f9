"""Find the parts of the incident timeline that no diagnosed cause explains."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from _mcast_site.facts.event_kinds import VRRP_EVENTS, EventKind
from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.logs import LogEvent, classify_event
from _mcast_site.facts.observation import Fact, Place
from _mcast_site.facts.procedures import Procedure
from ..incidents.alarms import subject_of
from ..incidents.types import Timeline
from ..topics.vrrp.outages import DAY_S, harmless_places, is_recent, notable_failures

_UNRELATED = "kernel messages that coincide with no failure of the cluster, or concern other interfaces"


def timeline_gaps(timeline: Timeline, cited: Collection[Fact]) -> Iterator[Gap]:
    """Yield a gap for each current incident or other relevant event that no diagnosed cause cites."""
    places = {fact.at for fact in cited}
    for incident in timeline.current:
        if not any(event.at in places for event in incident.events):
            reason = f"no known cause explains this incident: {incident.trigger.describe()}"
            yield Gap(kind=GapKind.UNEXPLAINED, reason=reason, at=incident.trigger.at)
    for unfinished in timeline.unfinished:
        # An excerpt about a diagnosed fault often ends before the cluster has finished reacting.
        if unfinished.start not in cited and (not cited or unfinished.start.procedure is Procedure.FENCING):
            yield Gap(kind=GapKind.UNEXPLAINED, reason=unfinished.describe(), at=unfinished.start.at)
    yield from _vrrp_gaps(timeline, places | harmless_places(timeline))
    explained = {subject_of(fact) for fact in cited if isinstance(fact, LogEvent)}
    for subject, event in {subject_of(event): event for event in timeline.alarming}.items():
        if subject not in explained:
            yield Gap(kind=GapKind.UNEXPLAINED, reason=event.describe(), at=event.at)
    for event in timeline.unrelated:
        if event.at in places or classify_event(event) != "fault":
            continue
        if timeline.is_excerpt(event) and not (cited and _ended_before_incidents(timeline, event)):
            yield Gap(kind=GapKind.UNEXPLAINED, reason=event.describe(), at=event.at)
        elif event.kind is not EventKind.WARNING:
            yield Gap(kind=GapKind.NOT_CHECKED, reason=_UNRELATED)


def _ended_before_incidents(timeline: Timeline, loss: LogEvent) -> bool:
    """Return whether an event is a carrier loss that had ended when the first current incident began."""
    onset_s = min((incident.start_s or 0 for incident in timeline.current), default=0)
    return loss.kind is EventKind.CARRIER_LOST and any(
        (event.kind, event.where, event.interface) == (EventKind.CARRIER_UP, loss.where, loss.interface)
        and (loss.last_s or onset_s) <= (event.time_s or 0) < onset_s
        for event in timeline.unrelated
    )


def _vrrp_gaps(timeline: Timeline, explained: Collection[Place | None]) -> Iterator[Gap]:
    """Yield a gap for each unexplained keepalived error.

    This covers persistent fault states, recent send errors and all errors in a log excerpt.
    """
    latest = {(event.where, event.detail): event for event in timeline.events if event.kind in VRRP_EVENTS}
    errors = [e for e in timeline.events if e.kind in {EventKind.VRRP_FAULT, EventKind.VRRP_REJECTED}]
    for event in (*errors, *notable_failures(timeline)):
        is_lasting = event.kind is EventKind.VRRP_FAULT and latest[event.where, event.detail] is event
        is_unsent = event.kind is EventKind.VRRP_SEND_FAILED and is_recent(timeline, event, DAY_S)
        if event.at not in explained and (is_lasting or is_unsent or timeline.is_excerpt(event)):
            yield Gap(kind=GapKind.UNEXPLAINED, reason=event.describe(), at=event.at)
