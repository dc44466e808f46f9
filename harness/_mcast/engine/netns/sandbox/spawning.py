"""Start a user program from the init process of the sandboxes."""

from __future__ import annotations

import os
import signal
import socket
from collections.abc import Callable, Mapping, Sequence
from typing import NoReturn

from . import channel

IGNORED_SIGNALS = (
    signal.SIGINT,
    signal.SIGTERM,
    signal.SIGHUP,
    signal.SIGQUIT,
    signal.SIGPIPE,
    signal.SIGXFSZ,
)
"""The signals that the init process ignores. A program starts with their default actions."""


def spawn(argv: Sequence[str], environment: Mapping[str, str], streams: Sequence[int]) -> int:
    """Start a program in its own process group, and return its process ID. Raises OSError."""
    os.environ["PATH"] = environment.get("PATH", os.defpath)  # posix_spawnp searches the caller's PATH
    return os.posix_spawnp(
        argv[0],
        tuple(argv),
        environment,
        file_actions=[(os.POSIX_SPAWN_DUP2, stream, number) for number, stream in enumerate(streams)],
        setpgroup=0,
        setsigdef=IGNORED_SIGNALS,
    )


def fork(function: Callable[[socket.socket], None]) -> tuple[int, socket.socket]:
    """Call a function in a child. Return the child's process ID, and a channel that receives its error."""
    ours, theirs = channel.create_pair()
    with theirs:
        if child := os.fork():
            return child, ours
        try:
            signal.set_wakeup_fd(-1)
            function(theirs)
        except (OSError, ValueError) as error:
            channel.send_failure(theirs, error)
        finally:
            os._exit(1)


def execute(argv: Sequence[str], environment: Mapping[str, str], streams: Sequence[int]) -> NoReturn:
    """Replace this process with a program. Raises OSError."""
    for number in (*IGNORED_SIGNALS, signal.SIGCHLD):
        signal.signal(number, signal.SIG_DFL)
    redirect(streams)
    try:
        os.execvpe(argv[0], tuple(argv), environment)  # noqa: S606  the user's own command
    except OSError as error:
        raise OSError(error.errno, error.strerror, argv[0]) from None  # not the last folder of PATH


def redirect(streams: Sequence[int]) -> None:
    """Replace the standard streams of this process."""
    for number, stream in enumerate(streams):
        os.dup2(stream, number)


def open_namespace(kind: str) -> int:
    """Return a descriptor of one of this process's namespaces."""
    return os.open(f"/proc/self/ns/{kind}", os.O_RDONLY | os.O_CLOEXEC)
