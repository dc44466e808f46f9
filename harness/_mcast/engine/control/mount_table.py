"""Read the mount table of this process's namespace, and refresh a node's copies of the host's files."""

import os
import re
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from _mcast.net.sockets import system_calls as kernel

HOST_COPY = "mcast-host"
"""The source of each overlay that shows a part of the host's tree."""
LOCKED_FLAGS = kernel.MS_NOSUID | kernel.MS_NODEV | kernel.MS_NOEXEC
"""The flags that a user namespace cannot clear. statvfs(3) reports them with the same values."""


class Mount(NamedTuple):
    """An entry of the mount table. ``kind`` is the type of its file system."""

    point: Path
    device: int
    kind: str
    source: str


def list_mounts() -> dict[bytes, Mount]:
    """Return the mounts by their IDs, in the order of creation (proc_pid_mountinfo(5))."""
    mounts = {}
    for line in Path("/proc/self/mountinfo").read_bytes().splitlines():
        number, _, device, _, escaped, *rest = line.split(b" ")
        point = os.fsdecode(re.sub(rb"\\([0-7]{3})", lambda code: bytes([int(code[1], 8)]), escaped))
        kind, source = map(os.fsdecode, rest[rest.index(b"-") + 1 :][:2])
        mounts[number] = Mount(Path(point), os.makedev(*map(int, device.split(b":"))), kind, source)
    return mounts


def refresh_host_copies() -> None:
    """Make a node's overlays show the files that the host has added or replaced, such as a new package.

    An overlay caches even failed lookups, until it is remounted.
    """
    for mount in list_mounts().values():
        with suppress(OSError):  # a program has removed or covered the mount point
            if mount.source == HOST_COPY and mount.point.stat().st_dev == mount.device:
                flags = os.statvfs(mount.point).f_flag & (LOCKED_FLAGS | kernel.MS_RDONLY)
                kernel.mount(None, str(mount.point), None, kernel.MS_REMOUNT | flags)
