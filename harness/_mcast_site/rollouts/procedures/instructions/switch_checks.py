"""The checks of a switch's operational state, which show that a change works and is not merely configured."""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace

from _mcast.text import join_names
from _mcast_site.changes.change_check.switches.multicast_settings import changed_multicast_keys
from _mcast_site.changes.needs.state import SiteState, link_addresses
from _mcast_site.changes.needs.switching import ActivePort
from _mcast_site.emit.effects import platform_of
from _mcast_site.emit.model import ChangeKind, OutageScope, StateCheck
from _mcast_site.ingest.draft.switches.settings import vlan_settings
from _mcast_site.ingest.site_network.hosts import Bundling
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.model.devices import Device, vlan_subject
from ..ordering.assessments import assessment_of
from ..ordering.switch_effects import applied_effects, switch_outages
from ..ordering.transients import port_vlans
from .model import CommandBlock, CommandKind
from .requirements import READ_BACK, PortRequirement, Requirement, SnoopingRequirement

_PARTIAL_LINES = "Each text may be a part of a longer line, and the spacing may differ."
_OTHER_QUERIER = "Another device may be the querier, so check only that the output names an elected querier."


def state_checks(name: str, before: SiteState, after: SiteState) -> Iterator[CommandBlock]:
    """Yield the checks that the table of effects lists for the changed settings of a switch."""
    old, new = before.switches[name], after.switches[name]
    ports: dict[str, set[str]] = {}
    subjects: dict[str, set[str]] = {}
    for effect in applied_effects(old, new):
        for check in effect.row.checks:
            ports.setdefault(check, set()).update(effect.ports)
            subjects.setdefault(check, set()).update(effect.subjects)
    if any(effect.row.interrupts is OutageScope.SWITCH for effect in applied_effects(old, new)):
        ports["link"] = ports["lag"] = set(new.ports)

    if "system mtu" in ports:
        yield from _blocks(new, "system mtu", READ_BACK, mtu=new.device.max_packet_size())
    for vlan in sorted(new.device.vlans.keys() - old.device.vlans.keys()):
        if vlan_subject(vlan) in subjects.get("vlan", ()) and new.has_vlan(vlan):
            yield from _blocks(new, "vlan", READ_BACK, vlan=vlan)
    yield from _port_blocks(name, ports, before, after)
    if "querier" in ports:
        yield from _multicast_blocks(old, new, after)


def _port_blocks(
    name: str, ports: Mapping[str, set[str]], before: SiteState, after: SiteState
) -> Iterator[CommandBlock]:
    """Yield the checks of the ports that must work after a step. ``ports`` holds those of each check."""
    new = after.switches[name]
    stopped = switch_outages(before, after).stopped
    for port in after.switching.ports.values():
        members = _members(port, name)
        if port.fault or not members:
            continue  # The other end may get its new settings only in a later step.
        is_up = PortRequirement(port=port.key, title=port.title_on(name), must_forward=False)
        forwards = replace(is_up, must_forward=True)
        if port.bundling is Bundling.LACP and ports.get("lag", set()).intersection(members):
            yield from _lag_blocks(new, new.group(members[0]).name, members, forwards)
        else:
            for member in sorted(ports.get("link", set()).intersection(members)):
                yield from _blocks(new, "link", is_up, port=member)
        # A link between switches may be blocked on purpose.
        if "forwarding" in ports and port.key in stopped and port.cards:
            yield from _blocks(new, "forwarding", forwards, port=new.group(members[0]).name)


def member_check(name: str, lag: str, state: SiteState) -> Iterator[CommandBlock]:
    """Yield the check that the members of a LAG are bundled, so that one of them may be shut down."""
    switch = state.switches[name]
    key = state.switching.key_of(name, lag)
    port = state.switching.ports.get(key)
    enabled = [member for member in switch.port(lag).members if switch.is_enabled(member)]
    members = _members(port, name) if port is not None else enabled
    note = "Repeat this command until its output is as shown, because the next lines shut a member down."
    forwards = PortRequirement(port=key, title=f"{lag} on {name}", must_forward=True)
    for block in _lag_blocks(switch, lag, members, forwards):
        yield replace(block, notes=(note, *block.notes))


def _members(port: ActivePort, name: str) -> list[str]:
    return [member for switch, member in port.members if switch == name]


def _lag_blocks(
    switch: SiteSwitch, lag: str, members: Sequence[str], required: Requirement
) -> list[CommandBlock]:
    """Return one block for a LAG, or one for each member if the command names the member."""
    blocks: dict[tuple[str, ...], CommandBlock] = {}
    for member in members:
        values = {"lag": lag, "number": _number(lag), "member": member, "slot": _number(member)}
        for block in _blocks(switch, "lag", required, members=join_names(members), **values):
            earlier = blocks.get(block.lines, block)
            expected = tuple(dict.fromkeys((*earlier.expected, *block.expected)))
            blocks[block.lines] = replace(block, expected=expected)
    return list(blocks.values())


def _number(name: str) -> str:
    """Return the name of an interface without its type, which a listing may abbreviate."""
    return re.sub(r"^\D+", "", name)


def _multicast_blocks(old: SiteSwitch, new: SiteSwitch, state: SiteState) -> Iterator[CommandBlock]:
    """Yield the checks of the querier and of the cluster's group in each VLAN whose IGMP settings change."""
    groups = _cluster_groups(new.name, state)
    for vlan in sorted({*new.device.vlans, *new.device.named, *groups}):
        keys = changed_multicast_keys(old.device, new.device, vlan)
        if all(key.startswith("mld.") for key in keys):
            continue
        queriers = [name for name, switch in state.switches.items() if _queries(switch.device, vlan)]
        queriers += [name for name, host in state.hosts.items() if host.querier_bridges]
        vlan_name = new.device.vlans[vlan].name if vlan in new.device.vlans else ""
        values = {"vlan": vlan, "vlan_name": vlan_name or vlan, "bridge": _bridge(new.device)}
        is_on_interface = any(svi.is_igmp_querier for svi in new.device.svis(vlan))
        # A global querier runs in all VLANs, most of which do not concern the cluster.
        is_relevant = vlan in state.setting.vlans or vlan in new.device.querier.vlans
        if new.name in queriers and is_relevant and not is_on_interface:
            required = SnoopingRequirement(vlan=vlan) if vlan in groups else READ_BACK
            for block in _blocks(new, "querier", required, **values):
                yield _with_querier_notes(block, new.device, queriers)
        snoops = new.device.snooping.in_vlan(vlan).state.is_on
        if snoops and queriers and vlan in groups:
            has_group = SnoopingRequirement(vlan=vlan, group=groups[vlan])
            yield from _blocks(new, "groups", has_group, group=groups[vlan], **values)


def _queries(device: Device, vlan: int) -> bool:
    return bool(vlan_settings(device, vlan).get("querier"))


def _bridge(device: Device) -> str:
    """Return the RouterOS bridge that runs the querier, or else the first bridge."""
    names = [name for name, bridge in device.bridges.items() if bridge.querier.is_on]
    return next(iter(names or device.bridges), "")


def _with_querier_notes(block: CommandBlock, device: Device, queriers: Collection[str]) -> CommandBlock:
    """Add the caveat of the platform's querier. Of several queriers, any may win the election."""
    platform = platform_of(device)
    ways = platform.ways(ChangeKind.QUERIER_ON) if platform else ()
    notes = [f"Note that {way.watch}." for way in ways[:1] if way.watch and "{" not in way.watch]
    if len(queriers) > 1 and block.expected:
        return replace(block, expected=(), notes=(_OTHER_QUERIER, *notes))
    return replace(block, notes=(*block.notes, *notes))


def _cluster_groups(name: str, state: SiteState) -> dict[int, str]:
    """Return the multicast group of a working cluster, by the VLAN in which a switch connects a node."""
    if not assessment_of(state).membership.is_whole:
        return {}
    groups = {}
    for node, config in state.running.items():
        if not (config.transport.needs_multicast and config.rings and "." in config.rings[0].group):
            continue
        host = state.hosts[node]
        address = next(iter(link_addresses(config, node).values()), None)
        assigned = host.find(address) if address else None
        for key, vlan in port_vlans(state, host, assigned.interface) if assigned else ():
            if state.switching.ports[key].switch == name:
                groups[vlan] = config.rings[0].group
    return groups


def _blocks(
    switch: SiteSwitch, check_name: str, required: Requirement, **values: object
) -> Iterator[CommandBlock]:
    """Yield the block for one of the platform's checks, or nothing if the platform lacks that check."""
    platform = platform_of(switch.device)
    check: StateCheck | None = platform.checks.get(check_name) if platform else None
    if check is None:
        return
    notes = [check.note.format_map(values)] if check.note else []
    if check.expected or check.unexpected:
        notes.append(_PARTIAL_LINES)
    yield CommandBlock(
        devices=(switch.name,),
        lines=(check.command.format_map(values),),
        kind=CommandKind.SWITCH,
        notes=tuple(notes),
        expected=tuple(text.format_map(values) for text in check.expected),
        unexpected=tuple(text.format_map(values) for text in check.unexpected),
        is_tested=check.verified,
        requirements=(required,),
    )
