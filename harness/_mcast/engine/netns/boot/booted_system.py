"""Run systemd on a node for one boot, and record its journal and its errors."""

import os
import signal
from collections.abc import Callable
from contextlib import ExitStack, suppress

from _mcast.analysis.observations.boots import BootError, BootErrorKind, JournalLine
from _mcast.engine.common.programs import StartProgram
from _mcast.net.sockets.system_calls import pidfd_send_signal
from ..lab_part import LabContext, LabPart
from ..sandbox.sandboxes import Sandboxes
from ..workloads.probe_process import OutputLines
from .system_files import LAST_UNIT
from .systemd_journal import BOOT_SCRIPT, BootLog, JournalEntry, LoggedError, parse_entry


class BootedSystem(LabPart):
    """One boot of a node. ``close`` stops observing it, and is safe to call in any state."""

    def __init__(self, lab: LabContext, node: str, number: int) -> None:
        super().__init__(lab)
        self.node = node
        self.number = number
        self.has_stopped_units = False
        self.stays_off = False
        self._began_s = lab.loop.now()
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
        systemd = StartProgram(
            program="systemd",
            host=self.node,
            argv=("sh", "-c", BOOT_SCRIPT),
            environment={"container": "mcast"},
        )
        reader, writer = os.pipe()
        self._journal = OutputLines(reader, self._loop, lambda line: self._read_line(line, on_entry))
        self._stack.callback(self._journal.close)
        null = os.open(os.devnull, os.O_RDWR)
        try:
            self._process = sandboxes.boot(systemd, network, (null, writer, writer))
            self._stack.callback(os.close, self._process)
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

    def report_unfinished_jobs(self) -> list[BootError]:
        """Record and return the jobs for which a boot or a shutdown is waiting."""
        jobs = self._log.unfinished_jobs() or [LoggedError(BootErrorKind.UNFINISHED, "systemd")]
        return [self.report(job) for job in jobs]

    def close(self) -> None:
        """Release the descriptors."""
        self._stack.close()

    def _read_line(self, line: str, on_entry: Callable[[JournalEntry], None]) -> None:
        if (entry := parse_entry(line, self._loop.now())) is None:
            return
        self._write(f"[{entry.monotonic_s - self._began_s:10.3f}] {entry.source}: {entry.message}")
        self.has_stopped_units |= entry.unit == LAST_UNIT
        self.stays_off |= entry.announces_power_off
        if (error := self._log.feed(entry)) is not None:
            self.report(error)
        on_entry(entry)

    def _write(self, text: str) -> None:
        self._emit(JournalLine(at_s=self._clock.now(), host=self.node, text=text))

    def report(self, error: LoggedError) -> BootError:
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
