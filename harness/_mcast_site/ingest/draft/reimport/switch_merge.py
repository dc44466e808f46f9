"""Three-way merge of a switch's settings from the scenario, the configuration and the previous import.

Only digests of the previously imported keys and values are available. They are stored in the import record, a
comment at the end of the scenario file.
"""

import json
from collections.abc import Iterator, Mapping, Set
from dataclasses import dataclass
from typing import Any

from _mcast.scenario import profiles
from ..text import format_flow
from .differences import Data, mapping
from .import_record import digest_of
from .yaml_edit import normalized

_Path = tuple[str, ...]
_PLATFORM_DEFAULTS = frozenset(
    {
        "snooping",
        "newest_version",
        "fast_leave",
        "membership_interval",
        "router_port_interval",
        "unregistered",
        "report_suppression",
        "on_topology_change",
        "topology_change_queries",
        "lookup",
    }
)
"""The switch settings that default to the platform profile's value if the configuration omits them."""
_IMPORTED_KEYS = _PLATFORM_DEFAULTS | {
    "profile",
    "mtu",
    "vlans",
    "name",
    "svi_unit",
    "address",
    "querier",
    "mld",
    "router_ports",
    "fast_leave_ports",
    "static_groups",
    "ports",
    "acls",
    "mlag_peer",
    "vlan_aware",
    "vlan_snooping",
    "forward_firewall",
    "host",
    "stp",
    "state",
    "svi",
    "private",
    "acl_in",
    "acl_out",
    "storm_control",
    "refused_groups",
    "lines",
}
"""The switch and VLAN settings that an import can write. All other settings are left to the user."""
_GROUPINGS = frozenset({"vlans", "mld", "static_groups", "ports", "acls", "refused_groups", "storm_control"})
"""The scenario keys that only group other settings and have no effect when they are empty.

In contrast, a VLAN or a querier has an effect even if it has no settings.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class MergedSwitch:
    """The settings of a switch after a re-import, with a note for each value that was changed or kept.

    ``conflicts`` maps the key path of each manual edit that contradicts the configuration to a description of
    the conflict. ``replaces_edits`` is true if the configuration replaces a value that may be the user's.
    """

    settings: Data
    notes: tuple[str, ...]
    conflicts: Mapping[str, str]
    replaces_edits: bool


def record_group(switch: str) -> str:
    """Return the key under which a scenario's import record lists the settings of a switch."""
    return digest_of(f"settings of {switch}")


def digests(settings: Data, path: _Path = ()) -> Iterator[str]:
    """Yield a digest of each key and of each value in the settings that an import writes."""
    for key, value in settings.items():
        here = (*path, str(key))
        if _is_source_line(here):
            continue
        yield from (digest_of(repr(here)), _value_digest(here, value))
        yield from digests(mapping(value), here)


def merge_switch(name: str, written: Data, imported: Data, previous: Set[str] | None) -> MergedSwitch:
    """Merge the settings of a switch in an existing scenario with the newly imported settings.

    ``previous`` contains the digests of the previous import. If it is None, manual edits cannot be
    recognised, and the configuration replaces every setting that an import can write.
    """
    merge = _Merge(name, str(imported.get("profile")), previous)
    settings = merge.children((), written, imported)
    return MergedSwitch(
        settings=settings,
        notes=tuple(merge.notes),
        conflicts=merge.conflicts,
        replaces_edits=merge.replaces_edits,
    )


class _Merge:
    """The state of the three-way merge of one switch's settings. None represents an absent value."""

    def __init__(self, switch: str, profile: str, previous: Set[str] | None) -> None:
        self._switch, self._profile, self._previous = switch, profile, previous
        self.notes: list[str] = []
        self.conflicts: dict[str, str] = {}
        self.replaces_edits = False

    def children(self, path: _Path, old: Data, new: Data) -> dict[str, Any]:
        merged: dict[str, Any] = {}
        for key in {**new, **old}:
            here = (*path, key)
            if _is_source_line(here):
                merged |= {key: new[key]} if key in new else {}
                continue
            is_measured = here == ("profile",) and profiles.is_file(self._profile)
            if key in old and _belongs_to_user(here, old[key]) and not is_measured:
                merged[key] = old[key]
                continue
            if key == "address" and self._moves_to_querier(path, old, new):
                self.notes.append(f"{self._switch}.{'.'.join(here)}: moved {old[key]} to querier.address")
                continue
            before = (
                {} if path in {("vlans",), ("ports",)} and key in old and old[key] is None else old.get(key)
            )
            if (value := self._value(here, before, new.get(key))) is not None:
                merged[key] = value
        return merged

    def _moves_to_querier(self, path: _Path, old: Data, new: Data) -> bool:
        """Return whether the re-imported configuration adds a querier that uses the switch's own address."""
        querier = mapping(new, "querier")
        is_new = not self._was_imported((*path, "querier"), querier)
        return is_new and "address" in querier and old.get("address") == querier["address"]

    def _value(self, path: _Path, old: Any, new: Any) -> Any:
        if _is_same(old, new):
            return old
        if path[0] == "acls" and old and new and _is_same(_without_lines(old), _without_lines(new)):
            return new
        old_children, new_children = _children(path, old), _children(path, new)
        if old_children is not None and new_children is not None:
            merged = self.children(path, old_children, new_children)
            if _is_same(merged, old_children) and merged.keys() == old_children.keys():
                return old
            return merged or (True if path[-1] == "querier" else None if _is_grouping(path) else {})
        if self._was_imported(path, new):
            self._keep(path, old, new)
            return old
        self.replaces_edits |= old is not None and not self._was_imported(path, old)
        self.notes.append(f"{self._switch}.{'.'.join(path)}: {self._describe(path, old, new)}")
        return new

    def _was_imported(self, path: _Path, value: Any) -> bool:
        """Return whether the previous import wrote the same value at a key path.

        If ``value`` is None, return whether the previous import also had no value there.
        """
        if self._previous is None:
            return False
        if value is None:
            return digest_of(repr(path)) not in self._previous
        return _value_digest(path, value) in self._previous

    def _describe(self, path: _Path, old: Any, new: Any) -> str:
        if path[0] == "forward_firewall" and path[-1] in {"forward_firewall", "iptables", "nft"}:
            return f"{'removed' if new is None else 'added' if old is None else 'replaced'} the rules"
        if old is None:
            return f"added {format_flow(_without_lines(new))} from the configuration"
        is_manual = self._previous is not None and not self._was_imported(path, old)
        value = f"{'your value ' if is_manual else ''}{format_flow(_without_lines(old))}"
        if new is None:
            return f"removed {value}, which the configuration does not set"
        return f"replaced {value} with {format_flow(_without_lines(new))} from the configuration"

    def _keep(self, path: _Path, old: Any, new: Any) -> None:
        key = ".".join(path)
        edit = "your deletion" if old is None else f"your value {format_flow(old)}"
        self.notes.append(f"{self._switch}.{key}: kept {edit}")
        if new is not None or not self._is_unverified_default(path):
            self.conflicts[key] = f"the scenario {_sets(old)}, but the configuration {_sets(new)}"

    def _is_unverified_default(self, path: _Path) -> bool:
        """Return whether the switch profile's default for a setting is unverified.

        The user may supply the real value of such a setting.
        """
        if path[-2:-1] == ("querier",):
            setting = f"querier_defaults.{path[-1]}"
        elif path[-1] in _PLATFORM_DEFAULTS:
            setting = "mld_snooping" if path[-2:] == ("mld", "snooping") else path[-1]
        else:
            return False
        if profiles.is_file(self._profile):
            return False  # an edit may contradict the measurement
        profile = profiles.load(self._profile)
        return setting in (*profile.unverified(), *profile.inherited())


def _is_source_line(path: _Path) -> bool:
    """Return whether a scenario key only records configuration line numbers.

    Every import replaces such keys.
    """
    return path[-1] == "lines" and (len(path) != 2 or path[0] == "stp")


def _without_lines(value: Any) -> Any:
    if isinstance(value, Mapping):
        return {key: _without_lines(item) for key, item in value.items() if key not in {"lines", "line"}}
    return [_without_lines(item) for item in value] if isinstance(value, list | tuple) else value


def _belongs_to_user(path: _Path, value: Any) -> bool:
    """Return whether a scenario value must be left unchanged by imports.

    This applies to a custom profile file and to any setting that imports never write.
    """
    if path == ("profile",):
        return isinstance(value, str) and profiles.is_file(value)
    if path[0] in {"ports", "acls"}:
        return False
    is_setting = len(path) == 1 or path[-2] == "mld" or (len(path) == 3 and path[0] == "vlans")
    return is_setting and path[-1] not in _IMPORTED_KEYS


def _is_grouping(path: _Path) -> bool:
    return path[-1] in _GROUPINGS and (path[0] != "ports" or len(path) == 1)


def _children(path: _Path, value: Any) -> Data | None:
    """Return the settings nested in a switch setting, or None if its value must be merged as a whole."""
    if path == ("vlans",) and isinstance(value, list | tuple):
        return {str(number): {} for number in value}
    if (value is None and _is_grouping(path)) or (path[-1] == "querier" and normalized(value) == "on"):
        return {}
    return value if isinstance(value, Mapping) else None


def _is_same(first: Any, second: Any) -> bool:
    return (first is None) == (second is None) and normalized(first) == normalized(second)


def _sets(value: Any) -> str:
    return (
        "does not set it"
        if value is None
        else f"sets it to {format_flow(normalized(_without_lines(value)) or {})}".replace('"', "")
    )


def _value_digest(path: _Path, value: Any) -> str:
    return digest_of(json.dumps([path, normalized(_without_lines(value))], sort_keys=True))
