"""Parser for HPE Aruba AOS-CX configurations.

The syntax follows running configurations of releases 10.08 to 10.16 and the 10.x multicast guides. ``ip igmp
snooping enable`` enables snooping in a VLAN, and snooping is on by default since 10.16. The querier belongs
to the VLAN interface. It requires ``ip igmp enable`` and an address, and then runs unless ``no ip igmp
querier`` is set. LAG membership and the MTU are configured on the member ports.
"""

import re

from _mcast_site.model.devices import Device, Groups, Port, RoutedInterface, State, state
from _mcast_site.model.vlan_ranges import vlans
from ..base import ports
from ..base.line_coverage import LineCoverage
from ..base.platform import Platform
from ..syntax.clauses import Statement, about
from ..syntax.sections import Grammar, read_each, read_heading, sections
from . import interfaces
from .addresses import interface_vlan

_GRAMMAR = Grammar(
    heads=re.compile(
        r"(?:no )?(?:vlan \d[\d,-]*$|interface \S|hostname |vsx$"
        r"|(?:ip igmp|ipv6 mld) snooping (?:drop|all-|filter|fastl))"
    )
)
_HEADING = re.compile(
    r"!\s*(?:Version (?:Aruba)?(?:AOS|OS)-CX (?P<release>\S+)|Product Name +: (?P<product>.{1,80}))"
)
_SNOOPS_BY_DEFAULT_SINCE = (10, 16)
_INTERFACE = re.compile(r"interface (vlan|lag|loopback|tunnel|vxlan) ?(\d.*)")
_MULTI_CHASSIS = {("lag", "multi-chassis"), ("lag", "multi-chassis", "static")}
_LAYER3_INTERFACE = ("mgmt", "vlan", "loopback", "tunnel", "vxlan")
_PORTS = {
    "forward": "forward_ports",
    "blocked": "blocked_ports",
    "fastleave": "fast_leave_ports",
    "forced-fastleave": "forced_fast_leave_ports",
}
_SNOOPING: dict[tuple[str, ...], str] = {("version",): "version"}
_QUERIER: dict[tuple[str, ...], str] = {
    ("querier", "interval"): "interval",
    ("querier", "query-max-response-time"): "max_response",
    ("query-max-response-time",): "max_response",
    ("last-member-query-interval",): "last_member_interval",
    ("robustness",): "robustness",
}


def _read(coverage: LineCoverage, device: Device) -> None:
    read_heading(coverage, device, _HEADING)
    device.snooping.state, device.querier.state = _default_state(device), State.DEFAULT_DISABLED
    read_each(sections(coverage, _GRAMMAR), _READERS, device, coverage)
    interfaces.assign_querier_addresses(device, is_needed=True)
    for lag in device.lags.values():
        _take_mtu_of_members(device, lag)


def _take_mtu_of_members(device: Device, lag: Port) -> None:
    """Give a LAG the smallest MTU of its enabled members, unless one of them has the default MTU."""
    members = [device.ports[name] for name in lag.members if name in device.ports]
    enabled = [port for port in members if not port.is_down]
    sizes = [port.mtu or 0 for port in enabled or members]
    lag.mtu = min(sizes, default=0) or None


# --- VLANs and their snooping -------------------------------------------------------------------------------


def _vlan(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    if statement.is_no:
        return
    for number in interfaces.declare_vlans(device, statement, " ".join(statement.words[1:]), coverage):
        vlan = device.vlan(number)
        for child in statement.children:
            match child.words:
                case _ if child.begins("name"):
                    vlan.name = interfaces.parse_name(child)
                case ("shutdown",):
                    vlan.is_down = not child.is_no
                case ("ip", "igmp", "snooping", *rest) | ("ipv6", "mld", "snooping", *rest):
                    groups = device if child.begins("ip") else device.mld
                    if not _snooping(groups, tuple(rest), number, is_no=child.is_no):
                        continue
                case _:
                    continue
            coverage.mark_used(child.line)


def _snooping(groups: Groups, rest: tuple[str, ...], vlan: int, *, is_no: bool) -> bool:
    """Parse the arguments of ``ip igmp snooping`` or ``ipv6 mld snooping`` in a VLAN."""
    snooping = groups.snooping.of(vlan)
    match rest:
        case ():
            snooping.state = State.DISABLED if is_no else State.ENABLED
            if is_no:
                snooping.settings.clear()
        case ("enable" | "disable" as how,):
            snooping.state = state((how == "enable") != is_no)
        case ("static-group" | "static", group) | ("static", "group", group) if interfaces.is_group(group):
            interfaces.set_static_group(groups, group, vlan, is_no=is_no)
        case (how, which) if how in _PORTS and (listed := ports.parse_port_list(which)) is not None:
            if not is_no:
                interfaces.add_ports(snooping.settings, _PORTS[how], listed)
            return not is_no
        case _:
            return interfaces.parse_numeric_setting(snooping.settings, _SNOOPING, rest, is_no=is_no)
    return True


def _global_setting(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    snooping = device.snooping if statement.begins("ip") else device.mld.snooping
    settings = snooping.settings
    match statement.words[3:]:
        case ("all-vlans",):
            snooping.state = _default_state(device) if statement.is_no else State.ENABLED
        case ("drop-unknown", *how) if len(how) < 2:
            settings["drop_unknown"] = False if statement.is_no else how[0] if how else True
        case ("filter-unknown-mcast",):
            # By default, only the first packets of an unknown group are flooded.
            interfaces.set_unknown_filter(settings, is_no=statement.is_no)
        case ("fastlearn", which) if (
            not statement.is_no and (listed := ports.parse_port_list(which)) is not None
        ):
            interfaces.add_ports(settings, "fast_learn", listed)
        case _:
            return
    coverage.mark_used(statement.line)


def _default_state(device: Device) -> State:
    """Return the default snooping state for the switch's AOS-CX release.

    Since release 10.16, snooping is enabled in all VLANs by default.
    """
    release = re.search(r"\b(\d{1,3})\.(\d{1,3})\b", device.release)
    is_new = release is not None and (int(release[1]), int(release[2])) >= _SNOOPS_BY_DEFAULT_SINCE
    return State.ENABLED if is_new else State.DEFAULT_DISABLED


# --- interfaces ---------------------------------------------------------------------------------------------


def _interface(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    if not statement.words[3:] and (vlan := interface_vlan(" ".join(statement.words[1:]))):
        statement.words = ("interface", "vlan", str(vlan))
    elif (joined := _INTERFACE.fullmatch(" ".join(statement.words))) is not None:
        statement.words = ("interface", joined[1], *joined[2].split())
    kind = statement.words[1]
    coverage.mark_used(statement.line)
    options = statement.words[3 if kind in {"lag", *_LAYER3_INTERFACE} else 2 :]
    if options and (kind, *options) not in _MULTI_CHASSIS:
        coverage.mark_not_understood(statement.line, "unrecognised option after the interface name")
    if kind == "lag":
        if len(statement.words) == 2:
            coverage.mark_not_understood(statement.line, "the LAG number is missing")
            return
        lag = device.lag(f"lag {statement.words[2]}")
        lag.bundling = lag.bundling or "static"
        if "multi-chassis" in statement.words:
            lag.settings["multi_chassis"] = True
    is_routed = kind in _LAYER3_INTERFACE or any(
        child.begins("ip", "address") and not child.is_no for child in statement.children
    )
    if is_routed:
        _routed(device, statement, coverage)
        return
    for name in (f"lag {statement.words[2]}",) if kind == "lag" else ports.parse_port_list(kind) or (kind,):
        port = device.lag(name) if kind == "lag" else device.port(name)
        about(coverage, statement, name)
        for child in statement.children:
            if _of_port(device, port, child):
                coverage.mark_used(child.line)


def _of_port(device: Device, port: Port, child: Statement) -> bool:
    match child.words:
        case ("routing",) if child.is_no:
            port.mode = "default" if port.mode == "routed" else port.mode
        case ("routing",):
            port.mode = "routed"
        case _ if child.begins("vlan") and port.mode == "routed":
            return False  # the switch rejects VLAN commands on a routed port
        case _ if child.begins("mtu") and port.name in device.lags:
            return False  # only the members of a LAG have this command
        case ("lag", number) if not child.is_no:
            interfaces.add_to_lag(device, port, f"lag {number}", "")
        case ("lacp", "mode", *mode) if mode in (["active"], ["passive"]) or child.is_no:
            port.bundling = "static" if child.is_no else "lacp"
        case ("rate-limit", "multicast", *limit) if not child.is_no:
            port.settings["multicast_limit"] = " ".join(limit)
        case _:
            return _of_vlans(device, port, child)
    return True


def _of_vlans(device: Device, port: Port, child: Statement) -> bool:
    """Parse a VLAN-related line in the configuration block of a switch port."""
    match child.words:
        case ("ip", "igmp", "snooping", how, "vlan", which) | (
            "ipv6",
            "mld",
            "snooping",
            how,
            "vlan",
            which,
        ) if how in _PORTS and (numbers := vlans(which)) and not child.is_no:
            groups = device if child.begins("ip") else device.mld
            for number in numbers:
                interfaces.add_ports(groups.snooping.of(number).settings, _PORTS[how], [port.name])
        case ("vlan", "access", vlan) if not child.is_no and interfaces.is_vlan(vlan):
            port.mode, port.vlan = "access", int(vlan)
            device.named.add(int(vlan))
        case ("vlan", "trunk", "native", vlan, *tag) if not child.is_no and interfaces.is_vlan(vlan):
            port.mode, port.native = "trunk", int(vlan)
            device.named.add(int(vlan))
            if tag:
                port.settings["native_tagged"] = True
            return tag in ([], ["tag"])
        case ("vlan", "trunk", "allowed", *which) if which:
            port.mode = "trunk"
            earlier = ("remove",) if child.is_no else ("add",) if port.allowed and which != ["all"] else ()
            return interfaces.parse_allowed_vlans(device, port, (*earlier, *which))
        case _:
            return interfaces.parse_port_command(device, port, child)
    return True


def _routed(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    name = " ".join(statement.words[1:3])
    found = device.routed.setdefault(name, RoutedInterface(name=name))
    numbers = vlans(statement.words[2]) if name.startswith("vlan ") else None
    if numbers:
        found.vlan = numbers[0]
        device.named.add(found.vlan)
    about(coverage, statement, found.subject)
    for child in statement.children:
        is_known = interfaces.parse_routed_command(found, child)
        for groups, words in ((device, ("ip", "igmp")), (device.mld, ("ipv6", "mld"))):
            if (rest := child.after(*words)) is not None and not is_known and found.vlan is not None:
                is_known = _querier(groups, found.vlan, rest, is_no=child.is_no)
        if is_known:
            coverage.mark_used(child.line)
    if found.vlan is not None:
        _switch_querier(device, found.vlan, asks=found.settings.get("igmp") is True)
        _switch_querier(device.mld, found.vlan, asks=found.is_mld_querier)
        found.runs_mld = False  # the querier now holds this state
        if "igmp_version" in found.settings and found.vlan in device.querier.vlans:
            device.querier.of(found.vlan).settings["version"] = found.settings["igmp_version"]
        settings = device.querier.vlans.get(found.vlan, device.querier).settings
        for name in ("interval", "max_response"):
            if name in settings:
                found.settings[f"igmp_{name}"] = settings[name]


def _switch_querier(groups: Groups, vlan: int, *, asks: bool) -> None:
    """Set the querier state of a VLAN. Without ``igmp enable``, the querier is off regardless of other
    settings.
    """
    if asks:
        querier = groups.querier.of(vlan)
        querier.state = State.ENABLED if querier.state is State.UNKNOWN else querier.state
    elif vlan in groups.querier.vlans:
        groups.querier.vlans[vlan].state = State.DISABLED


def _querier(groups: Groups, vlan: int, rest: tuple[str, ...], *, is_no: bool) -> bool:
    """Parse the arguments of ``ip igmp`` or ``ipv6 mld`` on a VLAN interface."""
    querier = groups.querier.of(vlan)
    match rest:
        case ("querier",):
            querier.state = state(not is_no)
        case ("static-group", group) if interfaces.is_group(group):
            interfaces.set_static_group(groups, group, vlan, is_no=is_no)
        case _:
            return interfaces.parse_numeric_setting(querier.settings, _QUERIER, rest, is_no=is_no)
    return True


_READERS = (
    (("hostname",), interfaces.read_hostname),
    (("vlan",), _vlan),
    (("interface",), _interface),
    (("ip", "igmp", "snooping"), _global_setting),
    (("ipv6", "mld", "snooping"), _global_setting),
)

PLATFORMS = (
    Platform(
        name="aos-cx",
        title="AOS-CX (HPE Aruba)",
        profile="aruba-cx",
        read=_read,
        marks=(
            r"!\s*(?:Version (?:Aruba)?)?(?:AOS|OS)-CX\b|.{1,40}\(config-(?:if-vlan|lag-if)\)#",
            r"vlan (?:trunk (?:allowed|native) |access \d+$)|interface lag \d+\b|vsx$",
            r"ip igmp snooping enable$|interface vlan \d+$|lacp mode |port-access |interface \d+/\d+/\d+$",
        ),
    ),
)
