"""Checks on cluster status output: missing nodes and failed links."""

from __future__ import annotations

from dataclasses import replace

from _mcast_site.diagnosis.advice import absent_node_remedy
from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding, make_finding
from _mcast_site.diagnosis.incidents.current_state import latest_status
from _mcast_site.facts.cluster import ClusterLink, ClusterSeen
from _mcast_site.facts.names import join_names


def find_missing_nodes(case: FactIndex) -> RuleFinding | None:
    """Find cluster nodes that report missing peers or lack quorum.

    The check does not apply if several nodes each see only themselves.
    """
    missing = [view for view in case.all(ClusterSeen) if not view.is_complete]
    return (
        None
        if _isolated_nodes(case)
        else make_finding("; ".join(dict.fromkeys(map(_describe_missing, missing))), missing)
    )


def find_absent_members(case: FactIndex) -> RuleFinding | None:
    """Like ``find_missing_nodes``, but worded for a cluster on which no probe was run."""
    finding = find_missing_nodes(case)
    if finding is None or case.traffic.probes:
        return finding
    views = case.all(ClusterSeen)
    missing = {name for view in views for name in view.missing}
    if missing and missing <= {name for view in views if view.missing for name in view.members}:
        return None  # Each side of a split reports the other as missing, so both are running.
    running = {case.traffic.node(view.where or view.local) for view in latest_status(case.facts)}
    if case.traffic.nodes and running.issuperset(case.traffic.nodes):
        return None  # Only a node on which corosync is running can report its membership.
    return replace(
        finding,
        title="a node is down or unreachable, or corosync is not running on it",
        command="ping NODE; systemctl status corosync",
        tells="ping shows whether the host is reachable, and systemctl shows whether corosync is running",
        remedy=absent_node_remedy(case),
    )


def _describe_missing(view: ClusterSeen) -> str:
    at = view.where or view.local or "a node"
    if view.is_isolated:
        return f"{at} sees only itself in the cluster"
    if view.missing:
        return f"{at} has lost contact with {join_names(view.missing)}"
    return f"{at} is in a cluster partition that has no quorum"


def find_isolated_nodes(case: FactIndex) -> RuleFinding | None:
    """Detect that several nodes are up but each sees only itself."""
    alone = _isolated_nodes(case)
    return make_finding(
        f"{join_names(view.where for view in alone)} each see only themselves in the cluster", alone
    )


def _isolated_nodes(case: FactIndex) -> tuple[ClusterSeen, ...]:
    """Return the cluster status of each node that sees no other cluster members.

    The result is empty unless there are several such nodes. If the status output contains no vote counts,
    isolation is inferred from the member names.
    """
    single = [view for view in case.all(ClusterSeen) if view.count == 1 and view.where]
    others = {name for view in single for name in view.members}
    alone = tuple(view for view in single if view.is_isolated or len(others) > 1)
    return alone if len({view.where for view in alone}) > 1 else ()


def find_faulty_rings(case: FactIndex) -> RuleFinding | None:
    """Find rings that corosync 2 has marked as faulty."""
    faulty = [link for link in case.all(ClusterLink) if link.faulty]
    return make_finding(
        f"corosync ring {join_names(link.link for link in faulty)} is marked as faulty", faulty
    )


def find_disconnected_links(case: FactIndex) -> list[RuleFinding | None]:
    """Find corosync 3 links on which at least one node is unreachable."""
    if case.traffic.transport == "udp":
        return []  # with udp, the link status only mirrors the membership, which also depends on multicast
    cut = [link for link in case.all(ClusterLink) if link.lost]
    names = case.traffic.name_of
    return [
        make_finding(
            (f"link {link.link}" if link.link else "a link")
            + f" of {link.where or 'a node'} is disconnected from "
            + join_names(map(names, link.lost)),
            (link,),
            site=FaultSite(
                host=link.where, peer=names(link.lost[0]) if len(link.lost) == 1 else "", link=link.link
            ),
        )
        for link in sorted(cut, key=lambda link: -len(link.lost))
    ]
