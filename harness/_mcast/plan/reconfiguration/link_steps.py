"""Resolve link steps in the state that is in force, and derive the link changes of ``configure`` steps.

A link forwards only if it is configured, plugged in and powered.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from _mcast.algorithms import group_by
from ..resolve.device_names import chassis_of
from ..resolve.names import ErrorCollector, Loc
from ..steps.cable_steps import LinkSteps
from ..steps.changes import Change
from ..steps.loop_steps import LoopSteps
from ..steps.no_ops import NoOpDetector
from ..topology.aggregates import AggregateMember, Aggregates
from ..topology.links import Cable, Impairments, describe_link, host_cables, link_cable
from ..topology.wires import Wire, WireKey
from ..types.actions import ActionKind
from ..types.devices import End, ImpairedEnd
from ..types.impairment import Impairment
from ..types.live_ports import LivePort, address_only_interfaces, by_interface
from .states import PlannedState
from .union import NetworkUnion
from .wire_states import ImpairmentStore, PlugStates


@dataclass(frozen=True, slots=True, kw_only=True)
class _LinkState:
    """The state of one VLAN of a link. ``planned`` holds the ends of ``lane`` in the union."""

    lane: Cable
    planned: Cable
    port: tuple[str, str]
    """The two logical ports, which all VLANs of the link have in common."""
    is_up: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class LinkChanges:
    """The changes that precede and follow the ``RECONFIGURE`` action of a step."""

    down: tuple[Change, ...]
    impaired: tuple[Change, ...]
    up: tuple[Change, ...]


class ChangingLinkSteps(LinkSteps):
    """Resolves the link steps of a network that ``configure`` steps change.

    The inherited methods return the link ends of the current state, which ``in_union`` translates.
    """

    def __init__(self, union: NetworkUnion, idle: NoOpDetector, errors: ErrorCollector) -> None:
        initial = union.initial
        super().__init__(initial.names, initial.network, idle, errors)
        self._union = union
        self.loops = LoopSteps(replace(initial.network, links=union.trunks), self._impairments, errors)
        self._plugs = PlugStates()
        self._store = ImpairmentStore()
        self._vlans_down: set[frozenset[End]] = set()
        """The links that a step has taken down in a single VLAN."""
        self._applied: dict[End, tuple[Impairment, ...]] = {}
        """The impairments that the ends of the union had when their last state ended."""
        self._holding: set[End] = set()
        self._read_state(initial)

    def _read_state(self, state: PlannedState) -> None:
        network = state.network
        self._planned_ends = self._union.planned_ends(state)
        without_adapter = address_only_interfaces(network.wiring.live_ports)
        self._wires = [wire for wire in network.wiring.wires if wire.host not in without_adapter]
        self._wires_of: dict[frozenset[End], list[Wire]] = {}
        configured = NoOpDetector(network)
        closing = {frozenset(link_cable(network.links[number])) for number in network.closing_links}
        for wire in self._wires:
            for lane in wire.lanes:
                self._wires_of.setdefault(frozenset(lane), []).append(wire)
            is_plugged = None
            if wire.lanes and not wire.is_shut and self._is_active(wire.lanes[0]):
                is_plugged = configured.is_plugged(wire.lanes[0]) or frozenset(wire.lanes[0]) in closing
            # A late host is unplugged only in the initial state, until the step that starts it.
            if wire.host not in state.names.starts or state is self._union.initial:
                self._plugs.read_state(wire, is_plugged=is_plugged)
        self._store.read_state(network)

    def _is_active(self, lane: Cable) -> bool:
        return lane[0] not in self._network.wiring.inactive_ends

    def in_union(self, change: Change) -> Change:
        """Translate the link ends of a change from the current state to the union."""
        impaired = tuple(replace(entry, end=self._planned(entry.end)) for entry in change.impaired)
        return replace(change, ends=tuple(map(self._planned, change.ends)), impaired=impaired)

    def _planned(self, end: End) -> End:
        return self._planned_ends.get(end, end)

    @property
    def relayed(self) -> tuple[Cable, ...]:
        """The links of the union that must be emulated by a frame relay."""
        holding = self._holding.union(map(self._planned, self._impairments.holding))
        network = self._union.network
        without_adapter = address_only_interfaces(network.wiring.live_ports)
        hosts = (host for host in network.hosts if host.name not in without_adapter)
        cables = (*host_cables(hosts, ()), *map(link_cable, network.links))
        return tuple(cable for cable in cables if holding.intersection(cable))

    def bond_carriers(self) -> dict[tuple[str, str], bool]:
        """Return whether each member of a node's active-backup bond has a carrier, by node and interface."""
        found = {}
        for wire in self._wires:
            if wire.host and wire.standby_member:
                is_down = self._plugs.is_unplugged(wire) or self._plugs.is_shut(wire)
                found[wire.host, wire.standby_member] = not is_down and self._power.are_on(wire.devices)
        return found

    def bypassed_peer_links(self) -> Iterator[tuple[str, str]]:
        """Yield the MLAG pairs in which frames need a peer link that does not carry their VLAN.

        A lab forwards all frames of a live MLAG port on one peer. A real pair needs the peer link as soon as
        a member is down.
        """
        shared = [port for port in self._network.wiring.live_ports if len(_switches_of(port)) > 1]
        if not shared:
            return
        connected: set[tuple[str, str]] = set()
        for link in self._link_states().values():
            if link.is_up:
                near, far = (end.device for end in link.lane)
                connected |= {(near, chassis_of(far)), (far, chassis_of(near))}
        up_hosts = {device for device, _ in connected}
        for port in shared:
            own, peer = _switches_of(port)[:2]
            reached = {member.switch for member in port.members if member.host in up_hosts}
            lacks_vlan = any((vlan.switch, peer) not in connected for vlan in port.vlans)
            if len(reached) == 1 and lacks_vlan and self._power.are_on((own, peer)):
                yield own, peer

    # --- link steps ---------------------------------------------------------------------------------------

    def _set_link(self, names: tuple[str, ...], loc: Loc, *, up: bool) -> tuple[Change, ...]:
        """Bring a link up or down, and remember its state for later configurations."""
        if unused := self._unused_wires(names):
            self._plugs.set_plugged(unused, up=up)
            return (_without_effect(" - ".join(unused[0].ports), "the link is not in use", up=up),)
        lanes = self.cable(names, loc)
        if not lanes:
            return ()
        member = self._member(names)
        wires = self._wires_in(lanes, member)
        keys = set(map(frozenset, lanes))
        if member is None and self._selects_vlan(names):
            (self._vlans_down.difference_update if up else self._vlans_down.update)(keys)
        else:
            self._plugs.set_plugged(wires, up=up)
            if member is None and up:
                self._vlans_down -= keys
            if self._member_of(wires[0]) and (member is None or self._plugs.is_shut(wires[0])):
                return self._link_of_channel(lanes, wires, loc, up=up)
        if up and not any(map(self._is_open, wires)):
            reason = "the port is shut down" if self._plugs.is_shut(wires[0]) else "the whole link is down"
            return (_without_effect(describe_link(lanes, self._labels), reason, up=up),)
        return super()._set_link(names, loc, up=up)

    def _is_open(self, wire: Wire) -> bool:
        return not (self._plugs.is_unplugged(wire) or self._plugs.is_shut(wire))

    def _unused_wires(self, names: tuple[str, ...]) -> list[Wire]:
        """Return the physical links that a step names, if the configuration uses none of them."""
        canonical = tuple(map(self._names.canonical, names))
        named = [wire for wire in self._wires if wire.has_name(canonical)]
        if len(canonical) == 1 and canonical[0] in self._names.switches:
            return []
        return [] if any(wire.lanes for wire in named) else named

    def _wires_in(self, lanes: Sequence[Cable], member: AggregateMember | None) -> list[Wire]:
        wires = dict.fromkeys(wire for lane in lanes for wire in self._wires_of[frozenset(lane)])
        if member is None:
            return list(wires)
        sharing = self._aggregates.sharing(member)
        return [wire for wire in self._wires if self._member_of(wire) in sharing]

    def _member_of(self, wire: Wire) -> AggregateMember | None:
        return self._aggregates.member_at(wire.lanes[0][0], wire.position) if wire.lanes else None

    def _link_of_channel(
        self, lanes: Sequence[Cable], wires: Sequence[Wire], loc: Loc, *, up: bool
    ) -> tuple[Change, ...]:
        """Bring a port-channel up or down through its members, which a later state may use separately."""
        if not up:
            self._peer_links.add(lanes[0], None, loc)
        self._plug_members(wires)
        changes = self._follow_power(loc)
        is_enabled = up and any(map(self._is_open, wires))
        if is_enabled and not all(map(self._idle.is_plugged, lanes)):  # the step overrides a shutdown
            self._idle.cable(lanes, loc, up=True)
            changes += self._set_lanes(lanes, loc, up=True, has_power=self._power.has_power(lanes[0]))
        return changes or (_without_effect(describe_link(lanes, self._labels), "nothing changes", up=up),)

    def _plug_members(self, wires: Iterable[Wire]) -> None:
        for wire in wires:
            if (member := self._member_of(wire)) is not None:
                self._power.plug(member, up=not self._plugs.is_unplugged(wire))

    # --- configure steps ----------------------------------------------------------------------------------

    def reconfigure(self, state: PlannedState, loc: Loc) -> LinkChanges:
        """Change to another state, and return the changes to the links of the union."""
        before = self._link_states()
        self._applied |= self._impairments_in_union()
        self._holding.update(map(self._planned, self._impairments.holding))
        self._store.save(self._wires, self._impairments, self._aggregates)
        self._enter(state, loc)
        after = self._link_states()
        lost, gained = [], []
        for key, link in before.items():
            if link.is_up and not (key in after and after[key].is_up):
                lost.append(link)
        for key, link in after.items():
            if link.is_up and not (key in before and before[key].is_up):
                gained.append(link)
            elif not link.is_up and key not in before and self._is_active(link.lane):
                lost.append(link)  # explanations need a step for a new link that is down
        down = tuple(self._set_links(lost, loc, up=False))
        impaired = tuple(self._changed_impairments())
        return LinkChanges(down=down, impaired=impaired, up=tuple(self._set_links(gained, loc, up=True)))

    def _enter(self, state: PlannedState, loc: Loc) -> None:
        """Replace the trackers with those of a state, and give them the effects of all earlier steps."""
        network = state.network
        old_aggregates = self._aggregates
        old_members = {wire.key: self._member_of(wire) for wire in self._wires}
        self._use_network(state.names, network)
        self._aggregates = Aggregates(network.aggregates)
        self._impairments = Impairments((), self._aggregates)
        self._power = self._power.for_links(self._cables, network.aggregates, network.wiring.live_ports)
        self._peer_links.use_network(network)
        self.loops.use_network(network, self._impairments)
        self._read_state(state)
        self._store.restore(self._wires, self._impairments, self._aggregates)
        for key, wires in self._wires_of.items():
            is_channel = self._member_of(wires[0]) is not None  # ``LinkPower`` tracks unplugged members
            is_plugged = not self._plugs.is_shut(wires[0]) if is_channel else self._is_open(wires[0])
            self._idle.set_plugged(key, up=is_plugged and key not in self._vlans_down)
        self._plug_members(self._wires)
        tuple(self._power.update())
        self._carry_members(old_aggregates, old_members, loc)

    def _carry_members(
        self, old: Aggregates, old_members: dict[WireKey, AggregateMember | None], loc: Loc
    ) -> None:
        """Give each member of a port-channel the state that its physical link had."""
        usable = dict(self._power.members())
        for wire in self._wires:
            member = self._member_of(wire)
            if member is None:
                continue
            is_down = not usable.get(member, True)
            if is_down:
                self._aggregates.set_link(member, up=False)
                self._impairments.set_link(member.aggregate.ends, member.cable, up=False)
            if (earlier := old_members.get(wire.key)) is not None:
                self._aggregates.take_over(member, old, earlier)
            elif is_down or self._impairments.mute(member.aggregate.ends, member.cable):
                self._aggregates.keep_out(member)
            self._notify_bond(member, loc)

    def _link_states(self) -> dict[tuple[frozenset[End], str], _LinkState]:
        """Return the state of each link. Equal keys in two states mean that the link is not interrupted."""
        live = by_interface(self._network.wiring.live_ports)
        found = {}
        for lane in self._cables:
            wire = self._wires_of[frozenset(lane)][0]
            planned = self._planned(lane[0]), self._planned(lane[1])
            # The link of an adapter has the same ends on every port, but it goes down while it is moved.
            switch_port = wire.ports[1] if wire.host in live else ""
            is_up = self._idle.is_plugged(lane) and self._power.has_power(lane) and self._is_active(lane)
            link = _LinkState(lane=lane, planned=planned, port=wire.channels, is_up=is_up)
            found[frozenset(planned), switch_port] = link
        return found

    def _set_links(self, links: Iterable[_LinkState], loc: Loc, *, up: bool) -> Iterator[Change]:
        for vlans in group_by(links, lambda link: link.port).values():
            limits = map(self.in_union, self.loops.set_lanes([link.lane for link in vlans], loc, up=up))
            names = ", ".join(describe_link((link.lane,), self._union.labels) for link in vlans)
            change = Change(
                kind=ActionKind.LINK_UP if up else ActionKind.LINK_DOWN,
                text=f"configure: link {names} {'up' if up else 'down'}",
                ends=tuple(end for link in vlans for end in link.planned),
            )
            yield from (*limits, change) if up else (change, *limits)

    def _impairments_in_union(self) -> dict[End, tuple[Impairment, ...]]:
        current = self._impairments.again(end for lane in self._cables for end in lane)
        return {self._planned(entry.end): entry.impairments for entry in current}

    def _changed_impairments(self) -> Iterator[Change]:
        changed = []
        for end, impairments in self._impairments_in_union().items():
            if impairments != self._applied.get(end, ()):
                changed.append(ImpairedEnd(end=end, impairments=impairments))
        if changed:
            text = "configure: the impairments follow the changed links"
            yield Change(kind=ActionKind.IMPAIR, text=text, impaired=tuple(changed))


def _switches_of(port: LivePort) -> list[str]:
    return list(dict.fromkeys(member.switch for member in port.members))


def _without_effect(link: str, reason: str, *, up: bool) -> Change:
    kind = ActionKind.LINK_UP if up else ActionKind.LINK_DOWN
    return Change(kind=kind, text=f"link {link} {'up' if up else 'down'} ({reason})")
