"""Locate a Python interpreter that can import Mininet, and the programs that Mininet calls."""

import sys
from importlib.util import find_spec
from pathlib import Path

from _mcast.errors import HostError
from ..netns.linux.tools import find_tool

PROGRAMS = {
    "mnexec": "mininet",
    "ifconfig": "net-tools",
    "ip": "iproute2",
    "bash": "bash",
    "unshare": "util-linux",
    "setpriv": "util-linux",
}
"""The programs that Mininet's nodes and ``MininetWiring`` call, with their Debian packages."""
_PACKAGE = "apt-get install mininet"
_OF_DEBIAN = Path("/usr/lib/python3/dist-packages/mininet"), "/usr/bin/python3"


def interpreter() -> str:
    """Return a Python interpreter that can import Mininet.

    The current interpreter is preferred over Debian's system Python. Raises HostError with a suggested fix if
    no interpreter has Mininet or if a required program is missing.
    """
    for program, package in PROGRAMS.items():
        if find_tool(program) is None:
            raise HostError(
                f"Mininet requires {program}, which is not installed", f"apt-get install {package}"
            )
    if find_spec("mininet") is not None:
        return sys.executable
    folder, python = _OF_DEBIAN
    if folder.is_dir():
        return python
    cure = f"{_PACKAGE}, or pip install mininet in the same environment as mcast"
    raise HostError("the Python package mininet is not installed", cure)
