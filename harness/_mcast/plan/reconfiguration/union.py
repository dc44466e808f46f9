"""Merge the states of a network into one network that has the ports and links of all of them.

The links that a state lacks are down. Timeline steps are resolved in the state that is in force, and
``NetworkUnion.planned_ends`` translates their link ends to those of the union.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from _mcast.scenario.sections.switch_tree import SwitchTree
from ..topology.bonds import HOST_PORT
from ..topology.links import link_cable
from ..topology.network import PlannedNetwork
from ..topology.ports import Place
from ..topology.spanning_tree import TreeSettings, with_blocked_links
from ..types.devices import End, PlanHost, PlanLink, PlanSwitch, Port
from ..types.network_states import ConfigureStep, HostPlace, NetworkState
from .host_devices import plan_host_devices
from .states import PlannedState, Transition


class NetworkUnion:
    """The union of all states of a network. ``initial`` must have its late devices disconnected."""

    def __init__(self, initial: PlannedState, transitions: Sequence[Transition]) -> None:
        self.initial = initial
        self.transitions = tuple(transitions)
        self.states = tuple(dict.fromkeys((initial, *(transition.state for transition in transitions))))
        """The distinct states."""
        self._networks = [state.network for state in self.states]
        self._devices = plan_host_devices(self._networks)
        self._device_ends: dict[End, End] = {}
        """Maps each switch port that leads to a host device to the far end of its link."""
        for device in self._devices.values():
            for switch_port, name in device.ports.items():
                self._device_ends[switch_port] = End(device=device.name, port=name)
        self._ports = self._collect_ports()
        self._host_links = self._common_host_links()
        self.trunks = self._merge_trunks()
        """The links between switches, without the links of bonds and pass-through devices."""
        self.labels: dict[End, str] = {}
        for network in self._networks:
            self.labels |= network.labels()
        self._switches: dict[PlannedState, tuple[PlanSwitch, ...]] = {}
        self.network = self._merge()
        """The union at the start. Its switches and links include the bonds and pass-through devices."""

    def _merge(self) -> PlannedNetwork:
        first = self.initial.network
        ends = self.planned_ends(self.initial)
        bridge_links = [link for bond in first.bonds if bond.stem is not None for link in bond.all_links]
        return replace(
            first,
            switches=self.switches_in(self.initial),
            hosts=tuple(map(self._planned_host, first.hosts)),
            links=(*self.trunks, *bridge_links, *self._device_links()),
            link_locs=(),
            closing_links=(),
            bonds=(),
            impaired=tuple(replace(entry, end=ends.get(entry.end, entry.end)) for entry in first.impaired),
            tree=self.tree_in(self.initial),
            states=((0.0, first), *((each.step.at_s, each.state.network) for each in self.transitions)),
        )

    # --- hosts --------------------------------------------------------------------------------------------

    def _planned_host(self, host: PlanHost) -> PlanHost:
        device = self._devices.get(host.name)
        return host if device is None else replace(host, switch=device.name, port=HOST_PORT, up=True)

    def _device_links(self) -> Iterator[PlanLink]:
        first = self.initial.network
        members = {link.b: link for bond in first.bonds for link in bond.links}
        connected = {(host.switch, host.port) for host in first.hosts if host.up}
        for device in self._devices.values():
            for switch_port, name in device.ports.items():
                near, far = (device.name, name), (switch_port.device, switch_port.port)
                if far in members:
                    yield replace(members[far], a=near)
                else:
                    mtu = self._ports[switch_port.device][switch_port.port].mtu
                    yield PlanLink(a=near, b=far, mtu=device.host.mtu, b_mtu=mtu, up=far in connected)

    def planned_ends(self, state: PlannedState) -> dict[End, End]:
        """Map the link ends of a state to those of the union, if they differ."""
        found = {}
        for wire in state.network.wiring.wires:
            for near, far in wire.lanes:
                if far in self._device_ends:
                    found[near] = self._device_ends[far]
        # A lab identifies the link of a Linux host's adapter by the port that it has in the initial state.
        first_ports = {host.name: host.cable[1] for host in self.initial.network.hosts}
        own_ports = {host.name: host.cable[1] for host in state.network.hosts}
        for port in state.network.wiring.live_ports:
            for member in port.members:
                found[own_ports[member.host]] = first_ports[member.host]
        return {own: planned for own, planned in found.items() if own != planned}

    # --- switches -----------------------------------------------------------------------------------------

    def _collect_ports(self) -> dict[str, dict[str, Port]]:
        """Return the ports that each switch has in any state, as they are while a state lacks them."""
        found: dict[str, dict[str, Port]] = {}
        for network in self._networks:
            for switch in network.switches:
                ports = found.setdefault(switch.name, {})
                for port in switch.ports:
                    if port.name not in ports:
                        ports[port.name] = replace(self._planned_port(switch.name, port), up=False)
        return found

    def _planned_port(self, switch: str, port: Port) -> Port:
        peer = self._device_ends.get(End(device=switch, port=port.name))
        return port if peer is None else replace(port, peer=peer.device, peer_port=peer.port)

    def switches_in(self, state: PlannedState) -> tuple[PlanSwitch, ...]:
        """Return the switches, bonds and pass-through devices of the union with the settings of a state."""
        if state not in self._switches:
            found = []
            for switch in state.network.switches:
                ports = dict(self._ports[switch.name])
                for port in switch.ports:
                    ports[port.name] = self._planned_port(switch.name, port)
                found.append(
                    replace(switch, ports=tuple(sorted(ports.values(), key=lambda port: port.number)))
                )
            found += (bond.device for bond in state.network.bonds if bond.stem is not None)
            found += (device.planned() for device in self._devices.values())
            self._switches[state] = tuple(found)
        return self._switches[state]

    # --- links between switches ---------------------------------------------------------------------------

    def _merge_trunks(self) -> tuple[PlanLink, ...]:
        """Return the links in file order, which breaks ties in the spanning tree."""
        ranked: dict[frozenset[End], tuple[int, PlanLink]] = {}
        for network in self._networks:
            ranks = {loc: rank for rank, loc in enumerate(dict.fromkeys(network.link_locs))}
            for link, loc in zip(network.links, network.link_locs, strict=True):
                key = frozenset(link_cable(link))
                if key not in ranked:
                    up = network is self.initial.network and (link.up or link.blocked)
                    ranked[key] = ranks[loc], replace(link, up=up, blocked=False)
        links = [link for _, link in sorted(ranked.values(), key=lambda entry: entry[0])]
        return with_blocked_links(self.initial.names.domains, links, self.tree_in(self.initial))

    def _common_host_links(self) -> frozenset[Place]:
        """Return the ends of the links that the spanning tree ignores in every state that has them."""
        ignored: set[Place] = set()
        controlled: set[Place] = set()
        for network in self._networks:
            if network.tree is not None:
                ignored |= network.tree.host_links
                for link in network.links:
                    controlled |= {link.a, link.b} - network.tree.host_links
        return frozenset(ignored - controlled)

    def tree_in(self, state: PlannedState) -> TreeSettings | None:
        """Return the spanning tree settings of a state. If any state has timers, all states have them."""
        settings = state.network.tree
        if settings is None:
            return None
        has_timers = any(network.tree and network.tree.timers for network in self._networks)
        if has_timers and not settings.timers:
            settings = replace(settings, timers=dict.fromkeys(state.names.switches, SwitchTree()))
        return replace(settings, host_links=self._host_links)

    # --- the record in the plan ---------------------------------------------------------------------------

    def recorded_states(self) -> tuple[NetworkState, ...]:
        """Return the value of ``Plan.states``."""
        records = [self._record(None, self.initial, ())]
        previous = self.initial
        for transition in self.transitions:
            records.append(self._record(transition.step, transition.state, _all_switches(previous.network)))
            previous = transition.state
        return tuple(records)

    def _record(
        self, step: ConfigureStep | None, state: PlannedState, previous: Iterable[PlanSwitch]
    ) -> NetworkState:
        network = state.network
        before = {switch.name: switch for switch in previous}
        switches = _all_switches(network)
        return NetworkState(
            step=step,
            switch_names=tuple(switch.name for switch in switches),
            changed_switches=tuple(switch for switch in switches if switch != before.get(switch.name)),
            places=tuple(
                HostPlace(host=host.name, switch=host.switch, port=host.port, up=host.up)
                for host in network.hosts
            ),
            links=(*network.links, *(link for bond in network.bonds for link in bond.all_links)),
            live_ports=tuple(network.wiring.live_ports),
            disconnections=network.wiring.disconnections,
            planned_ends=tuple(self.planned_ends(state).items()),
        )


def _all_switches(network: PlannedNetwork) -> tuple[PlanSwitch, ...]:
    return (*network.switches, *(bond.device for bond in network.bonds))
