"""Explain a port from the states that the lab has recorded: expired members and blocking."""

from collections.abc import Callable, Iterator

from _mcast.plan.types.bonds import LACP_PART
from _mcast.plan.types.live_ports import LiveMember, LivePort, PortStatus
from _mcast.scenario.source.duration import text as seconds
from ..observations.phrases import format_time
from .network_state import DirectedLink, NetworkState, format_end

_START = "the start"

LinkEffect = tuple[bool | None, str]
"""Whether a link forwards a frame, or None if only some frames pass, and a description of the effect."""


def live_port_effect(
    network: NetworkState,
    cable: DirectedLink,
    at_s: float,
    impairment_effect: Callable[[DirectedLink], LinkEffect],
) -> LinkEffect:
    """Return the effect of the link to a live port. ``impairment_effect`` evaluates one member link."""
    is_outgoing = network.is_host(cable.near.device)
    interface = cable.near.device if is_outgoing else cable.far.device
    port = network.live_ports[interface]
    vlan = port.vlan_of(interface)
    if vlan is None:
        return False, _describe_missing_vlan(network, port, interface)
    # A VLAN that is added to a port blocks on its own, while the other VLANs keep forwarding.
    for part in ("", vlan.switch):
        status, since = _status(network, port, part, at_s)
        if status is not PortStatus.BLOCKING:
            continue
        why = f"it is not an edge port and forwards {seconds(port.forward_delay_s)} after link-up"
        why += network.cite_link_change(cable, network.port_status(port.name, part, at_s)[1])
        return False, f"port {port.name} has been blocked by spanning tree since {since}, because {why}"
    unused = list(_unused_members(network, port, at_s))
    effects = []
    for member in port.members:
        if _status(network, port, member.host if port.needs_bond else "", at_s)[0] is PortStatus.FORWARDING:
            link = _link_of(network, member)
            directed = link if is_outgoing else DirectedLink(near=link.far, far=link.near)
            effects.append((member, *_member_effect(network, directed, at_s, impairment_effect)))
    if not effects:
        return False, "; ".join(unused)
    texts = [_with_member(port, member, passes, text) for member, passes, text in effects if text]
    if unused and not texts:
        texts = [f"{port.name} forwards over {' and '.join(member.name for member, _, _ in effects)}"]
    outcomes = {passes for _, passes, _ in effects}
    return (outcomes.pop() if len(outcomes) == 1 else None), "; ".join((*texts, *unused))


def describe_suspension(network: NetworkState, cable: DirectedLink, at_s: float) -> str:
    """Describe since when a lab has suspended the port of a kernel bond, or return an empty string."""
    for port in map(format_end, (cable.near, cable.far)):
        status, since_s = network.port_status(port, LACP_PART, at_s)
        if status is PortStatus.EXPIRED:
            since = format_time(round(since_s, 1))
            return f"port {port} has been suspended since {since}, because no member has an LACP partner"
    return ""


def _describe_missing_vlan(network: NetworkState, port: LivePort, interface: str) -> str:
    """State why a port does not carry the VLAN of an interface's address."""
    for fault in network.plan.disconnections:
        if fault.peer == interface:
            return f"{fault}{network.changes.cite_fault(fault) or network.changes.cite_detachment(interface)}"
    citation = network.changes.cite_detachment(interface)
    return f"{port.name} does not carry the untagged frames of {interface}{citation}"


def _member_effect(
    network: NetworkState,
    link: DirectedLink,
    at_s: float,
    impairment_effect: Callable[[DirectedLink], LinkEffect],
) -> LinkEffect:
    if why := network.describe_carrier_loss(link, at_s):  # the lab has not recorded the change yet
        return False, f"the link {link} has been {why}"
    return impairment_effect(link)


def _with_member(port: LivePort, member: LiveMember, passes: bool | None, text: str) -> str:
    if passes is not False or len(port.members) == 1:
        return text
    why = (
        "LACP has not removed it yet" if port.runs_lacp else "a static port-channel detects only carrier loss"
    )
    return f"{text}, and {port.name} still uses this member ({member.name}) because {why}"


def _unused_members(network: NetworkState, port: LivePort, at_s: float) -> Iterator[str]:
    """Describe each member link that carries no traffic."""
    changed = network.changes.cite_channel(port)
    for member in port.members:
        status, since = _status(network, port, member.host if port.needs_bond else "", at_s)
        host = network.hosts[member.host]
        link = f"the link from {member.name} to {host.owner}.{host.interface}"
        if status is PortStatus.DOWN:
            why = network.describe_carrier_loss(_link_of(network, member), at_s)
            yield f"{link} has been {why or f'without a carrier since {since}, because the adapter is down'}"
        elif status is PortStatus.EXPIRED and since == _START:
            why = f"the two ends exchange no LACPDUs{changed}"
            yield f"{link} has been suspended since the start, because {why}"
        elif status is PortStatus.EXPIRED:
            why = f"for lack of LACPDUs{changed}"
            yield f"{link} has been an expired member of {port.name} since {since}, {why}"
        elif status is PortStatus.NEGOTIATING:
            yield f"{link} has been waiting to join {port.name} since {since}{changed}"


def _status(network: NetworkState, port: LivePort, member: str, at_s: float) -> tuple[PortStatus, str]:
    """Return the state of a member, or of the whole port if ``member`` is empty, and when it began."""
    status, since_s = network.port_status(port.name, member, at_s)
    return status, format_time(round(since_s, 1)) if since_s else _START


def _link_of(network: NetworkState, member: LiveMember) -> DirectedLink:
    near, far = network.hosts[member.host].cable
    return DirectedLink(near=near, far=far)
