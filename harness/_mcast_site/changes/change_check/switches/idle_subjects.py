"""Find the interfaces and VLANs of a switch that carry no traffic, so that their settings matter less.

The results are subjects, which are the names under which ``LineCoverage`` records configuration lines.
"""

from itertools import product

from _mcast_site.ingest.configs.base.line_coverage import LineCoverage, LineStatus
from _mcast_site.ingest.configs.base.line_rules import Impact
from _mcast_site.model.devices import vlan_subject
from _mcast_site.model.names import is_management_port
from _mcast_site.model.port_index import untagged_vlan
from .change import SwitchChange
from .fabric import is_enabled


def disabled_subjects(switch: SwitchChange) -> set[str]:
    """Return the interfaces that are down or deleted after the change, and the management ports."""
    all_ports = {*switch.old_ports, *switch.new_ports}
    names = {name for name in all_ports if not is_enabled(switch.new_ports, name)}
    for name, interface in (*switch.old.routed.items(), *switch.new.routed.items()):
        if interface.vlan is not None:
            continue  # The subject of a VLAN interface is its VLAN.
        # A management port matters to traffic only if the MLAG peers monitor each other there.
        is_out_of_band = is_management_port(name) and not switch.pair.old.device.monitors_mlag_peer
        if is_out_of_band or _is_shut_down_or_deleted(switch, name):
            names.add(name)
    return names


def _is_shut_down_or_deleted(switch: SwitchChange, name: str) -> bool:
    """Return whether a layer 3 interface that is not also a port is down or missing after the change."""
    if name in switch.new_ports:
        return False
    interface = switch.new.routed.get(name)
    return interface is None or interface.is_down


def idle_subjects(switch: SwitchChange) -> set[str]:
    """Return the interfaces and VLANs that carry no checked traffic before the change, and deleted VLANs."""
    vlan_subjects = {vlan_subject(vlan) for vlan in _idle_vlans(switch)}
    return _idle_interfaces(switch) | _reassigned_ports(switch) | vlan_subjects


def _reassigned_ports(switch: SwitchChange) -> set[str]:
    """Return the access ports that get another VLAN, a new description and the settings of a node's port.

    The previous device of such a port is reported as cut off, so it no longer depends on the old settings.
    """
    inventory = switch.inventory
    if inventory.has_unplaced_nodes:
        return set()
    node_ports = {port for owner, port in inventory.node_ports | inventory.card_ports if owner == switch.name}
    reassigned = set()
    for name, old in switch.old_ports.items():
        new = switch.new_ports.get(name, old)
        if old.mode != "access" or name in node_ports or (switch.name, name) in inventory.link_ports:
            continue
        if new.description == old.description or untagged_vlan(switch.new_lag_or_port(new)) == old.vlan:
            continue
        reassigned.add(name)
    if not reassigned:
        return reassigned
    before, after = _unstored_settings(switch.pair.old.coverage), _unstored_settings(switch.pair.new.coverage)
    tested = [before.get(name) for name in node_ports]
    return {name for name in reassigned if after.get(name) in tested}


def _unstored_settings(coverage: LineCoverage) -> dict[str, set[str]]:
    """Return the statements of each interface that may affect traffic, but that the device model lacks."""
    settings: dict[str, set[str]] = {}
    for line in coverage.lines:
        if coverage.impact(line) is Impact.NONE and coverage.fate(line) is not LineStatus.USED:
            continue
        for subject, clause in product(coverage.subjects(line), coverage.unstored(line)):
            settings.setdefault(subject, set()).add(clause.text)
    return settings


def _idle_interfaces(switch: SwitchChange) -> set[str]:
    """Return the interfaces that have neither a host in a checked VLAN nor an address before the change."""
    idle = {*switch.old_ports, *switch.new_ports, *switch.pair.new.device.ports, *switch.new.routed}
    for name, port in switch.old_ports.items():
        if switch.usage(name).may_have_host and switch.inventory.is_selected(switch.old_lag_or_port(port)):
            idle.discard(name)
    # A renamed port is in use if it was in use under its old name.
    renamed_in_use = {name for name, old_name in switch.pair.old_names.items() if old_name not in idle}
    idle -= renamed_in_use
    for interface in switch.old_addresses.values():
        idle.discard(interface.name)
        idle.discard(interface.parent)
    return idle


def _idle_vlans(switch: SwitchChange) -> set[int]:
    """Return the VLANs that are not active, and those that the new configuration no longer uses."""
    all_vlans = {*switch.old.vlans, *switch.old.named, *switch.new.vlans, *switch.new.named}
    inactive = all_vlans - switch.inventory.active_vlans
    deleted = {vlan for vlan in switch.old.vlans if vlan not in switch.pair.new.device.named}
    for address, interface in switch.old_addresses.items():
        # The gateway of a renumbered VLAN still needs its settings.
        if address in switch.new_addresses and interface.vlan is not None:
            deleted.discard(interface.vlan)
    return inactive | deleted
