"""Synchronise a guest kernel's view of the shared folders whenever a test and its lab change turns."""

import errno
import os
from collections.abc import Iterable
from pathlib import Path

from _mcast.errors import LabError

_PARAMETERS = Path("/sys/module/hostfs/parameters")
"""The interface of ``kernels/shared_folder_patches.py``."""
_HOST_LIMITS = {
    errno.EMFILE: "max_user_instances",
    errno.ENOSPC: "max_user_watches",
    errno.EOVERFLOW: "max_queued_events",
}
"""The inotify limit of the host that causes each error."""


def declare_shared(paths: Iterable[Path]) -> None:
    """Declare the paths that a lab shares with the host. The virtual time that this takes depends on them."""
    for path in paths:
        (_PARAMETERS / "share").write_bytes(os.fsencode(path.resolve()))


class SharedFolders:
    """Synchronises the declared paths. The methods raise LabError if that is impossible."""

    def __init__(self) -> None:
        self._pause = os.open(_PARAMETERS / "pause", os.O_WRONLY | os.O_CLOEXEC)
        self._resume = os.open(_PARAMETERS / "resume", os.O_WRONLY | os.O_CLOEXEC)

    def pause(self) -> None:
        """Make the lab's writes visible to the test, and start recording the test's changes."""
        _trigger(self._pause)

    def resume(self) -> None:
        """Make the test's changes visible to the lab's programs."""
        _trigger(self._resume)


def _trigger(parameter: int) -> None:
    try:
        os.pwrite(parameter, b"1", 0)
    except OSError as error:
        if error.errno in _HOST_LIMITS:
            raise LabError(
                "a program watches a shared folder with inotify, but the host cannot report the changes; "
                f"raise the host's sysctl fs.inotify.{_HOST_LIMITS[error.errno]}"
            ) from error
        raise LabError(
            f"cannot synchronise the shared folders with the host: {error.strerror}; check that the host "
            "has free disk space"
        ) from error
