"""List the interface addresses in the thread's current network namespace.

This uses a read-only rtnetlink request (RFC 3549, rtnetlink(7)), which requires no privileges.
"""

from __future__ import annotations

import socket
from collections.abc import Iterator
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Network, IPv6Address, ip_address

from ..wire.membership import Address
from .rtnetlink import ADDRESS_BODY, dump, parse_attributes

_RTM_GETADDR, _RTM_NEWADDR = 22, 20
_IFA_ADDRESS, _IFA_LOCAL, _IFA_BROADCAST = 1, 2, 4
_LONGEST_WITH_BROADCAST = 30
"""The longest IPv4 prefix length for which a network has a broadcast address.

Point-to-point /31 networks have no broadcast address (RFC 3021).
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class OwnAddress:
    """An address of a local interface, with the broadcast address of its network where applicable.

    If no broadcast address is configured, ``broadcast`` is the last address of the network, which the kernel
    treats as broadcast anyway.
    """

    address: Address
    index: int
    prefix_length: int
    broadcast: IPv4Address | None = None


def own_addresses() -> tuple[OwnAddress, ...]:
    """Return the addresses of all network interfaces. Raises OSError if the netlink request fails."""
    body = ADDRESS_BODY.pack(socket.AF_UNSPEC, 0, 0, 0, 0)
    found = list[OwnAddress]()
    for message in dump(_RTM_GETADDR, body, _RTM_NEWADDR, "interface addresses"):
        found += _address(message)
    return tuple(found)


def _address(message: bytes) -> Iterator[OwnAddress]:
    """Yield the address in an RTM_NEWADDR message, or nothing if it is not an IP address."""
    family, prefix_length, _, _, index = ADDRESS_BODY.unpack_from(message)
    if family not in (socket.AF_INET, socket.AF_INET6):
        return
    values = parse_attributes(message[ADDRESS_BODY.size :])
    packed = values.get(_IFA_LOCAL) or values.get(_IFA_ADDRESS)  # IFA_LOCAL is a tunnel's local end
    if packed is not None:
        address = ip_address(packed)
        yield OwnAddress(
            address=address,
            index=index,
            prefix_length=prefix_length,
            broadcast=_broadcast(address, prefix_length, values.get(_IFA_BROADCAST)),
        )


def _broadcast(address: Address, prefix_length: int, configured: bytes | None) -> IPv4Address | None:
    if configured is not None:
        return IPv4Address(configured)
    if isinstance(address, IPv6Address) or prefix_length > _LONGEST_WITH_BROADCAST:
        return None
    return IPv4Network((address, prefix_length), strict=False).broadcast_address
