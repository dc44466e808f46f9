"""Compare a diagnosis with the changes that were made in a lab.

A cause identifies a change if it names the change's host, belongs to the change's class of state, and
contains all terms of one of the change's identifiers. If it identifies several changes, the longest match
counts, so a cause that describes a harmless change earns nothing for resembling the harmful one.
The module ``locations`` has the rules for faults outside the nodes.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass

from benchmarks.accuracy.replica_cases import locations
from benchmarks.accuracy.replica_cases.claims import (
    EXPERIMENT,
    HYPOTHESIS,
    Claim,
    Json,
    contains,
    list_claims,
)
from benchmarks.accuracy.replica_cases.experiments import normalise_rule
from benchmarks.accuracy.replica_cases.grammar import KINDS
from benchmarks.accuracy.replica_cases.outside_faults import OUTSIDE_KINDS
from benchmarks.accuracy.replica_cases.plans import build_site

_NO_FAULT, _FAULT, _NO_SCENARIO, _UNVERIFIED = 0, 1, 5, 7
_COMMENT = re.compile(r" -m comment (?:--comment \S+|<hidden>)")
"""Matches the comment of an iptables rule, which the diagnosis hides because it can contain a secret."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Score:
    truth: Json
    answer: Json
    replay: Json
    """The result of running the saved scenario. It is empty if that stage has not run."""
    claims: Sequence[Claim]
    named_first: bool
    names_mechanism: bool
    """Whether the first cause describes the fault itself, and not only its location."""
    names_all: bool
    wrong: Sequence[Claim]
    """The probable causes that identify no harmful change and are not presented as the effect of one."""
    imprecise: Sequence[Claim]
    """The probable causes, inferred by rules, that are true but identify no change."""

    @property
    def has_scenario(self) -> bool:
        is_written = self.answer["exit_code"] == _FAULT and self.answer.get("has_scenario", False)
        is_reproduced = "reproduced" in (get_status(self.answer, key) for key in ("replica", "reproduction"))
        is_injected = any(claim.key == HYPOTHESIS for claim in self.claims)
        return is_written and (is_reproduced or is_injected) and not self.replay.get("problem")

    @property
    def verifies_hypothesis(self) -> bool:
        is_verified = bool((self.answer.get("fix") or {}).get("verified"))
        return is_verified and bool(self.claims) and self.claims[0].key == HYPOTHESIS

    @property
    def verdict(self) -> str:
        if not self.truth["faults"]:
            return {_NO_FAULT: "ok", _UNVERIFIED: "UNVERIFIED"}.get(self.answer["exit_code"], "ALARM")
        problems = {
            "NO SCENARIO": not self.has_scenario,
            "NOT NAMED FIRST": not self.named_first,
            "WRONG PROBABLE CAUSE": bool(self.wrong),
            "VERIFIED HYPOTHESIS": self.verifies_hypothesis,
        }
        return ", ".join(problem for problem, applies in problems.items() if applies) or "ok"


def get_status(answer: Json, key: str) -> str:
    return (answer.get(key) or {}).get("status", "not-attempted")


def _has_host_and_class(claim: Claim, change: Json) -> bool:
    return change["host"] in claim.hosts and not set(claim.classes).isdisjoint(KINDS[change["kind"]].classes)


def _measure_match(claim: Claim, change: Json) -> int:
    """Return the length of the longest identifier of a change that the claim contains, or 0."""
    if not _has_host_and_class(claim, change):
        return 0
    text = _COMMENT.sub("", normalise_rule(claim.text))
    identifiers = ([_COMMENT.sub("", term) for term in terms] for terms in change["identifiers"])
    found = [terms for terms in identifiers if all(contains(text, term) for term in terms)]
    return max((len("".join(terms)) for terms in found), default=0)


def _get_outside_fault(truth: Json) -> Json | None:
    return next((fault for fault in truth["faults"] if fault["kind"] in OUTSIDE_KINDS), None)


def _identify_faults(claim: Claim, truth: Json) -> set[int]:
    if outside := _get_outside_fault(truth):
        return {0} if locations.identifies(claim, outside, build_site(truth).nodes) else set()
    # Naming every node does not locate a fault, unless every node has it.
    faulty_hosts = {fault["host"] for fault in truth["faults"]}
    if len(claim.hosts) >= truth["node_count"] and not faulty_hosts.issuperset(claim.hosts):
        return set()
    threshold = max([1, *(_measure_match(claim, change) for change in truth["harmless"])])
    return {index for index, fault in enumerate(truth["faults"]) if _measure_match(claim, fault) >= threshold}


def _is_imprecise(claim: Claim, truth: Json) -> bool:
    """Return whether a cause is true but vague, such as "n1 has no route to n2" for a blackhole route."""
    if outside := _get_outside_fault(truth):
        return locations.is_vague(claim, outside)
    return (
        claim.key != EXPERIMENT
        and any(_has_host_and_class(claim, fault) for fault in truth["faults"])
        and not any(_measure_match(claim, change) for change in truth["harmless"])
    )


def score(truth: Json, answer: Json, replay: Json | None = None) -> Score:
    claims, outside = list_claims(answer), _get_outside_fault(truth)
    identified = [_identify_faults(claim, truth) for claim in claims]
    right_keys = {claim.key for claim, faults in zip(claims, identified, strict=True) if faults}
    wrong, imprecise = [], []
    for claim, faults in zip(claims, identified, strict=True):
        # A hypothesis of the wrong kind can name the location, but it must not be called probable.
        is_misleading = outside and claim.key == HYPOTHESIS and not locations.has_mechanism(claim, outside)
        if claim.probable and (is_misleading or not (faults or right_keys.intersection(claim.explained_by))):
            (imprecise if _is_imprecise(claim, truth) else wrong).append(claim)
    named_first = bool(claims) and bool(identified[0]) and answer["exit_code"] in (_FAULT, _NO_SCENARIO)
    return Score(
        truth=truth,
        answer=answer,
        replay=replay or {},
        claims=claims,
        named_first=named_first,
        names_mechanism=named_first and (not outside or locations.has_mechanism(claims[0], outside)),
        names_all=len(set().union(*identified)) == len(truth["faults"]),
        wrong=wrong,
        imprecise=imprecise,
    )
