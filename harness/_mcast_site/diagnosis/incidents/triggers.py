"""Find the logged events that can have started an incident, and grade how well each of them fits.

An event fits closely only if it happened on a node and an interface that failed, within the time that
corosync needs to notice a failure, and if the same event has not passed without harm at other times.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast_site.facts.event_kinds import HOST_EVENTS, NETWORKING_OFF, NO_ACTIVE_MEMBER, EventKind
from _mcast_site.facts.hosts import Interface
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.triggers import Fit, Trigger, TriggerKind
from ..fact_index import FactIndex
from .context import first_failure, onset_time
from .episodes import Episode, find_episodes
from .inputs import cluster_interfaces
from .querier_absence import find_querier_absence
from .reboots import find_vote_shortage
from .scope import is_deliberate_fencing
from .switch_clock import NEAR_S, RECOVERY_S, TOLERANCE_S
from .switch_triggers import find_switch_triggers
from .tracker import HOST_RESET
from .types import Incident, Scope

_CLOCK_S = 2.0
"""The clock difference between nodes that the timeline does not correct."""
_DETECTION_S = 12.0
"""The time within which corosync notices a broken path, with the token timeouts that are commonly used."""
_RAMP_UP_S = 120.0
"""The time that a transfer may need for its preparation, before it sends at full speed."""
_IMMEDIATE_S = 30.0
"""A failure this soon after the start of a transfer is suspicious, even if the transfer is routine."""
_LOSSES = frozenset(
    {
        EventKind.LINK_DOWN,
        EventKind.TOKEN_LOST,
        EventKind.TOKEN_DELAYED,
        EventKind.RETRANSMIT,
        EventKind.RECEIVE_FAILED,
        EventKind.MEMBER_FAILED,
        EventKind.MEMBERSHIP,
    }
)
"""The events which show that packets were lost. Other incidents, such as a failed start, have no trigger."""
_HOST_FAULTS = HOST_EVENTS - {EventKind.CARRIER_UP, EventKind.CARRIER_LOST, EventKind.WRONG_INTERFACE}
"""The kernel messages that can explain an incident. Carrier losses are graded as triggers instead."""
_PRECEDENCE = (
    TriggerKind.NETWORK_RESTART,
    TriggerKind.ADAPTER_HANG,
    TriggerKind.CARRIER_LOSS,
    TriggerKind.ADDRESS_REMOVAL,
)
"""The kinds of interruptions. Each kind can produce the later kinds."""


def find_triggers(index: FactIndex, incident: Incident) -> tuple[Trigger, ...]:
    """Return the triggers of an incident, the most likely trigger first."""
    if is_deliberate_fencing(incident):
        return ()
    if (shortage := find_vote_shortage(index, incident)) is not None:
        return shortage.absences
    triggers = _direct_triggers(index, incident)
    if (absence := find_querier_absence(index, incident)) is None:
        return triggers
    return (absence.trigger, *(other for other in triggers if other.device != absence.trigger.device))


def _direct_triggers(index: FactIndex, incident: Incident) -> tuple[Trigger, ...]:
    """Return the triggers whose effect corosync notices within seconds."""
    if incident.scope is Scope.PAUSE:
        return tuple(_pauses(incident))
    if incident.scope is Scope.CRASH:
        return (*_crashes(index, incident), *find_switch_triggers(index, incident))
    onset_s = first_failure(incident).time_s
    if onset_s is None or not any(event.kind in _LOSSES for event in incident.events):
        return find_switch_triggers(index, incident)
    of_switches = find_switch_triggers(index, incident)
    grader = _Grader(index, incident, onset_s, of_switches)
    triggers = _merge_views(grader.interruptions(), of_switches)
    # Any interruption, and any fault that the kernel reports, is a better explanation than congestion.
    has_rival = any(trigger.fit > Fit.WEAK for trigger in triggers)
    for event in incident.events:
        is_early = (event.time_s or 0) <= onset_s + _DETECTION_S
        has_rival |= is_early and event.where in incident.nodes and event.kind in _HOST_FAULTS
    for transfer in grader.transfers():
        triggers.append(replace(transfer, fit=Fit.WEAK) if has_rival else transfer)
    # A pause that explains only some of the losses is still a part of the incident.
    for pause in _pauses(incident):
        is_at_onset = (pause.start_s or 0) - _CLOCK_S <= onset_s <= (pause.end_s or 0) + _CLOCK_S
        triggers.append(replace(pause, fit=Fit.PLAUSIBLE if is_at_onset else Fit.WEAK))
    return tuple(sorted(triggers, key=lambda trigger: -trigger.fit))


def _merge_views(of_hosts: Sequence[Trigger], of_switches: Sequence[Trigger]) -> list[Trigger]:
    """Report each event once. The host's view of a link is preferred, because its clock is more reliable."""
    if any(trigger.kind is TriggerKind.SWITCH_RESTART for trigger in of_switches):
        # The restart caused the carrier losses, and any other interruption is a coincidence or an effect.
        others = [replace(own, fit=Fit.WEAK) for own in of_hosts if own.kind is not TriggerKind.CARRIER_LOSS]
        return [*of_switches, *others]
    merged = list(of_hosts)
    for port in of_switches:
        for position, own in enumerate(merged[: len(of_hosts)]):
            is_near = abs((own.events[0].time_s or 0) - (port.start_s or 0)) <= _DETECTION_S
            # A network restart takes the link down. An address is removed only as a result of that.
            if own.device == port.peer and is_near and own.kind is not TriggerKind.ADDRESS_REMOVAL:
                merged[position] = replace(own, at=(*own.at, *port.at))
                break
        else:
            merged.append(port)
    return merged


def _pauses(incident: Incident) -> Iterator[Trigger]:
    # Corosync logs a pause when it ends, in two messages.
    ends_s: dict[str, float] = {}
    pauses = [event for event in incident.events if event.kind is EventKind.PAUSE and not event.planned]
    if all(event.where not in incident.nodes for event in pauses):
        return
    for event in sorted(pauses, key=lambda event: (round(event.time_s or 0), -event.pause_s)):
        if event.where in ends_s and (event.time_s or 0) - ends_s[event.where] <= _CLOCK_S:
            continue
        ends_s[event.where] = event.time_s or 0
        start_s = None if event.time_s is None else event.time_s - event.pause_s
        pause = Trigger(kind=TriggerKind.PAUSE, device=event.where, start_s=start_s, end_s=event.time_s)
        yield pause.with_events(event)


def _crashes(index: FactIndex, incident: Incident) -> Iterator[Trigger]:
    """Yield the crashes. A reset host logs nothing, so the time of its crash is usually unknown."""
    onset_s = onset_time(incident)
    for node in incident.nodes:
        start = index.timeline.next_event(node, EventKind.STARTED, onset_s)
        crash = Trigger(kind=TriggerKind.NODE_RESTART, device=node, end_s=start.time_s if start else None)
        exits = [
            e for e in incident.events if e.where == node and e.kind in {EventKind.EXITED, EventKind.PANIC}
        ]
        if not exits:
            yield replace(crash, fit=Fit.PLAUSIBLE).with_events(first_failure(incident), start)
            continue
        # An exit that is only inferred from the next boot has the time of that boot.
        if (exits[0].time_s or 0) <= onset_s:
            crash = replace(crash, start_s=exits[0].time_s)
        yield crash.with_events(exits[0], start)


class _Grader:
    """Grades the episodes in the hosts' logs as triggers of one incident."""

    def __init__(
        self, index: FactIndex, incident: Incident, onset_s: float, of_switches: Sequence[Trigger]
    ) -> None:
        self._index, self._incident, self._onset_s = index, incident, onset_s
        self._of_switches = of_switches
        self._episodes = index.derived(find_episodes)
        self._links = {outage.link for outage in incident.outages if outage.link is not None}
        self._interfaces = dict(cluster_interfaces(index.facts, index.traffic, self._links))
        self._failures_s = [
            event.time_s or 0 for event in incident.events if event.kind is EventKind.LINK_DOWN
        ]

    def interruptions(self) -> list[Trigger]:
        """Return the episodes that interrupt a link, the earliest first."""
        near = [episode for episode in self._episodes if self._may_interrupt(episode)]
        first = [episode for episode in near if self._may_precede_onset(episode)]
        # A link can flap several times in one incident, but an event after the onset cannot start it.
        subjects = {episode.subject for episode in first}
        near = [episode for episode in near if episode.subject in subjects]
        origins = [episode for episode in near if not _is_effect(episode, near)]
        nodes = {episode.start.where for episode in origins}
        # A failure between all nodes needs an interruption on all of them but one.
        is_shared = self._incident.scope in {Scope.LINK, Scope.PARTITION}
        is_partial = is_shared and len(nodes) < len(self._incident.nodes) - 1
        triggers = []
        for episode in origins:
            fit = Fit.WEAK if is_partial else self._grade_interruption(episode, near)
            trigger = _to_trigger(episode, fit)
            if episode.kind is TriggerKind.ADAPTER_HANG:
                trigger = replace(trigger, start_s=None)  # The driver logs a hang only after a timeout.
            elif episode.kind is TriggerKind.NETWORK_RESTART and self._affects_whole_host(episode):
                trigger = replace(trigger, is_host_wide=True)
            triggers.append(trigger)
        return triggers

    def _affects_whole_host(self, restart: Episode) -> bool:
        """Return whether a network manager stopped more than one interface and the devices below it."""
        if not restart.start.interface or restart.start.detail == NETWORKING_OFF:
            return True
        node, traffic = restart.start.where, self._index.traffic
        stack = {restart.start.interface}
        for link in traffic.links:
            used = dict(cluster_interfaces(self._index.facts, traffic, (link.number,))).get(node, frozenset())
            if restart.start.interface in used:
                stack |= used
        for other in self._episodes:
            is_concurrent = other.start.where == node and abs(other.start_s - restart.start_s) <= _DETECTION_S
            # The line of sudo does not name the interface of an ifdown.
            is_elsewhere = other.start.interface not in stack and other.start.detail != "ifdown"
            if other.kind is restart.kind and is_concurrent and is_elsewhere:
                return True
        return False

    def _may_precede_onset(self, episode: Episode) -> bool:
        delay_s = _DETECTION_S if episode.kind is TriggerKind.ADAPTER_HANG else _CLOCK_S
        return episode.start_s <= self._onset_s + delay_s

    def _may_interrupt(self, episode: Episode) -> bool:
        node, interface = episode.start.where, episode.start.interface
        if episode.kind not in _PRECEDENCE or node not in self._incident.nodes:
            return False
        if interface and interface not in self._interfaces.get(node, {interface}):
            return False
        addresses = self._ring_addresses(node)
        if episode.address and addresses and episode.address not in addresses:
            return False
        if not self._may_precede_onset(episode):
            return any(-_CLOCK_S <= time_s - episode.start_s <= _DETECTION_S for time_s in self._failures_s)
        return self._onset_s - episode.start_s <= NEAR_S

    def _ring_addresses(self, name: str) -> set[str]:
        node = self._index.traffic.node(name)
        if node is None:
            return set()
        addresses = {address for link, address in node.addresses if not self._links or link in self._links}
        # A node list can specify host names instead of addresses.
        return {address for address in addresses if ":" in address or address.replace(".", "").isdigit()}

    def _grade_interruption(self, episode: Episode, near: Sequence[Episode]) -> Fit:
        node = episode.start.where
        # Corosync notices an interruption while it lasts, or else the interruption was harmless.
        last_s = episode.start_s if episode.end_s is None else episode.end_s
        if self._onset_s - last_s > _DETECTION_S:
            return Fit.PLAUSIBLE if episode.end is None and self._is_located(episode) else Fit.WEAK
        if episode.kind is TriggerKind.CARRIER_LOSS:
            lost = {other.start.interface for other in near if other.start.where == node}
            if self._has_spare_member(episode.start, lost):
                return Fit.PLAUSIBLE
        if self._is_routine(episode) or not self._is_located(episode):
            return Fit.PLAUSIBLE
        return Fit.CLOSE

    def _is_located(self, episode: Episode) -> bool:
        """Return whether an episode is known to concern the failed links."""
        node = episode.start.where
        if episode.address:
            return episode.address in self._ring_addresses(node)
        # A switch reports only the ports that the cluster uses, so its log can identify the interface.
        for port in self._of_switches:
            if port.peer == node and abs((port.start_s or 0) - episode.start_s) <= TOLERANCE_S:
                return True
        return not episode.start.interface or node in self._interfaces

    def _has_spare_member(self, loss: LogEvent, lost: set[str]) -> bool:
        """Return whether an interface belongs to a bond that had another member to take over."""
        if any(e.where == loss.where and e.detail == NO_ACTIVE_MEMBER for e in self._incident.events):
            return False
        name_of = self._index.traffic.name_of
        links = {link.name: link for link in self._index.all(Interface) if name_of(link.where) == loss.where}
        own = links.get(loss.interface)
        if own is None or "SLAVE" not in own.flags:
            return False
        return any(link.master == own.master and name not in lost for name, link in links.items())

    def transfers(self) -> Iterator[Trigger]:
        """Yield the transfers that were running at the onset, the most recently started first."""
        for episode in reversed(self._episodes):
            if episode.kind is not TriggerKind.BULK_TRANSFER or episode.start_s > self._onset_s + _CLOCK_S:
                continue
            if episode.is_running(self._onset_s - _CLOCK_S) and (fit := self._grade_transfer(episode)):
                yield _to_trigger(episode, fit)

    def _grade_transfer(self, episode: Episode) -> Fit | None:
        """Grade a transfer. Many transfers run all the time, so an overlap alone means little."""
        incident, lead_s = self._incident, self._onset_s - episode.start_s
        starts_with = lead_s <= _RAMP_UP_S
        ends_with = is_outlasted = False
        if episode.end_s is not None:
            # A fenced node stays away after the congestion has ended.
            is_fenced = any(event.detail == HOST_RESET for event in incident.events)
            excess_s = (incident.end_s or 0) - episode.end_s
            is_outlasted = not is_fenced and (incident.ongoing or excess_s > RECOVERY_S)
            ends_with = not incident.ongoing and -_DETECTION_S <= excess_s <= RECOVERY_S
        if episode.start.where not in incident.nodes or is_outlasted:
            return Fit.WEAK if starts_with and ends_with else None
        is_routine = self._is_routine(episode)
        if starts_with and ends_with:
            return Fit.PLAUSIBLE if is_routine else Fit.CLOSE
        # A restart ends the transfer, whatever the reason for the fencing was.
        has_sign = starts_with or ends_with or episode.is_cut_short
        if lead_s <= _IMMEDIATE_S or (has_sign and not is_routine):
            return Fit.PLAUSIBLE
        return Fit.WEAK if has_sign or not is_routine else None

    def _is_routine(self, episode: Episode) -> bool:
        """Return whether the same episode also happened while the cluster kept working."""
        timeline = self._index.timeline
        for other in self._episodes:
            if other is episode or other.subject != episode.subject:
                continue
            is_covered = (timeline.start_s or 0) <= other.start_s <= (timeline.end_s or 0)
            if not is_covered and timeline.is_excerpt(self._incident.trigger):
                continue  # The excerpt cannot show whether the cluster failed at that time too.
            until_s = (other.end_s or other.latest_s) + NEAR_S
            has_failed = any(
                (incident.start_s or 0) <= until_s and other.start_s <= (incident.end_s or 0)
                for incident in timeline.incidents
            )
            if not has_failed:
                return True
        return False


def _is_effect(episode: Episode, others: Sequence[Episode]) -> bool:
    """Return whether another episode on the same node produced an episode, or reports the same event."""
    for other in others:
        if other is episode or other.start.where != episode.start.where:
            continue
        until_s = other.start_s + _DETECTION_S if other.end_s is None else other.end_s + _CLOCK_S
        if not other.start_s - _CLOCK_S <= episode.start_s <= until_s:
            continue
        if _PRECEDENCE.index(other.kind) < _PRECEDENCE.index(episode.kind):
            return True
        is_repeated = other.kind is episode.kind and episode.kind is not TriggerKind.CARRIER_LOSS
        if is_repeated and others.index(other) < others.index(episode):
            return True
    return False


def _to_trigger(episode: Episode, fit: Fit) -> Trigger:
    trigger = Trigger(
        kind=episode.kind,
        device=episode.start.where,
        interface=episode.start.interface,
        address=episode.address,
        start_s=episode.start_s,
        end_s=episode.end_s,
        fit=fit,
    )
    return trigger.with_events(episode.start, episode.end)
