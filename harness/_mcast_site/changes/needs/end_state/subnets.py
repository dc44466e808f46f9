"""Decide whether each address of a node is unique, and reaches the known devices in its subnet.

The services that use an address are unknown, so firewalls are not evaluated.
"""

from collections.abc import Iterator
from functools import cached_property
from ipaddress import IPv4Network, IPv6Network
from itertools import permutations
from typing import NamedTuple

from _mcast.net.wire.membership import Address
from _mcast_site.ingest.site_network.hosts import Host, OwnAddress
from ..assessment import Assessment
from ..delivery import Connection, ConnectionOutcome, Health
from ..state import SiteState, link_addresses


class AddressResult(NamedTuple):
    """One requirement of an address. ``subject`` identifies the requirement in both OLD and NEW.

    ``is_link`` is true if only a corosync link is known to depend on the requirement.
    """

    subject: str
    outcome: ConnectionOutcome
    is_link: bool = False


def configured_nodes(state: SiteState) -> list[Host]:
    """Return the members whose network files are in the input."""
    return [state.hosts[node] for node in state.running if state.hosts[node].configuration]


def configured_hosts(state: SiteState) -> list[Host]:
    """Return the hosts with network files, except for the nodes that are members only in another version."""
    others = [host for host in state.hosts.values() if host.name not in state.setting.nodes]
    return configured_nodes(state) + [host for host in others if host.configuration]


def is_in_node_subnet(state: SiteState, address: Address) -> bool:
    """Return whether an address is in a subnet of any member."""
    return any(address in own.value.network for node in state.running for own in state.hosts[node].addresses)


def is_internal(host: Host, interface: str) -> bool:
    """Return whether an interface is above no network card, like a loopback or a bridge for guests only."""
    if host.exits[interface]:
        return False
    # A card may be below the interface, although a bridge filters its VLAN.
    _, *lower = host.device.network.stack(host.tracer.interfaces[interface])
    return all(layer.kind for layer in lower)


class Subnets:
    """Evaluates the addresses of the ``current`` state, which may be OLD itself."""

    def __init__(self, old: Assessment, current: Assessment) -> None:
        self._old, self._state, self._tracer = old, current.state, current.tracer
        self._addresses: list[tuple[Host, OwnAddress]] = []
        for host in configured_hosts(self._state):
            self._addresses += [(host, own) for own in host.addresses if self._is_external(host, own)]
        self.of_nodes = [(host, own) for host, own in self._addresses if host.name in self._state.running]

    def _is_external(self, host: Host, address: OwnAddress) -> bool:
        """Return whether an address is meant for other hosts. It may have lost its card in the change."""
        if not is_internal(host, address.interface):
            return True
        old_host = self._old.state.hosts.get(host.name, host)
        before = old_host.find(address.value.ip)
        return before is not None and not is_internal(old_host, before.interface)

    def connections(self, host: Host, address: OwnAddress) -> Iterator[Connection]:
        """Yield a connection to each address of another host that is in the subnet, as either end sees it."""
        own = address.value
        for peer, (_, other) in self._addresses:
            is_neighbour = other.ip in own.network or own.ip in other.network
            if peer is not host and other.ip != own.ip and is_neighbour:
                yield Connection(
                    sender=host.name,
                    receiver=peer.name,
                    source=own.ip,
                    destination=other.ip,
                    needs_equal_mtus=peer.name in self._state.running,
                )

    def expected_subnet(self, host: Host, address: OwnAddress) -> IPv4Network | IPv6Network | None:
        """Return the subnet of the other nodes for which a new, lone address was probably meant, or None."""
        if not self._is_new(host, address) or not self._is_alone(host, address):
            return None
        for peer, other in self.of_nodes:
            subnet = other.value.network
            if subnet.version != address.value.version or any(
                own.value.ip in subnet for own in host.addresses
            ):
                continue
            has_same_interface = other.interface == address.interface
            if self._is_alone(peer, other):
                # If one of two nodes has a mistyped address, both addresses are alone.
                if has_same_interface and len(self._state.running) == 2:
                    return subnet
            elif has_same_interface or self._is_new(peer, other):
                return subnet
        return None

    def _is_new(self, host: Host, address: OwnAddress) -> bool:
        old_host = self._old.state.hosts.get(host.name)
        return old_host is None or old_host.find(address.value.ip) is None

    def _is_alone(self, host: Host, address: OwnAddress) -> bool:
        """Return whether the subnet of an address has room for a peer or a gateway, but contains neither."""
        subnet = address.value.network
        has_gateway = any(route.gateway in subnet for route in host.routes if route.gateway)
        return subnet.num_addresses > 1 and not has_gateway and not any(self.connections(host, address))

    def results(self, host: Host, address: OwnAddress) -> Iterator[AddressResult]:
        """Yield the result of each requirement of a node's address."""
        yield AddressResult("uniqueness", self._tracer.uniqueness(host, address.value.ip))
        is_link = (
            address.value.ip in link_addresses(self._state.resolved_running(host.name), host.name).values()
        )
        # An address that moves to another interface must work there, even if it did not work in OLD.
        entry = self._tracer.entrance(host, address.interface)
        yield AddressResult(f"port of {address.interface}", entry.failure, is_link)
        peers = self._peer_outcomes(host, address)
        if peers and all(outcome.health is Health.BROKEN for outcome in peers.values()):
            yield AddressResult(f"any peer of {address.interface}", next(iter(peers.values())), is_link)
        for connection, outcome in peers.items():
            is_between_nodes = is_link and connection.receiver in self._state.running
            subject = str(connection.destination)
            yield AddressResult(subject, outcome, is_between_nodes)
            if not outcome.mtu:  # This is worse than a path on which only large packets are lost.
                yield AddressResult(f"small packets to {subject}", outcome, is_between_nodes)
        yield AddressResult("switches", self._reach_switches(host, address), is_link)

    def _peer_outcomes(self, host: Host, address: OwnAddress) -> dict[Connection, ConnectionOutcome]:
        """Trace the connections of an address. A new address is not blamed for a peer's existing fault."""
        outcomes = {each: self._reach(each) for each in self.connections(host, address)}
        if self._old.state is self._state:
            return outcomes
        return {each: outcome for each, outcome in outcomes.items() if not self._is_excused(each, outcome)}

    def _reach(self, connection: Connection) -> ConnectionOutcome:
        """Trace a connection. A peer must not depend on an unknown router because of its prefix length."""
        outcome = self._tracer.reach(connection)
        if outcome.health is not Health.UNKNOWN:
            return outcome
        ends = [
            own.value
            for _, own in self._addresses
            if own.value.ip in {connection.source, connection.destination}
        ]
        for own, other in permutations(ends, 2):
            # A host prefix is meant to be routed, unless the address had its peer's subnet in OLD.
            was_on_link = any(
                old.ip == own.ip and other.ip in old.network for _, (_, old) in self._before._addresses
            )
            if other.ip not in own.network and (own.network.num_addresses > 1 or was_on_link):
                return ConnectionOutcome(Health.BROKEN, f"the subnet of {own} excludes its peer {other}")
        return outcome

    @cached_property
    def _before(self) -> Subnets:
        return Subnets(self._old, self._old)

    def _is_excused(self, connection: Connection, outcome: ConnectionOutcome) -> bool:
        """Return whether one end is new and works with another peer, and the other end was as bad in OLD."""
        if outcome.health is Health.HEALTHY:
            return False
        assert connection.source is not None
        ends = (connection.sender, connection.source), (connection.receiver, connection.destination)
        before = self._before
        for new_end, old_end in permutations(ends):
            old_ranks = before._ranks(*old_end)
            was_faulty = bool(old_ranks) and min(old_ranks) >= outcome.health.rank
            if was_faulty and not before._ranks(*new_end) and Health.HEALTHY.rank in self._ranks(*new_end):
                return True
        return False

    def _ranks(self, name: str, ip: Address) -> list[int]:
        """Return the rank of the health of each connection from an address, if its host has that address."""
        host = self._state.hosts.get(name)
        if host is None or (address := host.find(ip)) is None:
            return []
        return [self._reach(each).health.rank for each in self.connections(host, address)]

    def _reach_switches(self, host: Host, address: OwnAddress) -> ConnectionOutcome:
        """Require that an address reaches one of the switches that have an address in its subnet."""
        switching = self._state.switching
        entry = self._tracer.entrance(host, address.interface)
        domain = switching.domain(entry.segments)
        outcome = entry.failure
        for interface in switching.vlan_interfaces:
            if not domain or interface.segment is None or interface.address.ip not in address.value.network:
                continue
            if interface.segment in domain:
                return ConnectionOutcome()
            place = f"{interface.address.ip} of {interface.switch} in VLAN {interface.segment.vlan}"
            reason = f"{entry.description}, but does not reach {place}"
            outcome = ConnectionOutcome(Health.BROKEN, reason, is_guess=entry.is_guess)
        return outcome
