"""Apply a review to the outcome of a run, and keep it in the run folder for later evaluations."""

import json
from dataclasses import asdict, replace
from pathlib import Path
from typing import Any

from _mcast.analysis.verdicts.host_load import end_time_s
from _mcast.analysis.verdicts.model import Status
from _mcast.analysis.verdicts.phrases import listed
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.runner.findings import Control, ControlState, Review
from _mcast.engine.runner.outcome import Outcome
from _mcast.errors import Problem, ScenarioError, write_error
from _mcast.files import write_atomically
from _mcast.verdict.acceptance import unaccepted
from _mcast.verdict.counterexamples import as_counterexample

FILE = "review.json"


def conclude(outcome: Outcome) -> Outcome:
    """Store the review of a run in its folders, and return the outcome to which the review leads."""
    # The records of a run do not show whether its last attempt was disturbed.
    of_host = (item for item in outcome.assumptions if item.code is AssumptionCode.HOST_LOAD)
    review = replace(outcome.review, doubts=tuple(dict.fromkeys((*outcome.review.doubts, *of_host))))
    if review == Review():
        return outcome
    data = {
        "controls": [_dump_control(control) for control in review.controls],
        "doubts": [doubt.as_data() for doubt in review.doubts],
        "warnings": [asdict(warning) for warning in review.warnings],
        "fault": review.fault,
        "differences": review.differences,
        "outages": review.outages,
    }
    for run in (outcome, outcome.other):
        if run is not None and run.folder is not None:
            try:
                write_atomically(run.folder / FILE, json.dumps(data, default=str))
            except OSError as error:
                return replace(outcome, status=None, error=write_error(run.folder / FILE, error))
    return apply_review(replace(outcome, review=review))


def with_stored_review(outcome: Outcome, folder: Path) -> Outcome:
    """Apply the review in a run folder, if it has one. Raises ScenarioError if the review is damaged."""
    file = folder / FILE
    if not file.exists():
        return outcome
    try:
        data = json.loads(file.read_text(encoding="utf-8"))
        review = Review(
            controls=tuple(map(_load_control, data["controls"])),
            doubts=tuple(map(Assumption.from_data, data["doubts"])),
            warnings=tuple(Problem(**{**item, "file": Path(item["file"])}) for item in data["warnings"]),
            fault=str(data.get("fault", "")),
            differences=tuple(map(str, data.get("differences", ()))),
            outages=tuple(map(str, data.get("outages", ()))),
        )
    except (OSError, ValueError, KeyError, TypeError, AttributeError) as error:
        raise ScenarioError.for_file(file, f"not a valid review: {error}") from error
    return apply_review(replace(outcome, review=review))


def _dump_control(control: Control) -> dict[str, Any]:
    return {**asdict(control), "assumptions": [item.as_data() for item in control.assumptions]}


def _load_control(data: dict[str, Any]) -> Control:
    assumptions = tuple(map(Assumption.from_data, data.get("assumptions", ())))
    return Control(**{**data, "state": ControlState(data["state"]), "assumptions": assumptions})


def apply_review(outcome: Outcome) -> Outcome:
    """Fail a fix that its controls refute, and add a doubt for each control that leaves it unproved."""
    review = outcome.review
    if outcome.status is not Status.PASSED:
        return outcome
    doubts, file = list(review.doubts), str(outcome.plan.file)
    is_unprovable = all(control.is_inapplicable for control in review.open_controls)
    for control in review.open_controls:
        reason = (
            f"it is unknown whether {control.fault} would violate the expectations of the fix "
            f"{outcome.plan.variant}: {control.reason}"
        )
        code = AssumptionCode.UNEVALUATED_CONTROL
        doubt = code.assumption(file=file, line=control.line, reason=reason, fault=control.fault)
        doubts.append(as_counterexample(doubt) if is_unprovable else doubt)
    ineffective = []
    for control in review.omitted_faults:
        code, fix = AssumptionCode.UNPROVED_FIX, outcome.plan.variant
        doubt = code.assumption(file=file, line=control.line, reason=control.reason, fix=fix)
        # Stored scenarios use the parameter "fix" to state that the fault's steps do not apply to their fix.
        reviewed = [entry for entry in outcome.plan.accepted if entry.parameters]
        if control.state is ControlState.UNPROVED and is_unprovable:
            doubts.append(as_counterexample(doubt))
        elif control.state is ControlState.INEFFECTIVE and unaccepted((doubt,), reviewed):
            ineffective.append(control)
        else:
            doubts.append(doubt)
    outcome = replace(outcome, review=replace(review, doubts=tuple(doubts)))
    if review.refutes_fix:
        met = [control for control in review.controls if control.state is ControlState.MET]
        return _fail_fix(
            outcome,
            conclusion="The fix is not tested, because its expectations also hold without it.",
            cause=" ".join(control.reason for control in met),
            expected="a fault variant violates at least one expectation of the fix",
            got=f"all expectations hold for {listed(control.fault for control in met)}",
        )
    if ineffective:
        return _fail_fix(
            outcome,
            conclusion="The fix repairs nothing, and passes only because it omits the fault.",
            cause=" ".join(f"{control.reason[0].upper()}{control.reason[1:]}." for control in ineffective),
            expected="the expectations hold if the change is applied to the fault",
            got=f"they fail for {listed(control.fault for control in ineffective)}",
        )
    return outcome


def _fail_fix(outcome: Outcome, *, conclusion: str, cause: str, expected: str, got: str) -> Outcome:
    """Fail the expectation that ends last, so that every kind of report shows the failed control."""
    last = max(
        outcome.verdicts,
        key=lambda verdict: (end_time_s(verdict.expectation), verdict.expectation.where.line),
    )
    failed = replace(
        last, status=Status.FAILED, conclusion=conclusion, cause=cause, expected=expected, got=got
    )
    verdicts = tuple(failed if verdict is last else verdict for verdict in outcome.verdicts)
    return replace(outcome, verdicts=verdicts, status=Status.FAILED)
