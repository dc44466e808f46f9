"""Run a program in a persistent lab that has a separate kernel, as if the program were a child of ``mcast``.

On a terminal, the program gets a separate terminal in the lab and the local terminal is put in raw mode.
Ctrl-C, Ctrl-Z and window size changes therefore reach the program. All other streams go through pipes.
"""

import os
import pickle
import select
import signal
import socket
import termios
import tty
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from .frames import CHUNK, PIPE_WRITE_SIZE, ExecRequest, Frames, Kind, Signals, Size, ready
from .signals import HANDED_ON

_LOST = 128 + signal.SIGKILL
"""The exit status that is reported for a program that is killed because its lab terminates."""
_STDIN, _STDOUT, _STDERR = range(3)
_POLL_INTERVAL_S = 0.3
"""The interval at which this process checks whether it has returned to the terminal's foreground.

Polling is necessary because the process is not notified of the change.
"""


def run(connection: int, act: Callable[[], int], folder: str) -> int:
    """Run a picklable function in the lab's kernel, over the given control connection.

    ``folder`` is its working directory. Return the function's exit status in the form that a shell
    would report.
    """
    with (
        socket.socket(fileno=connection) as sock,
        Signals((*HANDED_ON, signal.SIGWINCH)) as signals,
    ):
        command = _Command(Frames(sock), signals)
        try:
            return command.run(act, folder)
        finally:
            command.leave_terminal()


class _Command:
    def __init__(self, frames: Frames, signals: Signals) -> None:
        self._frames = frames
        self._signals = signals
        self._on_terminal = os.isatty(_STDIN) and os.isatty(_STDOUT)
        self._terminal_before: list[Any] | None = None
        """The terminal attributes from before raw mode was enabled."""
        self._is_asked = False
        """Whether the remote program has requested more input."""
        self._unwritten = {_STDOUT: bytearray(), _STDERR: bytearray()}
        self._status: int | None = None

    def run(self, act: Callable[[], int], folder: str) -> int:
        wanted = ExecRequest(
            act=act,
            folder=folder,
            size=_size() if self._on_terminal else None,
            errors_apart=not os.isatty(_STDERR),
        )
        self._frames.send(Kind.BEGIN, pickle.dumps(wanted))
        while True:
            is_written = not any(self._unwritten.values())
            if is_written and self._status is not None:
                return self._status
            if is_written and self._frames.has_ended:
                return _LOST
            self._poll_once(reads=is_written)

    def leave_terminal(self) -> None:
        """Restore the terminal attributes."""
        if self._terminal_before is not None:
            before = signal.signal(signal.SIGTTOU, signal.SIG_IGN)
            with suppress(termios.error):
                termios.tcsetattr(_STDIN, termios.TCSADRAIN, self._terminal_before)
            signal.signal(signal.SIGTTOU, before)
            self._terminal_before = None

    def _poll_once(self, *, reads: bool) -> None:
        """Wait for I/O and signals, and handle them. ``reads`` enables receiving from the remote side."""
        is_ours = _is_in_foreground()
        if self._on_terminal and is_ours and self._terminal_before is None:
            self._terminal_before = termios.tcgetattr(_STDIN)
            tty.setraw(_STDIN, termios.TCSADRAIN)
        events = (select.POLLIN if reads else 0) | (select.POLLOUT if self._frames.has_unsent_data else 0)
        wanted = {self._signals.fileno(): select.POLLIN, self._frames.fileno(): events}
        wanted |= {number: select.POLLOUT for number, data in self._unwritten.items() if data}
        if self._is_asked and is_ours:
            wanted[_STDIN] = select.POLLIN
        found = ready(wanted, None if is_ours else _POLL_INTERVAL_S)
        for number in self._signals.taken():
            self._forward_signal(number)
        if found.get(self._frames.fileno(), 0) & select.POLLOUT:
            self._frames.flush()
        for number, data in self._unwritten.items():
            if number in found and data:
                self._write(number, data)
        if _STDIN in found:
            self._read()
        if found.get(self._frames.fileno(), 0) & ~select.POLLOUT:
            for kind, payload in self._frames.receive():
                self._handle_frame(kind, payload)

    def _forward_signal(self, number: int) -> None:
        if number != signal.SIGWINCH:
            self._frames.send(Kind.SIGNAL, number)
        elif self._on_terminal:
            self._frames.send(Kind.SIZE, "{} {}".format(*_size()))

    def _read(self) -> None:
        """Read from standard input at the remote program's request, and forward the data to the program."""
        self._is_asked = False
        try:
            data = os.read(_STDIN, CHUNK)
        except OSError:  # the terminal is gone
            data = b""
        self._frames.send(Kind.INPUT, data)

    def _write(self, number: int, data: bytearray) -> None:
        try:
            del data[: os.write(number, data[:PIPE_WRITE_SIZE])]
        except BlockingIOError:
            pass
        except OSError:  # the reader has gone
            data.clear()
            self._frames.send(Kind.UNREAD, number)

    def _handle_frame(self, kind: Kind, payload: bytes) -> None:
        match kind:
            case Kind.OUTPUT:
                # In the background the local terminal is not raw, and would repeat the remote terminal's
                # newline translation.
                ends_lines = self._on_terminal and self._terminal_before is None
                data = payload[1:].replace(b"\r\n", b"\n") if ends_lines else payload[1:]
                self._unwritten[payload[0]] += data
            case Kind.ASK:
                self._is_asked = True
            case Kind.STOPPED:
                self.leave_terminal()
                os.kill(os.getpid(), signal.SIGSTOP)
                self._frames.send(Kind.SIGNAL, int(signal.SIGCONT))
                self._forward_signal(signal.SIGWINCH)  # the window may have been resized while stopped
            case Kind.ENDED:
                self._status = int(payload)
            case _:
                raise ValueError(f"unexpected {kind.name} frame from the lab")


def _size() -> Size:
    columns, rows = os.get_terminal_size(_STDOUT)
    return rows, columns


def _is_in_foreground() -> bool:
    """Return whether this process may read from its terminal. Return True if it has no terminal."""
    try:
        return os.tcgetpgrp(_STDIN) == os.getpgrp()
    except OSError:
        return True
