"""Wrappers for Linux system calls that Python may not provide.

Each wrapper acts on the calling thread and raises OSError on failure. Some of the system calls have no
function in Python. Others are missing from interpreters that were compiled against old kernel headers,
such as the conda-forge builds, even when the running kernel supports the calls. This module can be imported
on any operating system.
"""

from __future__ import annotations

import ctypes
import math
import os
import signal
import struct
from collections.abc import Iterable
from functools import cache

CLONE_NEWNS = 0x00020000
CLONE_NEWCGROUP = 0x02000000
CLONE_NEWUTS = 0x04000000
CLONE_NEWIPC = 0x08000000
CLONE_NEWUSER = 0x10000000
CLONE_NEWPID = 0x20000000
CLONE_NEWNET = 0x40000000

MS_RDONLY, MS_NOSUID, MS_NODEV, MS_NOEXEC = 0x1, 0x2, 0x4, 0x8
MS_REMOUNT = 0x20
MS_REC = 0x4000
MS_BIND = 0x1000
MS_MOVE = 0x2000
MS_PRIVATE = 0x40000
MS_SLAVE = 0x80000
MS_SHARED = 0x100000

P_PIDFD = 3
"""The ``idtype`` value that makes ``os.waitid`` accept a process file descriptor (linux/wait.h)."""

_SYS_PIDFD_SEND_SIGNAL, _SYS_PIDFD_OPEN, _SYS_CLOSE_RANGE = 424, 434, 436
_SYS_FSOPEN, _SYS_FSCONFIG, _SYS_FSMOUNT = 430, 431, 432
"""The system call numbers of fsopen, fsconfig and fsmount (asm-generic/unistd.h).

The numbers are the same on every architecture except Alpha and MIPS.
"""
_FSCONFIG_CMD_CREATE = 6
_SYS_OPEN_TREE, _SYS_MOVE_MOUNT = 428, 429
_AT_FDCWD, _AT_RECURSIVE, _OPEN_TREE_CLONE, _MOVE_MOUNT_F_EMPTY_PATH = -100, 0x8000, 1, 4
_PR_SET_DUMPABLE = 4
_CLOEXEC = 1
_PR_SET_PDEATHSIG, _PR_CAPBSET_READ, _PR_CAPBSET_DROP, _PR_SET_NO_NEW_PRIVS = 1, 23, 24, 38
_CAPABILITY_VERSION_3 = 0x20080522
_CAPABILITY_SETS = 3
"""The number of words that capget(2) returns per 32 capabilities: effective, permitted and inheritable."""
_MNT_DETACH = 2
_POLLIN = 1
_CLOCK_MONOTONIC, _TIMER_ABSTIME = 1, 1


@cache
def _libc() -> ctypes.CDLL:
    return ctypes.CDLL(None, use_errno=True)


def pidfd_open(pid: int) -> int:
    """Return a file descriptor for a process (pidfd_open(2)).

    The descriptor becomes readable when the process exits.
    """
    if hasattr(os, "pidfd_open"):
        return os.pidfd_open(pid)
    return _number(_libc().syscall(*map(ctypes.c_long, (_SYS_PIDFD_OPEN, pid, 0))))


def pidfd_send_signal(pidfd: int, number: int) -> None:
    """Send a signal to the process that a descriptor refers to (pidfd_send_signal(2))."""
    if hasattr(signal, "pidfd_send_signal"):
        signal.pidfd_send_signal(pidfd, number)
    else:
        _check(_libc().syscall(*map(ctypes.c_long, (_SYS_PIDFD_SEND_SIGNAL, pidfd, number, 0, 0))))


def close_range(first: int, end: int) -> None:
    """Call close_range(2), of Linux 5.9. Portable builds of Python would make one call for each number."""
    if first < end and _libc().syscall(*map(ctypes.c_long, (_SYS_CLOSE_RANGE, first, end - 1, 0))):
        os.closerange(first, end)


def memfd_create(name: str) -> int:
    """Return a descriptor of an anonymous file, which is closed on exec (memfd_create(2))."""
    if hasattr(os, "memfd_create"):
        return os.memfd_create(name)
    if hasattr(_libc(), "memfd_create"):  # since glibc 2.27
        return _number(_libc().memfd_create(_text(name), ctypes.c_uint(_CLOEXEC)))
    import tempfile  # noqa: PLC0415  rarely needed

    with tempfile.TemporaryFile() as file:
        return os.dup(file.fileno())


def mount(source: str | None, target: str, kind: str | None, flags: int = 0, options: str = "") -> None:
    """Mount a file system, or change a mount (mount(2))."""
    arguments = (_text(source), _text(target), _text(kind), ctypes.c_ulong(flags), _text(options or None))
    _check(_libc().mount(*arguments), target)


def detach_mount(target: str) -> None:
    """Unmount lazily. The mount stays alive for as long as it is in use (umount2(2))."""
    _check(_libc().umount2(_text(target), ctypes.c_int(_MNT_DETACH)), target)


def clone_mounts(path: str) -> int:
    """Return a descriptor for a recursive bind mount of a path that is not attached yet (Linux 5.2)."""
    flags = _OPEN_TREE_CLONE | _AT_RECURSIVE | os.O_CLOEXEC
    return _number(_libc().syscall(_SYS_OPEN_TREE, _AT_FDCWD, _text(path), flags))


def attach_mounts(tree: int, target: str) -> None:
    """Attach the result of ``clone_mounts``, which may come from another mount namespace."""
    _check(
        _libc().syscall(_SYS_MOVE_MOUNT, tree, b"", _AT_FDCWD, _text(target), _MOVE_MOUNT_F_EMPTY_PATH),
        target,
    )


def replace_root(mount_point: str) -> None:
    """Make a mount the root of this mount namespace, and unmount the old root (pivot_root(2))."""
    os.chdir(mount_point)
    _check(_libc().pivot_root(b".", b"."), "pivot_root")
    detach_mount(".")
    os.chdir("/")


def anonymous_mount(kind: str) -> int:
    """Return a descriptor for a new mount of a file system, which is not attached anywhere (Linux 5.2)."""
    context = _number(_libc().syscall(_SYS_FSOPEN, _text(kind), _CLOEXEC))
    try:
        _check(_libc().syscall(_SYS_FSCONFIG, context, _FSCONFIG_CMD_CREATE, None, None, 0))
        return _number(_libc().syscall(_SYS_FSMOUNT, context, _CLOEXEC, 0))
    finally:
        os.close(context)


def sleep_until(monotonic_ns: int) -> None:
    """Sleep until the monotonic clock reaches the given time (clock_nanosleep(2)).

    Raises OSError if a signal interrupts the sleep.
    """
    at = (ctypes.c_long * 2)(*divmod(monotonic_ns, 1_000_000_000))  # struct timespec
    number = _libc().clock_nanosleep(ctypes.c_int(_CLOCK_MONOTONIC), ctypes.c_int(_TIMER_ABSTIME), at, None)
    if number:
        raise OSError(number, os.strerror(number))


def wait_readable(fd: int, timeout_s: float) -> bool:
    """Wait until a descriptor is readable, with a timeout that has nanosecond resolution (ppoll(2)).

    Return False if the timeout expires or a signal interrupts the wait.
    """
    watched = struct.pack("ihh", fd, _POLLIN, 0)  # struct pollfd
    timeout = struct.pack("ll", *divmod(math.ceil(timeout_s * 1e9), 1_000_000_000))  # struct timespec
    return int(_libc().ppoll(ctypes.create_string_buffer(watched), ctypes.c_ulong(1), timeout, None)) > 0


def set_parent_death_signal(number: int) -> None:
    """Request a signal for this process when its parent exits for any reason.

    Signal number 0 cancels the request.
    """
    _check(_prctl(_PR_SET_PDEATHSIG, number))


def set_dumpable() -> None:
    """Make this process own its files in /proc again after a change of its user."""
    _check(_prctl(_PR_SET_DUMPABLE, 1))


def is_in_bounding_set(capability: int) -> bool:
    """Return whether a program that this process executes can have a capability."""
    return _prctl(_PR_CAPBSET_READ, capability) == 1


def drop_capabilities(numbers: Iterable[int]) -> None:
    """Remove capabilities from all sets, so that execve(2) cannot restore them (capabilities(7)).

    The kernel removes a capability from the ambient set when it leaves the permitted set.
    """
    header = (ctypes.c_uint32 * 2)(_CAPABILITY_VERSION_3, 0)
    sets = (ctypes.c_uint32 * _CAPABILITY_SETS * 2)()
    _check(_libc().capget(header, sets))
    for number in numbers:
        if is_in_bounding_set(number) and _prctl(_PR_CAPBSET_DROP, number):
            # The bounding set is read-only without CAP_SETPCAP. This flag also keeps execve from granting it.
            _check(_prctl(_PR_SET_NO_NEW_PRIVS, 1))
        word, bit = divmod(number, 32)
        for index in range(_CAPABILITY_SETS):
            sets[word][index] &= ~(1 << bit)
    _check(_libc().capset(header, sets))


def _prctl(option: int, value: int) -> int:
    return int(_libc().prctl(ctypes.c_int(option), *map(ctypes.c_ulong, (value, 0, 0, 0))))


def current_processor() -> int:
    """Return the number of the processor on which the thread runs (sched_getcpu(3))."""
    return _number(_libc().sched_getcpu())


def _text(value: str | None) -> bytes | None:
    return None if value is None else os.fsencode(value)


def _number(result: int) -> int:
    _check(result if result < 0 else 0)
    return result


def _check(result: int, path: str | None = None) -> None:
    if result:
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number), path)
