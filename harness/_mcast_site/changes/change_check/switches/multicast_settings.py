"""Compare the IGMP and MLD settings of a switch, and find the differences that the simulation cannot show."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import fields, replace
from typing import NamedTuple

from _mcast.assumptions import Assumption
from _mcast_site.ingest.configs.base.ports import parse_port_list
from _mcast_site.ingest.configs.unmodelled import CONSUMED, UNMODELLED
from _mcast_site.ingest.draft.switches.settings import vlan_settings
from _mcast_site.model.devices import Device, Feature, Groups, State, vlan_subject
from ..line_diff import SettingChange, Unverified
from .change import SwitchChange

_SYNTAX = re.compile(
    r"(?:no |undo )?(?:ip |ipv6 |set |protocols )?(?:igmp|mld|pim|multicast|l2-multicast|unknown-multicast)"
    r"|(?:query|querier|membership|startup-query|query-response)-(?:interval|count)="
)
_EXERCISED = frozenset(
    (
        "state",
        "global",
        "feature",
        "lacks",
        "address",
        "version",
        "robustness",
        "report_suppression",
        "interval",
        "max_response",
        "startup_interval",
        "startup_count",
        "other_querier_interval",
        "membership_interval",
        "router_port_interval",
        "flood_unregistered",
        "drop_unknown",
        "pim",
        "runs_igmp",
        "runs_mld",
        "igmp",
        "igmp_version",
        "igmp_interval",
        "igmp_max_response",
        "is_down",
    )
)
"""The IGMP and MLD settings that the rollout simulation exercises.

These settings determine the outcome of an hour of traffic in which no host leaves its group.
"""
_NOT_MULTICAST = frozenset(
    (
        "name",
        "description",
        "lines",
        "settings",
        "declared_kind",
        "parent",
        "vlan",
        "vrf",
        "mtu",
        "ip_mtu",
        "acl_in",
        "acl_out",
        "other_addresses",
        "is_anycast",
        "is_unnumbered",
        "has_ipv6",
        "ipv6_addresses",
        "runs_mld",
        "virtual_addresses",
    )
)
"""The fields of a VLAN interface that are not compared as IGMP settings."""
_SPEEDS_UP = frozenset({"fast_convergence", "fast_learn", "asks_after_topology_change"})
"""The settings that only shorten the time in which a switch learns its groups again."""


class _UnsimulatedDifference(NamedTuple):
    """A difference that is not simulated. ``syntax`` is a pattern for its lines, if one is known."""

    reason: str
    syntax: str = ""
    is_assumed: bool = False
    """Whether the difference passes with an assumption."""
    needs_input: bool = False


def multicast_settings(device: Device, vlan: int) -> dict[str, object]:
    """Return the IGMP and MLD settings of a VLAN, keyed by dotted names such as ``querier.state``."""
    settings = dict(_group_settings(device, vlan))
    for key, value in _group_settings(device.mld, vlan):
        settings[f"mld.{key}"] = value
    for interface in device.routed.values():
        if interface.vlan != vlan:
            continue
        values = {field.name: getattr(interface, field.name) for field in fields(interface)}
        values.update(interface.settings)
        for key, value in values.items():
            if key not in _NOT_MULTICAST:
                settings[f"interface.{key}"] = value
        if interface.is_mld_querier:
            settings["mld.runs_mld"] = True
    return settings


def _group_settings(groups: Groups, vlan: int) -> Iterator[tuple[str, object]]:
    """Yield the dotted name and the value of each snooping and querier setting that applies to a VLAN."""
    for name, feature in (("snooping", groups.snooping), ("querier", groups.querier)):
        vlan_feature = feature.vlans.get(vlan, Feature())
        yield f"{name}.global", feature.state
        yield f"{name}.state", vlan_feature.state
        settings = feature.settings | vlan_feature.settings  # The VLAN overrides the global settings.
        for key, value in settings.items():
            yield f"{name}.{key}", value

    entries = [entry for entry in groups.static_groups if entry.vlan is None or entry.vlan == vlan]
    static_groups = [(entry.group, entry.ports) for entry in entries]
    yield "snooping.static_groups", tuple(sorted(static_groups))


def _changed_keys(before: Mapping[str, object], after: Mapping[str, object]) -> list[str]:
    """Return the sorted keys whose values differ. A missing key counts as None."""
    all_keys = sorted({*before, *after})
    return [key for key in all_keys if before.get(key) != after.get(key)]


def changed_multicast_keys(old: Device, new: Device, vlan: int) -> list[str]:
    """Return the names of the IGMP and MLD settings of a VLAN that differ between two switches."""
    return _changed_keys(multicast_settings(old, vlan), multicast_settings(new, vlan))


def has_same_multicast(old: Device, old_vlan: int, new: Device, new_vlan: int) -> bool:
    """Return whether two VLANs have the same multicast settings, apart from their addresses."""
    before, after = multicast_settings(old, old_vlan), multicast_settings(new, new_vlan)
    return all(key.endswith(".address") for key in _changed_keys(before, after))


def is_multicast_change(change: SettingChange) -> bool:
    """Return whether a changed line is a stored snooping, querier or PIM setting."""
    if not change.setting.is_stored:
        return False
    clause = change.setting.clause
    return bool(_SYNTAX.match(clause.text) or _SYNTAX.match(clause.outermost_block))


def multicast_findings(switch: SwitchChange) -> Iterator[Unverified | Assumption]:
    """Yield the changed multicast settings whose effect the simulation does not show."""
    reported = set()
    for vlan in sorted(switch.inventory.active_vlans):
        for difference in _differences(switch, vlan):
            changes = _lines_of(switch, vlan, difference.syntax)
            if not changes:
                # The setting is global, so it differs in every VLAN, but is reported only once.
                if difference.reason in reported:
                    continue
                changes = [change for change in switch.pair.changes if is_multicast_change(change)]
            reported.add(difference.reason)
            for item in switch.unverified(changes, difference.reason):
                if difference.is_assumed:
                    yield item.out_of_scope()
                else:
                    yield replace(item, needs_input=difference.needs_input)


def _lines_of(switch: SwitchChange, vlan: int, syntax: str) -> list[SettingChange]:
    """Return the changed lines that match a pattern, or without one, the multicast settings of a VLAN."""
    if syntax:
        return [change for change in switch.pair.changes if re.search(syntax, change.setting.clause.text)]
    vlan_changes = switch.lines_about(vlan_subject(vlan))
    return [change for change in vlan_changes if is_multicast_change(change)]


def _differences(switch: SwitchChange, vlan: int) -> Iterator[_UnsimulatedDifference]:
    """Yield the differences in the settings of a VLAN that are not simulated."""
    before, after = multicast_settings(switch.old, vlan), multicast_settings(switch.new, vlan)
    if before == after:
        return
    if _is_behind_one_trunk(switch, vlan) and _has_querier(switch.old, vlan):
        reason = f"all hosts of VLAN {vlan} are behind one trunk, so the VLAN cannot be simulated"
        yield _UnsimulatedDifference(reason)

    for key in _changed_keys(before, after):
        _, _, name = key.rpartition(".")
        if name == "router_ports" and _only_adds_ports(before.get(key, ""), after.get(key, "")):
            continue  # an additional router port only receives more traffic
        if name not in _EXERCISED:
            yield _unexercised_setting(name)
        elif key == "querier.address" and _is_querier_without_address(after):
            reason = "the querier loses its address and may stop sending queries"
            yield _UnsimulatedDifference(reason, needs_input=True)


def _is_behind_one_trunk(switch: SwitchChange, vlan: int) -> bool:
    """Return whether a single trunk is the only port that may lead to the hosts of a VLAN."""
    endpoints = switch.inventory.endpoints.get(vlan, ())
    ports = [port for _, port in endpoints]
    return len(ports) == 1 and ports[0].is_trunk


def _only_adds_ports(old_list: object, new_list: object) -> bool:
    """Return whether a new list of router ports contains every port of the old list."""
    return _listed_ports(str(old_list)).issubset(_listed_ports(str(new_list)))


def _listed_ports(text: str) -> set[str]:
    """Return the ports of a list such as ``1/1/1-4, lag 3``. An item that is not a range is one port."""
    ports: set[str] = set()
    for item in text.split(", ") if text else ():
        ports.update(parse_port_list(item) or [item])
    return ports


def _unexercised_setting(name: str) -> _UnsimulatedDifference:
    """Describe a changed setting that has no effect on the simulated traffic."""
    is_unmodelled = name in UNMODELLED and name not in CONSUMED["snooping"]
    syntax = UNMODELLED[name].syntax if is_unmodelled else ""
    reason = f"the simulation does not exercise this setting ({name.replace('_', ' ')})"
    return _UnsimulatedDifference(reason, syntax, is_assumed=name in _SPEEDS_UP)


def _is_querier_without_address(settings: Mapping[str, object]) -> bool:
    """Return whether the querier of a VLAN is enabled, but has no source address for its queries."""
    is_querier = State.ENABLED in {settings["querier.global"], settings["querier.state"]}
    has_address = "querier.address" in settings or "interface.address" in settings
    return is_querier and not has_address


def _has_querier(device: Device, vlan: int) -> bool:
    """Return whether a switch has an IGMP or an MLD querier in a VLAN."""
    settings = vlan_settings(device, vlan)
    if settings.get("querier"):
        return True
    mld_settings = settings.get("mld")
    return isinstance(mld_settings, Mapping) and bool(mld_settings.get("querier"))
