"""Run a probe tool's ``ProbeProgram`` in virtual time on the model's sockets.

This driver has the same interface as the driver for real sockets. It passes datagrams and timer expiries to
the program, and performs the actions that the program requests in order. The driver makes no protocol
decisions.
"""

from collections.abc import Iterable

from _mcast.net.protocols.probes.program import (
    Effect,
    Event,
    IncomingDatagram,
    JoinRequest,
    LeaveRequest,
    ProbeExited,
    ProbeProgram,
    Transmit,
)
from _mcast.net.sockets.driver import Listener
from .event_queue import Alarm, EventQueue
from .udp import Udp


class ProgramClock:
    """The monotonic clock that simulated programs read, which shows scenario time and follows the event
    queue.

    A deadline counts as reached even if the conversion between scenario time and the event queue's time
    causes a rounding error.
    """

    __slots__ = ("_events", "_now_s", "_seen_s", "recorded_s", "zero_s")

    def __init__(self, events: EventQueue, zero_s: float) -> None:
        self._events = events
        self.zero_s = zero_s
        self._seen_s = zero_s
        self._now_s = 0.0
        self.recorded_s = 0.0
        """The current scenario time, rounded to microseconds for use in run records.

        The ``now`` method updates this value.
        """

    def now(self) -> float:
        """Return the current time."""
        if self._events.now != self._seen_s:
            self._seen_s = self._events.now
            self._advance_to(self._seen_s - self.zero_s)
        return self._now_s

    def is_due(self, due_s: float) -> bool:
        """Return whether a deadline has been reached."""
        if self.now() < due_s <= self._events.now - self.zero_s + 1e-9:
            self._advance_to(due_s)
        return due_s <= self._now_s

    def _advance_to(self, now_s: float) -> None:
        if now_s > self._now_s:
            self._now_s = now_s
            self.recorded_s = round(now_s, 6)


class ProgramDriver:
    """Runs one program on a host from ``start`` until it exits or ``close`` is called.

    ``ended`` is the exit status once the program has exited. The constructor opens the sockets and raises
    OSError in the same cases as the kernel.
    """

    __slots__ = (
        "_alarm",
        "_due_s",
        "_listener",
        "_next_deadline",
        "_program",
        "_send",
        "_sockets",
        "_times",
        "ended",
        "group_beginning",
    )

    def __init__(
        self,
        program: ProbeProgram,
        host: str,
        udp: Udp,
        events: EventQueue,
        times: ProgramClock,
        listener: Listener,
    ) -> None:
        self.ended: int | None = None
        self._program = program
        self._next_deadline = program.next_deadline
        self._times = times
        self._listener = listener
        self._due_s: float | None = None
        self._alarm = Alarm(events, self._on_alarm)
        self._sockets = udp.open(host, program.sockets, self)
        self._send = self._sockets.send
        self.group_beginning = program.sockets.group_beginning

    # --- control interface --------------------------------------------------------------------------------

    def start(self) -> None:
        """Start the program."""
        self._carry_out(self._program.start(self._times.now(), self._sockets.port))

    def interrupt(self) -> None:
        """Interrupt the program, as SIGINT would."""
        self._carry_out(self._program.interrupt(self._times.now()))

    def close(self) -> None:
        """Close the sockets without notifying a running program. Safe to call more than once."""
        self._sockets.close()

    @property
    def is_running(self) -> bool:
        """Whether the program has neither exited nor been killed."""
        return self._sockets.is_open

    def record(self, event: Event, at_s: float) -> None:
        """Record an event from a period that the model has skipped."""
        self._listener(event, at_s)

    def reschedule(self) -> None:
        """Read the program's next deadline again, after the program was suspended or resumed."""
        self._carry_out(())

    # --- callbacks from the model -------------------------------------------------------------------------

    def receive(self, datagram: IncomingDatagram) -> None:
        """Pass a received datagram to the program, unless the sockets are closed."""
        if self._sockets.is_open:
            self._carry_out(self._program.receive(datagram, self._times.now()))

    def refused(self, error: int) -> None:
        """Notify the program of a socket error that an earlier datagram caused."""
        if self._sockets.is_open:
            self._carry_out(self._program.refused(error, self._times.now()))

    def _on_alarm(self) -> None:
        if not self._sockets.is_open or self._due_s is None:
            return
        if self._times.is_due(self._due_s):
            self._due_s = None
            self._carry_out(self._program.tick(self._times.now()))
        else:
            self._alarm.set(self._times.zero_s + self._due_s)

    def _carry_out(self, effects: Iterable[Effect]) -> None:
        times = self._times
        for effect in effects:
            match effect:
                case Transmit():
                    error = self._send(effect.payload, effect.to, effect.socket)
                    if error:
                        if effect.on_error is not None:
                            effect.on_error(error)
                        self._carry_out(self._program.refused(error, times.now()))
                    continue
                case JoinRequest() | LeaveRequest():
                    self._sockets.change_membership(effect)
                case ProbeExited():
                    self.ended = effect.status
                    self.close()
            self._listener(effect, times.recorded_s)
        if self._sockets.is_open:
            due_s = self._next_deadline()
            if due_s != self._due_s:
                self._due_s = due_s
                if due_s is not None:
                    self._alarm.set(times.zero_s + due_s)
