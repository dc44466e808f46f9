"""Condense a list of events by merging repetitions and dropping the least informative events."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from multicast_harness._internal.reporting.timeline.model import Event, EventKind

_REPEATED = frozenset({EventKind.QUERY, EventKind.REPORT})
_LEAST_INFORMATIVE_FIRST = (
    EventKind.REPORT,
    EventKind.QUERY,
    EventKind.LEAVE,
    EventKind.MACHINE,
    EventKind.OUTPUT,
    EventKind.JOINED,
    EventKind.ROUTER_PORT,
    EventKind.FORGOTTEN,
)
_MAX_GAP_FACTOR = 3
"""The longest gap within a series of repeated events, as a multiple of the series' average interval.

A longer gap ends the series.
"""


def merge_repetitions(events: Iterable[Event]) -> list[Event]:
    """Return the events in time order, with each series of repeated events merged into one event.

    Any other kind of event at the same device ends a series, so that readers can see which repetitions came
    before and after that event.
    """
    found: list[Event] = []
    rows: dict[str, dict[tuple[EventKind, str, str], int]] = {}
    for event in sorted(events, key=lambda event: event.at_s):
        own = rows.setdefault(event.lane, {})
        if event.kind not in _REPEATED:
            own.clear()
            found.append(event)
            continue
        key = (event.kind, event.text, event.port)
        index = own.get(key)
        if index is not None and _continues_series(found[index], event.at_s):
            found[index] = replace(found[index], count=found[index].count + 1, last_s=event.at_s)
        else:
            own[key] = len(found)
            found.append(event)
    return found


def _continues_series(row: Event, at_s: float) -> bool:
    if row.last_s is None:
        return True
    usual_s = (row.last_s - row.at_s) / (row.count - 1)
    return at_s - row.last_s <= _MAX_GAP_FACTOR * usual_s


def most_informative(events: list[Event], most: int) -> tuple[tuple[Event, ...], int]:
    """Select the most informative events, up to the limit ``most``.

    Return the selected events in their original order, and the number of events omitted.
    """
    surplus = len(events) - most
    if surplus <= 0:
        return tuple(events), 0
    ranks = {kind: rank for rank, kind in enumerate(_LEAST_INFORMATIVE_FIRST)}
    by_rank = sorted(
        range(len(events)), key=lambda index: (ranks.get(events[index].kind, len(ranks)), -events[index].at_s)
    )
    dropped = frozenset(by_rank[:surplus])
    return tuple(event for index, event in enumerate(events) if index not in dropped), surplus
