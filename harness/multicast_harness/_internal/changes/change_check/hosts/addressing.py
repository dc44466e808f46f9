"""Compare the routes of a host before and after a change, and find the conflicts of its new addresses."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import lru_cache
from ipaddress import IPv4Interface, IPv6Interface, ip_interface

from multicast_harness._internal.ingest.configs.linux.static_routes import allows_remote_gateway
from multicast_harness._internal.ingest.configs.read import Configuration
from multicast_harness._internal.site.attachments import FrameTracer
from .differences import HostDifference, Severity, Surroundings
from .routes import DEFAULT, count_separated_routes, route_terms, routed_prefixes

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
        before, after = route_terms(self.old), route_terms(self.new)
        if reason := self._describe_lost_route(before, after):
            yield HostDifference(Severity.LOSS, interface="", subject="routes", reason=reason)
        elif reason := self._describe_risky_route(before, after):
            subject = "routes" if before - after else "second default route"
            yield HostDifference(Severity.UNVERIFIED, interface="", subject=subject, reason=reason)

    def _describe_lost_route(self, before: Counter[str], after: Counter[str]) -> str:
        """Describe a lost default route or an unreachable gateway, or return an empty string."""
        uses_dhcp = any(address == "dhcp" for _, address in self.new_addresses)
        if uses_dhcp:
            return ""  # A DHCP server may supply the default route, and a subnet that contains the gateway.
        if before[DEFAULT] and not after[DEFAULT]:
            return f"{self.site.host} loses its default route"
        if gateway := self._unreachable_gateway(removed=before - after, added=after - before):
            return f"the gateway {gateway} of {self.site.host} is not in any of its subnets"
        return ""

    def _describe_risky_route(self, before: Counter[str], after: Counter[str]) -> str:
        """Describe a removed route or a competing default route, or return an empty string."""
        removed, added = before - after, after - before
        if removed and not self._keeps_router(removed, added):
            terms = ", ".join(sorted(removed))
            return f"a route is removed or changed ({terms}), so other subnets may be unreachable"
        gains_further_default = before[DEFAULT] > 0 and added[DEFAULT] > 0
        if gains_further_default and self._may_compete(before, added):
            return f"{self.site.host} gets a second default route, which may replace the working one"
        return ""

    def _keeps_router(self, removed: Counter[str], added: Counter[str]) -> bool:
        """Return whether the only change is that the next hop becomes another address of the same switch."""
        if len(removed) != 1 or len(added) != 1:
            return False
        (old_term,), (new_term,) = removed, added
        old_destination, _, old_gateway = old_term.rpartition(" ")
        new_destination, _, new_gateway = new_term.rpartition(" ")
        return old_destination == new_destination and self.site.is_same_router(old_gateway, new_gateway)

    def _may_compete(self, existing: Counter[str], added: Counter[str]) -> bool:
        """Return whether new routes are in the address family of old ones, and may be preferred."""
        had_metrics = count_separated_routes(self.old) > 0
        has_metrics = count_separated_routes(self.new) > 0
        # If the old routes had a metric or a table too, the new route may have the lower metric.
        is_subordinate = has_metrics and not had_metrics
        shares_family = not _families(existing).isdisjoint(_families(added))
        return shares_family and not is_subordinate

    def _unreachable_gateway(self, removed: Counter[str], added: Counter[str]) -> str:
        """Return a new gateway outside the host's subnets that replaces one inside them, or else ""."""
        if allows_remote_gateway(self.new.ledger):
            return ""
        if not any(self._is_in_subnet(gateway) for gateway in _ipv4_gateways(removed)):
            return ""
        for gateway in _ipv4_gateways(added):
            if not self._is_in_subnet(gateway):
                return gateway
        return ""

    def _is_in_subnet(self, gateway: str) -> bool:
        ip = ip_interface(gateway).ip
        addresses = [parse_interface_address(text) for _, text in self.new_addresses]
        return any(ip in address.network for address in addresses if address is not None)

    def conflicts(self, renamed: Mapping[str, str], tracer: FrameTracer) -> Iterator[HostDifference]:
        """Yield the new addresses that another device has, or whose subnet is already reachable.

        ``renamed`` holds the new names of the interfaces, and ``tracer`` describes the new version.
        """
        old_addresses = {address for _, address in self.old_addresses}
        # The gateways in the routes belong to other devices too. An address that the host had is its own.
        taken = {*self.site.taken, *route_terms(self.new)}
        taken -= {without_prefix(address) for address in old_addresses}
        # A YAML line can contain both a route and an address, which then looks like a routed prefix.
        prefixes = sorted(set(routed_prefixes(self.old)) - old_addresses)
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
                reasons += _diverted_routes(text, address, prefixes)
            reasons += self._overlapping_subnets(name, text, address)
            for reason in reasons:
                yield HostDifference(Severity.UNVERIFIED, interface=name, subject=text, reason=reason)

    def _overlapping_subnets(self, interface: str, text: str, address: _InterfaceAddress) -> Iterator[str]:
        """Yield a reason for each address on another interface whose subnet overlaps that of an address."""
        for owner, other in self.new_addresses:
            if owner != interface and _overlaps(address, parse_interface_address(other)):
                yield f"{text} overlaps {other} on {owner}, so traffic may use the wrong interface"


def _diverted_routes(text: str, address: _InterfaceAddress, prefixes: Sequence[str]) -> Iterator[str]:
    """Yield a reason for each routed prefix over which the subnet of a new address takes precedence."""
    for prefix in prefixes:
        parsed = parse_interface_address(prefix)
        if parsed is None:
            continue
        route = parsed.network
        if address.ip in route and route.prefixlen <= address.network.prefixlen:
            yield f"the subnet of {text} takes traffic from the route to {route}"


def _overlaps(first: _InterfaceAddress, second: _InterfaceAddress | None) -> bool:
    """Return whether two addresses are equal, or add routes to overlapping subnets."""
    if second is None or not second.network.overlaps(first.network):
        return False
    # A single address, such as a loopback address, adds no route to the subnet.
    both_add_routes = first.network.num_addresses > 1 and second.network.num_addresses > 1
    return both_add_routes or first.ip == second.ip


def _ipv4_gateways(terms: Counter[str]) -> Iterator[str]:
    """Yield the IPv4 next hops among the terms of routes. IPv6 gateways are usually link-local."""
    for term in terms:
        _, _, last_word = term.rpartition(" ")
        address = parse_interface_address(last_word)
        is_prefix = "/" in last_word
        if address is not None and address.version == 4 and not is_prefix:
            yield last_word


def _families(terms: Counter[str]) -> set[int]:
    """Return the IP versions of the addresses among the terms of routes."""
    versions: set[int] = set()
    for term in terms:
        _, _, last_word = term.rpartition(" ")
        address = parse_interface_address(last_word)
        if address is not None:
            versions.add(address.version)
    return versions


@lru_cache(maxsize=4096)
def parse_interface_address(address: str) -> _InterfaceAddress | None:
    """Parse an address with an optional prefix length. Return None for a word such as "dhcp"."""
    with suppress(ValueError):
        return ip_interface(address)
    return None


def without_prefix(address: str) -> str:
    """Return an address without its prefix length."""
    return address.partition("/")[0]


def covers(new: str, old: str) -> bool:
    """Return whether a new address is the old address, with the same subnet or a larger one."""
    after, before = parse_interface_address(new), parse_interface_address(old)
    if after is None or before is None:
        return new == old
    return after.ip == before.ip and after.network.prefixlen <= before.network.prefixlen
