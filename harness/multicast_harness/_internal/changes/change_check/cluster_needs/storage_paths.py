"""Trace the connection from a node to a storage server, which may be outside the input."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from ipaddress import IPv4Address

from multicast_harness._internal.changes.needs.assessment import Assessment
from multicast_harness._internal.changes.needs.delivery import Connection
from multicast_harness._internal.changes.needs.end_state.edge_ports import EdgePorts
from multicast_harness._internal.changes.needs.packets import denies_packet, first_packet, reply_to
from multicast_harness._internal.changes.needs.state import SiteState
from multicast_harness._internal.changes.needs.switching import ActivePort, outer_tag
from multicast_harness._internal.ingest.site_network.hosts import NextHop
from multicast_harness._internal.net.protocols.firewall.packet import Direction
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.site.devices import AclEntry
from multicast_harness._internal.site.link_rules import Segment
from ..needs_check import NeedsCheck
from .switch_guards import routed_filters

_REMOTE_SERVER = IPv4Address("203.0.113.1")
_Filters = set[tuple[tuple[AclEntry, ...], bool]]
"""The access lists on a path, and whether each applies to the requests rather than the replies."""


def may_lose_any_server(needs: NeedsCheck, node: str, port: int, candidates: Iterable[Address]) -> bool:
    """Try some candidates, a remote server and both ends of each subnet. A new access list may deny any."""
    samples: list[Address] = [_REMOTE_SERVER, *candidates]
    for own in needs.old.hosts[node].addresses:
        samples += [own.value.network[0], own.value.network[-1]]
    for address in samples:
        connection = Connection(sender=node, receiver="", destination=address, port=port)
        known = list(_filters_by_path(needs.before, connection))
        has_new_list = any(path and path not in known for path in _filters_by_path(needs.after, connection))
        old_firewalls = blocking_firewalls(needs.old, connection)
        is_dropped = blocking_firewalls(needs.new, connection).items() - old_firewalls.items()
        if has_new_list or is_dropped or lost_path(needs, connection):
            return True
    return False


def lost_path(needs: NeedsCheck, connection: Connection) -> str:
    """Return why a node no longer reaches an address, or an empty string."""
    node, address = connection.sender, connection.destination
    old_host, new_host = needs.old.hosts[node], needs.new.hosts[node]
    before, after = old_host.next_hop(address), new_host.next_hop(address)
    if before is None or old_host.find(address) or new_host.has_unknown_address:
        return ""
    if new_host.find(address):
        return "it has the same address"
    if after is None:
        return "it has no route to that address"
    return _link_problem(needs, node, before, after) if before.address == address else ""


def blocking_firewalls(state: SiteState, connection: Connection) -> dict[str, bool]:
    """Return the ends whose firewall may drop a connection or its replies, and whether that is certain."""
    node, owner = connection.sender, state.owner_of(connection.destination)
    hop = state.hosts[node].next_hop(connection.destination)
    if hop is None or owner == node:
        return {}
    request = first_packet(connection, hop.source)
    ends = [(node, hop.interface, request, reply_to(request))]
    if owner and (own := state.hosts[owner].find(connection.destination)):
        ends.append((owner, own.interface, reply_to(request), request))
    blocking = {}
    for host, interface, sent, received in ends:
        firewall = state.firewall(host)
        if firewall is None:
            continue
        results = {
            firewall.decide(Direction.OUT, replace(sent, interface=interface)).passes,
            firewall.decide(Direction.IN, replace(received, interface=interface)).passes,
        }
        if results != {True}:
            blocking[host] = False in results
    return blocking


def list_denials(assessment: Assessment, connection: Connection) -> list[bool]:
    """Return for each possible path to a server whether an access list denies a connection."""
    hop = assessment.state.hosts[connection.sender].next_hop(connection.destination)
    if hop is None:
        return []
    request = first_packet(connection, hop.source)
    packets = {True: request, False: reply_to(request)}
    denials = []
    for filters in _filters_by_path(assessment, connection):
        is_denied = any(denies_packet(entries, packets[is_request]) for entries, is_request in filters)
        denials.append(is_denied)
    return denials


def _filters_by_path(assessment: Assessment, connection: Connection) -> Iterator[_Filters]:
    """Yield the access lists on each possible path from a node to a server, or to its gateway."""
    state, host = assessment.state, assessment.state.hosts[connection.sender]
    hop = host.next_hop(connection.destination)
    if hop is None or host.find(connection.destination):
        return
    is_routed = hop.address != connection.destination
    vlans = {segment.vlan for segment in assessment.tracer.entrance(host, hop.interface).segments}
    at_gateway: _Filters = set()
    for _, vlan, _, vlan_filter in routed_filters(assessment, host):
        if is_routed and vlan in vlans:
            at_gateway.add((vlan_filter.entries, vlan_filter.routed == "in"))
    for ports in _paths(state, host.name, hop, is_routed=is_routed):
        filters = set(at_gateway)
        for position, port in enumerate(ports):
            is_ingress = position % 2 == 0
            for acl, is_request in ((port.acl_in, is_ingress), (port.acl_out, not is_ingress)):
                if acl is not None:
                    filters.add((tuple(acl.entries), is_request))
        yield filters


def _paths(state: SiteState, node: str, hop: NextHop, *, is_routed: bool) -> Iterator[list[ActivePort]]:
    """Yield the ports from a node to each place at which its next hop may be."""
    edges, owner = EdgePorts(state), state.owner_of(hop.address)
    for port, start in _host_ports(state, node, hop.interface):
        ends: list[tuple[ActivePort, Segment | None]] = []
        if owner and (own := state.hosts[owner].find(hop.address)):
            ends += _host_ports(state, owner, own.interface)
        elif hop.address not in state.switching.address_owners:
            reached = edges.reached_from([start])
            described = edges.upstream(reached) if is_routed else edges.to_storage(reached)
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


def _link_problem(needs: NeedsCheck, node: str, before: NextHop, after: NextHop) -> str:
    """Return why a node loses a server in one of its subnets, which keeps its port and its tag."""
    old, new = needs.old, needs.new
    if after.address != before.address:
        had_gateway = any(route.interface == before.interface for route in old.hosts[node].routes)
        is_routed = any(before.address in own.address.network for own in new.switching.vlan_interfaces)
        return "" if had_gateway or is_routed else "it leaves the server's subnet, which has no known router"
    old_entry = needs.before.tracer.entrance(old.hosts[node], before.interface)
    new_entry = needs.after.tracer.entrance(new.hosts[node], after.interface)
    owner = old.owner_of(before.address)
    if owner or old_entry.is_guess or new_entry.is_guess:
        return ""  # The needs trace the path to a known host.
    old_edges, new_edges = EdgePorts(old), EdgePorts(new)
    edges = old_edges.reached_from(old_entry.segments)
    candidates = old_edges.to_storage(edges) or edges
    reached = new_edges.reached_from(new_entry.segments)
    # The server may follow the nodes to another VLAN or port.
    kept_ports = {edge.port.key for edge in reached}
    if not candidates or new_edges.to_storage(reached):
        return ""
    if any(edge.port.key in kept_ports for edge in candidates):
        return ""
    return f"{after.interface} no longer reaches {candidates[0].port.title}"
