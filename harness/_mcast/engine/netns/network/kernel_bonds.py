"""Operate the bonds of a plan that a lab has built from the kernel's bonding driver.

The driver selects the members itself, so the lab skips the predicted failovers and records the real ones.

A lab that only replayed the predictions would agree with the model even where both are wrong. Kernel bonds
are not required, because that would exclude higher speeds and hosts without the driver. The model omits
transmit balancing, which would need the load of each member.
"""

import time
from collections.abc import Callable, Sequence
from functools import partial

from _mcast.analysis.observations.model import PortState, StepExecuted
from _mcast.errors import LabError
from _mcast.net.protocols.link_aggregation import LACP_TICK_S
from _mcast.plan.types.bonds import LACP_PART, REPORTS_EVERY_S, PlanBond, describe_failover
from _mcast.plan.types.live_ports import PortStatus
from _mcast.plan.types.model import Action, ActionKind
from _mcast.scenario.profiles import DataPlane
from ..lab_part import LabContext, LabPart
from ..links.fabric import READY_LIMIT_S, Fabric
from ..links.impairments import ImpairedLinks
from ..links.wiring import End
from ..linux.change_watcher import ChangeWatcher
from ..linux.interfaces import LINK_CHANGES
from ..linux.namespaces import inside
from ..linux.sockets import INTERFACE
from .host_helpers import HostHelpers

IDLE_POLL_S = 1.0
"""The interval at which LACP states are read. The kernel does not report every change."""


class KernelBonds(LabPart):
    """The kernel bonds of a lab. ``bonds`` are those that the scenario describes with ``bond``."""

    def __init__(
        self, lab: LabContext, bonds: Sequence[PlanBond], fabric: Fabric, helpers: HostHelpers
    ) -> None:
        super().__init__(lab)
        self._fabric = fabric
        self._helpers = helpers
        self._standby = {bond.far_end.device: bond for bond in bonds if bond.partner is None}
        """The bonds that have one active member, by the name of their device."""
        self._negotiating = [bond for bond in bonds if bond.options.runs_lacp]
        self._suspended: set[PlanBond] = set()
        self._nodes = {node for name in self._standby for node in helpers.behind(name)}
        # A balance-rr bond resends the reports of its own stack, but knows no emulated memberships.
        aggregated = {bond.end.device for bond in bonds if bond.partner is not None}
        self._nodes.update(
            host.name for host in lab.plan.hosts if host.name in aggregated and not host.emulated
        )
        self._active: dict[str, int | None] = {}
        self._watchers: dict[str, ChangeWatcher] = {}

    def start(self, links: ImpairedLinks) -> None:
        """Wait until all bundles use their members, and start to watch for failovers. Raises LabError."""
        limit_s = time.monotonic() + READY_LIMIT_S
        while waiting := self._fabric.bundles.negotiating():
            if time.monotonic() > limit_s:
                raise LabError(
                    f"timed out after {READY_LIMIT_S:g} s while LACP was negotiating on {waiting[0][0]}"
                )
            links.relay.forward_for(LACP_TICK_S)
        for name, bond in self._standby.items():
            self._active[name] = self._fabric.bundles.active_member(self._end_of(bond))
            self._watch(name)
        self._poll(links)

    def _poll(self, links: ImpairedLinks) -> None:
        self.suspend_expired(links)
        if self._negotiating:
            interval_s = LACP_TICK_S if self._suspended else IDLE_POLL_S
            self._loop.call_at(self._loop.now() + interval_s, partial(self._poll, links))

    def suspend_expired(self, links: ImpairedLinks) -> None:
        """Suspend the ports that have no LACP partner, as a switch does. Linux would use a member."""
        expired = set()
        for bond in self._negotiating:
            if self._fabric.bundles.is_negotiating(self._end_of(bond)):
                expired.add(bond)
            if (bond in expired) != (bond in self._suspended):
                links.suspend(bond, is_suspended=bond in expired)
                state = PortStatus.EXPIRED if bond in expired else PortStatus.FORWARDING
                port = f"{bond.far_end.device}:{bond.far_end.port}"
                self._emit(PortState(at_s=self._clock.now(), port=port, state=state.value, member=LACP_PART))
        self._suspended = expired

    def replaces(self, action: Action) -> bool:
        """Return whether an action is the predicted reaction of a bond that decides for itself."""
        if action.kind is ActionKind.CHANGE_OVER:
            return action.target in self._standby
        return action.kind is ActionKind.REPORT_AGAIN and action.target in self._nodes

    def follow_links(self) -> None:
        """Give the members of the active-backup bonds the carriers of their links."""
        is_up = self._fabric.is_up
        for name, bond in self._standby.items():
            carriers = [is_up(*link.a) and is_up(*link.b) for link in self._plan.links if link.a[0] == name]
            self._fabric.bundles.set_carriers(self._end_of(bond), carriers)

    def interrupt_lacp(self, host: str) -> None:
        """Keep the members of a host's LACP bond down until the link monitor has noticed a restart.

        If the monitor misses a brief loss of carrier, the kernel never selects an aggregator again.
        """
        for bond in self._negotiating:
            end = self._end_of(bond)
            device, _ = end
            if device == host:
                self._fabric.bundles.set_end(end, up=False)
                due_s = self._loop.now() + bond.options.miimon_s + LACP_TICK_S
                self._loop.call_at(due_s, partial(self._fabric.bundles.set_end, end, up=True))

    def when_in_effect(self, port: End, notify: Callable[[], None], *, up: bool) -> None:
        """Call ``notify`` for a change of a port. An aggregated bundle is up only once it uses a member.

        A Linux bridge reacts to the carrier instead.
        """
        end = self._fabric.link_end(*port)
        is_suspended = any(port == (bond.far_end.device, bond.far_end.port) for bond in self._suspended)
        waits = up and self._plan.switch(port[0]).platform is not DataPlane.LINUX_BRIDGE
        if (
            waits
            and end in self._fabric.bundles
            and (is_suspended or self._fabric.bundles.is_negotiating(end))
        ):
            retry = partial(self.when_in_effect, port, notify, up=up)
            self._loop.call_at(self._loop.now() + LACP_TICK_S, retry)
        elif not up or self._fabric.is_up(*port):
            notify()

    def interface_behind(self, device: str, port: str) -> tuple[int, str] | None:
        """Return the namespace and name of a kernel bond, if a planned port exists only as its members."""
        bond = self._standby.get(device)
        if bond is None or port != bond.far_end.port:
            return None
        owner, interface = self._end_of(bond)
        if interface == INTERFACE:
            interface = self._plan.host(owner).interface
        return self._fabric.bundles.namespace_of(owner), interface

    def renew(self, node: str) -> None:
        """Watch the bonds of a node again, because a boot has given the node a new namespace."""
        interfaces = {host.name for host in self._plan.interfaces_of(node)}
        for name, bond in self._standby.items():
            if bond.end.device in interfaces:
                self._watchers.pop(name).close()
                self._watch(name)

    def close(self) -> None:
        """Stop watching."""
        for name in list(self._watchers):
            self._watchers.pop(name).close()

    def _end_of(self, bond: PlanBond) -> End:
        return self._fabric.link_end(bond.end.device, bond.end.port)

    def _watch(self, name: str) -> None:
        device, _ = self._end_of(self._standby[name])
        with inside(self._fabric.bundles.namespace_of(device)):
            follow = partial(self._follow_failover, name)
            self._watchers[name] = ChangeWatcher(self._loop, [LINK_CHANGES], follow)

    def _follow_failover(self, name: str) -> None:
        bond = self._standby[name]
        active = self._fabric.bundles.active_member(self._end_of(bond))
        if active == self._active[name]:
            return
        self._active[name] = active
        member = "" if active is None else bond.members[active]
        at_s, state = self._clock.now(), PortStatus.FORWARDING if member else PortStatus.DOWN
        self._emit(PortState(at_s=at_s, port=name, state=state.value, member=member))
        self._emit(StepExecuted(at_s=at_s, text=describe_failover(name, member), devices=(name,)))
        if not member:
            return
        # The kernel speaks only for the stack in its own namespace, and knows no emulated memberships.
        for node in self._helpers.behind(name):
            is_on_bridge = node != bond.end.device
            if is_on_bridge:
                self._helpers.announce(node)
            if self._plan.host(node).owns_bridge if is_on_bridge else node in self._helpers.emulated:
                for number in range(bond.options.resend_igmp):
                    due_s = self._loop.now() + number * REPORTS_EVERY_S
                    self._loop.call_at(due_s, partial(self._helpers.report_again, node))
