"""Find the traffic that a plan's multicast routes cover, and the router interfaces at which it arrives."""

from collections.abc import Iterable, Iterator

from _mcast.net.wire.membership import Address
from ..resolve.reachability import adjacency_lists, breadth_first_search
from .model import Cast, Plan, PlanLink, PlanStream
from .routing import stays_on_link


def routed_streams(plan: Plan) -> Iterator[PlanStream]:
    """Yield the streams and the replies of probe tools whose group a multicast route covers."""
    if not plan.routes:
        return
    for stream in (*plan.streams, *(stream for tool in plan.tools for stream in tool.answers())):
        is_routable = stream.cast is Cast.MULTICAST and not stays_on_link(stream.group)
        if is_routable and any(route.includes(stream.group) for route in plan.routes):
            yield stream


def find_ingress_interfaces(plan: Plan, switch: str, group: Address) -> dict[str, list[str]]:
    """Map each router to the interfaces on which its routes can receive a group from a switch."""
    routes = [route for route in plan.routes if route.includes(group)]
    domains = find_domains((switch, *(plan.host(route.goes_out).switch for route in routes)), plan.links)
    found: dict[str, list[str]] = {}
    origins = [(switch, "")]
    for network, sending_interface in origins:
        for route in routes:
            ingress = plan.host(route.came_in)
            if ingress.name == sending_interface or ingress.switch not in domains[network]:
                continue
            if ingress.name not in found.setdefault(ingress.owner, []):
                found[ingress.owner].append(ingress.name)
            if (origin := (plan.host(route.goes_out).switch, route.goes_out)) not in origins:
                origins.append(origin)
    return found


def find_domains(switches: Iterable[str], links: Iterable[PlanLink]) -> dict[str, frozenset[str]]:
    """Map each switch to the set of switches that it can reach over links, including links that are down."""
    joined = adjacency_lists((link.a[0], link.b[0]) for link in links)
    return {start: frozenset(breadth_first_search(start, joined.__getitem__)) for start in set(switches)}
