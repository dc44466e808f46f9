"""Evaluate the changes to the spanning tree protocol and to the time for which ports block after link-up."""

from collections.abc import Iterator
from dataclasses import asdict
from typing import NamedTuple

from _mcast.config.tree_timers import MIGRATE_TIME_S
from _mcast_site.model.devices import Device, Port
from _mcast_site.model.port_index import member_vlans
from _mcast_site.model.port_trees import PortTree, port_tree
from ..line_diff import Downtime, SettingChange
from ..losses import Finding
from .change import SwitchChange
from .fabric import is_enabled

_ROUTEROS_PROPERTIES = frozenset({"protocol-mode", "forward-delay", "max-message-age", "edge"})
_NOT_SIMULATED = "this spanning tree setting is not simulated, because it delays no port by more than 3 s"


class _Risk(NamedTuple):
    """The reason why a port blocks after the change, and the responsible lines."""

    reason: str
    changes: list[SettingChange]
    is_temporary: bool


def delay_findings(switch: SwitchChange) -> Iterator[Finding]:
    """Yield the changes that restart the spanning tree, or that make a port in use block for longer.

    The other changes to stored spanning tree settings become assumptions.
    """
    reasons: dict[SettingChange, str] = {}
    reasons_without_line = []
    lasting: set[SettingChange] = set()
    for reason, changes, is_temporary in _port_risks(switch):
        if not is_temporary:
            lasting.update(changes)
        for change in changes:
            reasons.setdefault(change, reason)
        if not changes:
            reasons_without_line.append(reason)

    for change, reason in reasons.items():
        finding = change.unverified(reason)
        yield finding if change in lasting else Downtime(**asdict(finding))
    if reasons_without_line:
        yield from switch.unverified([], reasons_without_line[0])  # The whole file is reported once.
    for change in switch.lines_at(_tree_lines(switch.old), _tree_lines(switch.new)):
        if change in reasons or _shares_line(switch, change):
            continue
        if change.setting.is_stored:
            yield change.unverified(_NOT_SIMULATED).out_of_scope()


def _port_risks(switch: SwitchChange) -> Iterator[_Risk]:
    """Yield the risk of each switch port in use that has one."""
    for name, before in switch.old_ports.items():
        stays_in_use = is_enabled(switch.new_ports, name) and switch.usage(name).may_have_host
        is_switch_port = before.mode in {"access", "trunk"}
        if stays_in_use and is_switch_port and switch.inventory.is_selected(before):
            after = switch.new_ports[name]
            if not _is_vacated(before, after) and (risk := _port_risk(switch, before, after)):
                yield risk


def _is_vacated(before: Port, after: Port) -> bool:
    """Return whether a port loses its description and all its VLANs. That loss is evaluated separately."""
    loses_description = bool(before.description) and not after.description
    return loses_description and member_vlans(before).isdisjoint(member_vlans(after))


def _port_risk(switch: SwitchChange, before: Port, after: Port) -> _Risk | None:
    """Return the first risk of a port's new spanning tree settings, or None if there is none."""
    for vlans in _vlan_groups(switch, before, after):
        old = port_tree(switch.old, before, vlans)
        new = port_tree(switch.new, after, vlans)
        reason = _reason(switch, before.name, old, new)
        if not reason:
            continue
        changes_in_lines = switch.lines_at(old.lines.values(), new.lines.values())
        changes = [change for change in changes_in_lines if not _shares_line(switch, change)]
        if not changes:
            changes = switch.lines_about(before.name)
        return _Risk(reason, changes, is_temporary=_delay_as_root_s(new) <= _delay_as_root_s(old))
    return None


def _delay_as_root_s(tree: PortTree) -> float:
    """Return how long a port blocks if its switch is the root, where a changed timer takes full effect."""
    return tree.host_delay_s(tree.forward_delay_s)


def _vlan_groups(switch: SwitchChange, before: Port, after: Port) -> Iterator[frozenset[int]]:
    """Yield the sets of VLANs for which the spanning tree settings of a port are compared."""
    if not switch.old.vlan_trees and not switch.new.vlan_trees:
        yield frozenset()  # No VLAN has separate settings, so one comparison covers all of them.
        return
    lasting_vlans = member_vlans(before) & member_vlans(after) & switch.inventory.active_vlans
    yield lasting_vlans
    # A VLAN that gets slower must not be hidden by a VLAN that was already slow.
    for vlan in lasting_vlans:
        if switch.old.vlan_trees.get(vlan) != switch.new.vlan_trees.get(vlan):
            yield frozenset({vlan})


def restart_reason(name: str, old: PortTree, new: PortTree) -> str:
    """Return why the spanning tree of a port starts again, or an empty string if it does not."""
    if new.runs and old.runs and old.protocol is not new.protocol:
        return f"the spanning tree restarts as {new.protocol}, and ports block until it has converged"
    if new.blocks and not old.runs:
        return f"the spanning tree starts on {name}, which blocks until the tree has converged"
    return ""


def _reason(switch: SwitchChange, name: str, old: PortTree, new: PortTree) -> str:
    """Return why a port blocks because of its new settings, or an empty string if they are harmless."""
    if reason := restart_reason(name, old, new):
        return reason
    old_s, new_s = _delay_as_root_s(old), _delay_as_root_s(new)
    # The protocol negotiates a link between two switches, regardless of the edge setting.
    is_link = (switch.name, name) in switch.inventory.link_ports
    if is_link and new.forward_delay_s <= old.forward_delay_s:
        return ""
    is_brief = new_s <= MIGRATE_TIME_S and not new.assumed
    if new_s > old_s and not is_brief:
        return f"{name} blocks for {new_s:g} s instead of {old_s:g} s whenever its link comes up"
    return ""


def _tree_lines(device: Device) -> set[int]:
    """Return the numbers of all lines that contain a stored spanning tree setting."""
    ports = device.ports | device.lags
    trees = [device.tree, *device.vlan_trees.values()]
    trees += [port.tree for port in ports.values()]
    trees += [bridge.tree for bridge in device.bridges.values()]
    lines: set[int] = set()
    for tree in trees:
        lines.update(tree.lines.values())
    return lines


def _shares_line(switch: SwitchChange, change: SettingChange) -> bool:
    """Return whether a change is another property in the line of a RouterOS item."""
    key, _, _ = change.setting.clause.text.partition("=")
    return switch.old.platform == "routeros" and key not in _ROUTEROS_PROPERTIES
