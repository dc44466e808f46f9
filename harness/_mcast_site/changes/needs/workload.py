"""The traffic used to simulate a configuration change: either the cluster's real traffic or a
generic stream.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Address, ip_address

from _mcast.config.cluster import ClusterConfig, Transport
from _mcast.config.corosync_flows import NET_MTU, message_flow, token_flow
from _mcast.net.protocols.totem.group import PORT, group_of
from _mcast.plan.types.model import Cast, Plan

_HEADERS = 28
"""The size of the IPv4 and UDP headers."""
_SMALL_PACKET = 92
_GENERIC_GROUP = "239.192.3.20"
_GENERIC_IPV6_GROUP = "ff15::3dc"


@dataclass(frozen=True, slots=True, kw_only=True)
class Workload:
    """The traffic used to simulate a configuration change.

    Every host sends messages to all other hosts, as well as small unicast packets such as corosync's token.
    ``transport`` is empty for generic traffic. ``packet`` is the IP packet size of a message.
    """

    transport: str = ""
    is_multicast: bool = True
    group: str = _GENERIC_GROUP
    port: int = PORT
    packet: int = _SMALL_PACKET
    ttl: int = 1

    @property
    def is_ipv6(self) -> bool:
        """Whether the messages are IPv6 multicast, which depends on MLD instead of IGMP."""
        return ip_address(self.group).version == 6

    def __str__(self) -> str:
        destination = f"multicast to {self.group}" if self.is_multicast else "unicast"
        name = f"corosync over {self.transport}" if self.transport else "generic traffic"
        return f"{name}: {destination}, UDP port {self.port}, {self.packet}-byte packets"

    def traffic(self, hosts: tuple[str, ...]) -> dict[str, object]:
        """Return the scenario's traffic definition for a full mesh between ``hosts``.

        ``apply`` later adds the details that a scenario file cannot express.
        """
        return {"mesh": hosts, "group": self.group, "ttl": self.ttl}

    def apply(self, plan: Plan, unicast_only: Collection[str]) -> Plan:
        """Return the plan with the workload's UDP ports, packet size and group members applied to its mesh
        streams.

        A scenario file cannot express these details.
        """
        # A mesh consists of a multicast stream and a unicast stream.
        messages, token = plan.streams
        assert token.cast is Cast.UNICAST
        if not self.is_multicast:
            # The messages become a second unicast stream.
            messages = replace(token, number=messages.number)

        transport = Transport(self.transport or Transport.UDP)
        members = tuple(host for host in messages.senders if host not in unicast_only)
        messages = replace(
            messages,
            port=self.port,
            source_port=message_flow(transport, self.port).source_port,
            senders=members,
            receivers=members,
            size=self.packet - _HEADERS,
        )
        token = replace(token, port=self.port, source_port=token_flow(transport, self.port).source_port)
        return replace(plan, streams=(messages, token))


IPV6_WORKLOAD = Workload(group=_GENERIC_IPV6_GROUP)
"""The traffic that shows the effect of a change to MLD settings."""


def workload_of(cluster: ClusterConfig | None) -> Workload:
    """Return the traffic to simulate for a cluster's first ring.

    A cluster that uses IPv6 or broadcast is simulated with generic traffic instead.
    """
    if cluster is None:
        return Workload()
    is_multicast = cluster.transport.needs_multicast and not cluster.broadcast
    group = cluster.group or group_of(cluster.name)
    if cluster.broadcast or not isinstance(group, IPv4Address):
        return Workload(is_multicast=is_multicast)
    packet = cluster.net_mtu or NET_MTU
    if cluster.transport is Transport.KNET:
        packet = _SMALL_PACKET  # Kronosnet measures the path MTU, so it survives a smaller one.
    return Workload(
        transport=cluster.transport.value,
        is_multicast=is_multicast,
        group=str(group) if is_multicast else _GENERIC_GROUP,
        port=cluster.port,
        packet=max(packet, _SMALL_PACKET),
        ttl=cluster.ttl if is_multicast else 1,
    )


def unicast_transport(clusters: Sequence[ClusterConfig]) -> str:
    """Return the transport of the last configuration, or "" if any configuration needs multicast."""
    if not clusters or any(cluster.transport.needs_multicast for cluster in clusters):
        return ""
    return clusters[-1].transport.value
