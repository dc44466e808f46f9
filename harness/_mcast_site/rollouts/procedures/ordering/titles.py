"""Name a step by the change that it makes."""

from collections import Counter
from collections.abc import Iterable, Iterator

from _mcast.text import abbreviate, count, join_names
from _mcast_site.changes.change_check.line_diff import SettingChange, changed_settings
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.model.devices import vlan_subject
from _mcast_site.model.vlan_ranges import format_ranges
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
    listed = _listed_vlans(old) | _listed_vlans(new)
    added, removed = _declaring_lines(new, listed), _declaring_lines(old, listed)
    others = []
    for line, subjects in lines:
        # A list of VLANs is equivalent to separate declarations, and the changed VLANs are named above.
        declarations = added if line.change.kind == "added" else removed
        if described.isdisjoint(subjects) and line.change.setting.line.number not in declarations:
            others.append(line.change)
    yield from _quote(others)


def _listed_vlans(switch: SiteSwitch) -> set[int]:
    """Return the VLANs that share the line of their declaration with another VLAN."""
    lines = {vlan.number: vlan.lines["vlan"] for vlan in switch.device.vlans.values() if "vlan" in vlan.lines}
    per_line = Counter(lines.values())
    return {number for number, line in lines.items() if per_line[line] > 1}


def _declaring_lines(switch: SiteSwitch, numbers: set[int]) -> set[int | None]:
    return {vlan.lines.get("vlan") for vlan in switch.device.vlans.values() if vlan.number in numbers}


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
