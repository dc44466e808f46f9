"""Report the limits that cut an evaluation short, and the guesses that it took from names."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.host_filters import Filtered, HostFilter, Origin
from _mcast_site.facts.logs import NodeLog
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Place
from _mcast_site.facts.port_settings import PortProblem, PortRestriction
from _mcast_site.facts.snooping import NoQuerier, QuerierSeen, Snooping
from ..cluster_location import addresses_with_guessed_vlan
from ..cluster_ports import ClusterPorts
from ..fact_index import FactIndex
from ..topics.firewall.firewalls import drops_cluster_traffic
from ..traffic import MAX_FLOWS
from .health import shows_all_members

_MIN_COVERED_S = 86400.0
"""The period before its end that a shortened log must cover completely to allow "no fault found"."""


def covers_recent_period(log: NodeLog, since_s: float | None) -> bool:
    """Return whether a log that is complete only from ``since_s`` on can show that there is no fault."""
    return bool(since_s) and max(log.last_s or 0, log.collected_s or 0) - (since_s or 0) >= _MIN_COVERED_S


def limit_gaps(case: FactIndex) -> Iterator[Gap]:
    """Yield a gap for each limit that may hide a fault."""
    for log in case.all(NodeLog):
        if log.omitted and not covers_recent_period(log, log.omitted_until_s):
            reason = "a log has too many recent events to evaluate; pass a shorter period"
            yield Gap(kind=GapKind.INCONCLUSIVE, reason=reason, at=log.at)
    flows = case.traffic.flows
    if len(flows) >= MAX_FLOWS and not flows[0].is_specified:
        reason = f"only the first {len(flows)} flows were evaluated; select flows with --flow"
        at = next((fact.at for fact in case.facts if fact.at is not None), None)
        yield Gap(kind=GapKind.INCONCLUSIVE, reason=reason, at=at)


def harmless_rate_limits(case: FactIndex) -> list[Place]:
    """Return the lines that set a storm control level far above the needs of a cluster that works.

    A cluster that uses only unicast needs no more than neighbour discovery, so any level above 0 suffices.
    """
    if not (case.is_healthy and case.derived(shows_all_members)):
        return []
    is_unicast = case.traffic.uses_multicast is False and not case.traffic.vrrp
    places = []
    for fact in case.all(PortProblem):
        is_limit = fact.is_ample_limit is not None and fact.restriction is PortRestriction.MAY_DROP
        if is_limit and (fact.is_ample_limit or is_unicast) and fact.at is not None:
            places.append(fact.at)
    return places


def _block_list_gaps(case: FactIndex) -> Iterator[Gap]:
    """Yield an assumption for each block list that is taken not to contain the querier."""
    for fact in case.all(HostFilter):
        has_block_list = fact.drops is Filtered.IGMP and Origin(drops=False) in fact.origins
        is_listed = has_block_list and any(origin.drops and origin.network for origin in fact.origins)
        if is_listed and drops_cluster_traffic(case, fact) is False:
            reason = "the querier is assumed not to have an address in the blocked networks"
            yield Gap(kind=GapKind.GUESS, reason=reason, at=fact.at)


def guess_gaps(case: FactIndex) -> Iterator[Gap]:
    """Yield the assumptions about storm control levels, interface names and port descriptions."""
    if case.traffic.uses_multicast and (places := case.derived(harmless_rate_limits)):
        reason = "the cluster works, so storm control levels as high as this are assumed to be harmless"
        yield Gap(kind=GapKind.GUESS, reason=reason, at=places[0])
    per_vlan = (fact.vlan for fact in case.facts if isinstance(fact, Snooping | NoQuerier | QuerierSeen))
    if case.traffic.uses_multicast is not False and not all(map(case.may_be_cluster_vlan, per_vlan)):
        for address in addresses_with_guessed_vlan(case.facts)[:1]:
            reason = "the cluster's VLAN was taken from an interface name; add `ip -d link` to confirm"
            yield Gap(kind=GapKind.GUESS, reason=reason, at=address.at)
    if case.traffic.uses_multicast:
        yield from _block_list_gaps(case)
    cabling = case.derived(ClusterPorts)
    # In a cluster that works, the ports of the nodes decide only which filters count.
    restricted = {
        fact.where
        for fact in case.all(PortProblem)
        if not fact.is_ample_limit and fact.restriction.is_multicast_filter
    }
    for switch, table in cabling.switches.items():
        nodes = join_names(cabling.located_by_description(switch))
        if nodes and (switch in restricted or not case.is_healthy):
            reason = f"the ports of {nodes} were identified by their descriptions; add LLDP output to confirm"
            yield Gap(kind=GapKind.GUESS, reason=reason, at=table.at and replace(table.at, line=0))
