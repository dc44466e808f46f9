"""The tree representation of a YAML file: plain values with source positions.

This module does not read files and has no knowledge of scenarios. Every node stores the file, line and column
of its first character, so that an error found at any later stage can be reported at that position.
"""

from collections.abc import Sequence as AnySequence
from dataclasses import dataclass
from pathlib import Path
from typing import assert_never

from _mcast.errors import Problem

ScalarValue = str | int | float | bool | None
Data = ScalarValue | list["Data"] | dict[str, "Data"]
"""Plain Python data, as produced by parsing JSON."""

KEY_MARK = "[key]"
"""The marker that pydantic appends to an error location if a mapping key, rather than its value,
is invalid.
"""


@dataclass(frozen=True, slots=True, kw_only=True, order=True)
class FilePosition:
    """A position in a file. Line and column numbers start at 1."""

    file: Path
    line: int
    column: int

    def __str__(self) -> str:
        return f"{self.file}:{self.line}:{self.column}"

    def problem(self, message: str) -> Problem:
        """Return a problem located at this position."""
        return Problem(file=self.file, line=self.line, column=self.column, message=message)


@dataclass(frozen=True, slots=True, kw_only=True)
class Scalar:
    """A scalar. ``value`` follows the YAML 1.2 core schema, and ``text`` is the unquoted source text."""

    value: ScalarValue
    text: str
    where: FilePosition


@dataclass(frozen=True, slots=True, kw_only=True)
class Mapping:
    """A mapping with its entries in file order. Keys are unique strings."""

    entries: tuple[tuple[Scalar, Node], ...]
    where: FilePosition
    replaces: bool = False
    """Whether the mapping was written as a list, so that a merge replaces the inherited value with it."""

    def get(self, name: str) -> Node | None:
        """Return the value node for a key, or None if the key is missing."""
        return next((node for key, node in self.entries if key.text == name), None)

    def key(self, name: str) -> Scalar | None:
        """Return the key node, which has the key's position, or None if the key is missing."""
        return next((key for key, _ in self.entries if key.text == name), None)


@dataclass(frozen=True, slots=True, kw_only=True)
class Sequence:
    """A sequence with its items in file order."""

    items: tuple[Node, ...]
    where: FilePosition


Node = Scalar | Mapping | Sequence


def is_null(node: Node | None) -> bool:
    """Return whether a node is an explicit null."""
    return isinstance(node, Scalar) and node.value is None


def entries_of(node: Node | None, *path: str) -> dict[str, Node]:
    """Return the values of the mapping at a path by key, or no values if there is no such mapping."""
    found = node_at(node, *path)
    return {key.text: value for key, value in found.entries} if isinstance(found, Mapping) else {}


def items_of(node: Node | None, *path: str) -> tuple[Node, ...]:
    """Return the items of the list at a path, or no items if there is no such list."""
    found = node_at(node, *path)
    return found.items if isinstance(found, Sequence) else ()


def to_data(node: Node) -> Data:
    """Convert a tree to plain dicts, lists and scalars, discarding positions."""
    match node:
        case Scalar():
            return node.value
        case Mapping():
            return {key.text: to_data(value) for key, value in node.entries}
        case Sequence():
            return [to_data(item) for item in node.items]
        case _:
            assert_never(node)


def find(node: Node, loc: AnySequence[str | int], *, key: bool = False) -> FilePosition:
    """Return the file position of the value at the location ``loc``, or of its nearest existing ancestor.

    Components of ``loc`` that match nothing in the tree, such as pydantic's union tags, are skipped. If a
    component could be either a tag or a key, the interpretation that matches more of ``loc`` is used. If
    ``key`` is true, return the position of the last key instead of its value.
    """
    wants_key = key or (bool(loc) and loc[-1] == KEY_MARK)
    return _deepest(node, node.where, loc, 0, wants_key).place


def node_at(node: Node | None, *path: str | int) -> Node | None:
    """Return the node at a path of keys and indexes, or None if the tree has no such path."""
    for part in path:
        match node:
            case Mapping():
                node = node.get(str(part))
            case Sequence() if isinstance(part, int) and part < len(node.items):
                node = node.items[part]
            case _:
                return None
    return node


def path_of(node: Node, loc: AnySequence[str | int]) -> tuple[str | int, ...]:
    """Return the path of keys and indexes to the YAML node that :func:`find` selects for a location."""
    return _deepest(node, node.where, loc, 0, wants_key=False).path


def path_at(node: Node, line: int) -> tuple[str | int, ...]:
    """Return the keys and indexes of the innermost entry that contains a line of a file in block style."""
    children: list[tuple[str | int, FilePosition, Node]] = []
    if isinstance(node, Mapping):
        children = [(key.text, key.where, value) for key, value in node.entries]
    elif isinstance(node, Sequence):
        children = [(index, item.where, item) for index, item in enumerate(node.items)]
    for name, start, child in reversed(children):
        if start.line <= line:
            return (name, *path_at(child, line))
    return ()


def without(node: Node, path: AnySequence[str | int]) -> Node:
    """Return a copy of the tree with the entry at ``path`` removed.

    Raises KeyError or IndexError if the entry does not exist.
    """
    part, rest = path[0], path[1:]
    match node, part:
        case Mapping(), str():
            if node.get(part) is None:
                raise KeyError(part)
            kept = (
                (key, value) if key.text != part else (key, without(value, rest))
                for key, value in node.entries
                if rest or key.text != part
            )
            return Mapping(entries=tuple(kept), where=node.where)
        case Sequence(), int():
            item = (without(node.items[part], rest),) if rest else ()
            return Sequence(items=(*node.items[:part], *item, *node.items[part + 1 :]), where=node.where)
        case _:
            raise KeyError(part)


@dataclass(frozen=True, slots=True)
class _Match:
    """A candidate match between an error location and a path in the YAML tree.

    ``rank`` orders the candidates by (index of the last matched component, number of matched components).
    """

    rank: tuple[int, int]
    place: FilePosition
    path: tuple[str | int, ...] = ()


def _deepest(
    node: Node, place: FilePosition, loc: AnySequence[str | int], at: int, wants_key: bool
) -> _Match:
    """Return the best match in the YAML tree for the remaining location components, ``loc[at:]``."""
    best = _Match((at, 0), place)
    for index in range(at, len(loc)):
        step = _child(node, loc[index], wants_key)
        if step is not None:
            child, child_place = step
            below = _deepest(child, child_place, loc, index + 1, wants_key)
            last, matched = below.rank
            found = _Match((last, matched + 1), below.place, (loc[index], *below.path))
            best = max(best, found, key=lambda reading: reading.rank)
        if isinstance(loc[index], int):
            break  # an index is never a union tag, so it cannot be skipped
    return best


def _child(node: Node, part: str | int, wants_key: bool) -> tuple[Node, FilePosition] | None:
    match node, part:
        case Mapping(), str():
            for key, value in node.entries:
                if key.text == part:
                    return value, key.where if wants_key else value.where
        case Sequence(), int() if 0 <= part < len(node.items):
            item = node.items[part]
            return item, item.where
    return None
