"""The sockets from which the hosts of a lab send the datagrams of streams.

Like a program that selects its interface once, a multicast socket stays on the interface on which it was
opened. Unicast follows the routing table.
"""

import errno
import socket
from collections.abc import Container
from typing import NamedTuple

from _mcast.net.protocols.firewall.frames import EPHEMERAL_PORT
from _mcast.net.sockets.groups import Target, sockaddr
from _mcast.net.wire.membership import Address
from _mcast.plan.types.devices import targets_bond_member
from _mcast.plan.types.model import Cast, Plan, PlanHost, PlanStream
from ..linux.sockets import open_portless_sender, open_sender

NO_ADDRESS = errno.errorcode[errno.EADDRNOTAVAIL]
_TRAFFIC_CLASS = {4: (socket.IPPROTO_IP, socket.IP_TOS), 6: (socket.IPPROTO_IPV6, socket.IPV6_TCLASS)}


class _Key(NamedTuple):
    """The settings of a sending socket. Streams with the same settings share a socket."""

    host: str
    cast: Cast
    source: Address
    ttl: int
    protocol: int
    dscp: int


class _Sender(NamedTuple):
    socket: socket.socket
    interface: int


class StreamSenders:
    """Opens the sending sockets, and sends a datagram to each target of a stream."""

    def __init__(self, plan: Plan) -> None:
        self._hosts = {host.name: host for host in plan.hosts}
        self._marks = dict(plan.marks)
        self._sockets: dict[_Key, _Sender] = {}
        self._paths: dict[tuple[int, str], tuple[socket.socket, tuple[Target, ...]]] = {}
        """The socket and the destinations for each stream number and sender."""
        self._source_port = EPHEMERAL_PORT if targets_bond_member(plan.impaired_ever) else 0
        """The UDP source port of stream datagrams, or 0 to let the kernel choose a port.

        If a bond hashes on the source port, the lab must use the same port as the model backend.
        """

    def open(self, host: PlanHost, stream: PlanStream, interface: int, *, binds: bool) -> None:
        """Open a stream's socket in the current thread's namespace, unless it is open on that interface.

        Set ``binds`` if the interface can have further addresses, from which the kernel could select another.
        """
        key = self._key(host, stream)
        if (known := self._sockets.get(key)) is not None:
            if known.interface == interface:
                return
            known.socket.close()
            self._paths.clear()
        version = stream.group.version
        index = 0 if host.lacks_route_to(stream.group) else interface
        # The kernel generates the link-local address.
        source = key.source if index and binds and key.source != host.link_local else None
        if stream.is_udp:
            sock = open_sender(version, stream.ttl, index, self._source_port, source)
        else:
            sock = open_portless_sender(version, stream.ttl, index, stream.protocol, source)
        if key.dscp:
            sock.setsockopt(*_TRAFFIC_CLASS[version], key.dscp << 2)
        self._sockets[key] = _Sender(sock, interface)

    def _key(self, host: PlanHost, stream: PlanStream) -> _Key:
        source, dscp = host.address_for(stream.group), self._marks.get(stream.name, 0)
        return _Key(host.name, stream.cast, source, stream.ttl, stream.protocol, dscp)

    def send(self, stream: PlanStream, name: str, payload: bytearray) -> str:
        """Send a datagram to each target. Return the name of the last error, or an empty string."""
        if (stream.number, name) not in self._paths:
            sender = self._sockets.get(self._key(self._hosts[name], stream))
            if sender is None:
                return NO_ADDRESS
            self._paths[stream.number, name] = sender.socket, self._targets(stream, name, sender.interface)
        sock, targets = self._paths[stream.number, name]
        error = ""
        for target in targets:
            try:
                sock.sendto(payload, target)
            except OSError as failure:
                error = errno.errorcode.get(failure.errno or 0, str(failure))
        return error

    def _targets(self, stream: PlanStream, sender: str, interface: int) -> tuple[Target, ...]:
        addresses = [stream.group]
        if stream.cast is Cast.UNICAST:
            receivers = (self._hosts[name] for name in stream.receivers if name != sender)
            addresses = [host.unicast_for(stream.group) for host in receivers]
        return tuple(sockaddr(address, stream.port, interface) for address in addresses)

    def close(self, hosts: Container[str]) -> None:
        """Close the sockets of the given hosts."""
        self._paths.clear()
        for key in [key for key in self._sockets if key.host in hosts]:
            self._sockets.pop(key).socket.close()
