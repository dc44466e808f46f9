"""Timeline steps that change link state and link impairments."""

from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import permutations

from _mcast.assumptions import AssumptionCode
from _mcast.scenario.sections.bonds import BondMode, LacpRate
from _mcast.scenario.sections.links import CableDirection, Impair, LinkSilence
from _mcast.scenario.sections.timeline import Step
from _mcast.scenario.unsupported import PARTITION
from ..resolve.device_names import chassis_of, owner_of
from ..resolve.names import ErrorCollector, Loc, Names
from ..topology.aggregates import AggregateMember, Aggregates
from ..topology.links import Cable, Impairments, describe_link, host_cables, link_cable, physical, resolve
from ..topology.network import PlannedNetwork
from ..topology.vlans import report_unknown_switch
from ..types.impairment import Impairment
from ..types.live_ports import address_only_interfaces
from ..types.model import ActionKind, End, ImpairedEnd
from .bond_actions import resent_reports
from .bond_names import BondNames
from .changes import Change
from .link_power import LinkPower
from .loop_steps import LoopSteps
from .no_ops import NoOpDetector
from .peer_links import PeerLinkFaults

_SWITCH_RATE = (
    "the switch is assumed to use the fast LACP rate too; with the slow rate, which is the usual default, it "
    "keeps sending on {} for 90 s"
)
_EARLY_REPORT = (
    "a balance-rr bond resends its reports when its first link returns, and the switch is assumed to use "
    "that link already; otherwise, the first report is lost"
)
_LACP_RECOVERY = (
    "no member of this bond carries LACPDUs; after a timeout, the recovery depends on the phase of a 30 s "
    "timer at both ends"
)


class LinkSteps:
    """Resolves the timeline steps that change the state or impairments of links, in chronological order.

    The class also collects validation errors.
    """

    def __init__(
        self, names: Names, network: PlannedNetwork, idle: NoOpDetector, errors: ErrorCollector
    ) -> None:
        self._idle = idle
        self._errors = errors
        self._use_network(names, network)
        self._aggregates = Aggregates(network.aggregates)
        self._impairments = Impairments(network.impaired, self._aggregates)
        self._now_s = 0.0
        self._down_interfaces: set[str] = set()
        self._last_steps: dict[frozenset[End], tuple[Hashable, tuple[str, ...]]] = {}
        """The time and effect of the latest step on each link, and the names in that step."""
        self._peer_links = PeerLinkFaults(network, errors)
        self.loops = LoopSteps(network, self._impairments, errors)
        self._power = LinkPower(self._cables, network.aggregates, names.switches, network.wiring.live_ports)

    def _use_network(self, names: Names, network: PlannedNetwork) -> None:
        self._names = names
        self._network = network
        address_only = address_only_interfaces(network.wiring.live_ports)
        wired = (host for host in network.hosts if host.name not in address_only)
        self._cables = (*host_cables(wired, network.bonds), *map(link_cable, network.links))
        self._labels = network.labels()
        self._bond_names = BondNames(names, network, self._matching)

    def until(self, at_s: float) -> Iterator[tuple[float, Loc, Change]]:
        """Yield the changes in bonds' active member links that are due by ``at_s``.

        ``at_s`` also becomes the current time for the next timeline step.
        """
        for turn in self._aggregates.until(at_s):
            impaired = self._impairments.again(turn.ends)
            lane = turn.aggregate.ends[0], turn.aggregate.ends[1]
            is_up = self._idle.is_plugged(lane) and self._power.has_power(lane)
            ends = turn.restarted if is_up else ()
            yield (
                turn.at_s,
                turn.loc,
                Change(kind=ActionKind.IMPAIR, text=turn.text, ends=ends, impaired=impaired),
            )
            if turn.resends_reports and is_up:
                if turn.follows_outage and turn.aggregate.written.resend_igmp:
                    self._errors.assume(turn.loc, AssumptionCode.BOND_TIMERS, _EARLY_REPORT)
                for after_s, change in resent_reports(turn.aggregate, self._network.hosts):
                    yield round(turn.at_s + after_s, 9), turn.loc, change
        self._now_s = at_s

    def _member(self, names: Sequence[str]) -> AggregateMember | None:
        """Return the first member link of a link aggregate that appears in ``names``.

        Return None if no name refers to a member link.
        """
        found = (self._aggregates.member(name) for name in names)
        return next((member for member in found if member is not None), None)

    def _shares(
        self, names: Sequence[str], ends: tuple[End, ...]
    ) -> Iterator[tuple[AggregateMember | None, tuple[End, ...]]]:
        """Yield the bond member that a step refers to, and the link ends that the step affects.

        The member is None if the step does not refer to a bond member. If several aggregates share the
        physical link, yield one pair for each aggregate, with that aggregate's ends on the affected sides of
        the link.
        """
        member = self._member(names)
        sharing = () if member is None else self._aggregates.sharing(member)
        if len(sharing) < 2:
            yield member, ends
            return
        places = [(shared, list(enumerate(shared.aggregate.ends))) for shared in sharing]
        sides = {index % 2 for _, own in places for index, end in own if end in ends}
        yield from ((shared, tuple(end for i, end in own if i % 2 in sides)) for shared, own in places)

    def _is_repeated(self, names: tuple[str, ...], ends: Sequence[End], effect: Hashable) -> bool:
        """Return whether the previous step at the same time had this effect through another name of a link.

        A scenario may have one step for each interface on a shared cable.
        """
        member = self._member(names)
        step = (self._now_s, effect, member and member.name)
        previous, previous_names = self._last_steps.get(frozenset(ends), (None, names))
        self._last_steps[frozenset(ends)] = step, names
        return previous == step and previous_names != names

    def _notify_bond(self, member: AggregateMember | None, loc: Loc) -> None:
        """Notify a bond of a change in one of its member links."""
        if member is None:
            return
        ends = member.aggregate.ends
        host_is_deaf, switch_is_deaf = (
            self._impairments.mute(ends[side::2], member.cable) for side in (1, 0)
        )
        self._aggregates.changed(member, self._now_s, loc, mute=(host_is_deaf, switch_is_deaf))
        if member.aggregate.written.mode is BondMode.LACP and (host_is_deaf or switch_is_deaf):
            self._assume_detection(member, loc, switch_is_deaf=switch_is_deaf)

    def _selects_vlan(self, names: Sequence[str]) -> bool:
        """Return whether a step names one VLAN of a link between switches, as in ``sw1.20``."""
        are_switches = all(chassis_of(name.partition(":")[0]) in self._names.switches for name in names)
        return are_switches and self._names_vlan(names)

    def _notify_members(self, member: AggregateMember | None, ends: Sequence[End], loc: Loc) -> None:
        """Notify a bond of a change in one member link, or in all of them if ``member`` is None."""
        for affected in (member,) if member else self._members_on(ends):
            self._notify_bond(affected, loc)

    def _members_on(self, ends: Sequence[End]) -> list[AggregateMember]:
        """Return the member links of all aggregates that have one of the link ends."""
        members = (member for end in ends for member in self._aggregates.members_at(end))
        return list({(member.aggregate.host, member.cable): member for member in members}.values())

    def _assume_detection(self, member: AggregateMember, loc: Loc, *, switch_is_deaf: bool) -> None:
        """Record the assumptions on which LACP's reaction to a silent member link rests."""
        aggregate, written = member.aggregate, member.aggregate.written
        if switch_is_deaf and not aggregate.rates and written.lacp_rate is LacpRate.FAST:
            self._errors.assume(loc, AssumptionCode.BOND_TIMERS, _SWITCH_RATE.format(member.name))
        members = self._aggregates.members_at(aggregate.ends[0])
        is_down, is_mute = self._aggregates.is_down, self._impairments.mute
        if all(is_down(each) or is_mute(aggregate.ends, each.cable) for each in members):
            self._errors.assume(loc, AssumptionCode.LACP_RECOVERY, _LACP_RECOVERY)

    def impair(self, step: Step, written: LinkSilence | Impair, loc: Loc) -> Change | None:
        """Resolve a timeline step that changes the impairments of a link: ``silence``, ``restore`` or
        ``impair``.
        """
        links = self._bond_names.expand(written.between or (written.from_ or "", written.to or ""))
        if step.restore is not None:
            links = self._with_impairments(links)
        changes = []
        for first, second in links:
            ends = {"between": (first, second)} if written.between else {"from_": first, "to": second}
            changes.append(self._impair_link(step, written.model_copy(update=ends), loc))
        return _merged(changes)

    def _with_impairments(self, links: list[tuple[str, ...]]) -> list[tuple[str, ...]]:
        """Of several member links, return those that a ``restore`` or ``repair`` step can affect."""
        if len(links) == 1:
            return links
        impaired = [link for link in links if self._impairments.impaired(_ends(self._matching(link)))]
        return impaired or links[:1]

    def _impair_link(self, step: Step, written: LinkSilence | Impair, loc: Loc) -> Change | None:
        found = self._ends_in(written, loc)
        if found is None:
            return None
        ends, words = found
        names = written.between or (written.from_ or "", written.to or "")
        if self._is_repeated(names, ends, (step.action, resolve(written))):
            return _repeated(words)
        if step.restore is None:
            self._peer_links.add(self.cable(names, loc)[0], self._member(names), loc)
        changes = []
        for member, own in self._shares(names, ends):
            cable = "" if member is None else member.cable
            changes.append(self._impair(step, own, words, resolve(written), loc, cable))
            if step.restore is None and self._selects_vlan(names):
                self._impairments.limit_to_vlan(own)
            self._notify_members(member, own, loc)
        return replace(changes[0], impaired=tuple(end for change in changes for end in change.impaired))

    def _impair(
        self, step: Step, ends: tuple[End, ...], words: str, impairment: Impairment, loc: Loc, cable: str
    ) -> Change:
        frames = impairment.frames
        of = f" for {frames}" if frames else ""
        if step.silence is not None:
            impaired = self._impairments.silence(ends, impairment, cable)
            return Change(kind=ActionKind.SILENCE, text=f"silence {words}{of}", impaired=impaired)
        if step.restore is not None:
            if not self._impairments.silent(ends, impairment, cable):
                self._errors.add(
                    loc, f"there is nothing to restore: the link {words} is not silenced{of} at that time"
                )
            impaired = self._impairments.restore(ends, impairment, cable)
            return Change(kind=ActionKind.RESTORE, text=f"restore {words}{of}", impaired=impaired)
        impaired = self._impairments.impair(ends, impairment, cable)
        return Change(kind=ActionKind.IMPAIR, text=f"impair {words}: {impairment}", impaired=impaired)

    def _ends_in(self, written: CableDirection, loc: Loc) -> tuple[tuple[End, ...], str] | None:
        """Return the link ends whose outgoing frames a timeline step affects, and a description
        of the link.
        """
        if written.between is not None:
            lanes = self.cable(written.between, (*loc, "between"))
            words = f"{written.between[0]} <-> {written.between[1]}"
            return (_ends(lanes), words) if lanes else None
        if written.from_ is None or written.to is None:
            raise AssertionError('expected a validated link direction to have both "from" and "to"')
        lanes = self.cable((written.from_, written.to), (*loc, "from"))
        return (tuple(here for here, _ in lanes), f"{written.from_} -> {written.to}") if lanes else None

    def repair(self, names: tuple[str, ...], loc: Loc) -> Change | None:
        """Remove all impairments from a link, or from the member links of a bond."""
        links = self._with_impairments(self._bond_names.expand(names))
        return _merged([self._repair_link(link, loc) for link in links])

    def _repair_link(self, names: tuple[str, ...], loc: Loc) -> Change | None:
        lanes = self.cable(names, loc)
        if not lanes:
            return None
        member = self._member(names)
        words = describe_link(lanes, self._labels) if member is None else member.name
        if self._is_repeated(names, _ends(lanes), ActionKind.REPAIR):
            return _repeated(words)
        impaired: tuple[ImpairedEnd, ...] = ()
        for shared, ends in self._shares(names, _ends(lanes)):
            cable = "" if shared is None else shared.cable
            if not impaired and not self._impairments.impaired(ends, cable):
                self._errors.add(
                    loc, f"there is nothing to repair: the link {words} has no impairment at that time"
                )
            impaired += self._impairments.repair(ends, cable)
            self._notify_members(shared, ends, loc)
        return Change(kind=ActionKind.REPAIR, text=f"repair {words}", impaired=impaired)

    @property
    def relayed(self) -> tuple[Cable, ...]:
        """The links that must be emulated by a frame relay.

        A relay is needed if a link's impairments delay frames at any time in the scenario, instead of only
        dropping frames.
        """
        return self._impairments.relayed(self._cables)

    def link(self, names: tuple[str, ...], loc: Loc, *, up: bool) -> tuple[Change, ...]:
        """Bring a link, or the member links of a bond, up or down."""
        changes: list[Change] = []
        for link in self._bond_names.expand(names):
            changes += self._set_link(link, loc, up=up)
        return tuple(changes)

    def _set_link(self, names: tuple[str, ...], loc: Loc, *, up: bool) -> tuple[Change, ...]:
        lanes = self.cable(names, loc)
        if not lanes:
            return ()
        if self._is_repeated(names, _ends(lanes), up):
            return (_repeated(describe_link(lanes, self._labels)),)
        member = self._member(names)
        if not up:
            self._peer_links.add(lanes[0], member, loc)
        members = self._members_on(_ends(lanes))
        if member is None:
            unplugged = [each for each in members if up and self._power.is_unplugged(each)]
            changes: list[Change] = []
            if not unplugged or not self._idle.is_plugged(lanes[0]):
                self._idle.cable(lanes, loc, up=up)
                changes += self._set_lanes(lanes, loc, up=up, has_power=self._power.has_power(lanes[0]))
            for each in unplugged:  # the whole bond comes up, including members that were taken down alone
                changes += self._link_of_bond(each, loc, up=True)
            return tuple(changes)
        if up and not self._idle.is_plugged(lanes[0]):  # the bond was taken down as a whole
            changes = list(self._set_shared_member(member, loc, up=True))
            for other in members:
                if member not in self._aggregates.sharing(other):
                    changes += self._link_of_bond(other, loc, up=False)
            self._idle.cable(lanes, loc, up=True)
            return (
                *changes,
                *self._set_lanes(lanes, loc, up=True, has_power=self._power.has_power(lanes[0])),
            )
        return self._set_shared_member(member, loc, up=up)

    def _set_shared_member(self, member: AggregateMember, loc: Loc, *, up: bool) -> tuple[Change, ...]:
        """Bring a member link up or down in all aggregates that share it."""
        sharing = self._aggregates.sharing(member)
        return tuple(change for shared in sharing for change in self._link_of_bond(shared, loc, up=up))

    def power(self, devices: Sequence[str], loc: Loc, *, on: bool) -> tuple[Change, ...]:
        """Switch devices on or off, and return the changes to their links."""
        self._power.switch(devices, on=on)
        self._down_interfaces.difference_update(devices)
        return self._follow_power(loc)

    def set_interface(self, name: str, loc: Loc, *, up: bool) -> tuple[Change, ...]:
        """Return the changes to the links of an interface that its node takes down or brings up."""
        changes = self.power((name,), loc, on=up)
        if not up:
            self._down_interfaces.add(name)
        return changes

    def restart_interface(self, name: str) -> None:
        """Notify the bond of an interface, if it has one, that its node has restarted."""
        for near, _ in self._cables:
            if near.device == name:
                self._aggregates.restart_lacp(self._aggregates.members_at(near), self._now_s)

    def _describe_dead(self, lane: Cable) -> str:
        is_down = any(owner_of(end.device) in self._down_interfaces for end in lane)
        return "the node's interface is down" if is_down else "one end has no power"

    def stands_in_for(self, switch: str) -> tuple[str, ...]:
        """Return the running MLAG peers whose bond members are simulated on the powered-off ``switch``."""
        return self._power.stands_in_for(switch)

    def has_live_peer(self, switch: str) -> bool:
        """Return whether a live port that forwards through ``switch`` has a member on a running MLAG peer."""
        return bool(self._power.live_peers_of(switch))

    def _follow_power(self, loc: Loc) -> tuple[Change, ...]:
        changes: list[Change] = []
        for lanes, up in self._power.update():
            if any(map(self._idle.is_plugged, lanes)):
                changes += self._set_lanes(lanes, loc, up=up)
        members = sorted(self._power.members(), key=lambda entry: not entry[1])
        changes += (
            self._set_member(member, loc, up=up)
            for member, up in members
            if self._aggregates.is_down(member) is up
        )
        return tuple(changes)

    def _set_lanes(
        self, lanes: Sequence[Cable], loc: Loc, *, up: bool, has_power: bool = True
    ) -> tuple[Change, ...]:
        kind = ActionKind.LINK_UP if up else ActionKind.LINK_DOWN
        text = f"link {describe_link(lanes, self._labels)} {'up' if up else 'down'}"
        if not has_power:
            return (Change(kind=kind, text=f"{text} ({self._describe_dead(lanes[0])})"),)
        lanes = [lane for lane in lanes if not up or self._idle.is_plugged(lane)]
        limits = self.loops.set_lanes(lanes, loc, up=up)
        active = [lane for lane in lanes if lane[0] not in self._network.wiring.inactive_ends]
        text = text if active else f"{text} (the port is inactive)"
        change = Change(kind=kind, text=text, ends=_ends(active))
        if up:
            self._aggregates.link_up(change.ends, self._now_s, loc)
        return (*limits, change) if up else (change, *limits)

    def _link_of_bond(self, member: AggregateMember, loc: Loc, *, up: bool) -> tuple[Change, ...]:
        """Bring a member link of an aggregated bond up or down. The bond is down if all members are down."""
        self._power.plug(member, up=up)
        if self._power.affects(member.aggregate):
            text = f"link {member.name} {'up' if up else 'down'} (one end has no power)"
            return self._follow_power(loc) or (Change(kind=ActionKind.IMPAIR, text=text),)
        near, far = member.aggregate.ends[:2]
        if (not up and self._aggregates.is_last(member)) or not self._power.has_power((near, far)):
            return self._follow_power(loc)
        return (self._set_member(member, loc, up=up),)

    def _set_member(self, member: AggregateMember, loc: Loc, *, up: bool) -> Change:
        self._aggregates.set_link(member, up=up)
        impaired = self._impairments.set_link(member.aggregate.ends, member.cable, up=up)
        self._notify_bond(member, loc)
        text = f"link {member.name} {'up' if up else 'down'}"
        return Change(kind=ActionKind.IMPAIR, text=text, impaired=impaired)

    def cable(self, names: tuple[str, ...], loc: Loc) -> tuple[Cable, ...]:
        """Find a link by the names of its ends. The first end of the result matches the first name.

        A single name is enough if it identifies a host or a port. For a trunk, the result has one link per
        VLAN, including the VLANs of other interfaces, unless a name selects a single VLAN (sw1.20). For
        several members of a bond, return the first.
        """
        written = tuple(dict.fromkeys(self._bond_names.expand(names)[0]))
        names = tuple(map(self._planned_name, written))
        bonds = (name for bond in self._network.bonds for name in (bond.device.name, bond.device.chassis))
        devices = (*self._names.switches, *self._names.domains, *self._names.hosts, *bonds)
        unknown_names = [name for name in names if name.partition(":")[0] not in devices]
        for name in unknown_names:
            place, device = (*loc, names.index(name)), name.partition(":")[0]
            report_unknown_switch(
                device, self._names, place, self._errors, kind="device", others=self._names.hosts
            )
        if unknown_names:
            return ()
        if members := self._members_meant(written):
            self._errors.add(loc, f"{' and '.join(written)} is not one link; specify {' or '.join(members)}")
            return ()
        if len(names) == 1 and ":" not in names[0] and names[0] not in self._names.hosts:
            self._errors.add(
                loc,
                f"{names[0]} is a switch, which does not identify a single link; specify a port "
                f"({names[0]}:p1) or both ends of the link",
            )
            return ()
        found = self._matching(written)
        if not found and self._network.complete:
            problem = "are not connected to each other" if len(names) == 2 else "is not a connected port"
            if others := self._other_interfaces(names):
                problem += f" by that interface; specify {' or '.join(others)}"
            elif any(chassis_of(name.partition(":")[0]) in self._names.ports for name in names):
                problem += " in any VLAN that works"
            elif len(names) == 2 and all(name in self._names.hosts for name in names):
                problem += f"; {PARTITION}"
            self._errors.add(loc, f"{' and '.join(written)} {problem}")
        cables = {
            physical(self._own_ports(lane))[0]: self._labels.get(lane[0], lane[0].port) for lane in found
        }
        if len(cables) > 1:
            ports = ", ".join(f"{here.device}:{port}" for here, port in cables.items())
            are = "is" if len(names) == 1 else "are"
            self._errors.add(
                loc, f"{' and '.join(names)} {are} connected by several links; specify a port ({ports})"
            )
        if len(cables) != 1:
            return ()
        return tuple(found) if self._names_vlan(names) else self._on_same_cable(found)

    def _names_vlan(self, names: Sequence[str]) -> bool:
        """Return whether a step names one VLAN of a switch, as in ``sw1.20``."""
        devices = [name.partition(":")[0] for name in names]
        return any(device in self._names.domains and device not in self._names.switches for device in devices)

    def _on_same_cable(self, lanes: Sequence[Cable]) -> tuple[Cable, ...]:
        """Add the links that share a switch port with the given links, in the same direction."""
        ends = physical(self._own_ports(lanes[0]))
        ports = {(side, end) for side, end in enumerate(ends) if end.device in self._names.switches}
        sharing = (
            lane
            for lane in self._oriented()
            if ports.intersection(enumerate(physical(self._own_ports(lane))))
        )
        return tuple(dict.fromkeys((*lanes, *sharing)))

    def _matching(self, written: tuple[str, ...]) -> list[Cable]:
        """Return the links that have the named ends, each with the end of the first name first."""
        names = tuple(map(self._planned_name, written))
        return [
            lane for lane in self._oriented() if all(map(_is_end, names, self._own_ports(lane), strict=False))
        ]

    def _own_ports(self, lane: Cable) -> Cable:
        """Return a link with the own names of its ports in place of their additional names."""
        own = self._network.wiring.physical_ports
        return (own.get(lane[0], lane[0]), own.get(lane[1], lane[1])) if own else lane

    def _members_meant(self, names: tuple[str, ...]) -> list[str]:
        """Return the members of a live port if a name refers only to an address on that port."""
        for port in self._network.wiring.live_ports:
            if set(port.address_only).intersection(names):
                return [member.name for member in port.members]
        return []

    def _other_interfaces(self, names: tuple[str, ...]) -> list[str]:
        """Return the additional interfaces of a host in ``names`` that are connected to the other device."""
        return [
            interface
            for host, other in permutations(names, 2)
            for interface in (*self._names.interfaces, *self._names.router_interfaces)
            if interface.partition(".")[0] == host.partition(".")[0]
            and any(_is_end(interface, near) and _is_end(other, far) for near, far in self._oriented())
        ]

    def _planned_name(self, name: str) -> str:
        """Translate a port name or member link name from the scenario file to the corresponding port name in
        the plan.
        """
        device, separator, port = name.partition(":")
        device = self._names.canonical(device)
        name = f"{device}{separator}{port}"
        chassis = chassis_of(device)
        planned = self._network.wiring.port_names.get(f"{chassis}:{port}")
        if planned is not None:
            return planned.replace(chassis, device, 1) if planned.startswith(f"{chassis}:") else planned
        if port in self._names.ports.get(chassis, ()):
            return f"{device}:"  # a port without a link, whose name may look like a planned name
        member = self._aggregates.member(name)
        return name if member is None else _end_of(member, self._network.wiring.physical_ports)

    def _oriented(self) -> tuple[Cable, ...]:
        return (*self._cables, *((b, a) for a, b in self._cables))

    def start(self, speed: float) -> Iterator[tuple[Loc, Change]]:
        """Yield the changes that close the loops of the initial topology at time 0."""
        self.loops.start(speed)
        closing: dict[tuple[Loc, Cable], list[Cable]] = {}
        for number in self._network.closing_links:
            lane = link_cable(self._network.links[number])
            closing.setdefault((self._network.link_locs[number], physical(lane)), []).append(lane)
        for (loc, _), lanes in closing.items():
            self._idle.cable(lanes, loc, up=True)
            for change in self._set_lanes(lanes, loc, up=True):
                yield loc, change


def _repeated(link: str) -> Change:
    return Change(kind=ActionKind.IMPAIR, text=f"the previous step has already changed the link {link}")


def _merged(changes: Sequence[Change | None]) -> Change | None:
    """Combine the changes that one step makes to the impairments of several links."""
    valid = [change for change in changes if change is not None]
    if not valid:
        return None
    impaired = tuple(end for change in valid for end in change.impaired)
    return replace(valid[0], text="; ".join(change.text for change in valid), impaired=impaired)


def _end_of(member: AggregateMember, own_ports: Mapping[End, End]) -> str:
    """Return the name of the logical port that represents the link aggregate of a member link."""
    end = member.aggregate.ends[0]
    return f"{end.device}:{own_ports.get(end, end).port}"


def _ends(lanes: Sequence[Cable]) -> tuple[End, ...]:
    return tuple(end for lane in lanes for end in lane)


def _is_end(name: str, end: End) -> bool:
    devices = {end.device, chassis_of(end.device), owner_of(end.device)}
    return any(name in {device, f"{device}:{end.port}"} for device in devices)
