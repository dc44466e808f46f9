"""Run a probe tool on this host, and manage its sockets, signals and output.

On SIGINT or SIGTERM, the tool shuts down and prints its summary. The third such signal kills the tool.
SIGUSR1 prints the current statistics. Every line is flushed immediately, so no output is lost if the process
is killed.
"""

from __future__ import annotations

import gc
import math
import os
import signal
import socket
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager

from _mcast.net.protocols.probes.program import ProbeProgram
from _mcast.net.sockets.driver import Driver, Listener
from _mcast.net.sockets.groups import InterfaceSelector
from _mcast.net.sockets.loop import Loop

_INTERRUPTS_THAT_KILL = 3
_INTERRUPTS = (signal.SIGINT, signal.SIGTERM)


def run(
    program: ProbeProgram,
    via: InterfaceSelector,
    listener: Listener,
    *,
    opened: Callable[[], None] = lambda: None,
) -> int:
    """Run a probe program and return its exit status.

    ``opened`` is called once the program's sockets are open.

    Raises OSError. An error before the call to ``opened`` comes from opening the sockets. A later error comes
    from joining a group or reading from a socket.
    """
    loop = Loop()
    driver = Driver(program, loop, listener, via=via)
    try:
        opened()
        run_until_finished([driver], loop)
    finally:
        driver.close()
        loop.close()
    assert driver.ended is not None, "the event loop runs until the program has ended"
    return driver.ended


def run_until_finished(drivers: Sequence[Driver], loop: Loop) -> None:
    """Start the probe programs and run the event loop until all programs have ended.

    The sockets of the programs must already be open.
    """
    gc.enable()  # `mcast` disables it for short commands
    with _signals(loop, drivers):
        for driver in drivers:
            driver.start()
        loop.wait_until(lambda: all(driver.ended is not None for driver in drivers), math.inf)


@contextmanager
def _signals(loop: Loop, drivers: Sequence[Driver]) -> Iterator[None]:
    """Deliver signals through the event loop, so that a signal handler never re-enters a probe program."""
    wakeup_writer, wakeup_reader = socket.socketpair()
    interrupts = 0

    def note(number: int, frame: object) -> None:
        del frame
        nonlocal interrupts
        if number in _INTERRUPTS:
            interrupts += 1
            if interrupts == _INTERRUPTS_THAT_KILL:
                signal.signal(number, signal.SIG_DFL)
                os.kill(os.getpid(), number)

    def obey() -> None:
        for number in wakeup_reader.recv(64):
            for driver in drivers:
                if number in _INTERRUPTS:
                    driver.interrupt()
                elif number == signal.SIGUSR1:
                    driver.report()

    with wakeup_writer, wakeup_reader:
        wakeup_writer.setblocking(False)
        before = [(number, signal.signal(number, note)) for number in (*_INTERRUPTS, signal.SIGUSR1)]
        previous_wakeup_fd = signal.set_wakeup_fd(wakeup_writer.fileno(), warn_on_full_buffer=False)
        loop.watch(wakeup_reader.fileno(), obey)
        try:
            yield
        finally:
            loop.unwatch(wakeup_reader.fileno())
            signal.set_wakeup_fd(previous_wakeup_fd)
            for number, handler in before:
                signal.signal(number, handler)


def write(text: str, *, error: bool = False) -> None:
    """Write a line to standard output, or to standard error, and flush it."""
    stream = sys.stderr if error else sys.stdout
    stream.write(text + "\n")
    stream.flush()
