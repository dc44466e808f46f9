"""A simulated switch, with the IGMP and MLD state machines as its control plane and a simple data plane.

The same state machines also model Linux bridges and Open vSwitch, with settings that match their measured
behaviour. As in a lab, IGMP and MLD frames are trapped to the state machine, which learns from the frames and
relays them. PIM packets are forwarded like other multicast data. They are also passed to the state machine if
the switch learns router ports from PIM.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from functools import partial

from _mcast.net.protocols.dialect import Dialect, is_general_query
from _mcast.net.protocols.effects import Send, TableChange
from _mcast.net.protocols.snooping import SnoopingSwitch
from _mcast.net.protocols.snooping_config import Lookup
from _mcast.net.protocols.storm_control import PortLimit, TokenBucket
from _mcast.net.wire.membership import Address
from _mcast.net.wire.pim import ALL_PIM_ROUTERS_V4, ALL_PIM_ROUTERS_V6, carries_pim
from _mcast.plan.types.impairment import FrameKind
from _mcast.plan.types.model import PlanSwitch
from ..common.protocol_records import Journal
from ..common.snooping_driver import ProtocolPlane, SnoopingDriver
from .cables import Datagram, DatagramType, LinkEnd, ReceiverGroup
from .event_queue import Alarm, EventQueue

Changing = Callable[[Dialect, Address | None], None]
"""A callback that is invoked before a switch changes how it forwards a group.

A group of None stands for all groups of the IP version.
"""
_MIN_BATCH_PORTS = 4
"""The minimum number of egress ports for which a frame is delivered in one batch."""
TowardsHost = Callable[[str, str], LinkEnd | None]
"""A function that returns the link through which a switch sends unicast to a host.

The arguments are the switch name and the host name. The result is the switch's end of the link.
"""


def _reaches_routers(plane: ProtocolPlane, port: str) -> bool:
    """Return whether a switch forwards traffic for the All-PIM-Routers group to a port.

    In IPv6, snooping restricts this group like any other group.
    """
    dialect = plane.behaviour.dialect
    group = ALL_PIM_ROUTERS_V4 if dialect is Dialect.IGMP else ALL_PIM_ROUTERS_V6
    return plane.tables.rule(group, dialect.unspecified, port).passes


class SimulatedSwitch(SnoopingDriver):
    """A simulated switch for one broadcast domain of a plan.

    ``ends`` maps ports to link ends and is filled in by ``Network``.
    """

    records_every_report = False
    queries_cross = False

    def __init__(
        self, plan: PlanSwitch, events: EventQueue, journal: Journal, changing: Changing, towards: TowardsHost
    ) -> None:
        super().__init__(plan, journal, Alarm(events, self._wake))
        self.ends: dict[str, LinkEnd] = {}
        self.is_underlay = False
        """Whether the switch carries the packets of a VXLAN."""
        self._events = events
        self._changing = changing
        self._towards = towards
        self._budgets: dict[str, TokenBucket] = {}
        self._crowd: ReceiverGroup | None = None
        """The recipients to which the last received query was forwarded."""
        self._crowd_of: tuple[str, int, int] | None = None
        """The cache key for the recipients of the last forwarded query.

        It consists of the query's ingress port, the number of recipients and the value of
        ``EventQueue.changes``.
        """
        self._known_ways: dict[tuple[str, int, int], tuple[LinkEnd, ...]] = {}
        """A cache of egress link ends, keyed by ingress port, group and source.

        The cache is valid only while ``EventQueue.changes`` equals ``_ways_since``.
        """
        self._ways_since = -1

    # --- backend hooks ------------------------------------------------------------------------------------

    def _now(self) -> float:
        return self._events.now

    def _before_change(self, dialect: Dialect, change: TableChange | None) -> None:
        self._events.changes += 1
        if change is None or self._planes[dialect].tables.settings.lookup is Lookup.MAC:
            self._changing(dialect, None)  # a MAC address is shared with 31 other groups
        else:
            self._changing(dialect, change.group)

    def _control_storms(self, limits: tuple[PortLimit, ...]) -> None:
        for dialect in Dialect:
            self._changing(dialect, None)
        self._budgets = {limit.port: TokenBucket(limit, self._now()) for limit in limits}

    @property
    def controls_storms(self) -> bool:
        """Whether any port limits its incoming multicast rate."""
        return bool(self._budgets)

    @property
    def separates_fragments(self) -> bool:
        """Whether the switch's firewall can drop only some fragments of a datagram."""
        return self._filters is not None and self._filters.separates_fragments

    @property
    def filters_frames(self) -> bool:
        """Whether the switch may drop IGMP, MLD or PIM frames because of the port that they arrive on."""
        return self._filters is not None or bool(self._blocked)

    def forwards(self, came_in: str, goes_out: str, kind: DatagramType) -> bool:
        """Return whether the switch's packet filters permit datagrams of the given type from an ingress port
        to an egress port. A storm control limit of 0 acts as such a filter.
        """
        if came_in in self._blocked and FrameKind.MULTICAST in kind.kinds:
            return False
        if self._filters is None:
            return True
        drops_later = len(kind.sizes) > 1 and not self._filters.passes(
            came_in, goes_out, kind.packet(), later=True
        )
        return not drops_later and self._filters.passes(came_in, goes_out, kind.packet())

    def chancy(self, kind: DatagramType) -> bool:
        """Return whether datagrams of the given type must be simulated individually.

        Storm control may drop them, and a VXLAN can turn any datagram into multicast. The fragments that
        pass a firewall without the others occupy the receiver's reassembly memory.
        """
        if len(kind.sizes) > 1 and self.separates_fragments:
            return True
        return self.controls_storms and (self.is_underlay or FrameKind.MULTICAST in kind.kinds)

    def _admit(self, port: str, datagram: Datagram) -> Datagram | None:
        """Return the part of a datagram that storm control lets enter a port, or None if it drops all of it.

        Each fragment counts towards the rate limit.
        """
        budget = self._budgets.get(port) if FrameKind.MULTICAST in datagram.kind.kinds else None
        if budget is None:
            return datagram
        admitted = tuple(position for position in datagram.positions if budget.try_consume(self._events.now))
        if len(admitted) == len(datagram.positions):
            return datagram
        return replace(datagram, fragments=admitted) if admitted else None

    def _send(self, sends: Iterable[Send]) -> None:
        for send in sends:
            end = self.ends[send.port]
            if self.queries_cross and self._events.zero_s is not None and is_general_query(send.frame):
                self._events.at(self._events.now + 1e-6, partial(end.carry, send.frame))
            else:
                end.carry(send.frame)

    def _wake(self) -> None:
        self._finish(self._tick(self._events.now))

    # --- frames -------------------------------------------------------------------------------------------

    def machine_for(self, frame: bytes) -> SnoopingSwitch | None:
        """Return the snooping state machine that handles a frame.

        Return None if the switch forwards this type of frame without snooping.
        """
        plane = self._plane_of(frame)
        return None if plane is None else plane.machine

    def receive(self, port: str, frame: bytes) -> None:
        """Handle an IGMP, MLD or PIM frame."""
        if port in self._blocked:
            return
        plane = self._plane_of(frame)
        onward = None if plane is None else plane.machine.refresh(port, frame, self._events.now)
        filters = self._filters
        if onward is not None:
            if filters is not None:
                onward = tuple(name for name in onward if filters.passes_frame(port, name, frame))
            self.pass_on(onward, frame)
            return
        if plane is None or carries_pim(frame):
            for name, end in self.ends.items():
                is_egress = name != port and (plane is None or _reaches_routers(plane, name))
                if is_egress and (filters is None or filters.passes_frame(port, name, frame)):
                    end.carry(frame)
        if not is_general_query(frame):
            self._events.changes += 1
        sends = self._receive(port, frame, self._events.now)
        self._finish(() if self._forward_as_batch(port, frame, sends) else sends)

    def snoop(self, port: str, frame: bytes) -> None:
        """Learn from an IGMP, MLD or PIM frame without forwarding it, as in the learning state of STP."""
        if not is_general_query(frame):
            self._events.changes += 1
        sends = self._receive(port, frame, self._events.now)
        self._finish([send for send in sends if send.frame != frame])

    def _forward_as_batch(self, port: str, frame: bytes, sends: list[Send]) -> bool:
        """Try to forward a query to all egress ports in one batch. Return whether the query was forwarded."""
        if len(sends) < _MIN_BATCH_PORTS or any(send.frame is not frame for send in sends):
            return False
        now = (port, len(sends), self._events.changes)
        if now != self._crowd_of:
            ends = [self.ends[send.port] for send in sends]
            self._crowd = (
                ReceiverGroup(self._events, ends) if all(end.is_unimpaired for end in ends) else None
            )
            self._crowd_of = now
        if self._crowd is None:
            return False
        self._events.arrive((self._crowd.receive, "", frame))
        return True

    def heeds(self, frame: bytes) -> bool:
        """Return whether receiving the same membership report again can affect this device.

        For a switch, the result is always True. ``RefreshCache`` detects when a repeated report has no
        further effect.
        """
        del frame
        return True

    def pass_on(self, ports: Iterable[str], frame: bytes) -> None:
        """Forward a membership report that only refreshed an existing snooping entry."""
        for name in ports:
            if not self.keeps_reports_from_nodes or name not in self._nodes:
                self.ends[name].carry(frame)

    # --- datagrams ----------------------------------------------------------------------------------------

    def exits(self, port: str, group: Address, source: Address) -> Iterator[LinkEnd]:
        """Yield the links on which the switch forwards a multicast or broadcast datagram received on
        ``port``.
        """
        plane = self._planes.get(Dialect.of(group)) if group.is_multicast else None
        for name, end in self.ends.items():
            if name != port and end.up and (plane is None or plane.tables.rule(group, source, name).passes):
                yield end

    def passes_unicast(self, came_in: str, goes_out: str) -> bool:
        """Return whether the switch forwards unicast from port ``came_in`` to port ``goes_out``.

        The caller must ensure that ``goes_out`` leads to the destination.
        """
        del came_in, goes_out
        return True

    def receive_data(self, port: str, datagram: Datagram) -> None:
        """Forward a data datagram that the simulated switch received on a port."""
        if datagram.to:
            end = self._towards(self.name, datagram.to)
            if end is not None:
                self._forward_data(port, end, datagram)
            return
        admitted = self._admit(port, datagram)
        if admitted is None:
            return
        for end in self._egress_ends(port, datagram.kind):
            self._forward_data(port, end, admitted)

    def _forward_data(self, port: str, end: LinkEnd, datagram: Datagram) -> None:
        """Send the fragments of a datagram that the filters permit between two ports."""
        if self.forwards(port, end.port, datagram.kind):
            end.carry_data(datagram)
        elif self._filters is not None and len(datagram.kind.sizes) > 1:
            passes = partial(self._filters.passes, port, end.port, datagram.kind.packet())
            if (part := datagram.filtered(first=passes(), later=passes(later=True))) is not None:
                end.carry_data(part)

    def _egress_ends(self, port: str, kind: DatagramType) -> tuple[LinkEnd, ...]:
        """Return the egress link ends for datagrams of the given type.

        The result is cached until the network state changes.
        """
        if self._ways_since != self._events.changes:
            self._ways_since = self._events.changes
            self._known_ways.clear()
        key = (port, int(kind.group), int(kind.source))
        if (found := self._known_ways.get(key)) is None:
            found = self._known_ways[key] = tuple(self.exits(port, kind.group, kind.source))
        return found
