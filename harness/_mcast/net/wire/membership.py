"""Message classes shared by IGMP and MLD.

IGMPv2 and MLDv1 are the same protocol over different network layers, as are IGMPv3 and MLDv2 (RFC 2710
section 1, RFC 3810 section 1). They therefore use the same classes, and the IGMP and MLD codecs validate the
addresses and versions.

``version`` is always the protocol's own version number: 1 to 3 for IGMP, and 1 or 2 for MLD.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from enum import IntEnum
from functools import lru_cache
from ipaddress import IPv4Address, IPv6Address, ip_network
from typing import assert_never

Address = IPv4Address | IPv6Address

_AUTOMATIC = tuple(
    map(ip_network, ("224.0.0.1", "ff01::/126", "ff02::/126", "ff05::2", "ff02::1:ff00:0/104"))
)


class RecordType(IntEnum):
    """The types of group record in IGMPv3 and MLDv2 (RFC 9776 section 4.2.13, RFC 9777 section 5.2.12)."""

    IS_IN = 1
    IS_EX = 2
    TO_IN = 3
    TO_EX = 4
    ALLOW = 5
    BLOCK = 6


EXCLUDE_RECORDS = (RecordType.IS_EX, RecordType.TO_EX)


@dataclass(frozen=True, slots=True, kw_only=True)
class Query:
    """A membership query. It is a general query if ``group`` is None.

    ``robustness`` and ``query_interval_s`` are the querier's settings (IGMPv3 and MLDv2 only), or 0 if
    unspecified. ``suppress`` is the S flag, which stops receiving routers from updating their timers.
    """

    group: Address | None = None
    max_response_s: float = 10.0
    version: int = 2
    sources: tuple[Address, ...] = ()
    robustness: int = 0
    query_interval_s: float = 0.0
    suppress: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Report:
    """An IGMPv1, IGMPv2 or MLDv1 membership report, which names one group and no sources."""

    version: int
    group: Address


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupRecord:
    """The record for one group in an IGMPv3 or MLDv2 report."""

    type: RecordType
    group: Address
    sources: tuple[Address, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class RecordReport:
    """An IGMPv3 or MLDv2 report, which contains group records with sources."""

    records: tuple[GroupRecord, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Leave:
    """An IGMPv2 Leave or MLDv1 Done message."""

    group: Address


Message = Query | Report | RecordReport | Leave


def addresses(message: Message) -> Iterator[Address]:
    """Yield every group and source address in a message, in wire order."""
    match message:
        case Query():
            if message.group is not None:
                yield message.group
            yield from message.sources
        case Report() | Leave():
            yield message.group
        case RecordReport():
            for record in message.records:
                yield record.group
                yield from record.sources
        case _:
            assert_never(message)


def default_destination(message: Message, groups: tuple[Address, Address, Address]) -> Address:
    """Return the destination that the RFCs specify for a message.

    ``groups`` contains the protocol's groups for general queries, for leaves and for reports with records.
    """
    all_hosts, all_routers, record_routers = groups
    match message:
        case Query() | Report():
            return all_hosts if message.group is None else message.group
        case Leave():
            return all_routers
        case RecordReport():
            return record_routers
        case _:
            assert_never(message)


@dataclass(frozen=True, slots=True, kw_only=True)
class ControlFrame:
    """An IGMP or MLD message together with the header fields that a switch may inspect.

    ``hops`` is the TTL or hop limit, and ``traffic_class`` corresponds to the IPv4 type of service octet.
    """

    source_mac: bytes
    source: Address
    destination: Address
    hops: int
    traffic_class: int
    router_alert: bool
    message: Message


@lru_cache(maxsize=1024)
def is_automatic(group: Address) -> bool:
    """Return whether an IP stack joins a group by itself (RFC 1112 section 7.2, RFC 4291 section 2.8)."""
    return any(group in network for network in _AUTOMATIC)
