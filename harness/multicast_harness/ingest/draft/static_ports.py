"""Translates per-port settings (router ports, static groups, fast leave) to the ports of a draft."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping

from multicast_harness.ingest.configs.base.model import Device, Groups
from multicast_harness.ingest.configs.base.ports import parse_port_list
from multicast_harness.ingest.configs.switches.interfaces import is_group
from multicast_harness.ingest.draft.model import ScenarioValue
from multicast_harness.ingest.draft.names import find_port

_LISTS = {"router_ports": "router_ports", "fast_leave_ports": "fast_leave_ports"}
_GROUPS = "static_groups"
Neighbours = Mapping[str, str]
"""Maps the port names of a switch to the names that a scenario uses: a port, its LAG or its neighbour."""
NO_NEIGHBOURS: Neighbours = {}


def per_port_settings(
    device: Device, groups: Groups, vlan: int | None, there: Neighbours
) -> dict[str, ScenarioValue]:
    """Return the IGMP or MLD settings of the ports that have a known neighbour."""
    of_vlan = groups.snooping.vlans.get(vlan) if vlan is not None else None
    settings = {**groups.snooping.settings, **(of_vlan.settings if of_vlan is not None else {})}
    found: dict[str, ScenarioValue] = {}
    for name, key in _LISTS.items():
        text = str(settings.get(name, ""))
        if names := _called(device, parse_port_list(text) or text.split(", "), there):
            found[key] = names
    entered: dict[str, tuple[str, ...]] = {}
    for entry in groups.static_groups:
        names = _called(device, entry.ports, there) if entry.vlan in {vlan, None} else ()
        if names and is_group(entry.group):
            group = entry.group.lower()
            entered[group] = tuple(dict.fromkeys((*entered.get(group, ()), *names)))
    return found | ({_GROUPS: entered} if entered else {})


def restrict_to_devices(
    settings: Mapping[str, ScenarioValue], names: Collection[str]
) -> dict[str, ScenarioValue]:
    """Return the settings without the per-port entries for devices that are not in ``names``."""
    found: dict[str, ScenarioValue] = {}
    for key, value in settings.items():
        kept = value
        if key in _LISTS.values() and isinstance(value, tuple):
            kept = tuple(name for name in value if name in names)
        elif isinstance(value, Mapping):
            kept = restrict_to_devices(value, names)
            if key == _GROUPS:
                groups = {group: _among(ports, names) for group, ports in value.items()}
                kept = {group: ports for group, ports in groups.items() if ports}
        if kept or not value:
            found[key] = kept
    return found


def _among(ports: ScenarioValue, names: Collection[str]) -> tuple[ScenarioValue, ...]:
    return tuple(name for name in ports if name in names) if isinstance(ports, tuple) else ()


def _called(device: Device, ports: Iterable[str], there: Neighbours) -> tuple[str, ...]:
    known = (find_port(device, name) for name in ports if name)
    names = (there.get(port.name, "") for port in known if port is not None)
    return tuple(dict.fromkeys(name for name in names if name))
