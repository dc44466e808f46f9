"""Hop-by-hop explanations of why a datagram was or was not delivered, from the plan and a run's records.

This package works with any backend and uses no I/O, clocks or randomness. It does not depend on expectations,
so the same text serves both the explain command and failure reports.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from .model import Explanation, Hop, HopKind
from .text import lines

if TYPE_CHECKING:
    from .trace import explain

__all__ = ["Explanation", "Hop", "HopKind", "explain", "lines"]


def __getattr__(name: str) -> object:
    """Import ``explain`` lazily, since runs that meet all expectations do not need it."""
    if name != "explain":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    from .trace import explain  # noqa: PLC0415

    return explain
