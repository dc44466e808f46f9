"""Infer which adapters of recorded hosts share a network segment, because archives record no cabling."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from networkx.utils import UnionFind

from _mcast.net.wire.membership import Address
from .application import link_numbers
from .interface_stacks import adapters_below, adapters_of, owners_of, stack_of, uplinks_of
from .kernel_state.model import HostState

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


class _Candidate(NamedTuple):
    """An adapter below a link's address. ``adapter_count`` counts all adapters below that address."""

    port: Port
    link: int
    adapter_count: int


def find_segments(hosts: Sequence[HostState], addresses: _Addresses) -> Segments:
    """Return one segment for each link of the application, and one for each other subnet."""
    # Each set holds the adapters, link numbers and subnets that are on one segment.
    joined = UnionFind()
    placed = _place_links(hosts, addresses)
    placed += _join_other_adapters(hosts, addresses, placed, joined)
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
        """Return the number of a member's segment. A new segment gets the next free number."""
        return numbers.setdefault(joined[member], len(numbers) + 1)

    of_link = {link: number_of(link) for link in link_numbers(addresses)}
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
    host, adapter = port
    cable = adapters_of(hosts[host])[adapter].cable
    if cable is None:
        return [port]
    hypervisor, guest_port = cable
    adapters = adapters_of(hosts[hypervisor])
    reached = uplinks_of(hosts[hypervisor], guest_port)
    # The ports of other guests are not uplinks.
    return [(hypervisor, name) for name in reached if not adapters[name].cable]


def _place_links(hosts: Sequence[HostState], addresses: _Addresses) -> list[tuple[Port, int]]:
    """Return the adapters below the addresses of each link, with the number of the link.

    A fault can put a further adapter below an address. An adapter that has another link's address itself, or
    that is nearer to it, therefore stays with that link.
    """
    candidates = []
    for host in hosts:
        for link, address in addresses.get(host.name, {}).items():
            ports = _ports_below_address(host, address)
            candidates += [_Candidate(port, link, adapter_count=len(ports)) for port in ports]
    # An adapter is nearest to the address that has the fewest adapters below it.
    candidates.sort(key=lambda candidate: candidate.adapter_count)
    lowest_counts: dict[Port, int] = {}
    placed = []
    for candidate in candidates:
        lowest_count = lowest_counts.setdefault(candidate.port, candidate.adapter_count)
        if candidate.adapter_count == lowest_count:
            placed.append((candidate.port, candidate.link))
    return placed


def _ports_below_address(host: HostState, address: Address) -> list[Port]:
    """Return the adapters below the first interface that has an address and any adapter."""
    for owner in owners_of(host, address):
        if adapters := adapters_below(host, owner.name):
            return [(host.name, adapter) for adapter in adapters]
    return []


def _join_other_adapters(
    hosts: Sequence[HostState], addresses: _Addresses, placed: Sequence[tuple[Port, int]], joined: UnionFind
) -> list[tuple[Port, int]]:
    """Add the adapters that are not ``placed`` to the sets in ``joined``, by their subnets and names.

    Return the adapters that are assumed to carry a link for which their host has no other adapter.
    """
    link_by_adapter_name = {adapter: link for (_, adapter), link in placed}
    placed_ports = {port for port, _ in placed}
    assumed = []
    for host in hosts:
        free = [name for name in adapters_of(host) if (host.name, name) not in placed_ports]
        missing_links = _links_without_adapter(host.name, addresses, placed)
        addressed = _join_by_subnet(host, free, joined)
        for name in free:
            link = link_by_adapter_name.get(name)
            if link is None or link in missing_links:
                continue
            is_node = host.name in addresses
            if is_node and name not in addressed:
                # The adapter may be a member that has dropped out of the link's bond.
                joined.union((host.name, name), link)
        configured = {}
        for missing_link in missing_links:
            for name in host.configured_adapters.get(addresses[host.name][missing_link], ()):
                configured[name] = missing_link
        known = _known_links(link_by_adapter_name, configured)
        for name, missing_link in _find_adapters(missing_links, free, addressed, known):
            assumed.append(((host.name, name), missing_link))
    return assumed


def _links_without_adapter(host: str, addresses: _Addresses, placed: Sequence[tuple[Port, int]]) -> list[int]:
    """Return the links on which a host must have an address, but has none of the ``placed`` adapters."""
    connected_links = set()
    for (owner, _), link in placed:
        if owner == host:
            connected_links.add(link)
    expected_links = addresses.get(host, {})
    return [link for link in expected_links if link not in connected_links]


def _known_links(of_peers: Mapping[str, int], configured: Mapping[str, int]) -> dict[str, int]:
    """Return the link of each adapter name. A host's own files take precedence over its peers' adapters."""
    links = {name: link for name, link in of_peers.items() if link not in configured.values()}
    return links | dict(configured)


def _find_adapters(
    links: Sequence[int], free: Sequence[str], addressed: set[str], link_by_adapter_name: Mapping[str, int]
) -> list[tuple[str, int]]:
    """Assign ``free`` adapters to the links whose address or bridge port a host has lost.

    A link gets the adapters whose names are known to belong to it. Otherwise it gets the only unused adapter,
    or the only one without an address. If there are several, the link stays without an adapter.
    """
    guesses = []
    unused = []
    for name in free:
        if name not in link_by_adapter_name:
            unused.append(name)
        elif link_by_adapter_name[name] in links:
            guesses.append((name, link_by_adapter_name[name]))
    matched_links = {link for _, link in guesses}
    unmatched_links = [link for link in links if link not in matched_links]
    candidates = [name for name in unused if name not in addressed] or unused
    if len(candidates) == len(unmatched_links) == 1:
        guesses.append((candidates[0], unmatched_links[0]))
    return guesses


def _join_by_subnet(host: HostState, adapters: Sequence[str], joined: UnionFind) -> set[str]:
    """Join some adapters to the subnets of the addresses above them. Return those that have an address."""
    addressed: set[str] = set()
    for interface in host.interfaces:
        below = [name for name in adapters_below(host, interface.name) if name in adapters]
        ports = [(host.name, name) for name in below]
        for address in interface.addresses:
            if below and not address.is_link_local:
                addressed.update(below)
                joined.union(address.network, *ports)
    return addressed


def _looping(hosts: Sequence[HostState], segments: Mapping[Port, int]) -> Iterator[Port]:
    """Yield the adapters of the bridge ports that would close a loop through the segments."""
    # Each set holds the bridges and segments that already reach each other.
    joined = UnionFind()
    for host in hosts:
        bridges = [interface for interface in host.interfaces if interface.kind == "bridge"]
        for bridge in bridges:
            bridge_id = (host.name, bridge.name)
            for bridge_port in bridge.lower:
                adapters = _untagged_adapters(host, bridge_port, segments)
                if not adapters:
                    continue
                segment = segments[adapters[0]]
                if joined[bridge_id] == joined[segment]:
                    yield from adapters
                joined.union(bridge_id, segment)


def _untagged_adapters(host: HostState, bridge_port: str, segments: Mapping[Port, int]) -> list[Port]:
    """Return the adapters with a carrier through which a bridge port sends untagged frames to a segment."""
    # Each VLAN is a separate broadcast domain, which the search for loops does not follow.
    if any(interface.kind == "vlan" for interface in stack_of(host, bridge_port)):
        return []
    adapters = adapters_of(host)
    ports = []
    for name in adapters_below(host, bridge_port):
        port = (host.name, name)
        if port in segments and adapters[name].has_carrier:
            ports.append(port)
    return ports
