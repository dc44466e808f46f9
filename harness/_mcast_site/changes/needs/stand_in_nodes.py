"""Stand-ins for the nodes whose network configuration is not in the input."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from ipaddress import IPv4Interface, IPv6Interface, ip_interface, ip_network

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.cluster import ClusterConfig
from _mcast.net.wire.membership import Address
from _mcast.text import abbreviate
from _mcast_site.ingest.site_network.hosts import Host, create_stand_in
from _mcast_site.ingest.site_network.wiring import SiteWiring
from _mcast_site.model.devices import STANDARD_MTU
from _mcast_site.model.hosts import HostRoute
from .outside_hosts import subnet_containing
from .state import SiteState, cluster_nodes, link_addresses

USUAL_PREFIX = {4: 24, 6: 64}
"""The prefix length that is assumed for an address of each IP version, if the input shows none."""
_MAX_NAMED = 6


def stand_in_node(
    node: str,
    config: ClusterConfig,
    wiring: SiteWiring,
    known_addresses: Sequence[IPv4Interface | IPv6Interface],
    labels: Mapping[Address, Sequence[str]],
) -> Host:
    """Return a host that has one card for each corosync link, and add its cables to ``wiring``.

    ``known_addresses`` are those of the hosts with files. ``labels`` maps the addresses of all nodes to the
    words with which a port description may refer to their link.
    """
    addresses = {}
    for number, address in link_addresses(config, node).items():
        if address is None:
            continue
        subnet = subnet_containing(address, known_addresses) or wiring.subnet_of(address)
        prefix_length = subnet.prefixlen if subnet is not None else _guess_prefix(address, config, number)
        addresses[f"eth{number}"] = ip_interface((address, prefix_length))
    uplinks = wiring.connect_stand_in([node], addresses, labels)

    routes = []
    if addresses:
        first_address = next(iter(addresses.values()))
        routes.append(_default_route(first_address, node_addresses=labels.keys()))
    mtu = max(config.net_mtu or STANDARD_MTU, STANDARD_MTU)
    return create_stand_in(node, uplinks, routes, mtu)


def _guess_prefix(address: Address, config: ClusterConfig, link: int) -> int:
    """Return the usual prefix length, or a shorter one if the subnet must contain all nodes of a link."""
    subnet = ip_network((address, USUAL_PREFIX[address.version]), strict=False)
    for peer in cluster_nodes(config):
        peer_address = link_addresses(config, peer).get(link)
        if peer_address is None or peer_address.version != subnet.version:
            continue
        while peer_address not in subnet:
            subnet = subnet.supernet()
    return subnet.prefixlen


def _default_route(address: IPv4Interface | IPv6Interface, node_addresses: Collection[Address]) -> HostRoute:
    """Invent a default route. Its gateway is the lowest address in a node's subnet that no node has."""
    subnet = address.network
    free_addresses = (ip for ip in subnet.hosts() if ip not in node_addresses)
    gateway = next(free_addresses, None)
    everywhere = subnet.supernet(new_prefix=0)
    return HostRoute(destination=everywhere, gateway=gateway, interface="", line=0)


def stand_in_assumptions(state: SiteState, source: str) -> Iterator[Assumption]:
    """Yield one assumption for all nodes without files, and one for each other stand-in."""
    code = AssumptionCode.REPLICA_STAND_IN
    stand_ins = [name for name, host in state.hosts.items() if host.configuration is None]
    nodes = [name for name in stand_ins if name in state.setting.nodes]
    if nodes:
        reason = (
            f"the input has no network configuration of {abbreviate(nodes, _MAX_NAMED)}, so their addresses "
            "are taken from corosync.conf, and their bonds and tags are assumed to suit their switch ports"
        )
        yield code.assumption(file=source, reason=reason)
    for name in stand_ins:
        if name not in nodes:
            addresses = ", ".join(dict.fromkeys(str(own.value.ip) for own in state.hosts[name].addresses))
            yield code.assumption(file=source, reason=f"a host without a firewall stands in for {addresses}")
