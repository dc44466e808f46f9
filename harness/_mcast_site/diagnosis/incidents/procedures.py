"""Find the procedures that start in the logs and never complete."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from math import inf

from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.logs import LogEvent, NodeLog
from _mcast_site.facts.procedures import COROSYNC_GROUP, Procedure, ProcedureStep, UnfinishedProcedure

_RESTARTS = frozenset({EventKind.BOOT, EventKind.STARTED, EventKind.STOPPING, EventKind.EXITED})
_RECENT_S = 3600.0
"""The period for which a stalled procedure is still reported after a restart has ended it."""
_CLUSTER_WIDE = frozenset(
    {Procedure.FENCING, Procedure.RESOURCE_STOP, Procedure.DEMOTION, Procedure.ATTRIBUTE}
    | {Procedure.RECOVERY_LOOP}
)
"""The procedures whose completion any node can log."""
_LOOP_COUNT = 3
_LOOP_S = 900.0
"""The period within which repeated departures from a process group, or recoveries, count as a loop."""
_REPLANNING_S = 5.0
"""The period within which the scheduler may plan the same recovery again."""


def find_unfinished(
    logs: Sequence[tuple[NodeLog, str, float]], events: Sequence[LogEvent]
) -> Iterator[UnfinishedProcedure]:
    """Yield the unfinished procedures.

    Each log comes with the name of its node and its offset to the clock of the merged ``events``.
    """
    series: dict[tuple[object, ...], list[ProcedureStep]] = {}
    ends: dict[str, float] = {}
    for log, node, shift_s in logs:
        for step in log.steps:
            time_s = None if step.time_s is None else step.time_s + shift_s
            # Undated lines have an order only within their file.
            scope = "" if step.procedure in _CLUSTER_WIDE else node
            file = step.at.source if step.at is not None and time_s is None else None
            key = (step.procedure, "" if step.members else step.target, scope, file)
            series.setdefault(key, []).append(replace(step, where=node, time_s=time_s))
        if log.at is not None and log.steps:
            end_s = max(log.last_s or 0, log.collected_s or 0) + shift_s
            ends[log.at.source] = max(end_s, ends.get(log.at.source, 0))
    collected = {node for log, node, _ in logs if log.collected_s is not None}
    interruptions = [event for event in events if event.kind in _RESTARTS or event.joined]
    for steps in series.values():
        steps.sort(key=lambda step: step.time_s or 0)
        end_s = max(ends[step.at.source] for step in steps if step.at is not None)
        if steps[0].procedure is Procedure.RECOVERY_LOOP:
            yield from _recovery_loop(steps, end_s)
            continue
        # A filter such as grep can remove every completion from a pasted log.
        is_unfiltered = any(not step.is_start or step.where in collected for step in steps)
        starts = _departures(steps) if steps[0].members else _open_starts(steps, interruptions)
        for start, interruption in starts:
            until_s = end_s if interruption is None else interruption.time_s or 0
            waited_s = 0.0 if start.time_s is None else until_s - start.time_s
            is_stalled = is_unfiltered and waited_s > start.procedure.limit_s
            # A boot or a start does not show for how long the previous process kept running.
            was_stopped = interruption is not None and interruption.kind is EventKind.STOPPING
            if interruption is None or (is_stalled and was_stopped and end_s - until_s <= _RECENT_S):
                yield UnfinishedProcedure(start=start, waited_s=waited_s, is_stalled=is_stalled)


def _departures(lists: Sequence[ProcedureStep]) -> Iterator[tuple[ProcedureStep, None]]:
    """Yield a start for each node that has left a process group for good or repeatedly.

    A departure does not count if the node has also left corosync.
    """
    history: dict[str, list[ProcedureStep]] = {}
    absent: dict[str, ProcedureStep] = {}
    previous: frozenset[str] = frozenset()
    ring = None
    for step in lists:
        if step.target == COROSYNC_GROUP:
            ring = step.members
            for node in absent.keys() - ring:
                history[node] = [start for start in history.get(node, ()) if start is not absent[node]]
            continue
        absent = {node: start for node, start in absent.items() if node not in step.members}
        for node in sorted(previous - step.members):
            absent[node] = replace(step, target=node, is_start=True)
            if ring is None or node in ring:
                history.setdefault(node, []).append(absent[node])
        previous = step.members
    yield from ((start, None) for node, start in absent.items() if ring is None or node in ring)
    for starts in history.values():
        if (first := _loop_start(starts)) is not None:
            yield replace(first, procedure=Procedure.RESTART_LOOP), None


def _recovery_loop(steps: Sequence[ProcedureStep], end_s: float) -> Iterator[UnfinishedProcedure]:
    """Yield a procedure if Pacemaker has recently recovered one resource several times."""
    recoveries: list[ProcedureStep] = []
    previous_s = -inf
    for step in steps:
        if step.time_s is None:
            recoveries.append(step)
        elif step.time_s - previous_s > _REPLANNING_S and end_s - step.time_s <= _RECENT_S:
            recoveries.append(step)
            previous_s = step.time_s
    if (first := _loop_start(recoveries)) is not None:
        yield UnfinishedProcedure(start=first, waited_s=0.0, is_stalled=False)


def _loop_start(steps: Sequence[ProcedureStep]) -> ProcedureStep | None:
    """Return the first step that repeats often enough to count as a loop, if any."""
    for first, last in zip(steps, steps[_LOOP_COUNT - 1 :], strict=False):
        if (last.time_s or 0) - (first.time_s or 0) <= _LOOP_S:
            return first
    return None


def _open_starts(
    steps: Sequence[ProcedureStep], events: Sequence[LogEvent]
) -> Iterator[tuple[ProcedureStep, LogEvent | None]]:
    """Yield each start that has no completion, and the event that interrupted the procedure, if any.

    A procedure that starts again before it completes counts from its first start.
    """
    relevant = [event for event in events if _interrupts(event, steps[0])]
    start = interruption = None
    for step in steps:
        if start is not None and interruption is not None and not _precedes(step, interruption):
            yield start, interruption
            start = None
        if not step.is_start:
            start = None
        elif start is None:
            start = step
            interruption = next((event for event in relevant if _precedes(step, event)), None)
    if start is not None:
        yield start, interruption


def _interrupts(event: LogEvent, step: ProcedureStep) -> bool:
    if step.procedure is Procedure.FENCING:
        return step.target in event.joined and event.where != step.target
    return event.kind in _RESTARTS and event.where == step.where


def _precedes(step: ProcedureStep, event: LogEvent) -> bool:
    """Return whether a step is known to be earlier than an event."""
    if step.time_s != event.time_s:
        return step.time_s is not None and event.time_s is not None and step.time_s < event.time_s
    if step.at is None or event.at is None:
        return False
    return step.at.source == event.at.source and step.at.line < event.at.line
