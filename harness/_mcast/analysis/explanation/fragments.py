"""Explains losses that only fragmented datagrams suffer, because the receiver has to reassemble them."""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.net.protocols.fragments import MAX_DISTANCE
from _mcast.plan.resolve.device_names import chassis_of
from _mcast.plan.types.impairment import Impairment
from .firewalls import describe_changers
from .hosts import describe_full_reassembly
from .model import Hop, HopKind
from .network_state import DirectedLink
from .reasons import sentences
from .receiver_groups import explain_not_wanted
from .routed_path import crossed_links
from .subject import TracedDatagram

_Impaired = tuple[DirectedLink, Impairment]
"""A link that a datagram crosses, and an impairment of that link which applies to the datagram."""


def describe_fragment_loss(case: TracedDatagram, hop: Hop) -> str:
    """State that fragmentation multiplies the random loss at a hop. Return "" if it does not."""
    if len(case.fragments) == 1 or hop.unknown or hop.kind is HopKind.RECEIVER or explain_not_wanted(case):
        return ""
    return (
        f"each datagram has {len(case.fragments)} fragments and is lost if any of them is lost, so a larger "
        "MTU or smaller datagrams would reduce the loss"
    )


def with_reassembly(case: TracedDatagram, hop: Hop, delivered: bool | None) -> Hop:
    """Add the effect of links that duplicate or reorder fragments to the hop of the receiver."""
    if len(case.fragments) == 1:
        return hop
    impaired = list(_impairments(case))
    if not hop.passes:
        duplicating = [link for link, impairment in impaired if impairment.duplicate]
        if not duplicating or hop.why != describe_full_reassembly(case):
            return hop
        why = f"the link {duplicating[0]} duplicates fragments, and a late copy starts an incomplete datagram"
        return replace(hop, because=(why,), cause=sentences(case.network, hop.cause, why))
    may_have_other_limit = delivered is not False and describe_changers(case, case.receiver)
    if case.stream.group.version == 6 or may_have_other_limit or not _exceeds_distance(case, impaired):
        return hop
    link, impairment = max(impaired, key=lambda item: _reordering_s(item[1]))
    because = f"the link {link} reorders fragments ({impairment})"
    why = (
        f"discards an incomplete datagram if {MAX_DISTANCE} other fragments from {case.sender} arrive before "
        "its next fragment (net.ipv4.ipfrag_max_dist)"
    )
    if bridge := _reassembling_bridge(case, link):
        why = f"is behind {bridge}, whose firewall {why}"
    cause = sentences(case.network, because, f"{hop.device} {why}")
    return replace(hop, passes=None, why=why, because=(because,), cause=cause)


def with_bridge_memory(case: TracedDatagram, hop: Hop) -> Hop:
    """Add a bridge's reassembly memory to the receiver's hop, for a loss that nothing else explains.

    A lab cannot record this memory, because the kernel does not show its use for IPv6.
    """
    if len(case.fragments) == 1 or not (bridge := _reassembling_bridge(case)):
        return hop
    why = (
        f"is behind {bridge}, whose firewall tracks connections and drops all fragments while incomplete "
        "datagrams of any sender fill its reassembly memory"
    )
    return replace(hop, passes=None, why=why, cause=sentences(case.network, f"{hop.device} {why}"))


def _reassembling_bridge(case: TracedDatagram, start: DirectedLink | None = None) -> str:
    """Return the first bridge that reassembles the datagram, optionally after the link ``start``, or ""."""
    links = [link for packet, link in crossed_links(case) if len(packet.fragments) > 1]
    for link in links[links.index(start) if start in links else 0 :]:
        switch = case.network.switches.get(link.far.device)
        if switch is not None and case.stream.group.version in switch.reassembles:
            return switch.chassis
    return ""


def incomplete_share(case: TracedDatagram, bridge: str) -> float:
    """Estimate the largest share of the datagrams that a path can leave incomplete at a bridge."""
    assert case.tracer is not None
    hops = list(case.tracer(case))
    if bridge not in (devices := [chassis_of(hop.device) for hop in hops]):
        return 0.0
    before = hops[: devices.index(bridge)]
    if (stop := next((hop for hop in before if hop.passes is False), None)) is not None:
        # A size limit passes the small last fragment, and a stateless port rule passes all but the first.
        remainder = list(case.tracer(replace(case, stream=replace(case.stream, size=0, port=0))))
        is_stateless = stop.kind is not HopKind.SWITCH or not case.network.switches[stop.device].reassembles
        return float(is_stateless and all(hop.passes is not False for hop in remainder[: len(before)]))
    impairments = [item for _, item in _impairments(case)]
    share = sum(item.duplicate for item in impairments) / len(case.fragments)  # only the last copy remains
    if lossy := [hop for hop in before if hop.passes is None]:
        loss = sum(1 if item.rate_bit_s else item.effective_loss for item in impairments)
        is_known = 0 < loss < 1 and all(hop.kind is HopKind.CABLE for hop in lossy)
        share += 1 - (1 - loss) ** len(case.fragments) if is_known else 1
    return min(share, 1.0)


def _impairments(case: TracedDatagram) -> Iterator[_Impaired]:
    """Yield the impairments on the whole path of a datagram, including the underlay of a VXLAN."""
    for packet, link in crossed_links(case):
        for impairment in case.network.impairments(link.near, case.at_s)[0]:
            if packet.frames.is_affected_by(impairment):
                yield link, impairment


def _reordering_s(impairment: Impairment) -> float:
    """Return the longest time by which an impairment can separate two fragments of a datagram."""
    if impairment.larger_than or impairment.is_intermittent:
        queue_s = impairment.queue_bytes * 8 / impairment.rate_bit_s if impairment.rate_bit_s else 0.0
        return queue_s + impairment.delay_s + impairment.jitter_s
    return impairment.delay_s + impairment.jitter_s if impairment.reorder else 2 * impairment.jitter_s


def _exceeds_distance(case: TracedDatagram, impaired: list[_Impaired]) -> bool:
    """Return whether the sender can send too many fragments while the links hold one of them back."""
    window_s = sum(_reordering_s(impairment) for _, impairment in impaired)
    count = 0.0
    for stream in dict.fromkeys((case.stream, *case.network.plan.streams)):
        fragments = len(replace(case, stream=stream).fragments)
        if case.sender in stream.senders and stream.group.version == 4 and fragments > 1:
            count += fragments * stream.burst * (window_s // stream.period_s + 1)
    for _, impairment in impaired:
        count *= 1 + impairment.duplicate
    return window_s > 0 and count > MAX_DISTANCE
