"""Plan the commands that return a running host to the state that its files already specify."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence
from ipaddress import IPv4Network, IPv6Network, ip_network

from multicast_harness._internal.diagnosis.topics.hosts.host_state import HostState
from multicast_harness._internal.facts.hosts import RouteTable
from multicast_harness._internal.ingest.configs.linux.added_entries import added_entries, object_name
from multicast_harness._internal.ingest.configs.read import Configuration
from multicast_harness._internal.ingest.host_inputs import recorded_network
from multicast_harness._internal.ingest.live_commands import LIVE_NETWORK, deleted_neighbour
from multicast_harness._internal.ingest.site_network.inactive_interfaces import inactive_interfaces
from multicast_harness._internal.site.devices import Device
from multicast_harness._internal.site.vlan_ranges import format_ranges, vlans
from .files import NoPatchError, PlannedFiles
from .hooks import remove_neighbour_hooks
from .network import configured_network, patch_network
from .network_settings import Argv


def restore_running_state(
    files: PlannedFiles, host: str, commands: Sequence[Argv], undo: Sequence[Argv]
) -> list[str]:
    """Add commands to a fix, together with those that restore the dependent settings, and return them all.

    Return an empty list and add nothing if the host's files must be edited.
    Raises NoPatchError, and InputFileError if the effect of a command is unknown.
    """
    original = PlannedFiles(files.site)
    collected = [member for member in original.of_host(host) if member.snapshot is not None]
    settings = [argv for argv in commands if tuple(argv[:3]) != ("ip", "rule", "del")]
    if not collected or patch_network(original, host, settings, undo):
        return []
    configuration = configured_network(original, host)
    if any(_is_reverted_at_boot(argv, configuration) for argv in commands):
        return []
    network = recorded_network(collected, files.site.parser.output)
    before = network.state
    lines = [shlex.join(argv) for argv in commands]
    network.run(lines)
    device, after = configuration.device, network.state
    lines += _lost_vlans(device, before, after)
    lines += _lost_routes(device, before, after)
    files.add_live_commands(host, LIVE_NETWORK, lines)
    return lines


def delete_neighbour(files: PlannedFiles, host: str, command: str) -> None:
    """Add the deletion of a neighbour entry to a fix, and remove the hooks that would add it again.

    Raises NoPatchError, and InputFileError if no archive records the entry.
    """
    collected = [member for member in files.of_host(host) if member.snapshot is not None]
    recorded_network(collected, files.site.parser.output).run([command])
    remove_neighbour_hooks(files, host, deleted_neighbour(command))
    files.add_live_commands(host, LIVE_NETWORK, [command])


def _is_reverted_at_boot(argv: Argv, configuration: Configuration) -> bool:
    """Return whether the files leave the interface of a command down, or may add an entry it deletes."""
    if not inactive_interfaces(configuration, None).isdisjoint(argv):
        return True
    if "del" not in argv:
        return False
    values = {word.removesuffix("/32") for word in argv if word[:1].isdecimal()}
    for line in configuration.ledger.lines:
        for entry in added_entries(line.text):
            arguments = {word.removesuffix("/32") for word in entry.arguments}
            if object_name(argv[1]) in entry.kind and values & arguments:
                return True
    return False


def _lost_vlans(device: Device, before: HostState, after: HostState) -> Iterator[str]:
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


def _lost_routes(device: Device, before: HostState, after: HostState) -> Iterator[str]:
    """Yield the commands that restore the IPv4 routes of each interface that comes up or gains an address."""
    present: set[IPv4Network | IPv6Network] = set()
    for table in after.all(RouteTable):
        present.update(ip_network(route.destination) for route in table.routes if route.table == "main")
    for route in device.routes:
        has_changed = before.interfaces.get(route.interface) != after.interfaces.get(route.interface)
        if has_changed and route.destination.version == 4 and route.destination not in present:
            gateway = f" via {route.gateway}" if route.gateway else ""
            metric = f" metric {route.metric}" if route.metric else ""
            onlink = " onlink" if route.is_onlink else ""
            yield f"ip route replace {route.destination}{gateway} dev {route.interface}{metric}{onlink}"
