"""Run a persistent lab in a dedicated User Mode Linux kernel that uses real time.

From the clients' point of view, this process is the lab daemon. The process owns the lab's socket address,
and forwards each connection over a serial line into the guest kernel. When the lab exits, this process and
the guest kernel exit too.
"""

import os
import pickle
import socket
from contextlib import closing, suppress
from dataclasses import replace
from pathlib import Path

from _mcast.analysis.observations.boots import BootError
from _mcast.analysis.observations.model import Phase
from _mcast.errors import HarnessError, HostError, LabError
from _mcast.plan.types.model import Plan
from ..common.base import Emit, Options, PersistentLabSettings
from ..control import addresses
from ..control.multiplexer import Multiplexer
from ..netns.network.limits import refusals
from . import memory
from .cpu_affinity import pinned_to_one_cpu
from .guest_kernel import GuestKernel

_NICE = -10
"""The nice value of a guest kernel that hosts a persistent lab.

The kernel gets a higher priority because it is interactive and must keep up with real time.
"""
_BACKLOG = 16
_POLL_INTERVAL_S = 1.0
HOLD = "hold"


def limit_speed(plan: Plan, keep: PersistentLabSettings) -> Plan:
    """Return the plan with its speed reduced, if necessary, so that a persistent lab can keep up in real
    time.

    If the lab does not run its scenario (``at_rest``), the user chose the speed explicitly, so an excessive
    speed raises HostError instead.
    """
    while plan.speed > 1 and (problems := refusals(plan)):
        if keep.scenario.at_rest:
            raise HostError(
                f"cannot run a persistent lab at speed {plan.speed:g}: {problems[0]}", "use a lower --speed"
            )
        plan = replace(plan, speed=max(1.0, plan.speed / 2))
    return plan


def hold(kernel: Path, plan: Plan, keep: PersistentLabSettings, emit: Emit, options: Options) -> None:
    """Build a persistent lab and keep it running until a user shuts it down.

    The scenario is run first, unless ``at_rest`` is set. The lab's phases are passed to ``emit``. Raises
    KeyboardInterrupt on a normal shutdown, re-raises any error from the lab, and raises LabError if the
    kernel fails.
    """
    with suppress(OSError):  # not permitted for unprivileged users
        os.setpriority(os.PRIO_PROCESS, 0, _NICE)
    here, there = socket.socketpair()
    options = Options(
        folder=Path(), hold=True, images=options.images, allow_host_control=options.allow_host_control
    )
    wanted = pickle.dumps((plan, keep.scenario, keep.name, Path.cwd(), options))
    with (
        closing(here),
        closing(
            GuestKernel(kernel, line=there.fileno(), wanted=wanted, memory_mb=memory.limit_mb(plan))
        ) as machine,
        pinned_to_one_cpu(machine.pid),
    ):
        there.close()
        here.setblocking(False)
        holder = _HostEndpoint(here, keep, emit)
        while True:
            try:
                holder.turn()
            except LabError as error:
                machine.check_memory()
                if holder.error is not None:
                    raise holder.error from error
                raise machine.crash_error() from error
            if not machine.is_alive():
                machine.check_memory()
                raise machine.crash_error()


class _HostEndpoint:
    """The host's end of the serial line that connects to the guest kernel of a persistent lab."""

    def __init__(self, line: socket.socket, keep: PersistentLabSettings, emit: Emit) -> None:
        self._keep = keep
        self._emit = emit
        self._is_open = False
        self.error: HarnessError | None = None
        self._junction = Multiplexer(line.fileno(), noted=self._handle_note)

    def turn(self) -> None:
        """Run one iteration of the event loop."""
        address = self._keep.address
        self._junction.turn({address.fileno(): self._accept} if self._is_open else {}, _POLL_INTERVAL_S)

    def _accept(self) -> None:
        try:
            sock, _ = self._keep.address.accept()
        except OSError:  # the client has already disconnected
            return
        if addresses.is_same_user(sock):
            self._junction.connect(sock)
        else:
            sock.close()

    def _handle_note(self, note: bytes) -> None:
        """Handle a status message from the lab: a phase, an error, or an empty message when the lab has
        exited.
        """
        if not note:
            if self.error is not None:
                raise self.error
            raise KeyboardInterrupt
        message = pickle.loads(note)  # noqa: S301  from a kernel that we started
        if isinstance(message, HarnessError):
            self.error = message
        elif isinstance(message, Phase) and message.name == HOLD:
            self._keep.address.setblocking(False)
            self._keep.address.listen(_BACKLOG)
            self._is_open = True
            self._emit(replace(message, detail=""))  # its nsenter commands only work in the guest
        elif isinstance(message, Phase | BootError):
            self._emit(message)
