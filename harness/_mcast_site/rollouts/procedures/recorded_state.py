"""Give the hosts of a procedure the state that their archives record.

No parsed network configuration contains the kernel settings and the policy routing, so only the live
commands of a fix change them. The archives also show the state of the interfaces and of corosync.
"""

from collections.abc import Mapping
from dataclasses import replace

from _mcast.assumptions import AssumptionCode
from _mcast.config.linux_commands import LinuxCommand
from _mcast_site.changes.needs.evidence import is_same_host, read_evidence
from _mcast_site.changes.needs.lost_multicast import with_lost_multicast
from _mcast_site.changes.needs.running_state import (
    with_absent_nodes,
    with_daemons,
    with_listed_interfaces,
    with_observed_quorum,
)
from _mcast_site.changes.needs.start_state.start_comparison import observed_pattern
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.changes.needs.versions import Versions
from _mcast_site.ingest.bundles.limits import InputFileError
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.hosts import WHOLE_HOST, Host, PolicyRoute, RecordedState
from _mcast_site.model.names import match_device_name
lazy from _mcast_site.replica.kernel_state.comparison import HostNetworkState
lazy from _mcast_site.replica.kernel_state.hosts import Snapshots
lazy from _mcast_site.replica.kernel_state.routing import Route
lazy from _mcast_site.replica.kernel_state.sysctls import sysctl_steps
from .recorded_links import with_recorded_links
lazy from .recorded_faults import recorded_faults, wrong_gateways

_PORTABLE_SYSCTLS = ("net.ipv4.", "net.ipv6.")
"""The prefixes of the settings that exist without further kernel modules."""


def with_recorded_state(versions: Versions, old: Site) -> Versions:
    """Return the versions with the state that the archives of OLD record for each host."""
    recorded = _recorded_states(old, *versions.states[:2])
    listed = replace(versions, states=with_listed_interfaces(versions.states, old))
    versions = with_recorded_links(listed, old)
    states = with_lost_multicast(versions.states, old)
    old_state, *later_states = [_with_recorded_hosts(state, recorded) for state in states]
    start = with_observed_quorum(with_absent_nodes(with_daemons(old_state, old), old), old)
    assumptions = list(versions.assumptions)
    for node in sorted(start.off):
        reason = f"{node} has no archive and is in no membership, so it is assumed to be off and to stay off"
        assumptions.append(AssumptionCode.INPUT_CHOICE.assumption(file="cluster", reason=reason))
    return replace(versions, states=(start, *later_states), assumptions=tuple(assumptions))


def _recorded_states(site: Site, start: SiteState, end: SiteState) -> dict[str, RecordedState]:
    """Return the state that each archive of a site records, by the name of its host."""
    if not site.inputs.snapshots:
        return {}
    recorded = {}
    observed = observed_pattern(start, site)
    for snapshot in site.inputs.snapshots:
        single_archive = replace(site.inputs, snapshots=(snapshot,))
        try:
            parsed = Snapshots(single_archive, has_lacp=True)
        except InputFileError:  # The archive has only configuration files.
            continue
        (host_state,) = parsed.hosts
        name = match_device_name(host_state.name, list(start.hosts))
        recorded[name] = _recorded_state(host_state)
        if name in end.hosts:
            recorded[name] = replace(
                recorded[name],
                faults=tuple(recorded_faults(end.hosts[name], host_state, parsed.states[0], observed)),
                wrong_gateways=frozenset(wrong_gateways(name, start, end, observed)),
                max_mtus=_max_mtus(name, site),
            )
    return recorded


def _max_mtus(host: str, site: Site) -> dict[str, int]:
    """Return the limit of each listed interface. Only some listings of an archive show the limits."""
    evidence = read_evidence(site)
    if not evidence:
        return {}
    limits: dict[str, int] = {}
    for interface in evidence.interfaces:
        if is_same_host(interface.where, host, site):
            for name in (interface.name, *interface.altnames):
                limits[name] = interface.max_mtu or limits.get(name, 0)
    return limits


def _with_recorded_hosts(state: SiteState, recorded: Mapping[str, RecordedState]) -> SiteState:
    """Return a state in which each host with a network configuration has its recorded state."""
    hosts: dict[str, Host] = dict(state.hosts)
    for name in hosts.keys() & recorded.keys():
        if hosts[name].configuration is not None:
            hosts[name] = replace(hosts[name], recorded=recorded[name])
    return replace(state, hosts=hosts)


def _recorded_state(host_state: HostNetworkState) -> RecordedState:
    """Return the commands for a host's IP settings and routing rules, and the routes that these rules use."""
    routing = host_state.routing
    commands = _sysctl_commands(host_state)
    commands[WHOLE_HOST] += [rule.add[0] for rule in routing.rules]
    commands[WHOLE_HOST] += [rule.delete[0] for rule in routing.deleted_rules]

    routes = [route for route in routing.routes if _is_policy_route(route)]
    # The routes without a gateway come first, because a gateway may be reachable through one of them.
    routes.sort(key=lambda route: bool(route.gateways))
    return RecordedState(commands=commands, routes=tuple(_policy_route(route) for route in routes))


def _sysctl_commands(host_state: HostNetworkState) -> dict[str, list[LinuxCommand]]:
    """Return the commands for a host's IP settings, by the interface that must exist before they run."""
    sysctls = []
    for option in host_state.options:
        # The IPv6 MTU of an interface follows its link's MTU, which a rollout may change.
        is_mtu = option.name.endswith(".mtu")
        if option.name.startswith(_PORTABLE_SYSCTLS) and not is_mtu:
            sysctls.append(option)

    interface_by_command = {option.set_to(option.value): option.interface for option in sysctls}
    commands: dict[str, list[LinuxCommand]] = {WHOLE_HOST: []}
    for step in sysctl_steps(sysctls):
        interface = interface_by_command[step.command]
        commands.setdefault(interface, []).append(step.command)
    return commands


def _is_policy_route(route: Route) -> bool:
    """Return whether a route rejects packets, or has one next hop in a table that only a rule uses."""
    if route.type in {"blackhole", "unreachable", "prohibit"}:
        return True
    table = route.options.get("table", "main")
    is_multipath = bool(route.nexthops)
    return table not in {"main", "local"} and not is_multipath


def _policy_route(route: Route) -> PolicyRoute:
    """Return the arguments of ``ip route`` for a recorded route, with the parts that the route depends on."""
    argv = route.command("add").argv
    words = argv[argv.index("add") + 1 :]
    # Without an option for the address family, only the prefix shows the family of a default route.
    arguments = [str(route.destination) if word == "default" else word for word in words]
    # With "onlink", the kernel does not require the gateway to be in a subnet of the interface.
    gateway = None
    if "onlink" not in route.options:
        gateway = next(iter(route.gateways), None)
    return PolicyRoute(
        arguments=tuple(arguments),
        interface=route.options.get("dev", ""),
        gateway=gateway,
        source=route.options.get("src", ""),
    )
