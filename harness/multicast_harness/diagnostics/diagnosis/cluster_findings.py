"""Checks on cluster status output: missing nodes and failed links."""

from __future__ import annotations

from multicast_harness.diagnostics.diagnosis.fact_index import Complaint
from multicast_harness.diagnostics.diagnosis.facts import ClusterLink, ClusterSeen
from multicast_harness.diagnostics.diagnosis.findings import Found, found, names


def nodes_are_missing(case: Complaint) -> Found | None:
    """Find nodes that have missing peers or lack quorum, unless several nodes are isolated."""
    lacking = [one for one in case.all(ClusterSeen) if not one.whole]
    return None if _alone(case) else found("; ".join(dict.fromkeys(map(_missing, lacking))), lacking)


def _missing(one: ClusterSeen) -> str:
    at = one.where or one.local or "a node"
    if one.alone:
        return f"{at} sees only itself in the cluster"
    if one.missing:
        return f"{at} has lost contact with {names(one.missing)}"
    return f"{at} is in a cluster partition that has no quorum"


def every_node_is_alone(case: Complaint) -> Found | None:
    """Detect that several nodes are up but each sees only itself."""
    alone = _alone(case)
    return found(f"{names(one.where for one in alone)} each see only themselves in the cluster", alone)


def _alone(case: Complaint) -> tuple[ClusterSeen, ...]:
    """Return the isolated nodes if there are several. Without vote counts, member names are used."""
    single = [one for one in case.all(ClusterSeen) if one.count == 1 and one.where]
    others = {name for one in single for name in one.members}
    alone = tuple(one for one in single if one.alone or len(others) > 1)
    return alone if len({one.where for one in alone}) > 1 else ()


def link_is_faulty(case: Complaint) -> Found | None:
    """Find rings that corosync 2 has marked as faulty."""
    faulty = [one for one in case.all(ClusterLink) if one.faulty]
    return found(f"corosync ring {names(one.link for one in faulty)} is marked as faulty", faulty)


def link_lost_a_node(case: Complaint) -> Found | None:
    """Find corosync 3 links that do not reach some node."""
    cut = [one for one in case.all(ClusterLink) if one.lost]
    nodes = names(number for one in cut for number in one.lost)
    return found(f"corosync link {names(one.link for one in cut)} is disconnected from node {nodes}", cut)
