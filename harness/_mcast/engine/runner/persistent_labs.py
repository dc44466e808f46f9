"""Persistent labs, either built for interactive use or left running after a run."""

import os
import select
import time
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

from _mcast.analysis.observations.boots import BootError
from _mcast.analysis.observations.model import Phase, Record
from _mcast.errors import HarnessError, LabError
from _mcast.net.sockets.system_calls import memfd_create
from _mcast.plan.live_steps import LiveScenario
from _mcast.plan.types.model import Plan
from ..common.base import Backend, Options, PersistentLabSettings
from ..control import addresses
from . import backends
from .detach import outlive_parent
from .events import Finished, LabLeftRunning, Listener, PhaseEntered
from .images import prepare_images, report_preparation
from .limit_locations import check_supported
from .outcome import Outcome
from .pool import grace_period_s
from .program_checks import check_allowed
from .recorder import HOLD_PHASE
from .workers import Lab, Worker, check_host

_POLL_INTERVAL_S = 1.0


@dataclass(frozen=True, slots=True, kw_only=True)
class LabRequest:
    """A request to start a persistent lab.

    If ``attached`` is true, the lab ends when the requesting process ends.
    """

    scenario: LiveScenario
    plan: Plan
    backend: str
    name: str
    named: bool = False
    """Whether the user chose the lab's name.

    A name that the user chose is never replaced, even if it is already in use.
    """
    attached: bool = False
    allow_host_control: bool = False
    allow_programs: bool = False


class RunningLab:
    """A running persistent lab, with its name, its worker process and the file descriptor of its log."""

    def __init__(self, name: str, worker: Worker, log: int, boot_errors: tuple[str, ...] = ()) -> None:
        self.name = name
        self.boot_errors = boot_errors
        self._worker = worker
        self._log = log

    def wait(self) -> None:
        """Wait until the lab has ended. Ctrl-C ends the lab. Raises HarnessError if the lab failed."""
        while not self._worker.has_ended():
            with suppress(KeyboardInterrupt):
                select.select([self._worker.pidfd], [], [])
                break
            self._worker.interrupt()
        outcomes = [event.outcome for event in self._worker.events() if isinstance(event, Finished)]
        broken = _reap(self._worker, self._log, "")
        if not outcomes:
            raise broken
        if outcomes[0].error is not None:
            raise outcomes[0].error


def start_lab(request: LabRequest, listen: Listener) -> RunningLab:
    """Build a lab and return once it is ready for use.

    Raises HarnessError if the lab cannot be built, or KeyboardInterrupt. In both cases nothing is left
    behind.
    """
    plan, backend = request.plan, backends.create(request.backend)
    check_supported(plan, backend)
    if backend.name.startswith(backends.VIRTUAL):  # the kernel of a persistent lab follows the host's clock
        check_supported(replace(plan, speed=1.0), backends.create(backends.NETNS))
    check_allowed(plan, plan.images, allowed=request.allow_programs)
    check_host()
    backend.check_host()
    backend.check_tools(plan)
    # A later step can install any of the images.
    prepare_images(plan, plan.images, report_preparation(listen, request.name))
    name, address = addresses.claim(request.name, exactly=request.named)
    keep = PersistentLabSettings(name=name, address=address, scenario=request.scenario)
    backends.preload(request.backend)
    log = memfd_create("mcast-lab")
    try:
        lab = _lab(request, backend, keep)
        worker = Worker(lab, Path(f"/proc/self/fd/{log}"), plan, name, needs=(address.fileno(),))
        address.close()
        ready = _wait_until_ready(worker, plan, listen, log)
    except BaseException:
        os.close(log)
        raise
    return RunningLab(name, worker, log, ready.remarks)


def _lab(request: LabRequest, backend: Backend, keep: PersistentLabSettings) -> Lab:
    """Return the main function of the lab process, which reports its phases, readiness and outcome."""
    plan = request.plan
    options = Options(folder=Path(), hold=True, keep=keep, allow_host_control=request.allow_host_control)

    def run(tell: Listener) -> None:
        outcome = Outcome(plan=plan, backend=backend.name)
        boot_errors: list[str] = []

        def emit(record: Record) -> None:
            if isinstance(record, BootError):
                boot_errors.append(record.describe())
            if not isinstance(record, Phase):
                return
            if record.name != HOLD_PHASE:
                tell(PhaseEntered(key=keep.name, phase=record.name, real_s=record.real_s))
                return
            if not request.attached:
                outlive_parent()
            ready = replace(outcome, remarks=tuple(boot_errors))
            tell(LabLeftRunning(key=keep.name, doors=record.detail, outcome=ready, lab=keep.name))

        try:
            # This process must lock the cached images.
            recorded, images = prepare_images(plan, plan.images, backend=backend)
            backend.run(recorded, replace(options, images=images), emit)
        except KeyboardInterrupt:
            outcome = replace(outcome, interrupted=True)
        except HarnessError as error:
            outcome = replace(outcome, error=error)
        tell(Finished(key=keep.name, outcome=outcome))

    return run


def _wait_until_ready(worker: Worker, plan: Plan, listen: Listener, log: int) -> Outcome:
    end_s = time.monotonic() + grace_period_s(plan)
    poll = select.poll()
    poll.register(worker.pipe, select.POLLIN)
    poll.register(worker.pidfd, select.POLLIN)
    error: HarnessError | None = None
    interrupted = False
    while True:
        try:
            poll.poll(_POLL_INTERVAL_S * 1000)
            if time.monotonic() > end_s:
                error = error or LabError(
                    f"timed out after {grace_period_s(plan):.0f} s while building the lab"
                )
                worker.kill()
        except KeyboardInterrupt:
            interrupted = True
            worker.interrupt()
        has_ended = worker.has_ended()
        for event in worker.events():
            listen(event)
            if isinstance(event, LabLeftRunning) and not interrupted:
                return event.outcome
            if isinstance(event, Finished):
                error = error or event.outcome.error
        if has_ended:
            break
    broken = _reap(worker, log, " while building the lab")
    if interrupted:
        raise KeyboardInterrupt
    raise error or broken


def _reap(worker: Worker, log: int, when: str) -> LabError:
    """Reap a lab process, and return the error to raise if the process exited without reporting a reason."""
    how = worker.reap()
    output = os.pread(log, 1 << 16, 0).decode(errors="replace").strip()
    return LabError(f"the lab process {how}{when}\n{output}".strip())
