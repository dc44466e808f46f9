"""A summary of everything that a device logged, including the messages that no rule evaluates.

The summary is not a fact: it neither shows a fault nor counts as recognised input.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import IntEnum
from typing import NamedTuple

from .logs import LogEvent


class Severity(IntEnum):
    """How strongly the wording of a message suggests a problem."""

    ROUTINE = 0
    """The message is known to report normal operation."""
    NEUTRAL = 1
    CHANGE = 2
    """The message reports a change of state, such as a stopped unit."""
    WARNING = 3
    ERROR = 4


class Occurrence(NamedTuple):
    """The number of a log line, and its time if it has a date."""

    line: int
    time_s: float | None


@dataclass(frozen=True, slots=True, kw_only=True)
class MessageTemplate:
    """The messages of a program that differ only in their numbers and identifiers.

    A burst of such messages counts as one occurrence. ``occurrences`` holds the first and the last few of the
    ``count`` occurrences. The count of a very frequent message is a lower bound.
    """

    program: str
    text: str
    severity: Severity
    count: int
    occurrences: tuple[Occurrence, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class LogContext:
    """The message templates and the activities of one device in the input ``source``.

    ``activities`` are the actions of network managers, backups and migrations, in chronological order. The
    times and the remaining fields have the same meaning as in a ``NodeLog``.
    """

    host: str
    source: str
    templates: tuple[MessageTemplate, ...]
    activities: tuple[LogEvent, ...]
    first_s: float | None
    line_count: int
    utc_offset_s: int | None
    has_year: bool
    is_whole: bool
    wrapped: Mapping[int, int] = field(default_factory=dict)
    """The last line of each message that a mail program wrapped, by the first line."""
