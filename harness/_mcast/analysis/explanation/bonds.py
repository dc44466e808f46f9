"""Explanations for bonds: which member link carried a datagram, and how a failover contributed to a loss."""

from collections.abc import Callable, Iterable, Sequence

from _mcast.net.protocols.firewall.frames import EPHEMERAL_PORT
from _mcast.net.protocols.link_aggregation import arp_headers, datagram_headers
from _mcast.net.wire.membership import Address
from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.plan.resolve.device_names import chassis_of, owner_of
from _mcast.plan.types.bonds import BondOptions
from _mcast.plan.types.disconnections import Disconnection
from _mcast.plan.types.model import ActionKind, Cast, End, Plan, PlanHost, PlanLink, PlanStream
from _mcast.scenario.source.duration import text as seconds
from ..observations.phrases import format_time
lazy from .steps import ExecutedStep


def is_standby(link: PlanLink, steps: Iterable[ExecutedStep]) -> bool:
    """Return whether a bond's member link is on standby after the given timeline steps."""
    last = _last_change(link.a[0], steps)
    if last is None:
        return link.blocked
    carrying = last.action.ends
    return bool(carrying) and End(device=link.a[0], port=link.a[1]) not in carrying


def describe_active_interface(bond: str, interface: str, steps: Iterable[ExecutedStep]) -> str:
    """Describe the interface that a bond has used since its last failover.

    Empty if it has not failed over, or if no interface carries the VLAN.
    """
    last = find_last_failover(bond, steps)
    if last is None or not last.action.ends:
        return ""
    since = f"since {format_time(last.at_s)} (line {last.action.line})"
    return f"the bond on {owner_of(bond)} has been using {interface} {since}"


def describe_failover_without_vlan(
    plan: Plan, bond: str, steps: Iterable[ExecutedStep], describe: Callable[[Disconnection], str]
) -> str:
    """Describe a bond's last failover if the new switch port lacks the bond's VLAN, or else return ""."""
    last = _last_change(bond, steps)
    if last is None or not last.action.stranded_on:
        return ""
    owner, interface = owner_of(bond), last.action.stranded_on
    faults = "; ".join(dict.fromkeys(map(describe, _faults_of_member(plan, bond, interface))))
    if last.configure_number:
        lacking = f"its switch port has not carried the VLAN since {last.when}"
        return f"the bond on {owner} keeps using {interface}, but {faults or lacking}"
    return (
        f"the bond on {owner} failed over to {interface} at {format_time(last.at_s)} "
        f"(line {last.action.line}), but {faults or 'the switch port of that link does not carry the VLAN'}"
    )


def describe_unusable_bond(plan: Plan, bond: str, steps: Iterable[ExecutedStep]) -> str:
    """Describe a bond that has no usable member after the given timeline steps, or else return ""."""
    last = find_last_failover(bond, steps)
    if last is None or last.action.ends or last.action.stranded_on:
        return ""
    since = f"since {format_time(last.at_s)} (line {last.action.line})"
    text = f"the bond on {owner_of(bond)} has had no usable member {since}"
    options = _options_of(plan, bond)
    if options is None or not options.arp_interval_s:
        return text
    targets = " or ".join(map(str, options.arp_targets))
    return f"{text}, because its ARP monitor receives no reply from {targets}"


def describe_downdelay(plan: Plan, link: PlanLink, steps: Sequence[ExecutedStep]) -> str:
    """Return a clause about the downdelay if a link without a carrier is still active, or else return ""."""
    bond = link.a[0]
    options = _options_of(plan, bond)
    if options is None or not options.downdelay_s:
        return ""
    if is_standby(link, steps) or describe_unusable_bond(plan, bond, steps):
        return ""
    delay = seconds(options.downdelay_s)
    return f", and the bond on {owner_of(bond)} fails over only after its downdelay of {delay}"


def _options_of(plan: Plan, bond: str) -> BondOptions | None:
    """Return the options of a bond. Return None for the plans of earlier releases, which lack them."""
    return next((entry.options for entry in plan.bonds if entry.far_end.device == bond), None)


def _faults_of_member(plan: Plan, bond: str, interface: str) -> Iterable[Disconnection]:
    """Return the settings that keep a bond's VLAN off one of its member links."""
    owner, hosts = owner_of(bond), {host.name for host in plan.hosts}
    bridges = {link.a[0] for link in plan.links if link.b[0] == bond}
    vlans = {plan.switch(bridge).vlan for bridge in bridges}
    # The link is in the plan only for the VLANs that it does carry.
    switches = {
        chassis_of(link.b[0])
        for link in plan.links
        if (chassis_of(link.a[0]), link.a[1]) == (chassis_of(bond), interface)
    }
    return (
        fault
        for fault in plan.disconnections
        if fault.peer
        and (
            (fault.domain in bridges and fault.peer not in hosts)
            or (fault.peer == owner and (not bridges or fault.vlan in vlans))
        )
        and (not switches or switches & {fault.chassis, fault.peer})
    )


def find_last_failover(bond: str, steps: Iterable[ExecutedStep]) -> ExecutedStep | None:
    """Return the last step in which a bond failed over, or None if there is none.

    The steps that only change the switch port of the active member are ignored.
    """
    return _last_change(bond, (step for step in steps if not step.configure_number))


def _last_change(bond: str, steps: Iterable[ExecutedStep]) -> ExecutedStep | None:
    found = None
    for step in steps:
        if step.action.kind is ActionKind.CHANGE_OVER and step.action.target == bond:
            found = step
    return found


def headers_of(
    stream: PlanStream, ends: Sequence[PlanHost], hop: Sequence[PlanHost], *, is_arp: bool = False
) -> bytes:
    """Return the headers that a bond hashes to select a member link for a stream's datagrams.

    ``ends`` are the sender and the receiver. ``hop`` has a router's interface in place of a remote end.
    """
    sender, receiver = ends
    own, other = (mac_bytes(host.mac) for host in hop)
    unicast, group = stream.cast is Cast.UNICAST, stream.group
    if is_arp:
        return arp_headers(own, other) if unicast else arp_headers(own)
    source = sender.unicast_for(group) if unicast else sender.address_for(group)
    before = 28 if group.version == 4 else 48
    return datagram_headers(
        (own, other),
        (source, receiver.unicast_for(group) if unicast else group),
        (stream.source_port or EPHEMERAL_PORT, stream.port) if stream.is_udp else (0, 0),
        fragmented=stream.size + before > sender.mtu,
    )


def message_headers(mac: bytes, source: Address, destination: Address) -> bytes:
    """Return the headers that a bond hashes for an IGMP or MLD message, which has no port numbers."""
    return datagram_headers((mac, mac), (source, destination), (0, 0), fragmented=False)
