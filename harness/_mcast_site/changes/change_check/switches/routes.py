"""Determine which destinations a changed static route or loopback address can affect."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from ipaddress import IPv4Address, IPv4Interface, IPv4Network

from _mcast.net.wire.ipv4 import ANY_ADDRESS
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.model.access_lists import MULTICAST
from _mcast_site.model.devices import RoutedInterface
from _mcast_site.model.names import is_management_port
from _mcast_site.model.switch_settings.routing import Destination, SwitchRoute

_SHORTEST_ALLOCATION = 8
_SITE_PREFIX_LENGTH = 16
"""The tunnel endpoints of switches that are not in the input are assumed to be this close to a known one."""


class StaticRoutes:
    """The usable static IPv4 routes of a switch."""

    def __init__(self, configuration: Configuration) -> None:
        self._routing = configuration.device.routing
        self._interfaces = (*configuration.device.routed.values(), *configuration.device.management.values())
        self._usable: dict[Destination, list[SwitchRoute]] = {}
        self.next_hops: dict[Destination, set[IPv4Address]] = {}
        """The next hops of each destination. A route to an interface has none."""
        for route in self._routing.routes.values():
            if route.is_enabled:
                self.next_hops.setdefault(route.destination, set()).update(route.next_hops)
                if route.next_hops or route.interface:
                    self._usable.setdefault(route.destination, []).append(route)

    def preferred(self, destination: Destination) -> set[IPv4Address | str]:
        """Return the next hops and interfaces that carry the traffic to a destination while all are up."""
        routes = self._usable.get(self._covering(destination), [])
        best = min((route.rank for route in routes), default=None)
        targets: set[IPv4Address | str] = set()
        for route in routes:
            if route.rank == best:
                targets.update(route.next_hops or [route.interface])
        return targets

    def is_out_of_band(self, destination: Destination) -> bool:
        """Return whether a destination has no route, or only routes through a management port."""
        if destination not in self.next_hops:
            return True
        ports = [port for port in self._interfaces if port.vlan is None and is_management_port(port.name)]
        subnets = list(_subnets(ports))
        hops = self.next_hops[destination]
        return bool(hops) and all(_is_in_any(hop, subnets) for hop in hops)

    def is_connected(self, destination: Destination) -> bool:
        """Return whether a destination has a next hop in the subnet of an enabled interface."""
        enabled_interfaces = [interface for interface in self._interfaces if not interface.is_down]
        subnets = list(_subnets(enabled_interfaces))
        hops = self.next_hops.get(destination, set())
        return any(_is_in_any(hop, subnets) for hop in hops)

    def lacks_subnet(self, destination: Destination) -> bool:
        """Return whether all subnets of the switch are known, and none contains a next hop of a route."""
        subnets, hops = list(_subnets(self._interfaces)), self.next_hops[destination]
        if not subnets or not hops or self._has_dynamic_address:
            return False
        return not any(_is_in_any(hop, subnets) for hop in hops)

    @property
    def _has_dynamic_address(self) -> bool:
        return any(interface.address in {"dhcp", "masked"} for interface in self._interfaces)

    def forwards(self, destination: Destination) -> bool:
        """Return whether a connected subnet or a route other than the default covers a destination."""
        if self.next_hops.get(destination):
            return True
        for route, hops in self.next_hops.items():
            if not hops or route.is_default:
                continue
            if route.table == destination.table and destination.prefix.subnet_of(route.prefix):
                return True
        return self.is_part_of_subnet(destination)

    def is_foreign(self, destination: Destination) -> bool:
        """Return whether a destination has public addresses, and is not a summary of the site's own networks.

        The site's summaries contain a connected subnet or a static route, or are advertised. They are
        routinely discarded, and so are private and reserved addresses.
        """
        prefix = destination.prefix
        is_multicast_or_reserved = prefix.network_address >= MULTICAST.network_address
        if not prefix.is_global or is_multicast_or_reserved:
            return False
        if prefix.prefixlen < _SHORTEST_ALLOCATION:
            return True  # No site owns such a large network.
        return not (self._contains_own_network(prefix) or prefix.network_address in self._routing.advertised)

    def _contains_own_network(self, prefix: IPv4Network) -> bool:
        """Return whether a prefix contains a connected subnet, or a route other than the default route."""
        networks = list(_subnets(self._interfaces))
        for route, hops in self.next_hops.items():
            if hops and not route.is_default:
                networks.append(route.prefix)
        return any(network.subnet_of(prefix) for network in networks)

    def is_part_of_subnet(self, destination: Destination) -> bool:
        """Return whether a destination is more specific than a connected subnet, and so takes its traffic."""
        prefix = destination.prefix
        return any(prefix != subnet and prefix.subnet_of(subnet) for subnet in _subnets(self._interfaces))

    @property
    def resolves_recursively(self) -> bool:
        """Whether a next hop outside the connected subnets may still be reachable."""
        return bool(self._routing.protocols) or self._has_dynamic_address

    def lookup(self, destination: Destination) -> set[IPv4Address]:
        """Return the next hops of the most specific route that covers a destination."""
        return self.next_hops.get(self._covering(destination), set())

    def _covering(self, destination: Destination) -> Destination:
        for length in range(destination.prefix.prefixlen, -1, -1):
            covering = Destination(destination.table, destination.prefix.supernet(new_prefix=length))
            if covering in self.next_hops:
                return covering
        return destination


def tunnel_sources(configuration: Configuration) -> list[RoutedInterface]:
    """Return the interfaces whose addresses are the local ends of a switch's VXLAN tunnels."""
    device = configuration.device
    return [interface for name, interface in device.routed.items() if name in device.routing.tunnel_sources]


def underlay_networks(switches: Sequence[Configuration], host_addresses: Iterable[str]) -> set[IPv4Network]:
    """Return the networks that may contain a tunnel endpoint, or a peer on which the tunnels depend.

    If no switch shows the address of its own endpoint, the endpoints may be anywhere.
    """
    addresses: set[str] = set()
    for switch in switches:
        addresses.update(str(subnet.network_address) for subnet in _subnets(tunnel_sources(switch)))
    if not addresses:
        return {ANY_ADDRESS}
    addresses.update(host_addresses)
    for switch in switches:
        addresses.update(map(str, switch.device.routing.tunnel_peers))

    networks = set()
    for address in addresses:
        with suppress(ValueError):  # an IPv6 address, or a keyword such as "dhcp"
            networks.add(IPv4Network((address, _SITE_PREFIX_LENGTH), strict=False))
    return networks


def _subnets(interfaces: Iterable[RoutedInterface]) -> Iterator[IPv4Network]:
    for interface in interfaces:
        for address in interface.addresses:
            with suppress(ValueError):  # a keyword such as "dhcp"
                yield IPv4Interface(address).network


def _is_in_any(address: IPv4Address, subnets: Iterable[IPv4Network]) -> bool:
    return any(address in subnet for subnet in subnets)
