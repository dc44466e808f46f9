"""The output and exit statuses of the user programs in a run."""

import math
import re
import signal
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field

from _mcast.terminal import replace_unprintable, strip_sequences
from _mcast.text import count, mentions
lazy from _mcast.secrets import hide_known_secrets, redact
from .model import StepExecuted
from .phrases import format_time
from .program_records import (
    LogRead,
    ProgramExited,
    ProgramOutput,
    ProgramRecord,
    ProgramStarted,
    SignalIncomplete,
)

_WIDTH = 200
_LAST_LINES = 8
_MAX_LOGS = 12
_MAX_PROGRAMS = 12
_MAX_STEPS = 20


@dataclass(slots=True, kw_only=True)
class Execution:
    """One execution of a program on a node."""

    started: ProgramStarted
    output: list[ProgramOutput] = field(default_factory=list)
    """All output records. A line that was printed in several parts has one record for each part."""
    lines: list[ProgramOutput] = field(default_factory=list)
    """The latest record of each line."""
    exited: ProgramExited | None = None
    logs: dict[str, LogRead] = field(default_factory=dict)
    """The latest record of each log file. All executions of a program on a node share this mapping."""
    _unfinished: dict[bool, int] = field(default_factory=dict)

    def add(self, record: ProgramOutput) -> None:
        """Add a line, or replace the partial line that the record continues."""
        self.output.append(record)
        index = self._unfinished.pop(record.stderr, len(self.lines))
        self.lines[index : index + 1] = [record]
        if record.partial:
            self._unfinished[record.stderr] = index


class ProgramLog:
    """The executions of all user programs, in the order in which they started."""

    def __init__(self) -> None:
        self.executions: list[Execution] = []
        self.incomplete_signals: list[SignalIncomplete] = []
        self._latest: dict[tuple[str, str], Execution] = {}

    def add(self, record: ProgramRecord) -> None:
        """Add a record. A record of a program that never started is ignored."""
        key = record.program, record.host
        if isinstance(record, ProgramStarted):
            logs = self._latest[key].logs if key in self._latest else {}
            self._latest[key] = Execution(started=record, logs=logs)
            self.executions.append(self._latest[key])
        elif (execution := self._latest.get(key)) is None:
            return
        elif isinstance(record, ProgramOutput):
            execution.add(record)
        elif isinstance(record, ProgramExited):
            execution.exited = record
        elif isinstance(record, LogRead):
            execution.logs.pop(record.pattern, None)  # the pattern may have had no match earlier
            execution.logs[record.path] = record
        elif isinstance(record, SignalIncomplete):
            self.incomplete_signals.append(record)

    def started_on(self, host: str, until_s: float) -> tuple[str, ...]:
        """Return the programs that a host has started so far, and that may therefore have changed its state.

        Programs that have exited count too, because their changes and their child processes can remain.
        """
        starts = (run.started for run in self.executions)
        return tuple(dict.fromkeys(one.program for one in starts if one.host == host and one.at_s <= until_s))

    def mentioning(self, words: frozenset[str]) -> Iterator[ProgramStarted]:
        """Yield the programs whose command line has one of some words, also in a path or a shell script."""
        for run in self.executions:
            if mentions(run.started.command, words):
                yield run.started

    def latest(self, program: str, host: str) -> Execution:
        """Return the most recent execution of a program on a node. Raises KeyError if there is none."""
        return self._latest[program, host]


def find_output(
    executions: Sequence[Execution], pattern: str, from_s: float, until_s: float = math.inf
) -> Iterator[ProgramOutput]:
    """Yield the output in a time window that contains a match of a regular expression."""
    compiled = re.compile(pattern)
    for execution in executions:
        for line in execution.output:
            if from_s <= line.at_s <= until_s and bool(compiled.search(line.text)) != (
                pattern in line.inverted
            ):
                yield line


def describe_activity(
    executions: Sequence[Execution], steps: Sequence[StepExecuted], focus: Collection[ProgramOutput] = ()
) -> Iterator[str]:
    """Yield the last output of each execution, the logs and the last steps, for the report of a failure.

    The lines in ``focus`` are shown with their context, even if they are not among the last lines.
    """
    # If there are too many executions, those that are running or have crashed matter most, then the latest.
    ranked = sorted(_without_repetitions(executions), key=_matters)
    shown = {id(run) for run in ranked[-_MAX_PROGRAMS:]}
    if omitted := len(executions) - len(shown):
        yield f"({count(omitted, 'earlier command')} omitted)"
    for execution in executions:
        if id(execution) in shown:
            yield from _describe_execution(execution, focus)
    yield from describe_logs(executions)
    if steps:
        yield "steps:"
    if len(steps) > _MAX_STEPS:
        yield f"  ({count(len(steps) - _MAX_STEPS, 'earlier step')} omitted)"
    yield from (_timed(step.at_s, step.text) for step in steps[-_MAX_STEPS:])


def describe_logs(executions: Sequence[Execution]) -> Iterator[str]:
    """Yield the last lines of the log files of some executions, and the patterns without a match."""
    logs: dict[tuple[str, str], LogRead] = {}
    for execution in sorted(executions, key=lambda run: not (run.exited and run.exited.problem)):
        logs |= {(log.host, log.path): log for log in execution.logs.values()}
    for number, log in enumerate(logs.values()):
        title = f"log {format_output(log.path)} on {log.host}:"
        if log.problem or not log.text:
            yield f"{title} {log.problem or 'empty'}"
        elif number >= _MAX_LOGS:
            yield f"{title} see the run folder"
        else:
            yield title
            yield from (f"  {format_output(line)}" for line in last_lines(log.text))


def last_lines(text: str) -> list[str]:
    """Return the lines of a log that a report shows."""
    return text.rstrip().splitlines()[-_LAST_LINES:]


def _matters(run: Execution) -> bool:
    return run.exited is None or bool(run.exited.problem)


def _without_repetitions(executions: Sequence[Execution]) -> list[Execution]:
    """Return the executions without the finished commands that a test has run again, as when it polls."""
    last = {(run.started.host, run.started.command): run.started.program for run in executions}
    # A program that a scenario restarts keeps its name, whereas each command of a test has a new one.
    return [
        run
        for run in executions
        if _matters(run) or run.started.program == last[run.started.host, run.started.command]
    ]


def _describe_execution(execution: Execution, focus: Collection[ProgramOutput]) -> Iterator[str]:
    started, exited, lines = execution.started, execution.exited, execution.lines
    state = "running" if exited is None else f"exited with {format_status(exited.status)}"
    command = replace_unprintable(hide_known_secrets(started.command))
    yield f"{started.program} on {started.host} ({state}): {command}"
    if not lines:
        yield "  no output"
    last = max(len(lines) - _LAST_LINES, 0)
    if (index := next((index for index in range(last) if lines[index] in focus), None)) is not None:
        first, end = max(index - _LAST_LINES // 2, 0), min(index + _LAST_LINES // 2, last)
        yield from (_timed(line.at_s, format_output(line.text)) for line in lines[first:end])
        if end < last:
            yield f"  ({count(last - end, 'line')} omitted)"
    yield from (_timed(line.at_s, format_output(line.text)) for line in lines[last:])


def _timed(at_s: float, text: str) -> str:
    return f"  {format_time(at_s):>10}  {text}"


def format_output(line: str) -> str:
    """Truncate a line of output for a report, and remove control characters and secrets from it."""
    # Secrets are removed first, because a truncated secret is no longer recognisable.
    text = hide_known_secrets(strip_sequences(line), is_fragment=True)
    text = redact(replace_unprintable(text), has_comments=False)
    return text if len(text) <= _WIDTH else f"{text[:_WIDTH]}..."


def format_status(status: int) -> str:
    """Format an exit status, such as ``status 3`` or ``signal SIGSEGV``."""
    if status >= 0:
        return f"status {status}"
    try:
        return f"signal {signal.Signals(-status).name}"
    except ValueError:
        return f"signal {-status}"
