"""The UDP layer of simulated hosts, which tracks open sockets and delivers datagrams to them.

The path from a socket to an endpoint is computed once and cached until ``Flows.version`` changes. If a link
has random impairments, each datagram is simulated individually. If a host has a firewall, each datagram is
checked against its rules, even if the host sends it to its own address.
"""

import errno
from collections.abc import Iterator
from dataclasses import dataclass
from ipaddress import IPv4Address
from itertools import count, cycle

from _mcast.net.protocols.firewall.packet import ICMP, ICMPV6, ConntrackState, Direction, Packet
from _mcast.net.protocols.fragments import packet_sizes
from _mcast.net.protocols.probes.program import Endpoint, SocketSpec
from _mcast.net.wire import probe
from _mcast.net.wire.membership import Address
from _mcast.plan.types.impairment import FrameKind, kinds_of
from _mcast.plan.types.model import Cast, Plan
from .cables import Datagram, DatagramType, StreamDatagram
from .change_notices import ChangeNotices
from .connections import Connections
from .event_queue import EventQueue
from .flows import Flows
from .hosts import SimulatedHost
from .paths import Reached
from .sockets import (
    MAX_PAYLOAD,
    DatagramPath,
    NumberedOwner,
    Owner,
    Recipient,
    Recipients,
    Sockets,
    collide,
    main_socket_matches,
)

_EPHEMERAL_PORTS = range(40001, 61000)
"""The range of UDP ports that are assigned to sockets which do not request a specific port.

Linux picks these ports at random, so two hosts rarely use the same port.
"""
_ALL_HOSTS = IPv4Address("255.255.255.255")
_ICMP_HEADERS = {4: 28, 6: 48}
_LARGEST_ICMP = {4: 576, 6: 1280}
"""The maximum ICMP error size including the quoted packet (RFC 1812 section 4.3.2.3, RFC 4443 section 3.1).
"""
_ICMP_HOPS = 64


@dataclass(slots=True, kw_only=True)
class _ProgramDatagram(Datagram):
    """An individually simulated datagram sent by a program."""

    path: DatagramPath
    payload: bytes


@dataclass(slots=True, kw_only=True)
class _PortUnreachable(Datagram):
    """An individually simulated ICMP port unreachable error.

    The error reports that no socket listens at the destination of an earlier datagram.
    """

    path: DatagramPath


class Udp:
    """The sockets of all programs, grouped by host."""

    def __init__(self, plan: Plan, events: EventQueue, hosts: dict[str, SimulatedHost], flows: Flows) -> None:
        self.depart = events.depart
        self._hosts = hosts
        self._flows = flows
        self._notices = ChangeNotices(events, flows)
        flows.on_change = self._notices.announce
        self._open: dict[str, list[Sockets]] = {}
        self._has_filters = plan.has_filters
        self._ports = cycle(_EPHEMERAL_PORTS)
        numbers = [stream.number for stream in plan.streams]
        self._numbers = count(max(numbers, default=0) + 1)
        self._by_address: dict[Address, SimulatedHost] = {
            address: hosts[host.name] for host in plan.hosts for address in host.ip_addresses
        }
        self._streams = {stream.number: stream for stream in plan.streams if stream.cast is Cast.MULTICAST}
        self._streamed = {(stream.group, stream.port) for stream in self._streams.values()}
        self._wire_numbers = {host.name: number for number, host in enumerate(plan.hosts, 1)}
        subnets = {plan.address_of(host).network for host in plan.hosts}
        self._broadcast = {_ALL_HOSTS} | {
            subnet.broadcast_address for subnet in subnets if subnet.broadcast_address not in self._by_address
        }
        self._connections: dict[str, Connections] = {
            name: Connections() for name, host in hosts.items() if host.is_guarded
        }

    # --- sockets ------------------------------------------------------------------------------------------

    def open(self, name: str, wanted: SocketSpec, owner: Owner) -> Sockets:
        """Open a program's sockets on a host. Raises OSError in the same cases as the kernel.

        A socket that is bound to another address of the same node belongs to the interface with that address.
        """
        opened = self._bind(name, wanted, owner)
        try:
            for number, other in enumerate(wanted.others, 1):
                opened.others.append(self._bind(name, other, NumberedOwner(owner, number)))
        except OSError:
            opened.close()
            raise
        if wanted.watches_network:
            self._notices.watch(opened)
        return opened

    def is_usable(self, address: Address) -> bool:
        """Return whether a host has an address, on an interface that is up."""
        host = self._by_address[address]
        return host.is_up and host.owns(address)

    def _bind(self, name: str, wanted: SocketSpec, owner: Owner) -> Sockets:
        host = self._hosts[name] if wanted.local is None else self._by_address.get(wanted.local)
        if host is None or host.plan.owner != self._hosts[name].plan.owner:
            raise OSError(errno.EADDRNOTAVAIL, "Cannot assign requested address")
        if wanted.local is not None and not wanted.is_optional and not host.owns(wanted.local):
            raise OSError(errno.EADDRNOTAVAIL, "Cannot assign requested address")
        port = wanted.port or next(self._ports)
        opened = Sockets(self, host, wanted, owner, port=port, number=next(self._numbers))
        others = self._open.setdefault(host.name, [])
        if any(collide(opened, other) for other in others):
            raise OSError(errno.EADDRINUSE, "Address already in use")
        others.append(opened)
        self._notices.announce()
        self.something_changed()
        return opened

    def closed(self, sockets: Sockets) -> None:
        """Remove a program's closed sockets."""
        self._open[sockets.host.name].remove(sockets)
        self._notices.announce()
        self.something_changed()

    def something_changed(self) -> None:
        """Invalidate all cached datagram paths after a socket was opened or closed, or joined or left a
        group.
        """
        self._flows.invalidate()
        if not self._streams:
            return
        wanted = {
            (group, sockets.group_port)
            for opened in self._open.values()
            for sockets in opened
            for group in sockets.filters
            if (group, sockets.group_port) in self._streamed
        }
        if wanted != self._flows.wanted:
            self._flows.wanted = wanted
            self._flows.update_simulation_modes()

    # --- sending ------------------------------------------------------------------------------------------

    def path(self, socket: Sockets, to: Endpoint, size: int) -> DatagramPath:
        """Create a datagram path from a socket to an endpoint, without tracing the path through the network
        yet.
        """
        host, wanted = socket.host, socket.wanted
        is_broadcast = to.address in self._broadcast
        to_many = to.address.is_multicast or is_broadcast
        target = self._by_address.get(to.address)
        egress = host
        if target is not None and target is not host:
            egress = self._flows.paths.leaves_by(host, target.name, to.address.version) or host
        # A server on the wildcard address answers from the address at which it received the request.
        source = wanted.local or _source(host if wanted.port else egress, to.address)
        mtu = MAX_PAYLOAD[6] + 48 if target is host else egress.plan.mtu
        addressed = FrameKind.MULTICAST if to_many else FrameKind.UNICAST
        hops = wanted.hops if to_many or wanted.unicast_hops is None else wanted.unicast_hops
        kind = DatagramType(
            group=to.address,
            source=source,
            port=to.port,
            source_port=socket.source_port,
            hops=hops,
            kinds=kinds_of(None if is_broadcast else addressed, hops),
            sizes=packet_sizes(size, mtu, to.address.version),
        )
        sender = Endpoint(address=source, port=socket.source_port)
        return DatagramPath(socket, sender, to, kind, target, to_many, size)

    def carries_smaller(self, path: DatagramPath) -> bool:
        """Return whether the path delivers its datagrams and would treat smaller datagrams identically.

        An MTU or a link impairment that passes a datagram also passes smaller datagrams, but a packet filter
        may not.
        """
        if path.to_many or self._has_filters or len(path.kind.sizes) > 1:
            return False
        if path.version != self._flows.version:
            self._trace(path)
        return path.takers is not None and bool(path.hosts)

    def send(self, path: DatagramPath, payload: bytes) -> None:
        """Send a datagram immediately."""
        if path.version != self._flows.version:
            self._trace(path)
        if path.takers is not None:
            path.takers.deliver(payload, path.sender, path.kind.hops)
            return
        sender = self._leaves_by(path)
        for host in path.hosts:
            self._arrive(host, path, payload)
        if path.alone and sender is not None and sender.end is not None:
            to = path.target.name if path.target is not None else ""
            sender.end.carry_data(_ProgramDatagram(kind=path.kind, to=to, path=path, payload=payload))

    def _trace(self, path: DatagramPath) -> None:
        """Recompute the route and the recipients of a socket's datagrams for the current state of the
        network.
        """
        path.version = self._flows.version
        path.takers_at.clear()
        path.changed.clear()
        path.takers = None
        comes_back = path.stays_here or (path.to_many and path.socket.wanted.loop)
        local = (path.socket.host,) if comes_back else ()
        leaves = path.to_many or not (path.stays_here or path.target is None)
        path.alone = leaves and any(end.chancy(path.kind) for end in self._flows.impaired)
        path.hosts = local if path.alone or not leaves else (*local, *self._reached(path))
        guarded = any(host.is_guarded for host in path.hosts)
        if path.alone or guarded or path.changed:
            return
        found = [self._recipients(host, path.to, path.sender, to_many=path.to_many) for host in path.hosts]
        if path.to_many or all(found):
            path.takers = Recipients(taker for takers in found for taker in takers)

    def _reached(self, path: DatagramPath) -> Iterator[SimulatedHost]:
        paths = self._flows.paths
        first = paths.first_step(self._leaves_by(path), path.kind)
        if first is None:
            return
        found: tuple[Reached, ...] = ()
        if path.to_many:
            found = paths.flood(path.kind, first)
        elif path.target is not None and path.target.owns(path.to.address):
            kind = paths.gets_to(path.kind, first[0].name, path.target.name, first[1])
            found = () if kind is None else ((path.target.name, kind),)
        for name, kind in found:
            if kind is not path.kind:
                path.changed[name] = kind
            yield self._hosts[name]

    def _leaves_by(self, path: DatagramPath) -> SimulatedHost | None:
        """Return the interface through which a socket's datagrams leave the sending host.

        For unicast, the host's routes determine the interface. Return None if the datagrams never leave.
        """
        host = path.socket.host
        if path.target is None:
            return host
        return self._flows.paths.leaves_by(host, path.target.name, path.to.address.version)

    # --- receiving ----------------------------------------------------------------------------------------

    def arrived(self, host: SimulatedHost, datagram: Datagram) -> None:
        """Handle an individually simulated datagram that arrives at a host."""
        if datagram.is_corrupted:
            return
        if isinstance(datagram, _ProgramDatagram):
            if datagram.path.version != self._flows.version:
                self._trace(datagram.path)
            if datagram.kind is not datagram.path.kind:
                datagram.path.changed[host.name] = datagram.kind
            if datagram.path.to_many or host.owns(datagram.path.to.address):
                self._arrive(host, datagram.path, datagram.payload)
        elif isinstance(datagram, _PortUnreachable):
            self._refused(datagram.path)

    def of_stream(self, host: SimulatedHost, datagram: StreamDatagram) -> None:
        """Deliver an individually simulated stream datagram to the programs that listen for it."""
        if datagram.is_corrupted:
            return
        kind = datagram.kind
        wanted = self._flows.wanted
        if not wanted or (kind.group, kind.port) not in wanted or not host.lets_in(kind, kind.group):
            return
        sender = Endpoint(address=kind.source, port=kind.source_port)
        to = Endpoint(address=kind.group, port=kind.port)
        takers = Recipients(self._recipients(host, to, sender, to_many=True))
        if takers:
            stream = self._streams[datagram.stream]
            payload = bytearray(stream.size)
            number = self._wire_numbers[datagram.sender]
            probe.pack_into(payload, stream.number, number, datagram.sequence)
            takers.deliver(bytes(payload), sender, kind.hops)

    def _arrive(self, host: SimulatedHost, path: DatagramPath, payload: bytes) -> None:
        if host.is_guarded and not self._lets_in(host, path):
            return
        takers = path.takers_at.get(host.name)
        if takers is None:
            takers = Recipients(self._recipients(host, path.to, path.sender, to_many=path.to_many))
            path.takers_at[host.name] = takers
        if takers:
            takers.deliver(payload, path.sender, path.kind_at(host.name).hops)
        elif not path.to_many:
            self._refuse(host, path)

    def _recipients(
        self, host: SimulatedHost, to: Endpoint, sender: Endpoint, *, to_many: bool
    ) -> tuple[Recipient, ...]:
        """Return the programs on a host that receive a datagram.

        Unicast has at most one recipient. Multicast and broadcast are delivered to every matching socket.
        """
        found: list[Recipient] = []
        for sockets in self._open.get(host.name, ()):
            wanted = sockets.wanted
            if wanted.group == to.address and sockets.group_port == to.port:
                joined = sockets.filters.get(to.address)
                if not to.address.is_multicast or (joined is not None and joined.passes(sender.address)):
                    found.append((sockets.owner, True))
            if sockets.port == to.port and main_socket_matches(sockets, to.address, sender):
                if not to_many:
                    return ((sockets.owner, False),)
                found.append((sockets.owner, False))
        return tuple(found)

    # --- firewalls ----------------------------------------------------------------------------------------

    def lets_out(self, path: DatagramPath) -> bool:
        """Return whether the sender's firewall allows a datagram to be sent."""
        return self._passes(path.socket.host, Direction.OUT, path, path.sender, path.to)

    def _lets_in(self, host: SimulatedHost, path: DatagramPath) -> bool:
        return self._passes(host, Direction.IN, path, path.to, path.sender)

    def _passes(
        self, host: SimulatedHost, direction: Direction, path: DatagramPath, own: Endpoint, other: Endpoint
    ) -> bool:
        if path.socket.wanted.replaces_tcp:
            return direction is Direction.OUT or path.stays_here or host.passes_reverse_path(other.address)
        if path.stays_here:
            return self._passes_loopback(host, direction, path)
        connections = self._connections[host.name]
        state = None if path.to_many else connections.state(direction, own, other)
        passes = _firewall_accepts(host, direction, path, state)
        if passes and state is not None and connections.passed(direction, own, other):
            self._notices.announce()
        return passes

    def _passes_loopback(self, host: SimulatedHost, direction: Direction, path: DatagramPath) -> bool:
        """Evaluate a datagram to the host's own address. It arrives in the state in which it was sent."""
        if direction is Direction.IN:
            return _firewall_accepts(host, direction, path, path.loopback_state)
        connections = self._connections[host.name]
        path.loopback_state = connections.state(direction, path.sender, path.to)
        if not _firewall_accepts(host, direction, path, path.loopback_state):
            return False
        # One entry serves both ends. With equal ports, each later datagram is therefore a reply.
        connections.passed(Direction.OUT, path.sender, path.to)
        connections.passed(Direction.IN, path.to, path.sender)
        return True

    # --- ICMP errors --------------------------------------------------------------------------------------

    def _refuse(self, host: SimulatedHost, path: DatagramPath) -> None:
        """Send ICMP port unreachable (RFC 1122 section 4.1.3.1). Only connected sockets see the error."""
        sender = path.socket.host
        if path.socket.wanted.peer is None:
            return
        if host is sender:
            self._refused(path)
            return
        error = _icmp_about(path)
        if not host.lets_pass(Direction.OUT, error):
            return
        kind = DatagramType(
            group=error.destination,
            source=error.source,
            port=0,
            hops=error.hops,
            kinds=kinds_of(FrameKind.UNICAST, error.hops),
            sizes=(error.size,),
        )
        egress = self._flows.paths.leaves_by(host, sender.name, error.source.version)
        first = self._flows.paths.first_step(egress, kind)
        if first is None or egress is None or egress.end is None:
            return
        if any(end.chancy(kind) for end in self._flows.impaired):
            egress.end.carry_data(_PortUnreachable(kind=kind, to=sender.name, path=path))
        elif self._flows.paths.gets_to(kind, first[0].name, sender.name, first[1]):
            self._refused(path)

    def _refused(self, path: DatagramPath) -> None:
        socket = path.socket
        if socket.is_open and (path.stays_here or socket.host.lets_pass(Direction.IN, _icmp_about(path))):
            socket.owner.refused(errno.ECONNREFUSED)


def _firewall_accepts(
    host: SimulatedHost, direction: Direction, path: DatagramPath, state: ConntrackState | None
) -> bool:
    """Return a firewall's verdict for the datagrams of a path, and cache it."""
    key = (host.name, direction, state)
    passes = path.rulings.get(key)
    if passes is None:
        passes = host.firewall_accepts(direction, path.kind_at(host.name), path.to.address, state)
        path.rulings[key] = passes
    return passes


def _source(host: SimulatedHost, to: Address) -> Address:
    """Return the source address used by a socket with no bound address (RFC 6724 section 5, rule 2)."""
    plan = host.plan
    if to.is_multicast:
        return plan.address_for(to)
    if to.is_link_local and plan.link_local is not None and to.version == 6:
        return plan.link_local
    return plan.unicast_for(to)


def _icmp_about(path: DatagramPath) -> Packet:
    """Build the ICMP port unreachable error for the sender of a datagram (RFC 792, RFC 4443 section 3.1)."""
    version = path.to.address.version
    size = min(_ICMP_HEADERS[version] + path.kind.sizes[0], _LARGEST_ICMP[version])
    return Packet(
        protocol=ICMP if version == 4 else ICMPV6,
        source=path.to.address,
        destination=path.sender.address,
        message_type=3 if version == 4 else 1,
        message_code=3 if version == 4 else 4,
        hops=_ICMP_HOPS,
        size=size,
        state=ConntrackState.RELATED,
    )
