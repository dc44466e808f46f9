"""The static routes, routing protocols and tunnel endpoints of a switch."""

from __future__ import annotations

from dataclasses import dataclass, field
from ipaddress import IPv4Address, IPv4Network
from typing import NamedTuple


class Destination(NamedTuple):
    """The prefix of a static route. ``table`` identifies its routing table within the switch."""

    table: str
    prefix: IPv4Network

    @property
    def is_default(self) -> bool:
        """Whether this is the destination of a default route."""
        return self.prefix.prefixlen == 0


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchRoute:
    """A static IPv4 route. Among the routes to one destination, those with the lowest ``rank`` are used."""

    destination: Destination
    next_hops: frozenset[IPv4Address]
    interface: str
    """The target of a route that has no next hop."""
    rank: tuple[int, int]
    """The administrative distance and the metric."""
    discards: bool
    is_enabled: bool


@dataclass(slots=True, kw_only=True)
class Routing:
    """The routing settings of a switch. The keys of ``routes`` identify the statements that define them."""

    routes: dict[str, SwitchRoute] = field(default_factory=dict)
    policy_hops: set[IPv4Address] = field(default_factory=set)
    """The next hops that the route maps set, regardless of the packets that they match."""
    protocols: set[str] = field(default_factory=set)
    advertised: set[IPv4Address] = field(default_factory=set)
    """The addresses of the networks and aggregates that the protocols announce."""
    peers: set[str] = field(default_factory=set)
    """The addresses of all next hops, neighbours and servers, which belong to other devices."""
    tunnel_sources: set[str] = field(default_factory=set)
    """The source interfaces of the VXLAN tunnels. They need not exist."""
    tunnel_peers: set[IPv4Address] = field(default_factory=set)
    """The remote tunnel endpoints, the routing neighbours and the rendezvous points."""
    filters_bridged_traffic: bool = False
    """Whether RouterOS passes the traffic within a VLAN through its IP firewall."""
