"""Find the traffic, other than the application's, that works before a fix and no longer works after it."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from itertools import combinations, islice

from multicast_harness._internal.engine.netns.replica.paths import Path
from multicast_harness._internal.engine.netns.replica.trial import Observation
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.workflows.replica.application import Application
from multicast_harness._internal.workflows.replica.kernel_state.model import HostState

_PORT = 4321
_MAX_PATHS = 64
_MAX_LOOKUPS = 256
_ELSEWHERE = {4: 0xC0000201, 6: 0x20010DB8 << 96 | 1}
"""The offsets of the documentation addresses 192.0.2.1 and 2001:db8::1, which stand for a default route."""


def other_paths(hosts: Mapping[str, HostState], application: Application) -> tuple[Path, ...]:
    """Return paths between the addresses of different hosts that share a subnet outside the application."""
    used = {address for known in application.addresses.values() for address in known.values()}
    members: dict[object, list[tuple[str, Address]]] = {}
    for host in hosts.values():
        for interface in host.interfaces:
            for own in interface.addresses:
                if not own.is_link_local and not any(address in own.network for address in used):
                    members.setdefault(own.network, []).append((host.name, own.ip))
    paths = []
    for subnet in members.values():
        for (sender, source), (receiver, target) in combinations(subnet, 2):
            if sender != receiver and source != target:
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


def lookups(host: HostState, application: Application) -> tuple[Address, ...]:
    """Return an address in the destination of each of a host's routes, outside the application's subnets."""
    used = {address for known in application.addresses.values() for address in known.values()}
    owned = [own for interface in host.interfaces for own in interface.addresses]
    subnets = [own.network for own in owned if any(address in own.network for address in used)]
    found = []
    for destination in host.destinations:
        offset = (
            min(1, destination.num_addresses - 1)
            if destination.prefixlen
            else _ELSEWHERE[destination.version]
        )
        address = destination[offset]
        is_own = address in used or any(own.ip == address for own in owned)
        is_local = address.is_multicast or address.is_link_local or address.is_loopback
        if not (is_own or is_local or any(address in subnet for subnet in subnets)):
            found.append(address)
    return tuple(islice(dict.fromkeys(found), _MAX_LOOKUPS))


def side_effects(before: Observation, after: Observation) -> Iterator[str]:
    """Describe each path that is lost, and each route that is lost or uses another interface."""
    for path in sorted(after.lost - before.lost, key=str):
        yield f"{path.sender} can no longer reach {path.destination} on {path.receiver}"
    for (host, address), interface in before.routes.items():
        if after.routes.get((host, address)) != interface:
            yield f"{host} no longer sends to {address} from {interface}"
