"""Write the records of a lab switch or router in a format common to all implementations.

Events are passed in using the types that the protocol state machines produce, even if they come from the
kernel or a daemon. Timestamps are taken from the event loop's clock.
"""

from _mcast.analysis.observations.model import HostDisturbance
from _mcast.engine.common.base import Emit
from _mcast.engine.common.protocol_records import Journal
from _mcast.net.sockets.packet import Tap
from .clock import Clock


class LabJournal(Journal):
    """Writes the records of one lab device, including records of frames that the test host dropped before
    they reached the device.
    """

    __slots__ = ("_clock",)

    def __init__(self, device: str, clock: Clock, emit: Emit) -> None:
        super().__init__(device, emit, clock.scenario)
        self._clock = clock

    def report_drops(self, tap: Tap) -> None:
        """Record the number of frames that a capture socket has dropped since the last call, if any."""
        if lost := tap.drops():
            self.lost(lost)

    def lost(self, count: int) -> None:
        """Record that the test host dropped frames before they reached the lab device."""
        self._emit(HostDisturbance(at_s=self._clock.now(), what="socket", count=count, host=self._device))
