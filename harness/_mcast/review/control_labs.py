"""Run the controls that need a lab, with as few labs and as little waiting as possible.

A control is evaluated on the records of its fault or of another control if that run covers it. Otherwise, it
gets a separate lab, which starts beside its fix if the need for it is known in advance.
"""

from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.engine.runner.retry import is_final
from _mcast.errors import ScenarioError
from _mcast.plan.shared_runs import covers
from _mcast.plan.types.model import Plan
from .controls import foresee_lab_controls, plan_lab_controls
from .stored_runs import evaluate_folder


class ControlLabs:
    """Provides the runs of the controls for the labs of one pool."""

    def __init__(self, pool: Pool) -> None:
        self._pool = pool
        self._requests: dict[str, RunRequest] = {}
        """The labs whose records a control may use, by key."""
        self._foreseen: dict[str, list[Plan]] = {}
        """The controls of each fix that has not started yet."""
        self._users: dict[str, set[str]] = {}
        """The keys of the fixes that need each control lab."""
        self._waiting: dict[str, str] = {}
        """The key of the fix that is waiting for each control lab."""

    def add(self, key: str, request: RunRequest) -> None:
        """Register a lab before it is submitted to the pool. Raises KeyboardInterrupt."""
        if not allows_lab_controls(request):
            return
        assert request.variant is not None
        self._requests[key] = request
        self._foreseen[key] = foresee_lab_controls(request.variant, request.plan, request.backend)

    def start_beside(self, key: str, folder: Path) -> None:
        """Queue the foreseen controls of a fix that has just started in ``folder``."""
        self.start(key, self._foreseen.pop(key, []), folder)

    def start_after(self, key: str, fix: Outcome) -> None:
        """Queue the open controls of a fix that has just ended, before the caller waits for that fix."""
        request = self._requests.get(key)
        if request is not None and request.variant is not None and fix.folder is not None:
            self.start(key, plan_lab_controls(request.variant, fix.plan, fix.review), fix.folder)

    def start(self, key: str, controls: Iterable[Plan], folder: Path) -> None:
        """Queue the labs that the review of the run ``key`` needs, below ``folder``."""
        for control in controls:
            lab = self._find(key, control) or self._enqueue(key, control, folder)
            if lab in self._users:
                self._users[lab].add(key)

    def release(self, key: str) -> None:
        """Cancel the control labs that only the finished run ``key`` has needed."""
        for lab, users in self._users.items():
            users.discard(key)
            if not users and lab in self._requests and not self._pool.has_finished(lab):
                del self._requests[lab]
                self._pool.cancel(lab)

    def waiting_fix(self, key: str) -> str | None:
        """Return the key of the fix that is waiting for a control lab, or None."""
        return self._waiting.get(key)

    def run(self, key: str, fix: Outcome, control: Plan) -> Outcome:
        """Return the outcome of a control of the finished fix ``key``. Raises KeyboardInterrupt."""
        if (lab := self._find(key, control)) is not None:
            request = self._requests[lab]
            outcome = _evaluate(request, self._wait(key, lab), control)
            if outcome is not None:
                return outcome
        return self._wait(key, self._enqueue(key, control, fix.folder or self._requests[key].parent))

    def _find(self, key: str, control: Plan) -> str | None:
        """Return the key of a lab that covers a control, on the backend of its fix."""
        backend = self._requests[key].backend
        for lab, request in self._requests.items():
            is_same_fault = (request.plan.file, request.plan.variant) == (control.file, control.variant)
            if is_same_fault and request.backend == backend and covers(request.plan, control):
                return lab
        return None

    def _enqueue(self, key: str, control: Plan, folder: Path) -> str:
        """Queue a control below the run folder of its fix, so that reports do not list it as a test."""
        fix = self._requests[key]
        lab = f"{key} control {len(self._users)}"
        self._users[lab] = {key}
        self._requests[lab] = RunRequest(
            plan=control,
            backend=fix.backend,
            parent=folder / "controls",
            allow_programs=fix.allow_programs,
            allow_host_control=fix.allow_host_control,
            retry=fix.retry,
        )
        self._pool.enqueue(lab, self._requests[lab])
        return lab

    def _wait(self, key: str, lab: str) -> Outcome:
        if lab in self._users:
            self._users[lab].add(key)
            self._waiting[lab] = key
        return self._pool.wait(lab)


def allows_lab_controls(request: RunRequest) -> bool:
    """Return whether a run may have, or may serve as, a control in a lab.

    A real switch keeps the configuration of the fix, and the user ends a held lab with Ctrl-C.
    """
    return request.variant is not None and request.real_switch is None and not request.hold


def _evaluate(request: RunRequest, outcome: Outcome, control: Plan) -> Outcome | None:
    """Evaluate a control on a covering run. Return None if that run cannot decide the control."""
    if request.variant is None and request.plan.expectations == control.expectations:
        return outcome  # the pool has already retried this control if necessary
    lab = outcome.other if request.compare_leads else outcome
    if lab is None or lab.status is None or lab.folder is None or lab.fault:
        return None
    try:
        stored = evaluate_folder(replace(lab.plan, expectations=control.expectations), lab.folder).outcome
    except ScenarioError:  # for example, the folder has been removed
        return None
    evaluated = replace(lab, plan=stored.plan, verdicts=stored.verdicts, status=stored.status)
    if not lab.impairments:
        return evaluated
    is_violated = evaluated.status is Status.FAILED and is_final(replace(request, retry=True), evaluated)
    return evaluated if is_violated else None
