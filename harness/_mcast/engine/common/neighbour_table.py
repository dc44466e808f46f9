"""Share the kernel's neighbour table between the labs of all processes on this host.

All namespaces count towards one limit of learned entries, and a full table drops packets. A lab therefore
reserves its entries before it is built. Each block of entries is an abstract socket name, which the kernel
releases when the lab's process exits.
"""

import errno
import math
import socket
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager

from _mcast.analysis.observations.model import Phase, Remark
from _mcast.errors import LabError
from _mcast.plan.neighbours import expected_entries, takes_unplanned_steps
from _mcast.plan.types.model import Plan
from .base import Emit

WAIT_PHASE = "wait for other labs"
BLOCKS = 96
"""The number of blocks, which leaves a quarter of the default limit of 1024 (gc_thresh3) to the host."""
_BLOCK_ENTRIES = 8
_NAME = "\0multicast-harness-neighbours-"
_POLL_S = 0.05
_TIMEOUT_S = 3600.0
_CONTROLLED_TIMEOUT_S = 30.0
"""The wait after which the lab of a test or a user starts anyway, because they may own the other labs too."""


def blocks_of(plan: Plan) -> int:
    """Return the number of blocks that a lab reserves."""
    return math.ceil(expected_entries(plan) / _BLOCK_ENTRIES)


@contextmanager
def reserved_neighbours(plan: Plan, emit: Emit) -> Iterator[None]:
    """Wait until the table has room for a lab, and reserve it. Raises LabError.

    The process must still be in the network namespace that it shares with the other labs.
    """
    is_controlled = takes_unplanned_steps(plan)
    timeout_s = _CONTROLLED_TIMEOUT_S if is_controlled else _TIMEOUT_S
    deadline_s = time.monotonic() + timeout_s
    has_waited = False

    def wait() -> None:
        nonlocal has_waited
        if time.monotonic() >= deadline_s:
            raise TimeoutError
        if not has_waited:
            has_waited = True
            emit(Phase(name=WAIT_PHASE, real_s=0.0))
        time.sleep(_POLL_S)

    with ExitStack() as blocks:
        try:
            _reserve(blocks, blocks_of(plan), wait)
        except TimeoutError:
            problem = (
                f"other labs have reserved this host's neighbour table for {timeout_s:.0f} s, so it may "
                "overflow; run fewer labs at a time, or stop unused labs with mcast down"
            )
            if not is_controlled:
                raise LabError(problem) from None
            emit(Remark(at_s=0.0, text=problem))
        yield


def _reserve(blocks: ExitStack, missing: int, wait: Callable[[], None]) -> None:
    """Collect blocks. Labs take turns, so that two labs never wait for each other's incomplete share."""
    with ExitStack() as turn:
        while missing and not _try_bind(turn, "turn"):
            wait()
        while missing:
            for number in range(BLOCKS):
                if missing and _try_bind(blocks, str(number)):
                    missing -= 1
            if missing:
                wait()


def _try_bind(stack: ExitStack, name: str) -> bool:
    claim = socket.socket(socket.AF_UNIX)
    try:
        claim.bind(_NAME + name)
    except OSError as error:
        claim.close()
        if error.errno != errno.EADDRINUSE:
            raise
        return False
    stack.enter_context(claim)
    return True
