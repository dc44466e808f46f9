"""Separate the exits of corosync that follow an error from the shutdowns that were requested."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from multicast_harness._internal.facts.event_kinds import (
    UNIT_FAILED,
    UNLOADING,
    EventKind,
)
from multicast_harness._internal.facts.logs import LogEvent

K = EventKind
AFTER_ERROR = "it unloaded its services after an error"
_ERRORS = frozenset({K.CONFIG_ERROR, K.LOOPBACK, K.SOCKET_ERROR, K.JOIN_LIMIT})
_REQUESTS = frozenset({K.STOPPING, K.HOST_STOPPING})
_LIFECYCLE = _ERRORS | _REQUESTS | {K.STARTED, K.EXITED, K.BOOT}
_RELATED_S = 10.0


def mark_error_exits(events: Sequence[LogEvent]) -> list[LogEvent]:
    """Return the events, with each unrequested shutdown next to an error turned into an abnormal exit.

    Corosync logs the same lines whenever it unloads its services. A failed unit is omitted if an earlier
    event already reports the end of the same process.
    """
    by_node: dict[str, list[int]] = {}
    for index, event in enumerate(events):
        if event.kind in _LIFECYCLE or (event.kind is K.PEER_STOPPING and event.peer == event.where):
            by_node.setdefault(event.where, []).append(index)
    marked: list[LogEvent | None] = list(events)
    for indexes in by_node.values():
        own = [None, *(events[index] for index in indexes), None]
        for index, before, after in zip(indexes, own, own[2:], strict=False):
            event = events[index]
            if event.detail == UNLOADING and _is_error_exit(_near(before, event), _near(after, event)):
                marked[index] = replace(event, kind=K.EXITED, detail=AFTER_ERROR)
            elif event.detail == UNIT_FAILED and before and before.kind not in {K.STARTED, K.BOOT}:
                is_reported = before.kind is K.EXITED or _near(before, event) is not None
                marked[index] = None if is_reported else event
    return [event for event in marked if event is not None]


def _near(other: LogEvent | None, event: LogEvent) -> LogEvent | None:
    return other if other and abs((other.last_s or 0) - (event.time_s or 0)) <= _RELATED_S else None


def _is_error_exit(before: LogEvent | None, after: LogEvent | None) -> bool:
    if before is not None and before.kind in {*_REQUESTS, K.PEER_STOPPING}:
        return False
    return (before is not None and before.kind in _ERRORS) or (after is not None and after.kind is K.EXITED)
