"""Compute which hosts receive each sender's stream datagrams, one time interval at a time.

A flow is the sequence of datagrams that one sender sends in a stream. Between two forwarding changes, all
datagrams of a flow reach the same hosts. A flow therefore computes its receivers once and emits one record
with a count for the whole interval, so the cost grows with the number of changes instead of the number of
datagrams. Datagrams are simulated individually only if a link has random impairments or queues frames.

Code that changes the forwarding state must notify the flows first, so that the flows can account for the
datagrams that were sent under the old state.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from functools import partial
from itertools import product

from _mcast.analysis.observations.model import Arrived, Sent
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.firewall.frames import EPHEMERAL_PORT
from _mcast.net.protocols.fragments import packet_sizes
from _mcast.net.wire.membership import Address
from _mcast.plan.types.impairment import FrameKind, kinds_of
from _mcast.plan.types.model import ROUNDING, Cast, Plan, PlanHost, PlanStream
from _mcast.plan.workloads.send_times import SendTimes
from ..common.arrivals import ArrivalBuffer
from ..common.base import Emit
from .cables import DatagramType, LinkEnd, StreamDatagram
from .event_queue import EventQueue
from .hosts import SimulatedHost
from .paths import Paths, Reached
from .reassembly import Reassembly
from .switches import SimulatedSwitch

_MAX_BUFFERED_ARRIVALS = 1000
_NO_ROUTE = "ENETUNREACH"
_REFUSED = "EPERM"
"""The error that the kernel returns when the sender's own firewall drops a datagram."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Reach:
    """The hosts that a sender's datagrams reach.

    ``hosts`` lists the hosts that receive the datagrams on a socket, and ``flooded`` lists the monitored
    hosts that receive them only on the interface. ``error`` is the error that the sender's kernel returns if
    it refuses to send the datagrams.
    """

    hosts: tuple[str, ...] = ()
    flooded: tuple[str, ...] = ()
    error: str = ""


@dataclass(slots=True)
class _Flow:
    """The datagrams that one sender sends in one stream.

    ``next`` is the first sequence number whose delivery has not been recorded yet.
    """

    stream: PlanStream
    sender: SimulatedHost
    kind: DatagramType
    next: int = 0
    reach: Reach | None = None
    alone: bool = False
    """Whether this sender's datagrams are simulated individually instead of being counted in bulk."""
    unreported: int = 0


def _last_error(addressed: tuple[tuple[str, str], ...]) -> str:
    """Return the error of a datagram's last failed send, which is the error that a lab would record."""
    return next((error for _, error in reversed(addressed) if error), "")


class Flows:
    """Simulates the delivery of the datagrams of all streams in a plan."""

    def __init__(
        self,
        plan: Plan,
        events: EventQueue,
        switches: dict[str, SimulatedSwitch],
        hosts: dict[str, SimulatedHost],
        emit: Emit,
    ) -> None:
        self.paths = Paths(switches, hosts)
        self.reassembly = Reassembly(events, emit, self.update_simulation_modes)
        self.impaired: list[LinkEnd | SimulatedSwitch | Reassembly] = []
        """The impaired link ends, switches and reassembly memory that may drop some frames of a flow."""
        self.wanted: set[tuple[Address, int]] = set()
        """The (group, port) pairs of the streams that a probe program listens to.

        Each datagram of these streams must be delivered to the program individually.
        """
        self.paused: set[str] = set()
        """The hosts that neither send nor receive streams, because their programs are frozen."""
        self.version = 0
        """A counter that is incremented whenever the forwarding state or the set of listeners may have
        changed.
        """
        self.on_change: Callable[[], None] | None = None
        """A callback that is invoked before each change that may affect unicast."""
        self.watchers: list[Callable[[Address | None, bool], None]] = []
        """The callbacks that ``invalidate`` calls with its ``group`` and ``only_multicast`` arguments."""
        self._events = events
        self._switches = switches
        self._hosts = hosts
        self._emit = emit
        self._zero_s: float | None = None
        self._flows: list[_Flow] = []
        self._by_group: dict[Address, list[_Flow]] = {}
        self._carried_by = frozenset(vxlan.group for vxlan in plan.vxlans)
        """The multicast groups that carry VXLAN traffic in the underlay network.

        A change in the forwarding of these groups also affects the datagrams inside the VXLANs.
        """
        self._send_times = SendTimes(plan)
        self._is_filtered = plan.has_filters
        self._streams = {stream.number: stream for stream in plan.streams}
        self._taps = {(name, stream.group.version) for stream in plan.streams for name in stream.watchers}
        self._arrivals = ArrivalBuffer()
        self._formerly_alone: dict[tuple[int, str], _Flow] = {}
        """The flows whose datagrams are now counted in bulk, and can overtake those that are in transit."""

    # --- lifecycle ----------------------------------------------------------------------------------------

    def start(self, zero_s: float) -> None:
        """Start sending the plan's streams.

        ``zero_s`` is the simulation time that corresponds to scenario time 0.
        """
        self._zero_s = zero_s
        for stream in self._streams.values():
            for name in stream.senders:
                host = self._hosts[name]
                flow = _Flow(stream, host, kind_of(stream, host.plan))
                self._flows.append(flow)
                self._by_group.setdefault(stream.group, []).append(flow)
        self.update_simulation_modes()

    def finish(self) -> None:
        """Record the delivery of all datagrams that were sent up to the current time."""
        self.changing_all()
        self._report_arrivals()

    # --- changes ------------------------------------------------------------------------------------------

    def invalidate(self, group: Address | None = None, *, only_multicast: bool = False) -> None:
        """Invalidate all cached paths. The arguments describe the traffic that the change may affect."""
        self.version += 1
        for watcher in self.watchers:
            watcher(group, only_multicast)

    def changing(self, dialect: Dialect, group: Address | None) -> None:
        """Record the deliveries of a group's datagrams so far, before the switches change how they forward
        the group.

        If ``group`` is None, this applies to every group of the IP version.
        """
        if self._carried_by and (group is None or group in self._carried_by):
            self.changing_all()
            return
        self.invalidate(group, only_multicast=True)
        if group is None:
            for flow in self._flows:
                if Dialect.of(flow.kind.group) is dialect:
                    self._catch_up(flow)
        else:
            for flow in self._by_group.get(group, ()):
                self._catch_up(flow)

    def changing_all(self) -> None:
        """Record all pending deliveries before a network change that may affect any stream."""
        self.invalidate()
        if self.on_change is not None:
            self.on_change()
        for flow in self._flows:
            self._catch_up(flow)

    def update_simulation_modes(self) -> None:
        """Decide which senders' datagrams must be simulated individually, after links or listeners have
        changed.
        """
        self.changing_all()
        dropping = (
            item for item in self._switches.values() if item.controls_storms or item.separates_fragments
        )
        self.impaired = [*self._impaired_ends(), *dropping]
        if self.reassembly.is_nearly_full:
            self.impaired.append(self.reassembly)
        for flow in self._flows:
            wanted = flow.stream.cast is Cast.MULTICAST and (flow.kind.group, flow.kind.port) in self.wanted
            alone = wanted or any(end.chancy(flow.kind) for end in self.impaired)
            if alone and not flow.alone:
                flow.alone = True
                self._send_next(flow)
            elif flow.alone and not alone:
                self._formerly_alone[flow.stream.number, flow.sender.name] = flow
            flow.alone = alone

    def _impaired_ends(self) -> list[LinkEnd]:
        ends = [end for switch in self._switches.values() for end in switch.ends.values()]
        ends += [host.end for host in self._hosts.values() if host.end is not None]
        fragments = (flow.kind.sizes[0] for flow in self._flows if len(flow.kind.sizes) > 1)
        largest = max(fragments, default=0)
        return [end for end in ends if end.impairments or (largest and (end.filter or not end.fits(largest)))]

    def _catch_up(self, flow: _Flow) -> None:
        """Record the delivery of a sender's datagrams up to the current time, then discard the cached list of
        receivers.
        """
        if self._zero_s is None:
            return
        if flow.alone:
            self._report_sent(flow)
            return
        count = flow.stream.sequence_at(self._events.now - self._zero_s) - flow.next
        if count > 0:
            reach = self._reach(flow) if flow.reach is None else flow.reach
            first, flow.next = flow.next, flow.next + count
            self._emit_sent(flow, first, count, reach.error)
            if reach.hosts or reach.flooded:
                self._emit(
                    Arrived(
                        at_s=round(flow.stream.sent_at(first), 6),
                        stream=flow.stream.number,
                        sender=flow.sender.name,
                        sequence=first,
                        hosts=reach.hosts,
                        flooded=reach.flooded,
                        count=count,
                        delays_us=(0,),
                    )
                )
            if (flow.stream.number, flow.sender.name) in self._formerly_alone:
                for name in (*reach.hosts, *reach.flooded):
                    self._arrivals.advance((flow.stream.number, flow.sender.name, flow.next - 1), name)
        flow.reach = None

    def _emit_sent(self, flow: _Flow, first: int, count: int, error: str = "") -> None:
        self._emit(
            Sent(
                at_s=round(flow.stream.sent_at(first + count - 1), 6),
                stream=flow.stream.number,
                sender=flow.sender.name,
                first=first,
                count=count,
                error=error,
            )
        )

    # --- computing receivers ------------------------------------------------------------------------------

    def _reach(self, flow: _Flow) -> Reach:
        kind, stream = flow.kind, flow.stream
        addressed = self._addressed(flow)
        error = _last_error(addressed)
        if stream.cast is Cast.UNICAST:
            ways = [(name, self._gets_to(flow, name)) for name, failure in addressed if not failure]
            return self._classify_hosts(
                flow, ((name, kind) for name, kind in ways if kind is not None), error
            )
        first = self.paths.first_step(flow.sender, kind)
        if first is None or error or not addressed or stream.is_host_local:
            return Reach(error=error)
        return self._classify_hosts(flow, self.paths.flood(kind, first), error)

    def _gets_to(self, flow: _Flow, name: str) -> DatagramType | None:
        kind = self._kind_for(flow, name)
        first = self.paths.first_step(self.paths.leaves_by(flow.sender, name, kind.group.version), kind)
        return None if first is None else self.paths.gets_to(kind, first[0].name, name, first[1])

    def _kind_for(self, flow: _Flow, name: str) -> DatagramType:
        """Return the properties of the datagrams that a sender sends to the host ``name``.

        An empty name selects the datagrams that are sent to the multicast group.
        """
        if not name:
            return flow.kind
        kind = flow.kind
        egress = self.paths.leaves_by(flow.sender, name, kind.group.version)
        if egress is not None and egress is not flow.sender:
            # The socket is not bound, so the route decides the source address and the MTU.
            kind = kind_of(flow.stream, egress.plan)
        if not self._is_filtered:
            return kind
        return replace(kind, destination=self._hosts[name].plan.unicast_for(flow.stream.group))

    def _addressed(self, flow: _Flow) -> tuple[tuple[str, str], ...]:
        """Return a (destination, send error) pair for each destination of a sender's datagrams.

        An empty destination stands for the multicast group. The error is empty if the send succeeds.
        """
        stream, sender = flow.stream, flow.sender
        if sender.name in self.paused:
            return ()
        if stream.cast is Cast.MULTICAST:
            if sender.plan.lacks_route_to(stream.group) or not sender.can_reach(stream.group):
                return (("", _NO_ROUTE),)
            return (("", "" if sender.lets_out(flow.kind, stream.group) else _REFUSED),)
        return tuple(
            (name, self._unicast_error(flow, name)) for name in stream.receivers if name != sender.name
        )

    def _unicast_error(self, flow: _Flow, name: str) -> str:
        routes, group, target = self.paths.routes, flow.stream.group, self._hosts[name].plan
        if routes is not None and group.version == 4 and routes.lacks_route(flow.sender.plan, target):
            return _NO_ROUTE
        egress = self.paths.leaves_by(flow.sender, name, group.version) or flow.sender
        if not egress.can_reach(target.unicast_for(group)):
            return _NO_ROUTE
        return "" if egress.lets_out(self._kind_for(flow, name), target.unicast_for(group)) else _REFUSED

    def _classify_hosts(self, flow: _Flow, reached: Iterable[Reached], error: str) -> Reach:
        """Classify the hosts that a datagram reaches as socket receivers or as recipients of
        flooded traffic.
        """
        stream = flow.stream
        receivers: list[str] = []
        flooded: list[str] = []
        for name, kind in reached:
            host = self._hosts[name]
            if name not in self.paused and host.takes(kind, stream):
                receivers.append(name)
            if self._is_flooded(host, stream):
                flooded.append(name)
        return Reach(hosts=tuple(receivers), flooded=tuple(flooded), error=error)

    def _is_flooded(self, host: SimulatedHost, stream: PlanStream) -> bool:
        if stream.cast is Cast.UNICAST or (host.name, stream.group.version) not in self._taps:
            return False
        return not host.is_member(stream)

    # --- individually simulated datagrams -----------------------------------------------------------------

    def _send_next(self, flow: _Flow) -> None:
        if self._zero_s is not None and flow.stream.sent_at(flow.next) < flow.stream.stop_s - ROUNDING:
            at_s = self._zero_s + self._send_times.sent_at(flow.stream, flow.sender.name, flow.next)
            self._events.at(at_s, partial(self._send, flow, flow.next))

    def _send(self, flow: _Flow, sequence: int) -> None:
        if not flow.alone or sequence != flow.next:
            return
        addressed = self._addressed(flow)
        burst = flow.stream.burst
        if error := _last_error(addressed):
            self._report_sent(flow)
            self._emit_sent(flow, sequence, burst, error)
        else:
            flow.unreported += burst
        flow.next += burst
        if len(self._arrivals) >= _MAX_BUFFERED_ARRIVALS:
            self._report_arrivals()
        self._send_next(flow)
        if flow.stream.is_host_local:
            return
        for number, (name, failure) in product(range(sequence, sequence + burst), addressed):
            egress = self.paths.leaves_by(flow.sender, name, flow.kind.group.version) if name else flow.sender
            end = None if egress is None else egress.end
            if not failure and end is not None:
                end.carry_data(
                    StreamDatagram(
                        stream=flow.stream.number,
                        sender=flow.sender.name,
                        sequence=number,
                        sent_s=self._events.now,
                        kind=self._kind_for(flow, name),
                        to=name,
                    )
                )

    def arrived(self, host: SimulatedHost, datagram: StreamDatagram) -> None:
        """Record that an individually simulated datagram has arrived at a host."""
        stream = self._streams[datagram.stream]
        key = (datagram.stream, datagram.sender, datagram.sequence)
        if (flow := self._formerly_alone.get(key[:2])) is not None and not flow.alone:
            self._catch_up(flow)
        at_s = self._events.now - (self._zero_s or 0.0)
        delay_us = round((self._events.now - datagram.sent_s) * 1e6)
        if not datagram.is_corrupted and host.name not in self.paused and host.takes(datagram.kind, stream):
            self._arrivals.add(key, host.name, at_s, delay_us)
        if self._is_flooded(host, stream):
            self._arrivals.add(key, host.name, at_s, delay_us, is_flooded=True)

    def _report_sent(self, flow: _Flow) -> None:
        if flow.unreported:
            count, flow.unreported = flow.unreported, 0
            self._emit_sent(flow, flow.next - count, count)

    def _report_arrivals(self) -> None:
        for record in self._arrivals.take():
            self._emit(record)


def kind_of(stream: PlanStream, sender: PlanHost) -> DatagramType:
    """Return the properties shared by all datagrams that a sender sends in a stream."""
    multicast = stream.cast is Cast.MULTICAST
    return DatagramType(
        group=stream.group,
        source=sender.address_for(stream.group) if multicast else sender.unicast_for(stream.group),
        port=stream.port,
        hops=stream.hops,
        kinds=kinds_of(FrameKind.MULTICAST if multicast else FrameKind.UNICAST, stream.hops),
        sizes=packet_sizes(stream.size, sender.mtu, stream.group.version),
        source_port=(stream.source_port or EPHEMERAL_PORT) if stream.is_udp else 0,
        protocol=stream.protocol,
    )
