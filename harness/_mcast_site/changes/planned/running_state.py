"""Plan the commands that return a running host to the state that its files already specify."""

import shlex
from collections.abc import Iterator, Sequence
from ipaddress import IPv4Network, IPv6Network, ip_network

from _mcast_site.diagnosis.topics.hosts.host_state import HostFacts
from _mcast_site.facts.hosts import RouteTable
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.configs.hooks import hooks_by_line
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.host_inputs import recorded_network
from _mcast_site.ingest.live_commands import LIVE_NETWORK, parse_live_commands
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.ingest.site_network.inactive_interfaces import inactive_interfaces
from _mcast_site.model.devices import Device
from _mcast_site.model.scripts.kernel_commands import KernelCommand, Subject, Verb, parse_kernel_command
from _mcast_site.model.vlan_ranges import format_ranges, vlans
from .files import NoPatchError, PlannedFiles, unknown_lines
from .hooks import remove_hooks, repeat_exception
from .network import configured_network, patch_network
from .network_settings import Argv
from .sysctl_files import persist_sysctl


def restore_running_state(
    files: PlannedFiles, host: str, commands: Sequence[Argv], undo: Sequence[Argv]
) -> list[str]:
    """Add commands to a fix, together with those that restore the dependent settings, and return them all.

    Return an empty list and add nothing if the host's files must be edited.
    Raises NoPatchError, and InputFileError if the effect of a command is unknown.
    """
    original = PlannedFiles(files.site)
    collected = collected_files(original, host)
    if not collected or patch_network(original, host, commands, undo):
        return []
    configuration = configured_network(original, host)
    _reject_connected_routes(Host(name=host, device=configuration.device), commands)
    if any(_is_reverted_at_boot(argv, configuration) for argv in commands):
        return []
    network = recorded_network(collected, files.site.parser.output)
    before = network.state
    lines = [shlex.join(argv) for argv in commands]
    network.run(parse_live_commands(lines))
    device, after = configuration.device, network.state
    lines += _lost_vlans(device, before, after)
    lines += _lost_routes(device, before, after)
    files.add_live_commands(host, LIVE_NETWORK, lines)
    return lines


def collected_files(files: PlannedFiles, host: str) -> list[Member]:
    """Return the files and listings in the archive of a host."""
    return [member for member in files.of_host(host) if member.snapshot is not None]


def correct_kernel_state(files: PlannedFiles, host: str, command: KernelCommand) -> None:
    """Add a live command to a fix, and edit the lines that would recreate the fault at boot.

    Raises NoPatchError, and InputFileError if the effect of the command is unknown.
    """
    lines = [str(command)]
    recorded_network(collected_files(files, host), files.site.parser.output).run(parse_live_commands(lines))
    remove_hooks(files, host, command)
    repeat_exception(files, host, command)
    if command.subject is Subject.SYSCTL:
        persist_sysctl(files, host, command)
    elif _may_configure(configured_network(files, host), command):
        raise NoPatchError(
            f"the network files of {host} may revert `{command}`, and must be checked manually"
        )
    files.add_live_commands(host, LIVE_NETWORK, lines)


def _may_configure(configuration: Configuration, command: KernelCommand) -> bool:
    """Return whether an option other than a hook may produce the state that a command corrects."""
    host = Host(name="", device=configuration.device)
    if command.subject is Subject.LINK and command.interface in host.tracer.interfaces:
        interface = host.interface(command.interface)
        configured = {**interface.flags, **interface.port_options}
        if any(configured.get(key, value) != value for key, value in command.settings.items()):
            return True
    # Unlike ifupdown, the other tools have options for routing rules, neighbours and qdiscs.
    return "ifupdown" not in configuration.platform.name and unknown_lines(configuration) > 0


def _reject_connected_routes(host: Host, commands: Sequence[Argv]) -> None:
    """Raise NoPatchError if a command deletes the route that the kernel adds for a configured address."""
    for command in map(parse_kernel_command, commands):
        if command.subject is not Subject.ROUTE or command.verb is not Verb.DELETE or command.gateways:
            continue
        for address in host.addresses:
            if (address.interface, address.value.network) == (command.interface, command.network):
                raise NoPatchError(
                    f"the address {address.value} of {address.interface} on {host.name} restores the route "
                    "at the next boot, so move that address to another subnet"
                )


def _is_reverted_at_boot(argv: Argv, configuration: Configuration) -> bool:
    """Return whether the files omit the interface or the VLAN of a command, or add an entry it deletes."""
    if not inactive_interfaces(configuration, None).isdisjoint(argv):
        return True
    command = parse_kernel_command(argv)
    if command.subject is Subject.VLAN and "self" in argv and "pvid" not in argv:
        # The network tool adds such a VLAN together with its interface.
        links = configuration.device.network.interfaces.values()
        used = {link.vlan for link in links if link.parent == command.interface}
        return used.isdisjoint(vlans(command.target) or ())
    for hook in hooks_by_line(configuration).values():
        if command.verb is Verb.DELETE and not hook.is_teardown and any(map(command.reverts, hook.commands)):
            return True
    return False


def _lost_vlans(device: Device, before: HostFacts, after: HostFacts) -> Iterator[str]:
    """Yield the commands that restore the VLANs of a port, which it lost when it left its bridge."""
    for name, port in (*device.ports.items(), *device.lags.items()):
        listed = after.vlans.get(name)
        if listed is None or before.interfaces[name].master == after.interfaces[name].master:
            continue
        if (port.native or port.vlan) not in {None, listed.pvid}:
            raise NoPatchError(f"the untagged VLAN of {name} must be restored by reloading the network")
        missing = [vlan for vlan in vlans(port.allowed) or () if not listed.carries(vlan)]
        for numbers in filter(None, format_ranges(missing).split(",")):
            yield f"bridge vlan add dev {name} vid {numbers}"


def _lost_routes(device: Device, before: HostFacts, after: HostFacts) -> Iterator[str]:
    """Yield the commands that restore the IPv4 routes of each interface that comes up or gains an address."""
    present: set[IPv4Network | IPv6Network] = set()
    for table in after.all(RouteTable):
        present.update(ip_network(route.destination) for route in table.routes if route.table == "main")
    for route in device.routes:
        has_changed = before.interfaces.get(route.interface) != after.interfaces.get(route.interface)
        if has_changed and route.destination.version == 4 and route.destination not in present:
            yield f"ip route replace {' '.join(route.arguments)}"
