"""Capture traffic on an interface from inside a persistent lab, as pcap or as text."""

import select
import signal
import socket
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from datetime import datetime
from typing import BinaryIO

from _mcast.errors import ExitCode
from _mcast.net.sockets.packet import Frame, Tap
from _mcast.net.wire.frame_text import text
from _mcast.net.wire.pcap import PcapWriter

Write = Callable[[Frame, float], None]
"""A callback that receives a frame and its timestamp, in seconds since the epoch."""
_IDLE_CHECK_S = 1.0


def capture(port: str, write: Write, count: int | None) -> int:
    """Capture an interface's incoming and outgoing frames and pass each frame to ``write``.

    Stop after ``count`` frames if a count is given. Return 0, or an error code if the interface disappears.
    """
    tap = Tap(port, outgoing=True)
    wall_clock_s = time.time() - time.monotonic()
    seen = 0
    while count is None or seen < count:
        is_idle = not select.select([tap], [], [], _IDLE_CHECK_S)[0]
        if is_idle and port not in dict(socket.if_nameindex()).values():
            sys.stderr.write(f"{port} has disappeared, as it does in a boot; start the capture again\n")
            return ExitCode.INTERRUPTED
        for frame in tap.frames():
            write(frame, frame.at_s + wall_clock_s)
            seen += 1
            if seen == count:
                break
        sys.stdout.flush()
    return 0


def capture_for_user(device: str, port: str, count: int | None, *, pcap: bool) -> int:
    """Write a capture to standard output until Ctrl-C, or until the reader closes the pipe."""
    print(f"listening on {port} of {device}; press Ctrl-C to stop", file=sys.stderr, flush=True)  # noqa: T201
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    with suppress(KeyboardInterrupt):
        return capture(port, as_pcap(sys.stdout.buffer) if pcap else as_text, count)
    return 0


def as_pcap(file: BinaryIO) -> Write:
    """Return a callback that writes frames to a file in pcap format.

    The callback flushes the file after each frame, so that the output can be read through a pipe.
    """
    writer = PcapWriter(file, is_signed=True)
    file.flush()

    def write(frame: Frame, at_s: float) -> None:
        writer.write(frame.data, at_s)
        file.flush()

    return write


def as_text(frame: Frame, at_s: float) -> None:
    """Print a frame on one line, in the style of tcpdump."""
    moment = datetime.fromtimestamp(at_s).astimezone()
    sys.stdout.write(f"{moment:%H:%M:%S.%f} {text(frame.data)}\n")
