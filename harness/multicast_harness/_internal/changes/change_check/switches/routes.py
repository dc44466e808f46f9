"""Determine which destinations a changed static route or loopback address can affect."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from ipaddress import IPv4Address, IPv4Interface, IPv4Network
from typing import NamedTuple

from multicast_harness._internal.ingest.configs.base.classify import is_negated, peer_addresses
from multicast_harness._internal.ingest.configs.base.line_coverage import Clause
from multicast_harness._internal.ingest.configs.read import Configuration
from multicast_harness._internal.net.wire.ipv4 import ANY_ADDRESS
from multicast_harness._internal.site.access_lists import MULTICAST
from multicast_harness._internal.site.devices import RoutedInterface
from multicast_harness._internal.site.names import is_management_port
from .spanning_tree import statements

_ADDRESS = r"\d+\.\d+\.\d+\.\d+"
_ROUTE = re.compile(
    rf"(?P<table>.*?\broute(?:-static)? (?:(?:vrf|vpn-instance) \S+ )?)(?P<network>{_ADDRESS})[ /]"
    rf"(?P<mask>[\d.]+)(?P<rest>.*)"
)
_UNUSABLE = re.compile(r"(?<!tag|ack)(?<!metric) 255(?!\S)")
"""Matches an administrative distance of 255, which keeps a route out of the routing table."""
_BACKUP = re.compile(rf"qualified-next-hop|(?:{_ADDRESS}|distance|preference|metric)[ =](?!1\b)\d+(?!\S)")
_TUNNEL_SOURCE = re.compile(r"(?:interface (?:nve|vxlan).* |\bvtep-)source-interface (\S+(?: \d+)?)", re.I)
_TUNNEL_PEERS = re.compile(r"vtep|peer-ip|neighbor|rp[ -]address|vxlan")
_PROTOCOL = re.compile(r"\b(?:bgp|ospf|isis|rip|eigrp)\b")
_SHORTEST_ALLOCATION = 8
_SITE_PREFIX_LENGTH = 16
"""The tunnel endpoints of switches that are not in the input are assumed to be this close to a known one."""


class Destination(NamedTuple):
    """The prefix of a static route. ``table`` is the text that precedes the prefix, which names the VRF."""

    table: str
    prefix: IPv4Network

    @property
    def is_default(self) -> bool:
        """Whether this is the destination of a default route."""
        return self.prefix.prefixlen == 0


class _Route(NamedTuple):
    destination: Destination
    next_hops: set[IPv4Address]
    is_backup: bool


class StaticRoutes:
    """The usable static IPv4 routes of a switch."""

    def __init__(self, configuration: Configuration) -> None:
        self._configuration = configuration
        self._interfaces = (*configuration.device.routed.values(), *configuration.device.management.values())

    @cached_property
    def next_hops(self) -> dict[Destination, set[IPv4Address]]:
        """The next hops of each destination. A route to an interface has none."""
        routes: dict[Destination, set[IPv4Address]] = {}
        for clause, _ in statements(self._configuration):
            route = _parse(clause)
            if route is not None and not is_negated(clause):
                routes.setdefault(route.destination, set()).update(route.next_hops)
        return routes

    @cached_property
    def peers(self) -> set[str]:
        """The addresses of all next hops, neighbours and servers, which belong to other devices."""
        ledger = self._configuration.ledger
        peers: set[str] = set()
        for line in ledger.lines:
            for clause in ledger.clauses(line):
                peers.update(peer_addresses(clause))
        for hops in self.next_hops.values():
            peers.update(map(str, hops))
        return peers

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
        return not (self._contains_own_network(prefix) or self._is_advertised(prefix))

    def _contains_own_network(self, prefix: IPv4Network) -> bool:
        """Return whether a prefix contains a connected subnet, or a route other than the default route."""
        networks = list(_subnets(self._interfaces))
        for route, hops in self.next_hops.items():
            if hops and not route.is_default:
                networks.append(route.prefix)
        return any(network.subnet_of(prefix) for network in networks)

    def _is_advertised(self, prefix: IPv4Network) -> bool:
        """Return whether a ``network`` or ``aggregate`` statement names the address of a prefix."""
        address = re.escape(str(prefix.network_address))
        advertisement = re.compile(rf"\b(?:network|aggregate\S*)[ =]{address}\b")
        return any(advertisement.search(str(clause)) for clause, _ in statements(self._configuration))

    def is_part_of_subnet(self, destination: Destination) -> bool:
        """Return whether a destination is more specific than a connected subnet, and so takes its traffic."""
        prefix = destination.prefix
        return any(prefix != subnet and prefix.subnet_of(subnet) for subnet in _subnets(self._interfaces))

    @cached_property
    def resolves_recursively(self) -> bool:
        """Whether a next hop outside the connected subnets may still be reachable."""
        has_protocol = any(_PROTOCOL.search(str(clause)) for clause, _ in statements(self._configuration))
        return has_protocol or self._has_dynamic_address

    def lookup(self, destination: Destination) -> set[IPv4Address]:
        """Return the next hops of the most specific route that covers a destination."""
        for length in range(destination.prefix.prefixlen, -1, -1):
            covering = Destination(destination.table, destination.prefix.supernet(new_prefix=length))
            if covering in self.next_hops:
                return self.next_hops[covering]
        return set()


def destination_of(clause: Clause) -> Destination | None:
    """Return the destination of a usable static IPv4 route, or None for another statement."""
    route = _parse(clause)
    return None if route is None else route.destination


def preferred_next_hops(clause: Clause) -> set[IPv4Address]:
    """Return the next hops of a static route, unless a distance or a preference makes it a backup route."""
    route = _parse(clause)
    if route is None or route.is_backup:
        return set()
    return route.next_hops


def compares_mtus(configuration: Configuration) -> bool:
    """Return whether a switch runs a routing protocol that forms no adjacency if two MTUs differ."""
    protocols: set[str] = set()
    for clause, _ in statements(configuration):
        protocols.update(_PROTOCOL.findall(str(clause)))
    return "ospf" in protocols or "isis" in protocols


def tunnel_sources(configuration: Configuration) -> list[RoutedInterface]:
    """Return the interfaces whose addresses are the local ends of a switch's VXLAN tunnels."""
    names = set()
    for clause, _ in statements(configuration):
        if match := _TUNNEL_SOURCE.search(str(clause)):
            names.add(_normalised(match[1]))
    interfaces = configuration.device.routed
    return [interface for name, interface in interfaces.items() if _normalised(name) in names]


def _normalised(interface_name: str) -> str:
    return interface_name.replace(" ", "").lower()


def names_tunnel_source(configuration: Configuration) -> bool:
    """Return whether a switch has VXLAN tunnels with a source interface, which need not exist."""
    return any(_TUNNEL_SOURCE.search(str(clause)) for clause, _ in statements(configuration))


def underlay_networks(switches: Sequence[Configuration], host_addresses: Iterable[str]) -> set[IPv4Network]:
    """Return the networks that may contain a tunnel endpoint, or a peer on which the tunnels depend.

    If no switch shows the address of its own endpoint, the endpoints may be anywhere.
    """
    addresses: set[str] = set()
    for switch in switches:
        addresses.update(_endpoint_addresses(switch))
    if not addresses:
        return {ANY_ADDRESS}
    addresses.update(host_addresses)
    for switch in switches:
        addresses.update(_tunnel_peer_addresses(switch))

    networks = set()
    for address in addresses:
        with suppress(ValueError):  # an IPv6 address, or a keyword such as "dhcp"
            networks.add(IPv4Network((address, _SITE_PREFIX_LENGTH), strict=False))
    return networks


def _endpoint_addresses(switch: Configuration) -> Iterator[str]:
    """Yield the IPv4 addresses of a switch's own tunnel endpoints."""
    for source in tunnel_sources(switch):
        address, _, _ = source.address.partition("/")
        if re.match(_ADDRESS, address):
            yield address


def _tunnel_peer_addresses(switch: Configuration) -> Iterator[str]:
    """Yield the IPv4 addresses of the remote endpoints, routing neighbours and rendezvous points."""
    for clause, _ in statements(switch):
        if _TUNNEL_PEERS.search(str(clause)):
            yield from re.findall(_ADDRESS, clause.text)


def _match_route(clause: Clause) -> re.Match[str] | None:
    """Match a statement against the syntax of a static route, whether or not it is negated."""
    is_routeros_route = bool(clause.context) and clause.context[0] == "/ip route"
    if is_routeros_route:
        item = clause.context[-1]
        statement = _as_statement(item)
    else:
        statement = " ".join((*clause.context, clause.text.removeprefix("no ")))
    return _ROUTE.fullmatch(statement)


def _parse(clause: Clause) -> _Route | None:
    """Parse a usable static IPv4 route. Return None for any other statement."""
    match = _match_route(clause)
    if match is None or _UNUSABLE.search(match["rest"]):
        return None
    try:
        prefix = IPv4Network((match["network"], match["mask"]), strict=False)
        next_hops = {IPv4Address(text) for text in re.findall(_ADDRESS, match["rest"])}
    except ValueError:
        return None
    is_backup = _BACKUP.search(match["rest"]) is not None
    return _Route(Destination(match["table"], prefix), next_hops, is_backup)


def _as_statement(item: str) -> str:
    """Convert the properties of a RouterOS route to the syntax of the other platforms."""
    values = {}
    for word in item.split():
        key, _, value = word.partition("=")
        values[key] = value
    table = values.get("routing-table") or values.get("routing-mark") or "main"
    destination = values.get("dst-address", str(ANY_ADDRESS))
    prefix = destination if "/" in destination else f"{destination}/32"
    return f"route vrf {table} {prefix} {values.get('gateway', '')} {values.get('distance', '')}"


def _subnets(interfaces: Iterable[RoutedInterface]) -> Iterator[IPv4Network]:
    for interface in interfaces:
        for address in interface.addresses:
            with suppress(ValueError):  # a keyword such as "dhcp"
                yield IPv4Interface(address).network


def _is_in_any(address: IPv4Address, subnets: Iterable[IPv4Network]) -> bool:
    return any(address in subnet for subnet in subnets)
