"""A host: what its stack and its programs do with IGMP, MLD and the datagrams of streams.

The Linux stack is the membership machine without a fault; an emulated host is the one that its plan says. A
querier of a router or a node runs beside it. A host's own firewall stands before the stack, and not before
what looks at the wire (an emulated host, a querier's ear, a forged packet), as in a lab.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable
from dataclasses import replace
from ipaddress import IPv4Interface, IPv6Interface
from random import Random
from typing import TYPE_CHECKING

from multicast_harness.backends.forged import frame_of
from multicast_harness.backends.model.agenda import Agenda
from multicast_harness.backends.model.cables import CableEnd, Datagram, DatagramType
from multicast_harness.backends.model.trails import Trail
from multicast_harness.backends.protocol_records import Journal
from multicast_harness.plan.addresses import mac_bytes
from multicast_harness.plan.model import Cast, Forgery, PeerKind, Plan, PlanHost, PlanStream
from multicast_harness.protocols.dialect import Dialect
from multicast_harness.protocols.dialect import read as read_frame
from multicast_harness.protocols.effects import (
    EVERY_SOURCE,
    Effect,
    FilterMode,
    Send,
    SourceFilter,
    TableChange,
)
from multicast_harness.protocols.firewall.frames import datagram_of, packet_in
from multicast_harness.protocols.firewall.packet import Direction, OwnAddress, Packet, State
from multicast_harness.protocols.host import NO_SOURCE, MembershipHost
from multicast_harness.protocols.host_config import HostConfig
from multicast_harness.protocols.interface_state import Wants
from multicast_harness.protocols.querier import Querier
from multicast_harness.wire.ethernet import is_for
from multicast_harness.wire.membership import Address, ControlFrame, Query

if TYPE_CHECKING:
    from multicast_harness.protocols.firewall.host import HostFirewall

INTERFACE = "eth0"
_NO_MAC = bytes(6)
_OF_THE_STACK = -1
"""In place of a socket's number."""

Arrived = Callable[["Host", Datagram], None]
"""Is told of a datagram that travelled on its own."""


_QUERY_INTERVAL_S = 125.0
"""What Linux takes for the query interval as long as no query names one."""
_TICKS_S = 0.008
"""Two ticks of its clock, which Linux adds to the random delay of an answer: much at the speed of a lab."""


class Host:
    """One node or router. ``end`` is its end of its cable, set by whoever builds."""

    __slots__ = (
        *(
            "_accepted",
            "_agenda",
            "_answers",
            "_arrived",
            "_firewall",
            "_has_queried",
            "_igmp",
            "_is_genuine",
            "_journal",
            "_mac",
        ),
        *(
            "_mld",
            "_only",
            "_queriers",
            "_sockets",
            "_wakes_at_s",
            "_wants",
            "_trail",
            "end",
            "is_guarded",
            "name",
            "plan",
            "records_queries",
        ),
    )

    def __init__(
        self,
        plan: PlanHost,
        network: Plan,
        agenda: Agenda,
        chance: Random,
        journal: Journal,
        arrived: Arrived,
        speed: float = 1.0,
    ) -> None:
        """``speed``: that of a lab whose Linux hosts these stand for; its kernels count real seconds."""
        self.name = plan.name
        self.plan = plan
        self.end: CableEnd | None = None
        self.records_queries = False
        self._agenda = agenda
        self._journal = journal
        self._arrived = arrived
        self._mac = mac_bytes(plan.mac)
        self._is_genuine = not plan.emulated
        machines = {
            config.dialect: MembershipHost(config, chance, port=INTERFACE)
            for config in (plan.emulated.values() or _linux(plan, network.prefix_length, speed))
        }
        self._igmp = machines.get(Dialect.IGMP)
        self._mld = machines.get(Dialect.MLD)
        self._queriers = {
            dialect: Querier(querier.config, ports=(INTERFACE,)) for dialect, querier in plan.querier.items()
        }
        self._has_queried: tuple[Dialect, ...] = ()
        self._wants = Wants()
        self._sockets: dict[int, SourceFilter] = {}
        """What the socket of each stream wants of its group; nothing, if the kernel refused it."""
        self._accepted: dict[int, PlanStream] = {}
        """The streams whose sockets the kernel let join."""
        self._wakes_at_s = math.inf
        self._trail = Trail(agenda)
        self._firewall = _firewall(plan, network)
        self._answers: Callable[[Address], bool] | None = None
        self.is_guarded = self._firewall is not None
        """Whether it may drop what comes to it."""
        self._only = next(iter(machines.values())) if len(machines) == 1 and not self._queriers else None
        """Its machine, if nothing else here hears, speaks or drops frames."""

    def take_only(self, answers: Callable[[Address], bool]) -> None:
        """Drop what comes from an address if an answer to it would not go out here (rp_filter)."""
        self._answers = answers
        self.is_guarded = True

    # --- what is done to it -------------------------------------------------------------------------------

    def start_querier(self, dialect: Dialect) -> None:
        """Begin to query."""
        self._carry_out_querier(dialect, self._queriers[dialect].start(self._agenda.now))

    def is_settled(self, dialect: Dialect) -> bool:
        """Whether its querier has queried, or has nothing to ask: one that listens first may never do."""
        return dialect in self._has_queried or self._queriers[dialect].is_silent

    def stop_querier(self, dialect: Dialect) -> None:
        """Fall silent."""
        self._carry_out_querier(dialect, self._queriers[dialect].stop(self._agenda.now))

    def join_own_groups(self) -> None:
        """Join what its stack is in by itself."""
        for group in self.plan.own_groups:
            self.want(group, _OF_THE_STACK, EVERY_SOURCE)

    def join(self, stream: PlanStream, sources: tuple[Address, ...]) -> bool:
        """Join a stream's group, of these sources alone if it is source-specific.

        Return False if the stream's socket has no room for one more group.
        """
        wanted = EVERY_SOURCE
        if stream.source_specific:
            wanted = SourceFilter(mode=FilterMode.INCLUDE, sources=tuple(sorted(sources, key=int)))
        if wanted != NO_SOURCE and not self._has_room(stream):
            self._sockets[stream.number] = NO_SOURCE
            return False
        self._accepted[stream.number] = stream
        self._sockets[stream.number] = wanted
        self.want(stream.group, stream.number, wanted)
        return True

    def _has_room(self, stream: PlanStream) -> bool:
        """Whether the socket that all groups of a stream share may join this one too.

        So decides __ip_mc_join_group (net/ipv4/igmp.c); there is no such limit for IPv6.
        """
        most = self.plan.most_memberships
        if not most or stream.group.version == 6:
            return True
        joined = {
            one.group
            for number, one in self._accepted.items()
            if one.name == stream.name and self._sockets[number] != NO_SOURCE
        }
        return stream.group in joined or len(joined) < most

    def leave(self, stream: PlanStream) -> None:
        """Leave a stream's group."""
        self._sockets.pop(stream.number, None)
        if self._accepted.pop(stream.number, None) is not None:
            self.want(stream.group, stream.number, None)

    def want(self, group: Address, socket: int, wanted: SourceFilter | None) -> None:
        """Let a socket, named by a number, want this of a group, or (None) no longer anything."""
        machine = self._machine(Dialect.of(group))
        if machine is None:
            msg = f"{self.name} is a router: it joins nothing"
            raise ValueError(msg)
        together = self._wants.change(group, socket, wanted)
        self._carry_out(machine, machine.join(group, self._agenda.now, together))

    def rejoin(self, dialects: Iterable[Dialect], *, carrier: bool = False) -> None:
        """Report every membership anew: the interface, or only its ``carrier``, has come up."""
        for dialect in dialects:
            if (machine := self._machine(dialect)) is not None:
                self._carry_out(machine, machine.rejoin(self._agenda.now, carrier=carrier))

    def report_again(self) -> None:
        """Report every membership as it is, at once."""
        for dialect in Dialect:
            if (machine := self._machine(dialect)) is not None:
                self._carry_out(machine, machine.report_again())

    def forge(self, forgery: Forgery) -> None:
        """Send a packet that the stack would not."""
        self._put(frame_of(forgery))

    @property
    def is_genuine(self) -> bool:
        """Whether its stack speaks for it."""
        return self._is_genuine

    # --- frames -------------------------------------------------------------------------------------------

    def receive(self, port: str, frame: bytes) -> None:
        """Take a frame of IGMP, MLD or PIM from the cable."""
        found = read_frame(frame)
        if found is None:
            return
        dialect, read = found
        if (only := self._only) is not None and not (self.is_guarded or self.records_queries):
            due_s = only.hear_again(read, self._agenda.now)
            if due_s is not None:
                self._wake_at(due_s)
                return
        if self.records_queries and isinstance(read.message, Query) and is_for(self._mac, frame):
            self._journal.queried(dialect, read.message, read.source, self._agenda.now)
        querier = self._queriers.get(dialect)
        if querier is not None and not querier.answered(read, port):
            self._carry_out_querier(dialect, querier.receive(port, frame, self._agenda.now))
        self._hear(dialect, frame, read)

    def heeds(self, frame: bytes) -> bool:
        """Whether a report may do something here that it did before: members keep their own back."""
        dialect = Dialect.of_frame(frame)
        return dialect is None or self._machine(dialect) is not None

    def _hear(self, dialect: Dialect, frame: bytes, read: ControlFrame) -> None:
        machine = self._igmp if dialect is Dialect.IGMP else self._mld
        if machine is None or (self._is_genuine and not self._reaches_stack(frame)):
            return
        if machine.hear(read, self._agenda.now):
            self._wake_at(machine.next_answer_s)

    def _reaches_stack(self, frame: bytes) -> bool:
        """Whether the stack takes a frame: it is for this host or a group, and its firewall lets it in."""
        if not is_for(self._mac, frame):
            return False
        return not self.is_guarded or self._may_pass(Direction.IN, frame)

    def _machine(self, dialect: Dialect) -> MembershipHost | None:
        return self._igmp if dialect is Dialect.IGMP else self._mld

    def _wake_at(self, at_s: float) -> None:
        """Be woken not later than at this moment."""
        if at_s < self._wakes_at_s:
            self._wakes_at_s = at_s
            self._agenda.at(at_s, self._wake)

    def _wake(self) -> None:
        now = self._agenda.now
        if self._wakes_at_s <= now:  # else it was planned for something that has been done since
            self._wakes_at_s = math.inf
            frame = None if self._only is None else self._only.answer_again(now)
            if frame is None or self.end is None:
                self._tick()
            else:
                self._trail.send(self.end, frame)

    def _tick(self) -> None:
        now = self._agenda.now
        for dialect, querier in self._queriers.items():
            self._carry_out_querier(dialect, querier.tick(now))
        if self._igmp is not None:
            self._carry_out(self._igmp, self._igmp.tick(now))
        if self._mld is not None:
            self._carry_out(self._mld, self._mld.tick(now))

    def _carry_out(self, machine: MembershipHost, effects: Iterable[Effect]) -> None:
        for effect in effects:
            if isinstance(effect, Send) and (
                self._firewall is None or not self._is_genuine or self._may_pass(Direction.OUT, effect.frame)
            ):
                self._put(effect.frame)
        self._wake_at(machine.next_answer_s)

    def _carry_out_querier(self, dialect: Dialect, effects: Iterable[Effect]) -> None:
        for effect in effects:
            if isinstance(effect, TableChange):
                self._journal.changed(dialect, effect, self._agenda.now)
            elif isinstance(effect, Send):
                self._query(dialect, effect.frame)
        next_s = self._queriers[dialect].next_deadline()
        if next_s is not None:
            self._wake_at(next_s)

    def _query(self, dialect: Dialect, frame: bytes) -> None:
        """A router's query goes out; a node's goes through its stack, which hears it too."""
        by_stack = self.plan.kind is PeerKind.NODE
        if by_stack and not self._may_pass(Direction.OUT, frame):
            return
        if dialect not in self._has_queried:
            self._has_queried = (*self._has_queried, dialect)
        self._put(frame)
        if by_stack and self._is_genuine:
            looped = frame[:6] + _NO_MAC + frame[12:]
            if (read := dialect.parse(looped)) is not None and self._loops_back(read):
                self._hear(dialect, looped, read)

    def _loops_back(self, read: ControlFrame) -> bool:
        """Whether the stack hears the node's own query: one for a group only if it has joined it for itself.

        So it is on Linux with packets that a program has made whole (ip_check_mc_rcu, ip6_finish_output2).
        """
        queried = read.message.group if isinstance(read.message, Query) else None
        return queried is None or self.hears(queried, read.source)

    def _put(self, frame: bytes) -> None:
        if self.end is not None:
            self._trail.send(self.end, frame)

    # --- datagrams ----------------------------------------------------------------------------------------

    def receive_data(self, port: str, datagram: Datagram) -> None:
        """Take a datagram that travelled on its own."""
        del port
        self._arrived(self, datagram)

    def lets_out(self, kind: DatagramType, destination: Address) -> bool:
        """Whether its own firewall lets such a datagram out."""
        return self._firewall is None or self.rules_on(Direction.OUT, kind, destination)

    def lets_in(self, kind: DatagramType, destination: Address) -> bool:
        """Whether its own stack lets such a datagram in."""
        return not self.is_guarded or self.rules_on(Direction.IN, kind, destination)

    def takes(self, kind: DatagramType, stream: PlanStream) -> bool:
        """Whether the stream's socket gets such a datagram when it arrives.

        By unicast it always does; of a group only if it has joined it, and wants the source.
        """
        unicast = stream.cast is Cast.UNICAST
        destination = self.plan.unicast_for(kind.group) if unicast else kind.group
        if not self.lets_in(kind, destination):
            return False
        if unicast:
            return True
        wanted = self._sockets.get(stream.number)
        return wanted is not None and wanted.passes(kind.source)

    def rules_on(
        self, direction: Direction, kind: DatagramType, destination: Address, state: State | None = None
    ) -> bool:
        """Whether its own firewall lets such a datagram pass, of which conntrack says ``state``."""
        packet = datagram_of(
            *(kind.source, destination, kind.port, kind.hops, kind.sizes),
            source_port=kind.source_port,
            state=state,
        )
        return self.lets_pass(direction, packet)

    def lets_pass(self, direction: Direction, packet: Packet) -> bool:
        """Whether its reverse path filter and its own firewall let a packet pass."""
        if direction is Direction.IN and self._answers is not None and not self._answers(packet.source):
            return False
        if self._firewall is None:
            return True
        return self._firewall.rule(direction, replace(packet, interface=self.plan.interface)).passes

    def hears(self, group: Address, source: Address) -> bool:
        """Whether its interface is in a group, for such a source."""
        return self._wants.passes(group, source)

    def _may_pass(self, direction: Direction, frame: bytes) -> bool:
        """Whether the firewall lets the stack hear or send a frame of IGMP or MLD."""
        return not self.is_guarded or self.lets_pass(direction, packet_in(frame))

    def is_member(self, stream: PlanStream) -> bool:
        """Whether it has joined the group for this stream."""
        return stream.number in self._sockets


def _linux(host: PlanHost, prefix_length: int, speed: float) -> Iterable[HostConfig]:
    """What the Linux stack does: everything the RFCs say, of the version that is set or the newest.

    A router joins no group of IPv4.
    """
    if host.kind is not PeerKind.ROUTER:
        yield HostConfig(
            address=host.address,
            mac=mac_bytes(host.mac),
            prefix_length=prefix_length,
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


def _firewall(plan: PlanHost, network: Plan) -> HostFirewall | None:
    if not plan.firewall:
        return None
    from multicast_harness.protocols.firewall.host import HostFirewall  # noqa: PLC0415  most hosts have none

    return HostFirewall.of(plan.firewall, _addresses(plan, network))


def _addresses(host: PlanHost, plan: Plan) -> tuple[OwnAddress, ...]:
    """A host's addresses with their networks, that of IPv4 first."""
    found: list[OwnAddress] = [IPv4Interface((host.address, plan.prefix_length))]
    if host.address6 is not None and host.link_local is not None:
        found += [IPv6Interface((host.address6, plan.prefix_length6)), IPv6Interface((host.link_local, 64))]
    return tuple(found)
