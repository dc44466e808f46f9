"""Breadth-first search over connected switches, segments or interfaces.

This is the only graph search that the planner implements itself. The search runs in every prediction, and
importing networkx takes longer than predicting a small network. This module is pure.
"""

from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Mapping


def adjacency_lists(links: Iterable[tuple[str, str]]) -> dict[str, list[str]]:
    """Map each switch to its neighbours in link order. A switch without links has an empty list."""
    neighbours: dict[str, list[str]] = defaultdict(list)
    for a, b in links:
        neighbours[a].append(b)
        neighbours[b].append(a)
    return neighbours


def breadth_first_search[Vertex: Hashable](
    start: Vertex, neighbours: Callable[[Vertex], Iterable[Vertex]]
) -> Mapping[Vertex, Vertex]:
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
