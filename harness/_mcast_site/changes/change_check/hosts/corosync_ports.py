"""Describe the packets to corosync's ports that no member sends, which a firewall may therefore drop."""

from collections.abc import Sequence

from _mcast.config.cluster import ClusterConfig, Transport
from _mcast.config.corosync_flows import link_port
from _mcast.net.protocols.firewall.conditions import AnyOf, Field, NameCondition, RangeCondition, exactly
from _mcast.net.protocols.firewall.packet import LOOPBACK, UDP
from _mcast.net.protocols.firewall.rules import FirewallRule
from _mcast.net.wire.membership import Address
from _mcast_site.changes.needs.state import parse_address
from _mcast_site.ingest.draft.hosts.uplinks import ipv4_addresses
from _mcast_site.model.devices import Device

_STANDARD_PORTS = range(5404, 5413)
_MEMBERS_ONLY = "only the ring addresses in the node list are assumed to send to corosync's ports"


def non_member_traffic(clusters: Sequence[ClusterConfig], hosts: Sequence[Device]) -> dict[int, FirewallRule]:
    """Return an exemption for each IP version, given all versions of the cluster and of its hosts.

    The result is empty unless the node lists contain the addresses of all members.
    """
    senders = _senders_by_port(clusters)
    if not senders:
        return {}
    exemptions = {}
    for version in (4, 6):
        options: list[tuple[RangeCondition | NameCondition, ...]] = []
        for port, addresses in senders.items():
            members = sorted(int(address) for address in addresses if address.version == version)
            from_others = exactly(Field.SOURCE, *members, negated=True)
            options.append((exactly(Field.DESTINATION_PORT, port), from_others))
            if interfaces := _ring_interfaces(addresses, hosts):
                elsewhere = NameCondition(
                    field=Field.IN_INTERFACE, names=(LOOPBACK, *interfaces), negated=True
                )
                options.append((exactly(Field.DESTINATION_PORT, port), elsewhere))
        conditions = exactly(Field.PROTOCOL, UDP), AnyOf(options=tuple(options))
        exemptions[version] = FirewallRule(text=_MEMBERS_ONLY, conditions=conditions)
    return exemptions


def _ring_interfaces(senders: set[Address], hosts: Sequence[Device]) -> list[str]:
    """Return the interfaces in the senders' subnet, or nothing if a sender is unknown or may be routed."""
    names, found = set(), set()
    for host in hosts:
        for name, address in ipv4_addresses(host):
            if all(sender in address.network for sender in senders):
                names.add(name)
                found.add(address.ip)
    return sorted(names) if senders <= found else []


def _senders_by_port(clusters: Sequence[ClusterConfig]) -> dict[int, set[Address]]:
    """Return the ring addresses that may send to each port, or nothing if any of them is unknown."""
    members: set[Address] = set()
    link_senders: dict[int, set[Address]] = {}
    for cluster in clusters:
        if cluster.transport.needs_multicast or not cluster.nodes:
            return {}  # A node can join a multicast cluster without being listed.
        for node in cluster.nodes:
            for link, text in node.addresses or ((0, node.address),):
                address = parse_address(text)
                if address is None:
                    return {}
                members.add(address)
                if cluster.transport is Transport.KNET:
                    link_senders.setdefault(link_port(cluster, link), set()).add(address)
    senders = dict.fromkeys(_STANDARD_PORTS, members) if members else {}
    is_knet = all(cluster.transport is Transport.KNET for cluster in clusters)
    return senders | link_senders if is_knet else senders
