"""Messages between the lab, the init process of its sandboxes, and the children of that process.

A message is a pickle in an anonymous file, which is passed over a socket together with other descriptors.
A child runs among the processes of a node, so it sends only results, which are plain text.
"""

import errno
import os
import pickle
import socket
from collections.abc import Sequence
from typing import Any

from _mcast.net.sockets.system_calls import memfd_create

_MAX_DESCRIPTORS = 8
_MAX_RESULT_BYTES = 4096
_SUCCESS = b"\0"


def create_pair() -> tuple[socket.socket, socket.socket]:
    """Return both ends of a new channel."""
    return socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)


def send(channel: socket.socket, message: object, descriptors: Sequence[int] = ()) -> None:
    """Send a message and copies of the descriptors."""
    with os.fdopen(memfd_create("message"), "wb") as file:
        pickle.dump(message, file)
        file.flush()
        socket.send_fds(channel, [b"?"], [file.fileno(), *descriptors])


def receive(channel: socket.socket) -> tuple[Any, list[int]]:
    """Return the next message and its descriptors. The message is None if the other end is closed."""
    _, descriptors = _receive_packet(channel)
    if not descriptors:
        return None, []
    with os.fdopen(descriptors[0], "rb") as file:
        file.seek(0)
        return pickle.load(file), descriptors[1:]  # noqa: S301  from the lab or its init process


def describe(error: OSError | ValueError) -> str:
    """Format an error with the file that it concerns."""
    if not isinstance(error, OSError):  # such as a null byte in an argument
        return str(error)
    return f"{error.filename}: {error.strerror}" if error.filename else str(error.strerror)


def send_success(parent: socket.socket, descriptors: Sequence[int]) -> None:
    """Send descriptors as the result of a child."""
    socket.send_fds(parent, [_SUCCESS], descriptors)


def send_failure(parent: socket.socket, error: OSError | ValueError) -> None:
    """Send an error as the result of a child."""
    parent.send(os.fsencode(describe(error))[:_MAX_RESULT_BYTES])


def receive_result(child: socket.socket) -> list[int]:
    """Return a child's descriptors, or none if it has executed a program. Raises its error as OSError."""
    text, descriptors = _receive_packet(child)
    if text and text != _SUCCESS:
        raise OSError(errno.ECHILD, os.fsdecode(text))
    return descriptors


def _receive_packet(channel: socket.socket) -> tuple[bytes, list[int]]:
    data, descriptors, _, _ = socket.recv_fds(channel, _MAX_RESULT_BYTES, _MAX_DESCRIPTORS)
    for descriptor in descriptors:
        os.set_inheritable(descriptor, False)
    return data, descriptors
