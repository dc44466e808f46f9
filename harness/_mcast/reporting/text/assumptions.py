"""Formats a scenario's assumptions (input that was ignored, guessed or approximated) for terminal reports."""

import math
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

lazy import yaml

from _mcast.assumptions import MAX_SHOWN, Assumption, summarize
from _mcast.text import count, one_line
from _mcast.verdict.acceptance import PLACEHOLDER, Acceptance, narrowest_entries, unaccepted, used_entries

_INDENT = "    "


def counted(assumptions: Sequence[Assumption]) -> str:
    """Format the number of assumptions, for example as ``1 assumption`` or ``3 assumptions``."""
    return count(len(assumptions), "assumption")


def block(
    assumptions: Sequence[Assumption],
    *,
    show_all: bool = False,
    heading: str = "",
    omitted: Sequence[Assumption] = (),
) -> list[str]:
    """Return the report lines for a list of assumptions: a heading followed by an indented summary.

    The ``omitted`` assumptions cannot affect the result, and are listed only if ``show_all`` is true. Return
    an empty list if there is nothing to list.
    """
    summary = map(one_line, summarize(assumptions, limit=None if show_all else MAX_SHOWN))
    lines = [f"  {line}" for line in summary]
    if lines:
        lines.insert(0, heading or f"this result depends on {counted(assumptions)}:")
    if show_all and omitted:
        lines += block(omitted, show_all=True, heading="these assumptions affect only multicast traffic:")
    return lines


def overview(results: Mapping[str, Sequence[Assumption]], *, show_all: bool = False) -> Iterator[str]:
    """Yield the lines of a summary of the assumptions behind several results.

    ``results`` maps the name of each result to its assumptions. The summary quotes at most ``MAX_SHOWN``
    assumptions. If ``show_all`` is true, every assumption of every result is listed instead.
    """
    affected = {name: found for name, found in results.items() if found}
    frequency = Counter(assumption for found in affected.values() for assumption in found)
    if len(affected) == 1 or show_all:
        for name, found in affected.items():
            yield f"{name} depends on {counted(found)}:"
            lines = summarize(found, limit=None if show_all else MAX_SHOWN)
            yield from (_INDENT + one_line(line) for line in lines)
    elif affected:
        yield f"{len(affected)} of {len(results)} results depend on assumptions:"
        most_frequent_first = (assumption for assumption, _ in frequency.most_common())
        yield from (_INDENT + one_line(line) for line in summarize(most_frequent_first))


def counterexample_lines(counterexamples: Iterable[Assumption]) -> list[str]:
    """Return one line for each finding that withholds a pass."""
    return [f"counterexample ({item.code}): {one_line(str(item))}" for item in counterexamples]


def accept_hint(assumptions: Iterable[Assumption], written: Iterable[Acceptance] = ()) -> list[str]:
    """Return the commands that reproduce findings, and their ``accept`` entries. Do not wrap these lines.

    An entry is not shown if the scenario's ``written`` entries include one that only lacks its reason.
    """
    completed = [replace(entry, why="") for entry in written if entry.why == PLACEHOLDER]
    assumptions = tuple(assumptions)
    lines = [f"reproduce: {command}" for item in assumptions if (command := item.parameter("reproduce"))]
    if used_entries(assumptions, completed):
        lines.append(f'after a review, replace {PLACEHOLDER} in the scenario\'s "accept" entries')
    if others := unaccepted(assumptions, completed):
        lines.append(f"if this is intended, add this to the scenario or variant, and replace {PLACEHOLDER}:")
        lines += format_accept_entries(others)
    return lines


def format_accept_entries(assumptions: Iterable[Assumption]) -> list[str]:
    """Return the YAML lines of an ``accept`` key, with placeholders for the reasons."""
    lines = ["accept:"]
    for entry in narrowest_entries(assumptions, PLACEHOLDER):
        text = yaml.safe_dump(entry.as_data(), default_flow_style=True, sort_keys=False, width=math.inf)
        lines.append(f"  - {text.strip()}")
    return lines


def from_data(data: Iterable[Mapping[str, Any]]) -> tuple[Assumption, ...]:
    """Restore assumptions from their plain-data form, which may come from another process."""
    return tuple(map(Assumption.from_data, data))
