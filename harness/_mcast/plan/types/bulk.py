"""Bulk TCP and UDP flows, which load the rate-limited links of a lab."""

import math
from dataclasses import dataclass

from _mcast.scenario.source.duration import text as seconds
from .impairment import format_bandwidth

PACKET_BYTES = 1500
"""The maximum size of the IP packets of a bulk flow."""
FRAME_BITS = (PACKET_BYTES + 14) * 8
MAX_BULK_FRAMES_PER_S = 500
"""The number of full-size frames per second above which a bulk flow is scaled down."""


@dataclass(frozen=True, slots=True, kw_only=True)
class BulkPhase:
    """The rate at which a bulk flow offers data from ``at_s`` on, including all headers."""

    at_s: float
    rate_bit_s: float

    @property
    def scale(self) -> int:
        """The number of frames that each frame in the lab represents."""
        return math.ceil(self.rate_bit_s / FRAME_BITS / MAX_BULK_FRAMES_PER_S)

    @property
    def frames_per_s(self) -> float:
        """The number of full-size frames per second that the lab offers."""
        return self.rate_bit_s / FRAME_BITS / self.scale


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanBulk:
    """A bulk flow from the node ``sender`` to the IPv4 address of the interface ``receiver``.

    The first of the ``phases`` begins when the flow starts. A new phase begins whenever a timeline step
    changes the rate of the flow's path.
    """

    name: str
    is_tcp: bool
    sender: str
    receiver: str
    port: int
    phases: tuple[BulkPhase, ...]
    stop_s: float

    @property
    def start_s(self) -> float:
        """The time at which the flow starts."""
        return self.phases[0].at_s

    @property
    def description(self) -> str:
        """The protocol and the ends of the flow, e.g. ``TCP from n1 to nas``."""
        return f"{'TCP' if self.is_tcp else 'UDP'} from {self.sender} to {self.receiver}"

    def __str__(self) -> str:
        phases = ", ".join(
            f"up to {format_bandwidth(phase.rate_bit_s)} from {seconds(phase.at_s)}" for phase in self.phases
        )
        return (
            f"{self.name}: bulk {self.description} port {self.port}, {phases}, until {seconds(self.stop_s)}"
        )
