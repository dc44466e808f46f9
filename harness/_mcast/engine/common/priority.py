"""Raise a lab's scheduling priority where permitted, so that its timers follow the scenario's schedule.

Real-time scheduling (SCHED_RR, see sched(7)) is effective regardless of other load. If the kernel rejects
real-time scheduling, the lowest nice value is used instead. An unprivileged user can use neither method. The
priority is raised only while a scenario runs, because building a lab takes a long time and would delay other
labs.
"""

import os
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from _mcast.net.sockets.platform import is_linux

_MIN_NICE = -20
_PRIORITY = 2
"""The real-time scheduling priority that a lab requests (sched(7)).

The lowest priority, 1, is reserved for ``run_below_lab``. If a lab already has a real-time priority, that
priority is not changed, because kernel threads must run before the lab in virtual time.
"""


@contextmanager
def raised_priority(programs: Iterable[int] = ()) -> Iterator[None]:
    """Raise the priority of this process and the given child processes for the duration of the block.

    Processes started inside the block keep the raised priority until they exit.
    """
    processes = (os.getpid(), *programs)
    nice = os.getpriority(os.PRIO_PROCESS, 0)
    priority = os.sched_getparam(0).sched_priority or _PRIORITY
    for process in processes:
        _raise_priority(process, priority)
    try:
        yield
    finally:
        for process in processes:
            _restore_priority(process, nice)


def raise_own_priority() -> None:
    """Give this single-threaded process, but not its children, the priority of a lab. Raises OSError."""
    priority = os.sched_getparam(0).sched_priority or _PRIORITY
    os.sched_setscheduler(0, os.SCHED_OTHER | os.SCHED_RESET_ON_FORK, os.sched_param(0))
    os.setpriority(os.PRIO_PROCESS, 0, _MIN_NICE)
    os.sched_setscheduler(0, os.SCHED_RR | os.SCHED_RESET_ON_FORK, os.sched_param(priority))


def run_below_lab(process: int) -> None:
    """Give a new child process the lowest real-time priority, so that it cannot delay the lab's timers.

    A lab in virtual time has that priority itself, and leaves the choice to the child.
    """
    if os.sched_getscheduler(0) == os.SCHED_RR and os.sched_getparam(0).sched_priority > 1:
        _raise_priority(process, 1)


def can_raise_priority() -> bool:
    """Return whether the kernel allows this process, and therefore its labs, to raise their priority."""
    if not is_linux():
        return False
    nice = os.getpriority(os.PRIO_PROCESS, 0)
    try:
        os.setpriority(os.PRIO_PROCESS, 0, nice - 1)
    except OSError:
        return False
    os.setpriority(os.PRIO_PROCESS, 0, nice)
    return True


def _raise_priority(process: int, priority: int) -> None:
    for thread in _threads(process):
        try:
            os.sched_setscheduler(thread, os.SCHED_RR, os.sched_param(priority))
        except ProcessLookupError:
            continue
        except OSError:  # not permitted, or this cgroup has no real-time budget
            with suppress(OSError):
                os.setpriority(os.PRIO_PROCESS, thread, _MIN_NICE)


def _restore_priority(process: int, nice: int) -> None:
    for thread in _threads(process):
        with suppress(OSError):  # the thread has exited, or its priority was never raised
            os.sched_setscheduler(thread, os.SCHED_OTHER, os.sched_param(0))
            os.setpriority(os.PRIO_PROCESS, thread, nice)


def _threads(process: int) -> tuple[int, ...]:
    try:
        return tuple(int(entry.name) for entry in Path(f"/proc/{process}/task").iterdir())
    except OSError:  # the process has exited
        return ()
