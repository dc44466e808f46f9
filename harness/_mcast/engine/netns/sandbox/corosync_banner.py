"""Run ``corosync -v``, which prints the version and the built-in features, on this host or in an image."""

import os
from functools import cache
from pathlib import Path

from _mcast.engine.child_process import call_in_child
from _mcast.engine.control.host_protection import protect_host
from _mcast.engine.node_programs.isolation import TOOL_PATH
from _mcast.errors import HostError
from _mcast.net.sockets import system_calls as kernel
from ..linux.userns import isolate
from ..workloads.installed_programs import output_of
from .image_root import enter_image

_COMMAND = ("corosync", "-v")


@cache
def corosync_banner(root: Path | None) -> str | None:
    """Return the output of the corosync in a root file system, or of this host's if ``root`` is None.

    The output is empty if corosync does not run. Return None if this host cannot enter an image, in which
    case a lab in virtual time may still be able to.
    """
    if root is None:
        return output_of(_COMMAND)
    return call_in_child(lambda: _run_in_image(root))


def _run_in_image(root: Path) -> str | None:
    try:
        isolate()
        if protect_host():
            return None
        os.unshare(kernel.CLONE_NEWNS | kernel.CLONE_NEWIPC | kernel.CLONE_NEWUTS | kernel.CLONE_NEWPID)
        kernel.mount(None, "/", None, kernel.MS_REC | kernel.MS_SLAVE)
        enter_image(root)
    except HostError, OSError:
        return None
    os.environ.clear()
    os.environ["PATH"] = TOOL_PATH
    return output_of(_COMMAND)
