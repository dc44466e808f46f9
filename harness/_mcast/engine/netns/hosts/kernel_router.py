"""Program the kernel's multicast forwarding from a router's routes, as smcroute does.

The kernel forwards each (source, group) pair from one interface, and applies the router's firewall, reverse
path filter and queueing disciplines. The structures are those of linux/mroute.h and linux/mroute6.h.
"""

import socket
import struct
from collections.abc import Mapping, Sequence
from contextlib import suppress
from ipaddress import IPv4Address, IPv6Address
from pathlib import Path

from _mcast.net.sockets.loop import Loop
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import PlanHost
from _mcast.plan.types.routing import PlanRoute, Routing
from ..linux.sockets import index_of

_MAX_INTERFACES = 32
"""MAXVIFS and MAXMIFS."""
_INIT, _ADD_INTERFACE, _ADD_ENTRY = 200, 202, 204
"""MRT_INIT, MRT_ADD_VIF and MRT_ADD_MFC. Their IPv6 counterparts have the same numbers."""
_USE_IFINDEX = 0x8
_NO_ENTRY = 1
"""IGMPMSG_NOCACHE and MRT6MSG_NOCACHE, with which the kernel requests a forwarding entry."""
_NOT_FORWARDED = 255

_VIFCTL = struct.Struct("=HBBIi4x")
_MFCCTL = struct.Struct(f"=4s4sH{_MAX_INTERFACES}s18x")
_IGMPMSG = struct.Struct("=8xBBBx4s4s")
_MIF6CTL = struct.Struct("=HBBH6x")
_MF6CCTL = struct.Struct("=8x16s4x8x16s4xH2xI28x")
_MRT6MSG = struct.Struct("=BBH4x16s16s")

_SOCKETS = {4: (socket.AF_INET, socket.IPPROTO_IGMP), 6: (socket.AF_INET6, socket.IPPROTO_ICMPV6)}
_LEVELS = {4: socket.IPPROTO_IP, 6: socket.IPPROTO_IPV6}
_INTERFACE_TABLES = {4: "ip_mr_vif", 6: "ip6_mr_vif"}
_READ_BYTES = 128


def can_forward(version: int, interfaces: Sequence[PlanHost], routes: Sequence[PlanRoute]) -> bool:
    """Return whether the kernel can apply a router's routes for one IP version."""
    # Linux ignores the threshold of an IPv6 interface (ip6mr_mfc_add in net/ipv6/ip6mr.c).
    if version == 6 and any(route.ttl_threshold > 1 and route.applies_to(6) for route in routes):
        return False
    has_routing = Path("/proc/thread-self/net", _INTERFACE_TABLES[version]).exists()
    return has_routing and len(interfaces) <= _MAX_INTERFACES


class KernelRouter:
    """The multicast routing socket of one router and IP version. Create it in the router's namespace."""

    def __init__(self, version: int, interfaces: Sequence[PlanHost], routing: Routing, loop: Loop) -> None:
        self._version = version
        self._names = [host.name for host in interfaces]
        self._routing = routing
        self._loop = loop
        self._ingress: dict[Address, dict[Address, str]] = {}
        """The ingress interface of each forwarding entry, by group and source."""
        family, protocol = _SOCKETS[version]
        self._socket = socket.socket(family, socket.SOCK_RAW | socket.SOCK_NONBLOCK, protocol)
        loop.watch(self._socket.fileno(), self._read)
        self._socket.setsockopt(_LEVELS[version], _INIT, 1)
        for number, host in enumerate(interfaces):
            if version == 4:
                request = _VIFCTL.pack(number, _USE_IFINDEX, 1, 0, index_of(host))
            else:
                request = _MIF6CTL.pack(number, 0, 1, index_of(host))
            self._socket.setsockopt(_LEVELS[version], _ADD_INTERFACE, request)

    def add_entry(self, source: Address, group: Address, ingress: str) -> None:
        """Forward a source's datagrams to a group if they arrive on the interface ``ingress``."""
        self._ingress.setdefault(group, {})[source] = ingress
        thresholds = self._routing.thresholds(ingress, group, source)
        request = self._entry(source, group, self._names.index(ingress), thresholds)
        self._socket.setsockopt(_LEVELS[self._version], _ADD_ENTRY, request)

    def update_entries(self, group: Address | None) -> None:
        """Replace the egress interfaces in the entries of a group, or of all groups if it is None."""
        for changed in self._ingress if group is None else (group,):
            for source, ingress in self._ingress.get(changed, {}).items():
                self.add_entry(source, changed, ingress)

    def _entry(self, source: Address, group: Address, ingress: int, thresholds: Mapping[str, int]) -> bytes:
        if self._version == 4:
            ttls = bytes(thresholds.get(name, _NOT_FORWARDED) for name in self._names)
            return _MFCCTL.pack(source.packed, group.packed, ingress, ttls)
        exits = sum(1 << self._names.index(name) for name in thresholds)
        return _MF6CCTL.pack(source.packed, group.packed, ingress, exits)

    def _read(self) -> None:
        with suppress(BlockingIOError):
            while True:
                self._answer(self._socket.recv(_READ_BYTES))

    def _answer(self, message: bytes) -> None:
        """Add the entry that a message from the kernel requests. The socket also receives IGMP or ICMPv6."""
        if self._version == 4 and len(message) >= _IGMPMSG.size:
            kind, protocol, ingress, source, group = _IGMPMSG.unpack_from(message)
            if kind == _NO_ENTRY and protocol == 0:
                self.add_entry(IPv4Address(source), IPv4Address(group), self._names[ingress])
        elif self._version == 6 and len(message) >= _MRT6MSG.size:
            icmp_type, kind, ingress, source, group = _MRT6MSG.unpack_from(message)
            if kind == _NO_ENTRY and icmp_type == 0 and ingress < len(self._names):
                self.add_entry(IPv6Address(source), IPv6Address(group), self._names[ingress])

    def close(self) -> None:
        """Close the socket, which removes the interfaces and the entries."""
        self._loop.unwatch_and_close(self._socket)
