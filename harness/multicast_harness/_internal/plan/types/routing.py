"""Multicast forwarding between the router interfaces of a plan. ``plan_routes`` resolves the routes."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Network, IPv6Address

from multicast_harness._internal.net.wire.membership import Address

_LOCAL_NETWORK = IPv4Network("224.0.0.0/24")
_LINK_SCOPE = 2


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanRoute:
    """A static multicast route from one router interface to another.

    Interfaces are identified by their names in the plan. ``first`` and ``last`` are the inclusive group
    range. If they are None, the route matches all groups of both address families. Only datagrams with a TTL
    greater than ``ttl_threshold`` are forwarded.
    """

    came_in: str
    goes_out: str
    first: Address | None = None
    last: Address | None = None
    ttl_threshold: int = 1

    def includes(self, group: Address) -> bool:
        """Return whether the route covers ``group``."""
        if self.first is None or self.last is None:
            return True
        return group.version == self.first.version and int(self.first) <= int(group) <= int(self.last)

    def applies_to(self, version: int) -> bool:
        """Return whether the route covers any group of an IP version."""
        return self.first is None or self.first.version == version


def stays_on_link(group: Address) -> bool:
    """Return whether a group is never forwarded by routers, regardless of TTL.

    This includes the broadcast address, which a cluster can use in place of a group.
    """
    if isinstance(group, IPv4Address):
        return group in _LOCAL_NETWORK or not group.is_multicast
    return isinstance(group, IPv6Address) and group.packed[1] & 0x0F <= _LINK_SCOPE


class Routing:
    """The multicast routes of a plan, indexed by ingress interface."""

    def __init__(self, routes: Iterable[PlanRoute]) -> None:
        self._routes: dict[str, list[PlanRoute]] = {}
        for route in routes:
            self._routes.setdefault(route.came_in, []).append(route)

    def at(self, interface: str) -> Sequence[PlanRoute]:
        """Return the routes for an ingress interface, in file order."""
        return self._routes.get(interface, ())

    def exits(self, interface: str, group: Address, ttl: int) -> tuple[str, ...]:
        """Return the egress interfaces for a datagram to ``group`` that arrives with the given TTL."""
        return tuple(name for name, threshold in self.thresholds(interface, group).items() if ttl > threshold)

    def thresholds(self, interface: str, group: Address) -> dict[str, int]:
        """Return the egress interfaces for ``group``, each with the TTL that a datagram must exceed."""
        found: dict[str, int] = {}
        if stays_on_link(group):
            return found
        for route in self.at(interface):
            if route.includes(group):
                threshold = max(1, route.ttl_threshold)
                found[route.goes_out] = min(threshold, found.get(route.goes_out, threshold))
        return found
