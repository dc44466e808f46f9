"""Find the link that stops ARP (RFC 826) or neighbour discovery (RFC 4861) although it forwards the data.

These messages need both directions of a link, and a bond hashes them separately from the data. Linux confirms
an existing entry with unicast probes, and falls back to a broadcast or multicast request. Unicast stops if
neither exchange succeeds.
"""

import math
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from ipaddress import IPv6Address

from _mcast.net.protocols.dialect import solicited_node
from _mcast.net.protocols.link_aggregation import arp_headers, datagram_headers
from _mcast.plan.neighbours import QUEUED_S, crosses_router
from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.plan.types.model import ActionKind, Cast, PlanHost
from .model import Hop
from .network_state import DirectedLink, Frames
from .path import reverse_path
from .reasons import sentences
from .subject import TracedDatagram, link_effect

_ARP_BYTES, _DISCOVERY_BYTES = 28, 72
_HOP_LIMIT = 255
_RECOVERIES = frozenset({ActionKind.BOOT, ActionKind.LINK_UP, ActionKind.RESTORE, ActionKind.REPAIR})
"""The steps after which a host may have no neighbour entry."""

_STEP_DELAY_S = 0.01
"""The time within which a lab carries out a step that coincides with the first datagram."""
_ATTEMPTS = 3
"""The number of probes or requests after which Linux gives up (ucast_solicit and mcast_solicit)."""
_CHECK_INTERVAL_S = 35.0
"""The mean time between two checks of an entry that is in use."""
_MIN_RISK = 0.05
"""The lowest probability of an outage that counts. The other seeds of a review find a similar share."""

_Exchange = tuple[Frames, Frames]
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
    """Yield each hop of a unicast datagram on which a link can drop the requests for the next hop.

    Yield nothing if the datagram would be lost anyway.
    """
    network = case.network
    for within in _hops(case):
        sender, next_hop = network.hosts[within.enters_at], network.hosts[within.receiver]
        address = next_hop.unicast_for(case.stream.group)
        if isinstance(address, IPv6Address):
            protocol, (resolution, probing) = "neighbour discovery", _discovery(sender, next_hop, address)
        else:
            protocol, (resolution, probing) = "ARP", _arp(sender, next_hop)
        risk, cause = _trace_exchange(within, resolution)
        if not risk or (data_loss := _data_loss(case)) == 1:
            continue
        recoveries = (step.at_s for step in network.until(case.at_s) if step.action.kind in _RECOVERIES)
        first_use_s = min(max([case.stream.start_s, *recoveries]) + _STEP_DELAY_S, case.at_s)
        verb = "fails" if risk == 1 else "can fail"
        yield Unresolved(
            cause=f"{protocol} for {address} {verb} on {sender.owner}, because {cause}",
            is_permanent_in_lab=bool(within.destination) and crosses_router(network.plan, case.stream.name),
            is_data_lossy=data_loss > 0,
            request_risk=risk,
            probe_risk=_trace_exchange(within, probing)[0],
            first_use_s=first_use_s,
            first_use_risk=_trace_exchange(within.at(first_use_s), resolution)[0],
        )


def _hops(case: TracedDatagram) -> Iterator[TracedDatagram]:
    """Yield a unicast datagram in each network that it crosses."""
    network = case.network
    here, goal = (
        network.hosts[case.enters_at or case.sender],
        network.hosts[case.destination or case.receiver],
    )
    while (router := network.next_hops.over(here.switch, goal.switch)) is not None:
        yield replace(case, enters_at=here.name, receiver=router[0].name, destination=goal.name)
        here = router[1]
    yield replace(case, enters_at=here.name, receiver=goal.name, destination="")


def _data_loss(case: TracedDatagram) -> float:
    delivered = 1.0
    for within in _hops(case):
        path = within.path_between()
        delivered *= _trace_frames(within, path, within.frames)[0] if path else 0.0
    return 1 - delivered


def _trace_exchange(case: TracedDatagram, exchange: _Exchange) -> tuple[float, str]:
    """Return the probability that all attempts of an exchange fail, and the worst link's effect."""
    request, reply = exchange
    path = case.path_between()
    there, back = _trace_frames(case, path, request), _trace_frames(case, reverse_path(path), reply)
    return (1 - there[0] * back[0]) ** _ATTEMPTS, (there if there[0] <= back[0] else back)[1]


def _trace_frames(case: TracedDatagram, path: Iterable[DirectedLink], frames: Frames) -> tuple[float, str]:
    """Return the share of the frames that a path delivers, and the effect of a link that drops some."""
    delivered, cause = 1.0, ""
    for link in path:
        passes, why = link_effect(case, link, frames)
        if passes is False:
            return 0.0, why
        for item in () if passes else case.network.impairments(link.near, case.at_s)[0]:
            if item.effective_loss and frames.is_affected_by(item):
                turns = item.cable.count if item.cable is not None and item.cable.takes_turns else 1
                delivered, cause = delivered * (1 - item.effective_loss / turns), cause or why
    return delivered, cause


def _arp(sender: PlanHost, receiver: PlanHost) -> tuple[_Exchange, _Exchange]:
    """Return the frames that resolve an IPv4 address, and the frames that confirm it."""
    own, other = mac_bytes(sender.mac), mac_bytes(receiver.mac)
    probe = Frames(multicast=False, size=_ARP_BYTES, hops=0, headers=arp_headers(own, other))
    request = replace(probe, broadcast=True, headers=arp_headers(own))
    reply = replace(probe, headers=arp_headers(other, own))
    return (request, reply), (probe, reply)


def _discovery(sender: PlanHost, receiver: PlanHost, target: IPv6Address) -> tuple[_Exchange, _Exchange]:
    """Return the frames that resolve an IPv6 address, and the frames that confirm it.

    A request has the source address of the waiting datagram, but a probe has the link-local address.
    """
    macs = mac_bytes(sender.mac), mac_bytes(receiver.mac)
    exchanges = []
    source = sender.unicast_for(target)
    for own, to in ((source, solicited_node(target)), (sender.link_local or source, target)):
        headers = datagram_headers(macs, (own, to), (0, 0), fragmented=False)
        request = Frames(multicast=to.is_multicast, size=_DISCOVERY_BYTES, hops=_HOP_LIMIT, headers=headers)
        headers = datagram_headers((macs[1], macs[0]), (target, own), (0, 0), fragmented=False)
        exchanges.append((request, replace(request, multicast=False, headers=headers)))
    return exchanges[0], exchanges[1]
