"""Finds the networks that a cluster uses: one for each link, and one that leads to the quorum device.

This module reads only the cluster and host configurations. ``extra_interfaces`` finds the switch ports.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Address, IPv4Network

from _mcast.config.cluster import ClusterConfig, Transport
from _mcast.net.addresses import try_parse
from _mcast.scenario.values import SHORTEST_PREFIX
from ..configs.read import Configuration
from .hosts.uplinks import Uplink, ipv4_addresses, is_in_subnet, uplink_at
from .nodes import node_name

QDEVICE_NIC = "qdevice"
_DEFAULT_PREFIX = 24
_LONGEST_PREFIX = 30


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterNetwork:
    """A network in which cluster nodes have an interface.

    ``link`` is the corosync link number, or None for the network that leads to the quorum device.
    ``addresses`` and ``uplinks`` are keyed by node name, and ``uplinks`` omits the nodes whose host
    configuration does not contain the address.
    """

    link: int | None
    subnet: IPv4Network
    addresses: Mapping[str, str]
    uplinks: Mapping[str, Uplink]
    subnet_guess: str = ""
    """The reason why ``subnet`` is a guess, or an empty string if the input specifies it."""

    @property
    def nic(self) -> str:
        """The name of the nodes' interface in the scenario."""
        return QDEVICE_NIC if self.link is None else f"link{self.link}"

    @property
    def title(self) -> str:
        """The name of the network in messages."""
        return "the quorum device's network" if self.link is None else f"link {self.link}"


@dataclass(frozen=True, slots=True, kw_only=True)
class QuorumServer:
    """The qnetd host of a cluster.

    ``host`` is its address or name in the cluster configuration. ``network`` is the index of the network
    through which the nodes reach it. ``guess`` explains that choice if the input does not show the route.
    """

    host: str
    network: int
    is_routed: bool = False
    guess: str = ""


def cluster_networks(
    found: Sequence[Configuration], hosts: Sequence[Configuration], cluster: ClusterConfig | None
) -> tuple[tuple[ClusterNetwork, ...], QuorumServer | None]:
    """Return a cluster's networks and its qnetd host. The network of the first link comes first.

    A link is left out unless every node has an IPv4 address on it. The planner reports such links.
    """
    if cluster is None or not cluster.nodes:
        return (), None
    names = [node_name((node.name, node.address)) for node in cluster.nodes]
    numbers = sorted({number for node in cluster.nodes for number, _ in node.links}) or [0]
    first = _network(
        found, hosts, numbers[0], dict(zip(names, (n.address for n in cluster.nodes), strict=True))
    )
    if first is None or len(set(names)) < len(names):
        return (), None
    networks = [first]
    for number in numbers[1:] if cluster.transport is Transport.KNET else ():
        addresses = {
            name: dict(node.links).get(number, "") for name, node in zip(names, cluster.nodes, strict=True)
        }
        network = _network(found, hosts, number, addresses)
        if network is not None and _addresses_in(networks).isdisjoint(addresses.values()):
            networks.append(network)
    device = cluster.quorum.device
    if device is None or not device.host or ":" in device.host:
        return tuple(networks), None
    if device.host in _addresses_in(networks) or device.host.partition(".")[0] in names:
        return tuple(networks), None
    return _with_route(found, hosts, networks, device.host)


def parse_ipv4(text: str) -> IPv4Address | None:
    """Return the unicast IPv4 address in a string, or None if the string is anything else."""
    address = try_parse(IPv4Address, text)
    if address is None:
        return None
    is_special = address.is_multicast or address.is_reserved or address.is_loopback or not address.packed[0]
    return None if is_special else address


def _addresses_in(networks: Sequence[ClusterNetwork]) -> set[str]:
    return {address for network in networks for address in network.addresses.values()}


def _network(
    found: Sequence[Configuration],
    hosts: Sequence[Configuration],
    link: int | None,
    addresses: Mapping[str, str],
) -> ClusterNetwork | None:
    """Return the network of the given addresses, or None if they cannot form one subnet."""
    parsed = [address for text in addresses.values() if (address := parse_ipv4(text)) is not None]
    if len(set(parsed)) < len(addresses):
        return None
    ways = {name: way for name, text in addresses.items() if (way := uplink_at(hosts, text)) is not None}
    written = [address for configuration in found for _, address in ipv4_addresses(configuration.device)]
    own = {interface.network for interface in written if interface.ip in parsed}
    candidates = own or {interface.network for interface in written if parsed[0] in interface.network}
    subnet = min(candidates, key=lambda network: (network.prefixlen, network), default=None)
    guess = "" if len(own) <= 1 else "the nodes disagree about its subnet"
    if subnet is None or not SHORTEST_PREFIX <= subnet.prefixlen <= _LONGEST_PREFIX:
        subnet = IPv4Network((parsed[0], _DEFAULT_PREFIX), strict=False)
        guess = "the input has no usable prefix length for it"
    while not all(subnet[0] < address < subnet[-1] for address in parsed):
        if subnet.prefixlen == SHORTEST_PREFIX:
            return None
        subnet, guess = (
            subnet.supernet(),
            "its addresses are in different subnets and routers are not imported",
        )
    return ClusterNetwork(link=link, subnet=subnet, addresses=addresses, uplinks=ways, subnet_guess=guess)


def _with_route(
    found: Sequence[Configuration], hosts: Sequence[Configuration], networks: list[ClusterNetwork], host: str
) -> tuple[tuple[ClusterNetwork, ...], QuorumServer]:
    """Select the network through which the nodes reach the qnetd host, adding it if no link uses it."""
    first = networks[0]
    if parse_ipv4(host) is None:
        guess = f"its address is unknown, so it is placed in the network of {first.title}"
        return tuple(networks), QuorumServer(host=host, network=0, guess=guess)
    for index, network in enumerate(networks):
        if is_in_subnet(host, str(network.subnet)):
            return tuple(networks), QuorumServer(host=host, network=index)
    for is_routed in (False, True):
        ways = first.uplinks.items()
        sources = {
            name: _source(way.host, _gateways(way.host, host) if is_routed else [host]) for name, way in ways
        }
        if len(sources) < len(first.addresses) or not all(sources.values()):
            continue
        index = next((i for i, network in enumerate(networks) if network.addresses == sources), len(networks))
        if index == len(networks):
            added = _network(found, hosts, None, sources)
            if added is None or not _addresses_in(networks).isdisjoint(sources.values()):
                continue
            networks.append(added)
        server = QuorumServer(host=host, network=index, is_routed=is_routed)
        if is_routed:
            guess = (
                f"{host} is assumed to be behind one router, the nodes' default gateway; "
                "the input does not show the routers and links on that route"
            )
            server = replace(server, guess=guess)
        return tuple(networks), server
    guess = (
        f"the input does not show the route of every node to {host}, so it is assumed to "
        f"lead through the network of {first.title} and one router"
    )
    return tuple(networks), QuorumServer(host=host, network=0, is_routed=True, guess=guess)


def _source(host: Configuration, destinations: Sequence[str]) -> str:
    """Return the host's address in the subnet of the first directly connected destination, if any."""
    own = sorted(
        (address for _, address in ipv4_addresses(host.device)),
        key=lambda interface: -interface.network.prefixlen,
    )
    return next((str(mine.ip) for to in destinations for mine in own if is_in_subnet(to, str(mine))), "")


def _gateways(host: Configuration, destination: str) -> list[str]:
    """Return the gateways of a host's routes to an IPv4 address, starting with the preferred route."""
    address = IPv4Address(destination)
    routes = [route for route in host.device.routes if route.gateway and address in route.destination]
    routes.sort(key=lambda route: (-route.destination.prefixlen, route.metric))
    return [str(route.gateway) for route in routes]
