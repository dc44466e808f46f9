"""Parser for Cisco IOS, IOS-XE and NX-OS, and for Arista EOS, which has a similar syntax.

The syntax follows the command references of IOS 15 and 17 ("ip igmp snooping ..."), NX-OS 9 and 10 ("vlan
configuration") and EOS 4.2x. Settings missing from a running configuration have their defaults: on all three,
snooping is on and the snooping querier is off. ``show running-config all`` also prints default values, so an
IGMP timer on an interface does not imply that the interface sends queries. A router sends queries on the
interfaces that run PIM.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from functools import cache

from _mcast.assumptions import AssumptionTopic
from _mcast_site.model.devices import Device, Groups, Port, RoutedInterface, State, state, vlan_subject
from _mcast_site.model.vlan_ranges import vlans
from ..base import ports
from ..base.line_coverage import LineCoverage
from ..base.line_rules import Impact
from ..base.platform import Platform
from ..syntax.blocks import statements, walk_statements
from ..syntax.clauses import Statement, about
from ..syntax.sections import read_each
from ..syntax.templates import expand_templates
from . import interfaces
from .access_lists import access_lists, dropped_protocol
from .addresses import interface_vlan

_LAG = re.compile(r"^port-?channel ?(\d+)$", re.IGNORECASE)
_LAGS = {"cisco-ios": "Port-channel", "cisco-nxos": "port-channel"}
"""Maps each platform to the prefix of its LAG interface names.

Platforms that are not listed use Port-Channel.
"""
_SPAN = re.compile(
    r"(?P<first>[A-Za-z][A-Za-z-]*? ?\d[\d/]*)(?: ?- ?(?P<last>(?:[A-Za-z][A-Za-z-]*? ?)?\d[\d/]*))?"
)
"""Matches a port name or a range of ports, such as ``Gi1/0/1 - 4``."""
_SHORT = re.compile(r"(?P<kind>[A-Za-z]{1,24}) ?(?P<number>\d[\d/.:]*)")
_KINDS = (
    "Ethernet",
    "FastEthernet",
    "GigabitEthernet",
    "TenGigabitEthernet",
    "TwentyFiveGigE",
    "FortyGigabitEthernet",
    "HundredGigE",
    "Vlan",
    "Port-channel",
    "Loopback",
    "Management",
)
_TUNNEL = re.compile(r"^(?:nve|vxlan)", re.IGNORECASE)
_LAYER3_INTERFACE = re.compile(r"^(?:loopback|management|mgmt|tunnel|vasi|null)", re.IGNORECASE)
_IGMP, _MLD = ("ip", "igmp", "snooping"), ("ipv6", "mld", "snooping")
_MAX_KEYWORDS = 8
_SUBINTERFACE = re.compile(r"\.\d+$")
_QUERIER: dict[tuple[str, ...], str] = {
    ("query-interval",): "interval",
    ("max-response-time",): "max_response",
    ("query-max-response-time",): "max_response",
    ("last-member-query-interval",): "last_member_interval",
    ("last-member-query-count",): "last_member_count",
    ("startup-query-interval",): "startup_interval",
    ("startup-query-count",): "startup_count",
    ("timer", "expiry"): "other_querier_interval",
    ("version",): "version",
}
"""Maps the keywords of Cisco-style querier commands to the names of querier settings in the device model."""
_SNOOPING: dict[tuple[str, ...], str] = {
    ("robustness-variable",): "robustness",
    ("restart", "query-interval"): "restart_query_interval",
    ("interface-restart-query",): "interface_restart_query_ms",
    ("max-groups",): "max_groups",
    ("last-member-query-interval",): "last_member_interval_ms",
    ("last-member-query-count",): "last_member_count",
    ("last-listener-query-interval",): "last_member_interval_ms",
    ("last-listener-query-count",): "last_member_count",
    ("group-timeout",): "membership_interval",
    ("tcn", "flood", "query", "count"): "topology_change_queries",
}
_SWITCHES = {
    "fast-leave": "fast_leave",
    "immediate-leave": "fast_leave",
    "proxy": "proxy",
    "report-suppression": "report_suppression",
    "report-flooding": "report_flooding",
    "listener-message-suppression": "report_suppression",
    "explicit-tracking": "tracking",
}


_OLDER_CATALYST = re.compile(r"system mtu routing |switch \d+ provision ws-c(?:2960|3750)", re.IGNORECASE)
"""Matches a line of the models that keep ``system mtu`` in a boot variable instead of the configuration."""


def _read(coverage: LineCoverage, device: Device) -> None:
    device.snooping.state = State.DEFAULT_ENABLED
    read_statements(device, expand_templates(statements(coverage), coverage), coverage)


def read_statements(device: Device, found: Sequence[Statement], coverage: LineCoverage) -> None:
    """Parse IOS-style statements. The caller must already have set the default snooping state."""
    device.querier.state = State.DEFAULT_DISABLED
    _note_defaults(found, coverage)
    read_each((statement for statement in found if not statement.is_default), _READERS, device, coverage)
    for statement in found:
        if statement.begins("ip", "multicast-routing") or statement.begins("ipv6", "multicast-routing"):
            coverage.assess(
                statement.line, Impact.ON_CHANGE, "PIM interfaces are assumed to run IGMP and MLD"
            )
        if statement.begins("ipv6", "multicast-routing") and not statement.is_no:
            for routed in device.routed.values():
                routed.runs_mld = True  # applies only to interfaces with IPv6
    _take_policies(device, found, coverage)
    _check_access_lists(device, found, coverage)
    _restrict_to_trunk_groups(device)
    is_older_catalyst = any(_OLDER_CATALYST.match(statement.line.text.strip()) for statement in found)
    device.hides_mtu = is_older_catalyst and device.mtu is None


def _note_defaults(block: Sequence[Statement], coverage: LineCoverage) -> None:
    """Set the coverage status of ``default`` commands, which reset a setting.

    Such a command has no influence unless it resets an earlier line of the same block.
    """
    earlier: set[tuple[str, ...]] = set()
    for statement in block:
        if not statement.is_default:
            earlier.update(statement.words[:length] for length in range(1, _MAX_KEYWORDS))
        elif statement.begins("interface") or statement.words[: _MAX_KEYWORDS - 1] in earlier:
            coverage.mark_not_understood(
                statement.line, "resetting earlier lines to their defaults is not modelled"
            )
        else:
            coverage.assess(
                statement.line, Impact.ON_CHANGE, "this line is assumed to restate a default setting"
            )


def _take_policies(device: Device, found: Sequence[Statement], coverage: LineCoverage) -> None:
    """Read the MTU of all ports from the system's ``network-qos`` policy (Nexus 3000 and 5000)."""
    applied = {
        child.words[-1]
        for statement in found
        for child in statement.children
        if statement.begins("system", "qos") and child.begins("service-policy", "type", "network-qos")
    }
    for statement in found:
        if statement.begins("policy-map", "type", "network-qos"):
            for child in walk_statements(statement.children):
                if child.begins("mtu") and statement.words[-1] in applied:
                    _raise_mtu(device, child, child.words[1:], coverage)


def _raise_mtu(device: Device, statement: Statement, rest: Sequence[str], coverage: LineCoverage) -> None:
    """Parse one of several statements of which the largest size applies to all ports."""
    if (size := interfaces.parse_integer(rest)) and not statement.is_no:
        device.mtu = max(device.mtu or 0, size)
        coverage.mark_used(statement.line)


def _check_access_lists(device: Device, found: Sequence[Statement], coverage: LineCoverage) -> None:
    """Flag the access lists on switch ports that may drop multicast.

    Scenarios cannot model these access lists.
    """
    lists = access_lists(found)
    dropped_by = cache(lambda name: dropped_protocol(lists[name]))
    for statement in found:
        if statement.begins("interface") and statement.rest in device.ports:
            for child in statement.children:
                if child.begins("ip", "access-group") and not child.is_no and len(child.words) > 2:
                    name = child.words[2]
                    coverage.set_topic(child.line, AssumptionTopic.MULTICAST_CONTROL)
                    if name not in lists:
                        note = f"access list {name} is not defined in the input and may drop multicast"
                        coverage.mark_not_understood(child.line, note)
                    elif protocol := dropped_by(name):
                        coverage.mark_not_understood(
                            child.line, f"the access list {name} may drop {protocol}"
                        )
                    else:
                        coverage.assess(child.line, Impact.ON_CHANGE, "access lists are not modelled")


def _restrict_to_trunk_groups(device: Device) -> None:
    """Restrict each VLAN that is assigned to Arista trunk groups to the trunk ports in those groups."""
    kept = [vlan for vlan in device.vlans.values() if vlan.trunk_groups]
    for port in (*device.ports.values(), *device.lags.values()) if kept else ():
        own = set(str(port.settings.get("trunk_groups", "")).split())
        lacking = [str(vlan.number) for vlan in kept if own.isdisjoint(vlan.trunk_groups)]
        if port.mode == "trunk" and lacking:
            interfaces.parse_allowed_vlans(device, port, ("remove", ",".join(lacking)))


# --- the switch ---------------------------------------------------------------------------------------------


def _vlan(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    if statement.begins("vlan", "configuration"):
        _vlan_configuration(device, statement, coverage)
        return
    for number in interfaces.declare_vlans(device, statement, " ".join(statement.words[1:]), coverage):
        vlan = device.vlan(number)
        for child in statement.children:
            if child.begins("name"):
                vlan.name = "" if child.is_no else child.rest
                coverage.mark_used(child.line)
            elif child.words in {("shutdown",), ("state", "suspend")}:
                vlan.is_down = not child.is_no
                coverage.mark_used(child.line)
            elif child.begins("trunk", "group") and not child.is_no:
                vlan.trunk_groups.update(child.words[2:])
                coverage.mark_used(child.line)


def _vlan_configuration(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Parse a ``vlan configuration`` block, where NX-OS keeps per-VLAN snooping settings."""
    numbers = vlans(" ".join(statement.words[2:]))
    if numbers is None or statement.is_no:
        coverage.mark_not_understood(
            statement.line, "the VLAN list is invalid, or the block is being removed"
        )
        return
    coverage.mark_used(statement.line)
    device.named.update(numbers)
    about(coverage, statement, *map(vlan_subject, numbers))
    for child in statement.children:
        for words, groups in ((_IGMP, device), (_MLD, device.mld)):
            rest = child.after(*words)
            taken = [_set(groups, rest, number, is_no=child.is_no) for number in numbers if rest is not None]
            if taken and all(taken):
                coverage.mark_used(child.line)


def _snooping(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Parse an ``ip igmp snooping`` or ``ipv6 mld snooping`` command.

    The command applies to the whole switch unless it selects VLANs with ``vlan V``.
    """
    groups, rest = device if statement.begins(*_IGMP) else device.mld, statement.words[3:]
    if rest[:1] != ("vlan",):
        taken = [_set(groups, rest, None, is_no=statement.is_no)]
    elif (numbers := vlans("".join(rest[1:2]))) is None:
        coverage.mark_not_understood(statement.line, "expected a valid VLAN list")
        return
    else:
        device.named.update(numbers)
        coverage.about(statement.line, *map(vlan_subject, numbers))
        taken = [_set(groups, rest[2:], number, is_no=statement.is_no) for number in numbers]
    if all(taken):
        coverage.mark_used(statement.line)


def _set(groups: Groups, rest: tuple[str, ...], vlan: int | None, *, is_no: bool) -> bool:
    """Parse the arguments of ``snooping`` for the switch or a VLAN. Return False if the arguments are
    unknown.
    """
    snooping = groups.snooping if vlan is None else groups.snooping.of(vlan)
    match rest:
        case ():
            snooping.state = state(not is_no)
        case ("querier", *querier):
            return _querier(groups, tuple(querier), vlan, is_no=is_no)
        case ("mrouter" | "multicast-router", "interface", *port) if port and not is_no:
            interfaces.add_ports(snooping.settings, "router_ports", ["".join(port)])
        case ("static" | "static-group" | "member", group, "interface", *port) if (
            interfaces.is_group(group) and vlan
        ):
            interfaces.set_static_group(groups, group, vlan, ["".join(port)], is_no=is_no)
        case ("tcn", "query", "solicit"):
            snooping.settings["on_topology_change"] = "flood" if is_no else "solicit"
        case ("optimise-multicast-flood",):
            snooping.settings["flood_unregistered"] = is_no  # if optimised, router ports only
        case (name,) if name in _SWITCHES:
            snooping.settings[_SWITCHES[name]] = not is_no
        case _:
            of_querier = (groups.querier if vlan is None else groups.querier.of(vlan)).settings
            # NX-OS puts the querier settings directly after "snooping".
            is_snooping = interfaces.parse_numeric_setting(snooping.settings, _SNOOPING, rest, is_no=is_no)
            return is_snooping or interfaces.parse_numeric_setting(of_querier, _QUERIER, rest, is_no=is_no)
    return True


def _querier(groups: Groups, rest: tuple[str, ...], vlan: int | None, *, is_no: bool) -> bool:
    """Parse the arguments of the snooping ``querier`` command.

    An address without further keywords enables the querier, as it does on NX-OS.
    """
    querier = groups.querier if vlan is None else groups.querier.of(vlan)
    match rest:
        case ():
            querier.state = state(not is_no)
        case ("address",) if is_no:
            querier.settings.pop("address", None)
        case ("address" | "source", address) if interfaces.is_address(address):
            querier.settings["address"] = address
            if is_no:
                del querier.settings["address"]
        case (address,) if interfaces.is_address(address):
            querier.state = state(not is_no)
            if not is_no:
                querier.settings["address"] = address
        case _:
            return interfaces.parse_numeric_setting(querier.settings, _QUERIER, rest, is_no=is_no)
    return True


# --- interfaces ---------------------------------------------------------------------------------------------


def _interfaces(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Parse a block such as ``interface Gi1/0/1`` or ``interface range Gi1/0/1 - 4, Gi1/0/9``."""
    if _TUNNEL.match(statement.rest):
        return
    coverage.mark_used(statement.line)
    _note_defaults(statement.children, coverage)
    children = [child for child in statement.children if not child.is_default]
    for name in listed_interfaces(statement.rest):
        subject = _interface(device, name, children, coverage)
        about(coverage, statement, subject)
        if port := device.ports.get(subject) or device.lags.get(subject):
            port.lines.setdefault("port", statement.line.number)


def listed_interfaces(text: str) -> Iterator[str]:
    """Yield the interface names in a list or range.

    Text that is not a valid list is treated as a single name.
    """
    text = text.removeprefix("range ")
    names: list[str] = []
    for part in (part.strip() for part in text.split(",")):
        # In a list such as ``Eth1/5,7``, a bare number continues the type and slot of the previous port.
        prefix = names[-1].rstrip("0123456789") if names and part[:1].isdecimal() else ""
        span = _SPAN.fullmatch((prefix.rstrip("0123456789/") if "/" in part else prefix) + part)
        if span is None:
            yield text
            return
        first, last = span["first"], span["last"]
        names += ports.expand_port_range(first, last) or (part,) if last else (first,)
    yield from names


def full_interface_name(name: str) -> str:
    """Expand an abbreviated interface name, for example ``gi1/0/1`` to ``GigabitEthernet1/0/1``."""
    short = _SHORT.fullmatch(name)
    kind = short["kind"].lower() if short is not None else ""
    full = next((candidate for candidate in _KINDS if kind and candidate.lower().startswith(kind)), kind)
    return f"{full}{short['number']}" if short is not None and len(full) > len(kind) else name


def _known_spelling(device: Device, name: str) -> str:
    """Return the name under which a port is already known, which may differ in case or contain a space."""
    short = _SHORT.fullmatch(name)
    if short is None:
        return name
    kinds = [kind for kind in _KINDS if kind.lower() == short["kind"].lower()] + [short["kind"].lower()]
    spellings = (f"{kind}{gap}{short['number']}" for kind in kinds for gap in ("", " "))
    return next((spelling for spelling in spellings if spelling in device.ports), name)


def _interface(device: Device, name: str, children: Sequence[Statement], coverage: LineCoverage) -> str:
    """Parse the configuration lines of one interface.

    Return the name of the interface or its VLAN, which ``LineCoverage`` uses to identify the object that the
    lines configure.
    """
    name = _known_spelling(device, full_interface_name(name))
    if (lag := _LAG.match(name)) is not None:
        name = device.lag(lag_name(device, lag[1])).name
    if _is_routed(name, children, was_routed=name in device.routed):
        if (old := device.ports.get(name)) is not None and not old.lag:
            del device.ports[name]
            device.routed[name] = RoutedInterface(name=name, is_down=old.is_down, description=old.description)
        _routed(device, name, children, coverage)
        return device.routed[name].subject
    port = device.lag(name) if lag is not None else device.port(name)
    if (routed := device.routed.pop(name, None)) is not None:
        port.is_down, port.description = routed.is_down, routed.description
    for child in children:
        if _of_port(device, port, child):
            coverage.mark_used(child.line)
    return name


def _is_routed(name: str, children: Sequence[Statement], *, was_routed: bool) -> bool:
    """Return whether an interface is a layer 3 interface, based on its name or its settings."""
    if interface_vlan(name) or _LAYER3_INTERFACE.match(name) or _SUBINTERFACE.search(name):
        return True
    if any(child.begins("channel-group") and not child.is_no for child in children):
        return False  # the member of a routed LAG
    for child in reversed(children):
        if child.words == ("switchport",):
            return child.is_no
    has_address = any(child.begins("ip", "address") for child in children)
    return (has_address or was_routed) and not any(child.begins("switchport") for child in children)


def _routed(device: Device, name: str, children: Iterable[Statement], coverage: LineCoverage) -> None:
    found = device.routed.setdefault(name, RoutedInterface(name=name, vlan=interface_vlan(name)))
    found.parent = _SUBINTERFACE.sub("", name) if _SUBINTERFACE.search(name) else ""
    accumulates = device.platform == "cisco-sg"
    for child in children:
        match child.words:
            case ("encapsulation", "dot1q" | "dot1Q", vlan, *options) if interfaces.is_vlan(vlan):
                found.vlan = None if child.is_no else int(vlan)
                if options:
                    coverage.mark_partly_stored(child.line)
            case ("switchport", "access" | "trunk" | "mode", *_) if device.platform == "arista-eos":
                pass  # EOS keeps these settings on a routed port, where they have no effect.
            case _ if not interfaces.parse_routed_command(found, child, accumulates=accumulates):
                continue
        coverage.mark_used(child.line)
    if found.vlan is not None:
        device.named.add(found.vlan)
    found.runs_igmp = device.platform == "arista-eos" and found.settings.get("igmp") is True


def _of_port(device: Device, port: Port, child: Statement) -> bool:
    match child.words:
        case ("channel-group", *rest) if rest and not child.is_no:
            return interfaces.parse_channel_group(device, port, lag_name(device, ""), rest)
        case _ if child.begins("channel-group") and child.is_no:
            interfaces.remove_from_lag(device, port)
        case ("vpc" | "mlag", number) if number.isdecimal():
            port.settings["multi_chassis"] = not child.is_no
        case ("storm-control", "action", action) if not child.is_no:
            port.settings["multicast_limit_action"] = action
        case ("storm-control", "all", *limit) if not child.is_no:
            port.settings["multicast_limit"] = " ".join(limit).removeprefix("level ")
        case ("switchport", "trunk", "group", group) if not child.is_no:
            port.settings["trunk_groups"] = f"{port.settings.get('trunk_groups', '')} {group}".strip()
        case ("switchport", "access", "vlan", "none") if port.mode in {"general", "trunk"}:
            port.vlan = None
        case ("l2", "mtu", *size):
            return interfaces.parse_mtu(port, size, is_no=child.is_no)
        case _:
            return interfaces.parse_port_command(device, port, child)
    return True


def lag_name(device: Device, number: str) -> str:
    """Return the platform's name for the port channel with a number."""
    return _LAGS.get(device.platform, "Port-Channel") + number


def _mld(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Parse Arista's ``mld snooping`` block, which lists the VLANs with MLD snooping."""
    if statement.is_no or statement.words[2:]:
        return
    coverage.mark_used(statement.line)
    for child in statement.children:
        for number in vlans(child.rest) or () if child.begins("vlan") else ():
            device.named.add(number)
            device.mld.snooping.of(number).state = state(not child.is_no)
            coverage.mark_used(child.line)


def _system_mtu(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Parse a line such as ``system mtu 9198``.

    Older switches add ``jumbo`` for gigabit ports and ``routing`` for routed ports.
    """
    if statement.words[2:3] == ("routing",):
        coverage.assess(statement.line, Impact.ROUTING, "the MTU for routed packets is not modelled")
        return
    _raise_mtu(device, statement, statement.after("system", "mtu", "jumbo") or statement.words[2:], coverage)


_READERS = (
    (("hostname",), interfaces.read_hostname),
    (("switchname",), interfaces.read_hostname),
    (("version",), interfaces.read_release),
    (("vlan",), _vlan),
    (_IGMP, _snooping),
    (_MLD, _snooping),
    (("system", "mtu"), _system_mtu),
    (("interface",), _interfaces),
    (("mld", "snooping"), _mld),
)

_SHARED_MARKS = r"int(?:erface)? (?:range )?(?:Port-channel|Vlan)[\w/., -]*$"
"""Matches the interface names that all three platforms use."""
_IOS_MARKS = (
    r"int(?:erface)? (?:range )?(?:Fast|(?:Ten)?Gigabit|\w+GigE)[\w/., -]*$"
    r"|ip igmp snooping vlan \d+ (?:querier|mrouter|static|immediate-leave)"
)
PLATFORMS = (
    Platform(
        name="cisco-ios",
        title="Cisco IOS or IOS-XE",
        profile="cisco-catalyst",
        read=_read,
        marks=(
            r"!RANCID-CONTENT-TYPE: cisco\s*$|! Cisco IOS|boot-start-marker$",
            rf"{_SHARED_MARKS}|{_IOS_MARKS}",
            r"service timestamps |vrf definition |ip address \d\S* 255\.|switchport trunk encapsulation",
        ),
    ),
    Platform(
        name="cisco-nxos",
        title="Cisco NX-OS",
        profile="cisco-nxos",
        read=_read,
        marks=(
            r"!RANCID-CONTENT-TYPE: cisco-nx|!Command: show running-config|feature (?!vrf)[a-z-]+$",
            (
                r"vlan configuration |vdc |switchname |vrf context |vpc domain |system vlan \d+ reserve"
                r"|port-profile |boot nxos "
            ),
            rf"{_SHARED_MARKS}|interface (?:Ethernet\d+/\d+|mgmt0)$",
        ),
    ),
    Platform(
        name="arista-eos",
        title="Arista EOS",
        profile="arista",
        packet=9214,
        read=_read,
        marks=(
            (
                r"!RANCID-CONTENT-TYPE: arista|! device: .*EOS-|! (?:Command|boot system).*(?:EOS|flash:)"
                r"|no aaa root$|vlan internal order |service routing protocols model|mlag configuration$"
                r"|transceiver qsfp default-mode|management api "
            ),
            (
                r"switchport default mode routed|management (?:ssh|console)\b|vrf instance "
                r"|interface (?:(?:Ethernet|Management|Vxlan)\d+$|profile )|\S{1,60}\(config-if-(?:Et|Vl|Po)"
            ),
            rf"{_SHARED_MARKS}|daemon |ip (?:address virtual|virtual-router) |interface Ethernet\d+/\d+$",
        ),
    ),
)
