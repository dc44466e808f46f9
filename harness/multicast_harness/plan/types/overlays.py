"""The VXLANs of a plan, with their hypervisors and underlay switches. See ``plan_vxlans``."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from multicast_harness.net.wire.membership import Address
from multicast_harness.plan.resolve.reachability import breadth_first_search
from multicast_harness.plan.types.devices import PlanHost, PlanLink

HEADERS = {4: 50, 6: 70}
"""Overhead in bytes by IP version: inner Ethernet, VXLAN, UDP and IP headers (RFC 7348 section 5)."""
PORT = 4789
"""The VXLAN UDP port (RFC 7348 section 8)."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanVxlan:
    """An overlay network.

    ``name`` is the name of the switch that represents it. ``stream`` is the number of the stream that
    represents the hypervisors' group membership. ``endpoints`` maps each port of the switch to the host that
    terminates it.
    """

    name: str
    group: Address
    vni: int
    ttl: int
    stream: int
    endpoints: tuple[tuple[str, str], ...]
    on_port: tuple[str, ...] = ()
    """Hosts whose interface is a bridge but which join the group on its port, where the traffic is lost."""

    @property
    def hosts(self) -> dict[str, str]:
        """The endpoint hosts, keyed by port."""
        return dict(self.endpoints)


def carriers(
    vxlans: Iterable[PlanVxlan], hosts: Mapping[str, PlanHost], links: Iterable[PlanLink]
) -> frozenset[str]:
    """Return the switches of the underlay networks, including those reached through routers."""
    joined: dict[str, list[str]] = {}
    for link in links:
        joined.setdefault(link.a[0], []).append(link.b[0])
        joined.setdefault(link.b[0], []).append(link.a[0])
    routers: dict[str, list[str]] = {}
    for host in hosts.values():
        if host.forwards:
            routers.setdefault(host.node or host.name, []).append(host.switch)
    for switches in routers.values():
        for switch in switches:
            joined.setdefault(switch, []).extend(other for other in switches if other != switch)
    starts = {hosts[host].switch for vxlan in vxlans for _, host in vxlan.endpoints}
    return frozenset(
        name
        for start in starts
        for name in breadth_first_search(start, lambda switch: joined.get(switch, ()))
    )
