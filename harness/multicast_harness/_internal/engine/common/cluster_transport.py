"""Create the transport of a built-in cluster node, and convert the transport's events to records."""

from __future__ import annotations

import random
from collections.abc import Mapping

from multicast_harness._internal.analysis.observations.model import ClusterLink, ClusterMtu
from multicast_harness._internal.net.protocols.knet.config import (
    START_S,
    TICK_S,
    KnetConfig,
    LinkConfig,
    LinkPolicy,
    ping_timers,
)
from multicast_harness._internal.net.protocols.knet.events import LinkChanged, MtuChanged
from multicast_harness._internal.net.protocols.knet.transport import KnetTransport
from multicast_harness._internal.net.protocols.probes.program import Event
from multicast_harness._internal.net.protocols.totem.transport import Transport, UdpTransport
from multicast_harness._internal.net.wire.knet import Crypto
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.plan.types.model import Plan
from multicast_harness._internal.plan.workloads.corosync import PlanCorosync
from multicast_harness._internal.site import cluster as configured
from .event_records import EventContext, RecordConverter


def create_transport(
    plan: Plan, tool: PlanCorosync, host: str, token_s: float, rng: random.Random
) -> Transport:
    """Create the transport for a node. ``tool`` and ``token_s`` are the settings that apply on that node."""
    own = tool.hosts.index(host)
    if tool.transport is not configured.Transport.KNET:
        nodes = _addresses(plan, tool, tool.endpoints(tool.knet.links[0]))
        return UdpTransport(
            own=nodes[own], nodes=nodes, group=tool.destination, port=tool.port, hops=tool.hops
        )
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


def _link(plan: Plan, tool: PlanCorosync, link: configured.KnetLink, own: int, token_s: float) -> LinkConfig:
    interfaces = tool.endpoints(link)
    interval_s, timeout_s = ping_timers(token_s, link.pong_count)
    return LinkConfig(
        number=link.number,
        addresses=_addresses(plan, tool, interfaces),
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


def _mtu_record(event: MtuChanged, when: EventContext) -> ClusterMtu:
    return ClusterMtu(at_s=when.at_s, tool=when.tool, host=when.host, size=event.size)


TRANSPORT_RECORDS: Mapping[type[Event], RecordConverter] = {
    LinkChanged: _link_record,
    MtuChanged: _mtu_record,
}
