"""Give the hosts of a rehearsal the kernel settings and the policy routing that their archives record.

No parsed network configuration contains this state, so it stays the same throughout a rollout.
"""

from __future__ import annotations

from dataclasses import replace

from multicast_harness._internal.ingest.bundles.limits import InputFileError
from multicast_harness._internal.ingest.draft.site_network.hosts import Host, PolicyRoute, RecordedState
from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.site.linux_commands import LinuxCommand
from multicast_harness._internal.site.names import match_device_name
from multicast_harness._internal.workflows.replica.kernel_state import comparison
from multicast_harness._internal.workflows.replica.kernel_state.hosts import Snapshots
from multicast_harness._internal.workflows.replica.kernel_state.routing import Route
from multicast_harness._internal.workflows.replica.kernel_state.sysctls import sysctl_steps
from multicast_harness._internal.workflows.rollout.needs.versions import Versions

_PORTABLE_SYSCTLS = ("net.ipv4.", "net.ipv6.")
"""The prefixes of the settings that exist without further kernel modules."""


def with_recorded_state(versions: Versions, old: Site) -> Versions:
    """Return the versions with the state that the archives of OLD record for each host."""
    recorded: dict[str, RecordedState] = {}
    for snapshot in old.inputs.snapshots:
        try:
            (listed,) = Snapshots(replace(old.inputs, snapshots=(snapshot,)), has_lacp=True).hosts
        except InputFileError:  # The archive has only configuration files.
            continue
        recorded[match_device_name(listed.name, list(versions.states[0].hosts))] = _recorded_state(listed)
    states = []
    for state in versions.states:
        hosts: dict[str, Host] = dict(state.hosts)
        for name in hosts.keys() & recorded.keys():
            if hosts[name].configuration is not None:
                hosts[name] = replace(hosts[name], recorded=recorded[name])
        states.append(replace(state, hosts=hosts))
    return replace(versions, states=tuple(states))


def _recorded_state(listed: comparison.Host) -> RecordedState:
    # The IPv6 MTU of an interface follows its link's MTU, which a rollout may change.
    sysctls = [
        option
        for option in listed.options
        if option.name.startswith(_PORTABLE_SYSCTLS) and not option.name.endswith(".mtu")
    ]
    interfaces = {option.set_to(option.value): option.interface for option in sysctls}
    commands: dict[str, list[LinuxCommand]] = {"": []}
    for step in sysctl_steps(sysctls):
        commands.setdefault(interfaces[step.command], []).append(step.command)
    commands[""] += (rule.add[0] for rule in listed.routing.rules)
    commands[""] += (rule.delete[0] for rule in listed.routing.deleted_rules)
    routes = [route for route in listed.routing.routes if _is_policy_route(route)]
    routes.sort(key=lambda route: bool(route.gateways))  # A gateway may be reachable through another route.
    return RecordedState(commands=commands, routes=tuple(map(_policy_route, routes)))


def _is_policy_route(route: Route) -> bool:
    """Return whether a route is in a table that only a routing rule uses, and has a single next hop."""
    return route.options.get("table", "main") not in {"main", "local"} and not route.nexthops


def _policy_route(route: Route) -> PolicyRoute:
    argv = route.command("add").argv
    # Without an option for the address family, only the prefix shows the family of a default route.
    arguments = [
        str(route.destination) if word == "default" else word for word in argv[argv.index("add") + 1 :]
    ]
    return PolicyRoute(
        arguments=tuple(arguments),
        interface=route.options.get("dev", ""),
        gateway=None if "onlink" in route.options else next(iter(route.gateways), None),
        source=route.options.get("src", ""),
    )
