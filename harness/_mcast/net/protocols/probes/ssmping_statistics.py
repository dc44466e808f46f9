"""The answer statistics of ssmping and asmping, computed in whole microseconds as in the original tools.

The results match ssmping 0.9.1 to the last digit: integer sums, a truncated mean, and the population standard
deviation from an integer square root. The only difference is that this module reports 0 % where ssmping would
print a negative loss or divide by zero requests.
"""

from __future__ import annotations

import math

from _mcast.net.wire.membership import Address
from .cast import AnswerCast
from .program import PeerStatistics

_DUPLICATE_WINDOW = 100
"""The size of the table that detects duplicate answers.

A sequence number is remembered until another number with the same remainder modulo this size arrives.
"""
SECOND_US = 1_000_000


def milliseconds(time_us: int) -> str:
    """Format microseconds as milliseconds with three decimal places."""
    return f"{time_us // 1000}.{time_us % 1000:03d}"


def square_root(number: int) -> int:
    """Return the integer square root as ssmping computes it.

    The result is rounded down, except that it is rounded up if the number is one less than a perfect square.
    """
    root = math.isqrt(number)
    return root + 1 if root > 0 and number == (root + 1) ** 2 - 1 else root


class AnswerStatistics:
    """The statistics for either the unicast or the multicast answers that ssmping receives."""

    def __init__(self) -> None:
        self.received = 0
        self.duplicates = 0
        self.first: int | None = None
        self._recent: dict[int, int] = {}
        self._min_us = 0
        self._max_us = 0
        self._sum_us = 0
        self._squares = 0

    def is_new(self, sequence: int) -> bool:
        """Record an answer's sequence number and return whether that number is new.

        A sequence number that was seen before is counted as a duplicate.
        """
        slot = sequence % _DUPLICATE_WINDOW
        if self._recent.get(slot) == sequence:
            self.duplicates += 1
            return False
        self._recent[slot] = sequence
        return True

    def add(self, sequence: int, trip_us: int) -> None:
        """Count an answer that is not a duplicate."""
        self._min_us = min(self._min_us, trip_us) if self.received else trip_us
        self._max_us = max(self._max_us, trip_us)
        self.first = sequence if self.first is None else min(self.first, sequence)
        self.received += 1
        self._sum_us += trip_us
        self._squares += trip_us * trip_us

    def loss(self, requests: int) -> int:
        """Return the loss as a truncated percentage of ``requests``."""
        return max(0, 100 * (requests - self.received) // requests) if requests > 0 else 0

    def loss_since_first(self, sent: int) -> int:
        """Return the packet loss in percent, counted from the first request that was answered."""
        return self.loss(sent - (self.first or 1) + 1)

    @property
    def _mean_us(self) -> int:
        return self._sum_us // self.received if self.received else 0

    @property
    def _deviation_us(self) -> int:
        if not self.received:
            return 0
        return square_root(self._squares // self.received - self._mean_us**2)

    def rtt_line(self) -> str:
        """Format the output line that shows the round-trip time statistics."""
        times = (self._min_us, self._mean_us, self._max_us, self._deviation_us)
        return f"   rtt min/avg/max/std-dev = {'/'.join(milliseconds(time) for time in times)} ms"

    def statistics(self, peer: Address, cast: AnswerCast, sent: int) -> PeerStatistics:
        """Return the statistics as a ``PeerStatistics`` event."""
        some = self.received > 0
        return PeerStatistics(
            peer=peer,
            cast=cast,
            sent=sent,
            received=self.received,
            duplicates=self.duplicates,
            first=self.first,
            least_s=self._min_us / SECOND_US if some else None,
            mean_s=self._mean_us / SECOND_US if some else None,
            most_s=self._max_us / SECOND_US if some else None,
            deviation_s=self._deviation_us / SECOND_US if some else None,
        )
