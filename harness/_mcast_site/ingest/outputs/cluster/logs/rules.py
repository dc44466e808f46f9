"""Data types for the rules that classify log messages."""

import re
from dataclasses import dataclass
from enum import Enum, auto
from functools import cached_property
from typing import NamedTuple

from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.procedures import Procedure

BANNER = "banner"
"""The detail of corosync's first message, which both a start and a configuration test log."""
ALARM_WORDS = (
    "error",
    "fail",
    "fatal",
    "fault",
    "warning",
    "unable to",
    "cannot",
    "can't",
    "cant ",
    "could not",
    "couldn't",
    "timeout",
    "timed out",
    "time out",
    "stuck",
    "invalid",
    "unexpected",
    "died",
    "bug:",
)
ALARM = rf"(?i:(?<![a-z_])(?:{'|'.join(ALARM_WORDS)})(?!over|safe|[ _]over))"
"""Matches the words that mark a warning or an error in a log that shows no severity."""


class Handling(Enum):
    """The category of a log message that does not produce an event of its own."""

    __hash__ = object.__hash__  # Members are singletons, and Enum's own hash function is slow.

    ROUTINE = auto()
    """The message reports normal operation, or repeats what another message reports."""
    MEMBERS = auto()
    """The message lists the members after a membership change."""
    NEXT_MEMBERS = auto()
    """The message lists the members before corosync announces the new membership."""
    DISCARDED = auto()
    """The message reports a discarded VRRP packet. It is unexplained unless its reason was logged."""
    UNEXPLAINED = auto()
    """The message may report a problem that no rule explains."""
    UNRELATED = auto()
    """The message does not concern the cluster's communication."""


class Step(NamedTuple):
    """The start or completion of a procedure."""

    procedure: Procedure
    target: str
    is_start: bool
    members: frozenset[str] = frozenset()


class Message(NamedTuple):
    """The classification of a log message, and the fields extracted from the message.

    ``name`` is the value of an event kind, which is faster to look up than the enum member.
    """

    meaning: EventKind | Handling
    name: str = ""
    is_merged: bool = False
    peer: str = ""
    link: int | None = None
    interface: str = ""
    detail: str = ""
    members: tuple[str, ...] | None = None
    joined: tuple[str, ...] = ()
    left: tuple[str, ...] = ()
    steps: tuple[Step, ...] = ()


type Entry = tuple[Message, int, str, float | None, int]
"""A classified log line: the message, the line number, the text, the time and the number of repetitions."""


@dataclass(frozen=True, kw_only=True)
class MessageRule:
    """A pattern for the start of a log message, and the classification of matching messages.

    The groups ``peer``, ``link``, ``interface``, ``members``, ``joined`` and ``left`` supply the fields of an
    event. ``detail`` is a format string that can refer to any group.
    """

    expression: str | re.Pattern[str]
    meaning: EventKind | Handling
    detail: str = ""

    @cached_property
    def pattern(self) -> re.Pattern[str]:
        """The compiled expression. Most inputs contain messages of only a few programs."""
        return re.compile(self.expression)


def rule(
    meaning: EventKind | Handling, *patterns: str | re.Pattern[str], detail: str = ""
) -> tuple[MessageRule, ...]:
    """Return one rule for each pattern, all with the same classification."""
    return tuple(MessageRule(expression=text, meaning=meaning, detail=detail) for text in patterns)


def routine(*patterns: str) -> tuple[MessageRule, ...]:
    """Return a rule for messages that report normal operation."""
    return rule(Handling.ROUTINE, "|".join(f"(?:{pattern})" for pattern in patterns))


def warning(source: str, *patterns: str) -> tuple[MessageRule, ...]:
    """Return rules for warnings and errors of ``source`` that also occur with a healthy network."""
    return rule(EventKind.WARNING, *patterns, detail=source)
