"""Plan the switches that run their own spanning tree protocol in a lab, and reject those that cannot."""

from collections.abc import Iterable

from _mcast.scenario.profiles import DataPlane
from _mcast.scenario.sections.links import SpanningTree
from _mcast.scenario.sections.network import Network
from _mcast.scenario.sections.switch_tree import SwitchTree, TreeMode
from _mcast.scenario.sections.switches import Switch
from ..resolve.device_names import is_cable
from ..resolve.names import ErrorCollector, Loc, Names
from ..types.devices import PeerKind, PlanSwitch
from ..types.native_tree import NativeTree
from .network import PlannedNetwork

_LOC: Loc = ("network", "spanning_tree", "native")
_ROOT_PRIORITY, _DEFAULT_PRIORITY = 4096, 32768


def plan_native_trees(
    written: Network, names: Names, network: PlannedNetwork, errors: ErrorCollector
) -> tuple[NativeTree, ...]:
    """Return the settings of every switch if the spanning tree is native, and an empty tuple otherwise."""
    if network.tree is None or not network.tree.is_native:
        return ()
    assert isinstance(written.spanning_tree, SpanningTree)
    if "change_over" in written.spanning_tree.model_fields_set:
        errors.add(_LOC, 'a native spanning tree has no "change_over"; set the timers under "stp" instead')
    if network.bonds:
        errors.add(_LOC, "a native spanning tree cannot be combined with an active-backup bond")
    entries = _entries(written, names)
    trees = []
    for switch in network.switches:
        if is_cable(switch.name):
            continue
        entry = entries[switch.chassis]
        settings = entry.stp or SwitchTree()
        if obstacle := _obstacle(switch, settings):
            errors.add(_LOC, f"{switch.chassis} cannot run a native spanning tree, because {obstacle}")
            continue
        trees.append(
            NativeTree(
                switch=switch.name,
                is_rapid=settings.mode is TreeMode.RSTP,
                priority=_ROOT_PRIORITY if network.tree.starts_at(switch.name) else _DEFAULT_PRIORITY,
                forward_delay_s=settings.forward_delay,
                max_age_s=settings.max_age,
                auto_edge=settings.auto_edge,
                edge_ports=_edge_ports(switch, entry, settings),
            )
        )
    return tuple(trees)


def linux_bridges_with_stp(written: Network, names: Names, switches: Iterable[PlanSwitch]) -> set[str]:
    """Return the physical names of the Linux bridges whose settings enable the kernel's STP."""
    with_stp = {name for name, entry in _entries(written, names).items() if entry.lacks_edge_ports}
    return with_stp & {switch.chassis for switch in switches if switch.platform is DataPlane.LINUX_BRIDGE}


def _entries(written: Network, names: Names) -> dict[str, Switch]:
    entries: dict[str, Switch] = {}
    for _, name, entry in written.switch_entries():
        entries |= dict.fromkeys(names.several[name] if entry.count else (name,), entry)
    return entries


def _obstacle(switch: PlanSwitch, settings: SwitchTree) -> str:
    if switch.data_plane is DataPlane.EMULATED:
        return "it is emulated; use the profile linux-bridge or ovs"
    if switch.vlan is not None:
        return "it has VLANs, and a lab would run one instance for each"
    if switch.data_plane is DataPlane.LINUX_BRIDGE and settings.mode is TreeMode.RSTP:
        return "the Linux bridge has no RSTP; use the profile ovs"
    if not (4 <= settings.forward_delay <= 30 and 6 <= settings.max_age <= 2 * (settings.forward_delay - 1)):
        return (
            "IEEE 802.1D requires a forward_delay of 4s to 30s, and a max_age of 6s to 2 * forward_delay - 2s"
        )
    return ""


def _edge_ports(switch: PlanSwitch, entry: Switch, settings: SwitchTree) -> tuple[str, ...]:
    edges = []
    for port in switch.ports:
        named = entry.ports.get(port.label)
        is_default = port.peer_kind is not PeerKind.SWITCH and settings.portfast
        if is_default if named is None or named.portfast is None else named.portfast:
            edges.append(port.name)
    return tuple(edges)
