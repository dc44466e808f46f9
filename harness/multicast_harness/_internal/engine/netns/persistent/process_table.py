"""Find and signal all processes of a program or of a sandbox. /proc must show the lab's PID namespace.

A daemon leaves its process group and its parent, and cgroups are not available to every lab. Each program
therefore gets a distinct soft value of RLIMIT_LOCKS as a label. All descendants inherit that limit, and Linux
does not enforce it (getrlimit(2)). A process that resets its limits, as su does, has the label of its parent.
"""

from __future__ import annotations

import os
import resource
import signal
from collections.abc import Callable, Collection, Container, Mapping
from contextlib import suppress
from pathlib import Path

_RLIMIT_LOCKS = 10
_MAX_LABEL = 2**31 - 1
_SIGNALS_FOR_DESCENDANTS = frozenset({signal.SIGKILL, signal.SIGSTOP, signal.SIGCONT})
_PARENT_FIELD, _GROUP_FIELD = 4, 5


def is_visible() -> bool:
    """Return whether /proc shows the PID namespace in which this process is process 1."""
    return os.readlink("/proc/self") == "1"  # noqa: PTH115


def status_field(status: bytes, number: int) -> int:
    """Return a numeric field of /proc/PID/stat, by its number in proc_pid_stat(5)."""
    return int(status.rpartition(b")")[2].split()[number - 3])


class ProcessTable:
    """The programs of a lab. Each program is identified by its first process, which leads a process group."""

    def __init__(self) -> None:
        self._labels: dict[int, int] = {}
        _, self._hard_limit = resource.getrlimit(_RLIMIT_LOCKS)
        self._first_label = _MAX_LABEL if self._hard_limit == resource.RLIM_INFINITY else self._hard_limit
        self._label = self._first_label

    def next_label(self) -> None:
        """Select a new label for the children of this process."""
        self._label = max(self._label - 1, 0)
        resource.setrlimit(_RLIMIT_LOCKS, (self._label, self._hard_limit))

    def add(self, program: int) -> None:
        """Record the program that has started with the current label."""
        self._labels[program] = self._label

    def signal_program(self, program: int, number: int, *, is_process_1: bool) -> None:
        """Kill, stop or continue all descendants of a program, or send another signal to its process group.

        Process 1 of a container is responsible for forwarding other signals.
        """
        if number in _SIGNALS_FOR_DESCENDANTS and is_visible():
            if number == signal.SIGKILL:  # no process may react to the death of another
                _signal_each(lambda: self._descendants([program]), signal.SIGSTOP)
            _signal_each(lambda: self._descendants([program]), number)
        else:
            with suppress(ProcessLookupError):
                (os.kill if is_process_1 else os.killpg)(program, number)

    def signal_sandbox(self, namespaces: Mapping[str, int], number: int, spared: Collection[int]) -> None:
        """Signal the processes that use any of the namespaces, except those of the ``spared`` programs."""
        inodes = {kind: os.fstat(descriptor).st_ino for kind, descriptor in namespaces.items()}

        def find() -> set[int]:
            members = set[int]()
            for process in _list_processes():
                if _is_member(process, inodes, members):
                    members.add(process)
            return members - self._descendants(spared) if spared else members

        _signal_each(find, number)

    def _descendants(self, programs: Collection[int]) -> set[int]:
        wanted = {self._labels[program] for program in programs}
        found = set[int]()
        for process in _list_processes():
            with suppress(OSError):  # the process has exited
                label = self._read_label(process)
                if label is None:
                    status = Path(f"/proc/{process}/stat").read_bytes()
                    parent, group = status_field(status, _PARENT_FIELD), status_field(status, _GROUP_FIELD)
                    if parent in found or group in programs:
                        found.add(process)
                elif label in wanted:
                    found.add(process)
        return found

    def _read_label(self, process: int) -> int | None:
        limits = Path(f"/proc/{process}/limits").read_bytes()
        value = limits.partition(b"Max file locks")[2].lstrip().partition(b" ")[0]
        return int(value) if value.isdigit() and self._label <= int(value) < self._first_label else None


def _signal_each(find: Callable[[], set[int]], number: int) -> None:
    """Signal the processes that a function finds.

    Parents are stopped before their children and continued after them, so that a shell does not take the
    pause for job control.
    """
    signalled = set[int]()
    while found := find() - signalled:
        for process in sorted(found, reverse=number == signal.SIGCONT):
            with suppress(ProcessLookupError):
                os.kill(process, number)
        signalled |= found
        # A process may have forked before it was frozen or killed. After other signals, it is allowed to.
        if number not in {signal.SIGSTOP, signal.SIGKILL}:
            return


def _list_processes() -> list[int]:
    return sorted(set(map(int, filter(str.isdigit, os.listdir("/proc")))) - {1})  # noqa: PTH208


def _is_member(process: int, namespaces: Mapping[str, int], members: Container[int]) -> bool:
    """Return whether a process shares a namespace with a sandbox, or is a child of one of its members."""
    folder = Path(f"/proc/{process}")
    try:
        if any((folder / "ns" / kind).stat().st_ino == inode for kind, inode in namespaces.items()):
            return True
        return status_field((folder / "stat").read_bytes(), _PARENT_FIELD) in members
    except OSError:
        return False
