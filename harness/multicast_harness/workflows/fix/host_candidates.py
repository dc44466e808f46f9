"""Candidate changes on nodes: kernel settings, bonds, interfaces and firewalls."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence

from multicast_harness.net.protocols.firewall.packet import VRRP
from multicast_harness.plan.types.model import Plan
from multicast_harness.plan.workloads.corosync import PlanCorosync
from multicast_harness.scenario.bonds import Bond, BondMode, LacpRate
from multicast_harness.scenario.network import Network, Nodes
from multicast_harness.workflows.fix.model import CandidateChange, Risk

_MANY_MEMBERSHIPS = 1000
_Rules = tuple[str, tuple[str, ...]]
"""A description of some traffic, and the firewall rules that allow it."""


def host_changes(network: Network, plan: Plan | None = None) -> Iterator[CandidateChange]:
    """Yield the candidate changes for the nodes. ``plan`` provides the clusters' port numbers."""
    for name, nodes in network.nodes.items():
        loc = ("network", "nodes", name)
        if nodes.rp_filter == 1:
            change = ((*loc, "rp_filter"), "2")
            yield CandidateChange(
                text=f"use loose reverse path filtering on {name}", risk=Risk.NONE, changes=(change,)
            )
        if not nodes.has_default_route:
            change = ((*loc, "default_route"), "null")
            yield CandidateChange(text=f"add a default route on {name}", risk=Risk.SOME, changes=(change,))
        for nic in nodes.nics or ():
            if nic != nodes.default_nic:
                change = ((*loc, "default_route"), nic)
                yield CandidateChange(
                    text=f"move the default route of {name} to {nic}", risk=Risk.SOME, changes=(change,)
                )
        if nodes.querier is not None and nodes.count is None:
            highest = network.subnet[-2]
            text = f"change the address of {name} to {highest} so that the routers win the querier election"
            yield CandidateChange(text=text, risk=Risk.SOME, changes=(((*loc, "address"), str(highest)),))
        if nodes.igmp_version is not None:
            change = ((*loc, "igmp_version"), "null")
            yield CandidateChange(
                text=f"stop forcing the IGMP version on {name}", risk=Risk.NONE, changes=(change,)
            )
        if nodes.igmp_max_memberships is not None:
            change = ((*loc, "igmp_max_memberships"), str(_MANY_MEMBERSHIPS))
            text = f"allow {_MANY_MEMBERSHIPS} group memberships per socket on {name}"
            yield CandidateChange(text=text, risk=Risk.NONE, changes=(change,))
    yield from _bonds(network)
    yield from _firewalls(network.nodes, () if plan is None else tuple(_cluster_rules(plan)))


def _bonds(network: Network) -> Iterator[CandidateChange]:
    """Propose the fast LACP rate for the bonds of nodes and bridges.

    At the slow rate, a bond needs 90 s to detect a link that silently drops frames.
    """
    for section in ("nodes", "switches", "bridges"):
        for name, entry in getattr(network, section).items():
            bond: Bond | None = entry.bond
            if bond is not None and bond.mode is BondMode.LACP and bond.lacp_rate is LacpRate.SLOW:
                change = (("network", section, name, "bond", "lacp_rate"), LacpRate.FAST.value)
                text = f"set lacp_rate to fast on {name} and its switch"
                yield CandidateChange(text=text, risk=Risk.NONE, changes=(change,))


def _cluster_rules(plan: Plan) -> Iterator[_Rules]:
    """Yield the additional firewall rules that VRRP, kronosnet links and quorum devices need."""
    if any(stream.protocol == VRRP for stream in plan.streams):
        yield "VRRP", (f"-I INPUT -p {VRRP} -j ACCEPT",)
    for tool in plan.tools:
        if not isinstance(tool, PlanCorosync):
            continue
        if len(tool.knet.links) > 1:
            ports = (tool.port_of(link) for link in tool.knet.links)
            yield (
                f"the ports of all links of {tool.name}",
                tuple(f"-I INPUT -p udp --dport {port} -j ACCEPT" for port in ports),
            )
        if (device := tool.quorum.device) is not None:
            yield "connections to qnetd", (f"-I INPUT -p tcp --dport {device.port} -j ACCEPT",)


def _firewalls(entries: Mapping[str, Nodes], more: Sequence[_Rules]) -> Iterator[CandidateChange]:
    """Propose firewall rules. Nodes with identical rules are changed together, as one change."""
    alike: dict[tuple[str, ...], list[str]] = {}
    for name, nodes in entries.items():
        if nodes.firewall is not None and nodes.firewall.iptables:
            alike.setdefault(tuple(nodes.firewall.iptables), []).append(name)
    for written, names in alike.items():
        yield from _firewall(names, written, more)


def _firewall(
    names: Sequence[str], before: Sequence[str], more: Sequence[_Rules]
) -> Iterator[CandidateChange]:
    places = [("network", "nodes", name, "firewall", "iptables") for name in names]
    nodes = " and ".join(part for part in (", ".join(names[:-1]), names[-1]) if part)
    for traffic, rules in (
        ("IGMP", ("-I INPUT -p igmp -j ACCEPT", "-I OUTPUT -p igmp -j ACCEPT")),
        ("multicast", ("-I INPUT -m addrtype --dst-type MULTICAST -j ACCEPT",)),
        ("the cluster's UDP ports", ("-I INPUT -p udp --dport 5404:5405 -j ACCEPT",)),
        *more,
    ):
        written = f"[{', '.join(json.dumps(rule) for rule in (*before, *rules))}]"
        changes = tuple((place, written) for place in places)
        yield CandidateChange(
            text=f"allow {traffic} in the firewall of {nodes}", risk=Risk.NONE, changes=changes
        )
