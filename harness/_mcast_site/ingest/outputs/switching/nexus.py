"""Parser for ``show ip igmp snooping [vlan V]`` on Cisco NX-OS.

The format follows the Nexus 3000 and 7000 multicast guides. The tabular commands of NX-OS are handled by the
IOS parsers.
"""

import re

from _mcast_site.facts.snooping import Family, NoQuerier, QuerierSeen, RouterPorts, Snooping
from ..base.output_format import ParseContext, define_format, parse_float
from ..base.text import Line, split_before

_NX_VLAN = re.compile(r"^IGMP Snooping information for vlan (?P<vlan>\d{1,4})\s*$", re.IGNORECASE)
_NX_FORMS = {
    "on": re.compile(r"^\s*IGMP snooping (?P<on>enabled|disabled)\s*$", re.IGNORECASE),
    "flood": re.compile(r"^\s*Optimi[sz]ed Multicast Flood \(OMF\) (?P<on>enabled|disabled)", re.IGNORECASE),
    "querier": re.compile(
        r"^\s*IGMP querier (?:(?P<none>none)|present, address: (?P<address>[\w.:]+)"
        r"(?:, version: (?P<version>[123]))?(?:, (?:i/f|interface:?) (?P<port>\S+))?)",
        re.IGNORECASE,
    ),
    "interval": re.compile(r"^\s*Querier interval: (?P<seconds>\d{1,6}) secs"),
    "ports": re.compile(r"^\s*Number of router-ports: (?P<count>\d{1,6})"),
    "own": re.compile(
        r"^\s*Switch-querier (?P<on>enabled|disabled)(?P<runs>.*currently running)?", re.IGNORECASE
    ),
}
_NX_KNOWN = re.compile(
    r"^(?:Global IGMP Snooping Information:|\s*(?:IGMP\S*|Link Local|VPC|Lookup mode|Router port|Number of"
    r"|VLAN|Active ports|Report Flooding|Interfaces for|Use Group|Querier|Switch-querier|Optimi[sz]ed)\b.*"
    r"|\s*(?:(?:Po|Eth|Vlan)[\w/.-]*\s*)+)$"
)


def _nexus(context: ParseContext) -> None:
    """Split NX-OS ``show ip igmp snooping`` output into per-VLAN sections and parse each section."""
    for line in context.block.lines:
        if _NX_KNOWN.match(line.text):
            context.at(line)
    for lines in split_before(context.block.lines, lambda line, _: _NX_VLAN.match(line.text)):
        if title := _NX_VLAN.match(lines[0].text):
            _nexus_vlan(context, title["vlan"], lines)


def _nexus_vlan(context: ParseContext, vlan: str, lines: list[Line]) -> None:
    context.at(lines[0])
    found = {
        name: (match, line)
        for line in lines
        for name, form in _NX_FORMS.items()
        if (match := form.match(line.text)) is not None
    }
    drops = found["flood"][0]["on"].lower() == "enabled" if "flood" in found else None
    if "on" in found:
        match, line = found["on"]
        own = found["own"][0]["on"].lower() == "enabled" if "own" in found else None
        context.add(
            line,
            Snooping,
            family=Family.IGMP,
            on=match["on"].lower() == "enabled",
            vlan=vlan,
            querier=own,
            drops_unregistered=drops,
        )
    if "querier" in found:
        match, line = found["querier"]
        at = context.at(line)
        if match["none"]:
            context.add(at, NoQuerier, family=Family.IGMP, vlan=vlan)
        else:
            interval = found["interval"][0]["seconds"] if "interval" in found else None
            context.add(
                at,
                QuerierSeen,
                family=Family.IGMP,
                address=match["address"],
                vlan=vlan,
                port=match["port"] or "",
                version=int(match["version"]) if match["version"] else None,
                interval_s=parse_float(interval),
                own="own" in found and found["own"][0]["runs"] is not None,
            )
    if "ports" in found and found["ports"][0]["count"] == "0":
        at = context.at(found["ports"][1])
        context.add(at, RouterPorts, ports=(), family=Family.IGMP, vlan=vlan)


FORMATS = (
    define_format(
        "show ip igmp snooping (NX-OS)",
        r"^Global IGMP Snooping Information:|^IGMP Snooping information for vlan \d+\s*$",
        _nexus,
    ),
)
