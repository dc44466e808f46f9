"""Keep the programs in a lab from setting the host's clock, rebooting the host or loading kernel modules.

Namespaces do not isolate these operations, and time daemons and fencing software perform them routinely. The
lab's process gives up the access before it builds the lab, so every program that it starts inherits the
restrictions. They prevent accidents, not attacks: a program is still root and could unmount the covers.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

from multicast_harness._internal.net.sockets import system_calls as kernel

HOST_CAPABILITIES = {
    "CAP_SYS_MODULE": 16,
    "CAP_SYS_RAWIO": 17,  # I/O ports and /dev/mem reach the hardware clock and the reset line directly
    "CAP_SYS_BOOT": 22,
    "CAP_SYS_TIME": 25,
    "CAP_WAKE_ALARM": 35,
}
HOST_FILES = (
    "dev/watchdog*",
    "dev/ipmi*",  # the management controller has a watchdog and a power switch
    "dev/rtc*",
    "dev/ptp*",
    "proc/sysrq-trigger",
    "proc/sys/kernel/sysrq",
    "sys/power/state",
)
"""Patterns, relative to the root directory, for the files that root can use without any capability."""
_INACCESSIBLE = kernel.MS_RDONLY | kernel.MS_NOSUID | kernel.MS_NODEV | kernel.MS_NOEXEC


def protect_host() -> str:
    """Drop the capabilities and hide the files, for this process and its future children.

    Return a warning if a file remains writable, as in a container that forbids mounts. Otherwise, return an
    empty string. Such a host cannot start user programs or corosync either, because they need mounts.
    """
    drop_host_capabilities()
    files = _host_files()
    try:
        if files:
            kernel.unshare(kernel.CLONE_NEWNS)
            kernel.mount(None, "/", None, kernel.MS_REC | kernel.MS_SLAVE)  # the host keeps its own files
            _hide(files)
    except OSError as error:
        if exposed := [str(file) for file in files if os.access(file, os.W_OK) and not _is_hidden(file)]:
            return f"cannot hide {', '.join(exposed)} from the programs in the lab: {error.strerror}"
    return ""


def drop_host_capabilities() -> None:
    """Drop the capabilities. A process that enters a lab from outside must call this after entering it."""
    kernel.drop_capabilities(HOST_CAPABILITIES.values())


@contextmanager
def keeping_files_hidden() -> Iterator[None]:
    """Hide the hidden files again after a ``with`` block that mounts a new /proc or /sys. Raises OSError."""
    hidden = [file for file in _host_files() if _is_hidden(file)]
    yield
    _hide(file for file in hidden if file.exists())


def _host_files() -> list[Path]:
    files = (path.resolve() for pattern in HOST_FILES for path in Path("/").glob(pattern))
    return sorted({file for file in files if file.exists() and not file.is_dir()})


def _is_hidden(file: Path) -> bool:
    return file.is_char_device() and file.stat().st_rdev == Path(os.devnull).stat().st_rdev


def _hide(files: Iterable[Path]) -> None:
    """Cover each file with a device that cannot be opened.

    With a working /dev/null, fencing software would conclude that it had armed the watchdog.
    """
    for file in files:
        if not _is_hidden(file):
            kernel.mount(os.devnull, str(file), None, kernel.MS_BIND)
            kernel.mount(None, str(file), None, kernel.MS_BIND | kernel.MS_REMOUNT | _INACCESSIBLE)
