"""Parser for the output of ``ovs-vsctl show``, ``ovs-vsctl list bridge`` and ``ovs-vsctl list port``.

``show`` omits the snooping state, and ``list`` identifies the ports of a bridge only by UUID. Names may be
quoted or unquoted.
"""

import re
from collections.abc import Sequence

from _mcast_site.ingest.outputs.base.text import Line, split_before
from _mcast_site.model.devices import Tunnel
from ..base.line_coverage import LineStatus
from .bridge_settings import parse_unsigned
from .decisions import harmless_if, used_if
from .links import OVS, LinkKind, LinuxHost, LinuxLink
from .ovs_settings import can_affect_traffic, parse_column

_NAMED = re.compile(r'^\s*(?P<what>Bridge|Port|Interface) "?(?P<name>[^"\s]+)"?$')
_RECORD = re.compile(r"^\s*_uuid *:")
_COLUMN = re.compile(r"^\s*(?P<key>[a-z_]+) *: ?(?P<value>.*)$")
_OPTION = re.compile(r'([\w-]+)="?([^",}]*)"?')
_TUNNEL = {"remote_ip": "remote", "local_ip": "local"}
_PORT_COLUMNS = frozenset({"vlan_mode", "trunks", "bond_mode"})
_BRIDGE_COLUMNS = frozenset({"mcast_snooping_enable", "datapath_id", "fail_mode"})
_UUID = re.compile(r"[0-9a-f]{8}-[0-9a-f-]{27}")


def read(host: LinuxHost, lines: Sequence[Line]) -> None:
    """Parse the records printed by ``ovs-vsctl list`` and the tree printed by ``ovs-vsctl show``."""
    shown: list[Line] = []
    for block in split_before(lines, lambda line, _: _RECORD.match(line.text) or _NAMED.match(line.text)):
        if _RECORD.match(block[0].text):
            _record(host, block)
        else:
            shown += block
    _show(host, shown)


# --- list ---------------------------------------------------------------------------------------------------


def _record(host: LinuxHost, lines: Sequence[Line]) -> None:
    """Parse one database record from ``ovs-vsctl list``.

    The columns are sorted, so ``name`` does not come first.
    """
    columns = [(line, match) for line in lines if (match := _COLUMN.match(line.text)) is not None]
    values = {match["key"]: match["value"].strip().strip('"') for _, match in columns}
    name = values.get("name", "")
    for line in lines:
        if _COLUMN.match(line.text) is None:
            _other_line(host, line)
    if not name:
        for line, match in columns:
            fate = harmless_if(not can_affect_traffic(match["key"]))
            host.decide(
                line, fate, note="this record has no name column" if can_affect_traffic(match["key"]) else ""
            )
        return
    is_bridge = bool(_BRIDGE_COLUMNS & values.keys())
    link = host.link(name, LinkKind.BRIDGE) if is_bridge else host.link(name)
    if is_bridge:
        link.is_declared = True
    elif values.get("interfaces", "").count(",") and _PORT_COLUMNS & values.keys():
        link.kind, link.software = LinkKind.BOND, OVS
    for line, match in columns:
        _column(host, link, line, match, is_bridge=is_bridge)


def _column(host: LinuxHost, link: LinuxLink, line: Line, column: re.Match[str], *, is_bridge: bool) -> None:
    key, value = column["key"], column["value"].strip()
    with host.parsing(line, link.name) as decision:
        if key == "name":
            decision.add(LineStatus.USED)
        elif key == "ports":
            reason = "ports are listed only by UUID; add the output of ovs-vsctl show"
            decision.doubt_if(lambda: not link.tells_members, reason)
        elif key == "interfaces":
            reason = "bond members are listed only by UUID; add the output of ovs-vsctl show"
            decision.doubt_if(lambda: link.kind is LinkKind.BOND and not link.members, reason)
        else:
            decision.add(parse_column(link, key, value, is_bridge=is_bridge))


def _other_line(host: LinuxHost, line: Line, *names: str) -> None:
    """Classify a line of ``ovs-vsctl`` output that belongs to no known database column.

    An example is the database UUID at the start of ``ovs-vsctl show``.
    """
    text = line.text.strip()
    is_harmless = not text or text.startswith(("#", "ovs_version:")) or _UUID.fullmatch(text)
    host.decide(line, harmless_if(is_harmless), *names)


# --- show ---------------------------------------------------------------------------------------------------


def _show(host: LinuxHost, lines: Sequence[Line]) -> None:
    """Parse the output of ``ovs-vsctl show``.

    The structure is derived from keywords, because pasted text may have lost its indentation.
    """
    bridge: LinuxLink | None = None
    port: LinuxLink | None = None
    for line, *below in split_before(lines, lambda line, _: _NAMED.match(line.text)):
        if (heading := _NAMED.match(line.text)) is None:
            for other in (line, *below):
                _other_line(host, other)
            continue
        keyword, name = heading["what"], heading["name"]
        if keyword == "Bridge":
            bridge, port = host.link(name, LinkKind.BRIDGE), None
            bridge.as_ovs()
            bridge.tells_members = True
            host.decide(line, LineStatus.USED, name)
            _columns(host, bridge, below, is_bridge=True)
        elif bridge is None or (port is None and keyword == "Interface"):
            for orphan in (line, *below):
                host.doubt(orphan, "this line is not inside a Bridge or Port block")
        elif keyword == "Port":
            port = host.link(name)
            if name != bridge.name:
                host.join(bridge.name, name, LinkKind.BRIDGE)
            host.decide(line, LineStatus.USED, name)
            _columns(host, port, below, is_bridge=False)
        elif port is not None:
            _interface(host, port, name, below)
            host.decide(line, LineStatus.USED, name)


def _columns(host: LinuxHost, link: LinuxLink, lines: Sequence[Line], *, is_bridge: bool) -> None:
    for line in lines:
        match = _COLUMN.match(line.text)
        if match is None:
            _other_line(host, line, link.name)
        else:
            _column(host, link, line, match, is_bridge=is_bridge)


def _interface(host: LinuxHost, port: LinuxLink, name: str, lines: Sequence[Line]) -> None:
    """Parse an Interface entry of ``ovs-vsctl show``.

    An interface has the same name as its port, unless the port is a bond.
    """
    if name != port.name:
        port.kind, port.software = LinkKind.BOND, OVS
        port.members[name] = None
    values = {match["key"]: (line, match["value"]) for line in lines if (match := _COLUMN.match(line.text))}
    kind = values["type"][1].strip('"') if "type" in values else ""
    tunnel_lines: list[Line] = []
    if kind == "vxlan":
        link = host.link(name, LinkKind.VXLAN)
        link.tunnel = link.tunnel or Tunnel(name=name)
        host.decide(values["type"][0], LineStatus.USED, name)
        tunnel_lines = [values[key][0] for key in ("type", "options") if key in values]
        if "options" in values:
            line, options = values["options"]
            for key, setting in _OPTION.findall(options):
                host.decide(line, used_if((key == "key" and setting.isdecimal()) or key in _TUNNEL), name)
                if key == "key":
                    link.tunnel.vni = parse_unsigned(setting)
                elif key in _TUNNEL:
                    setattr(link.tunnel, _TUNNEL[key], setting)
    others = [line for line in lines if line not in tunnel_lines]
    if others:
        _columns(host, host.link(name), others, is_bridge=False)
