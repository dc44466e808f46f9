"""Parser for multi-line neighbour output: ``show lldp neighbors detail``, its CDP form, and ``lldpctl``.

All formats use ``key: value`` lines, but with different keys. In most of them, an entry starts with the local
port. On NX-OS it starts with the chassis ID, and Arista EOS prints the port once for all its neighbours.
"""

import re
from collections.abc import Sequence

from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.neighbours import DiscoveredNeighbour
from ..evidence import ParsedListing, lines_from

BEGINS = re.compile(
    r"^ ?(?:LLDP neighbors:$|LLDP Neighbor Information:|Local Intf: |Chassis id: |Device[ -]ID: ?\S"
    r"|Interface: +\S+, via: |Interface \S+ detected \d+ LLDP neighbors|Local Interface ?: "
    r"|\s*LLDP Remote Devices? (?:Information )?Detail|Total number of LLDP neighbors|Local port: \S"
    r"|CDP neighbors information|LLDP neighbor-information of port |LLDP Neighbor Information *$"
    r"|(?:Local Interface )?[A-Za-z]+ ?[\d/.:]+ has \d+ neighbor|\s*Remote Chassis ID Subtype:)"
)
"""Matches the first line of detailed LLDP or CDP neighbour output."""

_FIRST = re.compile(
    r"^\s*(?:Local Intf: |LLDP Neighbor Information:|Local Interface +: |Device[ -]ID: ?\S"
    r"|Interface: +\S+, via: |Interface \S+ detected |Local Port *: |Local port: |Port +: |Local Interface: "
    r"|LLDP neighbor-information of port |(?:Local Interface )?[A-Za-z]+ ?[\d/.:]+ has \d+ neighbor)"
)
"""Matches a line that always starts a new neighbour entry in detailed LLDP or CDP output."""
_PORT_HEADING = re.compile(
    r"^\s*(?:Interface (?P<arista>\S+) detected \d+ LLDP neighbors"
    r"|LLDP neighbor-information of port \d+ ?\[(?P<comware>[^\]]+)\]"
    r"|(?:Local Interface )?(?P<others>[A-Za-z]+ ?[\d/.:]+) has \d+ neighbor)"
)
"""Matches a heading that names a local port and precedes the entries for all neighbours on that port."""
_NEXT = re.compile(r"^\s*(?:Neighbor \S+, age |Neighbor index +:|Remote Chassis ID Subtype:)")
"""Matches the first line of a further neighbour entry on the same local port."""
_CDP_PORTS = re.compile(
    r"^\s*Interface: (?P<port>[^,]+), +Port ID \(outgoing port\): *(?P<far>\S.*)$", re.IGNORECASE
)
_ENDS = re.compile(r"^Total (?:cdp )?entries displayed", re.IGNORECASE)
_TABLE = re.compile(r"^ *(?:LOCAL-PORT +CHASSIS|Port +Device ID +\|)")
"""Matches the Aruba and HP summary tables, which have the same heading as the detailed output."""
_FIELD = re.compile(
    r"^\s*(?:[-+] )?(?:Remote |Neighbor )?(?P<key>[A-Za-z][\w -]{0,40}?)(?: \([^)]{1,30}\))?\s*:"
    r"\s*(?P<value>\S.{0,200})$"
)
_KEYS = {
    **dict.fromkeys(
        ("local intf", "local interface", "interface", "local port id", "local port", "port"), "port"
    ),
    **dict.fromkeys(
        ("system name", "sysname", "device id", "device-id", "system-name", "chassis-name"), "name"
    ),
    **dict.fromkeys(("port id", "portid", "port-id", "device port"), "far"),
    **dict.fromkeys(("port description", "portdescr", "port-desc"), "described"),
    **dict.fromkeys(
        (
            "ip",
            "ip address",
            "ipv4 address",
            "address",
            "management address",
            "management-address",
            "management address value",
            "mgmtip",
        ),
        "address",
    ),
    **dict.fromkeys(("chassis id", "chassis-id"), "chassis"),
}
_PORT_PREFIX = re.compile(r"^(?:ifname|ifalias|local|port) (?=\S)")
"""Matches the prefix that lldpctl prints before a port name."""
MAC = re.compile(
    r"(?:mac )?(?:[\da-f]{2}[ :-]){5}[\da-f]{2}|(?:[\da-f]{4}[.-]){2}[\da-f]{4}|[\da-f]{6}-[\da-f]{6}",
    re.IGNORECASE,
)
"""Matches a MAC address in any vendor notation. Some devices report a MAC address instead of a name."""
_IPV4 = re.compile(r"\d+(?:\.\d+){3}")
_NOTHING = re.compile(r"-? ?not advertised|null|-", re.IGNORECASE)


def read(lines: Sequence[Line], first: int, host: str, source: str) -> ParsedListing:
    """Parse all neighbour entries from line index ``first`` to the end of the command output."""
    records: list[dict[str, tuple[str, int]]] = [{}]
    used: set[int] = set()
    length = 0
    for line in lines_from(lines, first):
        text = line.text
        if _TABLE.match(text):
            break
        length += 1
        if _ENDS.match(text):
            break
        if _FIRST.match(text):
            records.append({})
        elif _NEXT.match(text) and "chassis" in records[-1]:
            records.append({"port": records[-1]["port"]} if "port" in records[-1] else {})
        for key, value in _fields(text):
            if key == "chassis" and key in records[-1]:
                records.append({})
            if key not in records[-1]:
                records[-1][key] = value, line.number
                used.add(line.number)
    found = [neighbour for record in records if (neighbour := _neighbour(record, host, source)) is not None]
    return ParsedListing(length=length, used=frozenset(used), neighbours=found)


def _fields(text: str) -> Sequence[tuple[str, str]]:
    """Return the neighbour fields in a line as pairs of key and value."""
    if (ports := _CDP_PORTS.match(text)) is not None:
        return ("port", ports["port"]), ("far", ports["far"])
    if (port := _PORT_HEADING.match(text)) is not None:
        return (("port", next(filter(None, port.groups()))),)
    says = _FIELD.match(text)
    key = _KEYS.get(says["key"].lower()) if says is not None else None
    if says is None or key is None:
        return ()
    value = says["value"].strip().strip('"')
    if key == "port":
        value = value.partition(",")[0]
    if key == "far":
        value = _PORT_PREFIX.sub("", value)
    is_none = _NOTHING.fullmatch(value) or (key == "far" and MAC.fullmatch(value))
    if is_none or (key == "address" and not _IPV4.fullmatch(value)):
        return ()
    return ((key, value),)


def _neighbour(record: dict[str, tuple[str, int]], host: str, source: str) -> DiscoveredNeighbour | None:
    """Convert the fields of one neighbour entry to a ``DiscoveredNeighbour``.

    Return None if the entry has neither a name nor an address. Also return None if it has neither a local
    port nor a chassis ID, because commands other than LLDP and CDP also print a ``Device ID`` line.
    """
    identity = record.get("name") or record.get("address")
    if identity is None or not record.keys() & {"port", "chassis"}:
        return None
    values = {key: value for key, (value, _) in record.items()}
    far, described = values.get("far", ""), values.get("described", "")
    if not far or (far.isdecimal() and not described.isdecimal()):
        far = described or far  # Junos has port names only in the description
    return DiscoveredNeighbour(
        host=host,
        port=values.get("port", ""),
        name=values.get("name", ""),
        far_port=far,
        address=values.get("address", ""),
        source=source,
        line=identity[1],
    )
