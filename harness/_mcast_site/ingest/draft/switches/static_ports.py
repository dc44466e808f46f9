"""Translates per-port settings (router ports, static groups, fast leave) to the ports of a draft."""

from collections.abc import Collection, Iterable, Mapping, Sequence

from _mcast_site.ingest.configs.base.ports import parse_port_list
from _mcast_site.ingest.configs.switches.interfaces import is_group
from _mcast_site.model.cabling import SwitchLinkEnd
from _mcast_site.model.devices import Device, Groups, Port
from _mcast_site.model.names import find_port
from ..attachment_points import AttachmentPoint
from ..hosts.bridges import connected_switches
from ..model import DraftLink, DraftNode, ScenarioValue

_LISTS = {"router_ports": "router_ports", "fast_leave_ports": "fast_leave_ports"}
_GROUPS = "static_groups"
Neighbours = Mapping[str, str]
"""Maps each port name of a switch to the name by which a scenario refers to the port.

The scenario uses the name of the port, of the port's LAG, or of the connected device.
"""
NO_NEIGHBOURS: Neighbours = {}


def neighbours(
    vlan: int | None,
    nodes: Iterable[tuple[DraftNode, str]],
    spots: Mapping[str, Sequence[AttachmentPoint]],
    ends: Iterable[SwitchLinkEnd],
    links: Iterable[DraftLink],
) -> dict[str, dict[str, str]]:
    """Return, for each switch, the devices connected to its ports in the cluster's VLAN.

    ``nodes`` pairs each node with the name of the device that is directly attached to the switch port.
    ``ends`` are the ends of the links between switches, and ``links`` are the links in the draft.
    """
    found: dict[str, dict[str, str]] = {}
    for node, name in nodes:
        places = spots[node.name] if node.bond else spots[node.name][:1]
        for place in places if node.vlan == vlan else ():
            if place.switch in connected_switches(node):
                _enter(found, place.switch, (place.port, place.lag), name)
    lacking = {frozenset(link.between) for link in links if link.vlans is not None and vlan not in link.vlans}
    for end in ends:
        if end.port is not None and frozenset((end.switch, end.other)) not in lacking:
            _enter(found, end.switch, (end.port,), end.other)
    return found


def per_port_settings(
    device: Device, groups: Groups, vlan: int | None, there: Neighbours
) -> dict[str, ScenarioValue]:
    """Return the per-port IGMP or MLD settings for the switch ports whose connected device is known."""
    settings = groups.snooping.in_vlan(vlan).settings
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
    """Return a switch's settings without the per-port entries for devices that are not in ``names``."""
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


def _enter(found: dict[str, dict[str, str]], switch: str, ports: Iterable[Port | None], name: str) -> None:
    for port in ports:
        for called in (port.name, port.lag, *port.members) if port is not None else ():
            found.setdefault(switch, {}).setdefault(called, name)


def _called(device: Device, ports: Iterable[str], there: Neighbours) -> tuple[str, ...]:
    known = (find_port(device, name) for name in ports if name)
    names = (there.get(port.name, "") for port in known if port is not None)
    return tuple(dict.fromkeys(name for name in names if name))
