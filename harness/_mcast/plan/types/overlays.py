"""The VXLANs of a plan, with their hypervisors and underlay switches. See ``plan_vxlans``."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from _mcast.net.wire.membership import Address
from ..resolve.reachability import adjacency_lists, breadth_first_search
from .devices import PlanHost, PlanLink
from .optional import optional

HEADERS = {4: 50, 6: 70}
"""Overhead in bytes by IP version: inner Ethernet, VXLAN, UDP and IP headers (RFC 7348 section 5)."""
PORT = 4789
"""The standard VXLAN UDP port (RFC 7348 section 8)."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanVxlan:
    """A VXLAN overlay network in a plan.

    ``name`` is the name of the virtual switch that represents the overlay. ``stream`` is the number of the
    stream that represents the hypervisors' membership of the underlay group. ``endpoints`` maps each port of
    the virtual switch to the host that acts as its tunnel endpoint.
    """

    name: str
    group: Address
    vni: int
    ttl: int
    stream: int
    endpoints: tuple[tuple[str, str], ...]
    port: int = optional(PORT)
    on_port: tuple[str, ...] = ()
    """The hosts that join the underlay group on a bridge port instead of on the bridge interface.

    These hosts do not receive the group's traffic.
    """

    @property
    def hosts(self) -> dict[str, str]:
        """Maps each port of the VXLAN to the host that is the tunnel endpoint for that port."""
        return dict(self.endpoints)


def carriers(
    vxlans: Iterable[PlanVxlan], hosts: Mapping[str, PlanHost], links: Iterable[PlanLink]
) -> frozenset[str]:
    """Return the switches of the VXLAN underlay networks, including switches reached through routers."""
    joined = adjacency_lists((link.a[0], link.b[0]) for link in links)
    routers: dict[str, list[str]] = {}
    for host in hosts.values():
        if host.forwards:
            routers.setdefault(host.owner, []).append(host.switch)
    for switches in routers.values():
        for switch in switches:
            joined[switch].extend(other for other in switches if other != switch)
    starts = {hosts[host].switch for vxlan in vxlans for _, host in vxlan.endpoints}
    return frozenset(name for start in starts for name in breadth_first_search(start, joined.__getitem__))
