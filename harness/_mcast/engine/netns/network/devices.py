"""The devices of a lab: its network namespaces and links, and the drivers on its switches and hosts.

This module maps device names to file descriptors and drivers. All other code accesses devices through this
module.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import replace
from functools import partial
from ipaddress import IPv6Address

from _mcast.analysis.observations.model import HostDisturbance, PortState, Remark
from _mcast.errors import LabError
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import ANY_SOURCE, FilterMode, SourceFilter
from _mcast.net.protocols.interface_state import STACK_SOCKET
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.net.wire.membership import Address
from _mcast.plan.settings.hosts import igmp_querier, sort_by_querier_address
from _mcast.plan.types.devices import HostCommand
from _mcast.plan.types.implementations import Made
from _mcast.plan.types.live_ports import LivePort, PortStatus
from _mcast.plan.types.model import Action, End, Forgery, ImpairedEnd, PlanHost, PlanStream, PlanSwitch
from _mcast.plan.types.partitions import Partition
from ..external.ports import ExternalPort
from ..hosts.host_state import HostStates
from ..lab_part import LabContext, LabPart
from ..links.impairments import ImpairedLinks
from ..links.partitions import Partitions
from ..links.relay import Relay
from ..links.veth_wiring import VethWiring
from ..links.wiring import MakeWiring
from ..linux.address_setup import wait_for_ipv6_addresses
from ..linux.namespaces import inside, nsenter_commands
from ..linux.offload import disable_offload
from ..linux.sockets import announce, index_of
from ..switches.bond import BondDriver
from ..switches.bridge_start import start_snooping
from ..switches.emulated import EmulatedSwitch
from ..switches.kernel_bridge import KernelBridge
from ..switches.open_vswitch import OpenVSwitch
from ..switches.vswitchd import bring_up
from ..switches.vxlan import VxlanSwitch
from .drivers import DriverFactory, SwitchDriver
from .host_helpers import HostHelpers
from .kernel_bonds import KernelBonds
from .lab_routes import LabRoutes
from .live_ports import LivePorts
from .native_trees import NativeTrees
from .neighbours import StaticNeighbours
from .planned_fabric import fabric_of
from .real_devices import RealDevices
from .storm_guards import StormGuards

_FIRST_QUERY_TIMEOUT_S = 0.1
"""The time, in seconds, to wait for a Linux bridge's first query.

The bridge sends that query on the next kernel tick.
"""
_LATE_REJOIN = "a repaired LACP member has just missed an LACPDU, so it rejoins only after 27 to 34 s"


class Devices(LabPart):
    """Builds, controls and removes the switches, hosts and links of a lab.

    Test traffic is handled elsewhere.
    """

    def __init__(
        self,
        lab: LabContext,
        wiring: MakeWiring = VethWiring,
        external: Mapping[str, ExternalPort] | None = None,
    ) -> None:
        super().__init__(lab)
        plan = lab.plan
        self._external = external or {}
        self._real = RealDevices(plan, possible=wiring is VethWiring)
        self._fabric = fabric_of(plan, wiring, self._real)
        self._neighbours = StaticNeighbours(plan, self._fabric)
        self.routes = LabRoutes(lab, self._fabric, self._neighbours)
        self._state = HostStates(plan, self._fabric)
        self.on_build: Callable[[], None] = lambda: None
        """Called when the links exist, to configure hosts before their ports negotiate."""
        self.on_commands: Callable[[str], None] = lambda _: None
        """Called after a timeline step has run commands on a host, which may have moved its addresses."""
        self.on_reset: Callable[[str], None] = lambda _: None
        """Called after a host has been given a new namespace, to replace the sockets in the old one."""
        self.runs_programs = any(tool.made is Made.SYSTEM for tool in plan.tools)
        """Whether processes other than the lab's own may run on the hosts."""
        self.runs_user_programs = False
        self._switches: dict[str, SwitchDriver] = {}
        self._cables: ImpairedLinks | None = None
        self._live_ports = LivePorts(lab, self._fabric, self._switches)
        self._trees = NativeTrees(lab, self._fabric, self._switches)
        self.guards = StormGuards(lab, self._fabric)
        self._partitions = Partitions(plan, self._fabric, lab.loop)
        self.helpers = HostHelpers(lab, self.enter_host)
        self._bonds = KernelBonds(lab, self._real.bonds, self._fabric, self.helpers)
        self._changed: set[str] = set()
        """The interfaces that a step has taken down, or whose addresses it has removed."""
        self._vxlans = {vxlan.name: vxlan for vxlan in plan.vxlans}
        self._behaviours = {
            (dialect, switch.name): behaviour
            for switch in plan.switches
            for dialect, behaviour in switch.behaviour.items()
        }

    # --- lifecycle ----------------------------------------------------------------------------------------

    def build(self) -> None:
        """Create the namespaces and links, wait until the ports forward, and attach the device drivers.

        The commands and firewalls of the hosts are applied with the real tools.
        """
        self._fabric.build()
        for text in self._real.remarks():
            self._emit(Remark(at_s=0.0, text=text))
        self._cables = ImpairedLinks(self._plan, self._fabric, self._loop, observed=self.runs_user_programs)
        self._cables.on_lacp_silence = self._record_lacp_silence
        self._neighbours.add_to(tuple(host.name for host in self._plan.hosts))
        factory = DriverFactory(
            plan=self._plan,
            fabric=self._fabric,
            real=self._real,
            external=self._external,
            loop=self._loop,
            clock=self._clock,
            emit=self._emit,
        )
        for switch in self._plan.switches:
            self._switches[switch.name] = factory.create(switch, self._vxlans.get(switch.name))
        EmulatedSwitch.connect_vlans(self._switches.values())
        KernelBridge.connect_vlans(self._switches.values())
        self._bring_up_standby_links()
        self._bring_up_open_vswitches()
        self.guards.start(runs_programs=self.runs_programs, runs_user_programs=self.runs_user_programs)
        self._trees.start()
        self._disable_offload(self._plan.hosts)
        self._wait_for_addresses(self._plan.hosts)
        self._state.set_up()
        self.on_build()
        self._live_ports.negotiate(self._cables.relay.forward_for)
        self._bonds.start(self._cables)
        if not self._plan.booted_nodes:
            self._cables.relay.forward_for(self._cables.lacp_delay_s)
        self._trees.converge(self._cables.relay.forward_for)
        self.helpers.create(runs_programs=self.runs_programs)
        for router in self._plan.routers:
            self._follow_commands(router.name)
        self._wait_for_addresses(self._plan.hosts)
        start_snooping(self._switches.values(), self._loop)

    def wait_for_ports(self) -> None:
        """Run the lab until the ports of the booted nodes forward, and LACP has the phase of the seed."""
        assert self._cables is not None
        self._live_ports.settle()
        self._loop.run_until(self._loop.now() + self._cables.lacp_delay_s)

    def _wait_for_addresses(self, hosts: Iterable[PlanHost]) -> None:
        """Block until the kernel has set up the IPv6 addresses of the given hosts."""
        addressed = (host for host in hosts if host.address6 is not None or self._plan.ipv6)
        own = (host.name for host in addressed if not self._state.has_commands(host))
        wait_for_ipv6_addresses({name: self._fabric.host_fd(name) for name in own})

    def _bring_up_standby_links(self) -> None:
        """Bring up the standby links of bonds.

        This must happen after the bonds' filter rules are installed, because the links would otherwise form
        loops.
        """
        links = [link for link in self._plan.links if link.up and link.blocked]
        for link in links:
            self._fabric.set_link(*link.a, up=True)
        if links:
            self._fabric.wait_ready()

    def _bring_up_open_vswitches(self) -> None:
        """Start all Open vSwitch daemons together."""
        drivers = [driver for driver in self._switches.values() if isinstance(driver, OpenVSwitch)]
        bring_up([(driver.vswitchd, driver.settings()) for driver in drivers])

    def _disable_offload(self, hosts: Iterable[PlanHost]) -> None:
        """Make hosts send complete frames for Open vSwitch, real switches and user programs."""
        has_daemon = any(isinstance(driver, OpenVSwitch) for driver in self._switches.values())
        checksums = has_daemon or bool(self._external)
        disable_offload(hosts, self.enter_host, checksums=checksums, segmentation=self.runs_user_programs)

    @property
    def relay(self) -> Relay | None:
        """The relay that queues and delays frames, or None before the links have been built."""
        return None if self._cables is None else self._cables.relay

    def programs(self) -> tuple[int, ...]:
        """Return the process IDs of the lab's switch daemons."""
        drivers = (driver for driver in self._switches.values() if isinstance(driver, OpenVSwitch))
        switches = (process for driver in drivers for process in driver.vswitchd.processes)
        return (*switches, *self._state.processes)

    def start(self, names: frozenset[str] | None = None) -> None:
        """Start the given switches, and the initially enabled queriers on the hosts attached to those
        switches.

        By default, all switches are started. The start order ensures that every switch receives the first
        query.
        """
        if names is None:
            names = frozenset(switch.name for switch in self._plan.switches)
        ordered = sort_by_querier_address(switch for switch in self._plan.switches if switch.name in names)
        if any(switch.querier_group for switch in ordered):  # emulated switches relay only once started
            ordered.sort(key=lambda switch: igmp_querier(switch) is not None)
        for switch in ordered:
            driver = self._switches[switch.name]
            driver.start()
            if isinstance(driver, KernelBridge):  # otherwise the next querier would query first
                self._loop.wait_until(driver.has_begun, self._loop.now() + _FIRST_QUERY_TIMEOUT_S)
        for querier in self._at_start():
            if self._plan.host(querier[1]).switch in names:
                self.helpers.queriers[querier].start()

    def announce_over_vxlans(self) -> None:
        """Send one broadcast from each host on a VXLAN, so that the hypervisors learn where each host is."""
        behind = (host for host in self._plan.hosts if host.switch not in self._plan.carriers)
        for host in behind if self._vxlans else ():
            with self.enter_host(host.name):
                announce(host.interface)

    def close(self) -> None:
        """Remove all of the lab's devices in reverse order of creation."""
        self._bonds.close()
        self.helpers.close()
        self._state.close()
        self._live_ports.close()
        self.guards.close()
        for switch in self._switches.values():
            switch.close()
        if self._cables is not None:
            self._cables.close()
        self._partitions.close()
        self._fabric.close()

    # --- namespace access ---------------------------------------------------------------------------------

    def enter_host(self, name: str) -> AbstractContextManager[None]:
        """Return a context manager that enters a host's network namespace."""
        return inside(self._fabric.host_fd(name))

    def interface_index(self, host: str) -> int:
        """Return the index of the interface that has a host's address."""
        if self._plan.host(host).has_linux_state:
            with self.enter_host(host):
                return index_of(self._plan.host(host))
        return self._fabric.host_index(host)

    def link_interface(self, switch: str, port: str) -> tuple[int, str]:
        """Return the namespace descriptor and the name of the interface that carries a switch port's frames
        for one VLAN.
        """
        return self._bonds.interface_behind(switch, port) or self._fabric.link_interface(switch, port)

    def switch(self, name: str) -> SwitchDriver:
        """Return the driver of a switch. Raises KeyError for an unknown switch."""
        return self._switches[name]

    def namespaces(self) -> dict[str, int]:
        """Return the network namespace descriptors of all switches and hosts, keyed by name."""
        found = {switch.name: self._fabric.switch_fd(switch.name) for switch in self._plan.switches}
        hosts = (host.name for host in self._plan.hosts if not host.node)
        return found | {name: self._fabric.host_fd(name) for name in hosts}

    def ports_of(self, device: str) -> tuple[str, ...]:
        """Return the names of the connected interfaces in the namespace of a switch or host."""
        ports = tuple(
            port.name for switch in self._plan.switches if switch.name == device for port in switch.ports
        )
        return ports or tuple(host.interface for host in self._plan.hosts if device in {host.name, host.node})

    def members_of(self, group: Address) -> dict[str, list[str]]:
        """Return the member ports of a group on each switch that prunes it, formatted as ``p3 (n3)``."""
        return {
            switch.name: [
                f"{port.name} ({port.peer})"
                for port in switch.ports
                if self._switches[switch.name].has_member(group, port.name)
            ]
            for switch in self._plan.switches
            if (behaviour := self._behaviours.get((Dialect.of(group), switch.name))) and behaviour.snooping
            if not behaviour.never_prunes(group)
        }

    def nsenter_commands(self) -> str:
        """Return the commands for entering the lab's namespaces, one per line."""
        descriptors = [(switch.name, self._fabric.switch_fd(switch.name)) for switch in self._plan.switches]
        descriptors += [(host.name, self._fabric.host_fd(host.name)) for host in self._plan.hosts]
        return nsenter_commands(descriptors)

    # --- settling -----------------------------------------------------------------------------------------

    def queriers_settled(self) -> bool:
        """Return whether every initially enabled querier on a host has sent a query or lost the querier
        election.
        """
        up = (self.helpers.queriers[key] for key in self._at_start() if self._plan.host(key[1]).up)
        return all(querier.is_settled for querier in up)

    def longest_start_delay_s(self) -> float:
        """Return the longest real time for which a querier on a host listens before its first query."""
        queriers = (self._plan.host(name).querier[dialect] for dialect, name in self._at_start())
        return max((querier.config.start_delay_s for querier in queriers), default=0.0) / self._plan.speed

    def describe_pending_queriers(self) -> str:
        """Describe the hosts that have not sent a query yet, for use in a timeout message."""
        silent = [key[1] for key in self._at_start() if not self.helpers.queriers[key].is_settled]
        return f"the first query from {', '.join(dict.fromkeys(silent))}"

    def _at_start(self) -> tuple[tuple[Dialect, str], ...]:
        """Return the queriers on hosts that are enabled at the start, as (protocol, host name) pairs."""
        return tuple(
            (dialect, host.name)
            for dialect in Dialect
            for host in self._plan.querying_hosts
            if dialect in host.querier and host.querier[dialect].on
        )

    def keep_reports_from_nodes(self, kept: bool, *, except_on: frozenset[str] = frozenset()) -> None:
        """Stop or resume forwarding membership reports to nodes, on all switches but ``except_on``.

        When forwarding resumes, each switch follows its configured behaviour.
        """
        for name, switch in self._switches.items():
            if name not in except_on:
                switch.keep_reports_from_nodes(kept)

    def join_own_groups(self) -> None:
        """Make hosts send new reports for the groups that their network stacks join automatically.

        The original reports were sent before snooping was enabled.
        """
        mld = (switch.behaviour.get(Dialect.MLD) for switch in self._plan.switches)
        if not any(config is not None and config.snooping for config in mld):
            return
        for host in self._plan.hosts:
            emulated = self.helpers.emulated.get(host.name)
            if emulated is None:
                if not self._state.has_commands(host):
                    self._fabric.renew_addresses(host.name)
                continue
            for group in host.own_groups:
                emulated.want(STACK_SOCKET, group, ANY_SOURCE)
        self._wait_for_addresses(self._plan.hosts)

    def last_due_s(self) -> float | None:
        """Return the departure time of the last frame queued on any link, or None if no frame is queued."""
        return None if self.relay is None else self.relay.last_due_s()

    def catch_up(self) -> None:
        """Wait until all frames sent so far have passed through every Open vSwitch daemon.

        Once the scenario has started, also record the frames that a daemon lost.
        """
        drivers = [driver for driver in self._switches.values() if isinstance(driver, OpenVSwitch)]
        for _ in drivers:
            for driver in drivers:
                driver.catch_up()
        for driver in drivers if self._clock.zero_s is not None else ():
            driver.report_lost()

    def report_drops(self) -> None:
        """Emit records for frames that were dropped because the test host was overloaded.

        The records cover the switches, the routers, and the relay that forwards frames on impaired links.
        """
        for switch in self._switches.values():
            switch.report_drops()
        for reader_name, reader in (("the relay", self.relay), ("a router", self.helpers.routers)):
            if reader is not None and (lost := reader.newly_dropped()):
                self._emit(
                    HostDisturbance(at_s=self._clock.now(), what="socket", count=lost, host=reader_name)
                )

    # --- changes ------------------------------------------------------------------------------------------

    def configure(self, switch: str, *behaviours: SnoopingConfig) -> None:
        """Change a switch's IGMP and MLD settings. Unchanged settings are not reapplied."""
        for behaviour in behaviours:
            if behaviour == self._behaviours[behaviour.dialect, switch]:
                continue
            self._behaviours[behaviour.dialect, switch] = behaviour
            driver, querier = self._switches[switch], behaviour.querier
            if isinstance(driver, KernelBridge) and querier is not None:
                self._set_link_local(switch, querier.address)
            driver.configure(behaviour)

    def reconfigure(self, switches: Sequence[PlanSwitch], live_ports: Sequence[LivePort]) -> None:
        """Replace the MTUs and filters of all switches, and all live ports."""
        for switch in switches:
            mtus = {port.name: port.mtu for port in self._plan.switch(switch.name).ports}
            for port in switch.ports:
                if port.mtu != mtus[port.name]:
                    self._fabric.set_mtu(switch.name, port.name, port.mtu)
            if isinstance(driver := self._switches[switch.name], EmulatedSwitch):
                driver.set_filters(switch)
        self._plan = replace(self._plan, switches=tuple(switches), live_ports=tuple(live_ports))
        if self._cables is not None:
            self._cables.reconfigure(self._plan)
        self._live_ports.reconfigure(live_ports)
        if self.helpers.routers is not None:
            self.helpers.routers.forget_sources()

    def _set_link_local(self, switch: str, address: Address) -> None:
        """Set or remove the link-local address from which a kernel bridge sends MLD queries."""
        if isinstance(address, IPv6Address):
            self._fabric.set_switch_link_local(switch, None if address.is_unspecified else address)

    def restart_switch(self, switch: str) -> None:
        """Restart a switch, which clears its tables."""
        self._switches[switch].restart()

    def set_querier(self, host: str, dialect: Dialect, *, on: bool) -> None:
        """Start or stop a host's querier."""
        querier = self.helpers.queriers.get((dialect, host))
        if querier is None:
            msg = f"{host} is not a host with an {dialect.name} querier"
            raise LabError(msg)
        (querier.start if on else querier.stop)()

    def forge(self, host: str, forgery: Forgery) -> None:
        """Send a forged packet from a host."""
        self.helpers.forger(host).send(forgery)

    def run_commands(self, host: str, commands: Sequence[HostCommand]) -> None:
        """Run native commands on a host. Raises RuleRejectedError if a command fails."""
        if commands:
            self._neighbours.release(host)
            try:
                self._state.change(host, commands)
            finally:
                self._follow_commands(host)
                self.on_commands(host)

    def _follow_commands(self, host: str) -> None:
        if self.helpers.routers is not None:
            self.helpers.routers.follow_commands(host, self._state.commands_of(host))

    def change_membership(self, node: str, stream: PlanStream, *, joined: bool) -> None:
        """Notify a node's emulated network stack and VXLAN endpoint, if present, that the node has joined or
        left a group.
        """
        driver = self._switches.get(stream.name)
        if isinstance(driver, VxlanSwitch) and self._vxlans[stream.name].stream == stream.number:
            driver.set_member(node, joined=joined)
        wanted = None
        if joined:
            sources = tuple(sorted(self.sources_of(node, stream), key=int))
            named = SourceFilter(mode=FilterMode.INCLUDE, sources=sources)
            wanted = named if stream.source_specific else ANY_SOURCE
        self.want(node, stream.number, stream.group, wanted)

    def want(self, node: str, number: int, group: Address, wanted: SourceFilter | None) -> None:
        """Update the source filter with which a stream or probe tool on a node listens to a group.

        The filter is passed to the node's emulated network stack and to the helper that resends membership
        reports after a bond failover, if the node has either. A filter of None leaves the group.
        """
        if (bonded := self.helpers.bonded.get(node)) is not None:
            bonded.want(number, group, wanted)
        if (host := self.helpers.emulated.get(node)) is not None:
            host.want(number, group, wanted)

    def sources_of(self, node: str, stream: PlanStream) -> tuple[Address, ...]:
        """Return the source addresses that a node requests in a source-specific join of a stream.

        These are the addresses of all the stream's senders except the node itself.
        """
        return tuple(
            self._plan.host(name).address_for(stream.group) for name in stream.senders if name != node
        )

    def set_cable(self, ends: Iterable[End], *, up: bool) -> None:
        """Bring the switch ports of a link up or down. An attached host regains or loses its carrier.

        A switch is notified that a port has come up only once the port forwards. The kernel drops frames that
        are sent before it has detected the carrier, so an earlier notification would lose the switch's
        initial query on that port.
        """
        ports = [end for end in ends if end.device in self._switches]
        returning = [end for end in ports if up and not self._fabric.is_up(end.device, end.port)]
        for end in ports:
            self._fabric.set_link(end.device, end.port, up=up)
        self._partitions.follow_links()
        self._bonds.follow_links()
        if up:
            self._fabric.wait_for_carriers((end.device, end.port) for end in ports if self._will_forward(end))
            for end in ports:
                self._fabric.start_queues(end.device, end.port)
        for end in ports:
            if self._live_ports.adapter_at(end) is None:
                notify = partial(self._switches[end.device].port_changed, end.port, up=up)
                self._bonds.when_in_effect((end.device, end.port), notify, up=up)
        self.helpers.links_up(returning)

    def _will_forward(self, port: End) -> bool:
        """Return False if a port that has come up waits for a spanning tree or for a host's commands."""
        adapter = self._live_ports.adapter_at(port) or self._state.booted_adapters.get(port)
        return not self._trees.controls(port.device) and (adapter is None or self._state.is_up(adapter))

    def impair(self, ends: Iterable[ImpairedEnd]) -> None:
        """Replace the egress impairments of the given link ends."""
        if self._cables is None:
            return
        were_late = bool(self._fabric.bundles.late_members)
        self._cables.set(ends)
        if self._fabric.bundles.late_members:
            if not were_late:
                self._emit(Remark(at_s=self._clock.now(), text=_LATE_REJOIN))
            self._live_ports.update()
            self._bonds.suspend_expired(self._cables)

    def _record_lacp_silence(self, adapter: str) -> None:
        self._emit(PortState(at_s=self._clock.now(), port=adapter, state=PortStatus.SILENT.value))

    def partition(self, partitions: Sequence[Partition]) -> None:
        """Replace the active partitions."""
        self._partitions.set(partitions)

    def topology_changed(self, switch: str) -> None:
        """Notify a switch of a spanning tree topology change."""
        self._switches[switch].topology_changed()

    def reset_host(self, name: str) -> None:
        """Give a node or router whose links are down a new namespace with its configured state.

        This is slow for an accelerated lab, so it is skipped if no program or step can have changed the host.
        """
        has_faults = any(host.name in self._changed for host in self._plan.interfaces_of(name))
        is_changed = self.runs_programs or self._state.is_changed(name) or has_faults
        if self._plan.host(name).node or not is_changed or self._cables is None:
            return
        self._fabric.renew_host(name)
        self._disable_offload(self._plan.interfaces_of(name))
        self.guards.guard_host(name)
        self._state.set_up_again(name)
        self._cables.renew(name)
        for host in self._plan.interfaces_of(name):
            self.helpers.reopen(host)
            for vxlan in self._switches.values():
                if isinstance(vxlan, VxlanSwitch):
                    vxlan.create_endpoint(host.name)
        self._follow_commands(name)
        self._bonds.renew(name)
        self._partitions.watch_again()
        self.on_reset(name)

    def restart_host(self, name: str) -> None:
        """Bring a host's interface down and up again.

        The host sends no leave messages, and afterwards sends new membership reports for its groups. The
        host's switch sees the link go down and up, unless the port is already down. The switch port is
        toggled too, because a kernel bridge does not notice a very brief loss of carrier.
        """
        host = self._plan.host(name)
        cables = (*((link.a, link.b) for link in self._plan.links_of_bond(name)), ((host.switch, host.port),))
        ends = [
            End(device=device, port=port)
            for cable in cables
            if self._fabric.is_up(*cable[0])
            for device, port in cable
        ]
        if not self._state.is_up(host) or self._live_ports.lacks_adapter(name):
            return
        for up in (False, True):
            self._fabric.set_host_link(name, up=up)
            self._wait_for_addresses((host,))
            self.set_cable(ends, up=up)
        self._live_ports.restart(name)
        self._bonds.interrupt_lacp(name)
        self._neighbours.add_to((name,))
        self._state.restore_routes(host)
        if (emulated := self.helpers.emulated.get(name)) is not None:
            emulated.rejoin()

    def set_interface(self, name: str, *, up: bool) -> None:
        """Set a host's interface administratively up or down. Separate actions change its link."""
        self._changed.add(name)
        self._fabric.set_host_link(name, up=up)

    def set_addresses(self, name: str, *, present: bool) -> None:
        """Remove or restore the configured addresses of an interface, and the routes that depend on them."""
        host = self._plan.host(name)
        self._changed.add(name)
        self._fabric.set_host_addresses(name, present=present)
        if present:
            self._wait_for_addresses((host,))
            self._neighbours.add_to((name,))
            self._state.restore_routes(host)
        if self._state.has_commands(host):
            self.on_commands(host.owner)

    def replaces(self, action: Action) -> bool:
        """Return whether an action only predicts the reaction of a kernel bond."""
        return self._bonds.replaces(action)

    def change_over(self, bond: str, ports: Iterable[str]) -> None:
        """Fail over a bond to the member links on the given ports, and make the switches learn the new
        location of the nodes behind the bond.
        """
        driver, carrying = self._switches[bond], tuple(ports)
        if isinstance(driver, BondDriver):
            driver.carry(carrying)
        for node in self.helpers.behind(bond) if carrying else ():
            self.helpers.announce(node)

    def report_again(self, host: str) -> None:
        """Make a host report all its memberships immediately."""
        self.helpers.report_again(host)
