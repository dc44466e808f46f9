"""The interface between a corosync node and the software that fences it."""

import os
import sys
from collections.abc import Callable
from typing import NamedTuple, Protocol

READY = "fencing: ready"
"""The line that a node prints when its fencing software has taken effect."""


class ClusterState(NamedTuple):
    """The state of corosync on this node."""

    is_quorate: bool
    send: Callable[[], bool]
    """A function that sends a test message, and returns whether corosync has accepted it."""
    is_delivered: bool
    """Whether the node has delivered its latest test message."""


class FencingSoftware(Protocol):
    """Software that runs on top of corosync, driven by the node's event loop."""

    def work(self, state: ClusterState) -> float:
        """Do what is due, and return the number of seconds until the next call."""

    def descriptor(self) -> int | None:
        """Return a file descriptor for which ``dispatch`` must be called when it is readable, if any."""

    def dispatch(self) -> None:
        """Process the pending input."""

    def stop(self) -> None:
        """Stop cleanly, and disable the watchdog."""

    def lose_corosync(self) -> None:
        """Prepare to be killed after corosync has exited. An active watchdog must still reset the node."""


def print_line(line: str) -> None:
    """Write a line in one system call, so that it cannot be interleaved with a daemon's log."""
    os.write(sys.stdout.fileno(), f"{line}\n".encode())
