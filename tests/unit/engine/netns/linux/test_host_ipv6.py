"""IPv6 addresses as messages, and where a datagram's payload begins behind the headers of either family."""

from ipaddress import IPv4Address, IPv6Address, IPv6Interface

from pyroute2.netlink.rtnl.ifaddrmsg import ifaddrmsg

from _mcast.engine.netns.linux import host_ipv6, sockets
from _mcast.engine.netns.linux.host_ipv6 import HostIPv6
from _mcast.net.sockets.groups import sockaddr
from _mcast.net.wire import ipv6

HOST = HostIPv6(link_local=IPv6Address("fe80::12"), address=IPv6Address("fd77::12"), prefix_length=48)
NODAD = 0x02
UDP = 17


def decoded(message: bytearray) -> ifaddrmsg:
    found = ifaddrmsg(bytes(message))
    found.decode()
    return found


def test_host_gets_both_addresses_without_duplicate_address_detection() -> None:
    first, second = (decoded(message) for message in host_ipv6.addresses(2, HOST))
    assert (first.get_attr("IFA_ADDRESS"), first["prefixlen"]) == ("fe80::12", 64)
    assert (second.get_attr("IFA_ADDRESS"), second["prefixlen"]) == ("fd77::12", 48)
    assert {(one["index"], one["flags"], one["family"]) for one in (first, second)} == {(2, NODAD, 10)}


def test_address_can_be_removed() -> None:
    interface = IPv6Interface("fe80::1/64")
    kinds = {
        gone: decoded(host_ipv6.address(2, interface, gone=gone))["header"]["type"] for gone in (False, True)
    }
    assert kinds == {False: 20, True: 21}


def test_payload_offset_skips_all_headers() -> None:
    four = bytearray([0x46]) + bytearray(100)
    assert sockets.payload_at(four, 4) == 24 + 8
    packet = ipv6.Ipv6Packet(
        source=HOST.address, destination=IPv6Address("ff15::1"), protocol=UDP, hop_limit=1, payload=bytes(60)
    )
    six = bytearray(ipv6.encode(packet))
    assert sockets.payload_at(six, 6) == 40 + 8
    six[6] = 44  # as the first fragment
    assert sockets.payload_at(six, 6) == 40 + 8 + 8


def test_link_local_socket_address_includes_scope_id() -> None:
    assert sockaddr(IPv4Address("239.192.0.1"), 5405, 2) == ("239.192.0.1", 5405)
    assert sockaddr(IPv6Address("ff02::1"), 5405, 2) == ("ff02::1", 5405, 0, 2)
