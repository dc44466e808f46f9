"""Evaluate the stored settings of a switch that are neither VLAN membership nor multicast settings.

The devices behind most ports are unknown. A change to such a port passes only if it cannot remove a path,
such as a larger MTU or an additional permit entry.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from _mcast.assumptions import AssumptionCode
from _mcast_site.ingest.configs.unmodelled import PER_PORT, UNMODELLED
from _mcast_site.ingest.draft.port_usage import KNOWN_MODES
from _mcast_site.model.devices import Device, Port, RoutedInterface, Vlan, vlan_subject
from _mcast_site.model.port_flags import PORT_FLAGS
from _mcast_site.model.port_index import member_vlans
from _mcast_site.model.port_trees import port_tree
from _mcast_site.model.switch_settings.features import WHOLE_SWITCH
from _mcast_site.model.tree_settings import Edge
from ..inventory import Usage, names_any
from ..line_diff import CLUSTER_ONLY, EndangeredNeed, SettingChange
from ..losses import ConnectivityLoss, Finding
from .access_lists import stricter_lists
from .change import SwitchChange
from .fabric import JUMBO, is_enabled
from .link_aggregation import LagChanges

_MAY_START_DOWN = frozenset({"cisco-nxos", "aos-cx", "netiron", "dell-os9"})
_MODES = {"switchport mode access": "access", "switchport mode trunk": "trunk", "no switchport": "routed"}
"""The statements that set the mode of a LAG member, which ``Port.mode`` does not store."""
_MODELLED_MODES = frozenset({*KNOWN_MODES, "general", "hybrid"})
_RESOLVED = frozenset({"name", "trunk_groups", "native_tagged", "separate_bridge"})
"""The keys of ``Port.settings`` whose effect is contained in a port's bridge and VLAN membership."""
_MEMBER_FIELDS = {"vlan": "vlan", "native": "native", "vlans": "allowed", "mtu": "mtu"}
"""The fields in which a member must match its LAG, by their keys in ``Port.lines``."""
_LAG_KEYS = ("members", "mode", "lacp")
_GENEROUS_LIMITS = {"percent": 0.5, "pps": 500, "bps": 5_000_000}
"""The storm control levels that are far above the multicast of neighbour discovery and VRRP."""
_LITTLE_MULTICAST = "the cluster uses unicast, and other multicast is assumed to stay below this limit"
_BLANK_PORT = "a port that has no description and only default settings is assumed to be unused"
_SPARE_PORT = "a port that is described as spare or is in a parking VLAN is assumed to be unused"


class _LagRisk(NamedTuple):
    """A doubt about link aggregation. ``keys`` names the settings whose lines are responsible."""

    reason: str
    keys: Sequence[str] = _LAG_KEYS
    is_lost_redundancy: bool = False


def port_findings(switch: SwitchChange, lags: LagChanges, *, has_workload: bool) -> Iterator[Finding]:
    """Yield the potentially harmful differences of a switch's ports and VLANs.

    ``has_workload`` is true if the cluster's real traffic was simulated conclusively.
    """
    for name, after in switch.new_ports.items():
        before = switch.old_ports.get(name)
        has_same_settings = before == after and switch.old.acls == switch.new.acls
        if has_same_settings and not switch.lines_about(name):
            continue
        if before is None or not switch.usage(name).may_have_host:
            yield from _unused_port(switch, before, after)
        elif switch.inventory.is_selected(switch.old_lag_or_port(before)):
            yield from _aggregation(switch, before, after, lags)
            if is_enabled(switch.new_ports, name):
                yield from _enabled_port(switch, before, after, has_workload=has_workload)
    yield from _vlans(switch)
    yield from _diverted_vlans(switch)
    yield from _mlag_domain(switch)


def _mlag_domain(switch: SwitchChange) -> Iterator[Finding]:
    """Report a switch that leaves its MLAG domain."""
    old_domain = switch.old.mlag_domain
    if old_domain and old_domain != switch.new.mlag_domain:
        changes = switch.lines_setting([switch.old], [switch.new], ("mlag_domain",))
        yield from switch.unverified(changes, "the MLAG domain changes")


def _enabled_port(
    switch: SwitchChange, before: Port, after: Port, *, has_workload: bool
) -> Iterator[Finding]:
    """Report the changes to a port that is in use and stays enabled."""
    yield from lost_enabling(switch, before, after)
    yield from _lacp_rate(switch, before, after)
    yield from _mtu(switch, before, after)
    yield from _access_lists(switch, before, after, has_workload=has_workload)
    yield from _igmp_filter(switch, before, after, has_workload=has_workload)
    yield from _restrictions(switch, before, after)
    yield from _options(switch, before, after)
    yield from _unusual_mode(switch, before, after)
    yield from _loop(switch, before, after)


def spare_port_assumptions(switch: SwitchChange) -> Iterator[Finding]:
    """Yield an assumption for each changed port that is not evaluated only because of a label."""
    for name, before in switch.old_ports.items():
        if switch.usage(name) is not Usage.SPARE:
            continue
        changes = switch.lines_about(name)
        after = switch.new_ports.get(name)
        has_same_settings = after is not None and before == replace(after, description=before.description)
        if changes or not has_same_settings:
            yield switch.assumption(changes, _SPARE_PORT)


def _lines(switch: SwitchChange, before: Port | None, after: Port, *keys: str) -> list[SettingChange]:
    """Return the changed lines that set some keys of a port, or else all changed lines of the port."""
    old_ports = [] if before is None else [before]
    return switch.lines_setting(old_ports, [after], keys) or switch.lines_about(after.name)


def _unused_port(switch: SwitchChange, before: Port | None, after: Port) -> Iterator[Finding]:
    """Report the changes to a port without a known host that still matter, such as a new LAG member."""
    name = after.name
    is_up = is_enabled(switch.new_ports, name)
    if before is not None and switch.usage(name) is Usage.PRESUMED_UNUSED:
        lost_vlans = member_vlans(before) - member_vlans(after)
        if lost_vlans or not is_up:
            changes = _lines(switch, before, after, "state", "mode", "vlan")
            yield switch.assumption(changes, _BLANK_PORT)
    if not is_up:
        return

    lag = switch.old_ports.get(after.lag)
    if lag is not None and lag.bundling != "lacp" and switch.usage(lag.name).may_have_host:
        reason = f"{name} joins a LAG without LACP, which loses traffic until the other end uses the link"
        yield from switch.unverified(_lines(switch, before, after, "members", "mode", "state"), reason)
    elif lag is not None and (keys := _differing_from_lag(switch, name)):
        reason = f"the settings of {name} do not match its LAG, so the switch may suspend the new member"
        for finding in switch.unverified(_lines(switch, before, after, *keys), reason):
            yield EndangeredNeed.instead_of(finding, "give the member the settings of its LAG")
    elif not after.lag:
        yield from _loop(switch, before=None, after=after)


def _loop(switch: SwitchChange, before: Port | None, after: Port) -> Iterator[Finding]:
    """Report a link that gains VLANs or comes up, if no spanning tree would block a resulting loop."""
    inventory = switch.inventory
    if before is not None:
        # A link that is already in use closes a loop only for an additional VLAN, and only in a ring.
        gained_vlans = member_vlans(after) - member_vlans(before)
        if not gained_vlans or not inventory.cluster.has_ring:
            return
    if after.is_peer_link:
        return  # An MLAG pair prevents loops through its peer link by itself.
    other_switches = [name for name in inventory.switches if name != switch.name]
    is_known_link = (switch.name, after.name) in inventory.link_ports
    is_link = is_known_link or names_any(after.description, other_switches)
    if is_link and member_vlans(after) and not _runs_spanning_tree(switch, after):
        reason = f"{after.name} adds a path between switches without a spanning tree, which may form a loop"
        yield from switch.unverified(_lines(switch, before, after, "state", "mode", "vlans"), reason)


def _runs_spanning_tree(switch: SwitchChange, port: Port) -> bool:
    """Return whether the new configuration shows that a port takes part in a spanning tree."""
    group = switch.new_lag_or_port(port)
    # An edge port also depends on the platform's defaults once it receives a BPDU.
    as_link = replace(group, tree=group.tree.updated({"edge": Edge.OFF}, 0))
    tree = port_tree(switch.new, as_link, member_vlans(group))
    is_silent = not switch.new.scopes.silent_ports.isdisjoint((port.name, group.name, WHOLE_SWITCH))
    return tree.runs and "runs" not in tree.assumed and not is_silent


def _aggregation(switch: SwitchChange, before: Port, after: Port, lags: LagChanges) -> Iterator[Finding]:
    """Report the changes to a LAG that leave it connected. ``Reachability`` finds those that do not."""
    if before.lag:
        risk = _member_risk(switch, before, after, lags)
    else:
        risk = _standalone_risk(switch, before, after, lags)
    if risk is None:
        return
    changes = _lines(switch, before, after, *risk.keys)
    if not changes:  # The setting of a LAG may be in the blocks of its members.
        members = [switch.new_ports[member] for member in after.members if member in switch.new_ports]
        changes = switch.lines_setting([], members, risk.keys)
    yield from switch.unverified(changes, risk.reason, is_lost_redundancy=risk.is_lost_redundancy)


def _member_risk(switch: SwitchChange, before: Port, after: Port, lags: LagChanges) -> _LagRisk | None:
    """Return the risk of a change to a member of a LAG, if that LAG stays enabled."""
    name = before.name
    if not is_enabled(switch.new_ports, before.lag):
        return None
    if after.is_down or after.lag != before.lag:
        if _has_replacement(switch, before.lag, lags):
            return None
        return _LagRisk(
            f"{name} no longer carries its share of {before.lag}, whose other members may be down",
            keys=("state",) if after.is_down else _LAG_KEYS,
            is_lost_redundancy=lags.loses_only_redundancy((switch.name, before.lag)),
        )
    if differing_keys := _differing_from_lag(switch, name):
        return _LagRisk(f"the settings of {name} no longer match its LAG", keys=differing_keys)
    return None


def _has_replacement(switch: SwitchChange, lag: str, lags: LagChanges) -> bool:
    """Return whether a LAG keeps its number of links, and all of them lead to the cards of one bond."""
    before = [name for name in switch.old_ports[lag].members if is_enabled(switch.old_ports, name)]
    after = [name for name in switch.new_ports[lag].members if (switch.name, name) in lags.matched_members]
    return len(after) >= len(before) > 0


def _standalone_risk(switch: SwitchChange, before: Port, after: Port, lags: LagChanges) -> _LagRisk | None:
    """Return the risk of a change to a LAG itself, or to a port that was in no LAG."""
    name = before.name
    if (before.mlag, before.is_peer_link) != (after.mlag, after.is_peer_link):
        return _LagRisk(f"the MLAG settings of {name} change", keys=("mlag", "is_peer_link"))
    end = switch.name, name
    if end in lags.matched_members or end in switch.inventory.links:
        return None  # The input shows the device behind the port.
    if after.lag and is_enabled(switch.new_ports, name):
        return _LagRisk(f"{name} joins a LAG, so the device behind it must use link aggregation too")
    if after.lacp == "passive" and before.lacp != "passive":
        return _LagRisk(f"{name} no longer starts LACP, so the device behind it must start it")
    return None


def _lacp_rate(switch: SwitchChange, before: Port, after: Port) -> Iterator[Finding]:
    """Report a LAG that changes from the fast to the slow LACP rate, and so detects a failure later."""
    if before.lacp_rate == "fast" and after.lacp_rate == "slow":
        changes = switch.lines_about(before.name, *before.members)
        reason = f"{before.name} keeps using a silent member link for 90 s instead of 3 s"
        for item in switch.unverified(changes, reason):
            yield replace(item, needs_input=True)  # A rehearsal includes no silent link.


def _differing_from_lag(switch: SwitchChange, name: str) -> list[str]:
    """Return the changed settings of a LAG member that differ from its LAG. A switch suspends such a port."""
    before, after = switch.old.ports.get(name), switch.new.ports.get(name)
    if before is None or after is None or after.lag not in switch.new.lags:
        return []
    lag = switch.new.lags[after.lag]
    keys = []
    lag_mode = switch.new_ports[lag.name].mode
    if any(mode != lag_mode for mode in _added_modes(switch, name)):
        keys.append("mode")

    for key, field in _MEMBER_FIELDS.items():
        new_value = getattr(after, field)
        is_configured = new_value not in {None, ""}
        is_changed = new_value != getattr(before, field)
        differs_from_lag = new_value != getattr(lag, field)
        if field == "mtu" and _inherits_mtu(switch.new, lag):
            differs_from_lag = False
        if is_configured and is_changed and differs_from_lag:
            keys.append(key)
    return keys


def _added_modes(switch: SwitchChange, name: str) -> Iterator[str]:
    """Yield the modes that the added statements of a port select."""
    for change in switch.lines_about(name):
        statement = change.setting.clause.text
        if change.kind == "added" and statement in _MODES:
            yield _MODES[statement]


def _inherits_mtu(device: Device, lag: Port) -> bool:
    """Return whether a LAG takes the MTU of its members, because it has none and they all agree."""
    members = [device.ports[name] for name in lag.members if name in device.ports]
    member_mtus = {member.mtu for member in members}
    return lag.mtu is None and len(member_mtus) == 1


def lost_enabling(
    switch: SwitchChange, before: Port | RoutedInterface, after: Port | RoutedInterface
) -> Iterator[Finding]:
    """Report an interface that loses its ``no shutdown`` on a platform where it may be down by default."""
    loses_state_line = "state" in before.lines and "state" not in after.lines
    if loses_state_line and switch.old.platform in _MAY_START_DOWN:
        reason = f"{before.name} is no longer enabled explicitly, and may be shut down by default"
        yield from switch.unverified(switch.lines_setting([before], [], ("state",)), reason)


def _mtu(switch: SwitchChange, before: Port, after: Port) -> Iterator[Finding]:
    """Report a lower MTU as a loss, or as unverified if the decrease is not certain."""
    old_mtu, new_mtu = before.mtu or 0, after.mtu or 0
    if old_mtu == new_mtu:
        return
    changes = _lines(switch, before, after, "mtu")
    was_explicit = "mtu" in before.lines
    is_explicit = "mtu" in after.lines
    is_lowered = new_mtu < old_mtu
    # The jumbo size may or may not include the header that the platform counts.
    is_below_jumbo = new_mtu < JUMBO - switch.new.header
    may_be_below_jumbo = new_mtu < JUMBO

    if is_lowered and is_below_jumbo and (was_explicit or is_explicit):
        group = switch.old_lag_or_port(before)
        vlans = member_vlans(group) & switch.inventory.active_vlans
        yield ConnectivityLoss(
            device=switch.name,
            port=group.name,
            vlans=tuple(sorted(vlans)),
            reason=f"the MTU of {group.name} on {switch.name} falls from {old_mtu} to {new_mtu}",
            responsible=switch.culprits(changes),
        )
        return

    may_lose_jumbo_frames = is_lowered and may_be_below_jumbo
    # Even an apparent increase is a decrease if the real default was larger than the assumed one.
    may_be_below_default = is_below_jumbo and not was_explicit
    if may_lose_jumbo_frames or may_be_below_default:
        reason = f"the MTU of {before.name} may decrease, because its default is unknown"
        yield from switch.unverified(changes, reason)


def _leads_to_node(switch: SwitchChange, port: Port) -> bool:
    """Return whether a port, or the LAG that it belongs to, is the access port of a cluster node."""
    group_name = port.lag or port.name
    return (switch.name, group_name) in switch.inventory.node_access_ports


def _is_filter_simulated(switch: SwitchChange, port: Port, *, has_workload: bool) -> bool:
    """Return whether the simulation covers the traffic of a port, which is known only for cluster nodes."""
    return has_workload and _leads_to_node(switch, port) and not switch.inventory.is_vlan_guessed


def _vlan_hint(switch: SwitchChange, port: Port) -> str:
    """Return a hint if only the guess about the cluster's VLAN keeps a filter from being simulated."""
    if _leads_to_node(switch, port) and switch.inventory.is_vlan_guessed:
        return "; specify the cluster's VLAN with --only-vlan"
    return ""


def _access_lists(
    switch: SwitchChange, before: Port, after: Port, *, has_workload: bool
) -> Iterator[Finding]:
    """Report the access lists of a port that may drop more traffic, with the simulated ones last."""
    is_simulated = _is_filter_simulated(switch, before, has_workload=has_workload)
    simulated: list[Finding] = []
    for stricter in stricter_lists(switch, before, after):
        if is_simulated and stricter.keeps_other_traffic:
            simulated += _simulated_filter(switch, stricter.changes)
        else:
            yield from stricter.findings(switch, _vlan_hint(switch, before))
    yield from simulated


def _igmp_filter(switch: SwitchChange, before: Port, after: Port, *, has_workload: bool) -> Iterator[Finding]:
    """Report an IGMP filter that denies further groups."""
    if set(after.refused_groups) <= set(before.refused_groups):
        return
    changes = switch.lines_setting([before], [after], ("refused_groups",))
    if _is_filter_simulated(switch, before, has_workload=has_workload):
        yield from _simulated_filter(switch, changes)
    else:
        reason = f"the IGMP filter of {before.name} may refuse groups that are not simulated"
        yield from switch.unverified(changes, reason + _vlan_hint(switch, before))


def _has_multicast_flows(device: Device) -> bool:
    """Return whether a device has static groups, routes multicast, or floods a VXLAN to a group."""
    runs_pim = any(interface.pim for interface in device.routed.values())
    has_tunnel_group = any(tunnel.group for tunnel in device.tunnels.values())
    return runs_pim or has_tunnel_group or bool(device.static_groups or device.mld.static_groups)


def has_generous_limit(switch: SwitchChange, port: Port) -> bool:
    """Return whether the multicast storm control of a port leaves ample room at a unicast cluster's site."""
    limit = port.storm_control
    if limit is None or switch.inventory.cluster_uses_multicast:
        return False
    bundle = [other for other in switch.new.ports.values() if other.lag == (port.lag or port.name)]
    for member in (port, switch.new_lag_or_port(port), *bundle):
        if member.settings.get("multicast_limit_action", "trap") != "trap":
            return False
    files = (switch.pair.new, *switch.inventory.switches.values(), *switch.inventory.hosts)
    if any(_has_multicast_flows(file.device) for file in files):
        return False
    return limit.level >= _GENEROUS_LIMITS[limit.unit]


def _restrictions(switch: SwitchChange, before: Port, after: Port) -> Iterator[Finding]:
    """Report a new storm control level, and each changed flag that does not merely lift a restriction."""
    if after.storm_control is not None and after.storm_control != before.storm_control:
        reason = f"the packet rate on {before.name} is unknown, so storm control may drop traffic"
        changes = _lines(switch, before, after, "storm_control")
        if has_generous_limit(switch, after):
            yield switch.assumption(changes, _LITTLE_MULTICAST)
        else:
            yield from switch.unverified(changes, reason)
    for flag in PORT_FLAGS:
        old_value, new_value = getattr(before, flag.key), getattr(after, flag.key)
        is_lifted = bool(flag.restriction) and not new_value
        if old_value != new_value and not is_lifted:
            changes = _lines(switch, before, after, flag.key)
            yield from switch.unverified(changes, f"the {flag.noun} of {before.name} changes")


def _simulated_filter(switch: SwitchChange, changes: Sequence[SettingChange]) -> Iterator[Finding]:
    """Yield an assumption for each line of a filter that was simulated with the cluster's traffic."""
    for item in switch.unverified(changes, CLUSTER_ONLY):
        yield item.out_of_scope(AssumptionCode.CLUSTER_TRAFFIC_ONLY)


def _options(switch: SwitchChange, before: Port, after: Port) -> Iterator[Finding]:
    """Report the changes to a port that only the parser's free-form settings show."""
    name = before.name
    changes = switch.lines_about(name)
    has_unstored_lines = any(not change.setting.is_stored for change in changes)
    for key in _changed_options(before, after):
        if key in UNMODELLED and has_unstored_lines:
            continue  # The table of effects evaluates such lines.
        reason = PER_PORT.get(key, f"an unmodelled setting of {name} changes")
        yield from switch.unverified(changes, reason)


def _changed_options(before: Port, after: Port) -> list[str]:
    """Return the keys of the free-form settings that change, unless their effect is known."""
    differing_items = before.settings.items() ^ after.settings.items()
    keys = {key for key, _ in differing_items}
    keys -= _RESOLVED
    if after.mode == "trunk" and "negotiated_mode" in before.settings:
        keys.discard("negotiated_mode")  # Fixing a negotiated port as a trunk removes no VLAN.
    return sorted(keys)


def _unusual_mode(switch: SwitchChange, before: Port, after: Port) -> Iterator[Finding]:
    """Report a port that changes to or from a mode that is not modelled."""
    name = before.name
    if name not in switch.old.ports or name not in switch.new.ports:
        return
    old_mode, new_mode = switch.old.ports[name].mode, switch.new.ports[name].mode
    are_modelled = old_mode in _MODELLED_MODES and new_mode in _MODELLED_MODES
    if old_mode != new_mode and not are_modelled:
        reason = f"the port mode of {name} is not modelled"
        yield from switch.unverified(_lines(switch, before, after, "mode"), reason)


def _diverted_vlans(switch: SwitchChange) -> Iterator[Finding]:
    """Report the new VLAN interfaces on bridge ports, which receive the tagged frames before the bridge."""
    bridge_ports: set[str] = set()
    for bridge in switch.old.bridges.values():
        bridge_ports.update(bridge.ports)
    existing = {(interface.over, interface.vlan) for interface in switch.old.vlan_ifs.values()}
    for interface in switch.new.vlan_ifs.values():
        port, vlan = interface.over, interface.vlan
        if port in bridge_ports and (port, vlan) not in existing:
            reason = f"{interface.name} may take the frames of VLAN {vlan} from the bridge of {port}"
            yield from switch.unverified(switch.lines_about(interface.name), reason)


def _vlans(switch: SwitchChange) -> Iterator[Finding]:
    """Report the active VLANs that stay enabled, but get another private VLAN type or a lower MTU."""
    for number in sorted(switch.inventory.active_vlans):
        before, after = switch.old.vlans.get(number), switch.new.vlans.get(number)
        if before is None or after is None or after.is_down:
            continue
        if (before.private, before.primary) != (after.private, after.primary):
            reason = f"the private VLAN type of VLAN {number} changes"
        elif _may_lower_mtu(before, after):
            reason = f"the MTU of VLAN {number} may decrease"
        else:
            continue
        yield from switch.unverified(switch.lines_about(vlan_subject(number)), reason)


def _may_lower_mtu(before: Vlan, after: Vlan) -> bool:
    """Return whether the MTU of a VLAN may decrease. The worst case is assumed for an MTU that is not set."""
    if before.mtu == after.mtu:
        return False
    old_mtu = before.mtu or JUMBO
    new_mtu = after.mtu or 0
    return new_mtu < min(old_mtu, JUMBO)
