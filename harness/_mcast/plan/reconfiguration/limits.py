"""Reject the changes that a ``configure`` step cannot make. All functions raise ScenarioError."""

from collections.abc import Hashable, Iterator, Sequence

from _mcast.errors import Problem, ScenarioError
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.network_changes import ValueChange, step_tree
from _mcast.scenario.profiles import DataPlane
from _mcast.scenario.sections.links import SpanningTree
from _mcast.scenario.source import Mapping, Node, closest, entries_of, find
from ..resolve.device_names import is_cable
from ..topology.network import PlannedNetwork
from ..topology.ports import Place
from ..types.devices import PlanSwitch
from ..types.live_ports import address_only_interfaces, by_interface

_FIXED_KEYS = frozenset({"profile", "emulated", "count", "real", "vlan_snooping", "vlan_aware", "bond"})
"""The switch settings that determine which devices a lab builds."""
_KINDS = {"switches": "switch", "bridges": "bridge", "nodes": "node", "routers": "router"}
_USE_VARIANTS = "use one variant for each configuration"


def check_scenario(variant: LoadedVariant) -> None:
    """Reject a scenario whose network cannot be changed at all."""
    network = variant.scenario.network
    features = {
        "VXLANs": bool(network.vxlans),
        "a native spanning tree": isinstance(network.spanning_tree, SpanningTree)
        and network.spanning_tree.native,
        "a real switch": any(switch.real for switch in network.switches.values()),
    }
    index = next(index for index, step in enumerate(variant.scenario.timeline) if step.configure is not None)
    position = step_tree(variant, index).where
    problems = []
    for feature, is_used in features.items():
        if is_used:
            message = f"a configure step is not supported in a network with {feature}; {_USE_VARIANTS}"
            problems.append(position.problem(message))
    _raise_if_any(problems)


def check_written_change(network: Node, changes: Mapping, values: Sequence[ValueChange]) -> None:
    """Reject a step that names an unknown device, or that changes a fixed setting of a switch."""
    _raise_if_any(list(_unknown_devices(network, changes)))
    problems = []
    for path in dict.fromkeys(value.path[:3] for value in values):
        if path[0] in {"switches", "bridges"} and path[-1] in _FIXED_KEYS:
            message = f'a configure step cannot change "{path[-1]}"; {_USE_VARIANTS}'
            problems.append(find(changes, path, key=True).problem(message))
    _raise_if_any(problems)


def _unknown_devices(network: Node, changes: Mapping) -> Iterator[Problem]:
    for section, kind in _KINDS.items():
        known = entries_of(network, section)
        for name, change in entries_of(changes, section).items():
            if name not in known:
                yield find(changes, (section, name), key=True).problem(_unknown(kind, name, list(known)))
                continue
            nics = entries_of(known[name], "nics")
            for nic in entries_of(change, "nics"):
                if nic not in nics:
                    position = find(changes, (section, name, "nics", nic), key=True)
                    yield position.problem(_unknown("interface", nic, list(nics)))


def _unknown(kind: str, name: str, known: Sequence[str]) -> str:
    hint = closest(name, known) or f"; available: {', '.join(known) or 'none'}"
    return f'a configure step can change only entries of the network, which has no {kind} "{name}"{hint}'


def check_planned_change(before: PlannedNetwork, after: PlannedNetwork, changes: Mapping) -> None:
    """Reject a step whose effect reaches a device that a lab cannot change."""
    messages = list(_changed_direct_cables(before, after))
    if not messages:
        messages += _changed_native_switches(before, after)
        messages += _changed_bridge_bonds(before, after)
        messages += _changed_linux_links(before, after)
    _raise_if_any([changes.where.problem(message) for message in messages])


def _changed_direct_cables(before: PlannedNetwork, after: PlannedNetwork) -> Iterator[str]:
    old, new = ({switch.name for switch in network.switches} for network in (before, after))
    for name in filter(is_cable, old ^ new):
        yield f"a configure step cannot add or remove the direct cable {name}; {_USE_VARIANTS}"


def _changed_native_switches(before: PlannedNetwork, after: PlannedNetwork) -> Iterator[str]:
    for old, new in zip(before.switches, after.switches, strict=True):
        if old.data_plane is DataPlane.OPENVSWITCH:
            kind, remedy = "an Open vSwitch switch", 'add "emulated: on"'
        elif old.querier_group:
            kind = "a bridge whose VLANs share one querier state"
            remedy = f'{_USE_VARIANTS}, or set "vlan_snooping: on" if your bridge has that option'
        else:
            continue
        if _essentials(old) != _essentials(new):
            problem = f"this step changes the settings or links of {old.chassis}"
            yield f"{problem}, which is not supported for {kind}; {remedy}"


def _essentials(switch: PlanSwitch) -> Hashable:
    ports = tuple((port.name, port.mtu, port.tagged, port.up) for port in switch.ports)
    return switch.address, switch.mtu, switch.behaviour, switch.filters, ports


def _changed_bridge_bonds(before: PlannedNetwork, after: PlannedNetwork) -> Iterator[str]:
    old, new = _bridge_bond_links(before), _bridge_bond_links(after)
    for bond, _, _ in old ^ new:
        yield f"a configure step cannot change the VLANs of the active-backup bond {bond}; {_USE_VARIANTS}"


def _bridge_bond_links(network: PlannedNetwork) -> set[tuple[str, Place, Place]]:
    found: set[tuple[str, Place, Place]] = set()
    for bond in network.bonds:
        if bond.stem is not None:
            found.update((bond.device.chassis, link.a, link.b) for link in bond.links)
    return found


def _changed_linux_links(before: PlannedNetwork, after: PlannedNetwork) -> Iterator[str]:
    """Find the interfaces that a lab would have to connect in two different ways."""
    old, new = before.wiring.live_ports, after.wiring.live_ports
    changed = by_interface(old).keys() ^ by_interface(new).keys()
    changed |= address_only_interfaces(old) ^ address_only_interfaces(new)
    for name in changed:
        yield (
            f'this step changes the kind of port of {name}, which has "linux" commands; set "managed: off", '
            "and connect each adapter to a port or port-channel member of its own"
        )


def _raise_if_any(problems: Sequence[Problem]) -> None:
    if problems:
        raise ScenarioError(tuple(problems))
