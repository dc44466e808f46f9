"""Infer which adapters of recorded hosts share a network segment, because archives record no cabling."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from networkx.utils import UnionFind

from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.workflows.replica.interface_stacks import (
    adapters_below,
    adapters_of,
    owners_of,
    stack_of,
    uplinks_of,
)
from multicast_harness._internal.workflows.replica.kernel_state.model import HostState

Port = tuple[str, str]
"""A host and one of its adapters."""
_Addresses = Mapping[str, Mapping[int, Address]]


@dataclass(frozen=True, slots=True, kw_only=True)
class Segments:
    """The segment of each adapter and of each link of the application. Segments are numbered from 1.

    ``link_adapters`` holds the adapters of each node on each link. ``link_ports`` is the same, except that
    the uplinks of a hypervisor replace the adapters of its guests. ``looping`` lists the adapters with which
    a host's bridge would form a loop.
    """

    of_port: Mapping[Port, int]
    of_link: Mapping[int, int]
    link_adapters: Mapping[tuple[str, int], Sequence[str]]
    link_ports: Mapping[tuple[str, int], Sequence[Port]]
    looping: tuple[Port, ...]


def find_segments(hosts: Sequence[HostState], addresses: _Addresses) -> Segments:
    """Return one segment for each link of the application, and one for each other subnet."""
    joined = UnionFind()
    placed = _place_links(hosts, addresses)
    _place_others(hosts, addresses, placed, joined)
    by_name = {host.name: host for host in hosts}
    link_adapters: dict[tuple[str, int], list[str]] = {}
    link_ports: dict[tuple[str, int], list[Port]] = {}
    for (name, adapter), link in placed:
        link_adapters.setdefault((name, link), []).append(adapter)
        ports = _physical_ports(by_name, (name, adapter))
        link_ports.setdefault((name, link), []).extend(ports)
        joined.union(link, *ports)
    numbers: dict[object, int] = {}

    def number_of(member: object) -> int:
        return numbers.setdefault(joined[member], len(numbers) + 1)

    links = sorted({link for known in addresses.values() for link in known})
    of_link = {link: number_of(link) for link in links}
    of_port = {}
    for host in hosts:
        for name, interface in adapters_of(host).items():
            if interface.cable is None:
                of_port[host.name, name] = number_of((host.name, name))
    return Segments(
        of_port=of_port,
        of_link=of_link,
        link_adapters=link_adapters,
        link_ports=link_ports,
        looping=tuple(_looping(hosts, of_port)),
    )


def _physical_ports(hosts: Mapping[str, HostState], port: Port) -> list[Port]:
    """Return an adapter itself, or the uplinks of the hypervisor if it is the adapter of a guest."""
    cable = adapters_of(hosts[port[0]])[port[1]].cable
    if cable is None:
        return [port]
    hypervisor = hosts[cable[0]]
    adapters = adapters_of(hypervisor)
    return [(hypervisor.name, name) for name in uplinks_of(hypervisor, cable[1]) if not adapters[name].cable]


def _ports_below(host: HostState, name: str) -> list[Port]:
    return [(host.name, adapter) for adapter in adapters_below(host, name)]


def _place_links(hosts: Sequence[HostState], addresses: _Addresses) -> list[tuple[Port, int]]:
    """Return the adapters below the addresses of each link, with the number of the link.

    A fault can put a further adapter below an address. An adapter that has another link's address itself, or
    that is nearer to it, therefore stays with that link.
    """
    candidates: list[tuple[int, Port, int]] = []
    for host in hosts:
        for link, address in addresses.get(host.name, {}).items():
            stacks = (_ports_below(host, owner.name) for owner in owners_of(host, address))
            ports = next(filter(None, stacks), [])
            candidates += [(len(ports), port, link) for port in ports]
    fewest: dict[Port, int] = {}
    candidates.sort(key=lambda candidate: candidate[0])
    return [(port, link) for count, port, link in candidates if count == fewest.setdefault(port, count)]


def _place_others(
    hosts: Sequence[HostState], addresses: _Addresses, placed: list[tuple[Port, int]], joined: UnionFind
) -> None:
    """Join the other adapters by their names and subnets, and add those that belong to a link to ``placed``.

    A host can have lost the address or the bridge port that identifies the adapter of a link. The adapter
    that has the same name as a peer's adapter, or else the first unused adapter, is then used for that link.
    """
    by_name = {name: link for (_, name), link in placed}
    used = {port for port, _ in placed}
    for host in hosts:
        free = [(host.name, name) for name in adapters_of(host) if (host.name, name) not in used]
        connected = {link for (name, _), link in placed if name == host.name}
        missing = [link for link in addresses.get(host.name, {}) if link not in connected]
        addressed: set[Port] = set()
        for interface in host.interfaces:
            ports = [port for port in _ports_below(host, interface.name) if port in free]
            for own in interface.addresses:
                if ports and not own.is_link_local:
                    addressed.update(ports)
                    joined.union(own.network, *ports)
        for port in free:
            link = by_name.get(port[1])
            if link in missing:
                placed.append((port, link))
                connected.add(link)
            elif link is not None and port not in addressed and host.name in addresses:
                joined.union(port, link)
        unused = [port for port in free if port[1] not in by_name]
        unused.sort(key=addressed.__contains__)
        placed += zip(unused, (link for link in missing if link not in connected), strict=False)


def _looping(hosts: Sequence[HostState], segments: Mapping[Port, int]) -> Iterator[Port]:
    """Yield the adapters of the bridge ports that would close a loop through the segments."""
    joined = UnionFind()
    for host in hosts:
        adapters = adapters_of(host)
        for bridge in (interface for interface in host.interfaces if interface.kind == "bridge"):
            for name in bridge.lower:
                below = (port for port in _ports_below(host, name) if port in segments)
                ports = [port for port in below if adapters[port[1]].has_carrier]
                # Each VLAN is a separate broadcast domain, which this check does not follow.
                if not ports or any(interface.kind == "vlan" for interface in stack_of(host, name)):
                    continue
                if joined[host.name, bridge.name] == joined[segments[ports[0]]]:
                    yield from ports
                joined.union((host.name, bridge.name), segments[ports[0]])
