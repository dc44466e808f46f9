"""Find the access lists on the paths from a node to a device that may be outside the input."""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.config.link_rules import Segment
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.ingest.site_network.hosts import Host, NextHop
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.model.devices import AclEntry, VlanFilter, vlan_subject
from ..assessment import Assessment, NeedResult
from ..delivery import Connection, Health
from ..end_state.edge_ports import EdgePorts
from ..packets import denies_packet, first_packet, reply_to
from ..state import SiteState
from ..switching import ActivePort, outer_tag

PathFilters = set[tuple[tuple[AclEntry, ...], bool]]
"""The access lists on a path, and whether each applies to the requests rather than the replies."""


def list_denials(assessment: Assessment, connection: Connection) -> list[bool]:
    """Return for each possible path to a server whether an access list denies a connection."""
    hop = assessment.state.hosts[connection.sender].next_hop(connection.destination)
    if hop is None:
        return []
    request = first_packet(connection, hop.source)
    packets = {True: request, False: reply_to(request)}
    denials = []
    for filters in filters_by_path(assessment, connection):
        is_denied = any(denies_packet(entries, packets[is_request]) for entries, is_request in filters)
        denials.append(is_denied)
    return denials


def filters_by_path(assessment: Assessment, connection: Connection) -> Iterator[PathFilters]:
    """Yield the access lists on each possible path from a node to a server, or to its gateway."""
    state, host = assessment.state, assessment.state.hosts[connection.sender]
    hop = host.next_hop(connection.destination)
    if hop is None or host.find(connection.destination):
        return
    is_routed = hop.address != connection.destination
    vlans = {segment.vlan for segment in assessment.tracer.entrance(host, hop.interface).segments}
    at_gateway: PathFilters = set()
    for _, vlan, _, vlan_filter in routed_filters(assessment, host):
        if is_routed and vlan in vlans:
            at_gateway.add((vlan_filter.entries, vlan_filter.routed == "in"))
    gateways = state.switching.address_owners.get(hop.address, []) if is_routed else []
    for name, address, segment in state.switching.vlan_interfaces:
        if name in gateways and segment is not None and connection.destination in address.network:
            for _, vlan_filter in interface_filters(state.switches[name], segment.vlan):
                at_gateway.add((vlan_filter.entries, vlan_filter.routed == "out"))
    # Only a storage has no receiver, and may be behind the ports that are described as storage.
    for ports in _paths(state, host.name, hop, is_routed=is_routed, is_storage=not connection.receiver):
        filters = set(at_gateway)
        for position, port in enumerate(ports):
            is_ingress = position % 2 == 0
            for acls, is_request in ((port.acls_in, is_ingress), (port.acls_out, not is_ingress)):
                for acl in acls:
                    filters.add((tuple(acl.entries), is_request))
        yield filters


def _paths(
    state: SiteState, node: str, hop: NextHop, *, is_routed: bool, is_storage: bool
) -> Iterator[list[ActivePort]]:
    """Yield the ports from a node to each place at which its next hop may be."""
    edges, owner = EdgePorts(state), state.owner_of(hop.address)
    for port, start in _host_ports(state, node, hop.interface):
        ends: list[tuple[ActivePort, Segment | None]] = []
        if owner and (own := state.hosts[owner].find(hop.address)):
            ends += _host_ports(state, owner, own.interface)
            if state.hosts[owner].configuration is None:  # The port of a stand-in may be invented.
                ends = [(far, end) for far, end in ends if far.members and not far.is_guess]
        if not ends and hop.address not in state.switching.address_owners:
            reached = edges.reached_from([start])
            described = edges.upstream(reached) if is_routed else []
            if is_storage and not is_routed:
                described = edges.to_storage(reached)
            ends += [(far, far.segment(tag)) for far, tag in described or reached]
        if not ends:
            yield [port]
        for far, end in ends:
            if end is not None and (links := state.switching.path(start, end)) is not None:
                yield [port, *links, far]


def _host_ports(state: SiteState, host: str, interface: str) -> Iterator[tuple[ActivePort, Segment]]:
    for path in state.hosts[host].exits.get(interface, ()):
        for _, port in state.switching.carriers(host, path.uplink):
            if segment := port.segment(outer_tag(path)):
                yield port, segment


def routed_filters(assessment: Assessment, host: Host) -> Iterator[tuple[SiteSwitch, int, int, VlanFilter]]:
    """Yield the switch, the VLAN, the line and the list of each filter on a gateway of a host."""
    state = assessment.state
    for route in host.routes:
        if route.gateway is None:
            continue
        for name in sorted(state.switches.keys() & state.switching.address_owners.get(route.gateway, ())):
            switch = state.switches[name]
            for segment in assessment.tracer.entrance(host, route.interface).segments:
                for number, vlan_filter in interface_filters(switch, segment.vlan):
                    yield switch, segment.vlan, number, vlan_filter


def interface_filters(switch: SiteSwitch, vlan: int) -> Iterator[tuple[int, VlanFilter]]:
    """Yield the line and the list of each filter on the IP interface of a VLAN."""
    for number, vlan_filter in switch.device.vlan_filters.items():
        subjects = switch.configuration.coverage.subjects(Line(number=number, text=""))
        if vlan_filter.routed and vlan_subject(vlan) in subjects:
            yield number, vlan_filter


def with_new_denials(before: Assessment, after: Assessment) -> dict[str, NeedResult]:
    """Return the needs of NEW, with the new denials on the possible paths to a server outside the input."""
    results = dict(after.needs)
    if not any(map(_has_access_list, after.state.switches.values())):
        return results
    for need in after.catalogue:
        for connection in need.connections:
            sender, server, result = connection.sender, connection.receiver, results[need.name]
            if server in after.state.running or after.outcome(connection).health is Health.BROKEN:
                continue
            old_denials = list_denials(before, connection) if sender in before.state.running else []
            denials = list_denials(after, connection)
            if sum(denials) <= sum(old_denials):
                continue
            health, reason = Health.BROKEN, f"an access list denies the packets of {sender}, or their replies"
            if not all(denials):
                health, reason = Health.UNKNOWN, f"{reason}, on a possible path"
            if health.rank > result.health.rank:
                remedy = "permit them, or add the server's files and cable"
                result = replace(result, health=health, reason=reason, remedy=remedy, is_guess=False)
            results[need.name] = replace(result, pairs={**result.pairs, (sender, server): health})
    return results


def _has_access_list(switch: SiteSwitch) -> bool:
    return bool(switch.device.vlan_filters) or any(
        port.acl_in or port.acl_out for port in switch.ports.values()
    )
