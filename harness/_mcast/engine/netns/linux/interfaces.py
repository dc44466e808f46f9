"""Find the interface that has a host's address, wherever the host's own commands have put the address.

Every function operates in the current thread's network namespace. This module must not import pyroute2,
because the kernel for virtual time loads it before /proc is mounted.
"""

import fcntl
import socket
import struct

from _mcast.net.sockets.local_addresses import own_addresses
from _mcast.net.sockets.rtnetlink import ADDRESS_BODY, HEADER, LINK_BODY, RTM_SETLINK, parse_attributes
from _mcast.net.wire.ethernet import MAC_LENGTH
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import PlanHost
from .netlink import NLM_F_ACK, NLM_F_DUMP, NetlinkSocket, encode_request
lazy from .link_states import get_link, get_links, link_attribute

MAX_BRIDGE_PORTS = 1023
"""The maximum number of ports on a Linux bridge (BR_MAX_PORTS - 1).

The kernel rejects the 1024th port with EXFULL.
"""
IGMPV2_REPORT_INTERVAL_MS = 10_000
IGMPV3_REPORT_INTERVAL_MS = 1_000
"""The kernel's default intervals between the unsolicited reports of an interface."""
_SIOCSIFFLAGS = 0x8914
_RTM_GETADDR = 22
_IFA_ADDRESS, _IFA_LOCAL = 1, 2
_IFA_F_DADFAILED, _IFA_F_TENTATIVE = 0x08, 0x40
_IFF_UP, _IFF_RUNNING, _IFF_LOWER_UP = 0x01, 0x40, 0x10000
_IFLA_ADDRESS, _IFLA_GSO_MAX_SEGS = 1, 40
_NUMBER_ATTRIBUTE = struct.Struct("=HHI")
_FIXED_PORT = 0x7F000003
"""A netlink port ID above all process IDs. A random ID would change the random timers of a seeded lab."""
LINK_CHANGES = 1
ADDRESS_CHANGES = (LINK_CHANGES, 5, 9)
"""The notification groups for changes to ``all_addresses``: RTNLGRP_LINK, _IPV4_IFADDR and _IPV6_IFADDR."""


def find_address(address: Address) -> tuple[int, bool]:
    """Return the index of the interface that has an address, and whether the address is still becoming ready.

    The index is 0 if no interface has the address. An address is not ready during duplicate address
    detection, or while its interface is up without a carrier. An interface that is up takes precedence.
    """
    found = (0, False)
    with NetlinkSocket() as netlink:
        request = encode_request(_RTM_GETADDR, NLM_F_DUMP, bytes(ADDRESS_BODY.size))
        for message in list(netlink.dump(request)):
            _, _, flags, _, index = ADDRESS_BODY.unpack_from(message, HEADER.size)
            values = parse_attributes(message[HEADER.size + ADDRESS_BODY.size :])
            if values.get(_IFA_LOCAL, values.get(_IFA_ADDRESS)) != address.packed or flags & _IFA_F_DADFAILED:
                continue
            if (link := _link_flags(netlink, index)) & _IFF_UP:
                return index, bool(flags & _IFA_F_TENTATIVE) or not link & _IFF_RUNNING
            found = (index, False)
    return found


def all_addresses() -> frozenset[bytes]:
    """Return the MAC, IPv4 and IPv6 addresses of all interfaces, in packed form."""
    found = {own.address.packed for own in own_addresses()}
    with NetlinkSocket() as netlink:
        for message in netlink.dump(get_links()):
            mac = link_attribute(message, _IFLA_ADDRESS)
            # Loopback interfaces have an address of zeros, and tunnels have an IP address here.
            if len(mac) == MAC_LENGTH and any(mac):
                found.add(mac)
    return frozenset(found)


def carriers(netlink: NetlinkSocket) -> dict[int, bool]:
    """Return whether each interface that is administratively up has a carrier, keyed by interface index."""
    links = (LINK_BODY.unpack_from(message, HEADER.size) for message in netlink.dump(get_links()))
    return {index: bool(flags & _IFF_LOWER_UP) for _, _, index, flags, _ in links if flags & _IFF_UP}


def is_up(interface: str) -> bool:
    """Return whether an interface is administratively up. Raises OSError if it does not exist."""
    with NetlinkSocket() as netlink:
        return bool(_link_flags(netlink, socket.if_nametoindex(interface)) & _IFF_UP)


def send_single_segments(interface: str) -> None:
    """Make the kernel divide offloaded TCP and UDP packets before it passes them to an interface.

    A veth or a bridge forwards an undivided packet regardless of the MTU, and a capture counts it only once.
    """
    body = LINK_BODY.pack(0, 0, socket.if_nametoindex(interface), 0, 0)
    body += _NUMBER_ATTRIBUTE.pack(_NUMBER_ATTRIBUTE.size, _IFLA_GSO_MAX_SEGS, 1)
    with NetlinkSocket(port=_FIXED_PORT) as netlink:
        netlink.request([encode_request(RTM_SETLINK, NLM_F_ACK, body)])


def _link_flags(netlink: NetlinkSocket, index: int) -> int:
    return int(LINK_BODY.unpack_from(netlink.ask(get_link(index)), HEADER.size)[3])


def interface_of(host: PlanHost) -> str:
    """Return the name of the interface that has a host's address, or else the name of the host's adapter."""
    for address in (host.address, host.address6) if host.has_linux_state else ():
        if address is not None and (index := find_address(address)[0]):
            return socket.if_indextoname(index)
    return host.interface


def bring_up_loopback() -> None:
    """Bring up ``lo``, without which a host cannot reach its own addresses."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
        fcntl.ioctl(sock, _SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", _IFF_UP))
