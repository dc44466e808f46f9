"""Canonical forms of addresses, so that the diagnosis rules compare them by value.

Programs spell the same address differently: corosync-cfgtool appends a zone index, the kernel's firewall log
does not compress IPv6 addresses, and a configuration may use upper case.
"""

from __future__ import annotations

import re
from dataclasses import fields, is_dataclass, replace
from functools import cache, lru_cache
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import Any, TypeVar

from _mcast.net.addresses import parse_network, try_parse

_T = TypeVar("_T")

_ADDRESS_FIELDS = frozenset(
    {
        "address",
        "addresses",
        "duplicates",
        "group",
        "source",
        "destination",
        "gateway",
        "network",
        "where",
        "peer",
        "peers",
        "members",
        "missing",
        "local",
        "qnetd_host",
        "querier_address",
        "mac",
        # These hold the nodes and links of a configuration, which contain addresses.
        "nodes",
        "links",
    }
)
"""The names of the fields in which a fact can hold addresses. Host names in these fields are not changed."""
_IPV6 = re.compile(r"\[?(?P<address>[0-9A-Fa-f:.]{2,45})(?:%[\w.@-]+)?\]?(?P<length>/\d{1,3})?")
_MAC = re.compile(r"(?i)[0-9a-f]{2}(?:[:-][0-9a-f]{2}){5}|[0-9a-f]{4}(?:[.-][0-9a-f]{4}){2}")


@lru_cache(maxsize=4096)
def canonical_address(text: str) -> str:
    """Return the canonical form of a MAC address, or of an IPv6 address with an optional prefix length.

    The zone index is removed, and an IPv4-mapped address becomes an IPv4 address. Other text is unchanged.
    """
    if _MAC.fullmatch(text):
        return bytes.fromhex(re.sub(r"[:.-]", "", text)).hex(":")
    if ":" not in text or (match := _IPV6.fullmatch(text)) is None:
        return text
    if (address := try_parse(IPv6Address, match["address"])) is None:
        return text
    return f"{address}{match['length']}" if match["length"] else str(address.ipv4_mapped or address)


@cache
def _address_fields(kind: type) -> tuple[str, ...]:
    return tuple(f.name for f in fields(kind) if f.name in _ADDRESS_FIELDS) if is_dataclass(kind) else ()


def with_canonical_addresses(value: _T) -> _T:
    """Return a fact, or a part of a fact, with all of its addresses in canonical form."""
    result: Any = value
    if isinstance(value, str):
        result = canonical_address(value)
    elif isinstance(value, tuple):
        result = tuple(map(with_canonical_addresses, value))
    else:
        kind: type = type(value)
        for name in _address_fields(kind):
            old = getattr(value, name)
            if (new := with_canonical_addresses(old)) != old:
                result = replace(result, **{name: new})
    return result  # type: ignore[no-any-return]  # each branch keeps the type


@lru_cache(maxsize=4096)
def canonical_network(text: str) -> str:
    """Return an address or network in CIDR notation, or an empty string if the text is neither."""
    return str(parse_network(text) or "")


def parse_ip_address(text: str) -> tuple[IPv4Address | IPv6Address, ...]:
    """Parse text as an IP address. Return a tuple with that address, or an empty tuple if it is invalid."""
    address = try_parse(ip_address, canonical_address(text))
    return () if address is None else (address,)


def is_group(text: str) -> bool:
    """Return whether text is a multicast address."""
    return any(address.is_multicast for address in parse_ip_address(text))


def is_loopback(text: str) -> bool:
    """Return whether text is an IPv4 or IPv6 loopback address."""
    return any(address.is_loopback for address in parse_ip_address(text))
