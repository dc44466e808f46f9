"""Differences between operating systems that code outside the lab backends has to consider."""

from __future__ import annotations

import os
import sys

from _mcast.errors import HostError

_NAMES = {"darwin": "macOS", "win32": "Windows"}


def is_linux() -> bool:
    """Return whether this process runs on Linux."""
    return sys.platform == "linux"


def system_name() -> str:
    """Return the familiar name of the operating system, such as ``Linux``, for use in messages."""
    return "Linux" if is_linux() else _NAMES.get(sys.platform, sys.platform)


def require_linux(
    feature: str = "a lab",
    remedy: str = "use a Linux host or virtual machine, or run mcast predict, which does not need a lab",
) -> None:
    """Raise HostError unless this process runs on Linux."""
    if not is_linux():
        raise HostError(f"{feature} requires Linux, but this host runs {system_name()}", remedy)


def require_linux_for_tool(tool: str) -> None:
    """Raise HostError unless this process runs on Linux, which tools that use the live network require."""
    require_linux(
        tool,
        "run it on a Linux host in that network; use mcast tools to create a file that you can copy there",
    )


def cores() -> int:
    """Return the number of processor cores that this process may use."""
    if hasattr(os, "sched_getaffinity"):
        return len(os.sched_getaffinity(0))
    return os.cpu_count() or 1
