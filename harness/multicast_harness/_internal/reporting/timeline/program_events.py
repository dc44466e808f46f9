"""Timeline events for user programs: start, output and exit."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from multicast_harness._internal.analysis.observations.history import History
from multicast_harness._internal.analysis.observations.program_log import format_output, format_status
from multicast_harness._internal.reporting.timeline.model import Event, EventKind


def program_events(history: History, lanes: Mapping[str, str]) -> Iterator[Event]:
    """Yield the events of all programs, each in the row of its host."""
    for run in history.programs.executions:
        name, lane = run.started.program, lanes.get(run.started.host, run.started.host)
        yield Event(at_s=run.started.at_s, lane=lane, kind=EventKind.PROGRAM, text=f"{name} started")
        for line in run.lines:
            yield Event(
                at_s=line.at_s, lane=lane, kind=EventKind.OUTPUT, text=f"{name}: {format_output(line.text)}"
            )
        if run.exited is not None:
            text = f"{name} exited with {format_status(run.exited.status)}"
            yield Event(at_s=run.exited.at_s, lane=lane, kind=EventKind.PROGRAM, text=text)
