"""Run systemd on a node for one boot, and record its journal and its errors."""

from __future__ import annotations

import os
import signal
from collections.abc import Callable
from contextlib import ExitStack, suppress

from multicast_harness._internal.analysis.observations.boots import BootError, BootErrorKind, JournalLine
from multicast_harness._internal.engine.common.base import Emit
from multicast_harness._internal.engine.common.programs import StartProgram
from multicast_harness._internal.engine.common.systemd_journal import (
    FOLLOW_SCRIPT,
    BootLog,
    JournalEntry,
    LoggedError,
    parse_entry,
)
from multicast_harness._internal.net.sockets.loop import Loop
from multicast_harness._internal.net.sockets.system_calls import pidfd_send_signal
from multicast_harness._internal.plan.types.booting import SYSTEMD
from ..persistent.sandboxes import Sandboxes
from ..recording.clock import Clock
from ..workloads.probe_process import OutputLines
from .system_files import POWER_OFF_UNIT, REBOOT_UNIT


class BootedSystem:
    """One boot of a node. ``close`` stops observing it, and is safe to call in any state."""

    def __init__(self, node: str, number: int, loop: Loop, clock: Clock, emit: Emit) -> None:
        self.node = node
        self.number = number
        self.power_unit = ""
        """The unit that shows whether the node reboots or stays off, once all other units have stopped."""
        self._loop = loop
        self._clock = clock
        self._emit = emit
        self._began_s = loop.now()
        self._log = BootLog()
        self._errors: dict[LoggedError, BootError] = {}
        self._stack = ExitStack()

    def start(
        self,
        sandboxes: Sandboxes,
        network: int,
        on_entry: Callable[[JournalEntry], None],
        on_exit: Callable[[], None],
    ) -> None:
        """Start systemd and the reader of its journal. Raises HarnessError."""
        self._write(f"-- Boot {self.number} at {self._clock.now():.3f} s --")
        environment = {"container": "mcast"}
        systemd = StartProgram(program="systemd", host=self.node, argv=(SYSTEMD,), environment=environment)
        follower = StartProgram(program="journalctl", host=self.node, argv=("sh", "-c", FOLLOW_SCRIPT))
        reader, writer = os.pipe()
        self._journal = OutputLines(reader, self._loop, lambda line: self._read_line(line, on_entry))
        self._stack.callback(self._journal.close)
        null = os.open(os.devnull, os.O_RDWR)
        try:
            self._process = sandboxes.boot(systemd, network, (null, writer, writer))
            self._stack.callback(os.close, self._process)
            sandboxes.start(follower, network, (null, writer, writer))
        finally:
            os.close(null)
            os.close(writer)
        self._loop.watch(self._process, on_exit)
        self._stack.callback(self._loop.unwatch, self._process)

    def power_off(self) -> None:
        """Ask systemd to stop all units and exit."""
        with suppress(ProcessLookupError):
            pidfd_send_signal(self._process, signal.SIGRTMIN + 4)

    def read_journal(self) -> None:
        """Process the entries that journalctl has already printed."""
        self._journal.read()

    def check_journal(self) -> None:
        """Record an error if journalctl has exited while the node was running."""
        self.read_journal()
        if not self._journal.is_open and not self.power_unit:
            self._report(LoggedError(BootErrorKind.JOURNAL, ""))

    def report_unfinished_jobs(self) -> list[BootError]:
        """Record and return the jobs for which a boot or a shutdown is waiting."""
        jobs = self._log.unfinished_jobs() or [LoggedError(BootErrorKind.UNFINISHED, "systemd")]
        return [self._report(job) for job in jobs]

    def close(self) -> None:
        """Release the descriptors."""
        self._stack.close()

    def _read_line(self, line: str, on_entry: Callable[[JournalEntry], None]) -> None:
        if (entry := parse_entry(line)) is None:
            if not line.startswith("{"):  # a truncated entry could contain a secret
                self._write(line)
            return
        self._write(f"[{entry.monotonic_s - self._began_s:10.3f}] {entry.source}: {entry.message}")
        if entry.unit in {POWER_OFF_UNIT, REBOOT_UNIT}:
            self.power_unit = entry.unit
        if (error := self._log.feed(entry)) is not None:
            self._report(error)
        on_entry(entry)

    def _write(self, text: str) -> None:
        self._emit(JournalLine(at_s=self._clock.now(), host=self.node, text=text))

    def _report(self, error: LoggedError) -> BootError:
        """Record an error, unless it has already occurred in this boot."""
        if error not in self._errors:
            self._errors[error] = BootError(
                at_s=self._clock.now(),
                host=self.node,
                boot=self.number,
                kind=error.kind.value,
                unit=error.unit,
                messages=error.messages,
            )
            self._emit(self._errors[error])
        return self._errors[error]
