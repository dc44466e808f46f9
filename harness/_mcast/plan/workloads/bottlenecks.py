"""Find the rate of the path between two hosts, as the timeline changes link states and impairments."""

import math
from collections import defaultdict
from collections.abc import Iterator
from itertools import groupby, product

from ..resolve.reachability import breadth_first_search
from ..topology.links import link_cable
from ..topology.next_hops import Routes
from ..types.bulk import PACKET_BYTES
from ..types.impairment import FrameKind
from ..types.live_ports import by_interface
from ..types.model import Action, ActionKind, End, ImpairedEnd, Plan

_Edges = dict[str, list[tuple[str, End]]]
"""The neighbours of each device, each with the link end whose rate limits the frames to that neighbour."""


def path_rates(plan: Plan, sender: str, receiver: str) -> Iterator[tuple[float, float | None]]:
    """Yield the lowest link rate between two hosts, at time 0 and at the time of each timeline step.

    The rate is infinite if no link limits it, and None if there is no path. If there are several paths, the
    fastest path counts.
    """
    routes = Routes(plan.hosts, plan.switches, plan.links_after(0))
    source = routes.interface(plan.host(sender), plan.host(receiver).address)
    edges = _edges(plan, source, receiver)
    rates = {impaired.end: _rate(impaired) for impaired in plan.impaired}
    unused = {end for link in plan.links if not link.carries for end in link_cable(link)}
    yield 0.0, _widest(edges, rates, unused, source, receiver)
    for at_s, actions in groupby(plan.actions, lambda action: action.at_s):
        for action in actions:
            rates |= {impaired.end: _rate(impaired) for impaired in action.impaired}
            _follow_links(plan, action, unused)
        yield at_s, _widest(edges, rates, unused, source, receiver)


def _rate(impaired: ImpairedEnd) -> float:
    """Return the lowest rate that applies to full-size unicast frames."""
    rates = (
        impairment.rate_bit_s
        for impairment in impaired.impairments
        if impairment.kind in {FrameKind.ALL, FrameKind.UNICAST}
        and (impairment.larger_than or 0) < PACKET_BYTES
    )
    return min(filter(None, rates), default=math.inf)


def _follow_links(plan: Plan, action: Action, unused: set[End]) -> None:
    if action.kind is ActionKind.LINK_DOWN:
        unused.update(action.ends)
    elif action.kind is ActionKind.LINK_UP:
        unused.difference_update(action.ends)
    elif action.kind is ActionKind.CHANGE_OVER:
        for cable in (link_cable(link) for link in plan.links if link.a[0] == action.target):
            (unused.difference_update if cable[0] in action.ends else unused.update)(cable)


def _edges(plan: Plan, *interfaces: str) -> _Edges:
    edges: _Edges = defaultdict(list)
    cables = [link_cable(link) for link in plan.links]
    live_ports = by_interface(plan.live_ports)
    for host in map(plan.host, interfaces):
        port = live_ports.get(host.name)
        if port is None:
            cables.append(host.cable)
            continue
        for member, vlan in product(port.members, port.vlans):
            near, far = plan.host(member.host).cable
            edges[host.name].append((vlan.switch, near))
            edges[vlan.switch].append((host.name, far))
    for near, far in cables:
        edges[near.device].append((far.device, near))
        edges[far.device].append((near.device, far))
    return edges


def _widest(edges: _Edges, rates: dict[End, float], unused: set[End], start: str, goal: str) -> float | None:
    def reaches(rate: float) -> bool:
        def neighbours(device: str) -> Iterator[str]:
            for there, end in edges[device]:
                if end not in unused and rates.get(end, math.inf) >= rate:
                    yield there

        return goal in breadth_first_search(start, neighbours)

    return next(filter(reaches, sorted({math.inf, *rates.values()}, reverse=True)), None)
