"""Record the datagrams that the reference delivers, and review the model's claims about them."""

import json
from dataclasses import dataclass, replace
from enum import StrEnum
from pathlib import Path
from random import Random

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner.backends import MODEL, create
from _mcast.engine.runner.predict import predict
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import HostError
from _mcast.plan.build import build_all, build_variants
from _mcast.plan.types.model import Plan
from _mcast.review.assess import assess
from _mcast.review.runs import Runs
from _mcast.verdict.acceptance import narrowest_entries
from benchmarks.agreement.format_agreement_cases.comparison import (
    MODEL_FILE,
    REFERENCE_FILE,
    NotComparedError,
)
from .deliveries import (
    NON_MEMBER,
    Claim,
    Deliveries,
    compress,
    deliveries_of,
    expand,
    find_agreements,
    find_differences,
)
from .generator import Case

DELIVERIES_FILE = "deliveries.json"
_OTHER_SEEDS = 20
_MAX_REVIEWS = 4
"""The number of a scenario's differences that are reviewed. Many pairs usually share one difference."""
_WATCH_NON_MEMBERS = "expect:\n  - {load: non-members, stream: feed, at_most: 0%}\n"
_OTHER_RUNS = (AssumptionCode.RANDOM_OUTCOME, AssumptionCode.KERNEL_VERSION)
"""The counterexamples which show that the claim fails with another seed or another kernel."""


class Result(StrEnum):
    """The result of ``mcast predict`` with default options for a claim."""

    PASSED = "passes"
    MASKED = "passes once unrelated findings are accepted"
    WITHHELD = "is withheld because another run fails"
    NOT_PASSED = "does not pass"


class DeclinedError(Exception):
    """Raised if the model declines a scenario."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Reviewed:
    """A claim, its result, and the codes or causes of its assumptions."""

    claim: Claim
    result: Result
    assumptions: tuple[str, ...]
    is_systematic: bool = False
    """Whether the reference contradicts the claim, and no other seed avoids that."""

    @property
    def is_passed(self) -> bool:
        """Whether no finding about this claim withholds the pass."""
        return self.result in {Result.PASSED, Result.MASKED}

    def __str__(self) -> str:
        kind = "systematic, " if self.is_systematic else ""
        return f"{kind}{self.result}: {self.claim.expectation()} [{', '.join(self.assumptions)}]"


@dataclass(frozen=True, slots=True, kw_only=True)
class Compared:
    """The claims of a case that the reference contradicts, and a random claim that it confirms."""

    contradicted: tuple[Reviewed, ...]
    confirmed: Reviewed | None


def _watching_non_member(text: str) -> str:
    return text + _WATCH_NON_MEMBERS if f"{NON_MEMBER}:" in text else text


def record(case: Case, folder: Path, runs: Runs) -> None:
    """Run the reference, and store the scenarios, the run folder and the deliveries. Raises HostError."""
    folder.mkdir(parents=True, exist_ok=True)
    (folder / MODEL_FILE).write_text(case.model_text, encoding="utf-8")
    (folder / REFERENCE_FILE).write_text(_watching_non_member(case.reference_text), encoding="utf-8")
    (plan,) = build_all(folder / REFERENCE_FILE)
    runs.submit(folder.name, RunRequest(plan=plan, backend="virtual", parent=folder))
    outcome = runs.wait(folder.name)
    if isinstance(outcome.error, HostError) and outcome.folder is None:
        raise outcome.error
    deliveries = {} if outcome.error else deliveries_of(History(read(outcome.folder), outcome.plan))
    stored = {"error": str(outcome.error or ""), "deliveries": compress(deliveries)}
    (folder / DELIVERIES_FILE).write_text(json.dumps(stored, indent=1), encoding="utf-8")


def _predict_deliveries(plan: Plan) -> Deliveries:
    prediction = predict(plan)
    if prediction.outcome.error is not None:
        raise NotComparedError(f"model: {prediction.outcome.error}")
    return deliveries_of(History(prediction.records, plan))


def _review(path: Path, claim: Claim) -> Reviewed:
    """Predict a claim as ``mcast predict`` does.

    A finding about the scenario, such as a fault after the last expectation, says nothing about the claim.
    The user would accept it, so the review is then repeated with that finding accepted.
    """
    text = f"{path.read_text(encoding='utf-8')}expect:\n  - {claim.expectation()}\n"
    ((variant, plan),) = build_variants(path, text=text)
    prediction = predict(plan)
    outcome, result = prediction.outcome, Result.PASSED
    while outcome.status is Status.PASSED:
        outcome = assess(replace(prediction.outcome, plan=plan), prediction.records, variant)
        if not outcome.counterexamples:
            break
        if any(item.code in _OTHER_RUNS for item in outcome.counterexamples):
            result = Result.WITHHELD
            break
        plan = replace(
            plan, accepted=(*plan.accepted, *narrowest_entries(outcome.counterexamples, "unrelated"))
        )
        result = Result.MASKED
    if outcome.status is not Status.PASSED:
        result = Result.NOT_PASSED
    names = dict.fromkeys(item.parameter("cause") or item.code.value for item in outcome.assumptions)
    return Reviewed(claim=claim, result=result, assumptions=tuple(names))


def _find_systematic(plan: Plan, differences: list[Claim], reference: Deliveries) -> list[Claim]:
    for seed in range(plan.seed + 1, plan.seed + 1 + _OTHER_SEEDS):
        if differences:
            others = list(find_differences(plan, _predict_deliveries(replace(plan, seed=seed)), reference))
            differences = [item for item in differences if any(map(item.overlaps, others))]
    return differences


def compare(folder: Path) -> Compared:
    """Run the model on a recorded case, and review its claims. Raises DeclinedError or NotComparedError."""
    path = folder / MODEL_FILE
    (plan,) = build_all(path, text=_watching_non_member(path.read_text(encoding="utf-8")))
    if refusals := create(MODEL).refusals(plan):
        raise DeclinedError(refusals[0])
    stored = json.loads((folder / DELIVERIES_FILE).read_text(encoding="utf-8"))
    if stored["error"]:
        raise NotComparedError(f"reference: {stored['error']}")
    model = _predict_deliveries(plan)
    # The pairs are matched by their order, because the reference can name an interface differently.
    reference = dict(zip(model, expand(stored["deliveries"]).values(), strict=True))
    rng = Random(plan.seed)
    differences = list(find_differences(plan, model, reference))
    systematic = _find_systematic(plan, differences, reference)
    rng.shuffle(differences)
    differences.sort(key=lambda claim: claim not in systematic)
    contradicted = tuple(
        replace(_review(path, claim), is_systematic=claim in systematic)
        for claim in differences[:_MAX_REVIEWS]
    )
    agreements = list(find_agreements(plan, model, reference))
    return Compared(
        contradicted=contradicted, confirmed=_review(path, rng.choice(agreements)) if agreements else None
    )
