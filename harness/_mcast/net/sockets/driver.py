"""Run a probe ``ProbeProgram`` on real sockets, on this host or on a lab node.

The driver opens the program's sockets in the thread's current network namespace, passes datagrams and timer
events to the program, and executes the actions that the program requests, in order. The driver contains no
protocol logic. The clock is injected so that a program in a lab runs in scenario time.
"""

from __future__ import annotations

import errno
import socket
import struct
from collections.abc import Iterable
from contextlib import suppress
from functools import partial
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import Protocol

from ..protocols.probes.program import (
    Effect,
    Endpoint,
    Event,
    IncomingDatagram,
    JoinRequest,
    LeaveRequest,
    ProbeExited,
    ProbeProgram,
    SocketSpec,
    Transmit,
)
from ..wire.membership import Address
from . import bpf
from .groups import (
    FAMILIES,
    InterfaceSelector,
    Target,
    change_membership,
    count_drops,
    forbid_fragmentation,
    receive_only_joined,
    send_groups_via,
    sockaddr,
)
from .loop import Alarm, Loop

_ANY = {4: "0.0.0.0", 6: "::"}  # noqa: S104  wildcard addresses for a server that has no local address set
_MAX_DATAGRAM = 65536
_READ_BATCH = 64
"""The maximum number of datagrams read per wakeup. The limit prevents a flood from starving the timers."""
_ADDRESS_CACHE_SIZE = 4096
_HOPS = struct.Struct("=i")
_PKTINFO = struct.Struct("=i4s4s")  # interface, local address, destination: ip(7)
_PKTINFO6 = struct.Struct("=16si")  # destination, interface: RFC 3542 section 6.1
_ANCILLARY_BYTES = 64
"""The size of the buffer for a datagram's ancillary data, in bytes.

It is the CMSG_SPACE of a hop limit (24) plus an in6_pktinfo (40) on 64-bit Linux. 32-bit Linux needs less.
"""
_IP_TTL, _IP_PKTINFO, _IP_RECVTTL, _IP_FREEBIND = 2, 8, 12, 15  # linux/in.h
_IPV6_RECVPKTINFO, _IPV6_PKTINFO, _IPV6_RECVHOPLIMIT, _IPV6_HOPLIMIT = 49, 50, 51, 52  # linux/in6.h
_HOPS_LEFT = ((socket.IPPROTO_IP, _IP_TTL), (socket.IPPROTO_IPV6, _IPV6_HOPLIMIT))


class Clock(Protocol):
    """Converts between the clock of a probe program and the clock of the event loop."""

    def now(self) -> float:
        """Return the current time on the program's clock."""
        ...

    def real(self, at_s: float) -> float:
        """Convert a time on the program's clock to the event loop's clock."""
        ...


class Listener(Protocol):
    """A callback that receives a program's events as they occur."""

    def __call__(self, event: Event, at_s: float, /) -> None:
        """Handle an event that a probe program emitted at time ``at_s`` on its own clock.

        Joins and leaves have already been applied to the socket.
        """


class RealTime:
    """A clock that is identical to the event loop's clock."""

    @staticmethod
    def now() -> float:
        """Return the current time."""
        return Loop.now()

    @staticmethod
    def real(at_s: float) -> float:
        """Convert a time on the probe program's clock to the event loop's clock.

        The time is returned unchanged, because the two clocks are identical.
        """
        return at_s


class ProbeSockets:
    """The open sockets of a probe program. Kernel errors are raised as OSError.

    ``sender`` is the socket used for all sends. It is the same as the main socket, ``own``, unless the
    program requested a separate sending socket.
    """

    def __init__(self, wanted: SocketSpec, via: InterfaceSelector) -> None:
        self._via = InterfaceSelector() if wanted.by_route else via
        self._zone = via.index
        self._dropped = 0
        self.is_filtered = bool(wanted.group_beginning)
        """Whether a kernel filter on the multicast socket drops datagrams that lack the expected payload
        prefix.
        """
        self.group: socket.socket | None = None
        self.others: list[socket.socket] = []
        self.own = self.sender = self._open(wanted)
        try:
            self._set_up(self.own, wanted, wanted.port)
            self.port: int = self.own.getsockname()[1]
            if wanted.sends_from is not None:
                self.sender = self._open(wanted)
                self._set_up(self.sender, wanted, wanted.sends_from)
            if wanted.group is not None:
                self._open_group(wanted, wanted.group)
            for other in wanted.others:
                self.others.append(self._open(other))
                self._set_up(self.others[-1], other, other.port)
        except OSError:
            self.close()
            raise

    def _open(self, wanted: SocketSpec) -> socket.socket:
        sock = socket.socket(FAMILIES[wanted.version], socket.SOCK_DGRAM | socket.SOCK_CLOEXEC)
        if wanted.buffer is not None:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, wanted.buffer)
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, wanted.buffer)
        if wanted.version == 4:
            sock.setsockopt(socket.IPPROTO_IP, _IP_RECVTTL, 1)
        else:
            sock.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
            sock.setsockopt(socket.IPPROTO_IPV6, _IPV6_RECVHOPLIMIT, 1)
        return sock

    def _set_up(self, own: socket.socket, wanted: SocketSpec, port: int) -> None:
        hops = wanted.hops if wanted.unicast_hops is None else wanted.unicast_hops
        if wanted.version == 4:
            own.setsockopt(socket.IPPROTO_IP, socket.IP_TTL, hops)
        else:
            own.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_UNICAST_HOPS, hops)
        send_groups_via(own, wanted.version, self._via, hops=wanted.hops, loop=wanted.loop)
        if not wanted.fragments:
            forbid_fragmentation(own, wanted.version)
        if wanted.broadcast:
            own.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        if wanted.local is None:
            if wanted.version == 4:
                own.setsockopt(socket.IPPROTO_IP, _IP_PKTINFO, 1)
            else:
                own.setsockopt(socket.IPPROTO_IPV6, _IPV6_RECVPKTINFO, 1)
            own.bind((_ANY[wanted.version], port))
        elif wanted.is_optional:
            _bind_optional(own, sockaddr(wanted.local, port, self._zone))
        else:
            own.bind(sockaddr(wanted.local, port, self._zone))
        if wanted.peer is not None:
            own.connect(sockaddr(wanted.peer.address, wanted.peer.port, self._zone))

    def _open_group(self, wanted: SocketSpec, group: Address) -> None:
        sock = self.group = self._open(wanted)
        if wanted.shared:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        if group.is_multicast:
            receive_only_joined(sock, wanted.version)
        if wanted.group_beginning:
            bpf.install(sock, bpf.prefix_filter(wanted.group_beginning))
        port = self.port if wanted.group_port is None else wanted.group_port
        sock.bind(sockaddr(group, port, self._zone))

    def change_membership(self, change: JoinRequest | LeaveRequest) -> None:
        """Join or leave a group on the multicast socket. Raises OSError if the kernel rejects the request."""
        if self.group is not None:
            joined = isinstance(change, JoinRequest)
            change_membership(self.group, change.group, self._via, joined=joined, source=change.source)

    def dropped(self) -> int:
        """Return the total number of datagrams dropped because a receive buffer was full.

        The multicast socket is excluded if it has a BPF filter, because the kernel also counts filtered
        datagrams as drops.
        """
        group = None if self.is_filtered else self.group
        opened = (sock for sock in (self.own, group, *self.others) if sock is not None and sock.fileno() >= 0)
        return self._dropped + sum(map(count_drops, opened))

    def target(self, to: Endpoint) -> Target:
        """Convert an endpoint to a socket address for sendto."""
        return sockaddr(to.address, to.port, self._zone)

    def close(self) -> None:
        """Close the probe program's sockets. This method may be called more than once."""
        self._dropped = self.dropped()
        for sock in (self.own, self.sender, *self.others):
            sock.close()
        if self.group is not None:
            self.group.close()


class Driver:
    """Runs one probe program on real sockets, from ``start`` until the program ends or ``close`` is called.

    ``ended`` is the exit status once the program has ended. Opening sockets and joining groups may raise
    OSError.
    """

    def __init__(
        self,
        program: ProbeProgram,
        loop: Loop,
        listener: Listener,
        *,
        via: InterfaceSelector,
        clock: Clock | None = None,
    ) -> None:
        self.ended: int | None = None
        self.sockets = ProbeSockets(program.sockets, via)
        self._program = program
        self._connected = program.sockets.peer is not None
        self._loop = loop
        self._listener = listener
        self._clock: Clock = RealTime() if clock is None else clock
        self._alarm = Alarm(loop, self._on_alarm)
        self._due_s: float | None = None
        """The time for which the program's wake-up timer was last set."""
        self._targets: dict[int, tuple[Endpoint, Target]] = {}
        """A cache of the socket address for each destination endpoint.

        The key is the endpoint's ``id()``, because programs reuse endpoint objects and hashing an endpoint
        costs as much as sending a datagram.
        """
        self._senders: dict[tuple[str, int], Endpoint] = {}
        self._is_open = True
        loop.watch(self.sockets.own.fileno(), lambda: self._read(self.sockets.own, by_group=False))
        if (group := self.sockets.group) is not None:
            loop.watch(group.fileno(), lambda: self._read(group, by_group=True))
        for number, other in enumerate(self.sockets.others, 1):
            loop.watch(other.fileno(), partial(self._read, other, by_group=False, number=number))

    # --- public interface -----------------------------------------------------------------------------------

    def start(self) -> None:
        """Start the program."""
        now = self._clock.now()
        self._apply_effects(self._program.start(now, self.sockets.port), now)

    def interrupt(self) -> None:
        """Interrupt the program, as SIGINT would."""
        now = self._clock.now()
        self._apply_effects(self._program.interrupt(now), now)

    def report(self) -> None:
        """Make the program report its current statistics."""
        now = self._clock.now()
        self._apply_effects(self._program.report(now), now)

    def close(self) -> None:
        """Close the sockets without notifying the probe program, even if it is still running.

        This method may be called more than once.
        """
        if self._is_open:
            self._is_open = False
            for sock in (self.sockets.own, self.sockets.group, *self.sockets.others):
                if sock is not None:
                    self._loop.unwatch(sock.fileno())
            self.sockets.close()

    # --- event loop callbacks -------------------------------------------------------------------------------

    def _on_alarm(self, due_s: float) -> None:
        del due_s
        self._due_s = None
        if self._is_open:
            now = self._clock.now()
            self._apply_effects(self._program.tick(now), now)

    def _read(self, sock: socket.socket, *, by_group: bool, number: int = 0) -> None:
        for _ in range(_READ_BATCH):
            if not self._is_open:
                return
            try:
                payload, ancillary, _, address = sock.recvmsg(
                    _MAX_DATAGRAM, _ANCILLARY_BYTES, socket.MSG_DONTWAIT
                )
            except BlockingIOError:
                return
            except OSError as error:  # an ICMP error caused by an earlier send
                now = self._clock.now()
                self._apply_effects(self._program.refused(error.errno or errno.EIO, now), now)
                continue
            hops, to = _read_ancillary(ancillary)
            sender = self._senders.get(address[:2]) or self._new_sender(address)
            datagram = IncomingDatagram(
                payload=payload, sender=sender, by_group=by_group, hops=hops, to=to, socket=number
            )
            now = self._clock.now()
            self._apply_effects(self._program.receive(datagram, now), now)

    def _new_sender(self, address: tuple[str, int]) -> Endpoint:
        """Parse and cache a sender's address, because a program receives from the same few peers."""
        if len(self._senders) >= _ADDRESS_CACHE_SIZE:
            self._senders.clear()
        host, port = address[:2]
        sender = Endpoint(address=ip_address(host.partition("%")[0]), port=port)
        self._senders[host, port] = sender
        return sender

    # --- effects --------------------------------------------------------------------------------------------

    def _apply_effects(self, effects: Iterable[Effect], now: float) -> None:
        """Perform the actions that the program requested at time ``now``, then reschedule its
        wake-up timer.
        """
        for effect in effects:
            match effect:
                case Transmit():
                    self._transmit(effect, now)
                case JoinRequest() | LeaveRequest():
                    self.sockets.change_membership(effect)
                    self._listener(effect, now)
                case ProbeExited():
                    self.ended = effect.status
                    self.close()
                    self._listener(effect, now)
                case _:
                    self._listener(effect, now)
        if self._is_open and (due_s := self._program.next_deadline()) is not None and due_s != self._due_s:
            self._due_s = due_s
            # An immediate deadline lies in the past. Clamp it so that it does not count as lateness.
            self._alarm.set(max(self._clock.real(due_s), self._loop.now()))

    def _transmit(self, effect: Transmit, now: float) -> None:
        try:
            if effect.socket:
                self.sockets.others[effect.socket - 1].sendto(effect.payload, self._target(effect.to))
            elif self._connected and not effect.to.address.is_multicast:
                self.sockets.sender.send(effect.payload)
            elif effect.source is not None:
                control = _source_address_cmsg(effect.source)
                self.sockets.sender.sendmsg([effect.payload], [control], 0, self._target(effect.to))
            else:
                self.sockets.sender.sendto(effect.payload, self._target(effect.to))
        except OSError as error:
            if effect.on_error is not None:
                effect.on_error(error.errno or errno.EIO)
            self._apply_effects(self._program.refused(error.errno or errno.EIO, now), now)

    def _target(self, to: Endpoint) -> Target:
        known = self._targets.get(id(to))
        if known is None:
            if len(self._targets) >= _ADDRESS_CACHE_SIZE:
                self._targets.clear()
            known = self._targets[id(to)] = (to, self.sockets.target(to))
        return known[1]


def _bind_optional(sock: socket.socket, target: Target) -> None:
    """Bind a socket to an address that need not exist yet. If the port is in use, make all sends fail."""
    sock.setsockopt(socket.IPPROTO_IP, _IP_FREEBIND, 1)  # applies to IPv6 too
    try:
        sock.bind(target)
    except OSError as error:
        if error.errno != errno.EADDRINUSE:
            raise
        with suppress(OSError):  # Linux reports that the socket is not connected, but still shuts it down
            sock.shutdown(socket.SHUT_WR)


def _read_ancillary(ancillary: list[tuple[int, int, bytes]]) -> tuple[int | None, Address | None]:
    """Return a datagram's remaining hop count and its local destination address."""
    hops: int | None = None
    to: Address | None = None
    for level, kind, data in ancillary:
        option = (level, kind)
        if option in _HOPS_LEFT:
            hops = _HOPS.unpack(data)[0]
        elif option == (socket.IPPROTO_IP, _IP_PKTINFO):
            to = IPv4Address(_PKTINFO.unpack(data)[1])
        elif option == (socket.IPPROTO_IPV6, _IPV6_PKTINFO):
            to = IPv6Address(_PKTINFO6.unpack(data)[0])
    return hops, None if to is None or to.is_multicast else to


def _source_address_cmsg(source: Address) -> tuple[int, int, bytes]:
    """Return the ancillary data that sets a datagram's source address.

    The source address also determines the outgoing interface for multicast.
    """
    if isinstance(source, IPv4Address):
        return socket.IPPROTO_IP, _IP_PKTINFO, _PKTINFO.pack(0, source.packed, bytes(4))
    return socket.IPPROTO_IPV6, _IPV6_PKTINFO, _PKTINFO6.pack(source.packed, 0)
