"""The result of ``mcast fix`` for one scenario variant, with its exit code and JSON representation."""

from dataclasses import dataclass
from typing import Any

from _mcast.analysis.verdicts.model import Status
from _mcast.analysis.verdicts.verification import Verification, verify
from _mcast.assumptions import Assumption, AssumptionKind
from _mcast.engine.runner.outcome import find_counterexamples
from _mcast.engine.runner.sensitivity import Sensitivity
from _mcast.errors import ExitCode
from _mcast.plan.types.model import Plan
from _mcast.verdict import decide
from _mcast.verdict.acceptance import unaccepted
from _mcast_site.model.changes import SiteChange
from .search import SearchResult


@dataclass(frozen=True, slots=True, kw_only=True)
class LabProof:
    """The statuses of the two lab runs that verify the best fix, one before and one after applying the fix.

    ``error`` is set if no lab could be built.
    """

    before: str = ""
    after: str = ""
    error: str = ""
    assumptions: tuple[Assumption, ...] = ()

    @property
    def verification(self) -> Verification:
        """The conclusion about the fix from the two runs."""
        statuses = {status.value: status for status in Status}
        return verify(statuses.get(self.before), statuses.get(self.after))

    def __str__(self) -> str:
        if self.error:
            return f"the fix could not be verified: {self.error}"
        return f"the run without the fix {_outcome(self.before)}, and the run with it {_outcome(self.after)}"


def _outcome(status: str) -> str:
    """Convert a run's status to a predicate: ``passed``, ``was inconclusive``, ``did not finish (...)``."""
    if status in {Status.PASSED.value, Status.FAILED.value}:
        return status
    _, has_error, error = status.partition(": ")
    return f"did not finish ({error})" if has_error else f"was {status}"


@dataclass(frozen=True, slots=True, kw_only=True)
class FixResult:
    """The result of ``mcast fix`` for one scenario variant.

    ``plan`` is the unchanged network, with the expectations that a fix must meet. ``found`` is None if the
    network needs no fix, and ``proof`` is None if no lab run was requested. ``notes`` holds the remarks on
    the unchanged network, such as a link that is down.
    """

    plan: Plan
    assumptions: tuple[Assumption, ...]
    found: SearchResult | None = None
    instructions: tuple[str, ...] = ()
    proof: LabProof | None = None
    notes: tuple[str, ...] = ()
    sensitivities: tuple[Sensitivity, ...] = ()
    """The effect of other vendor defaults without a fix, and then with the best fix."""
    change: SiteChange | None = None
    """The edits of the best fix, for ``write_fix``."""

    @property
    def remarks(self) -> tuple[str, ...]:
        """The statements about the alternatives of unverified vendor defaults that were predicted."""
        return tuple(remark for found in self.sensitivities for remark in found.remarks)

    @property
    def all_assumptions(self) -> tuple[Assumption, ...]:
        """Return the assumptions of the predictions and of the lab runs."""
        return tuple(dict.fromkeys((*self.assumptions, *(self.proof.assumptions if self.proof else ()))))

    @property
    def counterexamples(self) -> tuple[Assumption, ...]:
        """The open findings that withhold the result. A reproduced fault tests the guesses of an import."""
        return find_counterexamples(self.all_assumptions, self.plan, is_tested=self.found is not None)

    @property
    def is_verified(self) -> bool:
        """Whether the model verified the best fix, and the lab did too if a lab run was requested."""
        return decide((), self._unconfirmed).is_passed

    @property
    def _unconfirmed(self) -> list[Verification]:
        """The conclusions of the model and of the lab that do not confirm the best fix."""
        conclusions = [Verification.NOT_NEEDED if self.found is None else self.found.verification]
        if self.proof is not None:
            conclusions.append(self.proof.verification)
        return [conclusion for conclusion in conclusions if conclusion is not Verification.VERIFIED]

    @property
    def _misses_fault(self) -> bool:
        """Whether the network works in the model although the input shows a fault."""
        kinds = {assumption.kind for assumption in self.assumptions}
        return self.found is None and AssumptionKind.OBSERVED_FAULT in kinds

    def exit_code(self, *, strict: bool) -> ExitCode:
        """Return the exit code of ``mcast fix``.

        The result is unverified if the model does not reproduce a fault in the input, or if the model or a
        requested lab does not verify the fix. So does a counterexample, or in strict mode any open
        assumption.
        """
        failures = ["no fix was found"] if self.found is not None and not self.found.fixes else []
        doubts: list[object] = []
        if self._misses_fault:
            doubts.append("the model does not reproduce the fault")
        doubts += unaccepted(self.all_assumptions, self.plan.accepted) if strict else self.counterexamples
        if self.found is not None:
            doubts += self._unconfirmed
        return decide(failures, doubts).exit_code

    def as_data(self) -> dict[str, Any]:
        """Return the result as JSON-compatible data."""
        found, proof = self.found, self.proof
        without_fix = "not-reproduced" if self._misses_fault else "healthy"
        return {
            "name": self.plan.name,
            "file": str(self.plan.file),
            "variant": self.plan.variant,
            "status": without_fix if found is None else "fix-found" if found.fixes else "no-fix-found",
            "unverified": self.exit_code(strict=True) is ExitCode.UNVERIFIED,
            "verified": self.is_verified,
            "evaluated": 0 if found is None else found.judged,
            "complete": found is None or found.is_complete,
            "fixes": [
                [
                    {
                        "text": move.text,
                        "risk": move.risk.name.lower(),
                        "cost": "; ".join(filter(None, (move.about, fix.cost if move.tunes_cluster else ""))),
                        "changes": {".".join(map(str, place)): value for place, value in move.changes},
                    }
                    for move in fix.moves
                ]
                for fix in (() if found is None else found.fixes)
            ],
            "rejected": [
                {"changes": [move.text for move in fix.moves], "harmed_vlans": list(fix.harmed_vlans)}
                | ({"objection": fix.objection} if fix.objection else {})
                for fix in (() if found is None else found.rejected)
            ],
            "instructions": "\n".join(self.instructions).strip(),
            "change": None if self.change is None else self.change.as_data(),
            "lab": None
            if proof is None
            else {"before": proof.before or None, "after": proof.after or None, "error": proof.error or None},
            "assumptions": [assumption.as_data() for assumption in self.all_assumptions],
            **({"remarks": list(self.remarks)} if self.remarks else {}),
        } | ({"notes": list(self.notes)} if self.notes else {})
