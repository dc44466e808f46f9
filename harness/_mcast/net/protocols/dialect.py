"""The differences between IGMP and MLD.

The state machines deal only in memberships, queries and reports. This module provides everything specific to
an address family: addresses, codecs, version numbers and the groups that are never pruned. The two protocols
are independent, so a switch that snoops both runs two state machines.
"""

from __future__ import annotations

from collections.abc import Callable
from enum import Enum
from functools import lru_cache
from ipaddress import IPv4Address, IPv6Address
from typing import assert_never

from ..wire import ethernet, igmp, mld
from ..wire.malformed import Malformed
from ..wire.membership import Address, ControlFrame, Leave, Message, Query, RecordReport, Report

_MULTICAST_V4 = 0xE  # 224.0.0.0/4
_LINK_LOCAL_V4 = 0xE00000  # 224.0.0.0/24
_SOURCE_SPECIFIC_V4 = 0xE8  # 232.0.0.0/8
_MULTICAST_V6 = 0xFF  # ff00::/8
_SOURCE_SPECIFIC_V6 = 0xFF3  # ff3x::/32
_ALL_NODES_GROUPS = (IPv4Address("224.0.0.1"), mld.ALL_NODES)
_LINK_LOCAL_SCOPE = 2
_SOLICITED_NODES = int(IPv6Address("ff02::1:ff00:0"))
_PARSE_CACHE_SIZE = 1 << 17
"""The maximum number of parsed IGMP or MLD frames to cache.

Caching helps because every device on a frame's path parses the frame, and hosts send identical reports
repeatedly.
"""
_READ_CACHE_SIZE = 1 << 10
_read_igmp = lru_cache(maxsize=_PARSE_CACHE_SIZE)(igmp.parse_igmp_frame)
_read_mld = lru_cache(maxsize=_PARSE_CACHE_SIZE)(mld.parse_mld_frame)


class Dialect(Enum):
    """The membership protocol that a state machine implements."""

    IGMP = "igmp"
    MLD = "mld"

    __hash__ = object.__hash__
    """Hash members by identity, for speed.

    The default Enum hash processes the member name on every call, and these members are often used as
    dictionary keys.
    """

    @classmethod
    def of(cls, address: Address) -> Dialect:
        """Return IGMP for an IPv4 address and MLD for an IPv6 address."""
        return cls.IGMP if address.version == 4 else cls.MLD

    @classmethod
    def of_frame(cls, frame: bytes) -> Dialect | None:
        """Return the protocol for a frame's EtherType, or None if the frame is neither IPv4 nor IPv6."""
        return _BY_ETHERTYPE.get(frame[12:14])

    @property
    def prefix(self) -> str:
        """The word that precedes the name of an MLD setting in a message. It is empty for IGMP."""
        return "MLD " if self is Dialect.MLD else ""

    @property
    def unspecified(self) -> Address:
        """The unspecified address: 0.0.0.0 or ::."""
        return IPv4Address(0) if self is Dialect.IGMP else IPv6Address(0)

    @property
    def records_version(self) -> int:
        """The protocol version whose reports contain group records with sources: IGMPv3 or MLDv2.

        See RFC 9776 and RFC 9777.
        """
        return 3 if self is Dialect.IGMP else 2

    @property
    def leaves_version(self) -> int:
        """The lowest protocol version with group-specific queries and leave messages: IGMPv2 or MLDv1.

        See RFC 2236 and RFC 2710.
        """
        return 2 if self is Dialect.IGMP else 1

    @property
    def report_header_bytes(self) -> int:
        """The size in octets of the headers before the first group record in an IGMPv3 or MLDv2 report.

        The size includes the IP header and the Router Alert option.
        """
        return 24 + 8 if self is Dialect.IGMP else 40 + 8 + 8

    @property
    def max_query_sources(self) -> int:
        """The maximum number of sources in one query on Ethernet.

        See RFC 3376 section 4.1.8 and RFC 3810 section 5.1.10.
        """
        return 366 if self is Dialect.IGMP else 89

    def version_of(self, message: Message) -> int:
        """Return the lowest protocol version that defines this message."""
        match message:
            case Query(version=version) | Report(version=version):
                return version
            case Leave():
                return self.leaves_version
            case RecordReport():
                return self.records_version
            case _:
                assert_never(message)

    def matches_family(self, address: Address) -> bool:
        """Return whether the address belongs to this protocol's address family."""
        return self is Dialect.of(address)

    def can_query_from(self, address: Address) -> bool:
        """Return whether hosts accept queries from this address.

        MLD accepts queries only from link-local addresses (RFC 9777 section 5.1.14). IGMP accepts any
        address, including 0.0.0.0, although some hosts ignore such queries.
        """
        return self is Dialect.IGMP or address.is_link_local

    def discards(self, frame: ControlFrame) -> bool:
        """Return whether every host must discard this frame.

        MLD messages must have a link-local source (RFC 2710 section 5, RFC 9777 section 5.1.14), and MLD
        queries also need a hop limit of 1 and a Router Alert option (RFC 9777 section 6.2). IGMP requires no
        such checks of hosts.
        """
        if self is Dialect.IGMP:
            return False
        intact = frame.router_alert and frame.hops == 1
        return not frame.source.is_link_local or (isinstance(frame.message, Query) and not intact)

    def parse(self, frame: bytes) -> ControlFrame | None:
        """Parse an IGMP or MLD frame. Return None if the frame carries another protocol.

        Raises Malformed if the frame is malformed.
        """
        return _read_igmp(frame) if self is Dialect.IGMP else _read_mld(frame)

    def parse_valid(self, frame: bytes) -> ControlFrame | None:
        """Like ``parse``, but return None for a malformed frame too."""
        try:
            return _read_igmp(frame) if self is Dialect.IGMP else _read_mld(frame)
        except Malformed:
            return None

    def frame(
        self,
        message: Message,
        *,
        source_mac: bytes,
        source: Address,
        destination: Address | None = None,
        destination_mac: bytes | None = None,
        hops: int = 1,
        router_alert: bool = True,
    ) -> bytes:
        """Build an Ethernet frame for an IGMP or MLD message.

        The destination defaults to the address that the RFCs specify.

        Raises ValueError if an address does not belong to the protocol's address family.
        """
        family, build = _FRAME_BUILDERS[self]
        if not isinstance(source, family) or not isinstance(destination or source, family):
            msg = (
                f"cannot build an {self.name} frame from {source} to "
                f"{destination or 'the default destination'}: wrong address family"
            )
            raise ValueError(msg)
        return build(
            message,
            source_mac=source_mac,
            source=source,
            destination=destination,
            destination_mac=destination_mac,
            hops=hops,
            router_alert=router_alert,
        )

    def representable_response_s(self, seconds: float, version: int) -> float:
        """Round a max response time to the value that hosts would decode from a query of the
        given version.
        """
        if self is Dialect.IGMP:
            return igmp.representable_response_s(seconds, version)
        return mld.representable_response_s(seconds, version)


_FRAME_BUILDERS: dict[Dialect, tuple[type[Address], Callable[..., bytes]]] = {
    Dialect.IGMP: (IPv4Address, igmp.igmp_frame),
    Dialect.MLD: (IPv6Address, mld.mld_frame),
}
_BY_ETHERTYPE = {
    ethernet.ETHERTYPE_IPV4.to_bytes(2, "big"): Dialect.IGMP,
    ethernet.ETHERTYPE_IPV6.to_bytes(2, "big"): Dialect.MLD,
}


@lru_cache(maxsize=_READ_CACHE_SIZE)
def read(frame: bytes) -> tuple[Dialect, ControlFrame] | None:
    """Parse an IGMP or MLD frame. Return None if it is malformed or carries another protocol."""
    dialect = Dialect.of_frame(frame)
    if dialect is None:
        return None
    found = dialect.parse_valid(frame)
    return None if found is None else (dialect, found)


def is_report_or_leave(frame: bytes) -> bool:
    """Return whether a frame is a well-formed report or leave."""
    found = read(frame)
    return found is not None and not isinstance(found[1].message, Query)


def is_general_query(frame: bytes) -> bool:
    """Return whether a frame is a general query."""
    found = read(frame)
    return found is not None and isinstance(found[1].message, Query) and found[1].message.group is None


def never_reported(group: Address) -> bool:
    """Return whether hosts never send reports for this group.

    This applies to the all-nodes groups 224.0.0.1 (RFC 2236 section 6) and ff02::1, and to IPv6 scopes 0 and
    1, which never appear on a link (RFC 2710 section 5, RFC 9777 section 6).
    """
    return group in _ALL_NODES_GROUPS or (group.version == 6 and int(group) >> 112 & 0xF < _LINK_LOCAL_SCOPE)


def never_pruned(group: Address) -> bool:
    """Return whether a switch floods this group regardless of its tables.

    For IPv4 this is 224.0.0.0/24 (RFC 4541 section 2.1.2 (2)). For IPv6 it is only ff02::1. All other
    link-local groups, including those used for neighbour discovery, must be reported and are pruned as usual
    (RFC 4541 section 3).
    """
    return int(group) >> 8 == _LINK_LOCAL_V4 if group.version == 4 else group == mld.ALL_NODES


def can_have_members(group: Address) -> bool:
    """Return whether an address is a multicast group for which a snooping switch tracks members.

    Groups that are always flooded have no member entries.
    """
    number = int(group)
    if group.version == 4:
        return number >> 28 == _MULTICAST_V4 and number >> 8 != _LINK_LOCAL_V4
    return number >> 120 == _MULTICAST_V6 and group != mld.ALL_NODES


def is_link_local_group(group: Address) -> bool:
    """Return whether a group is never routed: 224.0.0.0/24, or an IPv6 scope up to link-local.

    These groups are used by infrastructure protocols such as neighbour discovery, routing and mDNS.
    """
    if group.version == 4:
        return int(group) >> 8 == _LINK_LOCAL_V4
    return group.is_multicast and int(group) >> 112 & 0xF <= _LINK_LOCAL_SCOPE


def solicited_node(address: IPv6Address) -> IPv6Address:
    """Return an address's solicited-node group, used for neighbour discovery (RFC 4291 section 2.7.1)."""
    return IPv6Address(_SOLICITED_NODES | int(address) & 0xFFFFFF)


def source_specific(group: Address) -> bool:
    """Return whether the group is in the source-specific multicast range (RFC 4607 section 1).

    The range is 232.0.0.0/8 for IPv4 and ff3x::/32, with any scope x, for IPv6.
    """
    number = int(group)
    if group.version == 4:
        return number >> 24 == _SOURCE_SPECIFIC_V4
    return number >> 116 == _SOURCE_SPECIFIC_V6 and number >> 96 & 0xFFFF == 0
