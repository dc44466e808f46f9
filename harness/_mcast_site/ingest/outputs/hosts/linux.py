"""The facts in ``bridge mdb`` and in the kernel log, and the entry point for the JSON output of iproute2.

The formats follow iproute2 6.1 with Linux 6.18. The only log message parsed is the one for a full bridge
table.
"""

import re
from collections.abc import Iterable, Sequence

from _mcast_site.facts.observation import Place
from _mcast_site.facts.snooping import Members, RouterPorts, TableOverflow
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


def _mdb(context: ParseContext) -> None:
    _add_groups(context, GROUPS.from_text(context.block.lines))


def _add_groups(context: ParseContext, entries: Iterable[GroupRecord]) -> None:
    ports: dict[tuple[str, ...], tuple[list[str], Place]] = {}
    routers: dict[str, tuple[list[str], Place]] = {}
    for entry in entries:
        at, options = links.place_of(context, entry), entry.options
        if "grp" in options:
            key = tuple(options.get(name, "") for name in ("dev", "grp", "src", "vid"))
            ports.setdefault(key, ([], at))[0].append(options["port"])
        else:
            routers.setdefault(options["dev"], ([], at))[0].extend(filter(None, [options["port"]]))
    for (dev, group, source, vlan), (names, at) in ports.items():
        context.facts.append(
            Members(
                where=links.bridge_label(context, dev),
                at=at,
                group=group,
                ports=tuple(dict.fromkeys(names)),
                vlan=vlan,
                source=source,
            )
        )
    for dev, (names, at) in routers.items():
        context.facts.append(
            RouterPorts(where=links.bridge_label(context, dev), at=at, ports=tuple(dict.fromkeys(names)))
        )


def _log(context: ParseContext) -> None:
    for line in context.block.lines:
        if match := _FULL.search(line.text):
            bridge = _BRIDGE_BEFORE.search(line.text)
            context.add(
                line,
                TableOverflow,
                limit=int(match["limit"]),
                interface=bridge[1] if bridge else match["dev"],
            )


def read_json(context: ParseContext, data: object) -> bool:
    """Parse the JSON output of ``bridge``, ``ip`` or ``tc``, or the node description of ``mcast collect``.

    Return False if the input is anything else.
    """
    if isinstance(data, dict) and {"host", "processes", "boot_id"} <= data.keys():
        system.read_identity(context, data)
    elif not _json_entries(context, records(data)) and not (
        data == [] and _IPROUTE.match(context.block.command)
    ):
        return False
    for line in context.block.lines:
        context.at(line)
    return True


def _json_entries(context: ParseContext, entries: Sequence[Record]) -> bool:
    """Add the facts in a JSON array, and return whether the array is the output of a known command."""
    at = Place(source=context.block.source, line=context.block.lines[0].number)
    first = next(filter(None, entries), {})  # ``ip -j address`` prints empty objects for filtered interfaces
    if "mdb" in first or ("router" in first and "dst" not in first):
        _add_groups(context, GROUPS.from_json(entries))
    elif isinstance(first.get("ifname"), str) and "mac" not in first:
        links.add_links(context, LINKS.from_json(entries))
        links.add_vlans(context, VLANS.from_json(entry for entry in entries if "vlans" in entry))
    elif {"kind", "handle"} <= first.keys():
        for entry in entries:
            adapters.add_queue(context, entry, at)
    elif {"priority", "src"} <= first.keys():
        for rule in RULES.from_json(entries):
            routing.add_rule(context, rule)
    elif {"dst", "state"} <= first.keys():
        for neighbour in NEIGHBOURS.from_json(entries):
            routing.add_neighbour(context, neighbour)
    elif {"dst", "flags"} <= first.keys() or routing.ROUTE_COMMAND.match(context.block.command):
        routing.add_routes(context, ROUTES.from_json(entries), at)
    else:
        return False
    return True


FORMATS: tuple[OutputFormat, ...] = (
    define_format("bridge mdb show", GROUPS_START, _mdb),
    *links.FORMATS,
    define_format("kernel log of a bridge", _FULL.pattern, _log, holds=("Multicast hash",)),
)
