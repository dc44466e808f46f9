"""Routers with several interfaces, and the traffic that they forward between those interfaces.

As with nodes, each interface is a host in the plan: r1 is the first interface and r1.eth1 is another. A
router forwards unicast between all of its networks. It forwards multicast according to its routes and
decrements the TTL (RFC 1812 section 5.3.1). Link-local groups are never forwarded, regardless of TTL (RFC
5771 section 4, and RFC 4291 section 2.7 for IPv6). This module has no side effects.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from _mcast.net.wire.membership import Address
from _mcast.scenario.group_ranges import bounds
from _mcast.scenario.sections.network import Network, Router
from _mcast.scenario.sections.queriers import Querier
from _mcast.scenario.sections.routes import MulticastRoute
from ..resolve.device_names import interface_name
from ..resolve.names import ErrorCollector, Loc
from ..types.devices import PlanHost, PlanLink
from ..types.multicast_paths import find_domains
from ..types.routing import Forwarding, PlanRoute


@dataclass(frozen=True, slots=True, kw_only=True)
class RouterInterface:
    """A router interface as specified in the scenario file.

    ``entry`` is the router's definition, rewritten as if the router had only this interface.
    """

    name: str
    entry: Router
    loc: Loc
    interface: str = "eth0"
    node: str = ""


def list_router_interfaces(network: Network) -> tuple[RouterInterface, ...]:
    """Return the interfaces of all routers.

    The first interface of each router has the router's own name, and these interfaces are listed first.
    """
    first: list[RouterInterface] = []
    others: list[RouterInterface] = []
    for name, router in network.routers.items():
        loc: Loc = ("network", "routers", name)
        if router.nics is None:
            first.append(RouterInterface(name=name, entry=router, loc=loc))
            continue
        for index, (nic, connected) in enumerate(router.nics.items()):
            own = {key: getattr(connected, key) for key in type(connected).model_fields}
            inherited = {key for key in ("querier", "mld_querier") if own[key] is None}
            changed = {key: value for key, value in own.items() if key not in inherited}
            entry = router.model_copy(update={"nics": None, "routes": False, **changed})
            if nic == router.proxy:  # RFC 4605 section 3 permits only the host side of IGMP and MLD here.
                entry = entry.model_copy(update={"querier": None, "mld_querier": None})
            elif router.proxy or router.forwarding == "members":
                entry = _with_igmpv3(entry)
            interface = RouterInterface(
                name=name if index == 0 else interface_name(name, nic),
                entry=entry,
                loc=(*loc, "nics", nic),
                interface=nic,
                node="" if index == 0 else name,
            )
            (others if index else first).append(interface)
    return (*first, *others)


def _with_igmpv3(entry: Router) -> Router:
    """Make the querier default to IGMPv3, which a router needs to learn the sources of a join."""
    querier = Querier() if entry.querier is True else entry.querier
    if isinstance(querier, Querier) and querier.version is None:
        querier = querier.model_copy(update={"version": 3})
    return entry.model_copy(update={"querier": querier})


# --- route resolution ---------------------------------------------------------------------------------------


def plan_routes(
    network: Network, hosts: Iterable[PlanHost], links: Iterable[PlanLink], errors: ErrorCollector
) -> tuple[PlanRoute, ...]:
    """Return the multicast routes of all routers. Report an error if the routes form a loop."""
    if not any(router.routes or router.proxy for router in network.routers.values()):
        return ()
    switches = {host.name: host.switch for host in hosts}
    domains = find_domains(switches.values(), links)
    found: list[tuple[PlanRoute, Loc]] = []
    for name, router in network.routers.items():
        if not (router.routes or router.proxy) or router.nics is None:
            continue
        names = {
            nic: name if index == 0 else interface_name(name, nic) for index, nic in enumerate(router.nics)
        }
        loc: Loc = ("network", "routers", name, "proxy" if router.proxy else "routes")
        written = router.routes if router.routes and isinstance(router.routes, tuple) else (MulticastRoute(),)
        upstream = names[router.proxy] if router.proxy else ""
        for entry in written:
            planned = (
                route if route.goes_out == upstream else replace(route, reports_on=upstream)
                for route in _resolved(entry, names)
                if {route.came_in, route.goes_out} <= switches.keys()
            )
            found += ((route, loc) for route in planned)
    routes = tuple(route for route, _ in found)
    for route, loc in found:
        if _forms_loop(route, routes, switches, domains):
            errors.add(loc, _loop_message(route, switches, is_proxy=loc[-1] == "proxy"))
            break
    entries = {interface.name: interface.entry for interface in list_router_interfaces(network)}
    return tuple(_with_forwarding(route, entries, switches, domains) for route in routes)


def _with_forwarding(
    route: PlanRoute,
    entries: Mapping[str, Router],
    switches: Mapping[str, str],
    domains: Mapping[str, frozenset[str]],
) -> PlanRoute:
    """Apply the ``forwarding`` setting to a route. ``entries`` has the settings of each router interface."""
    entry = entries[route.goes_out]
    if route.reports_on:
        return replace(route, forwarding=Forwarding.MEMBERS)
    if entry.proxy or entry.forwarding == "static":  # A proxy forwards all groups upstream.
        return route
    if entry.forwarding is None:
        is_default = entry.querier if isinstance(entry.querier, bool) else entry.querier.version is None
        return replace(route, forwarding=Forwarding.ASSUMED_STATIC, has_assumed_version=is_default)
    domain = domains[switches[route.goes_out]]
    downstream = []
    for name, other in entries.items():
        if name != route.goes_out and other.forwarding == "members" and switches.get(name) in domain:
            downstream.append(name)
    return replace(route, forwarding=Forwarding.MEMBERS, downstream=tuple(downstream))


def _resolved(written: MulticastRoute, names: Mapping[str, str]) -> Iterator[PlanRoute]:
    ranges: list[tuple[Address, Address] | tuple[None, None]]
    ranges = [bounds(text) for text in written.groups] or [(None, None)]
    for came_in in written.from_ or names:
        for goes_out in written.to or names:
            if came_in != goes_out:
                for first, last in ranges:
                    yield PlanRoute(
                        came_in=names[came_in],
                        goes_out=names[goes_out],
                        first=first,
                        last=last,
                        ttl_threshold=written.ttl_threshold,
                    )


def _forms_loop(
    start: PlanRoute,
    routes: Sequence[PlanRoute],
    switches: Mapping[str, str],
    domains: Mapping[str, frozenset[str]],
) -> bool:
    """Return whether traffic that takes the route ``start`` can return to its ingress interface.

    In any loop, one route has the narrowest group range and all other routes include that range. The loop is
    detected when the search starts from that route.
    """
    seen, waiting = {start.goes_out}, [start.goes_out]
    for out in waiting:
        for route in routes:
            is_reachable = route.came_in != out and switches[route.came_in] in domains[switches[out]]
            if not is_reachable or not _covers(route, start):
                continue
            if route.came_in == start.came_in:
                return True
            if route.goes_out not in seen:
                seen.add(route.goes_out)
                waiting.append(route.goes_out)
    return False


def _covers(route: PlanRoute, other: PlanRoute) -> bool:
    """Return whether the multicast route ``route`` covers every group of the route ``other``.

    The group ranges of two routes are either disjoint or nested.
    """
    if other.first is None or other.last is None:
        return route.first is None
    return route.includes(other.first) and route.includes(other.last)


def _loop_message(route: PlanRoute, switches: Mapping[str, str], *, is_proxy: bool) -> str:
    remedy = "route in only one direction, or use different groups"
    return (
        f"the multicast routes form a loop: traffic routed from {switches[route.came_in]} to "
        f"{switches[route.goes_out]} returns to {switches[route.came_in]} by another path and circulates "
        f"until its TTL expires; {'connect the proxies as a tree' if is_proxy else remedy}"
    )
