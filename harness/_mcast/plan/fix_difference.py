"""Compare the resolved settings and steps of a fix with those of its fault.

The comparison uses the YAML trees after merging, so it shows the effect of a variant in the user's keys.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from ..scenario.flow_style import flow
from ..scenario.loader import LoadedVariant
from ..scenario.node_groups import split_changed_groups
from ..scenario.source import (
    FilePosition,
    Mapping,
    Node,
    Scalar,
    Sequence,
    entries_of,
    is_edit,
    node_at,
    put,
    to_data,
)
from .fix_changes import steps_missing_from
from .replaced_values import KeyPath, find_lost_parts, is_list, only_omits, restore_lost_parts, split_items
lazy from ..secrets import redact

_SECTIONS = ("images", "network", "traffic", "programs")
"""The sections that are compared key by key. The topology has already been expanded into the network."""
_CONFIDENTIAL_KEYS = frozenset({"images", "config", "files", "env", "run"})
"""The keys whose values are never printed, because they can contain secrets in any format."""
_SHOWN_WHOLE = frozenset({"impair"})
"""The mappings whose keys qualify each other, so that a merged key changes the meaning of the others."""
_MAX_VALUE_LENGTH = 120
_MAX_DEVICES = 4
_DEVICE_DEPTH = 3
"""The length of a device's path, such as ``network.nodes.n1``."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Difference:
    """A value that differs between a fault and its fix."""

    path: KeyPath
    text: str
    lost: str = ""
    """The parts of the fault's value that the fix discards without naming them."""
    where: FilePosition | None = None
    """The position of the value that discards them."""
    restored: tuple[tuple[KeyPath, Node], ...] = field(default=(), compare=False)
    """The value that would keep them, for each device that has this difference."""
    only_omits: bool = False
    """Whether the value is a list that discards them and changes nothing else."""

    @property
    def key(self) -> str:
        """The path in dotted notation."""
        return ".".join(self.path)

    def __str__(self) -> str:
        return f"{self.key}: {self.text}"


def compare_with_fault(fix: LoadedVariant, fault: LoadedVariant) -> list[Difference]:
    """Return the differences of a fix from a fault. Devices with the same difference share one entry."""
    old = _with_groups_split_like(fault.tree, fix.tree)
    new = _with_groups_split_like(fix.tree, fault.tree)
    replacing = frozenset(_replacing_positions(fix.change))
    differences: list[Difference] = []
    for section in _SECTIONS:
        differences += _compare((section,), old.get(section), new.get(section), replacing)
    differences = _join_devices(differences)
    path = ("timeline",)
    if removed := steps_missing_from(fix, fault):
        differences.append(Difference(path=path, text=f"removed {_format(path, removed)}"))
    if added := steps_missing_from(fault, fix):
        differences.append(Difference(path=path, text=f"added {_format(path, added)}"))
    return differences


def deleted_hosts(fix: LoadedVariant) -> set[str]:
    """Return the names of the nodes, node groups and routers that a variant deletes with ``null``."""
    hosts = entries_of(fix.change, "network", "nodes") | entries_of(fix.change, "network", "routers")
    return {name for name, entry in hosts.items() if to_data(entry) is None}


def _with_groups_split_like(tree: Mapping, other: Mapping) -> Mapping:
    """Split the node groups that are split in another tree, so that their nodes can be compared."""
    own = entries_of(tree, "network", "nodes")
    for name, entry in entries_of(other, "network", "nodes").items():
        group = node_at(entry, "member_of")
        if isinstance(group, Scalar) and group.text in own and name == f"{group.text}1" and name not in own:
            changed = put(tree, ("network", "nodes", name), Mapping(entries=(), where=group.where))
            tree = split_changed_groups(changed, [])
    return tree


def _replacing_positions(change: Node | None) -> Iterator[FilePosition]:
    """Yield the position of each value in a variant's entry, except the lists that edit single items.

    A merge keeps the positions, so they identify the values that the variant itself has written.
    """
    for value in entries_of(change).values():
        if not (isinstance(value, Sequence) and value.items and is_edit(value.items[0])):
            yield value.where
            yield from _replacing_positions(value)


def _compare(
    path: KeyPath, old: Node | None, new: Node | None, replacing: frozenset[FilePosition]
) -> Iterator[Difference]:
    """Yield the differences at and below a path."""
    if old is None or new is None:
        if old is not new:
            yield Difference(path=path, text=_describe(path, old, new))
        return
    if old is new or to_data(old) == to_data(new):
        return
    is_written = new.where in replacing
    if isinstance(old, Mapping) and isinstance(new, Mapping) and not (is_written and new.replaces):
        if path[-1] in _SHOWN_WHOLE:
            yield Difference(path=path, text=_describe(path, old, new))
            return
        old_values, new_values = entries_of(old), entries_of(new)
        for key in {**old_values, **new_values}:
            yield from _compare((*path, key), old_values.get(key), new_values.get(key), replacing)
        return
    difference = Difference(path=path, text=_describe(path, old, new))
    if is_written and (lost := find_lost_parts(path, old, new)):
        restored = restore_lost_parts(path, old, new, lost)
        difference = replace(
            difference,
            lost=_format(path, lost),
            where=new.where,
            restored=((path, restored),),
            only_omits=only_omits(path, old, restored, lost),
        )
    yield difference


def _describe(path: KeyPath, old: Node | None, new: Node | None) -> str:
    """Describe a difference as "old -> new", or by the items that a list of rules or links has changed."""
    if old is None or new is None:
        return f"{_format(path, [old]) if old else 'unset'} -> {_format(path, [new]) if new else 'unset'}"
    if _CONFIDENTIAL_KEYS.intersection(path):
        return "changed"
    if not is_list(path, old):
        return f"{_format(path, [old])} -> {_format(path, [new])}"
    old_items, new_items = split_items(old), split_items(new)
    parts = []
    for verb, items, others in (("removed", old_items, new_items), ("added", new_items, old_items)):
        known = [to_data(item) for item in others]
        if missing := [item for item in items if to_data(item) not in known]:
            parts.append(f"{verb} {_format(path, missing)}")
    return ", and ".join(parts) or "changed the order or the notation"


def _format(path: KeyPath, values: list[Node]) -> str:
    """Format values on one short line, without secrets."""
    if _CONFIDENTIAL_KEYS.intersection(path):
        return "..."
    text = ", ".join(_format_value(_without_secrets(value)) for value in values)
    if len(text) > _MAX_VALUE_LENGTH:
        return text[:_MAX_VALUE_LENGTH].rpartition(" ")[0] + " ..."
    return text


def _format_value(value: Node) -> str:
    if isinstance(value, Mapping):
        return f"{{{flow(value)}}}"
    if isinstance(value, Scalar) and len(words := value.text.split()) > 1:
        return f'"{" ".join(words)}"'
    return flow(value)


def _without_secrets(node: Node) -> Node:
    if isinstance(node, Sequence):
        return replace(node, items=tuple(map(_without_secrets, node.items)))
    if isinstance(node, Mapping):
        entries: list[tuple[Scalar, Node]] = []
        for key, value in node.entries:
            is_hidden = key.text in _CONFIDENTIAL_KEYS
            entries.append((key, replace(key, text="...") if is_hidden else _without_secrets(value)))
        return replace(node, entries=tuple(entries))
    if len(node.text.split()) <= 1:  # a name or a number
        return node
    return replace(node, text=redact(node.text))


def _join_devices(differences: list[Difference]) -> list[Difference]:
    """Join the differences that differ only in the name of their device."""
    groups: dict[Difference, list[Difference]] = {}
    for difference in differences:
        path = difference.path
        if path[0] == "network" and len(path) >= _DEVICE_DEPTH:
            pattern = replace(difference, path=(*path[:2], "", *path[3:]))
            groups.setdefault(pattern, []).append(difference)
        else:
            groups[difference] = []
    joined = []
    for pattern, members in groups.items():
        names = [member.path[2] for member in members]
        restored = tuple(value for member in members for value in member.restored)
        shown = names if len(names) <= _MAX_DEVICES else [names[0], names[1], "...", names[-1]]
        path = (*pattern.path[:2], ",".join(shown), *pattern.path[3:])
        joined.append(replace(pattern, path=path, restored=restored) if names else pattern)
    return joined
