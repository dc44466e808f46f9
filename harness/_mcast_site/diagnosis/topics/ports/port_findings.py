"""Checks on switch ports, on the links between switches, and on Linux bridges that carry tagged VLANs.

A port is relevant to the cluster if it leads to a cluster node or to another switch in the input.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from ipaddress import IPv4Network

from _mcast.config.link_rules import VlanMembership, is_lacp_mismatch, is_native_mismatch
from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.cluster_ports import Attachment, ClusterPorts, may_carry, untagged
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding, make_finding
from _mcast_site.facts.canonical import parse_ip_address
from _mcast_site.facts.cluster import TotemSettings
from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.names import join_names
from _mcast_site.facts.patterns import EXPIRY_RANGE_S
from _mcast_site.facts.port_settings import PortProblem, PortRestriction, TrunkLacks
from _mcast_site.facts.snooping import Family, QuerierSeen, Snooping, TaggedBridge
from _mcast_site.model.devices import Device, Port
from _mcast_site.model.names import match_port_name
from _mcast_site.model.port_index import member_vlans, untagged_vlan, vlan_set
from ..multicast.switch_findings import find_vlan_missing_from_trunk
from .restrictions import port_problems, vlan_list

_DERIVED_GROUPS = "239.192.0.0/16"
"""The address range from which corosync derives its multicast group if no group is configured."""
_NO_LINK = frozenset({PortRestriction.SHUT_DOWN, PortRestriction.NOT_SWITCHING})
_LAG_STATES = frozenset(
    {PortRestriction.LAG_NOT_FORMED, PortRestriction.LAG_DOWN, PortRestriction.LAG_DEGRADED}
)


def _in_vlan_list(vlans: str, vlan: str) -> bool:
    """Return whether a list such as ``10,20-29`` or ``all`` may contain a VLAN, which may be a name."""
    return not vlan.isdecimal() or int(vlan) in vlan_set(vlans)


def may_carry_cluster(case: FactIndex, vlans: str) -> bool:
    """Return whether a VLAN list may contain the cluster's VLAN."""
    return not case.vlans or any(_in_vlan_list(vlans, vlan) for vlan in case.vlans)


def membership(port: Port) -> VlanMembership:
    """Return the VLANs of an access or trunk port whose platform defaults have been applied."""
    allows = member_vlans(port).__contains__ if port.mode == "trunk" else None
    return VlanMembership(untagged=untagged_vlan(port), allows=allows)


def _is_only_path(
    cabling: ClusterPorts, problem: PortProblem, impaired: set[tuple[str, str]]
) -> FaultSite | None:
    """Return the site of a faulty port if it leads to a node or switch that has no working alternative."""
    own, site = (problem.where, problem.port), FaultSite(switch=problem.where, port=problem.port)
    for entry in cabling.suspects:
        found = {(name, port.name) for name, port in entry.ends}
        if own in found and found <= impaired:
            return replace(site, host=entry.node, link=entry.link)
    for pair, uplinks in cabling.uplinks.items():
        found = {(pair[0], port.name) for port in uplinks if may_carry_cluster(cabling.case, vlan_list(port))}
        if own in found and found <= impaired:
            if not cabling.vlans:
                is_unlocated = not any(entry.is_exact for entry in cabling.attachments)
                return site if is_unlocated and len(cabling.switches) == 2 else None
            is_cut = any(
                _in_vlan_list(problem.vlans, vlan) and cabling.separates(pair, vlan) for vlan in cabling.vlans
            )
            return site if is_cut else None
    return None


def _is_working(case: FactIndex) -> bool:
    """Return whether probes or the cluster's status show that the network works despite its configuration."""
    return not case.has_symptoms and (bool(case.pairs) or (case.is_healthy and case.traffic.is_unicast))


def _undescribed_problems(case: FactIndex) -> list[PortProblem]:
    """Find the disabled ports that have no description, but that the cabling shows to be in use."""
    cabling = case.derived(ClusterPorts)
    found: list[PortProblem] = []
    for switch, table in cabling.switches.items():
        for port in (port for port in table.ports if not port.description):
            if label := cabling.label(switch, port):
                found += port_problems(table, cabling.index, replace(port, description=label))
    return [problem for problem in found if problem.restriction in _NO_LINK]


def _problems(case: FactIndex, *restrictions: PortRestriction) -> list[tuple[PortProblem, FaultSite]]:
    found = [
        problem
        for problem in (*case.all(PortProblem), *case.derived(_undescribed_problems))
        if problem.restriction in restrictions and _affects_group(case, problem)
    ]
    if not found or _is_working(case):
        return []
    cabling, impaired = case.derived(ClusterPorts), {(problem.where, problem.port) for problem in found}
    return [(problem, site) for problem in found if (site := _is_only_path(cabling, problem, impaired))]


def _describe(problems: Iterable[tuple[PortProblem, FaultSite]]) -> Iterator[RuleFinding | None]:
    found = list(problems)
    texts = [
        f"{problem.port} on {problem.where or 'the switch'}"
        + (f" to {to}" if (to := problem.to or site.host) else "")
        + f" {problem.detail}"
        for problem, site in found
    ]
    for text, (problem, site) in zip(texts, found, strict=True):
        yield make_finding(text, (problem,), site=site, title=join_names(texts))


def _affects_group(case: FactIndex, problem: PortProblem) -> bool:
    if not problem.groups:
        return True
    groups = [config.group for config in case.all(TotemSettings)]
    groups += [pair.multicast.group for pair in case.failing]
    addresses = [address for group in groups for address in parse_ip_address(group)]
    prefixes = [IPv4Network(prefix) for prefix in problem.groups]
    if addresses:
        return any(address in prefix for address in addresses for prefix in prefixes)
    return any(IPv4Network(_DERIVED_GROUPS).subnet_of(prefix) for prefix in prefixes)


def find_disabled_ports(case: FactIndex) -> Iterable[RuleFinding | None]:
    """Find node-facing and inter-switch ports that are shut down, or are configured as routed ports or SPAN
    destinations.
    """
    return _describe(_problems(case, *_NO_LINK))


def find_filtered_igmp(case: FactIndex) -> Iterable[RuleFinding | None]:
    """Find node-facing and inter-switch ports that drop IGMP messages.

    The check applies only if at least one switch has snooping enabled.
    """
    return _describe(_problems(case, PortRestriction.DROPS_IGMP) if case.snooping_switches else ())


def find_filtered_multicast(case: FactIndex) -> Iterable[RuleFinding | None]:
    """Find node-facing and inter-switch ports that drop the cluster's multicast traffic."""
    return _describe(_problems(case, PortRestriction.DROPS_MULTICAST))


def find_low_rate_limits(case: FactIndex) -> Iterable[RuleFinding | None]:
    """Find low storm control levels on the ports of a cluster that has symptoms."""
    found = _problems(case, PortRestriction.MAY_DROP) if case.has_symptoms else ()
    low = [(problem, site) for problem, site in found if problem.is_ample_limit is False]
    ports: dict[str, list[str]] = {}
    for problem, _ in low:
        ports.setdefault(problem.where or "the switch", []).append(problem.port)
    place = join_names(f"{join_names(names)} of {switch}" for switch, names in ports.items())
    title = f"multicast storm control on {place} drops bursts of cluster messages"
    remedy = f"raise or remove the multicast storm control limit on {place}"
    return [finding and replace(finding, title=title, remedy=remedy) for finding in _describe(low)]


def find_isolated_ports(case: FactIndex) -> Iterable[RuleFinding | None]:
    """Find switches on which port isolation prevents cluster nodes from reaching each other."""
    found = _problems(case, PortRestriction.ISOLATED)
    return _describe(
        (problem, site)
        for problem, site in found
        if any(
            (other.switch, other.link) == (site.switch, site.link)
            and other.port != site.port
            and (other.host != site.host or not site.host)
            for _, other in found
        )
    )


def find_inactive_vlans(case: FactIndex) -> Iterable[RuleFinding | None]:
    """Find the suspended or missing VLANs that the cluster uses."""
    found = [fact for fact in case.all(PortProblem) if fact.restriction is PortRestriction.VLAN_INACTIVE]
    if not found or _is_working(case):
        return ()
    cabling = case.derived(ClusterPorts)
    return _describe(
        (problem, FaultSite(switch=problem.where, vlan=problem.vlans))
        for problem in found
        if problem.vlans in cabling.vlans
        and problem.where in (cabling.with_hosts(problem.vlans) or {problem.where})
    )


def find_links_without_vlan(case: FactIndex) -> Iterable[RuleFinding | None]:
    """Find the inter-switch links that do not carry the cluster's VLAN although there are cluster nodes on
    both sides.
    """
    only_multicast_lost = case.pairs_with_outage and not case.unresponsive_peers
    if only_multicast_lost or _is_working(case):
        return
    cabling = case.derived(ClusterPorts)
    for vlan in sorted(filter(cabling.is_split, cabling.vlans)):
        for (name, other), ports in cabling.uplinks.items():
            port = ports[0]
            if cabling.is_up(name, port) and not any(may_carry(candidate, vlan) for candidate in ports):
                text = f"{port.name} on {name} to {other} does not carry VLAN {vlan}"
                lacks = [
                    fact for fact in case.all(TrunkLacks) if (fact.where, fact.port) == (name, port.name)
                ]
                yield make_finding(
                    text,
                    (cabling.switches[name].cite(port.line("vlans")), *lacks),
                    site=FaultSite(switch=name, port=port.name, vlan=vlan),
                    title=f"the trunk {text}",
                    remedy=f"add VLAN {vlan} to the allowed VLANs of {port.name} on {name}",
                )


def find_trunks_of_unlocated_nodes(case: FactIndex) -> RuleFinding | None:
    """Find trunks that lack a VLAN of the far switch, if the VLAN of the nodes' ports is unknown."""
    is_located = any(case.derived(ClusterPorts).link_vlans.values()) or any(find_links_without_vlan(case))
    return None if is_located else find_vlan_missing_from_trunk(case)


def is_irrelevant(case: FactIndex, fact: PortProblem | TrunkLacks) -> bool:
    """Return whether a port setting is known not to affect the cluster."""
    cabling = case.derived(ClusterPorts)
    if isinstance(fact, PortProblem) and fact.restriction in _LAG_STATES:
        return _is_irrelevant_lag(case, fact)
    if case.is_healthy and (
        case.traffic.is_unicast or isinstance(fact, TrunkLacks) or not fact.restriction.is_multicast_filter
    ):
        return True
    if not cabling.attachments or not all(entry.is_exact for entry in cabling.attachments):
        return isinstance(fact, TrunkLacks) and any(
            _has_access_ports(each, fact) for each in cabling.attachments
        )
    vlans = [vlan for vlan in cabling.link_vlans.values() if vlan]
    if isinstance(fact, TrunkLacks):
        return bool(vlans) and set(vlans).isdisjoint(fact.vlans)
    port = cabling.index.ports(fact.where).get(fact.port)  # None if the problem concerns a whole VLAN
    is_private = port is not None and _is_in_private_vlan(cabling.index.devices[fact.where], port)
    if fact.restriction is PortRestriction.MAY_DROP and case.traffic.is_unicast and not is_private:
        return True  # access lists were evaluated for the flows, and storm control concerns multicast
    return fact.vlans not in vlans if port is None else (fact.where, fact.port) not in used_ports(cabling)


def _has_access_ports(attachment: Attachment, trunk: TrunkLacks) -> bool:
    """Return whether a trunk leads to a node that has a separate access port in each of the missing VLANs."""
    is_own = any((switch, port.name) == (trunk.where, trunk.port) for switch, port in attachment.ends)
    vlans = {untagged(port) for _, port in attachment.ends if port.mode == "access"}
    return is_own and vlans.issuperset(trunk.vlans)


def _is_in_private_vlan(device: Device, port: Port) -> bool:
    vlan = device.vlans.get(port.vlan or 0)
    return vlan is not None and vlan.private in {"isolated", "community"}


def used_ports(cabling: ClusterPorts) -> set[tuple[str, str]]:
    """Return the switch and port names of the ports that lead to cluster nodes or to other switches."""
    used = {(name, port.name) for entry in cabling.attachments for name, port in entry.ends}
    return used | {(name, port.name) for (name, _), ports in cabling.uplinks.items() for port in ports}


def _as_configured(case: FactIndex, lag: PortProblem) -> PortProblem | None:
    """Give a LAG from status output the name and VLANs that it has in the switch's configuration.

    Return None if the input does not contain the configuration of the LAG.
    """
    ports = case.derived(ClusterPorts).index.ports(lag.where)
    name = match_port_name(lag.port, ports)
    return replace(lag, port=name, vlans=vlan_list(ports[name])) if name else None


def _is_irrelevant_lag(case: FactIndex, lag: PortProblem) -> bool:
    """Return whether a failed LAG is known not to affect the cluster.

    Working unicast shows that the cluster does not depend on a LAG that is down. It does not show this for a
    degraded LAG, which still forwards.
    """
    cabling, configured = case.derived(ClusterPorts), _as_configured(case, lag)
    if configured is not None:
        if not may_carry_cluster(case, configured.vlans):
            return True
        if (configured.where, configured.port) in used_ports(cabling):
            return False
        # If the nodes are on several switches, the LAG may be an uplink whose description names no switch.
        switches = {name for entry in cabling.attachments for name, _ in entry.ends}
        if len(switches) == 1 and all(entry.is_exact for entry in cabling.attachments):
            return True
    all_reply = bool(case.pairs) and all(pair.unicast_good for pair in case.pairs)
    unicast_works = case.is_healthy or (all_reply and not case.unresponsive_peers)
    return unicast_works and lag.restriction is not PortRestriction.LAG_DEGRADED


def _failed_lags(case: FactIndex, restriction: PortRestriction) -> list[PortProblem]:
    found = (fact for fact in case.all(PortProblem) if fact.restriction is restriction)
    return [lag for lag in found if not _is_irrelevant_lag(case, lag)]


def _lag_finding(lag: PortProblem, site: FaultSite | None, *, remedy: str) -> RuleFinding:
    text = f"{lag.port} on {lag.where or 'the switch'} {lag.detail}"
    return RuleFinding(
        text=text,
        facts=(lag,),
        site=site or FaultSite(switch=lag.where, port=lag.port),
        title=text,
        command="show lacp neighbor",
        at=f"on {lag.where or 'the switch'}, or the equivalent on other platforms",
        tells="with LACP, every member must have a link and the same partner",
        remedy=remedy,
    )


def find_unformed_lags(case: FactIndex, *, is_only_path: bool) -> Iterator[RuleFinding]:
    """Find the LAGs that are down although a member has a link.

    ``is_only_path`` selects the LAGs that are known to be the only path to a node or switch, or the others.
    """
    lags = {
        lag: _as_configured(case, lag) or lag for lag in _failed_lags(case, PortRestriction.LAG_NOT_FORMED)
    }
    impaired = {(configured.where, configured.port) for configured in lags.values()}
    for lag, configured in lags.items():
        site = None if _is_working(case) else _is_only_path(case.derived(ClusterPorts), configured, impaired)
        if (site is not None) == is_only_path:
            remedy = "use LACP in active mode at both ends, and give all members the same speed and VLANs"
            yield _lag_finding(lag, site, remedy=remedy)


def find_degraded_lags(case: FactIndex) -> Iterator[RuleFinding]:
    """Find the LAGs that a switch reports as up although some members are not bundled."""
    for lag in _failed_lags(case, PortRestriction.LAG_DEGRADED):
        yield _lag_finding(
            lag, None, remedy="restore the member's link, and put both of its ends into the LAG"
        )


def misplaced_nodes(case: FactIndex) -> Iterator[Gap]:
    """Report the cluster nodes whose switch ports are all outside the cluster's VLAN."""
    if _is_working(case) or case.is_healthy:
        return
    cabling = case.derived(ClusterPorts)
    vlans = join_names(sorted(cabling.vlans))
    for entry in (entry for entry in cabling.suspects if not entry.ends and cabling.vlans):
        for name, port in cabling.ports_of(entry.node):
            reason = f"{port.name} leads to {entry.node}, but is not in VLAN {vlans}"
            at = cabling.switches[name].place(port.line("vlans"))
            yield Gap(kind=GapKind.UNEXPLAINED, reason=reason, at=at)


def _link_findings(
    cabling: ClusterPorts, ends: Mapping[str, Port], key: str, text: str, title: str = ""
) -> Iterator[RuleFinding | None]:
    """Yield a finding for each end of a link, which cites the port's setting ``key``."""
    for switch, port in ends.items():
        cited = cabling.switches[switch].cite(port.line(key))
        yield make_finding(text, (cited,), site=FaultSite(switch=switch, port=port.name), title=title)


def _native_mismatches(case: FactIndex, *, is_certain: bool) -> Iterator[RuleFinding | None]:
    cabling = case.derived(ClusterPorts)
    if _is_working(case) or case.is_healthy or bool(cabling.vlans) != is_certain:
        return
    for one, near, other, far in cabling.links():
        if all(member_vlans(port) == {untagged_vlan(port)} for port in (near, far)):
            continue  # two ports that only carry untagged frames may join different VLANs on purpose
        here, there = membership(near), membership(far)
        mismatched = {
            str(sender.untagged)
            for sender, receiver in ((here, there), (there, here))
            if sender.untagged and is_native_mismatch(sender, receiver, sender.untagged)
        }
        if mismatched & cabling.vlans if is_certain else mismatched - {"1"}:
            text = (
                f"the native VLAN is {here.untagged or 'none'} for {near.name} on {one}, but "
                f"{there.untagged or 'none'} for {far.name} on {other}"
            )
            yield from _link_findings(cabling, {one: near, other: far}, "native", text, title=text)


def find_native_mismatch(case: FactIndex) -> Iterable[RuleFinding | None]:
    """Find the links on which only one end leaves the cluster's VLAN untagged."""
    return _native_mismatches(case, is_certain=True)


def find_possible_native_mismatch(case: FactIndex) -> Iterable[RuleFinding | None]:
    """Find the links whose ends have different native VLANs, if the cluster's VLAN is unknown."""
    return _native_mismatches(case, is_certain=False)


def find_lag_mismatch(case: FactIndex) -> Iterable[RuleFinding | None]:
    """Find the link aggregation groups (LAGs) between switches whose two ends have incompatible
    LACP modes.
    """
    cabling = case.derived(ClusterPorts)
    for one, near, other, far in () if _is_working(case) else cabling.links():
        is_broken = near.lacp and far.lacp and is_lacp_mismatch(near.lacp, far.lacp)
        if is_broken and may_carry_cluster(case, vlan_list(near)):
            first, second = (f"LACP {port.lacp}" if port.lacp != "off" else "static" for port in (near, far))
            text = f"{near.name} on {one} is {first}, and {far.name} on {other} is {second}"
            yield from _link_findings(cabling, {one: near, other: far}, "lacp", text)


def _unqueried_bridges(case: FactIndex) -> Iterator[tuple[TaggedBridge, str]]:
    """Yield a (bridge, VLAN) pair for each cluster VLAN on a Linux bridge in which no querier is known."""
    queried = {querier.vlan for querier in case.queriers}
    queried |= {switch.vlan for switch in case.all(Snooping) if switch.querier and not switch.linux}
    if "" in queried or case.family is not Family.IGMP or (_is_working(case) and _outlasts_membership(case)):
        return
    for bridge in case.all(TaggedBridge):
        yield from (
            (bridge, vlan) for vlan in bridge.own if case.may_be_cluster_vlan(vlan) and vlan not in queried
        )


def _outlasts_membership(case: FactIndex) -> bool:
    return any((pair.multicast.duration_s or 0) > EXPIRY_RANGE_S[1] for pair in case.pairs)


def _lacks_querier(case: FactIndex, vlan: str) -> bool:
    """Return whether the input explicitly shows that a VLAN has no querier.

    Return False if the input merely does not mention a querier.
    """
    configured = any(switch.vlan == vlan and switch.querier is False for switch in case.all(Snooping))
    return configured or any(absence.vlan == vlan for absence in case.missing_queriers)


def _untagged_queries(case: FactIndex, *, is_certain: bool) -> RuleFinding | None:
    found = [
        (bridge, vlan)
        for bridge, vlan in _unqueried_bridges(case)
        if bridge.querier and _lacks_querier(case, vlan) == is_certain
    ]
    bridges, vlans = join_names(bridge.where for bridge, _ in found), join_names(vlan for _, vlan in found)
    return make_finding(
        f"the querier of {bridges} sends untagged queries, but the host is in VLAN {vlans}",
        dict.fromkeys(bridge for bridge, _ in found),
    )


def find_untagged_bridge_querier(case: FactIndex) -> RuleFinding | None:
    """Find Linux bridges whose untagged queries cannot reach a tagged VLAN that is known to have no other
    querier.
    """
    return _untagged_queries(case, is_certain=True)


def find_possibly_untagged_bridge_querier(case: FactIndex) -> RuleFinding | None:
    """Find Linux bridges whose untagged queries cannot reach a tagged VLAN, when it is unknown whether that
    VLAN has another querier.
    """
    return _untagged_queries(case, is_certain=False)


def find_shared_querier_state(case: FactIndex) -> RuleFinding | None:
    """Find Linux bridges that receive queries in another VLAN but not in the cluster's VLAN."""
    unqueried = [(bridge, vlan) for bridge, vlan in _unqueried_bridges(case) if _lacks_querier(case, vlan)]
    if not unqueried:
        return None
    cabling = case.derived(ClusterPorts)
    ports = [port for entry in cabling.attachments for _, port in entry.ends]
    queriers: list[Snooping | QuerierSeen] = [*case.queriers_anywhere]
    queriers += [switch for switch in case.all(Snooping) if switch.querier and not switch.linux]
    found = [
        (bridge, vlan, querier)
        for bridge, vlan in unqueried
        for querier in queriers
        if querier.vlan.isdecimal()
        and _in_vlan_list(bridge.vlans, querier.vlan)
        and (not ports or any(may_carry(port, querier.vlan) for port in ports))
    ]
    return make_finding(
        f"queries in VLAN {join_names(querier.vlan for _, _, querier in found)} reach "
        f"{join_names(bridge.where for bridge, _, _ in found)}, but VLAN "
        f"{join_names(vlan for _, vlan, _ in found)} has no querier",
        dict.fromkeys(fact for bridge, _, querier in found for fact in (querier, bridge)),
    )
