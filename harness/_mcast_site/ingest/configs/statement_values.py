"""Read the values of some switch statements that the device model does not store."""

import re

from .base.line_coverage import Clause

_PER_INTERFACE = re.compile(
    r"(?:protocols|forwarding-options|routing-instances|system services|router"
    r"|/ip dhcp-(?:server|relay)|/ipv6 nd)"
    r"(?: \S+)*? (?:passive-)?interface[ =](\S+)"
)
_PER_SUBNET = re.compile(
    r"(?:router|ip dhcp pool|/ip dhcp-server) .*\bnetwork (?:.*\baddress=)?([\d.]+)(?:/| mask | )([\d.]+)"
)
_MIN_LINKS = re.compile(
    r"(?:min(?:imum)?[ -](?:links?|bundle|active\S*)|least active-linknumber|selected-port minimum)[ =](\d+)"
)
"""Matches the unstored statements that take a LAG down if it has too few members."""


def served_interface(clause: Clause) -> str:
    """Return the interface for which a statement configures a service, or an empty string."""
    match = _PER_INTERFACE.match(str(clause))
    return match[1] if match else ""


def served_subnet(clause: Clause) -> str:
    """Return the subnet of a routing protocol or a DHCP server as ADDRESS/MASK, or an empty string."""
    match = _PER_SUBNET.match(str(clause))
    return f"{match[1]}/{match[2]}" if match else ""


def is_pool_subnet(clause: Clause) -> bool:
    """Return whether a statement sets a subnet of a DHCP pool."""
    return str(clause).startswith("ip dhcp pool ") and clause.text.startswith("network ")


def minimum_links(clause: Clause) -> int | None:
    """Return the number of links that a statement requires for a LAG, or None for any other statement."""
    match = _MIN_LINKS.search(clause.text)
    return int(match[1]) if match else None
