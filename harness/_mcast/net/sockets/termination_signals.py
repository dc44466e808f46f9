"""Block SIGINT and SIGTERM during operations that must not be interrupted."""

from __future__ import annotations

import signal
from collections.abc import Iterator
from contextlib import contextmanager

TERMINATION_SIGNALS = frozenset({signal.SIGINT, signal.SIGTERM})


@contextmanager
def signals_blocked() -> Iterator[set[signal.Signals]]:
    """Block SIGINT and SIGTERM for the duration of a ``with`` block, and yield the previous signal mask as a
    set.

    This prevents an interrupt between starting a child process and recording that process. On Windows, which
    has no signal masks and runs no labs, nothing is blocked.
    """
    if not hasattr(signal, "pthread_sigmask"):
        yield set()
        return
    mask = {
        signal.Signals(number) for number in signal.pthread_sigmask(signal.SIG_BLOCK, TERMINATION_SIGNALS)
    }
    try:
        yield mask
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)
