"""Serve the requests of a test that controls a lab step by step."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from typing import assert_never

from multicast_harness._internal.analysis.observations.model import Record
from multicast_harness._internal.analysis.observations.program_records import ProgramExited, ProgramOutput
from multicast_harness._internal.engine.common.programs import (
    Advance,
    Call,
    Controller,
    Finish,
    Flush,
    FollowPlan,
    ProgramSettings,
    ProgramStartError,
    RecordMulticast,
    Reply,
    SignalProgram,
    StartProgram,
)
from multicast_harness._internal.errors import HarnessError, RuleRejectedError
from multicast_harness._internal.net.sockets.loop import Loop
from multicast_harness._internal.plan.types.model import Action, Plan
from ..recording.clock import Clock
from ..sandbox.node_power import NodePower
from ..sandbox.supervisor import Supervisor
from ..workloads.multicast_watch.watch import MulticastWatch
from .live_timeline import LiveTimeline, MakeExecutor


class Lockstep:
    """Executes a test's requests on a settled lab. ``close`` kills the test's programs."""

    def __init__(
        self,
        plan: Plan,
        power: NodePower,
        settings: ProgramSettings,
        networks: Mapping[str, int],
        executor: MakeExecutor,
        loop: Loop,
        clock: Clock,
        multicast: MulticastWatch,
    ) -> None:
        self._plan = plan
        self._loop = loop
        self._clock = clock
        self._multicast = multicast
        self._unseen: list[Record] = []
        """The program records that have been neither sent to the test nor checked by ``_has_happened``.

        In a real-time lab, programs can also produce output between requests.
        """
        self._programs = Supervisor(power, settings, networks, loop, clock, self._observe)
        self._timeline = LiveTimeline(executor, loop, clock, _raise)

    def serve(
        self, controller: Controller, on_flush: Callable[[], None], on_reply: Callable[[], None]
    ) -> None:
        """Serve requests until the test has finished.

        Call ``on_flush`` for each flush request, and ``on_reply`` before the test continues.
        """
        self._timeline.follow(self._plan, 0.0)
        error: HarnessError | None = None
        value: object = None
        while True:
            self._unseen.clear()
            on_reply()
            request = controller.exchange(Reply(at_s=self._clock.now(), error=error, value=value), self._loop)
            if isinstance(request, Finish):
                return
            if isinstance(request, Flush):
                on_flush()
            try:
                error = value = None
                if isinstance(request, Call):
                    value = request.function(self._loop)
                else:
                    self._handle(request)
            except (ProgramStartError, RuleRejectedError) as rejected:
                error = rejected

    def follow(self, action: Action) -> None:
        """Apply an action's effect on the test's programs, if it has one."""
        self._programs.follow(action)

    def has_paused_program(self, host: str) -> bool:
        """Return whether a program on a host has been paused deliberately."""
        return self._programs.has_paused_program(host)

    def close(self) -> None:
        """Record the remaining output and kill all programs."""
        self._programs.close()

    def _handle(
        self, request: StartProgram | SignalProgram | FollowPlan | Advance | Flush | RecordMulticast
    ) -> None:
        match request:
            case StartProgram():
                self._programs.power.wait_for_boot(request.host)
                self._multicast.add(request.host)
                self._programs.start(request)
            case SignalProgram():
                self._multicast.record(request.host)
                self._programs.signal(request.program, request.host, request.number)
            case FollowPlan():
                self._timeline.follow(request.plan, request.at_s)
            case Advance():
                end_s = self._loop.now() + request.duration_s
                self._loop.wait_until(
                    lambda: self._has_happened(request), end_s, recheck_s=request.duration_s
                )
            case Flush():
                self._programs.flush()
            case RecordMulticast(host=""):
                self._multicast.record_all()
            case RecordMulticast():
                self._multicast.record(request.host)
            case _:
                assert_never(request)

    def _observe(self, record: Record) -> None:
        self._multicast.emit(record)
        self._unseen.append(record)

    def _has_happened(self, request: Advance) -> bool:
        """Return whether a program has exited or has printed the line that the test is waiting for."""
        records, self._unseen = self._unseen, []
        return any(isinstance(record, ProgramExited) or _is_awaited(record, request) for record in records)


def _is_awaited(record: Record, request: Advance) -> bool:
    return (
        isinstance(record, ProgramOutput)
        and (record.program, record.host) == (request.program, request.host)
        and request.pattern is not None
        and re.search(request.pattern, record.text) is not None
    )


def _raise(error: Exception) -> None:
    raise error
