"""Evaluate the edit of a sysctl file together with the other sysctl files of its host (sysctl.d(5))."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Mapping
from fnmatch import fnmatchcase

from _mcast.config.linux_commands import is_namespace_sysctl, sysctl_key
from ..scripts.startup_lines import read_sysctls
from .sysctl_changes import is_limit, is_tuning

ASSUMED_TUNING = "the new values are assumed to suffice, although a package's sysctl file may have set others"
_FOLDERS = ("lib", "usr/lib", "usr/local/lib", "run", "etc")
"""A file replaces the files with the same name in the earlier folders."""
_FILE = re.compile(rf"(?:^|/)(?:etc/sysctl\.conf|(?P<folder>{'|'.join(_FOLDERS)})/sysctl\.d/[^/]+\.conf)$")
_MAIN_FILE = "99-sysctl.conf (main)"
"""The sort key of sysctl.conf, which systemd reads only if the link 99-sysctl.conf exists."""
_ALIASES = {"net.nf_conntrack_max": "net.netfilter.nf_conntrack_max"}
_PROXMOX_LIMITS = {
    "/usr/lib/sysctl.d/10-pve.conf": "fs.aio-max-nr = 1048576\n",
    "/usr/lib/sysctl.d/10-pve-ct-inotify-limits.conf": (
        "fs.inotify.max_queued_events = 8388608\n"
        "fs.inotify.max_user_instances = 65536\n"
        "fs.inotify.max_user_watches = 4194304\n"
        "net.ipv4.neigh.default.gc_thresh3 = 8192\n"
        "net.ipv6.neigh.default.gc_thresh3 = 8192\n"
        "vm.max_map_count = 262144\n"
    ),
}
"""The limits that the packages pve-cluster and pve-container raise."""
_Files = dict[str, dict[str, str]]


def has_sysctls(path: str) -> bool:
    """Return whether a path ends like that of a local sysctl file, or of one that a package installs."""
    return _FILE.search(path) is not None


def sets_limit(text: str) -> bool:
    """Return whether a sysctl file assigns a limit."""
    return any(map(is_limit, _assignments(text)))


def tree_of(path: str) -> str:
    """Return the folder that stands for the root of the host in the path of a sysctl file."""
    return _FILE.sub("", path)


def only_tunes(
    path: str,
    old: Mapping[str, str],
    new: Mapping[str, str],
    *,
    is_proxmox: bool = False,
    skips_namespace: bool = False,
) -> bool:
    """Return whether an edit lowers no effective limit, and otherwise sets only harmless values.

    ``old`` and ``new`` hold the text of each file of the host by its path. With ``skips_namespace``, the
    sysctls of a network namespace do not count. Proxmox VE may be only a guess, so the edit of such a host
    must be harmless both with and without the limits of its packages.
    """
    if not has_sysctls(path):
        return False
    if is_proxmox and not only_tunes(
        path, _with_proxmox_limits(old), _with_proxmox_limits(new), skips_namespace=skips_namespace
    ):
        return False
    name, old_files, new_files = _name(path), _read_files(old), _read_files(new)
    edited = {key for key, _ in old_files.get(name, {}).items() ^ new_files.get(name, {}).items()}
    # The edit of another file must be harmless whether or not the host reads sysctl.conf.
    omissions = [""] if name == _MAIN_FILE else ["", _MAIN_FILE]
    for key in edited:
        if skips_namespace and is_namespace_sysctl(key):
            continue
        for omitted in omissions:
            before, after = (_effective_value(key, files, omitted) for files in (old_files, new_files))
            if not is_tuning(key, before, after):
                return False
    return True


def _with_proxmox_limits(texts: Mapping[str, str]) -> dict[str, str]:
    return {**texts, **{path: limits + texts.get(path, "") for path, limits in _PROXMOX_LIMITS.items()}}


def _name(path: str) -> str:
    return _MAIN_FILE if path.endswith("etc/sysctl.conf") else posixpath.basename(path)


def _read_files(texts: Mapping[str, str]) -> _Files:
    """Return the assignments of each file that a boot reads, by the file's name."""
    priorities = {}
    for path in texts:
        if match := _FILE.search(path):
            priorities[path] = _FOLDERS.index(match["folder"] or "etc")
    return {_name(path): _assignments(texts[path]) for path in sorted(priorities, key=priorities.__getitem__)}


def _assignments(text: str) -> dict[str, str]:
    values = {}
    for path, (value, _) in sorted(read_sysctls(text).items(), key=lambda item: item[1].line):
        key = sysctl_key(path)
        values[_ALIASES.get(key, key)] = value
    return values


def _effective_value(key: str, files: _Files, omitted: str) -> str:
    """Return the last value of a sysctl, or an empty string. A pattern applies only if no line names it."""
    named, matched = None, ""
    for name in sorted(files.keys() - {omitted}):
        for pattern, value in files[name].items():
            if pattern == key:
                named = value
            elif fnmatchcase(key, pattern):
                matched = value
    return matched if named is None else named
