"""Serve the requests of a test that controls a lab step by step."""

import re
from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import assert_never

from _mcast.analysis.observations.model import Record
from _mcast.analysis.observations.program_records import ProgramExited, ProgramOutput
from _mcast.engine.common.programs import (
    AcceptCommands,
    Advance,
    Call,
    Controller,
    CopyFiles,
    Finish,
    Flush,
    FollowPlan,
    ListStates,
    ProgramSettings,
    ProgramStartError,
    RecordMulticast,
    Relay,
    Reply,
    SignalProgram,
    StartProgram,
    SwitchStreams,
    TakeOutput,
    WaitForQdiscs,
    WriteInput,
)
from _mcast.errors import HarnessError, RuleRejectedError
from _mcast.plan.types.model import Action
from ..lab_part import LabContext, LabPart
from ..linux.namespaces import inside
from ..network.frames_in_transit import FramesInTransit
from ..sandbox.node_power import NodePower
from ..sandbox.supervisor import Supervisor
from ..workloads.multicast_watch.watch import MulticastWatch
from .live_timeline import LiveTimeline, MakeExecutor
from .live_traffic import LiveTraffic
lazy from .command_relay import CommandRelay

_Query = StartProgram | WriteInput | TakeOutput | CopyFiles | Call | ListStates | Relay
"""The requests that have a result."""
_Command = (
    SignalProgram
    | FollowPlan
    | Advance
    | Flush
    | WaitForQdiscs
    | RecordMulticast
    | SwitchStreams
    | AcceptCommands
)
"""The requests that have no result."""
_MIN_PRECISE_STEP_S = 1e-6
"""The resolution of the time in a reply. A test would repeat a shorter request until the time changes."""


class Lockstep(LabPart):
    """Executes a test's requests on a settled lab. ``close`` kills the test's programs."""

    def __init__(  # noqa: PLR0913  the parts of a lab
        self,
        lab: LabContext,
        power: NodePower,
        settings: ProgramSettings,
        networks: Mapping[str, int],
        executor: MakeExecutor,
        multicast: MulticastWatch,
        *,
        streams: LiveTraffic,
        transit: FramesInTransit,
        accept_commands: Callable[[AcceptCommands, LiveTimeline], CommandRelay],
        on_daemon: Callable[[str, str], None],
    ) -> None:
        super().__init__(lab)
        self._networks = networks
        self._streams = streams
        self._transit = transit
        self._accept_commands = accept_commands
        self._relay: CommandRelay | None = None
        self._multicast = multicast
        self._unseen: list[Record] = []
        """The program records that have been neither sent to the test nor checked by ``_has_happened``.

        In a real-time lab, programs can also produce output between requests.
        """
        self._programs = Supervisor(replace(lab, emit=self._observe), power, settings, networks, on_daemon)
        self._timeline = LiveTimeline(executor, lab.loop, lab.clock, _raise)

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
                if isinstance(request, _Query):
                    value = self._evaluate(request)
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

    def _evaluate(self, request: _Query) -> object:  # noqa: PLR0911  one for each request
        match request:
            case StartProgram():
                self._programs.power.wait_for_boot(request.host)
                self._multicast.add(request.host)
                return self._programs.start(request)
            case WriteInput():
                return self._programs.write_input(request.program, request.host, request.data)
            case TakeOutput():
                return self._programs.take_output(request.program, request.host)
            case CopyFiles():
                self._programs.power.wait_for_boot(request.host)
                return self._programs.power.sandboxes.copy(request, self._networks[request.host])
            case Call():
                return request.function(self._loop)
            case Relay():
                assert self._relay is not None
                return self._relay.relay(request.data, request.duration_s)
        states = {}
        for host in request.hosts:
            with inside(self._networks[host]):
                states[host] = request.inspector.list_state(host)
        return states

    def _handle(self, request: _Command) -> None:
        match request:
            case SignalProgram():
                self._multicast.record(request.host)
                self._programs.signal(
                    request.program, request.host, request.number, main_only=request.main_only
                )
            case FollowPlan():
                self._timeline.follow(request.plan, request.at_s)
            case Advance():
                duration_s = request.duration_s
                if duration_s and self._loop.is_precise:
                    duration_s = max(duration_s, _MIN_PRECISE_STEP_S)
                end_s = self._loop.now() + duration_s
                self._loop.wait_until(lambda: self._has_happened(request), end_s, recheck_s=duration_s)
            case WaitForQdiscs():
                self._transit.wait_for_qdiscs()
            case Flush():
                self._programs.flush(with_logs=request.with_logs)
            case RecordMulticast(host=""):
                self._multicast.record_all()
            case RecordMulticast():
                self._multicast.record(request.host)
            case SwitchStreams():
                (self._streams.start if request.on else self._streams.stop)(request.names)
            case AcceptCommands():
                self._relay = self._accept_commands(request, self._timeline)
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
