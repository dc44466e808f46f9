"""Keep the programs in a lab from setting the host's clock, rebooting the host or loading kernel modules.

Namespaces do not isolate these operations, and time daemons and fencing software perform them routinely. The
lab's process gives up the access before it builds the lab, so every program that it starts inherits the
restrictions. They prevent accidents, not attacks: a program is still root and could unmount the covers.
"""

import glob
import os
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

from _mcast.net.sockets import system_calls as kernel

HOST_CAPABILITIES = {
    "CAP_SYS_MODULE": 16,
    "CAP_SYS_RAWIO": 17,  # I/O ports and /dev/mem reach the hardware clock and the reset line directly
    "CAP_SYS_BOOT": 22,
    "CAP_SYS_TIME": 25,
    "CAP_WAKE_ALARM": 35,
}
BOOTED_CAPABILITIES = {
    "CAP_CHOWN": 0,
    "CAP_DAC_OVERRIDE": 1,
    "CAP_FOWNER": 3,
    "CAP_FSETID": 4,
    "CAP_KILL": 5,
    "CAP_SETGID": 6,
    "CAP_SETUID": 7,
    "CAP_SETPCAP": 8,
    "CAP_NET_BIND_SERVICE": 10,
    "CAP_NET_BROADCAST": 11,
    "CAP_NET_ADMIN": 12,
    "CAP_NET_RAW": 13,
    "CAP_IPC_OWNER": 15,
    "CAP_SYS_CHROOT": 18,
    "CAP_SYS_PTRACE": 19,
    "CAP_SETFCAP": 31,
}
"""The only capabilities of a booted node. They apply to its own files, processes and network."""
_CAP_SYS_ADMIN = 21
_MAX_CAPABILITIES = 64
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
    files = host_files()
    try:
        if files:
            os.unshare(kernel.CLONE_NEWNS)
            kernel.mount(None, "/", None, kernel.MS_REC | kernel.MS_SLAVE)  # the host keeps its own files
            _hide(files)
    except OSError as error:
        if exposed := [str(file) for file in files if os.access(file, os.W_OK) and not _is_hidden(file)]:
            return f"cannot hide {', '.join(exposed)} from the programs in the lab: {error.strerror}"
    return ""


def drop_host_capabilities() -> None:
    """Drop the capabilities. A process that enters a lab from outside must call this after entering it."""
    kernel.drop_capabilities(HOST_CAPABILITIES.values())


def has_host_control() -> bool:
    """Return whether the user has lifted the protection of the lab to which this process belongs."""
    return any(map(kernel.is_in_bounding_set, HOST_CAPABILITIES.values()))


def restrict_image_command() -> None:
    """Keep process 1 of a container from changing its mounts. It may be an init system that would do so."""
    if not has_host_control():
        kernel.drop_capabilities([_CAP_SYS_ADMIN])


def restrict_booted_process() -> None:
    """Keep a process of a booted node from changing mounts, creating devices and controlling the host."""
    kernel.drop_capabilities(set(range(_MAX_CAPABILITIES)) - set(BOOTED_CAPABILITIES.values()))


@contextmanager
def keeping_files_hidden() -> Iterator[None]:
    """Hide the hidden files again after a ``with`` block that mounts a new /proc or /sys. Raises OSError."""
    hidden = [file for file in host_files() if _is_hidden(file)]
    yield
    _hide(file for file in hidden if file.exists())


def host_files() -> list[Path]:
    """Return the existing files that match ``HOST_FILES``."""
    files = (Path(name).resolve() for pattern in HOST_FILES for name in glob.glob(f"/{pattern}"))  # noqa: PTH207  faster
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
