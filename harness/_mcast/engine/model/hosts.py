"""A simulated host, which handles IGMP, MLD and stream datagrams.

The Linux network stack is modelled by a fault-free membership state machine. An emulated host uses the state
machine configuration from its plan. Routers and nodes can also run a querier. As in a lab, the host's
firewall applies only to the network stack. Emulated hosts, a querier's capture socket and forged packets use
the link directly and bypass the firewall.
"""

import errno
import math
from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import partial
from ipaddress import IPv4Address
from random import Random

from _mcast.net.protocols.dialect import Dialect, solicited_node
from _mcast.net.protocols.dialect import read as read_frame
from _mcast.net.protocols.effects import ANY_SOURCE, Effect, FilterMode, Send, SourceFilter
from _mcast.net.protocols.firewall.frames import packet_from_frame, udp_packet
from _mcast.net.protocols.firewall.packet import LOOPBACK, ConntrackState, Direction, Packet
from _mcast.net.protocols.host import NO_SOURCE, REPORT_DELAY_S, MembershipHost
from _mcast.net.protocols.host_config import HostConfig
from _mcast.net.protocols.interface_state import STACK_SOCKET, InterfaceFilters
from _mcast.net.protocols.last_hop_router import LastHopRouter
from _mcast.net.wire.ethernet import is_addressed_to
from _mcast.net.wire.membership import Address, ControlFrame, Query
from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.plan.types.model import Cast, Forgery, PeerKind, Plan, PlanHost, PlanStream
from ..common.forged_frames import frame_of
from ..common.host_queriers import MembersChanged, QuerierRole
from ..common.protocol_records import Journal
from .cables import Datagram, DatagramType, LinkEnd
from .event_queue import EventQueue
from .report_refresh import RefreshCache
lazy from .firewall_limits import InterfaceFirewall

INTERFACE = "eth0"
_NO_MAC = bytes(6)

PacketFilter = Callable[[Direction, Packet], bool]
"""A function that returns whether a host's firewall lets a packet pass."""
Arrived = Callable[["SimulatedHost", Datagram], None]
"""A callback for the arrival of an individually simulated datagram."""


_QUERY_INTERVAL_S = 125.0
"""The query interval, in seconds, that Linux assumes until it receives a query that specifies the
interval.
"""
_TICKS_S = 0.008
"""The time, equal to two kernel clock ticks, that Linux adds to its random delay before answering a query.

This extra time is significant in a lab that runs faster than real time.
"""


class SimulatedHost:
    """One node or router. ``end`` is the host's end of its link, and is set when the network is built."""

    __slots__ = (
        "_accepted",
        "_answers",
        "_arrived",
        "_events",
        "_firewall",
        "_has_queried",
        "_igmp",
        "_journal",
        "_mac",
        "_mld",
        "_only",
        "_queriers",
        "_role",
        "_sockets",
        "_trail",
        "_wakes_at_s",
        "_wants",
        "end",
        "has_address",
        "is_guarded",
        "is_native",
        "is_up",
        "name",
        "plan",
        "records_queries",
    )

    def __init__(
        self,
        plan: PlanHost,
        network: Plan,
        events: EventQueue,
        chance: Random,
        journal: Journal,
        arrived: Arrived,
        on_members: MembersChanged,
        speed: float = 1.0,
    ) -> None:
        """Create a simulated host.

        ``speed`` is the speed-up factor of the lab that is being modelled. The factor matters because the
        kernel in a lab runs in real time.
        """
        self.name = plan.name
        self.plan = plan
        self.end: LinkEnd | None = None
        self.records_queries = False
        self.is_up = True
        """Whether the interface is administratively up."""
        self.has_address = True
        self._events = events
        self._journal = journal
        self._arrived = arrived
        self._mac = mac_bytes(plan.mac)
        self.is_native = not plan.emulated
        """Whether the host models the native Linux stack rather than an emulated stack."""
        machines = {
            config.dialect: MembershipHost(config, chance, port=INTERFACE, repeats_late=network.repeats_late)
            for config in plan.emulated.values() or _linux(plan, network, speed)
        }
        self._igmp = machines.get(Dialect.IGMP)
        self._mld = machines.get(Dialect.MLD)
        if plan.querier:
            self._role = QuerierRole(plan.name, network.routes, on_members)
        self._queriers = {
            dialect: self._role.create(querier.config, INTERFACE) for dialect, querier in plan.querier.items()
        }
        self._has_queried: tuple[Dialect, ...] = ()
        self._wants = InterfaceFilters()
        self._sockets: dict[int, SourceFilter] = {}
        """The source filter of each stream's socket.

        If the kernel rejected the join, the filter accepts no sources.
        """
        self._accepted: dict[int, PlanStream] = {}
        """The streams whose groups the host has joined successfully, keyed by stream number."""
        self._wakes_at_s = math.inf
        self._trail = RefreshCache(events)
        self._firewall = _firewall(plan, network)
        self._answers: Callable[[Address], bool] | None = None
        self.is_guarded = self._firewall is not None
        """Whether the host has a firewall or a reverse path filter that may drop incoming packets."""
        self._only = next(iter(machines.values())) if len(machines) == 1 and not self._queriers else None
        """The host's only membership state machine, which is cached to enable a fast path.

        The value is None if the host has a querier or does not have exactly one state machine.
        """

    def enable_rp_filter(self, answers: Callable[[Address], bool]) -> None:
        """Enable rp_filter: drop packets if a reply to their source would not use this interface."""
        self._answers = answers
        self.is_guarded = True

    def set_firewall(self, passes: PacketFilter) -> None:
        """Replace the rules for the packets that a router's interface sends and receives itself."""
        self._firewall = passes
        self.is_guarded = True

    # --- operations ---------------------------------------------------------------------------------------

    def start_querier(self, dialect: Dialect) -> None:
        """Start the host's IGMP or MLD querier."""
        self._carry_out_querier(dialect, self._queriers[dialect].start(self._events.now))

    def is_settled(self, dialect: Dialect) -> bool:
        """Return whether the host's querier has finished starting up.

        This is the case if the querier has sent its first query or is not sending queries. A querier that
        listens for other queriers before its first query may never send a query.
        """
        return dialect in self._has_queried or self._queriers[dialect].is_silent

    def stop_querier(self, dialect: Dialect) -> None:
        """Stop the host's IGMP or MLD querier."""
        self._carry_out_querier(dialect, self._queriers[dialect].stop(self._events.now))

    def link_up(self) -> None:
        """Notify the host's queriers that the link has come up."""
        for dialect, querier in self._queriers.items():
            self._carry_out_querier(dialect, self._role.link_up(querier, self._events.now))

    def join_own_groups(self) -> None:
        """Join the groups that the network stack joins automatically."""
        for group in self.plan.own_groups:
            self.want(group, STACK_SOCKET, ANY_SOURCE)

    def join(self, stream: PlanStream, sources: tuple[Address, ...], *, by_route: bool) -> int:
        """Join a stream's group, restricted to ``sources`` if the stream is source-specific.

        ``by_route`` is true if the socket does not specify an interface, so that the routing table selects
        the interface. Return 0 on success, or the errno if the join fails.
        """
        wanted = ANY_SOURCE
        if stream.source_specific:
            wanted = SourceFilter(mode=FilterMode.INCLUDE, sources=tuple(sorted(sources, key=int)))
        lacks_route = by_route and self.plan.joins_by_route(stream.group) and not self.can_reach(stream.group)
        lacks_route |= by_route and self.plan.lacks_route_to(stream.group)
        is_full = not self._has_room(stream) or stream.exceeds_source_limit(self.plan)
        if wanted != NO_SOURCE and (lacks_route or is_full):
            self._sockets[stream.number] = NO_SOURCE
            return errno.ENODEV if lacks_route else errno.ENOBUFS
        self._accepted[stream.number] = stream
        self._sockets[stream.number] = wanted
        self.want(stream.group, stream.number, wanted)
        return 0

    def _has_room(self, stream: PlanStream) -> bool:
        """Return whether a stream's socket can join another group without exceeding the kernel's membership
        limit.

        All groups of a stream share one socket. The check follows __ip_mc_join_group (net/ipv4/igmp.c). IPv6
        has no such limit.
        """
        most = self.plan.most_memberships
        if not most or stream.group.version == 6:
            return True
        joined = {
            accepted.group
            for number, accepted in self._accepted.items()
            if accepted.name == stream.name and self._sockets[number] != NO_SOURCE
        }
        return stream.group in joined or len(joined) < most

    def leave(self, stream: PlanStream) -> None:
        """Leave a stream's group."""
        self._sockets.pop(stream.number, None)
        if self._accepted.pop(stream.number, None) is not None:
            self.want(stream.group, stream.number, None)

    def want(self, group: Address, socket: int, wanted: SourceFilter | None) -> None:
        """Set the source filter for a group on the socket with the given number.

        A filter of None leaves the group.
        """
        machine = self._machine(Dialect.of(group))
        if machine is None:
            msg = f"{self.name} is a router and cannot join a group"
            raise ValueError(msg)
        together = self._wants.change(group, socket, wanted)
        report = partial(self._report_change, machine, group)
        if self._events.zero_s is not None and self.is_native and machine.delays_report(together):
            self._events.at(self._events.now + REPORT_DELAY_S, report)
        else:
            report()

    def _report_change(self, machine: MembershipHost, group: Address) -> None:
        self._carry_out(machine, machine.join(group, self._events.now, self._wants.merged(group)))

    def rejoin(self, dialects: Iterable[Dialect], *, carrier: bool = False) -> None:
        """Send reports for all of the host's memberships after its interface has come up again.

        ``carrier`` is true if the interface stayed up and only regained its carrier.
        """
        for dialect in dialects:
            if (machine := self._machine(dialect)) is None:
                continue
            reports = machine.rejoin(self._events.now, carrier=carrier)
            if dialect is Dialect.MLD and self.is_native and reports and machine.version > 1:
                send = partial(self._send_pending, machine, machine.version, reports)
                self._events.at(self._events.now + REPORT_DELAY_S, send)
            else:
                self._carry_out(machine, reports)

    def _send_pending(self, machine: MembershipHost, version: int, reports: Iterable[Effect]) -> None:
        """Send MLDv2 reports after the query that a link-up triggers. An MLDv1 query cancels them."""
        if machine.version == version:
            self._carry_out(machine, reports)

    def set_addresses(self, *, present: bool) -> None:
        """Remove or restore the configured addresses. The sockets keep their memberships.

        Adding an IPv6 address has the same effect on MLD as the return of the carrier (ipv6_mc_up).
        """
        plan, self.has_address = self.plan, present
        if not self.is_native:
            return
        if self._igmp is not None:
            self._igmp.set_source(plan.address if present else IPv4Address(0))
        if plan.address6 is not None and plan.link_local is not None:
            if present and self.is_up:
                self.rejoin((Dialect.MLD,), carrier=True)
            group = solicited_node(plan.address6)
            if group != solicited_node(plan.link_local):
                self.want(group, STACK_SOCKET, ANY_SOURCE if present else None)

    def owns(self, address: Address) -> bool:
        """Return whether the interface currently has one of its own unicast addresses."""
        if address.version == 4:
            return self.has_address
        return self.is_up and (self.has_address or address == self.plan.link_local)

    def can_reach(self, destination: Address) -> bool:
        """Return False if the interface is down, or if the route to a destination went with its address.

        IPv6 keeps its multicast route, and does not check the address to which a socket is bound.
        """
        if not self.is_up:
            return destination == self.plan.address and self.has_address
        if self.has_address:
            return True
        return destination.version == 6 and (destination.is_multicast or destination.is_link_local)

    def report_again(self) -> None:
        """Report the current state of all memberships immediately."""
        for dialect in Dialect:
            if (machine := self._machine(dialect)) is not None:
                self._carry_out(machine, machine.report_again())

    def forge(self, forgery: Forgery) -> None:
        """Send a forged packet."""
        self._transmit(frame_of(forgery))

    # --- frames -------------------------------------------------------------------------------------------

    def receive(self, port: str, frame: bytes) -> None:
        """Handle an IGMP, MLD or PIM frame from the link."""
        found = read_frame(frame)
        if found is None:
            return
        dialect, read = found
        # Linux drops an IPv4 packet from one of its own addresses as a martian (fib_validate_source). The
        # host of a bridge therefore never answers the queries that the bridge sends from that address.
        is_martian = self.is_native and read.source == self.plan.address and self.has_address
        if (only := self._only) is not None and not (self.is_guarded or self.records_queries or is_martian):
            due_s = only.receive_repeated_query(read, self._events.now)
            if due_s is not None:
                self._wake_at(due_s)
                return
        if self.records_queries and isinstance(read.message, Query) and is_addressed_to(self._mac, frame):
            self._journal.queried(dialect, read.message, read.source, self._events.now)
        querier = self._queriers.get(dialect)
        if querier is not None and not querier.receive_confirmation(read, port):
            self._carry_out_querier(dialect, querier.receive(port, frame, self._events.now))
        if not is_martian:
            self._receive_control(dialect, frame, read)

    def heeds(self, frame: bytes) -> bool:
        """Return whether a repeated membership report can affect this host, for example by suppressing the
        host's own report.
        """
        dialect = Dialect.of_frame(frame)
        if dialect is None or self._machine(dialect) is not None:
            return True
        return isinstance(self._queriers.get(dialect), LastHopRouter)

    def _receive_control(self, dialect: Dialect, frame: bytes, read: ControlFrame) -> None:
        machine = self._igmp if dialect is Dialect.IGMP else self._mld
        if machine is None or (self.is_native and not self._reaches_stack(frame)):
            return
        if machine.receive_parsed(read, self._events.now):
            self._wake_at(machine.next_answer_s)

    def _reaches_stack(self, frame: bytes) -> bool:
        """Return whether a frame is addressed to this host or a group, and passes the firewall."""
        if not is_addressed_to(self._mac, frame):
            return False
        return not self.is_guarded or self._may_pass(Direction.IN, frame)

    def _machine(self, dialect: Dialect) -> MembershipHost | None:
        return self._igmp if dialect is Dialect.IGMP else self._mld

    def _wake_at(self, at_s: float) -> None:
        """Ensure that the host's timers are processed no later than ``at_s``."""
        if at_s < self._wakes_at_s:
            self._wakes_at_s = at_s
            self._events.at(at_s, self._wake)

    def _wake(self) -> None:
        now = self._events.now
        if self._wakes_at_s <= now:  # otherwise this wake-up is stale
            self._wakes_at_s = math.inf
            frame = None if self._only is None else self._only.answer_repeated_query(now)
            if frame is None or self.end is None:
                self._tick()
            else:
                self._trail.send(self.end, frame)

    def _tick(self) -> None:
        now = self._events.now
        for dialect, querier in self._queriers.items():
            self._carry_out_querier(dialect, querier.tick(now))
        if self._igmp is not None:
            self._carry_out(self._igmp, self._igmp.tick(now))
        if self._mld is not None:
            self._carry_out(self._mld, self._mld.tick(now))

    def _carry_out(self, machine: MembershipHost, effects: Iterable[Effect]) -> None:
        for effect in effects:
            if isinstance(effect, Send) and (
                self._firewall is None or not self.is_native or self._may_pass(Direction.OUT, effect.frame)
            ):
                self._transmit(effect.frame)
        self._wake_at(machine.next_answer_s)

    def _carry_out_querier(self, dialect: Dialect, effects: Iterable[Effect]) -> None:
        for effect in effects:
            if isinstance(effect, Send):
                self._query(dialect, effect.frame)
            else:
                self._role.record(self._journal, self._queriers[dialect], effect, self._events.now)
        next_s = self._queriers[dialect].next_deadline()
        if next_s is not None:
            self._wake_at(next_s)

    def _query(self, dialect: Dialect, frame: bytes) -> None:
        """Send an IGMP or MLD query from this host.

        The query must pass the host's firewall. A node's query is also looped back to its own network stack.
        """
        is_node = self.plan.kind is PeerKind.NODE
        is_sent = self._may_pass(Direction.OUT, frame)
        # As in a lab, the scenario does not wait for the first query of a router whose rules drop it.
        if (is_sent or not is_node) and dialect not in self._has_queried:
            self._has_queried = (*self._has_queried, dialect)
        if not is_sent:
            return
        self._transmit(frame)
        if is_node and self.is_native:
            looped = frame[:6] + _NO_MAC + frame[12:]
            if (read := dialect.parse(looped)) is not None and self._loops_back(read):
                self._receive_control(dialect, looped, read)

    def _loops_back(self, read: ControlFrame) -> bool:
        """Return whether a node's network stack receives a query that the node itself sent.

        A group-specific query loops back only if the node has joined that group. This is how Linux treats
        packets whose IP headers are supplied by the sending program (ip_check_mc_rcu, ip6_finish_output2).
        """
        queried = read.message.group if isinstance(read.message, Query) else None
        return queried is None or self.hears(queried, read.source)

    def _transmit(self, frame: bytes) -> None:
        if self.end is not None:
            self._trail.send(self.end, frame)

    # --- datagrams ----------------------------------------------------------------------------------------

    def receive_data(self, port: str, datagram: Datagram) -> None:
        """Handle an individually simulated datagram."""
        del port
        self._arrived(self, datagram)

    def lets_out(self, kind: DatagramType, destination: Address) -> bool:
        """Return whether the host's firewall allows an outgoing datagram of the given type."""
        return self._firewall is None or self.firewall_accepts(Direction.OUT, kind, destination)

    def lets_in(self, kind: DatagramType, destination: Address) -> bool:
        """Return whether the host's network stack accepts an incoming datagram of the given type."""
        if not self.is_guarded:
            return True
        # If the host's own datagrams to the sender pass, connection tracking takes this one for a reply.
        is_reply = (
            kind.is_mutual
            and not destination.is_multicast
            and self.firewall_accepts(Direction.OUT, replace(kind, source=destination), kind.source)
        )
        return self.firewall_accepts(
            Direction.IN, kind, destination, ConntrackState.ESTABLISHED if is_reply else None
        )

    def takes(self, kind: DatagramType, stream: PlanStream) -> bool:
        """Return whether an incoming datagram of the given type is delivered to the stream's socket.

        Unicast is always delivered if the host accepts the datagram. Multicast is delivered only if the
        socket has joined the group and its source filter accepts the sender.
        """
        unicast = stream.cast is Cast.UNICAST
        destination = self.plan.unicast_for(kind.group) if unicast else kind.group
        if not self.lets_in(kind, destination):
            return False
        if unicast:
            return self.has_address
        wanted = self._sockets.get(stream.number)
        return wanted is not None and wanted.passes(kind.source)

    def firewall_accepts(
        self,
        direction: Direction,
        kind: DatagramType,
        destination: Address,
        state: ConntrackState | None = None,
    ) -> bool:
        """Return whether the host's firewall accepts a datagram of the given type in the conntrack state
        ``state``.
        """
        packet = udp_packet(
            kind.source,
            destination,
            kind.port,
            kind.hops,
            kind.sizes,
            source_port=kind.source_port,
            state=state,
            protocol=kind.protocol,
        )
        if packet.source == destination:  # The reverse path filter does not apply to the loopback interface.
            return self._firewall is None or self._firewall(direction, replace(packet, interface=LOOPBACK))
        return self.lets_pass(direction, packet)

    def lets_pass(self, direction: Direction, packet: Packet) -> bool:
        """Return whether a packet passes the host's reverse path filter and firewall."""
        if direction is Direction.IN and not self.passes_reverse_path(packet.source):
            return False
        if self._firewall is None:
            return True
        return self._firewall(direction, packet)

    def passes_reverse_path(self, source: Address) -> bool:
        """Return whether the host's reverse path filter accepts packets from ``source``."""
        if self._answers is None:
            return True
        has_routes = self.has_address or source.version == 6 or source.is_unspecified
        return has_routes and self._answers(source)

    def hears(self, group: Address, source: Address) -> bool:
        """Return whether the interface is a member of a group for the given source."""
        return self._wants.passes(group, source)

    def _may_pass(self, direction: Direction, frame: bytes) -> bool:
        """Return whether the firewall allows the stack to receive or send an IGMP or MLD frame."""
        return not self.is_guarded or self.lets_pass(direction, packet_from_frame(frame))

    def is_refused(self, stream: PlanStream) -> bool:
        """Return whether the kernel has rejected the host's join for this stream."""
        return stream.number in self._sockets and stream.number not in self._accepted

    def is_member(self, stream: PlanStream) -> bool:
        """Return whether the host has joined the group for this stream."""
        return stream.number in self._sockets


def _linux(host: PlanHost, network: Plan, speed: float) -> Iterable[HostConfig]:
    """Yield the IGMP and MLD host configurations that model the Linux network stack.

    The configurations are RFC-compliant and use the host's forced protocol version, or else the newest
    version. A router joins IPv4 groups only on the upstream interface of a proxy.
    """
    if host.kind is not PeerKind.ROUTER or any(route.reports_on == host.name for route in network.routes):
        yield HostConfig(
            address=host.address,
            mac=mac_bytes(host.mac),
            prefix_length=host.prefix_length or network.prefix_length,
            version=host.forced_version.get(Dialect.IGMP),
            mtu=host.mtu,
            linux=True,
            query_interval_s=_QUERY_INTERVAL_S * speed,
            interval_unit_s=speed,
            extra_delay_s=_TICKS_S * speed if speed > 1 else 0.0,
        )
    if host.link_local is not None:
        yield HostConfig(
            address=host.link_local,
            mac=mac_bytes(host.mac),
            prefix_length=64,
            dialect=Dialect.MLD,
            version=host.forced_version.get(Dialect.MLD),
            mtu=host.mtu,
            linux=True,
            query_interval_s=_QUERY_INTERVAL_S * speed,
            interval_unit_s=speed,
        )


def _firewall(plan: PlanHost, network: Plan) -> PacketFilter | None:
    if not plan.firewall:
        return None
    return InterfaceFirewall(plan, network, network.addresses_of(plan)).passes
