"""A connection to the agent on another node, through the user's own SSH client."""

from __future__ import annotations

import json
import pkgutil
import queue
import shlex
import subprocess
import threading
import time
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass

from .agent import MARKER
from .items import Message, summarise

_MAX_REPLY_BYTES = 256 * 2**20
_CONNECT_TIMEOUT_S = 15
_EXIT_TIMEOUT_S = 2.0
_PYTHONS = "python3 /usr/libexec/platform-python python3.13 python3.12 python3.11 python3.9 python3.6"
_NO_PYTHON = "the node has no Python 3.6 or newer"


@dataclass(frozen=True, slots=True, kw_only=True)
class SshOptions:
    """The SSH connection options and the timeout per node."""

    command: tuple[str, ...]
    uses_sudo: bool
    timeout_s: float


def _remote_command(source_size: int, *, uses_sudo: bool) -> str:
    """Return a command that reads the agent's source from stdin. The syntax is valid in any login shell."""
    program = (
        "import sys; sys.version_info < (3, 6) and sys.exit(sys.argv[1]); "
        f"exec(sys.stdin.buffer.read({source_size}))"
    )
    script = (
        f"for p in {_PYTHONS}; do command -v $p >/dev/null && "
        f'exec {"sudo -n " if uses_sudo else ""}$p -I -S -B -c "{program}" "{_NO_PYTHON}"; done; '
        f"echo {_NO_PYTHON} >&2; exit 127"
    )
    return shlex.join(["sh", "-c", script])


class Connection:
    """One SSH session. After an error, every request fails and ``error`` contains the reason."""

    def __init__(self, destination: str, options: SshOptions, *, may_prompt: bool) -> None:
        """Start the SSH client. Raises OSError."""
        source = pkgutil.get_data(__name__.rpartition(".")[0], "agent.py")
        assert source is not None
        # ssh uses the first value of each option, so the user's options override these defaults.
        defaults = ["-T", "-o", f"ConnectTimeout={_CONNECT_TIMEOUT_S}"]
        if not may_prompt:
            defaults += ["-o", "BatchMode=yes"]
        remote = _remote_command(len(source), uses_sudo=options.uses_sudo)
        self._process = subprocess.Popen(  # noqa: S603  the user's own command, without a shell
            [*options.command, *defaults, "--", destination, remote],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
        )
        self.error = ""
        self._timeout_s = options.timeout_s
        self._deadline_s = time.monotonic() + options.timeout_s
        self._outgoing: queue.SimpleQueue[bytes] = queue.SimpleQueue()
        self._replies: queue.SimpleQueue[bytes] = queue.SimpleQueue()
        self._errors: deque[bytes] = deque(maxlen=3)
        self._outgoing.put(source)
        _start_thread(self._send)
        _start_thread(self._receive)
        self._error_reader = _start_thread(self._receive_errors)

    def ask(self, requests: list[Message]) -> list[Message]:
        """Send requests to the agent and wait for the replies."""
        if not self.error:
            self._outgoing.put(json.dumps(requests).encode() + b"\n")
            try:
                line = self._replies.get(timeout=max(self._deadline_s - time.monotonic(), 0))
                return list(json.loads(line))
            except queue.Empty:
                self.error = f"timed out after {self._timeout_s:g} s"
            except ValueError:
                self.error = self._explain_exit()
        return [{"status": "failed", "detail": self.error} for _ in requests]

    def hang_up(self) -> None:
        """Close the agent's stdin, which makes the agent stop its commands and exit."""
        self._outgoing.put(b"")

    def close(self) -> None:
        """End the session and wait for the SSH client."""
        self.hang_up()
        for end in (self._process.terminate, self._process.kill):
            with suppress(subprocess.TimeoutExpired):
                self._process.wait(_EXIT_TIMEOUT_S)
            end()
        self._process.wait()

    def _explain_exit(self) -> str:
        self.close()
        self._error_reader.join(_EXIT_TIMEOUT_S)
        # A banner precedes the error message, so the last line is the relevant one.
        last = self._errors[-1].decode(errors="replace") if self._errors else ""
        return summarise(last) or f"the connection closed with exit status {self._process.returncode}"

    def _send(self) -> None:
        assert self._process.stdin is not None
        with suppress(OSError), self._process.stdin as stream:
            for data in iter(self._outgoing.get, b""):
                stream.write(data)
                stream.flush()

    def _receive(self) -> None:
        assert self._process.stdout is not None
        with self._process.stdout as stream:
            while line := stream.readline(_MAX_REPLY_BYTES):
                if line.startswith(MARKER):
                    self._replies.put(line[len(MARKER) :])
        self._replies.put(b"")

    def _receive_errors(self) -> None:
        assert self._process.stderr is not None
        with self._process.stderr as stream:
            while line := stream.readline(4096):
                if line.strip():
                    self._errors.append(line)


def _start_thread(function: Callable[[], None]) -> threading.Thread:
    thread = threading.Thread(target=function, daemon=True)
    thread.start()
    return thread
