"""Addresses of persistent labs: abstract Unix sockets (unix(7)), which vanish with the lab process.

An abstract name is visible throughout its network namespace and has no permissions. The name therefore
includes the user ID, and both sides check the peer's credentials. No command can reach another user's lab,
even if it runs as root.
"""

import errno
import os
import re
import socket
import struct
from pathlib import Path

from _mcast.errors import ExitCode, HarnessError
from _mcast.net.sockets.platform import require_linux

_PREFIX = "mcast-lab"
_SOCKETS = Path("/proc/self/net/unix")
_FIELDS, _FLAGS = 8, 3
_INVALID_CHARACTERS = re.compile(r"[^A-Za-z0-9._-]+")
_MAX_NAME_LENGTH = 60
_READINGS = 3
_CONNECT_TIMEOUT_S = 5.0
_LISTENS = "00010000"
"""The value of the Flags column in /proc/self/net/unix for a listening socket (__SO_ACCEPTCON in
linux/net.h).
"""
_CREDENTIALS = struct.Struct("iII")
"""The layout of ``struct ucred``, which holds a socket peer's process ID, user ID and group ID."""


class NoLabError(HarnessError):
    """Raised when the current user has no lab with the requested name."""

    exit_code = ExitCode.BAD_INPUT


class NameTakenError(HarnessError):
    """Raised when a lab with the requested name already exists."""

    exit_code = ExitCode.BAD_INPUT


def as_name(text: str) -> str:
    """Convert text to a valid lab name, which consists of letters, digits, ``.``, ``_`` and ``-``."""
    return _INVALID_CHARACTERS.sub("-", text).strip("-.")[:_MAX_NAME_LENGTH] or "lab"


def claim(wanted: str, *, exactly: bool = False) -> tuple[str, socket.socket]:
    """Reserve an unused lab name, and return the name and the socket that is bound to that name.

    The name is ``wanted``, with a number appended if necessary. If ``exactly`` is true, NameTakenError is
    raised instead of appending a number.
    """
    number = 1
    while True:
        name = wanted if number == 1 else f"{wanted}-{number}"
        try:
            return name, bind(name)
        except NameTakenError:
            if exactly:
                raise
            number += 1


def bind(name: str) -> socket.socket:
    """Bind a socket to a lab's address in this thread's network namespace. Raises NameTakenError.

    Only the lab daemon may call listen() on the socket, because the kernel gives connecting peers the
    credentials of the process that called listen().
    """
    sock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
    try:
        sock.bind(_address(name))
    except OSError as error:
        sock.close()
        if error.errno != errno.EADDRINUSE:
            raise
        message = (
            f'a lab named "{name}" already exists; choose another --name, or stop that lab with mcast down'
        )
        raise NameTakenError(message) from error
    return sock


def names() -> tuple[str, ...]:
    """Return the sorted names of the current user's labs that are ready.

    Any user can bind a name that contains another user's ID, so ownership is verified by connecting.
    """
    require_linux()
    begin = f"@{_PREFIX}/{os.getuid()}/"
    try:
        # Read several times: the kernel skips a socket if another in its bucket closes during the read
        # (af_unix.c).
        lines = [
            line
            for _ in range(_READINGS)
            for line in _SOCKETS.read_text(encoding="utf-8", errors="replace").splitlines()
        ]
    except OSError:
        return ()
    fields = (line.split() for line in lines)
    paths = (found[-1] for found in fields if len(found) == _FIELDS and found[_FLAGS] == _LISTENS)
    found = {path.removeprefix(begin) for path in paths if path.startswith(begin)}
    return tuple(name for name in sorted(found) if lab_exists(name))


def lab_exists(name: str) -> bool:
    """Return whether the current user has a lab with exactly this name."""
    try:
        connect(name, _CONNECT_TIMEOUT_S).close()
    except NoLabError:
        return False
    return True


def connect(name: str, limit_s: float) -> socket.socket:
    """Connect to the daemon of one of the current user's labs. Raises NoLabError."""
    require_linux()
    sock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
    sock.settimeout(limit_s)
    try:
        sock.connect(_address(name))
    except OSError as error:
        sock.close()
        raise NoLabError(f'the lab "{name}" is no longer running') from error
    if not is_same_user(sock):
        sock.close()
        raise NoLabError(f'the lab "{name}" belongs to another user')
    return sock


def is_same_user(sock: socket.socket) -> bool:
    """Return whether the peer of a connection runs as the current user."""
    return credentials(sock)[1] == os.getuid()


def credentials(sock: socket.socket) -> tuple[int, int]:
    """Return the process ID and user ID of a socket's peer.

    The process ID is 0 if the peer is not visible in this PID namespace.
    """
    found = sock.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _CREDENTIALS.size)
    process, user, _ = _CREDENTIALS.unpack(found)
    return process, user


def _address(name: str) -> str:
    return f"\0{_PREFIX}/{os.getuid()}/{name}"
