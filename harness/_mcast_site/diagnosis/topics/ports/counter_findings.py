"""Checks on the error and drop counters of the switch ports that the cluster uses.

The counters are cumulative, so they do not show when frames were lost. They count only as a share of the
port's traffic, and only for a failure that nothing else in the logs explains.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator

from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding
from _mcast_site.diagnosis.graded_findings import Graded
from _mcast_site.diagnosis.incidents.switch_evidence import SwitchEvidence, UsedPort, switch_evidence
from _mcast_site.diagnosis.incidents.triggers import find_triggers
from _mcast_site.diagnosis.rule_types import Weight
from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.switch_state import PortCounters
from _mcast_site.facts.triggers import Fit, TriggerKind
from ..hosts.quality_findings import counter_weight
from .status_findings import has_carrier

_Reading = Callable[[PortCounters], tuple[int | None, int | None]]
"""Returns the number of lost frames and the number of good frames in one direction."""


def _damaged(counters: PortCounters) -> tuple[int | None, int | None]:
    is_shown = counters.input_errors is not None or counters.crc_errors is not None
    return counters.damaged if is_shown else None, counters.received


def _dropped(counters: PortCounters) -> tuple[int | None, int | None]:
    return counters.output_drops, counters.sent


def _suspects(case: FactIndex) -> list[tuple[SwitchEvidence, UsedPort]]:
    """Return the ports whose packet loss could explain the symptoms."""
    if not case.has_symptoms:
        return []
    unexplained = []
    for incident in case.timeline.current:
        kinds = {trigger.kind for trigger in find_triggers(case, incident) if trigger.fit > Fit.WEAK}
        if kinds <= {TriggerKind.BULK_TRANSFER}:
            unexplained.append(incident)
    found = []
    for switch in case.derived(switch_evidence).values():
        for port in switch.ports:
            is_involved = not case.timeline.current or any(map(port.is_affected, unexplained))
            if is_involved and has_carrier(port) is not False:
                found.append((switch, port))
    return found


def _losses(case: FactIndex, read: _Reading) -> Iterator[tuple[Weight, UsedPort, PortCounters, str]]:
    """Yield each suspected port with a significant count, its weight, and the count as text."""
    if not case.all(PortCounters):
        return
    for switch, port in case.derived(_suspects):
        own = [entry for entry in switch.counters if port in switch.used(entry.port)]
        own = [entry for entry in own if read(entry)[0] is not None]
        with_total = [entry for entry in own if read(entry)[1] is not None]
        if not own:
            continue
        last = (with_total or own)[-1]
        count, total = read(last)
        if len(with_total) > 1:
            # Two readings show the present rate. An old count does not rise.
            earlier_count, earlier_total = read(with_total[0])
            if (total or 0) > (earlier_total or 0):
                count, total = (count or 0) - (earlier_count or 0), (total or 0) - (earlier_total or 0)
        if weight := counter_weight(case, count or 0, total):
            # Frames that were lost at some time in the past prove little about a single failure that is over.
            if not port.is_exact or _is_single_past_failure(case):
                weight = min(weight, Weight.SUGGESTS)
            yield weight, port, last, f"{count}" if total is None else f"{count} (against {total} packets)"


def _is_single_past_failure(case: FactIndex) -> bool:
    """Return whether the logs show one ended incident, without the retransmissions of steady loss."""
    incidents = case.timeline.current
    has_retransmits = any(event.kind is EventKind.RETRANSMIT for event in case.timeline.faults)
    return len(incidents) == 1 and not incidents[0].ongoing and not has_retransmits


def find_input_errors(case: FactIndex) -> Iterator[Graded]:
    """Find the cluster's ports that receive damaged frames."""
    for weight, port, counters, count in _losses(case, _damaged):
        finding = RuleFinding(
            text=f"the count of CRC and other input errors of {port.describe()} is {count}",
            facts=(counters,),
            site=port.site,
            title=f"{port.describe()} receives damaged frames",
            remedy=f"replace the cable or the transceivers of {port.describe()}",
        )
        yield weight, finding


def find_output_drops(case: FactIndex) -> Iterator[Graded]:
    """Find the cluster's ports whose output queue overflows."""
    for weight, port, counters, count in _losses(case, _dropped):
        finding = RuleFinding(
            text=f"the count of output drops of {port.describe()} is {count}",
            facts=(counters,),
            site=port.site,
            title=f"{port.describe()} is congested and drops frames",
        )
        yield weight, finding
