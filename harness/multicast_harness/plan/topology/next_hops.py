"""Unicast routing between networks: the outgoing interfaces and next-hop routers.

A network is a set of switches connected by links, whether those links are up or down. All networks share one
subnet, so a host treats every other host as a neighbour. The address of a host behind a router resolves to
that router's MAC address, as with proxy ARP (RFC 1027). This module has no side effects.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from multicast_harness.net.wire.membership import Address
from multicast_harness.plan.resolve.reachability import breadth_first_search
from multicast_harness.plan.types.devices import PlanHost, PlanLink, PlanSwitch


class NextHops:
    """Finds the next-hop router on the shortest path between two networks.

    Ties are broken by the order of the routers in the scenario file.
    """

    def __init__(self, hosts: Iterable[PlanHost], links: Iterable[PlanLink]) -> None:
        self._routers: dict[str, list[PlanHost]] = {}
        """The interfaces of each router."""
        hosts = tuple(hosts)
        for host in hosts:
            if host.forwards:
                self._routers.setdefault(host.node or host.name, []).append(host)
        self._networks = _networks((host.switch for host in hosts), links) if self._routers else {}
        self._paths: dict[str, dict[str, tuple[PlanHost, PlanHost]]] = {}

    def __bool__(self) -> bool:
        """Return whether there are any routers."""
        return bool(self._routers)

    def over(self, switch: str, target: str) -> tuple[PlanHost, PlanHost] | None:
        """Return the ingress and egress interfaces of the next-hop router between two networks.

        ``switch`` is a switch in the sender's network, and ``target`` is a switch in the receiver's network.
        Return None if both switches are in the same network or there is no path.
        """
        here, there = self._networks.get(switch), self._networks.get(target)
        if here is None or there is None or here == there:
            return None
        if there not in self._paths:
            self._paths[there] = self._towards(there)
        return self._paths[there].get(here)

    def neighbour(self, interface: PlanHost, target: PlanHost) -> PlanHost:
        """Return the next hop from ``interface`` to ``target``: the target itself or a router interface."""
        way = self.over(interface.switch, target.switch)
        return target if way is None else way[0]

    def _towards(self, network: str) -> dict[str, tuple[PlanHost, PlanHost]]:
        found: dict[str, tuple[PlanHost, PlanHost]] = {}
        waiting = [network]
        for here in waiting:
            for interfaces in self._routers.values():
                out = next(
                    (interface for interface in interfaces if self._networks[interface.switch] == here), None
                )
                for ingress in interfaces if out is not None else ():
                    there = self._networks[ingress.switch]
                    if out is not None and there != network and there not in found:
                        found[there] = (ingress, out)
                        waiting.append(there)
        return found


def _networks(switches: Iterable[str], links: Iterable[PlanLink]) -> dict[str, str]:
    """Map each switch to a representative switch of its connected component."""
    joined: dict[str, list[str]] = {}
    for link in links:
        joined.setdefault(link.a[0], []).append(link.b[0])
        joined.setdefault(link.b[0], []).append(link.a[0])
    found: dict[str, str] = {}
    for switch in switches:
        if switch not in found:
            found.update(
                dict.fromkeys(breadth_first_search(switch, lambda name: joined.get(name, ())), switch)
            )
    return found


class Routes:
    """Determines the interface through which each node reaches an address."""

    def __init__(
        self, hosts: Iterable[PlanHost], switches: Iterable[PlanSwitch], links: Iterable[PlanLink]
    ) -> None:
        self._hosts = tuple(hosts)
        self._switches = tuple(switches)
        links = tuple(links)
        self._joined: dict[str, list[str]] = {switch.name: [] for switch in self._switches}
        for link in links:
            self._joined[link.a[0]].append(link.b[0])
            self._joined[link.b[0]].append(link.a[0])
        self._found: dict[str, Mapping[Address, str]] = {}
        self._next_hops = NextHops(self._hosts, links)

    def of(self, node: str) -> Mapping[Address, str]:
        """Return a node's routes as a mapping from destination address to outgoing interface.

        The default route is omitted. Interfaces are identified by their names in the plan.
        """
        if node not in self._found:
            self._found[node] = dict(self._routes(node))
        return self._found[node]

    def interface(self, host: PlanHost, address: Address) -> str:
        """Return the name of the interface through which a node sends packets to ``address``.

        ``host`` is any interface of that node.
        """
        node = host.node or host.name
        return self.of(node).get(address, node)

    def answers(self, host: PlanHost, source: Address) -> bool:
        """Return whether a packet from ``source`` passes the strict reverse path check at ``host``.

        It passes if a reply would leave through the same interface. Linux skips the check for 0.0.0.0
        (ip_mc_validate_source) and has no rp_filter for IPv6.
        """
        if source.version == 6 or source.is_unspecified:
            return True
        return self.interface(host, source) == host.name

    def _routes(self, node: str) -> Iterator[tuple[Address, str]]:
        own = [host for host in self._hosts if node in (host.node, host.name)]
        if len(own) == 1:
            return
        known: set[Address] = set()
        for host in own:
            network = breadth_first_search(host.switch, lambda switch: self._joined[switch])
            for address in self._addresses(network):
                if address not in known:
                    known.add(address)
                    if host.node:
                        yield address, host.name
        if own and own[0].forwards:
            yield from self._behind_routers(own, known)

    def _behind_routers(self, own: Sequence[PlanHost], known: set[Address]) -> Iterator[tuple[Address, str]]:
        """Yield a router's routes to hosts that are behind other routers."""
        for host in self._hosts:
            found = [(interface, self._next_hops.over(interface.switch, host.switch)) for interface in own]
            ways = [(interface, way) for interface, way in found if way is not None]
            # The path from one of the router's own networks may lead through the router itself, which then
            # gives the egress interface.
            by = next((way[1] for _, way in ways if way[0] in own), ways[0][0] if ways else None)
            if by is not None and by.node:
                addresses = (host.address, host.address6)
                yield from (
                    (address, by.name)
                    for address in addresses
                    if address is not None and address not in known
                )

    def _addresses(self, network: Mapping[str, str]) -> Iterator[Address]:
        for host in self._hosts:
            if host.switch in network:
                yield from (address for address in (host.address, host.address6) if address is not None)
        for switch in self._switches:
            if switch.name in network:
                yield switch.address
                yield from (querier.address for querier in switch.querier_ready.values())
