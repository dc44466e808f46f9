"""Record the stalls of this host that a lab's own event loop cannot notice.

The sources are the host's processors, the lab's programs and corosync's log. A pause that a step has caused
is not a stall. Virtual time has no stalls.
"""

import math
from collections.abc import Callable, Container, Mapping

from _mcast.analysis.observations.model import LOGGED_PAUSE, STALL, HostDisturbance, Record
from _mcast.engine.common.processor_watch import StallLog
from _mcast.engine.node_programs.isolation import is_virtual_time
from _mcast.plan.types.model import Action, ActionKind
from _mcast.scenario.source.duration import format_elapsed
from ..lab_part import LabContext, LabPart
from .program_watch import ProgramWatch

_SAMPLE_PERIOD_S = 0.05
_SAMPLE_PERIOD_PER_PROCESS_S = 0.002
"""The lower bound that keeps the sampling of a large lab to about 2% of one processor."""


class StallMonitor(LabPart):
    """Emits a ``HostDisturbance`` for each stall."""

    def __init__(self, lab: LabContext) -> None:
        super().__init__(lab)
        self._is_real_time = not is_virtual_time()
        self._processors: StallLog | None = None
        self._programs: ProgramWatch | None = None
        self._paused_until_s: dict[str, float] = {}
        """The end of each host's last pause step. It is infinite while the host is paused."""
        self.booting: Container[str] = ()
        """The nodes whose units compete for the processors, as they do in any boot."""

    def watch_processors(self, log: int | None) -> None:
        """Start reading the log of a ``ProcessorWatch``, if there is one."""
        if log is not None:
            self._processors = StallLog(log)

    def watch_programs(
        self, namespaces: Callable[[], Mapping[str, int]], has_paused_program: Callable[[str], bool]
    ) -> None:
        """Start sampling the processes in the lab's namespaces."""

        def is_paused(host: str) -> bool:
            return self._paused_until_s.get(host) == math.inf or has_paused_program(host)

        if self._is_real_time:
            self._programs = ProgramWatch(namespaces, is_paused)
            self._sample_again()

    def follow(self, action: Action) -> None:
        """Note the start and the end of a deliberate pause."""
        if action.kind is ActionKind.PAUSE:
            self._paused_until_s[action.target] = math.inf
        elif action.kind in {ActionKind.RESUME, ActionKind.BOOT}:
            self._paused_until_s[action.target] = self._clock.now()

    def screen(self, record: Record) -> None:
        """Emit a tool's record, unless it reports a pause for which this host is not responsible."""
        if isinstance(record, HostDisturbance) and record.what == LOGGED_PAUSE:
            is_deliberate = record.at_s - record.late_s < self._paused_until_s.get(record.host, -math.inf)
            if is_deliberate or not self._is_real_time:
                return
        self._emit(record)

    def report_processors(self) -> None:
        """Record the stalls of processors since the last call."""
        if self._processors is not None:
            for processor, duration_s in self._processors.read_new():
                self._record(f"processor {processor}", duration_s)

    def flush(self) -> None:
        """Record all stalls so far, including those of programs that are still stopped."""
        self.report_processors()
        self._sample(include_ongoing=True)

    def finish(self) -> None:
        """Record the remaining stalls, and stop watching."""
        self.flush()
        self._processors = self._programs = None

    def _sample_again(self) -> None:
        if self._programs is not None:
            self._sample(include_ongoing=False)
            period_s = max(_SAMPLE_PERIOD_S, _SAMPLE_PERIOD_PER_PROCESS_S * len(self._programs))
            self._loop.call_at(self._loop.now() + period_s, self._sample_again)

    def _sample(self, *, include_ongoing: bool) -> None:
        if self._programs is not None:
            for stall in self._programs.sample(self._loop.now(), include_ongoing=include_ongoing):
                if stall.host not in self.booting:
                    self._record(f"{stall.program} on {stall.host}", stall.duration_s, stall.host)

    def _record(self, subject: str, duration_s: float, host: str = "") -> None:
        self._emit(
            HostDisturbance(
                at_s=self._clock.now(),
                what=STALL,
                host=host,
                late_s=round(duration_s * self._clock.speed, 3),
                detail=f"{subject} stalled for {format_elapsed(duration_s)}",
            )
        )
