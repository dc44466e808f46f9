"""Find the stricter filters on the parts of a routed path that the needs do not trace with certainty.

Of the matches of a policy route, only the source prefix of a RouterOS rule is evaluated. Any other policy is
assumed to apply to every packet.
"""

from collections.abc import Iterator
from ipaddress import IPv4Network

from _mcast.net.protocols.firewall.packet import Packet
from _mcast.net.wire.membership import Address
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.end_state.results import gateway_need
from _mcast_site.changes.needs.end_state.subnets import configured_nodes
from _mcast_site.changes.needs.filters.access_lists import interface_filters
from _mcast_site.changes.needs.filters.remote_access import web_connection
from _mcast_site.changes.needs.filters.routers import drops_from
from _mcast_site.changes.needs.packets import denies_packet, describe_packet, first_packet, reply_to
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.load import Site
from _mcast_site.model.switch_settings.routing import Destination
from ..line_diff import EndangeredNeed
from ..needs_check import NeedsCheck
from ..switches.routes import StaticRoutes
from .host_services import service_queries
from .storage_servers import storage_connections

_MAX_TRANSIT_ADDRESSES = 8


def path_doubts(needs: NeedsCheck, site: Site) -> Iterator[EndangeredNeed]:
    """Yield one doubt for each router that may begin to drop a connection of the nodes."""
    state, paths = needs.new, UncertainPaths(needs.old, needs.new)
    connections = [*storage_connections(state, site), *service_queries(state, site)]
    connections += needs.after.connections
    for host in configured_nodes(state):
        for route in host.routes:
            if route.gateway and gateway_need(route.gateway).name not in state.setting.ignored:
                connections.append(web_connection(host.name, route.gateway.version))
    reasons: dict[str, str] = {}
    for connection in dict.fromkeys(connections):
        hop = state.hosts[connection.sender].next_hop(connection.destination)
        if hop is None or hop.address == connection.destination or connection.group:
            continue
        request = first_packet(connection, connection.source or hop.source)
        for name in paths.stricter_routers(hop.address, request):
            traffic = f"{describe_packet(request)} from {connection.sender} to {request.destination}"
            reasons.setdefault(name, f"a filter of {name} may begin to drop {traffic}, or the replies")
    for name, reason in reasons.items():
        file = state.switches[name].configuration.coverage.source
        yield EndangeredNeed(file=file, reason=reason, remedy="permit that traffic", needs_input=True)


class UncertainPaths:
    """Compares the filters on policy routes, on later routers, and with unknown matches."""

    def __init__(self, old: SiteState, new: SiteState) -> None:
        self._old, self._new = old, new
        self._routes: dict[str, StaticRoutes] = {}
        """The routes of the switches whose configuration changes."""
        for name, switch in new.switches.items():
            coverage = switch.configuration.coverage
            if name in old.switches and old.switches[name].configuration.coverage.lines != coverage.lines:
                self._routes[name] = StaticRoutes(switch.configuration)

    def stricter_routers(self, gateway: Address, request: Packet) -> Iterator[str]:
        """Yield the routers that may drop a connection under conditions in which they passed it in OLD."""
        owners = self._new.switches.keys() & self._new.switching.address_owners.get(gateway, ())
        is_diverted = any(self._has_policy(name, request) for name in owners)
        is_direct = any(self._vlans_with(name, request.destination) for name in owners)
        for name in self._routes:
            before = self._old.switches[name].forwarding.get(request.version)
            after = self._new.switches[name].forwarding.get(request.version)
            if before and after:
                drop = drops_from(self._old, gateway, request).get(name)
                is_uncertain = drop is not None and drop.health is Health.UNKNOWN
                may_cross = name in owners or after.is_between(request.source, request.destination)
                if (is_uncertain or (is_diverted and may_cross)) and after.drops_more(
                    before, request, reply_to
                ):
                    yield name
            elif (is_diverted or not is_direct) and self._denies_more(
                name, request, is_gateway=name in owners
            ):
                yield name

    def _has_policy(self, name: str, request: Packet) -> bool:
        switch = self._new.switches[name]
        router = switch.forwarding.get(request.version)
        return bool(router.policy_interfaces(request) if router else switch.device.routing.policy_hops)

    def _denies_more(self, name: str, request: Packet, *, is_gateway: bool) -> bool:
        """Return whether the list of a VLAN interface towards either end begins to deny a connection."""
        if request.version != 4 or not self._new.switches[name].device.vlan_filters:
            return False
        to_client, to_server = self._vlans_to(name, request.source), self._vlans_to(name, request.destination)
        if not to_client or not to_server or len(to_client | to_server) == 1:
            return False
        for vlans, received in ((to_client, request), (to_server, reply_to(request))):
            # The needs trace the gateway's lists in the subnets of both ends.
            traced = self._vlans_with(name, received.source) if is_gateway else set()
            for vlan in vlans - traced:
                if _denies(self._new, name, vlan, received) and not _denies(self._old, name, vlan, received):
                    return True
        return False

    def _vlans_to(self, name: str, address: Address) -> set[int]:
        """Return the VLANs through which a switch may reach an address. 0 stands for any other interface."""
        routes, vlans = self._routes[name], self._vlans_with(name, address)
        hops = set(self._new.switches[name].device.routing.policy_hops)
        if not vlans:
            for table in {destination.table for destination in routes.next_hops}:
                hops |= routes.lookup(Destination(table, IPv4Network(address)))
            if routes.resolves_recursively:
                vlans = {0, *self._transit_vlans(name)}
        for hop in hops:
            vlans |= self._vlans_with(name, hop) or {0}
        return vlans

    def _transit_vlans(self, name: str) -> Iterator[int]:
        """Yield the VLANs that may have a routing peer. A virtual gateway indicates a subnet of hosts."""
        interfaces = self._new.switches[name].device.routed.values()
        of_hosts = {each.vlan for each in interfaces if each.virtual_addresses or each.is_anycast}
        peers = [ip for ip, owners in self._new.switching.address_owners.items() if name not in owners]
        for switch, own, segment in self._new.switching.vlan_interfaces:
            if switch == name and segment is not None:
                has_peer = segment.vlan not in of_hosts and any(ip in own.network for ip in peers)
                if has_peer or own.network.num_addresses <= _MAX_TRANSIT_ADDRESSES:
                    yield segment.vlan

    def _vlans_with(self, name: str, address: Address) -> set[int]:
        """Return the VLANs in which a switch has the subnet of an address."""
        vlans = set()
        for switch, own, segment in self._new.switching.vlan_interfaces:
            if switch == name and segment is not None and address in own.network:
                vlans.add(segment.vlan)
        return vlans


def _denies(state: SiteState, switch: str, vlan: int, received: Packet) -> bool:
    """Return whether a VLAN interface denies a packet that it receives, or the opposite direction."""
    packets = {"in": received, "out": reply_to(received)}
    filters = interface_filters(state.switches[switch], vlan)
    return any(denies_packet(each.entries, packets[each.routed]) for _, each in filters)
