"""Detect that a program of a lab was stopped, or had to wait for a processor.

A program is any process in one of the lab's network namespaces, so daemons that have left their parents count
too.
"""

import os
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass

from _mcast.engine.common.process_status import list_processes, read_status, read_times

_MIN_STALL_S = 0.1
_SEARCH_PERIOD_S = 0.25


@dataclass(frozen=True, slots=True, kw_only=True)
class ProgramStall:
    """A period in which a program could not run. The period may not have ended yet."""

    host: str
    program: str
    duration_s: float


@dataclass(slots=True, kw_only=True)
class _Process:
    host: str
    waited_s: float
    stopped_since_s: float | None = None


class ProgramWatch:
    """Samples the processes of a lab.

    ``namespaces`` returns the descriptor of each device's network namespace. ``is_paused`` returns whether
    the lab itself has stopped programs on a host.
    """

    def __init__(self, namespaces: Callable[[], Mapping[str, int]], is_paused: Callable[[str], bool]) -> None:
        self._namespaces = namespaces
        self._is_paused = is_paused
        self._processes: dict[int, _Process] = {}
        self._listed: set[int] = set()
        self._classified = {os.getpid()}
        self._next_search_s = 0.0

    def __len__(self) -> int:
        return len(self._processes)

    def sample(self, now_s: float, *, include_ongoing: bool = False) -> Iterator[ProgramStall]:
        """Yield the stalls that have ended since the last call."""
        if now_s >= self._next_search_s:
            self._next_search_s = now_s + _SEARCH_PERIOD_S
            self._search()
        for number, process in self._processes.items():
            status = read_status(number)
            waited_s = read_times(number).waiting_s
            stall_s = waited_s - process.waited_s
            process.waited_s = waited_s
            is_stopped = status.state == "T" and not self._is_paused(process.host)
            if process.stopped_since_s is not None and (include_ongoing or not is_stopped):
                stall_s = max(stall_s, now_s - process.stopped_since_s)
            if not is_stopped:
                process.stopped_since_s = None
            elif process.stopped_since_s is None:
                process.stopped_since_s = now_s
            if stall_s >= _MIN_STALL_S:
                yield ProgramStall(host=process.host, program=status.name or "a program", duration_s=stall_s)

    def _search(self) -> None:
        """Add the lab's new processes, and forget those that have exited."""
        listed = set(list_processes())
        for number in self._processes.keys() - listed:
            del self._processes[number]
        if unknown := listed - self._classified - self._processes.keys():
            hosts = {os.fstat(descriptor).st_ino: host for host, descriptor in self._namespaces().items()}
            for number in unknown:
                with suppress(OSError):  # the process has exited, or belongs to another user
                    if host := hosts.get(os.stat(f"/proc/{number}/ns/net").st_ino):  # noqa: PTH116
                        self._processes[number] = _Process(host=host, waited_s=read_times(number).waiting_s)
        # A new process may not have entered its namespace yet, so it is examined in two searches.
        self._classified = (listed & self._listed) | {os.getpid()}
        self._listed = listed
