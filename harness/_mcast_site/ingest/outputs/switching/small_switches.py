"""Parsers for the per-VLAN show commands of AOS-CX (groups), NETGEAR's GS108T and SONiC.

The formats follow output quoted in public notes and parser templates. Names and values vary between releases.
"""

import re

from _mcast_site.facts.host_multicast import GroupReported
from _mcast_site.facts.snooping import Family, Members, RouterPorts, Snooping
from ..base.output_format import IGMP_COMMAND, Fields, ParseContext, define_format, parse_float
from ..base.text import Line

_ADDRESS = r"\d{1,3}(?:\.\d{1,3}){3}"
_CX_TITLE = r"^VLAN ID +Group Address +Expires"
_CX_ROW = re.compile(rf"^(?P<vlan>\d{{1,4}}) +(?P<group>{_ADDRESS}) .*? (?P<reporter>{_ADDRESS}) +\S+$")


def _aos_cx_groups(context: ParseContext) -> None:
    """Parse the AOS-CX group table, which has one row per group and lists the last reporter but no ports."""
    for line in context.block.lines:
        if match := _CX_ROW.match(line.text):
            context.add(line, Members, group=match["group"], ports=(), vlan=match["vlan"])
            context.add(line, GroupReported, group=match["group"], source=match["reporter"])
        elif re.match(rf"{_CX_TITLE}|^-+$|^IGMP Group Address Information$", line.text):
            context.at(line)


_NETGEAR = r"^IGMP Snooping is globaly (?:en|dis)abled$"
_NETGEAR_VLAN = re.compile(r"^IGMP Snooping VLAN (?P<vlan>\d{1,4}) admin : (?P<state>\w+)$")
_NETGEAR_INTERVAL = re.compile(r"^IGMP Snooping query interval: .*oper (?P<seconds>\d{1,6}) sec$")


def _netgear(context: ParseContext) -> None:
    """Parse the snooping status of a NETGEAR switch, which is printed as sentences and starts with the global
    state.
    """
    vlan: tuple[str, bool, Line] | None = None
    interval_s: float | None = None
    for line in context.block.lines:
        if not line.text.startswith("IGMP Snooping "):
            continue
        at = context.at(line)
        if re.match(_NETGEAR, line.text):
            on = line.text.endswith("enabled")
            context.add(at, Snooping, family=Family.IGMP, on=on)
        elif match := _NETGEAR_VLAN.match(line.text):
            vlan = (match["vlan"], match["state"] == "enabled", line)
        elif match := _NETGEAR_INTERVAL.match(line.text):
            interval_s = parse_float(match["seconds"])
    if vlan is not None:
        context.add(
            vlan[2], Snooping, family=Family.IGMP, on=vlan[1], vlan=vlan[0], query_interval_s=interval_s
        )


_SONIC = r"^Vlan ID: \d{1,4}$"
_SONIC_KEY = r"^(?:Multicast Router ports|Querier|IGMP Operation mode|Query interval)\b"
_SONIC_PAIR = re.compile(r"^(?P<key>[A-Z][\w -]+): (?P<value>\S.*)$")


def _sonic(context: ParseContext) -> None:
    """Parse SONiC's snooping status, which consists of key/value lines for each VLAN."""
    vlans: list[Fields] = []
    for line in context.block.lines:
        if re.match(_SONIC, line.text):
            vlans.append(Fields())
        if vlans and (match := _SONIC_PAIR.match(line.text)):
            vlans[-1][match["key"]] = (match["value"], line)
            context.at(line)
    for values in vlans:
        vlan, first = values["Vlan ID"]
        querier = values.text("Querier")
        context.add(
            first,
            Snooping,
            family=Family.IGMP,
            on=True,
            vlan=vlan,
            querier=querier == "Enabled" if querier else None,
            query_interval_s=parse_float(values.text("Query interval")),
        )
        if "Multicast Router ports" in values:
            text, line = values["Multicast Router ports"]
            ports = tuple(port for port in re.split(r"[,\s]+", text) if port)
            context.add(line, RouterPorts, ports=ports, family=Family.IGMP, vlan=vlan)


FORMATS = (
    define_format(
        "show ip igmp snooping groups (AOS-CX)",
        rf"{_CX_TITLE}|^IGMP Group Address Information$",
        _aos_cx_groups,
    ),
    define_format("show ip igmp snooping vlan (NETGEAR)", _NETGEAR, _netgear),
    define_format(
        "show ip igmp snooping vlan (SONiC)", _SONIC, _sonic, signature=rf"{IGMP_COMMAND}|{_SONIC_KEY}"
    ),
)
