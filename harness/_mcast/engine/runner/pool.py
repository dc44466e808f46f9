"""Run many labs concurrently on one host, with a queue, a CPU load limit and timeouts.

The pool is single-threaded, and only the lab processes make progress between calls to the pool. ``wait``,
``advance`` and ``close`` process events, start queued labs and stop labs that time out. The longest-running
labs start first. Large labs run alone, after all other labs. If host load invalidates a run, the pool retries
the run.
"""

import selectors
import time
from dataclasses import dataclass, replace
from functools import partial

from _mcast.errors import HarnessError, HostError, LabError
from _mcast.net.sockets.system_calls import memfd_create
from _mcast.net.sockets.termination_signals import signals_blocked
from _mcast.plan.types.booting import BOOT_LIMIT_S
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.real_programs import runs_real_programs
from _mcast.plan.workloads.transit import longest_transit_s
from ..common import neighbour_table
from ..common.priority import can_raise_priority
from ..common.processor_watch import ProcessorWatch
from ..long_lived import long_lived_objects
from ..netns.external.survey import CONVERGENCE_S
from . import load
from .attempts import link_attempts
from .backends import create
from .events import Finished, LabLeftRunning, Listener, PhaseEntered, Queued, ignore
from .folder import RunFolder
from .outcome import Outcome
from .pace import Pace
from .real_switch import with_listening_time
from .recorder import HOLD_PHASE, JUDGE_PHASE
from .request import RunRequest
from .retry import MIN_SUSPENSION_S, explain_no_retry, plan_retry, remark, with_stall_assumption
from .session import cache_images, preload, prepare_run
from .workers import Worker, check_host, lab_of

GRACE_S = 60.0
"""Time allowed for building and tearing down a lab, in addition to the scenario's duration."""
GRACE_PER_HOST_S = 0.1
"""The extra time, in seconds, allowed for each host in a lab when computing the lab's timeout.

On an idle machine, each lab host was measured to take 2 ms.
"""
EVALUATION_TIMEOUT_S = 600.0
"""The time limit, in seconds, for evaluating a run and comparing it with another run.

These steps can be many times slower than usual on a busy host.
"""
TEAR_DOWN_LIMIT_S = 15.0
"""How long an interrupted lab may take to tear down before its process is killed."""
_POLL_S = 0.02
_IDLE_POLL_S = 1.0
_LOG_LINES = 12
_UNTIMED_PHASES = frozenset({"start", "build", JUDGE_PHASE})
"""The phases in which a lab runs at normal priority."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _Job:
    key: str
    request: RunRequest
    alone: bool
    computes: bool
    """Whether the job is CPU-bound, as opposed to running in real time."""
    weight: int
    neighbour_blocks: int
    expected_s: float
    spoilt: tuple[Outcome, ...] = ()
    """The outcomes of earlier attempts that were invalidated by host load."""
    remarks: tuple[str, ...] = ()
    """The remarks to add to the outcome."""


@dataclass(slots=True, kw_only=True)
class _Running:
    job: _Job
    worker: Worker
    folder: RunFolder
    began_s: float
    heard_s: float
    """The time at which the pool last received an event from the lab's worker process."""
    suspended_s: float = 0.0
    """The total time for which the host or the lab's worker process was suspended."""
    interrupted_s: float | None = None
    reason: str = ""
    phase: str = "start"
    outcome: Outcome | None = None


class Pool:
    """Runs labs in child processes.

    At most ``jobs`` small labs run at once. If ``jobs`` is None, the limit depends on the CPU load. With
    ``repeats=False``, the caller is responsible for retrying runs that were invalidated by host load.

    Use the pool as a context manager. On exit, the pool cancels all runs and reaps their processes.
    """

    def __init__(self, *, jobs: int | None = None, listen: Listener = ignore, repeats: bool = True) -> None:
        self._repeats = repeats
        self._places = jobs or load.slot_count()
        self._listen = listen
        self._queue: list[_Job] = []
        self._running: dict[str, _Running] = {}
        self._finished: dict[str, Outcome] = {}
        self._selector = selectors.DefaultSelector()
        self._has_priority = can_raise_priority()
        self._mixes_lengths = jobs is None
        self._is_short_next = False
        self.pace = Pace(self._labs, background=self._background_labs)
        self._processors: ProcessorWatch | None = None
        self._host_errors: dict[str, HostError | None] = {}
        self._closing = False
        self._has_used_real_switch = False
        self._left = ""
        """The name of the lab that was left running, if any."""

    def __enter__(self) -> Pool:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    # --- public interface ---------------------------------------------------------------------------------

    def submit(self, key: str, request: RunRequest, *, alone: bool = False) -> None:
        """Queue a run under a new key and start as many runs as capacity allows.

        If ``alone`` is true, no other lab runs at the same time.
        """
        self._enqueue(key, request, alone=alone)
        self._start_queued(None)

    def enqueue(self, key: str, request: RunRequest) -> None:
        """Like ``submit``, but start no run during this call, so that a listener may call it."""
        self._enqueue(key, request, alone=False)

    def has_finished(self, key: str) -> bool:
        """Return whether a run has its outcome."""
        return key in self._finished

    def wait(self, key: str) -> Outcome:
        """Process events until the run has ended, and return its outcome. May be called repeatedly."""
        while (outcome := self.poll(key, _IDLE_POLL_S)) is None:
            pass
        return outcome

    def poll(self, key: str, timeout_s: float) -> Outcome | None:
        """Process pending events once, waiting up to ``timeout_s``.

        Return the outcome of the run ``key``, or None if the run has not ended.
        """
        if key not in self._finished:
            if key not in self._running and all(job.key != key for job in self._queue):
                raise KeyError(key)
            self._start_queued(key)
            self._pump(timeout_s)
        return self._finished.get(key)

    def advance(self) -> None:
        """Process pending events and start queued labs, without waiting."""
        if not self._closing:
            self._pump(0.0)
            self._start_queued(None)

    def cancel(self, key: str) -> None:
        """Dequeue or interrupt a run. Its outcome is marked as interrupted."""
        for job in [job for job in self._queue if job.key == key]:
            self._queue.remove(job)
            self._finish(job, _interrupted(job))
        if key in self._running:
            self._interrupt(self._running[key], "")

    def close(self) -> None:
        """Cancel the remaining runs and wait, with a timeout, for their labs to be torn down.

        A second Ctrl-C kills the labs. Outcomes remain available afterwards, but no more runs can be
        submitted.
        """
        if self._closing:
            return
        self._closing = True
        for key in [job.key for job in self._queue]:
            self.cancel(key)
        try:
            for running in self._running.values():
                self._interrupt(running, "")
            while self._running:
                self._pump()
        except KeyboardInterrupt:
            for running in self._running.values():
                running.worker.kill()
            while self._running:
                self._pump()
            raise
        finally:
            self._selector.close()
            if self._processors is not None:
                self._processors.close()

    # --- starting -----------------------------------------------------------------------------------------

    def _enqueue(
        self,
        key: str,
        request: RunRequest,
        *,
        alone: bool,
        spoilt: tuple[Outcome, ...] = (),
        remarks: tuple[str, ...] = (),
    ) -> None:
        computes = _is_cpu_bound(request.backend)
        if computes and not (request.hold or request.hold_failed):  # persistent labs use the file's speed
            request = replace(request, plan=replace(request.plan, speed=1.0))
        elif not _is_simulated(request.backend):
            slower, notes = load.limit_speed(request.plan)
            request, remarks = replace(request, plan=slower), (*remarks, *notes)
        plan = request.plan
        weight = load.slot_count() // load.cores() if computes else load.weight(plan, request.backend)
        uses_host_kernel = not computes and not _is_simulated(request.backend)
        job = _Job(
            key=key,
            request=request,
            alone=not computes and (alone or load.needs_exclusive_run(plan)),
            computes=computes,
            weight=min(weight, self._places),
            neighbour_blocks=neighbour_table.blocks_of(plan) if uses_host_kernel else 0,
            expected_s=load.expected_real_s(plan),
            spoilt=spoilt,
            remarks=remarks,
        )
        self._queue.append(job)
        self._queue.sort(key=lambda job: (job.alone, -job.expected_s))
        self._listen(Queued(key=job.key, alone=job.alone))

    def _start_queued(self, urgent: str | None) -> None:
        """Start queued labs while there is capacity.

        ``urgent`` is the key of the run that the caller is waiting for, which starts first. Otherwise, the
        longest and the shortest lab take turns. Long labs alone would fill all slots but leave the processors
        idle, and short labs alone do the opposite.
        """
        while self._queue:
            together = [job for job in self._queue if not job.alone]
            is_short = self._is_short_next and bool(self._running) and bool(together)
            in_turn = together[-1] if is_short else (together or self._queue)[0]
            job = next((job for job in together if job.key == urgent), in_turn)
            # Check each job only once, because a check of the load starts a new measurement.
            if not self._has_capacity(job):
                in_real_time = next((other for other in together if not other.computes), None)
                may_overtake = job.computes and job.key != urgent
                if in_real_time is None or not may_overtake or not self._has_capacity(in_real_time):
                    return
                job = in_real_time
            try:
                cache_images(job.request, self._listen, job.key)  # slow, so Ctrl-C must not be blocked
            except HarnessError as error:
                self._queue.remove(job)
                self._finish(job, Outcome(plan=job.request.plan, backend=job.request.backend, error=error))
                continue
            with signals_blocked():  # an interrupt must find each run either queued or running
                self._queue.remove(job)
                self._start(job)
            self._is_short_next = self._mixes_lengths and not (is_short or job.computes)

    def _has_capacity(self, job: _Job) -> bool:
        if not self._running:
            return True
        if job.alone or any(running.job.alone for running in self._running.values()):
            return False
        if job.computes and all(running.job.computes for running in self._running.values()):
            return self._has_free_kernel()
        taken = sum(running.job.weight for running in self._running.values())
        if taken + job.weight > self._places:
            return False
        reserved = sum(running.job.neighbour_blocks for running in self._running.values())
        return reserved + job.neighbour_blocks <= neighbour_table.BLOCKS and self.pace.has_room()

    def _has_free_kernel(self) -> bool:
        """Return whether the pool has capacity to start another run in a virtual-time kernel.

        The pool allows one kernel per CPU core. The measured host load is ignored, because load cannot affect
        virtual time. Runs that have reached the evaluation phase no longer occupy a kernel and are not
        counted.
        """
        in_kernels = sum(running.phase != JUDGE_PHASE for running in self._running.values())
        return in_kernels < load.cores() and len(self._running) < min(self._places, 2 * load.cores())

    def _labs(self) -> list[int]:
        return [running.worker.pid for running in self._running.values()]

    def _background_labs(self) -> set[int]:
        """Return the process IDs of the labs whose current work cannot delay the timers of other labs."""
        if not self._has_priority:
            return set()
        return {running.worker.pid for running in self._running.values() if running.phase in _UNTIMED_PHASES}

    def _start(self, job: _Job) -> None:
        request = with_listening_time(job.request, follows_run=self._has_used_real_switch)
        job = replace(job, request=request)
        try:
            with long_lived_objects():  # the first checks import most of the backend
                backend = create(request.backend)
                folder = prepare_run(request, backend, partial(self._check_host, request.backend))
        except HarnessError as error:
            self._finish(job, Outcome(plan=request.plan, backend=request.backend, error=error))
            return
        preload(request)
        try:
            if (prepare := getattr(backend, "prepare", None)) is not None:
                prepare()
        except HarnessError as error:
            folder.release()
            self._finish(job, Outcome(plan=request.plan, backend=request.backend, error=error))
            return
        descriptors = [folder.lock]
        if not job.computes:
            self._processors = self._processors or ProcessorWatch(memfd_create("stalls"))
            request = replace(request, stall_log=self._processors.log)
            descriptors.append(self._processors.log)
        needs = tuple(descriptors) if request.hold_failed else None
        worker = Worker(
            lab_of(request, backend, folder, job.key), folder.log, request.plan, job.key, needs=needs
        )
        now_s = time.monotonic()
        running = _Running(job=job, worker=worker, folder=folder, began_s=now_s, heard_s=now_s)
        self._running[job.key] = running
        folder.release()
        self._selector.register(worker.pipe, selectors.EVENT_READ, running)
        self._selector.register(worker.pidfd, selectors.EVENT_READ, running)
        self.pace.mark()
        self._listen(PhaseEntered(key=job.key, phase="start", real_s=0.0, folder=folder.path))

    def _check_host(self, name: str) -> None:
        """Raise HostError if the backend cannot run on this host. The result is cached per backend."""
        if name not in self._host_errors:
            try:
                check_host()
                create(name).check_host()
                self._host_errors[name] = None
            except HostError as error:
                self._host_errors[name] = error
        found = self._host_errors[name]
        if found is not None:
            raise HostError(found.missing, found.cure)

    # --- watching -----------------------------------------------------------------------------------------

    def _pump(self, timeout_s: float = _IDLE_POLL_S) -> None:
        """Wait briefly for events from the worker processes, and handle the events."""
        timeout_s = min(_POLL_S, timeout_s) if self._queue else timeout_s
        began_s = time.monotonic()
        ready = {key.data.job.key: key.data for key, _ in self._selector.select(timeout_s)}
        self._count_suspensions(time.monotonic() - began_s, timeout_s)
        for running in ready.values():
            with signals_blocked():
                self._read(running)
                if running.job.key in self._running and running.worker.has_ended():
                    self._read(running)
                    self._reap(running)
        for running in self._running.values():
            self._enforce_timeouts(running)

    def _count_suspensions(self, waited_s: float, timeout_s: float) -> None:
        """Add the part of the last wait in which a lab could not run to the lab's suspended time.

        A wait that lasts much longer than its timeout shows that the whole host was suspended, as a paused
        virtual machine or container is.
        """
        host_was_suspended = waited_s - timeout_s >= MIN_SUSPENSION_S
        for running in self._running.values():
            if host_was_suspended or running.worker.is_stopped():
                running.suspended_s += waited_s
            if host_was_suspended:
                # Virtual time and the teardown are unaffected, so their time limits are extended.
                running.heard_s += waited_s
                if running.interrupted_s is not None:
                    running.interrupted_s += waited_s

    def _read(self, running: _Running) -> None:
        for event in running.worker.events():
            running.heard_s = time.monotonic()
            if isinstance(event, Finished):
                running.outcome = event.outcome
                continue
            if isinstance(event, PhaseEntered):
                if running.phase == neighbour_table.WAIT_PHASE:  # this wait has its own timeout
                    running.began_s = running.heard_s
                running.phase = event.phase
            if isinstance(event, LabLeftRunning) and running.job.request.hold_failed:
                self._leave_running(running, event)
                return
            self._listen(event)

    def _leave_running(self, running: _Running, event: LabLeftRunning) -> None:
        """Leave a failed lab running for inspection, unless another lab has already been left running.

        Only the first failed lab is kept. Labs that fail later are stopped, so that they do not obstruct
        other runs.
        """
        if self._left or not event.lab:
            self._interrupt(running, "")
            return
        self._left = event.lab
        self._forget(running)
        running.worker.leave()
        node = running.job.request.plan.nodes[0].name
        which = f"--lab {event.lab}"
        kept = (
            f"the lab is still running; enter it with mcast shell {which} {node}, and stop it with mcast "
            f"down {which}"
        )
        outcome = event.outcome
        self._finish(running.job, replace(outcome, remarks=(*outcome.remarks, kept)))

    def _forget(self, running: _Running) -> None:
        self._selector.unregister(running.worker.pipe)
        self._selector.unregister(running.worker.pidfd)
        del self._running[running.job.key]

    def _reap(self, running: _Running) -> None:
        worker = running.worker
        self._forget(running)
        ending = worker.reap()
        outcome = running.outcome
        if outcome is None:
            outcome = _crash_outcome(running, ending)
            if runs_real_programs(outcome.plan):
                outcome = replace(outcome, fault="the lab did not report whether its programs had crashed")
        if running.reason:
            error = LabError(running.reason)
            outcome = replace(outcome, error=error, is_timed_out=True, interrupted=False, status=None)
        self._finish_or_retry(running.job, replace(outcome, suspended_s=running.suspended_s))

    def _enforce_timeouts(self, running: _Running) -> None:
        """Interrupt a lab that has timed out, or kill the lab if its teardown has timed out.

        The duration of a CPU-bound run depends on host load, so the timeout of such a run is measured from
        its last event.
        """
        now_s = time.monotonic()
        plan = running.job.request.plan
        if running.interrupted_s is not None:
            if now_s - running.interrupted_s > TEAR_DOWN_LIMIT_S:
                running.worker.kill()
            return
        grace_s = grace_period_s(plan)
        limit_s = plan.duration_s / plan.speed + grace_s * load.COST_FACTORS.get(
            running.job.request.backend.partition(":")[0], 1
        )
        if (real_switch := running.job.request.real_switch) is not None:
            limit_s += CONVERGENCE_S + (real_switch.listen_s or 0.0)
        if running.phase == JUDGE_PHASE:
            limit_s += EVALUATION_TIMEOUT_S
        if running.job.computes:
            limit_s += plan.duration_s * len(plan.hosts)
        is_waiting = running.phase in {HOLD_PHASE, neighbour_table.WAIT_PHASE}
        since_s = running.heard_s if running.job.computes else running.began_s
        if running.job.request.time_limit_s is not None and running.phase != JUDGE_PHASE:
            since_s, limit_s = running.began_s, running.job.request.time_limit_s
        if now_s - since_s > limit_s and not is_waiting:
            self._interrupt(
                running,
                f"the lab timed out after {limit_s:.0f} s in phase {running.phase!r}",
            )

    def _interrupt(self, running: _Running, reason: str) -> None:
        if running.interrupted_s is None:
            running.interrupted_s = time.monotonic()
            running.reason = reason
            running.worker.interrupt(reason)

    # --- ending -------------------------------------------------------------------------------------------

    def _finish_or_retry(self, job: _Job, outcome: Outcome) -> None:
        """Finish a run with the given outcome, or queue a retry if the run was invalidated by host load."""
        again = self._repeats and not self._closing
        try:
            request = plan_retry(job.request, outcome, job.spoilt) if again else None
            explanation = explain_no_retry(job.request, outcome)
            if request is None:
                outcome = with_stall_assumption(outcome)
        except KeyboardInterrupt:  # these functions can run a prediction
            self._finish(job, outcome)
            raise
        if request is not None:
            alone = job.alone or request.alone
            self._enqueue(job.key, request, alone=alone, spoilt=(*job.spoilt, outcome), remarks=job.remarks)
            return
        if explanation:
            outcome = replace(outcome, remarks=(*outcome.remarks, explanation))
        self._finish(job, outcome)

    def _finish(self, job: _Job, outcome: Outcome) -> None:
        if job.spoilt:
            remarks = (*outcome.remarks, remark(job.spoilt, outcome))
            outcome = replace(outcome, remarks=remarks, retries=len(job.spoilt))
            if outcome.status is not None:
                attempts = (*job.spoilt, outcome)
                link_attempts(attempts)
                link_attempts(attempt.other for attempt in attempts)
        if job.remarks:
            outcome = replace(outcome, remarks=(*job.remarks, *outcome.remarks))
        self._has_used_real_switch |= bool(outcome.plan.real_ports and outcome.verdicts)
        self._finished[job.key] = outcome
        self._listen(Finished(key=job.key, outcome=outcome))


def _is_cpu_bound(backend: str) -> bool:
    """Return whether a backend's runs are CPU-bound, as opposed to running in real time."""
    try:
        return getattr(create(backend), "computes", False)
    except HarnessError:  # reported when the run starts
        return False


def _is_simulated(backend: str) -> bool:
    """Return whether a backend simulates the network instead of building a lab."""
    try:
        return create(backend).virtual
    except HarnessError:  # reported when the run starts
        return False


def _interrupted(job: _Job) -> Outcome:
    return Outcome(plan=job.request.plan, backend=job.request.backend, interrupted=True)


def _crash_outcome(running: _Running, ending: str) -> Outcome:
    """Build an outcome for a lab process that exited without reporting a result.

    The error message quotes the last lines of the lab's log.
    """
    request = running.job.request
    if running.interrupted_s is not None and not running.reason:
        return Outcome(
            plan=request.plan, backend=request.backend, folder=running.folder.path, interrupted=True
        )
    tail = running.worker.last_log_lines(_LOG_LINES)
    message = (
        f"the lab process {ending} in phase {running.phase!r} without producing a result; see "
        f"{running.folder.log}"
    )
    return Outcome(
        plan=request.plan,
        backend=request.backend,
        folder=running.folder.path,
        real_s=time.monotonic() - running.began_s,
        error=LabError("\n".join((message, *tail))),
    )


def grace_period_s(plan: Plan) -> float:
    """Return the real time that a lab may need in addition to its scenario."""
    grace_s = GRACE_S + GRACE_PER_HOST_S * len(plan.hosts) + (BOOT_LIMIT_S if plan.booted_nodes else 0.0)
    return grace_s + longest_transit_s(plan) / plan.speed
