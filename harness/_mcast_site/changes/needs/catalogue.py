"""List the connections that a cluster needs in a given state."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum, auto
from functools import lru_cache
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network
from itertools import permutations

from _mcast.config.cluster import ClusterConfig, Transport
from _mcast.config.corosync_flows import NET_MTU, link_flows, link_port
from _mcast.net.protocols.firewall.packet import UDP, VRRP
from _mcast.net.protocols.totem.group import group_of
from _mcast.net.wire.membership import Address
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.model.ceph import CephConfig
from .delivery import CLIENT_PORT, Connection, ConnectionOutcome, Health
from .flows import NamedFlow
from .packets import SMALL_PACKET
from .state import ByIdentity, SharedAddress, SiteState, link_addresses, parse_address
from .versions import CLUSTER, PUBLIC

QUORUM, QUORUM_DEVICE, SSH = "quorum", "qdevice", "ssh"
MEMBERSHIPS = "memberships"
SSH_PORT, _PROXMOX_PORT, _PCSD_PORT = 22, 8006, 2224
_VRRP_GROUPS: Mapping[int, Address] = {4: IPv4Address("224.0.0.18"), 6: IPv6Address("ff02::12")}


class NeedKind(Enum):
    """The role of a need. The cluster may survive the loss of a link or of the quorum device."""

    LINK = auto()
    DEVICE = auto()
    SERVICE = auto()


@dataclass(slots=True, kw_only=True)
class Need:
    """Connections that must work. ``faults`` holds the problems that are evident without tracing them."""

    name: str
    title: str
    kind: NeedKind = NeedKind.SERVICE
    link: int | None = None
    is_storage: bool = False
    connections: list[Connection] = field(default_factory=list)
    faults: list[ConnectionOutcome] = field(default_factory=list)
    alternatives: list[Need] = field(default_factory=list)
    """Other connections that would meet the need equally well."""


def list_needs(state: SiteState) -> Iterator[Need]:
    """Yield the needs of the nodes on which corosync runs, except for quorum itself."""
    nodes = [node for node in state.setting.nodes if node in state.running]
    yield from corosync_needs(state)
    yield _management(state, nodes, name=SSH, title="SSH between nodes", port=SSH_PORT)
    if state.setting.is_proxmox:
        yield _management(state, nodes, name="api", title="Proxmox VE API between nodes", port=_PROXMOX_PORT)
    else:
        yield _management(state, nodes, name="api", title="pcsd between nodes", port=_PCSD_PORT)
    yield from _ceph(state, nodes)
    for shared in state.shared_addresses:
        yield _shared_address(state, shared)
    for flow in state.setting.flows:
        yield _named_flow(state, nodes, flow)


def corosync_connections(state: SiteState) -> Iterator[Connection]:
    """Yield the connections of all corosync links, and those to the quorum device."""
    for need in corosync_needs(state):
        yield from need.connections


def multicast_connections(state: SiteState) -> list[Connection]:
    """Return the connections of corosync that use a multicast group."""
    return [connection for connection in corosync_connections(state) if connection.group is not None]


def corosync_needs(state: SiteState) -> Iterator[Need]:
    """Yield a need for each corosync link, and one for the quorum device."""
    daemons = tuple((node, ByIdentity(state.resolved_running(node))) for node in state.running)
    with_files = frozenset(name for name, host in state.hosts.items() if host.configuration)
    yield from _link_needs(daemons, with_files)
    need = Need(name=QUORUM_DEVICE, title="quorum device", kind=NeedKind.DEVICE)
    for node, config in state.running.items():
        if (device := config.quorum.device) is not None:
            _add_server(state, need, clients=[node], host=device.host, port=device.port)
    if need.connections or need.faults:
        yield need


@lru_cache(maxsize=16)  # Most steps of a rollout change no running configuration.
def _link_needs(
    daemons: tuple[tuple[str, ByIdentity[ClusterConfig]], ...], with_files: frozenset[str]
) -> tuple[Need, ...]:
    """Return the needs for the links between some running nodes. Callers must not modify them.

    ``with_files`` names the hosts whose network configuration is known.
    """
    running = {node: config.value for node, config in daemons}
    needs: dict[int, Need] = {}
    for sender, receiver in permutations(running, 2):
        # The MTU of a stand-in is a guess, so it is not compared.
        compares_mtus = sender in with_files and receiver in with_files
        for number in _shared_links(running, sender, receiver):
            if number not in needs:
                title = f"corosync link {number}"
                needs[number] = Need(name=f"link{number}", title=title, kind=NeedKind.LINK, link=number)
            _add_link(running, needs[number], sender, receiver, number, compares_mtus=compares_mtus)
    return tuple(needs[number] for number in sorted(needs))


def _shared_links(running: Mapping[str, ClusterConfig], sender: str, receiver: str) -> list[int]:
    """Return the links to a receiver that it also uses. During a rollout, the two may run different files."""
    to_receiver = link_addresses(running[sender], receiver)
    of_receiver = link_addresses(running[receiver], receiver)
    back_to_sender = link_addresses(running[receiver], sender)
    return [number for number in to_receiver if number in of_receiver and number in back_to_sender]


def _add_link(
    running: Mapping[str, ClusterConfig],
    need: Need,
    sender: str,
    receiver: str,
    number: int,
    *,
    compares_mtus: bool,
) -> None:
    """Add one direction of a corosync link to a need, or the fault that the addresses already show."""
    config = running[sender]
    source = link_addresses(config, sender).get(number)
    destination = link_addresses(config, receiver)[number]
    receiver_address = link_addresses(running[receiver], receiver)[number]
    if destination is None or source is None:
        name = receiver if destination is None else sender
        reason = f"the input does not resolve the address of {name}"
        need.faults.append(ConnectionOutcome(Health.UNKNOWN, reason))
    elif destination == source:
        reason = f"{sender} and {receiver} both have the address {destination}"
        need.faults.append(ConnectionOutcome(Health.BROKEN, reason))
    elif destination != receiver_address:
        reason = f"{sender} expects {receiver} at {destination}, but {receiver} uses {receiver_address}"
        need.faults.append(ConnectionOutcome(Health.BROKEN, reason))
    else:
        connection = Connection(
            sender=sender,
            receiver=receiver,
            destination=destination,
            source=source,
            needs_equal_mtus=compares_mtus,
        )
        need.connections += link_connections(connection, config, number)


def link_connections(connection: Connection, config: ClusterConfig, number: int) -> list[Connection]:
    """Return the traffic on one link in one direction, with the ports and sizes of the transport."""
    connections = []
    for flow in link_flows(config.transport, link_port(config, number)):
        traffic = replace(connection, protocol=UDP, port=flow.port, source_port=flow.source_port)
        if config.transport is Transport.KNET:
            traffic = _with_knet_size(traffic, config)
        else:
            size = (config.net_mtu or NET_MTU) if flow.fills_net_mtu else SMALL_PACKET
            traffic = replace(traffic, size=size, needs_equal_mtus=False, is_one_way=True)
        if flow.is_ephemeral:
            traffic = replace(traffic, source_port=CLIENT_PORT)
        if flow.is_multicast and not config.broadcast:
            traffic = replace(traffic, group=multicast_group(config))
        connections.append(traffic)
    return connections


def _with_knet_size(traffic: Connection, config: ClusterConfig) -> Connection:
    """Return the traffic on a kronosnet link with its configured packet size, if there is one."""
    if config.knet.mtu:
        # Kronosnet forbids fragmentation, which is only evaluated if the MTUs of both ends are known.
        may_fragment = not traffic.needs_equal_mtus
        return replace(traffic, size=config.knet.mtu, needs_equal_mtus=False, may_fragment=may_fragment)
    # Without a configured size, kronosnet measures the path MTU, so unequal MTUs impair it.
    return traffic


def multicast_group(config: ClusterConfig) -> Address:
    """Return the group of the first ring, which the file may leave to be derived from the cluster's name."""
    derived = parse_address(config.rings[0].group) if config.rings else None
    return config.group or derived or group_of(config.name)


def _add_server(state: SiteState, need: Need, clients: Iterable[str], host: str, port: int) -> None:
    """Add the connections from some nodes to a TCP port of a server."""
    address = parse_address(host)
    if address is None:
        need.faults.append(ConnectionOutcome(Health.UNKNOWN, f"the input does not resolve the name {host}"))
        return
    server = state.owner_of(address)
    if not server and address in state.setting.unread_addresses:
        server = state.setting.unread_addresses[address].host
    if not server:
        # A node without files may have the address.
        health = Health.BROKEN if state.has_all_node_files else Health.UNKNOWN
        need.faults.append(ConnectionOutcome(health, f"no host has the address {address}"))
        return
    if server in state.off and server in state.setting.nodes:
        return  # As with all other needs, a node that is off need not be reachable.
    for client in clients:
        if client != server:
            need.connections.append(
                Connection(sender=client, receiver=server, destination=address, port=port)
            )


def _mesh(addresses: Mapping[str, Address], port: int, senders: Iterable[str] = ()) -> Iterator[Connection]:
    """Yield a TCP connection from each sender to each other host. By default, all hosts are senders."""
    for sender in senders or addresses:
        for receiver, address in addresses.items():
            if sender != receiver:
                yield Connection(sender=sender, receiver=receiver, destination=address, port=port)


def _management(state: SiteState, nodes: Sequence[str], name: str, title: str, port: int) -> Need:
    """Return the connections between the management addresses. If these are unknown, any link will do."""
    link_counts = [len(config.knet.links) for config in state.running.values()]
    choices: list[Need] = []
    for link_index in range(max(link_counts, default=1)):
        need = Need(name=name, title=title)
        addresses = {}
        for node in nodes:
            address = state.management_address(node, link_index)
            if address is None:
                need.faults.append(ConnectionOutcome(Health.UNKNOWN, f"the address of {node} is unknown"))
            else:
                addresses[node] = address
        need.connections += _mesh(addresses, port)
        if need not in choices:  # If all management addresses are known, every link gives the same need.
            choices.append(need)
    preferred, *alternatives = choices
    return replace(preferred, alternatives=alternatives)


def _find_addresses_or_add_faults(
    state: SiteState, need: Need, nodes: Iterable[str], networks: Sequence[IPv4Network | IPv6Network]
) -> dict[str, Address]:
    """Return each node's address in some networks, and record a fault for a node that has none."""
    addresses = {}
    for node in nodes:
        host = state.hosts[node]
        address = _first_address_in(host, networks)
        if address is not None:
            addresses[node] = address
        else:
            reason = f"no active interface of {node} is in {networks[0]}"
            need.faults.append(ConnectionOutcome(_health_without_address(host), reason))
    return addresses


def _first_address_in(host: Host, networks: Sequence[IPv4Network | IPv6Network]) -> Address | None:
    for address in host.addresses:
        if any(address.value.ip in network for network in networks):
            return address.value.ip
    return None


def _health_without_address(host: Host | None) -> Health:
    """Return BROKEN if the input shows all addresses of a host, so that an address is certainly missing."""
    if host is not None and host.configuration and not host.has_unknown_address:
        return Health.BROKEN
    return Health.UNKNOWN


def _ceph(state: SiteState, nodes: Sequence[str]) -> Iterator[Need]:
    """Yield the needs for Ceph's monitors, its public network and a separate cluster network."""
    ceph = state.ceph
    if ceph is None:
        return
    if ceph.monitors or state.monitor_map:
        yield _ceph_monitors(state, ceph, nodes)
    networks = {PUBLIC: ceph.public_networks, CLUSTER: ceph.cluster_networks}
    for kind, subnets in networks.items():
        repeats_public_network = kind == CLUSTER and subnets == ceph.public_networks
        if not subnets or repeats_public_network:
            continue
        need = Need(name=f"ceph-{kind}", title=f"Ceph {kind} network {subnets[0]}", is_storage=True)
        # A node without files may use the network too.
        users = state.setting.ceph_nodes[kind]
        members = [node for node in nodes if node in users or state.hosts[node].configuration is None]
        addresses = _find_addresses_or_add_faults(state, need, members, subnets)
        # The daemons take the lowest free ports of their range.
        for connection in _mesh(addresses, ceph.ports[0]):
            need.connections.append(replace(connection, needs_equal_mtus=True))
        if need.connections or need.faults:
            yield need


def _ceph_monitors(state: SiteState, ceph: CephConfig, nodes: Sequence[str]) -> Need:
    """Return the connections to the monitors in ceph.conf, and to those that remain in the monitor map."""
    need = Need(name="ceph-monitors", title="access to the Ceph monitors", is_storage=True)
    # If no node is known to be in the public network, all nodes are taken as clients.
    in_public_network = [node for node in nodes if node in state.setting.ceph_nodes[PUBLIC]]
    clients = in_public_network or nodes
    configured_ports = dict(ceph.monitors)
    ports_by_monitor = dict(state.monitor_map) | configured_ports
    for address, ports in ports_by_monitor.items():
        if address not in configured_ports and not state.owner_of(address):
            reason = (
                f"no host has the address {address}, which Ceph's monitor map still contains; ceph.conf does "
                "not move a monitor, so replace one monitor at a time while both networks work"
            )
            need.faults.append(ConnectionOutcome(Health.BROKEN, reason))
            continue
        for port in ports:
            _add_server(state, need, clients=clients, host=str(address), port=port)
    return need


def _shared_address(state: SiteState, shared: SharedAddress) -> Need:
    """Return the VRRP advertisements between the hosts that share a virtual address."""
    need = Need(name=shared.need_name, title=f"virtual address {shared.address}")
    candidates = {}
    for name, interface in shared.interfaces:
        host = state.powered_hosts.get(name)
        all_addresses = host.addresses if host else ()
        on_interface = [address.value.ip for address in all_addresses if address.interface == interface]
        if on_interface:
            candidates[name] = on_interface
        elif name not in state.off:
            reason = f"{name} has no active interface {interface} with an address"
            need.faults.append(ConnectionOutcome(_health_without_address(host), reason))
    addresses = _advertising_addresses(candidates, shared.ip_version)
    for connection in _mesh(addresses, port=0):
        group = None if shared.is_unicast else _VRRP_GROUPS[connection.destination.version]
        need.connections.append(
            replace(connection, protocol=VRRP, source=addresses[connection.sender], group=group)
        )
    return need


def _advertising_addresses(candidates: Mapping[str, Sequence[Address]], version: int) -> dict[str, Address]:
    """Return each host's first address of an IP version, or its first address if any host lacks that version.

    The model has no link-local addresses, so the other version then tests the path between the hosts.
    """
    selected = {}
    for name, addresses in candidates.items():
        matching = [address for address in addresses if address.version == version]
        if not matching:
            return {host: own[0] for host, own in candidates.items()}
        selected[name] = matching[0]
    return selected


def _named_flow(state: SiteState, nodes: Sequence[str], flow: NamedFlow) -> Need:
    """Return the connections of a flow that the user has named, to a server or between the nodes."""
    need = Need(name=flow.text, title=f"flow {flow.text}")
    senders = nodes
    if flow.senders:
        senders = [node for node in nodes if node in flow.senders]
    if not senders:
        return need
    if flow.is_mesh:
        addresses = _find_addresses_or_add_faults(state, need, nodes, [flow.destination])
        need.connections += _mesh(addresses, flow.port, senders)
    else:
        _add_server(state, need, clients=senders, host=str(flow.destination.network_address), port=flow.port)
    need.connections = [
        replace(connection, protocol=flow.protocol, size=flow.size) for connection in need.connections
    ]
    return need
