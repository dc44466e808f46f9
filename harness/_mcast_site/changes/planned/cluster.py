"""Edit the copies of corosync.conf in place, and raise their ``config_version``."""

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from _mcast.config.cluster import ClusterConfig, Program
from _mcast.errors import Problem
from _mcast.scenario.cluster_config.editing import with_link
from _mcast.scenario.cluster_config.sections import Section, parse
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.cluster_inputs.config_copies import choose_cluster
from _mcast_site.model.changes import Hunk
from _mcast_site.model.patches import apply_hunks, find_hunks
from ..needs.cluster_versions import may_keep_version
from ..needs.membership import incompatibility
from .files import NoPatchError, PlannedFiles
from .peer_files import setting_hunks

_MIN_MAJORITY_SIZE = 3
ALL_NODES = "all nodes"
_LOCAL_COPY, _SHARED_COPY = "/etc/corosync/corosync.conf", "/etc/pve/corosync.conf"
_PATHS = {
    Program.COROSYNC: (_LOCAL_COPY, _SHARED_COPY),
    Program.CMAN: ("/etc/cluster/cluster.conf", "/etc/pve/cluster.conf"),
}


def copies_of(files: PlannedFiles, program: Program = Program.COROSYNC) -> list[Member]:
    """Return every corosync.conf of a site, or every cluster.conf."""
    names = set()
    for file in files.site.files:
        if file.cluster is not None and file.cluster.program is program:
            names.add(file.member.name)
    return [each for each in files.members if each.name in names or each.path in _PATHS[program]]


def merge_settings(files: PlannedFiles, excerpt: Sequence[str]) -> None:
    """Give all copies the settings in an excerpt of corosync.conf. Raises NoPatchError."""
    if not (copies := copies_of(files)):
        raise NoPatchError("the input has no corosync.conf")
    for path, section in parse_copy("\n".join(excerpt)).walk():
        for entry in section.entries:
            for member in copies:
                text = with_setting(files.text(member), path, entry.key, entry.value)
                files.update(member, text, member.host or ALL_NODES)


def add_link(files: PlannedFiles, cluster: ClusterConfig, number: int, addresses: Sequence[str]) -> None:
    """Add a link to all copies, given the address of each node of a cluster. Raises NoPatchError."""
    for member in copies_of(files):
        copy = files.site.parse(member).cluster
        if copy is None or copy.text != cluster.text:
            raise NoPatchError("the copies of corosync.conf differ")
        text = with_link(replace(copy, text=files.text(member)), number, addresses).text
        files.update(member, text, member.host or ALL_NODES)


def replace_value(files: PlannedFiles, key: str, old: str, new: str) -> None:
    """Replace one value of a key in all sections of all copies. Raises NoPatchError."""
    for member in copies_of(files):
        lines = files.text(member).split("\n")
        for _, section in parse_copy(files.text(member)).walk():
            for entry in section.entries:
                if (entry.key, entry.value) == (key, old):
                    before, colon, _ = lines[entry.line - 1].partition(":")
                    lines[entry.line - 1] = f"{before}{colon} {new}"
        files.update(member, "\n".join(lines), member.host or ALL_NODES)


def update_stale_copies(files: PlannedFiles) -> list[str]:
    """Give the whole newest corosync.conf to each node that has an older version, and return these nodes.

    Only /etc/corosync changes. A stale node cannot write /etc/pve, and receives that file when it rejoins.
    Nothing changes if only a minority has the newest file, because that file may be the mistake.
    """
    local = [member for member in copies_of(files) if member.host and member.device_path == _LOCAL_COPY]
    versions = {member: _version(member.text()) for member in local}
    stale = [member for member in local if versions[member] < max(versions.values())]
    if not stale or 2 * len(stale) > len(local):
        return []
    newest = max(local, key=versions.__getitem__)
    is_shared = any(member.path == _SHARED_COPY for member in copies_of(files))
    for member in stale:
        text = newest.text()
        if not is_shared:
            hunks = find_hunks(member.text(), text)
            text = apply_hunks(member.text(), [hunk for hunk in hunks if not _is_own_address(hunk)])
        files.update(member, text, member.host)
    return [member.host for member in stale]


def _is_own_address(hunk: Hunk) -> bool:
    """Return whether a hunk replaces only bindnetaddr, which may be the node's own address."""
    return bool(hunk.removed) and all("bindnetaddr" in line for line in hunk.removed)


def align_copy(files: PlannedFiles) -> tuple[str, str] | None:
    """Give the usual corosync.conf to the only node whose copy keeps it from the other nodes.

    Return the node and the setting that differs, or None if there is no such node.
    """
    usual = choose_cluster(files.site.files)
    if usual is None or usual.cluster is None or len(usual.cluster.nodes) < _MIN_MAJORITY_SIZE:
        return None
    conflicts = {}
    for file in files.site.files:
        if file.cluster and (setting := _conflict(file.cluster, usual.cluster)):
            conflicts[file.member] = setting
    hosts = {member.host for member in conflicts}
    if len(hosts) != 1 or "" in hosts:
        return None
    peers = [file for file in files.site.files if file.cluster and file.member not in conflicts]
    is_address_shared = len(peers) > 1 and all(file.text == usual.text for file in peers)
    for member in conflicts:
        differences = setting_hunks(member.text().split("\n"), usual.member.text().split("\n"))
        hunks = [hunk for hunk in differences if is_address_shared or not _is_own_address(hunk)]
        files.update(member, apply_hunks(member.text(), hunks), member.host)
    return hosts.pop(), next(iter(conflicts.values()))


def _conflict(own: ClusterConfig, usual: ClusterConfig) -> str:
    """Return the setting that keeps a node from its peers, or an empty string."""
    if own.port != usual.port:
        return "port"
    if set(own.nodes) != set(usual.nodes):
        return "node list"
    if own.transport.needs_multicast and own.ttl == 0 < usual.ttl:
        return "TTL"
    if own.transport.needs_multicast and own.group is None and own.name != usual.name:
        return "cluster name, from which the multicast group is derived"
    return incompatibility(own, usual)


def raise_version(files: PlannedFiles) -> None:
    """If a copy has new settings, give all copies a version that is higher than any version in use.

    A cluster without a version keeps working without one. Raises NoPatchError.
    """
    copies = copies_of(files)
    changed = [member for member in copies if files.text(member) != member.text()]
    states = [(member.device_path, member not in changed) for member in copies]
    if not changed or (may_keep_version(states) and _are_equal(files, copies)):
        return
    highest = max(_version(member.text()) for member in copies)
    current = [_shared_lines(member.text()) for member in copies if _version(member.text()) == highest]
    was_stale = all(_version(member.text()) < highest for member in changed)
    if was_stale and all(_shared_lines(files.text(member)) in current for member in changed):
        return
    for member in copies:
        # Proxmox VE would install the wrong setting again from its cluster file system.
        for local in changed:
            if member.path == _SHARED_COPY and (member.host, member.text()) == (local.host, local.text()):
                files.update(member, files.text(local), member.host)
    if not highest:
        return
    for member in copies:
        text = with_setting(files.text(member), "totem", "config_version", str(highest + 1))
        files.update(member, text, member.host or ALL_NODES)


def _are_equal(files: PlannedFiles, copies: Sequence[Member]) -> bool:
    usual = _shared_lines(files.text(copies[0]))
    return not any(list(setting_hunks(_shared_lines(files.text(member)), usual)) for member in copies)


def _shared_lines(text: str) -> list[str]:
    return [line for line in text.split("\n") if "bindnetaddr" not in line]


def _version(text: str) -> int:
    """Return the config_version of a corosync.conf, or 0 if it has none. Raises NoPatchError."""
    for totem in parse_copy(text).named("totem"):
        entry = totem.last("config_version")
        if entry and entry.value.isdecimal():
            return int(entry.value)
    return 0


def parse_copy(text: str) -> Section:
    """Parse a corosync.conf. Raises NoPatchError."""
    problems: list[Problem] = []
    root = parse(text, Path("corosync.conf"), problems)
    if problems:
        raise NoPatchError(
            "a corosync.conf contains other text or a syntax error, and must be edited manually"
        )
    return root


def with_setting(text: str, path: str, key: str, value: str) -> str:
    """Return a file in which the only section with a dotted path has a setting. Raises NoPatchError."""
    sections = [section for name, section in parse_copy(text).walk() if name == path]
    if len(sections) != 1:
        raise NoPatchError(f"{key} must be set manually, because corosync.conf has no single {path} section")
    lines, section = text.split("\n"), sections[0]
    if entry := section.last(key):
        before, colon, _ = lines[entry.line - 1].partition(":")
        lines[entry.line - 1] = f"{before}{colon} {value}"
    else:
        column = section.entries[0].column if section.entries else 1
        indentation = lines[section.entries[0].line - 1][: column - 1] if section.entries else "  "
        lines.insert(section.line, f"{indentation}{key}: {value}")
    return "\n".join(lines)
