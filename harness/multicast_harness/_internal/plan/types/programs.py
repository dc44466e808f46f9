"""Plan types for user programs and for the timeline operations that control them."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanProgram:
    """A program on one host, with all placeholders replaced. ``line`` is its line in the scenario file.

    ``files`` pairs each path on the host with its source path, which is relative to the scenario file. When a
    plan is stored, secrets are removed from ``argv`` and all values are removed from ``environment``, so the
    program cannot be run from a stored plan.
    """

    name: str
    host: str
    line: int
    argv: tuple[str, ...]
    environment: tuple[tuple[str, str], ...] = ()
    files: tuple[tuple[str, str], ...] = ()
    private: tuple[str, ...] = ()
    autostart: bool = True
    may_exit: bool = False


class ProgramOperation(Enum):
    """The ways in which a timeline step controls a program."""

    START = "start"
    STOP = "stop"
    KILL = "kill"
    PAUSE = "pause"
    RESUME = "resume"


@dataclass(frozen=True, slots=True, kw_only=True)
class ProgramControl:
    """An operation on the program ``name``."""

    name: str
    operation: ProgramOperation


class ProgramCheck(Enum):
    """The kinds of expectation about a program."""

    PRINTS = "prints"
    NEVER_PRINTS = "never_prints"
    EXITS = "exits"
    KEEPS_RUNNING = "keeps_running"
    """The implicit expectation that a program neither exits unexpectedly nor exceeds the output limit."""
