"""Start, suspend and stop a User Mode Linux (UML) kernel.

Booting is slow, mostly because of Python's imports, so a kernel is started once and reused. The kernel is
suspended between labs, because its clock would otherwise keep skipping ahead. Guest programs are host
processes that would outlive their kernel. These programs therefore share one process group, which a guard
process kills when the parent exits for any reason.

This module imports little, so that a kernel can boot while the rest of the harness is imported.
"""

import atexit
import os
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from _mcast.errors import LabError
from _mcast.net.sockets.termination_signals import signals_blocked
from ..common.process_status import read_status
from ..kernels.polling_patches import HOST_NAME_SIZE, PROCESS_NAME_SIZE, RUNNING_VARIABLE
from . import boot, memory
from .cpu_affinity import pinned_to_one_cpu
lazy from ..locks import try_lock

POLL_INTERVAL_S = 0.01
BOOT_LIMIT_S = 60.0
_EXIT_LIMIT_S = 5.0
_ENVIRONMENT = {RUNNING_VARIABLE: " " * (PROCESS_NAME_SIZE + HOST_NAME_SIZE), "HOME": "."}
"""The space in which a kernel publishes its running process, and a home, without which the kernel panics."""
_GUARD = 'read group; read _; kill -KILL "-$group"; rm -rf "$1"'
"""The shell script that kills a guest kernel's process group and removes the kernel's folder.

The script cleans up when its input pipe reaches end of file, which happens when this process exits.
"""
_GUARDED = 'read _ && exec "$@" </dev/null'
"""A shell wrapper that delays a guest kernel's start until the cleanup process knows the kernel's process
group.
"""
_LAST_LINES = 20


class GuestKernel:
    """A running User Mode Linux kernel, which is killed when the process that created it exits.

    If the socket ``line`` is given, the socket becomes the kernel's serial line. The kernel then runs in real
    time, is never suspended, and hosts the persistent lab that the ``wanted`` argument describes. A kernel in
    virtual time has the Open vSwitch datapath only if ``has_ovs_datapath`` is true. ``disown`` requires
    ``may_outlive_parent``. ``runs_programs`` selects the modules that the kernel imports while it boots.
    """

    def __init__(
        self,
        kernel: Path,
        *,
        line: int | None = None,
        wanted: bytes = b"",
        memory_mb: int = memory.MEMORY_MB,
        has_ovs_datapath: bool = False,
        may_outlive_parent: bool = False,
        runs_programs: bool = False,
    ) -> None:
        self._may_outlive_parent = may_outlive_parent
        self._runs_programs = runs_programs
        self._memory_mb = memory_mb
        self._has_ovs_datapath = has_ovs_datapath
        with signals_blocked():
            self._start(kernel, line, wanted)
        atexit.register(self.close)

    def _start(self, kernel: Path, line: int | None, wanted: bytes) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix="mcast-virtual-"))
        self._console = self.folder / "console"
        if line is not None:
            (self.folder / "wanted").write_bytes(wanted)
        if self._runs_programs:
            (self.folder / boot.PROGRAMS_MARKER).touch()
        self._guard = subprocess.Popen(  # noqa: S603  our own temporary folder
            ("/bin/sh", "-c", _GUARD, "guard", str(self.folder)),
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )
        boot.write_init_script(self.folder, "guest_init" if line is None else "persistent_init")
        command = boot.command(kernel, line, self._memory_mb, has_ovs_datapath=self._has_ovs_datapath)
        with self._console.open("wb") as console:
            self._process = subprocess.Popen(  # noqa: S603  a kernel that the user has built
                ("/bin/sh", "-c", _GUARDED, "guarded", *command),
                cwd=self.folder,
                stdin=subprocess.PIPE,
                stdout=console,
                stderr=subprocess.STDOUT,
                # A stopped process group receives SIGHUP if it loses its parent in the same session.
                start_new_session=self._may_outlive_parent,
                process_group=None if self._may_outlive_parent else 0,
                env=os.environ | _ENVIRONMENT,
                pass_fds=() if line is None else (line,),
            )
        _send_line(self._guard, f"{self._process.pid}\n")
        _send_line(self._process, "\n")
        if line is None:
            self._signal(signal.SIGSTOP)

    def close(self) -> None:
        """Kill the kernel and remove its files."""
        atexit.unregister(self.close)
        self._guard.communicate(b"\n")
        self._process.communicate()  # waits, and closes the pipe
        deadline_s = time.monotonic() + _EXIT_LIMIT_S
        while self.folder.exists() and time.monotonic() < deadline_s:  # a fork cannot wait for the guard
            time.sleep(POLL_INTERVAL_S)

    @property
    def pid(self) -> int:
        """The ID of the kernel's process and of its process group."""
        return self._process.pid

    @property
    def guard_descriptor(self) -> int:
        """The descriptor whose last copy must stay open to keep the kernel alive."""
        assert self._guard.stdin is not None
        return self._guard.stdin.fileno()

    def disown(self) -> None:
        """Leave the kernel to a fork of this process, whose exit then kills it."""
        atexit.unregister(self.close)
        for process in (self._guard, self._process):
            assert process.stdin is not None
            process.stdin.close()
            process.returncode = 0  # otherwise Python warns that the process is still running

    @contextmanager
    def taken(self, *, beside_caller: bool = False) -> Iterator[bool]:
        """Lock and resume the guest kernel for the duration of the ``with`` block.

        Yield False if the kernel is already in use, or has been removed. ``beside_caller`` specifies that the
        caller keeps computing, so that the kernel needs another CPU.
        """
        lock = try_lock(self.folder)
        if lock is None:
            yield False
            return
        try:
            with pinned_to_one_cpu(self._process.pid, beside_caller=beside_caller):
                self._signal(signal.SIGCONT)
                yield True
        finally:
            self._signal(signal.SIGSTOP)
            os.close(lock)

    def suspend(self) -> None:
        """Suspend the kernel, which stops its clock and all of its programs."""
        self._signal(signal.SIGSTOP)

    def resume(self) -> None:
        """Resume a suspended kernel."""
        self._signal(signal.SIGCONT)

    def abandon(self) -> None:
        """Kill the kernel, so that no process submits another job to it."""
        with suppress(OSError):
            os.killpg(self._process.pid, signal.SIGKILL)
            self._console.unlink()

    @property
    def has_had_job(self) -> bool:
        """Whether any process has submitted a lab to this kernel."""
        return (self.folder / boot.LAST_JOB).exists()

    @property
    def is_abandoned(self) -> bool:
        """Whether any process has killed or removed this kernel. Its console file then no longer exists."""
        return not self._console.exists()

    def console_tail(self) -> str:
        """Return the last lines of the kernel's console output.

        After a kernel panic, the result includes the reason but not the dump that follows.
        """
        output = self._console.read_text(encoding="utf-8", errors="replace").partition("\nCPU: ")[0]
        return "\n".join(output.splitlines()[-_LAST_LINES:])

    def check_memory(self) -> None:
        """Raise OutOfMemoryError if the kernel has run out of memory."""
        with suppress(FileNotFoundError):  # the kernel has been abandoned
            memory.check_console(self._console.read_text(encoding="utf-8", errors="replace"), self._memory_mb)

    def crash_error(self, console_log: Path | None = None) -> LabError:
        """Return the error for a kernel that has exited, and save its output in any ``console_log``."""
        problem = "the User Mode Linux kernel exited unexpectedly"
        if console_log is not None:
            with suppress(OSError):  # the error still quotes the last lines
                shutil.copyfile(self._console, console_log)
                problem += f" (see {console_log})"
        return LabError(f"{problem}:\n{self.console_tail()}")

    def check_boot(self) -> None:
        """Raise LabError if the kernel has not started its init process."""
        if not (self.folder / boot.BOOTED_MARKER).exists():
            raise LabError(
                f"the User Mode Linux kernel did not boot within {BOOT_LIMIT_S:g} s:\n{self.console_tail()}"
            )

    def is_alive(self) -> bool:
        """Return whether the kernel is running. This also works in a fork of the process that started it."""
        return read_status(self._process.pid).state not in {"", "Z", "X"}

    def _signal(self, number: signal.Signals) -> None:
        with suppress(ProcessLookupError):
            os.kill(self._process.pid, number)


def _send_line(process: subprocess.Popen[bytes], line: str) -> None:
    assert process.stdin is not None
    process.stdin.write(line.encode())
    process.stdin.flush()
