"""Keep a long command from being silent: a thread repeats its progress while the main thread is busy.

The root command starts the heartbeat for every command that works towards a result. A ``ProgressLine``
supplies the current activity. Without one, the heartbeat prints the name of the command.

Commands fork their workers. A child has no heartbeat, because it inherits only the thread that forked.
"""

import os
import select
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

MAX_SILENCE_S = 10.0
_TICK_S = 1.0


class Heartbeat:
    """The state that the thread shares with the progress display. Hold ``lock`` while you draw."""

    def __init__(self) -> None:
        self.lock = threading.RLock()
        self.redraw: Callable[[], None] | None = None
        """Shows the current activity again. It is None while no progress line is in use."""
        self.is_muted = False
        """Whether the command is silent on purpose, because it waits for the user."""
        self.began_s: float | None = None
        """The start of the running command, from which all progress counts its seconds."""
        self._shown_s = 0.0

    def note_output(self) -> None:
        """Restart the period of silence."""
        self._shown_s = time.monotonic()

    @contextmanager
    def running(self, command: str) -> Iterator[None]:
        """Run the heartbeat for the duration of a command."""
        self.redraw, self.is_muted = None, False
        self.began_s = time.monotonic()
        self.note_output()
        finished = threading.Event()
        thread = threading.Thread(target=self._beat, args=(command, self.began_s, finished), daemon=True)
        _start_without_signals(thread)
        try:
            yield
        finally:
            finished.set()
            thread.join()
            self.began_s = None

    @contextmanager
    def muted(self) -> Iterator[None]:
        """Suspend the heartbeat while the command waits for the user."""
        with self.lock:
            was_muted, self.is_muted = self.is_muted, True
        try:
            yield
        finally:
            self.note_output()
            self.is_muted = was_muted

    def _beat(self, command: str, began_s: float, finished: threading.Event) -> None:
        while not finished.wait(_TICK_S):
            with self.lock:
                now_s = time.monotonic()
                if self.is_muted or _is_waiting_for_reader():
                    continue
                if self.redraw is not None:
                    self.redraw()
                elif now_s - self._shown_s >= MAX_SILENCE_S:
                    # No caller will erase this line, so it is a complete line on a terminal too.
                    sys.stderr.write(f"{now_s - began_s:.0f} s: mcast {command} is still running\n")
                    sys.stderr.flush()
                    self.note_output()


def _start_without_signals(thread: threading.Thread) -> None:
    """Start a thread that receives no signal. Otherwise, it would get those that the main thread blocks."""
    if not hasattr(signal, "pthread_sigmask"):  # Windows
        thread.start()
        return
    previous = signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
    try:
        thread.start()
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, previous)


def _is_waiting_for_reader() -> bool:
    """Return whether standard output is a full pipe, as it is while the user reads the result in a pager."""
    try:
        _, writable, _ = select.select([], [sys.stdout], [], 0)
    except OSError, ValueError:  # The stream has no descriptor, or this is Windows.
        return False
    return not writable


HEARTBEAT = Heartbeat()
if hasattr(os, "register_at_fork"):
    # A child must not inherit this lock, or the lock of standard error, from a thread that it does not have.
    os.register_at_fork(
        before=HEARTBEAT.lock.acquire,
        after_in_parent=HEARTBEAT.lock.release,
        after_in_child=HEARTBEAT.lock.release,
    )
