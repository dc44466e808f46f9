"""Breadth-first search and disjoint sets, for the connectivity of a network.

Predictions, diagnoses and diagrams use these algorithms instead of networkx, because importing networkx takes
longer than predicting a small network
(docs/internals/decisions/0005-dependencies.md). This module is pure.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Mapping
from typing import TypeVar

_Vertex = TypeVar("_Vertex", bound=Hashable)


def adjacency_lists(links: Iterable[tuple[str, str]]) -> dict[str, list[str]]:
    """Map each switch to its neighbours in link order. A switch without links has an empty list."""
    neighbours: dict[str, list[str]] = defaultdict(list)
    for a, b in links:
        neighbours[a].append(b)
        neighbours[b].append(a)
    return neighbours


def breadth_first_search(
    start: _Vertex, neighbours: Callable[[_Vertex], Iterable[_Vertex]]
) -> Mapping[_Vertex, _Vertex]:
    """Map every vertex reachable from ``start`` to its predecessor on a shortest path, nearest first.

    Ties are broken by the order of ``neighbours``. ``start`` is its own predecessor.
    """
    before = {start: start}
    found = [start]
    for here in found:
        for there in neighbours(here):
            if there not in before:
                before[there] = here
                found.append(there)
    return before


class DisjointSets:
    """Sets that can be merged. A member that has never been merged forms its own set."""

    def __init__(self) -> None:
        self._parents: dict[Hashable, Hashable] = {}

    def __getitem__(self, member: Hashable) -> Hashable:
        """Return the member that represents the set of ``member``."""
        while member in self._parents:
            member = self._parents[member]
        return member

    def union(self, first: Hashable, *others: Hashable) -> None:
        """Merge the sets of the given members."""
        root = self[first]
        for other in others:
            if self[other] != root:
                self._parents[self[other]] = root
