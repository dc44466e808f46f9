"""Formats a scenario's assumptions (input that was ignored, guessed or approximated) for HTML reports."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import replace
from pathlib import PurePath

from multicast_harness._internal.assumptions import MAX_SHOWN, Assumption, AssumptionCode, AssumptionKind
from multicast_harness._internal.engine.runner.folder import SOURCE
from multicast_harness._internal.scenario.file_names import SUFFIXES
from multicast_harness._internal.scenario.profiles.loader import load, names

_GENERIC_REASONS = {
    AssumptionKind.OBSERVED_FAULT: "the state of a node shows a fault",
    AssumptionKind.WARNING: "the scenario may not test what it is meant to test",
    AssumptionKind.NOT_MODELLED: "a setting is not modelled",
    AssumptionKind.STAND_IN: "a simpler mechanism replaces the real one",
    AssumptionKind.GUESS: "a value that the input does not specify was guessed",
    AssumptionKind.VENDOR_DEFAULT: "a switch's factory default has not been verified",
    AssumptionKind.NOT_PARSED: "part of the input was not understood",
}


def anonymized(assumptions: Iterable[Assumption]) -> tuple[Assumption, ...]:
    """Return anonymised assumptions that keep only their kinds, codes and line numbers.

    The original text is removed because it may identify a customer.
    """
    files: dict[str, str] = {}
    return tuple(
        Assumption(
            kind=assumption.kind,
            code=assumption.code,
            file=assumption.file and files.setdefault(assumption.file, f"file-{len(files) + 1}"),
            line=assumption.line,
            reason=_GENERIC_REASONS[assumption.kind],
        )
        for assumption in assumptions
    )


def for_customer(
    assumptions: Iterable[Assumption], shorten: Callable[[str], str] | None = None
) -> tuple[Assumption, ...]:
    """Prepare assumptions for the customer report.

    Directory names are removed, using ``shorten`` if it is given. References to files that the customer does
    not have are also removed. The unverified values of each profile become one assumption that names the
    platform.
    """
    shown = []
    defaults: dict[str, dict[str, str]] = {}
    for assumption in assumptions:
        if assumption.code is AssumptionCode.PROFILE_VALUE:
            topics = defaults.setdefault(assumption.parameter("profile"), {})
            topic, timeout_s = assumption.parameter("behaviour"), assumption.parameter("timeout_s")
            topics[topic] = f" ({timeout_s} s)" if timeout_s else topics.get(topic, "")
        elif assumption.file.endswith((*SUFFIXES, ".topology.yaml", SOURCE)):
            shown.append(replace(assumption, file="", line=0))
        else:
            reason = assumption.reason if shorten is None else shorten(assumption.reason)
            file = PurePath(assumption.file).name if shorten is None else shorten(assumption.file)
            shown.append(replace(assumption, file=file, reason=reason))
    shown += (_platform_assumption(profile, topics) for profile, topics in defaults.items())
    return tuple(dict.fromkeys(shown))


def merge_repeated(assumptions: Iterable[Assumption]) -> tuple[Assumption, ...]:
    """Merge assumptions that have the same file and reason into one assumption with a count."""
    groups: dict[tuple[str, str], list[Assumption]] = {}
    for assumption in assumptions:
        groups.setdefault((assumption.file, assumption.reason), []).append(assumption)
    return tuple(
        replace(first, file=f"{first.location} and {len(rest)} similar".lstrip(), line=0) if rest else first
        for first, *rest in groups.values()
    )


def _platform_assumption(profile: str, topics: dict[str, str]) -> Assumption:
    platform = load(profile).title if profile in names() else profile
    *others, last = (topic + value for topic, value in topics.items())
    listed = f"{', '.join(others)} and {last}" if others else last
    return AssumptionCode.PROFILE_VALUE.assumption(
        file="",
        reason=f"{platform}: we assumed typical behaviour, which we have not confirmed in the vendor's "
        f"documentation, for {listed}",
    )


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
