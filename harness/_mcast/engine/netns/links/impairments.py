"""Apply link impairments in a lab.

Packet loss is implemented with nftables rules. All other impairments are implemented by a userspace relay.

netem is not used, because many machines lack it and it needs a separate classifier. The relay also serves
virtual time, so that all backends share one definition of each impairment. If a user sets a relayed link down
with ``ip link``, the far end keeps its carrier.
"""

from collections.abc import Callable, Iterable, Iterator
from functools import cached_property

from _mcast.errors import HostRefusedError
from _mcast.net.sockets.loop import Loop
from _mcast.plan.lacp_phases import LacpLink, phase_delay_s, unplanned_lacp_links
from _mcast.plan.types.bonds import PlanBond
from _mcast.plan.types.devices import BLOCKING_PORT, MemberState
from _mcast.plan.types.live_ports import by_interface
from _mcast.plan.types.mlag_filters import has_peer_filters, without_bypassed_filters
from _mcast.plan.types.model import End, ImpairedEnd, Plan, PlanHost, Port
from _mcast.plan.workloads.real_programs import installed_clusters
from _mcast.scenario.profiles import DataPlane
from ..linux.namespaces import inside
from ..linux.offload import compute_checksums
from .fabric import Fabric
from .filters import InstalledTables, filter_tables
from .lacp_silences import LacpSilences
from .last_lacpdus import LastLacpdus
from .losses import Losses, can_log_drops, drop_oversized, drop_tagged, loss_rules, require_silent_drops
from .relay import Relay, member_ends


class ImpairedLinks:
    """All links of a lab that can be impaired. No impairment is active until ``set`` is called.

    The filters of the switch ports are active from the start. Raises HostRefusedError with a suggested fix if
    the plan needs packet loss or filters and the kernel lacks support.
    """

    def __init__(self, plan: Plan, fabric: Fabric, loop: Loop, *, observed: bool = False) -> None:
        self._is_observed = observed
        """Whether the lab counts the multicast that hosts send, even if their links drop it."""
        self._plan = plan
        self._fabric = fabric
        self._switches = {switch.name: switch.data_plane for switch in plan.switches}
        self._losses: dict[End, Losses] = {}
        self._active: dict[End, ImpairedEnd] = {}
        self._members: set[End] = set()
        """The member interfaces of kernel bonds that are impaired or watched."""
        self._member_states: dict[End, tuple[MemberState, ...]] = {}
        self._blocked_by: dict[End, set[str]] = {}
        self._edge_links: set[End] = set()
        """The ends of the bonds whose port blocks only for the predicted negotiation."""
        for bond in plan.bonds:
            ports = plan.switch(bond.far_end.device).ports
            if any(port.name == bond.far_end.port and port.delay is None for port in ports):
                self._edge_links.update((bond.end, bond.far_end))
        self._size_limits: dict[str, int] = {}
        """The port MTU that a rule enforces on each host interface that has such a rule."""
        self._untagged: set[str] = set()
        """The host interfaces on which a rule drops tagged frames."""
        self.relay = Relay(
            plan.relayed, fabric, loop, speed=plan.speed, seed=plan.seed, on_demand=plan.relays_on_demand
        )
        self._try_losses(plan)
        self._filters = InstalledTables("filters")
        self._install_filters()
        self._limit_hosts()
        self._lacpdus = LastLacpdus(loop)
        self._silences = LacpSilences(loop, self._lacpdus, fabric.bundles, self._set_losses)
        self._lacp_links: dict[End, LacpLink] = {}
        if observed or any(end.is_silent for end in plan.impaired_ever):  # a test can add any step
            for link in (*self._planned_lacp_links(), *unplanned_lacp_links(plan)):
                self._lacp_links |= dict.fromkeys(link, link)
        self._has_worst_phase = not phase_delay_s(plan.seed)
        self.on_lacp_silence: Callable[[str], None] = lambda _: None
        """Called with the name of an adapter whose link falls silent while the host's own bond runs LACP."""
        self._watch_lacp(self._lacp_links)

    @property
    def lacp_delay_s(self) -> float:
        """The time for which the lab must wait after LACP has converged, to reach the phase of its seed."""
        runs_lacp = any(map(self._lacpdus.fast_rates, self._lacp_links.values()))
        return phase_delay_s(self._plan.seed) if runs_lacp else 0.0

    def _planned_lacp_links(self) -> Iterator[LacpLink]:
        for bond in self._plan.bonds:
            if bond.options.runs_lacp:
                near, far = member_ends(self._fabric, bond.end), member_ends(self._fabric, bond.far_end)
                self._members.update(near, far)
                yield from zip(near, far, strict=True)

    def _watch_lacp(self, ends: Iterable[End]) -> None:
        for end in ends:
            self._lacpdus.watch(end, *self._interface_of(end))

    def set(self, ends: Iterable[ImpairedEnd]) -> None:
        """Replace the egress impairments of link ends."""
        interfaces = [interface for impaired in ends for interface in self._prepare_interfaces(impaired)]
        changed = {impaired.end: impaired for impaired in interfaces if impaired.end in self._lacp_links}
        for link in dict.fromkeys(self._lacp_links[end] for end in changed):
            current = (changed.get(end) or self._active.get(end) for end in link)
            if silent := [impaired.end for impaired in current if impaired and impaired.is_silent]:
                self._silences.begin(link, silent, delays_timeout=self._has_worst_phase)
                if link[0] not in self._members and self._lacpdus.fast_rates(link):
                    self.on_lacp_silence(link[0].device)
            else:  # the review varies the rejoins of a run without programs
                self._silences.end(link, delays_rejoin=self._is_observed and self._has_worst_phase)
        for impaired in interfaces:
            self._set_interface(impaired)

    def _prepare_interfaces(self, impaired: ImpairedEnd) -> Iterator[ImpairedEnd]:
        """Apply the member states of a link end, and yield the impairments of each of its interfaces."""
        if impaired.members:
            self._member_states[impaired.end] = impaired.members
            if has_peer_filters(self._plan):
                self._install_filters()
        members = member_ends(self._fabric, impaired.end)
        if not members:
            yield impaired
            return
        if impaired.members:
            end = self._fabric.link_end(impaired.end.device, impaired.end.port)
            self._fabric.bundles.set_carriers(end, [state.is_up for state in impaired.members])
        states = self._member_states.get(impaired.end, (MemberState(),) * len(members))
        # A blocking port still exchanges LACPDUs, so its rule belongs on the bond and not on the members.
        is_blocked = BLOCKING_PORT in impaired.impairments and impaired.end not in self._edge_links
        self._block(impaired.end, "spanning tree", is_blocked=is_blocked)
        whole_link = tuple(item for item in impaired.own_impairments if item.cable is None)
        self._members.update(members)
        for member, state in zip(members, states, strict=True):
            yield ImpairedEnd(end=member, impairments=(*whole_link, *state.impairments))

    def suspend(self, bond: PlanBond, *, is_suspended: bool) -> None:
        """Stop or resume all frames on a kernel bond, except for the LACPDUs."""
        for end in (bond.end, bond.far_end):
            self._block(end, "LACP", is_blocked=is_suspended)

    def _block(self, end: End, cause: str, *, is_blocked: bool) -> None:
        causes = self._blocked_by.setdefault(end, set())
        (causes.add if is_blocked else causes.discard)(cause)
        self._set_interface(ImpairedEnd(end=end, impairments=(BLOCKING_PORT,) if causes else ()))

    def _set_interface(self, impaired: ImpairedEnd) -> None:
        self._active[impaired.end] = impaired
        self._set_losses(impaired.end)
        self.relay.impair(impaired.end, impaired.impairments)
        self._disable_offload(impaired)

    def _set_losses(self, end: End) -> None:
        impairments = self._active[end].impairments if end in self._active else ()
        self._losses_of(end).set(impairments, self._silences.drops.get(end))

    def reconfigure(self, plan: Plan) -> None:
        """Apply the filters and MTUs of a plan that differs from the current one only in its settings."""
        before, self._plan = self._plan, plan
        if [switch.filters for switch in before.switches] != [switch.filters for switch in plan.switches]:
            self._install_filters()
        self._limit_hosts()

    def renew(self, node: str) -> None:
        """Install the rules of a node's links again, because a boot has given the node a new namespace."""
        interfaces = {host.name for host in self._plan.interfaces_of(node)}
        self._filters.close(*map(self._fabric.host_fd, interfaces))
        self._size_limits = {name: mtu for name, mtu in self._size_limits.items() if name not in interfaces}
        self._untagged -= interfaces
        self._install_filters()
        self._limit_hosts()
        self._watch_lacp(end for end in self._lacp_links if end.device in interfaces)
        for end in [end for end in self._losses if end.device in interfaces]:
            self._losses.pop(end).close()
            if end in self._active:
                self._set_losses(end)
                self._disable_offload(self._active[end])

    def _install_filters(self) -> None:
        plan = without_bypassed_filters(self._plan, self._member_states)
        tables = filter_tables(
            plan, self._fabric, self._is_unnoticed, self._filters.next_name(), is_logged=self._is_logged
        )
        self._filters.replace(tables, "install the port filters")

    def _disable_offload(self, impaired: ImpairedEnd) -> None:
        """Make a link end send frames as on a wire, if they are corrupted, reordered or rate-limited.

        With offloading, a veth passes up to 64 kB of TCP segments as one frame without a checksum.
        """
        if any(item.corrupt or item.reorder or item.rate_bit_s for item in impaired.impairments):
            fd, interface = self._interface_of(impaired.end)
            with inside(fd):
                compute_checksums(interface)

    def _interface_of(self, end: End) -> tuple[int, str]:
        if end in self._members:
            return self._fabric.bundles.namespace_of(end.device), end.port
        if end.device in self._switches:
            return self._fabric.link_interface(end.device, end.port)
        return self._fabric.host_fd(end.device), self._plan.host(end.device).interface

    def _losses_of(self, end: End) -> Losses:
        if end not in self._losses:
            self._losses[end] = Losses(
                *self._interface_of(end), unnoticed=self._is_unnoticed(end), logged=self._is_logged(end)
            )
        return self._losses[end]

    def _is_unnoticed(self, end: End) -> bool:
        """Return whether frame drops at one end of a link must be hidden from the sending program.

        Open vSwitch and the programs on hosts must not see a send error when a frame is dropped. See
        ``Losses``.
        """
        if end.device in self._switches:
            return self._switches[end.device] is DataPlane.OPENVSWITCH
        return self._hides_from_hosts

    def _is_logged(self, end: End) -> bool:
        return end.device not in self._switches and self._logs_drops

    @cached_property
    def _logs_drops(self) -> bool:
        return self._is_observed and can_log_drops(self._fabric.host_fd(self._plan.hosts[0].name))

    @cached_property
    def _hides_from_hosts(self) -> bool:
        """Whether the kernel can hide frame drops from the programs on hosts.

        The built-in programs ignore send errors, so they also work on a kernel without this feature. Raises
        HostRefusedError if the feature is missing and the plan runs the installed kronosnet, because
        kronosnet retries a failed send indefinitely.
        """
        try:
            require_silent_drops(self._fabric.host_fd(self._plan.hosts[0].name))
        except HostRefusedError:
            if _runs_installed_knet(self._plan):
                raise
            return False
        return True

    def _limit_hosts(self) -> None:
        """Enforce the MTU and the access mode of each host's switch port. A live port does both itself."""
        ports = {(switch.name, port.name): port for switch in self._plan.switches for port in switch.ports}
        live = by_interface(self._plan.live_ports)
        for host in self._plan.hosts:
            if host.name not in live:
                self._hide_small_port(host, ports[host.switch, host.port].mtu)
                self._drop_tags(host, ports[host.switch, host.port])

    def _hide_small_port(self, host: PlanHost, mtu: int) -> None:
        """Prevent send errors on a host whose switch port has a smaller MTU than the host."""
        installed = self._size_limits.get(host.name)
        sets_mtu = any("mtu" in command.argv for command in host.commands)
        is_needed = mtu < host.mtu or sets_mtu or installed is not None
        if is_needed and mtu != installed and self._hides_from_hosts:
            owner = self._filters.socket(self._fabric.host_fd(host.name))
            drop_oversized(host.interface, mtu, owner=owner, logged=self._logs_drops)
            self._size_limits[host.name] = mtu

    def _drop_tags(self, host: PlanHost, port: Port) -> None:
        """Drop the tagged frames that an unmanaged host sends to a named access port.

        The bridge of a single VLAN ignores tags, so it would forward these frames.
        """
        switch = self._plan.switch(host.switch)
        is_access_port = (
            bool(port.label) and not port.tagged and switch.vlan is not None and switch.vlan_aware
        )
        if is_access_port and not host.managed and host.name not in self._untagged:
            owner = self._filters.socket(self._fabric.host_fd(host.name))
            drop_tagged(host.interface, unnoticed=self._hides_from_hosts, owner=owner)
            self._untagged.add(host.name)

    def _try_losses(self, plan: Plan) -> None:
        """Install the plan's first packet loss rules temporarily, so that missing kernel support is detected
        before the run.
        """
        tried: set[bool] = set()
        for impaired in plan.impaired_ever:
            if not any(loss_rules(impairment) for impairment in impaired.impairments):
                continue
            if (unnoticed := self._is_unnoticed(impaired.end)) not in tried:
                tried.add(unnoticed)
                losses = self._losses_of(impaired.end)
                losses.set(impaired.impairments)
                losses.set(())

    def close(self) -> None:
        """Close all sockets. The remaining resources are removed together with the network namespaces."""
        self.relay.close()
        self._silences.drops.clear()  # its timers then change nothing
        self._lacpdus.close()
        self._filters.close()
        for losses in self._losses.values():
            losses.close()


def _runs_installed_knet(plan: Plan) -> bool:
    return any(tool.on(host).uses_knet for tool in installed_clusters(plan) for host in tool.hosts)
