"""The cgroups of booted nodes, in which systemd tracks its units.

A lab creates one folder below its own cgroup, so the limits of the caller still apply. The lab locks that
folder. A folder without a lock therefore belongs to a lab that was killed, and the next lab removes it.
"""

import fcntl
import os
import re
from contextlib import suppress
from itertools import product
from pathlib import Path

from _mcast.net.sockets import system_calls as kernel

_PREFIX = "mcast-lab-"
_LAB_FOLDER = re.compile(rf"{_PREFIX}[0-9a-f]{{16}}")
_HOST_HIERARCHIES = (Path("/sys/fs/cgroup"), Path("/sys/fs/cgroup/unified"))
_DELEGATION_MARKS = ("user.delegate", "trusted.delegate")
"""The extended attributes that systemd sets on the cgroup of a unit with ``Delegate=yes``."""


def is_available() -> bool:
    """Return whether this process is root on a kernel with cgroup v2."""
    return os.geteuid() == 0 and b"cgroup2" in Path("/proc/filesystems").read_bytes().split()


def is_delegated() -> bool:
    """Return whether systemd, if it runs this host, has left this process's cgroup to its processes."""
    if not Path("/run/systemd/system").is_dir():
        return True
    own = Path(Path("/proc/self/cgroup").read_text(encoding="utf-8").rpartition("0::/")[2].strip())
    for hierarchy, cgroup, mark in product(_HOST_HIERARCHIES, (own, *own.parents), _DELEGATION_MARKS):
        with suppress(OSError):
            if os.getxattr(hierarchy / cgroup, mark) == b"1":
                return True
    return False


class LabCgroups:
    """The cgroups of one lab. Raises OSError."""

    def __init__(self) -> None:
        self._parent = _mount_own_cgroup()
        self._count = 0
        remove_abandoned(self._parent)
        while True:
            self._name = _PREFIX + os.urandom(8).hex()
            os.mkdir(self._name, dir_fd=self._parent)
            with suppress(FileNotFoundError):  # another lab has removed the folder before it was locked
                self._folder = os.open(self._name, os.O_DIRECTORY, dir_fd=self._parent)
                fcntl.flock(self._folder, fcntl.LOCK_EX)
                os.stat(self._name, dir_fd=self._parent)
                return

    def create(self) -> int:
        """Create the cgroup for one boot of a node, and return a descriptor that the caller must close."""
        self._count += 1
        name = f"boot-{self._count}"
        os.mkdir(name, dir_fd=self._folder)
        return os.open(name, os.O_DIRECTORY, dir_fd=self._folder)

    def remove(self) -> None:
        """Remove all cgroups of the lab. Their processes must have exited."""
        _remove_tree(self._name, self._parent)


def remove_abandoned_on_host() -> None:
    """Remove the cgroups of killed labs, including labs that were started from another login session."""
    for hierarchy in _HOST_HIERARCHIES:
        if os.access(hierarchy / "cgroup.subtree_control", os.W_OK):
            root = os.open(hierarchy, os.O_DIRECTORY)
            remove_abandoned(root)
            os.close(root)


def remove_abandoned(root: int) -> None:
    """Remove the unlocked folders of labs below a directory. The kernel keeps a cgroup that has processes."""
    with suppress(OSError):  # a cgroup has disappeared during the search
        for _, children, _, parent in os.fwalk(dir_fd=root):
            for name in list(filter(_LAB_FOLDER.fullmatch, children)):
                children.remove(name)
                with suppress(OSError):
                    _remove_unlocked(name, parent)


def _remove_unlocked(name: str, parent: int) -> None:
    folder = os.open(name, os.O_DIRECTORY, dir_fd=parent)
    try:
        fcntl.flock(folder, fcntl.LOCK_EX | fcntl.LOCK_NB)
        _remove_tree(name, parent)
    finally:
        os.close(folder)


def _remove_tree(name: str, parent: int) -> None:
    for folder, _, _, _ in os.fwalk(name, topdown=False, dir_fd=parent):
        os.rmdir(folder, dir_fd=parent)


def _mount_own_cgroup() -> int:
    """Return a descriptor of this process's cgroup, whether or not the hierarchy is mounted anywhere."""
    with Path("/proc/self/ns/cgroup").open("rb") as original:
        # A mount from the initial namespace would reset the options of the host's hierarchy.
        os.unshare(kernel.CLONE_NEWCGROUP)
        try:
            return kernel.anonymous_mount("cgroup2")
        finally:
            os.setns(original.fileno(), kernel.CLONE_NEWCGROUP)
