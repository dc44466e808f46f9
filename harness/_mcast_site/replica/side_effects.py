"""Find the traffic, other than the application's, that works before a fix and no longer works after it."""

from collections.abc import Iterator, Mapping, Sequence
from ipaddress import IPv4Network, IPv6Network
from itertools import permutations

from _mcast.engine.netns.replica.trial import Observation
from _mcast.engine.netns.workloads.paths import Path
from _mcast.net.wire.membership import Address
from .application import Application
from .kernel_state.model import HostState

_PORT = 4321
_MAX_PATHS = 256
_MAX_LOOKUPS = 256
_End = tuple[str, Address]
"""A host and one of its addresses."""
_ELSEWHERE = {4: 0xC0000201, 6: 0x20010DB8 << 96 | 1}
"""The offsets of the documentation addresses 192.0.2.1 and 2001:db8::1, which stand for a default route."""


def other_paths(hosts: Mapping[str, HostState], application: Application) -> tuple[Path, ...]:
    """Return paths between the addresses of different hosts that share a subnet outside the application.

    On a large site, each address sends to only one other host, so that all subnets and hosts are covered.
    """
    subnets = _other_subnets(hosts, application)
    pairs = _all_pairs(subnets)
    if len(pairs) > _MAX_PATHS:
        pairs = list(_rings(subnets))
    paths = []
    for (sender, source), (receiver, target) in pairs:
        paths.append(
            Path(
                sender=sender,
                receiver=receiver,
                source=source,
                destination=target,
                receiver_address=target,
                port=_PORT,
            )
        )
    return tuple(paths[:_MAX_PATHS])


def unchecked_traffic(hosts: Mapping[str, HostState], application: Application) -> Iterator[str]:
    """Describe the traffic that ``other_paths`` and ``lookups`` leave out because of their limits."""
    all_paths = len(_all_pairs(_other_subnets(hosts, application)))
    checked_paths = len(other_paths(hosts, application))
    if checked_paths < all_paths:
        yield f"{all_paths - checked_paths} of {all_paths} paths between the hosts in other subnets"
    for host in hosts.values():
        routes = len(_routed_addresses(host, application))
        if routes > _MAX_LOOKUPS:
            yield f"{routes - _MAX_LOOKUPS} of {routes} routes on {host.name}"


def _other_subnets(hosts: Mapping[str, HostState], application: Application) -> list[list[_End]]:
    """Return the hosts' addresses in each subnet that the application does not use."""
    used = _application_addresses(application)
    members: dict[object, list[_End]] = {}
    for host in hosts.values():
        for address in host.addresses:
            is_used = any(ip in address.network for ip in used)
            if not is_used and not address.is_link_local:
                members.setdefault(address.network, []).append((host.name, address.ip))
    return list(members.values())


def _application_addresses(application: Application) -> set[Address]:
    addresses: set[Address] = set()
    for link_addresses in application.addresses.values():
        addresses.update(link_addresses.values())
    return addresses


def _are_distinct(first: _End, second: _End) -> bool:
    first_host, first_address = first
    second_host, second_address = second
    return first_host != second_host and first_address != second_address


def _all_pairs(subnets: Sequence[list[_End]]) -> list[tuple[_End, _End]]:
    """Pair each address with every address of another host in its subnet."""
    pairs: list[tuple[_End, _End]] = []
    for ends in subnets:
        for sender, receiver in permutations(ends, 2):
            if _are_distinct(sender, receiver):
                pairs.append((sender, receiver))
    return pairs


def _rings(subnets: Sequence[list[_End]]) -> Iterator[tuple[_End, _End]]:
    """Pair each address with the next address of another host in its subnet."""
    for ends in subnets:
        for index, end in enumerate(ends):
            rotated = ends[index:] + ends[:index]
            for following in rotated:
                if _are_distinct(end, following):
                    yield end, following
                    break


def lookups(host: HostState, application: Application) -> tuple[Address, ...]:
    """Return the addresses whose routes a trial looks up on a host."""
    return _routed_addresses(host, application)[:_MAX_LOOKUPS]


def _routed_addresses(host: HostState, application: Application) -> tuple[Address, ...]:
    """Return an address in the destination of each of a host's routes, outside the application's subnets."""
    used = _application_addresses(application)
    local_ips = {address.ip for address in host.addresses}
    application_subnets = []
    for address in host.addresses:
        is_used = any(ip in address.network for ip in used)
        if is_used:
            application_subnets.append(address.network)
    routed = []
    for destination in host.destinations:
        ip = _address_in(destination)
        if ip in used or ip in local_ips:
            continue
        if ip.is_multicast or ip.is_link_local or ip.is_loopback:
            continue
        if not any(ip in subnet for subnet in application_subnets):
            routed.append(ip)
    return tuple(dict.fromkeys(routed))


def _address_in(destination: IPv4Network | IPv6Network) -> Address:
    """Return an address that stands for the destination of a route."""
    if destination.prefixlen == 0:
        return destination[_ELSEWHERE[destination.version]]
    if destination.num_addresses == 1:
        return destination.network_address
    return destination.network_address + 1


def side_effects(before: Observation, after: Observation) -> Iterator[str]:
    """Describe each path that is lost, and each route that is lost or uses another interface."""
    newly_lost = after.lost - before.lost
    for path in sorted(newly_lost, key=str):
        yield f"{path.sender} can no longer reach {path.destination} on {path.receiver}"
    for (host, address), interface in before.routes.items():
        if after.routes.get((host, address)) != interface:
            yield f"{host} no longer sends to {address} from {interface}"
