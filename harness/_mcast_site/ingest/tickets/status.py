"""The status of each line of a ticket."""

from dataclasses import dataclass
from enum import StrEnum


class TicketLineStatus(StrEnum):
    """How a line of a ticket was used. The members are ordered by severity."""

    BLANK = "blank"
    COMMENT = "comment"
    PROSE = "prose"
    OUTPUT = "output"
    BANNER = "banner"
    DEVICE_HEADING = "device-heading"
    CHANGE_HEADING = "change-heading"
    ROLLBACK_HEADING = "rollback-heading"
    SUPERSEDED = "superseded"
    """A command in the rollback section of a ticket, for which a separate rollback was given."""
    NAVIGATION = "navigation"
    READ_ONLY = "read-only"
    SAVE = "save"
    NO_EFFECT = "no-effect"
    """A valid command that leaves the configuration as it is."""
    APPLIED = "applied"
    UNCERTAIN = "uncertain"
    """A line that was used, although the device or the author may interpret it differently."""
    NOT_APPLIED = "not-applied"

    @property
    def is_unverified(self) -> bool:
        """Whether the line prevents the check from passing."""
        return self in {TicketLineStatus.UNCERTAIN, TicketLineStatus.NOT_APPLIED}


@dataclass(frozen=True, slots=True)
class LineOutcome:
    """The status of a line, with the reason if the line is unverified."""

    status: TicketLineStatus
    reason: str = ""

    @property
    def severity(self) -> int:
        """The rank that selects the outcome of a line with commands for several devices."""
        return list(TicketLineStatus).index(self.status)


PENDING = LineOutcome(TicketLineStatus.NOT_APPLIED, "this command was not applied")
"""The outcome of a command until an editor has applied it."""


@dataclass(frozen=True, slots=True, kw_only=True)
class TicketLine:
    """A line of a ticket. ``command_line`` is the first line of the command that it belongs to, or 0."""

    file: str
    line: int
    text: str
    outcome: LineOutcome
    is_rollback: bool = False
    command_line: int = 0
