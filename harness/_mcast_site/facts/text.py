"""Names of nodes and durations, for timelines and findings."""

from __future__ import annotations

from _mcast.text import join_names
from .names import MAX_NAMES

_MINUTES_FROM_S = 120
_HOURS_FROM_S = 7200
_DAYS_FROM_S = 172800


def name_node(node: str) -> str:
    """Return a node's name, or "node 3" if only its ID is known."""
    return f"node {node}" if node.isdigit() else node


def name_nodes(nodes: tuple[str, ...] | list[str]) -> str:
    """Join the names of nodes for use in a sentence, abbreviating a long list."""
    names = [name_node(node) or "this node" for node in dict.fromkeys(nodes)]
    if len(names) > MAX_NAMES:
        names[MAX_NAMES - 1 :] = [f"{len(names) - MAX_NAMES + 1} more nodes"]
    return join_names(names)


def format_duration(seconds: float) -> str:
    """Format a duration in a unit that suits its length, such as "45 s" or "3 min"."""
    if seconds < _MINUTES_FROM_S:
        return f"{seconds:.0f} s" if seconds >= 1 else "less than 1 s"
    if seconds < _HOURS_FROM_S:
        return f"{seconds / 60:.0f} min"
    return f"{seconds / 3600:.0f} h" if seconds < _DAYS_FROM_S else f"{seconds / 86400:.0f} days"
