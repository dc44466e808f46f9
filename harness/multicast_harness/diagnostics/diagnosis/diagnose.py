"""Scoring of the known causes against the rules, and a one-sentence summary of the result."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from multicast_harness.diagnostics.diagnosis._gaps import Gap
from multicast_harness.diagnostics.diagnosis._review import review
from multicast_harness.diagnostics.diagnosis.causes import KNOWN_CAUSES, Cause, Evidence, KnownCause
from multicast_harness.diagnostics.diagnosis.fact_index import FactIndex
from multicast_harness.diagnostics.diagnosis.facts import (
    Fact,
    HostFilter,
    NothingHeard,
    ProbeFigures,
    TotemSettings,
    TunnelGroup,
)
from multicast_harness.diagnostics.diagnosis.findings import join_names
from multicast_harness.diagnostics.diagnosis.firewalls import drops_cluster_traffic
from multicast_harness.diagnostics.diagnosis.host_findings import find_unicast_transport
from multicast_harness.diagnostics.diagnosis.rules import RULES, Weight
from multicast_harness.diagnostics.diagnosis.switch_findings import find_snooping_disabled

_NO_FAULT = "no fault found"
_NO_PROBE_OUTPUT = f"{_NO_FAULT}; add the output of omping to check for multicast loss"

_FLOODS = f"{_NO_FAULT}; snooping is disabled, so multicast is flooded to every port"
_MULTICAST_ONLY = frozenset(
    {
        *("snooping-without-querier", "querier-zero-source", "querier-too-slow", "querier-in-other-vlan"),
        *("querier-of-other-family", "several-queriers", "reports-not-understood", "host-firewall-igmp"),
        *("port-filters-igmp", "port-filters-multicast", "bridge-querier-untagged", "bridge-shares-querier"),
    }
)
"""The keys of the fault causes that affect only multicast.

If the cluster uses a unicast transport, these causes are reported as notes instead of faults.
"""


def diagnose(facts: Iterable[Fact]) -> tuple[Cause, ...]:
    """Return the causes with a positive score, highest score first.

    Ties keep the order of ``KNOWN_CAUSES``.
    """
    case = FactIndex(facts)
    causes = [cause for kind in KNOWN_CAUSES if (cause := _score_cause(kind, case)) is not None]
    if _needs_no_multicast(case):
        causes = [
            replace(cause, kind=replace(cause.kind, fault=False)) if cause.key in _MULTICAST_ONLY else cause
            for cause in causes
        ]
    return tuple(sorted(causes, key=lambda cause: -cause.score))


def _needs_no_multicast(case: FactIndex) -> bool:
    """Return whether the cluster uses unicast, and nothing else in the input depends on multicast."""
    unicast = find_unicast_transport(case)
    is_unanimous = unicast is not None and len(unicast.facts) == len(case.all(TotemSettings))
    uses_multicast = any(isinstance(fact, NothingHeard | TunnelGroup) for fact in case.facts)
    return is_unanimous and not case.failing and not uses_multicast


def _score_cause(kind: KnownCause, case: FactIndex) -> Cause | None:
    evidence = [
        Evidence(text=f"{finding.text} ({rule.reason})", facts=finding.facts, weight=rule.weight)
        for rule in RULES
        if rule.cause == kind.key and (finding := rule.find(case)) is not None
    ]
    score = sum(evidence.weight for evidence in evidence)
    supports = tuple(evidence for evidence in evidence if evidence.weight > 0)
    if score <= 0 or not supports:
        return None
    # Findings of weight FITS can only explain a loss, so they count only if there was one.
    if kind.fault and not case.has_symptoms and all(evidence.weight == Weight.FITS for evidence in supports):
        return None
    against = tuple(evidence for evidence in evidence if evidence.weight < 0)
    doubtful = not case.has_symptoms and all(evidence.weight < Weight.POINTS for evidence in supports)
    return Cause(kind=kind, score=score, supports=supports, against=against, doubtful=doubtful)


def certainty(cause: Cause) -> str:
    """Return how certain a cause is: "probable" or "possible"."""
    return "probable" if cause.score >= Weight.SUGGESTS and not cause.doubtful else "possible"


def verdict(
    facts: Iterable[Fact], causes: tuple[Cause, ...], *, recognised: bool = False, gaps: Iterable[Gap] = ()
) -> str:
    """Return the summary sentence that is shown above the list of causes, or instead of the list.

    Set ``recognised`` if some command output was recognised, even if it contained no facts. ``gaps`` lists
    the input that the parsers could not account for (``ParsedOutput.gaps``).
    """
    known = tuple(facts)
    faults = [cause for cause in causes if cause.kind.fault]
    if faults:
        best = faults[0]
        titles = [cause.title for cause in faults if cause.score == best.score]
        return f"{certainty(best)} cause: {'; or '.join(titles)}"
    if (known or recognised) and (unexplained := review(known, causes, gaps).unexplained):
        return _unverified_verdict(FactIndex(known), unexplained)
    short = next((cause for cause in causes if cause.key == "short-test"), None)
    if short is not None:
        return f"{_NO_FAULT}, but the test was too short to be conclusive: {first_finding(short)}"
    if any(cause.key == "middle-of-a-run" for cause in causes):
        return f"{_NO_FAULT}, but the input is only an excerpt from the middle of a test"
    return _verdict_without_causes(known) if known or not recognised else _NO_PROBE_OUTPUT


def first_finding(cause: Cause) -> str:
    """Return the text of the first finding that supports a cause.

    The reason that the diagnosis rule appends in parentheses is omitted.
    """
    return cause.supports[0].text.partition(" (")[0]


def _unverified_verdict(case: FactIndex, unexplained: Sequence[Gap]) -> str:
    if unsure := [
        firewall for firewall in case.all(HostFilter) if drops_cluster_traffic(case, firewall) is None
    ]:
        at = join_names(firewall.where for firewall in unsure) or "a host"
        dropped = join_names(firewall.traffic for firewall in unsure)
        return f"{at} may drop {dropped}; add the output of `iptables -S; ip -br address` to check"
    if case.failing:
        return "multicast was lost, but the input is not sufficient to determine the cause"
    count = len({gap.at for gap in unexplained})
    return f"no known cause matches, but {count} {'line is' if count == 1 else 'lines are'} unexplained"


def _verdict_without_causes(known: tuple[Fact, ...]) -> str:
    if not known:
        return "nothing was recognised"
    case = FactIndex(known)
    if _needs_no_multicast(case):
        return f"{_NO_FAULT}; this cluster does not need multicast"
    if unclear := case.unclear_vlans:
        missing = join_names(absence.vlan for absence in unclear)
        with_querier = join_names(querier.vlan for querier in case.queriers_anywhere)
        return (
            f"{_NO_FAULT}, but VLAN {missing} has no querier, unlike VLAN {with_querier}; add the output of "
            "omping and `ip -br address` to check whether this affects the cluster"
        )
    if not case.all(ProbeFigures):
        return _FLOODS if find_snooping_disabled(case) else _NO_PROBE_OUTPUT
    return _NO_FAULT
