"""Parsers for ``display igmp snooping`` and ``display igmp interface`` on Huawei and H3C devices.

The formats follow Huawei's S-series and CE-series command references ("display igmp snooping", "querier",
"router-port", "port-info" and "display igmp interface") and, where H3C differs, its S12500 reference
("display igmp-snooping group verbose"). The equivalent MLD commands print the same tables.
"""

import re
from dataclasses import dataclass, field

from _mcast_site.facts.snooping import Family, Members, NoQuerier, QuerierSeen, RouterPorts, Snooping
from ..base.output_format import (
    ADDRESS,
    IGMP_COMMAND,
    MULTICAST_GROUP,
    ParseContext,
    define_format,
    parse_float,
    parse_int,
    vlan_of,
)
from ..base.text import Line


def _family(context: ParseContext) -> Family:
    """Determine from the command whether the output is about IGMP or MLD.

    The tables of the two protocols differ only in their addresses.
    """
    of_mld = re.search(r"\bmld\b", context.block.command) is not None
    return Family.MLD if of_mld else Family.IGMP


# --- settings --------------------------------------------------------------------------------------------

_SETTINGS = r"^\s*(?:IGMP|MLD) Snooping (?:Vlan )?Information for VLAN \d{1,4}"
_OF_VLAN = re.compile(r"^\s*(?P<family>IGMP|MLD) Snooping (?:Vlan )?Information for VLAN (?P<vlan>\d{1,4})")
_STATE = re.compile(r"^\s*(?:IGMP|MLD) Snooping is (?P<state>Enabled|Disabled)")
_OWN = re.compile(r"^\s*(?:IGMP|MLD) Querier (?P<state>Enable|Disable)")
_INTERVAL = re.compile(r"^\s*(?:IGMP|MLD) Query Interval is Set to (?:default )?(?P<seconds>\d{1,6})")


@dataclass(slots=True, kw_only=True)
class _Settings:
    """The snooping settings collected so far for one VLAN."""

    line: Line
    family: Family
    vlan: str
    on: bool | None = None
    querier: bool | None = None
    interval_s: float | None = None


def _settings(context: ParseContext) -> None:
    """Parse the snooping settings of each VLAN from the output of a Huawei or H3C switch."""
    found: list[_Settings] = []
    for line in context.block.lines:
        if begun := _OF_VLAN.match(line.text):
            found.append(_Settings(line=line, family=Family(begun["family"]), vlan=begun["vlan"]))
        elif not found or not re.match(r"^\s*(?:IGMP|MLD) ", line.text):
            continue
        elif state := _STATE.match(line.text):
            found[-1].on = state["state"] == "Enabled"
        elif own := _OWN.match(line.text):
            found[-1].querier = own["state"] == "Enable"
        elif interval := _INTERVAL.match(line.text):
            found[-1].interval_s = parse_float(interval["seconds"])
        context.at(line)
    for settings in found:
        if settings.on is None and settings.querier is None:
            continue
        context.add(
            settings.line,
            Snooping,
            family=settings.family,
            on=settings.on,
            vlan=settings.vlan,
            querier=settings.querier,
            query_interval_s=settings.interval_s,
        )


_QUERIERS = r"^\s*(?:VLAN|VSI)\s+Querier-state\b"
_QUERIER_ROW = re.compile(rf"^\s*(?P<vlan>\S+)\s+(?P<state>Enable|Disable)(?:\s+(?P<address>{ADDRESS}|--))?$")


def _queriers(context: ParseContext) -> None:
    """Parse the querier table, in which each row gives the state and address of the switch's querier in one
    VLAN.
    """
    family = _family(context)
    for line in context.block.lines:
        if row := _QUERIER_ROW.match(line.text):
            address = (row["address"] or "").strip("-")
            context.add(
                line,
                Snooping,
                family=Family.MLD if ":" in address else family,
                on=None,
                vlan=row["vlan"],
                querier=row["state"] == "Enable",
                querier_address=address,
            )
        elif re.match(rf"{_QUERIERS}|^-+$|^\s*total entry ", line.text):
            context.at(line)


# --- tables of ports -------------------------------------------------------------------------------------

_PORTS_TITLE = (
    r"^\s*Port Name\s+UpTime\s+Expires\s+Flags|^\s*(?:VLAN|VSI) \S+, \d+ (?:router-port|Entry)\(s\)$"
    r"|^\s*Flag: S:Static +D:Dynamic|^\s*\(Source, Group\)\s+Port\s+Flag|^\s*Total \d+ IP Group\(s\)\.$"
)
_PORTS = rf"{_PORTS_TITLE}|^\s*Vlan\(id\): ?\d{{1,4}}\.?$|^\s*VLAN \d{{1,4}}:(?: Total \d+ entries\.)?$"
_PLACE = re.compile(r"^\s*(?:VLAN|VSI|Vlan\(id\)):? ?(?P<vlan>[\w-]+)(?:,|:|\.|$)")
_GROUP = re.compile(
    rf"^\s*\((?P<source>[^\s,]{{1,60}}), ?(?P<group>{ADDRESS})\):?(?:\s+(?P<port>[A-Z1]\S*)\s.*|\s+P--)?$"
)
_AGE = r"[SDMAPFT-]{3}|\([\w-]{1,3}\)|\( ?[\d:]+ ?\)|[\dhms:]+|--|STATIC|DYNAMIC|\|"
_PORT = re.compile(rf"^\s*(?P<port>[A-Za-z\d][\w/.:-]*\d(?:\([\w:]+\))?)(?:\s+(?:{_AGE}))*$")
_LIST = re.compile(r"^\s*(?P<what>Router|Host|Member) ports?(?:\(s\))?\b")


@dataclass(slots=True, kw_only=True)
class _Table:
    """The parser state for the tables of router ports and member ports."""

    vlan: str = ""
    group: str = ""
    source: str = ""
    to_routers: bool = True
    routers: dict[str, tuple[Line, list[str]]] = field(default_factory=dict)
    members: dict[tuple[str, str, str], tuple[Line, list[str]]] = field(default_factory=dict)


def _ports(context: ParseContext) -> None:
    """Parse the port lists in the snooping tables of a Huawei or H3C switch.

    Ports listed under a VLAN are router ports, and ports listed under a group are member ports.
    """
    table = _Table()
    for line in context.block.lines:
        if _begins_list(table, line) or _REST.match(line.text):
            context.at(line)
        elif table.vlan and (port := _PORT.match(line.text)):
            context.at(line)
            if table.to_routers:
                table.routers.setdefault(table.vlan, (line, []))[1].append(port["port"])
            elif table.group:
                _member(table, line, port["port"])
    _add_ports(context, table)


def _begins_list(table: _Table, line: Line) -> bool:
    """Return whether a line starts a list of router ports or member ports. If so, update the parser state."""
    if place := _PLACE.match(line.text):
        table.vlan, table.group, table.to_routers = place["vlan"], "", True
        if "router-port" in line.text:
            table.routers.setdefault(table.vlan, (line, []))
    elif group := _GROUP.match(line.text):
        table.group, table.to_routers = group["group"], False
        table.source = "" if group["source"] in {"*", "0.0.0.0"} else group["source"]  # noqa: S104  not a bind address
        if group["port"]:
            _member(table, line, group["port"])
    elif kind := _LIST.match(line.text):
        table.to_routers = kind["what"] == "Router"
        if table.to_routers:
            table.routers.setdefault(table.vlan, (line, []))
    elif re.match(r"^\s*MAC group", line.text):
        table.group, table.to_routers = "", False
    else:
        return False
    return True


_REST = re.compile(
    r"^\s*(?:-+$|Port Name\s|Flag: |[A-Z]:[A-Z][a-z]+ |\(Source, Group\)|\d+ port\(s\) include|Total \d+ "
    r"|Port flags: |Subvlan flags: |IP group|Attribute: |FSM information: |Host slots |Router slots )"
)


def _member(table: _Table, line: Line, port: str) -> None:
    table.members.setdefault((table.vlan, table.group, table.source), (line, []))[1].append(port)


def _add_ports(context: ParseContext, table: _Table) -> None:
    family = _family(context)
    if any(":" in group for _, group, _ in table.members):
        family = Family.MLD
    for vlan, (line, ports) in table.routers.items():
        context.add(line, RouterPorts, ports=tuple(ports), family=family, vlan=vlan)
    for (vlan, group, source), (line, ports) in table.members.items():
        context.add(line, Members, group=group, ports=tuple(ports), vlan=vlan, source=source)


# --- routers ---------------------------------------------------------------------------------------------

_INTERFACES = r"^\s*Interface information(?: of VPN-Instance: .*)?$"
_NAME = re.compile(r"^\s*(?P<name>[A-Z][\w/.-]*\d) ?\((?P<own>[^\s()]{2,60})\):?$")
_QUERIER = re.compile(r"^\s*Querier for (?P<family>IGMP|MLD): (?P<address>[^\s(]+)(?P<own> \(this router\))?")
_VERSION = re.compile(r"^\s*(?:Current )?(?:IGMP|MLD) version(?: is|:) (?P<version>[123])")
_QUERY_INTERVAL = re.compile(r"^\s*Value of query interval for (?:IGMP|MLD).*: (?P<seconds>\d{1,6})")


def _interfaces(context: ParseContext) -> None:
    """Parse the section for each router interface in the output of ``display igmp interface``."""
    name, version = "", None
    interval_s: float | None = None
    for line in context.block.lines:
        if begun := _NAME.match(line.text):
            name, version, interval_s = begun["name"], None, None
        elif transport := _VERSION.match(line.text):
            version = parse_int(transport["version"])
        elif every := _QUERY_INTERVAL.match(line.text):
            interval_s = parse_float(every["seconds"])
        elif querier := _QUERIER.match(line.text):
            at, family = context.at(line), Family(querier["family"])
            vlan = vlan_of(re.sub(r"(?i)^vlan(?:if|-interface)", "Vlan", name))
            if querier["address"] in {"0.0.0.0", "-", "--"}:  # noqa: S104  not a bind address
                context.add(at, NoQuerier, family=family, vlan=vlan)
                continue
            context.add(
                at,
                QuerierSeen,
                family=family,
                address=querier["address"],
                vlan=vlan,
                port=name,
                own=querier["own"] is not None,
                version=version,
                interval_s=interval_s,
            )
        elif not re.match(rf"{_INTERFACES}|^\s+\S|^(?:IGMP|MLD|Current|Value|Total) ", line.text):
            continue
        context.at(line)


FORMATS = (
    define_format("display igmp snooping (Huawei)", _SETTINGS, _settings),
    define_format("display igmp snooping querier (Huawei)", _QUERIERS, _queriers),
    define_format(
        "display igmp snooping router-port, group (Huawei, H3C)",
        _PORTS,
        _ports,
        signature=rf"{IGMP_COMMAND}|{_PORTS_TITLE}|^\s*(?:Router|Host) ports?\b"
        rf"|^\s*\(\S+, ?{MULTICAST_GROUP}",
    ),
    define_format(
        "display igmp interface (Huawei, H3C)",
        _INTERFACES,
        _interfaces,
        signature=rf"{IGMP_COMMAND}|\b(?:IGMP|MLD)\b",
    ),
)
