"""Read the state and the scheduler statistics of processes from /proc."""

import os
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

PARENT_FIELD, GROUP_FIELD, FLAGS_FIELD, USER_TICKS_FIELD, SYSTEM_TICKS_FIELD = 4, 5, 9, 14, 15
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


def list_processes() -> list[int]:
    """Return the IDs of all processes."""
    return [int(name) for name in os.listdir("/proc") if name.isdigit()]  # noqa: PTH208  only names needed


def status_field(status: bytes, number: int) -> int:
    """Return a numeric field of /proc/PID/stat, by its number in proc_pid_stat(5)."""
    return int(status.rpartition(b")")[2].split()[number - 3])


def read_fields(*numbers: int) -> Iterator[tuple[int, ...]]:
    """Yield the ID of each process in ascending order, followed by the given fields of its status."""
    for process in sorted(list_processes()):
        with suppress(OSError):  # the process has exited
            status = Path(f"/proc/{process}/stat").read_bytes()
            yield process, *(status_field(status, number) for number in numbers)


def _read(process: int, name: str) -> str:
    try:
        descriptor = os.open(f"/proc/{process}/{name}", os.O_RDONLY)
        try:
            return os.read(descriptor, _READ_SIZE).decode(errors="replace")
        finally:
            os.close(descriptor)
    except OSError:
        return ""
