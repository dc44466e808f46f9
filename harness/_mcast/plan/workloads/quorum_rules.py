"""The quorum rules of each node in a planned cluster, and firewall checks for connections to qnetd."""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from _mcast.config.cluster import QuorumDevice, QuorumOptions
from _mcast.net.protocols.firewall.names import PROTOCOLS
from _mcast.net.protocols.firewall.packet import ConntrackState, Direction, Packet
from _mcast.net.protocols.quorum.config import DeviceConfig, QuorumConfig
from ..path_firewalls import host_verdict
from ..topology.next_hops import Routes
from ..types.model import Plan, PlanHost
from ..types.tools import PlanTool
from .corosync import PlanCorosync

_CLIENT_PORT = 40001
_PACKET_BYTES = 60


@dataclass(frozen=True, slots=True, kw_only=True)
class FirewallBlock:
    """A firewall on ``host`` that drops a connection to qnetd. ``rule`` is empty if that is uncertain."""

    host: str
    rule: str


def quorum_config(cluster: PlanCorosync, node: str) -> QuorumConfig:
    """Return the quorum settings of one node."""
    own = cluster.on(node)
    options = own.quorum if cluster.qnetd_host else replace(own.quorum, device=None)
    config = convert_options(options, node_ids=cluster.node_ids, votes=own.votes, two_node=own.two_node)
    return replace(config, config_version=own.config_version)


def convert_options(
    options: QuorumOptions, *, node_ids: tuple[int, ...], votes: tuple[int, ...], two_node: bool
) -> QuorumConfig:
    """Return the settings of votequorum for the options and the node list of a configuration file."""
    return QuorumConfig(
        node_ids=node_ids,
        votes=votes,
        expected_votes=options.expected_votes,
        two_node=two_node,
        wait_for_all=options.wait_for_all,
        last_man_standing=options.last_man_standing,
        last_man_standing_window_s=options.last_man_standing_window_s,
        auto_tie_breaker=options.auto_tie_breaker_node if options.auto_tie_breaker else None,
        allow_downscale=options.allow_downscale,
        device=_convert_device(options.device),
    )


def device_config(cluster: PlanCorosync) -> DeviceConfig | None:
    """Return the settings of the quorum device, or None if there is none."""
    return _convert_device(cluster.quorum.device)


def _convert_device(device: QuorumDevice | None) -> DeviceConfig | None:
    if device is None:
        return None
    return DeviceConfig(
        algorithm=device.algorithm,
        tie_breaker=device.tie_breaker,
        votes=device.votes,
        timeout_s=device.timeout_s,
        sync_timeout_s=device.sync_timeout_s,
        connect_timeout_s=device.connect_timeout_s,
        keeps_active_partition=device.keep_active_partition_tie_breaker,
    )


def device_users(cluster: PlanCorosync) -> tuple[str, ...]:
    """Return the nodes that connect to qnetd."""
    return tuple(node for node in cluster.hosts if cluster.qnetd_host and cluster.on(node).quorum.device)


def device_interface(plan: Plan, cluster: PlanCorosync, node: str) -> PlanHost:
    """Return the interface through which a node reaches qnetd."""
    host = plan.host(node)
    if len(plan.interfaces_of(host.owner)) == 1:
        return host
    server = plan.host(cluster.qnetd_host).unicast_for(cluster.group)
    return plan.host(Routes(plan.hosts, plan.switches, plan.links_after(0)).interface(host, server))


def device_port(tools: tuple[PlanTool, ...], cluster: PlanCorosync) -> int:
    """Return the UDP port of the built-in qnetd. Clusters that share a qnetd host use consecutive ports."""
    earlier = tools[: [tool.number for tool in tools].index(cluster.number)]
    shared = [
        tool for tool in earlier if isinstance(tool, PlanCorosync) and tool.qnetd_host == cluster.qnetd_host
    ]
    return _port(cluster) + len(shared)


def stand_in_ports(tools: tuple[PlanTool, ...], tcp_port: int | None) -> tuple[int, ...]:
    """Return the UDP ports of the built-in qnetd servers that stand in for a TCP port, or for any if None."""
    clusters = (tool for tool in tools if isinstance(tool, PlanCorosync) and tool.qnetd_host)
    return tuple(device_port(tools, cluster) for cluster in clusters if tcp_port in {None, _port(cluster)})


def find_block(
    plan: Plan, cluster: PlanCorosync, node: str, *, protocol: str = "tcp"
) -> FirewallBlock | None:
    """Return the host firewall that drops a node's connection to qnetd, or None if it passes.

    If ``protocol`` is "udp", check the datagrams that the built-in quorum device sends instead of TCP.
    """
    if not any(host.firewall for host in plan.hosts):
        return None
    uncertain = None
    for sender, receiver, packet in connection_packets(plan, cluster, node, protocol):
        for host, direction in ((sender, Direction.OUT), (receiver, Direction.IN)):
            interface = "lo" if sender.owner == receiver.owner else host.interface
            verdict = host_verdict(plan, host, direction, replace(packet, interface=interface))
            if not verdict.is_certain:
                uncertain = FirewallBlock(host=host.owner, rule="")
            elif not verdict.passes:
                return FirewallBlock(host=host.owner, rule=verdict.by)
    return uncertain


def connection_packets(
    plan: Plan, cluster: PlanCorosync, node: str, protocol: str
) -> Iterator[tuple[PlanHost, PlanHost, Packet]]:
    """Yield the first three packets of a node's connection to qnetd, each with its sender and receiver."""
    client, server = device_interface(plan, cluster, node), plan.host(cluster.qnetd_host)
    ends = (
        (client, _CLIENT_PORT),
        (server, _port(cluster) if protocol == "tcp" else device_port(plan.tools, cluster)),
    )
    for ((sender, source_port), (receiver, port)), state in (
        (ends, ConntrackState.NEW),
        (ends[::-1], ConntrackState.ESTABLISHED),
        (ends, ConntrackState.ESTABLISHED),
    ):
        packet = Packet(
            protocol=PROTOCOLS[protocol],
            source=sender.unicast_for(cluster.group),
            destination=receiver.unicast_for(cluster.group),
            source_port=source_port,
            destination_port=port,
            hops=64,
            size=_PACKET_BYTES,
            state=state,
        )
        yield sender, receiver, packet


def _port(cluster: PlanCorosync) -> int:
    assert cluster.quorum.device is not None
    return cluster.quorum.device.port
