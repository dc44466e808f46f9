"""Parsers for the MAC address tables of switches. Only the dynamic entries show where a device is."""

import re
from functools import partial

from _mcast_site.facts.canonical import canonical_address
from _mcast_site.facts.identities import SwitchMacEntry
from ..base.output_format import ParseContext, define_format

_MAC = r"(?P<mac>(?:[0-9a-f]{4}\.){2}[0-9a-f]{4}|(?:[0-9a-f]{2}:){5}[0-9a-f]{2})"
_CISCO_ROW = re.compile(
    rf"{_MAC} +(?:(?P<dynamic>dynamic)|\w+) +(?:\S+ +[TF] +[TF] +)?(?P<port>\S+)", re.IGNORECASE
)
"""Matches a row of IOS or EOS, or of NX-OS with its age and two flags."""
_JUNOS_ROW = re.compile(rf"{_MAC} +(?:(?P<dynamic>DL?|Learn)|\S+) +(?:[-\d:]+ +)?(?P<port>[a-zA-Z][\w/:-]*)")
_ROUTEROS_ROW = re.compile(
    rf"^ *\d+ +(?:(?P<dynamic>D *E?) +|[A-Z ]*){_MAC} +(?:\d+ +)?(?P<port>\S+)", re.IGNORECASE
)
_HEADING = re.compile(
    r"[-+ ]+$|(?:Multicast )?Mac Address Table|Total Mac Addresses|Vlan +MAC|name +address|Routing instance"
    r"|Ethernet.switching table|# +MAC-ADDRESS|\S+ +\* +Flood",
    re.IGNORECASE,
)


def _table(row: re.Pattern[str], context: ParseContext) -> None:
    for line in context.block.lines:
        entry = row.search(line.text)
        if entry and entry["dynamic"]:
            context.add(line, SwitchMacEntry, mac=canonical_address(entry["mac"]), port=entry["port"])
        elif entry or _HEADING.match(line.text.strip()):
            context.at(line)


FORMATS = (
    define_format(
        "show mac address-table",
        r"^\s*(?:Mac Address Table$|Vlan +Mac Address +Type +Ports|VLAN +MAC Address +Type +age )",
        partial(_table, _CISCO_ROW),
    ),
    define_format(
        "show ethernet-switching table", r"^Ethernet[ -]switching table ?: \d", partial(_table, _JUNOS_ROW)
    ),
    define_format(
        "/interface bridge host print",
        r"^\s*# +MAC-ADDRESS +(?:VID +)?ON-INTERFACE",
        partial(_table, _ROUTEROS_ROW),
    ),
)
