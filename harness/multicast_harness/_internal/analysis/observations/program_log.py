"""The output and exit statuses of the user programs in a run."""

from __future__ import annotations

import signal
from dataclasses import dataclass, field

from multicast_harness._internal.analysis.observations.model import (
    ProgramExited,
    ProgramOutput,
    ProgramRecord,
    ProgramStarted,
)
from multicast_harness._internal.terminal import replace_unprintable, strip_sequences

_WIDTH = 200


@dataclass(slots=True, kw_only=True)
class Execution:
    """One execution of a program on a node."""

    started: ProgramStarted
    output: list[ProgramOutput] = field(default_factory=list)
    """All output records. A line that was printed in several parts has one record for each part."""
    lines: list[ProgramOutput] = field(default_factory=list)
    """The latest record of each line."""
    exited: ProgramExited | None = None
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
        self._latest: dict[tuple[str, str], Execution] = {}

    def add(self, record: ProgramRecord) -> None:
        """Add a record. A record of a program that never started is ignored."""
        key = record.program, record.host
        if isinstance(record, ProgramStarted):
            self._latest[key] = Execution(started=record)
            self.executions.append(self._latest[key])
        elif (execution := self._latest.get(key)) is None:
            return
        elif isinstance(record, ProgramOutput):
            execution.add(record)
        elif isinstance(record, ProgramExited):
            execution.exited = record

    def latest(self, program: str, host: str) -> Execution:
        """Return the most recent execution of a program on a node. Raises KeyError if there is none."""
        return self._latest[program, host]


def format_output(line: str) -> str:
    """Truncate a line of output for a report, and remove control characters and secrets from it."""
    from multicast_harness._internal.secrets import redact  # noqa: PLC0415  slow to import

    # Secrets are removed first, because a truncated secret is no longer recognisable.
    text = redact(replace_unprintable(strip_sequences(line)))
    return text if len(text) <= _WIDTH else f"{text[:_WIDTH]}..."


def format_status(status: int) -> str:
    """Format an exit status, such as ``status 3`` or ``signal SIGSEGV``."""
    if status >= 0:
        return f"status {status}"
    try:
        return f"signal {signal.Signals(-status).name}"
    except ValueError:
        return f"signal {-status}"
