"""System calls, processes and the transcript of the guest kernel."""

import ctypes
import os
import select
import signal
import subprocess
import threading
import time
import traceback
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from benchmarks.agreement.runbook_lab import LabError

OUTPUT = Path("/run/output")
"""The mount point of the host's output folder."""
TOOLS = Path("/run/tools")
"""A link to the unpacked packages."""
MS_BIND = 0x1000
_MFD_CLOEXEC, _SYS_PIDFD_OPEN = 1, 434  # some builds of Python lack these calls
ENVIRONMENT = {
    "PATH": "/usr/sbin:/usr/bin",
    "HOME": "/root",
    "LANG": "C.UTF-8",
    # Page faults are expensive in User Mode Linux, so programs keep the memory that they free.
    "MALLOC_TRIM_THRESHOLD_": "268435456",
}
_CLONE_NEWNET = 0x40000000

libc = ctypes.CDLL(None, use_errno=True)
visible_folders: list[Path] = []
"""The host's folders that nodes must see even if they lie in a private folder, such as /tmp."""
thread_errors: list[str] = []


@dataclass(frozen=True, slots=True)
class Result:
    """The exit status of a command, with its standard output and error."""

    status: int
    output: str = ""


def _check(status: int) -> None:
    if status:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def mount(source: str | Path, target: str | Path, kind: str = "", flags: int = 0, options: str = "") -> None:
    _check(libc.mount(*map(os.fsencode, (source, target, kind)), flags, os.fsencode(options)))


@contextmanager
def network_namespace(name: str) -> Iterator[None]:
    """Move the calling thread into a device's network namespace, so that it can open sockets there."""
    with Path("/proc/thread-self/ns/net").open() as own, Path("/run/netns", name).open() as other:
        _check(libc.setns(other.fileno(), _CLONE_NEWNET))
        try:
            yield
        finally:
            _check(libc.setns(own.fileno(), _CLONE_NEWNET))


def run(command: Sequence[str | Path], text: str = "", timeout_s: float = 600) -> Result:
    """Run a command with ``text`` as its input. A command that times out has the status 124."""
    # Daemons that the command starts would keep a pipe open.
    with (
        os.fdopen(libc.memfd_create(b"input", _MFD_CLOEXEC), "w+") as source,
        os.fdopen(libc.memfd_create(b"output", _MFD_CLOEXEC), "w+b") as output,
    ):
        source.write(text)
        source.seek(0)
        process = subprocess.Popen(
            command, stdin=source, stdout=output, stderr=output, env=ENVIRONMENT, start_new_session=True
        )
        handle = libc.syscall(_SYS_PIDFD_OPEN, process.pid, 0)
        has_ended = select.select([handle], [], [], timeout_s)[0]
        os.close(handle)
        if not has_ended:
            os.killpg(process.pid, signal.SIGKILL)
        status = process.wait()
        output.seek(0)
        printed = output.read().decode(errors="replace")
    if not has_ended:
        return Result(124, f"{printed}\nno exit within {timeout_s} s")
    return Result(status, printed)


def require(command: Sequence[str | Path], text: str = "") -> str:
    """Run a command that must succeed, and return its output."""
    result = run(command, text)
    if result.status:
        raise LabError(f"{' '.join(map(str, command))} exited with {result.status}:\n{text}\n{result.output}")
    return result.output


def find_child(parent: int) -> int | None:
    """Return the ID of a process's first child, or None if it has no child."""
    for pid in sorted(int(entry.name) for entry in os.scandir("/proc") if entry.name.isdigit()):
        if pid <= parent:
            continue
        try:
            fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
        except OSError:
            continue
        if int(fields[1]) == parent:
            return pid
    return None


def wait_until(condition: Callable[[], object], timeout_s: float, interval_s: float = 1) -> bool:
    """Wait for a condition, and return whether it was met in time."""
    deadline = time.monotonic() + timeout_s
    while not condition():
        if time.monotonic() >= deadline:
            return False
        time.sleep(interval_s)
    return True


def start_thread(function: Callable[..., object], *arguments: object) -> None:
    """Run a function in the background. An exception invalidates the result of the whole job."""

    def guarded() -> None:
        try:
            function(*arguments)
        except Exception:  # noqa: BLE001  the job reports it
            thread_errors.append(traceback.format_exc())
            log(thread_errors[-1])

    threading.Thread(target=guarded, daemon=True).start()


def log(text: str) -> None:
    """Append to the transcript, with the virtual time."""
    with (OUTPUT / "transcript.txt").open("a") as transcript:
        transcript.write(f"[{time.monotonic():7.1f}] {text.rstrip()}\n")
