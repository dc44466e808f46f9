"""Serve ``mcast exec`` and the other commands in a lab that is reachable only through a test's requests.

A kernel in virtual time has no serial line, so ``Relay`` requests carry the multiplexed connections instead.
"""

import gc
import os
import signal
import socket
import traceback
from contextlib import suppress
from functools import partial
from typing import NoReturn

from _mcast.engine.child_process import close_all_but
from _mcast.engine.common.guest import is_guest_kernel
from _mcast.engine.control.multiplexer import Multiplexer
from _mcast.engine.control.sessions import fork_session
from _mcast.errors import LabError
from _mcast.net.sockets.loop import Loop
from _mcast.net.sockets.system_calls import set_parent_death_signal

_READ_SIZE = 1 << 20
_MIN_STEP_S = 0.001
"""The time for which the lab runs at least. In virtual time, the sessions run only while the lab sleeps."""


class CommandRelay:
    """The lab's end of the line, and the process that starts a session for each connection on that line."""

    def __init__(self, lab: str, loop: Loop) -> None:
        self._loop = loop
        self._has_ended = False
        self._line, theirs = socket.socketpair()
        with theirs:
            self._process = os.fork()
            if not self._process:
                _serve(theirs, lab)

    def relay(self, data: bytes, duration_s: float) -> bytes | None:
        """Deliver bytes, run the lab, and return what the sessions have sent.

        Return None if a command has ended the lab.
        """
        self._line.sendall(data)
        self._loop.run_until(self._loop.now() + max(duration_s, _MIN_STEP_S))
        if self._has_ended:
            return None
        with suppress(BlockingIOError):
            return self._line.recv(_READ_SIZE, socket.MSG_DONTWAIT)
        return b""

    def end(self) -> None:
        """Report in the next result that a command has ended the lab."""
        self._has_ended = True

    def close(self) -> None:
        """End the process. Its sessions end their programs when their connections close."""
        self._line.close()
        os.kill(self._process, signal.SIGKILL)
        os.waitpid(self._process, 0)


def _serve(line: socket.socket, lab: str) -> NoReturn:
    try:
        set_parent_death_signal(signal.SIGKILL)
        gc.disable()  # finalisers of inherited objects must not close reused descriptors
        signal.set_wakeup_fd(-1)
        close_all_but(line.fileno())
        signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # let the kernel reap the sessions
        if not is_guest_kernel():  # a user's shell must not inherit the lab's priority
            os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
        line.setblocking(False)
        multiplexer = Multiplexer(line.fileno(), opened=partial(fork_session, lab))
        with suppress(LabError):  # the lab has closed the line
            while True:
                multiplexer.turn({}, None)
    except BaseException:  # noqa: BLE001  the process exits here regardless
        traceback.print_exc()
    finally:
        os._exit(0)
