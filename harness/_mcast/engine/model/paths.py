"""Compute which hosts a datagram reaches, given the current state of links, switches and routers.

Processing on the receiving host is out of scope. The computation is deterministic. If a link has random
impairments, datagrams are simulated individually instead (``LinkEnd.carry_data``).
"""

from collections.abc import Iterator
from dataclasses import replace
from itertools import chain

from _mcast.plan.topology.next_hops import NextHops, Routes
from _mcast.plan.types.impairment import FrameKind, kinds_of
from _mcast.plan.types.model import PlanHost
from _mcast.plan.types.routing import Routing
from .cables import DatagramType, LinkEnd
from .hosts import SimulatedHost
from .switches import SimulatedSwitch
lazy from .router_firewalls import ForwardFilter

_MIN_FORWARDING_TTL = 2
"""The minimum TTL that a packet needs to be forwarded by a router.

A router decrements the TTL and drops the packet if the result is zero (RFC 1812 section 5.3.1).
"""

Step = tuple[SimulatedSwitch, str]
"""A step on a datagram's path, as a (switch, ingress port) pair."""
Reached = tuple[str, DatagramType]
"""A host that a datagram reaches, and the datagram's properties on arrival.

Routers along the path may have changed the properties.
"""


class Paths:
    """The unicast and multicast paths between hosts.

    ``next_end`` caches its results until ``clear`` is called. Switches are assumed to have learned the
    location of every host, which is true if hosts transmit occasionally.
    """

    def __init__(self, switches: dict[str, SimulatedSwitch], hosts: dict[str, SimulatedHost]) -> None:
        self._switches = switches
        self._hosts = hosts
        self._found: dict[str, dict[str, LinkEnd]] = {}
        self._egress: dict[tuple[str, str, int], SimulatedHost | None] = {}
        """The cached results of ``leaves_by``. They change only with the routes."""
        self.routes: Routes | None = None
        """The routes that select the egress interface of multihomed nodes, or None if no node is
        multihomed or has its own subnet.
        """
        self.routing = Routing(())
        self.firewalls: dict[str, ForwardFilter] = {}
        """The rules for the forwarded datagrams of each router that has any."""
        self.next_hops: NextHops | None = None
        """The next-hop lookup for unicast between networks, or None if no router connects the networks."""

    def use_routes(self, routes: Routes) -> None:
        """Replace the routes of the nodes."""
        self.routes = routes
        self._egress.clear()

    def clear(self) -> None:
        """Discard the cached paths after a link has changed."""
        self._found.clear()

    def next_end(self, switch: str, host: str) -> LinkEnd | None:
        """Return the link through which a switch sends unicast to a host, or None if there is no path.

        The result is the switch's end of that link.
        """
        if host not in self._found:
            self._found[host] = self._towards(host)
        found = self._found[host].get(switch)
        if found is None and self.next_hops is not None:
            way = self.next_hops.over(switch, self._hosts[host].plan.switch)
            return None if way is None else self.next_end(switch, way[0].name)
        return found

    def _towards(self, host: str) -> dict[str, LinkEnd]:
        last = self._hosts[host].plan
        end = self._switches[last.switch].ends[last.port]
        if not end.up:
            return {}
        found, waiting = {last.switch: end}, [last.switch]
        for here in waiting:
            for end in self._switches[here].ends.values():
                there = end.far_device
                if end.up and there in self._switches and there not in found:
                    found[there] = self._switches[there].ends[end.far_port]
                    waiting.append(there)
        return found

    def leaves_by(self, sender: SimulatedHost, target: str, version: int) -> SimulatedHost | None:
        """Return the egress interface for unicast from a sender to a host, regardless of source address.

        Return None if the packets never leave the sender, because the gateway that they need does not exist.
        """
        if self.routes is None:
            return sender
        key = (sender.name, target, version)
        if key not in self._egress:
            to = self._hosts[target].plan
            address = to.address if version == 4 or to.address6 is None else to.address6
            is_stuck = version == 4 and self.routes.lacks_gateway(sender.plan, to)
            self._egress[key] = None if is_stuck else self._hosts[self.routes.interface(sender.plan, address)]
        return self._egress[key]

    def first_step(self, sender: SimulatedHost | None, kind: DatagramType) -> Step | None:
        """Return the first switch and ingress port that a sender's datagrams reach.

        Return None if the datagrams are dropped on the sender's own link, or if there is no egress interface.
        """
        end = None if sender is None else sender.end
        if end is None or not end.passes(kind):
            return None
        return self._switches[end.far_device], end.far_port

    def gets_to(self, kind: DatagramType, switch: str, host: str, port: str = "") -> DatagramType | None:
        """Trace unicast from a switch to a host. Return the datagram as it arrives, or None if it is lost.

        ``port`` is the port on which the switch receives the datagram.
        """
        is_first = True
        while (end := self.next_end(switch, host)) is not None and end.passes(kind):
            here = self._switches[switch]
            if not here.forwards(port, end.port, kind) or not (
                is_first or here.passes_unicast(port, end.port)
            ):
                return None
            is_first = False
            if end.far_device == host:
                return kind
            switch, port = end.far_device, end.far_port
            if switch in self._hosts:
                onward = self.onward(switch, host, kind)
                first = None if onward is None else self.first_step(*onward)
                if onward is None or first is None:
                    return None
                switch, port, kind = first[0].name, first[1], onward[1]
        return None

    def onward(self, router: str, host: str, kind: DatagramType) -> tuple[SimulatedHost, DatagramType] | None:
        """Return a router's egress interface for unicast to a host, together with the forwarded datagram.

        Return None if the router does not forward the datagram.
        """
        came_in = self._hosts[router].plan
        if self.next_hops is None or not came_in.forwards or kind.hops < _MIN_FORWARDING_TTL:
            return None
        way = self.next_hops.over(came_in.switch, self._hosts[host].plan.switch)
        if way is None:
            return None
        if (firewall := self.firewalls.get(came_in.owner)) is not None:
            addressed = replace(kind, destination=self._hosts[host].plan.unicast_for(kind.group))
            if not firewall.passes(addressed, came_in, way[1]):
                return None
        return self._hosts[way[1].name], _routed(kind, FrameKind.UNICAST, way[1])

    def routed(self, router: str, kind: DatagramType) -> Iterator[tuple[SimulatedHost, DatagramType]]:
        """Yield each interface on which a router forwards a multicast datagram, paired with the forwarded
        datagram.
        """
        if not self.routing.at(router):
            return
        came_in = self._hosts[router].plan
        firewall = self.firewalls.get(came_in.owner)
        for name, threshold in self.routing.thresholds(router, kind.group, kind.source).items():
            out = self._hosts[name]
            # The rules come before the TTL, because a rule can raise it.
            if firewall is not None and not firewall.passes(kind, came_in, out.plan):
                continue
            onward = _routed(kind, FrameKind.MULTICAST, out.plan)
            if kind.hops > threshold and max(onward.sizes) <= out.plan.mtu:
                yield out, onward

    def flood(self, kind: DatagramType, first: Step) -> tuple[Reached, ...]:
        """Return the hosts that a multicast or broadcast datagram reaches, in link order."""
        reached: list[Reached] = []
        seen, waiting = {first[0].name}, [first]
        for switch, port in waiting:
            for end in switch.exits(port, kind.group, kind.source):
                if not end.passes(kind) or not switch.forwards(port, end.port, kind):
                    continue
                there = self._switches.get(end.far_device)
                if there is None:
                    reached.append((end.far_device, kind))
                    for out, onward in self.routed(end.far_device, kind):
                        if (step := self.first_step(out, onward)) is not None:
                            reached += self.flood(onward, step)
                elif there.name not in seen:
                    seen.add(there.name)
                    waiting.append((there, end.far_port))
        return tuple(reached)


def _routed(kind: DatagramType, to: FrameKind, egress: PlanHost) -> DatagramType:
    hops = kind.hops - 1
    sizes = tuple(chain.from_iterable(kind.sizes_after_router(egress.mtu)))
    return replace(kind, hops=hops, kinds=kinds_of(to, hops), sizes=sizes, router=egress.name)
