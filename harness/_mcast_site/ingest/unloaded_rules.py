"""Set aside the firewall rules in a copy of /etc that no enabled unit loads."""

import posixpath
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from _mcast.assumptions import AssumptionCode
from _mcast.config.boot_software import without_comments
from ..model.scripts.boot_files import SCRIPT_PATH, is_executed
from .bundles import Inputs, Member, Unread
from .bundles.catalogue import file_kind
from .bundles.trees import TreePath
from .service_inputs import read_text

_LOADERS = {
    r"/etc/(?:(?:sysconfig/)?nftables\.conf|nftables(?:\.d)?/.+)": r"nftables",
    r"/etc/(?:iptables/rules\.v[46]|sysconfig/ip6?tables)": (
        r"(?:netfilter|iptables)-persistent|ip6?tables(?:\.service|\S*-restore|$)|(?:etc|sysconfig)/ip6?tables"
    ),
    r"/etc/firewalld/.+": r"firewalld",
}
"""The files of each firewall, with a pattern for the units and the commands that load them."""
_ENABLED_UNIT = re.compile(
    r"/etc/(?:systemd/system/[^/]+\.(?:wants|requires)/|rc[S\d]\.d/S\d+)(?P<unit>[^/]+)"
)
_CLUSTER_UNITS = frozenset({"corosync.service", "pacemaker.service", "pve-cluster.service"})
_NOT_LOADED = "no enabled unit loads these rules, so they are assumed not to apply"


def set_aside_unloaded_rules(inputs: Inputs, places: Mapping[str, TreePath]) -> Inputs:
    """Withhold the unloaded rule files from the parsers, and record an assumption for each of them."""
    paths_by_root: dict[str, dict[str, str]] = {}
    for name, place in places.items():
        paths_by_root.setdefault(place.root, {})[name] = place.path
    unloaded = {
        file.name: file for paths in paths_by_root.values() for file in _unloaded_files(inputs, paths)
    }
    if not unloaded:
        return inputs
    gaps = [
        Unread(name=name, reason=_NOT_LOADED, content=file, is_withheld=True)
        for name, file in unloaded.items()
    ]
    guesses = [AssumptionCode.FIREWALL_INPUT.assumption(file=name, reason=_NOT_LOADED) for name in unloaded]
    return replace(
        inputs,
        members=tuple(member for member in inputs.members if member.name not in unloaded),
        unrelated_unread=(*inputs.unrelated_unread, *gaps),
        guesses=(*inputs.guesses, *guesses),
    )


def _unloaded_files(inputs: Inputs, paths: Mapping[str, str]) -> Iterator[Member]:
    """Yield the unloaded rule files of one host. ``paths`` has the path of each of its files and links."""
    units = [match["unit"] for match in map(_ENABLED_UNIT.fullmatch, paths.values()) if match]
    if _CLUSTER_UNITS.isdisjoint(units):
        return  # The copy lacks the links of the enabled units.
    used = [member for member in inputs.members if member.name in paths]
    unrelated = [member for member in inputs.unrelated if member.name in paths]
    for rule_paths, loader in _LOADERS.items():
        rules = [member for member in used if re.fullmatch(rule_paths, paths[member.name])]
        if not rules or any(re.search(loader, unit) for unit in units):
            continue
        others = [member for member in used if member not in rules]
        if not _may_load(loader, others, unrelated, paths):
            yield from (member for member in rules if not member.is_named)


def _may_load(
    loader: str, used: Sequence[Member], unrelated: Sequence[Member], paths: Mapping[str, str]
) -> bool:
    """Return whether a hook, a script or a unit mentions a loader, or calls a script that the input lacks."""
    known = set(paths.values())
    units = [member for member in unrelated if is_executed(paths[member.name])]
    for member in (*used, *units):
        path, text = paths[member.name], read_text(member)
        if not (is_executed(path) or file_kind(path) or text.startswith("#!")):
            continue
        code = without_comments(text)
        if re.search(loader, code, re.MULTILINE):
            return True
        for script in SCRIPT_PATH.findall(code):
            if script not in known and posixpath.commonpath([script, "/etc"]) != "/etc":
                return True
    return False
