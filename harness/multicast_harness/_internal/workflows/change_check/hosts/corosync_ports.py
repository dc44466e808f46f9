"""Describe the packets to corosync's ports that no member sends, which a firewall may therefore drop."""

from __future__ import annotations

from collections.abc import Sequence

from multicast_harness._internal.net.protocols.firewall.conditions import AnyOf, Field, exactly
from multicast_harness._internal.net.protocols.firewall.packet import UDP
from multicast_harness._internal.net.protocols.firewall.rules import FirewallRule
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.site.cluster import ClusterConfig, Transport
from multicast_harness._internal.workflows.needs.catalogue import knet_port
from multicast_harness._internal.workflows.needs.state import parse_address

_STANDARD_PORTS = range(5404, 5413)
_MEMBERS_ONLY = "only the ring addresses in the node list are assumed to send to corosync's ports"


def non_member_traffic(clusters: Sequence[ClusterConfig]) -> dict[int, FirewallRule]:
    """Return an exemption for each IP version, given all versions of the cluster configuration.

    The result is empty unless the node lists contain the addresses of all members.
    """
    senders = _senders_by_port(clusters)
    if not senders:
        return {}
    exemptions = {}
    for version in (4, 6):
        options = []
        for port, addresses in senders.items():
            members = sorted(int(address) for address in addresses if address.version == version)
            from_others = exactly(Field.SOURCE, *members, negated=True)
            options.append((exactly(Field.DESTINATION_PORT, port), from_others))
        conditions = exactly(Field.PROTOCOL, UDP), AnyOf(options=tuple(options))
        exemptions[version] = FirewallRule(text=_MEMBERS_ONLY, conditions=conditions)
    return exemptions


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
                    link_senders.setdefault(knet_port(cluster, link), set()).add(address)
    senders = dict.fromkeys(_STANDARD_PORTS, members) if members else {}
    is_knet = all(cluster.transport is Transport.KNET for cluster in clusters)
    return senders | link_senders if is_knet else senders
