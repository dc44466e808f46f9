"""The user's own programs in a plan, and the timeline operations on them."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanProgram:
    """A program on one host, with all placeholders replaced. ``line`` is its line in the scenario file.

    ``files`` pairs each path on the host with its source, which is relative to the scenario file. A stored
    plan has no secrets in ``argv`` and no values in ``environment``, so it cannot be run again.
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
