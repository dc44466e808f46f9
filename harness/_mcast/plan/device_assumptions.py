"""Record, as assumptions, where the simulated connection to qnetd may differ from a real TCP connection."""

from collections.abc import Iterator

from .path_firewalls import PathFirewalls
from .types.model import Plan
from .types.tools import PlanTool
from .workloads.corosync import PlanCorosync
from .workloads.quorum_rules import connection_packets, device_config, device_users, find_block


def device_doubts(plan: Plan, cluster: PlanTool) -> Iterator[str]:
    """Yield a description of each assumption that a cluster's built-in quorum device depends on."""
    assert isinstance(cluster, PlanCorosync)
    users = device_users(cluster)
    blocks = (find_block(plan, cluster, node) for node in users)
    for host in dict.fromkeys(block.host for block in blocks if block is not None and not block.rule):
        yield f"the firewall on {host} cannot be evaluated for TCP, and is assumed to accept qnetd's traffic"
    if users and plan.has_filters:
        yield "the TCP connection to qnetd is sent as UDP, so port and bridge filters treat it differently"
    for router in dict.fromkeys(_routers_that_distinguish_tcp(plan, cluster)):
        yield f"the TCP connection to qnetd is sent as UDP, which the firewall on {router} treats differently"
    common = device_config(cluster)
    for node in users:
        own = device_config(cluster.on(node))
        if common is None or own is None:
            continue
        rules = [(device.algorithm, device.tie_breaker, device.timeout_s) for device in (common, own)]
        if rules[0] != rules[1]:
            yield f"the quorum device settings of {node} differ, which the built-in qnetd ignores"


def _routers_that_distinguish_tcp(plan: Plan, cluster: PlanCorosync) -> Iterator[str]:
    firewalls = PathFirewalls(plan)
    for node in device_users(cluster):
        real, replaced = [], []
        for sender, receiver, packet in connection_packets(plan, cluster, node, "tcp"):
            real += list(firewalls.router_verdicts(sender, receiver, packet))
        for sender, receiver, packet in connection_packets(plan, cluster, node, "udp"):
            replaced += list(firewalls.router_verdicts(sender, receiver, packet))
        for (router, tcp), (_, udp) in zip(real, replaced, strict=True):
            if tcp.passes != udp.passes or not tcp.is_certain:
                yield router
