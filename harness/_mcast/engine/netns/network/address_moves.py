"""Move an address between the hosts of a lab, and announce its new MAC address."""

import socket
import struct
from contextlib import suppress
from ipaddress import ip_network

from _mcast.net.sockets.local_addresses import OwnAddress, own_addresses
from _mcast.net.wire.membership import Address
from _mcast.net.wire.mld import ALL_NODES
from _mcast.plan.types.connections import AddressMove
from _mcast.plan.types.devices import HostCommand
from _mcast.plan.types.model import Plan
from ..linux.interfaces import interface_of
from .devices import Devices

_ETHERTYPE_ARP = 0x0806
_ARP_REQUEST_HEADER = struct.pack("!HHBBH", 1, 0x0800, 6, 4, 1)
"""The hardware and protocol types and lengths for Ethernet and IPv4, and the operation (RFC 826)."""
_ADVERTISEMENT_HEADER = struct.pack("!BBHI", 136, 0, 0, 0x2000_0000)
"""A neighbour advertisement with the Override flag. The kernel adds the checksum (RFC 4861 section 4.4)."""
_TARGET_MAC_OPTION = bytes((2, 1))
_HOP_LIMIT = 255


def move_address(plan: Plan, devices: Devices, move: AddressMove) -> None:
    """Execute a ``move_address`` step. Raises RuleRejectedError if the kernel rejects a change."""
    address = move.address
    if move.old_owner:
        with devices.enter_host(move.old_owner):
            removals = [_removal(own) for own in own_addresses() if own.address == address]
        devices.run_commands(move.old_owner, removals)
    with devices.enter_host(move.new_owner):
        interface = _interface_in_subnet(address) or interface_of(plan.host(move.new_owner))
    words = ["ip", "address", "replace", f"{address}/{address.max_prefixlen}", "dev", interface]
    if address.version == 6:
        # A deprecated address is not selected as a source, like an IPv4 address without a subnet.
        words += ["nodad", "preferred_lft", "0"]
    devices.run_commands(move.new_owner, [HostCommand(tuple(words))])
    if move.is_announced:
        # A link that is down or a firewall rule loses the announcement, as on a real host.
        with devices.enter_host(move.new_owner), suppress(OSError):
            _announce(address, interface)


def _removal(own: OwnAddress) -> HostCommand:
    prefix = f"{own.address}/{own.prefix_length}"
    return HostCommand(("ip", "address", "del", prefix, "dev", socket.if_indextoname(own.index)))


def _interface_in_subnet(address: Address) -> str:
    for own in own_addresses():
        if address in ip_network((own.address, own.prefix_length), strict=False):
            return socket.if_indextoname(own.index)
    return ""


def _announce(address: Address, interface: str) -> None:
    """Send a gratuitous ARP (RFC 5227 section 2.3) or an unsolicited advertisement (RFC 4861, 7.2.6)."""
    with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, 0) as link:
        link.bind((interface, 0))
        mac = link.getsockname()[4]
        if address.version == 4:
            request = _ARP_REQUEST_HEADER + mac + address.packed + bytes(6) + address.packed
            link.sendto(request, (interface, _ETHERTYPE_ARP, 0, 0, b"\xff" * 6))
            return
    with socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6) as icmp:
        icmp.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, _HOP_LIMIT)
        icmp.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_LOOP, 0)
        advertisement = _ADVERTISEMENT_HEADER + address.packed + _TARGET_MAC_OPTION + mac
        icmp.sendto(advertisement, (str(ALL_NODES), 0, 0, socket.if_nametoindex(interface)))
