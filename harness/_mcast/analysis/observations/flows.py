"""The copies, the one-way delays and the order of the datagrams that hosts have received from one sender."""

from array import array
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from itertools import compress, cycle, repeat

from .model import Arrived
from .spans import Spans

_MAX_COUNT = 255
_INCREMENT = bytes(min(number + 1, _MAX_COUNT) for number in range(_MAX_COUNT + 1))
"""A ``bytes.translate`` table that adds 1 to each datagram's delivery count, up to a maximum of 255."""


@dataclass(slots=True)
class Flow:
    """The delivery results for one sender's datagrams of one stream.

    ``heard[receiver][n]`` counts how often the receiver's socket got datagram n, saturating at 255.
    ``flooded[host][n]`` counts how often it reached the interface of a host that had not joined. ``refused``
    lists the ranges of datagrams that the kernel rejected, each with its error.
    """

    count: int
    heard: dict[str, bytearray] = field(default_factory=dict)
    flooded: dict[str, bytearray] = field(default_factory=dict)
    sent: Spans = ()
    refused: tuple[tuple[int, int, str], ...] = ()
    overflow: dict[str, Counter[int]] = field(default_factory=dict)
    """The copies of each datagram at each host that exceed the limit of 255."""
    is_timed: bool = field(default=False, compare=False)
    """Whether the run has recorded the delays."""
    delays_us: dict[str, array[int]] = field(default_factory=dict, compare=False, repr=False)
    """The delay of each datagram's first copy, or 0 if none has arrived. Hosts without any delay are omitted.

    If a host has also received a copy without being a member, the copy at its socket counts.
    """
    reordered: dict[str, list[int]] = field(default_factory=dict, compare=False)
    """The datagrams whose first copy arrived after a later datagram, keyed by host."""

    def delays(self, host: str, row: bytes | bytearray, start: int, end: int) -> Iterable[int]:
        """Return a host's delays for the datagrams in [start, end) that have a copy in ``row``."""
        missing = row.count(0, start, end)
        if host not in self.delays_us:
            return repeat(0, end - start - missing)
        delays = memoryview(self.delays_us[host])[start:end]
        return compress(delays, memoryview(row)[start:end]) if missing else delays

    def add(self, record: Arrived) -> None:
        """Count the copies of a record, and store the delays and the order of the first copies."""
        if record.delays_us:
            self.is_timed = True
        if record.count > 1:
            self._add_series(record)
            return
        sequence, delays_us = record.sequence, record.delays_us or (0,)
        for host in record.reordered:
            if not (_has_copy(self.heard, host, sequence) or _has_copy(self.flooded, host, sequence)):
                self.reordered.setdefault(host, []).append(sequence)
        self._add_copies(self.heard, record.hosts, sequence, delays_us)
        if record.flooded:
            self._add_flooded(record.flooded, sequence, delays_us[len(record.hosts) :] or delays_us)

    def _add_flooded(self, hosts: tuple[str, ...], sequence: int, delays_us: tuple[int, ...]) -> None:
        if not self.heard.keys().isdisjoint(hosts):
            delays_us = tuple(
                0 if _has_copy(self.heard, host, sequence) else delay_us
                for host, delay_us in zip(hosts, cycle(delays_us))
            )
        self._add_copies(self.flooded, hosts, sequence, delays_us)

    def _add_series(self, record: Arrived) -> None:
        start, end = record.sequence, record.sequence + record.count
        if any(record.delays_us):
            for sequence in range(start, end):
                self.add(replace(record, sequence=sequence, count=1))
            return
        for rows, hosts in ((self.heard, record.hosts), (self.flooded, record.flooded)):
            for host in hosts:
                if host not in rows:
                    rows[host] = bytearray(self.count)
                rows[host][start:end] = rows[host][start:end].translate(_INCREMENT)

    def _add_copies(
        self, rows: dict[str, bytearray], hosts: tuple[str, ...], sequence: int, delays_us: tuple[int, ...]
    ) -> None:
        """Add one copy of a datagram for each host. This loop takes most of the time of an evaluation."""
        stored = self.delays_us
        index, step = 0, 1 if len(delays_us) > 1 else 0
        for host in hosts:
            delay_us = delays_us[index]
            index += step
            try:
                row = rows[host]
            except KeyError:
                row = rows[host] = bytearray(self.count)
            if not row[sequence]:
                row[sequence] = 1
                if delay_us:
                    try:
                        stored[host][sequence] = delay_us
                    except KeyError, OverflowError:
                        self._store_delay(host, sequence, delay_us)
            elif row[sequence] < _MAX_COUNT:
                row[sequence] += 1
            else:
                self.overflow.setdefault(host, Counter())[sequence] += 1

    def _store_delay(self, host: str, sequence: int, delay_us: int) -> None:
        """Store a host's first delay, or a delay of over 71 minutes, which needs wider integers."""
        delays = self.delays_us.get(host) or array("I", [0]) * self.count
        if delay_us >> 8 * delays.itemsize:
            delays = array("Q", delays)
        delays[sequence] = delay_us
        self.delays_us[host] = delays


def _has_copy(rows: dict[str, bytearray], host: str, sequence: int) -> bool:
    return host in rows and rows[host][sequence] > 0
