"""The nftables match conditions shared by the rules of emulated switches and of lossy links.

A condition is the beginning of a rule, to which a verdict is appended. Conditions are valid in the bridge and
netdev families. Unless documented otherwise, an IPv4 or IPv6 condition assumes that an earlier condition or
rule has already excluded packets of other protocols.
"""

from _mcast.net.wire.ethernet import multicast_mac
from _mcast.net.wire.mld import ALL_NODES
from .nft import Base, Cmp, Meta, Rule, compare, mask, meta, payload

ETHERTYPE_IPV4 = b"\x08\x00"
ETHERTYPE_IPV6 = b"\x86\xdd"
IPV4_PROTOCOL = (9, 1)
IPV4_SOURCE, IPV4_DESTINATION = (12, 4), (16, 4)
IPV6_SOURCE, IPV6_DESTINATION = (8, 16), (24, 16)
MAC_SOURCE, MAC_DESTINATION = (6, 6), (0, 6)
ARP_SENDER = (14, 4)
_IPPROTO_IGMP = b"\x02"
_IPPROTO_ICMPV6 = b"\x3a"
_ICMPV6_TYPE = (0, 1)
_IPV4_GROUPS = (payload(IPV4_DESTINATION), mask(b"\xf0\x00\x00\x00"))

IPV4: Rule = (meta(Meta.NFT_META_PROTOCOL), compare(ETHERTYPE_IPV4))
IPV6: Rule = (meta(Meta.NFT_META_PROTOCOL), compare(ETHERTYPE_IPV6))
ARP: Rule = (meta(Meta.NFT_META_PROTOCOL), compare(b"\x08\x06"))

LAST_HOP: tuple[Rule, Rule] = (
    (*IPV4, payload((8, 1)), compare(b"\x01")),
    (*IPV6, payload((7, 1)), compare(b"\x01")),
)
"""Two nftables conditions, one for IPv4 and one for IPv6, that match a TTL or hop limit of 1.

Both conditions check the network protocol themselves, so they can be applied to any packet.
"""

IGMP: Rule = (*IPV4, payload(IPV4_PROTOCOL), compare(_IPPROTO_IGMP))
"""An nftables condition that matches every IGMP packet, regardless of its destination.

The condition checks the network protocol itself, so it can be applied to any packet.
"""

# The kernel walks the extension headers to find the transport header, so a message matches with or without
# the hop-by-hop header that carries the router alert (RFC 3810 section 5).
_ICMPV6: Rule = (*IPV6, meta(Meta.NFT_META_L4PROTO), compare(_IPPROTO_ICMPV6))
_TYPE = payload(_ICMPV6_TYPE, base=Base.TRANSPORT)
MLD: tuple[Rule, Rule] = (
    (*_ICMPV6, _TYPE, compare(b"\x82", Cmp.NFT_CMP_GTE), compare(b"\x84", Cmp.NFT_CMP_LTE)),
    (*_ICMPV6, _TYPE, compare(b"\x8f")),
)
"""Two nftables conditions that together match all MLD messages: ICMPv6 types 130 to 132, and type 143.

Both conditions check the network protocol themselves, so they can be applied to any packet.
"""

NEIGHBOUR_DISCOVERY: Rule = (
    *_ICMPV6,
    _TYPE,
    compare(b"\x87", Cmp.NFT_CMP_GTE),
    compare(b"\x88", Cmp.NFT_CMP_LTE),
)
"""An nftables condition for any packet that matches neighbour solicitations and advertisements."""

NOT_TO_IPV4_GROUP: Rule = (*_IPV4_GROUPS, compare(b"\xe0\x00\x00\x00", Cmp.NFT_CMP_NEQ))
NOT_TO_IPV6_GROUP: Rule = (payload((24, 1)), compare(b"\xff", Cmp.NFT_CMP_NEQ))

TO_IPV4_LINK: Rule = (payload((16, 3)), compare(b"\xe0\x00\x00"))
"""An nftables condition that matches IPv4 packets sent to the link-local multicast range 224.0.0.0/24."""
TO_IPV6_NODES: Rule = (payload(IPV6_DESTINATION), compare(ALL_NODES.packed))
"""An nftables condition that matches IPv6 packets sent to the all-nodes address ff02::1."""
TO_IPV6_LINK: tuple[Rule, ...] = tuple(
    (payload((24, 2)), mask(b"\xff\x0f"), compare(bytes((0xFF, scope)))) for scope in range(3)
)
"""The nftables conditions that match IPv6 multicast with link-local or narrower scope (RFC 4291 section 2.7).

There is one condition for each scope.
"""

# The same conditions, based on the group's MAC address (RFC 1112 section 6.4, RFC 2464 section 7).
TO_IPV4_LINK_MAC: Rule = (payload((0, 5), base=Base.LINK), compare(b"\x01\x00\x5e\x00\x00"))
TO_IPV6_NODES_MAC: Rule = (payload(MAC_DESTINATION, base=Base.LINK), compare(multicast_mac(ALL_NODES)))
NOT_TO_IPV4_GROUP_MAC: Rule = (
    payload((0, 3), base=Base.LINK),
    compare(b"\x01\x00\x5e", Cmp.NFT_CMP_NEQ),
)
NOT_TO_IPV6_GROUP_MAC: Rule = (payload((0, 2), base=Base.LINK), compare(b"\x33\x33", Cmp.NFT_CMP_NEQ))
