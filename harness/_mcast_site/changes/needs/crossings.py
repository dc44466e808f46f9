"""Find the cards and ports that the needs' traffic crosses in a way that the running site has not tested.

The model lacks some settings and devices. While the site works, each of them is known to pass the traffic
that crosses it today. It can decide the result of a change only where the traffic crosses it in a new way.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import NamedTuple

from _mcast.net.protocols.firewall.packet import UDP, Packet
from _mcast_site.ingest.site_network.wiring import Card
from .assessment import Assessment
from .card_names import with_card_names
from .catalogue import Need, list_needs
from .delivery import Connection, TracedRoute
from .hops import HostHop, PortHop
from .state import SiteState

RouteSource = Callable[[SiteState], Iterable[tuple[Need, Connection, TracedRoute]]]


class TrafficAspect(StrEnum):
    """A property of the traffic at a card or port, from the most to the least fundamental."""

    PORT = "port"
    """The card or the physical port itself."""
    VLAN = "vlan"
    SENDER = "sender"
    """The address and the interface from which a host sends through its own card and port."""
    GROUP = "group"
    """The multicast group, unless it is a link-local group, which switches flood."""
    ADDRESS = "address"
    """The source or destination address."""
    PROTOCOL = "protocol"
    """The IP protocol and the port number of the service."""
    SIZE = "size"


@dataclass(frozen=True, slots=True, kw_only=True)
class NewCrossing[Hop: (HostHop, PortHop)]:
    """A hop at which a need's traffic is new in some ``aspects``. ``need`` is the title of the need.

    ``packets`` has one packet for each connection of the need that is new there in the same aspects. At a
    port, ``switch_aspects`` holds the aspects that are also new to all other ports of the switch.
    """

    hop: Hop
    need: str
    aspects: frozenset[TrafficAspect]
    switch_aspects: frozenset[TrafficAspect] = frozenset()
    packets: list[Packet] = field(default_factory=list, compare=False)

    def describe(self) -> str:
        """Return a clause that states the most fundamental difference."""
        hop = self.hop
        place = hop.port.title if isinstance(hop, PortHop) else f"{hop.card.name} of {hop.card.host}"
        verb = "may cross" if hop.is_standby else "crosses"
        aspect = next(aspect for aspect in TrafficAspect if aspect in self.aspects)
        return f"{self.need} {verb} {place} {_DIFFERENCES[aspect]}"


_DIFFERENCES = {
    TrafficAspect.PORT: "for the first time",
    TrafficAspect.VLAN: "in a new VLAN",
    TrafficAspect.SENDER: "from a new address or interface",
    TrafficAspect.GROUP: "with a new multicast group",
    TrafficAspect.ADDRESS: "with a new address",
    TrafficAspect.PROTOCOL: "with a new protocol or port number",
    TrafficAspect.SIZE: "with larger packets",
}


class NewCrossings(NamedTuple):
    """The new crossings of the hosts' cards and of the switch ports, in the order of the needs."""

    cards: list[NewCrossing[HostHop]]
    ports: list[NewCrossing[PortHop]]


@dataclass(slots=True)
class _ProvenTraffic:
    """The traffic that has crossed one card or physical port."""

    values: set[tuple[TrafficAspect, Hashable]] = field(default_factory=set)
    largest_size: int = 0


def traced_routes(state: SiteState) -> Iterator[tuple[Need, Connection, TracedRoute]]:
    """Yield each route of each connection that the cluster needs in a state."""
    assessment = Assessment(state)
    for need in list_needs(state):
        if need.name in state.setting.ignored:
            continue
        for connection in need.connections:
            for route in assessment.routes(connection):
                yield need, connection, route


class ProvenPaths:
    """The traffic of the needs at each card and port of a running site. ``trace`` selects the needs."""

    def __init__(self, running: SiteState, trace: RouteSource = traced_routes) -> None:
        self._trace = trace
        self._active: dict[Hashable, _ProvenTraffic] = {}
        self._available: dict[Hashable, _ProvenTraffic] = {}
        """Like ``_active``, but with the traffic that a standby link could take over."""
        self._vlans: set[tuple[str, int]] = set()
        for _, connection, route in trace(_before_renaming(running)):
            for traced_hop in route.hops:
                hop = _with_current_names(traced_hop, running)
                if isinstance(hop, PortHop):
                    self._vlans.update((switch, hop.vlan) for switch in hop.switches)
                self._record(self._available, connection, route, hop)
                if not hop.is_standby:
                    self._record(self._active, connection, route, hop)

    @staticmethod
    def _record(
        tested: dict[Hashable, _ProvenTraffic],
        connection: Connection,
        route: TracedRoute,
        hop: HostHop | PortHop,
    ) -> None:
        for place in (*_places(hop), *_switches(hop)):
            traffic = tested.setdefault(place, _ProvenTraffic())
            traffic.values.update(_values(connection, route, hop))
            traffic.largest_size = max(traffic.largest_size, route.size)

    def has_carried(self, switch: str, vlan: int) -> bool:
        """Return whether any need's traffic crosses a switch in a VLAN."""
        return (switch, vlan) in self._vlans

    def new_crossings(self, state: SiteState) -> NewCrossings:
        """Return the hops at which the traffic of another state of the site is new."""
        cards: dict[Hashable, NewCrossing[HostHop]] = {}
        ports: dict[Hashable, NewCrossing[PortHop]] = {}
        for need, connection, route in self._trace(state):
            for hop in route.hops:
                aspects = self._new_aspects(connection, route, hop, _places(hop))
                if not aspects:
                    continue
                if isinstance(hop, HostHop):
                    at_card = NewCrossing(hop=hop, need=need.title, aspects=aspects)
                    cards.setdefault((need.name, hop, aspects), at_card).packets.append(route.packet)
                else:
                    of_switch = self._new_aspects(connection, route, hop, _switches(hop))
                    role = hop.is_standby, hop.routed, bool(hop.sender)
                    key = need.name, hop.port.key, hop.vlan, role, aspects, of_switch
                    at_port = NewCrossing(hop=hop, need=need.title, aspects=aspects, switch_aspects=of_switch)
                    ports.setdefault(key, at_port).packets.append(route.packet)
        return NewCrossings(cards=list(cards.values()), ports=list(ports.values()))

    def _new_aspects(
        self, connection: Connection, route: TracedRoute, hop: HostHop | PortHop, places: Iterable[Hashable]
    ) -> frozenset[TrafficAspect]:
        # A standby link is untested in both states, so it matters only if it must take over other traffic.
        tested = self._available if hop.is_standby else self._active
        aspects = set()
        for place in places:
            traffic = tested.get(place)
            if traffic is None:
                aspects.add(TrafficAspect.PORT)
                traffic = _ProvenTraffic()
            for aspect, value in _values(connection, route, hop):
                if (aspect, value) not in traffic.values:
                    aspects.add(aspect)
            if route.size > traffic.largest_size:
                aspects.add(TrafficAspect.SIZE)
        return frozenset(aspects)


def _before_renaming(state: SiteState) -> SiteState:
    """Return a state in which the renamed cards still work, because the site has tested their paths."""
    if not any(host.card_names for host in state.hosts.values()):
        return state
    hosts = dict(state.hosts)
    for name, host in state.hosts.items():
        if host.card_names:
            hosts[name] = replace(host, down=host.down.difference(host.card_names))
    return replace(state, hosts=hosts)


def _with_current_names(hop: HostHop | PortHop, state: SiteState) -> HostHop | PortHop:
    """Return a hop with the names that its interfaces have since their card was renamed."""
    if not isinstance(hop, HostHop) or not (names := state.hosts[hop.card.host].card_names):
        return hop
    card = Card(hop.card.host, with_card_names(hop.card.name, names))
    return replace(hop, card=card, layers=tuple(with_card_names(layer, names) for layer in hop.layers))


def _places(hop: HostHop | PortHop) -> tuple[Hashable, ...]:
    """Return the card of a hop, or its physical ports. An unknown port has only its key."""
    if isinstance(hop, HostHop):
        return (("card", *hop.card),)
    return hop.port.members or (hop.port.key,)


def _switches(hop: HostHop | PortHop) -> list[Hashable]:
    """Return the switches of a port, as places that are distinct from all ports."""
    return [] if isinstance(hop, HostHop) else [("switch", name, None) for name in hop.switches]


def _values(
    connection: Connection, route: TracedRoute, hop: HostHop | PortHop
) -> Iterator[tuple[TrafficAspect, Hashable]]:
    """Yield the properties of a connection's packets at a hop, except for their size."""
    if isinstance(hop, HostHop):
        vlan = hop.tag
        yield TrafficAspect.SENDER, hop.layers
    else:
        vlan = hop.vlan
        if hop.sender:
            yield TrafficAspect.SENDER, (route.packet.source, hop.sender)
    yield TrafficAspect.VLAN, vlan
    if connection.group is not None and connection.protocol == UDP:
        yield TrafficAspect.GROUP, (connection.group, vlan)
    yield TrafficAspect.ADDRESS, route.packet.source
    yield TrafficAspect.ADDRESS, route.packet.destination
    yield TrafficAspect.PROTOCOL, (connection.protocol, connection.port)
