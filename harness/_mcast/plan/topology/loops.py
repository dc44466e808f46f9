"""Find the links that close loops in a network without a spanning tree."""

from collections.abc import Iterable

from ..types.devices import PlanLink
from .cables import path


def find_loops(links: Iterable[PlanLink]) -> dict[PlanLink, tuple[str, ...]]:
    """Map each link that closes a loop with the links before it to the switches of that loop.

    The remaining links form a forest, so every loop in the network contains a link of the result.
    """
    forest: list[tuple[str, str]] = []
    parents: dict[str, str] = {}
    loops = {}
    for link in links:
        a, b = _find_root(parents, link.a[0]), _find_root(parents, link.b[0])
        if a == b:
            loops[link] = path(forest, link.a[0], link.b[0])
        else:
            parents[a] = b
            forest.append((link.a[0], link.b[0]))
    return loops


def _find_root(parents: dict[str, str], switch: str) -> str:
    """Return the root of the connected component that contains ``switch``, in a union-find forest."""
    while (above := parents.setdefault(switch, switch)) != switch:
        parents[switch] = switch = parents.setdefault(above, above)
    return switch
