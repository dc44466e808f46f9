"""Resolve timeline steps to actions on devices, ports and streams, in chronological order."""

import math
from collections.abc import Collection, Iterator
from dataclasses import replace
from functools import cached_property

from _mcast.assumptions import AssumptionCode
from _mcast.net.protocols.dialect import Dialect
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.sections.connections import MoveAddress
from _mcast.scenario.sections.hosts import Forge
from _mcast.scenario.sections.images import Install
from _mcast.scenario.sections.links import Impair, LinkSilence
from _mcast.scenario.sections.linux import LinuxStep
from _mcast.scenario.sections.programs import ProgramTarget
from _mcast.scenario.sections.switch_tree import TreeMode
from _mcast.scenario.sections.timeline import Membership, SetSwitch, Step
from _mcast.scenario.source.duration import text as seconds
from ..resolve.names import ErrorCollector, Loc, Names
from ..resolve.times import TimeResolver
from ..settings.firewall import PlanWarning
from ..settings.linux import read_linux
from ..topology.links import Cable, expand_flap
from ..topology.network import PlannedNetwork
from ..topology.vlans import domains
from ..types.actions import COROSYNC_ACTIONS, INTERFACE_ACTIONS
from ..types.model import Action, ActionKind, Cast
from ..types.native_tree import StpBridge
from ..types.programs import PlanProgram, ProgramControl, ProgramOperation
from ..workloads.programs import hosts_of_program
from ..workloads.traffic import Streams
from .address_steps import AddressSteps
from .bond_actions import bond_actions
from .cable_steps import LinkSteps
from .changes import Change
from .forged_packets import read_forge
from .interface_steps import InterfaceSteps
from .late_start import StartupStep
from .no_ops import NoOpDetector
from .partition_steps import PartitionSteps
from .port_actions import with_port_delays
from .power_steps import POWER_ACTIONS, PowerSteps, halting_steps
from .silent_links import SilentLinks
from .switch_steps import SwitchSteps
from .tree_actions import TreeActions
lazy from ..reconfiguration.link_steps import ChangingLinkSteps
lazy from ..reconfiguration.steps import ConfigureSteps
lazy from ..reconfiguration.union import NetworkUnion
lazy from .cluster_steps import ClusterSteps

_RAPID_CONVERGENCE = "RSTP is assumed to converge immediately, but real switches can need several seconds"


class Timeline:
    """Resolves the steps of one variant against its network and collects validation errors."""

    def __init__(
        self,
        names: Names,
        network: PlannedNetwork,
        streams: Streams,
        times: TimeResolver,
        errors: ErrorCollector,
        starting: tuple[StartupStep, ...] = (),
        programs: tuple[PlanProgram, ...] = (),
        union: NetworkUnion | None = None,
    ) -> None:
        """Initialise the timeline.

        ``starting`` holds the generated steps that bring up nodes that start after the beginning of the
        scenario. If the timeline has ``configure`` steps, ``network`` is the initial state of ``union``.
        """
        self._starting = starting
        self._programs = programs
        self._names = names
        self._network = network if union is None else union.network
        self._streams = streams
        self._times = times
        self._errors = errors
        self._members = {(name, stream.number) for stream in streams.multicast for name in stream.receivers}
        self._tree: TreeActions | None = None
        links = network.links if union is None else union.trunks
        if (settings := self._network.tree) is not None and not settings.is_native:
            labels = network.labels() if union is None else union.labels
            self._tree = TreeActions(names.domains, links, settings, labels)
        self._idle = NoOpDetector(network)
        self._switches = SwitchSteps(names, network, self._idle, errors)
        self._configure: ConfigureSteps | None = None
        if union is None:
            self._cables = LinkSteps(names, network, self._idle, errors)
            self._power = PowerSteps(names, self._cables, self._switches, errors)
        else:
            self._follow_states(union)
        self._silent: SilentLinks | None = None
        if self._tree is not None and settings is not None:
            self._silent = SilentLinks(self._tree, links, settings, self._cables.loops, errors)
        self._addresses = AddressSteps(names, self._network.hosts, self._power, errors)
        self._interfaces = InterfaceSteps(names, self._network, self._cables, self._power, errors)
        self._partitions = PartitionSteps(names, streams.tools, errors)
        self.leavers: set[tuple[str, int]] = set()
        """A (node, stream number) pair for every step in the timeline that leaves a group."""
        self.joiners: set[tuple[str, int]] = set()
        """A (node, stream number) pair for every step in the timeline that joins a group."""

    def _follow_states(self, union: NetworkUnion) -> None:
        """Create the step resolvers of a network that ``configure`` steps change."""
        self._cables = links = ChangingLinkSteps(union, self._idle, self._errors)
        self._power = PowerSteps(self._names, links, self._switches, self._errors)
        self._configure = ConfigureSteps(union, links, self._switches, self._power, self._tree, self._errors)

    def _in_union(self, change: Change) -> Change:
        return change if self._configure is None else self._configure.in_union(change)

    def read(self, variant: LoadedVariant) -> tuple[Action, ...]:
        """Return all actions sorted by time. Simultaneous steps stay in file order."""
        actions = [
            self._in_union(change).to_action(0.0, variant.where(loc).line)
            for loc, change in self._cables.start(variant.scenario.speed)
        ]
        if self._silent is not None:
            links: Loc = ("network", "links")
            self._silent.follow(self._network.impaired, 0.0, variant.where(links).line, links)
        timed: list[StartupStep] = list(self._starting)
        end_s = variant.scenario.duration
        for index, step in enumerate(variant.scenario.timeline):
            at_s = self._times.at_s(step.at, ("timeline", index, "at"))
            if at_s is None:
                continue
            loc: Loc = ("timeline", index)
            if step.flap is not None and not self._cables.cable(step.flap.link, (*loc, "flap", "link")):
                continue
            parts = expand_flap(step, at_s)
            last_s = parts[-1][0]
            if end_s is not None and last_s > end_s:
                message = f"{seconds(last_s)} is after the end of the scenario ({seconds(end_s)})"
                self._errors.add(("timeline", index, "at" if step.flap is None else "flap"), message)
            timed.extend((moment_s, loc, part) for moment_s, part in (*parts, *halting_steps(step, at_s)))
        for at_s, loc, step in sorted(timed, key=lambda entry: entry[0]):
            actions.extend(self._tree_actions(at_s))
            actions.extend(self._aggregate_actions(at_s, variant))
            line = variant.where(loc).line
            for done, after_s in self._timed(step, at_s, end_s, loc):
                action = done.to_action(round(at_s + after_s, 9), line, None if after_s else step.name)
                actions.extend(self._with_tree(action, loc))
            if self._configure is not None:
                self._configure.finish_step(at_s, loc, line)
        actions.extend(self._tree_actions(math.inf if end_s is None else end_s))
        actions.extend(self._aggregate_actions(math.inf, variant))
        actions.extend(self._bond_actions(tuple(actions)))
        merged = with_port_delays(sorted(actions, key=lambda action: action.at_s), self._network)
        return tuple(action for action in merged if end_s is None or action.at_s <= end_s)

    def _bond_actions(self, actions: tuple[Action, ...]) -> Iterator[Action]:
        if self._configure is not None:
            return self._configure.bond_actions(actions)
        return bond_actions(self._network.bonds, self._network.hosts, actions, self._network.labels())

    @cached_property
    def _clusters(self) -> ClusterSteps:
        return ClusterSteps(self._names, self._network.hosts, self._streams.tools, self._power, self._errors)

    def _aggregate_actions(self, at_s: float, variant: LoadedVariant) -> Iterator[Action]:
        """Yield the actions, due by ``at_s``, that link aggregates take after member links fail
        or recover.
        """
        for moment_s, loc, done in self._cables.until(at_s):
            yield self._in_union(done).to_action(moment_s, variant.where(loc).line)

    def _timed(
        self, step: Step, at_s: float, end_s: float | None, loc: Loc
    ) -> Iterator[tuple[Change, float]]:
        """Yield the changes that a timeline step makes, each with its delay in seconds after the time of the
        step.
        """
        if step.configure is None:
            changes = tuple(map(self._in_union, self._changes(step, at_s, loc)))
        elif self._configure is not None:
            changes = self._configure.changes(step.configure, (*loc, step.action))
        else:  # the initial network is invalid, so no further state was planned
            changes = ()
        for done in changes:
            for after_s in self._checked_offsets(done, at_s, end_s, (*loc, step.action)):
                yield done, after_s

    def _tree_actions(self, at_s: float) -> Iterator[Action]:
        """Yield the spanning tree actions that are due by ``at_s``. A storm is bounded before it begins."""
        if self._tree is None:
            return
        for action in self._tree.until(at_s):
            storms = self._storm_actions(action)
            yield from (*storms, action) if action.kind is ActionKind.LINK_UP else (action, *storms)

    def _storm_actions(self, cause: Action) -> list[Action]:
        assert self._silent is not None
        changes = map(self._in_union, self._silent.update_storms())
        return [change.to_action(cause.at_s, cause.line) for change in changes]

    def _with_tree(self, action: Action, loc: Loc) -> tuple[Action, ...]:
        """Return an action followed by the spanning tree actions that it triggers."""
        if self._tree is None or self._silent is None:
            return (action,)
        if action.kind not in {ActionKind.LINK_DOWN, ActionKind.LINK_UP}:
            self._silent.follow(action.impaired, action.at_s, action.line, loc)
            if action.kind is ActionKind.SILENCE:
                self._silent.check_members(action.impaired, loc)
            return (action,)
        up = action.kind is ActionKind.LINK_UP
        switched = self._tree.switch(action.ends, up=up, at_s=action.at_s, line=action.line)
        if self._changes_rapid_tree(action):
            self._errors.assume(loc, AssumptionCode.RAPID_CONVERGENCE, _RAPID_CONVERGENCE)
        blocked = tuple(end for end in action.ends if end not in switched.ends)
        text = action.text + switched.words
        changed = replace(action, ends=switched.ends, blocked_ends=blocked, text=text, block=switched.block)
        return (changed, *switched.follows, *self._storm_actions(action))

    def _changes_rapid_tree(self, action: Action) -> bool:
        """Return whether an action changes a link between switches whose convergence RSTP can determine."""
        tree = self._network.tree
        if tree is None or all(timers.mode is not TreeMode.RSTP for timers in tree.timers.values()):
            return False
        ports = {(end.device, end.port) for end in action.ends} - tree.host_links
        return any(link.a in ports for link in self._network.links)

    def _changes(self, step: Step, at_s: float, loc: Loc) -> tuple[Change, ...]:  # noqa: C901, PLR0911, PLR0912  one per type
        """Return the changes that a timeline step makes to the network.

        A step normally makes one change, but makes one change per VLAN if it targets a switch with VLANs.
        Return an empty tuple if the step is invalid.
        """
        here = (*loc, step.action)
        match getattr(step, step.action):
            case _ if step.action in {"partition", "heal"}:
                change = self._partitions.change(step, here)
            case Forge() as forge:
                change = self._forge(forge, at_s, here)
            case MoveAddress() as move:
                change = self._addresses.change(move, here)
            case LinuxStep() as linux:
                return self._linux(linux, here)
            case Install() as install:
                return self._install(install, here)
            case ProgramTarget():
                return self._program(step, here)
            case SetSwitch() as settings:
                return self._switches.set(settings, here)
            case LinkSilence() | Impair() as written:
                change = self._cables.impair(step, written, here)
                if change is not None and isinstance(written, Impair) and written.rate:
                    self._idle.rate(written.rate, change.impaired, here)
            case Membership() as membership:
                return self._membership(membership, here, joins=step.join is not None)
            case tuple() as names if step.repair is not None:
                change = self._cables.repair(names, here)
            case tuple() as names:
                return self._cables.link(names, here, up=step.link_up is not None)
            case str() as name if step.action in COROSYNC_ACTIONS:
                return self._clusters.control(COROSYNC_ACTIONS[step.action], name, at_s, here)
            case str() as name if step.action in INTERFACE_ACTIONS:
                return self._interfaces.changes(step, name, here)
            case str() as name if step.action in POWER_ACTIONS:
                if step.crash or step.shutdown:
                    self._interfaces.forget(name)
                return self._power.changes(step, name, here)
            case str() as name:
                return self._device(step, name, here)
            case never:
                raise AssertionError(never)
        return () if change is None else (change,)

    def _device(self, step: Step, name: str, loc: Loc) -> tuple[Change, ...]:
        names, errors = self._names, self._errors
        match step.action:
            case "start_querier" | "stop_querier" | "start_mld_querier" | "stop_mld_querier":
                on = step.action in {"start_querier", "start_mld_querier"}
                dialect = Dialect.MLD if step.action.endswith("mld_querier") else Dialect.IGMP
                return self._switches.queriers(name, dialect, loc, on=on)
            case "restart_switch":
                if self._switches.vlan_snooping.reject_single_vlan(name, loc):
                    return ()
                kind, targets = ActionKind.RESTART_SWITCH, domains(name, names, loc, errors)
            case _:
                known = names.known("node", name, names.hosts, loc, errors)
                is_default_interface = names.canonical(name) != name
                interfaces = (names.canonical(name),) if is_default_interface else names.interfaces_of(name)
                kind, targets = ActionKind.RESTART_NODE, interfaces if known else ()
        changes: list[Change] = []
        for target in targets:
            changes += self._interfaces.restore(target, loc)
            if kind is ActionKind.RESTART_NODE:
                self._cables.restart_interface(target)
            changes.append(Change(kind=kind, text=f"restart {target}", target=target))
        return tuple(changes)

    def _checked_offsets(
        self, change: Change, at_s: float, end_s: float | None, loc: Loc
    ) -> tuple[float, ...]:
        """Return the times at which a timeline step repeats its change, as offsets in seconds from the step's
        time.

        Report an error if the last repetition is after the end of the scenario.
        """
        last_s = round(at_s + change.after_s[-1], 9)
        if end_s is not None and at_s <= end_s < last_s:
            end = f"the end of the scenario ({seconds(end_s)})"
            self._errors.add(loc, f"the last repetition, at {seconds(last_s)}, is after {end}")
        return change.after_s

    def _forge(self, forge: Forge, at_s: float, loc: Loc) -> Change | None:
        if not self._names.known("node", forge.node, self._names.hosts, (*loc, "node"), self._errors):
            return None
        forge = forge.model_copy(update={"node": self._names.canonical(forge.node)})
        return read_forge(forge, at_s, self._network, self._times, loc, self._errors)

    def _program(self, step: Step, loc: Loc) -> tuple[Change, ...]:
        changes = _program_changes(step, self._programs, loc, self._names, self._errors)
        for started in changes if step.start_program else ():
            self._power.check_running(started.target, loc)
        return changes

    def _linux(self, step: LinuxStep, loc: Loc) -> tuple[Change, ...]:
        commands, files = read_linux(step, loc, self._errors)
        text = "; ".join((*map(str, commands), *(f"write {path}" for path in step.files)))
        changes = []
        for owner in self._owners(step.node, (*loc, "node")):
            self._power.check_running(owner, (*loc, "node"))
            if files:
                self._clusters.check_files(owner, files, (*loc, "files"))
            changes.append(
                Change(
                    kind=ActionKind.LINUX,
                    text=f"{owner}: {text}",
                    target=owner,
                    commands=commands,
                    files=files,
                )
            )
        return tuple(changes)

    def _install(self, step: Install, loc: Loc) -> tuple[Change, ...]:
        return tuple(
            Change(
                kind=ActionKind.INSTALL,
                text=f"install {step.image} on {owner}",
                target=owner,
                image=step.image,
            )
            for owner in self._owners(step.node, (*loc, "node"))
        )

    def _owners(self, written: str, loc: Loc) -> Iterator[str]:
        """Yield the nodes or routers that the name of a host, an interface or a counted set selects."""
        owners = {host.name: host.owner for host in self._network.hosts}
        for name in self._names.several.get(written, (self._names.canonical(written),)):
            if self._names.known("node", name, self._names.hosts, loc, self._errors):
                yield owners.get(name, name)

    def _membership(self, membership: Membership, loc: Loc, *, joins: bool) -> tuple[Change, ...]:
        """Join or leave the groups of a stream, with a separate change for each group."""
        streams = self._streams.named(membership.stream, Cast.MULTICAST, (*loc, "stream"), self._errors)
        node = self._names.canonical(membership.node)
        if not self._names.known("node", node, self._names.hosts, (*loc, "node"), self._errors):
            return ()
        if any(((node, stream.number) in self._members) is joins for stream in streams):
            state = "already a member" if joins else "not a member"
            self._errors.add(loc, f"{node} is {state} of {membership.stream} at that time")
        entries = {(node, stream.number) for stream in streams}
        (self.joiners if joins else self.leavers).update(entries)
        (self._members.update if joins else self._members.difference_update)(entries)
        description = f"{node} {'joins' if joins else 'leaves'} {membership.stream}"
        return tuple(
            Change(
                kind=ActionKind.JOIN if joins else ActionKind.LEAVE,
                text=description
                if len({stream.group for stream in streams}) == 1
                else f"{description} ({stream.group})",
                target=node,
                stream=stream.number,
            )
            for stream in streams
        )

    def stp_bridges(self, with_stp: Collection[str]) -> tuple[StpBridge, ...]:
        """Return those of the given Linux bridges that take part in the tree. Call ``read`` first."""
        return () if self._tree is None else tuple(self._tree.stp_bridges(with_stp))

    @property
    def relayed(self) -> tuple[Cable, ...]:
        """The links that must be emulated by a frame relay.

        A relay is needed if a link's impairments delay frames at any time in the scenario, instead of only
        dropping frames.
        """
        return self._cables.relayed

    @property
    def warnings(self) -> tuple[PlanWarning, ...]:
        """A warning for each step that has no effect, and for each loop."""
        return (*self._idle.warnings, *self._cables.loops.warnings)


# Timeline steps that start and signal the user's programs.


def _program_changes(
    step: Step, programs: tuple[PlanProgram, ...], loc: Loc, names: Names, errors: ErrorCollector
) -> tuple[Change, ...]:
    """Return one change for each host that a program step selects, or an empty tuple if it is invalid."""
    target: ProgramTarget = getattr(step, step.action)
    control = ProgramControl(
        name=target.program,
        operation=ProgramOperation(step.action.removesuffix("_program")),
        signal=step.signal_program.signal if step.signal_program else "",
    )
    verb = f"send SIG{control.signal} to" if control.signal else control.operation.value
    locs = (*loc, "program"), (*loc, "on")
    return tuple(
        Change(
            kind=ActionKind.CONTROL_PROGRAM,
            text=f"{verb} {control.name} on {host}",
            target=host,
            program=control,
        )
        for host in hosts_of_program(programs, target.program, target.on, locs, names, errors)
    )
