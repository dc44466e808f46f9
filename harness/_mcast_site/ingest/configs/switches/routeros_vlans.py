"""Converts RouterOS bridge settings to the per-VLAN settings used for other switches.

The settings of a bridge apply to all its VLANs and to both IGMP and MLD. Its querier sends untagged queries,
which reach only the bridge's own VLAN.
"""

from collections.abc import Iterable
from copy import deepcopy
from dataclasses import replace

from _mcast_site.model.devices import Bridge, Device, Feature, Settings, State
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from _mcast_site.model.vlan_ranges import vlans
from .interfaces import add_ports
from .routeros_tables import MenuTables

_QUERIER_SETTINGS = {
    "igmp_version": "version",
    "query_interval": "interval",
    "max_response": "max_response",
    "other_querier_interval": "other_querier_interval",
    "startup_interval": "startup_interval",
    "startup_count": "startup_count",
    "last_member_interval": "last_member_interval",
}
_SNOOPING_SETTINGS = {"membership_interval": "membership_interval"}


def apply_bridge_settings(device: Device, found: MenuTables) -> None:
    """Derive the snooping and querier settings from the bridges, per VLAN if a bridge is VLAN-aware."""
    bridges = tuple(device.bridges.values())
    device.snooping.state = _common({bridge.snooping for bridge in bridges})
    device.querier.state = _common({bridge.querier for bridge in bridges})
    if len(bridges) == 1:
        device.snooping.settings.update(_named(bridges[0].settings, _SNOOPING_SETTINGS))
        device.querier.settings.update(_named(bridges[0].settings, _QUERIER_SETTINGS))
    for bridge in bridges:
        permanent = [
            port for port, options in bridge.port_options.items() if options.get("router") == "permanent"
        ]
        if permanent:
            add_ports(device.snooping.settings, "router_ports", permanent)
    own = {row.get("name"): row.get("pvid") for row in found.of("interface bridge")}
    for bridge in bridges:
        if bridge.vlan_aware:
            for vlan in _vlans_of(bridge, found):
                _in_vlan(
                    device, bridge, vlan, is_own=str(vlan) == (own.get(bridge.name) or str(DEFAULT_VLAN))
                )
    if any(bridge.snooping.is_on for bridge in bridges):
        device.mld.snooping, device.mld.querier = deepcopy(device.snooping), deepcopy(device.querier)
        for querier in (device.mld.querier, *device.mld.querier.vlans.values()):
            querier.settings.pop("version", None)
        if len(bridges) == 1 and "mld_version" in bridges[0].settings:
            device.mld.querier.settings["version"] = bridges[0].settings["mld_version"]


def with_bridge_of(device: Device, ports: Iterable[str]) -> Device:
    """Return a switch with the multicast settings of the one bridge that contains all of the given ports.

    A bridge without VLAN filtering has no VLAN that could hold its settings. The switch is returned unchanged
    for the ports of a separate bridge, because the commands of a fix address the main bridge.
    """
    if len(device.bridges) < 2:
        return device
    known = device.ports | device.lags
    members = [known[name] for name in ports if name in known and known[name].bridge in device.bridges]
    if not members or any("separate_bridge" in port.settings for port in members):
        return device
    return with_only_bridge(device, members[0].bridge)


def with_only_bridge(device: Device, name: str) -> Device:
    """Return a switch with the multicast settings of one of its bridges, unless that bridge has VLANs."""
    bridge = device.bridges.get(name)
    if bridge is None or bridge.vlan_aware or len(device.bridges) < 2:
        return device
    mld = replace(device.mld, snooping=Feature(), querier=Feature())
    narrowed = replace(device, bridges={bridge.name: bridge}, snooping=Feature(), querier=Feature(), mld=mld)
    apply_bridge_settings(narrowed, MenuTables())
    return narrowed


def _common(states: set[State]) -> State:
    """Return the snooping or querier state that all bridges share, or ``BY_BRIDGE`` if they differ.

    If the device has no bridge, snooping and the querier are off.
    """
    if len(states) > 1:
        return State.BY_BRIDGE
    return states.pop() if states else State.DEFAULT_DISABLED


def _vlans_of(bridge: Bridge, found: MenuTables) -> set[int]:
    rows = (*found.of("interface bridge vlan"), *found.of("interface bridge port"))
    texts = {row.get("vlan-ids", "pvid") for row in rows if row.get("bridge") == bridge.name}
    return {number for text in texts for number in vlans(text) or ()}


def _in_vlan(device: Device, bridge: Bridge, vlan: int, *, is_own: bool) -> None:
    if device.snooping.state is State.BY_BRIDGE:
        device.snooping.of(vlan).state = bridge.snooping
        device.snooping.of(vlan).settings.update(_named(bridge.settings, _SNOOPING_SETTINGS))
    asks = bridge.querier is State.ENABLED
    if asks and not is_own:
        device.querier.of(vlan).state = State.DISABLED
    elif device.querier.state is State.BY_BRIDGE:
        device.querier.of(vlan).state = bridge.querier
        device.querier.of(vlan).settings.update(_named(bridge.settings, _QUERIER_SETTINGS) if asks else {})


def _named(settings: Settings, names: dict[str, str]) -> Settings:
    return {name: settings[key] for key, name in names.items() if isinstance(settings.get(key), int | float)}
