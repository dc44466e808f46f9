"""Evaluate the added and removed static routes of a switch."""

from collections.abc import Callable, Collection
from dataclasses import asdict
from ipaddress import IPv4Network

from _mcast_site.model.switch_settings.routing import Destination, SwitchRoute
from ..line_diff import EndangeredNeed, FaultyLine, SettingChange
from ..losses import ConnectivityLoss, Finding
from .change import SwitchChange
from .routes import StaticRoutes


class RouteChanges:
    """The static routes of a switch before and after a change.

    ``underlay`` returns the networks on which VXLAN tunnels may depend.
    """

    def __init__(self, switch: SwitchChange, underlay: Callable[[], Collection[IPv4Network]]) -> None:
        self._switch, self._underlay = switch, underlay
        self.old = StaticRoutes(switch.pair.old)
        self.new = StaticRoutes(switch.pair.new)

    def route_of(self, change: SettingChange) -> SwitchRoute | None:
        """Return the route that a changed statement defines, or None."""
        return self._switch.version(change).routing.routes.get(str(change.setting.clause))

    def risk(self, change: SettingChange) -> Finding | None:  # noqa: PLR0911  one return per risk
        """Report a changed route that may divert or discard traffic. Return None for any other change."""
        route = self.route_of(change)
        if route is None or route.destination not in self.new.next_hops:
            return None
        destination, prefix = route.destination, route.destination.prefix
        before, after = self.old.preferred(destination), self.new.preferred(destination)
        if destination.is_default and before and before < after:
            return change.unverified("a second default route takes a share of the routed traffic")
        if change.kind != "added":
            return None
        if route.discards and self._discards_traffic(destination):
            return change.unverified(f"the traffic to {prefix} is discarded on {self._switch.name}")
        if self._diverts_traffic(destination):
            return change.unverified(f"the route to {prefix} diverts a part of a subnet or route")
        carried_traffic = self.old.is_connected(destination) and not self.old.is_out_of_band(destination)
        if carried_traffic and not self.new.is_connected(destination):
            return self._unconnected_route(change, destination)
        if not self.old.is_out_of_band(destination) and not before <= after:
            return change.unverified(f"the traffic to {prefix} takes another next hop or interface")
        return self._unusable_route(change, destination)

    def _unusable_route(self, change: SettingChange, destination: Destination) -> Finding | None:
        """Report a route to a new destination whose next hop is in no connected subnet."""
        if destination in self.old.next_hops or not self.new.lacks_subnet(destination):
            return None
        if self.new.next_hops[destination] in self.old.next_hops.values():
            return None  # Another route already uses these next hops.
        finding = self._unconnected_route(change, destination)
        if isinstance(finding, ConnectivityLoss):
            return FaultyLine(**asdict(change.unverified(finding.reason)))
        return EndangeredNeed.instead_of(change.unverified(finding.reason), "use a connected next hop")

    def _discards_traffic(self, destination: Destination) -> bool:
        """Return whether a discard route takes traffic that was forwarded, or is meant for another site."""
        if self.new.next_hops[destination]:
            return False
        return self.old.forwards(destination) or self.new.is_foreign(destination)

    def _diverts_traffic(self, destination: Destination) -> bool:
        """Return whether a new destination takes traffic from a subnet, or from a route to other routers."""
        if destination in self.old.next_hops:
            return False
        if self.old.is_part_of_subnet(destination):
            return True
        has_other_hops = self.old.lookup(destination).isdisjoint(self.new.next_hops[destination])
        return has_other_hops and self.old.forwards(destination)

    def _unconnected_route(self, change: SettingChange, destination: Destination) -> Finding:
        """Report a route without a connected next hop. It is a loss unless it may be resolved otherwise."""
        switch = self._switch
        next_hops = self.new.next_hops[destination]
        reason = f"the route to {destination.prefix} on {switch.name} has no next hop in a connected subnet"
        if self.new.resolves_recursively or not next_hops:
            return change.unverified(reason)  # a route without a next hop may lead to an interface
        for hop in next_hops:
            hops_towards_hop = self.new.lookup(Destination(destination.table, IPv4Network(hop)))
            if not hops_towards_hop.issubset(next_hops):
                return change.unverified(reason)  # another static route leads to the next hop
        return ConnectivityLoss(device=switch.name, reason=reason, responsible=switch.culprits([change]))

    def is_unrelated(self, change: SettingChange) -> bool:
        """Return whether a static route is not withdrawn, and cannot divert the traffic within a VLAN."""
        route = self.route_of(change)
        if route is None or self._switch.inventory.is_routed_without_overlay:
            return False
        destination = route.destination
        was_out_of_band = self.old.is_out_of_band(destination)
        stays_out_of_band = was_out_of_band and self.new.is_out_of_band(destination)
        if destination.is_default and stays_out_of_band:
            return True
        if not was_out_of_band and not self._keeps_next_hops(destination):
            return False
        # A routing protocol can supply a default route, but tunnel endpoints have more specific routes.
        is_new = destination not in self.old.next_hops
        if destination.is_default and is_new:
            return True
        return not any(destination.prefix.overlaps(network) for network in self._underlay())

    def _keeps_next_hops(self, destination: Destination) -> bool:
        """Return whether an existing route, or a covering route that replaces it, keeps all its next hops."""
        keeps_preferred = self.old.preferred(destination) <= self.new.preferred(destination)
        return keeps_preferred and self.old.next_hops[destination] <= self.new.lookup(destination)

    def is_withdrawn(self, destination: Destination) -> bool:
        """Return whether a destination loses its route or one of its next hops."""
        if destination not in self.new.next_hops:
            return True
        return destination in self.old.next_hops and not self._keeps_next_hops(destination)
