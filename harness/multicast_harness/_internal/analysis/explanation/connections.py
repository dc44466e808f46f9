"""Explain a failed connection probe by tracing its packets through the network."""

from __future__ import annotations

from socket import IPPROTO_TCP, IPPROTO_UDP

from multicast_harness._internal.analysis.explanation.configured_names import with_port_names
from multicast_harness._internal.analysis.explanation.firewalls import trace_linux_state
from multicast_harness._internal.analysis.explanation.network_state import NetworkState
from multicast_harness._internal.analysis.explanation.reasons import sentences, with_chassis_names
from multicast_harness._internal.analysis.explanation.subject import HEADER_BYTES, TracedDatagram
from multicast_harness._internal.analysis.explanation.trace import hops_between
from multicast_harness._internal.analysis.observations.history import History
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.plan.types.connections import PlanConnections
from multicast_harness._internal.plan.types.model import Cast, PlanStream

_PROTOCOLS = {"tcp": IPPROTO_TCP, "udp": IPPROTO_UDP, "vrrp": 112}


def explain_connection(history: History, entry: PlanConnections, pair: tuple[str, str], at_s: float) -> str:
    """State which link or switch drops the packets of a connection.

    If no hop is certain to drop them, name the changed ports that the hosts' state may not match, or return
    an empty string. Snooping is not evaluated.
    """
    scene = NetworkState(history, at_s)
    sender, receiver = pair
    addresses = dict(entry.addresses)
    target = scene.plan.host_with(addresses[receiver])
    if target is None:
        return ""
    source = scene.plan.host_with(addresses[sender]) if sender in addresses else None
    source_name = source.name if source else scene.routes.interface(scene.hosts[sender], addresses[receiver])
    case = TracedDatagram(
        scene=scene,
        stream=_probe_stream(entry, addresses[receiver], at_s),
        sender=source_name,
        receiver=target.name,
        at_s=at_s,
        tracer=hops_between,
    )
    stop = next((hop for hop in hops_between(case) if hop.passes is False), None)
    if stop is not None:
        return with_chassis_names(scene, with_port_names(scene, stop.cause))
    return sentences(scene, str(trace_linux_state(case))) if scene.changes.cite_live_ports(pair) else ""


def _probe_stream(entry: PlanConnections, address: Address, at_s: float) -> PlanStream:
    """Return a stream whose datagrams have the headers and the size of the probe's packets."""
    return PlanStream(
        name=entry.name,
        number=0,
        cast=Cast.UNICAST,
        group=address,
        port=entry.port,
        source_specific=False,
        senders=(),
        receivers=(),
        watchers=(),
        period_s=1.0,
        size=max(entry.size - HEADER_BYTES[address.version], 0),
        ttl=1,
        start_s=at_s,
        stop_s=at_s,
        protocol=_PROTOCOLS[entry.protocol],
    )
