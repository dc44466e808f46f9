"""Infer which host interfaces, IP networks and VLANs a cluster uses.

The inference starts from the addresses of the probe peers and the addresses in the cluster's configuration.
If a switch has a VLAN interface in the cluster's subnet, that VLAN is the cluster's VLAN. Otherwise, the VLAN
is taken from a host interface name, following the conventions of Linux, Debian and Proxmox VE.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network, ip_interface

from ..facts.canonical import parse_ip_address
from ..facts.cluster import ClusterSeen, TotemSettings
from ..facts.host_multicast import HostAddress, InterfaceMtu
from ..facts.hosts import Interface
from ..facts.observation import Fact
from ..facts.patterns import ProbeFigures
from ..facts.snooping import Snooping

Address = IPv4Address | IPv6Address
Network = IPv4Network | IPv6Network

_TAGGED = re.compile(r"^(?:vlan|[\w-]+(?:\.|v))0*(?P<vlan>[1-9]\d{0,3})$")
"""Matches tagged interface names such as eth0.30, vlan30 and vmbr0v30."""


def cluster_host_addresses(facts: Iterable[Fact]) -> tuple[HostAddress, ...]:
    """Return the host addresses that are in the same network as a probe peer or a cluster node.

    Addresses whose interface is unknown are omitted.
    """
    known = tuple(facts)
    cluster = _addresses(known)
    own = [fact for fact in known if isinstance(fact, HostAddress) and fact.interface]
    networks = ((host_address, network_of(host_address)) for host_address in own)
    return tuple(fact for fact, network in networks if any(address in network for address in cluster))


def _addresses(facts: Iterable[Fact]) -> set[Address]:
    return {address for name in set(_names(facts)) for address in parse_ip_address(name)}


def network_of(one: HostAddress) -> Network:
    """Return the network that contains a host address."""
    return ip_interface(one.address).network


def cluster_vlans(facts: Iterable[Fact]) -> frozenset[str]:
    """Return the VLANs of the cluster's interfaces.

    Return an empty set if the VLAN of any interface is unknown. A bridge's VLANs are taken from its tagged
    ports.
    """
    known = tuple(facts)
    if of_switches := frozenset(_vlans_from_switches(known)):
        return of_switches
    found: set[str] = set()
    for host_address in cluster_host_addresses(known):
        ports = [
            port.interface
            for port in known
            if isinstance(port, InterfaceMtu)
            and (port.where, port.bridge) == (host_address.where, host_address.interface)
        ]
        own = _vlan(host_address.interface)
        vlans = {own} if own else {_vlan(port) for port in ports}
        if "" in vlans or not vlans:
            return frozenset()
        found |= vlans
    return frozenset(found)


def addresses_with_guessed_vlan(facts: tuple[Fact, ...]) -> list[HostAddress]:
    """Return the cluster's addresses whose VLAN ``cluster_vlans`` can take only from an interface name."""
    if any(_vlans_from_switches(facts)):
        return []
    shown = {(fact.where, str(fact.vlan)) for fact in facts if isinstance(fact, Interface) and fact.options}
    vlans = cluster_vlans(facts)
    return [
        fact for fact in cluster_host_addresses(facts) if not {(fact.where, vlan) for vlan in vlans} <= shown
    ]


def _vlans_from_switches(facts: tuple[Fact, ...]) -> Iterator[str]:
    """Yield the VLANs in which a switch has an address in the cluster's network."""
    cluster = _addresses(facts)
    for fact in facts:
        if isinstance(fact, Snooping) and fact.vlan and fact.address:
            network = ip_interface(fact.address).network
            if any(address in network for address in cluster):
                yield fact.vlan


def _vlan(interface: str) -> str:
    match = _TAGGED.match(interface)
    return match["vlan"] if match is not None else ""


def _names(facts: Iterable[Fact]) -> Iterator[str]:
    for fact in facts:
        if isinstance(fact, ProbeFigures):
            yield from (fact.where, fact.peer)
        elif isinstance(fact, TotemSettings):
            yield from fact.addresses
        elif isinstance(fact, ClusterSeen):
            yield from fact.members


def without_internal_queriers(facts: Sequence[Fact]) -> tuple[Fact, ...]:
    """Return the facts without the queriers of portless bridges, which cannot reach the cluster."""
    internal = _portless_bridges(facts)
    return tuple(
        fact for fact in facts if not (isinstance(fact, Snooping) and fact.querier and fact.where in internal)
    )


def _portless_bridges(facts: Sequence[Fact]) -> set[str]:
    """Return the labels of the bridges without ports, on hosts whose cluster interface is another one."""
    interfaces = [fact for fact in facts if isinstance(fact, Interface)]
    masters = {(interface.where, interface.master) for interface in interfaces}
    bridges = {(found.where, found.name) for found in interfaces if found.kind == "bridge"} - masters
    if not bridges:
        return set()
    in_use = {(address.where, address.interface) for address in cluster_host_addresses(facts)}
    hosts = {host for host, _ in in_use}
    return {f"{name} of {host}" for host, name in bridges - in_use if host in hosts}
