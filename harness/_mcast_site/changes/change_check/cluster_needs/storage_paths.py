"""Trace the connection from a node to a storage server, which may be outside the input."""

from collections.abc import Iterable
from dataclasses import replace

from _mcast.net.protocols.firewall.packet import Direction
from _mcast.net.wire.membership import Address
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.delivery import Connection, Health
from _mcast_site.changes.needs.end_state.edge_ports import EdgePorts
from _mcast_site.changes.needs.end_state.guest_vlans import GuestPaths
from _mcast_site.changes.needs.filters.access_lists import filters_by_path, list_denials
from _mcast_site.changes.needs.filters.remote_access import REMOTE_SERVER
from _mcast_site.changes.needs.filters.routers import router_drops
from _mcast_site.changes.needs.packets import first_packet, reply_to
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.site_network.hosts import NextHop
from ..needs_check import NeedsCheck


def sample_addresses(state: SiteState, node: str) -> list[Address]:
    """Return addresses that stand for any server of a node: a remote one, and the ends of each subnet."""
    samples: list[Address] = [REMOTE_SERVER]
    for own in state.hosts[node].addresses:
        samples += [own.value.network[0], own.value.network[-1]]
    for interface in state.switching.vlan_interfaces:
        if state.switches[interface.switch].forwarding:
            samples.append(interface.address.network[-1])
    return samples


def may_lose_any_server(needs: NeedsCheck, node: str, port: int, candidates: Iterable[Address]) -> bool:
    """Try some candidates and the sample addresses. A new access list may deny any server."""
    for address in (*candidates, *sample_addresses(needs.old, node)):
        connection = Connection(sender=node, receiver="", destination=address, port=port)
        known = list(filters_by_path(needs.before, connection))
        has_new_list = any(path and path not in known for path in filters_by_path(needs.after, connection))
        old_firewalls = blocking_firewalls(needs.old, connection)
        is_dropped = blocking_firewalls(needs.new, connection).items() - old_firewalls.items()
        if has_new_list or is_dropped or lost_path(needs.before, needs.after, connection):
            return True
    return False


def lost_path(old: Assessment, new: Assessment, connection: Connection) -> str:
    """Return why a node no longer reaches an address, or an empty string."""
    node, address = connection.sender, connection.destination
    old_host, new_host = old.state.hosts[node], new.state.hosts[node]
    before, after = old_host.next_hop(address), new_host.next_hop(address)
    if before is None or old_host.find(address) or new_host.has_unknown_address:
        return ""
    if new_host.find(address):
        return "it has the same address"
    if after is None:
        return "it has no route to that address"
    return _link_problem(old, new, node, before, after) if before.address == address else ""


def blocking_firewalls(state: SiteState, connection: Connection) -> dict[str, bool]:
    """Return the devices whose firewall may drop a connection or its replies, and whether that is certain."""
    node, owner = connection.sender, state.owner_of(connection.destination)
    hop = state.hosts[node].next_hop(connection.destination)
    if hop is None or owner == node:
        return {}
    request = first_packet(connection, hop.source)
    ends = [(node, hop.interface, request, reply_to(request))]
    if owner and (own := state.hosts[owner].find(connection.destination)):
        ends.append((owner, own.interface, reply_to(request), request))
    blocking = {name: drop.health is Health.BROKEN for name, drop in router_drops(state, connection).items()}
    for host, interface, sent, received in ends:
        results = {
            state.decide(host, Direction.OUT, replace(sent, interface=interface)).passes,
            state.decide(host, Direction.IN, replace(received, interface=interface)).passes,
        }
        if results != {True}:
            blocking[host] = False in results
    return blocking


def has_routed_storage_port(state: SiteState, gateway: Address, server: Address) -> bool:
    """Return whether a gateway without VRFs has an unknown server's subnet, and a storage port there."""
    owners, segments = state.switching.address_owners, []
    if server in owners or state.owner_of(server):
        return False
    for name, own, segment in state.switching.vlan_interfaces:
        is_host = server in own.network and server not in {own.network[0], own.network[-1]}
        vrfs = {each.vrf for each in state.switches[name].device.routed.values() if each.vlan}
        if segment is not None and is_host and name in owners.get(gateway, ()) and len(vrfs) == 1:
            segments.append(segment)
    edges = GuestPaths(state, [segment.vlan for segment in segments]).edges
    return bool(edges.to_storage(edges.reached_from(segments)))


def filter_health(assessment: Assessment, connection: Connection) -> Health:
    """Return whether the firewalls and the access lists pass a connection."""
    firewalls = blocking_firewalls(assessment.state, connection)
    denials = list_denials(assessment, connection)
    if any(firewalls.values()) or (denials and all(denials)):
        return Health.BROKEN
    return Health.UNKNOWN if firewalls or any(denials) else Health.HEALTHY


def _link_problem(earlier: Assessment, later: Assessment, node: str, before: NextHop, after: NextHop) -> str:
    """Return why a node loses a server in one of its subnets, which keeps its port and its tag."""
    old, new = earlier.state, later.state
    if after.address != before.address:
        had_gateway = any(route.interface == before.interface for route in old.hosts[node].routes)
        is_routed = any(before.address in own.address.network for own in new.switching.vlan_interfaces)
        return "" if had_gateway or is_routed else "it leaves the server's subnet, which has no known router"
    old_entry = earlier.tracer.entrance(old.hosts[node], before.interface)
    new_entry = later.tracer.entrance(new.hosts[node], after.interface)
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
    if len(candidates) > 1:
        return f"{after.interface} no longer reaches any of the ports that may lead to it"
    return f"{after.interface} no longer reaches {candidates[0].port.title}"
