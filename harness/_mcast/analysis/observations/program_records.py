"""The records of user programs: their start, their output, their logs and their exit."""

from dataclasses import dataclass

MAX_LINE_LENGTH = 1 << 16
"""The number of characters after which a line without a newline is split on a terminal."""
OUTPUT_LIMIT_EXCEEDED = "exceeded the output limit"
KILLED_BY_RESET = "was killed by a reset of its node"
KILLED_WITH_PROCESS_1 = "was killed by the exit of its node's process 1"


@dataclass(frozen=True, slots=True, kw_only=True)
class ProgramRecord:
    """Base class for the records of a user program on one host."""

    at_s: float
    program: str
    host: str


@dataclass(frozen=True, slots=True, kw_only=True)
class ProgramStarted(ProgramRecord):
    """A user program was started. Secrets have been removed from ``command``."""

    command: str


@dataclass(frozen=True, slots=True, kw_only=True)
class ProgramOutput(ProgramRecord):
    """A line of output from a user program.

    A ``partial`` line has no newline yet. The next record of the same stream repeats and continues its text.
    ``stderr`` is set only if the program's two output streams are separate. In a stored record, secrets are
    hidden, and ``inverted`` lists the expectations' patterns that had the opposite result on the real text.
    """

    text: str
    partial: bool = False
    stderr: bool = False
    inverted: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class LogRead(ProgramRecord):
    """The lab read the end of the log file ``path``, which matches ``pattern``, or ``problem`` states why it
    could not.

    A stored record has only the last lines of the text. The run folder has the rest in a separate file. A
    later record of the same file replaces this one.
    """

    pattern: str
    path: str = ""
    text: str = ""
    problem: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class SignalIncomplete(ProgramRecord):
    """A user program was killed or paused, but the lab could not identify all of its descendants."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ProgramExited(ProgramRecord):
    """A user program exited. If it was killed by a signal, ``status`` is the negated signal number.

    ``problem`` is empty if the exit was requested or permitted.
    """

    status: int
    problem: str = ""

    @property
    def exceeded_limit(self) -> bool:
        """Whether the lab killed the program because it printed too much."""
        return self.problem.startswith(OUTPUT_LIMIT_EXCEEDED)
