"""Socket options for multicast membership, interface selection and fragmentation in IPv4 and IPv6.

The options follow ip(7), ipv6(7) and the protocol-independent joins of RFC 3678 section 5. Constants that
Python lacks come from linux/in.h and linux/in6.h. Kernel errors are raised as OSError.
"""

from __future__ import annotations

import socket
import struct
from dataclasses import dataclass
from ipaddress import IPv4Address

from ..wire.membership import Address

FAMILIES = {4: socket.AF_INET, 6: socket.AF_INET6}
"""The address family of each IP version."""

_MTU_DISCOVER = {4: (socket.IPPROTO_IP, 10), 6: (socket.IPPROTO_IPV6, 23)}
_PMTUDISC_PROBE = 3
_SO_MEMINFO = 55
_IP_MULTICAST_ALL = 49  # 0 delivers only the groups that this socket joined
_IPV6_MULTICAST_ALL = 29
_IP_ADD_SOURCE_MEMBERSHIP, _IP_DROP_SOURCE_MEMBERSHIP = 39, 40
_MCAST_JOIN_SOURCE_GROUP, _MCAST_LEAVE_SOURCE_GROUP = 46, 47
_MREQN = struct.Struct("=4s4si")
_GROUP_SOURCE_REQ = struct.Struct("=I4x128s128s")
_SOCKADDR_IN = struct.Struct("=H2x4s")
_SOCKADDR_IN6 = struct.Struct("=H2x4x16sI")
_ANY = bytes(4)

Target = tuple[str, int] | tuple[str, int, int, int]
"""A socket address as accepted by bind and sendto."""


@dataclass(frozen=True, slots=True, kw_only=True)
class InterfaceSelector:
    """Identifies the network interface to use for multicast.

    The interface is selected by ``index``, or by ``address`` if the index is 0. If neither is set, the
    routing table decides.
    """

    index: int = 0
    address: Address | None = None

    @property
    def packed4(self) -> bytes:
        """The interface's IPv4 address as four bytes, or zeros if no IPv4 address is set."""
        return self.address.packed if isinstance(self.address, IPv4Address) else _ANY


def send_groups_via(
    sock: socket.socket, version: int, via: InterfaceSelector, *, hops: int | None = None, loop: bool = False
) -> None:
    """Set the outgoing interface for multicast.

    ``hops`` sets the TTL or hop limit, and None keeps the kernel default of 1. ``loop`` enables delivery to
    members on this host.
    """
    if version == 4:
        interface = _MREQN.pack(_ANY, via.packed4, via.index)
        sock.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, interface)
        if hops is not None:
            sock.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_TTL, hops)
        sock.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_LOOP, loop)
        return
    sock.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_IF, via.index)
    if hops is not None:
        sock.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, hops)
    sock.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_LOOP, loop)


def receive_only_joined(sock: socket.socket, version: int) -> None:
    """Make a socket receive only the groups that it has joined itself, and not groups joined by other
    sockets.
    """
    if version == 4:
        sock.setsockopt(socket.IPPROTO_IP, _IP_MULTICAST_ALL, 0)
    else:
        sock.setsockopt(socket.IPPROTO_IPV6, _IPV6_MULTICAST_ALL, 0)


def forbid_fragmentation(sock: socket.socket, version: int) -> None:
    """Make a socket send only unfragmented packets, and ignore the path MTU that the kernel has cached."""
    sock.setsockopt(*_MTU_DISCOVER[version], _PMTUDISC_PROBE)


def count_drops(sock: socket.socket) -> int:
    """Return the number of incoming datagrams that the kernel has dropped on a socket."""
    return int(struct.unpack("=9I", sock.getsockopt(socket.SOL_SOCKET, _SO_MEMINFO, 36))[8])


def change_membership(
    sock: socket.socket,
    group: Address,
    via: InterfaceSelector,
    *,
    joined: bool,
    source: Address | None = None,
) -> None:
    """Join or leave a group on a socket, either for all sources or for a single ``source``."""
    if source is not None:
        _change_source(sock, group, via, joined, source)
    elif isinstance(group, IPv4Address):
        option = socket.IP_ADD_MEMBERSHIP if joined else socket.IP_DROP_MEMBERSHIP
        sock.setsockopt(socket.IPPROTO_IP, option, _MREQN.pack(group.packed, via.packed4, via.index))
    else:
        option = socket.IPV6_JOIN_GROUP if joined else socket.IPV6_LEAVE_GROUP
        sock.setsockopt(socket.IPPROTO_IPV6, option, struct.pack("16sI", group.packed, via.index))


def _change_source(
    sock: socket.socket, group: Address, via: InterfaceSelector, joined: bool, source: Address
) -> None:
    if isinstance(group, IPv4Address) and isinstance(via.address, IPv4Address):
        option = _IP_ADD_SOURCE_MEMBERSHIP if joined else _IP_DROP_SOURCE_MEMBERSHIP
        sock.setsockopt(socket.IPPROTO_IP, option, group.packed + via.address.packed + source.packed)
        return
    level = socket.IPPROTO_IP if isinstance(group, IPv4Address) else socket.IPPROTO_IPV6
    option = _MCAST_JOIN_SOURCE_GROUP if joined else _MCAST_LEAVE_SOURCE_GROUP
    sock.setsockopt(level, option, _GROUP_SOURCE_REQ.pack(via.index, _storage(group), _storage(source)))


def _storage(address: Address) -> bytes:
    """Pack an address for a struct sockaddr_storage. The caller pads it with zeros to 128 octets."""
    if isinstance(address, IPv4Address):
        return _SOCKADDR_IN.pack(socket.AF_INET, address.packed)
    return _SOCKADDR_IN6.pack(socket.AF_INET6, address.packed, 0)


def sockaddr(address: Address, port: int, index: int = 0) -> Target:
    """Return a socket address for bind and sendto. ``index`` is the zone for scoped IPv6 addresses."""
    if isinstance(address, IPv4Address):
        return str(address), port
    needs_zone = address.is_link_local or (address.is_multicast and address.packed[1] & 0x0F in (1, 2))
    return str(address), port, 0, index if needs_zone else 0
