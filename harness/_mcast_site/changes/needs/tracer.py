"""Trace a connection through the routes, interfaces, switches and firewalls of a site."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import product
from typing import NamedTuple

from _mcast.config.link_rules import Segment
from _mcast.net.protocols.firewall.packet import LOOPBACK, TCP, UDP, ConntrackState, Direction, Packet
from _mcast.net.wire.membership import Address
from _mcast_site.ingest.node_firewalls.firewall import NodeFirewall
from _mcast_site.ingest.site_network.hosts import Bundling, Exit, Host
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.hosts import TUNNELS
from .dead_ends import describe_failed_detour, describe_missing_link
from .delivery import Connection, ConnectionOutcome, Health, TracedRoute
from .filters.host_nat import with_nat
from .hops import HostHop, PortHop
from .packet_sizes import MtuLimit, size_outcome
from .packets import SMALL_PACKET, denies_addresses, denies_packet, describe_packet, first_packet, reply_to
from .switching import AccessList, ActivePort, Switching, cards_below, outer_tag

type _Ends = tuple[str, str]
"""The interfaces on which a packet leaves its sender and reaches its receiver."""


class _Undeliverable(Exception):  # noqa: N818  a result rather than an error
    def __init__(
        self,
        reason: str,
        *,
        is_guess: bool = False,
        health: Health = Health.BROKEN,
        place: tuple[str, int] | None = None,
    ) -> None:
        self.outcome = ConnectionOutcome(health, reason, is_guess=is_guess, place=place)


@dataclass(frozen=True, slots=True, kw_only=True)
class _Path:
    """The way of a packet in one direction. ``ports`` alternates between ingress and egress ports.

    ``limits`` holds each MTU on the way. ``weakness`` describes lost redundancy.
    """

    source: Address
    interfaces: _Ends
    ports: tuple[ActivePort, ...]
    limits: tuple[MtuLimit, ...]
    weakness: str
    hops: tuple[HostHop | PortHop, ...]

    @property
    def is_guess(self) -> bool:
        return any(port.is_guess for port in self.ports)


class _Entry(NamedTuple):
    """The place at which the frames of a host's interface enter the switches."""

    exit: Exit
    port: ActivePort
    segment: Segment


class Entrance(NamedTuple):
    """The segments that the frames of an interface enter. If there are none, ``failure`` explains why."""

    segments: tuple[Segment, ...] = ()
    description: str = ""
    is_guess: bool = False
    failure: ConnectionOutcome = ConnectionOutcome()


class Tracer:
    """Evaluates connections between the hosts that have power. ``firewall`` returns a host's firewall."""

    def __init__(
        self,
        hosts: Mapping[str, Host],
        switching: Switching,
        firewall: Callable[[str], NodeFirewall | None],
        direct_cables: Mapping[Card, Card],
    ) -> None:
        self._direct_cables = direct_cables
        self._hosts, self._switching, self._firewall = hosts, switching, firewall
        self._owners: dict[Address, list[Host]] = {}
        for host in hosts.values():
            for address in {entry.value.ip for entry in host.addresses}:
                self._owners.setdefault(address, []).append(host)
        self._paths: dict[tuple[str, str, Address, Address | None], _Path | ConnectionOutcome] = {}

    def evaluate(self, connection: Connection) -> ConnectionOutcome:
        """Return whether a new connection works in both directions, at full size and with its redundancy."""
        return self._trace(connection, self._evaluate)

    def reach(self, connection: Connection) -> ConnectionOutcome:
        """Like ``evaluate``, but for any service. Only an access list that denies them all counts."""
        return self._trace(connection, _any_service_outcome)

    def evaluate_loopback(self, connection: Connection) -> ConnectionOutcome:
        """Return whether the firewall of a host passes a packet to one of the host's own addresses."""
        packet = first_packet(connection, connection.destination)
        try:
            for direction in (Direction.OUT, Direction.IN):
                self._check_firewall(connection.sender, direction, LOOPBACK, [packet])
        except _Undeliverable as failure:
            return failure.outcome
        return ConnectionOutcome()

    def evaluate_firewalls(self, connection: Connection) -> ConnectionOutcome:
        """Return whether the firewalls at both ends pass a connection, even if no path connects them."""
        sender, receiver = self._hosts[connection.sender], self._hosts[connection.receiver]
        hop = sender.next_hop(connection.destination)
        source = connection.source or (hop.source if hop else None)
        if source is None:
            return ConnectionOutcome(Health.UNKNOWN, f"{sender.name} has no route to the destination")
        interfaces = "", ""
        if hop is not None and receiver.find(connection.destination):
            arrival = self._arrival_interface(sender, hop.interface, receiver, connection.destination)
            interfaces = hop.interface, arrival
        try:
            self._check_ends(connection, first_packet(connection, source), interfaces, interfaces[::-1])
        except _Undeliverable as failure:
            return failure.outcome
        return ConnectionOutcome()

    def uniqueness(self, host: Host, address: Address) -> ConnectionOutcome:
        """Return whether a host is the only device that has an address."""
        try:
            self._require_address(host, address)
        except _Undeliverable as failure:
            return failure.outcome
        return ConnectionOutcome()

    def entrance(self, host: Host, interface: str) -> Entrance:
        """Return the places at which the frames of an interface enter the switches."""
        try:
            entries = self._entries(host, interface)
        except _Undeliverable as failure:
            return Entrance(failure=failure.outcome)
        return Entrance(
            segments=tuple(entry.segment for entry in entries),
            description=_describe_place(host.name, interface, entries[0].port, entries[0].segment),
            is_guess=any(entry.port.is_guess for entry in entries),
        )

    def _trace(
        self, connection: Connection, evaluate: Callable[[Connection, _Path, _Path], ConnectionOutcome]
    ) -> ConnectionOutcome:
        """Find the paths of a connection in both directions, and apply ``evaluate`` to them."""
        sender, receiver = connection.sender, connection.receiver
        try:
            forward_path = self._path(sender, receiver, connection.destination, connection.source)
            return_path = self._path(receiver, sender, forward_path.source, connection.destination)
        except _Undeliverable as failure:
            return failure.outcome
        try:
            _check_protection(forward_path)
            _check_protection(return_path)
            self._check_faults(sender, forward_path, connection.destination, connection.protocol)
            self._check_faults(receiver, return_path, forward_path.source, connection.protocol)
            outcome = evaluate(connection, forward_path, return_path)
        except _Undeliverable as failure:
            outcome = failure.outcome
        request = first_packet(connection, forward_path.source)
        routes = [_as_route(connection, forward_path, request)]
        if connection.group is None:
            routes.append(_as_route(connection, return_path, reply_to(request)))
        return replace(outcome, routes=tuple(routes))

    def _evaluate(self, connection: Connection, forward_path: _Path, return_path: _Path) -> ConnectionOutcome:
        """Evaluate a connection on its paths. Raise _Undeliverable if even a small packet does not arrive."""
        request = first_packet(connection, forward_path.source)
        _check_access_lists(forward_path, request)
        if connection.group is not None:  # Multicast gets no reply.
            self._check_ends(connection, request, forward_path.interfaces, return_path.interfaces)
            outcome = _size_outcome(connection, forward_path)
            return with_nat(outcome, connection, self._hosts, self._firewall)

        _check_access_lists(return_path, reply_to(request))
        self._check_ends(connection, request, forward_path.interfaces, return_path.interfaces)
        worse = _unfiltered_outcome(connection, forward_path, return_path)
        if connection.is_symmetric and self._drops_request(connection.receiver, forward_path, request):
            worse = replace(worse, needs_tracking=True)
        return with_nat(worse, connection, self._hosts, self._firewall)

    def _check_faults(self, host: str, path: _Path, peer: Address, protocol: int) -> None:
        if fault := self._hosts[host].blocking_fault(path.interfaces[0], peer, is_udp=protocol == UDP):
            raise _Undeliverable(f"{host} has the fault that `{fault.repair}` corrects")

    def _drops_request(self, receiver: str, path: _Path, request: Packet) -> bool:
        """Return whether the firewall of a receiver certainly drops a packet that opens a connection."""
        firewall = self._firewall(receiver)
        if firewall is None:
            return False
        _, arrival_interface = path.interfaces
        decision = firewall.decide(Direction.IN, replace(request, interface=arrival_interface))
        return decision.passes is False

    def _check_ends(self, connection: Connection, request: Packet, forward: _Ends, backward: _Ends) -> None:
        """Require that the firewalls at both ends pass the requests, the largest datagram and the replies."""
        sender, receiver = connection.sender, connection.receiver
        is_unicast, established = connection.group is None, replace(request, state=ConntrackState.ESTABLISHED)
        variants = [request, established] if is_unicast and connection.is_symmetric else [request]
        self._check_firewalls(sender, receiver, forward, variants)
        if connection.protocol == UDP and connection.size > SMALL_PACKET:
            large = [replace(packet, size=connection.size) for packet in variants]
            self._check_firewalls(sender, receiver, forward, large)
        # A client of a UDP service awaits a reply. Corosync and tunnels send one way, from a fixed address.
        has_reply = connection.protocol == TCP or (connection.protocol == UDP and connection.source is None)
        if is_unicast and has_reply:
            self._check_firewalls(receiver, sender, backward, [reply_to(request)])
            self._check_firewalls(sender, receiver, forward, [established])

    def _check_firewalls(self, sender: str, receiver: str, ends: _Ends, packets: Sequence[Packet]) -> None:
        """Require that the sender passes the first packet, and the receiver passes any of the packets."""
        departure_interface, arrival_interface = ends
        self._check_firewall(sender, Direction.OUT, departure_interface, packets[:1])
        self._check_firewall(receiver, Direction.IN, arrival_interface, packets)

    def _check_firewall(
        self, host: str, direction: Direction, interface: str, packets: Sequence[Packet]
    ) -> None:
        """Require that the firewall of a host, if it has one, passes any of the packets."""
        firewall = self._firewall(host)
        if firewall is None:
            return
        ports = self._hosts[host].bridge_ports_below(interface) if firewall.bridge_filters else []
        ports = [port for port in ports if Card(host, port) not in self._switching.dark]
        decisions = [
            firewall.decide(direction, replace(each, interface=interface), ports) for each in packets
        ]
        if any(decision.passes for decision in decisions):
            return
        is_certain = all(decision.passes is False for decision in decisions)
        if is_certain and ports and interface not in self._hosts[host].device.bridges:
            # The bridge sees these frames with a VLAN tag, so a rule for IP packets may not match them.
            above_bridge = [
                firewall.decide(direction, replace(each, interface=interface)) for each in packets
            ]
            is_certain = all(decision.passes is False for decision in above_bridge)
        verb = "drops" if is_certain else "may drop"
        first = decisions[0]
        reason = f"the firewall of {host} {verb} {describe_packet(packets[0])}: {first.reason}"
        if first.file:
            reason += f" ({first.file}:{first.line})" if first.line else f" ({first.file})"
        health = Health.BROKEN if is_certain else Health.UNKNOWN
        raise _Undeliverable(reason, health=health, place=(first.file, first.line))

    # --- layer 3 --------------------------------------------------------------------------------------------

    def _path(self, sender: str, receiver: str, destination: Address, source: Address | None) -> _Path:
        """Like ``_route``, but cache the path or the failure."""
        key = sender, receiver, destination, source
        if key not in self._paths:
            try:
                self._paths[key] = self._route(
                    self._hosts[sender], self._hosts[receiver], destination, source
                )
            except _Undeliverable as failure:
                self._paths[key] = failure.outcome
        result = self._paths[key]
        if isinstance(result, ConnectionOutcome):
            raise _Undeliverable(result.reason, is_guess=result.is_guess, health=result.health)
        return result

    def _route(self, sender: Host, receiver: Host, destination: Address, source: Address | None) -> _Path:
        """Follow the routes from one host to another, either directly or through the stand-in router."""
        self._require_address(receiver, destination)
        if source is not None:
            self._require_address(sender, source)
        hop = sender.next_hop(destination)
        if hop is None:
            # The routes of a stand-in are invented, except for those of the router to the nodes.
            has_known_routes = sender.configuration is not None or sender.is_router
            health = Health.BROKEN if has_known_routes and not sender.has_unknown_address else Health.UNKNOWN
            raise _Undeliverable(f"{sender.name} has no route to {destination}", health=health)
        next_host = receiver if hop.address == destination else self._gateway(hop.address, receiver)
        if next_host is None and (receiver.name, hop.address) in sender.recorded.wrong_gateways:
            raise _Undeliverable(f"{sender.name} routes {destination} through {hop.address}, which loses it")
        if next_host is None:
            reason = f"{sender.name} routes {destination} through {hop.address}, whose routes are unknown"
            raise _Undeliverable(reason, health=Health.UNKNOWN)

        in_interface = self._arrival_interface(sender, hop.interface, next_host, hop.address)
        path = self._cross(sender, hop.interface, next_host, in_interface, source or hop.source)
        if next_host.is_router or sender.is_router:
            direction = "in" if next_host.is_router else "out"
            path = replace(path, hops=tuple(_mark_routed(path.hops, direction)))
        if next_host is receiver:
            return path
        from_router = self._route(next_host, receiver, destination, source=None)
        return _joined(to_router=path, from_router=from_router)

    def _gateway(self, address: Address, receiver: Host) -> Host | None:
        """Return the first host with a gateway's address if it is the receiver or the router, or None."""
        owners = self._owners.get(address)
        if not owners:
            return None
        gateway = owners[0]
        if gateway is receiver or gateway.is_router:
            return gateway
        return None

    def _arrival_interface(self, sender: Host, out_interface: str, receiver: Host, address: Address) -> str:
        """Return the interface on which a receiver gets the packets for one of its addresses.

        A host in a routed mesh has the same address on each of its cards, so only the cable identifies it.
        """
        interfaces = [entry.interface for entry in receiver.addresses if entry.value.ip == address]
        # The router has the same gateway address on its link to each host that has a subnet by itself.
        if receiver.is_router:
            for route in receiver.routes:
                if route.interface in interfaces and sender.find(route.destination.network_address):
                    return route.interface
        far_cards = self._far_cards(sender, out_interface)
        for interface in interfaces:
            if any(card in far_cards for card in cards_below(receiver, interface)):
                return interface
        return interfaces[0]

    def _far_cards(self, host: Host, interface: str) -> list[Card | None]:
        """Return the far end of each card below an interface, or None for a card without a direct cable."""
        return [self._direct_cables.get(card) for card in cards_below(host, interface)]

    def _require_address(self, host: Host, address: Address) -> None:
        """Require that a host has an address, and that no other device has it too."""
        owners = self._owners.get(address, [])
        if host not in owners:
            health = Health.UNKNOWN if host.has_unknown_address else Health.BROKEN
            raise _Undeliverable(
                f"no active interface of {host.name} has the address {address}", health=health
            )
        # A stand-in has its old and its new addresses at the same time.
        if host.configuration is None:
            return
        other_owners = [owner.name for owner in owners if owner is not host and owner.configuration]
        other_owners += self._switching.address_owners.get(address, ())
        if other_owners:
            raise _Undeliverable(f"{host.name} and {other_owners[0]} both have the address {address}")

    # --- layer 2 --------------------------------------------------------------------------------------------

    def _cross(
        self, sender: Host, out_interface: str, receiver: Host, in_interface: str, source: Address
    ) -> _Path:
        """Return the path between two interfaces in one broadcast domain."""
        self._check_direct_cables(sender, out_interface, receiver)
        starts, ends = self._entries(sender, out_interface), self._entries(receiver, in_interface)
        for start, end in product(starts, ends):
            between = self._switching.path(start.segment, end.segment)
            # The switches see only the outer tag, so any inner tags must be equal.
            has_same_inner_tags = start.exit.tags[1:] == end.exit.tags[1:]
            if between is None or not has_same_inner_tags:
                continue
            ports = (start.port, *between, end.port)
            limits = (
                *_host_limits(sender, out_interface, start.exit),
                *[MtuLimit(port.mtu, port.narrowest_title, port.may_have_larger_mtu) for port in ports],
                *reversed(_host_limits(receiver, in_interface, end.exit)),
            )
            weakness = self._weakness(sender.name, start.exit, start.segment)
            weakness = weakness or self._weakness(receiver.name, end.exit, end.segment)
            return _Path(
                source=source,
                interfaces=(out_interface, in_interface),
                ports=ports,
                limits=limits,
                weakness=weakness,
                hops=(
                    *self._uplink_hops(sender, out_interface, start, is_sender=True),
                    *[PortHop(port=port, vlan=start.segment.vlan) for port in between],
                    *self._uplink_hops(receiver, in_interface, end, is_sender=False),
                ),
            )

        # There is no path. The first uplink of each host explains why.
        near, far = starts[0], ends[0]
        if near.segment.vlan == far.segment.vlan:
            reason = describe_missing_link(self._switching, near.segment, far.segment)
        else:
            receiver_place = _describe_place(receiver.name, in_interface, far.port, far.segment)
            sender_place = _describe_place(sender.name, out_interface, near.port, near.segment)
            reason = f"{receiver_place}, but {sender_place}"
        raise _Undeliverable(reason, is_guess=near.port.is_guess or far.port.is_guess)

    def _uplink_hops(
        self, host: Host, interface: str, entry: _Entry, *, is_sender: bool
    ) -> Iterator[HostHop | PortHop]:
        """Yield the cards of an uplink that have a carrier, and their ports."""
        layers = (interface, *entry.exit.layers)
        carriers = self._switching.carriers(host.name, entry.exit.uplink)
        # All members of a LAG carry traffic, and they have the same port.
        has_backup = any(port.key != entry.port.key for _, port in carriers)
        bond = host.device.lags.get(entry.exit.uplink.name)
        has_primary = bond is not None and "primary" in bond.settings
        for card, port in carriers:
            # Without a primary member, the files do not show which one is active.
            is_standby = port.key != entry.port.key or (has_backup and not has_primary)
            vlan = port.vlan(outer_tag(entry.exit)) or entry.segment.vlan
            yield HostHop(card=card, layers=layers, tag=outer_tag(entry.exit), is_standby=is_standby)
            yield PortHop(port=port, vlan=vlan, sender=interface if is_sender else "", is_standby=is_standby)

    def _check_direct_cables(self, sender: Host, interface: str, receiver: Host) -> None:
        """Require that an interface in a mesh leads to the receiver, or to a host that bridges the mesh."""
        far_cards = self._far_cards(sender, interface)
        peer_hosts = [far_card.host for far_card in far_cards if far_card is not None]
        has_only_direct_cables = bool(peer_hosts) and len(peer_hosts) == len(far_cards)
        if not has_only_direct_cables or receiver.name in peer_hosts or sender.meshed_bridges:
            return
        reason = (
            f"{sender.name} sends packets for {receiver.name} through {interface}, "
            f"which leads to {peer_hosts[0]}"
        )
        raise _Undeliverable(reason)

    def _entries(self, host: Host, interface: str) -> list[_Entry]:
        """Return the places at which the frames of an interface enter the switches."""
        entries = []
        # If no uplink works, the failure of the last uplink is reported.
        failure = _Undeliverable(f"{interface} of {host.name} leads to no network card")
        for uplink_path in host.exits[interface]:
            result = self._entry(host, interface, uplink_path)
            if isinstance(result, _Undeliverable):
                failure = result
            else:
                entries.append(result)
        if not entries:
            raise failure
        return entries

    def _entry(self, host: Host, interface: str, uplink_path: Exit) -> _Entry | _Undeliverable:
        """Return the place at which the frames on one uplink enter the switches, or why they do not."""
        uses_tunnel = any(host.tracer.interfaces[name].kind in TUNNELS for name in uplink_path.layers)
        if uses_tunnel:
            return _Undeliverable(f"{interface} of {host.name} uses a tunnel", health=Health.UNKNOWN)
        carriers = self._switching.carriers(host.name, uplink_path.uplink)
        if not carriers:
            card = Card(host.name, uplink_path.uplink.cards[0])
            return _Undeliverable(f"{card.name} of {host.name} is down: {self._switching.dark[card]}")
        _, port = carriers[0]  # the active card
        segment = port.segment(outer_tag(uplink_path))
        if segment is None:
            return _Undeliverable(_rejection(host.name, uplink_path, port), is_guess=port.is_guess)
        return _Entry(exit=uplink_path, port=port, segment=segment)

    def _weakness(self, host: str, uplink_path: Exit, active_segment: Segment) -> str:
        """Describe a member of a bond that could not take over, or return an empty string."""
        uplink = uplink_path.uplink
        carriers = self._switching.carriers(host, uplink)
        _, active_port = carriers[0]
        port_by_card = dict(carriers)
        for name in uplink.cards:
            card = Card(host, name)
            if card not in port_by_card:
                return f"{name} of {host} is down: {self._switching.dark[card]}"
            port = port_by_card[card]
            detour = self._detour(port, outer_tag(uplink_path), active_segment)
            if detour is None:
                problem = describe_failed_detour(
                    self._switching, port, outer_tag(uplink_path), active_segment
                )
                return f"{name} of {host} cannot take over: {problem}"
            is_outside_lag = port.key != active_port.key and not port.is_guess
            if uplink.bundling is Bundling.LACP and is_outside_lag:
                return f"{uplink.name} of {host} does not use {name}: {port.title} is not in its LAG"
            narrowest = min((port, *detour), key=lambda each: each.mtu)
            if narrowest.mtu < min(active_port.mtu, uplink_path.mtu):
                problem = f"{narrowest.narrowest_title} has an MTU of {narrowest.mtu}"
                return f"{name} of {host} cannot take over: {problem}"
        return ""

    def _detour(self, port: ActivePort, tag: int | None, segment: Segment) -> Sequence[ActivePort] | None:
        """Return the ports between a segment and the frames that enter a port, or None without a path."""
        entered = port.segment(tag)
        return None if entered is None else self._switching.path(segment, entered)


def _host_limits(host: Host, interface: str, uplink_path: Exit) -> list[MtuLimit]:
    """Return the MTU of an interface, and the smallest MTU below it."""
    place = f"{interface} of {host.name}"
    stand_in = "" if host.configuration else host.name
    return [
        MtuLimit(host.tracer.mtu(interface), place, stand_in=stand_in),
        MtuLimit(uplink_path.mtu, f"an interface below {place}", stand_in=stand_in),
    ]


def _joined(to_router: _Path, from_router: _Path) -> _Path:
    """Return the whole path through a router."""
    departure_interface, _ = to_router.interfaces
    _, arrival_interface = from_router.interfaces
    # A router reports a packet that is too large, so only the links of the sender limit the size.
    return replace(
        to_router,
        interfaces=(departure_interface, arrival_interface),
        ports=(*to_router.ports, *from_router.ports),
        weakness=to_router.weakness or from_router.weakness,
        hops=(*to_router.hops, *from_router.hops),
    )


def _mark_routed(hops: Sequence[HostHop | PortHop], direction: str) -> Iterator[HostHop | PortHop]:
    for hop in hops:
        yield replace(hop, routed=direction) if isinstance(hop, PortHop) else hop


def _as_route(connection: Connection, path: _Path, packet: Packet) -> TracedRoute:
    size = min(limit.mtu for limit in path.limits)
    if connection.size:
        size = min(size, connection.size)
    return TracedRoute(packet=packet, hops=path.hops, size=size)


def _rejection(host: str, uplink_path: Exit, port: ActivePort) -> str:
    """Explain why a switch port drops the frames of a host's uplink."""
    if port.fault:
        return port.fault
    vlan = outer_tag(uplink_path)
    frames = f"VLAN {vlan} with a tag" if vlan else "untagged frames in an active VLAN"
    title = port.title_lacking(vlan or port.untagged)
    return f"{title} does not forward {frames}, as {uplink_path.uplink.name} of {host} requires"


def _describe_place(host: str, interface: str, port: ActivePort, segment: Segment) -> str:
    """Describe the port and the VLAN of an interface. The untagged VLAN of an unknown port is not named."""
    place = f"{port.title}, {port.location}" if port.location else port.title
    is_port_unknown = port.is_guess and not port.location
    if is_port_unknown and segment.vlan == port.untagged:
        return f"{interface} of {host} is untagged on {place}"
    return f"{interface} of {host} is in VLAN {segment.vlan} ({place})"


def _check_access_lists(path: _Path, packet: Packet) -> None:
    """Require that no access list drops a packet on its path."""
    for port, acl in _access_lists(path):
        if denies_packet(acl.entries, packet):
            title = port.title_on(acl.switch)
            reason = f"the access list {acl.name} of {title} denies {describe_packet(packet)}"
            if packet.destination.is_multicast:
                reason += f" to {packet.destination}"
            raise _Undeliverable(reason, is_guess=port.is_guess)


def _access_lists(path: _Path) -> Iterator[tuple[ActivePort, AccessList]]:
    for ingress, egress in _hops(path.ports):
        for port, acls in ((ingress, ingress.acls_in), (egress, egress.acls_out)):
            for acl in acls:
                yield port, acl


def _check_protection(path: _Path) -> None:
    """Require that no switch on a path would have to forward between two protected ports."""
    for ingress, egress in _hops(path.ports):
        if ingress.is_protected and egress.is_protected:
            raise _Undeliverable(f"{ingress.title} and {egress.title} are both protected ports")


def _hops(ports: Sequence[ActivePort]) -> Iterator[tuple[ActivePort, ActivePort]]:
    """Yield the ingress and the egress port of each switch."""
    return zip(ports[::2], ports[1::2], strict=False)


def _any_service_outcome(
    connection: Connection, forward_path: _Path, return_path: _Path
) -> ConnectionOutcome:
    packet = first_packet(connection, forward_path.source)
    for port, acl in _access_lists(forward_path):
        if denies_addresses(acl.entries, packet):
            title = port.title_on(acl.switch)
            reason = f"the access list {acl.name} of {title} denies all packets to {packet.destination}"
            raise _Undeliverable(reason, is_guess=port.is_guess)
    return _unfiltered_outcome(connection, forward_path, return_path)


def _unfiltered_outcome(connection: Connection, forward_path: _Path, return_path: _Path) -> ConnectionOutcome:
    """Return the outcome of the worse direction of a connection that no filter drops."""
    forward, backward = _size_outcome(connection, forward_path), _size_outcome(connection, return_path)
    return backward if backward.health.rank > forward.health.rank else forward


def _size_outcome(connection: Connection, path: _Path) -> ConnectionOutcome:
    """Compare the packet size with the MTUs of a path that delivers small packets, and check its bonds."""
    outcome = size_outcome(connection, path.limits)
    if outcome.health is Health.BROKEN:
        return replace(outcome, is_guess=path.is_guess)
    if outcome.health is Health.HEALTHY and path.weakness:
        return ConnectionOutcome(Health.DEGRADED, path.weakness, is_guess=path.is_guess, mtu=outcome.mtu)
    return outcome
