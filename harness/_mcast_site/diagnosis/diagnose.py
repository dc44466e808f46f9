"""Scoring of the known causes against the rules, and a one-sentence summary of the result."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from ..facts.gaps import Gap, GapKind
from ..facts.host_filters import HostFilter
from ..facts.names import MAX_NAMES, join_names
from ..facts.observation import Fact
from ..facts.patterns import ProbeFigures
from .advice import with_fitting_remedy, with_missing_commands
from .assessment import Assessment, assess
from .cause_types import Cause, CauseEvidence
from .causes import DEFINITIONS
from .fact_index import FactIndex
from .findings import RuleFinding
from .persistence import find_outlasting_failure
from .placeholders import with_real_names
from .ranking import cited_facts, rank
from .refutations import Objection, find_objection
from .review.leads import describe_leads, find_leads
from .review.summary import review
from .risks import as_risk
from .rule_types import CauseDefinition, DiagnosisRule, Weight
from .topics.firewall.firewalls import (
    blocked_query_sources,
    cited_listing,
    drops_cluster_traffic,
    is_superseded,
)
from .topics.firewall.flows import cluster_interfaces
from .topics.multicast.switch_findings import find_snooping_disabled
from .topics.simulation import ModelFinding

_NO_FAULT = "no fault found"
_NO_PROBE_OUTPUT = f"{_NO_FAULT}; add the output of omping to check for multicast loss"

_FLOODS = f"{_NO_FAULT}; snooping is disabled, so multicast is flooded to every port"
_TRANSIENT = "a transient event does not explain a failure that persists"
_ASKS_TRANSPORT = "; the input does not state the cluster's transport"


def diagnose(facts: Iterable[Fact]) -> tuple[Cause, ...]:
    """Return the causes that fit the facts and the traffic in use, the most likely fault first.

    Ties keep the order of ``KNOWN_CAUSES``, and notes follow the faults.
    """
    case = FactIndex.of(facts)
    causes = [cause for known in DEFINITIONS if (cause := _score_cause(known, case)) is not None]
    if case.traffic.uses_multicast is False:
        causes = [kept for cause in causes if (kept := _without_multicast(cause, case)) is not None]
    causes = [with_fitting_remedy(as_risk(cause, case), case) for cause in causes]
    causes = [with_missing_commands(with_real_names(cause, case), case) for cause in causes]
    return rank(causes, case)


def _without_multicast(cause: Cause, case: FactIndex) -> Cause | None:
    """Discard a multicast-only cause, or demote it to a note if it explains loss measured by a probe."""
    if not cause.kind.multicast_only and cause.key != "short-test":
        return cause
    probed = {fact for pair in case.failing for fact in pair.facts}
    return (
        None
        if probed.isdisjoint(cited_facts(cause))
        else replace(cause, kind=replace(cause.kind, fault=False))
    )


def _findings(rule: DiagnosisRule, case: FactIndex) -> tuple[RuleFinding, ...]:
    found = rule.find(case)
    if found is None:
        return ()
    return (found,) if isinstance(found, RuleFinding) else tuple(filter(None, found))


def _score_cause(definition: CauseDefinition, case: FactIndex) -> Cause | None:
    kind = definition.kind
    matched, objections = _checked_findings(definition, case)
    evidence = [_evidence(rule, found) for rule, found in matched]
    score = sum(entry.weight for entry in evidence)
    supports = tuple(entry for entry in evidence if entry.weight > 0)
    if score <= 0 or not supports:
        return None
    # Findings of weight FITS can only explain a loss, so they count only if there was one.
    if kind.fault and not case.has_symptoms and all(entry.weight == Weight.FITS for entry in supports):
        return None
    against = tuple(entry for entry in evidence if entry.weight < 0)
    cause = _located(Cause(kind=kind, score=score, supports=supports, against=against), matched)
    if kind.fault and (failure := find_outlasting_failure(case, cited_facts(cause))):
        objections.append(Objection(text=f"{failure.text} ({_TRANSIENT})", facts=failure.facts))
        return _weakened(cause, objections, Weight.FITS)
    return _weakened(cause, objections, Weight.SUGGESTS) if objections else cause


def _checked_findings(
    definition: CauseDefinition, case: FactIndex
) -> tuple[list[tuple[DiagnosisRule, list[RuleFinding]]], list[Objection]]:
    """Return the rules of a cause with their findings, except the findings that are conclusively refuted.

    Also return the other objections, provided that they leave no strong finding unchallenged.
    """
    matched, objections, is_upheld = [], [], False
    for rule in definition.rules:
        kept = []
        for finding in _findings(rule, case):
            objection = find_objection(case, definition.kind.key, finding) if rule.weight > 0 else None
            if objection is not None and objection.is_conclusive:
                continue
            kept.append(finding)
            if rule.weight >= Weight.POINTS and objection is not None:
                objections.append(objection)
            elif rule.weight >= Weight.POINTS:
                # The model derives its findings from the same settings, and knows nothing of counters.
                is_upheld |= not isinstance(finding.facts[0], ModelFinding)
        if kept:
            matched.append((rule, kept))
    return matched, [] if is_upheld else objections


def _weakened(cause: Cause, objections: Sequence[Objection], max_score: Weight) -> Cause:
    """Downgrade the evidence for a cause to a weak hint, and list the objections against it."""
    against = list(cause.against)
    for objection in objections:
        if not any(entry.facts == objection.facts for entry in against):
            against.append(CauseEvidence(text=objection.text, facts=objection.facts, weight=Weight.AGAINST))
    return replace(
        cause,
        score=min(cause.score, max_score),
        supports=tuple(replace(entry, weight=min(entry.weight, Weight.POINTS)) for entry in cause.supports),
        against=tuple(against),
    )


def _evidence(rule: DiagnosisRule, found: Sequence[RuleFinding]) -> CauseEvidence:
    texts = list(dict.fromkeys(finding.text for finding in found))
    if len(texts) > MAX_NAMES:
        texts[MAX_NAMES - 1 :] = [f"and {len(texts) - MAX_NAMES + 1} similar findings"]
    facts = tuple(fact for finding in found for fact in finding.facts)
    return CauseEvidence(
        text=f"{'; '.join(texts)} ({rule.reason})",
        facts=facts,
        weight=rule.weight,
        is_ambiguous=rule.is_ambiguous,
    )


def _located(cause: Cause, matched: Sequence[tuple[DiagnosisRule, Sequence[RuleFinding]]]) -> Cause:
    """Return a cause with the locations and specific wording of its highest-weighted findings."""
    heaviest = sorted((pair for pair in matched if pair[0].weight > 0), key=lambda pair: -pair[0].weight)
    weighted = [(rule.weight, finding) for rule, found in heaviest for finding in found]
    findings = [finding for _, finding in weighted]
    top = next((weight for weight, finding in weighted if finding.site), None)
    sites = dict.fromkeys(finding.site for weight, finding in weighted if finding.site and weight == top)
    kind = cause.kind
    if (test := next((finding for finding in findings if finding.command), None)) is not None:
        kind = replace(kind, command=test.command, at=test.at or kind.at, tells=test.tells or kind.tells)
    title = next((finding.title for finding in findings if finding.title), kind.title)
    if remedy := next((finding.remedy for finding in findings if finding.remedy), ""):
        kind = replace(kind, remedy=remedy, remedy_if_provided=())
    by_host: dict[str, RuleFinding] = {}
    for finding in findings:
        if finding.commands and finding.site in sites and finding.site and finding.site.host:
            by_host.setdefault(finding.site.host, finding)
    return replace(
        cause,
        kind=replace(kind, title=title),
        sites=tuple(sites),
        commands=findings[0].commands,
        undo=findings[0].undo,
        host_commands=tuple((host, finding.commands, finding.undo) for host, finding in by_host.items()),
    )


def verdict(
    facts: Iterable[Fact], causes: tuple[Cause, ...], *, recognised: bool = False, gaps: Iterable[Gap] = ()
) -> str:
    """Return the summary sentence that is shown above the list of causes, or instead of the list.

    Set ``recognised`` if some command output was recognised, even if it contained no facts. ``gaps`` lists
    the input that the parsers could not account for (``ParsedOutput.gaps``).
    """
    case = FactIndex.of(facts)
    known = case.facts
    if any(cause.kind.fault for cause in causes):
        return _fault_verdict(assess(case, causes), causes[0])
    if (known or recognised) and (unexplained := review(case, causes, gaps).unexplained):
        return _unverified_verdict(case, unexplained)
    short = next((cause for cause in causes if cause.key == "short-test"), None)
    if short is not None:
        return f"inconclusive, because the test was too short: {first_finding(short)}"
    if any(cause.key == "middle-of-a-run" for cause in causes):
        return "inconclusive, because the input is only an excerpt from the middle of a test"
    if risks := [cause.title for cause in causes if cause.is_risk]:
        return f"{_NO_FAULT}, but there is a risk: {'; and '.join(risks)}"
    return _verdict_without_causes(case) if known or not recognised else _NO_PROBE_OUTPUT


def _fault_verdict(assessment: Assessment, first: Cause) -> str:
    if faults := assessment.faults:
        return f"probable cause{'s' if len(faults) > 1 else ''}: {'; and '.join(c.title for c in faults)}"
    titles = [cause.title for cause in assessment.alternatives or (first,)]
    start = "possible cause" if len(titles) == 1 else "the evidence fits several causes"
    return f"{start}: {'; or '.join(titles)}{_ASKS_TRANSPORT if assessment.needs_transport else ''}"


def first_finding(cause: Cause) -> str:
    """Return the text of the first finding that supports a cause.

    The reason that the diagnosis rule appends in parentheses is omitted.
    """
    return cause.supports[0].text.partition(" (")[0]


def _unverified_verdict(case: FactIndex, unexplained: Sequence[Gap]) -> str:
    if unsure := [
        firewall
        for firewall in case.all(HostFilter)
        if case.traffic.uses_multicast is not False
        and not is_superseded(case, firewall)
        and drops_cluster_traffic(case, firewall) is None
    ]:
        at = join_names(firewall.where for firewall in unsure) or "a host"
        dropped = join_names(firewall.traffic for firewall in unsure)
        sources = [blocked_query_sources(case, firewall) for firewall in unsure]
        if all(sources):
            networks = join_names(sorted(set().union(*sources)))
            advice = f"check that the querier's address is outside {networks}"
        elif all(cited_listing(case, one) and cluster_interfaces(case, one.where) for one in unsure):
            advice = "check whether the counters of the dropping rules rise"
        else:
            advice = "add the output of `iptables -S; ip -br address` to check"
        return f"{at} may drop {dropped}; {advice}"
    if case.failing and case.traffic.uses_multicast:
        return "multicast was lost, but the input is not sufficient to determine the cause"
    if leads := find_leads(case, unexplained):
        return describe_leads(leads)
    if reason := next((gap.reason for gap in unexplained if gap.kind is GapKind.INCONCLUSIVE), ""):
        return reason
    count = len({gap.at for gap in unexplained})
    return f"no known cause matches, but {count} {'line is' if count == 1 else 'lines are'} unexplained"


def _verdict_without_causes(case: FactIndex) -> str:
    if not case.facts:
        return "nothing was recognised"
    if case.traffic.uses_multicast is False:
        return f"{_NO_FAULT}; this cluster does not need multicast" if case.traffic.has_cluster else _NO_FAULT
    if unclear := case.unclear_vlans:
        missing = join_names(absence.vlan for absence in unclear)
        with_querier = join_names(querier.vlan for querier in case.queriers_anywhere)
        return (
            f"{_NO_FAULT}, but VLAN {missing} has no querier, unlike VLAN {with_querier}; add the output of "
            "omping and `ip -br address` to check whether this affects the cluster"
        )
    if case.traffic.flows and not case.all(ProbeFigures):
        return f"{_NO_FAULT} in the checked areas for {join_names(flow.name for flow in case.traffic.flows)}"
    if not case.all(ProbeFigures):
        return _FLOODS if find_snooping_disabled(case) else _NO_PROBE_OUTPUT
    return _NO_FAULT
