"""Checks for cluster services that run but make no progress."""

from __future__ import annotations

from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import make_finding
from _mcast_site.facts.event_kinds import CPG_BLOCKED, EventKind
from _mcast_site.facts.text import name_node, name_nodes
from .log_findings import Findings, cite, describe


def find_stalled_procedures(case: FactIndex) -> Findings:
    """Find procedures that did not complete within their time limit."""
    for unfinished in case.timeline.unfinished:
        start = unfinished.start
        if unfinished.is_stalled:
            time = case.timeline.format_time(start.time_s)
            yield make_finding(
                f"on {name_nodes([start.where])} at {time}, {unfinished.describe()}",
                (start,),
                site=FaultSite(host=name_node(start.where)),
                title=f"{start.procedure.label.format(start.target)} stalled",
                command=start.procedure.command,
            )


def find_blocked_messages(case: FactIndex) -> Findings:
    """Find incidents in which pmxcfs could not send messages, and for which no log of corosync is given."""
    for incident in case.timeline.current:
        events = [event for event in incident.events if event.detail == CPG_BLOCKED]
        if events and all(event.kind is EventKind.SERVICE_ERROR for event in incident.events):
            yield make_finding(describe(case.timeline, events[0]), cite(events))
