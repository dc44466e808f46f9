"""Separate the expected effects of a deliberate change to corosync's configuration from faults."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace
from math import inf

from _mcast_site.facts.event_kinds import NEEDS_RESTART, EventKind
from _mcast_site.facts.logs import LogEvent

_REMOVAL_S = 30.0
"""The longest time between the departure of a running node and the reload that removes it."""
_ROLLOUT_S = 1800.0
"""The longest time between a reload and the restart that completes the change."""
_START_S = 10.0
_LOST_TOKEN = frozenset({EventKind.TOKEN_DELAYED, EventKind.TOKEN_LOST, EventKind.CONSENSUS_TIMEOUT})


def without_planned_changes(events: Sequence[LogEvent], removed: Collection[str]) -> list[LogEvent]:
    """Return the events without the reloads, and without the errors that a deliberate change causes.

    A node that is ``removed`` while it runs sends no leave message, so its peers log a lost token. Its
    departure becomes a planned one. A rejected reload is omitted if a deliberate restart applied the change.
    So is the loopback address of the default configuration, with which Debian's package starts corosync.
    """
    reloads = [event for event in events if event.kind is EventKind.RELOADED]
    departures = []
    for event in events:
        is_removed = event.left and all(name in removed for name in event.left)
        if is_removed and any(_is_within(event, reload, -_REMOVAL_S, _REMOVAL_S) for reload in reloads):
            departures.append(event)
    kept = []
    for event in events:
        if event in departures:
            kept.append(replace(event, planned=True))
        elif event.detail == NEEDS_RESTART:
            kept += () if _rejoins(event, events, _ROLLOUT_S) else (event,)
        elif event.kind is EventKind.LOOPBACK and event.detail == "127.0.0.1":
            kept += () if _has_no_peers(event, events) and _rejoins(event, events, inf) else (event,)
        elif event.kind is not EventKind.RELOADED and not any(
            _announces(event, other) for other in departures
        ):
            kept.append(event)
    return kept


def _is_within(event: LogEvent, other: LogEvent, earliest_s: float, latest_s: float) -> bool:
    """Return whether the same node logged the other event within a period relative to an event."""
    if event.where != other.where or event.time_s is None or other.time_s is None:
        return False
    return earliest_s <= other.time_s - event.time_s <= latest_s


def _announces(event: LogEvent, departure: LogEvent) -> bool:
    """Return whether an event is a sign that the node of a departure has stopped responding."""
    is_link = event.kind in {EventKind.LINK_DOWN, EventKind.NO_LINKS} and event.peer in departure.left
    return (is_link or event.kind in _LOST_TOKEN) and _is_within(event, departure, 0, _REMOVAL_S)


def _has_no_peers(start: LogEvent, events: Sequence[LogEvent]) -> bool:
    """Return whether the messages of a start of corosync mention only one node."""
    nodes: set[str] = set()
    for event in events:
        if _is_within(start, event, 0, _START_S):
            if event.kind is EventKind.STOPPING:
                break
            nodes.update((event.peer, *event.joined))
    return len(nodes - {""}) == 1


def _rejoins(error: LogEvent, events: Sequence[LogEvent], within_s: float) -> bool:
    """Return whether a node was stopped on purpose after an error, and then formed a ring with its peers."""
    has_stopped = False
    for event in events:
        if _is_within(error, event, 0, within_s):
            has_stopped |= event.kind is EventKind.STOPPING
            if has_stopped and event.joined and len(event.members or event.joined) > 1:
                return True
    return False
