"""The path that the cluster's traffic takes on each node, and whether that path works."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from ipaddress import ip_interface

from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.cluster_location import Address
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.incidents.current_state import awaits_new_ring
from _mcast_site.facts.canonical import parse_ip_address
from _mcast_site.facts.cluster import ClusterLink, ClusterSeen
from _mcast_site.facts.host_multicast import HostAddress
from _mcast_site.facts.hosts import (
    CorosyncUnreachable,
    Interface,
    KnetLink,
    QuorumDevice,
    ServiceState,
    UdpSocket,
)
from _mcast_site.facts.traffic import ConfiguredNode
from .host_state import HostFacts, Prefix, host_states


class ConnectionHealth(Enum):
    """The state of a connection at collection time, according to the cluster's status output."""

    WORKING = auto()
    BROKEN = auto()
    UNKNOWN = auto()


@dataclass(frozen=True, slots=True, kw_only=True)
class Peer:
    """Another node or the quorum server. ``host`` is None if it is not in the input."""

    name: str
    address: Address | None
    health: ConnectionHealth
    host: HostFacts | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterPath:
    """The interfaces through which a node reaches its peers on one link, or its quorum server.

    ``link`` is empty for the quorum server. ``stack`` starts with the interface that has, or should have,
    the ring address. ``prefix`` is None if the address is not assigned.
    """

    host: HostFacts
    link: str
    address: Address | None
    prefix: Prefix | None
    stack: tuple[Interface, ...]
    peers: tuple[Peer, ...]

    @property
    def purpose(self) -> str:
        """A phrase that names the traffic on this path, for use in messages."""
        return f"corosync link {self.link}" if self.link else "the connection to the quorum server"

    @property
    def health(self) -> ConnectionHealth:
        """WORKING if any peer is reachable over the path, or BROKEN if the peers are known to be cut off."""
        states = {peer.health for peer in self.peers}
        return next(
            (state for state in (ConnectionHealth.WORKING, ConnectionHealth.BROKEN) if state in states),
            ConnectionHealth.UNKNOWN,
        )

    @property
    def cards(self) -> list[Interface]:
        """The network cards at the bottom of the stack."""
        return [layer for layer in self.stack if not self.host.lower(layer) and layer.kind != "tun"]

    def site(self, interface: str = "", vlan: str = "") -> FaultSite:
        """Return the location of a fault on this path."""
        name = interface or (self.stack[0].name if self.stack else "")
        return FaultSite(host=self.host.name, link=self.link, interface=name, vlan=vlan)


def cluster_paths(case: FactIndex) -> tuple[ClusterPath, ...]:
    """Return the paths of all nodes whose ring addresses are known. Use it through ``case.derived``."""
    hosts = [host for host in case.derived(host_states).values() if host.interfaces and not host.is_ambiguous]
    status = case.derived(ClusterStatus)
    paths = [path for host in hosts for path in _ring_paths(case, host, status)]
    members = {path.host.name: path.host for path in paths}
    return (*paths, *(path for host in members.values() for path in _quorum_server_path(case, host)))


def ring_paths(case: FactIndex) -> list[ClusterPath]:
    """Return the paths of the corosync links on which the ring address is assigned."""
    return [path for path in case.derived(cluster_paths) if path.link and path.prefix is not None]


def has_known_path(case: FactIndex, host: str) -> bool:
    """Return whether the input shows which interfaces of a host carry the cluster's traffic."""
    return any(path.host.name == host and path.stack for path in case.derived(cluster_paths))


def is_stopped(host: HostFacts) -> bool:
    """Return whether output from the corosync tools or systemd shows that corosync is stopped on a host."""
    errors = host.all(CorosyncUnreachable)
    has_answered = bool(host.all(ClusterLink) or host.all(KnetLink)) or any(error.is_busy for error in errors)
    if all(error.is_denied is None for error in errors):
        has_answered = has_answered or any(socket.program == "corosync" for socket in host.all(UdpSocket))
    is_refused = bool(errors) and not any(error.is_denied for error in errors)
    return (is_refused or bool(stopped_units(host))) and not has_answered


def stopped_units(host: HostFacts) -> list[ServiceState]:
    """Return the outputs that show the corosync unit as stopped and are not superseded by a later output."""
    states = [state for state in host.all(ServiceState) if state.unit == "corosync"]
    stopped = [state for state in states if state.state in {"failed", "inactive"}]
    if not stopped or stopped[-1] is not states[-1]:
        return []
    last = stopped[-1].at
    places = (view.at for view in host.all(ClusterSeen) if view.at is not None)
    has_answered = last is not None and any(at.source == last.source and at.line > last.line for at in places)
    return [] if has_answered and host.name else stopped


def stopped_hosts(case: FactIndex) -> tuple[str, ...]:
    """Return the names of the hosts on which corosync is not running."""
    hosts = case.derived(host_states).values()
    return tuple(case.traffic.name_of(host.name) for host in hosts if is_stopped(host))


class ClusterStatus:
    """Relates the configured nodes to the hosts in the input and to the status that those hosts report."""

    def __init__(self, case: FactIndex) -> None:
        self._traffic = case.traffic
        self._is_stale = awaits_new_ring(case.timeline, case.facts)
        self.nodes = {name: self._identify(host) for name, host in case.derived(host_states).items()}
        self._hosts: dict[ConfiguredNode, list[HostFacts]] = {}
        for name, node in self.nodes.items():
            if node is not None:
                self._hosts.setdefault(node, []).append(case.derived(host_states)[name])

    def _identify(self, host: HostFacts) -> ConfiguredNode | None:
        names = [host.name, *(link.address for link in host.all(ClusterLink))]
        names += [view.local for view in host.all(ClusterSeen)]
        if node := next(filter(None, map(self._traffic.node, names)), None):
            return node
        owned = [
            node
            for node in self._traffic.nodes
            if any(host.resolve(address) in host.addresses for _, address in node.addresses)
        ]
        return owned[0] if len(owned) == 1 else None

    def host_of(self, node: ConfiguredNode) -> HostFacts | None:
        """Return the host state of a node, or None if the input does not include that node."""
        return max(self._hosts.get(node, ()), key=lambda host: len(host.interfaces), default=None)

    def name_of(self, node: ConfiguredNode) -> str:
        """Return the name that the input uses for a node."""
        host = self.host_of(node)
        return (host and host.name) or node.name or node.address(0)

    def between(self, one: ConfiguredNode, other: ConfiguredNode, link: str) -> ConnectionHealth:
        """Return the state of a link between two nodes. It is unknown while either node is stopped."""
        ends = [
            (host, peer) for node, peer in ((one, other), (other, one)) for host in self._hosts.get(node, ())
        ]
        if any(is_stopped(host) for host, _ in ends):
            return ConnectionHealth.UNKNOWN
        states = [state for host, peer in ends for state in self._link_states(host, peer, link)]
        states = states or [state for host, peer in ends for state in self._memberships(host, peer)]
        if not states:
            return ConnectionHealth.UNKNOWN
        return ConnectionHealth.WORKING if all(states) else ConnectionHealth.BROKEN

    def _link_states(self, host: HostFacts, peer: ConfiguredNode, link: str) -> Iterator[bool]:
        for status in host.all(KnetLink):
            if (status.peer, status.link) == (peer.nodeid, link) and status.connected is not None:
                yield status.connected
        for ring in host.all(ClusterLink):
            if ring.link != link:
                continue
            if ring.faulty or peer.nodeid in ring.lost:
                yield False
            elif self._traffic.transport == "knet":  # the other transports do not monitor their peers
                yield True

    def _memberships(self, host: HostFacts, peer: ConfiguredNode) -> Iterator[bool]:
        """Yield whether the peer is a cluster member.

        Membership proves that a link works only if the peer has no other link, and the ring still exists.
        """
        for view in host.all(ClusterSeen):
            present = {self._traffic.node(name) for name in view.members}
            if view.count == len(self._traffic.nodes) or peer in present:
                if len(peer.addresses) == 1 and not self._is_stale:
                    yield True
            elif view.count == 1 or (present and None not in present):
                yield False


def _ring_paths(case: FactIndex, host: HostFacts, status: ClusterStatus) -> Iterator[ClusterPath]:
    node = status.nodes[host.name]
    if node is None:
        yield from _paths_from_status(case, host)
        return
    for number, name in node.addresses:
        link = str(number)
        peers = tuple(
            Peer(
                name=status.name_of(other),
                address=_ring_address(host, other.address(link), link, status.host_of(other)),
                health=status.between(node, other, link),
                host=status.host_of(other),
            )
            for other in case.traffic.nodes
            if other != node and other.address(link)
        )
        address = _ring_address(host, name, link, host)
        if address is not None and not address.is_loopback:
            yield _path(host, link, address, peers)


def _ring_address(host: HostFacts, name: str, link: str, owner: HostFacts | None) -> Address | None:
    """Resolve a ring address on a host. If the name is unknown, use the address that its node reports."""
    reported = (ring.address for ring in (owner.all(ClusterLink) if owner else ()) if ring.link == link)
    return next(filter(None, map(host.resolve, (name, *reported))), None)


def _paths_from_status(case: FactIndex, host: HostFacts) -> Iterator[ClusterPath]:
    """Yield the paths of a host that is not in a node list, using its link status or ``bindnetaddr``."""
    rings = {
        ring.link: address
        for ring in host.all(ClusterLink)
        if ring.link
        for address in parse_ip_address(ring.address)
    }
    for link in case.traffic.links if not case.traffic.nodes else ():
        for network in parse_ip_address(link.network):
            for _, prefix in host.addresses.values():
                if network in prefix.network:
                    rings.setdefault(str(link.number), prefix.ip)
    for number, address in rings.items():
        if not address.is_loopback:
            yield _path(host, number, address, ())


def _path(host: HostFacts, link: str, address: Address, peers: Sequence[Peer]) -> ClusterPath:
    top, prefix = host.addresses.get(address) or (_intended_interface(host, address, peers), None)
    stack = () if top is None else host.stack(top)
    return ClusterPath(host=host, link=link, address=address, prefix=prefix, stack=stack, peers=tuple(peers))


def _intended_interface(host: HostFacts, address: Address, peers: Sequence[Peer]) -> Interface | None:
    """Guess the interface that should have a missing ring address.

    Try the host's configuration, then an interface in the same subnet, then the name that the peers use.
    """
    names = [
        fact.interface
        for fact in host.all(HostAddress)
        if fact.interface and ip_interface(fact.address).ip == address
    ]
    names += [interface.name for interface, prefix in host.addresses.values() if address in prefix.network]
    of_peers = {
        peer.host.addresses[peer.address][0].name
        for peer in peers
        if peer.host is not None and peer.address is not None and peer.address in peer.host.addresses
    }
    names += of_peers if len(of_peers) == 1 else ()
    return next((host.interfaces[name] for name in names if name in host.interfaces), None)


def _quorum_server_path(case: FactIndex, host: HostFacts) -> Iterator[ClusterPath]:
    server = host.resolve(case.traffic.qnetd_host)
    if server is None:
        return
    connected = {device.is_connected for device in host.all(QuorumDevice)}
    is_working = True in connected or any(device.votes for device in host.all(QuorumDevice))
    health = (
        ConnectionHealth.WORKING
        if is_working
        else ConnectionHealth.BROKEN
        if False in connected
        else ConnectionHealth.UNKNOWN
    )
    found = host.route(server, None)
    local = [interface.name for interface, prefix in host.addresses.values() if server in prefix.network]
    names = [*(found[0].interfaces if found else ()), *local]
    top = host.interfaces.get(names[0]) if names else None
    prefixes = (prefix for interface, prefix in host.addresses.values() if interface is top)
    prefix = next((prefix for prefix in prefixes if prefix.version == server.version), None)
    yield ClusterPath(
        host=host,
        link="",
        address=None,
        prefix=prefix,
        stack=() if top is None else host.stack(top),
        peers=(Peer(name="the quorum server", address=server, health=health),),
    )
