"""Fork, monitor and clean up one child process per lab.

A lab needs a single-threaded process that can move into namespaces permanently, so each lab gets its own
fork. The child is killed when its parent exits for any reason (PR_SET_PDEATHSIG), and the kernel then removes
its namespaces. Only a persistent lab may call ``outlive_parent``.

The child has its own process group, so Ctrl-C in a terminal reaches only the parent, which forwards it once.
Events come back over a pipe as length-prefixed pickles. The other end of the pipe is always our own fork.
"""

import faulthandler
import gc
import io
import mmap
import os
import pickle
import signal
import struct
import sys
import traceback
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import NoReturn

from _mcast import streams
from _mcast.errors import HostError
from _mcast.net.sockets.platform import require_linux
from _mcast.net.sockets.system_calls import P_PIDFD, pidfd_open, pidfd_send_signal, set_parent_death_signal
from _mcast.net.sockets.termination_signals import TERMINATION_SIGNALS, signals_blocked
from _mcast.plan.types.model import Plan
from ..child_process import fork
from ..common.base import Backend
from .events import Event, Finished, Listener, Progress
from .folder import RunFolder
from .recorder import LabAborted
from .request import RunRequest
from .session import execute_run

PIDFD_HINT = "use Linux 5.4 or newer; in a container, also use a seccomp profile that allows pidfd_open"
MESSAGE_HEADER = struct.Struct("!I")
_CRASHED = 70
"""The exit status of a child process that had an internal error (EX_SOFTWARE from sysexits.h).

The traceback is in the lab's log.
"""
_READ_SIZE = 1 << 16
_MAX_REASON_BYTES = 1024
_GC_THRESHOLDS = (700, 10, 1000)
"""The garbage collector's thresholds in a lab process.

The first two are Python's defaults, which keep each collection short. The third is 100 times the default,
because a full collection scans all of the run's records and would delay the lab.
"""


class _Pickler(pickle.Pickler):
    """Pickles a run event without the run's plan, which the parent process already has."""

    def __init__(self, file: io.BytesIO, plan: Plan) -> None:
        super().__init__(file, protocol=pickle.HIGHEST_PROTOCOL)
        self._plan = plan

    def persistent_id(self, obj: object) -> str | None:
        """Replace the plan with a persistent ID."""
        return "plan" if obj is self._plan else None


class _Unpickler(pickle.Unpickler):
    """Unpickles an event from a lab process and restores the plan that ``_Pickler`` omitted."""

    def __init__(self, file: io.BytesIO, plan: Plan) -> None:
        super().__init__(file)
        self._plan = plan

    def persistent_load(self, pid: str) -> Plan:
        """Return the plan, which is the only object that is pickled as a persistent ID."""
        assert pid == "plan"
        return self._plan


def check_host() -> None:
    """Raise HostError if the kernel cannot wait on a pidfd, which is needed to monitor labs."""
    require_linux()
    try:
        own = pidfd_open(os.getpid())
        try:
            with suppress(ChildProcessError):  # expected if the kernel supports the call
                os.waitid(P_PIDFD, own, os.WEXITED | os.WNOHANG)
        finally:
            os.close(own)
    except OSError as error:
        raise HostError(
            f"cannot monitor lab processes on this host (pidfd_open): {error.strerror}", PIDFD_HINT
        ) from error


Lab = Callable[[Listener], None]
"""The main function of a child process. It reports events to the given listener."""


def lab_of(request: RunRequest, backend: Backend, folder: RunFolder, key: str) -> Lab:
    """Return the main function for the child process that executes a run.

    The last event that the function reports contains the run's outcome.
    """

    def run(tell: Listener) -> None:
        tell(Finished(key=key, outcome=execute_run(request, backend, folder, tell, key)))

    return run


class Worker:
    """A child process that runs one lab.

    ``pipe`` carries the child's events, and ``pidfd`` becomes readable when the child exits. The child's
    output is written to ``log``. The ``plan`` is omitted from the events that the child sends, and the parent
    restores it. For a lab that may outlive this process, ``needs`` lists the inherited file descriptors that
    must stay open.
    """

    def __init__(
        self, lab: Lab, log: Path, plan: Plan, key: str, *, needs: tuple[int, ...] | None = None
    ) -> None:
        reader, writer = os.pipe()
        parent = os.getpid()
        self._reason = mmap.mmap(-1, _MAX_REASON_BYTES)
        """Memory that is shared with the child, because a signal cannot carry the reason for an interrupt."""
        sys.stdout.flush()
        sys.stderr.flush()
        with signals_blocked() as mask:
            pid = fork()
            if pid == 0:
                signal.signal(signal.SIGINT, self._raise_interrupt)
                kept = None if needs is None else (*needs, writer)
                _child(lambda: lab(lambda event: _send(writer, event, plan)), log, parent, mask, kept)
        os.close(writer)
        os.set_blocking(reader, False)
        self.key = key
        self.pid = pid
        self.pipe = reader
        self.pidfd = pidfd_open(pid)
        self._log = log
        self._plan = plan
        self._buffer = bytearray()
        self._reaped = False

    def events(self) -> list[Event]:
        """Return the events received since the last call."""
        while chunk := self._read():
            self._buffer += chunk
        found: list[Event] = []
        while len(self._buffer) >= MESSAGE_HEADER.size:
            (length,) = MESSAGE_HEADER.unpack_from(self._buffer)
            end = MESSAGE_HEADER.size + length
            if len(self._buffer) < end:
                break
            data = io.BytesIO(self._buffer[MESSAGE_HEADER.size : end])
            del self._buffer[:end]
            found.append(_Unpickler(data, self._plan).load())
        return found

    def interrupt(self, reason: str = "") -> None:
        """Send SIGINT, as Ctrl-C would, so that the lab tears down and exits.

        If there is a ``reason``, the lab records it as an error instead of an interruption by the user.
        """
        self._reason[:] = reason.encode()[:_MAX_REASON_BYTES].ljust(_MAX_REASON_BYTES, b"\0")
        self._signal(signal.SIGINT)
        self._signal(signal.SIGCONT)  # a stopped process cannot tear its lab down

    def _raise_interrupt(self, *_: object) -> NoReturn:
        """Handle SIGINT in the child."""
        reason = self._reason[:].rstrip(b"\0").decode(errors="replace")
        raise LabAborted(reason) if reason else KeyboardInterrupt

    def is_stopped(self) -> bool:
        """Return whether the child is suspended by a signal such as SIGSTOP."""
        state = os.waitid(P_PIDFD, self.pidfd, os.WEXITED | os.WSTOPPED | os.WNOHANG | os.WNOWAIT)
        return state is not None and state.si_code == os.CLD_STOPPED

    def kill(self) -> None:
        """Kill the lab process immediately. The kernel releases its resources."""
        self._signal(signal.SIGKILL)

    def has_ended(self) -> bool:
        """Return whether the child has exited, in which case ``reap`` will not block."""
        return os.waitid(P_PIDFD, self.pidfd, os.WEXITED | os.WNOHANG | os.WNOWAIT) is not None

    def leave(self) -> None:
        """Close the descriptors of a child that has been reaped or will outlive this process."""
        self._reaped = True
        os.close(self.pipe)
        os.close(self.pidfd)

    def reap(self) -> str:
        """Reap the child process, kill the rest of its process group, and describe how the child ended.

        The result is a phrase such as "exited with status 1".
        """
        os.waitid(P_PIDFD, self.pidfd, os.WEXITED | os.WNOWAIT)
        with suppress(ProcessLookupError, PermissionError):
            # The child is still a zombie, so its process group ID cannot have been reused yet.
            os.killpg(self.pid, signal.SIGKILL)
        _, status = os.waitpid(self.pid, 0)
        self.leave()
        if os.WIFSIGNALED(status):
            return f"was killed by {signal.Signals(os.WTERMSIG(status)).name}"
        return f"exited with status {os.WEXITSTATUS(status)}"

    def last_log_lines(self, count: int) -> list[str]:
        """Return the end of the child's output, or nothing if the log cannot be read."""
        try:
            return self._log.read_text(encoding="utf-8", errors="replace").splitlines()[-count:]
        except OSError:
            return []

    def _read(self) -> bytes:
        try:
            return os.read(self.pipe, _READ_SIZE)
        except BlockingIOError:
            return b""

    def _signal(self, number: signal.Signals) -> None:
        if not self._reaped:
            with suppress(ProcessLookupError):
                pidfd_send_signal(self.pidfd, number)


def die_with_parent(parent: int) -> None:
    """Make the kernel kill this process, a fork of ``parent``, when the parent exits for any reason."""
    set_parent_death_signal(signal.SIGKILL)
    if os.getppid() != parent:
        os._exit(_CRASHED)


def release_descriptors(kept: tuple[int, ...]) -> None:
    """Release all inherited descriptors except the standard streams and ``kept``.

    This lets the parent's pipes reach end of file. The descriptors are redirected to /dev/null instead of
    closed, because objects inherited from the parent may still close them.
    """
    null = os.open(os.devnull, os.O_RDWR)
    for descriptor in [int(entry.name) for entry in Path("/proc/self/fd").iterdir()]:
        if descriptor > 2 and descriptor not in kept:
            with suppress(OSError):  # the descriptor that listed the directory
                os.fstat(descriptor)
                os.dup2(null, descriptor, inheritable=False)


def _child(
    run: Callable[[], None],
    log: Path,
    parent: int,
    mask: set[signal.Signals],
    kept: tuple[int, ...] | None,
) -> NoReturn:
    """Set up the child process, run the lab and exit. Never returns to the parent's code."""
    code = _CRASHED
    try:
        gc.freeze()  # do not finalise objects inherited from the parent
        gc.set_threshold(*_GC_THRESHOLDS)
        die_with_parent(parent)
        os.setpgid(0, 0)
        _redirect(log)
        if kept is not None:
            release_descriptors(kept)
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        signal.pthread_sigmask(signal.SIG_SETMASK, mask - TERMINATION_SIGNALS)
        run()
        code = 0
    finally:
        if sys.exc_info()[0] is not None:
            traceback.print_exc()
        sys.stderr.flush()
        os._exit(code)


def _redirect(log: Path) -> None:
    """Redirect the lab process's output to the run's log, bypassing the inherited streams."""
    null = os.open(os.devnull, os.O_RDWR)
    try:
        written = os.open(log, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
    except OSError:  # other writes to the folder will report the cause
        written = null
    for target, source in ((0, null), (1, written), (2, written)):
        os.dup2(source, target)
    sys.stdout, sys.stderr = streams.best_effort_stream(1), streams.best_effort_stream(2)
    faulthandler.enable(sys.stderr)  # pytest may have pointed it at the terminal


def _send(writer: int, event: Event, plan: Plan) -> None:
    """Write an event to the pipe.

    Progress events are dropped if the pipe is full, and other events block until there is space. All events
    are dropped once the parent has exited.
    """
    body = io.BytesIO()
    _Pickler(body, plan).dump(event)
    data = memoryview(MESSAGE_HEADER.pack(body.tell()) + body.getvalue())
    os.set_blocking(writer, not isinstance(event, Progress))
    try:
        while data:
            data = data[os.write(writer, data) :]
    except BlockingIOError, BrokenPipeError:
        pass  # writes below PIPE_BUF are atomic, so the next message stays intact
