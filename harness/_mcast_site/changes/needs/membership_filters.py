"""Reduce the firewall of a node to its effect on IGMP or MLD, as rules for a modelled host."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv6Address

from _mcast.net.protocols.firewall.packet import Direction, Packet
from _mcast.net.wire.membership import Address
from _mcast.plan.types.devices import FirewallCommand
from _mcast.plan.types.filtering import query_packet, report_packet
from _mcast_site.ingest.node_firewalls.firewall import Decision, NodeFirewall
from _mcast_site.ingest.site_network.hosts import Host, OwnAddress

_LINK_LOCAL = IPv6Address("fe80::1")


@dataclass(frozen=True, slots=True, kw_only=True)
class MembershipFilter:
    """The ``commands`` that make a modelled host drop the same queries and reports as a node.

    ``reason`` and ``place`` cite the node's own rule. ``is_certain`` is false if the rule may not match.
    """

    commands: tuple[FirewallCommand, ...]
    reason: str
    place: tuple[str, int]
    is_certain: bool


def membership_filter(
    host: Host, firewall: NodeFirewall, address: OwnAddress, group: Address, query_sources: Sequence[Address]
) -> MembershipFilter | None:
    """Evaluate the queries from some sources and the reports for a group. Return None if all of them pass."""
    commands = []
    drops: list[tuple[Direction, Decision]] = []
    ports = host.bridge_ports_below(address.interface)
    for direction, packet in membership_messages(address, group, query_sources):
        decision = firewall.decide(direction, packet)
        if decision.passes and ports:
            decision = firewall.decide(direction, packet, ports)
            if not decision.passes and address.interface not in host.device.bridges:
                decision = replace(decision, passes=None)  # A VLAN tag can change which rules match.
        if decision.passes:
            for _, limit in firewall.partial_drops(direction, packet):
                decision = replace(limit, passes=None)
        if not decision.passes:
            commands.append(_drop_command(direction, packet))
            drops.append((direction, decision))
    if not drops:
        return None

    is_certain = all(decision.passes is False for _, decision in drops)
    # The first dropped message explains the filter.
    direction, decision = drops[0]
    protocol = "IGMP" if group.version == 4 else "MLD"
    messages = "queries" if direction is Direction.IN else "reports"
    verb = "drops" if is_certain else "may drop"
    reason = f"the firewall of {host.name} {verb} {protocol} {messages}: {decision.reason}"
    location = f"{decision.file}:{decision.line}" if decision.line else decision.file
    if location:
        reason += f" ({location})"
    return MembershipFilter(
        commands=tuple(commands),
        reason=reason,
        place=(decision.file, decision.line),
        is_certain=is_certain,
    )


def membership_messages(
    address: OwnAddress, group: Address, query_sources: Sequence[Address]
) -> Iterator[tuple[Direction, Packet]]:
    """Yield a general query from each source, and a report of each protocol version."""
    for source in query_sources:
        if source.version == group.version:
            yield Direction.IN, replace(query_packet(source), interface=address.interface)
    for records in (False, True):
        report = report_packet(
            address.value.ip if group.version == 4 else _LINK_LOCAL, group, records=records
        )
        yield Direction.OUT, replace(report, interface=address.interface)


def _drop_command(direction: Direction, packet: Packet) -> FirewallCommand:
    if direction is Direction.IN:
        selector = ("INPUT", "-s", str(packet.source))
    else:
        selector = ("OUTPUT", "-d", str(packet.destination))
    if packet.version == 4:
        return FirewallCommand(tool="iptables", arguments=("-A", *selector, "-p", "igmp", "-j", "DROP"))
    match = ("-p", "icmpv6", "--icmpv6-type", str(packet.message_type))
    return FirewallCommand(tool="ip6tables", arguments=("-A", *selector, *match, "-j", "DROP"))
