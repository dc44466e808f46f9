"""Find the link, device or VXLAN underlay that stops ARP (RFC 826) or neighbour discovery (RFC 4861).

These messages need both directions of a link, and a bond hashes them separately from the data. Linux confirms
an existing entry with unicast probes, and falls back to a broadcast or multicast request. Unicast stops if
neither exchange succeeds.
"""

import math
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv6Address
from typing import NamedTuple

from _mcast.net.protocols.dialect import solicited_node
from _mcast.net.protocols.firewall.packet import ICMPV6, Direction, Packet
from _mcast.net.protocols.link_aggregation import arp_headers, datagram_headers
from _mcast.net.wire.membership import Address
from _mcast.plan.neighbours import PROBES_S, QUEUED_S, crosses_router, unicast_traffic
from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.plan.types.model import ActionKind, Cast, PlanHost
from .filters import explain_filtered_packet
from .firewalls import drops_packet
from .model import Hop
from .network_state import DirectedLink, Frames
from .path import reverse_path
from .reasons import sentences
from .storms import trace_single_packet
from .subject import HEADER_BYTES, TracedDatagram, link_effect
lazy from .forwarding_tables import describe_pruning
lazy from .routed_path import networks
lazy from .vxlans import outer_datagrams, underlay_drop

_ARP_BYTES, _DISCOVERY_BYTES = 28, 72
_HOP_LIMIT = 255
SOLICITATION, ADVERTISEMENT = 135, 136
_RESETS = frozenset({ActionKind.BOOT, ActionKind.RESTART_NODE, ActionKind.LINK_UP, ActionKind.INTERFACE_UP})
"""The steps after which their own host has no neighbour entries."""
_RECOVERIES = _RESETS | {ActionKind.ADD_ADDRESS, ActionKind.RESTORE, ActionKind.REPAIR}
"""The steps after which a host may have no neighbour entry."""

_STEP_DELAY_S = 0.01
"""The time within which a lab carries out a step that coincides with the first datagram."""
_ATTEMPTS = 3
"""The number of probes or requests after which Linux gives up (ucast_solicit and mcast_solicit)."""
_CHECK_INTERVAL_S = 35.0
"""The mean time between two checks of an entry that is in use."""
_MIN_RISK = 0.05
"""The lowest probability of an outage that counts. The other seeds of a review find a similar share."""


class _Message(NamedTuple):
    """The frames of a message, and its IP packet. ARP has no packet, so no IP filter applies to it."""

    frames: Frames
    packet: Packet | None = None


_Exchange = tuple[_Message, _Message]
"""A request and its reply."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Unresolved:
    """A host or router that can fail to resolve the next hop of a datagram."""

    cause: str
    is_permanent_in_lab: bool
    """Whether the next hop is a router, for which every lab of this plan has a permanent entry."""
    is_data_lossy: bool
    request_risk: float
    """The probability that all requests of one round fail, which discards the queued datagrams."""
    probe_risk: float
    first_use_s: float
    first_use_risk: float

    def outage_s(self, from_s: float, until_s: float) -> float:
        """Estimate for how long resolution fails in a period. Return 0 if a failure is unlikely."""
        length_s = math.inf if self.request_risk == 1 else QUEUED_S / (1 - self.request_risk)
        checks = math.ceil((until_s - from_s) / _CHECK_INTERVAL_S)
        check_risk = self.probe_risk * self.request_risk
        first_risk = self.first_use_risk if self.first_use_s + length_s > from_s else 0.0
        if 1 - (1 - first_risk) * (1 - check_risk) ** checks < _MIN_RISK:
            return 0.0
        return length_s * max(1.0, first_risk + checks * check_risk)

    @property
    def outweighs_data_loss(self) -> bool:
        """Whether failed resolution harms traffic more than the loss of single datagrams does."""
        return self.request_risk == 1 or not self.is_data_lossy


def is_cut(case: TracedDatagram) -> bool:
    """Return whether a link drops a unicast datagram, or no path leads to the receiver."""
    return _data_loss(case) == 1


def with_unresolved(case: TracedDatagram, hop: Hop) -> Hop:
    """Return the sender's hop as a possible cause if a lab can lose a neighbour entry on the path."""
    if case.stream.cast is not Cast.UNICAST or not case.network.history.has_resolved_neighbours:
        return hop
    for item in find_unresolved(case) if hop.passes else ():
        if item.outweighs_data_loss and not item.is_permanent_in_lab and item.outage_s(0.0, case.at_s):
            cause = sentences(case.network, item.cause)
            return replace(hop, passes=None, why=f"{hop.why}, but {item.cause}", cause=cause)
    return hop


def find_unresolved(case: TracedDatagram) -> Iterator[Unresolved]:
    """Yield each hop of a unicast datagram on which the resolution of the next hop can fail.

    Yield nothing if the datagram would be lost anyway.
    """
    network = case.network
    for within in _resolving_hops(case):
        resolution, probing = _exchanges(within)
        risk, cause = _trace_exchange(within, resolution)
        if not risk:
            continue
        # A partition passes neighbour resolution, but not the outer packets of a VXLAN.
        kinds = _RECOVERIES | {ActionKind.HEAL} if network.plan.vxlans else _RECOVERIES
        recoveries = [step for step in network.until(case.at_s) if step.action.kind in kinds]
        since_s = max([case.stream.start_s, *(step.at_s for step in recoveries)])
        first_use_s = min(since_s + _STEP_DELAY_S, case.at_s)
        attempts = [within.at(at_s) for at_s in (first_use_s, min(first_use_s + PROBES_S, case.at_s))]
        probe_risk = _trace_exchange(within, probing)[0]
        first_use_risk = min(_trace_exchange(attempt, resolution)[0] for attempt in attempts)
        if not probe_risk and (not first_use_risk or _learns_from_peer(within, since_s)):
            continue
        if (data_loss := _data_loss(case)) == 1:
            return
        owner = network.hosts[within.enters_at].owner
        address = network.hosts[within.receiver].unicast_for(within.stream.group)
        protocol = "ARP" if address.version == 4 else "neighbour discovery"
        verb = "fails" if risk == 1 else "can fail"
        yield Unresolved(
            cause=f"{protocol} for {address} {verb} on {owner}, because {cause}",
            is_permanent_in_lab=bool(within.destination) and crosses_router(network.plan, within.stream.name),
            is_data_lossy=data_loss > 0,
            request_risk=risk,
            probe_risk=probe_risk,
            first_use_s=first_use_s,
            first_use_risk=first_use_risk,
        )


def drops_resolution(case: TracedDatagram) -> bool:
    """Return whether a device or a VXLAN can drop a message that resolves a hop, ignoring the links."""
    for within in _resolving_hops(case):
        (request, reply), _ = _exchanges(within)
        path = within.path_between()
        results = *_trace_devices(within, path, request), *_trace_devices(within, reverse_path(path), reply)
        if any(share < 1 for share, _ in results):
            return True
    return False


def _learns_from_peer(case: TracedDatagram, since_s: float) -> bool:
    """Return whether a host learns the address of its peer from a request of that peer.

    The peer must send unicast too, and have no entry itself at ``since_s``.
    """
    network, stream = case.network, case.stream
    sender, peer = network.hosts[case.enters_at], network.hosts[case.receiver]
    is_mutual = {sender.owner, peer.owner} <= {network.hosts[name].owner for name in stream.senders}
    if not is_mutual or stream.name not in unicast_traffic(network.plan):
        return False
    resets = (step.action for step in network.steps if step.at_s == since_s and step.action.kind in _RESETS)
    if since_s > stream.start_s and all(peer.name not in action.devices for action in resets):
        return False
    reverse = replace(case, sender=peer.name, enters_at=peer.name, receiver=sender.name)
    return not _trace_exchange(reverse, _exchanges(reverse)[0])[0]


def _resolving_hops(case: TracedDatagram) -> Iterator[TracedDatagram]:
    """Like ``_hops``, but add the hops of the outer packets in both directions of each VXLAN."""
    for within in _hops(case):
        yield within
        path = within.path_between() if case.network.plan.vxlans else ()
        for links in (path, reverse_path(path)):
            for outer in outer_datagrams(within, links, to_many=False):
                yield from _hops(outer)


def _hops(case: TracedDatagram) -> Iterator[TracedDatagram]:
    """Yield a unicast datagram in each network that it crosses."""
    network = case.network
    here, goal = (
        network.hosts[case.enters_at or case.sender],
        network.hosts[case.destination or case.receiver],
    )
    for ingress, egress in network.next_hops.path(here.switch, goal.switch):
        yield replace(case, enters_at=here.name, receiver=ingress.name, destination=goal.name)
        here = egress
    yield replace(case, enters_at=here.name, receiver=goal.name, destination="")


def _data_loss(case: TracedDatagram) -> float:
    delivered = 1.0
    for within in _hops(case):
        path = within.path_between()
        delivered *= _trace_message(within, path, _Message(within.frames))[0] if path else 0.0
    return 1 - delivered


def _trace_exchange(case: TracedDatagram, exchange: _Exchange) -> tuple[float, str]:
    """Return the probability that all attempts of an exchange fail, and the main cause."""
    request, reply = exchange
    path = case.path_between()
    there, back = _trace_message(case, path, request), _trace_message(case, reverse_path(path), reply)
    return (1 - there[0] * back[0]) ** _ATTEMPTS, (there if there[0] <= back[0] else back)[1]


def _trace_message(
    case: TracedDatagram, path: Sequence[DirectedLink], message: _Message
) -> tuple[float, str]:
    """Return the share of the messages that a path delivers, and the main cause of their loss."""
    results = [*_trace_devices(case, path, message), *_trace_links(case, path, message.frames)]
    _, cause = min(results, key=lambda result: result[0], default=(1.0, ""))
    return math.prod(share for share, _ in results), cause


def _trace_devices(
    case: TracedDatagram, path: Sequence[DirectedLink], message: _Message
) -> Iterator[tuple[float, str]]:
    """Yield the share of the messages that each filter, rate limit and VXLAN delivers, with its effect."""
    frames = message.frames
    if why := _describe_drop(case, path, message):
        yield 0.0, why
    if frames.multicast:
        yield from (trace_single_packet(case, link.far) for link in path)
    stream = replace(case.stream, size=frames.size - HEADER_BYTES[case.stream.group.version])
    inner = replace(case, stream=stream, is_one_datagram=True)
    for outer in outer_datagrams(inner, path, to_many=frames.multicast or frames.broadcast):
        stop = underlay_drop(outer)
        if stop is not None and stop.passes is False:
            yield 0.0, f"the VXLAN packets do not reach {outer.receiver}. {stop.cause.rstrip('.')}"
        elif stop is not None:
            for within, _ in networks(outer):
                yield _trace_message(within, within.path_between(), _Message(within.frames))


def _describe_drop(case: TracedDatagram, path: Sequence[DirectedLink], message: _Message) -> str:
    """Name the device that drops a neighbour discovery message, or return an empty string."""
    if (packet := message.packet) is None or not path:
        return ""
    subject = f"the neighbour {'solicitations' if packet.message_type == SOLICITATION else 'advertisements'}"
    for name, direction in ((path[0].near.device, Direction.OUT), (path[-1].far.device, Direction.IN)):
        if rule := drops_packet(case, name, direction, packet):
            return f"the firewall on {case.network.hosts[name].owner} drops {subject} (rule: {rule})"
    if packet.destination.is_multicast:
        for link in path[1:]:
            if why := describe_pruning(case, link.near, packet):
                return why
    return explain_filtered_packet(case, path, packet, subject)


def _trace_links(
    case: TracedDatagram, path: Sequence[DirectedLink], frames: Frames
) -> Iterator[tuple[float, str]]:
    """Like ``_trace_devices``, but for the outages and impairments of the links."""
    for link in path:
        passes, why = link_effect(case, link, frames)
        if passes is False:
            yield 0.0, why
        for item in () if passes else case.network.impairments(link.near, case.at_s)[0]:
            if item.effective_loss and frames.is_affected_by(item):
                turns = item.cable.count if item.cable is not None and item.cable.takes_turns else 1
                yield 1 - item.effective_loss / turns, why


def _exchanges(case: TracedDatagram) -> tuple[_Exchange, _Exchange]:
    """Return the frames that resolve the next hop of a datagram in one network, and those that confirm it."""
    sender, next_hop = case.network.hosts[case.enters_at], case.network.hosts[case.receiver]
    address = next_hop.unicast_for(case.stream.group)
    return _discovery(sender, next_hop, address) if address.version == 6 else _arp(sender, next_hop)


def _arp(sender: PlanHost, receiver: PlanHost) -> tuple[_Exchange, _Exchange]:
    """Return the frames that resolve an IPv4 address, and the frames that confirm it."""
    own, other = mac_bytes(sender.mac), mac_bytes(receiver.mac)
    probe = Frames(multicast=False, size=_ARP_BYTES, hops=0, headers=arp_headers(own, other))
    request = replace(probe, broadcast=True, headers=arp_headers(own))
    reply = _Message(replace(probe, headers=arp_headers(other, own)))
    return (_Message(request), reply), (_Message(probe), reply)


def _discovery(sender: PlanHost, receiver: PlanHost, target: Address) -> tuple[_Exchange, _Exchange]:
    """Return the frames that resolve an IPv6 address, and the frames that confirm it.

    A request has the source address of the waiting datagram. A probe, and a router's request for a datagram
    that it forwards, have the link-local address.
    """
    own, other = mac_bytes(sender.mac), mac_bytes(receiver.mac)

    def exchange(source: Address, to: Address) -> _Exchange:
        request = _discovery_message(SOLICITATION, (own, other), source, to)
        return request, _discovery_message(ADVERTISEMENT, (other, own), target, source)

    link_local = sender.link_local or sender.unicast_for(target)
    source = link_local if sender.forwards else sender.unicast_for(target)
    return exchange(source, solicited_node(IPv6Address(target))), exchange(link_local, target)


def _discovery_message(
    message_type: int, macs: tuple[bytes, bytes], source: Address, to: Address
) -> _Message:
    headers = datagram_headers(macs, (source, to), (0, 0), fragmented=False)
    return _Message(
        Frames(multicast=to.is_multicast, size=_DISCOVERY_BYTES, hops=_HOP_LIMIT, headers=headers),
        Packet(
            protocol=ICMPV6,
            source=source,
            destination=to,
            message_type=message_type,
            hops=_HOP_LIMIT,
            size=_DISCOVERY_BYTES,
        ),
    )
