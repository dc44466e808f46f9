"""Name a step by the change that it makes."""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness._internal.changes.change_check.line_diff import SettingChange, changed_settings
from multicast_harness._internal.ingest.site_network.hosts import Host
from multicast_harness._internal.ingest.site_network.switches import Switch
from multicast_harness._internal.site.devices import vlan_subject
from multicast_harness._internal.site.vlan_ranges import format_ranges
from multicast_harness._internal.text import abbreviate, join_names
from .steps import StepAction, StepTransition
from .switch_settings import VERBS, changed_ports, moving_lines, port_changes, quote_in_context

_MAX_NAMED = 2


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
    return f"{name}: {abbreviate(list(dict.fromkeys(changes)), _MAX_NAMED)}" if changes else step.text


def _switch_changes(old: Switch, new: Switch) -> Iterator[str]:
    """Describe the changes to VLANs and ports, and quote the other changed lines."""
    described: set[str] = set()
    for verb, having, lacking in (("create", new, old), ("delete", old, new)):
        if vlans := having.device.vlans.keys() - lacking.device.vlans.keys():
            described.update(map(vlan_subject, vlans))
            yield f"{verb} VLAN {format_ranges(vlans)}"
    lines = list(moving_lines(old, new))
    ports_by_change: dict[str, list[str]] = {}
    for name in changed_ports(old, new):
        is_configured = any(name in subjects for _, subjects in lines)
        if is_configured and (change := join_names(port_changes(old.port(name), new.port(name)))):
            described.add(name)
            ports_by_change.setdefault(change, []).append(name)
    for change, names in ports_by_change.items():
        yield f"{change} on {abbreviate(names, _MAX_NAMED)}"
    for line, subjects in lines:
        if described.isdisjoint(subjects):
            yield _quote(line.change)


def _host_changes(old: Host, new: Host) -> list[str]:
    """Describe the new addresses of a host's interfaces, or else quote its changed lines."""
    changes = [f"assign {own.value} to {own.interface}" for own in new.addresses if own not in old.addresses]
    if changes or old.configuration is None or new.configuration is None:
        return changes
    return [_quote(change) for change in changed_settings(old.configuration, new.configuration)]


def _quote(change: SettingChange) -> str:
    return f'{VERBS[change.kind].lower()} "{quote_in_context(change)}"'
