"""Check a generated scenario before it is written, with the review and the controls that pytest applies."""

import tempfile
from collections.abc import Sequence
from pathlib import Path

from ..analysis.observations.model import Record
from ..analysis.observations.record import read
from ..analysis.verdicts.judge import judge, overall
from ..analysis.verdicts.model import Status
from ..engine.runner.backends import MODEL
from ..engine.runner.outcome import Outcome
from ..engine.runner.predict import Prediction, predict_or_interrupt
from ..engine.runner.request import RunRequest
from ..errors import ExitCode, HarnessError
from ..files import write_atomically
from ..plan.build import build
from ..plan.types.model import Plan
from ..review.checks import with_review
from ..review.conclusion import apply_review
from ..review.controls import with_lab_controls
from ..review.runs import Runs
from ..scenario.loader import LoadedVariant, load
from ..scenario.model import VariantRole


class FailedCheckError(HarnessError):
    """Raised when a variant of a generated scenario does not pass, or when no control proves a fix."""

    exit_code = ExitCode.NOTHING

    def __init__(self, variant: str, problem: str) -> None:
        super().__init__(f"the variant {variant} {problem}")
        self.variant = variant


class ScenarioCheck:
    """Checks the versions of one scenario that differ only in their expectations, comments and layout.

    A variant runs once for each duration, so a fault that lasts as long as its fix is also the control.
    """

    def __init__(self, backend: str = MODEL) -> None:
        self.backend = backend
        self._records: dict[tuple[str, float], Sequence[Record]] = {}

    def add_run(self, variant: str, duration_s: float, records: Sequence[Record]) -> None:
        """Store a run that has already been made on the backend, so that it is evaluated but not repeated."""
        self._records[variant, duration_s] = records

    def verify(self, text: str) -> dict[str, Outcome]:
        """Return the reviewed outcome of each variant of a scenario, whose paths must be absolute.

        Raises FailedCheckError, KeyboardInterrupt, or the HarnessError that prevents a run.
        """
        with tempfile.TemporaryDirectory(prefix="mcast-check-") as folder:
            file = Path(folder) / "case.scenario.yaml"
            write_atomically(file, text)
            return {variant.name: self._verify_variant(variant) for variant in load(file).variants}

    def _verify_variant(self, variant: LoadedVariant) -> Outcome:
        run = self.run(build(variant))
        outcome = with_review(run.outcome, run.records, variant)
        outcome.raise_error()
        if self.backend != MODEL:
            outcome = with_lab_controls(variant, outcome, self._run_control)
        if outcome.status is not Status.PASSED:
            results = (
                item.machine or item.got for item in outcome.verdicts if item.status is not Status.PASSED
            )
            raise FailedCheckError(variant.name, f"fails: {next(results, 'it has no expectations')}")
        if variant.role is VariantRole.FIX and not outcome.review.proves_fix:
            reasons = " ".join(control.reason for control in outcome.review.controls)
            raise FailedCheckError(variant.name, f"is not proved by its control: {reasons}")
        return apply_review(outcome)

    def _run_control(self, plan: Plan) -> Outcome:
        # A control can also combine a fix with a fault. That run differs from the fix, whose name it has.
        is_fault = plan.role == VariantRole.FAULT
        return (self.run(plan) if is_fault else _execute(plan, self.backend)).outcome

    def run(self, plan: Plan) -> Prediction:
        """Evaluate a variant or a control, and run it first if needed. Raises the errors of the run."""
        key = plan.variant, plan.duration_s
        if (records := self._records.get(key)) is None:
            result = _execute(plan, self.backend)
            self._records[key] = result.records
            return result
        verdicts = judge(plan, records)
        outcome = Outcome(
            plan=plan,
            backend=self.backend,
            virtual=self.backend == MODEL,
            verdicts=verdicts,
            status=overall(verdicts),
        )
        return Prediction(outcome=outcome, records=tuple(records))


def _execute(plan: Plan, backend: str) -> Prediction:
    if backend == MODEL:
        result = predict_or_interrupt(plan)
    else:
        # Only the user's site option adds an image.
        request = RunRequest(
            plan=plan, backend=backend, parent=plan.file.parent, allow_programs=bool(plan.images)
        )
        with Runs() as runs:
            runs.submit(plan.variant, request)
            outcome = runs.wait(plan.variant)
        records = read(outcome.folder) if outcome.folder and outcome.status else ()
        result = Prediction(outcome=outcome, records=tuple(records))
    result.outcome.raise_error()
    return result
