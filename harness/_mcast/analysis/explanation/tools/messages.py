"""Look up the cluster to which a traced message belongs, and the state of its nodes."""

from collections.abc import Container, Iterator
from dataclasses import replace
from ipaddress import ip_address

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import ClusterAddress
from _mcast.analysis.observations.phrases import describe_address_problem, format_time
from _mcast.analysis.observations.schedule import first_due
from _mcast.plan.types.model import PlanStream
from _mcast.plan.types.outages import find_interface_faults
from _mcast.plan.types.tools import PlanTool
from _mcast.plan.workloads.probe_replies import unicast_stream_number
lazy from _mcast.plan.workloads.corosync import PlanCorosync
from ..model import Explanation
from ..steps import describe_interface_fault
from ..subject import TracedDatagram


def cluster_of(case: TracedDatagram) -> PlanCorosync | None:
    """Return the cluster whose message is traced, or None for other traffic."""
    for tool in case.network.plan.tools:
        if isinstance(tool, PlanCorosync) and case.stream.number in (
            tool.number,
            unicast_stream_number(tool.number),
        ):
            is_pair = case.sender != case.receiver and {case.sender, case.receiver} <= set(tool.hosts)
            return case.network.history.clusters.as_configured(tool, case.at_s) if is_pair else None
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
    return cluster is not None and bool(
        case.network.history.clusters.members(cluster.number, node, case.at_s)
    )


def describe_unusable_address(case: TracedDatagram, interface: str, *, needs_address: bool = True) -> str:
    """State why a host cannot use an interface or its address. Return "" if it can.

    ``needs_address`` is false if the kernel handles the datagram without an address.
    A cluster node needs its address in any case.
    """
    history, host = case.network.history, case.network.hosts[interface]
    needs_address |= case.program == "corosync"
    if fault := describe_interface_fault(history, interface, case.at_s, needs_address=needs_address):
        return fault
    log = history.clusters
    if case.program != "corosync" or not log.is_running(host.owner, case.at_s):
        return ""
    address = str(host.address_for(case.stream.group))
    states = [state for state in log.addresses if state.address == address and state.at_s <= case.at_s]
    if not states or not states[-1].problem:
        return ""
    return describe_address_problem(states[-1].problem, address, states[-1].port)


def is_caused_by_step(history: History, state: ClusterAddress) -> bool:
    """Return whether a timeline step explains the record of an unusable address."""
    host = history.plan.host_with(ip_address(state.address))
    return host is not None and bool(describe_interface_fault(history, host.name, state.at_s))


def with_later_address(history: History, stream: PlanStream, found: Explanation) -> Explanation:
    """Add the first address that either node loses before the end of the same loss, unless it is named."""
    if found.delivered is not False:
        return found
    for at_s, problem in sorted(_address_problems(history, stream, (found.sender, found.receiver))):
        arrivals = history.flow(stream.number, found.sender).heard.get(found.receiver, b"")
        if at_s <= found.at_s or any(arrivals[first_due(stream, found.at_s) : first_due(stream, at_s)]):
            continue
        later = f"Later in the same loss, at {format_time(at_s)}: {problem}."
        return found if problem in found.summary else replace(found, summary=f"{found.summary} {later}")
    return found


def _address_problems(
    history: History, stream: PlanStream, nodes: Container[str]
) -> Iterator[tuple[float, str]]:
    """Yield the time and the description of each address that some nodes of a stream's cluster lose."""
    for state in history.clusters.addresses:
        is_of_cluster = stream.number in (state.tool, unicast_stream_number(state.tool))
        if is_of_cluster and state.problem and state.host in nodes and not is_caused_by_step(history, state):
            yield (
                state.at_s,
                f"{state.host} {describe_address_problem(state.problem, state.address, state.port)}",
            )
    plan = history.plan
    for tool in plan.tools:
        if tool.program != "corosync" or tool.name != stream.name:
            continue
        for host in map(plan.host, plan.changed_interfaces.intersection(name for name, _ in tool.ports)):
            for action, _ in find_interface_faults(plan.actions, host.name):
                fault = describe_interface_fault(history, host.name, action.at_s)
                if fault and (host.owner in nodes or host.name in nodes):
                    yield action.at_s, f"{host.owner} {fault}"


def is_stalled(case: TracedDatagram, cluster: PlanTool) -> bool:
    """Return whether the receiver has lost more of the next messages than can be waiting for the token."""
    flow = case.network.history.flow(case.stream.number, case.sender)
    start = first_due(case.stream, case.at_s)
    end = first_due(case.stream, case.at_s + cluster.period_s + cluster.uneven_s)
    return end <= flow.count and not any(flow.heard.get(case.receiver, b"")[start:end])
