"""Detect that a processor of this host has stopped, as when a hypervisor gives it to another machine.

A lab notices only the stalls of the processor on which it runs, but its kernel timers and programs run on all
processors. Not every hypervisor reports steal time. A helper process therefore has one thread on each
processor, and logs the times at which a thread woke late. All labs of a pool share that log.

This file is also the helper's script, so it imports only the standard library.
"""

import os
import struct
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import suppress

_PERIOD_S = 0.02
_MIN_STALL_S = 0.05
_PRIORITY = 3
"""The real-time priority of the threads, which is above that of the labs."""
_ENTRY = struct.Struct("Id")
"""An entry of the log, which consists of a processor's number and the duration of its stall."""


class ProcessorWatch:
    """Runs the helper until ``close`` is called.

    ``log`` is the descriptor of an empty file, which this object then owns.
    """

    def __init__(self, log: int) -> None:
        self.log = log
        self._process = subprocess.Popen(  # noqa: S603  this file
            (sys.executable, "-I", "-S", __file__),
            stdin=subprocess.PIPE,
            stdout=log,
            stderr=subprocess.DEVNULL,
            process_group=0,
        )

    def close(self) -> None:
        """Stop the helper."""
        with self._process:
            self._process.kill()
        os.close(self.log)


class StallLog:
    """Reads the stalls that a ``ProcessorWatch`` logs from now on."""

    def __init__(self, log: int) -> None:
        self._log = log
        self._offset = os.fstat(log).st_size

    def read_new(self) -> Iterator[tuple[int, float]]:
        """Yield the processor and the duration of each stall that has ended since the last call."""
        while len(entry := os.pread(self._log, _ENTRY.size, self._offset)) == _ENTRY.size:
            self._offset += _ENTRY.size
            yield _ENTRY.unpack(entry)


def _watch(processor: int, writing: threading.Lock) -> None:
    os.sched_setaffinity(0, {processor})
    with suppress(OSError):  # the labs then have no priority either
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(_PRIORITY))
    last_s = time.monotonic()
    while True:
        time.sleep(_PERIOD_S)
        now_s = time.monotonic()
        stall_s = now_s - last_s - _PERIOD_S
        last_s = now_s
        if stall_s >= _MIN_STALL_S:
            with writing:
                os.write(sys.stdout.fileno(), _ENTRY.pack(processor, stall_s))


def _main() -> None:
    writing = threading.Lock()
    for processor in os.sched_getaffinity(0):
        threading.Thread(target=_watch, args=(processor, writing), daemon=True).start()
    os.read(sys.stdin.fileno(), 1)  # returns when the parent has exited


if __name__ == "__main__":
    _main()
