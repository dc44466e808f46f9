"""The plan, the event loop, the clock and the destination of records that the parts of a lab share."""

from dataclasses import dataclass

from _mcast.net.sockets.loop import Loop
from _mcast.plan.types.model import Plan
from ..common.base import Emit
from .recording.clock import Clock


@dataclass(frozen=True, slots=True)
class LabContext:
    """The objects that a lab passes to each of its parts."""

    plan: Plan
    loop: Loop
    clock: Clock
    emit: Emit


class LabPart:
    """The base class for a part of a lab that follows the plan, and reports what it observes."""

    def __init__(self, lab: LabContext) -> None:
        self._lab = lab
        self._plan, self._loop, self._clock, self._emit = lab.plan, lab.loop, lab.clock, lab.emit
