"""Checks on cluster status output: missing nodes and failed links."""

from __future__ import annotations

from multicast_harness.diagnostics.diagnosis.fact_index import Complaint
from multicast_harness.diagnostics.diagnosis.facts import ClusterLink, ClusterSeen
from multicast_harness.diagnostics.diagnosis.findings import Found, found, names


def nodes_are_missing(case: Complaint) -> Found | None:
    """Find nodes that have missing peers or lack quorum, unless several nodes are isolated."""
    missing = [view for view in case.all(ClusterSeen) if not view.whole]
    return (
        None
        if _isolated_nodes(case)
        else found("; ".join(dict.fromkeys(map(_describe_missing, missing))), missing)
    )


def _describe_missing(view: ClusterSeen) -> str:
    at = view.where or view.local or "a node"
    if view.alone:
        return f"{at} sees only itself in the cluster"
    if view.missing:
        return f"{at} has lost contact with {names(view.missing)}"
    return f"{at} is in a cluster partition that has no quorum"


def every_node_is_alone(case: Complaint) -> Found | None:
    """Detect that several nodes are up but each sees only itself."""
    alone = _isolated_nodes(case)
    return found(f"{names(view.where for view in alone)} each see only themselves in the cluster", alone)


def _isolated_nodes(case: Complaint) -> tuple[ClusterSeen, ...]:
    """Return the isolated nodes if there are several. Without vote counts, member names are used."""
    single = [view for view in case.all(ClusterSeen) if view.count == 1 and view.where]
    others = {name for view in single for name in view.members}
    alone = tuple(view for view in single if view.alone or len(others) > 1)
    return alone if len({view.where for view in alone}) > 1 else ()


def link_is_faulty(case: Complaint) -> Found | None:
    """Find rings that corosync 2 has marked as faulty."""
    faulty = [link for link in case.all(ClusterLink) if link.faulty]
    return found(f"corosync ring {names(link.link for link in faulty)} is marked as faulty", faulty)


def link_lost_a_node(case: Complaint) -> Found | None:
    """Find corosync 3 links that do not reach some node."""
    cut = [link for link in case.all(ClusterLink) if link.lost]
    nodes = names(number for link in cut for number in link.lost)
    return found(f"corosync link {names(link.link for link in cut)} is disconnected from node {nodes}", cut)
