"""Receive new files and reload requests from the lab, on a node that runs the installed corosync.

Each command is a JSON object on one line of standard input: ``{"files": {PATH: TEXT}, "has_device": BOOL}``
or ``{"reload": true}``.
"""

import json
import os
import subprocess
import sys
from collections.abc import Callable

from _mcast.engine.node_programs.fencing_software import print_line
from _mcast.engine.node_programs.isolation import end_with_parent

RELOAD_NOT_SENT = "corosync-cfgtool: "
"""The start of the line that a node prints if its reload request did not reach corosync."""
_CS_ERR_INVALID_PARAM = 7
"""The status of corosync-cfgtool if the local corosync has rejected its file, which corosync logs itself."""
_READ_SIZE = 1 << 16


class Commands:
    """Executes the lab's commands. ``replace_files`` receives the contents of the new files, by path."""

    def __init__(self, replace_files: Callable[[dict[str, str]], None], *, has_device: bool) -> None:
        self.has_device = has_device
        """Whether the node's current file has a quorum device."""
        self._replace_files = replace_files
        self._input = b""
        self._is_open = True
        self._requests: list[subprocess.Popen[str]] = []

    def descriptor(self) -> int | None:
        """Return the descriptor on which commands arrive, or None if the lab has closed it."""
        return sys.stdin.fileno() if self._is_open else None

    def dispatch(self) -> None:
        """Execute the commands that have arrived."""
        data = os.read(sys.stdin.fileno(), _READ_SIZE)
        self._is_open = bool(data)
        *lines, self._input = (self._input + data).split(b"\n")
        for command in map(json.loads, lines):
            if "files" in command:
                self._replace_files(command["files"])
                self.has_device = command["has_device"]
            else:
                self._request_reload()

    def report_failures(self) -> None:
        """Report the reload requests that have failed since the last call."""
        for request in [request for request in self._requests if request.poll() is not None]:
            self._requests.remove(request)
            errors = request.communicate()[1]
            if request.returncode not in {0, _CS_ERR_INVALID_PARAM}:
                print_line(f"{RELOAD_NOT_SENT}{' '.join(errors.split())}")

    def close(self) -> None:
        """Cancel and report the reload requests that are still waiting for the ring."""
        self.report_failures()
        for request in self._requests:
            request.kill()
            print_line(f"{RELOAD_NOT_SENT}corosync stopped before it answered the reload request")

    def _request_reload(self) -> None:
        request = subprocess.Popen(
            ("corosync-cfgtool", "-R"),  # noqa: S607  from the node's image, if it has one
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            encoding="utf-8",
            preexec_fn=end_with_parent,  # noqa: PLW1509  the script has one thread
        )
        self._requests.append(request)
