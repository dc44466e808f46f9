"""The guest kernels that wait for the lab of a Python test. This module imports little."""

import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from _mcast.errors import HostError
from _mcast.net.sockets.platform import cores
from ..kernels import cache
from . import memory
from .guest_kernel import GuestKernel

_idle: dict[tuple[Path, int, bool], list[GuestKernel]] = {}
"""The kernels that are new or that earlier tests have left in a clean state, by their boot parameters."""
os.register_at_fork(after_in_child=_idle.clear)  # a child process must start its own kernels


def ensure_one(kernel: Path, memory_mb: int, *, has_ovs: bool) -> list[GuestKernel]:
    """Return the list of idle kernels with some parameters. If it is empty, start a kernel first."""
    idle = _idle.setdefault((kernel, memory_mb, has_ovs), [])
    if not idle:
        idle.append(
            GuestKernel(
                kernel,
                memory_mb=memory_mb,
                has_ovs_datapath=has_ovs,
                may_outlive_parent=True,
                runs_programs=True,
            )
        )
    return idle


@contextmanager
def booting_ahead() -> Iterator[None]:
    """Let the kernel of an ordinary lab boot on another core while the ``with`` block runs.

    Keep the block short, because a kernel that has booted polls for its first lab. The lab reports errors.
    """
    with ExitStack() as stack:
        with suppress(HostError, OSError):
            if cores() > 1 and memory.SIZE_VARIABLE not in os.environ:
                machine = ensure_one(cache.find(), memory.MEMORY_MB, has_ovs=False)[-1]
                if not machine.has_had_job:  # any other kernel would let virtual time pass
                    stack.enter_context(machine.taken(beside_caller=True))
        yield
