"""Find the parts of a site's configuration that differ between two states."""

from dataclasses import replace
from functools import lru_cache

from _mcast.config.cluster import ClusterConfig
from _mcast.scenario.cluster_config.editing import file_text
from _mcast_site.changes.change_check.line_diff import changed_settings
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.emit.differences.versions import supports
from _mcast_site.emit.differences.writer import settings_differ
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.model.devices import Port, vlan_subject
from _mcast_site.model.host_files import files_differ
from _mcast_site.model.port_index import member_vlans, untagged_vlan
from .switch_effects import restarted_ports
from .switch_settings import ChangedLine, changed_lines, changed_ports, settings_to_change


def network_differs(state: SiteState, goal: SiteState, name: str) -> bool:
    """Return whether a host has another network configuration in ``goal``."""
    if name not in goal.hosts:
        return False
    if name not in state.hosts:
        return True
    return _host_differs(state.hosts[name], goal.hosts[name])


@lru_cache(maxsize=256)  # The search compares the same versions of each host after every step.
def _host_differs(old: Host, new: Host) -> bool:
    if old is new:
        return False
    if old.addresses != new.addresses or old.down != new.down or old.named_address != new.named_address:
        return True
    if files_differ(old.files, new.files):
        return True
    if old.configuration is None or new.configuration is None:
        return False
    if old.configuration is new.configuration:
        return False
    return bool(changed_settings(old.configuration, new.configuration))


def cables_differ(state: SiteState, goal: SiteState, name: str) -> bool:
    """Return whether a card of a host is connected to another port in ``goal``."""
    for card, goal_cable in goal.cables.items():
        if card.host == name and goal_cable != state.cables[card]:
            return True
    return False


def duplicates_differ(state: SiteState, goal: SiteState, name: str) -> bool:
    """Return whether other devices use addresses of a node that they have given up in ``goal``."""
    return bool(state.foreign_addresses.get(name)) and not goal.foreign_addresses.get(name)


def firewall_differs(state: SiteState, goal: SiteState, name: str) -> bool:
    """Return whether a host has other firewall files in ``goal``."""
    return name in goal.hosts and state.firewalls.get(name) != goal.firewalls.get(name)


def services_differ(state: SiteState, goal: SiteState) -> bool:
    """Return whether Ceph or keepalived uses other addresses in ``goal``."""
    return (state.ceph, state.shared_addresses) != (goal.ceph, goal.shared_addresses)


def switch_differs(state: SiteState, goal: SiteState, name: str) -> bool:
    """Return whether any setting of a switch differs, or whether only one of the states has the switch."""
    current, target = state.switches.get(name), goal.switches.get(name)
    if current is target:
        return False
    if current is None or target is None:
        return True
    if changed_ports(current, target):
        return True
    if supports(current, target):
        return settings_differ(current, target)
    # No commands can be written for this platform, so the lines of the two files are compared instead.
    return bool(settings_to_change(current, target))


def ports_for(state: SiteState, goal: SiteState, switch: str, host: str) -> frozenset[str]:
    """Return the changed ports and LAGs of a switch that lead to a host, with their new VLANs."""
    current, target = state.switches.get(switch), goal.switches.get(switch)
    if current is None or target is None:
        return frozenset()
    host_ports = _connected_ports(state, goal, switch, host)
    changed_host_ports = host_ports & {*changed_ports(current, target), *restarted_ports(current, target)}
    ports: set[str] = set()
    for name in changed_host_ports:
        # A port that only inherits a global setting, such as the MTU, changes with the rest of the switch.
        # So does a port with another IGMP filter, because the filter's profile is defined globally.
        keeps_igmp_filter = current.port(name).refused_groups == target.port(name).refused_groups
        if keeps_igmp_filter and _lines_of(current, target, name):
            ports |= _with_lags(current, target, name)

    carried_vlans: set[int] = set()
    for name in ports:
        carried_vlans.update(member_vlans(target.group(name)))
    vlans_to_create = _new_vlans(current, target) & carried_vlans
    vlan_subjects = {vlan_subject(vlan) for vlan in vlans_to_create}
    return frozenset(ports | vlan_subjects)


def additions(state: SiteState, goal: SiteState, switch: str) -> frozenset[str]:
    """Return the new VLANs of a switch, and its ports that lose nothing and have no step of their own."""
    current, target = state.switches.get(switch), goal.switches.get(switch)
    if current is None or target is None:
        return frozenset()
    new_vlans = _new_vlans(current, target)
    subjects = {vlan_subject(vlan) for vlan in new_vlans}
    host_ports = _connected_ports(state, goal, switch, host=None)
    changed = set(changed_ports(current, target))
    for name in changed:
        # A LAG changes together with its members, so none of them may lose anything.
        group = _with_lags(current, target, name)
        changed_in_group = group & changed
        if not all(_only_gains(current.port(port), target.port(port)) for port in changed_in_group):
            continue
        if _only_inherits(current, target, name, new_vlans):
            continue
        if name in host_ports and _has_separate_step(current, target, name):
            continue
        subjects |= group
    return frozenset(subjects)


def _only_inherits(current: SiteSwitch, target: SiteSwitch, name: str, new_vlans: set[int]) -> bool:
    """Return whether a port differs only because of a global setting, and gains no new VLAN."""
    gained_vlans = member_vlans(target.port(name)) - member_vlans(current.port(name))
    return not _lines_of(current, target, name) and new_vlans.isdisjoint(gained_vlans)


def _has_separate_step(current: SiteSwitch, target: SiteSwitch, name: str) -> bool:
    """Return whether the port of a host changes in the step for that host.

    An enabled port has no such step if it shares all its changed lines, such as a VLAN's list of ports,
    because one command then changes all these ports.
    """
    if current.port(name).is_down:
        return True
    group = _with_lags(current, target, name)
    for line in _lines_of(current, target, name):
        concerns_no_other_port = line.subjects <= group
        if concerns_no_other_port:
            return True
    return False


def _with_lags(current: SiteSwitch, target: SiteSwitch, name: str) -> set[str]:
    """Return a port with its LAGs in both states and their members, because each has lines for the others."""
    names = {name}
    for switch in (current, target):
        group = switch.group(name)
        names.update((group.name, *group.members))
    return names


def _lines_of(current: SiteSwitch, target: SiteSwitch, name: str) -> list[ChangedLine]:
    """Return the changed lines that configure a port, its LAG or another member of its LAG."""
    group = _with_lags(current, target, name)
    lines = changed_lines(current.source(name), target.source(name))
    return [line for line in lines if line.subjects & group]


def _new_vlans(current: SiteSwitch, target: SiteSwitch) -> set[int]:
    return target.device.vlans.keys() - current.device.vlans.keys()


def _only_gains(old: Port, new: Port) -> bool:
    """Return whether a port still forwards every frame that it forwarded before."""
    if old.is_down:
        return True
    if new.is_down:
        return False
    keeps_lag = old.lag == new.lag and old.lacp == new.lacp
    keeps_lists = old.acl_in == new.acl_in and old.acl_out == new.acl_out
    keeps_filters = keeps_lists and old.refused_groups == new.refused_groups
    keeps_vlans = member_vlans(old) <= member_vlans(new) and untagged_vlan(old) == untagged_vlan(new)
    keeps_mtu = (old.mtu or 0) <= (new.mtu or 0)
    return keeps_lag and keeps_filters and keeps_vlans and keeps_mtu


def _connected_ports(state: SiteState, goal: SiteState, switch: str, host: str | None) -> set[str]:
    """Return the ports of a switch that lead to a host in either state, with all members of their LAGs.

    If ``host`` is None, the ports of all hosts are returned.
    """
    names: set[str] = set()
    for card, cable in (*state.cables.items(), *goal.cables.items()):
        if host is not None and card.host != host:
            continue
        if cable.switch == switch and cable.port:
            names |= _with_lags(state.switches[switch], goal.switches[switch], cable.port)
    return names


def with_resolved_names(state: SiteState, config: ClusterConfig) -> SiteState:
    """Give ``config`` to the nodes that have its text, and that resolve its ring names to its addresses.

    A change to /etc/hosts gives the same corosync.conf other addresses, so no step has to install that file.
    """
    text, addresses = file_text(config), [node.addresses for node in config.nodes]

    def is_equivalent(resolved: ClusterConfig) -> bool:
        return file_text(resolved) == text and [node.addresses for node in resolved.nodes] == addresses

    files = {node: config for node in state.files if is_equivalent(state.resolved_file(node))}
    running = {node: config for node in state.running if is_equivalent(state.resolved_running(node))}
    shared = config if file_text(state.shared_config) == text else state.shared_config
    return replace(
        state, files={**state.files, **files}, running={**state.running, **running}, shared_config=shared
    )
