"""Parser for Dell OS9 (Force10) and OS10.

The syntax follows the running configurations and command references of OS9 9.8 to 9.14 and OS10 10.4 to 10.5.
On OS9, ``ip igmp snooping enable`` enables snooping in all VLANs except the default VLAN, and each VLAN lists
its ports. On OS10, snooping is on by default since 10.4.3, and each port lists its VLANs. On both, the
querier is configured per VLAN and uses the VLAN's address as its source.
"""

import re
from collections.abc import Sequence

from _mcast_site.model.devices import Device, Groups, Port, RoutedInterface, State, state, vlan_subject
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from _mcast_site.model.vlan_ranges import vlans
from ..base import ports
from ..base.line_coverage import LineCoverage
from ..base.platform import FRAME_HEADER, Platform
from ..syntax.blocks import walk_statements
from ..syntax.clauses import Statement, about
from ..syntax.sections import Grammar, read_each, read_heading, sections
from . import interfaces
from .addresses import interface_vlan, store_if_routed

_GRAMMAR = Grammar(
    heads=re.compile(
        r"(?:no )?(?:interface \S|hostname |(?:ip igmp|ipv6 mld) snooping (?:enable|flood)"
        r"|multicast snooping )"
    ),
)
_HEADING = re.compile(r"! Version (?P<release>\d\S{1,30})")
_SNOOPS_BY_DEFAULT_SINCE = (10, 4, 3)
_OS10_HEADER = 32
"""The number of bytes by which an OS10 MTU must exceed the IP packet size."""
_INTERFACE = re.compile(r"(?P<kind>[A-Za-z-]+) ?(?P<which>[\d/:,. -]+)")
_HEADER_EXTRAS = re.compile(r"^interface (?:range |group )?|\s+[!#].*")
_NEXT_KIND = re.compile(r" ?, ?(?=[A-Za-z])")
"""Matches the comma between two parts of a list such as ``te 1/3 , te 1/5 - 1/13``."""
_KINDS = {
    "te": "TenGigabitEthernet",
    "gi": "GigabitEthernet",
    "fo": "fortyGigE",
    "tf": "twentyFiveGigE",
    "hu": "hundredGigE",
    "fi": "fiftyGigE",
    "po": "Port-channel",
}
"""Maps the abbreviations that users type to OS9 interface types."""
_SNOOPING: dict[tuple[str, ...], str] = {
    ("last-member-query-interval",): "last_member_interval_ms",
    ("querier", "query-interval"): "interval",
    ("query-interval",): "interval",
    ("query-max-resp-time",): "max_response",
}


def _read_os9(coverage: LineCoverage, device: Device) -> None:
    device.snooping.state = State.DEFAULT_DISABLED
    _read(coverage, device)
    if device.snooping.state is State.ENABLED and 1 in device.named:
        device.snooping.of(1).state = State.DISABLED
    ports.derive_port_vlans(device)
    for port in (*device.ports.values(), *device.lags.values()):
        if port.mode != "trunk":
            port.native = None


def _read_os10(coverage: LineCoverage, device: Device) -> None:
    _read(coverage, device)
    for port in (*device.ports.values(), *device.lags.values()):
        if port.mode == "trunk":  # the access VLAN of a trunk is its native VLAN
            port.native, port.vlan = port.vlan or port.native, None
    if device.snooping.state is State.UNKNOWN:
        release = tuple(int(part) for part in re.findall(r"\d{1,5}", device.release)[:3])
        device.snooping.state = (
            State.DEFAULT_ENABLED if release >= _SNOOPS_BY_DEFAULT_SINCE else State.UNKNOWN
        )


def _read(coverage: LineCoverage, device: Device) -> None:
    device.querier.state = State.DEFAULT_DISABLED
    read_heading(coverage, device, _HEADING)
    read_each(sections(coverage, _GRAMMAR), _READERS, device, coverage)
    interfaces.assign_querier_addresses(device, is_needed=True)


def _snooping(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    snooping = device.snooping if statement.begins("ip") else device.mld.snooping
    match statement.words[3:]:
        case ("enable",) | ():
            snooping.state = state(not statement.is_no)
        case ("flood",):
            snooping.settings["flood_unregistered"] = not statement.is_no
        case _:
            return
    coverage.mark_used(statement.line)


def _flood_restrict(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Parse the OS10 command ``flood-restrict``.

    Unless the command is negated, traffic for unregistered groups is forwarded only to router ports.
    """
    if not statement.words[3:]:
        device.snooping.settings["flood_unregistered"] = statement.is_no
        coverage.mark_used(statement.line)


def _mtu(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Parse an OS10 line such as ``default mtu 9216``, which applies to all ports."""
    if interfaces.parse_mtu(device, statement.words[2:], is_no=statement.is_no):
        coverage.mark_used(statement.line)


# --- interfaces ---------------------------------------------------------------------------------------------


def _listed(device: Device, kind: str, which: str) -> list[str] | None:
    """Expand a list such as ``TenGigabitEthernet 0/8,13-16`` or ``ethernet1/1/1`` to interface names."""
    if device.platform == "dell-os10":
        full, gap = kind.lower(), ""
    else:
        full, gap = _KINDS.get(kind[:2].lower(), kind), " "
    found = ports.parse_port_list(which)
    return found and [f"{full}{gap}{port}" for port in found]


def _interface(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    parts = _NEXT_KIND.split(_HEADER_EXTRAS.sub("", " ".join(statement.words)))
    listed = [found for part in parts if (found := _INTERFACE.fullmatch(part))]
    if len(listed) < len(parts):
        if not statement.begins("interface", "breakout"):
            coverage.mark_not_understood(statement.line, "unrecognised interface name")
        return
    coverage.mark_used(statement.line)
    for found in listed:
        _interfaces_of_kind(device, found, statement, coverage)


def _interfaces_of_kind(
    device: Device, found: re.Match[str], statement: Statement, coverage: LineCoverage
) -> None:
    kind = found["kind"].lower()
    if kind == "vlan" or interface_vlan(kind + found["which"].strip()):
        for number in vlans("".join(found["which"].split())) or ():
            _vlan(device, number, statement, coverage)
        return
    names = _listed(device, found["kind"], found["which"]) or [f"{found['kind']} {found['which']}".strip()]
    is_routed = kind.startswith(("management", "mgmt", "loopback", "tunnel")) or any(
        child.begins("ip", "address") and not child.is_no for child in statement.children
    )
    about(coverage, statement, *names)
    for name in names:
        if is_routed:
            routed = device.routed.setdefault(name, RoutedInterface(name=name))
            used = [child for child in statement.children if interfaces.parse_routed_command(routed, child)]
        else:
            port = device.lag(name) if kind.startswith("po") else device.port(name)
            used = [child for child in walk_statements(statement.children) if _of_port(device, port, child)]
        for child in used:
            coverage.mark_used(child.line)


def _vlan(device: Device, number: int, statement: Statement, coverage: LineCoverage) -> None:
    vlan = device.vlan(number)
    name = f"vlan {number}"
    routed = device.routed.get(name) or RoutedInterface(name=name, vlan=number)
    about(coverage, statement, vlan_subject(number))
    parsed = []
    for child in statement.children:
        match child.words:
            case ("tagged" | "untagged" as how, *which):
                listed = _members(device, which)
                if listed is None:
                    coverage.mark_not_understood(child.line, "expected a valid port list")
                    continue
                ports.set_members(vlan, listed, is_tagged=how == "tagged", is_no=child.is_no)
            case _ if child.begins("name"):
                vlan.name = interfaces.parse_name(child)
            case ("ip", "igmp", *rest) if _of_vlan(device, device, number, rest, is_no=child.is_no):
                pass
            case ("ipv6", "mld", *rest) if _of_vlan(device, device.mld, number, rest, is_no=child.is_no):
                pass
            case _ if interfaces.parse_routed_command(routed, child):
                parsed += [] if child.begins("mtu") else [child]  # the MTU also applies to the VLAN
            case _:
                continue
        coverage.mark_used(child.line)
    vlan.mtu = routed.mtu
    for key, of_querier in (("igmp_interval", "interval"), ("igmp_version", "version")):
        if key in routed.settings:
            device.querier.of(number).settings.setdefault(of_querier, routed.settings[key])
    store_if_routed(device, routed, parsed, coverage)


def _members(device: Device, which: list[str]) -> list[str] | None:
    """Expand an interface list such as ``TenGigabitEthernet 0/8,13-16`` or ``te0/1-3``.

    Return None if the list is invalid.
    """
    found = re.fullmatch(r"(?P<kind>[A-Za-z-]+) ?(?P<which>\d[\d/, -]*)", " ".join(which))
    return _listed(device, found["kind"], found["which"]) if found else None


def _of_vlan(device: Device, groups: Groups, vlan: int, rest: Sequence[str], *, is_no: bool) -> bool:
    """Parse the arguments of ``ip igmp`` or ``ipv6 mld`` on a VLAN interface."""
    snooping, querier = groups.snooping.of(vlan), groups.querier.of(vlan)
    match rest:
        case ("snooping",):
            snooping.state = state(not is_no)
        case ("snooping", "querier"):
            querier.state = state(not is_no)
        case ("snooping", "fast-leave"):
            snooping.settings["fast_leave"] = not is_no
        case ("snooping", "mrouter", "interface", *which) if which and not is_no:
            interfaces.add_ports(
                snooping.settings, "router_ports", _members(device, which) or [" ".join(which)]
            )
        case ("static-group", group, *options) if interfaces.is_group(group):
            interfaces.set_static_group(groups, group, vlan, is_no=is_no)
            return not options
        case ("snooping", *more):
            return interfaces.parse_numeric_setting(querier.settings, _SNOOPING, tuple(more), is_no=is_no)
        case _:
            return False
    return True


def _of_port(device: Device, port: Port, child: Statement) -> bool:
    """Parse a configuration command of a port or LAG.

    On OS9, a LAG lists its members unless it uses LACP. On OS10, each member names its LAG.
    """
    match child.words:
        case ("channel-member", *which) if not child.is_no and (listed := _members(device, which)):
            for name in listed:
                interfaces.add_to_lag(device, device.port(name), port.name, "static")
        case ("channel-group", *rest) if rest and not child.is_no:
            return interfaces.parse_channel_group(device, port, "port-channel", rest)
        case ("port-channel", number, "mode", *mode) if not child.is_no:
            return interfaces.parse_channel_group(device, port, "Port-channel ", (number, "mode", *mode))
        case _ if child.words[0] in {"vlt-peer-lag", "vlt-port-channel"} and not child.is_no:
            port.settings["multi_chassis"] = True
        case ("switchport", "trunk", "allowed", "vlan", which) if device.platform == "dell-os10":
            port.allowed = port.allowed or "none"  # each command adds to the list or removes from it
            return interfaces.parse_allowed_vlans(device, port, ("remove" if child.is_no else "add", which))
        case ("portmode", "hybrid"):  # untagged frames are in the default VLAN unless a VLAN lists the port
            port.native = None if child.is_no else DEFAULT_VLAN
        case ("port-channel-protocol", "LACP" | "lacp") if not child.is_no:
            pass
        case ("ip", "address") if child.is_no:
            pass
        case _:
            return interfaces.parse_port_command(device, port, child)
    return True


_READERS = (
    (("hostname",), interfaces.read_hostname),
    (("ip", "igmp", "snooping"), _snooping),
    (("ipv6", "mld", "snooping"), _snooping),
    (("multicast", "snooping", "flood-restrict"), _flood_restrict),
    (("interface",), _interface),
    (("default", "mtu"), _mtu),
)

PLATFORMS = (
    Platform(
        name="dell-os9",
        title="Dell OS9 (Force10)",
        profile="dell-force10",
        header=FRAME_HEADER,
        read=_read_os9,
        marks=(
            (
                r"! Version [89]\.\d+\(|stack-unit \d+ provision "
                r"|.{1,40}\(conf-if-(?:te|gi|fo|tf|hu|po|vl|range)-.{1,20}\)#"
            ),
            r"(?:un)?tagged (?:TenGig|Gig|forty|hundred|twenty|Port-ch)|portmode hybrid$|channel-member ",
            (
                r"interface (?:ManagementEth|fortyGigE|TenGigabitEthernet \d)|protocol lldp$|stack-unit \d"
                r"|(?-i:interface Vlan \d+$)"
            ),
        ),
    ),
    Platform(
        name="dell-os10",
        title="Dell OS10 (SmartFabric)",
        profile="dell-os10",
        header=_OS10_HEADER,
        read=_read_os10,
        marks=(
            r"! Version 10\.\d\.\d|OS10(?:\(|# ?$)|.{1,40}\(conf-if-eth.{1,20}\)#|interface mgmt1/1/1$",
            r"interface (?-i:ethernet)\d+/\d+/\d+|interface breakout |system-user linuxadmin|vlt-domain \d",
            r"interface (?-i:vlan|port-channel)\d+$|iscsi |rest api restconf|class-map type application ",
        ),
    ),
)
