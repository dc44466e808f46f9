"""Checks for a quorum loss that followed a deliberate stop, which the cluster should have tolerated."""

from __future__ import annotations

from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding
from _mcast_site.diagnosis.incidents.current_state import has_departures, latest_status
from _mcast_site.diagnosis.incidents.types import Incident
from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.hosts import CorosyncSettings, QuorumDevice
from _mcast_site.facts.names import join_names

_TIE_BREAKERS = ("quorum.two_node", "quorum.auto_tie_breaker")


def stops_of_half(case: FactIndex) -> tuple[Incident, ...]:
    """Return the deliberate stops that have left exactly half of the nodes, together but without quorum.

    The result is empty in any other state. Use it through ``case.derived``.
    """
    stops = tuple(incident for incident in case.timeline.incidents if incident.planned and incident.ongoing)
    stopped = {case.traffic.name_of(incident.nodes[0]) for incident in stops}
    views = [view for view in latest_status(case.facts) if case.traffic.name_of(view.where) not in stopped]
    has_failure = any(incident.ongoing and has_departures(incident) for incident in case.timeline.current)
    if not stops or not views or has_failure:
        return ()
    for view in views:
        size = len(case.traffic.nodes) or (view.expected or 0) - view.qdevice
        if view.quorate is not False or view.count != len(stopped) or size != 2 * len(stopped):
            return ()
    return stops


def find_missing_tie_breaker(case: FactIndex) -> RuleFinding | None:
    """Find a cluster that lost quorum at a deliberate stop, because half of its votes are not a majority."""
    stops = case.derived(stops_of_half)
    views = latest_status(case.facts)
    if not stops or case.traffic.qnetd_host or case.all(QuorumDevice) or any(view.qdevice for view in views):
        return None
    # With unequal votes, the stopped nodes may have held the majority.
    if any(view.votes is not None and 2 * view.votes != view.expected for view in views):
        return None
    configs = case.all(CorosyncSettings)
    for config in configs:
        if any(key in _TIE_BREAKERS and value != "0" for key, value in config.settings):
            return None
    # With two_node, a node that starts alone also lacks quorum. It never loses quorum at a stop, though.
    losses = [event for stop in stops for event in stop.events if event.kind is EventKind.QUORUM_LOST]
    if not (configs or losses):
        return None
    stopped = join_names(stop.nodes[0] for stop in stops)
    survivors = join_names(case.traffic.name_of(view.where or view.local) for view in views) or "the cluster"
    option = "two_node" if len(stops) == 1 else "auto_tie_breaker"
    return RuleFinding(
        text=f"{stopped} left on purpose, and the remaining half of the votes is not a majority",
        facts=(*(stop.trigger for stop in stops), *views, *losses),
        title=(
            f"{survivors} lost quorum because the cluster has neither {option} nor a quorum device; the "
            f"trigger was the deliberate stop of {stopped}"
        ),
        remedy=(
            f"start corosync on {stopped} to restore quorum, and before the next stop add a quorum device, "
            f"or set `{option}: 1` in the quorum section if fencing is configured"
        ),
    )
