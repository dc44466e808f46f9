"""Stand-ins for the servers that a cluster needs, and for the router that leads to some of them."""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from ipaddress import IPv4Network, IPv6Network, ip_interface

from _mcast.net.wire.membership import Address
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.hosts import Host, PhysicalUplink, create_stand_in
from _mcast_site.ingest.site_network.wiring import InterfaceAddress, SiteWiring
from _mcast_site.model.ceph import CephConfig
from _mcast_site.model.hosts import HostRoute
from .start_state.unread_addresses import UnreadAddress, find_unread_addresses

ROUTER = "gateway"
"""The name of the stand-in that has the nodes' gateway addresses, and all needed addresses behind them."""


class OutsideHosts:
    """The stand-ins that are not nodes. They accumulate over all versions of a site."""

    def __init__(self) -> None:
        self.cards: dict[str, dict[str, InterfaceAddress]] = {}
        """The addresses of each stand-in, by the names of its cards."""
        self.remote: list[Address] = []
        """The addresses of the servers that are in no subnet of a host."""
        self.unread: dict[Address, UnreadAddress] = {}
        """The addresses that no stand-in gets, because a host may have them through an unread file."""
        self._owned: set[Address] = set()
        self._peer_gateways: dict[InterfaceAddress, Address] = {}
        """The gateway of each host address that forms a subnet by itself, as at many hosting providers.

        ``cards`` lists the host's address for the router's card, so that both are placed in the same VLAN.
        """

    def reserve_addresses(self, site: Site, hosts: Mapping[str, Host]) -> set[Address]:
        """Record and return the addresses that the hosts of one version have, or may have."""
        owned = {address.ip for address in interface_addresses(hosts)}
        self._owned |= owned
        with_files = [name for name, host in hosts.items() if host.configuration]
        found = self.unread | find_unread_addresses(site, with_files, owned)
        # The model decides about an address that it has found in any version.
        self.unread = {address: entry for address, entry in found.items() if address not in self._owned}
        return owned | self.unread.keys()

    def add_servers(
        self, servers: Iterable[tuple[str, Address]], host_addresses: list[InterfaceAddress]
    ) -> None:
        """Place each server whose address no device has in a subnet of the hosts, or behind the router."""
        taken = self._taken_addresses(host_addresses)
        for name, address in servers:
            if address in taken:
                continue
            taken.add(address)
            subnet = subnet_containing(address, host_addresses)
            if subnet is None:
                self.remote.append(address)
            else:
                unique_name = f"{name}{len(self.cards) + 1}" if name in self.cards else name
                self.cards[unique_name] = {"eth0": ip_interface((address, subnet.prefixlen))}

    def has_monitor(self, ceph: CephConfig) -> bool:
        """Return whether a monitor has its own stand-in, or one of ``ceph`` is behind the router."""
        return "ceph-mon" in self.cards or any(address in self.remote for address, _ in ceph.monitors)

    def add_gateways(self, hosts: Mapping[str, Host]) -> None:
        """Give the router the first gateway in each subnet. A second one may be a mistake."""
        taken = self._taken_addresses(interface_addresses(hosts))
        router_cards = self.cards.setdefault(ROUTER, {})
        for host in hosts.values():
            own_addresses = [address.value for address in host.addresses]
            for route in host.routes:
                if route.gateway is None or route.gateway in taken:
                    continue
                if route.is_onlink:
                    self._add_peer_gateway(host, route.interface, route.gateway)
                    continue
                subnet = subnet_containing(route.gateway, own_addresses)
                served_subnets = {address.network for address in router_cards.values()}
                if subnet is not None and subnet not in served_subnets:
                    router_cards[f"eth{len(router_cards)}"] = ip_interface((route.gateway, subnet.prefixlen))

    def _add_peer_gateway(self, host: Host, interface: str, gateway: Address) -> None:
        """Give the router a gateway outside the subnets of a host, if no gateway could be inside them."""
        router_cards = self.cards[ROUTER]
        for own in host.addresses:
            is_single = own.value.network.num_addresses == 1 and own.value.version == gateway.version
            if own.interface == interface and is_single and own.value not in self._peer_gateways:
                self._peer_gateways[own.value] = gateway
                router_cards[f"eth{len(router_cards)}"] = own.value

    def connect(self, wiring: SiteWiring) -> dict[str, Host]:
        """Add the cables of the stand-ins to ``wiring``, and return the stand-ins by their names."""
        stand_ins = {}
        for name, cards in self.cards.items():
            if not cards:
                continue
            # A port description may use either name for the server of the quorum device.
            aliases = ["qnetd", "qdevice"] if name.startswith("qnetd") else []
            uplinks = wiring.connect_stand_in([name, *aliases], cards, {})
            stand_ins[name] = (
                self._create_router(uplinks) if name == ROUTER else create_stand_in(name, uplinks)
            )
        return stand_ins

    def _create_router(self, uplinks: Mapping[PhysicalUplink, list[tuple[int, InterfaceAddress]]]) -> Host:
        routes = []
        for uplink, tagged_addresses in uplinks.items():
            for index, (tag, address) in enumerate(tagged_addresses):
                if address in self._peer_gateways:
                    tagged_addresses[index] = tag, ip_interface(self._peer_gateways[address])
                    interface = f"{uplink.name}.{tag}" if tag else uplink.name
                    routes.append(HostRoute(destination=address.network, gateway=None, interface=interface))
        # The router answers for the remote servers, on its first interface.
        tagged_addresses = next(iter(uplinks.values()))
        tag, _ = tagged_addresses[0]
        tagged_addresses += [(tag, ip_interface(address)) for address in self.remote]
        return replace(create_stand_in(ROUTER, uplinks, routes), is_router=True)

    def _taken_addresses(self, host_addresses: Iterable[InterfaceAddress]) -> set[Address]:
        taken: set[Address] = {address.ip for address in host_addresses}
        taken.update(self.remote, self.unread)
        for cards in self.cards.values():
            taken.update(address.ip for address in cards.values())
        return taken


def interface_addresses(hosts: Mapping[str, Host]) -> list[InterfaceAddress]:
    """Return the addresses of all hosts, with their prefix lengths."""
    addresses: list[InterfaceAddress] = []
    for host in hosts.values():
        addresses += [address.value for address in host.addresses]
    return addresses


def subnet_containing(
    address: Address, candidates: Iterable[InterfaceAddress]
) -> IPv4Network | IPv6Network | None:
    """Return the subnet of the first candidate that contains ``address``, or None."""
    for candidate in candidates:
        if address in candidate.network:
            return candidate.network
    return None
