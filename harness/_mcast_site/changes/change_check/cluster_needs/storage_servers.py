"""Require that the nodes keep the storage servers that NEW still configures, and reach the new servers."""

from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property
from ipaddress import IPv4Network, IPv6Network

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.net.protocols.firewall.packet import UDP
from _mcast.net.wire.membership import Address
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.delivery import Connection, Health
from _mcast_site.changes.needs.end_state.edge_ports import EdgePorts
from _mcast_site.changes.needs.end_state.subnets import configured_nodes, is_in_node_subnet
from _mcast_site.changes.needs.filters.access_lists import list_denials
from _mcast_site.changes.needs.state import SiteState, parse_address
from _mcast_site.ingest.address_references import address_references
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.storage_files import NFS_PORT, RPCBIND_PORT, StorageServer, read_storage_servers
from _mcast_site.model.names import match_device_name
from ..line_diff import EndangeredNeed, FaultyLine, Unverified
from ..needs_check import NeedsCheck
from .guest_gateways import node_gateways
from .nfs_exports import permits_mount
from .stale_references import RemovedAddresses
from .storage_paths import (
    blocking_firewalls,
    filter_health,
    has_routed_storage_port,
    lost_path,
    may_lose_any_server,
)

_Finding = Unverified | Assumption


class StorageCheck:
    """Compares each storage of each node with its version in OLD."""

    def __init__(self, needs: NeedsCheck, old_site: Site, new_site: Site) -> None:
        self._needs, self._old_site, self._new_site = needs, old_site, new_site
        self._old_servers = list(read_storage_servers(old_site.inputs))

    def findings(self) -> Iterator[_Finding]:
        """Yield one fault for each storage that a node cannot use, and the doubts about the others."""
        copies: dict[StorageServer, StorageServer] = {}
        for server in read_storage_servers(self._new_site.inputs):
            copies.setdefault(server._replace(file="", line=0), server)
        for server in copies.values():
            findings: list[_Finding] = []
            for host in configured_nodes(self._needs.new):
                findings += self._evaluate(host.name, server)
            faults = [finding for finding in findings if isinstance(finding, FaultyLine)]
            yield from faults[:1] or findings

    def _evaluate(self, node: str, server: StorageServer) -> Iterator[_Finding]:
        needs = self._needs
        versions = [old for old in self._old_servers if old.name == server.name and is_client(node, old)]
        if node not in needs.old.running or needs.old.hosts[node].configuration is None:
            versions = []
        earlier = max(versions, key=lambda old: old.host == server.host, default=None)
        if not is_client(node, server):
            if earlier and server.file.endswith("storage.cfg"):
                yield _doubt(server, f"{node} no longer uses the storage {server.name}")
            return
        before = server_connection(needs.old, node, earlier) if earlier else None
        after = server_connection(needs.new, node, server)
        if after is None:
            is_unchanged = earlier is not None and earlier.host == server.host and before is None
            if not is_unchanged or may_lose_any_server(needs, node, server.port, self._edited_addresses):
                doubt = _doubt(server, f"{node} may not reach the storage server {server.host}")
                remedy = f"add {server.host} to the nodes' /etc/hosts in OLD and NEW"
                yield EndangeredNeed.instead_of(replace(doubt, code=AssumptionCode.NAME_RESOLUTION), remedy)
            return
        yield from self._compare_paths(server, before, after)
        yield from self._further_services(server, before, after)
        yield from self._undecided_exports(server, before, after)
        if before != after:
            yield from self._locate(server, after)
            if before is not None:
                yield from self._compare_servers(server, before, after)
            elif earlier is not None:
                yield _doubt(server, f"the input does not show the previous address of {earlier.host}")

    def _compare_paths(
        self, server: StorageServer, before: Connection | None, after: Connection
    ) -> Iterator[Unverified]:
        """Yield the obstacles on the path to a server, unless OLD has them too."""
        needs, node = self._needs, after.sender
        if before == after and (problem := lost_path(needs.before, needs.after, after)):
            yield _fault(server, node, problem)
        known = set(_rejections(needs.before, self._old_site, before, server.path)) if before else set()
        for problem in _rejections(needs.after, self._new_site, after, server.path):
            if problem not in known:
                yield _fault(server, node, problem)
        old_firewalls = blocking_firewalls(needs.old, before) if before else {}
        for host in sorted(blocking_firewalls(needs.new, after).keys() - old_firewalls.keys()):
            yield _doubt(server, f"the firewall of {host} may drop connections to {server.host}")
        old_denials = list_denials(needs.before, before) if before else []
        if sum(list_denials(needs.after, after)) > sum(old_denials):
            doubt = _doubt(server, f"{node} may lose the storage server {server.host}")
            remedy = 'permit it in the access lists, or describe only its port as "storage"'
            yield EndangeredNeed.instead_of(doubt, remedy)
        if _has_other_mtu(needs.new, after) and before and not _has_other_mtu(needs.old, before):
            doubt = _doubt(server, f"{node} and the storage server {server.host} get different MTUs")
            yield EndangeredNeed.instead_of(doubt, "give the server and the nodes the same MTU")

    def _further_services(
        self, server: StorageServer, before: Connection | None, after: Connection
    ) -> Iterator[_Finding]:
        """Require that the filters pass the other services of a storage, such as rpcbind and mountd."""
        needs, node = self._needs, after.sender
        for ports in server.further_ports:
            health = {port: filter_health(needs.after, replace(after, port=port)) for port in ports}
            lost = []
            for port in ports:
                old = filter_health(needs.before, replace(before, port=port)) if before else Health.HEALTHY
                if health[port].rank > old.rank:
                    lost.append(port)
            if not lost:
                continue
            over_udp = filter_health(needs.after, replace(after, protocol=UDP, port=lost[0]))
            if health.get(RPCBIND_PORT) is Health.BROKEN and over_udp is Health.BROKEN:
                yield _fault(
                    server, node, "a filter drops port 111, which NFS needs without the option vers=4"
                )
            elif open_ports := [port for port in ports if health[port] is Health.HEALTHY]:
                yield _doubt(
                    server, f"mountd of {server.host} is assumed to use an open port, such as {open_ports[0]}"
                ).out_of_scope()
            else:
                service = f"TCP port {lost[0]}" if len(ports) == 1 else "the port of mountd"
                yield _doubt(
                    server, f"a filter may drop {service}, which the storage {server.name} needs too"
                )

    def _undecided_exports(
        self, server: StorageServer, before: Connection | None, after: Connection
    ) -> Iterator[Unverified]:
        """Yield a doubt if a mount begins to depend on an export that the input does not decide."""
        old, new, node = self._needs.old, self._needs.new, after.sender
        if _may_mount(new, self._new_site, after, server.path) is not None:
            return
        if before and _may_mount(old, self._old_site, before, server.path) is None:
            old_hop, new_hop = (
                old.hosts[node].next_hop(before.destination),
                new.hosts[node].next_hop(after.destination),
            )
            if old_hop and new_hop and old_hop.source == new_hop.source:
                return
        doubt = _doubt(server, f"{server.host} may not export {server.path} to {node}")
        yield EndangeredNeed.instead_of(doubt, "add the directory and the node's address to the exports")

    def _locate(self, server: StorageServer, connection: Connection) -> Iterator[_Finding]:
        """Decide whether a server can be at an address that a node begins to use."""
        state, node, address = self._needs.new, connection.sender, connection.destination
        host = state.hosts[node]
        hop = host.next_hop(address)
        subnets = [own.value.network for own in host.addresses if address in own.value.network]
        is_in_use = any(old.host == server.host for old in self._old_servers)
        if hop is None and not host.has_unknown_address and not host.find(address):
            yield _fault(server, node, "it has no route to that address")
        elif hop is None or not subnets:
            if _is_in_unrouted_subnet(state, address) and not host.has_unknown_address and hop is not None:
                yield _fault(server, node, "it is not in the server's subnet, which has no known router")
            elif not is_in_use and hop is not None and has_routed_storage_port(state, hop.address, address):
                yield _assumed_address(server)
            elif not is_in_use or is_in_node_subnet(state, address):
                yield _doubt(server, f"{node} needs a router to reach the storage server {server.host}")
        elif address in state.switching.address_owners:
            yield _fault(server, node, "a switch has that address")
        elif subnets[0].num_addresses > 2 and address in {subnets[0][0], subnets[0][-1]}:
            yield _fault(server, node, f"that is not a host address in {subnets[0]}")
        elif state.owner_of(address) in state.running and not is_in_use:
            yield _doubt(server, f"the new storage server {server.host} is a node")
        elif not _known_owner(state, address) and not is_in_use:  # The needs trace the other paths.
            yield self._unknown_server(server, node, hop.interface)

    def _unknown_server(self, server: StorageServer, node: str, interface: str) -> _Finding:
        state = self._needs.new
        entry = self._needs.after.tracer.entrance(state.hosts[node], interface)
        if (
            entry.is_guess
            or not entry.segments
            or any(each.switch not in state.switches for each in entry.segments)
        ):
            return _doubt(server, f"the input does not show the network of the storage server {server.host}")
        edges = EdgePorts(state)
        reached = edges.reached_from(entry.segments)
        if not reached:
            return _fault(server, node, f"{interface} reaches no port that may lead to it")
        if edges.to_storage(reached):
            return _assumed_address(server)
        doubt = _doubt(
            server, f"{interface} of {node} reaches no port that is known to lead to {server.host}"
        )
        return EndangeredNeed.instead_of(doubt, 'add the VLAN and the word "storage" to the server\'s port')

    def _compare_servers(
        self, server: StorageServer, before: Connection, after: Connection
    ) -> Iterator[Unverified]:
        """Require that the new address of a storage belongs to the same server."""
        old, new, node = self._needs.old, self._needs.new, after.sender
        old_owner, new_owner = _known_owner(old, before.destination), _known_owner(new, after.destination)
        is_removed = before.destination in RemovedAddresses(old, new)
        if old_owner and old_owner != new_owner and (is_removed or new_owner in new.running):
            yield _fault(server, node, f"{old_owner} does not have that address")
        # An unknown server is taken to follow its subnet if it keeps the last byte of its address.
        follows_subnet = is_removed and before.destination.packed[-1] == after.destination.packed[-1]
        is_same_server = old_owner == new_owner and (old_owner or follows_subnet)
        if not is_same_server or before.port != after.port:
            yield _doubt(
                server, f"the input does not show that {server.host} provides the storage {server.name}"
            )

    @cached_property
    def _edited_addresses(self) -> set[Address]:
        """The addresses of unknown devices in the changed lines, such as those of firewall rules."""
        old, new = (
            {(each.address, each.context, each.member.host) for each in address_references(site.inputs)}
            for site in (self._old_site, self._new_site)
        )
        return {address for address, _, _ in old ^ new if not self._needs.new.owner_of(address)}


def storage_connections(state: SiteState, site: Site) -> Iterator[Connection]:
    """Yield the nodes' connections to the servers with known addresses, with one port for each service."""
    for server in read_storage_servers(site.inputs):
        for host in configured_nodes(state):
            if is_client(host.name, server) and (connection := server_connection(state, host.name, server)):
                yield connection
                yield from (replace(connection, port=ports[0]) for ports in server.further_ports)


def is_client(node: str, server: StorageServer) -> bool:
    """Return whether a node uses a server."""
    return not server.nodes or bool(match_device_name(node, server.nodes))


def server_connection(state: SiteState, node: str, server: StorageServer) -> Connection | None:
    """Return the connection to a server, or None if the node's /etc/hosts lacks its name."""
    address = parse_address(state.hosts[node].names.get(server.host, server.host))
    if address is None:
        return None
    return Connection(sender=node, receiver="", destination=address, port=server.port)


def _rejections(assessment: Assessment, site: Site, connection: Connection, path: str) -> Iterator[str]:
    """Describe each filter that certainly rejects a connection or a mount."""
    state = assessment.state
    denials = list_denials(assessment, connection)
    if denials and all(denials):
        yield f"an access list denies connections to TCP port {connection.port}"
    for host, is_certain in blocking_firewalls(state, connection).items():
        if is_certain:
            yield f"the firewall of {host} drops connections to TCP port {connection.port}"
    if _may_mount(state, site, connection, path) is False:
        yield "the server's exports do not include its address"


def _may_mount(state: SiteState, site: Site, connection: Connection, path: str) -> bool | None:
    if connection.port != NFS_PORT:
        return True
    return permits_mount(site, state, connection.sender, connection.destination, path)


def _known_owner(state: SiteState, address: Address) -> str:
    owner = state.owner_of(address)
    return owner if owner and state.hosts[owner].configuration else ""


def _is_in_unrouted_subnet(state: SiteState, address: Address) -> bool:
    """Return whether an address is in a subnet of the nodes that has neither a gateway nor a switch."""
    routers = {*state.switching.address_owners, *node_gateways(state)}
    subnets: set[IPv4Network | IPv6Network] = set()
    for host in configured_nodes(state):
        subnets.update(own.value.network for own in host.addresses if address in own.value.network)
    return any(all(router not in subnet for router in routers) for subnet in subnets)


def _has_other_mtu(state: SiteState, connection: Connection) -> bool:
    """Return whether a node and a known server in its subnet have different MTUs."""
    host, address = state.hosts[connection.sender], connection.destination
    hop, server = host.next_hop(address), state.hosts.get(_known_owner(state, address))
    if hop is None or hop.address != address or server is None:
        return False
    own = server.find(address)
    return own is not None and server.tracer.mtu(own.interface) != host.tracer.mtu(hop.interface)


def _assumed_address(server: StorageServer) -> Assumption:
    return _doubt(server, f"the storage server is assumed to have the address {server.host}").out_of_scope()


def _fault(server: StorageServer, node: str, problem: str) -> FaultyLine:
    reason = f"{node} cannot use the storage server {server.host}, because {problem}"
    return FaultyLine(file=server.file, line=server.line, reason=reason, title="Storage")


def _doubt(server: StorageServer, reason: str) -> Unverified:
    return Unverified(file=server.file, line=server.line, reason=reason, needs_input=True)
