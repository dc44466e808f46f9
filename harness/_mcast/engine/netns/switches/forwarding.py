"""The nftables sets and rules of an emulated switch, for each network layer.

IPv4 (IGMP) and IPv6 (MLD) are independent (RFC 4541 section 3), so each has separate sets and a separate
chain. The functions here are pure: they translate forwarding decisions to rules and set keys, which
``DataPlane`` writes to the kernel.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from enum import Enum
from typing import assert_never

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import FilterMode, SourceFilter, Unregistered
from _mcast.net.protocols.membership import Entry
from _mcast.net.protocols.snooping_config import PLAIN_FORWARDING, ForwardingSettings, Lookup
from _mcast.net.protocols.storm_control import PortLimit
from _mcast.net.wire.ethernet import MAC_LENGTH, multicast_mac
from _mcast.net.wire.membership import Address
from ..linux import matches
from ..linux.messages import name_field
from ..linux.nft import (
    ACCEPT,
    DROP,
    Base,
    Expression,
    Meta,
    Regs,
    Rule,
    SetKind,
    compare,
    faster_than,
    in_set,
    meta,
    payload,
    verdict,
)

SetKey = tuple[str, bytes]
"""An nftables set element, identified by the set's name and the element's key."""

_TYPE_IPV4, _TYPE_IPV6, _TYPE_MAC, _TYPE_IFNAME = 7, 8, 9, 41
_TYPE_BITS = 6
"""The number of bits that nft(8) uses for the type of each field in a concatenated set key."""
_PACKET_MULTICAST = b"\x02"
"""PACKET_MULTICAST from linux/if_packet.h. Broadcasts have a separate packet type."""
_HOST_ENDIAN, _BIG_ENDIAN = 1, 2
_NAME_LENGTH = 16
_MAC_FIELD = 8
"""The size, in octets, of a MAC address in a concatenated nftables set key.

Each field of such a key is padded to a whole number of four-octet registers.
"""


class SetName(Enum):
    """The nftables sets that hold a switch's forwarding state.

    Each value is the set's name in the table. The IPv6 sets add the suffix 6.
    """

    MEMBERS = "members"
    """The set of (port, group) pairs for ports that receive the group from every source that is
    not excluded.
    """
    SOURCES = "sources"
    """The set of (port, group, source) tuples for ports that receive the group from a specific source."""
    REFUSED = "refused"
    """The set of (port, group, source) tuples for sources that are excluded on a port."""
    GROUPS = "groups"
    """The name of the nftables set that contains the registered groups.

    A group is registered if it has at least one member.
    """
    MEMBER_MACS = "member_macs"
    """The set of (port, multicast MAC address) pairs for member ports, used by a switch that forwards by MAC
    address.
    """
    GROUP_MACS = "group_macs"
    ROUTERS = "routers"


@dataclass(frozen=True, slots=True, kw_only=True)
class LayerForwarding:
    """A switch's forwarding mode for either IPv4 or IPv6 multicast.

    Without ``snooping``, all multicast is flooded.
    """

    snooping: bool = False
    unregistered: Unregistered = Unregistered.FLOOD
    settings: ForwardingSettings = PLAIN_FORWARDING


@dataclass(frozen=True, slots=True, kw_only=True)
class Layer:
    """The properties of IPv4 or IPv6 that are needed to build a switch's nftables rules.

    The properties include the offsets of the addresses in the header, and conditions for the traffic that
    snooping never restricts. ``always`` matches the groups that are flooded regardless of the snooping
    tables, and ``always_by_mac`` is the equivalent for a switch that forwards by MAC address. ``link_groups``
    matches link-local groups. ``not_to_group`` and ``not_to_group_mac`` match packets that are not multicast.
    """

    dialect: Dialect
    suffix: str
    ethertype: bytes
    address_type: int
    address_length: int
    source: tuple[int, int]
    destination: tuple[int, int]
    source_register: Regs
    traps: tuple[Rule, ...]
    always: tuple[Rule, ...]
    always_by_mac: tuple[Rule, ...]
    link_groups: tuple[Rule, ...]
    not_to_group: Rule
    not_to_group_mac: Rule

    def name(self, kind: SetName) -> str:
        """Return the name of the given nftables set for this IP version."""
        return f"{kind.value}{self.suffix}"

    @property
    def chain(self) -> str:
        """The name of the nftables chain that filters the packets of this IP version."""
        return f"{self.dialect.value}_acl"


LAYERS = {
    Dialect.IGMP: Layer(
        dialect=Dialect.IGMP,
        suffix="",
        ethertype=matches.ETHERTYPE_IPV4,
        address_type=_TYPE_IPV4,
        address_length=4,
        source=matches.IPV4_SOURCE,
        destination=matches.IPV4_DESTINATION,
        source_register=Regs.NFT_REG32_05,
        traps=(matches.IGMP,),
        always=(matches.TO_IPV4_LINK,),
        always_by_mac=(matches.TO_IPV4_LINK_MAC,),
        link_groups=(matches.TO_IPV4_LINK,),
        not_to_group=matches.NOT_TO_IPV4_GROUP,
        not_to_group_mac=matches.NOT_TO_IPV4_GROUP_MAC,
    ),
    Dialect.MLD: Layer(
        dialect=Dialect.MLD,
        suffix="6",
        ethertype=matches.ETHERTYPE_IPV6,
        address_type=_TYPE_IPV6,
        address_length=16,
        source=matches.IPV6_SOURCE,
        destination=matches.IPV6_DESTINATION,
        source_register=Regs.NFT_REG_3,
        traps=matches.MLD,
        always=(matches.TO_IPV6_NODES,),
        always_by_mac=(matches.TO_IPV6_NODES_MAC,),
        link_groups=matches.TO_IPV6_LINK,
        not_to_group=matches.NOT_TO_IPV6_GROUP,
        not_to_group_mac=matches.NOT_TO_IPV6_GROUP_MAC,
    ),
}


_IPV4, _IPV6 = LAYERS[Dialect.IGMP], LAYERS[Dialect.MLD]


def layer_of(group: Address) -> Layer:
    """Return the IPv4 or IPv6 description that matches a group's address."""
    return _IPV4 if group.version == 4 else _IPV6


# --- sets -------------------------------------------------------------------------------------------------


def _concatenation(*types: int) -> int:
    found = 0
    for part in types:
        found = found << _TYPE_BITS | part
    return found


def sets_of(layer: Layer) -> tuple[SetKind, ...]:
    """Return the definitions of the nftables sets for IPv4 or IPv6, with one set for each ``SetName``."""
    name, address, size = _TYPE_IFNAME, layer.address_type, layer.address_length
    keys = {
        SetName.MEMBERS: (_NAME_LENGTH + size, _concatenation(name, address), 0),
        SetName.SOURCES: (_NAME_LENGTH + 2 * size, _concatenation(name, address, address), 0),
        SetName.REFUSED: (_NAME_LENGTH + 2 * size, _concatenation(name, address, address), 0),
        SetName.GROUPS: (size, address, _BIG_ENDIAN),
        SetName.MEMBER_MACS: (_NAME_LENGTH + _MAC_FIELD, _concatenation(name, _TYPE_MAC), 0),
        SetName.GROUP_MACS: (MAC_LENGTH, _TYPE_MAC, _BIG_ENDIAN),
        SetName.ROUTERS: (_NAME_LENGTH, name, _HOST_ENDIAN),
    }
    return tuple(
        SetKind(name=layer.name(kind), key_length=length, key_type=key_type, byte_order=order)
        for kind, (length, key_type, order) in keys.items()
    )


class _Names:
    """The precomputed nftables set names for one IP version, stored as attributes.

    Attribute access is faster than building the names, which matters when hundreds of ports join at once.
    """

    def __init__(self, layer: Layer) -> None:
        self.members = layer.name(SetName.MEMBERS)
        self.sources = layer.name(SetName.SOURCES)
        self.refused = layer.name(SetName.REFUSED)
        self.groups = layer.name(SetName.GROUPS)
        self.member_macs = layer.name(SetName.MEMBER_MACS)
        self.group_macs = layer.name(SetName.GROUP_MACS)


_NAMES_V4, _NAMES_V6 = _Names(_IPV4), _Names(_IPV6)


def keys_of(entry: Entry, sources: SourceFilter, mode: LayerForwarding) -> Iterator[SetKey]:
    """Yield the nftables set keys that implement a port's membership of a group.

    With these keys installed, the port receives the group from the sources that the source filter accepts.
    """
    group, port = entry
    names, name = (_NAMES_V4 if group.version == 4 else _NAMES_V6), name_field(port)
    if mode.settings.lookup is Lookup.MAC:
        mac = multicast_mac(group)
        yield names.group_macs, mac
        yield names.member_macs, name + mac.ljust(_MAC_FIELD, b"\0")
        return
    packed = group.packed
    member = name + packed
    yield names.groups, packed
    if mode.settings.source_filtering and sources.mode is FilterMode.INCLUDE:
        for source in sources.sources:
            yield names.sources, member + source.packed
        return
    yield names.members, member
    if mode.settings.source_filtering:
        for source in sources.sources:
            yield names.refused, member + source.packed


# --- rules ------------------------------------------------------------------------------------------------


def rules_of(layer: Layer, mode: LayerForwarding) -> tuple[Rule, ...]:
    """Return the nftables rules of the IPv4 or IPv6 forwarding chain.

    The first matching rule applies, and packets that match no rule are accepted.
    """
    spared = tuple(_out_of(port) for port in sorted(mode.settings.no_unregistered_ports))
    by_mac = mode.settings.lookup is Lookup.MAC
    always = layer.always_by_mac if by_mac else layer.always
    if mode.settings.floods_link_groups:
        always = (*always, *layer.link_groups)
    not_to_group = (*(layer.not_to_group_mac if by_mac else layer.not_to_group), verdict(ACCEPT))
    none_at_all = mode.settings.spared_all_floods
    if not mode.snooping:
        kept = tuple((*port, verdict(DROP)) for port in spared) if none_at_all else ()
        return (not_to_group, *kept) if kept else ()
    kept = (
        tuple((*port, *condition, verdict(DROP)) for port in spared for condition in always)
        if none_at_all
        else ()
    )
    passed = (*kept, *((*condition, verdict(ACCEPT)) for condition in always), not_to_group)
    group, groups = _group(layer, by_mac=by_mac), layer.name(SetName.GROUP_MACS if by_mac else SetName.GROUPS)
    registered = (group, in_set(groups), verdict(DROP))
    unregistered = (group, in_set(groups, inverted=True), verdict(DROP))
    match mode.unregistered:
        case Unregistered.FLOOD:
            closed = ((*port, verdict(DROP)) for port in spared)
            return (*passed, *_receivers(layer, mode), registered, *closed)
        case Unregistered.ROUTER_PORTS:
            return (*passed, *_receivers(layer, mode), (verdict(DROP),))
        case Unregistered.DROP:
            return (*passed, *_receivers(layer, mode, unregistered), (verdict(DROP),))
        case _:
            assert_never(mode.unregistered)


def storm_rules(limits: Iterable[PortLimit], speed: float) -> Iterator[Rule]:
    """Yield the rules that drop ingress multicast above each port's limit, scaled by ``speed``."""
    for limit in limits:
        yield (
            meta(Meta.NFT_META_IIFNAME),
            compare(name_field(limit.port)),
            meta(Meta.NFT_META_PKTTYPE),
            compare(_PACKET_MULTICAST),
            *((faster_than(limit.rate_per_s * speed, limit.burst),) if limit.rate_per_s else ()),
            verdict(DROP),
        )


def _out_of(port: str) -> Rule:
    """Return the condition that matches packets leaving through a port."""
    return (meta(Meta.NFT_META_OIFNAME), compare(name_field(port)))


def _group(layer: Layer, register: Regs = Regs.NFT_REG_1, *, by_mac: bool) -> Expression:
    if by_mac:
        return payload(matches.MAC_DESTINATION, register, Base.LINK)
    return payload(layer.destination, register)


def _receivers(layer: Layer, mode: LayerForwarding, *not_to_routers: Rule) -> tuple[Rule, ...]:
    """Return the nftables rules that forward multicast to member ports and router ports.

    The ``not_to_routers`` rules are placed before the router port rule. A router port receives every
    registered group (RFC 4541 section 2.1.2 (1)), even from a source that the hosts behind the port exclude.
    With source filtering, the router port rule therefore comes first. Otherwise the member rule comes first
    because it is the most likely to match.
    """
    by_mac = mode.settings.lookup is Lookup.MAC
    routers = (meta(Meta.NFT_META_OIFNAME), in_set(layer.name(SetName.ROUTERS)), verdict(ACCEPT))
    # An interface name fills all 16 octets of register 1, so the group goes in the next register.
    entry = (meta(Meta.NFT_META_OIFNAME), _group(layer, Regs.NFT_REG_2, by_mac=by_mac))
    members = layer.name(SetName.MEMBER_MACS if by_mac else SetName.MEMBERS)
    to_members = (*entry, in_set(members), verdict(ACCEPT))
    if by_mac or not mode.settings.source_filtering:
        return (to_members, *not_to_routers, routers)
    of_source = (*entry, payload(layer.source, layer.source_register))
    return (
        *not_to_routers,
        routers,
        (*of_source, in_set(layer.name(SetName.REFUSED)), verdict(DROP)),
        to_members,
        (*of_source, in_set(layer.name(SetName.SOURCES)), verdict(ACCEPT)),
    )
