"""Find the hosts' NAT rules that divert a connection, or give it a source address that corosync rejects."""

from collections.abc import Callable, Mapping
from dataclasses import replace

from _mcast.net.protocols.firewall.packet import UDP, Direction
from _mcast.net.wire.membership import Address
from _mcast_site.ingest.node_firewalls.firewall import NodeFirewall
from _mcast_site.ingest.site_network.hosts import Host, NextHop
from ..delivery import Connection, ConnectionOutcome, Health
from ..packets import describe_packet, first_packet


def with_nat(
    outcome: ConnectionOutcome,
    connection: Connection,
    hosts: Mapping[str, Host],
    firewall_of: Callable[[str], NodeFirewall | None],
) -> ConnectionOutcome:
    """Add the effect of the NAT rules at both ends to the outcome of a connection.

    A diverted connection is unknown, because its new destination may offer the same service.
    """
    sender, receiver = hosts[connection.sender], hosts[connection.receiver]
    outcome = _with_source_nat(outcome, connection, sender, firewall_of(connection.sender))
    if outcome.health is Health.BROKEN:
        return outcome
    for name, direction in ((connection.sender, Direction.OUT), (connection.receiver, Direction.IN)):
        firewall = firewall_of(name)
        if firewall is None or (hop := sender.next_hop(connection.destination)) is None:
            continue
        local_end = hop if direction is Direction.OUT else receiver.find(connection.destination)
        if local_end is None:
            continue
        packet = first_packet(connection, connection.source or hop.source)
        if rule := firewall.destination_translation(
            direction, replace(packet, interface=local_end.interface)
        ):
            reason = f"a NAT rule of {name} may divert {describe_packet(packet)} ({rule.file}:{rule.line})"
            remedy = "exempt these packets from the NAT rule" if rule.passes is False else ""
            return ConnectionOutcome(Health.UNKNOWN, reason, place=(rule.file, rule.line), remedy=remedy)
    return outcome


def _with_source_nat(
    outcome: ConnectionOutcome, connection: Connection, sender: Host, firewall: NodeFirewall | None
) -> ConnectionOutcome:
    """Add the effect of source NAT to the outcome of a UDP connection that has a fixed source address.

    Kronosnet rejects another source. The other transports may accept it, depending on the version of
    corosync and on the filters and routes for the new address.
    """
    if firewall is None or connection.source is None or connection.protocol != UDP:
        return outcome
    hop = sender.next_hop(connection.destination)
    if hop is None:
        return outcome
    packet = replace(first_packet(connection, connection.source), interface=hop.interface)
    rule = firewall.source_translation(packet, _masquerade_sources(sender, hop, packet.destination))
    if rule is None:
        return outcome
    is_certain = rule.passes is False
    is_broken = is_certain and connection.is_symmetric
    if outcome.health is Health.BROKEN and not is_broken:
        return outcome
    reason = (
        f"a NAT rule of {connection.sender} {'replaces' if is_certain else 'may replace'} the source address "
        f"of {describe_packet(packet)} ({rule.file}:{rule.line})"
    )
    health = Health.BROKEN if is_broken else Health.UNKNOWN
    return ConnectionOutcome(health, reason, place=(rule.file, rule.line), is_translated=is_broken)


def _masquerade_sources(sender: Host, hop: NextHop, destination: Address) -> list[Address]:
    """Return the addresses that masquerading may select. For IPv4, the first suitable address wins."""
    on_interface = [own.value for own in sender.addresses if own.interface == hop.interface]
    addresses = [address for address in on_interface if address.version == destination.version]
    in_subnet = [address for address in addresses if destination in address.network]
    if destination.version == 6:
        return [address.ip for address in in_subnet or addresses]
    return [addresses[0].ip if destination.is_multicast else hop.source]
