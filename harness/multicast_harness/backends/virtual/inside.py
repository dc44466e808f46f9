"""The first process of a kernel in user mode: mounts what labs need, and runs one after the other.

``python -m multicast_harness.backends.virtual.inside FOLDER``; see ``job`` for the folder. Its root is this
machine's file system, as the user who started the kernel may see it.
"""

from __future__ import annotations

import fcntl
import gc
import os
import signal
import sys
import time
import traceback
from dataclasses import replace
from importlib import import_module
from itertools import count
from pathlib import Path

from multicast_harness.backends.netns import NetnsBackend
from multicast_harness.backends.virtual.job import Job, mistake
from multicast_harness.errors import HarnessError, LabError
from multicast_harness.observations.model import HELD_IN_VIRTUAL_TIME_S
from multicast_harness.observations.record import Recorder
from multicast_harness.sockets.system_calls import (
    CLONE_NEWNS,
    CLONE_NEWPID,
    mount,
    setns,
    sleep_until,
    unshare,
)

_LOOK_EVERY_S = 1.0
"""Of virtual time, which costs a moment where nothing else happens."""
_TICK_NS = 10_000_000
_BEGIN_EVERY_NS = 25 * 8**5 * _TICK_NS
"""Labs begin at multiples of this. The kernel rounds timers of up to six hours to powers of eight of its
ticks, and some to whole seconds (kernel/time/timer.c): each lab then meets the same rounding."""
_DATE_S = 946_684_800
"""Each lab begins on 1 January 2000, since programs make random numbers of the date."""
_BEFORE_A_TICK_NS = 10
"""When the date is set. Coarse clocks count their steps from then; between two ticks, what they say would
depend on whether an idle kernel has left a tick out."""
_SEED = Path("/sys/module/random/parameters/seed")
_RNDRESEEDCRNG = 0x5207
"""linux/random.h"""


def serve(machine: Path) -> None:
    """Run the jobs of a machine, each in a process of its own, until the kernel is ended."""
    mount("proc", "/proc", "proc")
    mount("sysfs", "/sys", "sysfs")
    mount("tmpfs", "/dev/shm", "tmpfs")  # noqa: S108  a mount of this kernel's own
    import_module("multicast_harness.backends.netns.lab")  # reads /proc; no lab has to import it then
    import_module("multicast_harness.backends.netns.userns")
    gc.freeze()
    own = os.open("/proc/self/ns/pid", os.O_RDONLY | os.O_CLOEXEC)
    for number in count(1):
        job = Job.of(machine, number)
        while not job.is_wanted():
            time.sleep(_LOOK_EVERY_S)
        unshare(CLONE_NEWPID)  # its processes have the same numbers each time, and end with the first
        running = os.fork()
        if running == 0:
            try:
                job.end(_run(job))
            except BaseException:  # noqa: BLE001  whoever waits for the job has to know
                job.end(mistake())
            finally:
                os._exit(0)
        setns(own, CLONE_NEWPID)
        if killer := _wait(running, Job.of(machine, number + 1)):
            job.end(LabError(f"the lab was ended by signal {killer}; it may have needed more memory"))


def _wait(running: int, following: Job) -> int:
    """Wait until a job has ended, or nobody wants it any more. Return the signal that ended it unasked."""
    while True:
        sleep_until(_next_beginning() + _BEGIN_EVERY_NS // 2)
        ended, status = os.waitpid(running, os.WNOHANG)
        if ended:
            return os.WTERMSIG(status)
        if following.is_wanted():
            os.kill(running, signal.SIGKILL)
            os.waitpid(running, 0)
            return 0


def _run(job: Job) -> HarnessError | None:
    """Run a job's lab, and return the error that broke it."""
    try:
        plan, options = job.read()
        _begin_afresh(plan.seed)
        options = replace(options, report_within_s=HELD_IN_VIRTUAL_TIME_S)
        with Recorder(job.records, HELD_IN_VIRTUAL_TIME_S) as recorder:
            NetnsBackend().run(replace(plan, speed=1.0), options, recorder.write)
    except HarnessError as broken:
        return broken
    return None


def _begin_afresh(seed: int) -> None:
    """Make this process the only lab that its kernel ever had, so that it comes out the same again."""
    unshare(CLONE_NEWNS)
    mount("proc", "/proc", "proc")
    # Among ordinary processes, who runs next depends on who ran before.
    # And they are woken late, together with other timers.
    os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    beginning = _next_beginning()
    sleep_until(beginning - _TICK_NS // 2 - _BEFORE_A_TICK_NS)
    time.clock_settime(time.CLOCK_REALTIME, _DATE_S)
    sleep_until(beginning)
    if _SEED.exists():  # another kernel than ours has its own chance
        _SEED.write_text(str(seed), encoding="ascii")
        with Path("/dev/urandom").open("rb") as random:
            fcntl.ioctl(random, _RNDRESEEDCRNG)
    _turn_clock_back(beginning - _BEGIN_EVERY_NS)


def _next_beginning() -> int:
    """When the next lab may begin, by this clock: in the middle of a tick."""
    return (time.monotonic_ns() // _BEGIN_EVERY_NS + 1) * _BEGIN_EVERY_NS + _TICK_NS // 2


def _turn_clock_back(by_ns: int) -> None:
    """Let this process see the same moments in each lab: a greater number is rounded otherwise as a float."""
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
