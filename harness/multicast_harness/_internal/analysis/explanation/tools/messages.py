"""Look up the cluster to which a traced message belongs, and the state of its nodes."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from multicast_harness._internal.analysis.observations.history import History
from multicast_harness._internal.analysis.observations.phrases import describe_address_problem, format_time
from multicast_harness._internal.analysis.observations.schedule import first_due
from multicast_harness._internal.plan.types.model import PlanStream
from multicast_harness._internal.plan.workloads.probe_replies import unicast_stream_number
from ..model import Explanation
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


def describe_unusable_address(case: TracedDatagram, interface: str) -> str:
    """State why a cluster node cannot use the address of an interface. Return "" if it can."""
    log, host = case.scene.history.clusters, case.scene.hosts[interface]
    if case.program != "corosync" or not log.is_running(host.owner, case.at_s):
        return ""
    address = str(host.address_for(case.stream.group))
    states = [state for state in log.addresses if state.address == address and state.at_s <= case.at_s]
    if not states or not states[-1].problem:
        return ""
    return describe_address_problem(states[-1].problem, address, states[-1].port)


def with_later_address(history: History, stream: PlanStream, found: Explanation) -> Explanation:
    """Add the first address that either node loses before the end of the same loss, unless it is named."""
    if found.delivered is not False:
        return found
    for state in history.clusters.addresses:
        is_of_cluster = stream.number in (state.tool, unicast_stream_number(state.tool))
        if not is_of_cluster or not state.problem or state.host not in (found.sender, found.receiver):
            continue
        arrivals = history.flow(stream.number, found.sender).heard.get(found.receiver, b"")
        if state.at_s <= found.at_s or any(
            arrivals[first_due(stream, found.at_s) : first_due(stream, state.at_s)]
        ):
            continue
        problem = f"{state.host} {describe_address_problem(state.problem, state.address, state.port)}"
        later = f"Later in the same loss, at {format_time(state.at_s)}: {problem}."
        return found if problem in found.summary else replace(found, summary=f"{found.summary} {later}")
    return found
