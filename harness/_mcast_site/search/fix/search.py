"""Search for combinations of configuration changes that fix a network, smallest combinations first.

A network that already meets the expectations gets no fix.

Combinations of equal size are evaluated in order of risk. After a working combination is found, the remaining
combinations of that size are also evaluated, so that the user has a choice. If all working combinations have
a high risk, the next size is evaluated too. A combination that harms another VLAN is rejected, and so is
a change of cluster settings that hides the fault or permits split brain.
"""

import math
import time
from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass, replace
from itertools import combinations
from pathlib import Path

from _mcast.analysis.verdicts.model import Status
from _mcast.analysis.verdicts.verification import Verification, verify
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.predict import Prediction
from _mcast.errors import ScenarioError
from _mcast.plan.build import build
from _mcast.plan.types.model import ExpectCluster, Plan
from _mcast.scenario.loader import LoadedVariant, revise_variant
from _mcast.scenario.source import Mapping, parse, put
from .candidates import candidate_changes
from .cluster_guard import ClusterGuard
from .model import CandidateChange, Change, Risk
from .other_vlans import OtherVlans

MAX_CHANGES = 3
"""The maximum number of configuration changes in a fix.

A fix with more changes would amount to a redesign of the network.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Fix:
    """A combination of changes that fixes the network, with the plan of the fixed network."""

    moves: tuple[CandidateChange, ...]
    plan: Plan
    harmed_vlans: tuple[int, ...] = ()
    """The VLANs without scenario hosts in which this fix would stop multicast delivery."""
    unchecked: str = ""
    """The error that prevented checking this fix for side effects on other VLANs, or an empty string."""
    objection: str = ""
    """The reason why the fix's cluster settings must not be used, or an empty string."""
    cost: str = ""
    """A drawback that the model measured in this scenario, or an empty string."""

    @property
    def risk(self) -> int:
        """The total risk of the fix, which is the sum of the risk levels of its configuration changes."""
        return sum(move.risk for move in self.moves)


@dataclass(frozen=True, slots=True, kw_only=True)
class SearchResult:
    """The result of a search. ``judged`` is the number of combinations evaluated.

    ``is_complete`` is true if the search did not time out, so that no combination up to ``size`` was skipped.
    ``first_s`` is the time taken to find the first fix, or None if none was found.
    """

    fixes: tuple[Fix, ...]
    judged: int
    size: int
    is_complete: bool
    first_s: float | None = None
    rejected: tuple[Fix, ...] = ()
    """The combinations that meet the expectations but harm another VLAN or only hide the fault."""
    before: Status | None = Status.FAILED
    """The status of the unchanged network under the expectations that the fixes meet."""

    @property
    def verification(self) -> Verification:
        """The conclusion about the fixes from the runs in the model."""
        return verify(self.before, Status.PASSED if self.fixes else Status.FAILED)


def find_fixes(  # noqa: PLR0913  the options are keyword-only
    variant: LoadedVariant,
    plan: Plan,
    *,
    expect: LoadedVariant | None = None,
    by: Batch | None = None,
    within_s: float = 60.0,
    told: Callable[[int, int, int], None] = lambda *_: None,
    healed: Callable[[Fix], None] = lambda _: None,
    candidates: Sequence[CandidateChange] | None = None,
    before: Status | None = None,
) -> SearchResult:
    """Return the smallest combinations of changes that make a variant meet its expectations.

    If ``expect`` is given, its expectations are used instead. ``by`` runs the predictions. By default they
    run locally. ``told`` is called with the current combination size, the number of combinations of that size
    evaluated so far, and their total number. ``healed`` is called with each fix. The search stops after
    ``within_s`` seconds. ``candidates`` restricts the changes, and orders those of equal risk.

    ``before`` is the predicted status of the unchanged network, if the caller already knows it. Raises
    HarnessError if the model cannot evaluate the unchanged network.
    """
    campaign = by or Batch()
    plan = plan if expect is None else build(apply_changes(variant, (), expect))
    before = before or campaign.answer(predicted_status, plan)
    result = SearchResult(fixes=(), judged=0, size=0, is_complete=True, before=before)
    if result.verification is Verification.NOT_NEEDED:
        return result
    possible = candidate_changes(variant, plan) if candidates is None else candidates
    others = OtherVlans(variant=variant, plan=plan, batch=campaign, apply=apply_changes)
    guard = ClusterGuard(plan, campaign)
    began_s = time.monotonic()
    while _needs_more_changes(result):
        result = replace(result, size=result.size + 1)
        usable = [move for move in possible if not result.fixes or move.risk < Risk.MUCH]
        known = [set(fix.moves) for fix in result.fixes]
        sets = sorted(
            (
                chosen
                for chosen in combinations(usable, result.size)
                if not any(moves.issubset(chosen) for moves in known) and not _conflicts(chosen)
            ),
            key=lambda chosen: sum(move.risk for move in chosen),
        )
        with closing(_evaluate(campaign, variant, sets, expect)) as judgments:
            for number, chosen in enumerate(sets):
                if time.monotonic() > began_s + within_s:
                    return replace(result, is_complete=False)
                told(result.size, number, len(sets))
                result = replace(result, judged=result.judged + 1)
                if not next(judgments):
                    continue
                fix = _checked(Fix(moves=chosen, plan=build(apply_changes(variant, chosen, expect))), others)
                if any(move.tunes_cluster for move in chosen):
                    fix = replace(fix, objection=guard.objection(fix.plan), cost=guard.cost(fix.plan))
                if fix.harmed_vlans or fix.objection:
                    result = replace(result, rejected=(*result.rejected, fix))
                else:
                    first_s = result.first_s or time.monotonic() - began_s
                    fixes = tuple(sorted((*result.fixes, fix), key=lambda found: found.risk))
                    result = replace(result, fixes=fixes, first_s=first_s)
                    healed(fix)
    return result


def _conflicts(chosen: Sequence[CandidateChange]) -> bool:
    """Return whether two changes give different values to the same cluster setting."""
    changes = set(_changes([move for move in chosen if move.tunes_cluster]))
    return len(changes) > len({place for place, _ in changes})


def _needs_more_changes(result: SearchResult) -> bool:
    """Return whether the search for a fix should continue with larger combinations of changes.

    If the smallest fixes all have a high risk, one more change may give a safer fix.
    """
    if result.size >= MAX_CHANGES:
        return False
    return not result.fixes or (
        result.fixes[0].risk >= Risk.MUCH and len(result.fixes[0].moves) == result.size
    )


def _checked(fix: Fix, others: OtherVlans) -> Fix:
    """Return a copy of a fix that records the fix's side effects on VLANs without scenario hosts."""
    try:
        return replace(fix, harmed_vlans=others.harmed_by(fix.moves), unchecked=others.sampling_note)
    except ScenarioError as error:
        return replace(fix, unchecked=error.problems[0].message)


def is_healthy(plan: Plan, by: Batch) -> bool:
    """Return whether a network meets all its expectations, using ``by`` for the prediction."""
    return all(found is True for found in by.answers(meets_expectations, lambda _: plan, 1))


def cluster_notes(plan: Plan, by: Batch) -> tuple[str, ...]:
    """Return the notes on the cluster expectations that a network meets."""
    has_cluster = any(isinstance(expectation, ExpectCluster) for expectation in plan.expectations)
    return by.answer(verdict_notes, plan) if has_cluster else ()


def verdict_notes(found: Prediction) -> tuple[str, ...]:
    """Return the distinct notes of a prediction's verdicts."""
    return tuple(dict.fromkeys(note for verdict in found.outcome.verdicts for note in verdict.notes))


def _evaluate(
    by: Batch,
    variant: LoadedVariant,
    sets: Sequence[tuple[CandidateChange, ...]],
    expect: LoadedVariant | None,
) -> Generator[bool]:
    """Yield, for each combination, whether the changed network meets all expectations."""

    def plan(number: int) -> Plan:
        return build(apply_changes(variant, sets[number], expect))

    with closing(by.answers(meets_expectations, plan, len(sets))) as found:
        for answer in found:
            yield answer is True  # an invalid scenario is not a fix


def predicted_status(found: Prediction) -> Status | None:
    """Return the status of a prediction."""
    return found.outcome.status


def inconclusive_results(found: Prediction) -> tuple[str, ...]:
    """Return the results of the expectations that a prediction leaves undecided."""
    return tuple(verdict.got for verdict in found.outcome.verdicts if verdict.status is Status.INCONCLUSIVE)


def meets_expectations(found: Prediction) -> bool:
    """Return whether all expectations passed, with none failed or undecided."""
    return found.outcome.status is Status.PASSED


def apply_changes(
    variant: LoadedVariant, chosen: Sequence[CandidateChange], expect: LoadedVariant | None = None
) -> LoadedVariant:
    """Return the variant with the changes applied. Raises ScenarioError.

    With ``expect``, the variant has the role and the expectations of that variant, and runs at least as long.
    """

    def late(tree: Mapping) -> Mapping:
        for place, text in _changes(chosen):
            tree = put(tree, place, parse(text, Path("a change")))
        if expect is not None:
            is_longer = (expect.scenario.duration or 0) > (variant.scenario.duration or math.inf)
            for key in ("expect", "role", "duration") if is_longer else ("expect", "role"):
                if (node := expect.tree.get(key)) is not None:
                    tree = put(tree, (key,), node)
        return tree

    return revise_variant(variant, early=lambda tree: tree, late=late)


def _changes(chosen: Sequence[CandidateChange]) -> Iterator[Change]:
    for move in chosen:
        yield from move.changes
