"""The per-peer state of omping: the session and the answer statistics.

As in omping, duplicates are detected from the most recent sequence numbers, separately for unicast and
multicast answers.
"""

from __future__ import annotations

import math
from array import array
from enum import Enum

from .cast import AnswerCast
from .omping_config import OmpingConfig, Peer
from .program import Endpoint, PeerStatistics

ALLOWANCE_BYTES = 256
"""The number of bytes by which omping's unicast traffic to a configured peer may exceed the traffic from that
peer.

The limit prevents traffic amplification.
"""


class Stage(Enum):
    """The state of a peer: waiting for a session, being queried, or no longer being queried."""

    INITIAL = "initial"
    ASKING = "asking"
    STOPPED = "stopped"


class AnswerCounters:
    """The statistics for the unicast, multicast or broadcast answers from one peer.

    ``first`` is the first sequence number received. Duplicate detection is disabled if ``remembered`` is 0.
    """

    __slots__ = ("_remembered", "_seen", "duplicates", "first", "received", "trips")

    def __init__(self, remembered: int) -> None:
        self.received = 0
        self.duplicates = 0
        self.first: int | None = None
        self.trips = RoundTrips()
        self._remembered = remembered
        self._seen = array("I")

    def count(self, sequence: int, trip_s: float | None) -> bool:
        """Count an answer and return whether it is a duplicate. Duplicates are counted separately."""
        if self._remembered and self._was_seen(sequence):
            self.duplicates += 1
            return True
        if self.first is None:
            self.first = sequence
        self.received += 1
        if trip_s is not None:
            self.trips.add(trip_s)
        return False

    def _was_seen(self, sequence: int) -> bool:
        at = sequence % self._remembered
        if at >= len(self._seen):
            self._seen.extend(bytes(at + 1 - len(self._seen)))
        was_seen = self._seen[at] == sequence
        self._seen[at] = sequence
        return was_seen


class Remote:
    """The state that omping keeps for one peer.

    The state covers both the queries sent to the peer (the attributes from ``stage`` to ``info``) and the
    queries received from the peer (the remaining attributes).
    """

    __slots__ = (
        "address",
        "arrives_ms",
        "asked_at_s",
        "client_id",
        "credit_bytes",
        "due_s",
        "greets_at_s",
        "info",
        "last_init_s",
        "name",
        "number",
        "own_session",
        "sent",
        "sequence",
        "session",
        "stage",
        "tallies",
        "to",
    )

    def __init__(
        self, number: int, peer: Peer, config: OmpingConfig, *, casts: tuple[AnswerCast, ...]
    ) -> None:
        self.number = number
        self.name = peer.name
        self.address = peer.address
        self.to = Endpoint(address=peer.address, port=config.port)
        self.stage = Stage.INITIAL
        self.client_id = b""
        self.session: bytes | None = None
        self.sequence = 0
        self.sent = 0
        self.greets_at_s = -math.inf
        self.asked_at_s = -math.inf
        self.due_s = math.inf
        self.tallies = {cast: AnswerCounters(config.duplicate_window) for cast in casts}
        self.info: bytes | None = None
        # State for the queries that the peer sends.
        self.own_session: bytes | None = None
        self.last_init_s = -math.inf
        self.arrives_ms = -math.inf
        self.credit_bytes = ALLOWANCE_BYTES

    def spend(self, size: int) -> bool:
        """Deduct the size of a unicast message from the number of bytes that may be sent to the peer.

        Return False if the remaining allowance is too small.
        """
        if size > self.credit_bytes:
            return False
        self.credit_bytes -= size
        return True

    def statistics(self) -> tuple[PeerStatistics, ...]:
        """Return the peer's statistics, separately for unicast answers and for multicast or broadcast
        answers.
        """
        return tuple(self._figures(cast, tally) for cast, tally in self.tallies.items())

    def _figures(self, cast: AnswerCast, tally: AnswerCounters) -> PeerStatistics:
        trips = tally.trips
        return PeerStatistics(
            peer=self.address,
            cast=cast,
            sent=self.sent,
            received=tally.received,
            duplicates=tally.duplicates,
            first=tally.first,
            least_s=trips.least_s if trips.count else None,
            mean_s=trips.mean_s if trips.count else None,
            most_s=trips.most_s if trips.count else None,
            deviation_s=trips.deviation_s() if trips.count else None,
        )


# Running minimum, mean, maximum and deviation of round-trip times, in constant space (Welford's method).


class RoundTrips:
    """Accumulates round-trip times in seconds."""

    __slots__ = ("_squares", "count", "least_s", "mean_s", "most_s")

    def __init__(self) -> None:
        self.count = 0
        self.least_s = math.inf
        self.most_s = -math.inf
        self.mean_s = 0.0
        self._squares = 0.0

    def add(self, time_s: float) -> None:
        """Add a round-trip time, in seconds, to the statistics."""
        self.count += 1
        off_s = time_s - self.mean_s
        self.mean_s += off_s / self.count
        self._squares += off_s * (time_s - self.mean_s)
        self.least_s = min(self.least_s, time_s)
        self.most_s = max(self.most_s, time_s)

    def deviation_s(self) -> float:
        """Return the sample standard deviation (divisor n - 1), or 0 if there are too few samples."""
        return math.sqrt(self._squares / (self.count - 1)) if self.count > 1 else 0.0
