"""Recognise full meshes and rings, in which the cards of different hosts are cabled directly to each other.

No file states such cables, so they are inferred from host configurations that make sense only without a
switch. A card is never part of a mesh if any version of the site connects it to a known switch port.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import combinations

from .hosts import Host
from .wiring import Cable, Card, Subnet

_Pair = tuple[Card, Card]
_MIN_HOSTS = 2
_RING_CARDS = 2


def find_direct_cables(
    versions: Sequence[tuple[Mapping[str, Host], Mapping[Card, Cable]]],
) -> dict[Card, Card]:
    """Return the far end of each card that is cabled directly to another host, in both directions.

    ``versions`` holds the hosts and the cables of each version of a site. The result applies to all versions,
    and an earlier version takes precedence.
    """
    on_switches = {card for _, cables in versions for card, cable in cables.items() if cable.port}
    peers: dict[Card, Card] = {}
    # Routes show which card leads to which host. Other meshes work with any choice of cards.
    for find_pairs in (_routed_pairs, _symmetric_pairs):
        for hosts, _ in versions:
            for near, far in find_pairs(hosts, on_switches):
                if near not in peers and far not in peers:
                    peers |= {near: far, far: near}
    return peers


def _routed_pairs(hosts: Mapping[str, Host], excluded: Collection[Card]) -> Iterator[_Pair]:
    """Yield the cards through which two hosts have host routes to each other, and to no other host."""
    cards: dict[tuple[str, str], Card] = {}
    for host in hosts.values():
        for interface, neighbours in _routed_neighbours(host, hosts).items():
            paths = host.exits.get(interface, ())
            if len(neighbours) == 1 and len(paths) == 1 and len(paths[0].uplink.cards) == 1:
                cards[host.name, neighbours.pop()] = Card(host.name, paths[0].uplink.cards[0])
    for (name, neighbour), near in cards.items():
        far = cards.get((neighbour, name))
        if far is not None and near not in excluded and far not in excluded:
            yield near, far


def _routed_neighbours(host: Host, hosts: Mapping[str, Host]) -> dict[str, set[str]]:
    """Return the hosts to which each interface has a host route without a gateway.

    An interface is omitted unless another interface has the same address, as is usual in a routed mesh.
    """
    neighbours: dict[str, set[str]] = {}
    for route in host.routes:
        if route.gateway is not None or route.destination.num_addresses != 1:
            continue
        own = {address.value.ip for address in host.addresses if address.interface == route.interface}
        if any(
            address.value.ip in own and address.interface != route.interface for address in host.addresses
        ):
            owners = (other.name for other in hosts.values() if other.find(route.destination.network_address))
            neighbours.setdefault(route.interface, set()).update(owners)
    return neighbours


def _symmetric_pairs(hosts: Mapping[str, Host], excluded: Collection[Card]) -> Iterator[_Pair]:
    """Yield the cables of the subnets in which every host has a broadcast bond or a bridge with RSTP."""
    subnets: dict[Subnet, dict[str, list[Card]]] = {}
    without_transit: set[Subnet] = set()
    for host in sorted(hosts.values(), key=lambda host: host.name):
        for own in host.addresses:
            subnets.setdefault(own.value.network, {})[host.name] = _mesh_cards(host, own.interface)
            if not host.meshed_bridges:
                without_transit.add(own.value.network)
    for subnet, members in subnets.items():
        groups = list(members.values())
        if not any(card in excluded for cards in groups for card in cards):
            yield from mesh_pairs(groups, has_transit=subnet not in without_transit)


def mesh_pairs(groups: Sequence[list[Card]], *, has_transit: bool) -> Iterator[_Pair]:
    """Yield the cables of a full mesh or a ring, if the cards of each host suit one. Consumes the groups."""
    if len(groups) < _MIN_HOSTS:
        return
    counts = {len(cards) for cards in groups}
    if counts == {len(groups) - 1}:
        for near, far in combinations(groups, 2):
            yield near.pop(0), far.pop(0)
    elif counts == {_RING_CARDS} and has_transit:
        for near, far in zip(groups, [*groups[1:], groups[0]], strict=True):
            yield near[1], far[0]


def _mesh_cards(host: Host, interface: str) -> list[Card]:
    """Return the cards below an interface if each of them can lead to a different host, or an empty list."""
    names: set[str] = set()
    for path in host.exits[interface]:
        bond = host.device.lags.get(path.uplink.name)
        is_broadcast = bond is not None and bond.bundling == "broadcast"
        if is_broadcast or any(name in host.meshed_bridges for name in path.layers):
            names.update(path.uplink.cards)
    return [Card(host.name, name) for name in sorted(names)]
