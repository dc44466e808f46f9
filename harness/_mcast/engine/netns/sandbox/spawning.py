"""Start a user program from the init process of the sandboxes."""

import os
import signal
import socket
import stat
from collections.abc import Callable, Mapping, Sequence
from typing import NoReturn

from _mcast.engine.control.image_process import ImageProcess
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


def spawn(argv: Sequence[str], process: ImageProcess, streams: Sequence[int]) -> int:
    """Start a program in its own process group, and return its process ID. Raises OSError."""

    def become_program(_parent: socket.socket) -> None:
        os.setpgid(0, 0)
        process.become_user()
        execute(argv, environment, streams)

    environment = process.environment
    os.chdir(process.directory)
    if not process.is_root:  # posix_spawn is faster, but cannot change the user
        program, errors = fork(become_program)
        with errors:
            channel.receive_result(errors)
        return program
    os.environ["PATH"] = environment.get("PATH", os.defpath)  # posix_spawnp searches the caller's PATH
    return os.posix_spawnp(
        argv[0],
        tuple(argv),
        environment,
        file_actions=[(os.POSIX_SPAWN_DUP2, stream, number) for number, stream in enumerate(streams)],
        setpgroup=0,
        setsigdef=IGNORED_SIGNALS,
    )


def hand_over(streams: Sequence[int], process: ImageProcess) -> None:
    """Let a program's user open /dev/stdout. A stream such as the host's /dev/null keeps its owner."""
    if not process.is_root:
        for stream in streams:
            if os.isatty(stream) or not stat.S_ISCHR(os.fstat(stream).st_mode):
                os.fchown(stream, process.owner[0], -1)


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
