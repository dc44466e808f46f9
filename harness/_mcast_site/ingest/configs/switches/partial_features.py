"""Parses the switch features that the port model can represent only partially.

The model includes the packet drops that such a feature is certain to cause, so the resulting faults can be
reproduced. The feature's configuration line is still reported as an assumption, because the real switch may
drop additional traffic.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import replace

from _mcast.algorithms import group_by
from _mcast_site.model.access_lists import MULTICAST
from _mcast_site.model.devices import AclEntry, VlanFilter
from _mcast_site.model.switchports import switchports
from _mcast_site.model.vlan_ranges import vlans
from ..base.ports import parse_port_list
from .acl_entries import AccessList, switch_rule, with_final_action
from .setting_index import Setting, SettingIndex

_VLAN_ACL = {
    "aos-cx": r"apply access-list ip (\S+) (?:in|out)",
    "procurve": r'ip access-group "?([^\s"]+)"? vlan(?:-in)?',
    **dict.fromkeys(("junos", "junos-els"), r"(?:forwarding-options )?filter input (\S+)"),
}
_SWITCH_RULES = "/interface ethernet switch rule"


def read_partial_features(index: SettingIndex, lists: Mapping[str, AccessList]) -> None:
    """Apply a switch's VLAN filters to its access ports, and parse the settings that take a port out of
    service.
    """
    device = index.device
    ports = {**device.ports, **device.lags}
    filters = list(_vlan_filters(index, lists))
    blocked = [entry for entry in index.of_vlans(r"ip igmp blocked (\S+)") if not entry[1].is_no]
    access = (
        {name: port.vlan for name, port in switchports(device).items() if name in ports}
        if filters or blocked
        else {}
    )
    for numbers, name, entries, setting in filters:
        device.vlan_filters[setting.line.number] = VlanFilter(entries=entries)
        if setting.text.endswith(" out"):
            continue
        for port in (ports[port] for port, vlan in access.items() if vlan in numbers):
            if not port.acl_in:
                port.acl_in, port.lines["acl_in"], device.acls[name] = name, setting.line.number, entries
    for vlan, setting, match in blocked:
        for port in (
            ports[name] for name in parse_port_list(match[1]) or () if access.get(name) == vlan.number
        ):
            port.refused_groups, port.lines["refused_groups"] = (str(MULTICAST),), setting.line.number
    _out_of_service(index)
    if device.platform == "routeros":
        _switch_rules(index)


def _vlan_filters(
    index: SettingIndex, lists: Mapping[str, AccessList]
) -> Iterator[tuple[tuple[int, ...], str, tuple[AclEntry, ...], Setting]]:
    """Yield the packet filters that apply to all traffic in a VLAN.

    On a real switch these filters also apply to trunk ports, but the model omits that effect.
    """
    platform = index.device.platform
    found: list[tuple[tuple[int, ...], str, Setting]] = []
    if platform in _VLAN_ACL:
        found = [
            ((vlan.number,), match[1], setting)
            for vlan, setting, match in index.of_vlans(_VLAN_ACL[platform])
        ]
    for setting, match in index.find(r"traffic-filter vlan (\d+) inbound acl (?:name )?(\S+)"):
        found.append((vlans(match[1]) or (), match[2], setting))
    maps = index.find(r"vlan filter (\S+) vlan-list (.+)")
    if any(setting.is_no for setting in (*(entry[2] for entry in found), *(entry[0] for entry in maps))):
        return
    for numbers, name, setting in found:
        if name in lists and (entries := with_final_action(index, lists[name])):
            yield numbers, name, entries, setting
    for setting, match in maps:
        if match[1] not in lists and (entries := _access_map(index, match[1], lists)):
            yield vlans(match[2]) or (), match[1], entries, setting


def _access_map(
    index: SettingIndex, name: str, lists: Mapping[str, AccessList]
) -> tuple[AclEntry, ...] | None:
    """Convert a Cisco VLAN access map to access list entries.

    Each map entry refers to access lists. A ``permit`` in such a list selects the packets to which the map
    entry's action applies.
    """
    entries: list[AclEntry] = []
    heads = index.find(rf"vlan access-map {re.escape(name)}(?: (\d{{1,5}}))?")
    for head, _ in sorted(heads, key=lambda found: int(found[1][1] or 10)):
        action, selected = "permit", None
        for setting in (setting for setting in index.settings if setting.block == head.text):
            match [] if setting.is_no else setting.text.split():
                case ["action", "drop" | "forward" as word, *_]:
                    action = "deny" if word == "drop" else "permit"
                case ["match", "ip", "address", *names] if all(
                    acl in lists and not lists[acl].unsupported for acl in names
                ):
                    selected = [
                        *(selected or ()),
                        *(entry for acl in names for entry in lists[acl].in_order()),
                    ]
                case _:
                    return None
        if head.is_no or selected == [] or any(entry.action == "deny" for entry in selected or ()):
            return None
        everything = AclEntry(action=action, line=head.line.number)
        entries += [replace(entry, action=action) for entry in selected or (everything,)]
    return tuple(entries)


def _out_of_service(index: SettingIndex) -> None:
    """Find the switch ports that do not bridge traffic.

    These are ports that 802.1X never authorises, routed-only ports, and FASTPATH probe (mirror destination)
    ports.
    """
    device = index.device
    is_enforced = any(
        not setting.is_no and not setting.subject
        for setting, _ in index.find("dot1x (?:system-auth-control|authentication)")
    )
    modes = {
        port.name: (port, setting, match)
        for port, setting, match in index.of_ports(r"(?:dot1x|authentication) port-control(?: (\S+))?")
    }
    for port, setting, match in modes.values() if is_enforced else ():
        if match[1] == "force-unauthorized" and not setting.is_no and not port.is_down:
            port.is_down, port.lines["state"] = True, setting.line.number
    for port, setting in {port.name: (port, s) for port, s, _ in index.of_ports("route-only")}.values():
        if not setting.is_no and not port.lag:
            port.mode, port.lines["mode"] = "routed", setting.line.number
    if device.platform in {"fastpath", "dell-n"}:
        sessions = {
            match[1]: not setting.is_no for setting, match in index.find(r"monitor session (\d+) mode")
        }
        for setting, match in index.find(r"monitor session (\d+) destination interface (\S+)"):
            if sessions.get(match[1]) and not setting.is_no and match[2] in device.ports:
                port = device.ports[match[2]]
                port.mode, port.lines["mode"] = "monitor", setting.line.number


def _switch_rules(index: SettingIndex) -> None:
    """Read the rules of a RouterOS switch chip, which apply only to hardware-offloaded ports."""
    settings = (setting for setting in index.settings if setting.block == _SWITCH_RULES)
    rows = group_by(settings, lambda setting: setting.clause.context)
    by_port: dict[str, list[AclEntry]] = {}
    for row in rows.values():
        values = {key: value for key, _, value in (setting.text.partition("=") for setting in row)}
        if values.pop("disabled", "no") == "yes":
            continue
        names = values.pop("ports", "").split(",")
        entry = switch_rule(values)
        if entry is None or names == [""]:
            return
        for name in names:
            by_port.setdefault(name, []).append(replace(entry, line=row[0].line.number))
    for name, entries in by_port.items():
        if (port := index.device.ports.get(name)) is not None and not port.lag:
            port.acl_in, port.lines["acl_in"] = f"switch-rules-{name}", entries[0].line
            index.device.acls[port.acl_in] = (*entries, AclEntry(action="permit", line=entries[0].line))
