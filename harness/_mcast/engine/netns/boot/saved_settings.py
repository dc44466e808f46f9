"""Find the settings on a node's disk that a lab cannot apply, since programs can add them during a run."""

import os
import stat
from contextlib import suppress

from _mcast.config.boot_limits import ONLY_IN_VIRTUAL_TIME, find_limits, may_have_limits
from _mcast.engine.common.guest import is_guest_kernel
from ..sandbox.sandboxes import Sandboxes

Setting = tuple[str, str]
"""The path of a file, and one of its lines."""


def find_ignored_settings(sandboxes: Sandboxes, node: str) -> dict[Setting, str]:
    """Return the affected lines of the regular files below /etc, each with its location and the reason."""
    found = {}
    etc = sandboxes.open_file(node, "/etc", os.O_DIRECTORY)
    try:
        for folder, _, names, descriptor in os.fwalk(dir_fd=etc):
            for name in names:
                path = f"/etc{folder.removeprefix('.')}/{name}"
                text = _read_text(name, descriptor) if may_have_limits(path) else ""
                for number, reason in find_limits(path, text):
                    if reason.startswith(ONLY_IN_VIRTUAL_TIME) and is_guest_kernel():
                        continue
                    found[path, text.split("\n")[number - 1]] = f"{path}:{number}: {reason}"
    finally:
        os.close(etc)
    return found


def _read_text(name: str, folder: int) -> str:
    with suppress(OSError):
        if stat.S_ISREG(os.lstat(name, dir_fd=folder).st_mode):
            # The access time must show whether a program of the node has read the file.
            with os.fdopen(os.open(name, os.O_NOFOLLOW | os.O_NOATIME, dir_fd=folder), "rb") as file:
                return file.read().decode(errors="replace")
    return ""
