"""The framing protocol between an ``mcast`` command and a program that the command runs in another kernel.

File descriptors cannot be passed between kernels, so streams, signals and the terminal size are sent as
frames over one connection. The remote side is part of the virtual backend. Neither side ever blocks while
waiting for the other side. Data that cannot be sent yet is buffered, and a side with buffered data stops
reading any input that would enlarge the buffer.
"""

import os
import select
import signal
import socket
import struct
from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import dataclass
from enum import IntEnum
from typing import Self

_HEADER = struct.Struct("!BI")
CHUNK = 1 << 16
PIPE_WRITE_SIZE = select.PIPE_BUF
"""The number of bytes that a pipe accepts without blocking once poll(2) reports it writable (pipe(7))."""
Size = tuple[int, int]
"""Rows and columns of a terminal."""


class Kind(IntEnum):
    """The type of a frame in the remote execution protocol.

    For types other than BEGIN, INPUT and OUTPUT, the payload is either empty or a number written as text.
    """

    BEGIN = 1
    """The frame that starts a function on the remote side. The payload is a pickled ``ExecRequest``."""
    INPUT = 2
    """A frame with input for the remote program, sent when the remote side requests input.

    An empty payload means end of file.
    """
    OUTPUT = 3
    """Output from the program: one byte with the stream number, followed by the data."""
    ASK = 4
    """The frame that the remote side sends to request more input when the program can accept it."""
    UNREAD = 5
    """A frame that notifies the remote side that one of the program's output streams has been closed by its
    reader.
    """
    SIGNAL = 6
    SIZE = 7
    """A frame whose payload is the terminal's number of rows and columns, separated by a space."""
    STOPPED = 8
    ENDED = 9
    """A frame that reports that the program has exited. The payload is the shell-style exit status."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ExecRequest:
    """A request to run a picklable function in a working directory.

    The function runs on a terminal of the given ``size``, or on pipes if ``size`` is None. If
    ``errors_apart`` is true, stderr is a pipe in either case.
    """

    act: Callable[[], int]
    folder: str
    size: Size | None
    errors_apart: bool


class Frames:
    """Sends and receives frames over a non-blocking socket."""

    def __init__(self, sock: socket.socket) -> None:
        sock.setblocking(False)
        self._sock = sock
        self._unsent = bytearray()
        self._received = bytearray()
        self.has_ended = False

    def fileno(self) -> int:
        """Return the descriptor of the connection."""
        return self._sock.fileno()

    @property
    def has_unsent_data(self) -> bool:
        """Whether any data is waiting to be sent."""
        return bool(self._unsent)

    def send(self, kind: Kind, data: bytes | str | int = b"") -> None:
        """Queue a frame and send as much of it as possible without blocking."""
        payload = data if isinstance(data, bytes) else str(data).encode()
        self._unsent += _HEADER.pack(kind, len(payload)) + payload
        self.flush()

    def flush(self) -> None:
        """Send as much queued data as possible without blocking."""
        try:
            while self._unsent:
                del self._unsent[: self._sock.send(self._unsent)]
        except BlockingIOError:
            pass
        except OSError:  # receive() detects the closed connection, after any pending data
            self._unsent.clear()

    def receive(self) -> list[tuple[Kind, bytes]]:
        """Return the complete frames that have arrived."""
        try:
            data = self._sock.recv(CHUNK)
            self.has_ended = self.has_ended or not data
        except BlockingIOError:
            return []
        except OSError:
            self.has_ended = True
            return []
        self._received += data
        found: list[tuple[Kind, bytes]] = []
        while len(self._received) >= _HEADER.size:
            kind, length = _HEADER.unpack_from(self._received)
            end = _HEADER.size + length
            if len(self._received) < end:
                break
            found.append((Kind(kind), bytes(self._received[_HEADER.size : end])))
            del self._received[:end]
        return found


class Signals:
    """Makes incoming signals available to poll(2) through a file descriptor. Use it as a context manager."""

    def __init__(self, numbers: Iterable[signal.Signals]) -> None:
        self._numbers = tuple(numbers)
        self._came: list[int] = []

    def __enter__(self) -> Self:
        self._reader, self._writer = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
        self._waker = signal.set_wakeup_fd(self._writer, warn_on_full_buffer=False)
        self._before = [
            signal.signal(number, lambda came, _: self._came.append(came)) for number in self._numbers
        ]
        return self

    def __exit__(self, *_: object) -> None:
        for number, handler in zip(self._numbers, self._before, strict=True):
            signal.signal(number, handler)
        signal.set_wakeup_fd(self._waker)
        os.close(self._reader)
        os.close(self._writer)

    def fileno(self) -> int:
        """Return a descriptor that becomes readable when a signal arrives."""
        return self._reader

    def taken(self) -> list[int]:
        """Return the signals that were received since this method was last called."""
        with suppress(BlockingIOError):
            os.read(self._reader, CHUNK)
        came, self._came = self._came, []
        return came


def ready(wanted: dict[int, int], timeout_s: float | None = None) -> dict[int, int]:
    """Wait with poll(2) for the given events, and return the events that occurred.

    Both ``wanted`` and the result map file descriptors to event masks. Descriptors with an empty event mask
    are not registered, because poll(2) would keep reporting their hang-up.
    """
    poll = select.poll()
    for descriptor, events in wanted.items():
        if events:
            poll.register(descriptor, events)
    return dict(poll.poll(None if timeout_s is None else timeout_s * 1000))
