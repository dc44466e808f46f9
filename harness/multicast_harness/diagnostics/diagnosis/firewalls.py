"""Decide whether a firewall drops the cluster's packets when its rules depend on their origin.

Rules often accept only one interface or network. The cluster's origin is inferred from other facts: the
addresses of peers and interfaces and, if a probe's multicast arrived, the origins that let it in.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from ipaddress import ip_network

from multicast_harness.diagnostics.diagnosis.cluster_location import (
    Address,
    cluster_host_addresses,
    parse_ip_address,
)
from multicast_harness.diagnostics.diagnosis.fact_index import FactIndex
from multicast_harness.diagnostics.diagnosis.facts import Family, Filtered, HostFilter, Origin, ProbeFigures
from multicast_harness.net.protocols.probes.program import Cast


def drops_cluster_traffic(case: FactIndex, one: HostFilter) -> bool | None:
    """Return whether a firewall drops the cluster's packets, or None if this is unknown."""
    if not one.origins:
        return True
    possible = [origin for origin in one.origins if _may_be_cluster_origin(case, one, origin)] or one.origins
    if _received_probe(case, one.where):
        possible = [origin for origin in possible if _may_accept_probe(case, one, origin)] or possible
    found = {origin.drops for origin in possible}
    return found.pop() if len(found) == 1 else None


def _may_be_cluster_origin(case: FactIndex, firewall: HostFilter, origin: Origin) -> bool:
    interfaces = cluster_interfaces(case, firewall.where)
    if interfaces and not any(
        _matches_interface(origin.interface, name, firewall.origins) for name in interfaces
    ):
        return False
    sources = tuple(_peers(case, firewall.family))
    return not sources or any(
        _matches_network(origin.network, source, firewall.origins) for source in sources
    )


def _matches_interface(pattern: str, name: str, origins: Iterable[Origin]) -> bool:
    """Return whether an interface matches a pattern. An empty pattern matches any unlisted interface."""
    if pattern:
        return name.startswith(pattern[:-1]) if pattern.endswith("*") else name == pattern
    return not any(origin.interface and _matches_interface(origin.interface, name, ()) for origin in origins)


def _matches_network(network: str, source: Address, origins: Iterable[Origin]) -> bool:
    """Return whether ``network`` is the most specific listed network that contains ``source``."""
    containing = [
        named for origin in origins if origin.network and source in (named := ip_network(origin.network))
    ]
    if not containing:
        return not network
    return bool(network) and ip_network(network) == max(containing, key=lambda named: named.prefixlen)


def _may_accept_probe(case: FactIndex, firewall: HostFilter, origin: Origin) -> bool:
    """Return whether the same firewall may accept omping's multicast from this origin."""
    related = [
        other
        for other in case.all(HostFilter)
        if (other.where, other.family) == (firewall.where, firewall.family)
    ]
    for traffic in (Filtered.PROBE, Filtered.MULTICAST):
        for other in related:
            if other.drops is traffic:
                known = {entry.drops for entry in other.origins if _covers(entry, origin, other.origins)}
                return known != {True}
    return True


def _covers(entry: Origin, wanted: Origin, origins: Iterable[Origin]) -> bool:
    """Return whether an entry in ``origins`` applies to packets from ``wanted``.

    An interface or network that ``origins`` does not list matches the catch-all entry.
    """
    names, networks = ({entry.interface for entry in origins}, {entry.network for entry in origins})
    interface = wanted.interface if wanted.interface in names else ""
    network = wanted.network if wanted.network in networks else ""
    return entry.interface == interface and entry.network == network


def _received_probe(case: FactIndex, where: str) -> bool:
    """Return whether a host received a probe's multicast."""
    return any(
        result.received
        for result in case.all(ProbeFigures)
        if result.cast is Cast.MULTICAST and case.may_be_same_host(result.where, where)
    )


def cluster_interfaces(case: FactIndex, where: str) -> tuple[str, ...]:
    """Return the interfaces of a host whose network contains a peer or the host's own probe."""
    own = [
        host_address
        for host_address in cluster_host_addresses(case.facts)
        if host_address.where in {where, ""}
    ]
    return tuple(dict.fromkeys(host_address.interface for host_address in own))


def _peers(case: FactIndex, family: Family) -> Iterator[Address]:
    """Yield the peers that are identified by an address of the given family."""
    for result in case.all(ProbeFigures):
        yield from (
            address
            for address in parse_ip_address(result.peer)
            if (address.version == 4) is (family is Family.IGMP)
        )
