"""The list of assumptions in the text reports of ``check-change`` and ``rehearse``."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from multicast_harness._internal.assumptions import (
    MAX_SHOWN,
    Assumption,
    AssumptionCode,
    ranked_groups,
    summarize_groups,
)
from multicast_harness._internal.verdict import Claim, Context, can_hide_failure


def assumption_lines(
    assumptions: Sequence[Assumption], nodes: Sequence[str], *, show_all: bool
) -> Iterator[str]:
    """Yield the section, if there are any assumptions. Those that can change the verdict come first.

    Without ``show_all``, assumptions that differ only in one of the ``nodes`` share a line.
    """
    if not assumptions:
        return
    yield "Assumptions:"
    groups = [sorted(group, key=_rank) for group in ranked_groups(assumptions, nodes=nodes)]
    groups.sort(key=lambda group: _rank(group[0]))
    if show_all:
        for group in groups:
            yield from (f"  {assumption}" for assumption in group)
    else:
        yield from (f"  {line}" for line in summarize_groups(groups, MAX_SHOWN, "; use --all to list them"))


def _rank(assumption: Assumption) -> tuple[bool, bool]:
    """Rank the assumptions that withhold a pass first, and those that most reports repeat last."""
    is_folder_name = assumption.parameter("subject") == "folder-name"
    is_routine = is_folder_name or assumption.code is AssumptionCode.REPLICA_STAND_IN
    return not can_hide_failure(assumption, Context(Claim.CHANGE)), is_routine
