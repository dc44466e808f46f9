"""Incremental tracking of the sequence numbers of probe replies and the gaps between them.

The tracker is used both while a probe runs and when its output is parsed. Memory use is bounded: after
``MAX_RUNS`` ranges of consecutive replies, further gaps are not stored and the loss is marked as scattered.
"""

from __future__ import annotations

from bisect import bisect
from itertools import pairwise

from ..model.vlan_ranges import merge_ranges

MAX_RUNS = 1000
"""The maximum number of ranges of consecutive sequence numbers that are stored.

If there are more ranges, the packet loss is classified as scattered.
"""


class SequenceTracker:
    """The sequence numbers of the unicast or multicast replies from one peer."""

    __slots__ = ("_runs", "duplicates", "received", "scattered", "size")

    def __init__(self) -> None:
        self.received = 0
        self.duplicates = 0
        self.size: int | None = None
        self.scattered = False
        self._runs: list[tuple[int, int]] = []

    def record_reply(self, sequence: int, *, duplicate: bool = False, size: int | None = None) -> None:
        """Count a probe reply.

        If the reply arrives out of order, its sequence number is no longer listed as missing.
        """
        if duplicate:
            self.duplicates += 1
            return
        self.received += 1
        self.size = size if size is not None else self.size
        if not self._runs or sequence > self._runs[-1][1] + 1:
            self._append(sequence)
        elif sequence == self._runs[-1][1] + 1:
            self._runs[-1] = (self._runs[-1][0], sequence)
        else:
            self._fill(sequence)

    @property
    def first(self) -> int | None:
        """The lowest sequence number received, or None."""
        return self._runs[0][0] if self._runs else None

    @property
    def last(self) -> int | None:
        """The highest sequence number received, or None."""
        return self._runs[-1][1] if self._runs else None

    @property
    def gaps(self) -> tuple[tuple[int, int], ...]:
        """The ranges of sequence numbers that are missing between the first and the last reply.

        Each range is a (first, last) pair.
        """
        return tuple((before[1] + 1, after[0] - 1) for before, after in pairwise(self._runs))

    def _append(self, sequence: int) -> None:
        if len(self._runs) < MAX_RUNS:
            self._runs.append((sequence, sequence))
        else:
            self.scattered = True
            self._runs[-1] = (self._runs[-1][0], sequence)

    def _fill(self, sequence: int) -> None:
        """Insert a sequence number that arrived out of order."""
        run = (sequence, sequence)
        index = bisect(self._runs, run)
        neighbours = slice(max(index - 1, 0), index + 1)
        self._runs[neighbours] = merge_ranges([*self._runs[neighbours], run])
