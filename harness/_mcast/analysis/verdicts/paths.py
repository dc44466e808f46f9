"""Finds the switches and ports that can carry the multicast traffic evaluated by an expectation."""

from collections import Counter
from collections.abc import Collection, Iterable

from _mcast.plan.types.model import Plan


def networks_until(plan: Plan, until_s: float) -> list[Plan]:
    """Return the initial network, and the network after each ``configure`` step up to ``until_s``."""
    return [plan.network_after(steps) for steps in range(len(plan.configure_steps_until(until_s)) + 1)]


def reachable_switches(plan: Plan, starts: Iterable[str]) -> frozenset[str]:
    """Return the switches that are reachable from the ``starts`` switches, even over links that are down."""
    if plan.routes or plan.vxlans:
        return frozenset(switch.name for switch in plan.switches)
    return frozenset(_search(plan, starts))


def egress_ports(plan: Plan, senders: Collection[str], receivers: Collection[str]) -> dict[str, set[str]]:
    """Return each switch's egress ports on the paths from the senders to the receivers.

    The result is exact for a tree topology. With loops, routers or tunnels, it includes every port between
    switches.
    """
    ports: dict[str, set[str]] = {}
    for name in receivers:
        if len(senders) > 1 or name not in senders:
            host = plan.host(name)
            ports.setdefault(host.switch, set()).add(host.port)
    sending = Counter(plan.host(name).switch for name in senders)
    receiving = Counter(plan.host(name).switch for name in receivers)
    parents = _search(plan, list(sending)[:1])
    links = [link for link in plan.links if link.a[0] in parents]
    if plan.routes or plan.vxlans or len(links) >= len(parents) or not sending.keys() <= parents.keys():
        # The links include those to the members of an active-backup bond, which is planned as a switch.
        for link in plan.links:
            for name, port in (link.a, link.b):
                ports.setdefault(name, set()).add(port)
        if plan.routes or plan.vxlans:
            for switch in plan.switches:
                ports.setdefault(switch.name, set()).update(port.name for port in switch.ports)
        return ports
    all_receivers = sum(count for name, count in receiving.items() if name in parents)
    for name, uplink in reversed(parents.items()):
        if uplink is None:
            continue
        own_port, parent, parent_port = uplink
        if sending[name] and receiving[name] < all_receivers:
            ports.setdefault(name, set()).add(own_port)
        if receiving[name] and sending[name] < len(senders):
            ports.setdefault(parent, set()).add(parent_port)
        sending[parent] += sending[name]
        receiving[parent] += receiving[name]
    return {name: found for name, found in ports.items() if name in parents}


def _search(plan: Plan, starts: Iterable[str]) -> dict[str, tuple[str, str, str] | None]:
    """Return a tree of the switches that are reachable from ``starts``, with parents before their children.

    Each switch maps to its uplink port, its parent switch and the parent's port.
    """
    neighbours: dict[str, list[tuple[str, str, str]]] = {}
    for link in plan.links:
        for (name, port), (peer, peer_port) in ((link.a, link.b), (link.b, link.a)):
            neighbours.setdefault(name, []).append((port, peer, peer_port))
    parents: dict[str, tuple[str, str, str] | None] = dict.fromkeys(starts)
    waiting = list(parents)
    while waiting:
        name = waiting.pop()
        for port, peer, peer_port in neighbours.get(name, ()):
            if peer not in parents:
                parents[peer] = (peer_port, name, port)
                waiting.append(peer)
    return parents
