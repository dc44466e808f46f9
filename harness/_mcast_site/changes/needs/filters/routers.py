"""Apply the firewalls and the NAT rules of the routers on its path to a routed connection."""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.net.protocols.firewall.packet import Packet
from _mcast.net.wire.membership import Address
from ..delivery import Connection, ConnectionOutcome, Health
from ..packets import describe_packet, first_packet, reply_to
from ..state import SiteState

Drops = dict[str, ConnectionOutcome]
"""The routers that may drop a connection or its replies, with the outcome."""


def router_drops(state: SiteState, connection: Connection) -> Drops:
    """Trace a host's connection through the routers."""
    if connection.group is not None or not any(switch.forwarding for switch in state.switches.values()):
        return {}
    hop = state.hosts[connection.sender].next_hop(connection.destination)
    if hop is None:
        return {}
    return drops_from(state, hop.address, first_packet(connection, connection.source or hop.source))


def drops_from(
    state: SiteState, gateway: Address | None, request: Packet, visited: tuple[str, ...] = ()
) -> Drops:
    """Trace a request from its next hop, which is None if it is unknown."""
    owners = state.switching.address_owners.get(gateway, []) if gateway else []
    routers = [name for name, switch in state.switches.items() if switch.forwarding and name not in visited]
    on_path = [name for name in routers if name in owners]
    drops: Drops = {}
    for name in on_path:
        drops |= _through_router(state, name, request, (*visited, *on_path))
    if on_path or gateway == request.destination:
        return drops
    for interface in state.switching.vlan_interfaces:
        if interface.switch in owners and request.destination in interface.address.network:
            return {}
    # The further path is unknown, so it may include each router that has routes to both ends.
    for name in routers:
        if state.switches[name].forwarding[request.version].is_between(request.source, request.destination):
            drops |= _uncertain(_through_router(state, name, request, (*visited, *routers)))
    return drops


def _through_router(state: SiteState, name: str, request: Packet, visited: tuple[str, ...]) -> Drops:
    """Combine the results of all possible translations. A drop is certain only if it occurs with each."""
    alternatives = list(_alternatives(state, name, request, visited))
    drops: Drops = {}
    is_certain = True
    for alternative in alternatives:
        drops |= alternative
        is_certain &= any(outcome.health is Health.BROKEN for outcome in alternative.values())
    return drops if is_certain else _uncertain(drops)


def _alternatives(state: SiteState, name: str, request: Packet, visited: tuple[str, ...]) -> Iterator[Drops]:
    router = state.switches[name].forwarding[request.version]
    for routed in router.translations("dstnat", request):
        if routed is None:
            reason = f"a NAT rule of {name} may divert {describe_packet(request)}"
            yield {name: ConnectionOutcome(Health.UNKNOWN, reason)}
        elif name in state.switching.address_owners.get(routed.destination, ()):
            yield {}
        else:
            own = _own_drop(state, name, request, routed)
            for sent in router.translations("srcnat", routed):
                later = drops_from(state, router.next_hop(routed.destination), sent or routed, visited)
                yield own | (later if sent else _uncertain(later))


def _own_drop(state: SiteState, name: str, request: Packet, routed: Packet) -> Drops:
    switch = state.switches[name]
    router, file = switch.forwarding[request.version], switch.configuration.coverage.source
    if drop := router.drop(request, routed, reply_to(routed)):
        health, verb = (Health.BROKEN, "drops") if drop.is_certain else (Health.UNKNOWN, "may drop")
        reason = f"the firewall of {name} {verb} {describe_packet(drop.packet)} ({file}:{drop.line})"
        return {name: ConnectionOutcome(health, reason, place=(file, drop.line))}
    needs_translation = routed.source.is_private and routed.destination.is_global
    if needs_translation and (line := router.skipped_source_nat(routed)):
        reason = f"the source NAT of {name} does not include {routed.source} ({file}:{line})"
        return {name: ConnectionOutcome(Health.UNKNOWN, reason, place=(file, line))}
    return {}


def _uncertain(drops: Drops) -> Drops:
    return {name: replace(outcome, health=Health.UNKNOWN) for name, outcome in drops.items()}
