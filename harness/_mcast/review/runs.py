"""A common interface for running plans on any backend.

Labs run in a process pool, each in a separate process, and start as soon as there is capacity. Simulations
take milliseconds, and run in the current process when the caller waits for their result. Callers need not
distinguish between labs and simulations.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from _mcast.analysis.observations.model import Record
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.common.inspection import HostInspector
from _mcast.engine.runner.backends import create
from _mcast.engine.runner.events import Event, Finished, Listener, PhaseEntered, ignore
from _mcast.engine.runner.folder import DEFAULT_PARENT
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.predict import predict
from _mcast.engine.runner.real_switch import attach_real_switch
from _mcast.engine.runner.request import RunRequest
from _mcast.engine.runner.session import preload, run_plan
from _mcast.errors import HarnessError, LabError
from _mcast.plan.types.model import Plan
from .assess import NO_AUDIT, Audit
from .checks import with_completed_review, with_review
from .conclusion import conclude
from .control_labs import ControlLabs, allows_lab_controls
lazy from .further_labs import needs_further_labs, with_further_labs
lazy from .other_seeds import with_untried_seeds

_POLL_S = 1.0


class Runs:
    """Manages a set of runs, each of which is identified by a unique key.

    Use the object as a context manager. On exit, all runs are cancelled and their processes are reaped.
    """

    def __init__(
        self, *, jobs: int | None = None, listen: Listener = ignore, audit: Audit = NO_AUDIT
    ) -> None:
        self._audit = audit
        self._audited: set[str] = set()
        self._jobs = jobs
        self._listen = listen
        self._pool: Pool | None = None
        self._computed: dict[str, RunRequest] = {}
        self._ended: dict[str, Outcome] = {}
        self._labs: dict[str, RunRequest] = {}
        self._controls: ControlLabs | None = None
        self._is_closed = False

    def __enter__(self) -> Runs:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def submit(self, key: str, request: RunRequest) -> None:
        """Submit a run under a new key. A lab starts as soon as there is capacity."""
        try:
            request = attach_real_switch(replace(request, review=with_review))
        except HarnessError as error:
            self._ended[key] = Outcome(plan=request.plan, backend=request.backend, error=error)
            self._listen(Finished(key=key, outcome=self._ended[key]))
            return
        if create(request.backend).virtual:
            self._computed[key] = request
            return
        if self._pool is None or self._controls is None:
            self._pool = Pool(jobs=self._jobs, listen=self._on_lab_event)
            self._controls = ControlLabs(self._pool)
        self._labs[key] = request
        self._controls.add(key, request)
        self._pool.submit(key, request, alone=request.real_switch is not None)

    def wait(self, key: str) -> Outcome:
        """Return the assessed outcome of a run, once it has ended. Raises KeyboardInterrupt."""
        outcome = self._wait(key)
        if not self._audit.is_requested or key in self._audited:
            return outcome
        self._audited.add(key)
        is_undecided = self._audit.strict and outcome.status is Status.PASSED
        self._ended[key] = outcome.as_interrupted() if is_undecided else outcome  # the result after Ctrl-C
        if not self._is_closed:
            self._ended[key] = self._audit.apply(outcome, on_result=self.advance)
        return self._ended[key]

    def _wait(self, key: str) -> Outcome:
        if key in self._ended:
            return self._ended[key]
        if key in self._computed:
            return self._compute(key, self._computed.pop(key))
        if self._pool is None:
            raise KeyError(key)
        outcome = self._pool.wait(key)
        if key not in self._ended:
            self._finish(key, self._with_lab_controls(key, outcome))
        return self._ended[key]

    def cancel(self, key: str) -> None:
        """Cancel a lab and the controls that only it needs, and wait for the lab to be torn down."""
        if self._pool is not None and self._controls is not None and key in self._labs:
            self._pool.cancel(key)
            self._pool.wait(key)
            self._controls.release(key)

    def wait_for_any(self, keys: Sequence[str]) -> str:
        """Return a key to pass to ``wait``: the first one, unless another lab ends before its lab does."""
        first = keys[0]
        if self._pool is None or first not in self._labs:
            return first
        while not self._pool.has_finished(first):
            for key in keys:
                if key in self._ended:
                    return key
            self._pool.poll(first, _POLL_S)
        return first

    def advance(self) -> None:
        """Start queued labs and process their events. Call this often during a long computation."""
        if self._pool is not None:
            self._pool.advance()

    def _on_lab_event(self, event: Event) -> None:
        """Forward an event. A fix has not finished until its controls have, and shows their progress."""
        assert self._controls is not None
        if event.key not in self._labs:
            fix = self._controls.waiting_fix(event.key)
            if fix is not None and not isinstance(event, Finished):
                self._listen(replace(event, key=fix))
        elif not isinstance(event, Finished):
            self._listen(event)
            if isinstance(event, PhaseEntered) and event.folder is not None and not self._is_closed:
                self._controls.start_beside(event.key, event.folder)
        elif not (event.outcome.review.open_controls or needs_further_labs(event.outcome)):
            self._finish(event.key, event.outcome)
        elif not self._is_closed:
            self._controls.start_after(event.key, event.outcome)

    def _finish(self, key: str, outcome: Outcome) -> None:
        assert self._controls is not None
        self._controls.release(key)
        self._ended[key] = conclude(outcome)
        self._listen(Finished(key=key, outcome=self._ended[key]))

    def _with_lab_controls(self, key: str, outcome: Outcome) -> Outcome:
        request = self._labs[key]
        if request.variant is None or not allows_lab_controls(request):
            return with_untried_seeds(outcome)
        if self._is_closed:
            return outcome.as_interrupted()
        assert self._controls is not None
        run = partial(self._controls.run, key, outcome)
        outcome = with_completed_review(outcome, request.variant, run)
        start = partial(self._controls.start, key, folder=outcome.folder or request.parent)
        return with_further_labs(outcome, request.variant, start, run)

    def _compute(self, key: str, request: RunRequest) -> Outcome:
        preload(request)
        outcome = conclude(run_plan(request, self._listen, key))
        self._listen(Finished(key=key, outcome=outcome))
        if outcome.interrupted:
            self._ended[key] = outcome
            raise KeyboardInterrupt
        return outcome

    def describe_slowdown(self) -> str:
        """Return a note if a busy host has delayed the labs noticeably, and otherwise an empty string."""
        return "" if self._pool is None else self._pool.pace.describe_slowdown()

    def close(self) -> None:
        """Cancel the remaining runs and wait for their labs to be torn down. Outcomes remain available."""
        for key, request in self._computed.items():
            self._ended[key] = Outcome(plan=request.plan, backend=request.backend, interrupted=True)
        self._computed.clear()
        self._is_closed = True
        if self._pool is not None:
            self._pool.close()


def observe(plan: Plan, backend: str, inspector: HostInspector | None = None) -> tuple[Record, ...]:
    """Run a plan and return its records.

    The records of a simulation come from memory, and the records of a lab are read from the run folder.
    Raises HarnessError if the run ended with an error, and KeyboardInterrupt if it was interrupted.
    """
    if create(backend).virtual:
        prediction = predict(plan, backend=backend)
        prediction.outcome.raise_error()
        return prediction.records
    with Pool(jobs=1) as pool:
        pool.submit(
            plan.name, RunRequest(plan=plan, backend=backend, parent=DEFAULT_PARENT, inspector=inspector)
        )
        outcome = pool.wait(plan.name)
    outcome.raise_error()
    if outcome.folder is None:
        raise LabError(f"the run of {plan.name} did not produce a run folder")
    return tuple(read(outcome.folder))
