"""Decide whether a firewall drops the cluster's packets when its rules depend on their origin.

Rules often accept only one interface or network. The cluster's origin is inferred from other facts: the
addresses of peers and interfaces and, if a probe's multicast arrived, the origins that let it in.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from ipaddress import ip_network

from multicast_harness.diagnostics.diagnosis.cluster_location import Address, address_of, of_cluster
from multicast_harness.diagnostics.diagnosis.fact_index import Complaint
from multicast_harness.diagnostics.diagnosis.facts import Family, Filtered, HostFilter, Origin, ProbeFigures
from multicast_harness.net.protocols.probes.program import Cast


def drops(case: Complaint, one: HostFilter) -> bool | None:
    """Return whether a firewall drops the cluster's packets, or None if this is unknown."""
    if not one.origins:
        return True
    possible = [origin for origin in one.origins if _may_be_the_clusters(case, one, origin)] or one.origins
    if _came(case, one.where):
        possible = [origin for origin in possible if _lets_probe_in(case, one, origin)] or possible
    found = {origin.drops for origin in possible}
    return found.pop() if len(found) == 1 else None


def _may_be_the_clusters(case: Complaint, one: HostFilter, origin: Origin) -> bool:
    interfaces = interfaces_of_cluster(case, one.where)
    if interfaces and not any(_is_of(origin.interface, name, one.origins) for name in interfaces):
        return False
    sources = tuple(_peers(case, one.family))
    return not sources or any(_is_from(origin.network, source, one.origins) for source in sources)


def _is_of(pattern: str, name: str, origins: Iterable[Origin]) -> bool:
    """Return whether an interface matches a pattern. An empty pattern matches any unlisted interface."""
    if pattern:
        return name.startswith(pattern[:-1]) if pattern.endswith("*") else name == pattern
    return not any(one.interface and _is_of(one.interface, name, ()) for one in origins)


def _is_from(network: str, source: Address, origins: Iterable[Origin]) -> bool:
    """Return whether ``network`` is the most specific listed network that contains ``source``."""
    around = [named for one in origins if one.network and source in (named := ip_network(one.network))]
    if not around:
        return not network
    return bool(network) and ip_network(network) == max(around, key=lambda named: named.prefixlen)


def _lets_probe_in(case: Complaint, one: HostFilter, origin: Origin) -> bool:
    """Return whether the same firewall may accept omping's multicast from this origin."""
    beside = [
        other for other in case.all(HostFilter) if (other.where, other.family) == (one.where, one.family)
    ]
    for what in (Filtered.PROBE, Filtered.MULTICAST):
        for other in beside:
            if other.drops is what:
                known = {each.drops for each in other.origins if _overlap(each, origin, other.origins)}
                return known != {True}
    return True


def _overlap(one: Origin, wanted: Origin, origins: Iterable[Origin]) -> bool:
    """Return whether an entry in ``origins`` applies to packets from ``wanted``.

    An interface or network that ``origins`` does not list matches the catch-all entry.
    """
    names, networks = ({each.interface for each in origins}, {each.network for each in origins})
    interface = wanted.interface if wanted.interface in names else ""
    network = wanted.network if wanted.network in networks else ""
    return one.interface == interface and one.network == network


def _came(case: Complaint, where: str) -> bool:
    """Return whether a host received a probe's multicast."""
    return any(
        one.received
        for one in case.all(ProbeFigures)
        if one.cast is Cast.MULTICAST and case.alike(one.where, where)
    )


def interfaces_of_cluster(case: Complaint, where: str) -> tuple[str, ...]:
    """Return the interfaces of a host whose network contains a peer or the host's own probe."""
    own = [one for one in of_cluster(case.facts) if one.where in {where, ""}]
    return tuple(dict.fromkeys(one.interface for one in own))


def _peers(case: Complaint, family: Family) -> Iterator[Address]:
    """Yield the peers that are identified by an address of the given family."""
    for one in case.all(ProbeFigures):
        yield from (
            address for address in address_of(one.peer) if (address.version == 4) is (family is Family.IGMP)
        )
