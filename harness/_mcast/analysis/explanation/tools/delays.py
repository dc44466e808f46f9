"""Explain a ring that breaks because links delay its packets, although no hop drops them."""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.phrases import format_time
from _mcast.plan.types.model import Cast
lazy from _mcast.plan.workloads.corosync import PlanCorosync
from ..configured_names import with_chassis_names
from ..network_state import NetworkState
from ..reasons import sentences
from ..routed_path import crossed_links
from ..subject import TracedDatagram, link_effect
from .messages import between_cluster_interfaces

_MIN_SHARE = 0.75
"""The share of the token timeout from which a delay counts. An idle ring also holds the token."""
_RECOVERY_TIMEOUTS = 4
"""The number of token timeouts for which a ring can keep changing after a delay has ended."""


def explain_delay(history: History, cluster: PlanCorosync, from_s: float, until_s: float) -> str:
    """Name the links whose delay explains the last ring change in a period. Return "" if there are none."""
    changes = (record.at_s for record in history.clusters.records if record.tool == cluster.number)
    changed_s = max((at_s for at_s in changes if at_s <= until_s), default=0.0)
    from_s = max(from_s, changed_s - _RECOVERY_TIMEOUTS * cluster.token_s, 0.0)
    for at_s in (from_s, *(step.at_s for step in history.steps if from_s < step.at_s <= until_s)):
        network = NetworkState(history, at_s)
        for cast in (Cast.UNICAST, Cast.MULTICAST)[: 1 + cluster.transport.needs_multicast]:
            delays = list(_find_delays(network, cluster, cast, at_s))
            total_s = sum(delay_s for delay_s, _ in delays)
            if total_s >= _MIN_SHARE * cluster.token_s:
                packets = "the token" if cast is Cast.UNICAST else "multicast messages"
                effect = (
                    f"this delays {packets} by up to {format_time(total_s)} around the ring, and the token "
                    f"timeout is {format_time(cluster.token_s)}"
                )
                cause = sentences(network, *dict.fromkeys(text for _, text in delays), effect)
                return with_chassis_names(network, cause)
    return ""


def _find_delays(
    network: NetworkState, cluster: PlanCorosync, cast: Cast, at_s: float
) -> Iterator[tuple[float, str]]:
    """Yield the longest delay and the description of each delaying link between consecutive nodes."""
    nodes = [node for node in cluster.hosts if network.history.clusters.is_running(node, at_s)]
    if len(nodes) <= 1:
        return
    stream = replace(cluster.answers()[0], cast=cast)
    for sender, receiver in zip(nodes, nodes[1:] + nodes[:1], strict=True):
        case = TracedDatagram(network=network, stream=stream, sender=sender, receiver=receiver, at_s=at_s)
        for packet, link in crossed_links(between_cluster_interfaces(case)):
            impairments = filter(packet.frames.is_affected_by, network.impairments(link.near, at_s)[0])
            if delay_s := sum(found.delay_s + found.jitter_s for found in impairments):
                yield delay_s, link_effect(packet, link, packet.frames)[1]
