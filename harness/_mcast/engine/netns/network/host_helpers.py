"""The objects that send packets on behalf of a lab's hosts, through sockets in the hosts' namespaces.

The helpers are queriers, emulated IGMP and MLD stacks, senders of forged frames, senders of membership
reports after a bond failover, and multicast routers.
"""

from collections.abc import Container

from _mcast.analysis.observations.model import UserspaceRouting
from _mcast.engine.common.host_queriers import QuerierRole
from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.settings.hosts import mld_version
from _mcast.plan.types.model import ActionKind, End, PlanHost
from ..hosts.emulated_host import EmulatedHost
from ..hosts.failover_reports import FailoverReporter
from ..hosts.multicast_router import MulticastRouters
from ..hosts.packet_injection import Forger
from ..hosts.router import RouterQuerier, advertised_intervals
from ..lab_part import LabContext, LabPart
from ..linux.interfaces import interface_of
from ..linux.namespaces import Enter


class HostHelpers(LabPart):
    """The helpers of all hosts, by host name. ``enter`` enters the namespace of a host."""

    def __init__(self, lab: LabContext, enter: Enter) -> None:
        super().__init__(lab)
        self._enter = enter
        self.queriers: dict[tuple[Dialect, str], RouterQuerier] = {}
        self.emulated: dict[str, EmulatedHost] = {}
        self.bonded: dict[str, FailoverReporter] = {}
        self.routers: MulticastRouters | None = None
        self._forgers: dict[str, Forger] = {}

    def create(self, *, runs_programs: bool = False) -> None:
        """Create the helpers that the plan needs. With ``runs_programs``, any host may get a firewall."""
        plan, loop, clock = self._plan, self._loop, self._clock
        self.routers = MulticastRouters(plan, loop, self._enter)
        behind_bonds = {
            name for switch in plan.switches if switch.is_bond for name in self.behind(switch.name)
        }
        behind_bonds.update(
            action.target for action in plan.actions if action.kind is ActionKind.REPORT_AGAIN
        )
        for host in plan.hosts:
            name = host.name
            bonded = name in behind_bonds
            if not host.querier and not host.emulated and not bonded:
                continue
            with self._enter(name):
                if bonded:
                    prefix_length = host.prefix_length or plan.prefix_length
                    self.bonded[name] = FailoverReporter(host, prefix_length, mld_version(plan, host))
                for dialect in host.querier:
                    may_have_rules = runs_programs or host.owner in plan.linux_hosts
                    role = QuerierRole(name, plan.routes, self.routers.update_members)
                    self.queriers[dialect, name] = RouterQuerier(
                        self._lab, host, role, dialect=dialect, may_have_rules=may_have_rules
                    )
                if host.emulated:
                    self.emulated[name] = EmulatedHost(host, loop, clock, plan.seed)
        if self.queriers and clock.speed != 1:
            intervals_s = advertised_intervals(plan, clock.speed)
            for querier in self.queriers.values():
                querier.use_exact_intervals(intervals_s)
        for action in plan.actions:
            if action.kind is ActionKind.FORGE:
                self.forger(action.target)
        for name in self.routers.in_userspace:
            self._emit(UserspaceRouting(at_s=0.0, host=name))

    def links_up(self, ports: Container[End]) -> None:
        """Notify the queriers of the hosts on some switch ports that their links have come up."""
        for (_, name), querier in self.queriers.items():
            host = self._plan.host(name)
            if End(device=host.switch, port=host.port) in ports:
                querier.link_up()

    def forger(self, host: str) -> Forger:
        """Return a host's sender of forged frames, which is created on first use."""
        if host not in self._forgers:
            with self._enter(host):
                self._forgers[host] = Forger(interface_of(self._plan.host(host)), self._clock.speed)
        return self._forgers[host]

    def behind(self, bond: str) -> tuple[str, ...]:
        """Return the nodes whose traffic passes through a bond.

        The result is the node that owns the bond or, if a bridge owns the bond, the nodes that are attached
        to that bridge in the bond's VLAN.
        """
        owner = self._plan.switch(bond).ports[0].peer
        return tuple(host.name for host in self._plan.hosts if owner in {host.name, host.switch})

    def announce(self, node: str) -> None:
        """Make the switches learn the new location of a node whose bond has failed over."""
        with self._enter(node):
            self.bonded[node].announce()

    def report_again(self, node: str) -> None:
        """Make a node behind a bond report all its memberships immediately."""
        if node in self.emulated:
            self.emulated[node].report_again()
            return
        with self._enter(node):
            self.bonded[node].send()

    def reopen(self, host: PlanHost) -> None:
        """Move the sockets of an interface's helpers to the host's new namespace."""
        name = host.name
        if name in self._forgers:
            self._forgers.pop(name).close()
        queriers = (self.queriers[dialect, name] for dialect in host.querier)
        with self._enter(name):
            for helper in (*queriers, self.emulated.get(name), self.bonded.get(name)):
                if helper is not None:
                    helper.close()
                    helper.open()
            if self.routers is not None:
                self.routers.reopen(host)

    def close(self) -> None:
        """Close all sockets."""
        if self.routers is not None:
            self.routers.close()
        for owned in (self.queriers, self.emulated, self._forgers, self.bonded):
            for helper in owned.values():
                helper.close()
