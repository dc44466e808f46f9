"""A structured representation of a packet for evaluation by a host's firewall.

The representation contains the fields that firewall rules can test, including the fields that the kernel
derives: address types (the FIB's local table, ipv6_addr_type), the frame type and the connection state. This
module does not depend on the representation of rules.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from enum import Enum
from ipaddress import IPv4Address, IPv4Interface, IPv6Interface

from _mcast.net.wire.membership import Address

ICMP, IGMP, TCP, UDP, ICMPV6, VRRP = 1, 2, 6, 17, 58, 112
"""IANA numbers of the protocols that occur in a simulated network."""
INTERFACE = "eth0"
"""The name of a simulated host's only network interface apart from ``lo``."""
LOOPBACK = "lo"
"""The interface of the packets that a host sends to one of its own addresses."""
OwnAddress = IPv4Interface | IPv6Interface

UNTRACKED_ICMPV6 = frozenset({130, 131, 132, 133, 134, 135, 136, 137, 143})
"""The ICMPv6 types of MLD and neighbour discovery, which conntrack does not track.

See nf_conntrack_proto_icmpv6.c in Linux.
"""


class Direction(Enum):
    """The direction of a packet through a host's network stack."""

    IN = "in"
    OUT = "out"


class ConntrackState(Enum):
    """The connection tracking state of a packet."""

    NEW = "new"
    ESTABLISHED = "established"
    RELATED = "related"
    INVALID = "invalid"
    UNTRACKED = "untracked"


class AddressType(Enum):
    """The type of an address from a host's point of view, as in nft's ``fib`` and iptables' ``addrtype``."""

    UNICAST = "unicast"
    LOCAL = "local"
    BROADCAST = "broadcast"
    MULTICAST = "multicast"
    UNSPEC = "unspec"


class LinkType(Enum):
    """The link-layer destination type of a frame. Outgoing packets have the type HOST."""

    HOST = "host"
    BROADCAST = "broadcast"
    MULTICAST = "multicast"


@dataclass(frozen=True, slots=True, kw_only=True)
class Packet:
    """A packet that a host receives or sends through its network stack.

    Packet sockets bypass the firewall. The frames they send (routers, emulated hosts, forged packets) are
    never filtered, and they receive frames before filtering.

    ``protocol`` is the upper-layer protocol, and ``message_type`` is the first octet of an IGMP, ICMP or
    ICMPv6 message. ``size`` includes the IP header, and ``hops`` is the TTL or hop limit. ``hop_by_hop`` is
    true if an IPv6 hop-by-hop header precedes the payload, as MLD requires. ``fragments`` lists the IP packet
    sizes of a fragmented datagram.
    """

    protocol: int
    source: Address
    destination: Address
    source_port: int | None = None
    destination_port: int | None = None
    message_type: int | None = None
    message_code: int = 0
    hops: int = 1
    size: int = 0
    interface: str = INTERFACE
    hop_by_hop: bool = False
    fragments: tuple[int, ...] = ()
    on_older_kernel: bool = False
    """Whether nft reads unrelated bytes as the ports of later fragments, as on Linux 6.1 to 6.18."""
    state: ConntrackState | None = None
    """The conntrack state of the packet. None selects the default state for a packet that is not a reply.

    Multicast datagrams are always in the state NEW, because a reply would have to come from the group
    address.
    """

    @property
    def version(self) -> int:
        """The IP version, 4 or 6."""
        return self.destination.version

    @property
    def tracked_state(self) -> ConntrackState:
        """The connection tracking state of the packet after conntrack has processed it."""
        if self.state is not None:
            return self.state
        if self.protocol == ICMPV6 and self.message_type in UNTRACKED_ICMPV6:
            return ConntrackState.UNTRACKED
        return ConntrackState.NEW


def is_established(direction: Direction, passes_first: Callable[[Direction], bool | None]) -> bool | None:
    """Return whether conntrack treats a packet as a reply if both ends send from and to the same port.

    This requires a first packet in the opposite direction. ``passes_first`` returns whether that packet
    passes the firewall of its sender (OUT) or of its receiver (IN). None means that a result is unknown.
    """
    # A host tracks its own packet as soon as it is sent, but a peer's packet must pass both firewalls.
    steps = (Direction.OUT, Direction.IN) if direction is Direction.OUT else (Direction.OUT,)
    results = [passes_first(step) for step in steps]
    return False if False in results else None if None in results else True


def address_type(address: Address, own: Sequence[OwnAddress]) -> AddressType:
    """Return the type of an address for a host that has the addresses ``own`` on its interface."""
    if address.is_multicast:
        return AddressType.MULTICAST
    if isinstance(address, IPv4Address):
        if int(address) >> 24 == 0 or int(address) == 0xFFFFFFFF:
            return AddressType.BROADCAST
        if any(
            address == interface.network.broadcast_address and interface.network.prefixlen < 31
            for interface in own
        ):
            return AddressType.BROADCAST
    elif address.is_unspecified:
        return AddressType.UNSPEC
    return (
        AddressType.LOCAL
        if address.is_loopback or any(address == interface.ip for interface in own)
        else AddressType.UNICAST
    )


def link_type(packet: Packet, direction: Direction, own: Sequence[OwnAddress]) -> LinkType:
    """Return the link-layer packet type as firewall rules see it.

    Outgoing packets always have the type HOST, because their type has not been determined yet.
    """
    if direction is Direction.IN:
        kind = address_type(packet.destination, own)
        if kind is AddressType.MULTICAST:
            return LinkType.MULTICAST
        if kind is AddressType.BROADCAST:
            return LinkType.BROADCAST
    return LinkType.HOST
