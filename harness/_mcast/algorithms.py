"""Grouping, graph search and the merging of ranges, for which the standard library is insufficient."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable
from typing import TypeVar

_Item = TypeVar("_Item")
_Key = TypeVar("_Key", bound=Hashable)
_Number = TypeVar("_Number", int, float)


def group_by(items: Iterable[_Item], key: Callable[[_Item], _Key]) -> dict[_Key, list[_Item]]:
    """Group items by a key. The groups and their items keep the order of the input."""
    groups: dict[_Key, list[_Item]] = {}
    for item in items:
        groups.setdefault(key(item), []).append(item)
    return groups


def reachable(starts: Iterable[_Key], successors: Callable[[_Key], Iterable[_Key]]) -> set[_Key]:
    """Return some vertices of a directed graph, and all vertices that can be reached from them."""
    reached, pending = set(), list(starts)
    while pending:
        if (vertex := pending.pop()) not in reached:
            reached.add(vertex)
            pending += successors(vertex)
    return reached


def merged(ranges: Iterable[tuple[_Number, _Number]], within: float = 0) -> list[tuple[_Number, _Number]]:
    """Sort ranges, and join those that are at most ``within`` apart."""
    found: list[tuple[_Number, _Number]] = []
    for start, end in sorted(ranges):
        if found and start - found[-1][1] <= within:
            found[-1] = found[-1][0], max(found[-1][1], end)
        else:
            found.append((start, end))
    return found
