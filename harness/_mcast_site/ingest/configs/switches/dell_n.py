"""Parser for Dell N-series switches (DNOS 6) and their PowerConnect predecessors.

The syntax follows the N-series user guides and running configurations of PowerConnect 62xx, 80xx and M6348
and of N2000 to N4000. Blocks are not indented and end with ``exit``. DNOS 6 snoops in all VLANs by default.
The default of the older switches is unknown. The querier must be enabled separately for each VLAN.
"""

import re

from _mcast_site.model.devices import Device, Groups, Port, RoutedInterface, State
from ..base import ports
from ..base.line_coverage import LineCoverage
from ..base.platform import FRAME_HEADER, Platform
from ..syntax.clauses import Statement, about
from ..syntax.sections import Grammar, read_each, read_heading, sections
from . import interfaces
from .addresses import interface_vlan, read_management, store_if_routed
from .fastpath import HEADING
from .fastpath_snooping import parse_snooping

_GRAMMAR = Grammar(
    heads=re.compile(r"(?:no )?(?:vlan (?:database$|\d)|interface \S|hostname )"),
    comments="!",
    by_exit=True,
)
_INTERFACE = re.compile(r"(?:range )?(?:ethernet )?(?P<kind>[A-Za-z-]*) ?(?P<which>\d[\w/, -]*)")
_OTHER_INTERFACE = re.compile(r"out-of-band|(?:loopback|tunnel) ?\d+", re.IGNORECASE)
_SNOOPS_BY_DEFAULT_SINCE = 6


def _read(coverage: LineCoverage, device: Device) -> None:
    read_heading(coverage, device, HEADING)
    release = re.match(r"\d{1,3}", device.release)
    is_new = release is not None and int(release[0]) >= _SNOOPS_BY_DEFAULT_SINCE
    device.snooping.state = State.DEFAULT_ENABLED if is_new else State.UNKNOWN
    device.querier.state = State.DEFAULT_DISABLED
    found = sections(coverage, _GRAMMAR)
    read_each(found, _READERS, device, coverage)
    read_each(found, ((("system", "jumbo", "mtu"), _jumbo),), device, coverage)
    for querier in (device.querier, device.mld.querier):
        for vlan in {*device.vlans, *device.named} if querier.state is State.ENABLED else ():
            vlan_querier = querier.of(vlan)
            vlan_querier.state = (
                State.DEFAULT_DISABLED if vlan_querier.state is State.UNKNOWN else vlan_querier.state
            )


def _vlan(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Parse a line such as ``vlan 10,30``, at the top level or in ``vlan database``.

    A single VLAN may be followed by its name.
    """
    if statement.words == ("vlan", "database") and not statement.is_no:
        coverage.mark_used(statement.line)
        return
    text = " ".join(statement.words[1:])
    numbers = () if statement.is_no else interfaces.declare_vlans(device, statement, text, coverage)
    if not numbers:
        coverage.mark_not_understood(statement.line, "the VLAN ID is invalid, or the VLAN is being removed")
    for vlan in map(device.vlan, numbers):
        for child in statement.children:
            if child.begins("name"):
                vlan.name = interfaces.parse_name(child)
                coverage.mark_used(child.line)


def _snooping(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    groups: Groups = device if statement.begins("ip") else device.mld
    if parse_snooping(groups, statement.words[3:], is_no=statement.is_no):
        coverage.mark_used(statement.line)


# --- interfaces ---------------------------------------------------------------------------------------------


def _interface(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    text = " ".join(statement.words[1:])
    found = _INTERFACE.fullmatch(text)
    kind = found["kind"].lower() if found else ""
    coverage.mark_used(statement.line)
    if found is None or kind in {"vlan", "loopback", "tunnel"} or interface_vlan(text):
        _routed(device, statement, coverage)
        return
    gap = " " if len(kind) > 2 else ""
    for name in ports.parse_port_list(found["which"]) or (found["which"],):
        full = f"{found['kind']}{gap}{name}"
        port = device.lag(f"port-channel {name}") if kind.startswith("po") else device.port(full)
        about(coverage, statement, port.name)
        for child in statement.children:
            if _of_port(device, port, child):
                coverage.mark_used(child.line)


def _routed(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Parse the block of a layer 3 interface. Older switches also set the VLAN name in this block."""
    name = " ".join(statement.words[1:])
    vlan = interface_vlan(name)
    if not vlan and not _OTHER_INTERFACE.fullmatch(name):
        coverage.mark_not_understood(statement.line, "unrecognised interface name")
    name = f"vlan {vlan}" if vlan else name
    found = device.routed.get(name) or RoutedInterface(name=name, vlan=vlan)
    about(coverage, statement, found.subject)
    parsed = []
    for child in statement.children:
        if child.begins("name") and vlan:
            device.vlan(vlan).name = interfaces.parse_name(child)
            coverage.mark_used(child.line)
        elif interfaces.parse_routed_command(found, child):
            coverage.mark_used(child.line)
            parsed.append(child)
    device.named.update(filter(None, (vlan,)))
    store_if_routed(device, found, parsed, coverage)


def _of_port(device: Device, port: Port, child: Statement) -> bool:
    match child.words:
        case ("channel-group", *rest) if rest and not child.is_no:
            return interfaces.parse_channel_group(device, port, "port-channel ", rest)
        case _:
            return interfaces.parse_port_command(device, port, child)


def _jumbo(device: Device, statement: Statement, coverage: LineCoverage) -> None:
    """Parse a line such as ``system jumbo mtu 9216``, which applies to all ports that set no MTU
    themselves.
    """
    if interfaces.parse_mtu(device, statement.words[3:], is_no=statement.is_no):
        for port in (*device.ports.values(), *device.lags.values()):
            port.mtu = port.mtu or device.mtu
        coverage.mark_used(statement.line)


_READERS = (
    (("hostname",), interfaces.read_hostname),
    (("vlan",), _vlan),
    (("ip", "igmp", "snooping"), _snooping),
    (("ipv6", "mld", "snooping"), _snooping),
    (("interface",), _interface),
    (("ip", "address"), read_management),
)

PLATFORMS = (
    Platform(
        name="dell-n",
        title="Dell N-series or PowerConnect (DNOS)",
        profile="dell-n",
        header=FRAME_HEADER,
        read=_read,
        marks=(
            r'!\s*System Description "(?:Dell|PowerConnect)',
            r"interface (?:ethernet \d/x?g\d|(?:Gi|Te|Tw|Fo)\d+/\d+/\d+$)|switchport general |slot \d/\d \d",
            r"vlan database$|ip igmp snooping querier vlan |configure$|(?-i:interface vlan) \d+$",
        ),
    ),
)
