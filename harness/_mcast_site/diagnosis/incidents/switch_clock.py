"""Align the log of a switch with an incident, although the switch's clock may differ from the nodes' clocks.

Any single event can be made to coincide with an incident by choosing the offset. An offset is therefore
accepted only with support in proportion to its freedom:

- No offset, or the offset that ``show clock`` reports, needs one matching event.
- A time zone, or a drift of a few minutes, needs two matching events or a carrier loss in a node's log.
  One event suffices for a time zone if it is a restart that ended, or a port failure that did not.
- Any other offset needs two events that the nodes logged too, with the same interval between them.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import timedelta
from enum import Enum
from functools import partial
from typing import NamedTuple

from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.switch_state import PortState, SwitchEvent, SwitchEventKind, SwitchTime
from _mcast_site.facts.triggers import TriggerKind
from ..fact_index import FactIndex
from .context import calendar_shift, onset_time
from .current_state import SAME_STATE_S, latest_status, status_time
from .episodes import Episode, find_episodes
from .merge import YEAR_S
from .switch_evidence import SwitchEvidence, UsedPort
from .types import Incident, Scope

TOLERANCE_S = 4.0
"""The largest difference between two logs of one event. Switches debounce a link for up to two seconds."""
DETECTION_S = 20.0
"""The longest time from the loss of a link until corosync logs a failure, with usual token timeouts."""
NEAR_S = 60.0
"""The longest time by which a message can precede its effect, as the announcement of a reload does."""
RECOVERY_S = 45.0
"""The longest time from a link-up until corosync uses the link, including spanning tree's 30 s."""
_LEAD_S = 100.0
"""The longest time from a carrier loss until a failure. A bond with slow LACP needs 90 s to notice."""
MIN_BOOT_S, _MAX_BOOT_S = 15.0, 900.0
"""The range of the time that a switch needs to restart. A firmware update takes longest."""
_MAX_DRIFT_S = 300.0
_ZONE_STEP_S, _HOUR_S, _MAX_ZONE_S, _DAY_S = 1800.0, 3600.0, 14 * 3600.0, 86400.0
_MAX_ANCHORS = 200
"""The number of latest events that are tried for an offset. The comparison takes quadratic time."""
_RESETS = frozenset(
    {EventKind.BOOT, EventKind.FENCING, EventKind.WATCHDOG_EXPIRED, EventKind.PANIC, EventKind.STARTED}
)


class Basis(Enum):
    """The evidence for the offset of a switch's clock, strongest first. The values follow "judging by"."""

    SAME_TIME = "the times of the events"
    ZONE = "events that coincide apart from a time zone"
    SHOWN_CLOCK = "the time that the switch showed"
    DRIFT = "events that nearly coincide"
    PATTERN = "the pattern of events that the nodes logged too"
    NONE = ""
    """No event fits the incident at any acceptable offset."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Alignment:
    """The events of one clock of a switch, with their times on the nodes' clock, in chronological order.

    ``offset_s`` is the time by which the switch is ahead. ``matched`` holds the events that support it.
    """

    offset_s: float
    basis: Basis
    events: tuple[tuple[float, SwitchEvent], ...]
    matched: frozenset[SwitchEvent]

    def describe(self, switch: str) -> str:
        """State the assumption about the clock."""
        time = self.events[0][1].time
        if self.basis is Basis.NONE:
            return f"no event of {switch} fits the failure, unless its clock differs greatly from the nodes'"
        if self.basis is Basis.SAME_TIME:
            return f"the clock of {switch} is assumed to agree with the clocks of the nodes"
        if time is not None and (time.is_uptime or abs(self.offset_s) > _DAY_S):
            return f"the log of {switch} lacks the real time, and was aligned by {self.basis.value}"
        size = timedelta(seconds=round(abs(self.offset_s)))
        difference = f"{size} {'ahead of' if self.offset_s > 0 else 'behind'} the nodes"
        return f"the clock of {switch} is assumed to be {difference}, judging by {self.basis.value}"


class SharedLoss(NamedTuple):
    """The number of nodes that lost their carrier, the time of the first loss and of the first return."""

    nodes: int
    start_s: float | None
    end_s: float | None


@dataclass(frozen=True, slots=True, kw_only=True)
class _Anchor:
    """An event of the switch, which would fit the incident around ``expected_s`` on the nodes' clock.

    ``time_s`` is on the switch's clock. Anchors with the same ``role`` compete for one observation of the
    nodes. ``logged`` is the number of events in the nodes' kernel logs that the anchor accounts for.
    """

    event: SwitchEvent
    time_s: float
    role: tuple[str, str]
    expected_s: float
    before_s: float
    after_s: float = TOLERANCE_S
    logged: int = 0

    def fits(self, offset_s: float) -> bool:
        return -self.before_s <= self.time_s - offset_s - self.expected_s <= self.after_s


def recovery_time(incident: Incident, node: str = "") -> float | None:
    """Return the time at which the first failed corosync link, or else membership, of a node recovered."""
    ends = [o.end_s for o in incident.outages if o.end_s is not None and node in {"", o.node, o.peer}]
    return min(ends, default=None if incident.ongoing else incident.end_s)


def carrier_loss(case: FactIndex, incident: Incident, port: UsedPort) -> Episode | None:
    """Return the carrier loss that the node on a port logged at the onset of an incident."""
    failed_s = onset_time(incident)
    for loss in case.derived(find_episodes):
        is_own = loss.start.where == port.node and (not port.nics or loss.start.interface in port.nics)
        if loss.kind is not TriggerKind.CARRIER_LOSS or not is_own or loss.start_s > failed_s + TOLERANCE_S:
            continue
        if loss.end_s is None or loss.end_s > failed_s:
            if failed_s - loss.start_s <= _LEAD_S:
                return loss
        elif failed_s - loss.end_s <= DETECTION_S:
            # The return of a carrier can start an incident, if a bond fails back to a port that still blocks.
            return loss
    return None


def shared_carrier_loss(case: FactIndex, switch: SwitchEvidence, incident: Incident) -> SharedLoss:
    """Summarise the carrier losses of the nodes on a switch, or of all nodes if the cabling is unknown."""
    ports = switch.ports or [UsedPort(switch=switch.name, port="", node=node) for node in incident.nodes]
    nodes, starts, ends = set(), [], []
    for port in ports:
        if loss := carrier_loss(case, incident, port):
            nodes.add(port.node)
            starts.append(loss.start_s)
            if loss.end_s is not None:
                ends.append(loss.end_s)
    return SharedLoss(len(nodes), min(starts, default=None), min(ends, default=None))


def collection_time(case: FactIndex) -> float:
    """Return the latest time that the output of the nodes shows, or 0 if it shows none."""
    return max(status_time(case.timeline, latest_status(case.facts)), case.timeline.end_s or 0)


def fits_restart(switch: SwitchEvidence, incident: Incident) -> bool:
    """Return whether an incident affected every node that depends on a switch, as a restart would."""
    if incident.scope.is_host_fault:
        return False
    if not switch.ports:
        return incident.scope is not Scope.NODE
    dependent = [port for port in switch.ports if port.node and port.is_exact and not port.is_redundant]
    if dependent:
        return all(port.is_affected(incident) for port in dependent)
    return any(port.is_affected(incident) for port in switch.ports)


def zone_offset(difference_s: float, within_s: float) -> float:
    """Return the time zone offset that is within ``within_s`` of a difference, or 0 if there is none."""
    offset_s = round(difference_s / _ZONE_STEP_S) * _ZONE_STEP_S
    return offset_s if abs(offset_s) <= _MAX_ZONE_S and abs(difference_s - offset_s) <= within_s else 0.0


def align_log(case: FactIndex, switch: SwitchEvidence, incident: Incident) -> list[Alignment]:
    """Align the dated events of a switch with an incident. Return one result for each of its clocks.

    A restart can reset the clock until NTP sets it again, and a syslog server uses its own clock.
    """
    if incident.start_s is None:
        return []
    clocks: dict[tuple[str, bool], list[tuple[float, SwitchEvent]]] = {}
    for event in switch.events:
        if event.time is not None:
            key = (event.at.source if event.at else "", event.time.is_set)
            clocks.setdefault(key, []).append((_convert(case, event.time), event))
    return [_align(case, switch, incident, sorted(own, key=lambda pair: pair[0])) for own in clocks.values()]


def _convert(case: FactIndex, time: SwitchTime) -> float:
    """Convert a switch's time to the scale of the timeline, assuming that its clock is right."""
    if time.is_uptime:
        return time.local_s
    time_s = time.local_s - (time.utc_offset_s or 0)
    return time_s + calendar_shift(case.timeline, time_s, time.utc_offset_s, has_year=time.has_year)


def _shown_offset(case: FactIndex, switch: SwitchEvidence) -> float | None:
    """Estimate the offset from ``show clock``, assuming that it was collected together with the nodes."""
    now_s = collection_time(case)
    if switch.clock is None or not now_s:
        return None
    return _convert(case, switch.clock.time) - now_s


def _align(
    case: FactIndex, switch: SwitchEvidence, incident: Incident, events: Sequence[tuple[float, SwitchEvent]]
) -> Alignment:
    anchors: list[_Anchor] = []
    for time_s, event in events:
        anchors += _anchors(case, switch, incident, time_s, event)
    # Each anchor proposes the offset at which it fits exactly, and the nearest time zone.
    offsets = [0.0]
    for anchor in anchors[-_MAX_ANCHORS:]:
        exact_s = anchor.time_s - anchor.expected_s
        offsets += (round(exact_s / _ZONE_STEP_S) * _ZONE_STEP_S, exact_s)
    rule = _Acceptance(case, switch, incident, events, anchors)
    candidates = []
    for offset_s in dict.fromkeys(offsets):
        matched = [anchor for anchor in anchors if anchor.fits(offset_s)]
        basis = rule.basis(offset_s, matched)
        if basis is not Basis.NONE:
            # The offset that explains the most observations wins, and then the least arbitrary offset.
            roles = {anchor.role for anchor in matched}
            logged = {anchor.role for anchor in matched if anchor.logged}
            rank = (-len(roles), -len(logged), list(Basis).index(basis), abs(offset_s))
            candidates.append((rank, offset_s, basis, matched))
    offset_s, basis, matched = 0.0, Basis.NONE, []
    if candidates:
        _, offset_s, basis, matched = min(candidates, key=lambda candidate: candidate[0])
    return Alignment(
        offset_s=offset_s,
        basis=basis,
        events=tuple((time_s - offset_s, event) for time_s, event in events),
        matched=frozenset(anchor.event for anchor in matched),
    )


def _anchors(
    case: FactIndex, switch: SwitchEvidence, incident: Incident, time_s: float, event: SwitchEvent
) -> Iterator[_Anchor]:
    """Yield the ways in which an event of the switch could be part of an incident."""
    failed_s = onset_time(incident)
    anchor = partial(_Anchor, event=event, time_s=time_s)
    if event.kind is SwitchEventKind.RELOAD and fits_restart(switch, incident):
        yield anchor(role=("reload", ""), expected_s=incident.start_s or 0, before_s=NEAR_S)
    elif event.kind is SwitchEventKind.RESTARTED and fits_restart(switch, incident):
        # Some platforms log the restart before they enable the ports, and others afterwards.
        loss = shared_carrier_loss(case, switch, incident)
        ended_s = loss.end_s or recovery_time(incident)
        if ended_s is None:
            yield anchor(role=("restart", ""), expected_s=failed_s, before_s=0, after_s=_MAX_BOOT_S)
            return
        down_s = max(0, ended_s - failed_s)
        # No switch boots faster than this, so a shorter loss is not the pattern of a restart.
        logged = loss.nodes if loss.nodes > 1 and down_s >= MIN_BOOT_S else 0
        yield anchor(
            role=("restart", ""), expected_s=ended_s, before_s=down_s, after_s=2 * RECOVERY_S, logged=logged
        )
    elif event.kind is SwitchEventKind.PORT:
        for port in switch.used(event.port):
            if port.is_affected(incident):
                yield from _port_anchors(case, incident, port, time_s, event)


def _port_anchors(
    case: FactIndex, incident: Incident, port: UsedPort, time_s: float, event: SwitchEvent
) -> Iterator[_Anchor]:
    anchor = partial(_Anchor, event=event, time_s=time_s)
    own = carrier_loss(case, incident, port)
    down, up = ("down", port.port), ("up", port.port)
    if event.state is not PortState.UP:
        if own is not None:
            yield anchor(role=down, expected_s=own.start_s, before_s=TOLERANCE_S, logged=1)
        else:  # With its default timers, knet reports a failed link after about 2 s.
            yield anchor(role=down, expected_s=onset_time(incident) - 2, before_s=DETECTION_S)
    elif own is not None and own.end_s is not None:
        yield anchor(role=up, expected_s=own.end_s, before_s=TOLERANCE_S, logged=1)
    elif (ended_s := recovery_time(incident, port.node)) is not None:
        yield anchor(role=up, expected_s=ended_s, before_s=RECOVERY_S)
    if own is None:
        role = up if event.state is PortState.UP else down
        for logged_s in _later_carrier_changes(incident, port, is_up=role is up):
            yield anchor(role=role, expected_s=logged_s, before_s=TOLERANCE_S, logged=1)


def _later_carrier_changes(incident: Incident, port: UsedPort, *, is_up: bool) -> Iterator[float]:
    """Yield the times at which the node on a port logged a change of its link after the onset.

    Such a change cannot be the trigger, but it shows the offset of the clock.
    """
    kinds = {EventKind.CARRIER_UP} if is_up else {EventKind.CARRIER_LOST, EventKind.ADAPTER_RESET}
    for event in incident.events:
        is_own = event.where == port.node and (not port.nics or event.interface in port.nics)
        if is_own and event.kind in kinds and event.time_s and event.time_s > onset_time(incident):
            yield event.time_s


@dataclass(frozen=True, slots=True)
class _Acceptance:
    """Decides whether the events that match at an offset are sufficient support for it."""

    case: FactIndex
    switch: SwitchEvidence
    incident: Incident
    events: Sequence[tuple[float, SwitchEvent]]
    anchors: Sequence[_Anchor]

    def basis(self, offset_s: float, matched: Sequence[_Anchor]) -> Basis:  # noqa: PLR0911  one per basis
        """Return the basis on which an offset is accepted, or NONE."""
        roles = {anchor.role: anchor.logged for anchor in sorted(matched, key=lambda anchor: anchor.logged)}
        if all(kind == "up" for kind, _ in roles):
            return Basis.NONE
        if offset_s == 0:
            return Basis.SAME_TIME
        logged = sum(roles.values())
        is_restart = any(kind in {"reload", "restart"} for kind, _ in roles)
        is_supported = logged > 0 or len(roles) > 1
        is_zone = offset_s % _ZONE_STEP_S == 0 and abs(offset_s) <= _MAX_ZONE_S
        # A second event exists only for a port that came up again. A restart needs a known end instead.
        is_sufficient = not self.incident.ongoing if is_restart else self.incident.ongoing
        if is_zone and (is_supported or is_sufficient):
            return Basis.ZONE
        if not logged and self._may_be_reset(matched):
            return Basis.NONE
        shown_s = _shown_offset(self.case, self.switch)
        is_shown = shown_s is not None and abs(offset_s - shown_s) <= SAME_STATE_S
        # A small difference may be only the time between the collection of the switch and of the nodes.
        if is_shown and (is_supported or abs(shown_s or 0) > SAME_STATE_S):
            return Basis.SHOWN_CLOCK
        # Many switches log in UTC. Any other zone combined with a drift covers too many offsets.
        zones_s = [0.0, -float(self.case.timeline.utc_offset_s or 0)]
        if logged and abs(offset_s) <= _MAX_ZONE_S:
            zones_s.append(round(offset_s / _HOUR_S) * _HOUR_S)
        if is_supported and any(abs(offset_s - zone_s) <= _MAX_DRIFT_S for zone_s in zones_s):
            return Basis.DRIFT
        if logged > 1 and self._may_have_any_offset(offset_s, shown_s, matched):
            return Basis.PATTERN
        return Basis.NONE

    def _may_be_reset(self, matched: Sequence[_Anchor]) -> bool:
        """Return whether the reset of a node may have taken its port down.

        A shift of the clock could turn that effect of an incident into its trigger.
        """
        if any(anchor.event.kind is not SwitchEventKind.PORT for anchor in matched):
            return False
        nodes = {port.node for anchor in matched for port in self.switch.used(anchor.event.port)}
        return any(e.kind in _RESETS and (e.peer or e.where) in nodes for e in self.incident.events)

    def _may_have_any_offset(
        self, offset_s: float, shown_s: float | None, matched: Sequence[_Anchor]
    ) -> bool:
        """Return whether nothing contradicts an offset that only the pattern of events supports."""
        time = self.events[0][1].time
        assert time is not None
        shown = self.switch.clock
        is_same_clock = shown is not None and shown.time.is_set == time.is_set and not time.is_uptime
        if is_same_clock and shown_s is not None and abs(offset_s - shown_s) > _HOUR_S:
            return False
        # A clock that was set is not days behind. Such a log ends before the incident.
        if time.is_set and _DAY_S < abs(offset_s) < YEAR_S:
            return False
        # The log cannot continue long after it was collected.
        if self.events[-1][0] - offset_s > collection_time(self.case) + _DAY_S:
            return False
        # If the switch logged the same event again later, the match may be any one of many.
        last_s = (self.incident.end_s or 0) + offset_s + _MAX_BOOT_S
        openers = {anchor.role for anchor in matched if anchor.role[0] != "up"}
        return not any(anchor.role in openers and anchor.time_s > last_s for anchor in self.anchors)
