"""Keeps a kernel in user mode and its programs on one processor.

They wait for each other at each system call, so only one of them runs at a time. Left alone, this machine
puts them on different processors, and waking an idle one takes as long as the call itself.
"""

from __future__ import annotations

import os
import socket
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from multicast_harness.sockets.system_calls import current_processor

_CLAIM = "\0mcast-processor-"


@contextmanager
def on_one_processor(group: int) -> Iterator[None]:
    """Bind a kernel's process group to a processor that other kernels avoid in the block.

    The caller's own is tried first, and shared if none is free: the scheduler has chosen it by the load.
    """
    here = current_processor()
    allowed = sorted(os.sched_getaffinity(0), key=lambda number: (number < here, number))
    with socket.socket(socket.AF_UNIX) as claim:
        chosen = next((number for number in allowed if _claims(claim, number)), allowed[0])
        for process in map(int, filter(str.isdigit, os.listdir("/proc"))):  # noqa: PTH208  names alone
            with suppress(OSError):  # it has ended
                if os.getpgid(process) == group:
                    os.sched_setaffinity(process, {chosen})
        yield


def _claims(claim: socket.socket, processor: int) -> bool:
    """An abstract name belongs to one socket at a time, and is free again however its process ends."""
    try:
        claim.bind(f"{_CLAIM}{processor}")
    except OSError:
        return False
    return True
