"""Compare the routes of a host before and after a change, and find the conflicts of its new addresses."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache
from ipaddress import IPv4Address, IPv4Interface, IPv6Interface, ip_interface
from itertools import zip_longest

from _mcast.net.addresses import try_parse
from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.linux.running_state import RUNNING_STATE
from _mcast_site.ingest.configs.linux.static_routes import allows_remote_gateway
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.model.attachments import FrameTracer
from _mcast_site.model.hosts import HostRoute
from .differences import HostDifference, Severity, Surroundings

_InterfaceAddress = IPv4Interface | IPv6Interface


@dataclass(frozen=True, slots=True, kw_only=True)
class AddressComparison:
    """Two versions of one host. The addresses are the usable ones, each with the name of its interface."""

    old: Configuration
    new: Configuration
    old_addresses: list[tuple[str, str]]
    new_addresses: list[tuple[str, str]]
    site: Surroundings

    def route_differences(self) -> Iterator[HostDifference]:
        """Yield the most serious difference between the old and the new routes, if there is any."""
        before, after = _routes(self.old), _routes(self.new)
        # A changed line that is not understood has a finding of its own.
        unparsed = {
            line.number for line, status, _ in self.old.coverage if status is LineStatus.NOT_UNDERSTOOD
        }
        added = [new for new in after if not any(self._is_kept(old, new) for old in before)]
        before = [route for route in before if route.line not in unparsed]
        removed = [old for old in before if not any(self._is_kept(old, new) for new in after)]
        if reason := self._describe_lost_route(removed, added):
            yield HostDifference(Severity.LOSS, interface="", subject="routes", reason=reason)
        elif removed:
            routes = ", ".join(sorted(map(_describe_route, removed)))
            reason = f"a route is removed or changed ({routes}), so other subnets may be unreachable"
            yield HostDifference(Severity.UNVERIFIED, interface="", subject="routes", reason=reason)
        elif rival := self._new_preference(before, after):
            reason = f"{self.site.host} may prefer the route {_describe_route(rival)} to the working one"
            if rival in added and not rival.destination.prefixlen:
                reason = f"{self.site.host} gets a second default route, which may replace the working one"
            yield HostDifference(
                Severity.UNVERIFIED, interface="", subject="second default route", reason=reason
            )

    def _is_kept(self, old: HostRoute, new: HostRoute) -> bool:
        """Return whether two routes send the same traffic to the same routers, whatever their metrics."""
        if (old.destination, old.table) != (new.destination, new.table):
            return False
        if (old.kind, old.other_gateways, old.source) != (new.kind, new.other_gateways, new.source):
            return False
        if old.gateway != new.gateway:
            return self.site.is_same_router(str(old.gateway), str(new.gateway))
        if old.interface == new.interface or self._leads_to_gateway(new):
            return True
        # The interface may be renamed, or hand its addresses to a bridge or a bond.
        addresses = {address for name, address in self.old_addresses if name == old.interface}
        return any((new.interface, address) in self.new_addresses for address in addresses)

    def _leads_to_gateway(self, route: HostRoute) -> bool:
        """Return whether the interface of a new route may be in the subnet of its gateway."""
        if route.gateway is None or route.gateway.is_link_local:
            return False
        addresses = [
            parse_interface_address(text) for name, text in self.new_addresses if name == route.interface
        ]
        return not route.interface or any(own is None or route.gateway in own.network for own in addresses)

    def _new_preference(self, before: Sequence[HostRoute], after: Sequence[HostRoute]) -> HostRoute | None:
        """Return a route that begins to have the lowest metric for a known destination, or None."""
        preferred = _preferred(before)
        for key, routes in _preferred(after).items():
            if key not in preferred:
                continue
            # Among routes with the same metric, the order decides.
            for old, new in zip_longest(preferred[key], routes):
                if new is not None and (old is None or not self._is_kept(old, new)):
                    return new
        return None

    def _describe_lost_route(self, removed: Sequence[HostRoute], added: Sequence[HostRoute]) -> str:
        """Describe a lost default route or an unreachable gateway, or return an empty string."""
        uses_dhcp = any(address == "dhcp" for _, address in self.new_addresses)
        if uses_dhcp:
            return ""  # A DHCP server may supply the default route, and a subnet that contains the gateway.
        if _has_default(removed) and not _has_default(_routes(self.new)):
            return f"{self.site.host} loses its default route"
        had_local_gateway = any(map(self._is_in_subnet, _ipv4_gateways(removed)))
        if had_local_gateway and not allows_remote_gateway(self.new.coverage):
            for gateway in _ipv4_gateways(added):
                if not self._is_in_subnet(gateway):
                    return f"the gateway {gateway} of {self.site.host} is not in any of its subnets"
        return ""

    def _is_in_subnet(self, gateway: IPv4Address) -> bool:
        addresses = [parse_interface_address(text) for _, text in self.new_addresses]
        return any(gateway in address.network for address in addresses if address is not None)

    def conflicts(self, renamed: Mapping[str, str], tracer: FrameTracer) -> Iterator[HostDifference]:
        """Yield the new addresses that another device has, or whose subnet is already reachable.

        ``renamed`` holds the new names of the interfaces, and ``tracer`` describes the new version.
        """
        old_addresses = {address for _, address in self.old_addresses}
        # The gateways in the routes belong to other devices too. An address that the host had is its own.
        taken = set(self.site.taken)
        for route in _routes(self.new):
            taken.update((str(route.gateway), *route.other_gateways))
        taken -= {without_prefix(address) for address in old_addresses}
        unchanged = {(renamed.get(name, name), address) for name, address in self.old_addresses}

        for name, text in self.new_addresses:
            address = parse_interface_address(text)
            if address is None or (name, text) in unchanged:
                continue
            reasons = []
            has_uplink = bool(tracer.from_host(name))
            if has_uplink and without_prefix(text) in taken:
                reasons.append(f"another device has the address {address.ip}")
            if text not in old_addresses:
                reasons += _diverted_routes(text, address, _routes(self.old))
            reasons += self._overlapping_subnets(name, text, address)
            for reason in reasons:
                yield HostDifference(Severity.UNVERIFIED, interface=name, subject=text, reason=reason)

    def _overlapping_subnets(self, interface: str, text: str, address: _InterfaceAddress) -> Iterator[str]:
        """Yield a reason for each address on another interface whose subnet overlaps that of an address."""
        for owner, other in self.new_addresses:
            if owner != interface and _overlaps(address, parse_interface_address(other)):
                yield f"{text} overlaps {other} on {owner}, so traffic may use the wrong interface"


def _diverted_routes(text: str, address: _InterfaceAddress, routes: Sequence[HostRoute]) -> Iterator[str]:
    """Yield a reason for each routed prefix over which the subnet of a new address takes precedence."""
    for prefix in dict.fromkeys(route.destination for route in routes):
        if address.ip in prefix and 0 < prefix.prefixlen <= address.network.prefixlen:
            yield f"the subnet of {text} takes traffic from the route to {prefix}"


def _overlaps(first: _InterfaceAddress, second: _InterfaceAddress | None) -> bool:
    """Return whether two addresses are equal, or add routes to overlapping subnets."""
    if second is None or not second.network.overlaps(first.network):
        return False
    # A single address, such as a loopback address, adds no route to the subnet.
    both_add_routes = first.network.num_addresses > 1 and second.network.num_addresses > 1
    return both_add_routes or first.ip == second.ip


def _routes(host: Configuration) -> list[HostRoute]:
    """Return the routes of all tables, except recorded IPv6 routes, which a router may have advertised."""
    routes = (*host.device.routes, *host.device.other_routes)
    return [route for route in routes if route.destination.version == 4 or host.platform is not RUNNING_STATE]


def _preferred(routes: Sequence[HostRoute]) -> dict[object, list[HostRoute]]:
    """Return the routes with the lowest metric for each destination and table."""
    preferred: dict[object, list[HostRoute]] = {}
    for route in sorted(routes, key=lambda route: route.metric):
        best = preferred.setdefault((route.destination, route.table), [])
        if not best or best[0].metric == route.metric:
            best.append(route)
    return preferred


def _has_default(routes: Sequence[HostRoute]) -> bool:
    return any(route.destination.prefixlen == 0 for route in routes)


def _describe_route(route: HostRoute) -> str:
    destination = route.destination if route.destination.prefixlen else "default"
    return f"{destination} via {route.gateway}" if route.gateway else str(destination)


def _ipv4_gateways(routes: Sequence[HostRoute]) -> list[IPv4Address]:
    """Return the IPv4 next hops of some routes. IPv6 gateways are usually link-local."""
    return [route.gateway for route in routes if isinstance(route.gateway, IPv4Address)]


@lru_cache(maxsize=4096)
def parse_interface_address(address: str) -> _InterfaceAddress | None:
    """Parse an address with an optional prefix length. Return None for a word such as "dhcp"."""
    return try_parse(ip_interface, address)


def without_prefix(address: str) -> str:
    """Return an address without its prefix length."""
    return address.partition("/")[0]


def covers(new: str, old: str) -> bool:
    """Return whether a new address is the old address, with the same subnet or a larger one."""
    after, before = parse_interface_address(new), parse_interface_address(old)
    if after is None or before is None:
        return new == old
    return after.ip == before.ip and after.network.prefixlen <= before.network.prefixlen
