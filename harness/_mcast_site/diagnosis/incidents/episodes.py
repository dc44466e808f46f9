"""Pair the logged starts and ends of the interruptions and the transfers on each host."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from _mcast_site.facts.event_kinds import NETWORKING_OFF, EventKind
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.triggers import TriggerKind
from ..fact_index import FactIndex
from .context import find_activities
from .tracker import HOST_RESET

_STARTS = {
    EventKind.CARRIER_LOST: TriggerKind.CARRIER_LOSS,
    EventKind.ADAPTER_HANG: TriggerKind.ADAPTER_HANG,
    EventKind.NETWORK_STOPPED: TriggerKind.NETWORK_RESTART,
    EventKind.ADDRESS_REMOVED: TriggerKind.ADDRESS_REMOVAL,
    EventKind.TRANSFER_STARTED: TriggerKind.BULK_TRANSFER,
}
_ENDS = {
    EventKind.CARRIER_UP: TriggerKind.CARRIER_LOSS,
    EventKind.NETWORK_STARTED: TriggerKind.NETWORK_RESTART,
    EventKind.ADDRESS_ADDED: TriggerKind.ADDRESS_REMOVAL,
    EventKind.TRANSFER_ENDED: TriggerKind.BULK_TRANSFER,
}
_REPEAT_S = {
    TriggerKind.CARRIER_LOSS: 60.0,
    TriggerKind.ADAPTER_HANG: 30.0,
    TriggerKind.NETWORK_RESTART: 30.0,
    TriggerKind.ADDRESS_REMOVAL: 10.0,
    TriggerKind.BULK_TRANSFER: 3600.0,
}
"""The time within which a further start belongs to the same episode, if no end was logged in between."""
_NEXT_GUEST_S = 5.0
"""A backup job logs an end and a start between two guests."""


@dataclass(slots=True, kw_only=True)
class Episode:
    """A period of one kind on a host. ``latest_s`` is the time of the last line that logged a start."""

    kind: TriggerKind
    start: LogEvent
    start_s: float
    latest_s: float
    end: LogEvent | None = None
    is_cut_short: bool = False
    """Whether the host restarted at ``latest_s`` without logging the end."""

    @property
    def end_s(self) -> float | None:
        """The time of the end, or None if it was not logged."""
        return None if self.end is None else self.end.time_s

    @property
    def address(self) -> str:
        """The address that was removed, if the log states it."""
        detail = self.start.detail
        return detail if self.kind is TriggerKind.ADDRESS_REMOVAL and " " not in detail else ""

    @property
    def subject(self) -> tuple[TriggerKind, str, str, str]:
        """A key that is the same for the repetitions of an episode."""
        return self.kind, self.start.where, self.start.interface, self.start.detail

    def is_running(self, time_s: float) -> bool:
        """Return whether an episode that has started may still be in progress at a time."""
        if self.end_s is not None:
            return time_s <= self.end_s
        return time_s <= self.latest_s + (0 if self.is_cut_short else _REPEAT_S[self.kind])


def find_episodes(index: FactIndex) -> list[Episode]:
    """Return the dated episodes of all hosts in chronological order. Use it through ``index.derived``."""
    timeline = index.timeline
    events = [event for event in (*timeline.events, *timeline.unrelated) if event.time_s is not None]
    # A network manager reports a carrier change later than the kernel, and some drivers do not report it.
    from_kernel = {(event.where, event.interface) for event in events if event.kind is EventKind.CARRIER_LOST}
    for event in index.derived(find_activities):
        is_carrier = event.kind in {EventKind.CARRIER_LOST, EventKind.CARRIER_UP}
        if not is_carrier or (event.where, event.interface) not in from_kernel:
            events.append(event)
    return _pair(sorted(events, key=lambda event: event.time_s or 0))


def _pair(events: Iterable[LogEvent]) -> list[Episode]:
    episodes: list[Episode] = []
    latest: dict[str, dict[object, Episode]] = {}
    for event in events:
        own, time_s = latest.setdefault(event.where, {}), event.time_s or 0
        if event.kind in _STARTS and not event.planned:
            started = Episode(kind=_STARTS[event.kind], start=event, start_s=time_s, latest_s=time_s)
            previous = own.get(started.subject)
            if previous is not None and _continues(previous, time_s):
                previous.latest_s, previous.end = time_s, None
            else:
                episodes.append(started)
                own[started.subject] = started
        elif event.kind in _ENDS:
            for episode in own.values():
                if episode.end is None and _is_ended_by(episode, event):
                    episode.end = event
        elif event.kind is EventKind.BOOT or event.detail == HOST_RESET:
            for episode in own.values():
                if episode.end is None and episode.is_running(time_s):
                    episode.latest_s, episode.is_cut_short = time_s, True
            own.clear()
    return episodes


def _continues(episode: Episode, time_s: float) -> bool:
    if episode.end is None:
        return episode.is_running(time_s)
    return episode.kind is TriggerKind.BULK_TRANSFER and episode.is_running(time_s - _NEXT_GUEST_S)


def _is_ended_by(episode: Episode, event: LogEvent) -> bool:
    start = episode.start
    if event.interface and start.interface and event.interface != start.interface:
        return False
    if episode.kind is TriggerKind.ADAPTER_HANG:
        # The driver ends a hang with a reset, after which the carrier returns.
        since_s = (event.time_s or 0) - max(episode.latest_s, start.last_s or 0)
        return event.kind is EventKind.CARRIER_UP and since_s <= _REPEAT_S[episode.kind]
    if episode.kind is TriggerKind.ADDRESS_REMOVAL:
        if event.kind is EventKind.NETWORK_STARTED:  # NetworkManager activated the interface again.
            return bool(event.interface)
        return event.kind is EventKind.ADDRESS_ADDED and episode.address in {"", event.detail}
    is_same_program = event.detail == start.detail or (
        start.detail == NETWORKING_OFF and bool(event.interface)
    )
    return _ENDS[event.kind] is episode.kind and is_same_program
