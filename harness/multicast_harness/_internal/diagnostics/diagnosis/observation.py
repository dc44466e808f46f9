"""The base class of all facts, and the location of a fact in the input."""

from __future__ import annotations

from abc import ABC, abstractmethod
from dataclasses import dataclass
from typing import ClassVar


@dataclass(frozen=True, slots=True, kw_only=True)
class Place:
    """The location of a line in an input file. Line numbers start at 1.

    ``verified`` is False if no documentation of the line's format was found.
    """

    source: str
    line: int
    verified: bool = True

    def __str__(self) -> str:
        return f"{self.source}:{self.line}" if self.source else f"line {self.line}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Observation:
    """A fact about the host or switch ``where``, parsed from the input line ``at``."""

    where: str = ""
    at: Place | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class DescribedFact(Observation, ABC):
    """The base class of facts that describe and classify themselves, so that no registry has to list them.

    ``subject`` is the topic that the diagnosis lists as checked. It is empty for background information.
    """

    subject: ClassVar[str] = ""

    @abstractmethod
    def describe(self) -> str:
        """Describe the fact briefly, omitting the host or switch that it concerns."""

    @property
    def is_abnormal(self) -> bool:
        """Whether the fact is reported as unexplained unless a diagnosed cause cites it."""
        return False

    @property
    def is_symptom(self) -> bool:
        """Whether the fact shows that the cluster's traffic was affected."""
        return False
