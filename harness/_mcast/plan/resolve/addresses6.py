"""Readable IPv6 addresses that contain the decimal digits of the device number.

Node 12 is fd77::12 and router 1 is fd77::a:1. Link-local addresses are derived from the MAC address as Linux
does (RFC 4291 appendix A): node 12 is fe80::ff:fe00:126b, and switch 3 is fe80::5c:ff:fe00:3. Switches have
only a link-local address.
"""

from ipaddress import IPv6Address, IPv6Network

from .addresses import mac_bytes

_LINK_LOCAL = 0xFE80 << 112
_UNIVERSAL_BIT = 0x02
_ROUTERS = 0xA << 16


def link_local(mac: str) -> IPv6Address:
    """Return the link-local address for a MAC address, using modified EUI-64."""
    octets = mac_bytes(mac)
    identifier = bytes((octets[0] ^ _UNIVERSAL_BIT,)) + octets[1:3] + b"\xff\xfe" + octets[3:]
    return IPv6Address(_LINK_LOCAL | int.from_bytes(identifier, "big"))


def node6(subnet: IPv6Network, number: int) -> IPv6Address:
    """Return the IPv6 address of a node, e.g. fd77::1234 for node 1234."""
    return subnet.network_address + int(str(number), 16)


def router6(subnet: IPv6Network, number: int) -> IPv6Address:
    """Return the IPv6 address of a router, e.g. fd77::a:12 for router 12."""
    return subnet.network_address + _ROUTERS + int(str(number), 16)


def usable6(subnet: IPv6Network, address: IPv6Address) -> bool:
    """Return whether ``address`` is in the subnet and is not its Subnet-Router anycast address."""
    return address in subnet and address != subnet.network_address
