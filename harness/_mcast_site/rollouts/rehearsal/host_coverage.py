"""Decide whether a replica can build a host, and which changes to the host's settings it applies."""

from collections.abc import Collection, Iterator, Mapping, Sequence

from _mcast_site.changes.change_check.hosts.setting_effects import STRUCTURAL
from _mcast_site.changes.change_check.line_diff import SettingChange
from _mcast_site.ingest.configs.hooks import hooks_by_line
from _mcast_site.ingest.configs.linux.running_state import RUNNING_STATE
from _mcast_site.ingest.live_commands import is_covered, is_unmodelled
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.ingest.site_network.hosts import Exit, Host
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.attachments import OVS
from _mcast_site.model.cards.uplinks import kernel_mode
from _mcast_site.model.devices import Port, Value
from _mcast_site.model.host_settings import options
from _mcast_site.model.host_settings.defaults import resolve_port, resolve_settings
from _mcast_site.model.hosts import OVS_INTERNAL
from _mcast_site.model.scripts.kernel_commands import KernelCommand, Subject, Verb, parse_shell_line
from ..procedures.ordering.kernel_state import NetworkChange
from .host_links import host_table
from .switch_coverage import Place

_SUPPORTED = frozenset({"", "veth", "bond", "bridge", "vlan", OVS_INTERNAL})
"""The kinds of interfaces that a replica builds. A container's veth interface becomes a card."""
_OVS_BOND_MODES = frozenset({"lacp", "active-backup", "balance-slb", "balance-tcp"})
_OVS_VLAN_MODES = frozenset({"access", "trunk", "native-tagged", "native-untagged"})


def unsupported_interfaces(
    host: Host, direct_cables: Collection[Card] = (), unneeded: Collection[str] = ()
) -> Iterator[str]:
    """Describe the interfaces below the host's addresses and queriers that a replica cannot build.

    ``direct_cables`` holds the cards that are cabled directly to another host. ``unneeded`` names the
    interfaces that no need uses. A card can stand in for a tunnel below them.
    """
    for interface, paths in host.exits.items():
        if problem := _why_links_unsupported(host, paths, direct_cables):
            yield f"{interface} of {host.name} {problem}"
        layers: list[str] = []
        for path in paths:
            layers += path.layers
        for name in dict.fromkeys(layers):
            if interface in unneeded and host.tracer.interfaces[name].kind == "vxlan":
                continue
            if problem := _why_unsupported(host, name):
                yield f"{name} of {host.name} {problem}"


def _why_links_unsupported(host: Host, paths: Sequence[Exit], direct_cables: Collection[Card]) -> str:
    """Return the reason why a replica cannot connect an interface to its uplinks, or an empty string."""
    uplinks = {path.uplink for path in paths}
    if len(uplinks) <= 1:
        return ""
    # Several uplinks form a loop, which a replica breaks only with RSTP between the hosts' own bridges.
    for path in paths:
        passes_meshed_bridge = any(name in host.meshed_bridges for name in path.layers)
        if not passes_meshed_bridge:
            return (
                "leads to several links, which requires an Open vSwitch bridge that runs RSTP on all of them"
            )
    for uplink in uplinks:
        leads_only_to_hosts = all(Card(host.name, card) in direct_cables for card in uplink.cards)
        if not leads_only_to_hosts:
            return (
                "leads to several links that do not form a mesh or a ring of hosts, and the replica's "
                "switches do not exchange BPDUs with hosts"
            )
    return ""


def _why_unsupported(host: Host, name: str) -> str:
    """Return the reason why a replica cannot build an interface, or an empty string."""
    interface = host.tracer.interfaces[name]
    if interface.kind not in _SUPPORTED:
        return f"has the type {interface.kind}"
    if interface.kind == "vlan" and not interface.parent:
        return "is a VLAN interface without a parent"
    bond = host.device.lags.get(name)
    if bond is not None and not _has_known_mode(bond, is_ovs_bond=interface.is_ovs_bond):
        return "has an unknown bonding mode"
    fail_mode = resolve_settings(host.device, name).get("fail_mode", "standalone")
    if fail_mode != "standalone":
        return "forwards only the traffic that its OpenFlow rules allow"
    vlan_mode = _port_options(host, name).get("vlan_mode", "trunk")
    if vlan_mode not in _OVS_VLAN_MODES:
        return f"has the VLAN mode {vlan_mode}"
    return ""


def _has_known_mode(bond: Port, *, is_ovs_bond: bool) -> bool:
    if is_ovs_bond:
        return bond.bundling in _OVS_BOND_MODES
    return bool(kernel_mode(bond))


def applied_changes(changes: Sequence[SettingChange], before: Host, after: Host) -> list[SettingChange]:
    """Return the changed lines of a host's network configuration whose whole effect a replica reproduces."""
    built = _built_interfaces(before) | _built_interfaces(after)
    # A line cannot be traced to a single setting, so one omitted change disqualifies the whole interface.
    incomplete = set()
    for name in built:
        if _ignored_settings(before, name) != _ignored_settings(after, name):
            incomplete.add(name)

    applied = []
    for change in changes:
        if change.kind == "removed" and _only_adds_route(change.setting.line, before, built):
            applied.append(change)
            continue
        subjects = change.setting.subjects
        concerns_built_interface = any(name in built for name in subjects)
        concerns_omitted_change = any(name in incomplete for name in subjects)
        if change.setting.is_used and concerns_built_interface and not concerns_omitted_change:
            applied.append(change)
    return applied


def _only_adds_route(line: Line, host: Host, built: Collection[str]) -> bool:
    """Return whether a line is a hook whose only command adds a unicast route that the replica has."""
    hook = hooks_by_line(host.configuration).get(line.number)
    if hook is None or hook.only_command is None:
        return False
    routes = [route for route in host.routes if route.line == line.number]
    return any(route.interface in built and not route.destination.is_multicast for route in routes)


def runs_ignored_tree(host: Host, card: str = "") -> bool:
    """Return whether a bridge of a host runs a spanning tree that the replica omits.

    Such a bridge may block its ports whenever the host's configuration is applied. With ``card``, only the
    bridges above that card count.
    """
    built_bridges = _built_interfaces(host) & host.device.bridges.keys()
    for name in built_bridges:
        stack = host.device.network.stack(host.tracer.interfaces[name])
        lower_names = {lower.name for lower in stack}
        if card and card not in lower_names:
            continue
        settings = host.device.bridges[name].settings
        # A replica runs RSTP only on the bridges of a mesh, and never runs STP.
        omits_rstp = settings.get("rstp") and name not in host.meshed_bridges
        if settings.get("stp") or omits_rstp:
            return True
    return False


def _built_interfaces(host: Host) -> set[str]:
    """Return the interfaces that the replica of a host has, including those of Open vSwitch."""
    names = set(host_table(host, vlans=()).links)
    for paths in host.exits.values():
        for path in paths:
            names.update(path.layers)
    return names


def _port_options(host: Host, name: str) -> Mapping[str, Value]:
    for bridge in host.device.bridges.values():
        if name in bridge.port_options:
            return resolve_port(bridge, name)
    return {}


def _ignored_settings(host: Host, name: str) -> dict[tuple[object, ...], Value]:
    """Return the stored settings of an interface that its replica does not have.

    The result serves only to compare two versions. Each key begins with the scope of its setting.
    """
    if name not in host.tracer.interfaces:
        return {}
    ignored: dict[tuple[object, ...], Value] = {}
    applied_interface_keys = _applied_interface_keys(host, name)
    for key, value in resolve_settings(host.device, name).items():
        if key not in applied_interface_keys:
            ignored["interface", key] = value

    applied_port_keys = _applied_port_keys(host, name)
    for key, value in _port_options(host, name).items():
        if key not in applied_port_keys:
            ignored["port", key] = value

    routed = host.device.routed.get(name)
    if routed is not None and routed.vrf:
        ignored["interface", "vrf"] = routed.vrf

    for vlan, querier in host.device.querier.vlans.items():
        for key, value in querier.settings.items():
            if key not in options.BRIDGE_VLAN:
                ignored["vlan", vlan, key] = value
    return ignored


def _applied_interface_keys(host: Host, name: str) -> set[str]:
    """Return the names of the settings that a replica applies to an interface."""
    keys = {*STRUCTURAL, *options.FLAGS}
    bridge = host.device.bridges.get(name)
    if bridge is not None:
        keys.update(options.OVS_BRIDGE if bridge.kind == OVS else options.BRIDGE)
    if name in host.meshed_bridges:
        keys.update(options.RSTP_BRIDGE)
    if name in host.device.lags:
        if host.tracer.interfaces[name].is_ovs_bond:
            keys.update(options.OVS_BOND)
        else:
            keys.update(options.BOND)
    return keys


def _applied_port_keys(host: Host, name: str) -> set[str]:
    """Return the names of the settings that a replica applies to an interface as a bridge port."""
    interface = host.tracer.interfaces[name]
    keys = set(STRUCTURAL)
    # A bridge without a master counts as a port of itself.
    bridge_name = interface.master or name
    bridge = host.device.bridges.get(bridge_name)
    if bridge is not None and bridge.kind == OVS:
        keys.update(options.OVS_PORT)
    else:
        keys.update(options.BRIDGE_PORT)
    if interface.master in host.meshed_bridges:
        keys.update(options.RSTP_PORT)
    return keys


def rehearsed_commands(host: Host) -> list[KernelCommand]:
    """Return the live commands that the replica of a host runs."""
    if not host.live_commands:
        return []
    interfaces = {"", "lo", *host_table(host, vlans=()).links}
    return [command for command in host.live_commands if command.interface in interfaces]


def live_places(before: Host, after: Host) -> Iterator[Place]:
    """Yield the rehearsed live commands, and the sysctl files whose changes only make them permanent."""
    rehearsed = rehearsed_commands(after)
    for file in after.files:
        for number, command in enumerate(file.commands, 1):
            if command in rehearsed:
                yield file.name, number
        if rehearsed and NetworkChange(before=before, after=after).only_stores_live_values(file.path):
            yield file.name, 0


def is_applied_live(change: SettingChange, before: Host, after: Host, *, is_settled: bool) -> bool:
    """Return whether the replica has the effect of a changed line without evaluating that line.

    ``is_settled`` is true if the archive records the results of the old hooks.
    """
    configuration = (before if change.kind == "removed" else after).configuration
    line, rehearsed = change.setting.line, rehearsed_commands(after)
    if configuration is not None and configuration.platform is RUNNING_STATE:
        listed = parse_shell_line(line.text)
        return bool(listed) and any(_changes_listed(live, listed[0]) for live in rehearsed)
    hook = hooks_by_line(configuration).get(line.number)
    if is_covered(hook, rehearsed):
        return True
    command = hook.only_command if hook and is_settled else None
    if command is None or command.chain is None:
        return False
    # The replica has the listed rules, and such a change can only let more packets pass than they do.
    if change.kind == "removed":
        return command.drops
    is_exception = any(command.bypasses(other.command) for other in after.startup_commands)
    return is_exception and command.verb is Verb.INSERT and command.target == "ACCEPT"


def _changes_listed(live: KernelCommand, listed: KernelCommand) -> bool:
    if live.subject is listed.subject is Subject.RULE:  # A transcript has only the priority of a rule.
        return live.options.get("priority") == listed.options.get("priority")
    return is_unmodelled(live) and live.is_same_entry(listed)
