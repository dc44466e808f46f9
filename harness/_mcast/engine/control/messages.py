"""The control protocol of a persistent lab.

Each request and each response is one line of JSON, optionally accompanied by file descriptors.
"""

import json
import socket
from collections.abc import Sequence
from typing import Any

Message = dict[str, Any]

MAX_DESCRIPTORS = 8
KERNEL = "kernel"
"""The marker that a lab daemon sends instead of namespace types if the lab runs on a separate kernel.

The control connection is then used to communicate with that kernel.
"""
_READ_SIZE = 1 << 16


def send(sock: socket.socket, message: Message, descriptors: Sequence[int] = ()) -> None:
    """Send a complete message. Raises OSError, or its subclass TimeoutError if the peer is not reading."""
    data = f"{json.dumps(message)}\n".encode()
    if descriptors:
        sent = socket.send_fds(sock, [data], descriptors)
        data = data[sent:]
    sock.sendall(data)


def receive(sock: socket.socket) -> tuple[Message, list[int]] | None:
    """Return the next control message and its file descriptors.

    Return None if the peer has closed the connection. Raises OSError.
    """
    data, descriptors, _, _ = socket.recv_fds(sock, _READ_SIZE, MAX_DESCRIPTORS)
    while data and not data.endswith(b"\n"):
        more = sock.recv(_READ_SIZE)
        if not more:
            return None
        data += more
    return (read(data), descriptors) if data else None


def read(data: bytes) -> Message:
    """Parse a line as a message. Raises ValueError if it is not a JSON object."""
    message = json.loads(data)
    if not isinstance(message, dict):
        raise ValueError("a control message must be a JSON object")
    return message
