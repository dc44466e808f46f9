"""Parsers for the text and JSON output of ``bridge`` and ``ip``, and for the kernel log.

The formats follow iproute2 6.1 with Linux 6.18. Times in ``ip -d link`` are in hundredths of a second. The
only log message parsed is the one for a full bridge table.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping, Sequence

from multicast_harness.diagnostics.diagnosis.facts import (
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
from multicast_harness.ingest.outputs.base.output_format import OutputFormat, ParseContext, define_format
from multicast_harness.ingest.outputs.base.text import Line
from multicast_harness.ingest.outputs.hosts.addresses import addresses_in

_HUNDREDTH_S = 0.01
_MDB = re.compile(
    r"^\s*(?:\d+:\s+)?dev (?P<dev>\S+) port (?P<port>\S+) grp (?P<group>\S+)"
    r"(?: src (?P<source>\S+))?(?P<rest>.*)$"
)
_VID = re.compile(r"\bvid (\d+)")
_ROUTERS = re.compile(r"^\s*router ports on (?P<dev>\S+?):(?P<ports>.*)$")
_TIMER_OR_KIND = re.compile(r"^(?:\d+\.\d+|temp|permanent)$")
"""Matches the timer and entry type that ``bridge -s mdb`` prints after each router port."""
_LINK = re.compile(r"^\d+: (?P<name>[^\s:@]+)(?:@\S+)?: <[A-Z0-9_,-]*>(?P<rest>.*)$")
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
    r"Multicast hash table maximum of (?P<limit>\d{1,9}) reached, disabling snooping: (?P<dev>\S+)"
)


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


def _links(sheet: ParseContext) -> None:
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
    for name, line, parts in begun:
        text = " ".join(parts)
        for address in addresses_in(text):
            sheet.facts.append(
                HostAddress(where=sheet.block.host, at=sheet.at(line), address=address, interface=name)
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


_VLANS = r"^port\s+vlan-id\s*$"
_VLAN = re.compile(r"^(?P<name>\S+)?\s+(?P<vlan>\d{1,4})(?:-\d{1,4})?(?: (?:PVID|Egress|Untagged))*$")


def _vlans(sheet: ParseContext) -> None:
    """Parse ``bridge vlan global show``, which lists the snooping settings of each VLAN of a bridge."""
    found: dict[tuple[str, str], tuple[Line, dict[str, int]]] = {}
    settings: dict[str, int] = {}
    name = ""
    for line in sheet.block.lines:
        if vlan := _VLAN.match(line.text):
            name = vlan["name"] or name
            settings = {}
            found[name, vlan["vlan"]] = (line, settings)
        elif found and (pairs := _PAIR.findall(line.text)):
            settings.update((key, int(value)) for key, value in pairs)
        elif not re.match(_VLANS, line.text):
            continue
        sheet.at(line)
    for (bridge, vlan_id), (line, known) in found.items():
        _add_snooping(sheet, bridge, sheet.at(line), known, vlan=vlan_id)


def _log(sheet: ParseContext) -> None:
    for line in sheet.block.lines:
        if match := _FULL.search(line.text):
            sheet.facts.append(
                TableOverflow(
                    where=sheet.block.host,
                    at=sheet.at(line),
                    limit=int(match["limit"]),
                    interface=match["dev"],
                )
            )


def read_json(sheet: ParseContext) -> bool:
    """Parse the JSON output of ``bridge -j mdb`` or ``ip -j link``.

    Return False if the input is anything else.
    """
    try:
        data = json.loads("\n".join(line.text for line in sheet.block.lines))
    except (ValueError, RecursionError):
        return False
    entries = [entry for entry in data if isinstance(entry, dict)] if isinstance(data, list) else []
    known = False
    for entry in entries:
        if isinstance(entry.get("mdb"), list) or isinstance(entry.get("router"), dict):
            _json_mdb(sheet, entry)
            known = True
        elif isinstance(entry.get("ifname"), str):
            _json_link(sheet, entry)
            _json_vlans(sheet, _text(entry, "ifname"), entry.get("vlans"))
            known = True
    if known:
        for line in sheet.block.lines:
            sheet.at(line)
    return known


def _json_mdb(sheet: ParseContext, entry: Mapping[str, object]) -> None:
    at = sheet.at(sheet.block.lines[0])
    ports: dict[tuple[str, str, str, str], tuple[list[str], Place]] = {}
    for record in _objects(entry.get("mdb")):
        key = (_text(record, "dev"), _text(record, "grp"), _text(record, "src"), _text(record, "vid"))
        ports.setdefault(key, ([], at))[0].append(_text(record, "port"))
    routers: dict[str, tuple[list[str], Place]] = {}
    router = entry.get("router")
    for dev, known in router.items() if isinstance(router, dict) else ():
        routers[str(dev)] = ([_text(record, "port") for record in _objects(known)], at)
    _add_tables(sheet, ports, routers)


def _json_vlans(sheet: ParseContext, name: str, vlans: object) -> None:
    """Parse the per-VLAN settings of ``bridge -j vlan global``."""
    for record in _objects(vlans):
        settings = {str(key): value for key, value in record.items() if isinstance(value, int)}
        _add_snooping(sheet, name, sheet.at(sheet.block.lines[0]), settings, vlan=_text(record, "vlan"))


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
    for record in _objects(entry.get("addr_info")):
        for address in addresses_in(f"inet {_text(record, 'local')}/{_text(record, 'prefixlen')}"):
            at = sheet.at(sheet.block.lines[0])
            interface = _text(entry, "ifname")
            sheet.facts.append(
                HostAddress(where=sheet.block.host, at=at, address=address, interface=interface)
            )
    _add_link(
        sheet,
        _text(entry, "ifname"),
        sheet.at(sheet.block.lines[0]),
        settings,
        mtu=mtu if isinstance(mtu, int) else None,
        bridge=_text(entry, "master") if slave else "",
    )
    if info.get("info_kind") == "vxlan" and isinstance(data, dict):
        group = _text(data, "group") or _text(data, "group6")
        if group:
            at = sheet.at(sheet.block.lines[0])
            _add_tunnel(sheet, _text(entry, "ifname"), at, group, _text(data, "link"))


def _objects(value: object) -> Iterable[Mapping[str, object]]:
    return [item for item in value if isinstance(item, dict)] if isinstance(value, Sequence) else []


def _text(entry: Mapping[str, object], key: str) -> str:
    value = entry.get(key, "")
    return value if isinstance(value, str) else str(value) if isinstance(value, int) else ""


FORMATS: tuple[OutputFormat, ...] = (
    define_format("bridge mdb show", r"^\s*(?:\d+:\s+)?dev \S+ port \S+ grp |^\s*router ports on \S+:", _mdb),
    define_format("ip link", r"^\d+: [^\s:]+: <[A-Z0-9_,-]*> ", _links),
    define_format("bridge vlan", _VLANS, _vlans),
    define_format("kernel log of a bridge", _FULL.pattern, _log, holds=("Multicast hash",)),
)
