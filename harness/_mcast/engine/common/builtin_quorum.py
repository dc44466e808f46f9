"""Create the built-in quorum service of a cluster node and the built-in qnetd server."""

from collections.abc import Iterator

from _mcast.net.protocols.probes.program import Endpoint
from _mcast.net.protocols.quorum.layer import DeviceRoute, QuorumLayer
from _mcast.net.protocols.quorum.qnetd import QNetd
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.plan.workloads.quorum_rules import (
    device_config,
    device_interface,
    device_port,
    find_block,
    quorum_config,
)
from .host_programs import ProgramRole, ScheduledProgram, lives


def create_quorum(plan: Plan, cluster: PlanCorosync, node: str) -> QuorumLayer:
    """Return the quorum service of one node."""
    config, route = quorum_config(cluster, node), None
    if config.device is not None:
        block = find_block(plan, cluster, node)
        route = DeviceRoute(
            local=device_interface(plan, cluster, node).unicast_for(cluster.group),
            server=_server(plan, cluster),
            is_blocked=block is not None and bool(block.rule),
        )
    return QuorumLayer(cluster.hosts.index(node) + 1, config, route)


def qnetd_servers(plan: Plan, cluster: PlanCorosync, installed: bool) -> Iterator[ScheduledProgram]:
    """Yield a qnetd server for each period in which its host is running."""
    del installed
    config = device_config(cluster)
    if config is None or not cluster.qnetd_host:
        return
    for start_s, stop_s, killed in lives(plan, cluster.qnetd_host, 0.0, cluster.stop_s):
        yield ScheduledProgram(
            host=cluster.qnetd_host,
            role=ProgramRole.SERVER,
            program=QNetd(_server(plan, cluster), config, cluster.node_ids),
            start_s=start_s,
            stop_s=stop_s,
            killed=killed,
        )


def _server(plan: Plan, cluster: PlanCorosync) -> Endpoint:
    address = plan.host(cluster.qnetd_host).unicast_for(cluster.group)
    return Endpoint(address=address, port=device_port(plan.tools, cluster))
