"""The routes of the hosts on which a user's programs run.

These hosts get the routes that an administrator would configure: connected subnets, and routes through
gateways. Host routes and proxy ARP remain only for interfaces without a subnet of their own. The paths are
those of ``next_hops``, except that a host with a wrong subnet is unreachable. This module is pure.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Network

from _mcast.net.wire.membership import Address
from ..types.model import PeerKind, Plan, PlanHost
from .next_hops import NextHops, Routes

DEFAULT = IPv4Network("0.0.0.0/0")
ABSENT_GATEWAY = IPv4Address("169.254.0.1")
"""The gateway of a route that must not lead anywhere."""


@dataclass(frozen=True, slots=True, kw_only=True)
class StaticRoute:
    """An IPv4 route of one interface. Without a ``gateway``, the destination is on the interface's link."""

    destination: IPv4Network
    gateway: IPv4Address | None
    is_gateway_connected: bool = False
    """Whether the gateway is in the interface's subnet."""

    @property
    def is_last_resort(self) -> bool:
        """Whether any other route to the destination wins. Only a real default gateway is preferred."""
        return self.destination != DEFAULT or not self.is_gateway_connected


def configured_prefix_length(host: PlanHost, plan: Plan, *, is_plain: bool) -> int:
    """Return the prefix length with which a lab configures an interface.

    An additional interface gets a /32 if an earlier interface has the same subnet. The kernel would otherwise
    choose between the two routes by the order in which the interfaces last came up. A plain node keeps the
    subnets that the scenario specifies.
    """
    if not host.node:
        return host.prefix_length or plan.prefix_length
    first = next(other for other in plan.interfaces_of(host.name) if other.subnet == host.subnet)
    if host.prefix_length and (first is host or (is_plain and not host.forwards)):
        return host.prefix_length
    return host.address.max_prefixlen


class StaticRoutes:
    """Computes the routes of each interface in a lab with plain hosts."""

    def __init__(self, plan: Plan) -> None:
        self._plan = plan
        self._routes = Routes(plan.hosts, plan.switches, plan.links_after(0))
        self._next_hops = NextHops(plan.hosts, plan.links_after(0))
        self._routers = [host for host in plan.hosts if host.forwards]
        # A router's interface decides where a subnet is, even if one of its nodes is connected elsewhere.
        targets: dict[tuple[IPv4Network | IPv4Address, str], PlanHost] = {}
        for host in sorted(plan.hosts, key=lambda host: not host.forwards):
            targets.setdefault((host.subnet or host.address, host.switch), host)
        self._targets = list(targets.values())
        self._all_have_subnets = all(host.prefix_length for host in plan.hosts)
        self._connected = {
            host.name: IPv4Network(
                (host.address, configured_prefix_length(host, plan, is_plain=True)), strict=False
            )
            for host in plan.hosts
        }

    def network_routes(self, host: PlanHost) -> tuple[StaticRoute, ...]:
        """Return the default route of an interface, and its routes through routers."""
        found: dict[IPv4Network, StaticRoute] = {}
        default = self._default_route(host)
        if default is not None:
            found[DEFAULT] = default
        has_gateway = default is not None and default.is_gateway_connected
        if not (host.has_unicast_routes if host.forwards else has_gateway):
            return tuple(found.values())
        for target in self._targets:
            router = self._next_router(host, target)
            if router is None or (default is not None and router.address == default.gateway):
                continue
            is_connected = router.address in self._connected[host.name]
            if is_connected or not (self._has_subnet(host) and router.prefix_length):
                destination = target.subnet or IPv4Network(target.address)
                route = StaticRoute(
                    destination=destination, gateway=router.address, is_gateway_connected=is_connected
                )
                found.setdefault(destination, route)
        return tuple(found.values())

    def host_routes(self, host: PlanHost) -> tuple[Address, ...]:
        """Return the addresses that need a route of their own to the link of an interface."""
        return (*self._ipv4_neighbours(host), *self._other_addresses(host))

    def needs_proxy_arp(self, router: PlanHost) -> bool:
        """Return whether the hosts on the network of a router's interface may have no route through it."""
        neighbours = (host for host in self._plan.hosts if self._routes.is_same_network(host, router))
        own = self._plan.interfaces_of(router.name)
        return not all(map(self._has_subnet, own)) or not all(host.prefix_length for host in neighbours)

    def _default_route(self, host: PlanHost) -> StaticRoute | None:
        """Return the default route of a node's interface. A program needs one to use multicast."""
        if host.node or host.kind is not PeerKind.NODE or host.lacks_default_route:
            return None
        if (subnet := host.subnet) is None:
            return StaticRoute(destination=DEFAULT, gateway=None)
        for router in self._routers:
            if router.address in subnet and self._routes.is_same_network(host, router):
                return StaticRoute(destination=DEFAULT, gateway=router.address, is_gateway_connected=True)
        others = (other for other in self._plan.hosts if other.address not in subnet)
        is_isolated = any(self._routes.lacks_gateway(host, other) for other in others)
        return StaticRoute(destination=DEFAULT, gateway=ABSENT_GATEWAY if is_isolated else None)

    def _next_router(self, host: PlanHost, target: PlanHost) -> PlanHost | None:
        """Return the router to which an interface sends the packets for a target, if there is one."""
        own = self._plan.interfaces_of(host.name)
        if any(self._routes.is_same_network(interface, target) for interface in own):
            return None
        if target.prefix_length and any(target.subnet == interface.subnet for interface in own):
            return None
        if self._routes.interface(host, target.address) != host.name:
            return None
        way = self._next_hops.over(host.switch, target.switch)
        return None if way is None else way[0]

    def _ipv4_neighbours(self, host: PlanHost) -> Iterator[IPv4Address]:
        """Yield the addresses on an interface's link that neither its subnet nor its default route covers."""
        has_subnet = self._has_subnet(host)
        if has_subnet and self._all_have_subnets:
            return
        default = self._default_route(host)
        planned = self._routes.of(host.owner)
        if not planned and (default is None or default.gateway is None):
            return
        for target in self._plan.hosts:
            if target.owner == host.owner or self._connected_interface(host, target.address) is host:
                continue
            if self._routes.interface(host, target.address) != host.name:
                continue
            neighbour = target if host.forwards else self._next_hops.neighbour(host, target)
            if (has_subnet and neighbour.prefix_length) or not self._routes.is_same_network(host, neighbour):
                continue
            if neighbour is target or (default is not None and default.gateway == ABSENT_GATEWAY):
                yield target.address

    def _other_addresses(self, host: PlanHost) -> Iterator[Address]:
        """Yield the IPv6 addresses behind an additional interface, and the switches that must pass a filter.

        All hosts share one IPv6 subnet, which is connected to the first interface of each host.
        """
        for address, interface in self._routes.of(host.owner).items():
            if interface != host.name:
                continue
            target = self._plan.host_with(address)
            if target is None:
                if address.version == 4 and host.strict_reverse_path:
                    yield address
            elif address.version == 6 and host.node and target.owner != host.owner:
                is_neighbour = self._routes.is_same_network(host, target)
                if is_neighbour or host.has_unicast_routes:
                    yield address

    def _connected_interface(self, host: PlanHost, address: IPv4Address) -> PlanHost | None:
        """Return the interface of a host whose connected route is the longest match for an address."""
        own = self._plan.interfaces_of(host.name)
        matching = (interface for interface in own if address in self._connected[interface.name])
        return max(matching, key=lambda interface: self._connected[interface.name].prefixlen, default=None)

    def _has_subnet(self, host: PlanHost) -> bool:
        return self._connected[host.name] == host.subnet
