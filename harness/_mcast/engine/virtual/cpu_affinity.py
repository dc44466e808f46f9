"""Pin a User Mode Linux kernel and its guest programs to one CPU.

The kernel and a guest program wait for each other on every system call, so only one of them runs at a time.
By default, the host schedules them on different CPUs, and waking an idle CPU takes as long as the system call
itself.
"""

import os
import socket
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from _mcast.net.sockets.system_calls import current_processor
from ..common.process_status import list_processes

_CLAIM = "\0mcast-processor-"


@contextmanager
def pinned_to_one_cpu(group: int, *, beside_caller: bool = False) -> Iterator[None]:
    """Pin a guest kernel's process group to one CPU, and reserve the CPU during the ``with`` block.

    Other guest kernels avoid a reserved CPU. The caller's current CPU is tried first, because the scheduler
    chose that CPU based on load. If no CPU is free, the caller's CPU is shared. With ``beside_caller``, the
    caller's CPU is tried last.
    """
    here = current_processor()
    allowed = sorted(os.sched_getaffinity(0), key=lambda number: (number < here, number))
    if beside_caller:
        allowed.append(allowed.pop(0))
    with socket.socket(socket.AF_UNIX) as claim:
        chosen = next((number for number in allowed if _claims(claim, number)), allowed[0])
        for process in list_processes():
            with suppress(OSError):  # the process has exited
                if os.getpgid(process) == group:
                    os.sched_setaffinity(process, {chosen})
        yield


def _claims(claim: socket.socket, processor: int) -> bool:
    """Try to reserve a CPU by binding an abstract socket name, and return whether that succeeded.

    The name is released when the owning process exits.
    """
    try:
        claim.bind(f"{_CLAIM}{processor}")
    except OSError:
        return False
    return True
