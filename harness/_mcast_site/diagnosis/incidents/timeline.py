"""Build the incident timeline: group the merged events into incidents, and select those to diagnose."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache
from itertools import pairwise

from _mcast_site.facts.event_kinds import HOST_EVENTS, MEMBER_LOST, VRRP_EVENTS, EventKind
from _mcast_site.facts.logs import LogEvent, NodeLog, classify_event
from _mcast_site.facts.text import format_duration, name_nodes
from _mcast_site.facts.traffic import MAX_KNET_OVERHEAD
from .exits import AFTER_ERROR, mark_error_exits
from .merge import MergedLogs, merge_logs
from .planned_changes import without_planned_changes
from .scope import NO_EFFECT, localise, lost_pairs
from .tracker import Tracker
from .types import Incident, LinkOutage, Scope, Timeline

_QUIET_S = 120.0
"""The fault-free interval after which the next fault starts a new incident."""
_STABLE_S = 10.0
"""The fault-free interval after which a cluster that has regained all links and members has recovered."""
_RECENT_S = 3600.0
"""Incidents up to this long before the latest incident are diagnosed together with it."""
_BEFORE_S, _AFTER_S = 60.0, 20.0
"""The window around a failure in which kernel messages count as related. Drivers detect a hang late."""
_STILL_REPEATING_S = 60.0
_MIN_RETRANSMITS = 20
"""The minimum number of retransmit messages in a complete log that indicates a fault on its own."""
_MIN_DELAYS = 5
_MIN_SERVICE_ERRORS = 50
_BLIP_S = 10.0
"""The longest link outage that is minor if it occurs once and no node leaves the cluster."""
_MIN_BLIPS = 3
FLAP_WINDOW_S = 86400.0
_STRAY = frozenset({EventKind.CRYPTO_ERROR, EventKind.PACKET_REJECTED, EventKind.FOREIGN_PACKET})
_MINOR = (
    _STRAY
    | {
        EventKind.RETRANSMIT,
        EventKind.TOKEN_DELAYED,
        EventKind.PAUSE,
        EventKind.SERVICE_ERROR,
        EventKind.SEND_FAILED,
        EventKind.QDEVICE_LOST,
        EventKind.LINK_DOWN,
    }
    | (HOST_EVENTS - {EventKind.ADAPTER_HANG})
)
_REPEATING = _STRAY | {
    EventKind.RETRANSMIT,
    EventKind.CANNOT_FORM,
    EventKind.SEND_FAILED,
    EventKind.QDEVICE_LOST,
    EventKind.SERVICE_ERROR,
}
_UNTIL_RESTART = frozenset(
    {
        EventKind.EXITED,
        EventKind.CONFIG_ERROR,
        EventKind.LOOPBACK,
        EventKind.NOT_JOINED,
        EventKind.WATCHDOG_EXPIRED,
    }
)
_STOPS_NODE = frozenset(
    {EventKind.EXITED, EventKind.LOOPBACK, EventKind.CANNOT_FORM, EventKind.NAME_UNRESOLVED}
)
"""The events that are an outage in themselves, even if no log shows a change of membership."""
_GATHERING = frozenset({EventKind.CONSENSUS_TIMEOUT, EventKind.CANNOT_FORM})
"""The events that show a node without a ring, which is a state that lasts until the next membership."""
_BREAKS_RING = _GATHERING | {EventKind.TOKEN_LOST, EventKind.RECEIVE_FAILED}
_SHOWS_RING = frozenset({EventKind.MEMBERSHIP, EventKind.RING_REFORMED, EventKind.QUORUM_GAINED})
_MAX_ISOLATED = 2
"""The number of retransmit or token warnings up to which an incident in an excerpt can be minor."""


@dataclass(slots=True, kw_only=True)
class _Group:
    """An incident under construction. ``pending`` holds the failures that have not recovered yet."""

    events: list[LogEvent]
    last_fault_s: float
    outages: list[LinkOutage] = field(default_factory=list)
    pending: set[tuple[object, ...]] = field(default_factory=set)
    relapses_s: list[float] = field(default_factory=list)
    """The time of each fault that follows a complete recovery."""

    def has_recovered(self, time_s: float) -> bool:
        """Return whether all failures have ended by a time, and the cluster has been stable since."""
        if self.pending or not self.events or time_s - self.last_fault_s < _STABLE_S:
            return False
        return all(outage.ended and (outage.end_s or 0) <= time_s for outage in self.outages)

    def between(self, start_s: float, end_s: float) -> _Group:
        """Return the part from one time until just before another. Only the last part can be pending."""
        events = [event for event in self.events if start_s <= _time(event) < end_s]
        faults = [event for event in events if classify_event(event) == "fault"]
        return _Group(
            events=events,
            last_fault_s=min(self.last_fault_s, max(event.last_s or 0 for event in faults)),
            outages=[outage for outage in self.outages if start_s <= (outage.start_s or 0) < end_s],
            pending=self.pending if math.isinf(end_s) else set(),
        )


@lru_cache(maxsize=1)
def build_timeline(
    logs: tuple[NodeLog, ...],
    names: tuple[tuple[str, str], ...] = (),
    interfaces: tuple[tuple[str, frozenset[str]], ...] = (),
) -> Timeline:
    """Merge the logs of a cluster's nodes into a timeline.

    ``names`` pairs node IDs and host names with node names. ``interfaces`` lists the interfaces that carry
    the cluster's traffic, for each node for which they are known.
    """
    if not logs:
        return Timeline()
    merged = merge_logs(logs, dict(names))
    parts = [_analyse(events, merged, dict(interfaces)) for events in (merged.undated, merged.dated)]
    if stops := [incident.start_s or 0 for incident in parts[1].incidents if incident.planned]:
        last_s = max(stops)
        parts = [
            replace(part, incidents=tuple(_demote_if_isolated(item, last_s) for item in part.incidents))
            for part in parts
        ]
    incidents = tuple(incident for part in parts for incident in part.incidents)
    timeline = Timeline(
        nodes=merged.nodes,
        events=tuple(event for part in parts for event in part.events),
        incidents=incidents,
        current=tuple(incident for part in parts for incident in _select_current(part.incidents)),
        outages=tuple(outage for part in parts for outage in part.outages),
        states=parts[1].states,
        unrelated=tuple(event for part in parts for event in part.unrelated),
        unfinished=merged.unfinished,
        whole_sources=merged.whole_sources,
        start_s=merged.start_s,
        end_s=merged.end_s,
        assumptions=merged.assumptions,
        utc_offset_s=merged.utc_offset_s,
        has_year=merged.has_year,
        clock_skews=merged.clock_skews,
    )
    return replace(timeline, impact=_describe_impact(timeline))


def _analyse(
    events: Sequence[LogEvent], logs: MergedLogs, interfaces: Mapping[str, frozenset[str]]
) -> Timeline:
    """Return the incidents of either the dated or the undated events."""
    tracker = Tracker(mark_error_exits(without_planned_changes(events, logs.removed)), logs)
    outages = {outage.begin: tracker.to_outage(outage) for outage in tracker.outages}
    groups = [part for group in _Grouper(tracker, outages).groups for part in _split_at_recoveries(group)]
    host_events = [event for event in tracker.events if event.kind in HOST_EVENTS and not event.planned]
    related = _attach_host_events(groups, host_events, interfaces)
    incidents = [localise(_to_incident(group, logs), logs) for group in groups]
    incidents = _promote_repeated_blips(incidents)
    incidents += _restarts(tracker)
    shown = [
        event
        for event in tracker.events
        if (event.kind not in HOST_EVENTS or id(event) in related)
        and not (event.planned and event.kind in {EventKind.NO_LINKS, EventKind.SERVICE_ERROR})
        and event.kind is not EventKind.MTU_RAISED
    ]
    return Timeline(
        events=tuple(sorted(shown, key=_time)),
        incidents=tuple(sorted(incidents, key=lambda incident: incident.start_s or 0)),
        outages=tuple(outage for outage in outages.values() if outage.link is not None or not outage.planned),
        states=tuple(sorted(tracker.states, key=lambda state: state.start_s)),
        unrelated=tuple(event for event in host_events if id(event) not in related),
    )


def _time(event: LogEvent) -> float:
    return event.time_s or 0.0


class _Grouper:
    """Assigns each fault to an incident, and each recovery to the incident that it ends."""

    def __init__(self, tracker: Tracker, outages: Mapping[int, LinkOutage]) -> None:
        self.groups: list[_Group] = []
        self._waiting: dict[tuple[object, ...], _Group] = {}
        self._absent: dict[str, _Group] = {}
        ends = {outage.end: outage.begin for outage in tracker.outages if not outage.planned}
        group_of: dict[int, _Group] = {}
        for index, event in sorted(enumerate(tracker.events), key=lambda item: _time(item[1])):
            if event.kind in HOST_EVENTS or event.kind in VRRP_EVENTS:
                continue
            ended = self._resolve(event)
            if index in ends and ends[index] in group_of:
                ended.append(group_of[ends[index]])
            if classify_event(event) == "fault":
                group_of[index] = group = self._add_fault(event)
                group.outages += [outages[index]] if index in outages else []
            else:
                for group in {id(group): group for group in ended}.values():
                    group.events.append(event)

    def _add_fault(self, event: LogEvent) -> _Group:
        # A crash is often logged only when the node returns, long after the peers lost the node.
        group = self._absent.get(event.where) if event.kind is EventKind.EXITED else None
        if group is None:
            if not self.groups or _time(event) - self.groups[-1].last_fault_s > _QUIET_S:
                self.groups.append(_Group(events=[], last_fault_s=_time(event)))
            group = self.groups[-1]
            if group.has_recovered(_time(event)):
                group.relapses_s.append(_time(event))
            group.last_fault_s = max(group.last_fault_s, event.last_s or 0)
        group.events.append(event)
        for condition in _conditions(event):
            if (earlier := self._waiting.get(condition)) is not None:
                earlier.pending.discard(condition)
            self._waiting[condition] = group
            group.pending.add(condition)
        has_failed = event.kind in {EventKind.QUORUM_LOST, EventKind.WATCHDOG_EXPIRED}
        self._absent.update(dict.fromkeys((*event.left, *([event.where] if has_failed else ())), group))
        return group

    def _resolve(self, event: LogEvent) -> list[_Group]:
        """Clear the pending failures from which an event recovers, and return their incidents."""
        node = event.where
        ended: list[tuple[object, ...]] = []
        if event.kind is EventKind.MEMBERSHIP:
            present = event.members or event.joined
            ended = [("member", *pair) for name in present for pair in ((node, name), (name, node))]
            ended += [("running", node)] if len(present) > 1 else []
        elif event.kind is EventKind.QUORUM_GAINED:
            ended = [("quorum", node)]
            self._absent.pop(node, None)
        elif event.kind is EventKind.MTU_RAISED:
            size = int(event.detail.rpartition(" ")[2]) + MAX_KNET_OVERHEAD
            path = ("mtu", node, event.peer, event.link)
            ended = [key for key in self._waiting if key[:4] == path and int(str(key[4])) <= size]
        elif event.kind is EventKind.STARTED:
            ended = [key for key in self._waiting if key[1] == node and key[0] in {"running", "mtu"}]
            self._absent.pop(node, None)
        groups = []
        for condition in ended:
            if (group := self._waiting.pop(condition, None)) is not None:
                group.pending.discard(condition)
                groups.append(group)
        return groups


def _split_at_recoveries(group: _Group) -> Iterator[_Group]:
    """Yield the incidents of a group, which the recoveries between different failures separate."""
    start_s = -math.inf
    for relapse_s, next_s in pairwise((*group.relapses_s, math.inf)):
        earlier = group.between(start_s, relapse_s)
        if _is_separate(earlier, group.between(relapse_s, next_s)):
            yield earlier
            start_s = relapse_s
    yield group if math.isinf(start_s) else group.between(start_s, math.inf)


def _is_separate(earlier: _Group, later: _Group) -> bool:
    """Return whether a failure after a recovery is a new one, rather than a repetition or an effect."""
    before, after = (set(lost_pairs(group.outages, group.events)) for group in (earlier, later))
    is_brief = all((outage.end_s or 0) - (outage.start_s or 0) <= _BLIP_S for outage in earlier.outages)
    if not (before and after) or (is_brief and not any(event.left for event in earlier.events)):
        return False
    # A ring that loses multicast is whole from time to time, and loses other nodes in each round.
    if not earlier.outages and any(
        e.kind in {EventKind.RECEIVE_FAILED, EventKind.RETRANSMIT} for e in earlier.events
    ):
        return False
    victims = frozenset.intersection(*after)
    if any(event.kind is EventKind.FENCING and event.peer in victims for event in earlier.events):
        return False  # A node can rejoin before the fencing takes effect.
    persists = bool(later.pending) or not all(outage.ended for outage in later.outages)
    return persists or not (before == after or victims.intersection(*before))


def _conditions(event: LogEvent) -> Iterator[tuple[object, ...]]:
    """Yield a key for each failure that an event starts and that stays pending until a recovery event.

    The failures are a lost member, lost quorum, a stopped daemon and a reduced MTU.
    """
    yield from (("member", event.where, name) for name in event.left if name not in event.joined)
    if event.kind is EventKind.QUORUM_LOST:
        yield ("quorum", event.where)
    elif event.kind in _UNTIL_RESTART:
        yield ("running", event.where)
    elif event.kind in {EventKind.MTU_BLACK_HOLE, EventKind.MTU_REDUCED}:
        size = next((word for word in event.detail.split() if word.isdigit()), "0")
        yield ("mtu", event.where, event.peer, event.link, size)


def _attach_host_events(
    groups: Sequence[_Group], events: Sequence[LogEvent], interfaces: Mapping[str, frozenset[str]]
) -> set[int]:
    """Add each kernel message to the incident that it may have caused. Return the added messages' IDs."""
    related = set()
    failures = [_failure_times(group) for group in groups]
    for event in events:
        used = interfaces.get(event.where)
        if event.kind is EventKind.WARNING or (event.interface and used and event.interface not in used):
            continue
        first_s, last_s = _time(event) - _AFTER_S, (event.last_s or 0) + _BEFORE_S
        for group, by_node in zip(groups, failures, strict=True):
            if group.last_fault_s < first_s or _time(group.events[0]) > last_s:
                continue
            spans = by_node.get(event.where) or by_node.get("", [])
            if any(start_s <= last_s and end_s >= first_s for start_s, end_s in spans):
                group.events.append(event)
                related.add(id(event))
                break
    return related


def _failure_times(group: _Group) -> dict[str, list[tuple[float, float]]]:
    """Return the start and end times of an incident's fault events, grouped by the nodes involved."""
    times: dict[str, list[tuple[float, float]]] = {}
    for event in group.events:
        if classify_event(event) == "fault":
            for name in {event.where, event.peer or event.where, *event.left}:
                times.setdefault(name, []).append((_time(event), event.last_s or 0))
    return times


def _to_incident(group: _Group, logs: MergedLogs) -> Incident:
    events = sorted(group.events, key=lambda event: (_time(event), event.kind not in HOST_EVENTS))
    faults = [event for event in events if classify_event(event) == "fault"]
    ends = [event.last_s for event in events if event.last_s is not None]
    ends += [outage.end_s for outage in group.outages if outage.end_s is not None]
    is_repeating = any(
        (logs.end_s or 0) - (event.last_s or 0) <= _STILL_REPEATING_S
        for event in faults
        if _is_series(event) and not _ended_with_recovery(event, group, logs)
    )
    is_ongoing = (
        is_repeating
        or _awaits_token(faults, logs)
        or _awaits_ring([event for event in faults if event.kind in _GATHERING], logs)
        or any(logs.removed.isdisjoint(condition) for condition in group.pending)
        or any(not outage.ended and outage.peer not in logs.removed for outage in group.outages)
    )
    return Incident(
        trigger=faults[0],
        events=tuple(events),
        outages=tuple(group.outages),
        start_s=faults[0].time_s,
        end_s=max(ends, default=None),
        ongoing=is_ongoing,
        has_ended=not is_ongoing and _shows_recovery(group, faults, logs),
        minor=_is_minor(faults, group.outages, logs, is_repeating=is_repeating),
    )


def _shows_recovery(group: _Group, faults: Sequence[LogEvent], logs: MergedLogs) -> bool:
    """Return whether the logs show that an incident without a pending failure is over.

    A broken ring needs a new membership. For other faults, a log that continues without them suffices.
    """
    if breaks := [event for event in faults if event.kind in _BREAKS_RING]:
        return not _awaits_ring(breaks, logs)
    has_recovery = any(classify_event(event) == "recovery" for event in group.events)
    is_quiet = faults[0].time_s is not None and (logs.end_s or 0) - group.last_fault_s >= _STABLE_S
    return has_recovery or bool(group.outages) or is_quiet


def _awaits_ring(faults: Sequence[LogEvent], logs: MergedLogs) -> bool:
    """Return whether there are faults, and no node logs a ring after the last of them."""

    def position(event: LogEvent) -> float:
        return event.last_s or (event.at.line if event.at else 0)

    if not faults:
        return False
    last = max(map(position, faults))
    events = logs.undated if faults[0].time_s is None else logs.dated
    return not any(event.kind in _SHOWS_RING and position(event) >= last for event in events)


def _awaits_token(faults: Sequence[LogEvent], logs: MergedLogs) -> bool:
    """Return whether the logs end while the nodes still report a lost token, and have formed no new ring."""
    losses_s = [_time(event) for event in faults if event.kind is EventKind.TOKEN_LOST]
    warnings_s = [event.last_s or 0 for event in faults if event.kind is EventKind.TOKEN_DELAYED]
    if not losses_s or not warnings_s:
        return False
    lost_s, warned_s = max(losses_s), max(warnings_s)
    if warned_s <= lost_s or (logs.end_s or 0) - warned_s > _STILL_REPEATING_S:
        return False
    rings = (event for event in logs.dated if event.kind in {EventKind.MEMBERSHIP, EventKind.RING_REFORMED})
    return all((ring.last_s or 0) < lost_s for ring in rings)


def _is_series(event: LogEvent) -> bool:
    if event.kind is EventKind.RING_REFORMED:
        return bool(event.time_s)
    return event.kind in _REPEATING and event.count > 1


def _ended_with_recovery(series: LogEvent, group: _Group, logs: MergedLogs) -> bool:
    """Return whether repeated errors stopped when the nodes rejoined, and the logs continue without them."""
    # A ring that loses multicast re-forms between its retransmissions, although no link has failed.
    if not group.outages and series.kind is not EventKind.SERVICE_ERROR:
        return False
    joins_s = [_time(event) for event in group.events if classify_event(event) == "recovery" and event.joined]
    last_s = series.last_s or 0
    is_quiet = (logs.end_s or 0) - last_s >= _STABLE_S
    return bool(joins_s) and last_s <= max(joins_s) + _STABLE_S and is_quiet


def _is_minor(
    faults: Sequence[LogEvent], outages: Sequence[LinkOutage], logs: MergedLogs, *, is_repeating: bool
) -> bool:
    """Return whether a disturbance is minor enough to appear in the complete log of a healthy cluster."""

    def count(*kinds: EventKind) -> int:
        by_node: dict[str, int] = {}
        for event in faults:
            by_node[event.where] = by_node.get(event.where, 0) + event.count * (event.kind in kinds)
        return max(by_node.values())

    # If a disturbance outlasts a burst and continues when the log ends, its count is only a lower bound.
    lasted_s = max(event.last_s or 0 for event in faults) - _time(faults[0])
    min_retransmits = _MIN_DELAYS if is_repeating and lasted_s > _BLIP_S else _MIN_RETRANSMITS
    return (
        all(logs.is_whole(event) and event.kind in _MINOR for event in faults)
        and all(outage.ended and (outage.end_s or 0) - (outage.start_s or 0) <= _BLIP_S for outage in outages)
        and count(EventKind.SERVICE_ERROR) < _MIN_SERVICE_ERRORS
        and count(EventKind.RETRANSMIT) < min_retransmits
        and count(
            EventKind.TOKEN_DELAYED, EventKind.PAUSE, EventKind.SEND_FAILED, EventKind.QDEVICE_LOST, *_STRAY
        )
        < _MIN_DELAYS
    )


def _demote_if_isolated(incident: Incident, last_stop_s: float) -> Incident:
    """Make a few warnings minor if the log shows that the cluster kept working until a planned shutdown."""
    is_isolated = (
        all(event.kind in {EventKind.RETRANSMIT, EventKind.TOKEN_DELAYED} for event in incident.events)
        and sum(event.count for event in incident.events) <= _MAX_ISOLATED
        and (incident.end_s or 0) + _QUIET_S < last_stop_s
    )
    return replace(incident, minor=True) if is_isolated else incident


def _promote_repeated_blips(incidents: Sequence[Incident]) -> list[Incident]:
    """Treat brief link outages as a fault once they recur on the same link."""
    starts: dict[tuple[str, str, int | None], list[float]] = {}
    promoted = []
    for incident in incidents:
        is_repeated = False
        for outage in incident.outages:
            times = starts.setdefault((outage.node, outage.peer, outage.link), [])
            times.append(outage.start_s or 0)
            is_repeated |= len(times) > 1 and times[-1] - times[-2] <= _QUIET_S
            is_repeated |= len(times) >= _MIN_BLIPS and times[-1] - times[-_MIN_BLIPS] <= FLAP_WINDOW_S
        promoted.append(replace(incident, minor=False) if is_repeated and incident.minor else incident)
    return promoted


def _restarts(tracker: Tracker) -> Iterator[Incident]:
    """Yield one planned incident for each clean shutdown of a node, lasting until the node returned."""
    open_restarts: dict[str, list[LogEvent]] = {}
    # Corosync also sends a leave message when it exits after an error.
    errors = [event for event in tracker.events if event.detail == AFTER_ERROR]
    for event in tracker.events:
        for name in _stopped_nodes(event):
            if not any(e.where == name and abs(_time(e) - _time(event)) <= _BLIP_S for e in errors):
                open_restarts.setdefault(name, []).append(event)
        if event.kind is EventKind.QUORUM_LOST and event.planned and event.where not in open_restarts:
            for events in list(open_restarts.values())[-1:]:
                events.append(event)
        if event.kind is EventKind.MEMBERSHIP:
            is_alone = len(event.members or ()) == 1
            back = {event.where, *event.joined} if event.joined and not is_alone else set()
            for name in sorted(back & open_restarts.keys()):
                yield _restart(name, [*open_restarts.pop(name), event], ongoing=False)
    for name, events in open_restarts.items():
        yield _restart(name, events, ongoing=tracker.is_stopped(name))


def _stopped_nodes(event: LogEvent) -> tuple[str, ...]:
    if event.kind in {EventKind.STOPPING, EventKind.PEER_STOPPING}:
        return (event.peer or event.where,)
    return event.left if event.planned else ()


def _restart(name: str, events: Sequence[LogEvent], *, ongoing: bool) -> Incident:
    impact = "the node has not returned" if ongoing else "the node returned"
    if without_quorum := [event.where for event in events if event.kind is EventKind.QUORUM_LOST]:
        impact += f"; meanwhile, {name_nodes(without_quorum)} had no quorum"
    return Incident(
        trigger=events[0],
        events=tuple(events),
        start_s=events[0].time_s,
        end_s=events[-1].time_s,
        ongoing=ongoing,
        has_ended=not ongoing,
        planned=True,
        scope=Scope.RESTART,
        nodes=(name,),
        summary=f"corosync on {name_nodes([name])} was shut down cleanly",
        impact=impact,
    )


def _select_current(incidents: Sequence[Incident]) -> tuple[Incident, ...]:
    """Select the incidents to diagnose: the latest, any recent or ongoing, and the latest serious one."""
    faults = [incident for incident in incidents if not incident.planned and not incident.minor]
    if not faults:
        return ()
    since_s = (faults[-1].start_s or 0) - _RECENT_S
    serious = next((incident for incident in reversed(faults) if _severity(incident)), None)
    return tuple(
        incident
        for incident in faults
        if incident.ongoing or (incident.end_s or 0) >= since_s or incident is serious
    )


def _severity(incident: Incident) -> int:
    """Return 2 if a node lost quorum or was fenced, 1 if a node left the cluster, and otherwise 0."""
    faults = [event for event in incident.events if not event.planned]
    if any(
        event.kind in {EventKind.QUORUM_LOST, EventKind.WATCHDOG_EXPIRED, EventKind.FENCING}
        for event in faults
    ):
        return 2
    return int(incident.impact != NO_EFFECT or any(event.kind is EventKind.EXITED for event in faults))


def _describe_impact(timeline: Timeline) -> str:
    if not timeline.current:
        restarts = sum(incident.planned for incident in timeline.incidents)
        shutdowns = "one planned shutdown" if restarts == 1 else f"{restarts} planned shutdowns"
        planned = f", apart from {shutdowns}" if restarts else ""
        if absent := [node for i in timeline.incidents if i.planned and i.ongoing for node in i.nodes[:1]]:
            planned += f", but they end before {name_nodes(absent)} returned"
        has_cluster = any(event.kind not in VRRP_EVENTS for event in timeline.events)
        return f"The logs show no interruption of the cluster{planned}." if has_cluster else ""
    incident = max(reversed(timeline.current), key=lambda item: (item.ongoing, _severity(item)))
    if _shows_only_a_start(timeline, incident):
        return "The excerpt shows a node booting but not whether it rejoined, so the impact is unknown."
    when = (
        "The logs show that" if incident.start_s is None else f"At {timeline.format_time(incident.start_s)},"
    )
    others = sum(not item.planned and not item.minor for item in timeline.incidents) - 1
    more = f" (the logs contain {others} other incident{'s' * (others > 1)})" if others else ""
    return f"{when} {incident.summary}{_describe_outcome(timeline, incident)}{more}."


def _shows_only_a_start(timeline: Timeline, incident: Incident) -> bool:
    """Return whether an excerpt has a boot, and no fault apart from the missing links of every start-up."""
    kinds = {event.kind for event in incident.events if not event.planned}
    return (
        timeline.is_excerpt(incident.trigger)
        and kinds - {EventKind.SERVICE_ERROR} == {EventKind.NO_LINKS}
        and any(event.kind is EventKind.BOOT for event in timeline.events)
    )


def _describe_lasting(incident: Incident) -> str:
    changes = {EventKind.QUORUM_LOST, EventKind.QUORUM_GAINED}
    last = {event.where: event.kind for event in incident.events if event.kind in changes}
    if set(last.values()) == {EventKind.QUORUM_GAINED}:
        return "; quorum returned, but the logs do not show a full recovery"
    return "; there is no sign of recovery"


def _describe_outcome(timeline: Timeline, incident: Incident) -> str:
    """Return the end of the sentence about an incident: its effects, and whether it is over."""
    lasted_s = (incident.end_s or 0) - (incident.start_s or 0)
    ended = f"; the incident ended after {format_duration(lasted_s)}" if lasted_s > 0 else ""
    if not incident.has_ended:
        ended = "; the logs do not show whether the incident ended"
    state = _describe_lasting(incident) if incident.ongoing else ended
    if incident.impact != NO_EFFECT:
        link = "so" if incident.impact.startswith("the cluster did not form") else "after which"
        return f", {link} {incident.impact}{state}"
    if any(event.kind in _STOPS_NODE and not event.planned for event in incident.events):
        return state
    if any(event.detail == MEMBER_LOST and not event.planned for event in incident.events):
        return f", and {MEMBER_LOST}"
    if timeline.is_excerpt(incident.trigger):
        return "; the excerpt does not show whether the cluster lost a node"
    return f", but no node left the cluster{'; the fault persists' if incident.ongoing else ended}"
