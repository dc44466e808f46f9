"""Submit labs to guest kernels, one at a time, and collect their records."""

import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path

from _mcast.analysis.observations.record import Reader
from _mcast.errors import HostError, LabError, WriteError
from _mcast.plan.types.model import Plan
from ..common.base import Emit, Options
from .guest_kernel import BOOT_LIMIT_S, POLL_INTERVAL_S, GuestKernel
from .job import Job
from .memory import OutOfMemoryError
from .watchdog import Watchdog

_FIRST_POLL_INTERVAL_S = 0.0005
_LONG_POLL_INTERVAL_S = 0.2
_POLL_FRACTION = 0.02
"""The polling interval of a long wait, as a fraction of the time waited so far."""
CONSOLE_LOG = "console.log"
_DISK_FULL_HINT = "free some disk space, or set TMPDIR to another folder"


class RunningJob:
    """The host's view of a lab that a guest kernel is running."""

    def __init__(
        self, machine: GuestKernel, job: Job, emit: Emit, watchdog: Watchdog | None, console_log: Path
    ) -> None:
        self._console_log = console_log
        self.folder = job.folder
        self._machine = machine
        self._job = job
        self._emit = emit
        self._watchdog = watchdog
        self._reader = Reader(job.records)

    def wait[Result](self, poll: Callable[[], Result | None]) -> Result | None:
        """Run the kernel and emit the lab's records until ``poll`` returns a result, or until the lab ends.

        Return None if the lab has ended. Re-raises the lab's error, and raises LabError if the kernel fails.
        """
        if self._watchdog is not None:
            self._watchdog.reset()
        interval_s, waited_s = _FIRST_POLL_INTERVAL_S, 0.0
        self._machine.resume()
        try:
            while (result := poll()) is None and not self._job.ended()[0]:
                self._forward_records()
                if not self._machine.is_alive():
                    raise self._machine.crash_error(self._console_log)
                if waited_s > _LONG_POLL_INTERVAL_S:
                    self._machine.check_memory()
                if waited_s > BOOT_LIMIT_S:
                    self._machine.check_boot()
                if self._watchdog is not None:
                    self._watchdog.check()
                time.sleep(interval_s)
                waited_s += interval_s
                limit_s = min(max(waited_s * _POLL_FRACTION, POLL_INTERVAL_S), _LONG_POLL_INTERVAL_S)
                interval_s = min(interval_s * 1.2, limit_s)
        except LabError:
            self._machine.check_memory()
            raise
        finally:
            self._machine.suspend()
        self._forward_records()
        # The loss of any process could decide the verdict, even if the lab has not noticed it.
        self._machine.check_memory()
        if result is None:
            self._finish()
        return result

    def _forward_records(self) -> None:
        for record in self._reader.new():
            self._emit(record)

    def _finish(self) -> None:
        _, error = self._job.ended()
        self._job.remove()
        if isinstance(error, HostError) and error.missing.startswith(str(self.folder.parent)):
            raise WriteError(error.missing, _DISK_FULL_HINT)
        if error is not None:
            raise error


def submit(machine: GuestKernel, plan: Plan, options: Options, emit: Emit) -> RunningJob:
    """Submit a lab to a kernel as a job. The caller must hold the lock that ``taken`` acquires."""
    try:
        job = Job.next_in(machine.folder)
        job.write(plan, replace(options, folder=options.folder.absolute()))
    except OSError as full:
        raise WriteError(f"cannot write to {machine.folder}: {full.strerror}", _DISK_FULL_HINT) from full
    watchdog = None
    if options.programs is not None:
        watchdog = Watchdog(job.heartbeat, machine.pid, options.programs.stall_limit_s)
    return RunningJob(machine, job, emit, watchdog, options.folder / CONSOLE_LOG)


def run(machines: Sequence[GuestKernel], plan: Plan, options: Options, emit: Emit) -> bool:
    """Run a lab in the first guest kernel that becomes free. Return False if all of them are abandoned."""
    while not all(machine.is_abandoned for machine in machines):
        for machine in machines:
            with machine.taken() as free:
                if free and not machine.is_abandoned:
                    _run_in(machine, plan, options, emit)
                    return True
        time.sleep(POLL_INTERVAL_S)
    return False


def _run_in(machine: GuestKernel, plan: Plan, options: Options, emit: Emit) -> None:
    """Run a lab in a kernel. Re-raises the lab's error, and raises LabError if the kernel fails.

    An interrupt or a lack of memory kills the kernel, because its next job would have to wait for the
    abandoned lab.
    """
    try:
        submit(machine, plan, options, emit).wait(lambda: None)
    except KeyboardInterrupt, OutOfMemoryError:
        machine.abandon()
        raise
