"""Parsers for the names of VLAN interfaces and for IPv4 interface addresses.

The spellings of all vendors are accepted on every platform, because the platform of an excerpt can be
misdetected.
"""

import re
from collections.abc import Sequence
from ipaddress import IPv4Interface

from _mcast.net.addresses import try_parse
from _mcast_site.model.devices import Device, RoutedInterface
from _mcast_site.model.vlan_ranges import vlans
from ..base.line_coverage import LineCoverage
from ..base.line_rules import Impact
from ..syntax.clauses import Statement

_VLAN_INTERFACE = re.compile(r"(?:vl(?:an(?:-interface|if)?)?|ve|irb)[ .]?(\d{1,4})(?: \d+)?", re.IGNORECASE)
_SECONDARY = frozenset({"secondary", "sub"})
_KEYWORDS = _SECONDARY | {"dynamic", "primary", "virtual", "mask"}
_MAX_ADDRESSES = 256
"""The maximum number of addresses that are stored for one interface."""


def interface_vlan(name: str) -> int | None:
    """Return the VLAN of an interface such as ``Vlan40``, ``vlan 40`` or ``Vlanif40``, or None."""
    found = _VLAN_INTERFACE.fullmatch(name)
    numbers = vlans(found[1]) if found else None
    return numbers[0] if numbers else None


def parse_address(words: Sequence[str]) -> str:
    """Convert an address with a prefix length or netmask to the form ``10.0.0.1/24``.

    Return ``dhcp`` for DHCP and BOOTP, and ``masked`` if the address is invalid.
    """
    first, *rest = [word for word in words if word not in _KEYWORDS] or [""]
    if first.startswith(("dhcp", "bootp")):
        return "dhcp"
    parsed = try_parse(IPv4Interface, first if "/" in first else f"{first}/{''.join(rest[:1]).lstrip('/')}")
    return "masked" if parsed is None else str(parsed)


def has_options(words: Sequence[str]) -> bool:
    """Return whether an address is followed by anything that ``parse_address`` does not convert."""
    first, *rest = [word for word in words if word not in _KEYWORDS] or [""]
    # The options of a DHCP client only identify the client.
    return len(rest) > ("/" not in first) and parse_address(words) != "dhcp"


def add_address(interface: RoutedInterface, address: str, *, is_primary: bool = False) -> bool:
    """Add an address to an interface and keep its other addresses. Return False if it cannot be stored."""
    known = [text for text in interface.addresses if "/" in text and text != address]
    if known and ("/" not in address or len(known) >= _MAX_ADDRESSES):
        return False
    is_first = is_primary or address == interface.address
    _store(interface, [address, *known] if is_first else [*known, address])
    return True


def parse_address_command(
    interface: RoutedInterface, words: Sequence[str], *, is_no: bool, accumulates: bool = False
) -> bool:
    """Parse the arguments of ``ip address``. Return False if the command has not been applied.

    If ``accumulates`` is true, a further address is added even without the keyword ``secondary``. Otherwise
    it replaces the primary address.
    """
    address, others = parse_address(words), interface.addresses[1:]
    is_secondary = not _SECONDARY.isdisjoint(words)
    if is_no:
        kept = [text for text in interface.addresses if text.partition("/")[0] != _host(words)]
        is_selective = is_secondary or (accumulates and words)
        _store(interface, kept if is_selective else [])
        return bool(_host(words)) or not is_secondary
    if is_secondary and "/" not in interface.address:
        if "/" not in address or len(others) >= _MAX_ADDRESSES:
            return False
        _store(interface, [interface.address, *others, address])
    elif is_secondary or "virtual" in words or (accumulates and "replace" not in words):
        return add_address(interface, address)
    elif words:
        _store(interface, [address, *others])
    return bool(words)


def read_management(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Parse the global management address of a switch, or the VLAN of that address, which defaults to 1."""
    found = device.management.get("management") or RoutedInterface(name="management", vlan=1)
    match () if statement.is_no else statement.words:
        case ("network", "mgmt_vlan", vlan) | ("ip", "address", "vlan", vlan) if numbers := vlans(vlan):
            found.vlan = numbers[0]
        case ("network", "parms", *words) | ("ip", "address", *words) if "/" in parse_address(words):
            found.address = parse_address(words)
            if has_options(words):  # such as the gateway
                coverage.mark_partly_stored(statement.line)
        case _:
            return
    device.management[found.name] = found
    coverage.mark_used(statement.line)


def store_if_routed(
    device: Device, interface: RoutedInterface, lines: Sequence[Statement], coverage: LineCoverage
) -> None:
    """Store a VLAN interface if it has a layer 3 function. Otherwise, mark its ``lines`` as unused."""
    if interface.address != "none" or interface.pim or interface.settings or interface.has_ipv6:
        device.routed[interface.name] = interface
        return
    for child in lines:
        if child.begins("description"):
            coverage.assess(child.line, Impact.NONE, "description")
        elif not child.is_no:
            coverage.assess(child.line, Impact.ON_CHANGE, "the interface has no address")


def _host(words: Sequence[str]) -> str:
    return next((word.partition("/")[0] for word in words if word not in _KEYWORDS), "")


def _store(interface: RoutedInterface, addresses: Sequence[str]) -> None:
    interface.address, *others = dict.fromkeys(addresses or ["none"])
    interface.settings.pop("other_addresses", None)
    if others:
        interface.settings["other_addresses"] = ", ".join(others)
