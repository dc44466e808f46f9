"""Run an installed probe tool as a separate process on a lab host.

The only source of information is the program's output, which reports the total number of requests only when
the program exits. The program is stopped with SIGINT, as a user would stop it, and is killed if it does not
exit.
"""

import json
import signal
from collections.abc import Callable, Mapping
from functools import partial

from _mcast.analysis.observations.model import Remark, ToolCrashed
from _mcast.analysis.observations.program_log import format_status
from _mcast.engine.common.daemon_messages import DaemonMessages
from _mcast.engine.common.host_programs import ProgramRole, ScheduledProgram
from _mcast.engine.common.priority import run_below_lab
from _mcast.engine.common.probe_programs import KINDS, installed_program
from _mcast.engine.common.probe_records import HostToolRecorder
from _mcast.net.protocols.probes.program import OutputLine, ProbeExited
from _mcast.net.sockets.memberships import read_table
from ..lab_part import LabContext, LabPart
from ..network.devices import Devices
from .probe_output import ToolOutput
from .probe_process import SandboxAccess, ToolProcess

EXIT_TIMEOUT_S = 3.0
"""How long an interrupted program may take to exit before it is killed."""


class InstalledProbe(LabPart):
    """Runs one installed probe program as a process on a lab host.

    Control the program with ``start`` and ``interrupt``. ``close`` is safe to call in any state.
    """

    def __init__(
        self,
        lab: LabContext,
        hosted: ScheduledProgram,
        argv: tuple[str, ...],
        account: HostToolRecorder,
        devices: Devices,
    ) -> None:
        super().__init__(lab)
        self._argv = argv
        self._name = argv[0]
        self.sandbox: Callable[[], int] | None = None
        """Returns the mount namespace of the host's sandbox, if the program runs there."""
        self._is_script = installed_program(account.tool).is_script
        if self._is_script:
            self._name = "corosync-qnetd" if hosted.role is ProgramRole.SERVER else account.tool.program
        self._hosted = hosted
        self.account = account
        self._output = ToolOutput(account.tool)
        self._messages = DaemonMessages()
        self._reads = hosted.role is not ProgramRole.SERVER
        self._is_service = KINDS[type(account.tool)].is_service
        self._has_terminal = installed_program(account.tool).needs_terminal
        tcp_port = installed_program(account.tool).tcp_port(account.tool)
        self._port = tcp_port or dict(account.tool.ports).get(hosted.host)
        self._protocol = "tcp" if tcp_port else "udp"
        self._devices = devices
        self._process: ToolProcess | None = None
        self._is_interrupted = False
        self._deliberate_exits = installed_program(account.tool).deliberate_exits
        self._is_exit_explained = False
        """Whether the lab has killed the program, or the program has announced a deliberate exit."""

    @property
    def has_ended(self) -> bool:
        """Whether the program has exited and all its output has been processed."""
        return self._process is not None and self._process.status is not None

    @property
    def is_running(self) -> bool:
        """Whether the program has started, and has neither exited nor been interrupted."""
        return self._process is not None and not self.has_ended and not self._is_interrupted

    def send(self, command: Mapping[str, object]) -> None:
        """Send a command to a running service, as one line of JSON."""
        if self._process is not None:
            self._process.send(json.dumps(command))

    # --- lifecycle ----------------------------------------------------------------------------------------

    def open(self) -> None:
        """Do nothing, because the program opens its own sockets."""

    def start(self) -> None:
        """Start the program unless it has already been started. Raises HostError or LabError."""
        if self._process is None:
            sandbox = None if self.sandbox is None else SandboxAccess(self.sandbox(), self._is_script)
            with self._devices.enter_host(self._hosted.host):
                self._process = ToolProcess(
                    self._argv,
                    self._loop,
                    self._on_line,
                    self._on_end,
                    terminal=self._has_terminal,
                    own_group=bool(self._hosted.pauses),
                    has_input=self._is_service,
                    sandbox=sandbox,
                )
            if self._is_service:
                run_below_lab(self._process.pid)

    def interrupt(self, timeout_s: float = EXIT_TIMEOUT_S) -> None:
        """Send SIGINT, and kill the program if it does not exit. Only the first call has an effect."""
        if self._process is None or self.has_ended or self._is_interrupted:
            return
        self._is_interrupted = True
        self._process.interrupt()
        self._loop.call_at(self._loop.now() + timeout_s, partial(self._kill_if_running, timeout_s))

    def kill(self) -> None:
        """End the program without letting it send or print anything."""
        if self._process is not None:
            self._is_exit_explained = True
            self._process.kill()

    def end(self) -> None:
        """Interrupt the program if it has not been interrupted yet, even if its host is still paused."""
        self.interrupt()
        self.set_paused(paused=False)

    def set_paused(self, *, paused: bool) -> None:
        """Freeze the program and the daemons that it has started, or let them continue."""
        if self._process is not None and self._hosted.pauses:
            self._process.signal_group(signal.SIGSTOP if paused else signal.SIGCONT)

    def _kill_if_running(self, timeout_s: float) -> None:
        if self._process is not None and self._process.status is None:
            text = (
                f"killed {self._name} on {self._hosted.host} because it did not exit within "
                f"{timeout_s:g} s of SIGINT"
            )
            self._emit(Remark(at_s=self._clock.now(), text=text))
            self._process.kill()

    def close(self) -> None:
        """Kill the program."""
        if self._process is not None:
            self._process.close()

    # --- server port --------------------------------------------------------------------------------------

    def is_bound(self) -> bool:
        """Return whether the server's port is bound in its namespace, or the server has exited."""
        with self._devices.enter_host(self._hosted.host):
            return self.has_ended or any(
                int(line.split()[1].rpartition(":")[2], 16) == self._port
                for name in (self._protocol, f"{self._protocol}6")
                for line in read_table(name).splitlines()[1:]
            )

    def unbound(self) -> str:
        """Describe which server and port the lab is waiting for, for use in a timeout message."""
        return f"{self._name} on {self._hosted.host} to bind port {self._port}"

    # --- output handling ----------------------------------------------------------------------------------

    def _on_line(self, line: str, error: bool) -> None:
        at_s = self._clock.now()
        self._messages.feed(line)
        if any(message in line for message in self._deliberate_exits):
            self._is_exit_explained = True
        if error or not self._reads:
            self.account(OutputLine(text=line, error=error), at_s)
            return
        for event in self._output.feed(line):
            self.account(event, at_s)

    def _on_end(self, status: int) -> None:
        at_s = self._clock.now()
        for event in self._output.close():
            self.account(event, at_s)
        self.account(ProbeExited(status=status), at_s)
        tool, host = self.account.tool, self._hosted.host
        is_crash = self._is_crash(status)
        if is_crash:
            message = self._messages.reason_of(self._name)
            self._emit(
                ToolCrashed(
                    at_s=at_s, tool=tool.number, host=host, program=self._name, status=status, message=message
                )
            )
        if is_crash or (status > 0 and not self._is_interrupted and self._is_service):
            text = (
                f"{self._name} on {host} exited with {format_status(status)} at {at_s:.1f} s; "
                f"see {tool.name}-{host}.txt in the run folder"
            )
            self._emit(Remark(at_s=at_s, text=text))

    def _is_crash(self, status: int) -> bool:
        """Return whether an exit was neither requested by the lab nor part of the program's behaviour."""
        if self._is_interrupted or self._is_exit_explained:
            return status < 0 and -status not in {signal.SIGINT, signal.SIGKILL}
        # A daemon runs until it is stopped. A probe client ends by itself, and its status is its result.
        return self._is_service or self._hosted.role is ProgramRole.SERVER or status < 0

    @staticmethod
    def newly_dropped() -> int:
        """Return 0, because socket drops in an installed program are not attributed to the test host.

        Such drops are part of the program's own behaviour and appear in its statistics.
        """
        return 0
