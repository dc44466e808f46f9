"""Reads the features that drop some of a port's traffic: storm control, IGMP filters and access lists."""

import re
from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import replace
from ipaddress import IPv4Address, IPv4Network, summarize_address_range

from _mcast.assumptions import AssumptionTopic
from _mcast_site.model.access_lists import denied_groups
from _mcast_site.model.devices import AclEntry, Device, Port, RoutedInterface, StormLimit, VlanFilter
from ..base.line_rules import Impact
from ..base.notes import CodedNote, NoteCode
from .acl_entries import AccessList, most_permissive, with_final_action
from .setting_index import CISCO_LIKE, COMWARE, Setting, SettingIndex

_LEVEL = r"(?P<level>\d{1,12}(?:\.\d{1,3})?)(?P<factor>[kmg])?"
_UNIT = r"(?P<unit>pps|k?bps|percent|rate)"
_STORM = {
    **dict.fromkeys(
        CISCO_LIKE, rf"storm-control (?:multicast|all) level (?:{_UNIT} )?{_LEVEL}(?: [\d.]+[kmg]?)?"
    ),
    **dict.fromkeys(COMWARE, rf"multicast-suppression (?:{_UNIT} )?{_LEVEL}"),
    **dict.fromkeys(
        ("fastpath", "dell-n", "cisco-sg"), rf"storm-control multicast (?:level|{_UNIT}) {_LEVEL}"
    ),
    "huawei": rf"(?:multicast-suppression|storm suppression multicast) {_LEVEL}",
    "procurve": rf"rate-limit mcast in {_UNIT} {_LEVEL}",
    "aos-cx": rf"rate-limit multicast {_LEVEL} {_UNIT}",
}
_STORM_OFF = r"(?:storm-control (?:multicast|all)|multicast-suppression|rate-limit (?:mcast|multicast))\b.*"
_LIMITS_ALL_MULTICAST = frozenset({*CISCO_LIKE, "procurve", "aos-cx"})
"""The platforms on which multicast storm control applies to all groups, including registered groups.

On other platforms, the treatment of registered groups depends on the switch model.
"""
_FULL_RATE = StormLimit(level=100, unit="percent")
_FACTORS = {None: 1, "k": 10**3, "m": 10**6, "g": 10**9}
_SPEEDS = (
    ("hundredgig|100ge", 100_000),
    ("fiftygig", 50_000),
    ("fortygig|40ge", 40_000),
    ("twenty-?fivegig|25ge", 25_000),
    ("ten-?gig|xgig|10ge|xe-|te ?\\d", 10_000),
    ("fivegig", 5000),
    ("twogig", 2500),
    ("gigabit|ge-|gi ?\\d", 1000),
    ("fastethernet|fe-|fa ?\\d", 100),
)
_NAME = r'"?(?P<name>[^\s"]+)"?'
_ACCESS_GROUP = rf"ip access-group {_NAME} (?P<direction>in|out)"
_PORT_ACL = {
    **dict.fromkeys(COMWARE, rf"packet-filter (?:name )?{_NAME} (?P<direction>in|out)bound"),
    **dict.fromkeys(("junos", "junos-els"), rf"filter (?P<direction>in|out)put {_NAME}"),
    **dict.fromkeys(("fastpath", "dell-n"), rf"{_ACCESS_GROUP}(?: \d+)?"),
    "cisco-nxos": rf"ip port access-group {_NAME} (?P<direction>in)",
    "aos-cx": rf"apply access-list ip {_NAME} (?P<direction>in|out)",
    "huawei": rf"traffic-filter (?P<direction>in|out)bound acl (?:name )?{_NAME}",
    "cisco-sg": rf"service-acl (?P<direction>in|out)put {_NAME}",
}
_SVI_ACL = {
    **dict.fromkeys((*CISCO_LIKE, "procurve"), _ACCESS_GROUP),
    **dict.fromkeys(("junos", "junos-els"), rf"family inet filter (?P<direction>in|out)put {_NAME}"),
    "aos-cx": rf"apply access-list ip {_NAME} routed-(?P<direction>in|out)",
}
"""The syntax for applying an access list to a VLAN interface (SVI), keyed by platform.

Only platforms on which such an access list does not filter bridged traffic are listed.
"""
_REPLACES_ACL = frozenset({*CISCO_LIKE, "procurve", "aos-cx"})
"""The platforms on which applying an access list to an interface replaces the previously applied list.

On other platforms, the new list is applied in addition to the previous list.
"""


def read_filters(index: SettingIndex, lists: Mapping[str, AccessList]) -> None:
    """Parse a switch's port speeds, storm control limits, IGMP filters and access lists into the device
    model.
    """
    _speeds(index)
    _storm_control(index)
    if index.device.platform == "cisco-ios":
        _igmp_profiles(index)
    _group_policies(index, lists)
    _access_lists(index, lists)


def _speeds(index: SettingIndex) -> None:
    device = index.device
    for port in device.ports.values():
        port.speed = next((speed for kind, speed in _SPEEDS if re.match(kind, port.name.lower())), None)
    for port, setting, match in index.of_ports(r"speed(?:-duplex)? (?:forced )?(\d{1,6})([gm])?(?:-?full)?"):
        if not setting.is_no:
            port.speed = int(match[1]) * (1000 if match[2] == "g" else 1)
    for lag in device.lags.values():
        speeds = (device.ports[name].speed for name in lag.members if name in device.ports)
        lag.speed = lag.speed or min(filter(None, speeds), default=None)


def _storm_control(index: SettingIndex) -> None:
    platform = index.device.platform
    if platform not in _STORM:
        return
    stricter = {
        port.name
        for port, setting, _ in index.of_ports("storm-control action (?!trap).*")
        if not setting.is_no
    }
    found: dict[str, tuple[Port, list[Setting]]] = {}
    for port, setting, match in index.of_ports(rf"{_STORM[platform]}|{_STORM_OFF}"):
        if match["level"] is None and not setting.is_no:
            stricter.add(port.name)
            continue
        limit = None if setting.is_no else _limit(match)
        port.storm_control = None if limit == _FULL_RATE else limit
        port.lines["storm_control"] = setting.line.number
        found.setdefault(port.name, (port, []))[1].append(setting)
    for port, settings in found.values():
        limit, lag = port.storm_control, index.device.lags.get(port.lag)
        is_combined = any(" all " in setting.text for setting in settings)
        if limit is not None and (platform not in _LIMITS_ALL_MULTICAST or port.name in stricter):
            continue
        if is_combined or (lag is not None and lag.storm_control != limit):
            continue
        if limit is None or limit.blocks_all or limit.unit == "pps":
            index.claim(*settings)
        elif limit.unit == "bps" or port.speed:
            # The lines remain assumptions, because a scenario specifies limits in packets per second.
            rate_bps = limit.level if limit.unit == "bps" else limit.level / 100 * (port.speed or 0) * 10**6
            port.storm_control = replace(limit, rate_bps=rate_bps)


def _limit(match: re.Match[str]) -> StormLimit:
    unit = match.groupdict().get("unit") or "percent"
    level = float(match["level"]) * _FACTORS[match["factor"]] * (1000 if unit == "kbps" else 1)
    return StormLimit(level=level, unit={"kbps": "bps", "rate": "pps"}.get(unit, unit))


def _igmp_profiles(index: SettingIndex) -> None:
    """Parse the Cisco IGMP profiles that ``ip igmp filter`` applies to ports.

    By default, a profile denies the group ranges that it lists. A profile with ``permit`` denies all groups
    outside those ranges.
    """
    if any(setting.is_no and not setting.block for setting, _ in index.find("ip igmp filter")):
        return
    profiles: dict[str, list[Setting]] = {}
    for setting in index.settings:
        if head := re.fullmatch(r"ip igmp profile (\d+)", setting.block or setting.text):
            profiles.setdefault(head[1], []).append(setting)
    refused = {name: _profile(settings) for name, settings in profiles.items()}
    for port, setting, match in index.of_ports(r"ip igmp filter(?: (\d+))?"):
        groups = () if setting.is_no else refused.get(match[1])
        port.refused_groups, port.lines["refused_groups"] = groups or (), setting.line.number
        if groups is not None and not port.lag:
            index.claim(setting)
            index.claim_definition(profiles.get(match[1], ()))


def _profile(settings: Iterable[Setting]) -> tuple[str, ...] | None:
    action, ranges = "deny", list[IPv4Network]()
    for setting in settings:
        match setting.text.split():
            case _ if setting.is_no:
                return None
            case ["permit" | "deny" as word]:
                action = word
            case ["range", *ends] if len(ends) in {1, 2}:
                try:
                    ranges += summarize_address_range(IPv4Address(ends[0]), IPv4Address(ends[-1]))
                except ValueError:
                    return None
            case _ if setting.block:
                return None
    entries = [AclEntry(action=action, destination=str(network)) for network in ranges]
    entries.append(AclEntry(action="permit" if action == "deny" else "deny"))
    return denied_groups(entries, {}) if ranges else None


def _group_policies(index: SettingIndex, lists: Mapping[str, AccessList]) -> None:
    """Parse the IGMP snooping group policies of Comware and VRP switches.

    A group policy refers to a basic ACL, whose source address field specifies the multicast groups.
    """
    found = list(index.of_ports(r"igmp-snooping group-policy (2\d{3})(?: vlan (.+))?"))
    names = [port.name for port, _, _ in found]
    for port, setting, match in found:
        acl = lists.get(match[1])
        is_for_port = match[2] is None or (port.mode == "access" and match[2] == str(port.vlan))
        if acl is None or acl.unsupported or setting.is_no or not is_for_port or names.count(port.name) > 1:
            continue
        entries = [AclEntry(action=entry.action, destination=entry.source) for entry in acl.in_order()]
        if entries and not port.lag:
            port.refused_groups = denied_groups(entries, {})
            port.lines["refused_groups"] = setting.line.number
            index.claim(setting)
            index.claim_definition(acl.settings)


def _access_lists(index: SettingIndex, lists: Mapping[str, AccessList]) -> None:
    device = index.device
    found: list[tuple[Port | RoutedInterface, Setting, re.Match[str]]]
    found = [*index.of_ports(_PORT_ACL.get(device.platform, _ACCESS_GROUP))]
    found += _routed_access_lists(index, lists)
    applied: dict[tuple[str, str], tuple[Port | RoutedInterface, dict[str, Setting]]] = {}
    for owner, setting, match in found:
        _, names = applied.setdefault((owner.name, f"acl_{match['direction']}"), (owner, {}))
        is_dropped = setting.is_no or device.platform in _REPLACES_ACL
        for name in [name for name in names if is_dropped and (not setting.is_no or name == match["name"])]:
            index.claim(names.pop(name))
        if setting.is_no:
            index.claim(setting)
        else:
            names[match["name"]] = setting
    exact = {
        name: with_final_action(index, lists[name])
        for name in {name for _, names in applied.values() for name in names}
        if name in lists
    }
    for (_, key), (owner, names) in sorted(applied.items(), key=lambda item: _is_member(item[1][0])):
        for name, setting in names.items():
            entries = exact.get(name) if len(names) == 1 else None
            if entries is not None and _apply(device, owner, key, name, entries):
                owner.lines[key] = setting.line.number
                index.claim(setting)
                index.claim_definition(lists[name].settings)
            elif (
                name in lists
                and lists[name].unsupported
                and index.coverage.impact(setting.line) is Impact.UNMODELLED
            ):
                reason = CodedNote(NoteCode.UNSUPPORTED_ENTRY, str(lists[name].unsupported))
                if lists[name].only_discards:
                    reason = CodedNote(NoteCode.NO_ACCEPTING_TERM, name)
                index.coverage.mark_not_understood(setting.line, reason)
                index.coverage.set_topic(setting.line, AssumptionTopic.MULTICAST_CONTROL)
            elif (
                name in lists
                and lists[name].entries
                and index.coverage.impact(setting.line) is Impact.UNMODELLED
            ):
                index.coverage.mark_not_understood(setting.line, CodedNote(NoteCode.INEXACT_LIST))


def _routed_access_lists(
    index: SettingIndex, lists: Mapping[str, AccessList]
) -> list[tuple[RoutedInterface, Setting, re.Match[str]]]:
    """Record the access lists of the VLAN interfaces, and return those that filter incoming packets."""
    device = index.device
    is_routed_only = device.platform in _SVI_ACL
    bindings = list(index.of_routed((_PORT_ACL | _SVI_ACL).get(device.platform, _ACCESS_GROUP)))
    counts = Counter((routed.name, match["direction"]) for routed, _, match in bindings)
    incoming = []
    for routed, setting, match in bindings:
        is_subinterface = "." in routed.name and not routed.name.startswith(("irb.", "vlan."))
        if routed.vlan is None or is_subinterface:
            continue
        name, direction = match["name"], match["direction"]
        if name in lists and not setting.is_no:
            exact = with_final_action(index, lists[name]) if is_routed_only else None
            # Another list on the same interface may permit what this list does not match.
            if exact or counts[routed.name, direction] == 1:
                entries = exact or most_permissive(index, lists[name])
                device.vlan_filters[setting.line.number] = VlanFilter(
                    entries=entries, routed=direction, name=name, is_partial=not exact
                )
        if direction == "in" and is_routed_only:
            incoming.append((routed, setting, match))
        elif device.platform == "cisco-ios":  # applies to routed packets, not to those that the switch sends
            index.coverage.assess(setting.line, Impact.ROUTING, "routing between subnets is not modelled")
    return incoming


def _is_member(owner: Port | RoutedInterface) -> bool:
    return isinstance(owner, Port) and bool(owner.lag)


def _apply(
    device: Device, owner: Port | RoutedInterface, key: str, name: str, entries: tuple[AclEntry, ...]
) -> bool:
    """Apply an access list to a switch port or VLAN interface (SVI).

    A LAG member port cannot have a different access list from its LAG.
    """
    if isinstance(owner, Port) and owner.lag:
        return bool(getattr(device.lags[owner.lag], key) == name)
    setattr(owner, key, name)
    device.acls[name] = entries
    return True
