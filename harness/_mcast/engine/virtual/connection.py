"""The connection from a test to a lab in virtual time. The guest kernel runs only during a request."""

from contextlib import ExitStack
from pathlib import Path

from _mcast.errors import LabError
from _mcast.plan.types.model import Plan
from ..common.base import Emit, Options
from ..common.programs import Finish, Reply, Request
from . import idle_kernels, memory
from .mailbox import Mailbox
from .running_job import submit


class GuestConnection:
    """Runs one lab in an idle guest kernel, which is booted if necessary.

    The kernel is reused only if the lab shuts down cleanly.
    """

    def __init__(self, kernel: Path, plan: Plan, options: Options, emit: Emit) -> None:
        self._idle = idle_kernels.ensure_one(kernel, memory.limit_mb(plan), has_ovs=bool(plan.booted_nodes))
        self._machine = self._idle.pop()
        self._is_waiting = False
        self._is_reusable = True
        with ExitStack() as stack:
            stack.callback(self._release)
            self._lock = stack.enter_context(ExitStack())
            self._lock.enter_context(self._machine.taken())
            self._machine.suspend()
            self._job = submit(self._machine, plan, options, emit)
            self._mailbox = Mailbox(self._job.folder)
            self._mailbox.create()
            self._stack = stack.pop_all()

    def exchange(self, request: Request | None) -> Reply:
        """Send a request, and run the kernel until the reply arrives."""
        self._is_waiting = False
        if request is not None:
            self._mailbox.send_request(request)
        reply = self._job.wait(self._mailbox.take_reply)
        if reply is None:
            raise LabError("the lab ended unexpectedly")
        self._is_waiting = True
        return reply

    def close(self) -> None:
        """Tear the lab down. If it is not waiting for a request, kill its kernel."""
        with self._stack:
            if self._is_waiting and self._is_reusable:
                self._is_waiting = False
                self._mailbox.send_request(Finish())
                self._job.wait(lambda: None)
                self._idle.append(self._machine)

    def prepare_handover(self) -> tuple[int, ...]:
        """Return the descriptors with which a fork can control the lab. The kernel is never reused."""
        self._lock.close()  # this suspends the kernel, which must not happen once the fork uses it
        self._is_reusable = False
        return (self._machine.guard_descriptor,)

    def disown(self) -> None:
        """Leave the kernel to a fork of this process."""
        self._stack.pop_all()
        self._is_waiting = False
        self._machine.disown()

    def _release(self) -> None:
        if self._machine not in self._idle:
            self._machine.close()
