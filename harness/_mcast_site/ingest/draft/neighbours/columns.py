"""Parser for neighbour tables whose columns are aligned with their titles.

Aruba, Comware, Dell, FASTPATH, FastIron, ProCurve, RouterOS and VRP print such tables. All list the local
port and the neighbour's name, and most also list the neighbour's port. The titles and the column order vary.
A line of dashes under the heading may locate the columns more precisely than the titles. Long cells either
wrap to the next line or are truncated with dots. RouterOS also has a ``key=value`` format.
"""

import re
from collections.abc import Sequence
from itertools import pairwise

from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.neighbours import DiscoveredNeighbour
from ..evidence import ParsedListing, lines_from
from .details import MAC

_TITLES = {
    "name": r"SysName|SYS-NAME|System Name|Rem Host Name|Neighbor Dev(?:ice)?|IDENTITY",
    "device": r"Device ID",
    "far": r"PortId|PORT-ID|Port ID|Rem Port Id|Neighbor Int(?:f|erface)",
    "described": r"PortDescr|PORT-DESC|Port Description",
    "address": r"ADDRESS",
    "port": r"LocalPort|LOCAL-PORT|Local Int(?:f|erface)|Lcl Port|Loc PortID|INTERFACE|Interface|Intf|Port",
    "other": r"#|\S+(?: \S+)*",
}
"""Patterns for the column titles of neighbour tables, keyed by field.

The ``device`` column provides the neighbour's name if there is no ``name`` column.
"""
_TITLE = re.compile("|".join(rf"(?P<{key}>(?:{words})(?=\s|$))" for key, words in _TITLES.items()))
_DETAIL = re.compile(r'^ *\d+ +(?:[A-Z]+ +)?interface=(?P<port>[^\s,]+).* identity="(?P<name>[^"]*)"')
BEGINS = re.compile(
    r"^\s*(?:LocalPort +\||LOCAL-PORT +CHASSIS|Lcl Port +Chassis|Loc PortID +Rem "
    r"|System Name +Local Interface|Local Int(?:f|erface) +(?:Exptime|Neighbor|Chassis ID +Port ID)"
    r"|Interface +RemID +Chassis|Device ID +Intf +Holdtime|Port +Device ID +(?:Port ID +System Name|\|)"
    r"|# +INTERFACE +(?:[A-Z0-9-]+ +)*IDENTITY)"
    r"|^ *\d+ +(?:[A-Z]+ +)?interface=\S+ "
)
"""Matches the heading of a column-aligned neighbour table, or the first line of RouterOS's
``print detail``.
"""
_RULE = re.compile(r"[-=+ ]*-[-=+ ]*")
_ADDRESS = re.compile(r"address4?=(?P<address>\d+(?:\.\d+){3})")
_FAR = re.compile(r'interface-name="(?P<far>[^"]+)"')
_PORT = re.compile(r"(?:[A-Za-z][\w.-]*?[ /-]?)?[\dA-Za-z]*\d[\d/.:]*|Trk\d+")
_MAX_MISALIGNMENT = 4
_CUT = re.compile(r" ?\.{3}$")


def read(lines: Sequence[Line], first: int, host: str, source: str) -> ParsedListing:
    """Parse a column-aligned neighbour table, from its heading up to the first line that is not a
    table row.
    """
    if "=" in lines[first].text:
        return _details(lines, first, host, source)
    starts = _columns(lines[first].text)
    found: list[tuple[Line, dict[str, str]]] = []
    used = {lines[first].number}
    length = 1
    for at, line in enumerate(lines_from(lines, first + 1), start=2):
        if not line.text.strip():
            continue
        if _RULE.fullmatch(line.text):
            if line.text.strip().count(" ") >= len(starts) - 1 and not found:
                starts = _below(starts, line.text)
            continue
        cells = _cells(starts, line.text)
        if _PORT.fullmatch(cells["port"]):
            found.append((line, cells))
        elif found and not cells["port"]:
            for key, text in cells.items():
                found[-1][1][key] += text
        else:
            break
        used.add(line.number)
        length = at
    neighbours = [
        neighbour for line, cells in found if (neighbour := _neighbour(cells, host, source, line)) is not None
    ]
    return ParsedListing(length=length, used=frozenset(used), neighbours=neighbours)


def _columns(heading: str) -> list[tuple[str, int]]:
    """Return the field name and the start position of each column in a neighbour table heading."""
    found: list[tuple[str, int]] = []
    for match in _TITLE.finditer(heading):
        key = match.lastgroup or "other"
        is_taken = key in {column for column, _ in found}
        found.append(("other" if is_taken else key, match.start()))
    return found


def _below(starts: Sequence[tuple[str, int]], rule: str) -> list[tuple[str, int]]:
    """Align the start of each table column with the dashes below the heading, because titles may
    be centred.
    """
    runs = [match.span() for match in re.finditer("-+", rule)]
    found: list[tuple[str, int]] = []
    for key, start in starts:
        run = next((first for first, last in runs if first <= start < last), start)
        found.append((key, run))
    return found


def _cells(starts: Sequence[tuple[str, int]], text: str) -> dict[str, str]:
    edges = [_edge(text, start) for _, start in starts]
    found = dict.fromkeys(_TITLES, "")
    for (key, _), start, end in zip(starts, edges, (*edges[1:], len(text)), strict=True):
        found[key] = text[start:end].strip(" |")
    return found


def _edge(text: str, start: int) -> int:
    """Return the position at which a table cell starts, which may be slightly to the left of the column
    title.
    """
    before = text[max(0, start - _MAX_MISALIGNMENT) : start]
    is_within = (
        before.strip() and not before.endswith(" ") and " " in before and text[start : start + 1].strip()
    )
    return start - len(before) + before.rindex(" ") + 1 if is_within else start


def _neighbour(cells: dict[str, str], host: str, source: str, line: Line) -> DiscoveredNeighbour | None:
    """Convert a row of a neighbour table to a ``DiscoveredNeighbour``.

    Return None if the row has no device name.
    """
    name = cells["name"] or cells["device"]
    if not name.strip("-") or MAC.fullmatch(name):
        return None
    far = cells["far"]
    if MAC.fullmatch(far) or (far.isdecimal() and cells["described"]):
        far = cells["described"]
    return DiscoveredNeighbour(
        host=host,
        port=cells["port"],
        name=_CUT.sub("", name),
        far_port=_CUT.sub("", far),
        address=cells["address"],
        source=source,
        line=line.number,
        is_cut=_CUT.search(name) is not None,
    )


def _details(lines: Sequence[Line], first: int, host: str, source: str) -> ParsedListing:
    """Parse RouterOS's ``/ip neighbor print detail``, whose rows may span several lines."""
    found: list[DiscoveredNeighbour] = []
    rows = [at for at in range(first, len(lines)) if re.match(r" *\d+ ", lines[at].text)]
    for at, end in pairwise((*rows, len(lines))):
        text = " ".join(line.text.strip() for line in lines[at:end])
        if (row := _DETAIL.match(text)) is None or not row["name"]:
            continue
        address, far = _ADDRESS.search(text), _FAR.search(text)
        found.append(
            DiscoveredNeighbour(
                host=host,
                port=row["port"],
                name=row["name"],
                far_port=far["far"] if far else "",
                address=address["address"] if address else "",
                source=source,
                line=lines[at].number,
            )
        )
    used = frozenset(line.number for line in lines[first:] if found and line.text.strip())
    return ParsedListing(length=len(lines) - first, used=used, neighbours=found)
