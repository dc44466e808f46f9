"""Apply the firewall of a node's gateway to a routed connection."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from multicast_harness._internal.net.protocols.firewall.packet import State
from ..delivery import Connection, ConnectionOutcome, Health
from ..packets import describe_packet, first_packet, reply_to
from ..state import SiteState


def router_drops(state: SiteState, connection: Connection) -> Iterator[tuple[str, ConnectionOutcome]]:
    """Yield each gateway whose firewall may drop a connection or its replies, with the outcome."""
    routers = {name: switch.forwarding for name, switch in state.switches.items() if switch.forwarding}
    if not routers or connection.group is not None or connection.destination.version != 4:
        return
    hop = state.hosts[connection.sender].next_hop(connection.destination)
    if hop is None or hop.address == connection.destination:
        return
    owners = state.switching.address_owners
    request = first_packet(connection, connection.source or hop.source)
    for name in owners.get(hop.address, ()):
        if name not in routers or name in owners.get(connection.destination, ()):
            continue
        file = state.switches[name].configuration.ledger.source
        outcomes = []
        for packet in (request, reply_to(request), replace(request, state=State.ESTABLISHED)):
            if drop := routers[name].drop(packet):
                health, verb = (Health.BROKEN, "drops") if drop.is_certain else (Health.UNKNOWN, "may drop")
                reason = f"the firewall of {name} {verb} {describe_packet(packet)} ({file}:{drop.line})"
                outcomes.append(ConnectionOutcome(health, reason, place=(file, drop.line)))
        if outcomes:
            yield name, max(outcomes, key=lambda outcome: outcome.health.rank)
