"""Find the storage servers that NEW still configures, but that a node no longer reaches."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from multicast_harness._internal.changes.needs.delivery import Connection
from multicast_harness._internal.changes.needs.end_state.edge_ports import EdgePorts
from multicast_harness._internal.changes.needs.end_state.subnets import configured_nodes
from multicast_harness._internal.changes.needs.packets import first_packet
from multicast_harness._internal.changes.needs.state import SiteState
from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.ingest.site_network.hosts import NextHop
from multicast_harness._internal.ingest.storage_files import StorageServer, read_storage_servers
from multicast_harness._internal.net.protocols.firewall.packet import Direction
from multicast_harness._internal.site.names import match_device_name
from ..needs_check import NeedsCheck
from ..rejections import Rejection


def storage_rejections(needs: NeedsCheck, old_site: Site, new_site: Site) -> Iterator[Rejection]:
    """Yield one fault for each server of both versions that a node certainly loses."""
    unreported = {server.address for server in read_storage_servers(old_site.inputs)}
    nodes = [host.name for host in configured_nodes(needs.old) if host.name in needs.new.running]
    for server in read_storage_servers(new_site.inputs):
        for node in nodes:
            is_client = not server.nodes or match_device_name(node, server.nodes)
            if is_client and server.address in unreported and (problem := _problem(needs, node, server)):
                unreported.remove(server.address)
                reason = f"{node} loses the storage server {server.address}, because {problem}"
                yield Rejection.at("Storage", reason, server.file, server.line)


def _problem(needs: NeedsCheck, node: str, server: StorageServer) -> str:
    old_host, new_host = needs.old.hosts[node], needs.new.hosts[node]
    before, after = old_host.next_hop(server.address), new_host.next_hop(server.address)
    if before is None or old_host.find(server.address) or new_host.has_unknown_address:
        return ""
    if new_host.find(server.address):
        return "it has the same address"
    if after is None:
        return "it has no route to that address"
    if _is_filtered(needs.new, node, after, server) and not _is_filtered(needs.old, node, before, server):
        return f"its firewall drops connections to TCP port {server.port}"
    return _link_problem(needs, node, before, after) if before.address == server.address else ""


def _is_filtered(state: SiteState, node: str, hop: NextHop, server: StorageServer) -> bool:
    firewall = state.firewall(node)
    connection = Connection(sender=node, receiver="", destination=server.address, port=server.port)
    packet = replace(first_packet(connection, hop.source), interface=hop.interface)
    return firewall is not None and firewall.decide(Direction.OUT, packet).passes is False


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
