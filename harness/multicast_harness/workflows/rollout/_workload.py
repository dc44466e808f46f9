"""The traffic with which a change is simulated: the cluster's own, or a generic stream."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, replace
from ipaddress import IPv4Address

from multicast_harness.net.protocols.totem.group import PORT, group_of
from multicast_harness.plan.types.model import Cast, Plan
from multicast_harness.scenario.cluster_config.model import ClusterConfig, Transport

_HEADERS = 28
"""The size of the IPv4 and UDP headers."""
_SMALL_PACKET = 92
_DEFAULT_NET_MTU = 1500
_GENERIC_GROUP = "239.192.3.20"


@dataclass(frozen=True, slots=True, kw_only=True)
class Workload:
    """Messages from every host to all others, and small unicast packets such as corosync's token.

    ``transport`` is empty for generic traffic. ``packet`` is the size of a message as an IP packet.
    """

    transport: str = ""
    is_multicast: bool = True
    group: str = _GENERIC_GROUP
    port: int = PORT
    packet: int = _SMALL_PACKET
    ttl: int = 1

    def __str__(self) -> str:
        destination = f"multicast to {self.group}" if self.is_multicast else "unicast"
        name = f"corosync over {self.transport}" if self.transport else "generic traffic"
        return f"{name}: {destination}, UDP port {self.port}, {self.packet}-byte packets"

    def traffic(self, hosts: tuple[str, ...]) -> dict[str, object]:
        """Return the scenario entry that ``apply`` completes."""
        return {"mesh": hosts, "group": self.group, "ttl": self.ttl}

    def apply(self, plan: Plan, unicast_only: Collection[str]) -> Plan:
        """Give the two streams of a mesh the ports, sizes and members that a scenario file cannot express."""
        messages, token = (
            replace(stream, port=self.port, source_port=self.port - 1) for stream in plan.streams
        )
        assert token.cast is Cast.UNICAST
        if not self.is_multicast:
            messages = replace(token, number=messages.number)
        members = tuple(host for host in messages.senders if host not in unicast_only)
        messages = replace(messages, senders=members, receivers=members, size=self.packet - _HEADERS)
        return replace(plan, streams=(messages, token))


def workload_of(cluster: ClusterConfig | None) -> Workload:
    """Return the traffic of a cluster's first ring. IPv6 and broadcast are replaced by generic traffic."""
    if cluster is None:
        return Workload()
    is_multicast = cluster.transport.needs_multicast and not cluster.broadcast
    group = cluster.group or group_of(cluster.name)
    if cluster.broadcast or not isinstance(group, IPv4Address):
        return Workload(is_multicast=is_multicast)
    # knet measures the path MTU, so it survives a smaller one.
    packet = _SMALL_PACKET if cluster.transport is Transport.KNET else cluster.net_mtu or _DEFAULT_NET_MTU
    return Workload(
        transport=cluster.transport.value,
        is_multicast=is_multicast,
        group=str(group) if is_multicast else _GENERIC_GROUP,
        port=cluster.port,
        packet=max(packet, _SMALL_PACKET),
        ttl=cluster.ttl if is_multicast else 1,
    )
