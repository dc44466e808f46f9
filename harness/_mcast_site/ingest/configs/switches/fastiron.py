"""Parser for Brocade and Ruckus FastIron (ICX and FCX).

The syntax follows running configurations of releases 08 and 09 and the FastIron guides. Snooping is off by
default. It is enabled globally by ``ip multicast active`` or ``passive``, or in a VLAN by ``multicast
active`` or ``passive``. Other ``multicast`` commands do not enable it. "Active" means snooping with a
querier. Each VLAN lists its ports, and VLAN interfaces are numbered independently of their VLANs
(``router-interface ve 7``).
"""

import re

from _mcast_site.model.devices import (
    Device,
    Feature,
    Groups,
    Port,
    RoutedInterface,
    State,
    Vlan,
    state,
    vlan_subject,
)
from _mcast_site.model.vlan_ranges import vlans
from ..base import ports
from ..base.line_coverage import LineCoverage
from ..base.line_rules import Impact
from ..base.platform import FRAME_HEADER, Platform
from ..syntax.clauses import Statement, about
from ..syntax.sections import Grammar, read_each, read_heading, sections
from . import interfaces
from .addresses import has_options, interface_vlan, parse_address

_GRAMMAR = Grammar(
    heads=re.compile(
        r"(?:no )?(?:vlan \d|interface \S|lag \S+ (?:static|dynamic|keep)|hostname |ip multicast\b"
        r"|ipv6 m(?:ulticast|ld-snooping)\b)"
    ),
    bare_ends=True,
)
_VLAN = re.compile(r"vlan (?P<numbers>\d[\d ]*(?:to [\d ]+)*)(?:name (?P<name>.{1,64}?) ?)?(?:by port)?")
_LAG = re.compile(
    r'lag "?(?P<name>[^"]{1,64}?)"? (?P<how>dynamic|static|keep-alive)(?: id (?P<id>\d{1,4}|auto))?'
)
_PORT = re.compile(r"(?:ethe?|ethernet|lag|e) (\S+)(?: to (\S+))?(?: |$)")
_DEFAULT_VLAN = "4095"
"""The ID of the default VLAN in FastIron release 09. This ID is outside the range of valid VLAN tags."""
_JUMBO = 9216
"""The frame size, in bytes, that every FastIron model forwards when ``jumbo`` is configured.

Some models forward frames of 10200 bytes.
"""
_MODEL = re.compile(
    r"(?:! +HW: (?:Stackable |Chassis )?|module 1 )"
    r"(?P<product>(?:ICX|FCX|FWS|FLS|FGS|FESX|SX)\S{1,40}?)(?:(?:-port)?-management-module|$)",
    re.IGNORECASE,
)
_NUMBERS: dict[tuple[str, ...], str] = {
    ("query-interval",): "interval",
    ("max-response-time",): "max_response",
    ("version",): "version",
}
_SNOOPING: dict[tuple[str, ...], str] = {
    ("age-interval",): "membership_interval",
    ("group-membership-time",): "membership_interval",
    ("leave-wait-time",): "leave_wait",
    ("robustness",): "robustness",
}
_SWITCHES = {
    "fast-leave-v1": "fast_leave",
    "fast-leave-v2": "fast_leave",
    "tracking": "tracking",
    "fast-convergence": "fast_convergence",
    "flood-unregistered": "flood_unregistered",
    "report-control": "report_suppression",
}


def _read(coverage: LineCoverage, device: Device) -> None:
    device.snooping.state = device.querier.state = State.DEFAULT_DISABLED
    read_heading(coverage, device, _MODEL)
    read_each(sections(coverage, _GRAMMAR), _READERS, device, coverage)
    ports.derive_port_vlans(device)
    _assign_interface_vlans(device)
    interfaces.assign_querier_addresses(device)


def _assign_interface_vlans(device: Device) -> None:
    """Derive the VLAN of each virtual interface from its number, unless ``router-interface`` is in use.

    That command does not exist since release 09.0. Also give the management VLAN its address.
    """
    if not any(routed.vlan for routed in device.routed.values()):
        for routed in device.routed.values():
            vlan = interface_vlan(routed.name)
            routed.vlan = vlan if vlan in device.vlans else None
    if "management" in device.management and "management" in device.routed:
        device.management["management"].address = device.routed["management"].address


def _listed(words: tuple[str, ...]) -> list[str] | None:
    """Expand a list such as ``ethe 1/1/1 to 1/1/4 lag 13`` to interface names.

    Return None if the list is invalid.
    """
    text, found, at = " ".join(words), list[str](), 0
    while at < len(text):
        part = _PORT.match(text, at)
        span = ports.expand_port_range(part[1], part[2] or part[1]) if part else None
        if part is None or span is None:
            return None
        kind = "lag" if part[0].startswith("lag") else "ethernet"
        found.extend(f"{kind} {port}" for port in span)
        at = part.end()
    return found


# --- VLANs and their snooping -------------------------------------------------------------------------------


def _vlan(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    found = _VLAN.fullmatch(" ".join(statement.words))
    numbers = vlans(found["numbers"]) if found else None
    if found is not None and found["numbers"].strip() == _DEFAULT_VLAN:
        numbers = (int(_DEFAULT_VLAN),)
    if found is None or numbers is None or statement.is_no:
        coverage.mark_not_understood(statement.line, "the VLAN ID is invalid, or the VLAN is being removed")
        return
    coverage.mark_used(statement.line)
    about(coverage, statement, *map(vlan_subject, numbers))
    for number in numbers:
        vlan = device.vlan(number)
        vlan.name = found["name"] or vlan.name
        for child in statement.children:
            _of_vlan(device, vlan, child, coverage)


def _of_vlan(device: Device, vlan: Vlan, child: Statement, coverage: LineCoverage) -> None:
    match child.words:
        case ("tagged" | "untagged" as how, *which):
            listed = _listed(tuple(which))
            if listed is None:
                coverage.mark_not_understood(child.line, "expected a valid port list")
                return
            ports.set_members(vlan, listed, is_tagged=how == "tagged", is_no=child.is_no)
        case ("router-interface", "ve", number) if not child.is_no:
            device.routed.setdefault(f"ve {number}", RoutedInterface(name=f"ve {number}")).vlan = vlan.number
        case ("management-vlan",) if not child.is_no:
            device.management["management"] = RoutedInterface(name="management", vlan=vlan.number)
        case ("multicast" | "multicast6" | "mld-snooping" as word, *rest):
            groups = device if word == "multicast" else device.mld
            if not _set_snooping(groups, tuple(rest), is_no=child.is_no, vlan=vlan.number):
                return
        case _ if child.begins("uplink-switch"):
            coverage.mark_not_understood(
                child.line, "frames for unknown destinations are flooded only to the uplink ports"
            )
            return
        case _:
            return
    coverage.mark_used(child.line)


def _multicast(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    rest = statement.words[2:]
    groups: Groups = device if statement.begins("ip") else device.mld
    if not rest and not statement.is_no:
        groups.snooping.state, groups.querier.state = State.ENABLED, State.UNKNOWN
        coverage.mark_not_understood(
            statement.line,
            "neither active nor passive mode is set, so the querier state depends on the software release",
        )
    elif _set_snooping(groups, rest, is_no=statement.is_no):
        coverage.mark_used(statement.line)


def _set_snooping(groups: Groups, rest: tuple[str, ...], *, is_no: bool, vlan: int | None = None) -> bool:
    """Parse the arguments of ``multicast``, or ``multicast6`` for MLD, for a VLAN or the switch."""
    snooping = groups.snooping if vlan is None else groups.snooping.of(vlan)
    querier = groups.querier if vlan is None else groups.querier.of(vlan)
    match rest:
        case () | ("active" | "passive",):
            _switch(snooping, querier, rest[0] if rest else "", is_no=is_no, is_vlan=vlan is not None)
            is_overridden = any(own.state is State.ENABLED for own in groups.querier.vlans.values())
            if groups.querier.state is State.DISABLED and is_overridden:
                groups.querier.state = State.DEFAULT_DISABLED  # A VLAN's mode overrides the global mode.
        case ("disable-igmp-snoop" | "disable-mld-snoop" | "disable-multicast-snoop",):
            snooping.state = querier.state = State.UNKNOWN if is_no else State.DISABLED
        case ("router-port", *which) if not is_no and (listed := _listed(tuple(which))) is not None:
            interfaces.add_ports(snooping.settings, "router_ports", listed)
        case ("static-group", group, *which) if vlan is not None and interfaces.is_group(group):
            listed = _listed(tuple(which))
            if listed is None:
                return False
            interfaces.set_static_group(groups, group, vlan, listed, is_no=is_no)
        case (name,) if name in _SWITCHES:
            snooping.settings[_SWITCHES[name]] = not is_no
        case _:
            return interfaces.parse_numeric_setting(
                querier.settings, _NUMBERS, rest, is_no=is_no
            ) or interfaces.parse_numeric_setting(snooping.settings, _SNOOPING, rest, is_no=is_no)
    return True


def _switch(snooping: Feature, querier: Feature, how: str, *, is_no: bool, is_vlan: bool) -> None:
    """Set the snooping mode. ``no multicast active`` makes a VLAN inherit the global mode."""
    if is_no:
        snooping.state = querier.state = State.UNKNOWN if is_vlan else State.DISABLED
    else:
        snooping.state, querier.state = State.ENABLED, state(how == "active")


# --- LAGs and interfaces ------------------------------------------------------------------------------------


def _lag(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    found = _LAG.fullmatch(" ".join(statement.words))
    if found is None or statement.is_no:
        return
    lag = device.lag(f"lag {found['name'] if found['id'] in {None, 'auto'} else found['id']}")
    lag.settings["name"] = found["name"]
    lag.bundling = "lacp" if found["how"] == "dynamic" else "static"
    coverage.mark_used(statement.line)
    about(coverage, statement, lag.name)
    for child in statement.children:
        match child.words:
            case ("ports", *which) if not child.is_no and (listed := _listed(tuple(which))) is not None:
                for name in listed:
                    interfaces.add_to_lag(device, device.port(name), lag.name, "")
            case ("port-name", *name, "ethernet", port) if not child.is_no:
                device.port(f"ethernet {port}").description = " ".join(name).strip('"')
            case _:
                continue
        coverage.mark_used(child.line)


def _interface(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    kind, name = statement.words[1], " ".join(statement.words[1:3])
    if statement.words[3:] and _listed(statement.words[1:]) is None:
        coverage.mark_not_understood(statement.line, "expected only an interface name or a list of ports")
        return
    coverage.mark_used(statement.line)
    if kind not in {"ethernet", "lag"} or any(child.begins("ip", "address") for child in statement.children):
        routed = device.routed.setdefault(name, RoutedInterface(name=name))
        about(coverage, statement, routed.subject)
        for child in statement.children:
            if interfaces.parse_routed_command(routed, child, accumulates=True):
                coverage.mark_used(child.line)
        return
    listed = _listed(statement.words[1:])
    about(coverage, statement, *(listed or (name,)))
    for port in listed or (name,):
        for child in statement.children:
            _of_port(device, device.lag(port) if kind == "lag" else device.port(port), child, coverage)
        if not statement.children:
            device.port(port)


def _of_port(device: Device, port: Port, child: Statement, coverage: LineCoverage) -> None:
    match child.words:
        case ("dual-mode", vlan) if not child.is_no and interfaces.is_vlan(vlan):
            port.native = int(vlan)
        case ("multicast", "limit", *limit) if limit:
            port.settings["multicast_limit"] = " ".join(limit)
        case ("vlan-config", "add", "tagged-vlan" | "untagged-vlan" as how, *which):
            numbers = vlans(" ".join(which))
            if numbers is None or child.is_no:
                return
            for member_vlan in map(device.vlan, numbers):
                ports.set_members(member_vlan, [port.name], is_tagged=how == "tagged-vlan")
        case _ if child.begins("mtu"):
            coverage.assess(child.line, Impact.ROUTING, "the MTU for routed packets is not modelled")
            return
        case _ if child.begins("link-aggregate"):
            coverage.mark_not_understood(
                child.line, "key-based LACP configuration (link-aggregate) is not parsed"
            )
            return
        case _ if not interfaces.parse_port_command(device, port, child):
            return
    coverage.mark_used(child.line)


def _address(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Parse the single management address of a switch that does not route."""
    address = "none" if statement.is_no else parse_address(statement.words[2:])
    device.routed["management"] = RoutedInterface(name="management", address=address)
    coverage.mark_used(statement.line)
    if address == "masked" or has_options(statement.words[2:]):
        coverage.mark_partly_stored(statement.line)


def _frame_size(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Parse the frame size of all ports: ``jumbo`` (FastIron) or ``default-max-frame-size`` (NetIron)."""
    size = (str(_JUMBO),) if statement.words == ("jumbo",) else statement.words[1:]
    if interfaces.parse_mtu(device, size, is_no=statement.is_no):
        coverage.mark_used(statement.line)


_READERS = (
    (("ver",), interfaces.read_release),
    (("hostname",), interfaces.read_hostname),
    (("vlan",), _vlan),
    (("ip", "multicast"), _multicast),
    (("ipv6", "multicast"), _multicast),
    (("ipv6", "mld-snooping"), _multicast),
    (("lag",), _lag),
    (("interface",), _interface),
    (("ip", "address"), _address),
    (("jumbo",), _frame_size),
    (("default-max-frame-size",), _frame_size),
)

PLATFORMS = (
    Platform(
        name="fastiron",
        title="FastIron (Brocade and Ruckus ICX, FCX)",
        profile="brocade-icx",
        header=FRAME_HEADER,
        read=_read,
        marks=(
            r"ver 0\d\.\d\S*$|vlan \d+ (?:name .{1,64} )?by port|stack unit \d+$|.{1,40}\(config-vif-\d+\)#",
            r"lag \S+ (?:static|dynamic)|(?:un)?tagged (?:eth|lag) |interface (?-i:ethernet|ve|manag\w+) \d",
            r"port-name |(?:ip )?multicast (?:active|passive)$|router-interface ve ",
        ),
    ),
    Platform(
        name="netiron",
        title="NetIron (Brocade MLX, CES and CER), parsed as FastIron",
        profile="netiron",
        header=FRAME_HEADER,
        read=_read,
        marks=(r"ver V\d\.\d|module \d (?:ni|br)-",),
    ),
)
