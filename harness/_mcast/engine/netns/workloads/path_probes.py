"""Test paths with connections, or with short bursts of packets that have the application's headers."""

import errno
import socket
import struct
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from ipaddress import ip_address
from itertools import count, groupby

from _mcast.net.sockets.groups import (
    FAMILIES,
    InterfaceSelector,
    change_membership,
    forbid_fragmentation,
    send_groups_via,
)
from _mcast.net.sockets.loop import Loop
from _mcast.net.wire.membership import Address
from ..linux.interfaces import find_address
from ..linux.namespaces import switching_namespaces
from .paths import Path

_Key = tuple[str, Address, int, int]
"""The host, address, protocol and port of a socket."""
_INTERVAL_S = 0.1
_NEEDED = 5
"""The number of consecutive probes that must arrive, which tolerates slow ARP and rare loss."""
_ATTEMPTS_S = (0.01, 0.03, 0.1, 0.3, 0.6, 1.05, 1.15, 1.3, 1.5)
"""The times of the rounds of ``Probes.start``. The kernel repeats an ARP request or a SYN after 1 s."""
_QUICK_ROUNDS = 3
"""The number of rounds after which a listener also serves the connections of other ``Probes``."""
_PAYLOAD = struct.Struct("!4sIII")
"""A marker, the number of the ``Probes``, the index of the path and the number of the round."""
_MARKER, _ECHO_MARKER = b"mcst", b"echo"
_MAX_PACKET = 65535
_numbers = count()


class Probes:
    """Probes a set of paths. A path whose socket cannot be opened, for lack of an address, is lost."""

    def __init__(
        self,
        paths: Sequence[Path],
        namespaces: Mapping[str, int],
        loop: Loop,
        warm_up_s: float = 0.0,
        burst: int = 1,
    ) -> None:
        self._warm_up_s = warm_up_s
        self._paths = paths
        self._burst = burst
        self._namespaces = namespaces
        self._loop = loop
        self._number = next(_numbers)
        self._sockets: dict[_Key, socket.socket] = {}
        """The sockets that several paths can share."""
        self._senders: dict[int, socket.socket] = {}
        """The sending socket of each path that could be opened."""
        self._accepted: list[socket.socket] = []
        self._interfaces: dict[tuple[str, Address], int] = {}
        self._awaited: dict[int, int] = {}
        """The number of bytes that have yet to return on each TCP connection that has sent its payload."""
        self._arrived: Counter[tuple[int, int]] = Counter()
        self._round = 0
        self.lost = frozenset(paths)
        """The paths that did not work during the last observation."""

    def observe(self, limit_s: float) -> bool:
        """Send probes until all paths work or the time is up, and return whether all paths work."""
        self._open()
        self._loop.run_until(self._loop.now() + self._warm_up_s)
        pending = set(range(len(self._paths)))
        for _ in range(round(limit_s / _INTERVAL_S)):
            self._send_round(list(self._senders))
            self._loop.run_until(self._loop.now() + _INTERVAL_S)
            pending = {index for index in pending if not self._works(index, _NEEDED)}
            if not pending:
                break
        self.lost = frozenset(self._paths[index] for index in pending)
        return not self.lost

    def start(self, on_done: Callable[[], None]) -> None:
        """Probe each path until it has worked once, without blocking the loop.

        ``on_done`` is called within 1.5 s, after ``lost`` has been set and the sockets have been closed.
        """
        self._open()
        started_s, attempts_s = self._loop.now(), iter(_ATTEMPTS_S)
        pending = list(self._senders)
        working: set[int] = set()

        def attempt() -> None:
            self._reopen_failed(pending if self._round >= _QUICK_ROUNDS else ())
            self._send_round([index for index in pending if not self._works(index, 1)])
            working.update(index for index in pending if self._works(index, 1))
            pending[:] = (index for index in pending if index not in working)
            if pending and (after_s := next(attempts_s, None)) is not None:
                self._loop.call_at(started_s + after_s, attempt)
                return
            self.lost = frozenset(path for index, path in enumerate(self._paths) if index not in working)
            self.close()
            on_done()

        self._loop.call_at(started_s + next(attempts_s), attempt)

    def close(self) -> None:
        """Close all sockets."""
        for sock in (*self._sockets.values(), *self._senders.values(), *self._accepted):
            self._loop.unwatch_and_close(sock)
        for collection in (self._sockets, self._senders, self._accepted, self._interfaces, self._awaited):
            collection.clear()

    def _works(self, index: int, needed: int) -> bool:
        """Return whether enough consecutive probes have arrived on a path."""
        return any(
            all(self._arrived[index, last - age] >= self._burst for age in range(needed))
            for last in range(needed, self._round + 1)
        )

    # --- opening ------------------------------------------------------------------------------------------

    def _open(self) -> None:
        self.close()
        self._arrived.clear()
        receivers = {_receiver_of(path): path for path in self._paths}
        opened = set()
        for path in self._visit(receivers.values(), lambda path: path.receiver):
            with suppress(OSError):
                self._open_receiver(path)
                opened.add(_receiver_of(path))
        # Without this condition, another host that has the address could answer.
        self._open_senders(index for index, path in enumerate(self._paths) if _receiver_of(path) in opened)

    def _visit[Item](self, items: Iterable[Item], host_of: Callable[[Item], str]) -> Iterator[Item]:
        """Yield each item in the namespace of its host."""
        with switching_namespaces() as enter:
            for host, group in groupby(sorted(items, key=host_of), host_of):
                enter(self._namespaces[host])
                yield from group

    def _open_receiver(self, path: Path) -> None:
        if path.protocol == socket.IPPROTO_TCP:
            # The kernel completes a connection without a call to accept. Probes that overlap share the port.
            address, family = (str(path.destination), path.port), FAMILIES[path.destination.version]
            listener = socket.create_server(address, family=family, reuse_port=True)
            listener.setblocking(False)
            self._sockets[_receiver_key(path)] = listener
            return
        interface = self._interface(path.receiver, path.receiver_address)
        if not interface and path.destination.is_multicast:
            raise OSError(errno.EADDRNOTAVAIL, "the receiver lacks its address")
        receiver = self._socket(_receiver_key(path), interface)
        if path.is_echoed:
            forbid_fragmentation(receiver, path.destination.version)
        if path.destination.is_multicast:
            via = _selector(path.receiver_address, interface)
            change_membership(receiver, path.destination, via, joined=True)

    def _open_senders(self, indices: Iterable[int]) -> None:
        for index in self._visit(indices, lambda index: self._paths[index].sender):
            path = self._paths[index]
            with suppress(OSError):
                self._senders[index] = _connect(path) if _is_connected(path) else self._open_sender(path)

    def _open_sender(self, path: Path) -> socket.socket:
        interface = self._interface(path.sender, path.source)
        sender = self._socket((path.sender, path.source, path.protocol, path.source_port), interface)
        if path.tos and path.source.version == 4:
            sender.setsockopt(socket.IPPROTO_IP, socket.IP_TOS, path.tos)
        if path.destination.is_multicast:
            via = _selector(path.source, interface)
            send_groups_via(sender, path.source.version, via, hops=path.ttl, loop=True)
        return sender

    def _reopen_failed(self, indices: Iterable[int]) -> None:
        """Replace the TCP connections that have been refused or reset."""
        failed = []
        for index in indices:
            sender = self._senders[index]
            if sender.proto == socket.IPPROTO_TCP and sender.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
                self._accepted.append(sender)  # to be closed with the other sockets
                self._awaited.pop(index, None)
                failed.append(index)
        if failed:
            self._open_senders(failed)

    def _interface(self, host: str, address: Address) -> int:
        if (host, address) not in self._interfaces:
            self._interfaces[host, address] = find_address(address)[0]
        return self._interfaces[host, address]

    def _socket(self, key: _Key, interface: int) -> socket.socket:
        """Return the socket that is bound to an address, which several paths can share."""
        host, address, protocol, port = key
        if key not in self._sockets:
            kind = socket.SOCK_DGRAM if protocol == socket.IPPROTO_UDP else socket.SOCK_RAW
            sock = socket.socket(FAMILIES[address.version], kind | socket.SOCK_NONBLOCK, protocol)
            try:
                sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                sock.bind(
                    (str(address), port) if address.version == 4 else (str(address), port, 0, interface)
                )
            except OSError:
                sock.close()
                raise
            self._sockets[key] = sock
            self._loop.watch(sock.fileno(), partial(self._receive, host, sock))
        return self._sockets[key]

    # --- probing ------------------------------------------------------------------------------------------

    def _send_round(self, indices: Sequence[int]) -> None:
        self._round += 1
        for index in indices:
            # A missing route, a firewall rule or an incomplete connection is loss, like any other.
            with suppress(OSError):
                self._send(self._senders[index], index)
            if self._burst > 1:  # The bursts of all senders together would overflow a receive buffer.
                self._loop.poll()
        keys: Iterable[_Key] = {_receiver_key(self._paths[index]): None for index in self._awaited}
        if self._round > _QUICK_ROUNDS:
            keys = self._sockets
        self._serve(self._sockets[key] for key in keys if key[2] == socket.IPPROTO_TCP)
        for index in tuple(self._awaited):
            with suppress(OSError):
                self._awaited[index] -= len(self._senders[index].recv(_MAX_PACKET))
            if self._awaited[index] <= 0:
                del self._awaited[index]
                self._arrived[index, self._round] = self._burst

    def _send(self, sender: socket.socket, index: int) -> None:
        path = self._paths[index]
        marker = _ECHO_MARKER if path.is_echoed else _MARKER
        payload = _PAYLOAD.pack(marker, self._number, index, self._round).rjust(path.size, b"\0")
        if not _is_connected(path):
            for _ in range(self._burst):
                sender.sendto(payload, (str(path.destination), path.port))
        elif path.protocol == socket.IPPROTO_UDP:
            try:
                sender.recv(_MAX_PACKET)
                self._arrived[index, self._round] = self._burst
            except OSError:
                sender.send(payload)
        elif not path.is_echoed:
            sender.getpeername()
            self._arrived[index, self._round] = self._burst
        elif index not in self._awaited:
            _send_segments(sender, payload)
            self._awaited[index] = len(payload)

    def _serve(self, listeners: Iterable[socket.socket]) -> None:
        """Accept the waiting connections, and return the data that has arrived on all connections."""
        for listener in listeners:
            with suppress(OSError):
                while True:
                    self._accepted.append(listener.accept()[0])
        for connection in self._accepted:
            with suppress(OSError):
                _send_segments(connection, connection.recv(_MAX_PACKET, socket.MSG_DONTWAIT))

    def _receive(self, host: str, sock: socket.socket) -> None:
        with suppress(OSError):
            while True:
                data, peer = sock.recvfrom(_MAX_PACKET)
                marker, owner, index, number = _PAYLOAD.unpack(data[-_PAYLOAD.size :].rjust(_PAYLOAD.size))
                if marker == _ECHO_MARKER:
                    sock.sendto(data, peer)
                if marker != _MARKER or owner != self._number or index >= len(self._paths):
                    continue
                # Cluster transports discard packets whose source address has been translated.
                path = self._paths[index]
                if path.receiver == host and (
                    path.source.is_unspecified or ip_address(peer[0].partition("%")[0]) == path.source
                ):
                    self._arrived[index, number] += 1


def _receiver_key(path: Path) -> _Key:
    return path.receiver, path.destination, path.protocol, path.port


def _receiver_of(path: Path) -> tuple[_Key, Address]:
    return _receiver_key(path), path.receiver_address


def _is_connected(path: Path) -> bool:
    return path.protocol == socket.IPPROTO_TCP or path.is_echoed


def _connect(path: Path) -> socket.socket:
    """Start a connection from a new socket. Raises OSError, for example if there is no route."""
    kind = socket.SOCK_STREAM if path.protocol == socket.IPPROTO_TCP else socket.SOCK_DGRAM
    client = socket.socket(FAMILIES[path.destination.version], kind | socket.SOCK_NONBLOCK, path.protocol)
    try:
        if kind is socket.SOCK_DGRAM:
            forbid_fragmentation(client, path.destination.version)
        with suppress(BlockingIOError):
            client.connect((str(path.destination), path.port))
    except OSError:
        client.close()
        raise
    return client


def _send_segments(connection: socket.socket, data: bytes) -> None:
    """Send data in separate TCP segments, because an offloaded packet ignores the MTU of a virtual link."""
    size = connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG)
    for start in range(0, len(data), size):
        connection.send(data[start : start + size], socket.MSG_DONTWAIT | socket.MSG_EOR)


def _selector(address: Address, interface: int) -> InterfaceSelector:
    """Select a multicast interface as applications do: by address for IPv4, and by index for IPv6."""
    return InterfaceSelector(address=address) if address.version == 4 else InterfaceSelector(index=interface)
