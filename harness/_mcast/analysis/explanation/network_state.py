"""The state of the network at any given time: link status, link impairments and device configuration.

The state is derived from the plan and from the timeline steps recorded as carried out, using their actual
times. It is independent of any datagram.
"""

import math
from bisect import bisect_right
from collections.abc import Callable, Container, Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property

from _mcast.net.protocols.causes import CauseKind, TableChangeCause
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.forwarding_rules import ForwardingTables
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.plan.resolve.device_names import chassis_of, owner_of
from _mcast.plan.resolve.reachability import breadth_first_search
from _mcast.plan.topology.next_hops import NextHops, Routes
from _mcast.plan.types.actions import SPANNING_TREE_PREFIX, PortBlock, Storm
from _mcast.plan.types.disconnections import Disconnection
from _mcast.plan.types.impairment import FrameKind, Impairment, kinds_of
from _mcast.plan.types.live_ports import LivePort, PortStatus, by_interface
from _mcast.plan.types.model import Action, ActionKind, End, PeerKind, Plan, PlanHost, PlanLink, PlanSwitch
from _mcast.plan.types.partitions import Partition
from _mcast.scenario.profiles import DataPlane
from ..observations.history import History
from ..observations.model import TableUpdate
from ..observations.phrases import format_time
from .bonds import describe_downdelay, describe_failover_without_vlan, describe_unusable_bond, is_standby
from .changed_settings import CITATION_PREFIX, ChangedSettings
from .model import Hop
from .steps import (
    BLOCKED_BY_TREE,
    ExecutedStep,
    configure_times,
    describe_block,
    describe_down_since,
    describe_interface_fault,
    describe_power_loss,
    executed_steps,
)

_IMPAIRS = frozenset({ActionKind.SILENCE, ActionKind.RESTORE, ActionKind.IMPAIR, ActionKind.REPAIR})
_LINKS = frozenset({ActionKind.LINK_DOWN, ActionKind.LINK_UP})
_REACTION_S = 0.5
"""The longest time between a step and the record of a port change that the step has caused."""
_QUERIERS = frozenset({ActionKind.START_QUERIER, ActionKind.STOP_QUERIER})


@dataclass(frozen=True, slots=True, kw_only=True)
class DirectedLink:
    """A link in one direction, from the ``near`` end to the ``far`` end.

    Frames in this direction are subject to the impairments of the ``near`` end.
    """

    near: End
    far: End

    def __str__(self) -> str:
        """Format the link: ``sw1:p9 - sw2:p9``. A host has one interface, so only its name is shown."""
        return " - ".join(format_end(end) for end in (self.near, self.far))


@dataclass(frozen=True, slots=True, kw_only=True)
class Frames:
    """The frame properties that determine whether a link impairment applies to a frame.

    ``size`` is the size of the IP packet.
    """

    multicast: bool = True
    broadcast: bool = False
    protocol: str = ""
    """The protocol of a membership message, "igmp" or "mld". The field is empty for all other frames."""
    size: int = 0
    hops: int = 1
    headers: bytes = b""
    """The packet headers that a bond hashes to select a member link.

    If the headers are empty, impairments of individual member links are ignored.
    """

    def is_affected_by(self, impairment: Impairment) -> bool:
        """Return whether a link impairment applies to frames with these properties."""
        cable, is_igmp = impairment.cable, self.protocol == "igmp"
        # The turn of a frame in a balance-rr bond is unknown, so it may be that of this link.
        if cable is not None and not (
            self.headers and cable.takes(self.headers, cable.number, is_igmp=is_igmp)
        ):
            return False
        if impairment.larger_than is not None and self.size <= impairment.larger_than:
            return False
        if impairment.kind in {FrameKind.IGMP, FrameKind.MLD}:
            return self.protocol == str(impairment.kind.value)
        to = FrameKind.MULTICAST if self.multicast else FrameKind.UNICAST
        return impairment.kind in kinds_of(None if self.broadcast else to, self.hops)


@dataclass(frozen=True, slots=True, kw_only=True)
class _StormEffect(Impairment):
    """The effect of a storm on a link of its broadcast domain. It loses an unknown share of the frames."""

    storm: Storm
    loss: float = 0.5

    def __str__(self) -> str:
        cause = "has no spanning tree"
        if self.storm.one_way_link:
            cause = f"is not blocked because the link {self.storm.one_way_link} is unidirectional"
        return (
            f"broadcast storm: the loop through {', '.join(self.storm.switches)} {cause}, so flooded "
            "frames circulate, overload the ports and move MAC addresses to the wrong ports"
        )


def format_end(end: End) -> str:
    """Format one end of a link: ``n1``, ``sw1:p3``."""
    return end.device if end.port == "eth0" else f"{end.device}:{end.port}"


def links_by_switch(plan: Plan) -> dict[str, tuple[DirectedLink, ...]]:
    """Return each switch's links to other switches, in the order in which the links are defined."""
    found: dict[str, list[DirectedLink]] = {switch.name: [] for switch in plan.switches}
    for link in plan.links:
        near, far = (End(device=name, port=port) for name, port in (link.a, link.b))
        found[near.device].append(DirectedLink(near=near, far=far))
        found[far.device].append(DirectedLink(near=far, far=near))
    return {name: tuple(cables) for name, cables in found.items()}


class NetworkState:
    """The state of the plan's network during a run.

    ``plan`` has the switches, ports and links of the configuration that is in force at ``at_s``. Only
    ``configure`` steps change them. Use ``at`` before you look up a link or a port at another time.
    """

    def __init__(self, history: History, at_s: float = -math.inf) -> None:
        self.history = history
        self._configure_times = configure_times(history)
        self.configure_count = bisect_right(self._configure_times, at_s)
        """The number of ``configure`` steps that have taken effect."""
        self._states = {self.configure_count: self}
        self.plan = history.plan.network_after(self.configure_count)
        self.changes = ChangedSettings(history.plan, self.configure_count)
        self.hosts: dict[str, PlanHost] = {host.name: host for host in self.plan.hosts}
        self.switches: dict[str, PlanSwitch] = {switch.name: switch for switch in self.plan.switches}
        self.steps = executed_steps(history, self.plan)
        self.forwarding_tables: dict[tuple[str, float], ForwardingTables] = {}
        """A cache of the MLD forwarding tables, keyed by switch and time."""
        self.underlay_drops: dict[object, Hop | None] = {}
        """A cache for ``vxlans.underlay_drop``."""
        self._far: dict[End, End] = {}
        self._link_of: dict[End, PlanLink] = {}
        for host in self.plan.hosts:
            self._join(*host.cable)
        for link in self.plan.links:
            near, far = (End(device=name, port=port) for name, port in (link.a, link.b))
            self._join(near, far)
            self._link_of[near] = self._link_of[far] = link
        self.live_ports = by_interface(self.plan.live_ports)
        """The live port of each host interface that has one."""
        for port in self.plan.live_ports:
            self._join_live_port(port)

    def at(self, at_s: float) -> NetworkState:
        """Return the state with the configuration that is in force at another time."""
        count = bisect_right(self._configure_times, at_s)
        if count not in self._states:
            self._states[count] = NetworkState(self.history, at_s)
        return self._states[count]

    def _join_live_port(self, port: LivePort) -> None:
        """Connect each interface to the port that carries its VLAN, which can be on an MLAG peer."""
        for vlan in port.vlans:
            self._far[End(device=vlan.switch, port=vlan.port)] = End(device=port.members[0].host, port="eth0")
        for name, _ in reversed(port.interfaces):
            if (own := port.vlan_of(name)) is not None:
                self._join(End(device=name, port="eth0"), End(device=own.switch, port=own.port))

    def _join(self, near: End, far: End) -> None:
        self._far[near], self._far[far] = far, near

    # --- devices and their links ----------------------------------------------------------------------------

    @cached_property
    def labelled_chassis(self) -> frozenset[str]:
        """The names of the physical switches whose ports have configured names, such as ``Gi1/0/3``."""
        faults = (fault for fault in self.plan.disconnections if fault.port)
        named = (switch.chassis for switch in self.plan.switches if any(port.label for port in switch.ports))
        return frozenset((*named, *(name for fault in faults for name in (fault.chassis, fault.peer))))

    def label(self, switch: str, port: str) -> str:
        """Return the configured name of a port, or its internal name if it has none."""
        label = self.plan.port_label(switch, port)
        # The records also mention the ports of earlier configurations.
        return label if label != port else self.history.plan.port_label(switch, port)

    def describe_fault(self, fault: Disconnection) -> str:
        """Describe a faulty port or VLAN setting, with the step that has introduced it."""
        return f"{fault}{self.changes.cite_fault(fault)}"

    def cause_of(self, update: TableUpdate) -> TableChangeCause:
        """Return the cause of a table update. The records describe a port that leaves a VLAN as down."""
        if (
            update.cause.kind is CauseKind.PORT_DOWN
            and self._configure_times
            and update.switch in self.switches
        ):
            state = self.at(update.at_s + self.history.guard_s)
            if all(port.name != update.port for port in state.switches[update.switch].ports):
                return TableChangeCause(kind=CauseKind.UNKNOWN, text="the port was reconfigured")
        return update.cause

    def cite_step(self, step: ExecutedStep, cable: DirectedLink | None) -> str:
        """Cite the settings by which a ``configure`` step has changed a link, if it is such a step."""
        if cable is None or not step.configure_number:
            return ""
        return self.changes.cite_link((cable.near, cable.far), step.configure_number)

    def cite_link_change(self, cable: DirectedLink | None, at_s: float) -> str:
        """Cite the settings that have changed a link, if a ``configure`` step was executed at ``at_s``."""
        for step in self.until(at_s + self.history.guard_s):
            if step.at_s >= at_s - _REACTION_S and (citation := self.cite_step(step, cable)):
                return citation
        return ""

    @cached_property
    def device_names(self) -> frozenset[str]:
        """The names of all hosts and switches, and of the physical devices to which they belong."""
        nodes = (host.node for host in self.plan.hosts if host.node)
        chassis = (switch.chassis for switch in self.plan.switches)
        return frozenset((*self.hosts, *self.switches, *nodes, *chassis))

    @cached_property
    def exits(self) -> dict[str, tuple[DirectedLink, ...]]:
        """The inter-switch links of each switch, keyed by switch name and listed in the order of their
        definition.
        """
        return links_by_switch(self.plan)

    @cached_property
    def routes(self) -> Routes:
        """The routes that multihomed nodes use to select an interface."""
        return Routes(self.plan.hosts, self.plan.switches, self.plan.links)

    @cached_property
    def next_hops(self) -> NextHops:
        """The routers that carry unicast between networks."""
        return NextHops(self.plan.hosts, self.plan.links)

    def peer(self, device: str, port: str) -> str:
        """Return the name of the device that is connected to a port.

        If the port is connected to a bond, return the node that owns the bond. Return an empty string if the
        port is unconnected.
        """
        far = self._far.get(End(device=device, port=port))
        return "" if far is None else owner_of(far.device)

    def link_at(self, device: str, port: str) -> DirectedLink | None:
        """Return a port's link in the egress direction, or None if the port is unconnected."""
        near = End(device=device, port=port)
        far = self._far.get(near)
        return None if far is None else DirectedLink(near=near, far=far)

    def is_host(self, name: str) -> bool:
        """Return whether the device is a node or a router."""
        return name in self.hosts

    def edge(self, host: str) -> End:
        """Return the switch port to which a host is connected."""
        return self._far[End(device=host, port="eth0")]

    def mtu(self, end: End) -> int:
        """Return the MTU at one end of a link."""
        if end.device in self.hosts:
            return self.hosts[end.device].mtu
        ports = self.switches[end.device].ports
        return next((port.mtu for port in ports if port.name == end.port), self.switches[end.device].mtu)

    def domain(self, switch: str) -> frozenset[str]:
        """Return all switches in the network of a switch or a host, ignoring link state."""
        start = self.hosts[switch].switch if switch in self.hosts else switch
        return frozenset(
            breadth_first_search(start, lambda name: (cable.far.device for cable in self.exits[name]))
        )

    def reaches_real_switch(self, switch: str) -> bool:
        """Return whether a real switch is part of a switch's broadcast domain."""
        return bool(self.plan.real_ports) and not self.domain(switch).isdisjoint(self.plan.real_switches)

    def device_with(self, address: str) -> str:
        """Return the device that owns an address, or an empty string if there is none."""
        return self._owners.get(address, "")

    @cached_property
    def _owners(self) -> dict[str, str]:
        found: dict[str, str] = {}
        for switch in self.plan.switches:
            for ready in switch.querier_ready.values():
                if not ready.address.is_unspecified:
                    found.setdefault(str(ready.address), switch.name)
        for host in self.plan.hosts:
            for address in host.ip_addresses:
                found[str(address)] = host.name
            for querier in host.querier.values():
                found.setdefault(str(querier.config.address), host.name)
        # A bridge may send its queries from the address of its host. The queries are still the bridge's.
        for host in self.plan.hosts:
            bridge = self.switches.get(host.switch)
            if bridge is not None and not host.querier and bridge.queries_from(host.address):
                found[str(host.address)] = bridge.name
        return found

    # --- effects of the timeline ----------------------------------------------------------------------------

    def until(self, at_s: float) -> Iterator[ExecutedStep]:
        """Yield the timeline steps that were executed at or before ``at_s``."""
        return (step for step in self.steps if step.at_s <= at_s)

    def last_step(self, at_s: float, matches: Callable[[Action], bool]) -> ExecutedStep | None:
        """Return the last step up to ``at_s`` whose action matches, or None."""
        return next(
            (step for step in reversed(self.steps) if step.at_s <= at_s and matches(step.action)), None
        )

    def down(self, cable: DirectedLink, at_s: float) -> str:
        """Describe why a link is down or blocked at ``at_s``. Return an empty string if it is up."""
        if (port := self.live_port_of(cable)) is not None:
            status, since_s = self.port_status(port.name, "", at_s)
            state = BLOCKED_BY_TREE if status is PortStatus.BLOCKING else "down"
            return (
                "" if status is PortStatus.FORWARDING else f"{state} since {format_time(round(since_s, 1))}"
            )
        if why := self.describe_carrier_loss(cable, at_s):
            return why
        if block := self.port_block(cable, at_s):
            state = "negotiating LACP" if block.is_only_negotiation else BLOCKED_BY_TREE
            return f"{state} at {block.name} since {format_time(max(block.since_s, 0.0))}"
        if not self.plan.native_trees:
            return ""
        for end in (cable.near, cable.far):
            status, since_s = self.port_status(format_end(end), "", at_s)
            if status is PortStatus.BLOCKING:
                since = format_time(round(since_s, 1)) if since_s else "the start"
                return f"{BLOCKED_BY_TREE} at {format_end(end)} since {since}"
        return ""

    def live_port_of(self, cable: DirectedLink) -> LivePort | None:
        """Return the live port at one end of a link, or None."""
        return self.live_ports.get(cable.near.device) or self.live_ports.get(cable.far.device)

    def port_status(self, port: str, member: str, at_s: float) -> tuple[PortStatus, float]:
        """Return the recorded state of a port or of one of its members, and the time at which it began."""
        found = PortStatus.FORWARDING, 0.0
        for record in self.history.port_states:
            if (record.port, record.member) == (port, member) and record.at_s <= max(at_s, 0.0):
                found = PortStatus(record.state), record.at_s
        return found

    def describe_carrier_loss(self, cable: DirectedLink, at_s: float) -> str:
        """Describe the step or setting that keeps a link down at ``at_s``, or return an empty string."""
        ends = {cable.near, cable.far}
        last = None
        for step in self.until(at_s):
            if step.action.kind in _LINKS and ends & {*step.action.ends, *step.action.blocked_ends}:
                last = step
        if last is not None and last.action.kind is ActionKind.LINK_UP:
            is_blocked = ends.isdisjoint(last.action.ends)
            return f"{BLOCKED_BY_TREE} since {format_time(last.at_s)}" if is_blocked else ""
        if self.configure_count:
            return self._down_after_configure(cable, last, at_s)
        return self._down_as_configured(cable, "the start") if last is None else describe_down_since(last)

    def _down_after_configure(self, cable: DirectedLink, last: ExecutedStep | None, at_s: float) -> str:
        """Like ``describe_carrier_loss``, for a later configuration. ``last`` has taken the link down."""
        initial = self.at(-math.inf)
        is_unchanged = last is None and self._is_initial(cable)
        at_start = initial._down_as_configured(cable, "the start") if is_unchanged else ""
        if is_unchanged and not at_start:
            return ""
        link = self._link_of.get(cable.near)
        is_blocked = link is not None and link.blocked
        since_s = self._configure_times[self.configure_count - 1] if last is None else last.at_s
        since = "the start" if is_unchanged else format_time(since_s)
        if not is_blocked and (why := self._down_as_configured(cable, since)):
            return why if last is None or CITATION_PREFIX in why else why + self.cite_step(last, cable)
        if last is not None and not last.configure_number:
            return describe_down_since(last)
        # A link that gains a VLAN or moves to another port stays unplugged, or without power.
        earlier = self._last_step_on_wire(cable, _LINKS, at_s)
        if earlier is not None and earlier.action.kind is ActionKind.LINK_DOWN:
            return describe_down_since(earlier)
        return f"{BLOCKED_BY_TREE} since {since}" if is_blocked else at_start or f"down since {since}"

    def _is_initial(self, cable: DirectedLink) -> bool:
        """Return whether a link exists at the start. The link of a Linux host is the same on every port."""
        if self.live_port_of(cable) is not None:
            return True
        return self.at(-math.inf).link_at(cable.near.device, cable.near.port) == cable

    def _last_step_on_wire(
        self, cable: DirectedLink, kinds: Container[ActionKind], at_s: float
    ) -> ExecutedStep | None:
        """Return the last step on a physical link in any VLAN and configuration, other than ``configure``."""
        own = {self._socket(cable.near), self._socket(cable.far)}
        found = None
        for step in self.steps_of_all_states:
            action = step.action
            is_manual = not step.configure_number and not action.text.startswith(SPANNING_TREE_PREFIX)
            if step.at_s <= at_s and action.kind in kinds and is_manual and action.block is None:
                ends = (*action.ends, *(entry.end for entry in action.impaired))
                if not own.isdisjoint(map(self._socket, ends)):
                    found = step
        return found

    def _socket(self, end: End) -> tuple[str, str]:
        """Return the physical device and port of a link end, which are the same for all of its VLANs."""
        if end.device in self.hosts:
            return end.device, end.port
        if self.history.plan.switch(end.device).is_pass_through:
            return owner_of(end.device), "eth0"
        return chassis_of(end.device), end.port

    @cached_property
    def steps_of_all_states(self) -> tuple[ExecutedStep, ...]:
        """The executed steps, with their link ends in all configurations."""
        return executed_steps(self.history, self.history.plan)

    def port_block(self, cable: DirectedLink, at_s: float) -> PortBlock | None:
        """Return the state of the port that blocks a link whose carrier is up, or None."""
        ends = {cable.near, cable.far}
        blocks: dict[End, PortBlock] = {}
        for step in self.until(at_s):
            kind, block = step.action.kind, step.action.block
            # A link of the tree comes up when it forwards, but any other port is blocked before link-up.
            is_reset = kind is ActionKind.LINK_DOWN or step.action.text.startswith(SPANNING_TREE_PREFIX)
            if kind in _LINKS and is_reset and ends & {*step.action.ends, *step.action.blocked_ends}:
                blocks.clear()
            if block is None:
                continue
            for end in ends.intersection(block.ends):
                if kind is ActionKind.RESTORE:
                    blocks.pop(end, None)
                elif kind is not ActionKind.TOPOLOGY_CHANGE:
                    blocks[end] = block
        return next(iter(blocks.values()), None)

    def describe_outage(self, cable: DirectedLink, at_s: float) -> str:
        """Return a clause that states why a link carries no frames at ``at_s``, or an empty string."""
        link = self._link_of.get(cable.near)
        unusable, downdelay = "", ""
        if link is not None and self.switches[link.a[0]].is_bond:
            steps = tuple(self.until(at_s))
            if failover := describe_failover_without_vlan(self.plan, link.a[0], steps, self.describe_fault):
                return failover
            unusable = describe_unusable_bond(self.plan, link.a[0], steps)
            downdelay = describe_downdelay(self.plan, link, steps)
        if block := self.port_block(cable, at_s):
            return describe_block(block, at_s) + self.cite_link_change(cable, block.since_s)
        for device in (owner_of(cable.near.device), owner_of(cable.far.device)):
            if fault := describe_interface_fault(self.history, device, at_s, needs_address=False):
                return f"{device} {fault}"
        if why := self.down(cable, at_s):
            chassis = {chassis_of(cable.near.device), chassis_of(cable.far.device)}
            power = describe_power_loss(self.until(at_s), chassis)
            return f"the link {cable} has been {why}{power}{downdelay}"
        return unusable

    def is_bond_member(self, cable: DirectedLink) -> bool:
        """Return whether the link is a member of a bond that the plan represents as a separate device."""
        link = self._link_of.get(cable.near)
        return link is not None and self.switches[link.a[0]].is_bond

    def is_standby_link(self, cable: DirectedLink, at_s: float) -> bool:
        """Return whether the link is a standby member of a bond at ``at_s``, regardless of its link state."""
        return self.is_bond_member(cable) and is_standby(self._link_of[cable.near], self.until(at_s))

    def _down_as_configured(self, cable: DirectedLink, since: str) -> str:
        """Describe why the configuration keeps a link down, or return an empty string."""
        link = self._link_of.get(cable.near)
        if link is not None:
            if link.blocked and not link.up:
                return f"{BLOCKED_BY_TREE} since {since}"
            return "" if link.up else self._inactive(cable, "down", since)
        host = self.hosts.get(cable.near.device) or self.hosts[cable.far.device]
        return "" if host.up else self._inactive(cable, "unplugged", since)

    def _inactive(self, cable: DirectedLink, default: str, since: str) -> str:
        """Describe a link that is inactive in the configuration.

        If a port setting makes the link inactive, the description includes that setting.
        """
        ends = {cable.near.device, cable.far.device}
        devices = ends | {self.switches[name].chassis for name in ends if name in self.switches}
        for fault in self.plan.disconnections:
            if fault.peer in devices and (fault.domain in ends or fault.peer in self.hosts):
                return f"inactive since {since}: {self.describe_fault(fault)}"
        return f"{default} since {since}"

    def impairments(self, end: End, at_s: float) -> tuple[tuple[Impairment, ...], ExecutedStep | None]:
        """Return the egress impairments of an interface and the timeline step that set them.

        The step is None if the impairments have been in place since the start of the run.
        """
        found = next(
            (impaired_end.impairments for impaired_end in self.plan.impaired if impaired_end.end == end), ()
        )
        since: ExecutedStep | None = None
        for step in self.until(at_s):
            if step.action.kind in _IMPAIRS and step.action.block is None:
                for impaired_end in step.action.impaired:
                    if impaired_end.end == end:
                        found = impaired_end.own_impairments
                        since = step if step.action.storm is None else since
        if since is not None and since.configure_number and (cable := self.link_at(end.device, end.port)):
            # The impairments of a physical link follow it into its new VLANs.
            since = self._last_step_on_wire(cable, _IMPAIRS, since.at_s) or since
        if not any(impairment.effective_loss == 1 for impairment in found):
            for storm, step in self._storms(at_s):
                if end.device in self._forwarding_domain(storm.switches[0], at_s):
                    return (_StormEffect(storm=storm), *found), step
        return found, since

    def _storms(self, at_s: float) -> Iterable[tuple[Storm, ExecutedStep]]:
        """Return the storm of each loop that exists at ``at_s``, with the step that closed the loop."""
        storms: dict[End, tuple[Storm, ExecutedStep]] = {}
        for step in self.until(at_s):
            if (storm := step.action.storm) is not None:
                limited = step.action.impaired[0].end
                if storm.is_active:
                    storms[limited] = storm, step
                else:
                    storms.pop(limited, None)
        return storms.values()

    def _forwarding_domain(self, switch: str, at_s: float) -> Iterable[str]:
        def neighbours(name: str) -> Iterator[str]:
            return (cable.far.device for cable in self.exits[name] if not self.down(cable, at_s))

        return breadth_first_search(switch, neighbours)

    def partitions(self, at_s: float) -> dict[Partition, ExecutedStep]:
        """Return the partitions that are active at ``at_s``, each with the step that started it."""
        active: dict[Partition, ExecutedStep] = {}
        for step in self.until(at_s):
            if step.action.kind in {ActionKind.PARTITION, ActionKind.HEAL}:
                active = {partition: active.get(partition, step) for partition in step.action.partitions}
        return active

    def behaviour(self, switch: str, at_s: float, protocol: str) -> SnoopingConfig | None:
        """Return a switch's snooping configuration for "igmp" or "mld" at time ``at_s``.

        Return None if the protocol is MLD and the switch does not support MLD, or for a router.
        """
        if switch in self.hosts:
            return None
        dialect = Dialect(protocol)
        found = self.history.plan.switch(switch).behaviour.get(dialect)  # the initial configuration
        for step in self.until(at_s):
            if step.action.target == switch:
                found = step.action.behaviour.get(dialect, found)
        return found

    def querier_of(self, device: str, at_s: float, protocol: str) -> QuerierConfig | None:
        """Return the configuration of a device's querier at ``at_s``, or None if the device runs
        no querier.
        """
        if device in self.switches:
            config = self.behaviour(device, at_s, protocol)
            return None if config is None else config.querier
        own = self.hosts[device].querier.get(Dialect(protocol))
        if own is None:
            return None
        last = self.last_querier_step(device, at_s, protocol)
        on = own.on if last is None else last.action.kind is ActionKind.START_QUERIER
        return own.config if on else None

    def last_querier_step(self, device: str, at_s: float, protocol: str) -> ExecutedStep | None:
        """Return the last step that started or stopped a device's querier, or None."""
        found = None
        for step in self.until(at_s):
            action = step.action
            mine = action.target == device and action.kind in _QUERIERS
            # A Linux bridge has one querier setting, so the step for IGMP also applies to MLD.
            if mine and (action.dialect is Dialect(protocol) or self._shares_querier_setting(device)):
                found = step
        return found

    def _shares_querier_setting(self, device: str) -> bool:
        return device in self.switches and self.switches[device].platform is DataPlane.LINUX_BRIDGE

    def queriers(self) -> Iterator[str]:
        """Yield the devices that may run a querier: routers first, then nodes, then all switches."""
        for kind in (PeerKind.ROUTER, PeerKind.NODE):
            yield from (host.name for host in self.plan.querying_hosts if host.kind is kind)
        yield from self.switches
