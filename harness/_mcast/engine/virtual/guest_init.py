"""The init process of a User Mode Linux (UML) kernel that runs in virtual time.

The process mounts the file systems that labs need and runs the labs in sequence. It is started with ``python
-m`` and the path of the guest's job folder (see ``Job``). Its root directory is the host's file system, with
the permissions of the user who started the kernel.
"""

import fcntl
import gc
import os
import signal
import sys
import time
import traceback
from dataclasses import replace
from functools import partial
from importlib import import_module
from itertools import count
from pathlib import Path

from _mcast.analysis.observations.model import VIRTUAL_TIME_BUFFER_S, Phase, Record
from _mcast.analysis.observations.record import Recorder
from _mcast.engine.netns import NetnsBackend
from _mcast.engine.virtual.boot import PROGRAMS_MARKER
from _mcast.engine.virtual.devices import keeping_visible, mount_devices, mount_shared_memory
from _mcast.engine.virtual.guest_images import restore_attributes
from _mcast.engine.virtual.job import Job, internal_error
from _mcast.engine.virtual.shared_folders import declare_shared
from _mcast.errors import HarnessError, LabError
from _mcast.net.sockets.system_calls import CLONE_NEWNS, CLONE_NEWPID, mount, sleep_until

_POLL_INTERVAL_S = 1.0
"""The polling interval, in seconds of virtual time.

Virtual time passes almost instantly while the guest kernel is idle.
"""
_TICK_NS = 10_000_000
_START_ALIGNMENT_NS = 25 * 8**5 * _TICK_NS
"""Labs start at multiples of this interval, so that timers are rounded identically in every lab.

The kernel rounds timers of up to six hours to powers of eight ticks, and some timers to whole seconds
(kernel/time/timer.c).
"""
_FLUSH_EVERY_S = 2.0
"""The virtual time after which the host sees new records, from which it derives the progress."""
_DATE_S = 946_684_800
"""The date at which every lab without user programs starts, 1 January 2000, as a Unix timestamp.

The date is fixed because programs use it to seed their random number generators.
"""
_BEFORE_A_TICK_NS = 10
"""The time, in nanoseconds, by which setting the guest kernel's date precedes the next timer tick.

Coarse clocks advance in steps that are counted from the time at which the date was set. If the date were set
midway between two ticks, the clock values would depend on whether the idle kernel had skipped a tick.
"""
_FOR_PROGRAMS = "_mcast.engine.virtual.guest_programs"
_FOR_TOOLS = "_mcast.engine.netns.workloads.probes"
_SEED = Path("/sys/module/random/parameters/seed")
_SNAPSHOT = Path("/sys/module/physmem/parameters/snapshot")
"""The interface of ``kernels/snapshot_patches.py``."""
_RNDRESEEDCRNG = 0x5207
"""The ioctl request that reseeds the kernel's random number generator, from linux/random.h."""


def serve(machine: Path) -> None:
    """Run the guest kernel's jobs, each in a separate process, until the kernel is stopped."""
    mount("proc", "/proc", "proc")
    mount("sysfs", "/sys", "sysfs")
    gc.disable()  # imports create many objects and little garbage
    # The lab module reads /proc. Importing these modules here saves each lab the import.
    import_module("_mcast.engine.netns.lab")
    import_module("_mcast.engine.netns.linux.userns")
    import_module("_mcast.engine.netns.external.attachment")
    import_module("_mcast.engine.common.neighbour_table")
    import_module(_FOR_PROGRAMS if (machine / PROGRAMS_MARKER).exists() else _FOR_TOOLS)
    first = Job.of(machine, 1)
    while not first.is_wanted():  # sleeping would make the state of the kernel depend on the host's speed
        pass
    gc.freeze()
    gc.enable()
    own = os.open("/proc/self/ns/pid", os.O_RDONLY | os.O_CLOEXEC)
    for number in count(_save_kernel()):
        job, following = Job.of(machine, number), Job.of(machine, number + 1)
        os.unshare(CLONE_NEWPID)  # gives repeatable PIDs, and all processes exit with the first
        running = os.fork()
        if running == 0:
            try:
                job.end(_run(job))
            except BaseException:  # noqa: BLE001  the host must be told that the job failed
                job.end(internal_error())
            finally:
                os._exit(0)
        os.setns(own, CLONE_NEWPID)
        if killer := _wait(running, following):
            job.end(LabError(f"the lab was killed by signal {killer}"))
        while not following.is_wanted():
            time.sleep(_POLL_INTERVAL_S)
        _restore_kernel(number + 1)


def _save_kernel() -> int:
    """Save the state of the whole kernel, including this process, and return the number of the next job.

    This function returns again each time that ``_restore_kernel`` is called.
    """
    sleep_until(_next_start_time() - 2 * _TICK_NS)
    _SNAPSHOT.write_bytes(b"0")
    number = int(_SNAPSHOT.read_bytes())
    if not number:
        _restore_kernel(1)  # the first lab starts in the same way as all others
    return number


def _restore_kernel(number: int) -> None:
    """Return to the saved state, and continue with the given job."""
    time.sleep(_POLL_INTERVAL_S)  # let the kernel release the last lab's host processes and files
    _SNAPSHOT.write_bytes(b"%d" % number)


def _wait(running: int, following: Job) -> int:
    """Wait until a job's process exits or the job is abandoned.

    Return the number of the signal that killed the process unexpectedly, or 0 if there was no such signal.
    """
    while True:
        sleep_until(_next_start_time() + _START_ALIGNMENT_NS // 2)
        ended, status = os.waitpid(running, os.WNOHANG)
        if ended:
            return os.WTERMSIG(status)
        if following.is_wanted():
            os.kill(running, signal.SIGKILL)
            os.waitpid(running, 0)
            return 0


def _run(job: Job) -> HarnessError | None:
    """Run the lab that a job requests. Return the error if the lab failed, or None if it succeeded."""
    try:
        plan, options = job.read()
        programs = options.programs
        if programs is not None:  # before the clocks are set, so that the paths cannot affect them
            declare_shared((options.folder, *programs.requested))
        seed = plan.seed if programs is None else programs.salted(plan.seed)
        _reset_state(seed, _DATE_S if programs is None else programs.start_timestamp)
        cached = (image.root.parent for image in options.images.values())
        with keeping_visible((job.folder, options.folder, *cached, *(programs.shared if programs else ()))):
            if programs is None and not plan.installed_fencing:
                mount_shared_memory()
            else:
                mount_devices()
        restore_attributes(options.images.values())
        options = replace(options, report_within_s=VIRTUAL_TIME_BUFFER_S)
        with Recorder(job.records, _FLUSH_EVERY_S) as recorder:
            if programs is not None:
                from _mcast.engine.virtual.guest_programs import prepare  # noqa: PLC0415  see serve

                options = prepare(job, options, recorder.flush)
            # Only an emulated bond needs the relay to drop the frames of one member.
            on_demand = plan.relays_on_demand or any(bond.partner for bond in plan.bonds)
            plan = replace(plan, speed=1.0, relays_on_demand=on_demand)
            NetnsBackend().run(plan, options, partial(_record, recorder))
    except HarnessError as broken:
        return broken
    return None


def _record(recorder: Recorder, record: Record) -> None:
    """Write a record. The host sees a new phase at once, so that a timeout names the right phase."""
    recorder.write(record)
    if isinstance(record, Phase):
        recorder.flush()


def _reset_state(seed: int, date_s: int) -> None:
    """Set the lab's scheduling policy, clocks and random seed, so that the results are reproducible."""
    os.unshare(CLONE_NEWNS)
    mount("proc", "/proc", "proc")
    # With normal scheduling, the next process to run depends on what ran before, and timer slack delays
    # wake-ups.
    os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    beginning = _next_start_time()
    sleep_until(beginning - _TICK_NS // 2 - _BEFORE_A_TICK_NS)
    time.clock_settime(time.CLOCK_REALTIME, date_s)
    sleep_until(beginning)
    _SEED.write_text(str(seed), encoding="ascii")
    with Path("/dev/urandom").open("rb") as random:
        fcntl.ioctl(random, _RNDRESEEDCRNG)
    _turn_clock_back(beginning - _START_ALIGNMENT_NS)


def _next_start_time() -> int:
    """Return the next monotonic time at which a lab may start.

    Start times lie halfway between two kernel timer ticks.
    """
    return (time.monotonic_ns() // _START_ALIGNMENT_NS + 1) * _START_ALIGNMENT_NS + _TICK_NS // 2


def _turn_clock_back(by_ns: int) -> None:
    """Offset Python's monotonic clock so that every lab reads the same timestamps.

    Identical timestamps also produce identical floating-point rounding.
    """
    look = time.monotonic_ns
    changed = {"monotonic_ns": lambda: look() - by_ns, "monotonic": lambda: (look() - by_ns) / 1e9}
    for name, function in changed.items():
        setattr(time, name, function)


if __name__ == "__main__":
    try:
        serve(Path(sys.argv[1]))
    finally:
        traceback.print_exc()
        sys.stdout.flush()
