"""Set aside the files and links in a copy of /etc that the host's network does not use.

They are neither parsed nor reported. A comparison restores those that have changed.
"""

import posixpath
import re
from collections.abc import Collection
from dataclasses import replace

from _mcast.config.boot_software import without_comments
from ..model.scripts.boot_files import is_executed
from .bundles import Inputs, Member, Unread
from .bundles.catalogue import file_kind, has_network_settings, is_secret
from .bundles.etc_files import affects_network, belongs_to_network_software, holds_settings
from .bundles.trees import TreePath, tree_paths
from .service_inputs import read_text
from .unloaded_rules import set_aside_unloaded_rules

_ABSOLUTE_PATH = re.compile(r"/etc/[\w.@+/-]+\*?")
_WORD = re.compile(r"\w[\w.@+-]*")
_FOLDERS_WITHOUT_INCLUDES = frozenset({"/etc", "/etc/pve", "/etc/corosync", "/etc/ceph"})
"""The folders in which a word in one file is not the relative path of another file."""
_SYSTEM_FILE = re.compile(r"/(?:usr/)?(?:lib|share|bin|sbin)/.+|/(?:var/)?run/.+")
_MASK = "/dev/null"


def set_aside_unrelated(inputs: Inputs) -> Inputs:
    """Move the files and the unread paths that no network uses to ``unrelated`` and ``unrelated_unread``."""
    places, links = places_of(inputs), dict(inputs.links)
    members, unrelated = [], []
    for member in inputs.members:
        place = places.get(member.name)
        if place is None or _is_used(member, place.path):
            members.append(member)
        else:
            unrelated.append(member)
    unread, unrelated_unread = [], list(inputs.unrelated_unread)
    readable = {places[member.name] for member in inputs.members if member.name in places}
    for gap in inputs.unread:
        place, target = places.get(gap.name), links.get(gap.name, "")
        if place is None:
            unread.append(gap)
        elif not _may_be_used(place.path) or (target and _is_routine_link(place, target, readable)):
            unrelated_unread.append(replace(gap, link_target=target))
        elif target == _MASK or not holds_settings(place.path):
            unread.append(replace(gap, link_target=target))
        else:
            unread.append(gap)  # The settings behind the link may have changed.
    divided = replace(
        inputs,
        members=tuple(members),
        unread=tuple(unread),
        unrelated=tuple(unrelated),
        unrelated_unread=tuple(unrelated_unread),
    )
    return set_aside_unloaded_rules(restore_unrelated(divided, ()), places)


def places_of(inputs: Inputs) -> dict[str, TreePath]:
    """Return the place of each file and unread path that is in the copy of a host's file tree."""
    files = (member for member in (*inputs.members, *inputs.unrelated) if member.snapshot is None)
    gaps = (gap for gap in (*inputs.unread, *inputs.unrelated_unread) if not gap.host)
    entries: list[Member | Unread] = [*files, *gaps]
    return tree_paths([entry.name for entry in entries])


def _is_used(member: Member, path: str) -> bool:
    if member.is_named or file_kind(path) or not path.startswith("/etc/"):
        return True
    return affects_network(path, read_text(member))


def _may_be_used(path: str) -> bool:
    """Return whether the network may use a file or a folder whose content is unknown."""
    if not path.startswith("/etc/") or file_kind(path):
        return True
    if is_secret(f"{path}/"):
        return False
    is_network_folder = has_network_settings(f"{path}/file", "") or f"{path}/".startswith("/etc/pve/")
    return is_network_folder or is_executed(path) or belongs_to_network_software(path)


def _is_routine_link(link: TreePath, target: str, readable: Collection[TreePath]) -> bool:
    """Return whether a link leads to a file of the system, or to one that is evaluated in its own right."""
    destination = _destination(link.path, target)
    if destination == _MASK:
        return not (file_kind(link.path) or belongs_to_network_software(link.path))
    if not file_kind(link.path) and (_SYSTEM_FILE.fullmatch(destination) or holds_settings(destination)):
        return True
    if destination.startswith("/etc/pve/nodes/") and link.path.startswith("/etc/pve/"):
        return True
    has_same_name = posixpath.basename(destination) == posixpath.basename(link.path)
    has_same_kind = file_kind(destination) is file_kind(link.path)
    return has_same_name and has_same_kind and TreePath(link.root, destination) in readable


def _destination(link: str, target: str) -> str:
    return posixpath.normpath(posixpath.join(posixpath.dirname(link), target))


def restore_unrelated(inputs: Inputs, names: Collection[str]) -> Inputs:
    """Return the inputs with the named files in use, and with all files that a file in use refers to.

    The restored files follow the existing members.
    """
    aside = {member.name for member in inputs.unrelated} | {gap.name for gap in inputs.unrelated_unread}
    if not aside:
        return inputs
    files = {member.name: member for member in (*inputs.members, *inputs.unrelated)}
    places, links = places_of(inputs), dict(inputs.links)
    aside.difference_update(names)
    candidates: dict[str, list[str]] = {}
    withheld = {gap.name for gap in inputs.unrelated_unread if gap.is_withheld}
    for name in sorted(aside & places.keys()):
        if "/README" not in places[name].path and name not in withheld:
            candidates.setdefault(places[name].root, []).append(name)
    used = [name for name in places if name not in aside]
    for name in used:  # The list grows during the loop.
        root, path = places[name]
        prefixes = _references(path, read_text(files[name])) if name in files else ()
        if name in links:
            prefixes += (f"{_destination(path, links[name])}/",)
        for other in candidates.get(root, ()) if prefixes else ():
            if other in aside and f"{places[other].path}/".startswith(prefixes):
                aside.remove(other)
                used.append(other)
    return replace(
        inputs,
        members=(*inputs.members, *(member for member in inputs.unrelated if member.name not in aside)),
        unread=(*inputs.unread, *(gap for gap in inputs.unrelated_unread if gap.name not in aside)),
        unrelated=tuple(member for member in inputs.unrelated if member.name in aside),
        unrelated_unread=tuple(gap for gap in inputs.unrelated_unread if gap.name in aside),
    )


def _references(path: str, text: str) -> tuple[str, ...]:
    """Return the start of each path that a file may refer to. A complete path ends with a slash."""
    code, folder = without_comments(text), posixpath.dirname(path)
    prefixes = set()
    for reference in _ABSOLUTE_PATH.findall(code):
        prefixes.add(reference.removesuffix("*") if reference.endswith(("*", "/")) else f"{reference}/")
    if folder not in _FOLDERS_WITHOUT_INCLUDES:
        prefixes.update(f"{folder}/{word}/" for word in _WORD.findall(code))
    return tuple(prefixes)
