"""Decide whether the nodes reach the gateways of their routes.

A gateway that is not in the input stays where it is in OLD: behind a port of the broadcast domain that most
of its users share. It keeps its cable and its VLAN tag.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from ipaddress import IPv4Network
from typing import NamedTuple

from _mcast.config.link_rules import Segment
from _mcast.net.wire.membership import Address
from _mcast.scenario.values import LARGEST_MTU
from _mcast_site.ingest.configs.linux.static_routes import allows_remote_gateway
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.ingest.site_network.wiring import STAND_IN
from ..assessment import Assessment
from ..delivery import ConnectionOutcome, Health
from ..filters.remote_access import remote_access
from ..switching import outer_tag
from .edge_ports import EdgePorts
from .subnets import configured_hosts, configured_nodes, is_internal

_DEFAULT_ROUTE = IPv4Network("0.0.0.0/0")
_DESCRIBE_PORT = 'add "gateway" to the description of the port that leads to the gateway, in OLD and NEW'
_DESCRIBE_TRUNK = 'keep the VLAN, or describe the trunk as "downlink" in OLD if the gateway is not behind it'


class PacketSize(NamedTuple):
    """The largest packet that a node sends, and the largest that fits its worst and best possible path.

    A bond may use any member, so its worst member determines both limits.
    """

    sent: int
    narrowest: int
    widest: int


class Gateways:
    """Evaluates the gateways of the ``current`` state, which may be OLD itself."""

    def __init__(self, old: Assessment, current: Assessment) -> None:
        self._old, self._current = old, current
        self._old_edges, self._edges = EdgePorts(old.state), EdgePorts(current.state)

    def outcomes(self) -> Iterator[tuple[str, Address, ConnectionOutcome]]:
        """Yield each node with each of its gateways, and the result. A healthy result may be a guess."""
        for host in configured_nodes(self._current.state):
            interfaces = _gateway_interfaces(host)
            for gateway in dict.fromkeys(route.gateway for route in host.device.routes):
                if gateway is None or host.find(gateway):
                    continue
                if gateway in interfaces:
                    yield host.name, gateway, self.evaluate(host, interfaces[gateway], gateway)
                elif not host.has_unknown_address and not gateway.is_link_local:
                    reason = f"no active interface of {host.name} is in the subnet of {gateway}"
                    yield host.name, gateway, ConnectionOutcome(Health.BROKEN, reason)
            if missing := self._missing_default_gateway(host):
                reason = f"{host.name} has no default route through a gateway"
                yield host.name, missing, ConnectionOutcome(Health.BROKEN, reason)

    def _missing_default_gateway(self, host: Host) -> Address | None:
        """Return the default gateway that a node loses, or that all members except a joining node have."""
        if host.has_unknown_address or _default_gateways(host):
            return None
        if host.name not in self._old.state.running:
            by_peer = [set(_default_gateways(peer)) for peer in configured_nodes(self._old.state)]
            return min(set.intersection(*by_peer), key=int, default=None) if by_peer else None
        old_host = self._old.state.hosts[host.name]
        if old_host.configuration is None:
            return None
        usable = _gateway_interfaces(old_host)
        return next((gateway for gateway in _default_gateways(old_host) if gateway in usable), None)

    def why_lease_is_uncertain(self, host: Host, interface: str, old_name: str) -> str:
        """Return why an interface may lose its DHCP server, which is located like a gateway, if it may."""
        entry = self._current.tracer.entrance(host, interface)
        old_host = self._old.state.hosts.get(host.name)
        if old_host is None or old_name not in old_host.exits:
            switching = self._current.state.switching
            has_port = any(switching.carriers(host.name, path.uplink) for path in host.exits[interface])
            return entry.failure.reason if has_port else ""
        old_domain = self._old.state.switching.domain(self._old.tracer.entrance(old_host, old_name).segments)
        if not old_domain:
            return ""
        if not entry.segments:
            return entry.failure.reason
        # A switch with an address in the VLAN may be the server or its relay.
        if lost := _switch_addresses(self._old, old_domain) - _switch_addresses(
            self._current, entry.segments
        ):
            return f"{entry.description}, but does not reach {min(lost)}"
        outcome = self._reach_old_place(entry.segments, old_domain)
        return f"{entry.description}, but {outcome.reason}" if outcome.reason else ""

    def packet_sizes(self) -> Iterator[tuple[tuple[str, Address], PacketSize]]:
        """Yield each node and gateway, with the size of the packets between them."""
        for host in configured_nodes(self._current.state):
            for gateway, interface in _gateway_interfaces(host).items():
                if not self._current.tracer.entrance(host, interface).segments:
                    continue
                by_card = list(self._limits_by_card(host, interface, gateway))
                narrowest, widest = min(map(min, by_card)), min(map(max, by_card))
                yield (host.name, gateway), PacketSize(host.tracer.mtu(interface), narrowest, widest)

    def _limits_by_card(self, host: Host, interface: str, gateway: Address) -> Iterator[list[int]]:
        """Yield the MTUs of the possible paths to a gateway, for each card below an interface."""
        for path in host.exits[interface]:
            for _, port in self._current.state.switching.carriers(host.name, path.uplink):
                if (segment := port.segment(outer_tag(path))) is not None:
                    first_hop = min(host.tracer.mtu(interface), path.mtu, port.mtu)
                    yield [min(first_hop, mtu) for mtu in self._path_mtus(segment, gateway)] or [first_hop]

    def _path_mtus(self, start: Segment, gateway: Address) -> Iterator[int]:
        """Yield the MTU of the path to each place at which a gateway may be."""
        ends: list[tuple[Segment | None, int]] = []
        for segments in _owners(self._current, gateway).values():
            ends += [(segment, LARGEST_MTU) for segment in segments]
        if not ends:
            edges = self._edges.reached_from([start])
            ends = [(port.segment(tag), port.mtu) for port, tag in self._edges.upstream(edges) or edges]
        for end, mtu in ends:
            if end is not None and (ports := self._current.state.switching.path(start, end)) is not None:
                yield min([mtu, *(port.mtu for port in ports)])

    def evaluate(self, host: Host, interface: str, gateway: Address) -> ConnectionOutcome:
        """Return whether an interface of a node reaches a gateway."""
        if is_internal(host, interface):
            return ConnectionOutcome()  # The gateway is a guest of the node.
        entry = self._current.tracer.entrance(host, interface)
        if not entry.segments:
            return entry.failure
        fault = (
            self._address_fault(host, interface, gateway)
            or self._peer_mismatch(host, gateway)
            or self._competing_default(host, interface, gateway)
            or self._excluding_subnet(host, gateway)
        )
        if fault:
            return ConnectionOutcome(Health.BROKEN, fault)
        owners = _owners(self._current, gateway)
        if owners:
            outcome = self._reach_owner(entry.segments, owners)
        elif old_owners := _owners(self._old, gateway):
            outcome = ConnectionOutcome(
                Health.BROKEN, f"{min(old_owners)} no longer has this address in a VLAN"
            )
        elif old_domains := self._old_domains(gateway):
            results = [self._reach_old_place(entry.segments, domain) for domain in old_domains]
            outcome = min(results, key=lambda result: result.health.rank)
        else:
            outcome = self._reach_new_gateway(entry.segments)
        if outcome.health is Health.HEALTHY:
            return self._new_filter_fault(host.name, gateway) or outcome
        return replace(outcome, reason=f"{entry.description}, but {outcome.reason}", is_guess=entry.is_guess)

    def _new_filter_fault(self, node: str, gateway: Address) -> ConnectionOutcome | None:
        """Return the effect of a filter that begins to isolate a node. An isolation in OLD is deliberate."""
        if self._current is self._old:
            return None
        outcome = remote_access(self._current, node, gateway)
        if outcome.health is Health.HEALTHY:
            return None
        old_hosts = configured_nodes(self._old.state)
        # A joining node is compared with the members.
        for host in [host for host in old_hosts if host.name == node] or old_hosts:
            for old_gateway in _default_gateways(host):
                if remote_access(self._old, host.name, old_gateway).health.rank >= outcome.health.rank:
                    return None
        return outcome

    def _address_fault(self, host: Host, interface: str, gateway: Address) -> str:
        """Return why a gateway cannot reply, if so. ifupdown accepts a gateway outside the subnet."""
        addresses = [own.value for own in host.addresses if own.interface == interface]
        addresses = [own for own in addresses if own.version == gateway.version]
        for subnet in (own.network for own in addresses):
            has_broadcast = isinstance(subnet, IPv4Network) and subnet.prefixlen < subnet.max_prefixlen - 1
            if has_broadcast and gateway == subnet.broadcast_address:
                return f"the gateway of {host.name} is the broadcast address of {subnet}"
        is_near = any(gateway in own.network or own.network.num_addresses == 1 for own in addresses)
        if is_near or gateway.is_link_local:
            return ""
        old_host = self._old.state.hosts.get(host.name)
        keeps_addresses = old_host is not None and set(addresses) <= {own.value for own in old_host.addresses}
        if old_host is not None and gateway in _gateway_interfaces(old_host):
            is_plausible = keeps_addresses
        elif _owners(self._current, gateway) or self._old_domains(gateway):
            is_plausible = keeps_addresses and _expects_remote_gateway(host, gateway)
        else:
            is_plausible = _expects_remote_gateway(host, gateway)
        return "" if is_plausible else f"{interface} of {host.name} is not in the gateway's subnet"

    def _peer_mismatch(self, host: Host, gateway: Address) -> str:
        """Describe a new default gateway that no switch has, if the rest of its subnet agrees on another."""
        state = self._current.state
        is_known = gateway in state.switching.address_owners or self._old_domains(gateway)
        if is_known or _owners(self._old, gateway).keys() - state.running.keys():
            return ""
        users: Counter[Address] = Counter()
        for peer in configured_nodes(state):
            subnets = [own.value.network for own in peer.addresses if gateway in own.value.network]
            if peer is not host and subnets:
                users.update(other for other in _default_gateways(peer) if other in subnets[0])
        if _default_gateways(host) != [gateway] or gateway in users or len(users) != 1:
            return ""
        (usual,) = users
        return f"only {host.name} uses this gateway, which no switch has; the other nodes use {usual}"

    def _competing_default(self, host: Host, interface: str, gateway: Address) -> str:
        """Describe an unknown, new default gateway with the same metric as that of another interface."""
        if _owners(self._current, gateway) or self._old_domains(gateway):
            return ""
        defaults = [route for route in host.routes if route.destination == _DEFAULT_ROUTE]
        metrics = {route.metric for route in defaults if route.gateway == gateway}
        for route in defaults:
            is_rival = route.interface != interface and route.metric in metrics
            if is_rival and route.gateway is not None and self._old_domains(route.gateway):
                return f"{host.name} already has a default route with the same metric, via {route.gateway}"
        return ""

    def _excluding_subnet(self, host: Host, gateway: Address) -> str:
        """Describe the switch that has a gateway's address, if it has no subnet for the replies to a node."""
        switching = self._current.state.switching
        owners = switching.address_owners.get(gateway, ())
        subnets = [own.address.network for own in switching.vlan_interfaces if own.switch in owners]
        sources = [own.value.ip for own in host.addresses if gateway in own.value.network]
        if not sources or not any(gateway in subnet for subnet in subnets):
            return ""
        if any(sources[0] in subnet for subnet in subnets):
            return ""
        return f"no subnet of {min(owners)} contains the address {sources[0]} of {host.name}"

    def _reach_owner(
        self, segments: Sequence[Segment], owners: dict[str, list[Segment]]
    ) -> ConnectionOutcome:
        """Evaluate a gateway that is in the input. One of the routers that share an address is enough."""
        domain = self._current.state.switching.domain(segments)
        problem = f"the gateway's interface on {min(owners)} is down"
        for name, places in owners.items():
            if not domain.isdisjoint(places):
                return ConnectionOutcome()
            if places:
                problem = f"does not reach the gateway on {name} in VLAN {places[0].vlan}"
        return ConnectionOutcome(Health.BROKEN, problem)

    def _old_domains(self, gateway: Address) -> list[frozenset[Segment]]:
        """Return the broadcast domains from which most nodes use a gateway in OLD."""
        users = self._old_users.get(gateway, Counter())
        return [domain for domain, count in users.items() if count == max(users.values())]

    @cached_property
    def _old_users(self) -> dict[Address, Counter[frozenset[Segment]]]:
        """The number of nodes that use each gateway from each broadcast domain in OLD."""
        users: dict[Address, Counter[frozenset[Segment]]] = {}
        for host in configured_nodes(self._old.state):
            for gateway, interface in _gateway_interfaces(host).items():
                if interface and (segments := self._old.tracer.entrance(host, interface).segments):
                    users.setdefault(gateway, Counter())[self._old.state.switching.domain(segments)] += 1
        return users

    def _reach_old_place(
        self, segments: Sequence[Segment], old_domain: frozenset[Segment]
    ) -> ConnectionOutcome:
        """Evaluate a gateway that is behind one of the ports of a broadcast domain of OLD."""
        state = self._current.state
        domain = state.switching.domain(segments)
        edges = self._old_edges.reached_from(old_domain)
        if not edges and domain.isdisjoint(old_domain):
            return ConnectionOutcome(
                Health.UNKNOWN, "the input does not show that the gateway follows it there"
            )
        described = self._old_edges.upstream(edges) or self._edges.upstream(edges)
        candidates = described or edges
        unreachable = [edge for edge in edges if domain.isdisjoint(edge.segments(state))]
        lost = [edge for edge in candidates if edge in unreachable]
        trunks = list(filter(self._old_edges.may_be_uplink, unreachable))
        if not lost and trunks and all(edge.tag is None for edge in described):
            # An access port may lead to a server with such a name, or to a router's management port.
            problem = f"does not reach the switch behind {trunks[0].port.title}, where the gateway may be"
            return ConnectionOutcome(Health.UNKNOWN, problem, remedy=_DESCRIBE_TRUNK)
        if not lost:
            # Only the descriptions show that the gateway is not behind any other lost port.
            return ConnectionOutcome(is_guess=bool(unreachable))
        problem = f"does not reach the devices behind {lost[0].port.title}"
        # The gateway may move together with a port that the change adds to the domain.
        upstream = self._edges.upstream(self._edges.reached_from(segments))
        if not domain.isdisjoint(old_domain):  # The node stays in its VLAN, so the gateway keeps its tag.
            lost_ports = {edge.port.key for edge in lost}
            upstream = [edge for edge in upstream if edge.port.key not in lost_ports]
        has_new_port = any(edge.segments(self._old.state) != edge.segments(state) for edge in upstream)
        if has_new_port or len(lost) < len(candidates):
            remedy = "" if described or has_new_port else _DESCRIBE_PORT
            return ConnectionOutcome(
                Health.UNKNOWN, f"{problem}, which may include the gateway", remedy=remedy
            )
        return ConnectionOutcome(Health.BROKEN, f"{problem}, where the gateway is today")

    def _reach_new_gateway(self, segments: Sequence[Segment]) -> ConnectionOutcome:
        """Evaluate a gateway that no node uses in OLD, and that no device in the input has."""
        state = self._current.state
        is_on_unknown_switch = any(place.switch == STAND_IN for place in state.switching.domain(segments))
        if is_on_unknown_switch or self._edges.reached_from(segments):
            return ConnectionOutcome(Health.UNKNOWN, "the input does not show that the new gateway is there")
        return ConnectionOutcome(
            Health.BROKEN, "no known device has the new gateway's address, and no port leads to another"
        )


def _gateway_interfaces(host: Host) -> dict[Address, str]:
    return {route.gateway: route.interface for route in host.routes if route.gateway is not None}


def _default_gateways(host: Host) -> list[Address]:
    """Return the configured IPv4 default gateways. An IPv6 host may also learn its gateway from a router."""
    gateways = [route.gateway for route in host.device.routes if route.destination == _DEFAULT_ROUTE]
    return [gateway for gateway in gateways if gateway is not None and not host.find(gateway)]


def _expects_remote_gateway(host: Host, gateway: Address) -> bool:
    """Return whether a setting, a route or an unknown address may put a gateway on a host's link."""
    has_route = any(route.gateway is None and gateway in route.destination for route in host.routes)
    has_setting = host.configuration is not None and allows_remote_gateway(host.configuration.coverage)
    return has_route or has_setting or host.has_unknown_address


def _switch_addresses(assessment: Assessment, segments: Iterable[Segment]) -> set[str]:
    """Describe the addresses that the switches have in the broadcast domain of some segments."""
    switching = assessment.state.switching
    domain = switching.domain(segments)
    return {f"{own.address.ip} of {own.switch}" for own in switching.vlan_interfaces if own.segment in domain}


def _owners(assessment: Assessment, gateway: Address) -> dict[str, list[Segment]]:
    """Return the switches and hosts that have a gateway's address, with the segments of that address."""
    switching = assessment.state.switching
    owners: dict[str, list[Segment]] = {}
    for interface in switching.vlan_interfaces:
        # The address may be on a separate VRRP interface, so the subnet identifies the VLAN.
        has_address = interface.switch in switching.address_owners.get(gateway, ())
        if has_address and gateway in interface.address.network:
            segments = owners.setdefault(interface.switch, [])
            if interface.segment is not None:
                segments.append(interface.segment)
    for host in configured_hosts(assessment.state):
        if own := host.find(gateway):
            owners[host.name] = list(assessment.tracer.entrance(host, own.interface).segments)
    return owners
