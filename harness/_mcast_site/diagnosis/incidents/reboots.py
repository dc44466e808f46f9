"""Find the hosts that were shut down on purpose during an incident, and the quorum loss that this caused."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.triggers import Trigger, TriggerKind
from ..fact_index import FactIndex
from .tracker import HOST_RESET
from .types import Incident

_FENCING_S = 90.0
"""The longest time from the loss of quorum until a watchdog expires."""
_RESET_S = 600.0
"""The longest time from the loss of quorum until a fenced host logs its boot."""
_NOTICE_S = 60.0
"""The longest time from the shutdown of the quorum server until the nodes log that it is unreachable."""
_CLOCK_S = 3.0


@dataclass(frozen=True, slots=True, kw_only=True)
class VoteShortage:
    """The absences that together cost the running nodes their quorum, and the lines that show that loss."""

    absences: tuple[Trigger, ...]
    losses: tuple[LogEvent, ...]


def is_quorum_server(index: FactIndex, host: str) -> bool:
    """Return whether a host name or an address is that of the qnetd host."""
    server = index.traffic.qnetd_host
    if not server or index.traffic.node(host) is not None:
        return False
    return server in index.host_aliases(host) or server.partition(".")[0] == host


def find_reboots(index: FactIndex) -> tuple[Trigger, ...]:
    """Return the clean shutdowns of the nodes and of the qnetd host. Use it through ``index.derived``."""
    timeline = index.timeline
    reboots = []
    for incident in timeline.incidents:
        if incident.planned and incident.start_s is not None:
            node = incident.nodes[0]
            if index.traffic.nodes and index.traffic.node(node) is None:
                continue  # The node was removed from the cluster.
            # Without the node's own log, only its return to the membership is known.
            rejoined = None if incident.ongoing else incident.events[-1]
            start = timeline.next_event(node, EventKind.STARTED, incident.start_s) or rejoined
            reboots.append(_absence(TriggerKind.REBOOT, node, incident.trigger, start))
    for event in timeline.events:
        if event.kind is EventKind.HOST_STOPPING and event.time_s and is_quorum_server(index, event.where):
            boot = timeline.next_event(event.where, EventKind.BOOT, event.time_s)
            reboots.append(_absence(TriggerKind.REBOOT, event.where, event, boot))
    return tuple(sorted(reboots, key=lambda reboot: reboot.start_s or 0))


def _absence(kind: TriggerKind, host: str, start: LogEvent, end: LogEvent | None) -> Trigger:
    end_s = None if end is None else end.time_s
    return Trigger(kind=kind, device=host, start_s=start.time_s, end_s=end_s).with_events(start, end)


def _overlaps(absence: Trigger, start_s: float, end_s: float) -> bool:
    return (absence.start_s or 0) <= end_s and (absence.end_s is None or absence.end_s >= start_s)


def _absences(index: FactIndex, incident: Incident) -> Iterator[Trigger]:
    """Yield the reboots of the nodes, and the outage of the quorum server that an incident shows."""
    lost = next((event for event in incident.events if event.kind is EventKind.QDEVICE_LOST), None)
    has_server = False
    for reboot in index.derived(find_reboots):
        is_server = is_quorum_server(index, reboot.device)
        is_noticed = lost is not None and _overlaps(reboot, (lost.time_s or 0) - _NOTICE_S, lost.time_s or 0)
        has_server |= is_server and is_noticed
        # The log of the qnetd host may simply end, so an absence without an end needs confirmation.
        if not is_server or is_noticed or reboot.end_s is not None:
            yield reboot
    # A node that has lost its own link cannot reach the server either.
    if lost is not None and not has_server and not _has_lost_contact(incident.events):
        server = next((host for host in index.timeline.nodes if is_quorum_server(index, host)), "")
        boot = index.timeline.next_event(server, EventKind.BOOT, lost.time_s or 0) if server else None
        if boot is not None and (boot.time_s or 0) > (incident.end_s or 0):
            boot = None
        yield _absence(TriggerKind.QUORUM_SERVER_LOSS, server or index.traffic.qnetd_host, lost, boot)


def _has_lost_contact(events: Sequence[LogEvent]) -> bool:
    return any(not event.planned and (event.left or event.kind is EventKind.LINK_DOWN) for event in events)


def concurrent_absences(index: FactIndex, incident: Incident) -> tuple[Trigger, ...]:
    """Return the absences during an incident, other than those of the nodes that it affected."""
    start_s, end_s = incident.start_s or 0, incident.end_s or 0
    return tuple(
        absence
        for absence in _absences(index, incident)
        if absence.device not in incident.nodes and _overlaps(absence, start_s, end_s)
    )


def find_vote_shortage(index: FactIndex, incident: Incident) -> VoteShortage | None:
    """Return the absences after which a running node lost quorum and was reset, if no link had failed."""
    harm = next((event for event in incident.events if _is_reset(event)), None)
    if harm is None or harm.time_s is None:
        return None
    if _has_lost_contact([event for event in incident.events if (event.time_s or 0) < harm.time_s]):
        return None
    since_s = harm.time_s - (_RESET_S if harm.detail == HOST_RESET else _FENCING_S)
    losses: dict[str, LogEvent] = {}
    for event in index.timeline.events:
        if not since_s <= (event.time_s or 0) < harm.time_s:
            continue
        if event.kind is EventKind.QUORUM_LOST:
            losses[event.where] = event
        elif event.kind is EventKind.QUORUM_GAINED and event.where in losses:
            without_quorum_s = (event.time_s or 0) - (losses[event.where].time_s or 0)
            if without_quorum_s < _FENCING_S / 2:  # Quorum returned before a watchdog could expire.
                del losses[event.where]
    if (loss := losses.get(harm.where)) is None or loss.time_s is None:
        return None
    absences = [
        absence
        for absence in _absences(index, incident)
        if _overlaps(absence, loss.time_s, loss.time_s + _CLOCK_S)
    ]
    absent = {absence.device for absence in absences}
    if harm.where in absent or all(absence.kind is not TriggerKind.REBOOT for absence in absences):
        return None
    return VoteShortage(
        absences=tuple(sorted(absences, key=lambda absence: absence.start_s or 0)),
        losses=tuple(event for node, event in losses.items() if node not in absent),
    )


def _is_reset(event: LogEvent) -> bool:
    return event.kind is EventKind.WATCHDOG_EXPIRED or event.detail == HOST_RESET
