"""Decide whether the order of a switch's changes can matter, if the operator must make them by hand.

Without commands, the states between the changes are unknown. The worst of them is bounded instead: every port
has lost what it loses in the step, and has gained nothing yet.
"""

from collections.abc import Iterator
from dataclasses import replace

from _mcast_site.changes.change_check.switches.multicast_settings import is_multicast_change
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.changes.needs.switching import Outage, PortKey
from _mcast_site.emit.model import ChangeKind
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.model.devices import Port
from _mcast_site.model.port_index import member_vlans, untagged_vlan
from ..procedures.ordering.assessments import assessment_of
from ..procedures.ordering.multicast_templates import multicast_steps
from ..procedures.ordering.switch_settings import changed_lines, changed_ports
from .network import uses_multicast

_WITHOUT_PORT_MODES = frozenset({"procurve", "fastpath", "fastiron"})
"""The platforms on which a port joins each VLAN separately, so that its mode follows from its VLANs."""
_QUERIER_KINDS = frozenset({ChangeKind.QUERIER_ON, ChangeKind.QUERIER_ADDRESS, ChangeKind.QUERIER_VERSION})


def may_lose_quorum_midway(name: str, before: SiteState, after: SiteState) -> bool:
    """Return whether a node that has quorum in two states may lack it while a switch is changed by hand."""
    old, new = before.switches[name], after.switches[name]
    keeping_quorum = assessment_of(before).membership.quorate & assessment_of(after).membership.quorate
    if not keeping_quorum:
        return False
    if uses_multicast(before) and _count_multicast_changes(old, new) > 1 and not _has_safe_order(old, new):
        return True  # Snooping may be enabled before its querier, for example.
    blocked = frozenset(_interrupted_vlans(name, before, new))
    shut_down = _with_ports_shut_down(old, new)
    if not blocked and shut_down is old:
        return False
    switches = {**before.switches, name: shut_down}
    worst = Assessment(replace(before, switches=switches, outage=Outage(blocked=blocked), previous=before))
    return not keeping_quorum <= worst.membership.quorate


def _has_safe_order(old: SiteSwitch, new: SiteSwitch) -> bool:
    """Return whether the runbook has commands for the multicast settings, and none of them stops a group.

    Each command must start a querier, or concern a VLAN whose snooping the commands have already disabled.
    """
    steps = multicast_steps(old, new)
    flooded_vlans = set()
    for step in steps:
        if step.kind is ChangeKind.SNOOPING_OFF:
            flooded_vlans.add(step.vlan)
        elif step.kind not in _QUERIER_KINDS and step.vlan not in flooded_vlans:
            return False
    return bool(steps)


def _with_ports_shut_down(old: SiteSwitch, new: SiteSwitch) -> SiteSwitch:
    """Return a switch on which only the ports that the step shuts down have changed."""
    switch = old
    for name in changed_ports(old, new):
        if new.port(name).is_down and not old.port(name).is_down:
            switch = switch.with_parts([name], new.source(name))
    return switch


def _count_multicast_changes(old: SiteSwitch, new: SiteSwitch) -> int:
    """Count the multicast settings that change. A setting that only gets another value counts once."""
    settings = set()
    for line in changed_lines(old.configuration, new.configuration):
        if is_multicast_change(line.change):
            clause = line.change.setting.clause
            *keywords, last = clause.text.split()
            is_value = last[0].isdigit()
            settings.add((clause.context, *keywords, "" if is_value else last))
    return len(settings)


def _interrupted_vlans(name: str, before: SiteState, new: SiteSwitch) -> Iterator[tuple[PortKey, int]]:
    """Yield the ports and VLANs that may not forward at some time while a switch changes."""
    old = before.switches[name]
    active_ports = before.switching.ports
    for port_name in {*old.ports, *new.ports}:
        active = active_ports.get(before.switching.key_of(name, port_name))
        if active is None:
            continue
        old_port, new_port = old.port(port_name), new.port(port_name)
        access_lists = {old_port.acl_in, old_port.acl_out, new_port.acl_in, new_port.acl_out}
        rewrites_list = any(_depends_on_order(access_list, old, new) for access_list in access_lists)
        if rewrites_list or _changes_operation(old_port, new_port, old.device.platform):
            vlans = set(active.vlans)
        else:
            vlans = set(member_vlans(old_port) - member_vlans(new_port))
            if untagged_vlan(old_port) != untagged_vlan(new_port):
                vlans.update(filter(None, (untagged_vlan(old_port), untagged_vlan(new_port))))
        for vlan in vlans:
            yield active.key, vlan


def _changes_operation(old: Port, new: Port, platform: str) -> bool:
    """Return whether a port gets another mode or LAG, which may interrupt all of its VLANs."""
    if old.mode != new.mode and platform not in _WITHOUT_PORT_MODES:
        return True
    return any(
        getattr(old, setting) != getattr(new, setting) for setting in ("lag", "bundling", "lacp", "mlag")
    )


def _depends_on_order(access_list: str, old: SiteSwitch, new: SiteSwitch) -> bool:
    """Return whether a partly edited access list may drop a packet that both versions permit."""
    versions = old.device.acls.get(access_list, ()), new.device.acls.get(access_list, ())
    shorter, longer = sorted(versions, key=len)
    if not shorter:
        return len(longer) > 1  # An empty list permits everything, but its first entry denies all the rest.
    if [entry for entry in longer if entry in shorter] != list(shorter):
        return True
    # Entries with the same action move the list in one direction, whatever their order.
    return len({entry.action for entry in longer if entry not in shorter}) > 1
