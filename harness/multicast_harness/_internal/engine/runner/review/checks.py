"""Apply all checks of the review to a run."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from multicast_harness._internal.analysis.observations.history import History
from multicast_harness._internal.analysis.observations.model import Record
from multicast_harness._internal.analysis.verdicts.model import Status
from multicast_harness._internal.assumptions import Assumption
from multicast_harness._internal.plan.types.model import ExpectHeal, Plan
from multicast_harness._internal.scenario.loader import LoadedVariant
from multicast_harness._internal.scenario.model import VariantRole
from ..outcome import Outcome
from ..predict import Prediction, predict_or_interrupt
from . import coverage
from .conclusion import conclude
from .controls import find_missing_fault, predict_controls
from .expiry import find_late_expiry, may_expire_later
from .model import ControlState, Review
from .symptoms import find_remaining_symptoms

_MAX_PREVIEW_HOSTS = 100
"""The size of the largest network that is simulated for the sake of its warnings alone."""


def with_review(outcome: Outcome, records: Sequence[Record], variant: LoadedVariant | None) -> Outcome:
    """Attach a review to a passing run of ``variant``. Without a variant, the outcome is unchanged.

    The status stays the same until ``conclude`` applies the review, so a failed control causes no retry.
    """
    if variant is None or outcome.status is not Status.PASSED:
        return outcome
    try:
        history = History(records, outcome.plan)
        review = review_run(variant, history)
        controls = tuple(predict_controls(variant, outcome))
    except KeyboardInterrupt:
        return outcome.as_interrupted()
    doubts = list(review.doubts)
    # Without "fixes", the fault of a fix is the one that has proved it.
    proving = {control.fault for control in controls if control.state is ControlState.VIOLATED}
    for fault in variant.faults:
        if fault.name in {variant.fixes, *proving}:
            doubts += find_remaining_symptoms(fault, history)
    return replace(outcome, review=replace(review, controls=controls, doubts=tuple(doubts)))


def reviewed_outcome(prediction: Prediction, variant: LoadedVariant | None) -> Outcome:
    """Return the final outcome of a prediction."""
    return conclude(with_review(prediction.outcome, prediction.records, variant))


def review_run(variant: LoadedVariant, history: History) -> Review:
    """Return the findings about a passing run, without the controls. Raises KeyboardInterrupt."""
    doubts = [*_planned_doubts(variant, history.plan), *coverage.find_unexpected_fencing(variant, history)]
    warnings = list(coverage.find_duplicates(variant, history))
    doubts += find_late_expiry(variant, history)
    if not variant.faults:  # a fix may prevent the loss, and its control shows that there was a fault
        doubts += coverage.find_untested_recoveries(history)
    if _claims_working_cluster(variant, history.plan):
        from . import clusters  # noqa: PLC0415  most plans have no cluster

        doubts += (*clusters.find_early_checks(history), *clusters.find_unexpected_stalls(variant, history))
        doubts += clusters.find_split_brains(history)
        warnings += clusters.find_unchecked_states(variant, history)
    return Review(doubts=tuple(doubts), warnings=tuple(warnings))


def preview(variant: LoadedVariant, plan: Plan) -> Review:
    """Return the findings about the length of a run that has not taken place. Raises KeyboardInterrupt.

    The model runs only if the plan suggests such a finding.
    """
    has_recovery = any(isinstance(expectation, ExpectHeal) for expectation in plan.expectations)
    is_suspect = (has_recovery and not variant.faults) or may_expire_later(variant, plan)
    if not is_suspect and _claims_working_cluster(variant, plan):
        from .clusters import may_end_early  # noqa: PLC0415  most plans have no cluster

        is_suspect = may_end_early(plan)
    if is_suspect and len(plan.hosts) <= _MAX_PREVIEW_HOSTS:
        prediction = predict_or_interrupt(plan)
        if prediction.outcome.status is Status.PASSED:
            return review_run(variant, History(prediction.records, plan))
    return Review(doubts=_planned_doubts(variant, plan) if plan.expectations else ())


def _claims_working_cluster(variant: LoadedVariant, plan: Plan) -> bool:
    return variant.role is not VariantRole.FAULT and any(tool.program == "corosync" for tool in plan.tools)


def _planned_doubts(variant: LoadedVariant, plan: Plan) -> tuple[Assumption, ...]:
    uncovered = (*coverage.find_unchecked_steps(variant, plan), *coverage.find_idle_windows(variant, plan))
    return (*plan.doubtful_warnings, *uncovered, *find_missing_fault(variant))
