"""Place the context of the logs on the clock of the incident timeline."""

from __future__ import annotations

from dataclasses import replace

from _mcast_site.facts.event_kinds import HOST_EVENTS
from _mcast_site.facts.log_context import LogContext
from _mcast_site.facts.logs import LogEvent, classify_event
from ..fact_index import FactIndex
from .merge import shift_to_year
from .types import Incident, Timeline


def first_failure(incident: Incident) -> LogEvent:
    """Return the onset of an incident: the first failure of the cluster, as opposed to a kernel message."""
    for event in incident.events:
        if event.kind not in HOST_EVENTS and classify_event(event) == "fault":
            return event
    return incident.trigger


def onset_time(incident: Incident) -> float:
    """Return the time of the first failure of an incident, or 0 if its logs have no dates."""
    return first_failure(incident).time_s or 0


def device_of(index: FactIndex, context: LogContext) -> str:
    """Return the name that the timeline uses for the device of a log."""
    for name in (context.host, context.host.partition(".")[0]):
        if index.traffic.node(name) is not None:
            return index.traffic.name_of(name)
        if name in index.timeline.nodes:
            return name
    return context.host


def clock_shift(index: FactIndex, context: LogContext) -> float:
    """Return the number of seconds that converts the times of a log to the clock of the timeline."""
    skew_s = dict(index.timeline.clock_skews).get(device_of(index, context), 0.0)
    shift_s = calendar_shift(index.timeline, context.first_s, context.utc_offset_s, has_year=context.has_year)
    return shift_s - skew_s


def calendar_shift(
    timeline: Timeline, time_s: float | None, utc_offset_s: int | None, *, has_year: bool
) -> float:
    """Return the number of seconds that converts a logged time to the time zone and year of the timeline."""
    shift_s = 0.0
    # A log without a time zone represents its local time as if it were UTC.
    if utc_offset_s is None:
        shift_s -= timeline.utc_offset_s or 0
    elif timeline.utc_offset_s is None:
        shift_s += utc_offset_s
    if time_s and timeline.end_s and not (has_year and timeline.has_year):
        shift_s += shift_to_year(time_s, timeline.end_s)
    return shift_s


def find_activities(index: FactIndex) -> tuple[LogEvent, ...]:
    """Return the dated activities of all hosts in chronological order. Use it through ``index.derived``."""
    events = []
    for context in index.log_contexts:
        node, shift_s = device_of(index, context), clock_shift(index, context)
        for event in context.activities:
            if event.time_s is not None:
                time_s = event.time_s + shift_s
                events.append(replace(event, where=node, time_s=time_s, last_s=time_s))
    return tuple(sorted(events, key=lambda event: event.time_s or 0))
