"""The settings of a host's interfaces: those that its files specify, and those that commands change."""

from collections.abc import Iterable, Sequence
from ipaddress import ip_interface
from typing import NamedTuple

from _mcast.text import join_names
from _mcast_site.ingest.configs.linux.bonds import bond_mode
from _mcast_site.model.devices import Device, Port
from _mcast_site.model.host_settings.defaults import KERNEL_DEFAULTS
from _mcast_site.model.host_settings.interfaces import bond_options, bridge_options
from _mcast_site.model.scripts.kernel_commands import KernelCommand, Subject, Verb, parse_kernel_command
from _mcast_site.model.vlan_ranges import vlans
from .files import NoPatchError

Argv = Sequence[str]
BRIDGE_OPTIONS = (
    "mcast_snooping",
    "mcast_querier",
    "mcast_query_use_ifaddr",
    "mcast_router",
    "mcast_vlan_snooping",
    "vlan_filtering",
)
_BOND_OPTIONS = ("mode", "updelay", "lacp_rate")
_LINK_OPTIONS = ("mtu", "id", "master", *_BOND_OPTIONS, *BRIDGE_OPTIONS)
_TITLES = {"mtu": "MTU", "id": "VLAN ID", "pvid": "untagged VLAN", "mode": "bond mode"}
PRESENT = "yes"
"""The value of an address, a route or a tagged VLAN that exists."""
DHCP = "dhcp"
"""The address that stands for a DHCP client."""


class Key(NamedTuple):
    """A setting of an interface. ``name`` is an option of ``ip link``, or address, route, vid, pvid or up.

    ``item`` is the address, the route or the tagged VLAN. A route belongs to no interface, and is written as
    its destination and its gateway or interface.
    """

    interface: str
    name: str
    item: str = ""

    def __str__(self) -> str:
        setting = f"{self.name} {self.item}".strip()
        return f"the {setting} of {self.interface}" if self.interface else f"the {setting}"


Settings = dict[Key, str]
"""Settings in the notation of ``ip link``. An empty value means that a setting is absent."""


def editable_settings(device: Device) -> Settings:
    """Return the current values of the settings that an edit of a host's files can change."""
    found: Settings = {}
    for name, link in device.network.interfaces.items():
        specified = {"mtu": link.mtu, "id": link.vlan, "master": link.master, "parent": link.parent}
        found |= {Key(name, option): str(value) for option, value in specified.items() if value}
        found |= {Key(name, "address", address): PRESENT for address in link.addresses or ()}
    for name, bond in device.lags.items():
        # The delay and the rate are edited even if they have no effect yet, which another edit may change.
        values = {**KERNEL_DEFAULTS["bond"], **bond_options(device, bond), **bond.settings}
        found |= {Key(name, option): str(values[option]) for option in _BOND_OPTIONS}
        if not bond.bundling:
            found[Key(name, "mode")] = ""  # A line that selects the default mode must remain recognisable.
    for name, bridge in device.bridges.items():
        values = {**KERNEL_DEFAULTS["bridge"], **bridge_options(bridge)}
        found |= {Key(name, option): str(values[option]) for option in BRIDGE_OPTIONS}
    for name, port in (*device.ports.items(), *device.lags.items()):
        found |= _port_vlans(name, port)
    for route in device.routes:
        found[Key("", "route", f"{route.destination} {route.gateway or route.interface}")] = PRESENT
    return found


def _port_vlans(name: str, port: Port) -> Settings:
    found = {Key(name, "vid", str(vlan)): PRESENT for vlan in vlans(port.allowed) or ()}
    if untagged := port.native or port.vlan:
        found[Key(name, "pvid")] = str(untagged)
    return found


def describe_settings(changed: Settings, host: str) -> str:
    """Return a clause that tells the user to make some changes, or "" if it would have to omit one."""
    interfaces: dict[tuple[str, str], list[str]] = {}
    clauses = []
    for key, value in changed.items():
        if key.item == DHCP:
            clauses.append(
                f"set `ipv4.method manual` for {key.interface} on {host}, because NetworkManager removes its "
                "address when DHCP times out"
            )
        elif key.name in _TITLES:
            interfaces.setdefault((_TITLES[key.name], value), []).append(key.interface)
        else:
            return ""
    for (title, value), names in interfaces.items():
        clauses.append(f"set the {title} of {join_names(sorted(names))} on {host} to {value}")
    return ", and ".join(clauses)


def _link_options(commands: Iterable[Argv]) -> Settings:
    """Return the values that some ``ip link`` commands give to the known options."""
    values: Settings = {}
    for command in map(parse_kernel_command, commands):
        options = {"type": command.kind, **command.options, **command.settings}
        if command.subject is not Subject.LINK or options["type"] not in {"", "bond", "bridge", "vlan"}:
            continue
        for option in filter(options.__contains__, _LINK_OPTIONS):
            value = options[option]
            if option == "mode" and bond_mode(value) != "lacp":
                value = bond_mode(value)
            name = options.get("name") or command.interface or command.arguments[0]
            values[Key(name, option)] = value
    return values


def wanted_settings(commands: Sequence[Argv], undo: Sequence[Argv]) -> Settings:
    """Return the settings that some commands change. Raises NoPatchError for an unknown command."""
    wanted: Settings = {}
    before = _link_options(undo)
    # If an interface has to be created again, the commands and their undo both restore its other settings.
    for argv in (argv for argv in commands if argv not in undo):
        command = parse_kernel_command(argv)
        presence = "" if command.verb is Verb.DELETE else PRESENT
        if options := _link_options([argv]):
            wanted |= {key: value for key, value in options.items() if before.get(key) != value}
            wanted |= _new_vlan_parent(command, before)
        elif command.subject is Subject.ADDRESS and command.action in {"add", "delete"}:
            wanted[Key(command.interface, "address", str(ip_interface(command.target)))] = presence
        elif command.subject is Subject.ROUTE and "table" not in command.options:
            next_hop = command.options.get("via") or command.interface
            wanted[Key("", "route", f"{command.network} {next_hop}")] = presence
        elif command.subject is Subject.VLAN and command.verb is Verb.ADD:
            wanted |= _bridge_vlans(command)
        elif not _only_prepares(command):
            raise NoPatchError(f"no file setting is known for `{' '.join(argv)}`")
    return wanted


def _new_vlan_parent(command: KernelCommand, before: Settings) -> Settings:
    """Return the parent of a VLAN interface that did not exist before."""
    options = command.options
    if options.get("type") != "vlan" or "link" not in options or Key(options["name"], "id") in before:
        return {}
    return {Key(options["name"], "parent"): options["link"]}


def _only_prepares(command: KernelCommand) -> bool:
    """Return whether a command changes nothing that a file would specify."""
    return "admin" in command.settings or command.target.endswith("/promote_secondaries")


def _bridge_vlans(command: KernelCommand) -> Settings:
    if "self" in command.arguments:  # The network tools add the VLAN of each VLAN interface to its bridge.
        return {}
    if "pvid" in command.arguments:
        return {Key(command.interface, "pvid"): command.target}
    return {Key(command.interface, "vid", str(vlan)): PRESENT for vlan in vlans(command.target) or ()}
