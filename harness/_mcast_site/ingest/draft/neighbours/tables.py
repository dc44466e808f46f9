"""Parser for the one-line neighbour tables of Cisco IOS and NX-OS (LLDP and CDP), Arista EOS and Junos.

Cisco's tables need special handling. LLDP truncates a long name so that the port follows without a space. CDP
either puts a long name on a separate line or truncates it. NX-OS appends a serial number.
"""

import re
from collections.abc import Callable, Sequence

from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.neighbours import DiscoveredNeighbour
from ..evidence import ParsedListing, lines_from

_CISCO = re.compile(r"^ ?Device[ -]ID +(?P<port>Local Int\w+) +H\S+")
_ARISTA = re.compile(r"^ ?Port +Neighbor Device ID +Neighbor Port ID")
_JUNOS = re.compile(r"^ ?Local Interface +(?P<parent>Parent Interface +)?Chassis Id +Port info")
BEGINS = re.compile(
    "|".join(re.sub(r"\?P<\w+>", "?:", heading.pattern) for heading in (_CISCO, _ARISTA, _JUNOS))
)
"""Matches the heading of a Cisco, Arista or Junos neighbour table."""

_PORT = r"[A-Za-z][A-Za-z-]{0,30} ?\d[\d/.:]{0,20}"
_CISCO_ROW = re.compile(rf"^(?P<name>\S.{{0,90}}?)?\s+(?P<port>{_PORT})\s+\d+(?:\s+(?P<rest>\S.*))?$")
_CONTINUED_ROW = re.compile(rf"^\s*{_PORT}\s+\d+(?:\s|$)")
"""Matches a neighbour table row whose device name was printed on the previous line."""
_LAST_PORT = re.compile(rf"(?:^|\s)(?P<port>{_PORT}|\S+)$")
_ARISTA_ROW = re.compile(r"^ ?(?P<port>[A-Za-z]+\d[\d/.]*)\s+(?P<name>\S+)\s+(?P<far>\S.{0,80}?)(?:\s+\d+)?$")
_RULE = re.compile(r"^[- ]*$")
_MAX_LENGTH = 400


def read(lines: Sequence[Line], first: int, host: str, source: str) -> ParsedListing:
    """Parse a Cisco, Arista or Junos neighbour table, up to the first line that is not a table row."""
    heading = lines[first].text
    row = _row_of(heading)
    found: list[DiscoveredNeighbour] = []
    used = {lines[first].number}
    length, alone = 1, ""
    for at, line in enumerate(lines_from(lines, first + 1), start=2):
        text = line.text if len(line.text) <= _MAX_LENGTH else ""
        if _RULE.match(text):
            continue
        fields = row(f"{alone} {text.lstrip()}" if alone and _CONTINUED_ROW.match(text) else text)
        if fields is not None:
            name, port, far, is_cut = fields
            used |= {line.number, *((line.number - 1,) if alone else ())}
            found.append(
                DiscoveredNeighbour(
                    host=host,
                    port=port,
                    name=name,
                    far_port=far,
                    source=source,
                    line=line.number,
                    is_cut=is_cut and not alone,
                )
            )
            alone = ""
        elif _CISCO.match(heading) and re.fullmatch(r"\S+(?: \S+)?", text) and not alone:
            alone = text
            continue
        else:
            break
        length = at
    return ParsedListing(length=length, used=frozenset(used), neighbours=found)


_Row = tuple[str, str, str, bool]
"""A parsed row of a neighbour table.

The fields are the neighbour's name, the local port, the neighbour's port, and whether the name may be
truncated.
"""


def _row_of(heading: str) -> Callable[[str], _Row | None]:
    """Return the function that parses the rows of the neighbour table with this heading."""
    if (cisco := _CISCO.match(heading)) is not None:
        is_aligned = heading[cisco.start("port") - 2] == " "
        width = cisco.start("port") if is_aligned else 0  # web pages collapse runs of spaces
        return lambda text: _cisco(text, width)
    if (junos := _JUNOS.match(heading)) is not None:
        before = 3 if junos["parent"] else 2
        return lambda text: _junos(text, before)
    return _arista


def _cisco(text: str, width: int) -> _Row | None:
    match = _CISCO_ROW.match(text)
    name = match["name"] if match is not None else text[:width]
    if match is None and width and len(text) > width:
        match = _CISCO_ROW.match(f" {text[width:]}")
    if match is None or not name:
        return None
    far = _LAST_PORT.search(match["rest"] or "")
    return name.strip(), match["port"], far["port"] if far is not None else "", 0 < width <= len(name) + 1


def _arista(text: str) -> _Row | None:
    match = _ARISTA_ROW.match(text)
    return (match["name"], match["port"], match["far"], False) if match is not None else None


def _junos(text: str, before: int) -> _Row | None:
    """Parse a row of a Junos neighbour table. The neighbour's name may be missing.

    ``before`` is the number of tokens that precede the neighbour's port.
    """
    words = text.split()
    if len(words) <= before or not re.match(r"[a-z]+\d*[-:]?[\w/:.-]*\d$", words[0]):
        return None
    has_name = len(words) > before + 1
    far = " ".join(words[before:-1] if has_name else words[before:])
    return words[-1] if has_name else "", words[0], far, False
