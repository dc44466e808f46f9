"""Assigns copies of a host's file tree, such as ``n1/etc/network/interfaces``, to their host."""

import re
from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import NamedTuple

from _mcast.assumptions import Assumption, AssumptionCode
from .catalogue import file_kind
from .file_sets import join_network_files
from .model import Inputs, Member
from .names import base_name, host_name, join, splits

_HOSTNAME = "etc/hostname"
_INTERFACE_FILE = re.compile(r"ifcfg-[\w@-]+(?:[.:]\d+)?|[\w.@+-]+\.(?:network|netdev|nmconnection)")
"""Matches the names of files that configure a single interface."""
_UNIQUE_SETTING = re.compile(
    r"^(?:DEVICE|Name|interface-name)=.+|^(?:IPADDR|Address|address1)=\W?\d+\.\d+\.\d+", re.MULTILINE
)
"""Matches an interface name or the start of an address. Files that share one belong to different hosts."""
_MAX_INTERFACE_FILE_BYTES = 1 << 16


class TreePath(NamedTuple):
    """A file's ``path`` on its host. ``root`` is the folder of that host."""

    root: str
    path: str


def tree_paths(names: Collection[str]) -> dict[str, TreePath]:
    """Return the place of each file that is in the copy of a host's file tree."""
    prefixes = {join(root, ""): root for root in sorted(_tree_roots(names), key=len, reverse=True)}
    places = {}
    for name in names:
        for prefix, root in prefixes.items():
            if name.startswith(prefix):
                places[name] = TreePath(root, "/" + name.removeprefix(prefix).removeprefix("/"))
                break
    return places


def _tree_roots(names: Collection[str]) -> list[str]:
    """Return the folders that contain a host's /etc. A backup inside that /etc is not a further host."""
    roots: dict[str, None] = {}
    for name in names:
        root, etc, rest = f"/{name}".rpartition("/etc/")
        if etc and file_kind(etc + rest):
            roots[root[1:]] = None
    etc_folders = tuple(join(root, "etc/") for root in roots)
    return [root for root in roots if not root.startswith(etc_folders)]


def read_trees(files: Mapping[str, Member], anonymous: Collection[str]) -> tuple[dict[str, Member], Inputs]:
    """Return the files with their hosts, and an assumption for each host name taken from a folder name.

    The folder names in ``anonymous`` are not used as host names.
    """
    roots = filter(None, _tree_roots([name for name, member in files.items() if not member.is_named]))
    hosts, guesses = {}, []
    for root in roots:
        if (named := files.get(f"{root}/{_HOSTNAME}")) and (host := host_name(named.text())):
            hosts[root] = host
        elif root not in anonymous and (host := host_name(base_name(root))):
            hosts[root] = host
            reason = f"these files are assumed to belong to {host}, because there is no {_HOSTNAME}"
            guess = AssumptionCode.HOST_IDENTITY.assumption(file=root, reason=reason)
            guesses.append(guess.with_parameters(subject="folder-name"))
    assigned = {}
    for name, member in files.items():
        root, item = next((pair for pair in splits(name) if pair[0] in hosts), ("", ""))
        if root and (kind := file_kind(path := f"/{item}")):
            assigned[name] = replace(member, host=hosts[root], kind=kind, path=path, command=f"cat {path}")
        elif item != _HOSTNAME:
            # A single folder may also contain the outputs of other hosts and of switches.
            is_own = item.startswith(("etc/", "proc/", "usr/local/", "var/log/")) or len(hosts) > 1
            assigned[name] = (
                replace(member, host=hosts[root]) if root and is_own and not member.host else member
            )
    guesses += _join_interface_files(assigned)
    return assigned, Inputs(guesses=tuple(guesses))


def _join_interface_files(files: dict[str, Member]) -> list[Assumption]:
    """Replace the per-interface files in each folder with their concatenation, because they form one host."""
    folders: dict[str, dict[str, Member]] = {}
    for name, member in files.items():
        is_loose = (
            not (member.command or (member.host and "/etc/" in name))
            and member.size <= _MAX_INTERFACE_FILE_BYTES
        )
        if is_loose and _INTERFACE_FILE.fullmatch(base_name(name)):
            folders.setdefault(name.removesuffix(base_name(name)), {})[name] = member
    guesses = []
    for folder, members in folders.items():
        texts = {base_name(name): member.text() for name, member in members.items()}
        settings: Counter[tuple[bool, str]] = Counter()
        for name, text in texts.items():  # a .netdev file and a .network file name the same interface
            settings.update({(name.endswith(".netdev"), found) for found in _UNIQUE_SETTING.findall(text)})
        if len(members) > 1 and max(settings.values(), default=1) == 1:
            first, *others = members
            files[first] = join_network_files(folder, list(members.values()))
            for name in others:
                del files[name]
            reason = f"the {len(members)} interface files in this folder are assumed to belong to one host"
            guesses.append(AssumptionCode.HOST_IDENTITY.assumption(file=folder or ".", reason=reason))
    return guesses
