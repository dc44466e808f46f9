"""Assumptions as lines of a terminal report."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from multicast_harness.assumptions import MAX_SHOWN, Assumption, AssumptionKind, summarize

_INDENT = "    "


def counted(assumptions: Sequence[Assumption]) -> str:
    """Return ``1 assumption`` or ``3 assumptions``."""
    return f"{len(assumptions)} assumption{'' if len(assumptions) == 1 else 's'}"


def block(assumptions: Sequence[Assumption], *, show_all: bool = False, heading: str = "") -> list[str]:
    """Return a heading and the indented summary below it, or nothing if there are no assumptions."""
    if not assumptions:
        return []
    lines = map(_one_line, summarize(assumptions, limit=None if show_all else MAX_SHOWN))
    return [heading or f"this result depends on {counted(assumptions)}:", *(f"  {line}" for line in lines)]


def overview(results: Mapping[str, Sequence[Assumption]], *, show_all: bool = False) -> Iterator[str]:
    """Yield a summary of the assumptions of many results, which are given by name.

    The summary has a fixed maximum length. With ``show_all``, it lists every assumption of every result.
    """
    affected = {name: found for name, found in results.items() if found}
    if len(affected) == 1 or show_all:
        for name, found in affected.items():
            yield f"{name} depends on {counted(found)}:"
            lines = summarize(found, limit=None if show_all else MAX_SHOWN)
            yield from (_INDENT + _one_line(line) for line in lines)
    elif affected:
        yield f"{len(affected)} of {len(results)} results depend on assumptions:"
        frequency = Counter(assumption for found in affected.values() for assumption in found)
        most_frequent_first = (assumption for assumption, _ in frequency.most_common())
        yield from (_INDENT + _one_line(line) for line in summarize(most_frequent_first))


def from_data(data: Iterable[Mapping[str, Any]]) -> tuple[Assumption, ...]:
    """Return assumptions that were converted to plain data, in this process or another."""
    return tuple(Assumption(**{**item, "kind": AssumptionKind(item["kind"])}) for item in data)


def _one_line(text: str) -> str:
    return " ".join(text.split())
