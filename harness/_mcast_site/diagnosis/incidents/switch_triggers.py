"""Find the restarts and port failures in the evidence of switches that can have started an incident."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import chain

from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.observation import Fact
from _mcast_site.facts.switch_state import PortState, SwitchEvent, SwitchEventKind
from _mcast_site.facts.triggers import Trigger, TriggerKind
from ..fact_index import FactIndex
from .context import onset_time
from .current_state import SAME_STATE_S
from .episodes import find_episodes
from .switch_clock import (
    MIN_BOOT_S,
    NEAR_S,
    TOLERANCE_S,
    Alignment,
    Basis,
    align_log,
    carrier_loss,
    collection_time,
    fits_restart,
    recovery_time,
    shared_carrier_loss,
)
from .switch_evidence import SwitchEvidence, UsedPort, switch_evidence
from .types import Incident

_RESTART_KINDS = frozenset({SwitchEventKind.RELOAD, SwitchEventKind.RESTARTED})
_MAX_COLLECTION_DELAY_S = 86400.0
"""The longest time by which the output of a switch is assumed to be newer than the output of the nodes."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Restart:
    """A restart of a switch during an incident. ``is_timed`` is False if only the pattern ties it to that."""

    evidence: tuple[Fact, ...]
    start_s: float | None
    end_s: float | None
    is_timed: bool
    is_inferred: bool = False
    """Whether only the carrier losses of the nodes show the outage, which may thus have another reason."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PortOutage:
    """A period in which a switch logged a port as not up. ``end_s`` is None if it logged no recovery.

    ``failure`` is the most specific message: the one that states why the port went down, if there is one.
    """

    port: UsedPort
    failure: SwitchEvent
    recovery: SwitchEvent | None
    start_s: float
    end_s: float | None

    @property
    def is_brief(self) -> bool:
        """Whether the link returned sooner than the device at its other end could have restarted."""
        return self.end_s is not None and self.end_s - self.start_s < MIN_BOOT_S

    @property
    def evidence(self) -> tuple[SwitchEvent, ...]:
        """The messages at the start and at the end of the outage."""
        return (self.failure,) if self.recovery is None else (self.failure, self.recovery)


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchView:
    """The events of one switch at the onset of an incident. A restart replaces the outages of its ports."""

    switch: SwitchEvidence
    alignments: tuple[Alignment, ...]
    restart: Restart | None
    outages: tuple[PortOutage, ...]


def find_switch_triggers(index: FactIndex, incident: Incident) -> tuple[Trigger, ...]:
    """Return the restarts of switches and the port failures at the onset of an incident, restarts first.

    The ``peer`` of a port failure is the node or switch at the other end of the link.
    """
    restarts, failures = [], []
    for view in switch_views(index, incident):
        if restart := view.restart:
            restarts.append(
                Trigger(
                    kind=TriggerKind.SWITCH_RESTART,
                    device=view.switch.name,
                    start_s=restart.start_s,
                    end_s=restart.end_s,
                    at=tuple(fact.at for fact in restart.evidence if fact.at),
                    events=tuple(fact for fact in restart.evidence if isinstance(fact, LogEvent)),
                )
            )
        for outage in view.outages:
            trigger = Trigger(
                kind=TriggerKind.CARRIER_LOSS,
                device=view.switch.name,
                interface=outage.port.port,
                peer=outage.port.node or outage.port.other_switch,
                start_s=outage.start_s,
                end_s=outage.end_s,
                at=tuple(event.at for event in outage.evidence if event.at),
            )
            failures.append(trigger)
    return tuple(dict.fromkeys((*restarts, *failures)))


def _view_cache(_: FactIndex) -> dict[Incident, list[SwitchView]]:
    return {}


def switch_views(case: FactIndex, incident: Incident) -> list[SwitchView]:
    """Return the view of an incident from each switch that has a log, an uptime or an evident outage."""
    cache = case.derived(_view_cache)
    if incident not in cache:
        switches = case.derived(switch_evidence).values()
        views = [_view(case, switch, incident) for switch in switches if switch.logs or switch.uptime]
        silent = [switch for switch in switches if not (switch.logs or switch.uptime)]
        inferred = [view for switch in silent if (view := _inferred_view(case, switch, incident))]
        if len(inferred) == 1 and not any(view.restart for view in views):
            views += inferred
        # The neighbours of a switch log its restart as the loss of their links to it.
        restarted = {view.switch.name for view in views if view.restart}
        cache[incident] = []
        for view in views:
            outages = tuple(outage for outage in view.outages if outage.port.other_switch not in restarted)
            cache[incident].append(replace(view, outages=outages))
    return cache[incident]


def log_offset(case: FactIndex, source: str) -> float:
    """Return the time by which the switch log in an input is ahead of the nodes, or 0 if that is unknown."""
    for incident in case.timeline.current:
        for view in switch_views(case, incident):
            for alignment in view.alignments:
                if any(event.at and event.at.source == source for event in alignment.matched):
                    return alignment.offset_s
    return 0.0


def _view(case: FactIndex, switch: SwitchEvidence, incident: Incident) -> SwitchView:
    alignments = align_log(case, switch, incident)
    restart = _find_restart(case, switch, incident, alignments)
    outages: dict[UsedPort, list[PortOutage]] = {}
    if restart is None:
        for alignment in alignments:
            for port in switch.ports:
                if not outages.get(port):  # A copy of the log on a syslog server repeats the events.
                    outages[port] = list(_port_outages(case, switch, port, incident, alignment))
    ordered = sorted(chain(*outages.values()), key=lambda outage: outage.start_s)
    return SwitchView(switch=switch, alignments=tuple(alignments), restart=restart, outages=tuple(ordered))


def _inferred_view(case: FactIndex, switch: SwitchEvidence, incident: Incident) -> SwitchView | None:
    """Infer the outage of a switch without a log, if all of its nodes lost their carrier at the same time."""
    if incident.ongoing or not fits_restart(switch, incident):
        return None
    ports = [port for port in switch.ports if port.node and port.is_exact]
    losses = [loss for port in ports if (loss := carrier_loss(case, incident, port))]
    if len(losses) < len(ports) or len({port.node for port in ports}) < 2:
        return None
    first = min(losses, key=lambda loss: loss.start_s)
    if any(loss.start_s - first.start_s > TOLERANCE_S for loss in losses):
        return None
    if first.end_s is not None and first.end_s - first.start_s < MIN_BOOT_S:
        return None
    for episode in case.derived(find_episodes):
        # A configuration tool can restart the networks of all nodes at once.
        if episode.kind is TriggerKind.NETWORK_RESTART and abs(episode.start_s - first.start_s) <= NEAR_S:
            return None
    events = (first.start, first.end, *(loss.start for loss in losses))
    restart = Restart(
        evidence=tuple(dict.fromkeys(filter(None, events))),
        start_s=first.start_s,
        end_s=first.end_s,
        is_timed=False,
        is_inferred=True,
    )
    return SwitchView(switch=switch, alignments=(), restart=restart, outages=())


def ran_throughout(case: FactIndex, switch: SwitchEvidence, incident: Incident) -> bool:
    """Return whether the uptime of a switch shows that it did not restart during an incident."""
    if switch.uptime is None or incident.start_s is None:
        return False
    return switch.uptime.uptime_s > collection_time(case) - incident.start_s + _MAX_COLLECTION_DELAY_S


def _find_restart(
    case: FactIndex, switch: SwitchEvidence, incident: Incident, alignments: Sequence[Alignment]
) -> Restart | None:
    if incident.start_s is None or not fits_restart(switch, incident):
        return None
    evidence: list[Fact] = []
    is_timed, link_up_s = False, None
    logged_s: dict[SwitchEventKind, float] = {}
    for alignment in alignments:
        for time_s, event in alignment.events:
            if event not in alignment.matched:
                continue
            if event.kind in _RESTART_KINDS:
                evidence.append(event)
                logged_s.setdefault(event.kind, time_s)
                is_timed |= alignment.basis is not Basis.PATTERN
            elif event.state is PortState.UP:
                link_up_s = link_up_s or time_s
    if switch.uptime is not None:
        booted_s = collection_time(case) - switch.uptime.uptime_s
        ended_s = recovery_time(incident) or incident.start_s
        if incident.start_s - SAME_STATE_S <= booted_s <= ended_s + SAME_STATE_S:
            is_timed |= bool(evidence)
            evidence.append(switch.uptime)
    if not evidence or (not is_timed and ran_throughout(case, switch, incident)):
        return None
    _, start_s, end_s = shared_carrier_loss(case, switch, incident)
    return Restart(
        evidence=tuple(evidence),
        start_s=start_s or logged_s.get(SwitchEventKind.RELOAD),
        end_s=end_s or link_up_s or logged_s.get(SwitchEventKind.RESTARTED),
        is_timed=is_timed,
    )


def _port_outages(
    case: FactIndex, switch: SwitchEvidence, port: UsedPort, incident: Incident, alignment: Alignment
) -> Iterator[PortOutage]:
    """Yield the outages of a port during an incident, if one of them matches the onset."""
    events = [pair for pair in alignment.events if pair[1].state and port in switch.used(pair[1].port)]
    onsets = [time_s for time_s, e in events if e in alignment.matched and e.state is not PortState.UP]
    if not onsets or onsets[0] > onset_time(incident) + TOLERANCE_S or not port.is_affected(incident):
        return
    # A later outage caused no failure of a corosync link in this incident.
    last_s = max([onset_time(incident), *(outage.start_s or 0 for outage in incident.outages)]) + TOLERANCE_S
    for outage in pair_port_events(port, [pair for pair in events if pair[0] >= onsets[0]]):
        if outage.start_s <= last_s and not _is_caused_by_node(case, incident, outage):
            yield outage


def _is_caused_by_node(case: FactIndex, incident: Incident, outage: PortOutage) -> bool:
    """Return whether a node took its link down by itself, because it crashed or was suspended."""
    if outage.failure.state is not PortState.DOWN:
        return False
    if incident.scope.is_host_fault:
        return True
    if outage.is_brief:
        return False
    # A node that only loses its link logs the failure. After a reset, its next message is a start.
    for event in case.timeline.events:
        if event.where == outage.port.node and (event.time_s or 0) >= outage.start_s - TOLERANCE_S:
            return event.kind in {EventKind.BOOT, EventKind.STARTED, EventKind.CARRIER_UP}
    return False


def pair_port_events(port: UsedPort, events: Sequence[tuple[float, SwitchEvent]]) -> Iterator[PortOutage]:
    """Yield the outages that the timed state changes of one port show."""
    failure: SwitchEvent | None = None
    start_s = 0.0
    for time_s, event in events:
        if event.state is PortState.UP:
            if failure is not None:
                yield PortOutage(port=port, failure=failure, recovery=event, start_s=start_s, end_s=time_s)
            failure = None
        elif failure is None:
            failure, start_s = event, time_s
        elif time_s - start_s > TOLERANCE_S:
            continue  # A later shutdown is an attempt to repair the port, and not the reason for the outage.
        elif failure.state is PortState.DOWN and event.state is not PortState.DOWN:
            failure = event
    if failure is not None:
        yield PortOutage(port=port, failure=failure, recovery=None, start_s=start_s, end_s=None)
