"""Checks on switch ports, on the links between switches, and on Linux bridges that carry tagged VLANs.

These checks infer the topology only from port descriptions. A port is relevant to the cluster if its
description names a cluster node or another switch in the input.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import lru_cache
from ipaddress import IPv4Network
from itertools import combinations

from multicast_harness.diagnostics.diagnosis._gaps import Gap, GapKind
from multicast_harness.diagnostics.diagnosis.cluster_location import parse_ip_address
from multicast_harness.diagnostics.diagnosis.fact_index import FactIndex
from multicast_harness.diagnostics.diagnosis.facts import (
    ClusterSeen,
    DescribedPort,
    DescribedPorts,
    Fact,
    Family,
    PortProblem,
    PortRestriction,
    QuerierSeen,
    Snooping,
    TaggedBridge,
    TotemSettings,
    TrunkLacks,
)
from multicast_harness.diagnostics.diagnosis.findings import RuleFinding, join_names, make_finding
from multicast_harness.diagnostics.diagnosis.patterns import EXPIRY_RANGE_S
from multicast_harness.diagnostics.diagnosis.switch_findings import find_vlan_missing_from_trunk

_WORD = re.compile(r"[a-z0-9]+")
_DERIVED_GROUPS = "239.192.0.0/16"
"""The address range from which corosync derives its multicast group if no group is configured."""
_NO_LINK = frozenset({PortRestriction.SHUT_DOWN, PortRestriction.NOT_SWITCHING})
_Link = tuple[DescribedPorts, DescribedPort, DescribedPorts, DescribedPort]


def in_vlan_list(vlans: str, vlan: str) -> bool:
    """Return whether a list such as ``10,20-29`` or ``all`` contains a VLAN."""
    if vlans == "all" or not vlan.isdecimal():
        return True
    spans = (part.partition("-") for part in vlans.split(",") if part[:1].isdecimal())
    return any(int(first) <= int(vlan) <= int(last or first) for first, _, last in spans)


def may_carry_cluster(case: FactIndex, vlans: str) -> bool:
    """Return whether a VLAN list may contain the cluster's VLAN."""
    return not case.vlans or any(in_vlan_list(vlans, vlan) for vlan in case.vlans)


def _mentions(description: str, name: str) -> bool:
    """Return whether a port description contains a host name, ignoring the domain part of the name."""
    wanted = _words(name if name[:1].isdecimal() else name.partition(".")[0])
    return not wanted.isspace() and wanted in _words(description)


@lru_cache(maxsize=16384)
def _words(text: str) -> str:
    return f" {' '.join(_WORD.findall(text.lower()))} "


class _Cabling:
    """The switch ports that connect to cluster nodes and to other switches, as inferred from port
    descriptions.
    """

    def __init__(self, case: FactIndex) -> None:
        self.case = case
        self.switches = {switch.where: switch for switch in case.all(DescribedPorts)}
        names = [name for config in case.all(TotemSettings) for name in config.nodes]
        names += [name for view in case.all(ClusterSeen) for name in (*view.members, *view.missing)]
        names += [name for pair in case.pairs for name in (pair.node, pair.peer)]
        names += [silent.peer for silent in case.unresponsive_peers]
        self.nodes = [name for name in dict.fromkeys(names) if name and not name.isdecimal()]
        self.node_ports = {
            node: [
                (name, port)
                for name, switch in self.switches.items()
                for port in switch.ports
                if _mentions(port.to, node) and may_carry_cluster(case, port.vlans)
            ]
            for node in self.nodes
        }
        self.uplinks = {
            (name, other): ports
            for name, switch in self.switches.items()
            for other in self.switches
            if other != name and (ports := [port for port in switch.ports if _mentions(port.to, other)])
        }
        used = {port.vlans for ports in self.node_ports.values() for _, port in ports}
        self.vlans = case.vlans or (
            frozenset(used) if len(used) == 1 and min(used).isdecimal() else frozenset()
        )

    def links(self) -> Iterator[_Link]:
        """Yield the inter-switch links for which the port at each end is uniquely identified and enabled."""
        for one, other in combinations(self.switches, 2):
            near, far = self.uplinks.get((one, other), []), self.uplinks.get((other, one), [])
            if len(near) == len(far) == 1 and near[0].is_up and far[0].is_up:
                yield self.switches[one], near[0], self.switches[other], far[0]

    def with_hosts(self, vlan: str) -> set[str]:
        """Return the switches that have cluster nodes attached in the given VLAN.

        If no cluster node's port is known, return the switches that have any hosts attached in that VLAN.
        """
        known = [entry for ports in self.node_ports.values() for entry in ports]
        if known:
            return {name for name, port in known if in_vlan_list(port.vlans, vlan)}
        return {
            name for name, switch in self.switches.items() if any(port.vlans == vlan for port in switch.ports)
        }

    def is_split(self, vlan: str) -> bool:
        """Return whether a VLAN is partitioned, so that the switches with hosts in the VLAN cannot all reach
        each other.

        An inter-switch link counts as broken if it is disabled or does not carry the VLAN.
        """
        wanted = self.with_hosts(vlan)
        broken = {
            frozenset(pair)
            for pair, ports in self.uplinks.items()
            if not any(port.is_up and in_vlan_list(port.vlans, vlan) for port in ports)
        }
        working = {frozenset(pair) for pair in self.uplinks} - broken
        reached = set(sorted(wanted)[:1])
        while more := {name for pair in working if pair & reached for name in pair} - reached:
            reached |= more
        return not wanted <= reached

    def is_only_path(self, problem: PortProblem, impaired: set[tuple[str, str]]) -> bool:
        """Return whether a faulty switch port leads to a node or switch that has no working
        alternative port.
        """
        own = (problem.where, problem.port)
        for ports in self.node_ports.values():
            found = {(name, port.port) for name, port in ports}
            if own in found and found <= impaired:
                return True
        for (name, _), uplinks in self.uplinks.items():
            found = {(name, port.port) for port in uplinks if may_carry_cluster(self.case, port.vlans)}
            if own in found and found <= impaired:
                is_cut = problem.restriction in _NO_LINK and self.vlans
                return any(map(self.is_split, self.vlans)) if is_cut else len(self.switches) == 2
        return False


def _is_working(case: FactIndex) -> bool:
    """Return whether probe results show that the network works, regardless of the switch configurations."""
    return bool(case.pairs) and not case.has_symptoms


def _problems(case: FactIndex, *restrictions: PortRestriction) -> RuleFinding | None:
    found = [
        problem
        for problem in case.all(PortProblem)
        if problem.restriction in restrictions and _affects_group(case, problem)
    ]
    if not found or _is_working(case):
        return None
    cabling, impaired = _Cabling(case), {(problem.where, problem.port) for problem in found}
    return _describe(problem for problem in found if cabling.is_only_path(problem, impaired))


def _describe(problems: Iterable[PortProblem]) -> RuleFinding | None:
    found = list(problems)
    texts = (
        f"{problem.port} on {problem.where or 'the switch'}"
        + (f" to {problem.to}" if problem.to else "")
        + f" {problem.detail}"
        for problem in found
    )
    return make_finding(join_names(texts), found)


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


def find_disabled_ports(case: FactIndex) -> RuleFinding | None:
    """Find node-facing and inter-switch ports that are shut down, or are configured as routed ports or SPAN
    destinations.
    """
    return _problems(case, *_NO_LINK)


def find_filtered_igmp(case: FactIndex) -> RuleFinding | None:
    """Find node-facing and inter-switch ports that drop IGMP messages.

    The check applies only if at least one switch has snooping enabled.
    """
    return _problems(case, PortRestriction.DROPS_IGMP) if case.snooping_switches else None


def find_filtered_multicast(case: FactIndex) -> RuleFinding | None:
    """Find node-facing and inter-switch ports that drop the cluster's multicast traffic."""
    return _problems(case, PortRestriction.DROPS_MULTICAST)


def find_isolated_ports(case: FactIndex) -> RuleFinding | None:
    """Find switches on which port isolation prevents cluster nodes from reaching each other."""
    finding = _problems(case, PortRestriction.ISOLATED)
    found = [fact for fact in finding.facts if isinstance(fact, PortProblem)] if finding else []
    return _describe(
        one for one in found if any(other.where == one.where and other.to != one.to for other in found)
    )


def find_inactive_vlans(case: FactIndex) -> RuleFinding | None:
    """Find the suspended or missing VLANs that the cluster uses."""
    found = [fact for fact in case.all(PortProblem) if fact.restriction is PortRestriction.VLAN_INACTIVE]
    if not found or _is_working(case):
        return None
    cabling = _Cabling(case)
    return _describe(
        problem
        for problem in found
        if problem.vlans in cabling.vlans
        and problem.where in (cabling.with_hosts(problem.vlans) or {problem.where})
    )


def _cite(switch: DescribedPorts, port: DescribedPort, line: int) -> Fact:
    """Return a fact that cites a single switch port as evidence and points to the given
    configuration line.
    """
    return replace(switch, ports=(port,), at=switch.at and replace(switch.at, line=line or switch.at.line))


def find_links_without_vlan(case: FactIndex) -> RuleFinding | None:
    """Find the inter-switch links that do not carry the cluster's VLAN although there are cluster nodes on
    both sides.
    """
    only_multicast_lost = case.pairs_with_outage and not case.unresponsive_peers
    if only_multicast_lost or _is_working(case) or find_vlan_missing_from_trunk(case):
        return None
    cabling = _Cabling(case)
    texts: list[str] = []
    facts: list[Fact] = []
    for vlan in sorted(filter(cabling.is_split, cabling.vlans)):
        for (name, other), ports in cabling.uplinks.items():
            if ports[0].is_up and not any(in_vlan_list(port.vlans, vlan) for port in ports):
                texts.append(f"{ports[0].port} on {name} to {other} does not carry VLAN {vlan}")
                facts.append(_cite(cabling.switches[name], ports[0], ports[0].vlans_line))
                facts += [
                    fact for fact in case.all(TrunkLacks) if (fact.where, fact.port) == (name, ports[0].port)
                ]
    return make_finding(join_names(texts), facts)


def misplaced_nodes(case: FactIndex) -> Iterator[Gap]:
    """Report the cluster nodes whose switch ports are all outside the cluster's VLAN.

    A node's switch ports are identified by their port descriptions.
    """
    if not case.vlans or _is_working(case):
        return
    cabling = _Cabling(case)
    for node in (node for node, ports in cabling.node_ports.items() if not ports):
        for switch in cabling.switches.values():
            for port in (port for port in switch.ports if _mentions(port.to, node)):
                reason = f"{port.port} leads to {node}, but is not in VLAN {join_names(sorted(case.vlans))}"
                yield Gap(kind=GapKind.UNEXPLAINED, reason=reason, at=_cite(switch, port, port.vlans_line).at)


def _native_mismatches(case: FactIndex, *, is_certain: bool) -> RuleFinding | None:
    cabling = _Cabling(case)
    texts: list[str] = []
    facts: list[Fact] = []
    for one, near, other, far in (
        () if _is_working(case) or bool(cabling.vlans) != is_certain else cabling.links()
    ):
        is_access = near.vlans == near.untagged and far.vlans == far.untagged
        untagged = {
            port.untagged for port in (near, far) if port.untagged and in_vlan_list(port.vlans, port.untagged)
        }
        concerned = untagged & cabling.vlans if is_certain else untagged - {"1"}
        if near.untagged != far.untagged and concerned and not is_access:
            texts.append(
                f"the native VLAN is {near.untagged or 'none'} for {near.port} on {one.where}, but "
                f"{far.untagged or 'none'} for {far.port} on {other.where}"
            )
            facts += [_cite(one, near, near.untagged_line), _cite(other, far, far.untagged_line)]
    return make_finding("; ".join(texts), facts)


def find_native_mismatch(case: FactIndex) -> RuleFinding | None:
    """Find the links on which only one end leaves the cluster's VLAN untagged."""
    return _native_mismatches(case, is_certain=True)


def find_possible_native_mismatch(case: FactIndex) -> RuleFinding | None:
    """Find the links whose ends have different native VLANs, if the cluster's VLAN is unknown."""
    return _native_mismatches(case, is_certain=False)


def find_lag_mismatch(case: FactIndex) -> RuleFinding | None:
    """Find the link aggregation groups (LAGs) between switches whose two ends have incompatible
    LACP modes.
    """
    texts: list[str] = []
    facts: list[Fact] = []
    for one, near, other, far in () if _is_working(case) else _Cabling(case).links():
        modes = {near.lacp, far.lacp}
        is_broken = "" not in modes and (modes == {"passive"} or ("off" in modes and len(modes) > 1))
        if is_broken and may_carry_cluster(case, near.vlans):
            first, second = (f"LACP {port.lacp}" if port.lacp != "off" else "static" for port in (near, far))
            texts.append(
                f"{near.port} on {one.where} is {first}, and {far.port} on {other.where} is {second}"
            )
            facts += [_cite(one, near, near.lacp_line), _cite(other, far, far.lacp_line)]
    return make_finding("; ".join(texts), facts)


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
    cabling = _Cabling(case)
    ports = [port for entries in cabling.node_ports.values() for _, port in entries]
    queriers: list[Snooping | QuerierSeen] = [*case.queriers_anywhere]
    queriers += [switch for switch in case.all(Snooping) if switch.querier and not switch.linux]
    found = [
        (bridge, vlan, querier)
        for bridge, vlan in unqueried
        for querier in queriers
        if querier.vlan.isdecimal()
        and in_vlan_list(bridge.vlans, querier.vlan)
        and (not ports or any(in_vlan_list(port.vlans, querier.vlan) for port in ports))
    ]
    return make_finding(
        f"queries in VLAN {join_names(querier.vlan for _, _, querier in found)} reach "
        f"{join_names(bridge.where for bridge, _, _ in found)}, but VLAN "
        f"{join_names(vlan for _, vlan, _ in found)} has no querier",
        dict.fromkeys(fact for bridge, _, querier in found for fact in (querier, bridge)),
    )
