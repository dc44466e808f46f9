"""Warns about kronosnet links whose path has a smaller MTU than their interfaces."""

from collections.abc import Iterator

from _mcast.net.protocols.fragments import MTU_MARGIN
from ..config.cluster import Transport
from .resolve.reachability import adjacency_lists, breadth_first_search
from .settings.firewall import PlanWarning
from .types.model import Plan, PlanHost
from .workloads.corosync import PlanCorosync


def find_narrow_paths(plan: Plan) -> Iterator[PlanWarning]:
    """Yield a warning for each link on which a node's largest packets cannot reach another node."""
    for tool in plan.tools:
        if isinstance(tool, PlanCorosync) and tool.transport is Transport.KNET and not tool.knet.mtu:
            yield from _narrow_links(plan, tool)


def _narrow_links(plan: Plan, cluster: PlanCorosync) -> Iterator[PlanWarning]:
    for link in cluster.knet.links:
        hosts = [plan.host(name) for name in cluster.endpoints(link)]
        sender = max(hosts, key=lambda host: host.mtu)
        connected, wide = (_reachable(plan, sender.switch, size) for size in (0, sender.mtu))
        for host in hosts:
            limit = min(host.mtu, _port_mtu(plan, host), _port_mtu(plan, sender))
            is_narrow = limit + MTU_MARGIN < sender.mtu or host.switch not in wide
            if host is not sender and host.switch in connected and is_narrow:
                message = (
                    f"{sender.owner} has an MTU of {sender.mtu} on kronosnet link {link.number}, but the "
                    f"path to {host.owner} drops packets of that size, so path MTU discovery is slow and "
                    'packets can stay small for minutes; use the same MTU everywhere, or set "knet_mtu"'
                )
                yield ("traffic", cluster.name), message
                break


def _port_mtu(plan: Plan, host: PlanHost) -> int:
    switch = plan.switch(host.switch)
    return next((port.mtu for port in switch.ports if port.name == host.port), switch.mtu)


def _reachable(plan: Plan, switch: str, size: int) -> frozenset[str]:
    """Return the switches that packets of the given size can reach from a switch."""
    wide = (link for link in plan.links if size <= min(link.mtu, link.b_mtu) + MTU_MARGIN)
    neighbours = adjacency_lists((link.a[0], link.b[0]) for link in wide)
    return frozenset(breadth_first_search(switch, neighbours.__getitem__))
