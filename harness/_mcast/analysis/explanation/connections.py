"""Explain a failed connection probe by tracing its packets through the network.

The lab's neighbour tables show whether the request or the reply could be addressed at all. If not, the
messages of ARP (RFC 826) or neighbour discovery (RFC 4861) are traced instead, like any other datagram.
"""

from dataclasses import replace
from ipaddress import IPv4Address, IPv6Address, ip_address

from _mcast.net.protocols.dialect import solicited_node
from _mcast.net.protocols.firewall.frames import EPHEMERAL_PORT
from _mcast.net.protocols.firewall.packet import ICMPV6, TCP, UDP, VRRP, ConntrackState, Direction
from _mcast.net.wire.membership import Address
from _mcast.net.wire.mld import ALL_NODES
from _mcast.plan.types.connections import PlanConnections
from _mcast.plan.types.model import ActionKind, Cast, PlanHost, PlanStream
from ..observations.history import History
from ..observations.host_checks import NeighbourFault
from ..observations.phrases import format_time
from .configured_names import with_chassis_names
from .firewalls import drops_datagram, trace_firewall, trace_linux_state
from .hosts import explain_reverse_path_drop
from .model import HopKind
from .neighbours import ADVERTISEMENT, SOLICITATION
from .network_state import NetworkState
from .reasons import root_causes, sentences
from .routed_path import networks
from .steps import ExecutedStep
from .subject import HEADER_BYTES, TracedDatagram
from .trace import build_case, hops_between

_PROTOCOLS = {"tcp": TCP, "udp": UDP, "vrrp": VRRP}
_DEFAULT_TTL, _VRRP_TTL = 64, 255
_BROADCAST = IPv4Address("255.255.255.255")
_HOP_LIMIT = 255


def explain_connection(history: History, entry: PlanConnections, pair: tuple[str, str], at_s: float) -> str:
    """State why a connection fails. If no cause is certain, name the possible causes."""
    # The probe follows the steps of its time, which the lab executes slightly late.
    executed_s = (step.at_s for step in NetworkState(history).steps if step.action.at_s <= at_s)
    traced_s = max([at_s, *executed_s])
    network = NetworkState(history, traced_s)
    sender, receiver = pair
    addresses = dict(entry.addresses)
    address = addresses[receiver]
    source = network.plan.host_with(addresses[sender]) if sender in addresses else None
    if source is None or source.owner != sender:
        source = network.hosts[network.routes.interface(network.hosts[sender], address)]
    target = network.plan.host_with(address)
    if target is None or target.owner != receiver:
        target = network.hosts[network.routes.interface(network.hosts[receiver], address)]
        # The network state belongs to this explanation. In it, the interface has the address that was probed.
        network.hosts[target.name] = _with_address(target, address)
    request = build_case(network, _probe_stream(entry, address, at_s), source.name, target.name, traced_s)
    cause = _explain_missing_address(request, address)
    if not cause and address.version == 6 and source.address6 is None:
        cause = sentences(
            network, f"the scenario gives {source.name} no IPv6 address", str(trace_linux_state(request))
        )
    cause = cause or _trace_exchange(request) or _list_suspects(request)
    return with_chassis_names(network, cause)


def _trace_exchange(request: TracedDatagram) -> str:
    """Explain the loss of the request or else of the reply. Return an empty string if both seem to pass."""
    cause = _explain_neighbour_fault(request) or _trace_drop(request, "request")
    if cause or request.stream.protocol == VRRP:
        return cause
    stream = replace(request.stream, port=EPHEMERAL_PORT, source_port=request.stream.port)
    reply = replace(request, stream=stream, sender=request.receiver, receiver=request.sender)
    return _explain_neighbour_fault(reply) or _trace_drop(reply, "reply", ConntrackState.ESTABLISHED)


def _list_suspects(case: TracedDatagram) -> str:
    """Name the hop that loses some packets, or else the host state that could not be evaluated."""
    for direction in (case, replace(case, sender=case.receiver, receiver=case.sender)):
        if chance := next((hop for hop in hops_between(direction) if hop.passes is None), None):
            return f"{chance.cause} The packets were probably lost there."
    suspects = [trace_linux_state(case)]
    suspects += (trace_firewall(case.network.hosts[name]) for name in (case.sender, case.receiver))
    unknown = "the cause is unknown: according to the run's records, every hop forwards the packets"
    return root_causes(case.network, suspects) or sentences(case.network, unknown)


def _probe_stream(entry: PlanConnections, address: Address, at_s: float) -> PlanStream:
    """Return a stream whose datagrams have the headers and the size of the probe's packets."""
    return PlanStream(
        name=entry.name,
        number=0,
        cast=Cast.UNICAST if entry.group is None else Cast.MULTICAST,
        group=entry.group or address,
        port=entry.port,
        senders=(),
        receivers=(),
        period_s=1.0,
        size=max(entry.size - HEADER_BYTES[address.version], 0),
        ttl=_VRRP_TTL if entry.protocol == "vrrp" else _DEFAULT_TTL,
        start_s=at_s,
        stop_s=at_s,
        protocol=_PROTOCOLS[entry.protocol],
    )


# --- addresses and neighbour entries ------------------------------------------------------------------------


def _with_address(host: PlanHost, address: Address) -> PlanHost:
    """Return an interface that has another address of the same IP version."""
    if isinstance(address, IPv4Address):
        return replace(host, address=address)
    return replace(host, address6=address)


def _explain_missing_address(case: TracedDatagram, address: Address) -> str:
    """State that the receiver lacks the probed address, or that the sender has given up its own address.

    Return an empty string if both have their addresses.
    """
    network = case.network
    sender, receiver = network.hosts[case.sender], network.hosts[case.receiver]
    for fault in _faults_of(case, receiver):
        if fault.problem == "missing" and fault.address == str(address):
            moved = _last_move(network, address, case.at_s)
            return sentences(
                network, f"{receiver.owner} does not have the address {address}", _describe_move(moved)
            )
    source = sender.address if address.version == 4 else sender.address6
    moved = None if source is None else _last_move(network, source, case.at_s)
    if moved is not None and moved.action.target != sender.owner:
        return sentences(network, f"{sender.owner} has lost its own address", _describe_move(moved))
    return ""


def _faults_of(case: TracedDatagram, host: PlanHost) -> tuple[NeighbourFault, ...]:
    """Return the faults that the lab found on a host. The traced stream starts at the time of the probe."""
    return case.network.history.connections.neighbour_faults(host.owner, case.stream.start_s)


def _explain_neighbour_fault(case: TracedDatagram) -> str:
    """Explain why a host on a packet's path cannot address its next hop. Return "" if all hosts can."""
    if case.stream.cast is not Cast.UNICAST:
        return ""
    network = case.network
    for within, _ in networks(case):
        near, far = network.hosts[within.enters_at or within.sender], network.hosts[within.receiver]
        hop = replace(within, sender=near.name, enters_at="")
        for fault in _faults_of(case, near):
            address = ip_address(fault.address)
            is_next_hop = address in (far.address, far.address6, far.link_local)
            if not is_next_hop or address.version != case.stream.group.version:
                continue
            if fault.problem == "unresolved":
                return _explain_unresolved(hop, address)
            if fault.problem == "stale":
                return _explain_stale(hop, fault)
            if fault.problem == "diverted" and network.hosts[fault.mac_owner].switch in network.domain(
                near.name
            ):
                return _explain_diverted(hop, fault)
    return ""


def _trace_drop(case: TracedDatagram, packet: str, state: ConntrackState | None = None) -> str:
    """State which device drops a packet, and why. Return an empty string if no device is known to drop it.

    ``packet`` is a noun for the packet, and ``state`` is its connection tracking state.
    """
    network = case.network
    sender, receiver = (network.hosts[name].owner for name in (case.sender, case.receiver))
    subject = f"the {packet} from {sender} to {receiver}"
    if not case.is_arp and (rule := drops_datagram(case, case.sender, Direction.OUT, state)):
        return sentences(network, f"the firewall on {sender} drops {subject} (rule: {rule})")
    hops = tuple(hops_between(case))
    if stop := next((hop for hop in hops if hop.passes is False), None):
        place = f" at {stop.device}" if stop.kind is not HopKind.CABLE else ""
        return sentences(network, f"{subject} is dropped{place}", stop.cause)
    if reverse_path := explain_reverse_path_drop(case, case.source):
        return sentences(network, f"{receiver} drops {subject} because {reverse_path}")
    if not case.is_arp and (rule := drops_datagram(case, case.receiver, Direction.IN, state)):
        return sentences(network, f"the firewall on {receiver} drops {subject} (rule: {rule})")
    return ""


def _explain_unresolved(case: TracedDatagram, address: Address) -> str:
    network = case.network
    if isinstance(address, IPv6Address):
        names = "neighbour solicitation", "neighbour advertisement"
        group: Address = solicited_node(address)
    else:
        names, group = ("ARP request", "ARP reply"), _BROADCAST
    reverse = replace(case, sender=case.receiver, receiver=case.sender)
    cause = (
        _trace_drop(_message(case, SOLICITATION, group), names[0])
        or _trace_drop(_message(reverse, ADVERTISEMENT), names[1])
        or _list_suspects(_message(case, SOLICITATION))
    )
    return sentences(
        network, f"neighbour resolution for {address} fails on {network.hosts[case.sender].owner}", cause
    )


def _explain_stale(case: TracedDatagram, fault: NeighbourFault) -> str:
    network, address = case.network, ip_address(fault.address)
    mac = f"the MAC address of {fault.mac_owner} ({fault.mac})" if fault.mac_owner else fault.mac
    stale = (
        f"{fault.host} has a stale neighbour entry for {address}, which points to {mac} "
        f"instead of {network.hosts[case.receiver].owner}"
    )
    moved = _last_move(network, address, case.at_s)
    if moved is None or moved.action.move is None:
        return sentences(network, stale, str(trace_linux_state(case)))
    lost = ""
    if moved.action.move.is_announced:
        reverse = replace(case, sender=case.receiver, receiver=case.sender).at(moved.at_s)
        announcement = _message(reverse, ADVERTISEMENT, ALL_NODES if address.version == 6 else _BROADCAST)
        lost = _trace_drop(announcement, moved.action.move.announcement)
    return sentences(network, stale, _describe_move(moved), lost)


def _explain_diverted(case: TracedDatagram, fault: NeighbourFault) -> str:
    """Explain that a switch has learned the receiver's MAC address from another host."""
    network = case.network
    other, receiver = network.hosts[fault.mac_owner], network.hosts[case.receiver].owner
    step = case.last_step(other.owner, ActionKind.LINUX)
    return sentences(
        network,
        f"{other.owner} has sent frames from {fault.mac}, the MAC address of {fault.address} on {receiver}",
        f"as a result, {other.switch} sends the frames for that address to port "
        f"{case.towards(other.switch, other.port)}",
        f"the last step on {other.owner} was at {format_time(step.at_s)} (line {step.action.line})"
        if step
        else "",
    )


def _message(case: TracedDatagram, message_type: int, group: Address | None = None) -> TracedDatagram:
    """Return a neighbour discovery message, or an ARP packet for IPv4. Without a group, it is unicast."""
    stream = replace(case.stream, size=0, ttl=_HOP_LIMIT)
    if group is not None:
        stream = replace(stream, cast=Cast.MULTICAST, group=group)
    if stream.group.version == 4:
        return replace(case, stream=stream, is_arp=True)
    return replace(case, stream=replace(stream, protocol=ICMPV6), message_type=message_type)


def _last_move(network: NetworkState, address: Address, at_s: float) -> ExecutedStep | None:
    return network.last_step(at_s, lambda action: action.move is not None and action.move.address == address)


def _describe_move(step: ExecutedStep | None) -> str:
    if step is None:
        return ""
    return f"at {format_time(step.at_s)} (line {step.action.line}), {step.action.text}"
