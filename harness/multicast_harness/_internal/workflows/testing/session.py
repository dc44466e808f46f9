"""The state of a lab that a test controls: its connection, plan, records and run folder."""

from __future__ import annotations

import math
import threading
import time
import warnings
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import replace

from multicast_harness._internal.analysis.observations.model import (
    KILLED_BY_RESET,
    ProgramExited,
    ProgramRecord,
    Record,
)
from multicast_harness._internal.analysis.observations.program_log import Execution, ProgramLog, format_status
from multicast_harness._internal.analysis.observations.record import Recorder
from multicast_harness._internal.engine.common.base import Backend, Options, is_cpu_bound
from multicast_harness._internal.engine.common.programs import (
    Advance,
    Flush,
    FollowPlan,
    ProgramSettings,
    Request,
    TimeStalledError,
    withheld_variables,
)
from multicast_harness._internal.engine.images.prepared import PreparedImage
from multicast_harness._internal.engine.runner import plan_file
from multicast_harness._internal.engine.runner.events import ignore
from multicast_harness._internal.engine.runner.folder import RunFolder
from multicast_harness._internal.engine.runner.recorder import RunMonitor
from multicast_harness._internal.engine.runner.session import save_plan_and_scenario
from multicast_harness._internal.engine.runner.transcripts import Transcripts
from multicast_harness._internal.errors import HarnessError, LabError
from multicast_harness._internal.files import write_atomically
from multicast_harness._internal.plan.live_steps import LiveScenario, with_relays_on_demand
from multicast_harness._internal.plan.types.model import Plan


class LabFailure(AssertionError):  # noqa: N818  a failed check, as opposed to an error of the harness
    """Raised when a program does not behave as a test expects."""


class Session:
    """Sends a test's requests to a lab and stores the lab's records. ``close`` tears the lab down."""

    def __init__(
        self,
        scenario: LiveScenario,
        plan: Plan,
        backend: Backend,
        folder: RunFolder,
        settings: ProgramSettings,
        *,
        allow_host_control: bool = False,
        captures: tuple[tuple[str, str], ...] = (),
        images: Mapping[str, PreparedImage] | None = None,
    ) -> None:
        from multicast_harness._internal.engine.runner.lockstep import connect  # noqa: PLC0415  needs Linux

        if is_cpu_bound(backend):
            plan = with_relays_on_demand(plan)
        self.plan = self._built = plan
        self.backend = backend
        self.folder = folder
        self.settings = settings
        self.images = images or {}
        self.programs = ProgramLog()
        self.at_s = 0.0
        """The lab's time at its last reply."""
        self.is_usable = False
        """Whether the lab is waiting for a request."""
        self.timers: list[tuple[float, Callable[[], object]]] = []
        """The functions that ``advance`` calls when the lab reaches their times, in chronological order."""
        self.withheld = withheld_variables(settings)
        self.stall: TimeStalledError | None = None
        """The stall of virtual time that has ended the lab, if any."""
        self.first_fault_s: float | None = None
        """The time of the first fault, if the lab runs a fault schedule."""
        self._scenario = scenario
        self._problems: list[Execution] = []
        """The unexpected exits for which no exception has been raised yet."""
        self._failures: list[str] = []
        """The exits and stalls that have been raised. They fail the test even if it has caught them."""
        self._lock = threading.RLock()
        with ExitStack() as stack:
            stack.callback(folder.release)
            recorder = stack.enter_context(Recorder(folder.records))
            self._store = stack.enter_context(Transcripts(recorder, folder.path, plan))
            save_plan_and_scenario(plan, folder)
            self._monitor = RunMonitor(
                plan,
                backend,
                self._store,
                lambda: self.records,
                listen=ignore,
                key="",
                folder=folder.path,
                began_s=time.monotonic(),
            )
            self._monitor.start()
            stack.callback(self._save_result)
            self._status = "broken"
            options = Options(
                folder=folder.path,
                captures=captures,
                programs=settings,
                images=self.images,
                allow_host_control=allow_host_control,
            )
            self._connection = connect(backend, plan, options, self._record)
            stack.callback(self._connection.close)
            self.request(None)
            self._stack = stack.pop_all()

    @property
    def records(self) -> Sequence[Record]:
        """All records that the lab has reported."""
        return self._store.records

    @property
    def current_plan(self) -> Plan:
        """The plan with all steps so far, ending at the current time."""
        return replace(self.plan, duration_s=self.at_s)

    def close(self) -> None:
        """Tear the lab down and complete the run folder. Calling this again has no effect."""
        if self.is_usable:
            self._status = "complete"
        self.is_usable = False
        self._stack.close()

    def request(self, request: Request | None) -> object:
        """Send a request to the lab, wait until it has been executed, and return its result, if any."""
        __tracebackhide__ = True
        with self._exclusive():
            if request is not None and not self.is_usable:
                raise LabError("the lab has ended, so it cannot be used any more")
            self.is_usable = False
            try:
                reply = self._connection.exchange(request)
            except TimeStalledError as stalled:
                self.stall = stalled
                self._failures.append(str(stalled))
                raise LabFailure(str(stalled)) from None
            self.is_usable = True
            self.at_s = reply.at_s
        if reply.error is not None:
            raise reply.error
        return reply.value

    def flush(self) -> None:
        """Fetch the programs' latest output and exits, unless the lab has ended."""
        __tracebackhide__ = True
        with self._exclusive():
            if self.is_usable:
                self.request(Flush())

    def now(self) -> float:
        """Return the lab's current time.

        A real-time lab is queried first, because its clock keeps running between requests.
        """
        with self._exclusive():
            if self.is_usable and not is_cpu_bound(self.backend):
                self.request(Advance(duration_s=0))
        return self.at_s

    def advance(self, duration_s: float, is_done: Callable[[], bool], wake_up: Advance | None = None) -> bool:
        """Run the lab until ``is_done`` returns true or the time is up, and return whether it is done.

        ``wake_up`` describes the output at which the lab stops early. Raises LabFailure if a program exits
        unexpectedly.
        """
        __tracebackhide__ = True
        if not 0 <= duration_s < math.inf:
            raise ValueError(f"invalid duration {duration_s!r}; specify a finite number of seconds")
        with self._exclusive():
            end_s = self.now() + duration_s
            while not is_done():
                self.raise_problems()
                timer_s = self.timers[0][0] if self.timers else math.inf
                if self.at_s >= timer_s:
                    _, callback = self.timers.pop(0)
                    callback()
                elif self.at_s >= end_s:
                    return False
                else:
                    step_s = min(end_s, timer_s) - self.at_s
                    self.request(replace(wake_up or Advance(duration_s=0), duration_s=step_s))
        return True

    def apply(self, steps: Sequence[str]) -> None:
        """Execute timeline steps now. Raises StepError if a step is invalid."""
        from multicast_harness._internal.engine.netns.persistent.live_limits import check_live_plan  # noqa: PLC0415  needs Linux

        __tracebackhide__ = True
        with self._exclusive():
            at_s = math.ceil(self.now() * 1000) / 1000  # the precision of the timeline
            scenario = self._scenario.with_steps(steps, at_s, self.plan)
            plan = replace(scenario.plan(), speed=1.0, seed=self._built.seed, images=self._built.images)
            check_live_plan(
                self._built, plan, "open the lab with delays=True", virtual_time=is_cpu_bound(self.backend)
            )
            self._scenario, self.plan = scenario, plan  # the lab counts a step even if its command fails
            self.request(FollowPlan(plan=plan, at_s=at_s))
        own = {step.where.file for step in scenario.steps[-len(steps) :]}
        for warning in plan.warnings:
            if warning.file in own:
                warnings.warn(f"{warning.file}: {warning.message}", stacklevel=3)

    def excuse(self, execution: Execution) -> None:
        """Mark a program's exit as expected, because the test has waited for it.

        An exit that has already been raised remains a failure, and so does exceeding the output limit.
        """
        if execution.exited is not None and not execution.exited.exceeded_limit:
            self._problems = [other for other in self._problems if other is not execution]

    def raise_problems(self) -> None:
        """Raise LabFailure for the unexpected exits that have not been raised yet."""
        __tracebackhide__ = True
        if messages := self._take_problems():
            raise LabFailure("\n".join(dict.fromkeys(messages)))

    def check(self) -> None:
        """Raise LabFailure for all unexpected exits and stalls so far, including those raised earlier."""
        __tracebackhide__ = True
        self.flush()
        self._take_problems()
        if self._failures:
            raise LabFailure("\n".join(dict.fromkeys(self._failures)))

    def dismiss_failures(self) -> None:
        """Forget the exits and stalls so far, because the test has already failed."""
        with suppress(LabFailure, HarnessError):
            self.flush()
        self._problems.clear()
        self._failures.clear()

    def _take_problems(self) -> list[str]:
        """Record the new unexpected exits as failures, and return their messages."""
        messages = [_describe_exit(run.exited) for run in self._problems if run.exited is not None]
        self._problems.clear()
        self._failures += messages
        return messages

    @contextmanager
    def _exclusive(self) -> Iterator[None]:
        """Reject calls from other threads during the block.

        Queueing them would run commands in sequence that the test means to overlap, in an order that a seed
        cannot reproduce.
        """
        __tracebackhide__ = True
        if not self._lock.acquire(blocking=False):
            raise LabError(
                "another thread is using the lab, which takes one call at a time; to run commands "
                "concurrently, call start(..., may_exit=True) for each command and then wait()"
            )
        try:
            yield
        finally:
            self._lock.release()

    def _record(self, record: Record) -> None:
        self._monitor.emit(record)
        if isinstance(record, ProgramRecord):
            self.programs.add(record)
        if isinstance(record, ProgramExited) and record.problem:
            self._problems.append(self.programs.latest(record.program, record.host))

    def _save_result(self) -> None:
        """Store the plan with the test's steps, which reports need to explain the records."""
        self._monitor.end(self._status, at_s=self.at_s)
        write_atomically(self.folder.plan, plan_file.dump(self.current_plan, self.folder.origin))


def _describe_exit(exited: ProgramExited) -> str:
    what = f"{exited.program} on {exited.host} {exited.problem} at {exited.at_s:.3f} s"
    if exited.exceeded_limit:
        return f"{what} and was killed; make it print less, or raise output_limit"
    if exited.problem == KILLED_BY_RESET:
        return f"{what}; start it with may_exit=True if you expect the reset"
    hint = "; keep it in the foreground, or start it with may_exit=True" if exited.status == 0 else ""
    return f"{what} with {format_status(exited.status)}{hint}"
