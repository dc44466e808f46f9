"""Evaluates host firewalls for the default flows, and expresses the results as ``HostFilter`` facts.

A parser knows only one listing, so it tries every interface and source network that the rules name. The
diagnosis repeats the evaluation with the host's whole ruleset, the cluster's interfaces and its peers.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from ipaddress import IPv4Network
from itertools import product

from _mcast.net.protocols.firewall.outcomes import Extent
from _mcast.net.protocols.firewall.rules import TooManyRulesError
from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast_site.diagnosis.cluster_location import network_of
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.facts.canonical import parse_ip_address
from _mcast_site.facts.firewall import FirewallRules
from _mcast_site.facts.host_filters import Filtered, HostFilter, Origin
from _mcast_site.facts.host_multicast import HostAddress
from _mcast_site.facts.patterns import ProbeFigures
from _mcast_site.facts.snooping import Family, QuerierSeen, Snooping
from _mcast_site.model.flows import FlowOrigin
from ..hosts.endpoints import flow_endpoints
from .flows import DEFAULT_FLOWS, HostFlow, cluster_interfaces
from .host_firewall import MAX_CANDIDATES, Drop, host_firewalls

_INTERNAL_NETWORKS = ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "169.254.0.0/16")
"""The ranges from which a switch usually borrows its querier address if it has none in the VLAN."""


def make_filter(family: Family, traffic: Filtered, drops: Mapping[Origin, Drop | None]) -> HostFilter:
    """Summarise a result of ``drops_by_origin``, quoting a rule that is certain to drop, if there is one."""
    drop = min(filter(None, drops.values()), key=lambda drop: drop.extent.value)
    return HostFilter(
        where=drop.firewall.where,
        at=drop.firewall.at,
        drops=traffic,
        family=family,
        words=drop.rule,
        origins=() if all(origin.drops for origin in drops) else _simplify_origins(tuple(drops)),
    )


def _simplify_origins(origins: tuple[Origin, ...]) -> tuple[Origin, ...]:
    """Merge firewall results that differ only in an incoming interface or source network that has
    no effect.
    """
    by_place = {(origin.interface, origin.network): origin.drops for origin in origins}
    if all(by_place["", origin.network] == origin.drops for origin in origins):
        origins = tuple(origin for origin in origins if not origin.interface)
    if all(by_place[origin.interface, ""] == origin.drops for origin in origins):
        origins = tuple(origin for origin in origins if not origin.network)
    return origins


def host_filters(case: FactIndex) -> list[HostFilter]:
    """Return the ``HostFilter`` facts, and the drops that no parser could see. Use ``case.derived``.

    Such a drop depends on the outgoing interface, on an IP set or on the rules of another listing.
    """
    filters = list(case.all(HostFilter))
    known = {(fact.where, fact.drops) for fact in filters if fact.family is case.family}
    for host, firewall in case.derived(host_firewalls).items():
        for traffic, flow in DEFAULT_FLOWS[case.family].items():
            if traffic is not Filtered.PROBE and (host, traffic) not in known:
                drops = [firewall.drop(own) for own in _cluster_flows(case, host, flow)]
                if all(drop and drop.extent is Extent.ALL for drop in drops):
                    filters.append(make_filter(case.family, traffic, {Origin(drops=True): drops[0]}))
    return filters


def drops_cluster_traffic(case: FactIndex, one: HostFilter) -> bool | None:
    """Return whether a firewall drops the cluster's packets, or None if this is unknown."""
    listing = cited_listing(case, one)
    origins = one.origins if listing is None else _cluster_origins(case, one, listing)
    verdicts = {origin.drops for origin in origins} or {True}
    return verdicts.pop() if len(verdicts) == 1 else None


def blocked_query_sources(case: FactIndex, one: HostFilter) -> list[str]:
    """Return the networks whose queries a firewall drops, provided that it passes all other queries."""
    listing = cited_listing(case, one)
    if listing is None or one.drops is not Filtered.IGMP:
        return []
    blocked = [origin for origin in _cluster_origins(case, one, listing) if origin.drops is not False]
    if all(origin.drops and origin.network for origin in blocked):
        return [origin.network for origin in blocked]
    return []


def is_superseded(case: FactIndex, one: HostFilter) -> bool:
    """Return whether a result is superseded by a result for the real group, or by a more detailed listing."""
    flows, is_data = case.traffic.flows, one.drops in {Filtered.MULTICAST, Filtered.SENT}
    if (listing := cited_listing(case, one)) is None:
        return is_data and any(flow.is_specified or flow.origins["group"] is FlowOrigin.LOG for flow in flows)
    if is_data and (flows or _knows_group(case)):
        return True
    if flows and not case.traffic.has_cluster and not _needs_reports(case, one):
        return True
    is_used = case.derived(host_firewalls)[one.where].uses_all_of(listing)
    return not is_used and drops_cluster_traffic(case, one) is False


def cited_listing(case: FactIndex, fact: HostFilter | FirewallRules) -> FirewallRules | None:
    """Return the listing that contains the line of a fact. A logged drop has no listing."""
    for listing in case.all(FirewallRules):
        is_same_input = (
            listing.where == fact.where and listing.at and fact.at and listing.at.source == fact.at.source
        )
        if is_same_input and any(fact.at and rule.line == fact.at.line for rule in listing.rules):
            return listing
    return None


def _needs_reports(case: FactIndex, one: HostFilter) -> bool:
    """Return whether a host must report a membership. Switches flood the groups in 224.0.0.0/24."""
    return any(
        end.host.name == one.where
        and (end.receives or end.routes)
        and (end.flow.version == 6) == (one.family is Family.MLD)
        and not end.flow.group.startswith("224.0.0.")
        for end in case.derived(flow_endpoints)
    )


def _knows_group(case: FactIndex) -> bool:
    return case.traffic.transport == "udp" and bool(parse_ip_address(case.traffic.group))


def _cluster_origins(case: FactIndex, one: HostFilter, listing: FirewallRules) -> list[Origin]:
    """Return the effect of a listing for each interface and source that the cluster's packets may have."""
    firewall, flows = case.derived(host_firewalls)[one.where], DEFAULT_FLOWS[one.family]
    has_received_probe = not flows[one.drops].is_outgoing and any(
        result.received
        and result.cast is AnswerCast.MULTICAST
        and case.may_be_same_host(result.where, one.where)
        for result in case.all(ProbeFigures)
    )
    probe = flows.get(Filtered.PROBE, flows[Filtered.MULTICAST])
    origins: list[Origin] = []
    plausible: list[Origin] = []
    try:
        for flow in _cluster_flows(case, one.where, flows[one.drops]):
            results = list(firewall.drops_by_origin(flow, listing))
            if one.drops is Filtered.IGMP and flow.version == 4 and flow.interface and not flow.source:
                results = _without_remote_networks(case, results)
            # The cluster's packets do not take a path on which the probe would have been dropped.
            alike = replace(probe, interface=flow.interface, source=flow.source if flow.version == 4 else "")
            blocked = firewall.drops_by_origin(alike) if has_received_probe else {}
            origins += results
            plausible += (origin for origin in results if replace(origin, drops=True) not in blocked)
    except TooManyRulesError:
        return list(one.origins)
    return plausible or origins


def _without_remote_networks(case: FactIndex, origins: list[Origin]) -> list[Origin]:
    """Remove the blocked networks that cannot contain the querier. No router forwards a query."""
    if len(origins) > MAX_CANDIDATES:
        return origins  # The rules may block further networks, which were not tried.
    local = []
    for address in _query_sources(case):
        with suppress(ValueError):  # The address is empty, masked or an IPv6 address.
            local.append(IPv4Network(address, strict=False))
    return [
        origin
        for origin in origins
        if not (origin.drops and origin.network) or any(map(IPv4Network(origin.network).overlaps, local))
    ]


def _query_sources(case: FactIndex) -> list[str]:
    """Return the addresses and networks from which the cluster may receive queries."""
    known = [querier.address for querier in case.queriers]
    enabled = [fact for fact in case.all(Snooping) if fact.querier and fact.family is Family.IGMP]
    known += (fact.querier_address or fact.address for fact in enabled if case.may_be_cluster_vlan(fact.vlan))
    has_addresses = all(parse_ip_address(address.partition("/")[0]) for address in known)
    if known and has_addresses and case.vlans:
        return [*known, *map(str, case.networks)]
    addresses = [*_INTERNAL_NETWORKS, *(str(network_of(fact)) for fact in case.all(HostAddress))]
    addresses += (fact.address for fact in case.all(QuerierSeen))
    for fact in case.all(Snooping):
        addresses += (fact.address, fact.querier_address)
    return addresses


def _cluster_flows(case: FactIndex, host: str, flow: HostFlow) -> Iterator[HostFlow]:
    """Yield a default flow for each cluster interface and probe peer, as far as the input shows them."""
    peers = (address for result in case.all(ProbeFigures) for address in parse_ip_address(result.peer))
    sources = dict.fromkeys(str(address) for address in peers if address.version == flow.version)
    has_peer = bool(sources) and not flow.is_outgoing and not flow.source
    for interface, source in product(
        cluster_interfaces(case, host) or [""], sources if has_peer else [flow.source]
    ):
        yield replace(flow, interface=interface, source=source)
