"""Merge the steps of a lab with the output around them, for the report of a failed fault schedule."""

from __future__ import annotations

import math
import re
from bisect import bisect_left
from collections.abc import Iterator, Sequence

from multicast_harness._internal.analysis.observations.model import ProgramOutput, StepExecuted
from multicast_harness._internal.analysis.observations.phrases import format_time
from multicast_harness._internal.analysis.observations.program_log import (
    Execution,
    format_output,
    format_status,
)
from multicast_harness._internal.text import count

_MAX_PROGRAMS = 12
_MAX_STEPS = 8
"""The number of steps whose surrounding output is shown."""
_LINES_AFTER_STEP = 2
_LAST_LINES = 3
_LAST_LINES_OF_CRASH = 8
_NEW_MESSAGES = 6
_STEP_ROUNDING_S = 0.001
"""The times of steps are rounded up by as much as this, which would put them after their effects."""
_NUMBERS = re.compile(r"(?:\b\w*\d\w*\W*)+")


def describe_chronology(
    executions: Sequence[Execution], steps: Sequence[StepExecuted], first_fault_s: float, end_s: float
) -> Iterator[str]:
    """Yield the steps, the starts and exits of programs, and selected output, in chronological order."""
    events = [(max(0.0, step.at_s - _STEP_ROUNDING_S), f"step: {step.text}") for step in steps]
    times_s = sorted({first_fault_s, *(at_s for at_s, _ in events if at_s >= first_fault_s)})[-_MAX_STEPS:]
    # The last command is usually the invariant's final check.
    shown = [*sorted(executions[:-1], key=_importance), *executions[-1:]][-_MAX_PROGRAMS:]
    omitted = sum(len(execution.lines) for execution in executions)
    for execution in shown:
        started, exited = execution.started, execution.exited
        name = f"{started.program} on {started.host}"
        lines = _select_lines(execution, first_fault_s, times_s)
        omitted -= len(lines)
        events.append((started.at_s, f"{name} started: {format_output(started.command)}"))
        events += [(line.at_s, f"{name}: {format_output(line.text)}") for line in lines]
        if exited is not None:
            events.append((exited.at_s, f"{name} exited with {format_status(exited.status)}"))
    events.append((end_s, "the test ended"))
    yield "steps and output:"
    for at_s, text in sorted(events, key=lambda event: event[0]):
        yield f"  {format_time(at_s):>10}  {text}"
    if omitted:
        yield f"  ({count(omitted, 'line')} omitted; see the run folder)"
    if commands := len(executions) - len(shown):
        yield f"  ({count(commands, 'short-lived command')} omitted)"


def _importance(execution: Execution) -> tuple[bool, float]:
    """Return a key that ranks unexpected exits highest, and then long-running programs."""
    if execution.exited is None:
        return False, math.inf
    return bool(execution.exited.problem), execution.exited.at_s - execution.started.at_s


def _select_lines(
    execution: Execution, first_fault_s: float, times_s: Sequence[float]
) -> list[ProgramOutput]:
    """Return the lines around some times, the last lines, and the messages that began with the faults."""
    lines = execution.lines
    last = _LAST_LINES_OF_CRASH if execution.exited and execution.exited.problem else _LAST_LINES
    selected = set(range(len(lines) - last, len(lines)))
    for at_s in times_s:
        index = bisect_left(lines, at_s, key=lambda line: line.at_s)
        selected.update(range(index - 1, index + _LINES_AFTER_STEP))
    # A timeout expires long after the step that caused it, but it prints a message that is new.
    seen: set[str] = set()
    new = []
    for index, line in enumerate(lines):
        message = _NUMBERS.sub("", line.text)
        if message not in seen and line.at_s >= first_fault_s:
            new.append(index)
        seen.add(message)
    selected.update(new[:_NEW_MESSAGES])
    return [line for index, line in enumerate(lines) if index in selected]
