"""Explanations for frames on a VXLAN, which depend on the outer packet reaching the other hypervisor.

The outer packet is a datagram in the underlay network and is explained like any other.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import pairwise

from _mcast.net.protocols.firewall.packet import Direction
from _mcast.plan.types.model import Cast, PlanVxlan
from _mcast.plan.types.overlays import HEADERS
from .firewalls import drops_datagram
from .hosts import explain_reverse_path_drop
from .model import Hop, HopKind
from .network_state import DirectedLink
from .reasons import Evidence, root_cause, sentences
from .subject import HEADER_BYTES, TracedDatagram
from .tools.messages import describe_unusable_address

_BY_GROUP = "RFC 7348 section 4.2"


def vxlan_of(case: TracedDatagram, switch: str) -> PlanVxlan | None:
    """Return the VXLAN that a switch in the plan represents, or None for an ordinary switch."""
    return next((vxlan for vxlan in case.network.plan.vxlans if vxlan.name == switch), None)


def vxlan_hop(case: TracedDatagram, vxlan: PlanVxlan, came_in: str, port: str) -> Hop:
    """Return the hop for a datagram that crosses the VXLAN between two ports."""
    to_many = case.stream.cast is Cast.MULTICAST
    sender, receiver = vxlan.hosts[came_in], vxlan.hosts[port]
    unknown = not to_many and not _know_each_other(case, vxlan, came_in, port)
    stop = underlay_drop(outer_datagram(case, vxlan, came_in, port, to_many=to_many or unknown))
    target = f"the underlay group {vxlan.group}" if to_many else receiver
    why = f"{sender} encapsulates the datagram and sends it to {target}"
    if unknown:
        why = f"{sender} has not learned the MAC address of {case.receiver}, so it floods the datagram"
        why += f" to the underlay group {vxlan.group}"
    because: tuple[str, ...] = ()
    cause = sentences(case.network, why)
    if stop is not None:
        lost = "may not reach" if stop.passes is None else "does not reach"
        why, because = f"{why}, but the outer packet {lost} {receiver}", _underlay_reasons(stop)
        underlay = f"the VXLAN traffic from {sender} {lost} {receiver} across the underlay network"
        cause = sentences(case.network, underlay, stop.cause)
    return Hop(
        kind=HopKind.SWITCH,
        device=vxlan.name,
        port=port,
        passes=True if stop is None else stop.passes,
        why=why,
        because=because,
        rule=_BY_GROUP if to_many else "",
        cause=cause,
    )


def trace_loss_on_vxlan(case: TracedDatagram, switch: str, came_in: str, port: str) -> tuple[Evidence, ...]:
    """Return the reasons why a VXLAN loses membership reports and queries between two ports.

    The result is empty if the VXLAN delivers these messages.
    """
    if (vxlan := vxlan_of(case, switch)) is None:
        return ()
    stop = underlay_drop(outer_datagram(_small(case), vxlan, came_in, port, to_many=True))
    if stop is None:
        return ()
    lost = "may not reach" if stop.passes is None else "do not reach"
    text = (
        f"the VXLAN {switch} loses reports and queries because packets from {vxlan.hosts[came_in]} to the "
        f"underlay group {vxlan.group} {lost} {vxlan.hosts[port]}"
    )
    statement = sentences(case.network, text, stop.cause)
    return (root_cause(text, statement=statement, includes_effect=True), *_underlay_reasons(stop))


def _know_each_other(case: TracedDatagram, vxlan: PlanVxlan, came_in: str, port: str) -> bool:
    """Return whether the VXLAN's multicast group is delivered in at least one direction between two
    hypervisors.

    Both the start of the run and the time being explained are checked.
    """
    stops = (
        underlay_drop(outer_datagram(_small(case.at(at_s)), vxlan, near, other, to_many=True))
        for at_s in (0.0, case.at_s)
        for near, other in ((came_in, port), (port, came_in))
    )
    return any(stop is None or stop.passes is None for stop in stops)


def _small(case: TracedDatagram) -> TracedDatagram:
    """Return a datagram that has the size of a membership message or an announcement."""
    size = case.messages.size - HEADER_BYTES[case.stream.group.version]
    return replace(case, stream=replace(case.stream, size=size), is_one_datagram=True)


def _underlay_reasons(stop: Hop) -> tuple[str, ...]:
    has_subject = stop.kind in {HopKind.CABLE, HopKind.SWITCH}
    return (stop.why if has_subject else f"{stop.device} {stop.why}", *stop.because)


def underlay_drop(carrier: TracedDatagram) -> Hop | None:
    """Return the hop in the underlay network that drops the outer packet, or else the first that may.

    Return None if every hop forwards the packet.
    """
    receiver = carrier.receiver
    vxlan = next(vxlan for vxlan in carrier.network.plan.vxlans if vxlan.stream == carrier.stream.number)
    if carrier.stream.cast is Cast.MULTICAST and receiver in vxlan.on_port:
        why = (
            f"joined {vxlan.group} on an interface that is a bridge port, so the bridge takes the packets "
            "before the VXLAN device can receive them"
        )
        return Hop(kind=HopKind.RECEIVER, device=receiver, passes=False, why=why, cause=f"{receiver} {why}.")
    if carrier.tracer is None:
        return None
    known = carrier.network.underlay_drops
    if (key := (carrier.stream, carrier.sender, receiver, carrier.at_s, carrier.assumed)) not in known:
        first, last = (_endpoint_hop(carrier, direction) for direction in (Direction.OUT, Direction.IN))
        stops = [hop for hop in (first, *carrier.tracer(carrier), last) if not hop.passes]
        known[key] = min(stops, key=lambda hop: hop.passes is None, default=None)
    return known[key]


def outer_datagrams(
    case: TracedDatagram, path: Sequence[DirectedLink], *, to_many: bool
) -> Iterator[TracedDatagram]:
    """Yield the outer packet for each VXLAN on a path. Unicast to an unknown MAC address is flooded."""
    for link, onward in pairwise(path):
        if (vxlan := vxlan_of(case, link.far.device)) is not None:
            ports = link.far.port, onward.near.port
            yield outer_datagram(
                case, vxlan, *ports, to_many=to_many or not _know_each_other(case, vxlan, *ports)
            )


def outer_datagram(
    case: TracedDatagram, vxlan: PlanVxlan, came_in: str, port: str, *, to_many: bool
) -> TracedDatagram:
    """Return the outer packet that carries a datagram, or its largest fragment, between two VXLAN ports."""
    version = vxlan.group.version
    stream = replace(
        case.network.plan.stream(vxlan.stream),
        cast=Cast.MULTICAST if to_many else Cast.UNICAST,
        size=case.packet + HEADERS[version] - HEADER_BYTES[version],
        start_s=case.stream.start_s,
    )
    return replace(
        case,
        stream=stream,
        sender=vxlan.hosts[came_in],
        receiver=vxlan.hosts[port],
        enters_at="",
        destination="",
        message_type=None,
        is_arp=False,
    )


def _endpoint_hop(carrier: TracedDatagram, direction: Direction) -> Hop:
    """Return the decision of a hypervisor's own filters about the outer packet."""
    is_incoming = direction is Direction.IN
    kind, host = (HopKind.RECEIVER, carrier.receiver) if is_incoming else (HopKind.SENDER, carrier.sender)
    needs_address = not is_incoming or carrier.stream.cast is Cast.UNICAST
    if unusable := describe_unusable_address(carrier, host, needs_address=needs_address):
        why = unusable
    elif is_incoming and (elsewhere := explain_reverse_path_drop(carrier, carrier.source)):
        why = f"drops the outer packet because {elsewhere}"
    elif rule := drops_datagram(carrier, host, direction):
        why = f"drops the outer packet in its firewall (rule: {rule})"
    else:
        return Hop(kind=kind, device=host, passes=True, why="")
    return Hop(kind=kind, device=host, passes=False, why=why, cause=f"{host} {why}.")
