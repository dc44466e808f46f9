"""Parsers for the text and JSON output of ``bridge`` and ``ip``, and for the kernel log.

The formats follow iproute2 6.1 with Linux 6.18. Times in ``ip -d link`` are in hundredths of a second. The
only log message parsed is the one for a full bridge table.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence

from multicast_harness._internal.diagnostics.diagnosis.facts import (
    Family,
    HostAddress,
    InterfaceMtu,
    Members,
    Place,
    RouterPorts,
    Snooping,
    TableOverflow,
    TunnelGroup,
)
from multicast_harness._internal.ingest.outputs.base.output_format import (
    OutputFormat,
    ParseContext,
    define_format,
)
from multicast_harness._internal.ingest.outputs.base.records import Record, records, text_of
from multicast_harness._internal.ingest.outputs.base.text import Line
from multicast_harness._internal.ingest.outputs.hosts import adapters, routing, system
from multicast_harness._internal.ingest.outputs.hosts import links as links_module
from multicast_harness._internal.ingest.outputs.hosts.addresses import addresses_in

_HUNDREDTH_S = 0.01
_IPROUTE = re.compile(r"(?:ip|bridge|tc) ")
_MDB = re.compile(
    r"^\s*(?:\d+:\s+)?dev (?P<dev>\S+) port (?P<port>\S+) grp (?P<group>\S+)"
    r"(?: src (?P<source>\S+))?(?P<rest>.*)$"
)
_VID = re.compile(r"\bvid (\d+)")
_ROUTERS = re.compile(r"^\s*router ports on (?P<dev>\S+?):(?P<ports>.*)$")
_TIMER_OR_KIND = re.compile(r"^(?:\d+\.\d+|temp|permanent)$")
"""Matches the timer and entry type that ``bridge -s mdb`` prints after each router port."""
_LINK = re.compile(r"^\d+: (?P<name>[^\s:@]+)(?:@\S+)?(?: state [A-Z]+ )?: <[A-Z0-9_,-]*>(?P<rest>.*)$")
_MTU = re.compile(r"\bmtu (\d{1,9})\b")
_MASTER = re.compile(r"\bmaster (\S+)")
_BRIDGE = re.compile(r"(?:vm)?br[\d-]")
"""Matches common Linux bridge names.

In the output of ``ip link`` without -d, only the name distinguishes a bridge from a bond.
"""
_OF_BRIDGE = re.compile(r" bridge_slave | master \S+ state [a-z]+ priority ")
"""Identifies a bridge port in the details of ``ip -d link`` or in the output of ``bridge link``."""
_VXLAN = re.compile(r"\bvxlan id \d+ .*?\bgroup6? (?P<group>\S+)(?: .*?\bdev (?P<via>\S+))?")
_PAIR = re.compile(r"\b(mcast_\w+) (\d{1,12})\b")
_FULL = re.compile(
    r"Multicast hash table maximum of (?P<limit>\d{1,9}) reached, disabling snooping: (?P<dev>[^\s`]+)"
)
_BRIDGE_BEFORE = re.compile(r"(?<![\w.-])(?!kernel:)([\w.-]{1,15}): Multicast hash")
"""Matches the name of the bridge. The name at the end of the message can be that of a port."""


def _mdb(sheet: ParseContext) -> None:
    ports: dict[tuple[str, str, str, str], tuple[list[str], Place]] = {}
    routers: dict[str, tuple[list[str], Place]] = {}
    for line in sheet.block.lines:
        if match := _MDB.match(line.text):
            vid = _VID.search(match["rest"])
            key = (match["dev"], match["group"], match["source"] or "", vid[1] if vid else "")
            ports.setdefault(key, ([], sheet.at(line)))[0].append(match["port"])
            sheet.at(line)
        elif match := _ROUTERS.match(line.text):
            names = [word for word in match["ports"].split() if not _TIMER_OR_KIND.match(word)]
            routers.setdefault(match["dev"], ([], sheet.at(line)))[0].extend(names)
    _add_tables(sheet, ports, routers)


def _add_tables(
    sheet: ParseContext,
    ports: Mapping[tuple[str, str, str, str], tuple[list[str], Place]],
    routers: Mapping[str, tuple[list[str], Place]],
) -> None:
    for (dev, group, source, vlan), (names, at) in ports.items():
        sheet.facts.append(
            Members(
                where=_named(sheet, dev),
                at=at,
                group=group,
                ports=tuple(dict.fromkeys(names)),
                vlan=vlan,
                source=source,
            )
        )
    for dev, (names, at) in routers.items():
        sheet.facts.append(RouterPorts(where=_named(sheet, dev), at=at, ports=tuple(dict.fromkeys(names))))


def _named(sheet: ParseContext, dev: str) -> str:
    return f"{dev} of {sheet.block.host}" if sheet.block.host else dev


def _link_text(sheet: ParseContext) -> None:
    """Parse each interface in ``ip link`` output together with its continuation lines.

    Lines that a mail client has wrapped also count as continuation lines.
    """
    begun: list[tuple[str, Line, list[str]]] = []
    for line in sheet.block.lines:
        if match := _LINK.match(line.text):
            begun.append((match["name"], line, [match["rest"]]))
            sheet.at(line)
        elif begun and (line.text.startswith((" ", "\t")) or _PAIR.search(line.text)):
            begun[-1][2].append(line.text)
            sheet.at(line)
    links = [(links_module.link_record([line.text, *parts[1:]]), sheet.at(line)) for _, line, parts in begun]
    links_module.add_links(sheet, links)
    for name, line, parts in begun:
        text = " ".join(parts)
        for address in addresses_in(text):
            sheet.facts.append(
                HostAddress(
                    where=sheet.block.host, at=sheet.at(line), address=address, interface=name, tool="ip"
                )
            )
        settings = {key: int(value) for key, value in _PAIR.findall(text)}
        mtu, master = _MTU.search(text), _MASTER.search(text)
        _add_link(
            sheet,
            name,
            sheet.at(line),
            settings,
            mtu=int(mtu[1]) if mtu else None,
            bridge=master[1] if master and (_OF_BRIDGE.search(text) or _BRIDGE.match(master[1])) else "",
        )
        if tunnel := _VXLAN.search(text):
            _add_tunnel(sheet, name, sheet.at(line), tunnel["group"], tunnel["via"] or "")


def _add_link(
    sheet: ParseContext, name: str, at: Place, settings: Mapping[str, int], *, mtu: int | None, bridge: str
) -> None:
    where = sheet.block.host
    if mtu is not None:
        sheet.facts.append(InterfaceMtu(where=where, at=at, interface=name, mtu=mtu, bridge=bridge))
    _add_snooping(sheet, name, at, settings)


def _add_tunnel(sheet: ParseContext, name: str, at: Place, group: str, via: str) -> None:
    sheet.facts.append(TunnelGroup(where=sheet.block.host, at=at, group=group, interface=name, via=via))


def _add_snooping(
    sheet: ParseContext, name: str, at: Place, settings: Mapping[str, int], vlan: str = ""
) -> None:
    if "mcast_snooping" not in settings:
        return
    for family in Family:
        sheet.facts.append(
            Snooping(
                where=_named(sheet, name),
                at=at,
                family=family,
                on=bool(settings["mcast_snooping"]),
                vlan=vlan,
                querier=bool(settings["mcast_querier"]) if "mcast_querier" in settings else None,
                membership_s=_hundredths(settings, "mcast_membership_interval", "mcast_membership_intvl"),
                query_interval_s=_hundredths(settings, "mcast_query_interval", "mcast_query_intvl"),
                response_s=_hundredths(
                    settings, "mcast_query_response_interval", "mcast_query_response_intvl"
                ),
                linux=True,
                table_limit=settings.get("mcast_hash_max"),
                # The MLD querier always uses the link-local address.
                zero_source=family is Family.IGMP and settings.get("mcast_query_use_ifaddr") == 0,
            )
        )


def _hundredths(settings: Mapping[str, int], *names: str) -> float | None:
    return next((settings[name] * _HUNDREDTH_S for name in names if name in settings), None)


_VLANS = r"^port\s+vlan[- ]ids?\s*$"
_VLAN = re.compile(
    r"^(?P<name>\S+)?\s+(?P<entry>(?P<vlan>\d{1,4})(?:-\d{1,4})?(?: (?:PVID|Egress|Untagged))*|None)$"
)
_VLAN_DETAIL = re.compile(r"\s+(?:state |[RT]X: )")


def _vlans(sheet: ParseContext) -> None:
    """Parse the VLANs of each port in ``bridge vlan show``, or their snooping settings with ``global``."""
    ports: dict[str, tuple[list[Record], Place]] = {}
    found: dict[tuple[str, str], tuple[Line, dict[str, int]]] = {}
    settings: dict[str, int] = {}
    name = ""
    for line in sheet.block.lines:
        if vlan := _VLAN.match(line.text):
            name = vlan["name"] or name
            settings = {}
            found[name, vlan["vlan"]] = (line, settings)
            ports.setdefault(name, ([], sheet.at(line)))[0].append(links_module.vlan_record(vlan["entry"]))
        elif found and (pairs := _PAIR.findall(line.text)):
            settings.update((key, int(value)) for key, value in pairs)
        elif not re.match(_VLANS, line.text) and not _VLAN_DETAIL.match(line.text):
            continue
        sheet.at(line)
    for (bridge, vlan_id), (line, known) in found.items():
        _add_snooping(sheet, bridge, sheet.at(line), known, vlan=vlan_id)
    if not any("mcast_snooping" in known for _, known in found.values()):
        links_module.add_port_vlans(sheet, ports)


def _log(sheet: ParseContext) -> None:
    for line in sheet.block.lines:
        if match := _FULL.search(line.text):
            bridge = _BRIDGE_BEFORE.search(line.text)
            sheet.facts.append(
                TableOverflow(
                    where=sheet.block.host,
                    at=sheet.at(line),
                    limit=int(match["limit"]),
                    interface=bridge[1] if bridge else match["dev"],
                )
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
        for entry in entries:
            _json_mdb(sheet, entry)
    elif isinstance(first.get("ifname"), str) and "mac" not in first:
        _json_links(sheet, [entry for entry in entries if text_of(entry, "ifname")], at)
    elif {"kind", "handle"} <= first.keys():
        for entry in entries:
            adapters.add_queue(sheet, entry, at)
    elif {"priority", "src"} <= first.keys():
        for entry in entries:
            routing.add_rule(sheet, entry, at)
    elif {"dst", "state"} <= first.keys():
        for entry in entries:
            routing.add_neighbour(sheet, entry, at)
    elif {"dst", "flags"} <= first.keys() or (
        not entries and routing.ROUTE_COMMAND.match(sheet.block.command)
    ):
        routing.add_routes(sheet, entries, at)
    else:
        return False
    return True


def _json_links(sheet: ParseContext, entries: Sequence[Record], at: Place) -> None:
    links_module.add_links(sheet, [(entry, at) for entry in entries])
    vlans = {text_of(entry, "ifname"): (records(entry["vlans"]), at) for entry in entries if "vlans" in entry}
    links_module.add_port_vlans(sheet, vlans)
    for entry in entries:
        _json_link(sheet, entry)
        _json_vlans(sheet, text_of(entry, "ifname"), entry.get("vlans"))


def _json_mdb(sheet: ParseContext, entry: Mapping[str, object]) -> None:
    at = sheet.at(sheet.block.lines[0])
    ports: dict[tuple[str, str, str, str], tuple[list[str], Place]] = {}
    for record in records(entry.get("mdb")):
        key = (text_of(record, "dev"), text_of(record, "grp"), text_of(record, "src"), text_of(record, "vid"))
        ports.setdefault(key, ([], at))[0].append(text_of(record, "port"))
    routers: dict[str, tuple[list[str], Place]] = {}
    router = entry.get("router")
    for dev, known in router.items() if isinstance(router, dict) else ():
        routers[str(dev)] = ([text_of(record, "port") for record in records(known)], at)
    _add_tables(sheet, ports, routers)


def _json_vlans(sheet: ParseContext, name: str, vlans: object) -> None:
    """Parse the per-VLAN settings of ``bridge -j vlan global``."""
    for record in records(vlans):
        settings = {str(key): value for key, value in record.items() if isinstance(value, int)}
        _add_snooping(sheet, name, sheet.at(sheet.block.lines[0]), settings, vlan=text_of(record, "vlan"))


def _json_link(sheet: ParseContext, entry: Mapping[str, object]) -> None:
    info = entry.get("linkinfo")
    info = info if isinstance(info, dict) else {}
    data = info.get("info_data")
    settings = {
        key: int(value)
        for key, value in (data.items() if isinstance(data, dict) else ())
        if str(key).startswith("mcast_") and isinstance(value, int)
    }
    mtu = entry.get("mtu")
    slave = info.get("info_slave_kind") == "bridge" or "priority" in entry  # as in ``bridge -j link``
    for record in records(entry.get("addr_info")):
        for address in addresses_in(f"inet {text_of(record, 'local')}/{text_of(record, 'prefixlen')}"):
            at = sheet.at(sheet.block.lines[0])
            interface = text_of(entry, "ifname")
            sheet.facts.append(
                HostAddress(where=sheet.block.host, at=at, address=address, interface=interface, tool="ip")
            )
    _add_link(
        sheet,
        text_of(entry, "ifname"),
        sheet.at(sheet.block.lines[0]),
        settings,
        mtu=mtu if isinstance(mtu, int) else None,
        bridge=text_of(entry, "master") if slave else "",
    )
    if info.get("info_kind") == "vxlan" and isinstance(data, dict):
        group = text_of(data, "group") or text_of(data, "group6")
        if group:
            at = sheet.at(sheet.block.lines[0])
            _add_tunnel(sheet, text_of(entry, "ifname"), at, group, text_of(data, "link"))


FORMATS: tuple[OutputFormat, ...] = (
    define_format("bridge mdb show", r"^\s*(?:\d+:\s+)?dev \S+ port \S+ grp |^\s*router ports on \S+:", _mdb),
    define_format("ip link", r"^\d+: [^\s:]+(?: state [A-Z]+ )?: <[A-Z0-9_,-]*> ", _link_text),
    define_format("bridge vlan", _VLANS, _vlans),
    define_format("kernel log of a bridge", _FULL.pattern, _log, holds=("Multicast hash",)),
)
