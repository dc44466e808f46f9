"""Find the evidence of switches that no diagnosed cause explains, and the assumptions about their clocks."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import replace

from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.incidents.context import onset_time
from _mcast_site.diagnosis.incidents.switch_clock import NEAR_S, TOLERANCE_S
from _mcast_site.diagnosis.incidents.switch_evidence import SwitchEvidence, switch_evidence
from _mcast_site.diagnosis.incidents.switch_triggers import switch_views
from _mcast_site.diagnosis.incidents.types import Incident
from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.observation import Fact
from _mcast_site.facts.switch_state import PortState, SwitchEvent, SwitchEventKind
from ..hosts.quality_findings import counter_weight
from .status_findings import FailedPort, failed_ports, has_carrier

_UNRELATED = "switch events and counters that fit no failure of the cluster, or concern other ports"


def switch_gaps(case: FactIndex, cited: Collection[Fact]) -> Iterator[Gap]:
    """Yield the gaps in the evidence of all switches. ``cited`` holds the evidence of the faults."""
    switches = [s for s in case.derived(switch_evidence).values() if s.logs or s.statuses or s.counters]
    if not switches:
        return
    yield Gap(kind=GapKind.NOT_CHECKED, reason=_UNRELATED)
    for failed in case.derived(failed_ports):
        if _is_notable(case, failed) and not any(report in cited for report in failed.reports):
            yield _unexplained(failed.reports[0])
    yield from _clock_assumptions(case)
    for incident in case.timeline.current:
        yield from (_unexplained(event) for event in _suspects(case, incident) if event not in cited)
    if not case.is_healthy and not case.timeline.current and not case.loss_free_pairs:
        for switch in switches:
            yield from (_unexplained(fact) for fact in _problems(case, switch) if fact not in cited)


def _is_notable(case: FactIndex, failed: FailedPort) -> bool:
    """Return whether a port that is not up needs an explanation."""
    port, carrier = failed.port, has_carrier(failed.port)
    if carrier is False:
        return False  # The node's own output reports the fault.
    if failed.state in {PortState.ERROR_DISABLED, PortState.INACTIVE}:
        return port.is_exact or not case.is_healthy
    # A working cluster can have spare links between its switches, and unused NICs.
    return carrier is None and (not case.is_healthy or (port.is_exact and bool(port.node)))


def _unexplained(fact: Fact) -> Gap:
    return Gap(kind=GapKind.UNEXPLAINED, reason=fact.describe(), at=fact.at)


def _may_concern_cluster(switch: SwitchEvidence, port: str) -> bool:
    return not port or not switch.ports or bool(switch.used(port))


def _is_problem(switch: SwitchEvidence, event: SwitchEvent) -> bool:
    return event.state is not PortState.UP and _may_concern_cluster(switch, event.port)


def _clock_assumptions(case: FactIndex) -> Iterator[Gap]:
    views = [view for incident in case.timeline.current for view in switch_views(case, incident)]
    aligned = {view.switch.name for view in views if any(own.matched for own in view.alignments)}
    for view in views:
        for alignment in view.alignments:
            if not alignment.matched and view.switch.name in aligned:
                continue  # The events of the switch fit another incident, or another of its clocks.
            events = [event for _, event in alignment.events]
            # The assumption cites the first event that supports it, or else the whole file.
            whole_file = events[0].at and replace(events[0].at, line=0)
            at = next((event.at for event in events if event in alignment.matched), whole_file)
            yield Gap(kind=GapKind.GUESS, reason=alignment.describe(view.switch.name), at=at)


def _suspects(case: FactIndex, incident: Incident) -> Iterator[SwitchEvent]:
    """Yield the problems that the switches logged at the onset of an incident, or at an unknown time."""
    failed_s = onset_time(incident)
    views = switch_views(case, incident)
    # Once a restart or an outage is found, the other messages of that time are its effects.
    is_explained = any(view.restart or view.outages for view in views)
    for view in views:
        events = []
        for alignment in view.alignments:
            for time_s, event in alignment.events:
                if not is_explained and -NEAR_S <= time_s - failed_s <= TOLERANCE_S:
                    events.append(event)
        for event in view.switch.events:
            is_grave = event.state is PortState.ERROR_DISABLED or event.kind is SwitchEventKind.RESTARTED
            if is_grave and (event.time is None or incident.start_s is None):
                events.append(event)
        yield from (event for event in events if _is_problem(view.switch, event))


def _problems(case: FactIndex, switch: SwitchEvidence) -> Iterator[Fact]:
    """Yield the signs of a problem on a switch, for input that shows neither a failure's time nor health."""
    latest = {(event.tag, event.port): event for event in switch.events if _is_problem(switch, event)}
    yield from latest.values()
    for status in switch.statuses:
        if status.state is PortState.ERROR_DISABLED and _may_concern_cluster(switch, status.port):
            yield status
    for counters in switch.counters:
        weights = (
            counter_weight(case, counters.damaged, counters.received),
            counter_weight(case, counters.output_drops or 0, counters.sent),
        )
        if any(weights) and _may_concern_cluster(switch, counters.port):
            yield counters
