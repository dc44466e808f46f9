"""Grouping and graph search, which the standard library offers only for sorted input or acyclic graphs."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable
from typing import TypeVar

_Item = TypeVar("_Item")
_Key = TypeVar("_Key", bound=Hashable)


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
