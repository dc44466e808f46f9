"""The neighbour tables of a lab's hosts: permanent entries, or the timers for ARP and neighbour discovery.

``plan/neighbours.py`` decides which a lab uses. Permanent entries do not count towards the kernel's limit of
learned entries, and they keep ARP out of captures.
"""

from collections.abc import Iterator

from _mcast.config.linux_commands import LinuxCommand, command
from _mcast.net.wire.membership import Address
from _mcast.plan.neighbours import (
    MAX_SCALED_SPEED,
    has_plain_hosts,
    multicast_clusters,
    resolves_neighbours,
    takes_unplanned_steps,
    unicast_traffic,
)
from _mcast.plan.topology.next_hops import NextHops, Routes
from _mcast.plan.types.model import Cast, Plan, PlanHost
from _mcast.plan.types.tools import PlanTool
from ..hosts.commands import run_commands
from ..links.fabric import Fabric
from ..linux.namespaces import inside
from ..linux.neighbour_timers import scale_neighbour_timers


class StaticNeighbours:
    """Adds the neighbour entries that the unicast traffic of a plan needs."""

    def __init__(self, plan: Plan, fabric: Fabric) -> None:
        self._plan = plan
        self._fabric = fabric
        self._routes = Routes(plan.hosts, plan.switches, plan.links_after(0))
        self._next_hops = NextHops(plan.hosts, plan.links_after(0))
        self._has_gateways = has_plain_hosts(plan)
        resolves = resolves_neighbours(plan)
        self._dynamic = {host.owner for host in plan.hosts if resolves or host.has_linux_state}
        """The hosts that use ARP and neighbour discovery, and that their peers resolve in the same way."""
        has_unicast = unicast_traffic(plan) or multicast_clusters(plan) or takes_unplanned_steps(plan)
        self._scales_timers = plan.speed > 1 and bool(has_unicast)
        self._direct: set[tuple[str, Address, str]] = set()
        """The interface, address and address owner of each entry that does not lead to a router."""
        self._routed: set[tuple[str, Address]] = set()
        """The interface and address of each entry that leads to a router."""
        self._unrouted = set(plan.unrouted_routers)

    def release(self, owner: str) -> None:
        """Remove the entries that the commands of a host can invalidate, so that they are resolved normally.

        These are the host's own entries and the entries for its addresses.
        """
        if owner in self._dynamic:
            return
        self._dynamic.add(owner)
        self._scale_timers(tuple(host.name for host in self._plan.hosts))
        removals: dict[str, list[LinuxCommand]] = {}
        for entry in tuple(self._direct):
            interface, address, neighbour = entry
            host = self._plan.host(interface)
            if owner in {host.owner, neighbour}:
                self._direct.remove(entry)
                removal = command("ip", "neighbour", "del", address, "dev", host.interface)
                removals.setdefault(host.owner, []).append(removal)
        for name, commands in removals.items():
            with inside(self._fabric.host_fd(name)):
                run_commands(commands)

    def remove_next_hops(self, router: str) -> None:
        """Remove the entries with which a router reaches the hosts behind other routers, and add no more."""
        self._unrouted.add(router)
        removals = []
        for host in self._plan.interfaces_of(router):
            addresses = (address for interface, address in self._routed if interface == host.name)
            removals += [command("ip", "neighbour", "del", to, "dev", host.interface) for to in addresses]
        with inside(self._fabric.host_fd(router)):
            run_commands(removals)

    def add_to(self, names: tuple[str, ...]) -> None:
        """Add the entries on those of the named hosts that send or forward unicast, and set the timers."""
        self._scale_timers(names)
        for tool in self._plan.tools:
            parties = self._addresses_of(tool) if tool.unicasts else []
            owners = {party.owner for _, party in parties}
            for owner in dict.fromkeys(self._plan.host(name).owner for name in names):
                if owner in owners:
                    self._add_neighbours(owner, [entry for entry in parties if entry[1].owner != owner])
        for stream in self._plan.streams:
            if stream.cast is Cast.MULTICAST:
                continue
            for name in names:
                if name in stream.senders:
                    others = (self._plan.host(other) for other in stream.receivers if other != name)
                    self._add_neighbours(name, [(o.unicast_for(stream.group), o) for o in others])
        for name in names:
            if self._plan.host(name).forwards:
                self._add_neighbours(name, list(self._addressed()))
        self._add_ipv6_next_hops(names)

    def _add_ipv6_next_hops(self, names: tuple[str, ...]) -> None:
        """Add an entry for every IPv6 address behind a router, because routers only have a proxy for ARP.

        The token of a multicast cluster and the user's programs need these entries.
        """
        if not self._next_hops:
            return
        addresses: list[tuple[Address, PlanHost]] = [
            (host.address6, host) for host in self._plan.hosts if host.address6 is not None
        ]
        for owner in dict.fromkeys(self._plan.host(name).owner for name in names):
            if self._plan.host(owner).address6 is not None:
                others = [entry for entry in addresses if entry[1].owner != owner]
                self._add_neighbours(owner, others, only_routed=True)

    def _scale_timers(self, names: tuple[str, ...]) -> None:
        for name in names if self._scales_timers and self._dynamic else ():
            with inside(self._fabric.host_fd(name)):
                scale_neighbour_timers(
                    self._plan.host(name).interface, min(self._plan.speed, MAX_SCALED_SPEED)
                )

    def _addressed(self) -> Iterator[tuple[Address, PlanHost]]:
        """Yield every unicast destination that a router may have to forward to."""
        for tool in self._plan.tools:
            if tool.unicasts:
                yield from self._addresses_of(tool)
        for stream in self._plan.streams:
            if stream.cast is Cast.UNICAST:
                receivers = map(self._plan.host, stream.receivers)
                yield from ((receiver.unicast_for(stream.group), receiver) for receiver in receivers)

    def _addresses_of(self, tool: PlanTool) -> list[tuple[Address, PlanHost]]:
        """Return the address of every interface of the nodes that run a tool, paired with the interface."""
        interfaces = (
            interface
            for party in (*tool.parties, *tool.helpers)
            for interface in self._plan.interfaces_of(party)
        )
        return [(interface.address_for(tool.heard_group), interface) for interface in interfaces]

    def _add_neighbours(
        self, name: str, neighbours: list[tuple[Address, PlanHost]], *, only_routed: bool = False
    ) -> None:
        """Add permanent neighbour entries to a host.

        Each entry is added on the interface through which the neighbour is reached, and uses the MAC address
        of the next hop. With ``only_routed``, the neighbours on the host's own networks are omitted.
        """
        host = self._plan.host(name)
        by: dict[str, list[tuple[Address, str]]] = {}
        for address, other in neighbours if host.managed else ():
            interface = self._routes.interface(host, address)
            neighbour = self._next_hops.neighbour(self._plan.host(interface), other)
            if neighbour.owner == other.owner:
                if only_routed or self._dynamic & {host.owner, other.owner}:
                    continue
                self._direct.add((interface, address, other.owner))
            elif host.owner in self._unrouted or (self._has_gateways and address.version == 4):
                continue
            else:
                self._routed.add((interface, address))
            by.setdefault(interface, []).append((address, neighbour.mac))
        for interface, found in by.items():
            self._fabric.set_neighbours(interface, found)
