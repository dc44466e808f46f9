"""Run user programs on the nodes of a lab, and record their output and exits on the lab's event loop."""

import os
import signal
import tty
from collections.abc import Callable, Mapping
from contextlib import ExitStack
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import PurePosixPath

from _mcast.analysis.observations.program_records import (
    KILLED_BY_RESET,
    KILLED_WITH_PROCESS_1,
    MAX_LINE_LENGTH,
    OUTPUT_LIMIT_EXCEEDED,
    LogRead,
    ProgramExited,
    ProgramOutput,
    ProgramStarted,
    SignalIncomplete,
)
from _mcast.engine.common.programs import PROGRAM_VARIABLE, ProgramSettings, ProgramStartError, StartProgram
from _mcast.net.sockets.system_calls import memfd_create
from _mcast.plan.types.model import Action, ActionKind
from _mcast.plan.types.programs import ENDING_SIGNALS
from _mcast.secrets import redact_command
from _mcast.terminal import strip_controls
from ..lab_part import LabContext, LabPart
from .node_power import NodePower
from .output import LineSplitter

_READ_SIZE = 1 << 16
_MAX_DRAIN_READS = 64
"""The maximum number of reads when draining a stream. It is reached only if a process keeps writing."""
_UNFINISHED_LINE_S = 0.5
"""The time, in seconds, after which a line without a newline is recorded as a partial line."""
_MIN_LINE_COST = 100
"""The minimum number of bytes that each line counts towards the output limit.

This minimum ensures that the limit also bounds the number of records.
"""
_ENDING_SIGNALS = frozenset(signal.Signals[f"SIG{name}"] for name in ENDING_SIGNALS)
_DIAGNOSTIC_TOOLS = frozenset(
    {
        "bridge",
        "conntrack",
        "dumpcap",
        "ip",
        "mtr",
        "ping",
        "ss",
        "tcpdump",
        "tracepath",
        "traceroute",
        "tshark",
    }
)
"""The programs that are not daemons, even if they run in the background."""


@dataclass(slots=True, kw_only=True, eq=False)
class _Process:
    """One execution of a program. Its descendants may still write to its streams after it has exited."""

    program: str
    host: str
    group: int
    may_exit: bool
    stop_signal: int
    is_command: bool = False
    has_terminal: bool = False
    may_leave_daemon: bool = False
    streams: list[_Stream] = field(default_factory=list)
    input_pipe: int | None = None
    printed: int = 0
    is_running: bool = True
    is_reset: bool = False
    """Whether a reset of its host has killed the program."""
    is_stopped: bool = False
    """Whether the program itself has been paused, independently of its host."""
    is_main_stopped: bool = False
    """Whether SIGSTOP has been sent to the main process alone."""


@dataclass(slots=True, kw_only=True, eq=False)
class _Stream:
    process: _Process
    descriptor: int
    is_stderr: bool
    lines: LineSplitter
    last_read_s: float = 0.0
    is_timer_set: bool = False


class Supervisor(LabPart):
    """Starts, signals and observes the user programs of one lab. ``close`` kills all of them.

    ``on_daemon`` receives the host and the name of each program that is about to start in the background, and
    of each command that has exited and left processes behind.
    """

    def __init__(
        self,
        lab: LabContext,
        power: NodePower,
        settings: ProgramSettings,
        networks: Mapping[str, int],
        on_daemon: Callable[[str, str], None],
    ) -> None:
        super().__init__(lab)
        self._on_daemon = on_daemon
        self._settings = settings
        self._networks = networks
        self._sandboxes = power.sandboxes
        self.power = power
        self._processes: list[_Process] = []
        self._consoles: dict[str, _Process] = {}
        """The placeholder for process 1 on each host with an image."""
        self._logs: dict[tuple[str, str], tuple[str, ...]] = {}
        """The log patterns of each program and host."""
        self._raw_outputs: dict[tuple[str, str], tuple[bytearray, bytearray]] = {}
        self._sandboxes.open_console = self._open_console
        self._exits: int | None = None
        if settings.heartbeat is not None:
            self._beat()

    def start(self, request: StartProgram) -> int:
        """Start a program, and return the process ID that the node's commands see.

        Raises ProgramStartError if the program cannot be started or is already running.
        """
        if obstacle := self.power.describe_obstacle(request.host):
            raise ProgramStartError(f"cannot start {request.program}: {obstacle}")
        if self._running(request.program, request.host) is not None:
            raise ProgramStartError(f"cannot start {request.program} on {request.host}: it is still running")
        request, stop_signal = self._apply_image(request)
        identity = {PROGRAM_VARIABLE: f"{request.program} on {request.host}", "MCAST_NODE": request.host}
        request = replace(request, environment={**request.environment, **identity})
        is_tool = PurePosixPath(request.argv[0]).name in _DIAGNOSTIC_TOOLS and "exec" not in request.argv
        if request.terminal and not is_tool:
            self._on_daemon(request.host, request.program)
        at_s = self._clock.now()
        with ExitStack() as theirs, ExitStack() as ours:
            stdin, input_pipe = _open_input(request.stdin, theirs, ours)
            # The C library buffers output to a pipe, which would make the line timestamps inaccurate.
            pairs = [os.openpty()] if request.terminal else [os.pipe(), os.pipe()]
            for reader, writer in pairs:
                ours.callback(os.close, reader)
                theirs.callback(os.close, writer)
            if request.terminal:
                tty.setraw(pairs[0][1])
            streams = (stdin, pairs[0][1], pairs[-1][1])
            group, pid = self._sandboxes.start(request, self._networks[request.host], streams)
            ours.pop_all()
        process = _Process(
            program=request.program,
            host=request.host,
            group=group,
            may_exit=request.may_exit,
            is_command=request.is_command,
            has_terminal=request.terminal,
            may_leave_daemon=not (request.terminal or is_tool),
            stop_signal=stop_signal,
            input_pipe=input_pipe,
        )
        if request.keeps_bytes:
            self._raw_outputs[request.program, request.host] = bytearray(), bytearray()
        if request.logs:
            self._logs[request.program, request.host] = request.logs
        self._processes.append(process)
        command = " ".join(redact_command(request.argv))
        self._emit(ProgramStarted(at_s=at_s, program=request.program, host=request.host, command=command))
        for reader, _ in pairs:
            self._add_stream(process, reader)
        if self._exits is None:
            self._exits = self._sandboxes.exits_fileno()
            self._loop.watch(self._exits, self._record_exits)
        return pid

    def signal(self, program: str, host: str, number: int, *, main_only: bool = False) -> None:
        """Signal a program or only its main process, if it is running.

        If the signal is a termination signal, the program's subsequent exit is recorded as expected. On a
        paused host, every signal except SIGKILL takes effect when the host resumes. The command of an image
        gets the image's stop signal instead of SIGTERM, unless ``main_only`` is true.
        """
        self._record_exits()  # an earlier crash must not be attributed to this signal
        if (process := self._running(program, host)) is None:
            return
        sent = process.stop_signal if number == signal.SIGTERM and not main_only else number
        if sent != signal.SIGCONT and not self._sandboxes.signal(
            host, process.group, sent, main_only=main_only
        ):
            self._emit(SignalIncomplete(at_s=self._clock.now(), program=program, host=host))
        process.may_exit |= number in _ENDING_SIGNALS
        if number == signal.SIGSTOP:
            process.is_stopped |= not main_only
            process.is_main_stopped |= main_only
        elif number == signal.SIGCONT or number in _ENDING_SIGNALS:  # a paused program must see the signal
            process.is_stopped &= main_only
            process.is_main_stopped = False
            if not self.power.describe_obstacle(host):
                self._sandboxes.signal(host, process.group, signal.SIGCONT, main_only=main_only)

    def write_input(self, program: str, host: str, data: bytes | None) -> int | None:
        """Write to a program's input pipe, or close it, and return the result of ``WriteInput``."""
        self._record_exits()
        process = self._running(program, host)
        if process is None or process.input_pipe is None:
            return None
        if data is None:
            _close_input(process)
            return None
        try:
            return os.write(process.input_pipe, data)
        except BlockingIOError:
            return 0
        except BrokenPipeError:
            return None

    def take_output(self, program: str, host: str) -> tuple[bytes, bytes]:
        """Return and forget the undecoded standard output and error of a program."""
        stdout, stderr = self._raw_outputs.pop((program, host))
        return bytes(stdout), bytes(stderr)

    def _record_logs(self) -> None:
        """Record the end of each log file, and each pattern that matches no file."""
        for (program, host), patterns in self._logs.items():
            for pattern in patterns:
                record = LogRead(at_s=self._clock.now(), program=program, host=host, pattern=pattern)
                logs = self._sandboxes.read_logs(host, pattern)
                for path, content, problem in logs or [(pattern, b"", "no file matches")]:
                    text = content.decode(errors="replace")
                    self._emit(replace(record, path=path, text=text, problem=problem))

    def follow(self, action: Action) -> None:
        """Apply a timeline action's effect on the programs, if it has one."""
        if action.kind in {ActionKind.SHUTDOWN, ActionKind.CRASH}:
            self._record_exits()  # an earlier crash must not be attributed to this step
            for process in self._processes:
                if process.host == action.target:
                    process.may_exit |= not action.is_unplanned
                    process.is_reset |= action.is_unplanned
        paused = (each for each in self._processes if each.is_stopped or each.is_main_stopped)
        spared = {each.group: not each.is_stopped for each in paused}
        if action.kind is ActionKind.SHUTDOWN:
            spared = {}
            for each in self._processes:
                has_own_signal = each.is_command or each.stop_signal != signal.SIGTERM
                if each.host == action.target and each.is_running and has_own_signal:
                    self._sandboxes.signal(each.host, each.group, each.stop_signal)
                    spared[each.group] = False
        self.power.follow(action, spared)

    def flush(self, *, with_logs: bool) -> None:
        """Record all exits and all output so far, including unfinished lines."""
        self._record_exits()
        for process in (*self._consoles.values(), *self._processes):
            self._drain(process)
        if with_logs:
            self._record_logs()

    def has_paused_program(self, host: str) -> bool:
        """Return whether a program on a host has been paused deliberately."""
        return any(
            each.host == host and (each.is_stopped or each.is_main_stopped) for each in self._processes
        )

    def close(self) -> None:
        """Record the remaining output and the logs, and kill all programs."""
        try:
            self.flush(with_logs=True)
        finally:
            if self._exits is not None:
                self._loop.unwatch(self._exits)
            self._sandboxes.close()
            for process in (*self._consoles.values(), *self._processes):
                _close_input(process)
                for stream in tuple(process.streams):
                    self._close_stream(stream)

    def _apply_image(self, request: StartProgram) -> tuple[StartProgram, int]:
        """Return a request with its complete command line, and the signal that stops the program."""
        image = self._sandboxes.image_of(request.host)
        if request.replaces_cmd or not request.argv:
            if image is None or not (argv := image.complete(request.argv, replaces_cmd=request.replaces_cmd)):
                raise ProgramStartError(f"the image of {request.host} has no command; specify the program")
            request = replace(request, argv=argv, replaces_cmd=False, is_command=True)
        if image is not None and (request.is_command or image.is_started_by(request.argv)):
            return request, image.stop_signal
        return request, signal.SIGTERM

    def _running(self, program: str, host: str) -> _Process | None:
        running = (process for process in self._processes if process.is_running)
        return next(
            (process for process in running if (process.program, process.host) == (program, host)), None
        )

    def _beat(self) -> None:
        assert self._settings.heartbeat is not None
        self._settings.heartbeat()
        self._loop.call_at(self._loop.now() + 1, self._beat)

    def _record_exits(self) -> None:
        for group, status in () if self._exits is None else self._sandboxes.exits():
            for process in self._processes:
                if process.group == group and process.is_running:
                    if process.host in self._consoles:
                        self._drain(self._consoles[process.host])
                    self._drain(process)
                    if process.may_leave_daemon and self._sandboxes.signal(process.host, group, 0):
                        self._on_daemon(process.host, process.program)
                    self._record_exit(process, status, self._describe_exit(process, status))
        self._processes = [process for process in self._processes if process.is_running or process.streams]

    def _describe_exit(self, process: _Process, status: int) -> str:
        """Return the problem that an exit represents, or an empty string if the exit is expected."""
        if process.may_exit:
            return ""
        if process.is_reset:
            return KILLED_BY_RESET
        is_killed = status == -signal.SIGKILL and not process.is_command
        if is_killed and self._sandboxes.has_lost_process_1(process.host):
            return KILLED_WITH_PROCESS_1
        return "exited unexpectedly"

    def _record_exit(self, process: _Process, status: int, problem: str) -> None:
        if process.is_running or problem == self._overflow:
            process.is_running = False
            _close_input(process)
            self._emit(
                ProgramExited(
                    at_s=self._clock.now(),
                    program=process.program,
                    host=process.host,
                    status=status,
                    problem=problem,
                )
            )

    @property
    def _overflow(self) -> str:
        return f"{OUTPUT_LIMIT_EXCEEDED} of {self._settings.output_limit} bytes"

    # --- output -------------------------------------------------------------------------------------------

    def _open_console(self, host: str) -> int:
        reader, writer = os.pipe()
        os.fchmod(writer, 0o666)  # any user of the image may open /proc/1/fd/1
        self._consoles[host] = _Process(
            program="", host=host, group=0, may_exit=True, stop_signal=0, has_terminal=True
        )
        self._add_stream(self._consoles[host], reader)
        return writer

    def _add_stream(self, process: _Process, reader: int) -> None:
        # The caller receives the output of a pipe unchanged, so only the output limit ends a line there.
        max_length = MAX_LINE_LENGTH if process.has_terminal else self._settings.output_limit
        stream = _Stream(
            process=process,
            descriptor=reader,
            is_stderr=bool(process.streams),
            lines=LineSplitter(max_length),
        )
        process.streams.append(stream)
        os.set_blocking(reader, False)
        self._loop.watch(reader, partial(self._on_readable, stream))

    def _on_readable(self, stream: _Stream) -> None:
        self._read(stream)
        if stream.lines.has_unreported_text and not stream.is_timer_set:
            stream.is_timer_set = True
            self._loop.call_at(self._loop.now() + _UNFINISHED_LINE_S, partial(self._on_timer, stream))

    def _on_timer(self, stream: _Stream) -> None:
        """Record an unfinished line once the program has stopped writing to it."""
        due_s = stream.last_read_s + _UNFINISHED_LINE_S
        if stream.lines.has_unreported_text and due_s > self._loop.now():
            self._loop.call_at(due_s, partial(self._on_timer, stream))
        else:
            stream.is_timer_set = False
            self._record_unfinished(stream)

    def _drain(self, process: _Process) -> None:
        for stream in tuple(process.streams):
            for _ in range(_MAX_DRAIN_READS):
                if not self._read(stream):
                    break
            self._record_unfinished(stream)

    def _read(self, stream: _Stream) -> bool:
        """Record the lines that are available on a stream. Return whether there was any data."""
        if stream.descriptor < 0:
            return False
        try:
            data = os.read(stream.descriptor, _READ_SIZE)
        except BlockingIOError:
            return False
        except OSError:  # the other end of the terminal is closed
            data = b""
        if not data:
            self._record_unfinished(stream)
            self._close_stream(stream)
            return False
        stream.last_read_s = self._loop.now()
        if raw_output := self._raw_outputs.get((stream.process.program, stream.process.host)):
            raw_output[stream.is_stderr].extend(data)
        for line in stream.lines.feed(data):
            self._record(stream, line, partial=False)
        return True

    def _record_unfinished(self, stream: _Stream) -> None:
        if text := stream.lines.unfinished():
            self._record(stream, text, partial=True)

    def _record(self, stream: _Stream, text: str, *, partial: bool) -> None:
        host = stream.process.host
        writers = [stream.process]
        if stream.process is self._consoles.get(host):  # any program on the host may have written the line
            writers = [each for each in self._processes if each.host == host and each.has_terminal]
        for process in writers:
            self._record_for(process, stream, text, partial=partial)

    def _record_for(self, process: _Process, stream: _Stream, text: str, *, partial: bool) -> None:
        if process.printed > self._settings.output_limit:
            return
        process.printed += max(len(text), _MIN_LINE_COST)
        if process.printed > self._settings.output_limit:
            # If output were discarded silently, a check that a line is absent could wrongly pass.
            self._sandboxes.signal(process.host, process.group, signal.SIGKILL)
            self._record_exit(process, -signal.SIGKILL, self._overflow)
            for other in tuple(process.streams):
                self._close_stream(other)
            return
        self._emit(
            ProgramOutput(
                at_s=self._clock.scenario(stream.last_read_s),
                program=process.program,
                host=process.host,
                # Colour codes would prevent a pattern from matching the text that the user sees.
                text=strip_controls(text).replace("\n", " ") if process.has_terminal else text,
                partial=partial,
                stderr=stream.is_stderr,
            )
        )

    def _close_stream(self, stream: _Stream) -> None:
        if stream.descriptor >= 0:
            self._loop.unwatch(stream.descriptor)
            os.close(stream.descriptor)
            stream.descriptor = -1
            stream.process.streams.remove(stream)


def _open_input(content: bytes | None, theirs: ExitStack, ours: ExitStack) -> tuple[int, int | None]:
    """Return a program's standard input. Without a fixed content, also return the lab's end of its pipe."""
    if content is None:
        reader, writer = os.pipe()
        theirs.callback(os.close, reader)
        ours.callback(os.close, writer)
        os.set_blocking(writer, False)
        return reader, writer
    file = theirs.enter_context(os.fdopen(memfd_create("stdin"), "w+b"))
    file.write(content)
    file.seek(0)
    return file.fileno(), None


def _close_input(process: _Process) -> None:
    if process.input_pipe is not None:
        os.close(process.input_pipe)
        process.input_pipe = None
