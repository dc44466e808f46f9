"""The result of one run: its verdicts, or the error that prevented the evaluation.

Outcomes are sent through a pipe from the lab process, so all of their contents must be picklable. This module
does not run, print or evaluate anything.
"""

import shlex
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING

from _mcast.analysis.verdicts.model import Status, Verdict, result_assumptions
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.errors import ExitCode, HarnessError
from _mcast.plan.types.model import Plan
from _mcast.verdict import decide
from _mcast.verdict.acceptance import Acceptance, subjects_of, unaccepted, used_entries
from _mcast.verdict.counterexamples import is_counterexample
from .findings import Review
from .program_checks import ALLOW_OPTION
lazy from ..common.programs import TimeStalledError

if TYPE_CHECKING:
    from _mcast.analysis.comparison.model import Comparison


@dataclass(frozen=True, slots=True, kw_only=True)
class Outcome:
    """The result of one run.

    ``status`` is None if the run could not be evaluated, because of ``error`` or an interruption. ``remarks``
    are sentences that every report must show, for example that the run was retried. ``impairments`` describes
    drops and delays caused by the host rather than by the scenario.

    If a second backend was requested, ``other`` is its outcome. ``comparison`` is set if both runs produced
    verdicts.
    """

    plan: Plan
    backend: str
    virtual: bool = False
    """Whether the run was simulated. A simulated run has no lab that could be left running."""
    kernel: str = ""
    verdicts: tuple[Verdict, ...] = ()
    status: Status | None = None
    folder: Path | None = None
    real_s: float = 0.0
    error: HarnessError | None = None
    interrupted: bool = False
    impairments: str = ""
    lost: bool = False
    """Whether the test host dropped frames during the run, which is more serious than a scheduling delay."""
    delay_s: float = 0.0
    """The longest scheduling delay that the test host caused, in scenario seconds."""
    delay_count: int = 0
    """The number of times that the lab has reported a delay of its own."""
    suspended_s: float = 0.0
    """The wall-clock time for which the test host or the lab's process was suspended during the run."""
    fault: str = ""
    """A description of a crash, an unexpected exit or forbidden output, which a retry must not cancel."""
    is_pass_doubtful: bool = False
    """Whether a stall of the test host can have produced an expected symptom, or shortened a fault."""
    has_silent_lacp: bool = False
    """Whether a step has silenced an LACP member of a bond that a host has created itself."""
    is_timed_out: bool = False
    """Whether the lab was stopped because it exceeded its time limit. ``error`` is then set."""
    retries: int = 0
    """The number of earlier attempts that were discarded because the test host disturbed them."""
    remarks: tuple[str, ...] = ()
    other: Outcome | None = None
    comparison: Comparison | None = None
    given: tuple[str, ...] = ()
    """The command-line options that are needed to repeat the run, such as ("--folder", "runs")."""
    strict: bool = False
    """Whether a passing run counts as unverified if the result depends on assumptions."""
    fault_cause: str = ""
    """The cause of the symptom that a passing fault variant expects, if the run was asked to explain it."""
    review: Review = field(default_factory=Review)
    """The controls of a fix, and the warnings about a pass."""

    @property
    def assumptions(self) -> tuple[Assumption, ...]:
        """Return the assumptions that could affect this result, including accepted assumptions."""
        own, proof = self._assumptions_of_runs(), self.review.proof
        of_control = () if proof is None else proof.assumptions_besides(own)
        # The review repeats an assumption for which it has found a counterexample.
        repeated = {(item.code, subjects_of(item)) for item in self.review.doubts if is_counterexample(item)}
        if repeated:
            own = tuple(item for item in own if (item.code, subjects_of(item)) not in repeated)
        return (*self.review.doubts, *own, *of_control)

    @property
    def open_assumptions(self) -> tuple[Assumption, ...]:
        """Return the assumptions that the scenario does not accept. They withhold a strict pass."""
        return unaccepted(self.assumptions, self.plan.accepted)

    @property
    def counterexamples(self) -> tuple[Assumption, ...]:
        """Return the open assumptions that withhold a pass outside strict mode."""
        return find_counterexamples(self.assumptions, self.plan, is_tested=bool(self.plan.role))

    @property
    def accepted(self) -> tuple[Acceptance, ...]:
        """Return the scenario's ``accept`` entries that apply to this result."""
        return used_entries(self.assumptions, self.plan.accepted)

    @property
    def warnings(self) -> tuple[str, ...]:
        """Return the warnings about the scenario and its run, except those that it accepts."""
        planned = self.plan.doubtful_warnings
        listed = {(doubt.line, doubt.reason) for doubt in planned}
        others = [item for item in self.plan.warnings if (item.line, item.message) not in listed]
        doubts = unaccepted((*planned, *self.review.doubts), self.plan.accepted)
        return tuple(dict.fromkeys(map(str, (*doubts, *others, *self.review.warnings))))

    def as_interrupted(self) -> Outcome:
        """Return a copy without a verdict, for a run whose review was interrupted."""
        return replace(self, verdicts=(), status=None, interrupted=True)

    def raise_error(self) -> None:
        """Raise KeyboardInterrupt if the run was interrupted, or the HarnessError that has ended it."""
        if self.interrupted:
            raise KeyboardInterrupt
        if self.error is not None:
            raise self.error

    def _assumptions_of_runs(self) -> tuple[Assumption, ...]:
        if self.other is None:
            return result_assumptions(self.plan, self.verdicts)
        found = result_assumptions(self.plan, (*self.verdicts, *self.other.verdicts))
        lab = self.other if self.virtual else self
        if not lab.verdicts:
            return found
        # The lab has tested the model's lack of neighbour resolution, unless it lists the assumption itself.
        in_lab = result_assumptions(self.plan, lab.verdicts)
        tested = AssumptionCode.PERMANENT_NEIGHBOURS
        return tuple(item for item in found if item.code is not tested or item in in_lab)

    @property
    def is_unverified(self) -> bool:
        """Return whether the run has no certain failure, but the result depends on assumptions."""
        return self._exit_code(strict=True) is ExitCode.UNVERIFIED

    @property
    def is_stalled(self) -> bool:
        """Return whether a program stalled virtual time, which makes the run inconclusive."""
        return isinstance(self.error, TimeStalledError)

    @property
    def exit_code(self) -> ExitCode:
        """Return the exit code that ``mcast run`` would return for this run alone."""
        return self._exit_code(strict=self.strict)

    def _exit_code(self, *, strict: bool) -> ExitCode:
        if self.error is not None:
            return self.error.exit_code
        if self.interrupted or self.status is None:
            return ExitCode.INTERRUPTED
        failures: list[object] = []
        other = self.other
        guessed = [item for item in self.review.doubts if item.code is AssumptionCode.PREDICTED_FAILURE]
        if self.status is not Status.PASSED and not guessed:
            failures.append(self.status)
        elif other is not None and (other.error is not None or other.status is None):
            return other.exit_code
        if self.comparison is not None and not self.comparison.passes:
            failures.append(self.comparison)
        doubts = self.open_assumptions if strict else self.counterexamples
        return decide(failures, (*guessed, *doubts)).exit_code

    @property
    def replay(self) -> str:
        """Return a shell command that repeats the run from the same directory.

        The command never leaves the lab running, so it terminates without user action.
        """
        plan = self.plan
        file = f"./{plan.file}" if str(plan.file).startswith("-") else str(plan.file)
        in_memory = self.virtual and self.folder is None
        how: tuple[str, ...] = () if in_memory else ("--backend", self.backend)
        if self.other is not None:
            how = (*how, "--compare", self.other.backend)
        if plan.real_ports:
            how = (*how, "--real-switch", plan.real_mapping)
        same = ("--seed", str(plan.seed), "--speed", f"{plan.speed:.15g}")
        strict = ("--strict",) if self.strict else ()
        programs = (ALLOW_OPTION,) if plan.runs_user_software and self.folder and not self.virtual else ()
        command = "predict" if in_memory else "run"
        return shlex.join(
            ("mcast", command, f"{file}::{plan.variant}", *how, *same, *strict, *programs, *self.given)
        )


def find_counterexamples(
    assumptions: Iterable[Assumption], plan: Plan, *, is_tested: bool
) -> tuple[Assumption, ...]:
    """Return the counterexamples that a plan does not accept.

    ``is_tested`` states that a reproduced symptom has tested the guesses of an import, which then do not
    count. An omitted firewall rule still counts, because it would remain after the fix.
    """
    guesses = (item for item in plan.assumptions if item.code is not AssumptionCode.FIREWALL_RULE)
    tested = {item for item in guesses if is_tested and item.parameter("withholds")}
    return unaccepted(
        (item for item in assumptions if is_counterexample(item) and item not in tested), plan.accepted
    )
