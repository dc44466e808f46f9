"""Name a step by the change that it makes."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator

from multicast_harness._internal.changes.change_check.line_diff import SettingChange, changed_settings
from multicast_harness._internal.ingest.site_network.hosts import Host
from multicast_harness._internal.ingest.site_network.switches import SiteSwitch
from multicast_harness._internal.site.devices import vlan_subject
from multicast_harness._internal.site.vlan_ranges import format_ranges
from multicast_harness._internal.text import abbreviate, count, join_names
from .steps import StepAction, StepTransition
from .switch_settings import VERBS, changed_ports, moving_lines, port_changes, quote_in_context

_MAX_PORTS = 2
_MAX_LENGTH = 80


def step_title(transition: StepTransition) -> str:
    """Return the main changes to one switch or to one host's network. Any other step keeps its text."""
    step, before, after = transition.step, transition.before, transition.after
    if len(step.operations) != 1:
        return step.text
    action, name = step.operations[0].action, step.operations[0].device
    changes: list[str] = []
    if action is StepAction.SWITCH and name in before.switches and name in after.switches:
        changes += _switch_changes(before.switches[name], after.switches[name])
    elif action is StepAction.NETWORK and name in before.hosts:
        changes += _host_changes(before.hosts[name], after.hosts[name])
    shown = list(changes)
    while len(shown) > 1 and len("; ".join(shown)) > _MAX_LENGTH:
        shown.pop()
    more = f" (and {count(len(changes) - len(shown), 'more change')})" if shown != changes else ""
    return f"{name}: {'; '.join(shown)}{more}" if changes else step.text


def _switch_changes(old: SiteSwitch, new: SiteSwitch) -> Iterator[str]:
    """Describe the changes to VLANs and ports, and quote the other changed lines."""
    described: set[str] = set()
    for verb, having, lacking in (("create", new, old), ("delete", old, new)):
        if vlans := having.device.vlans.keys() - lacking.device.vlans.keys():
            described.update(map(vlan_subject, vlans))
            yield f"{verb} VLAN {format_ranges(vlans)}"
    lines = list(moving_lines(old, new))
    ports_by_change: dict[str, list[str]] = {}
    for name in changed_ports(old, new):
        phrases = port_changes(old.port(name), new.port(name))
        if old.port(name).lag != new.port(name).lag:
            phrases = phrases[-1:]  # The VLANs and the MTU only move between the port and its LAG.
        if phrases and any(name in subjects for _, subjects in lines):
            described.add(name)
            ports_by_change.setdefault(join_names(phrases), []).append(name)
    for change, names in ports_by_change.items():
        yield f"{change} on {abbreviate(names, _MAX_PORTS)}"
    others = (line.change for line, subjects in lines if described.isdisjoint(subjects))
    yield from _quote(change for change in others if not _declares_listed_vlan(change, old, new))


def _declares_listed_vlan(change: SettingChange, old: SiteSwitch, new: SiteSwitch) -> bool:
    """Return whether a line is a list of VLANs, or declares a VLAN that the other version has in a list."""
    own = new if change.kind == "added" else old
    number = change.setting.line.number
    declared = {vlan.number for vlan in own.device.vlans.values() if vlan.lines.get("vlan") == number}
    for switch in (old, new):
        vlans = switch.device.vlans.values()
        per_line = Counter(vlan.lines["vlan"] for vlan in vlans if "vlan" in vlan.lines)
        if any(vlan.number in declared and per_line[vlan.lines.get("vlan", 0)] > 1 for vlan in vlans):
            return True
    return False


def _host_changes(old: Host, new: Host) -> list[str]:
    """Describe the new addresses of a host's interfaces, or else quote its changed lines."""
    changes = [f"assign {own.value} to {own.interface}" for own in new.addresses if own not in old.addresses]
    if changes or old.configuration is None or new.configuration is None:
        return changes
    return _quote(changed_settings(old.configuration, new.configuration))


def _quote(changes: Iterable[SettingChange]) -> list[str]:
    """Quote each changed line once, beginning with the added lines."""
    ordered = sorted(changes, key=lambda change: change.kind != "added")
    phrases = (f'{VERBS[change.kind].lower()} "{quote_in_context(change)}"' for change in ordered)
    return list(dict.fromkeys(phrases))
