"""Parser for a Catalyst's ``show platform software fed ... igmp|mld snooping [vlan V | groups]``.

This command prints the hardware tables. The formats follow the golden outputs of Cisco's genieparser. The
first lines and the port lists vary between releases.
"""

import re
from dataclasses import dataclass, field

from _mcast_site.facts.snooping import Family, Members, RouterPorts, Snooping
from ..base.output_format import IGMP_COMMAND, MULTICAST_GROUP, ParseContext, define_format
from ..base.text import Line

_BEGINS = (
    r"^\s*\((?:ipv[46], vlan: \d{1,4}|Vlan: \d{1,4}, [\w.:]+)\)$|^Vlan: ?\d{1,4}(?: Group:\S+)?$"
    r"|^Vlan \d{1,4}$|^Number of Group entries: \d+$"
)
_VLAN = re.compile(r"\b[Vv]lan:? ?(?P<vlan>\d{1,4})(?:, (?P<group>[\w.:]+)| Group:(?P<other>\S+))?")
_PAIR = re.compile(r"^\s*(?P<key>[A-Z][\w ()/\[\]]*?)\s*:\s*(?P<value>.*)$")
_PORT = re.compile(r"^\s*(?:port:)?(?P<port>[A-Za-z][\w./-]*\d)(?:\s*\(.*)?$")
_STATES = ("Snoop State", "IGMPSN Enabled", "MLDSN  Enabled", "MLDSN Enabled")
_ROUTERS = ("Mrouter ports", "Mrouter PortQ")
_MEMBERS = "Member ports"
_SIGNATURE = rf"^\s*(?:{'|'.join((*_STATES, *_ROUTERS))})\s*:|\bVlan: ?\d+(?:, | Group:){MULTICAST_GROUP}"


@dataclass(slots=True, kw_only=True)
class _Entry:
    """The values collected so far for one VLAN or group in a Catalyst's hardware table.

    ``ports`` maps each field name to the ports listed under that field.
    """

    vlan: str
    group: str
    mld: bool
    values: dict[str, tuple[str, Line]] = field(default_factory=dict)
    ports: dict[str, list[str]] = field(default_factory=dict)


def _hardware(context: ParseContext) -> None:
    entries: list[_Entry] = []
    key = ""
    of_mld = re.search(r"\bmld\b|\bipv6\b", context.block.command) is not None
    for line in context.block.lines:
        if re.match(_BEGINS, line.text) and (begun := _VLAN.search(line.text)):
            group = begun["group"] or begun["other"] or ""
            entries.append(_Entry(vlan=begun["vlan"], group=group, mld=of_mld or "(ipv6" in line.text))
            key = ""
        elif entries and (pair := _PAIR.match(line.text)):
            key = pair["key"]
            entries[-1].values[key] = (pair["value"], line)
        elif entries and key and (port := _PORT.match(line.text)):
            entries[-1].ports.setdefault(key, []).append(port["port"])
        elif not re.match(r"^(?:-+|\s*\(.*|Number of .*)$", line.text):
            continue
        context.at(line)
    for entry in entries:
        _add(context, entry)
    if not any(entry.values.keys() & {_MEMBERS, *_STATES, *_ROUTERS} for entry in entries):
        context.understood.clear()


def _add(context: ParseContext, entry: _Entry) -> None:
    if entry.group:
        ports = tuple(entry.ports.get(_MEMBERS, ()))
        if ports:
            context.add(entry.values[_MEMBERS][1], Members, group=entry.group, ports=ports, vlan=entry.vlan)
        return
    family = Family.MLD if entry.mld or any("MLD" in key for key in entry.values) else Family.IGMP
    for key in _STATES:
        if key in entry.values:
            state, line = entry.values[key]
            on = state.lower() == "on"
            context.add(line, Snooping, family=family, on=on, vlan=entry.vlan)
    for key in _ROUTERS:
        if key in entry.values:
            at, ports = context.at(entry.values[key][1]), tuple(entry.ports.get(key, ()))
            context.add(at, RouterPorts, ports=ports, family=family, vlan=entry.vlan)


FORMATS = (
    define_format(
        "show platform software fed (Cisco)", _BEGINS, _hardware, signature=rf"{IGMP_COMMAND}|{_SIGNATURE}"
    ),
)
