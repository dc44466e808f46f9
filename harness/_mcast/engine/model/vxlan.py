"""A simulated VXLAN, modelled as a switch that forwards only if the underlay connects the two hypervisors.

Multicast and broadcast are sent to the underlay group, so delivery depends on the current tables and links of
the underlay. Unicast needs only a unicast path once the two sides have learned each other's addresses.
Membership messages and individually simulated datagrams cross the underlay in outer packets, which storm
control and impairments treat like any other datagram.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Address
from random import Random

from _mcast.net.protocols.effects import ANY_SOURCE, Effect, Send
from _mcast.net.protocols.host import MembershipHost
from _mcast.net.protocols.host_config import HostConfig
from _mcast.net.wire.membership import Address
from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.plan.types.impairment import FrameKind, kinds_of
from _mcast.plan.types.model import PlanSwitch, PlanVxlan
from _mcast.plan.types.overlays import HEADERS
from ..common.protocol_records import Journal
from ..common.rate_queue import StreamLoad
from .cables import ETHERNET_HEADER, Datagram, DatagramType, LinkEnd
from .event_queue import EventQueue
from .hosts import INTERFACE, SimulatedHost
from .paths import Paths
from .switches import Changing, SimulatedSwitch

_UNICAST_HOPS = 64


@dataclass(slots=True, kw_only=True)
class OuterPacket(Datagram):
    """The VXLAN packet of a frame or datagram. Each fragment of a datagram has its own outer packet."""

    vxlan: VxlanSwitch
    came_in: str
    exits: Sequence[LinkEnd]
    """The ports of the VXLAN on which the inner packet leaves if their hypervisors receive it."""
    inner: Datagram | bytes

    def stream_load(self) -> StreamLoad | None:
        """Return the load of the inner datagram, which only its first fragment identifies."""
        return None if isinstance(self.inner, bytes) or self.inner.positions[0] else self.inner.stream_load()


class PortMember:
    """The network stack of a hypervisor that has joined a group on one of its bridge ports.

    The stack sends unsolicited reports with the source address 0.0.0.0. It never receives queries, because
    queries are delivered to the bridge instead of the port.
    """

    def __init__(self, host: SimulatedHost, events: EventQueue) -> None:
        config = HostConfig(address=IPv4Address(0), mac=mac_bytes(host.plan.mac), linux=True)
        self._machine = MembershipHost(config, Random(host.name), port=INTERFACE)  # noqa: S311
        self._host = host
        self._events = events

    def join(self, group: Address) -> None:
        """Send an unsolicited report for the group and schedule its retransmissions."""
        self._carry_out(self._machine.join(group, self._events.now, ANY_SOURCE))

    def _carry_out(self, effects: Iterable[Effect]) -> None:
        for effect in effects:
            if isinstance(effect, Send) and self._host.end is not None:
                self._host.end.carry(effect.frame)
        if (due_s := self._machine.next_deadline()) is not None:
            self._events.at(due_s, lambda: self._carry_out(self._machine.tick(self._events.now)))


class VxlanSwitch(SimulatedSwitch):
    """A simulated switch that represents a VXLAN overlay.

    The switch forwards nothing until the hypervisors have joined the VXLAN's multicast group in the underlay
    network.
    """

    def __init__(
        self,
        plan: PlanSwitch,
        events: EventQueue,
        journal: Journal,
        changing: Changing,
        paths: Paths,
        hosts: dict[str, SimulatedHost],
        vxlan: PlanVxlan,
    ) -> None:
        super().__init__(plan, events, journal, changing, paths.next_end)
        self._paths = paths
        self._hosts = hosts
        self._vxlan = vxlan
        self._members: dict[str, PortMember | None] = {}
        """The hypervisors that have joined the VXLAN's underlay group.

        Each name maps to a ``PortMember`` if the hypervisor joined on a bridge port, and to None otherwise.
        """
        self._known: set[frozenset[str]] = set()
        """The pairs of VXLAN ports for which each side has learned the location of the other side's hosts.

        The locations are learned from traffic that is sent to the VXLAN's multicast group in the underlay
        network.
        """

    def start(self) -> None:
        """Start the VXLAN overlay switch, which requires no action because it has no snooping tables."""

    def restart(self) -> None:
        """Restart the VXLAN overlay switch, which requires no action because it has no snooping tables."""

    def port_changed(self, port: str, *, up: bool) -> None:
        """Ignore a port going up or down, because the VXLAN overlay switch has no snooping state."""

    def carries(self, came_in: str, goes_out: str, *, to_many: bool, size: int = 0) -> bool:
        """Return whether the underlay carries an IP packet of ``size`` bytes between two VXLAN ports."""
        receiver = self._hosts[self._vxlan.hosts[goes_out]]
        leaves_by, kind = self._outer(came_in, None if to_many else receiver, size)
        first = self._paths.first_step(leaves_by, kind)
        if first is None:
            return False
        if to_many:
            found = dict(self._paths.flood(kind, first)).get(receiver.name)
        else:
            found = self._paths.gets_to(kind, first[0].name, receiver.name, first[1])
        return found is not None and self._accepts(receiver, found)

    def _outer(
        self, came_in: str, receiver: SimulatedHost | None, size: int
    ) -> tuple[SimulatedHost | None, DatagramType]:
        """Return the egress interface and the type of the outer packet to a hypervisor, or to the group.

        The interface is None if the sending hypervisor does not transmit the packet.
        """
        sender, group = self._hosts[self._vxlan.hosts[came_in]], self._vxlan.group
        hops = self._vxlan.ttl if receiver is None else _UNICAST_HOPS
        kind = DatagramType(
            group=group if receiver is None else receiver.plan.unicast_for(group),
            source=sender.plan.unicast_for(group),
            port=self._vxlan.port,
            hops=hops,
            kinds=kinds_of(FrameKind.MULTICAST if receiver is None else FrameKind.UNICAST, hops),
            sizes=(HEADERS[group.version] + size,),
            is_outer=True,
        )
        if sender.name not in self._members or not sender.lets_out(kind, kind.group):
            return None, kind
        return sender if receiver is None else self._paths.leaves_by(
            sender, receiver.name, group.version
        ), kind

    def _accepts(self, receiver: SimulatedHost, kind: DatagramType) -> bool:
        if kind.group.is_multicast and receiver.name in self._vxlan.on_port:
            return False
        return receiver.name in self._members and receiver.lets_in(kind, kind.group)

    def _encapsulate(
        self, came_in: str, inner: Datagram | bytes, size: int, to: LinkEnd | None = None
    ) -> None:
        """Send a packet of ``size`` bytes across the underlay. ``to`` is the egress port of unicast."""
        is_known = to is not None and frozenset((came_in, to.port)) in self._known
        receiver = self._hosts[self._vxlan.hosts[to.port]] if to is not None and is_known else None
        leaves_by, kind = self._outer(came_in, receiver, size)
        if leaves_by is None or leaves_by.end is None:
            return
        packet = OuterPacket(
            kind=kind,
            to="" if receiver is None else receiver.name,
            vxlan=self,
            came_in=came_in,
            exits=[end for end in self.ends.values() if end.port != came_in] if to is None else [to],
            inner=inner,
        )
        leaves_by.end.carry_data(packet)

    def decapsulate(self, host: SimulatedHost, packet: OuterPacket) -> None:
        """Forward the contents of an outer packet that has reached a host in the underlay."""
        hosts = self._vxlan.hosts
        for end in packet.exits:
            if hosts[end.port] != host.name or packet.is_corrupted or not self._accepts(host, packet.kind):
                continue
            self._known.add(frozenset((packet.came_in, end.port)))
            if isinstance(packet.inner, bytes):
                end.carry(packet.inner)
            else:
                end.carry_data(packet.inner)

    def join(self, host: str) -> bool:
        """Make a hypervisor join the VXLAN's underlay group.

        Return True if the hypervisor joins on its interface, as a normal program would, and False if it joins
        on a bridge port.
        """
        on_port = host in self._vxlan.on_port
        self._members[host] = PortMember(self._hosts[host], self._events) if on_port else None
        if (member := self._members[host]) is not None:
            member.join(self._vxlan.group)
        return not on_port

    def learn(self) -> None:
        """Send an announcement from every host in the VXLAN to the underlay multicast group.

        Each hypervisor that receives an announcement learns the location of the announcing host.
        """
        for came_in in self.ends:
            for goes_out in self.ends:
                if came_in != goes_out:
                    self._passes_to_many(came_in, goes_out)

    def _passes_to_many(self, came_in: str, goes_out: str) -> bool:
        passes = self.carries(came_in, goes_out, to_many=True)
        if passes:
            self._known.add(frozenset((came_in, goes_out)))
        return passes

    def passes_unicast(self, came_in: str, goes_out: str) -> bool:
        """Return whether the VXLAN forwards unicast from one of its ports to another.

        Unicast to a host whose MAC address has not been learned is flooded to the underlay group, like
        broadcast.
        """
        if frozenset((came_in, goes_out)) not in self._known:
            return self._passes_to_many(came_in, goes_out)
        return self.carries(came_in, goes_out, to_many=False)

    def forwards(self, came_in: str, goes_out: str, kind: DatagramType) -> bool:
        """Return whether the filters permit a datagram, and the underlay carries packets of its size."""
        if not super().forwards(came_in, goes_out, kind):
            return False
        to_many = FrameKind.UNICAST not in kind.kinds or frozenset((came_in, goes_out)) not in self._known
        return self.carries(came_in, goes_out, to_many=to_many, size=max(kind.sizes))

    def exits(self, port: str, group: Address, source: Address) -> Iterator[LinkEnd]:
        """Yield the links on which the VXLAN forwards a multicast or broadcast datagram received
        on ``port``.
        """
        for end in super().exits(port, group, source):
            if self._passes_to_many(port, end.port):
                yield end

    def receive(self, port: str, frame: bytes) -> None:
        """Forward an IGMP, MLD or PIM frame without inspecting it."""
        self._encapsulate(port, frame, len(frame) - ETHERNET_HEADER)

    def receive_data(self, port: str, datagram: Datagram) -> None:
        """Forward a data datagram across the VXLAN."""
        end = self._towards(self.name, datagram.to) if datagram.to else None
        if datagram.to and end is None:
            return
        for position in datagram.positions:
            inner = replace(datagram, fragments=(position,))
            self._encapsulate(port, inner, datagram.kind.sizes[position], end)
