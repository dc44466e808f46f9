"""Run the installed keepalived on every host of a trial, with private files, and follow its log."""

import os
import signal
import socket
import subprocess
from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path

from _mcast.errors import LabError
from _mcast.net.sockets import system_calls as kernel
from _mcast.net.sockets.loop import Loop
from ..linux.namespaces import setns
from ..linux.tools import PATH
from ..sandbox.mounts import OWN_FILES, PrivateMounts
from .vrrp_states import DaemonState, KeepalivedCheck

_PRIVATE = ("/run", "/dev/shm")  # noqa: S108  replaced by private mounts
_RESOLVER = {"/etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files\n"}
"""A replica has no name server, and a query would only time out."""
_CHECK_INTERVAL_S = 0.5
_READ_SIZE = 1 << 16


class Daemons:
    """The daemons of a trial. Only the hosts that have files run a daemon, and ``close`` kills them."""

    def __init__(
        self,
        check: KeepalivedCheck,
        files: Mapping[str, Mapping[str, str]],
        namespaces: Mapping[str, int],
        loop: Loop,
    ) -> None:
        self._check = check
        self._files = {host: contents for host, contents in files.items() if contents}
        self._namespaces = namespaces
        self._loop = loop
        self._processes: list[subprocess.Popen[bytes]] = []
        self._logs = dict.fromkeys(self._files, "")
        """The last complete line of each log, followed by the incomplete line."""
        self._changed_s = loop.now()
        self.states = {host: DaemonState() for host in self._files}

    def observe(self, limit_s: float) -> bool:
        """Run until the daemons are healthy and stable or the time is up, and return whether they are.

        The first call starts the daemons. Raises LabError if a daemon cannot be started.
        """
        if not self._processes:
            for host in self._files:
                self._start(host)
        self._changed_s = self._loop.now()
        end_s = self._loop.now() + limit_s
        while self._loop.now() < end_s:
            self._loop.run_until(self._loop.now() + _CHECK_INTERVAL_S)
            is_running = all(state.exit_message is None for state in self.states.values())
            is_stable = self._loop.now() - self._changed_s >= self._check.stable_s
            if is_running and is_stable and self._check.is_healthy(self.states):
                return True
        return False

    def close(self) -> None:
        """Kill the daemons and their children."""
        for process in self._processes:
            assert process.stdout is not None
            self._loop.unwatch(process.stdout.fileno())
            with process, suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)

    def _start(self, host: str) -> None:
        try:
            process = subprocess.Popen(  # noqa: S603  a fixed command
                self._check.argv,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                env={"PATH": PATH, "LC_ALL": "C"},
                start_new_session=True,
                preexec_fn=partial(self._enter, host),  # noqa: PLW1509  a lab has only one thread
            )
        except (OSError, subprocess.SubprocessError) as error:
            raise LabError(f"cannot start {self._check.argv[0]} with the files of {host}: {error}") from error
        self._processes.append(process)
        assert process.stdout is not None
        self._loop.watch(process.stdout.fileno(), partial(self._read, host, process.stdout.fileno()))

    def _enter(self, host: str) -> None:
        """Turn the new process into a process of the host, which sees none of this machine's daemon state."""
        setns(self._namespaces[host])
        os.unshare(kernel.CLONE_NEWNS | kernel.CLONE_NEWUTS)
        kernel.mount(None, "/", None, kernel.MS_REC | kernel.MS_SLAVE)
        socket.sethostname(host)
        mounts = PrivateMounts()
        mounts.enter_host(_PRIVATE)
        for folder in (str(OWN_FILES), *self._check.folders):
            mounts.add_directory(Path(folder))
        for path, text in {**_RESOLVER, **self._files[host]}.items():
            mounts.mount_file(Path(path), text.encode())
        kernel.set_parent_death_signal(signal.SIGKILL)

    def _read(self, host: str, descriptor: int) -> None:
        data = os.read(descriptor, _READ_SIZE).decode(errors="replace")
        last, _, incomplete = self._logs[host].rpartition("\n")
        if not data:
            self._loop.unwatch(descriptor)
            self.states[host].exit_message = last
            return
        *lines, incomplete = (incomplete + data).split("\n")
        for line in lines:
            if self.states[host].update(line):
                self._changed_s = self._loop.now()
        self._logs[host] = f"{lines[-1] if lines else last}\n{incomplete}"
