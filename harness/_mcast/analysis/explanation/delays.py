"""Name the links and queues that delayed a datagram, in the order of their share of the delay."""

from collections.abc import Iterator

from _mcast.plan.types.impairment import format_bandwidth, without_redundant_limits
from _mcast.plan.types.model import PlanStream
from _mcast.scenario.source.duration import text as seconds
from ..observations.history import History
from ..observations.phrases import format_time
from .model import Explanation, HopKind
from .network_state import DirectedLink, NetworkState
from .queues import queue_delay
from .reasons import sentences
from .subject import TracedDatagram

_NAMED_SHARE = 0.1
"""The share of the longest delay from which a further link or queue is named."""
_UNKNOWN = "The cause of the delay is unknown: no link on the path has a delay or a rate limit."


def explain_delay(history: History, stream: PlanStream, trace: Explanation) -> str:
    """Return the causes of a traced datagram's delay in complete sentences."""
    network = NetworkState(history, trace.at_s)
    case = TracedDatagram(
        network=network, stream=stream, sender=trace.sender, receiver=trace.receiver, at_s=trace.at_s
    )
    causes: list[tuple[float, str]] = []
    for hop in trace.hops:
        if hop.kind is HopKind.CABLE and (link := network.link_at(hop.device, hop.port)) is not None:
            causes += _link_delays(case, link)
    if not causes:
        return _UNKNOWN
    causes.sort(reverse=True)
    named = (text for delay_s, text in causes if delay_s >= causes[0][0] * _NAMED_SHARE)
    return sentences(network, *named)


def _link_delays(case: TracedDatagram, link: DirectedLink) -> Iterator[tuple[float, str]]:
    """Yield the longest delay of each impairment and queue of a link, with a description."""
    impairments, step = case.network.impairments(link.near, case.at_s)
    since = f", starting at {format_time(step.at_s)} (line {step.action.line})" if step is not None else ""
    concerned = [impairment for impairment in impairments if case.frames.is_affected_by(impairment)]
    for impairment in without_redundant_limits(concerned):
        if impairment.delay_s:
            text = f"the link {link} is impaired ({impairment.without_rate_limit}){since}"
            yield impairment.delay_s + impairment.jitter_s, text
        if impairment.rate_bit_s:
            sending_s, rate = (
                8 * case.stream.size / impairment.rate_bit_s,
                format_bandwidth(impairment.rate_bit_s),
            )
            yield (
                sending_s,
                f"the link {link} needs {seconds(sending_s)} to transmit the payload at {rate}{since}",
            )
            dscp = case.network.plan.dscp_of(case.stream.name)
            yield queue_delay(case.network, link, impairment, dscp, case.at_s)
