"""Run a built-in probe program on a lab host, with its sockets in the host's namespace.

If the sockets cannot be opened, the program prints the reason and exits with status 1, like the original
tool. This is recorded as a result and is not a lab failure.
"""

from _mcast.engine.common.host_programs import FAILED, INTERRUPTS, KILLED, ScheduledProgram
from _mcast.engine.common.paused_program import with_pauses
from _mcast.engine.common.probe_records import HostToolRecorder
from _mcast.net.protocols.probes.program import OutputLine, ProbeExited
from _mcast.net.sockets.driver import Driver
from _mcast.net.sockets.groups import InterfaceSelector
from _mcast.net.sockets.packet import grow_buffer
from _mcast.net.wire.membership import Address
from ..lab_part import LabContext, LabPart
from ..linux.interfaces import bring_up_loopback
from ..linux.sockets import overflows
from ..network.devices import Devices

_OVERFLOW_CHECK_PERIOD = 10
"""The number of checks for dropped datagrams between two reads of the namespace's UDP buffer overflow
counter.

Reading the counter requires file access, so most checks skip the counter.
"""


class BuiltinProbe(LabPart):
    """Runs one built-in probe program on a lab host.

    Control the program with ``open``, ``start`` and ``interrupt``. ``close`` is safe to call in any state.
    """

    def __init__(
        self,
        lab: LabContext,
        hosted: ScheduledProgram,
        address: Address,
        account: HostToolRecorder,
        devices: Devices,
    ) -> None:
        super().__init__(lab)
        self._hosted = hosted
        self._account = account
        self._devices = devices
        self._address = address
        self._driver: Driver | None = None
        self._reported = 0
        self._dropped = 0
        self._asked = 0
        self._is_settled = False
        self._has_failed = False

    @property
    def has_ended(self) -> bool:
        """Whether the program has exited."""
        return self._has_failed or (self._driver is not None and self._driver.ended is not None)

    def open(self) -> None:
        """Open the sockets, so that datagrams from peers are not rejected before the program starts."""
        with self._devices.enter_host(self._hosted.host):
            bring_up_loopback()
            via = InterfaceSelector(
                index=self._devices.interface_index(self._hosted.host), address=self._address
            )
            try:
                self._driver = Driver(
                    with_pauses(self._hosted), self._loop, self._account, via=via, clock=self._clock
                )
            except OSError as error:
                self._fail(error, "Can't open sockets")
                return
        for sock in (self._driver.sockets.own, self._driver.sockets.group):
            if sock is not None:
                grow_buffer(sock)

    def start(self) -> None:
        """Start the probe program if its sockets are open.

        The program exits with an error if it cannot join its multicast group.
        """
        if self._driver is None:
            return
        try:
            self._driver.start()
        except OSError as error:
            self._driver.close()
            self._driver = None
            self._fail(error, "Can't join multicast group")

    def interrupt(self) -> None:
        """Interrupt the program as Ctrl-C would, if it is running."""
        if self._driver is not None and not self.has_ended:
            self._driver.interrupt()

    def kill(self) -> None:
        """End the program without letting it send or print anything."""
        if self._driver is not None and not self.has_ended:
            self._driver.close()
            self._driver, self._has_failed = None, True
            self._account(ProbeExited(status=KILLED), self._clock.now())

    def end(self) -> None:
        """Force the probe program to exit by interrupting it repeatedly.

        After a single interrupt, the program may still be notifying its peers.
        """
        for _ in range(INTERRUPTS):
            self.interrupt()

    def newly_dropped(self) -> int:
        """Return the number of datagrams dropped since the last call because the program did not read them in
        time.
        """
        if self._driver is None:
            return 0
        sockets = self._driver.sockets
        dropped = sockets.dropped()
        is_due = dropped > self._dropped
        self._dropped = dropped
        if sockets.is_filtered and not self._is_settled:
            self._asked += 1
            self._is_settled = self.has_ended
            is_due = is_due or self._is_settled or self._asked % _OVERFLOW_CHECK_PERIOD == 0
        if not is_due:
            return 0
        # The sockets also count invalid checksums as drops, so only the namespace's counter is conclusive.
        with self._devices.enter_host(self._hosted.host):
            total = overflows() if sockets.is_filtered else min(dropped, overflows())
        before, self._reported = self._reported, total
        return total - before

    def close(self) -> None:
        """Close the sockets without notifying the program."""
        if self._driver is not None:
            self._driver.close()

    def _fail(self, error: OSError, message: str) -> None:
        at_s, self._has_failed = self._clock.now(), True
        self._account(OutputLine(text=f"{message}: {error.strerror}", error=True), at_s)
        self._account(ProbeExited(status=FAILED), at_s)
