"""Look up the cluster to which a traced message belongs."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from multicast_harness._internal.plan.workloads.probe_replies import unicast_stream_number
from ..subject import TracedDatagram

if TYPE_CHECKING:
    from multicast_harness._internal.plan.workloads.corosync import PlanCorosync


def cluster_of(case: TracedDatagram) -> PlanCorosync | None:
    """Return the cluster whose message is traced, or None for other traffic."""
    if not case.scene.plan.tools:
        return None
    from multicast_harness._internal.plan.workloads.corosync import PlanCorosync  # noqa: PLC0415  most plans have no cluster

    for tool in case.scene.plan.tools:
        if isinstance(tool, PlanCorosync) and case.stream.number in (
            tool.number,
            unicast_stream_number(tool.number),
        ):
            is_pair = case.sender != case.receiver and {case.sender, case.receiver} <= set(tool.hosts)
            return case.scene.history.clusters.as_configured(tool, case.at_s) if is_pair else None
    return None


def between_cluster_interfaces(case: TracedDatagram) -> TracedDatagram:
    """Replace the sender and receiver with their interfaces on the cluster's first link.

    Traffic that does not belong to a cluster is returned unchanged.
    """
    cluster = cluster_of(case)
    if cluster is None:
        return case
    interfaces = dict(zip(cluster.hosts, cluster.endpoints(cluster.knet.links[0]), strict=True))
    return replace(case, sender=interfaces[case.sender], receiver=interfaces[case.receiver])


def is_in_ring(case: TracedDatagram, node: str) -> bool:
    """Return whether the datagram is a cluster's message, and corosync on a node has formed a ring."""
    cluster = cluster_of(case)
    return cluster is not None and bool(case.scene.history.clusters.members(cluster.number, node, case.at_s))
