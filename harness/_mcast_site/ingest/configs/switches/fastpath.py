"""Parser for FASTPATH: Netgear M4250 to M4500 and GSM, Ubiquiti EdgeSwitch, and EFOS.

The syntax follows running configurations and Netgear's M4300 and M4250 command references. Blocks are not
indented and end with ``exit``.

Snooping requires both the global ``set igmp`` and ``set igmp V`` in ``vlan database``. The same applies to
``set igmp querier``. The querier sends from 0.0.0.0 until it has an address, and is inactive in VLANs without
snooping. ``set igmp-plus`` enables snooping, the querier and several other options.

A port is an untagged member of VLAN 1 until it is removed. Participation "auto" counts as removal, because
the port then joins the VLAN only through GVRP.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field

from _mcast_site.model.devices import Device, Feature, Groups, Port, RoutedInterface, State, state
from _mcast_site.model.vlan_ranges import format_ranges, vlans
from ..base import ports
from ..base.line_coverage import LineCoverage
from ..base.line_rules import Impact
from ..base.platform import FRAME_HEADER, Platform
from ..syntax.clauses import Statement, about
from ..syntax.sections import Grammar, read_each, read_heading, sections
from . import interfaces
from .addresses import interface_vlan, read_management
from .fastpath_snooping import parse_snooping

_GRAMMAR = Grammar(heads=re.compile(r"vlan database$|interface \S|hostname "), comments="!", by_exit=True)
HEADING = re.compile(
    r'!\s*System (?:Description "(?P<product>[^",]{1,60})|Software Version "?(?P<release>[^"\s]{1,40}))'
)
_LOGICAL = re.compile(r"(?:0/)?[1-9]\d?/(\d+)")
_SNOOPS_BY_DEFAULT_SINCE = 12
_NO_ADDRESS = "0.0.0.0"  # noqa: S104  compared with parsed addresses, never bound to


@dataclass(slots=True, kw_only=True)
class _Membership:
    """The VLAN membership settings of one port."""

    included: set[int] = field(default_factory=set)
    excluded: set[int] = field(default_factory=set)
    tagged: set[int] = field(default_factory=set)
    own: int | None = None
    takes_tagged_only: bool = False

    def tell(self, port: Port) -> None:
        """Apply the VLAN membership settings to a port.

        A port without any settings stays untagged in VLAN 1.
        """
        if not (self.included or self.excluded or self.tagged or self.own) or port.mode != "default":
            return
        carried = ({1} | self.included) - self.excluded
        if self.takes_tagged_only:
            carried, self.own = carried & self.tagged, None
        untagged = carried - self.tagged
        if not carried & self.tagged and untagged == {self.own or 1}:
            port.mode, port.vlan = "access", *untagged
        else:
            port.mode = "trunk" if carried & self.tagged else "general"
            port.is_tagged_only = self.takes_tagged_only
            port.native, port.allowed = self.own, format_ranges(carried) or "none"
            if (self.own or 1) in carried & self.tagged and not self.takes_tagged_only:
                port.settings["native_tagged"] = True
            if port.mode == "trunk" and (others := untagged - {1, self.own or 1}):
                port.settings["untagged_vlans"] = format_ranges(others)


def _read(coverage: LineCoverage, device: Device) -> None:
    read_heading(coverage, device, HEADING)
    device.snooping.state = device.querier.state = _default_state(device)
    found = sections(coverage, _GRAMMAR)
    _name_vlan_interfaces(found)
    read_each(found, _READERS, device, coverage)
    _carry(device, found, coverage)
    for feature in (device.snooping, device.querier):
        _apply_global_state(device, feature, _default_state(device))
    for feature in (device.mld.snooping, device.mld.querier):
        _apply_global_state(device, feature, State.DEFAULT_DISABLED)
    with_address = {
        interface.vlan for interface in device.routed.values() if interface.address not in {"", "none"}
    }
    for vlan, querier in device.querier.vlans.items():
        if device.snooping.of(vlan).state is State.DISABLED:
            querier.state = State.DISABLED
        elif querier.state is State.ENABLED and vlan not in {1, *with_address}:
            querier.settings.setdefault("address", device.querier.settings.get("address", _NO_ADDRESS))


def _default_state(device: Device) -> State:
    """Return the default state of snooping and the querier for the switch model and release.

    Since firmware 12, an M4300 enables both features in VLAN 1. The default of related models is unknown.
    """
    release = re.match(r"\d{1,3}", device.release)
    if release is None or int(release[0]) < _SNOOPS_BY_DEFAULT_SINCE:
        return State.DEFAULT_DISABLED
    return State.ENABLED if device.product.startswith("M4300") else State.UNKNOWN


def _apply_global_state(device: Device, feature: Feature, in_first: State) -> None:
    """Derive the per-VLAN states of snooping or the querier from the global state.

    If the feature is disabled globally, it is off in all VLANs. If it is enabled globally, it is off in VLANs
    without an explicit setting, except for VLAN 1, which gets the state ``in_first``.
    """
    if feature.state in {State.DEFAULT_DISABLED, State.UNKNOWN}:
        return
    for vlan in {*device.vlans, *device.named, *feature.vlans}:
        vlan_feature = feature.of(vlan)
        if feature.state is State.DISABLED:
            vlan_feature.state = State.DISABLED
        elif vlan_feature.state is State.UNKNOWN:
            vlan_feature.state = State.DEFAULT_DISABLED if vlan != 1 else in_first


def _hostname(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Parse ``hostname "rack8"`` or ``snmp-server sysname "rack8"``."""
    device.host = interfaces.parse_name(statement).removeprefix("sysname").strip(' "') or device.host
    coverage.mark_used(statement.line)


# --- snooping -----------------------------------------------------------------------------------------------


def _database(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    if not (statement.is_no or statement.words[2:]):
        coverage.mark_used(statement.line)
    for child in statement.children:
        match child.words:
            case ("vlan", "name", which, *name) if interfaces.is_vlan(which):
                device.vlan(int(which)).name = "" if child.is_no else " ".join(name).strip('"')
            case ("vlan", *several) if (numbers := vlans(" ".join(several))) is not None and not child.is_no:
                for number in numbers:
                    device.vlan(number)
            case ("vlan", "routing", *which) if which and interfaces.is_vlan(which[0]) and not child.is_no:
                device.named.add(int(which[0]))
                coverage.mark_partly_stored(child.line)  # routing is assumed for every VLAN interface
            case ("set", "igmp" | "mld" as protocol, *rest):
                groups = device if protocol == "igmp" else device.mld
                if not parse_snooping(groups, tuple(rest), is_no=child.is_no):
                    coverage.mark_not_understood(
                        child.line, "unrecognised command in the vlan database block"
                    )
                    continue
            case ("set", "igmp-plus", which) if (numbers := vlans(which)) is not None:
                for number in numbers:
                    snooping, querier = device.snooping.of(number), device.querier.of(number)
                    _set_plus(snooping, querier, is_on=not child.is_no)
            case _:
                continue
        coverage.mark_used(child.line)


def _plus(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    if len(statement.words) == 2:
        _set_plus(device.snooping, device.querier, is_on=not statement.is_no)
        coverage.mark_used(statement.line)


def _set_plus(snooping: Feature, querier: Feature, *, is_on: bool) -> None:
    """Apply ``set igmp-plus``, which is shorthand for six commands, to the switch or a VLAN."""
    snooping.state = querier.state = state(is_on)
    snooping.settings.update(fast_leave=is_on, report_flooding=is_on, exclude_router_ports=is_on)


def _snooping(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    groups: Groups = device if statement.begins("set", "igmp") else device.mld
    if parse_snooping(groups, statement.words[2:], is_no=statement.is_no):
        coverage.mark_used(statement.line)


# --- interfaces ---------------------------------------------------------------------------------------------


def _name_vlan_interfaces(found: Sequence[Statement]) -> None:
    """Rewrite the names of the VLAN interfaces to the form ``vlan 40``.

    Older releases name the interface that ``vlan routing 40 1`` creates after a logical slot and its index,
    as in ``4/1`` or ``0/4/1``.
    """
    routing = (child.after("vlan", "routing") for statement in found for child in statement.children)
    by_index = {
        words[1] if words[1:] else str(position): words[0]
        for position, words in enumerate(filter(None, routing), 1)
    }
    for statement in (statement for statement in found if statement.begins("interface")):
        name = " ".join(statement.words[1:])
        logical = _LOGICAL.fullmatch(name)
        if logical and any(child.begins("ip", "address") for child in statement.children):
            name = f"vlan {by_index.get(logical[1], '')}"
        if vlan := interface_vlan(name):
            statement.words = ("interface", "vlan", str(vlan))


def _interface(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    kind = statement.words[1]
    coverage.mark_used(statement.line)
    if kind in {"vlan", "loopback", "tunnel"}:
        _routed(device, statement, coverage)
        return
    for port in _ports(device, statement):
        about(coverage, statement, port.name)
        for child in statement.children:
            if _of_port(device, port, child):
                coverage.mark_used(child.line)


def _ports(device: Device, statement: Statement) -> Iterator[Port]:
    """Yield the ports or LAGs named in an ``interface`` line, such as ``0/1-0/4`` or ``lag 1``."""
    kind = statement.words[1]
    which = "".join(statement.words[2:] if kind in {"lag", "range", "port-channel"} else statement.words[1:])
    for name in ports.parse_port_list(which) or (which,):
        is_lag = kind in {"lag", "port-channel"} or f"lag {name}" in device.lags
        yield device.lag(f"lag {name}") if is_lag else device.port(name)


def _carry(device: Device, found: Iterable[Statement], coverage: LineCoverage) -> None:
    """Set the VLAN membership of all switch ports.

    A port may be configured in several ``interface`` blocks, so all blocks are parsed first.
    """
    known: dict[str, tuple[Port, _Membership]] = {}
    for statement in found:
        lines = [child for child in statement.children if child.begins("vlan")]
        for port in _ports(device, statement) if lines and statement.begins("interface") else ():
            _, membership = known.setdefault(port.name, (port, _Membership()))
            for child in lines:
                if _membership(device, membership, child.words[1:], is_no=child.is_no):
                    coverage.mark_used(child.line)
    for port, membership in known.values():
        membership.tell(port)


def _routed(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    name = " ".join(statement.words[1:])
    found = device.routed.setdefault(name, RoutedInterface(name=name))
    numbers = vlans("".join(statement.words[2:3])) if name.startswith("vlan ") else None
    if numbers is not None:
        found.vlan = numbers[0]
        device.named.add(found.vlan)
    about(coverage, statement, found.subject)
    for child in statement.children:
        if interfaces.parse_routed_command(found, child):
            coverage.mark_used(child.line)
    found.runs_igmp = found.settings.get("igmp") is True


def _of_port(device: Device, port: Port, child: Statement) -> bool:
    match child.words:
        case ("addport", lag) | ("addport", "lag", lag) if not child.is_no:
            interfaces.add_to_lag(device, port, f"lag {lag}", "")
        case ("port-channel", "name", *name) if name:
            port.settings["name"] = name[-1].strip('"')
        case ("port-channel", "static"):
            port.bundling = "lacp" if child.is_no else "static"
        case ("set", "igmp" | "mld" as protocol, "mrouter", which) if not child.is_no:
            numbers = vlans(which)
            groups = device if protocol == "igmp" else device.mld
            if numbers is None and which != "interface":
                return False
            for snooping in map(groups.snooping.of, numbers) if numbers else (groups.snooping,):
                interfaces.add_ports(snooping.settings, "router_ports", [port.name])
        case _:
            return interfaces.parse_port_command(device, port, child)
    return True


def _membership(device: Device, membership: _Membership, rest: tuple[str, ...], *, is_no: bool) -> bool:
    length = 2 if rest[:1] == ("participation",) else 1
    numbers = set(vlans(" ".join(rest[length:])) or ())
    match rest[:length] if numbers else rest:
        case ("participation", "include") if numbers and not is_no:
            membership.included |= numbers
            membership.excluded -= numbers
            device.named |= numbers
        case ("participation", "exclude" | "auto") if numbers and not is_no:
            membership.included -= numbers
            membership.excluded |= numbers
        case ("tagging",) if numbers:
            membership.tagged = membership.tagged - numbers if is_no else membership.tagged | numbers
        case ("acceptframe", "vlanonly" | "all" as what):
            membership.takes_tagged_only = what == "vlanonly" and not is_no
        case ("pvid",) if len(numbers) == 1:
            membership.own = None if is_no else min(numbers)
            device.named |= numbers
        case _:
            return False
    return True


def _lag(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Parse ``port-channel name 1/10 NAME``, which names a LAG outside the LAG's ``interface`` block."""
    match statement.words:
        case ("port-channel" | "lag", "name", number, *name) if not statement.is_no:
            device.lag(f"lag {number}").settings["name"] = " ".join(name).strip('"')
            coverage.mark_used(statement.line)


def _router(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Record the global ``ip igmp``, which enables queries on interfaces that also have ``ip igmp``."""
    del device
    if len(statement.words) == 2:
        coverage.assess(
            statement.line, Impact.ON_CHANGE, "interfaces with IGMP enabled are assumed to send queries"
        )


_READERS = (
    (("hostname",), _hostname),
    (("vlan", "database"), _database),
    (("snmp-server", "sysname"), _hostname),
    (("set", "igmp"), _snooping),
    (("set", "mld"), _snooping),
    (("set", "igmp-plus"), _plus),
    (("port-channel",), _lag),
    (("lag",), _lag),
    (("interface",), _interface),
    (("ip", "igmp"), _router),
    (("network",), read_management),
)

PLATFORMS = (
    Platform(
        name="fastpath",
        title="FASTPATH (Netgear M-series, EdgeSwitch, EFOS)",
        profile="netgear-m4300",
        header=FRAME_HEADER,
        read=_read,
        marks=(
            r'!System Description "(?:M4|GSM|XSM|EFOS|EdgeSwitch|US)|(?:no )?set igmp(?:-plus|$| )',
            r"vlan (?:participation |pvid \d|tagging \d)|addport \S|network (?:parms|protocol|mgmt_vlan) ",
            r"serviceport |vlan database$|interface (?:\d+/\d+(?:/\d+)?(?:-\S+)?|lag \d+)$|vlan name \d+ ",
        ),
    ),
)
