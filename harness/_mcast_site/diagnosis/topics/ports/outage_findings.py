"""Checks on the restarts of switches, on link losses, and on ports that block after their link returns."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from _mcast_site.diagnosis.advice import is_provided
from _mcast_site.diagnosis.cause_types import LINK_AFTER_RESTART, FaultSite, Provided
from _mcast_site.diagnosis.cluster_ports import ClusterPorts
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding
from _mcast_site.diagnosis.graded_findings import Graded
from _mcast_site.diagnosis.incidents.context import onset_time
from _mcast_site.diagnosis.incidents.querier_absence import find_querier_absence
from _mcast_site.diagnosis.incidents.switch_clock import (
    DETECTION_S,
    NEAR_S,
    TOLERANCE_S,
    carrier_loss,
    collection_time,
    fits_restart,
)
from _mcast_site.diagnosis.incidents.switch_evidence import SwitchEvidence, UsedPort, switch_evidence
from _mcast_site.diagnosis.incidents.switch_triggers import PortOutage, ran_throughout, switch_views
from _mcast_site.diagnosis.incidents.types import Incident
from _mcast_site.diagnosis.rule_types import Weight
from _mcast_site.facts.event_kinds import FENCING_EVENTS
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Fact
from _mcast_site.facts.switch_state import PortState, SwitchEvent
from _mcast_site.facts.text import format_duration
from _mcast_site.model.port_index import member_vlans
from _mcast_site.model.port_trees import port_tree, trunk_trees
from ..hosts import log_host_findings as host_logs


def _links_through(switch: SwitchEvidence) -> list[str]:
    """Return the corosync links on which some node has no other port than the one on a switch."""
    return sorted({port.link for port in switch.ports if port.link and not port.is_redundant})


def _redundancy_advice(case: FactIndex, incident: Incident) -> str:
    """Return the change that would let the cluster survive the outage of a switch."""
    failed = {str(outage.link) for outage in incident.outages if outage.link is not None}
    links = failed | {str(link) for node in case.traffic.nodes for link, _ in node.addresses}
    if len(links) < 2 and is_provided(case, Provided.SINGLE_LINK_TRANSPORT):
        return f"add a second corosync link through another switch, {LINK_AFTER_RESTART}"
    if len(links) < 2:
        return (
            "add a second corosync link through another switch (corosync 3 activates it with "
            "`corosync-cfgtool -R`)"
        )
    if failed and failed < links:
        return "keep the corosync links on separate switches"
    return f"move corosync link {max(links)} to another switch, with a separate power supply"


def _persists(case: FactIndex, end_s: float | None) -> bool:
    """Return whether the failure outlasted an outage that ended at a time, although no node was fenced."""
    if end_s is None or any(event.kind in FENCING_EVENTS for event in case.timeline.faults):
        return False
    is_ongoing = any(incident.ongoing for incident in case.timeline.current)
    return is_ongoing and collection_time(case) - end_s > NEAR_S


def find_restarts(case: FactIndex) -> Iterator[Graded]:
    """Find the switches whose log, uptime or nodes show a restart during an incident."""
    for incident in reversed(case.timeline.current):
        absence = find_querier_absence(case, incident)
        for view in switch_views(case, incident):
            # The restart of a switch that only sends the queries has a separate cause.
            if (restart := view.restart) is None or (absence and absence.querier == view.switch.name):
                continue
            name, links = view.switch.name, _links_through(view.switch)
            is_logged = isinstance(restart.evidence[0], SwitchEvent)
            title = f"{name} restarted"
            if restart.start_s is not None and restart.end_s is not None:
                title += f" and was down for {format_duration(restart.end_s - restart.start_s)}"
            if restart.is_inferred:
                title = f"{name} restarted, lost power or disabled its ports"
            if len(links) > 1:
                title += (
                    f", and {'both' if len(links) == 2 else 'the'} corosync links {join_names(links)} use it"
                )
            text = f"{name} logged a restart" if is_logged else f"the uptime of {name} shows a restart"
            if restart.is_inferred:
                text = f"all nodes on {name} lost their carrier together, in an outage"
            finding = RuleFinding(
                text=f"{text} that fits the failure at {case.timeline.format_time(incident.start_s)}",
                facts=restart.evidence,
                site=FaultSite(switch=name),
                title=title,
                command="show version",
                at=f"on {name}",
                tells="the reason for the last reload distinguishes a power failure, a crash and a command",
                remedy=_redundancy_advice(case, incident),
            )
            weight = Weight.PROVES if restart.is_timed else Weight.POINTS
            yield Weight.SUGGESTS if _persists(case, restart.end_s) else weight, finding


def find_shared_outages(case: FactIndex) -> Iterator[RuleFinding]:
    """Find nodes that lost their carrier together, with advice that allows for the switch's output."""
    for finding in filter(None, host_logs.find_shared_carrier_losses(case)):
        incident = next(entry for entry in case.timeline.current if finding.facts[0] in entry.events)
        advice = _redundancy_advice(case, incident)
        views = [view for view in switch_views(case, incident) if fits_restart(view.switch, incident)]
        if any(view.restart for view in views):
            yield replace(finding, title="", remedy=advice)
        elif views and all(ran_throughout(case, view.switch, incident) for view in views):
            names = join_names(view.switch.name for view in views)
            yield replace(
                finding, title=f"the ports of {names} went down together, without a restart", remedy=advice
            )
        elif any(view.switch.logs for view in views):
            yield replace(
                finding,
                command="show version",
                tells="the uptime shows whether the switch restarted, which its log does not show",
                remedy=advice,
            )
        else:
            yield replace(finding, remedy=f"find the reason for the outage in the switch's log, and {advice}")


def _outages_by_port(case: FactIndex, state: PortState) -> dict[UsedPort, list[PortOutage]]:
    found: dict[UsedPort, list[PortOutage]] = {}
    for incident in case.timeline.current:
        for view in switch_views(case, incident):
            for outage in view.outages:
                if outage.failure.state is state:
                    found.setdefault(outage.port, []).append(outage)
    return found


def _outage_finding(case: FactIndex, outages: list[PortOutage], action: str, remedy: str) -> RuleFinding:
    """Describe the outages of one port."""
    first = outages[0]
    title = f"{first.port.describe()} {action}"
    if len(outages) > 1:
        title += f" {len(outages)} times"
    elif first.end_s is not None:
        title += f" for {format_duration(first.end_s - first.start_s)}"
    return RuleFinding(
        text=f"{title} at {case.timeline.format_time(first.start_s)}",
        facts=tuple(event for outage in outages for event in outage.evidence),
        site=first.port.site,
        title=title,
        remedy=remedy,
    )


def find_link_losses(case: FactIndex) -> Iterator[Graded]:
    """Find the cluster's ports that a switch logged as down at the onset of an incident."""
    for port, outages in _outages_by_port(case, PortState.DOWN).items():
        remedy = f"check the cable and the transceivers of {port.describe()}"
        finding = _outage_finding(case, outages, "lost its link", remedy)
        # Without the node's own log, the node may have been switched off or reset.
        has_log = not port.node or any(event.where == port.node for event in case.timeline.faults)
        is_decisive = (has_log or outages[0].is_brief) and not _persists(case, outages[-1].end_s)
        yield Weight.POINTS if is_decisive else Weight.SUGGESTS, finding


def find_logged_shutdowns(case: FactIndex) -> Iterator[RuleFinding]:
    """Find the cluster's ports that an administrator shut down at the onset of an incident."""
    for outages in _outages_by_port(case, PortState.SHUT_DOWN).values():
        is_over = outages[-1].end_s is not None
        remedy = "put the node into maintenance before its switch port is shut down" if is_over else ""
        yield _outage_finding(case, outages, "was shut down", remedy)


def find_blocking_ports(case: FactIndex) -> Iterator[Graded]:
    """Find ports on which spanning tree kept corosync's link down after the carrier had returned."""
    for incident in reversed(case.timeline.current):
        for switch in case.derived(switch_evidence).values():
            for port in switch.ports:
                if port.node and port.is_exact and port.is_affected(incident):
                    yield from _blocking(case, incident, port)


def _link_return(
    case: FactIndex, incident: Incident, port: UsedPort
) -> tuple[float, float, tuple[Fact, ...]] | None:
    """Return the times at which a port lost and regained its link at the onset, and the evidence."""
    loss = carrier_loss(case, incident, port)
    if loss is not None and loss.end is not None:
        return loss.start_s, loss.end_s or 0, (loss.start, loss.end)
    for view in switch_views(case, incident):
        for outage in view.outages:
            if outage.port == port and outage.end_s is not None:
                return outage.start_s, outage.end_s, outage.evidence
    return None


def _blocking(case: FactIndex, incident: Incident, port: UsedPort) -> Iterator[Graded]:
    table = case.derived(ClusterPorts).switches.get(port.switch)
    flap = _link_return(case, incident, port)
    if table is None or port.settings is None or flap is None:
        return
    tree = port_tree(table.device, port.settings, member_vlans(port.settings))
    down_s, up_s, evidence = flap
    others = trunk_trees(case.derived(ClusterPorts).index.devices.values(), member_vlans(port.settings))
    # Any switch may be the root, so the delay is the longest one that the time of the recovery permits.
    delays_s = sorted({tree.host_delay_s(root.forward_delay_s) for root in (tree, *others) if root.runs})
    possible_s = [
        delay_s for delay_s in delays_s if _blocking_weight(incident, port, up_s + delay_s) is not None
    ]
    delay_s = max(possible_s or delays_s, default=0.0)
    is_fail_back = port.is_redundant and onset_time(incident) > up_s
    if not tree.blocks or tree.auto_edge or (up_s - down_s >= delay_s and not is_fail_back):
        return
    weight = _blocking_weight(incident, port, up_s + delay_s)
    title = (
        f"{port.describe()} lost its link for {format_duration(up_s - down_s)}, and then blocked for "
        f"{delay_s:g} s because it lacks portfast"
    )
    finding = RuleFinding(
        text=(
            f"the link of {port.describe()} returned at {case.timeline.format_time(up_s)}, but the port "
            f"is not an edge port, so spanning tree blocked it for {delay_s:g} s"
        ),
        facts=(*evidence, table.cite(port.settings.line("port"))),
        site=port.site,
        title=title,
        command=f"show spanning-tree interface {port.settings.name} detail",
        at=f"on {port.switch}",
        remedy=f"enable portfast (edge port) on {port.settings.name} of {port.switch}",
    )
    yield weight, finding


def _blocking_weight(incident: Incident, port: UsedPort, forwards_s: float) -> Weight | None:
    """Compare the recovery of corosync with the time at which a blocked port would begin to forward."""
    ends = []
    for outage in incident.outages:
        is_own = port.node in {outage.node, outage.peer} and port.link in {"", str(outage.link)}
        if is_own and outage.end_s is not None:
            ends.append(outage.end_s)
    ends = ends or [event.time_s or 0 for event in incident.events if port.node in event.joined]
    if ends and min(ends) < forwards_s - TOLERANCE_S:
        return None
    if ends and min(ends) <= forwards_s + DETECTION_S:
        return Weight.PROVES
    # A node that was fenced in the meantime cannot show when the port began to forward.
    for event in incident.events:
        is_reset = event.kind in FENCING_EVENTS and (event.peer or event.where) == port.node
        if is_reset and (event.time_s or 0) <= forwards_s + DETECTION_S:
            return Weight.POINTS
    return None
