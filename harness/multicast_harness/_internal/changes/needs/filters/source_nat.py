"""Find the NAT rules that give corosync's packets a source address which its peers reject."""

from __future__ import annotations

from dataclasses import replace

from multicast_harness._internal.ingest.node_firewalls import NodeFirewall
from multicast_harness._internal.net.protocols.firewall.packet import UDP
from ..delivery import Connection, ConnectionOutcome, Health
from ..packets import describe_packet, first_packet


def translated_source(
    firewall: NodeFirewall | None, connection: Connection, interface: str
) -> ConnectionOutcome | None:
    """Return the failure of a UDP connection between fixed addresses and ports, or None without NAT."""
    is_symmetric = connection.protocol == UDP and connection.port == connection.source_port
    if firewall is None or connection.source is None or not is_symmetric:
        return None
    packet = replace(first_packet(connection, connection.source), interface=interface)
    rule = firewall.source_translation(packet)
    if rule is None:
        return None
    reason = (
        f"a NAT rule of {connection.sender} replaces the source address of {describe_packet(packet)} "
        f"({rule.file}:{rule.line})"
    )
    return ConnectionOutcome(Health.BROKEN, reason, place=(rule.file, rule.line), is_translated=True)
