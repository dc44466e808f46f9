"""Collect the files with which each host boots, before and after a change."""

import os
import posixpath
import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import PurePosixPath

from _mcast.config.boot_software import KEYFILES, Software, needed_software
from _mcast.config.etc_hosts import HOSTS_FILE
from _mcast.output import FolderFile
from _mcast.scenario.cluster_config.old_versions import CURRENT_VERSION
from _mcast.secrets import remove_private_keys
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.catalogue import file_kind
from _mcast_site.ingest.bundles.etc_files import is_needed_at_boot
from _mcast_site.ingest.bundles.service_files import all_files, etc_path
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.service_inputs import read_text
from _mcast_site.model.names import match_device_name
from _mcast_site.model.scripts.startup_lines import is_sysctl_file, parse_startup_file
from _mcast_site.replica.kernel_state.daemon_files import AUTHKEY, COROSYNC, lab_corosync_file, stand_in_key
from ..rehearsal.token_limits import idle_rotation_section

SHARED_COROSYNC = "/etc/pve/corosync.conf"
_UNITS = "/etc/systemd/system"
_FOLDERS = ("/etc/", "/usr/", "/lib/", "/bin/", "/sbin/", "/opt/", "/root/", "/srv/", "/home/", "/var/spool/")
_FILE_OF_IMAGE = re.compile(r"/etc/(?:(?:passwd|group|sub[ug]id)-?|fstab|crypttab|machine-id)")
"""Matches the files that describe the accounts, the disks and the identity of a real host."""
_PLAIN_SETTINGS = re.compile(r"/etc/(?:pve/.+\.(?:fw|cfg|conf)|iptables/rules\.v[46]|nftables\.conf)")
_LOGGING = """
logging {
  to_stderr: yes
  to_syslog: no
  to_logfile: no
  logfile_priority: info
  blackbox: off
  debug: off
}
"""
"""The lab reads the rings from the log. A later section overrides an earlier one."""
_COROSYNC_UNIT = b"[Service]\nStandardError=journal\nCPUSchedulingPolicy=batch\nTimerSlackNSec=2ms\n"
"""Without timer slack, libqb polls before each timeout, which is slow in virtual time.

The slack needs an ordinary scheduling policy, which is safe there only without the thread for syslog.
"""


@dataclass(frozen=True, slots=True)
class DiskFile:
    """A file, or a link whose ``content`` is its target. ``name`` is empty unless the input has the file."""

    content: bytes = field(repr=False)
    is_executable: bool = False
    is_link: bool = False
    name: str = field(default="", compare=False)
    input_mode: int | None = field(default=None, compare=False)
    """The permission bits, if the input records them."""

    @property
    def is_private(self) -> bool:
        """Whether the input shows that only the owner can access the file."""
        return self.input_mode is not None and not self.input_mode & 0o077

    @property
    def text(self) -> str:
        """The decoded content."""
        return self.content.decode(errors="replace")

    def link_target(self, path: str) -> str:
        """Return the absolute target of the link at ``path``."""
        return posixpath.normpath(posixpath.join(posixpath.dirname(path), self.text))

    def as_output(self) -> FolderFile:
        """Return the form in which the file is written next to a scenario."""
        return FolderFile(self.content, 0o755 if self.is_executable else 0o644, self.is_link)


@dataclass(frozen=True)
class HostDisks:
    """The two versions of a host's files, by their paths on the host."""

    old: dict[str, DiskFile]
    new: dict[str, DiskFile]
    implied_units: list[str] = field(default_factory=list)
    skipped: set[str] = field(default_factory=set)
    """The paths that the lab leaves out, because its software would use them and the host's does not."""

    @cached_property
    def changed(self) -> dict[str, DiskFile]:
        """The added, edited and removed files, in their latest version."""
        files = self.old | self.new
        return {path: file for path, file in files.items() if self.old.get(path) != self.new.get(path)}

    @property
    def may_act_late(self) -> bool:
        """Whether the change includes a script, a unit, a hook or any other file that may start a timer."""
        for path, file in self.changed.items():
            if not file.name:
                continue
            if file.is_link or not is_applied_at_once(path):
                return True
            if _hook_lines(path, self.old.get(path)) != _hook_lines(path, self.new.get(path)):
                return True
        return False

    def files(self) -> list[tuple[str, DiskFile]]:
        """Return the files of both versions with their paths."""
        return [*self.old.items(), *self.new.items()]

    def keyfiles(self) -> list[DiskFile]:
        """Return the NetworkManager profiles of both versions."""
        return [file for path, file in self.files() if path.startswith(KEYFILES)]

    def software(self) -> Iterator[tuple[Software, DiskFile]]:
        """Yield the software that either version needs, with the file that needs it."""
        for path, file in self.files():
            for software in needed_software(path, file.text):
                yield software, file


def is_applied_at_once(path: str) -> bool:
    """Return whether a file has a known format, whose settings take effect as soon as they are loaded."""
    return file_kind(path) is not None or is_sysctl_file(path) or _PLAIN_SETTINGS.fullmatch(path) is not None


def _hook_lines(path: str, file: DiskFile | None) -> list[str]:
    if file is None or is_sysctl_file(path):
        return []
    lines, hooks = file.text.split("\n"), []
    for hook in parse_startup_file(path, file.text):
        hooks += lines[hook.number - 1 : hook.last]
    return hooks


def read_disks(sites: Sequence[Site], states: Sequence[SiteState]) -> dict[str, HostDisks]:
    """Return the files of each host whose network files are known. Both arguments hold OLD and NEW."""
    disks = {}
    for name, host in states[0].hosts.items():
        if not any(file.path for file in host.files):
            continue
        roots = _roots(sites, states, name)
        old, new = (_read_disk(site, state, name, roots) for site, state in zip(sites, states, strict=True))
        disks[name] = HostDisks(old, new if _members(sites[1], states[1], name) else old | new)
        _add_corosync(disks[name], states, name)
        _enable_units(disks[name])
        _restrict_keyfiles(disks[name])
    return disks


def _members(site: Site, state: SiteState, name: str) -> list[Member]:
    """Return the files of a host. They include the old copies, which a host may load all the same."""
    inputs = site.inputs
    unrelated = {member.name for member in inputs.unrelated} | {gap.name for gap in inputs.unrelated_unread}
    members = [each for each in inputs.unrelated if is_needed_at_boot(etc_path(each), read_text(each))]
    members += (*all_files(inputs), *inputs.kernel_state)
    members += (member for member in site.given if member.name not in unrelated)
    members += site.edited_rule_files
    network_files = {file.name for file in state.hosts[name].files}
    owners = {member.host for member in members if member.name in network_files}
    for owner in {member.host for member in members} - {""}:
        if match_device_name(owner, list(state.hosts)) == name:
            owners.add(owner)
    return [member for member in members if member.host and member.host in owners]


def _roots(sites: Sequence[Site], states: Sequence[SiteState], name: str) -> list[str]:
    """Return the folders of the input that stand for the root folder of a host."""
    roots = set()
    for site, state in zip(sites, states, strict=True):
        for member in _members(site, state, name):
            if member.path and member.name.endswith(member.path):
                roots.add(member.name.removesuffix(member.path))
    return sorted(roots)


def _path_below(roots: Sequence[str], name: str) -> str:
    return next((name.removeprefix(root) for root in roots if name.startswith(f"{root}/")), "")


def _read_disk(site: Site, state: SiteState, name: str, roots: Sequence[str]) -> dict[str, DiskFile]:
    addresses = {"localhost": "127.0.0.1", **site.host_addresses}
    hosts = "".join(f"{address} {host}\n" for host, address in addresses.items())
    disk = {"/etc/hostname": DiskFile(f"{name}\n".encode()), HOSTS_FILE: DiskFile(hosts.encode())}
    # A file outside a copy of the host's tree has the path that the parsers have derived.
    parsed_files = list(state.hosts[name].files)
    if firewall := state.firewalls.get(name):
        parsed_files += firewall.originals
    for loose in parsed_files:
        if not _path_below(roots, loose.name):
            disk[loose.path] = DiskFile(loose.text.encode(), name=loose.name)
    for member in _members(site, state, name):
        path = member.path or _path_below(roots, member.name)
        if path.startswith(_FOLDERS):
            disk[path] = _read_file(member)
    for link, target in _needed_links(site, roots, disk):
        path = _path_below(roots, link)
        destination = posixpath.normpath(posixpath.join(posixpath.dirname(link), target))
        is_shared_file = path in disk and not _path_below(roots, destination)
        if not is_shared_file:  # The content replaces a link to a file that several hosts share.
            disk[path] = DiskFile(os.fsencode(target), is_link=True, name=link)
    folders: set[str] = set()
    for path in disk:
        folders.update(map(str, PurePosixPath(path).parents))
    paths = [path for path in disk if path.startswith(_FOLDERS) and not _FILE_OF_IMAGE.fullmatch(path)]
    return {path: disk[path] for path in paths if path not in folders}


def _needed_links(site: Site, roots: Sequence[str], files: Collection[str]) -> list[tuple[str, str]]:
    """Return the links that a host's network uses, and those that enable the units among its ``files``."""
    unread = {gap.name for gap in site.inputs.unread}
    units = {posixpath.basename(path) for path in files if path.startswith(_UNITS)}
    links = []
    for link, target in site.inputs.links:
        path = _path_below(roots, link)
        is_used = path in files or link in unread or not path.startswith("/etc/")
        if is_used or is_needed_at_boot(path, "") or posixpath.basename(target) in units:
            links.append((link, target))
    return links


def _read_file(member: Member) -> DiskFile:
    with member.open() as stream:
        content = remove_private_keys(stream.read())
    is_executable = content.startswith(b"#!") if member.mode is None else bool(member.mode & 0o111)
    return DiskFile(content, is_executable, name=member.name, input_mode=member.mode)


def _add_corosync(disks: HostDisks, states: Sequence[SiteState], name: str) -> None:
    """Complete corosync's files, and add a stand-in for its key, which is never read."""
    # Proxmox VE copies an edited file from its cluster file system to each node.
    is_shared = disks.old.get(SHARED_COROSYNC) != disks.new.get(SHARED_COROSYNC) or COROSYNC not in disks.old
    for disk, state in zip((disks.old, disks.new), states, strict=True):
        if name not in state.files:
            disk[f"{_UNITS}/corosync.service"] = DiskFile(b"/dev/null", is_link=True)
            continue
        config = state.resolved_file(name)
        file = disk.get(SHARED_COROSYNC if is_shared else COROSYNC)
        if file is None and not is_shared:
            continue
        is_outdated = (config.major_version or CURRENT_VERSION) < CURRENT_VERSION
        if file is None or file.is_link or is_outdated:
            file = DiskFile(lab_corosync_file(config)[0].encode())
        additions = _LOGGING + idle_rotation_section(config, states)
        disk[COROSYNC] = replace(file, content=file.content + additions.encode())
        disk[f"{_UNITS}/corosync.service.d/mcast-log.conf"] = DiskFile(_COROSYNC_UNIT)
        key_file = dict(states[0].config.settings).get("totem.keyfile", AUTHKEY)
        disk[posixpath.join("/", key_file)] = DiskFile(stand_in_key(str(config.knet.key_number)).encode())


def _enable_units(disks: HostDisks) -> None:
    """Enable the units that the files imply, unless the input has its own links for them."""
    linked = {posixpath.basename(path) for path, file in disks.files() if file.is_link}
    for disk in (disks.old, disks.new):
        links: list[str] = []
        for path, file in disk.items():
            for software in needed_software(path, file.text):
                if linked.isdisjoint(map(posixpath.basename, software.units)):
                    links += software.units
        for link in links:
            unit = posixpath.basename(link)
            disk[f"{_UNITS}/{link}"] = DiskFile(f"/lib/systemd/system/{unit}".encode(), is_link=True)
            disks.implied_units.append(unit)


def _restrict_keyfiles(disks: HostDisks) -> None:
    """Give NetworkManager's profiles their required mode at boot, because Git does not preserve it."""
    if disks.keyfiles():
        for disk in (disks.old, disks.new):
            disk["/etc/tmpfiles.d/mcast.conf"] = DiskFile(f"z {KEYFILES}* 0600\n".encode())
