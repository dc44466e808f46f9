"""Scoring of the known causes against the rules, and a one-sentence summary of the result."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from multicast_harness.diagnostics.diagnosis._gaps import Gap
from multicast_harness.diagnostics.diagnosis._review import review
from multicast_harness.diagnostics.diagnosis.causes import KINDS, Cause, Evidence, KnownCause
from multicast_harness.diagnostics.diagnosis.fact_index import Complaint
from multicast_harness.diagnostics.diagnosis.facts import Fact, HostFilter, ProbeFigures
from multicast_harness.diagnostics.diagnosis.findings import names
from multicast_harness.diagnostics.diagnosis.firewalls import drops
from multicast_harness.diagnostics.diagnosis.rules import RULES, Weight
from multicast_harness.diagnostics.diagnosis.switch_findings import nobody_snoops

_NO_FAULT = "no fault found"
_NO_FIGURES = f"{_NO_FAULT}; add the output of omping to check for multicast loss"

_FLOODS = f"{_NO_FAULT}; snooping is disabled, so multicast is flooded to every port"


def diagnose(facts: Iterable[Fact]) -> tuple[Cause, ...]:
    """Return the causes with a positive score, best first. Ties keep the order of KINDS."""
    case = Complaint(facts)
    causes = [cause for kind in KINDS if (cause := _weighed(kind, case)) is not None]
    return tuple(sorted(causes, key=lambda cause: -cause.score))


def _weighed(kind: KnownCause, case: Complaint) -> Cause | None:
    evidence = [
        Evidence(text=f"{finding.text} ({rule.reason})", facts=finding.facts, weight=rule.weight)
        for rule in RULES
        if rule.cause == kind.key and (finding := rule.find(case)) is not None
    ]
    score = sum(one.weight for one in evidence)
    supports = tuple(one for one in evidence if one.weight > 0)
    if score <= 0 or not supports:
        return None
    # Findings of weight FITS can only explain a loss, so they count only if there was one.
    if kind.fault and not case.troubled and all(one.weight == Weight.FITS for one in supports):
        return None
    against = tuple(one for one in evidence if one.weight < 0)
    doubtful = not case.troubled and all(one.weight < Weight.POINTS for one in supports)
    return Cause(kind=kind, score=score, supports=supports, against=against, doubtful=doubtful)


def certainty(cause: Cause) -> str:
    """Return how certain a cause is: "probable" or "possible"."""
    return "probable" if cause.score >= Weight.SUGGESTS and not cause.doubtful else "possible"


def verdict(
    facts: Iterable[Fact], causes: tuple[Cause, ...], *, recognised: bool = False, gaps: Iterable[Gap] = ()
) -> str:
    """Return the summary sentence shown above the list of causes, or in place of it.

    Set ``recognised`` if some output was recognised, even if it contained no facts. ``gaps`` are the gaps
    that the parsers found (``Reading.gaps``).
    """
    known = tuple(facts)
    faults = [cause for cause in causes if cause.kind.fault]
    if faults:
        best = faults[0]
        titles = [cause.title for cause in faults if cause.score == best.score]
        return f"{certainty(best)} cause: {'; or '.join(titles)}"
    if (known or recognised) and (unexplained := review(known, causes, gaps).unexplained):
        return _why_unverified(Complaint(known), unexplained)
    short = next((cause for cause in causes if cause.key == "short-test"), None)
    if short is not None:
        return f"{_NO_FAULT}, but the test was too short to be conclusive: {finding_of(short)}"
    if any(cause.key == "middle-of-a-run" for cause in causes):
        return f"{_NO_FAULT}, but the input is only an excerpt from the middle of a test"
    return _without_causes(known) if known or not recognised else _NO_FIGURES


def finding_of(cause: Cause) -> str:
    """Return the text of the first finding that supports a cause, without the rule's reason."""
    return cause.supports[0].text.partition(" (")[0]


def _why_unverified(case: Complaint, unexplained: Sequence[Gap]) -> str:
    if unsure := [one for one in case.all(HostFilter) if drops(case, one) is None]:
        at = names(one.where for one in unsure) or "a host"
        dropped = names(one.what for one in unsure)
        return f"{at} may drop {dropped}; add the output of `iptables -S; ip -br address` to check"
    if case.failing:
        return "multicast was lost, but the input is not sufficient to determine the cause"
    count = len({gap.at for gap in unexplained})
    return f"no known cause matches, but {count} {'line is' if count == 1 else 'lines are'} unexplained"


def _without_causes(known: tuple[Fact, ...]) -> str:
    if not known:
        return "nothing was recognised"
    case = Complaint(known)
    if unclear := case.unclear_vlans:
        lacking = names(one.vlan for one in unclear)
        having = names(one.vlan for one in case.queriers_anywhere)
        return (
            f"{_NO_FAULT}, but VLAN {lacking} has no querier, unlike VLAN {having}; add the output of "
            "omping and `ip -br address` to check whether this affects the cluster"
        )
    if not case.all(ProbeFigures):
        return _FLOODS if nobody_snoops(case) else _NO_FIGURES
    return _NO_FAULT
