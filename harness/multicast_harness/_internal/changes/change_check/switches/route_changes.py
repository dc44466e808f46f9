"""Evaluate the added and removed static routes of a switch."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection
from dataclasses import asdict
from ipaddress import IPv4Network

from ..line_diff import EndangeredNeed, FaultyLine, SettingChange
from ..losses import ConnectivityLoss
from .change import SwitchChange
from .loss_findings import Finding
from .routes import Destination, StaticRoutes, destination_of, preferred_next_hops

_DISCARD = re.compile(r"(?<!\S)(?:null ?0?|nullroute|blackhole|discard|reject)(?!\S)", re.I)


class RouteChanges:
    """The static routes of a switch before and after a change.

    ``underlay`` returns the networks on which VXLAN tunnels may depend.
    """

    def __init__(self, switch: SwitchChange, underlay: Callable[[], Collection[IPv4Network]]) -> None:
        self._switch, self._underlay = switch, underlay
        self.old = StaticRoutes(switch.pair.old)
        self.new = StaticRoutes(switch.pair.new)

    def risk(self, change: SettingChange) -> Finding | None:
        """Report an added route that may divert or discard traffic. Return None for any other change."""
        destination = destination_of(change.setting.clause)
        if change.kind != "added" or destination is None or destination not in self.new.next_hops:
            return None
        prefix = destination.prefix
        if self._is_second_default(change, destination):
            return change.unverified("a second default route takes a share of the routed traffic")
        if self._discards_traffic(change, destination):
            return change.unverified(f"the traffic to {prefix} is discarded on {self._switch.name}")
        if self._diverts_traffic(destination):
            return change.unverified(f"the route to {prefix} diverts a part of a subnet or route")
        carried_traffic = self.old.is_connected(destination) and not self.old.is_out_of_band(destination)
        if carried_traffic and not self.new.is_connected(destination):
            return self._unconnected_route(change, destination)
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

    def _is_second_default(self, change: SettingChange, destination: Destination) -> bool:
        """Return whether the default route keeps its next hops, and gains another that is not a backup."""
        old_hops = self.old.next_hops.get(destination)
        if not destination.is_default or not old_hops:
            return False
        new_hops = self.new.next_hops[destination]
        only_gains_hops = old_hops.issubset(new_hops) and old_hops != new_hops
        added_preferred_hops = preferred_next_hops(change.setting.clause) - old_hops
        return only_gains_hops and bool(added_preferred_hops)

    def _discards_traffic(self, change: SettingChange, destination: Destination) -> bool:
        """Return whether a route discards traffic that was forwarded, or that is meant for another site."""
        is_discard_route = _DISCARD.search(str(change.setting.clause)) is not None
        if not is_discard_route or self.new.next_hops[destination]:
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
        destination = destination_of(change.setting.clause)
        if destination is None or self._switch.inventory.is_routed_without_overlay:
            return False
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
        old_hops = self.old.next_hops[destination]
        if not old_hops:  # The route leads to an interface, so only the route itself can be compared.
            return destination in self.new.next_hops
        return old_hops.issubset(self.new.lookup(destination))

    def is_withdrawn(self, destination: Destination) -> bool:
        """Return whether a destination loses its route or one of its next hops."""
        if destination not in self.new.next_hops:
            return True
        old_hops = self.old.next_hops.get(destination, set())
        return not old_hops.issubset(self.new.next_hops[destination])
