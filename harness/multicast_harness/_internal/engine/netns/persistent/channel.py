"""Messages between the lab, the init process of its sandboxes, and the children of that process.

A message is a pickle in an anonymous file, which is passed over a socket together with other descriptors.
"""

from __future__ import annotations

import os
import pickle
import socket
from collections.abc import Sequence
from typing import Any

from multicast_harness._internal.net.sockets.system_calls import memfd_create

_MAX_DESCRIPTORS = 8


def create_pair() -> tuple[socket.socket, socket.socket]:
    """Return both ends of a new channel."""
    return socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)


def send(channel: socket.socket, message: object, descriptors: Sequence[int] = ()) -> None:
    """Send a message and copies of the descriptors."""
    with os.fdopen(memfd_create("message"), "wb") as file:
        file.write(pickle.dumps(message))
        file.flush()
        socket.send_fds(channel, [b"?"], [file.fileno(), *descriptors])


def receive(channel: socket.socket) -> tuple[Any, list[int]]:
    """Return the next message and its descriptors. The message is None if the other end is closed."""
    _, descriptors, _, _ = socket.recv_fds(channel, 1, _MAX_DESCRIPTORS)
    if not descriptors:
        return None, []
    for descriptor in descriptors:
        os.set_inheritable(descriptor, False)
    data = os.pread(descriptors[0], os.fstat(descriptors[0]).st_size, 0)
    os.close(descriptors[0])
    return pickle.loads(data), descriptors[1:]  # noqa: S301  from a process of this lab
