"""Decide whether a filter makes the default gateway useless to a node or a guest."""

from collections.abc import Sequence
from ipaddress import IPv4Address, IPv4Interface, IPv4Network, IPv6Address, IPv6Interface

from _mcast.config.acl_conditions import address_range
from _mcast.net.protocols.firewall.conditions import Field
from _mcast.net.protocols.firewall.packet import TCP, UDP
from _mcast.net.wire.ipv4 import ANY_ADDRESS
from _mcast.net.wire.membership import Address
from _mcast_site.model.access_lists import denies, matches_everything
from _mcast_site.model.devices import AclEntry
from ..assessment import Assessment
from ..delivery import CLIENT_PORT, Connection, ConnectionOutcome, Health
from ..packets import denies_packet, first_packet, reply_to
from ..state import SiteState
from .access_lists import PathFilters, filters_by_path
from .routers import drops_from

REMOTE_SERVER = IPv4Address("203.0.114.1")
"""A modelled Internet host. It is outside the documentation prefixes, which filters often drop."""
_REMOTE_SERVERS: dict[int, Address] = {4: REMOTE_SERVER, 6: IPv6Address("2001:db9::1")}
OUTGOING_SERVICES = ((UDP, 53), (UDP, 123), (TCP, 443), (TCP, 2049), (TCP, 3260))
"""Some services that a node uses elsewhere: DNS, NTP, HTTPS, NFS and iSCSI."""
_SERVICE_PORTS = (1, 32767)
"""The ports below the ephemeral range. An entry for higher ports passes only the replies of a server."""


def web_connection(client: str, version: int) -> Connection:
    """Return an HTTPS connection to the Internet."""
    return Connection(sender=client, receiver="", destination=_REMOTE_SERVERS[version], port=443)


def remote_access(assessment: Assessment, node: str, gateway: Address) -> ConnectionOutcome:
    """Return whether the filters on the path through a default gateway let a node open connections."""
    host = assessment.state.hosts[node]
    server = _REMOTE_SERVERS[gateway.version]
    hop = host.next_hop(server)
    if hop is None or hop.address != gateway or (own := host.find(hop.source)) is None:
        return ConnectionOutcome()
    paths = list(filters_by_path(assessment, Connection(sender=node, receiver="", destination=server)))
    return client_access(assessment.state, node, own.value, gateway, paths)


def client_access(
    state: SiteState,
    client: str,
    address: IPv4Interface | IPv6Interface,
    gateway: Address,
    paths: Sequence[PathFilters],
) -> ConnectionOutcome:
    """Return whether the routers, and the access lists on some paths, let a client open connections."""
    requests = []
    for protocol, port in OUTGOING_SERVICES:
        sample = Connection(
            sender=client,
            receiver="",
            destination=_REMOTE_SERVERS[address.version],
            protocol=protocol,
            port=port,
        )
        requests.append(first_packet(sample, address.ip))
    drops = [drops_from(state, gateway, request) for request in requests]
    for router in drops[0]:
        if all(router in drop for drop in drops):
            mildest = min((drop[router] for drop in drops), key=lambda outcome: outcome.health.rank)
            return ConnectionOutcome(mildest.health, f"{client} loses the Internet, as {mildest.reason}")

    packets = {True: requests, False: [reply_to(request) for request in requests]}
    blocked = []
    for filters in paths:
        is_blocked = False
        for entries, is_request in filters:
            if all(denies_packet(entries, packet) for packet in packets[is_request]):
                is_isolated = _denies_all_servers(
                    entries, address.ip, IPv4Network(address.network), is_request=is_request
                )
                is_blocked |= is_isolated or _lacks_final_permit(entries)
        blocked.append(is_blocked)
    if not any(blocked):
        return ConnectionOutcome()
    reason = f"an access list denies the connections of {client} to other subnets, or their replies"
    if all(blocked):
        return ConnectionOutcome(Health.BROKEN, reason)
    remedy = 'permit them, or describe only the port that leads to the gateway as "gateway"'
    return ConnectionOutcome(Health.UNKNOWN, f"{reason}, on a possible path", remedy=remedy)


def _lacks_final_permit(entries: Sequence[AclEntry]) -> bool:
    """Return whether a list ends with a specific deny entry, which has a purpose only before a permit."""
    return bool(entries) and entries[-1].action == "deny" and not matches_everything(entries[-1])


def _denies_all_servers(
    entries: Sequence[AclEntry], client: Address, subnet: IPv4Network, *, is_request: bool
) -> bool:
    """Return whether a list denies the TCP and UDP connections of a client to all other subnets."""
    near, far = Field.SOURCE, Field.DESTINATION
    near_port, far_port = Field.SOURCE_PORT, Field.DESTINATION_PORT
    if not is_request:
        near, far = far, near
        near_port, far_port = far_port, near_port
    of_client = {
        near: (int(client), int(client)),
        near_port: (CLIENT_PORT, CLIENT_PORT),
        far_port: _SERVICE_PORTS,
    }
    for servers in ANY_ADDRESS.address_exclude(subnet):
        for protocol in (TCP, UDP):
            packets = {**of_client, far: address_range(servers), Field.PROTOCOL: (protocol, protocol)}
            if not denies(entries, packets):
                return False
    return True
