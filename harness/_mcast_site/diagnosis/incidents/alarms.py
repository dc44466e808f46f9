"""Select the kernel messages that indicate a current fault, even if no cluster failure followed."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from _mcast_site.facts.event_kinds import NO_ACTIVE_MEMBER, EventKind
from _mcast_site.facts.logs import LogEvent
from .types import Timeline

_RECENT_S = 86400.0
_MIN_LOSSES = 3
"""The minimum number of recent carrier losses for an interface to count as flapping."""
_SEVERE = frozenset(
    {
        EventKind.ADAPTER_HANG,
        EventKind.NETWORK_ERROR,
        EventKind.BOND_ERROR,
        EventKind.BRIDGE_LOOP,
        EventKind.CONNTRACK_FULL,
        EventKind.NEIGHBOUR_OVERFLOW,
        EventKind.LOCKUP,
        EventKind.PANIC,
    }
)


def subject_of(event: LogEvent) -> tuple[str, EventKind, str, str]:
    """Return a key that is the same for repetitions of a message on one node and interface."""
    return (
        event.where,
        event.kind,
        event.interface,
        event.detail if event.kind is not EventKind.ADAPTER_HANG else "",
    )


def select_alarming(
    timeline: Timeline, interfaces: Mapping[str, frozenset[str]], *, is_healthy: bool
) -> tuple[LogEvent, ...]:
    """Return recent faults from full kernel logs that may affect the cluster's interfaces or hosts.

    Log excerpts are ignored. ``interfaces`` maps each node to its cluster interfaces, if they are known.
    ``is_healthy`` is true if the status output shows a complete cluster.
    """

    def relevant(events: Iterable[LogEvent]) -> list[LogEvent]:
        return [
            event
            for event in events
            if not event.planned
            and not timeline.is_excerpt(event)
            and (event.last_s is None or (timeline.end_s or 0) - event.last_s <= _RECENT_S)
            and (not event.interface or event.interface in interfaces.get(event.where, {event.interface}))
        ]

    severe = [event for event in relevant((*timeline.unrelated, *timeline.events)) if event.kind in _SEVERE]
    dated = {
        subject_of(event) for event in (*timeline.unrelated, *timeline.events) if event.time_s is not None
    }
    # The dmesg output duplicates the journal's messages, but has no dates.
    severe = [event for event in severe if event.time_s is not None or subject_of(event) not in dated]
    minor = (event for incident in timeline.incidents if incident.minor for event in incident.events)
    losses = [event for event in relevant((*timeline.unrelated, *minor)) if _is_loss(event)]
    observed = set(timeline.nodes) if is_healthy else {state.node for state in timeline.states}
    return (*severe, *_lasting_losses(timeline, losses, observed))


def _is_loss(event: LogEvent) -> bool:
    return event.kind is EventKind.CARRIER_LOST or event.detail == NO_ACTIVE_MEMBER


def _lasting_losses(timeline: Timeline, losses: Sequence[LogEvent], observed: set[str]) -> Iterator[LogEvent]:
    """Yield the last carrier loss of each interface that is still down or is flapping.

    If a node is not in ``observed``, a single loss is reported, because there is no evidence that the loss
    was harmless.
    """
    changes: dict[tuple[str, str, bool], list[LogEvent]] = {}
    boots: dict[str, float] = {}
    recoveries = [
        e for e in (*timeline.unrelated, *timeline.events) if e.kind in {EventKind.CARRIER_UP, EventKind.BOOT}
    ]
    for event in sorted((*losses, *recoveries), key=_position):
        if event.kind is EventKind.BOOT:
            boots[event.where] = event.time_s or 0
        else:
            changes.setdefault((event.where, event.interface, event.time_s is None), []).append(event)
    for (node, _, is_undated), events in changes.items():
        current = [event for event in events if is_undated or (event.time_s or 0) >= boots.get(node, 0)]
        # The driver and the bond both report the same loss.
        began = [
            event
            for before, event in zip((None, *current), current, strict=False)
            if _is_loss(event) and (before is None or not _is_loss(before))
        ]
        is_frequent = len(began) >= _MIN_LOSSES and not is_undated
        if began and (_is_loss(current[-1]) or is_frequent or node not in observed):
            yield began[-1]


def _position(event: LogEvent) -> tuple[float, int]:
    return event.time_s or 0, event.at.line if event.at is not None else 0
