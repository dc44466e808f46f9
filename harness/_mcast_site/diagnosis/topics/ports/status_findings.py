"""Checks on the state of the switch ports that the cluster uses, including error-disabled ports."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from dataclasses import dataclass

from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding
from _mcast_site.diagnosis.graded_findings import Graded
from _mcast_site.diagnosis.incidents.current_state import is_whole_now
from _mcast_site.diagnosis.incidents.switch_evidence import (
    SwitchEvidence,
    UsedPort,
    is_same_port,
    switch_evidence,
)
from _mcast_site.diagnosis.incidents.switch_triggers import switch_views
from _mcast_site.diagnosis.rule_types import Weight
from _mcast_site.facts.disable_reasons import DISABLE_REASONS
from _mcast_site.facts.switch_state import PortState, PortStatus, SwitchEvent, SwitchEventKind
from ..hosts.host_paths import ConnectionHealth

Report = PortStatus | SwitchEvent


@dataclass(frozen=True, slots=True, kw_only=True)
class FailedPort:
    """A port of the cluster that is not up now. ``reports`` holds the outputs that show this."""

    switch: SwitchEvidence
    port: UsedPort
    state: PortState
    reports: tuple[Report, ...]


def has_carrier(port: UsedPort) -> bool | None:
    """Return whether the node shows a carrier on all NICs that may lead to a port, or None if unknown."""
    if port.path is None or not port.nics:
        return None
    return all(port.path.host.interfaces[nic].is_working for nic in port.nics)


def failed_ports(case: FactIndex) -> list[FailedPort]:
    """Return the cluster's ports that are not up according to the switch. Use ``case.derived``."""
    found = []
    for switch in case.derived(switch_evidence).values():
        for port in switch.ports:
            if reports := _failure_reports(switch, port):
                state = reports[-1].state
                assert state is not None
                found.append(FailedPort(switch=switch, port=port, state=state, reports=reports))
    return found


def _failure_reports(switch: SwitchEvidence, port: UsedPort) -> tuple[Report, ...]:
    """Return the outputs which show that a port is not up. The last output is the most specific."""
    statuses = [status for status in switch.statuses if port in switch.used(status.port)]
    logged = _last_disabling(switch, port)
    if not statuses:
        # The log may be incomplete, so the node must confirm that the port is still down.
        return logged if has_carrier(port) is False else ()
    if statuses[-1].state is PortState.UP:
        return ()
    # Only some tables distinguish a disabled port from one without a link.
    if disabled := [status for status in statuses if status.state is PortState.ERROR_DISABLED]:
        return (*disabled, *logged)
    if statuses[-1].state is PortState.DOWN:
        return (statuses[-1], *logged)
    return (statuses[-1],)


def _last_disabling(switch: SwitchEvidence, port: UsedPort) -> tuple[SwitchEvent, ...]:
    """Return the latest message that disabled a port, unless a link-up or a restart followed."""
    for event in reversed(switch.events):
        is_own = port in switch.used(event.port)
        if event.kind is SwitchEventKind.RESTARTED or (is_own and event.state is PortState.UP):
            break
        if is_own and event.state is PortState.ERROR_DISABLED:
            return (event,)
    return ()


def _weight(case: FactIndex, port: UsedPort) -> Weight | None:
    """Weigh a port that is not up. The output of the switch can be older than the output of the node."""
    carrier = has_carrier(port)
    if carrier:
        return None
    if carrier is False:
        return Weight.PROVES if port.is_exact else Weight.POINTS
    if is_whole_now(case.facts, case.traffic) or (not case.has_symptoms and (case.is_healthy or case.pairs)):
        return None
    return Weight.POINTS if port.is_exact and not port.is_redundant else Weight.SUGGESTS


def _disabled_finding(
    switch: SwitchEvidence, site: FaultSite, reports: tuple[Report, ...], *, is_current: bool
) -> RuleFinding:
    keys = [report.reason for report in reports if report.reason]
    key = next((key for key in keys if key in DISABLE_REASONS), "")
    place = f"{site.port} on {switch.name}" + (f" (to {site.host})" if site.host else "")
    command, tells = f"show interface {shlex.quote(site.port)}", ""
    if reason := DISABLE_REASONS.get(key):
        title, remedy = f"{reason.feature} disabled {place}", reason.remedy
        text = f"{title}, because {reason.condition}"
    elif keys:
        title = text = f"{place} was error-disabled for the reason {keys[0]}"
        remedy = f"remove the condition that {switch.name} reports as {keys[0]}"
    else:
        title = text = f"{place} is error-disabled"
        state = "errdisabled" if switch.platform == "arista-eos" else "err-disabled"
        command, tells = f"show interface status {state}", "the last column states the reason"
        remedy = f"remove the reason that `{command}` states"
    if is_current:
        remedy += f", then re-enable {site.port} on {switch.name}"
    else:
        remedy += f", so that {switch.name} does not disable {site.port} again"
    return RuleFinding(
        text=text,
        facts=reports,
        site=site,
        title=title,
        command=command,
        at=f"on {switch.name}",
        tells=tells,
        remedy=remedy,
    )


def find_error_disabled_ports(case: FactIndex) -> Iterator[Graded]:
    """Find the cluster's ports that a switch has disabled, now or at the onset of an incident."""
    current = set()
    for failed in case.derived(failed_ports):
        if failed.state is PortState.ERROR_DISABLED and (weight := _weight(case, failed.port)):
            current.add(failed.port)
            yield weight, _disabled_finding(failed.switch, failed.port.site, failed.reports, is_current=True)
    for incident in reversed(case.timeline.current):
        for view in switch_views(case, incident):
            for outage in view.outages:
                if outage.failure.state is PortState.ERROR_DISABLED and outage.port not in current:
                    is_current = outage.end_s is None and incident.ongoing and not has_carrier(outage.port)
                    finding = _disabled_finding(
                        view.switch, outage.port.site, outage.evidence, is_current=is_current
                    )
                    yield Weight.PROVES, finding
    # Without the cabling, any disabled port may be the one that the cluster lacks.
    for switch in case.derived(switch_evidence).values():
        if switch.ports or case.is_healthy:
            continue
        logged = [event for event in switch.events if event.state is PortState.ERROR_DISABLED]
        for status in switch.statuses:
            if status.state is PortState.ERROR_DISABLED:
                own = [event for event in logged if is_same_port(event.port, status.port)]
                site = FaultSite(switch=switch.name, port=status.port)
                yield Weight.FITS, _disabled_finding(switch, site, (status, *own[-1:]), is_current=True)


def find_shut_down_ports(case: FactIndex) -> Iterator[Graded]:
    """Find the cluster's ports that the status output shows as shut down by an administrator."""
    for failed in case.derived(failed_ports):
        if failed.state is PortState.SHUT_DOWN:
            port, text = failed.port, f"{failed.port.describe()} is shut down"
            remedy = f"enable {port.port} on {port.switch}"
            finding = RuleFinding(text=text, facts=failed.reports, site=port.site, title=text, remedy=remedy)
            yield _weight(case, port), finding


def find_ports_without_link(case: FactIndex) -> Iterator[Graded]:
    """Find the cluster's ports that have no link, unless the node's own output shows the state of its NIC."""
    for failed in case.derived(failed_ports):
        port = failed.port
        is_working = port.path is not None and port.path.health is ConnectionHealth.WORKING
        if failed.state is PortState.DOWN and has_carrier(port) is None and not is_working:
            text = f"{port.describe()} has no link"
            remedy = f"check the cable of {port.describe()}, and that the device at its other end is running"
            finding = RuleFinding(text=text, facts=failed.reports, site=port.site, title=text, remedy=remedy)
            weight = _weight(case, port)
            if weight is not None and port.node:
                weight = Weight.SUGGESTS  # A node that is switched off has no link either.
            yield weight, finding
