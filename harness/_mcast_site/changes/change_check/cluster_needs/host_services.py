"""Require that the nodes reach the DNS and NTP servers in their files."""

from collections.abc import Iterator

from _mcast.assumptions import Assumption
from _mcast.net.protocols.firewall.packet import UDP
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.delivery import Connection, Health
from _mcast_site.changes.needs.filters.remote_access import REMOTE_SERVER
from _mcast_site.changes.needs.state import SiteState, parse_address
from _mcast_site.ingest.address_references import setting_files
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.service_files import etc_path
from _mcast_site.ingest.host_service_files import (
    DNS_PORT,
    ServerList,
    read_server_list,
    service_port,
    used_servers,
)
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.storage_files import read_storage_servers
from _mcast_site.model.names import match_device_name
from ..line_diff import FaultyLine, Unverified
from ..needs_check import NeedsCheck
from .storage_paths import filter_health


def service_findings(needs: NeedsCheck, old: Site, new: Site) -> Iterator[Unverified | Assumption]:
    """Yield a finding for each new server, and for each server that a node may lose."""
    old_files = {(member.host, etc_path(member)): member for member in setting_files(old.inputs)}
    for member in filter(service_port, setting_files(new.inputs)):
        node, port = match_device_name(member.host, needs.new.running), service_port(member)
        if not node or needs.new.hosts[node].configuration is None:
            continue
        old_file = old_files.get((member.host, etc_path(member)))
        earlier = read_server_list(old_file)
        is_edited = earlier.servers != read_server_list(member).servers
        if is_edited and changes_only_service_servers(old_file, member, needs, new):
            yield from _untested_servers(member, old, new)
        for server in read_server_list(member).servers:
            is_kept = server in earlier.servers and node in needs.old.running
            before = _health(needs.before, node, server, port) if is_kept else Health.HEALTHY
            after = _health(needs.after, node, server, port)
            title = f"the {'DNS' if port == DNS_PORT else 'NTP'} server {server}"
            if after is Health.BROKEN and before is not Health.BROKEN:
                yield FaultyLine(
                    file=member.name, reason=f"the routes and filters of {node} do not let it reach {title}"
                )
            elif after.rank > before.rank:
                yield Unverified(file=member.name, reason=f"{node} may not reach {title}", needs_input=True)
            elif not is_kept:
                yield Unverified(file=member.name, reason=f"{title} is assumed to answer").out_of_scope()


def service_queries(state: SiteState, site: Site) -> Iterator[Connection]:
    """Yield a query from each node to each of its servers."""
    for member in filter(service_port, setting_files(site.inputs)):
        if node := match_device_name(member.host, state.running):
            for server in read_server_list(member).servers:
                address = parse_address(state.hosts[node].names.get(server, server)) or REMOTE_SERVER
                if not address.is_loopback:
                    yield Connection(
                        sender=node, receiver="", destination=address, protocol=UDP, port=service_port(member)
                    )


def _untested_servers(member: Member, old: Site, new: Site) -> Iterator[Unverified]:
    """Yield a doubt if all servers of a node are addresses that no device uses for that service in OLD."""
    port, servers = service_port(member), []
    for other in setting_files(new.inputs):
        if other.host == member.host and service_port(other) == port:
            servers += read_server_list(other).servers
    if all(map(parse_address, servers)) and used_servers(old.inputs, port).isdisjoint(servers):
        reason = f"{member.host} depends on servers that no device uses today: {', '.join(servers)}"
        yield Unverified(file=member.name, reason=reason, remedy="keep a current server", needs_input=True)


def changes_only_service_servers(old: Member | None, new: Member, needs: NeedsCheck, site: Site) -> bool:
    """Return whether ``service_findings`` covers all changes of a file. A new node must copy its peers."""
    node = match_device_name(new.host, needs.new.running)
    if node not in needs.old.running or not service_port(new):
        return False
    before, after = read_server_list(old), read_server_list(new)
    if before.unknown != after.unknown or not after.servers:
        return False
    if service_port(new) != DNS_PORT:
        return True
    if not all(map(parse_address, after.servers)):
        return False
    names = needs.new.hosts[node].names
    needs_dns = any(not parse_address(names.get(name.lower(), name)) for name in _needed_hosts(site))
    return not needs_dns or _keeps_answers(before, after)


def _keeps_answers(before: ServerList, after: ServerList) -> bool:
    """Return whether the same server receives the same queries first."""
    return before.servers[:1] == after.servers[:1] and before.domains == after.domains[: len(before.domains)]


def _needed_hosts(site: Site) -> Iterator[str]:
    yield from (server.host for server in read_storage_servers(site.inputs))
    if site.cluster is not None:
        for node in site.cluster.nodes:
            yield from (address for _, address in node.addresses)
        if site.cluster.quorum.device is not None:
            yield site.cluster.quorum.device.host


def _health(assessment: Assessment, node: str, server: str, port: int) -> Health:
    """Trace a query. An Internet host stands for a server whose address only DNS provides."""
    host = assessment.state.hosts[node]
    address = parse_address(host.names.get(server, server))
    if address is not None and (address.is_loopback or host.find(address)):
        return Health.HEALTHY
    query = Connection(
        sender=node, receiver="", destination=address or REMOTE_SERVER, protocol=UDP, port=port
    )
    health = filter_health(assessment, query) if host.next_hop(query.destination) else Health.BROKEN
    is_guess = address is None or host.has_unknown_address
    return Health.UNKNOWN if health is Health.BROKEN and is_guess else health
