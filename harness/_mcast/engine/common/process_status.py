"""Read the state and the scheduler statistics of processes from /proc."""

import os
from dataclasses import dataclass

_READ_SIZE = 1024


@dataclass(frozen=True, slots=True, kw_only=True)
class SchedulerTimes:
    """The total times for which a process's main thread has run, and has waited for a processor."""

    running_s: float = 0.0
    waiting_s: float = 0.0


@dataclass(frozen=True, slots=True, kw_only=True)
class ProcessStatus:
    """The name of a process and its state letter (proc_pid_stat(5))."""

    name: str
    state: str


def read_times(process: int) -> SchedulerTimes:
    """Return a process's times, or zeros if it has exited or the kernel lacks CONFIG_SCHED_INFO."""
    fields = _read(process, "schedstat").split()
    if not fields:
        return SchedulerTimes()
    return SchedulerTimes(running_s=int(fields[0]) / 1e9, waiting_s=int(fields[1]) / 1e9)


def read_status(process: int) -> ProcessStatus:
    """Return a process's status, whose fields are empty if the process has exited."""
    head, _, tail = _read(process, "stat").rpartition(") ")
    return ProcessStatus(name=head.partition("(")[2], state=tail[:1])


def _read(process: int, name: str) -> str:
    try:
        descriptor = os.open(f"/proc/{process}/{name}", os.O_RDONLY)
        try:
            return os.read(descriptor, _READ_SIZE).decode(errors="replace")
        finally:
            os.close(descriptor)
    except OSError:
        return ""
