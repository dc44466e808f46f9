"""Start a user program from the init process of the sandboxes."""

from __future__ import annotations

import errno
import os
import signal
from collections.abc import Mapping, Sequence
from typing import NoReturn

from multicast_harness._internal.engine.control.image_process import ImageProcess

IGNORED_SIGNALS = (
    signal.SIGINT,
    signal.SIGTERM,
    signal.SIGHUP,
    signal.SIGQUIT,
    signal.SIGPIPE,
    signal.SIGXFSZ,
)
"""The signals that the init process ignores. A program starts with their default actions."""


def spawn(
    argv: Sequence[str], environment: Mapping[str, str], streams: Sequence[int], image: ImageProcess | None
) -> int:
    """Start a program in its own process group, and return its process ID. Raises OSError."""
    if image is None or image.is_root:
        os.environ["PATH"] = environment.get("PATH", os.defpath)  # posix_spawnp searches the caller's PATH
        return os.posix_spawnp(
            argv[0],
            tuple(argv),
            environment,
            file_actions=[(os.POSIX_SPAWN_DUP2, stream, number) for number, stream in enumerate(streams)],
            setpgroup=0,
            setsigdef=IGNORED_SIGNALS,
        )
    # posix_spawn is faster than fork, but cannot change the user.
    reader, writer = os.pipe()
    with os.fdopen(reader, "rb") as errors:
        try:
            if not (child := os.fork()):
                _execute_as_user(argv, environment, streams, image, writer)
        finally:
            os.close(writer)
        if number := errors.read():
            raise OSError(int(number), os.strerror(int(number)), argv[0])
    return child


def _execute_as_user(
    argv: Sequence[str],
    environment: Mapping[str, str],
    streams: Sequence[int],
    image: ImageProcess,
    errors: int,
) -> NoReturn:
    """Execute a program. If that fails, write the error number to ``errors`` and exit."""
    try:
        os.setpgid(0, 0)
        for ignored in IGNORED_SIGNALS:
            signal.signal(ignored, signal.SIG_DFL)
        for number, stream in enumerate(streams):
            os.dup2(stream, number)
            os.fchown(number, image.owner[0], -1)  # many images open /dev/stdout as their log file
        image.become_user()
        os.execvpe(argv[0], tuple(argv), environment)  # noqa: S606  the user's own command
    except (OSError, ValueError) as error:
        os.write(errors, b"%d" % getattr(error, "errno", errno.EINVAL))
    finally:
        os._exit(1)
