"""Forward multicast along the routes of a plan.

The kernel forwards wherever it can. Many kernels lack CONFIG_IP_MROUTE, and the lab then forwards the frames
itself. Unicast is always routed by the kernel (see ``Fabric``).

Only the kernel applies all of a router's firewall rules. The lab programs its routes in advance, because the
kernel queues only four packets for a missing entry. The substitute shares its evaluator with the model and
the explanations. It ends a run only when a datagram meets a rule that it cannot apply, because most rule sets
have NAT rules and rate limits that no multicast reaches.
"""

from collections.abc import Sequence

from _mcast.net.protocols.effects import TableChange
from _mcast.net.sockets.loop import Loop
from _mcast.net.wire.membership import Address
from _mcast.plan.types.devices import HostCommand
from _mcast.plan.types.model import Plan, PlanHost
from _mcast.plan.types.multicast_paths import find_ingress_interfaces, routed_streams
from _mcast.plan.types.routing import Routing, proxy_upstreams
from ..linux.namespaces import Enter
from .forwarding_rules import ForwardingRules
from .kernel_router import KernelRouter, can_forward
from .proxy_joins import ProxyJoins
from .userspace_router import UserspaceRouter


class MulticastRouters:
    """The multicast forwarding of all routers that have routes. ``enter`` enters the namespace of a host."""

    def __init__(self, plan: Plan, loop: Loop, enter: Enter) -> None:
        self._plan = plan
        self._loop = loop
        self._enter = enter
        self.routing = Routing(plan.routes)
        self._names = tuple(dict.fromkeys(plan.host(route.came_in).owner for route in plan.routes))
        self._in_kernel: dict[tuple[str, int], KernelRouter] = {}
        self.in_userspace: dict[str, UserspaceRouter] = {}
        """The routers for which the lab forwards the frames of at least one IP version."""
        self._proxies = {
            downstream: ProxyJoins(plan.host(upstream))
            for downstream, upstream in proxy_upstreams(plan.routes).items()
        }
        for name in self._names:
            self._open(name)

    def _open(self, name: str) -> None:
        interfaces = self._plan.interfaces_of(name)
        routes = [route for host in interfaces for route in self.routing.at(host.name)]
        unsupported = []
        with self._enter(name):
            for version in (4, 6) if interfaces[0].address6 else (4,):
                if can_forward(version, interfaces, routes):
                    self._in_kernel[name, version] = KernelRouter(
                        version, interfaces, self.routing, self._loop
                    )
                    self._add_planned_entries(name, version)
                else:
                    unsupported.append(version)
            if unsupported:
                rules = ForwardingRules(self._plan, name, self._loop)
                self.in_userspace[name] = UserspaceRouter(
                    unsupported, interfaces, self.routing, rules, self._loop
                )

    def _add_planned_entries(self, name: str, version: int) -> None:
        """Add the entries for the plan's traffic, because the kernel queues only four packets without one."""
        for stream in routed_streams(self._plan):
            if stream.group.version != version:
                continue
            sources: dict[str, list[Address]] = {}
            for sender in map(self._plan.host, stream.senders):
                sources.setdefault(sender.switch, []).append(sender.address_for(stream.group))
            for switch, addresses in sources.items():
                interfaces = find_ingress_interfaces(self._plan, switch, stream.group).get(name, ())
                if len(interfaces) != 1:
                    continue  # the first datagram decides
                for source in addresses:
                    self._in_kernel[name, version].add_entry(source, stream.group, interfaces[0])

    def update_members(self, interface: str, change: TableChange) -> None:
        """Follow a change in the members or the querier of an interface, which can affect other routers."""
        self.routing.update_members(interface, change)
        for router in self._in_kernel.values():
            router.update_entries(change.group)
        if change.group is not None and interface in self._proxies:
            with self._enter(interface):
                self._proxies[interface].follow(change)

    def follow_commands(self, name: str, commands: Sequence[HostCommand]) -> None:
        """Update the rules of a router from all commands that it has run since it booted."""
        if name in self.in_userspace:
            with self._enter(name):
                self.in_userspace[name].rules.load(commands)

    def forget_sources(self) -> None:
        """Remove the kernel's forwarding entries, because a source may now be behind another interface."""
        for (name, version), router in self._in_kernel.items():
            router.close()
            with self._enter(name):
                interfaces = self._plan.interfaces_of(name)
                self._in_kernel[name, version] = KernelRouter(version, interfaces, self.routing, self._loop)

    def reopen(self, host: PlanHost) -> None:
        """Move a router's sockets to its new namespace. Call it in that namespace, for each interface."""
        if host.name in self._proxies:
            self._proxies[host.name].reopen()
        if host.name in self._names:
            self._close(host.name)
            self._open(host.name)

    def newly_dropped(self) -> int:
        """Return the number of frames that were dropped since the last call because they were read late."""
        return sum(router.newly_dropped() for router in self.in_userspace.values())

    def _close(self, name: str) -> None:
        for version in (4, 6):
            if (name, version) in self._in_kernel:
                self._in_kernel.pop((name, version)).close()
        if name in self.in_userspace:
            self.in_userspace.pop(name).close()

    def close(self) -> None:
        """Close every socket."""
        for joins in self._proxies.values():
            joins.close()
        for name in self._names:
            self._close(name)
