"""Unicast routing between networks: the outgoing interfaces and next-hop routers.

A network is a set of switches connected by links, whether those links are up or down. The address of a host
behind a router resolves to that router's MAC address, as with proxy ARP (RFC 1027), so a scenario needs no
gateway settings. ``static_routes`` derives the gateways for a user's programs. This module is pure.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from ipaddress import IPv4Network

from _mcast.algorithms import group_by
from _mcast.net.wire.membership import Address
from ..resolve.reachability import adjacency_lists, breadth_first_search
from ..types.devices import PlanHost, PlanLink, PlanSwitch


class NextHops:
    """Finds the next-hop router on the shortest path between two networks.

    Ties are broken by the order of the routers in the scenario file.
    """

    def __init__(self, hosts: Iterable[PlanHost], links: Iterable[PlanLink]) -> None:
        self._routers: dict[str, list[PlanHost]] = {}
        """The interfaces of each router."""
        hosts = tuple(hosts)
        for host in hosts:
            if host.forwards:
                self._routers.setdefault(host.owner, []).append(host)
        self._networks = find_networks((host.switch for host in hosts), links) if self._routers else {}
        self._paths: dict[str, dict[str, tuple[PlanHost, PlanHost]]] = {}

    def __bool__(self) -> bool:
        """Return whether there are any routers."""
        return bool(self._routers)

    def over(self, switch: str, target: str) -> tuple[PlanHost, PlanHost] | None:
        """Return the ingress and egress interfaces of the next-hop router between two networks.

        ``switch`` is a switch in the sender's network, and ``target`` is a switch in the receiver's network.
        Return None if both switches are in the same network or there is no path.
        """
        here, there = self._networks.get(switch), self._networks.get(target)
        if here is None or there is None or here == there:
            return None
        if there not in self._paths:
            self._paths[there] = self._towards(there)
        return self._paths[there].get(here)

    def path(self, switch: str, target: str) -> Iterator[tuple[PlanHost, PlanHost]]:
        """Like ``over``, but yield the interfaces of every router between the two networks."""
        while (router := self.over(switch, target)) is not None:
            yield router
            switch = router[1].switch

    def neighbour(self, interface: PlanHost, target: PlanHost) -> PlanHost:
        """Return the next hop from ``interface`` to ``target``: the target itself or a router interface."""
        way = self.over(interface.switch, target.switch)
        return target if way is None else way[0]

    def _towards(self, network: str) -> dict[str, tuple[PlanHost, PlanHost]]:
        found: dict[str, tuple[PlanHost, PlanHost]] = {}
        waiting = [network]
        for here in waiting:
            for interfaces in self._routers.values():
                out = next(
                    (interface for interface in interfaces if self._networks[interface.switch] == here), None
                )
                for ingress in interfaces if out is not None else ():
                    there = self._networks[ingress.switch]
                    if out is not None and there != network and there not in found:
                        found[there] = (ingress, out)
                        waiting.append(there)
        return found


def find_networks(switches: Iterable[str], links: Iterable[PlanLink]) -> dict[str, str]:
    """Map each switch to a representative switch of its connected component."""
    joined = adjacency_lists((link.a[0], link.b[0]) for link in links)
    found: dict[str, str] = {}
    for switch in switches:
        if switch not in found:
            found.update(dict.fromkeys(breadth_first_search(switch, joined.__getitem__), switch))
    return found


class Routes:
    """Determines the interface through which each node reaches an address.

    If the interface and the destination both have explicit subnets, the interface is selected by longest
    prefix match, as in Linux, regardless of cabling and link state. If either is in the plan's common subnet,
    no prefix identifies its network, so the interface that is cabled to the destination's network is used. If
    several interfaces qualify, the first is used. All other addresses are reached through the default route.

    A router has a route to every host, so its outgoing interface is always determined by the cabling.
    """

    def __init__(
        self, hosts: Iterable[PlanHost], switches: Iterable[PlanSwitch], links: Iterable[PlanLink]
    ) -> None:
        self._hosts = tuple(hosts)
        self._switches = tuple(switches)
        self._links = tuple(links)
        self._found: dict[str, Mapping[Address, str]] = {}
        self._next_hops = NextHops(self._hosts, self._links)
        self._subnets: dict[str, IPv4Network] = {
            host.name: subnet for host in self._hosts if (subnet := host.subnet) is not None
        }

    def of(self, node: str) -> Mapping[Address, str]:
        """Return a node's host routes as a mapping from destination address to outgoing interface.

        Host routes take precedence over the routes to the node's subnets and over the default route.
        Interfaces are identified by their names in the plan.
        """
        if node not in self._found:
            self._found[node] = dict(self._routes(node))
        return self._found[node]

    def interface(self, host: PlanHost, address: Address) -> str:
        """Return the name of the interface through which a node sends packets to ``address``.

        ``host`` is any interface of that node.
        """
        node = host.owner
        return self.of(node).get(address) or self._connected(self._interfaces[node], address) or node

    def is_same_network(self, host: PlanHost, other: PlanHost) -> bool:
        """Return whether two interfaces are connected without a router, whether the links are up or down."""
        return self._network_of[host.switch] == self._network_of[other.switch]

    def lacks_route(self, host: PlanHost, target: PlanHost) -> bool:
        """Return whether a node has neither a default route nor a specific IPv4 route to ``target``."""
        own = self._interfaces[host.owner]
        if not own[0].lacks_default_route or target.owner == host.owner:
            return False
        if target.address in self.of(host.owner) or self._connected(own, target.address):
            return False
        return bool(own[0].prefix_length or target.prefix_length)

    def lacks_gateway(self, host: PlanHost, target: PlanHost) -> bool:
        """Return whether a node's IPv4 packets to ``target`` need a router that does not exist.

        This applies even if both hosts are attached to the same switch.
        """
        own = self._interfaces[host.owner]
        if own[0].lacks_default_route:
            return self.lacks_route(host, target)
        if not (own[0].prefix_length and target.prefix_length) or target.owner == host.owner:
            return False
        if target.address in self.of(host.owner) or self._connected(own, target.address):
            return False
        if self._next_hops.over(own[0].switch, target.switch) is not None:
            return False
        return not any(
            self._connected(router, own[0].address) and self._connected(router, target.address)
            for router in self._routers
        )

    def answers(self, host: PlanHost, source: Address) -> bool:
        """Return whether a packet from ``source`` passes the strict reverse path check at ``host``.

        It passes if a reply would leave through the same interface. Linux skips the check for 0.0.0.0
        (ip_mc_validate_source) and has no rp_filter for IPv6.
        """
        if source.version == 6 or source.is_unspecified:
            return True
        return self.interface(host, source) == host.name

    @cached_property
    def _interfaces(self) -> dict[str, list[PlanHost]]:
        return group_by(self._hosts, lambda host: host.owner)

    @cached_property
    def _routers(self) -> list[list[PlanHost]]:
        return [interfaces for interfaces in self._interfaces.values() if interfaces[0].forwards]

    @cached_property
    def _network_of(self) -> dict[str, str]:
        return find_networks((switch.name for switch in self._switches), self._links)

    @cached_property
    def _in_own_subnet(self) -> frozenset[Address]:
        return frozenset(host.address for host in self._hosts if host.prefix_length)

    def _connected(self, own: Iterable[PlanHost], address: Address) -> str:
        """Return the interface whose subnet is the longest match for an address, or an empty string."""
        matching = (host for host in own if host.prefix_length and address in self._subnets[host.name])
        best = max(matching, key=lambda host: host.prefix_length, default=None)
        return "" if best is None else best.name

    def _routes(self, node: str) -> Iterator[tuple[Address, str]]:
        own = self._interfaces[node]
        if len(own) == 1:
            return
        known: set[Address] = set()
        if self._subnets and not own[0].forwards:
            known.update(address for address in self._in_own_subnet if self._connected(own, address))
        for host in own:
            network = self._network_of[host.switch]
            siblings = [other for other in own if self._network_of[other.switch] == network]
            for address in self._addresses(network):
                needs_router = host.prefix_length and address in self._in_own_subnet and not host.forwards
                if host.forwards and own[0].has_linux_state and self._is_off_subnet(host, own, address):
                    known.add(address)  # a route to it would defeat the router's reverse path filter
                if address not in known and not needs_router:
                    known.add(address)
                    interface = self._connected(siblings, address) or host.name
                    if interface != node or self._subnets:
                        yield address, interface
        if own[0].forwards:
            yield from self._behind_routers(own, known)

    def _is_off_subnet(self, interface: PlanHost, own: Sequence[PlanHost], address: Address) -> bool:
        """Return whether an address on an interface's network has a subnet that the router is not in."""
        has_subnets = bool(interface.prefix_length) and address in self._in_own_subnet
        return has_subnets and not self._connected(own, address)

    def _behind_routers(self, own: Sequence[PlanHost], known: set[Address]) -> Iterator[tuple[Address, str]]:
        """Yield a router's routes to hosts that are behind other routers."""
        for host in self._hosts:
            found = [(interface, self._next_hops.over(interface.switch, host.switch)) for interface in own]
            ways = [(interface, way) for interface, way in found if way is not None]
            # The path from one of the router's own networks may lead through the router itself, which then
            # gives the egress interface.
            by = next((way[1] for _, way in ways if way[0] in own), ways[0][0] if ways else None)
            if by is not None and (by.node or self._subnets):
                addresses = (host.address, host.address6)
                yield from (
                    (address, by.name)
                    for address in addresses
                    if address is not None and address not in known
                )

    def _addresses(self, network: str) -> Iterator[Address]:
        for host in self._hosts:
            if self._network_of[host.switch] == network:
                yield from (address for address in (host.address, host.address6) if address is not None)
        for switch in self._switches:
            if self._network_of[switch.name] == network:
                yield switch.address
                for querier in switch.querier_ready.values():
                    if not querier.address.is_unspecified:  # a lab would install it as a default route
                        yield querier.address
