"""Find the switch addresses that guests may use as their gateway, and apply their filters."""

from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, field, replace
from ipaddress import IPv4Interface, IPv6Interface, ip_interface
from typing import NamedTuple

from _mcast.config.link_rules import Segment
from _mcast.net.wire.membership import Address
from _mcast_site.changes.needs.assessment import severity
from _mcast_site.changes.needs.delivery import ConnectionOutcome, Health
from _mcast_site.changes.needs.end_state.subnets import configured_nodes
from _mcast_site.changes.needs.filters.access_lists import PathFilters, interface_filters
from _mcast_site.changes.needs.filters.remote_access import REMOTE_SERVER, client_access
from _mcast_site.changes.needs.state import SiteState, parse_address
from _mcast_site.ingest.guest_files import GuestDevice
from _mcast_site.model.port_index import routed_segment
from ..switches.routes import StaticRoutes


@dataclass(frozen=True, slots=True)
class DomainAddresses:
    """The ``active`` switch addresses in a broadcast domain.

    ``virtual`` holds the anycast and virtual addresses among them. ``routing`` holds the addresses of the
    switches that have another subnet to route to, and the addresses that a host uses as its gateway or that
    are at either end of their subnet, where gateways usually are.
    """

    active: set[Address] = field(default_factory=set)
    virtual: set[Address] = field(default_factory=set)
    routing: set[Address] = field(default_factory=set)

    @property
    def gateways(self) -> set[Address]:
        """The likely gateways. Hosts use a virtual address rather than the address of a single router."""
        return self.virtual or self.routing


def domain_addresses(state: SiteState, segments: Collection[Segment]) -> DomainAddresses:
    """Return the addresses of the enabled VLAN interfaces that some segments reach."""
    domain = state.switching.domain(segments)
    found = DomainAddresses()
    usual = node_gateways(state)
    for _, address, _ in state.switching.vlan_interfaces:
        if address.network.num_addresses > 2:
            usual.update((address.network[1], address.network[-2]))
    for name, switch in state.switches.items():
        interfaces = switch.device.routed.values()
        for interface in interfaces:
            if routed_segment(name, switch.device, interface) not in domain:
                continue
            own = _parse((*interface.addresses, *interface.ipv6_addresses))
            virtual = _parse(interface.virtual_addresses)
            found.active.update(own, virtual)
            found.virtual.update(own if interface.is_anycast else virtual)
            others = [other for other in interfaces if other is not interface and not other.is_down]
            has_other_subnet = any(other.address != "none" or other.has_ipv6 for other in others)
            router = switch.forwarding.get(4)
            has_uplink = router is not None and any(router.is_between(ip, REMOTE_SERVER) for ip in own)
            is_router = has_other_subnet or has_uplink or len(interface.addresses) > 1
            found.routing.update(own if is_router else own & usual)
    return found


def possible_gateways(state: SiteState, segments: Collection[Segment]) -> set[Address]:
    """Return the likely gateways, or else the switches with routes in the subnets without a known gateway."""
    gateways = set(domain_addresses(state, segments).gateways)
    if gateways:
        return gateways
    domain, known = state.switching.domain(segments), node_gateways(state)
    for name, address, segment in state.switching.vlan_interfaces:
        if segment in domain and not any(gateway in address.network for gateway in known):
            routes = StaticRoutes(state.switches[name].configuration)
            if routes.next_hops or routes.resolves_recursively:
                gateways.add(address.ip)
    return gateways


def node_gateways(state: SiteState) -> set[Address]:
    """Return the next hops of all routes of the nodes."""
    gateways: set[Address] = set()
    for host in configured_nodes(state):
        gateways.update(route.gateway for route in host.routes if route.gateway)
    return gateways


class RoutedClient(NamedTuple):
    """A possible address of a guest, its gateway, and the access lists of the gateway's interface."""

    address: IPv4Interface | IPv6Interface
    gateway: Address
    filters: PathFilters


def routed_clients(
    state: SiteState, segments: Collection[Segment], device: GuestDevice, version: int
) -> Iterator[RoutedClient]:
    """Yield a guest's addresses of one IP version. Three samples stand for an unknown address."""
    is_container = "name" in device.options
    if version == 6 and is_container and "ip6" not in device.options:
        return
    domain, addresses = state.switching.domain(segments), domain_addresses(state, segments)
    static, key = (device.address, "gw") if version == 4 else (device.ipv6_address, "gw6")
    gateway = parse_address(device.options.get(key, ""))
    gateways = addresses.gateways if version == 4 else addresses.active
    if gateway and not gateway.is_link_local:
        gateways = addresses.active & {gateway}
    for name, own, segment in state.switching.vlan_interfaces:
        if segment is None or segment not in domain or own.version != version:
            continue
        if not any(
            ip in own.network and name in state.switching.address_owners.get(ip, ()) for ip in gateways
        ):
            continue
        lists = interface_filters(state.switches[name], segment.vlan)
        path = {(vlan_filter.entries, vlan_filter.routed == "in") for _, vlan_filter in lists}
        for address in [static] if static else _sample_addresses(own):
            yield RoutedClient(address, own.ip, path)


def routed_access(
    state: SiteState, segments: Collection[Segment], device: GuestDevice, version: int
) -> ConnectionOutcome:
    """Return whether the filters of a guest's gateway let it open connections to other networks."""
    outcomes = []
    for address, gateway, filters in routed_clients(state, segments, device, version):
        outcomes.append(client_access(state, "the guest", address, gateway, [filters]))
    worst = max(outcomes, key=severity, default=ConnectionOutcome())
    if any(outcome.health is not worst.health for outcome in outcomes):
        return replace(worst, health=Health.UNKNOWN)
    return worst


def _sample_addresses(gateway: IPv4Interface | IPv6Interface) -> list[IPv4Interface | IPv6Interface]:
    # RouterOS omits the usual length of an IPv6 prefix.
    subnet = gateway.network if gateway.version == 4 else ip_interface(f"{gateway.ip}/64").network
    indices = [subnet.num_addresses * eighths // 8 for eighths in (1, 4, 7)]
    return [ip_interface(f"{subnet[index]}/{subnet.prefixlen}") for index in indices]


def _parse(texts: Iterable[str]) -> set[Address]:
    """Parse addresses with optional prefix lengths, and skip keywords such as ``dhcp``."""
    addresses = (parse_address(text.partition("/")[0]) for text in texts)
    return {address for address in addresses if address is not None}
