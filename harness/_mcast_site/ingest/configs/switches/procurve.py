"""Parser for HP ProCurve and ArubaOS-Switch, models 2500 to 5400 with software up to version 16.

The syntax follows HP's multicast guides and running configurations of releases Q.10 to WC.16. ``ip igmp`` in
a VLAN enables both snooping and the querier. The querier sends queries only if the VLAN has an address. Each
VLAN lists its ports, and "trunk" means a LAG.
"""

import re

from _mcast_site.model.devices import Device, Groups, Port, RoutedInterface, State, Vlan, state, vlan_subject
from _mcast_site.model.vlan_ranges import vlans
from ..base import ports
from ..base.line_coverage import LineCoverage
from ..base.line_rules import Impact
from ..base.platform import FRAME_HEADER, Platform
from ..syntax.clauses import Statement, about
from ..syntax.sections import Grammar, read_each, read_heading, sections
from . import interfaces
from .addresses import interface_vlan

_GRAMMAR = Grammar(
    heads=re.compile(r"(?:no )?(?:vlan \d|interface \S|trunk \S|hostname |igmp |jumbo )"), comments=";#!"
)
_HEADING = re.compile(
    r";.{0,40}?\s(?P<product>J\w{4,5}) Configuration Editor; Created on release #(?P<release>\S+)"
)
_JUMBO = 9216
"""The default jumbo frame size in bytes, excluding the VLAN tag."""
_PORTS = {
    "forward": "forward_ports",
    "blocked": "blocked_ports",
    "forcedfastleave": "forced_fast_leave_ports",
    "fastleave": "fast_leave_ports",
}
_QUERIER: dict[tuple[str, ...], str] = {
    ("querier", "interval"): "interval",
    ("query-interval",): "interval",
    ("query-max-response-time",): "max_response",
    ("last-member-query-interval",): "last_member_interval",
    ("robustness",): "robustness",
    ("version",): "version",
}


def _read(coverage: LineCoverage, device: Device) -> None:
    device.snooping.state = device.querier.state = State.DEFAULT_DISABLED
    read_heading(coverage, device, _HEADING)
    found = sections(coverage, _GRAMMAR)
    read_each(found, _READERS, device, coverage)
    read_each(found, ((("jumbo",), _jumbo),), device, coverage)
    ports.derive_port_vlans(device)
    for vlan in device.vlans.values():
        for name in (*vlan.tagged, *vlan.untagged) if vlan.mtu else ():
            (device.lags.get(name) or device.port(name)).mtu = vlan.mtu
    interfaces.assign_querier_addresses(device, is_needed=True)


def _listed(text: str) -> list[str] | None:
    """Expand a port list, normalising the capitalisation of trunk names to the form ``Trk1``."""
    found = ports.parse_port_list(text)
    return found and [port.capitalize() if port[:3].lower() == "trk" else port for port in found]


def _trunk(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Parse a line such as ``trunk 1-4 trk1 lacp``, which combines ports into a LAG."""
    match () if statement.is_no else statement.words:
        case ("trunk", which, name, *how) if (members := _listed(which)) and (lag := _listed(name)):
            protocol = " ".join(how).lower()
            for member in members:
                interfaces.add_to_lag(
                    device, device.port(member), lag[0], "lacp" if "lacp" in protocol else "static"
                )
            if protocol in {"", "trunk", "lacp", "dt-trunk", "dt-lacp"}:
                coverage.mark_used(statement.line)
            coverage.about(statement.line, lag[0])
        case _:
            coverage.mark_not_understood(statement.line, "expected a port list followed by a trunk name")


# --- VLANs and their IGMP -----------------------------------------------------------------------------------


def _vlan(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    numbers = vlans(statement.words[1])
    if numbers is None or (statement.is_no and len(statement.words) == 2):
        coverage.mark_not_understood(statement.line, "the VLAN ID is invalid, or the VLAN is being removed")
        return
    coverage.mark_used(statement.line)
    about(coverage, statement, *map(vlan_subject, numbers))
    inline = Statement(line=statement.line, words=statement.words[2:], is_no=statement.is_no)
    for vlan in map(device.vlan, numbers):
        for child in (inline, *statement.children) if inline.words else statement.children:
            if _of_vlan(device, vlan, child):
                coverage.mark_used(child.line)
            elif child is inline:
                coverage.mark_not_understood(child.line, "unrecognised option after the VLAN ID")


def _of_vlan(device: Device, vlan: Vlan, child: Statement) -> bool:
    match child.words:
        case _ if child.begins("name"):
            vlan.name = (
                interfaces.parse_name(child)
                if child.line.text.split()[0] == "name"
                else child.words[-1].strip('"')
            )
        case ("jumbo",):
            vlan.mtu = None if child.is_no else _JUMBO
        case ("tagged" | "untagged" as how, *which) if (listed := _listed("".join(which))) is not None:
            ports.set_members(vlan, listed, is_tagged=how == "tagged", is_no=child.is_no)
        case ("ip", "igmp", *rest):
            return _snooping(device, vlan.number, tuple(rest), is_no=child.is_no)
        case ("ipv6", "mld", *rest):
            return _snooping(device.mld, vlan.number, tuple(rest), is_no=child.is_no)
        case ("ip", "address") if child.is_no and f"vlan {vlan.number}" not in device.routed:
            return True
        case _ if child.words[:2] in {("ip", "address"), ("ip", "pim-sparse"), ("ip", "pim-dense")}:
            return _of_routed(device, vlan.number, child)
        case _:
            return False
    return True


def _of_routed(device: Device, vlan: int, child: Statement) -> bool:
    routed = device.routed.setdefault(f"vlan {vlan}", RoutedInterface(name=f"vlan {vlan}", vlan=vlan))
    return interfaces.parse_routed_command(routed, child, accumulates=True)


def _snooping(groups: Groups, vlan: int, rest: tuple[str, ...], *, is_no: bool) -> bool:
    """Parse the arguments of ``ip igmp`` or ``ipv6 mld`` in a VLAN."""
    snooping, querier = groups.snooping.of(vlan), groups.querier.of(vlan)
    match rest:
        case ():
            snooping.state = state(not is_no)
            if is_no or querier.state is State.UNKNOWN:
                querier.state = state(not is_no)
        case ("enable" | "disable" as how,):  # MLD syntax
            snooping.state = querier.state = state((how == "enable") != is_no)
        case ("querier",):
            querier.state = state(not is_no)
        case ("static-group", group) if interfaces.is_group(group):
            interfaces.set_static_group(groups, group, vlan, is_no=is_no)
        case ("auto", *which):  # the default for all ports
            return not is_no and _listed("".join(which)) is not None
        case (how, *which) if how in _PORTS and (listed := _listed("".join(which))) is not None:
            snooping.settings[("no_" if is_no else "") + _PORTS[how]] = ports.format_port_list(listed)
        case _:
            return interfaces.parse_numeric_setting(querier.settings, _QUERIER, rest, is_no=is_no)
    return True


def _jumbo(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Parse a line such as ``jumbo max-frame-size 9216``.

    The size applies to the VLANs that have ``jumbo`` enabled. The member ports of those VLANs forward frames
    of this size in all VLANs.
    """
    size = None if statement.is_no else interfaces.parse_integer(statement.words[2:])
    if size and statement.begins("jumbo", "ip-mtu"):
        coverage.assess(statement.line, Impact.ROUTING, "the MTU for routed packets is not modelled")
    elif size and statement.begins("jumbo", "max-frame-size"):
        for vlan in device.vlans.values():
            vlan.mtu = vlan.mtu and size
        coverage.mark_used(statement.line)


def _global_setting(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    match statement.words:
        case ("igmp", "filter-unknown-mcast"):
            interfaces.set_unknown_filter(device.snooping.settings, is_no=statement.is_no)
        case ("igmp", "lookup-mode", mode):
            device.snooping.settings["lookup"] = "mac" if statement.is_no else mode
        case ("igmp", "fastlearn", *which) if which and not statement.is_no:
            device.snooping.settings["fast_learn"] = "".join(which)
        case _:
            return
    coverage.mark_used(statement.line)


# --- ports --------------------------------------------------------------------------------------------------


def _interface(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    if vlan := interface_vlan(" ".join(statement.words[1:])):  # the syntax of other vendors
        about(coverage, statement, vlan_subject(vlan))
        for child in statement.children:
            if child.begins("ip", "address") and _of_routed(device, vlan, child):
                coverage.mark_used(statement.line)
                coverage.mark_used(child.line)
        return
    names = _listed(statement.words[1])
    if names is None:
        return
    coverage.mark_used(statement.line)
    about(coverage, statement, *names)
    if statement.words[2:]:
        coverage.mark_not_understood(statement.line, "settings on the interface line itself are not parsed")
    for name in names:
        port = device.lag(name) if name.startswith("Trk") else device.port(name)
        for child in statement.children:
            if _of_port(device, port, child):
                coverage.mark_used(child.line)


def _of_port(device: Device, port: Port, child: Statement) -> bool:
    match child.words:
        case ("rate-limit", "mcast", *limit) if limit:
            port.settings["multicast_limit"] = " ".join(limit)
        case ("tagged" | "untagged" as how, "vlan", *which) if (numbers := vlans("".join(which))) is not None:
            for vlan in map(device.vlan, numbers):
                ports.set_members(vlan, [port.name], is_tagged=how == "tagged", is_no=child.is_no)
        case _:
            return interfaces.parse_port_command(device, port, child)
    return True


_READERS = (
    (("hostname",), interfaces.read_hostname),
    (("trunk",), _trunk),
    (("vlan",), _vlan),
    (("igmp",), _global_setting),
    (("interface",), _interface),
)

PLATFORMS = (
    Platform(
        name="procurve",
        title="ProCurve or ArubaOS-Switch (HP)",
        profile="hp-procurve-data-driven",
        header=FRAME_HEADER,
        read=_read,
        marks=(
            r";.{0,40} J\w{4,5} Configuration Editor;|trunk \S+ [Tt]rk\d+ ",
            r"(?:no )?(?:un)?tagged (?:(?:[A-L]|\d+/|Trk)?\d+[-,]?)+$|module \d+ type ",
            r"(?:no )?ip igmp(?: querier)?$",
        ),
    ),
)
