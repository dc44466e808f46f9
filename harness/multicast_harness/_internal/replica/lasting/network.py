"""Finds the owner of an interface setting, an address, a route, a routing rule or a sysctl."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from ipaddress import ip_interface
from itertools import pairwise

from multicast_harness._internal.changes.planned.network_settings import (
    Key,
    editable_settings,
    link_options,
)
from multicast_harness._internal.ingest.configs.hooks import hooks_by_line
from multicast_harness._internal.ingest.configs.host_facts import depends_on_dhcp
from multicast_harness._internal.ingest.configs.read import read
from multicast_harness._internal.ingest.service_inputs import read_text
from multicast_harness._internal.site.devices import Device, Port
from multicast_harness._internal.site.hosts import HostInterface
from multicast_harness._internal.site.linux_commands import LinuxCommand, sysctl_path
from multicast_harness._internal.site.scripts.kernel_commands import (
    KernelCommand,
    Subject,
    Verb,
    parse_kernel_command,
)
from multicast_harness._internal.site.scripts.startup_lines import (
    is_sysctl_file,
    parse_startup_file,
)
from multicast_harness._internal.site.vlan_ranges import format_ranges, vlans
from ..kernel_state.model import DeviceChange, LastingChange, SettingOwner, StateClass, Suspect
from .nodes import RecordedNode

_Test = Callable[[Device], bool]
_RESTART = "a reboot or a restart of the network"
_VPN = re.compile(r"(?:tailscale|wg|tun(?!l)|zt).*")
_OPTIONS = {
    "mtu": "mtu",
    "id": "vlan-id",
    "mode": "bond-mode",
    "mcast_snooping": "bridge-mcsnoop",
    "mcast_querier": "bridge-mcquerier",
    "vlan_filtering": "bridge-vlan-aware",
    "master": "",
}
"""The options of ``ip link`` that the parsers store, with their keywords in an interfaces file."""


def lasting_setting(node: RecordedNode, suspect: Suspect, change: DeviceChange) -> LastingChange:
    """Return the lasting form of a change to anything but a firewall."""
    if suspect.state_class is StateClass.SYSCTL:
        return _hook(node, change) or _sysctl(node, assignment=change.commands[0].argv[-1])
    if interface := _vpn_interface(node, suspect):
        return _vpn_change(interface, suspect, change)
    if node.network is None:
        text = "find the file or program that configures this setting, and correct it there"
        return LastingChange(text=text, note="the owner is unknown, because the input has no network files")
    if change.summary:  # The change leaves the setting in place, so no line needs a correction.
        return _at_boot(node, change)
    if suspect.state_class is StateClass.ADDRESS:
        correction = _address(node, change)
    elif suspect.state_class in {StateClass.LINK, StateClass.BRIDGE}:
        correction = _link_option(node, change) or _hook(node, change)
    else:
        correction = _hook(node, change)
    return correction or _unknown(node)


def _vpn_change(interface: str, suspect: Suspect, change: DeviceChange) -> LastingChange:
    """Return the advice for a route or a routing rule that the VPN on an interface has installed."""
    deletes_route = suspect.state_class is StateClass.ROUTE and not change.summary
    if deletes_route:
        argv = change.commands[0].argv
        destination = argv[argv.index("route") + 2]  # The command is "ip route VERB DESTINATION ...".
    else:
        destination = "the cluster's addresses"
    return LastingChange(
        text=f"remove {destination} from the routes of the VPN on {interface}",
        owner=SettingOwner.VPN,
        undone_by="a reboot or a restart of the VPN",
        note="the VPN installs its routes and rules again, unless its configuration changes",
    )


def replace_address(node: RecordedNode, interface: str, old: str, new: str) -> LastingChange:
    """Return the change that replaces an address. ``new`` includes a prefix length."""

    def has_old(device: Device) -> bool:
        for address in _configured_addresses(device, interface):
            without_length, _, _ = address.partition("/")
            if old in {address, without_length}:
                return True
        return False

    text = f"replace {old} with {new} on {interface}"
    correction = _correct_line(node, interface, is_wrong=has_old, text=text, new_line=f"address {new}")
    return correction or _add_address(node, interface, new)


def _sysctl(node: RecordedNode, assignment: str) -> LastingChange:
    """Return the change to the file that sets a sysctl. ``assignment`` has the form ``key=value``."""
    key, _, value = assignment.partition("=")
    lines = (f"{key} = {value}",)
    correct_file = None
    for path, number, configured in _sysctl_lines(node, key):
        change = LastingChange(text="", owner=SettingOwner.SYSCTL_FILE, path=path, cited=(number,))
        if configured != value:
            return replace(change, text=f"correct line {number} of {path}", lines=lines)
        correct_file = replace(change, text=f"{path} already has the right value", is_needed=False)
    if correct_file is not None:
        return correct_file
    text = "set this value in the last file of /etc/sysctl.d"
    note = "the owner is unknown, because no file in the input sets it, and a program may change it again"
    return LastingChange(text=text, lines=lines, note=note)


def _sysctl_lines(node: RecordedNode, key: str) -> Iterator[tuple[str, int, str]]:
    """Yield the path, the line number and the value of each assignment to a sysctl in the host's files."""
    for member in node.members:
        if is_sysctl_file(member.path):
            for line in parse_startup_file(member.path, read_text(member)):
                if (value := line.commands[0].settings.get(sysctl_path(key))) is not None:
                    yield member.path, line.number, value


def _vpn_interface(node: RecordedNode, suspect: Suspect) -> str:
    """Return the VPN interface of a route, or of a route in the table that a rule selects."""
    if suspect.state_class not in {StateClass.ROUTE, StateClass.RULE}:
        return ""
    value_after = dict(pairwise(suspect.reset.commands[0].argv))
    table = value_after.get("lookup")
    if table == "local":  # Every interface with an address has routes in this table.
        return ""
    for route in node.host.routing.routes:
        interface = route.options.get("dev", "")
        if not _VPN.fullmatch(interface):
            continue
        is_suspect_route = str(route.row) == suspect.quote
        is_in_selected_table = bool(table) and route.options.get("table") == table
        if is_suspect_route or is_in_selected_table:
            return interface
    return ""


def _in_files(
    node: RecordedNode, text: str, *, number: int = 0, lines: Sequence[str] = (), is_needed: bool = True
) -> LastingChange:
    """Return a change at a line ``number`` of the joined network files, or at no line if that is 0.

    ``lines`` have the syntax of ifupdown, so they are left out for other tools. Empty lines are ignored.
    """
    assert node.network is not None
    path, line, place = _locate(node, number)
    uses_ifupdown = "ifupdown" in node.network.configuration.platform.name
    new_lines = []
    if uses_ifupdown:
        new_lines = [new_line for new_line in lines if new_line]
    # The text of a needed change is an instruction. Otherwise it is a statement about the file.
    located_text = f"in {place}, {text}" if is_needed else f"{place} {text}"
    return LastingChange(
        text=located_text,
        lines=tuple(new_lines),
        owner=SettingOwner.NETWORK_FILE,
        path=path,
        cited=(line,) if line else (),
        undone_by=_RESTART,
        is_needed=is_needed,
    )


def _locate(node: RecordedNode, number: int) -> tuple[str, int, str]:
    """Return the path, the line and a phrase for a line of the joined files. 0 selects the first file."""
    assert node.network is not None
    files = node.network.files
    if number:
        name, line = files.locate(number)
    else:
        name, _ = files.starts[0]
        line = 0
    paths = [member.path for member in node.members if member.name == name]
    path = paths[0]
    if line:
        place = f"line {line} of {path}"
    elif len(files.starts) == 1:
        place = path
    else:
        place = "the network configuration"
    return path, line, place


def _unknown(node: RecordedNode) -> LastingChange:
    change = _in_files(node, "look for this setting and correct it")
    note = (
        "the owner of this setting is unknown; it can also come from a script, a program or a manual command"
    )
    return replace(change, owner=SettingOwner.UNKNOWN, note=note)


def _at_boot(node: RecordedNode, change: DeviceChange) -> LastingChange:
    """Return the change that repeats some commands whenever the cluster's interface comes up."""
    names = [link.name for link, _ in node.host.cluster_addresses]
    interface = names[0] if names else "the cluster's interface"
    hooks = [f"post-up {command} || true" for command in change.commands]
    action = change.summary or "run these commands"
    return _in_files(node, f"{action} when {interface} comes up", lines=hooks)


def _configured(device: Device, interface: str) -> HostInterface:
    """Return the settings of an interface in the files, which are empty if the files do not mention it."""
    if device.network and interface in device.network.interfaces:
        return device.network.interfaces[interface]
    return HostInterface(name=interface)


def _configured_addresses(device: Device, interface: str) -> Sequence[str]:
    return _configured(device, interface).addresses or ()


def _correct_line(
    node: RecordedNode, interface: str, is_wrong: _Test, text: str, new_line: str
) -> LastingChange | None:
    """Return a change at the last line that causes a wrong value, or None if the files lack that value."""
    if node.network is None:
        return None
    configuration = node.network.configuration
    if not is_wrong(configuration.device):
        return None
    ledger = configuration.ledger
    # A line is responsible if the files no longer have the wrong value without it.
    numbers = [entry.number for entry in ledger.lines if interface in ledger.subjects(entry)]
    for number in reversed(numbers):
        other_lines = [entry.text for entry in ledger.lines if entry.number != number]
        parsed = read("\n".join(other_lines), platform=configuration.platform.name)
        if parsed is not None and not is_wrong(parsed.device):
            return _in_files(node, text, number=number, lines=[new_line])
    return _in_files(node, text, lines=[new_line])


def _add_address(node: RecordedNode, interface: str, address: str) -> LastingChange:
    """Return the change with which an interface gets an address at boot, and keeps it."""
    text = f"add {address} to {interface}"
    if node.network is None:
        return LastingChange(text=f"{text} in the network configuration, which the input does not contain")
    device = node.network.configuration.device
    is_configured = address in _configured_addresses(device, interface)
    if depends_on_dhcp(device, interface):
        static = f"set `ipv4.method manual` for {interface}"
        text = static if is_configured else f"{text}, and {static}"

        def uses_dhcp(edited: Device) -> bool:
            return depends_on_dhcp(edited, interface)

        change = _correct_line(node, interface, is_wrong=uses_dhcp, text=text, new_line="")
        assert change is not None
        return replace(change, note="NetworkManager removes the address whenever DHCP times out")
    if is_configured:
        return _in_files(node, f"already has the address {address}", is_needed=False)
    return _in_files(node, text, lines=[f"address {address}"])


def _address(node: RecordedNode, change: DeviceChange) -> LastingChange | None:
    """Return the lasting form of a change that adds, deletes, replaces or moves an address."""
    new_interface, added = _changed_address(change, "add")
    old_interface, deleted = _changed_address(change, "del")
    if deleted and new_interface == old_interface:
        return replace_address(node, old_interface, old=deleted, new=added)
    if deleted:
        if not added:
            text = f"remove {deleted} from {old_interface}"
        elif added == deleted:
            text = f"move {deleted} to {new_interface}"
        else:
            text = f"replace {deleted} on {old_interface} with {added} on {new_interface}"
        correction = _correct_address_line(node, old_interface, deleted, text)
        if correction is not None:
            return correction
    # The files have no wrong address, but they can still lack the right one.
    if added:
        return _add_address(node, new_interface, added)
    return None


def _correct_address_line(
    node: RecordedNode, interface: str, address: str, text: str
) -> LastingChange | None:
    """Return a change at the line that gives an interface a wrong address, or None if no file does so."""

    def has_address(device: Device) -> bool:
        return address in _configured_addresses(device, interface)

    return _correct_line(node, interface, is_wrong=has_address, text=text, new_line="")


def _changed_address(change: DeviceChange, verb: str) -> tuple[str, str]:
    """Return the interface and the address of the last ``ip address`` command with a verb.

    Both are empty strings if the change has no such command.
    """
    for command in reversed(change.commands):
        if command.argv[1:3] == ("address", verb):
            address = ip_interface(command.argv[3])  # The command is "ip address VERB ADDRESS ...".
            value_after = dict(pairwise(command.argv))
            return value_after["dev"], str(address)
    return "", ""


def _link_option(node: RecordedNode, change: DeviceChange) -> LastingChange | None:
    """Compare the options that a change sets, on one or several stacked interfaces, with the files."""
    assert node.network is not None
    if change.commands[0].argv[:3] == ("bridge", "vlan", "add"):
        return _tagged_vlans(node, change.commands[0])
    before = link_options(command.argv for command in change.undo)
    after = link_options(command.argv for command in change.commands)
    results = []
    for key, new_value in after.items():
        # An option that the undo commands do not revert only accompanies the creation of an interface.
        is_changed = key in before and before[key] != new_value
        if is_changed and (result := _compare_option(node, key, new_value)):
            results.append(result)
    needed = [result for result in results if result.is_needed]
    if needed:
        return _combine(needed)
    return results[0] if results else None


def _compare_option(node: RecordedNode, key: Key, new_value: str) -> LastingChange | None:
    """Return the change that gives an option its new value at boot, or None if no file is responsible."""
    assert node.network is not None
    device = node.network.configuration.device
    interface, option, _ = key
    if option not in _OPTIONS:
        return None
    if not _configured(device, interface).flags:  # The files do not mention the interface.
        return None
    configured = editable_settings(device).get(key, "")
    if configured == new_value:
        return _in_files(node, f"already has the right {option} for {interface}", is_needed=False)
    default = "1500" if option == "mtu" else ""
    if not configured and new_value == default:  # The wrong value does not come from the files.
        return None
    return _set_option(node, interface, option, new_value, configured)


def _combine(changes: list[LastingChange]) -> LastingChange:
    """Merge several changes into one, which cites only lines in the file of the first change."""
    first = changes[0]
    lines: list[str] = []
    cited: list[int] = []
    for change in changes:
        lines += change.lines
        if change.path == first.path:
            cited += change.cited
    text = "; ".join(change.text for change in changes)
    return replace(first, text=text, lines=tuple(dict.fromkeys(lines)), cited=tuple(cited))


def _tagged_vlans(node: RecordedNode, addition: LinuxCommand) -> LastingChange | None:
    """Compare the tagged VLANs that a bridge port lacks with the list of the port, or else of its bridge."""
    assert node.network is not None
    device = node.network.configuration.device
    value_after = dict(pairwise(addition.argv))
    added_text = value_after["vid"]
    owner = _owner_of_vlan_list(device, port=value_after["dev"])
    current = _listed_vlans(device, owner)
    added = _vlan_set(added_text)
    has_flags = addition.argv[-2:] != ("vid", added_text)  # A flag such as "pvid" follows the ID.
    if not current or not added or has_flags:
        return None
    if added.issubset(current):
        return _in_files(node, f"already allows VLAN {added_text} on {owner}", is_needed=False)

    def has_old_list(edited: Device) -> bool:
        return _listed_vlans(edited, owner) == current

    new_list = format_ranges(sorted(current | added)).replace(",", " ")
    return _correct_line(
        node,
        owner,
        is_wrong=has_old_list,
        text=f"allow VLAN {added_text} on {owner}",
        new_line=f"bridge-vids {new_list}",
    )


def _owner_of_vlan_list(device: Device, port: str) -> str:
    """Return the bridge of a port if the port inherits its list of VLANs, and otherwise the port."""
    bridge = _configured(device, port).master
    tagged_on_bridge = _listed_vlans(device, bridge) - {1}  # VLAN 1 is untagged by default.
    inherits = tagged_on_bridge == _listed_vlans(device, port)
    return bridge if inherits else port


def _listed_vlans(device: Device, name: str) -> set[int]:
    """Return the VLANs that the files list for a bridge, or the tagged VLANs that they give a port."""
    if name in device.bridges:
        listed = device.bridges[name].settings.get("vlans", "")
        return _vlan_set(str(listed))
    port = device.ports.get(name) or device.lags.get(name) or Port(name=name)
    untagged = port.native or 0
    return _vlan_set(port.allowed) - {untagged}


def _vlan_set(ranges: str) -> set[int]:
    """Parse a list of VLANs. A malformed list counts as empty."""
    return set(vlans(ranges) or ())


def _set_option(
    node: RecordedNode, interface: str, option: str, new_value: str, configured: str
) -> LastingChange:
    """Return the change that replaces the ``configured`` value of an option, or adds it if that is empty."""
    keyword = _OPTIONS[option]
    written_value = new_value
    if keyword.startswith("bridge-"):  # An interfaces file spells the flags of a bridge as words.
        written_value = {"0": "no", "1": "yes"}.get(new_value, new_value)
    text = f"set the {option} of {interface} to {new_value or 'none'}"
    line = f"{keyword} {written_value}" if keyword else ""

    def is_wrong(device: Device) -> bool:
        return bool(configured) and editable_settings(device).get(Key(interface, option)) == configured

    correction = _correct_line(node, interface, is_wrong=is_wrong, text=text, new_line=line)
    return correction or _in_files(node, text, lines=[line])


def _hook(node: RecordedNode, change: DeviceChange) -> LastingChange | None:
    """Find the line that adds a route, a rule or another entry, or that assigns a wrong value."""
    command = parse_kernel_command(change.commands[0].argv)
    noun = "setting" if command.settings else command.subject.replace("neighbour", "neighbour entry")
    for number, configured in _boot_commands(node):
        if configured.verb is Verb.ADD and command.reverts(configured):
            return _in_files(node, f"remove the {noun}", number=number)
        if configured.verb is Verb.ADD and command.is_same_entry(configured) and not command.settings:
            return _in_files(node, f"already adds this {noun}", number=number, is_needed=False)
    # The kernel itself adds the connected routes and the default rules.
    adds_route = command.subject is Subject.ROUTE and command.verb is Verb.ADD
    return _at_boot(node, change) if adds_route and command.options.get("proto") != "kernel" else None


def _boot_commands(node: RecordedNode) -> Iterator[tuple[int, KernelCommand]]:
    """Yield the commands of the hooks, and a command for each configured route, with their line numbers."""
    if node.network is None:
        return
    configuration = node.network.configuration
    for number, hook in hooks_by_line(configuration).items():
        if not hook.is_teardown:
            yield from ((number, command) for command in hook.commands)
    for route in configuration.device.routes:
        next_hop = ("via", str(route.gateway)) if route.gateway else ("dev", route.interface)
        yield route.line, parse_kernel_command(("ip", "route", "add", str(route.destination), *next_hop))
