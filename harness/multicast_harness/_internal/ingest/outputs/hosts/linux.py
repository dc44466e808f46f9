"""The facts in ``bridge mdb`` and in the kernel log, and the entry point for the JSON output of iproute2.

The formats follow iproute2 6.1 with Linux 6.18. The only log message parsed is the one for a full bridge
table.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Sequence

from multicast_harness._internal.facts import (
    Members,
    Place,
    RouterPorts,
    TableOverflow,
)
from ..base.output_format import OutputFormat, ParseContext, define_format
from ..base.records import Record, records
from . import adapters, links, routing, system
from .iproute2.bridges import GROUPS, GROUPS_START, VLANS, GroupRecord
from .iproute2.links import LINKS
from .iproute2.routes import NEIGHBOURS, ROUTES, RULES

_IPROUTE = re.compile(r"(?:ip|bridge|tc) ")
_FULL = re.compile(
    r"Multicast hash table maximum of (?P<limit>\d{1,9}) reached, disabling snooping: (?P<dev>[^\s`]+)"
)
_BRIDGE_BEFORE = re.compile(r"(?<![\w.-])(?!kernel:)([\w.-]{1,15}): Multicast hash")
"""Matches the name of the bridge. The name at the end of the message can be that of a port."""


def _mdb(sheet: ParseContext) -> None:
    _add_groups(sheet, GROUPS.from_text(sheet.block.lines))


def _add_groups(sheet: ParseContext, entries: Iterable[GroupRecord]) -> None:
    ports: dict[tuple[str, ...], tuple[list[str], Place]] = {}
    routers: dict[str, tuple[list[str], Place]] = {}
    for entry in entries:
        at, options = links.place_of(sheet, entry), entry.options
        if "grp" in options:
            key = tuple(options.get(name, "") for name in ("dev", "grp", "src", "vid"))
            ports.setdefault(key, ([], at))[0].append(options["port"])
        else:
            routers.setdefault(options["dev"], ([], at))[0].extend(filter(None, [options["port"]]))
    for (dev, group, source, vlan), (names, at) in ports.items():
        sheet.facts.append(
            Members(
                where=links.bridge_label(sheet, dev),
                at=at,
                group=group,
                ports=tuple(dict.fromkeys(names)),
                vlan=vlan,
                source=source,
            )
        )
    for dev, (names, at) in routers.items():
        sheet.facts.append(
            RouterPorts(where=links.bridge_label(sheet, dev), at=at, ports=tuple(dict.fromkeys(names)))
        )


def _log(sheet: ParseContext) -> None:
    for line in sheet.block.lines:
        if match := _FULL.search(line.text):
            bridge = _BRIDGE_BEFORE.search(line.text)
            sheet.add(
                line,
                TableOverflow,
                limit=int(match["limit"]),
                interface=bridge[1] if bridge else match["dev"],
            )


def read_json(sheet: ParseContext) -> bool:
    """Parse the JSON output of ``bridge``, ``ip`` or ``tc``, or the node description of ``mcast collect``.

    Return False if the input is anything else.
    """
    try:
        data = json.loads("\n".join(line.text for line in sheet.block.lines))
    except (ValueError, RecursionError):
        return False
    if isinstance(data, dict) and {"host", "processes", "boot_id"} <= data.keys():
        system.read_identity(sheet, data)
    elif not _json_entries(sheet, records(data)) and not (data == [] and _IPROUTE.match(sheet.block.command)):
        return False
    for line in sheet.block.lines:
        sheet.at(line)
    return True


def _json_entries(sheet: ParseContext, entries: Sequence[Record]) -> bool:
    """Add the facts in a JSON array, and return whether the array is the output of a known command."""
    at = Place(source=sheet.block.source, line=sheet.block.lines[0].number)
    first = next(filter(None, entries), {})  # ``ip -j address`` prints empty objects for filtered interfaces
    if "mdb" in first or ("router" in first and "dst" not in first):
        _add_groups(sheet, GROUPS.from_json(entries))
    elif isinstance(first.get("ifname"), str) and "mac" not in first:
        links.add_links(sheet, LINKS.from_json(entries))
        links.add_vlans(sheet, VLANS.from_json(entry for entry in entries if "vlans" in entry))
    elif {"kind", "handle"} <= first.keys():
        for entry in entries:
            adapters.add_queue(sheet, entry, at)
    elif {"priority", "src"} <= first.keys():
        for rule in RULES.from_json(entries):
            routing.add_rule(sheet, rule)
    elif {"dst", "state"} <= first.keys():
        for neighbour in NEIGHBOURS.from_json(entries):
            routing.add_neighbour(sheet, neighbour)
    elif {"dst", "flags"} <= first.keys() or routing.ROUTE_COMMAND.match(sheet.block.command):
        routing.add_routes(sheet, ROUTES.from_json(entries), at)
    else:
        return False
    return True


FORMATS: tuple[OutputFormat, ...] = (
    define_format("bridge mdb show", GROUPS_START, _mdb),
    *links.FORMATS,
    define_format("kernel log of a bridge", _FULL.pattern, _log, holds=("Multicast hash",)),
)
