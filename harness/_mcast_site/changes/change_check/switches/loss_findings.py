"""Describe the removals that separate endpoints, and name the lines that are responsible for them."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict
from typing import NamedTuple

from _mcast.algorithms import group_by
from _mcast.secrets import redact
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.progress import quote
from _mcast_site.model.devices import Port, RoutedInterface, Vlan, vlan_subject
from _mcast_site.model.port_index import member_vlans, untagged_vlan
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from _mcast_site.model.vlan_ranges import format_vlans
from _mcast_site.model.vlan_ranges import vlans as listed_vlans
from ..blame import Culprit
from ..line_diff import SettingChange
from ..losses import ConnectivityLoss, Finding, PossibleLoss, PrunedVlans, ReplacedVlans
from .change import SwitchChange
from .fabric import is_enabled
from .multicast_settings import has_same_multicast
from .reachability import Endpoint, Removal, RemovalOutcome

_VLAN_KEYS = ("mode", "vlan", "native", "vlans")
_DOUBTS = {
    RemovalOutcome.UNKNOWN_HOSTS: (
        "the configurations do not show whether a host depends on this; describe the ports that are in use, "
        "describe the others as spare, and declare the VLANs"
    ),
    RemovalOutcome.UNKNOWN_PEERS: (
        "no other port is known in this VLAN, so the files do not show who depends on it"
    ),
    RemovalOutcome.DETOUR: "the remaining link may have a filter or a smaller MTU, or may be blocked",
    RemovalOutcome.REDUNDANT: "the spanning tree is assumed to enable another link",
    RemovalOutcome.DRAINED: "only the leg on its MLAG peer remains, so the MLAG loses its redundancy",
    RemovalOutcome.RENUMBERED: "the new VLAN is not declared, or has other ports or settings",
}


class _GroupKey(NamedTuple):
    """The fields that the removals of one finding share."""

    switch: str
    port: str
    address: str
    outcome: RemovalOutcome


class _Cause(NamedTuple):
    """The effect of a change as a predicate, and the keys of the settings whose lines are responsible."""

    effect: str
    keys: tuple[str, ...]


def loss_findings(removals: Iterable[Removal], switches: Mapping[str, SwitchChange]) -> Iterator[Finding]:
    """Yield one finding for each port, address or switch that a change removes VLANs from."""
    grouped = group_by(removals, lambda each: _GroupKey(each.switch, each.port, each.address, each.outcome))

    yield from _removed_switches(grouped, switches)
    for key, group in grouped.items():
        if switches[key.switch].pair.is_removed:
            continue
        # That another link takes over some VLANs is not worth reporting if the port loses other VLANs.
        is_replaced = key.outcome in {RemovalOutcome.REDUNDANT, RemovalOutcome.DRAINED}
        loses_other_vlans = key._replace(outcome=RemovalOutcome.LOST) in grouped
        if is_replaced and loses_other_vlans:
            continue
        yield from _findings(group, switches)


def _removed_switches(
    grouped: Mapping[_GroupKey, Sequence[Removal]], switches: Mapping[str, SwitchChange]
) -> Iterator[ConnectivityLoss]:
    """Yield one loss for each switch without a file, rather than one for each of its ports."""
    for name, switch in switches.items():
        file = switch.pair.removed_file
        if file is None:
            continue
        lost: list[Removal] = []
        for key, group in grouped.items():
            if key.switch == name and key.outcome is RemovalOutcome.LOST:
                lost += group
        if lost:
            change = "removed" if file.configurations else "changed"  # An empty file still exists.
            yield ConnectivityLoss(
                device=name,
                reason=f"{name} has no configuration after the change, because its file is missing or empty",
                cut_off=_labels(lost, switches),
                responsible=(Culprit(file=str(file.path), line=0, change=change),),
            )


def _findings(removals: Sequence[Removal], switches: Mapping[str, SwitchChange]) -> Iterator[Finding]:
    """Report the removals that concern one port, address or switch and have the same outcome."""
    first = removals[0]
    switch, port, outcome = switches[first.switch], first.port, first.outcome
    vlans: list[int] = []
    for removal in removals:
        vlans += removal.vlans
    vlans.sort()
    if port:
        reason, changes = _port_cause(switch, port, vlans)
    elif first.address:
        interface = switch.old_addresses[first.address]
        port = interface.name
        reason, changes = address_cause(switch, first.address, interface)
    else:
        reason, changes = _vlan_cause(switch, vlans)

    if outcome is RemovalOutcome.LOST:
        kind = PrunedVlans if _is_pruned(switch, first.port, vlans) else ConnectivityLoss
        if kind is PrunedVlans and _is_replaced(switch, port):
            kind = ReplacedVlans
        yield kind(
            device=switch.name,
            port=port,
            vlans=tuple(vlans),
            reason=reason,
            cut_off=_labels(removals, switches),
            responsible=switch.culprits(changes),
            address="" if first.port else first.address,
        )
        return
    if outcome is RemovalOutcome.RENUMBERED and _keeps_settings(switch, port, vlans[0]):
        return
    reason = f"{reason}; {_DOUBTS[outcome]}"
    if outcome in {RemovalOutcome.UNKNOWN_HOSTS, RemovalOutcome.UNKNOWN_PEERS}:
        loss = ConnectivityLoss(device=switch.name, port=port, vlans=tuple(vlans), reason=reason)
        yield from (PossibleLoss(**asdict(item), loss=loss) for item in switch.unverified(changes, reason))
        return
    is_drained = outcome is RemovalOutcome.DRAINED
    for item in switch.unverified(changes, reason, is_lost_redundancy=is_drained):
        if outcome is RemovalOutcome.REDUNDANT:
            yield item.out_of_scope()
        else:
            yield item


def _is_pruned(switch: SwitchChange, name: str, vlans: Sequence[int]) -> bool:
    """Return whether a port is a trunk whose VLAN list loses some VLANs and keeps others."""
    port = switch.new_ports.get(name)
    if port is None or port.mode != "trunk":
        return False
    carried = member_vlans(port)
    return bool(carried) and carried.isdisjoint(vlans)


def _is_replaced(switch: SwitchChange, name: str) -> bool:
    """Return whether a trunk keeps its description, but none of its VLANs."""
    old, new = switch.old_ports.get(name), switch.new_ports[name]
    if old is None or old.description != new.description:
        return False
    return len(member_vlans(old)) > 1 and member_vlans(old).isdisjoint(member_vlans(new))


def _keeps_settings(switch: SwitchChange, port: str, vlan: int) -> bool:
    """Return whether the VLAN that a port moves to is new, and configured like the port's old VLAN."""
    new_group = switch.new_lag_or_port(switch.new_ports[port])
    new_vlan = untagged_vlan(new_group)
    if new_vlan is None or not has_same_multicast(switch.old, vlan, switch.new, new_vlan):
        return False
    if not switch.new.has_vlan(new_vlan):
        return False  # the configuration does not show that the VLAN exists
    vlans_in_use = {untagged_vlan(old_port) for old_port in switch.old_ports.values()}
    if new_vlan == DEFAULT_VLAN or new_vlan in vlans_in_use:
        return False  # two networks merge
    added_traits = _vlan_traits(switch.pair.new, new_vlan) - _vlan_traits(switch.pair.old, vlan)
    return not added_traits


def _vlan_traits(configuration: Configuration, number: int) -> set[object]:
    """Return the type and the MTU of a VLAN, and the unstored statements that configure it or list it."""
    vlan = configuration.device.vlans.get(number, Vlan(number=number))
    traits: set[object] = {(vlan.private, vlan.mtu)}
    for clause, subjects in configuration.coverage.unstored_statements():
        keywords, _, last_word = clause.text.rpartition(" ")
        if vlan_subject(number) in subjects:
            traits.add(clause.text)
        elif "vlan" in keywords:
            # A statement such as "ip arp inspection vlan 10,20" is compared without its list.
            listed = listed_vlans(last_word) or ()
            if number in listed:
                traits.add(keywords)
    return traits


def _port_cause(switch: SwitchChange, name: str, vlans: Sequence[int]) -> tuple[str, list[SettingChange]]:
    """Return a description of the change to a port, and the lines that make the change."""
    before = switch.old_ports[name]
    new_port = switch.new_ports.get(name, Port(name=name, is_down=True))
    after = switch.new_lag_or_port(new_port)  # A port that joins a LAG gets the LAG's settings.

    changes: list[SettingChange] = []
    is_up = is_enabled(switch.new_ports, name) and is_enabled(switch.new_ports, after.name)
    cause = _whole_port_cause(before, after, is_down=not is_up, is_configured=bool(new_port.lines))
    if cause is None:
        changes = switch.lines_removing(name, set(vlans))
        keys = _vlan_keys(before, after, joins_lag=after is not new_port, has_removed_lines=bool(changes))
        cause = _Cause(_vlan_effect(before, after, vlans), keys=keys)

    part_names = _with_members(switch, before)
    old_parts = [switch.old_ports[part] for part in part_names]
    new_parts = [switch.new_ports[part] for part in part_names if part in switch.new_ports]
    changes += switch.lines_setting(old_parts, [after, *new_parts], cause.keys)

    # If none of these settings has a changed line, the search widens to the port, and then to its VLANs.
    if not changes:
        changes = switch.lines_about(*part_names)
    if not changes:
        changes = switch.lines_about_vlans(vlans)  # such as a trunk group of the VLAN
    label = f"port {name}" if name[0].isdigit() else name
    return f"{label} on {switch.name} {cause.effect}", changes


def _with_members(switch: SwitchChange, port: Port) -> list[str]:
    """Return the name of a port or LAG, followed by those of its known members before the change."""
    members = [member for member in port.members if member in switch.old_ports]
    return [port.name, *members]


def _whole_port_cause(before: Port, after: Port, *, is_down: bool, is_configured: bool) -> _Cause | None:
    """Return the change that takes a whole port out of service, or None if only its VLANs change."""
    if is_down and not is_configured:
        return _Cause("is removed", keys=("port", "members", *_VLAN_KEYS))
    if is_down:
        return _Cause("is shut down", keys=("state",))
    if before.members and not after.members:
        return _Cause("loses all its members", keys=("members",))
    if not member_vlans(after) and after.mode != "trunk":
        return _Cause("is no longer a switch port", keys=("mode", "port", "members"))
    becomes_passive = after.lacp == "passive" and before.lacp != "passive"
    if before.bundling != after.bundling or becomes_passive:
        effect = "changes its link aggregation, but the other end does not"
        return _Cause(effect, keys=("lacp", "members", "mode"))
    return None


def _vlan_keys(before: Port, after: Port, *, joins_lag: bool, has_removed_lines: bool) -> tuple[str, ...]:
    """Return the settings whose lines are responsible if a port loses some of its VLANs."""
    if joins_lag:
        return ("members", "mode")
    only_list_changes = before.mode == after.mode == "trunk" and before.native == after.native
    if not only_list_changes:
        return _VLAN_KEYS
    # The removed lines of a VLAN list are more precise than its last line, which the parser records.
    return () if has_removed_lines else ("vlans",)


def _vlan_effect(before: Port, after: Port, vlans: Sequence[int]) -> str:
    """Describe how a port that stays in service loses some VLANs, as the predicate of a sentence."""
    if before.bridge != after.bridge:
        return f"moves to bridge {after.bridge}" if after.bridge else f"leaves bridge {before.bridge}"
    if before.mode == after.mode == "access" and before.vlan != after.vlan:
        return f"moves from VLAN {before.vlan} to VLAN {after.vlan}"

    effects = []
    carried_vlans = member_vlans(after)
    removed = [vlan for vlan in vlans if vlan not in carried_vlans]
    if removed:
        effects.append(f"no longer carries {format_vlans(removed)}")
    retagged = [vlan for vlan in vlans if vlan in carried_vlans]
    old_untagged, new_untagged = untagged_vlan(before), untagged_vlan(after)
    if old_untagged in retagged:
        effects.append(f"now sends VLAN {old_untagged} tagged")
    if new_untagged in retagged:
        effects.append(f"now sends VLAN {new_untagged} untagged")
    return " and ".join(effects)


def address_cause(
    switch: SwitchChange, address: str, before: RoutedInterface
) -> tuple[str, list[SettingChange]]:
    """Return a description of the change to an address of a switch, and the lines that make the change."""
    after = switch.new_addresses.get(address)
    if after is None:
        # No interface has the address any more, so the interface with the same name shows why.
        new_interfaces = switch.new.management | switch.new.routed
        after = new_interfaces.get(before.name)

    if after is None:
        cause = _Cause(f"loses the address {address}", keys=("port", "address"))
    elif after.is_down:
        cause = _Cause(f"goes down, so {address} is unreachable", keys=("state",))
    elif address in switch.new_addresses:
        cause = _Cause(f"no longer serves {address} on the same network", keys=("port", "address"))
    else:
        cause = _Cause(f"loses the address {address}", keys=("address",))

    new_versions = [] if after is None else [after]
    changes = switch.lines_setting([before], new_versions, cause.keys) or switch.lines_about(before.subject)
    return f"{before.name} on {switch.name} {cause.effect}", changes


def _vlan_cause(switch: SwitchChange, vlans: Sequence[int]) -> tuple[str, list[SettingChange]]:
    """Return a description of the change to some VLANs of a switch, and the lines that make the change."""
    before = [switch.old.vlans[number] for number in vlans if number in switch.old.vlans]
    after = [switch.new.vlans[number] for number in vlans if number in switch.new.vlans]
    is_suspended = any("state" in vlan.lines for vlan in after)
    if is_suspended:
        cause = _Cause(f"suspends {format_vlans(vlans)}", keys=("state",))
    else:
        cause = _Cause(f"no longer has {format_vlans(vlans)}", keys=("vlan",))

    changes = switch.lines_setting(before, after, cause.keys)
    # If that setting has no changed line, the search widens to the VLANs, and then to the whole switch.
    if not changes:
        changes = switch.lines_about_vlans(vlans)
    if not changes:
        changes = switch.lines_setting([switch.old], [switch.new], ("lists_vlans",))
    return f"{switch.name} {cause.effect}", changes


def _labels(removals: Sequence[Removal], switches: Mapping[str, SwitchChange]) -> tuple[str, ...]:
    """Return the distinct names of the endpoints that some removals cut off."""
    endpoints: list[Endpoint] = []
    for removal in removals:
        endpoints += removal.cut_off
    distinct_endpoints = dict.fromkeys(endpoints)
    labels = [_label(endpoint, switches[endpoint.switch]) for endpoint in distinct_endpoints]
    # The endpoints of a trunk differ only in their tags, and so have the same label.
    return tuple(dict.fromkeys(labels))


def _label(endpoint: Endpoint, switch: SwitchChange) -> str:
    """Return the name of an endpoint: its description and its port, or its address."""
    if not endpoint.port:
        name = endpoint.address or "VXLAN"
        return f"{name} on {switch.name}"
    description = quote(redact(switch.old_ports[endpoint.port].description))
    location = f"{switch.name}:{endpoint.port}"
    return f"{description} ({location})" if description else location
