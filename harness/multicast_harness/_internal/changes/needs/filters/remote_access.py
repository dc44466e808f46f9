"""Decide whether a filter makes the default gateway useless to a node."""

from __future__ import annotations

from collections.abc import Sequence
from ipaddress import IPv4Address, IPv4Network

from multicast_harness._internal.net.protocols.firewall.conditions import Field
from multicast_harness._internal.net.protocols.firewall.packet import TCP, UDP
from multicast_harness._internal.net.wire.ipv4 import ANY_ADDRESS
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.site.access_lists import address_range, denies, matches_everything
from multicast_harness._internal.site.devices import AclEntry
from ..assessment import Assessment
from ..delivery import CLIENT_PORT, Connection, ConnectionOutcome, Health
from ..packets import denies_packet, first_packet, reply_to
from .access_lists import filters_by_path
from .routers import router_drops

REMOTE_SERVER = IPv4Address("203.0.114.1")
"""A modelled Internet host. It is outside the documentation prefixes, which filters often drop."""
OUTGOING_SERVICES = ((UDP, 53), (UDP, 123), (TCP, 443), (TCP, 2049), (TCP, 3260))
"""Some services that a node uses elsewhere: DNS, NTP, HTTPS, NFS and iSCSI."""


def remote_access(assessment: Assessment, node: str, gateway: Address) -> ConnectionOutcome:
    """Return whether the filters on the path through a default gateway let a node open connections."""
    host = assessment.state.hosts[node]
    hop = host.next_hop(REMOTE_SERVER)
    if hop is None or hop.address != gateway or (own := host.find(hop.source)) is None:
        return ConnectionOutcome()
    samples = [
        Connection(sender=node, receiver="", destination=REMOTE_SERVER, protocol=protocol, port=port)
        for protocol, port in OUTGOING_SERVICES
    ]
    drops = [dict(router_drops(assessment.state, sample)) for sample in samples]
    for router in drops[0]:
        if all(router in drop for drop in drops):
            mildest = min((drop[router] for drop in drops), key=lambda outcome: outcome.health.rank)
            return ConnectionOutcome(mildest.health, f"{node} loses the Internet, as {mildest.reason}")

    requests = [first_packet(sample, hop.source) for sample in samples]
    packets = {True: requests, False: [reply_to(request) for request in requests]}
    subnet = IPv4Network(own.value.network)
    blocked = []
    for filters in filters_by_path(assessment, samples[0]):
        is_blocked = False
        for entries, is_request in filters:
            if all(denies_packet(entries, packet) for packet in packets[is_request]):
                is_isolated = _denies_all_servers(entries, hop.source, subnet, is_request=is_request)
                is_blocked |= is_isolated or _lacks_final_permit(entries)
        blocked.append(is_blocked)
    if not any(blocked):
        return ConnectionOutcome()
    reason = f"an access list denies the connections of {node} to other subnets, or their replies"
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
    near, far, port = Field.SOURCE, Field.DESTINATION, Field.SOURCE_PORT
    if not is_request:
        near, far, port = far, near, Field.DESTINATION_PORT
    of_client = {near: (int(client), int(client)), port: (CLIENT_PORT, CLIENT_PORT)}
    for servers in ANY_ADDRESS.address_exclude(subnet):
        for protocol in (TCP, UDP):
            packets = {**of_client, far: address_range(servers), Field.PROTOCOL: (protocol, protocol)}
            if not denies(entries, packets):
                return False
    return True
