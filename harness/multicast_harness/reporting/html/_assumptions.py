"""Formats a scenario's assumptions (input that was ignored, guessed or approximated) for HTML reports."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from pathlib import PurePath

from multicast_harness.assumptions import MAX_SHOWN, Assumption, AssumptionKind

_GENERIC_REASONS = {
    AssumptionKind.NOT_MODELLED: "a setting is not modelled",
    AssumptionKind.STAND_IN: "a simpler mechanism replaces the real one",
    AssumptionKind.GUESS: "a value that the input does not specify was guessed",
    AssumptionKind.VENDOR_DEFAULT: "a switch's factory default has not been verified",
    AssumptionKind.NOT_PARSED: "part of the input was not understood",
}


def anonymized(assumptions: Iterable[Assumption]) -> tuple[Assumption, ...]:
    """Return anonymised assumptions that keep only their kinds and line numbers.

    The original text is removed because it may identify a customer.
    """
    files: dict[str, str] = {}
    return tuple(
        Assumption(
            kind=assumption.kind,
            file=assumption.file and files.setdefault(assumption.file, f"file-{len(files) + 1}"),
            line=assumption.line,
            reason=_GENERIC_REASONS[assumption.kind],
        )
        for assumption in assumptions
    )


def for_customer(assumptions: Iterable[Assumption]) -> tuple[Assumption, ...]:
    """Prepare assumptions for the customer report.

    Directory names are removed, as are references to files that the customer does not have.
    """

    def shown(assumption: Assumption) -> Assumption:
        if assumption.kind is AssumptionKind.VENDOR_DEFAULT:
            return replace(assumption, file="", line=0, text="")
        if assumption.file.endswith((".scenario.yaml", ".topology.yaml")):
            return replace(assumption, file="", line=0)
        return replace(assumption, file=PurePath(assumption.file).name)

    return tuple(dict.fromkeys(map(shown, assumptions)))


def split_by_importance(assumptions: Iterable[Assumption]) -> tuple[list[Assumption], list[Assumption]]:
    """Split assumptions into a short list of the most significant assumptions and a list of the rest.

    The assumptions in the short list have distinct reasons and are ordered by significance.
    """
    order = list(AssumptionKind)
    first: dict[str, Assumption] = {}
    rest = []
    for assumption in sorted(assumptions, key=lambda assumption: order.index(assumption.kind)):
        if assumption.reason in first or len(first) == MAX_SHOWN:
            rest.append(assumption)
        else:
            first[assumption.reason] = assumption
    return list(first.values()), rest
