"""Run an installed program as a child process in the current thread's namespace.

Output lines are reported as they arrive, and the exit status is reported after the last line. The process
cannot outlive the lab, because the kernel kills it when its parent exits (PR_SET_PDEATHSIG). It receives only
the environment defined here. Nothing in this module is specific to probe tools.
"""

import os
import signal
import subprocess
import termios
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from typing import NamedTuple

from _mcast.engine.common.process_status import PARENT_FIELD, read_fields
from _mcast.engine.node_programs import isolation
from _mcast.errors import HostError
from _mcast.net.sockets.loop import Loop
from _mcast.net.sockets.system_calls import pidfd_open, pidfd_send_signal
from ..linux.error_hints import SystemCallError
from ..linux.tools import PATH, find_tool

SETPRIV = "setpriv"
_READ_SIZE = 1 << 16
_MAX_LINE_BYTES = 1 << 16
_OUTPUT_FLAGS = 1  # index into the result of tcgetattr

Line = Callable[[str, bool], None]
"""A callback for each line of a program's output.

The arguments are the line without its line feed, and a flag that is true if the line came from standard
error.
"""


class SandboxAccess(NamedTuple):
    """The mount namespace of a sandbox. If ``joins_itself`` is true, the program starts outside it."""

    namespace: int
    joins_itself: bool


class OutputLines:
    """One output stream of a process, split into lines."""

    def __init__(self, descriptor: int, loop: Loop, on_line: Callable[[str], None]) -> None:
        os.set_blocking(descriptor, False)
        self._descriptor = descriptor
        self._loop = loop
        self._on_line = on_line
        self._rest = bytearray()
        self._is_open = True
        loop.watch(descriptor, self.read)

    def read(self) -> None:
        """Read the available output and report each complete line."""
        while self._is_open:
            try:
                data = os.read(self._descriptor, _READ_SIZE)
            except BlockingIOError:
                return
            except OSError:  # EIO: the other end of the terminal is closed
                data = b""
            if not data:
                self.close()
                return
            self._rest += data
            *lines, rest = self._rest.split(b"\n")
            self._rest = rest
            for line in lines:
                self._emit_line(line)
            if len(rest) >= _MAX_LINE_BYTES:
                self._emit_line(rest)
                self._rest = bytearray()

    def _emit_line(self, line: bytearray) -> None:
        self._on_line(line.decode(errors="replace").removesuffix("\r"))

    def close(self) -> None:
        """Close the stream and report any unterminated last line."""
        if not self._is_open:
            return
        self._is_open = False
        self._loop.unwatch(self._descriptor)
        os.close(self._descriptor)
        if self._rest:
            self._emit_line(self._rest)


class ToolProcess:
    """One child process. ``on_end`` receives its exit status, or the negated number of a fatal signal.

    With ``terminal``, standard output is a pseudo-terminal, for programs that buffer their output to a pipe.
    With ``own_group``, the process leads a new process group, which ``signal_group`` requires.
    With ``has_input``, standard input is a pipe, which ``send`` requires.
    Raises HostError if the program is missing or cannot be started.
    """

    def __init__(
        self,
        argv: Sequence[str],
        loop: Loop,
        on_line: Line,
        on_end: Callable[[int], None],
        *,
        terminal: bool = False,
        own_group: bool = False,
        has_input: bool = False,
        sandbox: SandboxAccess | None = None,
    ) -> None:
        self._loop = loop
        self._on_end = on_end
        self.status: int | None = None
        """The exit status, or None while the process is running."""
        reader, writer = _terminal() if terminal else os.pipe()
        error_reader, error_writer = os.pipe()
        try:
            self._process = _launch(
                argv, writer, error_writer, sandbox, own_group=own_group, has_input=has_input
            )
        except HostError:
            os.close(reader)
            os.close(error_reader)
            raise
        finally:
            os.close(writer)
            os.close(error_writer)
        self.pid = self._process.pid
        self._outputs = (
            OutputLines(reader, loop, lambda line: on_line(line, False)),
            OutputLines(error_reader, loop, lambda line: on_line(line, True)),
        )
        self._pidfd = pidfd_open(self.pid)
        loop.watch(self._pidfd, self._ended)

    def send(self, line: str) -> None:
        """Write a line to standard input, unless the process has exited."""
        if self.status is None and self._process.stdin is not None:
            with suppress(BrokenPipeError):
                self._process.stdin.write(f"{line}\n".encode())

    def interrupt(self) -> None:
        """Send SIGINT, as Ctrl-C does."""
        self._signal(signal.SIGINT)

    def kill(self) -> None:
        """Send SIGKILL."""
        self._signal(signal.SIGKILL)

    def signal_group(self, number: signal.Signals) -> None:
        """Send a signal to the process and its descendants, including those that have left its group."""
        if self.status is None:
            os.killpg(self.pid, number)
            for process in _descendants(self.pid):
                with suppress(ProcessLookupError):
                    os.kill(process, number)

    def close(self) -> None:
        """Kill the process and collect its exit status. Safe to call more than once."""
        if self.status is None:
            self.kill()
            self._collect()

    def _signal(self, number: signal.Signals) -> None:
        if self.status is None:
            pidfd_send_signal(self._pidfd, number)

    def _ended(self) -> None:
        """Read the remaining output of a process that has exited, and then report its exit status."""
        for output in self._outputs:
            output.read()
        self._on_end(self._collect())

    def _collect(self) -> int:
        self.status = self._process.wait()
        if self._process.stdin is not None:
            self._process.stdin.close()
        for output in self._outputs:
            output.close()
        self._loop.unwatch(self._pidfd)
        os.close(self._pidfd)
        return self.status


def _descendants(ancestor: int) -> list[int]:
    children: dict[int, list[int]] = {}
    for process, parent in read_fields(PARENT_FIELD):
        children.setdefault(parent, []).append(process)
    found = sorted(children.get(ancestor, ()))
    for process in found:
        found += sorted(children.get(process, ()))
    return found


def _host_command(argv: Sequence[str]) -> tuple[str, ...]:
    """Return the command that runs one of this host's programs until the lab exits."""
    paths = [find_tool(name) for name in (SETPRIV, argv[0])]
    for name, path in zip((SETPRIV, argv[0]), paths, strict=True):
        if path is None:
            raise HostError(f"{name} is not installed", f"install {name}")
    setpriv, program = (path or "" for path in paths)
    return (setpriv, "--pdeathsig", "KILL", program, *argv[1:])


def _launch(
    argv: Sequence[str],
    output: int,
    errors: int,
    sandbox: SandboxAccess | None,
    *,
    own_group: bool,
    has_input: bool,
) -> subprocess.Popen[bytes]:
    environment = {"PATH": PATH, "LC_ALL": "C"}
    join, inherited = None, []
    if sandbox is not None and sandbox.joins_itself:
        environment[isolation.SANDBOX_VARIABLE] = str(sandbox.namespace)
        inherited.append(sandbox.namespace)
    elif sandbox is not None:
        environment["PATH"] = isolation.TOOL_PATH
        join = partial(isolation.join_sandbox, sandbox.namespace)
    try:
        return subprocess.Popen(  # noqa: S603  known programs, without a shell
            argv if join else _host_command(argv),
            env=environment,
            pass_fds=inherited,
            preexec_fn=join,  # noqa: PLW1509  a lab has one thread
            bufsize=0,
            stdin=subprocess.PIPE if has_input else subprocess.DEVNULL,
            stdout=output,
            stderr=errors,
            process_group=0 if own_group else None,
        )
    except OSError as error:
        msg = f"{argv[0]} could not be started: {error.strerror}"
        raise SystemCallError(msg, error.errno, f"reinstall {argv[0]}") from error


def _terminal() -> tuple[int, int]:
    """Return both ends of a pseudo-terminal that does not translate line feeds."""
    reader, writer = os.openpty()
    settings = termios.tcgetattr(writer)
    settings[_OUTPUT_FLAGS] &= ~termios.OPOST
    termios.tcsetattr(writer, termios.TCSANOW, settings)
    return reader, writer
