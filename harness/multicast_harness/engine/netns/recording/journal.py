"""Write the records of a lab switch or router in a format common to all implementations.

Events are passed in as protocol effects, whether they come from the harness's state machines, the kernel or a
daemon. Timestamps are those of the event loop.
"""

from __future__ import annotations

from multicast_harness.analysis.observations.model import HostDisturbance
from multicast_harness.engine.common.base import Emit
from multicast_harness.engine.common.protocol_records import Journal
from multicast_harness.engine.netns.recording.clock import Clock
from multicast_harness.net.sockets.packet import Tap


class LabJournal(Journal):
    """The journal of one device, which also records frames that the host dropped before they reached it."""

    __slots__ = ("_clock",)

    def __init__(self, device: str, clock: Clock, emit: Emit) -> None:
        super().__init__(device, emit, clock.scenario)
        self._clock = clock

    def report_drops(self, tap: Tap) -> None:
        """Record how many frames a tap has dropped since the last call, if any."""
        if lost := tap.drops():
            self.lost(lost)

    def lost(self, count: int) -> None:
        """Record that the host dropped frames on their way to the device."""
        self._emit(HostDisturbance(at_s=self._clock.now(), what="socket", count=count, host=self._device))
