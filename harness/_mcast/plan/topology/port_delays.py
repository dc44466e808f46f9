"""Resolve the ``stp`` and ``portfast`` settings to port delays and spanning tree timers."""

from collections import defaultdict
from collections.abc import Collection, Sequence
from dataclasses import replace

from _mcast.config.tree_timers import port_delay_s
from _mcast.scenario.profiles import DataPlane
from _mcast.scenario.sections.switch_ports import SwitchPort
from _mcast.scenario.sections.switch_tree import SwitchTree, TreeMode, is_rapid_link
from ..resolve.device_names import chassis_of
from ..resolve.names import ErrorCollector, Loc
from ..resolve.reachability import adjacency_lists, breadth_first_search
from ..types.devices import PeerKind, PlanSwitch, Port, PortDelay
from ..types.live_ports import LivePort
from .bonds import HOST_PORT
from .numbering import NumberedDevices
from .ports import NetworkWiring, Place
from .spanning_tree import TreeSettings

_DEFAULT_TREE = SwitchTree()
_RESTART_SETTING = "the bridge has restarted its STP"


class PortDelays:
    """The spanning tree settings of a network's switches and ports. ``vxlans`` names the overlays."""

    def __init__(
        self, devices: NumberedDevices, wiring: NetworkWiring, vxlans: Collection[str], errors: ErrorCollector
    ) -> None:
        self._wiring = wiring
        self._errors = errors
        self._entries = {chassis_of(device.name): written for device, written in devices.switches}
        self._locs = {chassis_of(device.name): device.loc for device, _ in devices.switches}
        self._trees = {name: entry.stp for name, entry in self._entries.items() if entry.stp is not None}
        bridges = {name for name, loc in self._locs.items() if loc[1] == "bridges"}
        self._silent = bridges.union(vxlans).difference(self._trees)
        """The bridges and overlays that send no BPDUs."""
        self._portfast: dict[Place, bool] = {}
        for place in wiring.port_fields:
            if (named := self._named(place)) is not None and named.portfast is not None:
                self._portfast[place] = self._entries[chassis_of(place[0])].is_edge_port(named)

    def _named(self, place: Place) -> SwitchPort | None:
        entry = self._entries.get(chassis_of(place[0]))
        label = self._wiring.port_fields.get(place, {}).get("label")
        return entry.ports.get(label) if entry is not None and label else None

    def refine_tree(self, settings: TreeSettings, *, has_change_over: bool) -> TreeSettings:
        """Return the settings with the links that the tree ignores, and with the timers of the switches."""
        if settings.is_native or not (self._trees or self._portfast):
            return settings
        settings = replace(settings, host_links=self._find_host_links())
        if has_change_over or not self._trees:
            return settings
        timers = {name: self._trees.get(name, _DEFAULT_TREE) for name in self._entries}
        members = [tree for name, tree in timers.items() if name not in self._silent]
        longest_s = 0.0
        if any(tree.mode is TreeMode.STP for tree in members):
            longest_s = max(tree.max_age + port_delay_s(tree.forward_delay) for tree in members)
        edge_ports = frozenset(place for place, is_edge in self._portfast.items() if is_edge)
        return replace(settings, timers=timers, edge_ports=edge_ports, change_over_s=longest_s)

    def _find_host_links(self) -> frozenset[Place]:
        """Return both ends of each link from a port with explicit settings to bridges that send no BPDUs.

        A bridge with a second uplink does not count, because it forwards BPDUs between its uplinks.
        """
        exits: dict[str, dict[Place, str]] = defaultdict(dict)
        for link, _ in self._wiring.links:
            exits[link.a[0]][link.a], exits[link.b[0]][link.b] = link.b[0], link.a[0]
        found: set[Place] = set()
        for link, _ in self._wiring.links:
            for port, peer in ((link.a, link.b), (link.b, link.a)):
                is_explicit = port in self._portfast or chassis_of(port[0]) in self._trees
                if is_explicit and self._is_only_uplink(peer, exits):
                    found.update((port, peer))
        return frozenset(found)

    def _is_only_uplink(self, uplink: Place, exits: dict[str, dict[Place, str]]) -> bool:
        def neighbours(name: str) -> list[str]:
            if chassis_of(name) not in self._silent:
                return []
            return [peer for port, peer in exits[name].items() if port != uplink]

        return self._silent.issuperset(map(chassis_of, breadth_first_search(uplink[0], neighbours)))

    def apply(self, switches: Sequence[PlanSwitch], tree: TreeSettings | None) -> tuple[PlanSwitch, ...]:
        """Return the switches with a delay on each port that blocks after link-up.

        The links of the spanning tree get no delay, because the tree blocks them. The lab blocks a live port,
        whose delay is stored in the wiring.
        """
        if not (self._trees or self._portfast) or (tree is not None and tree.is_native):
            return tuple(switches)
        excluded: set[Place] = set()
        if tree is not None:
            for link, _ in self._wiring.links:
                excluded.update({link.a, link.b} - tree.host_links)
        for live in self._wiring.live_ports:
            excluded.update((vlan.switch, vlan.port) for vlan in live.vlans)
            excluded.update(self._wiring.places[name] for name, _ in live.interfaces)
        roots = self._find_roots([switch.name for switch in switches], tree)
        self._wiring.live_ports[:] = [self._with_delay(live, roots) for live in self._wiring.live_ports]
        found = []
        for switch in switches:
            root_delay_s = self._root_delay_s(roots.get(switch.name, (switch.name,)))
            ports = tuple(
                port
                if (switch.name, port.name) in excluded
                else replace(port, delay=self._delay(switch, port, root_delay_s))
                for port in switch.ports
            )
            delayed = replace(switch, ports=ports, possible_roots=roots.get(switch.name, ()))
            if self._entries[switch.chassis].lacks_edge_ports and switch.platform is DataPlane.LINUX_BRIDGE:
                line = self._errors.scenario_line((*self._locs[switch.chassis], "stp"))
                delay = PortDelay(delay_s=port_delay_s(root_delay_s), setting=_RESTART_SETTING, line=line)
                delayed = replace(delayed, restart_delay=delay)
            found.append(delayed)
        return tuple(found)

    def _find_roots(self, switches: Sequence[str], tree: TreeSettings | None) -> dict[str, tuple[str, ...]]:
        """Return the possible roots of each switch that is connected to one with another forward delay."""
        neighbours = adjacency_lists((link.a[0], link.b[0]) for link, _ in self._wiring.links)
        if tree is None:
            running = {
                *self._trees,
                *(chassis_of(name) for (name, _), is_edge in self._portfast.items() if not is_edge),
            }
        else:
            running = self._entries.keys() - self._silent
        roots: dict[str, tuple[str, ...]] = {}
        seen: set[str] = set()
        for start in switches:
            if start in seen:
                continue
            connected = breadth_first_search(start, neighbours.__getitem__)
            seen.update(connected)
            members = tuple(name for name in switches if name in connected and chassis_of(name) in running)
            candidates = self._root_candidates(members, tree)
            if len({self._root_delay_s((name,)) for name in (*members, *candidates)}) > 1:
                roots.update(dict.fromkeys(members, candidates))
        return roots

    def _root_candidates(self, members: tuple[str, ...], tree: TreeSettings | None) -> tuple[str, ...]:
        """Return the switches that may be the root of some connected switches."""
        # A first switch without settings may run no spanning tree at all.
        if tree is None or not (tree.is_root_specified or tree.root in self._trees):
            return members
        if roots := tuple(filter(tree.starts_at, members)):
            return roots[:1]
        # A VLAN that does not reach the root has a separate root only if each VLAN has a separate tree.
        is_vlan = any(name != chassis_of(name) for name in members)
        return (*members, tree.root) if is_vlan else members

    def _root_delay_s(self, roots: Sequence[str]) -> float:
        return max(self._trees.get(chassis_of(name), _DEFAULT_TREE).forward_delay for name in roots)

    def _with_delay(self, live: LivePort, roots: dict[str, tuple[str, ...]]) -> LivePort:
        candidates: list[str] = []
        for vlan in live.vlans:
            candidates += roots.get(vlan.switch, ())
        delay_s = 0.0
        for switch in self._wiring.blocking_switches[live.name]:
            auto_edge = self._trees.get(switch, _DEFAULT_TREE).auto_edge
            delay_s = max(
                delay_s, port_delay_s(self._root_delay_s(candidates or (switch,)), auto_edge=auto_edge)
            )
        return replace(live, forward_delay_s=delay_s)

    def _delay(self, switch: PlanSwitch, port: Port, root_delay_s: float) -> PortDelay | None:
        if port.peer_kind is PeerKind.SWITCH and port.peer_port == HOST_PORT:
            return None  # the link between a bridge and its own bond never goes down
        named = self._named((switch.name, port.name))
        tree = self._trees.get(switch.chassis)
        peer_tree = self._trees.get(chassis_of(port.peer)) if port.peer_kind is PeerKind.SWITCH else None
        loc: Loc = self._locs[switch.chassis]
        entry = self._entries[switch.chassis]
        blocks, auto_edge = not entry.is_edge_port(named), tree is not None and tree.auto_edge
        if tree is not None and entry.lacks_edge_ports:
            setting, line = f"the STP of {switch.profile} has none", tree.lines.get("mode")
            loc = (*loc, "stp")
        elif tree is not None and peer_tree is not None and not (named and named.portfast):
            blocks, auto_edge = not is_rapid_link(tree, peer_tree), False
            setting, line = f"mode: {tree.mode}", tree.lines.get("mode")
            loc = (*loc, "stp", "mode")
        elif named is not None and named.portfast is not None:
            setting, line = "portfast: off", named.lines.get("portfast") or named.lines.get("port")
            loc = (*loc, "ports", port.label, "portfast")
        else:
            setting, line = "portfast: off", tree.lines.get("portfast") if tree else None
            line = line or port.line  # the setting is missing from the port's configuration
            loc = (*loc, "stp", "portfast")
        if not blocks:
            return None
        delay_s = port_delay_s(root_delay_s, auto_edge=auto_edge)
        return PortDelay(delay_s=delay_s, setting=setting, line=line or self._errors.scenario_line(loc))
