"""Let a lab in virtual time read the clock without advancing it, so that it adds nothing to a delay.

The guest kernel advances its clock whenever a program reads it, or a busy-wait would never end. A lab reads
the clock for each timer, sender and receiver, so the time would grow with the size of the network. The kernel
publishes its clocks at the end of the vDSO page (see ``speed_patches``), where reading them takes no time.
"""

import ctypes
import time
from collections.abc import Iterator
from contextlib import contextmanager

from _mcast.engine.kernels.determinism_patches import LOOK_NS

_AT_SYSINFO_EHDR = 33
_PAGE_BYTES = 4096
_MAX_FREE_READS = 20_000
"""The number of reads at one instant after which the clock advances anyway, to end any busy-wait."""


class _PublishedClocks(ctypes.Structure):
    """The C ``struct shown_clock``: each clock in nanoseconds, and the reads that are not included yet."""

    _fields_ = (("now", ctypes.c_uint64 * 8), ("looks", ctypes.c_uint64))


class _ExactClock:
    """Provides the same values as the functions of ``time``, which can have an offset in a guest."""

    def __init__(self) -> None:
        getauxval = ctypes.CDLL(None).getauxval
        getauxval.restype = ctypes.c_ulong
        address = getauxval(ctypes.c_ulong(_AT_SYSINFO_EHDR)) + _PAGE_BYTES - ctypes.sizeof(_PublishedClocks)
        self._published = _PublishedClocks.from_address(address)
        self._clocks = self._published.now
        self._last_ns = self._reads = 0
        self._offset_ns = time.monotonic_ns() - self._read(time.CLOCK_MONOTONIC)

    def _read(self, clock: int) -> int:
        return int(self._clocks[clock] + self._published.looks * LOOK_NS)

    def monotonic_ns(self) -> int:
        now_ns = self._read(time.CLOCK_MONOTONIC)
        self._reads = self._reads + 1 if now_ns == self._last_ns else 0
        self._last_ns = now_ns
        if self._reads > _MAX_FREE_READS:
            time.clock_gettime(time.CLOCK_MONOTONIC)
        return now_ns + self._offset_ns

    def monotonic(self) -> float:
        return self.monotonic_ns() / 1e9

    def time_ns(self) -> int:
        return self._read(time.CLOCK_REALTIME)


@contextmanager
def exact_time() -> Iterator[None]:
    """Replace the functions of ``time`` that a lab uses. This works only in a guest kernel."""
    clock = _ExactClock()
    originals = {name: getattr(time, name) for name in ("monotonic", "monotonic_ns", "time_ns")}
    for name in originals:
        setattr(time, name, getattr(clock, name))
    try:
        yield
    finally:
        for name, function in originals.items():
            setattr(time, name, function)
