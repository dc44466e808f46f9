"""Parses the JSON or text output of ``ip`` and ``bridge`` into a common representation.

Option names follow the text format, so they match the keywords of ``ip link set``.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from itertools import pairwise
from typing import Any

_HEADER = re.compile(r"\d+: (?P<name>[^\s@]+?)(?:@(?P<parent>\S+))?: <(?P<flags>[^>]*)>(?P<rest>.*)")
_KINDS = frozenset(
    {"bridge", "bond", "vlan", "vxlan", "vrf", "veth", "tun", "dummy", "team", "openvswitch", "macvlan"}
    | {"macvtap", "ipvlan", "wireguard", "gre", "gretap", "geneve", "macsec", "ipip", "sit"}
)
_VLAN_ROW = re.compile(r"(?P<port>\S*)\s+(?P<vlans>\d{1,4}(?:-\d{1,4})?)(?P<flags>(?: [A-Za-z]+)*)\s*")
_ROUTE_TYPES = frozenset(
    {"unicast", "local", "broadcast", "multicast", "anycast", "blackhole", "unreachable", "prohibit", "throw"}
)
_JSON_NAMES = {"multicast_router": "mcast_router", "fastleave": "mcast_fast_leave"}
MALFORMED = (ValueError, KeyError, TypeError, AttributeError, RecursionError)
"""The exceptions that this module's functions raise for malformed output."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ListedInterface:
    """A network interface.

    ``options`` holds the settings of its ``kind``, and ``port_options`` holds its settings as a port of
    ``master``.
    """

    name: str
    flags: frozenset[str]
    mtu: str
    master: str = ""
    parent: str = ""
    kind: str = ""
    options: Mapping[str, str] = field(default_factory=dict)
    port_options: Mapping[str, str] = field(default_factory=dict)
    addresses: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class ListedVlans:
    """A VLAN or a range of VLANs on a bridge or one of its ports."""

    interface: str
    vlans: str
    is_pvid: bool
    is_untagged: bool


def json_rows(text: str) -> list[dict[str, Any]]:
    """Return the objects of a JSON listing."""
    return [dict(row) for row in json.loads(text) if row] if text.strip() else []


def parse_interfaces(text: str) -> list[ListedInterface]:
    """Parse the output of ``ip link`` or ``ip address``."""
    if _is_json(text):
        return [_from_json(row) for row in json_rows(text)]
    blocks: list[tuple[re.Match[str], list[list[str]]]] = []
    for line in text.splitlines():
        if header := _HEADER.match(line):
            blocks.append((header, []))
        elif blocks and line.strip():
            blocks[-1][1].append(line.split())
    return [_from_text(header, rows) for header, rows in blocks]


def parse_vlans(text: str) -> Iterator[ListedVlans]:
    """Parse the output of ``bridge vlan show``."""
    if _is_json(text):
        for row in json_rows(text):
            for entry in row["vlans"]:
                vlans = "-".join(str(entry[key]) for key in ("vlan", "vlanEnd") if key in entry)
                yield _vlans(str(row["ifname"]), vlans, " ".join(entry.get("flags", ())))
        return
    port = ""
    for line in text.splitlines():
        if row_match := _VLAN_ROW.fullmatch(line[:200]):
            port = row_match["port"] or port
            yield _vlans(port, row_match["vlans"], row_match["flags"])


def parse_routes(text: str) -> Iterator[dict[str, str]]:
    """Parse the output of ``ip route`` into dictionaries with the same keys as ``ip -j route``."""
    if _is_json(text):
        yield from map(_options, json_rows(text))
        return
    for words in (line.split() for line in text.splitlines() if line[:1].strip()):
        kind, destination = words[:2] if words[0] in _ROUTE_TYPES else ("unicast", words[0])
        pairs = dict(pairwise(words))
        names = {"via": "gateway", "dev": "dev", "table": "table", "proto": "protocol"}
        yield {"type": kind, "dst": destination} | {
            new: pairs[old] for old, new in names.items() if old in pairs
        }


def _is_json(text: str) -> bool:
    return text.lstrip().startswith("[")


def _vlans(interface: str, vlans: str, flags: str) -> ListedVlans:
    return ListedVlans(
        interface=interface, vlans=vlans, is_pvid="PVID" in flags, is_untagged="Untagged" in flags
    )


def _options(data: Mapping[str, Any]) -> dict[str, str]:
    return {
        _JSON_NAMES.get(key, key).replace("_cnt", "_count").replace("_intvl", "_interval"): (
            ("on" if value else "off") if isinstance(value, bool) else str(value)
        )
        for key, value in data.items()
        if isinstance(value, int | str)
    }


def _from_json(row: Mapping[str, Any]) -> ListedInterface:
    details = row.get("linkinfo", {})
    addresses = (entry for entry in row.get("addr_info", ()) if entry.get("scope", "host") != "host")
    return ListedInterface(
        name=str(row["ifname"]),
        flags=frozenset(row["flags"]),
        mtu=str(row["mtu"]),
        master=str(row.get("master") or ""),
        parent=str(row.get("link") or ""),
        kind=str(details.get("info_kind", "")),
        options=_options(details.get("info_data", {})),
        port_options=_options(details.get("info_slave_data", {})),
        addresses=tuple(f"{entry['local']}/{entry['prefixlen']}" for entry in addresses),
    )


def _from_text(header: re.Match[str], rows: list[list[str]]) -> ListedInterface:
    pairs = dict(pairwise(header["rest"].split()))
    details = next((row for row in rows if row[0] in _KINDS), [""])
    addresses = (row[1] for row in rows if row[0] in {"inet", "inet6"} and row[1:] and "host" not in row)
    return ListedInterface(
        name=header["name"],
        flags=frozenset(header["flags"].split(",")),
        mtu=pairs["mtu"],
        master=pairs.get("master", ""),
        parent=header["parent"] or "",
        kind=details[0],
        options=dict(pairwise(details)),
        port_options=dict(pairwise(next((row for row in rows if row[0].endswith("_slave")), []))),
        addresses=tuple(addresses),
    )
