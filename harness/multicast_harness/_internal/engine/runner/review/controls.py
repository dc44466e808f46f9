"""Evaluate the expectations of a passing fix against the fault variants of its file.

A control depends on no other run, so its result is the same for any selection of tests, shard or worker.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace

from multicast_harness._internal.analysis.observations.history import History
from multicast_harness._internal.analysis.observations.phrases import format_time
from multicast_harness._internal.analysis.verdicts.model import Status
from multicast_harness._internal.analysis.verdicts.pairs import select
from multicast_harness._internal.assumptions import AssumptionCode
from multicast_harness._internal.errors import HarnessError, ScenarioError
from multicast_harness._internal.plan.build import build
from multicast_harness._internal.plan.controls import ControlPlan, plan_control
from multicast_harness._internal.plan.types.model import Audience, Plan
from multicast_harness._internal.plan.workloads.real_programs import runs_real_programs
from multicast_harness._internal.scenario.loader import LoadedVariant
from ..backends import MODEL
from ..outcome import Outcome
from ..predict import Prediction, predict_or_interrupt
from .coverage import horizon_s
from .model import Control, ControlState

_MODEL_LIMITS = frozenset({AssumptionCode.PERMANENT_NEIGHBOURS, AssumptionCode.RANDOM_OUTCOME})
"""The assumptions under which a lab can show a fault that the model lacks."""


def predict_controls(fix: LoadedVariant, outcome: Outcome) -> Iterator[Control]:
    """Yield the model's result for each fault, up to the first fault that violates the expectations."""
    is_predictable = bool(fix.faults) and _model_passes(outcome)
    for fault in fix.faults:
        if not is_predictable:  # the model might fail the expectations with or without the fault
            yield _unevaluated(fault, MODEL, "the model cannot reproduce the run of the fix")
            continue
        try:
            control = _predict_control(fix, outcome, fault)
        except ScenarioError as error:
            control = _unevaluated(fault, MODEL, _describe_error(error))
        yield control
        if control.state is ControlState.VIOLATED:
            return


def with_lab_controls(fix: LoadedVariant, outcome: Outcome, run: Callable[[Plan], Outcome]) -> Outcome:
    """Use ``run`` for the controls that the model could not evaluate, until a control confirms the fix."""
    review = outcome.review
    controls = {control.fault: control for control in review.controls}
    for fault in fix.faults:
        if controls.get(fault.name) not in review.open_controls:
            continue
        try:
            planned = plan_control(fix, outcome.plan, fault)
            control = _control_from(fault, planned, run(planned.plan))
            if control.state is ControlState.MET:
                control = replace(control, reason=_explain(outcome.plan, build(fault), None))
        except ScenarioError as error:
            control = _unevaluated(fault, outcome.backend, _describe_error(error))
        controls[fault.name] = control
        review = replace(review, controls=tuple(controls.values()))
    return replace(outcome, review=review)


def _simulator(outcome: Outcome) -> str:
    return outcome.backend if outcome.virtual else MODEL


def _model_passes(outcome: Outcome) -> bool:
    for run in (outcome, outcome.other):
        if run is not None and run.backend == _simulator(outcome):
            return run.status is Status.PASSED
    return predict_or_interrupt(outcome.plan).outcome.status is Status.PASSED


def _predict_control(fix: LoadedVariant, outcome: Outcome, fault: LoadedVariant) -> Control:
    planned = plan_control(fix, outcome.plan, fault)
    predicted = predict_or_interrupt(planned.plan, _simulator(outcome)).outcome
    control = _control_from(fault, planned, predicted)
    if control.state is not ControlState.MET:
        return control
    # This result can fail the fix, so check that it is not caused by a limit of the model.
    own = predict_or_interrupt(replace(build(fault), seed=outcome.plan.seed), _simulator(outcome))
    is_reproduced = own.outcome.status is Status.PASSED
    first_loss_s = _first_loss_s(own)
    if outcome.virtual and outcome.other is None:
        is_decisive = is_reproduced or _is_exact(predicted)
    else:  # a lab is available, and settles any doubt
        is_decisive = is_reproduced and _is_exact(predicted) and first_loss_s is not None
    if not is_decisive:
        return _unevaluated(fault, MODEL, "the fault may appear only in a lab")
    return replace(control, reason=_explain(outcome.plan, own.outcome.plan, first_loss_s))


def _is_exact(predicted: Outcome) -> bool:
    """Return whether nothing suggests that a lab would contradict a prediction."""
    has_limit = any(assumption.code in _MODEL_LIMITS for assumption in predicted.assumptions)
    return not (has_limit or predicted.plan.quirk or runs_real_programs(predicted.plan))


def _control_from(fault: LoadedVariant, planned: ControlPlan, run: Outcome) -> Control:
    if run.status is Status.FAILED:
        return Control(fault=fault.name, state=ControlState.VIOLATED, backend=run.backend)
    if run.error is not None:
        return _unevaluated(fault, run.backend, _describe_error(run.error))
    if run.status is not Status.PASSED:
        details = (item.machine or item.got for item in run.verdicts if item.status is not Status.PASSED)
        return _unevaluated(fault, run.backend, next(details, "the run was interrupted"))
    if planned.omitted:
        reason = (
            f"the fault meets all expectations that apply to it, and others do not apply: {planned.omitted}"
        )
        return _unevaluated(fault, run.backend, reason)
    return Control(fault=fault.name, state=ControlState.MET, backend=run.backend)


def _unevaluated(fault: LoadedVariant, backend: str, reason: str) -> Control:
    return Control(fault=fault.name, state=ControlState.UNEVALUATED, backend=backend, reason=reason)


def _describe_error(error: HarnessError) -> str:
    return error.problems[0].message if isinstance(error, ScenarioError) else str(error)


def _first_loss_s(prediction: Prediction) -> float | None:
    """Return the time of the first loss in the streams that a run evaluates, or None without a loss."""
    plan = prediction.outcome.plan
    history = History(prediction.records, plan)
    times_s = []
    for expectation in plan.expectations:
        if (subject := getattr(expectation, "subject", None)) is None:
            continue
        for pair in select(history, replace(subject, from_s=0.0, audience=Audience.MEMBERS)).pairs:
            number = pair.first_missing()
            if number is not None:
                times_s.append(pair.stream.sent_at(number))
    return min(times_s, default=None)


def _explain(fix: Plan, fault: Plan, first_loss_s: float | None) -> str:
    """Explain why a fault variant meets the expectations of a fix."""
    until_s = horizon_s(fix)
    part = "run of the fix ends" if until_s >= fix.duration_s else "expectations of the fix end"
    too_short = f"but the {part} at {format_time(until_s)}. Check the fix for longer."
    if first_loss_s is not None and first_loss_s >= until_s:
        return f"The fault of {fault.variant} appears at {format_time(first_loss_s)}, {too_short}"
    if first_loss_s is None and horizon_s(fault) > until_s:
        return f"The variant {fault.variant} is checked until {format_time(horizon_s(fault))}, {too_short}"
    loss = "" if first_loss_s is None else f", which first loses a datagram at {format_time(first_loss_s)}"
    return (
        f"No expectation of the fix detects the fault of {fault.variant}{loss}. "
        "Add an expectation that holds only with the fix."
    )
