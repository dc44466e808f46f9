"""Find and signal all processes of a program or of a sandbox. /proc must show the lab's PID namespace.

A daemon leaves its process group and its parent, and cgroups are not available to every lab. Each program
therefore gets a separate cgroup namespace as a label, which its descendants inherit. Unlike the environment
and the resource limits, that namespace survives su, and it changes nothing but the paths in /proc/PID/cgroup.
"""

import os
import signal
from collections.abc import Callable, Collection, Container, Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from _mcast.engine.common.process_status import (
    FLAGS_FIELD,
    GROUP_FIELD,
    PARENT_FIELD,
    list_processes,
    read_fields,
    status_field,
)
from _mcast.net.sockets import system_calls as kernel

Spared = Mapping[int, bool]
"""The programs that a signal omits, each mapped to whether it omits only the main process."""
_SIGNALS_FOR_DESCENDANTS = frozenset({signal.SIGKILL, signal.SIGSTOP, signal.SIGCONT})
_PF_EXITING = 0x4
_PRUNE_INTERVAL = 64
"""The number of starts after which the table forgets the programs that have no processes."""


def is_visible() -> bool:
    """Return whether /proc shows the PID namespace in which this process is process 1."""
    return os.readlink("/proc/self") == "1"  # noqa: PTH115


def is_exiting(process: int) -> bool:
    """Return whether all threads of a process have begun to exit."""
    with suppress(OSError):
        for thread in Path(f"/proc/{process}/task").iterdir():
            with suppress(OSError):
                if not status_field((thread / "stat").read_bytes(), FLAGS_FIELD) & _PF_EXITING:
                    return False
    return True


def innermost_id(process: int) -> int:
    """Return the ID that a process has in its own PID namespace."""
    status = Path(f"/proc/{process}/status").read_bytes()
    return int(status.partition(b"\nNSpid:")[2].partition(b"\n")[0].split()[-1])


def create_label() -> int:
    """Give this process and its future children a new label. Return 0 if the kernel has no cgroups."""
    try:
        os.unshare(kernel.CLONE_NEWCGROUP)
    except OSError:
        return 0
    return _read_label("self")


class ProcessTable:
    """The programs of a lab. Each program is identified by its first process, which leads a process group."""

    def __init__(self) -> None:
        self._owners: dict[int, int] = {}
        """The program for each label."""
        self._outside_label = _read_label("self")
        """The label of the processes that enter a sandbox from outside, such as those of ``mcast exec``."""
        self._reapers: dict[int, int] = {}
        """The process that adopts the orphans of each program."""
        self._starts = 0

    def add(self, program: int, label: int, reaper: int) -> None:
        """Record a program that has started. Process 1 of a container is its own ``reaper``."""
        self._starts += 1
        if self._starts % _PRUNE_INTERVAL == 0 and is_visible():
            self._prune()
        self._reapers[program] = reaper
        if label:
            self._owners[label] = program

    def _prune(self) -> None:
        alive = set[int | None]()
        for process, _, group in _list_relations():
            alive.update((process, group, self._owners.get(_read_label(process))))
        self._reapers = {program: reaper for program, reaper in self._reapers.items() if program in alive}
        self._owners = {label: program for label, program in self._owners.items() if program in alive}

    def signal_program(self, program: int, number: int) -> bool:
        """Kill, stop or continue all descendants of a program, or send another signal to its process group.

        Process 1 of a container is responsible for forwarding other signals. Return False if a descendant
        may have missed a signal that was meant for it. For signal 0, return whether a descendant is alive.
        """
        if program not in self._reapers:  # all of its processes have exited
            return number != 0
        if number == 0 and is_visible():
            return not all(map(is_exiting, self._descendants([program])))
        if number in _SIGNALS_FOR_DESCENDANTS and is_visible():
            if number == signal.SIGKILL:  # no process may react to the death of another
                _signal_each(lambda: self._descendants([program]), signal.SIGSTOP)
            is_complete = self._reapers[program] == program or not self._has_unknown_orphan(program)
            _signal_each(lambda: self._descendants([program]), number)
            return is_complete
        with suppress(ProcessLookupError):
            (os.kill if self._reapers[program] == program else os.killpg)(program, number)
        return number not in _SIGNALS_FOR_DESCENDANTS

    def signal_sandbox(self, namespaces: Mapping[str, int], number: int, spared: Spared) -> None:
        """Signal the processes that use any of the namespaces, except those of the ``spared`` programs."""
        whole = [program for program, main_only in spared.items() if not main_only]
        inodes = {kind: os.fstat(descriptor).st_ino for kind, descriptor in namespaces.items()}

        def find() -> set[int]:
            members = set[int]()
            for process in sorted(set(list_processes()) - {1}):
                if _is_member(process, inodes, members):
                    members.add(process)
            return members.difference(spared, self._descendants(whole) if whole else ())

        _signal_each(find, number)

    def _descendants(self, programs: Collection[int]) -> set[int]:
        found = set[int]()
        for process, parent, group in _list_relations():
            owner = self._owners.get(_read_label(process))
            is_adopted = owner is not None and self._reapers.get(parent) == parent
            if owner in programs or group in programs or (parent in found and not is_adopted):
                found.add(process)
        return found

    def _has_unknown_orphan(self, program: int) -> bool:
        """Return whether a process could be a daemon of the program, although it lacks the label."""
        known = {*self._owners, self._outside_label} if self._owners else set()
        for process, parent, group in _list_relations():
            is_candidate = (
                process > program and parent == self._reapers[program] and group not in self._reapers
            )
            if is_candidate and _read_label(process) not in known and not is_exiting(process):
                return True
        return False


def _read_label(process: int | str) -> int:
    """Return the label of a process, or 0 if it is not readable."""
    try:
        return Path(f"/proc/{process}/ns/cgroup").stat().st_ino
    except OSError:
        return 0


def _list_relations() -> Iterator[tuple[int, ...]]:
    """Yield each process except process 1, with its parent and its process group."""
    return (fields for fields in read_fields(PARENT_FIELD, GROUP_FIELD) if fields[0] != 1)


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


def _is_member(process: int, namespaces: Mapping[str, int], members: Container[int]) -> bool:
    """Return whether a process shares a namespace with a sandbox, or is a child of one of its members."""
    folder = Path(f"/proc/{process}")
    try:
        if any((folder / "ns" / kind).stat().st_ino == inode for kind, inode in namespaces.items()):
            return True
        return status_field((folder / "stat").read_bytes(), PARENT_FIELD) in members
    except OSError:
        return False
