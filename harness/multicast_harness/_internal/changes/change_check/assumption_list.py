"""The list of assumptions in the text reports of ``check-change`` and ``rehearse``."""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterator, Sequence

from multicast_harness._internal.assumptions import MAX_SHOWN, Assumption, AssumptionCode, ranked_groups
from multicast_harness._internal.verdict import Claim, Context, can_hide_failure

_ADDRESS_WITH_PREFIX = r"[\da-f.:]{3,45}/\d+ of"


def assumption_lines(
    assumptions: Sequence[Assumption], nodes: Sequence[str], *, show_all: bool
) -> Iterator[str]:
    """Yield the section, if there are any assumptions. Those that can change the verdict come first.

    Without ``show_all``, assumptions that differ only in one of the ``nodes`` share a line.
    """
    if not assumptions:
        return
    yield "Assumptions:"
    groups = _merged_groups(assumptions, nodes)
    if show_all:
        for group in groups:
            yield from (f"  {assumption}" for assumption in group)
        return
    for first, *similar in groups[:MAX_SHOWN]:
        yield f"  {first} (and {len(similar)} similar)" if similar else f"  {first}"
    if omitted := sum(map(len, groups[MAX_SHOWN:])):
        yield f"  and {omitted} more; use --all to list them"


def _merged_groups(assumptions: Sequence[Assumption], nodes: Sequence[str]) -> list[list[Assumption]]:
    names = "|".join((_ADDRESS_WITH_PREFIX, *map(re.escape, nodes)))
    node_or_address = re.compile(rf"(?<![\w-])(?:{names})(?![\w-])")
    merged: dict[Hashable, list[Assumption]] = {}
    for group in ranked_groups(assumptions):
        key = group[0].code, node_or_address.sub("", group[0].reason)
        merged.setdefault(key, []).extend(group)
    groups = [sorted(group, key=_rank) for group in merged.values()]
    return sorted(groups, key=lambda group: _rank(group[0]))


def _rank(assumption: Assumption) -> tuple[bool, bool]:
    """Rank the assumptions that withhold a pass first, and those that most reports repeat last."""
    is_folder_name = assumption.parameter("subject") == "folder-name"
    is_routine = is_folder_name or assumption.code is AssumptionCode.REPLICA_STAND_IN
    return not can_hide_failure(assumption, Context(Claim.CHANGE)), is_routine
