"""Prove a passing fix with two runs of a fault variant that differ only in the change of the fix.

A control needs no other test, so its result is the same for any selection of tests, shard or worker.
"""

from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, replace

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.phrases import format_time
from _mcast.analysis.verdicts.delivery import lost
from _mcast.analysis.verdicts.model import Status
from _mcast.analysis.verdicts.pairs import Violation, select
from _mcast.analysis.verdicts.verification import Verification, verify
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.runner.backends import MODEL
from _mcast.engine.runner.findings import Control, ControlState, Review
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import Prediction, predict_or_interrupt
from _mcast.engine.runner.sensitivity import defaults_of_violations
from _mcast.errors import HarnessError, ScenarioError
from _mcast.plan.build import build
from _mcast.plan.controls import InapplicableControlError, plan_control
from _mcast.plan.fix_changes import (
    Experiment,
    describe_invalid_combination,
    plan_combination,
    plan_experiments,
)
from _mcast.plan.types.model import Audience, Plan
from _mcast.plan.workloads.real_programs import runs_real_programs
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.model import VariantRole
from _mcast.verdict.acceptance import unaccepted
from _mcast.verdict.counterexamples import as_counterexample
from .coverage import horizon_s

_Run = Callable[[Plan], Outcome]
_MODEL_LIMITS = frozenset({AssumptionCode.PERMANENT_NEIGHBOURS, AssumptionCode.RANDOM_OUTCOME})
"""The assumptions under which a lab can show a fault that the model lacks."""


def predict_controls(fix: LoadedVariant, outcome: Outcome) -> Iterator[Control]:
    """Yield the model's result for each fault, up to the first fault that proves the fix."""
    is_predictable = bool(fix.faults) and _model_passes(outcome)
    for experiment in plan_experiments(fix):
        trial = _Trial(fix, outcome, experiment, _simulator(outcome))
        control = trial.predict() if is_predictable else trial.defer()
        yield control
        if control.state is ControlState.VIOLATED:
            return


def foresee_lab_controls(fix: LoadedVariant, plan: Plan, backend: str) -> list[Plan]:
    """Like ``plan_lab_controls``, but for a fix that has not run on ``backend`` yet.

    Only the plans that the model may not reproduce are examined, because the examination repeats the review.
    """
    if not fix.faults or not (plan.lab_only_features or plan.quirk or runs_real_programs(plan)):
        return []
    review = Review(controls=tuple(predict_controls(fix, Outcome(plan=plan, backend=backend))))
    return plan_lab_controls(fix, plan, review)


def plan_lab_controls(fix: LoadedVariant, plan: Plan, review: Review) -> list[Plan]:
    """Return the runs of the first experiment that the model has left open in the review of a fix."""
    unevaluated = {control.fault for control in review.open_controls}
    for experiment in plan_experiments(fix):
        if experiment.fault.name not in unevaluated:
            continue
        with suppress(ScenarioError, InapplicableControlError):
            runs = [plan_control(fix, plan, experiment.fault).plan]
            if experiment.combined is not None:
                runs.append(plan_combination(experiment.combined, plan))
            return runs
    return []


def with_lab_controls(fix: LoadedVariant, outcome: Outcome, run: _Run) -> Outcome:
    """Use ``run`` for the controls that the model could not evaluate, until a control proves the fix."""
    review = outcome.review
    if not review.open_controls:
        return outcome
    controls = {control.fault: control for control in review.controls}
    for experiment in plan_experiments(fix):
        name = experiment.fault.name
        if controls.get(name) in review.open_controls:
            controls[name] = _Trial(fix, outcome, experiment, outcome.backend).run_in_lab(run)
            review = replace(review, controls=tuple(controls.values()))
    return replace(outcome, review=review)


def find_missing_fault(fix: LoadedVariant) -> Iterator[Assumption]:
    """Withhold the pass of a fix whose file has no fault that could serve as a control."""
    if fix.role is VariantRole.FIX and not fix.faults:
        where = fix.where(("role",))
        reason = (
            f'the fix {fix.name} has no control, because no variant is a fault; add "role: fault" to the '
            'variant that shows the fault, and name that variant here with "fixes: NAME"'
        )
        code, file = AssumptionCode.UNPROVED_FIX, str(where.file)
        yield as_counterexample(code.assumption(file=file, line=where.line, reason=reason, fix=fix.name))


@dataclass(frozen=True, slots=True)
class _Trial:
    """Evaluates one experiment for the passing run of a fix, which is ``outcome``."""

    fix: LoadedVariant
    outcome: Outcome
    experiment: Experiment
    backend: str

    def predict(self) -> Control:
        """Evaluate the experiment in the model. The control stays unevaluated if a lab might differ."""
        runs: list[Outcome] = []

        def simulate(plan: Plan) -> Outcome:
            runs.append(predict_or_interrupt(plan, self.backend).outcome)
            return runs[-1]

        control = self._compare(simulate)
        has_lab = not self.outcome.virtual or self.outcome.other is not None
        if control.state is ControlState.INEFFECTIVE and has_lab and not _is_exact(runs[-1]):
            return self._unevaluated("the change may work only in a lab")
        is_met = control.state is ControlState.MET or (control.is_inapplicable and bool(runs))
        if not is_met:
            return control
        # This result counts against the fix, so check that it is not caused by a limit of the model.
        own_plan = replace(build(self.experiment.fault), seed=self.outcome.plan.seed)
        own = predict_or_interrupt(own_plan, self.backend)
        is_reproduced = own.outcome.status is Status.PASSED
        first_loss = _first_loss(own)
        is_exact, shows_loss = _is_exact(runs[-1]), first_loss is not None
        if not is_decisive(
            has_lab=has_lab, is_reproduced=is_reproduced, is_exact=is_exact, shows_loss=shows_loss
        ):
            return self._unevaluated("the fault may appear only in a lab; run the fix in a lab")
        return replace(control, reason=control.reason or _explain(self.outcome.plan, own_plan, first_loss))

    def defer(self) -> Control:
        """Leave the experiment to a lab, because the model might fail it with or without the fault."""
        try:
            plan_control(self.fix, self.outcome.plan, self.experiment.fault)
        except (ScenarioError, InapplicableControlError) as error:
            return self._unplanned(error)
        return self._unevaluated("the model cannot reproduce the run of the fix; run the fix in a lab")

    def run_in_lab(self, run: _Run) -> Control:
        """Evaluate the experiment with ``run``."""
        control = self._compare(run)
        if control.state is ControlState.MET:
            return replace(control, reason=_explain(self.outcome.plan, build(self.experiment.fault), None))
        return control

    def _unevaluated(self, reason: str, *, is_inapplicable: bool = False) -> Control:
        return replace(self._control(ControlState.UNEVALUATED, reason), is_inapplicable=is_inapplicable)

    def _unplanned(self, error: HarnessError) -> Control:
        is_inapplicable = isinstance(error, InapplicableControlError)
        return self._unevaluated(error.first_message, is_inapplicable=is_inapplicable)

    def _compare(self, run: _Run) -> Control:
        """Run the fault without the change and, unless the fix is that run, with the change."""
        experiment = self.experiment
        try:
            planned = plan_control(self.fix, self.outcome.plan, experiment.fault)
        except (ScenarioError, InapplicableControlError) as error:
            return self._unplanned(error)
        before = run(planned.plan)
        if before.status is not Status.FAILED or experiment.is_direct:
            return self._conclude(before, self.outcome, planned.omitted)
        if experiment.combined is None:
            return self._omitted(ControlState.UNPROVED, experiment.obstacle)
        try:
            combination = plan_combination(experiment.combined, self.outcome.plan)
        except ScenarioError as error:
            return self._omitted(ControlState.UNPROVED, describe_invalid_combination(error))
        return self._conclude(before, run(combination), planned.omitted)

    def _conclude(self, before: Outcome, after: Outcome, omitted: str) -> Control:
        """Compare the runs without and with the change. ``omitted`` states which check the first lacks."""
        match verify(before.status, after.status):
            case Verification.VERIFIED:
                return replace(self._control(ControlState.VIOLATED), assumptions=_used_defaults(before))
            case Verification.INEFFECTIVE:
                return self._omitted(ControlState.INEFFECTIVE, "its expectations fail with the whole fault")
            case Verification.NOT_NEEDED if omitted:
                reason = f"the fault passes the checks that apply to it, but {omitted}"
                return self._unevaluated(reason, is_inapplicable=True)
            case Verification.NOT_NEEDED:
                return self._control(ControlState.MET)
        return self._unevaluated(
            _describe_missing_result(after if before.status is Status.FAILED else before)
        )

    def _omitted(self, state: ControlState, finding: str) -> Control:
        fix, fault = self.fix, self.experiment.fault.name
        remedy = f'replace "role: fix" with "fixes: {fault}", and state only the change'
        if fix.fixes:
            remedy = "keep the steps of the fault"
        reason = f"the fix {fix.name} omits a part of the fault {fault}, and {finding}; {remedy}"
        return self._control(state, reason)

    def _control(self, state: ControlState, reason: str = "") -> Control:
        return Control(
            fault=self.experiment.fault.name,
            state=state,
            backend=self.backend,
            reason=reason,
            is_direct=self.experiment.is_direct,
            line=self.fix.where(("role",)).line,
        )


def is_decisive(*, has_lab: bool, is_reproduced: bool, is_exact: bool, shows_loss: bool) -> bool:
    """Return whether a control that meets the expectations in the model may fail its fix.

    ``is_reproduced`` and ``shows_loss`` describe the model's run of the fault with its own expectations.
    """
    if has_lab:  # a lab settles any doubt
        return is_reproduced and is_exact and shows_loss
    return is_reproduced or is_exact


def _used_defaults(violated: Outcome) -> tuple[Assumption, ...]:
    """Return the vendor defaults on which the violation of a control depends, unless its fault accepts them.

    One violation is enough, so these are the defaults of the failed expectation that has the fewest.
    """
    used = [unaccepted(defaults, violated.plan.accepted) for defaults in defaults_of_violations(violated)]
    return min(used, key=len, default=())


def _simulator(outcome: Outcome) -> str:
    return outcome.backend if outcome.virtual else MODEL


def _model_passes(outcome: Outcome) -> bool:
    for run in (outcome, outcome.other):
        if run is not None and run.backend == _simulator(outcome):
            return run.status is Status.PASSED
    return predict_or_interrupt(outcome.plan).outcome.status is Status.PASSED


def _is_exact(predicted: Outcome) -> bool:
    """Return whether nothing suggests that a lab would contradict a prediction."""
    has_limit = any(assumption.code in _MODEL_LIMITS for assumption in predicted.assumptions)
    return not (has_limit or predicted.plan.quirk or runs_real_programs(predicted.plan))


def _describe_missing_result(run: Outcome) -> str:
    if run.error is not None:
        return run.error.first_message
    details = (item.machine or item.got for item in run.verdicts if item.status is not Status.PASSED)
    return next(details, "the run was interrupted")


def _first_loss(prediction: Prediction) -> Violation | None:
    """Return the first loss in the streams that a run evaluates, or None without a loss."""
    plan = prediction.outcome.plan
    history = History(prediction.records, plan)
    losses = []
    for expectation in plan.expectations:
        if (subject := getattr(expectation, "subject", None)) is None:
            continue
        pairs = select(history, replace(subject, from_s=0.0, audience=Audience.MEMBERS)).pairs
        losses += [lost(pair) for pair in pairs if pair.first_missing() is not None]
    return min(losses, key=lambda loss: loss.at_s, default=None)


def _explain(fix: Plan, fault: Plan, first_loss: Violation | None) -> str:
    """Explain why a fault variant meets the expectations of a fix."""
    until_s = horizon_s(fix)
    part = "run of the fix ends" if until_s >= fix.duration_s else "expectations of the fix end"
    too_short = f"but the {part} at {format_time(until_s)}. Check the fix for longer."
    if first_loss is not None and first_loss.at_s >= until_s:
        return f"The fault of {fault.variant} appears at {format_time(first_loss.at_s)}, {too_short}"
    if first_loss is None and horizon_s(fault) > until_s:
        return f"The variant {fault.variant} is checked until {format_time(horizon_s(fault))}, {too_short}"
    loss = ""
    if first_loss is not None:
        pair, time = first_loss.pair, format_time(first_loss.at_s)
        loss = f", which first loses a datagram from {pair.sender} to {pair.receiver} at {time}"
    return (
        f"No expectation of the fix detects the fault of {fault.variant}{loss}. "
        "Add an expectation that holds only with the fix."
    )
