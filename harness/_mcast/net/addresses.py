"""Parse IP addresses and networks from text that may be something else, such as a host name or "dhcp"."""

from __future__ import annotations

from collections.abc import Callable
from ipaddress import IPv4Network, IPv6Network, ip_network
from typing import TypeVar

_T = TypeVar("_T")


def try_parse(parse: Callable[[str], _T], text: str) -> _T | None:
    """Parse text with a function such as ``ip_address`` or ``int``. Return None if it rejects the text."""
    try:
        return parse(text)
    except ValueError:
        return None


def parse_network(text: str) -> IPv4Network | IPv6Network | None:
    """Parse a network or an address, and ignore its host bits. Return None if the text is neither."""
    return try_parse(lambda prefix: ip_network(prefix, strict=False), text)


def contains_network(outer: IPv4Network | IPv6Network, inner: IPv4Network | IPv6Network) -> bool:
    """Return whether ``inner`` is a subnet of ``outer``. Their IP versions may differ."""
    return outer.prefixlen <= inner.prefixlen and inner.network_address in outer
