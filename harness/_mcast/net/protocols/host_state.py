"""State kept by a host's membership state machine: joined groups, their records, and timers."""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import Enum

from ..wire.membership import Address, ControlFrame, GroupRecord, RecordType
from .effects import Effect, FilterMode, SourceFilter


class TimerPurpose(Enum):
    """The purpose of a host's timer: answering a query, or retransmitting a state-change report.

    Protocol versions 1 and 2 use the same timer for both purposes.
    """

    ANSWER = "answer"
    REPEAT = "repeat"


@dataclass(slots=True, eq=False)
class Timer:
    """Identifies a host's timer for answering a query or retransmitting a report for a group.

    ``group`` is None for the answer to a version 3 general query. The object itself is the key in the timer
    table, because hashing by identity is faster than hashing an address.
    """

    due: TimerPurpose
    group: Address | None


@dataclass(slots=True, eq=False)
class JoinedGroup:
    """A group that a host has joined, with its source filter.

    ``queried`` lists the sources that the pending answer to a query covers, or is empty for all sources.
    ``repeats_left`` counts the remaining retransmissions of a join, and ``spoke_last`` is true if this host
    was the last to report the group. These last two fields apply only to IGMPv1, IGMPv2 and MLDv1.
    """

    group: Address
    wanted: SourceFilter
    answer: Timer
    queried: tuple[Address, ...] = ()
    repeats_left: int = 0
    spoke_last: bool = False
    said: tuple[int, list[Effect]] = (0, [])
    """The protocol version and the send and log actions of the host's last report for the group, cached for
    reuse.
    """

    def current_record(self, queried: tuple[Address, ...] = ()) -> GroupRecord | None:
        """Return the current-state record for the group, or for the queried sources of the group.

        Return None if the host has nothing to report.
        """
        wanted = self.wanted
        includes = wanted.mode is FilterMode.INCLUDE
        if not queried:
            kind = RecordType.IS_IN if includes else RecordType.IS_EX
            return GroupRecord(type=kind, group=self.group, sources=wanted.sources)
        sources = tuple(source for source in queried if (source in wanted.sources) is includes)
        return GroupRecord(type=RecordType.IS_IN, group=self.group, sources=sources) if sources else None


@dataclass(frozen=True, slots=True, eq=False)
class RepeatedQuery:
    """A host's precomputed response to a general query that only starts one report timer.

    ``answer`` is the frame that is sent when the timer expires. The delay is ``extra_s`` plus a random
    fraction of ``response_s``. ``older`` is the querier's protocol version if it is older than the host's
    version, and None otherwise. An older querier counts as present for ``present_s``.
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
    """The remaining retransmissions of a state-change report (RFC 9776 section 5.1)."""

    timer: Timer
    mode_left: int = 0
    sources_left: dict[Address, int] = field(default_factory=dict)

    @property
    def done(self) -> bool:
        """Whether all retransmissions of the state-change report have been sent."""
        return not self.mode_left and not self.sources_left

    def next_records(self, group: Address, wanted: SourceFilter) -> tuple[GroupRecord, ...]:
        """Build the state-change records for a filter, and decrement their retransmission counts."""
        includes = wanted.mode is FilterMode.INCLUDE
        if self.mode_left:
            self.mode_left -= 1
            kind = RecordType.TO_IN if includes else RecordType.TO_EX
            return (GroupRecord(type=kind, group=group, sources=wanted.sources),)
        changed = tuple(self.sources_left)
        for source in changed:
            self.sources_left[source] -= 1
            if not self.sources_left[source]:
                del self.sources_left[source]
        allowed = tuple(source for source in changed if (source in wanted.sources) is includes)
        blocked = tuple(source for source in changed if source not in allowed)
        kinds = ((RecordType.ALLOW, allowed), (RecordType.BLOCK, blocked))
        return tuple(GroupRecord(type=kind, group=group, sources=some) for kind, some in kinds if some)
