"""Multicast forwarding between the router interfaces of a plan. ``plan_routes`` resolves the routes."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from enum import Enum
from ipaddress import IPv4Address, IPv4Network, IPv6Address

from _mcast.net.protocols.effects import SnoopingTable, SourceFilter, TableChange
from _mcast.net.wire.membership import Address
from .optional import optional

_LOCAL_NETWORK = IPv4Network("224.0.0.0/24")
_LINK_SCOPE = 2


class Forwarding(Enum):
    """Whether a route needs a member behind its egress interface."""

    STATIC = "static"
    MEMBERS = "members"
    ASSUMED_STATIC = "assumed-static"
    """The route needs no member, but a pass that depends on this has an assumption."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanRoute:
    """A multicast route from one router interface to another.

    Interfaces are identified by their names in the plan. ``first`` and ``last`` are the inclusive group
    range. If they are None, the route matches all groups of both address families. Only datagrams with a TTL
    greater than ``ttl_threshold`` are forwarded.
    """

    came_in: str
    goes_out: str
    first: Address | None = None
    last: Address | None = None
    ttl_threshold: int = 1
    forwarding: Forwarding = optional(Forwarding.STATIC)  # noqa: RUF009  a field with an immutable default
    downstream: tuple[str, ...] = optional(())
    """The interfaces of other routers in the egress network whose joins the route follows."""
    has_assumed_version: bool = optional(False)
    """Whether the egress interface of an assumed static route uses IGMPv2 only because it is the default."""
    reports_on: str = optional("")
    """The upstream interface of a proxy, if the egress interface is one of its downstream interfaces."""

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
    """The multicast routes of a plan, indexed by ingress interface, and the members that they follow."""

    def __init__(self, routes: Iterable[PlanRoute]) -> None:
        self._routes: dict[str, list[PlanRoute]] = {}
        self._members: dict[tuple[str, Address | None], SourceFilter] = {}
        self._elected: set[tuple[str, int]] = set()
        """The downstream interfaces on which a proxy is the querier, each with the IP version."""
        for route in routes:
            self._routes.setdefault(route.came_in, []).append(route)

    def update_members(self, interface: str, change: TableChange) -> None:
        """Apply a change in the membership table or the querier election of an egress interface."""
        if change.table is SnoopingTable.QUERIER:
            assert change.address is not None
            is_elected = change.present and not change.port
            (self._elected.add if is_elected else self._elected.discard)((interface, change.address.version))
        elif change.present:
            self._members[interface, change.group] = change.filter
        else:
            self._members.pop((interface, change.group), None)

    def has_member(self, interface: str, group: Address, sources: Iterable[Address]) -> bool:
        """Return whether an egress interface has a membership of a group that covers all given sources."""
        wanted = self._members.get((interface, group))
        return wanted is not None and all(map(wanted.passes, sources))

    def at(self, interface: str) -> Sequence[PlanRoute]:
        """Return the routes for an ingress interface, in file order."""
        return self._routes.get(interface, ())

    def exits(self, interface: str, group: Address, ttl: int) -> tuple[str, ...]:
        """Return the egress interfaces for a datagram to ``group`` that arrives with the given TTL."""
        return tuple(name for name, threshold in self.thresholds(interface, group).items() if ttl > threshold)

    def thresholds(self, interface: str, group: Address, source: Address | None = None) -> dict[str, int]:
        """Return the egress interfaces for ``group``, each with the TTL that a datagram must exceed."""
        found: dict[str, int] = {}
        if stays_on_link(group):
            return found
        for route in self.at(interface):
            is_wanted = route.forwarding is not Forwarding.MEMBERS or self._is_joined(route, group, source)
            if is_wanted and route.includes(group):
                threshold = max(1, route.ttl_threshold)
                found[route.goes_out] = min(threshold, found.get(route.goes_out, threshold))
        return found

    def _is_joined(self, route: PlanRoute, group: Address, source: Address | None) -> bool:
        """Return whether a host behind a route wants a source. The routes of one group form no loop."""
        if not route.includes(group):
            return False
        if route.reports_on and (route.goes_out, group.version) not in self._elected:
            return False  # RFC 4605 section 3
        if self.has_member(route.goes_out, group, () if source is None else (source,)):
            return True
        for interface in route.downstream:
            if any(self._is_joined(onward, group, source) for onward in self.at(interface)):
                return True
        return False


def proxy_upstreams(routes: Iterable[PlanRoute]) -> dict[str, str]:
    """Map each downstream interface of a proxy to the proxy's upstream interface."""
    return {route.goes_out: route.reports_on for route in routes if route.reports_on}


def following_interfaces(routes: Iterable[PlanRoute]) -> list[str]:
    """Return the egress interfaces of the routes that follow memberships."""
    return list(dict.fromkeys(route.goes_out for route in routes if route.forwarding is Forwarding.MEMBERS))
