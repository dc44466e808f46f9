"""Selects the VLANs that a draft scenario must include in addition to the VLANs of the cluster nodes.

A Linux bridge shares one querier state between all its VLANs, so a querier in any VLAN that reaches the
bridge affects the cluster. Uplinks usually allow every VLAN, so the draft includes only one representative of
each set of equivalent VLANs.
"""

from collections.abc import Collection, Hashable, Iterator, Mapping, Sequence
from ipaddress import ip_address

from _mcast.net.addresses import try_parse
from _mcast_site.model.devices import Device
from _mcast_site.model.port_index import PortIndex, member_vlans, untagged_vlan
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from _mcast_site.model.vlan_ranges import format_ranges
from .hosts.vlan_bridges import HostBridge
from .model import DraftLink, ScenarioValue
from .switches.entries import SwitchTranscriber

MAX_UNGROUPED = 8
"""The maximum number of additional VLANs that a draft scenario lists individually.

Above this limit, equivalent VLANs are replaced by a single representative.
"""
_LABELS = frozenset({"name", "lines", "line", "address", "svi_unit"})


def configured_vlans(device: Device) -> set[int]:
    """Return the VLANs that a switch declares or has settings for."""
    with_svi = (interface.vlan for interface in device.routed.values() if interface.vlan)
    return {DEFAULT_VLAN, *device.vlans, *device.querier.vlans, *device.snooping.vlans, *with_svi}


def joined_vlans(index: PortIndex, links: Sequence[DraftLink]) -> Iterator[int]:
    """Yield the VLANs that are joined by a native VLAN mismatch between the two ends of a link."""
    for link in (link for link in links if all(link.ports)):
        untagged = {vlan for end in link.ends if (vlan := untagged_vlan(index.group(*end)))}
        yield from untagged if len(untagged) > 1 else ()


def bridged_vlans(
    index: PortIndex,
    switches: Mapping[str, SwitchTranscriber],
    bridges: Sequence[HostBridge],
    listed: Collection[int],
) -> dict[int, tuple[int, ...]]:
    """Return the additional VLANs that reach a host bridge, excluding the VLANs in ``listed``.

    Each returned VLAN maps to the equivalent VLANs that it represents in the draft scenario.
    """
    bridges = [bridge for bridge in bridges if bridge.uplink is not None]
    ends = [end for bridge in bridges for end in bridge.ends]
    if not ends or not switches:
        return {}
    candidates = set().union(*map(configured_vlans, index.devices.values())).difference(listed)
    if all(port for _, port in ends):
        allowed = {member_vlans(index.group(*end)) for end in ends}
        candidates = {vlan for vlan in candidates if any(vlan in numbers for numbers in allowed)}
    if len(candidates) <= MAX_UNGROUPED:
        return dict.fromkeys(sorted(candidates), ())
    ports = [index.port(name, port) for name, switch in switches.items() for port in switch.connected]
    ports += [bridge.uplink for bridge in bridges if bridge.uplink is not None]
    groups: dict[Hashable, list[tuple[int, int]]] = {}
    for vlan in candidates:
        entries = [switch.vlan(vlan) for switch in switches.values()]
        signature = (
            tuple(map(_without_labels, entries)),
            tuple(device.has_vlan(vlan) for device in index.devices.values()),
            tuple((vlan in member_vlans(port), vlan == untagged_vlan(port)) for port in ports),
            tuple(_without_labels(_settings_of(bridge, vlan)) for bridge in bridges),
        )
        groups.setdefault(signature, []).append((min(map(_querier_address, entries)), vlan))
    ordered = (sorted(group) for group in groups.values())  # the lowest address wins a querier election
    return dict(sorted((group[0][1], tuple(sorted(vlan for _, vlan in group[1:]))) for group in ordered))


def group_remarks(groups: Mapping[int, Sequence[int]]) -> Iterator[str]:
    """Yield a remark for each VLAN that stands in for other VLANs with the same settings in a
    draft scenario.
    """
    for vlan, others in groups.items():
        if others:
            yield f"VLAN {vlan} also represents these VLANs with the same settings: {format_ranges(others)}"


def _settings_of(bridge: HostBridge, vlan: int) -> ScenarioValue:
    vlans = bridge.switch.settings.get("vlans")
    return vlans.get(str(vlan), {}) if isinstance(vlans, Mapping) else {}


def _without_labels(value: ScenarioValue) -> Hashable:
    if isinstance(value, Mapping):
        return tuple((key, _without_labels(item)) for key, item in value.items() if key not in _LABELS)
    return repr(value)


def _querier_address(entry: Mapping[str, ScenarioValue]) -> int:
    querier = entry.get("querier")
    address = try_parse(ip_address, str(querier.get("address") if isinstance(querier, Mapping) else ""))
    return 1 << 32 if address is None else int(address)
