"""Formats a scenario's assumptions (input that was ignored, guessed or approximated) for HTML reports."""

from collections.abc import Callable, Collection, Iterable
from dataclasses import replace
from pathlib import PurePath

from _mcast.assumptions import (
    MAX_SHOWN,
    Assumption,
    AssumptionCode,
    AssumptionKind,
    merge_group,
    ranked_groups,
)
from _mcast.engine.runner.folder import SOURCE
from _mcast.scenario.file_names import SUFFIXES
from _mcast.scenario.profiles.loader import load, names
from _mcast.text import join_names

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


def _platform_assumption(profile: str, topics: dict[str, str]) -> Assumption:
    platform = load(profile).title if profile in names() else profile
    listed = join_names([topic + value for topic, value in topics.items()])
    return AssumptionCode.PROFILE_VALUE.assumption(
        file="",
        reason=f"{platform}: we assumed typical behaviour, which we have not confirmed in the vendor's "
        f"documentation, for {listed}",
    )


def split_by_importance(
    assumptions: Iterable[Assumption], nodes: Collection[str] = ()
) -> tuple[list[Assumption], list[Assumption]]:
    """Return one entry for each of the first ``ranked_groups``, and the assumptions that these omit."""
    groups = ranked_groups(assumptions, nodes=nodes)
    rest = []
    for position, group in enumerate(groups):
        rest += group[1:] if position < MAX_SHOWN else group
    return [merge_group(group) for group in groups[:MAX_SHOWN]], rest
