"""Start and stop the programs of a scenario file according to its timeline."""

import math
import signal
import stat
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial

from _mcast.analysis.observations.model import Record, Remark
from _mcast.analysis.observations.phrases import format_time
from _mcast.analysis.observations.program_records import ProgramExited, ProgramRecord, ProgramStarted
from _mcast.engine.common.programs import ProgramSettings, ProgramStartError, StartProgram
from _mcast.plan.types.model import Action, ActionKind
from _mcast.plan.types.programs import PlanProgram, ProgramControl, ProgramOperation
from ..lab_part import LabContext, LabPart
from .node_power import NodePower
from .supervisor import Supervisor

_STOP_LIMIT_S = 10.0
"""The time, in seconds, that a program gets to exit after SIGTERM before it is killed."""
_BOOT_S = 0.1
"""The delay, in seconds, between a host's boot and the start of its programs, to let its network come up."""
_SIGNALS = {
    ProgramOperation.STOP: signal.SIGTERM,
    ProgramOperation.RESTART: signal.SIGTERM,
    ProgramOperation.KILL: signal.SIGKILL,
    ProgramOperation.PAUSE: signal.SIGSTOP,
    ProgramOperation.RESUME: signal.SIGCONT,
}
_Key = tuple[str, str]
"""The name of a program and its host."""


class ScheduledPrograms(LabPart):
    """Starts and signals the programs of a plan. ``close`` kills them."""

    def __init__(
        self,
        lab: LabContext,
        power: NodePower,
        settings: ProgramSettings,
        networks: Mapping[str, int],
        on_daemon: Callable[[str, str], None],
    ) -> None:
        super().__init__(lab)
        self._directory = settings.directory
        self._programs = {(program.name, program.host): program for program in lab.plan.programs}
        self._recorded_until_s = math.inf
        self._running: dict[_Key, ProgramStarted] = {}
        self._ending: dict[_Key, bool] = {}
        """The programs that are being stopped, each mapped to whether it must restart after it exits."""
        self._waiting: dict[_Key, None] = {}
        """The programs that start when their paused host resumes."""
        self._has_files: set[_Key] = set()
        """The programs that have started since their host's last boot."""
        self._restarting: set[_Key] = set()
        """The programs whose next start leaves their files unchanged."""
        self._supervisor = Supervisor(replace(lab, emit=self._observe), power, settings, networks, on_daemon)

    def start(self) -> None:
        """Schedule the first start of the programs that start with their hosts."""
        for key, program in self._programs.items():
            if program.autostart:
                starts_s = self._plan.host(program.host).starts_s
                self._loop.call_at(self._clock.real(starts_s), partial(self._start_with_host, key))

    def follow(self, action: Action) -> None:
        """Apply a timeline action's effect on the programs, if it has one."""
        self._supervisor.follow(action)
        if action.kind is ActionKind.BOOT:
            for key, program in self._programs.items():
                if program.autostart and program.host == action.target:
                    self._loop.call_at(self._loop.now() + _BOOT_S, partial(self._start_with_host, key))
        elif action.kind is ActionKind.RESUME:
            waiting, self._waiting = self._waiting, {}
            for key in waiting:
                self._start_with_host(key)
        elif action.kind in {ActionKind.CRASH, ActionKind.SHUTDOWN}:
            self._ending |= {key: False for key in self._running if key[1] == action.target}
            self._has_files = {key for key in self._has_files if key[1] != action.target}
            self._waiting = {key: None for key in self._waiting if key[1] != action.target}
        elif action.program is not None:
            control = partial(self._control, action, action.program)
            self._supervisor.power.when_booted(action.target, control)

    def flush(self) -> None:
        """Record all exits and all output so far, and the logs."""
        self._supervisor.flush(with_logs=True)

    def stop_recording(self, at_s: float) -> None:
        """Ignore all output and exits after ``at_s``, while the lab only waits for delayed datagrams."""
        self._recorded_until_s = at_s

    def has_paused_program(self, host: str) -> bool:
        """Return whether a program on a host has been paused deliberately."""
        return self._supervisor.has_paused_program(host)

    def close(self) -> None:
        """Kill the programs."""
        self._supervisor.close()

    def _control(self, action: Action, control: ProgramControl) -> None:
        name, operation = control.name, control.operation
        key = name, action.target
        started = self._running.get(key)
        is_restart = operation is ProgramOperation.RESTART
        if is_restart:
            self._restarting.add(key)
        if operation is ProgramOperation.START or (is_restart and started is None):
            self._start(key)
        elif started is None:
            step = f'the step "{action.text}" at {format_time(action.at_s)}'
            self._emit(Remark(at_s=action.at_s, text=f"{step} had no effect, because {name} was not running"))
        elif operation is ProgramOperation.SIGNAL:
            self._supervisor.signal(*key, signal.Signals[f"SIG{control.signal}"], main_only=True)
        else:
            if control.ends_program:
                self._ending[key] = is_restart
            if _SIGNALS[operation] == signal.SIGTERM:
                self._loop.call_at(self._loop.now() + _STOP_LIMIT_S, partial(self._kill, key, started))
            self._supervisor.signal(*key, _SIGNALS[operation])

    def _kill(self, key: _Key, started: ProgramStarted) -> None:
        if self._running.get(key) is started:
            self._supervisor.signal(*key, signal.SIGKILL)

    def _start_with_host(self, key: _Key) -> None:
        """Perform a delayed start, unless a step has stopped or paused the host in the meantime."""
        power = self._supervisor.power
        if key[1] in power.booting:
            power.when_booted(key[1], partial(self._start_with_host, key))
        elif key[1] in power.paused:
            self._waiting[key] = None
        elif key[1] not in power.off and (key not in self._running or key in self._ending):
            self._start(key)

    def _start(self, key: _Key) -> None:
        if key in self._ending:
            self._ending[key] = True
            return
        program = self._programs[key]
        if key in self._restarting and key in self._has_files:
            program = replace(program, files=())
        self._supervisor.start(self._request(program))
        self._restarting.discard(key)
        self._has_files.add(key)

    def _request(self, program: PlanProgram) -> StartProgram:
        try:
            files = {
                path: program.fill_file((self._directory / source).read_bytes())
                for path, source in program.files
            }
            modes = {path: (self._directory / source).stat().st_mode for path, source in program.files}
        except (OSError, KeyError) as error:
            problem = f"the placeholder {error} was added to one of its files during the run"
            if isinstance(error, OSError):
                problem = f"{error.filename}: {error.strerror}"
            raise ProgramStartError(f"cannot start {program.name} on {program.host}: {problem}") from error
        return StartProgram(
            program=program.name,
            host=program.host,
            argv=program.argv,
            replaces_cmd=program.replaces_cmd,
            environment=dict(program.environment),
            private=program.private,
            files=files,
            executables=frozenset(path for path, mode in modes.items() if mode & stat.S_IXUSR),
            may_exit=program.may_exit,
            user=program.user,
            cwd=program.cwd,
            logs=program.logs,
        )

    def _observe(self, record: Record) -> None:
        if isinstance(record, ProgramRecord) and record.at_s > self._recorded_until_s:
            return
        self._emit(record)
        if isinstance(record, ProgramStarted):
            self._running[record.program, record.host] = record
        elif isinstance(record, ProgramExited):
            key = record.program, record.host
            self._running.pop(key, None)
            if self._ending.pop(key, False):
                self._loop.call_at(self._loop.now(), partial(self._start_with_host, key))
            else:
                self._restarting.discard(key)
