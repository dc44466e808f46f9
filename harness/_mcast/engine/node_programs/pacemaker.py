"""Run the installed Pacemaker, and optionally SBD, on a node whose corosync is running."""

import math
import os
import re
import shutil
import signal
import socket
import subprocess
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from _mcast.engine.node_programs import fence_agent, isolation
from _mcast.engine.node_programs.fencing_software import READY, ClusterState, print_line

_STATE = Path("/var/lib/pacemaker")
_STATE_FOLDERS = ("cib", "cores", "pengine", "blackbox")
_USER, _GROUP = "hacluster", "haclient"
_SBD_PROCESS_FILE = Path("/run/sbd.pid")
_EXIT_TIMEOUT_S = 1.2
_STAYS_DOWN = 100
"""The status with which Pacemaker exits deliberately, for example because its node was reported as fenced."""
_SYSLOG_HEADER = re.compile(r"<\d+>\w{3} [ \d]\d [\d:]{8} ")
_JOINED = re.compile(r"State transition \w+ -> S_(?:IDLE|NOT_DC)\b")
_SBD_REBOOTS = re.compile(r"^sbd\[\d+\]: .*Rebooting system: ")
"""The message that precedes SBD's call of reboot(2), which programs in a lab are not allowed to make."""
_SBD_DISTRUSTS = re.compile(r"^sbd\[\d+\]: .*quorum using qdevice is distrusted")
"""The message after which a starting SBD waits for ever, without exiting."""


class PacemakerSettings(NamedTuple):
    """The initial cluster configuration, and SBD's watchdog timeout. The timeout is 0 without SBD."""

    cib: str
    sbd_timeout_s: int


class Pacemaker:
    """Starts and stops the daemons, and copies their syslog messages to standard output."""

    def __init__(self, settings: PacemakerSettings) -> None:
        self._environment = {**os.environ, "PCMK_logfile": "none", "PCMK_logpriority": "notice"}
        self._has_sbd = settings.sbd_timeout_s > 0
        if self._has_sbd:
            self._environment |= {
                "SBD_PACEMAKER": "yes",
                "SBD_SYNC_RESOURCE_STARTUP": "yes",
                "SBD_MOVE_TO_ROOT_CGROUP": "no",
                "SBD_TIMEOUT_ACTION": "noflush,reboot",
                "SBD_WATCHDOG_DEV": str(isolation.WATCHDOG),
                "SBD_WATCHDOG_TIMEOUT": str(settings.sbd_timeout_s),
            }
        _create_state(settings.cib)
        self._log = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        self._log.bind("/dev/log")
        Path("/dev/log").chmod(0o666)
        self._sbd: subprocess.Popen[bytes] | None = None
        self._pacemaker: subprocess.Popen[bytes] | None = None
        self._is_ready = self._has_exited = self._has_failed = False

    def work(self, state: ClusterState) -> float:
        """Start the daemons, and report an unexpected exit. Return infinity, because there is no timer."""
        del state
        if self._has_exited:
            return math.inf
        if self._pacemaker is None:
            self._start_daemons()
        elif (status := self._pacemaker.poll()) is not None and status != _STAYS_DOWN:
            self._report_exit("pacemakerd", status)
        return math.inf

    def descriptor(self) -> int:
        """Return the descriptor of the syslog socket."""
        return self._log.fileno()

    def dispatch(self) -> None:
        """Process the pending syslog messages."""
        with suppress(BlockingIOError):
            while True:
                message = self._log.recv(fence_agent.MESSAGE_SIZE).decode(errors="replace")
                self._process_message(_SYSLOG_HEADER.sub("", message, count=1).strip("\0\n"))

    def stop(self) -> None:
        """Let Pacemaker leave the cluster, and then stop SBD."""
        self.dispatch()
        self._log.close()  # a full socket would block the daemons
        if self._pacemaker is not None:
            self._pacemaker.terminate()
            with suppress(subprocess.TimeoutExpired):
                self._pacemaker.wait(_EXIT_TIMEOUT_S)
        with suppress(OSError, ValueError):
            os.kill(int(_SBD_PROCESS_FILE.read_text(encoding="ascii")), signal.SIGTERM)

    def lose_corosync(self) -> None:
        """Copy the last messages. SBD stops feeding the watchdog without corosync, so it can be killed."""
        self.dispatch()

    def _start_daemons(self) -> None:
        """Start the next daemon, in the order of their systemd units."""
        if self._has_sbd and self._sbd is None:
            self._sbd = self._start("sbd", "-p", str(_SBD_PROCESS_FILE), "watch")
        status = 0 if self._sbd is None else self._sbd.poll()  # SBD detaches once its watchdog is armed
        if status:
            self._report_exit("sbd", status)
        elif status is not None:
            self._pacemaker = self._start("pacemakerd")

    def _start(self, *command: str) -> subprocess.Popen[bytes]:
        # Drop CAP_IPC_LOCK and CAP_SYS_RESOURCE, because locking all memory is slow in virtual time.
        limits = ("setpriv", "--bounding-set", "-sys_resource,-ipc_lock")
        return subprocess.Popen((*limits, *command), env=self._environment, stderr=subprocess.STDOUT)  # noqa: S603

    def _report_exit(self, program: str, status: int) -> None:
        self._has_exited = True
        print_line(f"{program}: exited status={status}")

    def _process_message(self, message: str) -> None:
        print_line(message)
        if not self._is_ready and _JOINED.search(message):
            self._is_ready = True
            print_line(READY)
        elif _SBD_REBOOTS.search(message):
            fence_agent.request(fence_agent.PANIC)
        elif self._pacemaker is None and not self._has_failed and _SBD_DISTRUSTS.search(message):
            self._has_failed = True
            print_line("sbd: failed to start")


def _create_state(cib: str) -> None:
    _SBD_PROCESS_FILE.unlink(missing_ok=True)  # it refers to an earlier PID namespace
    _STATE.mkdir(exist_ok=True)  # /var/lib is empty in a lab with user programs
    isolation.make_private(str(_STATE))
    for name in _STATE_FOLDERS:
        (_STATE / name).mkdir(mode=0o750)
    (_STATE / "cib/cib.xml").write_text(cib, encoding="utf-8")
    for path in _STATE.rglob("*"):
        shutil.chown(path, _USER, _GROUP)
