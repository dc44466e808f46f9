"""Candidate changes to a scenario's traffic: its groups, packet sizes and transport."""

from collections import Counter
from collections.abc import Iterator
from ipaddress import IPv4Network

from _mcast.plan.types.model import Plan
from _mcast.plan.types.streams import Cast
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.sections.tools import CorosyncUse
from .model import CandidateChange, Risk, single_change

_IPV4 = 4
_ORGANISATION = IPv4Network("239.192.0.0/14")
_FIXED_GROUPS = tuple(
    IPv4Network(groups)
    for groups in (
        "224.0.0.0/27",  # all hosts, all routers, OSPF, RIP, PIM, VRRP, IGMP and other control protocols
        "224.0.0.102/32",  # HSRP version 2 and GLBP
        "224.0.0.107/32",  # PTP peer delay
        "224.0.0.251/32",  # mDNS
        "224.0.0.252/32",  # LLMNR
        "224.0.1.129/32",  # PTP
        "224.0.1.130/31",  # PTP, alternative domains
        "224.0.1.132/32",
        "224.2.127.254/32",  # SAP
        "239.255.255.250/32",  # SSDP and WS-Discovery
        "239.255.255.253/32",  # SLP
    )
)
"""The groups that a protocol specifies, so that its users cannot choose a different group."""
_FIRST_GROUP = 0x4D00
_DEFAULT_MTU = 1500
_SMALLER_MTU = 1000
"""A reduced MTU to propose as a fix. It leaves room for the headers of any tunnels on the path."""
_HEADERS = 28
_MAX_UNICAST_NODES = 4
"""The largest cluster for which the Proxmox VE documentation recommended unicast (transport udpu)."""


def group_changes(variant: LoadedVariant, plan: Plan) -> Iterator[CandidateChange]:
    """Propose moving traffic to an unused multicast group that no switch treats specially (RFC 2365 section
    6.2).
    """
    groups = {stream.name: stream.group for stream in plan.streams} | {
        tool.name: tool.heard_group for tool in plan.tools
    }
    shared = {group for group, count in Counter(groups.values()).items() if count > 1}
    for number, (name, traffic) in enumerate(variant.scenario.traffic.items(), 1):
        group = groups.get(name)
        if group is None or group.version != _IPV4:
            continue
        # Corosync can leave any group, even one that belongs to another protocol.
        if not isinstance(traffic, CorosyncUse) and any(group in fixed for fixed in _FIXED_GROUPS):
            continue
        if group not in _ORGANISATION or group in shared:
            own = _ORGANISATION[_FIRST_GROUP + number]
            text = f"change the multicast group of {name} to {own}"
            yield single_change(("traffic", name, "group"), str(own), text, Risk.SOME)


def packet_size_changes(variant: LoadedVariant) -> Iterator[CandidateChange]:
    """Propose a smaller packet size for each stream that sends large packets."""
    for name, traffic in variant.scenario.traffic.items():
        size = getattr(traffic, "size", None) if not isinstance(traffic, CorosyncUse) else None
        for mtu in (_DEFAULT_MTU, _SMALLER_MTU):
            if size is not None and size > mtu - _HEADERS:
                text = f"reduce the packet size of {name} to {mtu} bytes"
                yield single_change(("traffic", name, "size"), str(mtu - _HEADERS), text, Risk.SOME)


def ttl_changes(variant: LoadedVariant, plan: Plan) -> Iterator[CandidateChange]:
    """Propose a TTL with which the multicast of each stream or cluster can pass all routers."""
    needed = _needed_ttl(plan)
    ttls = {stream.name: stream.ttl for stream in plan.streams if stream.cast is Cast.MULTICAST}
    for tool in plan.tools:
        if isinstance(tool, PlanCorosync) and tool.transport.needs_multicast:
            ttls[tool.name] = tool.hops
    for name, ttl in ttls.items():
        if ttl < needed and hasattr(variant.scenario.traffic.get(name), "ttl"):
            text = f"set ttl to {needed} for {name}"
            yield single_change(("traffic", name, "ttl"), str(needed), text, Risk.NONE)


def _needed_ttl(plan: Plan) -> int:
    """Return a TTL that is sufficient even if a path crosses every router."""
    return len({host.owner for host in plan.routers if host.forwards}) + 1


def cluster_changes(variant: LoadedVariant, plan: Plan) -> Iterator[CandidateChange]:
    """Yield the candidate changes to the corosync configuration."""
    tools = {tool.name: tool for tool in plan.tools if isinstance(tool, PlanCorosync)}
    for name, use in variant.scenario.traffic.items():
        if not isinstance(use, CorosyncUse) or name not in tools:
            continue
        place, tool = ("traffic", name), tools[name]
        if use.except_:
            text = f"use the same configuration on all nodes of {name}"
            yield single_change((*place, "except"), "null", text, Risk.NONE)
        if tool.net_mtu > _DEFAULT_MTU:
            text = f"set netmtu to {_DEFAULT_MTU} for {name}"
            yield single_change((*place, "netmtu"), str(_DEFAULT_MTU), text, Risk.NONE)
        if tool.transport.needs_multicast:
            count = len(tool.hosts)
            more = (
                f"; not recommended for more than {_MAX_UNICAST_NODES} nodes"
                if count > _MAX_UNICAST_NODES
                else ""
            )
            text = f"switch {name} to unicast (transport udpu)"
            about = f"each node then sends a separate copy of every message to each peer{more}"
            yield single_change((*place, "transport"), "udpu", text, Risk.MUCH, about)
