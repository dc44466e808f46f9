"""Readable MAC and IPv4 addresses that contain the decimal digits of the device number.

Node 12 is 02:00:00:00:12:6b and 10.77.0.12. In a /22 or larger subnet, the last block of 256 addresses is
reserved for routers. Switches use the preceding blocks in descending order, 254 addresses per block. In a
smaller subnet, router and switch addresses count down from the end of the subnet.

All MAC addresses are locally administered, which IEEE 802 indicates by the second bit of the first byte.
"""

from dataclasses import dataclass
from hashlib import sha256
from ipaddress import IPv4Address, IPv4Network

_BLOCK_SIZE = 256
_HOSTS_PER_BLOCK = 254
"""The number of usable addresses in a block of 256, excluding the addresses that end in 0 or 255."""
_TYPICAL_PREFIX = 24
_WIDE = 22
"""The longest subnet prefix length at which routers and switches get their own blocks of 256 addresses.

In a smaller subnet, such blocks would take up too much of the address space that nodes need.
"""


def node_mac(number: int) -> str:
    """Return the MAC address of a node, e.g. 02:00:00:12:34:03 for node 1234.

    A bond hashes the last byte together with the IP address. That byte is pseudo-random, because a byte that
    followed the node number would cancel the IP address, and all traffic would use one member link.
    """
    return _mac("02", f"{number:08d}{sha256(b'%d' % number).hexdigest()[:2]}")


def router_mac(number: int) -> str:
    """Return the MAC address of a router, e.g. 02:0a:00:00:00:01 for router 1."""
    return _mac("020a", f"{number:08d}")


def switch_mac(number: int) -> str:
    """Return the MAC address of a switch, e.g. 02:5c:00:00:00:03 for switch 3."""
    return _mac("025c", f"{number:08d}")


def port_mac(switch: int, port: int) -> str:
    """Return the MAC address of a switch port, e.g. 02:5d:00:03:00:12 for port 12 of switch 3."""
    return _mac("025d", f"{switch:04d}{port:04d}")


def bond_mac(host: int, port: int) -> str:
    """Return the MAC address of a bond port, e.g. 02:b0:00:00:01:22 for port 2 of node 12's bond."""
    return _mac("02b0", f"{host:07d}{port % 10}")


def pass_through_mac(host: int, port: int) -> str:
    """Return the MAC address of a port of a host's pass-through device, e.g. 02:b1:00:00:12:02."""
    return _mac("02b1", f"{host:06d}{port % 100:02d}")


def mac_bytes(mac: str) -> bytes:
    """Convert a MAC address from text to six bytes."""
    return bytes.fromhex(mac.replace(":", ""))


def _mac(prefix: str, digits: str) -> str:
    text = prefix + digits
    return ":".join(text[at : at + 2] for at in range(0, 12, 2))


@dataclass(frozen=True, slots=True, kw_only=True)
class AddressPlan:
    """The layout of automatically assigned addresses in a subnet. Device numbers start at 1."""

    subnet: IPv4Network
    nodes: int
    routers: int
    switches: int

    @property
    def fits(self) -> bool:
        """Whether the node, router and switch ranges fit in the subnet without overlapping."""
        first, last = int(self.subnet.network_address), int(self.subnet.broadcast_address)
        if self._small:
            lowest = last - max(self._switch_offset(self.switches), self._router_offset(max(self.routers, 1)))
        else:
            blocks = max(-(-self.switches // _HOSTS_PER_BLOCK), 1)
            lowest = last - self._switch_offset((blocks - 1) * _HOSTS_PER_BLOCK + 1)
        nodes_fit = self.nodes == 0 or first + self._node_offset(self.nodes) < lowest
        return nodes_fit and lowest > first and (self._small or self.routers <= _HOSTS_PER_BLOCK)

    def node(self, number: int) -> IPv4Address:
        """Return a node's address, counting from 10.77.0.1 and skipping addresses that end in 0 or 255."""
        return _address(int(self.subnet.network_address) + self._node_offset(number))

    def router(self, number: int) -> IPv4Address:
        """Return a router's address, counting from 10.77.255.1."""
        return _address(int(self.subnet.broadcast_address) - self._router_offset(number))

    def switch(self, number: int) -> IPv4Address:
        """Return a switch's IPv4 address. Addresses start at 10.77.254.1 and continue at 10.77.253.1."""
        return _address(int(self.subnet.broadcast_address) - self._switch_offset(number))

    def _node_offset(self, number: int) -> int:
        block, place = (
            divmod(number - 1, _HOSTS_PER_BLOCK) if self.subnet.prefixlen <= 24 else (0, number - 1)
        )
        return block * _BLOCK_SIZE + place + 1

    def _router_offset(self, number: int) -> int:
        return number if self._small else _BLOCK_SIZE - 1 - number

    def _switch_offset(self, number: int) -> int:
        if self._small:
            return self.routers + number
        block, place = divmod(number - 1, _HOSTS_PER_BLOCK)
        return (block + 2) * _BLOCK_SIZE - 2 - place

    @property
    def _small(self) -> bool:
        return self.subnet.prefixlen > _WIDE

    def usable(self, address: IPv4Address) -> bool:
        """Return whether ``address`` is a valid host address in the subnet."""
        # A /31 has no network or broadcast address (RFC 3021).
        ends = (self.subnet.network_address, self.subnet.broadcast_address)
        is_reserved = address in ends and self.subnet.num_addresses > len(ends)
        return address in self.subnet and not is_reserved and _is_host_address(address)

    def is_in_other_subnet(self, address: IPv4Address) -> bool:
        """Return whether ``address`` is a valid host address outside the subnet."""
        return address not in self.subnet and _is_host_address(address)

    def describe_invalid_address(self, device: str, address: IPv4Address) -> str:
        """Return the error message for an address that is not a valid host address in the subnet."""
        cannot = f"{device} cannot use the address {address}"
        if not self.is_in_other_subnet(address):
            return f"{cannot}: it is not a host address in {self.subnet}"
        prefix = min(self.subnet.prefixlen, _TYPICAL_PREFIX)
        there = IPv4Network((address, prefix), strict=False)
        return (
            f'{cannot}: it is outside network.subnet ({self.subnet}); set "subnet: {there}" under "network"'
        )


def _is_host_address(address: IPv4Address) -> bool:
    return not (address.is_multicast or address.is_reserved or address.is_loopback or address.packed[0] == 0)


def _address(number: int) -> IPv4Address:
    """Convert an integer to an IPv4 address, clamping the integer to the valid range.

    A subnet that is too small is reported by a separate check.
    """
    return IPv4Address(min(max(number, 0), 2**32 - 1))
