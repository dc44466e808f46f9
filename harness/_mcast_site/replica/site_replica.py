"""Build the replica of a site: its hosts, guests, switches, cabling and quorum device."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import chain
from typing import Any

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.linux_commands import command
from _mcast.errors import HarnessError
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import Plan
from ..ingest.load import Site
from .application import Application
from .interface_stacks import adapters_below, adapters_of
from .kernel_state.hosts import RecordedHost, Snapshots
from .kernel_state.model import HostChange, HostState, LineEdit, RestoreStep, Suspect, changes_to
from .kernel_state.stand_ins import stand_in_server
from .lab_corosync import LabCorosync
from .network import ReplicaNetwork
from .plans import DEFAULT_MEMBERSHIP_S, SOURCE, plan_of_network, switch_timers_s
from .spare_adapters import with_spare_adapters
from .switch_suspects import apply_candidate, switch_suspects

FindApplication = Callable[[Sequence[HostState]], Application | None]
_INHERITED = ("net.ipv4.ip_forward", "net.ipv4.conf.all.rp_filter", "net.ipv4.conf.default.rp_filter")
KERNEL_DEFAULTS = RestoreStep(command=command("sysctl", "-w", *(f"{key}=0" for key in _INHERITED)))
"""Resets the settings that a new namespace inherits from this machine, and that distributions change."""
_NO_SNOOPING = ("mcast_snooping", "0")
_QUERIER = ("mcast_querier", "1")


class NoReplicaError(HarnessError):
    """Raised when the input does not describe hosts that exchange traffic."""


@dataclass(slots=True, kw_only=True)
class SiteReplica:
    """The parts from which every scenario of a replica is written."""

    hosts: dict[str, HostState]
    application: Application
    network: ReplicaNetwork
    corosync: LabCorosync = field(default_factory=LabCorosync)
    suspects: Sequence[Suspect] = ()
    queriers: Mapping[int, Address] = field(default_factory=dict)
    """The stand-in switches that snoop, with their querier addresses."""
    is_busy: bool = False
    """Whether the probes and the cluster send enough packets to exceed a low rate limit."""
    _plans: dict[object, Plan] = field(default_factory=dict)

    @property
    def helpers(self) -> list[str]:
        """The hosts that do not run the application, such as hypervisors and the quorum server."""
        return [name for name in self.hosts if name not in self.application.addresses]

    @property
    def stand_ins(self) -> set[str]:
        """The hosts that have no archive."""
        server, router = self.application.quorum_server, self.network.router
        names = set(self.application.stand_ins.values())
        if server is not None and server.is_stand_in:
            names.add(server.name)
        if router is not None:
            names.add(router.name)
        return names

    def host(self, name: str, changes: Sequence[HostChange] = ()) -> HostState:
        """Return a host with the edits of some changes. Only a host that runs the daemon has files."""
        edits: list[LineEdit] = []
        for change in changes_to(name, changes):
            edits += change.edits
        state = self.hosts[name].edited(edits)
        if name in self.application.daemon_hosts:
            return state
        files = state.files
        rule_sets = {key: text for key, text in state.documents.items() if key not in files}
        return replace(state, documents=rule_sets)

    def network_section(self, changes: Sequence[HostChange] = ()) -> dict[str, Any]:
        """Return the network with the changes to its switches and cables, and with unconfigured hosts."""
        section = self.network.section(self.queriers)
        for name, change in changes:
            if change.on_switch is not None:
                apply_candidate(section, change.on_switch)
            for adapter in change.connects:
                section["nodes"][name]["nics"][adapter].pop("port", None)
        for node in section["nodes"].values():
            node["linux"] = {"managed": False}
        return section

    def bare_plan(self, changes: Sequence[HostChange] = ()) -> Plan:
        """Return the plan of ``network_section``. Raises ScenarioError."""
        network_changes = []
        for name, change in changes:
            if change.on_switch or change.connects:
                network_changes.append((name, change))
        key = tuple(network_changes), bool(self.queriers)
        if key not in self._plans:
            self._plans[key] = plan_of_network(self.network_section(network_changes))
        return self._plans[key]

    @property
    def expiry_s(self) -> float:
        """The time after which the snooping switches and bridges forget a member, if that can matter."""
        if not self.application.uses_multicast:
            return 0.0
        times_s = [0.0, *switch_timers_s(self.bare_plan(), of_queriers=False)]
        # A Linux bridge forwards multicast selectively only while it knows a querier.
        if any(_commands_setting(host, _QUERIER) for host in self.hosts.values()):
            times_s.append(DEFAULT_MEMBERSHIP_S)
        return max(times_s)

    @property
    def has_snooping_bridge(self) -> bool:
        """Whether a host's bridge snoops, and has an adapter on the site's switches."""
        if self.network.imported is None:
            return False
        for name, adapter in self.network.imported.ports:
            host = self.hosts[name]
            disabling_commands = _commands_setting(host, _NO_SNOOPING)
            bridges = [interface.name for interface in host.interfaces if interface.kind == "bridge"]
            for bridge in bridges:
                snoops = not any(bridge in argv for argv in disabling_commands)
                if snoops and adapter in adapters_below(host, bridge):
                    return True
        return False

    @property
    def assumptions(self) -> Iterator[Assumption]:
        """The differences between the replica and the real network."""
        for reason in self._stand_ins():
            yield AssumptionCode.REPLICA_STAND_IN.assumption(file=SOURCE, reason=reason)
        if self.network.imported is not None:
            yield from self.network.imported.assumptions
        for host in self.hosts.values():
            yield from host.assumptions

    def _stand_ins(self) -> Iterator[str]:
        """Describe the parts of the replica that are assumed, or that replace a real part."""
        if self.is_busy:
            yield "the cluster is assumed to be busy; the replica is healthy under a light load"
        yield from self._switch_stand_ins()
        application, network = self.application, self.network
        for name in application.stand_ins.values():
            addresses = ", ".join(map(str, application.addresses[name].values()))
            yield (
                f"there is no archive from {name}, so a host with default settings and {addresses} stands in "
                f"for it, with the VLAN, MTU and corosync files of {application.model}"
            )
        server = application.quorum_server
        if server is not None and server.is_stand_in:
            yield f"there is no archive from the quorum server, so {server.name} stands in for it"
        if network.router is not None:
            yield "a router without any filter connects the subnets, instead of the real gateways"
        for host, adapter in network.segments.looping:
            yield f"{adapter} of {host} is not connected, because its bridge would form a loop"
        yield from self._omitted_nodes()

    def _omitted_nodes(self) -> Iterator[str]:
        """Describe the nodes that do not run the daemon, and those that the replica lacks entirely."""
        application = self.application
        node_count = len(application.addresses)
        if application.daemon_hosts and len(application.daemon_hosts) < node_count:
            names = ", ".join(application.daemon_hosts)
            yield f"all paths are probed, but {application.name} runs only on {names}"
        if application.cluster is None:
            return
        cluster_size = len(application.cluster.nodes)
        if cluster_size > node_count:
            absent = cluster_size - node_count
            yield f"{absent} of the cluster's {cluster_size} nodes are missing from the replica"

    def _switch_stand_ins(self) -> Iterator[str]:
        """Describe the stand-in switches, and the assumption that they snoop."""
        network = self.network
        if self.queriers:
            yield "the real switches are assumed to snoop, with a querier; the replica is healthy otherwise"
        elif network.imported is None:
            yield "the hosts are connected to switches that forward every frame, instead of the real switches"
        if network.imported is None:
            return
        links_on_stand_ins = network.segments.of_link.keys() - network.imported_links
        for link in sorted(links_on_stand_ins):
            yield f"link {link} uses a switch that forwards every frame, because its real ports are unknown"


def _commands_setting(host: HostState, option: tuple[str, str]) -> list[tuple[str, ...]]:
    """Return the arguments of the commands of a host that end with an option and its value."""
    return [step.command.argv for step in host.steps if step.command.argv[-2:] == option]


def build_replica(
    site: Site, find_application: FindApplication, *, has_switches: bool = True, has_device: bool = True
) -> SiteReplica:
    """Return the replica of a site, with the settings that could cause a fault.

    Without ``has_switches``, stand-ins replace the imported switches. Without ``has_device``, the cluster has
    no quorum device. Raises NoReplicaError, and HarnessError if the input cannot be restored.
    """
    if not has_switches or not site.switches:
        return _build(site, find_application, has_switches=False, has_lacp=False, has_device=has_device)
    # The modes of the bonds help to find their ports, but only a port-channel with LACP lets them run LACP.
    if _has_lacp_port_channel(site):
        replica = _build(site, find_application, has_switches=True, has_lacp=True, has_device=has_device)
        if replica.network.imported is not None and replica.network.imported.has_lacp:
            return replica
    return _build(site, find_application, has_switches=True, has_lacp=False, has_device=has_device)


def _has_lacp_port_channel(site: Site) -> bool:
    lags = chain.from_iterable(switch.device.lags.values() for switch in site.switches)
    return any(lag.lacp != "off" for lag in lags)


def _build(
    site: Site, find_application: FindApplication, *, has_switches: bool, has_lacp: bool, has_device: bool
) -> SiteReplica:
    """Like ``build_replica``, but the bonds run LACP only if the replica ``has_lacp``."""
    snapshots = Snapshots(site.inputs, has_lacp=has_lacp, has_device=has_device)
    application = find_application(snapshots.states)
    if application is None:
        raise NoReplicaError("the archives do not describe two hosts of one cluster or multicast flow")
    server = application.quorum_server
    needs_server = application.cluster is not None and application.cluster.qdevice
    if has_device and needs_server and server is None:  # The device must be removed from the hosts' files.
        return _build(site, find_application, has_switches=has_switches, has_lacp=has_lacp, has_device=False)

    addresses = {name: tuple(by_link.values()) for name, by_link in application.addresses.items()}
    recorded = snapshots.compare(addresses, application.model)
    hosts = _usable_hosts(recorded, addresses)
    if server is not None and server.is_stand_in:
        hosts.append(stand_in_server(server.name, server.address, hosts))
    network = ReplicaNetwork(hosts, application, site if has_switches else None)
    if network.router is not None:
        hosts.append(network.router)

    suspects = _testable_suspects(recorded, network, application)
    states = {host.name: replace(host, steps=(KERNEL_DEFAULTS, *host.steps)) for host in hosts}
    return SiteReplica(
        hosts=states,
        application=application,
        network=network,
        corosync=LabCorosync.of(site),
        suspects=suspects,
    )


def _usable_hosts(
    recorded: Sequence[RecordedHost], addresses: Mapping[str, Sequence[Address]]
) -> list[HostState]:
    """Return the nodes of the application, and the other hosts that have an adapter to connect."""
    hosts = []
    for host in recorded:
        name = host.state.name
        state = with_spare_adapters(host.state, addresses.get(name, ()))
        if name in addresses or adapters_of(state):
            hosts.append(state)
    return hosts


def _testable_suspects(
    recorded: Sequence[RecordedHost], network: ReplicaNetwork, application: Application
) -> list[Suspect]:
    """Return the suspects of the hosts whose reset the network allows, and then those of the switches."""
    suspects = []
    for host in recorded:
        suspects += [suspect for suspect in host.suspects if not _cannot_connect(suspect, network)]
    if network.imported is not None:
        suspects += switch_suspects(network.imported, application)
    return suspects


def _cannot_connect(suspect: Suspect, network: ReplicaNetwork) -> bool:
    """Return whether a suspect is the carrier of an adapter whose port is shut down, or that has no port."""
    for adapter in suspect.reset.connects:
        port = (suspect.host, adapter)
        if not network.has_adapter(port) or network.is_shut_down(port):
            return True
    return False
