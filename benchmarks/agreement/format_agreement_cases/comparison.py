"""Record the verdicts of the reference, and compare those of the model with them."""

import json
from dataclasses import dataclass, replace
from enum import StrEnum
from pathlib import Path

from _mcast.analysis.verdicts.model import Status, Verdict
from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import predict
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import HostError, ScenarioError
from _mcast.plan.build import build_all
from _mcast.plan.cluster_assumptions import LOST_INTERFACE
from _mcast.review.repetitions import with_repetitions
from _mcast.review.runs import Runs
from _mcast.verdict import decide
from .generator import Case

MODEL_FILE, REFERENCE_FILE = "model.scenario.yaml", "reference.scenario.yaml"
VERDICTS_FILE = "reference.json"
_SHARED_CODES = {AssumptionCode.PROFILE_VALUE, AssumptionCode.ACL_DEFAULT, AssumptionCode.FENCING_TIMERS}


class Result(StrEnum):
    """How the model's verdict on one expectation relates to the verdict of the reference."""

    BOTH_PASS = "both pass"
    BOTH_FAIL = "both fail"
    INCONCLUSIVE = "inconclusive"
    FALSE_FAILURE = "false failure"
    UNVERIFIED_PASS = "wrong pass with an assumption"
    FALSE_PASS = "false pass"


@dataclass(frozen=True, slots=True, kw_only=True)
class Compared:
    """The model's verdict on one expectation, its assumption codes, and the observation of the reference."""

    result: Result
    verdict: Verdict
    codes: tuple[str, ...]
    observed: str

    def __str__(self) -> str:
        title = f"{self.result}: {self.verdict.expectation.where.text} [{', '.join(self.codes)}]"
        return f"{title}\n    model:     {self.verdict.got}\n    reference: {self.observed}"


class NotComparedError(Exception):
    """Raised if the reference or the model has no verdicts for a case."""


def record(case: Case, folder: Path, runs: Runs) -> None:
    """Run the reference, and store the scenarios, the run folder and the verdicts. Raises HostError."""
    folder.mkdir(parents=True, exist_ok=True)
    (folder / MODEL_FILE).write_text(case.model_text, encoding="utf-8")
    (folder / REFERENCE_FILE).write_text(case.reference_text, encoding="utf-8")
    try:
        (plan,) = build_all(folder / REFERENCE_FILE)
    except ScenarioError as rejection:
        stored = {"error": str(rejection), "verdicts": []}
    else:
        runs.submit(folder.name, RunRequest(plan=plan, backend="virtual", parent=folder))
        outcome = runs.wait(folder.name)
        # A kernel that rejects one network can still run the other cases.
        if isinstance(outcome.error, HostError) and outcome.folder is None:
            raise outcome.error
        verdicts = [(verdict.status.value, verdict.machine or verdict.got) for verdict in outcome.verdicts]
        stored = {"error": str(outcome.error or ""), "verdicts": verdicts}
    (folder / VERDICTS_FILE).write_text(json.dumps(stored, indent=1), encoding="utf-8")


def compare(folder: Path) -> list[Compared]:
    """Run the model on a recorded case, and compare each verdict. Raises NotComparedError."""
    stored = json.loads((folder / VERDICTS_FILE).read_text(encoding="utf-8"))
    if stored["error"]:
        raise NotComparedError(f"reference: {stored['error']}")
    try:
        (plan,) = build_all(folder / MODEL_FILE)
    except ScenarioError as error:
        raise NotComparedError(f"model: {error}") from error
    outcome = with_repetitions(predict(plan).outcome)
    if outcome.error is not None:
        raise NotComparedError(f"model: {outcome.error}")
    compared = []
    for verdict, (status, observed) in zip(outcome.verdicts, stored["verdicts"], strict=True):
        codes = assumption_codes(outcome, verdict)
        result = classify(verdict.status, Status(status), has_assumptions=bool(codes))
        compared.append(Compared(result=result, verdict=verdict, codes=codes, observed=observed))
    return compared


def assumption_codes(outcome: Outcome, verdict: Verdict) -> tuple[str, ...]:
    """Return the codes that would withhold a strict pass if this were the scenario's only expectation.

    Vendor defaults, fencing timers and the version of corosync are left out. The reference shares them, so
    they explain no difference.
    """
    plan = replace(outcome.plan, expectations=(verdict.expectation,))
    doubts = decide((), replace(outcome, plan=plan, verdicts=(verdict,)).assumptions).doubts
    codes = {item.code for item in doubts if item.parameter("subject") != LOST_INTERFACE}
    return tuple(sorted(code.value for code in codes - _SHARED_CODES))


def classify(model: Status, reference: Status, *, has_assumptions: bool) -> Result:
    """Return the result for the two verdicts on one expectation."""
    if Status.INCONCLUSIVE in {model, reference}:
        return Result.INCONCLUSIVE
    if model is reference:
        return Result.BOTH_PASS if model is Status.PASSED else Result.BOTH_FAIL
    if model is Status.FAILED:
        return Result.FALSE_FAILURE
    return Result.UNVERIFIED_PASS if has_assumptions else Result.FALSE_PASS
