"""The driver for a snooping switch's state machines, shared by labs and the model.

A switch has independent state machines for IGMP and MLD (RFC 4541 section 3). The driver records the state
machines' table changes and applies them to the forwarding tables before it sends any frames. Each backend
subclasses the driver. The subclass supplies received frames, implements sending, is notified before the
tables change, and provides a timer for the state machines' deadlines. The driver never reads a clock itself.
"""

import math
from abc import ABC, abstractmethod
from collections.abc import Iterable
from typing import ClassVar, Protocol, assert_never

from _mcast.net.protocols.bridge_table import BridgeDatabase, is_source_list_full
from _mcast.net.protocols.causes import CauseKind
from _mcast.net.protocols.dialect import Dialect, is_report_or_leave
from _mcast.net.protocols.effects import Effect, ForwardingMode, MessageSeen, Send, SnoopingTable, TableChange
from _mcast.net.protocols.forwarding_rules import ForwardingTables
from _mcast.net.protocols.queued_membership import GroupQueue
from _mcast.net.protocols.snooping import SnoopingSwitch
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.net.protocols.storm_control import PortLimit
from _mcast.net.wire.membership import Address
from _mcast.net.wire.pim import carries_pim
from _mcast.plan.types.model import PeerKind, PlanSwitch
lazy from _mcast.net.protocols.bridge_vlan import BridgeVlan, SharedMessage
lazy from _mcast.plan.types.filtering import ForwardingFilters
from .protocol_records import Journal


def _forwarding_filters(switch: PlanSwitch) -> ForwardingFilters | None:
    """Return a switch's packet filters that match on both the ingress port and the egress port.

    Return None if the switch has no such filters.
    """
    if not any(item.ingress and item.egress for item in switch.filters):
        return None
    return ForwardingFilters(switch)


def _blocked_ports(limits: Iterable[PortLimit]) -> frozenset[str]:
    return frozenset(limit.port for limit in limits if not limit.rate_per_s)


class Alarm(Protocol):
    """A timer that invokes a callback at the earliest deadline that has been set."""

    def set(self, at_s: float | None, /) -> None:
        """Schedule the timer to fire no later than ``at_s``. Do nothing if ``at_s`` is None."""

    @property
    def next_s(self) -> float:
        """The time at which the timer fires next, or ``math.inf`` if the timer is not scheduled."""


class ProtocolPlane:
    """A switch's snooping state for either IGMP or MLD: the state machine, settings and forwarding tables.

    Times in the settings are in scenario seconds.
    """

    __slots__ = ("behaviour", "has_overflowed", "machine", "tables")

    def __init__(self, behaviour: SnoopingConfig, machine: SnoopingSwitch) -> None:
        self.behaviour = behaviour
        self.machine = machine
        self.has_overflowed = False
        self.tables = ForwardingTables(behaviour.forwarding)

    def take(self, behaviour: SnoopingConfig) -> None:
        """Store new snooping settings. The caller must reconfigure the snooping state machine separately."""
        self.behaviour = behaviour
        self.tables.settings = behaviour.forwarding

    def may_be_refresh(self, heard: MessageSeen) -> bool:
        """Return whether a message is a membership report that may only refresh an existing
        snooping entry.
        """
        if heard.sent or not heard.what.startswith("report"):
            return False
        if int(heard.what.removeprefix("report v")) > self.behaviour.newest_version:
            return False
        return heard.group is None or heard.port in self.tables.members.get(heard.group, ())


class SnoopingDriver(ABC):
    """The control plane of one switch. ``speed`` is the factor by which its timers are accelerated."""

    records_every_report: ClassVar[bool] = True
    """Whether the driver also records membership reports that do not change any snooping state."""

    def __init__(self, switch: PlanSwitch, journal: Journal, alarm: Alarm, *, speed: float = 1.0) -> None:
        self.name = switch.name
        self.keeps_reports_from_nodes = False
        self._journal = journal
        self._alarm = alarm
        self._speed = speed
        self._reached_s = -math.inf
        """The latest timestamp that has been passed to the snooping state machines."""
        self._nodes = frozenset(port.name for port in switch.ports if port.peer_kind is PeerKind.NODE)
        self._filters = _forwarding_filters(switch)
        self._blocked: frozenset[str] = frozenset()
        """The ports on which storm control blocks all multicast, including IGMP and MLD."""
        ports = tuple(port.name for port in switch.ports)
        queue = GroupQueue()
        self._querier_group = switch.querier_group
        self._bridge_vlans: list[SnoopingDriver] = []
        """The snooping drivers of all VLANs on the bridge that share their querier state with this VLAN.

        The list includes this driver.
        """
        self._ports = frozenset(ports)
        self._unplugged = {port.name for port in switch.ports if not port.up}
        is_linux_bridge = any(behaviour.is_linux_bridge for behaviour in switch.behaviour.values())
        self._linux_bridge = switch.chassis if is_linux_bridge else ""
        self._database_vlan = (switch.vlan or 0) if switch.vlan_aware else 0
        mld = switch.querier_ready.get(Dialect.MLD) if is_linux_bridge else None
        self._database = BridgeDatabase(None if mld is None else mld.address, self._database_vlan)
        self._linux_vlans: list[SnoopingDriver] = []
        """The drivers of all VLANs of a Linux bridge, including this driver. Empty on any other switch."""
        self._replicas = self._create_replicas(switch) if switch.querier_group else {}
        self._planes = {
            dialect: ProtocolPlane(
                behaviour,
                self._replicas.get(dialect) or SnoopingSwitch(self._scaled(behaviour), ports, queue),
            )
            for dialect, behaviour in switch.behaviour.items()
        }

    def _create_replicas(self, switch: PlanSwitch) -> dict[Dialect, BridgeVlan]:
        """Create the snooping state machines for one VLAN of a bridge whose VLANs share their
        querier state.
        """
        ports = [port.name for port in switch.ports]
        tagged = [port.name for port in switch.ports if port.tagged]
        return {
            dialect: BridgeVlan(
                self._scaled(behaviour),
                ports,
                vlan=switch.vlan or 0,
                tagged=tagged,
                vlan_aware=switch.vlan_aware,
            )
            for dialect, behaviour in switch.behaviour.items()
        }

    @staticmethod
    def connect_vlans(drivers: Iterable[object]) -> None:
        """Connect the snooping drivers of VLANs that share their querier state or a Linux bridge.

        Objects in ``drivers`` that are not snooping drivers are ignored.
        """
        groups: dict[str, list[SnoopingDriver]] = {}
        bridges: dict[str, list[SnoopingDriver]] = {}
        for driver in drivers:
            if not isinstance(driver, SnoopingDriver):
                continue
            if driver._querier_group:
                driver._bridge_vlans = groups.setdefault(driver._querier_group, [])
                driver._bridge_vlans.append(driver)
            if driver._linux_bridge:
                driver._join_bridge(bridges.setdefault(driver._linux_bridge, []))

    def _join_bridge(self, vlans: list[SnoopingDriver]) -> None:
        """Add this driver to the VLANs of its Linux bridge, which all use the database of the first VLAN."""
        self._linux_vlans = vlans
        vlans.append(self)
        for machine in self.machines():
            machine.share_database(vlans[0]._database, self._database_vlan)

    def _scaled(self, behaviour: SnoopingConfig) -> SnoopingConfig:
        return behaviour if self._speed == 1 else behaviour.scaled(self._speed)

    # --- backend hooks ------------------------------------------------------------------------------------

    @abstractmethod
    def _now(self) -> float:
        """Return the current time."""

    def _catch_up(self) -> float:
        """Process the frames that are waiting to be read, and return the current time.

        This ensures that a management action takes effect after the frames that arrived before the action.
        """
        return self._now()

    def _not_before_latest(self, at_s: float) -> float:
        """Return the timestamp at which this VLAN's state machines process an event that occurred in another
        VLAN at ``at_s``.
        """
        return at_s

    @abstractmethod
    def _before_change(self, dialect: Dialect, change: TableChange | None) -> None:
        """Prepare for a change that is about to be made to a snooping table entry.

        If ``change`` is None, the result of any table lookup may change.
        """

    @abstractmethod
    def _send(self, sends: Iterable[Send]) -> None:
        """Send frames from the switch.

        All table changes made so far must take effect before any traffic that follows these frames is
        forwarded.
        """

    @abstractmethod
    def _control_storms(self, limits: tuple[PortLimit, ...]) -> None:
        """Enable storm control, which drops incoming traffic above the given per-port rate limits.

        The rates refer to scenario time.
        """

    # --- operations ---------------------------------------------------------------------------------------

    def start(self) -> None:
        """Start the switch."""
        now = self._now()
        igmp = self._planes.get(Dialect.IGMP)
        if igmp is not None and (limits := igmp.behaviour.storm_control):
            self._control_storms(limits)
            self._blocked = _blocked_ports(limits)
        for dialect, plane in self._planes.items():
            self._carry_out(dialect, plane.machine.start(now), now)

    def restart(self) -> None:
        """Clear all tables and restart the state machines."""
        now = self._catch_up()
        for dialect, plane in self._planes.items():
            self._carry_out(dialect, plane.machine.restart(now), now)

    def configure(self, behaviour: SnoopingConfig) -> None:
        """Apply new snooping settings to the IGMP or MLD state machine that they belong to."""
        dialect = behaviour.dialect
        plane = self._planes[dialect]
        if behaviour == plane.behaviour:
            return
        now = self._catch_up()
        if plane.tables.settings != behaviour.forwarding:
            self._before_change(dialect, None)
        if behaviour.storm_control != plane.behaviour.storm_control:
            self._control_storms(behaviour.storm_control)
            self._blocked = _blocked_ports(behaviour.storm_control)
        plane.take(behaviour)
        self._carry_out(dialect, plane.machine.reconfigure(self._scaled(behaviour), now), now)

    def set_filters(self, switch: PlanSwitch) -> None:
        """Replace the filters that apply to the IGMP and MLD messages that the switch forwards."""
        self._filters = _forwarding_filters(switch)

    def port_changed(self, port: str, *, up: bool) -> None:
        """Handle a switch port going down or coming up.

        When a port comes up, the state machines are notified before any frames waiting on the port are read.
        """
        now = self._now() if up else self._catch_up()
        for dialect, plane in self._planes.items():
            machine = plane.machine
            effects = machine.port_up(port, now) if up else machine.port_down(port, now)
            self._carry_out(dialect, effects, now)
        if up == (port in self._unplugged):
            self._unplugged ^= {port}
            for vlan in self._linux_vlans:
                if vlan is self or port not in vlan._ports:  # the other VLANs of a trunk are notified too
                    vlan._restart_queries(vlan._not_before_latest(now))

    def restart_queries(self) -> None:
        """Begin the startup queries of a Linux bridge again, because it has received a BPDU."""
        self._restart_queries(self._catch_up())

    def _restart_queries(self, now: float) -> None:
        for dialect, plane in self._planes.items():
            plane.machine.carrier_changed(now)
            self._carry_out(dialect, (), now)

    def _overflow_all_vlans(self, at_s: float) -> None:
        """Disable snooping for both protocols and all VLANs, if the switch is a Linux bridge."""
        for vlan in self._linux_vlans:
            now = vlan._not_before_latest(at_s)
            for dialect, plane in vlan._planes.items():
                vlan._carry_out(dialect, plane.machine.overflow(), now)

    def topology_changed(self) -> None:
        """Handle a spanning tree topology change."""
        now = self._catch_up()
        for dialect, plane in self._planes.items():
            self._carry_out(dialect, plane.machine.topology_change(now), now)

    def keep_reports_from_nodes(self, kept: bool) -> None:
        """Stop or resume forwarding membership reports to the cluster nodes.

        Withholding the reports prevents report suppression when many nodes join at the same time.
        """
        self.keeps_reports_from_nodes = kept

    def has_member(self, group: Address, port: str) -> bool:
        """Return whether the membership table lists a port for a group."""
        plane = self._planes.get(Dialect.of(group))
        return plane is not None and port in plane.tables.members.get(group, {})

    def knows(self, group: Address, port: str, sources: tuple[Address, ...] = ()) -> bool:
        """Return whether the switch is ready to forward a group's traffic from the given sources to a port.

        This is the case if the port is a member port. It is also the case if no membership is needed, because
        snooping is disabled or the switch always floods the group, or if a Linux bridge can learn no more.
        """
        plane = self._planes.get(Dialect.of(group))
        if plane is None or not plane.behaviour.snooping or plane.behaviour.never_prunes(group):
            return True
        if plane.behaviour.no_members_on_router_ports and port in plane.tables.routers:
            return True
        known = plane.tables.members.get(group, {}).get(port)
        if self._linux_bridge and (plane.has_overflowed or is_source_list_full(known)):
            return True
        return known is not None and all(map(known.passes, sources))

    def machines(self) -> tuple[SnoopingSwitch, ...]:
        """Return the state machines, one for each snooped protocol."""
        return tuple(plane.machine for plane in self._planes.values())

    # --- running the state machines -----------------------------------------------------------------------

    def _plane_of(self, frame: bytes) -> ProtocolPlane | None:
        """Return the switch's IGMP or MLD snooping state for a frame's network protocol.

        Return None if the switch forwards such frames without snooping them.
        """
        dialect = Dialect.of_frame(frame)
        return None if dialect is None else self._planes.get(dialect)

    def _receive(self, port: str, frame: bytes, now: float) -> list[Send]:
        """Pass a frame to the relevant state machines and return the frames to send.

        PIM frames are forwarded like data. They are passed to a state machine only if the switch learns
        router ports from PIM.
        """
        plane = self._plane_of(frame)
        if plane is None or port in self._blocked:
            return []
        behaviour = plane.behaviour
        if carries_pim(frame) and not (behaviour.snooping and behaviour.learn_router_from_pim):
            return []
        had_overflowed = plane.has_overflowed
        sends = self._apply_effects(behaviour.dialect, plane.machine.receive(port, frame, now), now)
        if plane.has_overflowed and not had_overflowed:
            self._overflow_all_vlans(now)
        if (filters := self._filters) is not None:
            sends = [
                send for send in sends if send.frame != frame or filters.passes_frame(port, send.port, frame)
            ]
        if self.keeps_reports_from_nodes and is_report_or_leave(frame):
            sends = [send for send in sends if send.port not in self._nodes]
        if behaviour.one_list_of_routers:
            for dialect, other in self._planes.items():
                if other is not plane:
                    sends += self._apply_effects(dialect, other.machine.receive(port, frame, now), now)
        if self._replicas:
            self._share_messages(behaviour.dialect, now)
        return sends

    def _share_messages(self, dialect: Dialect, now: float) -> None:
        for message in self._replicas[dialect].take_shared():
            for vlan in self._bridge_vlans:
                if vlan is not self:
                    vlan._observe(dialect, message, now)

    def _observe(self, dialect: Dialect, message: SharedMessage, at_s: float) -> None:
        """Update this VLAN's snooping state with a message that another VLAN of the same bridge received."""
        now = self._not_before_latest(at_s)
        self._carry_out(dialect, self._replicas[dialect].observe(message, now), now)

    def _tick(self, now: float) -> list[Send]:
        """Process expired snooping timers and return the frames to send.

        VLANs that share their querier state process their timers together. Otherwise, a query could arrive
        after one VLAN had processed its timers but before another had, and the VLANs might elect different
        queriers.
        """
        if self._replicas and any(replica.is_due(now) for replica in self._replicas.values()):
            for vlan in self._bridge_vlans:
                if vlan is not self and vlan._alarm.next_s <= now:
                    vlan._finish(vlan._tick_planes(vlan._not_before_latest(now)))
        return self._tick_planes(now)

    def _tick_planes(self, now: float) -> list[Send]:
        sends: list[Send] = []
        for dialect, plane in self._planes.items():
            due_s = plane.machine.next_deadline()
            if due_s is not None and due_s <= now:
                sends += self._apply_effects(dialect, plane.machine.tick(now), now)
        return sends

    def _carry_out(self, dialect: Dialect, effects: Iterable[Effect], now: float) -> None:
        self._finish(self._apply_effects(dialect, effects, now))

    def _finish(self, sends: Iterable[Send]) -> None:
        """Send frames and schedule the timer for the state machines' next deadlines.

        A deadline that is due immediately may lie in the past, which must not be counted as a scheduling
        delay.
        """
        self._send(sends)
        for plane in self._planes.values():
            if (due_s := plane.machine.next_deadline(self._alarm.next_s)) is not None:
                self._alarm.set(max(due_s, self._reached_s))

    def _apply_effects(self, dialect: Dialect, effects: Iterable[Effect], now: float) -> list[Send]:
        """Record the effects that a snooping state machine produced, and apply them to the forwarding tables.

        Return the frames to send.
        """
        self._reached_s = max(self._reached_s, now)
        plane, journal = self._planes[dialect], self._journal
        sends: list[Send] = []
        held_back: MessageSeen | None = None
        for effect in effects:
            match effect:
                case Send():
                    sends.append(effect)
                case MessageSeen():
                    if self.records_every_report or not plane.may_be_refresh(effect):
                        journal.heard(dialect, effect, now)
                    else:
                        held_back = effect
                case TableChange():
                    if held_back is not None:
                        journal.heard(dialect, held_back, now)
                        held_back = None
                    if effect.table is not SnoopingTable.QUERIER:
                        self._before_change(dialect, effect)
                        plane.tables.change(effect)
                    journal.changed(dialect, effect, now)
                case ForwardingMode():
                    self._before_change(dialect, None)
                    plane.tables.set_mode(effect)
                    journal.forwards(dialect, effect, now)
                    plane.has_overflowed = effect.cause.kind is CauseKind.TABLE_OVERFLOWED
                case _:
                    assert_never(effect)
        return sends
