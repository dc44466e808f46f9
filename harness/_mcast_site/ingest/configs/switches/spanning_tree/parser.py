"""Parses the spanning tree settings of a switch, using the table in ``statements``.

The device model contains the effect of these settings on the delay after link-up. A statement that starts or
stops the protocol, or that declares an edge port, also decides whether a loop can form or a BPDU guard
applies. Such a statement is used but only partly stored, so the table of effects still evaluates it.
"""

import re
from collections.abc import Iterable, Mapping

from _mcast_site.ingest.configs.base.ports import parse_port_list
from _mcast_site.model.devices import Device, Port, vlan_subject
from _mcast_site.model.port_trees import switch_protocol
from _mcast_site.model.tree_settings import INHERITED, Edge
from _mcast_site.model.vlan_ranges import vlans
from ..setting_index import Setting, SettingIndex
from .statements import JUNOS_STATEMENT, MODES, OTHER_STATEMENTS, PROTOCOL_STATEMENTS, Scope, TreeStatement

_Values = Mapping[str, object]


def read_spanning_tree(index: SettingIndex) -> None:
    """Store the spanning tree settings of a switch, its VLANs and its ports."""
    if index.device.platform.startswith("junos"):
        _read_junos(index)
    else:
        _read(index, PROTOCOL_STATEMENTS)
        _read(index, OTHER_STATEMENTS)


def _read(index: SettingIndex, table: Iterable[TreeStatement]) -> None:
    device = index.device
    protocol = switch_protocol(device)
    found = []
    for statement in table:
        if device.platform in statement.platforms and protocol in (statement.protocols or (protocol,)):
            found += [(statement, setting, match) for setting, match in index.find(statement.pattern)]
    for statement, setting, match in sorted(found, key=lambda entry: entry[1].line.number):
        values = {**statement.values, **_captured(match)}
        if setting.is_no:
            values = dict(statement.negated) or dict.fromkeys(values)
        if setting.block.startswith(statement.block) and _store(device, statement, setting, match, values):
            _account_for(index, setting, is_whole=_is_whole(values) and not statement.has_other_effects)


def _captured(match: re.Match[str]) -> dict[str, object]:
    groups = match.groupdict()
    values: dict[str, object] = {"protocol": MODES[groups["mode"]]} if groups.get("mode") else {}
    for name in ("forward_delay_s", "max_age_s"):
        if groups.get(name):
            values[name] = float(groups[name])
    return values


def _store(
    device: Device, statement: TreeStatement, setting: Setting, match: re.Match[str], values: _Values
) -> bool:
    """Store the values in the scope of a statement. Return False if that scope is invalid or unknown."""
    groups, line = match.groupdict(), setting.line.number
    ports: list[Port] = []
    numbers: tuple[int, ...] = ()
    if groups.get("ports"):
        ports = _ports(device, parse_port_list(groups["ports"]) or ())
    elif groups.get("vlans"):
        numbers = vlans(groups["vlans"]) or ()
    elif Scope.SWITCH in statement.scope and not (setting.subject and _is_ambiguous(statement, values)):
        device.tree = device.tree.updated(values, line)
        return True
    elif Scope.PORT in statement.scope:
        ports = _ports(device, [setting.subject])
    if Scope.VLAN in statement.scope:
        numbers = tuple(number for number in device.vlans if vlan_subject(number) == setting.subject)
    for port in ports:
        port.tree = port.tree.updated(values, line)
    for number in numbers:
        device.vlan_trees[number] = device.vlan_trees.get(number, INHERITED).updated(values, line)
    return bool(ports or numbers)


def _is_ambiguous(statement: TreeStatement, values: _Values) -> bool:
    """Return whether a global statement may have another meaning inside the block of a port or VLAN."""
    return statement.scope is not Scope.SWITCH or "runs" in values


def _ports(device: Device, names: Iterable[str]) -> list[Port]:
    found = []
    for name in names:
        port = device.lags.get(name) or device.ports.get(name) or device.lags.get(name.capitalize())
        if port is not None:
            found.append(port)
    return found


def _is_whole(values: _Values) -> bool:
    """Return whether the delay after link-up is the only effect of setting these values."""
    allows_loop = "runs" in values or "always_forwards" in values
    return not allows_loop and None not in values.values() and values.get("edge") in {None, Edge.OFF}


def _account_for(index: SettingIndex, setting: Setting, *, is_whole: bool) -> None:
    if is_whole:
        index.claim(setting)
    elif not index.coverage.is_decided(setting.line) and len(index.coverage.clauses(setting.line)) == 1:
        index.coverage.mark_used(setting.line)
        index.coverage.mark_partly_stored(setting.line)


def _read_junos(index: SettingIndex) -> None:
    """Read the protocols of Junos, where any statement below a protocol enables it."""
    device = index.device
    listed: set[str] = set()
    for setting, match in index.find(JUNOS_STATEMENT):
        line, interface = setting.line.number, match["interface"]
        values = _captured(match)
        protocol = values.pop("protocol")
        if device.tree.runs is None:
            device.tree = device.tree.updated({"runs": True, "protocol": protocol}, line)
        ports = _junos_ports(index, setting, interface)
        listed.update(filter(None, [interface]), (port.name for port in ports))
        # The settings of a single VLAN, or of a second protocol, may not apply to the cluster's traffic.
        if match["other"] or match["vlan"] not in {None, "all"} or protocol is not device.tree.protocol:
            continue
        if match["flag"]:
            values = {"edge": Edge.ON} if match["flag"] == "edge" else {"runs": False}
        for port in ports:
            port.tree = port.tree.updated(values, line)
        if not interface:
            device.tree = device.tree.updated(values, line)
        # The first statement also enables the protocol.
        is_timer = bool(values) and not interface and line != device.tree.lines["runs"]
        _account_for(index, setting, is_whole=is_timer and _is_whole(values))
    if device.platform == "junos-els" and listed:
        for port in (*device.ports.values(), *device.lags.values()):
            if port.name not in listed:
                port.tree = port.tree.updated({"runs": False}, 0)


def _junos_ports(index: SettingIndex, setting: Setting, interface: str | None) -> list[Port]:
    device = index.device
    if interface == "all":
        return [*device.ports.values(), *device.lags.values()]
    return _ports(device, index.coverage.subjects(setting.line)) if interface else []
