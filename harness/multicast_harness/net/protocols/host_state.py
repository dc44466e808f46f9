"""State kept by a host's membership state machine: joined groups, timers and cached responses."""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import Enum

from multicast_harness.net.protocols.effects import Effect, SourceFilter
from multicast_harness.net.wire.membership import Address, ControlFrame


class TimerPurpose(Enum):
    """The purpose of a timer: answering a query or retransmitting a change.

    Versions 1 and 2 use one timer for both.
    """

    ANSWER = "answer"
    REPEAT = "repeat"


@dataclass(slots=True, eq=False)
class Timer:
    """Identifies a pending answer or retransmission for a group.

    ``group`` is None for the answer to a version 3 general query. The object itself is the key in the
    deadline table, because hashing by identity is faster than hashing an address.
    """

    due: TimerPurpose
    group: Address | None


@dataclass(slots=True, eq=False)
class JoinedGroup:
    """A joined group and its source filter.

    ``queried`` lists the sources that the pending answer covers, or is empty for all sources.
    ``repeats_left`` counts the remaining retransmissions of a join, and ``spoke_last`` is true if this host
    was the last to report the group. Both apply only to versions without group records.
    """

    group: Address
    wanted: SourceFilter
    answer: Timer
    queried: tuple[Address, ...] = ()
    repeats_left: int = 0
    spoke_last: bool = False
    said: tuple[int, list[Effect]] = (0, [])
    """The version and effects of the group's last report, cached for reuse."""


@dataclass(frozen=True, slots=True, eq=False)
class RepeatedQuery:
    """A general query whose only effect is to start one timer, and the answer sent when it expires.

    The delay is ``extra_s`` plus a random fraction of ``response_s``. ``older`` is the querier's version if
    that is older than the host's, otherwise None. An older querier counts as present for ``present_s``.
    """

    query: ControlFrame
    timer: Timer
    response_s: float
    extra_s: float
    older: int | None
    present_s: float
    answer: bytes


@dataclass(slots=True)
class PendingChange:
    """The remaining retransmissions of a state change (RFC 9776 section 5.1)."""

    timer: Timer
    mode_left: int = 0
    sources_left: dict[Address, int] = field(default_factory=dict)

    @property
    def done(self) -> bool:
        """Whether all retransmissions have been sent."""
        return not self.mode_left and not self.sources_left
