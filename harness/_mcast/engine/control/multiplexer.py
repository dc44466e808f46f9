"""Multiplex connections over the serial line, the only channel between the host and a UML kernel.

The line is a socket on the host and a serial device in the guest (arch/um/drivers/ssl.c). Both ends use the
same protocol: data from a connection is sent with the connection's number and is written to the matching
connection at the other end. Each connection has its own flow control window, so a connection that is not
being read does not block the others. The held lab of a Python test uses the same protocol on any backend.

Once the guest's serial line has been throttled, it never receives again (``deactivate_chan`` in
arch/um/drivers/chan_kern.c, Linux 6.1 to 7.3). The terminal layer throttles it when its 4096-byte buffer is
nearly full (drivers/tty/n_tty.c). The host therefore never has more than ``_UNREAD`` unread bytes on the
line.
"""

import os
import select
import socket
import struct
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from enum import IntEnum

from _mcast.errors import LabError
from .frames import ready

_HEADER = struct.Struct("!IBI")
_NUMBER = struct.Struct("!I")
_CHUNK = 1 << 14
_UNREAD = 3000
"""The maximum number of unread bytes on the serial line from the host to the guest kernel."""
_WINDOW_BYTES = 1 << 16
"""The flow control window of each connection, in bytes."""


class _Kind(IntEnum):
    OPEN = 1
    DATA = 2
    TAKEN = 3
    CLOSE = 4
    NOTE = 5
    READ = 6


@dataclass(slots=True)
class _Connection:
    sock: socket.socket
    may_send: int = _WINDOW_BYTES
    taken: int = 0
    """The number of bytes delivered to the connection's local socket since the last flow control window
    update was sent.
    """
    unwritten: bytearray = field(default_factory=bytearray)
    is_closing: bool = False
    """Whether the other end has closed the connection while data is still waiting to be written."""


class Multiplexer:
    """One end of the multiplexed serial line. ``line`` must be a non-blocking file descriptor.

    The host's end initiates connections and takes the callback ``noted``, which handles status messages from
    the lab. The guest's end takes the callback ``opened``, which returns the socket for each new connection.
    """

    def __init__(
        self,
        line: int,
        *,
        noted: Callable[[bytes], None] | None = None,
        opened: Callable[[], socket.socket] | None = None,
    ) -> None:
        self._line = line
        self._noted = noted
        self._opened = opened
        self._unsent = bytearray()
        self._room = _UNREAD
        """The number of bytes that may currently be sent to the guest."""
        self._received = bytearray()
        self._connections: dict[int, _Connection] = {}
        self._last = 0

    def connect(self, sock: socket.socket) -> None:
        """Forward a socket connection over the serial line.

        All connections must be initiated from the same end of the serial line.
        """
        self._last += 1
        self._add(self._last, sock)
        self._send(self._last, _Kind.OPEN)

    @property
    def is_idle(self) -> bool:
        """Whether no connection is open and nothing remains to be sent."""
        return not self._connections and not self._unsent

    def note(self, data: bytes) -> None:
        """Send a status message, which belongs to no connection, to the other end of the serial line."""
        self._send(0, _Kind.NOTE, data)

    def turn(self, others: Mapping[int, Callable[[], None]], timeout_s: float | None) -> None:
        """Wait up to ``timeout_s`` for I/O on the serial line and its connections, and process the I/O.

        ``others`` maps additional file descriptors to callbacks, which are called when the descriptor is
        readable. Raises LabError if the other end of the line has disconnected.
        """
        is_free = len(self._unsent) < _WINDOW_BYTES
        wanted = dict.fromkeys(others, select.POLLIN)
        wanted[self._line] = select.POLLIN | (select.POLLOUT if self._unsent and self._room else 0)
        served = dict(self._connections)
        for connection in served.values():
            reads = is_free and connection.may_send > 0 and not connection.is_closing
            wanted[connection.sock.fileno()] = (select.POLLIN if reads else 0) | (
                select.POLLOUT if connection.unwritten else 0
            )
        found = ready(wanted, timeout_s)
        for number, connection in served.items():
            events = found.get(connection.sock.fileno(), 0)
            if events & select.POLLOUT:
                self._write(number, connection)
            if events & ~select.POLLOUT and number in self._connections:
                self._read(number, connection)
        if found.get(self._line, 0) & select.POLLOUT:
            self._flush()
        if found.get(self._line, 0) & ~select.POLLOUT:
            self._receive()
        for descriptor, serve in others.items():
            if descriptor in found:
                serve()

    # --- connections --------------------------------------------------------------------------------------

    def _add(self, number: int, sock: socket.socket) -> None:
        sock.setblocking(False)
        self._connections[number] = _Connection(sock)

    def _read(self, number: int, connection: _Connection) -> None:
        try:
            data = connection.sock.recv(min(_CHUNK, connection.may_send))
        except BlockingIOError:
            return
        except OSError:
            data = b""
        if data:
            connection.may_send -= len(data)
            self._send(number, _Kind.DATA, data)
        else:
            self._send(number, _Kind.CLOSE)
            self._drop(number)

    def _write(self, number: int, connection: _Connection) -> None:
        try:
            written = connection.sock.send(connection.unwritten)
        except BlockingIOError:
            return
        except OSError:  # the next read detects the closed connection
            written = len(connection.unwritten)
        del connection.unwritten[:written]
        connection.taken += written
        if connection.taken >= _WINDOW_BYTES // 2:
            self._send(number, _Kind.TAKEN, _NUMBER.pack(connection.taken))
            connection.taken = 0
        if connection.is_closing and not connection.unwritten:
            self._drop(number)

    def _drop(self, number: int) -> None:
        self._connections.pop(number).sock.close()

    # --- serial line --------------------------------------------------------------------------------------

    def _send(self, number: int, kind: _Kind, data: bytes = b"") -> None:
        self._unsent += _HEADER.pack(number, kind, len(data)) + data
        self._flush()

    def _flush(self) -> None:
        try:
            while self._unsent and self._room:
                written = os.write(self._line, self._unsent[: self._room if self._opened is None else _CHUNK])
                del self._unsent[:written]
                if self._opened is None:
                    self._room -= written
        except BlockingIOError:
            pass
        except OSError as error:
            raise LabError(
                f"cannot write to the serial line between the host and the guest kernel: {error.strerror}"
            ) from error

    def _receive(self) -> None:
        try:
            data = os.read(self._line, _CHUNK)
        except BlockingIOError:
            return
        except OSError:
            data = b""
        if not data:
            raise LabError("the serial line between the host and the guest kernel was closed")
        if self._opened is not None:
            self._send(0, _Kind.READ, _NUMBER.pack(len(data)))
        self._received += data
        while len(self._received) >= _HEADER.size:
            number, kind, length = _HEADER.unpack_from(self._received)
            end = _HEADER.size + length
            if len(self._received) < end:
                break
            payload = bytes(self._received[_HEADER.size : end])
            del self._received[:end]
            self._handle_frame(number, _Kind(kind), payload)

    def _handle_frame(self, number: int, kind: _Kind, payload: bytes) -> None:
        if kind is _Kind.NOTE and self._noted is not None:
            self._noted(payload)
            return
        if kind is _Kind.READ:
            self._room += _NUMBER.unpack(payload)[0]
            self._flush()
            return
        if kind is _Kind.OPEN and self._opened is not None:
            self._add(number, self._opened())
            return
        connection = self._connections.get(number)
        if connection is None:  # closed locally before the other end found out
            return
        match kind:
            case _Kind.DATA:
                connection.unwritten += payload
                self._write(number, connection)
            case _Kind.TAKEN:
                connection.may_send += _NUMBER.unpack(payload)[0]
            case _Kind.CLOSE:
                connection.is_closing = True
                if not connection.unwritten:
                    self._drop(number)
            case _:
                raise ValueError(f"unexpected {kind.name} frame on a multiplexed connection")
