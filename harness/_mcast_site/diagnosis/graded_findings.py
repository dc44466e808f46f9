"""Findings whose weight depends on the state of the cluster, and their conversion to diagnosis rules."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Iterable, Iterator
from functools import partial

from .fact_index import FactIndex
from .findings import RuleFinding
from .rule_types import DiagnosisRule, Weight, rule
from .topics.hosts.host_paths import ConnectionHealth

Graded = tuple[Weight | None, RuleFinding]
"""A finding and its weight. The weight is None if the state of the cluster refutes the finding."""
Check = Callable[[FactIndex], Iterable[Graded]]


def by_health(
    health: ConnectionHealth, *, unknown: Weight = Weight.POINTS, broken: Weight = Weight.PROVES
) -> Weight | None:
    """Return the weight of a faulty setting for a connection's health, or None if the connection works."""
    return {ConnectionHealth.BROKEN: broken, ConnectionHealth.UNKNOWN: unknown}.get(health)


def graded(check: Check, reason: str, *, needs_proof: bool = False) -> Iterator[DiagnosisRule]:
    """Yield one diagnosis rule for each weight. Only the check's findings with the highest weight count.

    Such a check weighs its own findings, because the same setting is harmless on a link that works and
    decisive on a link that does not. Set ``needs_proof`` if outages, pauses and filters also produce the
    findings below the weight PROVES, which are then ambiguous.
    """

    def evaluate(case: FactIndex) -> list[Graded]:
        return list(check(case))

    def select(weight: Weight, case: FactIndex) -> list[RuleFinding]:
        findings = case.derived(evaluate)
        if weight != max((grade for grade, _ in findings if grade is not None), default=None):
            return []
        return list({finding.text: finding for grade, finding in findings if grade == weight}.values())

    for weight in (Weight.PROVES, Weight.POINTS, Weight.SUGGESTS, Weight.FITS):
        is_ambiguous = needs_proof and weight < Weight.PROVES
        yield rule(weight, partial(select, weight), reason, is_ambiguous=is_ambiguous)


def shell(template: str, *arguments: object) -> str:
    """Fill the ``{}`` fields of a command with arguments from the input, quoted for the shell."""
    return template.format(*(shlex.quote(str(argument)) for argument in arguments))
