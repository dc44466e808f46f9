"""Simulated UDP sockets for programs, and the cached paths of their datagrams.

Binding and delivery follow udp(7) and ip(7). A multicast socket receives traffic only for the groups that
were joined on that socket. Forwarding between hosts is out of scope.
"""

import errno
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import Protocol

from _mcast.net.protocols.effects import ANY_SOURCE, FilterMode, SourceFilter
from _mcast.net.protocols.firewall.packet import ConntrackState, Direction
from _mcast.net.protocols.fragments import udp_payload
from _mcast.net.protocols.probes.program import (
    Endpoint,
    IncomingDatagram,
    JoinRequest,
    LeaveRequest,
    SocketSpec,
)
from _mcast.net.wire.membership import Address
from .cables import DatagramType
from .event_queue import Departure
from .hosts import SimulatedHost

MAX_PAYLOAD = {4: 65507, 6: 65527}
"""The maximum UDP payload per IP version (RFC 768, RFC 791 section 3.1, RFC 8200 section 3)."""
_KNOWN_PATHS = 4096


class Owner(Protocol):
    """The program that opened a set of sockets."""

    def receive(self, datagram: IncomingDatagram) -> None:
        """Handle a received datagram."""
        ...

    @property
    def group_beginning(self) -> bytes:
        """The payload prefix of the datagrams that the program wants to receive on its multicast socket (see
        ``SocketSpec``).
        """
        ...

    def refused(self, error: int) -> None:
        """Handle a socket error that was caused by a datagram that the program sent earlier."""
        ...


@dataclass(frozen=True, slots=True)
class NumberedOwner:
    """Forwards datagrams from an additional socket to its program, tagged with the socket's number."""

    program: Owner
    number: int
    group_beginning: bytes = b""

    def receive(self, datagram: IncomingDatagram) -> None:
        """Pass a datagram to the program."""
        self.program.receive(
            IncomingDatagram(
                payload=datagram.payload,
                sender=datagram.sender,
                by_group=datagram.by_group,
                hops=datagram.hops,
                to=datagram.to,
                socket=self.number,
            )
        )

    def refused(self, error: int) -> None:
        """Pass a socket error to the program."""
        self.program.refused(error)


Recipient = tuple[Owner, bool]
"""A program that receives a datagram, and a flag that is true if the datagram arrives on the program's
multicast socket.
"""


class Recipients:
    """The sockets that may receive a datagram, indexed by the payload prefix that each socket accepts.

    The index saves time because most probe replies sent to a group are meant for only one of the group's many
    members.
    """

    __slots__ = ("_by_beginning", "_length")

    def __init__(self, found: Iterable[Recipient]) -> None:
        beginnings = [
            (owner.group_beginning if by_group else b"", (owner, by_group)) for owner, by_group in found
        ]
        lengths = {len(beginning) for beginning, _ in beginnings}
        self._length = lengths.pop() if len(lengths) == 1 else 0
        self._by_beginning: dict[bytes, list[Recipient]] = {}
        for beginning, taker in beginnings:
            self._by_beginning.setdefault(beginning[: self._length], []).append(taker)

    def __bool__(self) -> bool:
        return bool(self._by_beginning)

    def deliver(self, payload: bytes, sender: Endpoint, hops: int) -> None:
        """Deliver a datagram to each program that has requested the datagram's payload prefix."""
        incoming: IncomingDatagram | None = None
        for owner, by_group in self._by_beginning.get(payload[: self._length], ()):
            if incoming is None or incoming.by_group is not by_group:
                incoming = IncomingDatagram(payload=payload, sender=sender, by_group=by_group, hops=hops)
            owner.receive(incoming)


@dataclass(slots=True, eq=False)
class DatagramPath:
    """The cached network path for datagrams of one size from a socket to one destination.

    ``target`` is the host that owns the destination address. It is None for multicast and broadcast
    (``to_many``) and for unassigned addresses. ``hosts`` lists the hosts that a datagram reaches, except
    hosts for which datagrams are simulated individually (``alone``). ``takers`` holds the receiving sockets
    of all hosts, and is None if the receivers must be determined separately for each datagram.
    """

    socket: Sockets
    sender: Endpoint
    to: Endpoint
    kind: DatagramType
    target: SimulatedHost | None
    to_many: bool
    size: int
    version: int = -1
    alone: bool = False
    takers: Recipients | None = None
    hosts: tuple[SimulatedHost, ...] = ()
    changed: dict[str, DatagramType] = field(default_factory=dict)
    """The datagram's properties on arrival at each host that lies behind a router, keyed by host name."""
    takers_at: dict[str, Recipients] = field(default_factory=dict)
    rulings: dict[tuple[str, Direction, ConntrackState | None], bool] = field(default_factory=dict)
    loopback_state: ConntrackState = ConntrackState.NEW
    """The conntrack state of the latest datagram that the host sent to its own address."""

    def kind_at(self, host: str) -> DatagramType:
        """Return the properties of the datagrams as they arrive at a host."""
        return self.changed.get(host, self.kind)

    @property
    def stays_here(self) -> bool:
        """Whether the destination address belongs to the sending host."""
        return self.target is self.socket.host


class DatagramNetwork(Protocol):
    """The network that carries datagrams between sockets."""

    def depart(self, departure: Departure, /) -> None:
        """Queue a datagram for departure at the current time."""

    def path(self, socket: Sockets, to: Endpoint, size: int) -> DatagramPath:
        """Create the path object for datagrams from a socket to an endpoint.

        The object contains the datagram properties, but the route through the network has not been traced
        yet.
        """
        ...

    def carries_smaller(self, path: DatagramPath) -> bool:
        """Return whether the path delivers its datagrams and would treat smaller datagrams identically."""
        ...

    def lets_out(self, path: DatagramPath) -> bool:
        """Return whether the sender's firewall allows a datagram to be sent."""
        ...

    def send(self, path: DatagramPath, payload: bytes) -> None:
        """Send a datagram along a path."""

    def closed(self, sockets: Sockets) -> None:
        """Handle the closing of a program's sockets."""

    def something_changed(self) -> None:
        """Handle a change in the group memberships of sockets."""


class Sockets:
    """The simulated sockets of one program: a main socket, and an optional socket for multicast groups.

    Instances are created by ``Udp.open``.
    """

    __slots__ = (
        "_depart",
        "_full_size",
        "_largest",
        "_let_go",
        "_network",
        "_number",
        "_paths",
        "_recent",
        "filters",
        "group_port",
        "host",
        "is_open",
        "others",
        "owner",
        "port",
        "wanted",
    )

    def __init__(
        self,
        network: DatagramNetwork,
        host: SimulatedHost,
        wanted: SocketSpec,
        owner: Owner,
        *,
        port: int,
        number: int,
    ) -> None:
        self.host = host
        self.wanted = wanted
        self.owner = owner
        self.port = port
        self.group_port = port if wanted.group_port is None else wanted.group_port
        self.filters: dict[Address, SourceFilter] = {}
        """The source filter of each multicast group that the program's multicast socket has joined."""
        self.others: list[Sockets] = []
        """The program's additional sockets, in the order of ``SocketSpec.others``."""
        self.is_open = True
        self._network = network
        self._depart = network.depart
        self._let_go = network.send
        self._number = number
        self._largest = MAX_PAYLOAD[wanted.version]
        self._full_size = udp_payload(host.plan.mtu, wanted.version)
        self._paths: dict[tuple[Endpoint, int], DatagramPath] = {}
        self._recent: dict[tuple[int, int], DatagramPath] = {}
        """A cache of ``_paths`` keyed by the endpoint's ``id`` and the size. Hashing endpoints is slow."""

    @property
    def source_port(self) -> int:
        """The source port of all outgoing datagrams."""
        return self.port if self.wanted.sends_from is None else self.wanted.sends_from

    def send(self, payload: bytes, to: Endpoint, socket: int = 0) -> int:
        """Send a datagram from the program's main socket, or from one of its additional sockets.

        Return the errno that the kernel would set, or 0 on success.
        """
        if socket:
            return self.others[socket - 1].send(payload, to)
        if len(payload) > self._largest:
            return errno.EMSGSIZE
        if not self.host.can_reach(to.address):
            return errno.ENETUNREACH
        if self.host.is_guarded:
            path = self._path(to, len(payload))
            if not self._network.lets_out(path):
                return errno.EPERM
        else:  # reuse the full-size path if possible, to avoid tracing a path for each size
            path = self._path(to, max(len(payload), self._full_size))
            if path.size != len(payload) and not self._network.carries_smaller(path):
                path = self._path(to, len(payload))
        self._depart((self._let_go, path, payload))
        return 0

    def _path(self, to: Endpoint, size: int) -> DatagramPath:
        path = self._recent.get((id(to), size))
        if path is not None and path.to is to:
            return path
        path = self._paths.get((to, size))
        if path is None:
            path = self._network.path(self, to, size)
            if len(self._paths) >= _KNOWN_PATHS:
                self._paths.clear()
                self._recent.clear()
            self._paths[to, size] = path
        if path.to is to:
            self._recent[id(to), size] = path
        return path

    def change_membership(self, change: JoinRequest | LeaveRequest) -> None:
        """Join or leave a group on the program's multicast socket."""
        before = self.filters.get(change.group)
        sources = set(before.sources) if before is not None else set()
        wanted: SourceFilter | None = ANY_SOURCE
        if change.source is None:
            wanted = ANY_SOURCE if isinstance(change, JoinRequest) else None
        else:
            (sources.add if isinstance(change, JoinRequest) else sources.discard)(change.source)
            wanted = _of_sources(sources)
        if wanted is None:
            self.filters.pop(change.group, None)
        else:
            self.filters[change.group] = wanted
        self.host.want(change.group, self._number, wanted)
        self._network.something_changed()

    def close(self) -> None:
        """Close the program's sockets and leave any remaining groups.

        This method may be called more than once.
        """
        if self.is_open:
            self.is_open = False
            for group in tuple(self.filters):
                del self.filters[group]
                self.host.want(group, self._number, None)
            self._network.closed(self)
            for other in self.others:
                other.close()


def _of_sources(sources: Iterable[Address]) -> SourceFilter | None:
    found = tuple(sorted(sources, key=int))
    return SourceFilter(mode=FilterMode.INCLUDE, sources=found) if found else None


def main_socket_matches(sockets: Sockets, to: Address, sender: Endpoint) -> bool:
    """Return whether a datagram matches the addresses to which a program's main socket is bound and
    connected.

    The caller must already have checked the port.
    """
    wanted = sockets.wanted
    if wanted.version != to.version or wanted.peer not in (None, sender):
        return False
    if to.is_multicast and not sockets.host.hears(to, sender.address):
        return False
    return wanted.local is None or wanted.local == to


def collide(one: Sockets, other: Sockets) -> bool:
    """Return whether the sockets of two programs on the same host conflict (EADDRINUSE)."""
    if one.wanted.version != other.wanted.version:
        return False
    return any(
        mine.port == theirs.port
        and (mine.address == theirs.address or None in (mine.address, theirs.address))
        and not (mine.shared and theirs.shared)
        for mine in _bound(one)
        for theirs in _bound(other)
    )


@dataclass(frozen=True, slots=True, kw_only=True)
class _Bound:
    """A socket binding. An ``address`` of None is the wildcard address."""

    address: Address | None
    port: int
    shared: bool = False


def _bound(sockets: Sockets) -> Iterator[_Bound]:
    wanted = sockets.wanted
    yield from (_Bound(address=wanted.local, port=port) for port in {sockets.port, sockets.source_port})
    if wanted.group is not None:
        yield _Bound(address=wanted.group, port=sockets.group_port, shared=wanted.shared)
