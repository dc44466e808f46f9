"""Describe the long outages in the run of a fix that none of its expectations covers.

A fix may need time to take effect, so these outages are printed without withholding the pass.
"""

from collections.abc import Iterator

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.pairs import member_pairs
from _mcast.analysis.verdicts.phrases import format_time
from .continuation import has_cluster
from .harms import LASTING_S, HarmKind, Outage
from .lasting_harm import covers, describe_harm, find_gaps
lazy from .cluster_harms import find_cluster_outages

_MAX_LINES = 6


def describe_outages(history: History) -> tuple[str, ...]:
    """Return one line for each outage. Hosts that lose the same traffic at overlapping times share a line."""
    outages = list(_find_stream_outages(history))
    if has_cluster(history.plan):
        outages += find_cluster_outages(history)
    groups: list[list[Outage]] = []
    for outage in sorted(outages, key=lambda outage: outage.from_s):
        if outage.until_s - outage.from_s < LASTING_S:
            continue
        group = next((group for group in groups if outage.coincides_with(group[0])), None)
        if group is None:
            groups.append([outage])
        else:
            group.append(outage)
    lines = [_describe(group) for group in groups]
    if len(lines) > _MAX_LINES:
        lines[_MAX_LINES - 1 :] = [f"{len(lines) - _MAX_LINES + 1} more unchecked outages"]
    return tuple(lines)


def _describe(group: list[Outage]) -> str:
    first, until_s = group[0], max(outage.until_s for outage in group)
    problem = describe_harm(first.kind, first.traffic, sorted({outage.node for outage in group}))
    return f"unchecked outage: {problem} from {format_time(first.from_s)} to {format_time(until_s)}"


def _find_stream_outages(history: History) -> Iterator[Outage]:
    plan = history.plan
    subjects = [item.subject for item in plan.expectations if hasattr(item, "subject")]
    for stream in plan.streams:
        for pair in member_pairs(history, stream):
            for from_s, until_s in find_gaps(pair):
                outage = Outage(
                    kind=HarmKind.LOSS,
                    traffic=stream.name,
                    node=pair.receiver,
                    from_s=from_s,
                    until_s=min(until_s, plan.duration_s),
                )
                windows = ((item.from_s, item.until_s) for item in subjects if covers(item, pair))
                if not any(outage.overlaps(*window) for window in windows):
                    yield outage
