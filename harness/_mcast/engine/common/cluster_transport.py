"""Create the transport of a built-in cluster node, and convert the transport's events to records."""

import random
from collections.abc import Mapping
from dataclasses import replace

from _mcast.analysis.observations.model import ClusterLink, ClusterMtu
from _mcast.config import cluster as configured
from _mcast.net.protocols.knet.config import START_S, TICK_S, KnetConfig, LinkConfig, LinkPolicy, ping_timers
from _mcast.net.protocols.knet.events import LinkChanged, MtuChanged
from _mcast.net.protocols.knet.transport import KnetTransport
from _mcast.net.protocols.probes.program import Event
from _mcast.net.protocols.totem.transport import Transport, UdpTransport
from _mcast.net.wire.knet import Crypto
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.corosync import PlanCorosync
from .corosync_config import resolved_addresses
from .event_records import EventContext, RecordConverter, with_same_fields

_LOOPBACK_ADDRESSES = ("127.0.0.1", "::1")
"""The addresses of the loopback interface. With udp and udpu, corosync binds to them instead of 127.0.1.1."""


def create_transport(
    plan: Plan, tool: PlanCorosync, host: str, token_s: float, rng: random.Random
) -> Transport:
    """Create the transport for a node. ``token_s`` is the token timeout that applies on that node."""
    tool = replace(tool.on(host), resolved_names=tool.resolved_names)
    own = tool.hosts.index(host)
    if tool.transport is not configured.Transport.KNET:
        nodes = _link_addresses(plan, tool, tool.knet.links[0], own)
        local, group = nodes[own], tool.destination
        if (wrong := tool.wrong_names(host, tool.knet.links[0]).get(host)) is not None:
            group = None
            if str(wrong.address) not in _LOOPBACK_ADDRESSES:  # the node does not even receive its own token
                nodes = (wrong.address,) * len(nodes)
        return UdpTransport(own=local, nodes=nodes, group=group, port=tool.port, hops=tool.hops)
    settings = tool.knet
    return KnetTransport(
        KnetConfig(
            own=own + 1,
            nodes=_addresses(plan, tool, tool.hosts),
            links=tuple(_link(plan, tool, link, own, token_s) for link in settings.links),
            policy=LinkPolicy(settings.link_mode.value),
            crypto=Crypto.named(settings.cipher, settings.hash, settings.key_number),
            fixed_mtu=settings.mtu or 0,
            pmtud_interval_s=settings.pmtud_interval_s,
            phase_s=START_S + rng.uniform(0, TICK_S),
        )
    )


def _addresses(plan: Plan, tool: PlanCorosync, interfaces: tuple[str, ...]) -> tuple[Address, ...]:
    return tuple(plan.host(name).address_for(tool.heard_group) for name in interfaces)


def _link_addresses(
    plan: Plan, tool: PlanCorosync, link: configured.KnetLink, own: int
) -> tuple[Address, ...]:
    """Return the node's own address on a link, and the addresses at which it looks for its peers.

    A node that binds to a wrong address, such as 127.0.1.1, reaches no peer. It keeps its real address
    here, and has the wrong one for each peer, which has the same effect.
    """
    host = tool.hosts[own]
    addresses = resolved_addresses(plan, tool, host, link)
    if (wrong := tool.wrong_names(host, link).get(host)) is None:
        return addresses
    return tuple(wrong.planned if node == host else wrong.address for node in tool.hosts)


def _link(plan: Plan, tool: PlanCorosync, link: configured.KnetLink, own: int, token_s: float) -> LinkConfig:
    interfaces = tool.endpoints(link)
    interval_s, timeout_s = ping_timers(token_s, link.pong_count)
    return LinkConfig(
        number=link.number,
        addresses=_link_addresses(plan, tool, link, own),
        port=tool.port_of(link),
        interface_mtu=plan.host(interfaces[own]).mtu,
        ping_interval_s=link.ping_interval_s or interval_s,
        ping_timeout_s=link.ping_timeout_s or timeout_s,
        pong_count=link.pong_count,
        ping_precision=link.ping_precision,
        priority=link.priority,
    )


def _link_record(event: LinkChanged, when: EventContext) -> ClusterLink:
    peer = when.name(event.peer)
    return ClusterLink(
        at_s=when.at_s, tool=when.tool, host=when.host, peer=peer, link=event.link, up=event.up
    )


TRANSPORT_RECORDS: Mapping[type[Event], RecordConverter] = {
    LinkChanged: _link_record,
    MtuChanged: with_same_fields(ClusterMtu),
}
