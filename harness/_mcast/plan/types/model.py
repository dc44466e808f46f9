"""The plan: one scenario variant with all names, ports, addresses, groups and times resolved.

A plan is immutable data, built without I/O, a clock or randomness. Backends build the network it describes,
and verdicts are evaluated against it. All times are seconds of scenario time since the start of the scenario,
and a backend divides them by ``speed``. ``Plan.graph`` provides the network as a networkx graph.

All classes that make up a plan can be imported from this module.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import cached_property
from ipaddress import IPv4Interface, IPv6Interface
from pathlib import Path

lazy import networkx

from _mcast.assumptions import Assumption
from _mcast.errors import Problem
from _mcast.net.wire.membership import Address
from _mcast.scenario.file_names import scenario_stem
from _mcast.verdict.acceptance import Acceptance
from .actions import INTERFACE_ACTIONS, Action, ActionKind, Forgery
from .bonds import PlanBond
from .bulk import PlanBulk
from .conditional import ConditionalAssumption
from .connections import PlanConnections
from .devices import (
    End,
    FirewallCommand,
    HostQuerier,
    ImpairedEnd,
    PeerKind,
    PlanHost,
    PlanLink,
    PlanSwitch,
    Port,
)
from .disconnections import Disconnection
from .expected import (
    UNBOUNDED,
    Audience,
    DelayBounds,
    Expectation,
    ExpectCluster,
    ExpectConnections,
    ExpectDelivery,
    ExpectFound,
    ExpectHeal,
    ExpectLoad,
    ExpectMatrix,
    ExpectProgram,
    ExpectQueries,
    ExpectReport,
    ExpectSilence,
    ExpectStop,
    ExpectTables,
    Origin,
    Subject,
)
from .fencing import FencingPolicy
from .images import PlanImage
from .live_ports import LivePort
from .native_tree import NativeTree, StpBridge
from .network_states import ConfigureStep, NetworkState
from .optional import optional
from .overlays import PlanVxlan, carriers
from .programs import PlanProgram
from .routing import PlanRoute
from .state_views import StateView
from .streams import ROUNDING, Cast, PlanStream
from .tools import PlanTool

__all__ = [
    "ROUNDING",
    "UNBOUNDED",
    "Action",
    "ActionKind",
    "Audience",
    "Cast",
    "DelayBounds",
    "End",
    "ExpectCluster",
    "ExpectConnections",
    "ExpectDelivery",
    "ExpectFound",
    "ExpectHeal",
    "ExpectLoad",
    "ExpectMatrix",
    "ExpectProgram",
    "ExpectQueries",
    "ExpectReport",
    "ExpectSilence",
    "ExpectStop",
    "ExpectTables",
    "Expectation",
    "FirewallCommand",
    "Forgery",
    "HostQuerier",
    "ImpairedEnd",
    "Origin",
    "PeerKind",
    "Plan",
    "PlanHost",
    "PlanLink",
    "PlanRoute",
    "PlanStream",
    "PlanSwitch",
    "PlanVxlan",
    "Port",
    "Subject",
]


@dataclass(frozen=True, kw_only=True)
class Plan:
    """A scenario variant with all names, ports, addresses and times resolved.

    The class does not use ``__slots__``, so that the results of frequent lookups can be cached.
    """

    title: str
    file: Path
    variant: str
    role: str | None
    speed: float
    seed: int
    backend: str = optional("")
    """The backend that the scenario specifies, if any. An option can select another backend."""
    date: str = optional("")
    """The date on which programs start in virtual time, in ISO format, if the scenario specifies it."""
    has_fixed_environment: bool = optional(False)
    duration_s: float
    prefix_length: int
    prefix_length6: int = 64
    ipv6: bool = False
    """Whether hosts may send background IPv6 traffic.

    If false, packet captures contain only the traffic that the scenario defines.
    """
    switches: tuple[PlanSwitch, ...]
    hosts: tuple[PlanHost, ...]
    links: tuple[PlanLink, ...]
    routes: tuple[PlanRoute, ...] = ()
    """Multicast routes between router interfaces."""
    vxlans: tuple[PlanVxlan, ...] = ()
    bonds: tuple[PlanBond, ...] = optional(())
    live_ports: tuple[LivePort, ...] = optional(())
    native_trees: tuple[NativeTree, ...] = optional(())
    """The switches that run their own spanning tree protocol in a lab."""
    stp_bridges: tuple[StpBridge, ...] = optional(())
    impaired: tuple[ImpairedEnd, ...] = ()
    """The initial link impairments."""
    relayed: tuple[tuple[End, End], ...] = ()
    """The links that need a frame relay.

    These links delay frames at some point in the scenario, which a drop rule cannot do.
    """
    relays_on_demand: bool = optional(False)
    """Whether the kernel forwards the frames of a relayed link until an impairment needs the relay."""
    streams: tuple[PlanStream, ...]
    send_jitter_s: float = optional(0.0)
    """The longest random delay of a sender that has no competitor. Only the review sets it."""
    late_querier: str = optional("")
    """The host or bridge whose first query follows the other queriers' start. Only the review sets it."""
    queries_cross: bool = optional(False)
    """Whether simultaneous queries of two switches cross on their link. Only the review sets it."""
    repeats_late: bool = optional(False)
    """Whether hosts repeat their joins as late as possible. Only the review sets it."""
    replays_bonds: bool = optional(False)
    """Whether a lab carries out the planned reactions of all bonds. Only the review sets it."""
    tools: tuple[PlanTool, ...] = ()
    bulk: tuple[PlanBulk, ...] = optional(())
    connections: tuple[PlanConnections, ...] = optional(())
    marks: tuple[tuple[str, int], ...] = optional(())
    """The name and DSCP of each stream, cluster and bulk flow whose DSCP is not 0."""
    programs: tuple[PlanProgram, ...] = optional(())
    """The user's own programs, with one entry for each program and host."""
    images: tuple[PlanImage, ...] = optional(())
    """All images that the scenario defines, including unused images."""
    actions: tuple[Action, ...]
    expectations: tuple[Expectation, ...]
    quirk: str = ""
    """The reason why results from a real kernel may differ from the model's prediction.

    If the string is empty, the results must agree.
    """
    warnings: tuple[Problem, ...] = ()
    """Warnings about input that was corrected or is probably unintended."""
    doubtful_warnings: tuple[Assumption, ...] = optional(())
    """The ``warnings`` that put a verdict in doubt, in the form in which a result lists them."""
    omitted_actions: int = optional(0)
    """The number of executed actions that the plan of a running network no longer lists."""
    accepted: tuple[Acceptance, ...] = optional(())
    assumptions: tuple[Assumption, ...] = ()
    """Notes on the parts of the scenario's input files that the plan ignores, guesses or approximates."""
    conditional_assumptions: tuple[ConditionalAssumption, ...] = ()
    """Assumptions that matter only in some runs. Each verdict lists the assumptions that it depends on."""
    disconnections: tuple[Disconnection, ...] = optional(())
    """The port and VLAN misconfigurations that disconnect a host or a link from a planned VLAN."""
    requires_real: tuple[str, ...] = optional(())
    """The switches that a lab must not emulate, because the scenario marks them as ``real``."""
    real_ports: tuple[tuple[End, str], ...] = optional(())
    """The ports of the real switch, with the interfaces that the user has mapped to them."""
    states: tuple[NetworkState, ...] = optional(())
    """The initial network and the network after each ``configure`` step, if the scenario has such steps.

    ``switches`` and ``links`` then contain the ports and links of all states. See ``network_at``.
    """

    @property
    def configure_steps(self) -> tuple[ConfigureStep, ...]:
        """The ``configure`` steps in chronological order."""
        return tuple(state.step for state in self.states if state.step is not None)

    def configure_steps_until(self, at_s: float) -> tuple[ConfigureStep, ...]:
        """Return the ``configure`` steps that have taken effect by ``at_s``. The last one is in force."""
        return tuple(step for step in self.configure_steps if step.at_s <= at_s)

    def network_at(self, at_s: float) -> Plan:
        """Return the plan as if it had only the network that is in force at ``at_s``.

        The result has the switches, ports, links, host locations, live ports and disconnections of that
        state, without pass-through devices and without ``states``. Its links are up if they are configured to
        be up. It has all actions of this plan, without the link ends that the state lacks. A plan without
        ``configure`` steps is returned unchanged.
        """
        return self.network_after(len(self.configure_steps_until(at_s)))

    def network_after(self, steps: int) -> Plan:
        """Like ``network_at``, but for the state after a number of ``configure`` steps."""
        if not self.states:
            return self
        if steps not in self._views:
            state, view = self.states[steps], StateView(self.states[: steps + 1], self.host)
            self._views[steps] = replace(
                self,
                switches=view.switches,
                hosts=view.hosts,
                links=state.links,
                live_ports=state.live_ports,
                disconnections=state.disconnections,
                impaired=view.impairments(self.impaired),
                relayed=view.links(self.relayed),
                actions=view.actions(self.actions),
                states=(),
            )
        return self._views[steps]

    def links_after(self, steps: int) -> tuple[PlanLink, ...]:
        """Return the ``links`` that exist after a number of ``configure`` steps, whether up or down."""
        if not self.states:
            return self.links
        state = self.states[steps]
        ports = {(place.switch, place.port) for place in state.places}
        for link in state.links:
            ports.update((link.a, link.b))
        return tuple(link for link in self.links if link.b in ports)

    @cached_property
    def _views(self) -> dict[int, Plan]:
        return {}

    @cached_property
    def switches_ever(self) -> tuple[PlanSwitch, ...]:
        """The switches at the start, followed by the switches after each ``configure`` step."""
        later = (switch for action in self.actions for switch in action.switches)
        return (*self.switches, *later)

    @cached_property
    def live_ports_ever(self) -> tuple[LivePort, ...]:
        """The distinct live ports at the start and after each ``configure`` step."""
        later = (port for action in self.actions for port in action.live_ports)
        return tuple(dict.fromkeys((*self.live_ports, *later)))

    def tool_of(self, expectation: Expectation) -> PlanTool | None:
        """Return the tool or cluster that an expectation checks, or None."""
        if isinstance(expectation, ExpectCluster | ExpectFound | ExpectReport):
            return next((tool for tool in self.tools if tool.number == expectation.tool), None)
        return None

    @cached_property
    def has_filters(self) -> bool:
        """Whether any switch has packet filters at any time."""
        return any(switch.filters for switch in self.switches_ever)

    @cached_property
    def real_switches(self) -> tuple[str, ...]:
        """The names of the real switch's broadcast domains, if the user has mapped one."""
        return tuple(dict.fromkeys(end.device for end, _ in self.real_ports))

    @property
    def real_mapping(self) -> str:
        """The mapping of a plan that has a real switch, in the syntax of ``--real-switch``."""
        ports = (f"{self.port_label(end.device, end.port)}={name}" for end, name in self.real_ports)
        return f"{self.switch(self.real_switches[0]).chassis}:{','.join(ports)}"

    @property
    def name(self) -> str:
        """The name of the plan, ``file-stem::variant``."""
        return f"{scenario_stem(self.file.name)}::{self.variant}"

    @property
    def impaired_ever(self) -> Iterator[ImpairedEnd]:
        """All link impairments in the plan, both those present at the start and those added by timeline
        actions.
        """
        yield from self.impaired
        yield from (end for action in self.actions for end in action.impaired)

    @cached_property
    def nodes(self) -> tuple[PlanHost, ...]:
        """The hosts that are not routers."""
        return tuple(host for host in self.hosts if host.kind is PeerKind.NODE)

    @cached_property
    def routers(self) -> tuple[PlanHost, ...]:
        """The hosts that are routers."""
        return tuple(host for host in self.hosts if host.kind is PeerKind.ROUTER)

    @cached_property
    def unrouted_routers(self) -> tuple[str, ...]:
        """The routers that have no routes to the hosts behind other routers."""
        return tuple(host.name for host in self.routers if not (host.has_unicast_routes or host.node))

    @cached_property
    def querying_hosts(self) -> tuple[PlanHost, ...]:
        """The hosts that have a querier, whether or not it runs from the start."""
        return tuple(host for host in self.hosts if host.querier)

    @cached_property
    def query_recording_hosts(self) -> frozenset[str]:
        """The names of the hosts that record the IGMP and MLD queries they receive.

        A host records queries only if an expectation checks the number of queries at that host.
        """
        found = (
            expectation.hosts for expectation in self.expectations if isinstance(expectation, ExpectQueries)
        )
        return frozenset(host for hosts in found for host in hosts)

    def links_of_bond(self, host: str) -> tuple[PlanLink, ...]:
        """Return the member links of a host's bond, if the bond is modelled as a separate device.

        The first end of each link is at the bond. Return an empty tuple if the host has no such bond.
        """
        return self._links_of_bonds.get(self._hosts[host].switch, ())

    def place_of(self, host: PlanHost) -> tuple[str, str]:
        """Return the switch and port that a host is initially connected to.

        For a host with a bond, return the switch and port of the active member link.
        """
        carrying = (link.b for link in self.links_of_bond(host.name) if link.carries)
        return next(carrying, (host.switch, host.port))

    @cached_property
    def carriers(self) -> frozenset[str]:
        """The switches that carry VXLAN traffic."""
        return carriers(self.vxlans, self._hosts, self.links)

    def is_in_underlay(self, device: str) -> bool:
        """Return whether a switch or a host's interface is in a network that carries VXLAN traffic."""
        return (self._hosts[device].switch if device in self._hosts else device) in self.carriers

    def host(self, name: str) -> PlanHost:
        """Return a host by name. Raises KeyError if it does not exist."""
        return self._hosts[name]

    def host_with(self, address: Address) -> PlanHost | None:
        """Return the interface that has an IPv4 or IPv6 address, or None if no host has the address."""
        return self._by_address.get(address)

    def host_at(self, name: str, at_s: float) -> PlanHost:
        """Return an interface with its host's files and image at ``at_s``, after the steps of that time."""
        host = self.host(name)
        files, image = dict(host.files), host.image
        for action in self.actions:
            if action.target == host.owner and action.at_s <= at_s:
                files.update(action.files)
                image = action.image or image
        return replace(host, files=tuple(files.items()), image=image)

    @cached_property
    def booted_nodes(self) -> tuple[str, ...]:
        """The nodes that boot the systemd of their image."""
        return tuple(host.name for host in self.hosts if host.init and not host.node)

    def images_of(self, name: str) -> tuple[str, ...]:
        """Return the names of the images that the owner of an interface has at any time."""
        host = self.host(name)
        installed = (action.image for action in self.actions if action.target == host.owner)
        return tuple(dict.fromkeys(filter(None, (host.image, *installed))))

    @cached_property
    def used_images(self) -> tuple[PlanImage, ...]:
        """The images that a host has at any time."""
        names = {host.image for host in self.hosts} | {action.image for action in self.actions}
        return tuple(image for image in self.images if image.name in names)

    @property
    def runs_user_software(self) -> bool:
        """Whether a lab executes programs or images that the scenario file chooses."""
        return bool(self.programs or self.used_images)

    def interfaces_of(self, name: str) -> tuple[PlanHost, ...]:
        """Return all interfaces of the node or router that owns the named interface.

        The default interface comes first.
        """
        return self._interfaces[self._hosts[name].owner]

    @cached_property
    def installed_fencing(self) -> dict[str, FencingPolicy]:
        """The policy of each node on which a lab runs fencing software."""
        policies: dict[str, FencingPolicy] = {}
        for tool in self.tools:
            if (policy := tool.installed_fencing) is not None:
                policies |= {self.host(name).owner: policy for name in tool.hosts}
        return policies

    @cached_property
    def linux_hosts(self) -> tuple[str, ...]:
        """The nodes and routers that have Linux state, from the start or after a timeline step."""
        changed = (action.target for action in self.actions if action.kind is ActionKind.LINUX)
        return tuple(dict.fromkeys((*(host.owner for host in self.hosts if host.has_linux_state), *changed)))

    @cached_property
    def changed_interfaces(self) -> frozenset[str]:
        """The interfaces that a step takes down, or whose addresses it removes."""
        return frozenset(
            action.target for action in self.actions if action.kind in INTERFACE_ACTIONS.values()
        )

    def has_interface_steps(self, name: str) -> bool:
        """Return whether a step changes any interface of the node that owns the named interface."""
        return any(host.name in self.changed_interfaces for host in self.interfaces_of(name))

    def dscp_of(self, traffic: str) -> int:
        """Return the DSCP of the stream, tool or bulk flow with the given name."""
        return dict(self.marks).get(traffic, 0)

    @cached_property
    def has_congestion(self) -> bool:
        """Whether the plan has a bulk flow or a priority queue, which only a lab can run."""
        return bool(self.bulk) or any(item.priority for end in self.impaired_ever for item in end.impairments)

    @property
    def loss_run_length(self) -> int:
        """An upper bound for the number of datagrams that one random event drops, on average."""
        runs = (2 * item.loss_burst for end in self.impaired_ever for item in end.impairments)
        return max((1, *runs, *(stream.burst for stream in self.streams)))

    @property
    def checks_delays(self) -> bool:
        """Whether an expectation bounds a latency or a jitter."""
        deliveries = (item for item in self.expectations if isinstance(item, ExpectDelivery | ExpectMatrix))
        return any(item.delay_bounds for item in deliveries)

    @property
    def has_storm(self) -> bool:
        """Whether a loop causes a broadcast storm at any time."""
        return any(action.storm for action in self.actions)

    @property
    def has_reloads(self) -> bool:
        """Whether a step makes corosync reload its configuration."""
        return any(action.kind is ActionKind.RELOAD_COROSYNC for action in self.actions)

    @property
    def may_reload(self) -> bool:
        """Whether a step or a user program can make corosync reload its configuration."""
        return self.has_reloads or bool(self.programs)

    @property
    def has_address_moves(self) -> bool:
        """Whether a step moves an address between nodes."""
        return any(action.kind is ActionKind.MOVE_ADDRESS for action in self.actions)

    @property
    def lab_only_features(self) -> tuple[str, ...]:
        """Descriptions of the features of the network that only a lab can evaluate."""
        features = {
            '"linux" commands and files': set(self.linux_hosts).difference(self.booted_nodes),
            "booted nodes": self.booted_nodes,
            "routers without unicast routes": self.unrouted_routers,
            "bulk traffic and priorities": self.has_congestion,
            "a reload of corosync": self.has_reloads,
            "connection probes": self.connections,
            "a moved address": self.has_address_moves,
            "a broadcast storm": self.has_storm,
            "a native spanning tree": self.native_trees,
        }
        return tuple(name for name, is_used in features.items() if is_used)

    def address_of(self, host: PlanHost) -> IPv4Interface:
        """Return the IPv4 address of an interface with its prefix length."""
        return IPv4Interface((host.address, host.prefix_length or self.prefix_length))

    def addresses_of(self, host: PlanHost) -> tuple[IPv4Interface | IPv6Interface, ...]:
        """Return all addresses of an interface with their prefix lengths, IPv4 first."""
        found: list[IPv4Interface | IPv6Interface] = [self.address_of(host)]
        if host.address6 is not None:
            found.append(IPv6Interface((host.address6, self.prefix_length6)))
        if host.link_local is not None:
            found.append(IPv6Interface((host.link_local, 64)))
        return tuple(found)

    def switch(self, name: str) -> PlanSwitch:
        """Return a switch by name. Raises KeyError if it does not exist."""
        return self._switches[name]

    def port_label(self, device: str, port: str) -> str:
        """Return the configured name of a device's port, or ``port`` unchanged if no name is configured."""
        return self._labels.get((device, port), port)

    @cached_property
    def port_names(self) -> frozenset[str]:
        """The configured names of the switches' ports, including the disconnected ports."""
        return frozenset((*self._labels.values(), *(fault.port for fault in self.disconnections)))

    def stream(self, number: int) -> PlanStream:
        """Return the stream with the given number, which is the number carried in its datagrams.

        Raises KeyError if there is no such stream.
        """
        return self._streams[number]

    def tool(self, number: int) -> PlanTool:
        """Return the tool with the given number, which must exist."""
        return next(tool for tool in self.tools if tool.number == number)

    @cached_property
    def _links_of_bonds(self) -> dict[str, tuple[PlanLink, ...]]:
        found: dict[str, tuple[PlanLink, ...]] = {}
        for link in self.links:
            if self._switches[link.a[0]].is_bond:
                found[link.a[0]] = (*found.get(link.a[0], ()), link)
        return found

    @cached_property
    def _labels(self) -> dict[tuple[str, str], str]:
        ports = ((switch.name, port) for switch in self.switches for port in switch.ports)
        return {(switch, port.name): port.label for switch, port in ports if port.label}

    @cached_property
    def _hosts(self) -> dict[str, PlanHost]:
        return {host.name: host for host in self.hosts}

    @cached_property
    def _by_address(self) -> dict[Address, PlanHost]:
        return {address: host for host in self.hosts for address in host.ip_addresses}

    @cached_property
    def _interfaces(self) -> dict[str, tuple[PlanHost, ...]]:
        found: dict[str, tuple[PlanHost, ...]] = {}
        for host in self.hosts:
            found[host.owner] = (*found.get(host.owner, ()), host)
        return found

    @cached_property
    def _switches(self) -> dict[str, PlanSwitch]:
        return {switch.name: switch for switch in self.switches}

    @cached_property
    def _streams(self) -> dict[int, PlanStream]:
        return {stream.number: stream for stream in self.streams}

    @property
    def graph(self) -> networkx.MultiGraph[str]:
        """The network as a graph.

        Graph nodes have the attributes ``kind`` and ``plan``, and edges have ``ports``, ``mtu`` and ``up``.
        Switch nodes are broadcast domains and also have ``chassis`` and ``vlan``. A trunk has one edge per
        VLAN.
        """
        graph: networkx.MultiGraph[str] = networkx.MultiGraph(name=self.name, speed=self.speed)
        for switch in self.switches:
            graph.add_node(switch.name, kind="switch", plan=switch, chassis=switch.chassis, vlan=switch.vlan)
        for host in self.hosts:
            graph.add_node(host.name, kind=host.kind.value, plan=host)
            graph.add_edge(host.name, host.switch, ports=("eth0", host.port), mtu=host.mtu, up=host.up)
        for link in self.links:
            graph.add_edge(link.a[0], link.b[0], ports=(link.a[1], link.b[1]), mtu=link.mtu, up=link.up)
        return graph
