"""The lists of assumptions, changes and needs in the text reports of ``check-change`` and ``rehearse``."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.assumptions import MAX_SHOWN, Assumption, AssumptionCode, ranked_groups, summarize_groups
from _mcast.text import abbreviate, count
from _mcast.verdict import Claim, Context, can_hide_failure
from ..needs.delivery import Health
from .blame import Culprit
from .causes import group_by_cause, join_places
from .line_diff import Unverified
from .needs_check import NeedChange

_MAX_RESPONSIBLE = 10
_MAX_CHANGED = 8
_SHARED_FOLDER = "/etc/pve/"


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
        # The report advises --accept for each assumption that withholds the pass, so it lists them all.
        limit = max(MAX_SHOWN, sum(can_hide_failure(group[0], Context(Claim.CHANGE)) for group in groups))
        yield from (f"  {line}" for line in summarize_groups(groups, limit, "; use --all to list them"))


def _rank(assumption: Assumption) -> tuple[bool, bool]:
    """Rank the assumptions that withhold a pass first, and those that most reports repeat last."""
    is_folder_name = assumption.parameter("subject") == "folder-name"
    is_diagnosed = assumption.parameter("observed") == "before-fix"
    is_routine = is_folder_name or is_diagnosed or assumption.code is AssumptionCode.REPLICA_STAND_IN
    return not can_hide_failure(assumption, Context(Claim.CHANGE)), is_routine


def location(item: Unverified | Culprit) -> str:
    """Return ``file:line``, or the file name for a problem with a whole file."""
    return f"{item.file}:{item.line}" if item.line else item.file


def describe_change(item: Unverified | Culprit) -> str:
    """Format a changed configuration line with its location, the type of change and the text of the line."""
    return ": ".join(filter(None, (location(item), item.change, item.text)))


def _distinct_changes(items: Sequence[Culprit]) -> list[str]:
    """Describe some changes. The nodes' copies of a file in /etc/pve share a line."""
    by_change: dict[str, list[str]] = {}
    for item in items:
        _, folder, path = item.file.rpartition(_SHARED_FOLDER)
        shared = replace(item, file=folder + path)
        by_change.setdefault(describe_change(shared), []).append(describe_change(item))
    lines = []
    for descriptions in by_change.values():
        first, *copies = dict.fromkeys(descriptions)
        lines.append(f"{first} (and on {count(len(copies), 'other node')})" if copies else first)
    return lines


def responsible_lines(responsible: Sequence[Culprit]) -> Iterator[str]:
    """Yield the changed lines that cause a failure."""
    changes = _distinct_changes(responsible)
    yield from (f"responsible: {change}" for change in changes[:_MAX_RESPONSIBLE])
    if len(changes) > _MAX_RESPONSIBLE:
        yield f"responsible: {len(changes) - _MAX_RESPONSIBLE} more lines; use --json to list them"


def describe_cause(cause: Sequence[Unverified]) -> str:
    """Return the reason for the doubts that have one cause. It names the first of their hosts."""
    first, *others = dict.fromkeys(doubt.reason for doubt in cause)
    return f"{first} (likewise on {count(len(others), 'other node')})" if others else first


def doubt_lines(title: str, causes: Sequence[Sequence[Unverified]]) -> Iterator[str]:
    """Yield a section with a line for each cause. Causes with the same reason share that reason."""
    if causes:
        yield title
    by_reason: dict[str, list[str]] = {}
    for cause in causes:
        parts = join_places(map(location, cause)), cause[0].change, cause[0].text
        by_reason.setdefault(describe_cause(cause), []).append(": ".join(filter(None, parts)))
    for reason, places in by_reason.items():
        yield from (f"  {place}" for place in dict.fromkeys(places) if place)
        yield f"      {reason}" if any(places) else f"  {reason}"


def describe_changed_files(names: Sequence[str]) -> str:
    """Return the sentence in which a pass states its scope. The hosts' copies of a file share an entry."""
    groups = group_by_cause(Unverified(file=name, reason="") for name in names)
    places = [join_places(map(location, group)) for group in groups]
    return f"Changed: {abbreviate(places, _MAX_CHANGED)}." if places else "No configuration file has changed."


def omission_lines(omitted: Sequence[object]) -> list[str]:
    """Return the line that counts the causes that a brief report omits, if there are any."""
    return [f"  and {len(omitted)} more; use --all to list them"] if omitted else []


def unhealthy_need_lines(needs: Sequence[NeedChange]) -> list[str]:
    """List the needs that are not simply healthy, and state each reason once."""
    lines = []
    reasons: dict[str, str] = {}
    for need in needs:
        line = str(need)
        if need.reason in reasons:
            lines.append(line.removesuffix(need.reason) + f"see {reasons[need.reason]}")
        elif need.reason:
            reasons[need.reason] = need.latest.title
            lines.append(line)
        elif not all(
            state is not None and state.health is Health.HEALTHY for state in (need.before, need.after)
        ):
            lines.append(line)
    if omitted := len(needs) - len(lines):
        lines.append(f"{omitted} of {len(needs)} are predicted to stay healthy; use --all to list them")
    return lines
