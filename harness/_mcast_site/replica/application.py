"""Derive the traffic that the hosts of a replica must exchange, and the daemon that depends on it."""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from ipaddress import ip_address
from itertools import product
from pathlib import Path as FilePath
from socket import IPPROTO_TCP

from _mcast.config.cluster import ClusterConfig, ClusterNode, Transport
from _mcast.config.corosync_flows import NET_MTU, link_port, message_flow, token_flow
from _mcast.config.etc_hosts import HOSTS_FILE, parse_hosts
from _mcast.engine.netns.replica.vrrp_states import KeepalivedCheck
from _mcast.engine.netns.workloads.paths import Path
from _mcast.errors import ScenarioError
from _mcast.net.protocols.totem.group import group_of
from _mcast.net.wire.membership import Address
from _mcast.scenario.cluster_config.read import read
from _mcast.scenario.fields import NAME
from .interface_stacks import owners_of, stack_of
from .kernel_state.daemon_files import COROSYNC
from .kernel_state.model import HostState

_MARGIN_S = 1.0
_NEIGHBOUR_CHECK_S = 8.0
"""The time for which Linux uses a neighbour entry that it learned from a request, before it needs a reply.

This is delay_first_probe_time plus three unicast probes (arp(7)). Until then, a silent host is reachable.
"""
_HEADERS = 100
"""The bytes of ``netmtu`` that a probe leaves for the IP and UDP headers, with a margin."""
_MAX_DAEMONS = 6
"""Each corosync process needs about 80 MB, and a kernel for virtual time has 1 GB."""


QUORUM_DEVICE_LINK = -1
"""The link number of the paths to the quorum server."""
_KNET_TOS = 0x10
"""Kronosnet requests low delay, so firewall rules that match on the DSCP see a value other than zero."""


@dataclass(frozen=True, slots=True, kw_only=True)
class QuorumServer:
    """The host that runs qnetd. It is a stand-in if no archive has its address."""

    name: str
    address: Address
    is_stand_in: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class Application:
    """The paths that an application needs, and the settings of its daemon, if a replica can run one.

    ``addresses`` holds the address that each host must have on each link. ``daemon_hosts`` names the hosts
    that run the daemon. ``stand_ins`` maps each node without a snapshot to the name of its stand-in, and
    ``model`` names the host whose cluster settings the stand-ins have.
    """

    name: str
    addresses: Mapping[str, Mapping[int, Address]]
    paths: tuple[Path, ...]
    keepalived: KeepalivedCheck | None = None
    daemon_hosts: tuple[str, ...] = ()
    cluster: ClusterConfig | None = field(default=None, repr=False)
    stand_ins: Mapping[str, str] = field(default_factory=dict)
    model: str = ""
    aliases: Mapping[str, str] = field(default_factory=dict)
    """The host of each node, by the node's name in the cluster configuration."""
    quorum_server: QuorumServer | None = None

    @property
    def stable_s(self) -> float:
        """The time within which a ring that cannot pass the token or agree on its members changes again."""
        assert self.cluster is not None
        return self.cluster.token_s + max(self.cluster.consensus_s, _NEIGHBOUR_CHECK_S) + _MARGIN_S

    @property
    def uses_multicast(self) -> bool:
        """Whether any path has a multicast destination."""
        return any(path.destination.is_multicast for path in self.paths)


@dataclass(slots=True)
class _ClusterHosts:
    """The hosts that represent the nodes of a cluster. The fields are those of ``Application``."""

    addresses: dict[str, dict[int, Address]] = field(default_factory=dict)
    aliases: dict[str, str] = field(default_factory=dict)
    stand_ins: dict[str, str] = field(default_factory=dict)

    def without_stand_ins(self) -> _ClusterHosts:
        """Return only the recorded hosts."""
        stand_in_names = set(self.stand_ins.values())
        recorded = {name: by_link for name, by_link in self.addresses.items() if name not in stand_in_names}
        return _ClusterHosts(addresses=recorded, aliases=self.aliases)


def corosync_application(hosts: Sequence[HostState], affected: Sequence[str] = ()) -> Application | None:
    """Return the cluster that most hosts have configured, or None unless one of the hosts belongs to it.

    In a large cluster, all paths are probed, but only some hosts run the daemon. These are the first
    ``affected`` hosts and one other host.
    """
    chosen = _most_common_config(hosts, affected)
    if chosen is None:
        return None
    model, config = chosen
    cluster_hosts = _find_cluster_hosts(config, hosts, model)
    addresses = cluster_hosts.addresses
    if len(addresses) < 2:
        return None

    paths = tuple(_cluster_paths(config, addresses))
    server = _quorum_server(config, hosts)
    if server is not None and server.name in addresses:  # A node cannot also be the replica's server.
        server = None
    if server is not None and config.quorum.device is not None:
        paths += tuple(_quorum_paths(server, config.quorum.device.port, addresses, hosts))
    return Application(
        name="corosync",
        addresses=addresses,
        paths=paths,
        daemon_hosts=_choose_daemon_hosts(list(addresses), affected),
        cluster=config,
        stand_ins=cluster_hosts.stand_ins,
        model=model.name,
        aliases=cluster_hosts.aliases | cluster_hosts.stand_ins,
        quorum_server=server,
    )


def _most_common_config(
    hosts: Sequence[HostState], affected: Sequence[str]
) -> tuple[HostState, ClusterConfig] | None:
    """Return a host with the most common configuration, and that configuration. Return None if none has any.

    Among equals, the host that comes last in ``affected`` wins, because it is the least affected.
    """
    ranks = {name: rank for rank, name in enumerate(affected)}
    least_affected_first = sorted(hosts, key=lambda host: ranks.get(host.name, -1), reverse=True)
    host_configs = _read_configs(least_affected_first)
    configs = [config for _, config in host_configs]
    return max(host_configs, key=lambda host_config: configs.count(host_config[1]), default=None)


def _find_cluster_hosts(config: ClusterConfig, hosts: Sequence[HostState], model: HostState) -> _ClusterHosts:
    """Find the recorded host of each node. A node without one gets a stand-in that copies the ``model``."""
    cluster = _ClusterHosts()
    recorded_names = {host.name for host in hosts}
    for node in config.nodes:
        link_addresses = _resolve_links(node, hosts)
        if not link_addresses:
            continue
        host = _host_of(node, link_addresses, hosts)
        if host is not None:
            name_in_cluster = node.name or node.address
            cluster.addresses[host.name] = link_addresses
            cluster.aliases[name_in_cluster] = host.name
            continue
        stand_in_name = _stand_in_name(node)
        has_all_addresses = all(link in link_addresses for link, _ in node.addresses)
        # Two names that differ only in their domains collide, in which case the node is left out.
        is_name_taken = stand_in_name in cluster.addresses or stand_in_name in recorded_names
        if has_all_addresses and not is_name_taken:
            first_address = link_addresses[min(link_addresses)]
            name_in_cluster = node.name or str(first_address)
            cluster.addresses[stand_in_name] = link_addresses
            cluster.stand_ins[name_in_cluster] = stand_in_name

    model_addresses = cluster.addresses.get(model.name)
    can_copy_model = model_addresses is not None and _is_on_switches(model, model_addresses)
    return cluster if can_copy_model else cluster.without_stand_ins()


def _resolve_links(node: ClusterNode, hosts: Sequence[HostState]) -> dict[int, Address]:
    """Return a node's address on each link, without the links whose names cannot be resolved."""
    link_addresses = {}
    for link, name in dict(node.addresses).items():
        address = _resolve(name, hosts)
        if address is not None:
            link_addresses[link] = address
    return link_addresses


def _choose_daemon_hosts(names: Sequence[str], affected: Sequence[str]) -> tuple[str, ...]:
    """Choose the most affected hosts and the least affected one, which probably works, up to the limit."""
    most_affected_first = [name for name in dict.fromkeys((*affected, *names)) if name in names]
    chosen = set(most_affected_first[: _MAX_DAEMONS - 1])
    chosen.add(most_affected_first[-1])
    return tuple(name for name in names if name in chosen)


def _quorum_server(config: ClusterConfig, hosts: Sequence[HostState]) -> QuorumServer | None:
    """Return the server of the quorum device, or None if it has no address that other hosts can reach."""
    device = config.quorum.device
    if device is None:
        return None
    address = _resolve(device.host, hosts)
    if address is None or address.is_loopback:
        return None
    for host in hosts:
        if address in _addresses(host):
            return QuorumServer(name=host.name, address=address, is_stand_in=False)
    return QuorumServer(name="stand-in-qnetd", address=address, is_stand_in=True)


def _quorum_paths(
    server: QuorumServer,
    port: int,
    addresses: Mapping[str, Mapping[int, Address]],
    hosts: Sequence[HostState],
) -> Iterator[Path]:
    """Yield the connection from each node to the server, from an address in its subnet or near a gateway."""
    for name, link_addresses in addresses.items():
        first_link_address = link_addresses[min(link_addresses)]
        sources: list[Address] = []
        for host in hosts:
            if host.name == name:
                sources += _sources_towards(host, server.address)
        yield Path(
            sender=name,
            receiver=server.name,
            source=sources[0] if sources else first_link_address,
            destination=server.address,
            receiver_address=server.address,
            protocol=IPPROTO_TCP,
            port=port,
            link=QUORUM_DEVICE_LINK,
        )


def _sources_towards(host: HostState, destination: Address) -> Iterator[Address]:
    """Yield the addresses of a host in the subnet of a destination, and then those beside its gateways."""
    for next_hop in (destination, *host.gateways):
        for address in host.addresses:
            if next_hop in address.network and address.version == destination.version:
                yield address.ip


def _read_configs(hosts: Sequence[HostState]) -> list[tuple[HostState, ClusterConfig]]:
    """Return each host that has a valid corosync.conf, together with the parsed file."""
    configs = []
    for host in hosts:
        if COROSYNC in host.documents:
            with suppress(ScenarioError):  # the daemon shows the effect of an invalid file
                config = read(host.documents[COROSYNC], FilePath(COROSYNC))
                configs.append((host, config))
    return configs


def _stand_in_name(node: ClusterNode) -> str:
    """Return the host name by which corosync finds its entry in the node list, unless it uses the address."""
    name = (node.name or node.address).partition(".")[0]
    return name if re.fullmatch(NAME, name) else f"node{node.node_id}"


def _is_on_switches(host: HostState, link_addresses: Mapping[int, Address]) -> bool:
    """Return whether each of a host's addresses shows the adapter to which its peers are connected.

    That is not so if the host has lost an address, or uses a mesh or a tunnel.
    """
    for address in link_addresses.values():
        owners = owners_of(host, address)
        if len(owners) != 1:
            return False
        if any(layer.kind in {"vxlan", "dummy"} for layer in stack_of(host, owners[0].name)):
            return False
    return True


def _resolve(name: str, hosts: Sequence[HostState]) -> Address | None:
    """Resolve a name as most hosts do. Among equals, prefer an address that one of the hosts has."""
    without_zone, _, _ = name.partition("%")
    with suppress(ValueError):  # The name can be a literal address.
        return ip_address(without_zone)
    votes: Counter[Address] = Counter()
    assigned: set[Address] = set()
    for host in hosts:
        entries = parse_hosts(host.documents.get(HOSTS_FILE, "").splitlines())
        votes.update(entry.address for entry in entries if entry.name == name.lower())
        assigned |= _addresses(host)

    def preference(address: Address) -> tuple[int, bool]:
        return votes[address], address in assigned

    usable = [address for address in votes if not address.is_loopback]
    return max(usable, key=preference, default=None)


def _addresses(host: HostState) -> set[Address]:
    return {address.ip for address in host.addresses}


def _host_of(
    node: ClusterNode, link_addresses: Mapping[int, Address], hosts: Sequence[HostState]
) -> HostState | None:
    """Return the host that has the name of a node, or else one of its addresses."""
    short_names = {name.partition(".")[0] for name in (node.name, node.address)}
    for host in hosts:
        if host.name.partition(".")[0] in short_names:
            return host
    for host in hosts:
        if _addresses(host).intersection(link_addresses.values()):
            return host
    return None


def _cluster_paths(config: ClusterConfig, addresses: Mapping[str, Mapping[int, Address]]) -> Iterator[Path]:
    """Yield the paths between all nodes, with the ports that each transport of corosync uses."""
    links = link_numbers(addresses)
    if config.transport is not Transport.KNET:
        first_link = links[0]  # Only kronosnet supports several links.
        for token_path in _unicast_paths(addresses, link=first_link, port=config.port, tos=0):
            yield from _totem_paths(config, token_path)
        return
    for link in links:
        for path in _unicast_paths(addresses, link=link, port=link_port(config, link), tos=_KNET_TOS):
            if path.sender != path.receiver:
                yield path


def _unicast_paths(
    addresses: Mapping[str, Mapping[int, Address]], *, link: int, port: int, tos: int
) -> Iterator[Path]:
    """Yield a path from each node on a link to each node, including itself."""
    on_link = addresses_on_link(addresses, link)
    for sender, receiver in product(on_link, repeat=2):
        yield Path(
            sender=sender,
            receiver=receiver,
            source=on_link[sender],
            destination=on_link[receiver],
            receiver_address=on_link[receiver],
            source_port=port,
            port=port,
            tos=tos,
            link=link,
        )


def link_numbers(addresses: Mapping[str, Mapping[int, Address]]) -> list[int]:
    """Return the links on which any host has an address, in ascending order."""
    return sorted(set().union(*addresses.values()))


def addresses_on_link(addresses: Mapping[str, Mapping[int, Address]], link: int) -> dict[str, Address]:
    """Return the address on one link of each host that has such an address."""
    return {host: by_link[link] for host, by_link in addresses.items() if link in by_link}


def _totem_paths(config: ClusterConfig, token: Path) -> Iterator[Path]:
    """Yield the paths of the udp and udpu transports between two nodes.

    A node that is alone sends the token to itself. Unlike kronosnet, these transports do not adapt the size
    of their messages to the path.
    """
    yield replace(token, source_port=token_flow(config.transport, token.port).source_port)
    if token.sender == token.receiver:
        return
    net_mtu = config.net_mtu or NET_MTU
    message_size = net_mtu - _HEADERS
    group = config.group or group_of(config.name, token.source.version)
    can_multicast = not config.broadcast and group.version == token.source.version
    messages = message_flow(config.transport, token.port)
    if messages.is_ephemeral:
        yield replace(token, source_port=0, size=message_size)
    elif can_multicast:
        yield replace(
            token, destination=group, source_port=messages.source_port, ttl=config.ttl, size=message_size
        )
