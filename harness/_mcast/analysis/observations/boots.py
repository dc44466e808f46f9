"""The records of nodes that boot systemd."""

from dataclasses import dataclass
from enum import StrEnum


class BootErrorKind(StrEnum):
    """The part of a booted system that has failed."""

    UNIT = "unit"
    HOOK = "hook"
    """A command or a setting that has failed without failing its unit."""
    UNFINISHED = "unfinished"
    """A boot or a shutdown that was still waiting for a job."""
    SETTING = "setting"
    """A program has saved a setting that a lab cannot apply at boot."""
    LINK = "link"
    """A program has given corosync a link that the plan lacks, so no expectation checks it."""
    JOURNAL = "journal"
    """The lab could not read the rest of the journal, so it may have missed further errors."""


@dataclass(frozen=True, slots=True, kw_only=True)
class BootRecord:
    """Base class for the records of a node that boots systemd."""

    at_s: float
    host: str


@dataclass(frozen=True, slots=True, kw_only=True)
class JournalLine(BootRecord):
    """A line of a node's journal, without secrets. It is stored only in ``journal-<node>.txt``."""

    text: str


@dataclass(frozen=True, slots=True, kw_only=True)
class BootFinished(BootRecord):
    """systemd has finished all jobs of a boot. ``boot`` counts the boots from 1."""

    boot: int


@dataclass(frozen=True, slots=True, kw_only=True)
class BootError(BootRecord):
    """An error of a ``unit`` during or after the boot with the number ``boot``.

    ``kind`` is the value of a ``BootErrorKind``. ``messages`` are lines of the journal, without secrets.
    """

    boot: int
    kind: str
    unit: str
    messages: tuple[str, ...] = ()

    def describe(self) -> str:
        """Describe the error, and quote its messages."""
        problems = {
            BootErrorKind.UNIT: f"{self.unit} failed on {self.host}",
            BootErrorKind.HOOK: f"{self.unit} reported an error on {self.host}",
            BootErrorKind.UNFINISHED: f"{self.host} was still waiting for {self.unit}",
            BootErrorKind.SETTING: f"{self.host} has booted without a saved setting",
            BootErrorKind.LINK: f"no expectation checks a new corosync link of {self.host}",
            BootErrorKind.JOURNAL: f"the journal of {self.host} is incomplete",
        }
        quotation = f': "{" / ".join(self.messages)}"' if self.messages else ""
        return problems[BootErrorKind(self.kind)] + quotation
