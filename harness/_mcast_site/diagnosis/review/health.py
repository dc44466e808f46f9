"""Decide whether the input shows that the cluster works, as opposed to merely showing no fault."""

from __future__ import annotations

from _mcast_site.facts.cluster import ClusterLink, ClusterSeen
from ..fact_index import FactIndex
from ..incidents.current_state import SAME_STATE_S, is_whole_now, latest_status
from ..topics.hosts.endpoints import flow_endpoints
from ..topics.vrrp.state import has_one_master


def shows_health(case: FactIndex, *, counts_probes: bool = True) -> bool:
    """Return whether a status output, a log or a probe shows that the nodes communicate.

    If the user has specified flows, only a capture on each receiver shows that.
    """
    if any(flow.is_specified for flow in case.traffic.flows):
        ends = case.derived(flow_endpoints)
        reached = {(end.flow, end.host.name) for end in ends if end.arrivals and end.joined}
        wanted = {(flow, host) for flow in case.traffic.flows for host in flow.receivers or ("",)}
        return wanted <= reached
    return (
        shows_all_members(case)
        or _reaches_all_nodes(case)
        or (counts_probes and bool(case.loss_free_pairs))
        or _ends_with_members(case)
        or shows_working_routers(case)
    )


def shows_working_routers(case: FactIndex) -> bool:
    """Return whether the input concerns VRRP instead of corosync, and each virtual router has one master."""
    return not case.traffic.has_cluster and has_one_master(case)


def shows_all_members(case: FactIndex) -> bool:
    """Return whether a status output accounts for every vote or every configured node."""
    return any(_is_full(view, len(case.traffic.nodes)) for view in latest_status(case.facts))


def is_undisturbed(case: FactIndex) -> bool:
    """Return whether the status outputs show the whole cluster, and the logs show no incident."""
    timeline = case.timeline
    if timeline.current or any(incident.ongoing for incident in timeline.incidents) or case.has_symptoms:
        return False
    return shows_all_members(case) and is_whole_now(case.facts, case.traffic)


def outdated_status(case: FactIndex) -> set[ClusterSeen]:
    """Return the status outputs that are superseded by a later, healthy output from the same node.

    The later output must show all members and the same number of expected votes. The order is determined from
    the timestamps, which are compared only within one node because clocks and time zones can differ. Within a
    file, the line order must agree with the timestamps.
    """
    latest = latest_status(case.facts)
    if not all(_is_full(view, len(case.traffic.nodes)) for view in latest):
        return set()
    newest = {(view.where, view.local): view for view in latest if view.where or view.local}
    return {
        old
        for old in case.all(ClusterSeen)
        if (new := newest.get((old.where, old.local)))
        and old.local_time_s
        and (new.local_time_s or 0) - old.local_time_s > SAME_STATE_S
        and (new.cluster, new.expected) == (old.cluster, old.expected)
        and not (old.at and new.at and old.at.source == new.at.source and old.at.line > new.at.line)
    }


def _is_full(view: ClusterSeen, configured: int) -> bool:
    if not view.is_complete:
        return False
    if configured and view.count:
        return view.count >= configured
    # A single vote is inconclusive, because an isolated node's expected votes can be lowered to 1.
    present = view.count if view.votes is None else view.votes
    return view.expected is not None and (present or 0) >= max(view.expected, 2)


def _reaches_all_nodes(case: FactIndex) -> bool:
    """Return whether a kronosnet link reaches all configured peers.

    The configured node list is required, because the link status may have been shortened.
    """
    reached = max((len(link.reached) for link in case.all(ClusterLink)), default=0)
    return case.traffic.transport == "knet" and 0 < len(case.traffic.nodes) - 1 <= reached


def _ends_with_members(case: FactIndex) -> bool:
    last = {state.node: state for state in case.timeline.states if state.running}
    return any(len(state.members or ()) > 1 and state.quorate is not False for state in last.values())
