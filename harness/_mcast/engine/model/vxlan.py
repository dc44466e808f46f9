"""A simulated VXLAN, modelled as a switch that forwards only if the underlay connects the two hypervisors.

Multicast and broadcast are sent to the underlay group, so delivery depends on the current tables and links of
the underlay. Unicast needs only a unicast path once the two sides have learned each other's addresses. Random
impairments in the underlay are not supported, and ``refusals`` rejects them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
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
from .cables import Datagram, DatagramType, LinkEnd
from .event_queue import EventQueue
from .hosts import INTERFACE, SimulatedHost
from .paths import Paths
from .switches import Changing, SimulatedSwitch

_UNICAST_HOPS = 64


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
        sender, receiver = (self._hosts[self._vxlan.hosts[port]] for port in (came_in, goes_out))
        group = self._vxlan.group
        source = sender.plan.unicast_for(group)
        if not {sender.name, receiver.name} <= self._members.keys():
            return False
        if to_many and receiver.name in self._vxlan.on_port:
            return False
        to = group if to_many else receiver.plan.unicast_for(group)
        hops = self._vxlan.ttl if to_many else _UNICAST_HOPS
        kind = DatagramType(
            group=to,
            source=source,
            port=self._vxlan.port,
            hops=hops,
            kinds=kinds_of(FrameKind.MULTICAST if to_many else FrameKind.UNICAST, hops),
            sizes=(HEADERS[group.version] + size,),
        )
        leaves_by = sender if to_many else self._paths.leaves_by(sender, receiver.name, group.version)
        first = self._paths.first_step(leaves_by, kind)
        if first is None or not sender.lets_out(kind, to):
            return False
        if to_many:
            found = dict(self._paths.flood(kind, first)).get(receiver.name)
        else:
            found = self._paths.gets_to(kind, first[0].name, receiver.name, first[1])
        return found is not None and receiver.lets_in(found, to)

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
        for name, end in self.ends.items():
            if name != port and end.up and self._passes_to_many(port, name):
                end.carry(frame)

    def receive_data(self, port: str, datagram: Datagram) -> None:
        """Forward a data datagram across the VXLAN."""
        if datagram.to:
            end = self._towards(self.name, datagram.to)
            if end is not None and not self.passes_unicast(port, end.port):
                return
        super().receive_data(port, datagram)
