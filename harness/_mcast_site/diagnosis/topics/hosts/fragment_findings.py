"""Checks that supply candidates when the input shows a failure but little of the nodes' state."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from ipaddress import ip_address, ip_network

from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding
from _mcast_site.diagnosis.graded_findings import Graded, shell
from _mcast_site.diagnosis.rule_types import Find, Weight
from _mcast_site.facts.firewall import FirewallRules
from _mcast_site.facts.host_filters import HostFilter
from _mcast_site.facts.host_multicast import HostAddress
from _mcast_site.facts.hosts import RouteLookup
from .host_paths import has_known_path
from .host_state import host_states

_OVERLAY = re.compile(r"tailscale|wg|zt|tun|nebula|wt\d|ppp|vti|ipsec")
"""Matches the usual names of VPN and overlay interfaces."""


def if_firewall_unknown(find: Find) -> Find:
    """Restrict a check to input that contains neither firewall rules nor a node list."""

    def restricted(case: FactIndex) -> RuleFinding | None:
        has_rules = any(isinstance(fact, FirewallRules | HostFilter) for fact in case.facts)
        return None if has_rules or case.traffic.nodes else _open(find, case)

    return restricted


def if_addresses_unknown(find: Find) -> Find:
    """Restrict a check to input that contains no address of a host."""
    return lambda case: None if case.all(HostAddress) else _open(find, case)


def _open(find: Find, case: FactIndex) -> RuleFinding | None:
    """Give a finding the command that separates a firewall from an interface or address problem."""
    finding = find(case)
    if not isinstance(finding, RuleFinding) or case.traffic.probes:
        return None
    return replace(
        finding,
        command="corosync-cfgtool -s; ip -br address; iptables-save; nft list ruleset",
        at="on every node",
        tells=(
            "corosync's address must be on an interface that is up, and the firewall must accept its UDP "
            "ports (5404 to 5412 by default); if both hold, examine the network between the nodes"
        ),
    )


def find_dead_interfaces(case: FactIndex) -> Iterator[Graded]:
    """Find interfaces that have an address but no link.

    This rule applies only if the cluster has failed and the path of its traffic is unknown.
    """
    for host in case.derived(host_states).values() if case.has_symptoms else ():
        for name, fact, state in () if has_known_path(case, host.name) else host.dead_interfaces():
            if name in host.addressed and not host.is_for_guests(name):
                yield (
                    Weight.SUGGESTS,
                    RuleFinding(
                        text=f"{name} on {host.label} has an address, but {state}",
                        facts=(fact,),
                        site=FaultSite(host=host.name, interface=name),
                        title=f"{name} on {host.label} {state}",
                        command=shell("ip link show {0}; ethtool {0}; corosync-cfgtool -s", name),
                        at=f"on {host.label}",
                        tells=f"the fault is confirmed if corosync uses an address of {name}",
                    ),
                )


def find_diverted_lookups(case: FactIndex) -> Iterator[Graded]:
    """Find results of ``ip route get`` in which an overlay interface captures an address outside it.

    The finding is stronger if the input shows that the address belongs to a node.
    """
    lookups = case.all(RouteLookup) if case.has_symptoms else ()
    local = {lookup.address: lookup.where for lookup in lookups if lookup.is_local}
    for lookup in lookups:
        if not _OVERLAY.match(lookup.interface) or _is_inside_overlay(case, lookup):
            continue
        is_node = case.traffic.link_of(lookup.address) is not None
        if case.traffic.nodes and not is_node:
            continue
        # A host cannot also own the address, so one of the two outputs was pasted without its prompt.
        host = "" if local.get(lookup.address) == lookup.where else lookup.where
        text = f"{host or 'a node'} routes {lookup.address} through the overlay interface {lookup.interface}"
        yield (
            Weight.POINTS if is_node or lookup.address in local else Weight.SUGGESTS,
            RuleFinding(
                text=text + (f" (table {lookup.table})" if lookup.table != "main" else ""),
                facts=(lookup,),
                site=FaultSite(host=host, interface=lookup.interface),
                title=text,
                command=shell("ip rule; ip route show table {}; corosync-cfgtool -s", lookup.table),
                at=f"on {host or 'the node that printed the route'}",
                tells="the peers must be routed through the interface that has corosync's address",
                remedy=(
                    f"stop {lookup.interface} from accepting a route to the cluster's subnet, or add a "
                    "routing rule that prefers the main table for that subnet"
                ),
            ),
        )


def _is_inside_overlay(case: FactIndex, lookup: RouteLookup) -> bool:
    """Return whether the destination appears to be an address of the overlay, which a cluster may use."""
    if not lookup.source or case.traffic.link_of(lookup.source) is not None:
        return bool(lookup.source)
    source = ip_address(lookup.source)
    # Mesh VPNs assign scattered addresses from the shared address space of RFC 6598.
    length = 48 if source.version == 6 else 10 if source in ip_network("100.64.0.0/10") else 24
    return ip_address(lookup.address) in ip_network((source, length), strict=False)
