"""Apply all checks of the review to a run."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Record
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.runner.findings import Review
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import predict_or_interrupt
from _mcast.errors import HarnessError, ScenarioError
from _mcast.plan.build import build
from _mcast.plan.fix_difference import compare_with_fault
from _mcast.plan.types.model import ExpectHeal, Plan
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.model import VariantRole
from . import coverage
from .avoidance import find_reduced_traffic, find_unnamed_removals
from .continuation import Continuation, has_cluster
from .controls import find_missing_fault, predict_controls, with_lab_controls
from .excess_losses import find_excess_losses
from .expiry import find_late_expiry, may_expire_later
from .guessed_failures import find_guessed_failure
from .lasting_harm import find_lasting_harms
from .missed_faults import find_missed_faults
from .other_runs import reproduce, with_failing_run
from .outages import describe_outages
from .symptoms import find_remaining_symptoms
from .variations import Variations
lazy from . import clusters

_MAX_PREVIEW_HOSTS = 100
"""The size of the largest network that is simulated for the sake of its warnings alone."""
_IDLE_FAULT_CODES = frozenset({AssumptionCode.UNTESTED_RECOVERY, AssumptionCode.SCENARIO_WARNING})
"""The findings that can already report a fault without an effect."""
_MAX_DIFFERENCES = 6
"""The number of lines in which a fix shows its change."""


def with_review(outcome: Outcome, records: Sequence[Record], variant: LoadedVariant | None) -> Outcome:
    """Attach a review to a run of ``variant``. Without a variant, the outcome is unchanged.

    The status stays the same until ``conclude`` applies the review, so a failed control causes no retry.
    """
    if variant is None or outcome.status not in {Status.PASSED, Status.FAILED}:
        return outcome
    try:
        if outcome.status is Status.FAILED:
            return replace(outcome, review=Review(doubts=find_guessed_failure(outcome)))
        history = History(records, outcome.plan)
        prediction = reproduce(outcome, records)
        continuation = Continuation(variant, outcome.plan, is_reproduced=prediction is not None)
        review = _review_run(variant, history, continuation)
        review = replace(review, controls=tuple(predict_controls(variant, outcome)))
        review = _compared_with_fault(review, variant, history)
        review = _with_lasting_harms(review, variant, history, continuation)
        review = replace(review, doubts=(*review.doubts, *_built_in_differences(variant, outcome, history)))
        review = replace(review, doubts=(*review.doubts, *find_excess_losses(outcome, history, prediction)))
        if _IDLE_FAULT_CODES.isdisjoint(doubt.code for doubt in review.doubts):
            review = replace(review, doubts=(*review.doubts, *find_missed_faults(variant, prediction)))
        if variant.role is VariantRole.FIX:
            review = replace(review, outages=describe_outages(history))
        variations = Variations(variant, outcome.plan)
        return with_failing_run(replace(outcome, review=review), history, prediction, variations)
    except KeyboardInterrupt:
        return outcome.as_interrupted()


def find_in_run(variant: LoadedVariant, outcome: Outcome, history: History) -> list[Assumption]:
    """Return the findings about a passing run that need no further run."""
    return [*_unexpected_events(variant, history), *_built_in_differences(variant, outcome, history)]


def _unexpected_events(variant: LoadedVariant, history: History) -> Iterator[Assumption]:
    """Yield the events of the clusters that no expectation states."""
    yield from coverage.find_unexpected_fencing(variant, history)
    if _claims_working_cluster(variant, history.plan):
        yield from clusters.find_unexpected_stalls(variant, history)
        yield from clusters.find_split_brains(history)


def _built_in_differences(variant: LoadedVariant, outcome: Outcome, history: History) -> Iterator[Assumption]:
    if has_cluster(history.plan):
        yield from clusters.find_built_in_differences(variant, history, outcome.assumptions)


def with_completed_review(outcome: Outcome, fix: LoadedVariant, run: Callable[[Plan], Outcome]) -> Outcome:
    """Complete the review of a lab, by using ``run`` for the controls that the model could not evaluate."""
    if not outcome.review.open_controls or outcome.folder is None:
        return outcome
    completed = with_lab_controls(fix, outcome, run)
    if not completed.review.proves_fix:
        return completed
    try:
        records = tuple(read(outcome.folder))
    except HarnessError as error:
        return replace(outcome, status=None, error=error)
    history = History(records, outcome.plan)
    review = _compared_with_fault(completed.review, fix, history)
    if any(doubt.code is AssumptionCode.LASTING_HARM for doubt in review.doubts):
        # The comparison with the fault may have added a warning about the same harm.
        continuation = Continuation(fix, outcome.plan, is_reproduced=reproduce(outcome, records) is not None)
        review = _with_lasting_harms(review, fix, history, continuation)
    return replace(completed, review=review)


def _with_lasting_harms(
    review: Review, variant: LoadedVariant, history: History, continuation: Continuation
) -> Review:
    """Report the lasting harms that the other doubts of a review omit. Raises KeyboardInterrupt."""
    others = [doubt for doubt in review.doubts if doubt.code is not AssumptionCode.LASTING_HARM]
    return replace(review, doubts=(*others, *find_lasting_harms(variant, history, continuation, others)))


def _compared_with_fault(review: Review, fix: LoadedVariant, history: History) -> Review:
    """Add the differences of a fix from its fault, if that is known, and the doubts that they raise."""
    # Without "fixes", the fault of a fix is the one that has proved it.
    name = fix.fixes or (review.proof.fault if review.proof else None)
    fault = next((fault for fault in fix.faults if fault.name == name), None)
    if fault is None:
        return review
    try:
        plan = build(fault)
    except ScenarioError:  # the fault's own test reports this
        return review
    symptoms = tuple(find_remaining_symptoms(plan, history))
    # If a missing host has left the fix unproved or a symptom unchecked, it already has a warning.
    counts_hosts = review.proves_fix and not symptoms
    differences, variations = compare_with_fault(fix, fault), Variations(fix, history.plan)
    reductions = find_reduced_traffic(variations, fault, plan, differences, counts_hosts=counts_hosts)
    removals = find_unnamed_removals(variations, fault.name, differences)
    doubts = tuple(dict.fromkeys((*review.doubts, *symptoms, *reductions, *removals)))
    lines = [str(difference) for difference in differences]
    if len(lines) > _MAX_DIFFERENCES:
        lines[_MAX_DIFFERENCES - 1 :] = [f"{len(lines) - _MAX_DIFFERENCES + 1} more differences"]
    return replace(review, doubts=doubts, fault=fault.name, differences=tuple(lines))


def _review_run(variant: LoadedVariant, history: History, continuation: Continuation) -> Review:
    """Return the findings about a passing run, without the controls. Raises KeyboardInterrupt."""
    doubts = [*_planned_doubts(variant, history.plan), *_unexpected_events(variant, history)]
    warnings = tuple(coverage.find_duplicates(variant, history))
    doubts += find_late_expiry(variant, history, continuation)
    if not variant.faults:  # a fix may prevent the loss, and its control shows that there was a fault
        doubts += coverage.find_untested_recoveries(history)
    if _claims_working_cluster(variant, history.plan):
        doubts += clusters.find_early_checks(history, lambda: continuation.history)
        doubts += clusters.find_unchecked_states(variant, history)
    return Review(doubts=tuple(doubts), warnings=warnings)


def preview(variant: LoadedVariant, plan: Plan) -> Review:
    """Return the findings about the length of a run that has not taken place. Raises KeyboardInterrupt.

    The model runs only if the plan suggests such a finding.
    """
    has_recovery = any(isinstance(expectation, ExpectHeal) for expectation in plan.expectations)
    is_suspect = (has_recovery and not variant.faults) or may_expire_later(variant, plan)
    if not is_suspect and _claims_working_cluster(variant, plan):
        is_suspect = clusters.may_end_early(plan)
    if is_suspect and len(plan.hosts) <= _MAX_PREVIEW_HOSTS:
        prediction = predict_or_interrupt(plan)
        if prediction.outcome.status is Status.PASSED:
            return _review_run(variant, History(prediction.records, plan), Continuation(variant, plan))
    return Review(doubts=_planned_doubts(variant, plan) if plan.expectations else ())


def _claims_working_cluster(variant: LoadedVariant, plan: Plan) -> bool:
    return variant.role is not VariantRole.FAULT and has_cluster(plan)


def _planned_doubts(variant: LoadedVariant, plan: Plan) -> tuple[Assumption, ...]:
    uncovered = (*coverage.find_unchecked_steps(variant, plan), *coverage.find_idle_windows(variant, plan))
    return (*plan.doubtful_warnings, *uncovered, *find_missing_fault(variant))
