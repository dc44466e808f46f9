"""Parsers for the IGMP and MLD snooping commands of ProCurve, ArubaOS-Switch, AOS-CX and Comware.

The formats follow HPE's documentation: "show ip igmp" (ArubaOS-Switch 16.08, v35741448 and v39054802, with
the short table from older switches), "show ip igmp snooping" (AOS-CX 10.01, GUID-BB8FCD85 and GUID-F52A1AC1)
and "display igmp-snooping" (12900E, 504721563).
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from _mcast_site.facts.snooping import Family, Members, NoQuerier, QuerierSeen, RouterPorts, Snooping
from ..base.output_format import (
    IGMP_COMMAND,
    Fields,
    ParseContext,
    define_format,
    parse_duration_s,
    parse_float,
    parse_int,
)
from ..base.text import Line

_PAIR = re.compile(
    r"^\s*(?P<key>[A-Za-z][\w /().,-]*?(?: \[\w+\])?)(?P<own>\s*\[this switch\])?\s*:\s*(?P<value>.*?)\s*$"
)
_VLAN = re.compile(r"^\s*VLAN ID\s*:\s*(?P<vlan>\d{1,4})\b")
_OFF = re.compile(r"^\s*IGMP (?:Snooping )?is not enabled\s*$", re.IGNORECASE)
_GROUP = re.compile(r"^\s*(?P<group>2(?:2[4-9]|3\d)(?:\.\d{1,3}){3})\s+(?P<rest>\S.*)$")
_HEAD = re.compile(
    r"^\s*(?:Active Group Address(?:es)?\b.*|-[-+ ]*|IGMP (?:Snooping|Service) Protocol Info"
    r"|IGMP Service VLAN Config|Port +Type +\| .*|\S+ +\S+ +\| (?:Auto|Blocked|Forward) .*)$"
)
"""Matches the titles, separator lines and port settings in the IGMP status output of an HPE switch.

These lines contain no querier information.
"""
_ROUTERS = "Ports with multicast routers"


@dataclass(slots=True, kw_only=True)
class _Vlan:
    """The values collected so far for one VLAN in a switch's IGMP status output."""

    vlan: str
    first: Line
    off: Line | None = None
    values: Fields = field(default_factory=Fields)
    own: bool = False
    groups: list[tuple[str, str, Line]] = field(default_factory=list)
    columns: str = ""


def _procurve(context: ParseContext) -> None:
    """Parse ProCurve's "show ip igmp" output: the key/value lines and group table of each VLAN.

    The output states explicitly if IGMP is disabled.
    """
    vlans: list[_Vlan] = []
    drops: bool | None = None
    for line in context.block.lines:
        if match := _VLAN.match(line.text):
            vlans.append(_Vlan(vlan=match["vlan"], first=line))
            context.at(line)
        elif _HEAD.match(line.text):
            context.at(line)
            if vlans and "Group" in line.text:
                vlans[-1].columns = line.text
        elif vlans and _OFF.match(line.text):
            vlans[-1].off = line
            context.at(line)
        elif vlans and (match := _GROUP.match(line.text)):
            vlans[-1].groups.append((match["group"], _port_of(vlans[-1].columns, line.text), line))
            context.at(line)
        elif match := _PAIR.match(line.text):
            context.at(line)
            if vlans:
                vlans[-1].values[match["key"].strip()] = (match["value"], line)
                vlans[-1].own |= bool(match["own"])
            elif match["key"] == "IGMP Filter Unknown Multicast Status":
                drops = match["value"].lower() == "enabled"
    for vlan in vlans:
        _add_vlan(context, vlan, drops)


def _port_of(columns: str, row: str) -> str:
    """Return the value in the "Ports" column of a table row.

    A port in the "Querier Access Port" column does not count as a group member.
    """
    at = columns.find(" Ports")
    words = row[at + 1 :].split()
    return words[0] if at >= 0 and words else ""


def _add_vlan(context: ParseContext, vlan: _Vlan, drops: bool | None) -> None:
    here = context.at(vlan.first)
    if vlan.off is not None:
        context.add(vlan.off, Snooping, family=Family.IGMP, on=False, vlan=vlan.vlan)
        return
    if "Querier Allowed [Yes]" in vlan.values:
        _add_settings(context, vlan)
        return
    # A VLAN's settings and statistics start with the same lines, but have no querier information.
    if not vlan.values.keys() & {"Querier Address", "IGMP version", "IGMP Configured Version"}:
        return
    context.add(here, Snooping, family=Family.IGMP, on=True, vlan=vlan.vlan, drops_unregistered=drops)
    _add_querier(context, vlan)
    if _ROUTERS in vlan.values:
        text, line = vlan.values[_ROUTERS]
        ports = tuple(port for part in re.split(r"[,\s]+", text) for port in _range(part))
        context.add(line, RouterPorts, ports=ports, family=Family.IGMP, vlan=vlan.vlan)
    for group, port, line in vlan.groups:
        ports = (port,) if port else ()
        context.add(line, Members, group=group, ports=ports, vlan=vlan.vlan)


def _range(text: str) -> Iterator[str]:
    """Expand a port range such as A5-A6."""
    ends = re.fullmatch(r"(?P<slot>[A-Za-z/\d]*?)(?P<first>\d{1,3})-(?P=slot)(?P<last>\d{1,3})", text)
    if ends is None:
        yield from (text,) if text else ()
    else:
        yield from (f"{ends['slot']}{port}" for port in range(int(ends["first"]), int(ends["last"]) + 1))


def _add_settings(context: ParseContext, vlan: _Vlan) -> None:
    """Record the snooping settings from "show ip igmp vlan V config".

    That output omits the active querier.
    """
    allowed, line = vlan.values["Querier Allowed [Yes]"]
    context.add(
        line,
        Snooping,
        family=Family.IGMP,
        on=vlan.values.text("IGMP Enabled [No]", "No") == "Yes",
        vlan=vlan.vlan,
        querier=allowed == "Yes",
        query_interval_s=parse_float(vlan.values.text("Querier Interval [125]")),
        response_s=parse_float(vlan.values.text("Query Max. Response Time (Seconds) [10]")),
    )


def _add_querier(context: ParseContext, vlan: _Vlan) -> None:
    if "Querier Address" not in vlan.values:
        return
    address, line = vlan.values["Querier Address"]
    if address.lower() in {"", "-", "n/a", "none", "0.0.0.0"}:  # noqa: S104  not a bind address
        context.add(line, NoQuerier, family=Family.IGMP, vlan=vlan.vlan)
        return
    context.add(
        line,
        QuerierSeen,
        family=Family.IGMP,
        address=address.split()[0],
        vlan=vlan.vlan,
        port=vlan.values.text("Querier Port"),
        own=vlan.own,
        since_s=parse_duration_s(vlan.values.text("Querier UpTime")),
        expires_s=parse_duration_s(vlan.values.text("Querier Expiration Time")),
    )


_COMWARE = re.compile(r"^\s*(?P<family>IGMP|MLD) snooping information: (?:VLAN (?P<vlan>\d{1,4})|.*)$")
_QUERIER = re.compile(r"^Enabled(?: \(IP: (?P<address>[\w.:]+), Expires: (?P<expires>[\d:]+)\))?")


def _comware(context: ParseContext) -> None:
    """Parse Comware's snooping status, which consists of global and per-VLAN sections of key/value lines."""
    sections: list[tuple[Family, str, Fields]] = []
    for line in context.block.lines:
        if match := _COMWARE.match(line.text):
            sections.append((Family(match["family"]), match["vlan"] or "", Fields()))
            context.at(line)
        elif sections and (match := _PAIR.match(line.text)):
            sections[-1][2][match["key"].strip()] = (match["value"], line)
            context.at(line)
    for family, vlan, values in sections:
        if vlan:
            _comware_vlan(context, family, vlan, values)
        elif values.text("Global-enable").lower() == "disabled":
            context.add(values["Global-enable"][1], Snooping, family=family, on=False)


def _comware_vlan(context: ParseContext, family: Family, vlan: str, values: Fields) -> None:
    state = values.get(f"{family.value} snooping")
    if state is None:
        return

    def seconds(key: str) -> float | None:
        return parse_float(values.text(key).rstrip("s"))

    querier = values.get("Querier", ("", state[1]))
    asks = _QUERIER.match(querier[0])
    drops = values["Drop-unknown"][0].lower() == "enabled" if "Drop-unknown" in values else None
    source = values.text("General-query source IP")
    context.add(
        state[1],
        Snooping,
        family=family,
        on=state[0].lower() == "enabled",
        vlan=vlan,
        querier=asks is not None if "Querier" in values else None,
        membership_s=seconds("Host-aging-time"),
        query_interval_s=seconds("Query-interval"),
        response_s=seconds("Max-response-time"),
        drops_unregistered=drops,
        zero_source=source == "0.0.0.0",  # noqa: S104  not a bind address
        version=parse_int(values.text("Version")),
        router_port_s=seconds("Router-aging-time"),
    )
    if asks is not None and asks["address"]:
        context.add(
            querier[1],
            QuerierSeen,
            family=family,
            address=asks["address"],
            vlan=vlan,
            own=asks["address"] == source,
            interval_s=seconds("Query-interval"),
            expires_s=parse_duration_s(asks["expires"]),
        )


FORMATS = (
    define_format(
        "show ip igmp (ProCurve, ArubaOS-Switch, AOS-CX)",
        r"^\s*IGMP (?:(?:Snooping|Service) Protocol Info|Service VLAN Config)$|^\s*VLAN ID\s*:\s*\d",
        _procurve,
        signature=rf"{IGMP_COMMAND}|^\s*(?:IGMP |Querier (?:Address|Allowed)|Active Group Address)",
    ),
    define_format("display igmp-snooping (Comware)", r"^\s*(?:IGMP|MLD) snooping information: ", _comware),
)
