"""Reduce the firewall of a node to its effect on IGMP or MLD, as rules for a modelled host."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Address, IPv6Address

from multicast_harness._internal.ingest.node_firewalls import Decision, NodeFirewall
from multicast_harness._internal.ingest.site_network.hosts import Host, OwnAddress
from multicast_harness._internal.net.protocols.firewall.packet import ICMPV6, IGMP, Direction, Packet
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.plan.types.devices import FirewallCommand

_IGMP_QUERY, _IGMPV2_REPORT, _IGMPV3_REPORT = 0x11, 0x16, 0x22
_MLD_QUERY, _MLDV1_REPORT, _MLDV2_REPORT = 130, 131, 143
_IGMP_SIZE, _MLD_SIZE = 32, 72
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
    reports: dict[int, Address]
    if group.version == 4:
        query = Packet(
            protocol=IGMP,
            source=address.value.ip,
            destination=IPv4Address("224.0.0.1"),
            message_type=_IGMP_QUERY,
            size=_IGMP_SIZE,
            interface=address.interface,
        )
        reports = {_IGMPV2_REPORT: group, _IGMPV3_REPORT: IPv4Address("224.0.0.22")}
    else:
        query = Packet(
            protocol=ICMPV6,
            source=_LINK_LOCAL,
            destination=IPv6Address("ff02::1"),
            message_type=_MLD_QUERY,
            size=_MLD_SIZE,
            interface=address.interface,
            hop_by_hop=True,
        )
        reports = {_MLDV1_REPORT: group, _MLDV2_REPORT: IPv6Address("ff02::16")}
    for source in query_sources:
        if source.version == group.version:
            yield Direction.IN, replace(query, source=source)
    for message_type, destination in reports.items():
        yield Direction.OUT, replace(query, destination=destination, message_type=message_type)


def _drop_command(direction: Direction, packet: Packet) -> FirewallCommand:
    if direction is Direction.IN:
        selector = ("INPUT", "-s", str(packet.source))
    else:
        selector = ("OUTPUT", "-d", str(packet.destination))
    if packet.version == 4:
        return FirewallCommand(tool="iptables", arguments=("-A", *selector, "-p", "igmp", "-j", "DROP"))
    match = ("-p", "icmpv6", "--icmpv6-type", str(packet.message_type))
    return FirewallCommand(tool="ip6tables", arguments=("-A", *selector, *match, "-j", "DROP"))
