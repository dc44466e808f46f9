"""IPv4 and IPv6 sockets for lab hosts: senders, receivers, group memberships and packet capture sockets.

Every function operates in the current thread's network namespace and propagates OSError from the kernel.
"""

import socket
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from _mcast.net.protocols.host_config import MAX_SOURCES_PER_SOCKET
from _mcast.net.sockets import groups
from _mcast.net.sockets.bpf import UDP6_TO_GROUPS, UDP_TO_GROUPS, attach
from _mcast.net.sockets.groups import FAMILIES, InterfaceSelector, sockaddr
from _mcast.net.sockets.memberships import read_table
from _mcast.net.sockets.packet import grow_buffer
from _mcast.net.wire import ethernet, ipv6
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import PlanHost
from .interfaces import interface_of

INTERFACE = "eth0"
"""The name of a lab host's network interface. A node with several interfaces uses other names."""
INTERFACE_INDEX = 1000
"""The interface index of a host's last interface. Its other interfaces have the preceding indexes.

Low indexes are avoided because kernel modules may add devices (sit0, tunl0, ...) to a new namespace, and
those devices are numbered from 2.
"""

_DISCARD_PORT = 9
_FREEBIND = {4: (socket.IPPROTO_IP, 15), 6: (socket.IPPROTO_IPV6, 78)}
"""The level and number of IP_FREEBIND and IPV6_FREEBIND."""
_FRAGMENT_HEADER, _UDP_HEADER = 8, 8
PORTLESS_HEADER = bytes(_UDP_HEADER)
"""Padding that replaces the UDP header in protocols without ports, to keep sizes and offsets the same."""
_TAPS = {4: (ethernet.ETHERTYPE_IPV4, UDP_TO_GROUPS), 6: (ethernet.ETHERTYPE_IPV6, UDP6_TO_GROUPS)}


def index_of(host: PlanHost) -> int:
    """Return the index of a host's interface in the current thread's namespace."""
    return socket.if_nametoindex(interface_of(host))


def open_sender(
    version: int, hops: int, index: int, port: int = 0, source: Address | None = None
) -> socket.socket:
    """Open a socket that sends multicast through an interface, with a TTL of ``hops`` and loopback disabled.

    Other sockets may share the source ``port``. If ``port`` is 0, the kernel selects a port.
    Without a ``source``, the kernel selects the source address.
    """
    sock = socket.socket(FAMILIES[version], socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
    if port:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    if source is not None:
        _bind(sock, source, port, index)
    elif port:
        sock.bind(("", port))
    groups.send_groups_via(sock, version, InterfaceSelector(index=index), hops=hops, loop=False)
    return sock


def open_raw_sender(version: int, index: int, *, loops_back: bool = True) -> socket.socket:
    """Open a raw socket that sends complete IP packets through an interface.

    For IPv6, the zone of the destination address selects the interface.
    """
    sock = socket.socket(FAMILIES[version], socket.SOCK_RAW, socket.IPPROTO_RAW)
    if version == 4:
        groups.send_groups_via(sock, version, InterfaceSelector(index=index), loop=loops_back)
    else:
        sock.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_LOOP, loops_back)
    return sock


def open_receiver(address: Address, port: int, index: int) -> socket.socket:
    """Open a UDP socket that is bound to a group address or a local address, without joining any group.

    If the address is a group address or 0.0.0.0, other sockets may bind the same address and port. corosync
    allows this too, so that mcfirst can run alongside it.
    """
    sock = socket.socket(FAMILIES[address.version], socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
    grow_buffer(sock)
    if address.is_multicast or address.is_unspecified:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    if address.version == 6:
        sock.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
    groups.receive_only_joined(sock, address.version)
    _bind(sock, address, port, index)
    return sock


def _bind(sock: socket.socket, address: Address, port: int, index: int) -> None:
    """Bind a socket, even if duplicate address detection for the address has not finished."""
    sock.setsockopt(*_FREEBIND[address.version], 1)
    sock.bind(sockaddr(address, port, index))


def open_portless_sender(
    version: int, hops: int, index: int, protocol: int, source: Address | None = None
) -> socket.socket:
    """Open a socket like ``open_sender`` for an IP protocol without ports. The kernel adds the IP header."""
    sock = _open_portless(version, protocol)
    if source is not None:
        _bind(sock, source, 0, index)
    groups.send_groups_via(sock, version, InterfaceSelector(index=index), hops=hops, loop=False)
    return sock


def open_portless_receiver(address: Address, protocol: int, index: int) -> socket.socket:
    """Open a socket like ``open_receiver`` for an IP protocol without ports.

    Packets arrive after the host's firewall has accepted them. See ``portless_payload`` for their format.
    """
    sock = _open_portless(address.version, protocol)
    grow_buffer(sock)
    _bind(sock, address, 0, index)
    return sock


def _open_portless(version: int, protocol: int) -> socket.socket:
    sock = socket.socket(FAMILIES[version], socket.SOCK_RAW | socket.SOCK_NONBLOCK, protocol)
    groups.receive_only_joined(sock, version)
    return sock


def portless_payload(packet: bytes, version: int) -> bytes:
    """Return the payload of a packet that was read from a socket opened by ``open_portless_receiver``.

    A raw socket returns the IP header for IPv4 but not for IPv6.
    """
    return packet[payload_at(packet, version) if version == 4 else len(PORTLESS_HEADER) :]


def change_membership(
    sock: socket.socket,
    group: Address,
    via: InterfaceSelector,
    *,
    joined: bool,
    sources: Iterable[Address] | None,
) -> None:
    """Join or leave a multicast group on a socket.

    The membership applies to the given ``sources``, or to any source if ``sources`` is None. ``via`` selects
    the interface and must contain the host's address.
    """
    if sources is None:
        groups.change_membership(sock, group, InterfaceSelector(index=via.index), joined=joined)
        return
    for source in sources:
        if source != via.address:
            groups.change_membership(sock, group, via, joined=joined, source=source)


def set_socket_limits(host: PlanHost) -> None:
    """Set how many groups and sources an IPv4 socket of this namespace may join, if a host specifies that."""
    if host.most_memberships:
        Path("/proc/sys/net/ipv4/igmp_max_memberships").write_text(
            str(host.most_memberships), encoding="ascii"
        )
    if host.most_sources != MAX_SOURCES_PER_SOCKET[4]:
        Path("/proc/sys/net/ipv4/igmp_max_msf").write_text(str(host.most_sources), encoding="ascii")


def announce(interface: str) -> None:
    """Broadcast one datagram so that the switches learn a host's MAC address before the host receives
    traffic.

    Neighbour entries in a lab are permanent, so there is no address resolution traffic from which the
    switches could learn. Without the broadcast, unicast to a host that has never transmitted would be flooded
    to every port.
    """
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, interface.encode())
        with suppress(OSError):  # the host's port may initially be down
            sock.sendto(b"", ("255.255.255.255", _DISCARD_PORT))


def overflows() -> int:
    """Return how many datagrams the UDP sockets in this namespace have dropped on buffer overflow."""
    return snmp_counter("Udp", "RcvbufErrors")


def snmp_counter(protocol: str, name: str) -> int:
    """Return the sum of a protocol's IPv4 and IPv6 counters in this namespace."""
    rows = _read_rows("snmp", f"{protocol}:")
    total = int(rows[1][rows[0].index(name)]) if rows else 0
    return total + sum(int(value) for _, value in _read_rows("snmp6", f"{protocol}6{name}"))


def _read_rows(file: str, prefix: str) -> list[list[str]]:
    return [line.split() for line in read_table(file).splitlines() if line.startswith(prefix)]


def frames_received(interfaces: Iterable[str]) -> int:
    """Return the number of frames that the given interfaces in the current namespace have received."""
    lines = read_table("dev").splitlines()[2:]
    counts = {name.strip(): row.split() for name, _, row in (line.partition(":") for line in lines)}
    return sum(int(counts[name][1]) for name in interfaces)


def open_tap(version: int, interface: str) -> socket.socket:
    """Open a packet socket that captures an interface's incoming IPv4 or IPv6 multicast datagrams.

    Datagrams are captured whether or not the host has joined their group. Captured packets start at the IP
    header and are truncated to 128 bytes.
    """
    ethertype, program = _TAPS[version]
    sock = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK, 0)
    attach(sock, program)
    grow_buffer(sock)
    sock.bind((interface, ethertype))
    return sock


def payload_at(packet: bytes, version: int) -> int:
    """Return the offset of the UDP payload in an IP packet that was read from a packet capture socket."""
    if version == 4:
        return (packet[0] & 0x0F) * 4 + _UDP_HEADER
    fragment = _FRAGMENT_HEADER if packet[6] == ipv6.PROTOCOL_FRAGMENT else 0
    return ipv6.HEADER.size + fragment + _UDP_HEADER
