"""Relate the failures of keepalived's tracked objects to the state changes and recoveries that follow."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from _mcast.algorithms import group_by
from _mcast_site.diagnosis.incidents.types import Timeline
from _mcast_site.facts.event_kinds import VRRP_EVENTS, VRRP_LOSSES, EventKind, VrrpError
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.observation import Place

DAY_S = 86400.0
_RECENT_S = 600.0
_REACTION_S = 15.0
"""The time within which a state change or a stop is attributed to a preceding failure."""
_STOP_S = 2
"""The time between the last advertisement and the end of a normal stop."""
_START_S = 60.0
"""The period after keepalived starts during which its interfaces and services may not be ready."""


@dataclass(slots=True, kw_only=True)
class Outage:
    """A period in which an interface or a check was failing.

    ``effects`` holds the changes to the fault state, and from master to backup, that followed the failure.
    """

    events: list[LogEvent]
    is_at_start: bool
    effects: list[LogEvent] = field(default_factory=list)
    has_ended: bool = False
    is_at_stop: bool = False
    blocks_start: bool = False
    """Whether no instance has logged a state since startup, as happens until keepalived's scripts succeed."""

    @property
    def is_harmless(self) -> bool:
        """Whether the outage is part of a normal startup or shutdown."""
        return self.is_at_stop or (self.is_at_start and self.has_ended)


class _Router:
    """Tracks the events of one router."""

    def __init__(self, events: Sequence[LogEvent]) -> None:
        self.outages: list[Outage] = []
        self._open: dict[tuple[EventKind, str], Outage] = {}
        self._roles: dict[str, EventKind] = {}
        self._start: LogEvent | None = None
        for event in events:
            self._take(event)
        for outage in self._open.values():
            outage.blocks_start = outage.is_at_start and not self._roles

    def _take(self, event: LogEvent) -> None:
        if event.kind in VRRP_LOSSES:
            key = (event.kind, event.interface or event.detail)
            if key not in self._open:
                is_at_start = self._start is not None and _elapsed_s(self._start, event) <= _START_S
                self._open[key] = Outage(events=[], is_at_start=is_at_start)
                self.outages.append(self._open[key])
            self._open[key].events.append(event)
        elif event.kind is EventKind.VRRP_CHECK_PASSED:
            self._end((EventKind.VRRP_CHECK_FAILED, event.detail))
        elif event.kind is EventKind.VRRP_INTERFACE_UP:
            self._end((EventKind.VRRP_INTERFACE_DOWN, event.interface))
        elif event.kind in {EventKind.VRRP_MASTER, EventKind.VRRP_BACKUP, EventKind.VRRP_FAULT}:
            self._change_role(event)
        elif event.kind in {EventKind.VRRP_STARTED, EventKind.VRRP_STOPPED, EventKind.BOOT}:
            self._restart(event)

    def _end(self, key: tuple[EventKind, str]) -> None:
        if (outage := self._open.pop(key, None)) is not None:
            outage.has_ended = True

    def _change_role(self, event: LogEvent) -> None:
        before = self._roles.get(event.detail)
        self._roles[event.detail] = event.kind
        is_fault = event.kind is EventKind.VRRP_FAULT
        # Only a master enters the backup state, except at startup or after a fault.
        was_master = self._start is None and before is not EventKind.VRRP_FAULT
        is_demotion = is_fault or (event.kind is EventKind.VRRP_BACKUP and was_master)
        for key, outage in list(self._open.items()):
            faulted = {effect.detail for effect in outage.effects if effect.kind is EventKind.VRRP_FAULT}
            if not is_fault and event.detail in faulted:
                self._end(key)
            elif is_demotion and _elapsed_s(outage.events[-1], event) <= _REACTION_S:
                outage.effects.append(event)
                outage.is_at_start &= not was_master
        if event.kind is EventKind.VRRP_MASTER:
            self._start = None

    def _restart(self, event: LogEvent) -> None:
        is_stop = event.kind is EventKind.VRRP_STOPPED
        for key, outage in list(self._open.items()):
            is_close = event.time_s is not None and _elapsed_s(outage.events[0], event) <= _REACTION_S
            outage.is_at_stop |= is_stop and is_close and not outage.is_at_start
            if not is_stop:
                self._end(key)
        if not is_stop:
            self._start = event
            self._roles.clear()


def _elapsed_s(earlier: LogEvent, later: LogEvent) -> float:
    return abs((later.time_s or 0) - (earlier.time_s or 0))


def router_of(event: LogEvent) -> str:
    """Identify the router that logged an event. Each file without host names is a separate router."""
    return event.where or (event.at.source if event.at else "")


def find_outages(timeline: Timeline) -> Iterator[Outage]:
    """Yield the outages of all routers."""
    relevant = (
        event for event in timeline.events if event.kind in VRRP_EVENTS or event.kind is EventKind.BOOT
    )
    routers = group_by(relevant, router_of)
    return (outage for events in routers.values() for outage in _Router(events).outages)


def harmless_places(timeline: Timeline) -> set[Place | None]:
    """Return the locations of failures and fault states that are part of a normal startup or shutdown."""
    harmless = (outage for outage in find_outages(timeline) if outage.is_harmless)
    stops = {
        (e.where, round(e.time_s)) for e in timeline.events if e.kind is EventKind.VRRP_STOPPED and e.time_s
    }
    unsent = (
        event
        for event in timeline.events
        if event.kind is EventKind.VRRP_SEND_FAILED
        and event.detail in {VrrpError.NO_ROUTE, VrrpError.NO_INTERFACE}
        and any((event.where, round(event.time_s or 0) + delay) in stops for delay in range(_STOP_S + 1))
    )
    return {event.at for event in (*unsent, *(e for item in harmless for e in (*item.events, *item.effects)))}


def notable_failures(timeline: Timeline) -> list[LogEvent]:
    """Return tracking failures and send failures, except those during a normal startup or shutdown."""
    harmless = harmless_places(timeline)
    kinds = {*VRRP_LOSSES, EventKind.VRRP_SEND_FAILED}
    return [event for event in timeline.events if event.kind in kinds and event.at not in harmless]


def is_recent(timeline: Timeline, event: LogEvent, age_s: float = _RECENT_S) -> bool:
    """Return whether an event is part of an excerpt, or close to the end of the logs."""
    return timeline.is_excerpt(event) or (timeline.end_s or 0) - (event.last_s or 0) <= age_s


def recent_events(timeline: Timeline, kind: EventKind, age_s: float = _RECENT_S) -> list[LogEvent]:
    """Return the recent events of one kind."""
    return [event for event in timeline.events if event.kind is kind and is_recent(timeline, event, age_s)]
