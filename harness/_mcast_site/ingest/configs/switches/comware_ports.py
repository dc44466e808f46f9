"""Parser for Comware and VRP interfaces: ports, link aggregations and layer 3 interfaces.

By default, every port is in VLAN 1 and every trunk carries VLAN 1.
"""

import re
from collections.abc import Sequence
from ipaddress import ip_address

from _mcast_site.model.devices import Device, Groups, Port, RoutedInterface, Settings, StaticGroupEntry
from _mcast_site.model.vlan_ranges import MAX_VLAN_ID, format_ranges, vlans
from ..base.line_coverage import LineCoverage
from ..base.ports import expand_port_range
from ..syntax.clauses import Statement, about
from .addresses import interface_vlan, parse_address_command
from .interfaces import parse_integer, parse_numeric_setting, parse_routed_command

_LAG = re.compile(r"^(?:bridge-aggregation|route-aggregation|eth-trunk)\d+$", re.IGNORECASE)
_LAYER3_INTERFACE = re.compile(
    r"^(?:loopback|inloop|null|tunnel|m-|meth|nve|vsi-interface|route-aggregation|virtual|aux|cellular"
    r"|dialer)|\.\d+$",
    re.IGNORECASE,
)
_LAG_MODES = {
    **dict.fromkeys(("dynamic", "lacp", "lacp-static", "lacp-dynamic"), "lacp"),
    **dict.fromkeys(("static", "manual", "manual load-balance"), "static"),
}
_ALL = "all"
_ROUTE_MODE = ("port", "link-mode", "route")
_IGMP: dict[tuple[str, ...], str] = {
    ("igmp", "version"): "igmp_version",
    ("igmp", "query-interval"): "igmp_interval",
    ("igmp", "timer", "query"): "igmp_interval",
}
_MAX_STANDARD_FRAME = 1536
"""The maximum frame size in bytes when jumbo frames are disabled."""
_MAX_GROUPS = 100
"""The maximum number of static groups, and the maximum number of VLANs, accepted in one command."""
_MAX_LIST_LENGTH = 2000
"""The maximum length of a port list in characters."""


def parse_interface_name(words: Sequence[str]) -> str:
    """Return the interface name at the start of ``words``.

    The name may contain a space, as in ``gigabitethernet 1/0/1``.
    """
    return "".join(words[: _taken(words)])


def parse_interface_list(words: Sequence[str]) -> list[str] | None:
    """Expand a port list such as ``GigabitEthernet1/0/1 to GigabitEthernet1/0/4``.

    Return None if the list is invalid.
    """
    names: list[str] = []
    at = 0
    while at < len(words):
        if words[at] == "to" and names and at + 1 < len(words):
            last = parse_interface_name(words[at + 1 : at + 3])
            row = expand_port_range(names.pop(), last)
            if row is None:
                return None
            names.extend(row)
            at += 1 + _taken(words[at + 1 : at + 3])
        else:
            names.append(parse_interface_name(words[at : at + 2]))
            at += _taken(words[at : at + 2])
    return names if all(name[-1:].isdigit() for name in names) else None


def _taken(words: Sequence[str]) -> int:
    return 2 if len(words) > 1 and words[1][:1].isdigit() else 1


def read_interface(device: Device, one: Statement, coverage: LineCoverage) -> None:
    """Parse the configuration block (view) of an interface or an interface range."""
    if one.is_no:
        return
    is_range = one.begins("interface", "range")
    names = parse_interface_list(one.words[2:]) if is_range else [parse_interface_name(one.words[1:])]
    if not names or not names[0]:
        coverage.mark_not_understood(one.line, "expected an interface name")
        return
    if is_range or names == ["".join(one.words[1:])]:
        coverage.mark_used(one.line)
    for name in names:
        if _is_routed(name, one.children):
            _routed(device, name, one.children, coverage)
            about(coverage, one, device.routed[name].subject)
        else:
            about(coverage, one, name)
            port = device.lag(name) if _LAG.match(name) else device.port(name)
            is_layer3 = any(child.words == _ROUTE_MODE and not child.is_no for child in one.children)
            for child in one.children:
                is_mode = is_layer3 and child.words == _ROUTE_MODE
                if is_mode or _in_port(device, port, child, is_layer3=is_layer3):
                    coverage.mark_used(child.line)
            if name in device.lags and not port.bundling:
                port.bundling = "static"


def _is_routed(name: str, children: Sequence[Statement]) -> bool:
    if interface_vlan(name) or _LAYER3_INTERFACE.search(name):
        return True
    if any(child.begins("eth-trunk") or child.begins("port", "link-aggregation") for child in children):
        return False
    return any(
        child.words == _ROUTE_MODE
        or (child.words == ("portswitch",) and child.is_no)
        or (child.begins("ip", "address") and not child.is_no)
        for child in children
    )


# --- ports --------------------------------------------------------------------------------------------------


def _in_port(device: Device, port: Port, child: Statement, *, is_layer3: bool = False) -> bool:
    """Parse a command in the configuration view of a port. Return False if the command is unknown."""
    match child.words:
        case _ if child.begins("description"):
            port.description = "" if child.is_no else child.rest
        case ("shutdown",):
            port.is_down = not child.is_no
        case ("jumboframe", "enable", *size):
            port.mtu = _MAX_STANDARD_FRAME if child.is_no else parse_integer(size)
            return not size or parse_integer(size) is not None
        case ("port", "link-aggregation", "group", number, *options) | ("eth-trunk", number, *options) if (
            not child.is_no
        ):
            _join_lag(device, port, number, is_vrp=child.begins("eth-trunk"), is_layer3=is_layer3)
            return options in ([], ["force"])
        case ("link-aggregation", "mode", *mode) | ("mode", *mode) if " ".join(mode) in _LAG_MODES:
            port.bundling = "static" if child.is_no else _LAG_MODES[" ".join(mode)]
        case ("multicast-suppression", *limit):
            port.settings.pop("multicast_limit", None)
            if limit and not child.is_no:
                port.settings["multicast_limit"] = " ".join(limit) + (" %" if len(limit) == 1 else "")
        case ("storm", "suppression" | "control", "multicast", *limit) | (
            "storm-control",
            "multicast",
            *limit,
        ):
            port.settings["multicast_limit"] = " ".join(limit) + (" %" if len(limit) == 1 else "")
        case ("dfs-group", group, "m-lag", number) if (group + number).isdecimal():
            port.settings["multi_chassis"] = not child.is_no
        case ("igmp-snooping" | "mld-snooping" | "l2-multicast" as word, *rest):
            groups = device.mld if word == "mld-snooping" else device
            return _in_table(groups, port, rest, is_no=child.is_no)
        case ("port", *rest):
            return _vlans(device, port, rest, is_no=child.is_no)
        case _:
            return False
    return True


def _join_lag(device: Device, port: Port, number: str, *, is_vrp: bool, is_layer3: bool) -> None:
    """Make a port a member of an aggregation. Comware numbers bridge and route aggregations separately."""
    if is_vrp:
        lag = device.lag(f"Eth-Trunk{number}")
    elif is_layer3:
        lag = device.lag(f"Route-Aggregation{number}")
        lag.mode = "routed"
    else:
        lag = device.lag(f"Bridge-Aggregation{number}")
    lag.members.append(port.name)
    port.lag, port.mode = lag.name, "member"


def _in_table(groups: Groups, port: Port, rest: Sequence[str], *, is_no: bool) -> bool:
    """Parse a snooping setting of a port: a static router port, a static group or fast leave."""
    words = [word for word in rest if word != "group-address"]
    at = words.index("vlan") if "vlan" in words else len(words)
    numbers = vlans(" ".join(words[at + 1 :]))
    match words[:at]:
        case ["static-router-port"] if numbers and not is_no:
            fits = [_add_router_port(groups.snooping.of(number).settings, port.name) for number in numbers]
            return all(fits)
        case ["static-group" | "host-join", *which] if numbers and not is_no:
            found = _listed_groups(which) if len(numbers) < _MAX_GROUPS else []
            groups.static_groups.extend(
                StaticGroupEntry(group=group, vlan=number, ports=(port.name,))
                for group in found
                for number in numbers
            )
            return bool(found)
        case ["fast-leave"] | ["prompt-leave"]:
            port.settings["fast_leave"] = not is_no
        case _:
            return False
    groups.named.update(numbers or ())
    return True


def _add_router_port(settings: Settings, name: str) -> bool:
    """Append a port to the list of router ports. Return False if the list has reached its length limit."""
    before = str(settings.get("router_ports", ""))
    if len(before) > _MAX_LIST_LENGTH:
        return False
    settings["router_ports"] = f"{before}, {name}" if before else name
    return True


def _listed_groups(words: Sequence[str]) -> list[str]:
    """Return the multicast groups given as one address or as a range such as ``239.1.1.1 to 239.1.1.3``.

    Return an empty list if the range is invalid or too large.
    """
    try:
        first = int(ip_address(words[0]))
        last = int(ip_address("".join(words[2:]))) if words[1:2] == ["to"] else first
    except ValueError, IndexError:
        return []
    if last - first >= _MAX_GROUPS or words[1:2] not in ([], ["to"]):
        return []
    return [str(ip_address(number)) for number in range(first, last + 1)]


def _vlans(device: Device, port: Port, rest: Sequence[str], *, is_no: bool) -> bool:
    """Parse the arguments of the ``port`` command, which sets a port's link type or VLANs."""
    match rest:
        case ["link-type", mode]:
            port.mode = port.mode if port.mode == "member" else "default" if is_no else mode
            if mode in {"trunk", "hybrid"} and not port.allowed and not is_no:
                port.allowed = "1"
        case ["link-mode", "bridge"] if not is_no:
            pass
        case ["access" | "default", "vlan", *vlan]:
            port.vlan = None if is_no else _single_vlan(device, vlan)
            port.mode = "access" if port.mode == "default" else port.mode
            return is_no or port.vlan is not None
        case ["trunk" | "hybrid", "pvid", *vlan]:
            words = vlan[1:] if vlan[:1] == ["vlan"] else vlan
            port.native = None if is_no else _single_vlan(device, words)
            return is_no or port.native is not None
        case (
            ["hybrid", "tagged" | "untagged" as tagging, "vlan", *which]  # VRP
            | ["hybrid", "vlan", *which, "tagged" | "untagged" as tagging]  # Comware
        ):
            return _allow(device, port, which, is_no=is_no, tagging=tagging)
        case ["trunk", "permit" | "allow-pass", "vlan", *which] | ["hybrid", "vlan", *which]:
            # Only the removal of a hybrid port's VLANs may omit the tagging.
            return _allow(device, port, which, is_no=is_no) and (is_no or rest[0] == "trunk")
        case _:
            return False
    return True


def _single_vlan(device: Device, words: Sequence[str]) -> int | None:
    numbers = vlans(" ".join(words))
    device.named.update(numbers or ())
    return numbers[0] if numbers and len(numbers) == 1 else None


def _allow(device: Device, port: Port, which: Sequence[str], *, is_no: bool, tagging: str = "") -> bool:
    """Add VLANs to a port's list of allowed VLANs, or remove them if the command is negated.

    ``tagging`` is "tagged" or "untagged" for a hybrid port.
    """
    numbers = range(1, MAX_VLAN_ID + 1) if list(which) == [_ALL] else vlans(" ".join(which))
    if numbers is None:
        return False
    every = range(1, MAX_VLAN_ID + 1)
    before = set(every if port.allowed == _ALL else vlans(port.allowed) or ())
    after = before.difference(numbers) if is_no else before.union(numbers)
    port.allowed = _ALL if len(after) == MAX_VLAN_ID else format_ranges(after) or "none"
    if len(numbers) < MAX_VLAN_ID and not is_no:
        device.named.update(numbers)
    if is_no:
        port.is_sent_tagged = {vlan: value for vlan, value in port.is_sent_tagged.items() if vlan in after}
    elif tagging:
        port.is_sent_tagged.update(dict.fromkeys(numbers, tagging == "tagged"))
    return True


# --- layer 3 interfaces -------------------------------------------------------------------------------------


def _routed(device: Device, name: str, children: Sequence[Statement], coverage: LineCoverage) -> None:
    found = device.routed.setdefault(name, RoutedInterface(name=name, vlan=interface_vlan(name)))
    if found.vlan is not None:
        device.named.add(found.vlan)
    for child in children:
        if _take_routed(device, found, child) or (
            _LAG.match(name) and _in_port(device, device.lag(name), child)
        ):
            coverage.mark_used(child.line)
    if found.pim and not found.runs_igmp:
        found.settings["igmp"] = False


def _take_routed(device: Device, found: RoutedInterface, child: Statement) -> bool:
    is_no = child.is_no
    match child.words:
        case _ if child.begins("description"):
            found.description = "" if is_no else child.rest
        case ("shutdown",) | ("mtu", *_) | ("ipv6", "address", *_):
            return parse_routed_command(found, child)
        case ("mld", "enable"):
            found.runs_mld = not is_no
        case ("port", "link-mode", "route") | ("portswitch",):
            pass
        case (
            ("vlan-type", "dot1q", "vid", vlan)
            | ("vlan-type", "dot1q", vlan)
            | ("dot1q", "termination", "vid", vlan)
        ) if not is_no:
            found.vlan = _single_vlan(device, [vlan])
            return found.vlan is not None
        case _:
            return _take_ip(found, child.words, is_no=is_no)
    return True


def _take_ip(found: RoutedInterface, words: Sequence[str], *, is_no: bool) -> bool:
    match words:
        case ("ip", "address", *address):
            return parse_address_command(found, address, is_no=is_no)
        case ("ip", "binding", "vpn-instance", vrf):
            found.vrf = "" if is_no else vrf
        case ("pim", "sm" | "dm" as mode):
            found.pim = "" if is_no else {"sm": "sparse", "dm": "dense"}[mode]
        case ("igmp", "enable"):
            found.runs_igmp = not is_no
        case _:
            return parse_numeric_setting(found.settings, _IGMP, tuple(words), is_no=is_no)
    return True
