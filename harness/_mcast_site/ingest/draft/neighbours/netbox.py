"""Parses the cables in a NetBox export: CSV from the web interface, or JSON from the REST API."""

import csv
import io
import json
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from _mcast_site.ingest.outputs.base.records import Record, child, records, text_of
from ..evidence import Evidence

_HEADING = re.compile(
    r"\A\s*+(?:.*+\n){0,20}?(?P<row>(?=.*[,;|\t])(?:.*[,;|\t])?[\"' ]*"
    r"(?i:termination[ _-]?a(?:_type)?|side[ _]a[ _]name)[\"' ]*(?![^,;|\t\r\n]).*)"
)
"""Matches the heading of a table. A spreadsheet can have a title and notes above it."""
_JSON = re.compile(r"\A\s*[\[{](?s:.*?)\"(?:a_terminations|termination_a|connected_endpoints)\"\s*:")
MARK = re.compile(f"{_HEADING.pattern}|{_JSON.pattern}")

_DEVICE_COLUMNS = ("device_{}", "side_{}", "side_{}_device")
_PORT_COLUMNS = ("termination_{}", "side_{}_name")
"""The column headings of NetBox 3.3 and later, of earlier releases, and of the bulk import format."""
_LABEL = re.compile(r" \(.*\)$")
"""Matches the asset tag after a device name, or the label after a port name."""
_INSTALLED = frozenset({"connected", "decommissioning"})
_NOT_NETWORK = re.compile(r"power|console", re.IGNORECASE)
_PASS_THROUGH = re.compile(r"front|rear", re.IGNORECASE)
_PANEL_NAME = re.compile(r"panel|patch|(?<![a-z])(?:pp|odf)(?![a-z])", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class _Termination:
    """One end of a cable. ``kind`` is the object type, such as ``dcim.interface``, if the export has it."""

    device: str
    port: str
    kind: str = ""

    @property
    def is_on_panel(self) -> bool:
        """Whether the port belongs to a patch panel. Without an object type, only the names can show it."""
        is_named_panel = not self.kind and _PANEL_NAME.search(self.device)
        return bool(is_named_panel or _PASS_THROUGH.search(self.kind or self.port))


_Cable = tuple[int, str, list[_Termination]]
"""The line number, the status and the terminations of a cable."""


def read(text: str, source: str) -> Evidence:
    """Return the installed cables that join two interfaces."""
    found = Evidence()
    try:
        cables = list(_json_cables(text, source, found) if _JSON.match(text) else _csv_cables(text))
    except ValueError, RecursionError, csv.Error:
        found.ignore(source, 0, "the cable export is ignored because it is damaged")
        return found
    for line, status, ends in cables:
        if any(_NOT_NETWORK.search(end.kind) for end in ends):
            continue
        if reason := _problem(status, ends):
            found.ignore(source, line, reason)
        else:
            if status.lower() not in _INSTALLED:
                found.ignore(source, line, "the cable's status is unknown, so it is assumed to be connected")
            found.add_cable((ends[0].device, ends[0].port), (ends[1].device, ends[1].port), source, line)
    return found


def _problem(status: str, ends: list[_Termination]) -> str:
    """Return why a cable shows no link between two interfaces, or an empty string."""
    if status.lower() == "planned":
        return "the cable is ignored because it is only planned"
    if any(end.is_on_panel for end in ends):
        return "the cable is ignored because it ends on a patch panel; export /api/dcim/interfaces/ instead"
    if len(ends) != 2 or any("," in end.port for end in ends):
        return "the cable is ignored because it does not have exactly two terminations"
    if not all(end.device and end.port for end in ends):
        return "the cable is ignored because a device or port name is missing; export all columns"
    if any(end.kind not in {"", "interface", "dcim.interface"} for end in ends):
        return "the cable is ignored because a termination is not known to be an interface"
    return ""


def format_cables(cables: Iterable[tuple[str, str, str, str]]) -> list[str]:
    """Return the lines of a cable list as CSV, given the device and the port at both ends of each cable."""
    text = io.StringIO()
    writer = csv.writer(text, lineterminator="\n")
    writer.writerow(("Device A", "Termination A", "Device B", "Termination B"))
    writer.writerows(cables)
    return text.getvalue().splitlines()


def with_commas(text: str) -> str:
    """Convert a tab-separated export to CSV, and return any other text unchanged.

    The clean-up of pasted text merges tabs, which would lose the empty cells.
    """
    heading = _HEADING.match(text)
    if heading is None or "\t" not in heading["row"]:
        return text
    converted = io.StringIO()
    try:
        csv.writer(converted, lineterminator="\n").writerows(
            csv.reader(io.StringIO(text, None), delimiter="\t")
        )
    except csv.Error:
        return text
    return converted.getvalue()


def _csv_cables(text: str) -> Iterator[_Cable]:
    if (heading := _HEADING.match(text)) is None:
        return
    skipped = text.count("\n", 0, heading.start("row"))
    delimiter = max(",;|\t", key=heading["row"].count)
    quote = "'" if heading["row"].startswith("'") else '"'
    reader = csv.reader(
        text.split("\n")[skipped:], delimiter=delimiter, quotechar=quote, skipinitialspace=True
    )
    headings = list(map(_column_key, next(reader)))
    for cells in filter(any, reader):
        if list(map(_column_key, cells)) == headings:
            continue
        row = dict(zip(headings, map(str.strip, cells), strict=False))
        ends = []
        for side in "ab":
            device, port = (_cell(row, side, columns) for columns in (_DEVICE_COLUMNS, _PORT_COLUMNS))
            ends.append(_Termination(device, port, _cell(row, side, ("side_{}_type",))))
        if row.get("type", "").lower() != "power":
            yield skipped + reader.line_num, row.get("status", "connected"), ends


def _column_key(heading: str) -> str:
    return re.sub(r"[\W_]", "", heading.lower())


def _cell(row: dict[str, str], side: str, columns: tuple[str, ...]) -> str:
    values = (row.get(_column_key(column.format(side)), "") for column in columns)
    return _LABEL.sub("", next(filter(None, values), ""))


def _json_cables(text: str, source: str, found: Evidence) -> Iterator[_Cable]:
    """Yield the cables in a list of cables, or the complete paths in a list of interfaces."""
    data = json.loads(text)
    if isinstance(data, dict) and (data.get("next") or data.get("previous")):
        found.ignore(source, 0, "the export is only one page of the list; include the other pages")
    offset, line = 0, 1
    for entry in records(data.get("results", [data]) if isinstance(data, dict) else data):
        start = max(offset, text.find(f'"{text_of(entry, "url")}"', offset))
        offset, line = start, line + text.count("\n", offset, start)
        if "connected_endpoints" in entry:
            if far_ends := records(entry["connected_endpoints"]):
                kind = text_of(entry, "connected_endpoints_type")
                ends = [_termination(end, kind) for end in (entry, *far_ends)]
                is_planned = entry.get("connected_endpoints_reachable") is False
                yield line, "planned" if is_planned else "connected", ends
            continue
        ends = []
        for side in "ab":
            for item in records(entry.get(f"{side}_terminations")):
                ends.append(_termination(child(item, "object"), text_of(item, "object_type") or "unknown"))
            if single := child(entry, f"termination_{side}"):  # before NetBox 3.3
                ends.append(_termination(single, text_of(entry, f"termination_{side}_type")))
        # The label is translated. In early releases, the value is a Boolean.
        status = child(entry, "status")
        yield line, text_of(status, "value" if isinstance(status.get("value"), str) else "label"), ends


def _termination(port: Record, kind: str) -> _Termination:
    return _Termination(text_of(child(port, "device"), "name"), text_of(port, "name"), kind)
