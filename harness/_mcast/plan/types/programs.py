"""Plan types for user programs and for the timeline operations that control them."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum

from .optional import optional

_QUOTED = r"""'[^']*'|"[^"]*\""""
PLACEHOLDER_OPTION = re.compile(rf"\s+(format|join)=({_QUOTED})")
PLACEHOLDER = re.compile(
    r"\$\{mcast:(?![-=?+]|\d+[:}])"
    rf"(?:(?P<selection>[\w.-]+)(?P<options>(?:{PLACEHOLDER_OPTION.pattern})*)\s*\}})?"
)
"""Matches a placeholder, or only its start if the rest is invalid.

Shell expressions with a variable of the same name, such as ``${mcast:-default}``, do not match.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanProgram:
    """A program on one host, with all placeholders replaced. ``line`` is its line in the scenario file.

    ``files`` pairs each path on the host with its source path, which is relative to the scenario file. When a
    plan is stored, secrets are removed from ``argv`` and all values are removed from ``environment``, so the
    program cannot be run from a stored plan. An empty ``argv`` selects the command of the host's image.
    """

    name: str
    host: str
    line: int
    argv: tuple[str, ...]
    replaces_cmd: bool = optional(False)
    """Whether ``argv`` contains only the arguments for the entry point of the host's image."""
    environment: tuple[tuple[str, str], ...] = ()
    files: tuple[tuple[str, str], ...] = ()
    private: tuple[str, ...] = ()
    autostart: bool = True
    may_exit: bool = False
    user: str = optional("")
    cwd: str = optional("")
    logs: tuple[str, ...] = optional(())
    substitutions: tuple[tuple[str, str], ...] = optional(())
    """The placeholders in the source files, each with its value. They are not stored."""

    def fill_file(self, content: bytes) -> bytes:
        """Replace the placeholders in a source file. Raises KeyError if the plan lacks a placeholder."""
        if not (text := text_of(content)):
            return content
        return substitute(text, dict(self.substitutions)).encode(errors="surrogateescape")


def text_of(content: bytes) -> str:
    """Decode a file without losing any bytes. Return an empty string for a binary file, which has a NUL."""
    return "" if b"\0" in content else content.decode(errors="surrogateescape")


def substitute(text: str, values: Mapping[str, str]) -> str:
    """Replace each placeholder in a text. Raises KeyError if it has no value."""
    return PLACEHOLDER.sub(lambda match: values[match[0]], text)


class ProgramOperation(Enum):
    """The ways in which a timeline step controls a program."""

    START = "start"
    STOP = "stop"
    KILL = "kill"
    PAUSE = "pause"
    RESUME = "resume"
    RESTART = "restart"
    SIGNAL = "signal"


ENDING_SIGNALS = ("TERM", "KILL", "INT", "QUIT", "ABRT")
"""The signals after which a program is expected to exit."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ProgramControl:
    """An operation on the program ``name``."""

    name: str
    operation: ProgramOperation
    signal: str = optional("")
    """The signal of the operation SIGNAL, such as ``HUP``."""

    @property
    def ends_program(self) -> bool:
        """Whether the program is expected to exit."""
        ending = ProgramOperation.STOP, ProgramOperation.KILL, ProgramOperation.RESTART
        return self.operation in ending or self.signal in ENDING_SIGNALS


class ProgramCheck(Enum):
    """The kinds of expectation about a program."""

    PRINTS = "prints"
    NEVER_PRINTS = "never_prints"
    EXITS = "exits"
    KEEPS_RUNNING = "keeps_running"
    """The implicit expectation that a program neither exits unexpectedly nor exceeds the output limit."""
