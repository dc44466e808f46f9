"""Withdraw the lab's static routes from a router on which a program starts, which may be a routing daemon."""

from dataclasses import replace

from _mcast.analysis.observations.model import Remark
from _mcast.plan.topology.static_routes import ABSENT_GATEWAY
from ..lab_part import LabContext, LabPart
from ..links.fabric import Fabric
from .neighbours import StaticNeighbours


class LabRoutes(LabPart):
    """The routes with which the routers of a lab reach the hosts behind other routers."""

    def __init__(self, lab: LabContext, fabric: Fabric, neighbours: StaticNeighbours) -> None:
        super().__init__(lab)
        self._fabric = fabric
        self._neighbours = neighbours
        self._withdrawable = {
            host.name for host in lab.plan.routers if host.forwards and not host.keeps_unicast_routes
        }

    def leave_to(self, host: str, program: str) -> None:
        """Leave the routing of a host to a program, also after a boot. Only routers are affected."""
        if host not in self._withdrawable:
            return
        self._withdrawable.remove(host)
        interfaces = [interface for interface in self._plan.interfaces_of(host) if interface.managed]
        # If a subnet spans several networks, the next router answers ARP for the hosts behind it.
        common = [self._plan.address_of(each).network for each in interfaces if not each.prefix_length]
        had_routes = False
        for interface in interfaces:
            routes = self._fabric.static_routes(interface.name)
            had_routes |= bool(routes)
            dead_ends = tuple(
                replace(route, gateway=ABSENT_GATEWAY, is_gateway_connected=False)
                for route in routes
                if any(map(route.destination.subnet_of, common))
            )
            self._fabric.set_static_routes(interface.name, dead_ends)
        self._neighbours.remove_next_hops(host)
        if had_routes:
            text = (
                f"{host} has no static routes to the hosts behind other routers, because it runs {program}; "
                'if that is not a unicast routing daemon, set "unicast_routes: on" on the router'
            )
            self._emit(Remark(at_s=self._clock.now(), text=text))
