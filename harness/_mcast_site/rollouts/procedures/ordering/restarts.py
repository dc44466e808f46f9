"""Decide which tool activates a change to a host's network, and which interfaces it restarts.

Both the commands of a runbook and the interruption in a rehearsal follow this decision.
"""

import re
from collections.abc import Collection
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import cached_property, lru_cache

from _mcast.config.cluster import Program
from _mcast.scenario.cluster_config.old_versions import CURRENT_VERSION
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.model.host_files import HostFile
from _mcast_site.model.host_settings.tools import TOOL_CHOICES, Tool
from .kernel_state import NetworkChange


class NetworkTool(Enum):
    """The programs that configure the network of a host."""

    IFUPDOWN = auto()
    IFUPDOWN2 = auto()
    NETWORK_SCRIPTS = auto()
    NETWORK_MANAGER = auto()
    WICKED = auto()
    NETPLAN = auto()
    NETWORKD = auto()


_USUAL_TOOLS = (
    (re.compile(r"/etc/network/interfaces(?:\.d/[^/]+)?"), NetworkTool.IFUPDOWN),
    (re.compile(r"/\w+/NetworkManager/system-connections/[^/]+"), NetworkTool.NETWORK_MANAGER),
    (re.compile(r"/etc/sysconfig/network-scripts/ifcfg-[^/]+"), NetworkTool.NETWORK_MANAGER),
    (re.compile(r"/etc/sysconfig/network/ifcfg-[^/]+"), NetworkTool.WICKED),
    (re.compile(r"/\w+/netplan/[^/]+\.yaml"), NetworkTool.NETPLAN),
    (re.compile(r"/\w+/systemd/network/[^/]+\.(?:network|netdev)(?:\.d/[^/]+)?"), NetworkTool.NETWORKD),
)
_REAPPLIED = re.compile(
    r"\[ipv[46]\]|(?:address(?:es)?\d*|gateway|routes?\d*|route-metric|never-default|dns|dns-search|method"
    r"|may-fail|zone|timestamp|autoconnect|miimon|updelay|downdelay|primary"
    r"|(?:IPADDR|PREFIX|NETMASK|GATEWAY|DNS)\d*|DOMAIN|DEFROUTE|BOOTPROTO|ZONE|ONBOOT) ?=.*"
)
"""Matches the lines of keyfiles and ifcfg files that NetworkManager is known to change in place."""
_CMAN_VERSION = 1
_RENDERER = re.compile(r"renderer: ['\"]?NetworkManager")


@dataclass(frozen=True, eq=False, kw_only=True)
class Restarts:
    """The way in which a change takes effect. ``tools`` holds the tool of each changed file.

    The commands start the interfaces in ``certain`` from scratch. The tool itself may restart those in
    ``possible``, which a rehearsal treats alike. ``edited`` holds the interfaces of the changed files.
    """

    change: NetworkChange
    tools: frozenset[NetworkTool]
    edited: frozenset[str]
    certain: frozenset[str]
    possible: frozenset[str]

    @cached_property
    def interrupted(self) -> frozenset[str]:
        """The interfaces that go down and return. A bond or a bridge takes its ports down with it."""
        change = self.change
        in_both_versions = change.old.keys() & change.new.keys()
        restarting = self.certain | self.possible
        names = in_both_versions & restarting
        # Upper interfaces come first in this order, so a restart reaches the members of a bond in a bridge.
        for name, interface in reversed(change.new.items()):
            if interface.master in names and name in change.old:
                names.add(name)
        return frozenset(names)

    @property
    def may_run_hooks(self) -> bool:
        """Whether unchanged hooks may run again. ``ifreload`` runs the hooks of all interfaces."""
        return NetworkTool.IFUPDOWN2 in self.tools or bool(self.interrupted)

    @cached_property
    def deleted(self) -> frozenset[str]:
        """The virtual interfaces that may return as new devices."""
        names = self.change.with_upper_vlans(set(self.interrupted))
        virtual_names = [name for name in names if self.change.new[name].kind]  # A card has no kind.
        return frozenset(virtual_names)


def usual_tool(path: str) -> NetworkTool | None:
    """Return the usual tool for a file, or None if no known tool reads the file."""
    for pattern, tool in _USUAL_TOOLS:
        if pattern.fullmatch(path):
            return tool
    return None


def decide_restarts(old: Host, new: Host, state: SiteState) -> Restarts:
    """Return the way in which a host of a site gets from one version to another."""
    # A new corosync.conf does not upgrade the hosts, so the start of the rollout shows their release.
    *_, start = state.history()
    is_cman = start.config.program is Program.CMAN
    major_version = _CMAN_VERSION if is_cman else start.config.major_version
    return _decide(old, new, state.setting.is_proxmox, major_version)


@lru_cache(maxsize=256)
def _decide(old: Host, new: Host, is_proxmox: bool, corosync_version: int) -> Restarts:
    """Return the restarts. Each tool has its own rules for the interfaces that it takes down."""
    change = NetworkChange(before=old, after=new)
    files = _compare_files(change, is_proxmox=is_proxmox, corosync_version=corosync_version)
    tools = files.tools
    certain = change.recreated | change.restarted_bonds
    possible: set[str] = set()
    if NetworkTool.IFUPDOWN in tools or NetworkTool.NETWORK_SCRIPTS in tools:
        certain = _restarted_stanzas(change)
    elif NetworkTool.IFUPDOWN2 in tools:
        possible = _rebuilt_by_ifreload(change)
    elif NetworkTool.NETWORK_MANAGER in tools:
        certain |= _restarted_profiles(change, files.edited, files.added)
        # The runbook sets the options of a bridge with ``ip``, so its profile is not activated again.
        not_reapplied = files.not_reapplied & change.new.keys()
        possible = {name for name in not_reapplied if not change.is_live_bridge(name)}
    elif NetworkTool.WICKED in tools:
        possible = files.edited
    elif tools:  # networkd, either directly or through netplan
        configures_all_links = bool(certain) or NetworkTool.NETPLAN in tools
        possible = _restarted_by_networkd(change, files.edited, is_complete=configures_all_links)
    return Restarts(
        change=change,
        tools=frozenset(tools),
        edited=frozenset(files.edited),
        certain=frozenset(certain),
        possible=frozenset(possible),
    )


@dataclass(slots=True)
class _ChangedFiles:
    """The tools that read a host's changed network files, and the interfaces of these files.

    ``edited`` includes the interfaces in ``added``, whose files are new. ``not_reapplied`` holds the
    interfaces with a changed line that NetworkManager is not known to apply in place.
    """

    tools: set[NetworkTool] = field(default_factory=set)
    edited: set[str] = field(default_factory=set)
    added: set[str] = field(default_factory=set)
    not_reapplied: set[str] = field(default_factory=set)


def _compare_files(change: NetworkChange, *, is_proxmox: bool, corosync_version: int) -> _ChangedFiles:
    """Return the tools and the interfaces of the network files that are added, removed or edited."""
    old_files = {file.path: file for file in change.before.files}
    new_files = {file.path: file for file in change.after.files}
    changed = _ChangedFiles()
    for path in old_files.keys() | new_files.keys():
        if usual_tool(path) is None:
            continue
        old_file, new_file = old_files.get(path), new_files.get(path)
        old_lines, new_lines = _significant_lines(old_file), _significant_lines(new_file)
        is_in_both_versions = old_file is not None and new_file is not None
        if is_in_both_versions and old_lines == new_lines:
            continue
        changed.tools.add(_tool(path, change, is_proxmox=is_proxmox, corosync_version=corosync_version))
        if new_file is None:
            continue
        changed.edited.add(new_file.interface)
        differing_lines = set(old_lines) ^ set(new_lines)
        if old_file is None:
            changed.added.add(new_file.interface)
        elif not all(_REAPPLIED.fullmatch(line) for line in differing_lines):
            changed.not_reapplied.add(new_file.interface)
    return changed


def _significant_lines(file: HostFile | None) -> list[str]:
    """Return the settings of a file. In YAML, they keep their indentation."""
    if file is None:
        return []
    if not file.path.endswith(".yaml"):
        return list(file.settings)
    lines = []
    for line in file.text.split("\n"):
        normalised = " ".join(line.split())
        if normalised in file.settings:
            lines.append(line.rstrip())
    return lines


def _tool(path: str, change: NetworkChange, *, is_proxmox: bool, corosync_version: int) -> NetworkTool:
    """Return the tool that reads a file, where several tools use the same path."""
    tool = usual_tool(path)
    assert tool is not None
    specified = change.after.device.tooling.specified
    if tool is NetworkTool.IFUPDOWN and specified in TOOL_CHOICES:
        return tool if specified == Tool.IFUPDOWN else NetworkTool.IFUPDOWN2
    # The releases with an older corosync do not install ifupdown2, and ifup exists with either package.
    may_be_ifupdown2 = tool is NetworkTool.IFUPDOWN and corosync_version >= CURRENT_VERSION
    if may_be_ifupdown2 and _has_ifupdown2(change, is_proxmox=is_proxmox):
        return NetworkTool.IFUPDOWN2
    if "/network-scripts/" in path:
        # Any interface outside NetworkManager shows that the host has the network scripts.
        has_unmanaged_interface = change.before.device.unmanaged or change.after.device.unmanaged
        if corosync_version == _CMAN_VERSION or has_unmanaged_interface:
            return NetworkTool.NETWORK_SCRIPTS
    return tool


def _has_ifupdown2(change: NetworkChange, *, is_proxmox: bool) -> bool:
    """Return whether either version of a host uses the syntax of ifupdown2, or belongs to Proxmox VE."""
    for host in (change.before, change.after):
        if host.device.platform.endswith("ifupdown2"):
            return True
        # The fencing policy may be a guess, so a host of Proxmox VE must also have one of its bridges.
        if is_proxmox and any(name.startswith("vmbr") for name in host.device.bridges):
            return True
    return False


def _restarted_stanzas(change: NetworkChange) -> set[str]:
    """Return the interfaces that need ifup, because they are new or because ``ip`` cannot change them."""
    beyond_ip_commands = change.recreated | change.restarted_bonds | change.opaque
    added = change.new.keys() - change.old.keys()
    names = change.with_upper_vlans(beyond_ip_commands) | added
    # The member of a bond or the port of Open vSwitch also restarts if its master restarts or changes.
    for name, interface in change.new.items():
        follows_master = change.is_bond_member(interface) or change.has_ovs_master(interface)
        if not follows_master:
            continue
        has_new_master = interface.master != change.previous(name).master
        if has_new_master or interface.master in names:
            names.add(name)
    return names


def _rebuilt_by_ifreload(change: NetworkChange) -> set[str]:
    """Return the changed VLAN interfaces, which Proxmox VE creates again, and the changed parts of OVS."""
    names = set()
    for name, interface in change.new.items():
        is_rebuilt = interface.kind == "vlan" or interface.is_ovs or change.has_ovs_master(interface)
        if is_rebuilt and change.is_changed(name):
            names.add(name)
    return names


def _restarted_profiles(change: NetworkChange, edited: set[str], added: set[str]) -> set[str]:
    """Return the interfaces whose profiles NetworkManager must activate from the start."""
    names = change.recreated | change.restarted_bonds | added
    for name, interface in change.new.items():
        if name not in change.old or interface.master != change.old[name].master:
            names.add(name)
    # A port goes down with its master, so its edited profile cannot be reapplied.
    edited_ports = set()
    for name, interface in change.new.items():
        if name in edited and interface.master in names:
            edited_ports.add(name)
    return names | edited_ports


def _restarted_by_networkd(change: NetworkChange, edited: Collection[str], *, is_complete: bool) -> set[str]:
    """Return the members of bonds, which networkd takes down whenever it configures them.

    ``is_complete`` is true if it configures all links, as it does after its restart and for netplan.
    """
    for file in change.after.files:
        if any(_RENDERER.match(line) for line in file.settings):
            return set(change.new)  # netplan restarts NetworkManager, and disconnects its devices.
    members = {name for name, interface in change.new.items() if change.is_bond_member(interface)}
    if is_complete:
        return members
    for name in edited:
        # One file can match several members, and a drop-in file names no interface.
        may_configure_member = name in members or name not in change.new
        if may_configure_member:
            return members
    return set()
