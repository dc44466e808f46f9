"""Explanations for storm control, which drops incoming multicast above a rate limit."""

import math
from collections.abc import Iterator
from dataclasses import replace

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.storm_control import PortLimit
from _mcast.plan.types.model import Cast, End, Plan, PlanStream
from _mcast.plan.types.overlays import HEADERS
lazy from _mcast.net.protocols.totem.config import MERGE_S
lazy from _mcast.plan.workloads.corosync import PlanCorosync
from . import rules
from .model import Hop
from .path import path_between
from .reasons import Evidence, root_cause, root_causes
from .subject import TracedDatagram
from .tools.messages import is_stalled

_RETRANSMISSION_S = 0.01
"""The mean interval between the retransmissions of a stalled ring. They come in bursts."""


def with_storm_control(case: TracedDatagram, came_in: End, hop: Hop) -> Hop:
    """Mark the hop of a switch as lossy if storm control on the ingress port may drop the datagram."""
    storm = _trace_storm_control(case, came_in) if hop.passes else ""
    if not storm:
        return hop
    cause = root_causes(case.network, [storm])
    return replace(hop, passes=None, why=str(storm), because=(), rule="", cause=cause)


def trace_single_packet(case: TracedDatagram, end: End) -> tuple[float, str]:
    """Return the probability that a port's rate limit admits one more multicast packet, and the cause.

    Once the streams have drained the token bucket, their next packet takes each new token.
    """
    if not (limit := _limit_at(case, end)):
        return 1.0, ""
    packets = busy_s = arrivals_per_s = 0.0
    for stream in (*case.network.plan.streams, *_tool_streams(case.network.plan), *_totem_streams(case)):
        if count := stream.burst * _comes_in(case, stream, end):
            packets += count * (case.at_s - stream.start_s) / stream.period_s
            busy_s = max(busy_s, case.at_s - stream.start_s)
            arrivals_per_s += 1 / stream.period_s
    if packets <= limit * busy_s + math.ceil(limit):
        return 1.0, ""
    cause = f"{_describe_limit(case, end, limit)}, which other traffic exceeds"
    return limit / (limit + arrivals_per_s), cause


def _tool_streams(plan: Plan) -> Iterator[PlanStream]:
    """Yield the tools' datagrams. A ping tool sends a separate reply to the group for each client."""
    for tool in plan.tools:
        for stream in tool.answers():
            clients = sum(stream.senders[0] in tool.peers_of(host) for host in tool.hosts)
            yield stream if tool.asks_group or tool.program == "corosync" else replace(stream, burst=clients)


def _totem_streams(case: TracedDatagram) -> Iterator[PlanStream]:
    """Yield the packets that the nodes of each cluster can multicast in addition to their messages."""
    for cluster in case.network.history.plan.tools:
        if not isinstance(cluster, PlanCorosync):
            continue
        for stream in cluster.answers():
            yield replace(stream, size=1)  # cancels the hold of the token before each message
            # The representative of an idle ring looks for other rings, and any node can have that role.
            yield replace(stream, size=1, period_s=cluster.times.merge_s or MERGE_S)
            if stream.cast is Cast.MULTICAST and _has_stalled_node(replace(case, stream=stream), cluster):
                yield replace(stream, period_s=_RETRANSMISSION_S)


def _has_stalled_node(case: TracedDatagram, cluster: PlanCorosync) -> bool:
    """Return whether a node delivers no messages of its ring. Their total order makes one sender enough."""
    history = case.network.history
    # The last messages of a run can still be waiting for the token.
    last_s = min(cluster.stop_s, history.plan.duration_s) - cluster.period_s - cluster.uneven_s
    for node in cluster.hosts:
        peers = [name for name in history.clusters.members(cluster.number, node, case.at_s) if name != node]
        message = replace(case, receiver=node, at_s=min(case.at_s, last_s))
        if peers and is_stalled(replace(message, sender=peers[0]), cluster):
            return True
    return False


def _limit_at(case: TracedDatagram, end: End) -> float | None:
    config = case.network.behaviour(end.device, case.at_s, Dialect.IGMP.value)
    limits = () if config is None else config.storm_control
    return next((port_limit.rate_per_s for port_limit in limits if port_limit.port == end.port), None)


def _describe_limit(case: TracedDatagram, end: End, limit: float) -> str:
    place = case.towards(end.device, end.port)
    rate = f"{limit:g} multicast packets per second"
    return f"storm control on {end.device} limits port {place} to {rate} (storm_control)"


def _trace_storm_control(case: TracedDatagram, end: End) -> Evidence:
    """Explain why storm control drops some of the multicast that enters a switch port.

    Return an empty string if storm control drops nothing. Probe tool traffic is not counted. If the plan has
    probe tools, drops are therefore reported even when the counted rate is below the limit.
    """
    limit = _limit_at(case, end)
    if limit is None or case.stream.cast is not Cast.MULTICAST:
        return ""
    counts = [
        (stream.burst * _comes_in(case, stream, end), stream.period_s) for stream in case.network.plan.streams
    ]
    comes_s = sum(count / period_s for count, period_s in counts)
    burst = sum(count for count, _ in counts)
    exceeds_burst = burst > PortLimit(port=end.port, rate_per_s=limit).burst
    if comes_s <= limit and not exceeds_burst and not case.network.plan.tools:
        return ""
    if comes_s <= limit and exceeds_burst:
        load = f"{burst} packets can arrive at once, so the excess is dropped"
    elif comes_s <= limit:
        load = f"the streams send {comes_s:g} per second, and probe traffic may exceed the limit"
    else:
        load = f"{comes_s:g} arrive per second, so the excess is dropped"
    return root_cause(
        f"{_describe_limit(case, end, limit)}; {load}{case.cite(end.device, 'storm_control')}",
        rules.SET_BY_SCENARIO,
    )


def _comes_in(case: TracedDatagram, stream: PlanStream, end: End) -> int:
    """Return the number of a stream's packets and fragments that enter a switch port in each period."""
    if stream.cast is not Cast.MULTICAST or not stream.start_s <= case.at_s < stream.stop_s:
        return 0
    count = 0
    is_routed = bool(case.enters_at) and case.enters_at != case.sender
    for sender in stream.senders:
        origin, overhead = _underlay_sender(case, sender, end)
        path = path_between(case.network, origin, end.device, case.at_s)
        if not path and is_routed:  # The sender is behind a router, which can divide the packets.
            origin = case.enters_at
            path = path_between(case.network, origin, end.device, case.at_s)
        if path and path[-1].far == end:
            mtu = case.network.hosts[origin].mtu
            sizes = replace(case, stream=stream, sender=sender).fragments
            count += sum(math.ceil((size + overhead) / mtu) for size in sizes)
    return count


def _underlay_sender(case: TracedDatagram, sender: str, end: End) -> tuple[str, int]:
    """Return the host that sends a sender's datagrams towards a port, and the bytes that it adds to each."""
    plan = case.network.plan
    if end.device not in plan.carriers:
        return sender, 0
    for vxlan in plan.vxlans:
        if path := path_between(case.network, sender, vxlan.name, case.at_s):
            return vxlan.hosts[path[-1].far.port], HEADERS[vxlan.group.version]
    return sender, 0
