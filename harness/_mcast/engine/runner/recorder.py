"""Collect a backend's records for evaluation and report the progress of the run.

Records are stored in a file (``Recorder``) or in ``MemoryStore``. Records that arrive after the end of the
scenario, from a lab that is left running or from teardown, are discarded because the run has already been
evaluated. This module builds no labs, contains no verdict logic and prints nothing.
"""

import platform
import time
from collections import Counter
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Protocol

import multicast_harness
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import (
    Ended,
    HostDisturbance,
    Phase,
    PortState,
    Record,
    Remark,
    Started,
)
from _mcast.analysis.verdicts.crashes import describe_crashes
from _mcast.analysis.verdicts.host_load import describe_aborts
from _mcast.analysis.verdicts.judge import judge_expectation, judge_history, overall
from _mcast.analysis.verdicts.model import Status, Verdict
from _mcast.analysis.verdicts.stalls import describe_stall, may_pass_through_stall
from _mcast.errors import HarnessError, HostError, LabError
from _mcast.plan.neighbours import resolves_neighbours
from _mcast.plan.serialize.text import digest
from _mcast.plan.types.live_ports import PortStatus
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.real_programs import runs_real_programs
from _mcast.scenario.source.duration import format_elapsed
lazy from _mcast.analysis.verdicts import expected_faults
lazy from _mcast.analysis.verdicts.programs import describe_misbehaviour
from ..common.base import Backend, Options, is_cpu_bound
from ..common.inspection import HostInspector
from .events import PROGRESS_EVERY_S, LabLeftRunning, Listener, PhaseEntered, Progress
from .outcome import Outcome
lazy from .host_diagnosis import diagnose_hosts
lazy from .kernel_features import describe_missing_features
lazy from .secret_filter import hide_in_expectation

HOLD_PHASE = "hold"
"""The name of the phase in which a lab is left running after its scenario has ended.

The detail field of the phase record explains how to enter the lab.
"""
JUDGE_PHASE = "judge"
"""The CPU-bound phase after teardown, in which the records are evaluated and compared."""


class LabAborted(KeyboardInterrupt):
    """Raised in a lab's process when the harness stops the lab. The argument is the reason.

    The lab is torn down as it is after Ctrl-C, but the run is recorded as an error.
    """


class RecordStore(Protocol):
    """Storage for the records of a run."""

    records: list[Record]

    def write(self, record: Record) -> None:
        """Store one record."""
        ...

    def flush(self) -> None:
        """Make all stored records visible to readers."""
        ...


class MemoryStore:
    """Stores records in a list."""

    def __init__(self) -> None:
        self.records: list[Record] = []
        self.write = self.records.append

    def flush(self) -> None:
        """Do nothing, because records are not buffered."""


class RunMonitor:
    """Stores the records of one run, reports progress to a listener, and evaluates the run when it ends.

    ``began_s`` is the start time of the run, from ``time.monotonic``.
    """

    def __init__(  # noqa: PLR0913  one parameter for each option
        self,
        plan: Plan,
        backend: Backend,
        keeper: RecordStore,
        *,
        listen: Listener,
        key: str,
        folder: Path | None,
        began_s: float,
        explains_fault: bool = False,
        verdicts_only: bool = False,
        progress_every_s: float = PROGRESS_EVERY_S,
    ) -> None:
        self._progress_every_s = progress_every_s
        self._explains_fault = explains_fault
        self._verdicts_only = verdicts_only
        self._plan = plan
        self._backend = backend
        self._keeper = keeper
        self._listen = listen
        self._key = key
        self._folder = folder
        self._began_s = began_s
        self._at_s = 0.0
        self._last_progress_s = began_s
        self._status = ""
        self._lab = ""
        self._inspector: HostInspector | None = None
        self._real_s = 0.0
        self._impaired: list[HostDisturbance] = []
        self._remarks: list[str] = []
        self.has_silent_lacp = False

    def run(self, options: Options) -> HarnessError | None:
        """Run the backend to completion. Return the error that aborted the run, if any."""
        self._lab = "" if options.keep is None else options.keep.name
        self._inspector = options.inspector
        try:
            self.start()
            self._backend.run(self._plan, options, self.emit)
            if self._inspector is not None:  # the diagnosis must not count towards the lab's time limit
                real_s = time.monotonic() - self._began_s
                self._listen(PhaseEntered(key=self._key, phase=JUDGE_PHASE, real_s=real_s))
            self.end("complete")
        except LabAborted as aborted:
            self.end("broken", str(aborted))
            return LabError(str(aborted))
        except KeyboardInterrupt:
            self.end("interrupted", "stopped by the user")
        except HarnessError as error:
            with suppress(HostError):  # the original error may be a full disk
                self.end("broken", str(error))
            return error
        return None

    def start(self) -> None:
        """Write the first record."""
        plan_digest = "" if self._verdicts_only else digest(self._plan)
        self._keeper.write(_started(self._plan, self._backend, plan_digest))

    def emit(self, record: Record) -> None:
        """Handle one record from the backend."""
        if isinstance(record, Phase):
            self._listen(PhaseEntered(key=self._key, phase=record.name, real_s=record.real_s))
            if record.name == HOLD_PHASE:
                self._hold(record)
                return
        if self._status:
            return
        self._keeper.write(record)
        match record:
            case Phase() | Started():
                pass
            case HostDisturbance():
                self._impaired.append(record)
                self._progress(record.at_s)
            case Remark():
                self._remarks.append(record.text)
            case PortState(state=PortStatus.SILENT.value):
                self.has_silent_lacp = True
            case _:
                self._progress(record.at_s)

    def _hold(self, record: Phase) -> None:
        if not self._status:
            self._keeper.write(record)
            self.end("complete")
        self._listen(
            LabLeftRunning(key=self._key, doors=record.detail, outcome=self.outcome(), lab=self._lab)
        )

    def end(self, status: str, detail: str = "", at_s: float = 0.0) -> None:
        """Write the final record, at the time of the last record or at ``at_s`` if that is later.

        Subsequent calls have no effect.
        """
        if self._status:
            return
        self._real_s = round(time.monotonic() - self._began_s, 6)
        if status == "complete":
            self._diagnose_hosts()
        self._status = status
        real_s = 0.0 if is_cpu_bound(self._backend) else self._real_s
        self._keeper.write(Ended(at_s=max(self._at_s, at_s), status=status, detail=detail, real_s=real_s))
        self._keeper.flush()

    def _diagnose_hosts(self) -> None:
        if self._inspector is None or self._folder is None:
            return
        history = History(self._keeper.records, self._plan)
        for record in diagnose_hosts(history, self._folder, self._inspector):
            self._keeper.write(record)

    def outcome_so_far(self) -> Outcome:
        """Mark the run as complete and evaluate it, while its lab is still running."""
        self.end("complete")
        return self.outcome()

    def outcome(self, error: HarnessError | None = None) -> Outcome:
        """Evaluate the stored records. A run that did not complete has no verdicts."""
        plan, virtual = self._plan, self._backend.virtual
        interrupted = self._status == "interrupted"
        verdicts: tuple[Verdict, ...] = ()
        fault, fault_cause, is_pass_doubtful = "", "", False
        missing: Iterable[str] = ()
        if not interrupted and (error is None or runs_real_programs(plan)):
            history = History(self._keeper.records, plan)
            if error is None and self._verdicts_only:
                verdicts = tuple(judge_expectation(history, item) for item in plan.expectations)
            elif error is None:
                verdicts = judge_history(history, plan.expectations)
            fault = _describe_fault(history)
            fault_cause = find_fault_cause(history, verdicts) if self._explains_fault else ""
            is_pass_doubtful = bool(self._impaired) and may_pass_through_stall(history)
            if plan.programs and overall(verdicts) is not Status.PASSED:
                missing = describe_missing_features(history)
            if plan.programs:
                verdicts = tuple(
                    replace(item, expectation=hide_in_expectation(item.expectation)) for item in verdicts
                )
        return Outcome(
            plan=plan,
            backend=self._backend.name,
            virtual=virtual,
            kernel=_kernel(self._backend),
            verdicts=verdicts,
            status=None if error or interrupted else overall(verdicts),
            folder=self._folder,
            real_s=self._real_s,
            error=error,
            interrupted=interrupted,
            impairments=impairments(self._impaired, plan.speed),
            lost=any(record.count for record in self._impaired),
            delay_s=max((record.late_s for record in self._impaired), default=0.0),
            delay_count=sum(record.what == "late" for record in self._impaired),
            fault=fault,
            fault_cause=fault_cause,
            is_pass_doubtful=is_pass_doubtful,
            has_silent_lacp=self.has_silent_lacp,
            remarks=(*self._remarks, *missing),
        )

    def _progress(self, at_s: float) -> None:
        self._at_s = max(self._at_s, at_s)
        now_s = time.monotonic()
        if now_s - self._last_progress_s >= self._progress_every_s:
            self._last_progress_s = now_s
            self._listen(Progress(key=self._key, at_s=self._at_s, of_s=self._plan.duration_s))


def impairments(records: Iterable[HostDisturbance], speed: float) -> str:
    """Describe the frame drops, delays and crashes that the host machine caused, in wall-clock time.

    Return an empty string if there were none.
    """
    records = tuple(records)
    dropped: Counter[str] = Counter()
    late_s = 0.0
    for record in records:
        late_s = max(late_s, record.late_s / speed)
        if record.count:
            dropped[record.what] += record.count
    words = [f"dropped {count} frames ({place})" for place, count in sorted(dropped.items())]
    if late_s:
        words.append(f"had scheduling delays of up to {format_elapsed(late_s)}")
    load = f"this host {' and '.join(words)}" if words else ""
    if stall := describe_stall(records):
        load += f" ({stall})"
    return ", and ".join(filter(None, (describe_aborts(records), load)))


def find_fault_cause(history: History, verdicts: Iterable[Verdict]) -> str:
    """Return the cause of the expected symptom if a fault variant has passed, or else an empty string."""
    if history.plan.role != "fault" or overall(verdicts) is not Status.PASSED:
        return ""
    return expected_faults.explain_expected_fault(history)


def _describe_fault(history: History) -> str:
    """Describe a crash, an unexpected exit or forbidden output, or return an empty string."""
    if history.plan.programs and (misbehaviour := describe_misbehaviour(history)):
        return misbehaviour
    return describe_crashes(history)


def _kernel(backend: Backend) -> str:
    """Return the release of the kernel that a lab runs on.

    This is the host's kernel, unless the backend specifies a different kernel.
    """
    return "" if backend.virtual else getattr(backend, "kernel", "") or platform.release()


def _started(plan: Plan, backend: Backend, plan_digest: str) -> Started:
    """Build the first record of a run."""
    return Started(
        scenario=str(plan.file),
        variant=plan.variant,
        backend=backend.name,
        seed=plan.seed,
        speed=plan.speed,
        kernel=_kernel(backend),
        version=multicast_harness.__version__,
        wall_clock="" if is_cpu_bound(backend) else datetime.now(tz=UTC).isoformat(timespec="milliseconds"),
        plan_digest=plan_digest,
        resolves_neighbours=not backend.virtual and resolves_neighbours(plan),
    )
