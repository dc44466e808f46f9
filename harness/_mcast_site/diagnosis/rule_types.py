"""The types that define a diagnosis rule."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from enum import IntEnum

from .cause_types import KnownCause
from .fact_index import FactIndex
from .findings import RuleFinding

Find = Callable[[FactIndex], RuleFinding | Iterable[RuleFinding | None] | None]
"""A function that checks the facts, and returns None, one finding, or one finding per affected site."""


class Weight(IntEnum):
    """The amount that a diagnostic finding adds to the score of a possible fault cause."""

    PROVES = 6
    """The weight of a finding that shows the cause of a multicast fault directly.

    Examples are a firewall rule that drops the traffic, or two conflicting settings.
    """
    POINTS = 3
    """The weight of a finding that is typical of the suspected cause and of few other causes."""
    SUGGESTS = 2
    """The weight of a finding that the suspected cause would produce, but that several other causes would
    also produce.
    """
    FITS = 1
    """The weight of a finding that is merely consistent with the suspected cause."""
    AGAINST = -2
    """The weight of a finding that the suspected cause alone does not explain."""
    RULES_OUT = -12
    """The weight of a finding that rules out the suspected cause."""


@dataclass(frozen=True, slots=True, kw_only=True)
class DiagnosisRule:
    """A check whose finding is evidence for or against one cause of a multicast fault.

    ``reason`` explains why the finding is relevant. If ``is_ambiguous`` is True, other faults produce
    the same finding, so it raises the rank of the cause but cannot make the cause probable.
    """

    weight: Weight
    find: Find
    reason: str
    is_ambiguous: bool = False


@dataclass(frozen=True, slots=True)
class CauseDefinition:
    """A cause and the rules that provide evidence for and against it."""

    kind: KnownCause
    rules: tuple[DiagnosisRule, ...]


def rule(weight: Weight, find: Find, reason: str, *, is_ambiguous: bool = False) -> DiagnosisRule:
    """Return a rule to pass to ``define``."""
    return DiagnosisRule(weight=weight, find=find, reason=reason, is_ambiguous=is_ambiguous)


def define(kind: KnownCause, *rules: DiagnosisRule) -> CauseDefinition:
    """Define a cause and its rules. A report lists the evidence in the order of the rules."""
    return CauseDefinition(kind, rules)
