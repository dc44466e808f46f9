"""Explain a ring that forms but delivers nothing, because only its large packets are dropped.

Whatever the size of the application's messages, corosync sends large packets in each new ring. Totem delivers
messages in order, so a packet that never arrives holds up all later messages.
"""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.config.cluster import Transport
from _mcast.net.protocols.totem.packing import DOWNLIST_BYTES, packet_size
from _mcast.plan.types.model import Cast
from _mcast.plan.workloads.cluster_pace import totem_mtu
from _mcast.plan.workloads.corosync import TOKEN_BYTES, PlanCorosync
from ..hosts import receiver_hop, tool_sender_hop
from ..knet import KnetTracer, LinkTrace
from ..reasons import sentences
from ..routed_path import networks
from ..subject import TracedDatagram
from .messages import between_cluster_interfaces, is_stalled


def trace_stall(case: TracedDatagram, cluster: PlanCorosync) -> LinkTrace | None:
    """Trace the large packet that is dropped between two nodes, although their small packets pass.

    Return None if there is no such packet.
    """
    if not is_stalled(case, cluster):
        return None
    for size, purpose in _large_packets(cluster.on(case.sender)):
        trace = _trace(case, cluster, size)
        if not trace.is_dropped:
            continue
        if _trace(case, cluster, TOKEN_BYTES).is_dropped:
            return None
        effect = (
            f"corosync sends packets of this size {purpose}, so the ring stalls although its token passes"
        )
        return replace(trace, cause=sentences(case.network, trace.cause, effect))
    return None


def _large_packets(settings: PlanCorosync) -> Iterator[tuple[int, str]]:
    """Yield the sizes of Totem's large packets in ascending order, each with its purpose."""
    mtu = totem_mtu(settings)
    yield packet_size(DOWNLIST_BYTES, mtu), "to synchronise each new ring"
    yield packet_size(mtu, mtu), "when messages have queued up"
    yield mtu, "when a new ring recovers the messages of the previous ring"


def _trace(case: TracedDatagram, cluster: PlanCorosync, size: int) -> LinkTrace:
    transport = cluster.on(case.sender).transport
    cast = Cast.MULTICAST if transport.needs_multicast else Cast.UNICAST
    case = replace(case, stream=replace(case.stream, cast=cast, size=size), is_one_datagram=True)
    if transport is Transport.KNET:
        return KnetTracer(case, cluster).trace_message()
    wire = between_cluster_interfaces(case)
    assert wire.tracer is not None
    hops = (
        tool_sender_hop(case, wire),
        *wire.tracer(wire),
        receiver_hop(networks(wire)[-1][0], unwanted="", reached=True, delivered=False),
    )
    return LinkTrace(hops=hops, cause=next((hop.cause for hop in hops if hop.passes is False), ""))
