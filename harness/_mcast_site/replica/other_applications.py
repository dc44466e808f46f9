"""Derive the traffic of keepalived and of multicast applications for a replica."""

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from ipaddress import IPv4Address, IPv4Interface, IPv6Interface, ip_address
from itertools import permutations
from typing import NamedTuple

from _mcast.algorithms import group_by
from _mcast.engine.netns.replica.vrrp_states import KeepalivedCheck
from _mcast.engine.netns.workloads.paths import Path
from _mcast.net.wire.membership import Address
from ..facts.traffic import VrrpInUse
from ..model.flows import Flow
from .application import Application
from .kernel_state.daemon_files import KEEPALIVED
from .kernel_state.model import HostState

_INSTANCE = re.compile(r"vrrp_instance\s+(\S+)((?:(?!vrrp_instance\s).)*)", re.DOTALL)
_ROUTER_ID = re.compile(r"virtual_router_id\s+(\d+)")
_INTERVAL = re.compile(r"advert_int\s+(\d+(?:\.\d+)?)")
_VRRP_GROUP, _VRRP_PROTOCOL, _VRRP_TTL = IPv4Address("224.0.0.18"), 112, 255
_MISSED_ADVERTISEMENTS = 5
"""A backup takes over after less than four intervals without an advertisement (RFC 5798, section 6.1)."""


class _VrrpMember(NamedTuple):
    """A host's instance of a virtual router, with its name and its intervals in keepalived.conf."""

    host: HostState
    name: str
    instance: VrrpInUse
    intervals_s: list[float]


def vrrp_application(hosts: Sequence[HostState], instances: Sequence[VrrpInUse]) -> Application | None:
    """Return the virtual routers that at least two hosts share, or None if there are none.

    Instances belong together if they have the same first virtual address, even if their router IDs differ.
    """
    all_members = list(_vrrp_members(hosts, instances))
    shared_routers = _shared_routers(all_members)
    if not shared_routers:
        return None
    virtual_addresses = _virtual_addresses(instances)
    stable_s = _MISSED_ADVERTISEMENTS * _longest_interval_s(all_members)

    addresses: dict[str, dict[int, Address]] = {}
    paths: list[Path] = []
    routers = {}
    # Each virtual router counts as one link.
    for link, (router, members) in enumerate(shared_routers.items()):
        sources = {}
        for member in members:
            routers[member.host.name, member.name] = router
            sources[member.host.name] = _vrrp_source(member.host, member.instance, virtual_addresses)
        for name, source in sources.items():
            link_addresses = addresses.setdefault(name, {})
            if source is not None:
                link_addresses[link] = source
        paths += _advertisement_paths(members, sources, link)
    return Application(
        name="keepalived",
        addresses=addresses,
        paths=tuple(paths),
        keepalived=KeepalivedCheck(routers=routers, stable_s=stable_s),
        daemon_hosts=tuple(addresses),
    )


def _shared_routers(members: Sequence[_VrrpMember]) -> dict[str, list[_VrrpMember]]:
    """Return the members of each virtual router that has several, by the router's first virtual address."""
    by_router = group_by(members, lambda member: min(member.instance.addresses))
    return {router: group for router, group in by_router.items() if len(group) > 1}


def _virtual_addresses(instances: Sequence[VrrpInUse]) -> set[str]:
    """Return the virtual addresses of all instances, without their prefix lengths."""
    addresses: set[str] = set()
    for instance in instances:
        addresses.update(address.partition("/")[0] for address in instance.addresses)
    return addresses


def _longest_interval_s(members: Sequence[_VrrpMember]) -> float:
    """Return the longest advertisement interval, but at least the default of one second (RFC 5798)."""
    intervals_s = [1.0]
    for member in members:
        intervals_s += member.intervals_s
    return max(intervals_s)


def _vrrp_members(hosts: Sequence[HostState], instances: Sequence[VrrpInUse]) -> Iterator[_VrrpMember]:
    """Yield the instances that have a virtual address, and that a restored keepalived.conf defines."""
    by_host_and_id = {}
    for candidate in instances:
        if candidate.addresses:
            by_host_and_id[candidate.where, candidate.vrid] = candidate
    for host in hosts:
        keepalived_conf = host.documents.get(KEEPALIVED, "")
        for name, body in _INSTANCE.findall(keepalived_conf):
            id_match = _ROUTER_ID.search(body)
            if id_match is None:
                continue
            router_id = int(id_match[1])
            instance = by_host_and_id.get((host.name, router_id))
            if instance is not None:
                intervals_s = [float(interval) for interval in _INTERVAL.findall(body)]
                yield _VrrpMember(host, name, instance, intervals_s)


def _advertisement_paths(
    members: Sequence[_VrrpMember], sources: Mapping[str, Address | None], link: int
) -> Iterator[Path]:
    """Yield the paths between those members of a virtual router that have a source address."""
    for sender, receiver in permutations(members, 2):
        source, target = sources[sender.host.name], sources[receiver.host.name]
        if source is None or target is None:
            continue
        yield Path(
            sender=sender.host.name,
            receiver=receiver.host.name,
            source=source,
            destination=target if sender.instance.peers else _VRRP_GROUP,
            receiver_address=target,
            protocol=_VRRP_PROTOCOL,
            ttl=_VRRP_TTL,
            link=link,
        )


def _vrrp_source(host: HostState, instance: VrrpInUse, virtual: set[str]) -> Address | None:
    """Return the IPv4 source address of an instance's advertisements, or None if it has none."""
    with suppress(ValueError):  # A configured source address takes precedence.
        return ip_address(instance.source)
    for interface in host.interfaces:
        if interface.name != instance.interface:
            continue
        for address in interface.addresses:
            if address.version == 4 and str(address.ip) not in virtual:
                return address.ip
    return None


def flow_application(hosts: Sequence[HostState], flows: Sequence[Flow]) -> Application | None:
    """Return the paths of multicast flows, or None if no flow has a sender and a different receiver.

    A flow without known senders or receivers involves all hosts. A flow without a TTL has the default of 1.
    """
    paths: list[Path] = []
    # Each flow counts as one link.
    for link, flow in enumerate(flows):
        paths += _flow_paths(hosts, flow, link)
    if not paths:
        return None
    addresses: dict[str, dict[int, Address]] = {}
    for path in paths:
        addresses.setdefault(path.sender, {})[path.link] = path.source
        addresses.setdefault(path.receiver, {})[path.link] = path.receiver_address
    name = " and ".join(flow.name for flow in flows)
    return Application(name=name, addresses=addresses, paths=tuple(paths))


def _flow_paths(hosts: Sequence[HostState], flow: Flow, link: int) -> Iterator[Path]:
    """Yield a path from each sender of a flow to each of its other receivers."""
    host_addresses = _flow_addresses(hosts, flow)
    senders = flow.senders or list(host_addresses)
    receivers = flow.receivers or list(host_addresses)
    for sender, receiver in permutations(host_addresses, 2):
        if sender in senders and receiver in receivers:
            yield Path(
                sender=sender,
                receiver=receiver,
                source=host_addresses[sender],
                destination=ip_address(flow.group),
                receiver_address=host_addresses[receiver],
                port=flow.port or 0,
                ttl=flow.ttl or 1,
                link=link,
            )


def _flow_addresses(hosts: Sequence[HostState], flow: Flow) -> dict[str, Address]:
    """Choose each host's address on the flow's interface, or else in the subnet that most hosts share."""
    candidates = {host.name: _usable_addresses(host, flow.version) for host in hosts}
    all_ips: set[Address] = set()
    for entries in candidates.values():
        all_ips.update(address.ip for _, address in entries)

    def preference(entry: tuple[str, IPv4Interface | IPv6Interface]) -> tuple[bool, int]:
        interface, address = entry
        ips_in_subnet = [ip for ip in all_ips if ip in address.network]
        return interface == flow.interface, len(ips_in_subnet)

    chosen: dict[str, Address] = {}
    for name, entries in candidates.items():
        if entries:
            _, best = max(entries, key=preference)
            chosen[name] = best.ip
    return chosen


def _usable_addresses(host: HostState, version: int) -> list[tuple[str, IPv4Interface | IPv6Interface]]:
    """Return the addresses from which a host can send a flow, each with the name of its interface."""
    usable = []
    for interface in host.interfaces:
        for address in interface.addresses:
            is_local = address.is_loopback or address.is_link_local
            if address.version == version and not is_local:
                usable.append((interface.name, address))
    return usable
