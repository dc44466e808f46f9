"""Separate the exits of corosync that follow an error from the shutdowns that were requested."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from _mcast_site.facts.event_kinds import UNIT_FAILED, UNLOADING, EventKind
from _mcast_site.facts.logs import LogEvent

AFTER_ERROR = "it unloaded its services after an error"
_ERRORS = frozenset(
    {EventKind.CONFIG_ERROR, EventKind.LOOPBACK, EventKind.SOCKET_ERROR, EventKind.JOIN_LIMIT}
)
_REQUESTS = frozenset({EventKind.STOPPING, EventKind.HOST_STOPPING})
_LIFECYCLE = _ERRORS | _REQUESTS | {EventKind.STARTED, EventKind.EXITED, EventKind.BOOT}
_RELATED_S = 10.0


def mark_error_exits(events: Sequence[LogEvent]) -> list[LogEvent]:
    """Return the events, with each unrequested shutdown next to an error turned into an abnormal exit.

    Corosync logs the same lines whenever it unloads its services. A failed unit is omitted if an earlier
    event already reports the end of the same process.
    """
    by_node: dict[str, list[int]] = {}
    for index, event in enumerate(events):
        if event.kind in _LIFECYCLE or (event.kind is EventKind.PEER_STOPPING and event.peer == event.where):
            by_node.setdefault(event.where, []).append(index)
    marked: list[LogEvent | None] = list(events)
    for indexes in by_node.values():
        own = [None, *(events[index] for index in indexes), None]
        for index, before, after in zip(indexes, own, own[2:], strict=False):
            event = events[index]
            if event.detail == UNLOADING and _is_error_exit(_near(before, event), _near(after, event)):
                marked[index] = replace(event, kind=EventKind.EXITED, detail=AFTER_ERROR)
            elif (
                event.detail == UNIT_FAILED
                and before
                and before.kind not in {EventKind.STARTED, EventKind.BOOT}
            ):
                is_reported = before.kind is EventKind.EXITED or _near(before, event) is not None
                marked[index] = None if is_reported else event
    return [event for event in marked if event is not None]


def _near(other: LogEvent | None, event: LogEvent) -> LogEvent | None:
    return other if other and abs((other.last_s or 0) - (event.time_s or 0)) <= _RELATED_S else None


def _is_error_exit(before: LogEvent | None, after: LogEvent | None) -> bool:
    if before is not None and before.kind in {*_REQUESTS, EventKind.PEER_STOPPING}:
        return False
    return (before is not None and before.kind in _ERRORS) or (
        after is not None and after.kind is EventKind.EXITED
    )
