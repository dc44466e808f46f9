"""Parsers for IPv6 values in the scenario language: groups, host addresses, subnets and query sources.

Each function takes a value from the YAML file, and returns the parsed value or raises ValueError with a
user-facing message. Group scopes follow RFC 4291 section 2.7.
"""

import re
from ipaddress import AddressValueError, IPv6Address, IPv6Network
from typing import Any

SHORTEST_PREFIX6, LONGEST_PREFIX6 = 16, 96
"""The shortest and longest supported IPv6 prefix length.

The last 32 bits of an address are reserved for the device number.
"""
_WITH_PORT = re.compile(r"(?:\[([0-9a-fA-F:]+)\]|([0-9]+(?:\.[0-9]+){3})):([0-9]+)")
"""Matches an address with a port, as programs print it: ``[ff15::1]:5405`` or ``239.192.3.20:5405``."""
_RESERVED_SCOPE, _INTERFACE_SCOPE = 0, 1


def parse_address6(value: Any) -> IPv6Address:
    """Parse an IPv6 address. Zone IDs are rejected, because a host has only one interface."""
    if (with_port := _WITH_PORT.fullmatch(str(value))) is not None:
        msg = (
            f'"{value}" includes a port; use only {with_port[1] or with_port[2]} here, and set "port: '
            f'{with_port[3]}" on the stream'
        )
        raise ValueError(msg)
    try:
        address = IPv6Address(str(value))
    except AddressValueError as error:
        msg = f'"{value}" is not an IPv6 address'
        raise ValueError(msg) from error
    if address.scope_id is not None:
        msg = (
            f'"{value}" includes an interface name, which is not supported; use '
            f"{str(address).partition('%')[0]}"
        )
        raise ValueError(msg)
    return address


def parse_group6(value: Any) -> IPv6Address:
    """Parse an IPv6 multicast group whose scope allows it to leave the host."""
    address = parse_address6(value)
    if not address.is_multicast:
        msg = f"{address} is not a multicast group; IPv6 groups start with ff"
        raise ValueError(msg)
    scope = address.packed[1] & 0x0F
    if scope == _RESERVED_SCOPE:
        msg = f"{address} has the reserved scope 0; use a scope such as 2 (link-local) or 5 (site-local)"
        raise ValueError(msg)
    if scope == _INTERFACE_SCOPE:
        msg = (
            f"{address} has scope 1 (interface-local), so it never leaves the host; use a scope such as 2 "
            "(link-local) or 5 (site-local)"
        )
        raise ValueError(msg)
    return address


def parse_host_address6(value: Any) -> IPv6Address:
    """Parse a global or unique local address. Link-local addresses are derived from the MAC address."""
    if re.fullmatch(r"[0-9]+(\.[0-9]+){3}", str(value)):
        msg = f'{value} is an IPv4 address; use "address: {value}" instead'
        raise ValueError(msg)
    address = parse_address6(value)
    if address.is_link_local:
        msg = (
            f"{address} is link-local, and link-local addresses are derived from the MAC address; use an "
            "address in subnet6"
        )
        raise ValueError(msg)
    if address.is_multicast or address.is_loopback or address.is_unspecified:
        msg = f"{address} is not a valid host address"
        raise ValueError(msg)
    return address


def parse_query_source6(value: Any) -> IPv6Address:
    """Parse the source address of MLD queries.

    The value must be a link-local address (RFC 9777 section 5.1.14) or the unspecified address ``::``.
    """
    address = parse_address6(value)
    if not address.is_link_local and not address.is_unspecified:
        msg = (
            f"{address} is not link-local, and hosts accept MLD queries only from fe80::/64; use a "
            "link-local address, or :: for no address"
        )
        raise ValueError(msg)
    return address


def parse_expected_querier6(value: Any) -> IPv6Address | str:
    """Parse an IPv6 address or ``none``."""
    return "none" if value == "none" else parse_address6(value)


def parse_subnet6(value: Any) -> IPv6Network:
    """Parse a subnet such as ``fd77::/64``. The host bits must be zero."""
    text = str(value)
    try:
        subnet = IPv6Network(text, strict=False)
    except ValueError as error:
        msg = f'"{text}" is not an IPv6 subnet; use CIDR notation, such as fd77::/64'
        raise ValueError(msg) from error
    address, slash, _ = text.partition("/")
    if not slash or IPv6Address(address) != subnet.network_address:
        prefix = subnet.prefixlen if slash else 64
        first = IPv6Network((subnet.network_address, prefix), strict=False)
        msg = f'"{text}" is not an IPv6 subnet; did you mean {first}?'
        raise ValueError(msg)
    if not SHORTEST_PREFIX6 <= subnet.prefixlen <= LONGEST_PREFIX6:
        msg = f"{subnet} has an unsupported prefix length; use /{SHORTEST_PREFIX6} to /{LONGEST_PREFIX6}"
        raise ValueError(msg)
    if subnet.is_multicast or subnet.is_link_local or subnet.network_address.is_unspecified:
        msg = f"the subnet {subnet} contains no usable host addresses"
        raise ValueError(msg)
    return subnet
