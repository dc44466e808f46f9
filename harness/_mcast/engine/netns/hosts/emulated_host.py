"""A host whose IGMP and MLD are handled by the harness's state machines instead of the kernel.

The node still runs a real Linux network stack, and its sockets join groups so that the kernel accepts the
data. A rule on the netdev egress hook drops the kernel's own membership reports. The state machines send
through a packet socket whose frames are marked and exempt from this rule. The mark is needed because
PACKET_QDISC_BYPASS does not bypass the hook (measured on Linux 6.18).

Each state machine receives the frames that arrive on the interface and runs with scaled timers. For each
group, it uses the combined source filter of the node's streams.
"""

import errno
import random
import socket
from collections import deque
from collections.abc import Iterable

from _mcast.errors import LabError
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import Effect, Send, SourceFilter
from _mcast.net.protocols.host import MembershipHost
from _mcast.net.protocols.interface_state import InterfaceFilters
from _mcast.net.sockets.bpf import CONTROL_FRAMES
from _mcast.net.sockets.loop import Alarm, Loop
from _mcast.net.sockets.packet import Tap
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import PlanHost
from ..recording.clock import Clock
from .kernel_report_filter import OWN_MARK, mute_kernel

_LINK_LIMIT_S, _LINK_POLL_S = 0.5, 0.001
"""The timeout and the retry interval, in seconds, for sending frames while a link is coming up.

On Linux 6.18, a link takes a few milliseconds to come up.
"""

_NOT_SENT = (errno.ENETDOWN, errno.ENOBUFS)
"""The errors that a sender gets if its port is down or its link drops the frame."""


class EmulatedHost:
    """Drives the IGMP and MLD state machines of one emulated host.

    The object must be created inside the host's network namespace, before any group is joined.
    """

    def __init__(self, host: PlanHost, loop: Loop, clock: Clock, seed: int) -> None:
        if not host.emulated:
            msg = f"{host.name} is not emulated"
            raise LabError(msg)
        self._loop = loop
        self._interface = host.interface
        chance = random.Random(f"{seed} {host.name}")  # noqa: S311  reproducible report delays
        self._machines = {
            dialect: MembershipHost(config.scaled(clock.speed), chance, port=host.interface)
            for dialect, config in host.emulated.items()
        }
        self._wants = InterfaceFilters()
        self._alarm = Alarm(loop, self._tick)
        self._patient_until_s = 0.0
        self._waiting: deque[bytes] = deque()
        self.open()

    def open(self) -> None:
        """Block the kernel's reports and open the packet socket, in the current thread's namespace."""
        mute_kernel(self._interface, tuple(self._machines))
        self._tap = Tap(self._interface, CONTROL_FRAMES)
        self._tap.socket.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, OWN_MARK)
        self._loop.watch(self._tap.fileno(), self._read)

    def want(self, number: int, group: Address, wanted: SourceFilter | None) -> None:
        """Set a group's source filter for the stream or tool with the given number.

        A filter of None leaves the group.
        """
        together = self._wants.change(group, number, wanted)
        self._carry_out(self._machines[Dialect.of(group)].join(group, self._loop.now(), together))

    def rejoin(self) -> None:
        """Send reports for all memberships after the interface has gone down and come back up.

        The kernel signals the carrier before the link can transmit, so frames that the kernel rejects are
        sent again.
        """
        self._patient_until_s = self._loop.now() + _LINK_LIMIT_S
        for machine in self._machines.values():
            self._carry_out(machine.rejoin(self._loop.now()))

    def report_again(self) -> None:
        """Report the current state of all memberships immediately."""
        for machine in self._machines.values():
            self._carry_out(machine.report_again())

    def _read(self) -> None:
        for frame in self._tap.frames():
            for machine in self._machines.values():
                self._carry_out(machine.tick(frame.at_s))
                self._carry_out(machine.receive(frame.data, frame.at_s))

    def _tick(self, due_s: float) -> None:
        for machine in self._machines.values():
            self._carry_out(machine.tick(due_s))

    def _carry_out(self, effects: Iterable[Effect]) -> None:
        for effect in effects:
            if isinstance(effect, Send):
                self._send(effect.frame)
        for machine in self._machines.values():
            self._alarm.set(machine.next_deadline())

    def _send(self, frame: bytes) -> None:
        """Send a frame after any frames that are already queued.

        If the port is down or a loss rule blocks the port, the frame is dropped without an error.
        """
        self._waiting.append(frame)
        if len(self._waiting) == 1:
            self._send_waiting()

    def _send_waiting(self) -> None:
        """Send the pending frames in order, retrying while the link is still coming up."""
        while self._waiting:
            try:
                self._tap.socket.sendto(self._waiting[0], (self._interface, 0))
            except OSError as error:
                if error.errno not in _NOT_SENT:
                    raise
                now = self._loop.now()
                if error.errno == errno.ENETDOWN and now < self._patient_until_s:
                    self._loop.call_at(now + _LINK_POLL_S, self._send_waiting)
                    return
            self._waiting.popleft()

    def close(self) -> None:
        """Close the host's packet socket."""
        self._loop.unwatch_and_close(self._tap)
