"""The simulated network of a plan: its devices, its links and the operations on them.

Any operation that changes how datagrams are forwarded must notify ``Flows`` first.
"""

import errno
from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import cached_property, partial
from random import Random

from _mcast.analysis.observations.model import Membership
from _mcast.errors import LabError
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import TableChange
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.plan.topology.next_hops import NextHops, Routes
from _mcast.plan.types.devices import HostCommand, MemberState
from _mcast.plan.types.live_ports import LivePort
from _mcast.plan.types.mlag_filters import has_peer_filters, without_bypassed_filters
from _mcast.plan.types.model import Action, End, Forgery, ImpairedEnd, Plan, PlanStream, PlanSwitch
from _mcast.plan.types.partitions import Partition
from _mcast.plan.types.routing import Routing, proxy_upstreams
lazy from _mcast.plan.router_rules import commands_at
from ..common.base import Emit
from ..common.protocol_records import Journal
from ..common.rate_queue import RateQueues
from .cables import Datagram, LinkEnd, StreamDatagram
from .event_queue import EventQueue
from .flows import Flows
from .headers import Headers
from .hosts import INTERFACE, SimulatedHost
from .stp_bridges import StpBridges
from .switches import SimulatedSwitch
from .vxlan import OuterPacket, VxlanSwitch
lazy from .filters import install_link_filters
lazy from .router_firewalls import ForwardFilter
lazy from .udp import Udp

Ends = dict[tuple[str, str], LinkEnd]
"""All link ends, keyed by device and port."""


class Network:
    """The simulated devices of a plan, which are connected but not yet started.

    The ``hosts_speed`` parameter is described in ``ModelBackend``.
    """

    def __init__(self, plan: Plan, events: EventQueue, emit: Emit, hosts_speed: float) -> None:
        self._plan = plan
        self.queues = RateQueues(1.0)
        self._events = events
        self._emit = emit
        self._ends: dict[tuple[str, str], LinkEnd] = {}
        self._upstreams = proxy_upstreams(plan.routes)
        self._joined: set[tuple[str, int]] = set()
        self._partitions: Sequence[Partition] = ()
        self._member_states: dict[End, tuple[MemberState, ...]] = {}
        self._configure_steps = 0
        """The number of ``configure`` steps that have taken effect."""
        self.switches: dict[str, SimulatedSwitch] = {}
        self.hosts: dict[str, SimulatedHost] = {}
        self.flows = Flows(plan, events, self.switches, self.hosts, emit)
        self._make_devices(hosts_speed)
        self._connect_links()
        self._standing_by = BondLinks(plan, self._ends)
        self.stp_bridges = StpBridges(plan, events, self.switches, self._ends)

    @cached_property
    def udp(self) -> Udp:
        """The simulated UDP layer, which probe programs use for their sockets."""
        return Udp(self._plan, self._events, self.hosts, self.flows)

    @cached_property
    def _headers(self) -> Headers:
        return Headers(self._plan)

    # --- wiring -------------------------------------------------------------------------------------------

    def _make_devices(self, hosts_speed: float) -> None:
        plan, events, flows = self._plan, self._events, self.flows
        vxlans = {vxlan.name: vxlan for vxlan in plan.vxlans}
        journal = partial(Journal, emit=self._emit, scenario=events.scenario)
        for switch in plan.switches:
            vxlan = vxlans.get(switch.name)
            self.switches[switch.name] = (
                SimulatedSwitch(switch, events, journal(switch.name), flows.changing, flows.paths.next_end)
                if vxlan is None
                else VxlanSwitch(
                    switch, events, journal(switch.name), flows.changing, flows.paths, self.hosts, vxlan
                )
            )
            self.switches[switch.name].queries_cross = plan.queries_cross
        for name in plan.carriers:
            self.switches[name].is_underlay = True
        SimulatedSwitch.connect_vlans(self.switches.values())
        chance = Random(f"{plan.seed}")  # noqa: S311  reproducible report delays
        arrived = self._arrived
        # Allocate the hosts of a switch next to each other in memory, because they receive queries together.
        hosts = {
            host.name: SimulatedHost(
                host,
                plan,
                events,
                chance,
                journal(host.name),
                arrived,
                self._update_members,
                hosts_speed,
            )
            for host in sorted(plan.hosts, key=lambda host: host.switch)
        }
        self.hosts.update((host.name, hosts[host.name]) for host in plan.hosts)
        flows.paths.routing = Routing(plan.routes)
        self._set_routes()
        for router in plan.linux_hosts:
            self._load_rules(router, plan.host(router).commands)

    def _update_members(self, interface: str, change: TableChange) -> None:
        if change.group is None:
            self.flows.changing_all()
        else:
            self.flows.changing(Dialect.of(change.group), change.group)
        self.flows.paths.routing.update_members(interface, change)
        if change.group is not None and interface in self._upstreams:
            socket_number = self._plan.host(interface).number
            wanted = change.filter if change.present else None
            self.hosts[self._upstreams[interface]].want(change.group, socket_number, wanted)

    def _load_rules(self, router: str, commands: Sequence[HostCommand]) -> None:
        """Replace the firewall of a router with the rules that a sequence of commands loads."""
        firewall = self.flows.paths.firewalls[router] = ForwardFilter(self._plan, router, commands)
        for interface in self._plan.interfaces_of(router):
            self.hosts[interface.name].set_firewall(partial(firewall.passes_own, interface.interface))

    def _set_routes(self) -> None:
        """Derive the routes of hosts and routers from the links of the current configuration."""
        plan, paths = self._plan, self.flows.paths
        links = plan.links_after(self._configure_steps)
        routes = Routes(plan.hosts, plan.switches, links)
        if any(host.node or host.prefix_length for host in plan.hosts):
            paths.use_routes(routes)
        if any(host.forwards for host in plan.hosts):
            paths.next_hops = NextHops(plan.hosts, links)
        for host in plan.hosts:
            if host.strict_reverse_path:
                self.hosts[host.name].enable_rp_filter(partial(routes.answers, host))
            elif host.rp_filter and host.name in plan.changed_interfaces:
                self.hosts[host.name].enable_rp_filter(
                    lambda _: True
                )  # the default route leads to any source

    def _arrived(self, host: SimulatedHost, datagram: Datagram) -> None:
        """Handle an individually simulated datagram that arrives at a host.

        If the host is a router, the datagram is forwarded.
        """
        if host.plan.forwards:
            self._route(host.name, datagram)
            if datagram.to not in {"", host.name}:
                return
        if len(datagram.kind.sizes) == 1:
            self._deliver(host, datagram)
        else:
            for complete in self.flows.reassembly.reassemble(host, datagram):
                self._deliver(host, complete)

    def _deliver(self, host: SimulatedHost, datagram: Datagram) -> None:
        if isinstance(datagram, OuterPacket):
            datagram.vxlan.decapsulate(host, datagram)
        elif isinstance(datagram, StreamDatagram):
            self.flows.arrived(host, datagram)
            self.udp.of_stream(host, datagram)
        else:
            self.udp.arrived(host, datagram)

    def _route(self, router: str, datagram: Datagram) -> None:
        paths = self.flows.paths
        if not datagram.to:
            ways = tuple(paths.routed(router, datagram.kind))
        elif datagram.to != router and (way := paths.onward(router, datagram.to, datagram.kind)) is not None:
            ways = (way,)
        else:
            return
        for out, kind in ways:
            if out.end is not None:
                out.end.carry_data(datagram.routed(kind, out.plan.mtu))

    def _connect_links(self) -> None:
        plan = self._plan
        ports = {(switch.name, port.name): port for switch in plan.switches for port in switch.ports}
        for host in plan.hosts:
            far = self._end(host.switch, host.port, ports[host.switch, host.port].mtu, up=host.up)
            near = self._end(host.name, INTERFACE, host.mtu, up=host.up)
            near.connect(self.switches[host.switch], far)
            far.connect(self.hosts[host.name], near)
            self.hosts[host.name].end = near
        for link in plan.links:
            a = self._end(*link.a, link.mtu, up=link.carries)
            b = self._end(*link.b, link.b_mtu, up=link.carries)
            a.connect(self.switches[link.b[0]], b)
            b.connect(self.switches[link.a[0]], a)
        for switch in plan.switches:
            ends = self.switches[switch.name].ends
            for port in switch.ports:
                ends[port.name] = self._ends[switch.name, port.name]
        if any(switch.filters for switch in plan.switches):
            self.partition(())

    def _end(self, device: str, port: str, mtu: int, *, up: bool) -> LinkEnd:
        end = LinkEnd(self._events, self._plan.seed, device=device, port=port, mtu=mtu, up=up)
        end.is_underlay = self._plan.is_in_underlay(device)
        self._ends[device, port] = end
        return end

    # --- operations called by ``Timeline`` ----------------------------------------------------------------

    def configure(self, switch: str, *behaviours: SnoopingConfig) -> None:
        """Change a switch's IGMP and MLD settings."""
        changed = self.switches[switch]
        before = changed.controls_storms
        for behaviour in behaviours:
            changed.configure(behaviour)
        if changed.controls_storms != before:
            self.flows.update_simulation_modes()

    def reconfigure(self, switches: Sequence[PlanSwitch], live_ports: Sequence[LivePort]) -> None:
        """Replace the MTUs and filters of all switches. A live port acts as an ordinary port."""
        del live_ports
        self._plan = replace(self._plan, switches=tuple(switches))
        self._configure_steps += 1
        for switch in switches:
            self.switches[switch.name].set_filters(switch)
            for port in switch.ports:
                end = self._ends[switch.name, port.name]
                end.mtu = self._ends[end.far_device, end.far_port].far_mtu = port.mtu
        self.partition(self._partitions)
        self._set_routes()
        self.flows.paths.clear()

    def set_querier(self, host: str, dialect: Dialect, *, on: bool) -> None:
        """Start or stop a host's querier."""
        found = self.hosts[host]
        (found.start_querier if on else found.stop_querier)(dialect)

    def set_cable(self, ends: Iterable[End], *, up: bool) -> None:
        """Bring the switch ports of a link up or down.

        The device at the other end gains or loses its carrier.
        """
        for end in ends:
            if end.device in self.switches:
                self._set_port(self.switches[end.device], end.port, up=up)

    def _set_port(self, switch: SimulatedSwitch, port: str, *, up: bool) -> None:
        near = switch.ends[port]
        gains_carrier = up and not near.up
        self._standing_by.set_link(near, up=up)
        self.flows.paths.clear()
        if (near.device, port) not in self.stp_bridges.ports:
            switch.port_changed(port, up=up)
        if gains_carrier:
            self._report_carrier(near)

    def _report_carrier(self, near: LinkEnd) -> None:
        """Let the kernel of a host at the far end resend its MLD reports, but not its IGMP reports."""
        if (host := self.hosts.get(near.far_device)) is not None and host.is_native:
            host.rejoin((Dialect.MLD,), carrier=True)
            host.link_up()

    def impair(self, ends: Iterable[ImpairedEnd]) -> None:
        """Replace the egress impairments of the given link ends."""
        for impaired in ends:
            end = self._ends[impaired.end.device, impaired.end.port]
            end.impair(impaired.impairments, self.queues)
            if any(impairment.cable is not None for impairment in impaired.impairments):
                end.headers_of = self._headers.of
            if impaired.members and has_peer_filters(self._plan):
                self._member_states[impaired.end] = impaired.members
                self.partition(self._partitions)
        self.flows.update_simulation_modes()

    def partition(self, partitions: Sequence[Partition]) -> None:
        """Replace the active partitions, and install them together with the filters of the switch ports."""
        self._partitions = partitions
        plan = without_bypassed_filters(self._plan, self._member_states)
        install_link_filters(plan, self._ends, partitions)
        self.flows.update_simulation_modes()

    def topology_changed(self, switch: str) -> None:
        """Notify a switch of a spanning tree topology change."""
        self.switches[switch].topology_changed()

    def restart_switch(self, name: str) -> None:
        """Restart a switch, which clears its tables."""
        self.switches[name].restart()

    def restart_host(self, name: str) -> None:
        """Bring a host's interface down and up again.

        The host sends no leave messages, and afterwards sends new membership reports for all its groups.
        """
        host = self._plan.host(name)
        plugged = [link.b for link in self._plan.links_of_bond(name) if self._standing_by.is_up(link.a)]
        if self.switches[host.switch].ends[host.port].up:
            plugged.append((host.switch, host.port))
        for up in (False, True):
            for switch, port in plugged:
                self._set_port(self.switches[switch], port, up=up)
        self.hosts[name].rejoin(tuple(Dialect))

    def set_interface(self, name: str, *, up: bool) -> None:
        """Set a host's interface administratively up or down. Separate actions change its link."""
        self.hosts[name].is_up = up

    def set_addresses(self, name: str, *, present: bool) -> None:
        """Remove or restore the configured addresses of an interface."""
        self.hosts[name].set_addresses(present=present)

    def reset_host(self, name: str) -> None:
        """Restore the interface and the addresses of a node, or the initial rules of a router."""
        if name in self._plan.changed_interfaces:
            self.set_interface(name, up=True)
            self.set_addresses(name, present=True)
            for stream in filter(self.hosts[name].is_refused, self._plan.streams):  # the programs start again
                self._joined.discard((name, stream.number))
                self.join(name, stream)
        if name in self.flows.paths.firewalls:
            self._load_rules(name, commands_at(self._plan, name, 0.0))

    def set_paused(self, node: str, *, paused: bool) -> None:
        """Pause or resume a node. The datagrams from and to a paused node are lost."""
        (self.flows.paused.add if paused else self.flows.paused.discard)(node)

    def replaces(self, action: Action) -> bool:
        """Return False, because the model has no real devices."""
        del action
        return False

    def change_over(self, bond: str, ports: Iterable[str]) -> None:
        """Fail over a bond, so that only the member links on the given ports are active."""
        self.flows.paths.clear()
        if self._standing_by.carry(bond, ports):
            for near in self.switches[bond].ends.values():
                self._report_carrier(near)

    def report_again(self, host: str) -> None:
        """Make a host send membership reports for all its groups immediately."""
        self.hosts[host].report_again()

    def forge(self, host: str, forgery: Forgery) -> None:
        """Send a forged packet from a host."""
        self.hosts[host].forge(forgery)

    def run_commands(self, host: str, commands: Sequence[HostCommand]) -> None:
        """Change the rules of a router. ``refusals`` rejects a plan with any other commands."""
        if host not in self.flows.paths.firewalls:
            raise LabError(f"the model cannot run commands on {host}; use a lab")
        self._load_rules(host, (*self.flows.paths.firewalls[host].commands, *commands))

    def join(self, node: str, stream: PlanStream) -> None:
        """Join a stream's group on a node. Does nothing if the node has already joined."""
        if (node, stream.number) in self._joined:
            return
        self._joined.add((node, stream.number))
        senders = (self._plan.host(name) for name in stream.senders if name != node)
        sources = tuple(host.address_for(stream.group) for host in senders) if stream.source_specific else ()
        vxlan = self.switches.get(stream.name)
        if isinstance(vxlan, VxlanSwitch) and not vxlan.join(node):
            self._record_membership(node, stream, joined=True)
            return
        error = self.hosts[node].join(stream, sources, by_route=not isinstance(vxlan, VxlanSwitch))
        self._record_membership(node, stream, joined=True, error=errno.errorcode.get(error, ""))

    def leave(self, node: str, stream: PlanStream) -> None:
        """Leave a stream's group on a node. Does nothing if the node has not joined."""
        if (node, stream.number) not in self._joined:
            return
        self._joined.discard((node, stream.number))
        self.hosts[node].leave(stream)
        self._record_membership(node, stream, joined=False)

    def _record_membership(self, node: str, stream: PlanStream, *, joined: bool, error: str = "") -> None:
        at_s = self._events.scenario(self._events.now)
        self._emit(Membership(at_s=at_s, node=node, stream=stream.number, joined=joined, error=error))

    def keep_reports_from_nodes(self, kept: bool) -> None:
        """Stop or resume forwarding membership reports to nodes.

        Labs also stop forwarding these reports while all nodes are joining their groups.
        """
        for switch in self.switches.values():
            switch.keep_reports_from_nodes(kept)

    def announce_over_vxlans(self) -> None:
        """Make each host behind a VXLAN send one announcement, so that the VXLAN learns the host's location.

        A lab sends the same announcements.
        """
        for switch in self.switches.values():
            if isinstance(switch, VxlanSwitch):
                switch.learn()

    def last_arrival_s(self) -> float:
        """Return the latest arrival time of any frame that a link has delayed so far."""
        return max((end.last_out_s for end in self._ends.values()), default=0.0)


# Active and standby member links of bonds. A standby link is up at both ends but carries no traffic.


class BondLinks:
    """Tracks which member links of bonds are on standby and which are up."""

    def __init__(self, plan: Plan, ends: Ends) -> None:
        self._ends = ends
        self._cables = {link.a: link.b for link in plan.links if plan.switch(link.a[0]).is_bond}
        self._standing_by = {
            link.a
            for link in plan.links
            if link.a in self._cables and not link.carries and not plan.switch(link.a[0]).is_pass_through
        }
        self._up = {link.a: link.up for link in plan.links if link.a in self._cables}

    def is_up(self, end: tuple[str, str]) -> bool:
        """Return whether a bond's member link is up. A standby link counts as up."""
        return self._up[end]

    def set_link(self, near: LinkEnd, *, up: bool) -> None:
        """Bring a link up or down. A bond's standby link carries no traffic even when it is up."""
        far = self._ends[near.far_device, near.far_port]
        for end in (near, far):
            key = (end.device, end.port)
            if key in self._cables:
                self._up[key] = up
                up = up and key not in self._standing_by
        near.up = far.up = up

    def carry(self, bond: str, ports: Iterable[str]) -> bool:
        """Activate only the member links on the given ports, and return whether the bond gains a carrier."""
        carrying, members = set(ports), [end for end in self._cables if end[0] == bond]
        was_down = self._standing_by.issuperset(members)
        for end in members:
            (self._standing_by.discard if end[1] in carrying else self._standing_by.add)(end)
            self._ends[end].up = self._ends[self._cables[end]].up = self._up[end] and end[1] in carrying
        return was_down and bool(carrying)
