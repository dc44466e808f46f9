"""Prepare a lab's process in a guest kernel for running user programs."""

import os
from collections.abc import Callable
from dataclasses import replace
from itertools import count

from ..common.base import Options
from ..netns.fencing import devices  # noqa: F401  loaded once for all labs
from ..netns.persistent import lockstep  # noqa: F401  loaded once for all labs
from ..netns.workloads.multicast_watch import watch  # noqa: F401  loaded once for all labs
from .job import Job
from .mailbox import GuestController, Mailbox


def prepare(job: Job, options: Options, flush: Callable[[], None]) -> Options:
    """Return the options with the heartbeat and the connection to the test, if any.

    ``flush`` makes the lab's records visible to the host, which needs them if a program stalls the kernel.
    """
    assert options.programs is not None
    file = os.open(job.heartbeat, os.O_WRONLY | os.O_CREAT | os.O_CLOEXEC, 0o600)
    beats = count()

    def heartbeat() -> None:
        flush()
        os.pwrite(file, b"%d" % next(beats), 0)

    mailbox = Mailbox(job.folder)
    return replace(
        options,
        programs=replace(options.programs, heartbeat=heartbeat),
        controller=GuestController(mailbox, flush) if mailbox.exists() else None,
    )
