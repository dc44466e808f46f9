"""Reuse the traced outcome of a connection in the other states of a rollout.

A step usually changes one host, so most connections have the same outcome as in the previous state. An
outcome is reused only if both of its hosts and everything between them are unchanged.

``_Endpoint`` and ``_Fabric`` must therefore hold all that ``Tracer`` reads from a state. The direct cables
are omitted, because each ``RolloutSetting`` has a separate cache.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple
from weakref import WeakKeyDictionary

from _mcast.net.wire.membership import Address
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.ingest.site_network.wiring import Card
from .delivery import Connection, ConnectionOutcome
from .state import ByIdentity, RolloutSetting, SiteState
from .switching import ActivePort, Leg, PortKey


class _CitedPort(NamedTuple):
    """A port and its legs. Equality of ports ignores the legs and their lines, but reasons cite them."""

    port: ActivePort
    legs: tuple[Leg, ...]


class _Endpoint(NamedTuple):
    """The part of a state that affects only the connections of one host.

    ``cards`` holds the port of each card, or the reason why the card has no carrier. ``owners`` holds all
    devices that have each address of the host.
    """

    host: Host
    firewall: ByIdentity[object]
    cards: dict[Card, _CitedPort | str]
    owners: list[list[object]]


class _Fabric(NamedTuple):
    """The part of a state that can affect any connection: the links between switches, and the routers."""

    trunk_ports: list[_CitedPort]
    blocked_vlans: set[tuple[PortKey, int]]
    routers: list[_Endpoint]


@dataclass(slots=True)
class _RolloutCache:
    """The distinct versions that the states of one rollout have had, and the outcomes for them.

    The key of an outcome begins with the numbers of the versions of the fabric, the sender and the receiver.
    """

    fabrics: list[_Fabric] = field(default_factory=list)
    endpoints: dict[str, list[_Endpoint]] = field(default_factory=dict)
    outcomes: dict[tuple[int, int, int, Connection], ConnectionOutcome] = field(default_factory=dict)


_CACHES: WeakKeyDictionary[RolloutSetting, _RolloutCache] = WeakKeyDictionary()


class OutcomeCache:
    """Looks up the outcomes of one state. ``trace`` computes an outcome that no similar state has."""

    def __init__(self, state: SiteState, trace: Callable[[Connection], ConnectionOutcome]) -> None:
        self._state, self._trace = state, trace
        self._cache = _CACHES.setdefault(state.setting, _RolloutCache())
        self._host_versions: dict[str, int] = {}

    def outcome(self, connection: Connection) -> ConnectionOutcome:
        """Return the outcome of a connection between two hosts that have power."""
        sender = self._host_version(connection.sender)
        receiver = self._host_version(connection.receiver)
        key = self._fabric_version, sender, receiver, connection
        outcome = self._cache.outcomes.get(key)
        if outcome is None:
            outcome = self._trace(connection)
            self._cache.outcomes[key] = outcome
        return outcome

    def _host_version(self, name: str) -> int:
        if name not in self._host_versions:
            known_versions = self._cache.endpoints.setdefault(name, [])
            self._host_versions[name] = _register_version(known_versions, self._endpoint(name))
        return self._host_versions[name]

    @cached_property
    def _fabric_version(self) -> int:
        state = self._state
        trunk_ports = []
        for near, far in state.switching.trunks:
            trunk_ports += [_CitedPort(near, near.legs), _CitedPort(far, far.legs)]
        # A VLAN that the port of a host blocks is already missing from that port.
        trunk_keys = {cited.port.key for cited in trunk_ports}
        blocked_vlans = {(key, vlan) for key, vlan in state.outage.blocked if key in trunk_keys}
        routers = [self._endpoint(name) for name, host in state.powered_hosts.items() if host.is_router]
        return _register_version(self._cache.fabrics, _Fabric(trunk_ports, blocked_vlans, routers))

    def _endpoint(self, name: str) -> _Endpoint:
        host, switching = self._state.powered_hosts[name], self._state.switching
        cards: dict[Card, _CitedPort | str] = {}
        for card, port in switching.port_of.items():
            if card.host == name:
                cards[card] = _CitedPort(port, port.legs)
        cards |= {card: reason for card, reason in switching.dark.items() if card.host == name}
        owners = [self._owners[address.value.ip] for address in host.addresses]
        return _Endpoint(
            host=host, firewall=ByIdentity(self._state.firewall(name)), cards=cards, owners=owners
        )

    @cached_property
    def _owners(self) -> dict[Address, list[object]]:
        """The hosts and the names of the switches that have each address."""
        owners: dict[Address, list[object]] = {}
        for host in self._state.powered_hosts.values():
            for address in host.addresses:
                owners.setdefault(address.value.ip, []).append(host)
        for ip, switches in self._state.switching.address_owners.items():
            owners.setdefault(ip, []).extend(switches)
        return owners


def _register_version[Version](known: list[Version], version: Version) -> int:
    """Return the position of a version among the known versions, to which a new version is added."""
    if version not in known:
        known.append(version)
    return known.index(version)
