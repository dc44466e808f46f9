"""Parsers for the commands that Aruba, Arista, Brocade, Cisco, Dell, HP and Netgear have in common.

These commands cover ports, addresses, PIM, IGMP and names, and mean the same on all of these platforms.
Vendor-specific commands are handled by the platform parsers.
"""

import re
from collections.abc import Iterable, Sequence

from _mcast_site.facts import canonical
from _mcast_site.model.devices import (
    Device,
    Groups,
    Port,
    RoutedInterface,
    Settings,
    State,
    StaticGroupEntry,
    vlan_subject,
)
from _mcast_site.model.vlan_ranges import MAX_VLAN_ID, format_ranges, vlans
from ..base.line_coverage import LineCoverage
from ..base.ports import format_port_list
from ..syntax.clauses import Statement, about
from .addresses import parse_address_command

_ADDRESS = re.compile(r"[\da-f:]{0,40}:[\da-f:.]{0,40}|\d{1,3}(?:\.\d{1,3}){3}", re.IGNORECASE)
_ALLOW_ALL = frozenset({"cisco-ios", "cisco-nxos", "arista-eos"})
"""The platforms on which a trunk port carries all VLANs by default.

On these platforms, adding a VLAN to a trunk that has no list of allowed VLANs changes nothing.
"""
_CHANNEL_GROUP = re.compile(r"\d+(?: force)?(?: mode (?:on|active|passive|auto|desirable))?")
_ROUTER_SETTINGS: dict[tuple[str, ...], str] = {
    ("version",): "igmp_version",
    ("query-interval",): "igmp_interval",
    ("query-max-response-time",): "igmp_max_response",
    ("max-response-time",): "igmp_max_response",
}
"""Maps each keyword that can follow ``ip igmp`` to the corresponding querier setting of a router
interface.
"""


def is_group(text: str) -> bool:
    """Return whether the text is an IPv4 or IPv6 multicast address."""
    return is_address(text) and canonical.is_group(text)


def is_address(text: str) -> bool:
    """Return whether the text looks like an IPv4 or IPv6 address."""
    return _ADDRESS.fullmatch(text) is not None


def parse_integer(rest: Sequence[str]) -> int | None:
    """Return the only token as an integer. Return None if it is not a number, or if other tokens follow."""
    return int(rest[0]) if len(rest) == 1 and rest[0].isdecimal() and len(rest[0]) < 10 else None


def parse_mtu(target: Device | Port | RoutedInterface, rest: Sequence[str], *, is_no: bool) -> bool:
    """Set or reset an MTU. Return False if the arguments are not a size."""
    size = parse_integer(rest)
    if size is None and (rest or not is_no):
        return False
    target.mtu = None if is_no else size
    return True


def parse_channel_group(device: Device, port: Port, prefix: str, rest: Sequence[str]) -> bool:
    """Add a port to the LAG in arguments such as ``5 mode active``. Return False if an option is unknown."""
    is_negotiated = "mode" in rest and "on" not in rest
    add_to_lag(device, port, prefix + rest[0], "lacp" if is_negotiated else "static")
    return _CHANNEL_GROUP.fullmatch(" ".join(rest)) is not None


def parse_name(one: Statement) -> str:
    """Return the name that follows the first keyword of a statement.

    If the name is quoted, remove the quotes and any trailing comment.
    """
    text = one.line.text.strip().removeprefix("no ").strip()
    text = text[len(text.split(maxsplit=1)[0]) :].strip()
    quote = text[:1]
    if quote in {'"', "'"} and quote in text[1:]:
        return text[1 : text.index(quote, 1)].strip()
    return text


def read_hostname(device: Device, one: Statement, coverage: LineCoverage) -> None:
    """Parse the host name of the switch."""
    device.host = "" if one.is_no else parse_name(one)
    coverage.mark_used(one.line)


def read_release(device: Device, one: Statement, coverage: LineCoverage) -> None:
    """Parse the software release of the switch."""
    device.release = "" if one.is_no else one.rest
    coverage.mark_used(one.line)


def parse_numeric_setting(
    settings: Settings, names: dict[tuple[str, ...], str], rest: tuple[str, ...], *, is_no: bool
) -> bool:
    """Parse a command that sets a number, and store the value in ``settings``.

    ``names`` maps command keywords to setting names. Return False unless the command consists of known
    keywords and a number, which a negated command may omit.
    """
    for words, name in names.items():
        if rest[: len(words)] == words:
            value = parse_integer(rest[len(words) :])
            if is_no:
                settings.pop(name, None)
            elif value is not None:
                settings[name] = value
            return value is not None or (is_no and rest == words)
    return False


def parse_routed_command(found: RoutedInterface, child: Statement, *, accumulates: bool = False) -> bool:
    """Parse a vendor-independent command of a layer 3 interface. Return False if the command is unknown.

    ``accumulates`` is true on platforms where each ``ip address`` command adds an address.
    """
    is_no = child.is_no
    match child.words:
        case ("mtu", *size):
            return parse_mtu(found, size, is_no=is_no)
        case ("shutdown" | "disable" | "enable" as how,):
            found.is_down = (how == "enable") == is_no
        case ("description" | "name" | "port-name", *text):
            found.description = parse_name(child) if text and not is_no else ""
        case ("vrf", "forwarding" | "member" | "attach", name) | ("vrf", name):
            found.vrf = "" if is_no else name
        case ("ip" | "ipv4", "address", *words):
            found.lines["address"] = child.line.number
            return parse_address_command(found, words, is_no=is_no, accumulates=accumulates)
        case ("ip", *words):
            return _take_ip(found, tuple(words), is_no=is_no)
        case _ if child.begins("ipv6"):
            return _take_ipv6(found, child.words[1:], is_no=is_no)
        case ("pim", "ipv6", "sparse-mode") | ("mld",):  # Arista syntax
            found.runs_mld = not is_no
        case ("pim", "ipv4", "sparse-mode"):
            found.pim = "" if is_no else "sparse"
        case _:
            return is_no and child.words == ("switchport",)
    return True


def _take_ipv6(found: RoutedInterface, rest: tuple[str, ...], *, is_no: bool) -> bool:
    """Parse the settings that an interface needs to send MLD queries: an address, and MLD or PIM."""
    match rest:
        case ("address", *words):
            address = " ".join(words).lower()
            others = tuple(other for other in found.ipv6_addresses if words and other != address)
            found.ipv6_addresses = others if is_no else (*others, address)
            found.has_ipv6 = bool(found.ipv6_addresses) or not is_no
        case ("enable",):
            found.has_ipv6 = bool(found.ipv6_addresses) or not is_no
        case ("mld" | "pim" | "pim-sparse",) | ("mld", "enable" | "router") | ("pim", "sparse-mode"):
            found.runs_mld = not is_no
        case ("mld", "disable"):
            found.runs_mld = is_no
        case _:
            return False
    return True


def _take_ip(found: RoutedInterface, rest: tuple[str, ...], *, is_no: bool) -> bool:
    match rest:
        case ("dhcp",):
            found.address = "none" if is_no else "dhcp"
        case ("mtu", size) if size.isdecimal():
            found.ip_mtu = None if is_no else parse_integer((size,))
        case ("vrf", "forwarding", name):
            found.vrf = "" if is_no else name
        case ("pim-sparse" | "pim-dense" as mode, *how) if how in ([], ["enable"], ["disable"]):
            found.pim = "" if is_no or "disable" in rest else mode.removeprefix("pim-")
        case ("pim",):
            found.pim = "" if is_no else "enabled"
        case ("pim", mode) if mode.endswith("-mode") or mode == "passive":
            found.pim = "" if is_no else mode.removesuffix("-mode")
        case ("igmp", *words):
            return _take_igmp(found, words, is_no=is_no)
        case _:
            return False
    return True


def _take_igmp(found: RoutedInterface, words: Sequence[str], *, is_no: bool) -> bool:
    match words:
        case () | ("enable" | "disable",):
            found.settings["igmp"] = not is_no and "disable" not in words
        case ("version", version, "strict"):  # the model does not ignore the other versions
            _take_igmp(found, ("version", version), is_no=is_no)
            return False
        case _:
            return parse_numeric_setting(found.settings, _ROUTER_SETTINGS, tuple(words), is_no=is_no)
    return True


def declare_vlans(device: Device, one: Statement, text: str, coverage: LineCoverage) -> tuple[int, ...]:
    """Create the VLANs that a command lists, or delete them if the command is negated.

    Return the IDs of the created VLANs.
    """
    numbers = vlans(text)
    if numbers is None:
        return ()
    coverage.mark_used(one.line)
    about(coverage, one, *map(vlan_subject, numbers))
    for number in numbers:
        if one.is_no:
            device.vlans.pop(number, None)
        else:
            device.vlan(number)
    return () if one.is_no else tuple(numbers)


def parse_port_command(device: Device, port: Port, child: Statement) -> bool:
    """Parse a vendor-independent command of a switch port. Return False if the command is unknown."""
    match child.words:
        case ("description" | "port-name" | "name", *text):
            port.description = parse_name(child) if text and not child.is_no else ""
        case ("shutdown" | "disable" | "enable" as how,):
            port.is_down = (how == "enable") == child.is_no
        case ("mtu", *size):
            return parse_mtu(port, size, is_no=child.is_no)
        case _ if child.begins("switchport"):
            return parse_switchport(device, port, child)
        case ("storm-control", "multicast", *limit):
            if child.is_no:
                port.settings.pop("multicast_limit", None)
            elif limit:
                port.settings["multicast_limit"] = " ".join(limit).removeprefix("level ")
            else:
                port.settings.setdefault("multicast_limit", "enabled")
        case _:
            return False
    return True


def parse_switchport(device: Device, port: Port, child: Statement) -> bool:
    """Parse the arguments of ``switchport``. Return False if the arguments are unknown."""
    rest, is_no = child.words[1:], child.is_no
    match rest:
        case ():
            port.mode = "routed" if is_no and not port.lag else port.mode
        case ("mode", *mode) if mode or is_no:
            port.mode = "member" if port.lag else "default" if is_no else mode[0]
        case ("access", "vlan") if is_no:
            port.vlan = None
        case ("access", "vlan", vlan) if is_vlan(vlan):
            port.vlan = None if is_no else _named(device, vlan)
        case ("trunk", "native", "vlan", vlan) | ("general", "pvid", vlan) if is_vlan(vlan):
            port.native = None if is_no else _named(device, vlan)
        case ("trunk" | "general" as kind, "allowed", "vlan", *which) if which and not is_no:
            parse_vlans = parse_allowed_vlans if kind == "trunk" else _parse_general_vlans
            return parse_vlans(device, port, which)
        case ("trunk", "allowed", "vlan") if is_no:
            port.allowed = ""
        case ("trunk", "native", "vlan") if is_no:
            port.native = None
        case ("general", "acceptable-frame-type", "tagged-only"):
            port.native, port.is_tagged_only = None, not is_no
        case ("voice", "vlan", vlan) if is_vlan(vlan):
            port.settings.pop("voice_vlan", None)
            if not is_no and (number := _named(device, vlan)) is not None:
                port.settings["voice_vlan"] = number
        case _:
            return False
    return True


def _parse_general_vlans(device: Device, port: Port, which: Sequence[str]) -> bool:
    """Parse the VLANs of a general port with their optional tagging, such as ``add 10,44 tagged``."""
    listed, is_tagged = which, device.platform == "cisco-sg"
    if which[-1] in {"tagged", "untagged"}:
        listed, is_tagged = which[:-1], which[-1] == "tagged"
    if not listed or not parse_allowed_vlans(device, port, listed):
        return False
    numbers = vlans(" ".join(listed[1:] if listed[0] in {"add", "remove"} else listed))
    if numbers is None:
        return False  # The tagging is unknown for keywords such as "all" and "except".
    if listed[0] != "remove":
        port.is_sent_tagged.update(dict.fromkeys(numbers, is_tagged))
        return True
    for number in numbers:
        port.is_sent_tagged.pop(number, None)
    return listed == which  # A removal takes no tagging.


def is_vlan(text: str) -> bool:
    """Return whether the text is a single valid VLAN ID."""
    return text.isdecimal() and vlans(text) is not None


def _named(device: Device, vlan: str) -> int | None:
    """Parse a VLAN ID and record that the switch configuration refers to that VLAN."""
    found = vlans(vlan)
    device.named.update(found or ())
    return found[0] if found else None


def parse_allowed_vlans(device: Device, port: Port, which: Sequence[str]) -> bool:
    """Parse a trunk's allowed VLANs: ``2,3``, ``add 4``, ``remove 5``, ``all`` or ``none``."""
    how = which[0] if which[0] in {"add", "remove", "except"} else ""
    text = " ".join(which[bool(how) :])
    numbers = vlans(text)
    if numbers is None:
        port.allowed = "none" if (how, text) == ("remove", "all") else text
        return (how, text) in {("", "all"), ("", "none"), ("add", "all"), ("remove", "all")}
    if how == "add" and port.allowed in ({"all", ""} if device.platform in _ALLOW_ALL else {"all"}):
        return True
    before = set(vlans(port.allowed) or ())
    if how == "except" or (how == "remove" and port.allowed in {"", "all"}):
        before, how = set(range(1, MAX_VLAN_ID + 1)), "remove"
    if how == "remove":
        port.allowed = format_ranges(before - set(numbers)) or "none"
        return True
    device.named.update(numbers)
    port.allowed = format_ranges((*(before if how else ()), *numbers))
    return True


def remove_from_lag(device: Device, port: Port) -> None:
    """Remove a switch port from its LAG. The port keeps the mode that applied while it was a member."""
    if (group := device.lags.get(port.lag)) is not None:
        group.members[:] = [name for name in group.members if name != port.name]
        port.lag, port.mode = "", group.mode


def add_to_lag(device: Device, port: Port, lag: str, mode: str) -> None:
    """Make a port a member of a LAG."""
    group = device.lag(lag)
    if port.lag not in {"", lag}:
        remove_from_lag(device, port)
    if port.name not in group.members:
        group.members.append(port.name)
    group.bundling = mode or group.bundling
    port.lag, port.mode = group.name, "member"


def set_static_group(
    groups: Groups, group: str, vlan: int, members: Iterable[str] = (), *, is_no: bool = False
) -> None:
    """Add a static group to a VLAN, or remove it if ``is_no`` is true."""
    if is_no:
        groups.static_groups = [
            entry for entry in groups.static_groups if (entry.group, entry.vlan) != (group, vlan)
        ]
    else:
        groups.static_groups.append(StaticGroupEntry(group=group, vlan=vlan, ports=tuple(members)))


def set_unknown_filter(settings: Settings, *, is_no: bool) -> None:
    """Apply a command that filters unknown multicast, and whose negation restores the platform's default.

    The negation does not enable flooding, because the default may filter unknown multicast too.
    """
    if not is_no:
        settings["drop_unknown"] = True
    elif settings.get("drop_unknown") is True:
        del settings["drop_unknown"]


def add_ports(settings: Settings, name: str, listed: Iterable[str]) -> None:
    """Append ports to a setting that holds a port list."""
    settings[name] = ", ".join(filter(None, (str(settings.get(name, "")), format_port_list(listed))))


def assign_querier_addresses(device: Device, *, is_needed: bool = False) -> None:
    """Give each querier that has no source address the address of its VLAN interface.

    If ``is_needed`` is true, disable the queriers whose VLAN has no address.
    """
    known = {interface.vlan: interface.address.partition("/")[0] for interface in device.routed.values()}
    for vlan, querier in device.querier.vlans.items():
        found = known.get(vlan, "none")
        follows = device.querier if querier.state is State.UNKNOWN else querier
        if not follows.state.is_on:
            continue
        if found[:1].isdecimal():
            querier.settings.setdefault("address", found)
        elif found == "none" and is_needed:
            querier.state = State.DISABLED
            querier.settings["lacks"] = "address"
