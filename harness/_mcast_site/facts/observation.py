"""The base class of all facts, and the location of a fact in the input."""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Mapping
from dataclasses import dataclass
from typing import ClassVar


@dataclass(frozen=True, slots=True, kw_only=True)
class Place:
    """The location of a line in an input file. Line numbers start at 1."""

    source: str
    line: int

    def __str__(self) -> str:
        return f"{self.source}:{self.line}" if self.source else f"line {self.line}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Fact:
    """A fact about the host or switch ``where``, parsed from the input line ``at``.

    Each type of fact describes and classifies itself, so that no registry has to list it. The class does
    not derive from ABC, whose ``isinstance`` is several times slower. mypy enforces the abstract method.
    """

    subject: ClassVar[str] = ""
    """The topic that the diagnosis lists as checked. It is empty for background information."""
    open_subject: ClassVar[str] = ""
    """The topic that the diagnosis lists as not checked, because the fact is only background information."""
    unevaluated: ClassVar[Mapping[str, str]] = {}
    """Maps each field that no rule reads to a topic, which is listed as not checked if the field is set."""
    is_always_abnormal: ClassVar[bool] = False

    where: str = ""
    at: Place | None = None

    @abstractmethod
    def describe(self) -> str:
        """Describe the fact briefly, omitting the host or switch that it concerns."""

    @property
    def is_abnormal(self) -> bool:
        """Whether the fact is reported as unexplained unless a diagnosed cause cites it."""
        return self.is_always_abnormal

    @property
    def is_symptom(self) -> bool:
        """Whether the fact shows that the cluster's traffic was affected."""
        return False
