"""A test's handle for one of its programs."""

from __future__ import annotations

import re
import signal
from dataclasses import dataclass, replace
from itertools import chain

from multicast_harness._internal.analysis.observations.model import ProgramOutput
from multicast_harness._internal.analysis.observations.program_log import (
    Execution,
    find_output,
    format_output,
    format_status,
)
from multicast_harness._internal.engine.common.programs import Advance, SignalProgram, StartProgram
from multicast_harness._internal.workflows.testing.session import LabFailure, Session


@dataclass(frozen=True, slots=True, kw_only=True)
class OutputLine:
    """A line that a program printed, with its timestamp in seconds of lab time."""

    at: float
    text: str


class Program:
    """A program that ``Node.start`` has started. Its standard output and error form one list of lines."""

    def __init__(self, session: Session, execution: Execution) -> None:
        self.name = execution.started.program
        self.node = execution.started.host
        self._session = session
        self._execution = execution
        self._executions = [execution]
        """All executions of the program, which a fault schedule can restart."""
        self._next_line = 0
        self._next_column = 0
        """The offset at which the search resumes in a partial line that has already matched."""

    def __repr__(self) -> str:
        return f"<Program {self}>"

    def __str__(self) -> str:
        return f"{self.name} on {self.node}"

    @property
    def returncode(self) -> int | None:
        """The exit status, the negated signal number, or None if the program is still running."""
        self._session.now()
        exited = self._execution.exited
        return None if exited is None else exited.status

    def wait_for(self, pattern: str, *, within: float) -> OutputLine:
        """Run the lab until the program prints a line that contains a match of a regular expression.

        The search starts after the line that the previous call returned, so it includes earlier output.
        Raises LabFailure if no line matches within the given number of seconds.
        """
        __tracebackhide__ = True
        compiled = re.compile(pattern)
        lines = self._execution.lines
        index = self._next_line

        def find() -> bool:
            nonlocal index
            while index < len(lines):
                column = self._next_column if index == self._next_line else 0
                is_new = not column or len(lines[index].text) > column
                if is_new and compiled.search(lines[index].text[column:]):
                    return True
                if lines[index].partial:
                    break
                index += 1
            return False

        wake_up = Advance(duration_s=0, program=self.name, host=self.node, pattern=pattern)
        if self._next_column:  # the lab matches whole lines, so it must stop at every line
            wake_up = replace(wake_up, pattern="")
        self._session.advance(within, lambda: find() or self._execution.exited is not None, wake_up)
        if not find():
            self._session.flush()
        if not find():
            self._session.raise_problems()
            raise LabFailure(self._describe_missing(pattern, within))
        line = lines[index]
        self._next_line, self._next_column = (index, len(line.text)) if line.partial else (index + 1, 0)
        return OutputLine(at=line.at_s, text=line.text)

    def never_prints(self, pattern: str, *, within: float, since: float = 0) -> None:
        """Run the lab for ``within`` seconds, and check that no line matches a regular expression.

        The check includes earlier output from the time ``since``. Raises LabFailure at the first match. It is
        also raised if the program could not have printed the line, because it had exited before ``since``,
        or has exited with a status other than 0 although ``within`` is positive.
        """
        __tracebackhide__ = True

        def find() -> ProgramOutput | None:
            return next(find_output(self._executions, pattern, since), None)

        wake_up = Advance(duration_s=0, program=self.name, host=self.node, pattern=pattern)
        self._session.advance(within, lambda: find() is not None, wake_up)
        self._session.flush()
        if (line := find()) is not None:
            text = format_output(line.text)
            raise LabFailure(f'{self} printed "{text}" at {line.at_s:.3f} s, which matches {pattern!r}')
        self._session.raise_problems()
        if not since <= self._session.at_s:
            raise ValueError(f"since={since!r} is after the end of the check; specify an earlier time")
        exited = self._execution.exited
        if exited is not None and (exited.at_s <= since or (within > 0 and exited.status != 0)):
            raise LabFailure(
                f"{self} exited with {format_status(exited.status)} at {exited.at_s:.3f} s, "
                f"so it did not run for the whole check of {pattern!r}"
            )

    def lines(self, pattern: str = "", *, since: float = 0) -> list[OutputLine]:
        """Return the lines printed at or after ``since`` that contain a match of a regular expression."""
        self._session.flush()
        compiled = re.compile(pattern)
        lines = chain.from_iterable(execution.lines for execution in self._executions)
        found = (line for line in lines if line.at_s >= since and compiled.search(line.text))
        return [OutputLine(at=line.at_s, text=line.text) for line in found]

    def wait(self, *, within: float) -> int:
        """Run the lab until the program exits, and return its status. Raises LabFailure on a timeout."""
        __tracebackhide__ = True
        self._session.advance(within, lambda: self._execution.exited is not None)
        if (exited := self._execution.exited) is None:
            raise LabFailure(f"{self} did not exit within {within:g} s")
        self._session.excuse(self._execution)
        self._session.raise_problems()
        return exited.status

    def signal(self, number: int) -> None:
        """Send a signal to the program's process group.

        An exit is expected after SIGTERM, SIGKILL, SIGINT, SIGQUIT or SIGABRT. Raises LabFailure if a program
        has exited unexpectedly.
        """
        __tracebackhide__ = True
        if number not in signal.valid_signals():
            raise ValueError(f"invalid signal number {number!r}")
        if self._execution.exited is None:
            self._session.request(SignalProgram(program=self.name, host=self.node, number=int(number)))
        self._session.raise_problems()

    def stop(self, *, within: float = 10) -> int:
        """Send SIGTERM, wait until the program exits, and return its status."""
        __tracebackhide__ = True
        self.signal(signal.SIGTERM)
        return self.wait(within=within)

    def kill(self) -> None:
        """Send SIGKILL and wait until the program is gone."""
        __tracebackhide__ = True
        self.signal(signal.SIGKILL)
        self.wait(within=10)

    def pause(self) -> None:
        """Suspend the program with SIGSTOP, while the rest of the lab keeps running."""
        self.signal(signal.SIGSTOP)

    def resume(self) -> None:
        """Resume a paused program."""
        self.signal(signal.SIGCONT)

    def _restart(self, request: StartProgram) -> None:
        """Start a killed program again, as a service manager would. Its files keep their current contents."""
        __tracebackhide__ = True
        self.wait(within=10)
        self._session.request(replace(request, files={}, private=()))
        self._execution = self._session.programs.latest(self.name, self.node)
        self._executions.append(self._execution)
        self._next_line = self._next_column = 0

    def _describe_missing(self, pattern: str, within: float) -> str:
        if (exited := self._execution.exited) is not None:
            return f"{self} exited with {format_status(exited.status)} before it printed {pattern!r}"
        return f"{self} did not print {pattern!r} within {within:g} s; the time is {self._session.at_s:.3f} s"
