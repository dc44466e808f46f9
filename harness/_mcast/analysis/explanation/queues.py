"""Explain the effect of a rate-limited link from the recorded drops and waiting times of its queue."""

from collections.abc import Sequence

from _mcast.name_matching import format_names
from _mcast.plan.types.impairment import Impairment, format_bandwidth, physical_link
from _mcast.plan.types.model import Cast, PlanStream
from _mcast.scenario.source.duration import text as seconds
from ..observations.model import QueueLoad
from ..observations.phrases import format_time
from .network_state import DirectedLink, NetworkState, format_end

_MARGIN_S = 0.5
"""The time by which a frame can reach a queue before or after its scheduled time."""
_HARMFUL_WAIT_S = 0.1
"""The shortest queueing delay that the explanation of a loss mentions."""
_OTHER_SHARE = 0.3
"""The share of a load from which unidentified traffic is named. Ethernet headers can explain less."""


def queue_effect(
    network: NetworkState, cable: DirectedLink, impairment: Impairment, dscp: int, at_s: float
) -> tuple[bool | None, str]:
    """Return whether a queue forwards frames with a DSCP at about ``at_s``, and describe its state.

    The first value is None if the queue may have dropped them. The description is empty if the queue had no
    noticeable effect.
    """
    loads = _loads_near(network, cable, impairment, dscp, at_s)
    if not any(load.dropped or load.wait_s >= _HARMFUL_WAIT_S for load in loads):
        return True, ""
    return (None if _is_full(loads) else True), _describe(network, cable, loads, at_s, _HARMFUL_WAIT_S)


def queue_delay(
    network: NetworkState, cable: DirectedLink, impairment: Impairment, dscp: int, at_s: float
) -> tuple[float, str]:
    """Return the longest wait in a queue at about ``at_s``, and a description, which is empty for no wait."""
    loads = _loads_near(network, cable, impairment, dscp, at_s)
    wait_s = max((load.wait_s for load in loads), default=0.0)
    return wait_s, _describe(network, cable, loads, at_s, 0.0) if wait_s else ""


def _loads_near(
    network: NetworkState, cable: DirectedLink, impairment: Impairment, dscp: int, at_s: float
) -> list[QueueLoad]:
    link = physical_link((cable.near.device, cable.near.port), (cable.far.device, cable.far.port))
    wanted = (link, impairment.rate_bit_s, impairment.queue_bytes, dscp in impairment.priority)
    return [
        load
        for load in network.history.queue_loads
        if ((load.sender, load.receiver), load.rate_bit_s, load.queue_bytes, load.priority) == wanted
        and load.from_s - _MARGIN_S <= at_s <= load.at_s + _MARGIN_S
    ]


def _is_full(loads: Sequence[QueueLoad]) -> bool:
    return any(load.dropped or load.dropped_bulk for load in loads)


def _describe(
    network: NetworkState, cable: DirectedLink, loads: Sequence[QueueLoad], at_s: float, named_wait_s: float
) -> str:
    """Describe the load of a queue and its effects. A wait below ``named_wait_s`` is omitted."""
    dropped, wait_s = sum(load.dropped for load in loads), max(load.wait_s for load in loads)
    flows = [flow for flow in network.plan.bulk if any(flow.name in load.flows for load in loads)]
    state = "full" if _is_full(loads) else "congested"
    text = (
        f"the {'priority ' if loads[0].priority else ''}queue from {format_end(cable.near)} to "
        f"{format_end(cable.far)} ({format_bandwidth(loads[0].rate_bit_s)}, "
        f"{loads[0].queue_bytes} bytes) was {state} at {format_time(at_s)}"
    )
    causes = [f"{flow.name} ({flow.description})" for flow in flows]
    busiest = max(loads, key=lambda load: (load.dropped, load.wait_s))
    if (causes or busiest.streams) and busiest.other_share >= _OTHER_SHARE:
        causes.append(f"other traffic ({busiest.other_share:.0%} of the load)")
    by_number = {stream.number: stream for stream in network.plan.streams}
    for number in dict.fromkeys(number for load in (busiest, *loads) for number in load.streams):
        if (stream := by_number.get(number)) is not None:
            rate = format_bandwidth(round(stream.size * 8 * stream.rate_per_s))
            rate += f" in bursts of {stream.burst}" if stream.burst > 1 else ""
            origin = f"from {format_names(stream.senders)}{_describe_flooding(network, cable, stream, at_s)}"
            causes.append(f"{stream.name} ({stream.cast.value} at {rate} {origin})")
    if causes:
        text += f" because of {' and '.join(dict.fromkeys(causes))}"
    effects = []
    if dropped:
        effects.append(f"dropped {dropped} {'other ' * bool(flows)}frame{'s' * (dropped > 1)}")
    if wait_s >= named_wait_s:
        effects.append(
            f"delayed frames by up to {seconds(round(wait_s, 2) if wait_s >= _HARMFUL_WAIT_S else wait_s)}"
        )
    return f"{text}, and {' and '.join(effects)}"


def _describe_flooding(network: NetworkState, cable: DirectedLink, stream: PlanStream, at_s: float) -> str:
    """Return a remark if a link carries a stream to a node that has not joined it, and otherwise ""."""
    host = network.hosts.get(cable.far.device)
    if host is None or host.forwards or stream.cast is not Cast.MULTICAST:
        return ""
    if network.history.members.is_member(stream.number, host.name, at_s):
        return ""
    return f", flooded to {host.name}, which has not joined it"
